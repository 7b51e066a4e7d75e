"""What kraftlens says about the time before the oldest snapshot must not depend on what came later.

tests/judge hindsight KRAFTLENS [SEEDS]    prints each kind of fault of each seed, and the counts
  --work FOLDER  keeps the inputs there; run the printed commands in that folder

It needs GNU tar and zstd, but no Kafka. A seed writes the story of a small cluster as `whole`,
with a snapshot at each end, and as `kept`, with only the last. `other/kept` has the same log up to
an offset T, and then overwrites the same fields with other values. Every fourth seed also puts
all but `future` to a real log that the judge `kept` cuts.

future  `kept` and `other/kept` give the same stdout, stderr and status about any moment or period
        up to T, in `diff`, `list`, `cat`, `info`, `access` and `history`. Only byte positions may
        differ. But `history --to` rightly tells how an outage that is open at T went on. Where that
        differs, it must agree only on the changes of values, and on the intervals that had ended.
rows    If `list --where` or `access --from` of `kept` exits with 0, it has every row of `whole`.
        For one principal, resource and operation, only the verdict must agree. It does exit with 0
        if `whole` does, and nothing is unknown.
gate    `diff --fail-on` of `kept` exits as that of `whole`, or with 2, for any period, selection
        and risk. Each risk that it names for an object, the whole names for that object too.
        The exception is a new ALLOW which says that an unknown ACL may have allowed the same.
useful  Such a gate does not exit with 2 if nothing is unknown at either end. Nor does one with
        `--only topic:X`, if X, its partitions, its brokers, the defaults and the ACLs are known,
        X exists at both ends, and no ACL changed. Nor does a gate on one risk code, if no record
        of the period touches a kind of object that can have that risk.
copies  Another log is cut into three copies or snapshots, with and without gaps between them.
        Adding one to `history` removes no event of a record, counted before grouping, though it
        may make one more exact. It invents none that the whole lacks, and no gap has records.
moments With such copies of a log that is often idle, `audit --at` judges the same record as in the
        whole log, and reports no problem or note about the cluster that the whole lacks there.
        It may report a true state that the whole excuses by a record which no copy has: that a
        broker has just come up, or that a controller has just registered. Those are counted.

The exit status is 1 if any law is broken, or if less than a third of the gates are decided, or of
those moments audited.

A later record can reveal the past: what is removed existed, and a new leader was in the ISR. So
both futures create and remove the same objects, and their first change to each field of a broker or
partition is the same. They differ in the values of configs and quotas, which are upserts, and in
further changes after the whole state has become known. `Past` confirms for each seed that the
same can be known of both.
"""

import argparse
import collections
import os
import shlex
import sys
import tempfile
from functools import partial

from judges.offline.futures.copies import more_files
from judges.offline.futures.laws import LAWS
from judges.offline.futures.moments import past_audits
from judges.offline.futures.twins import real, written
from judges.offline.rewind.twins import SOURCES, whole_logs
from judges.support import kraftlens
from judges.support.parallel import map_seeds
from judges.support.seeds import parse_seeds

REAL_EVERY = 4  # seeds
# Status 2 is never wrong, so a gate that gave no other would keep the law `gate`.
MIN_DECIDED_SHARE = 1 / 3


def holds(law, twins, seed):
    """Prints the first fault of each kind."""
    seen = set()
    for command, name, details in law(twins):
        if name not in seen:
            seen.add(name)
            words = ["kraftlens", command[0], str(twins.folder / "kept"), *command[1:]]
            print(f"seed {seed}, {law.__name__}: {name}: {details}")
            print("   ", shlex.join(words), flush=True)
    return not seen


def report(faults, seed, law, command):
    """Prints the first fault of each kind, and returns whether there is none."""
    seen = set()
    for args, name, details in faults:
        if name not in seen:
            seen.add(name)
            print(f"seed {seed}, {law.__name__}: {name}: {details}")
            print("   ", shlex.join(["kraftlens", command, *map(str, args)]), flush=True)
    return not seen


def copies(binary, seed):
    faults = list(more_files(binary, seed, is_real=False))
    if seed % REAL_EVERY == 0:
        faults += more_files(binary, seed, is_real=True)
    return report(faults, seed, copies, "history")


def moments(binary, seed, tally):
    faults = list(past_audits(binary, seed, is_real=False, tally=tally))
    if seed % REAL_EVERY == 0:
        faults += past_audits(binary, seed, is_real=True, tally=tally)
    return report(faults, seed, moments, "audit")


def judge(binary, seed):
    """Returns the laws that a seed breaks, and the tally of its gates and moments."""
    all_twins = [written(binary, seed)]
    if seed % REAL_EVERY == 0:
        all_twins.append(real(binary, seed))

    broken = set() if copies(binary, seed) else {copies}
    tally = collections.Counter()
    if not moments(binary, seed, tally):
        broken.add(moments)
    for twins in all_twins:
        broken |= {law for law in LAWS if not holds(law, twins, seed)}
        for it in twins.ask_gates():
            said = it.said["status"]
            true = it.true["status"]
            if true != 2:
                tally["right" if said == true else "undecided" if said == 2 else "wrong"] += 1
    return broken, tally


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("binary", type=kraftlens.find)
    parser.add_argument("seeds", type=parse_seeds, nargs="?", default="0-99")
    parser.add_argument("--work")
    args = parser.parse_args()

    broken = collections.Counter()
    tally = collections.Counter()
    with tempfile.TemporaryDirectory() as scratch:
        os.makedirs(args.work or scratch, exist_ok=True)
        os.chdir(args.work or scratch)
        # The seeds share these archives, so they are unpacked first.
        for source in SOURCES:
            whole_logs(source)
        for laws, gates in map_seeds(partial(judge, args.binary), args.seeds):
            broken.update(laws)
            tally.update(gates)

    audited = tally.pop("audited moments", 0)
    moment_count = audited + tally.pop("refused moments", 0)
    excused = tally.pop("excused problems", 0)
    print(f"{audited} of {moment_count} moments are audited; {excused} true states are excused")
    others = f"{tally['wrong']} are wrong, and {tally['undecided']} exit with 2"
    print(f"{tally['right']} of {tally.total()} gates are decided and right; {others}")
    count = len(args.seeds)
    held = [f"{law.__name__} {count - broken[law]}" for law in [*LAWS, copies, moments]]
    print(", ".join(held), f"of {count} hold")
    decided_share = min(tally["right"] / max(tally.total(), 1), audited / max(moment_count, 1))
    sys.exit(1 if broken or decided_share < MIN_DECIDED_SHARE else 0)


if __name__ == "__main__":
    main()
