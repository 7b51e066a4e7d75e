//! The loading screen.
//!
//! ```text
//! reading … 45%                                              q: quit
//! ████████████████████████████
//!
//!   253.4 MiB  00000000000050000000-0000000040.checkpoint
//!   1.0 MiB    00000000000050000000.log
//! ```

use crate::text::{ByteSize, PadLeft, escape};
use crate::tui::model::Reading;
use crate::tui::pen::Pen;
use crate::tui::theme;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

pub(super) fn draw(reading: &Reading, area: Rect, buffer: &mut Buffer) {
    let mut pen = Pen::new(buffer, area);
    pen.write_right("q: quit", theme::DIM);
    let percent = reading.watch.percent();
    let words = match percent {
        // The bytes are checked first, which takes the shorter part of the time.
        0 => "reading …".to_owned(),
        percent => format!("reading … {percent}%"),
    };
    pen.write(&words, theme::TITLE);
    let done = usize::from(area.width).saturating_mul(percent) / 100;
    let mut bar = Pen::at(buffer, area, area.top().saturating_add(1));
    bar.write(&"█".repeat(done), theme::ACCENT);
    let body = area.top().saturating_add(3)..area.bottom();
    for ((name, size), y) in reading.files.iter().zip(body) {
        let mut pen = Pen::at(buffer, area, y);
        let size = format!("{:#}", ByteSize(*size));
        pen.write(&PadLeft(&size, 12).to_string(), theme::DIM);
        pen.skip(2);
        pen.write(&escape(name), theme::TEXT);
    }
}
