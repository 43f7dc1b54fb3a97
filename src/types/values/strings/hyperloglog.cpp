#include "orrery/types/hyperloglog.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <limits>
#include <utility>

#include "orrery/base/codec.h"
#include "orrery/base/varint.h"

namespace orrery::types {
namespace {

constexpr std::string_view kMagic = "HYLL";
constexpr size_t kHeaderBytes = 16;
constexpr char kDenseMark = 0;
constexpr char kSparseMark = 1;
constexpr char kOutdated = static_cast<char>(0x80);

constexpr int kIndexBits = 14;
constexpr int kRegisterBits = 6;
constexpr size_t kDenseBytes = HyperLogLog::kRegisters * kRegisterBits / 8;
/// Bits of a hash that are left for the run of zeros.
constexpr int kRunBits = 64 - kIndexBits;
constexpr uint64_t kHashSeed = 0xadc83b19;

// Sparse runs.
constexpr uint8_t kValueBit = 0x80;
constexpr uint8_t kLongZerosBit = 0x40;
constexpr size_t kShortZerosMax = 64;
constexpr size_t kValueRunMax = 4;
constexpr uint8_t kSparseValueMax = 32;

uint64_t LittleEndian(std::string_view bytes) {
  uint64_t value = 0;
  for (size_t i = bytes.size(); i-- > 0;) value = (value << 8) | static_cast<uint8_t>(bytes[i]);
  return value;
}

// Long loops take eight registers at once. They have six bytes in the dense encoding.
constexpr size_t kGroupRegisters = 8;
constexpr size_t kGroupBytes = 6;

uint64_t GroupAt(const uint8_t* registers) {
  return LoadLittle<uint64_t>(reinterpret_cast<const char*>(registers));
}

/// Gives each register a byte. Each step cuts all runs of bits in half, and moves the upper halves up.
uint64_t SpreadGroup(uint64_t bits) {
  bits = (bits & 0xffffff) | (bits & 0xffffff000000) << 8;
  bits = (bits & 0x00000fff00000fff) | (bits & 0x00fff00000fff000) << 4;
  return (bits & 0x003f003f003f003f) | (bits & 0x0fc00fc00fc00fc0) << 2;
}

uint64_t PackGroup(uint64_t bytes) {
  bytes = (bytes & 0x003f003f003f003f) | (bytes >> 2 & 0x0fc00fc00fc00fc0);
  bytes = (bytes & 0x00000fff00000fff) | (bytes >> 4 & 0x00fff00000fff000);
  return (bytes & 0xffffff) | (bytes >> 8 & 0xffffff000000);
}

uint64_t ReadGroup(const char* bytes) {
  return SpreadGroup(LoadLittle<uint32_t>(bytes) | uint64_t{LoadLittle<uint16_t>(bytes + 4)} << 32);
}

void WriteGroup(uint64_t registers, char* bytes) {
  const uint64_t bits = PackGroup(registers);
  StoreLittle(static_cast<uint32_t>(bits), bytes);
  StoreLittle(static_cast<uint16_t>(bits >> 32), bytes + 4);
}

/// The greater register in each byte. The highest bit of a byte is free, and shows whether it had to borrow.
uint64_t MaxOfGroups(uint64_t a, uint64_t b) {
  constexpr uint64_t kHighBits = 0x8080808080808080;
  const uint64_t differences = (a | kHighBits) - b;
  const uint64_t not_less = differences & kHighBits;
  return b + (differences & (not_less - (not_less >> 7)));
}

/// Equal registers in the sparse encoding.
struct Run {
  uint8_t value = 0;
  size_t length = 0;
};

/// A run that is cut off seems too long. REQUIRES: there are bytes.
Run TakeRun(std::string_view* bytes) {
  const auto take = [bytes] { return static_cast<uint8_t>(std::exchange(*bytes, bytes->substr(1)).front()); };
  const size_t head = take();
  if ((head & kValueBit) != 0) return {static_cast<uint8_t>((head >> 2 & 0x1f) + 1), (head & 3) + 1};
  if ((head & kLongZerosBit) == 0) return {0, head + 1};
  return {0, bytes->empty() ? HyperLogLog::kRegisters + 1 : ((head & 0x3f) << 8 | take()) + 1};
}

size_t CountRegisters(std::string_view runs) {
  size_t registers = 0;
  while (!runs.empty()) registers += TakeRun(&runs).length;
  return registers;
}

void AppendRun(Run run, std::string* out) {
  if (run.length == 0) return;
  if (run.value != 0) {
    out->push_back(static_cast<char>(kValueBit | (run.value - 1u) << 2 | (run.length - 1)));
  } else if (run.length <= kShortZerosMax) {
    out->push_back(static_cast<char>(run.length - 1));
  } else {
    out->push_back(static_cast<char>(kLongZerosBit | (run.length - 1) >> 8));
    out->push_back(static_cast<char>(run.length - 1));
  }
}

/// With a stale count.
std::string HeaderOf(char encoding) {
  std::string header(kMagic);
  header.resize(kHeaderBytes);
  header[kMagic.size()] = encoding;
  header.back() = kOutdated;
  return header;
}

/// The register of an element, and the value that it gets at least.
struct Mark {
  size_t index;
  uint8_t value;
};

Mark MarkOf(std::string_view element) {
  const uint64_t hash = MurmurHash64A(element, kHashSeed);
  // A sentinel bit ends the run if all other bits are zero.
  const uint64_t rest = (hash >> kIndexBits) | uint64_t{1} << kRunBits;
  return {hash % HyperLogLog::kRegisters, static_cast<uint8_t>(std::countr_zero(rest) + 1)};
}

/// Ertl's sigma: the correction for registers that are still zero.
double ZerosTerm(double share) {
  if (share == 1) return std::numeric_limits<double>::infinity();
  double power = share;
  double weight = 1;
  double sum = share;
  for (double before = -1; before != sum;) {
    before = sum;
    power *= power;
    sum += power * weight;
    weight += weight;
  }
  return sum;
}

/// Ertl's tau: the correction for saturated registers.
double FullTerm(double rest) {
  if (rest == 0 || rest == 1) return 0;
  double root = rest;
  double weight = 1;
  double sum = 1 - rest;
  for (double before = -1; before != sum;) {
    before = sum;
    root = std::sqrt(root);
    weight *= 0.5;
    sum -= std::pow(1 - root, 2) * weight;
  }
  return sum / 3;
}

}  // namespace

uint64_t MurmurHash64A(std::string_view bytes, uint64_t seed) {
  constexpr uint64_t kMultiplier = 0xc6a4a7935bd1e995;
  constexpr int kShift = 47;
  uint64_t hash = seed ^ (bytes.size() * kMultiplier);
  for (; bytes.size() >= 8; bytes.remove_prefix(8)) {
    uint64_t block = LittleEndian(bytes.substr(0, 8)) * kMultiplier;
    block = (block ^ (block >> kShift)) * kMultiplier;
    hash = (hash ^ block) * kMultiplier;
  }
  if (!bytes.empty()) hash = (hash ^ LittleEndian(bytes)) * kMultiplier;
  hash = (hash ^ (hash >> kShift)) * kMultiplier;
  return hash ^ (hash >> kShift);
}

bool HyperLogLog::LooksLikeOne(std::string_view text) {
  if (text.size() < kHeaderBytes || !text.starts_with(kMagic)) return false;
  const char encoding = text[kMagic.size()];
  if (encoding == kDenseMark) return text.size() == kHeaderBytes + kDenseBytes;
  return encoding == kSparseMark;
}

std::optional<HyperLogLog> HyperLogLog::Parse(std::string_view text) {
  std::optional<HyperLogLog> parsed(std::in_place);
  if (!parsed->Join(text)) parsed.reset();
  return parsed;
}

bool HyperLogLog::Join(std::string_view text) {
  if (text[kMagic.size()] == kSparseMark) return JoinSparse(text.substr(kHeaderBytes));
  JoinDense(&text[kHeaderBytes]);
  return true;
}

void HyperLogLog::JoinDense(const char* bytes) {
  for (size_t i = 0; i < kRegisters; i += kGroupRegisters, bytes += kGroupBytes)
    StoreLittle(MaxOfGroups(GroupAt(&registers_[i]), ReadGroup(bytes)),
                reinterpret_cast<char*>(&registers_[i]));
  dense_ = true;
}

void HyperLogLog::WriteDense(std::string* text) const {
  const size_t start = text->size();
  text->resize(start + kDenseBytes);
  char* out = text->data() + start;
  for (size_t i = 0; i < kRegisters; i += kGroupRegisters, out += kGroupBytes)
    WriteGroup(GroupAt(&registers_[i]), out);
}

bool HyperLogLog::JoinSparse(std::string_view bytes) {
  if (CountRegisters(bytes) != kRegisters) return false;
  for (size_t at = 0; !bytes.empty();) {
    const Run run = TakeRun(&bytes);
    for (size_t i = at; run.value != 0 && i < at + run.length; ++i)
      registers_[i] = std::max(registers_[i], run.value);
    at += run.length;
  }
  return true;
}

bool HyperLogLog::WriteSparse(std::string* out) const {
  const size_t start = out->size();
  for (size_t i = 0; i < kRegisters;) {
    const uint8_t value = registers_[i];
    if (value > kSparseValueMax || out->size() - start > kSparseBytesMax) return false;
    const size_t longest = value == 0 ? kRegisters : kValueRunMax;
    size_t run = 1;
    while (value == 0 && i + run + kGroupRegisters <= kRegisters && GroupAt(&registers_[i + run]) == 0)
      run += kGroupRegisters;
    while (run < longest && i + run < kRegisters && registers_[i + run] == value) ++run;
    AppendRun({value, run}, out);
    i += run;
  }
  return out->size() - start <= kSparseBytesMax;
}

std::string HyperLogLog::Text() const {
  std::string text = HeaderOf(kSparseMark);
  if (!dense_ && WriteSparse(&text)) return text;
  text = HeaderOf(kDenseMark);
  WriteDense(&text);
  return text;
}

bool HyperLogLog::Add(std::string_view element) {
  const auto [index, value] = MarkOf(element);
  if (registers_[index] >= value) return false;
  registers_[index] = value;
  return true;
}

uint64_t HyperLogLog::Count() const {
  constexpr double kAlpha = 0.721347520444481703680;  // 1 / (2 ln 2)
  constexpr auto kM = static_cast<double>(kRegisters);
  // Adjacent registers are often equal. With a single histogram, their increments would stall on each other.
  std::array<std::array<uint32_t, 64>, 4> quarters{};
  std::array<uint32_t, 64> having{};
  for (size_t i = 0; i < kRegisters; i += kGroupRegisters) {
    if (GroupAt(&registers_[i]) == 0) {
      having[0] += kGroupRegisters;
      continue;
    }
#pragma GCC unroll 8
    for (size_t k = 0; k < kGroupRegisters; ++k) ++quarters[k % 4][registers_[i + k]];
  }
  for (const auto& quarter : quarters) {
    for (size_t value = 0; value < having.size(); ++value) having[value] += quarter[value];
  }
  double sum = kM * FullTerm((kM - having[kRunBits + 1]) / kM);
  for (size_t value = kRunBits; value >= 1; --value) sum = (sum + having[value]) * 0.5;
  sum += kM * ZerosTerm(having[0] / kM);
  return static_cast<uint64_t>(std::llround(kAlpha * kM * kM / sum));
}

bool HyperLogLogEditor::TryAdd(std::string_view element) {
  const auto [index, value] = MarkOf(element);
  if (original_[kMagic.size()] == kSparseMark) return TryRaiseSparse(index, value);
  RaiseDense(index, value);
  return true;
}

void HyperLogLogEditor::RaiseDense(size_t index, uint8_t value) {
  const size_t offset = kHeaderBytes + index / kGroupRegisters * kGroupBytes;
  const size_t shift = index % kGroupRegisters * 8;
  const uint64_t group = ReadGroup(&text()[offset]);
  const auto old_value = static_cast<uint8_t>(group >> shift);
  if (old_value >= value) return;
  std::array<char, kGroupBytes> bytes{};
  WriteGroup(group + ((uint64_t{value} - old_value) << shift), bytes.data());
  Replace(offset, kGroupBytes, {bytes.data(), bytes.size()});
}

bool HyperLogLogEditor::TryRaiseSparse(size_t index, uint8_t value) {
  constexpr size_t kWalkedBytesMax = 8192;  // that takes about as long as unpacking and packing
  walked_bytes_ += text().size();
  if (walked_bytes_ > kWalkedBytesMax) return false;
  std::string_view rest = text().substr(kHeaderBytes), from_run;
  Run before, run;
  size_t end = 0;
  for (; end <= index && !rest.empty(); end += run.length) {
    from_run = rest;
    before = std::exchange(run, TakeRun(&rest));
  }
  const size_t run_bytes = from_run.size() - rest.size();
  const Run after = rest.empty() ? Run() : TakeRun(&rest);
  if (end + after.length + CountRegisters(rest) != HyperLogLog::kRegisters) return false;
  if (run.value >= value) return true;
  const Run left{run.value, index - (end - run.length)}, right{run.value, end - index - 1};
  // Equal registers of two runs would have to be joined.
  const auto touches = [&](Run part, Run other) {
    return other.length > 0 && (other.value == run.value || (part.length == 0 && other.value == value));
  };
  if (value > kSparseValueMax || touches(left, before) || touches(right, after)) return false;
  std::string runs;
  for (const Run part : {left, Run{value, 1}, right}) AppendRun(part, &runs);
  if (text().size() - run_bytes + runs.size() > kHeaderBytes + HyperLogLog::kSparseBytesMax) return false;
  Replace(text().size() - from_run.size(), run_bytes, runs);
  return true;
}

void HyperLogLogEditor::Replace(size_t offset, size_t length, std::string_view bytes) {
  if (!changed()) edited_.assign(original_).replace(0, kHeaderBytes, HeaderOf(original_[kMagic.size()]));
  edited_.replace(offset, length, bytes);
}

}  // namespace orrery::types
