"""Records whole server logs, with the files of their nodes. See tests/data/messages/README.md.

tests/judge record_server_logs DIR [STORY]...

Runs these stories in DIR, or all of them, and packs those in DIR/kept into the archives in
tests/data/messages that they belong to. The stories about clocks need Debian's libfaketime.
"""

import json
import os
import re
import signal
import subprocess
import sys
import time
from pathlib import Path

from judges.support import clusters, kafka
from judges.support.jvms import Tools
from judges.support.nodes import STARTED, Process, format_arguments, quorum_setting, wait_for
from judges.support.project import TESTS

OLD = "3.9.2"
MIDDLE = "4.1.2"
NEW = "4.4.0"
KEPT = Path("kept")
VOID_TABLE = 9
SHORT_REGISTRATION = "initial.broker.registration.timeout.ms=15000"
# Old releases bring a logger of their own, and SLF4J then prints the paths of both.
HARNESS_WARNING = re.compile(r"(?m)^SLF4J: .*\n")


def controller_address(node_id):
    return f"localhost:{9190 + node_id}"


class Node:
    """A node in its own JVM. All its launches write to one log, as in a real installation."""

    def __init__(self, story, node_id, release, roles, voters):
        self.release = release
        self.home = story / f"cluster/node-{node_id}"
        self.data = self.home / "data"
        self.file = self.home / "server.properties"
        self.log = story / f"node-{node_id}.log"
        self.address = f"localhost:{9090 + node_id}"
        self.process = None
        self.environment = dict(os.environ)

        listeners = []
        if "broker" in roles:
            listeners.append(f"PLAINTEXT://{self.address}")
        if "controller" in roles:
            listeners.append(f"CONTROLLER://{controller_address(node_id)}")

        self.home.mkdir(parents=True)
        self.log.touch()
        self.set(
            f"node.id={node_id}",
            f"process.roles={roles}",
            f"listeners={','.join(listeners)}",
            "controller.listener.names=CONTROLLER",
            quorum_setting(voters, controller_address, is_dynamic=False),
            f"log.dirs={self.data}",
            f"offsets.topic.replication.factor={len(voters)}",
            f"log.cleaner.dedupe.buffer.size={2 << 20}",
        )

    def set(self, *lines):
        """Adds lines to server.properties, in place of those with the same keys."""
        old_lines = self.file.read_text().splitlines() if self.file.exists() else []
        settings = dict(line.split("=", 1) for line in [*old_lines, *lines])
        self.file.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))

    def format(self, **options):
        arguments = format_arguments(self.file, **options)
        Process(self.release, Path("work/format.log"), "storage", *arguments).check()

    def launch(self):
        self.launch_position = self.log.stat().st_size
        # With a pipe in between, a limit on the node's files does not apply to its log.
        with self.log.open("a") as log:
            writer = subprocess.Popen(["cat"], stdin=subprocess.PIPE, stdout=log)
        with writer.stdin as pipe:
            command = [kafka.RUN, "logging", self.release, self.file]
            self.process = subprocess.Popen(command, stdout=pipe, stderr=pipe, env=self.environment)

    def set_clock(self, offset: str) -> None:
        """Shifts the clock of this node alone, as by `-2h`. Call it once before the launch."""
        file = self.log.with_suffix(".clock")
        file.write_text(offset)
        self.environment |= {
            "LD_PRELOAD": str(next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))),
            "FAKETIME_TIMESTAMP_FILE": str(file),
            "FAKETIME_CACHE_DURATION": "1",
            "FAKETIME_DONT_FAKE_MONOTONIC": "1",
            "FAKETIME_FORCE_MONOTONIC_FIX": "0",
        }

    def expect(self, text):
        """Waits until this launch has logged a text."""

        def is_logged():
            return text.encode() in self.log.read_bytes()[self.launch_position :]

        wait_for(f"{text!r} in {self.log}", is_logged)

    def start(self):
        self.launch()
        self.expect(STARTED)

    def fail_to_start(self):
        self.launch()
        wait_for("the end of the process", lambda: self.process.poll() is not None)

    def stop(self, how=signal.SIGTERM):
        self.process.send_signal(how)
        self.process.wait()


class Story:
    def __init__(self, name):
        self.home = Path(name).absolute()
        clusters.remove(self.home)
        self.nodes = []
        self.drops_packets = False

    def add(self, node_id, release, roles="broker,controller", voters=(1,)):
        self.nodes.append(Node(self.home, node_id, release, roles, voters))
        return self.nodes[-1]

    def start_cluster(self, release, voters=(1,), settings=()):
        """Starts combined nodes, and creates a topic."""
        nodes = [self.add(node_id, release, voters=voters) for node_id in voters]
        for node in nodes:
            node.set(*settings)
            node.format()
        for node in nodes:
            node.launch()
        for node in nodes:
            node.expect(STARTED)

        tools = Tools(nodes[0].address, ".", "work/tools.log")
        options = f"--partitions 4 --replication-factor {len(nodes)}"
        tools.run(f"kafka-topics --create --topic orders {options}")
        tools.kill()
        nodes[0].expect("Created log for partition orders-")
        return nodes

    def start_pair(self, release: str) -> tuple[Node, Node]:
        """Starts controller 1 and broker 2."""
        nodes = (self.add(1, release, roles="controller"), self.add(2, release, roles="broker"))
        for node in nodes:
            node.format()
        for node in nodes:
            node.start()
        return nodes

    def drop_packets(self, selector: str) -> None:
        """Only in the network namespace of this script, and until the story ends."""
        ip(f"rule add pref 10 {selector} lookup {VOID_TABLE}")
        self.drops_packets = True

    def keep(self):
        """Copies the files and logs of one moment, and ends the nodes that still run."""
        time.sleep(8)
        for node in self.nodes:
            node.process.send_signal(signal.SIGSTOP)

        kept = KEPT / self.home.name
        clusters.remove(kept)
        clusters.copy(self.home, kept)
        # They are large, and no check needs them.
        for index in kept.rglob("*index"):
            index.unlink()
        for log in kept.glob("*.log"):
            log.write_text(HARNESS_WARNING.sub("", log.read_text()))

        for node in self.nodes:
            node.stop(signal.SIGKILL)
        if self.drops_packets:
            ip("rule del pref 10")


def ip(command: str) -> None:
    subprocess.run(["ip", *command.split()], check=True)


def prepare_to_drop_packets() -> None:
    """Adds a link that leads nowhere. Unlike a blackhole route, it gives the sender no error."""
    assert "ORACLE_ISOLATED" in os.environ
    ip("link add void type veth peer name void-peer")
    ip("link set void arp off up")
    Path("/proc/sys/net/ipv4/conf/all/route_localnet").write_text("1")
    ip(f"route add default dev void table {VOID_TABLE}")

    # The rule that delivers packets on loopback must come after those that drop some.
    ip("rule add pref 100 lookup local")
    ip("rule del pref 0")


def failed_disk(story):
    """The second disk becomes read-only, as after a disk error. The broker keeps running."""
    first = story.home / "cluster/node-1/data"
    second = first.with_name("data-2")
    [node] = story.start_cluster(OLD, settings=[f"log.dirs={first},{second}"])
    subprocess.run(["mount", "--bind", "-o", "ro", second, second], check=True)
    node.expect("Stopping serving logs in dir")


def unreachable_voter(story):
    """The only voter is listed under an address at which it does not listen."""
    node = story.add(1, OLD)
    node.set("controller.quorum.voters=1@kafka.example:9191")
    node.format()
    node.fail_to_start()


def other_cluster_id(story):
    """A new broker is formatted with a cluster ID of its own."""
    story.start_cluster(NEW)
    broker = story.add(2, NEW, roles="broker")
    broker.format(cluster_id="XuKV9HAAQNGKQ3zEPwcnPw")
    broker.fail_to_start()


def lost_and_found(story):
    """A file system check leaves its directory in the log directory."""
    [node] = story.start_cluster(NEW)
    node.stop()
    (node.data / "lost+found").mkdir()
    node.fail_to_start()


def rolled_back(story):
    """A node is started on a release that is older than its metadata.version."""
    [node] = story.start_cluster(MIDDLE)
    node.stop()
    node.release = OLD
    node.fail_to_start()


def lone_voter(story):
    """All three voters are stopped, and only one is started again."""
    nodes = story.start_cluster(MIDDLE, voters=(1, 2, 3))
    for node in nodes:
        node.stop(signal.SIGKILL)
    nodes[0].fail_to_start()


def first_start(story):
    story.start_cluster(NEW)


def restart_after_kill(story):
    [node] = story.start_cluster(OLD)
    node.stop(signal.SIGKILL)
    node.start()


def broker_before_controller(story):
    """The broker has to wait for the controller. Then each is restarted."""
    controller = story.add(1, MIDDLE, roles="controller")
    broker = story.add(2, MIDDLE, roles="broker")
    controller.format()
    broker.format()

    broker.launch()
    broker.expect("could not be established")
    controller.start()
    broker.expect(STARTED)

    for node in (broker, controller):
        node.stop()
        node.start()


def rolling_restart(story):
    for node in story.start_cluster(NEW, voters=(1, 2, 3)):
        node.stop()
        node.start()


def rolling_upgrade(story):
    for node in story.start_cluster(OLD, voters=(1, 2, 3)):
        node.stop()
        node.release = MIDDLE
        node.start()


def busy_day(story: Story, release: str) -> None:
    """A start, a rolling restart and a reassignment, while a producer writes with acks=all."""
    nodes = story.start_cluster(release, voters=(1, 2, 3))
    servers = ",".join(node.address for node in nodes)
    tools = Tools(servers, ".", "work/tools.log")
    tools.run("kafka-topics --create --topic clicks --replica-assignment 1:2,2:3,3:1")

    producer = Tools(servers, ".", "work/producer.log")
    load = "--topic clicks --num-records 1000000 --record-size 10 --throughput 5"
    command = [kafka.MAIN_CLASSES["produce"], "--bootstrap-server", servers, *load.split()]
    print("\t".join(command), file=producer.process.stdin)
    segments = nodes[0].data.glob
    wait_for("a message", lambda: any(it.stat().st_size for it in segments("clicks-*/*.log")))

    def is_in_sync() -> bool:
        lagging = tools.run("kafka-topics --describe --under-replicated-partitions")
        return lagging.is_accepted and "Topic:" not in lagging.output

    for node in nodes:
        node.stop()
        node.start()
        wait_for("full ISRs", is_in_sync, interval=2)

    targets = enumerate([[3, 1], [1, 2], [2, 3]])
    moves = [{"topic": "clicks", "partition": index, "replicas": ids} for index, ids in targets]
    Path("work/moves.json").write_text(json.dumps({"version": 1, "partitions": moves}))
    tools.run("kafka-reassign-partitions --execute --reassignment-json-file work/moves.json")
    for node in nodes:
        node.expect("is renamed to")
    producer.kill()
    tools.kill()


def busy_day_old(story: Story) -> None:
    busy_day(story, OLD)


def busy_day_new(story: Story) -> None:
    busy_day(story, NEW)


def started_together(story: Story) -> None:
    """Two processes of one node are launched at once, and one fails on the files of the other."""
    node = story.add(1, NEW)
    node.format()
    node.launch()
    first = node.process
    node.start()
    wait_for("the end of one process", lambda: first.poll() or node.process.poll())
    if node.process.poll():
        node.process = first


def first_process_dies(story: Story) -> None:
    """The lock of a running broker is deleted, and it is launched again. The first one fails."""
    _, broker = story.start_pair(NEW)
    first = broker.process
    (broker.data / ".lock").unlink()
    broker.set("listeners=PLAINTEXT://localhost:9099")
    broker.launch()
    broker.expect("DUPLICATE_BROKER_REGISTRATION")

    # Its next write to the metadata log fails.
    subprocess.run(["prlimit", "--pid", str(first.pid), "--fsize=1"], check=True)
    wait_for("the end of the first process", lambda: first.poll() is not None, seconds=90)
    broker.expect(STARTED)


def killed_with_elr(story: Story) -> None:
    """With eligible leader replicas, Kafka calls the next election unclean."""
    [node] = story.start_cluster(NEW)
    node.stop(signal.SIGKILL)
    node.start()


def unclean_election(story: Story) -> None:
    """The only replica in the ISR is stopped for good, and the other one is elected."""
    _, first = story.start_pair(NEW)
    second = story.add(3, NEW, roles="broker")
    second.format()
    second.start()
    tools = Tools(first.address, ".", "work/tools.log")
    unclean = "--config unclean.leader.election.enable=true"
    tools.run(f"kafka-topics --create --topic orders --replica-assignment 2:3 {unclean}")
    tools.kill()
    second.expect("Created log for partition orders-")

    second.stop()
    first.stop()
    second.start()


def cut_off_voters(story: Story) -> None:
    """The packets between three running controllers are dropped."""
    nodes = [story.add(it, NEW, roles="controller", voters=(1, 2, 3)) for it in (1, 2, 3)]
    for node in nodes:
        node.format()
    for node in nodes:
        node.launch()
    for node in nodes:
        node.expect("registration has been persisted")
    time.sleep(5)
    story.drop_packets("ipproto tcp dport 9191-9193")
    time.sleep(25)


def unreached_leader(story: Story) -> None:
    """The packets of a new broker do not reach the working controller."""
    story.start_cluster(NEW)
    broker = story.add(2, NEW, roles="broker")
    broker.set("controller.quorum.voters=1@127.0.0.9:9191", SHORT_REGISTRATION)
    broker.format()
    story.drop_packets("to 127.0.0.9")
    broker.fail_to_start()


def never_registered(story: Story) -> None:
    """A new broker fetches the metadata, but the controller refuses its log directory."""
    _, broker = story.start_pair(NEW)
    clone = story.add(3, NEW, roles="broker")
    clone.set(SHORT_REGISTRATION)
    clone.data.mkdir()
    identity = (broker.data / "meta.properties").read_text()
    (clone.data / "meta.properties").write_text(identity.replace("node.id=2", "node.id=3"))
    clone.fail_to_start()


def clock_set_back(story: Story) -> None:
    """A startup fails. Its cause is removed, and the clock set back, before the next one."""
    [node] = story.start_cluster(NEW)
    node.stop()
    (node.data / "lost+found").mkdir()
    node.fail_to_start()
    (node.data / "lost+found").rmdir()
    node.set_clock("-100m")
    node.start()


def clock_goes_back(story: Story) -> None:
    """The clock of a running broker goes back, and then its controller is restarted."""
    controller = story.add(1, NEW, roles="controller")
    broker = story.add(2, NEW, roles="broker")
    broker.set_clock("+0")
    for node in (controller, broker):
        node.format()
        node.start()

    broker.set_clock("-10m")
    time.sleep(2)
    controller.stop()
    broker.expect("could not be established")
    controller.start()
    time.sleep(10)


def refused_commands(story: Story) -> None:
    """Each file has what a tool printed. Broker 3 has been unregistered."""
    _, broker = story.start_pair(NEW)
    retired = story.add(3, NEW, roles="broker")
    retired.format()
    retired.start()
    retired.stop()

    tools = Tools(broker.address, ".", "work/tools.log")
    tools.run("kafka-topics --create --topic orders")
    tools.run("kafka-cluster unregister --id 3")
    for name, command in {
        "topic-exists": "kafka-topics --create --topic orders",
        "too-few-brokers": "kafka-topics --create --topic clicks --replication-factor 2",
        "assigned-to-controller": "kafka-topics --create --topic clicks --replica-assignment 1",
        "assigned-to-retired": "kafka-topics --create --topic clicks --replica-assignment 3",
        "assigned-to-nobody": "kafka-topics --create --topic clicks --replica-assignment 7",
        "no-authorizer": "kafka-acls --list",
    }.items():
        (story.home / f"{name}.txt").write_text(tools.run(command).output)
    tools.kill()


FAILURES = [
    failed_disk,
    unreachable_voter,
    other_cluster_id,
    lost_and_found,
    rolled_back,
    lone_voter,
]
HEALTHY = [
    first_start,
    restart_after_kill,
    broker_before_controller,
    rolling_restart,
    rolling_upgrade,
    busy_day_old,
    busy_day_new,
]
CIRCUMSTANCES = [
    started_together,
    first_process_dies,
    killed_with_elr,
    unclean_election,
    cut_off_voters,
    unreached_leader,
    never_registered,
    clock_set_back,
    clock_goes_back,
    refused_commands,
]
ARCHIVES = {"whole-logs": FAILURES + HEALTHY, "circumstances": CIRCUMSTANCES}
STORIES = {it.__name__.replace("_", "-"): it for stories in ARCHIVES.values() for it in stories}


def main(arguments):
    if not arguments or any(name not in STORIES for name in arguments[1:]):
        sys.exit(__doc__)

    kafka.isolate_in(Path(arguments[0]), [OLD, MIDDLE, NEW], may_exist=True)
    prepare_to_drop_packets()
    for name in arguments[1:] or STORIES:
        story = Story(name)
        STORIES[name](story)
        story.keep()
        print(name, flush=True)

    for archive, stories in ARCHIVES.items():
        names = sorted(path.name for path in KEPT.iterdir() if STORIES[path.name] in stories)
        if names:
            file = TESTS / f"data/messages/{archive}.tar.zst"
            pack = ["tar", "-I", "zstd -19", "--sort=name", "--numeric-owner", "-cf", file]
            subprocess.run([*pack, "-C", KEPT, *names], check=True)


if __name__ == "__main__":
    main(sys.argv[1:])
