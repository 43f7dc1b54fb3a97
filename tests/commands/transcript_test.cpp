// Replays the sessions in transcripts/ and expects the replies of redis-server. See transcript.h.

#include "commands/transcript.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>

#include "commands/command_harness.h"

namespace orrery::commands {
namespace {

std::vector<std::string> TranscriptNames() {
  std::vector<std::string> names;
  for (const auto& entry : std::filesystem::directory_iterator(ORRERY_TRANSCRIPTS)) {
    if (entry.path().extension() == ".txt") names.push_back(entry.path().stem().string());
  }
  std::sort(names.begin(), names.end());
  return names;
}

void ExpectRepliesOfTranscript(const std::string& name, const storage::ChunkSizes& chunk_sizes) {
  const auto steps = ReadTranscript(std::string(ORRERY_TRANSCRIPTS) + "/" + name + ".txt");
  ASSERT_FALSE(steps.empty());
  CommandHarness harness;
  harness.set_chunk_sizes(chunk_sizes);
  for (const TranscriptStep& step : steps) {
    if (step.kind == TranscriptStep::Kind::kAdvance) {
      harness.Advance(step.number);
    } else if (step.kind == TranscriptStep::Kind::kProtocol) {
      harness.set_resp(static_cast<uint8_t>(step.number));
    } else {
      EXPECT_EQ(step.reply, harness.Run(step.text)) << name << ".txt:" << step.line << ": " << step.text;
    }
  }
  EXPECT_TRUE(harness.DerivedTablesAreTrue());
}

class TranscriptTest : public testing::TestWithParam<std::string> {};

TEST_P(TranscriptTest, AnswersAsRedisDoes) {
  ExpectRepliesOfTranscript(GetParam(), storage::kUsualChunkSizes);
}

TEST_P(TranscriptTest, AnswersTheSameWithTinyChunks) {
  ExpectRepliesOfTranscript(GetParam(), types::kTinyChunks);
}

INSTANTIATE_TEST_SUITE_P(Recorded, TranscriptTest, testing::ValuesIn(TranscriptNames()),
                         [](const auto& name) { return name.param; });

}  // namespace
}  // namespace orrery::commands
