"""Stories about brokers, their disks and their replicas."""

import json
import re
import shutil
import time
from pathlib import Path

from judges.live.advice.clients import within
from judges.live.advice.cluster import BROKERS, PLAIN_JAAS_KEY, PLAIN_USERS, SMALL_CLUSTER
from judges.live.advice.story import story
from judges.support.nodes import Process


def two_disks(node):
    return {"log.dirs": f"/srv/live/node-{node}/data,/srv/live/node-{node}/more"}


@story
def no_offsets_topic(c):
    """A single broker has Kafka's default of three replicas for the internal topics."""
    c.create([4])
    c.topic("orders", "4")
    c.write("orders")
    c.given("no group works", not c.count_working_groups("orders", seconds=3))

    fix = c.audit("before").advises("no-offsets-topic", "and restart")
    c.edit([4], dict(re.findall(r"([a-z.]+)=(\d+)", fix["summary"])))
    c.check("the broker starts", c.restart(4))
    c.check("groups work", c.count_working_groups("orders"))
    c.check("transactions work", c.can_transact("orders"))
    c.check_silence("no-offsets-topic")


@story
def unreplicated_offsets(c):
    """A cluster grew from one broker to three. The first reassignment covers only one partition."""
    c.create(brokers=SMALL_CLUSTER, start=[4])
    c.topic("orders", "4")
    c.write("orders")
    c.given("a group works", c.count_working_groups("orders"))
    c.start(5, 6)
    c.do(c.reassignment({("orders", 0): [5, 6, 4]}))
    c.settle()

    c.audit("before").advises("unreplicated-offsets", "add replicas to every partition")
    c.follow(c.reassignment({("__consumer_offsets", 0): [4, 5, 6]}))
    c.settle()
    audit = c.audit("one-of-six")
    c.check("audit warns of the other partitions", "unreplicated-offsets" in audit.alarms, audit)

    c.follow(c.reassignment({("__consumer_offsets", number): [4, 5, 6] for number in range(6)}))
    c.settle()
    c.check_silence("unreplicated-offsets")
    c.stop(4)
    c.check("all groups work without broker 4", c.count_working_groups("orders", 6) == 6)


@story
def min_isr(c):
    """Two replicas have min.insync.replicas=2. Then a follower cannot log in to its leader."""
    c.create(brokers={"replica.lag.time.max.ms": 2000})
    c.topic("wider", "4:5", "min.insync.replicas=2")
    c.topic("lower", "4:5", "min.insync.replicas=2")
    c.audit("before").advises("at-min-isr", "needs more of them")
    c.follow(
        c.reassignment({("wider", 0): [4, 5, 6]}),
        "kafka-configs --alter --topic lower --add-config min.insync.replicas=1",
    )
    c.settle()
    c.check_silence("at-min-isr")
    c.stop(5)
    c.check("both take writes without broker 5", c.can_write("wider") and c.can_write("lower"))
    c.start(5)
    c.settle()

    wrong_login = {
        "inter.broker.listener.name": "SASL_PLAINTEXT",
        "sasl.mechanism.inter.broker.protocol": "PLAIN",
        PLAIN_JAAS_KEY: PLAIN_USERS + ' username="admin" password="wrong";',
    }
    c.stop(6)
    c.edit([6], wrong_login)
    c.start(6)
    c.topic("slow", "4:6", "min.insync.replicas=2")
    c.write("slow")
    c.given("writes are refused", within(10, lambda: c.write("slow") == "NOT_ENOUGH_REPLICAS"))

    c.audit("lagging").advises("under-min-isr", "lowering min.insync.replicas")
    c.follow("kafka-configs --alter --topic slow --add-config min.insync.replicas=1")
    c.check("writes go on, and can be read", c.can_write("slow") and c.read("slow") in (1, 2))
    audit = c.audit("lowered")
    is_right = "under-replicated-partition" in audit.codes and "under-min-isr" not in audit.codes
    c.check("audit still names the missing replicas", is_right, audit)


def lose_broker_6(c):
    """Only broker 6 had the topic `lone`, and the last 5 of the 105 messages of `behind`."""
    c.create(brokers={"offsets.topic.replication.factor": 2})
    c.topic("safe", "6:5")
    c.topic("behind", "6:5")
    c.topic("lone", "6")
    c.write("safe", 100)
    c.write("behind", 100)
    c.write("lone")

    c.stop(5)
    c.write("behind", 5)
    c.do("kafka-configs --alter --topic behind --add-config max.message.bytes=100000")
    c.stop(6)
    shutil.rmtree("live/node-6")
    c.start(5)
    time.sleep(1)


def give_up_broker_6(c, code):
    """Follows the long advice of `explain broker-down`, beginning with the command of `audit`."""
    audit = c.audit("before")
    c.check("the election has a warning", "losing" in audit.warning(code, "unclean election"))
    fixes = audit.fixes(code)
    earlier = fixes[: fixes.index(audit.advises(code, "unclean election"))]
    backups = [fix for fix in earlier if fix["kind"] == "backup" and "behind-0" in fix["summary"]]
    c.check("it comes after a backup on broker 5", any(5 in fix["nodes"] for fix in backups))
    c.follow(
        *audit.commands(code),
        "kafka-leader-election --election-type unclean --topic safe --partition 0",
        "kafka-topics --delete --topic lone",
    )
    c.follow(
        "kafka-topics --create --topic lone --partitions 1 --replication-factor 1",
        c.reassignment({("safe", 0): [5, 4], ("behind", 0): [5, 4]}),
    )
    c.settle()


def check_life_without_broker_6(c):
    c.check("all topics work", all(map(c.can_write, ("safe", "behind", "lone"))))
    count = c.read("behind")
    c.check("only the messages that broker 6 alone had are lost", count == 101, count)
    audit = c.audit("after")
    c.check("audit names only the elections", audit.alarms <= {"unclean-election"}, audit)


@story
def broker_gone(c):
    """A broker and its disk are gone for good."""
    lose_broker_6(c)
    give_up_broker_6(c, "broker-down")
    c.follow("kafka-cluster unregister --id 6")
    check_life_without_broker_6(c)


@story
def unregistered_broker(c):
    """A broker and its disk are gone for good, and it was unregistered at once."""
    lose_broker_6(c)
    c.do("kafka-cluster unregister --id 6")
    give_up_broker_6(c, "unregistered-broker")
    check_life_without_broker_6(c)


@story
def stalled_reassignment(c):
    """A throttled reassignment waits for a broker that is down."""
    c.create()
    c.topic("orders", "4:5")
    c.topic("other", "4:6")
    c.write("orders", 20, size=500000)
    move = {("orders", 0): [4, 6]}
    c.do(c.reassignment(move, "--execute --throttle 1024"))
    c.stop(6)
    time.sleep(1)

    c.audit("before").advises("broker-down", "with --cancel and --preserve-throttles")
    c.follow(c.reassignment(move, "--cancel --preserve-throttles"))
    replicas = c.partitions()["orders", 0].replicas
    c.check("the old replicas are back", replicas == [4, 5] and c.can_write("orders"), replicas)
    audit = c.audit("after")
    c.check("audit forgets the reassignment", "cancel" not in str(audit.fixes("broker-down")))
    c.check("audit names the throttle that is left", "leftover-throttle" in audit.codes, audit)


@story
def single_rack(c):
    """Both replicas of each partition are in rack a."""
    c.create(each={4: {"broker.rack": "a"}, 5: {"broker.rack": "a"}, 6: {"broker.rack": "b"}})
    c.topic("orders", "4:5,5:4")
    c.write("orders")

    c.audit("before").advises("single-rack", "spread the replicas")
    Path("work/topics.json").write_text('{"version": 1, "topics": [{"topic": "orders"}]}')
    options = "--generate --topics-to-move-json-file work/topics.json --broker-list 4,5,6"
    proposal = json.loads(c.tool(f"kafka-reassign-partitions {options}").output.splitlines()[-1])
    moves = {("orders", it["partition"]): it["replicas"] for it in proposal["partitions"]}
    c.follow(c.reassignment(moves))
    time.sleep(1)
    c.settle()
    c.check_silence("single-rack")
    c.stop(4, 5)
    c.check("writes go on without rack a", within(5, lambda: c.can_write("orders")))


@story
def shared_endpoint(c):
    """Broker 6 has a copy of the advertised.listeners of broker 5."""

    def address_of(node):
        listeners = f"PLAINTEXT://localhost:910{node},SASL_PLAINTEXT://localhost:920{node}"
        return {"advertised.listeners": listeners}

    c.create(each={6: address_of(5)})
    c.topic("orders", "6:4")
    c.given("writes fail", not c.can_write("orders"))

    c.audit("before").advises("shared-endpoint", "different addresses in advertised.listeners")
    c.edit([6], address_of(6))
    audit = c.audit("edited")
    c.check("audit is not silent before the restart", "shared-endpoint" in audit.codes)
    c.check("writes work", c.restart(6) and c.can_write("orders"))
    c.check_silence("shared-endpoint")


@story
def failed_directory(c):
    """One of the two disks of broker 6 fails, and is replaced."""
    c.create(each={6: two_disks(6)}, every={"log.flush.offset.checkpoint.interval.ms": 500})
    c.topic("orders", "6:4:5,6:5:4")
    c.write("orders", 10)
    disk = Path("live/node-6/more")
    shutil.rmtree(disk)
    disk.touch()
    has_shrunk = within(25, lambda: any(len(it.isrs) < 3 for it in c.partitions().values()))
    c.given("a replica leaves the ISR", has_shrunk)
    disk.unlink()
    disk.mkdir()

    c.audit("before").advises("failed-directory", "restart broker 6")
    c.stop(6)
    audit = c.audit("replaced")
    has_started = c.start(6)
    is_right = has_started or audit.mentions("format")
    c.check("the broker starts on the new disk, or audit has said to format it", is_right)
    if not has_started:
        c.format(6, "--ignore-formatted")
        c.given("started", c.start(6))
    c.check("all replicas are in sync", c.settle() and c.can_write("orders"))
    time.sleep(2)
    c.check_silence("failed-directory", "removed-directory")


@story
def cordon(c):
    """At metadata.version 4.2, broker 4 cordons one of its two disks, and broker 5 its only one."""
    settings = {
        4: two_disks(4) | {"cordoned.log.dirs": "/srv/live/node-4/more"},
        5: {"cordoned.log.dirs": "*"},
    }
    c.create(flags=dict.fromkeys((1, *BROKERS), "--release-version 4.2"), each=settings)

    def brokers_that_use_cordoned_disks(topic):
        c.do(f"kafka-topics --create --topic {topic} --partitions 12 --replication-factor 1")
        time.sleep(1)
        disks = {4: Path("live/node-4/more"), 5: Path("live/node-5/data")}
        return [node for node, disk in disks.items() if any(disk.glob(f"{topic}-*"))]

    ignoring = brokers_that_use_cordoned_disks("before")
    audit = c.audit("before")
    audit.advises("ineffective-cordon", "upgrade metadata.version to 4.3-IV0")
    problem = str([it for it in audit.problems if it["code"] == "ineffective-cordon"])
    named = [node for node in BROKERS if f"broker {node}" in problem]
    c.check("audit names the cordons that have no effect", named == ignoring, ignoring)
    c.follow("kafka-features upgrade --release-version 4.3")
    time.sleep(2)
    c.check("the disks get no new replica", not brokers_that_use_cordoned_disks("after"))

    # That upgrade has made the quorum dynamic.
    c.audit("upgraded").advises("static-voters", "remove controller.quorum.voters")
    servers = {"controller.quorum.bootstrap.servers": "localhost:9301"}
    c.edit([1, *BROKERS], {"controller.quorum.voters": None} | servers)
    c.check("static-voters: the nodes start", c.restart(1, *BROKERS) and c.can_write("after"))
    c.check_silence("ineffective-cordon", "static-voters")


@story
def unclean_election(c):
    """A topic allows unclean elections, and has had one."""
    every = {"unclean.leader.election.interval.ms": 500}
    c.create([4, 5], brokers={"offsets.topic.replication.factor": 2}, every=every)
    c.topic("orders", "4:5", "unclean.leader.election.enable=true")

    def leader_while_only_stale_replica_runs(stale, complete):
        c.stop(stale)
        c.write("orders")
        c.stop(complete)
        c.start(stale)
        time.sleep(2)
        leader = c.partitions()["orders", 0].leader
        c.start(complete)
        c.settle()
        return leader

    c.given("an unclean election", leader_while_only_stale_replica_runs(5, 4) == 5)
    c.audit("before").advises("unclean-election", "unclean.leader.election.enable is false")
    c.follow(
        "kafka-configs --alter --topic orders --add-config unclean.leader.election.enable=false"
    )
    c.check("the partition now waits", leader_while_only_stale_replica_runs(4, 5) == -1)
    c.check("it keeps its message", c.read("orders") == 1)


@story
def replaced_directory(c):
    """The broker with the only replica comes back on an empty disk. The old one still exists."""
    disk = Path("live/node-5/data")
    original = Path("work/original-disk")

    def restart_on_empty_disk():
        c.stop(5)
        disk.rename(original)
        c.given("it starts on a new disk", c.format(5, "") and c.start(5))
        time.sleep(3)

    def restart_on_original_disk():
        c.stop(5)
        shutil.rmtree(disk)
        original.rename(disk)
        c.audit("mounted")
        c.check("the broker starts", c.start(5))
        time.sleep(3)
        c.audit("started")
        c.check("events gets its leader", balance_leaders() and c.settle())
        c.check("every message is back", c.read("events") == 9 and c.read("orders") == 9)
        c.check_silence("replaced-directory")

    def check_advice(audit, how_to_mount):
        stop = audit.advises("replaced-directory", "stop broker 5")
        mount = audit.advises("replaced-directory", how_to_mount)
        fixes = audit.fixes("replaced-directory")
        c.check("the stop comes before the mount", fixes.index(stop) < fixes.index(mount))

    def balance_leaders():
        # The controller would do this by itself, at a moment that the story cannot choose.
        c.tool("kafka-leader-election --election-type preferred --all-topic-partitions")
        return within(20, lambda: c.partitions()["events", 0].leader == 5)

    c.create([4, 5], brokers=SMALL_CLUSTER, every={"auto.leader.rebalance.enable": "false"})
    c.topic("events", "5")
    c.topic("orders", "5:4")
    c.given("there are messages", c.can_write("events", count=9) and c.can_write("orders", count=9))
    restart_on_empty_disk()
    # It is a race: a broker that reports its replicas before it is unfenced is elected at once.
    is_offline = c.partitions()["events", 0].leader < 0
    c.note(f"events is offline: {is_offline}")

    after_election = "mount the original disk"
    before_election = "new replicas aside, and mount that disk"
    check_advice(c.audit("before"), before_election if is_offline else after_election)
    restart_on_original_disk()

    restart_on_empty_disk()
    c.given("without the cure, the messages go", balance_leaders() and c.read("events") == 0)
    check_advice(c.audit("elected"), after_election)
    restart_on_original_disk()


MESSAGE_COUNT = 100
# Without eligible leader replicas, Kafka does not even mark an empty leader's election as unclean.
WITHOUT_ELR = {1: "--feature eligible.leader.replicas.version=0"}


def elect_broker_4(c):
    def is_elected():
        # The controller would do this by itself, at a moment that the story cannot choose.
        c.tool("kafka-leader-election --election-type preferred --all-topic-partitions")
        return c.partitions()["orders", 0].leader == 4

    c.given("broker 4 leads", within(30, is_elected))


def elect_empty_replica(c):
    """Brokers 5 and 6 stop, and then 4, which comes back on an empty disk and is elected."""
    c.create(every={"auto.leader.rebalance.enable": "false"}, flags=WITHOUT_ELR)
    c.topic("orders", "4:5:6")
    c.given("the messages are acknowledged", c.can_write("orders", count=MESSAGE_COUNT))
    c.stop(5, 6)
    c.stop(4)
    shutil.rmtree("live/node-4/data")
    c.given("broker 4 starts on a new disk", c.format(4, "") and c.start(4))
    elect_broker_4(c)
    c.given("its replica is empty", c.read("orders") == 0)


def count_messages_in(c, directory):
    """Reads the segments of a replica with Kafka's own tool."""
    files = ",".join(map(str, Path(directory).glob("*.log")))
    dump = Process(c.servers.RELEASE, "work/dump.out", "dump", "--files", files)
    dump.check()
    counts = re.findall(r" count: (\d+) .* isvalid: true", Path("work/dump.out").read_text())
    Path("work/dump.out").unlink()
    return sum(map(int, counts))


@story
def last_copies(c):
    """An empty replica was elected, and only the brokers that are down have the messages."""
    elect_empty_replica(c)
    audit = c.audit("controller", "live/node-1")
    errors = [it["code"] for it in audit.problems if it["severity"] == "error"]
    c.check("it is an error", "replaced-directory" in errors, errors)

    backup = audit.advises("broker-down", "back up orders-0 on brokers 5 and 6")
    start = audit.advises("broker-down", "start brokers 5 and 6")
    fixes = audit.fixes("broker-down")
    c.check("the backup comes before the start", fixes.index(backup) < fixes.index(start))
    backups = {node: c.folder / f"backup-{node}" for node in (5, 6)}
    for node, copy in backups.items():
        shutil.copytree(f"live/node-{node}/data/orders-0", copy)
    c.check("the brokers start", c.start(5, 6) and c.settle())

    counts = [c.read("orders"), *(count_messages_in(c, copy) for copy in backups.values())]
    c.check("every message is in the cluster or in a backup", MESSAGE_COUNT in counts, counts)
    audit = c.audit("after", "live/node-1")
    c.check("audit asks for no further backup", not audit.mentions("before you start"), audit)


@story
def last_copies_without_backup(c):
    """The same, but the brokers are simply started. That is why `audit` asks for the backup."""
    elect_empty_replica(c)
    replicas = [f"live/node-{node}/data/orders-0" for node in (5, 6)]
    counts = [count_messages_in(c, replica) for replica in replicas]
    c.given("both brokers have every message", counts == [MESSAGE_COUNT] * 2, counts)

    c.given("the brokers start", c.start(5, 6) and c.settle())
    counts = [c.read("orders"), *(count_messages_in(c, replica) for replica in replicas)]
    c.check("Kafka has truncated the last copies", counts == [0, 0, 0], counts)
