#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "orrery/base/codec.h"
#include "orrery/base/feature_level.h"
#include "orrery/base/node_id.h"
#include "orrery/ring/ring.h"

namespace orrery::membership {

/// Joining and leaving are explicit (Dynamo, section 4.8.1); being unreachable is not a state but an opinion.
enum class MemberState : uint8_t {
  kJoining = 1,  ///< known, but holds nothing yet
  kUp = 2,       ///< holds its share of the ring
  kLeaving = 3,  ///< gives its share away
  kRemoved = 4,  ///< gone for good; kept so that an old entry cannot bring it back
};

/// What all nodes know about a member. Only the member itself changes its entry, raising `version` each time.
/// The exception is an operator's removal of a dead member. Value type.
struct Member {
  NodeId id;
  std::string host;
  uint16_t client_port = 0;
  uint16_t peer_port = 0;
  uint32_t weight = 1;
  std::string zone;
  uint32_t token_seed = 0;  ///< see ring/token_seed.h
  MemberState state = MemberState::kUp;
  uint64_t incarnation = 0;
  uint64_t version = 0;
  bool has_data = false;       ///< holds rows: it cannot be merged into another cluster as if it were empty
  uint32_t feature_stamp = 1;  ///< the low bits of the incarnation that has set feature_level
  uint32_t feature_level = 1;
  /// The members at the time of the first write. Their ring gives the first owners of the placements
  /// (docs/internals/cluster.md). Set only by the node that had data first, and by newcomers that do not
  /// know its entry yet.
  std::vector<ring::RingMember> founders;

  /// Whether the member is to keep a share of the data.
  bool HasShare() const { return state == MemberState::kUp && weight > 0; }
  /// Call after setting the incarnation.
  void DeclareFeatures(uint32_t level) {
    feature_stamp = static_cast<uint32_t>(incarnation);
    feature_level = level;
  }
  /// A node downgraded to the first release keeps its stored level, but its stamp no longer matches.
  uint32_t RunningLevel() const {
    return feature_stamp == static_cast<uint32_t>(incarnation) ? feature_level : 1;
  }
  bool Supports(uint32_t level) const { return RunningLevel() >= level; }

  bool operator==(const Member&) const = default;
};

inline constexpr size_t kHostBytesMax = 255;
inline constexpr size_t kZoneBytesMax = 64;
/// All versions are less than this, so raising one cannot overflow.
inline constexpr uint64_t kVersionEnd = uint64_t{1} << 62;

/// Equal members have equal bytes. REQUIRES: host and zone within their limits.
void EncodeMember(const Member& member, Encoder* out);
/// Fails the decoder on anything that EncodeMember cannot have written.
Member DecodeMember(Decoder* in);

/// Whether `entry` replaces `known`, an entry of the same node. A removal beats any other state. Otherwise
/// the greater version wins, and then the greater bytes. Versions tie only after a removal by an operator or
/// after lost writes. This is a total order, so merging is commutative, associative and idempotent.
bool Supersedes(const Member& entry, const Member& known);

/// The entry that marks a member as removed by an operator.
Member RemovalOf(const Member& member);

/// node id -> entry, merged by Supersedes: a CRDT, so gossip may bring entries in any order, any number of
/// times. Value type.
class MembershipMap {
 public:
  /// Returns whether the map has changed.
  bool Merge(const Member& entry);
  const Member* Find(NodeId id) const;
  std::vector<Member> List() const;     ///< by id, removed ones included
  std::vector<Member> Present() const;  ///< by id, without the removed
  size_t size() const { return entries_.size(); }
  const std::map<NodeId, Member>& entries() const { return entries_; }
  /// The founders that the entries list, or null if none does. Equal maps give the same answer.
  const std::vector<ring::RingMember>* Founders() const;
  /// Equal for equal maps. Constant time.
  uint64_t Hash() const { return hash_; }

  void Encode(Encoder* out) const;
  /// Fails the decoder on malformed input.
  static MembershipMap Decode(Decoder* in);

 private:
  std::map<NodeId, Member> entries_;
  uint64_t hash_ = 0;  // sum of the entries' hashes
};

/// Hashes the encoded entry, to distinguish entries with the same version.
uint64_t HashOf(const Member& member);

}  // namespace orrery::membership
