#include "orrery/types/library_dump.h"

#include <utility>

#include "orrery/types/dump.h"
#include "orrery/types/rdb_codec.h"

namespace orrery::types {
namespace {

constexpr uint8_t kLibraryType = 245;
constexpr size_t kSourceBytesMax = size_t{1} << 30;  ///< of all libraries

}  // namespace

std::string WriteLibraryDump(std::span<const std::string_view> sources) {
  std::string body;
  Encoder out(&body);
  for (const std::string_view source : sources) {
    out.PutU8(kLibraryType);
    PutRdbString(source, &out);
  }
  return SealDump(std::move(body));
}

Result<std::vector<std::string>> ReadLibraryDump(std::string_view dump) {
  if (!DumpIsSound(dump)) return Status::Invalid("ERR DUMP payload version or checksum are wrong");
  Decoder in(dump.substr(0, dump.size() - kDumpFooterBytes));
  std::vector<std::string> sources;
  DumpBudget budget(kSourceBytesMax);
  while (!in.done()) {
    if (in.GetU8() != kLibraryType) return Status::Invalid("ERR given type is not a function");
    budget.Count(sources.emplace_back(GetRdbString(&in)).size(), &in);
    if (!in.ok()) return Status::Invalid("ERR Failed loading library payload");
  }
  return sources;
}

}  // namespace orrery::types
