"""The law that a query does not exit with 0 if it lacks a row."""

import copy

from judges.offline.futures.twins import options, unknowns
from judges.offline.rewind.laws import rights
from judges.offline.rewind.twins import TABLES, run

# The columns to test. A condition takes its value from a true row, so that it has a match.
COLUMNS = {
    "topics": ["name", "partitions", "offline", "retention.ms", "min.insync.replicas"],
    "partitions": ["topic", "leader", "isrCount", "minIsr", "underReplicated", "underMinIsr"],
    "brokers": ["rack", "state", "fenced", "leads"],
    "configs": ["resource", "name", "value"],
    "quotas": ["name", "value"],
    "acls": ["principal", "operation", "resourceName"],
}


def ask(twins, command):
    return [run(twins.binary, twins.folder / it, *command) for it in ("kept", "whole")]


def draw_test(rng, table, row):
    column = rng.choice([it for it in COLUMNS[table] if row[it] is not None])
    value = row[column]
    if type(value) is bool:
        return column if value else f"not {column}"
    if type(value) is str:
        return f"{column} {rng.choice(['=', '=', '!='])} '{value}'"
    operators = ["=", "<=", ">=", "!="]
    if (column, value) == ("retention.ms", -1):
        # It means no limit, so a comparison by size is refused.
        operators = ["=", "=", "!=", "!="]
    return f"{column} {rng.choice(operators)} {value}"


def listed_rows(twins, rng):
    for table in rng.sample(sorted(COLUMNS), 4):
        moment = rng.choice(rng.choice(twins.periods))
        listing = "list", table, f"--at={moment}"
        if not (all_rows := run(twins.binary, twins.folder / "whole", *listing).get("rows")):
            continue

        row = rng.choice(all_rows)
        tests = [draw_test(rng, table, row) for _ in range(rng.choice([1, 1, 2]))]
        conditions = [rng.choice([" and ", " or "]).join(tests)]
        if row["changed"]:
            conditions.append(f"changed <= {row['changed']}")
        for condition in conditions:
            command = *listing, f"--where={condition}"
            said, true = ask(twins, command)
            if true["status"] == 2:
                yield command, "no answer", "the whole refuses this condition"
            elif said["status"] == 0:
                key = TABLES[table]
                if missing := {*map(key, true["rows"])} - {*map(key, said["rows"])}:
                    yield command, f"lacks {table}", f"status 0 without {missing.pop()}"
            # A time may be unknown even if the state is known.
            elif true["status"] == 0 and condition == conditions[0] and not unknowns(twins, moment):
                yield command, "all is known", f"status {said['status']}"


def grants(answer):
    return {key for key, it in rights(answer).items() if it["permissionType"] == "ALLOW"}


def listed_rights(twins, rng):
    ever = run(twins.binary, twins.folder / "whole", "access", "--from=0").get("rights", [])
    questions = [[]]
    if on_topics := [it for it in ever if it["resourceType"] == "TOPIC"]:
        right = rng.choice(on_topics)
        topic = "topic:" + right["resourceName"].replace("*", "t")
        operation = f"--operation={rng.choice(right['operations'])}"
        questions += [[topic], [topic, operation], [right["principal"], topic, operation]]

    for question in questions:
        period = rng.choice([*twins.periods, twins.periods[1][:1], ("start",)])
        command = "access", *question, *options(period)
        said, true = ask(twins, command)
        # One right is enough for a yes about one principal.
        is_request = len(question) == 3 and question[0] != "User:*"
        if said.get("answer") and true.get("answer") not in (None, said["answer"]):
            yield command, "wrong answer", f"{said['answer']}, and truly {true['answer']}"
        elif said["status"] == 0:
            if not is_request and (missing := grants(true) - grants(said)):
                yield command, "lacks a right", f"status 0 without {missing.pop()}"
        elif true["status"] == 0 and period[0] != "start" and knows_acls(twins, period[0]):
            yield command, "all ACLs are known", f"status {said['status']}"


def knows_acls(twins, start):
    """Whether every ACL is known from the record at this offset on."""
    return start >= twins.past.start and all(it[0] != "acls" for it in unknowns(twins, start - 1))


def rows(twins):
    rng = copy.copy(twins.rng)
    yield from listed_rows(twins, rng)
    yield from listed_rights(twins, rng)
