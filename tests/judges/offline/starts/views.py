"""Writes the files that a user might have of a story."""

import base64
import json
import struct
from collections import namedtuple

from judges.offline.starts.cluster import (
    IDLE,
    IDLE_MS,
    START_MS,
    TOPIC_CONFIG,
    TOPIC_ID,
    UNCLEAN_KEY,
    VOTERS,
    Batch,
)
from judges.support import snapshots

VIEWS = ["whole", "kept", "snapshot", "joined", "disks", "no-configs"]
VIEWS_WITH_DISKS = ["disks", "no-configs"]
CLUSTER_ID = 2**40

# Where the log ends after some batches, and the time and the epoch of the last one.
End = namedtuple("End", "offset position time epoch")


def uuid_text(number):
    return base64.urlsafe_b64encode(snapshots.uuid(number)).decode().rstrip("=")


def write_files(folder, files):
    for name, content in files.items():
        path = folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content if isinstance(content, bytes) else content.encode())


def without_setting(record):
    """An idle record takes the place of the topic's config, so that the offsets stay the same."""
    is_of_topic = record.fields.get("ResourceType") == TOPIC_CONFIG
    return IDLE if is_of_topic and record.fields["Name"] == UNCLEAN_KEY else record


def server_properties(id, cluster):
    voters = ",".join(f"{voter}@ctl-{voter}.example:9093" for voter in VOTERS)
    settings = {
        "node.id": id,
        "process.roles": "controller",
        "listeners": f"CONTROLLER://ctl-{id}.example:9093",
        "controller.listener.names": "CONTROLLER",
        "controller.quorum.voters": voters,
        "log.dirs": f"/srv/kafka/node-{id}",
    }
    if id in cluster.voter_settings.in_file:
        settings[UNCLEAN_KEY] = "true"
    if id not in VOTERS:
        settings["process.roles"] = "broker"
        settings["listeners"] = f"PLAINTEXT://broker-{id}.example:9092"
        settings["offsets.topic.replication.factor"] = 1
        if cluster.has_edited_retention:
            settings["log.retention.ms"] = 720
    return "".join(f"{key}={value}\n" for key, value in settings.items())


def config_options(root):
    """Any controller can become the active one, so all their files come with a part of the nodes."""
    return [f"--server-properties={root}/configs/{id}.properties" for id in VOTERS]


class MetadataLog:
    """`ends[n]` is the end after n batches of the story. The last one is three seconds later."""

    def __init__(self, cluster, hides_setting):
        self.bytes = bytearray()
        self.offset = 0
        self.time = START_MS
        self.epoch_starts = []

        self.elect()
        self.ends = [self.end()]

        idle = IDLE.encode()
        for batch in [*cluster.batches, Batch(cluster.idle, [IDLE]), Batch(6, [IDLE])]:
            for _ in range(batch.idle_before):
                self.append([idle])
            if batch.outage_ms:
                self.time += batch.outage_ms
                self.elect()
            records = map(without_setting, batch.records) if hides_setting else batch.records
            self.append([record.encode() for record in records])
            self.ends.append(self.end())

    def elect(self):
        voters = [{"VoterId": id} for id in VOTERS]
        election = snapshots.control_record(
            "LeaderChangeMessage", LeaderId=VOTERS[0], Voters=voters, GrantingVoters=voters
        )
        self.epoch_starts.append(self.offset)
        self.append([election], snapshots.CONTROL_BATCH)

    def append(self, records, attributes=0):
        epoch = len(self.epoch_starts)
        self.bytes += snapshots.batch(self.offset, self.time, records, attributes, epoch)
        self.offset += len(records)
        self.time += IDLE_MS

    def end(self):
        return End(self.offset, len(self.bytes), self.time - IDLE_MS, len(self.epoch_starts))


class Writer:
    def __init__(self, cluster, root, hides_setting=False):
        self.root = root
        self.log = MetadataLog(cluster.recorded(), hides_setting)
        self.snapshot_at, self.snapshot_records = cluster.late_snapshot
        self.is_shut_down = "shutdown" in cluster.story
        self.cluster = cluster
        self.producer_id = 0 if cluster.setup.producer == "idempotent" else None

    def write_controller(self, view, id, first=0, last=-2):
        """The log has the batches after `first` up to `last`, which are indexes of its ends."""
        self.write_node(view, id, 1000 + id, first, last, self.is_shut_down)

    def write_broker(self, view, id, broker):
        is_closed = broker.has_stopped_unrecorded or (not broker.is_up and broker.stopped_cleanly)
        last = broker.metadata_end or -2
        folder = self.write_node(view, id, broker.directory, 0, last, is_closed)
        write_files(folder, broker_files(broker, is_closed, self.producer_id))

    def write_node(self, view, id, directory, first, last, is_closed):
        folder = self.root / view / f"node-{id}"
        identity = [
            "version=1",
            f"node.id={id}",
            f"cluster.id={uuid_text(CLUSTER_ID)}",
            f"directory.id={uuid_text(directory)}",
        ]
        write_files(folder, {"meta.properties": "\n".join(identity) + "\n"})
        if view == "disks":
            write_files(folder, {"server.properties": server_properties(id, self.cluster)})
        if not is_closed:
            write_files(folder, {".lock": ""})
        self.write_metadata(folder / "__cluster_metadata-0", first, last, is_closed)
        return folder

    def write_metadata(self, folder, first, last, is_closed):
        start = self.log.ends[first] if first else End(0, 0, 0, 0)
        end = self.log.ends[last]
        snapshot = self.log.ends[self.snapshot_at]
        quorum_state = {
            "clusterId": "",
            "leaderId": VOTERS[0],
            "leaderEpoch": end.epoch,
            "votedId": -1,
            "appliedOffset": 0,
            "currentVoters": [{"voterId": id} for id in VOTERS],
            "data_version": 0,
        }
        starts = [snapshot.offset if first else 0, *self.log.epoch_starts[1 : end.epoch]]
        files = {
            f"{start.offset:020}.log": bytes(self.log.bytes[start.position : end.position]),
            "quorum-state": json.dumps(quorum_state),
            "leader-epoch-checkpoint": epoch_checkpoint(dict(enumerate(starts, 1))),
        }
        if is_closed:
            # The state of the producers at the end of the log.
            no_producers = struct.pack(">hIi", 1, snapshots.crc32c(bytes(4)), 0)
            files[f"{end.offset:020}.snapshot"] = no_producers
        write_files(folder, files)

        if first:
            records = [record.encode() for record in self.snapshot_records]
            snapshots.write_snapshot(folder, snapshot.offset, snapshot.time, None, records)


def epoch_checkpoint(starts):
    return f"0\n{len(starts)}\n" + "".join(f"{epoch} {start}\n" for epoch, start in starts.items())


def broker_files(broker, is_closed, producer_id):
    recovery_point = max(broker.high_watermark, len(broker.messages)) if is_closed else 0
    files = {
        "replication-offset-checkpoint": f"0\n1\norders 0 {broker.high_watermark}\n",
        "recovery-point-offset-checkpoint": f"0\n1\norders 0 {recovery_point}\n",
        "log-start-offset-checkpoint": "0\n0\n",
    }
    if is_closed:
        files[".kafka_cleanshutdown"] = json.dumps({"version": 0, "brokerEpoch": broker.epoch})
    if not broker.has_folder:
        return files

    segment = b""
    epochs = {}
    for offset, (number, epoch, _, time) in enumerate(broker.messages):
        records = [(None, b"message %d" % number)]
        segment += snapshots.batch(offset, time, records, 0, epoch, producer_id)
        epochs.setdefault(epoch, offset)
    # A leader lists its epoch before it has a message.
    if broker.led_from:
        epoch, offset = broker.led_from
        if offset == len(broker.messages) and epoch > max(epochs, default=-1):
            epochs[epoch] = offset
    files[f"orders-0/{0:020}.log"] = segment
    files["orders-0/leader-epoch-checkpoint"] = epoch_checkpoint(epochs)
    files["orders-0/partition.metadata"] = f"version: 0\ntopic_id: {uuid_text(TOPIC_ID)}"
    return files


def write_views(cluster, root):
    """Writes each view into a folder of its name, with a folder for each node."""
    writer = Writer(cluster, root)
    writer.write_controller("kept", VOTERS[0], first=cluster.story_start)
    writer.write_controller("snapshot", VOTERS[0], first=writer.snapshot_at)
    writer.write_controller("joined", VOTERS[0])
    writer.write_controller("joined", VOTERS[1], first=writer.snapshot_at, last=-1)
    for id in VOTERS:
        writer.write_controller("whole", id)
        write_files(root / "configs", {f"{id}.properties": server_properties(id, cluster)})
    write_disks(writer, "disks", cluster)
    write_disks(Writer(cluster, root, hides_setting=True), "no-configs", cluster)


def write_disks(writer, view, cluster):
    for id in VOTERS:
        writer.write_controller(view, id)
    for id, broker in cluster.recorded().brokers.items():
        writer.write_broker(view, id, broker)
