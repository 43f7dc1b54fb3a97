#pragma once

#include <algorithm>
#include <bit>
#include <string>
#include <utility>

#include "orrery/base/long_insert.h"
#include "scripting/interpreter.h"

namespace orrery::scripting {

/// A string that a library function builds. It ends the script instead of growing beyond the memory limit.
/// Any call may pause, so a text that is appended must not be garbage to Lua.
class Output {
 public:
  explicit Output(lua_State* lua) : lua_(lua), all_bytes_(Interpreter::Of(lua).buffer_bytes()) {}
  ~Output() { all_bytes_ -= counted_; }
  Output(const Output&) = delete;
  Output& operator=(const Output&) = delete;

  size_t size() const { return bytes_.size(); }
  void Append(std::string_view bytes) {
    CheckRoom(bytes.size());
    if (bytes.size() > Interpreter::kPieceBytes) return AppendLong(bytes);
    bytes_.append(bytes);
  }
  void Append(char byte) {
    CheckRoom(1);
    bytes_.push_back(byte);
  }
  /// Bytes beyond the eighth are zero.
  void AppendUnsigned(uint64_t value, size_t width, bool big_endian) {
    for (size_t i = 0; i < width; ++i) {
      const size_t place = big_endian ? width - 1 - i : i;
      Append(static_cast<char>(place < 8 ? value >> (8 * place) : 0));
    }
  }
  /// Like scripting::ChargeValue. It also counts the bytes since the last call.
  void ChargeValue() { scripting::ChargeValue(lua_, size() - std::exchange(charged_, size())); }
  void Push() const {
    Interpreter& interpreter = Interpreter::Of(lua_);
    if (!interpreter.PushInPieces(lua_, bytes_)) interpreter.RaiseIfEnded(lua_);
  }

 private:
  void CheckRoom(size_t more) {
    if (size() + more > bytes_.capacity()) Grow(more);
  }
  void Grow(size_t more) {
    all_bytes_ += size() + more - counted_;
    counted_ = size() + more;
    Interpreter::Of(lua_).CheckBuffer(lua_, all_bytes_);
    if (size() + more <= Interpreter::kPieceBytes) return;
    ReserveInPieces(&bytes_, std::max(2 * bytes_.capacity(), size() + more),
                    [this](size_t bytes) { scripting::ChargeValue(lua_, bytes); });
  }
  void AppendLong(std::string_view text) {
    Interpreter& interpreter = Interpreter::Of(lua_);
    if (!interpreter.AppendInPieces(text, &bytes_)) interpreter.RaiseIfEnded(lua_);
    charged_ += text.size();
  }

  lua_State* lua_;
  size_t& all_bytes_;
  size_t counted_ = 0;  ///< our part of these
  size_t charged_ = 0;
  std::string bytes_;
};

/// The reverse of Output::AppendUnsigned.
inline uint64_t ReadUnsigned(std::string_view bytes, bool big_endian) {
  uint64_t value = 0;
  for (size_t i = 0; i < bytes.size(); ++i) {
    value = value << 8 | static_cast<uint8_t>(bytes[big_endian ? i : bytes.size() - 1 - i]);
  }
  return value;
}

inline int64_t ReadSigned(std::string_view bytes, bool big_endian) {
  const size_t unused = bytes.empty() || bytes.size() >= 8 ? 0 : 64 - 8 * bytes.size();
  return static_cast<int64_t>(ReadUnsigned(bytes, big_endian) << unused) >> unused;
}

/// Pushes a float or a double, depending on the number of bytes.
inline void PushFloat(lua_State* lua, std::string_view bytes, bool big_endian) {
  const uint64_t bits = ReadUnsigned(bytes, big_endian);
  lua_pushnumber(lua, bytes.size() == 4 ? std::bit_cast<float>(static_cast<uint32_t>(bits))
                                        : std::bit_cast<double>(bits));
}

}  // namespace orrery::scripting
