"""The law `revert`: the script of `diff before after -o commands` does no harm, and is honest.

It runs in bash, and Kafka's own tools get its commands. Kafka accepts each of them. Without
DELETE=yes, no topic, user or message is lost, no retention falls, and `diff` finds no high risk in
what was done. No run changes a replica.
In the end all configs, ACLs and quotas are as before. If anything else differs, the script names
it in its last lines and exits with 1. One more run changes nothing, and ends the same way.
"""

import json
import re

from judges.live.changes.cluster import BROKERS
from judges.support import kraftlens

REPORT_HEADING = "The cluster is not fully restored."
# Kafka's answers to deleting a quota or a credential twice. The script must take them for success.
ALREADY_GONE = re.compile(r"Invalid config\(s\): |credential that does not exist")
# What no command can restore, or none that moves no data.
MAY_BE_LEFT_OVER = re.compile("topic |partition |scram |broker num.io.threads ")


def settings(facts):
    """What an administrator has set. A script would call each key by its second word."""
    found = dict(facts["security"])
    for broker, key, value in facts["brokerConfigs"]:
        found[f"broker {key} {broker}"] = value
    for name, partitions in facts["topics"].items():
        found[f"topic {name} ID"] = partitions[0]["topicId"]
        for number, partition in enumerate(partitions):
            found[f"partition {name} {number}"] = partition["replicas"]
        for key, config in facts["configs"]["4"][f"topic:{name}"].items():
            if config["source"] == "topic":
                found[f"config {key} of {name}"] = config["value"]
    return found


def differing_keys(old, new):
    return sorted(key for key in old | new if old.get(key) != new.get(key))


def is_kept(name, old, new):
    """Whether a topic of the old facts is still the same topic."""
    topic_id = old["topics"][name][0]["topicId"]
    return name in new["topics"] and new["topics"][name][0]["topicId"] == topic_id


def keeps_less(key, old, new):
    if key == "cleanup.policy":
        return not set(new.split(",")) <= set(old.split(","))
    # A negative retention is unlimited.
    return int(new) >= 0 and not 0 <= int(old) <= int(new)


def losses(old, new):
    for key in old["security"].keys() - new["security"].keys():
        if key.startswith("scram "):
            yield "a user is deleted without DELETE=yes", key

    for name, partitions in old["topics"].items():
        if not is_kept(name, old, new):
            yield "a topic is deleted without DELETE=yes", name
            continue

        for number in range(len(partitions)):
            was = old["offsets"][f"{name}-{number}"]
            now = new["offsets"][f"{name}-{number}"]
            if now[0] > was[0] or now[1] < was[1]:
                yield "messages are lost without DELETE=yes", f"{name}-{number}: {was} -> {now}"

        for broker in map(str, BROKERS):
            was = old["configs"][broker][f"topic:{name}"]
            now = new["configs"][broker][f"topic:{name}"]
            for key in (
                "retention.ms",
                "retention.bytes",
                "cleanup.policy",
                "min.compaction.lag.ms",
            ):
                if keeps_less(key, was[key]["value"], now[key]["value"]):
                    change = f"{name}: {key} {was[key]['value']} -> {now[key]['value']}"
                    yield "retention falls without DELETE=yes", change


def high_risks(binary, folder):
    question = ["diff", "after", "guarded", "--only", "settings", "--fail-on", "high"]
    result = kraftlens.run(binary, *question, cwd=folder)
    if result.returncode != 0:
        yield "a high risk is taken without DELETE=yes", result.stdout + result.stderr


def moves(old, new):
    for name, partitions in old["topics"].items():
        if is_kept(name, old, new) and new["topics"][name] != partitions:
            yield "partitions change", f"{name}: {partitions} -> {new['topics'][name]}"


def refusals(runs, when=""):
    for run in runs:
        if not run.is_accepted:
            tool = " ".join(run.command.split()[:2])
            yield f"Kafka refuses {tool}{when}", f"{run.command}: {run.reason}"


def final_report(output):
    return output.partition(REPORT_HEADING)[2]


def write_script(binary, folder, name, state):
    result = kraftlens.run(binary, "diff", "before", state, "-o", "commands", cwd=folder)
    if result.returncode == 2:
        raise RuntimeError(f"{folder}: {result.stderr}")
    (folder / name).write_text(result.stdout)
    return folder / name


def judge_result(binary, folder, before, reverted, status, output):
    left = differing_keys(settings(before), settings(reverted))
    question = ["diff", "before", "reverted", "--only", "settings", "-o", "json"]
    changes = json.loads(kraftlens.run(binary, *question, cwd=folder).stdout)["changes"]
    if left and not changes:
        yield "diff misses a difference", f"kraftlens {' '.join(question)}: {left}"

    if unrestored := [key for key in left if not MAY_BE_LEFT_OVER.match(key)]:
        yield "a setting is not restored", str(unrestored)
    if names := before["topics"].keys() ^ reverted["topics"].keys():
        yield "a topic is not created or deleted", str(sorted(names))
    if unnamed := [key for key in left if key.split()[1] not in final_report(output)]:
        yield "a difference remains that the script does not name", str(unnamed)

    # A leader is no setting, but the script must name it too.
    is_restored = not changes and before["topics"] == reverted["topics"]
    if not is_restored and status != 1:
        yield "differences remain, but the status is not 1", str([it["object"] for it in changes])
    if is_restored and status != 0:
        yield "all is restored, but the status is not 0", final_report(output)


def judge_repetition(cluster, script, reverted, status, output):
    repeated_status, repeated_output, runs = cluster.run_script(script, may_delete=True)
    yield from refusals([run for run in runs if not ALREADY_GONE.search(run.output)], " twice")
    if repeated_status != status or final_report(repeated_output) != final_report(output):
        yield "a second run ends differently", final_report(repeated_output)
    if changed := differing_keys(settings(reverted), settings(cluster.facts())):
        yield "a second run changes something", str(changed)


def judge(binary, folder, seed, cluster, before, after):
    """Yields the faults as (kind, details).

    The seed picks one of three ways: DELETE=yes at once; first without it, and then with a new
    script; or first without it, and then with the same script.
    """
    way = seed % 3
    script = write_script(binary, folder, "revert.sh", "after")
    done = set()
    if way > 0:
        status, output, runs = cluster.run_script(script, may_delete=False)
        done = {run.command for run in runs if run.is_accepted}
        yield from refusals(runs)
        yield from losses(after, cluster.save(folder / "guarded"))
        yield from high_risks(binary, folder)
        if "not run" in output and status != 1:
            yield "commands are skipped, but the status is not 1", f"status {status}"
    if way == 1:
        script = write_script(binary, folder, "revert-rest.sh", "guarded")

    status, output, runs = cluster.run_script(script, may_delete=True)
    for run in runs:
        if not (way == 2 and run.command in done and ALREADY_GONE.search(run.output)):
            yield from refusals([run])
    if "failed: " in final_report(output):
        yield "the script reports a failure", final_report(output)

    reverted = cluster.save(folder / "reverted")
    yield from moves(after, reverted)
    yield from judge_result(binary, folder, before, reverted, status, output)
    yield from judge_repetition(cluster, script, reverted, status, output)
