//! Finalized features, and for each later release whether the cluster can be upgraded to it. Enter
//! on a release says who is in the way and what to do.

use super::View;
use super::list_view::{ListRow, ListView, Listing};
use super::table::TableView;
use crate::answers::maintenance::request::RequestReview;
use crate::answers::maintenance::{Obstacle, StepBasis};
use crate::base::answer::Emphasis;
use crate::image::Needs;
use crate::image::Progress as _;
use crate::kafka::levels;
use crate::kafka::releases::Release;
use crate::model;
use crate::predict::upgrade::{ClusterOverrides, Request, UpgradeType};
use crate::query::tree::{Node, metadata_version_name};
use crate::render::pages::maintenance::preflight::preflight_page;
use crate::tui::data::context::Context;
use crate::tui::data::diagnosis::ask_about_step;
use crate::tui::task::TaskProgress;
use crate::tui::theme::Status;
use crate::tui::widgets::grid::Column;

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
    if !later.is_empty() {
        rows.extend(ask_about_step(ctx, progress, |basis| {
            upgrade_rows(&later, basis, ctx, progress)
        })?);
    }
    Some(rows)
}

/// The answer of `preflight` for each release with its metadata.version. None if canceled.
fn upgrade_rows(
    releases: &[(Release, i16)],
    basis: StepBasis<'_>,
    ctx: &Context,
    progress: &TaskProgress,
) -> Option<Vec<ListRow>> {
    let StepBasis { assessment, premises, .. } = basis;
    let lacks_state = !assessment.diagnosis.situation.has_cluster_state();
    if Obstacle::find(assessment, premises, lacks_state).is_some() {
        let cells = ["upgrades", "", "no prediction is possible; see Problems"];
        return Some(vec![ListRow::new(Status::Warning, cells)]);
    }

    let files = &premises.server_properties;
    let overrides = ClusterOverrides {
        is_past_state: !ctx.log_position.is_end,
        ..ClusterOverrides::from_files(ctx.state.image(), files).unwrap_or_default()
    };
    let mut rows = Vec::new();
    progress.set_total(releases.len());
    for &(release, level) in releases {
        let Some(known) = levels::level(level) else { continue };
        let request = Request::for_release(known, UpgradeType::Upgrade);
        let review = RequestReview::new(&request, overrides.clone(), None, basis);
        let (emphasis, verdict) = review.summarize();
        let status = match emphasis {
            Emphasis::Plain => Status::Plain,
            Emphasis::Calm => Status::Good,
            Emphasis::Warning => Status::Warning,
            Emphasis::Error => Status::Error,
        };

        let title = format!("upgrade to {release}");
        let row = ListRow::new(status, [&*title, &metadata_version_name(level), &verdict]);
        rows.push(row.with_details(title, preflight_page(&review, false), None));
        progress.advance(1).then_some(())?;
    }
    Some(rows)
}
