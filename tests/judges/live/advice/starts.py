"""Stories in which starting the nodes as they are would delete messages."""

import re
import shutil
import time
from pathlib import Path

from judges.live.advice.brokers import count_messages_in
from judges.live.advice.clients import within
from judges.live.advice.cluster import BROKERS, SMALL_CLUSTER
from judges.live.advice.operator import Operator
from judges.live.advice.quorum import static_voters
from judges.live.advice.story import story, story_on_both_releases
from judges.support.nodes import KAFKA_LOG

ELR = {1: "--feature eligible.leader.replicas.version=1"}


def count_messages_in_cluster(c):
    """Waits until all replicas are in sync, so that whatever Kafka truncates is gone."""
    are_online = within(60, lambda: all(it.leader > 0 for it in c.partitions().values()))
    c.check("the replicas are in sync", are_online and c.settle())
    within(20, lambda: isinstance(c.read("orders"), int))
    return c.read("orders")


def check_no_loss(c, operator, acknowledged):
    c.check("all nodes start", operator.start_the_rest())
    counts = [count_messages_in_cluster(c)]
    for backup in operator.backups:
        counts += [count_messages_in(c, replica) for replica in backup.glob("orders-0")]
    c.check("every message is in the cluster or in a backup", acknowledged in counts, counts)


def grow_from_one_voter_to_three(c):
    """Node 4 has run alone. Now all files list three voters, and 5 and 6 are only formatted."""

    def add_combined_node(node, voters):
        listeners = f"PLAINTEXT://localhost:910{node},CONTROLLER://localhost:930{node}"
        settings = {"process.roles": "broker,controller", "listeners": listeners}
        # A broker gives up if the quorum has no leader by then.
        patience = {"initial.broker.registration.timeout.ms": 120000}
        c.add(node, SMALL_CLUSTER | settings | patience | static_voters(*voters))

    add_combined_node(4, [4])
    c.given("node 4 starts", c.start(4))
    c.topic("orders", "4")
    c.given("the messages are acknowledged", c.can_write("orders", count=12))
    c.given("node 4 stops", c.stop(4))

    c.edit([4], static_voters(*BROKERS))
    add_combined_node(5, BROKERS)
    add_combined_node(6, BROKERS)
    # Node 4 alone cannot elect a leader, so it is the new nodes that must not get ahead.
    operator = Operator(c, harmful=[5, 6])
    audit = operator.follow(*BROKERS)
    c.check("a plain start is forbidden", audit.verdict == "do-not-start", audit.verdict)
    c.check("the steps start every node", c.running == set(BROKERS), c.running)
    check_no_loss(c, operator, 12)
    c.check("the cluster itself has the messages", c.read("orders") == 12)
    c.check_silence("records-at-risk", "static-voters")


@story
def new_voters(c):
    """One voter is grown to three at once. The two empty ones are a majority by themselves."""
    grow_from_one_voter_to_three(c)


@story
def new_voters_on_old_release(c):
    """The same on Kafka 3.7.1, which does not start while quorum-state has the old list."""
    c.servers.old_nodes.update(BROKERS)
    grow_from_one_voter_to_three(c)


def fenced_since(position):
    """The brokers whose session has timed out after this position in Kafka's log, in order."""
    log = KAFKA_LOG.read_bytes()[position:].decode(errors="replace")
    return re.findall(r"Fencing broker (\d+) .*session has timed out", log)


def crash_and_lose_last_leader(c):
    """Returns the broker that was fenced last, and now runs on an empty disk."""
    c.servers.crashing_nodes.update(BROKERS)
    c.create(flags=ELR)
    c.topic("orders", "4:5:6", "min.insync.replicas=2")
    c.given("the messages are acknowledged", c.can_write("orders", count=100))
    c.given("all replicas are in sync", c.settle())

    position = KAFKA_LOG.stat().st_size
    c.kill(*BROKERS)
    c.given("all brokers are fenced", within(60, lambda: len(fenced_since(position)) == 3))
    last = int(fenced_since(position)[-1])

    shutil.rmtree(f"live/node-{last}/data")
    c.given(f"broker {last} starts on a new disk", c.format(last, "") and c.start(last))
    c.given("it is not elected yet", c.partitions()["orders", 0].leader == -1)
    return last


@story
def empty_last_leader(c):
    """All brokers crash with ELR on, and the last leader comes back on an empty disk."""
    operator = Operator(c, harmful=[crash_and_lose_last_leader(c)])
    operator.follow(1)
    c.check("the steps start the brokers", "start" in operator.kinds, operator.kinds)
    check_no_loss(c, operator, 100)


@story
def empty_last_leader_with_backup(c):
    """The same, but the brokers' directories are never passed, so only a backup can help."""
    operator = Operator(c, harmful=[crash_and_lose_last_leader(c)], prefers_backup=True)
    operator.follow(1)
    c.check("the steps start the brokers", "start" in operator.kinds, operator.kinds)
    check_no_loss(c, operator, 100)


@story
def stale_broker_first(c):
    """Unclean elections are allowed. Broker 6 missed 100 messages, and then all nodes stopped."""
    c.create(flags=ELR, every={"unclean.leader.election.interval.ms": 500})
    c.topic("orders", "4:5:6", "unclean.leader.election.enable=true")
    c.given("all brokers take 50 messages", c.can_write("orders", count=50) and c.settle())
    c.stop(6)
    c.given("two take 100 more", c.settle() and c.can_write("orders", count=100))

    # Any sooner, the stop of broker 6 would look like a part of the shutdown.
    time.sleep(15)
    c.given("the cluster stops", c.stop(4) and c.stop(5) and c.stop(1))

    operator = Operator(c, harmful=[6])
    operator.follow(1)
    c.check("the steps start broker 6", 6 in c.running, operator.kinds)
    check_no_loss(c, operator, 150)


class OperatorWithoutConfigs(Operator):
    """Has only the log directories, as when the configs are inside the containers."""

    def follow(self, *nodes):
        for node in nodes:
            Path(f"live/node-{node}/server.properties").rename(f"work/{node}.properties")
        return super().follow(*nodes)

    def take(self, kind, action):
        for file in Path("work").glob("[0-9].properties"):
            file.rename(f"live/node-{file.stem}/server.properties")
        super().take(kind, action)


def leave_broker_behind_with_unclean_elections_in_files(c):
    unclean = {"unclean.leader.election.enable": "true", "unclean.leader.election.interval.ms": 500}
    c.create(every=unclean)
    c.topic("orders", "4:5:6")
    c.given("all brokers take 50 messages", c.can_write("orders", count=50) and c.settle())
    c.stop(6)
    c.given("two take 100 more", c.settle() and c.can_write("orders", count=100))

    # Any sooner, the stop of broker 6 would look like a part of what follows.
    time.sleep(15)


def follow_without_configs(c, unmentioned):
    operator = OperatorWithoutConfigs(c, harmful=[6])
    operator.unmentioned = unmentioned
    audit = operator.follow(1, *BROKERS)
    c.check("the start is not called safe", audit.verdict == "unknown", audit.verdict)
    c.check("the steps start broker 6", 6 in c.running, operator.kinds)
    check_no_loss(c, operator, 150)
    c.check("the cluster itself has the messages", c.read("orders") == 150)


@story_on_both_releases
def unseen_unclean_setting_after_shutdown(c):
    """Files that are not passed allow unclean elections. Broker 6 is behind, and all nodes stop."""
    leave_broker_behind_with_unclean_elections_in_files(c)
    c.given("the cluster stops", c.stop(4) and c.stop(5) and c.stop(1))
    follow_without_configs(c, unmentioned=[4, 5])


@story
def unseen_unclean_setting_after_crash(c):
    """The same, but brokers 4 and 5 are killed, and the controller keeps running."""
    c.servers.crashing_nodes.update([4, 5])
    leave_broker_behind_with_unclean_elections_in_files(c)

    position = KAFKA_LOG.stat().st_size
    c.kill(4, 5)
    c.given("both are fenced", within(60, lambda: len(fenced_since(position)) == 2))
    follow_without_configs(c, unmentioned=[])
