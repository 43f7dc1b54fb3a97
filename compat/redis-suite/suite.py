"""Redis's test suite: the list of excluded tests, running a unit, and reading its results."""
import os
import re
import shutil
import subprocess

COLOUR = re.compile(r"\x1b\[[0-9;]*m")
LINE = re.compile(r"^\[(ok|err|skip|ignore|exception|timeout)\]: ?(.*)$", re.IGNORECASE)
DONE = re.compile(r"^\[\d+/\d+ done\]")
ELAPSED = re.compile(r" \(\d+ ms\)$")
# The suite's tags for features that a server may not support.
TAGS = "-needs:repl -needs:save -large-memory"
# These units expect Redis 7.0's encodings for small lists, which 7.2 calls listpacks.
WITH_OLD_ENCODINGS = {"unit/type/list", "unit/sort", "unit/keyspace"}
SILENT_SECONDS = 600  # a test that takes longer fails, and with it its unit


class DenyList:
    """Reads a file in this form:

        = word: the reason
        unit/type/list | the name of a test, or / and a regular expression for names, or * for the whole unit

    Each test belongs to the last reason above it. A test with ! before its name still runs, because later tests need
    what it does before it fails."""

    def __init__(self, path):
        self.reasons = {}  # word -> text
        self.units = {}  # unit -> word, for whole units
        self.entries = {}  # unit -> [(pattern, word)]
        word = None
        with open(path) as file:
            for number, line in enumerate(file, 1):
                line = line.strip()
                if not line or line.startswith("#"):
                    continue
                if line.startswith("= "):
                    word, _, text = line[2:].partition(": ")
                    self.reasons[word] = text
                    continue
                unit, separator, pattern = (part.strip() for part in line.partition(" | "))
                if not separator or word is None:
                    raise ValueError(f"{path}:{number}: {line}")
                if pattern == "*":
                    self.units[unit] = word
                else:
                    self.entries.setdefault(unit, []).append((pattern, word))

    def patterns(self, unit):
        return [pattern for pattern, _ in self.entries.get(unit, [])]

    def word_for(self, unit, test):
        for pattern, word in self.entries.get(unit, []):
            if matches(pattern, test):
                return word
        return None

    def unused(self, unit, skipped):
        """Returns the entries that excluded no test. They must be removed from the file."""
        return [pattern for pattern in self.patterns(unit) if not any(matches(pattern, test) for test in skipped)]


def matches(pattern, test):
    pattern = pattern.removeprefix("!")
    if pattern.startswith("/"):
        return re.search(pattern[1:], test) is not None
    return pattern == test


class UnitResult:
    """The results of one unit, read from its output."""

    def __init__(self):
        self.passed = []
        self.failures = []  # (name, output)
        self.denied = []  # names
        self.ignored = []  # excluded by the suite's tags
        self._open = None

    def read(self, line):
        line = COLOUR.sub("", line.rstrip("\n"))
        found = LINE.match(line)
        if line.strip() == "The End" or DONE.match(line):
            self.close()  # later lines repeat the failures
        if not found:
            if self._open is not None:
                self._open.append(line)
            return
        self.close()
        status, text = found.group(1).lower(), found.group(2)
        if status == "ok":
            self.passed.append(ELAPSED.sub("", text))
        elif status == "skip":
            self.denied.append(text)
        elif status == "ignore":
            self.ignored.append(text)
        else:
            self._open = [text]

    def close(self):
        if self._open is not None:
            name, inside, _ = self._open[0].partition(" in tests/")
            if not inside:
                name = "between the tests: " + name
            self.failures.append((name, "\n".join(self._open)))
            self._open = None

    def to_json(self):
        return {"passed": len(self.passed), "failed": [name for name, _ in self.failures], "denied": len(self.denied),
                "ignored": len(self.ignored)}


def run_unit(source, unit, port, patterns, log_path, control_port):
    """Runs one unit on the server at this port. The suite's processes communicate at `control_port` or up to 32 ports
    higher."""
    return run(source, unit, ["--host", "127.0.0.1", "--port", str(port)], patterns, log_path, control_port)


def run_unit_with_own_servers(source, unit, program, patterns, log_path, control_port):
    """Runs one unit that starts its own servers: `program` in place of redis-server, on ports above `control_port`."""
    for name, target in (("redis-server", program), ("redis-cli", shutil.which("redis-cli"))):
        path = os.path.join(source, "src", name)
        if os.path.lexists(path):
            os.remove(path)
        os.symlink(target, path)
    where = ["--clients", "1", "--portcount", "100"]
    if unit == "unit/tls":
        subprocess.run(["bash", "utils/gen-test-certs.sh"], cwd=source, check=True, capture_output=True)
        where.append("--tls")
    return run(source, unit, where, patterns, log_path, control_port)


def run(source, unit, where, patterns, log_path, control_port):
    skip = log_path + ".skip"
    with open(skip, "w") as file:
        file.write("\n".join(pattern for pattern in patterns if not pattern.startswith("!")))
    words = ["tclsh", "tests/test_helper.tcl", *where, "--single", unit, "--durable", "--tags", TAGS, "--skipfile", skip,
             "--baseport", str(control_port + 32), "--timeout", str(SILENT_SECONDS)]
    if unit in WITH_OLD_ENCODINGS:
        words.append("--ignore-encoding")
    result = UnitResult()
    with open(log_path, "w", buffering=1) as log:
        log.write(" ".join(words) + "\n")
        child = subprocess.Popen(words, cwd=source, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                 stdin=subprocess.DEVNULL, text=True, errors="replace")
        for line in child.stdout:
            log.write(line)
            result.read(line)
        result.close()
        if child.wait() != 0 and not result.failures:
            result.failures.append(("the test suite itself", f"exited with status {child.returncode}"))
    result.denied += [name for name, _ in result.failures if "!" + name in patterns]
    result.failures = [(name, text) for name, text in result.failures if "!" + name not in patterns]
    return result
