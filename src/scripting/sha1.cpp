#include <openssl/evp.h>
#include <openssl/sha.h>

#include "orrery/scripting/engine.h"

namespace orrery::scripting {

std::string Sha1Hex(std::string_view bytes) {
  // Looking up the algorithm takes longer than hashing a short script.
  static const EVP_MD* const algorithm = EVP_MD_fetch(nullptr, "SHA1", nullptr);
  unsigned char digest[SHA_DIGEST_LENGTH];
  ORRERY_CHECK(EVP_Digest(bytes.data(), bytes.size(), digest, nullptr, algorithm, nullptr) == 1);
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string hex;
  hex.reserve(2 * sizeof(digest));
  for (const unsigned char byte : digest) {
    hex.push_back(kDigits[byte >> 4]);
    hex.push_back(kDigits[byte & 15]);
  }
  return hex;
}

}  // namespace orrery::scripting
