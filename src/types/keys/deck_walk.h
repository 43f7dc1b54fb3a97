#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "orrery/storage/deck.h"
#include "orrery/types/collection_key.h"

namespace orrery::types {

/// Finds elements in a Deck, and fills it. It finds the same ones as a walk over the rows. So copies of a
/// slot draw the same elements, whichever of them has a deck.
class DeckWalk {
 public:
  /// prefix: of the rows of the key's elements.
  DeckWalk(const CollectionKey& key, std::string_view prefix, storage::Transaction* transaction)
      : key_(key), transaction_(*transaction), deck_(*transaction->DeckOf(prefix)) {}

  /// See CollectionKey::ElementAfter. Returns nullopt for the first draws, for which a deck does not pay. It
  /// also does if the deck gets too large, or a read fails.
  std::optional<std::string> ElementAfter(uint64_t order, uint64_t steps);

 private:
  using Page = storage::Deck::Page;

  std::optional<std::string> Find(uint64_t order, uint64_t steps);
  size_t PageOf(uint64_t order) const;
  bool Update(std::string changed);
  bool Load(size_t page);
  bool Admits(size_t element_bytes, const Page& page);

  const CollectionKey& key_;
  const storage::Transaction& transaction_;
  storage::Deck& deck_;
};

}  // namespace orrery::types
