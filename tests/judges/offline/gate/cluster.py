"""Six brokers in three racks, with three replicas, a min ISR of 2, ACLs, SCRAM users and quotas."""

import base64
import collections
import copy
import functools
import random

from judges.support.snapshots import record, uuid, write_snapshot

HOUR, DAY, MIB, GIB = 3600_000, 86400_000, 2**20, 2**30
TOPIC, GROUP, CLUSTER, BROKER = 2, 3, 4, 4  # Resource types of ACLs and configs.
OPERATIONS = dict(
    ALL=2,
    READ=3,
    WRITE=4,
    DELETE=6,
    ALTER=7,
    DESCRIBE=8,
    CLUSTER_ACTION=9,
    DESCRIBE_CONFIGS=10,
    IDEMPOTENT_WRITE=12,
)
PROTOCOLS = ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"]
DATA_DIR = "/var/lib/kafka/data"
AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
JAAS = "org.apache.kafka.common.security.scram.ScramLoginModule required"
BROKER_KEYS = {
    "max.message.bytes": "message.max.bytes",
    "segment.ms": "log.roll.ms",
    "retention.ms": "log.retention.ms",
    "retention.bytes": "log.retention.bytes",
    "cleanup.policy": "log.cleanup.policy",
}
Acl = collections.namedtuple(
    "Acl",
    "user operation type name prefixed allow",
    defaults=(CLUSTER, "kafka-cluster", False, True),
)

METADATA_VERSIONS = dict(Name="metadata.version", MinSupportedVersion=7, MaxSupportedVersion=27)
KRAFT_VERSIONS = dict(MinSupportedVersion=0, MaxSupportedVersion=1)


def id_of(*parts):
    return random.Random(str(parts)).getrandbits(62)


def disk_of(node):
    return 1000 + node


def endpoint(name, host, port, protocol):
    return dict(Name=name, Host=host, Port=port, SecurityProtocol=PROTOCOLS.index(protocol))


def voter(id):
    return dict(
        VoterId=id,
        VoterDirectoryId=disk_of(id),
        Endpoints=[dict(Name="CONTROLLER", Host=f"ctl-{id}.example", Port=9093)],
        KRaftVersionFeature=KRAFT_VERSIONS,
    )


def controller_record(id, address):
    return record(
        "RegisterControllerRecord",
        ControllerId=id,
        IncarnationId=900 + id,
        EndPoints=[endpoint(*address)],
        Features=[METADATA_VERSIONS, dict(Name="kraft.version", **KRAFT_VERSIONS)],
    )


@functools.cache
def partition_record(topic, number, replicas, isr, epoch):
    return record(
        "PartitionRecord",
        2,
        TopicId=topic,
        PartitionId=number,
        Replicas=replicas,
        Isr=isr,
        Leader=isr[0],
        LeaderEpoch=epoch,
        PartitionEpoch=epoch,
        Directories=[*map(disk_of, replicas)],
    )


class Cluster:
    """A kind prepares it, calls deploy(), which keeps the old state, and then makes its change."""

    has_scram = True
    has_dynamic_quorum = True

    def __init__(self, seed, variant):
        self.random = random.Random(seed)
        self.variant = variant
        self.has_files = (variant + variant // 4) % 2 == 1
        self.old = None
        # The topics for the gates.
        self.topic = self.other_topic = None
        self.place, self.epoch, self.level, self.voters = "", 100, 25, [101, 102, 103]
        self.nodes_user = self.pick("kafka", "broker", "inter-node")
        self.apps = self.random.sample(
            ["orders", "billing", "search", "fleet", "ledger", "checkout", "risk", "mail"], 4
        )
        self.brokers = {
            id: dict(rack="abc"[(id - 1) % 3], host=f"kafka-{id}.example") for id in range(1, 7)
        }
        self.listeners = {
            "INTERNAL": (9092, "SASL_SSL"),
            "CLIENT": (9094, "SASL_SSL"),
            "MTLS": (9095, "SSL"),
        }
        self.topics, self.configs, self.lines = (
            {},
            collections.defaultdict(dict),
            collections.defaultdict(dict),
        )
        self.acls, self.quotas = set(), {("user", None, "producer_byte_rate"): 50 * MIB}
        self.users = {user: b"first" for user in [self.nodes_user, "admin", *self.apps]}
        self.super_users = [self.nodes_user, "CN=nodes", "admin"]
        for name, count in [
            ("__consumer_offsets", 50),
            ("__transaction_state", 50),
            ("_schemas", 1),
            ("connect-configs", 1),
        ]:
            self.create(name, count, {"cleanup.policy": "compact"})
        for app in self.apps:
            self.create(f"{app}.events", self.pick(3, 6, 12))
            self.create(f"{app}.logs", self.pick(3, 6))
            self.create(f"{app}.state", self.pick(3, 6), {"cleanup.policy": "compact"})
            self.acls |= {
                Acl(app, "WRITE", TOPIC, app + ".", True),
                Acl(app, "READ", TOPIC, app + ".", True),
                Acl(app, "READ", GROUP, app),
            }
            self.quotas["user", app, "consumer_byte_rate"] = 100 * MIB
        self.app = self.apps[0]
        self.events, self.logs, self.state = (
            f"{self.app}.{name}" for name in ("events", "logs", "state")
        )
        self.defaults["min.insync.replicas"] = 2

    defaults = property(lambda self: self.configs[BROKER, ""])

    def pick(self, *choices):
        return self.random.choice(choices)

    def vary(self, *choices):
        """Each in turn, so that none is left out."""
        return choices[self.variant % len(choices)]

    def deploy(self, topic=None):
        self.old, self.topic = copy.deepcopy(self), topic

    def restart(self):
        self.epoch += 100

    def create(self, name, partitions, configs=(), replicas=3):
        self.topics[name] = (id_of(name, self.old is None), [])
        self.configs[TOPIC, name] = dict(configs)
        self.assign(name, partitions, replicas)

    def assign(self, name, partitions=None, replicas=3, brokers=(1, 2, 3, 4, 5, 6)):
        id, old = self.topics[name]
        self.topics[name] = (
            id,
            [
                [brokers[(p + i) % len(brokers)] for i in range(replicas)]
                for p in range(partitions or len(old))
            ],
        )

    def write_lines(self, lines, nodes=None):
        """Edits server.properties, by default on every node. None deletes a line."""
        self.has_files = True
        if self.old:
            self.old.has_files = True
        for node in nodes or [*self.brokers, *self.voters]:
            self.lines[node].update(lines)

    def principal(self, user):
        return f"User:{user}"

    def acl_id(self, acl):
        return id_of(acl)

    def rack(self, id):
        return self.brokers[id]["rack"]

    def controller_endpoint(self, id):
        return "CONTROLLER", f"ctl-{id}.example", 9093, "PLAINTEXT"

    def registered_endpoints(self, id):
        """The name, host, port and protocol of each listener of a broker."""
        return [(name, self.brokers[id]["host"], *rest) for name, rest in self.listeners.items()]

    def addresses(self, host):
        return ",".join(f"{name}://{host}:{port}" for name, (port, _) in self.listeners.items())

    def properties(self, node):
        protocols = ",".join(f"{name}:{protocol}" for name, (_, protocol) in self.listeners.items())
        lines = {
            "process.roles": "controller",
            "node.id": node,
            "listeners": f"CONTROLLER://ctl-{node}.example:9093",
            "controller.listener.names": "CONTROLLER",
            "controller.quorum.bootstrap.servers": "ctl-101.example:9093",
            "listener.security.protocol.map": "CONTROLLER:SSL," + protocols,
            "log.dirs": DATA_DIR,
            "ssl.client.auth": "required",
            "ssl.keystore.location": "/etc/kafka/node.p12",
            "log.retention.hours": 168,
            "authorizer.class.name": AUTHORIZER,
            "num.io.threads": 8,
            "super.users": ";".join("User:" + user for user in self.super_users),
            "default.replication.factor": 3,
        }
        if broker := self.brokers.get(node):
            lines |= {
                "process.roles": "broker",
                "broker.rack": broker["rack"],
                "listeners": self.addresses(""),
                "advertised.listeners": self.addresses(broker["host"]),
                "inter.broker.listener.name": "INTERNAL",
                "sasl.enabled.mechanisms": "SCRAM-SHA-512",
                "sasl.mechanism.inter.broker.protocol": "SCRAM-SHA-512",
            }
            for name in [
                name for name, (_, protocol) in self.listeners.items() if "SASL" in protocol
            ]:
                login = (
                    f' username="{self.nodes_user}" password="example"'
                    if name == "INTERNAL"
                    else ""
                )
                lines[f"listener.name.{name.lower()}.scram-sha-512.sasl.jaas.config"] = (
                    f"{JAAS}{login};"
                )
        return {
            key: value for key, value in (lines | self.lines[node]).items() if value is not None
        }

    def records(self):
        yield record("FeatureLevelRecord", Name="metadata.version", FeatureLevel=self.level)
        yield from (controller_record(id, self.controller_endpoint(id)) for id in self.voters)
        for id in self.brokers:
            yield record(
                "RegisterBrokerRecord",
                3,
                BrokerId=id,
                IncarnationId=self.epoch * 100 + id,
                BrokerEpoch=self.epoch + id,
                EndPoints=[endpoint(*it) for it in self.registered_endpoints(id)],
                Rack=self.rack(id),
                Fenced=False,
                LogDirs=[disk_of(id)],
                Features=[METADATA_VERSIONS],
            )
        for name, (id, partitions) in self.topics.items():
            yield record("TopicRecord", Name=name, TopicId=id)
            for number, replicas in enumerate(partitions):
                yield partition_record(
                    id,
                    number,
                    tuple(replicas),
                    tuple(it for it in replicas if it in self.brokers),
                    self.epoch,
                )
        for (type, name), configs in self.configs.items():
            for key, value in configs.items():
                if value is not None:
                    yield record(
                        "ConfigRecord",
                        ResourceType=type,
                        ResourceName=name,
                        Name=key,
                        Value=str(value),
                    )
        for acl in sorted(self.acls):
            yield record(
                "AccessControlEntryRecord",
                Id=self.acl_id(acl),
                ResourceType=acl.type,
                ResourceName=acl.name,
                PatternType=4 if acl.prefixed else 3,
                Principal=self.principal(acl.user),
                Host="*",
                Operation=OPERATIONS[acl.operation],
                PermissionType=3 if acl.allow else 2,
            )
        for (type, name, key), value in self.quotas.items():
            if type == "user" and name:
                name = self.principal(name).removeprefix("User:")
            yield record(
                "ClientQuotaRecord",
                Entity=[dict(EntityType=type, EntityName=name)],
                Key=key,
                Value=float(value),
            )
        if not self.has_scram:
            return
        for user, password in self.users.items():
            key = random.Random(user.encode() + password).randbytes(64)
            yield record(
                "UserScramCredentialRecord",
                Name=user,
                Mechanism=2,
                Salt=key[:24],
                StoredKey=key,
                ServerKey=key[::-1],
                Iterations=8192,
            )

    def save(self, folder, offset):
        """Returns the path for diff: a snapshot, or a folder that also has each node's file."""
        log = folder
        if self.has_files:
            log = folder / f"node-{self.voters[0]}/data/__cluster_metadata-0"
        voters = [voter(id) for id in self.voters] if self.has_dynamic_quorum else []
        snapshot = write_snapshot(
            log, offset, 1767225600000 + offset * 500, voters, list(self.records())
        )
        if not self.has_files:
            return snapshot
        for node in [*self.brokers, *self.voters]:
            data = folder / f"node-{node}/data"
            data.mkdir(parents=True, exist_ok=True)
            disk = base64.urlsafe_b64encode(uuid(disk_of(node))).decode().rstrip("=")
            (data / "meta.properties").write_text(
                f"version=1\nnode.id={node}\ncluster.id=cmlza3ktY2hhbmdlcy0wMQ\ndirectory.id={disk}\n"
            )
            (data.parent / "server.properties").write_text(
                "".join(f"{key}={value}\n" for key, value in self.properties(node).items())
            )
        return folder
