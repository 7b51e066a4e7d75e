"""Makes real Kafka fail. Each scenario yields the ID of the expected message, and the output."""

import json

from judges.live.messages.programs import ROOT, Node, launch

OTHER_ID = "kWFjDzksQ8Ww1lUMWb1n0A"
METADATA = "__cluster_metadata-0"
SEGMENT = "00000000000000000000.log"
AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
CREATE = "topics --create --topic"
ALTER_USER = "configs --alter --user billing"


def dynamic_node(**settings):
    """A combined node that uses a dynamic quorum."""
    node = Node(controller_quorum_voters=None, **settings)
    return node.set(controller_quorum_bootstrap_servers=node.quorum)


def produce(node, topic, count=20, size=100, settings=""):
    return node.admin(
        f"produce --topic {topic} --num-records {count} --record-size {size} --throughput -1 "
        f"--command-property request.timeout.ms=5000 delivery.timeout.ms=6000 {settings}"
    )


def reassign(node, topic, replicas):
    file = ROOT / "reassignment.json"
    partition = {"topic": topic, "partition": 0, "replicas": replicas}
    file.write_text(json.dumps({"version": 1, "partitions": [partition]}))
    return node.admin(f"reassign --execute --reassignment-json-file {file}")


def invalid_settings():
    sasl = "CONTROLLER:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT"
    tls = "CONTROLLER:SSL,PLAINTEXT:PLAINTEXT"
    missing_keystore = dict(ssl_keystore_location="/mnt/node.jks", ssl_keystore_password="x")
    mistakes = [
        ("invalid-setting", dict(num_io_threads=0)),
        ("invalid-setting", dict(log_retention_hours="7d")),
        ("missing-roles", dict(process_roles=None)),
        ("missing-setting", dict(node_id=None)),
        ("two-node-ids", dict(broker_id=2)),
        ("no-quorum-setting", dict(controller_quorum_voters=None)),
        ("malformed-voters", dict(controller_quorum_voters="localhost:9093")),
        ("role-against-voters", dict(node_id=2)),
        ("role-against-voters", dict(process_roles="broker")),
        ("controller-listener", dict(listeners="PLAINTEXT://localhost:9000")),
        ("controller-listener", dict(process_roles="controller")),
        ("advertised-listener", dict(advertised_listeners="PLAINTEXT://0.0.0.0:9000")),
        ("listener-protocol", dict(listeners="INNER://:9000,CONTROLLER://:9001")),
        ("malformed-listeners", dict(listeners="PLAINTEXT://:9000,CONTROLLER://:9000")),
        ("malformed-listeners", dict(listeners="localhost")),
        ("missing-class", dict(authorizer_class_name="kafka.security.authorizer.AclAuthorizer")),
        ("missing-jaas", dict(listener_security_protocol_map=sasl)),
        ("bad-keystore", dict(listener_security_protocol_map=tls, **missing_keystore)),
        ("foreign-address", dict(listeners="PLAINTEXT://:9000,CONTROLLER://192.0.2.1:9001")),
        ("node-id-differs", dict(node_id=2, controller_quorum_voters="2@localhost:9001")),
    ]
    for expected, mistake in mistakes:
        node = Node().format()
        node.set(**mistake)
        yield expected, node.try_start()


def formatting_errors():
    yield "no-readable-identity", Node().try_start()
    yield "already-formatted", Node().format().format().output
    yield "stored-cluster-id", Node().format().format("-g", OTHER_ID).output
    yield "format-needs-quorum", dynamic_node().format().output
    yield "format-with-static-voters", Node().format("--standalone").output
    yield "unknown-release", Node().format("--release-version 9.9").output


def settings():
    """Mistakes in server.properties, and in the options of kafka-storage."""
    yield from invalid_settings()
    yield from formatting_errors()


def disks():
    """Faults in the log directories of a single node."""
    healthy = Node().format().start()
    healthy.admin("topics --create --topic orders")
    produce(healthy, "orders")
    yield "port-in-use", Node(listeners=healthy.settings["listeners"]).format().try_start()
    yield "healthy", healthy.program.stop()

    yield from damaged_files(healthy)
    yield from second_log_directory(healthy)
    yield from faults_while_running(healthy)


def damaged_files(healthy):
    crash = "rm .kafka_cleanshutdown recovery-point-offset-checkpoint"
    flip = "printf XXXX | dd bs=1 seek=70 conv=notrunc status=none of="
    damages = [
        ("unexpected-directory", "mkdir lost+found"),
        ("permission-denied", "rm -f .lock; chmod 555 ."),
        ("permission-denied", f"chmod 444 orders-0/{SEGMENT}"),
        ("file-not-readable", f"chmod 0 {METADATA}/{SEGMENT}"),
        ("read-only-disk", "mount --bind -o ro $PWD $PWD"),
        ("malformed-side-file", "echo x > replication-offset-checkpoint"),
        ("malformed-side-file", "echo x > orders-0/leader-epoch-checkpoint"),
        ("malformed-side-file", "echo x > orders-0/partition.metadata"),
        ("bad-quorum-state", f": > {METADATA}/quorum-state"),
        ("file-name-without-offset", "touch orders-0/server.log"),
        ("no-topic-id", "rm orders-0/partition.metadata"),
        ("stray-topic", f"rm -r {METADATA}"),
        ("corrupt-data-segment", f"{crash}; {flip}orders-0/{SEGMENT}"),
        ("corrupt-metadata-segment", f"{flip}{METADATA}/{SEGMENT}"),
        ("metadata-tail-truncated", f"truncate -s -5 {METADATA}/{SEGMENT}"),
        ("quorum-state-behind", f"sed -i 's/Epoch\":[0-9]*/Epoch\":0/' {METADATA}/quorum-state"),
    ]
    for expected, damage in damages:
        node = healthy.copy()
        node.shell(damage)
        yield expected, node.try_start()


def second_log_directory(healthy):
    identity = "grep -v directory.id meta.properties > ../more/meta.properties"
    damages = [
        ("not-formatted", "true"),
        ("duplicate-directory-id", "cp meta.properties ../more"),
        ("duplicate-partition", f"{identity}; cp -r orders-0 ../more"),
    ]
    for expected, damage in damages:
        node = healthy.copy()
        node.shell(f"mkdir ../more; {damage}")
        node.set(log_dirs=f"{node.data},{node.home}/more")
        yield expected, node.try_start()


def faults_while_running(healthy):
    # On a copy, because the second process writes to the metadata log before it notices the lock.
    node = healthy.copy().start()
    yield "directory-locked", Node(log_dirs=node.data).try_start()
    node.shell("mv $PWD ../moved")
    yield "file-vanished", node.program.wait()

    node = Node()
    node.shell("mount -t tmpfs -o size=1m none $PWD")
    node.format().start()
    node.admin("topics --create --topic events")
    produce(node, "events", count=20, size=100_000)
    yield "disk-full", node.program.wait()


def requests():
    """Requests that a healthy node rejects."""
    node = dynamic_node().format("--standalone").start()
    node.admin("topics --create --topic shop.orders --partitions 2")
    yield from rejected_topic_requests(node)
    yield from rejected_config_requests(node)
    yield from rejected_cluster_requests(node)
    yield from other_rejected_requests(node)
    node.program.stop()

    yield from requests_to_restricted_node()


def rejected_topic_requests(node):
    commands = [
        ("too-few-brokers", f"{CREATE} a --replication-factor 3"),
        ("topic-exists", f"{CREATE} shop.orders"),
        ("topic-name-collides", f"{CREATE} shop_orders"),
        ("invalid-topic-name", f"{CREATE} a/b"),
        ("assignment-to-unknown-broker", f"{CREATE} a --replica-assignment 7"),
        ("request-too-large", f"{CREATE} a --partitions 2000000"),
        ("tiered-storage-off", f"{CREATE} a --config remote.storage.enable=true"),
        ("fewer-partitions", "topics --alter --topic shop.orders --partitions 1"),
        ("no-such-topic", "topics --delete --topic absent"),
    ]
    for expected, command in commands:
        yield expected, node.admin(command)


def rejected_config_requests(node):
    topic = "configs --alter --topic shop.orders"
    broker = "configs --alter --broker 1 --add-config"
    large = ROOT / "large.properties"
    replicas = ",".join(f"{partition}:1" for partition in range(9000))
    large.write_text(f"leader.replication.throttled.replicas={replicas}")
    commands = [
        ("unknown-topic-config", f"{topic} --add-config message.format.version=2.8"),
        ("invalid-config-request", f"{topic} --add-config retention.ms=week"),
        ("config-too-large", f"{topic} --add-config-file {large}"),
        ("config-not-dynamic", f"{broker} auto.create.topics.enable=false"),
        ("thread-count-step", f"{broker} num.io.threads=64"),
        ("min-isr-with-elr", f"{broker} min.insync.replicas=2"),
        ("scram-iterations", f"{ALTER_USER} --add-config SCRAM-SHA-256=[iterations=1,password=x]"),
        ("no-such-credential", f"{ALTER_USER} --delete-config SCRAM-SHA-256"),
    ]
    for expected, command in commands:
        yield expected, node.admin(command)


def rejected_cluster_requests(node):
    commands = [
        ("no-authorizer", "acls --list"),
        ("downgrade-refused", "features downgrade --feature metadata.version=21"),
        ("downgrade-refused", "features downgrade --unsafe --feature metadata.version=21"),
        ("kraft-downgrade", "features downgrade --feature kraft.version=0"),
        ("wrong-direction", "features upgrade --feature metadata.version=21"),
        ("active-controller-too-old", "features upgrade --feature group.version=9"),
        ("broker-not-registered", "cluster unregister --id 7"),
        ("controller-not-registered", "cluster unregister-controller --id 7"),
        ("unregister-active", "cluster unregister-controller --id 1"),
        ("voter-not-found", f"quorum remove-controller -i 7 -d {OTHER_ID}"),
        ("duplicate-voter", f"quorum --command-config {node.file} add-controller"),
    ]
    for expected, command in commands:
        yield expected, node.admin(command)


def other_rejected_requests(node):
    yield "assignment-to-unknown-broker", reassign(node, "shop.orders", [7])
    yield "message-too-large", produce(node, "shop.orders", 1, 2 << 20, "max.request.size=4000000")

    describe = launch(f"features --bootstrap-controller {node.address} describe")
    yield "wrong-endpoint", describe.wait()

    absent = dynamic_node(node_id=5).format("--no-initial-controllers")
    add_controller = f"quorum --command-config {absent.file} add-controller"
    yield "new-voter-unreachable", node.admin(add_controller)


def requests_to_restricted_node():
    """The node has an old metadata.version and an authorizer, and does not delete topics."""
    node = Node(
        delete_topic_enable="false",
        authorizer_class_name=AUTHORIZER,
        allow_everyone_if_no_acl_found="true",
    )
    node.format("--release-version 3.4").start()
    node.admin(f"{CREATE} orders")
    commands = [
        ("deletion-disabled", "topics --delete --topic orders"),
        ("level-too-low", f"{ALTER_USER} --add-config SCRAM-SHA-256=[password=x]"),
        ("level-too-low", "cluster unregister-controller --id 7"),
        ("feature-dependency", "features upgrade --feature eligible.leader.replicas.version=1"),
        ("static-quorum", f"quorum remove-controller -i 7 -d {OTHER_ID}"),
    ]
    for expected, command in commands:
        yield expected, node.admin(command)

    node.admin("acls --add --deny-principal User:* --topic orders")
    yield "not-authorized", produce(node, "orders", 1)
    node.program.stop()


def cluster():
    """Failures between nodes."""
    first = Node().format().start()
    second = Node(2, first).format().start()
    first.admin(f"{CREATE} pair --replica-assignment 2:1 --config min.insync.replicas=2")
    first.admin(f"{CREATE} lone --replica-assignment 2")

    yield from failed_registrations(first, second)
    second.program.stop()
    yield from requests_with_broker_down(first)
    first.program.stop()

    yield from failed_logins()
    yield from wrong_voter_key()


def failed_registrations(first, second):
    impatient = dict(initial_broker_registration_timeout_ms=8000)
    gave_up = "unable to register with the controller quorum"
    yield "duplicate-registration", Node(2, first, **impatient).format().try_start(gave_up)

    stranger = Node(3, first, **impatient).format(cluster_id=OTHER_ID)
    yield "inconsistent-cluster-id", stranger.try_start(gave_up)

    clone = Node(4, first, **impatient)
    clone.shell(f"sed s/node.id=2/node.id=4/ {second.data}/meta.properties > meta.properties")
    yield "invalid-registration", clone.try_start(gave_up)

    addresses = [
        ("unknown-host", "gone.invalid:9093"),
        ("no-quorum-leader", "localhost:1"),
    ]
    for expected, address in addresses:
        node = Node(5, first, controller_quorum_voters=f"1@{address}", **impatient)
        yield expected, node.format().try_start(gave_up)

    tls = Node(6, first, listener_security_protocol_map="CONTROLLER:SSL,PLAINTEXT:PLAINTEXT")
    yield "closed-during-authentication", tls.format().try_start("terminated during auth")


def requests_with_broker_down(first):
    yield "not-enough-replicas", produce(first, "pair", 1, settings="retry.backoff.ms=1000")
    yield "brokers-fenced", first.admin("topics --create --topic b --replica-assignment 2")
    elect = "election --partition 0 --election-type"
    yield "preferred-leader-unavailable", first.admin(f"{elect} preferred --topic pair")
    yield "no-eligible-leader", first.admin(f"{elect} unclean --topic lone")
    yield "client-timeout", produce(first, "lone", 1)
    reassign(first, "lone", [1])
    yield "reassignment-running", reassign(first, "lone", [1])


def failed_logins():
    node = Node(authorizer_class_name=AUTHORIZER).format()
    yield "node-not-authorized", node.try_start("CLUSTER_AUTHORIZATION_FAILED")

    login = "org.apache.kafka.common.security.plain.PlainLoginModule required"
    node = Node(
        listener_security_protocol_map="CONTROLLER:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT",
        sasl_enabled_mechanisms="PLAIN",
        sasl_mechanism_controller_protocol="PLAIN",
        listener_name_controller_plain_sasl_jaas_config=f'{login} username="a" password="b";',
    )
    yield "wrong-password", node.format().try_start("failed authentication")


def wrong_voter_key():
    """The second voter gets a new directory ID after the quorum was formatted."""
    one = dynamic_node()
    two = dynamic_node(node_id=2)
    second_id = "kwfjdzksq8ww1lumwb1n0A"
    voters = f"--initial-controllers 1@{one.quorum}:{OTHER_ID},2@{two.quorum}:{second_id}"
    one.format(voters).start("Starting controller")
    two.format(voters).shell("sed -i /directory.id/d meta.properties")
    yield "voter-key", two.try_start("sent a voter key")
    one.program.stop(seconds=0)


GROUPS = {"settings": settings, "disks": disks, "requests": requests, "cluster": cluster}
