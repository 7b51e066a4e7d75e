"""Compares the preview of a recorded script with what Kafka made of it."""

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from judges.live.preview.author import BROKERS
from judges.live.preview.recording import Outcome, read_outcomes
from judges.support import kraftlens

type Change = dict[str, Any]
# Its kind, and the details.
type Fault = tuple[str, str]

LEVELS = ["low", "medium", "high"]
ACL_KEYS = [
    "principal",
    "permissionType",
    "operation",
    "resourceType",
    "resourceName",
    "patternType",
    "host",
]
RISKS_OF_PLACEMENT = {"single-rack", "rack-tolerance-lost"}
MIN_ISR_RISK = "min-isr-above-replicas"
# If the brokers differ in these, the placement decides. Each has its key on a topic and on a broker.
CONFIGS_OF_RISKS = {
    MIN_ISR_RISK: ("min.insync.replicas", "min.insync.replicas"),
    "keyed-partitions-added": ("cleanup.policy", "log.cleanup.policy"),
}
DELETIONS = {"topic-removed", "topic-recreated"}
LASTING_HARMS = DELETIONS | {"retention-cut", "cleanup-changed"}
# Each password in a script contains one of these.
PASSWORDS = ["hunter2", "s3cret"]


def is_new_partition(change: Change) -> bool:
    return change["kind"] == "partition" and change["action"] in ("added", "recreated")


def is_new_topic(change: Change) -> bool:
    return change["kind"] == "topic" and change["action"] in ("added", "recreated")


def is_secret(name: str) -> bool:
    return name.startswith("scram:") or name.endswith(".password")


def name_of(change: Change) -> str:
    """Kafka chooses the ID of an ACL."""
    if change["kind"] == "acl":
        return "acl:" + " ".join(change[it] for it in ACL_KEYS)
    return change["object"]


def values_of(change: Change) -> dict[str, tuple[object, object]]:
    """Without the IDs that Kafka generates, and the directories that brokers choose."""
    fields = (it for it in change["fields"] if it["name"] not in ("id", "directories"))
    values = {it["name"]: (it.get("before"), it.get("after")) for it in fields}
    if "isr" in values:
        # Its order is a matter of timing, and no change for `diff`.
        values["isr"] = tuple(sorted(it or []) for it in values["isr"])
    return values


def risks_by_owner(changes: list[Change], keys: list[str]) -> dict[tuple[str, str], int]:
    """The highest level for each object and code. A new partition counts as its topic."""
    levels: dict[tuple[str, str], int] = {}
    for change in changes:
        owner = f"topic:{change['topic']}" if is_new_partition(change) else name_of(change)
        for risk in (it for key in keys for it in change.get(key, [])):
            if not (is_new_partition(change) and risk["code"] in RISKS_OF_PLACEMENT):
                level = LEVELS.index(risk["level"])
                levels[owner, risk["code"]] = max(level, levels.get((owner, risk["code"]), 0))
    return levels


def harms(changes: list[Change]) -> set[tuple[str, str]]:
    """Each with its topic, or with the default that causes it."""
    return {
        (change.get("topic") or change["object"], risk["code"])
        for change in changes
        for risk in change["risks"]
        if risk["code"] in LASTING_HARMS
    }


@dataclass
class Trial:
    binary: Path
    folder: Path
    # What has been checked, for the totals.
    checks: list[str] = field(default_factory=list)
    # The tools and options in a script that both Kafka and kraftlens have accepted.
    options: set[tuple[str, str]] = field(default_factory=set)

    @property
    def file(self) -> str:
        return "change.sh" if (self.folder / "change.sh").exists() else "change.json"

    @property
    def has_configs(self) -> bool:
        return (self.folder / "configs").exists()

    def diff(self, *args: str) -> tuple[int, dict[str, Any], str]:
        """Returns the status, the document if there is one, and standard error."""
        configs = ["--server-properties", "configs"] if self.has_configs else []
        command = ["diff", "before.checkpoint", *args, *configs, "-o", "json"]
        result = kraftlens.run(self.binary, *command, cwd=self.folder)
        if any(it in result.stdout + result.stderr for it in PASSWORDS):
            raise kraftlens.Crash(f"{command} prints a password in {self.folder}")
        return result.returncode, json.loads(result.stdout or "{}"), result.stderr.strip()

    def judge(self) -> Iterator[Fault]:
        outcomes = read_outcomes(self.folder)
        is_accepted = not any(it.is_refused for it in outcomes)
        status, preview, errors = self.diff("--preview", self.file)
        if not preview:
            self.checks.append("scripts that kraftlens does not read")
            if is_accepted:
                yield "a script that Kafka accepts is not read", errors
            return

        refusals = {it["line"]: it["reason"] for it in preview["preview"]["refusals"]}
        if refusals and status != 1:
            yield "a refusal does not give status 1", str(status)
        yield from self.judge_refusals(outcomes, refusals)
        if refusals or not is_accepted:
            return

        self.checks.append("scripts compared with the real diff")
        self.options = {(it.tool, option) for it in outcomes for option in it.options}
        real = self.diff("after.checkpoint")[1]["changes"]
        lasting = [it for it in preview["changes"] if "undoneLine" not in it]
        yield from self.judge_changes(real, lasting)
        yield from self.judge_risks(real, lasting)
        yield from self.judge_steps(preview["changes"])
        yield from self.judge_expect()

    def judge_refusals(self, outcomes: list[Outcome], ours: dict[int, str]) -> Iterator[Fault]:
        is_state_known = True
        for outcome in outcomes:
            # Kafka takes a reassignment as a whole.
            reason = ours.get(outcome.line) if outcome.line else next(iter(ours.values()), None)
            if reason and outcome.is_refused:
                self.checks.append("refusals that Kafka confirms")
            elif reason:
                yield "Kafka accepts what is called refused", f"line {outcome.line}: {reason}"
            elif outcome.is_refused:
                self.checks.append("refusals that are not foreseen")
                if outcome.mistake and is_state_known:
                    yield (
                        f"not reported: {outcome.mistake}",
                        f"line {outcome.line}: {outcome.refusal}",
                    )
                is_state_known = False

        # Under `set -e`, the lines after a refusal have not run.
        lines = [it.line for it in outcomes if it.line]
        for line in ours.keys() - lines:
            if lines and (line < lines[-1] or not outcomes[-1].is_refused):
                yield "a refusal names a line where no command starts", str(line)

    def judge_changes(self, real: list[Change], previewed: list[Change]) -> Iterator[Fault]:
        theirs = {name_of(it): it for it in real}
        ours = {name_of(it): it for it in previewed}
        for name, change in theirs.items():
            if name in ours:
                yield from self.judge_values(change, ours[name])
            elif not is_new_partition(change):
                yield f"a change is missing: {change['kind']}", f"{name} {change['action']}"

        for name, change in ours.items():
            # A preview must not tell whether a password is the same as before.
            if name not in theirs and not is_secret(name) and not is_new_partition(change):
                yield f"a change did not happen: {change['kind']}", f"{name} {change['action']}"

    def judge_values(self, real: Change, previewed: Change) -> Iterator[Fault]:
        name = name_of(real)
        if real["action"] != previewed["action"]:
            yield "another action", f"{name}: {previewed['action']}, but {real['action']} in Kafka"

        may_lack = set()
        if is_new_partition(real):
            may_lack = {"replicas", "isr", "leader"}
        elif real["kind"] == "topic" and real["action"] != "changed" and not self.has_configs:
            may_lack = {"partitions", "replicationFactor"}

        theirs = values_of(real)
        ours = values_of(previewed)
        for key in sorted(ours.keys() | theirs.keys() - may_lack):
            if ours.get(key) != theirs.get(key):
                details = f"{name} {key}: {ours.get(key)}, but {theirs.get(key)} in Kafka"
                yield f"another value: {real['kind']}", details

    def judge_risks(self, real: list[Change], previewed: list[Change]) -> Iterator[Fault]:
        for keys in (["risks"], ["risks", "possibleRisks"]):
            ours = risks_by_owner(previewed, keys)
            for (owner, code), level in risks_by_owner(real, keys).items():
                if ours.get((owner, code), -1) >= level:
                    continue
                # The preview must still have such a risk as a possible one.
                if keys == ["risks"] and self.is_by_chance(real, owner, code):
                    self.checks.append("risks that depend on the placement")
                else:
                    yield f"a risk is missing or lower: {code}", f"{owner} in {keys[-1]}"

    def is_by_chance(self, real: list[Change], owner: str, code: str) -> bool:
        """Whether Kafka has placed new partitions, and could have done so without this risk."""
        topic = owner.removeprefix("topic:")
        changes = (it for it in real if is_new_partition(it) and it["topic"] == topic)
        sizes = [len(values_of(it)["replicas"][1]) for it in changes]
        for change in real:
            if name_of(change) == owner and is_new_topic(change):
                sizes.append(values_of(change)["replicationFactor"][1])
        if code not in CONFIGS_OF_RISKS or not sizes or self.assigns_replicas(topic):
            return False

        topic_key, broker_key = CONFIGS_OF_RISKS[code]
        state = self.folder / "after.checkpoint"
        rows = json.loads(kraftlens.output(self.binary, "list", state, "configs", "-o", "json"))
        values = {(it["type"], it["resource"], it["name"]): it["value"] for it in rows["rows"]}
        if ("TOPIC", topic, topic_key) in values:
            return False

        def is_risky(broker: int) -> bool:
            default = values.get(("BROKER", "", broker_key))
            value = values.get(("BROKER", str(broker), broker_key), default)
            if value is None:
                return False
            return int(value) >= sizes[0] if code == MIN_ISR_RISK else "compact" in value

        return sizes[0] <= sum(not is_risky(it) for it in BROKERS) < len(BROKERS)

    def assigns_replicas(self, topic: str) -> bool:
        commands = (self.folder / self.file).read_text().replace("\\\n", " ").splitlines()
        names_topic = re.compile(rf"--topic[ =]+['\"]?{re.escape(topic)}(['\"\s]|$)").search
        return any("--replica-assignment" in it and names_topic(it) for it in commands)

    def judge_steps(self, previewed: list[Change]) -> Iterator[Fault]:
        """Some harms count even if a later line undoes them."""
        ours = harms(previewed)
        deleted = {topic for topic, code in ours if code in DELETIONS}
        for state in sorted(self.folder.glob("line-*.checkpoint")):
            for owner, code in harms(self.diff(state.name)[1]["changes"]):
                self.checks.append("harms in the state after a line")
                if (owner, code) not in ours and owner not in deleted:
                    yield f"an undone harm is missing: {code}", f"{owner} in {state.name}"

    def judge_expect(self) -> Iterator[Fault]:
        status, report, errors = self.diff("after.checkpoint", "--expect", self.file)
        deviations = report.get("deviations", [])
        others = [
            it for it in deviations if it["deviation"] != "unknown" or not is_secret(it["object"])
        ]
        if others or status != (2 if deviations else 0):
            yield "--expect does not pass", f"status {status}: {others} {errors}"


# An option is accepted if one of these lines is read with it, and with one of the values.
PROBES = {
    "kafka-topics": ["--list", "--create --topic t", "--alter --topic t", "--delete"],
    "kafka-configs": [
        "--describe --entity-type topics",
        "--alter --topic t",
        "--alter --topic t --add-config retention.ms=1",
        "--alter --add-config producer_byte_rate=1",
    ],
    "kafka-acls": [
        "--list",
        "--add --allow-principal User:a",
        "--add --allow-principal User:a --topic t --producer",
    ],
}


def is_option_accepted(binary: Path, state: Path, tool: str, option: str, scratch: Path) -> bool:
    for probe in PROBES[tool]:
        for value in ("", "1", "retention.ms=1"):
            # A file without a change is refused for that reason.
            scratch.write_text(
                f"{tool} {probe} {option} {value}\nkafka-topics --create --topic u\n"
            )
            if kraftlens.run(binary, "diff", state, "--preview", scratch, "-o", "json").stdout:
                return True
    return False
