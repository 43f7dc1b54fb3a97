#include "orrery/rdb/idempotent_producers.h"

#include <cstddef>

#include "orrery/base/text.h"

namespace orrery::rdb {
namespace {

// Redis has already applied IDMP and IDMPAUTO: it leaves the ID of a duplicate as "*".
bool StripFromStreamAdd(std::vector<std::string_view>& words) {
  bool has_producer = false;
  for (size_t i = 2; i + 2 < words.size();) {
    const std::string word = LowerCase(words[i]);
    if (word == "idmp" || word == "idmpauto") {
      const auto option = words.begin() + static_cast<ptrdiff_t>(i);
      words.erase(option, option + (word == "idmp" ? 3 : 2));
      has_producer = true;
    } else if (word == "maxlen" || word == "minid" || word == "limit") {
      i += words[i + 1] == "=" || words[i + 1] == "~" ? 3U : 2U;
    } else if (word == "nomkstream" || word == "keepref" || word == "delref" || word == "acked") {
      ++i;
    } else {
      return !has_producer || word != "*";
    }
  }
  return true;
}

}  // namespace

bool StripIdempotentProducers(std::vector<std::string_view>* words) {
  const std::string name = LowerCase(words->front());
  return name == "xadd" ? StripFromStreamAdd(*words) : name != "xcfgset" && name != "xidmprecord";
}

}  // namespace orrery::rdb
