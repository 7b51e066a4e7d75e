//! Command lines for the admin tools in Kafka's `bin` directory. No other module spells them out.
//!
//! The options are those of Kafka 4.4. Whether a release has a command at all is for the caller to
//! check.

use crate::base::ids::{NodeId, Uuid};
use crate::base::problem::{Command, ConfigEdit, ConfigScope, Fix};

/// The file that a user saves the offsets of consumer groups in.
pub(crate) const OFFSETS_FILE: &str = "offsets.csv";

/// What shows the static configs of running nodes, for a sentence that names its output.
pub(crate) const DESCRIBE_ALL: &str = "kafka-configs.sh --describe --all";

/// Where the admin tools can connect, as `host:port`. A command shows `HOST:PORT` in place of an
/// unknown address.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Endpoints {
    /// A broker, preferably one that is up.
    pub broker: Option<String>,
    /// The voters. The log has their addresses from Kafka 3.7 on, which also added
    /// `--bootstrap-controller` (KIP-919).
    pub controllers: Vec<String>,
}

/// One run of an admin tool. Names are raw: nothing is quoted for a shell.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum AdminCommand {
    UnregisterBroker(NodeId),
    /// Needs metadata.version 4.4-IV2 (KIP-1312).
    UnregisterController(NodeId),
    /// Only a patched Kafka has it (KAFKA-20295).
    DecommissionController(NodeId),
    /// Runs on the new voter, whose id and listeners it reads from `server.properties` (KIP-853).
    AddController,
    /// Removes the voter with this id and directory id (KIP-853).
    RemoveController {
        id: NodeId,
        directory_id: Uuid,
    },
    /// Shows the leader, and how far each replica of the metadata log lags.
    DescribeQuorum,
    /// Raises metadata.version to that of a release, such as `3.9`.
    UpgradeMetadataVersion {
        release: String,
    },
    /// Sets features to these levels.
    UpdateFeatures(UpgradeType, Vec<(String, i16)>),
    /// Sets all features to those of a release, such as `4.4`. Tools before 4.0 can set only
    /// metadata.version that way.
    UpdateFeaturesToRelease {
        update: UpgradeType,
        version: String,
        only_metadata_version: bool,
    },
    /// Changes configs, quotas or SCRAM credentials.
    AlterConfigs(ConfigChange),
    /// Elects a replica that is out of sync as the leader of this topic's partition.
    ElectUnclean {
        topic: String,
        partition: i32,
    },
    /// Lists the open transactions on a broker that no coordinator will end (KIP-664).
    FindHangingTransactions(NodeId),
    /// Prints the offsets of all consumer groups as CSV. The groups must have no members.
    ExportGroupOffsets,
    /// Sets those of the group `GROUP` from [`OFFSETS_FILE`].
    // Kafka: 3.9 does not list a group that has moved, so --all-groups would leave it out.
    ImportGroupOffsets,
    /// Prints every offset that was committed, whichever partition holds it.
    ReadOffsetsTopic {
        is_before_3_9: bool,
    },
    /// Creates a topic with these configs, unless it exists.
    CreateTopic(String, TopicLayout, Vec<(String, String)>),
    /// Deletes a topic, if it exists.
    DeleteTopic(String),
    AddAcl(AclBinding),
    /// Removes an ACL, with all its duplicates.
    RemoveAcl(AclBinding),
}

/// The permitted direction of a feature update.
// Kafka: FeatureUpdate.UpgradeType.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum UpgradeType {
    /// Up only.
    Upgrade,
    /// Down, when no metadata is lost.
    SafeDowngrade,
    /// Down, even if metadata is lost. No release supports this for metadata.version.
    UnsafeDowngrade,
}

/// The options of `kafka-configs.sh --alter`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ConfigChange {
    /// Entity types, such as `topics`, each with a name; `None` is the default entity. A quota can
    /// have two.
    pub entity: Vec<(&'static str, Option<String>)>,
    /// Keys and values. A value with a comma is put in brackets; one with brackets of its own needs
    /// `add_config_file`.
    pub set: Vec<(String, String)>,
    /// A properties file with keys and values.
    pub add_config_file: Option<String>,
    /// Keys to delete.
    pub delete: Vec<String>,
    /// Whether to send it to the controllers, which accept it even if no broker is up.
    pub is_sent_to_controllers: bool,
}

impl ConfigChange {
    /// Deletes one key of an entity.
    pub(crate) fn delete(entity_type: &'static str, name: Option<&str>, key: &str) -> Self {
        Self {
            entity: vec![(entity_type, name.map(str::to_owned))],
            delete: vec![key.to_owned()],
            ..Self::default()
        }
    }

    /// The fix that runs it. `purpose` says what it does.
    pub(crate) fn into_fix(self, purpose: String, endpoints: &Endpoints) -> Fix {
        let config_edits = self.broker_edits();
        let command = AdminCommand::AlterConfigs(self).command(endpoints);
        Fix { config_edits, ..Fix::new(purpose).command(command) }
    }

    /// What it does to broker configs. Empty for any other entity.
    pub(crate) fn broker_edits(&self) -> Vec<ConfigEdit> {
        let [("brokers", name)] = self.entity.as_slice() else { return Vec::new() };
        let scope = match name.as_deref().map(str::parse) {
            None => ConfigScope::ClusterDefault,
            Some(Ok(id)) => ConfigScope::Broker(id),
            Some(Err(_)) => return Vec::new(),
        };

        let mut edits = Vec::new();
        for (key, value) in &self.set {
            edits.push(ConfigEdit { scope, key: key.clone(), value: Some(value.clone()) });
        }
        for key in &self.delete {
            edits.push(ConfigEdit { scope, key: key.clone(), value: None });
        }
        edits
    }

    /// Sets one key of an entity.
    pub(crate) fn set(
        entity_type: &'static str,
        name: Option<&str>,
        key: &str,
        value: &str,
    ) -> Self {
        let set = vec![(key.to_owned(), value.to_owned())];
        Self { entity: vec![(entity_type, name.map(str::to_owned))], set, ..Self::default() }
    }
}

/// The partitions and replicas of a new topic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum TopicLayout {
    /// The brokers of each partition: `1:2,2:3`.
    Assignment(String),
    Counts {
        partitions: usize,
        replicas: usize,
    },
}

/// An ACL in the terms of `kafka-acls.sh`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct AclBinding {
    /// The option for the resource type, such as `--topic`, and the resource's name. `--cluster`
    /// takes no name.
    pub resource_option: (&'static str, Option<String>),
    /// Whether the name is a prefix rather than a literal.
    pub is_prefixed: bool,
    /// Whether it allows rather than denies.
    pub is_allow: bool,
    /// Such as `User:alice`.
    pub principal: String,
    /// An address, or `*`.
    pub host: String,
    /// As the tool spells it: `DescribeConfigs`.
    pub operation: String,
}

impl AdminCommand {
    /// The command line for a cluster with these endpoints.
    pub(crate) fn command(&self, endpoints: &Endpoints) -> Command {
        let controllers = endpoints.controllers.join(",");
        let connection = match self {
            // The brokers may be down, and so may any one voter.
            Self::AlterConfigs(change) if change.is_sent_to_controllers => {
                let known = if controllers.is_empty() { "HOST:9093" } else { &controllers };
                ["--bootstrap-controller", known]
            }
            Self::AddController | Self::RemoveController { .. } | Self::DescribeQuorum
                if !controllers.is_empty() =>
            {
                ["--bootstrap-controller", &controllers]
            }
            _ => ["--bootstrap-server", endpoints.broker.as_deref().unwrap_or("HOST:9092")],
        };
        self.command_with(&connection)
    }

    /// The command line with these options for the connection.
    pub(crate) fn command_with(&self, connection: &[&str]) -> Command {
        Command { argv: in_utf8_locale(self.argv(connection)), needs_leader: true }
    }

    /// The tool and its arguments, with `connection` where the tool expects
    /// `--bootstrap-server HOST:PORT`.
    pub(crate) fn argv(&self, connection: &[&str]) -> Vec<String> {
        let tool = |name| Argv::default().args(&[name]).args(connection);
        let cluster = |action| Argv::default().args(&["kafka-cluster.sh", action]).args(connection);
        let features = |update| {
            tool("kafka-features.sh").args(match update {
                UpgradeType::Upgrade => &["upgrade"],
                UpgradeType::SafeDowngrade => &["downgrade"],
                UpgradeType::UnsafeDowngrade => &["downgrade", "--unsafe"],
            })
        };
        let quorum = || tool("kafka-metadata-quorum.sh");
        let election = |kind| tool("kafka-leader-election.sh").option("--election-type", kind);
        let topics = |action| tool("kafka-topics.sh").args(&[action]);
        let reset_offsets = || tool("kafka-consumer-groups.sh").args(&["--reset-offsets"]);
        // Kafka: TopicCommand takes the name of an existing topic as a regular expression.
        let pattern = |topic: &str| topic.replace('.', "[.]");
        let argv = match self {
            Self::UnregisterBroker(id) => cluster("unregister").option("--id", id),
            Self::UnregisterController(id) => cluster("unregister-controller").option("--id", id),
            Self::DecommissionController(id) => {
                cluster("decommission-controller").option("--id", id)
            }
            Self::AddController => {
                quorum().option("--command-config", "server.properties").args(&["add-controller"])
            }
            Self::RemoveController { id, directory_id } => quorum()
                .args(&["remove-controller"])
                .option("--controller-id", id)
                .option("--controller-directory-id", directory_id),
            Self::DescribeQuorum => quorum().args(&["describe", "--replication"]),
            Self::UpgradeMetadataVersion { release } => {
                features(UpgradeType::Upgrade).option("--metadata", release)
            }
            Self::UpdateFeatures(update, levels) => {
                let argv = features(*update);
                levels.iter().fold(argv, |argv, (name, level)| {
                    argv.option("--feature", format!("{name}={level}"))
                })
            }
            Self::UpdateFeaturesToRelease { update, version, only_metadata_version } => {
                features(*update).option(
                    if *only_metadata_version { "--metadata" } else { "--release-version" },
                    version,
                )
            }
            Self::AlterConfigs(change) => tool("kafka-configs.sh").config_change(change),
            Self::ElectUnclean { topic, partition } => {
                election("unclean").option("--topic", topic).option("--partition", partition)
            }
            Self::FindHangingTransactions(id) => {
                tool("kafka-transactions.sh").args(&["find-hanging"]).option("--broker-id", id)
            }
            Self::ExportGroupOffsets => reset_offsets()
                .args(&["--all-groups", "--all-topics"])
                .args(&["--to-current", "--dry-run", "--export"]),
            Self::ImportGroupOffsets => reset_offsets()
                .option("--group", "GROUP")
                .option("--from-file", OFFSETS_FILE)
                .args(&["--execute"]),
            Self::ReadOffsetsTopic { is_before_3_9 } => {
                let formatter = if *is_before_3_9 {
                    "kafka.coordinator.group.GroupMetadataManager$OffsetsMessageFormatter"
                } else {
                    "org.apache.kafka.tools.consumer.OffsetsMessageFormatter"
                };
                tool("kafka-console-consumer.sh")
                    .option("--topic", "__consumer_offsets")
                    .args(&["--from-beginning"])
                    .option("--timeout-ms", 20_000)
                    .option("--formatter", formatter)
            }
            Self::CreateTopic(topic, layout, configs) => {
                let mut argv =
                    topics("--create").option("--topic", topic).args(&["--if-not-exists"]);
                for (key, value) in configs {
                    argv = argv.option("--config", format!("{key}={value}"));
                }
                match layout {
                    TopicLayout::Assignment(brokers) => {
                        argv.option("--replica-assignment", brokers)
                    }
                    TopicLayout::Counts { partitions, replicas } => argv
                        .option("--partitions", partitions)
                        .option("--replication-factor", replicas),
                }
            }
            Self::DeleteTopic(topic) => {
                topics("--delete").option("--topic", pattern(topic)).args(&["--if-exists"])
            }
            Self::AddAcl(acl) => tool("kafka-acls.sh").args(&["--add"]).acl(acl),
            Self::RemoveAcl(acl) => tool("kafka-acls.sh").args(&["--remove"]).acl(acl),
        };
        argv.0
    }
}

/// Without a locale, as in cron and most containers, Java reads each byte outside ASCII in an
/// argument as U+FFFD. The tool would then succeed, for another name.
fn in_utf8_locale(mut argv: Vec<String>) -> Vec<String> {
    if !argv.iter().all(|word| word.is_ascii()) {
        argv.splice(0..0, ["env".to_owned(), "LC_ALL=C.UTF-8".to_owned()]);
    }
    argv
}

#[derive(Default)]
struct Argv(Vec<String>);

impl Argv {
    fn args(mut self, args: &[&str]) -> Self {
        self.0.extend(args.iter().map(|arg| (*arg).to_owned()));
        self
    }

    /// A value that starts with `-`, as one id in 64 does, is joined with `=` so that it is not
    /// parsed as an option.
    fn option(self, name: &str, value: impl ToString) -> Self {
        let value = value.to_string();
        if value.starts_with('-') {
            self.args(&[&format!("{name}={value}")])
        } else {
            self.args(&[name, &value])
        }
    }

    fn option_if_some(self, name: &str, value: Option<impl ToString>) -> Self {
        value.into_iter().fold(self, |argv, value| argv.option(name, value))
    }

    fn config_change(self, change: &ConfigChange) -> Self {
        let argv =
            change.entity.iter().fold(self.args(&["--alter"]), |argv, (entity_type, name)| {
                match name {
                    Some(name) => {
                        argv.option("--entity-type", entity_type).option("--entity-name", name)
                    }
                    None => argv.option("--entity-type", entity_type).args(&["--entity-default"]),
                }
            });
        let pair = |(key, value): &(String, String)| {
            if value.contains(',') { format!("{key}=[{value}]") } else { format!("{key}={value}") }
        };
        let list = |items: &[String]| (!items.is_empty()).then(|| items.join(","));
        argv.option_if_some("--add-config", list(&change.set.iter().map(pair).collect::<Vec<_>>()))
            .option_if_some("--add-config-file", change.add_config_file.as_ref())
            .option_if_some("--delete-config", list(&change.delete))
    }

    fn acl(self, acl: &AclBinding) -> Self {
        let permission = if acl.is_allow { "allow" } else { "deny" };
        let argv = match &acl.resource_option {
            (option, Some(name)) => self.option(option, name),
            (option, None) => self.args(&[option]),
        };
        argv.option("--resource-pattern-type", if acl.is_prefixed { "prefixed" } else { "literal" })
            .option(&format!("--{permission}-principal"), &acl.principal)
            .option(&format!("--{permission}-host"), &acl.host)
            .option("--operation", &acl.operation)
            .args(&["--force"])
    }
}

/// Formats the blank log directories of a node, for a cluster that exists.
// Kafka: StorageTool asks a controller without static voters how it gets its quorum (KIP-853).
pub(crate) fn format_storage_command(
    cluster_id: &str,
    config: &std::path::Path,
    joins_dynamic_quorum: bool,
) -> Command {
    let mut argv = vec!["kafka-storage.sh".to_owned(), "format".to_owned()];
    argv.push(format!("--cluster-id={cluster_id}"));
    argv.push(format!("--config={}", config.display()));
    argv.push("--ignore-formatted".to_owned());
    if joins_dynamic_quorum {
        argv.push("--no-initial-controllers".to_owned());
    }
    Command::needing_no_cluster(in_utf8_locale(argv))
}

/// Runs a node in the foreground.
pub(crate) fn start_server_command(config: &std::path::Path) -> Command {
    let argv = vec!["kafka-server-start.sh".to_owned(), config.display().to_string()];
    Command::needing_no_cluster(in_utf8_locale(argv))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_name_outside_ascii_needs_a_locale() {
        for (user, start) in
            [("müller", "env LC_ALL=C.UTF-8 kafka-configs.sh "), ("miller", "kafka-configs.sh ")]
        {
            let change = ConfigChange::delete("users", Some(user), "SCRAM-SHA-256");
            let line =
                AdminCommand::AlterConfigs(change).command(&Endpoints::default()).to_string();
            assert!(line.starts_with(start), "{line}");
        }
    }
}
