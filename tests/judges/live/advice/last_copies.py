"""Stories in which the repair of a damaged cluster could erase the last copy of some messages."""

import os
import re
import shlex
import shutil
import subprocess
import time
from pathlib import Path

from judges.live.advice.brokers import count_messages_in, two_disks
from judges.live.advice.clients import within
from judges.live.advice.cluster import BROKER_SETTINGS, SMALL_CLUSTER
from judges.live.advice.operator import TRUE_CONDITIONS, Operator
from judges.live.advice.quorum import static_voters
from judges.live.advice.starts import count_messages_in_cluster
from judges.live.advice.story import AdviceChanged, story, story_on_both_releases
from judges.support import kraftlens
from judges.support.nodes import initial_controllers
from judges.support.project import PROJECT

# A broker that starts before the controllers must not give up.
PATIENCE = {"initial.broker.registration.timeout.ms": 120000}
SETTINGS = PATIENCE | {"offsets.topic.replication.factor": 2}
# A plan that is still not done after this many audits is a loop.
MAX_AUDITS = 6
IN_AN_OUTAGE = "during a planned outage only"
IF_BACKUP_IS_ENOUGH = (
    "if you accept that only the backup keeps the messages that the new leader lacks"
)
IF_RESTORABLE = "if a backup or another broker has the messages"
WHEN_READY = "when you are ready to repair or replace the disk"
RESTORE = "only the .log files whose offsets the replica lacks"
RESTORE_DIRECTORY = "copy the missing partition directories, without their index files"


def directories_of(nodes):
    return [f"live/node-{node}" for node in nodes]


def find_in(text, pattern):
    match = re.search(pattern, text, re.MULTILINE)
    if not match:
        raise AdviceChanged(pattern)
    return match


class Rescuer(Operator):
    """An Operator who also pastes the printed backup, runs commands, and recovers the cluster.

    `conditions` has the kinds or the words of the further conditions that hold. `by_hand` maps the
    words of a step to the function that carries it out. With `recovers=False`, the rescuer takes
    the steps that are offered instead of `recover`.
    """

    def __init__(self, cluster, harmful, conditions=(), by_hand=None, recovers=True):
        super().__init__(cluster, harmful)
        self.conditions = {*TRUE_CONDITIONS, *conditions}
        self.by_hand = by_hand or {}
        self.recovers = recovers
        self.unpacked_tars = []
        self.audits = []
        self.options = []

    def follow(self, *nodes):
        """Audits these nodes, and takes the steps. Returns the last audit."""
        if len(self.audits) == MAX_AUDITS:
            raise AdviceChanged(f"the steps have no end: {self.kinds}")
        audit = self.c.audit("plan", *directories_of(nodes), *self.options)
        self.audits.append(audit)

        for step in filter(self.applies, audit.steps):
            action = step["action"]
            kind = action.get("fix", action["kind"])
            self.kinds.append(kind)
            self.c.note(f"step: {step['summary']}")

            if kind == "check":
                return self.follow(*sorted({*nodes, *action["nodes"]}))
            if kind == "inspect-brokers":
                return self.follow(*sorted({*nodes, *action["brokers"]}))
            if kind == "recover":
                self.recover(step["command"]["argv"])
                break
            self.take_step(kind, step, audit)
            if "run `kraftlens audit` again" in step["summary"].lower():
                return self.follow(*nodes)
        return audit

    def applies(self, step):
        action = step["action"]
        if action["kind"] == "recover" and not self.recovers:
            return False
        # A lost node can be neither audited nor started. So its check protects nothing.
        if action.get("fix", action["kind"]) in ("inspect", "check", "start"):
            nodes = {*action["nodes"], *action.get("voters", ())}
            if not nodes <= self.c.settings_by_node.keys():
                return False
        condition = step["onlyIf"]
        return not condition or not self.conditions.isdisjoint(
            (condition["kind"], condition["summary"])
        )

    def take_step(self, kind, step, audit):
        action = step["action"]
        match kind:
            case "backup" if "paths" in action:
                self.paste_tar(audit.page, action["paths"])
            case "backup":
                self.back_up_replicas(step["summary"], action["nodes"])
            case "stop":
                self.stop(action["nodes"])
            case "wait" if "is fenced" in step["summary"]:
                self.wait(
                    lambda: (
                        not self.c.admin().list_topics(timeout=10).brokers.keys() - self.c.running
                    )
                )
            case "inspect" | "wait" | "verify-deep":
                pass
            case "run" | "disable-unclean-elections" if step["command"]:
                self.c.follow(shlex.join(step["command"]["argv"]))
            case "format":
                [node] = action["nodes"]
                arguments = step["command"]["argv"][1:]
                is_accepted = self.c.attempt(self.c.servers.nodes.tell, node, *arguments)
                self.c.check("Kafka formats the directory", is_accepted)
            case "manual" | "edit-files":
                self.do_by_hand(step["summary"], audit)
            case _:
                self.take(kind, action)

    def stop(self, nodes):
        """A controlled shutdown needs the controller, so that goes last."""
        for node in sorted(self.c.running.intersection(nodes), reverse=True):
            self.c.stop(node)
        # A broker with a failed disk keeps its locks until its process ends.
        self.c.kill(*self.c.servers.crashing_nodes.intersection(nodes))

    def do_by_hand(self, summary, audit):
        for words, carry_out in self.by_hand.items():
            if words in summary:
                carry_out(audit)
                return
        raise AdviceChanged(f"a step that says: {summary}")

    def paste_tar(self, page, paths):
        """Runs the lines that the page has for these paths, and unpacks the result elsewhere."""
        arguments = re.escape(shlex.join(paths))
        line = find_in(page, rf"^ +(pack\(\) .*\n.* {arguments} && .*)$")[1]
        save_dir = self.new_directory()
        environment = os.environ | {"SAVE_DIR": str(save_dir), "LC_ALL": "C"}
        tar = subprocess.run(line, shell=True, env=environment, capture_output=True, text=True)
        self.c.note(f"$ {line}\nstatus {tar.returncode}\n{tar.stderr}")
        self.c.check("the printed backup runs", tar.returncode == 0, tar.stderr.strip())

        [archive] = save_dir.iterdir()
        unpacked = self.new_directory()
        subprocess.run(["tar", "-xf", archive, "-C", unpacked], check=True)
        self.unpacked_tars.append(unpacked)
        self.backups.append(unpacked)

    def back_up_replicas(self, summary, nodes):
        """Copies no more than the step names."""
        if "back up the log directories" in summary:
            self.back_up(f"live/node-{node}/data" for node in nodes)
            return

        names = find_in(summary, r"back up (.*?) on brokers? \d")[1]
        for node in nodes:
            for partition in re.findall(r"[\w.]+-\d+", names):
                for replica in Path(f"live/node-{node}").glob(f"*/{partition}"):
                    copy = self.new_directory()
                    shutil.copytree(replica, copy / partition)
                    self.backups.append(copy)

    def recover(self, argv):
        """Creates the plan, and takes the steps that `recover` prints."""
        self.stop(set(self.c.running))
        page = self.run_kraftlens(*argv[1:])
        plan = find_in(page, r"Review it: +kraftlens verify (\S+)")[1]
        self.run_kraftlens("verify", plan)

        names = find_in(page, r"On nodes? (.*), without starting any yet, run")[1]
        nodes = [int(node) for node in re.findall(r"\d+", names)]
        for node in nodes:
            settings = self.c.settings_by_node[node]
            directories = settings["log.dirs"].split(",")
            if "metadata.log.dir" in settings:
                directories.append(settings["metadata.log.dir"])
            self.run_kraftlens("apply", plan, f"--node={node}", *directories, "--yes")
        for file in Path().glob(f"{plan}*"):
            shutil.move(file, self.c.folder)

        find_in(page, "Start all nodes together")
        self.start(nodes)

    def run_kraftlens(self, *args):
        run = kraftlens.run(self.c.binary, *args)
        self.c.note(f"$ kraftlens {shlex.join(args)}\n{run.stdout}{run.stderr}")
        self.c.check(f"{args[0]} accepts the advice", run.returncode != 2, run.stderr.strip())
        return run.stdout


def most_messages_in(c, backups):
    """Of the copies of orders-0. A link to a replica is not a copy."""
    counts = [0]
    for backup in backups:
        for directory, _, files in os.walk(backup):
            if Path(directory).name == "orders-0" and any(it.endswith(".log") for it in files):
                counts.append(count_messages_in(c, directory))
    return max(counts)


def forget(c, *nodes):
    """These stopped nodes are lost, with their disks."""
    for node in nodes:
        shutil.rmtree(f"live/node-{node}")
        del c.settings_by_node[node]


def check_the_end(c, alarms=()):
    """The cluster works, and `audit` has no errors or warnings but these."""
    c.check("writes work", within(30, lambda: c.can_write("orders")))
    audit = c.audit("after", *directories_of(sorted(c.settings_by_node)))
    c.check("audit finds nothing else afterwards", audit.alarms <= set(alarms), audit)


def is_offline(c):
    return c.partitions()["orders", 0].leader < 0


def address_of(controller):
    return f"localhost:930{controller}"


def dynamic_voters(*nodes):
    servers = ",".join(map(address_of, nodes))
    return {"controller.quorum.voters": None, "controller.quorum.bootstrap.servers": servers}


def add_combined_node(c, node, more, flags=""):
    listeners = f"PLAINTEXT://localhost:910{node},CONTROLLER://{address_of(node)}"
    settings = {"process.roles": "broker,controller", "listeners": listeners}
    c.add(node, BROKER_SETTINGS | SETTINGS | settings | more, flags)


def lose_two_of_three_combined_nodes(c):
    """Node 4 survives a power cut, and 2 and 3 do not. Nodes 5 and 6 are only formatted."""
    voters = (2, 3, 4)
    assignments = {"orders": "4:2:3", "payments": "2:3:4", "events": "3:4:2"}

    c.servers.crashing_nodes.update(range(2, 7))
    flags = initial_controllers(voters, address_of)
    for node in voters:
        add_combined_node(c, node, dynamic_voters(*voters), flags)
    c.given("the voters start", c.start(*voters))
    for topic, assignment in assignments.items():
        c.topic(topic, assignment, "min.insync.replicas=2")
    c.topic("pair", "4:2")
    topics = [*assignments, "pair"]
    c.given("the messages are acknowledged", all(c.can_write(it, count=100) for it in topics))
    c.given("all replicas are in sync", c.settle())

    c.kill(*voters)
    forget(c, 2, 3)
    for node in (5, 6):
        add_combined_node(c, node, dynamic_voters(*voters), "--no-initial-controllers")
    return topics


def recover_from_one_combined_node(c):
    topics = lose_two_of_three_combined_nodes(c)
    rescuer = Rescuer(c, harmful=[5, 6], conditions=["voters-lost"])
    rescuer.follow(4, 5, 6)
    c.check("the steps end in a recovery", rescuer.kinds[-1:] == ["recover"], rescuer.kinds)
    c.check("the backup has the messages", most_messages_in(c, rescuer.backups) == 100)

    c.check("all nodes start", rescuer.start_the_rest())
    count_messages_in_cluster(c)
    counts = [c.read(topic) for topic in topics]
    c.check("the cluster has every message", counts == [100] * len(topics), counts)
    check_the_end(c)


@story
def lost_combined_nodes(c):
    """Two of three combined nodes are lost. A stand-in for one would bring empty replicas."""
    recover_from_one_combined_node(c)


@story
def lost_combined_nodes_on_3_9(c):
    """The same on Kafka 3.9.2, where a stand-in erased all messages in two of three runs."""
    c.servers.old_release = "3.9.2"
    c.servers.old_nodes.update(range(2, 7))
    recover_from_one_combined_node(c)


def fail_disk_of_last_replica(c):
    """Broker 5 has 100 of 110 messages, and is not in the ISR. Returns the disk that failed."""
    disks = two_disks(4) | {"metadata.log.dir": "/srv/live/node-4/metadata"}
    checkpoints = {"log.flush.offset.checkpoint.interval.ms": 500}
    c.servers.crashing_nodes.add(4)
    c.create([4, 5], brokers=SETTINGS | checkpoints, each={4: disks})
    c.topic("orders", "4:5")
    c.given("both brokers take 100 messages", c.can_write("orders", count=100) and c.settle())
    c.stop(5)
    c.given("broker 4 takes 10 more", c.settle() and c.can_write("orders", count=10))

    [replica] = Path("live/node-4").glob("*/orders-0")
    disk = replica.parent
    # Kafka keeps writing there, so it cannot be deleted in place.
    disk.rename(c.folder / "failed-disk")
    disk.touch()
    c.given("the partition goes offline", within(60, lambda: is_offline(c)))
    c.given("broker 5 is back, but is not elected", c.start(5) and is_offline(c))
    return disk


def continue_on_new_disk(c, conditions, audit_count=1):
    """Passes only the controller at first. Returns the rescuer, if the steps start broker 4."""
    disk = fail_disk_of_last_replica(c)

    def replace_disk(_audit):
        if disk.is_file():
            disk.unlink()
            disk.mkdir()

    def restore(_audit):
        c.given("the new disk is formatted", c.format(4, "--ignore-formatted"))
        indexes = shutil.ignore_patterns("*index")
        shutil.copytree("live/node-5/data/orders-0", disk / "orders-0", ignore=indexes)

    by_hand = {"check whether the disk is broken": replace_disk, RESTORE_DIRECTORY: restore}
    rescuer = Rescuer(c, [4], [WHEN_READY, *conditions], by_hand)
    rescuer.follow(1)
    for _ in range(audit_count - 1):
        if 4 not in c.running:
            rescuer.follow(1, 4, 5)
    if 4 not in c.running:
        raise AdviceChanged(f"the steps end without a start of broker 4: {rescuer.kinds}")
    c.check("all nodes start", rescuer.start_the_rest())
    return rescuer


def check_messages_of_broker_5(c, alarms=()):
    count = count_messages_in_cluster(c)
    c.check("the cluster has the messages of broker 5", count == 100, count)
    check_the_end(c, alarms)


@story
def new_disk(c):
    """The disk of the last in-sync replica fails, and is replaced. The cluster is then recovered."""
    continue_on_new_disk(c, [IN_AN_OUTAGE])
    check_messages_of_broker_5(c)


@story
def new_disk_with_restore(c):
    """The same, but the replica is restored from broker 5."""
    rescuer = continue_on_new_disk(c, [IF_RESTORABLE, IN_AN_OUTAGE])
    c.check("the steps restore the replica", "edit-files" in rescuer.kinds, rescuer.kinds)

    # Kafka may not elect a replica that has changed its disk. The next audit has the election.
    alarms = []
    if not within(20, lambda: not is_offline(c)):
        Rescuer(c, harmful=[], conditions=["dangerous"]).follow(1, 4, 5)
        alarms.append("unclean-election")
    check_messages_of_broker_5(c, alarms)


@story
def new_disk_with_election(c):
    """The same, but broker 5 is elected as a last resort, and the other nodes keep running."""
    rescuer = continue_on_new_disk(c, ["dangerous", "if the disk is new"], audit_count=3)
    c.check("the steps elect broker 5", "run" in rescuer.kinds, rescuer.kinds)
    check_messages_of_broker_5(c, ["unclean-election"])


@story
def restored_segment(c):
    """The only replica lacks its second segment. The nightly backup has that, but not the last four."""
    replica = Path("live/node-4/data/orders-0")
    nightly = c.folder / "nightly"

    def write_four_segments():
        # 25 of these messages fill a segment.
        return all(c.can_write("orders", count=25, size=41000) for _ in range(4))

    def restore(audit):
        [partition] = audit.start["partitions"]
        [gap] = partition["replicas"][0]["lacks"]
        for segment in nightly.glob("*.log"):
            if gap["firstOffset"] <= int(segment.stem) <= gap["lastOffset"]:
                for file in replica.glob(f"{segment.stem}.*"):
                    shutil.move(file, rescuer.new_directory())
                shutil.copy(segment, replica)

    c.create([4], brokers=PATIENCE | SMALL_CLUSTER)
    c.topic("orders", "4", "segment.bytes=1048576")
    c.given("100 messages are acknowledged", write_four_segments())
    shutil.copytree(replica, nightly)
    c.given("100 more are acknowledged", write_four_segments())
    c.given("the cluster stops", c.stop(4) and c.stop(1))
    (replica / f"{25:020}.log").unlink()

    rescuer = Rescuer(c, harmful=[4], conditions=[IF_RESTORABLE], by_hand={RESTORE: restore})
    audit = rescuer.follow(1, 4)
    c.check("a backup comes first", rescuer.kinds[:2] == ["backup", "edit-files"], rescuer.kinds)
    c.check("it has what the replica had", most_messages_in(c, rescuer.backups) == 175)
    c.check("the second audit allows the start", audit.verdict == "safe", audit.verdict)

    c.check("all nodes start", rescuer.start_the_rest())
    count = count_messages_in_cluster(c)
    c.check("the cluster has every message", count == 200, count)
    check_the_end(c)


def read_backup(c, replica):
    """Follows the recovery guide, in place of the story's cluster. Returns the number of messages."""
    guide = (PROJECT / "docs/recovery.md").read_text()
    recipe = find_in(guide, r"(?s)^## Reading a backup$(.*?)^## ")[1]
    configs = re.findall(r"`([a-z.]+=\S+?)`", recipe)
    consumer = find_in(recipe, r"kafka-console-consumer\.sh .*")[0]

    c.given("the cluster stops", c.stop(*c.running_brokers()) and c.stop(*c.running))
    forget(c, *c.settings_by_node)
    add_combined_node(c, 5, static_voters(5) | SMALL_CLUSTER)
    c.given("a throwaway Kafka starts", c.start(5))
    c.topic("rescued", "5", *configs)
    c.given("it stops", c.stop(5))

    partition = Path("live/node-5/data/rescued-0")
    for file in partition.iterdir():
        if file.name != "partition.metadata":
            file.unlink()
    for segment in replica.glob("*.log"):
        shutil.copy(segment, partition)
    c.check("it starts with the backup's segments", c.start(5))
    return c.tool(f"{consumer} --timeout-ms 15000").output.splitlines().count("x" * 10)


@story
def shorter_log_elected(c):
    """The last in-sync replica is lost. An unclean election takes the shorter of the other two."""
    c.servers.crashing_nodes.add(4)
    c.create(brokers=SETTINGS)
    c.topic("orders", "4:5:6")
    c.given("three brokers take 20 messages", c.can_write("orders", count=20) and c.settle())
    c.stop(5)
    c.given("two take 80 more", c.settle() and c.can_write("orders", count=80))
    c.stop(6)
    c.given("broker 4 takes 10 more", c.settle() and c.can_write("orders", count=10))
    c.kill(4)
    forget(c, 4)
    c.given("the others are back", c.start(5, 6) and within(60, lambda: is_offline(c)))

    page = kraftlens.output(c.binary, "audit", *directories_of((1, 5, 6)))
    is_hidden = "kafka-leader-election" not in page and "`kraftlens audit -v`" in page
    c.check("the default page only says where the election is", is_hidden)

    rescuer = Rescuer(c, harmful=[], conditions=["dangerous"])
    rescuer.follow(1, 5, 6)
    c.check("the steps end the outage", within(30, lambda: not is_offline(c)), rescuer.kinds)
    counts = [count_messages_in_cluster(c), most_messages_in(c, rescuer.backups)]
    c.check("the messages of broker 6 are in the cluster or in a backup", 100 in counts, counts)
    check_the_end(c, ["broker-down", "unclean-election"])

    fullest = max(rescuer.backups, key=lambda backup: most_messages_in(c, [backup]))
    count = read_backup(c, fullest / "orders-0")
    c.check("the guide gets all 100 out of the backup", count == 100, count)
    c.check("the backup still has them", most_messages_in(c, [fullest]) == 100)


def diverge(c):
    """Both brokers have 100 messages. Broker 4 has 50 more, and the new leader has 10 others."""
    c.create([4, 5], brokers=SETTINGS)
    c.topic("orders", "4:5")
    c.given("both brokers take 100 messages", c.can_write("orders", count=100) and c.settle())
    c.stop(5)
    c.given("broker 4 takes 50 more", c.settle() and c.can_write("orders", count=50))
    c.given("only broker 5 runs", c.stop(4) and c.start(5))

    c.do("kafka-leader-election --election-type unclean --topic orders --partition 0")
    c.given("it leads", within(30, lambda: c.read("orders") == 100))
    c.given("it takes 10 others", c.can_write("orders", count=10))


@story_on_both_releases
def diverged_broker_of_running_cluster(c):
    """Broker 4 is down with 50 messages that the running leader has replaced."""
    diverge(c)
    # For a minute, the replicas of a running broker count as still being created.
    time.sleep(65)
    rescuer = Rescuer(c, harmful=[4], conditions=[IF_BACKUP_IS_ENOUGH])
    audit = rescuer.follow(1, 4, 5)
    c.given("the audit sees both logs", "diverged-replica" in audit.alarms, audit)
    c.check("the steps start broker 4, and stop no other", c.running == {1, 4, 5}, rescuer.kinds)
    c.check("it catches up", rescuer.start_the_rest() and c.settle())

    counts = [count_messages_in_cluster(c), most_messages_in(c, rescuer.backups)]
    c.check("the cluster has 110 messages, and the backup 150", counts == [110, 150], counts)
    check_the_end(c, ["unclean-election"])


def diverge_behind_links(c):
    for node in (4, 5):
        Path(f"live/volumes/{node}").mkdir(parents=True)
        Path(f"live/node-{node}").mkdir()
        Path(f"live/node-{node}/data").symlink_to(f"../volumes/{node}")
    diverge(c)
    c.given("the cluster stops", c.stop(5) and c.stop(1))


def back_up_through_links(c, recovers):
    diverge_behind_links(c)
    rescuer = Rescuer(c, harmful=[4], recovers=recovers)
    rescuer.follow(1, 4, 5)
    c.check("all nodes start", rescuer.start_the_rest())

    count = count_messages_in_cluster(c)
    c.check("the cluster has the messages of the new leader", count == 110, count)
    count = most_messages_in(c, rescuer.unpacked_tars)
    c.check("the printed backup has the messages of broker 4", count == 150, count)
    check_the_end(c, ["unclean-election"])
    return rescuer.kinds


@story
def linked_directories(c):
    """Each log directory is a link to its volume, and a start would truncate 50 messages."""
    kinds = back_up_through_links(c, recovers=True)
    c.check("the steps end in a recovery", kinds[-1:] == ["recover"], kinds)


@story
def linked_directories_without_recover(c):
    """The same with the manual alternative, after which only the backup has those messages."""
    back_up_through_links(c, recovers=False)
    count = count_messages_in(c, "live/node-4/data/orders-0")
    c.check("Kafka has truncated broker 4", count < 150, count)
