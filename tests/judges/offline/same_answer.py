"""One cluster, one answer: passes the same real files in other ways, and compares the answers.

tests/judge same_answer KRAFTLENS [SEEDS]     prints each broken law with its seed, and a score

SEEDS is a list such as 0-49, which is the default. SAME_LAWS=folders,more tries only those laws.
SAME_KEEP=FOLDER keeps the files, and prints the commands.

It needs no Kafka: most files are the saved moments of tests/data/operations and tests/data/chaos.
Each seed tries each law once, and the exit status is 1 if any is broken.

packing   A snapshot and the segments after it answer alike, however they are named, compressed,
          packed or listed. A snapshot whose name has lost its offset gives that answer too, or is
          refused with status 2.
sides     A node's own small files beside a snapshot change neither `list` nor `diff`.
segments  Without the snapshot, `history` still has an event wherever it had one, and never says 0
          for what was more.
files     A change to any node's server.properties is in the `diff` of the two cluster folders.
safe      `safe` is said only if every voter and every broker with a replica was passed, with its
          data, and `verify` finds nothing. A whole cluster that was stopped cleanly is `safe`.
folders   For every command, a folder or archive answers like its files as arguments, however they
          are laid out and whatever lies beside them. A command that takes one path may refuse
          several, if it prints no answer.
twice     Of two downloads of a segment, the longer intact one is read, and `verify` checks both.
loose     Loose files and an archive that was cut short get no step that stops or edits a node.
more      One more true file never takes an event out of `history`.
nothing   A path without a metadata record passes no gate, and `diff` cannot tell. A node that was
          only formatted may pass `audit` and `verify`.
options   `--server-properties` and `--by-name` do not hide a change to server.properties.
bundles   A masked bundle answers `history`, `diff`, `verify` and `access` like its directory, and
          does not differ from it, even if an operator rewrites every credential. Only a secret in
          server.properties is unknown, and whether one that changed twice is the same again.
          Across a gap, no gate on credentials passes.
spoiled   If an archive that makes a check fail is encrypted, emptied, cut or prefixed with text,
          the check still fails, or names that file.
strangers Loose files of two clusters, in different folders, never give one diagnosis, unless its
          first lines say that the join is assumed.
blameless A healthy node, cut in an archive or packed with unrelated files, never gets
          `cannot-start`, `do-not-start` or a repair. The cut one fails the checks, and no startup
          is predicted from it. The unrelated files change neither the status nor the problems.

Intact archives get random names, since only their content may count.
The laws read statuses and JSON. They compare some sentences, and look for only two words.
"""

import collections
import functools
import gzip
import json
import lzma
import os
import random
import re
import shlex
import shutil
import struct
import subprocess
import sys
import tarfile
import tempfile
import zipfile
from pathlib import Path

from judges.support import kraftlens, strimzi
from judges.support.project import PROJECT, TESTS, unpack
from judges.support.seeds import parse_seeds

ARCHIVES = {
    "incident": TESTS / "data/chaos/incident-moments.tar.zst",
    "operation": TESTS / "data/operations/moments.tar.zst",
}
KEEP = os.environ.get("SAME_KEEP")
METADATA = "__cluster_metadata-0"


def run_plain(*args):
    if KEEP:
        print("  $", shlex.join(map(str, [KRAFTLENS, *args])))
    return kraftlens.run(KRAFTLENS, *args, timeout=120)


def run(*args):
    """The status, the JSON if there is any, and the standard error."""
    done = run_plain(*args, "-o", "json")
    return done.returncode, json.loads(done.stdout) if done.stdout.strip() else None, done.stderr


# ---- Real files


@functools.cache
def clusters(archive):
    """The folders that hold all nodes of a cluster at one moment."""
    folder = UNPACKED / archive
    folder.mkdir()
    unpack(ARCHIVES[archive], folder)
    return sorted({path.parent.parent for path in folder.glob("*/*/*/server.properties")})


def nodes(cluster):
    return sorted(path.parent for path in cluster.glob("*/server.properties"))


def node_id(node):
    return int(node.name.split("-")[1])


def end_offset(snapshot):
    return int(snapshot.name[:20])


def batches(directory):
    """(first offset, bytes) of each whole batch of the log."""
    found = []
    for segment in sorted(directory.glob("*.log")):
        data, at = segment.read_bytes(), 0
        while at + 61 <= len(data):
            offset, length = struct.unpack_from(">qi", data, at)
            if length < 49 or at + 12 + length > len(data):
                break
            found.append((offset, data[at : at + 12 + length]))
            at += 12 + length
    return found


@functools.cache
def snapshots():
    """The snapshots after which the log goes on."""
    found = []
    for cluster in clusters("incident") + clusters("operation"):
        for directory in sorted(cluster.glob(f"*/*/{METADATA}")):
            offsets = [offset for offset, _ in batches(directory)]
            found += [
                it
                for it in sorted(directory.glob("*.checkpoint"))
                if end_offset(it) > 0 and end_offset(it) in offsets[:-20]
            ]
    return found


def snapshot_and_segments(rng):
    """Returns the bytes of a snapshot and of one to three segments, by Kafka's names.

    The segments begin at the end of the snapshot, or up to 50 batches before it.
    """
    snapshot = rng.choice(snapshots())
    log = batches(snapshot.parent)
    first = [offset for offset, _ in log].index(end_offset(snapshot))
    rest = log[max(0, first - rng.choice([0, rng.randint(1, 50)])) :]
    return {snapshot.name: snapshot.read_bytes(), **cut(rng, rest, rng.randrange(3))}


def cut(rng, log, count):
    """Cuts a log in `count` places. Returns the bytes of the segments, by Kafka's names."""
    cuts = [0, *sorted(rng.sample(range(1, len(log)), count)), len(log)]
    return {
        f"{log[start][0]:020}.log": b"".join(data for _, data in log[start:end])
        for start, end in zip(cuts, cuts[1:])
    }


@functools.cache
def logs():
    """Metadata directories with a snapshot in the middle of their log, each history once."""
    samples = sorted(PROJECT.glob(f"sample-snapshots/*/controller-3001/{METADATA}"))
    found = {}
    for directory in [it.parent for it in snapshots()] + samples:
        if names := tuple(snapshots_of(directory)):
            found.setdefault(names, directory)
    return list(found.values())


def snapshots_of(directory):
    paths = sorted(directory.glob("*.checkpoint"))
    return {it.name: it.read_bytes() for it in paths if end_offset(it) > 0}


def some_files(rng):
    """Returns a metadata directory, and what someone picked of it: perhaps not enough."""
    directory = rng.choice(logs())
    files = {**snapshots_of(directory), **cut(rng, batches(directory), rng.randint(1, 3))}
    names = rng.sample(sorted(files), rng.randint(1, min(4, len(files))))
    return directory, {name: files[name] for name in sorted(names)}


def write(folder, files):
    for name, data in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(data)
    return folder


def copy_tree(source, target):
    subprocess.run(["cp", "-a", "--sparse=always", source, target], check=True)
    return target


def pack(folder, form):
    """Returns the folder, or a tar.gz or zip of it."""
    if form == "folder":
        return folder
    kind = {"tar.gz": "gztar", "zip": "zip"}[form]
    return Path(shutil.make_archive(folder, kind, folder.parent, folder.name))


ARCHIVE_NAMES = [
    "{name}",
    "node2",
    "kafka2.example.com",
    "{name}.txt",
    "node2.log.tgz",
    "a (1).bin",
]


def disguise(rng, path):
    """Renames an intact archive at random. A folder keeps its name."""
    if path.is_dir():
        return path
    return path.rename(path.with_name(rng.choice(ARCHIVE_NAMES).format(name=path.name)))


def send(rng, path):
    """Disguises an archive, and returns it or a folder in which it has to be found."""
    if path.is_dir():
        return path
    inbox = path.with_name("inbox")
    inbox.mkdir()
    return rng.choice([inbox, disguise(rng, path.rename(inbox / path.name))])


def flip(rng, data):
    """Damages the last byte of the first batch, which its CRC covers."""
    at = 11 + struct.unpack_from(">i", data, 8)[0]
    return data[:at] + bytes([data[at] ^ rng.randint(1, 255)]) + data[at + 1 :]


# ---- The laws. Each returns what is wrong, or None.


def answers(paths):
    """What three commands say, without what may name a file."""
    status, document, errors = run("list", *paths, "partitions")
    rows = document and [
        (row["topic"], row["partition"], row["leader"], row["isr"]) for row in document["rows"]
    ]
    said = {"list": (status, rows)}

    status, document, more = run("audit", *paths)
    problems = document and [
        entry for cluster in document["clusters"] for entry in cluster["problems"]
    ]
    said["audit"] = (
        status,
        problems and sorted(it["code"] for it in problems if it["severity"] == "error"),
    )

    status, document, yet_more = run("history", *paths)
    said["history"] = (
        status,
        document and [(event["offset"], event["event"]) for event in document["events"]],
    )
    return said, [errors, more, yet_more]


RENAMES = {
    "as they are": lambda name, number: name,
    "with a prefix": lambda name, number: "kafka-0_" + name,
    "downloaded twice": lambda name, number: name.replace(".", " (1)."),
    "with .bak": lambda name, number: name + ".bak",
    "segments numbered": lambda name, number: (
        f"metadata-{number}.log" if name.endswith(".log") else name
    ),
    "all renamed": lambda name, number: (
        f"metadata-{number}.log" if name.endswith(".log") else "snapshot.checkpoint"
    ),
}


def packing(rng, work):
    files = snapshot_and_segments(rng)
    expected, _ = answers([write(work / "plain", files)])

    naming = rng.choice(list(RENAMES))
    files = {RENAMES[naming](name, rng.randrange(10**6)): data for name, data in files.items()}
    form = rng.choice(["folder", "arguments", "tar.gz", "zip"])
    is_gzipped = form in ("folder", "arguments") and rng.random() < 0.3
    if is_gzipped:
        files = {name + ".gz": gzip.compress(data) for name, data in files.items()}
    folder = write(work / "ticket", files)
    paths = [folder]
    if form == "arguments":
        paths = rng.sample(sorted(folder.iterdir()), len(files))
    elif form == "tar.gz":
        paths = [work / "ticket.tar.gz"]
        with tarfile.open(paths[0], "w:gz") as archive:
            archive.add(folder, "ticket")
    elif form == "zip":
        paths = [work / "ticket.zip"]
        with zipfile.ZipFile(paths[0], "w") as archive:
            for name, data in files.items():
                archive.writestr(name, data)

    if form != "arguments":
        paths = [send(rng, paths[0])]
    said, errors = answers(paths)
    wrong = []
    for (command, answer), error in zip(said.items(), errors):
        is_refusal = answer[0] == 2 and "snapshot.checkpoint" in error
        if answer != expected[command] and not (is_refusal and naming == "all renamed"):
            wrong.append(f"{command} (status {answer[0]})")
    if wrong:
        return f"{naming}, {'gzipped, ' * is_gzipped}{form}: another answer from {', '.join(wrong)}"


def sides(rng, work):
    newer = rng.choice([it for it in snapshots() if older_snapshots(it)])
    older = rng.choice(older_snapshots(newer))
    small = [
        newer.parent / "quorum-state",
        newer.parent / "partition.metadata",
        newer.parent / "leader-epoch-checkpoint",
        newer.parent.parent / "meta.properties",
    ]
    small = [it for it in small if it.exists()]
    small = rng.sample(small, rng.randint(1, len(small)))
    folders = [
        write(work / name, {it.name: it.read_bytes() for it in [snapshot, *small]})
        for name, snapshot in (("monday", older), ("tuesday", newer))
    ]

    def said(before, after):
        status, document, _ = run("diff", before, after)
        changes = document and [
            (change["object"], change["action"]) for change in document["changes"]
        ]
        listed, document, _ = run("list", after, "topics")
        return status, changes, listed, document and [row["name"] for row in document["rows"]]

    alone, together = said(older, newer), said(*folders)
    if alone != together:
        return (
            f"with {', '.join(it.name for it in small)}: diff and list exit with {together[0]} "
            f"and {together[2]}; without, {alone[0]} and {alone[2]}"
        )


def older_snapshots(snapshot):
    return [
        it
        for it in sorted(snapshot.parent.glob("*.checkpoint"))
        if 0 < end_offset(it) < end_offset(snapshot)
    ]


# One record says that these happened, whatever came before it.
PLAIN_EVENTS = re.compile(
    r"topic-(created|deleted)|(acl|scram|quota|config)-"
    r"|broker-(unregistered|down|stopped|shutting-down|up)$"
)


def segments(rng, work):
    files = snapshot_and_segments(rng)
    start = int(next(iter(files))[:20])
    _, whole, _ = run("history", write(work / "whole", files))
    _, alone, errors = run(
        "history",
        write(
            work / "segments", {name: data for name, data in files.items() if name.endswith(".log")}
        ),
    )
    if alone is None:
        return "no answer: " + errors.strip()[:100]

    found = collections.defaultdict(list)
    for event in alone["events"]:
        found[event["offset"]].append(event)
    for event in whole["events"]:
        if event["offset"] < start or not PLAIN_EVENTS.match(event["event"]):
            continue
        if not found[event["offset"]]:
            return f"{event['event']} at offset {event['offset']} is missing"
        if event.get("offline") and all(it.get("offline") == 0 for it in found[event["offset"]]):
            what = f"{event['event']} at offset {event['offset']}"
            return f"{what} took {event['offline']} partitions offline, not 0"


SETTINGS = [
    ("unclean.leader.election.enable", "true"),
    ("log.retention.ms", "3600000"),
    ("num.io.threads", "3"),
]


def brokers(cluster):
    return [
        it
        for it in nodes(cluster)
        if re.search(r"(?m)^process.roles=.*broker", (it / "server.properties").read_text())
    ]


def files(rng, work):
    before = rng.choice(clusters("operation"))
    after = copy_tree(before, work / "after")
    node = rng.choice(brokers(after))
    key, value = rng.choice(SETTINGS)
    with open(node / "server.properties", "a") as file:
        file.write(f"\n{key}={value}\n")

    status, document, _ = run("diff", before, after)
    if status != 1 or key not in json.dumps(document):
        return f"{key} of {node.name} is not in the diff (status {status})"


def is_safe(paths):
    _, document, _ = run("audit", *paths)
    return bool(document) and any(
        kraftlens.shows_no_risk(cluster.get("start") or {}) for cluster in document["clusters"]
    )


def needed_nodes(node):
    """The voters and the brokers with a replica, as far as these files know."""
    voters, partitions = (
        run("list", node, kind)[1] or {"rows": []} for kind in ("voters", "partitions")
    )
    return {row["id"] for row in voters["rows"]} | {
        broker for row in partitions["rows"] for broker in row["replicas"]
    }


def safe(rng, work):
    """Up to three nodes are put back to another moment of their life, or lose some directories."""
    stopped = next(it for it in clusters("operation") if it.name.endswith("full-restart-stopped"))
    if rng.random() < 0.1:
        return (
            None if is_safe([stopped]) else "a whole cluster that was stopped cleanly is not safe"
        )

    cluster = rng.choice(clusters("incident"))
    copy = copy_tree(cluster, work / "cluster")
    without_data = set()
    for node in rng.sample(nodes(copy), rng.randint(0, 3)):
        other = (
            rng.choice([it for it in clusters("incident") if it.parent == cluster.parent])
            / node.name
        )
        if rng.random() < 0.4 and other.exists():
            shutil.rmtree(node)
            copy_tree(other, node)
        elif rng.random() < 0.5:
            for directory in sorted(node.glob(f"*/{METADATA}/")):
                shutil.rmtree(directory)
        else:
            for directory in sorted(node.glob("*/*-[0-9]*/")):
                if directory.name != METADATA:
                    shutil.rmtree(directory)
                    without_data.add(node_id(node))

    if is_safe([copy]):
        if run("verify", copy)[0] != 0:
            return "the whole cluster is safe, but verify fails"
        if lacking := without_data & needed_nodes(copy):
            return f"the whole cluster is safe, but broker {min(lacking)} has no partition data"
    some = rng.sample(nodes(copy), rng.randint(1, len(nodes(copy)) - 1))
    if is_safe(some):
        known = [needed for needed in map(needed_nodes, some) if needed]
        absent = set.intersection(*known or [set()]) - set(map(node_id, some))
        if absent:
            return f"{', '.join(it.name for it in some)}: safe without node {min(absent)}"


def pick(rows, *keys):
    return [[row.get(key) for key in keys] for row in rows]


def judged(command, paths):
    status, document, _ = run(command, *paths)
    return status, document and [
        (
            len(cluster["copies"]),
            (cluster.get("last") or {}).get("offset"),
            (cluster.get("start") or {}).get("verdict"),
            sorted(it["code"] for it in cluster["problems"] if it["severity"] != "info"),
        )
        for cluster in document["clusters"]
    ]


# For each command that reads a state: the words after the paths, and what counts of its JSON.
QUESTIONS = {
    "list": (["partitions"], lambda it: pick(it["rows"], "topic", "partition", "leader", "isr")),
    "history": ([], lambda it: pick(it["events"], "offset", "event")),
    "cat": (["broker:*"], lambda it: pick(it["entries"], "path", "note")),
    "access": ([], lambda it: pick(it["rights"], "principal", "resourceName", "operations")),
    "whatif": ([], lambda it: pick(it["answers"], "failed", "impacts")),
    "preflight": (["4.4"], lambda it: (it["accepted"], it["safe"])),
}
COMMANDS = ["info", "audit", "verify", *QUESTIONS, "records", "diff", "report", "bundle"]
TAKE_ONE_PATH = {"cat", "access", "whatif", "preflight", "diff"}


def answer(command, paths, earlier, out):
    """The status of a command, and what it says, without what may name a file."""
    if command in QUESTIONS:
        words, essence = QUESTIONS[command]
        status, document, _ = run(command, *paths, *words)
        return status, document and (document["source"]["offset"], essence(document))
    if command == "records":
        done = run_plain("records", *paths, "-o", "jsonl")
        return done.returncode, pick(map(json.loads, done.stdout.splitlines()), "offset", "type")
    if command == "diff":
        status, document, _ = run("diff", earlier, *paths)
        return status, document and pick(document["changes"], "object", "action")
    if command == "report":
        done = run_plain("report", *paths, "--out", out, "--force")
        # The law `strangers` demands this caveat of files in different folders.
        text = re.sub(r" This assumes that .* pass each by itself\.", "", done.stdout + done.stderr)
        return done.returncode, re.findall(r"(?m)^Wrote .*", text)
    if command == "bundle":
        status = run_plain("bundle", *paths, "--out", out, "--force").returncode
        return status, status < 2 and judged("audit", [out])
    return judged(command, paths)


LAYOUTS = {
    "flat": lambda name: name,
    "nested": lambda name: "case 4711/kafka logs/" + name,
    "siblings": lambda name: ("segments/" if name.endswith(".log") else "snapshots/") + name,
    "segments below": lambda name: "logs/" + name if name.endswith(".log") else name,
}
# An AppleDouble header with one entry, as macOS writes it for a file's attributes.
MAC_STUB = struct.pack(">II16sHIII32x", 0x51607, 0x20000, b"Mac OS X".ljust(16), 1, 9, 38, 32)
SERVER_LOG = b"[2026-01-01 00:00:00,000] INFO Kafka Server started (kafka.server.KafkaRaftServer)\n"
CLUTTER = {
    "nothing": lambda path: {},
    "__MACOSX": lambda path: {"__MACOSX" / path.with_name("._" + path.name): MAC_STUB},
    "._ files": lambda path: {path.with_name("._" + path.name): MAC_STUB},
    "server.log": lambda path: {path.with_name("server.log"): SERVER_LOG},
}


def ticket(rng, work, files, side_files=()):
    """Lays the files out as someone might send them. Returns the paths to pass, and how."""
    layout, clutter = rng.choice(list(LAYOUTS)), rng.choice(list(CLUTTER))
    form = rng.choice(["folder", "folder", "tar.gz", "zip", "arguments"])
    files = {Path(LAYOUTS[layout](name)): data for name, data in files.items()}
    first = next(iter(files))
    files |= {first.with_name(it.name): it.read_bytes() for it in side_files}
    folder = write(work / "ticket", files)
    if form == "arguments":
        return [folder / it for it in rng.sample(list(files), len(files))], f"{layout}, {form}"
    for path in files:
        write(folder, CLUTTER[clutter](path))
    return [send(rng, pack(folder, form))], f"{layout}, with {clutter}, {form}"


def describe(files):
    """S for a snapshot and L for a segment, each with its offset."""
    return " ".join(f"{'L' if name.endswith('.log') else 'S'}{int(name[:20])}" for name in files)


def folders(rng, work):
    if rng.random() < 0.5:
        files = first_files = snapshot_and_segments(rng)
    else:
        directory, files = some_files(rng)
        first_files = snapshots_of(directory)
    earlier = write(work / "earlier", first_files) / next(iter(first_files))
    arguments = sorted(write(work / "plain", files).iterdir())
    # No node could start on these names, so this folder is its files in one path.
    one_path = [write(work / "renamed", {"copy_" + name: data for name, data in files.items()})]
    paths, how = ticket(rng, work, files)

    wrong = []
    for command in COMMANDS:
        if command == "diff" and len(paths) > 1:
            continue
        takes_one = command in TAKE_ONE_PATH
        expected = answer(command, one_path if takes_one else arguments, earlier, work / "out")
        said = answer(command, paths, earlier, work / "out")
        if said != expected and not (takes_one and len(paths) > 1 and said == (2, None)):
            wrong.append(f"{command} ({said[0]} for {expected[0]})")
    if wrong:
        return f"{describe(files)}; {how}: another answer from {', '.join(wrong)}"


def twice(rng, work):
    files = snapshot_and_segments(rng)
    whole = sorted(write(work / "whole", files).iterdir())
    name = list(files)[-1]
    log = batches(write(work / "last", {name: files[name]}))
    flaw = rng.choice(["equal", "shorter", "damaged"] if len(log) > 1 else ["equal", "damaged"])
    other = flip(rng, files[name]) if flaw == "damaged" else files[name]
    if flaw == "shorter":
        other = b"".join(data for _, data in log[: rng.randrange(1, len(log))])
    good, flawed = rng.sample([name, name.replace(".", " (1).")], 2)
    folder = write(work / "ticket", {**files, good: files[name], flawed: other})
    form = rng.choice(["folder", "zip", "arguments"])
    paths = sorted(folder.iterdir()) if form == "arguments" else [send(rng, pack(folder, form))]

    wrong = []
    if answer("list", paths, None, None)[1] != answer("list", whole, None, None)[1]:
        wrong.append("list has another state")
    if flaw == "damaged" and run("verify", *paths)[0] == 0:
        wrong.append("verify passes")
    if flaw == "equal" and run("verify", *paths)[0] != run("verify", *whole)[0]:
        wrong.append("verify has another status")
    if wrong:
        return f"{'plain name' if flawed == name else '(1)'} is {flaw}, {form}: {', '.join(wrong)}"


def orders(paths):
    """The kinds of steps that would stop a node, or change its files."""
    _, document, _ = run("audit", *paths)
    plans = [cluster.get("plan") for cluster in document["clusters"]] if document else []
    kinds = {step["action"]["kind"] for plan in plans if plan for step in plan["steps"]}
    return sorted(kinds & {"stop", "edit", "recover"})


def loose(rng, work):
    directory, files = some_files(rng)
    if rng.random() < 0.2:
        node = rng.choice(nodes(rng.choice(clusters("operation"))))
        archive = pack(copy_tree(node, work / "node"), "tar.gz")
        if orders([archive]):
            return None
        os.truncate(archive, rng.randrange(1, archive.stat().st_size))
        kinds = orders([archive])
        return kinds and f"a node's tar.gz, cut short: steps to {' and '.join(kinds)}"

    is_damaged = rng.random() < 0.3
    if is_damaged:
        name = rng.choice(list(files))
        files[name] = flip(rng, files[name])
    # People are asked for these two. Nobody picks partition.metadata by hand.
    small = [directory / "quorum-state", directory.parent / "meta.properties"]
    small = [it for it in small if rng.random() < 0.2 and it.exists()]
    paths, how = ticket(rng, work, files, small)
    if kinds := orders(paths):
        what = " ".join([describe(files), *(it.name for it in small)])
        return f"{what}; {'damaged, ' * is_damaged}{how}: steps to {' and '.join(kinds)}"


def more(rng, work):
    directory, files = some_files(rng)
    while len(files) < 2 or not any(name.endswith(".log") for name in files):
        directory, files = some_files(rng)
    added = rng.choice(list(files))
    fewer = {name: data for name, data in files.items() if name != added}
    whole, before, after = (
        (run("history", path)[1] or {"events": []})["events"]
        for path in (directory, write(work / "fewer", fewer), write(work / "more", files))
    )

    # More files may show that a record changed nothing. So only what the node itself tells counts,
    # and nothing that was inferred from two snapshots.
    lost = {it["offset"] for it in whole} - {it["offset"] for it in after}
    for event in before:
        is_recorded = PLAIN_EVENTS.match(event["event"]) and event["notBefore"] is None
        if is_recorded and event["offset"] in lost:
            what = f"{event['event']} at offset {event['offset']}"
            return f"{describe(fewer)}, and then {describe([added])}: {what} is gone"


def nothing(rng, work):
    cluster = rng.choice([it for it in clusters("operation") if it.name.endswith("-done")])
    real = rng.choice([it.parent for node in brokers(cluster) for it in node.glob(f"*/{METADATA}")])
    small = {
        it.name: it.read_bytes()
        for it in (real / "meta.properties", real / "bootstrap.checkpoint")
        if it.exists()
    }
    what = rng.choice(["a data disk", "a formatted disk", "an empty segment"])
    if what == "a data disk":
        path = copy_tree(real, work / "disk")
        shutil.rmtree(path / METADATA)
    elif what == "a formatted disk":
        path = write(work / "disk", small)
    else:
        path = write(work / "disk", {**small, f"{METADATA}/{0:020}.log": b""})
    other = disguise(rng, pack(path, "tar.gz"))
    if rng.random() < 0.5:
        run_plain("bundle", path, "--out", other, "--reveal", "--force")

    gates = [
        ["whatif", path],
        ["preflight", path, "4.4"],
        ["access", path, "User:alice", "topic:orders", "--operation", "read"],
        ["audit", path, "--max-age", "26h"],
    ]
    if what == "a data disk" and any(it.name != METADATA for it in real.glob("*-[0-9]*/")):
        gates += [["audit", path], ["verify", path], ["list", path, "partitions"]]
    wrong = [f"{gate[0]} exits with 0" for gate in gates if run(*gate)[0] == 0]
    for name, pair in (("itself", (other, path)), ("the node", rng.sample([real, path], 2))):
        if (status := run("diff", *pair, "--only", "settings")[0]) != 2:
            wrong.append(f"diff with {name} exits with {status}")
    if is_safe([path]):
        wrong.append("it is safe")
    if wrong:
        return f"{what}: {', '.join(wrong)}"


def options(rng, work):
    before = rng.choice([it for it in clusters("operation") if it.name.endswith("-done")])
    after = copy_tree(before, work / "after")
    key, value = rng.choice(SETTINGS)
    # Every broker gets it, since --by-name need not pair the nodes.
    for node in brokers(after):
        with open(node / "server.properties", "a") as file:
            file.write(f"\n{key}={value}\n")

    if rng.random() < 0.5:
        option, words = "--by-name", [before, after, "--by-name"]
    else:
        # The nightly check of a node whose file is not beside its data.
        node = rng.choice([it for it in brokers(after) if any(it.glob(f"*/{METADATA}"))])
        file = (node / "server.properties").rename(work / "server.properties")
        option = "--server-properties"
        words = [before / node.name, node, option, file]
    status, document, _ = run("diff", *words)
    if status != 1 or key not in json.dumps(document):
        return f"with {option}, {key} is not in the diff (status {status})"


def masked_bundle(directory, folder):
    folder.mkdir(exist_ok=True)
    bundle = folder / f"{directory.name}.tar.gz"
    kraftlens.output(KRAFTLENS, "bundle", directory, "--out", bundle)
    return bundle


def without_files(value):
    """A part of a JSON answer, without the names of files, and the byte positions that the padding
    of masks shifts."""
    if isinstance(value, list):
        return [without_files(item) for item in value]
    if isinstance(value, dict):
        return {
            key: without_files(item)
            for key, item in value.items()
            if key not in ("file", "originFile", "originPosition")
        }
    return value


def full_answer(command, *paths):
    """The status of a command, and every field of its events, changes or rights."""
    if command == "verify":
        return judged(command, paths)
    status, document, errors = run(command, *paths)
    if document is None:
        raise RuntimeError(f"kraftlens {command} gave no answer: {errors}")
    for change in document["changes"] if command == "diff" else []:
        # The other risks of a secret config are rated by its value.
        of_secret = [it for it in change["risks"] if it["code"] == "secret-changed"]
        change["risks"] = of_secret or change["risks"]
    rows = {"history": "events", "diff": "changes", "access": "rights"}[command]
    return status, without_files(document[rows])


def compare_with_bundle(directory, bundle, commands=("history", "verify", "access")):
    """The commands that answer differently."""
    return [
        f"{command} of {directory.name}"
        for command in commands
        if full_answer(command, directory) != full_answer(command, bundle)
    ]


def strimzi_copies(rng, folder):
    """Returns two copies of one node, whether records between them are missing, and the secrets
    that changed several times between them."""
    node = strimzi.Node(rng, 24)
    first_end = rng.randint(6, 14)
    # Kafka may have deleted the first segment in between, and most snapshots at any time.
    second_start = rng.choice([0, 0, rng.randint(1, first_end - 1), first_end + 3])
    copies = []
    for name, start, end in [("monday", 0, first_end), ("tuesday", second_start, 24)]:
        kept = rng.sample(range(start + 1, end + 1), 2) + rng.choice([[], [start]])
        copies.append(node.save(folder / name, start, kept, end))
    return *copies, second_start > first_end, node.changed_repeatedly(first_end, 24)


def when_masked(answer, repeated):
    """A masked secret that changed several times may be the same again, so it is not rated."""
    status, changes = answer
    certain = [it for it in changes if it["object"] not in repeated]
    unrated = [
        {**it, "risks": [], "unrated": "possible"} for it in changes if it["object"] in repeated
    ]
    return 2 if unrated and not certain else status, certain + unrated


SECRET_LINE = re.compile(r"^[\w.-]*(sasl\.jaas\.config|password)=", re.M)


def has_static_secret(directory):
    """A masked secret in server.properties cannot be compared, and so is not equal."""
    return any(SECRET_LINE.search(it.read_text()) for it in directory.rglob("server.properties"))


def bundles(rng, work):
    cluster = rng.choice(clusters("operation"))
    real = rng.choice([it for it in nodes(cluster) if any(it.glob(f"*/{METADATA}/*.log"))])
    old, new, has_gap, repeated = strimzi_copies(rng, work / "copies")
    old_bundle = masked_bundle(old, work / "trail")
    new_bundle = masked_bundle(new, work / "trail")

    wrong = []
    for directory, bundle in [(real, masked_bundle(real, work)), (new, new_bundle)]:
        wrong += compare_with_bundle(directory, bundle)
        pair = rng.sample([directory, bundle], 2)
        if full_answer("diff", *pair) != (2 if has_static_secret(directory) else 0, []):
            wrong.append(f"diff of {directory.name} and its bundle")
        if full_answer("diff", *pair, "--ignore", "secret-changed") != (0, []):
            wrong.append(f"diff of {directory.name} and its bundle, without the secrets")

    pairs = [(old_bundle, new_bundle), (old_bundle, new), (old, new_bundle)]
    if has_gap:
        wrong += compare_with_bundle(work / "copies", work / "trail", ["verify"])
        start = run("list", old, "scram")[1]["source"]["offset"]
        for words in [*pairs, (work / "trail", "--from", str(start))]:
            if run("diff", *words, "--only", "scram:app-0", "--fail-on", "low")[0] == 0:
                wrong.append(f"a gate on {words[0].name} passes across a gap")
    else:
        wrong += compare_with_bundle(work / "copies", work / "trail")
        status, changes = when_masked(full_answer("diff", old, new), repeated)
        masked_status = 2 if status == 0 and has_static_secret(new) else status
        of_logs = full_answer("diff", old, new, "--ignore", "static-configs")
        of_logs = when_masked(of_logs, repeated)
        for before, after in pairs:
            if full_answer("diff", before, after) != (masked_status, changes):
                wrong.append(f"diff of {before.name} and {after.name}")
            if full_answer("diff", before, after, "--ignore", "static-configs") != of_logs:
                wrong.append(f"diff of the logs in {before.name} and {after.name}")
    return ", ".join(wrong)


KUBECTL_LINE = b'Defaulted container "kafka" out of: kafka, init (init)\n'


def encrypt(rng, archive):
    """The bytes of an archive as `zip -e` or `openssl enc` would leave them."""
    data = bytearray(archive.read_bytes())
    if archive.suffix != ".zip":
        return b"Salted__" + rng.randbytes(len(data))

    with zipfile.ZipFile(archive) as opened:
        entry = opened.start_dir
        for member in opened.infolist():
            header = member.header_offset
            if not member.is_dir():
                data[header + 6] |= 1
                data[entry + 8] |= 1
                start = header + 30 + sum(struct.unpack_from("<HH", data, header + 26))
                data[start : start + member.compress_size] = rng.randbytes(member.compress_size)
            entry += 46 + sum(struct.unpack_from("<HHH", data, entry + 28))
    return data


def spoil(rng, archive):
    """Changes an archive, and returns how."""
    data = archive.read_bytes()
    ways = {
        "encrypted": encrypt(rng, archive),
        "emptied": b"",
        "cut": data[: rng.randrange(1, len(data))],
        "cut between blocks": data[: rng.randrange(len(data)) // 512 * 512],
        "prefixed": KUBECTL_LINE + data,
    }
    if archive.suffix == ".gz":
        ways["prefixed before gzip"] = gzip.compress(KUBECTL_LINE + gzip.decompress(data))
        ways["emptied before gzip"] = gzip.compress(b"")
    how = rng.choice(list(ways))
    archive.write_bytes(ways[how])
    return how


def spoiled(rng, work):
    check = rng.choice([["audit"], ["verify"], ["info", "--fail-on", "warning"]])
    done = [it for it in clusters("operation") if it.name.endswith("-done")]
    healthy = rng.choice(nodes(rng.choice(done)))
    while run_plain(*check, healthy).returncode != 0:
        healthy = rng.choice(nodes(rng.choice(done)))
    folder = work / "ticket"
    folder.mkdir()
    node = copy_tree(healthy, folder / "node")

    files = snapshot_and_segments(rng)
    last = list(files)[-1]
    files[last] = flip(rng, files[last])
    naming = rng.choice(["as they are", "with a prefix", "segments numbered"])
    files = {RENAMES[naming](name, rng.randrange(10**6)): data for name, data in files.items()}
    inner = f"data/{METADATA}" if naming == "as they are" and rng.random() < 0.5 else "files"
    write(work / "outage" / inner, files)
    kind = rng.choice(["tar", "gztar", "zip", "zip"])
    archive = Path(shutil.make_archive(folder / "outage", kind, work / "outage"))

    renamed = disguise(rng, archive)
    for paths in [folder], rng.sample([renamed, node], 2):
        if run_plain(*check, *paths).returncode == 0:
            return f"{check[0]} passes although {renamed.name} has a damaged segment"

    # Once it is spoiled, only its name may show what it was.
    renamed.rename(archive)
    paths = rng.choice([[folder], [archive, node], [node, archive]])
    how = spoil(rng, archive)
    after = run_plain(*check, *paths)
    if after.returncode == 0 and archive.name not in after.stdout + after.stderr:
        return f"{archive.name}, {how}: {check[0]} passes, and does not name it"


@functools.cache
def logs_by_cluster():
    """The logs that begin at offset 0, by their first batch. No two clusters share that."""
    found = collections.defaultdict(list)
    for directory in logs():
        offset, data = batches(directory)[0]
        if offset == 0:
            found[data].append(directory)
    return list(found.values())


def strangers(rng, work):
    names = []
    for folder, directories in zip(["prod", "staging"], rng.sample(logs_by_cluster(), 2)):
        directory = rng.choice(directories)
        parts = cut(rng, batches(directory), rng.randrange(3))
        files = rng.choice([snapshots_of(directory), parts])
        names.append(rng.choice(list(files)))
        write(work / "ticket" / folder, {names[-1]: files[names[-1]]})
    form = rng.choice(["folder", "folder", "tar.gz", "zip", "arguments"])
    if form == "arguments":
        paths = sorted(work.glob("ticket/*/*"))
    else:
        paths = [send(rng, pack(work / "ticket", form))]

    command = rng.choice(["info", "audit", "verify"])
    _, document, errors = run(command, *paths)
    if not document:
        return f"{describe(names)}, {form}: no answer from {command}: {errors.strip()[:100]}"
    if len(document["clusters"]) == 1:
        first_lines = run_plain(command, *paths).stdout.split("\n\n")[0]
        if "assumes" not in first_lines or "assumes" not in document["clusters"][0]["headline"]:
            return f"{describe(names)}, {form}: {command} takes them for one cluster"


def add_unrelated_files(rng, node, work):
    """Adds what people and their tools pack along with a node, and returns what that is."""
    kinds = rng.sample(["._ files", "logs", "certs", "heap dump"], rng.randint(1, 3))
    # A reader of a stream may treat small and large members differently.
    noise = rng.randbytes(rng.choice([100, 200_000]))
    contents = {
        "logs": {"server.log": SERVER_LOG, "server.log.1.gz": gzip.compress(noise.hex().encode())},
        "certs": {"kafka.keystore.jks": noise, "client.properties": b"security.protocol=SSL\n"},
    }
    for name, files in contents.items():
        if name in kinds:
            kind = rng.choice(["tar", "gztar", "zip"])
            shutil.make_archive(node / name, kind, write(work / name, files))
    if "heap dump" in kinds:
        write(node, {"heap.hprof.xz": lzma.compress(noise)})
    if "._ files" in kinds:
        for path in list(node.rglob("*")):
            path.with_name("._" + path.name).write_bytes(MAC_STUB)
    return "with " + " and ".join(kinds)


def blame(paths):
    """The verdicts and the steps that hold something against a node."""
    verdicts = {verdict for _, _, verdict, _ in judged("audit", paths)[1] or []}
    return sorted(verdicts & {"cannot-start", "do-not-start"}) + orders(paths)


def pack_in_any_order(rng, node):
    """The order of a tar depends on the file system, and decides what a cut leaves."""
    archive = node.with_suffix(rng.choice([".tar", ".tgz"]))

    def add(tar, path):
        tar.add(path, path.relative_to(node.parent), recursive=False)
        children = sorted(path.iterdir()) if path.is_dir() else []
        for child in rng.sample(children, len(children)):
            add(tar, child)

    with tarfile.open(archive, "w" if archive.suffix == ".tar" else "w:gz") as tar:
        add(tar, node)
    return archive


def blameless(rng, work):
    done = [it for it in clusters("operation") if it.name.endswith(("-done", "-stopped"))]
    while True:
        healthy = rng.choice(nodes(rng.choice(done)))
        others = rng.choice([[], [it for it in nodes(healthy.parent) if it != healthy]])
        expected = judged("audit", [healthy, *others])
        if expected[0] == 0 and not blame([healthy, *others]):
            break

    # The name shows which `log.dirs` the copy is of.
    node = copy_tree(healthy, work / healthy.name)
    is_cut = rng.random() < 0.5
    how = "cut" if is_cut else add_unrelated_files(rng, node, work)
    archive = pack(node, "zip") if rng.random() < 0.25 else pack_in_any_order(rng, node)
    if is_cut:
        # A tar is complete without the zeros that pad it.
        os.truncate(archive, rng.randrange(1, len(archive.read_bytes().rstrip(b"\0"))))
    paths = [archive if is_cut else send(rng, archive), *others]

    wrong = blame(paths)
    if is_cut:
        wrong += [f"{it} passes" for it in ("audit", "verify") if run(it, *paths)[0] == 0]
        if "Startup" in run_plain("verify", archive).stdout:
            wrong.append("a startup is predicted")
    elif judged("audit", paths) != expected:
        wrong.append("another answer from audit")
    if wrong:
        return f"{archive.name}, {how}, beside {len(others)} nodes: {', '.join(wrong)}"


LAWS = [
    packing,
    sides,
    segments,
    files,
    safe,
    folders,
    twice,
    loose,
    more,
    nothing,
    options,
    bundles,
    spoiled,
    strangers,
    blameless,
]

if __name__ == "__main__":
    if len(sys.argv) < 2 or sys.argv[1] == "--help":
        sys.exit(__doc__)
    KRAFTLENS = kraftlens.find(sys.argv[1])
    seeds = parse_seeds(sys.argv[2] if len(sys.argv) > 2 else "0-49")
    count = len(seeds)
    if names := os.environ.get("SAME_LAWS"):
        LAWS = [law for law in LAWS if law.__name__ in names.split(",")]
    broken = collections.Counter()
    with tempfile.TemporaryDirectory() as scratch:
        UNPACKED = Path(KEEP or scratch) / "moments"
        UNPACKED.mkdir(parents=True)
        for seed in seeds:
            for law in LAWS:
                work = UNPACKED.parent / f"{seed}-{law.__name__}"
                work.mkdir()
                fault = law(random.Random(f"{seed} {law.__name__}"), work)
                if fault:
                    broken[law] += 1
                    print(f"seed {seed}, {law.__name__}: {fault}", flush=True)
                if not KEEP:
                    shutil.rmtree(work)
    print(", ".join(f"{law.__name__} {count - broken[law]}" for law in LAWS), f"of {count} hold")
    sys.exit(1 if broken else 0)
