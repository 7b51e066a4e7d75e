//! What the files say about a logged failure that no problem of the diagnosis explains.
//!
//! The log is evidence too: it shows which user Kafka runs as, and that its release rejects a
//! setting. No cause is ever ruled out: a check that is silent may want more than the cause.

use super::catalog::{MessageKind, PossibleCause};
use super::confirmation::{is_about_setting, may_be_node};
use super::incidents::LogHistory;
use super::named_values::{
    look_up_cluster_id, look_up_level, look_up_rejecting_config, look_up_topic_config,
};
use super::reading::LoggedFailure;
use crate::base::error::Location;
use crate::base::ids::NodeId;
use crate::base::problem::{Code, Command, Fix, Problem};
use crate::base::text::{join_with_noun, to_sentence};
use crate::diagnosis::config_files::hidden_keys;
use crate::diagnosis::rules::static_configs::server_properties::oldest_release;
use crate::diagnosis::rules::{Property, find_rule};
use crate::evidence::log_dirs::{METADATA_TOPIC, WrongOwner};
use crate::evidence::{Cluster, Node};
use crate::kafka::configs::checks::{Mistake, MistakeCertainty, OLDEST_CHECKED_RELEASE, Settings};
use crate::kafka::configs::{SAMPLED_RELEASES, Scope, Type, exact_definition};
use crate::kafka::releases::{NEWEST_RELEASE, Release};
use crate::kafka::secrets::is_setting;
use crate::log::{ServerProperties, file_name};
use crate::source::FilePermissions;
use serde::Serialize;
use std::collections::BTreeSet;
use std::path::Path;

/// What the files say about one possible cause of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub(crate) enum CauseAnswer {
    /// The files show it.
    Confirmed,
    /// A check looked for it, and did not find it. It may still be the cause.
    NotFound,
    /// There is no check for it, or the files that the check needs were not given.
    NotChecked,
}

/// An explanation that takes both the log and the files, so the diagnosis does not have it.
pub(crate) struct Witnessed {
    /// For the headline.
    pub sentence: String,
    /// `None` if no problem code stands for it, or nothing is left to do.
    pub problem: Option<Problem>,
    pub status: Status,
    /// Advice that belongs to no problem.
    pub next_step: Option<&'static str>,
}

impl Witnessed {
    pub(super) fn new(sentence: String, status: Status) -> Self {
        Self { sentence, problem: None, status, next_step: None }
    }
}

/// Whether the cause of a failure is still in the files.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Status {
    Holds,
    /// It has changed, but the files do not show that this was enough.
    Changed,
    /// What the message asks for is the case now.
    Over,
}

impl From<Problem> for Witnessed {
    fn from(problem: Problem) -> Self {
        let sentence = to_sentence(&problem.summary);
        Self { problem: Some(problem), ..Self::new(sentence, Status::Holds) }
    }
}

/// A logged failure, and the files that may be those of the node that logged it.
pub(crate) struct LogWitness<'a> {
    failure: &'a LoggedFailure,
    clusters: Vec<&'a Cluster>,
    nodes: Vec<(&'a Cluster, &'a Node)>,
    /// Each with the oldest release that may have read it.
    files: Vec<(&'a ServerProperties, Release)>,
    /// Whether the history was searched for the failure's subject, at its time.
    was_looked_up: bool,
}

impl<'a> LogWitness<'a> {
    /// `lone_files` were given without a log directory.
    pub(crate) fn new(
        failure: &'a LoggedFailure,
        clusters: Vec<&'a Cluster>,
        lone_files: &'a [ServerProperties],
    ) -> Self {
        let mut nodes = Vec::new();
        let mut files = Vec::new();
        for &cluster in &clusters {
            for node in &cluster.nodes {
                if failure.logged_by.is_none_or(|id| may_be_node(node, id)) {
                    nodes.push((cluster, &**node));
                    let oldest = oldest_release(cluster.best_node().state().image());
                    files.extend(node.config.as_ref().map(|file| (file, oldest)));
                }
            }
        }
        for file in lone_files {
            if failure.logged_by.zip(file.node_id()).is_none_or(|(logger, id)| logger.0 == id) {
                files.push((file, OLDEST_CHECKED_RELEASE));
            }
        }
        Self { failure, clusters, nodes, files, was_looked_up: false }
    }

    /// Notes that the history was searched for the failure's subject, at its time.
    pub(crate) fn mark_as_looked_up(&mut self) {
        self.was_looked_up = true;
    }

    /// Compares the level, cluster ID or topic config that the message names with the last state.
    pub(crate) fn look_up_named_value(&self, history: &LogHistory) -> Option<Witnessed> {
        let image = self.reliable_cluster()?.best_node().state().image();
        look_up_level(self.failure, image, history).or_else(|| self.look_up_required_value())
    }

    /// Looks up the cluster ID or the value of a topic config that the message requires.
    fn look_up_required_value(&self) -> Option<Witnessed> {
        if self.failure.subjects.stored_cluster_id.is_none() {
            let cluster = self.reliable_cluster()?;
            return look_up_topic_config(self.failure, cluster)
                .or_else(|| look_up_rejecting_config(self.failure, cluster));
        }

        // If the other voters have the expected ID, the one on this disk is the wrong one.
        if self.clusters.iter().any(|cluster| cluster.may_have_absent_voters()) {
            return None;
        }
        let nodes = Vec::from_iter(self.nodes.iter().map(|(_, node)| *node));
        look_up_cluster_id(self.failure, &nodes)
    }

    fn reliable_cluster(&self) -> Option<&'a Cluster> {
        // Of several clusters, nothing shows which one the message is about.
        let [cluster] = self.clusters[..] else { return None };
        cluster.best_node().has_reliable_records().then_some(cluster)
    }

    /// A mistake for which `release` logs this message. Without a release, any that the node may
    /// have been upgraded to counts.
    pub(crate) fn find_rejected_setting(&self, release: Option<Release>) -> Option<Problem> {
        if self.failure.message.is_some_and(|message| message.checks.is_empty()) {
            return None;
        }
        for &(file, oldest) in &self.files {
            let releases = match release {
                Some(release) => vec![release],
                // A setting's name is too little to conclude that the node runs an older release.
                None if self.failure.message.is_none() => vec![NEWEST_RELEASE.max(oldest)],
                None => SAMPLED_RELEASES.into_iter().map(|it| it.max(oldest)).rev().collect(),
            };
            let settings = Settings::from_file(file);
            let mut mistakes = releases.into_iter().flat_map(|it| settings.find_mistakes(it));
            let found = mistakes
                .find(|it| it.certainty > MistakeCertainty::Doubtful && self.is_explained_by(it));

            if let Some(mistake) = found {
                let location = Location::file(&*file.path);
                let problem = Problem::new(Code::SERVER_PROPERTIES, location, mistake.fault);
                return Some(problem.about_setting(&mistake.key).fix(Fix::new(mistake.fix)));
            }
        }
        None
    }

    /// A message that is not in the catalog must reject a setting, and name it.
    fn is_explained_by(&self, mistake: &Mistake) -> bool {
        if let Some(message) = self.failure.message {
            return message.checks.contains(&mistake.check)
                && is_about_setting(message, &self.failure.subjects, &mistake.key);
        }

        let text = &self.failure.full_text.0;
        let is_rejection =
            text.contains("ConfigException") || text.contains("IllegalArgumentException");
        let mut words = text.split(|c: char| !c.is_alphanumeric() && !"._-".contains(c));
        is_rejection && words.any(|word| word.trim_end_matches('.') == mistake.key)
    }

    /// A log directory that the message names, and that Kafka's user may not write to. The owner of
    /// an empty directory is no problem by itself, because nothing in it shows who that user is.
    pub(crate) fn find_unwritable_dir(&self, (uid, gid): (u32, u32)) -> Option<Problem> {
        if uid == 0 || !self.failure.message?.codes().any(|code| code == Code::WrongOwner) {
            return None;
        }
        let logged = Path::new(self.failure.subjects.path.as_ref()?);
        let user = FilePermissions { uid, gid, mode: 0 };

        let mut dirs = self.nodes.iter().flat_map(|(_, node)| &node.log_dirs);
        dirs.find_map(|dir| {
            // The directory may be a copy, or mounted elsewhere.
            let name = file_name(&dir.path);
            let logged_dir = logged.ancestors().take(2).find(|path| path.ends_with(&*name))?;
            let owner = WrongOwner::check(&dir.storage, &dir.path, user)?;

            let summary = format!(
                "user {} owns {name} with mode {:04o}, but Kafka runs as user {uid}",
                owner.uid, owner.mode
            );
            let argv = ["chown", "-R", &uid.to_string(), &logged_dir.to_string_lossy()];
            let fix = Fix::new(
                "before you format or start the node, give Kafka's user the directory. In \
                 Kubernetes, set fsGroup; elsewhere, run",
            );
            let problem = Problem::new(Code::WrongOwner, Location::file(&*dir.path), summary);
            Some(problem.fix(fix.command(Command::needing_no_cluster(argv))))
        })
    }

    /// The setting that names a class which Kafka could not load.
    pub(crate) fn find_missing_class(&self) -> Option<Problem> {
        let class = self.failure.subjects.class.as_ref()?;
        let names_class = |value: &str| value.split([',', ' ']).any(|word| word == class);
        self.files.iter().find_map(|(file, _)| {
            let mut settings = file.entries().filter(|(key, value)| is_setting(key, value));
            let (key, value) = settings.find(|(_, value)| names_class(value))?;

            let (summary, fix) = if value.split(',').any(|entry| entry.trim() == class) {
                let summary = format!("{key} names the class {class}, which Kafka could not load");
                (summary, "put the jar with that class on Kafka's class path, or correct its name")
            } else if key.ends_with("sasl.jaas.config") {
                return None;
            } else {
                let summary = format!("{key} has other text beside the class {class}");
                (summary, "remove that text. A comment needs a line of its own")
            };
            let location = Location::file(&*file.path);
            let problem = Problem::new(Code::SERVER_PROPERTIES, location, summary);
            Some(problem.about_setting(key).fix(Fix::new(fix)))
        })
    }

    /// The nodes of the cluster whose files were not passed, and that may have logged the failure.
    fn absent_loggers(&self) -> BTreeSet<NodeId> {
        if let Some(id) = self.failure.logged_by {
            return BTreeSet::from_iter(self.nodes.is_empty().then_some(id));
        }
        let mut absent = BTreeSet::new();
        for cluster in &self.clusters {
            let brokers = cluster.best_node().state().image().cluster().brokers();
            let mut ids = cluster.voters().ids;
            ids.extend(brokers.keys().map(|id| NodeId(*id)));
            ids.retain(|id| !cluster.nodes.iter().any(|node| may_be_node(node, *id)));
            absent.extend(ids);
        }
        absent
    }

    /// Whether the message is about the node that logged it, whose files may all be missing.
    pub(crate) fn may_lack_its_node(&self) -> bool {
        !self.involves_other_nodes()
            && !self.clusters.is_empty()
            && !self.absent_loggers().is_empty()
    }

    /// The answer for each possible cause of the message. `shown` is the problem that explains it.
    pub(crate) fn answers(&self, shown: &[Code]) -> Vec<CauseAnswer> {
        let Some(message) = self.failure.message else { return Vec::new() };
        let answer = |cause: &PossibleCause| match cause.code {
            Some(code) if shown.contains(&code) => CauseAnswer::Confirmed,
            Some(code) if self.was_checked(code) => CauseAnswer::NotFound,
            None if cause.is_in_history && self.was_looked_up => CauseAnswer::NotFound,
            None if cause.is_required_value => match self.look_up_required_value() {
                Some(found) if found.status == Status::Holds => CauseAnswer::Confirmed,
                Some(_) => CauseAnswer::NotFound,
                None => CauseAnswer::NotChecked,
            },
            _ => CauseAnswer::NotChecked,
        };
        message.causes.iter().map(answer).collect()
    }

    /// The files that were not passed, and that the checks for this message need.
    pub(crate) fn describe_missing_files(&self) -> Vec<String> {
        let mut without_directory = BTreeSet::new();
        if self.nodes.is_empty() || self.may_lack_its_node() {
            without_directory = self.absent_loggers();
        }

        let mut without_config: BTreeSet<NodeId> = BTreeSet::new();
        for (_, node) in self.nodes.iter().filter(|(_, node)| node.config.is_none()) {
            without_config.extend(node.id());
        }

        let codes = Vec::from_iter(self.failure.message.iter().flat_map(|it| it.codes()));
        if self.involves_other_nodes() || codes.contains(&Code::ClusterIdMismatch) {
            for cluster in &self.clusters {
                without_directory.extend(cluster.absent_voters());
            }
        }

        let mut without_data: BTreeSet<NodeId> = BTreeSet::new();
        if codes.into_iter().any(needs_partition_data) {
            for (_, node) in self.nodes.iter().filter(|(_, node)| may_be_only_metadata(node)) {
                without_data.extend(node.id());
            }
        }

        let mut missing = Vec::new();
        for (files, ids) in [
            ("log directories", without_directory),
            ("complete log directories", without_data),
            ("server.properties", without_config),
        ] {
            if !ids.is_empty() {
                let nodes = join_with_noun("node", &Vec::from_iter(ids));
                missing.push(format!("the {files} of {nodes}"));
            }
        }
        missing
    }

    fn involves_other_nodes(&self) -> bool {
        use MessageKind::{Peer, Refusal, Waiting};
        self.failure.message.is_some_and(|it| matches!(it.kind, Peer | Refusal | Waiting))
    }

    fn was_checked(&self, code: Code) -> bool {
        if self.failure.logged_by.is_none() && self.may_lack_its_node() {
            return false;
        }
        if code == Code::SERVER_PROPERTIES {
            return self.were_settings_checked();
        }
        !self.nodes.is_empty()
            && self.nodes.iter().all(|(cluster, node)| self.was_checked_on(cluster, node, code))
    }

    fn were_settings_checked(&self) -> bool {
        let Some(message) = self.failure.message else { return false };
        // Nothing is known about the classes on the node's class path.
        let is_key_checked = match &self.failure.subjects.config {
            Some(key) => {
                exact_definition(Scope::Broker, key).is_some_and(|it| it.kind != Type::Class)
            }
            None => !message.settings.is_empty(),
        };
        let is_known =
            |file: &ServerProperties| file.is_complete() && hidden_keys(file).next().is_none();
        is_key_checked
            && !message.checks.is_empty()
            && self.files.len() >= self.nodes.len().max(1)
            && self.files.iter().all(|(file, _)| is_known(file))
    }

    fn was_checked_on(&self, cluster: &Cluster, node: &Node, code: Code) -> bool {
        if self.involves_other_nodes() && !cluster.absent_voters().is_empty() {
            return false;
        }

        if code == Code::ClusterIdMismatch && cluster.may_have_absent_voters() {
            return false;
        }
        if needs_partition_data(code) && may_be_only_metadata(node) {
            return false;
        }

        // A rule sees only the last state, and an outage may have been over by then.
        if code.has(Property::Transient) && !self.failure.is_of_startup && !self.was_looked_up {
            return false;
        }

        if find_rule(code).is_some() {
            let best = cluster.best_node();
            // They would need the files of all nodes, and nothing shows that none is missing.
            let needs_configs = code.has(Property::NeedsStaticConfigs);
            return !needs_configs && best.has_records() && best.has_reliable_records();
        }

        // A copy keeps neither owners nor free space, and the contents of topics are not read.
        let topic = self.failure.subjects.topic.as_deref();
        match code {
            Code::WrongOwner => node.is_in_place() && node.kafka_user().is_some(),
            Code::WrongMode | Code::DiskFull => node.is_in_place(),
            _ => node.has_all_configured_disks() && topic.is_none_or(|it| it == METADATA_TOPIC),
        }
    }
}

/// Whether the evidence for a cause can be in or beside the partition directories.
fn needs_partition_data(code: Code) -> bool {
    matches!(
        code,
        Code::BadSideFile
            | Code::CorruptReplica
            | Code::DivergedReplica
            | Code::DuplicateDirectory
            | Code::ForeignMetadata
            | Code::MetadataBehindData
            | Code::MisnamedDirectory
            | Code::MisnamedFile
            | Code::MisplacedLogDir
            | Code::MissingReplica
            | Code::MissingSegments
            | Code::NoTopicId
            | Code::OrphanDirectory
            | Code::OutdatedDisk
            | Code::RecordsAtRisk
            | Code::StrayDirectory
            | Code::UnexpectedDirectory
            | Code::UnreadableFile
    )
}

/// Whether a copy of a broker may have left out everything in its log directories but the metadata.
fn may_be_only_metadata(node: &Node) -> bool {
    let may_be_broker = node.config.as_ref().is_none_or(ServerProperties::may_be_of_broker);
    may_be_broker && !node.has_original_files() && node.partition_dirs().next().is_none()
}
