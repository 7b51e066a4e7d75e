//! The OBJECT of a command, and what is said if the files lack it.

use crate::base::text::Escaped;
use crate::cli::context::{Context, InputRequest};
use crate::cli::exit_status::Failure;
use crate::history::{ObjectName, ResolvedName};
use crate::image::State;
use crate::log::Log;
use std::path::Path;

impl Context {
    /// Decides what a bare word such as `orders-0` or `3` names, for a command that must know
    /// before it reads the log. Other names need no files.
    pub(crate) fn disambiguate(
        &self,
        name: &ObjectName,
        path: &Path,
        input: &InputRequest,
    ) -> ObjectName {
        if name.readings().len() == 1 || !name.selector.names_specific_objects() {
            return name.clone();
        }

        // The command reports the error when it opens the log itself.
        let Ok(log) = self.open_log(path, input) else { return name.clone() };
        name.resolve(State::read(log).image()).name
    }
}

/// The error for an object that the state of `log` lacks.
pub(crate) fn absence_error(resolved: &ResolvedName, log: &Log) -> Failure {
    let message = Escaped(&resolved.describe_absence()).to_string();
    Failure::Other { message, hint: resolved.help(log) }
}
