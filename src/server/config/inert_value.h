#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace orrery::server {

/// An allowed value and the word that CONFIG GET shows for it. The two differ for synonyms.
struct InertChoice {
  std::string_view text;
  std::string_view shown = text;
};

/// What redis.conf allows for a setting that is accepted without effect. Static data.
struct InertValue {
  enum class Kind : uint8_t {
    kText,
    kWords,
    kFileName,       ///< no path, not empty
    kDirectoryName,  ///< no path, not empty
    kHostName,
    kYesNo,
    kInteger,
    kMemory,
    kMemoryOrPercent,
    kChoice,
    kChoices,        ///< one or several
    kTitleTemplate,  ///< for proc-title-template
    kOomScores,      ///< three numbers
    kSavePoints,     ///< pairs of numbers; multiple lines accumulate
  };
  Kind kind = Kind::kText;
  int64_t min = 0;
  int64_t max = INT64_MAX;
  /// Redis accepts the number but clamps it to this range.
  int64_t used_min = INT64_MIN;
  int64_t used_max = INT64_MAX;
  std::span<const InertChoice> choices = {};

  bool takes_many_words() const {
    return kind == Kind::kOomScores || kind == Kind::kSavePoints || kind == Kind::kChoices ||
           kind == Kind::kWords;
  }
};

/// Validates the words for the setting `name`. Returns Redis's error text, or an empty string on success.
/// REQUIRES: words is not empty.
std::string CheckInert(const InertValue& value, std::string_view name, std::span<const std::string> words);
/// Formats the words for CONFIG GET. before: the previous value. REQUIRES: CheckInert succeeded.
std::string ShowInert(const InertValue& value, std::span<const std::string> words, std::string_view before);

}  // namespace orrery::server
