#!/usr/bin/env -S python3 -B
"""A recovery drill on the software of any Kafka release. See README.md beside this file.

release.py KRAFTLENS RELEASE DISASTER DIR [--secured]

Three real processes run in DIR, which must not exist, and librdkafka is their client. Prints one
JSON line, and exits with 0 if every acknowledged message is back and new writes succeed.
With --secured the cluster has TLS, SCRAM and ACLs.
"""

import json
import os
import shutil
import socket
import subprocess
import sys
import time
from pathlib import Path

import security
from confluent_kafka import (
    OFFSET_BEGINNING,
    Consumer,
    KafkaError,
    KafkaException,
    Producer,
    TopicPartition,
)
from confluent_kafka.admin import AdminClient, NewTopic

PROJECT = Path(__file__).resolve().parents[2]
NODES = (1, 2, 3)
TOPICS = {"orders": 3, "payments": 2, "wide": 195}
PARTITIONS = [(topic, number) for topic, count in TOPICS.items() for number in range(count)]
CLIENT = {
    "bootstrap.servers": ",".join(f"localhost:{9100 + node}" for node in NODES),
    "log_level": 0,
}
GROUP_OFFSET = 4
UNCOMMITTED = b"never committed"
# Seconds. Only a cluster that fails uses them up.
PATIENCE = 400
DISASTERS = {
    "none": "the nodes were killed, and are started again without a repair",
    "majority-lost": "two of three nodes lost __cluster_metadata-0",
    "metadata-lost": "all nodes lost it",
    "topic-deleted": "orders was deleted, and the nodes were killed within the minute",
}
SETTINGS = """\
process.roles=broker,controller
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
PLAINTEXT_SETTINGS = "listener.security.protocol.map=BROKER:PLAINTEXT,CONTROLLER:PLAINTEXT\n"


class Cluster:
    """Three nodes in the current directory."""

    def __init__(self, jars, log, is_secured):
        self.jars = jars
        self.log = log
        self.is_secured = is_secured
        self.processes = {}

    def client(self, user):
        """The settings of a client. The user matters only if the cluster is secured."""
        if self.is_secured:
            return CLIENT | security.client_settings(user)
        return CLIENT

    def java(self, *args):
        options = ["-Xmx400m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]
        command = ["java", *options, "-cp", f"{self.jars}/*", *args]
        return subprocess.Popen(command, stdout=self.log, stderr=self.log)

    def run_tool(self, tool, *args):
        status = self.java(tool, *args).wait()
        assert status == 0, f"{tool} failed; see drill.log"

    def format(self):
        settings = SETTINGS + PLAINTEXT_SETTINGS
        options = []
        if self.is_secured:
            security.create_certificate()
            settings = SETTINGS + security.server_settings()
            options = security.format_options()

        for node in NODES:
            config = config_path(node)
            config.parent.mkdir()
            config.write_text(
                f"node.id={node}\nlog.dirs={config.parent.absolute()}/data\n"
                f"listeners=BROKER://localhost:{9100 + node},"
                f"CONTROLLER://localhost:{9300 + node}\n{settings}"
            )
            args = ["format", "-t", "cmVsZWFzZS1kcmlsbC0wMQ", "-c", config, *options]
            self.run_tool("kafka.tools.StorageTool", *args)

    def launch(self, nodes):
        for node in nodes:
            self.processes[node] = self.java("kafka.Kafka", config_path(node))

    def start(self):
        self.launch(NODES)
        return wait_until(self.is_in_sync)

    def restart(self, node):
        self.processes[node].terminate()
        self.processes[node].wait(PATIENCE)
        self.launch([node])
        return wait_until(self.is_in_sync)

    def kill(self):
        for process in self.processes.values():
            process.kill()
            process.wait()

    def is_in_sync(self):
        metadata = AdminClient(self.client("admin")).list_topics(timeout=10)
        for topic in metadata.topics.values():
            for partition in topic.partitions.values():
                if partition.leader < 0 or len(partition.isrs) < len(partition.replicas):
                    return False
        return len(metadata.brokers) == len(NODES)


def config_path(node):
    return Path(f"node-{node}/server.properties")


def wait_until(is_ready):
    end = time.monotonic() + PATIENCE
    while time.monotonic() < end:
        try:
            if is_ready():
                return True
        except KafkaException:
            pass
        time.sleep(2)
    return False


def identify(message):
    return message.topic(), message.partition(), message.offset(), message.value()


def produce(client, label):
    """Writes five messages to every partition, and returns the acknowledged ones."""
    acknowledged = set()

    def on_delivery(error, message):
        if not error:
            acknowledged.add(identify(message))

    producer = Producer(client | {"enable.idempotence": True})
    for topic, number in PARTITIONS:
        for index in range(5):
            producer.produce(topic, f"{label}{index}", partition=number, on_delivery=on_delivery)
    producer.flush(PATIENCE)
    return acknowledged


def consume(client, wanted):
    options = {"isolation.level": "read_committed", "enable.auto.commit": False}
    consumer = Consumer(client | options | {"group.id": "reader"})
    consumer.assign([TopicPartition(*partition, OFFSET_BEGINNING) for partition in PARTITIONS])

    found = set()
    end = time.monotonic() + PATIENCE
    while not wanted <= found and time.monotonic() < end:
        messages = consumer.consume(1000, 1)
        found.update(identify(message) for message in messages if not message.error())
    return found


def fill(cluster, admin, group, ledger):
    """Returns the acknowledged messages, and leaves a transaction open."""
    topics = [NewTopic(name, count, len(NODES)) for name, count in TOPICS.items()]
    for created in admin.create_topics(topics, request_timeout=PATIENCE).values():
        created.result()
    wait_until(cluster.is_in_sync)
    acknowledged = produce(cluster.client("shop"), "old")

    offsets = [TopicPartition("payments", 0, GROUP_OFFSET)]
    wait_until(lambda: group.commit(offsets=offsets, asynchronous=False))
    ledger.init_transactions(PATIENCE)
    ledger.begin_transaction()
    ledger.produce("payments", UNCOMMITTED, partition=1)
    ledger.flush(PATIENCE)

    # Brokers save their high watermarks every five seconds.
    time.sleep(6)
    return acknowledged


def strike(cluster, admin, release, disaster):
    """Returns the options that `recover` needs."""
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
    return ["--release", release.rpartition(".")[0]]


def repair(binary, options, log):
    """Returns what `recover` printed, or None if it or `apply` refused."""
    command = [binary, "recover", ".", "--out", "repair.plan", *options]
    recover = subprocess.run(command, stdout=subprocess.PIPE, stderr=log, text=True)
    print(recover.stdout, file=log, flush=True)
    if recover.returncode not in (0, 1):
        return None

    for node in NODES:
        command = [binary, "apply", "repair.plan", "--yes", "--node", str(node)]
        applied = subprocess.run([*command, f"node-{node}/data"], stdout=log, stderr=log)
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
    if not wait_until(lambda: is_listening(security.TEMPORARY_ADDRESS)):
        return False

    security.restore_access(cluster, advice)
    if not wait_until(cluster.is_in_sync):
        return False
    admin = AdminClient(cluster.client("admin"))
    security.allow_shop(admin)

    config.write_text(settings)
    return cluster.restart(1)


def is_guest_denied(cluster):
    metadata = AdminClient(cluster.client("guest")).list_topics("orders", timeout=PATIENCE)
    error = metadata.topics["orders"].error
    return error is not None and error.code() == KafkaError.TOPIC_AUTHORIZATION_FAILED


def judge(cluster, old):
    client = cluster.client("shop")
    new = produce(client, "new")
    found = consume(client, old | new)
    group = Consumer(client | {"group.id": "billing"})
    [committed] = group.committed([TopicPartition("payments", 0)], PATIENCE)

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


def drill(cluster, binary, release, disaster):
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

    options = strike(cluster, admin, release, disaster)
    if disaster != "none":
        advice = repair(binary, options, cluster.log)
        if advice is None:
            return {"verdict": "refused"}

    if cluster.is_secured and disaster == "metadata-lost":
        if omitted := [term for term in security.EXPECTED_ADVICE if term not in advice]:
            return {"verdict": "advice missing", "omitted": omitted}
        is_up = start_without_users(cluster, advice)
    else:
        is_up = cluster.start()
    if not is_up:
        return {"verdict": "down"}

    report = judge(cluster, old)
    if cluster.is_secured:
        report["guestDenied"] = is_guest_denied(cluster)
        if not report["guestDenied"]:
            report["verdict"] = "not secured"
    return report


def fetch_jars(release):
    jars = PROJECT / f"target/oracle/kafka-{release}"
    if not (jars / "done").exists():
        command = ["mvn", "-q", "-B", "-f", PROJECT / "tests/oracle/pom.xml", "-Pkafka"]
        command += [f"-Dkafka.version={release}", "dependency:copy-dependencies"]
        command += ["-DincludeScope=runtime", f"-DoutputDirectory={jars}"]
        subprocess.run(command, stdout=sys.stderr, check=True)
        (jars / "done").touch()
    return jars


def main(binary, release, disaster, directory, is_secured):
    # It starts again in a network of its own, so that its fixed ports are free.
    if "DRILL_JARS" not in os.environ:
        os.environ["DRILL_JARS"] = str(fetch_jars(release))
        script = 'ip link set lo up && hostname localhost && exec "$@"'
        command = ["unshare", "-nu", "sh", "-c", script, "sh", sys.executable, *sys.argv]
        os.execvp(command[0], command)

    binary = Path(binary).absolute()
    os.makedirs(directory)
    os.chdir(directory)
    with open("drill.log", "w") as log:
        cluster = Cluster(os.environ["DRILL_JARS"], log, is_secured)
        try:
            report = drill(cluster, binary, release, disaster)
        finally:
            cluster.kill()

    title = {"release": release, "disaster": disaster, "secured": is_secured}
    print(json.dumps(title | report), flush=True)
    # librdkafka would wait for the killed brokers.
    os._exit(report["verdict"] != "whole")


if __name__ == "__main__":
    if len(sys.argv) < 5 or sys.argv[3] not in DISASTERS or sys.argv[5:] not in ([], ["--secured"]):
        sys.exit(__doc__ + "".join(f"\n  {name:16}{text}" for name, text in DISASTERS.items()))
    main(*sys.argv[1:5], is_secured="--secured" in sys.argv)
