#include "orrery/scripting/call_sites.h"

#include <algorithm>
#include <initializer_list>
#include <set>
#include <utility>

#include "scripting/shebang.h"
#include "scripting/tokens.h"

namespace orrery::scripting {
namespace {

bool IsOneOf(std::string_view token, std::initializer_list<std::string_view> words) {
  return std::ranges::contains(words, token);
}

// Works on tokens and knows no scopes, so it accepts each name that matters only in a few harmless places.
// A *key* is KEYS[i], or an *alias*: a name that is declared only as in `local key = KEYS[1]`.
class CallSiteFinder {
 public:
  explicit CallSiteFinder(std::string_view source) : tokens_(TokensOf(source)) {
    for (size_t at = 0; at < tokens_.size(); ++at) {
      if (DeclaresAlias(at)) aliases_.insert(At(at + 1));
    }
  }

  std::optional<std::vector<CallSite>> Find() && {
    for (size_t at = 0; at < tokens_.size();) {
      const size_t accepted = Accept(at);
      if (accepted == 0) return std::nullopt;
      at += accepted;
    }
    return std::move(sites_);
  }

 private:
  std::string_view At(size_t at) const { return at < tokens_.size() ? tokens_[at] : ""; }

  bool IsElementOfKeys(size_t at) const { return At(at) == "KEYS" && At(at + 1) == "[" && At(at + 3) == "]"; }

  // In tokens; 0 if no key begins here.
  size_t KeyLength(size_t at) const { return IsElementOfKeys(at) ? 4 : aliases_.count(At(at)); }

  bool DeclaresAlias(size_t at) const {
    // The first two can be strings without a declaration. The others must keep their meaning.
    if (IsOneOf(At(at + 1), {"self", "_VERSION", "KEYS", "redis", "server"})) return false;
    const std::string_view next = At(at + 7);
    const bool ends = next == ";" || (IsName(next) && !IsOneOf(next, {"and", "or"}));
    return At(at) == "local" && At(at + 2) == "=" && IsElementOfKeys(at + 3) && ends;
  }

  // Returns how many tokens are harmless, from this one on.
  size_t Accept(size_t at) {
    const std::string_view token = At(at);
    const std::string_view previous = at == 0 ? "" : At(at - 1);
    if (IsOneOf(previous, {".", ":"})) return 1;
    if (IsWayToOtherCode(token)) return 0;
    if (IsOneOf(token, {"redis", "server"})) return AcceptApi(at);
    if (DeclaresAlias(at)) return 7;
    if (token != "KEYS" && !aliases_.contains(token)) return 1;
    if (previous == "#") return 1;
    // After these, a key is read, and neither assigned nor declared.
    return IsOneOf(previous, {"=", "..", "{", "return"}) ? KeyLength(at) : 0;
  }

  size_t AcceptApi(size_t begin) {
    if (At(begin + 1) != ".") return 0;
    if (!IsOneOf(At(begin + 2), {"call", "pcall"})) return 3;
    const std::string_view name = At(begin + 4);
    const bool is_quoted = name.starts_with('"') || name.starts_with('\'');
    size_t at = begin + 5;
    if (At(begin + 3) != "(" || !is_quoted || !EndsArgument(at)) return 0;
    CallSite site{name.substr(1, name.size() - 2)};
    while (At(at) == "," && KeyLength(at + 1) > 0 && EndsArgument(at + 1 + KeyLength(at + 1))) {
      at += 1 + KeyLength(at + 1);
      ++site.leading_keys;
    }
    site.has_only_keys = At(at) == ")";
    sites_.push_back(site);
    return at - begin;
  }

  bool EndsArgument(size_t at) const { return IsOneOf(At(at), {",", ")"}); }

  const std::vector<std::string_view> tokens_;
  std::set<std::string_view> aliases_;
  std::vector<CallSite> sites_;
};

}  // namespace

std::optional<std::vector<CallSite>> FindCallSites(std::string_view source) {
  return CallSiteFinder(WithoutShebang(source)).Find();
}

}  // namespace orrery::scripting
