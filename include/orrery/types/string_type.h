#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/types/causal_context.h"
#include "orrery/types/key_view.h"
#include "orrery/types/sparse_bytes.h"

namespace orrery::types {

/// What happens to a key's expiry when its value is written.
struct Lifetime {
  enum class Kind : uint8_t { kForever, kKeep, kUntil };
  Kind kind = Kind::kForever;
  uint64_t deadline_ms = 0;

  static Lifetime Forever() { return {}; }
  static Lifetime Keep() { return {Kind::kKeep, 0}; }
  static Lifetime Until(uint64_t deadline_ms) { return {Kind::kUntil, deadline_ms}; }
};

/// A string key inside one command's transaction. Maps the reads and writes of plain commands to a row of
/// cells. The value is the newest Value cell, plus the row's Increment cells if it is an integer. A large
/// value has its bytes in chunks (docs/internals/data-model.md).
class StringKey : public KeyView {
 public:
  using KeyView::KeyView;

  /// What GET returns. The result points into the row, or into *scratch, and is valid until either
  /// changes. REQUIRES: exists().
  std::string_view Show(std::string* scratch) const;
  /// The same for the usual string, without decoding its row. The result is valid until the transaction's
  /// next use. nullopt says nothing about the key.
  std::optional<std::string_view> Peek() const;
  /// Like Peek, or else like Show. nullopt if the key is no string, is in chunks, or has several siblings.
  std::optional<std::string_view> SoleSibling(std::string* scratch) const;
  std::string Value() const;
  /// 0 if the key does not exist.
  size_t Length() const;
  bool is_chunked() const { return ChunkedCell() != nullptr; }
  /// A part of the value, which costs only its own length. Bytes after the value's end are left out.
  std::string Read(uint64_t offset, uint64_t length) const;
  /// The same, without a copy in between.
  void AppendTo(uint64_t offset, uint64_t length, std::string* out) const;
  /// Calls visit for pieces of that part, in order, until it returns false. The bytes between the pieces are
  /// zero. visit must not use the transaction.
  using BytesVisitor = std::function<bool(uint64_t offset, std::string_view bytes)>;
  void VisitBytes(uint64_t offset, uint64_t length, const BytesVisitor& visit) const;
  /// The visible value as an integer; 0 if absent, nullopt if it is not an integer.
  std::optional<int64_t> AsInteger() const;

  /// Replaces every cell that this coordinator sees.
  void Set(std::string_view value, const Lifetime& lifetime);
  /// The same, but the zeros of a large value cost nothing.
  void Set(const SparseBytes& value, const Lifetime& lifetime);
  /// The same with the value of `from`, which may be this key. REQUIRES: `from` holds a string.
  void SetFrom(const StringKey& from, const Lifetime& lifetime);
  struct Patch {
    uint64_t offset = 0;
    std::string_view bytes;
  };
  /// Overwrites parts of the value, and keeps the expiry. The value grows with zeros to the end of each
  /// patch, even of an empty one. Otherwise like Set, but a large value costs only the chunks that change.
  void Write(std::span<const Patch> patches);
  void Write(const Patch& patch) { Write({&patch, 1}); }
  /// REQUIRES: AsInteger() and no overflow.
  void Increment(int64_t delta);

  /// The Dynamo view: all siblings, newest first. The newest one includes the increments. Those in chunks are
  /// cut after bytes_max.
  std::vector<std::string> Siblings(uint64_t bytes_max = UINT64_MAX) const;
  /// Dots of all live cells and what their writers had seen: DGET's context.
  CausalContext Context() const;
  /// Replaces only the cells that the context covers. The returned context covers the new value and the clock
  /// of `seen`, but never an unread sibling.
  CausalContext Put(std::string_view value, const CausalContext& seen, std::optional<uint64_t> deadline_ms);
  /// Removes the cells that the context covers, and returns their count.
  size_t RemoveCovered(const CausalContext& seen);

 private:
  /// The visible value's cell if that is chunked, otherwise nullptr. REQUIRES: the key holds no collection.
  const causality::Cell* ChunkedCell() const;
  bool WantsChunks(uint64_t size, size_t size_min) const;
  template <typename Add>
  void Replace(const Lifetime& lifetime, const Add& add);
  void AddValue(std::string_view value, causality::VersionVector past);
  void SetInChunks(const StringKey& from, const Lifetime& lifetime);
  bool MayWriteInPlace() const;
  CausalContext ClampToClock(const CausalContext& seen) const;
};

/// Removes exactly the contents of `seen`, an earlier copy of the row. Cells and increments added since then
/// remain. RENAME across slots needs this, because its source may be written between the read and the
/// removal. Returns whether it removed anything.
bool RemoveSeen(storage::Transaction* transaction, std::string_view row_key, const causality::Row& seen);

}  // namespace orrery::types
