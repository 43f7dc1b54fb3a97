#include "orrery/rdb/reader.h"

#include <algorithm>
#include <charconv>
#include <deque>
#include <utility>

#include "orrery/base/slot.h"
#include "orrery/base/text.h"
#include "orrery/types/crc64.h"
#include "orrery/types/rdb_codec.h"
#include "orrery/types/rdb_value.h"
#include "orrery/types/stream_dump.h"
#include "rdb/key_commands.h"
#include "rdb/opcodes.h"
#include "rdb/shape_scanner.h"

namespace orrery::rdb {
namespace {

using types::GetRdbLength;
using types::GetRdbString;
using types::RdbForm;

constexpr uint16_t kFirstVersionWithChecksum = 5;

/// After its nodes, a stream has its counters, and its groups with their pending entries and consumers. Later
/// forms add producers, and entries that consumers have released.
std::string_view StreamTailShape(RdbForm form) {
  switch (form) {
    case RdbForm::kStream1:
      return "lll[sll[888l][s8[88]]]";
    case RdbForm::kStream2:
      return "llllllll[slll[888l][s8[88]]]";
    case RdbForm::kStream3:
      return "llllllll[slll[888l][s88[88]]]";
    case RdbForm::kStream4:
      return "llllllll[slll[888l][s88[88]]]ll[s[sll]]ll";
    default:
      return "llllllll[slll[888l][s88[88]][88]]ll[s[sll]]ll";
  }
}

std::optional<uint16_t> VersionIn(std::string_view header) {
  for (const std::string_view magic : {"REDIS", "VALKEY"}) {
    uint16_t version = 0;
    const char* end = header.data() + header.size();
    if (header.starts_with(magic) && std::from_chars(header.data() + magic.size(), end, version).ptr == end)
      return version;
  }
  return std::nullopt;
}

std::string WhyNotRdb(std::string_view header) {
  constexpr std::pair<std::string_view, std::string_view> kPackers[] = {
      {"\x1f\x8b", "gzip"}, {"\x28\xb5\x2f\xfd", "zstd"}, {"\3757zXZ", "xz"},
      {"BZh", "bzip2"},     {"\x04\x22\x4d\x18", "lz4"},  {"PK\3\4", "zip"}};
  for (const auto& [magic, packer] : kPackers) {
    if (header.starts_with(magic))
      return "unpack the file first: it is compressed with " + std::string(packer);
  }
  if (header.starts_with("\xef\xbb\xbf") || header.starts_with("\xff\xfe"))
    return "this is not an RDB file: it starts with a byte order mark, so a program has saved it as text";
  return "this is not an RDB file";
}

void NoteFlaws(const types::RdbStreamDecoder::Flaws& flaws, KeyCommands* key) {
  if (flaws.wrong_order) key->Note(Item::Kind::kCorrected, "stream entries out of order (sorted)");
  if (flaws.wrong_counters)
    key->Note(Item::Kind::kCorrected, "stream counters that contradict the entries (the entries win)");
  if (flaws.lost_entries)
    key->Note(Item::Kind::kUnstorable, "stream entries whose IDs repeat, are 0-0, or are far out of order");
}

}  // namespace

const std::string* KeyOf(const Item& item) {
  if (item.words.size() < 2 || item.kind == Item::Kind::kProperty || item.kind == Item::Kind::kSlotImport)
    return nullptr;
  if (item.kind != Item::Kind::kCommand) return &item.words[1];
  const std::string name = LowerCase(item.words[0]);
  if (name == "function" || name == "script" || name.starts_with("flush")) return nullptr;
  const bool is_third = name == "xgroup" || name == "bitop" || name == "msetex";
  return &item.words[is_third && item.words.size() > 2 ? 2 : 1];
}

/// Each step names the shape of the next part of the file, and the step that decodes it once it is complete.
class Reader::Parser {
 public:
  explicit Parser(ReaderOptions options) : options_(options) { Expect("9", &Parser::OnHeader); }

  void Feed(std::string_view bytes) {
    if (!status_.ok()) return;
    if (start_ >= buffer_.size() / 2) buffer_.erase(0, std::exchange(start_, 0));
    buffer_.append(bytes);
  }

  std::optional<Item> Next() {
    while (items_.empty()) {
      if (done_ || !status_.ok() || !Advance()) return std::nullopt;
    }
    Item item = std::move(items_.front());
    items_.pop_front();
    return item;
  }

  bool done() const { return done_; }
  const Status& status() const { return status_; }
  std::string_view rest() const { return std::string_view(buffer_).substr(start_); }
  uint64_t offset() const { return offset_; }
  std::string Place() const {
    const std::string byte = "at byte " + std::to_string(offset_);
    return key_ ? byte + (is_in_key_ ? ", in " : ", after ") + key_->Describe() : byte;
  }

 private:
  using Step = void (Parser::*)(Decoder*);

  void Expect(std::string_view shape, Step step) {
    scanner_.Start(shape);
    step_ = step;
    discards_ = false;
  }
  /// Like Expect, but drops the bytes as they arrive.
  void Discard(std::string_view shape, Step step = &Parser::OnDiscarded) {
    Expect(shape, step);
    discards_ = true;
  }
  void ExpectEntry() {
    is_in_key_ = false;
    Expect("1", &Parser::OnEntry);
  }

  /// Runs the next step, if its bytes are here.
  bool Advance() {
    scanned_ += scanner_.Scan(rest().substr(scanned_));
    if (scanner_.failed()) return Fail("the file is damaged"), false;
    if (discards_) ConsumeScanned();
    if (!scanner_.complete()) return false;
    Decoder in(rest().substr(0, scanned_));
    (this->*step_)(&in);
    if (!in.ok()) Fail(std::string(budget_.excess().empty() ? "the file is damaged" : budget_.excess()));
    ConsumeScanned();
    return status_.ok();
  }

  void ConsumeScanned() {
    checksum_ = types::Crc64Jones(rest().substr(0, scanned_), checksum_);
    offset_ += scanned_;
    start_ += std::exchange(scanned_, 0);
  }

  void Fail(const std::string& why) {
    status_ = Status::Invalid(why + " (" + Place() + ")");
    items_.clear();
  }

  void Emit(Item::Kind kind, std::vector<std::string> words) {
    items_.push_back({kind, database_, std::move(words)});
  }

  // ---- the file ----

  void OnHeader(Decoder* in) {
    const std::string_view header = in->GetRaw(in->remaining());
    const auto version = VersionIn(header);
    if (!version) return Fail(WhyNotRdb(header));
    if (*version == 0 || *version > types::kRdbVersionMax)
      return Fail("Orrery cannot read RDB version " + std::to_string(*version));
    version_ = *version;
    ExpectEntry();
  }

  void OnEntry(Decoder* in) {
    const bool is_valkey = version_ >= types::kValkeyRdbVersion;
    switch (const uint8_t opcode = in->GetU8(); opcode) {
      case kEndOfFile:
        return Expect(version_ >= kFirstVersionWithChecksum ? "8" : "", &Parser::OnChecksum);
      case kSelectDatabase:
        return Expect("l", &Parser::OnDatabase);
      case kDeadlineSeconds:
        return Expect("4", &Parser::OnDeadline);
      case kDeadlineMs:
        return Expect("8", &Parser::OnDeadline);
      case kAuxiliary:
        return Expect("ss", &Parser::OnAuxiliary);
      case kLibrary:
        return Expect("s", &Parser::OnLibrary);
      case kModuleData:
        return Expect("l", &Parser::OnModuleData);
      case kDatabaseSizes:
        return Discard("ll");
      case kSlotSizes:
        return Discard("lll");
      case kFrequency:
        return Discard("1");
      case kIdleTime:
        return Discard("l");
      case kEarlyLibrary:
        Emit(Item::Kind::kSkipped, {"a function of a release candidate of Redis 7.0"});
        return Discard("ss[s]s");
      case kKeyMetadata:
        if (is_valkey) return Expect("s[ll]", &Parser::OnSlotImport);
        has_metadata_ = true;
        return Discard("[4m]");
      default:
        if (opcode == kHashTemplate && !is_valkey) return Expect("l[s]", &Parser::OnTemplate);
        form_ = types::FormOf(opcode, version_);
        return Expect("s", &Parser::OnKey);
    }
  }

  void OnDiscarded(Decoder*) { ExpectEntry(); }

  // With `rdbchecksum no`, Redis writes 0.
  void OnChecksum(Decoder* in) {
    const uint64_t checksum = in->done() ? 0 : in->GetU64();
    key_.reset();  // the damage may be in any key
    if (checksum != 0 && checksum != checksum_) return Fail("the file is damaged: its checksum is wrong");
    done_ = true;
  }

  void OnDatabase(Decoder* in) {
    const uint64_t database = GetRdbLength(in);
    if (database > INT32_MAX) return in->Fail();
    database_ = static_cast<uint32_t>(database);
    ExpectEntry();
  }

  void OnDeadline(Decoder* in) {
    const int64_t ms =
        in->remaining() == 4 ? int64_t{in->GetU32()} * 1000 : static_cast<int64_t>(in->GetU64());
    // To Redis, -1 means no deadline.
    deadline_ms_ = ms == -1 ? 0 : static_cast<uint64_t>(std::max<int64_t>(ms, 1));
    ExpectEntry();
  }

  void OnAuxiliary(Decoder* in) {
    const std::string name = GetRdbString(in);
    if (name == "lua") {
      Emit(Item::Kind::kCommand, {"SCRIPT", "LOAD", GetRdbString(in)});
    } else if (name == kFieldDeadlineProperty) {
      const std::string value = GetRdbString(in);
      const size_t space = value.find(' ');
      if (!key_ || space == std::string::npos) return in->Fail();
      key_->AddFieldDeadline(value.substr(space + 1), value.substr(0, space));
    } else {
      Emit(Item::Kind::kProperty, {name, GetRdbString(in)});
    }
    ExpectEntry();
  }

  void OnLibrary(Decoder* in) {
    Emit(Item::Kind::kCommand, {"FUNCTION", "LOAD", "REPLACE", GetRdbString(in)});
    ExpectEntry();
  }

  void OnModuleData(Decoder* in) {
    Emit(Item::Kind::kSkipped, {"global data of " + types::ForeignTypeName(RdbForm::kModule, *in)});
    Discard("m");
  }

  void OnSlotImport(Decoder* in) {
    std::vector<std::string> words = {GetRdbString(in)};
    for (uint64_t left = 2 * GetRdbLength(in); left > 0; --left) {
      const uint64_t slot = GetRdbLength(in);
      if (slot >= kSlotCount) return in->Fail();
      words.push_back(std::to_string(slot));
    }
    Emit(Item::Kind::kSlotImport, std::move(words));
    ExpectEntry();
  }

  void OnTemplate(Decoder* in) {
    const uint64_t number = GetRdbLength(in);
    templates_[number] = types::GetRdbTemplate(&budget_, in);
    ExpectEntry();
  }

  // ---- keys ----

  void OnKey(Decoder* in) {
    key_.emplace(database_, GetRdbString(in), std::exchange(deadline_ms_, 0), &items_);
    is_in_key_ = true;
    if (std::exchange(has_metadata_, false))
      key_->Note(Item::Kind::kSkipped, "what a module has attached to a key");
    value_ = types::RdbValueDecoder::For(form_, &templates_, &budget_);
    if (value_) return Expect(value_->head_shape(), &Parser::OnValueHead);
    if (types::IsStreamForm(form_)) return Expect("l", &Parser::OnStreamHead);
    Expect(form_ == RdbForm::kArray ? "l[l]" : "l", &Parser::OnForeignValue);
  }

  void OnValueHead(Decoder* in) {
    records_left_ = value_->ReadHead(in);
    if (!in->ok()) return;
    ContinueValue();
  }

  void OnRecord(Decoder* in) {
    size_t element = piece_.elements.size(), member = piece_.scored.size();
    value_->ReadRecord(in, &piece_);
    if (!in->ok()) return;
    for (; element < piece_.elements.size(); ++element) piece_bytes_ += piece_.elements[element].size();
    for (; member < piece_.scored.size(); ++member) piece_bytes_ += piece_.scored[member].member.size();
    if (EndRecord(element + member)) key_->AddPiece(TakePiece());
    ContinueValue();
  }

  void ContinueValue() {
    if (records_left_ > 0) return Expect(value_->record_shape(), &Parser::OnRecord);
    if (value_->DropRepeats(&piece_))
      key_->Note(Item::Kind::kCorrected, "a repeated member or field (the first one counts)");
    key_->AddLastPiece(TakePiece());
    ExpectEntry();
  }

  /// Returns whether the piece is full and is not the last one.
  bool EndRecord(size_t piece_elements) {
    const bool is_full = piece_bytes_ >= options_.piece_bytes || piece_elements >= options_.piece_elements;
    return --records_left_ > 0 && is_full;
  }

  types::DumpValue TakePiece() {
    piece_.type = value_ ? value_->type() : types::KeyType::kStream;
    piece_bytes_ = 0;
    return std::exchange(piece_, {});
  }

  void OnStreamHead(Decoder* in) {
    stream_ = types::RdbStreamDecoder(&budget_);
    records_left_ = GetRdbLength(in);
    ContinueStream();
  }

  void OnStreamNode(Decoder* in) {
    const std::vector<types::StreamEntry>& entries = piece_.stream.entries;
    size_t entry = entries.size();
    stream_.ReadNode(in, &piece_.stream);
    if (!in->ok()) return;
    for (; entry < entries.size(); ++entry) piece_bytes_ += entries[entry].fields.size();
    if (EndRecord(entries.size())) key_->AddPiece(TakeStreamPiece());
    ContinueStream();
  }

  types::DumpValue TakeStreamPiece() {
    types::DumpValue piece;
    piece.type = types::KeyType::kStream;
    piece.stream.entries = stream_.TakeEntries(&piece_.stream);
    piece_bytes_ = 0;
    return piece;
  }

  void ContinueStream() {
    if (records_left_ > 0) return Expect("ss", &Parser::OnStreamNode);
    Expect(StreamTailShape(form_), &Parser::OnStreamTail);
  }

  void OnStreamTail(Decoder* in) {
    stream_.ReadTail(form_, in, &piece_.stream);
    if (!in->ok()) return;
    NoteFlaws(stream_.flaws(), &*key_);
    key_->AddLastPiece(TakePiece());
    ExpectEntry();
  }

  void OnForeignValue(Decoder* in) {
    const std::string what = "a key of " + types::ForeignTypeName(form_, *in);
    key_->Note(Item::Kind::kUnstorable, what);
    if (form_ == RdbForm::kModule) return Discard("m");
    if (form_ != RdbForm::kArray) return Fail("Orrery can neither read nor skip " + what);
    records_left_ = GetRdbLength(in);
    DiscardArray(in);
  }

  void DiscardArray(Decoder*) {
    if (records_left_ == 0) return ExpectEntry();
    --records_left_;
    Discard("la", &Parser::DiscardArray);
  }

  const ReaderOptions options_;
  std::deque<Item> items_;
  Status status_;
  bool done_ = false;

  std::string buffer_;
  size_t start_ = 0;    ///< of the current part in buffer_
  size_t scanned_ = 0;  ///< bytes of the current part
  uint64_t offset_ = 0;
  uint64_t checksum_ = 0;  ///< of the bytes before the current part
  ShapeScanner scanner_;
  Step step_ = nullptr;
  bool discards_ = false;

  uint16_t version_ = 0;
  uint32_t database_ = 0;
  uint64_t deadline_ms_ = 0;   ///< of the next key
  bool has_metadata_ = false;  ///< the next key has some
  types::HashTemplates templates_;
  types::DumpBudget budget_;  ///< without a limit for a whole value, which leaves in pieces

  RdbForm form_ = RdbForm::kString;
  std::optional<KeyCommands> key_;
  bool is_in_key_ = false;
  std::optional<types::RdbValueDecoder> value_;
  types::RdbStreamDecoder stream_{&budget_};
  uint64_t records_left_ = 0;
  types::DumpValue piece_;
  size_t piece_bytes_ = 0;
};

Reader::Reader(ReaderOptions options) : parser_(std::make_unique<Parser>(options)) {}
Reader::~Reader() = default;
Reader::Reader(Reader&&) noexcept = default;
Reader& Reader::operator=(Reader&&) noexcept = default;

void Reader::Feed(std::string_view bytes) {
  parser_->Feed(bytes);
}
std::optional<Item> Reader::Next() {
  return parser_->Next();
}
bool Reader::done() const {
  return parser_->done();
}
const Status& Reader::status() const {
  return parser_->status();
}
std::string_view Reader::rest() const {
  return parser_->rest();
}
std::string Reader::Place() const {
  return parser_->Place();
}
uint64_t Reader::offset() const {
  return parser_->offset();
}

}  // namespace orrery::rdb
