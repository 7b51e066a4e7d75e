"""Turns a seed into a damaged cluster.

Each fault changes one node and describes the change, or returns None if there is nothing to change.
A new fault, weight or random draw gives every seed another meaning. The names of the faults and
their descriptions are recorded in verdicts.jsonl.
"""

import random
import re
from collections import namedtuple

from judges.live.disasters.saved_clusters import count_gone, saved
from judges.support.clusters import copy, disks, metadata, nodes, remove, roles

KINDS = ("single", "static-combined", "static-combined", "dynamic", "dynamic")
PARTITIONS = """orders-0 orders-1 orders-3 customers-0 clicks-0 clicks-1 payments-0 refunds-0
    invoices-0 __consumer_offsets-1 __transaction_state-1""".split()

Fault = namedtuple("Fault", "apply weight role")
FAULTS = []


def fault(weight, role=""):
    """Registers a fault for the nodes that have the role, or for all nodes."""

    def register(function):
        FAULTS.append(Fault(function, weight, role))
        return function

    return register


def pick(rng, paths):
    """One of the paths, most often the last or the first. It always draws once."""
    paths = sorted(paths)
    index = int(rng.uniform(-0.3, 1.6) * len(paths))
    if not paths:
        return None
    index = min(max(index, 0), len(paths) - 1)
    return paths[index]


def pick_partition(node, rng):
    """The directory of a random partition, which the node may not have."""
    name = rng.choice(PARTITIONS)
    return next(node.glob("data*/" + name), node / "data" / name)


def pick_peer(node, rng):
    """Another node with the same roles, or None. Both must still have their data."""
    alike = [other for other in nodes(node.parent) if roles(other) == roles(node)]
    peers = [other for other in alike if other != node and (other / "data").exists()]
    if not peers or not (node / "data").exists():
        return None
    return rng.choice(peers)


def damage_file(node, rng, file, ways=("lose", "empty", "cut", "flip", "zero")):
    """Damages a file in one of the ways. It draws the same numbers even without a file."""
    way = rng.choice(ways)
    fraction = rng.random()
    bit = rng.randrange(8)
    if not file or not file.is_file() or not file.stat().st_size:
        return None

    data = bytearray(file.read_bytes())
    position = int(fraction * len(data))
    match way:
        case "lose":
            file.unlink()
        case "empty":
            file.write_bytes(b"")
        case "cut":
            file.write_bytes(data[:position])
        case "zero":
            file.write_bytes(data[:position].ljust(len(data), b"\0"))
        case "flip":
            data[position] ^= 1 << bit
            file.write_bytes(data)

    place = "" if way in ("lose", "empty") else f" at byte {position} of {len(data)}"
    return f"{way} {file.relative_to(node)}{place}"


def restore(node, rng, moments, path, overlay=False):
    """Replaces a directory with its backup, or with `overlay` copies the backup over it."""
    age = rng.choice(("older", "newer"))
    source = moments / f"{age}-backup" / path.relative_to(node.parent)
    if not source.exists() or not path.parent.exists():
        return None
    if not overlay:
        remove(path)
    copy(source, path)
    verb = "copy over" if overlay else "restore"
    return f"{verb} {path.relative_to(node)} from the {age} backup"


def lose(node, path):
    if not path.exists():
        return None
    remove(path)
    return f"lose {path.relative_to(node)}"


@fault(4)
def metadata_segment(node, rng, moments):
    return damage_file(node, rng, pick(rng, metadata(node).glob("*.log")))


@fault(3)
def metadata_snapshot(node, rng, moments):
    return damage_file(node, rng, pick(rng, metadata(node).glob("*.checkpoint")))


@fault(2)
def metadata_state(node, rng, moments):
    name = rng.choice(("quorum-state", "quorum-state", "leader-epoch-checkpoint"))
    return damage_file(node, rng, metadata(node) / name, ("lose", "empty", "zero"))


@fault(1)
def identity(node, rng, moments):
    file = rng.choice(disks(node)) / "meta.properties"
    return damage_file(node, rng, file, ("lose", "empty", "cut"))


@fault(6, "broker")
def data_segment(node, rng, moments):
    return damage_file(node, rng, pick(rng, pick_partition(node, rng).glob("*.log")))


@fault(3, "broker")
def partition_file(node, rng, moments):
    directory = pick_partition(node, rng)
    name = rng.choice(("partition.metadata", "leader-epoch-checkpoint"))
    return damage_file(node, rng, directory / name)


@fault(1, "broker")
def index(node, rng, moments):
    files = pick_partition(node, rng).glob(rng.choice(("*index", "*.snapshot")))
    return damage_file(node, rng, pick(rng, files))


@fault(2, "broker")
def offset_checkpoint(node, rng, moments):
    disk = rng.choice(disks(node))
    name = rng.choice(("replication", "recovery-point"))
    return damage_file(node, rng, disk / f"{name}-offset-checkpoint")


@fault(2)
def old_metadata(node, rng, moments):
    return restore(node, rng, moments, metadata(node), overlay=rng.random() < 0.3)


@fault(2)
def old_disk(node, rng, moments):
    return restore(node, rng, moments, node / "data", overlay=rng.random() < 0.3)


@fault(1, "broker")
def old_partition(node, rng, moments):
    return restore(node, rng, moments, pick_partition(node, rng))


@fault(3, "broker")
def lost_partition(node, rng, moments):
    return lose(node, pick_partition(node, rng))


@fault(1)
def lost_metadata(node, rng, moments):
    return lose(node, metadata(node))


@fault(3)
def new_disk(node, rng, moments):
    disk = rng.choice(disks(node))
    way = rng.choice(("lose", "blank", "format", "format", "format with a new cluster id"))
    remove(disk)
    if way == "blank":
        disk.mkdir()
    if "format" in way:
        copy(moments / "formatted" / node.name / disk.name, disk)
    if "new" in way:
        file = disk / "meta.properties"
        text = re.sub("cluster.id=.*", "cluster.id=bmV3LWNsdXN0ZXItaWQtMQ", file.read_text())
        file.write_text(text)
    return f"{way}: {disk.name}"


@fault(1)
def swapped_disks(node, rng, moments):
    peer = pick_peer(node, rng)
    if not peer:
        return None
    (node / "data").rename(node / "away")
    (peer / "data").rename(node / "data")
    (node / "away").rename(peer / "data")
    return f"swap data with {peer.name}"


@fault(1)
def metadata_of_a_peer(node, rng, moments):
    peer = pick_peer(node, rng)
    if not peer or not metadata(peer).exists():
        return None
    remove(metadata(node))
    copy(metadata(peer), metadata(node))
    return f"copy the metadata of {peer.name}"


@fault(1)
def cleanup_script(node, rng, moments):
    scripts = (("*.log", 0), ("*.log", 1), ("*index", 0), ("*.snapshot", 0), ("*.checkpoint", 0))
    pattern, spared = rng.choice(scripts)
    files = []
    for directory in node.glob("data*/*/"):
        files += sorted(directory.glob(pattern), reverse=True)[spared:]
    if not files:
        return None

    for file in files:
        file.unlink()
    return f"lose every {pattern}" + (" but the newest of each directory" if spared else "")


@fault(2)
def power_cut(node, rng, moments):
    """Kafka flushes its metadata, but not the newest segment of a partition."""
    way = rng.choice(("cut", "zero", "empty"))
    for file in node.glob("data*/.kafka_cleanshutdown"):
        file.unlink()

    names = []
    for directory in sorted(node.glob("data*/*/")):
        if directory == metadata(node) or rng.random() >= 0.5:
            continue
        if damage_file(node, rng, max(directory.glob("*.log"), default=None), (way,)):
            names.append(directory.name)
    return f"{way} the newest segment of {' '.join(names)}" if names else None


@fault(1, "broker")
def litter(node, rng, moments):
    directory = pick_partition(node, rng)
    path = directory.with_name(rng.choice(("lost+found", "notes.txt", directory.name + ".bak")))
    if not directory.exists() or path.exists():
        return None
    if path.name == "notes.txt":
        path.touch()
    elif path.name == "lost+found":
        path.mkdir()
    else:
        copy(directory, path)
    return f"add {path.relative_to(node)}"


def expire_metadata(node):
    """Retention leaves two snapshots, and the segments from the older one on."""
    snapshots = sorted(metadata(node).glob("*.checkpoint"))
    for file in snapshots[:-2]:
        file.unlink()

    start = int(snapshots[-2:][0].name[:20])
    segments = sorted(metadata(node).glob("*.log"))
    for segment, following in zip(segments, segments[1:]):
        if int(following.stem) <= start:
            for file in metadata(node).glob(segment.stem + ".*"):
                file.unlink()


def strike(cluster, rng, moments):
    """Applies one fault to some nodes, and returns the changes."""
    [chosen] = rng.choices(FAULTS, [fault.weight for fault in FAULTS])
    shuffled = rng.sample(nodes(cluster), len(nodes(cluster)))
    candidates = [node for node in shuffled if chosen.role in roles(node)]
    alike_first = sorted(candidates, key=lambda node: roles(node) != roles(candidates[0]))
    victims = alike_first[: rng.choice((1, 1, 1, 1, 1, 2, 3, 6))]

    # A script does the same on each of its nodes.
    seed = rng.random()
    changes = []
    for node in victims:
        if description := chosen.apply(node, random.Random(seed), moments):
            changes.append({"node": node.name, "fault": chosen.apply.__name__, "did": description})
    return changes


def replaced_nodes(changes):
    """The names of the nodes on which a disk was replaced with a backup or a new one."""
    replaced = set()
    for change in changes:
        if change["fault"] in ("old_disk", "new_disk") and "copy over" not in change["did"]:
            replaced.add(change["node"])
    return replaced


def damage(seed, cluster):
    """Writes the cluster of a seed, and returns the beginning of its row."""
    rng = random.Random(seed)
    kind = rng.choice(KINDS)
    state = rng.choice(("killed", "stopped"))
    copy(saved(kind) / state, cluster)

    is_expired = rng.random() < 0.5
    if is_expired:
        for node in nodes(cluster):
            expire_metadata(node)

    changes = []
    remaining = rng.choice((1, 2, 3))
    while remaining:
        if new_changes := strike(cluster, rng, saved(kind)):
            changes += new_changes
            remaining -= 1

    return {
        "seed": seed,
        "kind": kind,
        "state": state,
        "expired": is_expired,
        "faults": changes,
        "gone": count_gone(cluster),
        "traceless": len(replaced_nodes(changes)) == len(nodes(cluster)),
    }
