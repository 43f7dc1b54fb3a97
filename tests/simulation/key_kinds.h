#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "orrery/runtime/random.h"

namespace orrery::simulation {

/// The input for choosing a client's next command.
struct Draw {
  runtime::Random& random;
  uint64_t number;   ///< grows with every command, to make values distinct
  uint64_t wall_ms;  ///< without clock skew
  /// The causal contexts of the key that clients have received, oldest first. For a stream: the IDs that
  /// consumers have received.
  const std::vector<std::string>& contexts;
  /// Returns a random key of the given kind, in any slot.
  std::function<std::string(char kind)> any_key;
  /// All keys of the run, by kind.
  const std::map<char, std::vector<std::string>>& keys;
};

using Command = std::vector<std::string>;

/// A workload: the commands that clients send to keys of one kind. The first letter of a key is its kind.
/// Checkers rely on the commands that each kind is limited to.
struct KeyKind {
  char letter;
  const char* what;
  Command (*choose)(const Draw& draw, const std::string& key);
};

/// Draws the next command for a key. The kinds are:
/// a: strings and counters mixed, also with commands on several slots
/// b: counters; only INCR and GET
/// c: siblings; writes use new, old and very old contexts
/// d: elements, each in a row of its own (the commands of SimExecutor)
/// e: keys that expire
/// f: keys that are moved and copied between slots
/// g: hashes, sometimes overwritten by a string
/// h: sorted sets, sometimes overwritten by a string; also combined across slots
/// i: large strings, changed in parts, moved and overwritten
/// j: HyperLogLogs; only added to, merged (also across slots) and counted
/// k: queues: lists with pushes, pops and blocked clients, also across slots; no other commands
/// l: lists, sometimes overwritten by a string; also moved across slots
/// m: sets, sometimes overwritten by a string; also combined and moved across slots
/// n, o, p, q: sets, hashes, lists of distinct values, and sorted sets with geo positions. Elements are only
/// added and removed by name, or all removed by DEL.
/// u: streams with one consumer group; see stream_check.h
/// v: streams that are also deleted, moved and rewound, and get explicit IDs
/// y: like u, but mostly written, and trimmed by many entries at once
/// r, s, t, w, x, z: see transactions/transaction_kinds.h
Command ChooseCommand(const Draw& draw, const std::string& key);

}  // namespace orrery::simulation
