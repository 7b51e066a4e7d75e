"""Asks one broker for configs. For a topic, no admin client lets us choose the broker."""

import socket
import struct

DESCRIBE_CONFIGS = 32
RESOURCE_TYPES = {"topic": 2, "broker": 4}
SOURCES = {1: "topic", 2: "broker", 3: "cluster-default", 4: "static", 5: "default"}


def encode_string(text):
    return struct.pack(">h", len(text)) + text.encode()


def encode_request(resources):
    """Version 1, for all keys and with their synonyms."""
    request = struct.pack(">hhi", DESCRIBE_CONFIGS, 1, 0) + encode_string("judge")
    request += struct.pack(">i", len(resources))
    for resource in resources:
        kind, name = resource.split(":")
        request += bytes([RESOURCE_TYPES[kind]]) + encode_string(name) + struct.pack(">i", -1)
    request += b"\1"
    return struct.pack(">i", len(request)) + request


def read_number(stream, size):
    return int.from_bytes(stream.read(size), "big", signed=True)


def read_string(stream):
    size = read_number(stream, 2)
    return None if size < 0 else stream.read(size).decode()


def read_configs(stream):
    configs = {}
    for _ in range(read_number(stream, 4)):
        key = read_string(stream)
        value = read_string(stream)
        _is_read_only, source, is_secret = stream.read(3)
        synonyms = [
            (read_string(stream), read_string(stream), SOURCES[read_number(stream, 1)])
            for _ in range(read_number(stream, 4))
        ]
        configs[key] = {
            "value": value,
            "source": SOURCES[source],
            "synonyms": synonyms,
            "isSecret": bool(is_secret),
        }
    return configs


def describe_configs(broker, resources):
    """Returns {"topic:orders": {KEY: {value, source, synonyms, isSecret}}}.

    A synonym is (key, value, source). The resource `broker:` is the cluster's default.
    """
    found = {}
    with socket.create_connection(("localhost", 9100 + broker), 60) as connection:
        connection.sendall(encode_request(resources))
        with connection.makefile("rb") as stream:
            # The size, the correlation ID and the throttle time.
            stream.read(12)
            for _ in range(read_number(stream, 4)):
                _error = read_number(stream, 2)
                _message = read_string(stream)
                kind = "topic" if read_number(stream, 1) == RESOURCE_TYPES["topic"] else "broker"
                name = read_string(stream)
                found[f"{kind}:{name}"] = read_configs(stream)
    return found
