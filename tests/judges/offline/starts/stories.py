"""The story that each seed plays."""

import itertools
import random

from judges.offline.starts.cluster import NO_LEADER, VOTER_SETTINGS, Cluster, Setup

CRASH_LOOP = "stop 2, stop 3, kill 1, start 1, kill 1, start 2, start 3, elect, snapshot"
FORCED_AND_FAILED = (
    "kill 1, start 1, kill 2, kill 3, kill 1, start 3, elect, wait, kill 3, start-lagging 1, "
    "snapshot"
)

# Seeds 0, 2, 4 and 6 lost messages on real Kafka. Each is followed by its near miss.
# Further items give the seconds between events, in turn: with 2, no high watermark is checkpointed.
WRITTEN = [
    (Setup(3, 2, True, False), "kill 1, kill 2, kill 3, start-empty 3, wait, snapshot"),
    (Setup(3, 2, True, False), "kill 1, kill 2, kill 3, start 3, wait, snapshot"),
    (Setup(3, 1, True, False), CRASH_LOOP),
    (Setup(3, 1, True, False), "stop 2, stop 3, kill 1, start 2, start 3, elect, snapshot"),
    (Setup(2, 1, False, False), "stop 2, stop 1, start-empty 1, wait, snapshot"),
    (Setup(2, 1, False, False), "stop 2, stop 1, start 1, wait, snapshot"),
    (Setup(3, 1, True, True), "stop 3, wait, snapshot, shutdown"),
    (Setup(3, 1, True, True), "stop 3, wait, snapshot, stop 2, kill 1, wait"),
    (Setup(2, 1, True, False), "stop 2, stop 1, delete-folder 1, start 1, wait, snapshot"),
    (Setup(2, 1, True, True), "stop 2, wait, snapshot, power-cut"),
    (Setup(3, 1, True, False), CRASH_LOOP, 2),
    (Setup(2, 1, False, False), "kill 1, snapshot"),
    # On real Kafka, the first and the last of these lost messages after a start of all nodes.
    (Setup(3, 2, True, False, "acks-1"), "snapshot, stop 3, stop 2, shutdown"),
    (Setup(3, 2, True, False, "idempotent"), "snapshot, stop 3, stop 2, shutdown"),
    (Setup(3, 2, True, False), "snapshot, shutdown, edit-retention"),
    # Random stories in which a start that was advised plainly lost messages.
    (Setup(3, 1, False, False), FORCED_AND_FAILED, 2),
    (Setup(2, 2, True, True), "kill 1, delete-folder 1, stop 2, start 2, kill 2, wait, snapshot"),
    # A follower, and then the leader, loses its last message in a power failure.
    (Setup(3, 2, True, False, "idempotent"), "snapshot, blackout 2"),
    (Setup(3, 2, False, False), "snapshot, blackout 1"),
    (Setup(2, 1, False, False), "snapshot, blackout-of-brokers 2, start 2"),
    # The leader goes on without a quorum, for two hours or for a second.
    (Setup(2, 1, False, False, "acks-1"), "snapshot, lose-quorum 2 7200 2"),
    (Setup(2, 1, False, False, "acks-1"), "snapshot, lose-quorum 2 1 2"),
    (Setup(2, 1, False, False, "acks-1"), "snapshot, lose-quorum 2 7200, regain-quorum"),
    # Only the next controller may allow unclean elections.
    *[
        (Setup(3, 1, False, False, voters=name), "stop 2, wait, snapshot, stop 3, shutdown")
        for name in ("dynamic", "file", "half-upgraded", "all-old")
    ],
    # Random stories in which a harmless start got a backup, after a loss in the past.
    (
        Setup(2, 1, True, False),
        "kill 2, stop 1, wait, wait, start 2, start-lagging 1, stop 1, kill 2, start-empty 2, "
        "start-lagging 1, snapshot, kill 1",
        *[2, 30, 10, 10, 10, 30, 10, 10, 30, 30, 10, 2],
    ),
    (
        Setup(2, 1, True, True),
        "stop 1, wait, kill 2, wait, start-lagging 1, start-empty 2, kill 2, kill 1, "
        "start-empty 1, wait, start 2, snapshot, stop 2, wait",
        *[2, 10, 10, 30, 2, 2, 30, 30, 30, 10, 2, 10, 30, 10],
    ),
    (
        Setup(3, 2, False, False),
        "stop 1, kill 3, wait, kill 2, delete-folder 1, start-empty 2, kill 2, start 3, elect, "
        "start 2, start 1, kill 3, snapshot",
        *[10, 2, 30, 10, 10, 10, 10, 2, 10, 10, 30, 2, 10],
    ),
    # A replica that is behind runs, and only the next controller would elect it.
    (Setup(2, 1, True, False, voters="file"), "stop 2, wait, kill 1, wait, snapshot, start 2"),
]
ENDINGS = [[], ["wait"], ["wait", "shutdown"], ["wait", "power-cut"]]


def play_story(seed):
    if seed >= len(WRITTEN):
        return play_random_story(seed)

    setup, events, *seconds = WRITTEN[seed]
    cluster = Cluster(setup)
    for event, pause in zip(events.split(", "), itertools.cycle(seconds or [10])):
        cluster.play(event, pause)
    return cluster


def play_random_story(seed):
    """One story in three is ordinary: no data is removed, and no election is forced or allowed.

    Those with an odd seed also vary the producer, the end of a forced election, and the retention.
    Of all stories, one in four has voters that differ, and one in three ends in an outage.
    """
    rng = random.Random(seed)
    is_varied = seed % 2 == 1
    is_rough = seed % 3 != 0
    replicas = rng.choices([1, 2, 3], [1, 8, 16])[0]
    min_isr = rng.choice([1, 2])
    has_elr = rng.random() < 0.7
    setup = Setup(replicas, min_isr, has_elr, is_rough and rng.random() < 0.3)
    if is_varied:
        producer = rng.choices(["acks-1", "idempotent", "acks-all"], [3, 2, 1])[0]
        setup = setup._replace(producer=producer, min_isr=rng.choice([1, 2, 2]))
    if not setup.allows_unclean and rng.random() < 0.3:
        voters = rng.choice([name for name in VOTER_SETTINGS if name != "alike"])
        setup = setup._replace(voters=voters, has_elr=has_elr and not VOTER_SETTINGS[voters].old)
    cluster = Cluster(setup)

    length = rng.randint(4 if is_rough else 1, 12)
    snapshot_after = max(0, length - rng.choice([1, 1, 2, 3]))
    for step in range(length):
        id = rng.choice(list(cluster.brokers))
        event = choose_event(rng, cluster, id, is_rough)
        if is_varied and event == "elect":
            event = rng.choice(["elect", "elect-and-stop", "elect-and-kill"])
        cluster.play(event, rng.choice([2, 10, 10, 30]))
        if step == snapshot_after:
            cluster.play("snapshot")

    if replicas > 1 and rng.random() < 0.4 and recover_isr(rng, cluster):
        ending = choose_outage(rng, cluster)
    else:
        if not cluster.stopped():
            cluster.play(f"{rng.choice(['kill', 'stop'])} {id}")
        ending = rng.choices(ENDINGS, [3, 4, 2, 1])[0]
    for event in ending:
        cluster.play(event)
    if is_varied and rng.random() < 0.15:
        cluster.play("edit-retention")
    return cluster


def recover_isr(rng, cluster):
    """Starts brokers until the partition has a leader and a follower. Returns whether it does."""
    for id in rng.sample(cluster.stopped(), len(cluster.stopped())):
        if cluster.leader == NO_LEADER or len(cluster.isr) < 2:
            cluster.play(f"start {id}")
    return cluster.leader != NO_LEADER and len(cluster.isr) > 1


def choose_outage(rng, cluster):
    """The events of a power failure or a lost quorum. Afterwards, the short replica may start."""
    if rng.random() < (0.7 if cluster.setup.producer == "acks-1" else 0.2):
        id = rng.choice([id for id in cluster.isr if id != cluster.leader])
        crashed = [other for other in cluster.running() if rng.random() < 0.3]
        loss = " ".join(map(str, ["lose-quorum", id, rng.choice([1, 30, 7200]), *crashed]))
        events = rng.choice([[loss], [loss, "regain-quorum"]])
    else:
        id = rng.choice(cluster.isr)
        events = [f"{rng.choice(['blackout', 'blackout-of-brokers'])} {id}"]

    has_controllers = events[-1].startswith(("regain-quorum", "blackout-of-brokers"))
    if has_controllers and rng.random() < 0.5:
        events.append(f"start {id}")
    return events


def choose_event(rng, cluster, id, is_rough):
    if is_rough and cluster.leader == NO_LEADER and cluster.running() and rng.random() < 0.3:
        return "elect"
    if cluster.brokers[id].is_up:
        return f"{rng.choice(['kill', 'kill', 'stop'])} {id}"
    if rng.random() >= 0.7:
        return "wait"

    weights = {
        "start": 6,
        "start-lagging": 2,
        "start-empty": 3 * is_rough,
        "delete-folder": 2 * is_rough,
    }
    return f"{rng.choices(list(weights), weights.values())[0]} {id}"
