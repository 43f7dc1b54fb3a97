"""What locks, rate limiters, counters, job queues and chats promise, whichever framework implements them.

A round uses a new name through several adapters at once. It raises Violation for what must never happen, and Disturbed
for what only the death of a node can excuse.
"""
import collections
import concurrent.futures

from adapter import CallError
from cluster import expect_soon, wait_until


class Violation(Exception):
    pass


class Disturbed(Exception):
    pass


def require(condition, error):
    if not condition:
        raise error


def race(adapters, times, *words):
    """Makes the same call through all adapters at once. Returns the results and errors, adapter by adapter."""

    def attempt(adapter):
        try:
            return adapter.call(*words)
        except CallError as error:
            return error

    with concurrent.futures.ThreadPoolExecutor(len(adapters)) as pool:
        return sum(pool.map(lambda adapter: [attempt(adapter) for _ in range(times)], adapters), [])


def expect_winners(results, count):
    require(results.count(True) <= count, Violation(f"more than {count} succeeded: {results}"))
    require(results.count(True) == count and results.count(False) == len(results) - count, Disturbed(results))


class Contract:
    def finish(self, adapters):
        """Checks what must hold after the last round."""


class Lock(Contract):
    """acquire(name) succeeds for `holders` processes at a time. release(name) lets the next one in."""

    def __init__(self, holders=1):
        self.holders = holders

    def round(self, adapters, name):
        for _ in range(2):
            results = race(adapters, 1, "acquire", name)
            expect_winners(results, self.holders)
            for adapter, acquired in zip(adapters, results):
                if acquired:
                    adapter.call("release", name)


class Limiter(Contract):
    """hit(name, limit) succeeds `limit` times."""
    LIMIT = 5

    def round(self, adapters, name):
        expect_winners(race(adapters, 4, "hit", name, self.LIMIT), self.LIMIT)


class Counter(Contract):
    """increment(name) returns 1, 2, 3 and so on."""

    def round(self, adapters, name):
        results = race(adapters, 3, "increment", name)
        numbers = sorted(result for result in results if isinstance(result, int))
        require(len(set(numbers)) == len(numbers), Violation(f"an update was lost: {results}"))
        require(numbers == list(range(1, len(results) + 1)), Disturbed(results))


class Queue(Contract):
    """push(job, delayed) adds a job, and work() returns the jobs that have run since the last call. Each job runs once.
    A queue that `redelivers` also runs the jobs that were on their way to a worker when the node died."""
    WAIT_SECONDS = 15

    def __init__(self, redelivers):
        self.redelivers = redelivers
        self.pushed, self.runs = set(), collections.Counter()

    def round(self, adapters, name):
        jobs = [f"{name}-{number}" for number in range(2 * len(adapters))]
        for number, job in enumerate(jobs):
            adapters[number // 2].call("push", job, number == 0)
            self.pushed.add(job)
        wait_until(lambda: self.work(adapters, jobs), self.WAIT_SECONDS)
        require(all(self.runs[job] == 1 for job in jobs), Disturbed({job: self.runs[job] for job in jobs}))

    def work(self, adapters, jobs):
        """Returns whether all these jobs have run."""
        results = race(adapters, 2, "work")
        self.runs.update(job for result in results if isinstance(result, list) for job in result)
        require(all(isinstance(result, list) for result in results), Disturbed(results))
        return all(self.runs[job] for job in jobs)

    def finish(self, adapters):
        expect_soon(lambda: self.work(adapters, self.pushed if self.redelivers else []), "every job has run")
        print(f"# {len(self.pushed)} jobs: {len(self.pushed - set(self.runs))} did not run, "
              f"{self.runs.total() - len(self.runs)} ran again")


class RemoteCall(Contract):
    """shout(text) has any of the workers run a job, and waits for its result: the text in upper case."""

    def round(self, adapters, name):
        results = race(adapters, 2, "shout", name)
        require(all(result == name.upper() for result in results if isinstance(result, str)), Violation(results))
        require(set(results) == {name.upper()}, Disturbed(results))


class Broadcast(Contract):
    """say(texts) reaches every process, once and in order. heard() returns what has arrived since the last call."""
    WAIT_SECONDS = 15

    def __init__(self):
        self.heard = collections.defaultdict(list)

    def round(self, adapters, name):
        self.have_heard(adapters, [])  # waits until all have started
        for number, speaker in enumerate(adapters):
            texts = [f"{name}-{number}-{line}" for line in range(5)]
            speaker.call("say", texts)
            require(wait_until(lambda: self.have_heard(adapters, texts), self.WAIT_SECONDS), Disturbed(texts))
            for adapter in adapters:
                heard = [text for text in self.heard[adapter] if text in texts]
                require(heard == texts, Violation(f"out of order: {heard}"))

    def have_heard(self, adapters, texts):
        for adapter in adapters:
            heard = self.heard[adapter]
            heard += adapter.call("heard")
            require(len(set(heard)) == len(heard), Violation(f"a message came twice: {heard[-20:]}"))
        return all(set(texts) <= set(self.heard[adapter]) for adapter in adapters)


class Timers(Broadcast):
    """schedule(name) sets a timer, which every process hears once. Timers rely on the `expired` event."""

    def round(self, adapters, name):
        self.have_heard(adapters, [])  # waits until all have started
        timers = [f"{name}-{number}" for number in range(len(adapters))]
        for adapter, timer in zip(adapters, timers):
            adapter.call("schedule", timer)
        require(wait_until(lambda: self.have_heard(adapters, timers), self.WAIT_SECONDS), Disturbed(timers))
