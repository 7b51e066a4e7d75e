"""Turns a seed into a loss that Kafka does not report, and sometimes adds a second fault.

As in the other generators, a new fault or random draw gives every seed another meaning.
"""

import random

from judges.live.disasters import incidents
from judges.live.disasters.saved_clusters import count_gone, saved
from judges.support.clusters import copy, disks, nodes, remove

PAGE_BYTES = 4096
SECOND_FAULTS = (
    incidents.power_loss,
    incidents.broker_disk_replaced,
    incidents.controllers_replaced,
)


def hole_in_unflushed_segment(cluster, rng, row):
    """The disk has written the later pages of a segment, but not this one."""
    holes = []
    for node in sorted(rng.sample(nodes(cluster, "broker"), rng.choice((1, 1, 2)))):
        segment = max(node.glob("data/big-0/*.log"))
        position = PAGE_BYTES * rng.randrange(segment.stat().st_size // PAGE_BYTES)
        with segment.open("r+b") as file:
            file.seek(position)
            file.write(bytes(PAGE_BYTES))
        holes.append(f"{node.name} at byte {position}")
    return "big-0 lacks a page on " + " and ".join(holes)


def restored_sole_replica(cluster, rng, row):
    """Broker 4 has the only replica of solo-0. At least one other broker stays as it is."""
    others = rng.choice(([], [], ["broker-5"], ["broker-6"]))
    restored = [cluster / name for name in ["broker-4", *others]]
    for node in restored:
        incidents.roll_back(node, row, "earlier")
    return f"{incidents.names(restored)} from earlier"


def unregistered_broker(cluster, rng, row):
    """Broker 4 was the last leader, and an operator unregistered it while it was down."""
    for node in nodes(cluster, "controller"):
        remove(node)
        copy(saved("unregistered") / node.name, node)

    broker = cluster / "broker-4"
    fate = rng.choice(("intact", "new disks", "new data disk", "restored"))
    if fate == "new disks":
        for disk in disks(broker):
            incidents.replace_disk(disk, rng, is_formatted=True)
    elif fate == "new data disk":
        incidents.replace_disk(broker / "data", rng, is_formatted=True)
    elif fate == "restored":
        incidents.roll_back(broker, row, incidents.earlier_moment(row, rng.choice((2, 4))))
    return f"broker-4: {fate}"


# Each fault, with the moment that it strikes.
FAULTS = (
    (hole_in_unflushed_segment, "solo", "killed"),
    (restored_sole_replica, "solo", "killed"),
    (unregistered_broker, "busy", "offline"),
)


def damage(seed, cluster):
    """Writes the cluster of a seed such as "s7", and returns the beginning of its row."""
    rng = random.Random(seed)
    first, kind, state = FAULTS[int(seed.removeprefix("s")) % len(FAULTS)]
    row = incidents.copy_moment(seed, kind, state, cluster)

    chosen = [first]
    if rng.random() < 0.4:
        chosen.append(rng.choice(SECOND_FAULTS))
    for fault in chosen:
        if description := fault(cluster, rng, row):
            row["faults"].append({"fault": fault.__name__, "did": description})
    return row | {"gone": count_gone(cluster)}
