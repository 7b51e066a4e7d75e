//! Numbers of differences by kind and action.

use crate::diff::{Action, Danger, Difference, Risk, RiskCode};
use crate::model::Kind;
use crate::page::Page;
use crate::text::Thousands;
use serde::Serialize;
use std::collections::BTreeMap;
use std::iter::once;

#[derive(Debug, Default)]
pub(super) struct Counts {
    by_kind: BTreeMap<(Kind, Action), u64>,
    total: u64,
    /// Only with `--risk`. A difference counts once for each of its risks.
    by_risk: Option<BTreeMap<RiskCode, u64>>,
    /// By the worst risk of each.
    by_danger: BTreeMap<Danger, u64>,
}

/// A kind of risk, and how many differences have it.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(super) struct RiskCount {
    danger: &'static str,
    code: &'static str,
    count: u64,
}

/// One kind of object with what happened.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(super) struct Count {
    kind: &'static str,
    action: &'static str,
    count: u64,
}

impl Counts {
    pub(super) fn add(&mut self, difference: &Difference, risks: Option<&[Risk]>) {
        let of = (difference.kind(), difference.action);
        let count = self.by_kind.entry(of).or_default();
        *count = count.saturating_add(1);
        self.total = self.total.saturating_add(1);
        let Some(risks) = risks else { return };
        let by_risk = self.by_risk.get_or_insert_default();
        let mut met: Vec<RiskCode> = risks.iter().map(|risk| risk.code).collect();
        met.dedup();
        for code in met {
            let count = by_risk.entry(code).or_default();
            *count = count.saturating_add(1);
        }
        if let Some(worst) = risks.first() {
            let count = self.by_danger.entry(worst.code.danger()).or_default();
            *count = count.saturating_add(1);
        }
    }

    /// Kinds of risk, the worst first; none when risks were not asked for.
    pub(super) fn risks(&self) -> Option<Vec<RiskCount>> {
        let count =
            |(code, &count): (&RiskCode, &u64)| RiskCount { danger: code.danger().name(), code: code.name(), count };
        Some(self.by_risk.as_ref()?.iter().map(count).collect())
    }

    pub(super) fn total(&self) -> u64 {
        self.total
    }

    fn of(&self, kind: Option<Kind>, action: Action) -> u64 {
        self.by_kind
            .iter()
            .filter(|((k, a), _)| kind.is_none_or(|kind| *k == kind) && *a == action)
            .fold(0, |sum, (_, n)| sum.saturating_add(*n))
    }

    pub(super) fn all(&self) -> Vec<Count> {
        self.by_kind
            .iter()
            .map(|((kind, action), &count)| Count { kind: kind.name(), action: action.name(), count })
            .collect()
    }

    /// `12 differences: 3 added, 9 changed`.
    pub(super) fn line(&self) -> String {
        let of = Action::ALL
            .into_iter()
            .map(|action| (action, self.of(None, action)))
            .filter(|(_, count)| *count > 0)
            .map(|(action, count)| format!("{} {}", Thousands(count), action.name()))
            .collect::<Vec<_>>();
        let word = if self.total == 1 { "difference" } else { "differences" };
        let mut line = format!("{} {word}: {}", Thousands(self.total), of.join(", "));
        if self.by_risk.is_some() {
            let dangers = Danger::ALL.into_iter().filter_map(|danger| {
                let count = self.by_danger.get(&danger)?;
                Some(format!("{} {}", Thousands(*count), danger.name()))
            });
            let dangers: Vec<String> = dangers.collect();
            line.push_str("; risk: ");
            line.push_str(&match dangers.as_slice() {
                [] => "none known".to_owned(),
                all => all.join(", "),
            });
        }
        line
    }
}

/// The page of `--stat`.
pub(super) fn page(counts: &Counts) -> Page {
    let mut page = Page::default();
    if counts.total == 0 {
        return page;
    }
    let actions = || Action::ALL.into_iter().filter(|action| counts.of(None, *action) > 0);
    let row = |kind: Option<Kind>| {
        let numbers = actions().map(|action| Thousands(counts.of(kind, action)).to_string());
        once(kind.map_or("all", |kind| kind.plural()).to_owned()).chain(numbers).collect()
    };
    let kinds = Kind::ALL.iter().copied().map(Some).filter(|kind| actions().any(|action| counts.of(*kind, action) > 0));
    let head = once("").chain(actions().map(Action::name)).map(str::to_owned).collect();
    page.table(once(head).chain(kinds.chain([None]).map(row)).collect());
    let Some(risks) = counts.risks() else { return page };
    page.gap();
    if risks.is_empty() {
        page.line("no known risk", None);
    } else {
        let rows =
            risks.iter().map(|risk| vec![risk.danger.into(), risk.code.into(), Thousands(risk.count).to_string()]);
        page.table(once(["danger", "risk", "differences"].map(str::to_owned).to_vec()).chain(rows).collect());
    }
    page
}
