#include "server/health/member_report.h"

#include "orrery/base/codec.h"
#include "orrery/base/hash.h"

namespace orrery::server {
namespace {

constexpr uint8_t kCatchingUpFlag = 1;
constexpr uint8_t kStoppingFlag = 2;
constexpr uint8_t kWantsSummaryFlag = 4;
constexpr uint8_t kHasSummaryFlag = 8;
constexpr uint8_t kDiskBehindFlag = 16;

void PutSettings(const SettingValues& settings, Encoder* out) {
  out->PutVarint(settings.size());
  for (const auto& [name, value] : settings) {
    out->PutBytes(name);
    out->PutBytes(value);
  }
}

std::optional<SettingValues> GetSettings(Decoder* in) {
  SettingValues settings;
  for (uint64_t left = in->GetCount(2); left > 0 && in->ok(); --left) {
    const std::string name(in->GetBytes());
    settings[name] = in->GetBytes();
  }
  return in->ok() ? std::optional(std::move(settings)) : std::nullopt;
}

}  // namespace

uint64_t HashOfView(const replication::ClusterView& view) {
  std::string bytes;
  Encoder out(&bytes);
  out.PutU64(view.ring->Fingerprint());
  for (const NodeId node : view.alive) out.PutU64(node.value);
  return Hash64(bytes);
}

std::string EncodeReport(const MemberReport& report) {
  const MemberWork& work = report.work;
  std::string bytes;
  Encoder out(&bytes);
  out.PutU8((work.is_catching_up ? kCatchingUpFlag : 0) | (work.is_stopping ? kStoppingFlag : 0) |
            (report.wants_summary ? kWantsSummaryFlag : 0) | (report.summary ? kHasSummaryFlag : 0) |
            (work.is_disk_behind ? kDiskBehindFlag : 0));
  out.PutU64(work.view_hash);
  for (const uint64_t number :
       {work.hints, work.moves, report.sent_us, report.unix_us, report.echoed_us, report.held_us})
    out.PutVarint(number);
  if (const auto& summary = report.summary) {
    for (const std::string* part : {&summary->figures, &summary->slow_commands, &summary->hot_keys})
      out.PutBytes(*part);
  }
  if (!report.settings) return bytes;
  PutSettings(*report.settings, &out);
  out.PutVarint(report.disk_room);
  return bytes;
}

std::optional<MemberReport> DecodeReport(std::string_view bytes) {
  MemberReport report;
  MemberWork& work = report.work;
  Decoder in(bytes);
  const uint8_t flags = in.GetU8();
  work.is_catching_up = (flags & kCatchingUpFlag) != 0;
  work.is_stopping = (flags & kStoppingFlag) != 0;
  work.is_disk_behind = (flags & kDiskBehindFlag) != 0;
  work.view_hash = in.GetU64();
  for (uint64_t* number :
       {&work.hints, &work.moves, &report.sent_us, &report.unix_us, &report.echoed_us, &report.held_us})
    *number = in.GetVarint();
  report.wants_summary = (flags & kWantsSummaryFlag) != 0;
  if ((flags & kHasSummaryFlag) != 0) {
    MemberSummary& summary = report.summary.emplace();
    for (std::string* part : {&summary.figures, &summary.slow_commands, &summary.hot_keys})
      *part = in.GetBytes();
  }
  if (!in.ok()) return std::nullopt;
  report.settings = GetSettings(&in);
  if (const uint64_t disk_room = in.GetVarint(); in.ok()) report.disk_room = disk_room;
  return report;
}

std::optional<LinkTiming> TimingOf(const MemberReport& report, uint64_t now_us, uint64_t unix_us) {
  if (report.echoed_us == 0 || report.echoed_us > now_us || report.held_us > now_us - report.echoed_us)
    return std::nullopt;
  const uint64_t round_trip_us = now_us - report.echoed_us - report.held_us;
  const auto ahead_us = static_cast<double>(report.unix_us) - static_cast<double>(unix_us);
  return LinkTiming{round_trip_us, ahead_us + static_cast<double>(round_trip_us) / 2};
}

}  // namespace orrery::server
