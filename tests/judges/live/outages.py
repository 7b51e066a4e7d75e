"""Real outages, with Kafka as the judge of `whatif`.

tests/judge outages run KRAFTLENS SEEDS OUT   runs Kafka. SEEDS is a list such as 0-11,24
tests/judge outages again KRAFTLENS OUT       no Kafka (needs cc): asks again about the saved seeds
tests/judge outages score OUT                 no Kafka: scores the saved answers

Twelve seeds (0-11, 12-23, ...) share a cluster. A seed makes random topics and some trouble: a
follower that lags, reassignments, a failed disk, a node that is down. It asks `whatif` about a
node, two nodes, a rack or a log directory, and then really takes that away. In odd seeds, the
topics that `whatif` objects to are deleted first, so that its yes is put to the test. The seeds
72, 74, 76, 78 and 108 are fixed stories.

From 1000 on, each seed has its own cluster, on one of four releases. Each broker's bootstrap list
is drawn from the voters, and one voter stops.

`whatif` is asked about four views:
  live        all nodes as they run
  node        one of them, with its server.properties
  copy        a copy of all nodes
  bare        a copy of one log directory, without server.properties

The laws, of which only the last two count if the quorum is lost or a broker is cut off:
  partitions  A partition is listed, with the right impact, if and only if it loses its leader,
              loses messages, or begins to refuse writes with acks=all. Real writes decide that.
  leaders     The new leaders are those that Kafka elects.
  quorum      hasMajority says whether the metadata log still grows, or is null. If it is false,
              no new leaders are promised.
  status      It is 0 if and only if nothing of this was harmed. Every running broker that is
              fenced is among those that "could be cut off". If one of those survives, that is
              counted as a false alarm, which is allowed only from seed 1000 on.

All laws must hold in the view `live`. The other views must get an answer, and a false yes must have
the assumption that failed in its headline. The exit status is 0 if that is so, 1 if not, and 2 if a
seed could not be judged.
OUT/seed-N has story.txt, kafka.json, the copies, and each view's answer.
"""

import sys
import tempfile
import time
from pathlib import Path

from judges.live.everyday.moments import compile_fixed_clock
from judges.live.outage import laws, views
from judges.live.outage.cluster import LAYOUTS, Cluster, draw_layout
from judges.live.outage.seeds import STORIES, Failover, Seed
from judges.support import kafka, kraftlens
from judges.support.clusters import remove
from judges.support.nodes import KafkaFailed
from judges.support.seeds import parse_seeds

SEEDS_PER_CLUSTER = 12


def layout_of(number):
    if number >= laws.FIRST_FAILOVER:
        return draw_layout(number)
    return LAYOUTS[number // SEEDS_PER_CLUSTER % len(LAYOUTS)]


def saved_seeds(out):
    return sorted(file.parent for file in out.glob("seed-*/kafka.json"))


def play(binary, numbers):
    cluster = None
    for number in numbers:
        start = time.monotonic()
        remove(Path(f"seed-{number}"))
        try:
            if cluster and cluster.layout is layout_of(number):
                cluster.restore()
            else:
                clean_up(cluster)
                cluster = Cluster(layout_of(number))
                cluster.begin()
            kind = Failover if number >= laws.FIRST_FAILOVER else STORIES.get(number, Seed)
            kind(cluster, number, binary).play()
            print(f"Seed {number} took {time.monotonic() - start:.0f} s.", flush=True)
        except (OSError, RuntimeError, KafkaFailed) as error:
            print(f"Seed {number} is not judged: {error!r}", flush=True)
            clean_up(cluster)
            cluster = None
    clean_up(cluster)


def clean_up(cluster):
    if cluster:
        cluster.kafka.kill_all()
    for path in (Path("live"), *Path("work").glob("*-disk-*")):
        remove(path)


def run(binary, numbers, out):
    kafka.isolate_in(out, {layout_of(number).release for number in numbers}, may_exist=True)
    play(binary, numbers)

    names = {f"seed-{number}" for number in numbers}
    folders = [folder for folder in saved_seeds(Path()) if folder.name in names]
    for folder in folders:
        views.ask_copies(binary, folder)
    status = laws.score(folders)

    if unjudged := names - {folder.name for folder in folders}:
        print("Not judged:", ", ".join(sorted(unjudged)))
        return status or 2
    return status


def again(binary, out):
    with tempfile.TemporaryDirectory() as scratch:
        fixed_clock = compile_fixed_clock(Path(scratch))
        for folder in saved_seeds(out):
            views.ask_as_if_running(binary, folder, fixed_clock)
            views.ask_copies(binary, folder)
    return laws.score(saved_seeds(out))


def main(args):
    match args:
        case ["run", binary, seeds, out]:
            return run(kraftlens.find(binary), parse_seeds(seeds), Path(out))
        case ["again", binary, out]:
            return again(kraftlens.find(binary), Path(out))
        case ["score", out]:
            return laws.score(saved_seeds(Path(out)))
        case ["--help"]:
            print(__doc__)
            return 0
    print(__doc__, file=sys.stderr)
    return 2


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
