//! The changes whose risks depend on an unknown value, and whether they could trip the gate.

use super::DiffQuestion;
use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::text::{Thousands, counted, join_all};
use crate::diff::{Difference, RiskCode, Totals};
use crate::kafka::configs::PROVIDERS_KEY;
use std::collections::BTreeSet;

impl DiffQuestion<'_, '_> {
    pub(super) fn find_unknown_risks(&self, totals: &Totals) -> Vec<Caveat> {
        let mut caveats = Vec::from_iter(self.partly_known_states(totals));
        caveats.extend(self.unseen_configs(totals));

        let assumptions = totals.unseen.assumptions.iter().map(|it| it.describe());
        if self.gate.is_about_risks() && assumptions.len() > 0 {
            let summary = format!(
                "where no server.properties settles it, the ratings assume that {}",
                join_all(assumptions)
            );
            caveats.push(Caveat::remark(CaveatCode::AssumedConfigs, summary));
        }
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
        } else if clauses.is_empty() {
            clauses.push("some risks may be missing, because they depend on unknown values".into());
        }

        let (code, cure) = if is_masked {
            (CaveatCode::NotCompared, "compare unmasked files")
        } else if has_unknown_past {
            (CaveatCode::UnknownPast, "compare with a bundle or snapshot from that time instead")
        } else {
            (CaveatCode::UnknownConfigs, "include a broker's server.properties for both states")
        };
        Some(Caveat { code, summary: format!("{}; {cure}", clauses.join("; ")), is_doubt })
    }

    /// For the changes that trip the gate only with some values of the configs that no input shows.
    fn unseen_configs(&self, totals: &Totals) -> Option<Caveat> {
        let undecided = Vec::from_iter(self.gate.undecided_changes(totals));
        let Some(first) = undecided.first() else {
            let keys = &totals.unseen.keys_of_unrated;
            let summary =
                format!("some risks depend on the brokers' {}; {}", join_all(keys), cure(keys));
            return (!keys.is_empty()).then(|| Caveat::remark(CaveatCode::UnknownConfigs, summary));
        };

        let keys = BTreeSet::from_iter(undecided.iter().flat_map(|changes| &changes.keys));
        let others = match undecided.iter().map(|changes| changes.count).sum::<u64>() - 1 {
            0 => String::new(),
            count => format!(" and {}", counted(Thousands(count), "more change", "more changes")),
        };
        let summary = format!(
            "{}{others} could have a risk in --fail-on, depending on the brokers' {}; {}",
            first.first_object,
            join_all(&keys),
            cure(keys)
        );
        Some(Caveat::doubt(CaveatCode::UnknownConfigs, summary))
    }
}

/// No file shows what a config provider supplies.
pub(super) fn depends_only_on_providers<'k>(keys: impl IntoIterator<Item = &'k String>) -> bool {
    keys.into_iter().all(|key| key == PROVIDERS_KEY)
}

fn cure<'k>(keys: impl IntoIterator<Item = &'k String>) -> &'static str {
    if depends_only_on_providers(keys) {
        "check the value that the provider supplies"
    } else {
        "pass the brokers' files with --server-properties"
    }
}
