"""The secured cluster of release_drill.py: TLS on every listener, SCRAM, and enforced ACLs.

Controllers identify each other by a certificate, which is in super.users because the quorum must
form before any ACL is loaded. Brokers log in to each other with SCRAM. Their user is often a super
user too, but here it has an ACL, so that lost metadata takes both its password and its rights.
"""

import shlex
import subprocess
from pathlib import Path

from confluent_kafka.admin import (
    AclBinding,
    AclOperation,
    AclPermissionType,
    ResourcePatternType,
    ResourceType,
)

MECHANISM = "SCRAM-SHA-512"
# `shop` writes and reads the messages. `guest` can log in, but has no ACL.
CLIENT_USERS = ("admin", "shop", "guest")
CERTIFICATE = Path("tls/certificate.pem")
KEYSTORE = Path("tls/keystore.pem")
TOOL_CONFIG = Path("tls/tool.conf")
TEMPORARY_ADDRESS = "localhost:9201"
TOOLS = {"kafka-acls.sh": "acls", "kafka-configs.sh": "configs"}
# What a plan must mention if the users and ACLs are lost.
EXPECTED_ADVICE = ("temporary listener", "super.users", *TOOLS)


def password(user):
    return f"{user}-secret"


def create_certificate():
    """One self-signed certificate serves all nodes."""
    CERTIFICATE.parent.mkdir()
    command = ["openssl", "req", "-x509", "-nodes", "-newkey", "ec"]
    command += ["-pkeyopt", "ec_paramgen_curve:prime256v1", "-subj", "/CN=node"]
    command += ["-addext", "subjectAltName=DNS:localhost", "-keyout", KEYSTORE, "-out", CERTIFICATE]
    subprocess.run(command, capture_output=True, check=True)
    KEYSTORE.write_text(KEYSTORE.read_text() + CERTIFICATE.read_text())


def tls_settings():
    return f"""\
ssl.keystore.type=PEM
ssl.keystore.location={KEYSTORE.absolute()}
ssl.truststore.type=PEM
ssl.truststore.location={CERTIFICATE.absolute()}
"""


def server_settings():
    return f"""\
listener.security.protocol.map=BROKER:SASL_SSL,CONTROLLER:SSL
listener.name.controller.ssl.client.auth=required
sasl.enabled.mechanisms={MECHANISM}
sasl.mechanism.inter.broker.protocol={MECHANISM}
listener.name.broker.{MECHANISM.lower()}.sasl.jaas.config=\
org.apache.kafka.common.security.scram.ScramLoginModule required \
username="broker" password="{password("broker")}";
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:CN=node;User:admin
{tls_settings()}"""


def format_options():
    """The options of kafka-storage that create all users."""
    options = []
    for user in ("broker", *CLIENT_USERS):
        options += ["--add-scram", f"{MECHANISM}=[name={user},password={password(user)}]"]
    return options


def client_settings(user):
    return {
        "security.protocol": "SASL_SSL",
        "ssl.ca.location": str(CERTIFICATE),
        "sasl.mechanism": MECHANISM,
        "sasl.username": user,
        "sasl.password": password(user),
    }


def allow(admin, user, operation, resource_type, name):
    acl = AclBinding(
        restype=resource_type,
        name=name,
        resource_pattern_type=ResourcePatternType.LITERAL,
        principal=f"User:{user}",
        host="*",
        operation=operation,
        permission_type=AclPermissionType.ALLOW,
    )
    admin.create_acls([acl])[acl].result()


def allow_brokers(admin):
    # librdkafka calls the cluster resource BROKER.
    allow(admin, "broker", AclOperation.CLUSTER_ACTION, ResourceType.BROKER, "kafka-cluster")


def allow_shop(admin):
    for resource_type in (ResourceType.TOPIC, ResourceType.GROUP, ResourceType.TRANSACTIONAL_ID):
        allow(admin, "shop", AclOperation.ALL, resource_type, "*")


def with_temporary_listener(settings):
    """Adds a listener that accepts the certificate to the text of a server.properties."""
    settings = settings.replace("\nlisteners=", f"\nlisteners=RECOVERY://{TEMPORARY_ADDRESS},")
    settings = settings.replace("protocol.map=", "protocol.map=RECOVERY:SSL,")
    return settings + "listener.name.recovery.ssl.client.auth=required\n"


def find_commands(advice):
    """The commands that `recover` printed, with their placeholders filled in."""
    advice = advice.replace("HOST:PORT", TEMPORARY_ADDRESS)
    advice = advice.replace("CLIENT_PROPERTIES", str(TOOL_CONFIG))
    advice = advice.replace("PASSWORD", password("broker"))
    lines = [line.strip() for line in advice.splitlines()]
    return [shlex.split(line) for line in lines if line.startswith(tuple(TOOLS))]


def restore_access(cluster, advice):
    """Runs the plan's commands for the brokers, and creates the other users again."""
    TOOL_CONFIG.write_text(f"security.protocol=SSL\n{tls_settings()}")
    for tool, *args in find_commands(advice):
        cluster.run_tool(TOOLS[tool], *args)

    connection = ["--bootstrap-server", TEMPORARY_ADDRESS, "--command-config", TOOL_CONFIG]
    for user in CLIENT_USERS:
        entity = ["--entity-type", "users", "--entity-name", user]
        change = ["--alter", "--add-config", f"{MECHANISM}=[password={password(user)}]"]
        cluster.run_tool("configs", *connection, *entity, *change)
