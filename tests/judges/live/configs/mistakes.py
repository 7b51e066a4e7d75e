"""The harmless edits and the mistakes that people make in a server.properties.

A harmless edit returns a true value if it applied. A mistake returns the keys that it changed.
A new edit, weight or random draw gives every seed another meaning, and so does another order.
"""

import re

from judges.live.configs.files import (
    ADVERTISED,
    BOOTSTRAP,
    CONTROLLER_NAMES,
    INTER_BROKER,
    LISTENERS,
    NODE_ID,
    PROTOCOL_MAP,
    ROLES,
    VOTERS,
)

# Settings that people tune, each with a valid value.
TUNED = {
    "num.partitions": "3",
    "default.replication.factor": "1",
    "min.insync.replicas": "1",
    "num.network.threads": "3",
    "num.io.threads": "8",
    "num.replica.fetchers": "2",
    "num.recovery.threads.per.data.dir": "2",
    "socket.send.buffer.bytes": "102400",
    "socket.request.max.bytes": "104857600",
    "message.max.bytes": "10485760",
    "replica.fetch.max.bytes": "10485760",
    "log.retention.hours": "168",
    "log.retention.ms": "86400000",
    "log.retention.bytes": "1073741824",
    "log.segment.bytes": "536870912",
    "log.roll.hours": "24",
    "log.roll.ms": "3600000",
    "log.retention.check.interval.ms": "300000",
    "log.flush.interval.messages": "10000",
    "log.cleanup.policy": "delete",
    "log.cleaner.threads": "2",
    "log.cleaner.min.cleanable.ratio": "0.5",
    "log.cleaner.delete.retention.ms": "86400000",
    "log.message.timestamp.type": "CreateTime",
    "compression.type": "producer",
    "auto.create.topics.enable": "false",
    "delete.topic.enable": "true",
    "unclean.leader.election.enable": "false",
    "offsets.retention.minutes": "10080",
    "transaction.state.log.min.isr": "1",
    "transaction.state.log.replication.factor": "1",
    "group.initial.rebalance.delay.ms": "0",
    "connections.max.idle.ms": "600000",
    "max.connections.per.ip": "1000",
    "replica.lag.time.max.ms": "30000",
    "controller.quorum.election.timeout.ms": "2000",
    "metadata.log.segment.bytes": "104857600",
    "broker.rack": "zone-a",
}
OUT_OF_RANGE = ["0", "-1", "-2", "1", "1000", "5368709120"]
# `{value}` stands for the valid value.
WRONG_TYPE = [
    "",
    "1.5",
    "1GB",
    "7d",
    "yes",
    "1,000",
    "none",
    "{value};",
    '"{value}"',
    "{value} # as agreed",
    "{{{{ value }}}}",
]
# Each value is valid, but not together with the other settings.
CONFLICTS = [
    {"replica.fetch.wait.max.ms": "60000"},
    {"replica.lag.time.max.ms": "100"},
    {"queued.max.request.bytes": "1048576"},
    {"max.connections.per.ip": "0"},
    {"max.connections.per.ip.overrides": "app.example=100"},
    {"connections.max.idle.ms": "100"},
    {"log.cleaner.threads": "8", "log.cleaner.dedupe.buffer.size": "4194304"},
    {"early.start.listeners": "ADMIN"},
    {
        "log.cleaner.min.compaction.lag.ms": "86400000",
        "log.cleaner.max.compaction.lag.ms": "3600000",
    },
    {"group.consumer.session.timeout.ms": "10000"},
    {"group.consumer.heartbeat.interval.ms": "3000"},
    {"group.coordinator.rebalance.protocols": "consumer"},
    {"controller.quorum.auto.join.enable": "true"},
    {"cordoned.log.dirs": "/mnt/old"},
]
ZOOKEEPER_SETTINGS = [
    {"zookeeper.connect": "zk.example:2181"},
    {"broker.id": "0"},
    {"control.plane.listener.name": "CONTROLLER"},
    {"inter.broker.protocol.version": "2.8"},
    {"zookeeper.metadata.migration.enable": "true"},
    {"log.message.format.version": "2.8"},
    {"advertised.host.name": "old.example", "port": "9092"},
    {"authorizer.class.name": "kafka.security.auth.SimpleAclAuthorizer"},
]


# The weight of each function.
HARMLESS_EDITS = {}
MISTAKES = {}


def harmless(function):
    HARMLESS_EDITS[function] = 1
    return function


def mistake(weight=1):
    def register(function):
        MISTAKES[function] = weight
        return function

    return register


def apply_edits(file, weights, count):
    """Applies `count` different edits, and returns the result of each by its name."""
    applied = {}
    while len(applied) < count:
        [edit] = file.rng.choices(list(weights), weights.values())
        if edit.__name__ in applied:
            continue
        if changed := edit(file):
            applied[edit.__name__] = changed
    return applied


def tune(file, templates):
    """Sets one of the tuned settings to one of the templates."""
    key = file.rng.choice(sorted(TUNED))
    template = file.rng.choice(templates)
    return file.set({key: template.format(value=TUNED[key])})


@harmless
def tuned_setting(file):
    return tune(file, ["{value}"])


@harmless
def trailing_space(file):
    return file.append(file.pick(), " ")


@harmless
def other_separator(file):
    file.equals = file.rng.choice([" = ", ": ", " "])
    return True


@harmless
def space_after_commas(file):
    file.comma = ", "
    return True


@harmless
def continuation_lines(file):
    file.comma = ",\\\n    "
    return True


@harmless
def windows_line_endings(file):
    file.newline = "\r\n"
    return True


@harmless
def comments(file):
    file.first_lines = ["# listeners=OLD://0.0.0.0:9092", "! node.id=7", ""]
    return True


@harmless
def overridden_line(file):
    file.first_lines = [f"{file.pick()}=old"]
    return True


@harmless
def shuffled_lines(file):
    settings = list(file.settings.items())
    file.settings = dict(file.rng.sample(settings, len(settings)))
    return True


@harmless
def reversed_roles(file):
    roles = file.settings[ROLES].split(",")
    return file.set({ROLES: ",".join(reversed(roles))})


@harmless
def matching_broker_id(file):
    return file.set({"broker.id": file.settings[NODE_ID]})


@harmless
def unknown_setting(file):
    return file.set({"vendor.metrics.enable": "false"})


@harmless
def unused_protocol(file):
    return file.append(PROTOCOL_MAP, ",SPARE:SSL")


@harmless
def lowercase_protocol(file):
    return file.change_entry(PROTOCOL_MAP, lowercase_after_colon)


def lowercase_after_colon(entry):
    return re.sub(r":\w+", lambda protocol: protocol[0].lower(), entry)


@harmless
def ipv6_listener(file):
    return file.replace_in_entry(LISTENERS, r"^(?!CONTROLLER)(\w+)://(0.0.0.0)?:", r"\1://[::]:")


@harmless
def uppercase_boolean(file):
    return file.set({"auto.create.topics.enable": "FALSE"})


@mistake(weight=4)
def missing_line(file):
    return file.drop(file.pick())


@mistake()
def misspelled_key(file):
    key = file.pick()
    misspelled = file.rng.choice([key[:-1], key.replace(".", "_").upper(), "kafka." + key])
    file.settings[misspelled] = file.settings[key]
    return file.drop(key)


@mistake()
def empty_value(file):
    return file.set({file.pick(): ""})


@mistake()
def quoted_value(file):
    return file.change(file.pick(), lambda value: f'"{value}"')


@mistake()
def comment_after_value(file):
    return file.append(file.pick(), " # changed")


@mistake()
def unexpanded_variable(file):
    def edit(value):
        variable = file.rng.choice(["${ID}", "$ID"])
        return re.sub(r"\d", variable, value, count=1)

    key = file.pick(NODE_ID, ADVERTISED, file.quorum_key)
    return file.change(key, edit)


@mistake()
def trailing_comma(file):
    key = file.pick(LISTENERS, ADVERTISED, PROTOCOL_MAP, CONTROLLER_NAMES, ROLES, file.quorum_key)
    return file.append(key, ",")


@mistake()
def wrong_list_separator(file):
    key = file.pick(LISTENERS, ADVERTISED, PROTOCOL_MAP, ROLES, file.quorum_key)
    return file.change(key, lambda value: value.replace(",", file.rng.choice([";", " "])))


@mistake()
def missing_entry(file):
    key = file.pick(LISTENERS, ADVERTISED, PROTOCOL_MAP, file.quorum_key)
    return file.change_entry(key, lambda _: "")


@mistake()
def duplicate_entry(file):
    key = file.pick(LISTENERS, ADVERTISED, ROLES, file.quorum_key)
    return file.change_entry(key, lambda entry: f"{entry},{entry}")


@mistake(weight=2)
def renamed_listener(file):
    key = file.pick(LISTENERS, ADVERTISED, PROTOCOL_MAP, CONTROLLER_NAMES, INTER_BROKER)
    return file.replace_in_entry(key, r"^\w+", "BROKER", "PLAINTEXT", "SSL", "CONTROLLER")


@mistake()
def lowercase_listener(file):
    key = file.pick(LISTENERS, ADVERTISED, CONTROLLER_NAMES, INTER_BROKER)
    return file.change_entry(key, str.lower)


@mistake()
def unnamed_listener(file):
    key = file.pick(LISTENERS, ADVERTISED)
    return file.replace_in_entry(key, r"^\w+://", "")


@mistake()
def extra_listener(file):
    extras = [",PLAINTEXT://localhost:29092", ",SSL://localhost:9095", ",HOST://localhost:29092"]
    key = file.pick(LISTENERS, ADVERTISED)
    return file.change(key, lambda value: value + file.rng.choice(extras))


@mistake()
def advertised_controller_listener(file):
    listener = "CONTROLLER://ctl-1.example:9093"
    if file.settings.get(ADVERTISED):
        return file.append(ADVERTISED, "," + listener)
    return file.set({ADVERTISED: listener})


@mistake()
def controller_listener_on_broker(file):
    if file.settings.get(ROLES) != "broker":
        return []
    return file.append(LISTENERS, ",CONTROLLER://:9093")


@mistake()
def second_controller_listener(file):
    names = [",SSL", ",INTERNAL", ",PLAINTEXT"]
    return file.change(CONTROLLER_NAMES, lambda value: value + file.rng.choice(names))


@mistake()
def wrong_inter_broker_listener(file):
    choices = [
        {INTER_BROKER: "CONTROLLER"},
        {INTER_BROKER: "PLAINTEXT"},
        {"security.inter.broker.protocol": "SSL"},
    ]
    return file.set(file.rng.choice(choices))


@mistake()
def wrong_protocol(file):
    protocols = [":TLS", ":SASL", ":SASL_PLAINTEXT", ":SASL_SSL", "=PLAINTEXT"]
    return file.replace_in_entry(PROTOCOL_MAP, r":\w+", *protocols)


@mistake()
def wrong_port(file):
    key = file.pick(LISTENERS, ADVERTISED, file.quorum_key)
    return file.replace_in_entry(key, r":\d+", ":9092", ":9093", ":90933", "")


@mistake()
def wrong_host(file):
    key = file.pick(LISTENERS, ADVERTISED, file.quorum_key)
    hosts = ["localhost", "", "http://kafka.example", "<host>"]
    return file.replace_in_entry(key, r"[\w.-]+(?=:\d)", *hosts)


@mistake(weight=2)
def wildcard_address(file):
    key = file.pick(LISTENERS, ADVERTISED, file.quorum_key)
    return file.replace_in_entry(key, r"[\w.-]*(?=:\d)", "0.0.0.0")


@mistake()
def malformed_quorum(file):
    prefixes = ["", r"kafka-\1@", r"\1:", r"\1@CONTROLLER://"]
    if changed := file.replace_in_entry(VOTERS, r"^(\d+)@", *prefixes):
        return changed
    return file.replace_in_entry(BOOTSTRAP, "^", "1@", "CONTROLLER://")


@mistake()
def wrong_voter_id(file):
    return file.replace_in_entry(VOTERS, r"^\d+", "0", "1", "2", "4")


@mistake()
def bootstrap_servers_instead_of_voters(file):
    if VOTERS not in file.settings:
        return []
    dropped = file.drop(VOTERS)
    added = file.set({BOOTSTRAP: "ctl-1.example:9093"})
    return dropped + added


@mistake()
def wrong_roles(file):
    roles = ["broker", "controller", "broker,controller", "Broker,Controller", "combined"]
    return file.set({ROLES: file.rng.choice(roles)})


@mistake()
def wrong_node_id(file):
    return file.set({NODE_ID: file.rng.choice(["0", "2", "7", "-1", "kafka-1"])})


@mistake()
def wrong_sasl_mechanism(file):
    key = file.pick(
        "sasl.enabled.mechanisms",
        "sasl.mechanism.inter.broker.protocol",
        "sasl.mechanism.controller.protocol",
    )
    return file.change(key, lambda old: file.rng.choice([old.lower(), "SCRAM-SHA-256", "GSSAPI"]))


@mistake()
def malformed_jaas_config(file):
    key = next((key for key in file.settings if key.endswith("jaas.config")), None)
    omitted = file.rng.choice([";", " required"])
    return file.replace_in_entry(key, omitted, "")


@mistake()
def misspelled_class(file):
    return file.replace_in_entry("authorizer.class.name", r"metadata\.", "", "server.")


@mistake(weight=3)
def out_of_range(file):
    return tune(file, OUT_OF_RANGE)


@mistake(weight=2)
def wrong_type(file):
    return tune(file, WRONG_TYPE)


@mistake(weight=2)
def conflicting_settings(file):
    return file.set(file.rng.choice(CONFLICTS))


@mistake(weight=2)
def leftover_zookeeper_settings(file):
    return file.set(file.rng.choice(ZOOKEEPER_SETTINGS))
