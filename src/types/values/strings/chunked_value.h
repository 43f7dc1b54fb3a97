#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "orrery/causality/row.h"
#include "orrery/storage/transaction.h"
#include "orrery/types/string_type.h"

namespace orrery::types {

/// One value of a large string inside a command's transaction (docs/internals/data-model.md). Its cell is in
/// the string's row, and its chunks have rows of their own. Below, `row_key` always names the string's row.
/// It must outlive the object.
class ChunkedValue {
 public:
  /// The payload of the value's cell.
  struct Layout {
    uint64_t size = 0;
    uint64_t chunk_bytes = 1;
    uint64_t run_chunks = 1;
    uint64_t stored_chunks = 0;
  };
  /// A copy of a value: the payloads of its rows, with the index of each row's first chunk.
  struct Contents {
    Layout layout;
    std::vector<std::pair<uint64_t, std::string>> rows;
  };

  /// A new value. REQUIRES: the row has no value that this event has begun.
  ChunkedValue(storage::Transaction* transaction, std::string_view row_key, std::string_view bytes);
  ChunkedValue(storage::Transaction* transaction, std::string_view row_key, const SparseBytes& bytes);
  ChunkedValue(storage::Transaction* transaction, std::string_view row_key, Contents contents);
  /// An existing value. REQUIRES: cell.is_chunked.
  ChunkedValue(storage::Transaction* transaction, std::string_view row_key, const causality::Cell& cell);

  uint64_t size() const { return layout_.size; }
  /// See StringKey::VisitBytes. Fails the transaction if chunks are missing.
  void Visit(uint64_t offset, uint64_t length, const StringKey::BytesVisitor& visit) const;
  void AppendTo(uint64_t offset, uint64_t length, std::string* out) const;
  Contents Copy() const;

  /// Grows the value with zeros if need be. REQUIRES: the transaction may continue the value's cell.
  void Write(uint64_t offset, std::string_view bytes);
  /// Call this last. Puts the value's cell into the string's row.
  void Store(causality::VersionVector past);

 private:
  ChunkedValue(storage::Transaction* transaction, std::string_view row_key, const causality::Dot& birth);
  template <typename Read>
  void Fill(uint64_t length, const Read& read);
  uint64_t ChunksFor(uint64_t bytes) const { return (bytes + layout_.chunk_bytes - 1) / layout_.chunk_bytes; }
  uint64_t LengthWithin(uint64_t offset, uint64_t length) const;
  uint64_t ChunksIn(std::string_view payload) const;
  std::string ChunkKey(uint64_t index) const;
  std::string_view PayloadAt(uint64_t index) const;
  uint64_t RowOfChunk(uint64_t index) const;
  template <typename OnRow>
  void VisitRows(uint64_t first, uint64_t end, const OnRow& on_row) const;
  void AddRow(uint64_t index, std::string payload);
  void AddSingleRows(uint64_t index, std::string_view bytes);
  void RemoveRow(uint64_t index);
  void SplitRun(uint64_t index);
  void WriteChunk(uint64_t index, uint64_t offset, std::string_view bytes);

  storage::Transaction& transaction_;
  const std::string_view row_key_;
  const causality::Dot birth_;
  const std::string prefix_;  ///< of the chunks' row keys
  Layout layout_;
};

// Events of different actors arrive in any order. So an event that removes chunks must also remove their
// value's cell, even if another event has done that before. These functions keep that rule.

/// Removes the cell from the string's row, with its chunks if it has any.
void RemoveStringCell(storage::Transaction* transaction, std::string_view row_key,
                      const causality::Cell& cell);
/// Removes all cells of the string's row, with their chunks.
void ClearString(storage::Transaction* transaction, std::string_view row_key);
/// Removes the key's chunks if its string has no value. A write leaves such chunks if it is concurrent with
/// the removal of the value. chunks_prefix: their storage::TagPrefix.
void PurgeLeftoverChunks(storage::Transaction* transaction, std::string_view chunks_prefix);

}  // namespace orrery::types
