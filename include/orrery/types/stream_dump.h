#pragma once

#include "orrery/base/codec.h"
#include "orrery/types/rdb_value.h"
#include "orrery/types/stream_value.h"

namespace orrery::types {

// Redis's RDB encodings of a stream, without the type byte. Pure.

bool IsStreamForm(RdbForm form);
/// Writes RdbForm::kStream2, which Redis 7.0 and later can read.
void PutRdbStream(const StreamValue& stream, Encoder* out);
/// Bad input fails the decoder. Drops what Orrery does not track: idempotent producers and the times at which
/// consumers were active. REQUIRES: IsStreamForm(form).
StreamValue GetRdbStream(RdbForm form, Decoder* in);

/// The steps of GetRdbStream, after the number of nodes. Between them, the caller may take the entries away.
class RdbStreamDecoder {
 public:
  void ReadNode(Decoder* in, StreamValue* stream);
  /// Reads the state and the groups.
  void ReadTail(RdbForm form, Decoder* in, StreamValue* stream) const;

 private:
  GroupPosition ReadPosition(RdbForm form, const StreamState& state, Decoder* in) const;

  uint64_t length_ = 0;
  StreamId first_id_;
  StreamId last_id_;
};

}  // namespace orrery::types
