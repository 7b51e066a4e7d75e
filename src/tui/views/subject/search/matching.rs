//! Ranks names by how well they fit a text.

use super::names::{Absence, LoggedNames, Meaning, Name, Names};
use crate::base::text::distance_if_similar;
use crate::model::Id;
use crate::model::known::KnownImage;
use crate::tui::data::context::Context;
use crate::tui::task::TaskProgress;
use nucleo_matcher::pattern::{AtomKind, CaseMatching, Normalization, Pattern};
use nucleo_matcher::{Config, Matcher, Utf32Str};
use std::borrow::Cow;
use std::cmp::Reverse;

const MAX_MATCHES: usize = 50;
/// Ids are random letters, so that a shorter text would match many by chance.
const MIN_ID_PREFIX: usize = 5;

/// How well a name fits. A better fit compares greater.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Fit {
    /// It is a topic or user with this many typos, as the command line would suggest it.
    NearSpelling(Reverse<usize>),
    /// It has all the words, in any case, with a score.
    Words(u32),
    Substring,
    Prefix,
    ExactButForCase,
    Exact,
}

#[derive(Debug)]
pub(super) struct Match {
    pub(super) name: Name,
    pub(super) fit: Fit,
    /// None if the state on the screen has the name.
    pub(super) absence: Option<Absence>,
}

impl Match {
    /// An ACL may still name a deleted topic, but the topic is what one looks for.
    fn is_secondary(&self) -> bool {
        match &self.name.meaning {
            Meaning::Object(id) => matches!(id, Id::Config(..) | Id::Quota(..) | Id::Scram(..)),
            meaning => matches!(meaning, Meaning::AclResource | Meaning::TreeNode(_)),
        }
    }

    /// Whether `text` is more likely the full name of another topic than a way to find this.
    pub(super) fn may_hide_topic_named(&self, text: &str, ctx: &Context) -> bool {
        let is_topic = matches!(self.name.meaning, Meaning::Object(Id::Topic(_)));
        match self.fit {
            Fit::Exact if is_topic && matches!(self.absence, Some(Absence::AddedLater(_))) => {
                KnownImage::new(ctx.state.image()).topic_named(text).is_err()
            }
            // Nobody names a topic by half a word.
            Fit::Prefix if is_topic => self
                .name
                .text
                .strip_prefix(text)
                .is_some_and(|rest| !rest.starts_with(char::is_alphabetic)),
            Fit::NearSpelling(_) => true,
            _ => self.is_secondary(),
        }
    }

    /// The best match has the least key.
    fn sort_key(&self) -> impl Ord + '_ {
        // What exists comes first, and then what was deleted last.
        let last_seen = match self.absence {
            None => i64::MAX,
            Some(Absence::Removed(point)) => point.offset.0,
            Some(Absence::AddedLater(_)) => i64::MIN,
        };
        (
            Reverse(self.fit),
            self.is_secondary(),
            Reverse(last_seen),
            self.name.text.len(),
            &self.name,
        )
    }
}

/// A text to look for.
struct Needle<'a> {
    text: &'a str,
    pattern: Pattern,
}

impl<'a> Needle<'a> {
    fn new(text: &'a str) -> Self {
        let text = text.trim();
        let pattern =
            Pattern::new(text, CaseMatching::Ignore, Normalization::Smart, AtomKind::Substring);
        Self { text, pattern }
    }

    fn fit(&self, name: &Name, matcher: &mut Matcher) -> Option<Fit> {
        let full = name.text.as_str();
        let short = match name.meaning {
            Meaning::Principal => full.split_once(':').map_or(full, |(_, user)| user),
            Meaning::Host(_) => full.rsplit_once(':').map_or(full, |(host, _)| host),
            _ => full,
        };
        if self.text == full || self.text == short {
            return Some(Fit::Exact);
        }
        if matches!(name.meaning, Meaning::Uuid { .. } | Meaning::ClusterId) {
            let is_prefix = self.text.len() >= MIN_ID_PREFIX && full.starts_with(self.text);
            return is_prefix.then_some(Fit::Prefix);
        }

        let Some(score) = self.pattern.score(Utf32Str::new(full, &mut Vec::new()), matcher) else {
            if !matches!(name.meaning, Meaning::Object(Id::Topic(_)) | Meaning::Principal) {
                return None;
            }
            return Some(Fit::NearSpelling(Reverse(distance_if_similar(self.text, short)?)));
        };
        Some(if short.eq_ignore_ascii_case(self.text) {
            Fit::ExactButForCase
        } else if short.starts_with(self.text) {
            Fit::Prefix
        } else if full.contains(self.text) {
            Fit::Substring
        } else {
            Fit::Words(score)
        })
    }
}

/// The ways to read what was typed.
struct Query<'a> {
    plain: Needle<'a>,
    /// As a noun and a name: `broker 2`.
    with_noun: Option<(&'a str, Needle<'a>)>,
    /// As a topic and a partition: `ord 3`.
    with_partition: Option<(Needle<'a>, i32)>,
    /// Shared by the needles, since its buffers take over 100 KiB.
    matcher: Matcher,
}

impl<'a> Query<'a> {
    fn new(text: &'a str) -> Self {
        let mut query = Self {
            plain: Needle::new(text),
            with_noun: None,
            with_partition: None,
            matcher: Matcher::new(Config::DEFAULT),
        };

        let mut partition_name = text;
        if let Some((noun, name)) = text.split_once([' ', ':']) {
            query.with_noun = Some((noun.trim_suffix('s'), Needle::new(name)));
            if noun == "partition" {
                partition_name = name;
            }
        }
        if let Some((topic, number)) = partition_name.rsplit_once([' ', '-', '/'])
            && !topic.is_empty()
            && let Ok(number) = number.parse()
        {
            query.with_partition = Some((Needle::new(topic), number));
        }
        query
    }

    fn fit(&mut self, name: &Name) -> Option<Fit> {
        let plain = self.plain.fit(name, &mut self.matcher);
        match &self.with_noun {
            Some((noun, needle)) if noun.eq_ignore_ascii_case(name.meaning.noun()) => {
                plain.max(needle.fit(name, &mut self.matcher))
            }
            _ => plain,
        }
    }

    /// The partition that was asked for, if this is the name of its topic.
    fn partition(&mut self, name: &Name, absence: Option<Absence>, ctx: &Context) -> Option<Match> {
        let (needle, number) = self.with_partition.as_ref()?;
        let Meaning::Object(Id::Topic(id)) = name.meaning else { return None };
        let fit = needle.fit(name, &mut self.matcher)?;

        // The partitions of a deleted topic are on its page.
        let Some(topic) = ctx.state.image().topics().by_id(id) else {
            return Some(Match { name: name.clone(), fit: fit.min(Fit::Prefix), absence });
        };
        topic.partition(*number)?;
        let meaning = Meaning::Object(Id::Partition(id, *number));
        Some(Match {
            name: Name { meaning, text: format!("{}-{number}", name.text) },
            fit,
            absence,
        })
    }
}

/// The best matches, the best one first. None if canceled.
pub(super) fn find_matches(
    text: &str,
    current: &Names,
    logged: &LoggedNames,
    ctx: &Context,
    progress: &TaskProgress,
) -> Option<Vec<Match>> {
    let image = ctx.state.image();
    let present = current.iter(image).map(|name| (name, None));
    let absent = logged
        .changes
        .iter()
        .filter(|(name, _)| !current.contains(name, image))
        .map(|(name, changes)| (Cow::Borrowed(name), changes.absence_at(ctx.log_position.offset)))
        .filter(|(_, absence)| absence.is_some());

    let mut query = Query::new(text);
    let mut matches = Vec::new();
    for (name, absence) in present.chain(absent) {
        progress.continue_unless_canceled()?;
        let name = &*name;
        if let Some(fit) = query.fit(name) {
            matches.push(Match { name: name.clone(), fit, absence });
        }
        matches.extend(query.partition(name, absence, ctx));

        if matches.len() > 4 * MAX_MATCHES {
            keep_best(&mut matches);
        }
    }
    keep_best(&mut matches);

    // Beside a name that has the text, those that only resemble it are noise.
    if matches.first().is_some_and(|best| best.fit >= Fit::Substring) {
        matches.retain(|found| found.fit >= Fit::Substring);
    }
    Some(matches)
}

fn keep_best(matches: &mut Vec<Match>) {
    matches.sort_unstable_by(|one, other| one.sort_key().cmp(&other.sort_key()));
    matches.truncate(MAX_MATCHES);
}
