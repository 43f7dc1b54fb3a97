#pragma once

#include "orrery/base/codec.h"
#include "orrery/types/dump_budget.h"
#include "orrery/types/rdb_value.h"
#include "orrery/types/stream_value.h"

namespace orrery::types {

// Redis's RDB encodings of a stream, without the type byte. Pure.

bool IsStreamForm(RdbForm form);
/// Writes RdbForm::kStream2, which Redis 7.0 and later can read.
void PutRdbStream(const StreamValue& stream, const AfterElement& after_element, Encoder* out);
/// Bad input fails the decoder, and so do entries that would be lost. Drops what Orrery does not track:
/// idempotent producers and the times at which consumers were active. REQUIRES: IsStreamForm(form).
StreamValue GetRdbStream(RdbForm form, DumpBudget* budget, Decoder* in);

/// The steps of GetRdbStream, after the number of nodes.
class RdbStreamDecoder {
 public:
  /// What Redis loads although no command makes it.
  struct Flaws {
    bool wrong_order = false;     ///< the entries get sorted
    bool wrong_counters = false;  ///< the entries win
    bool lost_entries = false;    ///< their IDs are 0-0, repeat, or belong among those taken away
  };

  explicit RdbStreamDecoder(DumpBudget* budget) : budget_(budget) {}

  void ReadNode(Decoder* in, StreamValue* stream);
  /// Takes the lower half of the entries away. The others stay, because later nodes may belong among them.
  std::vector<StreamEntry> TakeEntries(StreamValue* stream);
  /// Reads the state and the groups, and sorts the entries that are left.
  void ReadTail(RdbForm form, Decoder* in, StreamValue* stream);

  const Flaws& flaws() const { return flaws_; }

 private:
  void Sort(std::vector<StreamEntry>* entries);
  StreamState ReadState(RdbForm form, Decoder* in);
  GroupPosition ReadPosition(RdbForm form, const StreamState& state, Decoder* in) const;

  DumpBudget* budget_;
  uint64_t length_ = 0;
  StreamId first_id_;  ///< the lowest
  StreamId last_id_;   ///< the highest
  StreamId taken_id_;  ///< the highest that was taken away
  Flaws flaws_;
};

}  // namespace orrery::types
