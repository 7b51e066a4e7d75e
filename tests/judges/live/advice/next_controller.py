"""Stories in which the next active controller has other settings than the last one."""

import time

from judges.live.advice.clients import within
from judges.live.advice.cluster import BROKERS
from judges.live.advice.operator import Operator
from judges.live.advice.quorum import static_voters
from judges.live.advice.starts import count_messages_in_cluster
from judges.live.advice.story import LostRace, story_on_both_releases

# Keeps a voter from standing for election before node 4 does.
RELUCTANT = {"controller.quorum.election.timeout.ms": 20000}
# Node 4 stops last, when no quorum is left to let it go.
UNCONTROLLED = {"controlled.shutdown.enable": "false"}
SESSION_SECONDS = 4


def create_combined_nodes(c):
    """Node 4 is the active controller."""
    for node in BROKERS:
        settings = static_voters(*BROKERS) | {
            "process.roles": "broker,controller",
            "listeners": f"PLAINTEXT://localhost:910{node},CONTROLLER://localhost:930{node}",
            "initial.broker.registration.timeout.ms": 120000,
        }
        c.add(node, settings | (UNCONTROLLED if node == 4 else RELUCTANT))
    c.given("the nodes start", c.start(*BROKERS, waits=False) and are_up(c, *BROKERS))

    status = c.tool("kafka-metadata-quorum --bootstrap-server localhost:9104 describe --status")
    if "LeaderId: 4" not in " ".join(status.output.split()):
        raise LostRace("another node is the active controller")
    c.edit(BROKERS, dict.fromkeys(RELUCTANT | UNCONTROLLED))


def are_up(c, *nodes):
    return c.attempt(c.servers.nodes.finish, *nodes, seconds=120)


class PatientOperator(Operator):
    """Gives nodes 5 and 6 the time to form a quorum and to hold an election without node 4."""

    def start(self, nodes):
        first = [node for node in nodes if node in self.harmful and node not in self.c.running]
        if self.c.running.union(first).issuperset(self.harmful) and first:
            self.c.start(*first, waits=False)
            self.c.given("they form a quorum", are_up(self.c, *self.harmful))
            time.sleep(2 * SESSION_SECONDS)
        super().start(nodes)


@story_on_both_releases
def unclean_elections_on_next_controller(c):
    """Only voter 5 allows unclean elections. Nodes 6, 5 and 4 stop at 50, 150 and 150 messages."""
    create_combined_nodes(c)
    c.topic("orders", "4:6:5")
    config = "--add-config unclean.leader.election.enable=true"
    c.do(f"kafka-configs --alter --entity-type brokers --entity-name 5 {config}")
    c.given("all brokers take 50 messages", c.can_write("orders", count=50) and c.settle())
    c.stop(6)
    c.given("two take 100 more", c.settle() and c.can_write("orders", count=100))

    # Any sooner, each stop would look like a part of a shutdown.
    time.sleep(15)
    c.given("node 5 leaves the ISR", c.stop(5) and within(20, c.settle))
    c.given("node 4 stops", c.stop(4))

    operator = PatientOperator(c, harmful=[5, 6])
    operator.unmentioned = [4]
    audit = operator.follow(*BROKERS)
    c.check("the start is not called safe", audit.verdict != "safe", audit.verdict)
    c.check("the steps start node 6", 6 in c.running, operator.kinds)
    c.check("all nodes start", operator.start_the_rest())

    count = count_messages_in_cluster(c)
    c.check("the cluster has every message", count == 150, count)
