#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "orrery/base/status.h"
#include "server/config/config.h"

namespace orrery::server {

/// Reads the text of a configuration file into a Config, line by line. Errors (kInvalid) have the form of
/// redis-server's fatal configuration errors. Used once, at start, by one thread.
class ConfigReader {
 public:
  explicit ConfigReader(std::string start_folder = {}) { config_.start_folder = std::move(start_folder); }

  /// As in Redis, `user ...` lines are applied last, wherever they appear.
  Status ReadText(std::string_view text);
  Status ReadFile(const std::string& path);

  const Config& config() const { return config_; }
  /// Names of the settings seen, for notes about those that have no effect.
  const std::vector<std::string>& seen() const { return seen_; }

 private:
  Status ReadLine(std::string_view line, int number);
  Status ReadLines(std::string_view text);
  Status ReadIncludes(const std::string& pattern);

  Config config_;
  std::vector<std::string> seen_;
  struct UserLine {
    std::vector<std::string> words;  ///< from the name on
    int number;
  };
  std::vector<UserLine> users_;
  int depth_ = 0;
};

/// The whole text file, or kIoError with the system's reason.
Result<std::string> ReadWholeFile(const std::string& path);
/// Replaces the file atomically and durably. Keeps its permissions, because it may hold passwords.
Status ReplaceFile(const std::string& path, std::string_view text);

/// Returns the text, updated to match `config`. Preserves comments, order and unchanged lines.
/// defaults: the lines that the next start will read before the text. Fails if an included file would undo a
/// change of the users.
Result<std::string> RewriteConfigText(std::string_view text, const Config& config,
                                      std::string_view defaults = {});

}  // namespace orrery::server
