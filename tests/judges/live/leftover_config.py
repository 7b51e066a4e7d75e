"""Makes a real node keep the configs of deleted topics, and cures that with the steps of `audit`.

tests/judge leftover_config KRAFTLENS RELEASE DIR

While node 6 is down, two topics are created with a config and deleted, and one of them is created
again without it. Kafka's own answers show that node 6 applies the old config, that deleting the
config does not help, and that the printed steps do. Exits with 0 if all of that is so.
"""

import sys
from pathlib import Path

from judges.live.changes.describe_configs import describe_configs
from judges.live.everyday.drill import Drill, check
from judges.live.everyday.walk import enter
from judges.support import kraftlens
from judges.support.nodes import wait_for

# Three combined nodes, with a snapshot every 12 seconds.
SEED = 4
NODE = 6
KEY = "retention.ms"
OLD_VALUE = "21600000"
CREATE = "topics --create --replica-assignment 4:5:6 --topic"


def brokers_with_config(topic):
    resource = f"topic:{topic}"
    configs = {node: describe_configs(node, [resource])[resource] for node in (4, 5, 6)}
    return [node for node, found in configs.items() if found[KEY]["source"] == "topic"]


def leave_configs_behind(cluster):
    cluster.start_all()
    cluster.take_down(NODE)
    for topic in ("clicks", "scratch"):
        cluster.tool(f"{CREATE} {topic} --config {KEY}={OLD_VALUE}")
        cluster.tool(f"topics --delete --topic {topic}")
    cluster.tool(f"{CREATE} clicks")
    cluster.start(NODE)
    check(brokers_with_config("clicks") == [NODE], "Kafka did not keep the config")

    delete = f"configs --alter --topic clicks --delete-config {KEY}"
    cluster.tool(delete, must_succeed=False)
    cluster.settle()
    check(brokers_with_config("clicks") == [NODE], "deleting the config was enough")


def follow_steps(cluster):
    # Until the nodes have written snapshots, audit only predicts what their next start would do.
    def is_in_snapshot():
        return [problem["scope"] for problem in cluster.problems()] == ["state"]

    wait_for("a warning about the snapshot", is_in_snapshot, interval=3)
    [problem] = cluster.problems()
    check(problem["code"] == "orphan-topic-config", f"audit reports {problem['code']}")
    check(problem["summary"].startswith(f"node {NODE} "), problem["summary"])

    for fix in problem["fixes"]:
        print("-", fix["summary"], flush=True)
        if fix["command"]:
            argv = fix["command"]["argv"]
            cluster.run_command([word.replace("VALUE", "604800000") for word in argv])
        elif fix["summary"].startswith("delete the config after you have set it"):
            cluster.tool(f"configs --alter --topic clicks --delete-config {KEY}")
        elif fix["summary"].startswith("create a topic named scratch, and delete it"):
            cluster.tool(f"{CREATE} scratch")
            cluster.tool("topics --delete --topic scratch")
        elif fix["summary"].startswith("set the config before you start a stopped broker"):
            print("  (all brokers are running)", flush=True)
        else:
            check(False, "the drill does not know how to do this")
        cluster.settle()


def check_cure(cluster):
    check(not brokers_with_config("clicks"), "the config is still there")
    check(not cluster.problems(), "audit still has a warning")

    cluster.roll([NODE])
    cluster.tool(f"{CREATE} scratch")
    cluster.settle()
    for topic in ("clicks", "scratch"):
        check(not brokers_with_config(topic), f"{topic} has the config after a restart")
    check(not cluster.problems(), "audit has a warning after a restart")


def main():
    if len(sys.argv) != 4:
        print(__doc__)
        sys.exit(0 if "--help" in sys.argv else 2)
    binary = kraftlens.find(sys.argv[1])
    enter(Path(sys.argv[3]), sys.argv[2])

    cluster = Drill(binary, sys.argv[2], SEED)
    leave_configs_behind(cluster)
    follow_steps(cluster)
    check_cure(cluster)
    cluster.kafka.kill_all()
    print("passed")


if __name__ == "__main__":
    main()
