"""A few of Kafka's requests. A client library would retry them, and choose the broker itself."""

import collections
import socket
import struct
import time

from judges.support.snapshots import crc32c

PRODUCE = 0
METADATA = 3
CREATE_TOPICS = 19
DELETE_TOPICS = 20
INCREMENTAL_ALTER_CONFIGS = 44
ALTER_PARTITION_REASSIGNMENTS = 45
DESCRIBE_QUORUM = 55

TIMED_OUT = 7
NOT_ENOUGH_REPLICAS = 19

NO_TAGS = b"\0"
TIMEOUT_MS = 15000


def broker_port(node):
    return 9100 + node


def controller_port(node):
    return 9300 + node


def i8(number):
    return struct.pack(">b", number)


def i16(number):
    return struct.pack(">h", number)


def i32(number):
    return struct.pack(">i", number)


def i64(number):
    return struct.pack(">q", number)


def string(text):
    return i16(-1) if text is None else i16(len(text)) + text.encode()


def array(items):
    items = list(items)
    return i32(len(items)) + b"".join(items)


def compact_string(text):
    return i8(len(text) + 1) + text.encode()


def compact_array(items):
    items = list(items)
    return i8(len(items) + 1) + b"".join(items)


class Response:
    """Sends a request, and reads the fields of its response in order."""

    def __init__(self, port, api, version, body, is_flexible=False):
        header = i16(api) + i16(version) + i32(0) + string("judge")
        request = header + (NO_TAGS if is_flexible else b"") + body
        with socket.create_connection(("127.0.0.1", port), 20) as connection:
            connection.sendall(i32(len(request)) + request)
            with connection.makefile("rb") as stream:
                self.data = stream.read(int.from_bytes(stream.read(4), "big"))
        if not self.data:
            raise ConnectionError(f"no answer on port {port}")
        self.position = 5 if is_flexible else 4

    def take(self, size):
        self.position += size
        return self.data[self.position - size : self.position]

    def number(self, size):
        return int.from_bytes(self.take(size), "big", signed=True)

    def string(self):
        size = self.number(2)
        return None if size < 0 else self.take(size).decode()

    def each(self):
        return range(self.number(4))

    def ids(self):
        return [self.number(4) for _ in self.each()]


def metadata(broker):
    """Returns the unfenced brokers, and all partitions by name."""
    response = Response(broker_port(broker), METADATA, 5, i32(-1) + i8(0))
    response.take(4)  # throttle time

    brokers = []
    for _ in response.each():
        brokers.append(response.number(4))
        response.string()  # host
        response.take(4)  # port
        response.string()  # rack
    response.string()  # cluster ID
    response.take(4)  # controller

    partitions = {}
    for _ in response.each():
        response.take(2)  # error
        topic = response.string()
        response.take(1)  # whether it is internal
        for _ in response.each():
            response.take(2)  # error
            index = response.number(4)
            partitions[f"{topic}-{index}"] = {
                "leader": response.number(4),
                "replicas": response.ids(),
                "isr": response.ids(),
                "offlineReplicas": response.ids(),
            }
    return sorted(brokers), partitions


def create_topics(broker, topics):
    """`topics` is {name: (replicas of each partition, configs)}."""
    encoded = []
    for name, (assignment, configs) in topics.items():
        partitions = array(i32(n) + array(map(i32, ids)) for n, ids in enumerate(assignment))
        settings = array(string(key) + string(value) for key, value in configs.items())
        encoded.append(string(name) + i32(-1) + i16(-1) + partitions + settings)

    body = array(encoded) + i32(TIMEOUT_MS) + i8(0)
    response = Response(broker_port(broker), CREATE_TOPICS, 4, body)
    response.take(4)  # throttle time
    for _ in response.each():
        name = response.string()
        error = response.number(2)
        message = response.string()
        if error:
            raise RuntimeError(f"{name}: {error} {message}")


def delete_topics(broker, names):
    if names:
        Response(broker_port(broker), DELETE_TOPICS, 3, array(map(string, names)) + i32(TIMEOUT_MS))


def set_broker_configs(broker, resource, configs):
    """The resource "" is the cluster-wide default. The value None deletes a config."""
    changes = array(
        string(key) + i8(value is None) + string(value) for key, value in configs.items()
    )
    body = array([i8(4) + string(str(resource)) + changes]) + i8(0)
    response = Response(broker_port(broker), INCREMENTAL_ALTER_CONFIGS, 0, body)
    response.take(8)  # throttle time, and the number of results
    if error := response.number(2):
        raise RuntimeError(f"{configs}: {error} {response.string()}")


def reassign(broker, name, replicas):
    topic, index = name.rsplit("-", 1)
    partition = i32(int(index)) + compact_array(map(i32, replicas)) + NO_TAGS
    topics = compact_array([compact_string(topic) + compact_array([partition]) + NO_TAGS])
    body = i32(TIMEOUT_MS) + topics + NO_TAGS
    Response(broker_port(broker), ALTER_PARTITION_REASSIGNMENTS, 0, body, is_flexible=True)


def metadata_high_watermark(controller):
    """Returns -1 unless the controller is the leader."""
    topic = compact_string("__cluster_metadata")
    body = compact_array([topic + compact_array([i32(0) + NO_TAGS]) + NO_TAGS]) + NO_TAGS
    try:
        response = Response(controller_port(controller), DESCRIBE_QUORUM, 0, body, is_flexible=True)
    except OSError:
        return -1

    response.take(2 + 1 + len(topic) + 1 + 4)  # up to the partition's error
    error = response.number(2)
    response.take(8)  # leader and epoch
    return -1 if error else response.number(8)


def record_batch():
    """One message of 1,000 bytes, so that a follower gets one with each fetch."""

    def two_byte_varint(number):
        return bytes([number * 2 & 0x7F | 0x80, number * 2 >> 7])

    record = b"\0\0\0\1" + two_byte_varint(1000) + b"x" * 1000 + b"\0"
    now = i64(int(time.time() * 1000))
    no_producer = i64(-1) + i16(-1) + i32(-1)
    records = i32(1) + two_byte_varint(len(record)) + record
    checked = i16(0) + i32(0) + now + now + no_producer + records
    batch = i32(-1) + i8(2) + struct.pack(">I", crc32c(checked)) + checked
    return i64(0) + i32(len(batch)) + batch


def produce(broker, names, acks):
    """Writes a message to each partition. Returns {name: (error code, offset)}."""
    batch = record_batch()
    by_topic = collections.defaultdict(list)
    for name in names:
        topic, index = name.rsplit("-", 1)
        by_topic[topic].append(i32(int(index)) + i32(len(batch)) + batch)

    topics = array(string(topic) + array(partitions) for topic, partitions in by_topic.items())
    body = string(None) + i16(acks) + i32(2500) + topics
    response = Response(broker_port(broker), PRODUCE, 7, body)

    results = {}
    for _ in response.each():
        topic = response.string()
        for _ in response.each():
            index = response.number(4)
            error = response.number(2)
            results[f"{topic}-{index}"] = error, response.number(8)
            response.take(16)  # append time, and log start offset
    return results
