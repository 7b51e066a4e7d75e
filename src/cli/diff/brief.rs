//! The default page of `diff`: one line per event.

use super::Input;
use crate::diff::News;
use crate::page::{Page, Row, Tone, mark};
use crate::text::{Clock, Thousands, counted};

/// Nothing for states that do not differ.
pub(super) fn page(inputs: &(Input<'_>, Input<'_>), mut news: Vec<News>, most: u64) -> Page {
    let all = news.len() as u64;
    if all == 0 {
        return Page::default();
    }
    let mut page = introduction(inputs);
    news.truncate(usize::try_from(most).unwrap_or(usize::MAX));
    let row = |news: News| {
        let (mark, tone) = mark(news.action);
        Row { leads_to: news.path, ..Row::new(format!("{mark} {}", news.subject), news.words).toned(tone) }
    };
    page.rows(news.into_iter().map(row).collect());
    page.gap();
    if let Some(rest) = all.checked_sub(most).filter(|rest| *rest > 0) {
        page.line(format!("{} more are not shown.", Thousands(rest)), None);
    }
    let changes = counted(Thousands(all), "change", "changes");
    let span = if super::clusters(inputs).is_some() { String::new() } else { span(inputs) };
    page.line(format!("{changes}{span}. -v shows every field, --stat only counts."), Tone::Quiet);
    page
}

/// What to know before reading the differences.
pub(super) fn introduction(inputs: &(Input<'_>, Input<'_>)) -> Page {
    let mut page = Page::default();
    if let Some(words) = super::clusters(inputs) {
        page.line(words, Tone::Heading);
        page.line("Lines with - are only in the first, lines with + only in the second.", None);
        page.gap();
    }
    if let Some(words) = super::backwards(inputs) {
        page.line(words, Tone::Notice);
        page.gap();
    }
    page
}

/// ` in 58 offsets, 2026-11-30 06:04:50 to 06:04:57`.
fn span((before, after): &(Input<'_>, Input<'_>)) -> String {
    let (from, to) = (before.state.image().provenance(), after.state.image().provenance());
    let offsets = to.offset.0.abs_diff(from.offset.0);
    if offsets == 0 {
        return String::new();
    }
    let times = if from.time.0 < 0 || to.time.0 < 0 {
        String::new()
    } else {
        let day = |time| Clock(time).to_string().chars().take(10).collect::<String>();
        match day(from.time) == day(to.time) {
            _ if Clock(from.time).to_string() == Clock(to.time).to_string() => format!(", at {}", Clock(to.time)),
            true => format!(", {} to {:#}", Clock(from.time), Clock(to.time)),
            false => format!(", {} to {}", Clock(from.time), Clock(to.time)),
        }
    };
    format!(" in {}{times}", counted(Thousands(offsets), "offset", "offsets"))
}
