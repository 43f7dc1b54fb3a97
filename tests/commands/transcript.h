#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace orrery::commands {

/// A session with redis-server 7.2, recorded by record_transcripts.py. Orrery must give the same replies.
/// Files named redis8_* and valkey_* come from Redis 8.8 and Valkey 9.1. Files named redis70_* have replies
/// that we keep as in Redis 7.0. Empty lines are ignored, and the others are:
///
///     # text          a comment
///     > GET key       a command in redis-cli syntax; the next line is its reply, as RenderReply prints it
///     ! advance 100   advances the clock
///     ! resp 3        switches the protocol
struct TranscriptStep {
  enum class Kind { kCommand, kAdvance, kProtocol };
  Kind kind = Kind::kCommand;
  size_t line = 0;
  std::string text;   ///< of a command
  std::string reply;  ///< of a command
  uint64_t number = 0;
};

/// Aborts if the file is unreadable or malformed.
std::vector<TranscriptStep> ReadTranscript(const std::string& path);

}  // namespace orrery::commands
