"""A small cluster that writes the records of random operations, as a controller would."""

import contextlib
import copy
import random

# Levels of metadata.version.
KAFKA_3_6 = 14
KAFKA_4_3 = 30
# Kinds of config resources.
TOPIC = 2
BROKER = 4
BROKERS = range(1, 7)
NAMES = ["t", "u", "v"]
USERS = ["alice", "bob"]
MIN_ISR = "min.insync.replicas"
CONFIGS = [  # the key of a topic, that of a broker, and values
    (MIN_ISR, MIN_ISR, ["1", "2", "3"]),
    ("cleanup.policy", "log.cleanup.policy", ["delete", "compact", "compact,delete"]),
    ("retention.ms", "log.retention.ms", ["-1", "60000", "604800000"]),
    ("retention.bytes", "log.retention.bytes", ["-1", "10000000000"]),
]
RECORD_VERSIONS = {
    KAFKA_3_6: dict(RegisterBroker=2, BrokerRegistrationChange=1),
    KAFKA_4_3: dict(RegisterBroker=4, BrokerRegistrationChange=3, Partition=2, PartitionChange=2),
}


class Impossible(Exception):
    """The cluster is in no state for this step."""


def require(condition):
    if not condition:
        raise Impossible


def directories(brokers):
    return [7000 + it for it in brokers]


class Cluster:
    """An object is the record that a snapshot has for it. Its key begins with the record's type."""

    def __init__(self, seed, level):
        self.rng = random.Random(seed)
        self.values = random.Random(seed)
        self.level = level
        self.objects = {}
        self.batches = []
        self.next = 0
        self.touched = []  # (key, field), for each field that a record has set
        feature = dict(Name="metadata.version", FeatureLevel=level)
        self.write(self.put(("FeatureLevel",), **feature))
        for id in BROKERS:
            self.register(id, "abc"[id % 3])
            self.unfence(id)

    def fork(self):
        """A copy that shares the random generators."""
        other = copy.copy(self)
        other.objects = dict(self.objects)
        other.batches = list(self.batches)
        other.touched = list(self.touched)
        return other

    def write(self, *records):
        self.batches.append(records)
        self.next += len(records)

    def put(self, key, **fields):
        self.objects[key] = self.objects.get(key, {}) | fields
        self.touched += [(key, it) for it in fields]
        return key[0], fields

    def drop(self, key):
        require(key in self.objects)
        self.touched.append((key, "removed"))
        return self.objects.pop(key)

    def all(self, kind):
        return {key: it for key, it in self.objects.items() if key[0] == kind}

    def pick(self, choices):
        require(choices := list(choices))
        return self.rng.choice(choices)

    def brokers(self, fenced):
        return [key[1] for key, it in self.all("RegisterBroker").items() if it["Fenced"] == fenced]

    def some_brokers(self):
        up = self.brokers(fenced=False)
        return self.rng.sample(up, min(len(up), self.pick([1, 2, 3, 3])))

    def some_topic(self):
        return self.pick(self.all("Topic"))[1]

    def some_partition(self):
        return self.pick(self.all("Partition").items())

    def change_partition(self, key, **fields):
        old = self.objects[key]
        if "Replicas" in fields:
            fields["Directories"] = directories(fields["Replicas"])
        require(changed := {name: it for name, it in fields.items() if it != old[name]})
        if set(old["Replicas"]) - set(fields.get("Replicas", BROKERS)):
            changed.setdefault("Leader", old["Leader"])  # Kafka begins a new leader epoch
        epoch = old["LeaderEpoch"] + ("Leader" in changed)
        self.put(key, **changed, LeaderEpoch=epoch, PartitionEpoch=old["PartitionEpoch"] + 1)
        return "PartitionChange", dict(changed, TopicId=old["TopicId"], PartitionId=key[2])

    def change_broker(self, id, **fields):
        self.put(key := ("RegisterBroker", id), **fields)
        if "Fenced" in fields:
            fields["Fenced"] = 1 if fields["Fenced"] else -1
        epoch = self.objects[key]["BrokerEpoch"]
        return "BrokerRegistrationChange", dict(fields, BrokerId=id, BrokerEpoch=epoch)

    def new_partition(self, name, replicas):
        number = sum(key[1] == name for key in self.all("Partition"))
        fields = dict(TopicId=self.objects["Topic", name]["TopicId"], PartitionId=number)
        fields |= dict(Replicas=replicas, Isr=replicas, Directories=directories(replicas))
        fields |= dict(AddingReplicas=[], RemovingReplicas=[], Leader=replicas[0])
        fields |= dict(LeaderEpoch=0, PartitionEpoch=0, LeaderRecoveryState=0)
        return self.put(("Partition", name, number), **fields)

    # The steps. Each chooses at random what it is not given.

    def create_topic(self, name=None, replicas=None):
        name = name or self.pick(it for it in NAMES if ("Topic", it) not in self.objects)
        self.touched.append((self.next, "created"))
        topic = self.put(("Topic", name), Name=name, TopicId=100 + self.next)
        self.write(topic, self.new_partition(name, replicas or self.some_brokers()))

    def add_partition(self, name=None):
        self.touched.append((self.next, "created"))
        self.write(self.new_partition(name or self.some_topic(), self.some_brokers()))

    def delete_topic(self):
        name = self.some_topic()
        self.touched.append((self.next, "removed"))
        self.write(("RemoveTopic", dict(TopicId=self.objects["Topic", name]["TopicId"])))
        self.objects = {key: it for key, it in self.objects.items() if key[1:2] != (name,)}

    def set_config(self, owner, name, value):
        resource = dict(ResourceType=TOPIC if owner in NAMES else BROKER, ResourceName=owner)
        self.write(self.put(("Config", owner, name), **resource, Name=name, Value=value))

    def configure(self):
        topic_key, broker_key, values = self.pick(CONFIGS)
        owner = self.pick([self.some_topic(), self.some_topic(), ""])
        self.set_config(owner, topic_key if owner else broker_key, self.values.choice(values))

    def unconfigure(self):
        self.write(("Config", self.drop(self.pick(self.all("Config"))) | dict(Value=None)))

    def begin_move(self, key=None, target=None):
        key = key or self.some_partition()[0]
        target = target or self.some_brokers()
        old = self.objects[key]
        require(old["Leader"] >= 0 and not old["AddingReplicas"] + old["RemovingReplicas"])
        adding = [it for it in target if it not in old["Replicas"]]
        removing = [it for it in old["Replicas"] if it not in target]
        if adding:
            lists = dict(AddingReplicas=adding, RemovingReplicas=removing)
            self.write(self.change_partition(key, Replicas=target + removing, **lists))
        else:
            self.settle(key, target)

    def finish_move(self, key=None):
        key = key or self.pick(k for k, it in self.all("Partition").items() if it["AddingReplicas"])
        old = self.objects[key]
        self.settle(key, [it for it in old["Replicas"] if it not in old["RemovingReplicas"]])

    def settle(self, key, target):
        leader = self.objects[key]["Leader"]
        require(leader >= 0 and set(target) <= set(self.brokers(fenced=False)))
        lists = dict(Replicas=target, Isr=target, AddingReplicas=[], RemovingReplicas=[])
        leader = leader if leader in target else target[0]
        self.write(self.change_partition(key, Leader=leader, **lists))

    def move(self, key=None, target=None):
        key = key or self.some_partition()[0]
        self.begin_move(key, target)
        if self.objects[key]["AddingReplicas"]:
            self.finish_move(key)

    def fall_behind(self):
        key, old = self.some_partition()
        require(old["Leader"] >= 0)
        slow = self.pick(it for it in old["Isr"] if it != old["Leader"])
        self.write(self.change_partition(key, Isr=[it for it in old["Isr"] if it != slow]))

    def catch_up(self):
        for key, old in self.all("Partition").items():
            able = set(old["Replicas"]) & set(self.brokers(fenced=False))
            behind = sorted(able - set(old["Isr"] + old["AddingReplicas"]))
            if behind and old["Leader"] >= 0:
                self.write(self.change_partition(key, Isr=old["Isr"] + behind))

    def elect_preferred(self, key=None):
        old = self.objects[key := key or self.some_partition()[0]]
        require(old["Leader"] >= 0 and old["Replicas"][0] in old["Isr"])
        self.write(self.change_partition(key, Leader=old["Replicas"][0]))

    def elect_uncleanly(self):
        key = self.pick(key for key, it in self.all("Partition").items() if it["Leader"] < 0)
        up = self.brokers(fenced=False)
        leader = self.pick(it for it in self.objects[key]["Replicas"] if it in up)
        self.write(self.change_partition(key, Leader=leader, Isr=[leader], LeaderRecoveryState=1))
        self.write(self.change_partition(key, LeaderRecoveryState=0))

    def fence(self, id=None):
        require(len(up := self.brokers(fenced=False)) > 2)
        id = id or self.pick(up)
        changes = []
        for key, old in self.all("Partition").items():
            if id in old["Isr"]:
                rest = [it for it in old["Isr"] if it != id]
                leader = old["Leader"] if old["Leader"] != id else (rest or [-1])[0]
                changes.append(self.change_partition(key, Isr=rest or [id], Leader=leader))
        self.write(*changes, self.change_broker(id, Fenced=True))

    def unfence(self, id=None):
        id = id or self.pick(self.brokers(fenced=True))
        waiting = [key for key, it in self.all("Partition").items() if it["Isr"] == [id]]
        changes = [self.change_partition(key, Leader=id) for key in waiting]
        self.write(self.change_broker(id, Fenced=False), *changes)

    def register(self, id, rack):
        endpoint = dict(Name="PLAINTEXT", Host=f"broker-{id}.example", Port=9092)
        levels = dict(Name="metadata.version", MinSupportedVersion=7)
        levels |= dict(MaxSupportedVersion=self.level)
        fields = dict(BrokerId=id, BrokerEpoch=self.next, IncarnationId=500 + self.next)
        fields |= dict(EndPoints=[endpoint], Features=[levels], Rack=rack, Fenced=True)
        fields |= dict(LogDirs=[7000 + id, 8000 + id], CordonedLogDirs=[])
        self.write(self.put(("RegisterBroker", id), **fields))

    def restart(self, id=None):
        """A broker that is chosen at random may come back in another rack."""
        rack = None if id else self.pick([None, None, "a"])
        id = id or self.pick(self.all("RegisterBroker"))[1]
        if id in self.brokers(fenced=False):
            self.fence(id)
        self.register(id, rack or self.objects["RegisterBroker", id]["Rack"])
        self.unfence(id)
        self.catch_up()

    def unregister(self, id=None):
        id = id or self.pick(self.brokers(fenced=True))
        epoch = self.drop(("RegisterBroker", id))["BrokerEpoch"]
        self.write(("UnregisterBroker", dict(BrokerId=id, BrokerEpoch=epoch)))

    def toggle_cordon(self, id=None):
        require(self.level == KAFKA_4_3)
        id = id or self.pick(self.brokers(fenced=False))
        was_cordoned = self.objects["RegisterBroker", id]["CordonedLogDirs"]
        self.write(self.change_broker(id, CordonedLogDirs=[] if was_cordoned else [8000 + id]))

    def set_quota(self):
        self.write_quota(self.pick([*USERS, None]), self.values.choice([100.0, 1e6, 1e9]))

    def write_quota(self, user, value):
        quota = dict(Entity=[dict(EntityType="user", EntityName=user)], Key="producer_byte_rate")
        self.write(self.put(("ClientQuota", user), **quota, Value=value))

    def remove_quota(self, user=None):
        quota = self.drop(("ClientQuota", user) if user else self.pick(self.all("ClientQuota")))
        self.write(("ClientQuota", quota | dict(Remove=True)))

    def add_acl(self):
        everything = 2
        read = 3
        deny = 2
        allow = 3
        literal = 3
        acl = dict(ResourceType=TOPIC, ResourceName=self.pick("ttu*"), PatternType=literal)
        acl |= dict(Principal=f"User:{self.pick(USERS)}", Operation=self.pick([read, everything]))
        acl |= dict(PermissionType=self.pick([allow, allow, allow, deny]), Host="*")
        require(not any(acl.items() <= it.items() for it in self.objects.values()))
        self.write(self.put(("AccessControlEntry", self.next), Id=9000 + self.next, **acl))

    def remove_acl(self):
        acl = self.drop(self.pick(self.all("AccessControlEntry")))
        self.write(("RemoveAccessControlEntry", dict(Id=acl["Id"])))

    def set_credential(self):
        user = self.pick(USERS)
        mechanism = self.pick([1, 2])
        secrets = "Salt", "StoredKey", "ServerKey"
        fields = {it: self.rng.randbytes(32 * mechanism) for it in secrets}
        fields |= dict(Name=user, Mechanism=mechanism, Iterations=self.pick([4096, 8192]))
        self.write(self.put(("UserScramCredential", user, mechanism), **fields))

    def remove_credential(self):
        self.drop(key := self.pick(self.all("UserScramCredential")))
        self.write(("RemoveUserScramCredential", dict(Name=key[1], Mechanism=key[2])))


C = Cluster
SETTINGS = [C.configure] * 6 + [C.unconfigure, C.create_topic, C.add_partition, C.delete_topic]
MOVES = [C.move, C.move, C.begin_move, C.finish_move, C.restart, C.toggle_cordon]
OUTAGES = [C.fence, C.fence, C.unfence, C.restart, C.unregister, C.fall_behind, C.catch_up]
OUTAGES += [C.elect_preferred, C.elect_uncleanly]
ACCESS = [C.add_acl, C.add_acl, C.remove_acl, C.set_credential, C.set_credential]
ACCESS += [C.remove_credential]
QUOTAS = [C.set_quota, C.set_quota, C.remove_quota]
STEPS = SETTINGS + MOVES + OUTAGES + ACCESS + QUOTAS
# Steps affect each other's risks more often if a story keeps to a few kinds.
THEMES = [SETTINGS, SETTINGS + MOVES, SETTINGS + OUTAGES, MOVES + OUTAGES, OUTAGES, STEPS]
THEMES += [ACCESS + QUOTAS, ACCESS + [C.create_topic, C.delete_topic]]


def attempt(cluster, steps):
    """The cluster after one of the steps, or as it was."""
    with contextlib.suppress(Impossible):
        changed = cluster.fork()
        cluster.pick(steps)(changed)
        return changed
    return cluster


def wander(cluster, steps, count):
    for _ in range(count):
        cluster = attempt(cluster, steps)
    return cluster


def overwrite_again(cluster):
    """Changes as many fields as it can, but only those that the segment has already set."""
    allowed = set(cluster.touched)
    done = set()
    for _ in range(300):
        changed = attempt(cluster, STEPS)
        touched = set(changed.touched[len(cluster.touched) :])
        if touched <= allowed and not touched <= done:
            cluster = changed
            done = done | touched
    return cluster
