"""Runs controller 1 and brokers 4, 5 and 6 in ./live, and saves their states."""

import json
import os
import random
import shlex
import shutil
import socket
import subprocess
from pathlib import Path

from judges.live.changes.describe_configs import describe_configs
from judges.support.clusters import write_hosts
from judges.support.jvms import TOOL_CLASSES, Tools
from judges.support.nodes import Nodes, wait_for

BROKERS = (4, 5, 6)
SEEDS_PER_CLUSTER = 7
# They log in with PLAIN, so SCRAM users can come and go.
CLIENTS = ["alice", "bob", "eve", "sam"]
PASSWORDS = " ".join(f'user_{name}="{name}"' for name in CLIENTS)
LIVE = Path("live")

SETTINGS = f"""\
controller.quorum.voters=1@localhost:9301
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT
sasl.enabled.mechanisms=PLAIN
listener.name.sasl_plaintext.plain.sasl.jaas.config=\
org.apache.kafka.common.security.plain.PlainLoginModule required {PASSWORDS};
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
auto.create.topics.enable=false
auto.leader.rebalance.enable=false
log.cleaner.dedupe.buffer.size=2097152
metadata.max.idle.interval.ms=100
replica.fetch.backoff.ms=50
replica.fetch.wait.max.ms=200
broker.session.timeout.ms=60000
initial.broker.registration.timeout.ms=300000
num.network.threads=1
num.io.threads=2
background.threads=2
"""
# A cluster takes one entry of each list, and broker 6 takes another retention.
STATIC_RETENTIONS = [
    "log.retention.hours=72",
    "log.retention.minutes=2880",
    "log.retention.hours=24\nlog.retention.ms=172800000",
    "log.retention.hours=-1",
    "",
]
OTHER_STATIC_CONFIGS = [
    ["log.roll.hours=24", "log.roll.ms=7200000", ""],
    ["compression.type=lz4", "message.max.bytes=3000000", ""],
    ["min.insync.replicas=2", ""],
]

# Stands in for each of Kafka's scripts. It hands its command line to `Cluster.run_script`, and
# then prints and exits as the real tool did.
TOOL_SCRIPT = """\
#!/bin/bash
echo "${0##*/} ${*@Q}" >&"$TOOLS"
read -r -d '' status output <&"$TOOLS"
echo "$output"
exit "$status"
"""


def broker_entity(name):
    return f"--broker {name}" if name else "--broker-defaults"


def access_layout(seed):
    """0: all nodes have the same access settings. In 1 and 2, super.users differs between the
    brokers and the controller, and only the brokers (1) or the controller (2) are open by default.
    """
    return seed // SEEDS_PER_CLUSTER % 3


def write_server_properties(seed, extra_settings):
    """The seeds of one cluster get the same files. `extra_settings` has more lines by node ID."""
    choices = random.Random(f"cluster {seed // SEEDS_PER_CLUSTER}")
    retention, retention_of_6 = choices.sample(STATIC_RETENTIONS, 2)
    others = [choices.choice(lines) for lines in OTHER_STATIC_CONFIGS]
    layout = access_layout(seed)

    for node in (1, *BROKERS):
        if node in BROKERS:
            role = "broker"
            super_user = "sam"
            is_open = layout == 1
            listeners = f"PLAINTEXT://localhost:910{node},SASL_PLAINTEXT://localhost:920{node}"
            lines = [f"listeners={listeners}", retention_of_6 if node == 6 else retention, *others]
        else:
            role = "controller"
            super_user = "eve" if layout else "sam"
            is_open = layout == 2
            lines = ["listeners=CONTROLLER://localhost:9301"]

        lines += [
            f"node.id={node}",
            f"process.roles={role}",
            f"log.dirs=node-{node}/data",
            f"super.users=User:ANONYMOUS;User:{super_user}",
            f"allow.everyone.if.no.acl.found={str(is_open).lower()}",
            extra_settings.get(node, ""),
            SETTINGS,
        ]
        home = LIVE / f"node-{node}"
        home.mkdir(parents=True)
        (home / "server.properties").write_text("\n".join(line for line in lines if line))


def write_tool_scripts(directory):
    directory.mkdir(parents=True)
    for name in TOOL_CLASSES:
        script = directory / f"{name}.sh"
        script.write_text(TOOL_SCRIPT)
        script.chmod(0o755)


class Cluster:
    """The nodes run the given release. By default, the tools are the newest."""

    def __init__(self, release, seed, tools_release=None, extra_settings=None):
        write_server_properties(seed, extra_settings or {})
        write_tool_scripts(LIVE / "work/bin")
        write_hosts(LIVE / "work", ["localhost"])
        self.kafka = Nodes(lambda _: release, log="kafka.log", directory=LIVE)
        self.tools = Tools("localhost:9104", LIVE, "kafka.log", tools_release)

        for node in (1, *BROKERS):
            self.kafka.format(node)
        self.kafka.start(1, *BROKERS)

        create = "kafka-topics --create --topic barrier --replica-assignment 4:5:6"
        wait_for("three brokers", lambda: self.tools.run(create).is_accepted, 0.5)
        self.is_marked = False
        self.settle()
        self.initial_configs = self.broker_configs()

    def stop(self):
        self.tools.kill()
        self.kafka.kill_all()
        shutil.rmtree(LIVE)

    def ask(self, *words):
        """Returns the answer of Clients.java."""
        result = self.tools.run(shlex.join(["clients", *words]))
        if result.status:
            raise RuntimeError(f"{words}: {result.output}")
        return json.loads(result.output)

    def sync(self):
        """Waits until all brokers know what has happened so far.

        It sets or deletes a config of the topic `barrier`, and waits for each broker to show that.
        """
        self.is_marked = not self.is_marked
        self.ask("mark" if self.is_marked else "unmark")
        expected_source = "topic" if self.is_marked else "default"

        def has_caught_up(broker):
            configs = describe_configs(broker, ["topic:barrier"])["topic:barrier"]
            return configs.get("flush.messages", {}).get("source") == expected_source

        wait_for("the brokers", lambda: all(map(has_caught_up, BROKERS)), 0.02)

    def settle(self):
        """Waits until no replica moves or lags. Returns the partitions of each topic."""

        def is_calm():
            topics = self.ask("partitions").values()
            return all(partition["calm"] for partitions in topics for partition in partitions)

        self.sync()
        wait_for("the end of all reassignments", is_calm, 0.05)
        if self.is_marked:
            self.sync()
        return self.ask("partitions")

    def broker_configs(self):
        """Returns the dynamic ones, as {(BROKER, KEY): VALUE}. The default's broker is ""."""
        found = {}
        for name in ("", *BROKERS):
            resource = f"broker:{name}"
            source = "broker" if name else "cluster-default"
            for key, config in describe_configs(name or 4, [resource])[resource].items():
                if (key, config["value"], source) in config["synonyms"]:
                    found[name, key] = config["value"]
        return found

    def clear(self):
        self.ask("clear")
        for (name, key), value in self.broker_configs().items():
            alter = f"kafka-configs --alter {broker_entity(name)}"
            # Kafka lets the pool shrink only by half at a time.
            while key == "num.io.threads" and (value := int(value) // 2) > 2:
                self.tools.run(f"{alter} --add-config {key}={value}")
                self.settle()

            if initial := self.initial_configs.get((name, key)):
                self.tools.run(f"{alter} --add-config {key}={initial}")
            else:
                self.tools.run(f"{alter} --delete-config {key}")

        if self.settle() or self.broker_configs() != self.initial_configs:
            raise RuntimeError(f"the cluster is not empty: {self.broker_configs()}")

    def facts(self):
        """Returns what Kafka says about its topics and settings."""
        # A broker has applied one change once it shows the next.
        self.sync()
        topics = self.settle()
        topic_resources = [f"topic:{name}" for name in topics]
        return {
            "topics": topics,
            "security": self.ask("security"),
            "offsets": self.ask("offsets"),
            "brokerConfigs": [[*key, value] for key, value in self.broker_configs().items()],
            "configs": {
                str(broker): describe_configs(broker, [f"broker:{broker}", *topic_resources])
                for broker in BROKERS
            },
        }

    def save(self, folder):
        """Copies the nodes without their messages. Returns the facts, which kafka.json has too."""
        facts = self.facts()
        ignore = shutil.ignore_patterns("[a-z]*-[0-9]*", "*index", "*.tmp", "*-checkpoint", ".lock")
        for node in (*BROKERS, 1):
            shutil.copytree(LIVE / f"node-{node}", folder / f"node-{node}", ignore=ignore)
        (folder / "kafka.json").write_text(json.dumps(facts))
        return facts

    def run_line(self, line):
        """Runs one command of a script."""
        return self.tools.run(line)

    def run_script(self, script, may_delete):
        """Runs a script in bash. Returns its status, its output, and the runs of the tools."""
        ours, theirs = socket.socketpair()
        environment = os.environ | {
            "PATH": f"{(LIVE / 'work/bin').resolve()}:{os.environ['PATH']}",
            "TOOLS": str(theirs.fileno()),
            "BOOTSTRAP": "localhost:9104",
            "DELETE": "yes" if may_delete else "",
        }
        log = script.with_suffix(".txt")
        runs = []
        with ours, log.open("a", buffering=1) as output:
            print(f"$ DELETE={environment['DELETE']} bash {script.name}", file=output)
            start = output.tell()
            bash = subprocess.Popen(
                ["bash", script],
                env=environment,
                pass_fds=[theirs.fileno()],
                stdout=output,
                stderr=output,
            )
            theirs.close()

            for line in ours.makefile():
                run = self.run_line(line)
                runs.append(run)
                print(f"$ {run.command}", file=output)
                # A real tool takes seconds to start, in which the brokers would catch up.
                self.sync()
                ours.sendall(f"{run.status} {run.output}\0".encode())
            status = bash.wait()
        return status, log.read_bytes()[start:].decode(), runs
