//! The log as a table, the bytes of a record, and the history of an object.

use crate::query::tree::Secrets;
use crate::tui::app::{Action, Focus, LoadingState, Model};
use crate::tui::tests::{
    DEMO, DYNAMIC, breadcrumbs, focus, keys, line_with, open_tree, sample, screen, selection,
    settings, text,
};
use ratatui::style::{Color, Modifier};

/// Offset 233 is a NoOp record, as are 235 and most between 165 and 200.
#[test]
fn records_support_moving_filtering_and_jumping() {
    let mut model = open_tree(DYNAMIC, (80, 24));
    for (text, selected) in [
        ("8", "offset 234"),
        ("k", "offset 232"),
        // show all records, keeping the selection
        ("a", "offset 232"),
        ("j", "offset 233"),
        ("G", "offset 235"),
        ("a", "offset 234"),
        ("g", "offset 0"),
        ("G", "offset 234"),
        // the filter matches text in any column
        ("/unreg", "offset 195"),
        ("<C-u>payments-4", "offset 230"),
        ("<Enter>k", "offset 212"),
        // the row stays selected when the filter is cleared
        ("<Esc>", "offset 212"),
        ("j", "offset 213"),
        // canceling a filter restores the selection
        ("/voters<Esc>", "offset 213"),
        // jump by offset, also to a NoOp record
        (":offset 163<Enter>", "offset 163"),
        (":offset 233<Enter>", "offset 233"),
        ("k", "offset 232"),
    ] {
        keys(&mut model, text);
        assert_eq!(selection(&model).0, selected, "after {text}");
    }
    // Setting a mark or toggling secrets keeps the selection; time travel moves it.
    for (text, selected) in
        [("m", "offset 232"), ("S", "offset 232"), (":@172<Enter>", "offset 172")]
    {
        keys(&mut model, text);
        assert_eq!(selection(&model).0, selected, "after {text}");
    }
    // The preceding records are visible above the selected one.
    let (_, cursor, top) = selection(&model);
    assert!(cursor - top >= 3);
    keys(&mut model, "$");
    let message = model.status_message.unwrap_or_default();
    assert!(message.starts_with("kraftlens records sample-snapshots/"), "{message}");
}

/// The demo's log begins at 09:00, and its newest snapshot is from 17:00.
#[test]
fn a_snapshot_stands_where_it_was_taken() {
    let mut model = open_tree(DEMO, (120, 40));
    keys(&mut model, "8");
    for moves in ["", "g"] {
        keys(&mut model, moves);
        assert!(!text(&model).contains('≤'), "{}", text(&model));
    }

    // It is read upward from the end, and downward from the start.
    for start in ["G", "g"] {
        keys(&mut model, &format!("{start}/audit-0<Enter>g"));
        let (snapshot_row, _) = line_with(&model, &["≤", "audit-0"]);
        assert!(line_with(&model, &["12:45:", "audit-0"]).0 < snapshot_row);
        assert!(line_with(&model, &["16:57:02", "audit-0"]).0 < snapshot_row);
        keys(&mut model, "<Esc>");
    }

    // A record that is asked for is shown.
    keys(&mut model, ":topic:orders<Enter>r");
    line_with(&model, &["≤", "orders"]);
}

#[test]
fn a_field_with_its_value_finds_records() {
    let mut model = open_tree(DYNAMIC, (200, 40));
    keys(&mut model, "8/leader=3<Enter>");
    line_with(&model, &[" 34 ", "orders-0", "leader=3"]);
    assert!(!text(&model).contains("leader=2"));
}

/// The highlighted text of each screen row that has any.
fn highlighted(model: &Model) -> Vec<String> {
    let terminal = screen(model);
    let buffer = terminal.backend().buffer();
    let rows = buffer.content().chunks(buffer.area.width.into());
    let highlighted = rows.map(|row| {
        let cells = row.iter().filter(|cell| {
            cell.bg == Color::LightCyan || cell.modifier.contains(Modifier::REVERSED)
        });
        cells.map(|cell| cell.symbol()).collect::<String>()
    });
    let highlighted = highlighted.map(|text| text.split_whitespace().collect::<Vec<_>>().join(" "));
    highlighted.filter(|text| !text.is_empty()).collect()
}

/// The record at offset 221 sets the leader of partition 3 to -1.
#[test]
fn field_and_byte_selection_are_linked() {
    let mut model = open_tree(DYNAMIC, (120, 40));
    keys(&mut model, ":/image/topics/byName/orders/3<Enter>b");
    assert_eq!(focus(&model), Focus::Detail);
    for (text, shown) in [
        ("", vec!["partitionId 3", "00 00 00 03"]),
        ("jjjjj", vec!["leader -1", "ff ff ff ff"]),
        // from byte to byte, into the next field
        ("llll", vec!["(tags)", "06 09"]),
        ("h", vec!["leader -1", "ff ff ff ff"]),
    ] {
        keys(&mut model, text);
        let mut found = highlighted(&model);
        found.retain(|line| !line.starts_with("kraftlens") && !line.starts_with("7 "));
        assert_eq!(found, shown, "after {text}");
    }
}

#[test]
fn bytes_open_the_record_and_history_the_timeline() {
    let mut model = open_tree(DYNAMIC, (120, 40));
    let orders = "/image/topics/byName/orders/3";
    for (text, crumbs, selected) in [
        (":/image/topics/byName/orders/3<Enter>b<Enter>", "records", "offset 221"),
        ("<Esc>", "tree › partition orders-3", orders),
        ("r", "records", "offset 221"),
        ("<Esc>", "tree › partition orders-3", orders),
        // opening the history keeps the selection
        ("HHH", "tree › partition orders-3", orders),
    ] {
        keys(&mut model, text);
        assert_eq!(
            (breadcrumbs(&model).as_str(), selection(&model).0),
            (crumbs, selected),
            "after {text}"
        );
    }
    keys(&mut model, "<PgDn><Enter>");
    assert_eq!(breadcrumbs(&model), "timeline");
}

#[test]
fn secrets_are_masked_in_bytes_too() {
    // The bytes view shows the credential's salt as it is in the file, unless it is masked.
    for (secrets, shown) in [(Secrets::Masked, false), (Secrets::Revealed, true)] {
        let mut model = Model::new(LoadingState::default(), settings(secrets), (200, 60));
        let loaded = sample("sample-snapshots/every-record");
        model.update(Action::Loaded(Box::new(Ok(loaded))));
        keys(&mut model, ":/image/scram/*/*<Enter>b");
        let text = screen(&model).backend().to_string();
        assert_eq!(text.contains("[redacted]"), !shown, "{text}");
        assert_eq!(text.contains("** ** ** **"), !shown, "{text}");
    }
}

/// Clearing a filter without matches restores the selected record.
#[test]
fn empty_filter_result_keeps_selection() {
    let mut model = open_tree(DYNAMIC, (120, 40));
    keys(&mut model, "8:@200<Enter>");
    let before = selection(&model).0.to_owned();
    for text in ["/zzz<Enter><Esc>", "/zzz<Esc>", "/zzz<Enter>/zz<Enter><Esc>"] {
        keys(&mut model, text);
        assert_eq!(selection(&model).0, before, "after {text}");
    }
    keys(&mut model, "/orders-3<Enter>");
    let found = selection(&model).0.to_owned();
    keys(&mut model, "<Esc>");
    assert_eq!(selection(&model).0, found);
}

/// `kraftlens records PATH doomed` lists these offsets. The first topic of that name is deleted
/// at 104.
#[test]
fn deleted_topic_records_show_name_and_time() {
    let mut model = open_tree(DYNAMIC, (80, 40));
    keys(&mut model, "8/doomed<Enter>");
    for offset in [" 49 ", " 50 ", " 78 ", " 81 ", " 104 "] {
        line_with(&model, &[offset, "06:04:", "doomed"]);
    }
}
