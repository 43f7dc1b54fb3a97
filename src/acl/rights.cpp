#include "orrery/acl/rights.h"

#include <algorithm>
#include <utility>

#include "acl/rule_text.h"
#include "orrery/base/text.h"

namespace orrery::acl {

std::vector<std::string_view> SplitRules(std::string_view line) {
  std::vector<std::string_view> words;
  while (!line.empty()) {
    const size_t end = std::min(line.find(' '), line.size());
    if (end > 0) words.push_back(line.substr(0, end));
    line.remove_prefix(std::min(end + 1, line.size()));
  }
  return words;
}

Status Rights::Apply(std::string_view rule, const Dialect& dialect) {
  if (rule.starts_with('(') && rule.ends_with(')'))
    return AddSelector(rule.substr(1, rule.size() - 2), dialect);
  if (LowerCase(rule) != "clearselectors") return selectors_.front().Apply(rule, dialect);
  selectors_.resize(1);
  return Status::Ok();
}

Status Rights::AddSelector(std::string_view rules, const Dialect& dialect) {
  Selector selector(dialect.starts_with_all_channels);
  for (const std::string_view rule : SplitRules(rules)) {
    // In a description, such a rule would end the selector.
    if (rule.ends_with(')')) return RuleSyntaxError();
    if (Status s = selector.Apply(rule, dialect); !s.ok()) return s;
  }
  selector.Tidy(dialect.vocabulary);
  selectors_.push_back(std::move(selector));
  return Status::Ok();
}

void Rights::Intersect(const Rights& other, const Vocabulary& vocabulary) {
  selectors_.front().Intersect(other.root(), vocabulary);
  const auto is_only_ours = [&](const Selector& own) {
    return !std::ranges::contains(other.further_selectors(), own);
  };
  selectors_.erase(std::remove_if(selectors_.begin() + 1, selectors_.end(), is_only_ours), selectors_.end());
}

std::optional<Denial> Rights::Check(const Call& call) const {
  std::optional<Denial> closest;
  for (const Selector& selector : selectors_) {
    const std::optional<Denial> denial = selector.Check(call);
    if (!denial) return std::nullopt;
    closest = std::max(closest, denial);
  }
  return closest;
}

bool Rights::AllowsKey(std::string_view key, KeyAccess access) const {
  return std::ranges::any_of(selectors_, [&](const Selector& one) { return one.AllowsKey(key, access); });
}

bool Rights::AllowsChannel(std::string_view name, bool is_pattern) const {
  return std::ranges::any_of(selectors_,
                             [&](const Selector& one) { return one.AllowsChannel(name, is_pattern); });
}

std::string Rights::Describe() const {
  std::string line = root().Describe();
  for (const Selector& selector : further_selectors()) AppendWord("(" + selector.Describe() + ")", &line);
  return line;
}

}  // namespace orrery::acl
