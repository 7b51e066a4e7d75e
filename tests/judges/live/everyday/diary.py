"""What a walk really did to its nodes, and whether `history` tells the same story."""

import dataclasses
import re
import time
from datetime import datetime

FILE_NAME = "walk.txt"
ENTRY = re.compile(r"(?m)^(\d\d):(\d\d):(\d\d) (kill -9|stop|moment) (\S+)$")
DAY_SECONDS = 86_400
BEGINS_ABSENCE = {"broker-shutting-down", "broker-down", "broker-started-uncleanly"}
BLAME = re.compile(r"fail|crash|unclean(?! election)|without a \w+ shutdown|missed")


def write(action, subject):
    line = f"{time.strftime('%T', time.gmtime())} {action} {subject}"
    print(line, flush=True)
    with open(FILE_NAME, "a") as file:
        print(line, file=file)


@dataclasses.dataclass
class Exit:
    """The end of a process. The times are seconds since 1970."""

    node: int
    is_kill: bool
    time: int
    # When the next process of the node ended, or the moment was saved.
    until: float


def exits_before(moment):
    """The kills and stops between a moment and the one before it."""
    diary = moment.folder.parent / FILE_NAME
    if not diary.exists():
        return []

    clock = int(moment["clock"])
    exits = []
    for hours, minutes, seconds, action, subject in ENTRY.findall(diary.read_text()):
        if subject == moment.folder.name:
            return exits
        if action == "moment":
            exits = []
            continue

        time_of_day = int(hours) * 3600 + int(minutes) * 60 + int(seconds)
        when = clock - (clock - time_of_day) % DAY_SECONDS
        for earlier in exits:
            if earlier.node == int(subject):
                earlier.until = min(earlier.until, when)
        exits.append(Exit(int(subject), action != "stop", when, moment["clock"]))
    return []


def to_seconds(text):
    return datetime.fromisoformat(text).timestamp()


def faults_of_kill(events, intervals):
    absences = [it for it in events if it["event"] in BEGINS_ABSENCE]
    if not absences or absences[0]["event"] == "broker-shutting-down":
        yield "a kill is not shown", [it["summary"] for it in events]

    for it in events:
        if "without a restart" in it["summary"]:
            yield "a kill is called no restart", it["summary"]
        title = it["summary"].partition(":")[0]
        is_exact = it["durationMs"] is not None and not it.get("durationIsLowerBound")
        if is_exact or re.search(r" (for|in) (up to )?\d", title):
            yield "a kill has an exact downtime", it["summary"]
        if it["offline"] and not it.get("offlineIsLowerBound"):
            yield "a kill has an exact outage", it["summary"]

    first = next((it for it in intervals if it["interval"] != "broker-up"), {})
    if first.get("interval") != "broker-down" or not first.get("durationIsLowerBound"):
        yield "the intervals lack a kill, or its lower bound", first.get("summary")


def faults_of_stop(events, intervals):
    for it in events + intervals:
        kind = it.get("event") or it["interval"]
        is_failure = kind in ("broker-down", "broker-started-uncleanly")
        if BLAME.search(it["summary"]) or (is_failure and "stopped or down" not in it["summary"]):
            yield "an orderly stop is called a failure", it["summary"]


def find_faults(moment, counts):
    """Yields the kind and the details. Adds the kills and stops that it has judged to `counts`."""
    for end in exits_before(moment):
        _, history = moment.ask("history .", is_live=False)
        # The cleaner may have deleted its records.
        if any(it["to"] and to_seconds(it["to"]) > end.time for it in history["gaps"]):
            continue

        events = rows_after(end, history["events"], "time")
        events = [it for it in events if it["kind"] == "broker"]
        intervals = rows_after(end, history["intervals"], "start")
        intervals = [it for it in intervals if it["interval"].startswith("broker-")]
        if not events and "broker" not in moment["nodes"].get(str(end.node), {}).get("roles", ""):
            continue

        counts["kills" if end.is_kill else "stops"] += 1
        yield from (faults_of_kill if end.is_kill else faults_of_stop)(events, intervals)


def rows_after(end, rows, time_key):
    """The rows about the node, up to its return. Those of its last start may share the second."""
    found = []
    for row in rows:
        if row.get("node") == end.node and end.time <= to_seconds(row[time_key]) < end.until + 1:
            kind = row.get("event") or row["interval"]
            if found or kind in BEGINS_ABSENCE | {"restart", "broker-stopped"}:
                found.append(row)
            if found and kind.startswith("broker-up"):
                break
    return found
