//! Nodes and topics that a problem is about, but that the metadata lacks: a broker that could not
//! register, or a topic whose records are lost. They have no other row that could be marked.

use crate::image::Needs;
use crate::render::subject::{Mark, Subject};
use crate::tui::data::context::Context;
use crate::tui::data::copy_items::CopyItem;
use crate::tui::views::list_view::{ListRow, ListView, Listing};
use crate::tui::views::{Target, View};
use crate::tui::widgets::grid::Column;
use std::collections::BTreeMap;

pub(crate) const STATE: &str = "not in the metadata";

pub(crate) fn open_nodes() -> Box<dyn View> {
    let columns = vec![Column::name("id"), Column::wrapped("problem")];
    ListView::open_unless_empty(
        "Unregistered",
        columns,
        |ctx| nodes(ctx).is_empty(),
        |ctx, _, _| {
            let rows =
                nodes(ctx).into_iter().map(|(id, it)| row(it, &[&id.to_string(), &it.title]));
            Some(Listing::new(Vec::from_iter(rows), "None.").with_command_line("audit"))
        },
    )
    .needing(Needs::Health)
}

pub(crate) fn open_topics() -> Box<dyn View> {
    let columns = vec![Column::name("name"), Column::wrapped("problem")];
    let is_empty = |ctx: &Context| topics(ctx).next().is_none();
    ListView::open_unless_empty("Not in the metadata", columns, is_empty, |ctx, _, _| {
        let rows = topics(ctx).map(|(name, mark)| row(mark, &[name, &mark.title]));
        Some(Listing::new(Vec::from_iter(rows), "None.").with_command_line("audit"))
    })
    .needing(Needs::Health)
}

/// A row that leads to its problem. The first cell is the name.
pub(in crate::tui::views) fn row(mark: &Mark, cells: &[&str]) -> ListRow {
    ListRow::new(mark.severity.into(), cells)
        .with_copy_items(vec![CopyItem::new("name", cells[0])])
        .with_target(mark.cause_index.map_or(Target::Problems, Target::Problem))
}

/// The marked nodes that have no row in any role in which they are marked.
pub(crate) fn nodes(ctx: &Context) -> BTreeMap<i32, &Mark> {
    let Some(marks) = ctx.marks() else { return BTreeMap::new() };
    let image = ctx.state.image();
    let voters = image.quorum().voter_ids();
    let is_controller = |id: i32| {
        image.cluster().controllers().contains_key(&id) || voters.iter().any(|voter| voter.0 == id)
    };

    let mut missing = BTreeMap::new();
    for subject in marks.subjects() {
        let (Subject::Broker(id) | Subject::Controller(id)) = *subject else { continue };
        let Some(worst) = marks.of_node(id) else { continue };
        let shows_worst = |role| {
            marks.of_subject(role).first().is_some_and(|mark| mark.severity == worst.severity)
        };
        let has_row = image.cluster().brokers().contains_key(&id)
            && shows_worst(Subject::Broker(id))
            || is_controller(id) && shows_worst(Subject::Controller(id));
        if !has_row {
            missing.insert(id, worst);
        }
    }
    missing
}

/// Whether a node is listed with the brokers. One without a registration is only if its files or
/// its problem make it a broker.
pub(crate) fn is_broker(id: i32, ctx: &Context) -> bool {
    if ctx.state.image().cluster().brokers().contains_key(&id) {
        return true;
    }
    let Some(marks) = ctx.marks() else { return false };
    let worst = |role| marks.of_subject(role).first().map(|mark| mark.severity);
    marks.nodes_with_broker_files.contains(&id)
        || worst(Subject::Broker(id)) > worst(Subject::Controller(id))
}

/// Those of [`nodes`] that are brokers.
pub(crate) fn brokers(ctx: &Context) -> BTreeMap<i32, &Mark> {
    let mut nodes = nodes(ctx);
    nodes.retain(|id, _| is_broker(*id, ctx));
    nodes
}

/// The marked topics that do not exist.
pub(crate) fn topics(ctx: &Context) -> impl Iterator<Item = (&str, &Mark)> {
    let subjects = ctx.marks().into_iter().flat_map(|marks| marks.subjects());
    subjects.filter_map(|subject| match subject {
        Subject::Topic(name) if ctx.state.image().topics().by_name(name).is_none() => {
            Some((&**name, ctx.subject_mark(subject.clone())?))
        }
        _ => None,
    })
}
