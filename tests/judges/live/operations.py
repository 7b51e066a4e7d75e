"""Everyday operations, with real Kafka as the judge of kraftlens. See tests/data/operations/README.md.

tests/judge operations judge KRAFTLENS [MOMENTS]     prints each wrong answer, and a score
tests/judge operations run MOMENT KRAFTLENS ARG...   runs a command as if the moment's nodes were running
tests/judge operations record OUT SEED               runs Kafka, and saves about 40 moments in OUT

MOMENTS is a directory or an archive with one or more runs. The default is the saved runs.
"""

import collections
import sys
import tempfile
from pathlib import Path

from judges.live.everyday import month
from judges.live.everyday.checks import CHECKS
from judges.live.everyday.cluster import HOSTS
from judges.live.everyday.moments import Moment, compile_fixed_clock
from judges.support import kafka, kraftlens
from judges.support.clusters import remove
from judges.support.project import TESTS, unpack

SAVED_RUNS = TESTS / "data/operations/moments.tar.zst"


def find_wrong_answers(check, moment, past):
    """Returns a line for each wrong answer, or None if the check has no question here."""
    try:
        answers = [(Moment.last_question, wrong) for wrong in check(moment, past)]
    except (TypeError, LookupError, ValueError) as error:
        answers = [(Moment.last_question, [f"no answer in the expected form: {error!r}"])]

    if not answers:
        return None
    return [f"{question}: {'; '.join(wrong)}" for question, wrong in answers if wrong]


def judge(binary, runs, scratch):
    """Returns the exit status. Each check counts once in a moment."""
    fixed_clock = compile_fixed_clock(scratch)
    if runs.is_file():
        unpack(runs, scratch)
        runs = scratch

    asked = collections.Counter()
    right = collections.Counter()
    past_by_run = collections.defaultdict(list)
    for folder in sorted(file.parent for file in runs.resolve().glob("**/truth.json")):
        moment = Moment(folder, binary, fixed_clock)
        past = past_by_run[folder.parent]
        for check in CHECKS:
            wrong = find_wrong_answers(check, moment, past)
            if wrong is None:
                continue
            for line in wrong:
                print(f"{folder.parent.name}/{folder.name}: {check.__name__}: {line}", flush=True)
            asked[check.__name__] += 1
            right[check.__name__] += not wrong
        past.append(moment)

    if not asked:
        print(f"{runs} has no moments", file=sys.stderr)
        return 2
    scores = ", ".join(f"{name} {right[name]}/{count}" for name, count in asked.items())
    print(f"{right.total()} of {asked.total()} right: {scores}")
    return int(right.total() < asked.total())


def record(out, seed):
    kafka.isolate_in(out, month.RELEASES, HOSTS)

    cluster = month.Month(seed)
    cluster.live()
    cluster.kafka.kill_all()
    remove(Path("live"))
    remove(Path("work"))


def main(args, scratch):
    match args:
        case ["judge", binary]:
            return judge(kraftlens.find(binary), SAVED_RUNS, scratch)
        case ["judge", binary, runs]:
            return judge(kraftlens.find(binary), Path(runs), scratch)
        case ["run", folder, binary, *command]:
            moment = Moment(Path(folder), kraftlens.find(binary), compile_fixed_clock(scratch))
            return moment.run(command).returncode
        case ["--help"]:
            print(__doc__)
            return 0
    print(__doc__, file=sys.stderr)
    return 2


if __name__ == "__main__":
    if len(sys.argv) == 4 and sys.argv[1] == "record":
        record(Path(sys.argv[2]), int(sys.argv[3]))
    else:
        with tempfile.TemporaryDirectory() as directory:
            sys.exit(main(sys.argv[1:], Path(directory)))
