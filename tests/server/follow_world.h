#pragma once

#include <map>
#include <random>
#include <set>

#include "commands/command_harness.h"
#include "commands/replay/replay_request.h"
#include "replication/unpack_request.h"
#include "server/follow/environment.h"

namespace orrery::server::follow {

using Words = std::vector<std::string>;

/// A master of Redis whose keys are short strings in databases 0 and 1.
class ModelSource {
 public:
  static inline const Words kKeys = {"a", "b", "c", "{a}2"};

  /// Adds the command to the stream, unless it fails.
  void Run(const Words& command) {
    if (command[0] == "SELECT") db_ = command[1];
    keys.Run("SELECT " + db_);
    if (!keys.RunArgs(std::vector<std::string_view>(command.begin(), command.end())).starts_with('-'))
      Emit(command);
  }
  void Emit(const Words& command) {
    resp::ReplyWriter writer(&stream);
    writer.Array(command.size());
    for (const std::string& word : command) writer.BulkString(word);
  }

  std::string FullResync(bool diskless) {
    const auto text = [](const std::string& bytes) {
      return std::string{static_cast<char>(0x40 | (bytes.size() >> 8)), static_cast<char>(bytes.size())} +
             bytes;
    };
    std::string file = "REDIS0009\xfa" + text("repl-stream-db") + text(db_);
    for (const auto& [name, value] : Contents(&keys))
      file += std::string{'\xfe', name.first, '\0'} + text(name.second) + text(value);
    file += "\xff" + std::string(8, '\0');
    const std::string mark(diskless ? 40 : 0, 'm');
    return "\n+FULLRESYNC " + id + " " + std::to_string(stream.size()) + "\r\n\n\n$" +
           (diskless ? "EOF:" + mark : std::to_string(file.size())) + "\r\n" + file + mark;
  }

  /// By database and key.
  static std::map<std::pair<char, std::string>, std::string> Contents(commands::CommandHarness* node) {
    std::map<std::pair<char, std::string>, std::string> contents;
    for (const char db : {'\1', '\0'}) {
      node->Run("SELECT " + std::to_string(db));
      for (const std::string& key : kKeys) {
        const std::string value = node->Run("GET " + key);
        if (value != "(nil)") contents[{db, key}] = value.substr(1, value.size() - 2);
      }
    }
    return contents;
  }

  commands::CommandHarness keys;
  std::string id = std::string(40, 'a');
  std::string stream;
  size_t backlog_start = 0;
  uint64_t acknowledged = 0;
  std::map<std::string, std::string> answers;  ///< replace the usual replies, by command

 private:
  std::string db_ = "0";
};

/// Runs each job at once, with the real commands and bookmarks. It has no rollback.
class ModelCluster final : private replication::Transactions, private replication::Attempt {
 public:
  commands::ReplayResult Run(const commands::ReplayJobPtr& job) {
    commands::ReplayResult result;
    commands::Replay(&dispatch_, {}, job, [&](const commands::ReplayResult& r) { result = r; });
    keys.Advance(std::exchange(pause_ms, 0));
    keys.Run("EXISTS a");  // runs the posted tasks
    return result;
  }

  commands::CommandHarness keys;
  uint64_t pause_ms = 0;  ///< passes between the start of the next job and its execution

 private:
  bool available() const override { return true; }
  void Run(const commands::SessionOptions&, FindGrouping, MakeBody make_body,
           replication::Callback done) override {
    done_ = std::move(done);
    body_ = make_body(this);
    body_->Start();
  }
  void Route(replication::PendingPtr pending) override {
    auto [request, done] = replication::Unpack(std::move(pending));
    if (!IsInternalRequest(commands::InternalRequest::kReplay, request))
      return keys.Submit(std::move(request), std::move(done));
    keys.Post([this, request = request, done = done] {
      replication::Response response;
      keys.SlotAt(request.slot).Run([&](storage::Transaction& transaction) {
        executor_.Execute(request, &transaction, &response.reply);
      });
      done(response);
    });
  }
  void SubmitLast(const std::function<void()>& submit) override { submit(); }
  void Commit(std::string reply) override { done_({replication::Outcome::kReply, std::move(reply)}); }
  void Abort(std::string reply) override { Commit(std::move(reply)); }
  void Restart() override { ADD_FAILURE() << "only scripts start again"; }
  void RefuseWaiters(std::string) override {}
  std::vector<SlotId> ChangedSlots() const override { return {}; }
  uint64_t instant_ms() const override { return 0; }

  commands::Executor executor_;
  commands::DispatchEnvironment dispatch_{*this, keys, 1, 0, this};
  std::shared_ptr<replication::TransactionBody> body_;
  replication::Callback done_;
};

/// A source and a cluster. The seed decides how bytes are split, and in which order jobs run.
class FollowWorld final : public Environment {
 public:
  explicit FollowWorld(uint64_t seed = 1) : random_(seed) {}

  uint64_t Below(uint64_t bound) { return random_() % bound; }
  /// Delivers a few bytes, or runs a job. Returns false if there is nothing to do.
  bool Step() { return Below(2) == 0 ? Deliver() || RunJob() : RunJob() || Deliver(); }
  bool Deliver() { return std::ranges::any_of(std::vector(wires_), &ModelWire::Deliver); }
  void BreakWires() {
    while (!wires_.empty()) wires_.back()->listener->OnBroken("cut");
  }

  uint64_t WallMs() const override { return now_us / 1000; }
  uint64_t MonotonicUs() const override { return now_us; }
  LinkSettings Settings() const override { return settings; }
  std::unique_ptr<Wire> Dial(const Address&, Wire::Listener* listener) override {
    return std::make_unique<ModelWire>(this, listener);
  }
  void Replay(commands::ReplayJobPtr job, commands::ReplayDone done) override {
    jobs_.emplace_back(std::move(job), std::move(done));
  }
  void RunOnNode(const replication::Arguments&, commands::ReplayDone done) override { Replay(nullptr, done); }
  bool AllMembersAreUp() const override { return all_are_up; }
  uint64_t NewSyncNumber() override { return ++syncs; }
  void Note(const std::string&) override {}
  void Warn(const std::string& line) override { warnings += line; }
  size_t open_wires() const { return wires_.size(); }

  LinkSettings settings;
  ModelSource source;
  ModelCluster cluster;
  uint64_t now_us = 10'000'000;
  uint64_t syncs = 0;
  bool all_are_up = true;
  bool loses_outcomes = false;
  std::string warnings;

 private:
  struct ModelWire final : Wire {
    ModelWire(FollowWorld* owner, Listener* to) : world(*owner), listener(to) {
      world.wires_.push_back(this);
    }
    ~ModelWire() override { std::erase(world.wires_, this); }

    void SetReading(bool is_on) override { is_reading = is_on; }
    void Send(const Words& command) override {
      ModelSource& master = world.source;
      if (master.answers.contains(command[0])) {
        output += master.answers[command[0]];
      } else if (command[0] == "PSYNC") {
        const bool continues = command[1] != "?" && std::stoul(command[2]) > master.backlog_start;
        output += continues ? "+CONTINUE " + master.id + "\r\n" : master.FullResync(world.Below(2) == 0);
        sent = continues ? std::stoul(command[2]) - 1 : master.stream.size();
      } else if (command.size() == 3 && command[1] == "ACK") {
        master.acknowledged = std::stoul(command[2]);
      } else if (command.size() == 3 && command[1] == "version") {
        output += "-ERR Unrecognized REPLCONF option: version\r\n";
      } else {
        output += "+OK\r\n";
      }
    }
    bool Deliver() {
      if (sent) output += world.source.stream.substr(std::exchange(*sent, world.source.stream.size()));
      if (!is_reading || output.empty()) return false;
      const std::string piece = output.substr(0, 1 + world.Below(world.Below(2) == 0 ? 10 : 300));
      output.erase(0, piece.size());
      listener->OnBytes(piece);
      return true;
    }

    FollowWorld& world;
    Listener* listener;
    std::string output;
    std::optional<size_t> sent;
    bool is_reading = true;
  };

  // A job whose outcome is lost runs never, or at any later time.
  bool RunJob() {
    if (jobs_.empty()) return false;
    std::swap(jobs_[Below(jobs_.size())], jobs_.back());
    const auto [job, done] = std::move(jobs_.back());
    jobs_.pop_back();
    const bool is_lost = loses_outcomes && Below(8) == 0;
    if (is_lost && Below(2) == 0) Replay(job, [](const commands::ReplayResult&) {});
    done(is_lost ? commands::ReplayResult{Verdict::kRetry}
         : job   ? cluster.Run(job)
                 : commands::ReplayResult());
    return true;
  }

  std::mt19937_64 random_;
  std::vector<ModelWire*> wires_;
  std::vector<std::pair<commands::ReplayJobPtr, commands::ReplayDone>> jobs_;
};

}  // namespace orrery::server::follow
