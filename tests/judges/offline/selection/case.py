"""One log, and what each of its records is about, from the unfiltered `records`."""

import collections
import functools
import random
import re
import shutil
from pathlib import Path

from judges.offline.selection.answers import rows, span, steps
from judges.offline.selection.written import BROKER, PREFIXED, TOPIC, Writer
from judges.support.project import TESTS, unpack

ARCHIVES = [
    "chaos/healthy-clusters",
    "chaos/incident-moments",
    "operations/moments",
    "operations/walks",
]
METADATA = "__cluster_metadata-0"

# A record is about its `owners` alone. The answer about an object that it `affects` has it too.
Fact = collections.namedtuple(
    "Fact", "type owners affects is_routine is_topic_default", defaults=[frozenset(), False, False]
)
# The broker configs in these logs that topics inherit.
TOPIC_DEFAULT = re.compile(
    r"log\.(retention\.|segment\.|roll\.|cleanup\.policy|cleaner\.(min|max|delete)\.|message\.)"
    r"|min\.insync\.replicas|compression\.|message\.max\.bytes|unclean\.leader\."
)


@functools.cache
def saved_logs(archive):
    """The metadata directories that have records."""
    if not Path(archive).exists():
        Path(archive).mkdir(parents=True)
        unpack(TESTS / f"data/{archive}.tar.zst", archive)
    segments = Path(archive).rglob(f"{METADATA}/*.log")
    return sorted({it.parent for it in segments if it.stat().st_size})


def offset(file):
    return int(file.name[:20])


def few(items):
    return ", ".join(map(str, sorted(items)[:4])) + (", ..." if len(items) > 4 else "")


class FactFinder:
    """Defaults and ACLs for all users are left out."""

    def __init__(self, records):
        self.topics = {}
        self.acls = {}
        self.isrs = collections.defaultdict(dict)
        for record in records:
            data = record["data"]
            if record["type"] == "TOPIC_RECORD":
                self.topics[data["topicId"]] = data["name"]
            elif record["type"] == "ACCESS_CONTROL_ENTRY_RECORD":
                self.acls[data["id"]] = data

    def fact(self, record):
        """Must be called for each record in order."""
        record_type = record["type"].removesuffix("_RECORD")
        data = record["data"]
        if data.get("topicId") in self.topics:
            return self.topic_fact(record_type, data)
        if "ACCESS_CONTROL" in record_type and data["id"] in self.acls:
            return self.acl_fact(record_type, self.acls[data["id"]])
        is_of_broker = record_type == "CONFIG" and data["resourceType"] == BROKER
        is_inherited = is_of_broker and bool(TOPIC_DEFAULT.match(data["name"]))
        return Fact(record_type, owners_of(record_type, data), is_topic_default=is_inherited)

    def topic_fact(self, record_type, data):
        topic = self.topics[data["topicId"]]
        owners = {f"topic:{topic}"}
        isrs = self.isrs[data["topicId"]]
        if record_type == "REMOVE_TOPIC":
            return Fact(record_type, owners, {f"partition:{topic}-{it}" for it in isrs})
        if "partitionId" not in data:
            return Fact(record_type, owners)

        number = data["partitionId"]
        before = isrs.get(number, set())
        isrs[number] = set(data.get("isr", before))
        is_routine = before <= isrs[number] and not {"leader", "replicas"} & set(data)
        return Fact(record_type, owners | {f"partition:{topic}-{number}"}, is_routine=is_routine)

    def acl_fact(self, record_type, acl):
        if acl["principal"] == "User:*":
            return Fact(record_type, set())
        owners = {acl["principal"].replace("User:", "user:", 1)}
        if acl["resourceType"] != TOPIC:
            return Fact(record_type, owners)

        name = acl["resourceName"]
        is_prefix = acl["patternType"] == PREFIXED
        if not is_prefix and name != "*":
            return Fact(record_type, owners | {f"topic:{name}"})
        prefix = name if is_prefix else ""
        affected = {f"topic:{it}" for it in self.topics.values() if it.startswith(prefix)}
        return Fact(record_type, owners, affected)


def owners_of(record_type, data):
    if record_type == "CONFIG" and data["resourceName"] and data["resourceType"] in (TOPIC, BROKER):
        kind = "topic" if data["resourceType"] == TOPIC else "broker"
        return {f"{kind}:{data['resourceName']}"}
    if "SCRAM" in record_type:
        return {f"user:{data['name']}"}
    if record_type == "CLIENT_QUOTA":
        users = [it["entityName"] for it in data["entity"] if it["entityType"] == "user"]
        return {f"user:{it}" for it in users if it}
    if "BROKER" in record_type:
        return {f"broker:{data.get('brokerId', data.get('id'))}"}
    return {"voters"} if record_type == "KRAFT_VOTERS" else set()


class Case:
    def __init__(self, seed):
        self.seed = seed
        self.objects = []
        rng = random.Random(seed)
        while not self.objects:
            if seed % 3 == 2:
                self.path = Path(f"written/{seed}/{METADATA}")
                shutil.rmtree(self.path, ignore_errors=True)
                Writer(rng, self.path).write()
            else:
                self.path = rng.choice(saved_logs(rng.choice(ARCHIVES)))
            self.read(rng)
        self.history = ("history", self.path)

    def read(self, rng):
        listed = rows("records", self.path)
        if any(it["kind"] not in ("batch", "record") or not it["trusted"] for it in listed):
            return
        records = [it for it in listed if it["kind"] == "record"]

        # Before the oldest snapshot, no state is known. Only `older` looks there.
        start = max((offset(Path(it["file"])) for it in records if it["inSnapshot"]), default=0)
        finder = FactFinder(records)
        self.facts = {}
        for record in records:
            fact = finder.fact(record)
            if fact.owners and not record["inSnapshot"] and record["offset"] >= start:
                self.facts[record["offset"]] = fact

        batches = [it for it in listed if it["kind"] == "batch" and not it["inSnapshot"]]
        spans = [range(it["baseOffset"], it["lastOffset"] + 1) for it in batches]
        self.ends = [it[-1] for it in spans if any(at in self.facts for at in it)]
        if len(self.ends) <= 2:
            return

        topics = {f"topic:{it}" for it in finder.topics.values()}
        names = {name for it in self.facts.values() for name in it.owners}
        names = sorted(it for it in names if it in topics or not it.startswith("topic:"))
        for kind in ("topic:", "partition:", "user:", "broker:"):
            if of_kind := [it for it in names if it.startswith(kind)]:
                self.objects.append(rng.choice(of_kind))

    def about(self, name):
        return {at for at, it in self.facts.items() if name in it.owners | it.affects}

    def told(self):
        """The records that the whole history has an event for. A repeated value has none."""
        found = set()
        for event in steps(*self.history):
            for at in set(span(event)) & set(self.facts):
                fact = self.facts[at]
                is_own = "BROKER" in fact.type and event.get("object") in fact.owners
                if is_own or at == event["offset"] or "PARTITION" in fact.type:
                    found.add(at)
        return {at for at in found if not self.facts[at].is_routine}

    def settings(self):
        """The records that are an event by themselves, and never the cause of another."""
        is_setting = re.compile("CONFIG|ACCESS|SCRAM|QUOTA").search
        return {at for at, it in self.facts.items() if is_setting(it.type)}

    def by_type(self, offsets):
        for record_type in sorted({self.facts[at].type for at in offsets}):
            yield record_type, few({at for at in offsets if self.facts[at].type == record_type})
