// How a GatherOperation fetches the sources of an intersection or a difference.

#include <algorithm>
#include <utility>

#include "commands/across_slots/gather_operation.h"
#include "commands/across_slots/malformed.h"
#include "commands/across_slots/split_operation.h"
#include "orrery/storage/row_key.h"
#include "orrery/types/element.h"

namespace orrery::commands {
namespace {

// The views point into the rows.
std::vector<std::string_view> MembersOf(const FetchedRows& rows, std::string_view key_prefix) {
  std::vector<std::string_view> members;
  for (const auto& [row_key, row] : rows) {
    const auto parts = storage::SplitRowKey(row_key);
    const bool is_member =
        parts && (parts->tag == storage::RowTag::kSet || parts->tag == storage::RowTag::kZset);
    if (is_member && parts->key_prefix == key_prefix)
      members.push_back(types::ElementOf(parts->tag, parts->element));
  }
  return members;
}

}  // namespace

void GatherOperation::CountSources() {
  missing_ = parts_.size();
  count_replies_.resize(parts_.size());
  for (size_t i = 0; i < parts_.size(); ++i) {
    std::vector<std::string_view> keys;
    for (const uint32_t key : parts_[i].keys) keys.push_back(KeyAt(key));
    replication::Request request = NewRequest(parts_[i].slot);
    BuildCount(keys, &request);
    Submit(std::move(request), [this, i](replication::Response response) {
      count_replies_[i] = TakeReply(std::move(response));
      if (--missing_ == 0) OnCounted();
    });
  }
}

void GatherOperation::OnCounted() {
  if (const std::string* error = FirstError(count_replies_)) return Finish(*error);
  std::vector<CountedKey> keys(positions_.size());
  for (size_t i = 0; i < parts_.size(); ++i) {
    const std::vector<uint64_t> counts = ParseCountReply(count_replies_[i]);
    if (counts.size() != parts_[i].keys.size()) return Finish(std::string(kMalformedReply));
    for (size_t k = 0; k < counts.size(); ++k) keys[parts_[i].keys[k]] = {parts_[i].slot, counts[k]};
  }
  sources_.assign(keys.begin() + static_cast<ptrdiff_t>(first_source_), keys.end());
  FetchSources();
}

// The first sample is enough if about a quarter of the base is in all sources.
void GatherOperation::FetchSources() {
  constexpr uint64_t kSampleMin = 64, kSampledPerFound = 4, kSampleGrowth = 16;
  const uint64_t sample = std::max(kSampleMin + kSampledPerFound * std::min<uint64_t>(limit_, INT32_MAX),
                                   kSampleGrowth * plan_.sample);
  const std::optional<SourcePlan> sampling = limit_ > 0 ? PlanSample(sources_, sample) : std::nullopt;
  const std::optional<SlotId> destination = first_source_ > 0 ? std::optional(home()) : std::nullopt;
  plan_ = sampling ? *sampling
                   : PlanSources(combination_, sources_, destination, environment().is_in_transaction);
  home_request_.slot = plan_.home;
  const std::string_view base = SourceAt(plan_.base);
  if (sampling) {
    replication::Request request = NewRequest(SlotOf(base));
    BuildFetchMembers(base, {}, plan_.sample, &request);
    return FetchOne(std::move(request), &GatherOperation::LookUpMembersOfBase);
  }
  Requests requests = FetchesOfWholeKeys();
  if (plan_.lookups.empty()) return FetchEach(std::move(requests), &GatherOperation::Run);
  if (SlotOf(base) == home()) BuildFetch({base}, &requests.emplace_back(NewRequest(home())));
  FetchEach(std::move(requests), &GatherOperation::LookUpMembersOfBase);
}

void GatherOperation::LookUpMembersOfBase() {
  FetchedRows all;
  for (const FetchedRows& rows : fetched_) all.AddAll(rows);
  const std::string_view base = SourceAt(plan_.base);
  const std::vector<std::string_view> members = MembersOf(all, storage::KeyPrefix(session().db, base));
  if (SlotOf(base) == home()) fetched_.pop_back();
  AttachFetched();
  Requests requests;
  for (const auto& [source, rows_min] : plan_.lookups) {
    const std::string_view key = SourceAt(source);
    BuildFetchMembers(key, members, rows_min, &requests.emplace_back(NewRequest(SlotOf(key))));
  }
  FetchEach(std::move(requests), plan_.sample > 0 ? &GatherOperation::RunOnSample : &GatherOperation::Run);
}

// The whole sources have at least the common members of a sample.
void GatherOperation::RunOnSample() {
  AttachFetched();
  replication::Request request = home_request_;
  home_request_.attachments.Clear();
  ForgetFetchedBytes();
  Submit(std::move(request), [this](replication::Response response) {
    std::string reply = TakeReply(std::move(response));
    IsError(reply) || reply == ":" + std::to_string(limit_) + "\r\n" ? Finish(std::move(reply))
                                                                     : FetchSources();
  });
}

}  // namespace orrery::commands
