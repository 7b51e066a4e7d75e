"""Each law yields the command that shows a fault, a short name for the fault, and details."""

import re

from judges.offline.rewind.past import EPOCHS, FLAGS, mistakes

NO_CLAIM = re.compile(r"^origin|^afterSnapshot|^createdBefore|^withoutIt|[uU]nknown")
SAME_FORM = {"name", "replicas", "isr", "elr", "principal", "rack", "epoch", *FLAGS, *EPOCHS}
HARMFUL = {"stop", "edit", "edit-files", "format", "recover", "replace-voter"}
SETTINGS = {"topics": ["name"], "partitions": ["replicas", "addingReplicas", "removingReplicas"]}
SETTINGS |= {"acls": ["id"], "brokers": ["rack", "logDirs"], "controllers": ["endpoints"]}


def model(case):
    for key, what in mistakes(case.state, case.true):
        yield ("records",), key[0], f"{key} {what}"
    for command in case.lists:
        rows = case.rows(command)[1]
        for key in sorted(rows.keys() | {it for it in case.true if it[0] == command[1]}):
            row = rows.get(key)
            fields = case.true.get(key)
            if not row or not fields or any(row[x] != fields[x] for x in SAME_FORM & set(fields)):
                yield command, "replay", f"kraftlens and the judge differ on {key} of the whole"


def alarms(answer):
    for it in [answer, *answer.get("clusters", [])]:
        yield from (f"damage {x['code']}" for x in it.get("damage", []))
        yield from ("contradiction" for _ in it.get("contradictions", []))
    for it in answer.get("clusters", []):
        problems = [x for cause in it["problems"] for x in (cause, *cause["symptoms"])]
        yield from (f"damage {x['code']}" for x in problems if x["isDamage"])
        yield from (f"error {x['code']}" for x in problems if x["severity"] == "error")
        plan = it["plan"] or {"safety": None, "steps": []}
        verdicts = it["start"]["verdict"], plan["safety"]
        yield from (x for x in verdicts if x in ("do-not-start", "cannot-start"))
        if it["headline"].lower().startswith("do not start"):
            yield "do-not-start"
        kinds = [x["action"].get("fix", x["action"]["kind"]) for x in plan["steps"]]
        kinds += [fix["kind"] for x in problems for fix in x["fixes"]]
        yield from (f"step {x}" for x in kinds if x in HARMFUL)


def calm(case):
    for command in [*case.audits, *case.lists, *case.diffs, *case.accesses, ("history",)]:
        said, true = case.ask(command)
        excused = set(alarms(true))
        yield from ((command, it, "the whole has none") for it in alarms(said) if it not in excused)


def true_lists(case):
    for command in case.lists:
        (said, true) = case.rows(command)
        table = command[1]
        for key, row in said.items():
            if key in true:
                claims = [it for it in row if not NO_CLAIM.search(it)]
                for field, details in case.differences(row, true[key], claims):
                    yield command, f"{table}.{field}", f"{key}: {details}"
            elif key not in case.known or any(row.get(x) is not None for x in ("value", "fenced")):
                yield command, table, f"{key} did not exist"
        answer = case.ask(command)[0]
        warns = any(answer[it] for it in answer if re.search("gaps|status|[uU]nknown", it))
        if (missing := true.keys() - said.keys()) and not warns:
            yield command, "silent", f"it looks complete, but lacks {min(missing)}"


def true_history(case):
    def key(it):
        is_group = it["event"] in ("restart", "rolling-restart", "broker-reconfigured")
        name = case.named(it.get("object"))
        return it["offset"], it["lastOffset"], name, is_group and it["event"]

    said, true = case.ask(command := ("history",))
    events = {key(it): it for it in true["events"]}
    for it in said.get("events", []):
        # An event that the start of the log cuts in two may be grouped otherwise.
        if event := events.get(key(it)):
            claims = ["time", "before", "after", "principal", "operation", "offline", "unclean"]
            claims += ["event"] * it["event"].endswith(("-added", "-created", "-uncleanly"))
            for field, details in case.differences(it, event, claims):
                yield command, f"history.{field}", f"{key(it)[2]} at {it['offset']}: {details}"
        elif it["event"].endswith(("-added", "-deleted")) and not any(
            x[0] <= it["offset"] <= x[1] and x[2] == key(it)[2] for x in events
        ):
            yield command, "history.invented", f"{it['event']} {key(it)[2]} at {it['offset']}"
    for it in said.get("intervals", []):
        if it["interval"] in ("offline", "writes-refused", "out-of-sync") and not any(
            x["firstOffset"] <= it["lastOffset"] and it["firstOffset"] <= x["lastOffset"]
            for x in true["intervals"]
            if x["interval"] == it["interval"]
        ):
            yield command, "history.outage", f"{it['summary']} from offset {it['firstOffset']}"


def rights(answer):
    keys = "acl", "principal", "permissionType", "resourceType", "resourceName", "host"
    return {tuple(map(it.get, keys)): it for it in answer.get("rights", []) if it.get("principal")}


def true_access(case):
    # An unknown ACL may be a DENY, which narrows or splits the rows of the others.
    is_sure = is_known(case, "acls")
    for command in case.accesses:
        said, true = case.ask(command)
        yield from ((command, *it) for it in case.differences(said, true, ["answer"]))
        true = rights(true)
        for key, it in rights(said).items():
            if key in true:
                is_dated = it["sinceIsExact"] or (it["since"] or "") < (true[key]["since"] or "")
                claims = ["operations"] * is_sure + ["since"] * (is_dated and not case.lacks_deny)
                for field, details in case.differences(it, true[key], claims):
                    yield command, f"access.{field}", f"{key}: {details}"
            elif is_sure:
                yield command, "access.right", f"the whole lacks {key}"


def recreated(answer):
    """A twin cannot tell that from one topic that was deleted and another that was created."""
    return {it["topic"] for it in answer.get("changes", []) if it["action"] == "recreated"}


def true_diff(case):
    said, true = case.ask(command := case.diffs[0])
    yield from ((command, *it) for it in case.differences(said, true, ["differs"]))
    changes = {it["object"]: it for it in true.get("changes", [])}
    twice = recreated(true)
    for it in said.get("changes", []):
        # Likewise, an unknown ACL may have come back with a new ID.
        is_vague = it["kind"] == "acl" and not is_known(case, "acls")
        change = changes.get(case.named(it["object"]), {"action": None, "fields": []})
        if case.named(it.get("topic")) in twice or is_vague and change["action"] != it["action"]:
            continue
        if it["action"] in ("added", "removed", "recreated") and it["action"] != change["action"]:
            yield command, "diff.action", f"{it['object']} was not {it['action']}"
        fields = {x["name"]: x for x in change["fields"]}
        for x in it["fields"]:
            claims = ["before", "after"] if x["name"] in fields else ["before"]
            for field, details in case.differences(x, fields.get(x["name"], {}), claims):
                yield command, f"diff.{field}", f"{x['name']} of {it['object']}: {details}"


def true(case):
    for part in (true_lists, true_history, true_access, true_diff):
        yield from part(case)


def complete(case):
    for command in case.lists:
        said, true = case.rows(command)
        for key, row in true.items():
            # An object that is known only by its ID, or belongs to such a topic, needs no row.
            if not case.known.get(key) or case.state.may_hide(*key[:2]):
                continue
            implied = {"topics": ["partitions"], "partitions": ["topic"]}.get(key[0], [])
            fields = [it for it in [*case.known[key], *implied] if it not in EPOCHS]
            # Without a stored list, `list` shows one MIGRATING for each replica.
            if case.known[key].get("directories") == [] and "replicas" not in fields:
                fields.remove("directories")
            if lacking := [it for it in fields if said.get(key, {}).get(it) != row[it]]:
                yield command, key[0], f"{key} lacks {lacking if key in said else 'a row'}"


def names(case):
    said, true = case.ask(command := ("history",))
    found = set()
    for it in said.get("events", []) + said.get("intervals", []):
        found.add((it.get("offset"), it.get("topic")))
        texts = [it.get("object"), it.get("topic"), *it["partitionNames"], *it.get("topics", [])]
        for id in re.findall(r"[\w-]{22}", " ".join(filter(None, texts))):
            if id in case.past.names:
                yield command, "by ID", f"{id} is {case.past.names[id]}"
    for it in true["events"]:
        is_kept = it["event"] == "topic-created" and it["offset"] >= case.past.start
        if is_kept and (it["offset"], it["topic"]) not in found:
            yield command, "no event", it["summary"]


def since(case):
    kept = {it.data["Id"] for it in case.past.records if it.type == "AccessControlEntry"}
    for command in [] if case.lacks_deny else case.accesses[:2]:
        said, true = map(rights, case.ask(command))
        for key, it in true.items():
            row = said.get(key, {})
            is_dated = row.get("sinceIsExact") and row["since"] == it["since"]
            is_kept = it["acl"] in kept and it["sinceOffset"] >= case.past.start
            if is_kept and it["sinceIsExact"] and not is_dated:
                yield command, "undated" if row else "no row", f"{key} dates from {it['since']}"


def is_known(case, selection):
    if selection in ("settings", "configs") and case.state.nameless():
        return False
    return all(
        fields and all(it in fields for it in SETTINGS.get(key[0], ["value"]))
        for key, fields in case.known.items()
        if selection in ("settings", key[0])
    )


def diff(case):
    def essence(answer):
        changes = [(it["object"], it["action"], it["fields"]) for it in answer.get("changes", [])]
        return answer["status"], sorted(changes, key=str), is_all and answer.get("risks")

    nameless = {case.names[it] for it in case.state.nameless()}
    for command in case.diffs:
        (said, true) = case.ask(command)
        is_all = command[-1] == "settings"
        # Changes that are only possible may have a list of their own.
        lists = [x for it in said.values() if type(it) is list for x in it if type(x) is dict]
        listed = {case.named(it.get("object")) for it in lists}
        for it in true.get("changes", []):
            is_hidden = it["kind"] != "topic" and it.get("topic") in nameless
            is_hidden |= it["kind"] == "voter" and case.known.get(("voters", "", "")) is None
            if it["object"] not in listed and not is_hidden:
                yield command, f"no {it['kind']}", f"{it['object']} was {it['action']}"
        if is_known(case, command[-1]) and essence(said) != essence(true):
            statuses = f"status {said['status']}, and truly {true['status']}"
            yield command, "inexact", f"all {command[-1]} are known; {statuses}"


def gate(case):
    for command in case.gates:
        if [it["status"] for it in case.ask(command)] == [0, 1]:
            yield command, command[0], "it passes, and the whole fails"


LAWS = [model, calm, true, complete, names, since, diff, gate]
