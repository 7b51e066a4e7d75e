//! Screens as pictures for the guide: SVG made from the cells that are drawn.

use super::{DEMO, DYNAMIC, keys, open_overview, screen};
use ratatui::buffer::{Buffer, Cell};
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
    ("time-travel", DEMO, (120, 28), "2/rolling<Enter><Esc>:12:48<Enter>"),
    ("configs", DEMO, (100, 24), "5j"),
    ("nodes", DEMO, (110, 30), "4G"),
    ("topics", DEMO, (150, 28), "3/orders<Enter><Esc>"),
    ("broker", DEMO, (120, 26), ":broker:3<Enter>"),
    ("tree", DEMO, (110, 22), ":ls /image/cluster/brokers<Enter>jj"),
    ("bytes", DYNAMIC, (100, 30), ":/image/topics/byName/orders/3<Enter>bjj"),
];

/// The text and background colors of a cell, in GitHub's dark theme.
fn colors(cell: &Cell) -> [String; 2] {
    let text = match cell.fg {
        Color::Reset => FOREGROUND,
        Color::Red => [0xff, 0x7b, 0x72],
        Color::Green => [0x3f, 0xb9, 0x50],
        Color::Yellow => [0xe3, 0xb3, 0x41],
        Color::Cyan => [0x39, 0xc5, 0xcf],
        other => panic!("no theme uses {other:?}"),
    };
    let text = if cell.modifier.contains(Modifier::DIM) {
        text.map(|part: u8| part / 5 * 3)
    } else {
        text
    };
    let both = [text, BACKGROUND].map(hex);
    let [text, background] = both.clone();
    if cell.modifier.contains(Modifier::REVERSED) { [background, text] } else { both }
}

fn hex([r, g, b]: [u8; 3]) -> String {
    format!("#{r:02x}{g:02x}{b:02x}")
}

fn svg(buffer: &Buffer) -> String {
    let columns = buffer.area.width.into();
    let rows = usize::from(buffer.area.height);
    let width = columns * CELL_WIDTH + 2 * MARGIN;
    let height = rows * CELL_HEIGHT + 2 * MARGIN;
    let mut out = format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {width} {height}\" \
         font-family=\"ui-monospace, SFMono-Regular, Menlo, Consolas, 'DejaVu Sans Mono', \
         monospace\" font-size=\"13\">\n\
         <rect width=\"{width}\" height=\"{height}\" rx=\"8\" fill=\"{}\"/>\n",
        hex(BACKGROUND)
    );
    for (row, cells) in buffer.content().chunks(columns).enumerate() {
        let alike = |a: &Cell, b: &Cell| (a.fg, a.bg, a.modifier) == (b.fg, b.bg, b.modifier);
        let mut column = 0;
        for run in cells.chunk_by(alike) {
            write_run(&mut out, run, column, row);
            column += run.len();
        }
    }
    out.push_str("</svg>\n");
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

#[test]
fn guide_pictures_are_current() {
    let guide = std::fs::read_to_string("docs/browser.md").unwrap();
    for (name, sample, size, typed) in PICTURES {
        let mut model = open_overview(sample, *size);
        keys(&mut model, typed);
        let picture = svg(screen(&model).backend().buffer());
        let file = format!("docs/pictures/{name}.svg");
        if std::env::var_os("KRAFTLENS_REWRITE").is_some() {
            std::fs::write(&file, &picture).unwrap();
        }
        let written = std::fs::read_to_string(&file).unwrap_or_default();
        assert!(
            written == picture,
            "{file} is stale: KRAFTLENS_REWRITE=1 cargo test --lib guide_ writes it"
        );
        assert!(guide.contains(&format!("(pictures/{name}.svg)")), "{name}");
    }
    let files = std::fs::read_dir("docs/pictures").unwrap().map(|file| file.unwrap().path());
    let files =
        files.filter(|file| file.extension().is_some_and(|extension| extension == "svg")).count();
    assert_eq!(files, PICTURES.len(), "no picture is left over");
}
