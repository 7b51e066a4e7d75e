//! Looks for the explanation of each failure in a server log, and decides which failure leads.

use crate::diagnosis::{Diagnosis, Scope};
use crate::evidence::Cluster;
use crate::kafka::releases::Release;
use crate::log::ServerProperties;
use crate::server_log::catalog::MessageKind;
use crate::server_log::confirmation::{CauseCertainty, Confirmation, find_confirming_cause};
use crate::server_log::incidents::{Entries, Incident, LogHistory, Sequel};
use crate::server_log::peers::find_missing_leader;
use crate::server_log::reading::{LoggedFailure, Strength, Timing};
use crate::server_log::witness::{LogWitness, Status, Witnessed};

/// A cluster, and what its files show without a log.
#[derive(Clone, Copy)]
pub(crate) struct Audited<'a> {
    pub cluster: &'a Cluster,
    pub diagnosis: &'a Diagnosis,
}

/// Everything that was passed beside the log.
pub(crate) struct Inquiry<'a> {
    pub clusters: &'a [Audited<'a>],
    /// Those that were given without a log directory.
    pub lone_files: &'a [ServerProperties],
    /// From `--release`.
    pub release: Option<Release>,
    /// The user and group ID that Kafka runs as, if the log shows them.
    pub user: Option<(u32, u32)>,
    pub history: &'a LogHistory,
}

/// Why a failure was logged.
#[expect(clippy::large_enum_variant, reason = "there is one for each kind of failure")]
pub(crate) enum Reason {
    /// Something that held at its time, and the entries of the failure that it explains.
    Incident(Incident, Entries),
    /// A cause in the diagnosis of a cluster.
    Diagnosed {
        cluster: usize,
        confirmation: Confirmation,
        /// The entry that it explains, which may be a later one with the same message.
        failure: LoggedFailure,
    },
    Witnessed(Witnessed),
}

impl Reason {
    fn still_holds(&self) -> bool {
        match self {
            Self::Incident(incident, _) => incident.is_lasting(),
            Self::Diagnosed { confirmation, .. } => {
                confirmation.certainty != CauseCertainty::Possible
            }
            Self::Witnessed(witnessed) => witnessed.status == Status::Holds,
        }
    }
}

/// The claim of a failure to lead the answer, the best first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Claim {
    /// The files explain this error, and it is not over.
    Explained,
    /// It says what is wrong with a node, and a problem in the last state may explain that.
    ProbablyExplainedFault,
    /// It says what is wrong with a node, or what Kafka has dropped.
    Fault,
    /// The files explain this error, but it is over, or they may not.
    PartlyExplained,
    /// It is no error, but the files show a lasting reason for it, and no error came with it.
    ExplainedRetry,
    Other,
    /// It no longer matters.
    Over,
}

impl Claim {
    fn new(failure: &LoggedFailure, reason: Option<&Reason>) -> Self {
        use MessageKind::{Failure, General, Notice, Peer, Refusal};
        let still_holds = reason.is_some_and(Reason::still_holds);
        let is_diagnosed = matches!(reason, Some(Reason::Diagnosed { .. }));
        match failure.strength {
            Strength::Known(_) | Strength::UnknownError if still_holds => Self::Explained,
            Strength::Known(Failure | General) if is_diagnosed => Self::ProbablyExplainedFault,
            Strength::Known(Failure | General | Peer | Notice) => Self::Fault,
            // What held when a request was refused matters less than an outage that goes on.
            Strength::Known(Refusal) if matches!(reason, Some(Reason::Witnessed(_))) => Self::Other,
            Strength::Known(_) if reason.is_some() => Self::PartlyExplained,
            Strength::Retry | Strength::Routine if still_holds => Self::ExplainedRetry,
            _ => Self::Other,
        }
    }
}

/// Whether the log has an error besides the retries that `reason` explains. One that had ceased
/// before their outage was first logged does not count.
fn has_concurrent_error(failures: &[LoggedFailure], reason: Option<&Reason>) -> bool {
    let first_retry = match reason {
        Some(Reason::Incident(_, entries)) => entries.failure.last_time,
        _ => None,
    };
    failures.iter().any(|failure| {
        let is_error = matches!(
            failure.strength,
            Strength::UnknownError | Strength::Known(MessageKind::Refusal)
        );
        let times = failure.last_time.zip(first_retry);
        let had_ceased = times.is_some_and(|(error, retry)| error.wall < retry.wall);
        is_error && failure.timing == Timing::Latest && !had_ceased
    })
}

impl<'a> Inquiry<'a> {
    /// The position of the failure that leads, and its reason. `failures` are in the order of
    /// [`crate::server_log::ServerLog`], which decides between equals.
    pub(crate) fn find_lead(&self, failures: &[LoggedFailure]) -> (usize, Option<Reason>) {
        let mut candidates = Vec::new();
        let mut has_specific_failure = false;
        for (position, failure) in failures.iter().enumerate() {
            // The node got past such an error, or a different one ended the process.
            let is_set_aside = failure.timing != Timing::Latest || failure.is_harmless();
            if position > 0 && is_set_aside {
                break;
            }

            let mut reason = self.find_reason(failure);

            // A general message only repeats the specific one, which has the file and the error.
            // So a problem in the files that does not explain that one explains neither.
            let is_general = failure.strength == Strength::Known(MessageKind::General);
            if is_general && has_specific_failure {
                reason = reason.filter(|reason| !self.is_in_files(reason));
            }
            has_specific_failure |= failure.strength == Strength::Known(MessageKind::Failure);

            let mut claim = Claim::new(failure, reason.as_ref());
            if claim == Claim::ExplainedRetry && has_concurrent_error(failures, reason.as_ref()) {
                claim = Claim::Other;
            }
            if claim != Claim::Explained && self.has_ended(failure) {
                claim = Claim::Over;
            }
            if claim == Claim::Explained {
                return (position, reason);
            }
            candidates.push(((claim, failure.strength, reason.is_none()), position, reason));
        }

        let best = candidates.into_iter().min_by_key(|(rank, ..)| *rank);
        best.map_or((0, None), |(_, position, reason)| (position, reason))
    }

    /// Whether a failure makes the audit fail. An unknown error does, wherever it is.
    pub(crate) fn is_open(&self, failure: &LoggedFailure) -> bool {
        if failure.message.is_none() {
            return true;
        }
        !failure.is_harmless()
            && failure.timing != Timing::BeforeSuccessfulStart
            && !self.has_ended(failure)
    }

    /// Whether a failure is over although its node has not started since.
    pub(crate) fn has_ended(&self, failure: &LoggedFailure) -> bool {
        if failure.has_ended_run || failure.message.is_none() {
            return false;
        }
        if self.history.has_ended(failure) {
            return !self.find_reason(failure).is_some_and(|reason| reason.still_holds());
        }
        // Only the object of its first entry is looked up.
        failure.subjects.topic.is_some()
            && !failure.has_other_objects
            && matches!(
                self.find_reason(failure),
                Some(Reason::Witnessed(Witnessed { status: Status::Over, .. }))
            )
    }

    fn is_in_files(&self, reason: &Reason) -> bool {
        let Reason::Diagnosed { cluster, confirmation, .. } = reason else { return false };
        let cause = &self.clusters[*cluster].diagnosis.causes[confirmation.index];
        matches!(cause.scope, Scope::Files | Scope::Node)
    }

    fn is_note(&self, reason: &Reason) -> bool {
        let Reason::Diagnosed { cluster, confirmation, .. } = reason else { return false };
        !self.clusters[*cluster].diagnosis.causes[confirmation.index].needs_action()
    }

    /// What is still wrong matters more than what is over.
    fn find_reason(&self, failure: &LoggedFailure) -> Option<Reason> {
        let mut explained = Vec::new();
        // An earlier outage does not explain why a node cannot start.
        if !failure.is_of_startup {
            explained = self.find_incidents(failure);
        }
        let first = explained.iter().min_by_key(|(incident, entries)| {
            (incident.period.until.is_some(), entries.failure.line)
        });
        let incident =
            first.map(|&(incident, entries)| Reason::Incident(incident.clone(), entries.clone()));
        if first.is_some_and(|(incident, _)| incident.period.is_current()) {
            return incident;
        }

        // The last state may explain the entries that came after all incidents.
        let mut open_failure = Some(failure);
        if self.history.has_entries_like(failure) && !failure.is_of_startup {
            let last_explained = explained.iter().filter_map(|(_, it)| it.last_wall_time()).max();
            let newest = self.history.find_unexplained(failure).map(|(_, entries)| entries);
            let later = newest.filter(|entries| entries.last_wall_time() >= last_explained);
            open_failure = later.map(|entries| &entries.newest);
        }

        let diagnosed = open_failure.and_then(|open_failure| self.find_diagnosed(open_failure));

        // A note is no fault, so it must not hide one that the log and the files prove together.
        if diagnosed.as_ref().is_some_and(|reason| self.is_note(reason))
            && let Some(witnessed) = self.find_witnessed(failure)
            && witnessed.status == Status::Holds
        {
            return Some(Reason::Witnessed(witnessed));
        }
        diagnosed.or(incident).or_else(|| self.find_witnessed(failure).map(Reason::Witnessed))
    }

    /// The incidents that explain entries with the message of a failure, and those entries.
    fn find_incidents(&self, failure: &LoggedFailure) -> Vec<(&'a Incident, &'a Entries)> {
        let mut found = Vec::new();
        for incident in &self.history.incidents {
            for entries in incident.entries.iter().filter(|it| it.failure.has_message_of(failure)) {
                found.push((incident, entries));
            }
        }
        found
    }

    fn find_diagnosed(&self, failure: &LoggedFailure) -> Option<Reason> {
        for (index, Audited { cluster, diagnosis }) in self.clusters.iter().enumerate() {
            let found = find_confirming_cause(failure, cluster, diagnosis, self.history);
            if let Some(confirmation) = found {
                let failure = failure.clone();
                return Some(Reason::Diagnosed { cluster: index, confirmation, failure });
            }
        }
        None
    }

    fn find_witnessed(&self, failure: &LoggedFailure) -> Option<Witnessed> {
        if let Some(sequel @ Sequel::CaughtUp(_)) = self.history.sequels.get(&failure.line) {
            return Some(Witnessed::new(sequel.describe(failure), Status::Over));
        }

        let witness = self.witness(failure);
        if let Some(found) = witness.look_up_named_value() {
            // Files from before an error cannot show that it is over.
            let is_outdated = found.status != Status::Holds && self.history.ends_before(failure);
            return if is_outdated { None } else { Some(found) };
        }

        let mut problem = witness.find_rejected_setting(self.release);
        problem = problem.or_else(|| witness.find_unwritable_dir(self.user?));

        problem = problem.or_else(|| witness.find_missing_class());
        if let Some(problem) = problem {
            return Some(problem.into());
        }

        // Of several clusters, nothing shows which one the node was waiting for.
        if let [audited] = self.clusters
            && let Some(found) = find_missing_leader(failure, *audited, self.history)
        {
            return Some(found);
        }
        witness.find_fact()
    }

    pub(crate) fn witness<'f>(&self, failure: &'f LoggedFailure) -> LogWitness<'f>
    where
        'a: 'f,
    {
        let clusters = self.clusters.iter().map(|audited| audited.cluster).collect();
        LogWitness::new(failure, clusters, self.lone_files, self.history)
    }
}
