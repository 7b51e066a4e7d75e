#!/usr/bin/env -S python3 -B
"""Repairs the drills again, and has real Kafka judge them. See README.md beside this file.

rerun.py KRAFTLENS [LINE...]

Prints a new row for each LINE of results.jsonl, or for all. Exits with 1 if one differs from the
old row in more than the id of its plan.
"""

import json
import re
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
REPORTED = ("verdict", "messages", "groupOffsets", "newMessages", "missing", "problems")


def nodes(cluster):
    return sorted(config.parent for config in cluster.glob("*/server.properties"))


def run(*command):
    """Returns the output. Status 1 is an answer, not a failure."""
    ran = subprocess.run(command, capture_output=True, text=True)
    if ran.returncode not in (0, 1):
        raise RuntimeError(f"{command} failed: {ran.stderr}")
    return ran.stdout


def repair(binary, row, cluster):
    """Returns the id of the plan."""
    source = cluster
    if row["bundles"]:
        source = cluster.with_name("bundles")
        source.mkdir()
        for node in nodes(cluster):
            run(binary, "bundle", "--reveal", node, "--out", source / f"{node.name}.tar.gz")

    plan = cluster.with_name("plan")
    answer = run(binary, "recover", source, "--out", plan, "-o", "json", *row["options"])
    for node in nodes(cluster):
        disks = [path for path in node.iterdir() if path.is_dir()]
        run(binary, "apply", plan, "--yes", "--node", node.name.rpartition("-")[2], *disks)
    return json.loads(answer)["planId"]


def write_hosts(cluster):
    names = {"localhost"}
    for node in nodes(cluster):
        names.update(re.findall(r"://([^:]+):", (node / "server.properties").read_text()))
    (cluster / "hosts").write_text("".join(f"127.0.0.1 {name}\n" for name in sorted(names)))


def judge(row, cluster):
    steps = ["start", "wait", "produce", "stop"] if row["restarted"] else []
    command = [HERE.parent / "oracle/run", "drill", *steps, "start", "judge"]
    output = subprocess.run(command, cwd=cluster, stdout=subprocess.PIPE, text=True).stdout
    if not output:
        raise RuntimeError(f"Kafka gave no report for {row['drill']}")
    report = json.loads(output.splitlines()[-1])
    return {key: report.get(key) for key in REPORTED}


def rerun(binary, row):
    with tempfile.TemporaryDirectory() as scratch:
        cluster = Path(scratch, row["drill"])
        run("tar", "-xf", HERE / "clusters.tar.zst", "-C", scratch, row["drill"])
        plan = repair(binary, row, cluster)

        # The repair must not see the answers.
        run("tar", "-xf", HERE / "expected.tar.zst", "-C", scratch, row["drill"])
        write_hosts(cluster)
        return row | {"plan": plan} | judge(row, cluster)


def main(binary, *lines):
    rows = [json.loads(line) for line in (HERE / "results.jsonl").read_text().splitlines()]
    if lines:
        rows = [rows[int(line) - 1] for line in lines]

    status = 0
    for old in rows:
        new = rerun(binary, old)
        print(json.dumps(new, separators=(",", ":")), flush=True)
        if any(new[key] != old[key] for key in REPORTED):
            status = 1
    return status


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if sys.argv[1:] else __doc__)
