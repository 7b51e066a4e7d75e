"""Writes what the jars of each Kafka release define into src/kafka/configs/configs.json.

tests/judge config_definitions   takes no arguments; `git diff` then shows what has changed

For each broker and topic config, it writes the type, the releases that have it, its default in each
of them, and how and since when it can be set without a restart. It keeps what the jars do not say:
`accepts`, `broker_synonyms`, `per-listener`, drafts, and the configs of other resources.
"""

import json
import subprocess
import sys
from collections import defaultdict

from judges.support import kafka
from judges.support.project import PROJECT, TESTS

RELEASES = "3.3.2 3.4.1 3.5.2 3.6.2 3.7.2 3.8.1 3.9.2 4.0.2 4.1.1 4.2.1 4.3.1 4.4.0".split()
TABLE = PROJECT / "src/kafka/configs/configs.json"
PRINTER = TESTS / "oracle/java/ConfigDefinitions.java"
COLUMNS = (
    "scope name type validator dynamic dynamic_since accepts default earlier_defaults required "
    "first last broker_synonyms"
).split()
# AbstractConfig has read these in every release, before any broker listed them.
ALWAYS_READ = {"config.providers"}


def read_definitions():
    """Returns {(scope, name): {release: definition}}, with the oldest release first."""
    definitions = defaultdict(dict)
    for release in RELEASES:
        command = [kafka.RUN, "java", release, PRINTER]
        output = subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout
        for definition in map(json.loads, output.splitlines()):
            definitions[definition["scope"], definition["name"]][release] = definition
    return definitions


def without_brackets(default):
    """Some strings have become lists, which Kafka prints in brackets."""
    return default and default.removeprefix("[").removesuffix("]")


def updated_row(old_row, by_release):
    releases = list(by_release)
    newest = by_release[releases[-1]]
    start = RELEASES.index(releases[0])
    if releases != RELEASES[start : start + len(releases)]:
        sys.exit(f"{newest['name']} was removed and came back, which the table cannot express")

    row = {key: old_row[key] for key in ("accepts", "broker_synonyms") if key in old_row}
    row |= {key: newest[key] for key in ("scope", "name", "type", "validator", "default")}
    row |= {"first": releases[0], "last": releases[-1]}
    if newest["name"] in ALWAYS_READ:
        row["first"] = RELEASES[0]
    if newest["required"]:
        row["required"] = True

    # Each earlier default stands under the last release that has it.
    for release, successor in zip(releases, releases[1:]):
        default = by_release[release]["default"]
        if without_brackets(default) != without_brackets(by_release[successor]["default"]):
            row.setdefault("earlier_defaults", {})[release] = default

    if newest["dynamic"]:
        modes = {definition["dynamic"] for definition in by_release.values()} - {None}
        if len(modes) > 1:
            sys.exit(
                f"{newest['name']} has changed its update mode, which the table cannot express"
            )
        is_per_listener = old_row.get("dynamic") == "per-listener"
        row["dynamic"] = "per-listener" if is_per_listener else newest["dynamic"]
        since = next(release for release in releases if by_release[release]["dynamic"])
        if since != releases[0]:
            row["dynamic_since"] = since
    return {key: row[key] for key in COLUMNS if key in row}


def main():
    if len(sys.argv) > 1:
        sys.exit(__doc__)

    rows = {(row["scope"], row["name"]): row for row in json.loads(TABLE.read_text())}
    for key, by_release in read_definitions().items():
        rows[key] = updated_row(rows.get(key, {}), by_release)

    lines = [json.dumps(rows[key]) for key in sorted(rows)]
    TABLE.write_text("[\n" + ",\n".join(lines) + "\n]\n")


if __name__ == "__main__":
    main()
