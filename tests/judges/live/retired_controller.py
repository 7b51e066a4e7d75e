"""Carries out the steps of `preflight` for a retired controller, with real Kafka.

tests/judge retired_controller KRAFTLENS static|dynamic|old-address DIR
tests/judge retired_controller KRAFTLENS static-voter|static-combined|dynamic-voter|dynamic-combined|only-voter DIR
tests/judge retired_controller KRAFTLENS auto-join|auto-join-pair DIR

A cluster runs in DIR, which must not exist. One of its controllers is on an old release, and is
retired, so that three voters remain. Retention then deletes every record that shows it as a voter.
Kafka refuses to upgrade the features. The drill takes the steps for stock Kafka from
`preflight -o json`, and runs them with Kafka's own tools, first for a level at which the controller
cannot be unregistered, and then for one at which it can. After each stage, it checks the answers of
`audit` and `preflight`. Exits with 0 if all of that worked.

With `old-address`, the broker bootstraps only from the retired controller, which still runs. After
the steps, the leader is stopped, and the broker must stay up.

In the second form, the leader of four voters is retired while it runs, with the steps of
`preflight --unregister`. The quorum must commit a change after each step and while each node is
down, and `audit` must end without a warning. With `only-voter`, the steps have to add a voter first.

In the third, the controllers have auto-join, and a plain removal is first shown not to last. A pair
of voters has no majority without the one that is retired.
"""

import itertools
import json
import re
import shutil
import sys
import time
from pathlib import Path

from judges.live.everyday import retirement, walk
from judges.live.everyday.drill import check
from judges.support import clusters, kafka, kraftlens
from judges.support.nodes import (
    STARTED,
    Process,
    Program,
    format_arguments,
    quorum_setting,
    wait_for,
    wait_until,
)

OLD_RELEASE = "3.9.2"
OLD_LEVEL = "3.9-IV0"
# Its level does not let Kafka unregister a controller.
FIRST_TARGET = "4.2"
# The default release of tests/oracle/run.
TARGET = "4.4"
RETIRED = 3000
VOTERS = (3001, 3002, 3003)
BROKER = 1
SERVER = "localhost:9092"
NUMBERS = itertools.count(1)
TOOLS = {
    "kafka-cluster.sh": "cluster",
    "kafka-configs.sh": "configs",
    "kafka-features.sh": "features",
    "kafka-metadata-quorum.sh": "quorum",
    "kafka-server-start.sh": "server",
    "kafka-storage.sh": "storage",
    "kafka-topics.sh": "topics",
}
REGISTERED = "Our registration has been persisted"
# The timeouts are long, so that a busy machine causes no election.
SESSION_SECONDS = 30
SETTINGS = f"""\
controller.listener.names=CONTROLLER
controller.quorum.fetch.timeout.ms=10000
broker.session.timeout.ms={SESSION_SECONDS * 1000}
initial.broker.registration.timeout.ms=300000
log.cleaner.dedupe.buffer.size=2097152
num.io.threads=2
num.network.threads=1
"""
# Kafka looks for segments to delete once a minute.
SHORT_RETENTION = """\
metadata.log.max.snapshot.interval.ms=10000
metadata.log.segment.ms=5000
metadata.max.retention.ms=1000
"""


def launch(script, *args):
    """Starts one of Kafka's scripts."""
    tool = TOOLS[script]
    return Program(Path(f"{next(NUMBERS):02}-{tool}.out"), tool, *args)


def stop(server):
    server.stop()
    server.finish()


def address(node):
    return f"localhost:{node + 6100}"


def directory_id(node):
    return f"ZGlyZWN0b3J5LW9mL{node}A"


class Cluster:
    """The nodes in the folder `live`."""

    def __init__(self, is_dynamic):
        self.is_dynamic = is_dynamic
        self.servers = {}
        self.settings = SETTINGS + SHORT_RETENTION
        self.old_server = None

    def configure(self, node, voters):
        """Writes a node's server.properties, and returns its path."""
        home = Path(f"live/node-{node}").absolute()
        home.mkdir(parents=True, exist_ok=True)
        lines = [f"node.id={node}", f"log.dirs={home}/data"]
        if node == BROKER:
            lines += ["process.roles=broker", f"listeners=PLAINTEXT://{SERVER}"]
            # Enabling eligible leader replicas would replace this with the controllers' 1.
            lines.append("min.insync.replicas=2")
        else:
            lines += ["process.roles=controller", f"listeners=CONTROLLER://{address(node)}"]
        lines.append(quorum_setting(voters, address, self.is_dynamic))

        path = home / "server.properties"
        path.write_text(self.settings + "\n".join(lines) + "\n")
        return path

    def create(self, node, voters):
        """Formats a node and starts it."""
        config = self.configure(node, voters)
        args = format_arguments(config, ["--release-version", OLD_LEVEL])
        if self.is_dynamic and node != BROKER:
            initial = (f"{v}@{address(v)}:{directory_id(v)}" for v in voters)
            args += ["--initial-controllers", ",".join(initial)]
        if node != RETIRED:
            launch("kafka-storage.sh", *args).finish()
            self.servers[node] = launch("kafka-server-start.sh", config)
            return

        Process(OLD_RELEASE, "retired.out", "storage", *args).check()
        self.old_server = Process(OLD_RELEASE, "retired.out", "server", config)

    def restart(self, node, voters):
        stop(self.servers[node])
        config = self.configure(node, voters)
        self.servers[node] = launch("kafka-server-start.sh", config)

    def admin(self, tool, *args):
        return launch(tool, "--bootstrap-server", SERVER, *args).finish()

    def remove_old_voter(self):
        voter = ["--controller-id", RETIRED, "--controller-directory-id", directory_id(RETIRED)]
        self.admin("kafka-metadata-quorum.sh", "remove-controller", *voter)

    def quorum(self):
        """The leader's epoch, and the IDs of the voters."""
        status = self.admin("kafka-metadata-quorum.sh", "describe", "--status")
        voters = re.search(r"CurrentVoters:(.*)", status)[1]
        epoch = re.search(r"LeaderEpoch:\s*(\d+)", status)[1]
        return int(epoch), sorted(int(node) for node in re.findall(r'"id": (\d+)', voters))

    def high_watermark(self):
        status = self.admin("kafka-metadata-quorum.sh", "describe", "--status")
        return int(re.search(r"HighWatermark:\s*(\d+)", status)[1])

    def features(self):
        described = self.admin("kafka-features.sh", "describe")
        return dict(re.findall(r"Feature: (\S+).*FinalizedVersionLevel: (\S+)", described))


def ask(binary, *args):
    return json.loads(kraftlens.output(binary, *args, "-o", "json"))


def controllers(binary):
    listed = kraftlens.run(binary, "list", "live", "controllers", "-o", "json")
    return [row["id"] for row in json.loads(listed.stdout)["rows"]] if listed.stdout else []


def retire_a_controller(binary, cluster):
    """Leaves a cluster with three voters, in which the old controller is still registered."""
    first_voters = (RETIRED, *VOTERS) if cluster.is_dynamic else (RETIRED, *VOTERS[:2])
    for node in first_voters:
        cluster.create(node, first_voters)
    wait_for("the old controller", lambda: RETIRED in controllers(binary), interval=3)
    cluster.old_server.stop()
    shutil.rmtree(f"live/node-{RETIRED}")

    if not cluster.is_dynamic:
        cluster.create(VOTERS[2], VOTERS)
        for node in VOTERS[:2]:
            cluster.restart(node, VOTERS)
    cluster.create(BROKER, VOTERS)
    cluster.servers[BROKER].expect(STARTED)
    if cluster.is_dynamic:
        cluster.remove_old_voter()
    for node in VOTERS:
        cluster.servers[node].expect(REGISTERED)
    cluster.admin("kafka-topics.sh", "--create", "--topic", "orders")


def leave_broker_with_old_address(binary, cluster):
    """The old controller leaves the voters, but keeps telling the broker who the leader is."""
    first_voters = (RETIRED, *VOTERS)
    for node in first_voters:
        cluster.create(node, first_voters)
    cluster.create(BROKER, [RETIRED])
    cluster.servers[BROKER].expect(STARTED)
    wait_for("the old controller", lambda: RETIRED in controllers(binary), interval=3)
    cluster.remove_old_voter()
    cluster.admin("kafka-topics.sh", "--create", "--topic", "orders")


def check_broker_survives_failover(cluster):
    """Only a broker that has found the new leader can forward a request, and get a replica."""
    status = cluster.admin("kafka-metadata-quorum.sh", "describe", "--status")
    stop(cluster.servers[int(re.search(r"LeaderId:\s*(\d+)", status)[1])])
    time.sleep(SESSION_SECONDS + 10)
    output = cluster.admin("kafka-topics.sh", "--create", "--topic", "later")
    check("Created topic" in output, "the broker was cut off when the leader stopped")


def follow_steps_with_old_address(binary):
    cluster = Cluster(is_dynamic=True)
    cluster.settings = SETTINGS
    leave_broker_with_old_address(binary, cluster)
    check_refusal(binary, cluster)
    upgrade(binary, cluster, FIRST_TARGET)
    check_broker_survives_failover(cluster)
    print("passed")


def first_offset(node):
    segments = Path(f"live/node-{node}/data/__cluster_metadata-0").glob("*.log")
    return min(int(segment.stem) for segment in segments)


def delete_old_log(cluster):
    """Waits until no node has the records so far, and then keeps all later ones."""
    nodes = (*VOTERS, BROKER)
    end = cluster.high_watermark()
    wait_for(f"the deletion of offset {end}", lambda: min(map(first_offset, nodes)) > end)

    cluster.settings = SETTINGS
    for node in nodes:
        cluster.restart(node, VOTERS)
        cluster.servers[node].expect(STARTED if node == BROKER else REGISTERED)
    # Kafka: a voter tells a new leader that it supports kraft.version 1 only after a fetch timeout.
    time.sleep(15)


def condition(fix):
    return fix["onlyIf"]["summary"] if fix["onlyIf"] else ""


def carry_out(cluster, steps):
    """Does what the steps say, and replaces only their placeholders."""
    server = None
    for step in steps:
        print("-", step["summary"], flush=True)
        argv = step["command"] and step["command"]["argv"]
        if "steps" in step:
            carry_out(cluster, step["steps"])
        elif "file" in step:
            text = "\n".join(step["file"]["lines"]) + "\n"
            text = text.replace("HOST", "localhost").replace("EMPTY_DIRECTORY", "temporary")
            Path(step["file"]["name"]).write_text(text)
        elif argv and TOOLS[argv[0]] == "server":
            server = launch(*argv)
        elif argv:
            launch(*argv).finish()
        elif step["summary"] == f"stop controller {RETIRED} if it is still running":
            cluster.old_server.stop()
        elif listed := re.search(f"lists voters (.*) on broker {BROKER}, ", step["summary"]):
            cluster.restart(BROKER, [int(voter) for voter in re.findall(r"\d+", listed[1])])
            cluster.servers[BROKER].expect(STARTED)
        else:
            awaited = re.fullmatch('stop it when it logs "(.*)"', step["summary"])
            check(awaited and server, "the drill does not know how to do this")
            server.expect(awaited[1])
            stop(server)


def min_isr(cluster):
    topic = cluster.admin("kafka-configs.sh", "--describe", "--all", "--topic", "orders")
    return re.search(r"min\.insync\.replicas=(\d+)", topic)[1]


def check_refusal(binary, cluster):
    refusal = cluster.admin("kafka-features.sh", "upgrade", "--release-version", FIRST_TARGET)
    check(f"Controller {RETIRED}" in refusal, "Kafka did not refuse the upgrade")
    answer = ask(binary, "preflight", "live", FIRST_TARGET)
    check(answer["accepted"] is False, "preflight did not predict the refusal")


def upgrade(binary, cluster, target):
    answer = ask(binary, "preflight", "live", target)
    quorum = cluster.quorum()
    check(quorum[1] == list(VOTERS), f"the voters are {quorum[1]}")

    steps = [step for step in answer["steps"] if condition(step) in ("", "with stock Kafka")]
    carry_out(cluster, steps)

    expected = {it["feature"]: str(it["level"]) for it in answer["variants"][0]["changes"]}
    expected["metadata.version"] = target

    def is_upgraded():
        levels = {name: level.split("-IV")[0] for name, level in cluster.features().items()}
        return levels == expected

    check(wait_until(is_upgraded, 30, interval=3), f"the levels are not {expected}")
    check(cluster.quorum() == quorum, "the steps caused an election, or changed the voters")
    check(min_isr(cluster) == "2", "the upgrade changed min.insync.replicas")


def problems_of_retired(binary):
    """What `audit` says about the retired controller. It must not call it joining."""
    [answer] = ask(binary, "audit", "live", "-v")["clusters"]
    operations = [it["operation"] for it in answer["operations"] if RETIRED in it["nodes"]]
    check("controller-joining" not in operations, "audit says that the controller is joining")

    problems = []
    for problem in answer["problems"]:
        check(problem["severity"] != "error", f"audit has the error {problem['code']}")
        if any(RETIRED in subject["nodes"] for subject in problem["subjects"]["objects"]):
            problems.append(problem)
    return problems


def check_stays_retired(binary):
    """The temporary node has registered, and the controller cannot be unregistered yet."""
    problems = problems_of_retired(binary)
    found = [(problem["code"], problem["severity"]) for problem in problems]
    check(found == [("stale-controller", "info")], f"audit reports {found}")
    for fix in problems[0]["fixes"]:
        if fix["command"] and "add-controller" in fix["command"]["argv"]:
            check("retired" in condition(fix), "audit advises making the controller a voter")

    answer = ask(binary, "preflight", "live", TARGET)
    check(answer["accepted"] is True, "the new registration blocks the next upgrade")
    last_command = answer["steps"][-1]["command"]["argv"]
    check("unregister-controller" in last_command, "preflight does not unregister the controller")


def check_is_gone(binary):
    check(RETIRED not in controllers(binary), "the retired controller is still registered")
    check(problems_of_retired(binary) == [], "audit still reports the controller")
    answer = ask(binary, "preflight", "live", TARGET)
    check(answer["accepted"] is True, "preflight refuses the level that the cluster has")
    check(
        str(RETIRED) not in json.dumps(answer["steps"]), "preflight has a step for the controller"
    )


def check_revert_script(binary):
    """Feature levels and voters are no settings, so the script must leave them alone."""
    script = kraftlens.output(binary, "diff", "before", "live", "-o", "commands")
    check("remove-controller" not in script, "the script offers to remove a voter")
    check("kafka-features.sh" not in script, "the script changes a feature level")


def retire_a_live_voter(binary, layout, out):
    walk.enter(out, retirement.RELEASE)
    cluster = retirement.Retirement(binary, layout)
    cluster.run()
    cluster.kafka.kill_all()
    print("passed")


def main():
    if len(sys.argv) != 4 or sys.argv[2] not in (
        "static",
        "dynamic",
        "old-address",
        *retirement.LAYOUTS,
    ):
        print(__doc__)
        sys.exit(0 if "--help" in sys.argv else 2)
    binary = kraftlens.find(sys.argv[1])
    if sys.argv[2] in retirement.LAYOUTS:
        retire_a_live_voter(binary, sys.argv[2], Path(sys.argv[3]))
        return

    kafka.isolate_in(Path(sys.argv[3]), [OLD_RELEASE])
    if sys.argv[2] == "old-address":
        follow_steps_with_old_address(binary)
        return

    cluster = Cluster(is_dynamic=sys.argv[2] == "dynamic")
    retire_a_controller(binary, cluster)
    delete_old_log(cluster)
    clusters.copy(Path("live"), Path("before"))
    check_refusal(binary, cluster)
    upgrade(binary, cluster, FIRST_TARGET)
    check_stays_retired(binary)
    upgrade(binary, cluster, TARGET)
    check_revert_script(binary)
    check_is_gone(binary)
    print("passed")


if __name__ == "__main__":
    main()
