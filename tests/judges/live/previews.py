"""Runs random admin scripts with Kafka's own tools, and compares `diff --preview` with the result.

tests/judge previews run KRAFTLENS RELEASE SEEDS OUT   runs Kafka: run kraftlens 3.9.2 0-199 out
tests/judge previews again KRAFTLENS OUT               judges what `run` has saved, without Kafka

Kafka must refuse each line that the preview calls refused. If Kafka accepts a whole script, the
preview must have the changes of the real diff and at least its risks, apart from the placement of
new partitions, and `--expect` must pass unless it cannot compare a password. Each option that
kraftlens accepts must occur in such a script, which takes about 200 seeds. The exit status is 0 if
all that holds, 1 if not, and 2 after an error.

Fifty seeds (0-49, 50-99, ...) share a cluster, and each starts with what the last has left. OUT must
be new. OUT/seed-N has change.sh or change.json, Kafka's answer to each command in kafka.json, and the
controller's snapshots. If it has `configs`, those are passed with --server-properties.
"""

import itertools
import json
import sys
import tempfile
import traceback
from collections import Counter, defaultdict
from pathlib import Path

from judges.live.preview.laws import Trial, is_option_accepted
from judges.live.preview.recording import SEEDS_PER_CLUSTER, Recorder
from judges.support import kafka, kraftlens
from judges.support.seeds import parse_seeds

OPTIONS_FILE = "options.json"


def record(release: str, all_seeds: list[int]) -> None:
    for _, group in itertools.groupby(all_seeds, lambda seed: seed // SEEDS_PER_CLUSTER):
        seeds = list(group)
        recorder = Recorder(release, seeds[0])
        Path(OPTIONS_FILE).write_text(json.dumps(recorder.options))
        for seed in seeds:
            recorder.play(seed, Path(f"seed-{seed}"))
        recorder.stop()


def untested_options(binary: Path, out: Path, trials: list[Trial]) -> list[str]:
    """The options in the tools' help that kraftlens accepts, and that no compared script has."""
    tested = set().union(*(it.options for it in trials))
    state = trials[0].folder / "before.checkpoint"
    with tempfile.NamedTemporaryFile(suffix=".sh") as scratch:
        return [
            f"{tool} {option}"
            for tool, options in json.loads((out / OPTIONS_FILE).read_text()).items()
            for option in options
            if (tool, option) not in tested
            and is_option_accepted(binary, state, tool, option, Path(scratch.name))
        ]


def judge(binary: Path, out: Path) -> int:
    folders = [file.parent for file in out.glob("seed-*/kafka.json")]
    folders.sort(key=lambda it: int(it.name.removeprefix("seed-")))
    if not folders:
        print("nothing was judged", file=sys.stderr)
        return 2

    trials = [Trial(binary, it) for it in folders]
    seeds_by_fault: dict[str, set[str]] = defaultdict(set)
    for trial in trials:
        for kind, details in trial.judge():
            seeds_by_fault[kind].add(trial.folder.name)
            print(f"{trial.folder.name}: {kind}: {details}", flush=True)

    untested = untested_options(binary, out, trials)
    for option in untested:
        print(f"no compared script has {option}")
    for check, count in sorted(Counter(it for trial in trials for it in trial.checks).items()):
        print(f"{count:4} {check}")
    for kind, seeds in sorted(seeds_by_fault.items()):
        print(f"{len(seeds):4} scripts with a fault: {kind}")

    faulty = set().union(*seeds_by_fault.values())
    print(f"Scripts that keep the laws: {len(trials) - len(faulty)}/{len(trials)}")
    return int(bool(faulty or untested))


def main(args: list[str]) -> int:
    match args:
        case ["run", name, release, seeds, out]:
            binary = kraftlens.find(name)
            kafka.isolate_in(Path(out), [release])
            record(release, parse_seeds(seeds))
            return judge(binary, Path.cwd())
        case ["again", name, out]:
            return judge(kraftlens.find(name), Path(out))
        case ["--help"]:
            print(__doc__)
            return 0
    print(__doc__, file=sys.stderr)
    return 2


if __name__ == "__main__":
    try:
        sys.exit(main(sys.argv[1:]))
    except Exception:
        traceback.print_exc()
        sys.exit(2)
