#include "orrery/acl/passwords.h"

#include <openssl/crypto.h>
#include <openssl/rand.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <span>

#include "orrery/base/text.h"

namespace orrery::acl {
namespace {

constexpr std::string_view kHexDigits = "0123456789abcdef";
constexpr size_t kHashDigits = size_t{2} * SHA256_DIGEST_LENGTH;

std::string HexOf(std::span<const unsigned char> bytes) {
  std::string hex;
  for (const unsigned char byte : bytes) hex.append({kHexDigits[byte >> 4], kHexDigits[byte & 15]});
  return hex;
}

std::string HashOf(std::string_view password) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  SHA256(reinterpret_cast<const unsigned char*>(password.data()), password.size(), digest.data());
  return HexOf(digest);
}

}  // namespace

Passwords Passwords::Only(std::string_view password) {
  Passwords only;
  only.accepts_any_ = password.empty();
  if (!password.empty()) only.hashes_ = {HashOf(password)};
  return only;
}

bool Passwords::IsSecret(std::string_view rule) {
  return rule.substr(0, 1).find_first_of("><#!") == 0;
}

bool Passwords::IsRule(std::string_view rule) {
  return IsSecret(rule) || LowerCase(rule) == "nopass" || LowerCase(rule) == "resetpass";
}

Status Passwords::Apply(std::string_view rule) {
  if (!IsSecret(rule)) {
    accepts_any_ = LowerCase(rule) == "nopass";
    hashes_.clear();
    return Status::Ok();
  }
  const bool is_plain = rule[0] == '>' || rule[0] == '<';
  const std::string hash = is_plain ? HashOf(rule.substr(1)) : std::string(rule.substr(1));
  if (hash.size() != kHashDigits || hash.find_first_not_of(kHexDigits) != std::string::npos) {
    return Status::Invalid(
        "The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters");
  }
  if (rule[0] == '<' || rule[0] == '!') {
    if (std::erase(hashes_, hash) > 0) return Status::Ok();
    return Status::Invalid("The password you are trying to remove from the user does not exist");
  }
  accepts_any_ = false;
  if (!std::ranges::contains(hashes_, hash)) hashes_.push_back(hash);
  return Status::Ok();
}

void Passwords::Intersect(const Passwords& other) {
  if (other.accepts_any_) return;
  if (accepts_any_) *this = other;
  std::erase_if(hashes_, [&](const std::string& own) { return !std::ranges::contains(other.hashes_, own); });
}

bool Passwords::Accepts(std::string_view password) const {
  if (accepts_any_) return true;
  const std::string hash = HashOf(password);
  return std::ranges::any_of(hashes_, [&](const std::string& own) {
    return CRYPTO_memcmp(own.data(), hash.data(), kHashDigits) == 0;
  });
}

Result<std::string> GeneratePassword(size_t digits) {
  std::vector<unsigned char> bytes((digits + 1) / 2);
  if (RAND_bytes(bytes.data(), static_cast<int>(bytes.size())) != 1)
    return Status::IoError("the system provides no random numbers");
  return HexOf(bytes).substr(0, digits);
}

}  // namespace orrery::acl
