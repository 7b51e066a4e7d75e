"""Damages files at random, and checks what `kraftlens help exit-status` promises to scripts.

tests/judge contract KRAFTLENS SAMPLES... [--seeds 0-199] [--share 0.3] [--minutes 10] [--log FILE]
tests/judge contract KRAFTLENS SAMPLES... --seeds 17 --keep DIR    leaves DIR/intact and DIR/damaged

A trial takes an intact log from the SAMPLES directories, and gives it a shape: a snapshot, one or
more segments, a log directory, three nodes, a tar, a tar.gz or a bundle. It damages that once, and
runs every reading command in every format on both. A seed and the same samples give the same
trial. --share runs only that part of the commands, but always `tree`, `verify` and `audit
--fail-on error`. As root, the script becomes `nobody`, so that a file can be unreadable.

The exit status is 1 if one of these laws is violated:
  crash             No command panics, hangs, or prints JSON that does not parse.
  silent            If the state or the history differs from the intact one, and so does the
                    output, then the status is not 0, or the JSON says so.
  gate-passes       A check does not exit with 0 if it fails on the intact input, or if its input
                    has lost records.
  wrong-answer      `access --operation` does not turn from yes to no, or back.
  diff-certain      `diff` exits with 0 or 1 only if that is the status for the intact input.
  diff-invents      `diff` lists no change that the intact input does not have. If a log has only
                    lost its end, that applies to the period that the answer names.
  laundered         Damage that a directory shows is also shown by its bundle.
  strict-passes     --strict exits with 2 if the state differs.
  formats-disagree  All formats of a command have one status, which is not 0 if there is `damage`.
  not-a-past-state  A log that has only lost its end shows a state that the cluster really had.

Two things are only counted:
  excused     The damage left a valid beginning of the log, as on a killed node, and `verify` sees
              no loss either.
  documented  records, growth, report, bundle and a plain `info` exit with 0 whatever they read.
              So does `verify` of segments of which one was not passed, or which look like that.
"""

import argparse
import collections
import functools
import glob
import gzip
import io
import json
import os
import random
import shutil
import struct
import subprocess
import sys
import tarfile
import tempfile
import time

from judges.support.seeds import parse_seeds

# These are loaded on first use, and `nobody` may not be able to read them by then.
for module in ("encodings.idna", "encodings.utf_8", "grp", "pwd", "zlib"):
    __import__(module)

NOBODY = 65534
META = "__cluster_metadata-0"
SHAPES = [
    "snapshot",
    "snapshot",
    "segment",
    "segments",
    "dir",
    "dir",
    "split",
    "split",
    "split",
    "nodes",
    "tar",
    "tgz",
    "bundle",
]
BYTE_FAULTS = [
    "flip",
    "flip-header",
    "cut",
    "cut-at-batch",
    "zero-page",
    "insert",
    "drop-batch",
    "repeat-batch",
    "swap-batches",
]
FILE_FAULTS = ["drop-file", "repeat-file", "empty-file", "unreadable"]
ARCHIVE_FAULTS = ["cut", "cut", "cut-at-block", "flip", "zero-page"]
Run = collections.namedtuple("Run", "status out err")


def read(path):
    with open(path, "rb") as file:
        return file.read()


def write(path, data):
    with open(path, "wb") as file:
        file.write(data)


def batches(data):
    """(start, end, base offset) of each batch."""
    found = []
    at = 0
    while at + 61 <= len(data):
        base, length = struct.unpack_from(">qi", data, at)
        if length < 49 or at + 12 + length > len(data):
            break
        found.append((at, at + 12 + length, base))
        at += 12 + length
    return found


def files(directory, ending):
    return sorted(
        path for path in glob.glob(f"{directory}/[0-9]*{ending}") if os.path.getsize(path)
    )


def offset_in_name(path):
    return int(os.path.basename(path)[:20])


class Tester:
    def __init__(self, options):
        self.options = options
        self.work = options.keep or tempfile.mkdtemp(prefix="contract-")
        self.counts = collections.Counter()
        self.found = collections.defaultdict(list)
        self.log = open(options.log, "a") if options.log else None
        os.makedirs(self.work, exist_ok=True)

        # `nobody` may have no access to the project, so it works with copies.
        self.binary = shutil.copy(options.kraftlens, f"{self.work}/kraftlens")
        logs = []
        for index, samples in enumerate(options.samples):
            root = shutil.copytree(samples, f"{self.work}/samples/{index}", dirs_exist_ok=True)
            logs += [path for path, _, _ in os.walk(root) if os.path.basename(path) == META]
        if os.geteuid() == 0:
            subprocess.run(["chown", "-R", f"{NOBODY}:{NOBODY}", self.work], check=True)
            os.setgroups([])
            os.setgid(NOBODY)
            os.setuid(NOBODY)

        self.sources = []
        for log in sorted(logs):
            if (
                files(log, ".log")
                and self.run(["list", log, "features", "--strict"], "").status == 0
            ):
                self.sources.append(log)

    def run(self, arguments, side):
        """Runs in WORK/side. What a command writes to OUT counts as its output."""
        where = os.path.join(self.work, side)
        out = os.path.join(where, "OUT")
        try:
            done = subprocess.run(
                [self.binary, *arguments],
                cwd=where,
                stdin=subprocess.DEVNULL,
                capture_output=True,
                timeout=120,
                env={"HOME": self.work},
            )
        except subprocess.TimeoutExpired:
            return Run("hang", b"", b"")
        output = done.stdout
        if os.path.isdir(out):
            output = b"".join(read(p) for p in sorted(glob.glob(f"{out}/*/*/*/data.*")))
            shutil.rmtree(out)
        elif os.path.exists(out):
            output = read(out)
            os.remove(out)
        return Run(done.returncode, output, done.stderr)

    # The input

    def copy_node(self, source, node):
        os.makedirs(f"{node}/{META}")
        for path in glob.glob(f"{source}/*"):
            if os.path.isfile(path) and not path.endswith(".deleted"):
                shutil.copyfile(path, f"{node}/{META}/{os.path.basename(path)}")
        if os.path.exists(f"{source}/../meta.properties"):
            shutil.copyfile(f"{source}/../meta.properties", f"{node}/meta.properties")

    def split(self, rng, log):
        """Rolls the segments more often, and drops some snapshots so that more of them count."""
        for path in files(log, ".log"):
            data = read(path)
            later = batches(data)[1:]
            cuts = [(0, 0, offset_in_name(path))] + sorted(rng.sample(later, min(3, len(later))))
            for (start, _, base), end in zip(cuts, [cut[0] for cut in cuts[1:]] + [len(data)]):
                write(f"{log}/{base:020}.log", data[start:end])
        start = offset_in_name(files(log, ".log")[0])
        snapshots = [path for path in files(log, ".checkpoint") if offset_in_name(path) > 0]
        for path in snapshots[rng.randint(1 if start else 0, len(snapshots)) :]:
            os.remove(path)

    def build(self, rng):
        """Makes WORK/intact. Returns its shape, source and paths, and the files to damage."""
        root = f"{self.work}/intact"
        while True:
            for side in ("intact", "damaged"):
                shutil.rmtree(f"{self.work}/{side}", ignore_errors=True)
            shape = rng.choice(SHAPES)
            source = rng.choice(self.sources)
            log = f"{root}/node/{META}"
            self.copy_node(source, f"{root}/node")
            if (
                shape in ("split", "segments")
                or shape in ("tar", "tgz", "bundle")
                and rng.random() < 0.5
            ):
                self.split(rng, log)
            segments = files(log, ".log")
            snapshots = [path for path in files(log, ".checkpoint") if offset_in_name(path) > 0]
            targets = [
                os.path.relpath(path, root)
                for path in segments * 2 + snapshots[-1:] * 2 + snapshots[:1]
            ]
            if shape in ("dir", "split"):
                return shape, source, ["node"], targets
            if shape == "nodes":
                others = [
                    d
                    for d in self.sources
                    if d != source
                    and "controller" in d
                    and os.path.dirname(os.path.dirname(d))
                    == os.path.dirname(os.path.dirname(source))
                    and "before" not in d + source
                ][:2]
                if len(others) < 2:
                    continue
                os.makedirs(f"{root}/all")
                os.rename(f"{root}/node", f"{root}/all/a")
                self.copy_node(others[0], f"{root}/all/b")
                self.copy_node(others[1], f"{root}/all/c")
                return (
                    shape,
                    source,
                    ["all"],
                    [path.replace("node", "all/a", 1) for path in targets],
                )
            if shape in ("snapshot", "segment", "segments"):
                chosen = [rng.choice(snapshots)] if shape == "snapshot" and snapshots else segments
                if (
                    shape == "snapshot"
                    and not snapshots
                    or shape != "snapshot"
                    and offset_in_name(segments[0]) > 0
                ):
                    continue
                chosen = chosen if shape == "segments" else chosen[:1]
                names = [os.path.basename(path) for path in chosen]
                names = (
                    ["monday.checkpoint"] if shape == "snapshot" and rng.random() < 0.3 else names
                )
                os.makedirs(f"{root}/in")
                for path, name in zip(chosen, names):
                    os.rename(path, f"{root}/in/{name}")
                shutil.rmtree(f"{root}/node")
                return (
                    shape,
                    source,
                    [f"in/{name}" for name in names],
                    [f"in/{name}" for name in names],
                )
            name = "in.tar" if shape == "tar" else "in.tar.gz"
            if shape == "bundle":
                self.run(
                    ["bundle", "node", "--out", name] + ["--reveal"] * rng.randint(0, 1), "intact"
                )
            else:
                members = sorted(glob.glob(f"{log}/*"))
                rng.shuffle(members)  # tar takes them in the order of the directory
                packed = io.BytesIO()
                with tarfile.open(fileobj=packed, mode="w", format=tarfile.GNU_FORMAT) as tar:
                    for path in glob.glob(f"{root}/node/meta.properties") + members:
                        header = tarfile.TarInfo(os.path.relpath(path, f"{root}/node"))
                        header.size = os.path.getsize(path)
                        tar.addfile(header, io.BytesIO(read(path)))
                write(
                    f"{root}/{name}",
                    packed.getvalue()
                    if shape == "tar"
                    else gzip.compress(packed.getvalue(), mtime=0),
                )
            shutil.rmtree(f"{root}/node")
            return shape, source, [name], [name]

    def damage(self, rng, shape, targets):
        """Makes WORK/damaged. Returns the fault, its description, and whether it is at the end."""
        shutil.copytree(f"{self.work}/intact", f"{self.work}/damaged")
        while True:
            is_archive = shape in ("tar", "tgz", "bundle")
            fault = rng.choice(ARCHIVE_FAULTS if is_archive else BYTE_FAULTS + FILE_FAULTS)
            name = rng.choice(targets)
            path = f"{self.work}/damaged/{name}"
            old = read(path)
            spans = [(0, len(old), 0)] if is_archive else batches(old)
            index = rng.randrange(len(spans))
            start, end, _ = spans[index]
            at = rng.randrange(len(old))
            if fault == "flip-header":
                # No checksum covers the offset, the length, the epoch and the magic.
                at = start + rng.randrange(17)
            elif fault == "zero-page":
                at -= at % 4096
            elif fault == "cut-at-block":
                at -= at % 512
            elif fault.endswith(("batch", "batches")):
                at = start
            after = spans[min(index + 1, len(spans) - 1)][1]
            new = {
                "flip": old[:at] + bytes([old[at] ^ 1 << rng.randrange(8)]) + old[at + 1 :],
                "cut": old[:at],
                "zero": old[:at] + bytes(len(old[at : at + 4096])) + old[at + 4096 :],
                "insert": old[:at] + rng.randbytes(rng.choice([1, 1, 7, 512])) + old[at:],
                "drop": old[:start] + old[end:],
                "repeat": old[:end] + old[start:],
                "swap": old[:start] + old[end:after] + old[start:end] + old[after:],
                "empty": b"",
                "unreadable": old,
            }[fault.split("-")[0]]
            if fault in ("drop-file", "repeat-file") and shape in ("snapshot", "segment"):
                continue
            # Kafka, too, believes a snapshot's name.
            if fault == "repeat-file" and not name.endswith(".log"):
                continue
            if fault == "drop-file":
                os.remove(path)
                new = b""
            elif fault == "repeat-file":  # a copy under the name of a later file
                base = os.path.basename(path)
                later = offset_in_name(path) + rng.randint(1, 400)
                shutil.copyfile(path, f"{os.path.dirname(path)}/{later:020}{base[20:]}")
                new = old + b"!"
            elif fault == "unreadable":
                os.chmod(path, 0)
                new = old + b"!"
            elif new == old:
                continue
            else:
                write(path, new)
            segments = [target for target in targets if target.endswith(".log")]
            is_end = name == max(segments, default=None) and old.startswith(new.rstrip(b"\0"))
            place = "" if fault in FILE_FAULTS else f" at byte {at} of {len(old)}"
            return fault, f"{fault} in {name}{place}", is_end

    # The commands

    @functools.cache  # noqa: B019 (there is only one Tester)
    def ask(self, *arguments):
        return [json.loads(line) for line in self.run(arguments, "").out.splitlines()]

    def commands(self, rng, source, paths):
        """(family, arguments). The families differ in what they promise."""

        def each(family, arguments, formats):
            return [(family, arguments + ["-o", name]) for name in formats.split()]

        rows = "text json jsonl csv"
        check = rows + " junit"
        found = each("info", ["info", *paths], check) + each("gate", ["audit", *paths], check)
        found += each("gate", ["verify", *paths], check)
        found += [
            ("gate", [command, *paths, "--fail-on", "error"])
            for command in ("info", "audit", "verify")
        ]
        found += each("view", ["records", *paths], "text jsonl csv dump-log")
        found += each(
            "query", ["export", *paths, "--cluster-name", "c", "--out", "OUT"], "parquet csv jsonl"
        )
        found += [("view", ["report", *paths, "--out", "OUT"])]
        problems = self.ask("audit", source, "-o", "jsonl")
        for code in sorted(
            {problem["code"] for problem in problems if problem["severity"] != "info"}
        )[:2]:
            found.append(("gate", ["audit", *paths, "--only", code]))
        if len(paths) > 1:
            return found

        path = paths[0]
        topic = "topic:" + rng.choice(
            [row["name"] for row in self.ask("list", source, "topics", "-o", "jsonl")] or ["*"]
        )
        found += each("query", ["list", path, "topics"], rows)
        kinds = "partitions brokers controllers configs acls users features voters"
        for kind in [*kinds.split(), "effective-configs"]:
            found += each("query", ["list", path, kind], rng.choice(rows.split()))
        found += each("query", ["cat", path, "/image/cluster/brokers/*"], "text json jsonl kafka")
        found += each("query", ["cat", path, topic], "text json")
        found += each("query", ["ls", path, "/image/topics/byName"], rows) + each(
            "query", ["find", path, "/image"], rows
        )
        found += each("query", ["tree", path], "text json jsonl lines kafka kafka-jsonl")
        found += [("query", ["shell", path, "ls", "/image/topics/byName"])]
        found += each("query", ["access", path], rows + " markdown")
        found += each("history", ["history", path], rows + " markdown") + each(
            "history", ["history", path, topic], "text json"
        )
        found += each("history", ["history", path, "--intervals"], "jsonl") + each(
            "view", ["growth", path], rows
        )
        found += each("gate", ["preflight", path, "4.3"], rows) + each(
            "gate", ["whatif", path], rows
        )
        found += each("gate", ["whatif", path, "1"], "text") + each(
            "gate", ["recover", path], "text json"
        )
        acls = self.ask("list", source, "acls", "-o", "jsonl")
        for acl in rng.sample(acls, min(2, len(acls))):
            if acl.get("resourceType") == "TOPIC":
                operation = acl["operation"].lower().replace("_", "-").replace("all", "read")
                found.append(
                    (
                        "question",
                        [
                            "access",
                            path,
                            acl["principal"],
                            "topic:" + acl["resourceName"],
                            "--operation",
                            operation,
                        ],
                    )
                )
        pairs = [[f"../intact/{path}", path], [path, f"../intact/{path}"]]
        if not path.endswith(".checkpoint"):
            first = (
                min(map(offset_in_name, files(source, ".checkpoint")))
                if offset_in_name(files(source, ".log")[0])
                else 0
            )
            starts = [
                base
                for log in files(source, ".log")
                for _, _, base in batches(read(log))
                if base > first
            ]
            middle = str(rng.choice(starts or [first]) - 1)
            pairs += [[path, "--from", middle], [f"../intact/{path}", path, "--from", middle]]
            found += each("past", ["tree", path, "--at", middle], "lines kafka-jsonl")
        found += each("diff", ["diff", *pairs[0]], "text jsonl csv markdown commands")
        for pair in pairs:
            found += each("diff", ["diff", *pair], "json")
            found += [("diff", ["diff", *pair, "--only", "settings", "--fail-on", "high"])]
        return found

    def state(self, paths, side, *more):
        """The state without its origins."""
        if len(paths) == 1:
            done = self.run(["tree", paths[0], "/image", "-o", "lines", *more], side)
            return done._replace(
                out=b"\n".join(line for line in done.out.splitlines() if b"provenance" not in line)
            )
        done = self.run(
            ["export", *paths, "--cluster-name", "c", "-o", "jsonl", "--out", "OUT"], side
        )
        rows = [json.loads(line) for line in done.out.splitlines()]
        wanted = (
            "name",
            "topic",
            "partition",
            "id",
            "value",
            "leader",
            "isr",
            "replicas",
            "fenced",
        )
        return done._replace(
            out=repr(
                [[row.get(key) for key in wanted] for row in rows if "created" in row]
            ).encode()
        )

    @staticmethod
    def documents(arguments, done):
        if "json" in arguments and done.out:
            return [json.loads(done.out)]
        return [json.loads(line) for line in done.out.splitlines()] if "jsonl" in arguments else []

    @staticmethod
    def admits(documents):
        def one(it):
            receipts = any(
                r["gaps"] or r["contradictions"] or r["problem"] for r in it.get("receipts", [])
            )
            return (
                receipts
                or any(
                    it.get(key)
                    for key in (
                        "damage",
                        "gaps",
                        "contradictions",
                        "gap",
                        "contradiction",
                        "unreadable",
                    )
                )
                or it.get("kind") in ("fault", "problem")
                or it.get("trusted") is False
                or it.get("event") == "missing"
                or any(p["isDamage"] for c in it.get("clusters", []) for p in c["problems"])
            )

        return any(map(one, documents))

    def trial(self, seed):
        rng = random.Random(seed)
        shape, source, paths, targets = self.build(rng)
        fault, description, is_end = self.damage(rng, shape, targets)
        given = (
            paths
            if shape != "segments"
            else [
                os.path.relpath(p, f"{self.work}/damaged")
                for p in sorted(glob.glob(f"{self.work}/damaged/in/*"))
            ]
        )
        commands = self.commands(rng, source, paths)

        def report(kind, arguments, detail=""):
            self.found[kind].append((seed, arguments[0]))
            if self.log:
                print(
                    json.dumps(
                        dict(
                            kind=kind,
                            seed=seed,
                            shape=shape,
                            fault=fault,
                            damage=description,
                            source=source,
                            command=" ".join(arguments),
                            detail=detail,
                        )
                    ),
                    file=self.log,
                    flush=True,
                )

        good = self.state(paths, "intact")
        bad = self.state(given, "damaged")
        differs = good.out != bad.out
        # Another node may simply end earlier.
        if shape == "nodes" and differs and bad.status == 0:
            is_end = True
        seen = (
            self.run(["verify", *given, "-o", "jsonl"], "damaged").out.splitlines()
            if is_end
            else []
        )
        sees_loss = any(p["severity"] == "error" and p["isDamage"] for p in map(json.loads, seen))
        is_excused = is_end and (not sees_loss or shape == "nodes")
        self.counts.update(
            {
                "trials": 1,
                f"shape {shape}": 1,
                f"fault {fault}": 1,
                "trials with another state": differs,
            }
        )
        self.counts["runs"] += 1
        if differs and bad.status == 0:
            report(
                "excused" if is_excused else "silent",
                ["tree" if len(paths) == 1 else "export"],
                bad.err.decode()[-200:],
            )
        if differs and is_excused and bad.status == 0 and len(paths) == 1:
            at = json.loads(
                self.run(["cat", paths[0], "/image/provenance", "-o", "json"], "damaged").out
            )["entries"][0]["fields"]["offset"]
            if (
                at is not None
                and at >= 0
                and self.state(paths, "intact", "--at", str(at)).out != bad.out
            ):
                report("not-a-past-state", ["tree"], f"offset {at}")
        if (
            differs
            and not is_excused
            and self.state(given, "damaged", "--strict").status != 2
            and len(paths) == 1
        ):
            report("strict-passes", ["tree", "--strict"])
        if shape in ("dir", "split", "snapshot", "segment") and bad.status != 0:
            packed = self.run(
                ["bundle", *given, "--out", "b.tar.gz"] + ["--reveal"] * rng.randint(0, 1),
                "damaged",
            )
            self.counts["runs"] += 2
            if packed.status == 0:
                report("documented", ["bundle"])
                if (
                    rng.random() < self.options.share
                    and self.run(["bundle", *given, "--strict", "--out", "OUT"], "damaged").status
                    != 2
                ):
                    report("strict-passes", ["bundle", "--strict"])
                if self.state(["b.tar.gz"], "damaged").status == 0:
                    report("laundered", ["bundle"])

        statuses = collections.defaultdict(set)
        always = [["verify", *paths, "-o", "jsonl"], ["audit", *paths, "--fail-on", "error"]]
        for family, arguments in commands:
            if rng.random() >= self.options.share and arguments not in always:
                continue
            at = arguments.index(paths[0]) if len(paths) > 1 else 0
            changed = arguments[:at] + given + arguments[at + len(paths) :] if at else arguments
            now = self.run(changed, "damaged")
            self.counts["runs"] += 1
            try:
                documents = [] if arguments[0] == "export" else self.documents(arguments, now)
            except ValueError:
                report("crash", changed, "the JSON does not parse")
                continue
            if now.status not in (0, 1, 2) or b"panicked" in now.err:
                report("crash", changed, f"status {now.status}")
                continue
            if "-o" in arguments:
                statuses[tuple(arguments[: arguments.index("-o")])].add(now.status)
            if (
                now.status == 0
                and family in ("query", "history", "diff")
                and any(d.get("damage") for d in documents)
            ):
                report("formats-disagree", changed, "damage with status 0")
            if (
                now.status != 0
                and family not in ("diff", "question")
                or now.status == 2
                and "json" not in arguments
            ):
                continue
            if family in ("query", "view", "info") and not differs:
                continue
            then = self.run(arguments, "intact")
            kind = self.judge(family, arguments, then, now, documents, differs)
            if kind == "diff-invents" and is_end and self.is_true_so_far(arguments, documents[0]):
                kind = None
            # Cut between batches, a segment is one that was rolled there, without its successor.
            lacks_segment = shape == "segments" and fault in ("drop-file", "cut-at-batch")
            if kind == "gate-passes" and lacks_segment and arguments[0] == "verify":
                kind = "documented"
            if kind:
                report(
                    "excused" if is_excused else kind,
                    changed,
                    f"status {then.status} -> {now.status}",
                )
        for arguments, seen in statuses.items():
            if len(seen) > 1:
                report("formats-disagree", list(arguments), f"statuses {sorted(seen)}")

    def is_true_so_far(self, arguments, answer):
        """Whether the intact input has exactly these changes, up to where the answer ends."""
        if "--from" not in arguments:
            return False
        intact = self.run([*arguments, "--to", str(answer["after"]["offset"])], "intact")
        return bool(intact.out) and json.loads(intact.out)["changes"] == answer["changes"]

    def judge(self, family, arguments, then, now, documents, differs):
        is_silent = now.status == 0 and now.out != then.out and not self.admits(documents)
        if family == "query":
            return "silent" if is_silent and differs else None
        if family == "past":
            return "silent" if is_silent and "lines" in arguments else None
        if family == "history":
            # Its text and rows may name other files. JSON shows whether the events differ.
            if not is_silent or arguments[-1] != "json" and "--intervals" not in arguments:
                return "silent" if is_silent and differs else None

            def events(docs):
                rows = [row for d in docs for row in d.get("events", [d])]
                return [
                    (row.get("event"), row.get("offset"), row.get("object"), row.get("firstOffset"))
                    for row in rows
                    if row.get("event") != "snapshot"
                ]

            return (
                "silent" if events(documents) != events(self.documents(arguments, then)) else None
            )
        if family in ("view", "info"):
            return "documented" if is_silent and differs else None
        if family == "gate":
            return "gate-passes" if now.status == 0 and (then.status == 1 or differs) else None
        if family == "question":
            return "wrong-answer" if {then.status, now.status} == {0, 1} else None
        if now.status != 2 and then.status != 2 and now.status != then.status:
            return "diff-certain"
        if arguments[-1] == "json" and documents and then.out:

            def changes(document):
                return {(c["object"], c["action"]) for c in document["changes"]}

            if changes(documents[0]) - changes(json.loads(then.out)):
                return "diff-invents"
        return None


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("kraftlens", type=os.path.abspath)
    parser.add_argument("samples", nargs="+", type=os.path.abspath)
    parser.add_argument("--seeds", type=parse_seeds, default="0-99")
    parser.add_argument("--share", type=float, default=1.0)
    parser.add_argument("--minutes", type=float, default=float("inf"), help="stop after this long")
    parser.add_argument("--log", help="append each finding to this file, as a line of JSON")
    parser.add_argument("--keep", type=os.path.abspath)
    options = parser.parse_args()
    tester = Tester(options)
    deadline = time.monotonic() + options.minutes * 60
    try:
        for seed in options.seeds:
            tester.trial(seed)
            if time.monotonic() > deadline:
                print(f"stopped after seed {seed}")
                break
    except KeyboardInterrupt:
        print(f"stopped at seed {seed}")
    if not options.keep:
        shutil.rmtree(tester.work)
    print(", ".join(f"{name}: {count}" for name, count in sorted(tester.counts.items())))
    for kind, found in sorted(tester.found.items()):
        seeds = sorted({seed for seed, _ in found})
        by_command = collections.Counter(command for _, command in found).most_common()
        commands = ", ".join(f"{command} {count}" for command, count in by_command)
        print(f"{kind}: {len(found)} runs in {len(seeds)} trials, seeds {seeds[:12]}; {commands}")
    return int(bool(set(tester.found) - {"excused", "documented"}))


if __name__ == "__main__":
    sys.exit(main())
