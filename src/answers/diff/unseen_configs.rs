//! What a gate says about the static configs that are not known. It fails by Kafka's defaults, and
//! passes only if no other value could fail it. Each answer says at most once what settles that.

use super::DiffQuestion;
use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::text::{Thousands, counted, join_and, join_with_noun};
use crate::diff::{Assumption, DependentChanges, Totals};
use crate::model::effective_configs::UnseenConfigs;

impl DiffQuestion<'_, '_> {
    /// For the changes that are harmless with Kafka's defaults, and could trip the gate otherwise.
    pub(super) fn find_undecided_changes(&self, totals: &Totals) -> Option<Caveat> {
        let changes = DependentChanges::join(self.gate.undecided_changes(totals))?;
        let unseen = self.gate.deciding_configs(&changes).to_merged();
        let others = match changes.count - 1 {
            0 => String::new(),
            count => format!(" and {}", counted(Thousands(count), "more change", "more changes")),
        };
        let summary = format!(
            "{}{others} could have a risk in --fail-on, depending on {}. {}",
            changes.first_object,
            self.describe_unknown(&unseen),
            unseen.help()
        );
        Some(Caveat::doubt(CaveatCode::UnknownConfigs, summary))
    }

    /// `the brokers' log.retention.ms, which is unknown for nodes 1 and 2`.
    fn describe_unknown(&self, unseen: &UnseenConfigs) -> String {
        let keys = Vec::from_iter(unseen.keys());
        let nodes = Vec::from_iter(unseen.nodes());
        if nodes.is_empty() {
            return format!("the brokers' {}", join_and(&keys));
        }

        let is_broker = |id: &i32| {
            let states = self.comparison.states();
            states.iter().any(|state| state.image().cluster().brokers().contains_key(id))
        };
        let owners = if nodes.iter().any(is_broker) { "brokers" } else { "controllers" };
        let verb = if keys.len() == 1 { "is" } else { "are" };
        let nodes = join_with_noun("node", &nodes);
        format!("the {owners}' {}, which {verb} unknown for {nodes}", join_and(&keys))
    }

    /// For a gate that does not depend on the unrated changes.
    pub(super) fn remark_on_unrated_changes(&self, totals: &Totals) -> Option<Caveat> {
        let unseen = totals.unseen.unrated.configs.of_level().to_merged();
        if unseen.is_empty() {
            return None;
        }
        let summary =
            format!("some risks depend on {}. {}", self.describe_unknown(&unseen), unseen.help());
        Some(Caveat::remark(CaveatCode::UnknownConfigs, summary))
    }

    /// What a failure rests on.
    pub(super) fn state_conditions_of_failure(&self, totals: &Totals) -> Option<Caveat> {
        if self.gate.is_tripped_for_sure(totals) {
            return None;
        }

        let mut clauses = Vec::new();
        let mut help = String::new();
        if let Some(changes) = self.gate.conditional_changes(totals) {
            let configs = self.gate.deciding_configs(&changes);
            let unseen = configs.to_merged();
            if configs.has_defaults() {
                clauses.push(format!(
                    "the nodes have Kafka's default for {}",
                    join_and(unseen.keys())
                ));
                help = ". If not, add `--assume KEY=VALUE`, or pass their configs with \
                        --server-properties"
                    .to_owned();
            } else {
                clauses.push(format!("a risk's condition is met, since {}", unseen.describe()));
                help = format!(". {}", unseen.help());
            }
        }

        clauses.extend(describe_assumptions(totals, Assumption::can_raise_risk));
        self.state_assumptions(&clauses, &help)
    }

    /// What a pass rests on.
    pub(super) fn state_conditions_of_pass(&self, totals: &Totals) -> Option<Caveat> {
        self.state_assumptions(&describe_assumptions(totals, Assumption::can_hide_risk), "")
    }

    fn state_assumptions(&self, clauses: &[String], help: &str) -> Option<Caveat> {
        if clauses.is_empty() || !self.gate.is_about_risks() {
            return None;
        }
        let summary = format!("the ratings assume that {}{help}", clauses.join(", and that "));
        Some(Caveat::remark(CaveatCode::AssumedConfigs, summary))
    }
}

fn describe_assumptions(totals: &Totals, matters: fn(Assumption) -> bool) -> Vec<String> {
    let assumptions = totals.unseen.assumptions.iter().filter(|it| matters(**it));
    assumptions.map(|it| it.describe().to_owned()).collect()
}
