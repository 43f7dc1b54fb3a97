#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/base/status.h"

namespace orrery::rdb {

/// One thing that a file holds.
struct Item {
  enum class Kind : uint8_t {
    kCommand,     ///< `words` is an ordinary command to run in `database`
    kUnstorable,  ///< `words` is what a key has lost ("a key of the module type ReJSON-RL"), then the key
    kSkipped,    ///< `words` is something that is no part of a value, then the key that it belongs to, if any
    kCorrected,  ///< `words` is a flaw that Redis tolerates and what we did about it, then the key
    kSlotImport,  ///< see SlotImports
    kProperty,    ///< `words` is the name and the value of an auxiliary field, such as repl-stream-db
  };

  Kind kind = Kind::kCommand;
  uint32_t database = 0;
  std::vector<std::string> words;
  /// Whether this is the first command of a key. A large value takes several commands, which must run in
  /// order. The first one replaces the key, and the last one sets its expiry.
  bool starts_key = false;
};

/// The item's first key, or nullptr. Knows the commands that Redis logs, not all that clients may send.
const std::string* KeyOf(const Item& item);

struct ReaderOptions {
  /// A collection comes in pieces of about this size.
  size_t piece_bytes = size_t{256} << 10;
  size_t piece_elements = 2048;
};

/// Turns an RDB file of Redis (up to 8.x) or Valkey (up to 9.x) into commands. Each command has one key,
/// except for FUNCTION LOAD and SCRIPT LOAD. Expiry times are absolute.
///
/// The input may be untrusted and may arrive in pieces of any size. Time is linear. If the caller drains
/// Next() after each Feed(), the reader holds no more than one string, one piece or the groups of one stream.
/// Pure.
class Reader {
 public:
  explicit Reader(ReaderOptions options = {});
  ~Reader();
  Reader(Reader&&) noexcept;
  Reader& operator=(Reader&&) noexcept;

  /// Copies `bytes`. They may go on past the end of the file; see rest().
  void Feed(std::string_view bytes);
  /// nullopt: the reader needs more bytes, is done(), or has failed.
  std::optional<Item> Next();

  /// Whether Next() has returned every item, and the checksum has matched.
  bool done() const;
  /// Says what is wrong with the file, and at which byte. A failure is final.
  const Status& status() const;
  /// The bytes fed after the end of the file. Valid until the next Feed(). REQUIRES: done().
  std::string_view rest() const;
  /// How many bytes the reader has parsed. Once done(), this is the size of the file.
  uint64_t offset() const;
  /// The offset and the key there, for messages.
  std::string Place() const;

 private:
  class Parser;
  std::unique_ptr<Parser> parser_;
};

}  // namespace orrery::rdb
