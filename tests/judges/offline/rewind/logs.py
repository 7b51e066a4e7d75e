"""Reads a metadata log without kraftlens."""

import base64
import collections
import functools
import json
import struct

from judges.support.project import PROJECT
from judges.support.snapshots import NUMBER_FORMATS, SCHEMAS, has_version

METADATA = "__cluster_metadata-0"
HEADER_SIZE = 61
METADATA_SCHEMAS = json.loads((PROJECT / "src/record/schema/metadata.json").read_text())
# By whether it is a control record, and by its type.
DECODED = {(False, it["apiKey"]): it for it in METADATA_SCHEMAS}
DECODED[True, SCHEMAS["VotersRecord"]["apiKey"]] = SCHEMAS["VotersRecord"]
# The records of a batch that has only a NoOpRecord.
IDLE = bytes.fromhex("1400000001080114000000")

Batch = collections.namedtuple("Batch", "first last bytes")
Record = collections.namedtuple("Record", "offset type data")
has = functools.cache(has_version)


def default_value(field):
    kind = field["type"]
    default = field.get("default")
    if default == "null":
        return None
    if kind.startswith("[]"):
        return []
    if kind == "bool":
        return default == "true"
    if kind in NUMBER_FORMATS:
        return int(default or 0)
    return default or ""


class Reader:
    def __init__(self, data):
        self.data = data
        self.at = 0

    def take(self, size):
        self.at += size
        return self.data[self.at - size : self.at]

    def varint(self):
        byte = self.take(1)[0]
        return byte if byte < 128 else byte - 128 + (self.varint() << 7)

    def sized(self):
        """A record, or its key or value."""
        return Reader(self.take(self.varint() >> 1))

    def value(self, kind, field, version):
        if kind in NUMBER_FORMATS:
            form = NUMBER_FORMATS[kind]
            return struct.unpack(form, self.take(struct.calcsize(form)))[0]
        if kind == "uuid":
            return base64.urlsafe_b64encode(self.take(16)).decode().rstrip("=")
        if kind[0].isupper():
            return self.fields(field, version)
        if (size := self.varint() - 1) < 0:
            return None
        if kind.startswith("[]"):
            return [self.value(kind[2:], field, version) for _ in range(size)]
        return self.take(size).decode() if kind == "string" else self.take(size)

    def fields(self, schema, version):
        found = {it["name"]: default_value(it) for it in schema["fields"]}
        tagged = {}
        for it in schema["fields"]:
            if has(it.get("taggedVersions"), version):
                tagged[it["tag"]] = it
            elif has(it["versions"], version):
                found[it["name"]] = self.value(it["type"], it, version)
        for _ in range(self.varint()):
            it = tagged.get(self.varint())
            content = Reader(self.take(self.varint()))
            if it:
                found[it["name"]] = content.value(it["type"], it, version)
        return found


def offset(file):
    return int(file.name[:20])


def segments(log):
    return sorted(log.glob("*.log"))


def snapshots(log):
    """Except the one that formatting wrote."""
    return [it for it in sorted(log.glob("*.checkpoint")) if offset(it)]


def batches(files):
    for data in (it.read_bytes() for it in files):
        at = 0
        while at + HEADER_SIZE <= len(data):
            first, size, delta = struct.unpack_from(">qi11xi", data, at)
            if at + 12 + size <= len(data):
                yield Batch(first, first + delta, data[at : at + 12 + size])
            at += 12 + size


def decode(batch):
    content = Reader(batch.bytes[HEADER_SIZE:])
    is_control = bool(batch.bytes[22] & 0x20)
    while content.at < len(content.data):
        record = content.sized()
        record.take(1)  # attributes
        record.varint()  # time
        record.varint()  # offset
        key = record.sized()
        value = record.sized()
        if is_control:
            kind = key.data[3]
            version = 0
        else:
            _ = value.varint()
            kind = value.varint()
            version = value.varint()
        if schema := DECODED.get((is_control, kind)):
            yield Record(batch.last, schema["name"][:-6], value.fields(schema, version))


def ordered(batch):
    """Kafka 3.3 writes the configs of a new topic before its TopicRecord."""
    found = [] if batch.bytes[HEADER_SIZE:] == IDLE else list(decode(batch))
    is_creation = {it.type for it in found} == {"Config", "Topic", "Partition"}
    return sorted(found, key=lambda it: is_creation and it.type == "Config")


def records(files):
    """The records that count, each with the last offset of its batch or of its transaction."""
    found = []
    begin = 0
    is_open = False  # the files may begin inside a transaction
    for it in (it for batch in batches(files) for it in ordered(batch)):
        if it.type == "BeginTransaction":
            begin = len(found)
            is_open = True
        elif it.type == "EndTransaction":
            found[begin:] = [x._replace(offset=it.offset) for x in found[begin:]]
            is_open = False
        elif it.type == "AbortTransaction":
            found[begin:] = []
            is_open = False
        else:
            found.append(it)
    return found[:begin] if is_open else found
