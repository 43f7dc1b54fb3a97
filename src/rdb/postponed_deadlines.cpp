#include "orrery/rdb/postponed_deadlines.h"

#include "orrery/base/numbers.h"
#include "orrery/base/text.h"
#include "orrery/types/dump.h"

namespace orrery::rdb {
namespace {

using Words = std::vector<std::string>;

/// Deadlines before the year 2109 move by about 1,670 years. The result is still valid for a hash field.
constexpr int64_t kPostponedBelowMs = int64_t{1} << 42;
constexpr int64_t kPostponementMs = int64_t{3} << 44;

bool IsToPostpone(int64_t deadline_ms) {
  return deadline_ms > 0 && deadline_ms < kPostponedBelowMs;
}

/// Returns words.size() if the option is missing.
size_t FindOption(const Words& words, size_t from, std::string_view option) {
  while (from < words.size() && LowerCase(words[from]) != option) ++from;
  return std::min(from, words.size());
}

/// 0 if the word is missing or is not a positive number.
int64_t NumberAt(const Words& words, size_t index) {
  return index < words.size() ? std::max<int64_t>(ParseInteger(words[index]).value_or(0), 0) : 0;
}

size_t EndOfMsetexPairs(const Words& words) {
  return 2 + 2 * std::min(static_cast<size_t>(NumberAt(words, 1)), words.size());
}

/// An index past the words if there is no deadline. Redis logs every expiry as a time in milliseconds.
size_t DeadlineIndex(const std::string& name, const Words& words) {
  if (name == "pexpireat" || name == "hpexpireat") return 2;
  if (name == "set") return FindOption(words, 3, "pxat") + 1;
  if (name == "msetex") return FindOption(words, EndOfMsetexPairs(words), "pxat") + 1;
  if (name.starts_with("restore") && FindOption(words, 4, "absttl") < words.size()) return 2;
  if (name != "hsetex") return words.size();
  const size_t fields = FindOption(words, 2, "fields");
  if (const size_t option = FindOption(words, 2, "pxat"); option < fields) return option + 1;
  return FindOption(words, fields + 2 + 2 * static_cast<size_t>(NumberAt(words, fields + 1)), "pxat") + 1;
}

}  // namespace

std::optional<int64_t> KeyDeadlineIn(const Item& command) {
  const std::string name = LowerCase(command.words[0]);
  const int64_t deadline_ms = NumberAt(command.words, DeadlineIndex(name, command.words));
  if (deadline_ms == 0 || name == "hpexpireat" || name == "hsetex") return std::nullopt;
  return deadline_ms;
}

void PostponedDeadlines::Postpone(Item* command) {
  Words& words = command->words;
  const std::string name = LowerCase(words[0]);
  const size_t index = DeadlineIndex(name, words);
  if (const int64_t deadline_ms = NumberAt(words, index); IsToPostpone(deadline_ms)) {
    words[index] = std::to_string(deadline_ms + kPostponementMs);
    NoteNames(name, *command);
  }
  if (name.starts_with("restore") && words.size() > 3) PostponeInDump(command);
  FollowKeys(name, *command);
}

// A name too many only costs a question.
void PostponedDeadlines::NoteNames(const std::string& name, const Item& command) {
  const Words& words = command.words;
  if (name == "msetex") {
    for (size_t i = 2; i < EndOfMsetexPairs(words); i += 2)
      fields_by_key_.try_emplace({command.database, words[i]});
    return;
  }
  std::set<std::string>& fields = fields_by_key_[{command.database, words[1]}];
  if (name != "hpexpireat" && name != "hsetex") return;
  const size_t step = name == "hsetex" ? 2 : 1;
  for (size_t i = FindOption(words, 2, "fields") + 2; i < words.size(); i += step) fields.insert(words[i]);
}

void PostponedDeadlines::PostponeInDump(Item* restore) {
  std::string& dump = restore->words[3];
  auto value = types::DumpIsSound(dump) ? types::ReadDump(dump) : std::nullopt;
  if (!value || value->field_deadlines_ms.empty()) return;
  std::set<std::string>& fields = fields_by_key_[{restore->database, restore->words[1]}];
  for (size_t i = 0; i < value->field_deadlines_ms.size(); ++i) {
    if (!IsToPostpone(static_cast<int64_t>(value->field_deadlines_ms[i]))) continue;
    value->field_deadlines_ms[i] += kPostponementMs;
    fields.insert(value->elements[2 * i]);
  }
  dump = types::WriteDump(*value);
}

// Deadlines go where their key goes.
void PostponedDeadlines::FollowKeys(const std::string& name, const Item& command) {
  const Words& words = command.words;
  if (name == "del" || name == "unlink") {
    for (size_t i = 1; i < words.size(); ++i) fields_by_key_.erase({command.database, words[i]});
  }
  if (words.size() < 3 || (!name.starts_with("rename") && name != "copy" && name != "move")) return;
  const auto source = fields_by_key_.find({command.database, words[1]});
  if (source == fields_by_key_.end()) return;
  const size_t database_index = name == "move" ? 2 : FindOption(words, 3, "db") + 1;
  Key target{command.database, words[name == "move" ? 1 : 2]};
  if (database_index < words.size()) target.first = static_cast<uint32_t>(NumberAt(words, database_index));
  fields_by_key_[target].merge(std::set(source->second));
}

std::vector<Item> PostponedDeadlines::TakeQuestions(size_t count_max) {
  std::vector<Item> questions;
  while (!fields_by_key_.empty() && questions.size() < count_max) {
    auto& [key, fields] = *fields_by_key_.begin();
    if (fields.empty()) {
      questions.push_back({Item::Kind::kCommand, key.first, {"PEXPIRETIME", key.second}});
      fields_by_key_.erase(fields_by_key_.begin());
    } else {
      questions.push_back(
          {Item::Kind::kCommand, key.first, {"HPEXPIRETIME", key.second, "FIELDS", "1", *fields.begin()}});
      fields.erase(fields.begin());
    }
  }
  return questions;
}

std::optional<Item> PostponedDeadlines::Correction(Item question, int64_t answer) {
  if (answer < kPostponementMs || !IsToPostpone(answer - kPostponementMs)) return std::nullopt;
  question.words[0] = question.words[0] == "PEXPIRETIME" ? "PEXPIREAT" : "HPEXPIREAT";
  question.words.insert(question.words.begin() + 2, std::to_string(answer - kPostponementMs));
  return question;
}

}  // namespace orrery::rdb
