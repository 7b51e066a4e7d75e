"""Invents admin commands, as somebody would who knows the cluster and sometimes makes a mistake."""

import copy
import random
import re
from collections import defaultdict
from dataclasses import dataclass, field

# The options that must stay together and in order, such as a type and its name.
type Group = list[tuple[str, str | None]]
type Entity = tuple[tuple[str, str | None], ...]

BROKERS = [4, 5, 6]
# As a regex, a dotted name also matches its neighbors.
TOPICS = ["orders", "ledger", "clicks", "pay.eu", "pay-eu", "payxeu", "audit.v1", "audit-v1"]
USERS = ["alice", "bob", "pay-svc", "CN=etl,O=Shop Inc"]
NAMES = {
    "users": USERS,
    "clients": ["web", "batch.7"],
    "ips": ["10.0.0.7", "192.0.2.1"],
    "groups": ["billing"],
    "client-metrics": ["latency"],
}
SHORT_FLAGS = {
    "topics": "topic",
    "brokers": "broker",
    "users": "user",
    "clients": "client",
    "ips": "ip",
}
FLAGS_FROM_4 = {"groups": "group", "client-metrics": "client-metrics"}

TOPIC_CONFIGS = {
    "retention.ms": ["-1", "60000", "3600000", "86400000", "2592000000", "31536000000"],
    "retention.bytes": ["-1", "1048576", "107374182400"],
    "cleanup.policy": ["compact", "delete", "compact,delete"],
    "min.insync.replicas": ["1", "2", "3"],
    "unclean.leader.election.enable": ["true", "false", "TRUE"],
    "max.message.bytes": ["1000", "2097152"],
    "segment.ms": ["30000", "86400000"],
    "segment.bytes": ["1048576", "536870912"],
    "compression.type": ["lz4", "zstd", "producer"],
    "min.cleanable.dirty.ratio": ["0.1", ".5", "1"],
    "message.timestamp.type": ["LogAppendTime", "CreateTime"],
    "leader.replication.throttled.replicas": ["*", "0:4,0:5"],
}
BROKER_CONFIGS = {
    "log.retention.ms": ["3600000", "604800000", "-1"],
    "log.retention.bytes": ["-1", "1073741824"],
    "log.cleanup.policy": ["delete", "compact,delete"],
    "message.max.bytes": ["50000", "5000000"],
    "compression.type": ["gzip", "producer"],
    "unclean.leader.election.enable": ["true", "false"],
    "max.connections.per.ip": ["1000", "5000"],
    "log.cleaner.backoff.ms": ["20000"],
}
ONE_BROKER_CONFIGS = {
    "leader.replication.throttled.rate": ["500", "10485760"],
    "listener.name.plaintext.ssl.key.password": ["hunter2-key", "s3cret #1"],
}
# A default applies to the tools too, so it must not slow them down.
DEFAULT_QUOTAS = {
    "producer_byte_rate": ["1024", "10485760"],
    "consumer_byte_rate": ["2048", "5e7"],
    "request_percentage": ["800"],
}
QUOTAS = DEFAULT_QUOTAS | {
    "request_percentage": ["0.5", "200"],
    "controller_mutation_rate": ["0.05", "10"],
}
OTHER_CONFIGS = {
    "ips": {"connection_creation_rate": ["500", "10000"]},
    "groups": {"consumer.session.timeout.ms": ["50000", "55000"]},
    "client-metrics": {"interval.ms": ["60000"], "metrics": ["org.apache.kafka.producer.,x."]},
}
MECHANISMS = ["SCRAM-SHA-256", "SCRAM-SHA-512"]
PASSWORDS = ["hunter2-scram", "hunter2;a&b", "hunter2 $x"]

INVALID_TOPIC_CONFIGS = [
    "retention.ms=7d",
    "retention.ms=-2",
    "cleanup.policy=compacted",
    "min.insync.replicas=0",
    "segment.bytes=10",
    "max.message.bytes=3000000000",
    "unclean.leader.election.enable=yes",
    "compression.type=LZ4",
    "min.cleanable.dirty.ratio=1.5",
]
# Kafka accepts some of these, depending on its release and on the other configs.
DOUBTFUL_TOPIC_CONFIGS = [
    "retention.hours=24",
    "log.retention.ms=1000",
    "segment.bytes=1000",
    "retention.ms=+86400000",
    "retention.ms=086400000",
    "retention.ms= 86400000",
    "retention.ms=",
    "message.format.version=3.0",
    "message.timestamp.difference.max.ms=1000",
    "local.retention.ms=99999999999",
    "max.compaction.lag.ms=1000",
    "min.compaction.lag.ms=5000",
    "remote.storage.enable=true",
    "cleanup.policy=Compact",
]
STATIC_CONFIGS = ["log.retention.hours=24", "auto.create.topics.enable=true", "num.partitions=3"]
DOUBTFUL_BROKER_CONFIGS = [
    "min.insync.replicas=2",
    "num.io.threads=64",
    "log.retention.ms=week",
    "my.plugin.setting=1",
    "ssl.key.password=hunter2-key",
    "follower.replication.throttled.rate=1000000",
]
DOUBTFUL_QUOTAS = [
    "producer_byte_rate=0",
    "producer_byte_rate=-1",
    "producer_byte_rate=1.5",
    "producer_byte_rate=fast",
    "producer_rate=1000",
    "connection_creation_rate=10",
    "request_percentage=50d",
    "SCRAM-SHA-256=[iterations=100,password=hunter2-scram]",
    "SCRAM-SHA-256=[iterations=20000,password=hunter2-scram]",
    "SCRAM-SHA-512=[password=hunter2-scram],producer_byte_rate=1024",
    "SCRAM-SHA-256=[password=hunter2-scram],SCRAM-SHA-512=[password=hunter2-scram]",
]

ACL_RESOURCES = {
    "topic": ["orders", "ledger", "pay.eu", "pay", "*"],
    "group": ["billing", "bill", "*"],
    "cluster": [None],
    "transactional-id": ["tx-1", "*"],
    "delegation-token": ["token-1"],
    "user-principal": ["User:bob"],
}
ACL_OPERATIONS = {
    "topic": ["Read", "Write", "READ", "write", "Create", "Delete", "DescribeConfigs", "All"],
    "group": ["Read", "Describe", "Delete", "All"],
    "cluster": ["Alter", "ClusterAction", "IdempotentWrite", "AlterConfigs", "Describe"],
    "transactional-id": ["Write", "Describe"],
    "delegation-token": ["Describe"],
    "user-principal": ["CreateTokens", "DescribeTokens"],
}


@dataclass
class Command:
    tool: str
    groups: list[Group]
    # The kind of a mistake that a preview must report.
    mistake: str | None = None


def command(tool: str, *groups: Group, mistake: str | None = None) -> Command:
    return Command(f"kafka-{tool}", [it for it in groups if it], mistake)


def option(name: str, value: object = None) -> Group:
    return [(f"--{name}", None if value is None else str(value))]


def bracketed(value: str) -> str:
    return f"[{value}]" if "," in value else value


@dataclass
class Author:
    """Remembers what its commands have set, so that most later ones are valid."""

    has_4_tools: bool
    dice: random.Random = field(default_factory=random.Random)
    # The number of partitions and of replicas.
    topics: dict[str, tuple[int, int]] = field(default_factory=dict)
    keys: dict[Entity, set[str]] = field(default_factory=lambda: defaultdict(set))
    grants: list[list[Group]] = field(default_factory=list)
    # The ID of a topic that is never deleted.
    barrier_id: str = ""

    def chance(self, probability: float) -> bool:
        return self.dice.random() < probability

    def maybe(self, probability: float, group: Group) -> Group:
        return group if self.chance(probability) else []

    def some[T](self, items: list[T], most: int) -> list[T]:
        return self.dice.sample(items, self.dice.randint(1, min(most, len(items))))

    def topic(self) -> str:
        return self.dice.choice(sorted(self.topics) or TOPICS)

    def matches(self, pattern: str) -> list[str]:
        return [it for it in self.topics if re.fullmatch(pattern, it)]

    def assignment(self, partitions: int, replicas: int) -> str:
        rows = (self.dice.sample(BROKERS, replicas) for _ in range(partitions))
        return ",".join(":".join(map(str, row)) for row in rows)

    def create(self, name: str | None = None) -> Command:
        name = name or self.dice.choice([it for it in TOPICS if it not in self.topics] or TOPICS)
        groups = [option("create"), option("topic", name)]
        groups.append(self.maybe(1 if name in self.topics else 0.2, option("if-not-exists")))

        partitions = self.dice.randint(1, 2)
        replicas = self.dice.choice([1, 2, 3, 3])
        if self.chance(0.25):
            groups.append(option("replica-assignment", self.assignment(partitions, replicas)))
        else:
            groups.append(self.maybe(0.85, option("partitions", partitions)))
            groups.append(self.maybe(0.85, option("replication-factor", replicas)))

        keys = self.dice.sample(sorted(TOPIC_CONFIGS), self.dice.randint(0, 3))
        groups += [option("config", f"{it}={self.dice.choice(TOPIC_CONFIGS[it])}") for it in keys]
        if name not in self.topics:
            self.topics[name] = (partitions, replicas)
            self.keys[(("topics", name),)] = set(keys)
        return command("topics", *groups)

    def delete(self, name: str | None = None) -> Command:
        name = name or self.dice.choice([self.topic(), self.topic(), self.dice.choice(TOPICS)])
        pattern = name.replace(".", self.dice.choice([".", ".", r"\.", "[.]"]))
        matches = self.matches(pattern)
        for it in matches:
            del self.topics[it]
        if_exists = self.maybe(0.2 if matches else 1, option("if-exists"))
        return command("topics", option("delete"), option("topic", pattern), if_exists)

    def grow(self) -> Command:
        name = self.topic()
        matches = self.matches(name)
        count = max((self.topics[it][0] for it in matches), default=1) + self.dice.randint(1, 2)
        groups = [option("alter"), option("topic", name), option("partitions", count)]
        if len(matches) == 1 and self.chance(0.3):
            groups.append(
                option("replica-assignment", self.assignment(count, self.topics[name][1]))
            )
        for it in matches:
            self.topics[it] = (count, self.topics[it][1])
        return command("topics", *groups, self.maybe(0.2, option("if-exists")))

    def entity_options(self, entity: Entity) -> list[Group]:
        flags = SHORT_FLAGS | FLAGS_FROM_4 if self.has_4_tools else SHORT_FLAGS
        if all(kind in flags for kind, _ in entity) and self.chance(0.4):
            return [
                option(flags[kind], name) if name else option(f"{flags[kind]}-defaults")
                for kind, name in entity
            ]

        types = [option("entity-type", kind) for kind, _ in entity]
        names = [option("entity-name", it) if it else option("entity-default") for _, it in entity]
        # The tool pairs the types with the names in their order, wherever they stand.
        in_pairs = [it for pair in zip(types, names) for it in pair]
        return [sum(self.dice.choice([in_pairs, in_pairs, types + names, names + types]), [])]

    def alter(self, entity: Entity, *groups: Group, mistake: str | None = None) -> Command:
        owner = self.entity_options(entity)
        return command("configs", option("alter"), *owner, *groups, mistake=mistake)

    def configure(self, entity: Entity, values: dict[str, list[str]]) -> Command:
        known = sorted(self.keys[entity] & values.keys())
        deleted = self.some(known, 2) if known and self.chance(0.4) else []
        others = sorted(values.keys() - set(deleted))
        added = self.some(others, 2) if others and (not deleted or self.chance(0.3)) else []
        self.keys[entity] = self.keys[entity] - set(deleted) | set(added)

        groups = []
        if added:
            pairs = (f"{it}={bracketed(self.dice.choice(values[it]))}" for it in added)
            groups.append(option("add-config", self.dice.choice([",", ", "]).join(pairs)))
        if deleted:
            lists = self.dice.choice([deleted, [",".join(deleted)]])
            groups += [option("delete-config", it) for it in lists]
        return self.alter(entity, *groups)

    def configure_topic(self) -> Command:
        return self.configure((("topics", self.topic()),), TOPIC_CONFIGS)

    def broker(self) -> Entity:
        return (("brokers", self.dice.choice([None, None, "4", "6"])),)

    def configure_broker(self) -> Command:
        entity = self.broker()
        is_default = entity[0][1] is None
        return self.configure(entity, BROKER_CONFIGS | ({} if is_default else ONE_BROKER_CONFIGS))

    def quota(self) -> Command:
        kinds = self.dice.choice([["users"], ["clients"], ["users", "clients"], ["ips"]])
        self.dice.shuffle(kinds)
        entity = tuple((it, self.dice.choice([None, *NAMES[it][:3]])) for it in kinds)
        if kinds == ["ips"]:
            return self.configure(entity, OTHER_CONFIGS["ips"])
        return self.configure(entity, QUOTAS if any(it for _, it in entity) else DEFAULT_QUOTAS)

    def configure_other(self) -> Command:
        kind = self.dice.choice(
            ["groups", "client-metrics"] if self.has_4_tools else ["client-metrics"]
        )
        return self.configure(((kind, self.dice.choice(NAMES[kind])),), OTHER_CONFIGS[kind])

    def credential(self) -> Command:
        entity = (("users", self.dice.choice(USERS)),)
        mechanism = self.dice.choice(MECHANISMS)
        if mechanism in self.keys[entity] and self.chance(0.6):
            self.keys[entity].remove(mechanism)
            return self.alter(entity, option("delete-config", mechanism))

        self.keys[entity].add(mechanism)
        iterations = self.dice.choice(["", "", "iterations=4096,", "iterations=8192,"])
        value = f"{mechanism}=[{iterations}password={self.dice.choice(PASSWORDS)}]"
        return self.alter(entity, option("add-config", value))

    def acl_resource(self, kind: str) -> list[Group]:
        most = 2 if self.chance(0.2) else 1
        return [option(kind, it) for it in self.some(ACL_RESOURCES[kind], most)]

    def principals(self, permission: str) -> list[Group]:
        names = self.some([*USERS, "*"], 2 if self.chance(0.2) else 1)
        groups = [option(f"{permission}-principal", f"User:{it}") for it in names]
        if self.chance(0.25):
            groups += [option(f"{permission}-host", it) for it in self.some(NAMES["ips"], 2)]
        return groups

    def acl_options(self) -> list[Group]:
        groups = self.principals("allow")
        role = self.dice.choice(["producer", "consumer", "both", "", "", "", ""])
        if role:
            groups += self.acl_resource("topic")
        if role in ("producer", "both"):
            groups += [option("producer"), self.maybe(0.4, option("idempotent"))]
            groups.append(self.maybe(0.4, option("transactional-id", "tx-1")))
        if role in ("consumer", "both"):
            groups += [option("consumer"), *self.acl_resource("group")]
        if not role:
            kind = self.dice.choice([*ACL_RESOURCES, "topic", "topic", "topic"])
            if self.chance(0.3):
                groups = self.principals("deny") + (groups if self.chance(0.3) else [])
            groups += self.acl_resource(kind)
            if self.chance(0.85):
                groups += [option("operation", it) for it in self.some(ACL_OPERATIONS[kind], 2)]

        pattern_type = self.dice.choice(["prefixed", "prefixed", "PREFIXED", "literal"])
        return [*groups, self.maybe(0.3, option("resource-pattern-type", pattern_type))]

    def grant(self) -> Command:
        self.grants.append(self.acl_options())
        return command("acls", option("add"), *self.grants[-1], self.maybe(0.1, option("force")))

    def remove_acls(self, groups: list[Group]) -> Command:
        return command("acls", option("remove"), *groups, self.maybe(0.7, option("force")))

    def revoke(self) -> Command:
        if not self.grants or self.chance(0.1):
            return self.remove_acls(self.acl_options())

        groups = self.grants.pop(self.dice.randrange(len(self.grants)))
        if self.chance(0.3):
            # With fewer options, the filter matches other entries, or none.
            dropped = self.dice.choice(["--operation", "--allow-host", "--resource-pattern-type"])
            groups = [it for it in groups if it and it[0][0] != dropped]
        return self.remove_acls(groups)

    def revoke_by_filter(self) -> Command:
        kind = self.dice.choice(["topic", "topic", "topic", "group", "cluster"])
        pattern_type = self.dice.choice(["any", "match", "match", "prefixed", "literal"])
        groups = self.acl_resource(kind)
        groups.append(self.maybe(0.8, option("resource-pattern-type", pattern_type)))
        if self.chance(0.3):
            groups += [*self.principals("allow"), self.maybe(0.5, option("operation", "Describe"))]
        return self.remove_acls(groups)

    def look(self) -> Command:
        topic = option("topic", self.topic())
        filters = ["under-replicated-partitions", "unavailable-partitions", "exclude-internal"]
        filters += ["at-min-isr-partitions", "under-min-isr-partitions", "topics-with-overrides"]
        choices = [
            command("topics", option("list")),
            command("topics", option("describe"), topic, self.maybe(0.5, option("if-exists"))),
            command("topics", option("describe"), option("topic-id", self.barrier_id)),
            command("configs", option("describe"), option("broker-logger", 4)),
            command("topics", option("describe"), option(self.dice.choice(filters))),
            command("configs", option("describe"), topic, self.maybe(0.5, option("all"))),
            command("acls", option("list"), self.maybe(0.5, option("principal", "User:bob"))),
        ]
        return self.dice.choice(choices)

    def change(self) -> Command:
        weights = {
            self.create: 4,
            self.delete: 2,
            self.grow: 2,
            self.configure_topic: 6,
            self.configure_broker: 3,
            self.quota: 4,
            self.configure_other: 0.7,
            self.credential: 2,
            self.grant: 6,
            self.revoke: 3,
            self.revoke_by_filter: 2,
        }
        return self.dice.choices(list(weights), list(weights.values()))[0]()

    def with_option(self, tool: str, name: str) -> Command | None:
        """A command that has this option, unless the author never writes one."""
        for _ in range(2000):
            trial = copy.copy(self)
            trial.topics = self.topics.copy()
            trial.keys = defaultdict(set, {key: it.copy() for key, it in self.keys.items()})
            trial.grants = self.grants.copy()
            found = trial.look() if self.chance(0.2) else trial.change()
            if found.tool == tool and any(it[0] == name for group in found.groups for it in group):
                vars(self).update(vars(trial))
                return found
        return None

    def change_and_undo(self) -> list[Command]:
        name = self.topic()
        entity = (("topics", name),)
        match self.dice.randrange(5):
            case 0:
                return [self.delete(name), self.create(name)]
            case 1:
                return [self.create("scratch"), self.delete("scratch")]
            case 2:
                return [self.grant(), self.remove_acls(self.grants.pop())]
        key, value = self.dice.choice([("retention.ms", "1000"), ("cleanup.policy", "compact")])
        self.keys[entity].discard(key)
        change = self.alter(entity, option("add-config", f"{key}={value}"))
        return [change, self.alter(entity, option("delete-config", key))]

    def mistake(self) -> Command:
        """A command that Kafka always refuses."""
        name = self.topic()
        invalid = self.dice.choice(INVALID_TOPIC_CONFIGS)
        unknown = option("topic", "ordres")
        create = [option("create"), option("topic", "refunds")]
        count = option("partitions", self.dice.randint(1, self.topics.get(name, (1,))[0]))
        retention = option("add-config", "retention.ms=1000")
        static = option("add-config", self.dice.choice(STATIC_CONFIGS))
        choices = [
            ("unknown topic", command("topics", option("delete"), unknown)),
            ("unknown topic", command("topics", option("alter"), unknown, count)),
            ("unknown topic", self.alter((("topics", "ordres"),), retention)),
            ("invalid value", command("topics", *create, option("config", invalid))),
            ("invalid value", self.alter((("topics", name),), option("add-config", invalid))),
            ("fewer partitions", command("topics", option("alter"), option("topic", name), count)),
            ("too many replicas", command("topics", *create, option("replication-factor", 4))),
            ("not dynamic", self.alter(self.broker(), static)),
        ]
        kind, chosen = self.dice.choice(choices)
        chosen.mistake = kind
        return chosen

    def doubtful(self) -> Command:
        """A command near the limit of what Kafka accepts."""
        choose = self.dice.choice
        topic = (("topics", self.topic()),)
        user = (("users", choose(USERS)),)
        name = choose([self.topic(), "pay_eu", "audit_v1", "bad name", "..", "__internal"])
        create = [option("create"), option("topic", "invoices")]
        shape = choose(["4:9", "4:4", "4:5,6", "9"])
        add = [option("add"), option("allow-principal", choose(["User:bob", "bob", "Group:ops"]))]
        unset = choose(["flush.ms", "no.such.key"])
        choices = [
            self.alter(topic, option("add-config", choose(DOUBTFUL_TOPIC_CONFIGS))),
            command("topics", *create, option("config", choose(DOUBTFUL_TOPIC_CONFIGS))),
            self.alter(self.broker(), option("add-config", choose(DOUBTFUL_BROKER_CONFIGS))),
            self.alter(user, option("add-config", choose(DOUBTFUL_QUOTAS))),
            self.alter(choose([topic, self.broker()]), option("delete-config", unset)),
            self.alter(user, option("delete-config", choose([*QUOTAS, *MECHANISMS]))),
            self.alter((("brokers", None),), option("delete-config", "min.insync.replicas")),
            command("topics", option("create"), option("topic", name)),
            command("topics", *create, option("replica-assignment", shape)),
            command("topics", *create, option("partitions", 20000)),
            command("acls", *add, option("cluster"), option("operation", "DESCRIBE_CONFIGS")),
            command("topics", *create, option(choose(["partitions", "replication-factor"]), 0)),
            command(
                "acls",
                *add,
                option("group", "billing"),
                option("operation", choose(["Write", "Read"])),
            ),
            command(
                "acls",
                *add,
                option("cluster"),
                option("resource-pattern-type", choose(["prefixed", "match"])),
            ),
        ]
        return self.dice.choices(choices, [8, 4, 6, 8, 3, 3, 1, 3, 2, 1, 1, 1, 1, 1])[0]

    def reassignment(self) -> tuple[dict[str, object], str | None]:
        """Returns Kafka's JSON, and the kind of its mistake."""
        partitions = [(name, it) for name, (count, _) in self.topics.items() for it in range(count)]
        entries = []
        for name, number in self.some(sorted(partitions), 4):
            replicas = self.dice.sample(BROKERS, self.dice.choice([1, 2, 2, 3, 3]))
            entry = {"topic": name, "partition": number, "replicas": replicas}
            entries.append(
                entry | ({"log_dirs": ["any"] * len(replicas)} if self.chance(0.5) else {})
            )

        mistake = None
        if self.chance(0.25):
            flaws = [
                {"topic": "ordres"},
                {"partition": 99},
                {"replicas": [4, 9]},
                {"replicas": [4, 4]},
            ]
            flaw = self.dice.choice(flaws)
            entries[-1].pop("log_dirs", None)
            entries[-1] |= flaw
            mistake = "unknown topic" if "topic" in flaw else None
        return {"version": 1, "partitions": entries}, mistake
