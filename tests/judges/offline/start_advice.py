"""tests/judge start_advice BINARY [SEEDS] [--work DIR]

Advice to start a broker must not lose messages, and must be plain where the start is harmless.

A seed plays a story on a model of Kafka's controller for one partition, and of each replica's
messages. Stories vary the producer (acks=all, acks=1 or idempotent), forced elections, a
retention that is shortened at the end, a message that a power failure takes from one replica, and
writes without a quorum. A voter may also have a dynamic config, a file or a release of its own, and
the advice has to hold under each voter as the next controller. `audit -o json` is asked about six
views of each story, which --work keeps:

whole       the whole logs of the three controllers
kept        a late snapshot, and a segment that has the story but not the creation of the topic
snapshot    that snapshot, and only the records after it
joined      one whole log, and the `snapshot` of another controller, copied three seconds later
disks       all log directories, with the partition's data
no-configs  the same without any server.properties, which is where unclean elections are enabled

The other views come with the server.properties of all controllers, and of each broker that is passed.

no-loss       The plan and the fixes of each problem are followed in every order that they allow,
              and with the backup in place of a check. No message that a disk had is then truncated,
              or newly missing on the leader, unless a backup has it or it was still being
              replicated. `safe` allows any order, and so does the reason `absent-configs`. Only
              `disks` shows the retention, so only there does it count.
calm          If the view proves a start harmless, it is advised, after no backup and no check.
check-ends    With one controller and the directories that the checks name, no check remains, and
              no-loss holds for that answer too.
no-idle-wait  A broker that cannot be elected is not told to wait. `no-configs` is exempt.

A start is proven harmless if the broker has the only replica, or if the partition has had a leader
ever since the broker was last in the ISR, each one elected from the ISR. A power cut leaves no
record, so that leader may be dead. If the broker could then be elected, it has to wait until the
partition has a leader. Nothing is proven for a cluster that was shut down: its controllers may come
from a backup.
"""

import argparse
import collections
import sys
import tempfile
from functools import partial
from pathlib import Path

from judges.offline.starts.laws import LAWS, Case, audit_view
from judges.offline.starts.stories import play_story
from judges.offline.starts.views import VIEWS, write_views
from judges.support import kraftlens
from judges.support.parallel import map_seeds
from judges.support.seeds import parse_seeds


def judge(binary, work, seed):
    """Prints each fault, and returns whether each law that applies holds in each view."""
    cluster = play_story(seed)
    results = {}
    with tempfile.TemporaryDirectory() as scratch:
        root = Path(work or scratch).absolute() / str(seed)
        write_views(cluster, root)
        for view in VIEWS:
            case = Case(binary, cluster, root, view, audit_view(binary, root, view))
            for name, law in LAWS.items():
                faults = law(case)
                if faults is not None:
                    results[name, view] = not faults
                if faults:
                    story = f"{cluster.setup}: {', '.join(cluster.story)}"
                    print(f"{name} seed {seed} {view}: {'; '.join(faults)}\n    {story}")
    sys.stdout.flush()
    return results


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("binary", type=kraftlens.find)
    parser.add_argument("seeds", type=parse_seeds, nargs="?", default="0-99")
    parser.add_argument("--work")
    args = parser.parse_args()

    judged = collections.Counter()
    held = collections.Counter()
    for results in map_seeds(partial(judge, args.binary, args.work), args.seeds):
        judged.update(results.keys())
        held.update(key for key, holds in results.items() if holds)

    for name in LAWS:
        counts = [f"{view} {held[name, view]}/{judged[name, view]}" for view in VIEWS]
        print(f"{name} holds: {', '.join(counts)}")
    sys.exit(0 if held == judged else 1)


if __name__ == "__main__":
    main()
