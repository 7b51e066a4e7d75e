//! `--fail-on`: the changes that cause exit status 1.

use crate::base::text::distance_if_similar;
use crate::diff::{RiskCode, RiskLevel, Totals};
use std::str::FromStr;

/// One value of `--fail-on`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FailOn {
    Any,
    Never,
    /// A risk of this level or a worse one.
    Level(RiskLevel),
    Code(RiskCode),
}

impl FailOn {
    pub(super) fn is_met(self, totals: &Totals) -> bool {
        match self {
            Self::Any => totals.changes > 0,
            Self::Never => false,
            Self::Level(_) | Self::Code(_) => {
                totals.by_risk_code.keys().any(|risk| self.is_about(*risk))
            }
        }
    }

    /// Whether it names this risk, or its level.
    pub(super) fn is_about(self, risk: RiskCode) -> bool {
        match self {
            Self::Any | Self::Never => false,
            Self::Level(least) => risk.level() <= least,
            Self::Code(code) => code.includes(risk),
        }
    }

    /// Whether it matters which of the states is the first.
    pub(super) fn is_about_risks(self) -> bool {
        matches!(self, Self::Level(_) | Self::Code(_))
    }
}

impl FromStr for FailOn {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let mut known = vec![("any", Self::Any), ("never", Self::Never)];
        known.extend(RiskLevel::ALL.map(|level| (level.name(), Self::Level(level))));
        known.extend(RiskCode::ALL.map(|code| (code.name(), Self::Code(code))));
        if let Some((_, value)) = known.iter().find(|(name, _)| *name == text.trim()) {
            return Ok(*value);
        }

        let similar = known.iter().filter_map(|(it, _)| Some((distance_if_similar(text, it)?, it)));
        Err(match similar.min() {
            Some((_, name)) => format!("did you mean {name}?"),
            None => {
                "expected high, medium, low, any, never, or a code such as topic-removed".to_owned()
            }
        })
    }
}
