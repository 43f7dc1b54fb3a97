#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace orrery::storage {

/// The classes of keyspace notifications, as `notify-keyspace-events` selects them.
enum class KeyEventClass : uint16_t {
  kGeneric = 1 << 0,
  kString = 1 << 1,
  kList = 1 << 2,
  kSet = 1 << 3,
  kHash = 1 << 4,
  kSortedSet = 1 << 5,
  kExpired = 1 << 6,
  kEvicted = 1 << 7,
  kStream = 1 << 8,
  kKeyMiss = 1 << 9,
  kModule = 1 << 10,
  kNewKey = 1 << 11,
};

/// A set of classes, one bit each.
using KeyEventClasses = uint16_t;

constexpr bool Includes(KeyEventClasses classes, KeyEventClass one) {
  return (classes & static_cast<KeyEventClasses>(one)) != 0;
}

/// The value of `notify-keyspace-events`.
struct KeyEventSettings {
  KeyEventClasses classes = 0;
  bool by_key = false;    ///< K: publish to a channel named after the key
  bool by_event = false;  ///< E: publish to a channel named after the event

  bool operator==(const KeyEventSettings&) const = default;
};

/// Something that a command did to a key, in the words of Redis's keyspace notifications.
struct KeyEvent {
  uint8_t db = 0;
  std::string_view name;  ///< a static string, such as "lpush"
  std::string key;
};

}  // namespace orrery::storage
