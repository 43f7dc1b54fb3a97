#pragma once

#include <list>
#include <optional>
#include <unordered_map>

#include "scripting/interpreter.h"

namespace orrery::scripting {

/// An interpreter with the scripts or libraries that it has loaded, by SHA1. Drops the least recently used
/// one.
template <typename Loaded>
class ProgramCache {
 public:
  using Loader = Result<Loaded> (*)(Interpreter*, std::string_view source);

  ProgramCache(const EngineOptions& options, Purpose purpose, size_t capacity, Loader load)
      : options_(options), purpose_(purpose), capacity_(capacity), load_(load) {}

  Interpreter& interpreter() {
    return interpreter_ ? *interpreter_ : interpreter_.emplace(options_, purpose_);
  }
  size_t size() const { return entries_.size(); }
  size_t memory_bytes() const { return interpreter_ ? interpreter_->memory_bytes() : 0; }

  bool Contains(std::string_view sha) const { return index_.contains(sha) && !interpreter_->exhausted(); }

  /// The result is valid until the next call.
  Result<Loaded*> Get(std::string_view sha, std::string_view source) {
    // If the cached programs themselves hold the memory, no script could ever run again.
    if (interpreter_ && interpreter_->exhausted()) Flush();
    if (const auto found = index_.find(sha); found != index_.end()) {
      entries_.splice(entries_.begin(), entries_, found->second);
      return &found->second->second;
    }
    Result<Loaded> loaded = load_(&interpreter(), source);
    if (!loaded.ok()) return loaded.status();
    while (!entries_.empty() && entries_.size() >= capacity_) {
      index_.erase(entries_.back().first);
      entries_.pop_back();
    }
    entries_.emplace_front(sha, std::move(*loaded));
    index_.emplace(entries_.front().first, entries_.begin());
    return &entries_.front().second;
  }

  void Erase(std::string_view sha) {
    if (const auto found = index_.extract(sha)) entries_.erase(found.mapped());
  }

  void Flush() {
    index_.clear();
    entries_.clear();
    if (interpreter_ && interpreter_->has_runs()) {
      interpreter_->CollectGarbage();
    } else {
      interpreter_.reset();
    }
  }

 private:
  using Entries = std::list<std::pair<std::string, Loaded>>;

  const EngineOptions& options_;
  const Purpose purpose_;
  const size_t capacity_;
  const Loader load_;
  std::optional<Interpreter> interpreter_;
  Entries entries_;  ///< the most recently used one first
  std::unordered_map<std::string_view, typename Entries::iterator> index_;
};

}  // namespace orrery::scripting
