"""Writes commands as people do in a script or a ticket."""

import random
import re
import shlex
from dataclasses import dataclass

from judges.live.preview.author import Command

SERVERS = ["localhost:9104", "$BOOTSTRAP", '"$BOOTSTRAP"', '"${BOOTSTRAP}"']
HEADS = ["", "", "#!/bin/bash\n"]
HEADS_THAT_STOP = ["#!/usr/bin/env bash\nset -e\n", "set -euo pipefail\n"]
COMMENTS = [
    "# Don't run this on Fridays; ask ops & wait",
    "",
    "  # kafka-topics --delete --topic orders",
]


@dataclass
class Script:
    text: str
    # The number of the first line of each command.
    lines: list[int]


def quote(dice: random.Random, word: str) -> str:
    styles = [
        shlex.quote(word),
        shlex.quote(word),
        shlex.quote(word),
        f"'{word}'",
        '"' + re.sub(r'([$"\\`])', r"\\\1", word) + '"',
        re.sub(r"([^\w.,:=+-])", r"\\\1", word),
    ]
    return dice.choice(styles)


def spell(dice: random.Random, name: str, value: str | None) -> str:
    if value is None:
        return name
    return name + ("=" if dice.random() < 0.1 else " ") + quote(dice, value)


def write_command(
    dice: random.Random, command: Command, connection: list[str], program: str
) -> str:
    parts = [" ".join(spell(dice, *it) for it in group) for group in command.groups]
    parts = connection + parts
    if dice.random() < 0.5:
        dice.shuffle(parts)

    separators = dice.choice([[" "], [" "], [" ", " \\\n    "], [" ", "  ", "\t"]])
    text = program.format(command.tool) + "".join(dice.choice(separators) + it for it in parts)
    return text + dice.choice(["", "", "", "  # approved; see the ticket"])


def write_script(
    dice: random.Random, commands: list[Command], uses_controller: bool, may_stop: bool
) -> Script:
    """Only with `may_stop` can the first refusal end the script."""
    if uses_controller:
        connection = ["--bootstrap-controller localhost:9301"]
    else:
        connection = [f"--bootstrap-server {dice.choice(SERVERS)}"]
    if dice.random() < 0.2:
        connection.append("--command-config admin.properties")

    text = dice.choice(HEADS + HEADS_THAT_STOP if may_stop else HEADS)
    if "BOOTSTRAP" in connection[0] and dice.random() < 0.5:
        text += dice.choice(["", "export "]) + "BOOTSTRAP=localhost:9104\n"

    prompt = "$ " if not text and dice.random() < 0.3 else ""
    program = prompt + dice.choice(
        ["{}.sh", "{}.sh", "{}", "bin/{}.sh", "./bin/{}.sh", "/srv/bin/{}"]
    )
    lines = []
    for command in commands:
        if dice.random() < 0.2:
            text += dice.choice(COMMENTS) + "\n"
        lines.append(text.count("\n") + 1)
        text += write_command(dice, command, connection, program) + "\n"
    return Script(text, lines)
