//! `--fail-on`: which problems cause exit status 1.

use crate::base::problem::Severity;
use clap::ValueEnum;

/// The least severity that counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum FailOn {
    /// Errors alone
    Error,
    /// Warnings and errors
    Warning,
    /// Any problem, including info
    Info,
    /// None
    Never,
}

impl FailOn {
    /// Whether a problem of this severity counts.
    pub(crate) fn includes(self, severity: Severity) -> bool {
        let threshold = match self {
            Self::Error => Severity::Error,
            Self::Warning => Severity::Warning,
            Self::Info => Severity::Info,
            Self::Never => return false,
        };
        severity >= threshold
    }
}
