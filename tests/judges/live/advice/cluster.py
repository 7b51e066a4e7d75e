"""The cluster of one story: controller 1 and some more nodes, in /srv/live."""

import json
import os
import re
import shutil
import subprocess
import textwrap
import time
from pathlib import Path

from judges.live.advice.clients import Clients, within
from judges.live.advice.story import Audit
from judges.support import kraftlens
from judges.support.clusters import remove
from judges.support.jvms import Tools
from judges.support.nodes import KAFKA_LOG, KafkaFailed, Nodes

# Lower IDs are controllers.
BROKERS = (4, 5, 6)
# How long the brokers get to apply a change, and to write it to their logs.
PAUSE_SECONDS = 0.6

PLAIN_JAAS_KEY = "listener.name.sasl_plaintext.plain.sasl.jaas.config"
PLAIN_USERS = (
    "org.apache.kafka.common.security.plain.PlainLoginModule required"
    ' user_admin="admin" user_alice="alice" user_bob="bob"'
)
SETTINGS = {
    "controller.quorum.voters": "1@localhost:9301",
    "controller.listener.names": "CONTROLLER",
    "listener.security.protocol.map": (
        "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT"
    ),
    "broker.heartbeat.interval.ms": 500,
    "broker.session.timeout.ms": 4000,
    "log.cleaner.dedupe.buffer.size": 2097152,
    "log.index.size.max.bytes": 4096,
    "num.network.threads": 1,
    "background.threads": 2,
}
BROKER_SETTINGS = {
    "sasl.enabled.mechanisms": "PLAIN",
    PLAIN_JAAS_KEY: PLAIN_USERS + ";",
    "auto.create.topics.enable": "false",
    "offsets.topic.num.partitions": 6,
    "transaction.state.log.num.partitions": 2,
    "group.initial.rebalance.delay.ms": 0,
    "replica.fetch.backoff.ms": 100,
    "replica.fetch.wait.max.ms": 200,
    "log.initial.task.delay.ms": 500,
    "log.retention.check.interval.ms": 1000,
    "initial.broker.registration.timeout.ms": 20000,
}
# Keeps `audit` silent about a cluster that is too small for __consumer_offsets.
SMALL_CLUSTER = {"offsets.topic.replication.factor": 1}
# Stands in for kafka-configs.sh, and prints its command for the JVM that has the real tool.
ECHOING_TOOL = '#!/usr/bin/env bash\nprintf "%q " "${0##*/}" "$@"\necho\n'


class Servers:
    """The JVMs, which serve one story after the other."""

    RELEASE = "4.4.0"
    OLD_RELEASE = "3.7.1"
    ALL_RELEASES = (RELEASE, OLD_RELEASE, "3.9.2")

    def __init__(self):
        addresses = ",".join(f"localhost:910{node}" for node in BROKERS)
        self.tools = Tools(addresses, ".", "work/tools.log")
        self.old_nodes = set()
        self.old_release = self.OLD_RELEASE
        # These get a JVM that can be killed without the other nodes.
        self.crashing_nodes = set()
        # Those of them that can also be killed without each other.
        self.lone_nodes = set()
        self.nodes = Nodes(self.release_of, self.jvm_key)
        self.nodes.ignore_halts(1)

    def release_of(self, node):
        return self.old_release if node in self.old_nodes else self.RELEASE

    def jvm_key(self, node):
        if node in self.lone_nodes:
            return node
        return self.release_of(node), node in self.crashing_nodes

    def replace_jvm_of_nodes(self):
        self.nodes.kill_all()
        self.nodes.ignore_halts(1)


class Cluster(Clients):
    def __init__(self, folder, binary, servers):
        self.folder = folder
        self.binary = binary
        self.servers = servers
        self.settings_by_node = {}
        self.running = set()
        self.audit_count = 0
        self.fault_count = 0
        folder.mkdir()
        remove(Path("live"))
        KAFKA_LOG.write_text("")

    def end(self):
        has_stopped = self.stop(*self.running_brokers()) and self.stop(*self.running)
        self.servers.nodes.kill(*self.servers.crashing_nodes)
        self.servers.crashing_nodes.clear()
        self.servers.lone_nodes.clear()
        self.servers.old_nodes.clear()
        self.servers.old_release = Servers.OLD_RELEASE
        shutil.copy(KAFKA_LOG, self.folder)
        # Such a node may still hold its ports.
        log = KAFKA_LOG.read_text(errors="replace")
        if not has_stopped or re.search("would have halted|Fatal error", log):
            self.servers.replace_jvm_of_nodes()

    # What a story reports.

    def note(self, text):
        with open(self.folder / "story.txt", "a") as file:
            print(time.strftime("%T"), text, file=file)

    def check(self, claim, holds, seen=""):
        """Judges kraftlens."""
        line = f"  {'ok' if holds else 'FAULT':5} {claim}"
        if str(seen):
            line += f" [{seen}]"
        print(line, flush=True)
        self.note(line)
        self.fault_count += not holds

    def given(self, claim, holds, seen=""):
        """Makes sure that the story is in the state that it is about."""
        self.note(f"given: {claim}: {bool(holds)} {seen}")
        if not holds:
            raise RuntimeError(f"the state was not made: {claim} [{seen}]")

    # Nodes.

    def running_brokers(self):
        return sorted(self.running.intersection(BROKERS))

    def attempt(self, action, *args, **options):
        """Calls a method of Nodes. Returns whether it succeeded."""
        try:
            action(*args, **options)
        except KafkaFailed as failure:
            self.note(f"{action.__name__}: {failure}")
            return False
        return True

    def edit(self, nodes, changes):
        """Changes server.properties. A value of None removes its key."""
        self.note(f"edit {nodes}: {changes}")
        for node in nodes:
            merged = self.settings_by_node.get(node, {}) | changes
            settings = {key: value for key, value in merged.items() if value is not None}
            self.settings_by_node[node] = settings
            file = Path(f"live/node-{node}/server.properties")
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))

    def create(self, nodes=BROKERS, brokers=None, every=None, each=None, flags=None, start=None):
        """Formats controller 1 and `nodes`, and starts them, or only it and those in `start`.

        `brokers`, `every` and `each[NODE]` are further settings. `flags[NODE]` is for kafka-storage.
        """
        for node in (1, *nodes):
            of_role = (brokers or {}) if node in BROKERS else {}
            settings = of_role | (every or {}) | (each or {}).get(node, {})
            self.add(node, settings, (flags or {}).get(node, ""))
        self.given("started", self.start(1, *(nodes if start is None else start)))

    def add(self, node, more, flags=""):
        """Writes a node's server.properties with these further settings, and formats it."""
        settings = SETTINGS | {"node.id": node, "log.dirs": f"/srv/live/node-{node}/data"}
        if node in BROKERS:
            listeners = f"PLAINTEXT://localhost:910{node},SASL_PLAINTEXT://localhost:920{node}"
            settings |= {"process.roles": "broker", "listeners": listeners} | BROKER_SETTINGS
        else:
            listeners = f"CONTROLLER://localhost:930{node}"
            settings |= {"process.roles": "controller", "listeners": listeners}
        self.edit([node], settings | more)
        self.given("formatted", self.format(node, flags))

    def is_controller(self, node):
        return "controller" in self.settings_by_node[node]["process.roles"]

    def format(self, node, flags):
        return self.attempt(self.servers.nodes.format, node, flags)

    def start(self, *nodes, waits=True):
        self.note(f"start {nodes}")
        created = [node for node in nodes if self.attempt(self.servers.nodes.begin_start, node)]
        self.running.update(created)
        are_up = not waits or self.attempt(self.servers.nodes.finish, *created, seconds=45)
        return len(created) == len(nodes) and are_up

    def stop(self, *nodes):
        self.note(f"stop {nodes}")
        self.running.difference_update(nodes)
        return self.attempt(self.servers.nodes.stop, *nodes, seconds=15)

    def kill(self, *nodes):
        """Kills the JVM of `Servers.crashing_nodes`, with these nodes in it."""
        self.note(f"kill {nodes}")
        self.running.difference_update(nodes)
        self.servers.nodes.kill(*nodes)

    def restart(self, *nodes):
        """Restarts them one at a time. Returns whether all came back."""
        for node in nodes:
            self.stop(node)
            if not self.start(node):
                return False
            self.settle()
        return True

    def upgrade(self, *nodes):
        """Restarts them on the new release, one at a time. Returns whether all came back."""
        for node in nodes:
            self.stop(node)
            self.servers.old_nodes.remove(node)
            if not self.start(node):
                return False
            self.settle()
        return True

    def settle(self):
        """Waits until the running brokers, and no others, are in sync."""

        def is_settled():
            led = [partition for partition in self.partitions().values() if partition.leader > 0]
            return all(set(it.isrs) == self.running.intersection(it.replicas) for it in led)

        return within(20, is_settled)

    # Kafka's tools.

    def tool(self, command):
        run = self.servers.tools.run(command)
        output = re.sub(r"\n\s+(at |\.\.\. ).*", "", run.output)[:1500]
        self.note(f"$ {command}\n{textwrap.indent(output, '    > ')}")
        return run

    def do(self, *commands):
        """Runs commands that make the state."""
        for command in commands:
            run = self.tool(command)
            self.given(command, run.is_accepted, run.reason)
        time.sleep(PAUSE_SECONDS)

    def follow(self, *commands):
        """Runs commands that follow the advice."""
        runs = [self.tool(command) for command in commands]
        time.sleep(PAUSE_SECONDS)
        reasons = [run.reason for run in runs if not run.is_accepted]
        self.check("Kafka accepts the advice", runs and not reasons, "; ".join(reasons))

    def topic(self, name, assignment, *configs):
        options = "".join(f" --config {config}" for config in configs)
        self.do(f"kafka-topics --create --topic {name} --replica-assignment {assignment}{options}")

    def reassignment(self, replicas_by_partition, action="--execute"):
        """Returns the command for {(TOPIC, NUMBER): REPLICAS}, and writes its file."""
        partitions = [
            {"topic": topic, "partition": number, "replicas": replicas}
            for (topic, number), replicas in replicas_by_partition.items()
        ]
        Path("work/move.json").write_text(json.dumps({"version": 1, "partitions": partitions}))
        return f"kafka-reassign-partitions --reassignment-json-file work/move.json {action}"

    # kraftlens.

    def save(self, name):
        """Copies all nodes, and returns the path of the copy."""
        # Kafka may delete a file meanwhile.
        copy = ["cp", "-a", "--sparse=always", "live", self.folder / name]
        subprocess.run(copy, stderr=subprocess.DEVNULL)
        return self.folder / name

    def revert(self, baseline, may_delete=False):
        """Runs the script that restores the configs of a copy. Returns its final report."""
        question = ["diff", baseline, "live", "--only", "configs", "-o", "commands"]
        script = kraftlens.run(self.binary, *question).stdout
        self.note(f"script, {may_delete=}:\n{script}")

        tool = Path("work/bin/kafka-configs.sh")
        tool.parent.mkdir(exist_ok=True)
        tool.write_text(ECHOING_TOOL)
        tool.chmod(0o755)
        variables = os.environ | {
            "PATH": f"{tool.parent.resolve()}:{os.environ['PATH']}",
            "BOOTSTRAP": f"localhost:910{self.running_brokers()[0]}",
            "DELETE": "yes" if may_delete else "",
        }
        bash = subprocess.run(["bash", "-c", script], env=variables, capture_output=True, text=True)
        if bash.stdout:
            self.follow(*bash.stdout.splitlines())
        return bash.stderr

    def audit(self, label, *args):
        """`args` are paths and options. By default, it audits all nodes."""
        args = args or ["live"]
        time.sleep(PAUSE_SECONDS)
        self.audit_count += 1
        name = f"{self.audit_count}-{label}"
        self.save(name)

        page = kraftlens.run(self.binary, "audit", *args, "-v")
        self.note(f"audit {name}: status {page.returncode}\n{page.stdout}{page.stderr}")
        answer = kraftlens.run(self.binary, "audit", *args, "-v", "-o", "json")
        return Audit(json.loads(answer.stdout), page.stdout)

    def preflight(self, target):
        """Returns the steps."""
        self.note(kraftlens.output(self.binary, "preflight", "live", target))
        answer = kraftlens.output(self.binary, "preflight", "live", target, "-o", "json")
        return json.loads(answer)["steps"]

    def check_silence(self, *codes):
        """There must be no error or warning, and not even a note with one of these codes."""
        audit = self.audit("after")
        is_silent = not audit.alarms and audit.codes.isdisjoint(codes)
        self.check("audit is silent afterwards", is_silent, audit)
