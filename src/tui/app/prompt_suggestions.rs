//! Search as you type at `:`: views by prefix, and objects by fuzzy match on name or id.
//!
//! Topics are matched by name, and a number after one leads to a partition: `ord 3`. All else is
//! matched by its path, which says what it is. `offset 163`, or the number alone, leads to that
//! record of the log.

use super::prompt_commands::COMMANDS_WITH_ARGUMENT;
use crate::base::ids::{Offset, Uuid};
use crate::base::text::escape;
use crate::image::Progress as _;
use crate::model::{Kind, TopicNames};
use crate::query::tree::{Node, TopicsBy, Tree};
use crate::render::records::{record_type_label, with_record};
use crate::source::RecordRef;
use crate::tui::data::context::Context;
use crate::tui::task::{Task, TaskProgress, take_if_finished};
use crate::tui::views::records::record_at_or_after;
use crate::tui::views::{ScreenId, Target};
use crate::tui::widgets::cursor::ListCursor;
use nucleo_matcher::pattern::{CaseMatching, Normalization, Pattern};
use nucleo_matcher::{Config, Matcher, Utf32Str};
use rayon::prelude::*;
use std::cmp::Reverse;

/// The maximum number of results.
const MAX_RESULTS: usize = 50;
/// The number of results on the screen.
const MAX_VISIBLE_RESULTS: usize = 8;
/// Topics that one core looks at before it reports.
const TOPICS_PER_CHUNK: usize = 4096;

#[derive(Default)]
pub(crate) struct PromptSearch {
    text: String,
    results: Vec<Target>,
    task: Option<Task<Vec<Node>>>,
    pub(crate) result_cursor: ListCursor,
    /// Whether one of them was selected by a key.
    pub(crate) has_user_selection: bool,
}

impl PromptSearch {
    /// Looks for a text that is being typed. Commands and paths need no search.
    pub(crate) fn start(&mut self, text: &str, ctx: &Context) {
        let text = text.trim();
        *self = Self { text: text.to_owned(), ..Self::default() };
        self.results =
            ScreenId::entries_with_prefix(text).map(|entry| Target::Screen(entry.id)).collect();
        let command = text.split(' ').next().unwrap_or_default();
        if text.is_empty()
            || text.starts_with(['/', '@'])
            || COMMANDS_WITH_ARGUMENT.contains(&command) && text.contains(' ')
        {
            return;
        }
        let text = text.to_owned();
        self.task = ctx.spawn(move |ctx, progress| find_best_matches(&ctx.tree(), &text, progress));
    }

    pub(crate) fn is_busy(&self) -> bool {
        self.task.is_some()
    }

    /// The selected one; the first, where none was selected by a key.
    pub(crate) fn selected(&self) -> Option<&Target> {
        self.results.get(self.result_cursor.cursor())
    }

    /// Selects another one. Returns whether there are any.
    pub(crate) fn try_move_selection(&mut self, by: isize) -> bool {
        if self.results.is_empty() {
            return false;
        }

        if self.has_user_selection {
            self.result_cursor.step(by);
        } else {
            self.result_cursor.select(if by < 0 { usize::MAX } else { 0 });
        }
        self.has_user_selection = true;
        true
    }

    /// Collects the results. A record offset comes first if `offset` was typed, otherwise after the
    /// best match.
    pub(crate) fn update(&mut self, ctx: &Context) {
        if let Some(found) = take_if_finished(&mut self.task) {
            let views = self.results.len();
            let nodes = found.into_iter().map(|node| Target::Node(ctx.prefer_by_name_node(node)));
            self.results.extend(nodes);
            let offset_text = self.text.strip_prefix("offset ").map(str::trim_start);
            let log = ctx.state.image().log();
            if let Ok(offset) = offset_text.unwrap_or(&self.text).parse()
                && let Some(record) = record_at_or_after(log, Offset(offset))
            {
                let index =
                    if offset_text.is_some() { views } else { self.results.len().min(views + 1) };
                self.results.insert(index, Target::Record(record));
            }
        }
        self.result_cursor.resize(self.results.len(), MAX_VISIBLE_RESULTS);
    }

    /// The visible results as escaped name and description, and the selected index.
    pub(crate) fn visible_results(&self, ctx: &Context) -> (Vec<(String, String)>, Option<usize>) {
        let tree = ctx.tree();
        let line = |found: &Target| match found {
            Target::Screen(id) => (id.entry().name.to_lowercase(), id.entry().about.to_owned()),
            Target::Node(node) => {
                let path = tree.path(node);
                let path = path.strip_prefix("/image").unwrap_or(&path);
                (escape(path).into_owned(), escape(&tree.annotation(node).text).into_owned())
            }
            Target::Record(record) => describe_record(*record, ctx),
            _ => Default::default(),
        };
        let lines = self
            .results
            .iter()
            .skip(self.result_cursor.top())
            .take(MAX_VISIBLE_RESULTS)
            .map(line)
            .collect();
        (
            lines,
            self.has_user_selection
                .then(|| self.result_cursor.cursor().saturating_sub(self.result_cursor.top())),
        )
    }
}

/// A record as a name and a few words.
fn describe_record(record: RecordRef, ctx: &Context) -> (String, String) {
    let names = TopicNames::from_image(ctx.state.image());
    let log = ctx.state.image().log();
    let texts = with_record(log, record, &names, |record| {
        (
            format!("offset {}", record.origin_offset()),
            format!("{} {}", record_type_label(record), escape(&record.subject().name())),
        )
    });
    texts.unwrap_or_default()
}

/// How well something fits: its score, then the shorter name.
type Rank = (u32, Reverse<usize>);

/// The best fits, the best one first. None if canceled.
fn find_best_matches(tree: &Tree<'_>, text: &str, progress: &TaskProgress) -> Option<Vec<Node>> {
    let topics: Vec<_> = tree.state().image().topics().iter().collect();
    progress.set_total(topics.len());
    let pattern = parse_pattern(text);
    let numbered = text
        .rsplit_once(|c: char| !c.is_ascii_digit())
        .filter(|(topic, _)| !topic.trim().is_empty())
        .and_then(|(topic, number)| {
            Some((parse_pattern(topic.trim()), number.parse::<i32>().ok()?))
        });
    let found: Option<Vec<Vec<(Rank, Node)>>> = topics
        .par_chunks(TOPICS_PER_CHUNK)
        .map(|chunk| {
            let mut matcher = Matcher::new(Config::DEFAULT);
            let mut matches = Vec::new();
            for topic in chunk {
                let name: &str = topic.name();
                let id = topic.id();
                if let Some(score) = score(&pattern, name, &mut matcher) {
                    let node = Node::Topic(TopicsBy::Id, id);
                    matches.push(((score, Reverse(name.len())), node));
                }
                if let Some((pattern, number)) = &numbered
                    && topic.partition(*number).is_some()
                    && let Some(score) = score(pattern, name, &mut matcher)
                {
                    let node = Node::Partition(TopicsBy::Id, id, *number);
                    matches.push(((score, Reverse(name.len())), node));
                }
            }
            keep_best(&mut matches);
            progress.advance(chunk.len()).then_some(matches)
        })
        .collect();
    let mut matches: Vec<(Rank, Node)> = found?.into_iter().flatten().collect();
    if let Ok(id) = text.parse::<Uuid>()
        && tree.state().image().topics().by_id(id).is_some()
    {
        let rank = (u32::MAX, Reverse(0));
        matches.push((rank, Node::Topic(TopicsBy::Id, id)));
    }
    let mut matcher = Matcher::new(Config::DEFAULT.match_paths());
    // Topics are found already; problems and transactions are not cluster objects.
    let is_walked = |node: &Node| {
        let is_excluded = [Node::Image, Node::Topics, Node::Local].contains(node);
        !is_excluded && !matches!(node, Node::Objects(Kind::Problem | Kind::Transaction))
    };
    let parts = [Node::Root, Node::Image]
        .iter()
        .flat_map(|node| tree.children(node))
        .map(|child| child.node);
    for part in parts.filter(is_walked) {
        collect_matches(tree, part, &pattern, &mut matcher, progress, &mut matches)?;
    }
    keep_best(&mut matches);
    Some(matches.into_iter().map(|(_, node)| node).collect())
}

/// Adds the matches at and below a node. None if canceled.
fn collect_matches(
    tree: &Tree<'_>,
    node: Node,
    pattern: &Pattern,
    matcher: &mut Matcher,
    progress: &TaskProgress,
    matches: &mut Vec<(Rank, Node)>,
) -> Option<()> {
    let path = tree.path(&node);
    if let Some(score) = score(pattern, &path, matcher) {
        matches.push(((score, Reverse(path.len())), node.clone()));
    }
    if matches.len() > TOPICS_PER_CHUNK {
        keep_best(matches);
    }
    if node.is_directory() {
        progress.continue_unless_canceled()?;
        for child in tree.children(&node) {
            collect_matches(tree, child.node, pattern, matcher, progress, matches)?;
        }
    }
    Some(())
}

fn parse_pattern(text: &str) -> Pattern {
    Pattern::parse(text, CaseMatching::Smart, Normalization::Smart)
}

fn score(pattern: &Pattern, text: &str, matcher: &mut Matcher) -> Option<u32> {
    pattern.score(Utf32Str::new(text, &mut Vec::new()), matcher)
}

fn keep_best(matches: &mut Vec<(Rank, Node)>) {
    // Equal fits stay in the order of nodes, whatever order topics came in.
    matches.sort_unstable_by(|(a, x), (b, y)| b.cmp(a).then_with(|| x.cmp(y)));
    matches.truncate(MAX_RESULTS);
}
