"""A small cluster, the values that its brokers and topics run with, and its files."""

import base64
import collections
import re
import shutil

from judges.support.snapshots import record, uuid, write_snapshot

TOPIC = 2
BROKER = 4
MINUTE = 60_000
HOUR = 60 * MINUTE
DAY = 24 * HOUR
UNLIMITED = -1
RETENTION = "retention.ms"
POLICY = "cleanup.policy"
MIN_ISR = "min.insync.replicas"
COLUMNS = [RETENTION, "retention.bytes", POLICY, MIN_ISR]

# `units` has the broker's keys, highest precedence first. Only the first can be set dynamically.
# The first of `values` is Kafka's default.
Setting = collections.namedtuple("Setting", "units values")
SETTINGS = {
    RETENTION: Setting(
        {"log.retention.ms": 1, "log.retention.minutes": MINUTE, "log.retention.hours": HOUR},
        [7 * DAY, HOUR, DAY, 30 * DAY, UNLIMITED],
    ),
    "retention.bytes": Setting({"log.retention.bytes": 1}, [UNLIMITED, 50 << 30, 80 << 30]),
    "segment.ms": Setting({"log.roll.ms": 1, "log.roll.hours": HOUR}, [7 * DAY, DAY, 2 * DAY]),
    "max.message.bytes": Setting({"message.max.bytes": 1}, [1048588, 2 << 20, 8 << 20]),
    POLICY: Setting({"log.cleanup.policy": 1}, ["delete", "compact", "compact,delete"]),
    MIN_ISR: Setting({MIN_ISR: 1}, [1, 2, 3]),
}
SETTING_OF = {name: key for key, setting in SETTINGS.items() for name in [key, *setting.units]}
TUNING = "segment.ms"  # The only one of them in which a broker's own override is no drift.

# Brokers and voters. No ID looks like a value, and two clusters may use one for different roles.
COMBINED = ([11, 12, 13], [11, 12, 13])
DEDICATED = ([14, 15, 16], [11, 12, 13])
LAYOUTS = [COMBINED, DEDICATED, ([11, 12, 13, 14], [11, 12, 13]), ([11, 12, 13, 14], [21, 22, 23])]


def dynamic_name(key):
    return next(iter(SETTINGS[key].units))


def parse(text, unit=1):
    """A number in the smallest unit, or a list in one order."""
    text = str(text).strip()
    if re.fullmatch(r"-?\d+", text):
        return max(int(text) * unit, UNLIMITED)
    return ",".join(sorted(item.strip() for item in text.split(",")))


def least_safe(key, values):
    if key == POLICY:
        return ",".join(sorted({item for value in values for item in value.split(",")}))
    return min(values - {UNLIMITED}, default=UNLIMITED)


def uuid_text(number):
    return base64.urlsafe_b64encode(uuid(number)).decode().rstrip("=")


class Cluster:
    """It has no eligible leader replicas, with which Kafka refuses a min ISR for one broker."""

    def __init__(self, rng, layout=None):
        self.id = rng.randrange(1, 1 << 40) * 1000
        self.brokers, self.voters = layout or rng.choice(LAYOUTS)
        self.reports = rng.random() < 0.3  # Static configs are in the log, and there is no file.
        self.unknown = set()  # The nodes with neither a file nor a report.
        self.topics = {name: rng.sample(self.brokers, 3) for name in ["orders", "refunds", "stock"]}
        self.static = collections.defaultdict(dict)
        self.dynamic = collections.defaultdict(dict)

    def value(self, key, broker, topic=None):
        """What a broker runs with, for a topic or as its default. None if that is unknown."""
        if key in self.dynamic[TOPIC, topic]:
            return parse(self.dynamic[TOPIC, topic][key])
        for resource in [str(broker), ""]:
            if dynamic_name(key) in self.dynamic[BROKER, resource]:
                return parse(self.dynamic[BROKER, resource][dynamic_name(key)])
        if broker in self.unknown:
            return None
        for name, unit in SETTINGS[key].units.items():
            if name in self.static[broker]:
                return parse(self.static[broker][name], unit)
        return SETTINGS[key].values[0]

    def properties(self, node):
        roles, listeners, lines = [], [], {}
        if node in self.brokers:
            roles.append("broker")
            listeners.append(f"PLAINTEXT://broker-{node}.example:9092")
            lines = {"broker.rack": f"rack-{node}", "advertised.listeners": listeners[0]}
        if node in self.voters:
            roles.append("controller")
            listeners.append(f"CONTROLLER://ctl-{node}.example:9093")
        voters = ",".join(f"{id}@ctl-{id}.example:9093" for id in self.voters)
        return (
            lines
            | self.static[node]
            | {
                "node.id": node,
                "process.roles": ",".join(roles),
                "listeners": ",".join(listeners),
                "controller.listener.names": "CONTROLLER",
                "controller.quorum.voters": voters,
                "log.dirs": f"/srv/node-{node}/data",
                "ssl.keystore.location": f"/etc/{node}.p12",
            }
        )

    def report(self, broker):
        """Every key, set or not, as Java prints it. Only the last synonym has a default."""
        lines = {"num.io.threads": 8}
        for units, values in SETTINGS.values():
            *others, last = units
            lines |= dict.fromkeys(others, "null") | {last: in_unit(values[0], units[last])}
        lines |= self.properties(broker)
        items = lines["log.cleanup.policy"].replace(" ", "").split(",")
        lines["log.cleanup.policy"] = f"[{', '.join(items)}]"
        return [dict(Name=name, Value=str(value)) for name, value in lines.items()]

    def records(self):
        level = 32 if self.reports else 30
        features = [dict(Name="metadata.version", MinSupportedVersion=7, MaxSupportedVersion=level)]
        yield record("FeatureLevelRecord", Name="metadata.version", FeatureLevel=level)
        for id in self.voters:
            endpoint = dict(Name="CONTROLLER", Host=f"ctl-{id}.example", Port=9093)
            yield record(
                "RegisterControllerRecord",
                ControllerId=id,
                IncarnationId=self.id + id,
                EndPoints=[endpoint],
                Features=features,
            )
        for id in self.brokers:
            endpoint = dict(Name="PLAINTEXT", Host=f"broker-{id}.example", Port=9092)
            fields = dict(
                BrokerId=id,
                IncarnationId=id,
                BrokerEpoch=id,
                EndPoints=[endpoint],
                Features=features,
                Rack=f"rack-{id}",
                LogDirs=[self.id + id],
            )
            if self.reports and id not in self.unknown:
                fields["StaticConfigs"] = self.report(id)
            yield record("RegisterBrokerRecord", 5 if self.reports else 4, **fields)
        for id, (name, replicas) in enumerate(self.topics.items(), self.id + 100):
            yield record("TopicRecord", Name=name, TopicId=id)
            yield record(
                "PartitionRecord",
                1,
                TopicId=id,
                Replicas=replicas,
                Isr=replicas,
                Leader=replicas[0],
                Directories=[self.id + it for it in replicas],
            )
        for (type, resource), configs in self.dynamic.items():
            for key, value in configs.items():
                yield record(
                    "ConfigRecord", ResourceType=type, ResourceName=resource, Name=key, Value=value
                )

    def save(self, folder, offset=100):
        """A folder for each node, with its file beside its data."""
        shutil.rmtree(folder, ignore_errors=True)
        records = list(self.records())
        for node in {*self.brokers, *self.voters}:
            data = folder / f"node-{node}/data"
            time = 1767225600000 + offset * 500
            write_snapshot(data / "__cluster_metadata-0", offset, time, None, records)
            write_properties(
                data / "meta.properties",
                {
                    "version": 1,
                    "node.id": node,
                    "cluster.id": uuid_text(self.id),
                    "directory.id": uuid_text(self.id + node),
                },
            )
            if not self.reports and node not in self.unknown:
                write_properties(data.parent / "server.properties", self.properties(node))
        return folder

    def __str__(self):
        roles = "combined" if self.voters[0] in self.brokers else "dedicated"
        return f"{roles}, {'reports' if self.reports else 'files'}"


def write_properties(path, lines):
    path.write_text("".join(f"{key}={value}\n" for key, value in lines.items()))


def in_unit(value, unit):
    return value if unit == 1 or value == UNLIMITED else value // unit
