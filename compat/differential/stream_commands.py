"""Random stream commands, and what must be hidden to compare their replies."""

# Times, and the shape of Redis's radix tree.
VOLATILE_FIELDS = {b"idle", b"seen-time", b"radix-tree-keys", b"radix-tree-nodes"}
EARLIEST_TIME_MS = 10**12
HOUR_MS = 3_600_000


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

    def __init__(self, generator):
        self.generator = generator
        self.added = 0

    def new_id(self):
        self.added += 1
        ms = self.added // 40
        return self.generator.one([f"{ms}-*"] * 8 + [ms, f"{ms}-{self.generator.number(0, 9)}"])

    def old_id(self):
        g = self.generator
        return f"{max(0, self.added // 40 - g.number(0, 2))}{g.one(['', '-1', '-2', '-3'])}"

    def __call__(self):
        g, old = self.generator, self.old_id
        k = lambda: g.key("x")
        group, consumer = lambda: g.one(["g", "g", "other"]), lambda: g.one(["ann", "bob", ""])
        ids = lambda: [old() for _ in range(g.number(1, 5))]
        bound = lambda extreme: g.one([extreme, extreme, old(), "(" + old()])
        count = lambda: g.maybe([["COUNT", g.number(-1, 4)]], 0.6)
        trim = lambda: g.one([["MAXLEN", *g.maybe(["="]), g.number(0, 60)], ["MINID", old()]])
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
            (0.5, lambda: ["XSETID", k(), old(), *g.maybe([["ENTRIESADDED", self.added]])]),
            (1, lambda: ["XREAD", *count(), *streams("$")]),
            (5, lambda: ["XREADGROUP", "GROUP", group(), consumer(), *count(), *g.maybe(["NOACK"], 0.1), *streams(*">>>>>")]),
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
