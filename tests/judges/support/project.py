"""The paths of the project, and its recordings."""

import json
import subprocess
from pathlib import Path

PROJECT = Path(__file__).resolve().parents[3]
TESTS = PROJECT / "tests"


def read_rows(path):
    """Returns the rows of a JSON Lines file."""
    return [json.loads(line) for line in path.read_text().splitlines()]


def unpack(archive, directory, *members):
    """Extracts the given members of an archive, or all of them."""
    subprocess.run(["tar", "-xf", archive, "-C", directory, *members], check=True)
