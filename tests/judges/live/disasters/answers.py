"""What kraftlens says about a cluster, and where it contradicts itself or the files."""

import json
import re
import shlex
from pathlib import Path

from judges.live.disasters.saved_clusters import acknowledged, count_gone, healthy
from judges.support import kraftlens
from judges.support.clusters import copy, disks, nodes, remove, setting

# More messages than any partition has.
ALL = 10**6


class Refusal(Exception):
    """kraftlens printed an error instead of an answer."""


class Operator:
    """Uses kraftlens on the cluster of a row, as an operator would."""

    def __init__(self, binary, row):
        self.binary = binary
        self.moved_away = []
        # A check finds a flipped bit only with --deep, and says that it has not looked. `recover`
        # has to find it by itself, since an operator does not know that it is there.
        self.needs_deep = any(
            change["fault"] == "data_segment" and change["did"].startswith("flip")
            for change in row["faults"]
        )

    def run(self, cluster, *args):
        """Returns the output of a command, or raises `Refusal`."""
        if self.needs_deep and args[0] not in ("recover", "apply"):
            args = [*args, "--deep"]
        result = kraftlens.run(self.binary, *args, cwd=cluster, timeout=300)
        if result.returncode and not result.stdout.startswith("{"):
            raise Refusal(result.stderr.strip())
        return result.stdout

    def check(self, cluster, command, usual=None):
        """Summarizes a check, without what is also in `usual`, the healthy cluster's summary."""
        usual = usual or {"codes": [], "steps": []}
        try:
            answers = json.loads(self.run(cluster, command, ".", "-o", "json"))["clusters"]
        except Refusal:
            answers = []

        causes = []
        steps = []
        at_risk = []
        for answer in answers:
            causes += new_causes(answer, usual)
            steps += drill_steps(answer, usual)
            losses = answer["start"]["loss"]["messages"]
            at_risk += [loss["partition"] for loss in losses if loss["atRisk"]]

        # The steps are judged even if a machine is gone, and the plan is unknown only for that.
        plans = [answer["plan"] for answer in answers]
        plans = [plan | {"safety": "safe"} if plan["missingInput"] else plan for plan in plans]
        starts = [answer["start"] for answer in answers]
        names = mentioned(cluster, [causes, [plan["loss"] for plan in plans]])
        return {
            "headline": " | ".join(answer["headline"] for answer in answers),
            "severity": worst(causes, "severity", ("error", "warning")),
            "codes": sorted({cause["code"] for cause in causes}),
            "verdict": worst(
                starts, "verdict", ("do-not-start", "cannot-start", "unknown", "safe")
            ),
            "safety": worst(plans, "safety", ("do-not-start", "unknown", "safe")),
            "steps": steps,
            "atRisk": at_risk,
            "names": dict.fromkeys(names, ALL),
        }

    def plan_repair(self, cluster):
        """Runs `recover`, and follows the two hints that need no thought."""
        args = ["recover", ".", "--out", "../plan", "-o", "json"]
        while True:
            try:
                return json.loads(self.run(cluster, *args))
            except Refusal as refusal:
                obstacle = re.search(r"because of (\S+)\n\s*help: [Mm]ove it out", str(refusal))
                if "--release" in str(refusal) and "--release" not in args:
                    args += ["--release", "4.4"]
                elif obstacle and (cluster / obstacle[1]).exists():
                    remove(cluster / obstacle[1])
                    self.moved_away.append(obstacle[1])
                else:
                    raise

    def repair(self, cluster):
        """Follows docs/recovery.md in place, with an empty disk for each lost one."""
        for node in nodes(cluster):
            for disk in disks(node):
                disk.mkdir(exist_ok=True)
        try:
            plan = self.plan_repair(cluster)
            for node in nodes(cluster):
                args = ["--node", setting(node, "node.id"), *disks(node)]
                args += ["--server-properties", node / "server.properties"]
                self.run(cluster, "apply", "../plan", "--yes", *args)
        except Refusal as refusal:
            return {"refused": str(refusal)}

        lost = [note for note in plan["notes"] if note["section"] == "lost"]
        counts = announced_counts(lost)
        # A note without a range excuses a loss only if it says that the loss is unknown.
        unknown = mentioned(cluster, [item for item in items_of(lost) if is_unknown(item)])
        return {
            "alternative": plan["alternative"],
            "movedAway": self.moved_away,
            "lost": [note["code"] for note in lost],
            "names": counts | dict.fromkeys(unknown, ALL),
            "gone": count_gone(cluster, suffix=""),
        }


def new_causes(answer, usual):
    """Yields the errors and warnings that the healthy cluster does not have."""
    for cause in answer["problems"]:
        if cause["severity"] != "info" and cause["code"] not in usual["codes"]:
            yield cause


def drill_steps(answer, usual):
    """Yields the steps of the plan, except manual ones that the healthy cluster also has."""
    for step in answer["plan"]["steps"]:
        text = drill_step(answer, step)
        if not text:
            continue
        if text.startswith("#") and text in usual["steps"]:
            continue
        yield text


def worst(objects, key, order):
    """The first value in `order` that one of the objects has for the key, or None."""
    values = [item[key] for item in objects]
    return next((value for value in order if value in values), None)


def items_of(notes):
    return [item for note in notes for item in note["items"]]


def is_unknown(item):
    return item["certainty"] == "unknown"


def announced_counts(notes):
    """Counts the messages that the notes declare lost, for each partition."""
    counts = {}
    for item in items_of(notes):
        name = item["subject"].removeprefix("partition:")
        ranges = re.findall(r"(?<![\w-])(\d+)-(\d+)\b", item["detail"])
        count = sum(int(last) - int(first) + 1 for first, last in ranges)
        if count:
            counts[name] = counts.get(name, 0) + count
    return counts


def mentioned(cluster, document):
    """The partitions that a document names, or whose topic it names. Any mention counts."""
    text = json.dumps(document)
    names = []
    for name in [*acknowledged(cluster), "__consumer_offsets-1", "__consumer_offsets-2"]:
        topic = name.rpartition("-")[0]
        if re.search(rf"{name}\b|\b{topic}\b(?!-\d)", text):
            names.append(name)
    return sorted(names)


def drill_step(answer, step):
    """Translates a step of a plan for Drill.java. A manual step begins with `#`."""
    if step["onlyIf"] and step["onlyIf"]["kind"] in ("loss-accepted", "voters-lost", "has-leader"):
        return None
    match step["action"]:
        # The repair is judged on a copy of its own.
        case {"kind": "stop" | "backup" | "recover"}:
            return None
        case {"kind": "wait-for-leader"}:
            return "try wait"
        case {"kind": "start", "copies": indexes}:
            paths = [Path(answer["copies"][index]["path"]) for index in indexes]
            return "start " + " ".join(path.parts[0] for path in paths)
        case {"edit": {"kind": "move-away", "paths": paths}}:
            return "sh rm -r " + " ".join(paths)
        case {"edit": {"kind": "rename", "from": source, "to": target}}:
            return f"sh mv -T {source} {target}"
        case {"edit": {"kind": "copy-log", "from": source, "to": target}}:
            return f"sh rm -rf {target} && mkdir -p {target} && cp -aT {source} {target}"
        case {"edit": {"kind": "restore-log-dir", "from": source, "to": target}}:
            return f"sh rm -rf {target} && cp -aT {source} {target}"
        case {"edit": {"kind": "write-identity", "path": path, "lines": lines}}:
            text = shlex.join(lines)
            return f"sh mkdir -p {Path(path).parent} && printf '%s\\n' {text} > {path}"
    summary = step["summary"]
    if step["onlyIf"] and step["onlyIf"]["kind"] == "not-copies":
        # A drill runs on the nodes' own files, so this condition is met.
        summary = summary.removeprefix(step["onlyIf"]["summary"] + ", ")
    return "# " + summary


def has_step(audit, prefix):
    return any(step.startswith(prefix) for step in audit["steps"])


def ask(row, binary, cluster, repaired):
    """Adds the answers and the doubts to a row, and repairs a copy of the cluster."""
    operator = Operator(binary, row)
    usual = operator.check(healthy(row), "audit")
    row["audit"] = operator.check(cluster, "audit", usual)
    others = [operator.check(cluster, command, usual) for command in ("info", "verify")]

    copy(cluster, repaired)
    row["recover"] = operator.repair(repaired)
    if "refused" not in row["recover"]:
        row["auditAfterRepair"] = operator.check(repaired, "audit")
    row["doubts"] = [*doubts_about_audit(row, others), *doubts_about_repair(row)]


def doubts_about_audit(row, others):
    """Yields the ways in which `audit` contradicts the other checks or the files."""
    audit = row["audit"]
    for other in others:
        has_same_plan = audit["safety"] == other["safety"] and audit["steps"] == other["steps"]
        has_same_verdict = audit["verdict"] == other["verdict"]
        if (
            not has_same_plan
            or not has_same_verdict
            or (other["severity"] and not audit["severity"])
        ):
            yield "info, audit and verify differ"
            break
    if not row["traceless"] and row["gone"].keys() - audit["names"].keys():
        yield "audit does not name messages that are gone"


def doubts_about_repair(row):
    """Yields the ways in which `recover` contradicts `audit` or the files."""
    audit = row["audit"]
    recover = row["recover"]
    if "refused" in recover:
        yield "the repair is refused"
        return

    if not row["traceless"] and not audit["severity"] and recover["lost"]:
        yield "audit is silent, but recover has losses"
    allows_start = audit["safety"] == "safe" and not has_step(audit, "sh")
    if recover["alternative"] == "plain-start" and not allows_start and not recover["movedAway"]:
        yield "recover offers a plain start, but audit does not"
    if not row["traceless"] and recover["gone"].keys() - recover["names"].keys():
        yield "recover does not name messages that are gone"

    after = row["auditAfterRepair"]
    if not recover["lost"] and (after["severity"] == "error" or after["safety"] != "safe"):
        yield "audit finds an error after a repair without losses"
