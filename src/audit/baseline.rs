//! Problems that were accepted, so that an audit shows only what is new.

use super::Audit;
use crate::image::State;
use crate::problem::{Problem, Problems};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// Accepted problems by code.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Baseline(BTreeMap<String, Accepted>);

/// The accepted problems of one code.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct Accepted {
    /// Tree paths of the objects, locations for read problems, or summaries for problems between copies.
    pub(super) objects: BTreeSet<String>,
    /// Set if there were too many objects to list: any objects are then accepted, up to this count.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) up_to: Option<u64>,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Document {
    version: u32,
    accepted: BTreeMap<String, Accepted>,
}

/// The error for an invalid baseline.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NotABaseline(String);

impl fmt::Display for NotABaseline {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "not an audit baseline: {}", self.0)
    }
}

impl std::error::Error for NotABaseline {}

impl Baseline {
    const VERSION: u32 = 1;
    /// How many objects of one problem are accepted by name.
    pub const NAMED: usize = 10_000;

    /// Accepts everything the audits found. They should list up to [`Baseline::NAMED`] objects per problem.
    pub fn of<'a>(audits: impl IntoIterator<Item = &'a Audit>) -> Self {
        let mut all = Self::default();
        for audit in audits {
            all.add(audit);
        }
        all
    }

    fn add(&mut self, audit: &Audit) {
        for problem in audit.read.kept() {
            let accepted = self.0.entry(problem.code.to_string()).or_default();
            accepted.objects.insert(spot(problem, &audit.state));
        }
        for (code, _, count) in audit.read.counts() {
            let accepted = self.0.entry(code.to_string()).or_default();
            if count > Problems::KEPT {
                accepted.up_to = accepted.up_to.max(Some(count));
            }
        }
        for problem in &audit.ruled {
            let Some(evidence) = &problem.evidence else {
                continue;
            };
            let accepted = self.0.entry(problem.code.to_string()).or_default();
            if evidence.count > evidence.objects.len() as u64 {
                accepted.up_to = accepted.up_to.max(Some(evidence.count));
            }
            let paths = evidence.objects.iter().map(|object| object.path.clone());
            accepted.objects.extend(paths);
        }
    }

    /// Also accepts a problem between copies. These all have one code and place, so the summary identifies it.
    pub fn with_between(mut self, problem: &Problem) -> Self {
        self.0.entry(problem.code.to_string()).or_default().objects.insert(problem.summary.clone());
        self
    }

    /// Whether a problem between copies is accepted.
    pub fn has_between(&self, problem: &Problem) -> bool {
        self.of_code(problem.code.as_str()).is_some_and(|accepted| accepted.objects.contains(&problem.summary))
    }

    /// Parses the JSON written by [`Baseline::to_json`].
    ///
    /// # Errors
    /// If the text is not a baseline, or has an unsupported version.
    pub fn parse(text: &str) -> Result<Self, NotABaseline> {
        let document: Document = serde_json::from_str(text).map_err(|error| NotABaseline(error.to_string()))?;
        if document.version != Self::VERSION {
            let version = document.version;
            return Err(NotABaseline(format!("its version is {version}, not 1")));
        }
        Ok(Self(document.accepted))
    }

    /// Serializes to JSON, in a stable order.
    ///
    /// # Errors
    /// Never in practice: all keys are strings.
    pub fn to_json(&self) -> serde_json::Result<String> {
        serde_json::to_string_pretty(&Document { version: Self::VERSION, accepted: self.0.clone() })
    }

    pub(super) fn of_code(&self, id: &str) -> Option<&Accepted> {
        self.0.get(id)
    }

    /// Removes the accepted read problems and returns their number.
    pub(super) fn take_from(&self, problems: &mut Problems, state: &State) -> u64 {
        if self.0.is_empty() {
            return 0;
        }
        let total = |problems: &Problems| problems.counts().map(|c| c.2).fold(0, u64::saturating_add);
        let before = total(problems);
        let counts: Vec<_> = problems.counts().collect();
        for (id, accepted) in &self.0 {
            let of_code = counts.iter().filter(|(code, ..)| code.as_str() == id);
            let count = of_code.map(|c| c.2).fold(0, u64::saturating_add);
            let all = accepted.up_to.is_some_and(|up_to| count <= up_to);
            if all {
                problems.retain_codes(|code| code.as_str() != id);
            }
            let is_known =
                |problem: &Problem| problem.code.as_str() == id && accepted.objects.contains(&spot(problem, state));
            problems.retain(|problem| !is_known(problem));
        }
        before.saturating_sub(total(problems))
    }
}

/// The location of a read problem, without the directory so that it matches on other machines. The same damage on
/// another node is a new problem.
fn spot(problem: &Problem, state: &State) -> String {
    let mut place = problem.place.clone();
    place.file = place.file.and_then(|file| Some(std::path::Path::new(file.file_name()?).into()));
    match state.image().log().side_files().meta_properties.as_ref().and_then(|identity| identity.node_id) {
        Some(node) if problem.code.is_damage() => format!("node {node}, {place}"),
        _ => place.to_string(),
    }
}
