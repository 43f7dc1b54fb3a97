#include "orrery/acl/command_rules.h"

#include <algorithm>
#include <utility>

#include "acl/rule_text.h"
#include "orrery/base/text.h"

namespace orrery::acl {
namespace {

/// "client" for "client|kill".
std::string_view ContainerOf(std::string_view name) {
  return name.substr(0, name.rfind('|'));
}

/// For a name that the vocabulary lacks, such as "select|0": the command whose first argument it gives.
const Vocabulary::Word* CommandBeforeArgument(std::string_view name, const Vocabulary& vocabulary) {
  const Vocabulary::Word* word = name.starts_with('@') ? nullptr : vocabulary.Find(ContainerOf(name));
  return word != nullptr && !word->has_subcommands && word->commands.any() ? word : nullptr;
}

Status CheckCommandName(std::string_view name, bool grants, const Dialect& dialect) {
  using enum Dialect::UnknownNames;
  if (dialect.vocabulary.Find(name) != nullptr) return Status::Ok();
  if (grants && name.ends_with('|') && dialect.vocabulary.Find(ContainerOf(name)) != nullptr)
    return RuleSyntaxError();
  if (grants && CommandBeforeArgument(name, dialect.vocabulary) != nullptr) {
    if (ContainerOf(name).find('|') != std::string_view::npos)
      return Status::Invalid("Allowing first-arg of a subcommand is not supported");
    return HasBlanks(name) ? RuleSyntaxError() : Status::Ok();
  }
  const bool is_of_module = name.contains('.');
  const bool is_tolerated =
      dialect.unknown_names == kKept || (dialect.unknown_names == kMayBeGranted && (grants || is_of_module));
  if (is_tolerated && !HasBlanks(name)) return Status::Ok();
  return Status::Invalid("Unknown command or category name in ACL");
}

}  // namespace

Status CommandRules::Apply(std::string_view rule, const Dialect& dialect) {
  std::string lower = LowerCase(rule);
  const bool grants = rule[0] == '+';
  const std::string_view name = std::string_view(lower).substr(1);
  if (name == "@all") {
    Restart(grants);
    return Status::Ok();
  }
  if (Status s = CheckCommandName(name, grants, dialect); !s.ok()) return s;
  Append(std::move(lower), dialect.vocabulary);
  return Status::Ok();
}

void CommandRules::Restart(bool with_all) {
  *this = {};
  starts_with_all_ = with_all;
  if (with_all) allowed_.set();
}

void CommandRules::Append(std::string rule, const Vocabulary& vocabulary) {
  if (Enforce(rule, vocabulary)) rules_.push_back(std::move(rule));
}

// A category, or a name that we do not know, may mean more to a later release.
bool CommandRules::Enforce(const std::string& rule, const Vocabulary& vocabulary) {
  const bool grants = rule[0] == '+';
  const std::string_view name = std::string_view(rule).substr(1);
  if (const Vocabulary::Word* word = vocabulary.Find(name)) {
    const CommandSet before =
        std::exchange(allowed_, grants ? allowed_ | word->commands : allowed_ & ~word->commands);
    const size_t erased =
        std::erase_if(first_arguments_, [&](const auto& entry) { return word->commands[entry.first]; });
    return allowed_ != before || erased > 0 || name.starts_with('@') || word->commands.none();
  }
  const Vocabulary::Word* command = grants ? CommandBeforeArgument(name, vocabulary) : nullptr;
  if (command == nullptr) return true;
  return !allowed_[command->id] &&
         first_arguments_[command->id].emplace(name.substr(name.rfind('|') + 1)).second;
}

void CommandRules::Tidy(const Vocabulary& vocabulary) {
  const std::vector<std::string> rules = std::move(rules_);
  std::map<std::string_view, size_t> last_use;
  for (size_t i = 0; i < rules.size(); ++i) last_use[std::string_view(rules[i]).substr(1)] = i;
  Restart(starts_with_all_);
  for (size_t i = 0; i < rules.size(); ++i) {
    const std::string_view name = std::string_view(rules[i]).substr(1);
    const auto container = last_use.find(ContainerOf(name));
    const bool is_overridden = last_use[name] > i || (container != last_use.end() && container->second > i);
    if (!is_overridden) Append(rules[i], vocabulary);
  }
}

// Begins with the narrower rules, because they need fewer additions.
void CommandRules::Intersect(const CommandRules& other, const Vocabulary& vocabulary) {
  const CommandRules own = *this;
  if (other.allowed_.count() < allowed_.count()) *this = other;
  const std::vector<std::string>& names = vocabulary.names();
  const auto both_allow = [&](CommandId id, std::string_view argument) {
    return own.Allows(id, argument) && other.Allows(id, argument);
  };
  const auto count = static_cast<CommandId>(names.size());
  for (CommandId id = 0; id < count; ++id) {
    // Denying a container denies its subcommands, too. They follow it, and are granted again.
    const bool is_wanted = both_allow(id, {});
    if (is_wanted != allowed_[id] || first_arguments_.contains(id))
      Append((is_wanted ? "+" : "-") + names[id], vocabulary);
  }
  for (const CommandRules* side : {&own, &other}) {
    for (const auto& [id, arguments] : side->first_arguments_) {
      for (const std::string& argument : arguments) {
        if (both_allow(id, argument)) Append("+" + names[id] + "|" + argument, vocabulary);
      }
    }
  }
  Tidy(vocabulary);
}

bool CommandRules::Allows(CommandId command, std::string_view first_argument) const {
  if (allowed_[command]) return true;
  const auto found = first_arguments_.find(command);
  return found != first_arguments_.end() && !first_argument.empty() &&
         found->second.contains(LowerCase(first_argument));
}

std::string CommandRules::Describe() const {
  std::string line = starts_with_all_ ? "+@all" : "-@all";
  for (const std::string& rule : rules_) AppendWord(rule, &line);
  return line;
}

}  // namespace orrery::acl
