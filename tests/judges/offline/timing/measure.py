"""Measures a command, a line at the prompt, or a key in the browser."""

import fcntl
import os
import pty
import re
import select
import struct
import subprocess
import termios
import time
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

SAMPLE_SECONDS = 0.01
# The browser is done with a key once it has used less than that share of a core for this long.
# It never uses none, since it watches its files.
IDLE_SHARE = 0.05
IDLE_SECONDS = 0.4
ENVIRONMENT = {**os.environ, "TERM": "xterm"}


@dataclass
class Cost:
    cpu: float = 0
    wall: float = 0
    # The peak, without mapped files.
    mib: float = 0
    # The longest wait for any output, with stderr on a terminal.
    silence: float = 0
    status: int = 0


def memory_mib(pid: int) -> float:
    with suppress(OSError):
        if found := re.search(r"RssAnon:\s*(\d+)", Path(f"/proc/{pid}/status").read_text()):
            return int(found[1]) / 1024
    return 0


def cpu_seconds(pid: int) -> float:
    # The ID of the clock, as clock_getcpuclockid computes it.
    return time.clock_gettime(~pid << 3 | 2)


def open_terminal() -> tuple[int, int]:
    ours, theirs = pty.openpty()
    fcntl.ioctl(ours, termios.TIOCSWINSZ, struct.pack("4H", 48, 160, 0, 0))
    return ours, theirs


def measure_command(words: list[str], cwd: Path, stdin: object = subprocess.DEVNULL) -> Cost:
    """The output is read from a pipe, and dropped."""
    terminal, stderr = open_terminal()
    # This pipe ends with the process. Not every build of Python has os.pidfd_open.
    ended, held = os.pipe()
    streams = {"stdin": stdin, "stdout": subprocess.PIPE, "stderr": stderr}
    began = heard = sampled = time.monotonic()
    process = subprocess.Popen(words, cwd=cwd, env=ENVIRONMENT, pass_fds=[held], **streams)
    os.close(held)
    watched = [ended, terminal, process.stdout.fileno()]
    cost = Cost()
    while True:
        ready = select.select(watched, [], [], SAMPLE_SECONDS)[0]
        now = time.monotonic()
        if ready:
            cost.silence = max(cost.silence, now - heard)
            heard = now
        if ended in ready:
            break
        for descriptor in ready:
            if not os.read(descriptor, 1 << 20):
                watched.remove(descriptor)
        if now - sampled >= SAMPLE_SECONDS:
            cost.mib = max(cost.mib, memory_mib(process.pid))
            sampled = now

    _, status, usage = os.wait4(process.pid, 0)
    cost.status = process.returncode = os.waitstatus_to_exitcode(status)
    cost.cpu = usage.ru_utime + usage.ru_stime
    cost.wall = now - began
    process.stdout.close()
    for descriptor in (ended, terminal, stderr):
        os.close(descriptor)
    return cost


def measure_prompt(words: list[str], cwd: Path, lines: list[str]) -> list[Cost]:
    """The cost of each line. The answer to a `pwd` after it shows when it is done."""
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.DEVNULL}
    costs = []
    with subprocess.Popen(words, cwd=cwd, text=True, **pipes) as shell:
        for line in ["", *lines]:
            cpu = cpu_seconds(shell.pid)
            began = time.monotonic()
            print(line, "pwd", sep="\n", file=shell.stdin, flush=True)
            if "/\n" not in shell.stdout:
                raise RuntimeError(f"the prompt ended at `{line}`")
            wall = time.monotonic() - began
            costs.append(Cost(cpu_seconds(shell.pid) - cpu, wall, memory_mib(shell.pid)))
    return costs[1:]


def wait_until_idle(pid: int, terminal: int) -> Cost:
    began = time.monotonic()
    first_cpu = cpu_seconds(pid)
    mib = 0
    while True:
        since = time.monotonic()
        cpu = cpu_seconds(pid)
        while time.monotonic() - since < IDLE_SECONDS:
            while select.select([terminal], [], [], 0)[0]:
                os.read(terminal, 1 << 20)
            time.sleep(SAMPLE_SECONDS)
            mib = max(mib, memory_mib(pid))
        if cpu_seconds(pid) - cpu < IDLE_SHARE * IDLE_SECONDS:
            return Cost(cpu_seconds(pid) - first_cpu, since - began, mib)


def measure_browser(words: list[str], cwd: Path, keys: list[str]) -> list[Cost]:
    """The cost of the start, and then of each key."""
    terminal, screen = open_terminal()
    streams = {"stdin": screen, "stdout": screen, "stderr": screen}
    browser = subprocess.Popen(["setsid", "--ctty", *words], cwd=cwd, env=ENVIRONMENT, **streams)
    try:
        costs = [wait_until_idle(browser.pid, terminal)]
        for key in keys:
            os.write(terminal, key.encode())
            costs.append(wait_until_idle(browser.pid, terminal))
            if browser.poll() is not None:
                raise RuntimeError(f"the browser ended at {key!r}")
        return costs
    finally:
        browser.kill()
        browser.wait()
        os.close(terminal)
        os.close(screen)
