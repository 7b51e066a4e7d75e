//! Names with terminal escape sequences or unusual display widths.

use super::{keys, loading_model, screen};
use crate::base::ids::{Epoch, Offset, Timestamp, Uuid};
use crate::image::State;
use crate::log::writer::{SnapshotWriter, snapshot_name};
use crate::log::{Log, LogOptions};
use crate::record::record;
use crate::tui::app::Action;
use crate::tui::data::context::LoadedState;
use std::sync::Arc;

const HOSTILE_NAMES: [&str; 4] = ["\x1b[2J", "日本語", "a\u{202e}b", "e\u{301}\n"];

fn state_with_hostile_names() -> State {
    let dir = tempfile::tempdir().unwrap();
    let mut writer = SnapshotWriter::new(Epoch(1), Timestamp(1), Timestamp(1), &[]);
    for (n, name) in (1u8..).zip(HOSTILE_NAMES) {
        let id = Uuid([n; 16]);
        let topic = record("TopicRecord", 0).set("Name", name);
        writer.push(&topic.set("TopicId", id).to_bytes().unwrap());
        let partition = record("PartitionRecord", 0).set("TopicId", id);
        let ids = || crate::record::OwnedValue::from(vec![1]);
        let partition = partition.set("Replicas", ids()).set("Isr", ids());
        writer.push(&partition.set("Leader", 1).to_bytes().unwrap());
        let config = record("ConfigRecord", 0).set("ResourceType", 2i8).set("ResourceName", name);
        let config = config.set("Name", name).set("Value", name);
        writer.push(&config.to_bytes().unwrap());
    }
    let path = dir.path().join(snapshot_name(Offset(9), Epoch(1)));
    std::fs::write(&path, writer.finish()).unwrap();
    State::read(Arc::new(Log::open(&path, &LogOptions::default()).unwrap()))
}

#[test]
fn hostile_names_are_escaped_and_aligned() {
    let mut model = loading_model((100, 30));
    let loaded = LoadedState::new(Arc::new(state_with_hostile_names()));
    model.update(Action::Loaded(Box::new(Ok(loaded))));
    for text in [
        "1",
        ":cd /image/topics/byName<Enter>l",
        "2",
        "3",
        "3<Enter>",
        "3j<Enter>$",
        "3jd",
        "<Esc>3c",
        "8",
        ":find /<Enter>",
        ":partitions<Enter>",
        "5",
        ":2",
        "<Esc>:ls \x1b[2J<Enter>",
    ] {
        keys(&mut model, text);
        let terminal = screen(&model);
        let buffer = terminal.backend().buffer();
        for cell in buffer.content() {
            let symbol = cell.symbol();
            assert!(!symbol.contains(char::is_control), "{symbol:?} at {text:?}");
            assert!(!symbol.contains('\u{202e}'), "{symbol:?} at {text:?}");
        }
    }
    // Back to the beginning of the view.
    keys(&mut model, "<Esc>133");
    let shown = screen(&model).backend().to_string();
    for name in ["\\x1b[2J", "日本語", "a\\u{202e}b", "e\u{301}\\n"] {
        assert!(shown.contains(name), "{name} in {shown}");
    }
    // Columns stay aligned after wide characters.
    let terminal = screen(&model);
    let buffer = terminal.backend().buffer();
    let column_of = |row: u16| (0..100).find(|x| *x > 12 && buffer[(*x, row)].symbol() == "1");
    let columns: Vec<_> = (4..8).map(column_of).collect();
    assert!(columns.iter().all(|column| column.is_some()), "{shown}");
    assert!(columns.windows(2).all(|pair| pair[0] == pair[1]), "{shown}");
}
