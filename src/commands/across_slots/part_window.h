#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace orrery::commands {

/// Decides when the parts of a command over several slots may leave, so that their replies together stay
/// within a limit (docs/internals/features.md). Pure.
///
/// The size of a reply is not known in advance. So each part gets a *share* of the limit, and leaves only if
/// the limit has room for that. A part that exceeds its share is sent again, and all shares grow.
class PartWindow {
 public:
  struct Part {
    uint32_t index = 0;
    uint32_t share = 0;  ///< for Request::reply_share
  };
  /// Only reads that nothing can overtake may be sent again. Other parts have no shares.
  enum class Repeats : uint8_t { kNever, kAllowed };

  PartWindow() = default;
  PartWindow(size_t parts, size_t bytes_max, Repeats repeats);

  /// Returns nullopt if no part is left, or if the next one must wait for a reply.
  std::optional<Part> TakeNext();
  /// Returns false if the reply is of no use, because the part will be sent again.
  bool OnReply(Part part, std::string_view reply);
  /// Drops the parts that have never left.
  void SkipRest() { next_ = parts_; }

  size_t in_flight() const { return in_flight_; }
  bool has_unsent() const { return next_ < parts_ || !again_.empty(); }
  bool has_shares() const { return share_ != 0; }
  size_t bytes() const { return bytes_; }
  /// Once this is true, parts with shares leave no more. So some have no reply.
  bool is_over_limit() const { return is_over_limit_; }

 private:
  /// This many parts always fit into the limit with their first shares.
  static constexpr size_t kPartsAtOnce = 1024;

  size_t room() const { return bytes_max_ - bytes_; }

  size_t parts_ = 0;
  size_t bytes_max_ = 0;
  size_t share_ = 0;
  size_t next_ = 0;  ///< the first part that has never left
  std::vector<uint32_t> again_;
  size_t in_flight_ = 0;
  size_t shares_in_flight_ = 0;
  size_t bytes_ = 0;  ///< of the replies within the limit
  bool is_over_limit_ = false;
};

}  // namespace orrery::commands
