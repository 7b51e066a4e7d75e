//! What the files say about a logged failure that no problem of the diagnosis explains.
//!
//! The log is evidence too: it shows which user Kafka runs as, and that its release rejects a
//! setting.

use super::confirmation::{is_about_setting, may_be_node};
use super::incidents::LogHistory;
use super::layout::UtcOffset;
use super::named_values::{
    look_up_cluster_id, look_up_level, look_up_rejecting_config, look_up_topic_config,
};
use super::reading::LoggedFailure;
use crate::base::error::Location;
use crate::base::problem::{Code, Command, Fix, Problem};
use crate::base::text::to_sentence;
use crate::diagnosis::rules::static_configs::server_properties::oldest_release;
use crate::evidence::log_dirs::WrongOwner;
use crate::evidence::{Cluster, Node};
use crate::kafka::configs::SAMPLED_RELEASES;
use crate::kafka::configs::checks::{Mistake, MistakeCertainty, OLDEST_CHECKED_RELEASE, Settings};
use crate::kafka::releases::{NEWEST_RELEASE, Release};
use crate::kafka::secrets::is_setting;
use crate::log::{ServerProperties, file_name};
use crate::source::FilePermissions;
use std::path::Path;

/// An explanation that takes both the log and the files, so the diagnosis does not have it.
pub(crate) struct Witnessed {
    /// For the headline.
    pub sentence: String,
    /// `None` if no problem code stands for it, or nothing is left to do.
    pub problem: Option<Problem>,
    pub status: Status,
    /// Advice that belongs to no problem.
    pub next_step: Option<&'static str>,
    /// Set if it holds only if the log's times are in this zone.
    pub assumed_zone: Option<UtcOffset>,
}

impl Witnessed {
    pub(crate) fn new(sentence: String, status: Status) -> Self {
        Self { sentence, problem: None, status, next_step: None, assumed_zone: None }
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
    pub(crate) failure: &'a LoggedFailure,
    pub(crate) clusters: Vec<&'a Cluster>,
    pub(crate) nodes: Vec<(&'a Cluster, &'a Node)>,
    /// Each with the oldest release that may have read it.
    pub(crate) files: Vec<(&'a ServerProperties, Release)>,
    pub(crate) history: &'a LogHistory,
}

impl<'a> LogWitness<'a> {
    /// `lone_files` were given without a log directory.
    pub(crate) fn new(
        failure: &'a LoggedFailure,
        clusters: Vec<&'a Cluster>,
        lone_files: &'a [ServerProperties],
        history: &'a LogHistory,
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
        Self { failure, clusters, nodes, files, history }
    }

    /// Compares the level, cluster ID or topic config that the message names with the last state.
    pub(crate) fn look_up_named_value(&self) -> Option<Witnessed> {
        let image = self.reliable_cluster()?.best_node().state().image();
        look_up_level(self.failure, image, self.history).or_else(|| self.look_up_required_value())
    }

    /// Looks up the cluster ID or the value of a topic config that the message requires.
    pub(super) fn look_up_required_value(&self) -> Option<Witnessed> {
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

    pub(super) fn reliable_cluster(&self) -> Option<&'a Cluster> {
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
}
