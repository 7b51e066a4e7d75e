"""The ten operations, in an order and on a cluster that a seed chooses."""

import json
import random
import shutil
import time
from pathlib import Path

from judges.live.everyday.cluster import Cluster, controller_address
from judges.support.nodes import wait_for

RELEASES = ("3.9.2", "4.0.2", "4.3.1", "4.4.0")
OPERATIONS = (
    "rolling_restart",
    "upgrade",
    "add_controller",
    "remove_controller",
    "add_broker",
    "replace_disk",
    "remove_broker",
    "grow_topics",
    "rotate_password",
    "full_restart",
)
NEW_CONTROLLER = 7
NEW_BROKER = 8


class Month(Cluster):
    """An odd seed has a dynamic quorum from the start, and `seed & 2` has combined nodes."""

    def __init__(self, seed):
        self.random = random.Random(seed)
        self.release = self.random.choice(["3.9.2", "3.9.2", "4.0.2"])
        self.target = self.random.choice(["4.3.1", "4.4.0", "4.4.0"])
        min_isr = self.random.choice(["", "min.insync.replicas=2\n"])

        if seed & 2:
            roles = dict.fromkeys((1, 2, 3), "broker,controller")
        else:
            roles = dict.fromkeys((1, 2, 3), "controller") | dict.fromkeys((4, 5, 6), "broker")
        super().__init__(roles, self.release, is_dynamic=bool(seed & 1), settings=min_isr)

    def live(self):
        for operation in ["begin", *self.choose_order()]:
            self.operation = operation
            getattr(self, self.operation)()
            self.settle()
            election = "election --election-type preferred --all-topic-partitions"
            self.tool(election, must_succeed=False)
            self.save_moment("done")

    def choose_order(self):
        in_order = [
            ("add_controller", "remove_controller"),
            ("add_broker", "replace_disk"),
            ("replace_disk", "remove_broker"),
        ]
        # The upgrade makes a static quorum dynamic.
        if not self.is_dynamic:
            in_order.append(("upgrade", "add_controller"))

        order = list(OPERATIONS)
        while True:
            self.random.shuffle(order)
            if all(order.index(first) < order.index(then) for first, then in in_order):
                return order

    def begin(self):
        self.start_all()

        # Only clicks has a single replica, and is offline while its broker is down.
        first, second, third = self.with_role("broker")
        for line in (
            "topics --create --topic orders --partitions 3 --config min.insync.replicas=2",
            f"topics --create --topic customers --replica-assignment {second}:{third}"
            " --config cleanup.policy=compact --config min.insync.replicas=1",
            f"topics --create --topic clicks --replica-assignment {first}"
            " --config min.insync.replicas=1",
            "configs --alter --user alice --add-config SCRAM-SHA-256=[password=alice-secret]",
            "acls --add --allow-principal User:alice --operation Read --operation Write"
            " --topic orders",
            "facts write orders 150",
            "facts write customers 50",
            "facts write clicks 2",
            "configs --alter --entity-type brokers --entity-default"
            " --add-config message.max.bytes=2000000",
            "groups --reset-offsets --group billing --topic orders --to-earliest --execute",
        ):
            self.tool(line)

    def rolling_restart(self, release=None, is_watched=True):
        """Restarts the controllers, then the brokers. The leader and one broker get moments."""
        watched = ()
        if is_watched:
            watched = {self.facts["leader"], self.random.choice(self.with_role("broker"))}

        for node in sorted(self.nodes, key=lambda node: (node not in self.voters, node)):
            if node in watched:
                self.save_moment(f"{node} is next")
                if release:
                    self.finalize("--dry-run")
            self.stop(node, is_watched=node in watched)
            if release:
                self.nodes[node]["release"] = release
            self.start(node, is_watched=node in watched)

    def finalize(self, option=""):
        version = self.target[:3]
        line = f"features upgrade --release-version {version} {option}"
        return self.note_answer("upgrade", to=version, **self.tool(line, must_succeed=False))

    def upgrade(self):
        self.rolling_restart(self.target)
        self.release = self.target
        old_level = self.facts["features"]["metadata.version"]
        self.save_moment("new software")
        # A removed controller that is still registered blocks it.
        if not self.finalize():
            return

        time.sleep(2)
        self.save_moment("finalized")
        for level in range(old_level, self.facts["features"]["metadata.version"]):
            line = f"features downgrade --feature metadata.version={level} --dry-run"
            self.note_answer("downgrade", to=level, **self.tool(line, must_succeed=False))

        # The files get bootstrap servers in place of voters.
        if not self.is_dynamic and self.facts["features"].get("kraft.version"):
            self.is_dynamic = True
            self.rolling_restart(is_watched=False)

    def add_controller(self):
        node = NEW_CONTROLLER
        self.add_node(node, "controller", self.release)
        self.format(node)
        self.start(node)
        time.sleep(5)
        self.save_moment("observing", joining=[node], due="add-controller")

        self.tool(
            f"quorum --bootstrap-controller {controller_address(self.facts['leader'])}"
            f" --command-config live/node-{node}/server.properties add-controller"
        )
        self.voters.append(node)
        self.unseen_changes = [f"controller:{node}"]

    def remove_controller(self):
        node = self.random.choice([it for it in self.voters if it not in self.with_role("broker")])
        self.tool(
            f"quorum remove-controller --controller-id {node}"
            f" --controller-directory-id {self.facts['voters'][str(node)]}"
        )
        self.voters.remove(node)
        wait_for("a leader", lambda: (self.ask_for_facts() or {}).get("leader") in self.voters)
        self.save_moment("removed", leaving=[node])

        self.stop(node)
        self.remove_node(node)
        self.ghosts.append(node)
        self.save_moment("stopped")

        address = controller_address(self.voters[0])
        line = f"cluster unregister-controller --bootstrap-controller {address} --id {node}"
        if self.note_answer("unregister", node=node, **self.tool(line, must_succeed=False)):
            self.ghosts.remove(node)
            self.unseen_changes = [f"controller:{node}"]

    def replicas(self, partition):
        return self.facts["partitions"][partition]["replicas"]

    def broker_without(self, partition):
        return min(set(self.with_role("broker")) - set(self.replicas(partition)))

    def choose_spare_broker(self):
        needed = self.with_role("controller") + self.replicas("clicks-0")
        return self.random.choice([it for it in self.with_role("broker") if it not in needed])

    def reassign(self, targets, **truth):
        """Reassigns with a throttle, lifts it, and lets --verify remove it."""
        partitions = []
        for name, replicas in targets.items():
            topic, index = name.rsplit("-", 1)
            partitions.append({"topic": topic, "partition": int(index), "replicas": replicas})
        Path("work/move.json").write_text(json.dumps({"version": 1, "partitions": partitions}))

        line = "reassign --reassignment-json-file work/move.json"
        self.tool(f"{line} --execute --throttle 1024")
        time.sleep(3)
        self.save_moment("moving", **truth)

        self.tool(f"{line} --execute --additional --throttle 50000000", must_succeed=False)
        self.settle()
        self.save_moment("moved", **truth)
        self.tool(f"{line} --verify")

    def add_broker(self):
        node = NEW_BROKER
        self.add_node(node, "broker", self.release)
        self.format(node)
        self.start(node, is_watched=True)
        self.save_moment("empty", joining=[node])

        targets = {name: [*self.replicas(name)[:2], node] for name in ("orders-0", "orders-1")}
        self.reassign(targets, joining=[node])

    def remove_broker(self):
        node = self.choose_spare_broker()
        targets = {}
        for name in self.facts["partitions"]:
            if node in self.replicas(name):
                other = self.broker_without(name)
                targets[name] = [other if it == node else it for it in self.replicas(name)]
        self.reassign(targets, leaving=[node])
        self.save_moment("drained", leaving=[node])

        self.stop(node, is_watched=True, leaving=[node], due="unregister")
        self.tool(f"cluster unregister --id {node}")
        self.remove_node(node)

    def replace_disk(self):
        node = self.choose_spare_broker()
        self.stop(node, is_watched=True)
        shutil.rmtree(f"live/node-{node}/data")
        self.format(node)
        self.save_moment("formatted")

        self.start(node, is_watched=True)
        self.unseen_changes = [f"broker:{node}"]

    def grow_topics(self):
        self.tool("topics --alter --topic orders --partitions 4")
        self.save_moment("more partitions")

        name = "customers-0"
        self.reassign({name: [*self.replicas(name), self.broker_without(name)]})

    def rotate_password(self):
        self.tool("configs --alter --user alice --add-config SCRAM-SHA-256=[password=new-secret]")
        self.unseen_changes = ["scram:alice/SCRAM-SHA-256"]

    def full_restart(self):
        """The last combined nodes wait for a quorum that is gone, and are killed after 30 s."""
        brokers = [node for node in self.nodes if node not in self.voters]
        killed = []
        for group in (brokers, self.voters):
            for node in group:
                self.nodes[node]["runs"] = False
            killed = self.kafka.try_stop(*group, seconds=30)
        if killed:
            self.kafka.kill_all()

        self.save_moment("stopped", killed=killed)
        self.start(*self.nodes)
