#include "rdb/key_commands.h"

#include <utility>

#include "orrery/base/numbers.h"

namespace orrery::rdb {
namespace {

using types::DumpValue;
using types::KeyType;

bool HasElements(const DumpValue& piece) {
  return !piece.elements.empty() || !piece.scored.empty();
}

std::string AddingCommand(KeyType type) {
  if (type == KeyType::kList) return "RPUSH";
  if (type == KeyType::kSet) return "SADD";
  return type == KeyType::kZset ? "ZADD" : "HSET";
}

}  // namespace

// The key gets its deadline last. If it expired between two pieces, the later ones would stay forever.
void KeyCommands::AddPiece(DumpValue piece) {
  if (!HasElements(piece)) return;
  if (!has_started_) return AddRestore(types::WriteDump(piece), 0);
  std::vector<std::string>& words = Add(AddingCommand(piece.type));
  words.insert(words.end(), piece.elements.begin(), piece.elements.end());
  for (types::ScoredMember& scored : piece.scored) {
    words.push_back(DoubleToText(scored.score));
    words.push_back(std::move(scored.member));
  }
  for (size_t i = 0; i < piece.field_deadlines_ms.size(); ++i) {
    if (const uint64_t ms = piece.field_deadlines_ms[i])
      AddFieldDeadline(piece.elements[2 * i], std::to_string(ms));
  }
}

void KeyCommands::AddLastPiece(DumpValue piece) {
  if (piece.type == KeyType::kString) return AddSet(std::move(piece.text));
  if (!has_started_)
    return HasElements(piece) ? AddDump(types::WriteDump(piece)) : NoteSkipped("an empty key");
  AddPiece(std::move(piece));
  if (deadline_ms_ != 0) Add("PEXPIREAT").push_back(std::to_string(deadline_ms_));
}

void KeyCommands::AddDump(std::string dump) {
  AddRestore(std::move(dump), deadline_ms_);
}

void KeyCommands::NoteSkipped(std::string what) {
  out_->push_back({Item::Kind::kSkipped, database_, {std::move(what), key_}});
}

std::vector<std::string>& KeyCommands::Add(std::string name) {
  out_->push_back({Item::Kind::kCommand, database_, {std::move(name), key_}, !has_started_});
  has_started_ = true;
  return out_->back().words;
}

void KeyCommands::AddRestore(std::string dump, uint64_t deadline_ms) {
  std::vector<std::string>& words = Add("RESTORE");
  words.push_back(std::to_string(deadline_ms));
  words.push_back(std::move(dump));
  words.insert(words.end(), {"REPLACE", "ABSTTL"});
}

void KeyCommands::AddSet(std::string text) {
  std::vector<std::string>& words = Add("SET");
  words.push_back(std::move(text));
  if (deadline_ms_ != 0) words.insert(words.end(), {"PXAT", std::to_string(deadline_ms_)});
}

void KeyCommands::AddFieldDeadline(const std::string& field, const std::string& deadline_ms) {
  std::vector<std::string>& words = Add("HPEXPIREAT");
  words.insert(words.end(), {deadline_ms, "FIELDS", "1", field});
}

}  // namespace orrery::rdb
