"""A running cluster on which a drill carries out the steps that kraftlens prints."""

import json
import shlex
import sys

from judges.live.everyday.walk import Walk
from judges.support import kraftlens

TOOLS = {
    "kafka-cluster.sh": "cluster",
    "kafka-configs.sh": "configs",
    "kafka-metadata-quorum.sh": "quorum",
}


def check(condition, failure):
    if not condition:
        sys.exit(f"failed: {failure}")


class Drill(Walk):
    """No node is killed, so all share one JVM."""

    def __init__(self, binary, release, seed, roles=None):
        super().__init__(release, seed, roles)
        self.binary = binary

    def jvm_key(self, node):
        return self.release

    def ask(self, *args):
        return json.loads(kraftlens.output(self.binary, *args, "-o", "json"))

    def problems(self, path="live"):
        """The warnings and errors of `audit`."""
        [cluster] = self.ask("audit", path)["clusters"]
        return [problem for problem in cluster["problems"] if problem["severity"] != "info"]

    def run_command(self, argv):
        """Runs a printed command. Whichever broker it names, it goes to all of them."""
        tool, *args = argv
        if "--bootstrap-server" in args:
            position = args.index("--bootstrap-server")
            del args[position : position + 2]
        self.tool(shlex.join([TOOLS[tool], *args]))
