//! What takes the place of a page if the state lacks its subject: why, in the words of `cat`, and
//! what may have been meant.

use super::matching::find_matches;
use super::names::{LoggedNames, Meaning, Names};
use super::suggestion::Suggestion;
use crate::base::text::to_sentence;
use crate::history::{ObjectName, Presence};
use crate::model::{Id, NameHint};
use crate::render::subject::Subject;
use crate::render::{Page, Row, Tone};
use crate::tui::data::context::Context;
use crate::tui::task::TaskProgress;

/// Leaves room for the deleted topics on a low screen.
const MAX_SIMILAR_NAMES: usize = 8;
const MAX_DELETIONS: usize = 50;

/// It replays the log. None if canceled.
pub(crate) fn not_found_page(
    subject: &Subject,
    ctx: &Context,
    progress: &TaskProgress,
) -> Option<Page> {
    let image = ctx.state.image();
    let mut page = Page::default();
    let resolved = match subject.to_string().parse::<ObjectName>() {
        Ok(name) => name.resolve(image),
        Err(reason) => {
            page.line(to_sentence(&reason), Tone::Dim);
            return Some(page);
        }
    };

    page.line(to_sentence(&resolved.describe_absence()), None);
    match &resolved.presence {
        Presence::Removed(_) | Presence::CreatedLater(_) => return Some(page),
        // The other hints are names, which are listed below.
        Presence::NeverMentioned(Some(hint)) | Presence::Unknown(Some(hint))
            if matches!(hint, NameHint::Nodes(..) | NameHint::LastPartition { .. }) =>
        {
            page.line(to_sentence(&hint.to_string()), None);
        }
        _ => {}
    }

    let name = match subject {
        Subject::Topic(name) | Subject::Partition(name, _) | Subject::User(name) => name,
        Subject::Broker(_) | Subject::Controller(_) | Subject::Coordinated(..) => {
            return Some(page);
        }
    };
    let logged = LoggedNames::read(ctx, progress)?;
    page.section("Similar names", similar_rows(name, subject, &logged, ctx, progress)?.into());
    if resolved.may_be_deleted_topic(image.log()) {
        page.section(
            "It may be a deleted topic whose name is unknown",
            deletion_rows(&logged).into(),
        );
    }
    Some(page)
}

/// The topics and users that the prompt finds for a name, the likeliest first.
fn similar_rows(
    name: &str,
    missing: &Subject,
    logged: &LoggedNames,
    ctx: &Context,
    progress: &TaskProgress,
) -> Option<Vec<Row>> {
    let matches = find_matches(name, &Names::read(ctx, progress)?, logged, ctx, progress)?;
    let mut rows = Vec::new();
    for found in &matches {
        let subject = match found.name.meaning {
            Meaning::Object(Id::Topic(_)) => Subject::Topic(found.name.text.as_str().into()),
            Meaning::Principal => Subject::User(found.name.text.as_str().into()),
            _ => continue,
        };

        // A topic that was created again has several matches, but one page.
        let link = subject.to_string();
        if subject == *missing || rows.iter().any(|row: &Row| row.link.as_ref() == Some(&link)) {
            continue;
        }
        if rows.len() == MAX_SIMILAR_NAMES {
            rows.push(Row::prose("", "The : prompt lists more.").with_tone(Tone::Dim));
            break;
        }

        let mut text = subject.title();
        if found.absence.is_some() {
            text += &format!(" · {}", Suggestion::from_match(found, &matches, ctx).about);
        }
        rows.push(Row::prose("", text).with_link(link));
    }
    Some(rows)
}

/// The newest first.
fn deletion_rows(logged: &LoggedNames) -> Vec<Row> {
    let mut rows = Vec::new();
    for (id, time) in logged.nameless_deletions.iter().rev().take(MAX_DELETIONS) {
        let topic = Subject::Topic(id.to_string().into());
        rows.push(
            Row::new(format!("ID {id}"), format!("deleted {time}")).with_link(topic.to_string()),
        );
    }
    rows.extend(Row::and_n_more((logged.nameless_deletions.len() - rows.len()) as u64));
    rows
}
