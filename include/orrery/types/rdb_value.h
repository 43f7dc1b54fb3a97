#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/base/codec.h"
#include "orrery/types/dump.h"

namespace orrery::types {

/// Valkey 9 continued the RDB format at this version, and gave new meanings to the type bytes from 22 on.
inline constexpr uint16_t kValkeyRdbVersion = 80;
/// A new version only adds types, so we read versions that we do not know until we meet such a type.
inline constexpr uint16_t kRdbVersionMax = 99;

/// The encoding of a value. Up to 255, this is Redis's type byte.
enum class RdbForm : uint16_t {
  kString = 0,
  kList = 1,
  kSet = 2,
  kZsetOfTexts = 3,
  kHash = 4,
  kZset = 5,
  kEarlyModule = 6,
  kModule = 7,
  kHashZipmap = 9,
  kListZiplist = 10,
  kSetIntset = 11,
  kZsetZiplist = 12,
  kHashZiplist = 13,
  kListOfZiplists = 14,
  kStream1 = 15,
  kHashListpack = 16,
  kZsetListpack = 17,
  kListOfListpacks = 18,
  kStream2 = 19,
  kSetListpack = 20,
  kStream3 = 21,
  kEarlyExpiringHash = 22,
  kEarlyExpiringListpack = 23,
  kExpiringHash = 24,
  kExpiringListpack = 25,
  kStream4 = 26,
  kStream5 = 27,
  kArray = 28,
  kTemplateListpack = 29,
  kSharedTemplateListpack = 30,
  kTemplateHash = 31,
  kSharedTemplateHash = 32,
  kValkeyExpiringHash = 256 + 22,
  kValkeyPathHash = 256 + 23,
};

RdbForm FormOf(uint8_t type_byte, uint16_t version);
/// Names a type that Orrery lacks, such as "the module type ReJSON-RL". `in` is at the start of the value.
std::string ForeignTypeName(RdbForm form, Decoder in);

/// Lists of field names, by number. Since Redis 8.10, the hashes of a file can share them.
using HashTemplates = std::map<uint64_t, std::vector<std::string>>;

/// Decodes a string, list, set, sorted set or hash step by step. Every form is a head and then records, each
/// of which holds one element or a packed run of them. Bad input fails the Decoder. Pure.
class RdbValueDecoder {
 public:
  struct Layout;

  /// nullopt: the form belongs to another type. `templates` and `budget` must outlive the decoder.
  static std::optional<RdbValueDecoder> For(RdbForm form, const HashTemplates* templates, DumpBudget* budget);

  KeyType type() const;
  /// What the head and a record consist of, in the notation of src/rdb/shape_scanner.h.
  std::string_view head_shape() const;
  std::string_view record_shape() const;

  /// Returns the number of records.
  uint64_t ReadHead(Decoder* in);
  /// Appends to `value`.
  void ReadRecord(Decoder* in, DumpValue* value);
  /// Redis loads a small collection that has a member or field twice, and its commands find the first one.
  /// Drops the others from such a value, and says whether there were any.
  bool DropRepeats(DumpValue* value) const;

 private:
  RdbValueDecoder(const Layout* layout, const HashTemplates* templates, DumpBudget* budget)
      : layout_(layout), templates_(templates), budget_(budget) {}

  void ReadOwnTemplate(Decoder* in);
  void UseTemplate(uint64_t number, Decoder* in);
  void ReadPacked(Decoder* in, DumpValue* value);
  void AddTemplateValues(std::vector<std::string> entries, Decoder* in, DumpValue* value);

  const Layout* layout_;
  const HashTemplates* templates_;
  DumpBudget* budget_;
  uint64_t earliest_deadline_ms_ = 1;  ///< a field's deadline is stored as its distance from this, plus 1
  std::vector<std::string> fields_;    ///< of the template
  size_t next_field_ = 0;
};

}  // namespace orrery::types
