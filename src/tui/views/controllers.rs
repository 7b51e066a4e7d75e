//! Present and former controllers: their role, since when, and which upgrades their registration blocks.

use super::listing::{ListRow, ListView, Listing, RowSource};
use super::timeline::event_time;
use super::{Target, View, split_args};
use crate::base::text::Thousands;
use crate::model::Id;
use crate::model::analysis::{ControllerLifecycle, ControllerState, EventTime};
use crate::query::tree::Node;
use crate::render::{self, Page, Tone};
use crate::tui::data::context::Context;
use crate::tui::task::TaskProgress;
use crate::tui::theme::Status;
use crate::tui::widgets::grid::Column;

#[derive(Debug)]
struct Controllers {
    /// For the overview: fewer columns, and Enter leads to the full view.
    is_brief: bool,
}

pub(crate) fn open(context: &Context) -> Box<dyn View> {
    ListView::open(Controllers { is_brief: false }, context)
}

pub(super) fn open_brief(context: &Context) -> Box<dyn View> {
    ListView::open(Controllers { is_brief: true }, context)
}

/// `10:52:40`, or `before 09:00:00` if only a snapshot shows it.
pub(super) fn describe_since(since: EventTime, context: &Context) -> String {
    match (since.time.0 < 0, since.is_exact) {
        (true, _) => "unknown".to_owned(),
        (false, true) => event_time(since.time, context.moment.time),
        (false, false) => format!("before {}", event_time(since.time, context.moment.time)),
    }
}

impl RowSource for Controllers {
    fn title(&self) -> String {
        "Controllers".to_owned()
    }

    fn columns(&self) -> Vec<Column> {
        let mut columns = vec![Column::subject("id"), Column::subject("state"), Column::text("since")];
        columns.extend(if self.is_brief {
            vec![Column::text("")]
        } else {
            vec![Column::text("release"), Column::text("upgrades")]
        });
        columns
    }

    fn load(&self, context: &Context, _: bool, progress: &TaskProgress) -> Option<Listing> {
        // The verdict comes first, and two replays at once would double the memory.
        if self.is_brief && context.health.is_none() {
            return Some(Listing::new(Vec::new(), "reading …").with_summary(""));
        }
        let lives = ControllerLifecycle::all(context.state.image(), context.node_history(progress)?);
        let rows = lives.iter().map(|life| {
            let status = match life.state {
                ControllerState::Leader => Status::Leader,
                ControllerState::Voter | ControllerState::Registered => Status::Good,
                ControllerState::NotAVoter => Status::Warning,
                ControllerState::DecommissionedVoter => Status::Error,
                ControllerState::Decommissioned => Status::Decommissioned,
                ControllerState::Removed => Status::Inactive,
            };
            let mut cells = vec![
                life.id.to_string(),
                life.state.name().to_owned(),
                life.since.map_or("-".to_owned(), |since| describe_since(since, context)),
            ];
            if self.is_brief {
                cells.extend(lag(life.id, context));
            } else {
                cells.extend([
                    life.release().map_or("-".to_owned(), |release| release.to_string()),
                    life.describe_upgrades().unwrap_or_default(),
                ]);
            }
            let node = Node::Object(if life.ranges.is_some() { Id::Controller(life.id) } else { Id::Voter(life.id) });
            let row = ListRow::new(status, cells).with_details(
                format!("Controller {}", life.id),
                describe(life, &node, context),
                Some((&node, context)),
            );
            if self.is_brief { row.with_target(Target::Node(node)) } else { row }
        });
        Some(Listing::new(rows.collect(), "These files name no controller."))
    }

    fn command_line(&self, _: &Context) -> Vec<String> {
        split_args("list controllers")
    }
}

/// How far a controller's copy is behind the newest, if both were found.
fn lag(id: i32, context: &Context) -> Option<String> {
    let copies = &context.input.copies;
    let (newest, own) = (copies.first()?, copies.iter().find(|copy| copy.node == Some(id))?);
    let records = newest.end.as_ref().ok()?.0.0.saturating_sub(own.end.as_ref().ok()?.0.0);
    let is_behind = records > 0 && context.moment.is_end && own.cluster == newest.cluster;
    is_behind.then(|| format!("{} behind", Thousands(records.unsigned_abs())))
}

fn describe(life: &ControllerLifecycle, node: &Node, context: &Context) -> Page {
    let mut page = Page::default();
    let steps: Vec<String> =
        life.events.iter().map(|(event, since)| format!("{event} {}", describe_since(*since, context))).collect();
    if !steps.is_empty() {
        page.line(steps.join(" → "), Tone::Heading);
    }
    let object = context.tree().object(node);
    let field = |name| Some(object.as_ref()?.get(name).filter(|value| !value.is_empty())?.inline());
    let facts = [
        ("upgrades", life.describe_upgrades()),
        ("next", life.next_step().map(str::to_owned)),
        ("records", lag(life.id, context)),
        ("release", life.release().map(|release| release.to_string())),
        ("endpoints", field("endpoints")),
    ];
    let mut rows: Vec<render::Row> =
        facts.into_iter().filter_map(|(label, text)| Some(render::Row::new(label, text?))).collect();
    let records = life.events.iter().filter(|(_, since)| since.is_exact);
    rows.extend(records.map(|(event, since)| {
        render::Row::new(event.name(), format!("offset {}", since.offset)).with_link(format!("@{}", since.offset))
    }));
    page.rows(rows);
    page
}
