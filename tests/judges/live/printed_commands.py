"""Leads real clusters to each kind of Kafka command that kraftlens prints, and runs it as printed.

tests/judge printed_commands KRAFTLENS RELEASE OUT [STORY...]

A command runs in BusyBox's shell, without a locale, and with the tools of RELEASE unless its step
names others. Only a patched Kafka has decommission-controller, so that is left out. The stories are
`oldest`, and `static` and `dynamic` after their quorums. OUT must be new.
"""

import re
import subprocess
import sys
import textwrap
from pathlib import Path

from judges.live.printed.cluster import OLD_RELEASE, RETIRED, Cluster, config, data
from judges.live.printed.console import NEWEST_RELEASE, Console
from judges.support import kafka, kraftlens
from judges.support.clusters import remove
from judges.support.nodes import wait_for

AUDIT = "audit live -v"
LOG = "live/node-1/data"
PRINCIPAL = "User:CN=billing,O=Müller GmbH"
SCRAM_LOGIN = """
security.inter.broker.protocol=SASL_PLAINTEXT
listeners=SASL_PLAINTEXT://localhost:9204
listener.security.protocol.map=CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT
sasl.enabled.mechanisms=SCRAM-SHA-512
sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512
listener.name.sasl_plaintext.scram-sha-512.sasl.jaas.config=\
org.apache.kafka.common.security.scram.ScramLoginModule required username="kafka" password="x";
"""


def append(path: Path, text: str) -> None:
    path.write_text(path.read_text() + text)


def expect_version(console: Console, version: str) -> None:
    console.expect(f"list {LOG} features", rf"metadata\.version .*{version}")


def start_static_quorum(cluster: Cluster, version: str) -> None:
    for node in (1, 4):
        cluster.configure(node, "controller.quorum.voters=1@localhost:9301")
        cluster.nodes.format(node, f"--release-version {version}")
    cluster.start(1, 4)


def oldest(cluster: Cluster, console: Console) -> None:
    """Kafka 4 does not start with this metadata.version."""
    if console.release < "4":
        start_static_quorum(cluster, "3.3-IV0")
        console.follow("preflight live metadata.version=5", "upgrade --feature")
        expect_version(console, "3.3-IV1")
        console.follow(AUDIT, "upgrade --metadata 3.9")
        expect_version(console, "3.9-IV0")


def register_again(cluster: Cluster, console: Console, target: str) -> None:
    """A retired controller blocks the upgrade, until a temporary node takes its place."""
    voters = f"controller.quorum.voters=1@localhost:9301,{RETIRED}@localhost:930{RETIRED}"
    cluster.configure(RETIRED, voters)
    cluster.nodes.format(RETIRED)
    cluster.start(RETIRED)
    console.expect(f"list {LOG} controllers", rf"(?m)^ *{RETIRED} ")
    cluster.stop(RETIRED)
    remove(config(RETIRED).parent)

    preflight = f"preflight live {target} --kafka stock"
    start = console.find(preflight, "kafka-server-start")
    lines = re.findall(r"(?m)^ +[a-z.]+=\S+$", console.page(preflight))
    text = textwrap.dedent("\n".join(lines)).replace("HOST", "localhost")
    Path("temporary.properties").write_text(text.replace("EMPTY_DIRECTORY", "temporary"))
    console.paste(console.find(preflight, "kafka-storage").command, NEWEST_RELEASE)

    with open("work/temporary.log", "w") as log:
        shell = ["busybox", "sh", "-c", f"exec {start.command}"]
        environment = console.environment(NEWEST_RELEASE)
        node = subprocess.Popen(shell, env=environment, stdout=log, stderr=log)
    print(f"      {NEWEST_RELEASE}: {start.command}")
    console.expect(preflight, "kafka-server-start", is_there=False)
    node.terminate()
    node.wait()


def static(cluster: Cluster, console: Console) -> None:
    start_static_quorum(cluster, "3.5")
    console.follow("preflight live metadata.version=14", "upgrade --feature")
    expect_version(console, "3.6-IV2")

    copy = cluster.save("two-disks")
    append(copy / "node-4/server.properties", f"log.dirs={data(4).absolute()},/disk-2\n")
    console.follow(f"audit {copy} -v", "upgrade --metadata 3.7")
    expect_version(console, "3.7-IV4")

    register_again(cluster, console, "3.9")
    console.follow("preflight live 3.9 --kafka stock", "kafka-features.* upgrade")
    expect_version(console, "3.9-IV0")
    console.follow("preflight live 3.8 --downgrade", "kafka-features.* downgrade")
    expect_version(console, "3.8-IV0")
    console.follow("preflight live metadata.version=19 --downgrade --unsafe", "downgrade --unsafe")
    expect_version(console, "3.7-IV4")

    if console.release >= "4.4":
        console.follow("preflight live 4.4 --kafka stock", "upgrade --release-version")
        expect_version(console, "4.4-IV2")
        console.follow(f"preflight live --unregister {RETIRED}", "unregister-controller")
        console.expect(f"list {LOG} controllers", rf"(?m)^ *{RETIRED} ", is_there=False)


def add_voter(console: Console, node: int) -> None:
    home = config(node).parent
    console.follow(f"audit live/node-1 {home} -v", "add-controller", cwd=str(home))
    console.expect(f"list {LOG} voters", rf"(?m)^ *{node} ")


def add_disk(cluster: Cluster, console: Console, node: int, option: str) -> None:
    cluster.stop(node)
    disk = data(node).with_name("data-2").absolute()
    disk.mkdir()
    append(config(node), f"log.dirs={data(node).absolute()},{disk}\n")
    console.follow(f"audit live/node-1 {disk.parent} -v", f"kafka-storage.* {option}")
    cluster.start(node)


def change_voters(cluster: Cluster, console: Console, quorum: str) -> None:
    for node in (2, 3):
        cluster.configure(node, quorum)
        cluster.nodes.format(node, "--no-initial-controllers")
        cluster.start(node)
        add_voter(console, node)

    add_disk(cluster, console, 2, "--no-initial-controllers")
    cluster.wipe(3)
    cluster.nodes.format(3, "--no-initial-controllers")
    cluster.start(3)
    add = console.find(AUDIT, "add-controller")
    console.follow(AUDIT, "remove-controller")
    console.expect(f"list {LOG} voters", r"(?m)^ *3 ", is_there=False)
    console.paste(add.command, console.release, cwd="live/node-3")
    console.expect(f"list {LOG} voters", r"(?m)^ *3 ")
    console.follow("preflight live --decommission 3", "describe --replication")


def revert(cluster: Cluster, console: Console) -> None:
    """The script has every kind of its commands, and asks for the newest tools."""
    acl = f"kafka-acls --allow-principal '{PRINCIPAL}' --topic a.b --operation Read --force"
    alter = "kafka-configs --alter"
    cluster.create_topic("a.b", "--replica-assignment 4:5 --config retention.ms=86400000")
    cluster.tool(f"{acl} --add")
    # A value with a space has to go through a file.
    cluster.tool(f"{alter} --topic orders --add-config 'cleanup.policy=[delete, compact]'")
    console.expect(f"list {LOG} configs", "delete, compact")
    cluster.save("before")

    cluster.tool("kafka-topics --delete --topic a[.]b")
    cluster.tool(f"{alter} --topic orders --add-config cleanup.policy=delete")
    cluster.create_topic("c.d", "--replica-assignment 4")
    cluster.tool(f"{acl} --remove")
    cluster.tool("kafka-acls --add --deny-principal User:eve --group g --operation Read")
    cluster.tool(f"{alter} --user eve --add-config SCRAM-SHA-256=[password=x]")
    cluster.tool(f"{alter} --user eve --client app --add-config producer_byte_rate=1000")
    cluster.tool(f"{alter} --broker-defaults --add-config log.cleanup.policy=[compact,delete]")
    console.expect(f"list {LOG} configs", "log.cleanup.policy")

    script = kraftlens.output(console.binary, "diff", "before/node-1", LOG, "-o", "commands")
    Path("revert.sh").write_text(script)
    # It exits with 1, because it cannot bring back the messages of a topic.
    run_script = "BOOTSTRAP=localhost:9104 DELETE=yes bash revert.sh"
    console.paste(f"! {run_script} 2>&1 | grep '^failed:'", NEWEST_RELEASE)
    for table, gone in [("acls", "eve"), ("scram", "eve"), ("quotas", "eve"), ("topics", "c.d")]:
        console.expect(f"list {LOG} {table}", gone, is_there=False)
    console.expect(f"list {LOG} configs", "log.cleanup.policy", is_there=False)
    console.expect(f"list {LOG} configs", "delete, compact")
    console.expect(f"list {LOG} configs", "a.b +retention.ms +86400000")
    console.expect(f"list {LOG} acls", "Müller")


def after_recovery(cluster: Cluster, console: Console) -> None:
    """The plan is for a copy that has lost its metadata. Its commands run on the original."""
    cluster.create_topic("__transaction_state", "--replica-assignment 4:5")
    for node in (4, 5):
        wait_for("the replica", (data(node) / "__transaction_state-0/partition.metadata").exists)
    copy = cluster.save("lost")
    for metadata in copy.glob("*/data/__cluster_metadata-0"):
        remove(metadata)
    remove(copy / "node-5/data/__transaction_state-0")
    for node in (4, 5):
        append(copy / f"node-{node}/server.properties", SCRAM_LOGIN)
    Path("client.properties").touch()

    recover = f"recover {copy} -v --release {console.release[:3]}"
    placeholders = {
        "HOST:PORT": "localhost:9104",
        "HOST:9092": "localhost:9104",
        "localhost:9204": "localhost:9104",
        "CLIENT_PROPERTIES": "client.properties",
        "PASSWORD": "x",
    }
    for pattern in ("kafka-acls", "SCRAM-SHA-512", "find-hanging"):
        console.follow(recover, pattern, ".", **placeholders)
    console.expect(f"list {LOG} acls", "User:kafka")
    console.expect(f"list {LOG} scram", "kafka")
    cluster.tool("kafka-topics --delete --topic __transaction_state")


def change_configs(cluster: Cluster, console: Console) -> None:
    alter = "kafka-configs --alter"
    unclean = "unclean.leader.election.enable"
    cluster.tool(f"{alter} --broker-defaults --add-config {unclean}=true")
    console.follow(AUDIT, f"--entity-default --add-config {unclean}=false")
    console.expect(f"list {LOG} configs", f"{unclean} +false")

    # Tools before 4.0 refuse to alter a broker that has a password.
    for other in ("", ",listener.name.plaintext.ssl.key.password=x"):
        cluster.tool(f"{alter} --broker 4 --add-config log.retention.ms=1000000000{other}")
        console.follow(AUDIT, "--entity-name 4 --delete-config log.retention.ms")
        console.expect(f"list {LOG} configs", "log.retention.ms", is_there=False)

    cluster.tool(f"{alter} --broker 4 --add-config leader.replication.throttled.rate=1000")
    cluster.tool(f"{alter} --topic orders --add-config leader.replication.throttled.replicas=*")
    console.follow(AUDIT, "--entity-name orders --delete-config")
    console.expect(f"list {LOG} configs", "throttled.replicas", is_there=False)

    cluster.tool(f"{alter} --broker 5 --add-config log.retention.ms=1000000000")
    cluster.stop(5)
    console.follow(AUDIT, "--bootstrap-controller .* --entity-name 5 --delete-config")
    console.expect(f"list {LOG} configs", "log.retention.ms", is_there=False)


def lose_broker(cluster: Cluster, console: Console) -> None:
    """Broker 5 is down, and has missed the end of the only one in sync, which is broker 4."""
    cluster.stop(4)
    cluster.start(5)
    without_4 = "audit live/node-1 live/node-5 -v"
    console.follow(without_4, "--election-type unclean --topic orders")
    console.expect(f"list {LOG} partitions --columns topic,leader", "orders +5")

    add_disk(cluster, console, 6, "--ignore-formatted$")
    cluster.stop(6)
    console.follow(without_4, "unregister .*--id 6")
    console.expect(f"list {LOG} brokers", r"(?m)^ *6 ", is_there=False)


def dynamic(cluster: Cluster, console: Console) -> None:
    quorum = "controller.quorum.bootstrap.servers=localhost:9301"
    for node in (1, 4, 5, 6):
        cluster.configure(node, quorum, "unclean.leader.election.enable=false")
        cluster.nodes.format(node, "--standalone" if node == 1 else "")
    cluster.start(1, 4, 5, 6)
    cluster.create_topic("orders", "--replica-assignment 4:5")

    change_voters(cluster, console, quorum)
    revert(cluster, console)
    after_recovery(cluster, console)
    cluster.tool("kafka-topics --delete --topic a[.]b")
    change_configs(cluster, console)
    lose_broker(cluster, console)


STORIES = {"oldest": oldest, "static": static, "dynamic": dynamic}


def run(binary: Path, release: str, out: Path, stories: list[str]) -> int:
    kafka.isolate_in(out, {release, NEWEST_RELEASE, OLD_RELEASE})
    cluster = Cluster(release)
    console = Console(binary, release)
    for name in stories:
        STORIES[name](cluster, console)
        cluster.end()
    return int(console.fault_count > 0)


def main(args: list[str]) -> int:
    match args:
        case [binary, release, out, *stories] if set(stories) <= STORIES.keys():
            return run(kraftlens.find(binary), release, Path(out), stories or list(STORIES))
        case ["--help"]:
            print(__doc__)
            return 0
    print(__doc__, file=sys.stderr)
    return 2


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
