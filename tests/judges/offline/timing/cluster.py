"""Writes the metadata of a large cluster.

The frequent records are encoded directly, because the schemas would take minutes.
"""

import base64
import os
import random
import struct
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

from crc32c import crc32c

from judges.support.snapshots import (
    CONTROL_BATCH,
    SCHEMAS,
    control_record,
    record,
    unsigned_varint,
    uuid,
    varint,
)

METADATA = "__cluster_metadata-0"
START = 1772442000000
FIRST_OFFSET = 48_000_000
VOTERS = [3001, 3002, 3003]
TEAMS = "payments billing checkout identity logistics inventory search marketing ads fraud".split()
TOPIC, GROUP, BROKER = 2, 3, 4
READ, WRITE, DESCRIBE = 3, 4, 8
LITERAL, PREFIXED = 3, 4
DENY, ALLOW = 2, 3
LEVELS = [{"Name": "metadata.version", "MinSupportedVersion": 7, "MaxSupportedVersion": 25}]

Record = tuple[bytes | None, bytes]


def text(value: str) -> bytes:
    return unsigned_varint(len(value) + 1) + value.encode()


def ints(values: list[int]) -> bytes:
    return bytes([len(values) + 1]) + struct.pack(f">{len(values)}i", *values)


def by_hand(name: str, fields: bytes, tags: bytes = b"\0") -> Record:
    return None, b"\x01" + unsigned_varint(SCHEMAS[name]["apiKey"]) + b"\0" + fields + tags


def id_text(id: bytes) -> str:
    return base64.urlsafe_b64encode(id).decode().rstrip("=")


def encode_records(records: list[Record]) -> bytes:
    parts = []
    for index, (key, value) in enumerate(records):
        key = b"\x01" if key is None else varint(len(key)) + key
        data = b"\0\0" + varint(index) + key + varint(len(value)) + value + b"\0"
        parts += [varint(len(data)), data]
    return b"".join(parts)


def save(path: Path, data: bytes | str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(data.encode() if isinstance(data, str) else data)


def link(files: Iterable[Path], directory: Path) -> None:
    directory.mkdir(parents=True, exist_ok=True)
    for file in files:
        os.link(file, directory / file.name)


def identify(directory: Path, node: int) -> None:
    lines = ["version=1", f"node.id={node}", "cluster.id=YnVzeS1jbHVzdGVyLTAwMg"]
    lines.append(f"directory.id={id_text(uuid(1000 + node))}")
    save(directory / "meta.properties", "\n".join(lines) + "\n")


def rack(broker: int) -> str:
    return "zone-" + "abc"[broker % 3]


def server_properties(node: int) -> str:
    is_voter = node in VOTERS
    configs = {
        "process.roles": "controller" if is_voter else "broker",
        "node.id": node,
        "listeners": (
            f"CONTROLLER://ctl-{node}.example:9093"
            if is_voter
            else f"PLAINTEXT://broker-{node}.example:9092"
        ),
        "controller.listener.names": "CONTROLLER",
        "log.dirs": "/var/lib/kafka",
        "controller.quorum.bootstrap.servers": ",".join(f"ctl-{id}.example:9093" for id in VOTERS),
        "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
        "num.io.threads": 9 if node % 7 == 6 else 8,
        "log.retention.hours": 168,
    }
    if not is_voter:
        configs["broker.rack"] = rack(node)
    return "".join(f"{key}={value}\n" for key, value in configs.items())


def controller_endpoint(id: int) -> dict[str, object]:
    return {"Name": "CONTROLLER", "Host": f"ctl-{id}.example", "Port": 9093}


def voter(id: int) -> dict[str, object]:
    return {
        "VoterId": id,
        "VoterDirectoryId": 1000 + id,
        "Endpoints": [controller_endpoint(id)],
        "KRaftVersionFeature": {"MinSupportedVersion": 0, "MaxSupportedVersion": 1},
    }


@dataclass(eq=False)
class Partition:
    topic: str
    topic_id: bytes
    index: int
    replicas: list[int]
    isr: list[int]
    leader: int
    leader_epoch: int = 0
    epoch: int = 0


class Cluster:
    """Writes the log of controller 3001 to OUT/one, and as Kafka would keep it to OUT/kept.

    A method that changes the cluster returns its records. Those that are not written to the log are
    in the next snapshot only.
    """

    def __init__(self, out: Path, seed: int, broker_count: int) -> None:
        self.out = out
        self.directory = out / "one" / METADATA
        self.rng = random.Random(seed)
        self.brokers = range(1, broker_count + 1)
        self.state: dict[tuple, Record] = {}
        self.topics: dict[str, tuple[bytes, list[Partition], list[str]]] = {}
        self.hosted: dict[int, list[Partition]] = {broker: [] for broker in self.brokers}
        self.broker_epochs = {broker: broker for broker in self.brokers}
        self.segment: list[bytes] = []
        self.epoch_starts = [FIRST_OFFSET]
        self.offset = self.segment_start = FIRST_OFFSET
        self.now = START

        self.put(("level",), record("FeatureLevelRecord", Name="metadata.version", FeatureLevel=25))
        for id in VOTERS:
            fields = {"EndPoints": [controller_endpoint(id)], "Features": LEVELS}
            self.put(
                ("controller", id),
                record("RegisterControllerRecord", ControllerId=id, IncarnationId=id, **fields),
            )
        self.configure("", "min.insync.replicas", 2, BROKER)
        for broker in self.brokers:
            self.register(broker, is_fenced=False)

    @property
    def epoch(self) -> int:
        return len(self.epoch_starts)

    def put(self, key: tuple, value: Record) -> list[Record]:
        self.state[key] = value
        return [value]

    def register(self, broker: int, is_fenced: bool) -> list[Record]:
        registration = record(
            "RegisterBrokerRecord",
            1,
            BrokerId=broker,
            IncarnationId=500 + self.broker_epochs[broker],
            BrokerEpoch=self.broker_epochs[broker],
            EndPoints=[{"Name": "PLAINTEXT", "Host": f"broker-{broker}.example", "Port": 9092}],
            Features=LEVELS,
            Rack=rack(broker),
            Fenced=is_fenced,
        )
        return self.put(("broker", broker), registration)

    def fence(self, broker: int, is_fenced: bool) -> list[Record]:
        self.register(broker, is_fenced)
        fields = {"BrokerId": broker, "BrokerEpoch": self.broker_epochs[broker]}
        fields["Fenced"] = 1 if is_fenced else -1
        return [record("BrokerRegistrationChangeRecord", 1, **fields)]

    def configure(self, name: str, key: str, value: object, kind: int = TOPIC) -> list[Record]:
        fields = bytes([kind]) + text(name) + text(key) + text(str(value))
        return self.put(("config", name, key), by_hand("ConfigRecord", fields))

    def put_partition(self, partition: Partition) -> list[Record]:
        fields = struct.pack(">i", partition.index) + partition.topic_id
        fields += ints(partition.replicas) + ints(partition.isr) + ints([]) * 2
        fields += struct.pack(">iii", partition.leader, partition.leader_epoch, partition.epoch)
        key = ("partition", partition.topic_id, partition.index)
        return self.put(key, by_hand("PartitionRecord", fields))

    def create_topic(self, name: str, count: int, **configs: object) -> list[Record]:
        id = b"\1" + self.rng.randbytes(15)
        records = self.put(("topic", name), by_hand("TopicRecord", text(name) + id))
        keys = [key.replace("_", ".") for key in configs]
        for key, value in zip(keys, configs.values()):
            records += self.configure(name, key, value)

        partitions = []
        for index in range(count):
            first = self.rng.randrange(len(self.brokers))
            replicas = [self.brokers[(first + step) % len(self.brokers)] for step in range(3)]
            partitions.append(Partition(name, id, index, replicas, replicas, replicas[0]))
            records += self.put_partition(partitions[-1])
            for broker in replicas:
                self.hosted[broker].append(partitions[-1])
        self.topics[name] = id, partitions, keys
        return records

    def delete_topic(self, name: str) -> list[Record]:
        id, partitions, keys = self.topics.pop(name)
        del self.state["topic", name]
        for key in keys:
            del self.state["config", name, key]
        for partition in partitions:
            del self.state["partition", id, partition.index]
            for broker in partition.replicas:
                self.hosted[broker].remove(partition)
        return [by_hand("RemoveTopicRecord", id)]

    def set_isr(self, partition: Partition, isr: list[int]) -> Record:
        tags = [b"\0" + unsigned_varint(len(ints(isr))) + ints(isr)]
        partition.isr = isr
        partition.epoch += 1
        if partition.leader not in isr:
            partition.leader = isr[0]
            partition.leader_epoch += 1
            tags.append(b"\1\4" + struct.pack(">i", isr[0]))
        self.put_partition(partition)
        fields = struct.pack(">i", partition.index) + partition.topic_id
        return by_hand("PartitionChangeRecord", fields, bytes([len(tags)]) + b"".join(tags))

    def crash(self, broker: int) -> None:
        changes = [
            self.set_isr(partition, [id for id in partition.isr if id != broker])
            for partition in self.hosted[broker]
        ]
        self.write(changes + self.fence(broker, True))

    def restart(self, broker: int) -> None:
        self.crash(broker)
        self.idle(20)
        self.broker_epochs[broker] = self.offset
        self.write(self.register(broker, is_fenced=True))
        self.idle(10)
        self.write(self.fence(broker, False))
        self.idle(10)
        self.write([self.set_isr(it, [*it.isr, broker]) for it in self.hosted[broker]])

    def elect_preferred_leaders(self, broker: int) -> None:
        changes = []
        for partition in self.hosted[broker]:
            if partition.replicas[0] == broker != partition.leader:
                partition.leader = broker
                partition.leader_epoch += 1
                partition.epoch += 1
                self.put_partition(partition)
                fields = struct.pack(">i", partition.index) + partition.topic_id
                tags = b"\1\1\4" + struct.pack(">i", broker)
                changes.append(by_hand("PartitionChangeRecord", fields, tags))
        self.write(changes)

    def grant(
        self,
        key: object,
        user: str,
        name: str,
        operation: int = READ,
        kind: int = TOPIC,
        pattern: int = LITERAL,
        permission: int = ALLOW,
        host: str = "*",
    ) -> list[Record]:
        fields = self.rng.randbytes(16) + bytes([kind]) + text(name) + bytes([pattern])
        fields += text(f"User:{user}") + text(host) + bytes([operation, permission])
        return self.put(("acl", key), by_hand("AccessControlEntryRecord", fields))

    def revoke(self, key: object) -> list[Record]:
        _, value = self.state.pop(("acl", key))
        return [by_hand("RemoveAccessControlEntryRecord", value[3:19])]

    def set_password(self, user: str) -> list[Record]:
        keys = b"".join(bytes([size + 1]) + self.rng.randbytes(size) for size in (24, 64, 64))
        fields = text(user) + b"\2" + keys + struct.pack(">i", 4096)
        return self.put(("user", user), by_hand("UserScramCredentialRecord", fields))

    def remove_user(self, user: str) -> list[Record]:
        del self.state["user", user]
        return [by_hand("RemoveUserScramCredentialRecord", text(user) + b"\2")]

    def set_quota(self, key: str, value: float, *entity: tuple[str, str]) -> list[Record]:
        names = b"".join(text(kind) + text(name) + b"\0" for kind, name in entity)
        fields = bytes([len(entity) + 1]) + names + text(key) + struct.pack(">d?", value, False)
        return self.put(("quota", key, entity), by_hand("ClientQuotaRecord", fields))

    def batch(self, offset: int, encoded: bytes, count: int, attributes: int = 0) -> bytes:
        body = struct.pack(
            ">hiqqqhii", attributes, count - 1, self.now, self.now, -1, -1, -1, count
        )
        body += encoded
        return struct.pack(">qiibI", offset, len(body) + 9, self.epoch, 2, crc32c(body)) + body

    def append(self, encoded: bytes, count: int, pause_ms: int, attributes: int = 0) -> None:
        self.now += pause_ms
        self.segment.append(self.batch(self.offset, encoded, count, attributes))
        self.offset += count

    def write(self, records: list[Record], attributes: int = 0) -> None:
        for start in range(0, len(records), 5000):
            part = records[start : start + 5000]
            self.append(encode_records(part), len(part), 100, attributes)

    def idle(self, count: int) -> None:
        no_op = encode_records([record("NoOpRecord")])
        for _ in range(count):
            self.append(no_op, 1, 500)

    def leader(self) -> int:
        return VOTERS[self.epoch % 3]

    def elect(self) -> None:
        self.epoch_starts.append(self.offset)
        voters = [{"VoterId": id} for id in VOTERS]
        fields = {"LeaderId": self.leader(), "Voters": voters, "GrantingVoters": voters}
        self.write([control_record("LeaderChangeMessage", **fields)], CONTROL_BATCH)

    def snapshot(self) -> None:
        header = [
            control_record("SnapshotHeaderRecord", LastContainedLogTimestamp=self.now),
            control_record("KRaftVersionRecord", KRaftVersion=1),
            control_record("VotersRecord", Voters=[voter(id) for id in VOTERS]),
        ]
        records = list(self.state.values())
        parts = [(header, CONTROL_BATCH)]
        parts += [(records[start : start + 1000], 0) for start in range(0, len(records), 1000)]
        parts.append(([control_record("SnapshotFooterRecord")], CONTROL_BATCH))

        batches = []
        offset = 0
        for part, attributes in parts:
            batches.append(self.batch(offset, encode_records(part), len(part), attributes))
            offset += len(part)
        save(self.directory / f"{self.offset:020}-{self.epoch:010}.checkpoint", b"".join(batches))

    def begin_log(self) -> None:
        self.snapshot()
        self.elect()
        self.idle(100)

    def roll(self) -> None:
        save(self.directory / f"{self.segment_start:020}.log", b"".join(self.segment))
        self.segment = []
        self.segment_start = self.offset

    def finish(self) -> None:
        self.idle(100)
        self.snapshot()
        self.idle(1000)
        self.roll()

        epochs = [f"{epoch} {start}\n" for epoch, start in enumerate(self.epoch_starts, 1)][1:]
        save(self.directory / "leader-epoch-checkpoint", f"0\n{len(epochs)}\n" + "".join(epochs))
        save(self.directory / "partition.metadata", f"version: 0\ntopic_id: {id_text(uuid(1))}")
        save(
            self.directory / "quorum-state",
            f'{{"leaderId":{self.leader()},"leaderEpoch":{self.epoch},"votedId":-1,'
            f'"votedDirectoryId":"{id_text(uuid(0))}","data_version":1}}',
        )
        oldest = min(self.directory.glob("*.checkpoint"))
        link(set(self.directory.iterdir()) - {oldest}, self.out / "kept" / METADATA)
        for name in ("one", "kept"):
            identify(self.out / name, VOTERS[0])

    def add_partition_directories(self, broker: int, log_dir: Path) -> None:
        partitions = self.hosted[broker]
        for partition in partitions:
            directory = log_dir / f"{partition.topic}-{partition.index}"
            id = id_text(partition.topic_id)
            save(directory / "partition.metadata", f"version: 0\ntopic_id: {id}")
            save(directory / f"{0:020}.log", b"")
        lines = "".join(f"{it.topic} {it.index} 0\n" for it in partitions)
        for name in ("recovery-point", "replication"):
            save(log_dir / f"{name}-offset-checkpoint", f"0\n{len(partitions)}\n{lines}")
