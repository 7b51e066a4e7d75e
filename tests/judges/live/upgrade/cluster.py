"""Runs a real cluster in the current directory, whose nodes can change their release."""

import contextlib
import re
import shlex
import sys
import time
from pathlib import Path

from judges.support import kafka
from judges.support.clusters import copy
from judges.support.jvms import Tools
from judges.support.nodes import KAFKA_LOG, KafkaFailed, Nodes, quorum_setting

CLUSTER_ID = "b3JkZXJzLWV1LXdlc3QtMQ"
NEWEST = "4.4.0"
TOOLS = {
    "client": "kraftlens.oracle.UpgradeClient",
    "kafka-cluster.sh": kafka.MAIN_CLASSES["cluster"],
    "kafka-configs.sh": kafka.MAIN_CLASSES["configs"],
    "kafka-features.sh": kafka.MAIN_CLASSES["features"],
    "kafka-metadata-quorum.sh": kafka.MAIN_CLASSES["quorum"],
    "kafka-topics.sh": kafka.MAIN_CLASSES["topics"],
}
# Some tools exit with 0 after a refusal.
REFUSAL = re.compile("Exception|Could not|Can not")

SETTINGS = """\
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT
offsets.topic.num.partitions=1
offsets.topic.replication.factor=1
transaction.state.log.num.partitions=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
group.initial.rebalance.delay.ms=0
log.cleaner.dedupe.buffer.size=2097152
log.index.size.max.bytes=4096
broker.heartbeat.interval.ms=300
controller.quorum.fetch.timeout.ms=5000
num.network.threads=1
num.io.threads=2
"""


class Cluster:
    """Controllers have the IDs 1 to 3, and brokers 4 and 5. Node 1 by itself is a combined node.

    The nodes of a release share a JVM. Their files are in live/node-ID.
    """

    def __init__(self, nodes, is_dynamic=False):
        self.nodes = nodes
        self.voters = [node for node in nodes if node < 4]
        self.is_dynamic = is_dynamic
        self.releases = {}
        self.kafka = Nodes(lambda node: self.releases[node])
        self.tools_by_release = {}
        for node in nodes:
            self.configure(node)

    def configure(self, node, overrides=""):
        roles = []
        listeners = []
        if node not in self.voters or self.nodes == [1]:
            roles.append("broker")
            listeners.append(f"PLAINTEXT://localhost:910{node}")
        if node in self.voters:
            roles.append("controller")
            listeners.append(f"CONTROLLER://localhost:930{node}")

        quorum = quorum_setting(self.voters, "localhost:930{}".format, self.is_dynamic)
        home = Path(f"live/node-{node}").absolute()
        text = (
            f"node.id={node}\nprocess.roles={','.join(roles)}\nlog.dirs={home}/data\n"
            f"listeners={','.join(listeners)}\n{quorum}\n{SETTINGS}{overrides}"
        )
        settings = dict(line.split("=", 1) for line in text.splitlines())
        home.mkdir(parents=True, exist_ok=True)
        lines = (f"{key}={value}\n" for key, value in settings.items())
        (home / "server.properties").write_text("".join(lines))

    def begin(self, release, level):
        """Formats and starts all nodes."""
        for node in self.nodes:
            self.releases[node] = release
            options = f"--release-version {level}"
            if self.is_dynamic:
                options += " --standalone" if node == 1 else " --no-initial-controllers"
            self.kafka.format(node, options, CLUSTER_ID)
        self.start(release, *self.nodes)

    def try_start(self, release, *nodes, seconds=30):
        """Returns why the nodes did not start, or None if they did."""
        for node in nodes:
            self.releases[node] = release
        if self.kafka.has_halted(nodes[0]):
            self.kafka.kill(*nodes)
        try:
            self.kafka.start(*nodes, seconds=seconds)
        except KafkaFailed as failure:
            self.kafka.kill(*nodes)
            self.releases = {node: it for node, it in self.releases.items() if it != release}
            return str(failure)[:500]
        return None

    def start(self, release, *nodes):
        if failure := self.try_start(release, *nodes, seconds=90):
            sys.exit(failure)

    def stop(self, *nodes):
        """Without arguments, it stops the brokers and then the controllers."""
        for node in nodes or reversed(self.nodes):
            if node in self.releases:
                # It may have halted.
                with contextlib.suppress(KafkaFailed):
                    self.kafka.stop(node, seconds=40)
                del self.releases[node]

    def move(self, node, release):
        self.stop(node)
        self.start(release, node)

    def write_snapshots(self, release):
        """Stands in for an hour of waiting. It leaves the nodes running."""
        self.stop()
        for node in self.nodes:
            self.configure(node, "metadata.log.max.snapshot.interval.ms=1000")
        self.start(release, *self.nodes)
        time.sleep(3)

    def tool(self, line, release=NEWEST):
        """Runs a command line against this cluster. Returns whether it succeeded, and its output."""
        if release not in self.tools_by_release:
            server = "localhost:9101" if self.nodes == [1] else "localhost:9104"
            self.tools_by_release[release] = Tools(server, ".", KAFKA_LOG, release)

        name, *args = shlex.split(line)
        main_class = TOOLS[name]
        if name == "kafka-configs.sh" and release < "4":
            main_class = "kafka.admin.ConfigCommand"
        status, output = self.tools_by_release[release].call(main_class, args)
        output = " ".join(output.split())
        return status == 0 and not REFUSAL.search(output), output

    def create_topic(self, options="", release=NEWEST):
        self.tool(f"kafka-topics.sh --create --topic orders {options}", release)

    def levels(self, release=NEWEST):
        """The finalized features that are not off."""
        time.sleep(0.25)
        _, output = self.tool("client levels", release)
        pairs = re.findall(r"(\S+)=(\d+)", output)
        levels = {name: int(level) for name, level in pairs if level != "0"}
        # Kafka 3.9 stores and reports any kraft.version that it is sent. The quorum stays static.
        if not self.is_dynamic and any(self.releases.get(it, "4") < "4" for it in self.voters):
            levels.pop("kraft.version", None)
        return levels

    def works(self, protocol="classic", release=NEWEST):
        """Whether a transactional producer and a consumer group get a message through."""
        _, output = self.tool(f"client works {protocol}", release)
        return output == "works"

    def leader(self):
        _, output = self.tool("kafka-metadata-quorum.sh describe --status")
        return int(re.search(r"LeaderId: (\d)", output)[1])

    def save(self, name):
        """Copies all nodes while they are suspended."""
        with self.kafka.suspended():
            copy(Path("live"), Path(name))
