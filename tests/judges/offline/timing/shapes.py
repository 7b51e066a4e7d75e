"""The inputs. Each writer fills a directory, and all that it counts grows with `size`."""

import random
import shutil
import subprocess
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from judges.offline.timing.cluster import (
    BROKER,
    DENY,
    DESCRIBE,
    GROUP,
    METADATA,
    PREFIXED,
    START,
    TEAMS,
    VOTERS,
    WRITE,
    Cluster,
    Partition,
    Record,
    encode_records,
    identify,
    link,
    save,
    server_properties,
)
from judges.support.many_nodes import spread

WEEK_MS = 604_800_000
# Of different lengths, since names are hashed, compared and padded.
SERVICES = ["q", "app", "settlement-gateway", "cdc-postgres.public.KSTREAM-AGGREGATE-STATE-STORE"]


@dataclass(frozen=True)
class Inputs:
    """Those of one seed and size. They stay in `directory` for later runs."""

    directory: Path
    binary: Path
    seed: int
    size: float

    def scaled(self, count: int) -> int:
        """Seed 1 gives the stated sizes, and any other up to a fifth more or less."""
        stretch = 1 if self.seed == 1 else random.Random(self.seed).uniform(0.8, 1.2)
        return int(count * self.size * stretch)

    def topic(self, number: int) -> str:
        service = SERVICES[self.seed % len(SERVICES)]
        return f"prod.{TEAMS[number % 10]}.{service}-{number // 10}.events"

    def prepare(self, shape: str) -> Path:
        out = self.directory / f"{shape}-{self.seed}-x{self.size:g}"
        if not (out / "done").exists():
            shutil.rmtree(out, ignore_errors=True)
            WRITERS[shape](out, self)
            save(out / "done", "")
        return out


def shell(command: str, cwd: Path) -> None:
    subprocess.run(command, shell=True, cwd=cwd, check=True, stdout=subprocess.DEVNULL)


def ordinary_week(out: Path, inputs: Inputs, pass_time: Callable[[Cluster], None]) -> Cluster:
    cluster = Cluster(out, inputs.seed, 30)
    count = max(20, inputs.scaled(100))
    for number in range(count):
        cluster.create_topic(inputs.topic(number), 6, retention_ms=WEEK_MS)
        cluster.set_password(f"app-{number}")
        cluster.grant(number, f"app-{number}", inputs.topic(number))
    cluster.begin_log()
    for step in range(100):
        pass_time(cluster)
        topic = inputs.topic(cluster.rng.randrange(count))
        cluster.write(cluster.configure(topic, "retention.ms", 86400000 + step))
        if step - 30 in cluster.brokers:
            cluster.restart(step - 30)
        if step > 97:
            cluster.snapshot()
    cluster.finish()
    return cluster


def write_nodes(out: Path, inputs: Inputs) -> None:
    """`all` has whole nodes, and `logs` only their metadata."""
    cluster = ordinary_week(out, inputs, lambda it: it.idle(inputs.scaled(1200)))
    nodes = [*VOTERS, *cluster.brokers]
    spread(out / "kept", out / "all", nodes, inputs.seed)
    for node in nodes:
        log_dir = out / "all" / f"node-{node}"
        link((log_dir / METADATA).iterdir(), out / "logs" / log_dir.name / METADATA)
        identify(out / "logs" / log_dir.name, node)
        identify(log_dir, node)
        save(log_dir / "server.properties", server_properties(node))
        if node in cluster.brokers:
            cluster.add_partition_directories(node, log_dir)


def write_week(out: Path, inputs: Inputs) -> None:
    """At size 10, each of its 168 hours lasts an hour."""
    cluster = Cluster(out, inputs.seed, 36)
    topic_count = max(20, inputs.scaled(300))
    for number in range(topic_count):
        partition_count = cluster.rng.choice([1, 3, 6, 6, 12, 24])
        cluster.create_topic(inputs.topic(number), partition_count, retention_ms=WEEK_MS)
        user = f"app-{number // 10}"
        if number % 10 == 0:
            cluster.set_password(user)
            cluster.set_quota("producer_byte_rate", 1e7, ("user", user))
        if number % 10 < 3:
            cluster.grant(number, user, inputs.topic(number))

    cluster.begin_log()
    for hour in range(168):
        cluster.idle(inputs.scaled(720))
        run_tests(cluster, hour)
        flap_isr(cluster, cluster.hosted[cluster.rng.choice(cluster.brokers)])
        if hour == 37:
            for broker in cluster.brokers:
                cluster.restart(broker)
                cluster.elect_preferred_leaders(broker)
        if hour == 53:
            cluster.write(cluster.configure(inputs.topic(7), "retention.ms", 3600000))
        if hour == 90:
            cluster.restart(17)
        if hour > 165:
            cluster.snapshot()
    cluster.crash(23)
    cluster.finish()


def run_tests(cluster: Cluster, run: int) -> None:
    """A CI job comes with a user and its topics, and now and then leaves them behind."""
    user = f"ci-{run}"
    topics = [f"ci.run-{run}.{team}" for team in TEAMS]
    cluster.write(cluster.set_password(user) + cluster.grant(user, user, f"ci.run-{run}."))
    for topic in topics:
        cluster.write(cluster.create_topic(topic, 3, retention_ms=3600000))
    cluster.idle(20)
    if run % 25:
        for topic in topics:
            cluster.write(cluster.delete_topic(topic))
        cluster.write(cluster.revoke(user) + cluster.remove_user(user))


def flap_isr(cluster: Cluster, candidates: list[Partition]) -> None:
    """A few partitions lose a follower, and get it back."""
    partitions = cluster.rng.sample(candidates, min(len(candidates), cluster.rng.randint(1, 4)))
    shrunk = [[it.leader, next(id for id in it.isr if id != it.leader)] for it in partitions]
    cluster.write([cluster.set_isr(it, isr) for it, isr in zip(partitions, shrunk)])
    cluster.write([cluster.set_isr(it, it.replicas) for it in partitions])


def write_isr(out: Path, inputs: Inputs) -> None:
    cluster = Cluster(out, inputs.seed, 36)
    for number in range(max(20, inputs.scaled(200))):
        cluster.create_topic(inputs.topic(number), 12)
    cluster.begin_log()
    for _ in range(inputs.scaled(5500)):
        flap_isr(cluster, cluster.hosted[cluster.rng.choice(cluster.brokers)])
    cluster.finish()


def write_partitions(out: Path, inputs: Inputs) -> None:
    cluster = Cluster(out, inputs.seed, 100)
    for number in range(max(20, inputs.scaled(10_000))):
        cluster.create_topic(inputs.topic(number), 20)
    cluster.begin_log()
    cluster.finish()


def write_operator(out: Path, inputs: Inputs) -> None:
    """Its 33 nodes are hard links, which tar resolves. They would take 13 GB at size 10."""

    def pass_time(cluster: Cluster) -> None:
        credentials = [value for key, value in cluster.state.items() if key[0] == "user"][:300]
        encoded = encode_records(credentials)
        for _ in range(max(1, inputs.scaled(5))):
            cluster.idle(240)
            cluster.append(encoded, len(credentials), 100)

    cluster = ordinary_week(out, inputs, pass_time)
    for node in [*VOTERS, *cluster.brokers]:
        link((out / "kept" / METADATA).iterdir(), out / "logs" / f"node-{node}" / METADATA)
        identify(out / "logs" / f"node-{node}", node)


def write_archives(out: Path, inputs: Inputs) -> None:
    nodes = inputs.prepare("nodes")
    (out / "bundles").mkdir(parents=True)
    for name in ("one", "kept", "all", "logs"):
        (out / name).symlink_to(nodes / name)
    shell("tar -c -C logs . | gzip -1 > all.tar.gz", out)
    shell("tar -c -C logs . | zstd -q > all.tar.zst", out)
    shell("zip -qr1 all.zip logs/", out)
    for node in (nodes / "all").iterdir():
        bundle = out / "bundles" / f"{node.name}.tar.gz"
        command = [inputs.binary, "bundle", node, "--reveal", "--out", bundle]
        subprocess.run(command, check=True, capture_output=True)


def write_acls(out: Path, inputs: Inputs) -> None:
    cluster = Cluster(out, inputs.seed, 12)
    count = inputs.scaled(2000)
    for number in range(count):
        cluster.create_topic(inputs.topic(number), 3, retention_ms=WEEK_MS)
        topic = inputs.topic(number)
        other = inputs.topic(cluster.rng.randrange(count))
        rules = [
            {"name": topic, "operation": WRITE},
            {"name": topic, "operation": DESCRIBE},
            {"name": topic.removesuffix("events"), "pattern": PREFIXED},
            {"name": f"app-{number}.", "kind": GROUP, "pattern": PREFIXED},
            {"name": other, "operation": WRITE, "permission": DENY},
            {"name": other, "host": f"10.0.{number // 250 % 250}.{number % 250}"},
            *({"name": inputs.topic((number + step * 37) % count)} for step in range(6, 10)),
        ]
        for index, rule in enumerate(rules):
            cluster.grant(number * 10 + index, f"app-{number}", **rule)
    for number in range(20):
        prefix = f"prod.{TEAMS[number % 10]}."
        cluster.grant(("reader", number), f"reader-{number}", prefix, pattern=PREFIXED)

    cluster.begin_log()
    for number, key in enumerate(cluster.rng.sample(range(count * 10), count)):
        cluster.write(cluster.revoke(key))
        cluster.idle(10)
        cluster.write(
            cluster.grant(("new", number), f"app-{key // 10}", inputs.topic(number) + ".v2")
        )
    cluster.finish()


def write_topics(out: Path, inputs: Inputs) -> None:
    cluster = Cluster(out, inputs.seed, 12)
    count = inputs.scaled(20_000)
    for number in range(count):
        cluster.create_topic(
            inputs.topic(number),
            1,
            retention_ms=86400000 + number * 1000,
            segment_bytes=(1 << 26) + number,
            cleanup_policy=("delete", "compact")[number % 2],
            min_insync_replicas=2,
        )
    cluster.begin_log()
    for number in cluster.rng.sample(range(count), count // 10):
        cluster.write(cluster.configure(inputs.topic(number), "retention.ms", 3600000))
        cluster.idle(10)
    cluster.crash(2)
    cluster.finish()


def write_users(out: Path, inputs: Inputs) -> None:
    cluster = Cluster(out, inputs.seed, 12)
    count = inputs.scaled(10_000)
    for number in range(100):
        cluster.create_topic(inputs.topic(number), 6, retention_ms=WEEK_MS)
    for number in range(count):
        name = f"app-{number}"
        cluster.set_password(name)
        cluster.grant(number, name, inputs.topic(number % 100))
        cluster.set_quota("producer_byte_rate", 1e6 + number, ("user", name))
        cluster.set_quota("consumer_byte_rate", 2e6, ("user", name))
        cluster.set_quota("request_percentage", 50, ("user", name), ("client-id", f"c-{number}"))
    cluster.begin_log()
    for number in cluster.rng.sample(range(count), count // 10):
        name = f"app-{number}"
        cluster.write(cluster.set_password(name) if number % 3 else cluster.remove_user(name))
        cluster.write(cluster.set_quota("producer_byte_rate", 5e5, ("user", name)))
        cluster.idle(10)
    cluster.finish()


def write_segments(out: Path, inputs: Inputs) -> None:
    cluster = Cluster(out, inputs.seed, 12)
    for number in range(200):
        cluster.create_topic(inputs.topic(number), 6, retention_ms=WEEK_MS)
        cluster.set_password(f"app-{number}")
    cluster.begin_log()
    for number in range(inputs.scaled(1000)):
        cluster.idle(100)
        topic = inputs.topic(cluster.rng.randrange(200))
        cluster.write(cluster.configure(topic, "retention.ms", 86400000 + number))
        cluster.roll()
        if number % 50 == 49:
            cluster.snapshot()
    cluster.finish()


def write_churn(out: Path, inputs: Inputs) -> None:
    cluster = Cluster(out, inputs.seed, 12)

    def add_user(number: int) -> list[Record]:
        user = f"ci-{number}"
        return cluster.set_password(user) + cluster.grant(number, user, f"ci.run-{number}")

    for number in range(100):
        cluster.create_topic(inputs.topic(number), 3, retention_ms=WEEK_MS)
        cluster.set_password(f"app-{number}")
    cluster.begin_log()
    for number in range(inputs.scaled(5000)):
        cluster.write(cluster.create_topic(f"ci.run-{number}", 3, retention_ms=3600000))
        cluster.write(add_user(number))
        cluster.idle(10)
        if (old := number - 20) >= 0:
            cluster.write(cluster.delete_topic(f"ci.run-{old}"))
            cluster.write(cluster.revoke(old) + cluster.remove_user(f"ci-{old}"))
        if number % 25 == 0:
            cluster.restart(2)
        if number % 25 == 12:
            cluster.elect()
    cluster.finish()


def write_outages(out: Path, inputs: Inputs) -> None:
    cluster = Cluster(out, inputs.seed, 12)
    for number in range(100):
        cluster.create_topic(inputs.topic(number), 6, retention_ms=WEEK_MS)
    cluster.begin_log()
    for _ in range(inputs.scaled(5000)):
        partition = cluster.rng.choice(cluster.hosted[2])
        for isr in ([partition.leader], partition.replicas):
            cluster.write([cluster.set_isr(partition, isr)])
            cluster.idle(6)
    cluster.finish()


def write_brokers(out: Path, inputs: Inputs) -> None:
    cluster = Cluster(out, inputs.seed, max(3, inputs.scaled(30)))
    for number in range(inputs.scaled(1000)):
        cluster.create_topic(inputs.topic(number), 6, retention_ms=WEEK_MS)
        cluster.set_password(f"app-{number % 10}")
    for broker in cluster.brokers:
        save(out / "configs" / f"broker-{broker}.properties", server_properties(broker))
        for key in ("num.replica.fetchers", "log.cleaner.threads", "num.network.threads"):
            cluster.configure(str(broker), key, cluster.rng.choice([2, 2, 2, 4]), BROKER)
    cluster.begin_log()
    for broker in cluster.brokers:
        cluster.restart(broker)
        cluster.idle(200)
    cluster.finish()


TRACE = "".join(
    f"\tat org.apache.kafka.clients.NetworkClientUtils.awaitReady(NetworkClientUtils.java:{line})\n"
    for line in range(12)
)
FETCH_WARNING = (
    "WARN [ReplicaFetcher replicaId=1, leaderId=2, fetcherId=0] Error in response for fetch "
    "request (kafka.server.ReplicaFetcherThread)\n"
    "java.io.IOException: Connection to 2 was disconnected before the response was read\n" + TRACE
)
APPEND_ERROR = (
    "ERROR [ReplicaManager broker=1] Error processing append operation on partition {partition} "
    "(kafka.server.ReplicaManager)\n"
    "org.apache.kafka.common.errors.NotEnoughReplicasException: The size of the current ISR Set(1) "
    "is insufficient to satisfy the min.isr requirement of 2 for partition {partition}\n"
)
ROLL_INFO = (
    "INFO [LocalLog partition={partition}, dir=/var/lib/kafka] Rolled new log segment at offset "
    "{offset} in 1 ms. (kafka.log.LocalLog)\n"
)
FATAL_ERROR = (
    "ERROR Exiting Kafka due to fatal exception during startup. (kafka.Kafka$)\n"
    "java.lang.IllegalStateException: Inconsistent snapshot state: there must be a snapshot at an "
    "offset larger than the current log start offset (48000000), but the latest snapshot is None\n"
) + TRACE


def write_serverlog(out: Path, inputs: Inputs) -> None:
    ordinary_week(out, inputs, lambda cluster: cluster.idle(12))
    rng = random.Random(inputs.seed)
    count = inputs.scaled(145_000)
    with (out / "server.log").open("w") as file:
        for number in range(count + 1):
            template = {0: FETCH_WARNING, 1: APPEND_ERROR}.get(number % 100, ROLL_INFO)
            entry = (FATAL_ERROR if number == count else template).format(
                partition=f"{inputs.topic(rng.randrange(3000))}-{number % 6}",
                offset=rng.randrange(10**9),
            )
            when = time.gmtime(START / 1000 + number // 10)
            file.write(time.strftime("[%Y-%m-%d %H:%M:%S,000] ", when) + entry)
    shell("gzip -1k server.log", out)


WRITERS = {
    "nodes": write_nodes,
    "week": write_week,
    "isr": write_isr,
    "partitions": write_partitions,
    "operator": write_operator,
    "archives": write_archives,
    "acls": write_acls,
    "topics": write_topics,
    "users": write_users,
    "segments": write_segments,
    "churn": write_churn,
    "outages": write_outages,
    "brokers": write_brokers,
    "serverlog": write_serverlog,
}
