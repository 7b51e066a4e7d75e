//! What a change would do before it is made: `diff --preview`, and `--expect` with commands.
//!
//! `script` turns command lines into the requests that Kafka's tools would send, and `cluster`
//! turns those into the records that a controller would write. The image applies them like any
//! others. Nothing is run.
//!
//! No message quotes a value, or a key or an option that Kafka lacks: each may be a password.

mod cluster;
mod request;
mod script;

use crate::diff::expect::{ExpectedChanges, PlanError, is_json};
use crate::diff::{Comparison, ScriptStep, TooManyDefaults};
use crate::image::State;
use crate::log::ServerProperties;
use crate::model::Id;
use request::{Command, Request};
use serde::Serialize;
use std::collections::HashMap;
use std::fmt;

/// Enough for 100,000 commands.
pub const MAX_SCRIPT_BYTES: usize = 16 << 20;

/// The changes in a script or a reassignment. It has passwords, and so no `Debug`.
pub struct ChangeFile {
    commands: Vec<Command>,
}

impl ChangeFile {
    /// Reads all of a file.
    ///
    /// # Errors
    /// Fails at the first line whose effect is not certain, and for a file without changes.
    pub fn parse(bytes: &[u8]) -> Result<Self, PreviewError> {
        let commands =
            if is_json(bytes) { read_reassignment(bytes)? } else { script::parse(bytes)? };
        if commands.is_empty() {
            return Err(PreviewError::new("it has no changes").with_help(script::WHAT_IS_READ));
        }
        Ok(Self { commands })
    }

    /// Whether a file that begins with these bytes is meant as a script, and not as a plan in JSON.
    pub(crate) fn is_script(start: &[u8]) -> bool {
        !is_json(start) && script::names_a_tool(start)
    }

    /// Makes the changes in a copy of `state`. `files` are the nodes' static configs.
    ///
    /// # Errors
    /// Fails if they are too large.
    pub fn rehearse(
        &self,
        state: &State,
        files: &[ServerProperties],
    ) -> Result<Rehearsal, PreviewError> {
        cluster::rehearse(&self.commands, state, files)
    }
}

fn read_reassignment(bytes: &[u8]) -> Result<Vec<Command>, PreviewError> {
    let assignments = ExpectedChanges::parse(bytes)?.into_assignments()?;
    let commands = assignments.into_iter().map(|assignment| Command {
        line: assignment.line,
        request: if assignment.is_repeated {
            Err("this partition is listed twice".to_owned())
        } else {
            Ok(Request::Reassign(assignment))
        },
    });
    Ok(commands.collect())
}

/// What a file would lead to.
#[derive(Debug)]
pub struct Rehearsal {
    /// The state after all commands that are not refused.
    pub state: State,
    /// In the order of the file.
    pub refusals: Vec<Refusal>,
    /// The lines whose `--remove` matches no ACL. The tool reports no error for those.
    pub(crate) unmatched_removals: Vec<usize>,
    /// Whether a reassignment names a log directory. The metadata has no paths.
    pub(crate) names_log_dirs: bool,
    /// The last line that sets or deletes each object.
    lines: HashMap<Id, usize>,
    /// The changes to what the topics of both states keep.
    retention_steps: Vec<ScriptStep>,
}

impl Rehearsal {
    /// The difference from `first`, on which it was made, as a plan for `--expect`.
    pub(crate) fn to_plan(&self, first: &State) -> ExpectedChanges {
        let refusals = self.refusals.iter().map(|it| (it.line, it.reason.clone()));
        ExpectedChanges::from_script(first, &self.state, &self.lines, refusals.collect())
    }

    /// Adds the harms that the second state does not show, because a later line undoes them.
    pub(crate) fn add_undone_harms<'a>(
        &self,
        comparison: Comparison<'a>,
    ) -> Result<Comparison<'a>, PreviewError> {
        comparison.with_undone_harms(&self.retention_steps).map_err(|error| {
            let limit = TooManyDefaults::LIMIT;
            PreviewError::new(format!("the brokers' retention changes more than {limit} times"))
                .with_help("split the file")
                .at(error.line)
        })
    }
}

/// A command that Kafka or its tool would refuse.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Refusal {
    /// The line on which it begins.
    pub line: usize,
    /// For people; the wording may change.
    pub reason: String,
}

/// Why a file cannot be rated. Its text is unescaped.
#[derive(Debug, thiserror::Error)]
pub struct PreviewError {
    place: Option<String>,
    message: String,
    help: Option<String>,
}

impl PreviewError {
    fn new(message: impl Into<String>) -> Self {
        Self { place: None, message: message.into(), help: None }
    }

    fn with_help(self, help: impl Into<String>) -> Self {
        Self { help: Some(help.into()), ..self }
    }

    fn at(self, line: usize) -> Self {
        Self { place: Some(format!("line {line}")), ..self }
    }

    /// The error as one of this file.
    pub(crate) fn describe(&self, file: impl fmt::Display) -> String {
        let separator = if self.place.is_some() { ',' } else { ':' };
        format!("{file}{separator} {self}")
    }

    /// What to do about it.
    pub fn help(&self) -> Option<&str> {
        self.help.as_deref()
    }
}

impl fmt::Display for PreviewError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(place) = &self.place {
            write!(f, "{place}: ")?;
        }
        f.write_str(&self.message)
    }
}

impl From<PlanError> for PreviewError {
    fn from(error: PlanError) -> Self {
        let (place, message) = error.place_and_message();
        Self { place: Some(place), message, help: error.help().map(str::to_owned) }
    }
}

/// Why a command has no effect.
enum Stop {
    /// Kafka is certain to refuse it, for this reason.
    Refused(String),
    Unreadable(PreviewError),
}

impl From<PreviewError> for Stop {
    fn from(error: PreviewError) -> Self {
        Self::Unreadable(error)
    }
}

fn refuse<T>(reason: impl Into<String>) -> Result<T, Stop> {
    Err(Stop::Refused(reason.into()))
}
