//! Finalized features, and for each later release whether the cluster can be upgraded to it. Enter
//! on a release says who is in the way and what to do.

use super::View;
use super::list_view::{ListRow, ListView, Listing};
use super::table::TableView;
use crate::image::Needs;
use crate::image::Progress as _;
use crate::kafka::levels;
use crate::plan::upgrade::{Preflight, preflight};
use crate::predict::upgrade::{
    self, BlockingNode, ClusterOverrides, KafkaVariant, Request, UpgradeType,
};
use crate::query::tree::{Node, metadata_version_name};
use crate::tui::data::context::Context;
use crate::tui::task::TaskProgress;
use crate::tui::theme::Status;
use crate::tui::widgets::grid::Column;
use crate::{model, render};

pub(super) fn open() -> Box<dyn View> {
    let columns = vec![
        Column::key("feature"),
        Column::text("level"),
        Column::text("note").with_hidden_title().with_status_color(),
    ];
    ListView::open("Features", columns, &[], |ctx, _, progress| {
        Some(Listing::new(load(ctx, progress)?, "none").with_command_line("list features"))
    })
    .needing(Needs::Health)
    .with_conditions_on(TableView::new(model::Kind::Feature))
}

fn load(ctx: &Context, progress: &TaskProgress) -> Option<Vec<ListRow>> {
    let tree = ctx.tree();
    let features = tree.children(&Node::Objects(model::Kind::Feature)).into_iter().map(|child| {
        let note = tree.annotation(&child.node);
        let name = child.node.object_id().map_or(child.name.into(), |id| id.name(None));
        ListRow::new(Status::Plain, [name, note.text]).with_node_details(child.node)
    });
    let mut rows: Vec<ListRow> = features.collect();
    let Some((now, _)) = tree.state().image().features().metadata_version() else {
        return Some(rows);
    };
    let later: Vec<_> =
        levels::latest_level_by_release().filter(|(_, level)| *level > now).collect();
    progress.set_total(later.len());
    let files = &ctx.input.server_properties;
    let overrides = ClusterOverrides::from_files(tree.state().image(), files).unwrap_or_default();
    for (release, level) in later {
        let Some(known) = levels::level(level) else {
            continue;
        };
        let request = Request::for_release(known, UpgradeType::Upgrade);
        let variants = [KafkaVariant::Stock, KafkaVariant::Patched];
        let state = tree.state();
        let result = preflight(state, &[state.image()], &request, &overrides, &variants, files);
        let (status, verdict) = summarize_verdicts(&result);
        let details = render::preflight_page(&result, false);
        let title = format!("upgrade to {release}");
        rows.push(
            ListRow::new(status, [&*title, &metadata_version_name(level), &verdict])
                .with_details(title, details, None),
        );
        progress.advance(1).then_some(())?;
    }
    Some(rows)
}

/// Whether both stock and patched Kafka would accept the upgrade, or else which would refuse it.
fn summarize_verdicts(result: &Preflight) -> (Status, String) {
    if let Some(release) = result.unconfirmed_controller_release {
        return (Status::Warning, format!("needs Kafka {release} on the controllers"));
    }
    let Some(deciding) = result.deciding_verdict() else {
        return (Status::Plain, String::new());
    };
    if deciding.accepted {
        let is_conditional = deciding.verdicts.iter().any(|verdict| !verdict.conditions.is_empty());
        return (
            Status::Good,
            if is_conditional { "conditionally possible" } else { "possible" }.to_owned(),
        );
    }
    let nodes: Vec<BlockingNode> = deciding.blockers.iter().map(|blocker| blocker.node).collect();
    let message = if nodes.is_empty() {
        "refused".to_owned()
    } else {
        format!("blocked by {}", upgrade::format_nodes(nodes))
    };
    if result.only_accepting_variant().is_some() {
        (Status::Warning, format!("{message} on {}", deciding.variant.label()))
    } else {
        (Status::Error, message)
    }
}
