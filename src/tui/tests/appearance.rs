//! Color, order, units and room. In the demo broker 2 is down, which takes audit-0 offline.

use super::{DEMO, browser, hue, keys, line_with, open_overview, screen, text};
use crate::base::ids::Timestamp;
use crate::base::text::Rfc3339;
use crate::tui::app::{Action, Model};
use ratatui::buffer::Cell;
use ratatui::style::{Color, Modifier};

/// The first cell of `part`, in the first line that has it and `subject`.
#[track_caller]
fn cell(model: &Model, subject: &str, part: &str) -> Cell {
    let (row, line) = line_with(model, &[subject, part]);
    let column = line[..line.find(part).unwrap()].chars().count() as u16;
    screen(model).backend().buffer()[(column, row)].clone()
}

#[test]
fn worst_row_is_first_and_only_the_wrong_cell_has_color() {
    let mut model = open_overview(DEMO, (120, 40));
    keys(&mut model, "3");
    let (heading, _) = line_with(&model, &["name", "offline"]);
    assert_eq!(line_with(&model, &["✗ audit"]).0, heading + 1);
    // It is selected, and stays red.
    for part in ["✗", "audit"] {
        assert_eq!(cell(&model, "✗ audit", part).fg, Color::Red);
    }

    let (row, _) = line_with(&model, &["! orders"]);
    let terminal = screen(&model);
    let cells = (1..119).map(|column| &terminal.backend().buffer()[(column, row)]);
    let stands_out =
        |cell: &&Cell| cell.fg != Color::Reset || cell.modifier.contains(Modifier::BOLD);
    let colored: String = cells.filter(stands_out).map(Cell::symbol).collect();
    assert_eq!(colored.replace(' ', ""), "!12");
    assert!(cell(&model, "! orders", "0").modifier.contains(Modifier::DIM));

    // The number of a partition is no quantity.
    keys(&mut model, ":partitions<Enter>/audit|^orders$<Enter>");
    assert!(!cell(&model, "! orders", "0").modifier.contains(Modifier::DIM));
    assert_eq!(cell(&model, "✗ audit", "none").fg, Color::Red);
}

/// Broker 2 was stopped for six minutes of the rolling restart, and broker 1 before it.
#[test]
fn verdict_is_that_of_the_moment() {
    let mut model = open_overview(DEMO, (120, 40));
    let history = browser(&model).ctx.event_history.clone().unwrap();
    let outage =
        history.cluster.intervals.iter().find(|it| it.affected_partitions().is_some()).unwrap();
    let first_seconds = Timestamp(outage.start.time.0 + 10_000);

    for (moment, subject, color) in [
        ("12:50", "audit-0", Color::Red),
        (&Rfc3339(first_seconds).to_string(), "audit-0", Color::Red),
        ("12:26", "Broker 1", Color::Yellow),
        ("12:00", "Controller 3000", Color::Yellow),
        ("9:30", "No problem", Color::Green),
    ] {
        keys(&mut model, &format!(":{moment}<Enter>"));
        assert_eq!(line_with(&model, &[subject]).0, 2, "{}", text(&model));
        let verdict = cell(&model, "", subject);
        assert_eq!(hue(&verdict), color, "{moment}");
        assert!(verdict.bg == color || verdict.modifier.contains(Modifier::REVERSED));
        assert!(!text(&model).contains("Start broker"));
    }
}

#[test]
fn values_have_units_and_lanes_a_scale() {
    let mut model = open_overview(DEMO, (120, 40));
    line_with(&model, &["offline", "0-1 ", "█"]);
    keys(&mut model, "55/orders<Enter>");
    line_with(&model, &["retention.ms", "30 days", "7 days"]);
    keys(&mut model, ":quotas<Enter>");
    line_with(&model, &["analytics", "50.0 MiB/s"]);
}

#[test]
fn acl_table_has_times_that_the_newest_snapshot_lacks() {
    let mut model = open_overview(DEMO, (140, 40));
    keys(&mut model, ":list acls<Enter>");
    line_with(&model, &["User:billing", "invoices.v2", "15:21:30"]);
}

#[test]
fn a_new_acl_is_not_red() {
    let mut model = open_overview(DEMO, (120, 40));
    keys(&mut model, ":9:00..<Enter>/User:billing<Enter>");
    let (row, _) = line_with(&model, &["+ ", "User:billing"]);
    let terminal = screen(&model);
    assert!((0..120).all(|column| terminal.backend().buffer()[(column, row)].fg != Color::Red));
}

#[test]
fn events_are_complete_and_in_the_same_order_in_both_tabs() {
    for size in [(120, 40), (200, 50)] {
        let mut model = open_overview(DEMO, size);
        for tab in ["", "2"] {
            keys(&mut model, tab);
            // Only the long name of a topic is cut.
            let screen = text(&model);
            assert_eq!(screen.matches('…').count(), screen.matches("search-").count(), "{screen}");
            let (deletion, _) = line_with(&model, &["15:36:19"]);
            let (outage, _) = line_with(&model, &["16:57:02", "get a new leader"]);
            assert_eq!(outage, deletion + 1);
        }
    }
}

#[test]
fn wrapped_rows_stay_visible_and_can_be_clicked_on_any_line() {
    let mut model = open_overview(DEMO, (60, 24));
    keys(&mut model, "2");
    let mut tallest = 0;
    for selected in (0..browser(&model).active_view().list_cursor().len()).rev() {
        let terminal = screen(&model);
        let buffer = terminal.backend().buffer();
        let is_selected =
            |cell: &Cell| cell.bg == Color::LightCyan || cell.modifier.contains(Modifier::REVERSED);
        let lines = (3..23).filter(|row| is_selected(&buffer[(20, *row)]));
        let lines = Vec::from_iter(lines);
        assert!(!lines.is_empty(), "{}", text(&model));
        tallest = tallest.max(lines.len());

        for row in lines {
            model.update(Action::Click { column: 20, row, double: false });
            assert_eq!(browser(&model).active_view().list_cursor().cursor(), selected);
        }
        keys(&mut model, "k");
    }
    assert!(tallest > 1);
}

/// Yellow, green and cyan text has a contrast of 2 to 3.5 on white, and black text none on black.
#[test]
fn text_can_be_read_on_a_light_and_on_a_dark_terminal() {
    let mut model = open_overview(DEMO, (120, 40));
    for typed in ["1", "2", "3", "<Enter>", "4", "5", "6", "7", "8", ":9:00..<Enter>", "1L", "?"] {
        keys(&mut model, typed);
        let terminal = screen(&model);
        let cells = terminal.backend().buffer().content().iter();
        for cell in cells.filter(|cell| cell.symbol().starts_with(|c: char| c.is_ascii_graphic())) {
            let is_readable = match cell.bg {
                Color::Reset => matches!(cell.fg, Color::Reset | Color::Red),
                _ => cell.fg == Color::Black,
            };
            assert!(is_readable, "after {typed}: {cell:?}");
        }
    }
}

#[test]
fn list_takes_the_room_that_its_rows_need() {
    let mut model = open_overview(DEMO, (200, 50));
    keys(&mut model, "4");
    let layout = model.layout().unwrap();
    // Three brokers, their heading and the border.
    assert_eq!((layout.panels[0].height, layout.detail.width), (6, 200));

    keys(&mut model, "5a");
    let layout = model.layout().unwrap();
    assert_eq!(layout.panels[0].height, layout.detail.height);
    assert!(layout.detail.width >= 84, "{layout:?}");
}

#[test]
fn small_overview_counts_the_topics() {
    line_with(&open_overview(DEMO, (80, 24)), &["Topics: 20 with 113 partitions"]);
}
