//! Holds a change to its plan: `diff --expect`.
//!
//! A plan is checked in both directions. Each planned change is looked up in the two states, and
//! each change that the comparison finds is looked up in the plan.

mod file;
mod json_text;
mod judge;
mod line;
mod planned;
mod report;
mod script;
mod sighting;
mod target;
mod values;

pub(crate) use file::is_json;
pub use judge::check_plan;
pub use report::{Deviation, DeviationKind, PlanReport};
pub(crate) use script::Assignment;

use crate::diff::Action;
use crate::model::Value;
use std::collections::BTreeMap;
use std::fmt;
use target::Target;

/// The changes that are meant to happen, one for each object.
#[derive(Debug, Default)]
pub struct ExpectedChanges {
    changes: Vec<ExpectedChange>,
    index_by_target: BTreeMap<Target, usize>,
    /// The lines of a script that Kafka would refuse in the first state, each with the reason.
    refusals: Vec<(usize, String)>,
}

#[derive(Debug)]
struct ExpectedChange {
    target: Target,
    /// `None` if the object only has to get its new values.
    action: Option<Action>,
    /// If it is empty, any values will do.
    fields: Vec<ExpectedField>,
    /// The brokers on which a reassignment names a log directory.
    brokers_with_paths: Vec<i32>,
    /// Whether the file has another entry for this object.
    is_repeated: bool,
    source: Source,
    place: Place,
}

/// A side is `None` if any value will do, and null if there must be none.
#[derive(Clone, Debug)]
struct ExpectedField {
    name: String,
    before: Option<Value>,
    after: Option<Value>,
}

/// Who wrote a part of a plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Source {
    /// An earlier `diff`, whose names have no typos.
    Diff,
    Person,
    /// Kafka's file, which may also list partitions that are already in place.
    Reassignment,
    /// The preview of admin commands.
    Script,
}

/// A position in a plan. Both numbers start at 1, and the column counts bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Place {
    line: usize,
    column: usize,
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}", self.line)?;
        if self.column > 1 {
            write!(f, ", column {}", self.column)?;
        }
        Ok(())
    }
}

/// A mistake in a plan. Its text is unescaped, and never repeats a value, which may be a secret.
#[derive(Debug, thiserror::Error)]
#[error("{place}: {}", mistake.message)]
pub struct PlanError {
    place: Place,
    mistake: Mistake,
}

impl PlanError {
    pub(crate) fn place_and_message(&self) -> (String, String) {
        (self.place.to_string(), self.mistake.message.clone())
    }

    /// What to do about it.
    pub fn help(&self) -> Option<&str> {
        self.mistake.help.as_deref()
    }
}

/// A [`PlanError`] without its place.
#[derive(Debug)]
struct Mistake {
    message: String,
    help: Option<String>,
}

impl Mistake {
    fn new(message: impl Into<String>) -> Self {
        Self { message: message.into(), help: None }
    }

    fn with_help(self, help: impl Into<String>) -> Self {
        Self { help: Some(help.into()), ..self }
    }

    /// Suggests the nearest of the `valid` names, or else lists them.
    fn with_choices(self, typed: &str, valid: &[&str]) -> Self {
        match crate::base::text::similar_names(typed, valid.iter().copied()).first() {
            Some(nearest) => self.with_help(format!("did you mean {nearest}?")),
            None => self.with_help(format!("use one of {}", valid.join(", "))),
        }
    }

    fn at(self, place: Place) -> PlanError {
        PlanError { place, mistake: self }
    }
}

impl ExpectedChange {
    fn new(target: Target, action: Option<Action>, source: Source, place: Place) -> Self {
        Self {
            target,
            action,
            fields: Vec::new(),
            brokers_with_paths: Vec::new(),
            is_repeated: false,
            source,
            place,
        }
    }

    fn field(&self, name: &str) -> Option<&ExpectedField> {
        self.fields.iter().find(|field| field.name == name)
    }

    /// Takes in a later line about the same object.
    fn merge(&mut self, later: Self) -> Result<(), Mistake> {
        let conflict = |what: &str| {
            Mistake::new(format!("{} already has another {what} at {}", later.target, self.place))
                .with_help("keep only the final one; the states do not show the steps in between")
        };
        if self.action.zip(later.action).is_some_and(|(first, second)| first != second) {
            return Err(conflict("action"));
        }
        for field in &later.fields {
            match self.field(&field.name) {
                None => self.fields.push(field.clone()),
                Some(first) if first.before == field.before && first.after == field.after => {}
                Some(_) => return Err(conflict(&format!("entry for {}", field.name))),
            }
        }

        self.is_repeated = true;
        self.action = self.action.or(later.action);
        self.brokers_with_paths.extend(later.brokers_with_paths);
        Ok(())
    }
}

impl ExpectedChanges {
    fn add(&mut self, change: ExpectedChange) -> Result<(), Mistake> {
        if let Some(index) = self.index_by_target.get(&change.target) {
            return self.changes[*index].merge(change);
        }
        self.index_by_target.insert(change.target.clone(), self.changes.len());
        self.changes.push(change);
        Ok(())
    }
}
