"""Stories in which the steps depend on a node that is running, or whose files were not passed."""

import re
import shutil
import time
from pathlib import Path

from judges.live.advice.brokers import WITHOUT_ELR, count_messages_in, elect_broker_4, two_disks
from judges.live.advice.clients import within
from judges.live.advice.cluster import BROKERS, PLAIN_JAAS_KEY, PLAIN_USERS
from judges.live.advice.last_copies import (
    SETTINGS,
    WHEN_READY,
    Rescuer,
    add_combined_node,
    address_of,
    check_the_end,
    dynamic_voters,
    forget,
    is_offline,
    most_messages_in,
)
from judges.live.advice.quorum import static_voters
from judges.live.advice.starts import count_messages_in_cluster
from judges.live.advice.story import LostRace, story, story_on_both_releases
from judges.support import kraftlens
from judges.support.nodes import initial_controllers

IF_DISK_IS_GONE = "if the original disk is gone for good"
IF_ELECTION = f"{IF_DISK_IS_GONE}, and you prefer an election to that copy"
COPY = "move the empty directory of orders-0 on broker 4"
# The brokers talk over their own listener, so that a mistake there does not affect clients.
INTER_BROKER_LOGIN = {
    "inter.broker.listener.name": "SASL_PLAINTEXT",
    "sasl.mechanism.inter.broker.protocol": "PLAIN",
    PLAIN_JAAS_KEY: PLAIN_USERS + ' username="admin" password="admin";',
}
WRONG_INTER_BROKER_PORT = {
    "advertised.listeners": "PLAINTEXT://localhost:9104,SASL_PLAINTEXT://localhost:9299"
}


def check_messages(c, rescuer, acknowledged):
    counts = [count_messages_in_cluster(c), most_messages_in(c, rescuer.backups)]
    c.check("every message is in the cluster or in a backup", acknowledged in counts, counts)


def can_create_topic(c, name):
    return c.tool(f"kafka-topics --create --topic {name} --replica-assignment 4").is_accepted


class RescuerWhoWatchesTheQuorum(Rescuer):
    def stop(self, nodes):
        c = self.c
        c.check("the backup comes before the stop", "backup" in self.kinds, self.kinds)
        c.check("the healthy disk still serves clients", c.read("other") == 100)
        before = self.kinds[-3:-1]
        c.check("node 6 is brought back first", before == ["start", "wait-to-catch-up"], before)

        super().stop(nodes)
        c.check("the quorum survives the stop", can_create_topic(c, "after-the-stop"))


@story_on_both_releases
def failed_disk_of_needed_voter(c):
    """Of three combined nodes, node 6 was killed. Then a disk of node 5 fails."""
    c.servers.crashing_nodes.update([5, 6])
    c.servers.lone_nodes.add(6)
    settings = static_voters(*BROKERS) | {"log.flush.offset.checkpoint.interval.ms": 500}
    disks = two_disks(5) | {"metadata.log.dir": "/srv/live/node-5/metadata"}
    for node in BROKERS:
        add_combined_node(c, node, settings | (disks if node == 5 else {}))
    c.given("the voters start", c.start(*BROKERS))
    topics = {"orders": "5", "other": "5", "shared": "4:5:6"}
    for topic, assignment in topics.items():
        c.topic(topic, assignment)
    c.given("the messages are acknowledged", all(c.can_write(it, count=100) for it in topics))

    [replica] = Path("live/node-5").glob("*/orders-0")
    disk = replica.parent
    c.given("the other topic is on the other disk", not (disk / "other-0").exists())
    c.kill(6)
    c.given("broker 6 leaves the ISR", c.settle())
    disk.rename(c.folder / "failed-disk")
    disk.touch()
    c.given("the partition goes offline", within(60, lambda: is_offline(c)))

    def repair_disk(_audit):
        disk.unlink()
        shutil.copytree(c.folder / "failed-disk", disk)

    conditions = [WHEN_READY, "if the original disk works again"]
    by_hand = {"check whether the disk is broken": repair_disk}
    rescuer = RescuerWhoWatchesTheQuorum(c, [5], conditions, by_hand)
    rescuer.follow(4)
    c.check("the steps stop node 5", "stop" in rescuer.kinds, rescuer.kinds)
    c.check("they start it again", 5 in c.running and rescuer.start_the_rest(), rescuer.kinds)

    count_messages_in_cluster(c)
    counts = [c.read(topic) for topic in topics]
    c.check("the cluster has every message", counts == [100] * len(topics), counts)
    check_the_end(c)


class QuorumRescuer(Rescuer):
    """Gives lost voter 2 a stand-in, and replaces voter 3 with controller 7."""

    def __init__(self, cluster, can_pass_brokers):
        by_hand = {"take voter 3 out of the quorum": self.replace_last_voter}
        super().__init__(cluster, harmful=[5], conditions=["voters-lost"], by_hand=by_hand)
        self.can_pass_brokers = can_pass_brokers

    def applies(self, step):
        if step["action"]["kind"] == "inspect-brokers":
            return self.can_pass_brokers
        if step["action"].get("fix") == "check" and not self.can_pass_brokers:
            # The backup, which can take the place of the check, has been made.
            return False
        return super().applies(step)

    def take_step(self, kind, step, audit):
        if kind == "replace-voter":
            self.start_stand_in(step)
        else:
            super().take_step(kind, step, audit)

    def start_stand_in(self, step):
        voter = step["action"]["voter"]
        source = Path(re.search(r"copy (\S+) and the meta.properties", step["summary"])[1])
        self.c.add(voter, dynamic_voters(1, 2, 3), "--no-initial-controllers")
        target = Path(f"live/node-{voter}/data")
        shutil.rmtree(target)

        shutil.copytree(source, target / source.name)
        identity = (source.parent / "meta.properties").read_text()
        for key, value in (("node.id", voter), ("directory.id", step["action"]["directoryId"])):
            identity = re.sub(rf"(?m)^{key}=.*", f"{key}={value}", identity)
        (target / "meta.properties").write_text(identity)
        self.c.check("the stand-in and the survivor start", self.c.start(voter, 1))

    def replace_last_voter(self, _audit):
        quorum = f"kafka-metadata-quorum --bootstrap-controller {address_of(1)}"
        rows = self.c.tool(f"{quorum} describe --replication").output
        directory_id = re.search(r"(?m)^3\s+(\S+)", rows)[1]
        self.c.follow(f"{quorum} remove-controller -i 3 -d {directory_id}")
        self.c.check("controller 7 starts", self.c.start(7))
        self.c.follow(f"{quorum} --command-config live/node-7/server.properties add-controller")


def lose_voters_that_are_ahead(c):
    """Controller 1 stopped while broker 5 was in the ISR. Broker 4 has since taken 50 messages."""
    c.servers.crashing_nodes.update([2, 3])
    flags = dict.fromkeys((1, 2, 3), initial_controllers((1, 2, 3), address_of))
    c.create([2, 3, 4, 5], brokers=SETTINGS, every=dynamic_voters(1, 2, 3), flags=flags)
    c.topic("orders", "5:4")
    c.given("both brokers take 50 messages", c.can_write("orders", count=50) and c.settle())
    c.given("controller 1 and then broker 5 stop", c.stop(1) and c.stop(5))
    c.given("broker 4 takes 50 more", c.settle() and c.can_write("orders", count=50))

    c.kill(*c.servers.crashing_nodes - c.servers.lone_nodes)
    forget(c, 2, 3)
    c.add(7, dynamic_voters(1, 2, 3), "--no-initial-controllers")


def replace_lost_voters(c, can_pass_brokers):
    lose_voters_that_are_ahead(c)
    rescuer = QuorumRescuer(c, can_pass_brokers)
    rescuer.follow(1, 7)
    c.check("the steps start the brokers again", c.running_brokers() == [4, 5], rescuer.kinds)
    c.check("all nodes start", rescuer.start_the_rest())
    check_messages(c, rescuer, 100)
    return rescuer


@story
def stale_controller(c):
    """Two of three controllers are lost in a power cut, and the third is behind the brokers."""
    c.servers.crashing_nodes.add(4)
    replace_lost_voters(c, can_pass_brokers=True)
    c.check("the cluster itself has the messages", c.read("orders") == 100)
    check_the_end(c, ["stale-controller"])


@story_on_both_releases
def stale_controller_with_backup(c):
    """The same, but broker 4 is still running, and the brokers' directories cannot be passed."""
    # Without a quorum, its shutdown has no end, so its process has to be killed.
    c.servers.crashing_nodes.add(4)
    c.servers.lone_nodes.add(4)
    rescuer = replace_lost_voters(c, can_pass_brokers=False)
    kinds = rescuer.kinds[1:4]
    c.check("a stop and a backup come first", kinds == ["stop", "backup", "replace-voter"], kinds)
    check_the_end(c, ["stale-controller"])


def bring_last_replica_back_empty(c, assignment, mistake, prepare_disk=lambda: None):
    """Broker 4 is alone in the ISR, and restarts on a new disk with these further settings."""
    brokers = [int(node) for node in assignment.split(":") if node != "4"] or [5]
    every = {"auto.leader.rebalance.enable": "false"}
    flags = {} if 1 in c.servers.old_nodes else WITHOUT_ELR
    c.create([4, *brokers], brokers=SETTINGS | INTER_BROKER_LOGIN, every=every, flags=flags)
    c.topic("orders", assignment)
    c.given("50 messages are acknowledged", c.can_write("orders", count=50) and c.settle())
    # With three replicas, the one that an election would choose is the shorter one.
    c.given("it falls behind", c.stop(*brokers[:-1]) and c.settle())
    c.given("50 more are acknowledged", c.can_write("orders", count=50))
    c.given("broker 4 stops last", c.stop(brokers[-1]) and c.stop(4) and c.start(*brokers))

    shutil.rmtree("live/node-4/data")
    c.edit([4], mistake)
    c.given("its new disk is formatted", c.format(4, ""))
    prepare_disk()
    c.given("broker 4 starts on that disk", c.start(4))


@story
def running_last_copy(c):
    """An empty replica was elected. Broker 5 still has the messages, because it cannot reach it."""
    bring_last_replica_back_empty(c, "4:5", WRONG_INTER_BROKER_PORT)
    elect_broker_4(c)

    page = kraftlens.output(c.binary, "audit", "live/node-1")
    c.check("the default page has the backup", "Back up orders-0 on broker 5" in page)
    rescuer = Rescuer(c, harmful=[])
    # The audit with the brokers' directories is optional, and would offer a recovery instead.
    audit = c.audit("plan", "live/node-1")
    for step in filter(rescuer.applies, audit.steps):
        rescuer.take_step(step["action"]["fix"], step, audit)
    c.check("both brokers keep running", c.running_brokers() == [4, 5])

    audit.advises("at-min-isr", "get any missing replicas back into the ISR")
    c.edit([4], {"advertised.listeners": None})
    c.check("broker 4 restarts with the right listener", c.restart(4))
    check_messages(c, rescuer, 100)
    count = count_messages_in(c, "live/node-5/data/orders-0")
    c.check("Kafka has truncated broker 5", count == 0, count)
    check_the_end(c, ["replaced-directory"])


def lose_original_disk(c, assignment, prepare_disk=lambda: None):
    bring_last_replica_back_empty(c, assignment, {}, prepare_disk)
    time.sleep(3)
    # That happens if the broker reports its new directory before it is unfenced.
    if not is_offline(c):
        raise LostRace("the new replica is elected already")


def continue_without_original_disk(
    c, nodes, conditions=(), copy=lambda _audit: None, first_steps=("stop",)
):
    """Passes these nodes. `copy` is what the rescuer does at the copy in words."""
    rescuer = Rescuer(c, [4], [IF_DISK_IS_GONE, *conditions], {COPY: copy})
    rescuer.follow(*nodes)
    is_in_order = rescuer.kinds[: len(first_steps)] == list(first_steps)
    c.check("nothing delays the stop", is_in_order, rescuer.kinds)
    c.check("they end with a start", rescuer.kinds[-1] == "start", rescuer.kinds)
    c.check("broker 4 comes back", 4 in c.running and rescuer.start_the_rest())
    # Its log becomes that of the partition at the latest now.
    elect_broker_4(c)
    return rescuer


def copy_replica_of_broker_5():
    indexes = shutil.ignore_patterns("*index")
    shutil.copytree("live/node-5/data/orders-0", "live/node-4/data/orders-0", ignore=indexes)


def check_all_messages_are_kept(c, alarms=()):
    count = count_messages_in_cluster(c)
    c.check("the cluster has every message", count == 100, count)
    check_the_end(c, alarms)


@story
def original_disk_gone(c):
    """The only replica comes back empty, and its old disk is gone."""
    lose_original_disk(c, "4")
    continue_without_original_disk(c, [1])
    check_the_end(c, ["replaced-directory"])


@story_on_both_releases
def original_disk_gone_with_copy(c):
    """Broker 5 is running, and has the messages. Only the controller's files are passed."""

    def copy(_audit):
        shutil.move("live/node-4/data/orders-0", c.folder)
        copy_replica_of_broker_5()

    lose_original_disk(c, "4:5")
    continue_without_original_disk(c, [1], copy=copy)
    check_all_messages_are_kept(c)


@story_on_both_releases
def original_disk_gone_with_election(c):
    """The same, but broker 5 is elected instead."""
    lose_original_disk(c, "4:5")
    rescuer = continue_without_original_disk(c, [1], [IF_ELECTION])
    c.check("the steps elect it", "run" in rescuer.kinds, rescuer.kinds)
    check_all_messages_are_kept(c, ["unclean-election"])


@story_on_both_releases
def original_disk_gone_with_unequal_followers(c):
    """Brokers 5 and 6 are running, with 50 and 100 messages. The second audit finds the longer."""
    lose_original_disk(c, "4:5:6")
    audit = c.audit("running")
    c.check("no election is offered", not audit.commands("replaced-directory"))
    c.stop(*audit.advises("replaced-directory", "stop broker 4 now")["nodes"])

    rescuer = continue_without_original_disk(c, [1, 4, 5, 6])
    c.check("the copy is a step of the plan", "edit" in rescuer.kinds, rescuer.kinds)
    check_all_messages_are_kept(c)


@story_on_both_releases
def original_disk_gone_with_shorter_copy(c):
    """The same, but somebody has put a copy of the shorter follower on the new disk."""
    lose_original_disk(c, "4:5:6", copy_replica_of_broker_5)
    rescuer = continue_without_original_disk(c, [1, 4, 5, 6])
    # Unless the checkpoint of broker 6 is current, nothing shows that its last 50 were committed.
    check_messages(c, rescuer, 100)
    check_the_end(c)


@story_on_both_releases
def original_disk_gone_in_stopped_cluster(c):
    """All nodes were stopped. Broker 5 has the messages, but its checkpoint does not show them."""
    lose_original_disk(c, "4:5")
    c.given("the cluster stops", c.stop(4) and c.stop(5) and c.stop(1))
    Path("live/node-5/data/replication-offset-checkpoint").write_text("0\n1\norders 0 0\n")

    continue_without_original_disk(c, [1, 4, 5])
    check_all_messages_are_kept(c)
