"""Cuts a log into copies from different times, and asks for the history of each combination."""

import collections
import itertools
import random
import shutil
from pathlib import Path

from judges.offline.futures.cluster import KAFKA_3_6, KAFKA_4_3, STEPS, THEMES, Cluster, wander
from judges.offline.futures.stories import MILLIS_PER_OFFSET, begin_segment, idle, save
from judges.offline.rewind.logs import METADATA, batches, offset, segments, snapshots
from judges.offline.rewind.twins import SOURCES, copy, has_ghosts, run, whole_logs

PART_COUNT = 3
# These only fold other events, which are rows too.
FOLDS = {"group", "restart", "rolling-restart"}
# A copy has the records from `start` to before `stop`. For a snapshot alone, the two are equal.
Part = collections.namedtuple("Part", "path start stop")


def written_log(seed, rng, whole, idle_count=3, millis_per_offset=MILLIS_PER_OFFSET):
    """A story with a snapshot after every few steps."""
    cluster = Cluster(seed, rng.choice([KAFKA_3_6, KAFKA_4_3]))
    cluster.create_topic("t")
    cluster.create_topic("u")
    cluster = wander(cluster, STEPS, 16)
    first = begin_segment(cluster)

    steps = rng.choice(THEMES)
    states = []
    for _ in range(10):
        cluster = wander(cluster, steps, rng.randint(2, 8))
        # Most snapshots are written while the cluster is idle.
        for _ in range(idle_count):
            idle(cluster)
        states.append(cluster.fork())
        for _ in range(rng.choice([0, idle_count])):
            idle(cluster)
    save(whole, cluster, first, states[:-1], millis_per_offset)
    return whole


def real_log(rng, whole):
    while True:
        log = rng.choice(whole_logs(rng.choice(SOURCES)))
        if len(snapshots(log)) >= PART_COUNT and not has_ghosts(log):
            return copy(log, whole, 0, 0)


def cut_parts(whole, rng):
    """The oldest first. Each may overlap the one before it, or follow it after a gap."""
    log = whole / METADATA
    all_batches = list(batches(segments(log)))
    starts = [it.first for it in all_batches]
    usable = [it for it in snapshots(log) if offset(it) in starts]

    parts = []
    for number, snapshot in enumerate(sorted(rng.sample(usable, min(PART_COUNT, len(usable))))):
        end = offset(snapshot)
        folder = whole.parent / f"part-{number}"
        shutil.rmtree(folder, ignore_errors=True)
        if rng.random() < 1 / 4:
            folder.mkdir()
            parts.append(Part(Path(shutil.copy(snapshot, folder)), end, end))
            continue

        previous = parts[-1].stop if parts else starts[0]
        after_gap = [it for it in starts if previous < it <= end]
        before = [it for it in starts if it <= min(previous, end)]
        start = rng.choice(after_gap if after_gap and rng.random() < 2 / 3 else before)
        # Nightly copies have the same segment until Kafka rolls it.
        if number > 1 and rng.random() < 1 / 3:
            start = parts[-1].start
        stop = rng.choice([it for it in starts if it >= end][:8])

        (folder / METADATA).mkdir(parents=True)
        shutil.copy(whole / "meta.properties", folder)
        shutil.copy(snapshot, folder / METADATA)
        kept = [it.bytes for it in all_batches if start <= it.first < stop]
        (folder / METADATA / f"{start:020}.log").write_bytes(b"".join(kept))
        parts.append(Part(folder, start, stop))
    return parts


def history(binary, paths):
    """The events before grouping, and the gaps between the files."""
    answer = run(binary, paths[0], "history", *paths[1:])
    events = [it for it in answer.get("events", []) if it["event"] not in FOLDS]
    gaps = [it for it in answer.get("gaps", []) if it["firstOffset"] and it["lastOffset"]]
    return events, [range(it["firstOffset"], it["lastOffset"] + 1) for it in gaps]


def matches(event, others, offsets=None):
    """The events that have a record of this one, and are about the same kind of object.

    With more files, an event may get another name, and changes of partitions may get a cause.
    """
    offsets = offsets or range(event["offset"], event["lastOffset"] + 1)
    begun = [it for it in others if it["offset"] < offsets.stop]
    found = [it for it in begun if offsets.start <= it["lastOffset"]]
    if event["event"] == "partitions-changed":
        return found
    return [it for it in found if it.get("kind") == event.get("kind")]


def describe(event):
    return f"offset {event['offset']}: {event['summary']}"


def faults_of_combination(binary, parts, true):
    events, gaps = history(binary, [it.path for it in parts])
    for gap in gaps:
        if any(it.start < gap.stop and gap.start < it.stop and it.start < it.stop for it in parts):
            yield "a gap has records", f"offsets {gap.start}-{gap.stop - 1}"

    for fewer in itertools.combinations(parts, len(parts) - 1):
        earlier, earlier_gaps = history(binary, [it.path for it in fewer])
        for event in earlier:
            # What is inferred for a gap is no record, and a first record may be only a repeat.
            if any(event["offset"] in it for it in earlier_gaps) or not matches(event, true):
                continue
            same = [it for it in matches(event, events) if not any(it["offset"] in x for x in gaps)]
            if not same:
                yield "an event is removed", describe(event)
            elif event["offline"] and not any(it["offline"] for it in same):
                if any(it["offline"] for it in matches(event, true)):
                    yield "an outage is removed", describe(event)

    alone = [event for it in parts for event in history(binary, [it.path])[0]]
    for event in events:
        gap = next((it for it in gaps if event["offset"] in it), None)
        # A copy cannot tell its first record of an object from a repeat, even beside older files.
        if not matches(event, true, gap) and (gap or not matches(event, alone)):
            yield "an event is invented", describe(event)


def more_files(binary, seed, is_real):
    """Yields the paths that show a fault, a short name for the fault, and details."""
    rng = random.Random(seed)
    if is_real:
        whole = real_log(rng, Path(f"copies/{seed}/real/whole"))
    else:
        whole = written_log(seed, rng, Path(f"copies/{seed}/written/whole"))
    parts = cut_parts(whole, rng)
    true, _ = history(binary, [whole])
    for count in range(2, len(parts) + 1):
        for some in itertools.combinations(parts, count):
            for name, details in faults_of_combination(binary, some, true):
                yield [it.path for it in some], name, details
