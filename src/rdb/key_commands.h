#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "orrery/rdb/reader.h"
#include "orrery/types/dump.h"

namespace orrery::rdb {

/// Makes the commands that create one key from the pieces of its value. Pure.
class KeyCommands {
 public:
  /// A `deadline_ms` of 0 means that the key does not expire. `out` must outlive this object.
  KeyCommands(uint32_t database, std::string key, uint64_t deadline_ms, std::deque<Item>* out)
      : database_(database), key_(std::move(key)), deadline_ms_(deadline_ms), out_(out) {}

  void AddPiece(types::DumpValue piece);
  void AddLastPiece(types::DumpValue piece);
  void AddFieldDeadline(const std::string& field, const std::string& deadline_ms);
  /// Reports something about the key that is no command.
  void Note(Item::Kind kind, std::string what);
  /// Names the key and its database in a line of text.
  std::string Describe() const;

 private:
  /// Appends a command with the key, and returns its words.
  std::vector<std::string>& Add(std::string name);
  void AddRestore(std::string dump, uint64_t deadline_ms);
  void AddSet(std::string text);
  void AddEntries(types::DumpValue piece);
  void AddStreamTail(const types::StreamValue& stream);
  void AddGroup(const std::string& name, const types::StreamValue::Group& group);
  void AddWords(std::vector<std::string> words);

  uint32_t database_;
  std::string key_;
  uint64_t deadline_ms_;
  std::deque<Item>* out_;
  bool has_started_ = false;
};

}  // namespace orrery::rdb
