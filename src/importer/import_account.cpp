#include "importer/import_account.h"

#include <fmt/core.h>

#include "orrery/base/words.h"

namespace orrery::importer {
namespace {

constexpr size_t kSkipReasonsMax = 100;
constexpr size_t kSkipExamplesMax = 1000;
constexpr size_t kSkipExampleBytesMax = 100;

}  // namespace

std::string SubjectOf(const rdb::Item& item) {
  const auto shown = [](const std::string& word) { return Quoted(word.substr(0, kSkipExampleBytesMax)); };
  if (const std::string* key = rdb::KeyOf(item))
    return fmt::format("{} in database {}", shown(*key), item.database);
  return item.words.size() < 2 ? "" : shown(item.words.back());
}

void ImportAccount::Add(const std::string& reason, const rdb::Item& item, CasesByReason* reasons) {
  const bool has_room = reasons->size() < kSkipReasonsMax || reasons->contains(reason);
  Cases& cases = (*reasons)[has_room ? reason : "other reasons"];
  ++cases.count;
  if (item.words.size() > 1 && cases.examples.size() < kSkipExamplesMax)
    cases.examples.push_back(SubjectOf(item));
}

std::string ImportAccount::TextOf(std::string_view verb, const CasesByReason& reasons) {
  std::string text;
  for (const auto& [reason, cases] : reasons) {
    text += fmt::format("{} {}: {}\n", verb, cases.count, reason);
    for (const std::string& example : cases.examples) text += "    " + example + "\n";
  }
  return text;
}

std::string ImportAccount::Text() const {
  std::string text = fmt::format("Keys imported: {}\n", keys - expired_keys);
  if (expired_keys > 0) text += fmt::format("Keys that had expired: {}\n", expired_keys);
  if (libraries > 0) text += fmt::format("Function libraries imported: {}\n", libraries);
  if (logged_commands > 0) text += fmt::format("Logged commands replayed: {}\n", logged_commands);
  text += TextOf("Corrected", corrected_) + TextOf("Skipped", skipped_);
  return has_skipped() ? text : text + "Nothing was skipped.\n";
}

}  // namespace orrery::importer
