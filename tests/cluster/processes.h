#pragma once

#include <hiredis/hiredis.h>
#include <signal.h>
#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace orrery::cluster {

/// A connection that reconnects after a failure. For one thread.
class Client {
 public:
  explicit Client(int port) : Client("127.0.0.1", port) {}
  Client(std::string host, int port, int timeout_seconds = 10)
      : host_(std::move(host)), port_(port), timeout_seconds_(timeout_seconds) {}
  /// Returns the reply as text: status and bulk replies unchanged, integers in digits, errors with their
  /// leading "-", array elements joined by '|', nil as "(nil)". Returns "-NOCONNECTION" if the command was
  /// not sent, and "-CONNECTION" if no reply came.
  std::string Run(const std::vector<std::string>& args) { return Send(args) ? Receive() : "-NOCONNECTION"; }
  /// The two halves of Run(). Several commands can be sent before their replies are received.
  bool Send(const std::vector<std::string>& args);
  std::string Receive();
  bool connected() const { return context_ != nullptr; }

 private:
  struct Closer {
    void operator()(redisContext* context) const { redisFree(context); }
  };
  std::string host_;
  int port_;
  int timeout_seconds_ = 10;
  std::unique_ptr<redisContext, Closer> context_;
};

/// The value of a field in a text like that of INFO; empty if there is none.
std::string FieldOf(const std::string& info, const std::string& name);

/// Polls until the condition is true. Returns false after the timeout.
bool Eventually(const std::function<bool()>& condition, int seconds = 30);

/// The network of a cluster whose nodes do not all run on 127.0.0.1.
class Network {
 public:
  virtual ~Network() = default;
  virtual std::string HostOf(size_t node) const = 0;
  /// The steps of a node's start. LeaveHome(), called in the node's process, leaves the test's network. Then
  /// the test connects the process with Plug(). Finally MoveIn(), called in the node's process again, sets up
  /// its end.
  virtual void LeaveHome(size_t node) = 0;
  virtual void Plug(size_t node, pid_t process) = 0;
  virtual void MoveIn(size_t node) = 0;
};

/// The nodes of a cluster as child processes, each with its own directory and two or three loops. The
/// directories are deleted with this object unless the test has failed; then their path and the nodes' last
/// warnings are printed. Concurrent test runs use different ports. The environment variable ORRERY_SERVER
/// selects a server program other than this build's.
class Processes {
 public:
  /// The network must outlive this object.
  Processes(size_t nodes, std::vector<std::string> settings, Network* network = nullptr);
  struct How {
    Network* network = nullptr;
    std::function<void(Processes*)> prepare = {};  ///< called before any node starts
    size_t started = SIZE_MAX;  ///< how many nodes start at once; Start() starts the others
  };
  Processes(size_t nodes, std::vector<std::string> settings, const How& how);
  ~Processes();
  Processes(const Processes&) = delete;
  Processes& operator=(const Processes&) = delete;

  /// Whether all running nodes know each other and serve, on all loops.
  bool AllServe();
  bool WaitUntilServing() {
    return Eventually([this] { return AllServe(); });
  }
  /// Whether no ownership transfer is under way, and no node has rows of slots that it has given away.
  bool AllSettled();
  /// Whether the node has left the cluster or was removed from it, and no longer serves.
  bool HasLeft(size_t node) {
    return FieldOf(ClientOf(node, 2).Run({"INFO", "dynamo"}), "leaving") == "left";
  }
  void Start(size_t node);
  /// Takes effect at the node's next Start().
  void SetEnvironment(size_t node, const std::string& name, const std::string& value) {
    nodes_[node].environment[name] = value;
  }
  void ForgetEnvironment(size_t node) { nodes_[node].environment.clear(); }
  /// Settings for this node alone, from its next Start() on.
  void SetOwnSettings(size_t node, std::vector<std::string> settings) {
    nodes_[node].settings = std::move(settings);
  }
  /// Makes the wall clocks of all nodes adjustable, from their next Start() on. SetClockOffset() then takes
  /// effect at once. `preload` is the library that shifts them (skewed_clock.cpp).
  void MakeClocksSkewable(const std::string& preload);
  void SetClockOffset(size_t node, int64_t offset_ms);
  /// Keeps data and logs after this object is gone, as if the test had failed.
  void KeepData() { keep_data_ = true; }
  /// With SIGSTOP, returns when all threads of the process have stopped.
  void Kill(size_t node, int signal);
  /// Waits for the process to exit after a fatal signal. Returns its exit code, or -1 if the signal ended it.
  int Reap(size_t node);
  /// Kills the process with SIGKILL and waits for it to exit.
  void Crash(size_t node) {
    Kill(node, SIGKILL);
    Reap(node);
  }

  size_t size() const { return nodes_.size(); }
  std::set<size_t> running() const;
  int port(size_t node) const { return nodes_[node].port; }
  pid_t pid(size_t node) const { return nodes_[node].pid; }
  std::string host(size_t node) const { return network_ == nullptr ? "127.0.0.1" : network_->HostOf(node); }
  std::string address(size_t node) const { return host(node) + ":" + std::to_string(port(node)); }
  Client ClientOf(size_t node, int timeout_seconds = 10) const {
    return {host(node), port(node), timeout_seconds};
  }
  /// The directory with the node's rows, its log and its output.
  const std::string& dir(size_t node) const { return nodes_[node].dir; }
  /// Everything that the node has logged so far.
  std::string Log(size_t node) const;
  int64_t ResidentBytes(size_t node) const;
  /// The addresses of the key's homes, according to the first running node.
  std::vector<std::string> HomesOf(const std::string& key);
  /// Waits long for the reply, because a busy machine's disk can stop all nodes for many seconds.
  std::string Run(size_t node, const std::vector<std::string>& args) { return ClientOf(node, 30).Run(args); }
  /// Whether no node has hints, and the homes of each key's slot have equal digests.
  bool HaveConverged(const std::vector<std::string>& keys);

 private:
  struct Node {
    int port = 0;
    pid_t pid = 0;
    std::string dir;
    bool is_seed = false;
    std::map<std::string, std::string> environment;
    std::vector<std::string> settings;
  };
  void PrintComplaints(size_t node) const;
  bool HasAllLinks(size_t node);
  std::string ClockFile(size_t node) const;
  void AddSeeds(size_t node, std::vector<std::string>* args);

  Network* network_;
  std::vector<Node> nodes_;
  std::vector<std::string> settings_;
  std::string root_;
  std::string clock_preload_;
  bool keep_data_ = false;
};

}  // namespace orrery::cluster
