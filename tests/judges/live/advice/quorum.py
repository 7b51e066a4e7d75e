"""Stories about the controllers."""

from judges.live.advice.cluster import SMALL_CLUSTER
from judges.live.advice.story import story


def static_voters(*nodes):
    return {"controller.quorum.voters": ",".join(f"{node}@localhost:930{node}" for node in nodes)}


@story
def unregistered_voter(c):
    """The third controller of a static quorum was never installed."""
    c.create([2, 4], every=static_voters(1, 2, 3), brokers=SMALL_CLUSTER)
    c.topic("orders", "4")

    audit = c.audit("before")
    audit.advises("unregistered-voter", "from controller.quorum.voters on every other node")
    c.edit([1, 2, 4], static_voters(1, 2))
    audit = c.audit("edited")
    c.check(
        "audit does not call its own advice an error", "static-voters" not in audit.alarms, audit
    )

    audit.advises("static-voters", "one at a time, ending with the leader")
    c.check("the nodes start", c.restart(2, 1, 4))
    c.check("the quorum works", c.tool("kafka-topics --create --topic more").is_accepted)
    c.check("writes work", c.can_write("orders"))
    c.check_silence("unregistered-voter", "static-voters")
