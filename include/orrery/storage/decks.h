#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/base/packed_strings.h"

namespace orrery::storage {

/// What the commands of one transaction share to draw a collection's elements at random. A search in the rows
/// would have to pass all that they have removed.
struct Deck {
  uint64_t draws = 0;
  PackedStrings elements;      ///< empty until a list pays
  std::vector<uint32_t> left;  ///< indexes of these, without those that a draw has found removed
};

/// The decks of a transaction, by the prefix of their rows. No prefix begins with another one.
class Decks {
 public:
  Deck& Of(std::string_view prefix) {
    const auto found = decks_.find(prefix);
    return found != decks_.end() ? found->second : decks_[std::string(prefix)];
  }

  /// The row may be a new element, which its deck lacks.
  void OnWritten(std::string_view row_key) {
    auto deck = decks_.upper_bound(row_key);
    if (deck != decks_.begin() && row_key.starts_with((--deck)->first)) decks_.erase(deck);
  }

 private:
  std::map<std::string, Deck, std::less<>> decks_;
};

}  // namespace orrery::storage
