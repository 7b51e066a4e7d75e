"""Valid server.properties files, and the operations that edit them."""

import re

ROLES = "process.roles"
NODE_ID = "node.id"
LISTENERS = "listeners"
ADVERTISED = "advertised.listeners"
CONTROLLER_NAMES = "controller.listener.names"
PROTOCOL_MAP = "listener.security.protocol.map"
INTER_BROKER = "inter.broker.listener.name"
VOTERS = "controller.quorum.voters"
BOOTSTRAP = "controller.quorum.bootstrap.servers"

PLAIN_LOGIN = (
    "org.apache.kafka.common.security.plain.PlainLoginModule required "
    'username="kafka" password="example" user_kafka="example";'
)
SCRAM_LOGIN = (
    "org.apache.kafka.common.security.scram.ScramLoginModule required "
    'username="kafka" password="example";'
)
TLS = {
    "ssl.keystore.location": "/etc/kafka/node.p12",
    "ssl.keystore.password": "example",
    "ssl.truststore.location": "/etc/kafka/ca.p12",
}
ACLS = {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:kafka;User:admin",
}

# `File` adds the quorum and log.dirs.
VALID_FILES = {
    "single": {
        ROLES: "broker,controller",
        NODE_ID: "1",
        LISTENERS: "PLAINTEXT://:9092,CONTROLLER://:9093",
        ADVERTISED: "PLAINTEXT://broker-1.example:9092",
        CONTROLLER_NAMES: "CONTROLLER",
        "offsets.topic.replication.factor": "1",
    },
    "combined": {
        ROLES: "broker,controller",
        NODE_ID: "1",
        LISTENERS: (
            "INTERNAL://0.0.0.0:9092,CONTROLLER://ctl-1.example:9093,EXTERNAL://0.0.0.0:9094"
        ),
        ADVERTISED: "INTERNAL://broker-1.example:9092,EXTERNAL://public-1.example:9094",
        CONTROLLER_NAMES: "CONTROLLER",
        INTER_BROKER: "INTERNAL",
        PROTOCOL_MAP: "INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT,EXTERNAL:PLAINTEXT",
    },
    "combined-sasl": {
        ROLES: "broker,controller",
        NODE_ID: "1",
        LISTENERS: "SASL_PLAINTEXT://:9092,CONTROLLER://ctl-1.example:9093",
        ADVERTISED: "SASL_PLAINTEXT://broker-1.example:9092",
        CONTROLLER_NAMES: "CONTROLLER",
        "security.inter.broker.protocol": "SASL_PLAINTEXT",
        PROTOCOL_MAP: "SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
        "sasl.enabled.mechanisms": "PLAIN",
        "sasl.mechanism.inter.broker.protocol": "PLAIN",
        "sasl.mechanism.controller.protocol": "PLAIN",
        "listener.name.sasl_plaintext.plain.sasl.jaas.config": PLAIN_LOGIN,
        "listener.name.controller.plain.sasl.jaas.config": PLAIN_LOGIN,
        **ACLS,
    },
    "broker": {
        ROLES: "broker",
        NODE_ID: "4",
        LISTENERS: "PLAINTEXT://broker-4.example:9092",
        CONTROLLER_NAMES: "CONTROLLER",
        PROTOCOL_MAP: "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
    },
    "broker-sasl-ssl": {
        ROLES: "broker",
        NODE_ID: "4",
        LISTENERS: "INTERNAL://:9092,EXTERNAL://:9094",
        CONTROLLER_NAMES: "CONTROLLER",
        INTER_BROKER: "INTERNAL",
        ADVERTISED: "INTERNAL://broker-4.example:9092,EXTERNAL://public-4.example:9094",
        PROTOCOL_MAP: "INTERNAL:SASL_SSL,EXTERNAL:SSL,CONTROLLER:SSL",
        "sasl.enabled.mechanisms": "SCRAM-SHA-512",
        "sasl.mechanism.inter.broker.protocol": "SCRAM-SHA-512",
        "listener.name.internal.scram-sha-512.sasl.jaas.config": SCRAM_LOGIN,
        "listener.name.external.ssl.client.auth": "required",
        **TLS,
        **ACLS,
    },
    "controller": {
        ROLES: "controller",
        NODE_ID: "1",
        LISTENERS: "CONTROLLER://ctl-1.example:9093",
        CONTROLLER_NAMES: "CONTROLLER",
    },
    "controller-ssl": {
        ROLES: "controller",
        NODE_ID: "1",
        LISTENERS: "CONTROLLER://:9093",
        CONTROLLER_NAMES: "CONTROLLER",
        PROTOCOL_MAP: "CONTROLLER:SSL",
        "ssl.client.auth": "required",
        **TLS,
    },
}


class File:
    """The settings of a file, and its layout.

    Each method that edits it returns the keys that it changed, which may be none.
    """

    def __init__(self, name, is_dynamic, rng):
        self.rng = rng
        voters = [1] if name == "single" else [1, 2, 3]
        if is_dynamic:
            self.quorum_key = BOOTSTRAP
            quorum = [f"ctl-{voter}.example:9093" for voter in voters]
        else:
            self.quorum_key = VOTERS
            quorum = [f"{voter}@ctl-{voter}.example:9093" for voter in voters]

        self.settings = dict(VALID_FILES[name])
        self.settings[self.quorum_key] = ",".join(quorum)
        self.settings["log.dirs"] = "/var/lib/kafka/data"

        self.first_lines = []
        self.equals = "="
        self.comma = ","
        self.newline = "\n"

    def text(self):
        lines = list(self.first_lines)
        for key, value in self.settings.items():
            if key in (LISTENERS, ADVERTISED, PROTOCOL_MAP, ROLES, self.quorum_key):
                value = value.replace(",", self.comma)
            lines.append(key + self.equals + value)
        text = "\n".join(lines) + "\n"
        return text.replace("\n", self.newline)

    def pick(self, *keys):
        """Returns one of these keys that the file has, or None. Without keys, any may be picked."""
        present = [key for key in keys or self.settings if key in self.settings]
        return self.rng.choice(present or [None])

    def set(self, changes):
        changed = [key for key, value in changes.items() if self.settings.get(key) != value]
        self.settings.update(changes)
        return changed

    def drop(self, key):
        if key not in self.settings:
            return []
        del self.settings[key]
        return [key]

    def change(self, key, edit):
        """Replaces a value with `edit(value)`, if the file has the key."""
        if key not in self.settings:
            return []
        return self.set({key: edit(self.settings[key])})

    def append(self, key, suffix):
        return self.change(key, lambda value: value + suffix)

    def change_entry(self, key, edit):
        """Replaces a random entry of a list with `edit(entry)`, and removes empty entries."""
        entries = self.settings.get(key, "").split(",")
        index = self.rng.randrange(len(entries))
        entries[index] = edit(entries[index])
        value = ",".join(entry for entry in entries if entry)
        return self.change(key, lambda _: value)

    def replace_in_entry(self, key, pattern, *replacements):
        """Replaces the first match in a random entry of a list with one of the replacements."""

        def edit(entry):
            return re.sub(pattern, self.rng.choice(replacements), entry, count=1)

        return self.change_entry(key, edit)
