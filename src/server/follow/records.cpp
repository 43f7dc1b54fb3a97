#include "server/follow/records.h"

#include <algorithm>

#include "orrery/base/codec.h"

namespace orrery::server::follow {
namespace {

constexpr char kOrderEntry[] = "follow/order";
constexpr char kDirectiveEntry[] = "follow/directive";
constexpr char kReportEntry[] = "follow/report";

constexpr uint64_t LinkStatus::* kLinkNumbers[] = {
    &LinkStatus::sync_number,    &LinkStatus::read_offset,
    &LinkStatus::snapshot_bytes, &LinkStatus::snapshot_read_bytes,
    &LinkStatus::full_syncs,     &LinkStatus::partial_syncs,
    &LinkStatus::last_io_s};

void EncodeAddress(const Address& address, Encoder* out) {
  out->PutBytes(address.host);
  out->PutU16(address.port);
}

Address DecodeAddress(Decoder* in) {
  return {std::string(in->GetBytes()), in->GetU16()};
}

void EncodeLink(const LinkStatus& link, Encoder* out) {
  out->PutVarint(link.slots.size());
  for (const auto& [first, last] : link.slots) {
    out->PutU16(first);
    out->PutU16(last);
  }
  EncodeAddress(link.source, out);
  out->PutU8(static_cast<uint8_t>(link.state));
  out->PutU8(link.is_verified ? 1 : 0);
  out->PutBytes(link.error);
  out->PutBytes(link.replication_id);
  out->PutVarint(link.applied.offset);
  out->PutU32(link.applied.db);
  for (const auto number : kLinkNumbers) out->PutVarint(link.*number);
}

LinkStatus DecodeLink(Decoder* in) {
  LinkStatus link{SlotRanges(in->GetCount())};
  for (auto& [first, last] : link.slots) {
    first = in->GetU16();
    last = in->GetU16();
    if (last >= kSlotCount || first > last) in->Fail();
  }
  link.source = DecodeAddress(in);
  link.state = static_cast<LinkStatus::State>(in->GetU8());
  if (link.slots.empty() || link.state > LinkStatus::State::kHalted) in->Fail();
  link.is_verified = in->GetU8() != 0;
  link.error = in->GetBytes();
  link.replication_id = in->GetBytes();
  link.applied = {in->GetVarint(), in->GetU32()};
  for (const auto number : kLinkNumbers) link.*number = in->GetVarint();
  return link;
}

}  // namespace

std::vector<SlotId> ListSlots(const SlotRanges& ranges) {
  std::vector<SlotId> slots;
  for (const auto& [first, last] : ranges) {
    for (SlotId slot = first; slot <= last; ++slot) slots.push_back(slot);
  }
  return slots;
}

bool HasSlot(const SlotRanges& ranges, SlotId slot) {
  return std::ranges::any_of(ranges,
                             [&](const auto& range) { return range.first <= slot && slot <= range.second; });
}

Order ReadOrder(const replication::Catalog& catalog) {
  replication::CatalogEntryPtr entry = catalog.Find(kOrderEntry);
  if (entry == nullptr) entry = catalog.Find(kDirectiveEntry);
  if (entry == nullptr) return {};
  Decoder in(entry->value);
  Order order{in.GetVarint(), DecodeAddress(&in), entry->version, entry->name == kDirectiveEntry};
  order.spares_own_writes = in.remaining() > 0 && in.GetU8() != 0;
  return in.ok() ? order : Order();
}

replication::CatalogChange PutOrder(const Order& order) {
  std::string bytes;
  Encoder out(&bytes);
  out.PutVarint(order.id);
  EncodeAddress(order.source, &out);
  if (order.spares_own_writes) out.PutU8(1);
  return replication::CatalogChange::Put(order.is_directive ? kDirectiveEntry : kOrderEntry,
                                         std::move(bytes));
}

Report ReadReport(const replication::Catalog& catalog, const Order& order) {
  if (const replication::CatalogEntryPtr entry = catalog.Find(kReportEntry)) {
    Decoder in(entry->value);
    Report report{in.GetVarint(), in.GetU64(), NodeId{in.GetU64()}, std::string(in.GetBytes())};
    for (uint64_t left = in.GetCount(); left > 0; --left) report.links.push_back(DecodeLink(&in));
    if (in.ok() && report.order_id == order.id) return report;
  }
  return {order.id, 0, order.version.node};
}

replication::CatalogChange PutReport(const Report& report) {
  std::string bytes;
  Encoder out(&bytes);
  out.PutVarint(report.order_id);
  out.PutU64(report.order_time);
  out.PutU64(report.node.value);
  out.PutBytes(report.error);
  out.PutVarint(report.links.size());
  for (const LinkStatus& link : report.links) EncodeLink(link, &out);
  return replication::CatalogChange::Put(kReportEntry, std::move(bytes));
}

}  // namespace orrery::server::follow
