#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/base/packed_strings.h"
#include "orrery/base/status.h"
#include "orrery/resp/reply_writer.h"

// Runs Lua scripts and functions as Redis 7.0 does (docs/internals/features.md). The engine knows no
// commands: a script stops at each redis.call, and the caller resumes it with the reply.
//
// The message of each failed Result is a whole error line for the client, such as "ERR Missing library
// metadata".

namespace orrery::scripting {

struct RunState;

using Arguments = std::span<const std::string_view>;

/// Returns 40 hexadecimal digits in lower case.
std::string Sha1Hex(std::string_view bytes);

/// What a script declares in its shebang line, or a function when it registers. The caller enforces them.
struct Flags {
  bool declared = false;  ///< false only for a script without a shebang line
  bool no_writes = false;
  bool allow_oom = false;
  bool allow_stale = false;
  bool no_cluster = false;
  bool allow_cross_slot_keys = false;
};

/// The names of the flags that are set, in the order of FUNCTION LIST.
std::vector<std::string_view> FlagNames(const Flags& flags);

struct FunctionInfo {
  std::string name;
  bool has_description = false;
  std::string description;
  Flags flags;
};

struct LibraryInfo {
  std::string name;
  std::vector<FunctionInfo> functions;  ///< in the order of registration
};

/// What to run. The views must stay valid only during Engine::Start.
struct Program {
  std::string_view sha;       ///< Sha1Hex(source)
  std::string_view source;    ///< the script or library with its shebang line; read only if it is not cached
  std::string_view function;  ///< the name as the library registered it; empty for EVAL
};

enum class LogLevel : uint8_t { kDebug, kVerbose, kNotice, kWarning };
enum class Permission : uint8_t { kAllowed, kDenied, kUnknownCommand };

struct EngineOptions {
  /// For the Lua values of all scripts together, and again for those of all functions. 0: no limit.
  size_t memory_bytes_max = size_t{1} << 30;
  size_t reply_bytes_max = size_t{1} << 30;
  size_t scripts_max = 1000;  ///< compiled scripts; the engine drops the least recently used one
  size_t libraries_max = 4096;
  /// How many slices a library may use while it loads. It cannot pause then.
  int unpaused_slices_max = 500;
  uint64_t random_seed = 0;  ///< for math.random; give each engine a different one
  /// A monotonic clock that advances while a script runs. It ends a slice early if the script spends its time
  /// in library functions. Optional: without it, slices count only instructions.
  std::function<int64_t()> now_us;
  /// For redis.log. Optional.
  std::function<void(LogLevel, std::string_view message)> log;
};

struct EngineStats {
  size_t script_memory_bytes = 0;    ///< used_memory_vm_eval, used_memory_lua
  size_t function_memory_bytes = 0;  ///< used_memory_vm_functions
  size_t scripts = 0;
  size_t libraries = 0;
};

/// One execution of a program. Any number of runs may be suspended at once. Destroying a run abandons it: no
/// more of its code runs. A run is movable and must not outlive its engine.
class Run {
 public:
  enum class Step : uint8_t {
    kCall,    ///< execute call(), and resume with its reply in protocol()
    kPaused,  ///< the run has used a slice of about a millisecond; resume it later, without a reply
    kDone,    ///< send reply() to the client
  };

  /// An empty run, which can only be assigned to.
  Run() = default;
  explicit operator bool() const { return state_ != nullptr; }

  /// For redis.acl_check_cmd; called inside Resume. Without it, every command is allowed.
  void SetPermissionCheck(std::function<Permission(Arguments command)> check);
  /// Runs to the next step. reply: one complete reply after kCall, else empty. REQUIRES: not after kDone.
  [[nodiscard]] Step Resume(std::string reply = {});

  /// After kCall: the command's name and arguments, never empty. Valid until the next Resume.
  Arguments call() const;
  /// After kCall: owns that call, unless a copy of it is cheap.
  const SharedStringsPtr& shared_call() const;
  /// After kCall: true only if the script drops the reply, and expects no error.
  bool IgnoresReply() const;
  /// The protocol that the script has chosen with redis.setresp.
  resp::Protocol protocol() const;
  /// After kDone: one complete reply in the client's protocol. Valid as long as the run.
  std::string_view reply() const;
  std::string TakeReply();
  /// After kDone: whether reply() passes on the error of a call. Error statistics count such an error only
  /// once.
  bool repeats_call_error() const;
  /// Ends a suspended run with an error that the script cannot catch. reply() is then the line followed by
  /// " script: <sha>, on @user_script:N.", as after Redis's SCRIPT KILL. REQUIRES: not after kDone.
  void Abort(std::string_view error_line);

 private:
  friend class Engine;
  struct Release {
    void operator()(RunState* state) const;
  };
  std::unique_ptr<RunState, Release> state_;
};

/// Each event loop owns one engine. Only one thread at a time may use an engine and its runs. An engine takes
/// no Lua memory before its first script.
class Engine {
 public:
  explicit Engine(EngineOptions options = {});
  ~Engine();
  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;

  /// Compiles and caches a script. For a cached script, this is one lookup. sha: Sha1Hex(source).
  Result<Flags> CheckScript(std::string_view sha, std::string_view source);
  /// Loads and caches a library. The caller checks whether its names collide with those of other libraries.
  Result<LibraryInfo> InspectLibrary(std::string_view source);

  /// Whether Start, if called next, can do without the program's source.
  bool IsCached(const Program& program) const;
  /// Prepares a run. The first Resume begins it. If the program does not compile, that Resume returns kDone
  /// with the error. The keys and arguments must stay valid until a Resume returns kCall or kDone.
  Run Start(const Program& program, Arguments keys, Arguments args, resp::Protocol client_protocol);

  /// These empty a cache and free its memory. Suspended runs continue unharmed.
  void FlushScripts();
  void FlushLibraries();
  void ForgetLibrary(std::string_view sha);

  void set_memory_bytes_max(size_t bytes);
  EngineStats stats() const;

 private:
  struct Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace orrery::scripting
