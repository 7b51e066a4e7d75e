"""Stories about the authorizer, ACLs and SCRAM users."""

from confluent_kafka.admin import (
    AclBindingFilter,
    AclOperation,
    AclPermissionType,
    ResourcePatternType,
    ResourceType,
)

from judges.live.advice.clients import within
from judges.live.advice.cluster import SMALL_CLUSTER
from judges.live.advice.quorum import static_voters
from judges.live.advice.story import story

AUTHORIZER_CLASS = {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
}
# The nodes do not authenticate to each other.
SUPER_USERS = {"super.users": "User:ANONYMOUS"}
AUTHORIZER = AUTHORIZER_CLASS | SUPER_USERS
WRITE_ORDERS = "--topic orders --operation write"

SCRAM = {
    "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256",
    "listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config": (
        "org.apache.kafka.common.security.scram.ScramLoginModule required"
        ' username="carol" password="carol";'
    ),
}
ADD_CAROL = "kafka-configs --alter --user carol --add-config SCRAM-SHA-256=[password=carol]"
FORMAT_WITH_CAROL = "--add-scram SCRAM-SHA-256=[name=carol,password=carol]"


def acl(action, user, rule, effect="allow"):
    return f"kafka-acls --{action} --force --{effect}-principal 'User:{user}' {rule}"


def writers(c):
    return [user for user in ("alice", "bob") if c.can_write("orders", user=user)]


def create_with_authorizer(c, settings=None):
    c.create([4], every=AUTHORIZER | (settings or {}), brokers=SMALL_CLUSTER)
    c.topic("orders", "4")


@story
def authorizer_mismatch(c):
    """Only the brokers have an authorizer and super users, so no ACL can be created."""
    c.create(brokers=AUTHORIZER)
    c.topic("orders", "4:5:6")
    grant = acl("add", "alice", WRITE_ORDERS)
    c.given("ACLs are refused", not c.tool(grant).is_accepted)

    warning = c.audit("before").warning("static-config-drift", "to super.users on all")
    c.check("audit warns that nodes can be cut off", "cuts off any node" in warning, warning)
    c.edit([1], SUPER_USERS)
    c.edit([1], AUTHORIZER_CLASS)
    c.check("the controller starts", c.restart(1))
    c.follow(grant)
    c.check("only alice can write", within(5, lambda: writers(c) == ["alice"]))
    c.check_silence("config-mismatch", "static-config-drift")


@story
def super_users_of_brokers(c):
    """All nodes have an authorizer, but only the broker has super users."""
    open_by_default = {"allow.everyone.if.no.acl.found": "true"}
    c.create([4], every=AUTHORIZER_CLASS | open_by_default, brokers=SMALL_CLUSTER | SUPER_USERS)
    c.topic("orders", "4")
    c.do(acl("add", "alice", WRITE_ORDERS))
    change = "kafka-configs --alter --topic orders --add-config segment.ms=3600000"
    c.given("the super user writes", c.can_write("orders"))
    c.given("it may not change the topic", not c.tool(change).is_accepted)

    warning = c.audit("before").warning("config-mismatch", "set super.users on the controllers")
    c.check("audit warns that this opens access", "open access" in warning, warning)
    c.edit([1], SUPER_USERS)
    c.check("it may change the topic", c.restart(1) and c.tool(change).is_accepted)
    audit = c.audit("after")
    c.check("the nodes agree", "config-mismatch" not in audit.codes, audit)


@story
def unenforced_acls(c):
    """The authorizer was disabled. It is enabled as advised, and then without the nodes' principal."""
    create_with_authorizer(c)
    c.do(acl("add", "alice", WRITE_ORDERS))
    c.edit([1, 4], dict.fromkeys(AUTHORIZER))
    c.restart(1, 4)
    c.given("bob writes", "bob" in writers(c))

    warning = c.audit("before").warning("unenforced-acls", "to super.users on all")
    c.edit([1, 4], AUTHORIZER)
    c.check("the nodes start", c.restart(1, 4))
    c.check("only alice can write", writers(c) == ["alice"])
    c.check_silence("unenforced-acls")

    c.edit([1, 4], {"super.users": "User:admin"})
    c.stop(4)
    c.stop(1)
    c.start(1)
    c.given("the broker is cut off", not c.start(4))
    c.check("audit has warned of that", "cuts off any node" in warning, warning)


@story
def acls(c):
    """Six kinds of ACL that audit names, on a cluster that is closed by default."""
    create_with_authorizer(c)

    def replace(code, words, wrong, before, right, after):
        """`wrong` and `right` are the last arguments of `acl`."""
        c.do(acl("add", *wrong))
        c.given(code, writers(c) == before)
        c.audit(code).advises(code, words)
        if right:
            c.follow(acl("add", *right))
        c.follow(acl("remove", *wrong))
        c.check(f"{code}: the right clients can write", writers(c) == after)
        c.check_silence(code)

    alice = ["alice"]
    both = ["alice", "bob"]
    to_all = ("*", "--topic '*' --operation write")
    replace(
        "permissive-acl", "grant it to them by name", to_all, both, ("alice", WRITE_ORDERS), alice
    )
    deny_all = ("*", "--topic '*' --operation all", "deny")
    replace("denied-to-everyone", "remove the ACL", deny_all, [], None, alice)
    narrower = ("alice", f"{WRITE_ORDERS} --allow-host 127.0.0.1")
    replace("shadowed-acl", "no action is needed", narrower, alice, None, alice)
    dangling = ("bob", "--topic gone --operation write")
    replace("dangling-acl", "remove its ACLs", dangling, alice, None, alice)
    by_name = ("bob", f"{WRITE_ORDERS} --allow-host localhost")
    by_address = ("bob", f"{WRITE_ORDERS} --allow-host 127.0.0.1")
    replace("unmatched-acl-host", "add an ACL with the address", by_name, alice, by_address, both)

    # This release refuses to create an ACL without a principal type, so only the requests are tried.
    run = c.tool(f"kafka-acls --remove --force --allow-principal alice {WRITE_ORDERS}")
    c.check("untyped-principal: the tool rejects such a principal", not run.is_accepted, run.reason)
    resource = (ResourceType.TOPIC, "orders", ResourcePatternType.LITERAL)
    untyped = AclBindingFilter(*resource, "alice", "*", AclOperation.WRITE, AclPermissionType.ALLOW)
    admin = c.admin()
    error = admin.delete_acls([untyped])[untyped].exception(10)
    c.check("untyped-principal: deleteAcls takes it", error is None, error or "")
    c.check("untyped-principal: the other ACLs stay", writers(c) == both)


@story
def permissive_open(c):
    """Everyone may read all topics of a cluster that is open by default. Alice needs only orders."""
    create_with_authorizer(c, {"allow.everyone.if.no.acl.found": "true"})
    c.topic("payments", "4")
    read_all = "--topic '*' --operation read"
    c.do(acl("add", "*", read_all))
    c.given("bob cannot write", not c.can_write("payments", user="bob"))

    audit = c.audit("before")
    audit.advises("permissive-acl", "grant it to them by name")
    warning = audit.warning("permissive-acl", "remove this ACL")
    c.follow(acl("add", "alice", "--topic orders --operation read"), acl("remove", "*", read_all))
    c.check("alice can read", c.read("orders", "alice") == 0)
    c.given("a topic without another ACL is open", c.can_write("payments", user="bob"))
    c.check("audit has warned of that", "every resource has another ACL" in warning, warning)

    c.follow(acl("add", "admin", "--topic payments --operation read"))
    c.check("with another ACL, bob cannot write", not c.can_write("payments", user="bob"))
    c.check_silence("permissive-acl")


@story
def bootstrap_user(c):
    """--add-scram was passed only to a controller that started late."""
    c.create(
        [2, 3, 4],
        flags={3: FORMAT_WITH_CAROL},
        every=static_voters(1, 2, 3),
        brokers=SCRAM | SMALL_CLUSTER,
        start=[2, 4],
    )
    c.start(3)
    c.topic("orders", "4")

    def can_log_in():
        return c.can_write("orders", user="carol", sasl_mechanism="SCRAM-SHA-256")

    c.given("carol cannot log in", not can_log_in())
    c.audit("before").advises("missing-bootstrap-user", "create the user with kafka-configs.sh")
    c.follow(ADD_CAROL)
    c.check("carol can log in", can_log_in())
    c.check_silence("missing-bootstrap-user")


@story
def inter_broker_user(c):
    """The SCRAM user of the brokers is deleted."""
    login = {
        "inter.broker.listener.name": "SASL_PLAINTEXT",
        "sasl.mechanism.inter.broker.protocol": "SCRAM-SHA-256",
    }
    c.create(flags={1: FORMAT_WITH_CAROL}, brokers=SCRAM | login)
    c.topic("orders", "4:5:6", "min.insync.replicas=2")
    c.do("kafka-configs --alter --user carol --delete-config SCRAM-SHA-256")

    audit = c.audit("before")
    audit.advises("missing-inter-broker-user", "create the credential with kafka-configs.sh")
    c.follow(ADD_CAROL)
    c.check("a restarted broker replicates", c.restart(6) and c.settle() and c.can_write("orders"))
    c.check_silence("missing-inter-broker-user")
