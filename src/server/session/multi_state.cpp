#include "server/session/multi_state.h"

namespace orrery::server {

void CommandQueue::Add(const CommandEntry& entry, commands::Args args) {
  constexpr size_t kUsualCommands = 8;
  if (commands_.empty()) {
    commands_.reserve(kUsualCommands);
    words_.Reserve(4 * kUsualCommands, 64 * kUsualCommands);
  }
  commands_.push_back({&entry, words_.size(), args.size()});
  for (const std::string_view word : args) words_.Append(word);
}

commands::Args CommandQueue::Arguments(size_t index) {
  const Queued& command = commands_[index];
  views_.resize(command.word_count);
  for (size_t i = 0; i < views_.size(); ++i) views_[i] = words_[command.first_word + i];
  return views_;
}

size_t CommandQueue::memory_bytes() const {
  return commands_.size() * sizeof(Queued) + words_.size() * sizeof(size_t) + words_.bytes();
}

void WatchList::Add(uint8_t db, std::string key, std::string version) {
  const size_t bytes = sizeof(commands::WatchedKey) + key.size() + version.size();
  if (versions_.try_emplace({db, std::move(key)}, std::move(version)).second) bytes_ += bytes;
}

std::vector<commands::WatchedKey> WatchList::Keys() const {
  std::vector<commands::WatchedKey> keys;
  keys.reserve(versions_.size());
  for (const auto& [name, version] : versions_) keys.push_back({name.first, name.second, version});
  return keys;
}

bool MultiState::IsPlain() const {
  constexpr size_t kCommandsMax = 32, kBytesMax = size_t{64} << 10;
  if (queue.size() == 0 || queue.size() > kCommandsMax || queue.memory_bytes() > kBytesMax ||
      watched.size() > 0)
    return false;
  for (size_t i = 0; i < queue.size(); ++i) {
    const commands::RoutingPolicy routing = queue.entry(i).spec->routing;
    if (routing == commands::RoutingPolicy::kServer || routing == commands::RoutingPolicy::kCluster)
      return false;
  }
  return true;
}

}  // namespace orrery::server
