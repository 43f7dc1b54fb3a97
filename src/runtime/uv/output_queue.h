#pragma once

#include <sys/uio.h>

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/uv/chunk_pool.h"

namespace orrery::runtime {

/// The bytes that a connection still has to send. Small writes are collected in chunks from a pool.
/// Large writes stay in their own strings and are not copied. Owned by the connection and used on the
/// loop's thread only.
class OutputQueue {
 public:
  explicit OutputQueue(ChunkPool& pool) : pool_(pool) {}
  /// Returns the chunks to the pool.
  ~OutputQueue() { Clear(); }
  OutputQueue(const OutputQueue&) = delete;
  OutputQueue& operator=(const OutputQueue&) = delete;

  void Append(std::string&& bytes);
  void AppendCopy(std::string_view bytes);
  /// The last chunk, to which the caller may append. Valid until the next call of a non-const function.
  std::string& Tail();

  bool empty() const { return bytes() == 0; }
  size_t bytes() const { return sealed_bytes_ - offset_ + (tail_open_ ? chunks_.back().size() : 0); }
  /// The number of memory blocks that hold the bytes.
  size_t pieces() const { return chunks_.size() - front_; }

  /// Describes the first pieces, at most `max` of them, and returns their number.
  size_t Peek(iovec* pieces, size_t max) const;
  /// Removes the first n bytes. REQUIRES: n <= bytes().
  void Consume(size_t n);
  void Clear();

 private:
  void Seal();

  ChunkPool& pool_;
  std::vector<std::string> chunks_;
  size_t front_ = 0;         ///< chunks before this one have been sent
  size_t offset_ = 0;        ///< number of bytes of the front chunk that have been sent
  size_t sealed_bytes_ = 0;  ///< size of the chunks from front_ on, without an open last one
  bool tail_open_ = false;   ///< more bytes may be appended to the last chunk
};

}  // namespace orrery::runtime
