// Invariants of the lexer for Lua and of the search for a script's calls. The pieces add up to the source,
// and a comment in front changes nothing.

#include <string>
#include <string_view>

#include "fuzz/fuzz_target.h"
#include "orrery/base/check.h"
#include "orrery/scripting/call_sites.h"
#include "scripting/tokens.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace orrery::scripting;
  const std::string_view source(reinterpret_cast<const char*>(data), size);
  std::string pieces;
  for (std::string_view rest = source; !rest.empty();) {
    const std::string_view piece = TakePiece(&rest);
    ORRERY_CHECK(!piece.empty());
    pieces.append(piece);
  }
  ORRERY_CHECK(pieces == source);
  if (source.starts_with("#!")) return 0;  // another parser checks that line first
  const auto sites = FindCallSites(source);
  const std::string commented = "--[[ redis.call(_G) ]]" + pieces;
  ORRERY_CHECK(sites == FindCallSites(commented));
  return 0;
}

orrery::fuzz::Seeds orrery::fuzz::MakeSeeds() {
  return {
      .inputs = {"if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end",
                 "local key = KEYS[1] -- note\nserver.pcall(\"SET\", key, [==[a]]b]==] .. 1e-3)"},
      .tokens = {"redis.call(", "KEYS[2]", "local ", "--", "[[", "]]", "[=[", "'", "\"", "\\", "\n", "..."}};
}
