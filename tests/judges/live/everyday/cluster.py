"""Runs a real cluster in the current directory, and saves its moments there."""

import json
import os
import re
import shlex
import shutil
import sys
import time
from pathlib import Path

from judges.live.everyday.moments import administered_objects
from judges.support import kafka
from judges.support.clusters import copy
from judges.support.jvms import Tools
from judges.support.nodes import (
    KAFKA_LOG,
    Nodes,
    initial_controllers,
    quorum_setting,
    wait_for,
)

HOSTS = [f"node-{node}.example" for node in range(1, 9)]
TOOLS = kafka.MAIN_CLASSES | {
    "facts": "kraftlens.oracle.Facts",
    "groups": "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
}
# Some tools exit with 0 after a refusal.
REFUSAL = re.compile("Exception|Could not|Can not|does not support")

# Small fetches let a throttle slow down a reassignment. Frequent snapshots age the log.
SETTINGS = """\
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT
sasl.enabled.mechanisms=SCRAM-SHA-256
listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config=\
org.apache.kafka.common.security.scram.ScramLoginModule required;
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:ANONYMOUS
auto.create.topics.enable=false
offsets.topic.num.partitions=3
offsets.topic.replication.factor=3
offsets.retention.minutes=5256000
transaction.state.log.num.partitions=2
transaction.state.log.replication.factor=3
transaction.state.log.min.isr=2
default.replication.factor=3
log.initial.task.delay.ms=1000
log.index.size.max.bytes=4096
log.cleaner.dedupe.buffer.size=2097152
metadata.log.max.record.bytes.between.snapshots=32768
initial.broker.registration.timeout.ms=300000
controller.quorum.retry.backoff.ms=200
num.network.threads=1
num.io.threads=2
background.threads=2
group.coordinator.threads=1
replica.fetch.max.bytes=16384
broker.session.timeout.ms=15000
controller.quorum.fetch.timeout.ms=10000
controller.quorum.election.timeout.ms=3000
"""


def controller_address(node):
    return f"node-{node}.example:930{node}"


class Cluster:
    """The nodes of each release share a JVM. Their files are in live/node-ID."""

    def __init__(self, roles, release, is_dynamic, settings):
        self.nodes = {}
        for node, its_roles in roles.items():
            self.add_node(node, its_roles, release)
        self.is_dynamic = is_dynamic
        self.settings = settings + SETTINGS
        self.voters = self.with_role("controller")
        self.operation = "begin"
        # Controllers that were removed, and are still registered.
        self.ghosts = []
        # What has changed since the last moment, although Kafka's facts do not show it.
        self.unseen_changes = []
        self.facts = None

        self.saved = []
        self.kafka = Nodes(lambda node: self.nodes[node]["release"], self.jvm_key)
        brokers = [*self.with_role("broker"), 8]
        servers = ",".join(f"node-{node}.example:910{node}" for node in brokers)
        self.tools = Tools(servers, ".", KAFKA_LOG)

    def add_node(self, node, roles, release):
        self.nodes[node] = {"roles": roles, "release": release, "runs": False}

    def remove_node(self, node):
        del self.nodes[node]
        shutil.rmtree(f"live/node-{node}")

    def with_role(self, role):
        return [node for node, about in self.nodes.items() if role in about["roles"]]

    def running(self, role=""):
        return [node for node in self.with_role(role) if self.nodes[node]["runs"]]

    def jvm_key(self, node):
        """Nodes with the same key share a JVM."""
        return self.nodes[node]["release"]

    def tool(self, line, must_succeed=True):
        """Runs a tool. The first word is a key of TOOLS."""
        name, *args = shlex.split(line)
        status, output = self.tools.call(TOOLS[name], args)

        is_accepted = status == 0 and (name == "facts" or not REFUSAL.search(output))
        if name != "facts":
            print(time.strftime("%T"), line, "->", " ".join(output.split())[:200], flush=True)
        if must_succeed and not is_accepted:
            sys.exit(f"Kafka refused {line}: {output}")
        return {"request": line, "accepted": is_accepted, "answer": output}

    def ask_for_facts(self):
        answer = self.tool("facts describe", must_succeed=False)
        return json.loads(answer["answer"]) if answer["accepted"] else None

    def bootstrap_voters(self, node):
        """The voters that a node lists in controller.quorum.bootstrap.servers."""
        return self.voters

    def configure(self, node):
        """A file is written only before a start, so it always says what the node runs with."""
        roles = self.nodes[node]["roles"]
        listeners = []
        if "broker" in roles:
            listeners.append(f"PLAINTEXT://node-{node}.example:910{node}")
            listeners.append(f"SASL_PLAINTEXT://node-{node}.example:920{node}")
        if "controller" in roles:
            listeners.append(f"CONTROLLER://{controller_address(node)}")

        voters = self.bootstrap_voters(node) if self.is_dynamic else self.voters
        quorum = quorum_setting(voters, controller_address, self.is_dynamic)

        home = Path(f"live/node-{node}").absolute()
        home.mkdir(parents=True, exist_ok=True)
        (home / "server.properties").write_text(
            f"node.id={node}\nprocess.roles={roles}\nlog.dirs={home}/data\n"
            f"listeners={','.join(listeners)}\n{quorum}\n{self.settings}"
        )

    def format(self, node, quorum_option="--no-initial-controllers"):
        self.configure(node)
        self.kafka.format(node, quorum_option if self.is_dynamic else "")

    def start_all(self):
        """Formats and starts a new cluster."""
        option_of_voters = initial_controllers(self.voters, controller_address)
        for node in self.nodes:
            if node in self.voters:
                self.format(node, option_of_voters)
            else:
                self.format(node)
        self.start(*self.nodes)

    def start(self, *nodes, is_watched=False):
        """A watched broker gets a moment between its registration and its unfencing."""
        with KAFKA_LOG.open() as log:
            log.seek(0, os.SEEK_END)
            for node in nodes:
                self.configure(node)
                self.kafka.begin_start(node)
                self.nodes[node]["runs"] = True
            if is_watched and nodes[0] in self.with_role("broker"):
                registered = "Successfully registered broker"
                wait_for("a registration", lambda: registered in log.read(), interval=0.01)
                self.save_moment(f"{nodes[0]} starts", starting=list(nodes))

        self.kafka.finish(*nodes)
        self.settle()

    def stop(self, node, is_watched=False, **truth):
        self.kafka.stop(node)
        self.nodes[node]["runs"] = False
        self.settle()
        if is_watched:
            self.note_answer("stop", node=node, **self.health())
            self.save_moment(f"{node} is down", **truth)

    def settle(self, may_be_moving=False):
        """Waits until Kafka says twice that the running brokers, and no others, are in sync."""
        up = set(self.running("broker"))

        def is_in_sync(partition):
            if partition["moving"]:
                return may_be_moving
            alive = up & set(partition["replicas"])
            return not alive or (partition["leader"] in up and set(partition["isr"]) == alive)

        def is_calm():
            before = self.facts
            self.facts = self.ask_for_facts()
            return (
                self.facts
                and self.facts == before
                and set(self.facts["unfenced"]) == up
                and self.facts["leader"] in self.running()
                and all(map(is_in_sync, self.facts["partitions"].values()))
            )

        self.facts = None
        wait_for("a calm cluster", is_calm)

    def health(self):
        health = {"offline": [], "underReplicated": [], "underMinIsr": []}
        for name, partition in self.facts["partitions"].items():
            configs = self.facts["configs"]["topic:" + name.rsplit("-", 1)[0]]
            is_offline = partition["leader"] < 0
            if is_offline:
                health["offline"].append(name)
            elif len(partition["isr"]) < int(configs["min.insync.replicas"][0]):
                health["underMinIsr"].append(name)
            if is_offline or len(partition["isr"]) < len(partition["replicas"]):
                health["underReplicated"].append(name)
        return health

    def save_moment(self, phase, **more):
        """Copies all nodes. While one starts or all are stopped, the facts are the last known."""
        is_exact = bool(self.running()) and "starting" not in more
        name = f"{len(self.saved):02}-{self.operation}-{phase}"
        folder = Path(re.sub("[_ ]", "-", name))
        while True:
            if is_exact:
                self.tool("facts write orders 3")
                self.settle(may_be_moving=True)
            clock = self.copy_while_suspended(folder)
            if not is_exact or self.ask_for_facts() == self.facts:
                break
            shutil.rmtree(folder)

        truth = {"operation": self.operation, "phase": phase, "clock": clock, "exact": is_exact}
        truth |= {"nodes": self.nodes, "ghosts": self.ghosts, "next": []}
        truth |= {"starting": [], "joining": [], "leaving": []} | more | self.health() | self.facts
        # A deep copy, with the string keys that it has when it is read again.
        truth = json.loads(json.dumps(truth))

        old = administered_objects(self.saved[-1][1] if self.saved else truth)
        new = administered_objects(truth)
        changed = {name for name in old | new if old.get(name) != new.get(name)}
        truth["changed"] = sorted(changed.union(self.unseen_changes))
        self.unseen_changes = []

        self.saved.append((folder, truth))
        self.write_last_truth()
        print(time.strftime("%T"), folder, truth["changed"], flush=True)

    def copy_while_suspended(self, folder):
        """Returns the time of the copy."""
        with self.kafka.suspended():
            clock = time.time()
            copy(Path("live"), folder)
        return clock

    def note_answer(self, kind, **answer):
        """Adds Kafka's answer to a request to the last moment. Returns whether it was accepted."""
        _, truth = self.saved[-1]
        truth["next"].append({"kind": kind, **answer})
        self.write_last_truth()
        return answer.get("accepted")

    def write_last_truth(self):
        folder, truth = self.saved[-1]
        (folder / "truth.json").write_text(json.dumps(truth, indent=0))
