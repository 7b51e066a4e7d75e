"""Runs a real cluster in the current directory. The files of its nodes are in live."""

import collections
import os
import random
import re
import time
from pathlib import Path

from judges.live.outage import protocol
from judges.support.nodes import Nodes, initial_controllers, quorum_setting, wait_for, wait_until

MIN_ISR = "min.insync.replicas"
UNCLEAN = "unclean.leader.election.enable"
VOTERS = (1, 2, 3)

# The rack of each broker. A voter that has one is a combined node.
DEDICATED = {4: "a", 5: "a", 6: "b", 7: "c"}
COMBINED = {1: "a", 2: "b", 3: "c", 4: "a"}
LOPSIDED = {1: "a", 2: "a", 3: "b", 4: "c"}

# `bootstrap` has the voters in each broker's file. Without it, every file has all of them.
Layout = collections.namedtuple(
    "Layout",
    "release has_elr is_dynamic racks broker_file controller_file bootstrap",
    defaults=[None],
)
LAYOUTS = [
    Layout("4.4.0", True, True, DEDICATED, [f"{MIN_ISR}=2"], []),
    Layout("3.9.2", False, False, COMBINED, [f"{MIN_ISR}=2"], []),
    Layout("4.4.0", True, True, COMBINED, [f"{MIN_ISR}=2"], []),
    Layout("3.9.2", False, False, DEDICATED, [f"{MIN_ISR}=2"], [f"{UNCLEAN}=true"]),
    Layout("4.4.0", False, False, DEDICATED, [f"{MIN_ISR}=2", f"{UNCLEAN}=true"], []),
    Layout("4.4.0", True, False, LOPSIDED, [], [f"{UNCLEAN}=true"]),
]

# Small fetches let a throttle keep a follower behind.
SETTINGS = """\
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
auto.create.topics.enable=false
auto.leader.rebalance.enable=false
broker.heartbeat.interval.ms=400
broker.session.timeout.ms=4000
initial.broker.registration.timeout.ms=300000
metadata.max.idle.interval.ms=250
replica.fetch.backoff.ms=100
replica.fetch.wait.max.ms=300
replica.fetch.max.bytes=1024
replication.quota.window.size.seconds=20
replica.high.watermark.checkpoint.interval.ms=1000
log.flush.offset.checkpoint.interval.ms=1000
log.initial.task.delay.ms=100
log.segment.delete.delay.ms=100
log.index.size.max.bytes=4096
log.cleaner.dedupe.buffer.size=2097152
num.network.threads=1
num.io.threads=2
background.threads=2
group.coordinator.threads=1
"""


def draw_layout(seed):
    """A dynamic quorum, in which each broker bootstraps from only some of the voters."""
    draw = random.Random(f"layout {seed}")
    release = draw.choice(["3.9.2", "4.1.1", "4.3.1", "4.4.0"])
    racks = draw.choice([DEDICATED, COMBINED | {5: "b"}])
    bootstrap = {broker: draw.sample(VOTERS, draw.choice([1, 1, 2])) for broker in racks}
    return Layout(release, release >= "4", True, racks, [], [], bootstrap)


def metadata_log_size(node):
    segments = Path(f"live/node-{node}/disk-1/__cluster_metadata-0").glob("*.log")
    return sum(segment.stat().st_size for segment in segments)


def directory_id(node, disk):
    text = Path(f"live/node-{node}/{disk}/meta.properties").read_text()
    return re.search("directory.id=(.*)", text)[1]


def controller_address(node):
    return f"localhost:{protocol.controller_port(node)}"


class Cluster:
    def __init__(self, layout):
        self.layout = layout
        self.brokers = sorted(layout.racks)
        self.nodes = sorted({*VOTERS, *layout.racks})
        self.kafka = Nodes(lambda _: layout.release, self.jvm_key, "work/node-{node}.log")
        self.running = set()
        self.cut_off = set()
        self.failed_disks = []

    def jvm_key(self, node):
        """In a drawn layout only voters are killed, so the other nodes can share a process."""
        return "brokers" if self.layout.bootstrap and node not in VOTERS else node

    def begin(self):
        option_of_voters = initial_controllers(VOTERS, controller_address)
        for node in self.nodes:
            self.configure(node)
            options = ""
            if self.layout.is_dynamic:
                options = option_of_voters if node in VOTERS else "--no-initial-controllers"
            if self.layout.release >= "4" and not self.layout.has_elr:
                options += " --feature eligible.leader.replicas.version=0"
            self.kafka.format(node, options)

        # Seen with Kafka 4.4.0: a broker that had to truncate the first leader's uncommitted
        # VotersRecord never found the controller again.
        self.start(*VOTERS)
        wait_for("a quorum", self.has_quorum)
        self.start(*set(self.nodes) - self.running)
        for node in self.brokers:
            protocol.set_broker_configs(node, node, {"leader.replication.throttled.rate": "1"})

    def configure(self, node):
        home = Path(f"live/node-{node}").absolute()
        lines = [f"node.id={node}"]
        roles = []
        listeners = []
        log_dirs = f"{home}/disk-1"
        if node in self.brokers:
            roles.append("broker")
            listeners.append(f"PLAINTEXT://localhost:{protocol.broker_port(node)}")
            log_dirs += f",{home}/disk-2"
            lines += [f"broker.rack={self.layout.racks[node]}", *self.layout.broker_file]
        if node in VOTERS:
            roles.append("controller")
            listeners.append(f"CONTROLLER://{controller_address(node)}")
            lines += self.layout.controller_file

        known_voters = (self.layout.bootstrap or {}).get(node, VOTERS)
        lines += [
            f"process.roles={','.join(roles)}",
            f"listeners={','.join(listeners)}",
            quorum_setting(known_voters, controller_address, self.layout.is_dynamic),
            f"log.dirs={log_dirs}",
            SETTINGS,
        ]
        home.mkdir(parents=True)
        (home / "server.properties").write_text("\n".join(lines))

    def start(self, *nodes):
        self.kafka.start(*nodes, seconds=90)
        self.running.update(nodes)

    def kill(self, *nodes):
        self.kafka.kill(*nodes)
        self.running.difference_update(nodes)

    def stop(self, *nodes):
        """A controlled shutdown. What takes too long is killed, as a service manager does."""
        self.kafka.kill(*self.kafka.try_stop(*nodes, seconds=12))
        self.running.difference_update(nodes)

    def fail_disk(self, node, disk):
        """Puts a file in its place, as Kafka's own tests do. The node may halt."""

        def has_halted():
            return self.kafka.has_halted(node)

        path = Path(f"live/node-{node}/{disk}")
        with open(f"work/node-{node}.log") as log:
            log.seek(0, os.SEEK_END)
            path.rename(f"work/{node}-{disk}")
            path.touch()
            self.failed_disks.append((node, disk))
            noticed = "Stopping serving replicas in dir"
            wait_for(
                "a failed disk", lambda: noticed in log.read() or has_halted(), 0.1, seconds=20
            )
        if wait_until(has_halted, 1.5):
            self.kill(node)

    def restore(self):
        """Brings back all disks and nodes, and deletes all topics."""
        self.stop(*{node for node, _ in self.failed_disks} & self.running)
        while self.failed_disks:
            node, disk = self.failed_disks.pop()
            os.remove(f"live/node-{node}/{disk}")
            os.rename(f"work/{node}-{disk}", f"live/node-{node}/{disk}")
        self.start(*set(self.nodes) - self.running)
        self.cut_off.clear()

        topics = {name.rsplit("-", 1)[0] for name in self.settle(0)}
        protocol.delete_topics(self.any_broker(), topics)

    def running_brokers(self):
        return sorted(self.running.intersection(self.brokers) - self.cut_off)

    def running_voters(self):
        return sorted(self.running.intersection(VOTERS))

    def any_broker(self):
        return self.running_brokers()[0]

    def partitions(self):
        _, partitions = protocol.metadata(self.any_broker())
        return partitions

    def has_quorum(self):
        """Whether the metadata log still grows."""

        def committed():
            return max([0, *map(protocol.metadata_high_watermark, self.running_voters())])

        first = wait_until(committed, 8)
        return bool(first and wait_until(lambda: committed() > first + 1, 8))

    def quorum_leader(self):
        return max(self.running_voters(), key=protocol.metadata_high_watermark)

    def find_cut_off_brokers(self):
        """Sets aside the brokers that fetch no metadata for five session timeouts.

        They do not learn that they are fenced. `settle` confirms it with the other brokers.
        """
        sizes = {node: metadata_log_size(node) for node in self.running_brokers()}

        def stalled():
            return {node for node, size in sizes.items() if metadata_log_size(node) == size}

        wait_until(lambda: not stalled(), 20)
        self.cut_off = stalled()

    def settle(self, seconds=1.0):
        """Waits until only the running brokers are unfenced, and agree for some time.

        Returns the partitions.
        """

        def calm_view():
            views = [protocol.metadata(node) for node in self.running_brokers()]
            unfenced, _ = views[0]
            if unfenced != self.running_brokers():
                return None
            time.sleep(seconds)
            views += [protocol.metadata(node) for node in self.running_brokers()]
            return views[0] if all(view == views[0] for view in views) else None

        _, partitions = wait_for("a calm cluster", calm_view, 0.1, seconds=40)
        return partitions

    def write(self, partitions, acks, tries=3):
        """Writes to each partition whose leader runs. Errors that may pass are tried again."""
        results = {}
        for attempt in range(tries):
            final = (0, protocol.NOT_ENOUGH_REPLICAS)
            done = {name for name, (error, _) in results.items() if error in final}
            for node in self.running_brokers():
                led = [name for name, it in partitions.items() if it["leader"] == node]
                if names := [name for name in led if name not in done]:
                    time.sleep(0.2 * attempt)
                    results |= protocol.produce(node, names, acks)
        return results

    def probe(self, partitions, tries=3):
        """Adds two facts to each partition.

        `end` is where its log ended, or None if nobody takes a write. `error` is that of a write
        with acks=all.
        """
        with_one_ack = self.write(partitions, 1, tries)
        with_all_acks = self.write(partitions, -1, tries)
        probed = {}
        for name, partition in partitions.items():
            error, end = with_one_ack.get(name, (None, None))
            probed[name] = partition | {
                "end": end if error == 0 else None,
                "error": with_all_acks.get(name, [None])[0],
            }
        return probed
