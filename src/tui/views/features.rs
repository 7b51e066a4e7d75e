//! Finalized features, and for each later release whether the cluster can be upgraded to it. Enter on a release says
//! who is in the way and what to do.

use super::listing::{Answer, Entry};
use crate::kafka::levels;
use crate::model;
use crate::preflight::{self, Given, Kind, Reading, Refusal, Request, Who, preflight};
use crate::text::{escape, listed};
use crate::tree::{Node, Sign, Tree, level_name};
use crate::tui::work::Watch;

#[derive(Debug)]
pub(super) struct Features;

impl Answer for Features {
    fn crumb(&self) -> String {
        "features".to_owned()
    }

    fn columns(&self) -> &'static [(&'static str, usize)] {
        &[("feature", 40), ("level", 20), ("", 200)]
    }

    fn entries(&self, tree: &Tree<'_>, watch: &Watch) -> Option<Vec<Entry>> {
        let features = tree.children(&Node::Objects(model::Kind::Feature)).into_iter().map(|child| {
            let note = tree.note(&child.node);
            let name = child.node.object().map_or(child.name, |id| id.name(None));
            Entry::new(vec![escape(&name).into_owned(), escape(&note.words).into_owned()]).about_node(Some(child.node))
        });
        let mut entries: Vec<Entry> = features.collect();
        let Some((now, _)) = tree.state().image().features().metadata_version() else {
            return Some(entries);
        };
        let later: Vec<_> = levels::releases().filter(|(_, level)| *level > now).collect();
        watch.expect(later.len());
        for (release, level) in later {
            let Some(known) = levels::level(level) else {
                continue;
            };
            let request = Request::release(known, Kind::Upgrade);
            let answered = preflight(tree.state(), &request, &Given::default(), &[Reading::Stock, Reading::Patched]);
            let (sign, words) = words(&answered.answers);
            let cells = vec![format!("upgrade to {release}"), level_name(level).into_owned(), words];
            entries.push(Entry::new(cells).signed(sign).running(&["preflight", &release.to_string()]));
            if !watch.go_on(1) {
                return None;
            }
        }
        Some(entries)
    }

    fn command_line(&self) -> Vec<String> {
        vec!["list".to_owned(), "features".to_owned()]
    }
}

/// What stock Kafka answers, and a patched one where that differs.
fn words(answers: &[preflight::Answer]) -> (Option<Sign>, String) {
    let Some((stock, others)) = answers.split_first() else {
        return (None, String::new());
    };
    let words = match stock.accepted() {
        true if stock.verdicts.iter().any(|verdict| !verdict.conditions.is_empty()) => "possible, on a condition",
        true => "possible",
        false => "",
    };
    if stock.accepted() {
        return (None, words.to_owned());
    }
    let refusals = stock.verdicts.iter().flat_map(|verdict| &verdict.refusals);
    let mut reasons: Vec<String> = refusals.map(reason).collect();
    reasons.sort_unstable();
    reasons.dedup();
    let words = match reasons.is_empty() {
        true => "refused".to_owned(),
        false => format!("blocked by {}", listed(&reasons)),
    };
    match others.iter().any(preflight::Answer::accepted) {
        true => (Some(Sign::Warning), format!("{words}; possible with patched Kafka")),
        false => (Some(Sign::Error), words),
    }
}

/// Who is in the way, or what.
fn reason(refusal: &Refusal) -> String {
    match refusal {
        Refusal::Unsupported { who, .. } => match who {
            Who::Local => "the active controller".to_owned(),
            Who::Broker(id) => format!("broker {id}"),
            Who::Controller(id) => format!("controller {id}"),
        },
        Refusal::NotRegistered { id, .. } => format!("voter {id}, which is not registered"),
        other => other.name().replace('-', " "),
    }
}
