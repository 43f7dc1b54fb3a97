#include "types/keys/deck_walk.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "orrery/base/marks.h"
#include "orrery/types/element.h"

namespace orrery::types {
namespace {

constexpr uint64_t kElementsPerPage = 32;
constexpr size_t kPagesMax = size_t{1} << 16;

}  // namespace

std::optional<std::string> DeckWalk::ElementAfter(uint64_t order, uint64_t steps) {
  if (deck_.pages.empty()) {
    constexpr uint64_t kDrawsMin = 32;
    const size_t pages = std::min<size_t>(std::bit_ceil(1 + key_.Count() / kElementsPerPage), kPagesMax);
    if (++deck_.draws <= std::max<uint64_t>(kDrawsMin, pages / 2)) return std::nullopt;
    deck_.pages.resize(pages);
  }
  std::optional<std::string> found = Find(order, steps);
  if (found && transaction_.status().ok()) return found;
  deck_ = {deck_.prefix, deck_.now_ms};
  return std::nullopt;
}

std::optional<std::string> DeckWalk::Find(uint64_t order, uint64_t steps) {
  for (; !deck_.changed.empty(); deck_.changed.pop_back()) {
    if (!Update(std::move(deck_.changed.back()))) return std::nullopt;
  }
  const size_t first = PageOf(order);
  for (size_t i = 0; i <= deck_.pages.size(); ++i) {
    const size_t number = (first + i) & (deck_.pages.size() - 1);
    if (!deck_.pages[number] && !Load(number)) return std::nullopt;
    const Page& page = *deck_.pages[number];
    const auto from = i == 0 ? std::ranges::lower_bound(page, order, {}, OrderOfElementBytes) : page.begin();
    const auto count = static_cast<uint64_t>(page.end() - from);
    if (steps < count) return std::string(ElementOf(key_.tag(), from[static_cast<ptrdiff_t>(steps)]));
    steps -= count;
  }
  return std::nullopt;
}

size_t DeckWalk::PageOf(uint64_t order) const {
  return order / (kElementOrders / deck_.pages.size());
}

bool DeckWalk::Update(std::string changed) {
  std::optional<Page>& page = deck_.pages[PageOf(OrderOfElementBytes(changed))];
  if (!page) return true;
  const auto at = std::ranges::lower_bound(*page, changed);
  const bool is_listed = at != page->end() && *at == changed;
  if (is_listed == key_.Contains(ElementOf(key_.tag(), changed))) return true;
  if (is_listed) {
    deck_.bytes -= sizeof(std::string) + changed.size();
    page->erase(at);
    return true;
  }
  if (!Admits(changed.size(), *page)) return false;
  if (!ORRERY_MUTATION("decks-lack-new-elements")) page->insert(at, std::move(changed));
  return true;
}

bool DeckWalk::Load(size_t page) {
  ORRERY_MARK("page of a deck read");
  Page& elements = deck_.pages[page].emplace();
  bool fits = true;
  key_.VisitShown(ElementOrderBytes(page * (kElementOrders / deck_.pages.size())),
                  [&](std::string_view element, const auto&) {
                    std::string bytes = ElementBytes(key_.tag(), element);
                    if (PageOf(OrderOfElementBytes(bytes)) != page) return false;
                    fits = Admits(bytes.size(), elements);
                    if (fits) elements.push_back(std::move(bytes));
                    return fits;
                  });
  return fits;
}

// Counts an element that the page is about to get. If a collection has grown much, it needs more pages.
bool DeckWalk::Admits(size_t element_bytes, const Page& page) {
  constexpr size_t kBytesMax = size_t{64} << 20;
  constexpr size_t kPageElementsMax = 32 * kElementsPerPage;
  deck_.bytes += sizeof(std::string) + element_bytes;
  return deck_.bytes <= kBytesMax && page.size() < kPageElementsMax;
}

}  // namespace orrery::types
