"""Checks what kraftlens reads from the output of `kafka-configs.sh --describe --all`.

tests/judge described_configs KRAFTLENS RELEASE DIR

A controller and two brokers start with `--override`, get dynamic configs over their static ones,
and are described with the tool of their release. Each static value must be the one that the node
was started with, and each effective one what Kafka answers. Exits with 0 if all of that is so.
"""

import json
import socket
import subprocess
import sys
from pathlib import Path

from judges.live.changes.describe_configs import describe_configs
from judges.support import kafka, kraftlens
from judges.support.nodes import Process, format_arguments, wait_for

CONTROLLER = 9
BROKERS = (1, 2)
SECRET = "hunter2x"
COMMON = {
    "controller.listener.names": "CONTROLLER",
    "controller.quorum.voters": f"{CONTROLLER}@localhost:{9100 + CONTROLLER}",
    "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
    "log.cleaner.dedupe.buffer.size": "2097152",
}
FILES = {
    1: {
        "log.retention.hours": "12",
        "message.max.bytes": "2000000",
        "broker.rack": "a",
        "ssl.keystore.password": SECRET,
        "config.providers": "file",
        "config.providers.file.class": "org.apache.kafka.common.config.provider.FileConfigProvider",
        "sasl.kerberos.service.name": "${file:work/provided.properties:name}",
    },
    2: {"log.retention.hours": "72", "min.insync.replicas": "2", "broker.rack": "b"},
    CONTROLLER: {},
}
OVERRIDES = {
    1: {},
    2: {"log.retention.hours": "24", "num.io.threads": "5"},
    CONTROLLER: {"unclean.leader.election.enable": "true"},
}
# For these, "unknown" is a failure too.
NEEDED = {
    (1, "log.retention.hours"),
    (1, "message.max.bytes"),
    (2, "log.retention.hours"),
    (2, "min.insync.replicas"),
    (2, "num.io.threads"),
    (CONTROLLER, "unclean.leader.election.enable"),
}
# Kafka's leading value of these is not their effective value.
OTHER_UNITS = ("log.retention.hours", "log.retention.minutes")
HIDDEN = "[redacted]"

type Configs = dict[str, str]


def file_of(node: int) -> Configs:
    is_broker = node in BROKERS
    listener = "PLAINTEXT" if is_broker else "CONTROLLER"
    identity = {
        "node.id": str(node),
        "process.roles": "broker" if is_broker else "controller",
        "listeners": f"{listener}://localhost:{9100 + node}",
        "log.dirs": f"/srv/node-{node}",
    }
    return identity | COMMON | FILES[node]


def start_cluster(release: str) -> list[Process]:
    Path("files").mkdir()
    Path("work/provided.properties").write_text(f"name={SECRET}\n")
    servers = []
    for node in (CONTROLLER, *BROKERS):
        config = Path(f"files/node-{node}.properties")
        config.write_text("".join(f"{key}={value}\n" for key, value in file_of(node).items()))
        log = Path(f"work/node-{node}.log")
        Process(release, log, "storage", *format_arguments(config)).check()

        overrides = []
        for key, value in OVERRIDES[node].items():
            overrides += ["--override", f"{key}={value}"]
        servers.append(Process(release, log, "server", str(config), *overrides))

    wait_for("the brokers to start", lambda: all(map(is_listening, BROKERS)))
    return servers


def is_listening(node: int) -> bool:
    with socket.socket() as connection:
        return connection.connect_ex(("localhost", 9100 + node)) == 0


def kafka_configs(release: str, line: str) -> str:
    main_class = kafka.MAIN_CLASSES["configs"] if release >= "4.4" else "kafka.admin.ConfigCommand"
    command = [kafka.RUN, "java", release, main_class, "--entity-type", "brokers", *line.split()]
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout


def describe_cluster(release: str) -> dict[int, dict]:
    """Sets dynamic configs, saves the tool's outputs, and returns what each node answers."""
    brokers = "--bootstrap-server localhost:9101"
    for change in (
        "--entity-default --add-config message.max.bytes=3000000",
        "--entity-name 1 --add-config log.retention.ms=2592000000",
    ):
        kafka_configs(release, f"{brokers} --alter {change}")

    def ask(node: int) -> dict:
        return describe_configs(node, [f"broker:{node}"])[f"broker:{node}"]

    wait_for("the dynamic config", lambda: ask(1)["log.retention.ms"]["source"] == "broker")
    Path("described").mkdir()
    controllers = f"--bootstrap-controller localhost:{9100 + CONTROLLER}"
    for name, bootstrap in (("brokers", brokers), ("controllers", controllers)):
        output = kafka_configs(release, f"{bootstrap} --describe --all")
        Path(f"described/{name}.txt").write_text(output)
    return {node: ask(node) for node in (*BROKERS, CONTROLLER)}


def judge_values(binary: Path, source: list[str], answers: dict[int, dict]) -> list[str]:
    result = kraftlens.run(binary, "list", *source, "effective-configs", "-o", "json")
    faults = []
    known = set()
    for row in json.loads(result.stdout)["rows"]:
        node, key, static, value = row["broker"], row["name"], row["static"], row["value"]
        started_with = (file_of(node) | OVERRIDES[node]).get(key)
        if static not in (started_with, HIDDEN):
            faults.append(f"node {node} started with {key}={started_with}, not {static}")
        elif static == started_with:
            known.add((node, key))

        answer = answers[node].get(key)
        is_comparable = answer and not answer["isSecret"] and key not in OTHER_UNITS
        if is_comparable and None not in (value, answer["value"]) and value != HIDDEN:
            if value.replace(" ", "") != answer["value"]:
                faults.append(f"node {node} uses {key}={answer['value']}, not {value}")

    faults += [f"{key} of node {node} is unknown" for node, key in NEEDED - known]
    if SECRET in result.stdout + result.stderr:
        faults.append("a secret is shown")
    return faults


def judge_overrides(binary: Path) -> list[str]:
    """With the files too, `audit` must name each override, and nothing else."""
    arguments = [f"node-{CONTROLLER}", "files", "described", "--only", "running-config-mismatch"]
    text = kraftlens.run(binary, "audit", *arguments).stdout
    keys = {key for node in FILES for key in file_of(node) | OVERRIDES[node]}
    named = {key for key in keys if f"- {key}: " in text}
    overridden = {key for overrides in OVERRIDES.values() for key in overrides}
    return [] if named == overridden else [f"audit names {sorted(named)} as overridden"]


def main() -> None:
    if len(sys.argv) != 4:
        print(__doc__)
        sys.exit(0 if "--help" in sys.argv else 2)
    binary = kraftlens.find(sys.argv[1])
    release = sys.argv[2]
    kafka.isolate_in(Path(sys.argv[3]), [release])

    servers = start_cluster(release)
    answers = describe_cluster(release)
    for server in servers:
        server.kill()

    source = [f"node-{CONTROLLER}", "--server-properties", "described"]
    kraftlens.output(binary, "bundle", *source, "--out", "work/bundle.tar.gz")
    faults = judge_values(binary, source, answers)
    faults += judge_values(binary, ["work/bundle.tar.gz"], answers)
    faults += judge_overrides(binary)
    print("\n".join(faults) or "passed")
    sys.exit(1 if faults else 0)


if __name__ == "__main__":
    main()
