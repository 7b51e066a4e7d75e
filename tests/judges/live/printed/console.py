"""An operator's shell: BusyBox without a locale, with the scripts of one Kafka release."""

import re
import shlex
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path

from judges.support import kafka, kraftlens
from judges.support.jvms import TOOL_CLASSES, ToolRun
from judges.support.nodes import wait_until

NEWEST_RELEASE = "4.4.0"
SCRIPTS = TOOL_CLASSES | {
    "kafka-server-start": kafka.MAIN_CLASSES["server"],
    "kafka-storage": kafka.MAIN_CLASSES["storage"],
    "kafka-transactions": "org.apache.kafka.tools.TransactionsCommand",
}
SCRIPTS_BEFORE_4 = SCRIPTS | {
    "kafka-acls": "kafka.admin.AclCommand",
    "kafka-configs": "kafka.admin.ConfigCommand",
}
COMMAND = re.compile(r"^\s*((?:env \S+ )?kafka-[a-z-]+\.sh .*)")
NAMES_A_RELEASE = re.compile(r"needs the kafka-configs\.sh of Kafka \d\.\d or later")


class NotPrinted(Exception):
    """kraftlens does not print the command that the story has led up to."""


@dataclass
class Step:
    command: str
    # The line above the command.
    text: str


def find_steps(page: str) -> list[Step]:
    lines = page.splitlines()
    matches = ((COMMAND.match(line), text) for text, line in zip(lines, lines[1:]))
    return [Step(match[1], text) for match, text in matches if match]


def write_scripts(release: str) -> Path:
    """Returns a directory that stands in for Kafka's `bin`."""
    directory = Path(f"work/bin-{release}").absolute()
    directory.mkdir(exist_ok=True)
    for name, main_class in (SCRIPTS if release >= "4" else SCRIPTS_BEFORE_4).items():
        java = shlex.join([str(kafka.RUN), "java", release, "-Xmx400m", main_class])
        script = directory / f"{name}.sh"
        script.write_text(f'#!/bin/sh\nexec {java} "$@"\n')
        script.chmod(0o755)
    return directory


class Console:
    def __init__(self, binary: Path, release: str) -> None:
        self.binary = binary
        self.release = release
        self.scripts = {it: write_scripts(it) for it in {release, NEWEST_RELEASE}}
        self.fault_count = 0

    def page(self, args: str) -> str:
        result = kraftlens.run(self.binary, *shlex.split(args))
        page = result.stdout + result.stderr
        Path("last-page.txt").write_text(page)
        return page

    def find(self, args: str, pattern: str) -> Step:
        """The first command that matches, as soon as kraftlens prints one."""

        def search() -> Step | None:
            steps = find_steps(self.page(args))
            return next((it for it in steps if re.search(pattern, it.command)), None)

        if step := wait_until(search, 30, interval=1):
            return step
        raise NotPrinted(f"`kraftlens {args}` has no command like {pattern}:\n{self.page(args)}")

    def environment(self, release: str) -> dict[str, str]:
        java = Path(shutil.which("java") or "java").parent
        return {"PATH": f"{self.scripts[release]}:{java}:/usr/bin:/bin"}

    def paste(self, line: str, release: str, cwd: str = ".") -> str:
        """Runs a line with the tools of that release, and returns its output."""
        result = subprocess.run(
            ["busybox", "sh", "-c", line],
            cwd=cwd,
            env=self.environment(release),
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            errors="replace",
        )
        output = re.sub(r"(?m)^SLF4J.*\n", "", result.stdout)
        self.check(
            f"{release}: {line}", ToolRun(line, result.returncode, output).is_accepted, output
        )
        return output

    def follow(self, args: str, pattern: str, cwd: str = ".", **placeholders: str) -> str:
        """Runs a printed command with the cluster's own tools, unless its step names others."""
        step = self.find(args, pattern)
        line = step.command
        for name, value in placeholders.items():
            line = re.sub(rf"\b{name}\b", value, line)
        release = NEWEST_RELEASE if NAMES_A_RELEASE.search(step.text) else self.release
        return self.paste(line, release, cwd)

    def expect(self, args: str, pattern: str, is_there: bool = True) -> None:
        """Checks that the last command has had its effect."""
        holds = wait_until(lambda: bool(re.search(pattern, self.page(args))) == is_there, 90, 0.5)
        claim = f"  then `{args}` has {'' if is_there else 'no '}{pattern}"
        self.check(claim, holds, self.page(args))

    def check(self, claim: str, holds: bool, seen: str) -> None:
        print("ok   " if holds else "FAULT", claim, flush=True)
        if not holds:
            print(seen[:2000], flush=True)
            self.fault_count += 1
