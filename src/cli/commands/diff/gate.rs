//! `--fail-on`: the changes that cause exit status 1.

use super::blind_spots::is_never_selected;
use super::{DiffArgs, DiffInputs};
use crate::base::text::distance_if_similar;
use crate::cli::args::selection::SelectionArgs;
use crate::cli::exit_status::{Failure, usage_error};
use crate::diff::{Comparison, Difference, RiskCode, RiskLevel, Selection, SelectionTerm, Totals};
use crate::model::{Kind, Selector};
use std::str::FromStr;

/// Fails if the arguments ask for something that a comparison of these inputs could never find.
pub(super) fn check_gate(args: &DiffArgs, inputs: &DiffInputs<'_>) -> Result<(), Failure> {
    let (terms, risks) = args.selection.split_off_risks()?;
    let selection = Selection { is_cross_cluster: inputs.compares_by_name, ..terms.parse()? };
    let sides = [&inputs.before, &inputs.after];
    let images = sides.map(|input| input.state.image());
    let has_files = sides.iter().all(|input| !input.server_properties.is_empty());

    let reported_configs = Selector::Kind(Kind::StaticConfig);
    for gate in &args.fail_on {
        let FailOn::Code(code) = *gate else { continue };
        let has_static_configs =
            has_files || images.iter().all(|image| reported_configs.exists_in(image));
        if is_never_selected(code, &selection, &risks, has_static_configs) {
            return Err(usage_error(format!(
                "--fail-on {code} would never fail, because the changes with this risk are not \
                 selected; check --only and --ignore"
            )));
        }
    }

    // Damage may be why an object is absent, and is the more important thing to report.
    if inputs.is_damaged() {
        return Ok(());
    }
    terms.check_terms_can_differ(&selection, images, has_files)
}

/// A note for each pattern that selects nothing. It may have a typo, or its objects may be planned.
pub(super) fn describe_unmatched_patterns(
    terms: &SelectionArgs,
    selection: &Selection,
    inputs: &DiffInputs<'_>,
) -> Vec<String> {
    let sides = [&inputs.before, &inputs.after];
    let mut notes = Vec::new();
    for ((_, text), term) in terms.wanted_texts().zip(selection.wanted_terms()) {
        let SelectionTerm::Objects(selector) = term else { continue };
        let is_pattern = text.contains(['*', '?', '{']) && !selector.names_specific_objects();
        // The keys of a server.properties are in neither state.
        if !is_pattern
            || selector.targets_directly(Kind::StaticConfig)
            || sides.iter().any(|side| selector.exists_in(side.state.image()))
        {
            continue;
        }

        let may_lack_objects = inputs.is_damaged() || inputs.has_unknown_past();
        let nothing = if may_lack_objects { "nothing that is known" } else { "nothing" };
        notes.push(format!("'{text}' matches {nothing} in either state; check its spelling"));
    }
    notes
}

/// The changes with an unknown value that could fail the gate.
pub(super) struct Doubts<'t> {
    pub(super) first_unrated: Option<&'t Difference>,
    /// How many of them are known to have a high risk.
    pub(super) partly_rated: u64,
}

impl<'t> Doubts<'t> {
    pub(super) fn find(args: &DiffArgs, comparison: &Comparison<'_>, totals: &'t Totals) -> Self {
        let mut codes = RiskCode::ALL.to_vec();
        codes.retain(|code| args.fail_on.iter().any(|gate| gate.is_about(*code)));
        codes.retain(|code| !comparison.ignores_risk(*code));
        let fails_on_any = args.fail_on.contains(&FailOn::Any);

        let mut unrated = totals.unrated.iter().map(|unrated| &unrated.change);
        let first = unrated.find(|change| fails_on_any || comparison.may_hide_risk(change, &codes));
        let partly_rated =
            totals.partly_rated.iter().filter(|it| comparison.may_hide_risk(it, &codes));
        Self {
            first_unrated: first.map(|change| &change.difference),
            partly_rated: partly_rated.count() as u64,
        }
    }
}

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
            Self::Any => totals.has_changes(),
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
