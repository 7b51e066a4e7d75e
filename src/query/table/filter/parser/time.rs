//! Comparisons with a time, which is read as `--from` and `--to` read it.

use crate::base::ids::Timestamp;
use crate::base::text::{HumanTime, ParseTimeSpecError, TimeSpec, WrittenUnit};
use crate::query::table::filter::{Clock, Comparison, FilterError};
use std::ops::Range;

/// The bounds that a time must all keep, to compare in this way with `word`. For `!=` they are
/// those of `=`.
pub(super) fn parse_bounds(
    word: &str,
    comparison: Comparison,
    clock: Clock<'_>,
    span: &Range<usize>,
) -> Result<Vec<(Comparison, Timestamp)>, FilterError> {
    let spec = parse_spec(word, comparison).map_err(|error| describe_error(word, &error, span))?;
    let unit = WrittenUnit::of(word);
    let is_distance = matches!(spec, TimeSpec::RelativeMs(_));
    if is_distance && comparison.is_equality() {
        return Err(FilterError::new(span, format!("{word} is a single millisecond"))
            .with_hint("compare it with < or >"));
    }
    if !is_distance && unit == WrittenUnit::Day && comparison == Comparison::LessOrEqual {
        return Err(FilterError::new(
            span,
            format!("{word} could mean the day's start or its end"),
        )
        .with_hint("use < with the next day, or quote a date together with a time of day"));
    }

    let time = match (spec, clock) {
        (TimeSpec::Exact(time), _) => time,
        (_, Clock::NotRead) => return Ok(Vec::new()),
        (_, Clock::LastRecord(read)) => resolve(spec, word, comparison, read(), span)?,
    };
    if comparison.is_equality() {
        let last = unit.last_millisecond_from(time);
        return Ok(vec![(Comparison::GreaterOrEqual, time), (Comparison::LessOrEqual, last)]);
    }
    Ok(vec![(comparison, time)])
}

fn parse_spec(word: &str, comparison: Comparison) -> Result<TimeSpec, ParseTimeSpecError> {
    match comparison {
        _ if word == "now" => Ok(TimeSpec::RelativeMs(0)),
        // It is the same time in seconds and in milliseconds, and where a script's first run begins.
        _ if word == "0" => Ok(TimeSpec::Exact(Timestamp(0))),
        Comparison::LessOrEqual | Comparison::Greater => TimeSpec::parse_inclusive(word),
        _ => word.parse(),
    }
}

fn describe_error(word: &str, error: &ParseTimeSpecError, span: &Range<usize>) -> FilterError {
    FilterError::new(span, format!("{word} is not a time")).with_hint(error.to_string())
}

fn resolve(
    spec: TimeSpec,
    word: &str,
    comparison: Comparison,
    last_record: Option<Timestamp>,
    span: &Range<usize>,
) -> Result<Timestamp, FilterError> {
    let Some(last_record) = last_record.filter(|time| time.0 > 0) else {
        return Err(FilterError::new(span, format!("there is no record to count {word} from"))
            .with_hint("write the time with its date, as in 2026-01-01T14:00:00Z"));
    };

    // Taken as the day before, an upper bound would silently leave out all of the last day.
    let time = spec.resolve(last_record, last_record);
    let is_lower_bound = matches!(comparison, Comparison::Greater | Comparison::GreaterOrEqual);
    if !is_lower_bound && spec.has_moved_to_other_day(time, last_record) {
        let message = format!("{word} is after the last record, {}", HumanTime(last_record));
        return Err(FilterError::new(span, message)
            .with_hint(format!("write \"today {word}\" or \"yesterday {word}\"")));
    }
    Ok(time)
}
