"""A seed makes topics and some trouble, asks `whatif` about a part, and then takes it away."""

import json
import random
import subprocess
import time
from pathlib import Path

from judges.live.outage import protocol
from judges.live.outage.cluster import MIN_ISR, UNCLEAN, VOTERS, directory_id
from judges.live.outage.views import save_answer
from judges.support import kraftlens
from judges.support.clusters import remove
from judges.support.nodes import wait_for


class Seed:
    def __init__(self, cluster, number, binary):
        self.cluster = cluster
        self.number = number
        self.binary = binary
        self.random = random.Random(number)
        # For each partition, the end of what was acknowledged with acks=all.
        self.committed = {}

        self.folder = Path(f"seed-{number}")
        self.folder.mkdir()
        self.note(cluster.layout)

    def note(self, *words):
        with open(self.folder / "story.txt", "a") as story:
            print(*words, file=story)

    def make_topics(self):
        cluster = self.cluster
        choice = self.random.choice
        # With eligible leader replicas, Kafka insists on a cluster-wide default.
        minimums = ["1", "2", "2"] if cluster.layout.has_elr else [None, None, None, "1", "2"]
        defaults = {MIN_ISR: choice(minimums), UNCLEAN: choice([None, None, None, "true", "false"])}
        protocol.set_broker_configs(cluster.any_broker(), "", defaults)
        self.note("cluster defaults", defaults)

        topics = {}
        for index in range(12):
            size = choice([1, 2, 2, 3, 3, 3])
            configs = {
                MIN_ISR: choice([None, None, None, "1", "2", "3"]),
                UNCLEAN: choice([None, None, "true", "false"]),
                "leader.replication.throttled.replicas": choice([None, "*", "*"]),
            }
            configs = {key: value for key, value in configs.items() if value}
            count = self.random.randint(1, 3)
            assignment = [self.random.sample(cluster.brokers, size) for _ in range(count)]
            topics[f"s{self.number}t{index}"] = assignment, configs
            self.note(f"s{self.number}t{index}", assignment, configs)
        protocol.create_topics(cluster.any_broker(), topics)

        total = sum(len(assignment) for assignment, _ in topics.values())
        wait_for("the topics", lambda: len(cluster.partitions()) == total, 0.1, seconds=20)
        self.fill()

    def fill(self):
        """Writes more than a throttled follower can fetch."""
        partitions = self.cluster.settle(0.2)
        for _ in range(6):
            self.cluster.write(partitions, 1)
        for name, (error, offset) in self.cluster.write(partitions, -1).items():
            if not error:
                self.committed[name] = offset + 1

    def make_trouble(self):
        cluster = self.cluster
        lagging, with_bad_disk, down = self.random.sample(cluster.brokers, 3)
        if self.random.random() < 0.4:
            self.note(f"broker {lagging} restarts, and lags where it is throttled")
            cluster.stop(lagging)
            self.fill()
            cluster.start(lagging)

        if self.random.random() < 0.4:
            for name in self.random.sample(sorted(cluster.settle(0)), 6):
                replicas = self.random.sample(cluster.brokers, self.random.randint(1, 3))
                self.note(name, "moves to", replicas)
                protocol.reassign(cluster.any_broker(), name, replicas)

        if self.random.random() < 0.25:
            self.note(f"disk-2 of broker {with_bad_disk} fails")
            cluster.settle()
            cluster.fail_disk(with_bad_disk, "disk-2")

        if self.random.random() < 0.4:
            down = self.random.choice([down, down, self.random.choice(VOTERS)])
            self.note(f"node {down} is down")
            cluster.stop(down)
            self.fill()

    def choose_part(self):
        """Returns its name for `whatif`, the nodes that it means, and the disk that it means."""
        cluster = self.cluster
        choice = self.random.choice
        broker = choice(cluster.running_brokers())
        voter = choice(cluster.running_voters())
        kind = choice(["node"] * 4 + ["rack"] * 2 + ["disk"] * 2 + ["broker", "controller", "two"])

        if kind == "rack":
            racks = cluster.layout.racks
            rack = choice(["a", racks[broker]])
            return (
                f"rack:{rack}",
                [it for it in cluster.running_brokers() if racks[it] == rack],
                None,
            )
        if kind == "disk":
            disks = ("disk-1", "disk-2", "disk-2")
            disk = choice([it for it in disks if (broker, it) not in cluster.failed_disks])
            return f"directory:{directory_id(broker, disk)}", [], (broker, disk)
        if kind == "two" and voter != broker:
            return f"{broker},{voter}", [broker, voter], None
        if kind == "controller":
            return f"controller:{voter}", [voter], None
        return f"broker:{broker}" if kind == "broker" else str(broker), [broker], None

    def choose_viewer(self):
        return self.random.choice(sorted(self.cluster.running))

    def delete_harmed_topics(self, part):
        """Puts a yes to the test."""
        self.cluster.settle(0.3)
        output = kraftlens.run(self.binary, "whatif", "live", part, "-o", "json").stdout
        rows = json.loads(output)["answers"][0]["partitions"] if output else []
        harmed = sorted({row["topic"] for row in rows})
        self.note("deleted because whatif objects:", *harmed)
        protocol.delete_topics(self.cluster.any_broker(), harmed)

    def save_views(self, part):
        """Copies the files, and asks about the running nodes. Returns the facts of the copy.

        The copies are asked later, because kraftlens waits to see whether fresh files grow.
        """
        viewer = self.choose_viewer()
        first = min(self.cluster.running)
        for name, source in (("copy", "live"), ("bare/data", f"live/node-{first}/disk-1")):
            target = self.folder / name
            remove(target)
            target.mkdir(parents=True)
            # Files may vanish meanwhile.
            command = ["cp", "-aT", "--sparse=always", source, target]
            subprocess.run(command, stderr=subprocess.DEVNULL)
        clock = time.time()

        save_answer(self.binary, self.folder, "live", "../live", part)
        save_answer(self.binary, self.folder, "node", f"../live/node-{viewer}", part)
        return {"clock": clock, "viewer": viewer}

    def play(self):
        cluster = self.cluster
        self.make_topics()
        self.make_trouble()
        part, nodes, disk = self.choose_part()
        if self.number % 2:
            self.delete_harmed_topics(part)

        while True:
            partitions = cluster.settle()
            before = cluster.probe(partitions)
            facts = self.save_views(part)
            if cluster.partitions() == partitions:
                break
        for name, partition in before.items():
            if partition["error"] == 0:
                self.committed[name] = partition["end"] + 2

        was_running = set(cluster.running)
        how = "disk" if disk else self.random.choice(["stop", "stop", "kill"])
        self.note(f"asked about {part}:", how, disk or nodes)
        if disk:
            cluster.fail_disk(*disk)
        else:
            getattr(cluster, how)(*nodes)

        has_quorum = cluster.has_quorum()
        if not cluster.running_brokers():
            raise RuntimeError("no broker is left to ask")
        if has_quorum:
            cluster.find_cut_off_brokers()
        if not cluster.running_brokers():
            after = {}
        elif has_quorum:
            after = cluster.probe(cluster.settle())
        else:
            after = cluster.probe(cluster.partitions(), tries=1)

        facts |= {
            "part": part,
            "how": how,
            "down": sorted(set(cluster.nodes) - was_running),
            "stopped": sorted(was_running - cluster.running),
            "hasQuorum": has_quorum,
            "cutOff": sorted(cluster.cut_off),
            "committed": self.committed,
            "before": before,
            "after": after,
        }
        (self.folder / "kafka.json").write_text(json.dumps(facts))


class Failover(Seed):
    """A voter stops, most often the leader. The only topic can spare any one broker."""

    def make_topics(self):
        assignment = [self.random.sample(self.cluster.brokers, 3) for _ in range(4)]
        protocol.create_topics(self.cluster.any_broker(), {"orders": (assignment, {MIN_ISR: "2"})})
        wait_for("the topic", self.cluster.partitions, 0.1, seconds=20)
        self.fill()

    def make_trouble(self):
        pass

    def delete_harmed_topics(self, part):
        pass

    def choose_part(self):
        leader = self.cluster.quorum_leader()
        self.note(f"controller {leader} is the leader")
        voter = self.random.choice([leader, self.random.choice(VOTERS)])
        return str(voter), [voter], None


class Story(Seed):
    """One fixed topic, for what random seeds seldom meet. The view `node` is controller 1."""

    min_isr = "2"
    replicas = [4, 5, 6]
    partition_count = 2

    def choose_viewer(self):
        return 1

    def make_topics(self):
        broker = self.cluster.any_broker()
        protocol.set_broker_configs(broker, "", {MIN_ISR: self.min_isr, UNCLEAN: None})
        assignment = [self.replicas] * self.partition_count
        protocol.create_topics(broker, {f"orders{self.number}": (assignment, {})})
        self.fill()

    def make_trouble(self):
        pass

    def choose_part(self):
        return "4", [4], None

    def fail_second_disk_of_broker_5(self):
        names = [path.name for path in Path("live/node-5/disk-2").glob("*-?")]
        self.note("disk-2 of broker 5 fails; on it are", names)
        self.cluster.settle()
        self.cluster.fail_disk(5, "disk-2")


class DiskFailedBefore(Story):
    """Broker 4 is the last in sync. Broker 5 is an eligible leader replica, on a failed disk."""

    def make_trouble(self):
        self.note("node 6 is down")
        self.cluster.stop(6)
        self.fill()
        self.fail_second_disk_of_broker_5()


class OnlyOnFailedDisk(Story):
    """The same with a single partition, so that the exit status depends on it."""

    replicas = [4, 5]
    partition_count = 1

    def make_topics(self):
        # This topic takes disk-1.
        protocol.create_topics(self.cluster.any_broker(), {"filler": ([[5]], {})})
        self.cluster.settle(0.3)
        super().make_topics()

    def make_trouble(self):
        self.fail_second_disk_of_broker_5()


class MetadataDisk(Story):
    """Each disk has one partition. The one that fails has the metadata log, so the broker halts."""

    replicas = [5]

    def choose_part(self):
        return f"directory:{directory_id(5, 'disk-1')}", [], (5, "disk-1")


class ControllerDownBefore(Story):
    """A dedicated controller has been down for 20 seconds, and another one stops."""

    partition_count = 1

    def make_trouble(self):
        self.note("node 3 is down")
        self.cluster.stop(3)
        time.sleep(20)

    def choose_part(self):
        return "2", [2], None


class MinIsrInBrokersFile(Story):
    """Only the brokers' files set min.insync.replicas."""

    min_isr = None
    replicas = [4, 5]


STORIES = {
    72: OnlyOnFailedDisk,
    74: DiskFailedBefore,
    76: MetadataDisk,
    78: ControllerDownBefore,
    108: MinIsrInBrokersFile,
}
