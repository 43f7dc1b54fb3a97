#include "server/worker/pipeline_checks.h"

#include <memory>
#include <optional>

#include "orrery/commands/dispatcher.h"
#include "server/clients/monitor_feed.h"
#include "server/scripts/script_resolver.h"
#include "server/worker/pipeline_entry.h"
#include "server/worker/worker.h"

namespace orrery::server {
namespace {

using commands::Role;

/// A command with more words counts as using any slot, because a command that waits is checked many times.
constexpr size_t kInspectedWordsMax = 256;

/// A command, and the pipeline that it wants to join.
class Arrival {
 public:
  Arrival(Worker* worker, const ClientCommand& command)
      : worker_(*worker),
        client_(command.client),
        session_(command.client.session()),
        entry_(command.entry),
        args_(command.args),
        setting_(worker->config().ordered_pipelines) {}

  CheckResult Check() {
    if (session_.slot_order != nullptr && setting_ != OrderedPipelines::kNone) {
      if (client_.has_pending_replies()) return CheckResult::kWait;
      session_.slot_order.reset();
    }
    if (setting_ == OrderedPipelines::kNone) return WaitIf(MustWaitForOwnSlots());
    if (OrdersAllWrites(setting_)) return WaitIf(MustWaitForAll() || MustWaitForOtherSlots());
    const bool may_take_rounds = entry_.spec->routing != commands::RoutingPolicy::kOneKey;
    if ((has_batches() || may_take_rounds) && MayJoinBatches()) return CheckResult::kJoinBatches;
    if (!MustWaitForAll()) return CheckResult::kRun;
    if (session_.batches != nullptr) session_.batches->convoys().OnWait();
    return CheckResult::kWait;
  }

  [[gnu::noinline]] void OnRun() {
    if (session_.slot_order != nullptr) {
      if (entry_.Is(Role::kMulti)) return;
      session_.slot_order->AddPlanned();
      if (has_batches() && !IsBatch()) session_.batches->OnOvertaken();
      return;
    }
    ConvoyPolicy& convoys = session_.batches->convoys();
    convoys.OnArrival(!client_.has_pending_replies());
    if (entry_.handler == nullptr && !client_.RunsAlone(entry_, args_)) convoys.OnPlainCommand();
  }

 private:
  bool is_queued() const { return session_.multi.Queues(entry_); }
  bool has_batches() const { return session_.batches != nullptr && !session_.batches->empty(); }
  bool IsBatch() const {
    return entry_.Is(Role::kExec) ? session_.multi.IsPlain() : entry_.script != ScriptKind::kNone;
  }
  bool PreparesBatch() const { return is_queued() || entry_.Is(Role::kMulti); }
  bool WaitsByItself() const { return commands::Publishes(*entry_.spec) && !OrdersAllWrites(setting_); }

  // MONITOR shows a batch together with its commands, and tracking may differ from batch to batch.
  bool MayBatchesOverlap() const {
    return !(has_batches() && session_.batches->is_full()) && !session_.tracking.is_on &&
           !IsMonitored(worker_);
  }

  // A command that would have to wait, or would make others wait, may become part of a convoy instead.
  [[gnu::noinline]] bool MayJoinBatches() const {
    if (entry_.handler != nullptr || is_queued() || session_.face == Face::kCluster) return false;
    if (!has_batches() && (client_.has_pending_replies() || !client_.is_pipelined())) return false;
    const ConvoyFit fit = MayBatchesOverlap() ? FitForConvoy(*entry_.spec, args_) : ConvoyFit::kNever;
    if (fit == ConvoyFit::kNever || (fit == ConvoyFit::kWithGuesses && !MayFetchInConvoys())) return false;
    return client_.RunsAlone(entry_, args_) || (has_batches() && session_.batches->convoys().TakesCommands());
  }

  bool MayFetchInConvoys() const {
    return worker_.config().atomic_commands != commands::AtomicCommands::kNone && ConvoysGetGuesses(worker_);
  }

  bool MustWaitForAll() const {
    if (has_batches()) return !MayBatchesOverlap() || !(PreparesBatch() || IsBatch());
    return client_.has_pending_replies() && client_.RunsAlone(entry_, args_) && !is_queued() &&
           !WaitsByItself();
  }

  [[gnu::noinline]] bool MustWaitForOtherSlots() {
    if (entry_.handler != nullptr || is_queued()) return false;
    RunningCommands running{commands::Dispatcher::SoleSlot(*entry_.spec, args_),
                            entry_.Has(commands::kWrite)};
    if (client_.has_pending_replies()) {
      running = running.With(session_.running);
      if (!running.MayOverlap(setting_)) return true;
    }
    session_.running = running;
    return false;
  }

  // Only a client whose pipelines have transactions pays for a SlotOrder.
  [[gnu::noinline]] bool MustWaitForOwnSlots() {
    std::unique_ptr<SlotOrder>& order = session_.slot_order;
    if (order == nullptr) {
      if (!client_.is_pipelined() || !(has_batches() || client_.RunsAlone(entry_, args_)))
        return MustWaitForAll();
      order = std::make_unique<SlotOrder>();
    }
    const bool is_first = !client_.has_pending_replies();
    if (is_first) order->Clear();
    if (PreparesBatch()) return MustWaitForAll();
    std::optional<SlotOrder::Use> use = FindUse();
    if (use ? !is_first && !MayPass(*use) : MustWaitForAll()) return true;
    order->Plan(std::move(use).value_or({}));
    return false;
  }

  bool MayPass(const SlotOrder::Use& use) const {
    return session_.slot_order->Admits(use) && (use.kind != SlotOrder::Kind::kBatch || MayBatchesOverlap());
  }

  // Nothing if the order of the command is not a matter of slots.
  std::optional<SlotOrder::Use> FindUse() const {
    using enum SlotOrder::Kind;
    if (IsBatch()) return {{kBatch, entry_.Is(Role::kExec) ? SlotsOfQueue() : SlotsOfScript()}};
    if (entry_.handler != nullptr) return WaitsByItself() ? std::optional(SlotOrder::Use()) : std::nullopt;
    std::optional<SlotList> slots;
    if (NamesAllItsKeys(*entry_.spec) && args_.size() <= kInspectedWordsMax)
      AddSlotsOfKeys(*entry_.spec, args_, &slots.emplace());
    if (!client_.RunsAlone(entry_, args_)) return {{kCommand, std::move(slots)}};
    if (!slots || entry_.Has(commands::kBlocking)) return std::nullopt;
    return {{kRounds, std::move(slots)}};
  }

  std::optional<SlotList> SlotsOfQueue() const {
    CommandQueue& queue = session_.multi.queue;
    SlotList slots;
    for (size_t i = 0; i < queue.size(); ++i) {
      const commands::CommandSpec& spec = *queue.entry(i).spec;
      const commands::Args args = queue.Arguments(i);
      if (!NamesAllItsKeys(spec) || args.size() > kInspectedWordsMax) return std::nullopt;
      AddSlotsOfKeys(spec, args, &slots);
    }
    return slots;
  }

  std::optional<SlotList> SlotsOfScript() const {
    constexpr size_t kHashedBytesMax = size_t{64} << 10;
    if (args_.size() > kInspectedWordsMax || TotalBytes(args_) > kHashedBytesMax) return std::nullopt;
    const auto statement = ScriptResolver(&worker_.scripts()).Resolve(entry_, args_, session_.options());
    if (!statement.ok() || !IsConfinedScript(worker_, *statement->script)) return std::nullopt;
    SlotList slots;
    AddSlotsOfKeys(commands::KeysOfScript(args_), &slots);
    return slots;
  }

  Worker& worker_;
  ClientConnection& client_;
  Session& session_;
  const CommandEntry& entry_;
  const commands::Args args_;
  const OrderedPipelines setting_;
};

}  // namespace

CheckResult CheckOrder(Worker& worker, const ClientCommand& command) {
  return Arrival(&worker, command).Check();
}

void NoteInPipeline(Worker& worker, const ClientCommand& command) {
  const Session& session = command.client.session();
  if (session.slot_order != nullptr || session.batches != nullptr) Arrival(&worker, command).OnRun();
}

}  // namespace orrery::server
