"""Repairs the drills again, and has real Kafka judge them. See tests/data/drills/README.md.

tests/judge rerun_drills KRAFTLENS [LINE...]

Prints a new row for each LINE of results.jsonl, or for all. Exits with 1 if one differs from the
old row in more than the ID of its plan.
"""

import json
import re
import sys
import tempfile
from pathlib import Path

from judges.support import kafka, kraftlens
from judges.support.clusters import nodes, write_hosts
from judges.support.project import TESTS, read_rows, unpack

RECORDINGS = TESTS / "data/drills"
REPORTED = ("verdict", "messages", "groupOffsets", "newMessages", "missing", "problems")


def bundle_nodes(binary, cluster):
    """Returns a new directory with a bundle of each node."""
    bundles = cluster.with_name("bundles")
    bundles.mkdir()
    for node in nodes(cluster):
        kraftlens.output(
            binary, "bundle", "--reveal", node, "--out", bundles / f"{node.name}.tar.gz"
        )
    return bundles


def repair(binary, row, cluster):
    """Runs `recover` and `apply`, and returns the ID of the plan."""
    source = bundle_nodes(binary, cluster) if row["bundles"] else cluster
    plan = cluster.with_name("plan")
    answer = kraftlens.output(
        binary, "recover", source, "--out", plan, "-o", "json", *row["options"]
    )

    for node in nodes(cluster):
        node_id = node.name.rpartition("-")[2]
        disks = [path for path in node.iterdir() if path.is_dir()]
        kraftlens.output(binary, "apply", plan, "--yes", "--node", node_id, *disks)
    return json.loads(answer)["planId"]


def host_names(cluster):
    """The hosts of all listeners, and localhost."""
    names = {"localhost"}
    for node in nodes(cluster):
        settings = (node / "server.properties").read_text()
        names.update(re.findall(r"://([^:]+):", settings))
    return sorted(names)


def judge(row, cluster):
    """Starts the cluster, and returns the fields of a row that describe what Kafka has."""
    write_hosts(cluster, host_names(cluster))
    steps = ["start", "wait", "produce", "stop"] if row["restarted"] else []
    report = kafka.judge(cluster, steps)
    return {key: report.get(key) for key in REPORTED}


def rerun(binary, row):
    """Returns the row with a new plan ID and a new report."""
    with tempfile.TemporaryDirectory() as scratch:
        cluster = Path(scratch, row["drill"])
        unpack(RECORDINGS / "clusters.tar.zst", scratch, row["drill"])
        plan = repair(binary, row, cluster)
        is_called_safe = kraftlens.is_safe_to_start(binary, cluster)

        # The repair must not see the answers.
        unpack(RECORDINGS / "expected.tar.zst", scratch, row["drill"])
        report = judge(row, cluster)
        if is_called_safe and (report["verdict"] == "down" or report["problems"]):
            report["verdict"] = "wrongly safe"
        return row | {"plan": plan} | report


def main(args):
    if not args or args[0].startswith("-"):
        return __doc__

    binary = kraftlens.find(args[0])
    rows = read_rows(RECORDINGS / "results.jsonl")
    if lines := args[1:]:
        rows = [rows[int(line) - 1] for line in lines]

    status = 0
    for old in rows:
        new = rerun(binary, old)
        print(json.dumps(new, separators=(",", ":")), flush=True)
        if any(new[key] != old[key] for key in REPORTED):
            status = 1
    return status


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
