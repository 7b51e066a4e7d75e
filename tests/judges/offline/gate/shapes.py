"""Five clusters as people run them. They differ in how clients connect, and in who has access."""

import re

from judges.offline.gate.cluster import (
    AUTHORIZER,
    DATA_DIR,
    GROUP,
    JAAS,
    TOPIC,
    Acl,
    Cluster,
    id_of,
)

LOGIN_MODULES = {
    "SCRAM-SHA-512": JAAS,
    "PLAIN": "org.apache.kafka.common.security.plain.PlainLoginModule required",
    "GSSAPI": "com.sun.security.auth.module.Krb5LoginModule required"
    ' useKeyTab=true keyTab="/etc/kafka/kafka.keytab" principal="kafka"',
    "OAUTHBEARER": "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required",
}
EXPORTER = [Acl("exporter", "DESCRIBE", TOPIC, "*"), Acl("exporter", "DESCRIBE", GROUP, "*")]
TOOLS = [
    Acl("platform", "ALL", TOPIC, "*"),
    Acl("platform", "ALL", GROUP, "*"),
    Acl("platform", "ALL"),
    Acl("mirror-maker", "READ", TOPIC, "*"),
    Acl("mirror-maker", "DESCRIBE_CONFIGS", TOPIC, "*"),
    Acl("mirror-maker", "DESCRIBE", GROUP, "*"),
    Acl("ui", "READ", TOPIC, "*"),
    Acl("ui", "READ", GROUP, "*"),
    Acl("ui", "DESCRIBE_CONFIGS"),
    Acl("cruise-control", "DESCRIBE", TOPIC, "*"),
    Acl("cruise-control", "ALTER"),
]


class Shape(Cluster):
    """Changes use INTERNAL, CLIENT and plain user names. A shape renames them when it is saved."""

    has_scram = False
    has_authorizer = True
    standing_acls = EXPORTER
    # Further super users.
    operators = []
    controller_listener = (9093, "SSL")
    listener_names = {}
    # By listener, for those that do not use SCRAM-SHA-512.
    mechanisms = {}

    def __init__(self, seed, variant):
        super().__init__(seed, variant)
        self.listeners = dict(self.first_listeners)
        # By listener, where it is not the bound port. With None, the listener is not advertised.
        self.advertised_ports = {}
        # Each round gives all ACLs new IDs.
        self.acl_round = 0
        # Whether the files have the new listeners, while the registrations have the old ones.
        self.awaits_restart = False

        self.acls.update(self.standing_acls)
        self.users |= {acl.user: b"first" for acl in self.standing_acls}

    def acl_id(self, acl):
        return id_of(acl, self.acl_round)

    def address(self, id, listener, port):
        return self.brokers[id]["host"], port

    def mechanism(self, listener):
        return self.mechanisms.get(listener, "SCRAM-SHA-512")

    def rename_listeners(self, text):
        pattern = r"\b(CONTROLLER|INTERNAL|CLIENT|EXTERNAL)\b"
        return re.sub(pattern, lambda match: self.listener_names.get(match[0], match[0]), text)

    def listener_key(self, listener, key):
        return f"listener.name.{self.rename_listeners(listener).lower()}.{key}"

    def controller_endpoint(self, id):
        return self.rename_listeners("CONTROLLER"), f"ctl-{id}.example", *self.controller_listener

    def registered_endpoints(self, id):
        if self.awaits_restart and id in self.old.brokers:
            return self.old.advertised_endpoints(id)
        return self.advertised_endpoints(id)

    def advertised_endpoints(self, id):
        endpoints = []
        for name, (bound_port, protocol) in self.listeners.items():
            if port := self.advertised_ports.get(name, bound_port):
                address = self.address(id, name, port)
                endpoints.append((self.rename_listeners(name), *address, protocol))
        return endpoints

    def tls_lines(self, listeners):
        return {"ssl.client.auth": "required", "ssl.keystore.location": "/etc/kafka/node.p12"}

    def sasl_lines(self):
        names = [name for name, (_, protocol) in self.listeners.items() if "SASL" in protocol]
        used = {name: self.mechanism(name) for name in names}
        common = used.get("INTERNAL") or used.get("CLIENT") or used.get("PARTNER")
        lines = {
            "sasl.enabled.mechanisms": common,
            "sasl.mechanism.inter.broker.protocol": used.get("INTERNAL"),
        }

        for name, mechanism in used.items():
            jaas = LOGIN_MODULES[mechanism]
            if name == "INTERNAL":
                jaas += f' username="{self.nodes_user}" password="example"'
            if mechanism == "PLAIN":
                jaas += f' user_{self.nodes_user}="example"'
            if mechanism == "GSSAPI":
                lines["sasl.kerberos.service.name"] = "kafka"
            if mechanism != common:
                lines[self.listener_key(name, "sasl.enabled.mechanisms")] = mechanism
            lines[self.listener_key(name, f"{mechanism.lower()}.sasl.jaas.config")] = jaas + ";"
        return lines

    def role_lines(self, node):
        quorum = {id: f"ctl-{id}.example:{self.controller_listener[0]}" for id in self.voters}
        roles = []
        bound = []
        if node in self.brokers:
            roles.append("broker")
            bound += [f"{name}://:{port}" for name, (port, _) in self.listeners.items()]
        if node in self.voters:
            roles.append("controller")
            bound.append(f"CONTROLLER://{quorum[node]}")

        lines = {"process.roles": ",".join(roles), "node.id": node, "listeners": ",".join(bound)}
        if self.has_dynamic_quorum:
            lines["controller.quorum.bootstrap.servers"] = quorum[self.voters[0]]
        else:
            lines["controller.quorum.voters"] = ",".join(f"{id}@{it}" for id, it in quorum.items())
        return lines

    def properties(self, node):
        listeners = {"CONTROLLER": self.controller_listener} | self.listeners
        protocols = ",".join(f"{name}:{protocol}" for name, (_, protocol) in listeners.items())
        lines = self.role_lines(node) | {
            "listener.security.protocol.map": protocols,
            "controller.listener.names": "CONTROLLER",
            "log.dirs": DATA_DIR,
            "log.retention.hours": 168,
            "num.io.threads": 8,
            "default.replication.factor": 3,
        }

        if encrypted := [name for name, (_, protocol) in listeners.items() if "SSL" in protocol]:
            lines |= self.tls_lines(encrypted)
        if self.has_authorizer:
            lines["authorizer.class.name"] = AUTHORIZER
            lines["super.users"] = ";".join(map(self.principal, self.super_users + self.operators))
        if node in self.brokers:
            lines |= self.sasl_lines()
            lines["inter.broker.listener.name"] = "INTERNAL"
            lines["broker.rack"] = self.rack(node)

        lines |= self.lines[node]
        lines = {key: self.rename_listeners(str(it)) for key, it in lines.items() if it is not None}
        if node in self.brokers:
            endpoints = self.advertised_endpoints(node)
            addresses = [f"{name}://{host}:{port}" for name, host, port, _ in endpoints]
            lines["advertised.listeners"] = ",".join(addresses)
        return lines


class Tools(Shape):
    """SCRAM. An administrator, MirrorMaker, a UI and Cruise Control have ACLs on all topics."""

    first_listeners = {"INTERNAL": (9092, "SASL_SSL"), "CLIENT": (9094, "SASL_SSL")}
    standing_acls = TOOLS
    has_scram = True


class Strimzi(Shape):
    """Mutual TLS, with Strimzi's listeners, node ports and super users, and a static quorum."""

    first_listeners = {
        "INTERNAL": (9091, "SSL"),
        "CLIENT": (9093, "SSL"),
        "EXTERNAL": (9094, "SSL"),
    }
    listener_names = dict(
        CONTROLLER="CONTROLPLANE-9090",
        INTERNAL="REPLICATION-9091",
        CLIENT="TLS-9093",
        EXTERNAL="EXTERNAL-9094",
    )
    controller_listener = (9090, "SSL")
    has_dynamic_quorum = False
    operators = [
        "CN=prod-entity-user-operator,O=io.strimzi",
        "CN=prod-cruise-control,O=io.strimzi",
        "CN=cluster-operator,O=io.strimzi",
    ]

    def principal(self, user):
        if user == self.nodes_user:
            return "User:CN=prod-kafka,O=io.strimzi"
        if user in ("*", "ANONYMOUS") or "=" in user:
            return f"User:{user}"
        return f"User:CN={user}"

    def address(self, id, listener, port):
        if listener != "EXTERNAL":
            return super().address(id, listener, port)
        broker = self.brokers[id]
        return f"192.0.2.{broker.get('machine', id)}", broker.get("node_port", 32000 + id)

    def tls_lines(self, listeners):
        common = super().tls_lines(listeners).items()
        return {self.listener_key(name, key): value for name in listeners for key, value in common}


class Kerberos(Shape):
    """Clients use GSSAPI without TLS, and brokers use PLAIN with TLS."""

    first_listeners = {"INTERNAL": (9092, "SASL_SSL"), "CLIENT": (9094, "SASL_PLAINTEXT")}
    mechanisms = dict(INTERNAL="PLAIN", CLIENT="GSSAPI")


class OAuth(Shape):
    """Clients use OAUTHBEARER, and brokers use mutual TLS. Tools have ACLs on all topics."""

    first_listeners = {"INTERNAL": (9092, "SSL"), "CLIENT": (9094, "SASL_SSL")}
    mechanisms = dict(CLIENT="OAUTHBEARER")
    standing_acls = TOOLS

    def principal(self, user):
        if user == self.nodes_user:
            return f"User:CN={user}"
        if user in self.apps:
            return f"User:service-account-{user}"
        return f"User:{user}"


class Open(Shape):
    """PLAINTEXT, without an authorizer or racks. Three brokers also form a static quorum."""

    first_listeners = {"INTERNAL": (9092, "PLAINTEXT"), "CLIENT": (9094, "PLAINTEXT")}
    controller_listener = (9093, "PLAINTEXT")
    has_authorizer = False
    has_dynamic_quorum = False

    def __init__(self, seed, variant):
        super().__init__(seed, variant)
        self.voters = [4, 5, 6]
        self.acls = set()
        self.quotas = {}

    def rack(self, id):
        return None


SECURED = [Tools, Strimzi, Kerberos, OAuth]
SHAPES = [*SECURED, Open]
WITH_SASL = [Tools, Kerberos, OAuth]
