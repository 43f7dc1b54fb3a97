#include "orrery/replication/internal_request.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "orrery/commands/command_table.h"

namespace orrery::commands {
namespace {

std::string NameAndTraits(InternalRequest kind) {
  replication::Request request;
  BeginInternalRequest(kind, &request);
  const replication::Traits& traits = request.traits;
  return std::string(request.args[0]) + (traits.reads ? " reads" : "") + (traits.writes ? " writes" : "") +
         (traits.blind ? " blind" : "") + (traits.idempotent ? " idempotent" : "") +
         (traits.blocks ? " blocks" : "");
}

// Nodes of earlier releases send and expect these bytes. Add lines, but never change one.
TEST(InternalRequestTest, NamesAndTraitsStayAsReleased) {
  using enum InternalRequest;
  const std::vector<std::pair<InternalRequest, std::string>> released = {
      {kBatch, "orrery.batch"},
      {kRecall, "orrery.recall idempotent"},
      {kWatch, "orrery.watch reads"},
      {kReplay, "orrery.replay"},
      {kFetch, "orrery.fetch reads idempotent"},
      {kPick, "orrery.pick reads idempotent"},
      {kFetchEnd, "orrery.fetchend reads idempotent"},
      {kMembers, "orrery.members reads idempotent"},
      {kSources, "orrery.sources reads idempotent"},
      {kSortPage, "orrery.sortpage"},
      {kCount, "orrery.count reads idempotent"},
      {kDrop, "orrery.drop reads writes idempotent"},
      {kMaySet, "orrery.mayset reads idempotent"},
      {kReady, "orrery.ready reads idempotent blocks"},
      {kStreamReady, "orrery.xready reads idempotent blocks"},
      {kLeave, "orrery.leave idempotent"},
      {kCheckStream, "orrery.xcheck reads idempotent"},
      {kScan, "orrery.scan reads idempotent"},
      {kFlush, "orrery.flush reads writes idempotent"},
      {kPurge, "orrery.purge reads writes idempotent"},
      {kEvict, "orrery.evict writes idempotent"},
      {kExport, "orrery.export reads idempotent"},
      {kDatabases, "orrery.databases reads idempotent"},
      {kDigestSlot, "orrery.digestslot reads idempotent"},
      {kDigestValue, "orrery.digest reads idempotent"},
      {kObject, "orrery.object reads idempotent"},
  };
  EXPECT_EQ(released.size(), std::size(replication::kInternalRequests));
  for (const auto& [kind, text] : released) EXPECT_EQ(NameAndTraits(kind), text);
}

TEST(InternalRequestTest, NodesFindEachNameAndClientsNone) {
  for (const replication::InternalRequestSpec& spec : replication::kInternalRequests) {
    EXPECT_EQ(&SpecOf(spec.kind), &spec) << spec.name;
    EXPECT_EQ(replication::FindInternalRequest(spec.name), spec.kind) << spec.name;
    EXPECT_EQ(CommandTable::Get().Find(spec.name), nullptr) << spec.name;
  }
  EXPECT_EQ(replication::FindInternalRequest("orrery.later"), std::nullopt);
}

}  // namespace
}  // namespace orrery::commands
