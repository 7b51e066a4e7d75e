"""Follows the advice of `audit` on real Kafka, and asks real clients whether it helped.

tests/judge follow_advice list                           the stories, and what each one does
tests/judge follow_advice run KRAFTLENS OUT [STORY...]   runs them, by default all, in about an hour

Each story gets a new cluster. It makes a state, shows the trouble with a client, and follows the
help. It then checks that Kafka accepts it, that the trouble is gone, and that `audit` says so.
Words cannot be run, so a story quotes those that it follows, and ends if `audit` no longer says them.
The stories about starts and last copies take the plan's steps by their typed fields instead.

OUT must be new. OUT/STORY has story.txt with every command and audit, kafka.log, and a copy of all
nodes for each audit. The exit status is 0 if every check holds, 1 if not, and 2 if a story could
not be played.
"""

import subprocess
import sys
import time
import traceback
from pathlib import Path

# These register their stories.
from judges.live.advice import (  # noqa: F401
    brokers,
    configs,
    contents,
    coordinators,
    elections,
    last_copies,
    needed_nodes,
    next_controller,
    quorum,
    restarts,
    security,
    shutdowns,
    starts,
    stops,
    tails,
)
from judges.live.advice.cluster import Cluster, Servers
from judges.live.advice.story import STORIES, AdviceChanged, LostRace
from judges.support import kafka, kraftlens
from judges.support.clusters import remove

HOSTS = "127.0.0.1 localhost\n127.0.0.9 app.example\n"
MAX_REPLAYS = 9


def enter(out):
    """Continues in OUT, as /srv, without a network. All JVMs end with this script."""
    kafka.isolate_in(out, Servers.ALL_RELEASES)

    # librdkafka resolves no name on a machine whose only address is 127.0.0.1.
    subprocess.run(["ip", "address", "add", "127.0.0.2/8", "dev", "lo"], check=True)
    Path("work/hosts").write_text(HOSTS)


def play(name, binary, servers, replays=MAX_REPLAYS):
    """Returns the exit status of one story."""
    cluster = Cluster(Path(name), binary, servers)
    try:
        STORIES[name](cluster)
        return int(cluster.fault_count > 0)
    except AdviceChanged as change:
        print(f"  advice changed: {change}")
        return 2
    except LostRace as race:
        print(f"  lost a race: {race}", flush=True)
        if not replays:
            return 2
    except kraftlens.Crash:
        raise
    except Exception:
        traceback.print_exc(file=sys.stdout)
        return 2
    finally:
        cluster.end()

    remove(Path(name))
    return play(name, binary, servers, replays - 1)


def run(binary, out, names):
    enter(out)
    servers = Servers()
    statuses = []
    for name in names:
        print(name, flush=True)
        start = time.monotonic()
        statuses.append(play(name, binary, servers))
        print(f"  {time.monotonic() - start:.0f} s", flush=True)

    remove(Path("live"))
    print(f"{statuses.count(0)} of {len(names)} stories hold, {statuses.count(2)} not judged")
    return max(statuses)


def main(args):
    match args:
        case ["list"]:
            for name, story in STORIES.items():
                print(f"{name}: {story.__doc__}")
            return 0
        case ["run", binary, out, *names] if set(names) <= set(STORIES):
            return run(kraftlens.find(binary), Path(out), names or list(STORIES))
        case ["--help"]:
            print(__doc__)
            return 0
    print(__doc__, file=sys.stderr)
    return 2


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
