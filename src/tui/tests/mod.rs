//! Tests the browser without a terminal: the effects of actions, the screens, and that no keys
//! crash it.

mod appearance;
mod copying;
mod hostile;
mod pages;
pub(super) mod pictures;
mod prompt;
mod running_node;
mod save;
mod scenarios;
mod search;
mod time_travel;
mod views;

use super::app::browser::Browser;
use super::app::{Action, Effect, Focus, LoadingState, Mode, Model};
use super::data::context::{LoadedState, Settings};
use super::headless::{self, parse_keys};
use super::task::{EventLoop, Executor, TaskProgress};
use super::theme::Theme;
use super::{FuzzDriver, frame};
use crate::image::Progress as _;
use crate::query::tree::Secrets;
use crate::tui::keymap::{HelpGroup, Key};
use ratatui::Terminal;
use ratatui::backend::TestBackend;
use ratatui::buffer::Cell;
use ratatui::style::{Color, Modifier};
use std::path::Path;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};

const DEMO: &str = "sample-snapshots/demo";
const DYNAMIC: &str = "sample-snapshots/kafka-4.4.0-dynamic/controller-3001";
const DECOMMISSIONED: &str = "sample-snapshots/marked-controllers/option-a-and-g";
const STATIC: &str = "sample-snapshots/static-configs";

/// Loads a sample by its path relative to the package: tests run there, and screens show the path.
fn sample(path: &str) -> LoadedState {
    headless::load(Path::new(path)).unwrap()
}

fn settings(secrets: Secrets) -> Settings {
    Settings {
        secrets,
        may_reveal_secrets: secrets == Secrets::Revealed,
        ..headless::settings(Executor::Inline)
    }
}

fn loading_model(size: (u16, u16)) -> Model {
    Model::new(LoadingState::default(), settings(Secrets::Masked), size)
}

/// The first screen of a sample.
fn open_overview(path: &str, size: (u16, u16)) -> Model {
    let mut model = loading_model(size);
    model.update(Action::Loaded(Box::new(Ok(sample(path)))));
    model
}

type Work = Box<dyn FnOnce() + Send>;

/// Background work that waits until a test runs it, as on a very slow machine.
struct HeldTasks(Receiver<Work>);

impl EventLoop for Sender<Work> {
    fn run_in_background(&self, work: Work) {
        self.send(work).unwrap();
    }
}

impl HeldTasks {
    /// Runs one task after the other, until none is left or there is an effect.
    fn run_all(&self, model: &mut Model) -> Option<Effect> {
        self.0.try_iter().find_map(|work| {
            work();
            model.update(Action::TaskDone)
        })
    }
}

fn open_with_held_tasks(path: &str) -> (Model, HeldTasks) {
    let (sender, receiver) = channel::<Work>();
    let tasks = HeldTasks(receiver);
    let mut model = loading_model((80, 24));
    model.settings.executor = Executor::Background(Arc::new(sender));
    model.update(Action::Loaded(Box::new(Ok(sample(path)))));
    tasks.run_all(&mut model);
    (model, tasks)
}

/// The tree of a sample.
fn open_tree(path: &str, size: (u16, u16)) -> Model {
    let mut model = open_overview(path, size);
    keys(&mut model, "7");
    model
}

fn press(model: &mut Model, key: Key) -> Option<Effect> {
    let action = model.action_for_key(key)?;
    model.update(action)
}

/// Presses keys: characters as they are, others by name in angle brackets.
fn keys(model: &mut Model, text: &str) {
    for key in parse_keys(text) {
        press(model, key);
    }
}

fn browser(model: &Model) -> &Browser {
    model.browser.as_ref().unwrap()
}

/// The path of the selected object, the cursor row, and the top visible row.
fn selection(model: &Model) -> (&str, usize, usize) {
    let list = browser(model).active_view().list_cursor();
    (browser(model).detail.as_ref().map_or("", |detail| &detail.path), list.cursor(), list.top())
}

fn breadcrumbs(model: &Model) -> String {
    browser(model).breadcrumbs().join(" › ").to_lowercase()
}

/// What follows the title of the active view.
fn summary(model: &Model) -> String {
    let summary = browser(model).active_view().summary(&browser(model).ctx);
    summary.map(|summary| summary.to_string()).unwrap_or_default()
}

fn focus(model: &Model) -> Focus {
    browser(model).focus
}

fn screen(model: &Model) -> Terminal<TestBackend> {
    let mut terminal = Terminal::new(TestBackend::new(model.size.0, model.size.1)).unwrap();
    terminal.draw(|frame| frame::draw(model, Theme::Color, frame)).unwrap();
    terminal
}

/// The color of a cell, whether its text or its background has it.
fn hue(cell: &Cell) -> Color {
    if cell.bg == Color::Reset { cell.fg } else { cell.bg }
}

/// The lines of the screen.
fn text(model: &Model) -> String {
    let terminal = screen(model);
    let rows = terminal.backend().buffer().content().chunks(model.size.0.into());
    rows.map(|row| row.iter().map(Cell::symbol).collect::<String>().trim_end().to_owned() + "\n")
        .collect()
}

/// The first line of the screen that has all these texts.
#[track_caller]
fn line_with(model: &Model, texts: &[&str]) -> (u16, String) {
    let screen = text(model);
    let found =
        (0..).zip(screen.lines()).find(|(_, line)| texts.iter().all(|text| line.contains(text)));
    found
        .map(|(row, line)| (row, line.to_owned()))
        .unwrap_or_else(|| panic!("no line has {texts:?}:\n{screen}"))
}

/// Clicks on the first place that shows a text.
fn click_on(model: &mut Model, text: &str, double: bool) -> Option<Effect> {
    let (row, line) = line_with(model, &[text]);
    let column = line[..line.find(text).unwrap()].chars().count() as u16;
    model.update(Action::Click { column, row, double })
}

#[test]
fn keys_request_side_effects() {
    let mut model = open_tree(DYNAMIC, (80, 24));
    assert_eq!(
        press(&mut model, Key::Char('R')),
        Some(Effect::Load { paths: vec![DYNAMIC.into()], copy: None })
    );
    // a second reload is ignored while the first is pending
    assert_eq!(press(&mut model, Key::Char('R')), None);
    assert_eq!(press(&mut model, Key::Ctrl('z')), Some(Effect::Suspend));
    // Ctrl-C closes an open prompt instead of quitting.
    for prompt in [":q", "/q"] {
        keys(&mut model, prompt);
        assert_eq!(press(&mut model, Key::Ctrl('c')), None, "{prompt}");
        assert!(matches!(model.mode, Mode::Panes), "{prompt}");
    }
    assert_eq!(press(&mut model, Key::Ctrl('c')), Some(Effect::Quit));
}

/// q closes the top screen, and quits only from a main view.
#[test]
fn q_closes_top_screen_before_quitting() {
    for above in ["?", "??", "3d", "3<Enter>", "3s", "3<Enter>H", ":preflight 4.4<Enter>", "2D"] {
        let mut model = open_tree(DYNAMIC, (80, 24));
        keys(&mut model, above);
        assert_eq!(press(&mut model, Key::Char('q')), None, "{above}");
        while focus(&model) == Focus::Detail || breadcrumbs(&model).contains('›') {
            assert_eq!(press(&mut model, Key::Char('q')), None, "{above}");
        }
        assert_eq!(press(&mut model, Key::Char('q')), Some(Effect::Quit), "{above}");
    }
}

/// These only detect changes; the pictures of the guide cover the larger screens.
#[test]
fn screens_match_snapshots() {
    for (name, path, size, typed) in [
        ("overview_40x10", DEMO, (40, 10), "1"),
        ("overview_80x24", DEMO, (80, 24), ""),
        ("partitions_80x24", DEMO, (80, 24), ":topic:returns<Enter>p"),
        ("records_80x24", DYNAMIC, (80, 24), "8"),
        ("bytes_40x10", DYNAMIC, (40, 10), ":orders 3<Enter>b"),
        ("step_80x24", DYNAMIC, (80, 24), "3:@163<Enter>"),
        ("go_to_80x24", DYNAMIC, (80, 24), "3:ord"),
        ("help_80x24", DYNAMIC, (80, 24), "3?"),
    ] {
        let mut model = open_overview(path, size);
        keys(&mut model, typed);
        insta::assert_snapshot!(name, text(&model));
    }
}

#[test]
fn loading_shows_path_and_progress() {
    let progress = TaskProgress::default();
    progress.set_total(1000);
    progress.advance(450);
    let model = Model::new(
        LoadingState { paths: vec!["\x1b[2J.log".into()], progress },
        settings(Secrets::Masked),
        (80, 24),
    );
    line_with(&model, &["45%"]);
    line_with(&model, &["\\x1b[2J.log"]);
}

#[test]
fn overview_names_an_archive_that_cannot_be_read() {
    let temp = tempfile::tempdir().unwrap();
    let demo = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("sample-snapshots/demo");
    std::os::unix::fs::symlink(demo, temp.path().join("demo")).unwrap();
    std::fs::write(temp.path().join("node.tgz"), [0x1f, 0x8b, 8, 16]).unwrap();
    line_with(&open_overview(temp.path().to_str().unwrap(), (200, 40)), &["Not read", "node.tgz"]);
}

/// The broker's copy ends before the controllers' copies.
#[test]
fn several_nodes_open_newest_copy_and_c_switches() {
    let cluster = "sample-snapshots/kafka-4.4.0-dynamic";
    let mut model = open_overview(cluster, (120, 40));
    let copies = browser(&model).ctx.input.copies_if_several.clone();
    assert_eq!((copies.len(), browser(&model).ctx.log_position.offset.0), (4, 235));
    keys(&mut model, ":copies<Enter>");
    line_with(&model, &["broker-1", "records"]);
    assert_eq!(
        press(&mut model, Key::Char('C')),
        Some(Effect::Load { paths: vec![cluster.into()], copy: Some(copies[1].path.clone()) })
    );
    let other = LoadedState::open(
        &[cluster.into()],
        Some(&copies[3].path),
        &Default::default(),
        &TaskProgress::default(),
    );
    model.update(Action::Loaded(Box::new(Ok(other.unwrap()))));
    assert!(browser(&model).ctx.log_position.offset.0 < 235);
    line_with(&model, &["copy 4 of 4"]);
    keys(&mut model, "g");
    assert_eq!(
        press(&mut model, Key::Enter),
        Some(Effect::Load { paths: vec![cluster.into()], copy: Some(copies[0].path.clone()) })
    );
}

#[test]
fn tiny_terminal_shows_notice() {
    let mut model = open_tree(DYNAMIC, (80, 24));
    for size in [(39, 10), (40, 9), (5, 1)] {
        model.update(Action::Resize(size.0, size.1));
        let terminal = screen(&model);
        let cells = terminal.backend().buffer().content();
        let text: String = cells.iter().map(|cell| cell.symbol()).collect();
        assert_eq!(text.trim_end(), if size.0 == 5 { "term…" } else { "terminal too small" });
    }
}

/// In the demo broker 2 is down, which takes audit-0 offline.
#[test]
fn state_has_color_and_symbol() {
    let mut model = open_overview(DEMO, (120, 40));
    keys(&mut model, ":partitions<Enter>/audit|^orders$<Enter>G");
    let style_of = |model: &Model, texts: &[&str], symbol: &str| {
        let (row, line) = line_with(model, texts);
        let column = line[..line.find(symbol).unwrap()].chars().count() as u16;
        let cell = screen(model).backend().buffer()[(column, row)].clone();
        (hue(&cell), cell.modifier.contains(Modifier::CROSSED_OUT))
    };
    assert_eq!(style_of(&model, &["✗ audit"], "✗"), (Color::Red, false));
    assert_eq!(style_of(&model, &["! orders"], "!"), (Color::Yellow, false));
    assert_eq!(style_of(&model, &["! orders", "2,3,1"], "2,"), (Color::Red, true));
    for tab in 1..=8 {
        keys(&mut model, &tab.to_string());
        let mut terminal = Terminal::new(TestBackend::new(120, 40)).unwrap();
        terminal.draw(|frame| frame::draw(&model, Theme::Monochrome, frame)).unwrap();
        assert!(
            terminal
                .backend()
                .buffer()
                .content()
                .iter()
                .all(|cell| (cell.fg, cell.bg) == (Color::Reset, Color::Reset))
        );
    }
}

#[test]
fn random_keys_do_not_panic() {
    press_random_keys(0..1);
}

#[test]
#[ignore = "slow"]
fn more_random_keys_do_not_panic() {
    press_random_keys(1..4);
}

/// Uses a deterministic generator (the multiplier of Knuth's MMIX).
fn press_random_keys(seeds: std::ops::Range<u64>) {
    let runner =
        FuzzDriver::open(&[DYNAMIC, DEMO, STATIC, DECOMMISSIONED, "sample-snapshots/every-record"])
            .unwrap();
    for mut seed in seeds {
        let random = std::iter::repeat_with(|| {
            seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(12345);
            seed.to_be_bytes()[0]
        });
        let script: Vec<u8> = random.take(1000).collect();
        runner.run_script(&script, 4);
    }
}

#[test]
fn guide_lists_every_key() {
    let mut table = String::new();
    for group in HelpGroup::ALL {
        table.push_str(&format!("### {}\n\n| keys | what they do |\n|---|---|\n", group.name()));
        for (keys, help) in frame::help::group_help(group) {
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
    assert_eq!(
        keys.trim_end(),
        table.trim_end(),
        "stale: KRAFTLENS_REWRITE=1 cargo test --lib guide_ writes it"
    );
}
