//! A history as a Markdown table. It is handed on without stderr, so it names its own limits.

use super::cluster::{describe_end_of_period, describe_problem_at_start};
use super::{HistoryArgs, IMPORTANT};
use crate::base::text::{HumanTime, counted, to_sentence};
use crate::history::{ClusterEvent, ClusterHistory, HistoryBounds, Interval, describe_gaps};
use crate::image::State;
use crate::log::Moment;
use crate::render::formats::caveats::{Caveats, describe_assumptions};
use crate::render::formats::markdown::{write_header, write_page, write_row};
use crate::render::{Page, Row};
use std::io::{self, Write};

/// The sentences for what could make an answer wrong.
pub(super) fn describe_caveats(
    args: &HistoryArgs,
    caveats: Caveats<'_>,
    state: &State,
) -> Vec<String> {
    let mut sentences = Vec::from_iter(caveats.contradictions.iter().map(ToString::to_string));
    sentences.extend(describe_gaps(caveats.gaps, args.verbose));
    sentences.extend(Caveats { others: caveats.others, ..Caveats::default() }.sentences());
    sentences.extend(describe_assumptions(state));
    for defect in state.lost_records().iter() {
        sentences.push(to_sentence(&format!("events may be missing: {}", defect.summary)));
    }
    sentences
}

/// Writes sentences below a table.
pub(super) fn write_footnotes(sentences: Vec<String>, out: &mut dyn Write) -> io::Result<()> {
    let mut page = Page::default();
    for sentence in sentences {
        page.line(sentence, None);
    }
    writeln!(out)?;
    write_page(&page, out)
}

/// Writes the question, and the caveats of its answer.
pub(super) fn write_question(
    args: &HistoryArgs,
    bounds: HistoryBounds,
    caveats: Vec<String>,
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
    if args.only_important {
        rows.push(Row::new("Only", IMPORTANT));
    }
    for (label, names) in [("Only", &args.kinds.only), ("Without", &args.kinds.ignore)] {
        if !names.is_empty() {
            rows.push(Row::new(label, names.join(", ")));
        }
    }
    for (label, terms) in [("Only", &args.selection.only), ("Without", &args.selection.ignore)] {
        if !terms.is_empty() {
            rows.push(Row::new(label, terms.join(", ")));
        }
    }
    for condition in &args.query.filters {
        rows.push(Row::new("Where", condition));
    }
    if let Some(limit) = args.query.limit {
        rows.push(Row::new("Limit", counted(limit, "row", "rows")));
    }

    let mut page = Page::default();
    page.rows(rows);
    for sentence in caveats.into_iter().chain(describe_end_of_period(bounds)) {
        page.line(sentence, None);
    }
    page.line("Kafka records what changed and when, but not who asked for it.", None);
    write_page(&page, out)
}

/// Writes the head of the table of a history without a query.
pub(super) fn write_heading(args: &HistoryArgs, out: &mut dyn Write) -> io::Result<()> {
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
        let cells = [
            format_start(interval),
            interval.start.offset.to_string(),
            format!("began earlier: {}", describe_problem_at_start(interval)),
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
    is_listed: &dyn Fn(&Interval) -> bool,
    out: &mut dyn Write,
) -> io::Result<()> {
    let causes = history.causes();
    for interval in history.intervals.iter().filter(|interval| is_listed(interval)) {
        let cause = if interval.is_partition_problem() { causes.of(interval) } else { None };
        let cells = [
            format_start(interval),
            interval.start.offset.to_string(),
            interval.title(),
            interval.durations().to_string(),
            cause.map(ClusterEvent::title_without_duration).unwrap_or_default(),
        ];
        write_row(&cells, out)?;
    }
    Ok(())
}

fn format_start(interval: &Interval) -> String {
    let time = HumanTime(interval.start.time);
    match interval.not_before {
        _ if interval.began_before_log => format!("before {time}"),
        Some(earliest) => format!("between {} and {time}", HumanTime(earliest)),
        None => time.to_string(),
    }
}
