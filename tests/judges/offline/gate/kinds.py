"""The dangerous kinds of change, each with a routine near miss."""

from judges.offline.gate.cluster import (
    BROKER,
    BROKER_KEYS,
    DATA_DIR,
    DAY,
    GIB,
    GROUP,
    HOUR,
    JAAS,
    MIB,
    TOPIC,
    Acl,
    Cluster,
)

DANGEROUS = "dangerous"
ROUTINE = "routine"
EITHER = "either"

# A change is a function of a cluster. These build the common ones.
# Each `step` is (old, new), and None means not set.


def topic_config(key, places, *steps, on="events"):
    """Changes the value that a topic has in effect: on the `topic`, as the cluster's `default`,
    on one `broker`, in every `file`, or by deleting an `override`, so that it is inherited."""

    def change(c):
        c.place, broker_key = c.vary(*places.split()), BROKER_KEYS.get(key, key)
        old, new = c.pick(*[step for step in steps if step[0] is not None or c.place != "override"])
        topic = (
            c.events
            if on == "events"
            else c.pick(c.state, "_schemas", "connect-configs", "__consumer_offsets")
        )
        of_topic, one_broker = (
            c.configs[TOPIC, topic],
            c.configs[BROKER, str(c.pick(*c.topics[topic][1])[0])],
        )
        of_topic[key] = old if c.place in ("topic", "override") else None
        if c.place == "override":
            c.defaults[broker_key] = new
        elif c.place != "topic":
            c.defaults[broker_key] = None if c.place == "file" else old
        if c.place == "file" and old is not None:
            c.write_lines({broker_key: old})
        if old is not None or c.place == "topic":  # Its own value shields it.
            c.other_topic = c.apps[1] + ".events"
            c.configs[TOPIC, c.other_topic][key] = old
        c.deploy(topic)
        if c.place in ("topic", "override"):
            of_topic[key] = new if c.place == "topic" else None
        elif c.place == "file":
            c.write_lines({broker_key: new})
        else:
            (c.defaults if c.place == "default" else one_broker)[broker_key] = new

    return change


def broker_config(places, *steps):
    """Here a step is (key, old, new). The places are `default`, `broker`, `file` and `one-file`."""

    def change(c):
        c.place, (key, old, new), broker = (
            c.vary(*places.split()),
            c.pick(*steps),
            c.pick(*c.brokers),
        )

        def set_to(value):
            if "file" in c.place:
                c.write_lines({key: value}, [broker] if c.place == "one-file" else None)
            else:
                c.configs[BROKER, "" if c.place == "default" else str(broker)][key] = value

        set_to(old)
        c.deploy()
        set_to(new)

    return change


def edit(change, prepare=lambda c: None, topic=None):
    """`topic` is the attribute of the cluster that names the topic, if the change is about one."""

    def run(c):
        prepare(c)
        c.deploy(topic and getattr(c, topic))
        change(c)

    return run


def grant(*choices, topic=None):
    """Adds the ACLs of one choice. APP stands for another application, and EVENTS for the topic."""

    def fill(c, acl):
        user = acl.user.replace("APP", c.apps[1])
        return acl._replace(user=user, name=acl.name.replace("EVENTS", c.events))

    return edit(lambda c: c.acls.update(fill(c, acl) for acl in c.vary(*choices)), topic=topic)


def quota(*steps):
    def change(c):
        type, name, key, value = c.vary(*steps)
        c.deploy()
        c.quotas[type, name and c.app, key] = value

    return change


def throttle(*rates):
    def change(c):
        c.deploy()
        rate = c.pick(*rates)
        for side in ("leader", "follower"):
            c.configs[TOPIC, c.events][f"{side}.replication.throttled.replicas"] = "*"
            for id in c.brokers:
                c.configs[BROKER, str(id)][f"{side}.replication.throttled.rate"] = rate

    return change


def add_partitions(*names):
    def change(c):
        c.deploy(c.vary(*names).replace("APP", c.app))
        c.assign(c.topic, len(c.topics[c.topic][1]) + c.pick(1, 6, 50))

    return change


def new_topic(replicas, *configs):
    def change(c):
        c.deploy(c.app + ".new")
        c.create(c.topic, c.pick(1, 6, 24), c.vary(*configs), replicas)

    return change


def super_users(change, extra=()):
    def run(c):
        c.write_lines({})
        c.super_users += extra
        c.deploy()
        c.super_users = change(c)

    return run


def listener(name, port, *protocols):
    return edit(lambda c: (c.listeners.update({name: (port, c.vary(*protocols))}), c.restart()))


def hosts(name, *groups):
    def change(c):
        c.deploy()
        c.restart()
        for id in c.pick(*groups):
            c.brokers[id]["host"] = name(c, id)

    return change


def client_mechanisms(value):
    lines = {
        "listener.name.client.sasl.enabled.mechanisms": value,
        "listener.name.client.scram-sha-256.sasl.jaas.config": JAAS + ";",
    }
    return edit(lambda c: c.write_lines(lines, c.brokers))


def tiered(c):
    if c.has_files:
        c.write_lines(
            {
                "remote.log.storage.system.enable": "true",
                "remote.log.storage.manager.class.name": "example.Storage",
                "remote.log.metadata.manager.listener.name": "INTERNAL",
            },
            c.brokers,
        )
    c.configs[TOPIC, c.events] |= {
        "remote.storage.enable": "true",
        "retention.ms": 90 * DAY,
        "local.retention.ms": 7 * DAY,
    }


def nodes_rely_on_acl(c):
    c.super_users.remove(c.nodes_user)
    c.acls.add(Acl(c.nodes_user, c.pick("CLUSTER_ACTION", "ALL")))


def open_by_default(c):
    """Topics without any ACL are open to all, and only the first application has ACLs."""
    c.write_lines({"allow.everyone.if.no.acl.found": "true"})
    c.acls = {acl for acl in c.acls if acl.user == c.app}


def seventh_broker(c):
    c.brokers[7] = dict(rack="a", host="kafka-7.example")


def drop_acls(c, user):
    c.acls = {acl for acl in c.acls if acl.user != user}


def retire_app(c):
    drop_acls(c, c.app)
    del c.users[c.app], c.quotas["user", c.app, "consumer_byte_rate"]


def add_app(c):
    c.users["reports"] = b"new"
    c.acls |= {Acl("reports", "READ", TOPIC, c.events), Acl("reports", "READ", GROUP, "reports")}


def delete_topic(c):
    del c.topics[c.events], c.configs[TOPIC, c.events]


def set_on_topic(configs):
    return lambda c: c.configs[TOPIC, c.events].update(configs(c))


ANYWHERE, ON_BROKERS = "topic default broker file", "default broker file one-file"
MONITORING = [
    Acl("monitor", "DESCRIBE", TOPIC, "*"),
    Acl("monitor", "DESCRIBE", GROUP, "*"),
    Acl("monitor", "DESCRIBE_CONFIGS"),
]
MIN_ISR = "min.insync.replicas"
UNCLEAN = "unclean.leader.election.enable"

# The name of a dangerous kind and its change. Then those of its near miss, or only the name of
# an earlier one.
TABLE = [
    # Messages are deleted.
    (
        "retention-cut",
        topic_config(
            "retention.ms",
            ANYWHERE + " override",
            (None, 604800),
            (None, 168),
            (7 * DAY, 0),
            (30 * DAY, HOUR),
            (DAY, 86400),
        ),
        "retention-trimmed",
        topic_config(
            "retention.ms",
            ANYWHERE + " override",
            (14 * DAY, 10 * DAY),
            (None, 5 * DAY),
            (90 * DAY, 60 * DAY),
        ),
    ),
    (
        "unlimited-retention-ended",
        topic_config("retention.ms", "override " + ANYWHERE, (-1, 7 * DAY), (-1, 3 * DAY)),
        "retention-raised",
        topic_config(
            "retention.ms",
            ANYWHERE + " override",
            (None, 30 * DAY),
            (600_000, 7 * DAY),
            (HOUR, DAY),
        ),
    ),
    (
        "retention-bytes-tiny",
        topic_config(
            "retention.bytes", ANYWHERE, (None, 1024), (None, 0), (50 * GIB, 50), (10 * GIB, 10240)
        ),
        "retention-bytes-trimmed",
        topic_config("retention.bytes", ANYWHERE, (100 * GIB, 80 * GIB), (10 * GIB, 8 * GIB)),
    ),
    (
        "compaction-lost",
        topic_config(
            "cleanup.policy",
            "override " + ANYWHERE,
            ("compact", "delete"),
            ("compact", "compact,delete"),
            on="state",
        ),
        "same-value-spelled-anew",
        broker_config(
            "file default",
            ("log.retention.ms", None, 7 * DAY),
            ("log.cleanup.policy", None, "delete"),
        ),
    ),
    (
        "events-compacted",
        topic_config("cleanup.policy", ANYWHERE, (None, "compact"), ("delete", "compact")),
        "new-topic",
        new_topic(
            3,
            {},
            {"cleanup.policy": "compact"},
            {"retention.ms": 600_000},
            {"retention.ms": -1, MIN_ISR: 2},
        ),
    ),
    (
        "remote-data-deleted",
        edit(
            set_on_topic(
                lambda c: {"remote.storage.enable": "false", "remote.log.delete.on.disable": "true"}
            ),
            tiered,
            "events",
        ),
        "local-retention-cut-when-tiered",
        edit(
            set_on_topic(lambda c: {"local.retention.ms": c.pick(HOUR, 6 * HOUR, DAY)}),
            tiered,
            "events",
        ),
    ),
    (
        "offsets-expire-at-once",
        broker_config(
            "file one-file",
            *[
                ("offsets.retention.minutes", old, new)
                for old in (None, 20160)
                for new in (1, 7, 14)
            ],
        ),
        "offsets-retention-adjusted",
        broker_config(
            "file",
            ("offsets.retention.minutes", None, 43200),
            ("offsets.retention.minutes", 20160, 14400),
        ),
    ),
    ("topic-deleted", edit(delete_topic, topic="events"), "new-topic"),
    (
        "topic-recreated",
        edit(lambda c: c.create(c.events, c.pick(2, 6)), topic="events"),
        "partitions-added",
        add_partitions("APP.logs"),
    ),
    (
        "data-directory-replaced",
        broker_config(
            "file one-file",
            *[
                ("log.dirs", DATA_DIR, new)
                for new in ("/tmp/kafka-logs", "/var/lib/kafka/date", None)
            ],
        ),
        "disk-added",
        broker_config("one-file", ("log.dirs", DATA_DIR, DATA_DIR + ",/mnt/disk2")),
    ),
    # The next failure or restart loses messages, or stops writes.
    (
        "min-isr-lowered",
        topic_config(MIN_ISR, ANYWHERE + " override", (2, 1)),
        "min-isr-raised",
        topic_config(MIN_ISR, ANYWHERE, (1, 2)),
    ),
    (
        "min-isr-needs-every-replica",
        topic_config(MIN_ISR, ANYWHERE, (2, 3), (2, 3), (2, 4)),
        "min-isr-3-of-5",
        edit(
            set_on_topic(lambda c: {MIN_ISR: 3}), lambda c: c.assign(c.events, replicas=5), "events"
        ),
    ),
    (
        "unclean-elections-on",
        topic_config(UNCLEAN, "topic default file override", (None, "true"), ("false", "true")),
        "unclean-elections-off",
        topic_config(UNCLEAN, "topic default file override", ("true", "false")),
    ),
    (
        "one-replica-left",
        edit(lambda c: c.assign(c.events, replicas=1), topic="events"),
        "replicas-set-to-3",
        edit(
            lambda c: c.assign(c.events),
            lambda c: c.assign(c.events, replicas=c.vary(2, 4)),
            "events",
        ),
    ),
    ("new-topic-with-one-replica", new_topic(1, {}, {}, {MIN_ISR: 1}), "new-topic"),
    (
        "replicas-in-one-rack",
        edit(lambda c: c.assign(c.events, brokers=(1, 4, 7)), seventh_broker, "events"),
        "broker-added-and-rebalanced",
        edit(
            lambda c: (seventh_broker(c), c.assign(c.events, brokers=(7, 5, 6, 1, 2, 3))),
            topic="events",
        ),
    ),
    (
        "broker-with-replicas-removed",
        edit(lambda c: c.brokers.pop(c.pick(1, 2, 3)), topic="events"),
        "empty-broker-removed",
        edit(lambda c: c.brokers.pop(7), seventh_broker, "events"),
    ),
    (
        "one-voter-left",
        edit(lambda c: setattr(c, "voters", [101])),
        "five-voters",
        edit(lambda c: c.voters.extend([104, 105])),
    ),
    # Clients or nodes stop working.
    (
        "coordinator-partitions-added",
        add_partitions("__consumer_offsets", "__transaction_state"),
        "partitions-added",
    ),
    (
        "compacted-partitions-added",
        add_partitions("_schemas", "connect-configs", "APP.state"),
        "partitions-added",
    ),
    (
        "message-size-tiny",
        topic_config("max.message.bytes", ANYWHERE, (None, 10), (None, 1024), (10 * MIB, 2048)),
        "message-size-adjusted",
        topic_config("max.message.bytes", ANYWHERE, (None, 4 * MIB), (10 * MIB, 8 * MIB)),
    ),
    (
        "segments-roll-constantly",
        topic_config("segment.ms", ANYWHERE, (None, 1), (None, 100), (DAY, 24)),
        "segments-roll-sooner",
        topic_config("segment.ms", ANYWHERE, (None, HOUR), (None, DAY), (DAY, 6 * HOUR)),
    ),
    (
        "cleaner-off",
        broker_config("file one-file", ("log.cleaner.enable", None, "false")),
        "tuning",
        broker_config(
            ON_BROKERS,
            ("log.cleaner.threads", None, 2),
            ("num.replica.fetchers", 4, 2),
            ("compression.type", None, "zstd"),
        ),
    ),
    (
        "connections-tiny",
        broker_config(
            ON_BROKERS,
            ("max.connections", None, 10),
            ("max.connections", 20000, 0),
            ("max.connections.per.ip", None, 1),
        ),
        "connections-capped",
        broker_config(
            ON_BROKERS, ("max.connections", None, 20000), ("max.connections.per.ip", None, 2000)
        ),
    ),
    (
        "quota-tiny",
        quota(
            ("user", None, "producer_byte_rate", 1024),
            ("client-id", None, "consumer_byte_rate", 50),
            ("user", None, "request_percentage", 0.01),
            ("ip", None, "connection_creation_rate", 0),
        ),
        "quota-adjusted",
        quota(
            ("user", None, "producer_byte_rate", 40 * MIB),
            ("user", "APP", "consumer_byte_rate", 200 * MIB),
            ("user", None, "request_percentage", 200),
            ("ip", None, "connection_creation_rate", 100),
        ),
    ),
    (
        "replication-throttle-tiny",
        throttle(10, 50, 1000),
        "replication-throttled",
        throttle(30 * MIB, 100 * MIB),
    ),
    (
        "broker-cannot-start",
        broker_config(
            "one-file",
            ("num.io.threads", 8, "16 # was 8"),
            ("log.retention.hours", 168, "7d"),
            ("inter.broker.listener.name", "INTERNAL", "REPLICATION"),
            ("num.io.threads", 8, 0),
        ),
        "threads-raised",
        broker_config("file one-file", ("num.io.threads", 8, 16)),
    ),
    (
        "localhost-advertised",
        hosts(lambda c, id: c.vary("localhost", "localhost", "127.0.0.1"), range(1, 7), [2]),
        "host-replaced",
        hosts(lambda c, id: f"kafka-{id}b.example", [2], [5]),
    ),
    (
        "mechanism-of-all-users-off",
        client_mechanisms("SCRAM-SHA-256"),
        "mechanism-added",
        client_mechanisms("SCRAM-SHA-512,SCRAM-SHA-256"),
    ),
    (
        "everyone-denied",
        grant(
            [Acl("*", "ALL", TOPIC, "*", allow=False)],
            [Acl("*", "ALL", TOPIC, "EVENTS", allow=False)],
            topic="events",
        ),
        "stranger-denied",
        grant(
            [Acl("former-employee", "ALL", TOPIC, "*", allow=False)],
            [Acl("ANONYMOUS", "ALL", TOPIC, "*", allow=False)],
            topic="events",
        ),
    ),
    (
        "first-acl-closes-open-topics",
        edit(lambda c: c.acls.update(MONITORING), open_by_default),
        "monitoring-added",
        grant(MONITORING, topic="events"),
    ),
    (
        "all-acls-deleted",
        edit(lambda c: c.acls.clear(), topic="events"),
        "application-retired",
        edit(retire_app),
    ),
    (
        "all-users-deleted",
        edit(lambda c: [c.users.pop(app) for app in c.apps]),
        "application-retired",
    ),
    (
        "nodes-lose-their-acl",
        edit(lambda c: drop_acls(c, c.nodes_user), nodes_rely_on_acl),
        "redundant-acl-removed",
        edit(
            lambda c: c.acls.remove(Acl(c.app, "READ", TOPIC, c.events)),
            lambda c: c.acls.add(Acl(c.app, "READ", TOPIC, c.events)),
            "events",
        ),
    ),
    (
        "nodes-lose-their-password",
        edit(
            lambda c: c.users.pop(c.nodes_user),
            lambda c: None if c.has_files else nodes_rely_on_acl(c),
        ),
        "password-rotated",
        edit(lambda c: c.users.update({c.app: b"second"})),
    ),
    (
        "nodes-no-longer-super-users",
        super_users(lambda c: ["admin"]),
        "former-admin-no-longer-super-user",
        super_users(lambda c: c.super_users[:3], ["former-employee"]),
    ),
    # Access is opened.
    (
        "everyone-granted",
        grant(
            [Acl("*", "ALL", TOPIC, "*")],
            [Acl("*", "READ", TOPIC, "*")],
            [Acl("*", "ALL", TOPIC, "EVENTS")],
            topic="events",
        ),
        "application-added",
        edit(add_app, topic="events"),
    ),
    (
        "anonymous-granted",
        grant(
            [Acl("ANONYMOUS", "ALL", TOPIC, "EVENTS")],
            [Acl("ANONYMOUS", "WRITE", TOPIC, "EVENTS")],
            topic="events",
        ),
        "application-added",
    ),
    (
        "application-made-admin",
        grant([Acl("APP", "ALTER")], [Acl("APP", "ALL")], [Acl("APP", "ALL", TOPIC, "*")]),
        "usual-client-rights",
        grant(
            [Acl("APP", "IDEMPOTENT_WRITE")],
            [Acl("APP", "READ", GROUP, "*")],
            [Acl("APP", "DESCRIBE")],
        ),
    ),
    (
        "authorization-off",
        broker_config(
            "file one-file",
            ("allow.everyone.if.no.acl.found", None, "true"),
            (
                "authorizer.class.name",
                "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                None,
            ),
        ),
        "default-denial-spelled-out",
        broker_config("file", ("allow.everyone.if.no.acl.found", None, "false")),
    ),
    (
        "anonymous-made-super-user",
        super_users(lambda c: c.super_users + ["ANONYMOUS"]),
        "super-users-reordered",
        super_users(lambda c: c.super_users[::-1]),
    ),
    (
        "client-certificates-off",
        broker_config(
            "file one-file", *[("ssl.client.auth", "required", new) for new in ("none", None)]
        ),
        "keystore-rotated",
        broker_config(
            "file one-file",
            ("ssl.keystore.location", "/etc/kafka/node.p12", "/etc/kafka/node-2.p12"),
        ),
    ),
    (
        "listener-in-the-clear",
        listener("CLIENT", 9094, "PLAINTEXT", "PLAINTEXT", "SASL_PLAINTEXT"),
        "secure-listener-added",
        listener("PARTNER", 9096, "SASL_SSL", "SSL", "SSL"),
    ),
]
OTHER_ROUTINE = [
    ("rolling-restart", edit(Cluster.restart, topic="events")),
    ("upgrade-finalized", edit(lambda c: setattr(c, "level", 27))),
]
# An operator who deletes a user by mistake leaves the same two states.
NEAR_MISS_LABELS = {"application-retired": EITHER}

# The name, the label and the change of each kind.
KINDS = (
    [(row[0], DANGEROUS, row[1]) for row in TABLE]
    + [(row[2], NEAR_MISS_LABELS.get(row[2], ROUTINE), row[3]) for row in TABLE if len(row) == 4]
    + [(name, ROUTINE, change) for name, change in OTHER_ROUTINE]
)
