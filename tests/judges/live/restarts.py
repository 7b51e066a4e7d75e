"""Compares what `audit` predicts for a node's next start with what Kafka's own loader does.

restarts.py KRAFTLENS                   the saved walks, and the recorded replay bugs
restarts.py KRAFTLENS RELEASE PATH...   every node below these directories, which ran that release

Both must name the same lost users, the same extra configs of existing topics, and the same failed
starts. The exit status is 0 if they do, 1 if not, and 2 if there was nothing to judge.
"""

import json
import subprocess
import sys
import tempfile
from pathlib import Path

from judges.support import kafka, kraftlens
from judges.support.project import TESTS, unpack


def ask_kafka(release, directories):
    """Returns a set of differences for each directory. See Restart.java."""
    command = [kafka.RUN, "java", release, TESTS / "oracle/java/Restart.java", *directories]
    output = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout
    return [set(line.split("\t")) - {""} for line in output.splitlines()]


def ask_kraftlens(binary, directory):
    """Returns the differences in the same form."""
    [cluster] = json.loads(kraftlens.output(binary, "audit", directory, "-o", "json"))["clusters"]
    paths = set()
    for root in cluster["problems"]:
        for problem in (root, *root["symptoms"]):
            subjects = problem["subjects"]["objects"]
            if problem["code"] == "replay-failure":
                return {"fault"}
            if problem["code"] == "lost-users":
                paths.update(it["path"] for it in subjects if it["kind"] == "principal")
            if problem["code"] == "orphan-topic-config":
                rows = kraftlens.output(binary, "list", directory, "topics", "-o", "jsonl")
                topics = {json.loads(row)["name"] for row in rows.splitlines()}
                paths.update(it["path"] for it in subjects if it.get("topic") in topics)
    return paths


def judge(binary, release, paths):
    """Returns the exit status."""
    found = sorted(it for path in paths for it in path.glob("**/__cluster_metadata-0"))
    directories = [it for it in found if any(file.stat().st_size for file in it.glob("*.log"))]
    if not directories:
        print(f"Kafka {release}: no node has a log.")
        return 2

    answers = ask_kafka(release, directories)
    wrong_count = 0
    for directory, expected in zip(directories, answers, strict=True):
        predicted = ask_kraftlens(binary, directory)
        if predicted != expected:
            wrong_count += 1
            print(f"{directory}: Kafka has {sorted(expected)}, but audit {sorted(predicted)}")

    print(
        f"Kafka {release}: {len(directories) - wrong_count} of {len(directories)} nodes agree."
        f" A restart changes {sum(map(bool, answers))}."
        f" Not judged: {len(found) - len(directories)} without a log."
    )
    return int(wrong_count > 0)


def judge_saved(binary, scratch):
    unpack(TESTS / "data/operations/walks.tar.zst", scratch)
    unpack(TESTS / "data/answers/advice.tar.zst", scratch)
    paths_by_release = {
        "3.9.2": [*scratch.glob("3.9-*"), scratch / "aborted-migration"],
        "4.1.0": [scratch / "replay-failure"],
        "4.4.0": [*scratch.glob("4.4-*"), scratch / "lost-users", scratch / "old-retention"],
    }
    return max(judge(binary, release, paths) for release, paths in paths_by_release.items())


def main(args):
    match args:
        case ["--help"]:
            print(__doc__)
            return 0
        case [binary]:
            with tempfile.TemporaryDirectory() as scratch:
                return judge_saved(kraftlens.find(binary), Path(scratch))
        case [binary, release, *paths] if paths:
            return judge(kraftlens.find(binary), release, [Path(it) for it in paths])
    print(__doc__, file=sys.stderr)
    return 2


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
