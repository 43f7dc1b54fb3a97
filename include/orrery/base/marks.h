#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

namespace orrery {

/// A coverage mark: counts how often a rare code path runs. The simulation prints the marks that its seeds
/// never hit. To mark a path, write ORRERY_MARK("hint after gap") in it. Without ORRERY_MARKS, marks
/// compile to nothing.
class Mark {
 public:
  explicit Mark(const char* name);
  /// Any thread. Hits at the same moment may count as one.
  void Hit() { hits_.store(hits() + 1, std::memory_order_relaxed); }
  uint64_t hits() const { return hits_.load(std::memory_order_relaxed); }

  /// The number of hits of every mark in the program. For single-threaded tests.
  static std::map<std::string, uint64_t> All();
  static void ResetAll();

 private:
  const char* name_;
  std::atomic<uint64_t> hits_ = 0;
};

/// ORRERY_MUTATION("name") is the condition of a deliberate bug that the simulation's checkers must catch. It
/// is true only in builds with ORRERY_MUTATIONS, after EnableMutation("name") or with
/// ORRERY_SIMULATION_MUTATION=name in the environment. In production builds it is the constant false.
#ifdef ORRERY_MUTATIONS
bool MutationEnabled(const char* name);
void EnableMutation(const std::string& name);
#define ORRERY_MUTATION(name) (::orrery::MutationEnabled(name))
#else
#define ORRERY_MUTATION(name) (false)
#endif

}  // namespace orrery

#ifdef ORRERY_MARKS
namespace orrery {

/// A mark's name as a template argument. Each name gets a static Mark, so that marks exist from the start of
/// the program, even if they are never hit.
template <size_t kBytes>
struct MarkName {
  constexpr MarkName(const char (&name)[kBytes]) {  // NOLINT(google-explicit-constructor)
    for (size_t i = 0; i < kBytes; ++i) text[i] = name[i];
  }
  char text[kBytes] = {};
};

template <MarkName kName>
struct AnnouncedMark {
  static inline Mark mark{kName.text};
};

}  // namespace orrery

#define ORRERY_MARK(name) (::orrery::AnnouncedMark<name>::mark.Hit())
#else
#define ORRERY_MARK(name) \
  do {                    \
  } while (false)
#endif
