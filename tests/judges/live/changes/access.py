"""The law `access`: `access --operation` says yes if and only if a real client succeeds.

The client sends a request that needs this operation. Where the nodes have different access
settings, "cannot tell" is right too.
"""

import json
import shlex

from judges.live.changes.cluster import CLIENTS, access_layout
from judges.support import kraftlens

# The order matters: `delete` may take the topic away, and `create` needs it gone.
REQUESTS = {
    "read": ["Fetch"],
    "write": ["Produce"],
    "alter": ["CreatePartitions"],
    "alter-configs": ["IncrementalAlterConfigs"],
    "delete": ["DeleteRecords", "DeleteTopics"],
    "create": ["CreateTopics"],
}


def set_ledger(cluster, should_exist):
    if ("ledger" in cluster.ask("partitions")) != should_exist:
        action = "--create --replica-assignment 5" if should_exist else "--delete"
        cluster.tools.run(f"kafka-topics --topic ledger {action}")
        cluster.settle()


def record(cluster, administrator, folder):
    """Saves the state `access`, and whether two real clients may send each request for `ledger`."""
    cluster.clear()
    set_ledger(cluster, should_exist=True)
    administrator.note("# access")
    administrator.topics = cluster.settle()
    administrator.change(administrator.random.randint(0, 4), "ledger_acl")
    cluster.ask("write")
    facts = cluster.save(folder / "access")

    # One user whom the ACLs may name, and one who may be a super user.
    users = [administrator.random.choice(CLIENTS[:2]), administrator.random.choice(CLIENTS[2:])]
    facts["may"] = []
    for operation, requests in REQUESTS.items():
        for user in users:
            set_ledger(cluster, should_exist=operation != "create")
            answers = {it: cluster.ask("may", user, it, "ledger") for it in requests}
            facts["may"].append([user, operation, answers])
            if operation in ("create", "delete"):
                cluster.sync()
    (folder / "access/kafka.json").write_text(json.dumps(facts))


def judge(binary, folder, seed):
    """Yields the faults as (kind, details)."""
    nodes_differ = access_layout(seed) > 0
    for user, operation, answers in json.loads((folder / "access/kafka.json").read_text())["may"]:
        args = ["access", "access", f"User:{user}", "topic:ledger", "--operation", operation]
        status = kraftlens.run(binary, *args, cwd=folder).returncode
        if status == (0 if any(answers.values()) else 1):
            continue
        if status == 2 and nodes_differ:
            continue

        answer = ["yes", "no", "cannot tell"][status]
        where = "where settings differ" if nodes_differ else "where settings agree"
        details = f"kraftlens {shlex.join(args)}: Kafka: {answers}"
        yield f'a wrong "{answer}" to {operation} {where}', details
