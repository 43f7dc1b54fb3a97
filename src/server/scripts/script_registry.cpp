#include "server/scripts/script_registry.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"

namespace orrery::server {
namespace {

using replication::CatalogChange;
using replication::CatalogEntryPtr;
using replication::kLibraryPrefix;
using replication::kScriptPrefix;

/// The name of an empty entry in the catalog. Each new version tells all nodes to empty their caches.
constexpr const char* kFlushMark = "scripts-flushed";

/// How long a cluster client may take to send one change to all nodes.
constexpr uint64_t kRepetitionMs = 10'000;
/// Some applications load their library before each call. The same source is stored at most this often.
constexpr uint64_t kSameLoadMs = 100;

std::string CatalogName(std::string prefix, std::string_view name) {
  prefix += name;
  return prefix;
}

ScriptSource SourceOf(const CatalogEntryPtr& entry) {
  return {entry, &entry->value};
}

}  // namespace

void ScriptRegistry::Refresh() {
  if (catalog_ == node_.Catalog()) return;
  catalog_ = node_.Catalog();
  libraries_are_stale_ = true;
  ForgetLostLibraries();
  const CatalogEntryPtr mark = catalog_->Find(kFlushMark);
  if (mark == nullptr || mark->version == last_flush_) return;
  last_flush_ = mark->version;
  cache_.Flush(last_flush_);
  engine_.FlushScripts();
}

// A library that is loaded again must not find the Lua state of its deleted predecessor.
void ScriptRegistry::ForgetLostLibraries() {
  std::vector<LibraryPtr> lost;
  for (const auto& [name, library] : libraries_.by_name()) {
    const CatalogEntryPtr entry = catalog_->Find(CatalogName(kLibraryPrefix, name));
    if (entry == nullptr || (SourceOf(entry) != library->source && entry->value != *library->source))
      lost.push_back(library);
  }
  for (const LibraryPtr& library : lost) {
    engine_.ForgetLibrary(library->sha);
    libraries_.Remove(library->info.name);
  }
  if (!lost.empty() && libraries_.by_name().empty()) engine_.FlushLibraries();  // frees the memory at once
}

ScriptRegistry::Totals ScriptRegistry::Count() {
  Totals totals;
  for (const auto& [name, library] : Libraries().by_name()) totals.library_bytes += library->source->size();
  totals.libraries = libraries_.by_name().size();
  totals.functions = libraries_.function_count();
  const ScriptCache::Usage scripts = cache_.Count(catalog_);
  totals.scripts = static_cast<uint64_t>(scripts.scripts);
  totals.script_bytes = static_cast<uint64_t>(scripts.bytes);
  return totals;
}

// ---- scripts ----

ScriptSource ScriptRegistry::FindScript(std::string_view sha) {
  Refresh();
  const CatalogEntryPtr entry = catalog_->Find(CatalogName(kScriptPrefix, sha));
  return entry != nullptr ? SourceOf(entry) : cache_.Find(sha);
}

std::string ScriptRegistry::DigestOf(std::string_view source) {
  constexpr size_t kRememberedBytesMax = size_t{32} << 10;
  if (source.empty() || source.size() > kRememberedBytesMax) return scripting::Sha1Hex(source);
  Digest& recent = recent_digests_[source.size() % recent_digests_.size()];
  if (recent.source != source) recent = {std::string(source), scripting::Sha1Hex(source)};
  return recent.sha;
}

ScriptSource ScriptRegistry::CacheScript(std::string_view sha, std::string_view source) {
  Refresh();
  return cache_.Add(sha, source);
}

void ScriptRegistry::StoreScript(std::string_view sha, std::string_view source, Done done) {
  std::string name = CatalogName(kScriptPrefix, sha);
  if (node_.Catalog()->Find(name) != nullptr) return done(Status::Ok());
  node_.ChangeCatalog({CatalogChange::Put(std::move(name), std::string(source))}, std::move(done));
}

void ScriptRegistry::FlushScripts(Done done) {
  node_.ChangeCatalog({CatalogChange::DeletePrefix(kScriptPrefix), CatalogChange::Put(kFlushMark, "")},
                      std::move(done));
}

// ---- libraries ----

const LibrarySet& ScriptRegistry::Libraries() {
  Refresh();
  if (!std::exchange(libraries_are_stale_, false)) return libraries_;
  // Two nodes may have accepted the same function name at once. Everywhere, the first library by name wins.
  LibrarySet current;
  for (const CatalogEntryPtr& entry : catalog_->List(kLibraryPrefix)) current.Put(LibraryOf(entry));
  libraries_ = std::move(current);
  return libraries_;
}

// A library may fail to load here, for example under a lower memory limit. It then has no functions, but it
// can be dumped and deleted.
LibraryPtr ScriptRegistry::LibraryOf(const CatalogEntryPtr& entry) {
  const std::string name = entry->name.substr(std::string_view(kLibraryPrefix).size());
  LibraryPtr known = libraries_.Find(name);
  if (known != nullptr && known->source == SourceOf(entry) && !known->info.functions.empty()) return known;
  const auto info = engine_.InspectLibrary(entry->value);
  return std::make_shared<const Library>(Library{scripting::Sha1Hex(entry->value), SourceOf(entry),
                                                 info.ok() ? *info : scripting::LibraryInfo{name, {}}});
}

Result<LibraryPtr> ScriptRegistry::CompileLibrary(std::string_view source) {
  auto info = engine_.InspectLibrary(source);
  if (!info.ok()) return info.status();
  return std::make_shared<const Library>(
      Library{scripting::Sha1Hex(source), std::make_shared<const std::string>(source), std::move(*info)});
}

// Our catalog may be out of date, so even the source that it has must be stored again. Otherwise a rollback
// could lose to the change that it undoes.
void ScriptRegistry::StoreLibraries(const LibrarySet& next, uint64_t now_ms, Done done) {
  const LibrarySet& current = Libraries();
  std::vector<CatalogChange> changes;
  for (const auto& [name, library] : current.by_name()) {
    if (next.Find(name) == nullptr)
      changes.push_back(CatalogChange::Delete(CatalogName(kLibraryPrefix, name)));
  }
  for (const auto& [name, library] : next.by_name()) {
    const LibraryPtr old = current.Find(name);
    if (old == library) continue;
    std::string catalog_name = CatalogName(kLibraryPrefix, name);
    const bool is_same = old != nullptr && old->sha == library->sha;
    if (is_same &&
        (now_ms < causality::PhysicalMs(catalog_->Find(catalog_name)->version.time) + kSameLoadMs ||
         ORRERY_MUTATION("same-libraries-not-stored")))
      continue;
    changes.push_back(CatalogChange::Put(std::move(catalog_name), *library->source));
  }
  node_.ChangeCatalog(std::move(changes), std::move(done));
}

void ScriptRegistry::ReplaceLibraries(const LibrarySet& next, Done done) {
  std::vector<CatalogChange> changes = {CatalogChange::DeletePrefix(kLibraryPrefix)};
  for (const auto& [name, library] : next.by_name())
    changes.push_back(CatalogChange::Put(CatalogName(kLibraryPrefix, name), *library->source));
  node_.ChangeCatalog(std::move(changes), std::move(done));
}

bool ScriptRegistry::RepeatsPeerChange(std::string_view name, std::optional<std::string_view> source,
                                       uint64_t now_ms) const {
  const std::string wanted = CatalogName(kLibraryPrefix, name);
  for (const CatalogEntryPtr& entry : node_.Catalog()->AllEntries()) {
    if (entry->name != wanted) continue;
    const bool is_same = source ? entry->value == *source : entry->kind == CatalogChange::Kind::kDelete;
    const bool is_recent = now_ms < causality::PhysicalMs(entry->version.time) + kRepetitionMs;
    return is_same && is_recent && entry->version.node != node_.View()->self;
  }
  return false;
}

bool ScriptRegistry::HasLibraryAfter(const replication::Catalog& catalog,
                                     const replication::CatalogVersion& version) {
  return std::ranges::any_of(catalog.List(kLibraryPrefix),
                             [&](const CatalogEntryPtr& entry) { return entry->version > version; });
}

}  // namespace orrery::server
