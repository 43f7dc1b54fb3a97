#!/usr/bin/python3
"""Compares COMMAND INFO and COMMAND DOCS of a node (the first in COMPAT_PORTS) with those of redis-server.

There is one test for each command and subcommand that redis-server has in the groups that Orrery supports. The node
must have it with the same arity, flags, keys, categories, tips, arguments and deprecation, unless docs/use/differences.md
lists it as missing. Texts, notes, and the `since` and `history` of arguments are not compared.
"""
import os
import sys

import redis

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../frame"))
from redis_server import RedisServer  # noqa: E402

GROUPS = {"string", "bitmap", "generic", "hash", "list", "set", "sorted-set", "hyperloglog", "geo", "connection", "server", "cluster",
          "transactions", "scripting", "stream", "pubsub"}
FIELDS = ["name", "arity", "flags", "first key", "last key", "step", "categories", "tips", "key specifications"]
ABSENT = {"pfselftest", "swapdb", "failover",
          "module|load", "module|loadex", "module|unload"}
# manual slot transfer, and the roles and epochs of Redis
ABSENT |= {"cluster|" + name for name in (
    "addslots", "addslotsrange", "delslots", "delslotsrange", "flushslots", "setslot", "replicate", "replicas", "slaves", "failover",
    "bumpepoch", "set-config-epoch", "count-failure-reports", "saveconfig", "reset", "forget")}
# what later versions of Redis have added
NEWER_TOKENS = {"IFEQ", "IFNE", "IFDEQ", "IFDNE", "NOVALUES", "WITHSCORE", "CLAIM"}
NEWER_ARITY = {"zrank": -3, "zrevrank": -3}
# Flags and tips that Redis 7.2 has added (+) or removed (-).
TO_ALL_NODES = ["+request_policy:all_nodes", "+response_policy:all_succeeded"]
CHANGED_WORDS = {
    "flags": {**dict.fromkeys(["blmove", "blpop", "brpop", "brpoplpush", "bzpopmax", "bzpopmin", "wait"], ["-noscript"]),
              **dict.fromkeys(["cluster|shards", "cluster|slots"], ["+loading"]),
              "migrate": ["+noscript", "+no_multi"]},  # only here
    "tips": {**dict.fromkeys(["acl|deluser", "acl|save", "acl|setuser", "client|setname", "config|resetstat",
                              "config|rewrite"], TO_ALL_NODES),
             **dict.fromkeys(["randomkey", "scan"], ["+response_policy:special"]),
             "latency|reset": ["-response_policy:all_succeeded", "+response_policy:agg_sum"],
             "msetnx": ["-request_policy:multi_shard", "-response_policy:agg_min"]}}
# These follow Redis 7.2, which describes them differently.
NEWER_ARGUMENTS = {"command|getkeys", "command|getkeysandflags", "migrate"}
# REPLICAOF NO ONE FORCE
OWN_ARITY = {"replicaof": -3, "slaveof": -3}


def ask(connection, *args):
    connection.send_command(*args)
    return connection.read_response()


def mapping(flat):
    return dict(zip(flat[0::2], flat[1::2]))


def documentation(connection):
    """Returns the documentation by full name, with subcommands as separate entries."""
    docs = {name: mapping(fields) for name, fields in mapping(ask(connection, "COMMAND", "DOCS")).items()}
    for fields in list(docs.values()):
        docs.update({name: mapping(sub) for name, sub in mapping(fields.get("subcommands", [])).items()})
    return docs


def without_notes(spec):
    fields = mapping(spec)
    fields.pop("notes", None)
    return fields


def information(connection, name):
    info = ask(connection, "COMMAND", "INFO", name)[0]
    facts = dict(zip(FIELDS, info))
    for field in ("flags", "categories", "tips"):
        facts[field] = sorted(set(facts[field]))
    facts["key specifications"] = [without_notes(spec) for spec in info[8]]
    return facts


def arguments(tree):
    """Returns the arguments without their texts: the names of pure tokens, and versions."""
    result = []
    for flat in tree or []:
        fields = mapping(flat)
        if fields.get("token") in NEWER_TOKENS:
            continue
        for text in ("since", "deprecated_since", "display_text"):
            fields.pop(text, None)
        if fields["type"] == "pure-token":
            fields.pop("name")
        fields["arguments"] = arguments(fields.get("arguments"))
        result.append(fields)
    return result


def differences(name, theirs, ours, their_docs, our_docs):
    their, our = information(theirs, name), information(ours, name)
    their["arity"] = (NEWER_ARITY | OWN_ARITY).get(name, their["arity"])
    for field, changes in CHANGED_WORDS.items():
        added, removed = ({word[1:] for word in changes.get(name, []) if word[0] == sign} for sign in "+-")
        their[field] = sorted((set(their[field]) | added) - removed)
    found = [(field, their[field], our[field]) for field in FIELDS if their[field] != our[field]]
    for field in ("since", "group", "doc_flags", "deprecated_since", "replaced_by"):
        if their_docs.get(field) != our_docs.get(field):
            found.append((field, their_docs.get(field), our_docs.get(field)))
    their_arguments, our_arguments = (arguments(docs.get("arguments")) for docs in (their_docs, our_docs))
    if their_arguments != our_arguments and name not in NEWER_ARGUMENTS:
        found.append(("arguments", their_arguments, our_arguments))
    return found


def compare(theirs, ours):
    their_docs, our_docs = documentation(theirs), documentation(ours)
    number = failed = 0
    for name in sorted(name for name, docs in their_docs.items() if docs["group"] in GROUPS):
        number += 1
        if name not in our_docs or name.split("|")[0] in ABSENT:
            absent = name in ABSENT or name.split("|")[0] in ABSENT
            print(f"ok {number} - {name} # SKIP missing on purpose" if absent else f"not ok {number} - {name} exists")
            failed += not absent
            continue
        found = differences(name, theirs, ours, their_docs[name], our_docs[name])
        for field, their, our in found:
            print(f"# {name}, {field}\n#   redis: {their}\n#   orrery: {our}")
        print(f"{'not ' if found else ''}ok {number} - {name}")
        failed += bool(found)
    print(f"1..{number}")
    return 1 if failed else 0


def main():
    with RedisServer(port=0) as server:
        theirs = redis.connection.UnixDomainSocketConnection(path=server.address, decode_responses=True)
        port = int(os.environ["COMPAT_PORTS"].split()[0])
        ours = redis.connection.Connection(host="127.0.0.1", port=port, decode_responses=True)
        for connection in (theirs, ours):
            connection.connect()
        return compare(theirs, ours)


if __name__ == "__main__":
    sys.exit(main())
