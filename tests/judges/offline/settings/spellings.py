"""Writes effective values in any unit and layer, with other values in the places that lose."""

import copy

from judges.offline.settings.cluster import (
    BROKER,
    RETENTION,
    SETTINGS,
    TOPIC,
    Cluster,
    dynamic_name,
    in_unit,
)


def spell(rng, value, unit=1):
    items = str(in_unit(value, unit)).split(",")
    return rng.choice([",", ", "]).join(rng.sample(items, len(items)))


def static_lines(rng, key, value):
    """Lines of a file that mean this value. A synonym that loses may say something else."""
    units, values = SETTINGS[key]
    if value == values[0] and rng.random() < 0.5:
        return {}
    winner, *losers = list(units)[rng.randrange(len(units)) :]
    lines = {winner: spell(rng, value, units[winner])}
    for name in losers:
        if rng.random() < 0.3:
            lines[name] = spell(rng, rng.choice(values), units[name])
    return lines


def set_statically(rng, cluster, key, wanted):
    """Makes each broker run with its value in `wanted`."""
    for broker, value in wanted.items():
        cluster.static[broker] |= static_lines(rng, key, value)


def set_on_brokers(rng, cluster, key, wanted):
    """The same, in any layers."""
    if rng.random() < 0.3:
        return set_statically(rng, cluster, key, wanted)
    values, name = SETTINGS[key].values, dynamic_name(key)
    usual = rng.choice(list(wanted.values()))
    in_files = usual
    if rng.random() < 0.35:
        cluster.dynamic[BROKER, ""][name] = spell(rng, usual)
        in_files = rng.choice(values)
    for broker, value in wanted.items():
        in_file = rng.choices([in_files, value, rng.choice(values)], [6, 3, 1])[0]
        cluster.static[broker] |= static_lines(rng, key, in_file)
        if cluster.value(key, broker) != value or rng.random() < 0.05:
            cluster.dynamic[BROKER, str(broker)][name] = spell(rng, value)


def set_on_topic(rng, cluster, key, topic, value):
    inherited = {cluster.value(key, broker) for broker in cluster.topics[topic]}
    if inherited != {value} or rng.random() < 0.15:
        cluster.dynamic[TOPIC, topic][key] = spell(rng, value)


def draw_cluster(rng):
    """Its brokers differ in up to two settings, and in some ways that are intended."""
    cluster = Cluster(rng)
    drifting = rng.sample([*SETTINGS, RETENTION, RETENTION], rng.choice([0, 1, 1, 2]))
    for key, setting in SETTINGS.items():
        usual, other = rng.sample(setting.values, 2)
        wanted = dict.fromkeys(cluster.brokers, usual)
        if key in drifting:
            wanted[rng.choice(cluster.brokers)] = other
        set_on_brokers(rng, cluster, key, wanted)
        for topic in cluster.topics:
            if rng.random() < 0.25:
                set_on_topic(rng, cluster, key, topic, rng.choice(setting.values))

    for name, value in [
        ("num.io.threads", "12"),
        ("leader.replication.throttled.rate", "50000000"),
        ("follower.replication.throttled.rate", "50000000"),
    ]:
        if rng.random() < 0.5:
            cluster.dynamic[BROKER, str(rng.choice(cluster.brokers))][name] = value
    choices = [set(), {rng.choice(cluster.brokers)}, {*cluster.brokers, *cluster.voters}]
    cluster.unknown = rng.choices(choices, [6, 1, 1])[0]
    return cluster


def with_values(rng, empty, wanted, set_default=set_on_brokers):
    """A copy of a cluster without configs, in which each topic runs with `wanted[key][topic]`."""
    cluster = copy.deepcopy(empty)
    for key, by_topic in wanted.items():
        default = rng.choice(list(by_topic.values()))
        set_default(rng, cluster, key, dict.fromkeys(cluster.brokers, default))
        for topic, value in by_topic.items():
            set_on_topic(rng, cluster, key, topic, value)
    return cluster
