"""Runs real Kafka through tests/oracle/run, which fetches the jars and starts every JVM."""

import json
import os
import subprocess
import sys
from pathlib import Path

from judges.support.clusters import write_hosts
from judges.support.project import TESTS

RUN = TESTS / "oracle/run"
MAIN_CLASSES = {
    "acls": "org.apache.kafka.tools.AclCommand",
    "cluster": "org.apache.kafka.tools.ClusterTool",
    "configs": "org.apache.kafka.tools.ConfigCommand",
    "consume": "org.apache.kafka.tools.consumer.ConsoleConsumer",
    "dump": "org.apache.kafka.tools.DumpLogSegments",
    "election": "org.apache.kafka.tools.LeaderElectionCommand",
    "features": "org.apache.kafka.tools.FeatureCommand",
    "produce": "org.apache.kafka.tools.ProducerPerformance",
    "quorum": "org.apache.kafka.tools.MetadataQuorumCommand",
    "reassign": "org.apache.kafka.tools.reassign.ReassignPartitionsCommand",
    "server": "kafka.Kafka",
    "storage": "kafka.tools.StorageTool",
    "topics": "org.apache.kafka.tools.TopicCommand",
}
# A prefix for a command whose mounts must end with it.
PRIVATE_MOUNTS = ("unshare", "--mount")


def isolate(release=None, prefix=()):
    """Restarts this script in a network namespace, where its fixed ports are free.

    It returns only in the restarted script. The jars of `release`, or else of the default release,
    are fetched first, while there is still a network.
    """
    if "ORACLE_ISOLATED" in os.environ:
        return

    fetch = [RUN, "fetch"]
    if release:
        fetch.append(release)
    subprocess.run(fetch, check=True)

    command = [*prefix, RUN, "isolate", sys.executable, *sys.orig_argv[1:]]
    os.execvp(command[0], command)


def isolate_in(out, releases, hosts=(), may_exist=False):
    """Like `isolate`, but all JVMs end with the script, and it continues in `out`.

    That directory is mounted at /srv, so saved files have the same paths on every machine.
    Kafka resolves only localhost and `hosts`.
    """
    if "ORACLE_ISOLATED" not in os.environ:
        for release in releases:
            subprocess.run([RUN, "fetch", release], check=True)
    isolate(prefix=[*PRIVATE_MOUNTS, "--pid", "--kill-child", "--mount-proc"])

    out.mkdir(parents=True, exist_ok=True)
    subprocess.run(["mount", "--bind", out, "/srv"], check=True)
    os.chdir("/srv")
    Path("work").mkdir(exist_ok=may_exist)
    write_hosts(Path("work"), ["localhost", *hosts])


def judge(cluster, steps=()):
    """Runs steps of Drill.java, starts all nodes, and returns its report on what Kafka has."""
    command = [RUN, "drill", *steps, "start", "judge"]
    output = subprocess.run(command, cwd=cluster, stdout=subprocess.PIPE, text=True).stdout
    if not output:
        raise RuntimeError(f"Kafka gave no report for {cluster} after the steps {steps}")
    return json.loads(output.splitlines()[-1])
