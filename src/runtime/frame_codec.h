#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

namespace orrery::runtime {

// The framing of a peer link (docs/internals/peer-protocol.md). A header of kFrameHeaderBytes comes before
// every message, with its length, its type and two checksums. The header's checksum includes the number of
// the frame on its link. The receiver therefore notices not only damaged frames, but also lost, repeated and
// swapped ones.

inline constexpr size_t kFrameHeaderBytes = 16;

enum class FrameType : uint8_t { kMessage = 1 };

/// Appends the header of the number-th frame (from 0) to out. REQUIRES: payload.size() < 4 GiB.
void AppendFrameHeader(uint64_t number, FrameType type, std::string_view payload, std::string* out);

/// Splits the bytes that arrive on a link into frames. Each link has one decoder. Its buffer grows for a
/// large frame and shrinks again afterwards.
class FrameDecoder {
 public:
  explicit FrameDecoder(size_t frame_max_bytes) : frame_max_bytes_(frame_max_bytes) {}

  /// Returns room for the next bytes, which is never empty. Invalidates the room and the payload that were
  /// returned before.
  std::span<char> Prepare(size_t hint);
  /// Adds the first n bytes of the room, which the caller has filled. REQUIRES: n <= its size.
  void Commit(size_t n);

  enum class Outcome { kFrame, kNeedMore, kCorrupt };
  /// After kFrame, the payload is valid until the next Prepare(). kCorrupt is final; error() says
  /// what was wrong.
  Outcome Next(std::string_view* payload);
  const std::string& error() const { return error_; }
  uint64_t frames() const { return number_; }

 private:
  struct Header {
    uint32_t length;
    uint64_t payload_checksum;
  };
  Outcome Corrupt(std::string error);
  /// Reads and checks the next header. REQUIRES: the buffer has kFrameHeaderBytes, and have_header_ is false.
  bool ReadHeader();
  void Reserve(size_t bytes);

  const size_t frame_max_bytes_;
  std::unique_ptr<char[]> buffer_;
  size_t capacity_ = 0;
  size_t begin_ = 0;  ///< bytes before this have been processed
  size_t end_ = 0;    ///< bytes from here on are free
  bool have_header_ = false;
  Header header_{};
  uint64_t number_ = 0;
  std::string error_;
};

}  // namespace orrery::runtime
