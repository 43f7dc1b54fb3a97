#include "server/session/multi_state.h"

namespace orrery::server {
namespace {

size_t BytesOfWatch(std::string_view key, std::string_view version) {
  return sizeof(commands::WatchedKey) + key.size() + version.size();
}

}  // namespace

void CommandQueue::Add(const CommandEntry& entry, commands::Args args, const SharedStringsPtr& shared) {
  constexpr size_t kUsualCommands = 8, kShortBytesMax = 512, kBufferBytes = size_t{1} << 20;
  if (commands_.empty()) {
    commands_.reserve(kUsualCommands);
    words_.Reserve(4 * kUsualCommands, 64 * kUsualCommands);
  }
  const size_t bytes = shared != nullptr ? shared->bytes : TotalBytes(args);
  word_bytes_ += args.size() * sizeof(size_t) + bytes;
  if (shared == nullptr && bytes <= kShortBytesMax) {
    if (words_.bytes() + words_.size() * sizeof(size_t) > kBufferBytes) {
      full_buffers_.push_back(words_);  // the copy has no spare room
      words_.Clear();
    }
    commands_.push_back({&entry, words_.size(), static_cast<uint32_t>(args.size()),
                         static_cast<uint32_t>(full_buffers_.size())});
    for (const std::string_view word : args) words_.Append(word);
    return;
  }
  commands_.push_back({&entry, shared_.size(), 0, 0});
  shared_.push_back(shared != nullptr ? shared : ShareCopyOf(args));
  table_bytes_ += shared_.back()->strings.capacity() * sizeof(std::string_view);
}

const SharedStringsPtr& CommandQueue::shared(size_t index) const {
  return commands_[index].word_count == 0 ? shared_[commands_[index].index] : kNotShared;
}

commands::Args CommandQueue::Arguments(size_t index) {
  if (const SharedStringsPtr& own = shared(index)) return own->strings;
  const Queued& command = commands_[index];
  const auto& words = command.buffer < full_buffers_.size() ? full_buffers_[command.buffer] : words_;
  views_.resize(command.word_count);
  for (size_t i = 0; i < views_.size(); ++i) views_[i] = words[command.index + i];
  return views_;
}

void WatchList::Add(uint8_t db, std::string key, std::string version) {
  const size_t bytes = BytesOfWatch(key, version);
  if (versions_.try_emplace({db, std::move(key)}, std::move(version)).second) bytes_ += bytes;
}

void WatchList::MoveSome(size_t count, std::vector<commands::WatchedKey>* keys) {
  keys->reserve(keys->size() + versions_.size());
  for (; count > 0 && !versions_.empty(); --count) {
    auto watched = versions_.extract(versions_.begin());
    keys->push_back({watched.key().first, std::move(watched.key().second), std::move(watched.mapped())});
    bytes_ -= BytesOfWatch(keys->back().key, keys->back().version);
  }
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
