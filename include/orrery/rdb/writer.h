#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "orrery/rdb/export_format.h"

namespace orrery::types {
struct DumpValue;
}

namespace orrery::rdb {

/// Keys as an RDB file stores them. Any node can encode them for the Writer of another node.
struct EncodedKeys {
  std::string bytes;
  uint64_t keys = 0;
  /// Field deadlines that the format lacks. They go into auxiliary fields, which only our Reader understands.
  uint64_t hidden_deadlines = 0;

  /// after_element may pause.
  void Add(
      std::string_view key, types::DumpValue value, std::optional<uint64_t> deadline_ms, ExportFormat format,
      const std::function<void()>& after_element = [] {});
};

/// Writes an RDB file piece by piece. No server loads the file unless Finish() has ended it. Pure.
class Writer {
 public:
  explicit Writer(ExportFormat format);

  void AddProperty(std::string_view name, std::string_view value);
  void AddLibrary(std::string_view source);
  /// REQUIRES: each key appears only once in its database.
  void AddKeys(uint32_t database, std::string_view encoded_keys);

  /// Returns the bytes written since the last call.
  std::string Take();
  /// Like Take(), with the end of the file.
  std::string Finish();

 private:
  std::string bytes_;
  uint64_t checksum_ = 0;  ///< of the bytes taken
  std::optional<uint32_t> database_;
};

}  // namespace orrery::rdb
