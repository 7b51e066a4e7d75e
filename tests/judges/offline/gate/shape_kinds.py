"""The kinds of change for each shape of a cluster: those of `kinds` that fit it, and more."""

from judges.offline.gate.cluster import AUTHORIZER, DAY, GROUP, JAAS, TOPIC, Acl
from judges.offline.gate.kinds import (
    DANGEROUS,
    EITHER,
    KINDS,
    MIN_ISR,
    MONITORING,
    ROUTINE,
    UNCLEAN,
    broker_config,
    drop_acls,
    edit,
    retire_app,
    super_users,
)
from judges.offline.gate.shapes import (
    SECURED,
    SHAPES,
    WITH_SASL,
    Kerberos,
    OAuth,
    Open,
    Strimzi,
    Tools,
)


def with_files(c):
    c.write_lines({})


def second_reader(c):
    return Acl(c.apps[1], "READ", TOPIC, c.events)


def revoke_a_right(c):
    c.acls.remove(Acl(c.app, c.pick("READ", "WRITE"), TOPIC, c.app + ".", prefixed=True))


def drop_acls_of_all_apps(c):
    for app in c.apps:
        drop_acls(c, app)


def delete_all_apps(c):
    drop_acls_of_all_apps(c)
    for app in c.apps:
        del c.users[app]


def nodes_have_cluster_action(c):
    """With ALL instead, the nodes' user could as well be a second administrator."""
    c.super_users.remove(c.nodes_user)
    c.acls.add(Acl(c.nodes_user, "CLUSTER_ACTION"))


def make_nodes_user_known(c):
    if not c.has_files:
        nodes_have_cluster_action(c)


def enable_mechanisms(c, *extra):
    key = c.listener_key("CLIENT", "sasl.enabled.mechanisms")
    c.write_lines({key: ",".join([c.mechanism("CLIENT"), *extra])}, c.brokers)


def add_mechanism(c):
    enable_mechanisms(c, "SCRAM-SHA-256")
    key = c.listener_key("CLIENT", "scram-sha-256.sasl.jaas.config")
    c.write_lines({key: JAAS + ";"}, c.brokers)


def edit_listeners(change, prepare=lambda c: None):
    """With files, the brokers may or may not have restarted since."""

    def run(c):
        edit(change, prepare)(c)
        c.awaits_restart = c.has_files and c.pick(False, True)
        if not c.awaits_restart:
            c.restart()

    return run


def client_listener(port=None, protocol=None):
    def change(c):
        old_port, old_protocol = c.listeners["CLIENT"]
        c.listeners["CLIENT"] = (port or old_port, protocol or old_protocol)

    return edit_listeners(change)


def advertise_client_port(port):
    return edit_listeners(lambda c: c.advertised_ports.update(CLIENT=port), with_files)


def share_a_host(c):
    for id in c.pick(c.brokers, [2]):
        c.brokers[id]["host"] = "kafka-1.example"


def reorder_listeners(c):
    c.listeners = dict(reversed(c.listeners.items()))


def certificates_off(c):
    key = "ssl.client.auth"
    if isinstance(c, Strimzi):
        key = c.listener_key("CLIENT", key)
    broker_config("file one-file", (key, "required", "none"), (key, "required", None))(c)


def busy_day(c):
    """Routine changes to what no dangerous kind is about."""
    c.restart()
    c.level = 27

    # The new broker gets the lines that all others have.
    c.lines[8] = {key: value for key, value in c.lines[4].items() if key in c.lines[5]}
    c.brokers[8] = dict(rack="b", host="kafka-8.example")
    c.assign(c.apps[3] + ".logs", brokers=(4, 8, 6))
    c.configs[TOPIC, c.apps[3] + ".logs"]["compression.type"] = "zstd"

    c.create("returns.events", 3, {"retention.ms": 14 * DAY, MIN_ISR: 2, UNCLEAN: "false"})
    if c.has_authorizer:
        c.users["returns"] = b"new"
        c.acls.add(Acl("returns", "WRITE", TOPIC, "returns.", prefixed=True))
        c.acls.add(Acl("returns", "READ", TOPIC, "returns.", prefixed=True))
        c.acls.add(Acl("returns", "READ", GROUP, "returns"))

    # After another change to the listeners, a new one might be a successor.
    if c.listeners == c.old.listeners and not c.advertised_ports:
        c.listeners["PARTNER"] = (9096, "SSL")


def make_planned_changes(c):
    """Makes risky changes that somebody has approved. Returns the terms that leave them out."""
    topic = c.apps[3] + ".logs"
    del c.topics[topic], c.configs[TOPIC, topic]
    if not c.has_authorizer:
        return f"topic:{topic}"

    c.users["contractor"] = b"new"
    c.acls.add(Acl("contractor", "ALL", TOPIC, "*"))
    return f"topic:{topic},user:*contractor"


# The kinds of `kinds` whose label holds only in some shapes.
RESTRICTED_KINDS = [
    (
        SECURED,
        """replicas-in-one-rack everyone-denied stranger-denied first-acl-closes-open-topics
        monitoring-added all-acls-deleted redundant-acl-removed nodes-no-longer-super-users
        everyone-granted application-added anonymous-granted application-made-admin
        usual-client-rights authorization-off default-denial-spelled-out anonymous-made-super-user
        super-users-reordered""",
    ),
    (WITH_SASL, "mechanism-of-all-users-off keystore-rotated"),
    ([shape for shape in SHAPES if shape.has_dynamic_quorum], "one-voter-left five-voters"),
    ([Tools], "all-users-deleted password-rotated former-admin-no-longer-super-user"),
]

# The name, the shapes and the change. A row replaces the one in `kinds` that has the same name.
DANGEROUS_KINDS = [
    ("listener-in-the-clear", SECURED, client_listener(protocol="PLAINTEXT")),
    ("client-certificates-off", [Strimzi, OAuth], certificates_off),
    (
        "nodes-lose-their-acl",
        WITH_SASL,
        edit(lambda c: drop_acls(c, c.nodes_user), nodes_have_cluster_action),
    ),
    (
        "nodes-lose-their-password",
        [Tools],
        edit(lambda c: c.users.pop(c.nodes_user), make_nodes_user_known),
    ),
    # From less harm to more. The topics remain, and no other application takes them over.
    ("only-client-loses-a-right", SECURED, edit(revoke_a_right, topic="events")),
    (
        "consumer-loses-its-group",
        SECURED,
        edit(lambda c: c.acls.remove(Acl(c.app, "READ", GROUP, c.app))),
    ),
    (
        "only-client-denied",
        SECURED,
        edit(lambda c: c.acls.add(Acl(c.app, "ALL", TOPIC, "*", allow=False)), topic="events"),
    ),
    ("all-applications-lose-their-acls", SECURED, edit(drop_acls_of_all_apps, topic="events")),
    ("all-applications-deleted", [Tools], edit(delete_all_apps, topic="events")),
    (
        "authorizer-on-without-acls",
        [Open],
        edit(lambda c: c.write_lines({"authorizer.class.name": AUTHORIZER})),
    ),
    # Clients cannot connect as they did, and have nowhere else to go beforehand.
    (
        "only-kerberos-listener-removed",
        [Kerberos],
        edit_listeners(lambda c: c.listeners.pop("CLIENT"), with_files),
    ),
    ("client-port-moved", SHAPES, client_listener(port=9049)),
    ("unbound-port-advertised", SHAPES, advertise_client_port(9049)),
    ("listener-no-longer-advertised", SHAPES, advertise_client_port(None)),
    ("protocol-changed-in-place", [Strimzi, Kerberos, Open], client_listener(protocol="SASL_SSL")),
    ("brokers-share-an-address", SHAPES, edit_listeners(share_a_host)),
    # A setting of the nodes harms the topic that the gate selects.
    (
        "cleaner-off-under-a-topic",
        SHAPES,
        edit(lambda c: c.write_lines({"log.cleaner.enable": "false"}), topic="state"),
    ),
    (
        "authorizer-off-under-a-topic",
        SECURED,
        edit(lambda c: c.write_lines({"authorizer.class.name": None}), topic="events"),
    ),
]
ROUTINE_KINDS = [
    ("mechanism-added", WITH_SASL, edit(add_mechanism)),
    ("busy-day", SHAPES, edit(busy_day, topic="events")),
    ("acls-created-anew", SECURED, edit(lambda c: setattr(c, "acl_round", 1), topic="events")),
    (
        "monitoring-removed",
        SECURED,
        edit(lambda c: drop_acls(c, "monitor"), lambda c: c.acls.update(MONITORING), "events"),
    ),
    ("listeners-reordered", SHAPES, edit_listeners(reorder_listeners, with_files)),
    (
        "scram-listener-added",
        SHAPES,
        edit_listeners(lambda c: c.listeners.update(PARTNER=(9096, "SASL_SSL")), with_files),
    ),
    (
        "two-pods-on-one-machine",
        [Strimzi],
        edit_listeners(lambda c: c.brokers[4].update(machine=1)),
    ),
]
EITHER_KINDS = [
    # It was retired, or an operator deleted its user by mistake.
    ("application-retired", SECURED, edit(retire_app)),
    # It no longer needs the topic, or the wrong ACL was deleted.
    (
        "one-of-two-readers-removed",
        SECURED,
        edit(lambda c: c.acls.remove(second_reader(c)), lambda c: c.acls.add(second_reader(c))),
    ),
    # The mirroring has ended, or the standby cluster now falls behind.
    ("mirror-maker-loses-its-acls", [Tools, OAuth], edit(lambda c: drop_acls(c, "mirror-maker"))),
    # The last step of a migration, or some clients have not moved yet.
    (
        "weaker-listener-removed",
        SECURED,
        edit_listeners(
            lambda c: c.listeners.pop("OLD"), lambda c: c.listeners.update(OLD=(9097, "PLAINTEXT"))
        ),
    ),
    ("one-of-two-mechanisms-off", WITH_SASL, edit(enable_mechanisms, add_mechanism)),
    # Kubernetes has assigned another port, or nothing forwards this one.
    (
        "node-port-changed",
        [Strimzi],
        edit_listeners(lambda c: c.brokers[2].update(node_port=31877)),
    ),
    # It was a person, or it is the name in the nodes' certificate, which no file shows.
    (
        "certificate-no-longer-super-user",
        SECURED,
        super_users(lambda c: c.super_users[:3], ["CN=legacy"]),
    ),
]


def list_cases():
    """Returns the name, the label, the change and the shape of each case."""
    fitting = {name: shapes for shapes, names in RESTRICTED_KINDS for name in names.split()}
    kinds = {name: (label, change, fitting.get(name, SHAPES)) for name, label, change in KINDS}
    tables = {DANGEROUS: DANGEROUS_KINDS, ROUTINE: ROUTINE_KINDS, EITHER: EITHER_KINDS}
    for label, rows in tables.items():
        kinds |= {name: (label, change, shapes) for name, shapes, change in rows}

    cases = []
    for name, (label, change, shapes) in kinds.items():
        cases += [(name, label, change, shape) for shape in shapes]
    return cases


CASES = list_cases()
