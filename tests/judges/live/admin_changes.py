"""Random admin changes on a real cluster. Kafka judges revert scripts, configs and access.

tests/judge admin_changes run KRAFTLENS RELEASE SEEDS OUT [LAW...]   runs Kafka: run kraftlens 3.9.2 0-20 out
tests/judge admin_changes again KRAFTLENS OUT [LAW...]               judges what `run` has saved, without Kafka

The laws are `revert`, `configs` and `access`, each in a file of changes/. All are judged by default,
but `again` cannot judge `revert`. The exit status is 0 if they hold, 1 if not, and 2 after an error.

Seven seeds (0-6, 7-13, ...) share a cluster, which is emptied before each, so a seed can also run
alone. A seed makes changes, saves `before`, makes some more, and saves `after`. OUT must be new.
OUT/seed-N has changes.txt, the scripts with their output, and the saved states, each with Kafka's
answers in kafka.json. The command in a fault is meant to be run in that directory.
"""

import collections
import itertools
import sys
import time
import traceback
from pathlib import Path

from judges.live.changes import access, configs, revert
from judges.live.changes.administrator import KINDS, Administrator
from judges.live.changes.cluster import SEEDS_PER_CLUSTER, Cluster
from judges.support import kafka, kraftlens
from judges.support.seeds import parse_seeds

LAWS = ["revert", "configs", "access"]


class Score:
    def __init__(self):
        self.outcomes_by_law = collections.defaultdict(list)
        self.seeds_by_fault = collections.defaultdict(list)

    def add(self, seed, law, faults):
        """Prints a kind of fault for the first two seeds that have it."""
        examples = {}
        for kind, details in faults:
            examples.setdefault(kind, details)

        self.outcomes_by_law[law].append(not examples)
        for kind, details in examples.items():
            self.seeds_by_fault[law, kind].append(seed)
            if len(self.seeds_by_fault[law, kind]) <= 2:
                print(f"seed-{seed}: {law}: {kind}: {details}", flush=True)

    def finish(self):
        """Prints the totals, and returns the exit status."""
        if not self.outcomes_by_law:
            print("nothing was judged", file=sys.stderr)
            return 2

        for (law, kind), seeds in sorted(self.seeds_by_fault.items()):
            print(f"{len(seeds):4} {law}: {kind} (seeds {' '.join(map(str, seeds))})")
        scores = [f"{law} {sum(held)}/{len(held)}" for law, held in self.outcomes_by_law.items()]
        print("Seeds that keep the law:", ", ".join(scores))
        return int(bool(self.seeds_by_fault))


def play(binary, cluster, seed, folder):
    """Returns the faults of the law `revert`, and saves what the other laws need."""
    folder.mkdir()
    cluster.clear()
    administrator = Administrator(cluster, seed, folder)

    def change_and_save(name):
        administrator.change(administrator.random.randint(2, 5))
        cluster.ask("write")
        administrator.note(f"# saved as {name}")
        return cluster.save(folder / name)

    administrator.change(2, "create")
    before = change_and_save("before")
    # A few seeds in a row then cover all kinds.
    administrator.change(1, KINDS[seed % len(KINDS)])
    after = change_and_save("after")

    faults = list(revert.judge(binary, folder, seed, cluster, before, after))
    access.record(cluster, administrator, folder)
    return faults


def judge_saved_states(binary, folder, seed, laws, score):
    if "configs" in laws:
        score.add(seed, "configs", configs.judge(binary, folder))
    if "access" in laws:
        score.add(seed, "access", access.judge(binary, folder, seed))


def run(binary, release, all_seeds, out, laws):
    kafka.isolate_in(out, [release])

    score = Score()
    for _, group in itertools.groupby(all_seeds, lambda seed: seed // SEEDS_PER_CLUSTER):
        seeds = list(group)
        start = time.monotonic()
        cluster = Cluster(release, seeds[0])
        for seed in seeds:
            faults = play(binary, cluster, seed, Path(f"seed-{seed}"))
            if "revert" in laws:
                score.add(seed, "revert", faults)
        cluster.stop()
        print(f"Kafka {release} ran for {time.monotonic() - start:.0f} s.", flush=True)

        for seed in seeds:
            judge_saved_states(binary, Path(f"seed-{seed}"), seed, laws, score)
    return score.finish()


def judge_again(binary, out, laws):
    # The state `access` is the last that a seed saves.
    folders = [file.parent.parent for file in out.glob("seed-*/access/kafka.json")]
    score = Score()
    for seed in sorted(int(folder.name.removeprefix("seed-")) for folder in folders):
        judge_saved_states(binary, out / f"seed-{seed}", seed, laws, score)
    return score.finish()


def main(args):
    match args:
        case ["run", binary, release, seeds, out, *laws] if set(laws) <= set(LAWS):
            return run(kraftlens.find(binary), release, parse_seeds(seeds), Path(out), laws or LAWS)
        case ["again", binary, out, *laws] if set(laws) <= {"configs", "access"}:
            return judge_again(kraftlens.find(binary), Path(out), laws or LAWS)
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
