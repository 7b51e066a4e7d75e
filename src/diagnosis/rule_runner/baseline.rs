//! Problems that were accepted, so that an audit shows only what is new.

use crate::base::problem::{AffectedObjects, Code};
use crate::diagnosis::rules::framework::AcceptedObjects;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io;

/// Accepted problems by code.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Baseline(BTreeMap<String, AcceptedObjects>);

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct BaselineFile {
    version: u32,
    accepted: BTreeMap<String, AcceptedObjects>,
}

impl Baseline {
    const VERSION: u32 = 1;
    /// How many objects of one problem are accepted by name.
    pub(crate) const MAX_OBJECTS_PER_PROBLEM: usize = 10_000;

    /// Accepts the objects that violate a rule. If only some are listed, accepts any objects up to
    /// their count.
    pub(crate) fn add_objects(&mut self, code: Code, affected: &AffectedObjects) {
        let accepted = self.0.entry(code.to_string()).or_default();
        if affected.count > affected.first_objects.len() as u64 {
            accepted.max_count = accepted.max_count.max(Some(affected.count));
        }
        accepted
            .objects
            .extend(affected.first_objects.iter().map(|object| object.tree_path.clone()));
    }

    /// Accepts a problem that is not about objects, by a key that identifies it.
    pub(crate) fn accept_problem_key(&mut self, code: Code, key: String) {
        self.0.entry(code.to_string()).or_default().objects.insert(key);
    }

    /// Whether a problem was accepted with [`Baseline::accept_problem_key`].
    pub(crate) fn accepts_problem_key(&self, code: Code, key: &str) -> bool {
        self.accepted_for(code.as_str()).is_some_and(|accepted| accepted.objects.contains(key))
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

    pub(crate) fn accepted_for(&self, id: &str) -> Option<&AcceptedObjects> {
        self.0.get(id)
    }
}
