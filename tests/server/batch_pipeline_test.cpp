#include "server/scripts/batch_pipeline.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>

namespace orrery::server {
namespace {

using testing::ElementsAre;
using Confined = BatchPipeline::Confined;
using enum BatchPipeline::Confined;

class BatchPipelineTest : public testing::Test, private CommandRunner {
 protected:
  struct Started {
    commands::Batch batch;
    Done done;
  };

  void Add(const std::vector<std::string>& keys, Confined confined = kNever) {
    commands::Statement statement{.args = replication::Arguments{"EVAL", "", std::to_string(keys.size())}};
    statement.script = std::make_shared<commands::Script>();
    for (const std::string& key : keys) statement.args.Append(key);
    pipeline_->AddScript(std::move(statement), confined, {},
                         [this](std::string reply) { replies_.push_back(std::move(reply)); });
  }
  void AddTransaction(const std::vector<std::string>& keys, std::string_view command = "INCR",
                      Confined confined = kNever) {
    std::vector<commands::Statement> statements;
    statements.reserve(keys.size());
    for (const std::string& key : keys)
      statements.push_back({.spec = commands::CommandTable::Get().Find(command),
                            .args = replication::Arguments{command, key}});
    pipeline_->AddTransaction(std::move(statements), confined, {},
                              [this](std::string reply) { replies_.push_back(std::move(reply)); });
  }
  /// Ends the only running batch, and returns how many statements it had.
  size_t Answer(const std::string& reply) {
    EXPECT_EQ(started_.size(), 1u);
    return AnswerOldest(reply);
  }
  size_t AnswerOldest(const std::string& reply) {
    const Started running = std::move(started_.at(0));
    started_.pop_front();
    running.done(reply);
    return running.batch.statements.size();
  }
  /// The first key of each script that has started.
  std::vector<std::string_view> RunningKeys() const {
    std::vector<std::string_view> keys;
    for (const Started& running : started_) {
      for (const commands::Statement& script : running.batch.statements) keys.push_back(script.args[3]);
    }
    return keys;
  }
  /// Runs a first script, so that the next three form a group.
  void StartGroupOfThree() {
    for (int i = 0; i < 4; ++i) Add({"a"});
    Answer(":0\r\n");
    replies_.clear();
  }

  std::deque<Started> started_;
  std::vector<std::string> replies_;
  bool writes_are_paused_ = false;
  std::function<void()> after_pause_;
  std::shared_ptr<BatchPipeline> pipeline_ = std::make_shared<BatchPipeline>(
      static_cast<CommandRunner*>(this), nullptr,
      [this](bool may_write, std::function<void()> retry) {
        after_pause_ = std::move(retry);
        return may_write && writes_are_paused_;
      },
      [](std::vector<commands::Statement>* statements, bool is_exec) -> std::string {
        if (!statements->front().args[statements->front().args.size() - 1].ends_with("refused")) return "";
        return is_exec ? "-EXECABORT x\r\n" : "-NOPERM x\r\n";
      });

 private:
  void RunBatch(commands::Batch batch, const Caller& /*caller*/, Done done) override {
    started_.push_back({std::move(batch), std::move(done)});
  }
  void Run(const commands::CommandSpec& /*command*/, commands::Args /*args*/, const Caller& /*caller*/,
           Done /*done*/) override {}
  void Watch(std::string_view /*key*/, const Caller& /*caller*/, Done /*done*/) override {}
  void Replay(commands::ReplayJobPtr /*job*/, const commands::ReplayOptions& /*options*/,
              commands::ReplayDone /*done*/) override {}
  commands::ScriptHost& script_host() override { return host_; }
  std::list<commands::RunningScript>& running_scripts() override { return running_; }

  commands::ScriptHost host_;
  std::list<commands::RunningScript> running_;
};

TEST_F(BatchPipelineTest, OnlyNeighboursWithTheSameSlotsShareATransaction) {
  const std::vector<std::vector<std::string>> scripts = {
      {"a"}, {"a"}, {"{a}1", "{a}2"}, {"b"}, {"b", "c"}, {"c", "d"}, {"e", "f"}, {}, {}};
  for (const auto& keys : scripts) Add(keys);
  EXPECT_EQ(Answer(":1\r\n"), 1u);
  EXPECT_EQ(Answer("*2\r\n-ERR 2\r\n*1\r\n:3\r\n"), 2u);
  EXPECT_THAT(replies_, ElementsAre(":1\r\n", "-ERR 2\r\n", "*1\r\n:3\r\n"));
  EXPECT_EQ(Answer(":4\r\n"), 1u);
  EXPECT_EQ(Answer("*2\r\n:5\r\n:6\r\n"), 2u);
  for (int i = 0; i < 3; ++i) EXPECT_EQ(Answer(":7\r\n"), 1u);
  EXPECT_TRUE(pipeline_->empty());
}

// Regression: after the first repeated slot, all later scripts ran one by one.
TEST_F(BatchPipelineTest, AConfinedScriptWaitsOnlyForItsOwnSlot) {
  for (const char* key : {"a", "b", "{a}1", "c"}) Add({key}, kIfOneSlot);
  EXPECT_THAT(RunningKeys(), ElementsAre("a", "b", "c"));
  AnswerOldest(":1\r\n");
  EXPECT_THAT(RunningKeys(), ElementsAre("b", "c", "{a}1"));
  for (int i = 0; i < 3; ++i) AnswerOldest(":1\r\n");
  EXPECT_EQ(replies_.size(), 4u);
  EXPECT_TRUE(pipeline_->empty());
}

TEST_F(BatchPipelineTest, ManyConfinedScriptsOfOneSlotAreGatheredInOrder) {
  for (const char* key : {"a", "b", "{a}1", "{b}1", "{a}2", "{b}2", "{a}3"}) Add({key}, kIfOneSlot);
  AnswerOldest(":0\r\n");
  EXPECT_THAT(RunningKeys(), ElementsAre("b", "{a}1", "{a}2", "{a}3"));
  AnswerOldest(":0\r\n");
  EXPECT_EQ(AnswerOldest("*3\r\n:1\r\n:2\r\n:3\r\n"), 3u);
  EXPECT_THAT(RunningKeys(), ElementsAre("{b}1", "{b}2"));
  Answer("*2\r\n:1\r\n:2\r\n");
  EXPECT_TRUE(pipeline_->empty());
}

TEST_F(BatchPipelineTest, NothingOvertakesAWaitingMemberInAnyOfItsSlots) {
  for (const auto& keys : std::vector<std::vector<std::string>>{{"a"}, {"{a}1", "b"}, {"{b}1"}, {"c", "d"}})
    Add(keys, kIfFewSlots);
  EXPECT_THAT(RunningKeys(), ElementsAre("a", "c"));
  AnswerOldest(":1\r\n");
  EXPECT_THAT(RunningKeys(), ElementsAre("c", "{a}1"));
  for (int i = 0; i < 2; ++i) AnswerOldest(":1\r\n");
  EXPECT_THAT(RunningKeys(), ElementsAre("{b}1"));
}

TEST_F(BatchPipelineTest, AGroupLeavesOutWhatWaitsForAnotherSlot) {
  for (const auto& keys : std::vector<std::vector<std::string>>{
           {"q", "a"}, {"b"}, {"{q}1", "c"}, {"{q}2", "d"}, {"{q}3", "{b}1"}, {"{q}4", "e"}})
    Add(keys, kIfFewSlots);
  AnswerOldest(":1\r\n");
  EXPECT_THAT(RunningKeys(), ElementsAre("b", "{q}1", "{q}2"));
}

TEST_F(BatchPipelineTest, TheRestOfAGroupKeepsItsPlaceWhileOthersRun) {
  for (const char* key : {"a", "b", "{a}1", "{a}2"}) Add({key}, kIfOneSlot);
  AnswerOldest(":1\r\n");
  Add({"{a}3"}, kIfOneSlot);
  std::swap(started_.at(0), started_.at(1));
  AnswerOldest("*1\r\n:1\r\n");
  EXPECT_THAT(RunningKeys(), ElementsAre("b", "{a}2", "{a}3"));
}

TEST_F(BatchPipelineTest, TransactionsOverlapUnlessTheyMayTouchOtherKeys) {
  AddTransaction({"a", "b"}, "INCR", kIfFewSlots);
  AddTransaction({"c"}, "INCR", kIfFewSlots);
  AddTransaction({"d"}, "SORT", kIfFewSlots);
  EXPECT_EQ(started_.size(), 2u);
}

TEST_F(BatchPipelineTest, WhatACommandHasOvertakenRunsAlthoughTheClientIsGone) {
  for (const char* key : {"a", "{a}1"}) Add({key}, kIfOneSlot);
  pipeline_->OnOvertaken();
  Add({"{a}2"}, kIfOneSlot);
  pipeline_->Abandon();
  for (int i = 0; i < 2; ++i) EXPECT_EQ(Answer(":1\r\n"), 1u);
  EXPECT_THAT(replies_, ElementsAre(":1\r\n", ":1\r\n", ""));
}

TEST_F(BatchPipelineTest, AClientThatIsGoneLeavesNoHoleInItsPipeline) {
  for (const char* key : {"a", "{a}1", "b", "{a}2"}) Add({key}, kIfOneSlot);
  pipeline_->Abandon();
  for (int i = 0; i < 2; ++i) AnswerOldest(":1\r\n");
  EXPECT_THAT(RunningKeys(), ElementsAre("{a}1"));
  Answer(":1\r\n");
  EXPECT_TRUE(started_.empty());
  EXPECT_TRUE(pipeline_->empty());
}

TEST_F(BatchPipelineTest, MembersOfAClosedClientThatTheirBatchHasLeftOutDoNotStart) {
  StartGroupOfThree();
  pipeline_->Abandon();
  EXPECT_EQ(Answer("*1\r\n:1\r\n"), 3u);
  EXPECT_THAT(replies_, ElementsAre(":1\r\n", "", ""));
  EXPECT_TRUE(started_.empty());
}

TEST_F(BatchPipelineTest, APauseHoldsAWaitingConfinedScriptBack) {
  for (const char* key : {"a", "{a}1"}) Add({key}, kIfOneSlot);
  writes_are_paused_ = true;
  Answer(":1\r\n");
  EXPECT_TRUE(started_.empty());
  writes_are_paused_ = false;
  std::exchange(after_pause_, nullptr)();
  EXPECT_THAT(RunningKeys(), ElementsAre("{a}1"));
}

TEST_F(BatchPipelineTest, AScriptThatMayTouchAnyKeyRunsAlone) {
  Add({"a"}, kIfOneSlot);
  Add({"b"});
  Add({"c"}, kIfOneSlot);
  for (int i = 0; i < 3; ++i) EXPECT_EQ(Answer(":1\r\n"), 1u);
  EXPECT_TRUE(pipeline_->empty());
}

TEST_F(BatchPipelineTest, TheRestOfAGroupThatEndedEarlyRunsNext) {
  StartGroupOfThree();
  EXPECT_EQ(Answer("*1\r\n:1\r\n"), 3u);
  EXPECT_EQ(Answer("*2\r\n:2\r\n:3\r\n"), 2u);
  EXPECT_THAT(replies_, ElementsAre(":1\r\n", ":2\r\n", ":3\r\n"));
}

TEST_F(BatchPipelineTest, AGroupThatMayHaveRunNeverRunsAgain) {
  StartGroupOfThree();
  started_.at(0).batch.failure->may_be_applied = true;
  Answer("-UNKNOWN x\r\n");
  EXPECT_THAT(replies_, ElementsAre("-UNKNOWN x\r\n", "-UNKNOWN x\r\n", "-UNKNOWN x\r\n"));
  EXPECT_TRUE(started_.empty());
}

TEST_F(BatchPipelineTest, AfterARefusalEachScriptGetsItsOwnReply) {
  StartGroupOfThree();
  EXPECT_EQ(Answer("-NOREPLICAS x\r\n"), 3u);
  for (const char* reply : {":1\r\n", "-NOREPLICAS x\r\n", ":3\r\n"}) EXPECT_EQ(Answer(reply), 1u);
  EXPECT_THAT(replies_, ElementsAre(":1\r\n", "-NOREPLICAS x\r\n", ":3\r\n"));
}

TEST_F(BatchPipelineTest, AKilledScriptDoesNotStartAgain) {
  StartGroupOfThree();
  started_.at(0).batch.failure->killed = 1;
  for (const char* reply : {"-ERR killed\r\n", ":1\r\n", ":3\r\n"}) Answer(reply);
  EXPECT_THAT(replies_, ElementsAre(":1\r\n", "-ERR killed\r\n", ":3\r\n"));
}

TEST_F(BatchPipelineTest, QueuedScriptsWaitForTheEndOfAPause) {
  for (int i = 0; i < 3; ++i) Add({"a"});
  writes_are_paused_ = true;
  Answer(":1\r\n");
  EXPECT_TRUE(started_.empty());
  writes_are_paused_ = false;
  std::exchange(after_pause_, nullptr)();
  EXPECT_EQ(Answer("*2\r\n:2\r\n:3\r\n"), 2u);
}

TEST_F(BatchPipelineTest, TransactionsShareABatchThatCannotEndEarly) {
  for (const auto& keys : std::vector<std::vector<std::string>>{{"a"}, {"a", "{a}1"}, {"a"}, {"b"}})
    AddTransaction(keys);
  Add({"b"});
  EXPECT_TRUE(started_.at(0).batch.is_exec);
  Answer("*1\r\n:1\r\n");
  EXPECT_FALSE(started_.at(0).batch.is_pipeline);
  EXPECT_EQ(Answer("*3\r\n:2\r\n-ERR 3\r\n:4\r\n"), 3u);
  EXPECT_THAT(replies_, ElementsAre("*1\r\n:1\r\n", "*2\r\n:2\r\n-ERR 3\r\n", "*1\r\n:4\r\n"));
  EXPECT_EQ(Answer("*1\r\n:5\r\n"), 1u);
  EXPECT_FALSE(started_.at(0).batch.is_exec);
}

TEST_F(BatchPipelineTest, AfterARefusalEachTransactionRunsWhole) {
  for (int i = 0; i < 3; ++i) AddTransaction({"a", "b"});
  Answer("*2\r\n:1\r\n:1\r\n");
  EXPECT_EQ(Answer("-NOREPLICAS x\r\n"), 4u);
  for (int i = 0; i < 2; ++i) EXPECT_EQ(Answer("-NOREPLICAS x\r\n"), 2u);
  EXPECT_TRUE(pipeline_->empty());
}

TEST_F(BatchPipelineTest, OnlyTransactionsThatWriteWaitForAPause) {
  AddTransaction({"a"});
  AddTransaction({"b"}, "GET");
  AddTransaction({"c"});
  writes_are_paused_ = true;
  for (int i = 0; i < 2; ++i) Answer("*1\r\n:1\r\n");
  EXPECT_TRUE(started_.empty());
  EXPECT_FALSE(pipeline_->empty());
}

TEST_F(BatchPipelineTest, TransactionsAndScriptsAreCheckedAgainAfterAPause) {
  for (const char* key : {"a", "a", "{a}refused", "a"}) AddTransaction({key});
  Add({"refused"});
  writes_are_paused_ = true;
  Answer("*1\r\n:1\r\n");
  writes_are_paused_ = false;
  std::exchange(after_pause_, nullptr)();
  for (const char* reply : {"*1\r\n:2\r\n", "*1\r\n:3\r\n"}) EXPECT_EQ(Answer(reply), 1u);
  EXPECT_THAT(replies_, ElementsAre("*1\r\n:1\r\n", "*1\r\n:2\r\n", "-EXECABORT x\r\n", "*1\r\n:3\r\n",
                                    "-NOPERM x\r\n"));
}

TEST_F(BatchPipelineTest, ReadsWhoseRepliesAreTooLargeTogetherRunOneByOne) {
  for (int i = 0; i < 3; ++i) AddTransaction({"a"}, "GET");
  Answer("*1\r\n:1\r\n");
  started_.at(0).batch.failure->may_be_applied = true;
  EXPECT_EQ(Answer("-ERR too large\r\n"), 2u);
  for (int i = 0; i < 2; ++i) EXPECT_EQ(Answer("*1\r\n:1\r\n"), 1u);
  EXPECT_THAT(replies_, testing::Each("*1\r\n:1\r\n"));
}

TEST_F(BatchPipelineTest, ScriptsOfAClosedClientDoNotStart) {
  Add({"a"});
  Add({"a"});
  pipeline_->Abandon();
  Answer(":1\r\n");
  EXPECT_THAT(replies_, ElementsAre(":1\r\n", ""));
  EXPECT_TRUE(started_.empty());
}

}  // namespace
}  // namespace orrery::server
