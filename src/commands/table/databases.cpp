#include "orrery/commands/databases.h"

#include <string>

#include "commands/table/error_texts.h"
#include "orrery/resp/numbers.h"

namespace orrery::commands {

Result<uint8_t> ParseDatabase(std::string_view text, uint32_t setting) {
  constexpr char kNoSuchDatabase[] = "ERR DB index is out of range";
  const auto number = resp::ParseInteger(text);
  if (!number) return Status::Invalid(std::string(kNotInteger));
  if (*number < 0 || *number >= int64_t{setting}) return Status::Invalid(kNoSuchDatabase);
  if (*number < int64_t{kDatabasesMax}) return static_cast<uint8_t>(*number);
  return Status::Invalid(std::string(kNoSuchDatabase) + ": Orrery has at most " +
                         std::to_string(kDatabasesMax) + " databases");
}

}  // namespace orrery::commands
