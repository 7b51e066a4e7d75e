"""Makes real Kafka fail, and records what it prints. See tests/data/messages/README.md.

tests/judge record_messages [settings|disks|requests|cluster]...

Rewrites the file of each group in tests/data/messages, or of all groups.
"""

import re
import subprocess
import sys

from judges.live.messages.programs import ROOT
from judges.live.messages.scenarios import GROUPS
from judges.support import kafka
from judges.support.nodes import STARTED
from judges.support.project import TESTS

KEPT_INFO = f"{STARTED}|Registered .*(MBean|signal)|catching up|register.* broker|stray|voter key"
# The first group has the five frames that are kept.
STACK_TRACE = re.compile(r"(?m)((?:^\tat .*\n){5})(?:^\tat .*\n)+")
CONFIG_DUMP = re.compile(r"(?m)^\[.* INFO .* values: \n(\t.*\n)*.*\n")
ROUTINE_INFO = re.compile(rf"(?m)^\[.{{23}}\] INFO (?!.*({KEPT_INFO})).*\n")
ENTRY_START = re.compile(r"(?m)^(?=\[\d{4}-)")
MAX_LINE_LENGTH = 1000


def drop_repeated_entries(output):
    """Keeps the first of the log entries that differ only in their numbers."""
    entries = {}
    for entry in ENTRY_START.split(output):
        without_numbers = re.sub(r"\d+", "", entry)
        entries.setdefault(without_numbers, entry)
    return "".join(entries.values())


def shorten(output, keeps_info):
    """Leaves out repeated entries, most of INFO, and all but the top frames of each exception."""
    output = STACK_TRACE.sub(r"\1", output)
    output = CONFIG_DUMP.sub("", output)
    if not keeps_info:
        output = ROUTINE_INFO.sub("", output)
    output = drop_repeated_entries(output)
    return "".join(line[:MAX_LINE_LENGTH] + "\n" for line in output.splitlines())


def record(group):
    with open(TESTS / f"data/messages/{group}.txt", "w") as file:
        for expected, output in GROUPS[group]():
            output = shorten(output, keeps_info=expected == "healthy")
            print(f"=== {expected}\n{output}", file=file, flush=True)


def main(groups):
    if any(group not in GROUPS for group in groups):
        sys.exit(__doc__)

    kafka.isolate(prefix=kafka.PRIVATE_MOUNTS)
    subprocess.run(["mount", "-t", "tmpfs", "none", ROOT], check=True)
    for group in groups or GROUPS:
        record(group)


if __name__ == "__main__":
    main(sys.argv[1:])
