#pragma once

#include <cstdint>
#include <deque>
#include <mutex>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "orrery/base/packed_strings.h"

namespace orrery::server {

/// A command as SLOWLOG shows it: at most 32 arguments of at most 128 bytes each, with a count of what was
/// omitted, as in Redis. Every command in flight has one, so it reuses its memory.
class ArgumentPreview {
 public:
  void Assign(std::span<const std::string_view> args);
  /// Like Assign, for a multibulk request, but only refers to its bytes. Nearly all commands end before the
  /// connection reads again, and are not slow. REQUIRES: Keep is called before the bytes change.
  void Borrow(std::string_view request) {
    Clear();
    borrowed_ = request;
  }
  void Keep() {
    if (!borrowed_.empty()) words_.Append(std::exchange(borrowed_, {}));
  }
  /// Like an assignment and Keep, but reuses the memory.
  void CopyFrom(const ArgumentPreview& other);
  void Clear() {
    words_.Clear();
    borrowed_ = {};
    is_parsed_ = false;
  }
  bool empty() const { return words_.size() == 0 && borrowed_.empty(); }
  std::vector<std::string> Words() const;

 private:
  PackedStrings words_;  ///< or, unless is_parsed_, the whole request as one word
  std::string_view borrowed_;
  bool is_parsed_ = false;
};

struct SlowlogEntry {
  uint64_t id = 0;
  uint64_t time_s = 0;
  uint64_t cost = 0;  ///< microseconds, or bytes
  ArgumentPreview args;
  std::string address;
  std::string client_name;
};

/// The latest slow commands of the node, or its large requests or replies, newest first. Any thread: only
/// such commands, SLOWLOG and COMMANDLOG take the lock.
class Slowlog {
 public:
  /// On an overloaded node all commands are slow, so this must be cheap. fill(SlowlogEntry*) gets the memory
  /// of the oldest entry, and must set all but the id.
  template <typename Fill>
  void Add(uint64_t length_max, const Fill& fill) {
    const std::lock_guard lock(mutex_);
    spare_.id = next_id_++;
    fill(&spare_);
    entries_.push_front(std::move(spare_));
    for (; entries_.size() > length_max; entries_.pop_back()) spare_ = std::move(entries_.back());
  }
  /// The newest `count` entries.
  std::vector<SlowlogEntry> Newest(size_t count) const;
  size_t size() const;
  void Reset();

 private:
  mutable std::mutex mutex_;
  std::deque<SlowlogEntry> entries_;
  SlowlogEntry spare_;
  uint64_t next_id_ = 0;
};

}  // namespace orrery::server
