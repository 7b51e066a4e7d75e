use crate::diagnosis::rules::framework::*;
use crate::kafka::codes::ScramMechanism;
use crate::model::access::{Credential, Login, find_logins};

pub(crate) const RULE: Rule = rule!("missing-inter-broker-user",
    Severity::Error, Check::State(check), {
    title: "Missing SCRAM users that brokers authenticate as",
    summary: SummaryTemplate::WithCount(
        "SCRAM user(s) that brokers authenticate as {does|do} not exist",
    ),
    meaning:
        "A broker's server.properties specifies this user for connections to other brokers or to \
         the controllers, but the metadata has no credential for that user and mechanism. Existing \
         connections keep working, so replication may not stop until the next restart.",
    advice:
        "Create the credential with kafka-configs.sh, using the password from server.properties. \
         Do not restart any broker until then.",
    kafka_references: "ScramPublisher, sasl.mechanism.inter.broker.protocol, KIP-900",
    properties: [NeedsStaticConfigs, ReadsCredentials],
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    // Until then, the users are in bootstrap.checkpoint or in ZooKeeper.
    let migration = context.image().zk_migration().map(|(state, _)| state);
    if context.metadata_version() == 0 || migration == Some(ZkMigrationState::PRE_MIGRATION) {
        return;
    }

    let mut missing: BTreeMap<Credential, Vec<i32>> = BTreeMap::new();
    for file in context.open_files(NodeSet::Brokers, violations) {
        let Some(id) = file.node_id() else { continue };
        if !file.is_broker() {
            continue;
        }

        // A dynamic config replaces the login.
        let mut logins = find_logins(file);
        logins.retain(|login| {
            let broker = id.to_string();
            context.configs.dynamic_setting(ConfigSource::Broker, &broker, &login.key).is_none()
        });

        for credential in logins.iter().map(Login::credential).collect::<BTreeSet<_>>() {
            if !context.image().scram().contains_key(&credential) {
                missing.entry(credential).or_default().push(id);
            }
        }
    }

    for ((mechanism, user), brokers) in missing {
        violations.set_summary_if_one(format!(
            "inter-broker user {user} has no {} credential",
            ScramMechanism(mechanism).display_name()
        ));
        let detail = format!("needed by {}", join_with_noun("broker", &brokers));
        violations.add(Id::Scram(mechanism, user), None, detail);
    }
    violations.set_kafka_behavior(
        "Kafka rejects every new connection between the nodes, including all those after a restart.",
    );
    violations.add_fix(
        "create the credential with kafka-configs.sh, using the password from server.properties. \
         Until then, do not restart a broker that is running",
    );
    // Checked with Kafka 4.4.0: --bootstrap-controller cannot change SCRAM credentials.
    violations.add_dangerous_fix(
        "if nobody can log in, and you accept that this opens the cluster to whoever can reach the \
         new listener",
        "give one broker a temporary listener without SCRAM, whose principal is in super.users. \
         Use it to create the credential, and the user's ClusterAction ACL if that is missing too",
    );
    // A single broker replicates nothing.
    violations.count_partitions(context, |partition| partition.has_lagging_replica());
    if context.registered_brokers().count() == 1 {
        violations.set_severity(Severity::Warning);
    }
}
