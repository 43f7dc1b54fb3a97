#include "commands/table/command_families.h"
#include "commands/table/spec_builder.h"

namespace orrery::commands {
namespace {

constexpr CommandSpec kClusterSubcommands[] = {
    Command("countkeysinslot", 3, kStale, CountKeysInSlot)
        .Syntax("slot:i")
        .Docs("cluster", "3.0.0", "O(N) with N keys in the slot", "How many keys a slot holds"),
    Command("forget", 3, kAdmin | kStale | kNoAsyncLoading)
        .Syntax("node-id:s")
        .Docs("cluster", "3.0.0", "O(1)",
              "Removes a node that is dead, or has no share, from the cluster for good"),
    Command("getkeysinslot", 4, kStale, GetKeysInSlot)
        .Syntax("slot:i count:i")
        .Tips(kNondeterministic)
        .Docs("cluster", "3.0.0", "O(N) with N keys asked for", "Keys of a slot"),
    Command::Help().Docs("cluster", "5.0.0", "O(1)", "Lists the subcommands of CLUSTER"),
    Command("info", 2, kStale)
        .Tips(kNondeterministic)
        .Docs("cluster", "3.0.0", "O(1)", "The state of the cluster as this node sees it"),
    Command("keyslot", 3, kStale)
        .Syntax("key:s")
        .Docs("cluster", "3.0.0", "O(N) with N bytes of the key", "The slot of a key"),
    Command("links", 2, kStale)
        .Tips(kNondeterministic)
        .Docs("cluster", "7.0.0", "O(N) with N nodes", "The connections to other nodes"),
    Command("meet", -4, kAdmin | kStale | kNoAsyncLoading)
        .Syntax("ip port:i [cluster_bus_port:i]")
        .Docs("cluster", "3.0.0", "O(1)", "Makes this node and another one members of one cluster"),
    Command("myid", 2, kStale).Docs("cluster", "3.0.0", "O(1)", "This node's id"),
    Command("myshardid", 2, kStale)
        .Tips(kNondeterministic)
        .Docs("cluster", "7.2.0", "O(1)", "The id of this node's shard, which is the node's id"),
    Command("nodes", 2, kStale)
        .Tips(kNondeterministic)
        .Docs("cluster", "3.0.0", "O(N) with N nodes", "The members, one per line"),
    Command("reset", -2, kAdmin | kNoscript | kStale)
        .Syntax("[hard_soft=HARD|SOFT]")
        .Docs("cluster", "3.0.0", "O(1)", "Turns this node into a new, empty one, if that is safe"),
    Command("shards", 2, kAnytime)
        .Tips(kNondeterministic)
        .Docs("cluster", "7.0.0", "O(N) with N nodes",
              "Which slots each node coordinates, with addresses and health"),
    Command("slot-stats", -4, kAnytime)
        .Syntax("(filter=(slotsrange=SLOTSRANGE start-slot:i end-slot:i)|(orderby=ORDERBY metric [LIMIT "
                "limit:i] [order=ASC|DESC]))")
        .Tips("nondeterministic_output request_policy:all_shards")
        .Docs("cluster", "8.2.0", "O(N) with N slots", "Key counts of the slots that this node coordinates"),
    Command("slots", 2, kAnytime)
        .Tips(kNondeterministic)
        .Deprecated("7.0.0", "`CLUSTER SHARDS`")
        .Docs("cluster", "3.0.0", "O(N) with N nodes", "Which node coordinates which slots"),
};

constexpr CommandSpec kRingSubcommands[] = {
    Command("digest", -2, kAnytime)
        .Docs("dynamo", "7.0.0", "O(N) with N slots", "One digest over all rows of this node's slots"),
    Command::Help().Docs("dynamo", "7.0.0", "O(1)", "Lists the subcommands of RING"),
    Command("hints", -2, kAnytime)
        .Docs("dynamo", "7.0.0", "O(N) with N nodes", "The events kept here for homes that are away"),
    Command("leave", 2, kAdmin | kStale)
        .Docs("dynamo", "7.0.0", "O(1)", "Hands over what this node has and takes it out of the cluster"),
    Command("preflist", 3, kAnytime)
        .Syntax("key:s")
        .Docs("dynamo", "7.0.0", "O(N) with N nodes", "A key's preference list"),
    Command("replace", 3, kAdmin | kStale)
        .Syntax("node-id:s")
        .Docs("dynamo", "7.0.0", "O(1)", "Removes a dead node whose slots another one is to take"),
    Command("safetostop", -2, kAnytime)
        .Syntax("[ZONE]")
        .Tips(kNondeterministic)
        .Docs("dynamo", "7.0.0", "O(N) with N nodes",
              "Whether this node or its zone may stop now, or why not"),
    Command("slot", 3, kAnytime)
        .Syntax("slot:i")
        .Tips(kNondeterministic)
        .Docs("dynamo", "7.0.0", "O(N) with N homes", "Clock, digest, rows, homes and service of a slot"),
    Command("status", -2, kAnytime)
        .Docs("dynamo", "7.0.0", "O(N) with N nodes", "Members, quorums and what this node is doing"),
    Command("weight", 3, kAdmin | kStale)
        .Syntax("weight:i")
        .Docs("dynamo", "7.0.0", "O(1)", "This node's share of the data, relative to the others"),
    Command("zone", 3, kAdmin | kStale)
        .Syntax("zone:s")
        .Docs("dynamo", "7.0.0", "O(1)", "This node's failure zone"),
};

}  // namespace

std::span<const CommandSpec> ClusterCommands() {
  static constexpr CommandSpec kSpecs[] = {
      Command("asking", 1, kFast)
          .Handling(kNeedsClusterSupport)
          .Categories("connection")
          .Docs("cluster", "3.0.0", "O(1)",
                "Accepted for clients that move slots; there is nothing to ask for here"),
      Container("cluster", "cluster", "3.0.0", "Commands about the cluster", kClusterSubcommands)
          .Handling(kNeedsClusterSupport),
      Command("readonly", 1, kAnytime | kFast)
          .Handling(kNeedsClusterSupport)
          .Categories("connection")
          .Docs("cluster", "3.0.0", "O(1)",
                "Accepted for clients that read from replicas; every node reads with a quorum"),
      Command("readwrite", 1, kAnytime | kFast)
          .Handling(kNeedsClusterSupport)
          .Categories("connection")
          .Docs("cluster", "3.0.0", "O(1)", "Undoes READONLY"),
      Container("ring", "dynamo", "7.0.0", "Commands about the ring, for operators", kRingSubcommands),
  };
  return kSpecs;
}

}  // namespace orrery::commands
