#include "server/import/import_account.h"

#include <fmt/core.h>

#include "orrery/base/text.h"
#include "server/config/setting.h"

namespace orrery::server {
namespace {

constexpr size_t kSkipReasonsMax = 100;
constexpr size_t kSkipExamplesMax = 1000;
constexpr size_t kSkipExampleBytesMax = 100;

}  // namespace

std::string SubjectOf(const rdb::Item& item) {
  if (item.words.size() < 2) return {};
  const std::string command = LowerCase(item.words[0]);
  const bool is_code = command == "function" || command == "script";
  const bool is_third = (command == "xgroup" || command == "bitop") && item.words.size() > 2;
  const std::string& key = item.words[is_third ? 2 : 1];
  const std::string name = Quoted((is_code ? item.words.back() : key).substr(0, kSkipExampleBytesMax));
  return is_code ? name : fmt::format("{} in database {}", name, item.database);
}

void ImportAccount::Skip(const std::string& reason, const rdb::Item& item) {
  const bool has_room = skipped_.size() < kSkipReasonsMax || skipped_.contains(reason);
  Skipped& skipped = skipped_[has_room ? reason : "other reasons"];
  ++skipped.count;
  if (item.words.size() > 1 && skipped.examples.size() < kSkipExamplesMax)
    skipped.examples.push_back(SubjectOf(item));
}

std::string ImportAccount::Text() const {
  std::string text = fmt::format("Keys imported: {}\n", keys - expired_keys);
  if (expired_keys > 0) text += fmt::format("Keys that had expired: {}\n", expired_keys);
  if (libraries > 0) text += fmt::format("Function libraries imported: {}\n", libraries);
  if (logged_commands > 0) text += fmt::format("Logged commands replayed: {}\n", logged_commands);
  for (const auto& [reason, skipped] : skipped_) {
    text += fmt::format("Skipped {}: {}\n", skipped.count, reason);
    for (const std::string& example : skipped.examples) text += "    " + example + "\n";
  }
  return has_skipped() ? text : text + "Nothing was skipped.\n";
}

}  // namespace orrery::server
