"""Runs a real cluster in the current directory. Each node is a process, with its files in live."""

import base64
import collections
import os
import re
import time
from pathlib import Path

from judges.live.outage import protocol
from judges.support import kafka

CLUSTER_ID = "ZHJpbGwtY2x1c3Rlci0wMQ"
MIN_ISR = "min.insync.replicas"
UNCLEAN = "unclean.leader.election.enable"
VOTERS = (1, 2, 3)

# The rack of each broker. A voter that has one is a combined node.
DEDICATED = {4: "a", 5: "a", 6: "b", 7: "c"}
COMBINED = {1: "a", 2: "b", 3: "c", 4: "a"}
LOPSIDED = {1: "a", 2: "a", 3: "b", 4: "c"}

Layout = collections.namedtuple(
    "Layout", "release has_elr is_dynamic racks broker_file controller_file"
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


def wait(test, seconds, what=None):
    """Returns the first true result. Without one in time, it fails if `what` is given."""
    deadline = time.monotonic() + seconds
    while not (result := test()) and time.monotonic() < deadline:
        time.sleep(0.1)
    if what and not result:
        raise TimeoutError(what)
    return result


def directory_id(node, disk):
    text = Path(f"live/node-{node}/{disk}/meta.properties").read_text()
    return re.search("directory.id=(.*)", text)[1]


def controller_address(node):
    return f"localhost:{protocol.controller_port(node)}"


def new_directory_id():
    # Kafka's tools take an ID that starts with a dash for an option.
    return base64.urlsafe_b64encode(b"\x10" + os.urandom(15)).decode().rstrip("=")


class Cluster:
    def __init__(self, layout):
        self.layout = layout
        self.brokers = sorted(layout.racks)
        self.nodes = sorted({*VOTERS, *layout.racks})
        self.jvms = {}
        self.running = set()
        self.failed_disks = []

    def begin(self):
        voters = ",".join(f"{it}@{controller_address(it)}:{new_directory_id()}" for it in VOTERS)
        for node in self.nodes:
            self.configure(node)
            line = f"format -t {CLUSTER_ID} -c FILE"
            if self.layout.is_dynamic and node in VOTERS:
                line += f" --initial-controllers {voters}"
            elif self.layout.is_dynamic:
                line += " --no-initial-controllers"
            if self.layout.release >= "4" and not self.layout.has_elr:
                line += " --feature eligible.leader.replicas.version=0"
            self.send(node, line)
        for node in self.nodes:
            self.expect_ok(node)

        self.start(*self.nodes)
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

        if self.layout.is_dynamic:
            quorum = "bootstrap.servers=" + ",".join(map(controller_address, VOTERS))
        else:
            quorum = "voters=" + ",".join(f"{it}@{controller_address(it)}" for it in VOTERS)
        lines += [
            f"process.roles={','.join(roles)}",
            f"listeners={','.join(listeners)}",
            f"controller.quorum.{quorum}",
            f"log.dirs={log_dirs}",
            SETTINGS,
        ]
        home.mkdir(parents=True)
        (home / "server.properties").write_text("\n".join(lines))

    def send(self, node, line):
        """Sends a line to Nodes.java, with the node's server.properties in place of FILE."""
        if node not in self.jvms:
            log = Path(f"work/node-{node}.log")
            self.jvms[node] = kafka.start_jvm(log, "nodes", self.layout.release)
        line = line.replace("FILE", f"live/node-{node}/server.properties")
        print(line, file=self.jvms[node].stdin)

    def answer(self, node):
        return self.jvms[node].stdout.readline().strip()

    def expect_ok(self, node):
        if (answer := self.answer(node)) != "ok":
            raise RuntimeError(f"node {node}: {answer}")

    def start(self, *nodes):
        for line in ("start FILE", "await FILE 90"):
            for node in nodes:
                self.send(node, line)
            for node in nodes:
                self.expect_ok(node)
        self.running.update(nodes)

    def kill(self, *nodes):
        for node in nodes:
            self.jvms[node].kill()
        for node in nodes:
            self.jvms.pop(node).wait()
        self.running.difference_update(nodes)

    def stop(self, *nodes):
        """A controlled shutdown. What takes too long is killed, as a service manager does."""
        for node in nodes:
            self.send(node, "stop FILE")
            self.expect_ok(node)
            self.send(node, "await FILE 12")
        self.kill(*[node for node in nodes if self.answer(node) != "ok"])
        self.running.difference_update(nodes)

    def fail_disk(self, node, disk):
        """Puts a file in its place, as Kafka's own tests do. The node may halt."""

        def has_halted():
            return self.jvms[node].poll() is not None

        path = Path(f"live/node-{node}/{disk}")
        with open(f"work/node-{node}.log") as log:
            log.seek(0, os.SEEK_END)
            path.rename(f"work/{node}-{disk}")
            path.touch()
            self.failed_disks.append((node, disk))
            noticed = "Stopping serving replicas in dir"
            wait(lambda: noticed in log.read() or has_halted(), 20, "a failed disk")
        if wait(has_halted, 1.5):
            self.kill(node)

    def restore(self):
        """Brings back all disks and nodes, and deletes all topics."""
        self.stop(*{node for node, _ in self.failed_disks} & self.running)
        while self.failed_disks:
            node, disk = self.failed_disks.pop()
            os.remove(f"live/node-{node}/{disk}")
            os.rename(f"work/{node}-{disk}", f"live/node-{node}/{disk}")
        self.start(*set(self.nodes) - self.running)

        topics = {name.rsplit("-", 1)[0] for name in self.settle(0)}
        protocol.delete_topics(self.any_broker(), topics)

    def running_brokers(self):
        return sorted(self.running.intersection(self.brokers))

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

        first = wait(committed, 8)
        return bool(first and wait(lambda: committed() > first + 1, 8))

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

        _, partitions = wait(calm_view, 40, "a calm cluster")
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
