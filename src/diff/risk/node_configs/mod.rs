//! What a new value of a broker config means for a node, given its other configs and the cluster.

mod quorum;

pub(super) use quorum::CutOffNode;

use super::config_view::{ConfigView, Resolved};
use super::configs::ConfigPlace;
use super::listeners::{LISTENER_KEYS, MECHANISMS_KEY, parse_list};
use super::values::{BrokersValue, Text, ValueChange};
use super::{Premise, RiskAssessor, RiskCode as R, RiskList, Side};
use crate::diff::cross_cluster::find_counterpart;
use crate::image::BrokerList;
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::checks::{Check, Mistake, MistakeCertainty, Settings};
use crate::kafka::configs::{self, ALLOW_EVERYONE_KEY, DangerousConfig, SUPER_USERS_KEY};
use crate::kafka::releases::Release;
use crate::kafka::secrets::is_masked_or_from_provider;
use crate::log::ServerProperties;
use crate::model::effective_configs::Config;
use crate::model::effective_configs::keys::ConfigType as _;
use crate::model::known::{Known, NotKnown};
use std::path::PathBuf;
use std::sync::PoisonError;

impl RiskAssessor<'_> {
    pub(super) fn assess_node_config(
        &self,
        node: i32,
        place: ConfigPlace<'_>,
        [old, new]: [&Resolved; 2],
        found: &mut RiskList,
    ) -> Known<()> {
        let key = place.key();
        let mut hidden = vec![&old.reading, &new.reading];
        hidden.retain(|reading| reading.is_hidden());
        let is_harmful = Config::any(hidden.iter().map(|it| it.value.differs_from_likeliest()));
        let provided = Premise::unlikely(is_harmful, "a config provider supplies a harmful value");
        let rate = |old: &Text, new: &Text, found: &mut RiskList| {
            self.assess_node_values(node, key, [old.as_deref(), new.as_deref()], &provided, found)
        };

        let config = configs::definition(ConfigResourceType::BROKER, key);
        let (Some(config), ConfigPlace::Dynamic(..)) = (config, place) else {
            return rate(&old.reading.text, &new.reading.text, found);
        };
        self.assess_unseen_companions(node, config.name, found)?;

        // One side is the dynamic config.
        let is_former = new.is_dynamic();
        let [inherited, dynamic] =
            if is_former { [&old.reading, &new.reading] } else { [&new.reading, &old.reading] };
        if inherited.value.known().is_some() || inherited.is_hidden() {
            return rate(&old.reading.text, &new.reading.text, found);
        }

        let side = BrokersValue { config, is_former };
        let candidates = inherited.value.among(side.candidates(dynamic.text.as_deref()));
        found.rate_each(
            &candidates,
            |meant, others| side.describe(&dynamic.text, meant, others),
            |value, found| {
                if is_former {
                    rate(value, &dynamic.text, found)
                } else {
                    rate(&dynamic.text, value, found)
                }
            },
        )
    }

    /// For a dynamic config whose effect depends on static configs with other keys.
    fn assess_unseen_companions(&self, node: i32, name: &str, found: &mut RiskList) -> Known<()> {
        if name.ends_with("sasl.jaas.config") {
            self.assess_unseen_logins(found);
        }
        if !LISTENER_KEYS.contains(&name) && name != MECHANISMS_KEY {
            return Ok(());
        }

        for key in LISTENER_KEYS {
            let reading = self.configs_after.of_node(node, key)?.reading;
            if reading.is_unseen() {
                let differs = reading.value.differs_from_likeliest();
                let premise = Premise::unlikely(differs, "it does not fit the static listeners");
                found.add_where(&premise, R::ClientsCutOff);
                if name != MECHANISMS_KEY {
                    found.add_where(&premise, R::ListenerWeakened);
                }
                break;
            }
        }
        Ok(())
    }

    fn assess_node_values(
        &self,
        node: i32,
        key: &str,
        [old, new]: [Option<&str>; 2],
        provided: &Premise,
        found: &mut RiskList,
    ) -> Known<()> {
        let values = ValueChange::new(ConfigResourceType::BROKER, key, old, new);
        let Some(mut code) = values.rate() else { return Ok(()) };
        if self.configs_after.is_for_other_role(node, key) {
            found.add(R::ConfigChanged);
            return Ok(());
        }
        // A controller's file does not show what the brokers of the first cluster have.
        if self.side_without_statics == Some(Side::Before)
            && self.configs_before.is_for_other_role(self.former_node(node), key)
        {
            return Err(NotKnown);
        }

        for possible in values.risks_of_provided_values() {
            found.add_where(provided, possible);
        }
        if values.danger == Some(DangerousConfig::LogDirs) {
            code = if self.drops_directory(node)? {
                R::DataDirectoryDropped
            } else {
                R::ConfigChanged
            };
        }
        if let Some(reason) = values.specific_reason(code) {
            found.add_with_reason(code, reason);
        } else if code == R::RetentionCut {
            found.add_with_effect(code, values.describe());
        } else {
            found.add(code);
        }

        match values.name {
            SUPER_USERS_KEY => self.assess_former_super_users(&values, found),
            ALLOW_EVERYONE_KEY | "authorizer.class.name" => self.assess_closed_default(found),
            "default.replication.factor" => {
                self.assess_default_replication(new, found);
                Ok(())
            }
            MECHANISMS_KEY => self.assess_mechanisms(node, key, &values, found),
            name if name.ends_with("sasl.jaas.config") => self.assess_jaas_entry(node, key, found),
            name if LISTENER_KEYS.contains(&name) => self.assess_configured_listeners(node, found),
            _ => Ok(()),
        }
    }

    // Kafka: StripedReplicaPlacer.throwInvalidReplicationFactorIfTooFewBrokers.
    fn assess_default_replication(&self, value: Option<&str>, found: &mut RiskList) {
        let Some(factor) = value.and_then(|text| i64::from_text(text.trim_ascii())) else { return };
        let brokers = self.after.possible_broker_ids();
        if !brokers.is_empty() && usize::try_from(factor).is_ok_and(|factor| factor > brokers.len())
        {
            let reason = "there are too few brokers to create a topic with this default";
            found.add_with_reason(R::ExtremeValue, reason);
        }
    }

    /// Whether a node no longer looks where it has replicas or its metadata log.
    fn drops_directory(&self, node: i32) -> Known<bool> {
        let old = Directories::of(&self.configs_before, self.former_node(node))?;
        let new = Directories::of(&self.configs_after, node)?;
        let (Some(old), Some(new)) = (old, new) else { return Ok(false) };
        let loses_log_dir = old.for_replicas.iter().any(|dir| !new.for_replicas.contains(dir));
        Ok(old.for_metadata != new.for_metadata
            || (loses_log_dir && !self.has_retired_log_dir(node)?))
    }

    /// Whether a broker has registered with fewer log directories, and has no replica elsewhere.
    fn has_retired_log_dir(&self, broker: i32) -> Known<bool> {
        let Some(old) = self.before.log_dirs(broker)? else { return Ok(false) };
        let Some(new) = self.after.log_dirs(broker)? else { return Ok(false) };
        if new.len() >= old.len() {
            return Ok(false);
        }

        for topic in self.after.topics() {
            for partition in topic?.partitions() {
                let directories = partition.directories()?;
                let mut replicas =
                    partition.list(BrokerList::Replicas)?.iter().zip(directories.iter());
                if replicas.any(|(id, directory)| id == broker && !new.contains(&directory)) {
                    return Ok(false);
                }
            }
        }
        Ok(true)
    }

    /// Reports a changed line of a `server.properties` with which Kafka no longer starts, or
    /// whose variable was not filled in.
    pub(super) fn assess_startup(&self, node: i32, key: &str, found: &mut RiskList) -> Known<()> {
        let Some(old) = self.configs_before.file_of(self.former_node(node)) else { return Ok(()) };
        let Some(new) = self.configs_after.file_of(node) else { return Ok(()) };
        let oldest = self.after.releases(node)?.oldest;
        let mut cache = self.new_mistakes.lock().unwrap_or_else(PoisonError::into_inner);
        let mistakes =
            cache.entry(node).or_insert_with(|| Self::find_new_mistakes(oldest, old, new));

        for mistake in mistakes.iter() {
            // If the line at fault has not changed, any other may be the cause.
            if mistake.key != key && old.get(&mistake.key) != new.get(&mistake.key) {
                continue;
            }
            if mistake.certainty == MistakeCertainty::Certain {
                found.add_with_details(R::NodeCannotStart, mistake.fault.clone());
            } else {
                found.add_with_reason(R::ExtremeValue, mistake.fault.clone());
            }
        }
        Ok(())
    }

    fn find_new_mistakes(
        oldest: Release,
        old: &ServerProperties,
        new: &ServerProperties,
    ) -> Vec<Mistake> {
        let [old, mut new] =
            [old, new].map(|file| Settings::from_file(file).find_mistakes_since(oldest));
        // If the node ran with a variable in its file, a start script replaces them.
        let is_template = old.iter().any(|mistake| mistake.check == Check::Variable);
        new.retain(|mistake| {
            let is_unfilled = mistake.check == Check::Variable && !is_template;
            mistake.certainty == MistakeCertainty::Certain || is_unfilled
        });
        new.retain(|mistake| {
            old.iter().all(|known| (known.check, &known.key) != (mistake.check, &mistake.key))
        });
        new
    }

    /// The node of the first state that corresponds to one of the second.
    pub(super) fn former_node(&self, node: i32) -> i32 {
        if self.is_cross_cluster
            && let Some(file) = self.configs_after.file_of(node)
            && let Some(former) = find_counterpart(file, self.derived_before.server_properties())
        {
            return former.node_id().unwrap_or(node);
        }
        node
    }
}

/// Where a node keeps its data.
struct Directories {
    for_replicas: Vec<PathBuf>,
    for_metadata: Option<PathBuf>,
}

impl Directories {
    /// `None` if a path is unknown.
    // Kafka: AbstractKafkaConfig.logDirs, KafkaConfig.metadataLogDir.
    fn of(configs: &ConfigView<'_>, node: i32) -> Known<Option<Self>> {
        let value = |key| configs.of_node(node, key).map(|resolved| resolved.reading.text.clone());
        let Some(list) = value("log.dirs")?.or(value("log.dir")?) else { return Ok(None) };
        let metadata_dir = value("metadata.log.dir")?;
        if is_masked_or_from_provider(Some(&list))
            || is_masked_or_from_provider(metadata_dir.as_deref())
        {
            return Ok(None);
        }

        let for_replicas = Vec::from_iter(parse_list(&list).into_iter().map(PathBuf::from));
        let metadata_dir = metadata_dir.map(|dir| PathBuf::from(dir.trim_ascii()));
        let for_metadata = metadata_dir.or_else(|| for_replicas.first().cloned());
        Ok(Some(Self { for_replicas, for_metadata }))
    }
}
