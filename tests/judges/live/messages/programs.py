"""Runs Kafka's servers and tools in one JVM, and keeps what they print."""

import itertools
import shlex
import shutil
import subprocess
from pathlib import Path

from judges.support.nodes import STARTED, Program, format_arguments

ROOT = Path("/mnt")
CLUSTER_ID = "XuKV9HAAQNGKQ3zEPwcnPw"
NUMBERS = itertools.count(1)
PORTS = itertools.count(9092)


def launch(command):
    """Starts a server or tool. The first word of the command is a key of `MAIN_CLASSES`."""
    return Program(ROOT / f"{next(NUMBERS)}.out", *shlex.split(command))


class Node:
    """A combined node, or a broker of `controller`.

    In the names of settings, an underscore stands for a dot. The methods that return the node can
    be chained, and `output` has what its last format or start printed.
    """

    def __init__(self, node_id=1, controller=None, **settings):
        self.home = ROOT / f"kafka{next(NUMBERS)}"
        self.data = self.home / "data"
        self.data.mkdir(parents=True)
        self.file = self.home / "server.properties"
        self.address = f"localhost:{next(PORTS)}"
        self.quorum = controller.quorum if controller else f"localhost:{next(PORTS)}"

        listeners = f"PLAINTEXT://{self.address}"
        if not controller:
            listeners += f",CONTROLLER://{self.quorum}"
        self.settings = dict(
            node_id=node_id,
            process_roles="broker" if controller else "broker,controller",
            listeners=listeners,
            controller_listener_names="CONTROLLER",
            controller_quorum_voters=f"1@{self.quorum}",
            log_dirs=self.data,
            log_cleaner_dedupe_buffer_size=2 << 20,
            num_io_threads=2,
            num_network_threads=1,
            broker_heartbeat_interval_ms=500,
        )
        self.set(**settings)

    def set(self, **settings):
        """Rewrites server.properties. A value of None removes the setting."""
        self.settings.update(settings)
        with self.file.open("w") as file:
            for key, value in self.settings.items():
                if value is not None:
                    print(f"{key.replace('_', '.')}={value}", file=file)
        return self

    def format(self, options="", cluster_id=CLUSTER_ID):
        arguments = format_arguments(self.file, shlex.split(options), cluster_id)
        self.output = launch(shlex.join(["storage", *arguments])).wait()
        return self

    def start(self, until=STARTED):
        self.program = launch(f"server {self.file}")
        self.output = self.program.wait(until, seconds=120)
        return self

    def try_start(self, until=STARTED):
        """Starts the node, stops it again, and returns its log."""
        self.start(until)
        self.program.stop(seconds=0)
        return self.output

    def copy(self):
        """Returns a new node with a copy of this log directory."""
        node = Node()
        shutil.copytree(self.data, node.data, dirs_exist_ok=True)
        return node

    def shell(self, command):
        """Runs a shell command in the log directory."""
        subprocess.run(command, shell=True, cwd=self.data, check=True)
        return self

    def admin(self, command):
        """Runs a tool against this node, and returns its output."""
        tool, args = command.split(" ", 1)
        server = f"--bootstrap-server {self.address}"
        # kafka-cluster takes the server only after its subcommand.
        if tool == "cluster":
            return launch(f"{tool} {args} {server}").wait()
        return launch(f"{tool} {server} {args}").wait()
