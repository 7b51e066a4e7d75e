"""From the files that Kafka keeps, kraftlens must tell what can be known of the past, and no more.

tests/judge kept KRAFTLENS [SEEDS]             prints each broken law with its seed
tests/judge kept KRAFTLENS --pair WHOLE KEPT   judges five moments of two copies of one log
  --show         prints each kind of fault, not only a law's first, with the command that shows it
  --work FOLDER  keeps the twins there; run the commands in that folder

It needs GNU tar and zstd, but no Kafka. Kafka's cleaner cannot delete the active segment,
so it deletes snapshots, and the log begins long before the oldest one.
A seed cuts such a twin from a whole real log, and picks an offset T before its oldest snapshot.
The truth is what kraftlens says about the whole. The exit status is 1 if any law is broken.

model     What `Past` holds to be known is true of the whole. This law judges the judge.
calm      There is no damage, "do not start" or step that touches files, unless the whole has it.
true      No value in `list`, `history`, `access` or `diff` contradicts the whole. "Added" claims
          that there was no value before. A table that lacks rows says that it is incomplete.
complete  `list --at T` has each field that is known. Only the epochs of partitions are optional.
names     `history` names each topic whose TopicRecord is in a kept file.
since     In `access`, a grant that is in the segment has its time.
diff      `diff --from T` lists each setting that changed, a deleted topic at least by its ID.
          If nothing selected is unknown, it has exactly the changes and the status of the whole.
gate      `diff`, `audit` and `access --operation` never exit with 0 where the whole gives 1.

The laws read statuses and JSON. An unknown value is null, absent or "unknown", and an ID may stand
for an unknown name. Keys with "unknown" in their names are free.
"""

import argparse
import collections
import os
import sys
import tempfile
from pathlib import Path

from judges.offline.rewind.laws import LAWS
from judges.offline.rewind.twins import cut, pair, past
from judges.support import kraftlens
from judges.support.seeds import parse_seeds


def parse_arguments():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("binary", type=kraftlens.find)
    parser.add_argument("seeds", type=parse_seeds, nargs="?", default="0-99")
    parser.add_argument("--pair", nargs=2, type=lambda it: Path(it).resolve())
    parser.add_argument("--show", action="store_true")
    parser.add_argument("--work")
    args = parser.parse_args()

    if args.pair:
        whole, kept = map(past, args.pair)
        if kept.end < kept.start + 2:
            parser.error("KEPT must begin after offset 0, and before its oldest snapshot")
        if whole.end > kept.start:
            parser.error("WHOLE must have the full state from where KEPT begins")
    return args


def holds(law, case, shows_all):
    """Prints the first fault, or the first of each kind."""
    seen = set()
    for command, name, details in law(case):
        if name in seen:
            continue
        seen.add(name)
        print(f"{case.name}, {law.__name__}: {name}: {details}", flush=True)
        if not shows_all:
            break
        print("    kraftlens", command[0], case.kept, *command[1:])
    return not seen


def main():
    args = parse_arguments()
    if args.pair:
        cases = pair(args.binary, *args.pair)
    else:
        cases = (cut(args.binary, seed) for seed in args.seeds)

    held = collections.Counter()
    count = 0
    with tempfile.TemporaryDirectory() as scratch:
        os.makedirs(args.work or scratch, exist_ok=True)
        os.chdir(args.work or scratch)
        for case in cases:
            count += 1
            for law in LAWS:
                held[law] += holds(law, case, args.show)

    print(", ".join(f"{law.__name__} {held[law]}" for law in LAWS), f"of {count} hold")
    sys.exit(0 if all(held[law] == count for law in LAWS) else 1)


if __name__ == "__main__":
    main()
