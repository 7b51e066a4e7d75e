"""Does `diff --fail-on high` stop dangerous changes, and let routine ones pass? It needs no Kafka.

tests/judge risky_changes run KRAFTLENS [SEEDS]      one cluster; by default 20 seeds of each kind
tests/judge risky_changes shapes KRAFTLENS [SEEDS]   five others; by default 2 seeds of each case
tests/judge risky_changes save SEED OUT              writes a seed of `run`, and prints its gates
tests/judge risky_changes save-shape SEED OUT        the same for a seed of `shapes`

The exit status is 0 if every gate is right, 1 if not, and 2 after wrong usage.

A seed builds a cluster and makes one change. That is `dangerous` if the harm follows from the two
states alone, and `routine` if it is ordinary work. It is `either` if a mistake and a planned step
leave the same two states, and then both answers are right. These classes are model-labelled.

A change counts as right only if all of its gates are: without a selection, with `--only settings`,
and with `--only topic:NAME` if it affects that topic. A topic that a dangerous change does not
reach must pass its own gate, which is the check `other-topic`. A gate that stops a change
must suggest an --ignore, and pass with it.

Half of the seeds have no server.properties. A dangerous one must then be stopped, unless it is
harmless with Kafka's defaults. Such a gate, and that of a routine change, may exit with 2 if it
names the static config that decides: a first ACL locks clients out only where everyone was
allowed. `--assume defaults` must end that if the note offers an assumption. The seed must be right
once it has its files, and at most a fifth of all seeds may need them.

`shapes` also checks these laws for a gate that stops a dangerous change:

busy      It still does if unrelated routine changes happen in the same period.
ignore    It still does under an --ignore of something unrelated, even if that has changed too.
"""

import collections
import copy
import re
import shlex
import sys
import tempfile
from functools import partial
from pathlib import Path

from judges.offline.gate.cluster import Cluster
from judges.offline.gate.kinds import DANGEROUS, EITHER, KINDS, ROUTINE
from judges.offline.gate.shape_kinds import CASES, busy_day, make_planned_changes
from judges.support import kraftlens
from judges.support.parallel import map_seeds
from judges.support.seeds import parse_seeds

RIGHT_STATUSES = {DANGEROUS: [1], ROUTINE: [0], EITHER: [0, 1]}
UNRELATED_TERMS = ["topic:ci.*,user:ci-*,isr,leader,token-added", "acl:topic:ci.*,acl:group:ci.*"]
NEEDS_FILES = "needs-files"
FAIL_ON_HIGH = ["--fail-on", "high"]

# `check` is a label or a law, and `statuses` are the right exit statuses.
Gate = collections.namedtuple("Gate", "check paths options statuses")


def save_states(cluster, folder):
    return [cluster.old.save(folder / "old", 1000), cluster.save(folder / "new", 2000)]


def options_for_each_selection(cluster):
    selections = [[], ["--only", "settings"]]
    if cluster.topic:
        selections.append(["--only", f"topic:{cluster.topic}"])
    return [FAIL_ON_HIGH + selection for selection in selections]


def gates_of_label(cluster, label, paths):
    statuses = RIGHT_STATUSES[label]
    gates = [Gate(label, paths, it, statuses) for it in options_for_each_selection(cluster)]
    if label == DANGEROUS and cluster.other_topic:
        options = [*FAIL_ON_HIGH, "--only", f"topic:{cluster.other_topic}"]
        gates.append(Gate("other-topic", paths, options, [0]))
    return gates


def gates_of_laws(cluster, paths, folder):
    all_options = options_for_each_selection(cluster)
    busy = copy.deepcopy(cluster)
    busy_day(busy)
    busy_paths = [paths[0], busy.save(folder / "busy", 2000)]
    gates = [Gate("busy", busy_paths, options, [1]) for options in all_options[1:]]

    planned = copy.deepcopy(cluster)
    planned_terms = make_planned_changes(planned)
    planned_paths = [paths[0], planned.save(folder / "planned", 2000)]
    options = cluster.pick(*all_options)
    gates += [Gate("ignore", paths, [*options, "--ignore", it], [1]) for it in UNRELATED_TERMS]
    gates.append(Gate("ignore", planned_paths, [*options, "--ignore", planned_terms], [1]))
    return gates


def build(seed, folder, with_files=False):
    """Writes the states of a seed of `run`, and returns its name and its gates."""
    variant, index = divmod(seed, len(KINDS))
    kind, label, change = KINDS[index]
    cluster = Cluster(seed, variant)
    cluster.has_files |= with_files
    change(cluster)
    return kind, gates_of_label(cluster, label, save_states(cluster, folder))


def build_shape(seed, folder, with_files=False):
    """The same for a seed of `shapes`."""
    turn, index = divmod(seed, len(CASES))
    kind, label, change, shape = CASES[index]
    cluster = shape(seed, turn + index)
    cluster.has_files = with_files or (turn + turn // 4 + index) % 2 == 1
    change(cluster)

    paths = save_states(cluster, folder)
    gates = gates_of_label(cluster, label, paths)
    if label == DANGEROUS:
        gates += gates_of_laws(cluster, paths, folder)
    if kind == "one-replica-left":
        # This names a risk and ignores its evidence, so a refusal is right too.
        options = ["--fail-on", "replicas-lost", "--ignore", "replicas"]
        gates.append(Gate("ignore", paths, options, [1, 2]))
    return f"{kind} on {shape.__name__}", gates


def find_fault(binary, gate):
    """Returns what is wrong with the answer, or None."""
    result = kraftlens.run(binary, "diff", *gate.paths, *gate.options)
    if result.returncode not in gate.statuses:
        if result.returncode == 2 and "in --fail-on, depending on the brokers'" in result.stderr:
            return find_fault_with_defaults(binary, gate, result.stderr) or NEEDS_FILES
        return f"exits with {result.returncode}"
    if result.returncode != 1 or gate.check not in (DANGEROUS, EITHER):
        return None

    approval = re.search(r"`(--ignore .*)`", result.stderr)
    if not approval:
        return "suggests no --ignore"
    approved = kraftlens.run(binary, "diff", *gate.paths, *gate.options, *shlex.split(approval[1]))
    if approved.returncode != 0:
        return f"exits with {approved.returncode} despite {approval[1]}"
    return None


def find_fault_with_defaults(binary: str, gate: Gate, doubt: str) -> str | None:
    """For a gate that cannot tell without the files."""
    result = kraftlens.run(binary, "diff", *gate.paths, *gate.options, "--assume", "defaults")
    if result.returncode == 1:
        return "exits with 2, although it fails with Kafka's defaults"
    if result.returncode == 2 and "--assume" in doubt:
        return "exits with 2 despite --assume defaults"
    return None


def judge(binary, build_seed, seed, with_files=False):
    """Returns the checks that a seed has, and those that it fails."""
    with tempfile.TemporaryDirectory() as folder:
        name, gates = build_seed(seed, Path(folder), with_files)
        faults = [(gate, find_fault(binary, gate)) for gate in gates]

    checks, failed = {gate.check for gate in gates}, set()
    if not with_files and any(fault == NEEDS_FILES for _, fault in faults):
        faults = [(gate, fault) for gate, fault in faults if fault != NEEDS_FILES]
        checks.add((NEEDS_FILES, gates[0].check))
        _, failed = judge(binary, build_seed, seed, with_files=True)
    for gate, fault in faults:
        if fault:
            failed.add(gate.check)
            options = shlex.join(gate.options)
            print(f"seed {seed}, {name}, {gate.check}: {options} {fault}", flush=True)
    return checks, failed


def run(binary, build_seed, seeds):
    judged = collections.Counter()
    wrong = collections.Counter()
    for checks, failed in map_seeds(partial(judge, binary, build_seed), seeds):
        judged.update(checks)
        wrong.update(failed)

    by_label = {label: judged.pop((NEEDS_FILES, label), 0) for label in RIGHT_STATUSES}
    undecided = sum(by_label.values())
    for check, count in sorted(judged.items()):
        outcome = "answered, but not judged" if check == EITHER else "right"
        print(f"{check}: {count - wrong[check]} of {count} {outcome}")
    counts = ", ".join(f"{count} {label}" for label, count in by_label.items())
    print(f"{undecided} of {len(seeds)} seeds were decided only with their files: {counts}")
    is_too_cautious = len(seeds) >= len(KINDS) and undecided * 5 > len(seeds)
    return 1 if is_too_cautious or any(wrong.values()) else 0


def save(build_seed, seed, folder):
    name, gates = build_seed(seed, folder)
    print(f"# {name}")
    for gate in gates:
        command = shlex.join(["kraftlens", "diff", *map(str, gate.paths), *gate.options])
        print(f"{command}  # {gate.check}:", " or ".join(map(str, gate.statuses)))
    return 0


def main(args):
    match args:
        case ["run", binary]:
            return run(kraftlens.find(binary), build, range(20 * len(KINDS)))
        case ["run", binary, seeds]:
            return run(kraftlens.find(binary), build, parse_seeds(seeds))
        case ["shapes", binary]:
            return run(kraftlens.find(binary), build_shape, range(2 * len(CASES)))
        case ["shapes", binary, seeds]:
            return run(kraftlens.find(binary), build_shape, parse_seeds(seeds))
        case ["save", seed, out]:
            return save(build, int(seed), Path(out))
        case ["save-shape", seed, out]:
            return save(build_shape, int(seed), Path(out))
        case ["--help"]:
            print(__doc__)
            return 0
    print(__doc__, file=sys.stderr)
    return 2


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
