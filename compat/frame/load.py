"""Keeps clients busy while a test injects faults."""
import concurrent.futures

from processes import expect_soon


class Load:
    """Repeats each step in its own thread until the with block ends. A step returns whether it succeeded. If it raises
    an exception, so does the block."""

    def __init__(self, steps):
        self.stopped = False
        self.successes = [0] * len(steps)
        self.pool = concurrent.futures.ThreadPoolExecutor(len(steps))
        self.threads = [self.pool.submit(self._repeat, index, step) for index, step in enumerate(steps)]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stopped = True
        self.pool.shutdown()
        for thread in self.threads:
            thread.result()

    def _repeat(self, index, step):
        while not self.stopped:
            self.successes[index] += step()

    def advance(self, count, indexes=None):
        """Waits until each of these steps (by default, all) has succeeded `count` more times."""
        goals = {index: self.successes[index] + count for index in indexes or range(len(self.threads))}

        def reached():
            for thread in self.threads:
                if thread.done():
                    thread.result()
            return all(self.successes[index] >= goal for index, goal in goals.items())

        expect_soon(reached, "the clients make progress", seconds=120)
