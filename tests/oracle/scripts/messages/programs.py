"""Runs Kafka's servers and tools in one JVM, and keeps what they print."""

import itertools
import re
import shlex
import shutil
import subprocess
import time
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = Path("/mnt")
CLUSTER_ID = "XuKV9HAAQNGKQ3zEPwcnPw"
STARTED = "Kafka Server started"
TOOLS = {
    "acls": "org.apache.kafka.tools.AclCommand",
    "cluster": "org.apache.kafka.tools.ClusterTool",
    "configs": "org.apache.kafka.tools.ConfigCommand",
    "election": "org.apache.kafka.tools.LeaderElectionCommand",
    "features": "org.apache.kafka.tools.FeatureCommand",
    "produce": "org.apache.kafka.tools.ProducerPerformance",
    "quorum": "org.apache.kafka.tools.MetadataQuorumCommand",
    "reassign": "org.apache.kafka.tools.reassign.ReassignPartitionsCommand",
    "server": "kafka.Kafka",
    "storage": "kafka.tools.StorageTool",
    "topics": "org.apache.kafka.tools.TopicCommand",
}
NUMBERS = itertools.count(1)
PORTS = itertools.count(9092)

# Without these capabilities, permissions apply to root too.
JVM = subprocess.Popen(
    ["setpriv", "--bounding-set=-dac_override,-dac_read_search"]
    + [HERE.parent / "oracle/run", "programs"],
    stdin=subprocess.PIPE,
    text=True,
)


class Program:
    def __init__(self, command):
        tool, *args = shlex.split(command)
        self.out = ROOT / f"{next(NUMBERS)}.out"
        self.out.touch()
        print(self.out, TOOLS[tool], *args, sep="\t", file=JVM.stdin, flush=True)

    def wait(self, pattern=None, seconds=90):
        """Returns its output once it has ended, or has printed the pattern."""
        deadline = time.time() + seconds
        while time.time() < deadline and not Path(f"{self.out}.exit").exists():
            if pattern and re.search(pattern, self.out.read_text()):
                break
            time.sleep(0.2)
        return self.out.read_text()

    def stop(self, seconds=60):
        print(self.out, file=JVM.stdin, flush=True)
        return self.wait(seconds=seconds)


class Node:
    """A controller and broker, or a broker of `controller`. In keys, _ is a dot."""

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
        self.settings.update(settings)
        with self.file.open("w") as file:
            for key, value in self.settings.items():
                if value is not None:
                    print(f"{key.replace('_', '.')}={value}", file=file)
        return self

    def format(self, options="", cluster_id=CLUSTER_ID):
        self.output = Program(f"storage format -c {self.file} -t {cluster_id} {options}").wait()
        return self

    def start(self, until=STARTED):
        self.program = Program(f"server {self.file}")
        self.output = self.program.wait(until, seconds=120)
        return self

    def try_start(self, until=STARTED):
        """Returns the log of a start. The node does not keep running."""
        self.start(until).program.stop(seconds=0)
        return self.output

    def copy(self):
        node = Node()
        shutil.copytree(self.data, node.data, dirs_exist_ok=True)
        return node

    def shell(self, command):
        subprocess.run(command, shell=True, cwd=self.data, check=True)
        return self

    def admin(self, command):
        tool, args = command.split(" ", 1)
        server = f"--bootstrap-server {self.address}"
        if tool == "cluster":
            return Program(f"{tool} {args} {server}").wait()
        return Program(f"{tool} {server} {args}").wait()
