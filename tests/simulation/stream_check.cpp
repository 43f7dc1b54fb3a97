#include "simulation/stream_check.h"

#include <algorithm>
#include <utility>

#include "orrery/commands/executor.h"
#include "orrery/storage/row_key.h"
#include "simulation/transactions/batches.h"
#include "types/values/streams/stream_rows.h"

namespace orrery::simulation {
namespace {

using types::StreamId;
using types::StreamPart;

std::string TextOfBulk(const std::string& reply) {
  const size_t begin = reply.find('\n') + 1;
  return reply.substr(begin, reply.size() - begin - 2);
}

// The first element of each item of an array.
std::vector<std::string> LeadingIds(const std::string& reply) {
  std::vector<std::string> ids;
  for (const std::string& item : ElementsOfReply(reply))
    ids.push_back(TextOfBulk(ElementsOfReply(item).at(0)));
  return ids;
}

bool HasId(const std::vector<std::string>& ids, StreamId id) {
  return std::ranges::contains(ids, id.ToText());
}

// If the read of another stream has ended with UNKNOWN, so does the XREADGROUP. The entries stay pending.
bool PassesOnAnUnknown(const Call& call) {
  return call.reply->starts_with("-UNKNOWN") &&
         !std::ranges::all_of(call.operations, &Operation::acknowledged);
}

// An event that changed the stream.
struct StreamStep {
  const Operation* operation = nullptr;
  causality::Dot dot;
  causality::VersionVector seen;
  bool has_survived = false;
};
using StreamSteps = std::vector<StreamStep>;

struct EntryHistory {
  StreamSteps additions, removals, deliveries, acknowledgements;
};

// Whether one of the steps is in effect: it has survived, and no surviving undo has seen it.
bool AnyStands(const StreamSteps& steps, const StreamSteps& undos) {
  return std::any_of(steps.begin(), steps.end(), [&](const StreamStep& step) {
    return step.has_survived && std::none_of(undos.begin(), undos.end(), [&](const StreamStep& undo) {
             return undo.has_survived && undo.seen.Covers(step.dot);
           });
  });
}

class StreamAudit {
 public:
  StreamAudit(const History& history, const storage::RowStore& store, const causality::SlotClock& clock,
              const std::string& key)
      : history_(history), store_(store), clock_(clock), key_(key), slot_(SlotOf(key)) {}

  void Add(const Operation& operation) {
    if (operation.slot != slot_) return;
    const bool reads = operation.args[0].starts_with("XREAD") || operation.args[0] == "orrery.xready";
    if (reads && operation.acknowledged() && operation.response->reply.starts_with('*'))
      CheckReply(operation);
    if (!operation.args[0].starts_with('X')) return;
    for (const Execution& execution : operation.executions) {
      const causality::Event* event = history_.Find(slot_, execution.made);
      if (event == nullptr || event->hlc != execution.hlc) continue;
      const StreamStep step{&operation, event->dot, history_.Applied(slot_, execution.before),
                            history_.Applied(slot_, clock_).Covers(event->dot)};
      for (const causality::RowChange& change : event->changes) Record(step, change);
      for (const causality::ScopeRemoval& scope : event->scopes) trims_.emplace_back(&scope, step);
    }
  }

  std::string Difference() {
    RecordTrims();
    CheckIds();
    const auto stored = LeadingIds(Ask({"XRANGE", key_, "-", "+"}));
    const auto pending = LeadingIds(Ask({"XPENDING", key_, "g", "-", "+", "1000000"}));
    const auto due = IdsInReadReply(Ask({"XREADGROUP", "GROUP", "g", "last", "STREAMS", key_, ">"}), key_);
    const auto summary = ElementsOfReply(Ask({"XPENDING", key_, "g"}));
    if (is_damaged_) return {};  // and not reported yet
    const bool has_group = !summary.empty();
    if (NumberInReply(Ask({"XLEN", key_})) != std::ssize(stored)) return "XLEN is wrong";
    if (has_group && NumberInReply(summary[0]) != std::ssize(pending))
      return "the number of pending entries is wrong";
    for (const auto& [id, entry] : entries_) {
      Expect(HasId(stored, id) == AnyStands(entry.additions, entry.removals), id, "is lost or has come back");
      Expect(HasId(pending, id) == AnyStands(entry.deliveries, entry.acknowledgements), id,
             "is pending after XACK, or not pending before");
      if (has_group && HasId(stored, id))
        Expect(HasId(due, id) || !entry.deliveries.empty(), id, "is delivered to nobody");
      CheckRepeats(id, entry);
    }
    return difference_;
  }

 private:
  void Expect(bool holds, StreamId id, const std::string& what) {
    if (!holds && difference_.empty()) difference_ = id.ToText() + " " + what;
  }

  // Runs a command on the home's rows, and drops its changes.
  std::string Ask(std::initializer_list<std::string_view> args) {
    storage::Transaction::Context context;
    context.slot = slot_;
    context.clock = &clock_;
    storage::Transaction transaction(store_, context);
    replication::Request request({}, slot_);
    request.args = replication::Arguments(args);
    std::string reply;
    commands::Executor().Execute(request, &transaction, &reply);
    is_damaged_ = is_damaged_ || !transaction.status().ok();
    return is_damaged_ ? "*0\r\n" : reply;
  }

  void Record(const StreamStep& step, const causality::RowChange& change) {
    const auto row = storage::ParseRowKey(change.row_key);
    if (!row || row->key != key_) return;
    const StreamId id = types::IdOfRow(change.row_key);
    const std::vector<std::string>& args = step.operation->args;
    if (types::IsPart(row->element, StreamPart::kEntry)) {
      (change.added.empty() ? entries_[id].removals : entries_[id].additions).push_back(step);
    } else if (!types::IsPart(row->element, StreamPart::kPending)) {
      return;
    } else if (change.added.empty()) {
      // A claim drops a pending entry that was deleted, but not one that has yet to arrive.
      if (args[0] != "XACK") dropped_.emplace_back(id, step);
      entries_[id].acknowledgements.push_back(step);
    } else if (args.back() == ">") {
      entries_[id].deliveries.push_back(step);
      const auto& reply = step.operation->caller->reply;
      if (step.operation->acknowledged() && reply && !PassesOnAnUnknown(*step.operation->caller))
        Expect(HasId(IdsInReadReply(*reply, key_), id), id, "is missing from the reply that delivered it");
    }
  }

  void RecordTrims() {
    const std::string stream = storage::TagPrefix(0, key_, storage::RowTag::kStream);
    for (auto& [id, entry] : entries_) {
      for (const auto& [scope, trim] : trims_) {
        const auto is_seen = [&](const StreamStep& addition) { return trim.seen.Covers(addition.dot); };
        if (scope->Contains(types::EntryKey(stream, id)) && std::ranges::any_of(entry.additions, is_seen))
          entry.removals.push_back(trim);
      }
    }
  }

  void CheckReply(const Operation& read) {
    const std::vector<std::string>& call = read.caller->args;
    StreamId last = call[0] == "XREAD" ? StreamId::Parse(call.back()).value_or(StreamId()) : StreamId();
    for (const std::string& text : IdsInReadReply(read.response->reply, key_)) {
      const StreamId id = *StreamId::Parse(text);
      // A group delivers both entries if a restarted node has repeated an ID.
      Expect(id > last || (id == last && read.args.back() == ">"), id,
             "is out of order in " + Describe(read));
      last = id;
    }
  }

  void CheckIds() {
    std::map<causality::Actor, uint64_t> first_above;  // each actor's earliest event with a greater ID
    for (auto it = entries_.rbegin(); it != entries_.rend(); ++it) {
      for (const StreamStep& addition : it->second.additions) {
        for (const auto& [actor, counter] : first_above)
          Expect(!addition.seen.Covers({actor, counter}), it->first, "follows a greater ID");
        first_above[addition.dot.actor] = addition.dot.counter;
        Expect(addition.dot.actor.node == it->second.additions.front().dot.actor.node, it->first,
               "was generated by two nodes");
      }
    }
    for (const auto& [id, claim] : dropped_)
      Expect(!entries_[id].removals.empty(), id, "was dropped by " + Describe(*claim.operation));
  }

  void CheckRepeats(StreamId id, const EntryHistory& entry) {
    if (entry.additions.size() != 1) return;
    for (const StreamStep& first : entry.deliveries) {
      for (const StreamStep& again : entry.deliveries)
        Expect(!again.seen.Covers(first.dot), id, "was knowingly delivered again");
    }
  }

  const History& history_;
  const storage::RowStore& store_;
  const causality::SlotClock& clock_;
  const std::string& key_;
  const SlotId slot_;
  std::map<StreamId, EntryHistory> entries_;
  std::vector<std::pair<StreamId, StreamStep>> dropped_;
  std::vector<std::pair<const causality::ScopeRemoval*, StreamStep>> trims_;
  std::string difference_;
  bool is_damaged_ = false;
};

}  // namespace

size_t ValuesPerActorMax(const std::string& row_key) {
  const auto parts = storage::SplitRowKey(row_key);
  if (!parts || parts->tag != storage::RowTag::kStream) return 1;
  if (types::IsPart(parts->element, StreamPart::kPending)) return 2;  // a delivery and an update
  // A group gains a watermark whenever still older entries arrive before it has caught up.
  return types::IsPart(parts->element, StreamPart::kGroup) ? 8 : 1;
}

std::vector<std::string> IdsInReadReply(const std::string& reply, const std::string& key) {
  std::vector<std::string> ids;
  for (const std::string& stream : ElementsOfReply(reply)) {
    const auto parts = ElementsOfReply(stream);
    if (TextOfBulk(parts.at(0)) != key) continue;
    for (std::string& id : LeadingIds(parts.at(1))) ids.push_back(std::move(id));
  }
  return ids;
}

std::string StreamDifference(const History& history, const storage::RowStore& store,
                             const causality::SlotClock& clock, const std::string& key,
                             const std::map<uint64_t, Operation*>& operations) {
  StreamAudit audit(history, store, clock, key);
  for (const auto& [id, operation] : operations) audit.Add(*operation);
  const std::string difference = audit.Difference();
  return difference.empty() ? difference : key + ": " + difference;
}

}  // namespace orrery::simulation
