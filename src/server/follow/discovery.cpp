#include "server/follow/discovery.h"

#include <algorithm>

#include "orrery/base/numbers.h"
#include "orrery/resp/reply_scanner.h"

namespace orrery::server::follow {
namespace {

constexpr uint64_t kAskAgainUs = 1'000'000;
constexpr uint64_t kAnswerUsMax = 10'000'000;
constexpr size_t kAnswerBytesMax = size_t{16} << 20;
constexpr char kNotRedis[] = "the source does not answer like a Redis";

std::string_view NextText(resp::ElementWalker* elements) {
  resp::ReplyToken token;
  resp::ReplyTokenReader().Read(elements->Next().value_or("+\r\n"), {}, &token);
  return token.is_null ? std::string_view() : token.text;
}

std::optional<uint16_t> NextNumber(resp::ElementWalker* elements) {
  const int64_t number = ParseInteger(NextText(elements)).value_or(-1);
  return number < 0 || number > UINT16_MAX ? std::nullopt : std::optional(static_cast<uint16_t>(number));
}

Result<Masters> JoinRanges(const std::map<std::pair<SlotId, SlotId>, Address>& owners) {
  std::map<Address, SlotRanges> by_master;
  uint32_t next = 0;
  for (const auto& [range, master] : owners) {
    if (range.first != next) break;
    SlotRanges& ranges = by_master[master];
    if (ranges.empty() || ranges.back().second + 1U != next) ranges.push_back(range);
    ranges.back().second = range.second;
    next = range.second + 1U;
  }
  if (next != kSlotCount) return Status::Invalid("the source has no master for slot " + std::to_string(next));
  Masters masters;
  for (const auto& [master, ranges] : by_master) masters[ranges] = master;
  return masters;
}

}  // namespace

Result<Masters> ParseClusterSlots(std::string_view reply, const Address& asked) {
  std::map<std::pair<SlotId, SlotId>, Address> owners;
  resp::ElementWalker ranges(reply);
  while (const auto range = ranges.Next()) {
    resp::ElementWalker fields(*range);
    const auto first = NextNumber(&fields);
    const auto last = NextNumber(&fields);
    resp::ElementWalker master(fields.Next().value_or("*0\r\n"));
    const std::string host = Printable(NextText(&master));
    const auto port = NextNumber(&master);
    if (!first || !last || !port || *first > *last || *last >= kSlotCount) return Status::Invalid(kNotRedis);
    owners[{*first, *last}] = {host.empty() ? asked.host : host, *port};
  }
  return JoinRanges(owners);
}

Discovery::Discovery(Environment* environment, const Address& source, const std::vector<Address>& others)
    : environment_(*environment), addresses_{source} {
  for (const Address& address : others) Remember(address);
}

void Discovery::Remember(const Address& address) {
  if (!address.host.empty() && !std::ranges::contains(addresses_, address)) addresses_.push_back(address);
}

void Discovery::Tick() {
  if (environment_.MonotonicUs() < due_us_) return;
  if (awaited_ != Awaited::kNothing) return OnBroken("the source is silent");
  if (wire_) return Ask(Awaited::kSlots, {"CLUSTER", "SLOTS"});
  wire_ = environment_.Dial(addresses_[asked_], this);
  const std::vector<std::string> auth = environment_.Settings().auth;
  auth.empty() ? Ask(Awaited::kInfo, {"INFO"}) : Ask(Awaited::kAuth, auth);
}

void Discovery::Ask(Awaited awaited, const std::vector<std::string>& command) {
  awaited_ = awaited;
  due_us_ = environment_.MonotonicUs() + kAnswerUsMax;
  wire_->Send(command);
}

void Discovery::OnBytes(std::string_view bytes) {
  input_.append(bytes);
  const resp::ReplyScanner::Outcome outcome = resp::ReplyScanner().Scan(input_);
  if (outcome == resp::ReplyScanner::Outcome::kError || input_.size() > kAnswerBytesMax)
    return OnBroken(kNotRedis);
  if (outcome == resp::ReplyScanner::Outcome::kIncomplete) return;
  const std::string reply = std::exchange(input_, {});
  if (reply.starts_with('-')) {
    // "unknown command" would repeat the password.
    return OnBroken("the source has answered: " +
                    reply.substr(0, std::min(reply.find('\r'), reply.find(", with args"))));
  }
  switch (std::exchange(awaited_, Awaited::kNothing)) {
    case Awaited::kNothing:
      return OnBroken(kNotRedis);
    case Awaited::kAuth:
      return Ask(Awaited::kInfo, {"INFO"});
    case Awaited::kInfo:
      return OnInfo(reply);
    case Awaited::kSlots:
      return OnSlots(reply);
  }
}

void Discovery::OnInfo(const std::string& reply) {
  const auto has = [&](std::string_view field) { return reply.contains(field); };
  // It may be a node of this very cluster, whose keys a full sync would destroy.
  if (has("\norrery_version:")) return OnBroken("the source is an Orrery node");
  if (!has("\nredis_version:")) return OnBroken(kNotRedis);
  if (has("\ncluster_enabled:1")) return Ask(Awaited::kSlots, {"CLUSTER", "SLOTS"});
  if (addresses_.size() > 1) return OnBroken("the server no longer belongs to a cluster");
  masters_ = {{EverySlot(), addresses_.front()}};
  error_.clear();
  wire_.reset();
  due_us_ = UINT64_MAX;
}

void Discovery::OnSlots(const std::string& reply) {
  Result<Masters> parsed = ParseClusterSlots(reply, addresses_[asked_]);
  if (!parsed.ok()) return OnBroken(parsed.status().message());
  masters_ = std::move(*parsed);
  for (const auto& [slots, master] : masters_) Remember(master);
  error_.clear();
  due_us_ = environment_.MonotonicUs() + kAskAgainUs;
}

void Discovery::OnBroken(const std::string& why) {
  const std::string text = Printable(why);
  if (std::exchange(error_, text) != text)
    environment_.Warn("Cannot follow " + addresses_[asked_].ToText() + ": " + text);
  wire_.reset();
  input_.clear();
  awaited_ = Awaited::kNothing;
  asked_ = (asked_ + 1) % addresses_.size();
  due_us_ = environment_.MonotonicUs() + kAskAgainUs;
}

}  // namespace orrery::server::follow
