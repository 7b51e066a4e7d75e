"""Compares the answers of a binary for another platform with the native ones, on every sample.

tests/judge platforms KRAFTLENS EMULATOR FOREIGN_KRAFTLENS

EMULATOR is qemu-aarch64, for example. The status, the output and the diagnostics must be the same.
"""

import argparse
import difflib
import re
import sys
from functools import partial
from itertools import islice

from judges.support.kraftlens import find, run
from judges.support.parallel import map_seeds
from judges.support.project import PROJECT

SAMPLES = PROJECT / "sample-snapshots"
PARTITION = re.compile(r".+-(\d+|delete)")
# Every record of each log, and the state that they lead to.
FOR_EACH_LOG = ["records {} -o jsonl", "tree {} -o lines"]
FOR_EACH_SAMPLE = ["audit {} -o json", "verify {}"]
OTHER_COMMANDS = [
    "info demo",
    "list demo partitions -o csv",
    "history demo",
    "history aged/kept",
    "access demo",
    "cat demo broker:1",
    "growth demo",
    "whatif demo -o json",
    "preflight demo 4.4",
    "diff before.checkpoint after.checkpoint",
    "diff before.checkpoint --preview change.sh",
    "report demo --out -",
    "recover broken -o json",
]
TIMEOUT_SECONDS = 600
MAX_DIFF_LINES = 20


def find_logs():
    """The metadata directories, and the segments and snapshots outside partition directories."""
    logs = list(SAMPLES.rglob("__cluster_metadata-0"))
    for file in [*SAMPLES.rglob("*.log"), *SAMPLES.rglob("*.checkpoint")]:
        if file.name != "bootstrap.checkpoint" and not PARTITION.fullmatch(file.parent.name):
            logs.append(file)
    return sorted(log.relative_to(SAMPLES) for log in logs)


def all_commands():
    commands = list(OTHER_COMMANDS)
    for log in find_logs():
        commands += [command.format(log) for command in FOR_EACH_LOG]
    for sample in sorted(SAMPLES.iterdir()):
        if sample.name not in ("README.md", "change.sh"):
            commands += [command.format(sample.name) for command in FOR_EACH_SAMPLE]
    return commands


def lines_of(result):
    return [f"status {result.returncode}", *result.stdout.split("\n"), *result.stderr.split("\n")]


def agree(args, command):
    """Whether both binaries give the same answer. If not, it prints why."""
    words = command.split()
    native = run(args.native, *words, cwd=SAMPLES, timeout=TIMEOUT_SECONDS)
    # Two equal usage errors would prove nothing.
    if not native.stdout:
        print(f"kraftlens {command} gave no answer: {native.stderr}", flush=True)
        return False

    foreign = run(args.emulator, args.foreign, *words, cwd=SAMPLES, timeout=TIMEOUT_SECONDS)
    if lines_of(native) == lines_of(foreign):
        return True

    diff = difflib.unified_diff(
        lines_of(native), lines_of(foreign), "native", "foreign", lineterm=""
    )
    print(f"kraftlens {command}", *islice(diff, MAX_DIFF_LINES), sep="\n", flush=True)
    return False


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("native", type=find)
    parser.add_argument("emulator", type=find)
    parser.add_argument("foreign", type=find)
    args = parser.parse_args()

    results = map_seeds(partial(agree, args), all_commands())
    print(f"{sum(results)} of {len(results)} answers are the same")
    return int(not all(results))


if __name__ == "__main__":
    sys.exit(main())
