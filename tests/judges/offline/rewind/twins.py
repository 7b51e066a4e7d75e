"""Cuts a log as Kafka's cleaner would, and asks kraftlens about both the whole and what is kept."""

import functools
import json
import random
import re
import shutil
import struct
from pathlib import Path

from judges.offline.rewind.logs import (
    HEADER_SIZE,
    IDLE,
    METADATA,
    batches,
    offset,
    records,
    segments,
    snapshots,
)
from judges.offline.rewind.past import Past, State, entity
from judges.support import kraftlens
from judges.support.project import PROJECT, TESTS, unpack

# The sample, or archives in tests/data. Those with the most kinds of changes are chosen more often.
SOURCES = ["aged"] * 3 + ["operations/walks"] * 2
SOURCES += ["chaos/healthy-clusters", "chaos/incident-moments", "operations/moments"]


@functools.cache
def whole_logs(source):
    """The metadata directories that begin at offset 0 and have a snapshot."""
    folder = PROJECT / "sample-snapshots/aged" if source == "aged" else Path(source)
    if not folder.exists():
        folder.mkdir(parents=True)
        unpack(TESTS / f"data/{source}.tar.zst", folder)
    logs = sorted(it.parent for it in folder.glob(f"**/{METADATA}/{0:020}.log"))
    return [it for it in logs if snapshots(it)]


@functools.cache
def has_ghosts(log):
    """A node that replays a topic's creation and deletion at once keeps its configs in snapshots.

    That is a bug of Kafka's. No rule can rewind it, and even the whole has two truths.
    """
    history = Past(log)
    for file in snapshots(log):
        true = history.at(offset(file) - 1).objects()
        if any(it[0] == "configs" and it not in true for it in State(records([file])).objects()):
            return True
    return False


def copy(log, target, start, end):
    """The records from `start`, the snapshots from `end`, and the small files."""
    shutil.rmtree(target, ignore_errors=True)
    (folder := target / METADATA).mkdir(parents=True)
    shutil.copy(log.parent / "meta.properties", target)
    for it in log.iterdir():
        is_kept = it.suffix == ".checkpoint" and offset(it) >= end
        if is_kept or it.name in ("quorum-state", "partition.metadata"):
            shutil.copy(it, folder)
    kept = [it for it in batches(segments(log)) if it.first >= start]
    (folder / f"{start:020}.log").write_bytes(b"".join(it.bytes for it in kept))
    # Kafka cuts this file at the oldest snapshot, which is its log start offset.
    epochs = {struct.unpack_from(">i", it.bytes, 12)[0]: it.first for it in reversed(kept)}
    starts = {max(first, end): epoch for epoch, first in sorted(epochs.items())}
    lines = [0, len(starts), *(f"{epoch} {first}" for first, epoch in starts.items())]
    (folder / "leader-epoch-checkpoint").write_text("".join(f"{it}\n" for it in lines))
    return target


def cut(binary, seed):
    rng = random.Random(seed)
    while True:
        log = rng.choice(whole_logs(rng.choice(SOURCES)))
        end = max(offset(rng.choice(snapshots(log))) for _ in range(2))
        starts = [it for it in batches(segments(log)) if 0 < it.first and it.last < end - 1]
        if len(starts) >= 5 and not has_ghosts(log):
            break

    start = rng.choice([it for it in starts if it.bytes[HEADER_SIZE:] != IDLE] or starts).first
    whole = copy(log, Path(f"twins/{seed}/whole"), 0, 0)
    kept = copy(log, Path(f"twins/{seed}/kept"), start, end)
    return Case(
        binary, f"seed {seed}, {log.parent}", whole, kept, rng.choice(past(kept).moments()), rng
    )


def pair(binary, whole, kept):
    moments = past(kept).moments()
    for n in range(5):
        yield Case(
            binary, "pair", whole, kept, moments[(len(moments) - 1) * n // 4], random.Random(n)
        )


@functools.lru_cache(maxsize=2)
def past(folder):
    return Past(folder / METADATA if (folder / METADATA).exists() else folder)


@functools.lru_cache(maxsize=40)
def run(binary, path, command, *args):
    """The JSON, with the key "status"."""
    done = kraftlens.run(binary, command, path, *args, "-ojson", timeout=300)
    is_refusal = done.returncode == 2 and not done.stdout
    return ({} if is_refusal else json.loads(done.stdout)) | {"status": done.returncode}


def quota_key(row):
    names = {"user": row["user"], "client-id": row["clientId"], "ip": row["ip"]}
    return entity(names | dict.fromkeys(row["defaultFor"], "<default>")), row["name"]


TABLES = dict.fromkeys(["topics", "acls", "brokers"], lambda it: ("", it["id"]))
TABLES["partitions"] = lambda it: (it["topicId"], it["partition"])
TABLES["configs"] = lambda it: (f"{it['type']}:{it['resource']}", it["name"])
TABLES["quotas"] = quota_key


class Case:
    def __init__(self, binary, name, whole, kept, moment, rng):
        self.binary = binary
        self.name = f"{name} at {moment}"
        self.whole = whole
        self.kept = kept
        self.past = past(kept)
        self.names = past(whole).names
        self.state = self.past.at(moment)
        self.true = past(whole).at(moment).objects()
        self.known = self.state.objects()

        at = f"--at={moment}"
        since = f"--from={moment}"
        self.lists = [("list", it, at) for it in TABLES]
        self.audits = [("info",), ("info", at), ("audit", at, "--fail-on=error")]
        selections = "settings", rng.choice(["configs", "acls", "quotas"])
        self.diffs = [("diff", since, "--only", it) for it in selections]
        self.gates = [*self.diffs, self.audits[2], ("diff", since, "--fail-on=high")]
        self.gates.append((*self.diffs[0], "--fail-on=high"))
        self.accesses = [("access",), ("access", at)]
        everything = past(whole).snapshot + past(whole).records
        acls = [it.data for it in everything if it.type == "AccessControlEntry"]
        # A right dates from the end of a DENY, and of an old one the twin has only the ID.
        first = self.past.at(-1).groups["acls", ""]
        self.lacks_deny = any(x["PermissionType"] == 2 and first.get(x["Id"]) == {} for x in acls)
        if acls := [it for it in acls if it["ResourceType"] == 2]:
            acl = rng.choice(acls)
            operation = "--operation=" + ("write" if acl["Operation"] == 4 else "read")
            question = "access", acl["Principal"], f"topic:{acl['ResourceName']}", operation, at
            self.accesses.append(question)
            self.gates.append(question)

    def ask(self, command):
        """What is said about the twin, and what is true."""
        return run(self.binary, self.kept, *command), run(self.binary, self.whole, *command)

    def rows(self, command):
        key = TABLES[table := command[1]]
        return [{(table, *key(x)): x for x in it.get("rows", [])} for it in self.ask(command)]

    def named(self, value):
        """With the true name in place of a topic's ID."""
        if type(value) is not str:
            return value
        return re.sub(r"[\w-]{22}", lambda it: self.names.get(it[0], it[0]), value)

    def differences(self, said, true, keys):
        for it in keys:
            value = said.get(it)
            truth = true.get(it)
            if value not in (truth, None, "unknown") and self.named(value) != truth:
                yield it, f"{it} is {value}, and truly {truth}"
