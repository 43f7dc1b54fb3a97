#include "orrery/commands/export_commands.h"

#include <set>

#include "commands/across_slots/keyspace_commands.h"
#include "commands/across_slots/slot_fan_operation.h"
#include "commands/table/error_texts.h"
#include "commands/table/spec_builder.h"
#include "orrery/base/codec.h"
#include "orrery/base/numbers.h"

namespace orrery::commands {
namespace {

/// All commands reply with one bulk string in Encoder's formats. Any other reply fails the Decoder.
Decoder DecoderOfBulk(std::string_view reply) {
  const size_t start = reply.find('\n') + 1;
  const bool is_bulk = reply.starts_with('$') && start + 2 <= reply.size();
  return Decoder(is_bulk ? reply.substr(start, reply.size() - 2 - start) : std::string_view());
}

class DatabasesOperation final : public SlotFanOperation {
 public:
  using SlotFanOperation::SlotFanOperation;

  void Start() {
    SurveyQuery query = SurveyOf(session());
    query.db.reset();
    environment().cluster.SurveyKeys(query, [self = shared_from_this(), this](const KeySurvey& survey) {
      VisitAll(SlotsWithKeys(survey));
    });
  }

 private:
  void Visit(SlotId slot) override {
    replication::Request request = NewRequest(slot);
    BeginInternalRequest(InternalRequest::kDatabases, &request);
    Submit(std::move(request),
           [this, slot](replication::Response response) { OnReply(slot, TakeReply(std::move(response))); });
  }

  void OnReply(SlotId slot, std::string reply) {
    if (const auto databases = ParseExportDatabases(reply)) {
      found_.insert(databases->begin(), databases->end());
    } else if (reply.find(kUnknownRequest) == 1) {
      // A node of an earlier release cannot tell, so any database may have keys.
      for (uint32_t db = 0; db < kDatabasesMax; ++db) found_.insert(static_cast<uint8_t>(db));
      SkipRest();
    } else {
      return SlotFailed(slot, std::move(reply));
    }
    SlotDone(slot);
  }

  void AllDone() override {
    std::string reply;
    resp::ReplyWriter(&reply).BulkString(std::string(found_.begin(), found_.end()));
    Finish(std::move(reply));
  }

  std::set<uint8_t> found_;
};

void ListDatabasesToExport(ClusterCall& call) {
  call.Make<DatabasesOperation>()->Start();
}

void ListSlotsToExport(ClusterCall& call) {
  call.environment->cluster.SurveyKeys(SurveyOf(call.session),
                                       [done = std::move(call.done)](const KeySurvey& survey) {
                                         std::string bytes, reply;
                                         Encoder out(&bytes);
                                         out.PutVarint(survey.may_have_keys.count());
                                         for (const SlotId slot : SlotsWithKeys(survey)) out.PutU16(slot);
                                         resp::ReplyWriter(&reply).BulkString(bytes);
                                         done(std::move(reply));
                                       });
}

void RequestExportPage(ClusterCall& call) {
  replication::Request request{call.session, static_cast<SlotId>(ParseInteger(call.args[1]).value_or(0))};
  BeginInternalRequest(InternalRequest::kExport, &request);
  for (const std::string_view arg : call.args.subspan(2)) request.args.Append(arg);
  call.environment->router.Submit(std::move(request),
                                  [done = std::move(call.done)](replication::Response response) {
                                    done(TakeReply(std::move(response)));
                                  });
}

constexpr CommandSpec kExportDatabases =
    Command("export-databases", 1, kReadonly, ListDatabasesToExport)
        .Docs("server", "1.0.0", "O(N) with N slots that hold keys", "The databases that may have keys");
constexpr CommandSpec kExportSlots =
    Command("export-slots", 1, kReadonly, ListSlotsToExport)
        .Docs("server", "1.0.0", "O(N) with N nodes", "The slots that may have keys");
constexpr CommandSpec kExportPage =
    Command("export-page", 4, kReadonly, RequestExportPage)
        .Docs("server", "1.0.0", "O(N) with N bytes", "Some keys of a slot, for an RDB file");

}  // namespace

const CommandSpec& ExportDatabasesCommand() {
  return kExportDatabases;
}

std::optional<std::vector<uint8_t>> ParseExportDatabases(std::string_view reply) {
  if (!reply.starts_with('$')) return std::nullopt;
  std::vector<uint8_t> databases;
  for (Decoder in = DecoderOfBulk(reply); in.remaining() > 0;) databases.push_back(in.GetU8());
  return databases;
}

const CommandSpec& ExportSlotsCommand() {
  return kExportSlots;
}

std::optional<std::vector<SlotId>> ParseExportSlots(std::string_view reply) {
  Decoder in = DecoderOfBulk(reply);
  std::vector<SlotId> slots(in.GetCount());
  for (SlotId& slot : slots) slot = in.GetU16();
  return in.done() ? std::optional(std::move(slots)) : std::nullopt;
}

const CommandSpec& ExportPageCommand() {
  return kExportPage;
}

std::optional<ExportPage> ParseExportPage(std::string_view reply) {
  Decoder in = DecoderOfBulk(reply);
  const ExportPage page{in.GetVarint(), in.GetVarint(), in.GetVarint(), in.GetBytes()};
  return in.done() ? std::optional(page) : std::nullopt;
}

}  // namespace orrery::commands
