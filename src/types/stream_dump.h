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

}  // namespace orrery::types
