//! The story of the cluster, when no object is asked for.

use super::{Format, HistoryArgs, json};
use crate::cli::common::Common;
use crate::cli::console::Console;
use crate::cli::follow::{Following, cut_words};
use crate::cli::outcome::{Answer, Outcome};
use crate::history::{Bounds, Happening, Story, together};
use crate::image::{News, Pass};
use crate::log::{Base, Batch, Log, Moment};
use crate::page::{Page, Row, Tone};
use crate::text::{Clock, shell_word};
use std::sync::Arc;

pub(super) fn run(args: &HistoryArgs, bounds: Bounds, common: &Common, console: &mut Console<'_>) -> Answer {
    let log = common.open_from(&args.path, Base::Earliest)?;
    let mut pass = Pass::new(&log, Story::of(&log, bounds, common.reveal));
    pass.read_all();
    let (state, mut story) = pass.finish_with();
    common.warnings.add(&state);
    let mut happened = story.take();
    happened.extend(Story::missing(&log).into_iter().filter(|one| bounds.hold(one.offset, Some(one.time))));
    happened.sort_by_key(|one| one.offset);
    let is_empty = happened.is_empty();
    match args.format {
        Format::Text => console.show(&page(&log, happened, bounds))?,
        Format::Json => json::story(&log, &happened, console.out)?,
        Format::Jsonl => json::story_lines(&happened, console.out)?,
    }
    if is_empty {
        let words = match log.segments() {
            [] => "a snapshot has no history; open the whole metadata directory to read the log",
            _ => "no notable events; name an object to see all of its changes",
        };
        writeln!(console.err, "kraftlens: {words}")?;
    }
    let mut outcome = Outcome::of(state.problems());
    outcome.problems.extend(common.damage_of_newest(&log)?.beyond(state.problems()));
    Ok(outcome)
}

/// Keeps printing events as the node writes them.
pub(super) fn follow(args: &HistoryArgs, bounds: Bounds, common: &Common, console: &mut Console<'_>) -> Answer {
    let mut following = Following::open(&args.path, common, Base::Earliest)?;
    let until = match bounds.to {
        Some(Moment::Offset(offset)) => Some(offset),
        _ => None,
    };
    let log = Arc::clone(following.followed.log());
    let mut day = String::new();
    let mut story = following.followed.read(Story::of(&log, bounds, common.reveal));
    print(args, &mut story, &mut day, console)?;
    while !following.is_past(until) {
        let Some(news) = following.next()? else { break };
        let log = Arc::clone(following.followed.log());
        match news {
            News::More { .. } => story.go_on(&log),
            News::Other(parted) => {
                writeln!(console.err, "kraftlens: {}", cut_words(&parted))?;
                let bounds = Bounds { from: Some(Moment::Offset(parted.at)), ..bounds };
                story = Story::of(&log, bounds, common.reveal);
            }
        }
        story = following.followed.read(story);
        print(args, &mut story, &mut day, console)?;
    }
    Ok(Outcome::of(following.followed.state().problems()))
}

fn print(args: &HistoryArgs, story: &mut Story, day: &mut String, console: &mut Console<'_>) -> std::io::Result<()> {
    let happened = story.take();
    match args.format {
        Format::Text => {
            let mut page = Page::default();
            days(together(happened), day, &mut page);
            console.show(&page)?;
        }
        _ => json::story_lines(&happened, console.out)?,
    }
    console.out.flush()
}

fn page(log: &Log, happened: Vec<Happening>, bounds: Bounds) -> Page {
    let mut page = Page::default();
    let first = log.batches().find(|batch| !batch.in_checkpoint() && batch.header().base_offset >= log.apply_from());
    if let (Some(_), Some(first), None) = (log.checkpoint(), first, bounds.from) {
        let when = Clock(first.header().max_timestamp);
        let is_older = |batch: &Batch<'_>| !batch.in_checkpoint() && batch.header().base_offset < log.apply_from();
        let words = match log.batches().any(|batch| is_older(&batch)) {
            true => format!(
                "What happened before {when} is unknown: no snapshot has the earlier state. The records are still \
                 here: `kraftlens records {} --to {}`",
                shell_word(&log.path().to_string_lossy()),
                log.apply_from().plus(-1)
            ),
            false => format!("The log has no history before {when}."),
        };
        page.line(words, Tone::Quiet);
    }
    days(together(happened), &mut String::new(), &mut page);
    page
}

/// Groups events by day. `day` is the last heading printed.
fn days(happened: Vec<Happening>, day: &mut String, page: &mut Page) {
    let day_of = |one: &Happening| match one.time.0 {
        ..0 => "At an unknown time".to_owned(),
        _ => format!("{} (UTC)", Clock(one.time).to_string().chars().take(10).collect::<String>()),
    };
    for of_day in happened.chunk_by(|a, b| day_of(a) == day_of(b)) {
        let today = of_day.first().map(day_of).unwrap_or_default();
        if *day != today {
            page.gap();
            page.line(&today, Tone::Heading);
            *day = today;
        }
        let row = |one: &Happening| {
            let tone = (one.event == "missing" || one.words.contains(" offline")).then_some(Tone::Notice);
            let clock = if one.time.0 < 0 { String::new() } else { format!("{:#}", Clock(one.time)) };
            Row::new(clock, &one.words).toned(tone)
        };
        page.rows(of_day.iter().map(row).collect());
    }
}
