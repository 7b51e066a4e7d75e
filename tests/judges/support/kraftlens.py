"""Runs the kraftlens binary under test."""

import json
import shutil
import subprocess
import sys
from pathlib import Path


class Crash(Exception):
    """No judge catches this, so a crash is never taken for an answer."""


def check_no_crash(args, status, errors):
    if status not in (0, 1, 2) or "panicked" in errors:
        command = " ".join(map(str, args))
        raise Crash(f"kraftlens {command} crashed with status {status}: {errors}")


def find(name):
    """Returns the absolute path of the binary named on the command line, or exits."""
    path = shutil.which(name)
    if not path:
        print(f"{name} is not an executable program", file=sys.stderr)
        sys.exit(2)
    return Path(path).absolute()


def run(binary, *args, cwd=None, timeout=None, env=None):
    """Returns the completed process, with its output. A crash raises an error."""
    command = [binary, *args]
    result = subprocess.run(
        command, cwd=cwd, env=env, capture_output=True, text=True, timeout=timeout
    )
    check_no_crash(args, result.returncode, result.stderr)
    return result


def output(binary, *args):
    """Returns the output of a command that must not fail. Status 1 is an answer, not a failure."""
    result = run(binary, *args)
    if result.returncode == 2:
        raise RuntimeError(f"kraftlens {args[0]} failed: {result.stderr}")
    return result.stdout


def shows_no_risk(start):
    """Whether a cluster's `start` is safe, or would be if all its configs had been passed."""
    return start.get("verdict") == "safe" or start.get("reason") == "absent-configs"


def is_safe_to_start(binary, cluster):
    """Whether one of the gates in the guides would let this cluster start."""
    answer = json.loads(run(binary, "verify", cluster, "-o", "json").stdout or "{}")
    return [shows_no_risk(it["start"]) for it in answer.get("clusters", [])] == [True]
