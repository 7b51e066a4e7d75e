//! The time bar: the moment being shown, where it is in the log, and what happened there.
//!
//! ```text
//! 2026-01-01 14:00:03 (offset 1234) · led by 3001         ├───────●────┼─┤
//! ~ partition orders-3 leader 1 → 2, isr 1,2,3 → 2,3   and 4 more: D
//! ```

use crate::base::ids::Offset;
use crate::base::text::Thousands;
use crate::tui::app::browser::Browser;
use crate::tui::data::log_position::describe_object_and_change;
use crate::tui::theme;
use crate::tui::widgets::canvas::LineWriter;
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};

/// The area of the track: the right end of the first line, on a screen that has room for it.
fn track_area(bar: Rect) -> Rect {
    let width =
        if bar.height > 1 && bar.width >= 72 { (bar.width / 3).min(bar.width - 58) } else { 0 };
    Rect { x: bar.right() - width, width, height: 1, ..bar }
}

/// The offset at a position of the track.
pub(crate) fn offset_at(browser: &Browser, bar: Rect, position: Position) -> Option<Offset> {
    let track = Some(track_area(bar)).filter(|track| track.contains(position))?;
    let (first, last) = browser.time_travel.offset_range;
    let share = f64::from((position.x - track.x).saturating_sub(1)) / f64::from(track.width - 3);
    Some(first.plus((share * last.0.saturating_sub(first.0) as f64) as i64).min(last))
}

pub(super) fn draw(browser: &Browser, area: Rect, buffer: &mut Buffer) {
    let log_position = &browser.time_travel.log_position;

    if area.height > 1 {
        let mut writer = LineWriter::new(buffer, area);
        let mark = browser.ctx.mark.as_ref().map(|mark| mark.log_position.offset);
        if let width @ 1.. = track_area(area).width {
            writer.write_right(
                &render_track(
                    browser.time_travel.offset_range,
                    log_position.offset,
                    mark,
                    width.into(),
                ),
                theme::ACCENT,
            );
        }
        writer.write(&format!(" {}", log_position.describe()), theme::ACCENT);
        if let Some(leader) = log_position.leader {
            writer.write(&format!(" · led by {leader}"), theme::TEXT);
        }
        if log_position.is_end {
            writer.write(" · end", theme::TEXT);
        }
        if let Some(mark) = &browser.ctx.mark {
            let position = &mark.log_position;
            let place =
                if position.is_ordinal { position.describe() } else { position.offset.to_string() };
            writer.write(&format!(" · mark at {place}"), theme::ACCENT);
        }
    }
    let mut writer = LineWriter::new(buffer, Rect { y: area.bottom() - 1, height: 1, ..area });
    writer.skip(1);
    if let Some(percent) = browser.time_travel.travel_percent() {
        writer.write(&format!("loading … {percent}%  Esc: cancel"), theme::TITLE);
        return;
    }
    if browser.held_contents.is_some() && browser.time_travel.following.is_none() {
        writer.write("loading …", theme::TITLE);
        return;
    }
    if area.height == 1 && !log_position.is_ordinal {
        writer.write(&format!("{}: ", log_position.offset), theme::TITLE);
    }
    draw_change(browser, &mut writer);
}

fn draw_change(browser: &Browser, writer: &mut LineWriter<'_>) {
    let log_position = &browser.time_travel.log_position;
    let first = log_position.last_step_first_change.as_ref();
    let partial = log_position.last_step_partial_change.as_ref();
    if first.is_none() && partial.is_none() {
        let message = match log_position.record_type_name {
            Some(record) if log_position.is_in_open_transaction => {
                format!("{record}: pending until its transaction ends")
            }
            Some("NoOpRecord") => String::new(),
            Some(record) => format!("nothing changes at this offset ({record})"),
            None if log_position.is_ordinal || browser.ctx.state.image().log().is_in_series() => {
                "state from a snapshot".to_owned()
            }
            None => "state from a snapshot: the log has no earlier records".to_owned(),
        };
        writer.write(&message, theme::DIM);
        return;
    }

    let more = log_position.last_step_change_count.saturating_sub(1);
    if more > 0 {
        let more = format!("  and {} more: D", Thousands(more as u64));
        writer.write_right(&more, theme::DIM);
    }
    if let Some(first) = first {
        let [object, message] = describe_object_and_change(first, browser.ctx.secrets);
        writer.write(&object, theme::CHANGED_BY_STEP);
        writer.write(&format!("  {message}"), theme::TEXT);
    } else if let Some(text) = partial {
        writer.write(text, theme::CHANGED_BY_STEP);
    }
    if let Some(record) = log_position.record_type_name
        && record.len() + 2 <= writer.remaining_width()
    {
        writer.write_right(record, theme::DIM);
    }
}

/// `├────●──┼─┤`: a place between the first and the last offset, and a mark.
fn render_track(
    span: (Offset, Offset),
    current: Offset,
    mark: Option<Offset>,
    width: usize,
) -> String {
    let inside = width.saturating_sub(3);
    let column_of = |offset: Offset| {
        let elapsed = offset.0.saturating_sub(span.0.0);
        let length = span.1.0.saturating_sub(span.0.0).max(1);
        (i128::from(elapsed.clamp(0, length)) * inside as i128 / i128::from(length)) as usize
    };
    let current = column_of(current);
    let mark = mark.map(column_of);
    let line = (0..=inside).map(|column| match column {
        _ if column == current => '●',
        _ if Some(column) == mark => '┼',
        _ => '─',
    });
    ["├".to_owned(), line.collect(), "┤".to_owned()].concat()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn track_shows_position_and_mark() {
        let track = |current, mark: Option<i64>| {
            super::render_track((Offset(10), Offset(110)), Offset(current), mark.map(Offset), 13)
        };
        assert_eq!(track(10, None), "├●──────────┤");
        assert_eq!(track(110, Some(60)), "├─────┼────●┤");
        assert_eq!(track(999, Some(-1)), "├┼─────────●┤");
    }
}
