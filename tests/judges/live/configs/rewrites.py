"""Changes to the files of a saved healthy cluster that Kafka does not mind.

Each takes the cluster's directory and the nodes to change. Real Kafka runs the result in
`network()`, where node N has the address 10.0.0.N and `balancer.example` forwards to all of them.
"""

import asyncio
import itertools
import os
import re
import shlex
import sys

from judges.support.clusters import nodes, roles, setting

BALANCER = "balancer.example"
BOOTSTRAP = "controller.quorum.bootstrap.servers"
VOTERS = "controller.quorum.voters"
# In the saved clusters, controller N listens on port 930N.
CONTROLLER_ADDRESS = re.compile(r"[\w.-]+:930(\d)\b")

# What matters of config/server.properties in Kafka 4, and of config/kraft/server.properties in 3.
EXAMPLE = """process.roles=broker,controller
node.id=1
{quorum}
listeners=PLAINTEXT://:9092,CONTROLLER://:9093
advertised.listeners=PLAINTEXT://localhost:9092
inter.broker.listener.name=PLAINTEXT
controller.listener.names=CONTROLLER
log.dirs=/tmp/kraft-combined-logs
"""


def set_line(node, key, value):
    file = node / "server.properties"
    lines = [it for it in file.read_text().splitlines() if not it.startswith(f"{key}=")]
    file.write_text("\n".join([*lines, f"{key}={value}", ""]))


def quorum_key(node):
    return VOTERS if setting(node, VOTERS) else BOOTSTRAP


def host_of(cluster, controller):
    return next(it.name for it in nodes(cluster) if it.name.endswith(f"-{controller}"))


def readdress(changed, address_of):
    """Gives each controller another address in the list by which these nodes find it."""
    for node in changed:
        key = quorum_key(node)
        value = CONTROLLER_ADDRESS.sub(lambda it: address_of(int(it[1])), setting(node, key))
        set_line(node, key, value)


def short_names(cluster, changed, rng):
    readdress(changed, lambda id: f"{host_of(cluster, id)}:930{id}")


def ip_addresses(cluster, changed, rng):
    readdress(changed, lambda id: f"10.0.0.{id}:930{id}")


def forwarded_ports(cluster, changed, rng):
    readdress(changed, lambda id: f"{BALANCER}:1930{id}")


def load_balancer(cluster, changed, rng):
    for node in changed:
        set_line(node, BOOTSTRAP, f"{BALANCER}:9093")


def rebind(changed, host):
    """Returns each controller among the nodes, with its former listeners."""
    former = []
    for node in changed:
        listeners = setting(node, "listeners")
        if found := re.search(r"CONTROLLER://[^:]*:(\d+)", listeners):
            listener = f"CONTROLLER://{host}:{found[1]}"
            set_line(node, "listeners", listeners.replace(found[0], listener))
            former.append((node, listeners))
    return former


def wildcard_listeners(cluster, changed, rng):
    rebind(changed, "")


def advertised_wildcard_listeners(cluster, changed, rng):
    for node, listeners in rebind(changed, "0.0.0.0"):
        set_line(node, "advertised.listeners", listeners)


def own_short_names(cluster, changed, rng):
    """The controllers no longer have the names that the log has, which still resolve."""
    short_names(cluster, changed, rng)
    for node in changed:
        rebind([node], node.name)


def own_ip_addresses(cluster, changed, rng):
    ip_addresses(cluster, changed, rng)
    for node in changed:
        rebind([node], f"10.0.0.{setting(node, 'node.id')}")


def retired_node(cluster, changed, rng):
    """Node 9 was a broker, or the only controller."""
    kinds = [("broker", "PLAINTEXT", 8), ("controller", "CONTROLLER", 9)]
    role, listener, voter = rng.choice(kinds)
    address = f"old-{voter}.example:930{voter}"
    is_static = quorum_key(changed[0]) == VOTERS
    lines = [
        "node.id=9",
        f"process.roles={role}",
        f"listeners={listener}://old-9.example:9309",
        "controller.listener.names=CONTROLLER",
        f"{VOTERS}={voter}@{address}" if is_static else f"{BOOTSTRAP}={address}",
        "log.dirs=/var/lib/kafka",
    ]
    (cluster / "node-9.properties").write_text("\n".join(lines) + "\n")


def unused_example(cluster, changed, rng):
    quorum = rng.choice([f"{BOOTSTRAP}=localhost:9093", f"{VOTERS}=1@localhost:9093"])
    file = cluster / rng.choice(["server.properties", "kafka/config/server.properties"])
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(EXAMPLE.format(quorum=quorum))


# A node gets at most one rewrite of each of the first two groups.
ADDRESSES = [
    short_names,
    ip_addresses,
    forwarded_ports,
    load_balancer,
    own_short_names,
    own_ip_addresses,
]
LISTENERS = [wildcard_listeners, advertised_wildcard_listeners]
LEFTOVERS = [retired_node, unused_example]


def rewrite_at_random(cluster, rng):
    """Returns the rewrites that it made: at least one."""
    made = []
    while not made:
        for group in (ADDRESSES, LISTENERS, *([it] for it in LEFTOVERS)):
            if rng.random() < (0.7 if len(group) > 1 else 0.3):
                everyone = nodes(cluster)
                some = rng.sample(everyone, rng.randint(1, len(everyone)))
                made.append(rng.choice(group))
                made[-1](cluster, rng.choice([everyone, some]), rng)
    return made


def network(cluster):
    """Writes the cluster's hosts. Returns the steps of Drill.java that set up the rest."""
    lines = ["127.0.0.1 localhost", f"10.0.0.100 {BALANCER}"]
    for node in nodes(cluster):
        lines.append(f"10.0.0.{setting(node, 'node.id')} {node.name}.example {node.name}")
    (cluster / "hosts").write_text("\n".join(lines) + "\n")

    count = sum("controller" in roles(node) for node in nodes(cluster))
    balancer = shlex.join([sys.executable, "-m", __name__, str(count)])
    return ["sh ip address add 10.0.0.1/24 dev lo", f"sh {balancer} $PPID >/dev/null &"]


async def relay(reader, writer):
    try:
        while data := await reader.read(65536):
            writer.write(data)
            await writer.drain()
    except OSError:
        pass
    writer.close()


async def listen(port, controllers):
    """Forwards each connection to the next of the controllers."""
    turns = itertools.cycle(controllers)

    async def forward(reader, writer):
        id = next(turns)
        try:
            their_reader, their_writer = await asyncio.open_connection(f"10.0.0.{id}", 9300 + id)
        except OSError:
            return writer.close()
        await asyncio.gather(relay(reader, their_writer), relay(their_reader, writer))

    return await asyncio.start_server(forward, "10.0.0.100", port)


async def balance(count, jvm):
    """Runs the load balancer until the process `jvm` has ended."""
    controllers = range(1, count + 1)
    await listen(9093, controllers)
    for id in controllers:
        await listen(19300 + id, [id])
    while os.path.exists(f"/proc/{jvm}"):
        await asyncio.sleep(0.5)
    os._exit(0)


if __name__ == "__main__":
    asyncio.run(balance(int(sys.argv[1]), sys.argv[2]))
