#include "server/session/multi_state.h"

namespace orrery::server {

void CommandQueue::Add(const CommandEntry& entry, commands::Args args, const SharedStringsPtr& shared) {
  constexpr size_t kUsualCommands = 8, kShortBytesMax = 512;
  if (commands_.empty()) {
    commands_.reserve(kUsualCommands);
    words_.Reserve(4 * kUsualCommands, 64 * kUsualCommands);
  }
  if (shared == nullptr && TotalBytes(args) <= kShortBytesMax) {
    commands_.push_back({&entry, words_.size(), args.size()});
    for (const std::string_view word : args) words_.Append(word);
    return;
  }
  commands_.push_back({&entry, shared_.size(), 0});
  shared_.push_back(shared != nullptr ? shared : ShareCopyOf(args));
  shared_bytes_ += args.size() * sizeof(size_t) + shared_.back()->bytes;
  table_bytes_ += shared_.back()->strings.capacity() * sizeof(std::string_view);
}

const SharedStringsPtr& CommandQueue::shared(size_t index) const {
  return commands_[index].word_count == 0 ? shared_[commands_[index].index] : kNotShared;
}

commands::Args CommandQueue::Arguments(size_t index) {
  if (const SharedStringsPtr& own = shared(index)) return own->strings;
  const Queued& command = commands_[index];
  views_.resize(command.word_count);
  for (size_t i = 0; i < views_.size(); ++i) views_[i] = words_[command.index + i];
  return views_;
}

size_t CommandQueue::bytes() const {
  return commands_.size() * sizeof(Queued) + words_.size() * sizeof(size_t) + words_.bytes() + shared_bytes_;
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
  if (queue.size() == 0 || queue.size() > kCommandsMax || queue.bytes() > kBytesMax || watched.size() > 0)
    return false;
  for (size_t i = 0; i < queue.size(); ++i) {
    const commands::RoutingPolicy routing = queue.entry(i).spec->routing;
    if (routing == commands::RoutingPolicy::kServer || routing == commands::RoutingPolicy::kCluster)
      return false;
  }
  return true;
}

}  // namespace orrery::server
