"""Random stream commands, and what must be hidden to compare their replies."""

# Times, and the shape of Redis's radix tree.
VOLATILE_FIELDS = {b"idle", b"seen-time", b"inactive", b"active-time", b"radix-tree-keys", b"radix-tree-nodes"}
EARLIEST_TIME_MS = 10**12
HOUR_MS = 3_600_000
IDS_PER_MS = 40


def without_times(reply):
    """For XINFO."""
    if not isinstance(reply, list):
        return None if isinstance(reply, int) and reply > EARLIEST_TIME_MS else reply
    return [None if isinstance(before, bytes) and before in VOLATILE_FIELDS else without_times(element)
            for before, element in zip([None, *reply], reply)]


def normalized(name, reply):
    if name == "XINFO":
        return without_times(reply)
    if name == "XPENDING" and isinstance(reply, list) and reply and isinstance(reply[0], list):
        return [[entry, consumer, idle_ms // HOUR_MS, deliveries] for entry, consumer, idle_ms, deliveries in reply]
    return reply


class StreamCommands:
    """A group of commands for a Generator. IDs never depend on the clock."""

    may_lower_last_id = True

    def __init__(self, generator):
        self.generator = generator
        self.added = 0

    def new_id(self):
        self.added += 1
        ms = self.added // IDS_PER_MS
        return self.generator.one([f"{ms}-*"] * 8 + [ms, f"{ms}-{self.generator.number(0, 9)}"])

    def old_id(self):
        g = self.generator
        return f"{max(0, self.added // IDS_PER_MS - g.number(0, 2))}{g.one(['', '-1', '-2', '-3'])}"

    def burst_id(self):
        """Returns an ID from before the current millisecond, up to a few hundred entries back."""
        g = self.generator
        return f"{max(0, self.added // IDS_PER_MS - g.number(1, 8))}-{g.number(0, IDS_PER_MS)}"

    def add(self, key, *options):
        self.added += 1
        return ["XADD", key, *options, f"{self.added // IDS_PER_MS}-*", "f", self.added]

    def burst(self):
        """Returns two lists of commands. The first makes a stream long. The second trims it, and uses what is left.

        With ~, Redis removes whole nodes. These match Orrery's steps only as long as the stream has never lost an entry
        except by trimming, and has never been emptied or restored. So only the keys of kind X, which no other command
        writes, are trimmed with ~ to any length.
        """
        g = self.generator
        regular = g.chance(0.5)
        key = g.own_key("X" if regular else "x")
        some = lambda low, high: range(g.number(low, high))
        deliver = lambda: ["XREADGROUP", "GROUP", "g", g.one(["ann", "bob"]), "COUNT", g.one([1, 30, 150]), "STREAMS", key, ">"]
        uses = [
            deliver, lambda: self.add(key),
            lambda: ["XREADGROUP", "GROUP", "g", "ann", "COUNT", 5, "STREAMS", key, g.one([0, self.burst_id()])],
            lambda: ["XREAD", "COUNT", 3, "STREAMS", key, g.one([0, self.burst_id()])],
            lambda: ["XREVRANGE", key, g.one(["+", self.burst_id()]), "-", *g.maybe([["COUNT", 3]])],
            lambda: ["XINFO", *g.one([["STREAM", key, "FULL"], ["GROUPS", key], ["CONSUMERS", key, "g"]])],
            lambda: ["XPENDING", key, "g"],
            lambda: ["XACK", key, "g", self.burst_id(), self.burst_id()],
            lambda: ["XCLAIM", key, "g", "bob", 0, self.burst_id(), self.burst_id(), *g.options("FORCE")],
            lambda: ["XAUTOCLAIM", key, "g", "bob", 0, g.one(["-", self.burst_id()]), "COUNT", g.one([2, 200])],
            lambda: ["XGROUP", "SETID", key, "g", g.one([0, self.burst_id()])],
        ]
        if not regular:
            uses += [lambda: ["XDEL", key, self.burst_id(), self.burst_id()], lambda: ["COPY", key, g.own_key("x"), "REPLACE"]]

        def trim():
            if not regular and g.chance(0.2):
                return [["XTRIM", key, "MAXLEN", *g.maybe(["~"]), 0]]
            strategy, threshold = g.one([["MAXLEN", g.number(1, 20)], ["MAXLEN", g.number(1, 250)], ["MINID", self.burst_id()]])
            rule = [strategy, *g.maybe(["="]), threshold]
            if regular and g.chance(0.7):
                rule = [strategy, "~", threshold, *g.maybe([["LIMIT", g.one([0, 100, g.number(100, 350)])]], 0.6)]
            # The new entry keeps MINID from emptying the stream.
            return [self.add(key, *rule)] if g.chance(0.3) else [self.add(key), ["XTRIM", key, *rule]]

        filling = [["XGROUP", "CREATE", key, "g", 0, "MKSTREAM"]] if g.chance(0.6) else []
        filling += [self.add(key) for _ in some(120, 450)]
        filling += [g.one([deliver, g.one(uses)])() for _ in some(0, 4)]
        trimming = []
        for _ in some(1, 3):
            if trimming and g.chance(0.3):
                trimming += [self.add(key) for _ in some(100, 200)]
            trimming += trim()
            checks = [["XLEN", key], ["XRANGE", key, "-", "+", *g.maybe([["COUNT", 3]])], ["XINFO", "STREAM", key], deliver()]
            trimming += g.random.sample(checks, g.number(0, len(checks))) + [g.one(uses)() for _ in some(0, 4)]
        return [[[str(word) for word in command] for command in part] for part in (filling, trimming)]

    def __call__(self):
        g, old = self.generator, self.old_id
        k = lambda: g.key("x")
        group, consumer = lambda: g.one(["g", "g", "other"]), lambda: g.one(["ann", "bob", ""])
        ids = lambda: [old() for _ in range(g.number(1, 5))]
        bound = lambda extreme: g.one([extreme, extreme, old(), "(" + old()])
        count = lambda: g.maybe([["COUNT", g.number(-1, 4)]], 0.6)
        exact_trim = lambda: g.one([["MAXLEN", *g.maybe(["="]), g.number(0, 60)], ["MINID", *g.maybe(["="]), old()]])
        # These remove all entries or none, or are refused, so Redis's nodes do not matter.
        other_trim = lambda: g.one([["MAXLEN", "~", g.one([0, 10**6]), *g.maybe([["LIMIT", g.one([0, -1, 10**6])]])],
                                    ["MINID", "~", g.one([0, 2**64 - 1]), *g.maybe([["LIMIT", 0]])],
                                    ["MAXLEN", g.number(0, 60), "LIMIT", 100]])
        trim = lambda: exact_trim() if g.chance(0.8) else other_trim()
        block = lambda: g.maybe([["BLOCK", g.one([1, 1, 1, -1])]], 0.1)
        idle = lambda: g.one([0, 0, HOUR_MS])
        position = lambda: [g.one(["$", 0, old()]), *g.maybe([["ENTRIESREAD", g.number(-2, 0)]], 0.2)]

        def streams(*special):
            keys = sorted({k() for _ in range(g.number(1, 2))})
            return ["STREAMS", *keys, *[g.one([*special, 0, old()]) for _ in keys]]

        return [
            (12, lambda: ["XADD", k(), *g.maybe(["NOMKSTREAM", trim()], 0.1), self.new_id(),
                          *[x for _ in range(g.number(1, 2)) for x in (g.one("ffg"), g.value())]]),
            (1, lambda: ["XLEN", k()]),
            (1, lambda: ["XRANGE", k(), bound("-"), bound("+"), *count()]),
            (1, lambda: ["XREVRANGE", k(), bound("+"), bound("-"), *count()]),
            (1, lambda: ["XDEL", k(), *ids()]),
            (0.5, lambda: ["XTRIM", k(), *trim()]),
            (0.5, lambda: ["XSETID", k(), old() if self.may_lower_last_id else self.added // IDS_PER_MS + 1,
                           *g.maybe([["ENTRIESADDED", self.added]])]),
            (1, lambda: ["XREAD", *count(), *block(), *streams("$")]),
            (5, lambda: ["XREADGROUP", "GROUP", group(), consumer(), *count(), *block(), *g.maybe(["NOACK"], 0.1),
                         *streams(*">>>>>")]),
            (2, lambda: ["XGROUP", "CREATE", k(), group(), *position(), *g.maybe(["MKSTREAM"])]),
            (0.5, lambda: ["XGROUP", "SETID", k(), group(), *position()]),
            (0.2, lambda: ["XGROUP", "DESTROY", k(), group()]),
            (1, lambda: ["XGROUP", g.one(["CREATECONSUMER", "DELCONSUMER"]), k(), group(), consumer()]),
            (2, lambda: ["XACK", k(), group(), *ids()]),
            (2, lambda: ["XPENDING", k(), group(), *g.maybe([[*g.maybe([["IDLE", idle()]]), bound("-"), bound("+"),
                                                              g.number(-1, 9), *g.maybe([consumer()])]], 0.6)]),
            (2, lambda: ["XCLAIM", k(), group(), consumer(), idle(), *ids(),
                         *g.options("FORCE", "JUSTID", ["IDLE", 2 * HOUR_MS], ["RETRYCOUNT", 7], ["LASTID", old()])]),
            (1, lambda: ["XAUTOCLAIM", k(), group(), consumer(), idle(), bound("-"), *count(), *g.options("JUSTID")]),
            (3, lambda: ["XINFO", *g.one([["STREAM", k()], ["STREAM", k(), "FULL", *count()], ["GROUPS", k()],
                                          ["CONSUMERS", k(), group()]])]),
        ]
