//! The input of the rules: the state, effective configs, replica placement and audit parameters.

use super::acls::Acls;
use super::baseline::Baseline;
use super::brokers::BrokerIndex;
use super::decommissions::DecommissionHistory;
use super::partitions::{PartitionImpact, Placements};
use super::static_configs::StaticConfigs;
use super::{Rule, Violations};
use crate::base::ids::{NodeId, Timestamp, Uuid};
use crate::base::problem::{Code, Command, Defect};
use crate::base::text::Utc;
use crate::history::activity::LogActivity;
use crate::image::{Image, Partition, State, Topic};
use crate::kafka::features::ELR_VERSION;
use crate::kafka::secrets::{REDACTED, is_secret_static_config};
use crate::kafka::tools::AdminCommand;
use crate::log::{Log, QuorumState, ServerProperties};
use crate::model::Id;
use crate::model::analysis::{EffectiveConfigs, MinIsr, Setting, UncleanElections, admin_endpoints};
use crate::predict::upgrade::{FeatureState, Overrides, VoterSource};
use crate::source::RecordRef;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};

/// Audit options, and input that the log does not contain.
#[derive(Clone, Debug)]
pub struct AuditOptions {
    /// Release, static voters, and whether an earlier state was requested.
    pub overrides: Overrides,
    /// A node's configuration file, for brokers that do not report theirs.
    pub properties: Option<ServerProperties>,
    /// The current time; `None` uses the time of the last record.
    pub now: Option<Timestamp>,
    /// The codes to report; empty means all.
    pub only: BTreeSet<String>,
    /// The codes to leave out.
    pub ignored: BTreeSet<String>,
    /// Previously accepted problems.
    pub baseline: Baseline,
    /// The maximum number of objects listed per problem.
    pub max_objects: usize,
}

impl Default for AuditOptions {
    fn default() -> Self {
        Self {
            overrides: Overrides::default(),
            properties: None,
            now: None,
            only: BTreeSet::new(),
            ignored: BTreeSet::new(),
            baseline: Baseline::default(),
            max_objects: Violations::MAX_LISTED,
        }
    }
}

impl AuditOptions {
    /// Whether problems with this code should be reported.
    pub(crate) fn is_selected(&self, code: Code) -> bool {
        let id = code.as_str();
        (self.only.is_empty() || self.only.contains(id)) && !self.ignored.contains(id)
    }

    /// Sets the node's own configuration, and takes the static voters from it unless they were given.
    pub(crate) fn use_config(&mut self, config: Option<ServerProperties>) {
        if let Some(config) = config.as_ref().filter(|_| self.overrides.voters.is_none()) {
            self.overrides.voters =
                config.static_voters().ok().map(|ids| (ids, VoterSource::Config(Arc::clone(&config.path))));
        }
        self.properties = config;
    }
}

/// A state, plus derived data that the rules share.
#[derive(Debug)]
pub struct Context<'a> {
    pub state: &'a State,
    pub options: &'a AuditOptions,
    pub(crate) now: Timestamp,
    pub configs: EffectiveConfigs<'a>,
    pub min_isr: MinIsr<'a>,
    /// Which topics allow unclean leader election.
    pub unclean_elections: UncleanElections<'a>,
    /// The problem that reports missing or unreadable records. Objects absent from the state may be in those records.
    pub missing_records: Option<&'a Defect>,
    /// The node id and directory id from meta.properties.
    pub identity: Option<(NodeId, Option<Uuid>)>,
    pub brokers: BrokerIndex,
    /// Whether eligible leader replicas are enabled.
    pub elr_enabled: bool,
    /// Partition counts per broker. Empty during the partition pass.
    pub placements: Placements<'a>,
    /// Partitions affected by brokers that are down. Empty during the partition pass.
    pub down_impact: PartitionImpact,
    /// Partitions affected by brokers that share an address. Empty during the partition pass.
    pub shared_address_impact: PartitionImpact,
    /// Offline partitions that are not simply waiting for a broker to start. Empty during the partition pass.
    pub offline: Vec<(&'a Arc<Topic>, &'a Partition)>,
    /// Current and past decommissions of controllers. Empty during the partition pass.
    pub decommissions: DecommissionHistory,
    /// The static configs that brokers report. Empty during the partition pass.
    pub static_configs: StaticConfigs<'a>,
    /// Sorted by resource pattern. Empty during the partition pass.
    pub acls: Acls<'a>,
    members: OnceLock<FeatureState>,
    growth: OnceLock<LogActivity>,
    recently_unfenced: OnceLock<BTreeMap<i32, RecordRef>>,
}

impl<'a> Context<'a> {
    pub(crate) fn new(state: &'a State, options: &'a AuditOptions) -> Self {
        let configs = EffectiveConfigs::new(state.image(), options.properties.as_ref());
        let identity = state.image().log().side_files().meta_properties.as_ref();
        Self {
            state,
            options,
            now: options.now.unwrap_or(state.image().provenance().time),
            configs,
            min_isr: MinIsr::from_configs(configs),
            unclean_elections: UncleanElections::new(configs),
            missing_records: state.image().log().find_missing_records(),
            identity: identity.and_then(|identity| Some((identity.node_id?, identity.directory_id))),
            brokers: BrokerIndex::from_image(state.image()),
            elr_enabled: state.image().features().level(ELR_VERSION) > 0,
            placements: Placements::default(),
            down_impact: PartitionImpact::default(),
            shared_address_impact: PartitionImpact::default(),
            offline: Vec::new(),
            decommissions: DecommissionHistory::default(),
            static_configs: StaticConfigs::default(),
            acls: Acls::default(),
            members: OnceLock::new(),
            growth: OnceLock::new(),
            recently_unfenced: OnceLock::new(),
        }
    }

    pub(crate) fn image(&self) -> &'a Image {
        self.state.image()
    }

    pub(crate) fn log(&self) -> &'a Log {
        self.image().log()
    }

    /// The time from the parameters, or else when the last record was appended or the last broker stopped.
    pub(crate) fn now(&self) -> Timestamp {
        self.now
    }

    /// Formats a record's time as `since 2026-01-01 00:00:00 UTC`, or with `since before` if it is in a snapshot.
    pub(crate) fn format_since(&self, record: RecordRef) -> String {
        match self.log().origin(record) {
            Some(origin) if origin.in_snapshot => format!("since before {}", Utc(origin.time)),
            Some(origin) => format!("since {}", Utc(origin.time)),
            None => "at an unknown time".to_owned(),
        }
    }

    /// Formats a record's time as `at 2026-01-01 00:00:00 UTC`.
    pub(crate) fn format_time(&self, record: RecordRef) -> String {
        match self.log().origin(record) {
            Some(origin) => format!("{} {}", if origin.in_snapshot { "before" } else { "at" }, Utc(origin.time)),
            None => "at an unknown time".to_owned(),
        }
    }

    /// Returns a broker config value that is safe to display. Redacts secrets, and values from records without a valid
    /// CRC, which could be another key's secret.
    pub(crate) fn display_value(&self, setting: Setting) -> Option<String> {
        let records = self.image().records();
        let has_valid_crc = setting.record.is_none_or(|at| records.has_valid_crc(at));
        let is_displayable = |value: &str| has_valid_crc && !is_secret_static_config(&setting.key, value);
        setting.value.map(|value| match is_displayable(&value) {
            true => value,
            false => REDACTED.to_owned(),
        })
    }

    /// The command line of an admin tool, with the addresses of this cluster.
    pub(crate) fn command(&self, command: AdminCommand) -> Command {
        command.command(&admin_endpoints(self.image()))
    }

    /// Our own command that shows the history of an object in this log.
    pub(crate) fn history_command(&self, object: &Id) -> Command {
        let path = self.log().dir().unwrap_or(self.log().path()).to_string_lossy();
        Command::local(["kraftlens", "history", &path, &object.notation(object.topic_name(self.image()))])
    }

    /// Whether any broker is fenced. If so, the rule that reports it also counts the partitions in [`Self::down_impact`].
    pub(crate) fn has_fenced_broker(&self) -> bool {
        self.image().cluster().brokers().values().any(|broker| broker.fenced)
    }

    pub(crate) fn registration(&self, broker: i32) -> Option<RecordRef> {
        let broker = self.image().cluster().brokers().get(&broker);
        broker.map(|broker| broker.registration)
    }

    /// The nodes that are checked in a feature update, with their supported ranges.
    pub(crate) fn members(&self) -> &FeatureState {
        let build = || FeatureState::from_image(self.image(), &self.options.overrides);
        self.members.get_or_init(build)
    }

    /// The node's quorum-state, unless an earlier state was requested: the file describes only the end of the log.
    pub(crate) fn quorum_state(&self) -> Option<&'a QuorumState> {
        self.log()
            .side_files()
            .quorum_state
            .as_ref()
            .filter(|_| !self.options.overrides.is_past_state && !self.log().has_later_records())
    }

    pub(crate) fn growth(&self) -> &LogActivity {
        self.growth.get_or_init(|| LogActivity::from_log(self.log()))
    }

    /// Milliseconds that the cluster has run since a record was written. Time in which it was off does not count.
    pub(crate) fn uptime_since(&self, record: RecordRef) -> i64 {
        self.log().origin(record).map_or(0, |origin| self.growth().uptime_ms(origin.time, self.now))
    }

    /// Whether a record is less than two minutes old, which is too early to judge what follows from it.
    pub(crate) fn is_recent(&self, record: RecordRef) -> bool {
        self.log().origin(record).is_some_and(|origin| !origin.in_snapshot) && self.uptime_since(record) < 120_000
    }

    /// Whether the broker came up recently, and after `record` was written.
    pub(crate) fn was_unfenced_after(&self, broker: i32, record: RecordRef) -> bool {
        let recently_unfenced = self.recently_unfenced.get_or_init(|| {
            let brokers = self.image().cluster().brokers().values();
            brokers.filter(|b| !b.fenced && self.is_recent(b.fenced_by)).map(|b| (b.id, b.fenced_by)).collect()
        });
        let offset = |record| self.log().origin(record).map(|origin| origin.offset);
        recently_unfenced.get(&broker).is_some_and(|up| offset(*up) > offset(record))
    }

    pub(crate) fn new_violations(&self, rule: &'static Rule) -> Violations<'a> {
        Violations::new(rule, self.image(), self.options)
    }
}
