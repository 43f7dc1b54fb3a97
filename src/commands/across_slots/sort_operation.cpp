#include "commands/across_slots/sort_operation.h"

#include <algorithm>
#include <iterator>

#include "commands/across_slots/malformed.h"
#include "commands/across_slots/request_builder.h"
#include "orrery/base/feature_level.h"
#include "orrery/causality/row.h"
#include "orrery/storage/row_key.h"
#include "orrery/types/element.h"

namespace orrery::commands {
namespace {

SortArguments Parse(const CommandSpec& spec, Args args) {
  return ParseSort(args, spec.store_option_arg != 0);
}

SlotId HomeOf(const SortArguments& sort, Args args) {
  return SlotOf(args[sort.store_arg != 0 ? sort.store_arg : 1]);
}

std::vector<std::string> GetPatternsOf(const SortArguments& sort) {
  std::vector<std::string> patterns;
  for (const std::string_view get : sort.gets) {
    if (NamesKeys(get)) patterns.emplace_back(get);
  }
  return patterns;
}

/// The patterns that refer to keys. Omits the BY pattern if nothing is sorted.
std::vector<std::string> PatternsOf(const SortArguments& sort) {
  std::vector<std::string> patterns = GetPatternsOf(sort);
  if (sort.sorts && NamesKeys(sort.by)) patterns.emplace_back(sort.by);
  return patterns;
}

bool SpansSlots(const SortArguments& sort, Args args) {
  const SlotId source = SlotOf(args[1]);
  const auto is_elsewhere = [source](const std::string& pattern) { return SlotOfPattern(pattern) != source; };
  return HomeOf(sort, args) != source || std::ranges::any_of(PatternsOf(sort), is_elsewhere);
}

// The entry node goes through a page in one step.
bool IsPage(const SortArguments& sort) {
  constexpr int64_t kElementsMax = 4096;
  return sort.count >= 0 && sort.count <= kElementsMax &&
         (sort.store_arg != 0 || std::ranges::any_of(sort.gets, NamesKeys));
}

/// The command that replies with the same elements, in the same order.
replication::Arguments ChoiceOf(const SortArguments& sort, std::string_view source) {
  replication::Arguments words{"sort_ro",
                               source,
                               sort.descending ? "DESC" : "ASC",
                               "LIMIT",
                               std::to_string(sort.offset),
                               std::to_string(sort.count)};
  if (sort.alpha) words.Append("ALPHA");
  // What is stored must not depend on the order of a set, just like what a script gets.
  const bool needs_fixed_order = sort.store_arg != 0 || sort.by == kUnsortedInScript;
  const std::string_view unsorted = needs_fixed_order ? kUnsortedInScript : "nosort";
  if (const std::string_view by = sort.sorts ? sort.by : unsorted; !by.empty()) {
    words.Append("BY");
    words.Append(by);
  }
  return words;
}

/// The collection element that a row stores, if any.
std::optional<std::string> ElementIn(std::string_view row_key, std::string_view bytes) {
  const auto key = storage::ParseRowKey(row_key);
  if (!key) return std::nullopt;
  if (key->tag == storage::RowTag::kSet || key->tag == storage::RowTag::kZset) {
    return std::string(types::ElementOf(key->tag, key->element));
  }
  causality::Row row;
  if (key->tag != storage::RowTag::kList || !causality::DecodeRow(bytes, &row) || !row.HasValue())
    return std::nullopt;
  std::string scratch;
  return std::string(types::ShowValue(row, &scratch));
}

}  // namespace

bool SortOperation::IsNeeded(const CommandSpec& spec, Args args) {
  const SortArguments sort = Parse(spec, args);
  return sort.error.empty() && SpansSlots(sort, args);
}

void SortOperation::Start(const CommandSpec& spec, Args args) {
  const SortArguments sort = Parse(spec, args);
  if (!IsPage(sort) || environment().cluster.FeatureLevel() < kLookupsLevel)
    return FetchSource(spec, args, sort);
  page_.emplace(Page{NewRequest(HomeOf(sort, args)), GetPatternsOf(sort)});
  BeginSortPage(args, &page_->request);
  page_->request.traits = TraitsOf(spec, replication::Arguments(args));
  const replication::Arguments choice = ChoiceOf(sort, args[1]);
  const CommandSpec& chooser = *CommandTable::Get().Find(choice[0]);
  const auto words = ViewsOf(choice);
  if (const SortArguments chosen = Parse(chooser, words); SpansSlots(chosen, words))
    return FetchSource(chooser, words, chosen);
  home_request_ = WholeRequest(chooser, session(), SlotOf(args[1]), words);
  SubmitHomeRequest();
}

void SortOperation::FetchSource(const CommandSpec& spec, Args args, const SortArguments& sort) {
  patterns_ = PatternsOf(sort);
  home_request_ = WholeRequest(spec, session(), HomeOf(sort, args), args);
  source_slot_ = SlotOf(args[1]);
  const auto build = [this](size_t /*index*/) {
    replication::Request request = NewRequest(source_slot_);
    BuildFetch({home_request_.args[1]}, &request);
    return request;
  };
  const auto take = [this](size_t /*index*/, FetchedRows rows) {
    source_rows_ = std::move(rows);
    next_row_ = source_rows_.begin();
  };
  FetchAll({1, build, take, [this] { NameKeys(); }});
}

void SortOperation::OnPageChosen(std::string reply) {
  const auto elements = ParseTexts(reply);
  if (!elements) return Finish(IsError(reply) ? std::move(reply) : std::string(kMalformedReply));
  home_request_ = std::move(page_->request);
  patterns_ = std::move(page_->patterns);
  page_.reset();
  ForgetFetchedBytes();
  named_bytes_ = 0;
  next_arg_ = home_request_.args.size();
  for (const std::string_view element : *elements) home_request_.args.Append(element);
  NameKeys();
}

std::optional<std::string> SortOperation::NextElement() {
  if (!next_row_) {
    if (next_arg_ == home_request_.args.size()) return std::nullopt;
    return std::string(home_request_.args[next_arg_++]);
  }
  std::optional<std::string> element;
  for (; !element && *next_row_ != FetchedRows::end(); ++*next_row_) {
    const auto [row_key, row] = **next_row_;
    element = ElementIn(row_key, row);
  }
  return element;
}

void SortOperation::NameKeys() {
  constexpr size_t kWorkPerName = kReplyBytesPerTurn / 1024;  // in bytes, besides its own
  const size_t bytes_max = environment().request_bytes_max;
  for (size_t work = 0; !patterns_.empty(); next_pattern_ = (next_pattern_ + 1) % patterns_.size()) {
    if (work >= kReplyBytesPerTurn) return InNextTurn([this] { NameKeys(); });
    if (next_pattern_ == 0) element_ = NextElement();
    if (!element_) break;
    work += kWorkPerName + patterns_[next_pattern_].size() + element_->size();
    AddNamed(KeyOfPattern(patterns_[next_pattern_], *element_));
    if (named_bytes_ > bytes_max) return Finish(replication::RequestTooLarge(bytes_max).reply);
  }
  if (next_row_ && source_slot_ != home_request_.slot) home_request_.attachments = std::move(source_rows_);
  next_row_.reset();
  FetchNamed();
}

void SortOperation::AddNamed(PatternKey named) {
  constexpr size_t kBytesPerName = 96;  // of an entry in a set
  const SlotId slot = SlotOf(named.key);
  const size_t bytes = named.key.size() + named.field.size() + kBytesPerName;
  if (slot != home_request_.slot && named_[slot].emplace(std::move(named.key), named.field).second)
    named_bytes_ += bytes;
}

void SortOperation::FetchNamed() {
  named_slots_.clear();
  for (const auto& [slot, named] : named_) named_slots_.push_back(slot);
  const auto build = [this](size_t index) {
    replication::Request request = NewRequest(named_slots_[index]);
    const Named& named = named_[request.slot];
    BuildPick({named.begin(), named.end()}, &request);
    return request;
  };
  const auto take = [this](size_t index, const FetchedRows& rows) {
    named_.erase(named_slots_[index]);
    home_request_.attachments.AddAll(rows);
  };
  FetchAll({named_slots_.size(), build, take, [this] { SubmitHomeRequest(); }});
}

void SortOperation::SubmitHomeRequest() {
  Submit(std::move(home_request_), [this](replication::Response response) {
    std::string reply = TakeReply(std::move(response));
    page_ ? OnPageChosen(std::move(reply)) : Finish(std::move(reply));
  });
}

}  // namespace orrery::commands
