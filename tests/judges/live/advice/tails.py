"""Stories in which the members of the ISR end differently, and no order of starts helps."""

import os
import time
from pathlib import Path

from judges.live.advice.cluster import BROKERS
from judges.live.advice.last_copies import (
    SETTINGS,
    Rescuer,
    add_combined_node,
    check_the_end,
    most_messages_in,
)
from judges.live.advice.quorum import static_voters
from judges.live.advice.starts import count_messages_in_cluster
from judges.live.advice.story import LostRace, story_on_both_releases
from judges.support import kraftlens

# By default, the saved high watermark is up to five seconds old. This widens that window.
RARE_CHECKPOINTS = {"replica.high.watermark.checkpoint.interval.ms": 600000}
# A controlled shutdown would wait five minutes for the quorum.
NO_CONTROLLED_SHUTDOWN = {"controlled.shutdown.enable": "false"}


def check_gate(c, expected):
    gate = kraftlens.run(c.binary, "verify", "live", "--require-safe-start")
    c.check(f"the gate exits with {expected}", gate.returncode == expected, gate.returncode)


def start_and_count(c, rescuer):
    """Returns the number of messages in the cluster, and in the backups."""
    rescuer.follow(*sorted(c.settings_by_node))
    c.check("all nodes are up", rescuer.start_the_rest())
    return [count_messages_in_cluster(c), most_messages_in(c, rescuer.backups)]


def check_that_backup_was_needed(c, counts):
    """Which member of the ISR leads depends on the order in which the controller fences them.

    Kafka 3.9 fences broker 4 last, so that is the short one in these stories. In 4.4, it varies.
    """
    if counts[0] == 150:
        raise LostRace("the longer replica was elected")
    c.check(
        "the start truncates 100 messages, and the backup has them", counts == [50, 150], counts
    )
    check_the_end(c)


@story_on_both_releases
def writes_without_quorum(c):
    """Node 6 stops and node 4 crashes, which costs the quorum. Node 5 leads on, with acks=1."""
    c.servers.crashing_nodes.add(4)
    for node in BROKERS:
        add_combined_node(c, node, static_voters(*BROKERS) | NO_CONTROLLED_SHUTDOWN)
    c.given("the nodes start", c.start(*BROKERS))
    c.topic("orders", "5:4:6")
    c.given("all brokers take 50 messages", c.can_write("orders", count=50) and c.settle())
    c.given("node 6 stops", c.stop(6) and c.settle())

    c.kill(4)
    time.sleep(15)
    c.given("node 5 acknowledges 100 more", c.can_write("orders", count=100, acks=1))
    c.given("node 5 stops", c.stop(5))

    check_gate(c, 2)
    check_that_backup_was_needed(c, start_and_count(c, Rescuer(c, harmful=[4, 6])))


def cut_power(c, assignment):
    """All 150 messages have acks=all. The last 100 have not reached the disk of broker 4."""
    c.servers.crashing_nodes.update([1, 4, 5])
    c.create([4, 5], brokers=SETTINGS | RARE_CHECKPOINTS)
    c.topic("orders", assignment)
    c.given("50 messages are acknowledged", c.can_write("orders", count=50) and c.settle())
    [segment] = Path("live/node-4/data/orders-0").glob("*.log")
    flushed = segment.stat().st_size

    c.given("100 more are", c.can_write("orders", count=100, enable_idempotence=False))
    c.kill(1, 4, 5)
    check_gate(c, 0)
    os.truncate(segment, flushed)


@story_on_both_releases
def power_cut_with_short_follower(c):
    """A follower loses its last messages in a power cut, and so looks as if it only lagged."""
    cut_power(c, "5:4")
    check_gate(c, 2)
    check_that_backup_was_needed(c, start_and_count(c, Rescuer(c, harmful=[4])))


@story_on_both_releases
def power_cut_with_short_leader(c):
    """The leader loses them, which its follower proves. The steps copy them back."""
    cut_power(c, "4:5")
    check_gate(c, 1)
    rescuer = Rescuer(c, harmful=[4])
    count, _ = start_and_count(c, rescuer)
    c.check("the cluster has every message", count == 150, f"{count}, after {rescuer.kinds}")
    check_the_end(c)


@story_on_both_releases
def power_cut_with_brokers_back_first(c):
    """The brokers are running again, and wait. It is the controller's start that elects one."""
    cut_power(c, "5:4")
    c.given("the brokers start", c.start(4, 5, waits=False))
    # Until then, a running broker may still be creating the partition.
    time.sleep(60)
    check_gate(c, 1)
    check_that_backup_was_needed(c, start_and_count(c, Rescuer(c, harmful=[4])))
