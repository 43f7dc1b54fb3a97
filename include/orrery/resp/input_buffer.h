#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <memory>
#include <span>
#include <string_view>

#include "orrery/base/check.h"
#include "orrery/base/shared_bytes.h"

namespace orrery::resp {

/// The bytes that a connection has received but not yet consumed, in one contiguous piece. Owned by the
/// connection and used on its loop's thread.
///
///     std::span<char> room = buffer.Prepare(parser.bytes_wanted());
///     buffer.Commit(read(socket, room));
///     while (parser.Next(&buffer, &command) == Outcome::kCommand) Run(command);
///
/// Views into the buffer stay valid while bytes are parsed and consumed. Prepare and ShrinkIfIdle
/// invalidate them.
///
/// Memory: if bytes_wanted announces a large request, the buffer grows once, to size() + bytes_wanted + 16
/// KB. The request is then received in place. Otherwise, the buffer has at most twice the size of the
/// unconsumed bytes. Prepare and ShrinkIfIdle replace a buffer that has become much too large, and an idle
/// buffer has no memory. The cost of moving bytes is amortised over the bytes received. Running out of
/// memory aborts.
class InputBuffer {
 public:
  /// How much one read can receive when no large argument is expected.
  static constexpr size_t kReadBytes = size_t{16} * 1024;

  /// Room for the next read: at least bytes_wanted, and never less than a few KB. bytes_guessed: how many of
  /// these may never come.
  std::span<char> Prepare(size_t bytes_wanted = 0, size_t bytes_guessed = 0);
  /// Adds the first n bytes of the prepared room, which the caller has filled.
  void Commit(size_t n) {
    ORRERY_CHECK(n <= capacity_ - end_);
    end_ += n;
  }
  /// Prepare, copy and Commit in one.
  void Append(std::string_view bytes);

  char* data() { return bytes_.get() + begin_; }
  std::string_view view() const { return {bytes_.get() + begin_, size()}; }
  size_t size() const { return end_ - begin_; }
  bool empty() const { return begin_ == end_; }
  /// Forgets the first n bytes; views of them stay valid.
  void Consume(size_t n) {
    ORRERY_CHECK(n <= size());
    begin_ += n;
  }

  /// Gives the memory away, so that all views stay valid as long as the result. Goes on with a copy of the
  /// unconsumed bytes.
  BytesOwner GiveAway();

  /// Frees memory that is not needed now. Call it from time to time, say once a second, with the
  /// parser's bytes_wanted.
  void ShrinkIfIdle(size_t bytes_wanted = 0);
  size_t capacity() const { return capacity_; }
  /// The capacity without the room for a guess, which takes no memory until it is filled.
  size_t memory_bytes() const { return std::max(capacity_ - guessed_, end_); }

 private:
  struct Free {
    void operator()(char* bytes) const { std::free(bytes); }
  };

  bool MuchTooLarge(size_t needed) const;
  void MoveToFront();
  void Reallocate(size_t capacity);

  std::unique_ptr<char[], Free> bytes_;
  size_t begin_ = 0;
  size_t end_ = 0;
  size_t capacity_ = 0;
  size_t guessed_ = 0;  ///< of the capacity
};

}  // namespace orrery::resp
