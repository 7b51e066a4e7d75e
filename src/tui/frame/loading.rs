//! The loading screen.

use crate::base::text::escape;
use crate::tui::app::LoadingState;
use crate::tui::theme;
use ratatui::buffer::Buffer;
use ratatui::layout::{Constraint, Rect};
use ratatui::widgets::{LineGauge, Widget as _};

pub(super) fn draw(loading: &LoadingState, area: Rect, buffer: &mut Buffer) {
    let paths: Vec<_> =
        loading.paths.iter().map(|path| escape(&path.to_string_lossy()).into_owned()).collect();
    let block =
        super::border_block(false).title(format!(" {} ", paths.join(" "))).title_bottom(" q quit ");
    // The bytes are checked before anything is counted, which takes the shorter part of the time.
    let percent = loading.progress.percent();
    let label =
        if percent == 0 { " reading … ".to_owned() } else { format!(" reading … {percent}% ") };
    let gauge = LineGauge::default()
        .block(block)
        .label(label)
        .ratio(percent as f64 / 100.0)
        .filled_symbol("━");
    let area = area.centered(Constraint::Max(80), Constraint::Length(3));
    gauge.filled_style(theme::ACCENT).unfilled_style(theme::DIM).render(area, buffer);
}
