"""Makes random changes to a cluster with Kafka's tools."""

import json
import random
import shlex

from judges.live.changes.cluster import BROKERS, LIVE, broker_entity

HOUR = 3_600_000
TOPICS = ["orders", "payments", "clicks", "audit.log", "audit-log"]
TOPIC_CONFIGS = {
    "retention.ms": [-1, 6 * HOUR, 720 * HOUR],
    "retention.bytes": [-1, 1 << 30],
    "cleanup.policy": ["compact", "delete", "[compact,delete]"],
    "min.insync.replicas": [1, 2],
    "max.message.bytes": [500000, 8000000],
    "segment.ms": [HOUR, 48 * HOUR],
    "compression.type": ["zstd", "producer"],
    "min.compaction.lag.ms": [0, 168 * HOUR],
    "unclean.leader.election.enable": ["true", "false"],
    "min.cleanable.dirty.ratio": ["0.1", "0.50"],
}
BROKER_CONFIGS = {
    "log.retention.ms": [-1, 12 * HOUR, 336 * HOUR],
    "log.retention.hours": [48],
    "log.retention.bytes": [1 << 31],
    "log.roll.ms": [3 * HOUR],
    "log.cleanup.policy": ["delete", "[compact,delete]"],
    "message.max.bytes": [2000000, 5000000],
    "min.insync.replicas": [1, 2],
    "log.segment.bytes": [1 << 27],
    "log.cleaner.min.compaction.lag.ms": [0, 24 * HOUR],
    "max.connections.per.ip": [500, 1000],
}
QUOTAS = {
    "producer_byte_rate": [1048576, 50000000],
    "consumer_byte_rate": [2097152],
    "request_percentage": [200, 62.5],
}
QUOTA_OWNERS = [
    "--user carol",
    "--user 'CN=app,O=Example Ltd'",
    "--client loader",
    "--user carol --client loader",
    "--user-defaults",
    "--client-defaults",
    "--user carol --client-defaults",
]
ACL_RESOURCES = [
    "--topic orders",
    "--topic '*'",
    "--topic pay --resource-pattern-type prefixed",
    "--group billing",
    "--cluster",
    "--transactional-id tx-1",
]
LEDGER_RESOURCES = [
    "--topic ledger",
    "--topic ledger",
    "--topic led --resource-pattern-type prefixed",
    "--topic '*'",
    "--cluster",
]
# Methods of Administrator. The more common changes are listed twice.
KINDS = [
    "broker_config",
    "more_replicas",
    "delete",
    "topic_config",
    "other_value",
    "more_threads",
    "fewer_replicas",
    "recreate",
    "create",
    "extend",
    "move_replicas",
    "acl",
    "quota",
    "scram",
    "remove",
    "broker_config",
    "other_value",
]


def topic_pattern(name):
    """kafka-topics takes the name of an existing topic as a regular expression."""
    return name.replace(".", "[.]")


def format_assignment(partitions):
    return ",".join(":".join(map(str, replicas)) for replicas in partitions)


class Administrator:
    """Each kind of change returns a list of commands. Those that Kafka refuses have no effect."""

    def __init__(self, cluster, seed, folder):
        self.cluster = cluster
        self.random = random.Random(seed)
        self.folder = folder
        self.brokers = BROKERS
        self.topics = {}
        # The last value of each (entity, key).
        self.values = {}
        self.undo_commands = []

    def change(self, count, kind=None):
        for _ in range(count):
            if self.topics:
                commands = getattr(self, kind or self.random.choice(KINDS))()
            else:
                commands = self.create()

            for command in commands:
                run = self.cluster.tools.run(command)
                self.note(command if run.is_accepted else f"# refused: {command}: {run.reason}")
                self.topics = self.cluster.settle()

    def note(self, line):
        with open(self.folder / "changes.txt", "a") as file:
            print(line, file=file)

    def pick_topic(self):
        return self.random.choice(sorted(self.topics))

    def pick_brokers(self, count):
        return self.random.sample(self.brokers, count)

    def pick_setting(self, table):
        key = self.random.choice(list(table))
        return key, self.random.choice(table[key])

    def set(self, entity, key, value):
        self.values[entity, key] = value
        self.undo_commands.append(f"kafka-configs --alter {entity} --delete-config {key}")
        return [f"kafka-configs --alter {entity} --add-config {key}={value}"]

    def create(self, name=None):
        unused_names = [name for name in TOPICS if name not in self.topics]
        name = name or self.random.choice(unused_names or TOPICS)
        replica_count = self.random.randint(1, len(self.brokers))
        partition_count = self.random.randint(1, 3)
        partitions = [self.pick_brokers(replica_count) for _ in range(partition_count)]
        configs = dict(self.pick_setting(TOPIC_CONFIGS) for _ in range(self.random.randint(0, 2)))

        command = f"kafka-topics --create --topic {name}"
        command += f" --replica-assignment {format_assignment(partitions)}"
        for key, value in configs.items():
            self.values[f"--topic {name}", key] = value
            command += f" --config {key}={str(value).strip('[]')}"
        return [command]

    def delete(self, name=None):
        return [f"kafka-topics --delete --topic {topic_pattern(name or self.pick_topic())}"]

    def recreate(self):
        name = self.pick_topic()
        return self.delete(name) + self.create(name)

    def extend(self):
        name = self.pick_topic()
        partitions = [partition["replicas"] for partition in self.topics[name]]
        replica_count = len(partitions[0])
        partitions.append(self.pick_brokers(replica_count))
        # The tool wants equal lists for the old partitions too, and then ignores them.
        assignment = format_assignment((ids * 3)[:replica_count] for ids in partitions)
        options = f"--partitions {len(partitions)} --replica-assignment {assignment}"
        return [f"kafka-topics --alter --topic {topic_pattern(name)} {options}"]

    def more_replicas(self):
        return self.move_replicas(+1)

    def fewer_replicas(self):
        return self.move_replicas(-1)

    def move_replicas(self, step=0):
        """A throttle leaves its configs behind, as when nobody runs --verify."""
        candidates = []
        for name, partitions in sorted(self.topics.items()):
            count = len(partitions[0]["replicas"]) + step
            if 1 <= count <= len(self.brokers):
                candidates.append((name, count))
        name, count = self.random.choice(candidates or [(self.pick_topic(), 2)])

        moves = [
            {"topic": name, "partition": number, "replicas": self.pick_brokers(count)}
            for number in range(len(self.topics[name]))
        ]
        self.note(f"# move.json: {json.dumps(moves)}")
        (LIVE / "move.json").write_text(json.dumps({"version": 1, "partitions": moves}))
        throttle = self.random.choice(["", "", "", " --throttle 50000000"])
        return [f"kafka-reassign-partitions --execute --reassignment-json-file move.json{throttle}"]

    def topic_config(self):
        return self.set(f"--topic {self.pick_topic()}", *self.pick_setting(TOPIC_CONFIGS))

    def broker_config(self):
        entity = broker_entity(self.random.choice(["", "", "", *self.brokers]))
        return self.set(entity, *self.pick_setting(BROKER_CONFIGS))

    def other_value(self):
        """Changes a config or a quota that was set earlier."""
        known = TOPIC_CONFIGS | BROKER_CONFIGS | QUOTAS
        choices = []
        for (entity, key), value in self.values.items():
            choices += [(entity, key, other) for other in known.get(key, []) if other != value]
        return self.set(*self.random.choice(choices)) if choices else self.topic_config()

    def more_threads(self):
        """Doubles num.io.threads once or twice, since Kafka allows no larger step."""
        broker = self.random.choice(self.brokers)
        now = int(self.cluster.broker_configs().get((broker, "num.io.threads"), 2))
        factors = (2, 4)[: self.random.randint(1, 2)]
        alter = f"kafka-configs --alter --broker {broker}"
        return [f"{alter} --add-config num.io.threads={now * factor}" for factor in factors]

    def quota(self):
        if self.random.random() < 0.15:
            entity = self.random.choice(["--ip 10.0.0.7", "--entity-type ips --entity-default"])
            return self.set(entity, "connection_creation_rate", 1000)
        return self.set(self.random.choice(QUOTA_OWNERS), *self.pick_setting(QUOTAS))

    def scram(self):
        user = self.random.choice(["carol", "dave"])
        mechanism = self.random.choice(["SCRAM-SHA-256", "SCRAM-SHA-512"])
        iterations = self.random.choice([4096, 8192])
        credential = f"[iterations={iterations},password=p{self.random.randrange(1000)}]"
        return self.set(f"--user {user}", mechanism, credential)

    def acl(self):
        effect = self.random.choice(["allow", "allow", "deny"])
        principal = self.random.choice(["User:carol", "User:*", "User:CN=app,O=Example Ltd"])
        resource = self.random.choice(ACL_RESOURCES)
        operation = self.random.choice(["Describe", "All"])
        host = self.random.choice(["", f" --{effect}-host 10.0.0.7"])

        acl = f"--{effect}-principal {shlex.quote(principal)} {resource} --operation {operation}"
        self.undo_commands.append(f"kafka-acls --remove --force {acl}{host}")
        return [f"kafka-acls --add {acl}{host}"]

    def remove(self):
        """Deletes a config, quota, credential or ACL that was set earlier."""
        if not self.undo_commands:
            return self.acl()
        return [self.undo_commands.pop(self.random.randrange(len(self.undo_commands)))]

    def ledger_acl(self):
        """Adds an ACL that may decide about the topic `ledger`, for the law `access`."""
        resource = self.random.choice(LEDGER_RESOURCES)
        if resource == "--cluster":
            operations = ["Create", "Alter", "All"]
        else:
            operations = ["Read", "Write", "Create", "Delete", "Alter", "AlterConfigs", "All"]
        operation = self.random.choice(operations)
        effect = self.random.choice(["allow", "allow", "deny"])
        user = self.random.choice(["alice", "alice", "bob", "*"])
        acl = f"--{effect}-principal 'User:{user}' {resource} --operation {operation}"
        return [f"kafka-acls --add {acl}"]
