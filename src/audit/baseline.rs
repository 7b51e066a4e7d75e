//! Problems that were accepted, so that an audit shows only what is new.

use super::Audit;
use crate::problem::{Problem, Problems};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// What was accepted, by code.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Baseline(BTreeMap<String, Accepted>);

/// What was accepted of one code.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct Accepted {
    /// Nodes of objects; for what was found in bytes, the place.
    pub(super) objects: BTreeSet<String>,
    /// Where there were more than are named: any are accepted, as long as there are no more than this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) up_to: Option<u64>,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Document {
    version: u32,
    accepted: BTreeMap<String, Accepted>,
}

/// Text that is no baseline, and why.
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

    /// Accepts all that audits found. One with [`Baseline::NAMED`] objects a problem shows enough for it.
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
            accepted.objects.insert(spot(problem));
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

    /// Reads the JSON of [`Baseline::to_json`].
    ///
    /// # Errors
    /// When it is something else, or of a later version.
    pub fn parse(text: &str) -> Result<Self, NotABaseline> {
        let document: Document = serde_json::from_str(text).map_err(|error| NotABaseline(error.to_string()))?;
        if document.version != Self::VERSION {
            let version = document.version;
            return Err(NotABaseline(format!("its version is {version}, not 1")));
        }
        Ok(Self(document.accepted))
    }

    /// As JSON, in a stable order.
    ///
    /// # Errors
    /// None that can happen: all keys are text.
    pub fn to_json(&self) -> serde_json::Result<String> {
        serde_json::to_string_pretty(&Document { version: Self::VERSION, accepted: self.0.clone() })
    }

    /// What was accepted of a code.
    pub(super) fn of_code(&self, id: &str) -> Option<&Accepted> {
        self.0.get(id)
    }

    /// Takes what was accepted out of problems of reading, and returns how many those are.
    pub(super) fn take_from(&self, problems: &mut Problems) -> u64 {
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
            let is_known = |problem: &Problem| problem.code.as_str() == id && accepted.objects.contains(&spot(problem));
            problems.retain(|problem| !is_known(problem));
        }
        before.saturating_sub(total(problems))
    }
}

/// Where a problem of reading is, in words that hold on another machine too.
fn spot(problem: &Problem) -> String {
    let mut place = problem.place.clone();
    place.file = place.file.and_then(|file| Some(std::path::Path::new(file.file_name()?).into()));
    place.to_string()
}
