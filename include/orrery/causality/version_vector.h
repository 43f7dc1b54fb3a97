#pragma once

#include <algorithm>
#include <cstdint>

#include "orrery/base/inlined_vector.h"
#include "orrery/causality/dot.h"

namespace orrery::causality {

/// How two clocks relate (Dynamo, section 4.4).
enum class Causality { kEqual, kBefore, kAfter, kConcurrent };

/// Maps actors to counters. An actor without an entry has the counter 0. Entries are sorted by actor, so
/// equal vectors have equal bytes. A value type.
class VersionVector {
 public:
  struct Entry {
    Actor actor;
    uint64_t counter = 0;
    bool operator==(const Entry&) const = default;
  };
  /// Most rows and slots have one or two actors. Their entries are stored inline, without an allocation.
  using Entries = absl::InlinedVector<Entry, 2>;

  uint64_t Get(const Actor& actor) const {
    // A vector has only a few entries, so a linear search is faster than a binary one.
    for (const Entry& entry : entries_) {
      if (entry.actor == actor) return entry.counter;
    }
    return 0;
  }
  bool Covers(const Dot& dot) const { return Get(dot.actor) >= dot.counter; }
  /// Raises the actor's counter to at least this value.
  void Raise(const Actor& actor, uint64_t counter) {
    for (Entry& entry : entries_) {
      if (entry.actor != actor) continue;
      entry.counter = std::max(entry.counter, counter);
      return;
    }
    if (counter != 0) Insert(actor, counter);
  }
  void Raise(const Dot& dot) { Raise(dot.actor, dot.counter); }
  void Erase(const Actor& actor);
  /// Turns this vector into the smallest one that covers both.
  void Join(const VersionVector& other);
  /// Turns this vector into the greatest one that both cover.
  void Meet(const VersionVector& other);

  bool Descends(const VersionVector& other) const;
  Causality Compare(const VersionVector& other) const;

  bool empty() const { return entries_.empty(); }
  const Entries& entries() const { return entries_; }
  bool operator==(const VersionVector&) const = default;

  void Encode(Encoder* out) const;
  /// REQUIRES: room for EncodedBytesMax().
  void Encode(RawEncoder* out) const {
    out->PutVarint(entries_.size());
    for (const Entry& entry : entries_) causality::Encode(Dot{entry.actor, entry.counter}, out);
  }
  size_t EncodedBytesMax() const { return kVarintBytesMax + kDotBytesMax * entries_.size(); }
  /// Fails the decoder if entries are unsorted, repeated or zero.
  static VersionVector Decode(Decoder* in);

 private:
  void Insert(const Actor& actor, uint64_t counter);

  Entries entries_;
};

}  // namespace orrery::causality
