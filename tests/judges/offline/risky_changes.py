"""Does `diff --fail-on high` stop dangerous changes, and let routine ones pass? It needs no Kafka.

risky_changes.py run KRAFTLENS [SEEDS]   for example 0-99. The default is 20 seeds of each kind
risky_changes.py save SEED OUT           writes OUT/old and OUT/new, and prints the right statuses

The exit status of `run` is 0 if every dangerous change is stopped, and at most 5% of the routine
ones. It is 1 if not, and 2 after wrong usage.

A seed builds a cluster and makes one change. That is dangerous if the harm follows from the two
states alone, and routine if an expert would wave it through. What experts would dispute is in
neither list, such as retention from 7 days to 1, one ACL or user removed, or a feature lowered.

A change counts as right only if all of its gates are: without a selection, with `--only settings`,
and with `--only topic:NAME` if it affects that topic. A topic that a dangerous change does not
reach must pass its own gate. That is the kind `other-topic`.
"""

import collections
import sys
import tempfile
from pathlib import Path

from judges.offline.gate.cluster import Cluster
from judges.offline.gate.kinds import KINDS
from judges.support import kraftlens

SEEDS_PER_KIND = 20
MAX_SHARE_OF_FALSE_ALARMS = 0.05
OTHER_TOPIC = "other-topic"

Gate = collections.namedtuple("Gate", "kind must_stop arguments")


def build(seed, folder):
    """Writes the two states, and returns their gates."""
    kind, is_dangerous, change = KINDS[seed % len(KINDS)]
    cluster = Cluster(seed, seed // len(KINDS))
    change(cluster)
    old = cluster.old.save(folder / "old", 1000)
    new = cluster.save(folder / "new", 2000)
    command = ["diff", str(old), str(new), "--fail-on", "high"]

    selections = [[], ["--only", "settings"]]
    if cluster.topic:
        selections.append(["--only", f"topic:{cluster.topic}"])
    gates = [Gate(kind, is_dangerous, command + selection) for selection in selections]
    if is_dangerous and cluster.other_topic:
        gates.append(Gate(OTHER_TOPIC, False, [*command, "--only", f"topic:{cluster.other_topic}"]))
    return gates


def run(binary, seeds):
    seeds_by_group = collections.defaultdict(set)
    wrong_by_group = collections.defaultdict(set)
    for seed in seeds:
        with tempfile.TemporaryDirectory() as folder:
            for gate in build(seed, Path(folder)):
                group = "dangerous" if gate.must_stop else "routine"
                if gate.kind == OTHER_TOPIC:
                    group = OTHER_TOPIC
                seeds_by_group[group].add(seed)

                status = kraftlens.run(binary, *gate.arguments).returncode
                if status != gate.must_stop:
                    wrong_by_group[group].add(seed)
                    options = " ".join(gate.arguments[3:])
                    print(f"seed {seed}, {gate.kind}: {options} exits with {status}", flush=True)

    for group, judged in seeds_by_group.items():
        print(f"{group}: {len(judged - wrong_by_group[group])} of {len(judged)} right")
    allowed = MAX_SHARE_OF_FALSE_ALARMS * len(seeds_by_group["routine"])
    has_too_many_alarms = len(wrong_by_group["routine"]) > allowed or wrong_by_group[OTHER_TOPIC]
    return 1 if wrong_by_group["dangerous"] or has_too_many_alarms else 0


def main(args):
    match args:
        case ["run", binary]:
            return run(kraftlens.find(binary), range(SEEDS_PER_KIND * len(KINDS)))
        case ["run", binary, seeds]:
            first, _, last = seeds.partition("-")
            return run(kraftlens.find(binary), range(int(first), int(last or first) + 1))
        case ["save", seed, out]:
            for gate in build(int(seed), Path(out)):
                print("kraftlens", *gate.arguments, f" # {gate.kind}: {int(gate.must_stop)}")
            return 0
        case ["--help"]:
            print(__doc__)
            return 0
    print(__doc__, file=sys.stderr)
    return 2


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
