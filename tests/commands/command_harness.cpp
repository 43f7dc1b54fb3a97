#include "commands/command_harness.h"

#include <algorithm>
#include <cstdio>
#include <utility>

#include "orrery/base/check.h"
#include "orrery/base/numbers.h"
#include "orrery/resp/inline_splitter.h"
#include "orrery/types/string_type.h"
#include "replication/unpack_request.h"
#include "resp/value_parser.h"

namespace orrery::commands {
namespace {

constexpr uint64_t kSeed = 1;
constexpr uint64_t kNode = 1;

std::string Quoted(std::string_view bytes) {
  std::string text = "\"";
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    if (c == '"' || c == '\\') {
      text += '\\';
      text += c;
    } else if (byte >= 0x20 && byte < 0x7f) {
      text += c;
    } else {
      char hex[5];
      std::snprintf(hex, sizeof hex, "\\x%02x", byte);
      text += hex;
    }
  }
  return text + '"';
}

std::string Render(const resp::Value& value);

std::string Joined(const resp::Value::List& elements, char open, char close) {
  std::string text(1, open);
  for (const resp::Value& element : elements) {
    if (text.size() > 1) text += ' ';
    text += Render(element);
  }
  return text + close;
}

std::string Render(const resp::Value& value) {
  using Type = resp::Value::Type;
  switch (value.type()) {
    case Type::kNull:
      return "(nil)";
    case Type::kNullArray:
      return "(nil array)";
    case Type::kSimpleString:
      return "+" + std::string(value.text());
    case Type::kError:
    case Type::kBlobError:
      return "-" + std::string(value.text());
    case Type::kInteger:
      return ":" + std::to_string(value.integer());
    case Type::kDouble:
      return "," + DoubleToText(value.number());
    case Type::kBool:
      return value.boolean() ? "#t" : "#f";
    case Type::kMap:
      return Joined(value.elements(), '{', '}');
    case Type::kArray:
    case Type::kSet:
    case Type::kPush:
      return Joined(value.elements(), '[', ']');
    default:
      return Quoted(value.text());
  }
}

}  // namespace

std::string RenderReply(std::string_view reply) {
  const Result<resp::Value> value = resp::ParseValue(reply);
  return value.ok() ? Render(*value) : "malformed: " + Quoted(reply);
}

CommandHarness::CommandHarness() : dispatcher_(this, this, kSeed) {}

types::TestSlot& CommandHarness::SlotAt(SlotId slot) {
  std::unique_ptr<types::TestSlot>& found = slots_[slot];
  if (found == nullptr) {
    found = std::make_unique<types::TestSlot>(kNode, slot);
    found->set_observer(&index_);
    found->set_now_ms(now_ms_);
    found->set_chunk_sizes(chunk_sizes_);
  }
  return *found;
}

void CommandHarness::Advance(uint64_t ms) {
  now_ms_ += ms;
  for (auto& [slot, replica] : slots_) replica->set_now_ms(now_ms_);
}

std::string CommandHarness::Run(std::string_view line) {
  std::string buffer(line);
  std::vector<std::string_view> args;
  ORRERY_CHECK(resp::SplitInline(buffer, &args) && !args.empty());
  return RenderReply(RunArgs(args));
}

std::string CommandHarness::RunArgs(Args args) {
  if (EqualsIgnoringCase(args[0], "select")) return Select(args);
  std::string reply;
  size_t replies = 0;
  dispatcher_.Dispatch(session_, args, [&](std::string done) {
    reply = std::move(done);
    ++replies;
  });
  RunTasks();
  // The command is blocked and nothing will wake it, so run it to its timeout.
  while (replies == 0) {
    ORRERY_CHECK(!timers_.empty());
    Advance(timers_.next_due_ms() - std::min(timers_.next_due_ms(), now_ms_));
    timers_.TakeNext()();
    RunTasks();
  }
  blocked_.clear();
  ORRERY_CHECK(replies == 1);
  return reply;
}

void CommandHarness::RunTasks() {
  while (!tasks_.empty()) {
    const std::function<void()> task = std::move(tasks_.front());
    tasks_.pop_front();
    task();
  }
}

std::string CommandHarness::Select(Args args) {
  session_.db = static_cast<uint8_t>(ParseInteger(args[1]).value());
  return "+OK\r\n";
}

void CommandHarness::ApplyConcurrentSet(uint64_t node, std::string_view key, std::string_view value,
                                        int64_t later_ms) {
  types::TestSlot other(node, SlotOf(key));
  other.set_now_ms(now_ms() + static_cast<uint64_t>(later_ms));
  const auto event = other.Run([&](storage::Transaction& transaction) {
    types::StringKey(&transaction, 0, key).Set(value, types::Lifetime::Forever());
  });
  SlotOfKey(key).Apply(*event);
}

std::string CommandHarness::Execute(const replication::Request& request) {
  ++executed_;
  std::string reply;
  types::TestSlot& slot = SlotAt(request.slot);
  slot.set_wanted_key_events(wanted_key_events_);
  slot.Run([&](storage::Transaction& transaction) {
    const bool is_well_formed = transaction.Attach(request.attachments);
    ORRERY_CHECK(is_well_formed);
    executor_.Execute(request, &transaction, &reply);
    ORRERY_CHECK(request.traits.writes || !transaction.changed());
  });
  if (slot.has_found_damage()) return "-CLUSTERDOWN damaged\r\n";
  for (const storage::KeyEvent& event : slot.key_events()) {
    ORRERY_CHECK(event.name == "keymiss" || SlotOf(event.key) == request.slot);
    key_events_.push_back(std::string(event.name) + ":" + event.key +
                          (event.db == 0 ? "" : "@" + std::to_string(event.db)));
  }
  return reply;
}

void CommandHarness::Purge() {
  replication::Request request;
  request.traits.writes = true;
  request.args.Append("orrery.purge");
  for (const auto& [slot, replica] : slots_) {
    request.slot = slot;
    Execute(request);
  }
}

std::vector<std::string> CommandHarness::KeyEventsOf(const std::function<void()>& step,
                                                     storage::KeyEventClasses classes) {
  wanted_key_events_ = classes;
  step();
  wanted_key_events_ = 0;
  return std::exchange(key_events_, {});
}

void CommandHarness::Route(replication::PendingPtr pending) {
  auto [request, done] = replication::Unpack(std::move(pending));
  // Round-trip through the wire format.
  std::string bytes;
  Encoder out(&bytes);
  replication::EncodeRequest(request, &out);
  tasks_.push_back([this, bytes = std::move(bytes), done = std::move(done)] {
    Decoder in(bytes);
    replication::Request received = replication::DecodeRequest(&in);
    ORRERY_CHECK(in.done());
    std::string reply = Execute(received);
    if (received.traits.blocks && reply.empty()) return blocked_.push_back(done);
    if (std::exchange(received.traits.blocks, false) && reply == replication::Request::kRunUnblocked)
      reply = Execute(received);
    done({replication::Outcome::kReply, std::move(reply)});
  });
}

void CommandHarness::SurveyKeys(const SurveyQuery& query, std::function<void(const KeySurvey&)> done) {
  KeySurvey survey;
  survey.counted.set();
  for (const auto& [slot, replica] : slots_) {
    for (uint8_t each = 0; each < 16; ++each) {
      if (query.db.value_or(each) != each) continue;
      const uint64_t keys = types::CountKeys(slot, each, replica->store()).keys;
      survey.keys += keys;
      if (keys > 0) survey.may_have_keys.set(slot);
    }
  }
  Post([survey, done = std::move(done)] { done(survey); });
}

void CommandHarness::Post(std::function<void()> task) {
  tasks_.push_back(std::move(task));
}

bool CommandHarness::DerivedTablesAreTrue() {
  for (auto& [slot, replica] : slots_) {
    const std::string counts = replica->Dump(storage::Table::kCounts);
    const std::string expiry = replica->Dump(storage::Table::kExpiry);
    ORRERY_CHECK(index_.Rebuild(slot, &replica->store()).ok());
    if (counts != replica->Dump(storage::Table::kCounts)) return false;
    if (expiry != replica->Dump(storage::Table::kExpiry)) return false;
  }
  return true;
}

}  // namespace orrery::commands
