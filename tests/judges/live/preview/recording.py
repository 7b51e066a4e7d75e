"""Runs random scripts on a real cluster, and saves what Kafka made of each."""

import itertools
import json
import re
import shlex
import shutil
import time
from dataclasses import asdict, dataclass
from enum import Enum, auto
from pathlib import Path

from judges.live.changes.cluster import BROKERS, LIVE, Cluster
from judges.live.preview.author import Author, Command
from judges.live.preview.script import write_script
from judges.support.jvms import TOOL_CLASSES, ToolRun
from judges.support.nodes import wait_for

SEEDS_PER_CLUSTER = 50
TOOLS = ["kafka-topics", "kafka-configs", "kafka-acls"]
CLASSES_IN_3 = {
    "kafka-acls": "kafka.admin.AclCommand",
    "kafka-configs": "kafka.admin.ConfigCommand",
}
METADATA = LIVE / "node-1/data/__cluster_metadata-0"
# Where the header of a snapshot has the time of its last record.
SNAPSHOT_TIME = slice(73, 81)


class Theme(Enum):
    """What a script has beside random changes."""

    # The next few of the options in the tools' help, so that each gets its turn.
    OPTIONS = auto()
    UNDO = auto()
    DOUBTFUL = auto()
    MISTAKES = auto()
    # It connects to the controller.
    CONTROLLER = auto()
    REASSIGNMENT = auto()


COMMON_THEMES = [Theme.OPTIONS, Theme.UNDO, Theme.DOUBTFUL] * 2 + [
    Theme.OPTIONS,
    Theme.MISTAKES,
    Theme.REASSIGNMENT,
]
THEMES = [*COMMON_THEMES, Theme.OPTIONS, *COMMON_THEMES, Theme.CONTROLLER]


@dataclass
class Outcome:
    """What Kafka made of one command. The `line` of a reassignment is None."""

    line: int | None
    tool: str
    options: list[str]
    mistake: str | None
    # It is empty if the tool's message was lost, as that of a tool in Scala can be.
    refusal: str | None

    @property
    def is_refused(self) -> bool:
        return self.refusal is not None


def read_outcomes(folder: Path) -> list[Outcome]:
    return [Outcome(**it) for it in json.loads((folder / "kafka.json").read_text())]


def option_names(words: list[str]) -> list[str]:
    return sorted({it.split("=")[0] for it in words if it.startswith("--")})


def refusal(run: ToolRun) -> str | None:
    return None if run.is_accepted else run.reason


def save_state(file: Path) -> None:
    """Copies a snapshot of the controller that has every change so far."""
    now = time.time() * 1000

    def current_snapshot() -> bytes | None:
        newest = max(METADATA.glob("*.checkpoint"), default=None)
        data = newest.read_bytes() if newest else b""
        return data if int.from_bytes(data[SNAPSHOT_TIME]) > now else None

    file.write_bytes(wait_for("a snapshot", current_snapshot, 0.1))


class Recorder(Cluster):
    """A cluster with the tools of its own release, whose controller keeps writing snapshots."""

    def __init__(self, release: str, seed: int) -> None:
        settings = {1: "metadata.log.max.record.bytes.between.snapshots=100"}
        if seed // SEEDS_PER_CLUSTER % 2:
            settings |= {4: "broker.rack=a", 5: "broker.rack=a", 6: "broker.rack=b"}
        super().__init__(release, seed, release, settings)
        self.classes = TOOL_CLASSES | CLASSES_IN_3 if release < "4" else TOOL_CLASSES
        self.author = Author(has_4_tools=release >= "4")
        self.states_to_save: list[Path] = []
        self.install_tools()

        self.release = release
        self.options = self.list_options()
        pairs = [(tool, it) for tool, names in self.options.items() for it in names]
        # A seed takes about one option, so each cluster continues where the last has stopped.
        self.option_cycle = itertools.islice(itertools.cycle(pairs), seed, None)
        barrier = self.call(["kafka-topics", "--describe", "--topic", "barrier"])
        self.author.barrier_id = barrier.output.split("TopicId: ")[1].split()[0]

    def install_tools(self) -> None:
        """Adds the other names by which scripts call the tools."""
        tools = LIVE / "work/bin"
        for name in TOOLS:
            (tools / name).symlink_to(f"{name}.sh")
        # With this, bash runs a line that was copied with its prompt.
        (tools / "$").write_text('#!/bin/bash\nexec "$@"\n')
        (tools / "$").chmod(0o755)
        (LIVE / "admin.properties").write_text("client.id=admin\n")
        if not Path("bin").is_symlink():
            Path("bin").symlink_to(tools)

    def call(self, words: list[str]) -> ToolRun:
        tool = words[0].removesuffix(".sh")
        # A person would answer the tool's question with yes.
        confirmation = ["--force"] if "--remove" in words else []
        status, output = self.tools.call(self.classes[tool], words[1:] + confirmation)
        return ToolRun(shlex.join([tool, *words[1:]]), status, output)

    def run_line(self, line: str) -> ToolRun:
        run = self.call(shlex.split(line))
        if self.states_to_save:
            save_state(self.states_to_save.pop(0))
        return run

    def list_options(self) -> dict[str, list[str]]:
        """The options in the help of each tool."""
        helps = {tool: self.call([tool, "--help"]).output for tool in TOOLS}
        return {tool: re.findall(r"(?m)^--[a-z][a-z-]*", text) for tool, text in helps.items()}

    def restock(self) -> None:
        """Tells the author which topics exist, and creates some if few are left."""
        author = self.author
        # The next doubtful creation would be refused for its name alone.
        if "invoices" in self.settle():
            self.call(["kafka-topics", "--delete", "--topic", "invoices"])
        while True:
            topics = self.settle()
            author.topics = {name: (len(it), len(it[0]["replicas"])) for name, it in topics.items()}
            if len(topics) >= 4:
                return
            command = author.create()
            words = [word for group in command.groups for it in group for word in it if word]
            self.call([command.tool, *words])

    def invent(self, theme: Theme) -> list[Command]:
        author = self.author
        if theme is Theme.CONTROLLER:
            choices = [author.configure_topic, author.quota]
            # The older kafka-configs waits in vain for a broker, and kafka-acls lacks the option.
            if author.has_4_tools:
                choices += [author.configure_broker, author.grant, author.revoke]
            return [author.dice.choice(choices)() for _ in range(3)]

        commands = [author.change() for _ in range(author.dice.randint(1, 2))]
        match theme:
            case Theme.OPTIONS:
                found = (author.with_option(*next(self.option_cycle)) for _ in range(3))
                commands += [it for it in found if it]
            case Theme.UNDO:
                commands += author.change_and_undo()
            case Theme.DOUBTFUL:
                commands.append(author.doubtful())
            case Theme.MISTAKES:
                commands += [author.mistake(), author.mistake()]
                commands += [author.doubtful() for _ in range(4)]
        return commands + [author.change() for _ in range(author.dice.randint(0, 2))]

    def play_script(self, theme: Theme, folder: Path) -> list[Outcome]:
        commands = self.invent(theme)
        script = write_script(
            self.author.dice,
            commands,
            uses_controller=theme is Theme.CONTROLLER,
            may_stop=theme is not Theme.MISTAKES,
        )
        (folder / "change.sh").write_text(script.text)
        if theme is Theme.UNDO:
            self.states_to_save = [folder / f"line-{it}.checkpoint" for it in script.lines]
        _, output, runs = self.run_script(folder / "change.sh", may_delete=False)
        self.states_to_save = []

        # After `set -e`, the first refusal ends the script.
        if not runs or len(runs) < len(commands) and runs[-1].status == 0:
            raise RuntimeError(f"bash did not run all of {folder}: {output}")
        return [
            Outcome(line, it.tool, option_names(shlex.split(run.command)), it.mistake, refusal(run))
            for line, it, run in zip(script.lines, commands, runs)
        ]

    def play_reassignment(self, folder: Path) -> list[Outcome]:
        plan, mistake = self.author.reassignment()
        file = (folder / "change.json").resolve()
        file.write_text(json.dumps(plan, indent=self.author.dice.choice([None, 2])))
        tool = "kafka-reassign-partitions"
        run = self.call([tool, "--execute", "--reassignment-json-file", str(file)])
        return [Outcome(None, tool, [], mistake, refusal(run))]

    def play(self, seed: int, folder: Path) -> None:
        folder.mkdir()
        self.author.dice.seed(f"{self.release} {seed}")
        self.restock()
        if self.author.chance(0.5):
            (folder / "configs").mkdir()
            for node in (1, *BROKERS):
                copy = folder / f"configs/node-{node}.properties"
                shutil.copy(LIVE / f"node-{node}/server.properties", copy)

        save_state(folder / "before.checkpoint")
        theme = THEMES[seed % len(THEMES)]
        if theme is Theme.REASSIGNMENT:
            outcomes = self.play_reassignment(folder)
        else:
            outcomes = self.play_script(theme, folder)
        self.settle()
        save_state(folder / "after.checkpoint")
        (folder / "kafka.json").write_text(json.dumps([asdict(it) for it in outcomes], indent=1))
