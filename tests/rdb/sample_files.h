#pragma once

#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "orrery/rdb/reader.h"

namespace orrery::rdb {

/// Real servers have saved these files; see files/make.
inline const std::vector<std::string> kSampleServers = {"redis-6.2", "redis-7.0", "redis-7.4",
                                                        "redis-8.6", "redis-8.8", "valkey-9.1"};

inline std::string SampleFile(const std::string& server) {
  std::ostringstream bytes;
  bytes << std::ifstream(ORRERY_RDB_FILES "/" + server + ".rdb", std::ios::binary).rdbuf();
  return bytes.str();
}

inline std::string Joined(const std::vector<std::string>& words) {
  std::string line;
  for (const std::string& word : words) line += (line.empty() ? "" : " ") + word;
  return line;
}

/// Feeds `bytes` to a Reader or a FileReader, `step` at a time.
template <typename AnyReader>
std::vector<Item> ReadInSteps(AnyReader* reader, std::string_view bytes, size_t step = 1) {
  std::vector<Item> items;
  for (size_t at = 0; at < bytes.size(); at += step) {
    reader->Feed(bytes.substr(at, step));
    while (auto item = reader->Next()) items.push_back(std::move(*item));
  }
  return items;
}

}  // namespace orrery::rdb
