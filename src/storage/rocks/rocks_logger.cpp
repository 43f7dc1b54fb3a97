#include "storage/rocks/rocks_logger.h"

#include <algorithm>
#include <array>
#include <cstdarg>
#include <cstdio>
#include <utility>

#include "storage/rocks/space/compaction_guard.h"

namespace orrery::storage {
namespace {

// CompactionPauser reports this once, in its own words.
bool IsOfStoppedCompaction(std::string_view text) {
  return text.contains(CompactionGuard::kNoRoom);
}

class RocksLogger final : public rocksdb::Logger {
 public:
  explicit RocksLogger(std::function<void(std::string_view)> log)
      : Logger(rocksdb::InfoLogLevel::WARN_LEVEL), log_(std::move(log)) {}

  // The base class has already filtered the messages by level.
  using Logger::Logv;
  void Logv(const char* format, va_list arguments) override {
    if (log_ == nullptr) return;
    std::array<char, 1024> line;
    const int length = std::vsnprintf(line.data(), line.size(), format, arguments);
    if (length <= 0) return;
    std::string_view text(line.data(), std::min(static_cast<size_t>(length), line.size() - 1));
    if (text.ends_with('\n')) text.remove_suffix(1);
    if (!IsOfStoppedCompaction(text)) log_(text);
  }

 private:
  const std::function<void(std::string_view)> log_;
};

}  // namespace

std::shared_ptr<rocksdb::Logger> MakeRocksLogger(std::function<void(std::string_view)> log) {
  return std::make_shared<RocksLogger>(std::move(log));
}

}  // namespace orrery::storage
