#include "orrery/types/set_type.h"

#include <algorithm>

#include "orrery/base/numbers.h"
#include "orrery/types/element.h"

namespace orrery::types {

void SetKey::VisitMembers(const std::function<void(std::string_view member)>& visit) const {
  if (Count() > kOrderedIntegersMax) {
    return VisitShown({}, [&](std::string_view member, const auto&) {
      visit(member);
      return true;
    });
  }
  std::vector<std::string> members = AllElements();
  SortIfFewIntegers(&members);
  for (const std::string& member : members) visit(member);
}

void SortIfFewIntegers(std::vector<std::string>* members) {
  if (members->size() > kOrderedIntegersMax) return;
  std::vector<int64_t> numbers;
  for (const std::string& member : *members) {
    const auto number = ParseInteger(member);
    if (!number) return;
    numbers.push_back(*number);
  }
  std::sort(numbers.begin(), numbers.end());
  // ParseInteger takes only one spelling of each number.
  for (size_t i = 0; i < numbers.size(); ++i) (*members)[i] = std::to_string(numbers[i]);
}

}  // namespace orrery::types
