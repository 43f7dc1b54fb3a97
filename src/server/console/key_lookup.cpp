#include "server/console/key_lookup.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "orrery/base/reply_line.h"
#include "orrery/commands/string_row.h"
#include "orrery/resp/numbers.h"
#include "server/console/json.h"
#include "server/faces/cluster_map.h"

namespace orrery::server {
namespace {

/// The siblings of a larger key are not fetched.
constexpr int64_t kFetchedKeyBytesMax = int64_t{1} << 20;
constexpr size_t kValueBytesShown = 1024;
constexpr size_t kSiblingsShown = 100;

Json DotJson(const causality::Actor& actor, uint64_t counter) {
  return Json::Object({{"node", actor.node.ToHex()},
                       {"incarnation", fmt::format("{:x}", actor.incarnation)},
                       {"counter", counter}});
}

Json SiblingJson(const causality::Cell& cell) {
  const auto describe_seen = [](const auto& entry) { return DotJson(entry.actor, entry.counter); };
  const bool is_increment = cell.kind == causality::CellKind::kIncrement;
  return Json::Object({{"is_increment", is_increment},
                       {"value", cell.is_chunked ? Json() : Json(cell.payload.substr(0, kValueBytesShown))},
                       {"is_cut", cell.payload.size() > kValueBytesShown},
                       {"time_ms", causality::PhysicalMs(cell.hlc)},
                       {"dot", DotJson(cell.dot.actor, cell.dot.counter)},
                       {"past", Json::Array(cell.past.entries(), describe_seen)}});
}

/// Runs one read after the other. Owned by its callbacks.
class KeyLookup : public std::enable_shared_from_this<KeyLookup> {
 public:
  KeyLookup(LoopContext* context, uint8_t db, std::string key, std::function<void(std::string)> done)
      : context_(*context), db_(db), key_(std::move(key)), done_(std::move(done)) {}

  void Start() { Ask({"type", key_}, &KeyLookup::OnType); }

 private:
  using Step = void (KeyLookup::*)(std::string_view reply);

  void Ask(const std::vector<std::string_view>& args, Step next) {
    std::string error;
    Ask(*context_.commands().Find(args, &error)->spec, args, next);
  }

  void Ask(const commands::CommandSpec& spec, const std::vector<std::string_view>& args, Step next) {
    Caller caller;
    caller.db = db_;
    caller.face = Face::kStandalone;
    caller.timeout_ms = context_.config().request_timeout_ms;
    context_.runner().Run(spec, args, caller, [self = shared_from_this(), this, next](std::string reply) {
      reply.starts_with('-') ? Finish(ReplyLine(reply)) : (this->*next)(reply);
    });
  }

  void OnType(std::string_view reply) {
    type_ = ReplyLine(reply);
    type_ == "none" ? Finish() : Ask({"pttl", key_}, &KeyLookup::OnLifetime);
  }

  void OnLifetime(std::string_view reply) {
    ttl_ms_ = resp::ParseInteger(ReplyLine(reply));
    Ask({"memory", "usage", key_}, &KeyLookup::OnSize);
  }

  void OnSize(std::string_view reply) {
    bytes_ = resp::ParseInteger(ReplyLine(reply));
    if (type_ != "string" || bytes_.value_or(0) > kFetchedKeyBytesMax) return Finish();
    const commands::CommandSpec& spec = commands::StringRowCommand();
    Ask(spec, {spec.name, key_, ""}, &KeyLookup::OnRow);
  }

  void OnRow(std::string_view reply) {
    std::optional<causality::Row> row = commands::ParseStringRow(reply);
    if (!row) return Finish("malformed reply");
    siblings_ = std::move(row->cells);
    std::erase_if(siblings_, [](const auto& cell) { return cell.kind > causality::CellKind::kIncrement; });
    std::ranges::sort(siblings_, causality::IsNewer);
    Finish();
  }

  void Finish(std::string_view error = {}) {
    const NodeAccess& node = context_.node();
    const SlotId slot = SlotOf(key_);
    const auto hex = [](NodeId id) { return id.ToHex(); };
    const auto shown = std::span(siblings_).first(std::min(siblings_.size(), kSiblingsShown));
    const Json description = Json::Object({{"key", key_},
                                           {"slot", slot},
                                           {"homes", Json::Array(node.HomesOf(slot), hex)},
                                           {"fallbacks", Json::Array(node.FallbacksOf(slot), hex)},
                                           {"coordinator", CoordinatorOf(node, slot).ToHex()},
                                           {"type", type_},
                                           {"ttl_ms", ttl_ms_},
                                           {"bytes", bytes_},
                                           {"sibling_count", siblings_.size()},
                                           {"siblings", Json::Array(shown, SiblingJson)},
                                           {"error", error}});
    done_(description.text());
  }

  LoopContext& context_;
  const uint8_t db_;
  const std::string key_;
  const std::function<void(std::string)> done_;
  std::string type_;
  std::optional<int64_t> ttl_ms_, bytes_;
  std::vector<causality::Cell> siblings_;  ///< newest first
};

}  // namespace

void LookUpKey(LoopContext* context, uint8_t db, std::string key, std::function<void(std::string)> done) {
  std::make_shared<KeyLookup>(context, db, std::move(key), std::move(done))->Start();
}

}  // namespace orrery::server
