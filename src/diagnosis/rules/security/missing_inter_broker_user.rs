use crate::diagnosis::rules::framework::*;
use crate::kafka::codes::ScramMechanism;
use crate::kafka::secrets::is_masked_or_from_provider;
use crate::log::ServerProperties;
use regex::Regex;
use std::sync::LazyLock;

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
    properties: [NeedsStaticConfigs],
});

/// A mechanism code and a user name.
type Credential = (i8, Arc<str>);

/// A SCRAM user as which a node connects to others.
pub(crate) struct Login {
    pub mechanism: ScramMechanism,
    pub user: Arc<str>,
    /// Whether it is for the controller listener, and not for the inter-broker listener.
    pub is_for_controllers: bool,
    /// The key of its JAAS entry.
    key: String,
}

impl Login {
    /// Its key in [`Image::scram`](crate::image::Image::scram).
    pub(crate) fn credential(&self) -> Credential {
        (self.mechanism.0, Arc::clone(&self.user))
    }
}

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    // Until then, the users are in bootstrap.checkpoint or in ZooKeeper.
    let migration = context.image().zk_migration().map(|(state, _)| state);
    if context.metadata_version() == 0 || migration == Some(ZkMigrationState::PRE_MIGRATION) {
        return;
    }

    let mut missing: BTreeMap<Credential, Vec<i32>> = BTreeMap::new();
    for (id, file) in context.configs_by_node().filter(|(_, file)| file.is_broker()) {
        // A dynamic config replaces the login.
        let mut logins = find_logins(file);
        logins.retain(|login| {
            let broker = id.to_string();
            context.configs.dynamic_setting(ConfigSource::Broker, &broker, &login.key, 1).is_none()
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

/// The logins of a node, according to its `server.properties`.
pub(crate) fn find_logins(file: &ServerProperties) -> Vec<Login> {
    let to_brokers =
        file.get("inter.broker.listener.name").or(file.get("security.inter.broker.protocol"));
    let to_controllers =
        file.get_list("controller.listener.names").and_then(|names| names.first().copied());
    let connections = [
        (to_brokers, "sasl.mechanism.inter.broker.protocol", false),
        (to_controllers, "sasl.mechanism.controller.protocol", true),
    ];

    let logins = connections.into_iter().filter_map(|(listener, key, is_for_controllers)| {
        find_login(file, listener?.trim(), file.get(key)?.trim(), is_for_controllers)
    });
    logins.collect()
}

// Kafka: JaasContext.loadServerContext reads only the key with the listener and the mechanism.
fn find_login(
    file: &ServerProperties,
    listener: &str,
    mechanism_name: &str,
    is_for_controllers: bool,
) -> Option<Login> {
    let mechanism = [ScramMechanism::SHA_256, ScramMechanism::SHA_512]
        .into_iter()
        .find(|mechanism| mechanism.name() == Some(mechanism_name))?;
    if !file.listener_protocol(listener).unwrap_or(listener).to_uppercase().starts_with("SASL_") {
        return None;
    }

    // A custom handler may find its users elsewhere.
    let prefix = format!("listener.name.{listener}.{mechanism_name}").to_lowercase();
    if file.get(&format!("{prefix}.sasl.server.callback.handler.class")).is_some() {
        return None;
    }
    let key = format!("{prefix}.sasl.jaas.config");
    let user = parse_user(file.get(&key)?)?.into();
    Some(Login { mechanism, user, is_for_controllers, key })
}

/// The user of a JAAS entry, unless it is a delegation token or comes from a config provider.
fn parse_user(jaas: &str) -> Option<&str> {
    // Options are matched one after the other, so nothing inside a password passes for one.
    static OPTION: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r#"([A-Za-z_.]+) *= *("(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[^ \t;]+)"#)
            .expect("the pattern is part of the program, and a test uses it")
    });

    let mut user = None;
    for option in OPTION.captures_iter(jaas) {
        let (_, [name, value]) = option.extract();
        let value = value.trim_matches(['"', '\'']);
        match name {
            "username" => user = Some(value),
            "tokenauth" if value.eq_ignore_ascii_case("true") => return None,
            _ => {}
        }
    }
    // After a missing quote, the name would run into the password.
    user.filter(|user| !is_masked_or_from_provider(Some(user)) && !user.contains([' ', '\\']))
}
