#include "storage/resident/entry.h"

#include <algorithm>
#include <new>

#include "orrery/base/short_bytes.h"

namespace orrery::storage::resident {
namespace {

constexpr size_t kInlineBytesMax = 512;
// A value often grows by a few bytes, because the counter of its dot does.
constexpr size_t kSpareBytes = 2;
constexpr size_t kTableAndOrderBytes = 56;

static_assert(sizeof(Entry) == sizeof(Link) + 16);
static_assert(kTableCount <= 8, "Entry has three bits for its table");

}  // namespace

Entry::Entry(Table table, size_t key_size, size_t inline_bytes)
    : key_size_(static_cast<uint32_t>(key_size)),
      inline_steps_(static_cast<uint8_t>(inline_bytes / kAllocationStep)),
      table_(table) {}

Entry* Entry::New(Table table, std::string_view key, size_t value_bytes) {
  static_assert(sizeof(Entry) % kAllocationStep == 0);
  const size_t fixed = sizeof(Entry) + key.size();
  const size_t inline_bytes = value_bytes <= kInlineBytesMax ? value_bytes + kSpareBytes : 0;
  const size_t wanted = fixed + std::max(inline_bytes, sizeof(Outside));
  const size_t bytes = (wanted + kAllocationStep - 1) / kAllocationStep * kAllocationStep;
  auto* const memory = static_cast<char*>(::operator new(bytes));
  CopyBytes(key, memory + sizeof(Entry));
  return new (memory) Entry(table, key.size(), bytes - fixed);
}

void Entry::Delete(Entry* entry) {
  entry->ClearValue(State::kUnknown);
  entry->~Entry();
  ::operator delete(entry);
}

size_t Entry::cost() const {
  const size_t outside_bytes = has_outside() ? outside().capacity : 0;
  return sizeof(Entry) + key_size_ + inline_bytes() + outside_bytes + kTableAndOrderBytes;
}

// Returns the place for a value of this size. The bytes of the old one are lost.
char* Entry::MakeRoomFor(size_t bytes) {
  const Outside old = has_outside() ? outside() : Outside();
  const bool fits_inline = bytes <= inline_bytes();
  if (!fits_inline && bytes <= old.capacity && bytes >= old.capacity / 2) return old.bytes;
  delete[] old.bytes;
  if (fits_inline) return after_key();
  const size_t capacity = bytes + (bytes > old.capacity && old.capacity > 0 ? bytes / 4 : kSpareBytes);
  const Outside made{new char[capacity], static_cast<uint32_t>(capacity)};
  std::memcpy(after_key(), &made, sizeof(made));
  return made.bytes;
}

void Entry::SetValue(std::string_view value) {
  CopyBytes(value, MakeRoomFor(value.size()));
  value_size_ = static_cast<uint32_t>(value.size());
  state_ = State::kPresent;
}

void Entry::ClearValue(State state) {
  if (has_outside()) delete[] outside().bytes;
  state_ = state;
}

}  // namespace orrery::storage::resident
