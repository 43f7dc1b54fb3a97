#include "storage/batch/hash_index.h"

#include <algorithm>
#include <utility>

#include "orrery/base/check.h"

namespace orrery::storage {
namespace {

constexpr size_t kSmallestCells = 64;
constexpr size_t kUnsplitMax = 40'000;

}  // namespace

void HashIndex::Insert(uint64_t hash, uint32_t id) {
  ORRERY_CHECK(id != kNone);
  if (whole_.size == kUnsplitMax) Split();
  PartOf(TagOf(hash)).Insert({TagOf(hash), id});
  ++size_;
}

void HashIndex::Erase(uint64_t hash, uint32_t id) {
  PartOf(TagOf(hash)).Erase({TagOf(hash), id});
  --size_;
}

void HashIndex::Split() {
  parts_.resize(size_t{1} << kPartBits);
  for (const Cell& cell : std::exchange(whole_, {}).cells) {
    if (cell.id != kNone) PartOf(cell.tag).Insert(cell);
  }
}

void HashIndex::Clear() {
  parts_.clear();
  std::vector<Cell>& cells = whole_.cells;
  // Clearing takes time in proportion to the size of the table. A table that has grown large once must not
  // slow down all later uses.
  if (cells.size() > kSmallestCells && cells.size() > 16 * size_) {
    cells = std::vector<Cell>(std::max(kSmallestCells, cells.size() / 4));
  } else {
    std::ranges::fill(cells, Cell{});
  }
  size_ = whole_.size = 0;
}

void HashIndex::Part::Insert(Cell cell) {
  if (++size * 4 > cells.size() * 3) Grow();
  Place(cell);
}

void HashIndex::Part::Place(Cell cell) {
  size_t i = HomeOf(cell.tag);
  while (cells[i].id != kNone) i = Following(i);
  cells[i] = cell;
}

void HashIndex::Part::Grow() {
  std::vector<Cell> old(std::max(kSmallestCells, cells.size() * 2));
  old.swap(cells);
  for (const Cell& cell : old) {
    if (cell.id != kNone) Place(cell);
  }
}

void HashIndex::Part::Erase(Cell cell) {
  size_t hole = HomeOf(cell.tag);
  while (cells[hole].id != cell.id) {
    ORRERY_CHECK(cells[hole].id != kNone);
    hole = Following(hole);
  }
  // Searches stop at an empty cell. So the cells after the hole move up, except those that would move past
  // their home (Knuth, TAOCP 3, section 6.4, algorithm R).
  const size_t mask = cells.size() - 1;
  for (size_t i = Following(hole); cells[i].id != kNone; i = Following(i)) {
    const size_t distance_to_home = (i - HomeOf(cells[i].tag)) & mask;
    const size_t distance_to_hole = (i - hole) & mask;
    if (distance_to_home < distance_to_hole) continue;
    cells[hole] = cells[i];
    hole = i;
  }
  cells[hole] = Cell{};
  --size;
}

}  // namespace orrery::storage
