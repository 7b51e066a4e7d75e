"""Stories about server.properties, dynamic configs and quotas."""

import shlex
import time

from judges.live.advice.clients import within
from judges.live.advice.cluster import SMALL_CLUSTER
from judges.live.advice.story import AdviceChanged, story

DAY_MS = 24 * 3_600_000
# The size of a message that Kafka's default limit refuses.
LARGE = 2_000_000


def set_default(config):
    return f"kafka-configs --alter --entity-type brokers --entity-default --add-config {config}"


@story
def config_mismatch(c):
    """One broker has a lower message.max.bytes, and the brokers have settings of the controller."""
    misplaced = {
        "delete.topic.enable": "false",
        "num.partitions": 3,
        "default.replication.factor": 3,
    }
    limit = {"message.max.bytes": 3000000}
    c.create(brokers=limit | misplaced, each={6: {"message.max.bytes": 1000000}})
    c.topic("orders", "6")
    c.topic("spare", "4")
    c.given("a large message is refused", not c.can_write("orders", size=LARGE))
    c.do("kafka-topics --delete --topic spare")

    audit = c.audit("before")
    audit.advises("static-config-drift", "on all of these nodes")
    audit.advises("config-mismatch", "on the controllers")
    c.edit([1], misplaced)
    c.edit([6], limit)
    c.check("the nodes start", c.restart(1, 6))
    c.do("kafka-topics --create --topic plain")
    c.check("large messages are accepted", c.can_write("orders", size=LARGE))
    c.check("a new topic has the defaults", len(c.partitions()["plain", 2].replicas) == 3)
    c.check("deletion is refused", not c.tool("kafka-topics --delete --topic orders").is_accepted)
    c.check_silence("config-mismatch", "static-config-drift")


@story
def retention_mismatch(c):
    """Broker 6 keeps messages for 90 days, and the others for one. It has some of two days ago."""
    c.create(brokers={"log.retention.ms": DAY_MS}, each={6: {"log.retention.ms": 90 * DAY_MS}})
    c.topic("orders", "6")
    c.write("orders", 100, age_ms=2 * DAY_MS)

    warning = c.audit("before").warning("static-config-drift", "set the same log.retention.ms")
    c.edit([6], {"log.retention.ms": DAY_MS})
    c.restart(6)
    c.given("the messages are deleted", within(10, lambda: c.read("orders") == 0))
    c.check("audit has warned of that", "delete messages" in warning, warning)
    c.check_silence("config-mismatch", "static-config-drift")


@story
def heartbeat(c):
    """Broker 6 sends heartbeats less often than the controller asks for."""
    c.create(each={6: {"broker.heartbeat.interval.ms": 5000}}, start=[4, 5])
    c.start(6, waits=False)
    time.sleep(6)

    c.audit("before").advises("config-mismatch", "to at most half")
    c.edit([6], {"broker.heartbeat.interval.ms": 500})
    c.restart(6)
    c.topic("orders", "6")
    time.sleep(5)
    c.check("the broker stays up", c.can_write("orders"))
    c.check_silence("config-mismatch")


@story
def drift(c):
    """Broker 6 differs in compression.type, log.roll.hours and num.io.threads."""
    common = {"compression.type": "lz4", "log.roll.hours": 24, "num.io.threads": 8}
    other = {"compression.type": "gzip", "log.roll.hours": 48, "num.io.threads": 16}
    c.create(brokers=common, each={6: other})

    audit = c.audit("before")
    audit.advises("static-config-drift", "check which value is intended")
    c.edit([6], {"compression.type": "lz4", "num.io.threads": 8})
    c.restart(6)
    c.check(
        "audit is not silent about the last key", "static-config-drift" in c.audit("half").codes
    )

    c.edit([6], common)
    c.check("the broker starts", c.restart(6))
    c.check("it has all values", all(c.config(6, key) == str(common[key]) for key in common))
    c.check_silence("static-config-drift")


@story
def drift_threads(c):
    """The drift of the demo: num.io.threads is 2 on one broker, and 8 on the others."""
    c.create(brokers={"num.io.threads": 8}, each={6: {"num.io.threads": 2}})
    c.topic("on-5", "5")
    c.topic("on-6", "6")
    audit = c.audit("before")
    audit.advises("static-config-drift", "check which value is intended")
    c.check("no default is offered", "default" not in str(audit.fixes("static-config-drift")))

    # Somebody sets one all the same. It is refused only if the tool happens to ask broker 6.
    default = set_default("num.io.threads=8")
    c.given("the default is set", within(5, lambda: c.tool(default).is_accepted))
    c.given("broker 6 refuses it", c.config(6, "num.io.threads") == "2")
    audit = c.audit("with-a-default")
    audit.advises("refused-thread-count", "num.io.threads=8 in server.properties on broker 6 ")

    c.edit([6], {"num.io.threads": 8})
    c.check("broker 6 has 8 threads", c.restart(6) and c.config(6, "num.io.threads") == "8")
    c.do(set_default("message.max.bytes=3000000"))
    is_applied = c.can_write("on-5", size=LARGE) and c.can_write("on-6", size=LARGE)
    c.check("a later default applies on brokers 5 and 6", is_applied)
    c.check_silence("static-config-drift", "refused-thread-count")


@story
def thread_count(c):
    """num.io.threads was doubled twice, and there is no snapshot yet."""
    c.create([4], brokers=SMALL_CLUSTER | {"num.io.threads": 2})
    c.do("kafka-configs --alter --broker 4 --add-config num.io.threads=4")
    c.do("kafka-configs --alter --broker 4 --add-config num.io.threads=8,message.max.bytes=3000000")
    c.topic("orders", "4")

    c.audit("before").advises("refused-thread-count", "set num.io.threads=8 in server.properties")
    c.restart(4)
    c.given("the restart loses the other config", not c.can_write("orders", size=LARGE))
    c.edit([4], {"num.io.threads": 8})
    c.check("both configs apply", c.restart(4) and c.can_write("orders", size=LARGE))
    c.check_silence("refused-thread-count")


@story
def unread_config(c):
    """The file has retention.ms of a day, and max.message.bytes. Messages are two days old."""
    c.create([4], brokers=SMALL_CLUSTER | {"retention.ms": DAY_MS, "max.message.bytes": 3000000})
    c.topic("orders", "4")
    c.topic("large", "4")
    c.write("orders", 100, age_ms=2 * DAY_MS)
    time.sleep(2)
    c.given("neither applies", c.read("orders") == 100 and not c.can_write("large", size=LARGE))

    audit = c.audit("before")
    audit.advises("unread-config", "replace max.message.bytes with message.max.bytes")
    first = audit.advises("unread-config", " retention.ms ")
    c.check("removing the line comes first", "remove" in first["summary"].lower())
    c.edit([4], {"retention.ms": None, "max.message.bytes": None, "message.max.bytes": 3000000})
    c.check("the new limit applies", c.restart(4) and c.can_write("large", size=LARGE))
    time.sleep(3)
    c.check("no message is deleted", c.read("orders") == 100)
    c.check_silence("unread-config")

    warning = audit.warning("unread-config", "replace retention.ms with log.retention.ms")
    c.edit([4], {"log.retention.ms": DAY_MS})
    c.restart(4)
    c.given("the other way deletes the messages", within(10, lambda: c.read("orders") == 0))
    c.check("audit has warned of that", "delete messages" in warning, warning)


@story
def shadowed_min_isr(c):
    """Only the brokers have min.insync.replicas=2, so the controller's 1 becomes the default."""
    c.create(brokers={"min.insync.replicas": 2})
    c.topic("orders", "4:5")
    c.topic("wide", "4:5:6")
    audit = c.audit("before")
    audit.advises("shadowed-static-config", "set the cluster-wide default")
    c.check("it is a warning", "shadowed-static-config" in audit.alarms, audit)
    c.stop(5)
    c.given("one replica acknowledges", c.can_write("orders"))
    c.start(5)
    c.settle()

    c.follow(*audit.commands("shadowed-static-config"))
    c.check_silence("shadowed-static-config")
    c.check("the nodes restart", c.restart(1, 4))
    c.check("the message is still there", within(10, lambda: c.read("orders") == 1))
    c.stop(5)
    is_enforced = c.write("orders") == "NOT_ENOUGH_REPLICAS" and c.can_write("wide")
    c.check("two replicas are needed", is_enforced)


@story
def shadowed_threads(c):
    """The file has 4 fetchers. The cluster's defaults are 8 fetchers, and 90 days of retention."""
    c.create([4], brokers=SMALL_CLUSTER | {"num.replica.fetchers": 4})
    c.do(set_default(f"num.replica.fetchers=8,log.retention.ms={90 * DAY_MS}"))
    c.topic("orders", "4")
    c.write("orders", 100, age_ms=10 * DAY_MS)

    audit = c.audit("before")
    fix = audit.advises("shadowed-static-config", "no action is needed")
    c.check("there is no other advice", audit.fixes("shadowed-static-config") == [fix])
    c.check("the broker restarts", c.restart(4))
    time.sleep(3)
    c.check("no message is deleted", c.read("orders") == 100)

    # Somebody tidies up all the same.
    c.edit([4], {"num.replica.fetchers": None})
    c.check("audit warns before the restart", "refused-thread-count" in c.audit("tidy").alarms)
    c.restart(4)
    c.given("that deletes the messages", within(10, lambda: c.read("orders") == 0))


@story
def upgrade_min_isr(c):
    """Brokers of 3.7.1 have log.retention.hours=720, and only broker 5 has a min ISR of 2."""
    c.servers.old_nodes.update([1, 4, 5])
    # Kafka 3.7 forgets the hours only if a default differs from the text in the file.
    settings = SMALL_CLUSTER | {"log.retention.hours": 720}
    c.create([4, 5], brokers=settings, each={5: {"min.insync.replicas": 2}})
    first_retention_check = time.monotonic() + 30
    c.topic("orders", "4:5")
    c.write("orders", 100, age_ms=10 * DAY_MS)
    time.sleep(max(0, first_retention_check - time.monotonic()))

    for step in c.preflight("4.1"):
        if step["command"]:
            command = shlex.join(step["command"]["argv"])
            c.check(
                "Kafka accepts the command", within(20, lambda it=command: c.tool(it).is_accepted)
            )
        elif "set it as the cluster-wide default" in step["summary"]:
            c.follow(set_default("min.insync.replicas=2"))
            time.sleep(3)
        elif "to Kafka 4.1 or later" in step["summary"]:
            c.check("the nodes start on the new release", c.upgrade(1, 4, 5))
        else:
            raise AdviceChanged(step["summary"])

    c.check("the broker restarts", c.restart(4))
    time.sleep(3)
    c.check("no message is deleted", c.read("orders") == 100)
    c.check("two replicas are needed", c.config(4, "min.insync.replicas") == "2")


@story
def deleted_override(c):
    """Brokers of 3.7.1 have log.retention.hours=720, and broker 4 has an override of 14 days."""
    c.servers.old_nodes.update([1, 4, 5])
    c.create([4, 5], brokers=SMALL_CLUSTER | {"log.retention.hours": 720})
    for broker in (4, 5):
        c.topic(f"on-{broker}", str(broker))
        c.write(f"on-{broker}", 100, age_ms=10 * DAY_MS)
    baseline = c.save("baseline")
    two_weeks = f"log.retention.ms={14 * DAY_MS}"
    c.do(f"kafka-configs --alter --broker 4 --add-config {two_weeks}")

    audit = c.audit("before")
    audit.advises("static-config-drift", f"first set log.retention.ms={30 * DAY_MS} in server.prop")
    c.check("no deletion is offered yet", not audit.commands("static-config-drift"))
    c.check("the script leaves it out", "KAFKA-17584" in c.revert(baseline, may_delete=True))
    c.edit([4], {"log.retention.ms": 30 * DAY_MS})
    c.check("the broker restarts", c.restart(4))
    first_retention_check = time.monotonic() + 30

    c.follow(*c.audit("prepared").commands("static-config-drift"))
    time.sleep(max(0, first_retention_check - time.monotonic()) + 3)
    c.check("no message is deleted", c.read("on-4") == 100 and c.read("on-5") == 100)
    c.check_silence("static-config-drift")

    # Somebody does the same on broker 5, without the preparation.
    c.do(f"kafka-configs --alter --broker 5 --add-config {two_weeks}")
    c.do("kafka-configs --alter --broker 5 --delete-config log.retention.ms")
    c.given("that deletes the messages", within(10, lambda: c.read("on-5") == 0))
    c.audit("dropped").advises(
        "shadowed-static-config", "server.properties on broker 5 and restart"
    )

    # A restart is enough, even without the new line.
    c.check("the broker restarts", c.restart(5))
    c.write("on-5", 100, age_ms=10 * DAY_MS)
    time.sleep(33)
    c.check("it keeps old messages again", c.read("on-5") == 100)
    c.check_silence()

    # The files do not show that broker 4 had its new line when it started.
    c.audit("doubtful").advises("shadowed-static-config", "restart broker 4 before")
    c.check("the broker restarts", c.restart(4))
    c.check_silence("shadowed-static-config")


@story
def raised_retention(c):
    """The retention was raised from 30 to 90 days, as a default and in the files. Nobody restarted."""
    c.create([4, 5], brokers=SMALL_CLUSTER | {"log.retention.hours": 720})
    c.topic("on-4", "4")
    c.topic("on-5", "5")
    baseline = c.save("baseline")
    c.do(set_default(f"log.retention.ms={90 * DAY_MS}"))
    c.edit([4, 5], {"log.retention.hours": 2160})
    c.write("on-4", 100, age_ms=45 * DAY_MS)
    c.write("on-5", 100, age_ms=45 * DAY_MS)

    c.check("the deletion needs DELETE=yes", "without DELETE=yes" in c.revert(baseline))
    time.sleep(3)
    c.check("no message is deleted", c.read("on-4") == 100 and c.read("on-5") == 100)

    # The script says that a broker may use an older file until it restarts. Only one of them does.
    c.check("the broker restarts", c.restart(4))
    c.revert(baseline, may_delete=True)
    c.given("the other one deletes its messages", within(10, lambda: c.read("on-5") == 0))
    time.sleep(2)
    c.check("the restarted one keeps them", c.read("on-4") == 100)


@story
def ip_quota(c):
    """A limit of connections is set on the name of a host."""

    def set_quota(ip):
        entity = f"--entity-type ips --entity-name {ip}"
        return f"kafka-configs --alter {entity} --add-config connection_creation_rate=1"

    def is_limited():
        return c.count_served_connections("127.0.0.9", 40) < 20

    c.create([4])
    c.do(set_quota("app.example"))
    c.given("the quota applies", is_limited())

    c.audit("before").advises("ip-quota-by-name", "then set it on the IP address")
    entity = "--entity-type ips --entity-name app.example"
    c.follow(f"kafka-configs --alter {entity} --delete-config connection_creation_rate")
    c.follow(set_quota("127.0.0.9"))
    c.check("the quota still applies", is_limited())
    c.check_silence("ip-quota-by-name")


@story
def tiered_storage(c):
    """Only brokers 4 and 5 have tiered storage."""
    enabled = {"remote.log.storage.system.enable": "true"}
    tiered = enabled | {
        "remote.log.storage.manager.class.name": "kraftlens.oracle.NoRemoteStorage",
        "remote.log.metadata.manager.listener.name": "PLAINTEXT",
        "rlmm.config.remote.log.metadata.topic.num.partitions": 1,
        "rlmm.config.remote.log.metadata.topic.replication.factor": 2,
    }
    c.create(each={4: tiered, 5: tiered})
    create = "kafka-topics --create --topic old --replica-assignment 4:5"
    create += " --config remote.storage.enable=true"
    c.given("the topic is refused", not c.tool(create).is_accepted)

    warning = c.audit("before").warning("tiered-storage-mismatch", "on all brokers and controllers")
    c.edit([1, 6], enabled)
    c.check("the controller takes the topic", c.restart(1) and c.tool(create).is_accepted)
    c.given("broker 6 fails to start with only that key", not c.restart(6))
    c.check("audit has warned of that", "manager.class.name" in warning, warning)

    c.edit([6], tiered)
    c.check("it starts with the other keys", c.restart(6) and c.can_write("old"))
    c.check_silence("tiered-storage-mismatch")


@story
def settings_of_controllers(c):
    """Only the brokers have the counts of new topics, a session timeout and a check interval."""
    misplaced = {
        "broker.session.timeout.ms": 25000,
        "default.replication.factor": 3,
        "leader.imbalance.check.interval.seconds": 1,
        "num.partitions": 3,
    }
    # Without a controlled shutdown, a broker leads until its session expires.
    brokers = misplaced | {"controlled.shutdown.enable": "false"}
    c.create(brokers=brokers, each={1: {"broker.session.timeout.ms": None}})
    c.topic("orders", "6:4:5")

    def is_led_by(broker):
        return c.partitions()["orders", 0].leader == broker

    c.do("kafka-topics --create --topic plain")
    c.given("a new topic has one partition", ("plain", 1) not in c.partitions())
    c.given("it has one replica", len(c.partitions()["plain", 0].replicas) == 1)
    c.stop(6)
    c.given("the session expires early", within(15, lambda: is_led_by(4)))
    c.start(6)
    c.settle()
    c.given("the leader does not move back", not within(5, lambda: is_led_by(6)))

    *others, last = misplaced
    words = f"set {', '.join(others)} and {last} on the controllers"
    c.audit("before").advises("config-mismatch", words)
    c.edit([1], misplaced)
    c.check("the controller starts", c.restart(1))
    c.do("kafka-topics --create --topic wide")
    c.check("a new topic has both counts", len(c.partitions()["wide", 2].replicas) == 3)
    c.check("the leader moves back", within(10, lambda: is_led_by(6)))
    c.check_silence("config-mismatch")
    c.stop(6)
    c.check("the session lasts", not within(15, lambda: is_led_by(4)))


@story
def settings_of_brokers(c):
    """Only the controller has a retention of one day, a size limit, and no automatic topics."""
    harmless = {"auto.create.topics.enable": "false", "message.max.bytes": 3000000}
    retention = {"log.retention.hours": 24}
    brokers = SMALL_CLUSTER | {"auto.create.topics.enable": None}
    c.create([4], brokers=brokers, each={1: harmless | retention})
    c.topic("orders", "4")
    c.topic("large", "4")
    c.write("orders", 100, age_ms=2 * DAY_MS)
    time.sleep(3)
    c.given("old messages are kept", c.read("orders") == 100)
    c.given("a large message is refused", not c.can_write("large", size=LARGE))
    c.write("automatic")
    c.given("a topic is created automatically", ("automatic", 0) in c.partitions())

    audit = c.audit("before")
    audit.advises("config-mismatch", "enable and message.max.bytes on the brokers")
    warning = audit.warning("config-mismatch", "set log.retention.hours on the brokers")
    c.edit([4], harmless | retention)
    c.check("large messages are accepted", c.restart(4) and c.can_write("large", size=LARGE))
    c.write("another")
    c.check("no topic is created automatically", ("another", 0) not in c.partitions())
    c.check("the old messages are deleted", within(10, lambda: c.read("orders") == 0))
    c.check("audit has warned of that", "delete messages" in warning, warning)
    c.check_silence("config-mismatch")
