#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/replication/catalog.h"
#include "server/config/config.h"
#include "server/users/account.h"

namespace orrery::server {

/// The catalog has an entry for each user and each actor that has changed it: that actor's last revision. So
/// the catalog's rule that the newest entry wins never decides between the changes of two nodes.
std::string UserEntryName(std::string_view user, const causality::Actor& actor);

/// The users that hold on one loop: those in the catalog, and those that only this node's files declare.
class UserTable {
 public:
  UserTable(const replication::Catalog& catalog, const ConfigPtr& config) { Refresh(catalog, config); }

  /// A table with only the user "default", which has this password. An empty one means none.
  static UserTable OfPassword(const std::string& password);

  /// Returns false if no user can have changed. It works only on those that have.
  bool Refresh(const replication::Catalog& catalog, const ConfigPtr& config);

  /// Null if there is no such user.
  AccountPtr Find(std::string_view name) const;
  /// Null unless the user exists, is enabled and has this password.
  AccountPtr Authenticate(std::string_view name, std::string_view password) const;
  /// For the names in a certificate. Null if none of them is an enabled user.
  AccountPtr FirstEnabled(const std::vector<std::string>& names) const;
  /// All users, sorted by name.
  std::vector<AccountPtr> List() const;
  /// Where the next change of this name starts, even if the user is deleted or has never existed.
  acl::Revision RevisionOf(std::string_view name) const;
  const AccountPtr& default_account() const { return default_; }
  /// False if a client is "default" without logging in.
  bool asks_for_password() const { return asks_for_password_; }
  bool has_catalog_users() const { return entry_count_ != 0; }
  /// The declared users that the catalog has in another form.
  std::vector<std::string> OverriddenDeclarations() const;

 private:
  struct Row {
    AccountPtr account;
    replication::CatalogEntries entries;  ///< sorted by name
  };

  void Apply(const replication::Catalog::Edit& edit);
  AccountPtr MakeAccount(std::string_view name, const replication::CatalogEntries& entries) const;

  ConfigPtr config_;
  DeclaredUsers declared_;  ///< always with "default"
  replication::Catalog catalog_;
  size_t entry_count_ = 0;
  std::map<std::string, Row, std::less<>> rows_;
  AccountPtr default_;
  bool asks_for_password_ = true;
};

}  // namespace orrery::server
