"""The steps of Drill.java and Life.java that produced the clusters in incident-moments.tar.zst.

Each run gives different IDs, offsets and leaders.
"""

import json
import subprocess

from judges.live.disasters.saved_clusters import expected, saved
from judges.support import kafka
from judges.support.clusters import copy, nodes, remove, write_hosts
from judges.support.nodes import CLUSTER_ID

# Small metadata segments and frequent snapshots make a young log look like an old one.
SETTINGS = """\
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,\
SASL_PLAINTEXT:SASL_PLAINTEXT
sasl.enabled.mechanisms=SCRAM-SHA-256
listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config=\
org.apache.kafka.common.security.scram.ScramLoginModule required;
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:ANONYMOUS
auto.create.topics.enable=false
offsets.topic.num.partitions=3
offsets.topic.replication.factor=3
offsets.retention.minutes=5256000
transaction.state.log.num.partitions=2
transaction.state.log.replication.factor=3
transaction.state.log.min.isr=2
default.replication.factor=3
min.insync.replicas=2
log.retention.hours=87600
log.roll.hours=87600
log.initial.task.delay.ms=1000
log.index.size.max.bytes=4096
log.cleaner.dedupe.buffer.size=2097152
internal.metadata.log.segment.bytes=8192
metadata.log.max.record.bytes.between.snapshots=8192
initial.broker.registration.timeout.ms=300000
controller.quorum.fetch.timeout.ms=4000
controller.quorum.retry.backoff.ms=200
num.network.threads=1
num.io.threads=2
background.threads=2
group.coordinator.threads=1
log.cleaner.backoff.ms=2000
log.retention.check.interval.ms=3000
transaction.abort.timed.out.transaction.cleanup.interval.ms=1000
auto.leader.rebalance.enable=false
group.initial.rebalance.delay.ms=0
"""
# These give each partition several segments. They are removed from the saved moments.
TEMPORARY_SETTINGS = "log.roll.ms=500\nreplica.high.watermark.checkpoint.interval.ms=2000\n"


def controller_address(node_id):
    return f"controller-{node_id}.example:{9300 + node_id}"


def write_node(cluster, role, node_id, settings):
    name = f"{role}-{node_id}"
    listeners = f"CONTROLLER://{controller_address(node_id)}"
    if role == "broker":
        listeners = f"PLAINTEXT://{name}.example:{9100 + node_id}"
        listeners += f",SASL_PLAINTEXT://{name}.example:{9200 + node_id}"

    (cluster / name).mkdir(parents=True)
    lines = [f"node.id={node_id}", f"process.roles={role}", f"listeners={listeners}", *settings]
    text = "\n".join(lines) + "\n" + SETTINGS + TEMPORARY_SETTINGS
    (cluster / name / "server.properties").write_text(text)


def write_nodes(cluster, controllers, brokers, quorum, broker_disks):
    """`broker_disks` has `{name}` in place of the broker's directory."""
    for node_id in controllers:
        write_node(cluster, "controller", node_id, [f"log.dirs=controller-{node_id}/data", quorum])
    for node_id in brokers:
        disks = broker_disks.format(name=f"broker-{node_id}")
        write_node(cluster, "broker", node_id, [disks, quorum])

    hosts = [f"{node.name}.example" for node in nodes(cluster)]
    write_hosts(cluster, ["localhost", *hosts])


def format_step(node, option=""):
    return f"storage format -t {CLUSTER_ID} -c {node.name}/server.properties {option}"


def moment(name):
    # Brokers first save their high watermarks.
    return ["sleep 3", f"moment {name}"]


def fence(broker):
    return [f"pause {broker}", f"await-fenced {broker}", "sleep 1"]


def write(more_topics=""):
    return [
        f"produce orders events ledger sessions metrics {more_topics}",
        "upsert customers-0 customers-1",
    ]


def busy(cluster):
    """Writes three static controllers and four brokers, and returns their steps."""
    controllers = (1, 2, 3)
    voters = ",".join(f"{node_id}@{controller_address(node_id)}" for node_id in controllers)
    disks = "log.dirs={name}/data\nmetadata.log.dir={name}/meta"
    write_nodes(cluster, controllers, (4, 5, 6, 7), f"controller.quorum.voters={voters}", disks)

    steps = [format_step(node) for node in nodes(cluster)]
    steps += [
        "start",
        "wait",
        "create-topic orders 4:5:6,5:6:7,6:7:4",
        "create-topic events 4:5:6 min.insync.replicas=1",
        "create-topic ledger 4:5:7,7:4:5",
        "create-topic sessions 4:5:6",
        "create-topic customers 5:6:7,4:6:5 cleanup.policy=compact min.cleanable.dirty.ratio=0.01",
        "create-topic metrics 7:6:5 retention.bytes=900",
        "create-topic alerts 4:6 min.insync.replicas=1 unclean.leader.election.enable=true",
        "create-user alice orders",
        "wait",
    ]
    steps += [*write("alerts"), "transact ledger-0", "commit billing", *write("alerts")]
    steps += moment("early")

    steps += [*write("alerts"), *write(), "delete-records orders-0 15"]
    steps += ["delete-records events-0 20", "create-user bob ledger", "commit billing", *write()]
    steps += moment("calm")

    steps += ["begin-transaction ledger-0 ledger-1", *write(), *moment("open-transaction")]
    return steps + lose_brokers_one_by_one() + interrupt_a_reassignment()


def lose_brokers_one_by_one():
    steps = ["pause broker-6", "burst orders-0 orders-1 events-0", "moment lagging"]

    steps += ["await-fenced broker-6", "sleep 1", *write(), "burst alerts-0"]
    steps += ["delete-records events-0 80", "delete-topic sessions", "sleep 1"]
    steps += ["create-topic sessions 4:5:6", "await-leader sessions-0 4", *write()]
    steps += ["commit billing", *moment("shrunk")]

    steps += [*fence("broker-5"), "produce events ledger", "burst alerts-0", *moment("elr")]
    steps += [*fence("broker-4"), "moment offline"]

    steps += ["resume broker-6", "try await-leader alerts-0 6", "sleep 2", "try produce alerts"]
    steps += moment("unclean")
    return steps + ["resume", "try wait", *write("alerts"), "commit billing", *moment("healed")]


def interrupt_a_reassignment():
    steps = [
        "configure broker default leader.replication.throttled.rate=1",
        "configure broker default follower.replication.throttled.rate=1",
        "configure topic orders leader.replication.throttled.replicas=*",
        "configure topic orders follower.replication.throttled.replicas=*",
        "reassign orders-0 7:5:6",
        "sleep 2",
        *fence("broker-7"),
        "configure topic orders leader.replication.throttled.replicas",
        "configure topic orders follower.replication.throttled.replicas",
        "try produce orders events",
        *moment("moving"),
    ]
    steps += ["resume", "try wait", *write("alerts"), "commit billing", "expect", "sleep 3"]
    return steps + ["stop broker", "stop controller", "sh cp -a --sparse=always . ../stopped"]


def initial_voter(node_id):
    return f"{node_id}@{controller_address(node_id)}:initial-voter-dir-00{node_id}A"


def five(cluster):
    """Writes five controllers of a dynamic quorum and three brokers, and returns their steps."""
    controllers = (1, 2, 3, 4, 5)
    servers = ",".join(controller_address(node_id) for node_id in controllers)
    quorum = f"controller.quorum.bootstrap.servers={servers}"
    write_nodes(cluster, controllers, (6, 7, 8), quorum, "log.dirs={name}/data,{name}/data2")

    voters = ",".join(initial_voter(node_id) for node_id in (1, 2, 3))
    voter_nodes = nodes(cluster, "controller")[:3]
    steps = []
    for node in nodes(cluster):
        if node in voter_nodes:
            steps.append(format_step(node, f"--initial-controllers {voters}"))
        else:
            steps.append(format_step(node, "--no-initial-controllers"))

    work = ["produce", "commit billing"]
    steps += ["start", "wait", "create-topic orders 6:7:8,7:8:6,8:6:7,8:7:6"]
    steps += ["create-topic events 8:6,6:7 min.insync.replicas=1", "create-user alice orders"]
    steps += ["wait", *work, "transact orders-0", *moment("early"), *work, *moment("three")]

    steps += ["add-voter controller-4", "moment four"]
    steps += ["add-voter controller-5", "create-topic payments 7:6:8", "wait", *work]
    steps += moment("five")

    steps += ["pause-followers 2", "create-topic refunds 6:8:7", "create-user bob payments"]
    steps += ["await-leader refunds-0 6", *work, *moment("two-behind")]

    steps += ["resume", "try wait", "remove-voter controller-1", "sleep 2", "try wait", *work]
    steps += moment("removed")

    steps += ["configure broker 7 replica.alter.log.dirs.io.max.bytes.per.second=1"]
    return steps + ["change-disk broker-7 orders-1", *work, *moment("future")]


def mount_small_disk(disk):
    mount = f"mkdir {disk} && mount -t tmpfs -o size=96m none {disk}"
    return f"sh mv {disk} old && {mount} && cp -aT --sparse=never old {disk} && rm -r old"


def fill_disk(disk):
    return f"sh cat /dev/zero > {disk}/filler 2> /dev/null || true"


def full(cluster):
    """Continues from the saved moment `five`."""
    copy(saved("five") / "five", cluster)
    for file in cluster.glob("*/server.properties"):
        file.write_text(file.read_text() + TEMPORARY_SETTINGS)

    steps = [mount_small_disk("broker-8/data2"), mount_small_disk("controller-2/data")]
    steps += ["start", "wait", "produce", "commit billing", *moment("room")]

    steps += [fill_disk("controller-2/data"), "create-topic refunds 6:8:7"]
    steps += ["create-user bob payments", "sleep 12", "try produce", *moment("controller-full")]

    return steps + [fill_disk("broker-8/data2"), "sleep 6", "try produce", *moment("broker-full")]


LIVES = {"busy": busy, "five": five, "full": full}


def tidy(cluster):
    """Removes what only the recording needed from a saved moment."""
    for file in cluster.glob("*/server.properties"):
        file.write_text(file.read_text().replace(TEMPORARY_SETTINGS, ""))
    for file in cluster.glob("*/*/filler"):
        file.unlink()

    # Retention may remove all but the newest messages of this partition.
    document = expected(cluster)
    if messages := document["messages"].get("metrics-0"):
        document["messages"]["metrics-0"] = dict(list(messages.items())[-10:])
    (cluster / "expected.json").write_text(json.dumps(document))


def live(kind, out):
    """Runs the steps of a cluster on real Kafka, and writes each moment to a directory in `out`."""
    cluster = out / "live"
    steps = LIVES[kind](cluster)
    # The small disks are mounted in a namespace that ends with Kafka.
    command = [*kafka.PRIVATE_MOUNTS, kafka.RUN, "drill", *steps]
    subprocess.run(command, cwd=cluster, check=True)

    remove(cluster)
    for directory in out.iterdir():
        tidy(directory)
