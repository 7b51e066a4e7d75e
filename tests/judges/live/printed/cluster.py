"""Nodes in ./live, with Kafka's newest tools to bring them into a state."""

import shutil
from pathlib import Path

from judges.support.clusters import remove
from judges.support.jvms import Tools
from judges.support.nodes import KafkaFailed, Nodes, wait_for

LIVE = Path("live")
# The retired controller is the only node of another release.
RETIRED = 9
OLD_RELEASE = "3.7.1"
SETTINGS = """\
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:ANONYMOUS
controller.quorum.fetch.timeout.ms=10000
broker.session.timeout.ms=30000
initial.broker.registration.timeout.ms=300000
log.cleaner.dedupe.buffer.size=2097152
log.index.size.max.bytes=4096
offsets.topic.replication.factor=1
num.network.threads=1
num.io.threads=2
background.threads=2
"""


def config(node: int) -> Path:
    return LIVE / f"node-{node}/server.properties"


def data(node: int) -> Path:
    return LIVE / f"node-{node}/data"


class Cluster:
    """Nodes 4 to 6 are brokers, and the others controllers."""

    def __init__(self, release: str) -> None:
        self.nodes = Nodes(lambda node: OLD_RELEASE if node == RETIRED else release)
        self.tools = Tools("localhost:9104", ".", "work/tools.log")
        self.running: set[int] = set()

    def configure(self, node: int, *lines: str) -> None:
        if node in (4, 5, 6):
            role = ["process.roles=broker", f"listeners=PLAINTEXT://localhost:910{node}"]
        else:
            role = ["process.roles=controller", f"listeners=CONTROLLER://localhost:930{node}"]
        identity = [f"node.id={node}", f"log.dirs={data(node).absolute()}"]
        data(node).mkdir(parents=True)
        config(node).write_text("\n".join([*identity, *role, *lines, SETTINGS]))

    def start(self, *nodes: int) -> None:
        self.nodes.start(*nodes)
        self.running.update(nodes)

    def stop(self, *nodes: int) -> None:
        for node in nodes:
            self.nodes.stop(node)
            self.running.remove(node)

    def wipe(self, node: int) -> None:
        self.stop(node)
        remove(data(node))
        data(node).mkdir()

    def tool(self, command: str) -> str:
        run = self.tools.run(command)
        if not run.is_accepted:
            raise KafkaFailed(f"{command}: {run.output}")
        return run.output

    def create_topic(self, name: str, options: str) -> None:
        create = f"kafka-topics --create --topic {name} {options}"
        wait_for(f"topic {name}", lambda: self.tools.run(create).is_accepted)

    def save(self, name: str) -> Path:
        with self.nodes.suspended():
            return Path(shutil.copytree(LIVE, name))

    def end(self) -> None:
        """Removes the nodes, but keeps their JVMs."""
        self.stop(*sorted(self.running, reverse=True))
        remove(LIVE)
