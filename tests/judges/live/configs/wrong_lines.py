"""Makes wrong lines of a server.properties from right ones, and remembers what they mean."""

import json
import random
from collections import namedtuple

from judges.support.project import PROJECT

MILLISECONDS = {
    **dict.fromkeys(("ms", "millis", "msec"), 1),
    **dict.fromkeys(("seconds", "secs", "sec"), 1000),
    **dict.fromkeys(("minutes", "mins", "min"), 60_000),
    **dict.fromkeys(("hours", "hour", "hrs", "hr"), 3_600_000),
    **dict.fromkeys(("days", "day"), 86_400_000),
}
BYTES = {"bytes": 1, "kb": 1 << 10, "mb": 1 << 20, "gb": 1 << 30}
# A month and a microsecond are one typo from a millisecond.
ODD_UNITS = ("mo", "us", "m", "s", "yr", "bits")
AMOUNTS = (-1, 0, 1, 2, 7, 30, 90, 1440, 5000, 100_000, 3_000_000_000)
SECOND_SETTINGS = ("num.io.threads=4", "log.retention.hours=24", "auto.create.topics.enable=false")

# `key` is the key that is written. `meaning` is what `meaning_of` gives for the right line, or None
# if no line of Kafka's means the same. `second` is another setting on the same line.
WrongLine = namedtuple("WrongLine", "kind text key value meaning second", defaults=[None])

DEFINITIONS = json.loads((PROJECT / "src/kafka/configs/configs.json").read_text())
BROKER_KEYS = {it["name"]: it for it in DEFINITIONS if it["scope"] == "broker"}
TOPIC_KEYS = {it["name"]: it for it in DEFINITIONS if it["scope"] == "topic"}


def units_of(key):
    """Returns the table that has the last word of the key, or None."""
    stem, _, word = key.rpartition(".")
    if stem.endswith(".per"):
        return None
    return next((units for units in (MILLISECONDS, BYTES) if word in units), None)


def meaning_of(key, value):
    """Returns the setting and its value, both without the unit in which they are written."""
    stem, _, word = key.rpartition(".")
    units = units_of(key)
    if units is None or not value.lstrip("-").isdigit():
        return key, value
    amount = int(value)
    return (stem, units is BYTES), (amount if amount < 0 else amount * units[word])


def pick_value(key, rng):
    """Mostly the default, so that Kafka accepts it."""
    definition = BROKER_KEYS[key]
    default = (definition["default"] or "").strip("[]").replace(" ", "")
    is_number = definition["type"] in ("int", "long", "short")
    if rng.random() < 0.05:
        return rng.choice(("7d", "yes", "1.5"))
    if is_number and (not default or rng.random() < 0.3):
        return str(rng.choice(AMOUNTS))
    return default


def renamed(kind, wrong_key, key, value):
    return WrongLine(kind, f"{wrong_key}={value}", wrong_key, value, meaning_of(key, value))


def meaningless(kind, wrong_key, value):
    return WrongLine(kind, f"{wrong_key}={value}", wrong_key, value, None)


def other_unit(key, value, rng):
    if units := units_of(key):
        wrong_key = key.rpartition(".")[0] + "." + rng.choice(list(units))
        return renamed("other unit", wrong_key, wrong_key, str(rng.choice(AMOUNTS)))


def unclear_unit(key, value, rng):
    if units_of(key):
        stem = key.rpartition(".")[0]
        wrong_key = rng.choice([stem, *(f"{stem}.{unit}" for unit in ODD_UNITS)])
        return meaningless("unclear unit", wrong_key, str(rng.choice(AMOUNTS)))


def missing_word(key, value, rng):
    words = key.split(".")
    if len(words) > 2:
        del words[rng.randrange(len(words) - bool(units_of(key)))]
        return renamed("missing word", ".".join(words), key, value)


def added_word(key, value, rng):
    words = key.split(".")
    if rng.random() < 0.5:
        words.insert(0, rng.choice(("kafka", "log", "default", "server")))
    else:
        words.insert(max(1, len(words) - 1), rng.choice(("time", "config", "default")))
    return renamed("added word", ".".join(words), key, value)


def other_bound(key, value, rng):
    words = key.split(".")
    if "max" in words:
        words[words.index("max")] = "min"
    elif len(words) > 1:
        words.insert(len(words) - 1, "max")
    if words[-1] != "min":
        return meaningless("other bound", ".".join(words), value)


def other_case(key, value, rng):
    first, *others = key.split(".")
    camel_case = first + "".join(word.capitalize() for word in others)
    variable = key.upper().replace(".", "_")
    wrong_key = rng.choice((camel_case, camel_case, variable, "KAFKA_" + variable))
    return renamed("other case", wrong_key, key, value)


def typo(key, value, rng):
    at = rng.randrange(1, len(key))
    wrong_key = rng.choice((key[:at] + key[at + 1 :], key[:at] + key[at] + key[at:]))
    return renamed("typo", wrong_key, key, value)


def two_settings(key, value, rng):
    second = rng.choice(SECOND_SETTINGS)
    if not second.startswith(key):
        text = f"{key}={value}{rng.choice((' ', ',', '; ', chr(92) + chr(10)))}{second}"
        return WrongLine("two settings", text, key, value, meaning_of(key, value), second)


EDITS = (
    *(other_unit, other_unit, other_unit, unclear_unit, missing_word, missing_word),
    *(added_word, other_bound, other_case, typo, two_settings),
)


def is_another_setting(key):
    """Whether an edit has led to a real key, whose meaning is then its own."""
    return key in BROKER_KEYS or key.removeprefix("log.") in TOPIC_KEYS


def generate(release, count, taken_keys):
    """Returns different wrong lines for the keys of a release, except `taken_keys`."""

    def version(text):
        return [int(number) for number in text.split(".")[:2]]

    keys = [
        name
        for name, it in BROKER_KEYS.items()
        if version(it["first"]) <= version(release) <= version(it["last"])
        and it["type"] != "password"
        and name not in taken_keys
    ]
    rng = random.Random(0)
    lines = {}
    while len(lines) < count:
        key = rng.choice(keys)
        value = pick_value(key, rng)
        line = value and rng.choice(EDITS)(key, value, rng)
        if line and (line.second or not is_another_setting(line.key)):
            lines[line.text] = line
    return list(lines.values())
