//! The changes whose risks depend on an unknown value, and whether they could trip the gate.

use super::DiffQuestion;
use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::text::{ShortForm, Thousands, counted};
use crate::diff::{Difference, RiskCode, Totals};
use crate::model::effective_configs::SharedUnseen;

impl DiffQuestion<'_, '_> {
    pub(super) fn find_unknown_risks(&self, totals: &Totals, is_tripped: bool) -> Vec<Caveat> {
        let mut caveats = Vec::new();
        let undecided = self.find_undecided_changes(totals);
        if undecided.is_none() || !are_unrated_only_by_configs(totals) {
            caveats.extend(self.partly_known_states(totals));
        }

        if is_tripped {
            caveats.extend(self.state_conditions_of_failure(totals));
        } else if undecided.is_none() {
            caveats.extend(self.state_conditions_of_pass(totals));
        }
        if undecided.is_none() && self.gate.conditional_changes(totals).is_none() {
            caveats.extend(self.remark_on_unrated_changes(totals));
        }
        caveats.extend(undecided);
        caveats
    }

    /// The first change that is not among the `changes` of the totals, and could trip the gate.
    pub(super) fn first_doubtful_change<'t>(&self, totals: &'t Totals) -> Option<&'t Difference> {
        let codes = self.gated_codes();
        let mut unrated = totals.unrated.iter().map(|unrated| &unrated.change);
        let first = unrated.find(|change| {
            self.gate.fails_on_any() || self.comparison.may_hide_risk(change, &codes)
        });
        first.map(|change| &change.difference)
    }

    /// How many changes of high risk may have another risk too, which would trip the gate.
    pub(super) fn count_partly_rated(&self, totals: &Totals) -> u64 {
        let codes = self.gated_codes();
        let changes = totals.partly_rated.iter();
        changes.filter(|change| self.comparison.may_hide_risk(change, &codes)).count() as u64
    }

    fn gated_codes(&self) -> Vec<RiskCode> {
        let ignored = &self.comparison.risk_filter().ignore;
        let mut codes = RiskCode::ALL.to_vec();
        codes.retain(|code| self.gate.is_about(*code) && !ignored.contains(code));
        codes
    }

    /// For a state before the oldest snapshot, or for two clusters of which only one has its files.
    fn partly_known_states(&self, totals: &Totals) -> Option<Caveat> {
        let first = self.first_doubtful_change(totals);
        let partly_rated = self.count_partly_rated(totals);
        let has_unknown_past = self.comparison.has_unknown_past();
        let is_doubt = first.is_some() || partly_rated > 0;
        let has_partly_rated_past = has_unknown_past && !totals.partly_rated.is_empty();
        if totals.unrated.is_empty() && !has_partly_rated_past && !is_doubt {
            return None;
        }

        // `masked_secrets` has the caveat for these.
        let is_masked = !totals.unrated.is_empty() && totals.are_unrated_only_by_masks();
        if is_masked && !has_partly_rated_past && (self.gate.fails_on_any() || !is_doubt) {
            return None;
        }

        let mut clauses = Vec::new();
        let mut short_form = None;
        if partly_rated > 0 {
            let changes = counted(Thousands(partly_rated), "change", "changes");
            clauses.push(format!(
                "{changes} of high risk may have other risks too, which depend on unknown values"
            ));
        }
        if let Some(difference) = first
            && !self.gate.fails_on_any()
        {
            let object = difference.object_description();
            clauses.push(format!("{object} is unrated, and could have a risk in --fail-on"));
        } else if !totals.unrated.is_empty() {
            let count =
                counted(Thousands(totals.unrated_object_count()), "change is", "changes are");
            clauses.push(format!("{count} unrated"));
            // The headline of a page has the count. Unseen configs are described without a lead.
            let is_cure_next =
                is_masked || has_unknown_past || !are_unrated_only_by_configs(totals);
            let lead = if is_cure_next { "for a rating, " } else { "" };
            short_form = Some(ShortForm::equivalent(format!("{count} unrated; "), lead));
        } else if clauses.is_empty() {
            clauses.push("some risks may be missing, because they depend on unknown values".into());
        }

        let (code, cure) = if is_masked {
            (CaveatCode::NotCompared, "compare unmasked files".to_owned())
        } else if has_unknown_past {
            let cure = "compare with a bundle or snapshot from that time instead";
            (CaveatCode::UnknownPast, cure.to_owned())
        } else if are_unrated_only_by_configs(totals) {
            let unseen = configs_of_unrated(totals).to_merged();
            (CaveatCode::UnknownConfigs, format!("{}. {}", unseen.describe(), unseen.help()))
        } else if self.has_unknown_defaults() {
            // That doubt says what settles both.
            return None;
        } else {
            let cure = "include a broker's server.properties for both states";
            (CaveatCode::UnknownConfigs, cure.to_owned())
        };
        let summary = format!("{}; {cure}", clauses.join("; "));
        Some(Caveat::new(code, summary, is_doubt).with_short_forms(short_form))
    }
}

/// Whether only static configs decide if the changes that were not counted are selected.
pub(super) fn are_unrated_only_by_configs(totals: &Totals) -> bool {
    !totals.unrated.is_empty()
        && totals.partly_rated.is_empty()
        && totals
            .unrated
            .iter()
            .all(|it| !it.change.dependence.configs.is_empty() && !it.is_certain)
}

fn configs_of_unrated(totals: &Totals) -> SharedUnseen {
    let mut configs = SharedUnseen::default();
    for unrated in &totals.unrated {
        configs.merge(&unrated.change.dependence.configs.of_risks(|_| true));
    }
    configs
}
