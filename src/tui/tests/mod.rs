//! The browser without a terminal: what actions lead to, what screens look like, and that no keys
//! bring it down.

#![allow(clippy::arithmetic_side_effects, reason = "a test that overflows has failed")]

mod hostile;
mod outside;
pub(super) mod pictures;
mod records;
mod time;
mod tree;
mod typed;
mod views;

use super::frame;
use super::keys::{self, Group, Key};
use super::model::{Action, Content, Effect, Focus, Mode, Model, Reading};
use super::rehearsal::keys_of;
use super::theme::Theme;
use super::work::{Watch, Work};
use super::world::{Given, Loaded};
use super::{Commands, Completion, Seen, Stage};
use crate::image::Timeline;
use crate::log::Options;
use crate::tree::Secrets;
use ratatui::Terminal;
use ratatui::backend::TestBackend;
use ratatui::style::{Color, Modifier};
use std::path::Path;
use std::sync::Arc;

const DYNAMIC: &str = "sample-snapshots/kafka-4.4.0-dynamic/controller-3001";
const MARKED: &str = "sample-snapshots/marked-controllers/option-a-and-g";
const STATIC: &str = "sample-snapshots/static-configs";

/// A sample, by its path in the package: tests run there, and screens show the path.
fn sample(path: &str) -> Loaded {
    let (timeline, stop) = Timeline::open(Path::new(path), Options::default(), &()).unwrap();
    Loaded::first(timeline, stop)
}

/// Says what it is asked.
struct Echo;

impl Commands for Echo {
    fn has(&self, name: &str) -> bool {
        ["ls", "preflight"].contains(&name)
    }

    fn words(&self, line: &str, _: &str) -> Vec<String> {
        line.split_whitespace().map(str::to_owned).collect()
    }

    /// Of this command, `/topics` and `/topics-old` are all that there is.
    fn complete(&self, _: &Seen, _: &str, line: &str) -> Completion {
        let from = line.find('/').unwrap_or(line.len());
        let names = ["/topics", "/topics-old"].into_iter();
        let fit = names.filter(|name| name.starts_with(&line[from..]));
        Completion { from, list: fit.map(|name| (name.to_owned(), name.to_owned())).collect() }
    }

    fn outside(&self, seen: &Seen, words: &[String]) -> Vec<String> {
        let path = seen.state.image().log().path().to_str().unwrap().to_owned();
        let mut words = words.to_vec();
        words.insert(if words[0] == "list" { 2 } else { 1 }, path);
        if let Some(at) = seen.moment.filter(|_| words[0] != "diff") {
            words.extend(["--at".to_owned(), at.to_string()]);
        }
        words
    }

    fn run(&self, seen: &Seen, words: &[String], _: &Watch) -> String {
        let topics = seen.state.image().topics().len();
        format!("{}\nover {topics} topics\n", words.join("\n"))
    }
}

fn given(secrets: Secrets) -> Given {
    Given { secrets, may_reveal: secrets == Secrets::Revealed, work: Work::AtOnce, commands: Arc::new(Echo), now: None }
}

fn new(size: (u16, u16)) -> Model {
    Model::new(Reading::default(), given(Secrets::Masked), size)
}

/// The tree of a sample.
fn opened(path: &str, size: (u16, u16)) -> Model {
    let mut model = new(size);
    model.update(Action::Loaded(Box::new(Ok(sample(path)))));
    keys(&mut model, ":tree<Enter>");
    model
}

fn press(model: &mut Model, key: Key) -> Option<Effect> {
    let action = model.action(key)?;
    model.update(action)
}

/// Presses keys: characters as they are, others by name in angle brackets.
fn keys(model: &mut Model, text: &str) {
    for key in keys_of(text) {
        press(model, key);
    }
}

/// The path of the selected object, the row it is on, the top row.
fn place(model: &Model) -> (&str, usize, usize) {
    match &model.content {
        Content::Ready(b) => {
            let (cursor, top, _) = b.view().unwrap().place();
            (b.detail.as_ref().map_or("", |d| &d.path), cursor, top)
        }
        Content::Loading(_) => panic!("not read"),
    }
}

fn crumbs_of(model: &Model) -> String {
    match &model.content {
        Content::Ready(browser) => browser.crumbs(),
        Content::Loading(_) => panic!("not read"),
    }
}

fn focus(model: &Model) -> Focus {
    match &model.content {
        Content::Ready(browser) => browser.focus,
        Content::Loading(_) => panic!("not read"),
    }
}

fn screen(model: &Model) -> Terminal<TestBackend> {
    let mut terminal = Terminal::new(TestBackend::new(model.size.0, model.size.1)).unwrap();
    terminal.draw(|frame| frame::draw(model, Theme::Colours, frame)).unwrap();
    terminal
}

/// What is between the tabs and the last lines: a snapshot of it changes with the view alone.
fn panes(model: &Model) -> String {
    let layout = model.layout().unwrap();
    let terminal = screen(model);
    let buffer = terminal.backend().buffer();
    let rows = buffer.content().chunks(buffer.area.width.into());
    let rows = rows.skip(layout.rules.y.into()).take((layout.said.y - layout.rules.y).into());
    let line = |row: &[ratatui::buffer::Cell]| row.iter().map(|cell| cell.symbol()).collect::<String>();
    rows.map(|row| line(row).trim_end().to_owned() + "\n").collect()
}

#[test]
fn keys_ask_for_what_the_model_cannot_do() {
    let mut model = opened(DYNAMIC, (80, 24));
    assert_eq!(press(&mut model, Key::Char('R')), Some(Effect::Load));
    // once is enough
    assert_eq!(press(&mut model, Key::Char('R')), None);
    assert_eq!(press(&mut model, Key::Ctrl('z')), Some(Effect::Suspend));
    // What is being typed goes first.
    for prompt in [":q", "/q"] {
        keys(&mut model, prompt);
        assert_eq!(press(&mut model, Key::Ctrl('c')), None, "{prompt}");
        assert_eq!(model.mode, Mode::Panes, "{prompt}");
    }
    assert_eq!(press(&mut model, Key::Ctrl('c')), Some(Effect::Quit));
}

/// q closes what is on top, and leaves only from a main view.
#[test]
fn q_closes_what_is_on_top() {
    for above in ["?", "??", "2d", "2<Enter>", "2s", "2<Enter>H", ":preflight 4.4<Enter>"] {
        let mut model = opened(DYNAMIC, (80, 24));
        keys(&mut model, above);
        assert_eq!(press(&mut model, Key::Char('q')), None, "{above}");
        while focus(&model) == Focus::Detail || crumbs_of(&model).contains('›') || crumbs_of(&model) == "tree" {
            assert_eq!(press(&mut model, Key::Char('q')), None, "{above}");
        }
        assert_eq!(press(&mut model, Key::Char('q')), Some(Effect::Quit), "{above}");
    }
}

#[test]
fn screens() {
    const DOWN: &str = "tests/cases/BR-42-leaderless-partitions";
    const BLOCKED: &str = "tests/cases/BR-25-controllers-that-block-an-upgrade";
    let topic = ":/image/topics/byName/orders/0<Enter>";
    for (name, path, size, text) in [
        ("overview_80x24", DYNAMIC, (80, 24), "1"),
        ("overview_40x10", MARKED, (40, 10), "1jj"),
        ("overview_down_80x24", DOWN, (80, 24), "1"),
        ("problems_120x40", DOWN, (120, 40), "8"),
        ("problem_80x24", BLOCKED, (80, 24), "1<Enter>"),
        ("tree_150x30", DYNAMIC, (150, 30), ""),
        ("mark_80x24", MARKED, (80, 24), ":/image/cluster/controllers/3000<Enter>t"),
        ("topics_80x24", DYNAMIC, (80, 24), "2"),
        ("topic_80x24", DYNAMIC, (80, 24), "2/ord<Enter><Enter>"),
        ("partition_40x10", DYNAMIC, (40, 10), topic),
        ("partition_details_80x24", DYNAMIC, (80, 24), &format!("{topic}d")),
        ("partitions_120x40", DYNAMIC, (120, 40), ":partitions<Enter>/3 in replicas<Enter>d"),
        ("related_80x24", DYNAMIC, (80, 24), &format!("{topic}o")),
        ("topic_configs_80x24", DYNAMIC, (80, 24), "2jjjc"),
        ("brokers_150x30", STATIC, (150, 30), "3"),
        ("quorum_80x24", MARKED, (80, 24), "4"),
        ("configs_80x24", STATIC, (80, 24), "55/log.ret"),
        ("features_80x24", BLOCKED, (80, 24), ":features<Enter>"),
        ("go_to_80x24", DYNAMIC, (80, 24), ":ord"),
        ("sort_80x24", DYNAMIC, (80, 24), "2sj"),
    ] {
        let mut model = opened(path, size);
        keys(&mut model, text);
        insta::assert_snapshot!(name, panes(&model));
    }
    // What is around the views, once.
    let mut model = opened(DYNAMIC, (80, 24));
    keys(&mut model, "2");
    insta::assert_snapshot!("whole_80x24", screen(&model).backend());
    keys(&mut model, "?");
    insta::assert_snapshot!("help_80x24", screen(&model).backend());
    let files =
        vec![("00000000000000000005-0000000001.checkpoint".to_owned(), 265_289_728), ("\x1b[2J.log".to_owned(), 12)];
    let watch = Watch::default();
    watch.expect(1000);
    watch.go_on(450);
    let reading = Reading { files, watch };
    let model = Model::new(reading, given(Secrets::Masked), (80, 24));
    insta::assert_snapshot!("loading_80x24", screen(&model).backend());
}

/// Several nodes are a table, and Enter opens one.
#[test]
fn one_of_several_nodes_is_chosen() {
    let folders = ["broker-1/d1", "controller-3001", "controller-3002"];
    let folders: [std::path::PathBuf; 3] =
        folders.map(|node| format!("sample-snapshots/kafka-4.4.0-dynamic/{node}/__cluster_metadata-0").into());
    let mut model = new((80, 24));
    model.choose_from(crate::tui::nodes::Nodes::new(folders.to_vec(), Options::default()));
    insta::assert_snapshot!("nodes_80x24", screen(&model).backend());
    keys(&mut model, "/3002<Enter>");
    assert_eq!(press(&mut model, Key::Enter), Some(Effect::Open(folders[2].clone())));
    model.opened(sample(DYNAMIC), Arc::new(Echo));
    assert_eq!(crumbs_of(&model), "overview");
    // The table is below the main views.
    assert_eq!(press(&mut model, Key::Char('q')), None);
    assert!(model.is_choosing);
    assert_eq!(press(&mut model, Key::Char('q')), Some(Effect::Quit));
}

#[test]
fn a_screen_that_is_too_small_says_so() {
    let mut model = opened(DYNAMIC, (80, 24));
    for size in [(39, 10), (40, 9), (5, 1)] {
        model.update(Action::Resize(size.0, size.1));
        let terminal = screen(&model);
        let cells = terminal.backend().buffer().content();
        let text: String = cells.iter().map(|cell| cell.symbol()).collect();
        assert_eq!(text.trim_end(), if size.0 == 5 { "term…" } else { "terminal too small" });
    }
}

#[test]
fn a_mark_stands_out_with_and_without_colours() {
    let mut model = opened(MARKED, (120, 40));
    keys(&mut model, ":cd /image/cluster/controllers<Enter>l");
    for (theme, colour) in [(Theme::Colours, Color::Magenta), (Theme::Plain, Color::Reset)] {
        let mut terminal = Terminal::new(TestBackend::new(120, 40)).unwrap();
        terminal.draw(|frame| frame::draw(&model, theme, frame)).unwrap();
        let buffer = terminal.backend().buffer();
        let signs: Vec<_> = buffer.content().iter().filter(|cell| cell.symbol() == "⊘").collect();
        // beside cluster, controllers, marks and the one controller; the selected row has its own style
        assert_eq!(signs.len(), 4);
        let styled = |cell: &&&ratatui::buffer::Cell| cell.fg == colour && cell.modifier.contains(Modifier::BOLD);
        assert!(signs.iter().filter(styled).count() >= 3, "{theme:?}");
        if theme == Theme::Plain {
            let plain = |cell: &ratatui::buffer::Cell| cell.fg == Color::Reset && cell.bg == Color::Reset;
            assert!(buffer.content().iter().all(plain));
        }
    }
}

/// Numbers that are the same in each run (the constants of Knuth's MMIX).
#[test]
fn no_keys_bring_it_down() {
    let stage = Stage::open(&[DYNAMIC, STATIC, MARKED, "sample-snapshots/every-record"]).unwrap();
    for mut seed in 0..4u64 {
        let random = std::iter::repeat_with(|| {
            seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(12345);
            seed.to_be_bytes()[0]
        });
        let script: Vec<u8> = random.take(1000).collect();
        stage.play(&script, 4);
    }
}

#[test]
fn the_guide_has_every_key() {
    let mut table = String::new();
    for group in Group::ALL {
        table.push_str(&format!("### {}\n\n| keys | what they do |\n|---|---|\n", group.name()));
        for (keys, help) in keys::help(group) {
            let keys: Vec<String> = keys.iter().map(|key| format!("`{key}`")).collect();
            assert!(keys.join("").chars().count() <= 22, "{keys:?}");
            table.push_str(&format!("| {} | {help} |\n", keys.join(" ")));
        }
        table.push('\n');
    }
    let path = "docs/browser.md";
    let guide = std::fs::read_to_string(path).unwrap();
    let heading = "## Keys\n\n";
    let (before, keys) = guide.split_once(heading).unwrap();
    if std::env::var_os("KRAFTLENS_REWRITE").is_some() {
        std::fs::write(path, format!("{before}{heading}{}\n", table.trim_end())).unwrap();
        return;
    }
    assert_eq!(keys.trim_end(), table.trim_end(), "stale: KRAFTLENS_REWRITE=1 cargo test --lib the_guide writes it");
}
