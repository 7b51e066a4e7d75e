"""What can be known of the past. An object is (table, owner, name), and has fields as in `list`."""

import collections

from judges.offline.rewind.logs import offset, records, segments, snapshots

PARTITION = dict(leader="Leader", replicas="Replicas", isr="Isr", directories="Directories")
PARTITION |= dict(addingReplicas="AddingReplicas", removingReplicas="RemovingReplicas")
PARTITION |= dict(elr="EligibleLeaderReplicas", lastKnownElr="LastKnownElr")
PARTITION |= dict(leaderRecoveryState="LeaderRecoveryState")
EPOCHS = dict(leaderEpoch="LeaderEpoch", partitionEpoch="PartitionEpoch")
NODE = dict(incarnationId="IncarnationId", endpoints="EndPoints", features="Features")
FLAGS = dict(fenced="Fenced", inControlledShutdown="InControlledShutdown")
BROKER = NODE | FLAGS | dict(epoch="BrokerEpoch", rack="Rack", logDirs="LogDirs")
RESOURCES = {2: "TOPIC", 4: "BROKER", 8: "BROKER_LOGGER", 16: "CLIENT_METRICS", 32: "GROUP"}


def effect(record):
    """(verb, object, fields), or None.

    Before "create", the object did not exist, and before "change" or "remove" it did. "Set" and
    "unset" do not tell.
    """
    data = record.data

    def pick(names):
        return {ours: data[theirs] for ours, theirs in names.items()}

    def node(names):
        """A snapshot has these lists in another order."""
        return {k: sorted(map(str, v)) if type(v) is list else v for k, v in pick(names).items()}

    match record.type:
        case "Topic":
            return "create", ("topics", "", data["TopicId"]), {"name": data["Name"]}
        case "RemoveTopic":
            return "remove", ("topics", "", data["TopicId"]), {}
        case "Partition":
            fields = {k: [] if v is None else v for k, v in pick(PARTITION | EPOCHS).items()}
            return "create", ("partitions", data["TopicId"], data["PartitionId"]), fields
        case "PartitionChange":
            same = {"leader": -2, "leaderRecoveryState": -1}
            fields = {k: v for k, v in pick(PARTITION).items() if v != same.get(k)}
            return "change", ("partitions", data["TopicId"], data["PartitionId"]), fields
        case "Config":
            key = (
                "configs",
                f"{RESOURCES[data['ResourceType']]}:{data['ResourceName']}",
                data["Name"],
            )
            return "unset" if data["Value"] is None else "set", key, {"value": data["Value"]}
        case "ClientQuota":
            names = {it["EntityType"]: it["EntityName"] or "<default>" for it in data["Entity"]}
            key = "quotas", entity(names), data["Key"]
            return "unset" if data["Remove"] else "set", key, {"value": data["Value"]}
        case "AccessControlEntry":
            return "create", ("acls", "", data["Id"]), {k[0].lower() + k[1:]: data[k] for k in data}
        case "RemoveAccessControlEntry":
            return "remove", ("acls", "", data["Id"]), {}
        case "RegisterBroker":
            return "set", ("brokers", "", data["BrokerId"]), node(BROKER)
        case "BrokerRegistrationChange":
            fields = {k: v == 1 for k, v in pick(FLAGS).items() if v}
            fields |= {"logDirs": sorted(data["LogDirs"])} if data["LogDirs"] else {}
            return "change", ("brokers", "", data["BrokerId"]), fields
        case "FenceBroker" | "UnfenceBroker":
            return "change", ("brokers", "", data["Id"]), {"fenced": record.type == "FenceBroker"}
        case "UnregisterBroker":
            return "remove", ("brokers", "", data["BrokerId"]), {}
        case "RegisterController":
            return "set", ("controllers", "", data["ControllerId"]), node(NODE)
        case "UnregisterController":
            return "remove", ("controllers", "", data["ControllerId"]), {}
        case "UserScramCredential":
            return "set", ("scram", data["Name"], data["Mechanism"]), {"value": data}
        case "RemoveUserScramCredential":
            return "remove", ("scram", data["Name"], data["Mechanism"]), {}
        case "FeatureLevel":
            verb = "set" if data["FeatureLevel"] else "unset"
            return verb, ("features", "", data["Name"]), {"value": data}
        case "Voters":
            return "set", ("voters", "", ""), node({"value": "Voters"})


def entity(names):
    return ",".join(f"{kind}={name}" for kind, name in sorted(names.items()) if name)


class State:
    """An object lacks the fields that are unknown. It is None if it may or may not exist."""

    def __init__(self, records=()):
        self.groups = collections.defaultdict(dict)
        self.topics = self.groups["topics", ""]
        for it in records:
            self.apply(it)

    def objects(self):
        return {(*key, name): it[name] for key, it in self.groups.items() for name in it}

    def nameless(self):
        """The old topics that were deleted before the snapshot."""
        return {id for id, it in self.topics.items() if not it}

    def may_hide(self, table, owner):
        """Whether it may have partitions or configs of which no kept file has a trace."""
        if table == "configs" and owner.startswith("TOPIC:"):
            return {} in self.topics.values() and {"name": owner[6:]} not in self.topics.values()
        return table == "partitions" and self.topics.get(owner) == {}

    def cleared(self, record):
        """The partitions that a ClearElrRecord may be about, and whether it surely is."""
        name = record.data["TopicName"]
        sure = [id for id, it in self.topics.items() if name in ("", it.get("name"))]
        for id in sure or self.nameless():
            yield from ((it, bool(sure)) for it in self.groups["partitions", id].values())

    def apply(self, record):
        for it, is_sure in self.cleared(record) if record.type == "ClearElr" else ():
            before = [it.pop("elr", None), it.pop("lastKnownElr", None)]
            if is_sure and None not in before:
                count_epochs(it, {}, int(any(before)))
            else:
                it.pop("partitionEpoch", None)
            it.update({"elr": [], "lastKnownElr": []} if is_sure else {})
        if not (found := effect(record)):
            return
        verb, (table, owner, name), fields = found
        group = self.groups[table, owner]
        if table == "topics":
            self.drop_topic(name, (fields or group[name]).get("name"))
        if verb == "change":
            count_epochs(group[name], fields, 1)
            group[name].update(fields)
        elif verb in ("create", "set"):
            group[name] = fields
        else:
            group.pop(name, None)

    def undo(self, record):
        for it, _ in self.cleared(record) if record.type == "ClearElr" else ():
            for field in ("elr", "lastKnownElr", "partitionEpoch"):
                it.pop(field, None)
        if not (found := effect(record)):
            return
        verb, (table, owner, name), fields = found
        group = self.groups[table, owner]
        if verb == "change":
            group[name] = {k: v for k, v in (group.get(name) or {}).items() if k not in fields}
            count_epochs(group[name], fields, -1)
        elif verb != "create":
            group[name] = {} if verb == "remove" else None
        elif table == "topics":
            self.drop_topic(name, fields["name"])
        else:
            group.pop(name, None)

    def drop_topic(self, id, name):
        """Its configs go too, but they have only its name, and a RemoveTopicRecord only its ID."""
        orphans = [] if name else [it for it in self.groups if it[0] == "configs"]
        orphans = [it for it in orphans if self.may_hide(*it)]
        self.topics.pop(id, None)
        self.groups.pop(("partitions", id), None)
        self.groups.pop(("configs", f"TOPIC:{name or ''}"), None)
        for it in orphans:
            self.groups[it] = dict.fromkeys(self.groups[it]) if self.nameless() else {}


def count_epochs(partition, change, step):
    for field in EPOCHS if "leader" in change else ["partitionEpoch"]:
        if field in partition:
            partition[field] += step


class Past:
    """Rewinds the oldest snapshot to the start of the log, and replays from there."""

    def __init__(self, log):
        self.start = offset(segments(log)[0])
        self.records = records(segments(log))
        self.end = offset(snapshots(log)[0]) if self.start else 0
        self.snapshot = records(snapshots(log)[:1]) if self.start else []
        topics = (it.data for it in self.snapshot + self.records if it.type == "Topic")
        self.names = {it["TopicId"]: it["Name"] for it in topics}

    def at(self, moment):
        state = State(self.snapshot)
        for it in reversed(self.records):
            if it.offset < self.end:
                state.undo(it)
        for it in self.records:
            if it.offset <= moment:
                state.apply(it)
        return state

    def moments(self):
        """Where the state changes before the snapshot. Else the last offset but one."""
        found = {it.offset for it in self.records if it.offset < self.end - 1}
        return sorted(found) or [self.end - 2]


def mistakes(state, true):
    """Where a state with unknowns disagrees with the true objects."""
    known = state.objects()
    for key in true.keys() - known.keys():
        if not state.may_hide(*key[:2]):
            yield key, "existed"
    for key, fields in known.items():
        if fields is not None and key not in true:
            yield key, "did not exist"
        elif fields:
            yield from ((key, f"had another {it}") for it in fields if fields[it] != true[key][it])
