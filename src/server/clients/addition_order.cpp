#include "server/clients/addition_order.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "server/session/key_slots.h"

namespace orrery::server {

// Such an application keeps what belongs together in one slot, where it stays in order anyway. Otherwise a
// store would wait behind an addition, and the next addition for that store: a round trip for each tag.
bool AdditionOrder::HasOnlyTaggedKeys(const commands::CommandSpec& spec, commands::Args args) {
  for (commands::CallKeyWalk walk(spec, args); walk.valid(); walk.Next()) {
    const std::string_view key = args[walk.position()];
    if (HashTag(key).size() == key.size()) return false;
  }
  return true;
}

size_t& AdditionOrder::StoresWith(uint64_t number) {
  const auto gate = std::ranges::upper_bound(line_->gates, number, {}, &Gate::number);
  return gate == line_->gates.end() ? latest_stores_ : gate->stores;
}

bool AdditionOrder::UsesADelayedSlot(const commands::CommandSpec& spec, commands::Args args) const {
  bool does = false;
  ForSlotOfEachKey(spec, args, [&](SlotId slot) { does = does || line_->keys_in.contains(slot); });
  return does;
}

void AdditionOrder::DelayAddition(Delayed command) {
  const uint64_t number = command.number;
  DelayOther(std::move(command));
  if (latest_stores_ > 0) line_->gates.push_back({number, std::exchange(latest_stores_, 0)});
}

void AdditionOrder::DelayOther(Delayed command) {
  if (line_ == nullptr) line_ = std::make_unique<Line>();
  ForSlotOfEachKey(*command.spec, commands::ViewsOf(command.args),
                   [&](SlotId slot) { ++line_->keys_in[slot]; });
  line_->commands.push_back(std::move(command));
}

std::optional<AdditionOrder::Delayed> AdditionOrder::TakeDue() {
  if (!line_->gates.empty() && line_->gates.front().number == line_->commands.front().number) {
    if (line_->gates.front().stores > 0) return std::nullopt;
    line_->gates.pop_front();
  }
  Delayed command = std::move(line_->commands.front());
  line_->commands.pop_front();
  ForSlotOfEachKey(*command.spec, commands::ViewsOf(command.args), [&](SlotId slot) {
    if (--line_->keys_in[slot] == 0) line_->keys_in.erase(slot);
  });
  if (line_->commands.empty()) line_.reset();
  return command;
}

}  // namespace orrery::server
