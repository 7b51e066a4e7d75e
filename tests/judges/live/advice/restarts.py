"""Stories about what Kafka gets wrong when a node replays its log."""

import time

from judges.live.advice.clients import within
from judges.live.advice.cluster import SMALL_CLUSTER
from judges.live.advice.security import SCRAM
from judges.live.advice.story import story

DELETE_TEST = "kafka-configs --alter --user test --delete-config SCRAM-SHA-256"
DELETE_RETENTION = "kafka-configs --alter --topic {} --delete-config retention.ms"


@story
def lost_users(c):
    """Three users are created, and one is deleted. The cure comes before a restart, then after."""

    def can_log_in():
        return c.can_write("orders", user="billing", sasl_mechanism="SCRAM-SHA-256")

    def create_deleted_user(audit):
        audit.advises("lost-users", "create user test again")
        c.follow(*{it.replace("PASSWORD", "unknown") for it in audit.commands("lost-users")})

    c.create([4], brokers=SCRAM | SMALL_CLUSTER)
    c.topic("orders", "4")
    for user in ("admin", "billing", "test"):
        c.do(f"kafka-configs --alter --user {user} --add-config SCRAM-SHA-256=[password={user}]")
    c.do(DELETE_TEST)
    c.given("billing can log in", can_log_in())

    create_deleted_user(c.audit("before"))
    c.check_silence("lost-users")
    c.check("billing can log in after a restart", c.restart(1, 4) and can_log_in())

    c.do(DELETE_TEST)
    c.given("without the cure, a restart locks billing out", c.restart(4) and not can_log_in())
    audit = c.audit("restarted")
    create_deleted_user(audit)
    audit.advises("lost-users", "restart it after that command")
    c.check("billing can log in again", c.restart(4) and can_log_in())
    c.check_silence("lost-users")


@story
def old_retention(c):
    """Topics are purged with retention.ms=1000, deleted, and created again."""

    def purge_and_recreate(topic):
        c.topic(topic, "4")
        c.do(f"kafka-configs --alter --topic {topic} --add-config retention.ms=1000")
        c.do(f"kafka-topics --delete --topic {topic}")
        c.topic(topic, "4")
        c.given("it has messages", c.can_write(topic, count=10, age_ms=60_000))

    def cure(audit, topic):
        commands = audit.commands("orphan-topic-config")
        c.follow(*{it.replace("VALUE", "604800000") for it in commands})
        audit.advises("orphan-topic-config", "delete the config after you have set it")
        c.follow(DELETE_RETENTION.format(topic))

    def check_after_restart(topic):
        c.check_silence("orphan-topic-config")
        c.check("the broker restarts", c.restart(4))
        time.sleep(3)
        c.check(f"{topic} keeps its messages", c.read(topic) == 10)

    c.create([4], brokers=SMALL_CLUSTER)
    purge_and_recreate("running")
    cure(c.audit("running"), "running")
    check_after_restart("running")

    purge_and_recreate("stopped")
    c.stop(4)
    audit = c.audit("stopped")
    audit.advises("orphan-topic-config", "add log.initial.task.delay.ms=3600000")
    c.edit([4], {"log.initial.task.delay.ms": 3600000})
    c.start(4)
    time.sleep(3)
    cure(audit, "stopped")
    c.edit([4], {"log.initial.task.delay.ms": 500})
    check_after_restart("stopped")

    purge_and_recreate("ignored")
    c.restart(4)
    c.given("without the cure, the messages go", within(10, lambda: c.read("ignored") == 0))
