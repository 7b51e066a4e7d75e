"""Turns a seed into an incident: up to two faults, at a moment in the life of a busy cluster.

Each fault changes the cluster and describes the change, or returns None if it does not apply.
A new fault, weight, moment or random draw gives every seed another meaning. The names of the
faults and their descriptions are recorded in verdicts.jsonl.
"""

import json
import random
import re
import string

from judges.live.disasters.saved_clusters import MOMENTS, count_gone, expected, saved, segment_bytes
from judges.support.clusters import copy, disks, metadata, nodes, remove

KINDS = ("busy",) * 6 + ("five",) * 3 + ("full",)
WEIGHTS = {}


def fault(weight):
    def register(function):
        WEIGHTS[function] = weight
        return function

    return register


def names(some_nodes):
    return " ".join(sorted(node.name for node in some_nodes))


def earlier_moment(row, steps_back):
    moments = MOMENTS[row["kind"]]
    return moments[max(moments.index(row["state"]) - steps_back, 0)]


def roll_back(node, row, moment):
    """Replaces all files of a node with those of an earlier moment."""
    remove(node)
    copy(saved(row["kind"]) / moment / node.name, node)


def replace_disk(disk, rng, is_formatted):
    """Leaves the directory empty, or as kafka-storage would."""
    file = disk / "meta.properties"
    identity = file.read_text() if file.exists() else None
    remove(disk)
    disk.mkdir()

    letters = "".join(rng.choices(string.ascii_lowercase, k=20))
    if is_formatted and identity:
        file.write_text(re.sub("directory.id=.*", f"directory.id=A{letters}A", identity))


def describe_new_disk(is_formatted):
    return "new and formatted" if is_formatted else "new and empty"


def lose_unflushed(node, rng, way):
    """Damages only what Kafka has not flushed: the active segment of some partitions."""
    for directory in sorted(node.glob("data*/*/")):
        segment = max(directory.glob("*.log"), default=None)
        if directory == metadata(node) or not segment or rng.random() < 0.4:
            continue
        data = segment.read_bytes()
        if not data:
            continue

        position = rng.randrange(len(data)) if rng.random() < 0.5 else 0
        match way:
            case "zeros":
                segment.write_bytes(data[:position].ljust(len(data), b"\0"))
            case "short":
                segment.write_bytes(data[:position])
            case "empty":
                for file in [segment, *directory.glob(segment.stem + ".*index")]:
                    file.write_bytes(b"")


@fault(4)
def power_loss(cluster, rng, row):
    brokers = nodes(cluster, "broker")
    way = rng.choice(("zeros", "short", "empty"))
    count = rng.choice((1, 2, len(brokers), len(brokers)))

    victims = []
    for node in sorted(rng.sample(brokers, count)):
        if not any(node.glob("*/.kafka_cleanshutdown")):
            lose_unflushed(node, rng, way)
            victims.append(node)
    return f"unsynced tails are {way} on {names(victims)}" if victims else None


def forget_missing_messages(cluster):
    """Removes the messages that no node has from expected.json."""
    document = expected(cluster)
    for name, messages in document["messages"].items():
        data = segment_bytes(cluster, name)
        kept = {text: offset for text, offset in messages.items() if text.encode() in data}
        document["messages"][name] = kept
    (cluster / "expected.json").write_text(json.dumps(document))


@fault(3)
def snapshots_of_different_moments(cluster, rng, row):
    """Each machine is restored from its own snapshot. Messages that none has do not count."""
    moments = {node: earlier_moment(row, rng.choice((0, 0, 1, 1, 2))) for node in nodes(cluster)}
    distinct = set(moments.values())
    if row["faults"] or row["state"] not in distinct or len(distinct) < 2:
        return None

    changes = []
    for node, moment in moments.items():
        if moment != row["state"]:
            roll_back(node, row, moment)
            changes.append(f"{node.name} from {moment}")
    forget_missing_messages(cluster)
    return ", ".join(changes)


@fault(2)
def one_machine_rolled_back(cluster, rng, row):
    role = rng.choice(("broker", "broker", "controller"))
    node = rng.choice(nodes(cluster, role))
    moment = earlier_moment(row, rng.choice((1, 2, 4)))
    roll_back(node, row, moment)
    return f"{node.name} from {moment}"


@fault(4)
def broker_disk_replaced(cluster, rng, row):
    """A broker that leads partitions is hit more often."""
    partitions = expected(cluster)["state"].values()
    leaders = [partition["leader"] for partition in partitions if partition["leader"] > 0]
    if leaders and rng.random() < 0.5:
        node = cluster / f"broker-{rng.choice(leaders)}"
    else:
        node = rng.choice(nodes(cluster, "broker"))

    lost = disks(node) if rng.random() < 0.5 else [rng.choice(disks(node))]
    is_formatted = rng.random() < 0.8
    for disk in lost:
        replace_disk(disk, rng, is_formatted)
    disk_names = " and ".join(disk.name for disk in lost)
    return f"{node.name}: {disk_names} {describe_new_disk(is_formatted)}"


@fault(3)
def controllers_replaced(cluster, rng, row):
    controllers = nodes(cluster, "controller")
    is_formatted = rng.random() < 0.5
    majority = len(controllers) // 2 + 1
    count = rng.choice((1, 2, majority, len(controllers)))
    lost = rng.sample(controllers, min(count, len(controllers)))
    for node in lost:
        replace_disk(node / "data", rng, is_formatted)
    return f"{names(lost)}: {describe_new_disk(is_formatted)}"


@fault(1)
def controllers_rolled_back(cluster, rng, row):
    moment = earlier_moment(row, rng.choice((1, 2, 4)))
    for node in nodes(cluster, "controller"):
        roll_back(node, row, moment)
    return f"all controllers from {moment}"


def older_segment_files(directory):
    """The files of all segments of a partition but the active one."""
    files = []
    for segment in sorted(directory.glob("*.log"))[:-1]:
        files += directory.glob(segment.stem + ".*")
    return files


@fault(1)
def space_freed_by_hand(cluster, rng, row):
    """Someone removes a topic's directories, or their older segments, on one broker or on all."""
    topic = rng.choice(("orders", "events", "__consumer_offsets", "__transaction_state"))
    removes_directories = rng.random() < 0.5
    brokers = nodes(cluster, "broker")
    victims = brokers if rng.random() < 0.3 else [rng.choice(brokers)]

    paths = []
    for node in victims:
        for directory in node.glob(f"data*/{topic}-*"):
            paths += [directory] if removes_directories else older_segment_files(directory)
    if not paths:
        return None

    for path in paths:
        remove(path)
    what = "the directories" if removes_directories else "the older segments"
    return f"{what} of {topic} on {names(victims)}"


def copy_moment(seed, kind, state, cluster):
    """Writes an undamaged moment, and returns the beginning of its row."""
    copy(saved(kind) / state, cluster)
    return {
        "seed": seed,
        "kind": kind,
        "state": state,
        "faults": [],
        "gone": count_gone(cluster),
        "traceless": False,
    }


def damage(seed, cluster):
    """Writes the cluster of a seed such as "i20", and returns the beginning of its row."""
    # The recorded verdicts depend on this text.
    rng = random.Random(f"chaos5 {seed.removeprefix('i')}")
    kind = rng.choice(KINDS)
    # The first moment serves only as a backup.
    state = rng.choice(MOMENTS[kind][1:])
    row = copy_moment(seed, kind, state, cluster)

    count = rng.choice((0, 1, 1, 1, 1, 1, 2, 2))
    while len(row["faults"]) < count:
        [chosen] = rng.choices(list(WEIGHTS), WEIGHTS.values())
        if description := chosen(cluster, rng, row):
            row["faults"].append({"fault": chosen.__name__, "did": description})
    return row | {"gone": count_gone(cluster)}
