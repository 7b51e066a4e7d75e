//! The doubts that the input gives any answer: files that contradict it, or that were not read.

use super::doubts::notes;
use crate::base::answer::{Answer, Doubt};
use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::error::Error;
use crate::base::ids::Offset;
use crate::base::text::{ShortForm, counted};
use crate::diagnosis::{NotChecked, Unchecked};
use crate::evidence::series::Catalog;
use crate::evidence::{Evidence, IdCollision, IncompleteState, describe_lost_records};
use crate::history::{Contradiction, HistoryBounds};
use crate::image::State;
use crate::log::{Log, Moment, file_name, may_be_config};
use crate::model::Kind;
use crate::plan::Assessment;
use crate::record::schema::SuppliedSchemas;
use crate::source::Storage;
use std::path::{Path, PathBuf};

/// What keeps an answer from being trusted.
#[derive(Debug, Default)]
#[must_use]
pub(crate) struct InputDoubts {
    pub(crate) contradictions: Vec<Contradiction>,
    /// Whether the answer is a verdict, and a file was not read.
    pub(crate) lacks_files: bool,
}

impl InputDoubts {
    /// For an answer about `period` that shows the selected kinds of objects. `found` are the
    /// contradictions between `log` and the other copies.
    pub(crate) fn new(
        mut found: Vec<Contradiction>,
        unread_files: &[Caveat],
        log: &Log,
        period: HistoryBounds,
        selects: &dyn Fn(Kind) -> bool,
    ) -> Self {
        if [period.from, period.to].iter().any(|bound| matches!(bound, Some(Moment::Time(_)))) {
            for step in Contradiction::find_clock_steps(log) {
                if !found.iter().any(|known| known.is_same_as(&step)) {
                    found.push(step);
                }
            }
        }
        found.retain(|contradiction| contradiction.affects(period, selects));
        Self { contradictions: found, lacks_files: unread_files.iter().any(|it| it.is_doubt) }
    }

    /// The doubt that these give any answer.
    pub(crate) fn doubt(&self) -> Option<Doubt> {
        if self.contradictions.is_empty() {
            self.lacks_files.then_some(Doubt::UnreadFile)
        } else {
            Some(Doubt::Contradiction)
        }
    }

    pub(crate) fn apply_to(&self, answer: Answer) -> Answer {
        answer.with_doubts(self.doubt())
    }
}

/// A file that was not read could contradict anything, so no verdict passes beside one.
pub(crate) fn of_unread_files(catalog: &Catalog, is_verdict: bool) -> Vec<Caveat> {
    let mut caveats = Vec::new();
    for archive in catalog.describe_unread_files() {
        let summary = format!("not read: {archive}");
        caveats.push(Caveat::new(CaveatCode::NotRead, summary, is_verdict));
    }
    caveats
}

/// What any answer says first if `state` lacks the records of a newer Kafka, a sentence each.
pub(crate) fn of_unknown_records(state: &State) -> Vec<String> {
    IncompleteState::from_state(state).map(|it| it.summary).unwrap_or_default()
}

/// The same if it lacks other records. A diagnosis needs no such line, since damage is its subject.
pub(crate) fn of_lost_records(state: &State) -> Option<String> {
    if !state.has_unaccepted_damage() {
        return None;
    }
    Some(format!("This answer may be incomplete: {}.", describe_lost_records(state)?))
}

pub(crate) fn of_left_out_copies(catalog: &Catalog) -> Vec<Caveat> {
    let summaries = catalog.describe_left_out().into_iter();
    summaries.map(|summary| Caveat::remark(CaveatCode::NotRead, summary)).collect()
}

/// What happened in reading the input that a saved answer has to mention. It never changes a status.
#[derive(Clone, Copy, Debug)]
pub(crate) enum InputRemark<'a> {
    /// Files beside those that were used, which may be the configs of a node too.
    UnusedConfigs(&'a [&'a Path]),
    ConfigOfNoNode(&'a Path),
    DirWithoutConfig(&'a Path),
    UnreadableConfig(&'a Error),
    /// Why the evidence does not use some static configs, and the list of files in that text.
    RejectedConfigs(&'a str, Option<&'a ShortForm>),
    /// The files of `--schema` that could not be used.
    SkippedSchemas(&'a SuppliedSchemas),
    /// A file among the inputs, in place of which another was given.
    ReplacedConfig(&'a Path),
    /// What only some copies have of the configs of deleted topics.
    LeftoverConfigs(&'a str),
    /// A segment was passed by itself, and the next one is beside it.
    LogContinuesAfter(Offset),
}

impl From<InputRemark<'_>> for Caveat {
    fn from(remark: InputRemark<'_>) -> Self {
        use CaveatCode::{MissingRecords, NotCompared, NotRead};
        let mut list = None;
        let (code, summary) = match remark {
            InputRemark::UnusedConfigs(paths) => {
                let paths = Vec::from_iter(paths.iter().map(|path| path.display()));
                let names = list.insert(ShortForm::of_names(&paths)).full();
                (NotRead, format!("ignored {names}; if a node uses such a file, pass it by name"))
            }
            InputRemark::ConfigOfNoNode(path) => {
                (NotRead, format!("ignored {}: it has no node.id or process.roles", path.display()))
            }
            InputRemark::DirWithoutConfig(dir) => {
                (NotRead, format!("there is no server.properties in {}", dir.display()))
            }
            InputRemark::UnreadableConfig(error) => (NotRead, format!("not read: {error}")),
            InputRemark::RejectedConfigs(reason, files) => {
                list = files.cloned();
                (NotRead, reason.to_owned())
            }
            InputRemark::SkippedSchemas(supplied) => {
                let files = supplied.skipped.iter();
                let files = files.map(|it| format!("{} ({})", file_name(&it.path), it.reason));
                let names = list.insert(ShortForm::of_names(&Vec::from_iter(files))).full();
                (NotRead, format!("--schema: skipped {names}"))
            }
            InputRemark::ReplacedConfig(path) => {
                let path = path.display();
                (NotCompared, format!("not compared: {path}, which --server-properties replaces"))
            }
            InputRemark::LeftoverConfigs(summary) => (NotCompared, summary.to_owned()),
            InputRemark::LogContinuesAfter(last) => (
                MissingRecords,
                format!(
                    "the log continues after offset {last}; for the latest state, pass the directory"
                ),
            ),
        };
        Self::remark(code, summary).with_short_forms(list)
    }
}

/// The remarks on the static configs that `evidence` does not use. Only a check of the files
/// `names_examples`, which every installation of Kafka has.
pub(crate) fn of_unused_configs(evidence: &Evidence, names_examples: bool) -> Vec<Caveat> {
    let mut reasons = evidence.config_notes.clone();
    if names_examples {
        let errors = evidence.non_kafka_path_errors.iter();
        reasons.extend(errors.filter(|error| is_about_config(error)).map(notes::ignored));
    }

    let list = evidence.unused_config_list.as_ref();
    reasons.iter().map(|reason| InputRemark::RejectedConfigs(reason, list).into()).collect()
}

pub(crate) fn is_about_config(error: &Error) -> bool {
    error.location().file.as_deref().is_some_and(may_be_config)
}

/// The entry under "Not checked" for the server logs that were `found` among the files, but are
/// not among those that were `read`.
pub(crate) fn of_server_logs(found: &[PathBuf], read: &[PathBuf]) -> Option<NotChecked> {
    let read = Vec::from_iter(read.iter().map(|it| Storage::Disk.canonical(it)));
    let mut paths = Vec::from_iter(found);
    // A search finds a gzipped log as the only member of an archive.
    paths.retain(|path| {
        !path.ancestors().take(2).any(|it| read.contains(&Storage::Disk.canonical(it)))
    });
    let first = paths.iter().min_by_key(|path| (!path.ends_with("server.log"), *path))?;

    let mut logs = first.display().to_string();
    if paths.len() > 1 {
        logs += &format!(" and {}", counted(paths.len() - 1, "other log", "other logs"));
    }
    let unpack = if Storage::Disk.is_file(first) { "" } else { "unpack it, and " };
    let phrase = format!("{logs} ({unpack}use `audit --server-log`)");
    Some(NotChecked::new(Unchecked::ServerLogs, phrase))
}

/// The clusters in some paths, each with its diagnosis and plan.
#[derive(Debug)]
pub(crate) struct AssessedClusters {
    pub(crate) clusters: Vec<Assessment>,
    pub(crate) cluster_id_collisions: Vec<IdCollision>,
    pub(crate) read_errors: Vec<Error>,
    pub(crate) server_logs: Vec<PathBuf>,
    /// Set if the state of `--at` is in doubt. For the latest state, that is a problem instead.
    pub(crate) doubt: Option<Doubt>,
}

impl AssessedClusters {
    /// Lists the server logs under "Not checked", except those that were `read`.
    pub(crate) fn add_unread_server_logs(&mut self, read: &[PathBuf]) {
        if let Some(last) = self.clusters.last_mut() {
            last.diagnosis.not_checked.extend(of_server_logs(&self.server_logs, read));
        }
    }

    /// `None` if a path could not be read. It is then tried again for each answer.
    pub(crate) fn try_clone(&self) -> Option<Self> {
        self.read_errors.is_empty().then(|| Self {
            clusters: self.clusters.clone(),
            cluster_id_collisions: self.cluster_id_collisions.clone(),
            read_errors: Vec::new(),
            server_logs: self.server_logs.clone(),
            doubt: self.doubt,
        })
    }
}
