"""The two JVMs of a live cluster: one for its nodes, and one for Kafka's tools."""

import json
import re
import shlex
import subprocess
from dataclasses import dataclass
from pathlib import Path

from judges.support import kafka

# The tools by the names of their scripts, without `.sh`.
TOOL_CLASSES = {
    "kafka-acls": kafka.MAIN_CLASSES["acls"],
    "kafka-cluster": kafka.MAIN_CLASSES["cluster"],
    "kafka-configs": kafka.MAIN_CLASSES["configs"],
    "kafka-console-consumer": kafka.MAIN_CLASSES["consume"],
    "kafka-consumer-groups": "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
    "kafka-features": kafka.MAIN_CLASSES["features"],
    "kafka-leader-election": kafka.MAIN_CLASSES["election"],
    "kafka-metadata-quorum": kafka.MAIN_CLASSES["quorum"],
    "kafka-reassign-partitions": kafka.MAIN_CLASSES["reassign"],
    "kafka-topics": kafka.MAIN_CLASSES["topics"],
    "clients": "kraftlens.oracle.Clients",
}


class Jvm:
    """Answers each line with a line. Only the names in its own hosts file resolve."""

    def __init__(self, command, directory, log):
        pipe = subprocess.PIPE
        with open(log, "a") as errors:
            self.process = subprocess.Popen(
                [kafka.RUN, *command],
                cwd=directory,
                stdin=pipe,
                stdout=pipe,
                stderr=errors,
                text=True,
                bufsize=1,
            )

    def ask(self, line):
        """The answer is empty if the JVM has ended."""
        try:
            print(line, file=self.process.stdin)
        except BrokenPipeError:
            return ""
        return self.process.stdout.readline().strip()

    def kill(self):
        self.process.kill()
        self.process.wait()


@dataclass
class ToolRun:
    command: str
    status: int
    output: str

    @property
    def is_accepted(self):
        # Some tools exit with 0 after a refusal.
        return self.status == 0 and not re.search("Exception|Error", self.output)

    @property
    def reason(self):
        """The line in which the tool says why it failed."""
        lines = self.output.splitlines() or [""]
        line = next((line for line in lines if "Exception" in line), lines[0])
        return line.split("Exception: ")[-1][:200]


class Tools(Jvm):
    """See Tools.java."""

    def __init__(self, servers, directory, log, release=None):
        super().__init__(["tools", release] if release else ["tools"], directory, log)
        self.servers = servers

    def run(self, command):
        """Runs a command line. Whichever broker it names, it goes to this cluster."""
        name, *args = shlex.split(command)
        name = Path(name).name.removesuffix(".sh")
        if "--bootstrap-server" in args:
            position = args.index("--bootstrap-server")
            del args[position : position + 2]
        return ToolRun(shlex.join([name, *args]), *self.call(TOOL_CLASSES[name], args))

    def call(self, main_class, args):
        """Returns the status and the output. It adds the servers, unless `args` name some."""
        if not any(arg.startswith("--bootstrap-") for arg in args):
            # kafka-cluster takes the server only after its subcommand.
            position = 1 if main_class == kafka.MAIN_CLASSES["cluster"] else 0
            args = [*args[:position], "--bootstrap-server", self.servers, *args[position:]]
        answer = json.loads(self.ask("\t".join([main_class, *args])))
        return answer["status"], answer["output"]
