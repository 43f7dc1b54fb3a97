// Invariants of the parser of append-only manifests. It names each file once, and none in another directory.
// An extra increment comes last and changes nothing else.

#include <set>
#include <sstream>

#include "fuzz/fuzz_target.h"
#include "importer/manifest.h"
#include "orrery/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto parse = [&](const std::string& suffix) {
    std::istringstream in(std::string(reinterpret_cast<const char*>(data), size) + suffix);
    return orrery::importer::ParseManifest(in);
  };
  auto names = parse("");
  if (!names.ok()) return 0;
  ORRERY_CHECK(!names->empty() && std::set(names->begin(), names->end()).size() == names->size());
  for (const std::string& name : *names)
    ORRERY_CHECK(!name.empty() && !name.contains('/') && !name.contains('\0'));
  names->emplace_back(size, 'x');  // longer than any other name
  const auto extended = parse("\nfile " + names->back() + " seq 9 type i\n");
  ORRERY_CHECK(extended.ok() && *extended == *names);
  return 0;
}

orrery::fuzz::Seeds orrery::fuzz::MakeSeeds() {
  return {
      .inputs = {"file a.1.base.rdb seq 1 type b\nfile a.1.incr.aof seq 1 type i startoffset 0\n",
                 "\xef\xbb\xbf# note\r\n\r\nfile \"a b\\x41\" seq 2 type i\r\ntype h file 'old' seq 1"},
      .tokens = {"file ", " type b", " type i", "\nfile a type i\n", "../", "\\x2f", "\\x00", "\"", "\r"}};
}
