"""Checks that kraftlens knows the same about an object, however the question is put.

tests/judge selections BINARY [SEEDS]    prints each broken law with its seed, and the counts
  --show         also prints the commands that show the fault
  --work FOLDER  keeps the inputs there; run the commands in that folder
  --law NAME     checks only this law

A seed takes one node's log from a saved moment of a real cluster, and a topic, a partition, a user
and a broker in it. Every third seed writes a log instead. The truth is the unfiltered `records`, or
the unfiltered answer. The status is 1 if a law is broken.

formats   All formats of `history`, with and without -v, have the same events.
spelling  `history PATH X` has the events and intervals of `history PATH --only X`.
complete  `records X` has every record about X. `history X` has those of them that the whole history
          has an event for. A topic includes the ACLs that apply to it, a partition its deletion and
          a shrinking ISR, and `settings` the voters and unregistered brokers.
narrow    No answer about X has the records of a stranger. A broker's default for topics is no
          stranger to a topic. The terms of --only are united, whether a comma joins them or the
          option is repeated. OBJECT narrows that, in `diff` too.
ignore    Ignoring what never existed changes nothing. No change is lost by both --only X and
          --ignore X. --ignore X drops what is about X alone, and keeps an ACL that reaches further.
lines     `tree settings -o lines` differs between two offsets exactly if `diff --only settings`
          finds a change.
window    The histories of two adjacent periods together have the events of the whole period.
older     Without the older snapshots, `history` invents no event and no outage, and keeps the
          brokers' events. `cat` of a broker has them too.

The laws read offsets in JSON and CSV. Of other text, they read only offsets and times of day.
A refusal to answer breaks the law that asked.
"""

import argparse
import collections
import csv
import os
import random
import re
import shlex
import shutil
import sys
import tempfile
from pathlib import Path

from judges.offline.selection import answers
from judges.offline.selection.answers import (
    changes,
    clocks,
    covered,
    document,
    rows,
    run,
    span,
    steps,
)
from judges.offline.selection.case import METADATA, Case, few, offset
from judges.support import kraftlens
from judges.support.seeds import parse_seeds


class NotJudged(Exception):
    """The log of this seed does not lend itself to the law."""


def kind(name):
    return name.partition(":")[0]


def may_be_absent(name):
    """With a wildcard, which `diff` needs for an object that is in neither state."""
    return re.sub(r":(.)", r":{\1,\1}", name, count=1)


# The laws. Each yields a short name for a fault, details, and the commands that show it.


def formats(case, rng):
    name = rng.choice(case.objects)
    for options in ((name,), rng.choice([(), ("--only", name), ("--ignore", name)])):
        asked = case.history + options
        events = document(*asked)["events"]
        table = run(*asked, "-v", "-omarkdown")
        found = {
            "-ojsonl": [it["offset"] for it in rows(*asked) if "event" in it],
            "-ocsv": [it["offset"] for it in csv.DictReader(run(*asked, "-ocsv").splitlines())],
            "-v -ojson": [it["offset"] for it in document(*asked, "-v")["events"]],
            "-v -omarkdown": re.findall(r"(?m)^\|[^|]*\| ([\d,]+) \|(?! began earlier)", table),
            "-v": re.findall(r"\(offset ([\d,]+)\)", run(*asked, "-v")),
        }
        form = "OBJECT" if options == (name,) else "no OBJECT"
        true = {it["offset"] for it in events if it["time"]}
        notes = {it["offset"] for it in events if not it["time"]}
        for flags, texts in found.items():
            offsets = {int(str(it).replace(",", "")) for it in texts if it != ""}
            if odd := ((offsets ^ true) - notes) & set(case.facts):
                both = (*asked, *flags.split()), (*asked, "-ojson")
                yield f"{flags} with {form}", f"differs from JSON at {few(odd)}", *both
        # Text may put several events on the line of the first.
        shown = set(re.findall(r"(?m)^ +(\d\d:\d\d:\d\d) ", run(*asked)))
        odd = shown - clocks(events) if shown else clocks(events)
        if odd:
            yield f"text with {form}", f"differs from JSON at {few(odd)}", asked, (*asked, "-ojson")


def spelling(case, rng):
    for name in case.objects:
        both = (*case.history, name), (*case.history, "--only", name)
        for part, key in (("events", "offset"), ("intervals", "firstOffset")):
            one, other = ({row[key] for row in document(*it)[part]} for it in both)
            if one != other:
                details = f"those of {name} differ at {few(one ^ other)}"
                yield part, details, *((*it, "-ojson") for it in both)


def complete(case, rng):
    told = case.told()
    for name in case.objects:
        for command, *options in (["records"], ["history"], ["history", "--only"]):
            asked = (command, case.path, *options, name)
            true = case.about(name) & (told if command == "history" else set(case.facts))
            for record_type, offsets in case.by_type(true - covered(*asked)):
                label = " ".join([command, *options, kind(name)])
                yield f"{label} lacks {record_type}", f"{name} at {offsets}", (*asked, "-ojsonl")

    asked = (*case.history, "--only", "settings")
    for it in steps(*case.history):
        is_of_node = it["event"] in ("voter-added", "voter-removed", "broker-unregistered")
        # The first voters are no change.
        is_change = it["offset"] in case.settings() or (is_of_node and it["offset"] > case.ends[0])
        if is_change and it["offset"] not in covered(*asked):
            yield f"settings lacks {it['event']}", f"at {it['offset']}", (*asked, "-v")


def narrow(case, rng):
    settings = case.settings()
    for name in case.objects:
        # A partition may be said to share the configs and ACLs of its topic.
        related = case.about(re.sub(r"partition:(.*)-\d+$", r"topic:\1", name))
        strangers = settings - related
        # A broker's default applies as soon as a replica moves there. To show it only then would
        # make the past depend on the future, which `hindsight` forbids.
        if name.startswith(("topic:", "partition:")):
            strangers = {at for at in strangers if not case.facts[at].is_topic_default}
        for command, find in (("records", covered), ("history", changes)):
            for record_type, offsets in case.by_type(find(command, case.path, name) & strangers):
                yield f"{command} has a foreign {record_type}", offsets, (command, case.path, name)

    chosen = rng.choice(case.objects)
    term = rng.choice(["acls", "configs"])
    diff = ("diff", case.path, "--exact", "--from", case.ends[0])
    for asked, name in ((case.history, chosen), (diff, may_be_absent(chosen))):
        one, other = (changes(*asked, "--only", it) for it in (name, term))
        forms = {"comma": (("--only", f"{term},{name}"), one | other)}
        forms["repeated --only"] = ("--only", name, "--only", term), one | other
        if one & other and kind(name) != "partition":
            forms["OBJECT with --only"] = (name, "--only", term), one & other
        for form, (options, true) in forms.items():
            odd = changes(*asked, *options) ^ true
            if asked is not diff:
                odd &= settings
            if odd:
                yield f"{asked[0]}, {form}", f"wrong about {few(odd)}", asked + options


def ignore(case, rng):
    name = rng.choice(case.objects)
    nothing = rng.choice(["topic", "user", "config:TOPIC"]) + ":nosuch*"
    for asked in (case.history, ("diff", case.path, "--exact", "--from", case.ends[0])):
        everything = changes(*asked)
        for term in (nothing, "acl:topic:nosuch*"):
            if odd := everything ^ changes(*asked, "--ignore", term):
                yield f"{asked[0]}, {term}", f"changes {few(odd)}", (*asked, "--ignore", term)
        both = [(*asked, it, may_be_absent(name)) for it in ("--only", "--ignore")]
        lost = everything - changes(*both[0]) - changes(*both[1])
        if asked is case.history:
            # An event begins with the first of its records that is selected.
            kept = covered(*both[0]) | covered(*both[1])
            lost = {it["offset"] for it in steps(*asked) if kept.isdisjoint(span(it))}
        if lost:
            yield f"{asked[0]} loses both ways", few(lost), *both

    asked = (*case.history, "--ignore", may_be_absent(name))
    told = changes(*case.history) & case.settings()
    owned = {at for at in told if name in case.facts[at].owners}
    for verb, odd in (
        ("keeps", owned & changes(*asked)),
        ("drops", told - owned - changes(*asked)),
    ):
        for record_type, offsets in case.by_type(odd):
            yield f"{kind(name)} {verb} {record_type}", f"at {offsets}", (*asked, "-v")


def lines(case, rng):
    """Over one batch, so that no other change covers for it. Each type is as likely as another."""
    types = sorted({it.type for at, it in case.facts.items() if at > case.ends[0]})
    for record_type in rng.sample(types, min(len(types), 4)):
        at = rng.choice(
            [n for n, it in case.facts.items() if it.type == record_type and n > case.ends[0]]
        )
        ends = max(it for it in case.ends if it < at), min(it for it in case.ends if it >= at)
        trees = [("tree", case.path, "settings", "-olines", "--reveal", "--at", it) for it in ends]
        diff = ("diff", case.path, "--only", "settings", "--from", ends[0], "--to", ends[1])
        is_other = run(*trees[0]) != run(*trees[1])
        if changes(*diff) and not is_other:
            yield f"only diff sees {record_type}", few(changes(*diff)), diff, *trees
        # A node that registers for the first time has lines, but is no change of settings.
        elif is_other and not changes(*diff):
            unfiltered = document(*diff[:2], *diff[4:])["changes"]
            added = {it["kind"] for it in unfiltered if it["action"] == "added"}
            if not added & {"broker", "controller"}:
                yield f"only tree sees {record_type}", f"at {at}", diff, *trees


def window(case, rng):
    first, middle, last = sorted(rng.sample(case.ends, 3))
    name = rng.choice(case.objects)
    asked = case.history + rng.choice([(), (name,), ("--only", name)])
    halves = [(*asked, "--from", a, "--to", b) for a, b in ((first, middle), (middle + 1, last))]
    found = covered(*halves[0]) | covered(*halves[1])
    if odd := (found ^ covered(*asked)) & set(range(first, last + 1)):
        yield "halves", f"differ from the whole at {few(odd)}", *halves, asked


def older(case, rng):
    segments = sorted(case.path.glob("*.log"))
    snapshots = sorted(case.path.glob("*.checkpoint"))
    cuts = [(a, b) for a in segments[1:] for b in snapshots if offset(a) < offset(b)]
    if offset(segments[0]) or not cuts:
        raise NotJudged

    segment, snapshot = rng.choice(cuts)
    part = Path(f"parts/{case.seed}/{METADATA}")
    shutil.rmtree(part, ignore_errors=True)
    part.mkdir(parents=True)
    for it in segments[segments.index(segment) :] + snapshots[snapshots.index(snapshot) :]:
        shutil.copy(it, part)
    asked = ("history", part)

    def both(*options):
        return ((*asked, *options), (*case.history, *options))

    # Without a state, nobody can tell that a record repeats a value.
    records = {it["offset"] for it in rows("records", case.path) if it.get("object")}
    if odd := changes(*asked) - covered(*case.history) - records:
        yield "invented event", f"at {few(odd)}", *both("-v")

    def outages(command):
        """Each offset at which a broker was not up, or a partition was offline."""
        for it in document(*command)["intervals"]:
            if re.fullmatch("offline|broker-(?!up).*", it["interval"]):
                who = "a partition" if it["interval"] == "offline" else f"broker {it['node']}"
                offsets = range(it["firstOffset"], it["lastOffset"])
                yield from ((who, at) for at in offsets if at in batch_ends)

    batch_ends = {it["lastOffset"] for it in rows("records", case.path) if it["kind"] == "batch"}
    if odd := set(outages(asked)) - set(outages(case.history)):
        who, at = min(odd)
        yield "invented outage", f"{who} was up at {at}", *both("--intervals")

    of_brokers = {at for at in case.told() if at >= offset(segment)}
    of_brokers = {at for at in of_brokers if "BROKER" in case.facts[at].type}
    if lost := of_brokers - covered(*asked):
        yield "lost event", f"at {few(lost)}", *both("-v")

    for row in document("list", part, "brokers")["rows"]:
        name = f"broker:{row['id']}"
        page = run("cat", part, name)
        told = clocks(document(*asked, "--only", name)["events"])
        if lost := {it for it in told if it not in page}:
            yield "cat", f"lacks {few(lost)}", ("cat", part, name), (*asked, name)


LAWS = [formats, spelling, complete, narrow, ignore, lines, window, older]


def check(law, case, shows_commands):
    """Prints the first fault of each kind, and returns the outcome."""
    faults = {}
    try:
        for name, *rest in law(case, random.Random(f"{case.seed} {law.__name__}")):
            faults.setdefault(name, rest)
    except answers.Refusal as error:
        faults[error.args[0]] = error.args[1:]
    except NotJudged:
        return "not judged"

    for name, (details, *commands) in faults.items():
        print(f"seed {case.seed}, {law.__name__}: {name}: {details}", flush=True)
        if shows_commands:
            for command in commands:
                print("    kraftlens", shlex.join(map(str, command)))
    return "broken" if faults else "held"


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("kraftlens", type=kraftlens.find)
    parser.add_argument("seeds", type=parse_seeds, nargs="?", default="0-299")
    parser.add_argument("--show", action="store_true")
    parser.add_argument("--work")
    parser.add_argument("--law", choices=[it.__name__ for it in LAWS])
    args = parser.parse_args()
    answers.binary = args.kraftlens

    outcomes = {it: collections.Counter() for it in LAWS if args.law in (None, it.__name__)}
    with tempfile.TemporaryDirectory() as scratch:
        os.makedirs(args.work or scratch, exist_ok=True)
        os.chdir(args.work or scratch)
        for seed in args.seeds:
            case = Case(seed)
            for law, counts in outcomes.items():
                counts[check(law, case, args.show)] += 1

    for law, counts in outcomes.items():
        print(f"{law.__name__}:", ", ".join(f"{count} {it}" for it, count in counts.items()))
    sys.exit(1 if any(counts["broken"] for counts in outcomes.values()) else 0)


if __name__ == "__main__":
    main()
