//! Refuses a selection that could never find anything, and warns of a pattern that matches nothing.

use super::{DiffArgs, DiffInputs};
use crate::answers::doubts::notes::of_unmatched_pattern;
use crate::cli::args::selection::SelectionArgs;
use crate::cli::exit_status::{Failure, usage_error};
use crate::diff::{Selection, SelectionTerm};
use crate::model::{Kind, Selector};

/// Fails if the arguments ask for something that a comparison of these inputs could never find.
pub(super) fn check_gate(args: &DiffArgs, inputs: &DiffInputs<'_>) -> Result<(), Failure> {
    let (terms, risks) = args.selection.split_off_risks()?;
    let selection = Selection { is_cross_cluster: inputs.compares_by_name, ..terms.parse()? };
    let sides = [&inputs.before, &inputs.after];
    let images = sides.map(|input| input.state.image());
    let has_files = sides.iter().all(|input| !input.server_properties.is_empty());

    let reported_configs = Selector::Kind(Kind::StaticConfig);
    let has_static_configs =
        has_files || images.iter().all(|image| reported_configs.exists_in(image));
    if let Some(code) = args.gate().find_blind_spot(&selection, &risks, has_static_configs) {
        return Err(usage_error(format!(
            "--fail-on {code} would never fail, because the changes with this risk are not \
             selected; check --only and --ignore"
        )));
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
        notes.push(of_unmatched_pattern(text, may_lack_objects));
    }
    notes
}
