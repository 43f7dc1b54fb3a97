#include "server/users/user_table.h"

#include <algorithm>
#include <set>
#include <utility>

#include "orrery/base/marks.h"

namespace orrery::server {
namespace {

constexpr std::string_view kUserEntryPrefix = "user/";

std::string_view UserOfEntry(const replication::CatalogEntry& entry) {
  const std::string_view rest = std::string_view(entry.name).substr(kUserEntryPrefix.size());
  return rest.substr(0, rest.find(' '));
}

DeclaredUsers DeclaredWithDefault(const Config& config) {
  DeclaredUsers users = config.users;
  users.emplace(acl::kDefaultUser, acl::User::Unrestricted(config.requirepass, commands::AclVocabulary()));
  return users;
}

}  // namespace

std::string UserEntryName(std::string_view user, const causality::Actor& actor) {
  std::string name = std::string(kUserEntryPrefix).append(user).append(" ").append(actor.node.ToHex());
  if (ORRERY_MUTATION("old-disk-overwrites-its-user-edits")) return name;
  return name + "." + std::to_string(actor.incarnation);
}

UserTable UserTable::OfPassword(const std::string& password) {
  const auto config = std::make_shared<Config>();
  config->requirepass = password;
  return {replication::Catalog(), config};
}

bool UserTable::Refresh(const replication::Catalog& catalog, const ConfigPtr& config) {
  std::set<std::string, std::less<>> changed;
  for (const replication::Catalog::Edit& edit : catalog.EditsSince(catalog_, kUserEntryPrefix)) {
    Apply(edit);
    changed.emplace(UserOfEntry(*edit.entry));
  }
  catalog_ = catalog;
  if (config == config_ && changed.empty()) return false;
  if (std::exchange(config_, config) != config) {
    const DeclaredUsers before = std::exchange(declared_, DeclaredWithDefault(*config));
    if (before != declared_) {
      for (const auto& [name, user] : before) changed.insert(name);
      for (const auto& [name, user] : declared_) changed.insert(name);
    }
  }
  for (const std::string& name : changed) {
    Row& row = rows_[name];
    row.account = MakeAccount(name, row.entries);
    if (row.entries.empty() && !declared_.contains(name)) rows_.erase(name);
  }
  default_ = Find(acl::kDefaultUser);
  asks_for_password_ = !default_->user().is_enabled || !default_->user().passwords.accepts_any();
  return true;
}

void UserTable::Apply(const replication::Catalog::Edit& edit) {
  replication::CatalogEntries& entries = rows_[std::string(UserOfEntry(*edit.entry))].entries;
  const auto at = std::ranges::lower_bound(entries, edit.entry->name, {}, &replication::CatalogEntry::name);
  edit.added ? entries.insert(at, edit.entry) : entries.erase(at);
  edit.added ? ++entry_count_ : --entry_count_;
}

AccountPtr UserTable::MakeAccount(std::string_view name, const replication::CatalogEntries& entries) const {
  const acl::Vocabulary& vocabulary = commands::AclVocabulary();
  std::vector<acl::Revision> revisions;
  for (const auto& entry : entries) revisions.push_back(acl::Revision::Decode(entry->value, vocabulary));
  const auto declared = declared_.find(name);
  Account account{
      nullptr, std::string(name),
      acl::Reconcile(revisions, declared == declared_.end() ? nullptr : &declared->second, vocabulary)};
  // Only an unreadable entry can delete "default".
  if (!account.exists() && name == acl::kDefaultUser) account.revision.user.emplace();
  if (account.exists() && !account.user().rights.allows_all())
    account.restriction = std::make_shared<const commands::Restriction>(account.user().rights, account.name);
  return std::make_shared<const Account>(std::move(account));
}

AccountPtr UserTable::Find(std::string_view name) const {
  const auto found = rows_.find(name);
  return found != rows_.end() && found->second.account->exists() ? found->second.account : nullptr;
}

AccountPtr UserTable::Authenticate(std::string_view name, std::string_view password) const {
  const AccountPtr account = Find(name);
  // An unknown name takes as long as a wrong password.
  const acl::Passwords none;
  const acl::Passwords& passwords = account != nullptr ? account->user().passwords : none;
  return passwords.Accepts(password) && account != nullptr && account->user().is_enabled ? account : nullptr;
}

AccountPtr UserTable::FirstEnabled(const std::vector<std::string>& names) const {
  for (const std::string& name : names) {
    AccountPtr account = Find(name);
    if (account != nullptr && account->user().is_enabled) return account;
  }
  return nullptr;
}

std::vector<AccountPtr> UserTable::List() const {
  std::vector<AccountPtr> accounts;
  for (const auto& [name, row] : rows_) {
    if (row.account->exists()) accounts.push_back(row.account);
  }
  return accounts;
}

acl::Revision UserTable::RevisionOf(std::string_view name) const {
  const auto found = rows_.find(name);
  return found == rows_.end() ? acl::Revision() : found->second.account->revision;
}

std::vector<std::string> UserTable::OverriddenDeclarations() const {
  std::vector<std::string> names;
  for (const auto& [name, user] : declared_) {
    const AccountPtr account = Find(name);
    const bool differs = config_->users.contains(name)
                             ? account == nullptr || account->user() != user
                             : !config_->requirepass.empty() && account->user().passwords != user.passwords;
    if (differs) names.push_back(name);
  }
  return names;
}

}  // namespace orrery::server
