// Invariants of the readers of Redis's files. Reading terminates and stays within the bytes, whatever they
// are. The result does not depend on how the bytes are split.

#include "fuzz/fuzz_target.h"
#include "orrery/base/check.h"
#include "orrery/rdb/file_reader.h"
#include "orrery/rdb/postponed_deadlines.h"
#include "rdb/sample_files.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace orrery::rdb;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  FileReader whole, split;
  std::vector<Item> items = ReadInSteps(&whole, bytes, size);
  const std::vector<Item> again = ReadInSteps(&split, bytes, 1 + size % 13);
  ORRERY_CHECK(items.size() == again.size() && whole.status().ok() == split.status().ok());
  PostponedDeadlines deadlines;
  for (size_t i = 0; i < items.size(); ++i) {
    ORRERY_CHECK(!items[i].words.empty() && items[i].words == again[i].words &&
                 items[i].database == again[i].database);
    deadlines.Postpone(&items[i]);
  }
  Reader in_pieces({.piece_bytes = 1});
  ReadInSteps(&in_pieces, bytes, size);
  ORRERY_CHECK(!in_pieces.done() || in_pieces.offset() + in_pieces.rest().size() == size);
  return 0;
}

orrery::fuzz::Seeds orrery::fuzz::MakeSeeds() {
  using namespace std::string_literals;
  const std::string log =
      "#TS:1\r\n*1\r\n$5\r\nMULTI\r\n*5\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n$4\r\nPXAT\r\n$1\r\n5\r\n"
      "*3\r\n$4\r\nMOVE\r\n$1\r\nk\r\n$1\r\n2\r\n*1\r\n$4\r\nEXEC\r\n";
  Seeds seeds;
  seeds.inputs = {log, "REDIS0004\xff" + std::string(40, 'a'),
                  "REDIS0004\xf2\7\2\1p\1q\x20\1k\7\1r\1s\x1f\1k\1\1\1p\1q\xff" + log};
  for (const std::string& server : rdb::kSampleServers) seeds.inputs.push_back(rdb::SampleFile(server));
  seeds.tokens = {"\xff"s + std::string(8, '\0'),
                  "\x81" + std::string(8, '\xff'),
                  "\xc3\5",
                  "\xf3\1",
                  "\xf7",
                  "\x1e",
                  "$6\r\nHSETEX",
                  "$6\r\nMSETEX",
                  "$6\r\nFIELDS"};
  return seeds;
}
