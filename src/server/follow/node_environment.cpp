#include "server/follow/node_environment.h"

#include <algorithm>
#include <array>

namespace orrery::server {
namespace {

class TcpWire final : public follow::Wire, private runtime::StreamHandler {
 public:
  TcpWire(const LoopParts& loop, const follow::Address& address, Listener* listener)
      : listener_(*listener), tcp_(loop.connect(address.host, address.port, *this)) {}

  void Send(const std::vector<std::string>& command) override {
    std::string bytes;
    resp::ReplyWriter writer(&bytes);
    writer.Array(command.size());
    for (const std::string& word : command) writer.BulkString(word);
    tcp_->Write(std::move(bytes));
  }

  void SetReading(bool is_on) override {
    if (std::exchange(is_reading_, is_on) != is_on) is_on ? tcp_->ResumeRead() : tcp_->PauseRead();
  }

 private:
  std::span<char> PrepareRead(size_t /*hint*/) override { return buffer_; }
  void OnRead(size_t n) override { listener_.OnBytes({buffer_.data(), n}); }
  void OnClosed(const Status& reason) override {
    listener_.OnBroken(reason.ok() ? "the source has closed the connection" : reason.message());
  }

  Listener& listener_;
  std::array<char, size_t{64} << 10> buffer_{};
  bool is_reading_ = true;
  std::unique_ptr<runtime::Stream> tcp_;
};

class NodeEnvironment final : public follow::Environment {
 public:
  NodeEnvironment(LoopContext* context, Following* following, const Following::Hooks* hooks)
      : context_(*context), following_(*following), hooks_(*hooks) {}

  uint64_t WallMs() const override { return context_.loop().WallMs(); }
  uint64_t MonotonicUs() const override { return context_.loop().MonotonicUs(); }
  void Note(const std::string& line) override { context_.log().Notice("{}", line); }
  void Warn(const std::string& line) override { context_.log().Warning("{}", line); }

  follow::LinkSettings Settings() const override {
    const Config& config = context_.config();
    follow::LinkSettings settings{{},
                                  context_.server().port,
                                  config.databases,
                                  following_.order().spares_own_writes,
                                  config.repl_timeout_s * 1'000'000};
    if (config.masterauth.empty()) return settings;
    settings.auth = {"AUTH", config.masterauth};
    if (!config.masteruser.empty()) settings.auth.insert(settings.auth.begin() + 1, config.masteruser);
    return settings;
  }

  std::unique_ptr<follow::Wire> Dial(const follow::Address& address,
                                     follow::Wire::Listener* listener) override {
    return std::make_unique<TcpWire>(context_.parts(), address, listener);
  }

  // Each job must see the bookmark of the one before it, however low the configured quorums are.
  void Replay(commands::ReplayJobPtr job, commands::ReplayDone done) override {
    const replication::ClusterViewPtr view = context_.node().View();
    const auto majority = static_cast<uint8_t>(view->Homes() / 2 + 1);
    commands::ReplayOptions options;
    if (view->R() < majority) options.read_quorum = majority;
    if (view->W() < majority) options.write_quorum = majority;
    if (job->kind == commands::ReplayJob::Kind::kCheck ||
        ((job->is_reset() || job->only_reads()) && AllMembersAreUp()))
      options.read_quorum = static_cast<uint8_t>(view->Homes());
    options.age_max_ms = context_.config().failure_detection_timeout_ms;
    context_.runner().Replay(std::move(job), options, std::move(done));
  }

  void RunOnNode(const replication::Arguments& command, commands::ReplayDone done) override {
    const auto args = commands::ViewsOf(command);
    const auto on_reply = [name = std::string(args[0]), finish = std::move(done)](const std::string& reply) {
      // FUNCTION DELETE may run twice.
      if (!reply.starts_with('-') || reply.starts_with("-ERR Library not found")) return finish({});
      finish({follow::Verdict::kFailed, name + " has failed: " + reply.substr(1, reply.find('\r') - 1)});
    };
    std::string error;
    const CommandEntry* entry = context_.commands().Find(args, &error);
    if (!error.empty()) return context_.loop().Post([on_reply, error] { on_reply("-" + error); });
    hooks_.run_on_node(*entry, args, on_reply);
  }

  // A node whose disk has failed is down to the others, but not in its own view.
  bool AllMembersAreUp() const override {
    if (context_.node().DiskSpace().state == replication::DiskState::kFailed) return false;
    const replication::ClusterViewPtr view = context_.node().View();
    return std::ranges::all_of(view->members, [&](const auto& member) { return view->IsAlive(member.id); });
  }

  uint64_t NewSyncNumber() override {
    return (WallMs() << 16) | (context_.node().View()->self.value & 0xffff);
  }

 private:
  LoopContext& context_;
  Following& following_;
  const Following::Hooks& hooks_;
};

}  // namespace

std::unique_ptr<follow::Environment> MakeFollowEnvironment(LoopContext* context, Following* following,
                                                           const Following::Hooks* hooks) {
  return std::make_unique<NodeEnvironment>(context, following, hooks);
}

}  // namespace orrery::server
