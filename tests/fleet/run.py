#!/usr/bin/env python3
"""Runs the setup and the queries of docs/fleet.md on exports of the samples, and compares the answers with that page.

    tests/fleet/run.py KRAFTLENS [duckdb|pyspark] [EXPORTS]

KRAFTLENS_REWRITE=1 updates the page. With EXPORTS, they are copied under other names until there are that many,
and the queries are timed in place of being compared.
"""

import datetime
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PAGE = ROOT / "docs/fleet.md"
QUERY = re.compile(r"```sql\n(.*?)```\n```text\n(.*?)```", re.S)
SAMPLES = [
    ("shop", "demo", ["--at", "2026-12-07T15:00:00Z"]),
    ("shop", "demo", []),
    ("legacy", "kafka-3.3.2-static", ["--at", "last-healthy"]),
    ("billing", "kafka-3.9.2-static", []),
    ("metrics", "kafka-4.3.1-dynamic", []),
    ("staging", "kafka-4.4.0-dynamic", []),
]


def export(kraftlens, count):
    for name, path, options in SAMPLES:
        command = [kraftlens, "export", ROOT / "sample-snapshots" / path, "--out", "fleet", "--cluster-name", name, *options]
        result = subprocess.run(command, capture_output=True, text=True)
        if result.returncode:
            sys.exit(result.stderr)
    # The name of a cluster is only in the path, so a copy is the same as an export under another name.
    for table in list(Path("fleet").iterdir()):
        originals = sorted(table.glob("*/*"))
        for index in range(len(SAMPLES), count):
            copy, original = divmod(index, len(SAMPLES))
            source = originals[original]
            shutil.copytree(source, table / f"{source.parent.name}-{copy}" / source.name)
    # An export that was killed before its last file must not show in any answer.
    subprocess.run([kraftlens, "export", "-q", ROOT / "sample-snapshots/demo", "--out", "fleet", "--cluster-name", "killed"], check=True)
    next(Path("fleet/clusters/cluster_id=killed").glob("*/data.parquet")).unlink()
    # The directory may be a mount point.
    Path("fleet/lost+found").mkdir()


def cell(value):
    if isinstance(value, datetime.datetime):
        return value.strftime("%Y-%m-%d %H:%M:%S")
    return "-" if value is None else str(value).lower() if isinstance(value, bool) else str(value)


def answer(result):
    rows = result.fetchall() if engine == "duckdb" else result.collect()
    if not rows:
        sys.exit("a query has no rows, so it proves nothing")
    rows = [result.columns] + [[cell(value) for value in row] for row in rows]
    widths = [max(map(len, column)) for column in zip(*rows)]
    return "".join("  ".join(map(str.ljust, row, widths)).rstrip() + "\n" for row in rows)


kraftlens = Path(sys.argv[1]).resolve()
engine = sys.argv[2] if len(sys.argv) > 2 else "duckdb"
count = int(sys.argv[3]) if len(sys.argv) > 3 else len(SAMPLES)
page = PAGE.read_text()
os.environ["TZ"] = "UTC"
time.tzset()

with tempfile.TemporaryDirectory() as directory:
    os.chdir(directory)
    export(kraftlens, count)
    started = time.monotonic()
    scope = {}
    exec(next(code for code in re.findall(r"```python\n(.*?)```", page, re.S) if engine in code), scope)
    connected = time.monotonic()
    updated, queries = QUERY.subn(lambda found: f"```sql\n{found[1]}```\n```text\n{answer(scope['sql'](found[1]))}```", page)
    print(f"{engine}, {count} exports: {connected - started:.1f} s to connect, {time.monotonic() - connected:.1f} s for {queries} queries")

assert queries == 10, queries
if os.environ.get("KRAFTLENS_REWRITE"):
    PAGE.write_text(updated)
elif count == len(SAMPLES) and updated != page:
    sys.exit("docs/fleet.md has other answers; KRAFTLENS_REWRITE=1 updates it:\n" + "\n".join(found[2] for found in QUERY.finditer(updated)))
