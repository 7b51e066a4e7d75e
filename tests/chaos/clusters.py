"""The files of a cluster: NODE/server.properties, NODE/data, hosts and expected.json."""

import functools
import json
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent


@functools.cache
def unpacked_archive():
    directory = tempfile.TemporaryDirectory()
    archive = HERE / "healthy-clusters.tar.zst"
    subprocess.run(["tar", "xf", archive, "-C", directory.name], check=True)
    return directory


def saved(kind):
    """The directory with all moments of a healthy cluster."""
    return Path(unpacked_archive().name, kind)


def nodes(cluster):
    return sorted(file.parent for file in cluster.glob("*/server.properties"))


def setting(node, key):
    return re.search(f"(?m)^{key}=(.*)", (node / "server.properties").read_text())[1]


def roles(node):
    return setting(node, "process.roles")


def disks(node):
    return [node.parent / path for path in setting(node, "log.dirs").split(",")]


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


def acknowledged(cluster):
    """By partition, the offset of each message by its text."""
    return json.loads((cluster / "expected.json").read_text())["messages"]


def count_gone(cluster, suffix="*"):
    """By partition, how many acknowledged messages are in no segment.

    With an empty suffix, only the directories in use count.
    """
    counts = {}
    for name, messages in acknowledged(cluster).items():
        segments = cluster.glob(f"*/data*/{name}{suffix}/*.log")
        data = b"".join(file.read_bytes() for file in segments)
        count = sum(text.encode() not in data for text in messages)
        if count:
            counts[name] = count
    return counts
