#include "orrery/types/stream_dump.h"

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>

#include "orrery/base/numbers.h"
#include "orrery/types/rdb_codec.h"
#include "orrery/types/stream_type.h"
#include "types/dumps/packed_list.h"

namespace orrery::types {
namespace {

// A node is a base ID and a listpack. The listpack starts with the numbers of live and deleted entries, a
// counted list of shared field names, and a zero. Each entry then has its flags, its distance from the base
// ID (two numbers), either values for the shared names or a counted list of pairs, and its number of items.
constexpr uint64_t kEntryIsDeleted = 1;
constexpr uint64_t kEntrySharesNames = 2;
constexpr size_t kStreamNodeBytes = 4096;
// Shared names let a small dump describe a huge stream. A real node has far fewer entries than this.
constexpr size_t kNodeExpansionMax = 1024;

// ---- writing ----

void PutLengthsOfId(StreamId id, Encoder* out) {
  PutRdbLength(id.ms, out);
  PutRdbLength(id.sequence, out);
}

std::string BytesOfId(StreamId id) {
  std::string bytes;
  id.AppendTo(&bytes);
  return bytes;
}

struct SplitFields {
  explicit SplitFields(std::string_view fields) {
    Decoder in(fields);
    for (uint64_t left = in.GetCount() / 2; left > 0; --left) {
      names.push_back(in.GetBytes());
      values.push_back(in.GetBytes());
    }
  }
  std::vector<std::string_view> names;
  std::vector<std::string_view> values;
};

std::string PackNode(std::span<const StreamEntry> entries) {
  Entries items;
  const auto add_numbers = [&](std::initializer_list<uint64_t> numbers) {
    for (const uint64_t number : numbers) AppendInteger(static_cast<int64_t>(number), &items.emplace_back());
  };
  const StreamId base = entries.front().id;
  const SplitFields shared(entries.front().fields);
  add_numbers({entries.size(), 0, shared.names.size()});
  items.insert(items.end(), shared.names.begin(), shared.names.end());
  add_numbers({0});
  for (const StreamEntry& entry : entries) {
    const size_t start = items.size();
    const SplitFields own(entry.fields);
    const bool shares = own.names == shared.names;
    add_numbers({shares ? kEntrySharesNames : 0, entry.id.ms - base.ms, entry.id.sequence - base.sequence});
    if (!shares) add_numbers({own.names.size()});
    for (size_t i = 0; i < own.names.size(); ++i) {
      if (!shares) items.emplace_back(own.names[i]);
      items.emplace_back(own.values[i]);
    }
    add_numbers({items.size() - start});
  }
  return WriteListpack(items);
}

void PutNodes(std::span<const StreamEntry> rest, const AfterElement& after_element, Encoder* out) {
  std::vector<std::span<const StreamEntry>> nodes;
  while (!rest.empty()) {
    const size_t most = std::min<size_t>(rest.size(), kStreamNodeEntries);
    size_t count = 0;
    for (size_t bytes = 0; count < most && bytes < kStreamNodeBytes; ++count)
      bytes += rest[count].fields.size();
    nodes.push_back(rest.first(count));
    rest = rest.subspan(count);
  }
  PutRdbLength(nodes.size(), out);
  for (const auto node : nodes) {
    PutRdbString(BytesOfId(node.front().id), out);
    PutRdbString(PackNode(node), out);
    for (const StreamEntry& entry : node) AfterText(entry.fields.size(), after_element);
  }
}

void PutGroup(const StreamValue::Group& group, const AfterElement& after_element, Encoder* out) {
  PutLengthsOfId(group.position.last_delivered, out);
  PutRdbLength(group.position.entries_read.value_or(UINT64_MAX), out);
  std::map<std::string_view, std::string> ids_by_owner;
  PutRdbLength(group.pending.size(), out);
  for (const PendingEntry& pending : group.pending) {
    out->PutRaw(BytesOfId(pending.id));
    out->PutU64(pending.delivered_ms);
    PutRdbLength(pending.deliveries, out);
    pending.id.AppendTo(&ids_by_owner[pending.consumer]);
    after_element();
  }
  PutRdbLength(group.consumers.size(), out);
  for (const auto& [name, seen_ms] : group.consumers) {
    PutRdbString(name, out);
    out->PutU64(seen_ms);
    PutRdbLength(ids_by_owner[name].size() / StreamId::kBytes, out);
    VisitInPieces(ids_by_owner[name], after_element, [out](std::string_view piece) { out->PutRaw(piece); });
  }
}

// ---- reading ----

StreamId GetLengthsOfId(Decoder* in) {
  return {GetRdbLength(in), GetRdbLength(in)};
}

// Reads one node. Any flaw fails the dump's decoder.
class StreamNodeReader {
 public:
  StreamNodeReader(DumpBudget* budget, Decoder* in) : budget_(*budget), in_(*in) {
    const std::string base = GetRdbString(in);
    const std::string packed = GetRdbString(in);
    Require(base.size() == StreamId::kBytes);
    base_ = StreamId::FromBytes(base);
    items_ = ReadListpack(packed, budget).value_or(Entries());
    bytes_max_ = packed.size() * kNodeExpansionMax;
  }

  void AppendTo(std::vector<StreamEntry>* entries) {
    // Like Redis, we trust the entries and not these counts, which some of its versions have got wrong.
    Number();  // of live entries
    Number();  // of deleted entries
    for (uint64_t left = Number(); left > 0 && in_.ok(); --left) shared_names_.push_back(Text());
    Require(Number() == 0);
    while (next_ < items_.size() && in_.ok()) ReadEntry(entries);
  }

 private:
  void ReadEntry(std::vector<StreamEntry>* entries) {
    const size_t start = next_;
    const uint64_t flags = Number();
    StreamEntry entry{{base_.ms + Number(), base_.sequence + Number()}, {}};
    const bool shares = (flags & kEntrySharesNames) != 0;
    const uint64_t pairs = shares ? shared_names_.size() : Number();
    Encoder out(&entry.fields);
    out.PutVarint(2 * pairs);
    for (uint64_t i = 0; i < pairs && in_.ok(); ++i) {
      out.PutBytes(shares ? shared_names_[i] : Text());
      out.PutBytes(Text());
    }
    const size_t item_count = next_ - start;
    bytes_ += entry.fields.size();
    Require(Number() == item_count && bytes_ <= bytes_max_);
    if ((flags & kEntryIsDeleted) != 0) return;
    budget_.Count(entry.fields.size(), &in_);
    MakeRoomInPieces(1, budget_.after_element(), entries);
    entries->push_back(std::move(entry));
  }

  void Require(bool condition) {
    if (!condition) in_.Fail();
  }
  std::string_view Text() {
    Require(next_ < items_.size());
    return in_.ok() ? std::string_view(items_[next_++]) : std::string_view();
  }
  uint64_t Number() {
    const auto number = ParseInteger(Text());
    Require(number.has_value());
    return static_cast<uint64_t>(number.value_or(0));
  }

  DumpBudget& budget_;
  Decoder& in_;
  StreamId base_;
  Entries items_;
  size_t next_ = 0;
  std::vector<std::string_view> shared_names_;
  size_t bytes_ = 0;
  size_t bytes_max_ = 0;
};

using UnownedEntries = std::map<StreamId, PendingEntry>;

// Reads a list of IDs, and gives these pending entries to the consumer.
void GetOwnedIds(const std::string& consumer, DumpBudget* budget, Decoder* in, UnownedEntries* unowned,
                 StreamValue::Group* group) {
  for (uint64_t left = GetRdbCount(in); left > 0 && in->ok(); --left) {
    auto found = unowned->extract(StreamId::FromBytes(in->GetRaw(StreamId::kBytes)));
    if (found.empty()) return in->Fail();
    group->pending.emplace_back(std::move(found.mapped())).consumer = consumer;
    budget->Count(consumer.size(), in);
  }
}

void GetConsumers(RdbForm form, DumpBudget* budget, Decoder* in, StreamValue::Group* group) {
  UnownedEntries unowned;
  for (uint64_t left = GetRdbCount(in); left > 0 && in->ok(); --left) {
    const PendingEntry pending{
        StreamId::FromBytes(in->GetRaw(StreamId::kBytes)), {}, in->GetU64(), GetRdbLength(in)};
    if (!unowned.emplace(pending.id, pending).second) in->Fail();
  }
  for (uint64_t left = GetRdbCount(in); left > 0 && in->ok(); --left) {
    const std::string name = GetRdbString(in);
    budget->Count(name.size(), in);
    if (!group->consumers.emplace(name, in->GetU64()).second) in->Fail();
    if (form >= RdbForm::kStream3) in->GetU64();  // when it was last active
    GetOwnedIds(name, budget, in, &unowned, group);
  }
  // Entries that XNACK has released go to a consumer with an empty name.
  if (!unowned.empty()) group->consumers.try_emplace("", 0);
  if (form >= RdbForm::kStream5) GetOwnedIds("", budget, in, &unowned, group);
  // So do entries without an owner, which Redis loads, too.
  for (auto& [id, pending] : unowned) group->pending.push_back(std::move(pending));
  std::sort(group->pending.begin(), group->pending.end(),
            [](const auto& a, const auto& b) { return a.id < b.id; });
}

void SkipProducers(Decoder* in) {
  GetLengthsOfId(in);  // two settings
  for (uint64_t producers = GetRdbCount(in); producers > 0 && in->ok(); --producers) {
    GetRdbString(in);
    for (uint64_t left = GetRdbCount(in); left > 0 && in->ok(); --left) {
      GetRdbString(in);
      GetLengthsOfId(in);
    }
  }
  GetLengthsOfId(in);  // two counters
}

}  // namespace

bool IsStreamForm(RdbForm form) {
  return form == RdbForm::kStream1 || form == RdbForm::kStream2 || form == RdbForm::kStream3 ||
         form == RdbForm::kStream4 || form == RdbForm::kStream5;
}

void PutRdbStream(const StreamValue& stream, const AfterElement& after_element, Encoder* out) {
  PutNodes(stream.entries, after_element, out);
  PutRdbLength(stream.entries.size(), out);
  for (const StreamId id : {stream.state.last_id, stream.first_id(), stream.state.max_deleted_id})
    PutLengthsOfId(id, out);
  PutRdbLength(stream.state.entries_added, out);
  PutRdbLength(stream.groups.size(), out);
  for (const auto& [name, group] : stream.groups) {
    PutRdbString(name, out);
    PutGroup(group, after_element, out);
  }
}

StreamValue GetRdbStream(RdbForm form, DumpBudget* budget, Decoder* in) {
  StreamValue stream;
  RdbStreamDecoder decoder(budget);
  for (uint64_t left = GetRdbCount(in); left > 0 && in->ok(); --left) decoder.ReadNode(in, &stream);
  decoder.ReadTail(form, in, &stream);
  if (decoder.flaws().lost_entries) in->Fail();
  return stream;
}

void RdbStreamDecoder::ReadNode(Decoder* in, StreamValue* stream) {
  const size_t known = stream->entries.size();
  StreamNodeReader(budget_, in).AppendTo(&stream->entries);
  for (const StreamEntry& entry : std::span(stream->entries).subspan(known)) {
    flaws_.wrong_order |= entry.id < last_id_;
    first_id_ = length_ == 0 ? entry.id : std::min(first_id_, entry.id);
    last_id_ = std::max(last_id_, entry.id);
    ++length_;
  }
}

std::vector<StreamEntry> RdbStreamDecoder::TakeEntries(StreamValue* stream) {
  std::vector<StreamEntry>& entries = stream->entries;
  Sort(&entries);
  const auto middle = entries.end() - std::ssize(entries) / 2;
  std::vector<StreamEntry> taken(std::make_move_iterator(entries.begin()), std::make_move_iterator(middle));
  entries.erase(entries.begin(), middle);
  if (!taken.empty()) taken_id_ = taken.back().id;
  return taken;
}

void RdbStreamDecoder::Sort(std::vector<StreamEntry>* entries) {
  const size_t count = entries->size();
  if (flaws_.wrong_order) std::ranges::stable_sort(*entries, {}, &StreamEntry::id);
  entries->erase(std::ranges::unique(*entries, {}, &StreamEntry::id).begin(), entries->end());
  entries->erase(entries->begin(), std::ranges::upper_bound(*entries, taken_id_, {}, &StreamEntry::id));
  flaws_.lost_entries |= entries->size() < count;
}

// Redis loads counters that contradict the entries, and real files have them. The entries win.
StreamState RdbStreamDecoder::ReadState(RdbForm form, Decoder* in) {
  const uint64_t stated_length = GetRdbLength(in);
  StreamState stated{GetLengthsOfId(in), {}, length_};
  if (form != RdbForm::kStream1) {
    GetLengthsOfId(in);  // of the first entry
    stated.max_deleted_id = GetLengthsOfId(in);
    stated.entries_added = GetRdbLength(in);
  }
  StreamState state;
  state.last_id = std::max(stated.last_id, last_id_);
  state.max_deleted_id = std::min(stated.max_deleted_id, state.last_id);
  state.entries_added = std::max(length_, std::min<uint64_t>(stated.entries_added, INT64_MAX));
  flaws_.wrong_counters = stated_length != length_ || stated.last_id != state.last_id ||
                          stated.max_deleted_id != state.max_deleted_id ||
                          stated.entries_added != state.entries_added;
  return state;
}

void RdbStreamDecoder::ReadTail(RdbForm form, Decoder* in, StreamValue* stream) {
  Sort(&stream->entries);
  stream->state = ReadState(form, in);
  for (uint64_t left = GetRdbCount(in); left > 0 && in->ok(); --left) {
    const auto [group, is_new] = stream->groups.try_emplace(GetRdbString(in));
    if (!is_new) in->Fail();
    budget_->Count(group->first.size(), in);
    group->second.position = ReadPosition(form, stream->state, in);
    GetConsumers(form, budget_, in, &group->second);
  }
  if (form >= RdbForm::kStream4) SkipProducers(in);
}

GroupPosition RdbStreamDecoder::ReadPosition(RdbForm form, const StreamState& state, Decoder* in) const {
  const StreamId id = GetLengthsOfId(in);
  if (form == RdbForm::kStream1) return {id, EntriesAddedThrough(id, state, length_, first_id_)};
  const uint64_t read = GetRdbLength(in);
  return {id, read <= INT64_MAX ? std::optional(read) : std::nullopt};
}

}  // namespace orrery::types
