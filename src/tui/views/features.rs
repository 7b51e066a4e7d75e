//! Finalized features, and for each later release whether the cluster can be upgraded to it. Enter on a release says
//! who is in the way and what to do.

use super::grid::Column;
use super::listing::{ListView, Listing, Row, Source};
use super::{View, arguments};
use crate::kafka::levels;
use crate::model;
use crate::page;
use crate::preflight::{self, Given, Kind, Reading, Request, Who, preflight};
use crate::tree::{Node, level_name};
use crate::tui::theme::Status;
use crate::tui::work::Watch;
use crate::tui::world::World;

#[derive(Debug)]
struct Features;

pub(super) fn open(world: &World) -> Box<dyn View> {
    ListView::open(Features, world)
}

impl Source for Features {
    fn title(&self) -> String {
        "Features".to_owned()
    }

    fn columns(&self) -> Vec<Column> {
        vec![Column::subject("feature"), Column::text("level"), Column::text("")]
    }

    fn load(&self, world: &World, _: bool, watch: &Watch) -> Option<Listing> {
        let tree = world.tree();
        let features = tree.children(&Node::Objects(model::Kind::Feature)).into_iter().map(|child| {
            let note = tree.note(&child.node);
            let name = child.node.object().map_or(child.name, |id| id.name(None));
            Row::new(Status::Plain, [name, note.words]).with_node(child.node)
        });
        let mut entries: Vec<Row> = features.collect();
        let Some((now, _)) = tree.state().image().features().metadata_version() else {
            return Some(Listing::new(entries, "none"));
        };
        let later: Vec<_> = levels::releases().filter(|(_, level)| *level > now).collect();
        watch.expect(later.len());
        for (release, level) in later {
            let Some(known) = levels::level(level) else {
                continue;
            };
            let request = Request::release(known, Kind::Upgrade);
            let files = &world.input.server_properties;
            let answered =
                preflight(tree.state(), &request, &Given::default(), &[Reading::Stock, Reading::Patched], files);
            let (status, verdict) = describe(&answered.answers);
            let details = page::preflight(&answered, false);
            let title = format!("upgrade to {release}");
            entries.push(Row::new(status, [&*title, &level_name(level), &verdict]).with_details(title, details, None));
            if !watch.go_on(1) {
                return None;
            }
        }
        Some(Listing::new(entries, "none"))
    }

    fn command_line(&self, _: &World) -> Vec<String> {
        arguments("list features")
    }
}

/// What stock Kafka answers, and a patched one where that differs.
fn describe(answers: &[preflight::Answer]) -> (Status, String) {
    let Some((stock, others)) = answers.split_first() else {
        return (Status::Plain, String::new());
    };
    if stock.accepted {
        let is_conditional = stock.verdicts.iter().any(|verdict| !verdict.conditions.is_empty());
        return (Status::Good, if is_conditional { "possible, on a condition" } else { "possible" }.to_owned());
    }
    let nodes: Vec<Who> = stock.blockers.iter().map(|blocker| blocker.node).collect();
    let words =
        if nodes.is_empty() { "refused".to_owned() } else { format!("blocked by {}", preflight::name_nodes(&nodes)) };
    match others.iter().any(|other| other.accepted) {
        true => (Status::Warning, format!("{words}; possible with patched Kafka")),
        false => (Status::Error, words),
    }
}
