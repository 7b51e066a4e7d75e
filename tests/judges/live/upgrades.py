"""Upgrades, downgrades and rollbacks on real clusters, with Kafka as the judge of `preflight`.

tests/judge upgrades KRAFTLENS OUT STORY [ARGUMENT...]

The stories:
  walk RELEASE LEVEL static|dynamic COUNT   random requests to a cluster that was formatted at LEVEL
  configs [NAME...]                         one config on 3.9.2, then 4.4.0: does the node start?
  rollback OLD NEW [finalize]               binaries to NEW, perhaps finalize, then the way back
  steps LEVEL [CONFIG [separate]]           the printed steps from 3.9.2 to 4.4.0. CONFIG is a
                                            dynamic one, such as 'TOPIC orders segment.bytes 100000'
  rolling                                   3.9.2 at metadata.version 3.5 to 4.4.0, node by node
  gone                                      a broker of 3.9.2 never comes back

It prints each question, our answer and Kafka's. A line that starts with WRONG is a disagreement,
and makes the exit status 1. OUT must be new. It keeps each question's copy of the cluster as NAME,
and the answer as NAME.txt.
"""

import re
import sys
from pathlib import Path

from judges.live.upgrade.cluster import NEWEST
from judges.live.upgrade.judge import Judge
from judges.live.upgrade.stories import OLDEST, STORIES
from judges.support import kafka, kraftlens


def play(binary, out, story, arguments):
    named_releases = [it for it in arguments if re.fullmatch(r"\d\.\d\.\d", it)]
    kafka.isolate_in(out, {OLDEST, NEWEST, *named_releases})

    judge = Judge(binary)
    story(judge, *arguments)
    print(f"{judge.score[True]} right, {judge.score[False]} wrong, {judge.unjudged} not judged.")
    if not judge.score:
        return 2
    return int(judge.score[False] > 0)


def main(args):
    match args:
        case [binary, out, name, *arguments] if name in STORIES:
            return play(kraftlens.find(binary), Path(out), STORIES[name], arguments)
        case ["--help"]:
            print(__doc__)
            return 0
    print(__doc__, file=sys.stderr)
    return 2


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
