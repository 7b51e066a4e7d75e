"""Audits past moments in copies from different times, and in the whole log."""

import random
import struct
from datetime import UTC, datetime, timedelta
from pathlib import Path

from judges.offline.futures.copies import cut_parts, real_log, written_log
from judges.offline.rewind.logs import METADATA, batches, segments
from judges.offline.rewind.twins import run

# Kafka's pace. Such an idle time lasts more than the minute that counts as an outage.
IDLE_MILLIS = 500
IDLE_COUNT = 150
MOMENT_COUNT = 4  # for each choice of copies
MAX_TIMESTAMP_POSITION = 35
# For so long after a broker has come up, `audit` expects its replicas to be catching up.
CATCH_UP = timedelta(minutes=2)
CATCH_UP_STATES = {
    "under-min-isr": "underMinIsr",
    "under-replicated-partition": "underReplicated",
    "recovering-partition": "leaderRecoveryState = RECOVERING",
}
EPOCH = datetime.fromtimestamp(0, UTC)


def time_of(batch):
    (millis,) = struct.unpack_from(">q", batch.bytes, MAX_TIMESTAMP_POSITION)
    return (EPOCH + timedelta(milliseconds=millis)).isoformat(timespec="milliseconds")


def audit(binary, paths, moment):
    """`None` if it refuses, or does not judge the cluster."""
    answer = run(binary, paths[0], "audit", *paths[1:], f"--at={moment}", "-v")
    clusters = answer.get("clusters")
    return clusters[0] if clusters and answer["status"] != 2 else None


def by_code(problems):
    """Which problem is listed under which depends on how much of the past is known."""
    found = {}
    for it in problems:
        found |= {it["code"]: it} | by_code(it.get("symptoms", []))
    return found


def subjects(problem):
    return problem["subjects"]["objects"]


def has_unseen_joins(problem, true, kept):
    """Whether the whole log calls the same controllers new, by records that no copy has."""
    joining = by_code(true["problems"]).get("joining-controller")
    if not joining:
        return False

    registrations = {it["object"]: it["offset"] for it in subjects(joining)}
    offsets = [registrations.get(it["object"]) for it in subjects(problem)]
    if None in offsets:
        return False
    return not any(it.first <= offset <= it.last for it in kept for offset in offsets)


def has_unseen_restart(problem, true, kept, list_whole):
    """Whether the partitions are in that state, just after a restart that no copy has."""
    rows = list_whole("partitions", "--where", CATCH_UP_STATES[problem["code"]])
    affected = {f"partition:{it['topic']}-{it['partition']}" for it in rows}
    if any(it["object"] not in affected for it in subjects(problem)):
        return False

    now = datetime.fromisoformat(true["last"]["time"])
    seen = {datetime.fromisoformat(time_of(it)) for it in kept}
    lagging = {broker for it in rows for broker in it["replicas"] if broker not in it["isr"]}
    brokers = [it for it in list_whole("brokers") if it["id"] in lagging and not it["fenced"]]
    starts = [datetime.fromisoformat(it["since"]) for it in brokers if it["since"]]
    return any(now - start < CATCH_UP and start not in seen for start in starts)


def is_true_but_excused(problem, true, kept, list_whole):
    """`audit` excuses two states for a few minutes. If the record that began those is in no copy,
    a log in which it is older has the same copies, and there the state is a problem.
    """
    if problem["code"] == "stale-controller":
        return has_unseen_joins(problem, true, kept)
    if problem["code"] in CATCH_UP_STATES:
        return has_unseen_restart(problem, true, kept, list_whole)
    return False


def faults_at(binary, paths, kept, whole, moment, tally):
    said = audit(binary, paths, moment)
    true = audit(binary, [whole], moment)
    if not said or not true:
        tally["refused moments"] += 1
        return

    def list_whole(*args):
        return run(binary, whole, "list", *args, f"--at={moment}")["rows"]

    tally["audited moments"] += 1
    about_cluster = by_code(it for it in said["problems"] if it["scope"] == "state")
    for code in sorted(about_cluster.keys() - by_code(true["problems"]).keys()):
        if is_true_but_excused(about_cluster[code], true, kept, list_whole):
            tally["excused problems"] += 1
        else:
            yield f"{code} is invented", said["headline"]
    if said.get("last") != true.get("last"):
        yield "another moment is judged", f"{said.get('last')} instead of {true.get('last')}"


def past_audits(binary, seed, is_real, tally):
    """Yields the arguments that show a fault, a short name for the fault, and details."""
    rng = random.Random(seed)
    if is_real:
        whole = real_log(rng, Path(f"moments/{seed}/real/whole"))
    else:
        whole = Path(f"moments/{seed}/written/whole")
        written_log(seed, rng, whole, IDLE_COUNT, IDLE_MILLIS)
    parts = cut_parts(whole, rng)
    all_batches = list(batches(segments(whole / METADATA)))

    for some in (parts, rng.sample(parts, 2)):
        paths = [it.path for it in some]
        kept = [it for it in all_batches if any(x.start <= it.first < x.stop for x in some)]
        for batch in rng.sample(kept, min(MOMENT_COUNT, len(kept))):
            # Several batches may have one time, and the copy may end before the last of them.
            is_unique = sum(time_of(it) == time_of(batch) for it in all_batches) == 1
            moment = time_of(batch) if is_unique and rng.random() < 1 / 2 else batch.last
            for name, details in faults_at(binary, paths, kept, whole, moment, tally):
                yield [*paths, f"--at={moment}", "-v"], name, details
