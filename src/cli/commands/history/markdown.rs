//! A history as a Markdown table. It is handed on without stderr, so it names its own limits.

use super::HistoryArgs;
use crate::base::text::HumanTime;
use crate::history::{ClusterEvent, ClusterHistory, HistoryBounds, Interval};
use crate::log::Moment;
use crate::render::formats::caveats::Caveats;
use crate::render::formats::markdown::{write_header, write_page, write_row};
use crate::render::{Page, Row};
use std::io::{self, Write};

/// Writes the question, the gaps in its answer, and the head of the table.
pub(super) fn begin(
    args: &HistoryArgs,
    bounds: HistoryBounds,
    caveats: Caveats<'_>,
    out: &mut dyn Write,
) -> io::Result<()> {
    let mut rows = vec![Row::new("Source", args.path.display().to_string())];
    if let Some(object) = &args.object {
        rows.push(Row::new("Object", &object.text));
    }
    for (label, bound) in [("From", bounds.from), ("To", bounds.to)] {
        match bound {
            Some(Moment::Time(time)) => rows.push(Row::new(label, HumanTime(time).to_string())),
            Some(offset) => rows.push(Row::new(label, offset.to_string())),
            None => {}
        }
    }
    for (label, terms) in [("Only", &args.selection.only), ("Without", &args.selection.ignore)] {
        if !terms.is_empty() {
            rows.push(Row::new(label, terms.join(", ")));
        }
    }

    let mut page = Page::default();
    page.rows(rows);
    for sentence in caveats.sentences() {
        page.line(sentence, None);
    }
    page.line("Kafka records what changed and when, but not who asked for it.", None);
    write_page(&page, out)?;

    if args.intervals {
        write_header(&["start", "offset", "interval", "duration", "began with"], out)
    } else {
        write_header(&["time", "offset", "event"], out)
    }
}

/// Writes a row for each problem that the period began with.
pub(super) fn write_problems_at_start(
    problems: &[&Interval],
    out: &mut dyn Write,
) -> io::Result<()> {
    for interval in problems {
        let before = if interval.began_before_log { "before " } else { "" };
        let cells = [
            format!("{before}{}", HumanTime(interval.start.time)),
            interval.start.offset.to_string(),
            format!("began earlier: {} {}", interval.title(), interval.durations()),
        ];
        write_row(&cells, out)?;
    }
    Ok(())
}

/// Its reader cannot add -v, so a group of settings is always unfolded.
pub(super) fn write_events(
    events: &[ClusterEvent],
    is_expanded: bool,
    out: &mut dyn Write,
) -> io::Result<()> {
    for event in events {
        let groups_settings = event.is_aggregate()
            && event.children.iter().all(|child| child.object_update().is_some());
        if !groups_settings {
            let start = event.start;
            write_row(
                &[HumanTime(start.time).to_string(), start.offset.to_string(), event.summary()],
                out,
            )?;
        }
        if groups_settings || is_expanded {
            write_events(&event.children, is_expanded, out)?;
        }
    }
    Ok(())
}

pub(super) fn write_intervals(
    history: &ClusterHistory,
    verbose: bool,
    out: &mut dyn Write,
) -> io::Result<()> {
    for interval in history.intervals.iter().filter(|interval| verbose || !interval.is_broker_up())
    {
        let before = if interval.began_before_log { "before " } else { "" };
        let cause = if interval.is_partition_problem() { history.cause(interval) } else { None };
        let cells = [
            format!("{before}{}", HumanTime(interval.start.time)),
            interval.start.offset.to_string(),
            interval.title(),
            interval.describe_length(),
            cause.map(ClusterEvent::title_without_duration).unwrap_or_default(),
        ];
        write_row(&cells, out)?;
    }
    Ok(())
}
