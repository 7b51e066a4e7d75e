"""Stories in which the controller is about to hold an unclean election."""

import time

from judges.live.advice.last_copies import SETTINGS, Rescuer, check_the_end, is_offline
from judges.live.advice.needed_nodes import (
    check_all_messages_are_kept,
    check_messages,
    continue_without_original_disk,
    copy_replica_of_broker_5,
    lose_original_disk,
)
from judges.live.advice.starts import count_messages_in_cluster
from judges.live.advice.story import LostRace, story_on_both_releases

# How often Kafka looks for partitions to elect uncleanly. The default is five minutes.
INTERVAL_SECONDS = 40
DISABLE = "disable-unclean-elections"


def enable_unclean_elections(c):
    c.do("kafka-configs --alter --topic orders --add-config unclean.leader.election.enable=true")
    if not is_offline(c):
        raise LostRace("a replica is elected already")


class SlowRescuer(Rescuer):
    """Lets the time of an election pass after the step that is meant to prevent it."""

    def take_step(self, kind, step, audit):
        if kind == DISABLE and not is_offline(self.c):
            raise LostRace("a replica was elected during the audit")
        super().take_step(kind, step, audit)
        if kind == DISABLE:
            time.sleep(INTERVAL_SECONDS + 2)
            self.c.check("no replica is elected", is_offline(self.c))


@story_on_both_releases
def pending_unclean_election(c):
    """Broker 4 is down with 100 messages, and 5 runs with 50. Unclean elections were just enabled."""
    every = {"unclean.leader.election.interval.ms": INTERVAL_SECONDS * 1000}
    c.create([4, 5], brokers=SETTINGS, every=every)
    c.topic("orders", "4:5")
    c.given("both brokers take 50 messages", c.can_write("orders", count=50) and c.settle())
    c.stop(5)
    c.given("broker 4 takes 50 more", c.settle() and c.can_write("orders", count=50))
    c.given("only broker 5 runs", c.stop(4) and c.start(5))
    enable_unclean_elections(c)

    rescuer = SlowRescuer(c, harmful=[4])
    rescuer.follow(1, 4, 5)
    c.check("the steps begin by preventing the election", rescuer.kinds[0] == DISABLE)
    c.check("they start broker 4, and stop no other", c.running == {1, 4, 5}, rescuer.kinds)
    c.check("it catches up", rescuer.start_the_rest() and c.settle())

    count = count_messages_in_cluster(c)
    c.check("the cluster has every message", count == 100, count)
    check_the_end(c)


@story_on_both_releases
def shorter_copy_with_unclean_elections(c):
    """Broker 4 awaits its election with 50 of 100 messages. Its stop would elect broker 5, with 50."""
    lose_original_disk(c, "4:5:6", copy_replica_of_broker_5)
    enable_unclean_elections(c)

    rescuer = continue_without_original_disk(c, [1, 4, 5, 6], first_steps=[DISABLE, "stop"])
    check_messages(c, rescuer, 100)
    check_the_end(c)


@story_on_both_releases
def empty_replica_with_unclean_elections(c):
    """The same, but broker 4 is empty. Broker 6 has all messages."""
    lose_original_disk(c, "4:5:6")
    enable_unclean_elections(c)

    rescuer = Rescuer(c, harmful=[4])
    for step in c.audit("running").steps[:2]:
        rescuer.take_step(step["action"]["fix"], step, None)
    c.check("broker 4 is stopped, and no other is elected", 4 not in c.running and is_offline(c))

    continue_without_original_disk(c, [1, 4, 5, 6])
    check_all_messages_are_kept(c)
