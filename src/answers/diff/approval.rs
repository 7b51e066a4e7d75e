//! The `--ignore` with which a failed gate passes. No program can tell a planned change from a
//! mistake, so a person has to approve it, and should not have to approve anything else.

use super::{DiffAnswer, DiffQuestion};
use crate::base::answer::Doubt;
use crate::base::text::tree_path::{self, Component};
use crate::base::text::{escape, shell_quote};
use crate::diff::{Comparison, Difference, RiskCode};
use crate::model::Id;
use itertools::Itertools as _;
use std::collections::BTreeSet;

/// Nobody reviews a longer list, so its codes are offered instead.
const MAX_TERMS: usize = 50;
const MAX_NUMBERS_PER_TERM: usize = 500;

impl DiffQuestion<'_, '_> {
    /// The note for a gate that some changes have tripped, or may have. `None` if it fails on any
    /// change, or if no `--ignore` that the command `accepts` would let it pass.
    pub(crate) fn describe_approval(
        &self,
        answer: &DiffAnswer,
        accepts: impl Fn(&str) -> bool,
    ) -> Option<String> {
        let totals = &answer.totals;
        let is_past_approval = self.gate.fails_on_any()
            || self.first_doubtful_change(totals).is_some()
            || answer.verdict.has_doubt(Doubt::Undecided)
            || self.sources.doubt.is_some()
            || self.sources.preview.as_ref().is_some_and(|it| !it.refusals.is_empty());
        // An assumption ends that doubt for good, and an approval only for one run.
        let mut undecided = self.gate.undecided_changes(totals);
        if !answer.is_tripped() && undecided.all(|it| self.gate.deciding_configs(it).has_defaults())
        {
            return None;
        }

        let all_risks = totals.unseen.all_risks();
        let codes = BTreeSet::from_iter(all_risks.iter().filter(|code| self.gate.is_about(*code)));
        if is_past_approval || codes.is_empty() {
            return None;
        }

        // An object cannot be ignored if `--only` names it, nor a code if `--fail-on` does.
        // Nor do codes cover the risks that are unknown.
        let by_code = (self.count_partly_rated(totals) == 0).then(|| codes.iter().join(","));
        let candidates = [list_objects(self.comparison, &codes), by_code.clone()];
        let terms = candidates.into_iter().flatten().find(|terms| accepts(terms))?;

        let side_effect = if by_code.as_ref() == Some(&terms) {
            " That approves every change with such a risk, so check them all with -v."
        } else if terms.split(',').any(|term| term.starts_with("topic:")) {
            " Ignoring a topic also approves any change to its partitions, configs and ACLs."
        } else {
            ""
        };
        Some(format!(
            "if these changes are planned, approve this run with `--ignore {}`.{side_effect} Do not keep \
         that in a script, where it could hide later changes.",
            shell_quote(&terms)
        ))
    }
}

/// The terms for the changes that have one of these risks. `None` if there are too many.
fn list_objects(comparison: &Comparison<'_>, codes: &BTreeSet<RiskCode>) -> Option<String> {
    let mut terms: Vec<Term> = Vec::new();
    let result = comparison.run(&mut |change| {
        if !change.all_risks().any(|code| codes.contains(&code)) {
            return Ok(());
        }

        let term = Term::new(&change.difference);
        let similar =
            terms.iter_mut().find(|it| it.prefix == term.prefix && it.suffix == term.suffix);
        let is_too_long = if let Some(similar) = similar {
            similar.numbers.extend(term.numbers);
            similar.numbers.len() > MAX_NUMBERS_PER_TERM
        } else {
            terms.push(term);
            terms.len() > MAX_TERMS
        };
        if is_too_long { Err(()) } else { Ok(()) }
    });

    result.ok()?;
    Some(join_sibling_topics(&Vec::from_iter(terms.iter().map(Term::to_text))))
}

/// Names the stem of topics once, if they differ only in the last part: `topic:ci.{a,b}`.
fn join_sibling_topics(terms: &[String]) -> String {
    fn split(term: &str) -> Option<(&str, &str)> {
        let (stem, last) = term.rsplit_once('.')?;
        (stem.starts_with("topic:") && !last.is_empty()).then_some((stem, last))
    }

    let runs = terms.chunk_by(|a, b| split(a).zip(split(b)).is_some_and(|(a, b)| a.0 == b.0));
    let mut texts = runs.map(|run| match split(&run[0]) {
        Some((stem, _)) if run.len() > 1 => {
            let lasts = run.iter().filter_map(|term| Some(split(term)?.1));
            format!("{stem}.{{{}}}", lasts.format(","))
        }
        _ => run[0].clone(),
    });
    texts.join(",")
}

/// Objects whose names differ only in a number: `static-config:{1,2,3}/listeners`.
#[derive(Default)]
struct Term {
    prefix: String,
    /// Empty if the prefix is the whole name.
    numbers: BTreeSet<i32>,
    suffix: String,
}

impl Term {
    fn new(difference: &Difference) -> Self {
        let text = difference.selector_text();
        if !is_plain(&text) {
            return Self { prefix: literal_path(difference), ..Self::default() };
        }

        match &difference.id {
            // `broker:3` would also hide the broker's configs.
            Id::Broker(id) | Id::Controller(id) => Self::ending_in(&difference.path(), *id),
            Id::Partition(_, number) => Self::ending_in(&text, *number),
            Id::StaticConfig(node, key) => Self {
                prefix: format!("{}:", difference.kind()),
                numbers: BTreeSet::from([*node]),
                suffix: format!("/{key}"),
            },
            _ => Self { prefix: text, ..Self::default() },
        }
    }

    fn ending_in(text: &str, number: i32) -> Self {
        let prefix = text.strip_suffix(&number.to_string()).unwrap_or(text).to_owned();
        Self { prefix, numbers: BTreeSet::from([number]), suffix: String::new() }
    }

    fn to_text(&self) -> String {
        let mut numbers = self.numbers.iter().join(",");
        if self.numbers.len() > 1 {
            numbers = format!("{{{numbers}}}");
        }
        format!("{}{numbers}{}", self.prefix, self.suffix)
    }
}

/// Whether a text has no wildcard, no comma, and nothing that needs escaping.
fn is_plain(text: &str) -> bool {
    text.chars().all(|c| c.is_ascii_alphanumeric() || "._-:/=@<>".contains(c))
}

/// Only a tree path can quote a name.
fn literal_path(difference: &Difference) -> String {
    let mut path = String::new();
    for component in tree_path::split(&difference.path()) {
        path += &match component {
            Component::Unquoted(name) if is_plain(&name) => format!("/{name}"),
            Component::Unquoted(name) | Component::Quoted(name) => {
                format!("/\"{}\"", escape(&name).replace('"', "\\\""))
            }
        };
    }
    path
}
