#include "server/scripts/batch_pipeline.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>

namespace orrery::server {
namespace {

using testing::ElementsAre;
using Confined = PipelineMember::Confined;
using Kind = PipelineMember::Kind;
using enum PipelineMember::Confined;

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
    AddMember(Kind::kScript, {std::move(statement)}, confined);
  }
  void AddTransaction(const std::vector<std::string>& keys, std::string_view command = "INCR",
                      Confined confined = kNever) {
    std::vector<commands::Statement> statements;
    statements.reserve(keys.size());
    for (const std::string& key : keys)
      statements.push_back({.spec = commands::CommandTable::Get().Find(command),
                            .args = replication::Arguments{command, key}});
    AddMember(Kind::kExec, std::move(statements), confined);
  }
  void AddCommand(std::initializer_list<std::string_view> words, Kind kind = Kind::kCommand) {
    const replication::Arguments args(words);
    AddMember(kind, {{.spec = commands::CommandTable::Get().Find(args[0]), .args = args}}, kNever);
  }
  void AddMember(Kind kind, std::vector<commands::Statement> statements, Confined confined) {
    pipeline_->Add({kind, std::move(statements), confined, convoys_,
                    [this](std::string reply) { replies_.push_back(std::move(reply)); }},
                   {});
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
  bool convoys_ = false;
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
  void Run(const commands::CommandSpec& command, commands::Args args, const Caller& /*caller*/,
           Done done) override {
    started_.push_back({{}, std::move(done)});
    started_.back().batch.statements.push_back({.spec = &command, .args = replication::Arguments(args)});
  }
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

// Regression: the end of the pause found the pipeline freed.
TEST_F(BatchPipelineTest, AClientMayEndDuringAPause) {
  for (const char* key : {"a", "b", "{a}1"}) Add({key}, kIfOneSlot);
  writes_are_paused_ = true;
  AnswerOldest(":1\r\n");
  pipeline_->Abandon();
  Answer(":1\r\n");
  ASSERT_TRUE(pipeline_->empty());
  pipeline_.reset();
  std::exchange(after_pause_, nullptr)();
  EXPECT_TRUE(started_.empty());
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

constexpr const char* kUnknown = "-UNKNOWN x\r\n";

class ConvoyTest : public BatchPipelineTest {
 protected:
  /// A first transaction runs, so that the next members wait.
  ConvoyTest() {
    convoys_ = true;
    AddTransaction({"first"});
  }
  void EndFirst() {
    Answer("*1\r\n:0\r\n");
    replies_.clear();
  }
  size_t FailInDoubt(const std::string& reply_if_applied) {
    *started_.at(0).batch.failure = {
        .may_be_applied = true, .reply_if_applied = reply_if_applied, .killed = {}};
    return Answer(kUnknown);
  }
  size_t LeaveInDoubt(const std::string& reply_if_applied) {
    EndFirst();
    return FailInDoubt(reply_if_applied);
  }
  void AddTransactions(int count) {
    for (int i = 0; i < count; ++i) AddTransaction({std::to_string(i)});
  }
};

TEST_F(ConvoyTest, EachMemberGetsItsOwnReply) {
  AddCommand({"GET", "a"});
  AddTransaction({"b", "c"});
  AddCommand({"MSET", "d", "1", "e", "1"}, Kind::kTransaction);
  EndFirst();
  EXPECT_TRUE(started_.at(0).batch.gives_way);
  EXPECT_FALSE(started_.at(0).batch.is_pipeline);
  EXPECT_EQ(Answer("*4\r\n$-1\r\n:1\r\n-ERR x\r\n+OK\r\n"), 4u);
  EXPECT_THAT(replies_, ElementsAre("$-1\r\n", "*2\r\n:1\r\n-ERR x\r\n", "+OK\r\n"));
}

TEST_F(ConvoyTest, CommandsThatOverlapAnywayNeedNone) {
  for (const char* key : {"a", "b", "c", "d", "e"}) AddCommand({"SET", key, "1"});
  AddCommand({"LPUSH", "q", "a"}, Kind::kAddition);
  AddCommand({"GET", "a"});
  Add({"a"}, kIfOneSlot);
  EndFirst();
  for (const size_t at_once : {5, 2, 1}) {
    ASSERT_EQ(started_.size(), at_once);
    for (size_t i = 0; i < at_once; ++i) EXPECT_EQ(AnswerOldest(":1\r\n"), 1u);
  }
  EXPECT_TRUE(pipeline_->empty());
}

TEST_F(ConvoyTest, NeverHasBothScriptsAndExecs) {
  for (const char* key : {"a", "b"}) {
    Add({key}, kIfOneSlot);
    AddCommand({"GET", key});
  }
  AddTransaction({"c"});
  EndFirst();
  EXPECT_TRUE(started_.at(0).batch.is_pipeline);
  EXPECT_EQ(Answer("*1\r\n:1\r\n"), 4u);
  EXPECT_THAT(replies_, ElementsAre(":1\r\n"));
  EXPECT_EQ(Answer("$-1\r\n"), 1u);
}

TEST_F(ConvoyTest, RestsLongerAfterEachFailure) {
  AddTransactions(30);
  EndFirst();
  for (const int rest : {2, 8}) {
    EXPECT_GT(Answer("-TRYAGAIN x\r\n"), 1u);
    for (int i = 0; i < rest; ++i) EXPECT_EQ(Answer("*1\r\n:1\r\n"), 1u);
  }
  EXPECT_EQ(started_.at(0).batch.statements.size(), 20u);
  EXPECT_THAT(replies_, testing::Each("*1\r\n:1\r\n"));
}

TEST_F(ConvoyTest, InDoubtOnlyAHarmlessTailRunsAgain) {
  AddCommand({"SET", "a", "1"});
  AddCommand({"INCR", "b"});
  AddCommand({"GET", "c"});
  AddCommand({"MSET", "d", "1", "e", "1"}, Kind::kTransaction);
  AddCommand({"MSET", "e", "2", "f", "2"}, Kind::kTransaction);
  EXPECT_EQ(LeaveInDoubt("*5\r\n+OK\r\n:1\r\n:0\r\n+OK\r\n+OK\r\n"), 5u);
  for (const char* reply : {"$-1\r\n", "+OK\r\n", "-NOREPLICAS x\r\n"}) EXPECT_EQ(Answer(reply), 1u);
  EXPECT_THAT(replies_, ElementsAre(kUnknown, kUnknown, "$-1\r\n", "+OK\r\n", kUnknown));
}

TEST_F(ConvoyTest, InDoubtNoReadRunsAgainThatCouldSeeALaterWrite) {
  AddTransaction({"a", "b"}, "GET");
  AddCommand({"MSET", "b", "1", "c", "1"}, Kind::kTransaction);
  EXPECT_EQ(LeaveInDoubt("*3\r\n:1\r\n:2\r\n+OK\r\n"), 3u);
  Answer("+OK\r\n");
  EXPECT_THAT(replies_, ElementsAre("*2\r\n:1\r\n:2\r\n", "+OK\r\n"));
}

TEST_F(ConvoyTest, InDoubtAReadKeepsWhatItHasSeenUnlessItsConvoyWroteThat) {
  AddCommand({"GET", "a"});
  AddTransaction({"a", "b"});
  AddCommand({"GET", "b"});
  AddCommand({"GET", "c"});
  AddTransaction({"d"});
  LeaveInDoubt("*6\r\n:1\r\n:2\r\n:3\r\n:3\r\n:4\r\n:5\r\n");
  EXPECT_THAT(replies_, ElementsAre(":1\r\n", kUnknown, kUnknown, ":4\r\n", kUnknown));
}

TEST_F(ConvoyTest, InDoubtWithoutHoldsNoWriteRunsAgain) {
  for (int i = 0; i < 2; ++i) {
    AddTransaction({"{a}n"});
    AddCommand({"SET", "{a}k", "1"});
  }
  EXPECT_EQ(LeaveInDoubt(""), 4u);
  EXPECT_THAT(replies_, ElementsAre(kUnknown, kUnknown, kUnknown, kUnknown));
}

TEST_F(ConvoyTest, InDoubtWhatItHasLeftOutRunsAfterAll) {
  for (const char* key : {"a", "b"}) {
    Add({key}, kIfOneSlot);
    AddCommand({"INCR", key});
  }
  EXPECT_EQ(LeaveInDoubt("*1\r\n:1\r\n"), 4u);
  for (int i = 0; i < 3; ++i) Answer(":2\r\n");
  EXPECT_THAT(replies_, ElementsAre(kUnknown, ":2\r\n", ":2\r\n", ":2\r\n"));
}

TEST_F(ConvoyTest, ARefusalAfterAPauseDoesNotHideTheDoubt) {
  AddTransaction({"a", "b"});
  AddCommand({"MSET", "c", "1", "d", "refused"}, Kind::kTransaction);
  EndFirst();
  writes_are_paused_ = true;
  FailInDoubt("*3\r\n:1\r\n:1\r\n+OK\r\n");
  std::exchange(after_pause_, nullptr)();
  EXPECT_THAT(replies_, ElementsAre(kUnknown, kUnknown));
}

TEST(ConvoyPolicyTest, TakesCommandsOnlyWhileShortRunsAlternateWithTransactions) {
  ConvoyPolicy policy;
  const auto takes_after_run = [&](int commands) {
    for (int i = 0; i < commands; ++i) policy.OnPlainCommand();
    policy.OnTransaction(/*may_join_convoy=*/true);
    return policy.TakesCommands();
  };
  EXPECT_FALSE(takes_after_run(1));
  EXPECT_TRUE(takes_after_run(15));
  EXPECT_FALSE(takes_after_run(16));
  EXPECT_FALSE(takes_after_run(1));
  policy.OnTransaction(/*may_join_convoy=*/false);
  EXPECT_FALSE(takes_after_run(1));
  EXPECT_TRUE(takes_after_run(1));
  policy.OnWait();
  policy.OnArrival(/*is_first=*/true);
  EXPECT_TRUE(policy.TakesCommands());
  policy.OnArrival(/*is_first=*/true);
  EXPECT_FALSE(policy.TakesCommands());
}

}  // namespace
}  // namespace orrery::server
