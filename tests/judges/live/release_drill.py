"""A recovery drill on any Kafka release. See tests/data/drills/README.md.

tests/judge release_drill KRAFTLENS RELEASE DISASTER DIR [--secured]

Three real processes run in DIR, which must not exist, and librdkafka is their client. Prints one
JSON line, and exits with 0 if every acknowledged message is back and new writes succeed.
With --secured the cluster has TLS, SCRAM and ACLs. It has 200 partitions, or DRILL_PARTITIONS.
Above 15,000 partitions, brokers are added.
"""

import json
import math
import os
import shutil
import socket
import sys
import time
from pathlib import Path

from confluent_kafka import (
    OFFSET_BEGINNING,
    Consumer,
    KafkaError,
    KafkaException,
    Producer,
    TopicPartition,
)
from confluent_kafka.admin import AdminClient, NewTopic

from judges.live.drills import security
from judges.support import kafka, kraftlens
from judges.support.nodes import Process, format_arguments, wait_for, wait_until

VOTERS = (1, 2, 3)
REPLICATION_FACTOR = 3
PARTITION_COUNT = int(os.environ.get("DRILL_PARTITIONS", 200))
# A broker keeps a file open for each replica, so `ulimit -Hn` must be well above this.
MAX_REPLICAS_PER_BROKER = 15_000
BROKERS_NEEDED = math.ceil(PARTITION_COUNT * REPLICATION_FACTOR / MAX_REPLICAS_PER_BROKER)
NODES = range(1, max(len(VOTERS), BROKERS_NEEDED) + 1)
# The topics that the disasters and the transaction use. More are added to reach the count.
BASE_TOPICS = {"orders": 3, "payments": 2}
MAX_PARTITIONS_PER_TOPIC = 500
MESSAGES_PER_PARTITION = 5 if PARTITION_COUNT <= 1000 else 1
# A broker handles one request of a connection at a time, and librdkafka sends one request for each
# partition. A single producer would need many minutes for a large cluster.
MESSAGES_PER_PRODUCER = 250
# A larger cluster gets more memory and more time.
SCALE = 1 + PARTITION_COUNT // 1000
HEAP_MB = min(200 + 200 * SCALE, 2500)
CLIENT = {
    "bootstrap.servers": ",".join(f"localhost:{9100 + node}" for node in NODES),
    "log_level": 0,
}
GROUP_OFFSET = 4
UNCOMMITTED = b"never committed"
# In seconds: for one request, and for work on all partitions. Only a failing cluster reaches them.
REQUEST_TIMEOUT = 400
PATIENCE = 400 * SCALE
DISASTERS = {
    "none": "the nodes were killed, and are started again without a repair",
    "majority-lost": "all nodes but one lost __cluster_metadata-0",
    "metadata-lost": "all nodes lost it",
    "topic-deleted": "orders was deleted, and the nodes were killed within the minute",
}
SETTINGS = """\
controller.listener.names=CONTROLLER
inter.broker.listener.name=BROKER
controller.quorum.voters=1@localhost:9301,2@localhost:9302,3@localhost:9303
controller.quorum.fetch.timeout.ms=8000
broker.session.timeout.ms=18000
initial.broker.registration.timeout.ms=300000
default.replication.factor=3
min.insync.replicas=2
auto.create.topics.enable=false
offsets.topic.num.partitions=3
transaction.state.log.num.partitions=2
group.initial.rebalance.delay.ms=0
log.index.size.max.bytes=4096
log.cleaner.dedupe.buffer.size=2097152
num.io.threads=2
num.network.threads=1
"""
# On a few cores, so many replicas would keep dropping out of the ISR, and each message would start
# another fetch of all partitions. These lines override the ones above.
LARGE_CLUSTER_SETTINGS = """\
controller.quorum.fetch.timeout.ms=30000
controller.quorum.request.timeout.ms=20000
controller.quorum.election.timeout.ms=10000
broker.session.timeout.ms=90000
replica.lag.time.max.ms=600000
replica.fetch.min.bytes=1000000
replica.fetch.wait.max.ms=2000
"""
PLAINTEXT_SETTINGS = "listener.security.protocol.map=BROKER:PLAINTEXT,CONTROLLER:PLAINTEXT\n"


class Cluster:
    """Three combined nodes, and any further brokers, in the current directory."""

    def __init__(self, release, log, is_secured):
        self.release = release
        self.log = log
        self.is_secured = is_secured
        self.processes = {}

    def client(self, user):
        """The settings of a client. The user matters only if the cluster is secured."""
        if self.is_secured:
            return CLIENT | security.client_settings(user)
        return CLIENT

    def spawn(self, program, *args):
        """Starts a server or a tool of the release, and returns its process."""
        return Process(self.release, self.log.name, program, *args, heap_mb=HEAP_MB)

    def run_tool(self, tool, *args):
        self.spawn(tool, *args).check()

    def format(self):
        """Writes each node's server.properties, and formats its log directory."""
        settings = SETTINGS + PLAINTEXT_SETTINGS
        options = []
        if self.is_secured:
            security.create_certificate()
            settings = SETTINGS + security.server_settings()
            options = security.format_options()
        if len(NODES) > len(VOTERS):
            settings += LARGE_CLUSTER_SETTINGS

        for node in NODES:
            config = config_path(node)
            config.parent.mkdir()
            config.write_text(
                f"node.id={node}\nlog.dirs={config.parent.absolute()}/data\n"
                f"{role_settings(node)}{settings}"
            )
            self.run_tool("storage", *format_arguments(config, options))

    def launch(self, nodes):
        for node in nodes:
            self.processes[node] = self.spawn("server", config_path(node))

    def start(self):
        """Starts all nodes, and returns whether all replicas got in sync."""
        self.launch(NODES)
        return retry(self.is_in_sync)

    def restart(self, node):
        self.processes[node].stop(PATIENCE)
        self.launch([node])
        return retry(self.is_in_sync)

    def kill(self):
        for process in self.processes.values():
            process.kill()

    def is_in_sync(self):
        metadata = AdminClient(self.client("admin")).list_topics(timeout=10)
        for topic in metadata.topics.values():
            for partition in topic.partitions.values():
                if partition.leader < 0 or len(partition.isrs) < len(partition.replicas):
                    return False
        return len(metadata.brokers) == len(NODES)


def config_path(node):
    return Path(f"node-{node}/server.properties")


def role_settings(node):
    roles = "broker"
    listeners = f"BROKER://localhost:{9100 + node}"
    if node in VOTERS:
        roles += ",controller"
        listeners += f",CONTROLLER://localhost:{9300 + node}"
    return f"process.roles={roles}\nlisteners={listeners}\n"


def retry(is_ready):
    """Returns whether `is_ready` became true in time. An error from Kafka means not yet."""

    def attempt():
        try:
            return is_ready()
        except KafkaException:
            return False

    return wait_until(attempt, PATIENCE, interval=2 * SCALE)


def topic_sizes():
    """The number of partitions of each topic."""
    sizes = dict(BASE_TOPICS)
    for first in range(sum(BASE_TOPICS.values()), PARTITION_COUNT, MAX_PARTITIONS_PER_TOPIC):
        sizes[f"wide-{first}"] = min(MAX_PARTITIONS_PER_TOPIC, PARTITION_COUNT - first)
    return sizes


def partitions():
    """Yields the topic and the number of each partition."""
    for topic, size in topic_sizes().items():
        for number in range(size):
            yield topic, number


def identify(message):
    return message.topic(), message.partition(), message.offset(), message.value()


def send(client, messages):
    """Sends each (topic, partition, value) once, and returns the acknowledged messages."""
    acknowledged = set()
    errors = set()

    def on_delivery(error, message):
        if error:
            errors.add(error.name())
        else:
            acknowledged.add(identify(message))

    options = {"enable.idempotence": True, "delivery.timeout.ms": 300_000 * SCALE}
    producers = []
    for index, (topic, number, value) in enumerate(messages):
        if index % MESSAGES_PER_PRODUCER == 0:
            producers.append(Producer(client | options))
        producers[-1].produce(topic, value, partition=number, on_delivery=on_delivery)
    for producer in producers:
        producer.flush(PATIENCE)

    if errors:
        failed = len(messages) - len(acknowledged)
        print(f"{failed} messages were rejected: {', '.join(sorted(errors))}", file=sys.stderr)
    return acknowledged


def produce(client, label):
    """Writes to every partition, retrying what is rejected. Returns the acknowledged messages."""
    unsent = set()
    for topic, number in partitions():
        for index in range(MESSAGES_PER_PARTITION):
            unsent.add((topic, number, f"{label}{index}".encode()))

    acknowledged = set()

    def has_sent_all():
        acknowledged.update(send(client, sorted(unsent)))
        for topic, number, _, value in acknowledged:
            unsent.discard((topic, number, value))
        return not unsent

    wait_until(has_sent_all, PATIENCE, interval=1)
    return acknowledged


def consume(client, wanted):
    """Reads all partitions until it has the wanted messages or times out, and returns all read."""
    options = {"isolation.level": "read_committed", "enable.auto.commit": False}
    consumer = Consumer(client | options | {"group.id": "reader"})

    # Topic by topic, because librdkafka never finishes looking up 20,000 offsets at once.
    found = set()
    for topic, size in topic_sizes().items():
        consumer.assign([TopicPartition(topic, number, OFFSET_BEGINNING) for number in range(size)])
        found |= read_assigned(consumer, {message for message in wanted if message[0] == topic})
    return found


def read_assigned(consumer, wanted):
    found = set()

    def has_read_all():
        messages = consumer.consume(1000, 1)
        found.update(identify(message) for message in messages if not message.error())
        return wanted <= found

    wait_until(has_read_all, REQUEST_TIMEOUT, interval=0)
    return found


def wait_for_replicas(topic, size):
    """The controller confirms a new topic long before the brokers have created its logs."""

    def are_created():
        directories = list(Path().glob(f"node-*/data/{topic}-*"))
        return len(directories) == size * REPLICATION_FACTOR

    wait_for(f"the replicas of {topic}", are_created, interval=2, seconds=PATIENCE)


def fill(cluster, admin, group, ledger):
    """Returns the acknowledged messages, and leaves a transaction open."""
    # One request for each topic, because a controller limits the records of one operation.
    for name, size in topic_sizes().items():
        topic = NewTopic(name, size, REPLICATION_FACTOR)
        admin.create_topics([topic], request_timeout=REQUEST_TIMEOUT)[name].result()
        wait_for_replicas(name, size)
    retry(cluster.is_in_sync)
    acknowledged = produce(cluster.client("shop"), "old")

    offsets = [TopicPartition("payments", 0, GROUP_OFFSET)]
    retry(lambda: group.commit(offsets=offsets, asynchronous=False))
    ledger.init_transactions(REQUEST_TIMEOUT)
    ledger.begin_transaction()
    ledger.produce("payments", UNCOMMITTED, partition=1)
    ledger.flush(REQUEST_TIMEOUT)

    # Brokers save their high watermarks every five seconds.
    time.sleep(6)
    return acknowledged


def strike(cluster, admin, disaster):
    """Kills the nodes, damages their files, and returns the options that `recover` needs."""
    if disaster == "topic-deleted":
        admin.delete_topics(["orders"])["orders"].result()
        time.sleep(3)
        cluster.kill()
        return ["--undelete", "orders"]

    cluster.kill()
    if disaster == "none":
        return []
    for node in NODES[1:]:
        shutil.rmtree(f"node-{node}/data/__cluster_metadata-0")
    if disaster == "majority-lost":
        return []
    shutil.rmtree("node-1/data/__cluster_metadata-0")
    return ["--release", cluster.release.rpartition(".")[0]]


def repair(binary, options, log):
    """Returns what `recover` printed, or None if it or `apply` refused."""
    recover = kraftlens.run(binary, "recover", ".", "--out", "repair.plan", *options)
    print(recover.stderr, recover.stdout, sep="", file=log, flush=True)
    if recover.returncode not in (0, 1):
        return None

    for node in NODES:
        args = ["repair.plan", "--yes", "--node", str(node), f"node-{node}/data"]
        applied = kraftlens.run(binary, "apply", *args)
        print(applied.stderr, applied.stdout, sep="", file=log, flush=True)
        if applied.returncode != 0:
            return None
    return recover.stdout


def is_listening(address):
    host, port = address.split(":")
    with socket.socket() as connection:
        return connection.connect_ex((host, int(port))) == 0


def start_without_users(cluster, advice):
    """Starts a secured cluster in which nobody can log in, not even the brokers."""
    config = config_path(1)
    settings = config.read_text()
    config.write_text(security.with_temporary_listener(settings))
    cluster.launch(NODES)
    if not retry(lambda: is_listening(security.TEMPORARY_ADDRESS)):
        return False

    security.restore_access(cluster, advice)
    if not retry(cluster.is_in_sync):
        return False
    admin = AdminClient(cluster.client("admin"))
    security.allow_shop(admin)

    config.write_text(settings)
    return cluster.restart(1)


def is_guest_denied(cluster):
    metadata = AdminClient(cluster.client("guest")).list_topics("orders", timeout=REQUEST_TIMEOUT)
    error = metadata.topics["orders"].error
    return error is not None and error.code() == KafkaError.TOPIC_AUTHORIZATION_FAILED


def judge(cluster, old):
    """Writes new messages, and reports whether those and the `old` ones can be read."""
    client = cluster.client("shop")
    new = produce(client, "new")
    found = consume(client, old | new)
    group = Consumer(client | {"group.id": "billing"})
    [committed] = group.committed([TopicPartition("payments", 0)], REQUEST_TIMEOUT)

    shows_uncommitted = any(value == UNCOMMITTED for *_, value in found)
    has_all = old | new <= found and len(new) == len(old) > 0
    is_whole = has_all and committed.offset == GROUP_OFFSET and not shows_uncommitted
    return {
        "verdict": "whole" if is_whole else "not whole",
        "old": len(old),
        "oldMissing": len(old - found),
        "new": len(new),
        "newMissing": len(new - found),
        "uncommittedVisible": shows_uncommitted,
        "groupOffset": committed.offset,
    }


def drill(cluster, binary, disaster):
    """Fills, breaks and repairs the cluster, and returns the report."""
    cluster.format()
    assert cluster.start(), "the new cluster did not start"
    admin = AdminClient(cluster.client("admin"))
    if cluster.is_secured:
        security.allow_brokers(admin)
        security.allow_shop(admin)

    client = cluster.client("shop")
    group = Consumer(client | {"group.id": "billing"})
    ledger = Producer(client | {"transactional.id": "ledger", "transaction.timeout.ms": 40000})
    old = fill(cluster, admin, group, ledger)

    options = strike(cluster, admin, disaster)
    if disaster != "none":
        # Without the metadata, a plain start gives up every topic.
        if disaster == "metadata-lost" and kraftlens.is_safe_to_start(binary, "."):
            return {"verdict": "wrongly safe"}
        advice = repair(binary, options, cluster.log)
        if advice is None:
            return {"verdict": "refused"}

    is_called_safe = kraftlens.is_safe_to_start(binary, ".")
    if cluster.is_secured and disaster == "metadata-lost":
        if omitted := [term for term in security.EXPECTED_ADVICE if term not in advice]:
            return {"verdict": "advice missing", "omitted": omitted}
        is_up = start_without_users(cluster, advice)
    else:
        is_up = cluster.start()
    if not is_up:
        return {"verdict": "wrongly safe" if is_called_safe else "down"}

    report = judge(cluster, old)
    if cluster.is_secured:
        report["guestDenied"] = is_guest_denied(cluster)
        if not report["guestDenied"]:
            report["verdict"] = "not secured"
    return report


def run(binary, release, disaster, directory, is_secured):
    """Runs the drill in a new directory, prints its report, and ends the process."""
    os.makedirs(directory)
    os.chdir(directory)
    with open("drill.log", "a") as log:
        cluster = Cluster(release, log, is_secured)
        try:
            report = drill(cluster, binary, disaster)
        finally:
            cluster.kill()

    title = {
        "release": release,
        "disaster": disaster,
        "secured": is_secured,
        "partitions": sum(topic_sizes().values()),
    }
    print(json.dumps(title | report), flush=True)
    # librdkafka would wait for the killed brokers.
    os._exit(report["verdict"] != "whole")


def usage():
    lines = [f"  {name:16}{text}" for name, text in DISASTERS.items()]
    return "\n".join([__doc__, *lines])


def main(args):
    is_secured = args[4:] == ["--secured"]
    if is_secured:
        args = args[:4]
    if len(args) != 4 or args[2] not in DISASTERS:
        sys.exit(usage())

    name, release, disaster, directory = args
    binary = kraftlens.find(name)
    kafka.isolate(release)
    run(binary, release, disaster, directory, is_secured)


if __name__ == "__main__":
    main(sys.argv[1:])
