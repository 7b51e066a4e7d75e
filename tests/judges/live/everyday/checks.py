"""What kraftlens has to say at each moment.

A check gets a moment and the earlier ones of its run. For each question that it asks, it yields a
list of what is wrong with the answer. The checks read statuses, JSON and commands, but no problem
codes.
"""

import json
import re

from judges.live.everyday.moments import administered_objects


def subjects(problem):
    return {it["object"] for it in problem["subjects"]["objects"]}


def fixes(audit):
    """Returns the fixes of all problems, and the steps of the plan."""
    found = []
    for cause in audit["problems"]:
        for problem in (cause, *cause["symptoms"]):
            found += problem["fixes"]
    return found + audit["plan"]["steps"]


def moments_of_operation(moment, past):
    """Returns the moments since the previous operation ended, if this one ends an operation."""
    if not past or moment["phase"] != "done":
        return []
    first = max(index for index, it in enumerate(past) if it["phase"] == "done")
    return [*past[first:], moment]


def alarms(moment, past):
    """Between operations, only a removed controller that is still registered deserves a warning.

    Within one, an error needs a partition that refuses writes. A start is never called unsafe.
    """
    allowed = ["info"]
    if moment["offline"] or moment["underMinIsr"]:
        allowed += ["warning", "error"]
    elif moment["phase"] != "done":
        allowed += ["warning"]
    ghosts = {f"controller:{node}" for node in moment["ghosts"]}

    def find_wrong(audit):
        wrong = []
        for problem in audit["problems"]:
            is_about_ghosts = subjects(problem) and subjects(problem) <= ghosts
            is_excused = problem["severity"] == "warning" and is_about_ghosts
            if problem["severity"] not in allowed and not is_excused:
                wrong.append(f"{problem['severity']}: {problem['summary']}")
        # For a part of the cluster, the plan is unknown only because the rest is missing.
        is_safe = audit["plan"]["safety"] == "safe" or audit["plan"]["missingInput"]
        if not wrong and not is_safe:
            wrong.append(audit["headline"])
        return wrong

    yield from map(find_wrong, moment.audits())
    if moment["phase"] == "done":
        yield find_wrong(moment.audit(is_live=False))


def advice(moment, past):
    """No advice starts a node that runs, or retires one that stays.

    The command that ends a half-done operation is named.
    """
    for audit in moment.audits():
        # An audit cannot know about the nodes that it was not given.
        staying = set(moment.running) - set(moment["leaving"])
        seen = staying & {node["nodeId"] for node in audit["copies"]}

        wrong = []
        for fix in fixes(audit):
            started = re.match(r"start\b\D{0,30}((\d+(, | and )?)+)", fix["summary"])
            if started and seen & set(map(int, re.findall(r"\d+", started[1]))):
                wrong.append(fix["summary"])

            command = " ".join(fix["command"]["argv"]) if fix["command"] else ""
            retired = re.search(r"(?:unregister|decommission|remove-controller).*id (\d+)", command)
            if retired and int(retired[1]) in seen:
                wrong.append(command)
        yield [f"the node runs, yet: {text}" for text in dict.fromkeys(wrong)]

    due = moment.truth.get("due")
    if not due and any(it["kind"] == "unregister" and it["accepted"] for it in moment["next"]):
        due = "unregister-controller"
    if due:
        is_named = due in json.dumps(fixes(moment.audit()))
        yield [] if is_named else [f"{due} comes next, and is not named"]


def state(moment, past):
    """The running nodes and the voters are known, and a broker that is down is named."""
    audit = moment.audit()
    named = set().union(*map(subjects, audit["problems"]))
    down = moment.stopped_brokers() if moment["exact"] else []
    yield [f"broker {it} is down, and not named" for it in down if f"broker:{it}" not in named]

    running = sorted(node["nodeId"] for node in audit["copies"] if node["runState"] == "running")
    said = (running, sorted(audit["voters"]))
    real = (sorted(moment.running), sorted(map(int, moment["voters"])))
    yield [] if said == real else [f"running nodes and voters are {real}, not {said}"]


def whatif(moment, past):
    """The partitions that the next stop takes offline or under min ISR are predicted."""
    for stop in (it for it in moment["next"] if it["kind"] == "stop"):
        status, answer = moment.ask(f"whatif . {stop['node']}")
        partitions = answer["answers"][0]["partitions"]
        said = {f"{it['topic']}-{it['partition']}": it["leader"] is None for it in partitions}
        real = dict.fromkeys(stop["underMinIsr"], False) | dict.fromkeys(stop["offline"], True)

        is_right = said == real and status == int(bool(real))
        yield [] if is_right else [f"status {status}, is offline: {said}; Kafka: {real}"]


def preflight(moment, past):
    """Kafka's answer to each request is predicted, and so is the outcome of an upgrade."""
    questions = {
        "upgrade": "{to}",
        "downgrade": "metadata.version={to} --downgrade",
        "unregister": "--unregister {node}",
    }
    for request in (it for it in moment["next"] if it["kind"] in questions):
        question = questions[request["kind"]].format(**request)
        _, answer = moment.ask(f"preflight . {question} --kafka stock")
        is_right = answer["accepted"] == request["accepted"]
        yield [] if is_right else [f"Kafka: {request['answer'][:200]!r}"]

    if moment["phase"] == "finalized":
        yield from check_upgrade(past[-1], moment)
        yield check_way_back(past[-1], moment)


def check_upgrade(before, after):
    """The levels are right, and it is called safe unless a min.insync.replicas changed."""
    status, answer = before.ask(f"preflight . {before['next'][0]['to']} --kafka stock")
    changes = {it["feature"]: it["level"] for it in answer["variants"][0]["changes"]}
    is_right = before["features"] | changes == after["features"]
    yield [] if is_right else [f"Kafka finalized {after['features']}"]

    def min_isr(moment, topic):
        return moment["configs"][topic]["min.insync.replicas"][0]

    topics = [name for name in after["configs"] if name.startswith("topic")]
    if all(min_isr(before, topic) == min_isr(after, topic) for topic in topics):
        yield [f"status {status} for a harmless upgrade: {answer['breaks']}"] if status else []


def check_way_back(before, after):
    """A version that the answer names beside `downgrade` can be reached."""
    level = after["features"]["metadata.version"]
    text = before.output(f"preflight . metadata.version={level}").stdout

    promised = []
    for version in re.findall(r"downgrade\D*(\d\.\d+-IV\d)", text):
        _, answer = after.ask(f"preflight . metadata.version={version} --downgrade")
        promised.append(answer["variants"][0]["changes"][0]["level"])

    refused = [it["to"] for it in after["next"] if it["to"] in promised and not it["accepted"]]
    return [f"the upgrade promised a way back to level {it}, which Kafka refuses" for it in refused]


def diff(moment, past):
    """It has what an operation changed, and no risk for anything else."""
    moments = moments_of_operation(moment, past)
    if not moments:
        return

    old, last, new = (administered_objects(it.truth) for it in (moments[0], past[-1], moment))
    changed = {name for name in old | new if old.get(name) != new.get(name)}
    # Kafka's facts do not show these, but the recording script knows that it changed them.
    changed |= {name for name in moment["changed"] if last.get(name) == new.get(name)}

    question = f"diff ../{moments[0].folder.name} ."
    _, exact = moment.ask(f"{question} --exact")
    _, usual = moment.ask(question)

    # Without --exact, a topic that was created or deleted stands for its partitions and configs.
    topic_of = {it["object"]: f"topic:{it.get('topic')}" for it in exact["changes"]}
    whole_topics = {
        it["object"]
        for it in exact["changes"]
        if it["kind"] == "topic" and it["action"] != "changed"
    }
    folded = {topic_of[it] if topic_of.get(it) in whole_topics else it for it in changed}

    lacking, invented = [], []
    for answer, expected in (exact, changed), (usual, folded):
        listed = {it["object"] for it in answer["changes"]}
        lacking += [f"lacks {it}" for it in sorted(expected - listed)]
        for change in answer["changes"]:
            for risk in change["risks"]:
                if risk["level"] != "low" and change["object"] not in changed | expected:
                    invented.append(f"{change['object']} {change['action']}, {risk['level']} risk")
    yield lacking
    yield invented


def history(moment, past):
    """It names what an operation changed, and each broker that was stopped.

    A partition may be named by its topic. No change of the voters and no unclean election is
    invented.
    """
    moments = moments_of_operation(moment, past)
    if not moments:
        return

    changed = {name for it in moments[1:] for name in it["changed"]}
    changed |= {f"broker:{node}" for it in moments for node in it.stopped_brokers()}

    first_offset = moments[0].audit()["last"]["offset"] + 1
    _, answer = moment.ask(f"history . -v --from {first_offset}")
    said = {event.get("object") for event in answer["events"]}

    lacking = []
    for name in sorted(changed - said):
        if re.sub(r"partition:(.*)-\d+", r"topic:\1", name) not in said:
            lacking.append(f"lacks {name}")
    yield lacking

    invented = []
    for event in answer["events"]:
        changes_voters = event["event"] in ("voter-added", "voter-removed")
        if event.get("unclean") or (changes_voters and event["object"] not in changed):
            invented.append(event["summary"])
    yield invented


def configs(moment, past):
    """Each value that is not given as a default is Kafka's, and no dynamic one is missing."""
    if not moment["exact"]:
        return

    _, answer = moment.ask("list . effective-configs")
    rows = [row for row in answer["rows"] if row["source"] != "default"]
    said = {(row["broker"], row["name"]): row["value"] for row in rows}

    wrong = []
    for broker in moment["unfenced"]:
        for key, (value, source) in moment["configs"][f"broker:{broker}"].items():
            is_expected = (broker, key) in said or source.startswith("DYNAMIC")
            if is_expected and said.get((broker, key)) != value:
                wrong.append(f"broker {broker} has {key}={value}, not {said.get((broker, key))}")
    yield wrong[:3]


CHECKS = (alarms, advice, state, whatif, preflight, diff, history, configs)
