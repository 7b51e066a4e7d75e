"""Stories in which every replica has all offsets, and consumers could still get the wrong messages."""

import os
import shutil
from pathlib import Path

from confluent_kafka import Producer

from judges.live.advice.clients import within
from judges.live.advice.cluster import BROKERS, Cluster
from judges.live.advice.last_copies import PATIENCE, SETTINGS, Rescuer, check_the_end
from judges.live.advice.starts import count_messages_in_cluster
from judges.live.advice.story import Audit, story_on_both_releases

TRANSACTIONS = {"transaction.state.log.replication.factor": 2, "transaction.state.log.min.isr": 1}
COMPARE = "compare the replicas of orders-0"


def replica(broker: int, partition: int = 0) -> Path:
    return Path(f"live/node-{broker}/data/orders-{partition}")


def shut_down(c: Cluster) -> None:
    """The controller goes last, so that the brokers shut down cleanly."""
    c.given("the cluster stops", c.stop(*c.running_brokers()) and c.stop(1))


def produce(c: Cluster, partition: int, count: int, size: int) -> None:
    """Writes a batch for each message."""
    producer = Producer(c.settings(linger_ms=0, batch_num_messages=1))
    errors = []
    for _ in range(count):
        value = os.urandom(size)
        producer.produce(
            "orders", value, partition=partition, on_delivery=lambda e, _: errors.append(e)
        )
    producer.flush(30)
    c.given("the messages are acknowledged", errors == [None] * count and c.settle())


def abort_transaction(c: Cluster, count: int) -> None:
    producer = Producer(c.settings(transactional_id="aborts"))
    producer.init_transactions(30)
    producer.begin_transaction()
    for _ in range(count):
        producer.produce("orders", "aborted")
    producer.flush(30)
    producer.abort_transaction(30)


def lead_from(c: Cluster, broker: int) -> None:
    """Stops the other brokers, so that consumers get this one's replica."""
    for other in sorted(set(c.running_brokers()) - {broker}):
        c.stop(other)
    c.given(
        f"broker {broker} leads", within(30, lambda: c.partitions()["orders", 0].leader == broker)
    )


@story_on_both_releases
def damaged_leader(c: Cluster) -> None:
    """The controller has lost its disk, and the preferred leader has a flipped bit in old messages."""
    c.create(brokers=PATIENCE)
    c.topic("orders", "4:5:6")
    produce(c, partition=0, count=200, size=1000)
    shut_down(c)

    [segment] = replica(4).glob("*.log")
    data = bytearray(segment.read_bytes())
    data[30_500] ^= 1
    segment.write_bytes(data)
    shutil.rmtree("live/node-1/data")
    Path("live/node-1/data").mkdir()

    rescuer = Rescuer(c, harmful=[4])
    rescuer.recover(["kraftlens", "recover", "live", "--out", "repair.plan"])
    c.check("all nodes start", rescuer.start_the_rest())
    count = count_messages_in_cluster(c)
    c.check("the cluster has every message", count == 200, count)
    lead_from(c, 4)
    count = count_messages_in_cluster(c)
    c.check("broker 4 has every message again", count == 200, count)


@story_on_both_releases
def deleted_transaction_index(c: Cluster) -> None:
    """A cleanup has deleted the .txnindex, so read_committed consumers get five aborted messages."""
    brokers = (4, 5)
    c.create(brokers, brokers=SETTINGS | TRANSACTIONS)
    c.topic("orders", "4:5")
    produce(c, partition=0, count=10, size=10)
    abort_transaction(c, count=5)
    produce(c, partition=0, count=10, size=10)
    c.given("the aborted messages are hidden", within(20, lambda: c.read("orders") == 20))
    c.check("an intact index raises no alarm", not c.audit("intact").alarms)
    c.given("the brokers stop", c.stop(*brokers))

    for broker in brokers:
        [index] = replica(broker).glob("*.txnindex")
        index.unlink()
    c.given("the brokers are back", c.start(*brokers))
    c.given("they serve the aborted messages", count_messages_in_cluster(c) == 25)
    c.audit("deleted").advises("missing-transaction-index", "`kraftlens audit --deep`")

    def move_indexes(_audit: Audit) -> None:
        stopped = set(brokers) - c.running
        c.check("a broker was stopped for that", stopped, stopped)
        for broker in stopped:
            saved = rescuer.new_directory()
            for file in replica(broker).glob("*.index"):
                shutil.move(file, saved)

    rescuer = Rescuer(c, [4], by_hand={"move the .index files of orders-0": move_indexes})
    rescuer.options = ["--deep"]
    rescuer.follow(1, *brokers)
    alarms = rescuer.audits[0].alarms
    c.check("audit warns of it", alarms == {"missing-transaction-index"}, alarms)
    c.check("all nodes start", rescuer.start_the_rest())
    count = count_messages_in_cluster(c)
    c.check("consumers get only the committed messages", count == 20, count)
    check_the_end(c)
    lead_from(c, 5)
    count = count_messages_in_cluster(c)
    c.check("so they do from broker 5, with the new one", count == 21, count)


def restore_into_wrong_directory(c: Cluster) -> bytes:
    """Gives broker 4 the segments of orders-1 as orders-0. Returns the right segment."""
    c.create(brokers=PATIENCE)
    c.topic("orders", "4:5:6,4:5:6")
    for partition in (0, 1):
        produce(c, partition, count=30, size=100)
    c.check("equal replicas raise no alarm", not c.audit("equal").alarms)
    shut_down(c)

    [segment] = replica(4).glob("*.log")
    right = segment.read_bytes()
    for file in replica(4).glob("0*"):
        file.unlink()
    for file in replica(4, partition=1).glob("0*"):
        shutil.copy(file, replica(4))
    return right


def check_replicas_are_right(c: Cluster, right: bytes) -> None:
    count = count_messages_in_cluster(c)
    c.check("the cluster has every message", count == 30, count)
    segments = [it.read_bytes() for broker in BROKERS for it in replica(broker).glob("*.log")]
    c.check("all replicas have the right messages", segments == [right] * len(BROKERS))
    check_the_end(c)


@story_on_both_releases
def replicas_differ(c: Cluster) -> None:
    """One replica has another partition's messages, with the same offsets and leader epoch."""
    right = restore_into_wrong_directory(c)

    def move_replica(_audit: Audit) -> None:
        shutil.move(replica(4), c.folder)

    conditions = ["if the other replicas have the right messages"]
    rescuer = Rescuer(c, [4], conditions, {"move its directory of orders-0": move_replica})
    rescuer.follow(1, *BROKERS)
    rescuer.audits[0].advises("replicas-differ", COMPARE)
    c.check("no start is called safe", rescuer.audits[0].verdict != "safe")
    c.check("all nodes start", rescuer.start_the_rest())
    check_replicas_are_right(c, right)


@story_on_both_releases
def replicas_differ_in_recovery(c: Cluster) -> None:
    """The same, and the controller has lost its disk."""
    right = restore_into_wrong_directory(c)
    shutil.rmtree("live/node-1/data")
    Path("live/node-1/data").mkdir()

    rescuer = Rescuer(c, harmful=[4])
    rescuer.recover(["kraftlens", "recover", "live", "--out", "repair.plan"])
    c.check("all nodes start", rescuer.start_the_rest())
    check_replicas_are_right(c, right)
