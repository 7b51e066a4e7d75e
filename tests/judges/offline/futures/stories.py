"""Tells a story with two futures, and saves it as a metadata log.

A plot is a story that chance would rarely tell. It has five acts: what is older than the segment,
what the segment has before the period, the period, what follows T, and what only `other` adds.
"""

import copy
import random
import shutil

from judges.offline.futures.cluster import (
    ACCESS,
    BROKERS,
    KAFKA_3_6,
    KAFKA_4_3,
    MIN_ISR,
    QUOTAS,
    RECORD_VERSIONS,
    STEPS,
    THEMES,
    Cluster,
    attempt,
    overwrite_again,
    wander,
)
from judges.offline.rewind.logs import METADATA
from judges.support.snapshots import CONTROL_BATCH, batch, control_record, record, write_snapshot

FIRST_OFFSET = 1000
FIRST_TIME = 1772445600000
MILLIS_PER_OFFSET = 10_000
T_0 = "Partition", "t", 0


def min_isr_then_more_replicas(c, before=(1,), after=(2, 3, 4)):
    yield c.create_topic("t", list(before))
    yield c.set_config("t", MIN_ISR, "1")
    yield c.set_config("t", MIN_ISR, "2")
    yield c.move(T_0, list(after))
    yield c.move(T_0, list(before))


def min_isr_then_fewer_replicas(c):
    return min_isr_then_more_replicas(c, before=(1, 2, 3), after=(4,))


def keyed_partition_then_policy(c):
    yield c.create_topic("t"), c.set_config("t", "cleanup.policy", "compact")
    yield
    yield c.add_partition("t")
    yield c.set_config("t", "cleanup.policy", "compact,delete")
    yield c.set_config("t", "cleanup.policy", "delete")


def unregistration_then_move(c):
    yield c.create_topic("t", [1, 2, 3]), c.fence(3)
    yield c.register(3, "a")
    yield c.unregister(3)
    yield c.move(T_0, [1, 2, 4])
    yield c.register(3, "a"), c.unfence(3), c.move(T_0, [1, 2, 3])


def one_rack_then_restarts(c):
    yield
    yield c.create_topic("t", [1, 2])
    yield c.move(T_0, [1, 4])
    yield [c.restart(it) for it in BROKERS]
    yield c.fence(4), c.register(4, "c")


def refused_writes_then_min_isr(c):
    yield c.create_topic("t", [1, 2]), c.set_config("t", MIN_ISR, "2")
    yield c.restart(2)
    yield c.fence(2)
    yield c.set_config("t", MIN_ISR, "1")
    yield c.set_config("t", MIN_ISR, "2")


def election_then_crash(c):
    yield c.create_topic("t", [1, 2, 3])
    yield c.restart(1)
    yield c.elect_preferred(T_0)
    yield c.fence(2)
    yield c.unfence(2)


def nothing_then_cordon(c):
    yield c.create_topic("t")
    yield
    yield
    yield c.toggle_cordon(2)
    yield c.toggle_cordon(2)


def refused_writes_then_offline(c):
    yield c.create_topic("t", [1, 2]), c.set_config("t", MIN_ISR, "2")
    yield
    yield c.restart(2)
    yield c.fence(2), c.fence(1)
    yield c.unfence(1)


def lost_quota_then_default(c):
    yield c.create_topic("t"), c.write_quota(None, 100.0)
    yield c.write_quota("bob", 1e6)
    yield c.remove_quota("bob")
    yield c.write_quota(None, 1e6)
    yield c.write_quota(None, 100.0)


PLOTS = [min_isr_then_more_replicas, min_isr_then_fewer_replicas, keyed_partition_then_policy]
PLOTS += [unregistration_then_move, one_rack_then_restarts, refused_writes_then_min_isr]
PLOTS += [election_then_crash, nothing_then_cordon, refused_writes_then_offline]
PLOTS += [lost_quota_then_default]


def idle(cluster):
    """Returns the offset of a record that changes nothing."""
    cluster.write(("NoOp", {}))
    return cluster.next - 1


def begin_segment(cluster):
    """Returns the objects of the first snapshot."""
    cluster.batches = []
    cluster.touched = []
    cluster.next = FIRST_OFFSET + 1
    return dict(cluster.objects)


def tell_plot(seed, plot):
    """The first snapshot, the moments up to T, and the cluster at the end of each future."""
    cluster = Cluster(seed, KAFKA_4_3)
    # If `u` went offline with a broker of the plot, only one future might give it a leader again.
    cluster.create_topic("u", cluster.rng.sample(BROKERS, 3))
    cluster = wander(cluster, ACCESS + QUOTAS, 8)
    acts = plot(cluster)
    moments = []
    next(acts)
    first = begin_segment(cluster)
    for _ in range(3):
        moments.append(idle(cluster))
        next(acts)
    one = cluster.fork()
    next(acts)
    return first, moments, (one, cluster)


def tell_at_random(seed, rng):
    """Like `tell_plot`."""
    cluster = Cluster(seed, rng.choice([KAFKA_3_6, KAFKA_4_3]))
    steps = rng.choice(THEMES)
    cluster.create_topic("t")
    cluster.create_topic("u")
    cluster = wander(wander(cluster, STEPS, 8), steps, 12)
    first = begin_segment(cluster)
    moments = [idle(cluster)]
    for _ in range(rng.randint(8, 20)):
        cluster = attempt(cluster, steps)
        if cluster.next > moments[-1] + 1:
            moments.append(idle(cluster))
    while len(moments) < 3:
        moments.append(idle(cluster))

    other = cluster.fork()
    count = rng.randint(4, 16)
    other.rng = copy.copy(cluster.rng)
    other.values = random.Random(cluster.values.random())
    ends = wander(cluster, steps, count), overwrite_again(wander(other, steps, count))
    return first, moments, ends


def save(folder, cluster, first=None, between=(), millis_per_offset=MILLIS_PER_OFFSET):
    """Writes the segment and a snapshot of its end. `first` has the objects of one at its start,
    and `between` the earlier states of the cluster that get one too.
    """

    def time_of(offset):
        return FIRST_TIME + (offset - FIRST_OFFSET) * millis_per_offset

    def encode(kind, fields):
        return record(f"{kind}Record", RECORD_VERSIONS[cluster.level].get(kind, 0), **fields)

    def snapshot(end, objects):
        records = [encode(key[0], it) for key, it in objects.items()]
        write_snapshot(folder / METADATA, end, time_of(end - 1), None, records)

    shutil.rmtree(folder, ignore_errors=True)
    snapshot(cluster.next, cluster.objects)
    if first:
        snapshot(FIRST_OFFSET, first)
    for state in between:
        snapshot(state.next, state.objects)

    voters = [{"VoterId": 9}]
    leader = control_record("LeaderChangeMessage", LeaderId=9, Voters=voters, GrantingVoters=voters)
    segment = batch(FIRST_OFFSET, FIRST_TIME, [leader], CONTROL_BATCH)
    offset = FIRST_OFFSET + 1
    for records in [*cluster.batches, [("NoOp", {})]]:
        segment += batch(offset, time_of(offset), [encode(*it) for it in records], 0)
        offset += len(records)
    (folder / METADATA / f"{FIRST_OFFSET:020}.log").write_bytes(segment)

    identity = "version=1\nnode.id=9\ncluster.id=ZHJpbGwtY2x1c3Rlci0wMQ\n"
    (folder / "meta.properties").write_text(identity)
