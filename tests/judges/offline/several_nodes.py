"""Different everyday mistakes on several nodes of a healthy cluster: does `audit` keep them apart?

tests/judge several_nodes score KRAFTLENS FIRST-LAST   prints each broken law with its seed, and a score
tests/judge several_nodes make SEED OUT [NODE...]      writes the cluster of a seed to the new folder OUT,
                                              with the mistakes of these nodes, or all

It needs no Kafka. A seed picks a cluster, two or three nodes, and one mistake for each. Odd seeds
take all mistakes from one family, since those get merged. `audit` runs once with all the mistakes
("together"), and once with each ("alone"). The laws read its text, which is what people paste.

hidden    Every partition, file or key that a problem names alone is also named together.
blamed    A node that a heading names together is named under the same code when it is alone.
merged    Under a heading for several nodes, the heading and each sentence about what Kafka would do
          are those of each node alone.
borrowed  A problem lists lost messages of a topic only if it does so alone.
gate      A node that must not start alone must not start together, and the status is not lower.
steps     If the steps end with starting all nodes, they change every node that they change alone.

The exit status is 1 if any law is broken. Two mistakes can really add up to a new problem, such as
two voters without a good log. So read a broken law before you call it a fault.
"""

import random
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from judges.support import kraftlens
from judges.support.project import TESTS, unpack
from judges.support.seeds import parse_seeds

CLUSTERS = [
    "dynamic/killed",
    "dynamic/stopped",
    "static-combined/killed",
    "static-combined/stopped",
]
MISTAKES = []


# ---- Mistakes. Each changes one node. Files are hard links, so they are replaced, not rewritten.


def mistake(family, brokers_only=False):
    def register(function):
        MISTAKES.append((family, brokers_only, function))
        return function

    return register


def write(path, data):
    path.unlink(missing_ok=True)
    path.write_bytes(data)


def set_key(path, key, value):
    lines = [line for line in path.read_text().splitlines() if not line.startswith(key + "=")]
    write(path, "\n".join(lines + ([] if value is None else [f"{key}={value}"]) + [""]).encode())
    return f"{path.name}: " + (f"no {key}" if value is None else f"{key}={value}")


def get_key(path, key):
    return re.search(rf"(?m)^{re.escape(key)}=(.*)", path.read_text())[1]


def new_id(rng):
    return "".join(rng.choices("ABCDEFGHabcdefgh", k=21)) + "A"


def partition(node, rng):
    return rng.choice(
        sorted(
            p
            for p in (node / "data").iterdir()
            if re.fullmatch(r"(orders|customers|payments)-\d+", p.name)
        )
    )


def metadata(node, pattern):
    return sorted(p for p in (node / "data/__cluster_metadata-0").glob(pattern) if p.stat().st_size)


def damage(path, rng):
    data, how = bytearray(path.read_bytes()), rng.choice(["flipped", "cut", "emptied", "deleted"])
    if how == "flipped":
        data[rng.randrange(len(data) // 2, len(data))] ^= 0x55
    if how == "cut":
        del data[rng.randrange(len(data) // 2, len(data)) :]
    if how == "emptied":
        data.clear()
    if how == "deleted":
        path.unlink()
    else:
        write(path, data)
    return f"{path.parent.name}/{path.name} {how}"


@mistake("value")
def bad_value(node, rng):
    key = rng.choice(
        ["num.io.threads", "log.retention.hours", "auto.create.topics.enable", "num.partitions"]
    )
    return set_key(node / "server.properties", key, rng.choice(["eight", "7d", "0", "4 # was 2"]))


@mistake("value")
def missing_key(node, rng):
    return set_key(
        node / "server.properties",
        rng.choice(
            [
                "process.roles",
                "controller.listener.names",
                "listener.security.protocol.map",
                "node.id",
            ]
        ),
        None,
    )


@mistake("listeners", brokers_only=True)
def listeners(node, rng):
    key, value = rng.choice(
        [
            ("advertised.listeners", "PLAINTEXT://0.0.0.0:9092"),
            ("advertised.listeners", "EXTERNAL://kafka.example:9094"),
            ("advertised.listeners", "PLAINTEXT://localhost:9092"),
            ("inter.broker.listener.name", "INTERNAL"),
            ("inter.broker.listener.name", "CONTROLLER"),
            ("controller.listener.names", "CONTROLER"),
        ]
    )
    return set_key(node / "server.properties", key, value)


@mistake("unread")
def unread_key(node, rng):
    key = rng.choice(
        [
            "log.retension.hours",
            "num.io.thread",
            "retention.ms",
            "zookeeper.connect",
            "min.insync.replica",
            "max.message.bytes",
        ]
    )
    return set_key(node / "server.properties", key, rng.choice([3, 5, 7]))


@mistake("drift", brokers_only=True)
def drift(node, rng):
    key, values = rng.choice(
        [
            ("num.io.threads", [4, 16]),
            ("log.retention.hours", [24, 72]),
            ("message.max.bytes", [500000, 9000000]),
            ("auto.create.topics.enable", ["true"]),
        ]
    )
    return set_key(node / "server.properties", key, rng.choice(values))


@mistake("security")
def security(node, rng):
    key, value = rng.choice(
        [
            ("authorizer.class.name", None),
            ("super.users", "User:admin"),
            ("super.users", None),
            ("allow.everyone.if.no.acl.found", "true"),
        ]
    )
    return set_key(node / "server.properties", key, value)


@mistake("quorum")
def quorum_address(node, rng):
    file = node / "server.properties"
    key = re.search(r"controller\.quorum\.(voters|bootstrap\.servers)", file.read_text())[0]
    entries, i = get_key(file, key).split(","), rng.randrange(3)
    entries[i] = rng.choice(
        [
            "",
            entries[i].replace(":93", ":94"),
            entries[i].replace(".example", ".exmaple"),
            entries[i].split(":")[0],
        ]
    )
    return set_key(file, key, ",".join(filter(None, entries)))


@mistake("identity")
def configured_id(node, rng):
    return set_key(node / "server.properties", "node.id", rng.randrange(11, 99))


@mistake("identity")
def stored_id(node, rng):
    key, value = rng.choice(
        [
            ("node.id", rng.randrange(11, 99)),
            ("cluster.id", new_id(rng)),
            ("directory.id", new_id(rng)),
        ]
    )
    return set_key(node / "data/meta.properties", key, value)


@mistake("side file")
def stored_key_missing(node, rng):
    return set_key(
        node / "data/meta.properties", rng.choice(["node.id", "cluster.id", "version"]), None
    )


@mistake("side file")
def side_file(node, rng):
    return damage(
        node
        / "data"
        / rng.choice(
            [
                "meta.properties",
                "__cluster_metadata-0/quorum-state",
                "__cluster_metadata-0/leader-epoch-checkpoint",
                "__cluster_metadata-0/partition.metadata",
            ]
        ),
        rng,
    )


@mistake("disk")
def lost_directory(node, rng):
    name = rng.choice(["data/__cluster_metadata-0", "data"])
    identity = (node / "data/meta.properties").read_bytes()
    shutil.rmtree(node / name)
    if name != "data":
        return f"{name} deleted"
    (node / "data").mkdir()
    if rng.random() < 0.3:
        return "data emptied"
    write(node / "data/meta.properties", identity)
    set_key(node / "data/meta.properties", "directory.id", new_id(rng))
    return "data formatted again" + (
        ", " + set_key(node / "data/meta.properties", "cluster.id", new_id(rng))
        if rng.random() < 0.5
        else ""
    )


@mistake("segment")
def segment(node, rng):
    return damage(rng.choice(metadata(node, "*.log")[-2:]), rng)


@mistake("snapshot")
def snapshot(node, rng):
    return damage(metadata(node, "*.checkpoint")[-1], rng)


@mistake("directory")
def foreign_directory(node, rng):
    name = rng.choice(["lost+found", "backup", "old.data", "tmp"])
    (node / "data" / name).mkdir()
    return f"a directory {name}"


@mistake("directory", brokers_only=True)
def copied_partition(node, rng):
    source = partition(node, rng)
    target = source.with_name(source.name + rng.choice([".bak", "-old", "0"]))
    shutil.copytree(source, target)
    return f"a copy {target.name}"


@mistake("replica", brokers_only=True)
def missing_partition(node, rng):
    directory = partition(node, rng)
    shutil.rmtree(directory)
    return f"{directory.name} deleted"


@mistake("replica", brokers_only=True)
def partition_file(node, rng):
    return damage(
        partition(node, rng) / rng.choice(["00000000000000000000.log", "partition.metadata"]), rng
    )


# ---- Cases


def choose(seed, healthy):
    """The cluster of a seed, and a mistake for each of some nodes."""
    rng = random.Random(seed)
    cluster = healthy / rng.choice(CLUSTERS)
    family = rng.choice(sorted({m[0] for m in MISTAKES})) if seed % 2 else None

    def possible(node):
        return [
            f
            for fam, brokers_only, f in MISTAKES
            if family in (None, fam) and not (brokers_only and node.startswith("controller"))
        ]

    nodes = [p.name for p in sorted(cluster.iterdir()) if p.is_dir() and possible(p.name)]
    return cluster, {
        node: rng.choice(possible(node))
        for node in sorted(rng.sample(nodes, rng.choice([2, 2, 3])))
    }


def make(seed, healthy, out, only=None):
    cluster, mistakes = choose(seed, healthy)
    subprocess.run(
        ["cp", "-al" if out.parent.stat().st_dev == cluster.stat().st_dev else "-a", cluster, out],
        check=True,
    )
    return {
        node: f(out / node, random.Random(f"{seed} {node}"))
        for node, f in mistakes.items()
        if only is None or node in only
    }


def audit(binary, seed, healthy, work, only=None):
    out = work / "cluster"
    mistakes = make(seed, healthy, out, only)
    result = kraftlens.run(binary, "audit", ".", cwd=out)
    shutil.rmtree(out)
    return mistakes, Answer(result.stdout, result.returncode)


# ---- Reading the text

NODES = r"(?:nodes?|brokers?|controllers?) (\d+(?:(?:, | and |-)\d+)*)"
THINGS = (
    r"(?:orders|customers|payments)-[\w.-]*\w|\d{20}[-\d]*\.(?:log|checkpoint)"
    r"|quorum-state|leader-epoch-checkpoint|\b[a-z]+(?:\.[a-z]+)+\b"
)


def numbers(text):
    """The IDs in a list such as `1-3 and 5`."""
    ranges = re.findall(r"(\d+)(?:-(\d+))?", text)
    return {n for first, last in ranges for n in range(int(first), int(last or first) + 1)}


def without_nodes(text):
    return re.sub(NODES, "N", text)


class Problem:
    def __init__(self, text):
        self.text, self.code, self.heading = text, *re.match(r"\w+\[(.*?)\]: (.*)", text).groups()
        named = re.match("(?:on )?" + NODES, self.heading)
        self.nodes = numbers(named[1]) if named else set()
        self.effects = re.findall(r"(?m)^  ((?:On startup, )?Kafka would .*)", text)
        self.topics_at_risk = set(
            re.findall(r"\d+ messages? in (orders|customers|payments|refunds|clicks)", text)
        )
        self.things = set(re.findall(THINGS, re.split(r"\n  (?:help|note):", text)[0]))


class Answer:
    def __init__(self, text, status):
        self.text, self.status = text, status
        self.problems = [
            Problem(block) for block in re.findall(r"(?m)^(?:error|warning)\[.*(?:\n  .*)*", text)
        ]
        self.steps = "\n".join(re.findall(r"(?m)^  \d+\. .*", text))
        self.changed = {
            n for nodes in re.findall("(?i)on " + NODES, self.steps) for n in numbers(nodes)
        }

    def holds_back(self, node):
        gate = re.match("Do not start (?:any node|" + NODES + ")", self.text)
        return bool(gate) and (gate[1] is None or node in numbers(gate[1]))


# ---- Laws. `alone` maps a node's ID to the answer with only its mistake.

SUMS = {"records-at-risk", "too-few-voters"}  # Only several voters together can have these.


def hidden(together, alone):
    for node, answer in alone.items():
        for problem in answer.problems:
            lost = sorted(thing for thing in problem.things if thing not in together.text)
            if lost:
                yield f'only alone does node {node} have "{problem.heading}", naming {lost}'


def blamed(together, alone):
    known = {(p.code, n) for answer in alone.values() for p in answer.problems for n in p.nodes}
    for problem in together.problems:
        for node in sorted(problem.nodes):
            if (problem.code, node) not in known and problem.code not in SUMS:
                yield f'"{problem.heading}", but alone node {node} has no {problem.code}'


def merged(together, alone):
    for problem in together.problems:
        for node in sorted(problem.nodes & set(alone)) if len(problem.nodes) > 1 else []:
            singles = [p for p in alone[node].problems if p.code == problem.code]
            if (
                singles
                and problem.heading.startswith("on ")
                and without_nodes(problem.heading)
                not in [without_nodes(p.heading) for p in singles]
            ):
                yield f'"{problem.heading}", but alone: "{singles[0].heading}"'
            elif singles and not set(problem.effects) <= {
                effect for p in singles for effect in p.effects
            }:
                yield (
                    f'"{problem.heading}" has {problem.effects}, '
                    f"but node {node} alone has {singles[0].effects}"
                )


def borrowed(together, alone):
    for problem in together.problems:
        singles = [
            p for answer in alone.values() for p in answer.problems if p.code == problem.code
        ]
        if singles and problem.topics_at_risk - {
            topic for p in singles for topic in p.topics_at_risk
        }:
            yield f'"{problem.heading}" endangers {sorted(problem.topics_at_risk)}, but not alone'


def gate(together, alone):
    for node, answer in alone.items():
        if answer.holds_back(node) and not together.holds_back(node):
            yield f"only alone does it say not to start node {node}"
        if together.status < answer.status:
            yield f"exit status {together.status}, but {answer.status} for node {node} alone"


def steps(together, alone):
    for node, answer in alone.items():
        if "Start all nodes" in together.steps and node in answer.changed - together.changed:
            yield f"the steps start node {node} without the change that it needs alone"


LAWS = [hidden, blamed, merged, borrowed, gate, steps]


def score(binary, seeds, healthy, work):
    broken = {law.__name__: set() for law in LAWS}
    for seed in seeds:
        mistakes, together = audit(binary, seed, healthy, work)
        alone = {
            int(node.split("-")[1]): audit(binary, seed, healthy, work, [node])[1]
            for node in mistakes
        }
        complaints = [(law.__name__, text) for law in LAWS for text in law(together, alone)]
        if complaints:
            print(f"seed {seed}: {mistakes}")
        for law, text in complaints:
            broken[law].add(seed)
            print(f"  {law}: {text}", flush=True)
    failed = set().union(*broken.values())
    print(
        f"{len(seeds) - len(failed)} of {len(seeds)} seeds keep every law. Broken:",
        ", ".join(f"{law} {len(s)}" for law, s in broken.items()),
    )
    return 1 if failed else 0


def main(command, first, second, *nodes):
    with tempfile.TemporaryDirectory() as folder:
        work = Path(folder)
        healthy = work / "healthy"
        healthy.mkdir()
        unpack(TESTS / "data/chaos/healthy-clusters.tar.zst", healthy)
        if command == "make":
            return print(make(int(first), healthy, Path(second).absolute(), nodes or None))
        return score(kraftlens.find(first), parse_seeds(second), healthy, work)


if __name__ == "__main__":
    if len(sys.argv) < 4 or sys.argv[1] not in ("score", "make"):
        sys.exit(__doc__)
    sys.exit(main(*sys.argv[1:]))
