"""The law `configs`: each effective value and its source is that of DescribeConfigs.

That holds for `list effective-configs`, and for the pages of topics and brokers. Each broker is
asked by itself. A topic's page has every config whose source is not Kafka's default.
"""

import json
import re

from judges.live.changes.cluster import BROKERS
from judges.support import kraftlens

# If the first broker key is set nowhere, DescribeConfigs gives it no value and the source
# `default`, even if the file has one of the others.
FALLBACKS = {
    "retention.ms": ["log.retention.ms", "log.retention.minutes", "log.retention.hours"],
    "segment.ms": ["log.roll.ms", "log.roll.hours"],
    "segment.jitter.ms": ["log.roll.jitter.ms", "log.roll.jitter.hours"],
    "flush.ms": ["log.flush.interval.ms", "log.flush.scheduler.interval.ms"],
}
MILLISECONDS = {"hours": 3_600_000, "minutes": 60_000}
# `1 on broker 4`, or `2 on brokers 5 and 6`.
VALUE_ON_BROKERS = re.compile(r"(\S+) on brokers? (\d(?:(?:, | and )\d\b(?! on ))*)")


def described(facts, broker, resource):
    """Returns a broker's answer without its secrets, and with the synonyms of FALLBACKS."""
    answers = facts["configs"][str(broker)]
    found = {key: config for key, config in answers[resource].items() if not config["isSecret"]}
    for topic_key, broker_keys in FALLBACKS.items():
        key = topic_key if resource.startswith("topic") else broker_keys[0]
        if not found[key]["synonyms"]:
            synonyms = []
            for name in broker_keys[1:]:
                synonyms += answers[f"broker:{broker}"][name]["synonyms"]
            found[key] = found[key] | {"synonyms": synonyms}
    return found


def normalize(value):
    try:
        return float(value) if "." in value else int(value)
    except TypeError, ValueError:
        return sorted(re.split(r"\s*,\s*", (value or "").strip('"').lower()))


def is_same(ours, kafkas):
    return normalize(ours) == normalize(kafkas)


def in_unit_of(key, synonym, value):
    """Converts a value of log.retention.hours to log.retention.ms. Below 0, there is no limit."""
    factor = MILLISECONDS.get(synonym.rsplit(".", 1)[-1])
    if not factor or not key.endswith(".ms"):
        return value
    return str(max(int(value) * factor, -1))


def right_answers(key, config):
    """Returns each (value, source) that counts as right.

    These are what Kafka says of the key, the synonym that wins, and the key's own setting, which
    may be an overridden one.
    """
    answers = [(config["value"], config["source"])]
    for name, value, source in config["synonyms"][:1]:
        answers.append((in_unit_of(key, name, value), source))
    for name, value, source in config["synonyms"]:
        if name == key and value == config["value"]:
            answers.append((value, source))
            break
    return answers


def has_winning_synonym(key, configs):
    """Whether Kafka takes the value from a key that has precedence over this one.

    DescribeConfigs gives log.retention.hours its own value even if log.retention.ms is set. Only
    the synonyms of the latter show which one applies.
    """
    for keys in FALLBACKS.values():
        if key in keys:
            winners = [name for name, _, _ in configs[keys[0]]["synonyms"][:1]]
            return any(name in keys[: keys.index(key)] for name in winners)
    return False


def page_rows(binary, folder, state, entry):
    """Returns the config rows of a page, as {KEY: TEXT}."""
    page = kraftlens.run(binary, "cat", state, entry, cwd=folder).stdout
    rows = {}
    for section in re.findall(r"(?m)^\w+ configs\n((?:  .*\n)+)", page):
        rows.update(re.findall(r"(?m)^  (\S+) +(.*)", section))
    return rows


def row_agrees(text, key, config_by_broker, page_source):
    """Whether a row such as `1 · static` or `1 on broker 4 and 2 on brokers 5 and 6` is right.

    `page_source` is the source that the page calls "set here".
    """
    values, _, sources = re.sub(r" \(.*?\)", "", text).partition(" · ")
    value_by_broker = {}
    for value, ids in VALUE_ON_BROKERS.findall(values):
        for broker in re.findall(r"\d", ids):
            value_by_broker[int(broker)] = value
    patterns = {
        page_source: "set here",
        "cluster-default": "cluster default",
        "static": "static",
        "default": "(?<!cluster )default",
    }

    def is_shown(broker, value, source):
        if sources and not re.search(patterns.get(source, "per broker"), sources):
            return False
        return is_same(value_by_broker.get(broker, values), value)

    return all(
        any(is_shown(broker, *answer) for answer in right_answers(key, config))
        for broker, config in config_by_broker.items()
    )


def table_faults(binary, folder, state, broker, configs):
    where = f"broker = {broker} and name in ({', '.join(configs)})"
    args = ["list", state, "effective-configs", "--where", where, "-o", "json"]
    rows = json.loads(kraftlens.run(binary, *args, cwd=folder).stdout)["rows"]

    def command(key):
        return f"kraftlens list {state} effective-configs --where 'name = {key}'"

    for row in rows:
        key = row["name"]
        config = configs[key]
        truth = f"broker {broker} has {config['value']} ({config['source']})"
        details = f"{command(key)}: {truth}, not {row['value']} ({row['source']})"
        if row["source"] == "overridden":
            if not has_winning_synonym(key, configs):
                yield f"{key} is not overridden", details
            continue

        answers = right_answers(key, config)
        sources = [source for value, source in answers if is_same(row["value"], value)]
        if not sources:
            what = "default" if config["source"] == "default" else "value"
            yield f"wrong {what} of {key}", details
        elif row["source"].replace("file", "static") not in sources:
            yield f"wrong source of {key}", details

    for key in configs.keys() - {row["name"] for row in rows}:
        if configs[key]["source"] != "default":
            yield "effective-configs lacks a config", command(key)


def broker_page_faults(binary, folder, state, broker, configs):
    for key, text in page_rows(binary, folder, state, f"broker:{broker}").items():
        if key in configs and not row_agrees(text, key, {broker: configs[key]}, "broker"):
            truth = f"{key} is {configs[key]['value']} ({configs[key]['source']})"
            details = f"kraftlens cat {state} broker:{broker}: {truth}, not {text}"
            yield "a broker's page has a wrong value or source", details


def topic_page_faults(binary, folder, state, facts, topic):
    rows = page_rows(binary, folder, state, f"topic:{topic}")
    command = f"kraftlens cat {state} topic:{topic}"
    brokers = sorted({it for partition in facts["topics"][topic] for it in partition["replicas"]})
    answers = {broker: described(facts, broker, f"topic:{topic}") for broker in brokers}

    for key in answers[brokers[0]]:
        config_by_broker = {broker: answers[broker][key] for broker in brokers}
        truth = ", ".join(
            f"{config['value']} ({config['source']}) on {broker}"
            for broker, config in config_by_broker.items()
        )
        if key not in rows:
            for source in {config["source"] for config in config_by_broker.values()} - {"default"}:
                kind = f"a topic's page lacks a config from the source {source}"
                yield kind, f"{command}: {key} is {truth}"
        elif not row_agrees(rows[key], key, config_by_broker, "topic"):
            yield f"a topic's page has a wrong {key}", f"{command}: it is {truth}, not {rows[key]}"


def judge(binary, folder):
    """Yields the faults as (kind, details)."""
    for state in ("before", "after"):
        facts = json.loads((folder / state / "kafka.json").read_text())
        for broker in BROKERS:
            configs = described(facts, broker, f"broker:{broker}")
            yield from table_faults(binary, folder, state, broker, configs)
            yield from broker_page_faults(binary, folder, state, broker, configs)
        for topic in facts["topics"]:
            yield from topic_page_faults(binary, folder, state, facts, topic)
