//! The static configs that the selected rules have asked for in vain. Without `--only`, an audit
//! reports what it finds, and lists the rest as not checked.

use super::{Check, CheckCommand, is_past};
use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::text::join_and;
use crate::diagnosis::config_files::{compares_files, reads_only_files};
use crate::diagnosis::rules::static_configs;
use crate::log::ServerProperties;
use crate::model::effective_configs::UnseenConfigs;
use crate::plan::Assessment;

/// A doubt if `--only` names rules that could not read the configs of every node.
pub(super) fn of_selected_rules(check: &Check<'_>, assessment: &Assessment) -> Option<Caveat> {
    if !check.names_rules() {
        return None;
    }

    let mut codes = Vec::new();
    let mut unseen = UnseenConfigs::default();
    for (code, of_rule) in &assessment.diagnosis.unseen_by_rule {
        if check.filter.only_codes.contains(*code) {
            codes.push(code);
            unseen.merge(of_rule);
        }
    }
    if codes.is_empty() {
        return None;
    }

    if is_past(assessment) {
        unseen = unseen.in_past();
    }
    let codes = join_and(codes);
    let mut summary = format!("{codes} cannot be checked, because {}. ", unseen.describe());
    if assessment.cluster.has_assumed_configs() && unseen.has_whole_configs() {
        summary += "An assumption cannot replace all of a node's configs. ";
    }
    summary += &unseen.help();
    Some(Caveat::doubt(CaveatCode::UnknownConfigs, summary))
}

/// A doubt if the check asks for what these files, which come without metadata, cannot show.
pub(super) fn of_lone_files(check: &Check<'_>, files: &[ServerProperties]) -> Option<Caveat> {
    if files.is_empty() || check.least_severity.is_none() {
        return None;
    }

    let codes = &check.filter.only_codes;
    let drift = static_configs::static_config_drift::RULE.code().as_str();
    let of_metadata = Vec::from_iter(codes.iter().filter(|code| !reads_only_files(code)));
    let summary = if !of_metadata.is_empty() {
        format!(
            "{} cannot be checked without the metadata. Also pass a log directory",
            join_and(of_metadata)
        )
    } else if let Some(code) = codes.iter().find(|code| !compares_files(code))
        && files.iter().any(ServerProperties::is_described)
    {
        format!(
            "{code} cannot be checked in the output of kafka-configs.sh. Pass each node's \
             server.properties"
        )
    } else if check.command == CheckCommand::Verify
        && files.iter().all(ServerProperties::is_described)
    {
        "the output of kafka-configs.sh does not show whether a node can start. Pass each node's \
         server.properties"
            .to_owned()
    } else if files.len() == 1 && codes.contains(drift) && codes.iter().all(|it| compares_files(it))
    {
        format!("{drift} cannot be checked in one file. Pass those of all nodes")
    } else {
        return None;
    };
    Some(Caveat::doubt(CaveatCode::NotRead, summary))
}
