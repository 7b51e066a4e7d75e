"""Formats, starts, stops and waits for real Kafka nodes.

`Nodes` runs the nodes of a cluster. A drill that needs what Kafka's scripts print, or their very
command lines, runs them as a `Program` or a `Process`.
"""

import base64
import contextlib
import functools
import os
import re
import signal
import subprocess
import time
from pathlib import Path

from judges.support import kafka
from judges.support.jvms import Jvm

CLUSTER_ID = "ZHJpbGwtY2x1c3Rlci0wMQ"
KAFKA_LOG = Path("work/kafka.log")
STARTED = "Kafka Server started"
PATIENCE_SECONDS = 8 * int(os.environ.get("DRILL_PATIENCE", 30))


class KafkaFailed(Exception):
    """Kafka did not reach the state that a judge needs. This says nothing about kraftlens."""


def wait_until(is_ready, seconds, interval=0.2):
    """Returns the first true result of `is_ready`, or its last result after `seconds`."""
    deadline = time.monotonic() + seconds
    while not (result := is_ready()) and time.monotonic() < deadline:
        time.sleep(interval)
    return result


def wait_for(what, is_ready, interval=0.5, seconds=PATIENCE_SECONDS):
    """Like `wait_until`, but raises KafkaFailed if the time runs out."""
    result = wait_until(is_ready, seconds, interval)
    if not result:
        raise KafkaFailed(f"gave up waiting for {what}")
    return result


def new_directory_id():
    # Kafka's tools take an ID that starts with a dash for an option.
    return base64.urlsafe_b64encode(b"\x10" + os.urandom(15)).decode().rstrip("=")


def quorum_setting(voters, address_of, is_dynamic):
    """The line of a server.properties that leads to the voters."""
    if is_dynamic:
        return "controller.quorum.bootstrap.servers=" + ",".join(map(address_of, voters))
    return "controller.quorum.voters=" + ",".join(f"{it}@{address_of(it)}" for it in voters)


def initial_controllers(voters, address_of):
    """The option with which all voters of a new dynamic quorum are formatted."""
    entries = (f"{it}@{address_of(it)}:{new_directory_id()}" for it in voters)
    return "--initial-controllers " + ",".join(entries)


def format_arguments(config, options=(), cluster_id=CLUSTER_ID):
    """The arguments of kafka-storage."""
    return ["format", "-t", cluster_id, "-c", str(config), *options]


class Nodes:
    """Runs the nodes in live/node-ID through Nodes.java. A failure raises KafkaFailed.

    `release_of` and `jvm_key` take a node ID. Nodes with the same key share a JVM, which saves time
    and memory, but can only be killed together. By default, these are the nodes of one release.
    `log` may contain `{node}`. The JVMs run in `directory`, and resolve names with its work/hosts.
    """

    def __init__(self, release_of, jvm_key=None, log=KAFKA_LOG, directory="."):
        self.release_of = release_of
        self.jvm_key = jvm_key or release_of
        self.log = str(log)
        self.directory = directory
        self.jvms = {}

    def jvm(self, node):
        key = self.jvm_key(node)
        if key not in self.jvms:
            command = ["nodes", self.release_of(node)]
            self.jvms[key] = Jvm(command, self.directory, self.log.format(node=node))
        return self.jvms[key]

    def config(self, node):
        return os.path.relpath(f"live/node-{node}/server.properties", self.directory)

    def tell(self, node, *words):
        answer = self.jvm(node).ask(" ".join(map(str, words)))
        if answer != "ok":
            raise KafkaFailed(f"node {node}: {answer or 'the process ended'}")

    def ignore_halts(self, node):
        """Lets the other nodes of its JVM survive a fatal fault. It needs the newest release."""
        self.tell(node, "ignore halts")

    def format(self, node, options="", cluster_id=CLUSTER_ID):
        arguments = format_arguments(self.config(node), options.split(), cluster_id)
        release = self.release_of(node)
        if release >= "3.9":
            self.tell(node, *arguments)
        else:
            # The older kafka-storage has only a `main`, which exits.
            output = Path(self.log.format(node=node))
            Process(release, output, "storage", *arguments, directory=self.directory).check()

    def begin_start(self, *nodes):
        for node in nodes:
            self.tell(node, "start", self.config(node))

    def begin_stop(self, *nodes):
        for node in nodes:
            self.tell(node, "stop", self.config(node))

    def finish(self, *nodes, seconds=PATIENCE_SECONDS):
        """Waits for the startups or shutdowns that were begun."""
        for node in nodes:
            self.tell(node, "await", self.config(node), seconds)

    def start(self, *nodes, seconds=PATIENCE_SECONDS):
        self.begin_start(*nodes)
        self.finish(*nodes, seconds=seconds)

    def stop(self, *nodes, seconds=PATIENCE_SECONDS):
        self.begin_stop(*nodes)
        self.finish(*nodes, seconds=seconds)

    def try_stop(self, *nodes, seconds):
        """Returns the nodes whose controlled shutdown has not ended after `seconds`."""
        self.begin_stop(*nodes)
        deadline = time.monotonic() + seconds
        late = []
        for node in nodes:
            try:
                self.finish(node, seconds=max(0, round(deadline - time.monotonic())))
            except KafkaFailed:
                late.append(node)
        return late

    def has_halted(self, node):
        return self.jvm(node).process.poll() is not None

    def kill(self, *nodes):
        """Kills their JVMs at the same moment."""
        self.kill_jvms({self.jvm_key(node) for node in nodes} & self.jvms.keys())

    def kill_all(self):
        self.kill_jvms(list(self.jvms))

    def kill_jvms(self, keys):
        for key in keys:
            self.jvms[key].process.kill()
        for key in keys:
            self.jvms.pop(key).process.wait()

    @contextlib.contextmanager
    def suspended(self):
        """Meanwhile, no node changes its files."""
        for jvm in self.jvms.values():
            jvm.process.send_signal(signal.SIGSTOP)
        time.sleep(0.05)
        try:
            yield
        finally:
            for jvm in self.jvms.values():
                jvm.process.send_signal(signal.SIGCONT)


class Process:
    """A server or tool of any release, in its own JVM. `tool` is a key of `MAIN_CLASSES`."""

    def __init__(self, release, output_file, tool, *args, heap_mb=256, directory="."):
        self.output_file = output_file
        command = [kafka.RUN, "java", release, f"-Xmx{heap_mb}m", kafka.MAIN_CLASSES[tool], *args]
        with open(output_file, "a") as output:
            self.process = subprocess.Popen(command, cwd=directory, stdout=output, stderr=output)

    def check(self):
        """Waits for a tool, which must succeed."""
        if self.process.wait():
            raise KafkaFailed(f"a tool failed; see {self.output_file}")

    def stop(self, seconds=PATIENCE_SECONDS):
        self.process.terminate()
        self.process.wait(seconds)

    def kill(self):
        self.process.kill()
        self.process.wait()


@functools.cache
def jvm_of_programs():
    """Starts Programs.java, which ends with this script."""
    # Without these capabilities, permissions apply to root too.
    without_override = ["setpriv", "--bounding-set=-dac_override,-dac_read_search"]
    command = [*without_override, kafka.RUN, "programs"]
    return subprocess.Popen(command, stdin=subprocess.PIPE, text=True)


class Program:
    """Like a Process of the default release, but it starts at once, because all share one JVM."""

    def __init__(self, output_file, tool, *args):
        self.output_file = output_file
        output_file.touch()
        self.send(kafka.MAIN_CLASSES[tool], *args)

    def send(self, *fields):
        print(self.output_file, *fields, sep="\t", file=jvm_of_programs().stdin, flush=True)

    def has_ended(self):
        return Path(f"{self.output_file}.exit").exists()

    def has_printed(self, pattern):
        return re.search(pattern, self.output_file.read_text())

    def wait(self, pattern=None, seconds=90):
        """Returns its output once it has ended or printed the pattern, or the time is up."""
        wait_until(lambda: self.has_ended() or (pattern and self.has_printed(pattern)), seconds)
        return self.output_file.read_text()

    def expect(self, text):
        wait_for(f"{text!r} in {self.output_file}", lambda: self.has_printed(re.escape(text)))

    def finish(self):
        """Returns its output. It must end."""
        wait_for(f"the end of {self.output_file}", self.has_ended, interval=0.2)
        return self.output_file.read_text()

    def stop(self, seconds=60):
        """Shuts a server down, and returns its output."""
        self.send()
        return self.wait(seconds=seconds)
