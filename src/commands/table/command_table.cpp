#include "orrery/commands/command_table.h"

#include <algorithm>
#include <cstring>

#include "commands/table/command_families.h"
#include "orrery/base/check.h"
#include "orrery/base/little_endian.h"

namespace orrery::commands {
namespace {

/// The most bytes of client input that an error quotes.
constexpr size_t kQuotedMax = 128;

constexpr size_t kHeadBytes = sizeof(uint64_t);

// Lowers eight bytes at once. A sum has its top bit set where the byte is at least 'A', or above 'Z'.
uint64_t LowerWord(uint64_t word) {
  const uint64_t low_bits = word & (0x7f * kEachByte);
  const uint64_t from_a = low_bits + (0x80 - 'A') * kEachByte;
  const uint64_t after_z = low_bits + (0x7f - 'Z') * kEachByte;
  const uint64_t is_upper = from_a & ~after_z & ~word & (0x80 * kEachByte);
  return word | (is_upper >> 2);
}

template <typename Word>
uint64_t LoadWord(std::string_view text, size_t at) {
  Word word = 0;
  std::memcpy(&word, text.data() + at, sizeof(word));
  return word;
}

// A number that differs for all names of one length that differ in their first eight bytes, except in case.
// The parts of a short name overlap.
uint64_t LowerHeadOf(std::string_view name) {
  const size_t size = name.size();
  if (size >= kHeadBytes) return LowerWord(LoadWord<uint64_t>(name, 0));
  if (size >= 4) return LowerWord(LoadWord<uint32_t>(name, 0) << 32 | LoadWord<uint32_t>(name, size - 4));
  if (size >= 2) return LowerWord(LoadWord<uint16_t>(name, 0) << 16 | LoadWord<uint16_t>(name, size - 2));
  return size == 0 ? 0 : LowerWord(LoadWord<uint8_t>(name, 0));
}

// Ignores case. REQUIRES: both names have the same length, of more than eight bytes.
bool EqualAfterHead(std::string_view a, std::string_view b) {
  for (size_t next = kHeadBytes; next < a.size(); next += kHeadBytes) {
    const size_t at = std::min(next, a.size() - kHeadBytes);
    if (LowerWord(LoadWord<uint64_t>(a, at)) != LowerWord(LoadWord<uint64_t>(b, at))) return false;
  }
  return true;
}

size_t HashOfHead(uint64_t head) {
  return (head * 0x9e3779b97f4a7c15) >> 48;  // Fibonacci hashing
}

/// Truncates like printf's "%.*s": at `max` bytes or at the first NUL.
std::string_view Quoted(std::string_view text, size_t max) {
  text = text.substr(0, max);
  return text.substr(0, std::min(text.find('\0'), text.size()));
}

std::string UnknownSubcommandText(const CommandSpec& parent, std::string_view name) {
  std::string upper(parent.name);
  for (char& c : upper) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - ('a' - 'A')) : c;
  std::string text = "ERR unknown subcommand '";
  text.append(Quoted(name, kQuotedMax)).append("'. Try ").append(upper).append(" HELP.");
  return text;
}

}  // namespace

bool ArityAllows(const CommandSpec& spec, size_t argc) {
  const auto count = static_cast<int64_t>(argc);
  return spec.arity >= 0 ? count == spec.arity : count >= -spec.arity;
}

std::string FullName(const CommandSpec& spec, const CommandSpec* parent) {
  std::string name;
  if (parent != nullptr) name.append(parent->name).append("|");
  return name.append(spec.name);
}

std::string UnknownCommandText(Args args) {
  std::string rest;
  for (size_t i = 1; i < args.size() && rest.size() < kQuotedMax; ++i) {
    const std::string_view quoted = Quoted(args[i], kQuotedMax - rest.size());
    rest.append("'").append(quoted).append("' ");
  }
  std::string text = "ERR unknown command '";
  text.append(Quoted(args[0], kQuotedMax)).append("', with args beginning with: ").append(rest);
  return text;
}

std::string WrongArityText(std::string_view full_name) {
  std::string text = "ERR wrong number of arguments for '";
  return text.append(full_name).append("' command");
}

const CommandTable& CommandTable::Get() {
  static const CommandTable table(CommandFamilies());
  return table;
}

CommandTable::CommandTable(std::vector<std::span<const CommandSpec>> families) {
  for (const auto& family : families) {
    for (const CommandSpec& spec : family) Insert(spec);
  }
}

void CommandTable::Insert(const CommandSpec& spec) {
  ORRERY_CHECK(Find(spec.name) == nullptr);
  ORRERY_CHECK(commands_.size() < kBuckets / 2);
  const uint64_t head = LowerHeadOf(spec.name);
  size_t at = HashOfHead(head) % kBuckets;
  while (buckets_[at].length != 0) at = (at + 1) % kBuckets;
  buckets_[at] = {head, static_cast<uint32_t>(spec.name.size()), static_cast<uint32_t>(commands_.size())};
  commands_.push_back(&spec);
}

size_t CommandTable::IndexOf(std::string_view name) const {
  const uint64_t head = LowerHeadOf(name);
  for (size_t at = HashOfHead(head) % kBuckets; buckets_[at].length != 0; at = (at + 1) % kBuckets) {
    const Bucket& bucket = buckets_[at];
    if (bucket.head != head || bucket.length != name.size()) continue;
    if (name.size() <= kHeadBytes || EqualAfterHead(commands_[bucket.index]->name, name)) return bucket.index;
  }
  return kUnknown;
}

const CommandSpec* CommandTable::Find(std::string_view name) const {
  const size_t index = IndexOf(name);
  return index != kUnknown ? commands_[index] : nullptr;
}

const CommandSpec* CommandTable::FindSubcommand(const CommandSpec& parent, std::string_view name) {
  for (const CommandSpec& sub : parent.subcommands) {
    if (EqualsIgnoringCase(sub.name, name)) return &sub;
  }
  return nullptr;
}

const CommandSpec* CommandTable::FindFull(std::string_view full_name, const CommandSpec** parent) const {
  const size_t bar = full_name.find('|');
  const CommandSpec* spec = Find(full_name.substr(0, bar));
  *parent = nullptr;
  if (spec == nullptr || bar == std::string_view::npos) return spec;
  *parent = spec;
  return FindSubcommand(*spec, full_name.substr(bar + 1));
}

const CommandSpec* CommandTable::Lookup(Args args, const CommandSpec** parent) const {
  const CommandSpec* spec = Find(args[0]);
  *parent = nullptr;
  if (spec == nullptr || spec->subcommands.empty() || args.size() == 1) return spec;
  *parent = spec;
  return FindSubcommand(*spec, args[1]);
}

Resolved CommandTable::Resolve(Args args) const {
  Resolved found;
  const CommandSpec* spec = Lookup(args, &found.parent);
  if (spec == nullptr) {
    found.error =
        found.parent == nullptr ? UnknownCommandText(args) : UnknownSubcommandText(*found.parent, args[1]);
  } else if (!ArityAllows(*spec, args.size())) {
    found.error = WrongArityText(FullName(*spec, found.parent));
  } else {
    found.command = spec;
  }
  return found;
}

}  // namespace orrery::commands
