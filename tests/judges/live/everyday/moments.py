"""A saved moment: a copy of all nodes, and what Kafka said about it in truth.json."""

import contextlib
import fcntl
import json
import os
import subprocess

from judges.support import kraftlens

DAY_MS = 86_400_000
FIXED_CLOCK = """
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int clock_gettime(clockid_t clock, struct timespec *time) {
    if (clock != CLOCK_REALTIME) return syscall(SYS_clock_gettime, clock, time);
    long long ms = atoll(getenv("MOMENT_MS"));
    time->tv_sec = ms / 1000;
    time->tv_nsec = ms % 1000 * 1000000;
    return 0;
}
"""


def compile_fixed_clock(directory):
    """Returns a library for LD_PRELOAD, with which the time is always MOMENT_MS."""
    library = directory / "clock.so"
    command = ["cc", "-shared", "-fPIC", "-xc", "-", "-o", library]
    subprocess.run(command, input=FIXED_CLOCK, text=True, check=True)
    return library


def administered_objects(truth):
    """Returns what an administrator can change, by the names that kraftlens uses."""
    objects = {f"partition:{name}": it["replicas"] for name, it in truth["partitions"].items()}
    objects |= {f"feature:{name}": level for name, level in truth["features"].items()}
    objects |= {f"voter:{node}": True for node in truth["voters"]}
    for node, about in truth["nodes"].items():
        if "broker" in about["roles"]:
            objects[f"broker:{node}"] = True

    for resource, configs in truth["configs"].items():
        kind, name = resource.split(":")
        for key, (value, source) in configs.items():
            if kind == "topic" and source == "DYNAMIC_TOPIC_CONFIG":
                objects[f"config:TOPIC:{name}/{key}"] = value
            elif kind == "broker" and source == "DYNAMIC_DEFAULT_BROKER_CONFIG":
                objects[f"config:BROKER:/{key}"] = value
    return objects


class Moment:
    """Indexing it reads truth.json."""

    # The last command of any moment, for the report on a wrong answer.
    last_question = ""

    def __init__(self, folder, binary, fixed_clock):
        self.folder = folder
        self.binary = binary
        self.fixed_clock = fixed_clock
        self.truth = json.loads((folder / "truth.json").read_text())
        self.running = [int(node) for node, about in self["nodes"].items() if about["runs"]]
        self.answers = {}

    def __getitem__(self, key):
        return self.truth[key]

    def stopped_brokers(self):
        nodes = self["nodes"].items()
        return [int(node) for node, it in nodes if "broker" in it["roles"] and not it["runs"]]

    def run(self, args, is_live=True, **options):
        """Runs kraftlens as if the nodes were running now, or on a copy that is a day old."""
        now_ms = int(self["clock"] * 1000) + (100 if is_live else DAY_MS)
        env = os.environ | {"LD_PRELOAD": str(self.fixed_clock), "MOMENT_MS": str(now_ms)}
        with contextlib.ExitStack() as locks:
            for node in self.running if is_live else ():
                lock = locks.enter_context(open(self.folder / f"node-{node}/data/.lock", "r+"))
                fcntl.lockf(lock, fcntl.LOCK_EX)
            return subprocess.run([self.binary, *args], cwd=self.folder, env=env, **options)

    def output(self, line, is_live=True):
        Moment.last_question = f"kraftlens {line}" + ("" if is_live else " (on the plain copy)")
        if (line, is_live) not in self.answers:
            result = self.run(line.split(), is_live, capture_output=True, text=True)
            kraftlens.check_no_crash([line], result.returncode, result.stderr)
            self.answers[line, is_live] = result
        return self.answers[line, is_live]

    def ask(self, line, is_live=True):
        """Returns the exit status and the JSON of a command."""
        result = self.output(f"{line} -o json", is_live)
        return result.returncode, json.loads(result.stdout or "null")

    def audit(self, path=".", is_live=True):
        _, answer = self.ask(f"audit {path} -v", is_live)
        return answer["clusters"][0]

    def audits(self):
        """Yields the audit of all nodes, then those on the machines of a few single nodes."""
        yield self.audit()
        nodes = (self["leader"], max(self["unfenced"]), *self["starting"], *self["joining"])
        for node in dict.fromkeys(nodes):
            if node in self.running:
                yield self.audit(f"node-{node}")
