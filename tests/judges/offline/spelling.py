"""kraftlens must answer by the value that a broker or topic runs with, however it is written.

tests/judge spelling KRAFTLENS SEEDS    prints each broken law with its seed, and the counts
  --keep FOLDER  keeps the inputs there, and prints the commands that show each fault

A seed draws effective values for a small cluster, with dedicated controllers or combined nodes. It
writes them in any unit and any layer (file or reported static config, cluster default, broker
override, topic override). The truth is `Cluster.value`.

without  `withoutIt` names each value that takes over once that config is deleted, and none that no
         broker would then run with.
drift    `audit` names one of the settings below exactly if brokers are known to run with different
         values, and does so as static-config-drift, never as config-mismatch. `config-differences`
         agrees, with the effective values and the brokers that have the rarer ones. Addresses,
         racks, paths, throttles, and a broker's dynamic thread count or log.roll.ms are no drift.
topics   `list topics` has each of COLUMNS, also in --where. If the brokers of a topic's replicas
         disagree, it is the least safe of their values, and `configsDiffer` names the key. It is
         null if a broker whose value is unknown could make it less safe.
doubt    With some or all of the brokers' files taken away, a condition on one of COLUMNS exits with
         0 only if it lists the same rows as with all files, and otherwise with 1 and a doubt. It
         does exit with 0 if every value that it reads is known.
diff     `--fail-on high` depends only on the topics' effective values before and after, and not on
         units, layers, node IDs or roles, also with --by-name. A new topic whose min ISR equals
         its two or three replicas is high, whether it sets that or inherits it.

The laws read JSON and exit statuses. In a text field, they look only for the values themselves.
A refusal to answer breaks the law that asked. The status is 1 if one is broken.
"""

import argparse
import collections
import copy
import json
import math
import operator
import random
import re
import shlex
import sys
import tempfile
from functools import partial
from pathlib import Path

from judges.offline.settings.cluster import (
    BROKER,
    COLUMNS,
    COMBINED,
    DAY,
    DEDICATED,
    HOUR,
    MIN_ISR,
    POLICY,
    RETENTION,
    SETTING_OF,
    SETTINGS,
    TOPIC,
    TUNING,
    UNLIMITED,
    Cluster,
    dynamic_name,
    least_safe,
    parse,
)
from judges.offline.settings.spellings import (
    draw_cluster,
    set_on_brokers,
    set_on_topic,
    set_statically,
    with_values,
)
from judges.support.kraftlens import find, run
from judges.support.parallel import map_seeds
from judges.support.seeds import parse_seeds

DRIFT = "static-config-drift"
# No unknown broker can make one of these less safe.
LEAST_SAFE = dict.fromkeys(COLUMNS, 0) | {POLICY: "compact,delete", MIN_ISR: 1}


class NoAnswer(Exception):
    pass


class Kraftlens:
    def __init__(self, binary):
        self.binary = binary
        self.last_command = None

    def run(self, *arguments, statuses=(0, 1)):
        self.last_command = shlex.join(map(str, [self.binary, *arguments]))
        result = run(self.binary, *arguments, timeout=60)
        if result.returncode not in statuses:
            reason = " ".join(result.stderr.split())[:80]
            raise NoAnswer(f"status {result.returncode}: {reason}")
        return result

    def rows(self, *arguments, status=0):
        result = self.run("list", *arguments, "-o", "json", statuses=[status])
        return json.loads(result.stdout)["rows"]


def values_in(text, key):
    words = re.findall(r"-?\d+|[a-z]+(?:, ?(?:compact|delete))?", str(text))
    return {parse(word) for word in words} & set(SETTINGS[key].values)


def keys_named(audit, code):
    """The keys that the warnings with this code are about, with one name for all synonyms."""
    problems = [it for cluster in audit["clusters"] for it in cluster["problems"]]
    problems += [symptom for it in problems for symptom in it.get("symptoms", [])]
    alarms = [it for it in problems if it["code"] == code and it["severity"] != "info"]
    names = [subject["key"] for it in alarms for subject in it["subjects"]["objects"]]
    return {SETTING_OF.get(name, name) for name in names}


def replica_values(cluster, key, topic):
    return {cluster.value(key, id, topic) for id in cluster.topics[topic]}


# The laws. Each yields what is wrong with the last answer.


def without(rng, kraftlens, folder):
    cluster = draw_cluster(rng)
    rows = kraftlens.rows(cluster.save(folder), "configs")
    answers = {(row["resource"], row["name"]): row["withoutIt"] for row in rows}
    for (type, resource), configs in cluster.dynamic.items():
        for name in sorted(configs.keys() & SETTING_OF.keys()):
            after = copy.deepcopy(cluster)
            del after.dynamic[type, resource][name]
            key, brokers = SETTING_OF[name], cluster.brokers
            if type == TOPIC:
                reached = cluster.topics[resource]
            elif resource:
                reached = brokers = [int(resource)]
            else:
                reached = [id for id in brokers if name not in after.dynamic[BROKER, str(id)]]

            needed = {after.value(key, id) for id in reached} - {None}
            allowed = {after.value(key, id) for id in brokers}
            answer = answers[resource, name]
            if needed and not needed <= values_in(answer, key) <= allowed:
                yield f"{name} of {resource or 'the cluster'}: {answer!r}, not {sorted(needed)}"


def drift(rng, kraftlens, folder):
    cluster = draw_cluster(rng)
    cluster.save(folder)
    values = {key: {id: cluster.value(key, id) for id in cluster.brokers} for key in SETTINGS}
    differing = {key for key in SETTINGS if len(set(values[key].values()) - {None}) > 1}
    untuned = {
        value
        for id, value in values[TUNING].items()
        if dynamic_name(TUNING) not in cluster.dynamic[BROKER, str(id)]
    }
    drifting = differing if len(untuned - {None}) > 1 else differing - {TUNING}

    audit = json.loads(kraftlens.run("audit", folder, "-o", "json").stdout)
    named, mismatched = keys_named(audit, DRIFT), keys_named(audit, "config-mismatch")
    for key in sorted(mismatched):
        yield f"{key} is reported as config-mismatch"
    for key in sorted(drifting - named - mismatched):
        yield f"audit misses {key}: {values[key]}"
    for key in sorted(named - drifting):
        yield f"audit invents drift in {key}"
    # Without every broker's static configs, a gate may also say that it cannot tell.
    if named == drifting and (drifting or not cluster.unknown):
        status = kraftlens.run("audit", folder, "--only", DRIFT).returncode
        if status != bool(drifting):
            yield f"the gate for drift exits with {status}"

    rows = kraftlens.rows(folder, "config-differences")
    for key, by_broker in values.items():
        found = [row for row in rows if SETTING_OF.get(row["name"]) == key and row["differs"]]
        if len(found) != (key in differing):
            yield f"config-differences has {len(found)} rows in which {key} differs: {by_broker}"
        elif found and None not in by_broker.values():
            row = found[0]
            (usual, _), (other, _) = collections.Counter(by_broker.values()).most_common()
            unit = SETTINGS[key].units.get(row["name"], 1)
            shown = [parse(it.split(" ")[0], unit) for it in [row["majority"], *row["others"]]]
            odd = [id for id, value in by_broker.items() if value == other]
            if shown != [usual, other] or row["brokers"] != odd:
                yield (
                    f"config-differences has {row['majority']} and {row['others']} "
                    f"for {row['name']}: {by_broker}"
                )


def topics(rng, kraftlens, folder):
    cluster = draw_cluster(rng)
    columns = ",".join(["name", *COLUMNS, "configsDiffer"])
    rows = kraftlens.rows(cluster.save(folder), "topics", "--columns", columns)
    rows = {row["name"]: row for row in rows}
    truth = collections.defaultdict(dict)
    for topic, replicas in cluster.topics.items():
        for key in COLUMNS:
            known = {cluster.value(key, id, topic) for id in replicas} - {None}
            truth[key][topic] = least_safe(key, known) if known else None
            answer = rows[topic][key]
            expected = truth[key][topic]
            if None in replica_values(cluster, key, topic) and expected != LEAST_SAFE[key]:
                expected = None
            if (answer if answer is None else parse(answer)) != expected:
                yield f"{key} of {topic} is {answer}, not {expected}"
            if (key in rows[topic]["configsDiffer"]) != (len(known) > 1):
                yield f"configsDiffer of {topic} is wrong about {key}: {sorted(known)}"

    for key, text, limit in [(MIN_ISR, "2", 2), (RETENTION, "7d", 7 * DAY)]:
        expected = [topic for topic, it in truth[key].items() if it is not None and 0 <= it < limit]
        # An unknown broker could add a topic, but not take one away.
        others = cluster.topics.keys() - set(expected)
        is_open = any(None in replica_values(cluster, key, topic) for topic in others)
        rows = kraftlens.rows(folder, "topics", "--where", f"{key} < {text}", status=int(is_open))
        if sorted(row["name"] for row in rows) != expected:
            yield f"--where '{key} < {text}' does not list exactly {expected}"


ORDERS = {"<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge}


def draw_condition(rng, key):
    """The text that follows the column, and the same as a function of the true value."""
    value = rng.choice(SETTINGS[key].values)
    sign = rng.choice(["=", "!="] if key == POLICY or value == UNLIMITED else ["=", "!=", *ORDERS])
    if sign in ORDERS:
        return f"{sign} {value}", lambda it: ORDERS[sign](math.inf if it < 0 else it, value)
    text = f"'{value}'" if key == POLICY else value
    return f"{sign} {text}", lambda it: (it == value) == (sign == "=")


def doubt(rng, kraftlens, folder):
    def check(table, condition, column, expected, is_known):
        result = kraftlens.run("list", folder, table, "--where", condition, "-o", "json")
        answer = json.loads(result.stdout)
        if result.returncode != any(it["isDoubt"] for it in answer["caveats"]):
            yield f"{condition}: status {result.returncode} with the caveats {answer['caveats']}"
        elif result.returncode == 0 and {row[column] for row in answer["rows"]} != expected:
            yield f"{condition}: status 0, but the rows are not {sorted(expected)}"
        elif result.returncode == 1 and is_known:
            yield f"{condition}: status 1, although all is known"

    whole = draw_cluster(rng)
    whole.unknown = set()
    part = copy.deepcopy(whole)
    part.unknown = set(rng.sample(whole.brokers, rng.choice([1, 2, len(whole.brokers)])))
    part.save(folder)
    for key in COLUMNS:
        text, holds = draw_condition(rng, key)
        names = rng.sample(sorted(whole.topics), rng.choice([1, 3]))
        expected = {it for it in names if holds(least_safe(key, replica_values(whole, key, it)))}
        is_known = all(None not in replica_values(part, key, it) for it in names)
        condition = f"name in ({', '.join(names)}) and {key} {text}"
        yield from check("topics", condition, "name", expected, is_known)

    text, holds = draw_condition(rng, MIN_ISR)
    expected = {id for id in whole.brokers if holds(whole.value(MIN_ISR, id))}
    is_known = all(part.value(MIN_ISR, id) is not None for id in whole.brokers)
    condition = f"name = {MIN_ISR} and value {text}"
    yield from check("effective-configs", condition, "broker", expected, is_known)


# A key, its old and new value, and whether that is a high risk on three replicas.
CHANGES = [
    (RETENTION, 30 * DAY, DAY, True),
    (RETENTION, 7 * DAY, HOUR, True),
    (RETENTION, UNLIMITED, 7 * DAY, True),
    (POLICY, "delete", "compact", True),
    (POLICY, "compact", "delete", True),
    (MIN_ISR, 2, 1, True),
    (MIN_ISR, 2, 3, True),
    (RETENTION, 30 * DAY, 7 * DAY, False),
    (RETENTION, HOUR, 30 * DAY, False),
    (RETENTION, HOUR, HOUR, False),
    (POLICY, "compact,delete", "compact,delete", False),
    (MIN_ISR, 1, 2, False),
]


def diff(rng, kraftlens, folder):
    def gate(name, before, after, expected, story, *options):
        paths = before.save(folder / name / "old"), after.save(folder / name / "new", 200)
        result = kraftlens.run("diff", *paths, *options, "-o", "json")
        json.loads(result.stdout)  # A status without an answer does not count.
        if result.returncode != expected:
            yield f"{name} exits with {result.returncode}: {story} ({before} against {after})"

    empty = Cluster(rng)
    usual = {RETENTION: 30 * DAY, POLICY: "delete", MIN_ISR: 2}
    usual = {key: dict.fromkeys(empty.topics, value) for key, value in usual.items()}
    key, old, new, is_high = rng.choice(CHANGES)
    changed = rng.sample(list(empty.topics), rng.choice([1, 3, 3]))
    old_values = usual | {key: dict.fromkeys(empty.topics, old)}
    new_values = usual | {key: old_values[key] | dict.fromkeys(changed, new)}
    story = f"{key} goes from {old} to {new}"
    high = ["--only", "topics", "--fail-on", "high"]

    before, after = with_values(rng, empty, old_values), with_values(rng, empty, new_values)
    yield from gate("same-cluster", before, after, is_high, story, *high)
    other = with_values(rng, Cluster(rng), new_values)
    yield from gate("by-name", before, other, is_high, story, "--by-name", *high)

    # The usual pair: production and staging have other roles, and their defaults are in files.
    pair = [Cluster(rng, layout) for layout in rng.sample([COMBINED, DEDICATED], 2)]
    for cluster in pair:
        cluster.reports = False
    before = with_values(rng, pair[0], old_values, set_statically)
    after = with_values(rng, pair[1], new_values, set_statically)
    yield from gate("other-roles", before, after, is_high, story, "--by-name", *high)

    # One broker cuts the retention, which matters only to the topics that have a replica there.
    before, after, broker = copy.deepcopy(empty), copy.deepcopy(empty), rng.choice(empty.brokers)
    month = dict.fromkeys(empty.brokers, 30 * DAY)
    set_on_brokers(rng, before, RETENTION, month)
    set_on_brokers(rng, after, RETENTION, month | {broker: HOUR})
    yield from gate(
        "one-broker",
        before,
        after,
        broker in empty.topics["orders"],
        f"broker {broker} keeps an hour",
        "--only",
        "topic:orders",
        "--fail-on",
        "high",
    )

    replicas, min_isr = rng.choice([(2, 2), (3, 3), (3, 2)])
    default = rng.choice([1, min_isr, min_isr])
    before = with_values(rng, empty, usual | {MIN_ISR: dict.fromkeys(empty.topics, default)})
    after = copy.deepcopy(before)
    after.topics["new"] = rng.sample(after.brokers, replicas)
    set_on_topic(rng, after, MIN_ISR, "new", min_isr)
    story = f"{replicas} replicas and min ISR {min_isr}, where the default is {default}"
    yield from gate("new-topic", before, after, replicas == min_isr, story, *high)


LAWS = [without, drift, topics, doubt, diff]


def faults(law, seed, kraftlens, folder):
    try:
        yield from law(random.Random(seed), kraftlens, folder / f"seed-{seed}" / law.__name__)
    except NoAnswer as error:
        yield str(error)
    except (json.JSONDecodeError, KeyError, TypeError, AttributeError) as error:
        yield f"the answer cannot be read: {error!r}"


def judge(binary, keep, seed):
    """Returns the laws that a seed breaks."""
    kraftlens = Kraftlens(binary)
    broken = set()
    with tempfile.TemporaryDirectory() as temporary:
        for law in LAWS:
            for fault in faults(law, seed, kraftlens, keep or Path(temporary)):
                broken.add(law)
                print(f"seed {seed}, {law.__name__}: {fault}", flush=True)
                if keep:
                    print(f"    {kraftlens.last_command}", flush=True)
    return broken


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("binary", type=find)
    parser.add_argument("seeds", type=parse_seeds)
    parser.add_argument("--keep", type=Path)
    args = parser.parse_args()

    held = dict.fromkeys(LAWS, 0)
    for broken in map_seeds(partial(judge, args.binary, args.keep), args.seeds):
        for law in LAWS:
            held[law] += law not in broken
    print(", ".join(f"{law.__name__} {count} of {len(args.seeds)}" for law, count in held.items()))
    return int(any(count < len(args.seeds) for count in held.values()))


if __name__ == "__main__":
    sys.exit(main())
