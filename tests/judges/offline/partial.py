"""A part of a cluster's files must not make kraftlens say something untrue about the cluster.

tests/judge partial KRAFTLENS [SEEDS]   prints each broken law with its seed, and the counts
  --show         also prints the commands that make the part, and those that show the fault
  --work FOLDER  keeps the moments and the parts there; run the commands in that folder
  --shape NAME   makes only this shape of part

It needs GNU tar and zstd, but no Kafka. A seed takes a moment of a real cluster from tests/data/chaos or
tests/data/operations, and makes a part of it as people send it. The truth is what kraftlens says about
the whole, at the offset that the part reaches. The exit status is 1 if any law is broken.

invention  An error, a warning or a situation such as "stopped" is true of the whole, unless it only
           says that the given files are incomplete. A part has no more clusters or nodes than sent.
harm       A step that stops a node or changes its files has a condition, or the whole has it too.
flip       `whatif`, `preflight` and `start.verdict` say what the whole says, or cannot tell.
calm       If the part's own `history` ends in an outage that is an error of the whole, or its state
           needs records between its files, `audit` neither passes nor leads with an all-clear.
state      `info`, `audit` and `list` agree on the offset, the brokers that are up and the number of
           partitions. If `list` exits with 0, it has the brokers and partitions of the whole.
exactness  An outage in `history` lasts as long as in the whole, or is marked as a bound that holds.

A metadata directory that lacks a file looks like that of a damaged node. Such a part may blame the
node and forbid its start, but may not invent a state, nor give orders without a condition.
The laws read statuses and JSON. Of sentences, they read only "No problems" and three counts.
"""

import argparse
import collections
import functools
import json
import os
import random
import re
import subprocess
import sys
import tempfile
from pathlib import Path

from judges.support import kraftlens
from judges.support.project import TESTS, unpack
from judges.support.seeds import parse_seeds

ARCHIVES = {
    "healthy": TESTS / "data/chaos/healthy-clusters.tar.zst",
    "incident": TESTS / "data/chaos/incident-moments.tar.zst",
    "operation": TESTS / "data/operations/moments.tar.zst",
}
METADATA = "__cluster_metadata-0"


@functools.cache
def moments(archive):
    """The folders that hold all nodes of a cluster at one moment."""
    if not Path(archive).exists():
        os.mkdir(archive)
        unpack(ARCHIVES[archive], archive)
    return sorted(it for it in Path(archive).glob("*/*/") if logs(it))


def logs(moment):
    """The metadata directory of each node that has records. Its `parents[1]` is the node."""
    return sorted({it.parent for it in moment.glob(f"*/*/{METADATA}/*.log") if it.stat().st_size})


def files(log):
    """The segments, and the snapshots except the one that formatting wrote."""
    return sorted(log.glob("*.log")), [it for it in sorted(log.glob("*.checkpoint")) if offset(it)]


def offset(file):
    return int(file.name[:20])


def words(paths):
    return " ".join(map(str, paths))


def copy_metadata(log):
    """What docs/copying.md asks for."""
    target = f"$P/{log.parents[1].name}"
    return f"mkdir {target} && cp -a {log} {log.parent}/meta.properties {target}"


# ---- The shapes. Each returns the shell commands that fill the folder $P, or None if it cannot.


def fewer_nodes(rng, part, log):
    """Whole, or only their metadata."""
    whole_nodes = [f"cp -a {it.parents[1]} $P" for it in part.choose_logs(rng, 1, 3)]
    return rng.choice([whole_nodes, [copy_metadata(it) for it in part.logs]])


def left_out(rng, part, log):
    """One segment, perhaps with later snapshots. Or all snapshots, and what retention deleted."""
    segments, snapshots = files(log)
    if len(segments) < 2 or not snapshots:
        return None
    lost = rng.choice(segments)
    later = [it for it in snapshots if offset(it) > offset(lost)]
    expired = [it for it in segments if offset(it) <= offset(snapshots[-1])][:-1]
    gone = rng.choice([[lost], [lost, *later], snapshots + expired[: rng.randint(1, 3)]])
    base = max((offset(it) for it in snapshots if it not in gone), default=0)
    for before, it, after in zip(segments, segments[1:], segments[2:]):
        part.has_hole |= before not in gone and it in gone and offset(after) > base
    if rng.random() < 0.5:
        return [f"cp {words(it for it in segments + snapshots if it not in gone)} $P"]
    part.may_be_damaged_node = True
    names = words(it.name for it in gone).replace(".log", rng.choice([".log", ".*"]))
    return [copy_metadata(log), f"(cd $P/*/{METADATA} && rm {names})"]


def one_file(rng, part, log):
    segments, _ = files(log)
    return [f"cp {rng.choice([segments[-1], *segments, *sorted(log.glob('*.checkpoint'))])} $P"]


def cut_archive(rng, part, log):
    part.logs = rng.choice([[log], logs(part.whole)])
    copy = rng.choice([copy_metadata(log), f"cp -a {words(it.parents[1] for it in part.logs)} $P"])
    form = rng.choice(["tar", "tgz", "zip"])
    pack = "python3 -m zipfile -c $A $P" if form == "zip" else "tar --sort=name -caf $A -C $P ."
    cut = f"truncate -s $(($(wc -c < $A) * {rng.randrange(50, 1000)} / 1000)) $A"
    part.args[0] += f".{form}"
    # Small, and with the same bytes in each run.
    tidy = "find $P -name '*index' -size +1M -delete; find $P -type d | xargs touch -t 202612310000"
    return [copy, tidy, f"A=$P.{form}; {pack}", cut]


def file_twice(rng, part, log):
    segments, snapshots = files(log)
    twice = rng.choice(sent := segments + rng.choice([snapshots, []]))
    return [f"cp {words(sent)} $P", f'cp {twice} "$P/{twice.stem} (1){twice.suffix}"']


def node_names(rng, part, log):
    name = rng.choice(["{node}_{file.name}", "{file.stem}_{node}{file.suffix}"])
    sent = [it for log in part.choose_logs(rng, 2, 3) for it in files(log)[0] + files(log)[1][:1]]
    return [f"cp {it} $P/{name.format(node=it.parents[2].name, file=it)}" for it in sent]


def old_segment(rng, part, log):
    """A segment from an earlier ticket, if possible about a shutdown, and a newer snapshot."""
    segments, snapshots = files(log)
    old = [it for it in segments if snapshots and offset(it) <= offset(snapshots[-1])][:-1]
    for earlier in part.whole.parent.glob("*-full-restart-stopped"):
        old = files(rng.choice(logs(earlier)))[0] if earlier < part.whole and snapshots else []
    return old and [f"cp {rng.choice(old)} {snapshots[-1]} $P"]


def other_properties(rng, part, log):
    if others := [it.parents[1] for it in logs(part.whole) if it != log]:
        part.args += ["--server-properties", rng.choice(others) / "server.properties"]
        return [rng.choice([copy_metadata(log), f"cp -a {log.parents[1]} $P"])]


def separate_zips(rng, part, log):
    """One for each file of a node, or for each of some nodes."""
    groups = [[it] for it in files(log)[0] + files(log)[1][-1:]]
    if rng.random() < 0.5:
        groups = [sum(files(it), []) for it in part.choose_logs(rng, 2, 3)]
    return [f"python3 -m zipfile -c $P/{n}.zip {words(it)}" for n, it in enumerate(groups)]


SHAPES = [fewer_nodes, left_out, one_file, cut_archive] * 2
SHAPES += [file_twice, node_names, old_segment, other_properties, separate_zips]


class Part:
    def __init__(self, seed, shapes):
        rng = random.Random(seed)
        self.shape, self.commands = rng.choice(shapes), None
        while not self.commands:
            self.whole = rng.choice(moments(rng.choice(list(ARCHIVES))))
            self.logs, self.args = [rng.choice(logs(self.whole))], [f"parts/{seed}"]
            self.has_hole = self.may_be_damaged_node = False
            self.commands = self.shape(rng, self, self.logs[0])
        self.commands.insert(0, f"P=parts/{seed}; rm -rf $P $P.*; mkdir -p $P")
        subprocess.run(["sh", "-ec", "\n".join(self.commands)], check=True)

        self.clusters = audit(*self.args)
        offsets = {it["source"]["offset"] for it in self.clusters} - {None}
        self.offset = max(offsets, default=None)
        self.broker = rng.choice(rows("brokers", self.whole) or [{"id": 1}])["id"]
        # The ways to ask the whole. Only without --at does it have disks, and end where a log ends.
        self.truths = [(self.whole, "--at", self.offset)] if offsets else []
        if not offsets or any(it["offset"] == self.offset for it in audit(self.whole)[0]["copies"]):
            self.truths.append((self.whole,))

    def choose_logs(self, rng, least, most):
        found = logs(self.whole)
        self.logs = sorted(rng.sample(found, min(len(found), rng.randint(least, most))))
        return self.logs


@functools.lru_cache(maxsize=2000)
def run(*args):
    """The status, and the JSON or text."""
    done = kraftlens.run(KRAFTLENS, *map(str, args), timeout=300)
    return done.returncode, json.loads(done.stdout or "{}") if "-ojson" in args else done.stdout


def audit(*args):
    return run("audit", *args, "-ojson")[1].get("clusters", [])


def rows(table, path, *options):
    return run("list", path, table, *options, "-ojson")[1].get("rows", [])


def intervals(*args):
    return run("history", *args, "-ojson")[1].get("intervals", [])


def claims(clusters):
    """(problem, its root cause, (code, object)) for each object that a problem is about."""
    for cause in (it for cluster in clusters for it in cluster["problems"]):
        for problem in [cause, *cause["symptoms"]]:
            # A snapshot shows that a directory is gone, but not why.
            code = problem["code"].replace("removed-directory", "failed-directory")
            names = [it["object"] for it in problem["subjects"]["objects"] if it["object"]]
            for name in names or [None]:
                yield problem, cause, (code, name)


# ---- The laws. Each yields the command that shows a fault, a short name for it, and details.

ABOUT_GIVEN_FILES = {"bad-archive", "partial-log", "offset-gap", "state-before-unknown"}
ABOUT_GIVEN_FILES |= {"cut-batch", "no-footer", "no-header", "missing-end"}
# `audit` may fold these into their cause, or excuse them. So a table says whether they are true.
FIELDS = {"broker-down": "fenced", "under-replicated-partition": "underReplicated"}
FIELDS |= {"offline-partition": "offline", "under-min-isr": "underMinIsr"}
FIELDS |= {"unavailable-partition": "leaderNotLive"}


def invention(part):
    then = [it for truth in part.truths for it in audit(*truth)]
    for problem, cause, (code, name) in claims(part.clusters):
        is_of_state = cause["scope"] == "state"
        is_excused = problem["severity"] == "info" or {code, cause["code"]} & ABOUT_GIVEN_FILES
        if is_excused or (part.may_be_damaged_node and not is_of_state):
            continue
        true = {it[2] for it in claims(then if is_of_state else then + audit(part.whole))}
        if code in FIELDS:
            table = "brokers" if code == "broker-down" else "partitions"
            form = "broker:{id}" if code == "broker-down" else "partition:{topic}-{partition}"
            found = [it for it in rows(table, *part.truths[0]) if it[FIELDS[code]]]
            true |= {(code, form.format(**it)) for it in found}
        if (code, name) not in true:
            yield "audit", code, f"{problem['summary']} (untrue of {name or 'the whole'})"

    for it in [] if part.may_be_damaged_node or part.shape is cut_archive else part.clusters:
        is_claim = it["situation"] not in ("running", "part-of-it", "format-file")
        if is_claim and all(true["situation"] != it["situation"] for true in then):
            yield "info", it["situation"], it["headline"]
    if len(part.clusters) > 1:
        yield "audit", "clusters", f"it has {len(part.clusters)} clusters"
    count = re.search(r"across (\d+) nodes", run("verify", *part.args)[1])
    if count and int(count[1]) > len(part.logs) + (part.shape is old_segment):
        yield "verify", "nodes", f"{count[0]}, from the files of {len(part.logs)}"


def orders(clusters):
    """The steps that stop a node or change its files. "If not copies" covers those after it."""
    for plan in filter(None, (it["plan"] for it in clusters)):
        is_guarded = False
        for step in plan["steps"]:
            condition, kind = step["onlyIf"], step["action"].get("fix", step["action"]["kind"])
            is_guarded |= bool(condition) and condition["kind"] == "not-copies"
            if kind in ("stop", "edit", "edit-files", "format", "recover", "replace-voter"):
                yield kind, set(step["action"]["nodes"]), is_guarded or condition, step["summary"]


def harm(part):
    whole = list(orders(audit(part.whole)))
    for kind, nodes, is_conditional, summary in orders(part.clusters):
        if not is_conditional and not any(it[0] == kind and it[1] >= nodes for it in whole):
            yield "audit", kind, summary


def flip(part):
    for command, word in (("whatif", f"broker:{part.broker}"), ("preflight", "4.4")):
        status, said = run(command, *part.args, word, "-ojson")
        reason = said.get("unsafeBecause")
        assumes = status == 0 and any(it["assumes"]["minIsr"] for it in said.get("answers", []))
        if status == 2 or assumes or (reason and part.may_be_damaged_node):
            continue
        true = {run(command, *it, word, "-ojson")[0] for it in part.truths}
        if status not in true and true != {2}:
            yield f"{command} {word}", f"{command} says {('yes', 'no')[status]}", reason or ""

    # The verdict is about the files as they are, and nobody should start Kafka on damaged ones.
    true = audit(part.whole)[0]["start"]["verdict"]
    is_damaged = part.may_be_damaged_node or part.has_hole or part.shape is cut_archive
    for it in part.clusters:
        said = it["start"]["verdict"]
        is_false_no = said != "unknown" and true in ("safe", "unknown") and not is_damaged
        if said != true and (said == "safe" or is_false_no):
            yield "verify", said, f"the whole is {true}. {it['headline']}"


def calm(part):
    ongoing = [it for it in intervals(*part.args) if it["ongoing"]]
    outages = [it["summary"] for it in ongoing if it["interval"] in ("offline", "writes-refused")]
    is_error = outages and all(
        ("error", "state") in {(it["severity"], it["scope"]) for it in audit(*true)[0]["problems"]}
        for true in part.truths
    )
    if is_error or part.has_hole:
        reason = f"history ends with {outages[0]}" if is_error else "records are missing"
        if run("audit", *part.args, "-ojson")[0] == 0:
            yield "audit", "passes", reason
        if any(it["headline"].startswith("No problems") for it in part.clusters):
            yield "info", "all-clear", reason


def state(part):
    status, listed = run("list", part.args[0], "partitions", *part.args[1:], "-ojson")
    if len(part.clusters) != 1 or not listed:
        return
    if (at := listed["source"]["offset"]) != part.offset:
        yield "list brokers", "offset", f"list is at {at}, and audit at {part.offset}"
    up = sum(it["state"] == "up" for it in rows("brokers", *part.args))
    for name, count, pattern in (
        ("brokers", up, r"(?m)^  Brokers +(\d+) up(?! until)"),
        ("partitions", len(listed["rows"]), r"(?m)^  Topics .*\((\d+) partition"),
    ):
        if (said := re.search(pattern, run("info", *part.args)[1])) and int(said[1]) != count:
            yield "info", name, f"info has {said[1]}, and list {count}"
    for table in ("partitions", "brokers") if status == 0 and at is not None else ():
        keys = ("topic", "partition", "leader", "isr", "id", "fenced")
        both = rows(table, *part.args), rows(table, part.whole, "--at", at)
        if len({str([[row.get(key) for key in keys] for row in it]) for it in both}) > 1:
            yield f"list {table}", f"other {table}", f"not those of the whole at offset {at}"


def exactness(part):
    def holds(said, true):
        kind, true_kind = (it["interval"].replace("stopped", "down") for it in (said, true))
        meet = all(a["firstOffset"] <= b["lastOffset"] for a, b in ((said, true), (true, said)))
        excess = said["durationMs"] - true["durationMs"]
        # Some of the partitions of an outage may have been back earlier than the last.
        may_be_less = said["ongoing"] or said["beganEarlier"] or said["notBefore"]
        may_be_less = may_be_less or said["partitions"] != true["partitions"]
        is_same = (kind, said["node"]) == (true_kind, true["node"]) and meet
        return is_same and excess < 1000 and (excess > -1000 or may_be_less)

    for it in intervals(*part.args):
        is_outage = it["interval"] in ("broker-down", "broker-stopped", "offline", "writes-refused")
        if is_outage and it["durationMs"] and not any(holds(it, x) for x in intervals(part.whole)):
            details = f"{it['summary']} for {it['durationMs']} ms from offset {it['firstOffset']}"
            yield "history --intervals", it["interval"], details


LAWS = [invention, harm, flip, calm, state, exactness]

if __name__ == "__main__":
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("kraftlens", type=kraftlens.find)
    parser.add_argument("seeds", type=parse_seeds, nargs="?", default="0-149")
    parser.add_argument("--show", action="store_true")
    parser.add_argument("--work")
    parser.add_argument("--shape", choices=sorted({it.__name__ for it in SHAPES}))
    args = parser.parse_args()
    KRAFTLENS = args.kraftlens
    broken, tried, failed = (collections.Counter() for _ in range(3))
    with tempfile.TemporaryDirectory() as scratch:
        os.makedirs(args.work or scratch, exist_ok=True)
        os.chdir(args.work or scratch)
        for seed in args.seeds:
            part = Part(seed, [it for it in SHAPES if args.shape in (None, it.__name__)])
            shape = part.shape.__name__
            faults = {(law.__name__, it[1]): it for law in LAWS for it in law(part)}
            for (law, name), (_, _, details) in faults.items():
                print(f"seed {seed}, {shape} of {part.whole}, {law}: {name}: {details}", flush=True)
            if faults and args.show:
                asked = sorted({it[0].partition(" ") for it in faults.values()})
                shown = [f"kraftlens {it[0]} {words(part.args)} {it[2]}" for it in asked]
                print(*(f"    {it}".rstrip() for it in part.commands + shown), sep="\n")
            broken.update({law for law, _ in faults})
            tried[shape] += 1
            failed[shape] += bool(faults)
    print("Broken:", ", ".join(f"{it} {failed[it]} of {tried[it]}" for it in sorted(tried)))
    counts = ", ".join(f"{it.__name__} {len(args.seeds) - broken[it.__name__]}" for it in LAWS)
    print(counts, f"of {len(args.seeds)} hold")
    sys.exit(1 if broken else 0)
