#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "orrery/types/consumer_group.h"

namespace orrery::commands {

/// What happens when a command removes an entry that a consumer group still needs.
enum class ReferencePolicy : uint8_t {
  kKeep,    ///< KEEPREF: its ID stays pending
  kDelete,  ///< DELREF: it is no longer pending
  kAcked,   ///< ACKED: the entry stays until every group has delivered and acknowledged it
};

/// Returns false if the word names no policy, or if one is already set.
bool ParseReferencePolicy(std::string_view word, std::optional<ReferencePolicy>* policy);

/// Applies a policy to all groups of a stream. Lives on a command's stack; the stream must outlive it.
class StreamReferences {
 public:
  StreamReferences(types::StreamKey* stream, ReferencePolicy policy) : stream_(*stream), policy_(policy) {}

  /// Drops the references to the entry if the policy says so. Returns whether the entry may be removed.
  bool Release(types::StreamId id);
  /// Like StreamKey::Trim, but skips the entries that must stay. Only kKeep trims in whole nodes.
  uint64_t Trim(const types::TrimRule& rule);

 private:
  void OpenGroups();
  std::vector<types::StreamId> NextToTrim(types::StreamId after, const types::TrimRule& rule) const;

  types::StreamKey& stream_;
  const ReferencePolicy policy_;
  bool has_opened_groups_ = false;
  std::vector<types::ConsumerGroup> groups_;
  types::StreamId last_removable_ = types::StreamId::Max();
};

}  // namespace orrery::commands
