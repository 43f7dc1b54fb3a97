#!/usr/bin/python3
"""Runs the Python programs of the manual against three real nodes.

All Python blocks of a page form one program. A line with print() ends in a comment that says what it prints.
"""
import re
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "compat/frame"))
import cluster  # noqa: E402

PAGES = ["docs/use/getting-started.md", "docs/use/conflicts.md"]
PYTHON_BLOCK = re.compile(r"^```python\n(.*?)^```", re.MULTILINE | re.DOTALL)
PRINTED = re.compile(r"^print\(.*\)  # (.*)$", re.MULTILINE)
QUICKSTART_PORT = re.compile(r"\b700([1-3])\b")


def works(page: str, ports: list[int]) -> bool:
    program = "\n".join(PYTHON_BLOCK.findall((ROOT / page).read_text(encoding="utf-8")))
    promised = PRINTED.findall(program)
    program = QUICKSTART_PORT.sub(lambda port: str(ports[int(port[1]) - 1]), program)
    run = subprocess.run([sys.executable, "-c", program], stdout=subprocess.PIPE, text=True, check=False)
    printed = run.stdout.splitlines()
    print(f"{page}: exit status {run.returncode}\n  promised: {promised}\n  printed:  {printed}")
    return run.returncode == 0 and bool(promised) and printed == promised


def main() -> int:
    with cluster.running(nodes=3) as nodes:
        results = [works(page, nodes.ports) for page in PAGES]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
