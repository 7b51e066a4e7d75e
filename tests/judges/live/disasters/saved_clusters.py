"""The clusters saved in tests/data/chaos, and the messages that Kafka had acknowledged in them."""

import functools
import json
import tempfile
from pathlib import Path

from judges.support.project import TESTS, unpack

RECORDINGS = TESTS / "data/chaos"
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
    """Unpacks an archive once. The directory is removed when the script ends."""
    directory = tempfile.TemporaryDirectory()
    unpack(RECORDINGS / archive, directory.name)
    return directory


def saved(kind):
    """The directory with all moments of a cluster."""
    archive = "healthy-clusters.tar.zst"
    if kind in MOMENTS:
        archive = "incident-moments.tar.zst"
    elif kind in ("solo", "unregistered"):
        archive = "silent-losses.tar.zst"
    return Path(unpacked(archive).name, kind)


def healthy(row):
    """The cluster whose problems do not count for a row."""
    return saved(row["kind"]) / CALM_MOMENTS.get(row["kind"], row["state"])


def expected(cluster):
    """What Kafka had when the cluster was saved."""
    return json.loads((cluster / "expected.json").read_text())


def acknowledged(cluster):
    """The acknowledged messages, as {partition: {text: offset}}."""
    return expected(cluster)["messages"]


def segment_bytes(cluster, pattern):
    """All segments of the partition directories whose names match."""
    return b"".join(file.read_bytes() for file in cluster.glob(f"*/data*/{pattern}/*.log"))


def count_gone(cluster, suffix="*"):
    """Counts the acknowledged messages that are in no segment, for each partition.

    With an empty suffix, only the directories in use count.
    """
    counts = {}
    for name, messages in acknowledged(cluster).items():
        data = segment_bytes(cluster, name + suffix)
        count = sum(text.encode() not in data for text in messages)
        if count:
            counts[name] = count
    return counts
