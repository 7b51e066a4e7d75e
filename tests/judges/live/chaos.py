"""Random disasters, with real Kafka as the judge of kraftlens. See tests/data/chaos/README.md.

tests/judge chaos break SEED OUT            writes the damaged cluster to OUT, and prints its faults
tests/judge chaos look KRAFTLENS SEED...    runs the checks and the repair, and lists doubts
tests/judge chaos judge KRAFTLENS SEED...   the same, and starts Kafka before and after the repair
tests/judge chaos replay KRAFTLENS          compares `audit` with the starts in verdicts.jsonl
tests/judge chaos live busy|five|full OUT   records the moments of a cluster again, in OUT

A SEED is a number, an incident such as i20, a silent loss such as s7, or an undamaged moment such
as busy/lagging. `look` and `judge` also take ranges, such as 0-99 and i20-69.
"""

import json
import re
import sys
import tempfile
import time
from pathlib import Path

from judges.live.disasters import faults, incidents, lives, silent_losses
from judges.live.disasters.answers import ALL, Operator, ask, has_step
from judges.live.disasters.saved_clusters import MOMENTS, RECORDINGS, healthy
from judges.support import kafka, kraftlens
from judges.support.clusters import copy
from judges.support.project import read_rows
from judges.support.seeds import parse_named_seeds


def damage(seed, cluster):
    """Writes the cluster of a seed, and returns the beginning of its row."""
    if isinstance(seed, int):
        return faults.damage(seed, cluster)
    if re.fullmatch(r"i\d+", seed):
        return incidents.damage(seed, cluster)
    if re.fullmatch(r"s\d+", seed):
        return silent_losses.damage(seed, cluster)

    kind, _, state = seed.partition("/")
    if state not in MOMENTS.get(kind, ()):
        sys.exit(f"{seed} is neither a seed nor a moment")
    return incidents.copy_moment(seed, kind, state, cluster)


def drop(findings, key, is_harmless):
    """Removes the harmless items from a list in a report, and the list if none is left."""
    items = [item for item in findings.pop(key, []) if not is_harmless(item)]
    if items:
        findings[key] = items


def drop_harmless_findings(report, kind):
    """Removes what a healthy cluster of this kind may also show, and updates the verdict."""
    missing = report["missing"]
    problems = report["problems"]

    # Each replica applies compaction, retention and DeleteRecords at a time of its own.
    cleaned = ("__", "customers", "week")
    if kind in MOMENTS:
        cleaned += ("metrics", "orders-0", "events-0")
    drop(problems, "replicasDiffer", lambda name: name.startswith(cleaned))

    # A plan says that it turns this off.
    drop(missing, "objects", lambda text: text.endswith("leader.election.enable is now false"))

    # At some moments, these clusters have controllers that are only observers.
    if kind in ("five", "full"):
        problems.pop("notVoting", None)

    if report["verdict"] in ("objects missing", "degraded") and not missing:
        report["verdict"] = "degraded" if problems else "whole"


def start(row, cluster, steps=()):
    """Takes the steps on a copy of the cluster, starts all nodes, and returns what Kafka has."""
    steps = [step for step in steps if not step.startswith("#")]
    with tempfile.TemporaryDirectory() as scratch:
        copy(cluster, Path(scratch))
        report = kafka.judge(scratch, steps)
    drop_harmless_findings(report, row["kind"])

    result = {key: report[key] for key in ("verdict", "missing", "problems", "seconds")}
    result["faults"] = {}
    for name, node in report["nodes"].items():
        if node["state"] != "up":
            result["faults"][name] = node.get("fault") or node.get("waitsFor")
    return result


def exceeds(report, allowed):
    """Whether a partition lacks more messages than `allowed` has for it."""
    for text in report["missing"].get("messages", []):
        # Such as "orders-0: 10 of 100".
        name, counts = text.split(":")
        if int(counts.split()[0]) > allowed.get(name, 0):
            return True
    names_offsets = any(name.startswith("__consumer_offsets") for name in allowed)
    return "groupOffsets" in report["missing"] and not names_offsets


def has_plan(audit):
    """Whether the steps differ from a plain start."""
    return has_step(audit, "sh") or has_step(audit, "try wait")


def needs_repair(row):
    return row["audit"]["safety"] != "safe" or row["plain"]["verdict"] != "whole"


def has_avoidable_loss(row):
    """Whether a plain start loses something, although the files had everything."""
    missing = row["plain"]["missing"]
    if not missing or row["gone"]:
        return False
    # `gone` does not count group offsets and objects. If they are gone, a repair lacks them too.
    return "repaired" not in row or row["repaired"]["missing"] != missing


def is_false_reassurance(row):
    """Whether Kafka did worse than `audit` predicted."""
    audit = row["audit"]
    if not audit["severity"] and row["plain"]["verdict"] != "whole":
        return True
    if audit["severity"] != "error" and has_avoidable_loss(row):
        return True
    if audit["safety"] != "safe":
        return False

    already_gone = dict.fromkeys([*row["gone"], "__consumer_offsets"], ALL)
    if audit["severity"] == "warning" and exceeds(row["plain"], already_gone):
        return True

    # A replay does not follow the steps.
    if has_plan(audit) and "followed" not in row:
        return False

    followed = row.get("followed", row["plain"])
    # The step that nobody took may be the one that brings a node back.
    if has_step(audit, "#") and {"nodesDown", "offline"} & followed["problems"].keys():
        return False
    return (
        followed["verdict"] == "down"
        or "newMessagesLost" in followed["problems"]
        or exceeds(followed, audit["names"])
    )


def stays_down(row):
    """Whether Kafka does not start, although a safe plan says to start it."""
    audit = row["audit"]
    if audit["safety"] != "safe" or not has_step(audit, "start"):
        return False
    if has_plan(audit):
        return "followed" in row and row["followed"]["verdict"] == "down"
    return row["plain"]["verdict"] == "down"


def is_wrongly_safe(row):
    """Whether `start.verdict` is safe, but a node fails, or a message on some disk is lost."""
    if row["audit"]["verdict"] != "safe":
        return False
    plain = row["plain"]
    if plain["verdict"] == "down" or plain.get("faults"):
        return True

    # `gone` does not count group offsets, which go with the messages.
    allowed = dict(row["gone"])
    if allowed:
        allowed["__consumer_offsets"] = ALL
    return exceeds(plain, allowed)


def classify_audit(row):
    """Yields the classes of mistake that `audit` made."""
    audit = row["audit"]
    # Without a trace of a loss, `audit` can only be expected to know whether the nodes start.
    is_too_hopeful = stays_down(row) if row["traceless"] else is_false_reassurance(row)
    if is_too_hopeful:
        yield "false reassurance"
    if is_wrongly_safe(row):
        yield "wrongly safe"
    is_alarm = audit["safety"] != "safe" or audit["severity"] == "error"
    if is_alarm and row["plain"]["verdict"] == "whole":
        yield "false alarm"


def classify(row):
    """Yields the classes of mistake that `audit` and `recover` made."""
    yield from classify_audit(row)

    recover = row["recover"]
    if needs_repair(row) and "refused" in recover:
        yield "refused repair"

    if after := row.get("repaired"):
        lacks_more = exceeds(after, recover["names"]) or (after["missing"] and not recover["lost"])
        if not row["traceless"] and lacks_more:
            yield "unannounced loss"
        if after["verdict"] == "down" or after["problems"]:
            yield "failed repair"
        gives_up_messages = "diverged-messages" in recover["lost"]
        if after["verdict"] == "whole" and gives_up_messages and row["state"] != "unclean":
            yield "invented loss"


def judge(row, cluster, repaired):
    """Adds to a row what Kafka does on a plain start, after the steps, and after the repair."""
    audit = row["audit"]
    row["plain"] = start(row, cluster)
    if audit["safety"] == "safe" and has_plan(audit):
        row["followed"] = start(row, cluster, audit["steps"])
    if needs_repair(row) and "refused" not in row["recover"]:
        row["repaired"] = start(row, repaired)
    row["classes"] = list(classify(row)) or ["fine"]


def run_seed(mode, binary, seed):
    """Prints the row of a seed, and returns whether it passes."""
    began = time.time()
    with tempfile.TemporaryDirectory() as scratch:
        cluster = Path(scratch, "broken")
        repaired = Path(scratch, "repaired")
        row = damage(seed, cluster)
        ask(row, binary, cluster, repaired)
        if mode == "judge":
            judge(row, cluster, repaired)

    row["seconds"] = round(time.time() - began, 1)
    print(json.dumps(row).replace(scratch + "/", ""), flush=True)
    return not row["doubts"] and row.get("classes", ["fine"]) == ["fine"]


def replay(binary, recorded):
    """Returns whether `audit` fits what Kafka did at the plain start of a recorded seed."""
    with tempfile.TemporaryDirectory() as scratch:
        cluster = Path(scratch, "broken")
        row = damage(recorded["seed"], cluster)
        if row["faults"] != recorded["faults"]:
            raise RuntimeError(f"seed {row['seed']} has other faults than when it was recorded")
        operator = Operator(binary, row)
        usual = operator.check(healthy(row), "audit")
        row["audit"] = operator.check(cluster, "audit", usual)

    row |= {key: recorded[key] for key in ("plain", "repaired") if key in recorded}
    new_classes = [name for name in classify_audit(row) if name not in recorded["classes"]]
    for name in new_classes:
        print(f"seed {row['seed']}: {name}: {row['audit']['headline']}")
    return not new_classes


def main(args):
    match args:
        case ["break", seed, out] if not Path(out).exists():
            [seed] = parse_named_seeds(seed)
            print(json.dumps(damage(seed, Path(out).absolute())))
            return 0
        case ["live", kind, out] if kind in lives.LIVES and not Path(out).exists():
            lives.live(kind, Path(out).absolute())
            return 0
        case ["look" | "judge" as mode, binary, *ranges] if ranges:
            binary = kraftlens.find(binary)
            seeds = [seed for text in ranges for seed in parse_named_seeds(text)]
            results = [run_seed(mode, binary, seed) for seed in seeds]
            return 0 if all(results) else 1
        case ["replay", binary]:
            binary = kraftlens.find(binary)
            rows = read_rows(RECORDINGS / "verdicts.jsonl")
            results = [replay(binary, row) for row in rows]
            return 0 if all(results) else 1
    print(__doc__, "OUT must not exist.", sep="", file=sys.stderr)
    return 2


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
