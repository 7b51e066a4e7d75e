"""The stories of upgrades.py. Each takes the judge, and then its arguments."""

import random
import re
import time
from pathlib import Path

from judges.live.upgrade.cluster import NEWEST, Cluster
from judges.live.upgrade.judge import needs_snapshot
from judges.support.clusters import copy, remove

OLDEST = "3.9.2"
RELEASES = [f"3.{minor}" for minor in range(3, 10)] + [f"4.{minor}" for minor in range(5)]
HIGHEST_LEVELS = {
    "group.version": 1,
    "transaction.version": 2,
    "eligible.leader.replicas.version": 1,
    "share.version": 2,
    "streams.version": 1,
    "kraft.version": 1,
}

OAUTH = """\
listeners=PLAINTEXT://localhost:9101,CONTROLLER://localhost:9301,SASL_PLAINTEXT://localhost:9201
sasl.enabled.mechanisms=OAUTHBEARER
listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config=\
org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required \
unsecuredLoginStringClaim_sub="x";
listener.name.sasl_plaintext.oauthbearer.sasl.server.callback.handler.class=\
org.apache.kafka.common.security.oauthbearer.{}
sasl.oauthbearer.expected.audience=kafka
sasl.oauthbearer.expected.issuer=https://login.example
sasl.oauthbearer.jwks.endpoint.url=file:///srv/keys.json"""

# A dynamic config is TYPE NAME KEY VALUE. Only those are judged that Kafka 3.9.2 runs with.
CONFIGS = {
    "plain": "TOPIC orders retention.ms 86400000",
    "topic-segment": "TOPIC orders segment.bytes 100000",
    "topic-format": "TOPIC orders message.format.version 2.8",
    "topic-difference": "TOPIC orders message.timestamp.difference.max.ms 60000",
    "topic-twice": "TOPIC orders cleanup.policy delete,delete",
    "default-segment": 'BROKER "" log.segment.bytes 100000',
    "broker-segment": "BROKER 1 log.segment.bytes 100000",
    "default-difference": 'BROKER "" log.message.timestamp.difference.max.ms 60000',
    "default-copiers": 'BROKER "" remote.log.manager.copier.thread.pool.size -1',
    "default-reporter": 'BROKER "" metric.reporters org.apache.kafka.common.metrics.JmxReporter',
    "default-cleanup": 'BROKER "" log.cleanup.policy ""',
    "zookeeper": "inter.broker.protocol.version=3.5\nlog.message.format.version=2.8\n"
    "zookeeper.connection.timeout.ms=18000\nbroker.id=1",
    "segment": "log.segment.bytes=100000",
    "offsets-segment": "offsets.topic.segment.bytes=100000",
    "fetchers": "num.replica.fetchers=0",
    "cleaner": "log.cleaner.enable=false\nlog.cleaner.threads=0",
    "csv": "kafka.metrics.reporters=kafka.metrics.KafkaCSVMetricsReporter",
    "any-address": "listeners=PLAINTEXT://0.0.0.0:9101,CONTROLLER://0.0.0.0:9301\n"
    "advertised.listeners=PLAINTEXT://localhost:9101",
    "oauth-class": OAUTH.format("secured.OAuthBearerValidatorCallbackHandler"),
    "oauth-url": OAUTH.format("OAuthBearerValidatorCallbackHandler"),
    "token-key": "delegation.token.master.key=secret",
    "protocols": "group.coordinator.rebalance.protocols=classic,consumer",
}


def walk(judge, release, level, quorum, count):
    count = int(count)
    cluster = Cluster([1, 4], quorum == "dynamic")
    chance = random.Random(release + level)
    cluster.begin(release, level)
    cluster.create_topic(release=release)

    first = RELEASES.index(level[:3])
    release_count = RELEASES.index(release[:3]) - first + 1
    for number in range(count):
        # The targets rise slowly, since most upgrades cannot be undone.
        ceiling = first + 1 + number * release_count // count
        current = cluster.levels(release)["metadata.version"]
        choices = []
        for feature, highest in HIGHEST_LEVELS.items():
            if feature != "kraft.version" or number > count // 2 or chance.random() < 0.2:
                choices.append(f"{feature}={chance.randint(0, highest)}")
        choices.append(f"metadata.version={current + chance.randint(-3, 1)}")

        if chance.random() < 0.4:
            request = chance.choice(RELEASES[: ceiling + 1][-4:])
        else:
            request = " ".join(chance.sample(choices, chance.choice([1, 1, 1, 2, 3])))
        request += chance.choice([""] * 3 + [" --downgrade"] * 2 + [" --downgrade --unsafe"])
        judge.follow(cluster, f"q{number}", request, release, is_shown=False)

    judge.check(cluster.works(release=release), f"clients work at {cluster.levels(release)}")
    cluster.stop()
    failure = cluster.try_start(release, *cluster.nodes, seconds=60)
    judge.check(not failure, f"restart: {failure}")


def configs(judge, *names):
    cluster = Cluster([1])
    cluster.begin(OLDEST, "3.5")
    cluster.create_topic()
    cluster.works()
    cluster.stop()
    cluster.save("base")
    Path("keys.json").write_text('{"keys": []}')

    for name in names or CONFIGS:
        remove(Path("live"))
        copy(Path("base"), Path("live"))
        upgrade_with_config(judge, cluster, name)
        cluster.stop()


def upgrade_with_config(judge, cluster, name):
    config = CONFIGS[name]
    is_dynamic = "=" not in config
    if not is_dynamic:
        cluster.configure(1, config)
    if failure := cluster.try_start(OLDEST, 1, seconds=60):
        print(f"\n{name}: {OLDEST} does not start: {failure}")
        return
    if is_dynamic and not cluster.tool(f"client set {config}")[0]:
        print(f"\n{name}: {OLDEST} refuses it")
        return

    time.sleep(0.3)
    answer = judge.ask(cluster, name, "4.4 --server-properties live/node-1/server.properties")
    cluster.stop()
    if failure := cluster.try_start(NEWEST, 1):
        is_announced = not answer["safe"] or re.search("not start|from starting", answer["text"])
        judge.check(is_announced, f"{name}: {NEWEST} does not start: {failure}")
        return
    judge.check(answer["safe"], f"{name}: {NEWEST} starts")

    if is_dynamic:
        kind, _, key, value = config.split()
        entity = "--topic orders" if kind == "TOPIC" else "--broker 1"
        _, effective = cluster.tool(f"kafka-configs.sh --describe --all {entity}")
        is_ignored = f" {key}={value} " not in effective
        is_noted = any(note["code"] == "ignored-dynamic-config" for note in answer["notes"])
        judge.check(is_noted == is_ignored, f"{name}: {NEWEST} ignores it: {is_ignored}")


def rollback(judge, old, new, finalize=""):
    cluster = Cluster([1, 4])
    cluster.begin(old, old[:3])
    cluster.create_topic(release=old)
    cluster.works(release=old)
    cluster.stop()
    cluster.start(new, *cluster.nodes)
    if finalize:
        judge.follow(cluster, "up", new[:3], new)
    judge.check(cluster.works(release=new), f"clients work on {new}")

    answer = judge.follow(cluster, "down", f"{old[:3]} --downgrade", new)
    if answer["status"] == 0 and needs_snapshot(answer):
        cluster.save("lowered")
        judge.check_audit(old, would_start=False)
        cluster.write_snapshots(new)

    cluster.stop()
    cluster.save("stopped")
    failure = cluster.try_start(old, *cluster.nodes)
    judge.check(bool(failure) == bool(answer["status"]), f"back on {old}: {failure or 'starts'}")
    judge.check_audit(old, would_start=not failure)
    if not failure:
        judge.check(cluster.works(release=old), f"clients work on {old}")


def steps(judge, level, config="", separate=""):
    cluster = Cluster([1, 4] if separate else [1])
    cluster.begin(OLDEST, level)
    cluster.create_topic()
    if config:
        print(cluster.tool(f"client set {config}"))
    time.sleep(0.5)

    answer = judge.ask(cluster, "before", "4.4")
    release = OLDEST
    for line in map(str.strip, answer["text"].splitlines()):
        if line in answer["commands"]:
            judge.check(*cluster.tool(line, release))
            time.sleep(1)
        elif re.match(r"\d\. .* snapshot", line):
            cluster.save("raised")
            cluster.write_snapshots(release)
        elif re.match(r"\d\. Upgrade .* to Kafka 4.4", line):
            judge.ask(cluster, "ready", "4.4")
            cluster.stop()
            release = NEWEST
            failure = cluster.try_start(release, *cluster.nodes)
            judge.check(not failure, f"{NEWEST}: {failure or 'starts'}")
            if failure:
                return
            time.sleep(1)
        elif re.match(r"\d\. ", line) and not line.endswith(":"):
            # The nodes already run this release. No other step without a command fits.
            judge.check("Kafka 3.9, not to a later" in line, f"the step {line}")

    levels = cluster.levels()
    judge.check(levels["metadata.version"] == 33 and cluster.works("consumer"), f"done: {levels}")


def gone(judge):
    cluster = Cluster([1, 4, 5])
    cluster.begin(OLDEST, "3.9")
    cluster.create_topic("--replica-assignment 4")
    cluster.stop()
    cluster.start(NEWEST, 1, 4)
    time.sleep(1)

    answer = judge.ask(cluster, "blocked", "4.4")
    is_accepted, _ = cluster.tool("kafka-features.sh upgrade --release-version 4.4")
    judge.check(not is_accepted and not answer["accepted"], "broker 5 blocks")
    for line in answer["commands"]:
        judge.check(*cluster.tool(line))
        time.sleep(0.5)
    judge.check(cluster.works("consumer"), f"clients work at {cluster.levels()}")

    for node in (1, 4, 9):
        answer = judge.ask(cluster, f"unregister-{node}", f"--unregister {node}")
        is_accepted, output = cluster.tool(f"kafka-cluster.sh unregister-controller --id {node}")
        judge.check(answer["accepted"] == is_accepted, output[:300])


def rolling(judge):
    cluster = Cluster([1, 2, 3, 4, 5])
    for node in (4, 5):
        cluster.configure(node, "min.insync.replicas=2")
    cluster.begin(OLDEST, "3.5")
    cluster.create_topic("--replica-assignment 4:5")
    judge.follow(cluster, "all-old", "4.4")

    cluster.move(4, NEWEST)
    judge.follow(cluster, "one-broker", "4.4")
    cluster.stop(5)
    judge.follow(cluster, "stopped-broker", "4.4")
    cluster.start(NEWEST, 5)
    judge.follow(cluster, "old-controllers", "4.4")
    judge.follow(cluster, "old-controllers-3.9", "3.9")
    time.sleep(2)
    judge.follow(cluster, "registered", "4.4")

    leader = cluster.leader()
    for node in set(cluster.voters) - {leader}:
        cluster.move(node, NEWEST)
    time.sleep(1)
    judge.follow(cluster, "old-leader", "4.4")
    cluster.stop(leader)
    time.sleep(8)
    judge.follow(cluster, "stopped-controller", "4.4")
    cluster.start(NEWEST, leader)

    # A voter tells the leader what it supports only after a while.
    for _ in range(12):
        time.sleep(5)
        if cluster.tool("kafka-features.sh upgrade --feature kraft.version=1 --dry-run")[0]:
            break
    answer = judge.follow(cluster, "all-new", "4.4")
    judge.follow(cluster, "done", "4.4")

    # The answer has advised this edit.
    judge.check(answer["afterwards"]["makesQuorumDynamic"], "the quorum becomes dynamic")
    cluster.is_dynamic = True
    for node in cluster.voters:
        cluster.configure(node)
        cluster.move(node, NEWEST)
    time.sleep(6)
    judge.check(cluster.leader() in cluster.voters, "the dynamic quorum has a leader")


STORIES = {story.__name__: story for story in (walk, configs, rollback, steps, gone, rolling)}
