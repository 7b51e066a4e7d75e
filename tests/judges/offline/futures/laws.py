"""Each law yields the command that shows a fault, a short name for the fault, and details."""

import copy
import difflib
import re
import sys

from judges.offline.futures.cluster import BROKERS, NAMES, USERS
from judges.offline.futures.queries import rows
from judges.offline.futures.twins import RISK_TABLES, options, risks, unknowns
from judges.offline.rewind.laws import recreated
from judges.offline.rewind.past import effect
from judges.offline.rewind.twins import run
from judges.support import kraftlens

TABLES = ["replicas", "configs", "effective-configs", "config-differences", "quotas", "acls"]
TABLES += ["users", "scram", "features", "problems"]
# The risks of an ALLOW, and the gates that each of them fails.
GRANT_GATES = {"acl-opened": ["acl-opened"], "acl-opened-widely": ["acl-opened-widely", "high"]}
POSITION = re.compile(r'(Position"?:? *|\bbyte |\bposition )[\d,]*\d')


def questions(twins):
    rng = copy.copy(twins.rng)
    (short, long) = map(options, twins.periods[:2])
    at = f"--at={rng.choice([*twins.periods[0], *twins.periods[1]])}"
    topic = rng.choice(NAMES[:2])
    user = f"User:{rng.choice(USERS)}"
    objects = [f"topic:{topic}", f"partition:{topic}-0", f"broker:{rng.choice(BROKERS)}", user]

    yield "diff", *short, "--fail-on=high"
    yield "diff", *long, "-v"
    yield "diff", *long, "-ojson"
    yield "diff", *long, *rng.choice([["-ocommands"], ["--exact", "-v"], [f"--only={objects[0]}"]])
    yield "list", "brokers", at
    for table in rng.choice(["topics", "partitions", "brokers"]), rng.choice(TABLES):
        yield "list", table, at, rng.choice(["-otext", "-ojson"])
    for it in rng.sample(objects, 2):
        yield "cat", it, at, rng.choice(["-otext", "-ojson", "-v"])
    yield "info", at, rng.choice(["-otext", "-ojson"])
    yield "access", *rng.choice([[at], long, [user, objects[0], "--operation=read", at]])
    yield "history", long[1], rng.choice(["-otext", "-ojson", "-v", "--intervals"])
    yield "history", rng.choice(objects), long[1], rng.choice(["-otext", "-ojson", "-v"])

    # /files is left out, because the two futures have files of different sizes.
    dirs = ["/image", "/quorum", "/static-configs", "/decommissioned"]
    yield "tree", at, *dirs, rng.choice(["-otext", "-ojson"])
    yield "shell", at, rng.choice(["ls", "find"]), "/image/*/*", "-ojson"
    yield "cat", at, "topic:*", "partition:*", "broker:*"
    yield "list", rng.choice(["users", "effective-configs", "config-differences"]), at, "-ojson"
    yield "audit", at, "-v"
    yield *rng.choice([["whatif"], ["preflight", "4.4"]]), at


def transcript(binary, folder, name, command):
    """All that a command says about a directory in the folder, as lines."""
    done = kraftlens.run(binary, command[0], name, *command[1:], cwd=folder, timeout=300)
    text = f"{done.stdout}\nstderr\n{done.stderr}\nstatus {done.returncode}"
    text = POSITION.sub(r"\1N", text.replace(str(folder.resolve()), "."))
    return text.replace(',"', ',\n"').splitlines()


def difference(twins, name, command):
    """The first lines in which the answers of the two futures differ, or None."""
    folders = twins.folder, twins.folder / "other"
    one, other = (transcript(twins.binary, it, name, command) for it in folders)
    if one != other:
        lines = list(difflib.unified_diff(one, other, n=0))[2:]
        firsts = [next((it[1:] for it in lines if it[0] == sign), "") for sign in "-+"]
        return [" ".join(it.split()) for it in firsts]


def settled(history, moment):
    """What was over by the moment: the intervals that had ended, and the changes of values."""
    keys = "interval", "firstOffset", "lastOffset", "node", "partitions", "partitionNames"
    ended = [it for it in history.get("intervals", []) if it["lastOffset"] < moment]
    found = {str([it[key] for key in keys]) for it in ended}
    keys = "event", "offset", "object", "before", "after"
    changes = [it for it in history.get("events", []) if "after" in it]
    return found | {str([it.get(key) for key in keys]) for it in changes}


def future(twins):
    folder = twins.folder
    moment = twins.periods[0][1]
    if not (folder / "other").exists():
        return

    command = "history", f"--to={moment}"
    one, other = (run(twins.binary, folder / it, *command) for it in ("kept", "other/kept"))
    for it in sorted(settled(one, moment) ^ settled(other, moment)):
        yield (*command, "-ojson"), "history", f"only one of the futures has {it}"
    has_two_sequels = one.get("intervals") != other.get("intervals")

    for command in questions(twins):
        if not (lines := difference(twins, "kept", command)):
            continue
        if command[0] == "history" and (has_two_sequels or difference(twins, "whole", command)):
            continue
        yield command, command[0], f"{lines[0]!r}, but with the other future {lines[1]!r}"


def doubtful_grants(twins, gate):
    """The risks of the new ACLs which say that an unknown one may have allowed the same."""
    grants = {
        (it["object"], risk["code"])
        for it in gate.said.get("changes", [])
        if (it["kind"], it["action"]) == ("acl", "added")
        for risk in it["risks"]
        if risk["code"] in GRANT_GATES and "may have allowed" in risk["reason"]
    }
    if grants and any(table == "acls" for table, _, _ in unknowns(twins, gate.period[0])):
        return grants
    return set()


def invented_risks(twins, gate):
    true = risks(gate.true)
    twice = recreated(gate.true)
    for object, code in sorted(risks(gate.said) - doubtful_grants(twins, gate)):
        object = re.sub(r"[\w-]{22}", lambda it: twins.truth.names.get(it[0], it[0]), object)
        # A topic that was recreated looks like a deletion and an unrelated creation.
        is_excused = object.removeprefix("topic:") in twice
        if (object, code) not in true and not is_excused:
            yield object, code


def gate(twins):
    for it in twins.ask_gates():
        said = it.said["status"]
        true = it.true["status"]
        if true == 2:
            continue
        is_stopped_by_grant = said == 1 and any(
            it.risk in GRANT_GATES[code] for _, code in doubtful_grants(twins, it)
        )
        if said not in (true, 2) and not is_stopped_by_grant:
            found = risks(it.true) - risks(it.said) if true else risks(it.said) - risks(it.true)
            codes = ", ".join(sorted({code for _, code in found}))
            name = f"passes {codes}" if true else f"fails for {codes}"
            yield it.command, name, f"status {said}, and truly {true}"
        for object, code in invented_risks(twins, it):
            yield it.command, f"invents {code}", f"the whole does not say that of {object}"


def is_topic_known(twins, name, period, unknown):
    """Whether a topic that exists throughout is known, with all that its risks may depend on."""
    states = [twins.truth.at(it) for it in period]
    ids = [[id for id, it in state.topics.items() if it["name"] == name] for state in states]
    # The risk of an ACL depends on the other topics, and on the credentials.
    has_same_acls = states[0].groups["acls", ""] == states[1].groups["acls", ""]
    if not ids[0] or ids[0] != ids[1] or not has_same_acls:
        return False
    id = ids[0][0]
    partitions = [it for state in states for it in state.groups["partitions", id].values()]
    brokers = {broker for it in partitions for broker in it["replicas"]}
    return not any(
        table in ("acls", "features", "controllers", "ZkMigrationState")
        or (table == "brokers" and key in brokers)
        or (table == "configs" and (owner == f"TOPIC:{name}" or owner.startswith("BROKER:")))
        or id in (owner, key)
        for table, owner, key in unknown
    )


def is_risk_out_of_reach(twins, risk, period):
    """Whether no record of the period touches the kinds of objects that can have a risk."""
    if risk not in RISK_TABLES:
        return False
    records = [it for it in twins.past.records if period[0] < it.offset <= period[1]]
    touched = {found[1][0] for it in records if (found := effect(it))}
    reports_configs = any(it.data.get("StaticConfigs") for it in records)
    return not reports_configs and not touched & RISK_TABLES[risk]


def useful(twins):
    for it in twins.ask_gates():
        if it.said["status"] != 2 or it.true["status"] == 2:
            continue
        period = (*it.period, sys.maxsize)[:2]
        unknown = unknowns(twins, period[0]) | unknowns(twins, period[1])
        kind, _, name = (it.selection or "").partition(":")
        if not unknown:
            yield it.command, "all is known", "status 2"
        elif kind == "topic" and is_topic_known(twins, name, period, unknown):
            yield it.command, "the topic is known", "status 2"
        elif is_risk_out_of_reach(twins, it.risk, period):
            yield it.command, f"nothing can be {it.risk}", "status 2"


LAWS = [future, gate, useful, rows]
