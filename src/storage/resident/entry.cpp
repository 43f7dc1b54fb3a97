#include "storage/resident/entry.h"

#include <new>

namespace orrery::storage::resident {
namespace {

constexpr size_t kInlineBytesMax = 512;
// A value often grows by a few bytes, because the counter of its dot does.
constexpr size_t kSpareBytes = 2;
constexpr size_t kAllocationStep = 16;
constexpr size_t kTableAndOrderBytes = 56;

}  // namespace

Entry::Entry(Table table, size_t key_size, size_t inline_bytes)
    : value_(reinterpret_cast<char*>(this + 1) + key_size),
      key_size_(static_cast<uint32_t>(key_size)),
      inline_bytes_(static_cast<uint16_t>(inline_bytes)),
      table_(table) {}

Entry* Entry::New(Table table, std::string_view key, size_t value_bytes) {
  const size_t fixed = sizeof(Entry) + key.size();
  const size_t wanted = fixed + (value_bytes <= kInlineBytesMax ? value_bytes + kSpareBytes : 0);
  const size_t bytes = (wanted + kAllocationStep - 1) / kAllocationStep * kAllocationStep;
  auto* const memory = static_cast<char*>(::operator new(bytes));
  key.copy(memory + sizeof(Entry), key.size());
  return new (memory) Entry(table, key.size(), bytes - fixed);
}

void Entry::Delete(Entry* entry) {
  entry->Reserve(0);
  entry->~Entry();
  ::operator delete(entry);
}

size_t Entry::cost() const {
  return sizeof(Entry) + key_size_ + inline_bytes_ + outside_bytes_ + kTableAndOrderBytes;
}

// The bytes of the old value are lost.
void Entry::Reserve(size_t bytes) {
  const bool fits_inline = bytes <= inline_bytes_;
  if (!fits_inline && bytes <= outside_bytes_ && bytes >= outside_bytes_ / 2) return;
  const size_t spare = bytes > outside_bytes_ && outside_bytes_ > 0 ? bytes / 4 : kSpareBytes;
  if (outside_bytes_ > 0) delete[] value_;
  outside_bytes_ = fits_inline ? 0 : static_cast<uint32_t>(bytes + spare);
  value_ = fits_inline ? inline_value() : new char[outside_bytes_];
}

void Entry::SetValue(std::string_view value) {
  Reserve(value.size());
  value.copy(value_, value.size());
  value_size_ = static_cast<uint32_t>(value.size());
  state_ = State::kPresent;
}

void Entry::ClearValue(State state) {
  Reserve(0);
  state_ = state;
}

}  // namespace orrery::storage::resident
