#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "orrery/base/codec.h"
#include "orrery/base/varint.h"

namespace orrery::storage::resident {

/// Replaces all but the ends of a value.
struct Patch {
  std::string_view middle;
  size_t kept_front = 0;
  size_t kept_back = 0;

  static Patch Read(Decoder* in) { return {in->GetBytes(), in->GetVarint(), in->GetVarint()}; }
  /// Returns the end of the bytes. REQUIRES: there is room for BytesMax().
  char* Write(char* out) const;
  size_t BytesMax() const { return middle.size() + 3 * kVarintBytesMax; }

  void ApplyTo(std::string* value) const;
};

/// Finds the patches that turn one value into another. It compares whole words, so a patch may be a few bytes
/// longer than it must be. Changes that are more than gap_min bytes apart get their own patches, unless the
/// bytes between them have moved.
class PatchFinder {
 public:
  PatchFinder(std::string_view before, std::string_view after, size_t gap_min);

  bool is_done() const { return is_done_; }
  /// There is at least one. REQUIRES: !is_done().
  Patch Next();

 private:
  size_t NextDifference(size_t from) const;

  const std::string_view before_;
  const std::string_view after_;
  const size_t gap_min_;
  size_t begin_;  ///< of the next patch
  size_t equal_back_ = 0;
  bool is_done_ = false;
};

/// An *edit* is a list of patches that applies only to the value for which it was made. Returns nullopt if it
/// would not be much smaller than `after`.
std::optional<std::string> EditBetween(std::string_view before, std::string_view after);
/// Returns nullopt if the edit is for another value, or does not decode.
std::optional<std::string> Edited(std::string_view before, std::string_view edit);

}  // namespace orrery::storage::resident
