#include "server/scripts/script_cache.h"

namespace orrery::server {

ScriptSource ScriptCache::Add(std::string_view sha, std::string_view source) {
  const std::lock_guard lock(mutex_);
  if (ScriptSource known = Touch(sha)) return known;
  entries_.push_front({std::string(sha), std::make_shared<const std::string>(source)});
  by_sha_.emplace(entries_.front().sha, entries_.begin());
  bytes_ += source.size();
  Tally(entries_.front(), +1);
  while (entries_.size() > 1 && (entries_.size() > count_max_ || bytes_ > bytes_max_)) {
    bytes_ -= entries_.back().source->size();
    Tally(entries_.back(), -1);
    by_sha_.erase(entries_.back().sha);
    entries_.pop_back();
  }
  return entries_.front().source;
}

ScriptSource ScriptCache::Find(std::string_view sha) {
  const std::lock_guard lock(mutex_);
  return Touch(sha);
}

ScriptSource ScriptCache::Touch(std::string_view sha) {
  const auto found = by_sha_.find(sha);
  if (found == by_sha_.end()) return nullptr;
  entries_.splice(entries_.begin(), entries_, found->second);
  return found->second->source;
}

void ScriptCache::Flush(const replication::CatalogVersion& version) {
  const std::lock_guard lock(mutex_);
  if (version <= last_flush_) return;
  last_flush_ = version;
  by_sha_.clear();
  entries_.clear();
  bytes_ = 0;
  catalog_ = nullptr;
}

void ScriptCache::Tally(const Entry& entry, int sign) {
  if (catalog_ == nullptr || catalog_->Find(replication::kScriptPrefix + entry.sha) != nullptr) return;
  usage_.scripts += sign;
  usage_.bytes += sign * static_cast<int64_t>(entry.source->size());
}

ScriptCache::Usage ScriptCache::Count(const replication::CatalogPtr& catalog) {
  const std::lock_guard lock(mutex_);
  if (catalog == catalog_) return usage_;
  catalog_ = catalog;
  usage_ = {};
  for (const replication::CatalogEntryPtr& stored : catalog->List(replication::kScriptPrefix)) {
    ++usage_.scripts;
    usage_.bytes += static_cast<int64_t>(stored->value.size());
  }
  for (const Entry& entry : entries_) Tally(entry, +1);
  return usage_;
}

}  // namespace orrery::server
