"""The files of a cluster: NODE/server.properties, NODE/data, hosts and expected.json."""

import functools
import json
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
DRILL = [HERE.parent / "oracle/run", "drill"]
# The moments of each cluster in incident-moments.tar.zst, oldest first.
MOMENTS = {
    "busy": """early calm open-transaction lagging shrunk elr offline unclean healed moving
        stopped""".split(),
    "five": "early three four five two-behind removed future".split(),
    "full": "room controller-full broker-full".split(),
}
CALM_MOMENTS = {"busy": "calm", "five": "five", "full": "room"}


@functools.cache
def unpacked(archive):
    directory = tempfile.TemporaryDirectory()
    subprocess.run(["tar", "xf", HERE / archive, "-C", directory.name], check=True)
    return directory


def saved(kind):
    """The directory with all moments of a cluster."""
    archive = "incident-moments.tar.zst" if kind in MOMENTS else "healthy-clusters.tar.zst"
    return Path(unpacked(archive).name, kind)


def healthy(row):
    """The cluster whose problems do not count for a row."""
    return saved(row["kind"]) / CALM_MOMENTS.get(row["kind"], row["state"])


def nodes(cluster, prefix=""):
    return sorted(file.parent for file in cluster.glob(prefix + "*/server.properties"))


def setting(node, key):
    found = re.search(f"(?m)^{key}=(.*)", (node / "server.properties").read_text())
    return found[1] if found else None


def roles(node):
    return setting(node, "process.roles")


def disks(node):
    paths = setting(node, "log.dirs").split(",")
    if metadata_path := setting(node, "metadata.log.dir"):
        paths.append(metadata_path)
    return [node.parent / path for path in paths]


def metadata(node):
    return node / "data" / "__cluster_metadata-0"


def copy(source, target):
    target.parent.mkdir(parents=True, exist_ok=True)
    subprocess.run(["cp", "-aT", "--sparse=always", source, target], check=True)


def remove(path):
    if path.is_dir():
        shutil.rmtree(path)
    else:
        path.unlink(missing_ok=True)


def expected(cluster):
    return json.loads((cluster / "expected.json").read_text())


def acknowledged(cluster):
    """By partition, the offset of each message by its text."""
    return expected(cluster)["messages"]


def segment_bytes(cluster, pattern):
    """All segments of the partition directories whose names match."""
    return b"".join(file.read_bytes() for file in cluster.glob(f"*/data*/{pattern}/*.log"))


def count_gone(cluster, suffix="*"):
    """By partition, how many acknowledged messages are in no segment.

    With an empty suffix, only the directories in use count.
    """
    counts = {}
    for name, messages in acknowledged(cluster).items():
        data = segment_bytes(cluster, name + suffix)
        count = sum(text.encode() not in data for text in messages)
        if count:
            counts[name] = count
    return counts
