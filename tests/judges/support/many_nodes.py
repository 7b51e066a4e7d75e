"""Turns one node's metadata into that of many, as Kafka would have left it on each.

All nodes have the same batches, but each rolls its segments and takes its snapshots at other
offsets, and its log begins and ends at others. No file is a link to another.
"""

import bisect
import random
import shutil
import struct
from array import array
from collections.abc import Iterable
from pathlib import Path

from judges.support.snapshots import crc32c

METADATA = "__cluster_metadata-0"
IDLE_BATCH_SIZE = 72
NO_OP_VALUE = b"\x01\x14\0\0\0"
# The key of a SnapshotHeaderRecord, the length of its value, and its version.
BEFORE_SNAPSHOT_TIME = b"\0\0\0\x03\x16\0\0"
# A snapshot moves by at most this many batches.
MAX_SHIFT = 500


class Batches:
    """The segments of a log in one piece. Batches are known by their index."""

    def __init__(self, metadata: Path) -> None:
        self.data = b"".join(path.read_bytes() for path in sorted(metadata.glob("*.log")))
        self.starts = array("q", [0])
        while (start := self.starts[-1]) < len(self.data):
            self.starts.append(start + 12 + struct.unpack_from(">i", self.data, start + 8)[0])
        self.count = len(self.starts) - 1

    def field(self, index: int, layout: str, position: int) -> int:
        return struct.unpack_from(layout, self.data, self.starts[index] + position)[0]

    def offset(self, index: int) -> int:
        return self.field(index, ">q", 0)

    def index_from(self, offset: int) -> int:
        return bisect.bisect_left(range(self.count), offset, key=self.offset)

    def is_idle(self, index: int) -> bool:
        if not 0 <= index < self.count:
            return False
        batch = self.data[self.starts[index] : self.starts[index + 1]]
        return len(batch) == IDLE_BATCH_SIZE and batch.endswith(NO_OP_VALUE)

    def skip_idle(self, index: int, limit: int) -> int:
        """The index after at most `limit` idle batches, which do not change the state."""
        end = index
        while end < index + limit and self.is_idle(end):
            end += 1
        return end


def write_snapshot(source: Path, log: Batches, out: Path, rng: random.Random) -> int:
    """Writes it as if it was taken a little later. Returns the index of the batch after it."""
    end, epoch = source.stem.split("-")
    index = log.index_from(int(end))
    later = index
    if 0 < index < log.count and log.offset(index) == int(end):
        later = rng.randint(index, log.skip_idle(index, MAX_SHIFT))
    if later == index:
        shutil.copyfile(source, out / source.name)
        return index

    data = bytearray(source.read_bytes())
    header_end = 12 + struct.unpack_from(">i", data, 8)[0]
    position = data.index(BEFORE_SNAPSHOT_TIME, 61, header_end) + len(BEFORE_SNAPSHOT_TIME)
    struct.pack_into(">q", data, position, log.field(later - 1, ">q", 35))
    struct.pack_into(">I", data, 17, crc32c(data[21:header_end]))
    (out / f"{log.offset(later - 1) + 1:020}-{epoch}.checkpoint").write_bytes(data)
    return later


def write_node(metadata: Path, log: Batches, out: Path, rng: random.Random) -> None:
    out.mkdir(parents=True, exist_ok=True)
    after_snapshots = []
    for path in sorted(metadata.iterdir()):
        if path.suffix == ".checkpoint":
            after_snapshots.append(write_snapshot(path, log, out, rng))
        elif not path.name.startswith("0"):
            shutil.copyfile(path, out / path.name)

    first = rng.randint(0, min(after_snapshots, default=0) // 50)
    end = log.count
    for _ in range(rng.randrange(4)):
        if end - 1 > max(after_snapshots, default=0) and log.is_idle(end - 1):
            end -= 1
    rolls = {rng.randrange(first, end) for _ in range(rng.randint(1, 3))}
    bounds = sorted({first, *rolls, end})
    for start, stop in zip(bounds, bounds[1:], strict=False):
        segment = memoryview(log.data)[log.starts[start] : log.starts[stop]]
        (out / f"{log.offset(start):020}.log").write_bytes(segment)


def spread(log_dir: Path, out: Path, node_ids: Iterable[int], seed: int) -> None:
    """Writes OUT/node-N/__cluster_metadata-0 from LOG_DIR's. The caller adds meta.properties."""
    metadata = log_dir / METADATA
    log = Batches(metadata)
    for node in node_ids:
        rng = random.Random(f"{seed}-{node}")
        write_node(metadata, log, out / f"node-{node}" / METADATA, rng)
