#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "orrery/types/collection_key.h"

namespace orrery::types {

/// A field as clients see it. The views are valid only during a visit.
struct Field {
  std::string_view name;
  std::string_view value;
  std::optional<uint64_t> deadline_ms;
};

/// A hash key, inside one command's transaction: each field is a row like a string key's
/// (docs/internals/data-model.md). A field's value is its newest Value cell; if that is an integer, the row's
/// Increment cells are added to it, so increments from both sides of a partition add up.
class HashKey : public CollectionKey {
 public:
  HashKey(storage::Transaction* transaction, uint8_t db, std::string_view key)
      : CollectionKey(transaction, db, key, KeyType::kHash) {}

  /// What HGET returns; nullopt if the field is absent.
  std::optional<std::string> Get(std::string_view field) const;
  /// Reads the field as an integer, or 0 if it is absent. Returns false if it is not an integer.
  bool GetInteger(std::string_view field, int64_t* value) const;
  /// Clears the field's expiry. True if the field is new.
  bool Set(std::string_view field, std::string_view value) { return Put(field, std::string(value)); }
  /// Like Set, but keeps the field's expiry.
  void SetKeepingDeadline(std::string_view field, std::string_view value);
  /// REQUIRES: GetInteger() and no overflow.
  void Increment(std::string_view field, int64_t delta);

  /// When the field expires; nullopt if it has no expiry or is absent.
  std::optional<uint64_t> FieldDeadline(std::string_view field) const;
  /// REQUIRES: the field exists, and the deadline is in the future.
  void ExpireFieldAt(std::string_view field, uint64_t deadline_ms);
  /// Removes the field's expiry and returns whether it had one.
  bool PersistField(std::string_view field);
  /// Removes up to rows_max expired rows and returns their number. If all fields have expired, removes them
  /// in one step, which counts as one row.
  size_t PurgeFields(size_t rows_max);

  enum class Order : uint8_t {
    kShown,   ///< the order in which the fields were first set, if there are at most kOrderedFieldsMax
    kStored,  ///< the order of the rows, which depends only on the names
  };
  /// Calls visit for each field. visit must not change the key.
  using FieldVisitor = std::function<void(const Field& field)>;
  void VisitFields(const FieldVisitor& visit, Order order = Order::kShown) const;
  /// Like VisitFields, but the values may be empty.
  void VisitNames(const FieldVisitor& visit) const;

 private:
  void VisitByPlace(const FieldVisitor& visit, bool with_values) const;
};

}  // namespace orrery::types
