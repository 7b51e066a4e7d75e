"""Stories in which __consumer_offsets gets more partitions."""

import json
import re
import time
from pathlib import Path

from confluent_kafka import Consumer, KafkaException, TopicPartition

from judges.live.advice.clients import within
from judges.live.advice.story import LostRace, story_on_both_releases
from judges.support.jvms import Tools

CODE = "grown-coordinator-topic"
NODES = (4, 5)
SECONDS_TO_LOAD = 3
# Each group commits another offset.
OFFSETS = {f"group-{number}": 10 + number for number in range(6)}


def consumer_of(c, group):
    return Consumer(c.settings(group_id=group, enable_auto_commit=False))


def commit(c, group, offset):
    consumer = consumer_of(c, group)
    try:
        return consumer.commit(offsets=[TopicPartition("orders", 0, offset)], asynchronous=False)
    except KafkaException:
        return False
    finally:
        consumer.close()


def count_kept_offsets(c):
    count = 0
    for group, offset in OFFSETS.items():
        consumer = consumer_of(c, group)
        [committed] = consumer.committed([TopicPartition("orders", 0)], 60)
        consumer.close()
        count += committed.offset == offset
    c.note(f"{count} of {len(OFFSETS)} groups have their offset")
    return count


def grow_offsets_topic(c):
    # In a real cluster, the growth is soon older than the newest snapshot.
    snapshots = {"metadata.log.max.snapshot.interval.ms": 2000}
    c.create(NODES, brokers={"offsets.topic.replication.factor": 2}, every=snapshots)
    c.topic("orders", "4:5")
    c.given("the messages are acknowledged", c.can_write("orders", count=20))
    for group, offset in OFFSETS.items():
        c.given(f"{group} commits", within(60, lambda g=group, o=offset: commit(c, g, o)))

    c.do("kafka-topics --alter --topic __consumer_offsets --partitions 11")
    c.given("the groups keep their offsets for now", count_kept_offsets(c) == len(OFFSETS))


def output_of(c, command):
    """Runs it with the tools of the brokers' release."""
    release = c.servers.release_of(NODES[0])
    tools = Tools(c.servers.tools.servers, ".", "work/tools.log", release)
    try:
        run = tools.run(command)
    finally:
        tools.kill()
    c.note(f"$ {command}\n{run.output}")
    # The tool exits with 0 after an error, and 3.9 prints a stack trace after a success.
    c.check("Kafka accepts the advice", run.status == 0 and "Error: " not in run.output)

    # A user gets these lines on standard error.
    return re.sub(r"(?m)^SLF4J: .*\n", "", run.output)


def import_offsets(c, command, lines):
    # Kafka 3.9 finds the old offsets for as long as one broker leads all partitions.
    c.tool("kafka-leader-election --election-type preferred --all-topic-partitions")
    time.sleep(SECONDS_TO_LOAD)
    kept = count_kept_offsets(c)
    if kept == len(OFFSETS):
        raise LostRace("no group has moved to another broker")

    Path("offsets.csv").write_text("".join(f"{line}\n" for line in lines))
    for group in OFFSETS:
        output_of(c, command.replace("GROUP", group))
    restored = count_kept_offsets(c)
    c.check("every group has its offset", restored == len(OFFSETS), f"{kept}, then {restored}")


@story_on_both_releases
def grown_offsets_topic(c):
    """__consumer_offsets has grown, and no broker has restarted yet."""
    grow_offsets_topic(c)
    audit = c.audit("grown")
    audit.advises(CODE, "before any broker restarts")
    export, restore = audit.commands(CODE)

    lines = output_of(c, export).splitlines()
    c.check("the brokers restart", c.restart(*NODES))
    import_offsets(c, restore, lines)


@story_on_both_releases
def grown_offsets_topic_after_shutdown(c):
    """The same, but the cluster was then shut down, so that nothing can be exported."""
    grow_offsets_topic(c)
    c.given("the cluster stops", c.stop(4) and c.stop(5) and c.stop(1))
    audit = c.audit("stopped")
    c.check("the start is not called safe", audit.verdict != "safe", audit.verdict)
    audit.advises(CODE, "GROUP,TOPIC,PARTITION,OFFSET")
    read, restore = audit.commands(CODE)

    c.check("the nodes start", c.start(1, *NODES) and c.settle())
    lines = []
    for message in parse_messages(output_of(c, read)):
        key = message["key"]["data"]
        offset = message["value"]["data"]["offset"]
        lines.append(f"{key['group']},{key['topic']},{key['partition']},{offset}")
    import_offsets(c, restore, lines)


def parse_messages(output):
    """The formatter prints JSON objects without anything between them."""
    position = 0
    while (position := output.find('{"key"', position)) >= 0:
        message, position = json.JSONDecoder().raw_decode(output, position)
        yield message
