"""Times kraftlens on large clusters of many shapes, and prints the tables of the docs on speed.

Each result is a ratio of two measurements of the same run. The measurements go to stderr.
A missed goal is reported, but only a crash fails the run: times depend on what else is running.

  shape      at size 1
  week       36 brokers and 300 topics, with CI jobs, slow followers, a rolling restart and a crash
  isr        28,000 ISR changes in 11,000 batches
  partitions 200,000 partitions in 10,000 topics
  nodes      3 controllers and 30 brokers with 1,800 partition directories, and 17 hours of log
  archives   their metadata as tar.gz, tar.zst and zip, and a bundle of each node
  operator   the same log, in which up to 300 credentials are set again every two minutes
  acls       20,000 ACLs of 2,000 principals on 2,000 topics; the log replaces a tenth
  topics     20,000 topics with four configs; the log changes a tenth, and a broker crashes
  users      10,000 users with a credential, three quotas and an ACL; the log changes a tenth
  segments   1,000 segments and 20 snapshots
  churn      5,000 topics and users that come and go, 200 restarts and 200 elections
  outages    5,000 times, a partition falls below min.insync.replicas
  brokers    30 brokers with configs and 1,000 topics, in a rolling restart
  serverlog  a server log of 30 MB that ends in a fatal error

Another seed gives other names and sizes. It needs Linux, prlimit, setsid, tar, gzip, zstd and zip.
Size 10 writes about 6 GB.
"""

import argparse
import hashlib
import re
import shlex
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from itertools import product
from pathlib import Path
from statistics import median

from judges.offline.timing.cluster import FIRST_OFFSET, METADATA
from judges.offline.timing.measure import Cost, measure_browser, measure_command, measure_prompt
from judges.offline.timing.rows import WIDE, all_rows
from judges.offline.timing.shapes import Inputs
from judges.support import kraftlens

# A shorter time is mostly noise.
MIN_SECONDS_FOR_GROWTH = 0.1
MAX_GROWTH = 15
DOWN, END, ESCAPE = "\x1b[B", "\x1b[F", "\x1b"
BROWSER_KEYS = [
    *["2", DOWN, "3", DOWN, "/app-7", "\r", ESCAPE, "4", DOWN, "5", "6", DOWN],
    *[":", "app-17", ESCAPE, ":TOPIC", "\r", "1", "K", "K", "E", "D"],
    *["6", END, "\t", "\t", "/app-7", ESCAPE, ":USER", "\r"],
]
HISTORY_QUERIES = [
    "--where 'event = topic-deleted and topic !~ ci.*'",
    "--count-by event,topics --max durationMs",
    "--intervals --where 'interval = offline' --count-by topics --sum durationMs",
]
CHANGE_QUERIES = [
    "--changes --where 'field = isr and len(after) = 1'",
    "--changes --count-by record,topic",
]

# The rows whose costs are also printed as they are.
EXAMPLES = [
    ("week", "info KEPT", "a week of 36 brokers and 3,000 topics"),
    ("week", "history KEPT", ""),
    ("week", "cat KEPT broker:17", ""),
    ("nodes", "info KEPT", "a quiet week on one node"),
    ("nodes", "history KEPT", ""),
    ("operator", "history KEPT", "the same under an operator"),
    ("nodes", "info LOGS", "33 nodes with that week"),
    ("nodes", "info ALL", "the same with their partition directories"),
    ("archives", "info all.tar.zst", "their metadata in an archive"),
    ("acls", "info PATH", "many ACLs"),
    ("acls", "cat PATH USER", ""),
    ("topics", "info PATH", "many topics with configs"),
    ("topics", "cat PATH TOPIC", ""),
    ("churn", "cat PATH TOPIC", "topics and users that come and go"),
    ("churn", "history KEPT", ""),
    ("serverlog", "explain server.log", "a server log"),
]


@dataclass
class Result:
    """One line of the table: the worst of its rows, each of which has a name and a value."""

    work: str
    unit: str
    goal: float | None
    values: dict[str, float]

    def to_markdown(self) -> str:
        name, worst = max(self.values.items(), key=lambda item: item[1])
        low = min(self.values.values())
        spread = f"{low:.2f} to {worst:.2f}" if len(self.values) > 1 else f"{worst:.2f}"
        goal = "" if self.goal is None else f"{self.goal:g}"
        if self.goal is not None and worst > self.goal:
            missed = sum(value > self.goal for value in self.values.values())
            goal += f", missed by {missed} of {len(self.values)}"
        return f"| {self.work} | {self.unit} | {spread} | {goal} | `{name}` |"


class Bench:
    """Runs each command once for each size, unless it is asked for more runs."""

    def __init__(self, inputs: Inputs, runs: int, pattern: str) -> None:
        self.inputs = inputs
        self.runs = runs
        self.pattern = pattern
        self.costs: dict[tuple[float, str, str], list[Cost]] = {}

    def chosen(self, rows: list[tuple[str, str]]) -> list[tuple[str, str]]:
        return [row for row in rows if re.search(self.pattern, " ".join(row))]

    def expand(self, command: str, directory: Path) -> str:
        snapshots = sorted((directory / "one" / METADATA).glob("*.checkpoint"))
        names = {
            "PATH": "one",
            "KEPT": "kept",
            "ALL": "all",
            "LOGS": "logs",
            "OUT": "out",
            "OLD": snapshots[0].relative_to(directory),
            "NEW": snapshots[-1].relative_to(directory),
            "MIDDLE": (FIRST_OFFSET + int(snapshots[-1].name[:20])) // 2,
            "CONFIGS": "--server-properties configs",
            "TOPIC": f"topic:{self.inputs.topic(7)}",
            "NEIGHBOR": f"topic:{self.inputs.topic(17)}",
            "USER": "User:app-7",
        }
        return re.sub(r"\b[A-Z]{3,}\b", lambda word: str(names.get(word[0], word[0])), command)

    def words(self, command: str, directory: Path) -> list[str]:
        return [str(self.inputs.binary), *shlex.split(self.expand(command, directory))]

    def report(self, size: float, shape: str, command: str, cost: Cost) -> None:
        numbers = f"{cost.cpu:.3f} s CPU\t{cost.wall:.3f} s\t{cost.mib:.0f} MiB"
        print(f"{shape} x{size:g}", command, numbers, sep="\t", file=sys.stderr, flush=True)
        kraftlens.check_no_crash([command, "on", shape], cost.status, "")

    def cost(self, shape: str, command: str, size: float | None = None, runs: int = 0) -> Cost:
        """The medians of its runs."""
        inputs = replace(self.inputs, size=size or self.inputs.size)
        directory = inputs.prepare(shape)
        costs = self.costs.setdefault((inputs.size, shape, command), [])
        while len(costs) < max(runs, self.runs):
            shutil.rmtree(directory / "out", ignore_errors=True)
            costs.append(measure_command(self.words(command, directory), directory))
            self.report(inputs.size, shape, command, costs[-1])
        return Cost(*(median(values) for values in zip(*(vars(it).values() for it in costs))))

    def floor(self, shape: str, path: str, program: str = "cksum") -> float:
        """The CPU time of a program on all files. The first run fills the page cache."""
        directory = self.inputs.prepare(shape)
        words = ["find", path, "-type", "f", "-exec", *program.split(), "{}", "+"]
        best = min((measure_command(words, directory) for _ in range(3)), key=lambda it: it.cpu)
        self.report(self.inputs.size, shape, f"{program} {path}", best)
        return best.cpu


def passes(bench: Bench) -> Iterator[Result]:
    unit = "CPU time, in `cksum`s"
    for work, goal, shapes, commands in [
        ("the state of a week", 7, ["week"], ["info KEPT", "audit KEPT"]),
        ("a page of that week", 9, ["week"], ["cat KEPT TOPIC", "cat KEPT broker:17"]),
        ("its records as Kafka prints them", 28, ["week"], ["records KEPT -o dump-log"]),
        ("the state after many ISR changes", 16, ["isr"], ["info KEPT"]),
        ("the state with many configs or ACLs", 50, ["topics", "acls"], ["info KEPT"]),
        ("a page of those", 70, ["topics", "acls"], ["cat KEPT TOPIC"]),
    ]:
        values = {
            f"{shape}: {command}": bench.cost(shape, command).cpu / bench.floor(shape, "kept")
            for shape, command in bench.chosen(list(product(shapes, commands)))
        }
        yield Result(work, unit, goal, values)

    for shape, command in bench.chosen([("partitions", "preflight NEW 4.4")]):
        ratio = bench.cost(shape, command).cpu / bench.cost(shape, "info NEW").cpu
        yield Result("an upgrade of a large cluster", "CPU time, in `info`s", 2, {command: ratio})

    for shape, _ in bench.chosen([("week", "KEPT")]):
        directory = bench.inputs.prepare(shape)
        floor = bench.floor(shape, "kept")
        steps = measure_browser(bench.words("KEPT", directory), directory, ["K"] * 5)[1:]
        values = {"K": median(cost.cpu for cost in steps) / floor}
        yield Result("a step in time in the browser, with its verdict", unit, 7, values)

        lines = ["history --intervals", *(f"history {query}" for query in HISTORY_QUERIES)]
        costs = measure_prompt(bench.words("shell KEPT", directory), directory, lines)
        values = {line: cost.cpu / floor for line, cost in list(zip(lines, costs))[1:]}
        yield Result("a further query at the prompt", unit, 2, values)


def many_nodes(bench: Bench) -> Iterator[Result]:
    for work, path, goal in [
        ("33 nodes with a week of log", "LOGS", 2),
        ("the same with their partition directories", "ALL", 2.5),
    ]:
        commands = [f"{name} {path}" for name in ("info", "audit", "verify", "history")]
        rows = bench.chosen([("nodes", it) for it in [*commands, f"list {path} topics"]])
        floor = bench.floor("nodes", path.lower()) if rows else 0
        values = {
            command: (
                bench.cost(shape, command).cpu
                - bench.cost(shape, command.replace(path, "KEPT")).cpu
            )
            / floor
            for shape, command in rows
        }
        yield Result(work, "CPU time beyond one node's, in `cksum`s of all files", goal, values)


def distinct_mib(nodes: Path) -> float:
    """All nodes have the same batches, but snapshots of their own."""
    snapshots = {
        hashlib.sha256(path.read_bytes()).digest(): path.stat().st_size
        for path in nodes.glob(f"logs/*/{METADATA}/*.checkpoint")
    }
    log = sum(path.stat().st_size for path in nodes.glob(f"kept/{METADATA}/*.log"))
    return (log + sum(snapshots.values())) / (1 << 20)


def archives(bench: Bench) -> Iterator[Result]:
    commands = [f"info {name}" for name in ("all.tar.gz", "all.tar.zst", "all.zip", "bundles")]
    values = {}
    for shape, command in bench.chosen(
        [("archives", it) for it in [*commands, "history bundles", "recover bundles"]]
    ):
        beyond = bench.cost(shape, command).mib - bench.cost("nodes", "info KEPT").mib
        values[command] = beyond / distinct_mib(bench.inputs.prepare("nodes"))
    unit = "memory beyond one node's `info`, in distinct metadata bytes"
    yield Result("33 nodes in an archive or in bundles", unit, 1.5, values)

    for shape, command in bench.chosen([("operator", "info -")]):
        directory = bench.inputs.prepare(shape)
        tar = ["tar", "-c", "--hard-dereference", "logs"]
        with subprocess.Popen(tar, cwd=directory, stdout=subprocess.PIPE) as packer:
            words = ["prlimit", "--data=2000000000", *bench.words(command, directory)]
            cost = measure_command(words, directory, packer.stdout)
        bench.report(bench.inputs.size, shape, command, cost)
        gigabytes = cost.mib * (1 << 20) / 1e9 if cost.status == 0 else float("inf")
        yield Result("the same under an operator, from a pipe", "GB", 2, {command: gigabytes})


def prompt(bench: Bench) -> Iterator[Result]:
    pairs = {"cat TOPIC": "cat NEIGHBOR", "cat USER": "cat User:app-8", "info": "info"}
    shapes = ["acls", "topics", "users", "churn", "nodes"]
    values = {}
    rows = [(shape, line) for shape in shapes for line in pairs]
    rows.remove(("topics", "cat USER"))
    for shape, first in bench.chosen(rows):
        directory = bench.inputs.prepare(shape)
        words = bench.words("shell ALL" if shape == "nodes" else "shell PATH", directory)
        lines = [first, pairs[first]]
        costs = measure_prompt(words, directory, [bench.expand(it, directory) for it in lines])
        for line, cost in zip(lines, costs):
            bench.report(bench.inputs.size, shape, f">> {line}", cost)
        values[f"{shape}: {first}"] = costs[1].cpu / costs[0].cpu
    yield Result("a second `cat` or `info` at the prompt", "CPU time, in firsts", 0.05, values)


def one_page(bench: Bench) -> Iterator[Result]:
    names = ["TOPIC", "USER", "broker:2"]
    rows = [(shape, f"cat PATH {name}") for shape in WIDE.split() for name in names]
    rows.remove(("topics", "cat PATH USER"))
    pairs = {
        f"{shape}: {command}": (bench.cost(shape, command), bench.cost(shape, "info PATH"))
        for shape, command in bench.chosen(rows)
    }
    for unit, field in [("CPU time", "cpu"), ("time", "wall"), ("memory", "mib")]:
        values = {
            name: getattr(page, field) / getattr(info, field)
            for name, (page, info) in pairs.items()
            if getattr(info, field) > 0
        }
        yield Result("`cat` of one object", f"{unit}, in `info`s", 2, values)


def browser(bench: Bench) -> Iterator[Result]:
    for shape, _ in bench.chosen([("acls", "PATH")]):
        directory = bench.inputs.prepare(shape)
        keys = [bench.expand(key, directory) for key in BROWSER_KEYS]
        costs = measure_browser(bench.words("PATH", directory), directory, keys)
        for key, cost in zip(["start", *BROWSER_KEYS], costs):
            bench.report(bench.inputs.size, shape, f"key {key!r}", cost)
        ratio = max(cost.mib for cost in costs) / bench.cost(shape, "info PATH").mib
        yield Result(f"{len(keys)} keys in the browser", "memory, in `info`s", 4, {shape: ratio})


def features(bench: Bench) -> Iterator[Result]:
    def against(rows: list[tuple[str, str]], plain: str) -> dict[str, float]:
        return {
            f"{shape}: {command}": bench.cost(shape, command).cpu / bench.cost(shape, plain).cpu
            for shape, command in bench.chosen(rows)
        }

    for work, goal, queries in [
        ("a query on events or intervals", 1.2, HISTORY_QUERIES),
        ("a query on `history --changes`", 2, CHANGE_QUERIES),
    ]:
        shapes = ["nodes", "operator", "churn"]
        rows = [(shape, f"history KEPT {query}") for shape in shapes for query in queries]
        yield Result(work, "CPU time, in plain histories", goal, against(rows, "history KEPT"))

    values = against([("nodes", "verify ALL --require-safe-start")], "verify ALL")
    yield Result("the gate before a start", "CPU time, in plain `verify`s", None, values)
    rows = [(shape, "diff OLD NEW --fail-on high") for shape in ("acls", "topics", "users")]
    values = against(rows, "diff OLD NEW")
    yield Result("the gate on a change", "CPU time, in plain `diff`s", None, values)

    for shape, command in bench.chosen([("serverlog", "explain server.log")]):
        ratio = bench.cost(shape, command).cpu / bench.floor(shape, "server.log", "grep -c ERROR")
        yield Result("a server log", "CPU time, in `grep -c ERROR`s", 10, {command: ratio})


def growth(bench: Bench) -> Iterator[Result]:
    def ratio(shape: str, command: str, runs: int) -> float:
        tenth = bench.cost(shape, command, bench.inputs.size / 10, runs)
        return bench.cost(shape, command, runs=runs).cpu / tenth.cpu

    values = {}
    for shape, command in bench.chosen(all_rows()):
        if bench.cost(shape, command).cpu > MIN_SECONDS_FOR_GROWTH:
            # Only a row that seems to miss the goal is worth five runs.
            runs = 5 if ratio(shape, command, 1) > MAX_GROWTH else 1
            values[f"{shape}: {command}"] = ratio(shape, command, runs)
    work = "any command, for ten times the input"
    yield Result(work, "CPU time, in those for a tenth", MAX_GROWTH, values)


def silence(bench: Bench) -> Result:
    values = {
        f"{shape}: {command}": max(cost.silence for cost in costs)
        for (size, shape, command), costs in bench.costs.items()
        if size == bench.inputs.size
    }
    return Result("the longest silence on a terminal", "seconds", 1, values)


GROUPS: dict[str, Callable[[Bench], Iterator[Result]]] = {
    "passes": passes,
    "nodes": many_nodes,
    "archives": archives,
    "prompt": prompt,
    "cat": one_page,
    "browser": browser,
    "features": features,
    "growth": growth,
}


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("binary", type=kraftlens.find)
    parser.add_argument("dir", type=Path, help="keeps the inputs for later runs")
    parser.add_argument("groups", nargs="*", help=f"of {', '.join(GROUPS)}; all by default")
    parser.add_argument("--size", type=float, default=10)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--runs", type=int, default=1, help="takes the median of this many")
    parser.add_argument("--match", default="", help="a regular expression for 'SHAPE COMMAND'")
    options = parser.parse_intermixed_args()
    if unknown := set(options.groups) - GROUPS.keys():
        parser.error(f"there is no group {min(unknown)}")

    inputs = Inputs(options.dir.absolute(), options.binary, options.seed, options.size)
    bench = Bench(inputs, options.runs, options.match)
    results = [result for name in options.groups or GROUPS for result in GROUPS[name](bench)]
    print("| work | measure | result | goal | the worst |\n|---|---|---|---|---|")
    for result in [*results, silence(bench)]:
        if result.values:
            print(result.to_markdown())

    print("\n| input | command | seconds | CPU seconds | MiB |\n|---|---|---|---|---|")
    for shape, command, name in EXAMPLES:
        if (options.size, shape, command) in bench.costs:
            cost = bench.cost(shape, command)
            print(f"| {name} | `{command}` | {cost.wall:.1f} | {cost.cpu:.1f} | {cost.mib:.0f} |")


if __name__ == "__main__":
    main()
