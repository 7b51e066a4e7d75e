//! Present and former controllers: their role, since when, and which upgrades their registration blocks.

use super::grid::Column;
use super::listing::{ListView, Listing, Row, Source};
use super::timeline::event_time;
use super::{Target, View, arguments};
use crate::analysis::{ControllerLife, ControllerState, Since};
use crate::model::Id;
use crate::page::{self, Page, Tone};
use crate::text::Thousands;
use crate::tree::Node;
use crate::tui::theme::Status;
use crate::tui::work::Watch;
use crate::tui::world::World;

#[derive(Debug)]
struct Controllers {
    /// For the overview: fewer columns, and Enter leads to the full view.
    is_brief: bool,
}

pub(in crate::tui) fn open(world: &World) -> Box<dyn View> {
    ListView::open(Controllers { is_brief: false }, world)
}

pub(super) fn open_brief(world: &World) -> Box<dyn View> {
    ListView::open(Controllers { is_brief: true }, world)
}

/// `10:52:40`, or `before 09:00:00` if only a snapshot shows it.
pub(super) fn describe_since(since: Since, world: &World) -> String {
    match (since.time.0 < 0, since.is_exact) {
        (true, _) => "unknown".to_owned(),
        (false, true) => event_time(since.time, world.here.time),
        (false, false) => format!("before {}", event_time(since.time, world.here.time)),
    }
}

impl Source for Controllers {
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

    fn load(&self, world: &World, _: bool, watch: &Watch) -> Option<Listing> {
        // The verdict comes first, and two replays at once would double the memory.
        if self.is_brief && world.health.is_none() {
            return Some(Listing::new(Vec::new(), "reading …").with_summary(""));
        }
        let lives = ControllerLife::all(world.state.image(), world.node_history(watch)?);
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
                life.since.map_or("-".to_owned(), |since| describe_since(since, world)),
            ];
            if self.is_brief {
                cells.extend(lag(life.id, world));
            } else {
                cells.extend([
                    life.release().map_or("-".to_owned(), |release| release.to_string()),
                    life.describe_upgrades().unwrap_or_default(),
                ]);
            }
            let node = Node::Object(if life.ranges.is_some() { Id::Controller(life.id) } else { Id::Voter(life.id) });
            let row = Row::new(status, cells).with_details(
                format!("Controller {}", life.id),
                describe(life, &node, world),
                Some((&node, world)),
            );
            if self.is_brief { row.leading_to(Target::Node(node)) } else { row }
        });
        Some(Listing::new(rows.collect(), "These files name no controller."))
    }

    fn command_line(&self, _: &World) -> Vec<String> {
        arguments("list controllers")
    }
}

/// How far a controller's copy is behind the newest, if both were found.
fn lag(id: i32, world: &World) -> Option<String> {
    let copies = &world.input.copies;
    let (newest, own) = (copies.first()?, copies.iter().find(|copy| copy.node == Some(id))?);
    let records = newest.end.as_ref().ok()?.0.0.saturating_sub(own.end.as_ref().ok()?.0.0);
    let is_behind = records > 0 && world.here.is_end && own.cluster == newest.cluster;
    is_behind.then(|| format!("{} behind", Thousands(records.unsigned_abs())))
}

fn describe(life: &ControllerLife, node: &Node, world: &World) -> Page {
    let mut page = Page::default();
    let steps: Vec<String> =
        life.events.iter().map(|(event, since)| format!("{event} {}", describe_since(*since, world))).collect();
    if !steps.is_empty() {
        page.line(steps.join(" → "), Tone::Heading);
    }
    let object = world.tree().object(node);
    let field = |name| Some(object.as_ref()?.get(name).filter(|value| !value.is_nothing())?.inline());
    let facts = [
        ("upgrades", life.describe_upgrades()),
        ("next", life.next_step().map(str::to_owned)),
        ("records", lag(life.id, world)),
        ("release", life.release().map(|release| release.to_string())),
        ("endpoints", field("endpoints")),
    ];
    let mut rows: Vec<page::Row> =
        facts.into_iter().filter_map(|(label, text)| Some(page::Row::new(label, text?))).collect();
    let records = life.events.iter().filter(|(_, since)| since.is_exact);
    rows.extend(records.map(|(event, since)| {
        page::Row::new(event.name(), format!("offset {}", since.offset)).leading_to(format!("@{}", since.offset))
    }));
    page.rows(rows);
    page
}
