"""Admin changes, restarts and snapshots in an order that a seed chooses. Nothing is damaged."""

import collections
import json
import random
import shutil
import time
from pathlib import Path

from judges.live.changes import administrator
from judges.live.everyday import diary
from judges.live.everyday.cluster import HOSTS, SETTINGS, Cluster, controller_address
from judges.live.everyday.month import NEW_BROKER, NEW_CONTROLLER
from judges.support import kafka
from judges.support.clusters import metadata
from judges.support.nodes import wait_for

KINDS = [kind for kind in administrator.KINDS if kind != "more_threads"]
KINDS += ["create", "recreate", "remove", "topic_config", "short_lived", "produce", "produce"]
# Methods of Walk. The more common events are listed more than once.
EVENTS = ["restart", "restart", "restart", "kill", "kill", "absence", "spare_broker"]
EDITS = ["log.retention.hours=72", "message.max.bytes=3000000", "num.replica.fetchers=2"]
LAYOUTS = [
    dict.fromkeys((4, 5, 6), "broker,controller"),
    {1: "controller"} | dict.fromkeys((4, 5, 6), "broker"),
    dict.fromkeys((1, 2, 3), "controller") | dict.fromkeys((4, 5, 6), "broker"),
]
SHORT_TIMEOUTS = {
    "broker.heartbeat.interval.ms": 500,
    "broker.session.timeout.ms": 7000,
    "controller.quorum.fetch.timeout.ms": 4000,
    "controller.quorum.election.timeout.ms": 1500,
    "replica.fetch.backoff.ms": 200,
}


def enter(out, release):
    """Continues in `out` without a network, where a Walk can run."""
    kafka.isolate_in(out, [release], HOSTS)


def snapshot_settings(seed, release):
    if seed % 3 == 1:
        return {"metadata.log.max.snapshot.interval.ms": 12000}
    if seed % 3 == 2:
        return {}

    settings = {
        "metadata.log.max.record.bytes.between.snapshots": 4096,
        "metadata.max.retention.bytes": 16384,
    }
    if release < "4.1":
        settings["metadata.log.segment.min.bytes"] = 8192
        return settings | {"metadata.log.segment.bytes": 8192}
    return settings | {"internal.metadata.log.segment.bytes": 8192}


def server_settings(seed, release):
    settings = dict(line.split("=", 1) for line in SETTINGS.splitlines())
    del settings["metadata.log.max.record.bytes.between.snapshots"]
    settings |= SHORT_TIMEOUTS | snapshot_settings(seed, release)
    return "".join(f"{key}={value}\n" for key, value in settings.items())


def segments(node):
    return sorted(file.name for file in metadata(Path(f"live/node-{node}")).glob("*.log"))


class Administrator(administrator.Administrator):
    def short_lived(self):
        return self.create("scratch") + self.delete("scratch")

    def produce(self):
        """Only while all nodes run, as a producer would wait for the others."""
        if self.cluster.running() != list(self.cluster.nodes):
            return []
        return [f"facts write {self.pick_topic()} 20"]


class Walk(Cluster):
    """Each node has a JVM of its own, so that it can be killed."""

    def __init__(self, release, seed, roles=None):
        roles = roles or LAYOUTS[seed // 6 % 3]
        super().__init__(roles, release, is_dynamic=bool(seed % 2), settings="")
        self.settings = server_settings(seed, release)
        self.random = random.Random(f"walk {seed}")
        self.release = release
        self.has_tiny_segments = seed % 3 == 0
        self.administrator = Administrator(self, seed, Path("."))
        self.edits = {}
        # Nodes whose file has changed since they started.
        self.edited = set()
        # Nodes that have given up a role.
        self.retired = set()

    def jvm_key(self, node):
        return node

    def configure(self, node):
        super().configure(node)
        with open(f"live/node-{node}/server.properties", "a") as file:
            file.write(self.edits.get(node, ""))

    def live(self, rounds):
        events = ["replace_voter", "edit"]
        if set(self.voters) & set(self.with_role("broker")):
            events.append("give_up_broker_role")
        if self.has_tiny_segments:
            events.append("long_absence")
        events += self.random.choices(EVENTS, k=rounds - len(events))
        self.random.shuffle(events)

        self.start_all()
        self.change(3, "create")
        for self.operation in events:
            self.change(self.random.randint(2, 7))
            getattr(self, self.operation)()

    def fresh_facts(self):
        def has_answered():
            self.facts = self.ask_for_facts()
            return self.facts

        wait_for("an answer", has_answered)
        return self.facts

    def change(self, count, kind=None):
        """Does not wait for a change to spread, so that what comes next may meet it half done."""
        admin = self.administrator
        admin.brokers = [node for node in self.with_role("broker") if node != NEW_BROKER]
        away = [node for node in self.nodes if node not in self.running()]
        for _ in range(count):
            admin.topics = collections.defaultdict(list)
            for name, partition in self.fresh_facts()["partitions"].items():
                replicas = partition["replicas"][: len(admin.brokers)]
                admin.topics[name.rsplit("-", 1)[0]].append({"replicas": replicas})

            chosen = (kind or self.random.choice(KINDS)) if admin.topics else "create"
            for command in getattr(admin, chosen)():
                # These would wait for the node that is away.
                if any(f"--broker {node}" in command or "--throttle" in command for node in away):
                    continue
                command = command.removeprefix("kafka-").replace("reassign-partitions", "reassign")
                self.tool(command.replace("move.json", "live/move.json"), must_succeed=False)

    def take_down(self, node, is_killed=False):
        diary.write("kill -9" if is_killed else "stop", node)
        if is_killed:
            self.kafka.kill(node)
        else:
            self.kafka.stop(node)
        self.nodes[node]["runs"] = False
        self.edited.discard(node)

    def remove_node(self, node):
        self.kafka.kill(node)
        super().remove_node(node)

    def roll(self, nodes):
        for node in nodes:
            self.take_down(node)
            self.start(node)

    def edit_files(self, nodes):
        for node in nodes:
            self.configure(node)
            self.edited.add(node)

    def reassign(self, targets):
        partitions = []
        for name, replicas in targets.items():
            topic, index = name.rsplit("-", 1)
            partitions.append({"topic": topic, "partition": int(index), "replicas": replicas})
        Path("work/move.json").write_text(json.dumps({"version": 1, "partitions": partitions}))
        if partitions:
            self.tool("reassign --execute --reassignment-json-file work/move.json")
        self.settle()

    def drain(self, node):
        self.settle()
        targets = {}
        for name, partition in self.facts["partitions"].items():
            replicas = partition["replicas"]
            if node in replicas:
                unused = [it for it in self.with_role("broker") if it not in replicas]
                targets[name] = [it for it in replicas if it != node] + unused[:1]
        self.reassign(targets)

    def save(self, node):
        """Saves a moment about a node, once all brokers are unfenced and all replicas in sync."""
        folder = Path(f"{len(self.saved):02}-{self.operation.replace('_', '-')}-{node}")
        while True:
            self.settle()
            clock = self.copy_while_suspended(folder)
            if self.ask_for_facts() == self.facts:
                break
            shutil.rmtree(folder)

        truth = {"clock": clock, "nodes": self.nodes, "node": node}
        truth |= {"retired": sorted(self.retired), "edited": sorted(self.edited)}
        truth |= {key: value for key, value in self.facts.items() if key != "configs"}
        self.saved.append((folder, truth))
        self.write_last_truth()
        diary.write("moment", folder)

    def restart(self, is_killed=False):
        node = self.random.choice(list(self.nodes))
        time.sleep(self.random.choice([0, 0, 0, 1]))
        self.take_down(node, is_killed)
        self.start(node)
        self.save(node)

    def kill(self):
        self.restart(is_killed=True)

    def absence(self, needs_snapshot=False):
        """Kafka trims the metadata log once a minute, so a node may need that long to fall behind."""
        node = self.random.choice([it for it in self.nodes if [it] != self.voters])
        self.take_down(node, is_killed=self.random.random() < 0.3)
        self.settle(may_be_moving=True)
        self.change(self.random.randint(4, 8))
        while needs_snapshot and segments(self.fresh_facts()["leader"])[0] <= segments(node)[-1]:
            self.change(1)
            time.sleep(1.5)
        self.start(node)
        self.save(node)

    def long_absence(self):
        self.absence(needs_snapshot=True)

    def spare_broker(self):
        """Adds a broker and gives it replicas, or drains and unregisters the one that was added."""
        node = NEW_BROKER
        if node in self.nodes:
            self.drain(node)
            self.take_down(node)
            self.tool(f"cluster unregister --id {node}")
            self.remove_node(node)
            self.save(self.with_role("broker")[0])
            return

        self.settle()
        self.add_node(node, "broker", self.release)
        self.format(node)
        self.start(node)
        partitions = list(self.facts["partitions"].items())[::2]
        self.reassign({name: [*it["replicas"][1:], node] for name, it in partitions})
        self.save(node)

    def edit(self):
        node = self.random.choice(self.with_role("broker"))
        self.edits[node] = self.random.choice(EDITS) + "\n"
        self.edit_files([node])
        self.save(node)
        self.roll([node])
        self.save(node)

    def give_up_broker_role(self):
        node = self.random.choice([it for it in self.voters if it in self.with_role("broker")])
        self.drain(node)
        self.take_down(node)
        self.nodes[node]["roles"] = "controller"
        self.retired.add(node)
        self.start(node)
        self.save(node)

        self.tool(f"cluster unregister --id {node}")
        self.save(node)

    def replace_voter(self):
        """Adds a controller, and removes another. A combined node goes on as a broker."""
        old = self.random.choice(self.voters)
        self.settle()
        self.add_node(NEW_CONTROLLER, "controller", self.release)
        if self.is_dynamic:
            self.add_dynamic_voter(NEW_CONTROLLER)
        else:
            self.add_static_voter(NEW_CONTROLLER)
        self.save(NEW_CONTROLLER)

        self.voters.remove(old)
        self.retired.add(old)
        if self.is_dynamic:
            self.remove_dynamic_voter(old)
        else:
            self.remove_static_voter(old)
        self.save(old if old in self.nodes else NEW_CONTROLLER)

    def add_dynamic_voter(self, node):
        self.format(node)
        self.start(node)
        line = f"--command-config live/node-{node}/server.properties add-controller"

        def is_added():
            leader = controller_address(self.fresh_facts()["leader"])
            self.tool(f"quorum --bootstrap-controller {leader} {line}", must_succeed=False)
            return str(node) in self.fresh_facts()["voters"]

        wait_for("the new voter", is_added, interval=2)
        self.voters.append(node)

        # Their only bootstrap server may be the next voter to go.
        if len(self.voters) == 2:
            self.roll(self.with_role("broker"))

    def remove_dynamic_voter(self, node):
        directory = self.facts["voters"][str(node)]
        line = f"remove-controller --controller-id {node} --controller-directory-id {directory}"
        self.tool(f"quorum {line}")
        wait_for("a leader", lambda: self.fresh_facts()["leader"] in self.voters)
        self.save(node)
        self.end_controller_role(node)

    def add_static_voter(self, node):
        """The brokers learn of the voter first, so that they can find it if it is elected."""
        controllers = list(self.voters)
        brokers = [it for it in self.running() if it not in controllers]
        self.voters.append(node)
        self.edit_files(self.running())
        self.roll(brokers)
        self.save(controllers[0])

        # It may not finish starting until the others have it in their lists.
        self.format(node)
        self.kafka.begin_start(node)
        self.nodes[node]["runs"] = True
        self.roll(controllers)
        self.kafka.finish(node)

    def remove_static_voter(self, node):
        """The brokers forget the voter last, for the same reason."""
        brokers = [it for it in self.running() if it != node and it not in self.voters]
        self.edit_files(self.voters + brokers)
        if self.facts["leader"] == node:
            self.hand_over_leadership(node)
        self.roll(self.voters)
        self.end_controller_role(node)
        if brokers:
            self.save(brokers[0])
            self.roll(brokers)

    def hand_over_leadership(self, node):
        """Restarts a voter with the file that it has, until another one leads."""
        while self.facts["leader"] == node:
            self.take_down(node)
            self.kafka.start(node)
            self.nodes[node]["runs"] = True
            self.settle()

    def end_controller_role(self, node):
        self.take_down(node)
        if node in self.with_role("broker"):
            self.nodes[node]["roles"] = "broker"
            self.start(node)
        else:
            self.remove_node(node)
