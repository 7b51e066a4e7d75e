//! Finalized features, and for each later release whether the cluster can be upgraded to it. Enter on a release says
//! who is in the way and what to do.

use super::listing::{ListRow, ListView, Listing, RowSource};
use super::{View, split_args};
use crate::kafka::levels;
use crate::plan::upgrade::{VariantAnswer, preflight};
use crate::predict::upgrade::{self, BlockingNode, KafkaVariant, Overrides, Request, UpgradeType};
use crate::query::tree::{Node, level_name};
use crate::tui::data::context::Context;
use crate::tui::task::TaskProgress;
use crate::tui::theme::Status;
use crate::tui::widgets::grid::Column;
use crate::{model, render};

#[derive(Debug)]
struct Features;

pub(super) fn open(context: &Context) -> Box<dyn View> {
    ListView::open(Features, context)
}

impl RowSource for Features {
    fn title(&self) -> String {
        "Features".to_owned()
    }

    fn columns(&self) -> Vec<Column> {
        vec![Column::subject("feature"), Column::text("level"), Column::text("")]
    }

    fn load(&self, context: &Context, _: bool, progress: &TaskProgress) -> Option<Listing> {
        let tree = context.tree();
        let features = tree.children(&Node::Objects(model::Kind::Feature)).into_iter().map(|child| {
            let note = tree.annotation(&child.node);
            let name = child.node.object().map_or(child.name, |id| id.name(None));
            ListRow::new(Status::Plain, [name, note.text]).with_node(child.node)
        });
        let mut entries: Vec<ListRow> = features.collect();
        let Some((now, _)) = tree.state().image().features().metadata_version() else {
            return Some(Listing::new(entries, "none"));
        };
        let later: Vec<_> = levels::releases().filter(|(_, level)| *level > now).collect();
        progress.set_total(later.len());
        for (release, level) in later {
            let Some(known) = levels::level(level) else {
                continue;
            };
            let request = Request::for_release(known, UpgradeType::Upgrade);
            let files = &context.input.server_properties;
            let result = preflight(
                tree.state(),
                &request,
                &Overrides::default(),
                &[KafkaVariant::Stock, KafkaVariant::Patched],
                files,
            );
            let (status, verdict) = describe(&result.variants);
            let details = render::preflight(&result, false);
            let title = format!("upgrade to {release}");
            entries
                .push(ListRow::new(status, [&*title, &level_name(level), &verdict]).with_details(title, details, None));
            if !progress.advance(1) {
                return None;
            }
        }
        Some(Listing::new(entries, "none"))
    }

    fn command_line(&self, _: &Context) -> Vec<String> {
        split_args("list features")
    }
}

/// What stock Kafka answers, and a patched one where that differs.
fn describe(answers: &[VariantAnswer]) -> (Status, String) {
    let Some((stock, others)) = answers.split_first() else {
        return (Status::Plain, String::new());
    };
    if stock.accepted {
        let is_conditional = stock.verdicts.iter().any(|verdict| !verdict.conditions.is_empty());
        return (Status::Good, if is_conditional { "possible, on a condition" } else { "possible" }.to_owned());
    }
    let nodes: Vec<BlockingNode> = stock.blockers.iter().map(|blocker| blocker.node).collect();
    let message =
        if nodes.is_empty() { "refused".to_owned() } else { format!("blocked by {}", upgrade::name_nodes(&nodes)) };
    match others.iter().any(|other| other.accepted) {
        true => (Status::Warning, format!("{message}; possible with patched Kafka")),
        false => (Status::Error, message),
    }
}
