"""A bank and a set of queues, each spread over many slots. Threads share a workload, each with its own client."""
import collections
import itertools

from adapter import CallError

# After these errors, nothing has changed.
REFUSALS = ("CLUSTERDOWN", "NOREPLICAS", "BUSY")
Transfer = collections.namedtuple("Transfer", "id source target amount")


class Bank:
    """A transfer changes two balances and writes its id to two journals, so that half a transfer leaves a trace."""
    ACCOUNTS, OPENING_BALANCE = 12, 100
    # Declares the accounts, but not their journals.
    SCRIPT = """
        if tonumber(redis.call('GET', KEYS[1])) < tonumber(ARGV[1]) then return false end
        local left = redis.call('DECRBY', KEYS[1], ARGV[1])
        redis.call('RPUSH', KEYS[1] .. ':debits', ARGV[2])
        redis.call('INCRBY', KEYS[2], ARGV[1])
        redis.call('RPUSH', KEYS[2] .. ':credits', ARGV[2])
        return left"""

    def __init__(self, client, prefix, isolated):
        self.isolated = isolated
        self.accounts = [f"{prefix}:account:{number}" for number in range(self.ACCOUNTS)]
        self.ids = itertools.count()
        self.outcomes = {}
        client.call("multi", [["SET", account, self.OPENING_BALANCE] for account in self.accounts])

    def step(self, client, random):
        transfer = Transfer(str(next(self.ids)), *random.sample(self.accounts, 2), random.randint(1, 40))
        send = random.choice([self.by_multi, self.by_watch, self.by_script])
        try:
            self.outcomes[transfer] = "acknowledged" if send(client, transfer) else "refused"
        except CallError as error:
            self.outcomes[transfer] = "refused" if str(error).startswith(REFUSALS) else "unknown"
            raise

    def by_multi(self, client, transfer):
        return client.call("multi", [
            ["DECRBY", transfer.source, transfer.amount], ["RPUSH", f"{transfer.source}:debits", transfer.id],
            ["INCRBY", transfer.target, transfer.amount], ["RPUSH", f"{transfer.target}:credits", transfer.id]])

    def by_watch(self, client, transfer):
        balance = int(client.call("watch", transfer.source))
        replies = self.by_multi(client, transfer)
        if replies and self.isolated:
            assert replies[0] == balance - transfer.amount, f"WATCH missed a change before {transfer}"
        return replies

    def by_script(self, client, transfer):
        left = client.call("command", ["EVAL", self.SCRIPT, 2, transfer.source, transfer.target, transfer.amount,
                                       transfer.id])
        assert left is None or left >= 0, f"{transfer} overdrew its account"
        return left is not None

    def audit(self, client):
        balances = [int(reply) for reply in client.call("multi", [["GET", account] for account in self.accounts])]
        assert sum(balances) == self.ACCOUNTS * self.OPENING_BALANCE, f"the sum has changed: {balances}"
        return dict(zip(self.accounts, balances))

    def verify(self, client):
        """Checks the final state, and returns a summary."""
        debits, credits = (count_elements(client, [f"{account}:{journal}" for account in self.accounts])
                           for journal in ("debits", "credits"))
        assert debits == credits, f"half applied: {(debits - credits) + (credits - debits)}"
        expected = dict.fromkeys(self.accounts, self.OPENING_BALANCE)
        for transfer, outcome in self.outcomes.items():
            times = debits[transfer.id]
            allowed = {"acknowledged": [1], "refused": [0], "unknown": [0, 1]}[outcome]
            assert times in allowed, f"{transfer} was {outcome}, but applied {times} times"
            expected[transfer.source] -= times * transfer.amount
            expected[transfer.target] += times * transfer.amount
        assert self.audit(client) == expected, "the balances do not match the journals"
        assert debits, "no transfer succeeded"
        counts = collections.Counter(self.outcomes.values())
        return "transfers: " + ", ".join(f"{count} {outcome}" for outcome, count in sorted(counts.items()))


class Queues:
    """Elements move between lists. A failure may duplicate one, but must not lose any."""
    QUEUES, LENGTH = 8, 20
    SCRIPT = """
        local element = redis.call('LPOP', KEYS[1])
        return element and redis.call('RPUSH', KEYS[2], element)"""

    def __init__(self, client, prefix, isolated):
        self.isolated = isolated
        self.queues = [f"{prefix}:queue:{number}" for number in range(self.QUEUES)]
        self.elements = [str(number) for number in range(self.QUEUES * self.LENGTH)]
        client.call("multi", [["RPUSH", queue, *self.elements[number::self.QUEUES]]
                              for number, queue in enumerate(self.queues)])

    def step(self, client, random):
        keys = random.sample(self.queues, 2)
        client.call("command", random.choice([["LMOVE", *keys, "LEFT", "RIGHT"],
                                              ["BLMOVE", *keys, "LEFT", "RIGHT", 0.01],
                                              ["EVAL", self.SCRIPT, 2, *keys]]))

    def audit(self, client):
        found = count_elements(client, self.queues)
        assert set(found) == set(self.elements), f"lost or invented: {set(self.elements) ^ set(found)}"
        duplicates = found.total() - len(found)
        assert not (self.isolated and duplicates), f"duplicates without a failure: {found.most_common(duplicates)}"
        return duplicates

    def verify(self, client):
        return f"duplicate elements: {self.audit(client)}"


def count_elements(client, lists):
    return collections.Counter(itertools.chain(*client.call("multi", [["LRANGE", key, 0, -1] for key in lists])))
