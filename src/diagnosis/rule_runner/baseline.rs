//! Problems that were accepted, so that an audit shows only what is new.
//!
//! A baseline has the code, the subjects and the severity of each. So it hides neither the same
//! problem on another object, nor a later event, nor a worse form of itself.

use crate::base::problem::{Code, Problem, Severity, Subject};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io;

/// Accepted problems by code.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Baseline(BTreeMap<String, AcceptedSubjects>);

/// What a baseline accepts for one code.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct AcceptedSubjects {
    /// The highest severity that is accepted, by [`Subject::baseline_key`].
    subjects: BTreeMap<String, Severity>,
    /// Set if there were too many subjects to list: any are then accepted, up to this count.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) max_count: Option<u64>,
}

impl AcceptedSubjects {
    /// The highest severity at which a subject is accepted.
    pub(crate) fn severity_of(&self, subject: &Subject) -> Option<Severity> {
        self.subjects.get(&subject.baseline_key()).copied()
    }
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct BaselineFile {
    version: u32,
    accepted: BTreeMap<String, AcceptedSubjects>,
}

impl Baseline {
    const VERSION: u32 = 1;
    /// How many subjects of one problem are accepted by name.
    pub(crate) const MAX_OBJECTS_PER_PROBLEM: usize = 10_000;

    /// Accepts a problem. If a rule lists only some of its subjects, accepts any up to their count.
    pub fn add(&mut self, problem: &Problem) {
        let accepted = self.0.entry(problem.code.to_string()).or_default();
        if !problem.subjects.are_all_listed() {
            accepted.max_count = accepted.max_count.max(Some(problem.subjects.count));
        }
        for subject in &problem.subjects.listed {
            let severity = accepted.subjects.entry(subject.baseline_key());
            let severity = severity.or_insert(problem.severity);
            *severity = problem.severity.max(*severity);
        }
    }

    /// Whether it has every subject of a problem, at this severity or a higher one.
    pub(crate) fn accepts(&self, problem: &Problem) -> bool {
        let Some(accepted) = self.accepted_for(problem.code) else { return false };
        let subjects = &problem.subjects;
        let is_accepted = |subject| accepted.severity_of(subject) >= Some(problem.severity);

        (subjects.are_all_listed() || accepted.max_count >= Some(subjects.count))
            && subjects.listed.iter().all(is_accepted)
    }

    /// Forgets what was accepted at a lower severity than these problems have now.
    pub(super) fn forget_milder_forms(&mut self, problems: &[Problem]) {
        for problem in problems {
            let Some(accepted) = self.0.get_mut(problem.code.as_str()) else { continue };
            accepted.subjects.retain(|_, severity| *severity >= problem.severity);
            if accepted.subjects.is_empty() {
                accepted.max_count = None;
            }
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Parses the JSON written by [`Baseline::to_json`].
    ///
    /// # Errors
    /// If the text is not a baseline, or has an unsupported version.
    pub(crate) fn parse(text: &str) -> io::Result<Self> {
        let invalid = |reason| {
            io::Error::new(io::ErrorKind::InvalidData, format!("not an audit baseline: {reason}"))
        };
        let document: BaselineFile =
            serde_json::from_str(text).map_err(|error| invalid(error.to_string()))?;
        if document.version != Self::VERSION {
            return Err(invalid(format!("its version is {}, not 1", document.version)));
        }
        Ok(Self(document.accepted))
    }

    /// Serializes to JSON, in a stable order.
    ///
    /// # Errors
    /// Never in practice: all keys are strings.
    pub(crate) fn to_json(&self) -> serde_json::Result<String> {
        serde_json::to_string_pretty(&BaselineFile {
            version: Self::VERSION,
            accepted: self.0.clone(),
        })
    }

    pub(crate) fn accepted_for(&self, code: Code) -> Option<&AcceptedSubjects> {
        self.0.get(code.as_str())
    }
}
