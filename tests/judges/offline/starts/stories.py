"""The story that each seed plays."""

import random

from judges.offline.starts.cluster import NO_LEADER, Cluster, Setup

CRASH_LOOP = "stop 2, stop 3, kill 1, start 1, kill 1, start 2, start 3, elect, snapshot"

# Seeds 0, 2, 4 and 6 lost messages on real Kafka. Each is followed by its near miss.
# A third item gives the seconds between events: with 2, no high watermark is checkpointed.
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
]
ENDINGS = [[], ["wait"], ["wait", "shutdown"], ["wait", "power-cut"]]


def play_story(seed):
    if seed >= len(WRITTEN):
        return play_random_story(seed)

    setup, events, *seconds = WRITTEN[seed]
    cluster = Cluster(setup)
    for event in events.split(", "):
        cluster.play(event, *seconds)
    return cluster


def play_random_story(seed):
    """One story in three is ordinary: no data is removed, and no election is forced or allowed."""
    rng = random.Random(seed)
    is_rough = seed % 3 != 0
    replicas = rng.choices([1, 2, 3], [1, 8, 16])[0]
    min_isr = rng.choice([1, 2])
    has_elr = rng.random() < 0.7
    cluster = Cluster(Setup(replicas, min_isr, has_elr, is_rough and rng.random() < 0.3))

    length = rng.randint(4 if is_rough else 1, 12)
    snapshot_after = max(0, length - rng.choice([1, 1, 2, 3]))
    for step in range(length):
        id = rng.choice(list(cluster.brokers))
        cluster.play(choose_event(rng, cluster, id, is_rough), rng.choice([2, 10, 10, 30]))
        if step == snapshot_after:
            cluster.play("snapshot")

    if not cluster.stopped():
        cluster.play(f"{rng.choice(['kill', 'stop'])} {id}")
    for event in rng.choices(ENDINGS, [3, 4, 2, 1])[0]:
        cluster.play(event)
    return cluster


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
