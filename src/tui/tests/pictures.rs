//! Screens as pictures for the guide and the README: SVG made from the cells that are drawn.
//! `docs/pictures/update.sh` writes them.

use super::{DEMO, DYNAMIC, keys, open_overview, screen};
use crate::tui::theme;
use ratatui::buffer::{Buffer, Cell};
use ratatui::layout::Rect;
use ratatui::style::{Color, Modifier};
use std::fmt::Write as _;

/// The size of a cell, in pixels.
const CELL_WIDTH: usize = 8;
const CELL_HEIGHT: usize = 16;
/// The margin around the screen, in pixels.
const MARGIN: usize = 12;
/// GitHub's dark theme colors. The picture has its own background, so it is readable in light and
/// dark themes.
const BACKGROUND: [u8; 3] = [0x0d, 0x11, 0x17];
const FOREGROUND: [u8; 3] = [0xe6, 0xed, 0xf3];

/// The pictures: file name, sample, terminal size, and keys to press.
const PICTURES: &[(&str, &str, (u16, u16), &str)] = &[
    ("overview", DEMO, (120, 36), ""),
    ("timeline", DEMO, (120, 28), "2/rolling<Enter><Esc> "),
    ("configs", DEMO, (100, 24), "5j"),
    ("nodes", DEMO, (110, 30), "44G"),
    ("topics", DEMO, (170, 30), "3/orders<Enter><Esc>"),
    ("broker", DEMO, (120, 26), ":broker:3<Enter>"),
    ("tree", DEMO, (110, 22), ":ls /image/cluster/brokers<Enter>jj"),
    ("bytes", DYNAMIC, (100, 30), ":/image/topics/byName/orders/3<Enter>bjj"),
];

/// The frames of the animation: the keys that lead to each, its seconds, and its caption.
const TIME_TRAVEL: &[(&str, u32, &str)] = &[
    ("", 3, "The log ends with broker 2 down. What was it like before?"),
    (":9:30", 2, "Type a time"),
    ("<Enter>", 3, "At 9:30, all was well"),
    ("3", 3, "Every tab shows that moment"),
    (":9:30..<Enter>", 4, ":9:30.. shows what has changed since"),
    ("1", 3, "Back at the end of the log, broker 2 is down"),
];

fn rgb(color: Color, default: [u8; 3]) -> [u8; 3] {
    match color {
        Color::Reset => default,
        Color::Black => BACKGROUND,
        Color::Red => [0xff, 0x7b, 0x72],
        Color::Green => [0x3f, 0xb9, 0x50],
        Color::Yellow => [0xe3, 0xb3, 0x41],
        Color::Cyan => [0x39, 0xc5, 0xcf],
        Color::LightCyan => [0x56, 0xd4, 0xdd],
        other => panic!("no theme uses {other:?}"),
    }
}

/// The text and background colors of a cell, in GitHub's dark theme.
fn colors(cell: &Cell) -> [String; 2] {
    let mut text = rgb(cell.fg, FOREGROUND);
    if cell.modifier.contains(Modifier::DIM) {
        text = text.map(|part| part / 5 * 3);
    }

    let mut colors = [text, rgb(cell.bg, BACKGROUND)].map(hex);
    if cell.modifier.contains(Modifier::REVERSED) {
        colors.reverse();
    }
    colors
}

fn hex([r, g, b]: [u8; 3]) -> String {
    format!("#{r:02x}{g:02x}{b:02x}")
}

fn svg((columns, rows): (u16, u16), content: &str) -> String {
    let width = usize::from(columns) * CELL_WIDTH + 2 * MARGIN;
    let height = usize::from(rows) * CELL_HEIGHT + 2 * MARGIN;
    format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {width} {height}\" \
         font-family=\"ui-monospace, SFMono-Regular, Menlo, Consolas, 'DejaVu Sans Mono', \
         monospace\" font-size=\"13\">\n\
         <rect width=\"{width}\" height=\"{height}\" rx=\"8\" fill=\"{}\"/>\n{content}</svg>\n",
        hex(BACKGROUND)
    )
}

fn draw_cells(buffer: &Buffer) -> String {
    let columns = buffer.area.width.into();
    let mut out = String::new();
    for (row, cells) in buffer.content().chunks(columns).enumerate() {
        let alike = |a: &Cell, b: &Cell| (a.fg, a.bg, a.modifier) == (b.fg, b.bg, b.modifier);
        let mut column = 0;
        for run in cells.chunk_by(alike) {
            write_run(&mut out, run, column, row);
            column += run.len();
        }
    }
    out
}

/// Cells of one style. Their width is explicit, because fonts differ.
fn write_run(out: &mut String, run: &[Cell], column: usize, row: usize) {
    let x = MARGIN + column * CELL_WIDTH;
    let y = MARGIN + row * CELL_HEIGHT;
    let style = &run[0];
    let [color, fill] = colors(style);
    if fill != hex(BACKGROUND) {
        let width = run.len() * CELL_WIDTH;
        let _ = writeln!(
            out,
            "<rect x=\"{x}\" y=\"{y}\" width=\"{width}\" height=\"{CELL_HEIGHT}\" fill=\"{fill}\"/>"
        );
    }
    let text: String = run.iter().map(Cell::symbol).collect();
    let shown = text.trim_end();
    let blanks = shown.len() - shown.trim_start().len();
    if shown.trim().is_empty() {
        return;
    }
    let length = (shown.chars().count() - blanks) * CELL_WIDTH;
    let mut more = String::new();
    if style.modifier.contains(Modifier::BOLD) {
        more.push_str(" font-weight=\"bold\"");
    }
    if style.modifier.contains(Modifier::UNDERLINED) {
        more.push_str(" text-decoration=\"underline\"");
    }
    if style.modifier.contains(Modifier::CROSSED_OUT) && !more.contains("decoration") {
        more.push_str(" text-decoration=\"line-through\"");
    }
    let escaped =
        shown.trim_start().replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
    // Chromium collapses ordinary spaces, whatever xml:space says on the root.
    let escaped = escaped.replace(' ', "\u{a0}");
    let _ = writeln!(
        out,
        "<text x=\"{}\" y=\"{}\" textLength=\"{length}\" fill=\"{color}\"{more}>{escaped}</text>",
        x + blanks * CELL_WIDTH,
        y + 12
    );
}

/// Shows the frames in turn with CSS, which GitHub plays. Without motion the first one stays.
fn time_travel_animation() -> String {
    const COLUMNS: u16 = 120;
    const ROWS: u16 = 36;
    let total: u32 = TIME_TRAVEL.iter().map(|(_, seconds, _)| seconds).sum();

    let mut model = open_overview(DEMO, (COLUMNS, ROWS));
    let mut rules = String::new();
    let mut frames = String::new();
    let mut start = 0;
    for (index, (typed, seconds, caption)) in TIME_TRAVEL.iter().enumerate() {
        keys(&mut model, typed);
        let mut buffer = screen(&model).backend().buffer().clone();
        buffer.resize(Rect::new(0, 0, COLUMNS, ROWS + 2));
        let caption = format!("{}/{}  {caption}", index + 1, TIME_TRAVEL.len());
        buffer.set_string((COLUMNS - caption.len() as u16) / 2, ROWS + 1, caption, theme::TITLE);

        let opacity = u8::from(index == 0);
        let cells = draw_cells(&buffer);
        let _ = writeln!(frames, "<g id=\"f{index}\" opacity=\"{opacity}\">\n{cells}</g>");

        let from = start * 100 / total;
        start += seconds;
        let to = start * 100 / total;
        let _ = writeln!(
            rules,
            "#f{index}{{animation:f{index} {total}s step-end infinite}} \
             @keyframes f{index}{{0%{{opacity:0}} {from}%{{opacity:1}} {to}%{{opacity:0}}}}"
        );
    }

    rules.push_str("@media (prefers-reduced-motion){g{animation:none!important}}\n");
    svg((COLUMNS, ROWS + 2), &format!("<style>\n{rules}</style>\n{frames}"))
}

fn assert_is_current(name: &str, picture: &str) {
    let file = format!("docs/pictures/{name}.svg");
    if std::env::var_os("KRAFTLENS_REWRITE").is_some() {
        std::fs::write(&file, picture).unwrap();
    }
    let written = std::fs::read_to_string(&file).unwrap_or_default();
    assert!(written == picture, "{file} is stale: docs/pictures/update.sh writes it");

    let guide = std::fs::read_to_string("docs/browser.md").unwrap();
    assert!(guide.contains(&format!("(pictures/{name}.svg)")), "{name}");
}

#[test]
fn guide_pictures_are_current() {
    for (name, sample, size, typed) in PICTURES {
        let mut model = open_overview(sample, *size);
        keys(&mut model, typed);
        assert_is_current(name, &svg(*size, &draw_cells(screen(&model).backend().buffer())));
    }
    assert_is_current("time-travel", &time_travel_animation());

    let files = std::fs::read_dir("docs/pictures").unwrap().map(|file| file.unwrap().path());
    let files =
        files.filter(|file| file.extension().is_some_and(|extension| extension == "svg")).count();
    assert_eq!(files, PICTURES.len() + 1, "no picture is left over");
}
