#include "orrery/rdb/writer.h"

#include <algorithm>
#include <utility>

#include "orrery/types/crc64.h"
#include "orrery/types/rdb_codec.h"
#include "orrery/types/rdb_value.h"
#include "rdb/opcodes.h"

namespace orrery::rdb {
namespace {

using types::AfterElement;
using types::DumpValue;
using types::PutRdbLength;
using types::PutRdbString;

void PutProperty(std::string_view name, std::string_view value, Encoder* out) {
  out->PutU8(kAuxiliary);
  PutRdbString(name, out);
  PutRdbString(value, out);
}

// In a file, the key stands between the type byte and the rest of a dump.
void PutKey(std::string_view key, const DumpValue& value, const AfterElement& after_element,
            std::string* bytes) {
  const std::string body = types::WriteDumpBody(value, after_element);
  Encoder out(bytes);
  out.PutU8(static_cast<uint8_t>(body[0]));
  PutRdbString(key, &out);
  types::AppendInPieces(std::string_view(body).substr(1), after_element, bytes);
}

void PutValkeyHash(std::string_view key, const DumpValue& hash, const AfterElement& after_element,
                   Encoder* out) {
  out->PutU8(static_cast<uint8_t>(types::RdbForm::kValkeyExpiringHash));
  PutRdbString(key, out);
  PutRdbLength(hash.field_deadlines_ms.size(), out);
  for (size_t i = 0; i < hash.field_deadlines_ms.size(); ++i) {
    PutRdbString(hash.elements[2 * i], out);
    PutRdbString(hash.elements[2 * i + 1], out);
    out->PutU64(hash.field_deadlines_ms[i] == 0 ? UINT64_MAX : hash.field_deadlines_ms[i]);
    after_element();
  }
}

void PutHashWithHiddenDeadlines(std::string_view key, DumpValue hash, const AfterElement& after_element,
                                std::string* bytes) {
  const std::vector<uint64_t> deadlines_ms = std::exchange(hash.field_deadlines_ms, {});
  PutKey(key, hash, after_element, bytes);
  Encoder out(bytes);
  for (size_t i = 0; i < deadlines_ms.size(); ++i) {
    if (deadlines_ms[i] == 0) continue;
    PutProperty(kFieldDeadlineProperty, std::to_string(deadlines_ms[i]) + " " + hash.elements[2 * i], &out);
    after_element();
  }
}

std::string_view HeaderOf(ExportFormat format) {
  if (format == ExportFormat::kValkey9) return "VALKEY080";
  return format == ExportFormat::kRedis74 ? "REDIS0012" : "REDIS0010";
}

}  // namespace

void EncodedKeys::Add(std::string_view key, DumpValue value, std::optional<uint64_t> deadline_ms,
                      ExportFormat format, const AfterElement& after_element) {
  ++keys;
  Encoder out(&bytes);
  if (deadline_ms) {
    out.PutU8(kDeadlineMs);
    out.PutU64(*deadline_ms);
  }
  const auto expiring = std::ranges::count_if(value.field_deadlines_ms, [](uint64_t ms) { return ms != 0; });
  if (expiring == 0 || format == ExportFormat::kRedis74) return PutKey(key, value, after_element, &bytes);
  if (format == ExportFormat::kValkey9) return PutValkeyHash(key, value, after_element, &out);
  hidden_deadlines += static_cast<uint64_t>(expiring);
  PutHashWithHiddenDeadlines(key, std::move(value), after_element, &bytes);
}

Writer::Writer(ExportFormat format) : bytes_(HeaderOf(format)) {}

void Writer::AddProperty(std::string_view name, std::string_view value) {
  Encoder out(&bytes_);
  PutProperty(name, value, &out);
}

void Writer::AddLibrary(std::string_view source) {
  Encoder out(&bytes_);
  out.PutU8(kLibrary);
  PutRdbString(source, &out);
}

void Writer::AddKeys(uint32_t database, std::string_view encoded_keys) {
  if (encoded_keys.empty()) return;
  Encoder out(&bytes_);
  if (std::exchange(database_, database) != database) {
    out.PutU8(kSelectDatabase);
    PutRdbLength(database, &out);
  }
  out.PutRaw(encoded_keys);
}

std::string Writer::Take() {
  checksum_ = types::Crc64Jones(bytes_, checksum_);
  return std::exchange(bytes_, {});
}

std::string Writer::Finish() {
  Encoder(&bytes_).PutU8(kEndOfFile);
  std::string last = Take();
  Encoder(&last).PutU64(checksum_);
  return last;
}

}  // namespace orrery::rdb
