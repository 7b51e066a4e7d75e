"""Follows the plan for a start to its end. It reads the typed fields of the steps, and no words."""

import shutil
import tempfile
import time
from pathlib import Path

from judges.live.advice.clients import within
from judges.live.advice.cluster import BROKERS
from judges.live.advice.story import AdviceChanged

# The conditions that hold in a story: the files are the nodes' own and unchanged, and each check is
# done.
TRUE_CONDITIONS = ("not-copies", "checked", "configs-unchanged")
# The time that the most harmful nodes of a step get, before the others start.
HEAD_START_SECONDS = 8


class Operator:
    """Does what the steps say, in the worst way that they allow.

    Of the nodes that one step starts, those in `harmful` go first. At a check, it passes the
    directories, or with `prefers_backup` it backs up the replicas instead.
    """

    def __init__(self, cluster, harmful, prefers_backup=False):
        self.c = cluster
        self.harmful = harmful
        self.prefers_backup = prefers_backup
        self.backups = []
        self.kinds = []
        # The nodes that no step starts, because they were shut down in order.
        self.unmentioned = []
        # The settings that a restart is for.
        self.changes_at_restart = {}

    def follow(self, *nodes):
        """Audits these nodes, and takes the steps. Returns the last audit."""
        audit = self.c.audit("plan", *(f"live/node-{node}" for node in nodes))
        for step in audit.steps:
            if step["onlyIf"] and step["onlyIf"]["kind"] not in TRUE_CONDITIONS:
                continue
            action = step["action"]
            kind = action.get("fix", action["kind"])
            self.kinds.append(kind)
            self.c.note(f"step: {step['summary']}")

            if kind == "check" and not self.prefers_backup:
                more = set(action["nodes"]).difference(nodes)
                self.c.check("the check asks for new directories", more, action["nodes"])
                return self.follow(*sorted(more.union(nodes))) if more else audit
            self.take(kind, action)
        return audit

    def take(self, kind, action):
        match kind:
            case "stop":
                self.c.stop(*self.c.running.intersection(action["nodes"]))
            case "start":
                self.start(action["nodes"])
            case "restart":
                self.c.edit(action["nodes"], self.changes_at_restart)
                self.c.check("the nodes restart", self.c.restart(*action["nodes"]))
            case "wait-to-catch-up":
                self.wait_to_catch_up(action["nodes"])
            case "backup" if "paths" in action:
                self.back_up(action["paths"])
            case "backup":
                self.back_up(f"live/node-{node}/data" for node in action["nodes"])
            case "check":
                self.back_up(f"live/node-{node}/data" for node in action["orBackUp"])
            case "edit":
                self.edit(action["edit"])
            case "wait-for-leader":
                self.wait(lambda: self.has_caught_up(action["offset"]))
            case "wait-for-leaders":
                self.start(self.unmentioned)
                self.wait(self.do_running_brokers_lead)
            case "disable-unclean-elections":
                config = "--add-config unclean.leader.election.enable=false"
                self.c.follow(f"kafka-configs --alter --topic orders {config}")
            case "inspect" | "wait":
                pass
            case _:
                raise AdviceChanged(f"a step of the kind {kind}")

    def start(self, nodes):
        stopped = [node for node in nodes if node not in self.c.running]
        # No step is needed for a controller that has nothing to do with the problem.
        if 1 in self.c.settings_by_node and 1 not in self.c.running:
            self.c.start(1)

        first = [node for node in stopped if node in self.harmful]
        if first:
            self.c.start(*first, waits=False)
            time.sleep(HEAD_START_SECONDS)
        self.c.start(*(node for node in stopped if node not in self.c.running), waits=False)

    def start_the_rest(self):
        """Starts the nodes that no step was about. Returns whether all are up."""
        nodes = sorted(self.c.settings_by_node)
        self.start(nodes)
        if not self.c.running.issuperset(nodes):
            return False
        return self.c.attempt(self.c.servers.nodes.finish, *nodes, seconds=90)

    def back_up(self, paths):
        for path in paths:
            copy = self.new_directory()
            shutil.copytree(path, copy, dirs_exist_ok=True)
            self.backups.append(copy)

    def edit(self, edit):
        """What is moved away does not count as a backup."""
        match edit["kind"]:
            case "move-away":
                for path in edit["paths"]:
                    shutil.move(path, self.new_directory())
            case "copy-log":
                if Path(edit["to"]).exists():
                    shutil.move(edit["to"], self.new_directory())
                shutil.copytree(edit["from"], edit["to"])
            case kind:
                raise AdviceChanged(f"an edit of the kind {kind}")

    def new_directory(self):
        return Path(tempfile.mkdtemp(prefix="saved-", dir=self.c.folder))

    def wait(self, is_ready):
        self.c.check("the wait has an end", within(90, is_ready))

    def wait_to_catch_up(self, nodes):
        def are_in_sync():
            led = [it for it in self.c.partitions().values() if it.leader > 0]
            return all(node in it.isrs for it in led for node in nodes if node in it.replicas)

        are_up = self.c.attempt(self.c.servers.nodes.finish, *nodes, seconds=90)
        self.c.check("the wait has an end", are_up and within(90, are_in_sync))

    def has_caught_up(self, offset):
        """Whether a majority of the voters is past this offset, as the step's command shows."""
        voter = min(node for node in self.c.running if self.c.is_controller(node))
        server = f"--bootstrap-controller localhost:930{voter}"
        lines = self.c.tool(f"kafka-metadata-quorum {server} describe --replication").output
        rows = [line.split() for line in lines.splitlines()]
        ends = [int(row[2]) for row in rows if row and row[-1] in ("Leader", "Follower")]
        return sum(end > offset for end in ends) > len(ends) / 2

    def do_running_brokers_lead(self):
        running = self.c.running.intersection(BROKERS)
        if not running or not self.c.attempt(self.c.servers.nodes.finish, *running, seconds=5):
            return False
        return all(it.leader in running for it in self.c.partitions().values())
