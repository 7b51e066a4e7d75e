"""Stories in which nothing fails, and yet a plain start after a clean shutdown loses messages."""

import itertools
import os
import shutil
import struct
import threading
import time
from pathlib import Path

from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, TopicPartition

from judges.live.advice.brokers import two_disks
from judges.live.advice.clients import within
from judges.live.advice.last_copies import (
    PATIENCE,
    SETTINGS,
    Rescuer,
    check_the_end,
    most_messages_in,
)
from judges.live.advice.starts import count_messages_in_cluster
from judges.live.advice.story import story, story_on_both_releases
from judges.support import kraftlens

LONG_RETENTION = {"log.retention.hours": 720, "log.retention.ms": None}
SHORT_RETENTION = {"log.retention.hours": None, "log.retention.ms": 720}
TYPO_KEY = "num.network.threads"


class SteadyProducer(threading.Thread):
    """Writes numbered messages to orders with acks=1, for as long as its `with` block lasts."""

    def __init__(self, cluster):
        super().__init__()
        self.producer = Producer(cluster.settings(acks=1, message_timeout_ms=3000))
        self.acknowledged = set()
        self.is_done = threading.Event()

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.is_done.set()
        self.join()

    def run(self):
        for number in itertools.count():
            self.producer.produce("orders", str(number), on_delivery=self.note_delivery)
            self.producer.poll(0)
            if self.is_done.wait(0.02):
                break
        self.producer.flush(8)

    def note_delivery(self, error, message):
        if not error:
            self.acknowledged.add(message.value())

    def gets_acknowledgements(self):
        """Whether 40 more messages are acknowledged soon."""
        wanted = len(self.acknowledged) + 40
        return within(30, lambda: len(self.acknowledged) >= wanted)


def read_values(c, count):
    """The values of the first `count` messages of orders-0."""
    consumer = Consumer(c.settings(group_id="none", enable_auto_commit=False))
    consumer.assign([TopicPartition("orders", 0, OFFSET_BEGINNING)])
    values = {it.value() for it in consumer.consume(count, 20) if not it.error()}
    consumer.close()
    return values


def is_start_allowed(c):
    return kraftlens.run(c.binary, "verify", "live", "--require-safe-start").returncode == 0


def make_typo(c, brokers):
    """Gives the brokers an error, and returns a rescuer who corrects it.

    No step starts a node then, so the rescuer starts all that no wait holds back.
    """
    c.edit(brokers, {TYPO_KEY: "many"})
    audit = c.audit("typo")
    c.given("it is an error", "server-properties" in audit.alarms, audit)

    correction = {TYPO_KEY: lambda _audit: c.edit(brokers, {TYPO_KEY: 1})}
    rescuer = Rescuer(c, harmful=brokers[1:], by_hand=correction)
    actions = [step["action"] for step in audit.steps]
    waits = [action for action in actions if action.get("fix") == "wait-for-leaders"]
    rescuer.unmentioned = [it for it in brokers if not any(it in wait["nodes"] for wait in waits)]
    return rescuer


def stop_under_load_and_start(c, pause_seconds=0, has_typo=False):
    """The pause follows the stop of the first broker. Returns the audit."""
    # Kafka 3.9 has no ELR, so it elects only broker 4.
    has_elr = not c.servers.old_nodes
    c.create(brokers=PATIENCE)
    c.topic("orders", "4:5:6", "min.insync.replicas=2")
    with SteadyProducer(c) as producer:
        for broker in (6, 5, 4):
            c.given("messages are acknowledged", c.settle() and producer.gets_acknowledgements())
            c.given(f"broker {broker} stops", c.stop(broker))
            if broker == 6:
                time.sleep(pause_seconds)
    c.given("the controller stops", c.stop(1))

    acknowledged = producer.acknowledged
    on_broker_5 = most_messages_in(c, ["live/node-5"])
    c.given("broker 5 lacks some of them", on_broker_5 < len(acknowledged), on_broker_5)
    c.check("verify allows a plain start only without ELR", is_start_allowed(c) != has_elr)

    rescuer = make_typo(c, [4, 5, 6]) if has_typo else Rescuer(c, harmful=[5, 6])
    audit = rescuer.follow(1, 4, 5, 6)
    has_order = "wait-for-leaders" in rescuer.kinds
    c.check("the steps have an order only with ELR", has_order == has_elr, rescuer.kinds)
    c.check("all nodes are up", rescuer.start_the_rest())

    kept = acknowledged & read_values(c, count_messages_in_cluster(c))
    counts = f"{len(kept)} of {len(acknowledged)}; broker 5 had {on_broker_5}"
    c.check("the cluster has every acknowledged message", kept == acknowledged, counts)
    check_the_end(c)
    return audit


@story_on_both_releases
def rolling_stop_with_acks_1(c):
    """Brokers 6, 5 and 4 stop under a producer. With ELR, 5 can be elected without the end."""
    stop_under_load_and_start(c)


@story
def rolling_stop_with_acks_1_and_a_typo(c):
    """The same, but no broker can start until its server.properties is corrected."""
    stop_under_load_and_start(c, has_typo=True)


@story
def slow_rolling_stop_with_acks_1(c):
    """The same, but broker 6 stops so early that it gets a warning."""
    audit = stop_under_load_and_start(c, pause_seconds=15)
    c.given("it has the warning", "broker-down" in audit.alarms, audit)


def stop_and_shorten_retention(c):
    """Returns the audit."""
    c.given("the cluster stops", c.stop(5) and c.stop(4) and c.stop(1))
    c.edit([4, 5], SHORT_RETENTION)
    c.check("verify does not allow the start", not is_start_allowed(c))
    return c.audit("shortened")


def start_as_advised(c):
    rescuer = Rescuer(c, harmful=[4, 5])
    rescuer.follow(1, 4, 5)
    c.check("the steps start every node", c.running == {1, 4, 5}, rescuer.kinds)
    c.check("all nodes are up", rescuer.start_the_rest())
    return rescuer


def write_under_long_retention(c, each=None):
    c.create([4, 5], brokers=SETTINGS | LONG_RETENTION, each=each)
    c.topic("orders", "4:5")
    c.given("100 messages are acknowledged", c.can_write("orders", count=100) and c.settle())
    # The brokers check retention every second.
    time.sleep(5)


def check_only_backup_has_messages(c, rescuer):
    within(30, lambda: c.read("orders") == 0)
    counts = [count_messages_in_cluster(c), most_messages_in(c, rescuer.backups)]
    c.check("the messages are lost as announced, and in the backup", counts == [0, 100], counts)


@story_on_both_releases
def retention_shortened_while_down(c):
    """720 hours become 720 ms. The step offers a correction or a backup, and each is tried."""
    write_under_long_retention(c)
    audit = stop_and_shorten_retention(c)
    c.check("a correction is offered", "correct server.properties" in audit.steps[0]["summary"])
    c.edit([4, 5], LONG_RETENTION)
    c.check("verify allows the start after it", is_start_allowed(c))
    start_as_advised(c)
    time.sleep(5)
    count = count_messages_in_cluster(c)
    c.check("the cluster has every message", count == 100, count)

    stop_and_shorten_retention(c)
    check_only_backup_has_messages(c, start_as_advised(c))


@story_on_both_releases
def retention_shortened_with_a_typo(c):
    """The same edit has a second mistake, which keeps the brokers from starting."""
    write_under_long_retention(c)
    stop_and_shorten_retention(c)
    rescuer = make_typo(c, [4, 5])
    rescuer.follow(1, 4, 5)
    c.check("all nodes are up", rescuer.start_the_rest())
    check_only_backup_has_messages(c, rescuer)


def spoil_replicas_and_start(c, spoil, each=None):
    """`spoil` gets the only segment of each replica, and leaves that file's bytes intact."""
    write_under_long_retention(c, each)
    c.given("the cluster stops", c.stop(5) and c.stop(4) and c.stop(1))
    c.given("verify allows the start so far", is_start_allowed(c))
    for segment in list(Path("live").rglob("orders-0/*.log")):
        spoil(segment)
    c.check("verify does not allow the start", not is_start_allowed(c))
    check_only_backup_has_messages(c, start_as_advised(c))


@story_on_both_releases
def emptied_swap_file(c):
    """Each replica has a .swap file without its contents, as after a copy to a full disk."""
    spoil_replicas_and_start(c, lambda segment: segment.with_suffix(".log.swap").touch())


@story_on_both_releases
def emptied_time_index(c):
    """A restore has emptied the time indexes, and set the times of the segments back to 2001."""

    def spoil(segment):
        segment.with_suffix(".timeindex").write_bytes(b"")
        os.utime(segment, (1e9, 1e9))

    spoil_replicas_and_start(c, spoil)


@story_on_both_releases
def offset_index_of_longer_segment(c):
    """The offset indexes point at the end of their segments."""

    def spoil(segment):
        entry = struct.pack(">II", 100, segment.stat().st_size)
        segment.with_suffix(".index").write_bytes(entry)

    spoil_replicas_and_start(c, spoil)


@story_on_both_releases
def later_log_start(c):
    """The replicas were restored, but their checkpoints are from after a DeleteRecords request."""

    def spoil(segment):
        checkpoint = segment.parents[1] / "log-start-offset-checkpoint"
        checkpoint.write_text("0\n1\norders 0 100\n")

    spoil_replicas_and_start(c, spoil)


@story_on_both_releases
def empty_future_replica(c):
    """Each broker has a -future directory on the assigned disk, which has copied nothing yet."""

    def spoil(segment):
        future = segment.parents[1] / f"orders-0.{'a' * 32}-future"
        future.mkdir()
        shutil.copy(segment.parent / "partition.metadata", future)
        (future / segment.name).touch()
        assigned = future.parent
        other = assigned.with_name("more" if assigned.name == "data" else "data")
        shutil.move(segment.parent, other)

    spoil_replicas_and_start(c, spoil, each={4: two_disks(4), 5: two_disks(5)})
