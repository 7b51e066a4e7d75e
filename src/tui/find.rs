//! Search as you type at `:`: views by prefix, and objects by fuzzy match on name or id.
//!
//! Topics are matched by name, and a number after one leads to a partition: `ord 3`. All else is matched
//! by its path, which says what it is. `offset 163`, or the number alone, leads to that record of the log.

use super::command::COMMANDS;
use super::list::List;
use super::views::records::record_at;
use super::views::{Entry, Target, ViewId};
use super::work::{Task, Watch, take_result};
use super::world::World;
use crate::ids::{Offset, Uuid};
use crate::model::{Kind, TopicNames};
use crate::record_text::{kind, look};
use crate::source::RecordRef;
use crate::text::escape;
use crate::tree::{Node, TopicsBy, Tree};
use nucleo_matcher::pattern::{CaseMatching, Normalization, Pattern};
use nucleo_matcher::{Config, Matcher, Utf32Str};
use rayon::prelude::*;
use std::cmp::Reverse;

/// The maximum number of results.
const KEPT: usize = 50;
/// The number of results on the screen.
const SHOWN: usize = 8;
/// Topics that one core looks at before it reports.
const CHUNK: usize = 4096;

#[derive(Debug, Default)]
pub(super) struct Finder {
    text: String,
    found: Vec<Target>,
    task: Option<Task<Vec<Node>>>,
    pub(super) list: List,
    /// Whether one of them was selected by a key.
    pub(super) is_selected: bool,
}

impl Finder {
    /// Looks for a text that is being typed. Commands and paths need no search.
    pub(super) fn search(&mut self, text: &str, world: &World) {
        let text = text.trim();
        *self = Self { text: text.to_owned(), ..Self::default() };
        self.found = ViewId::beginning(text).map(|entry: &Entry| Target::View(entry.id)).collect();
        let command = text.split(' ').next().unwrap_or_default();
        if text.is_empty() || text.starts_with(['/', '@']) || COMMANDS.contains(&command) && text.contains(' ') {
            return;
        }
        let (state, secrets, text) = (world.state.clone(), world.secrets, text.to_owned());
        self.task = Some(world.work.start(move |watch| {
            let tree = Tree::new(&state, secrets);
            find(&tree, &text, watch)
        }));
    }

    pub(super) fn is_busy(&self) -> bool {
        self.task.is_some()
    }

    /// The selected one; the first, where none was selected by a key.
    pub(super) fn selected(&self) -> Option<&Target> {
        self.found.get(self.list.cursor())
    }

    /// Selects another one. Returns whether there are any.
    pub(super) fn select(&mut self, by: isize) -> bool {
        match (self.found.is_empty(), self.is_selected) {
            (true, _) => return false,
            (false, true) => self.list.step(by),
            (false, false) => self.list.select(if by < 0 { usize::MAX } else { 0 }),
        }
        self.is_selected = true;
        true
    }

    /// Collects the results. A record offset comes first if `offset` was typed, otherwise after the best match.
    pub(super) fn update(&mut self, world: &World) {
        if let Some(found) = take_result(&mut self.task) {
            let views = self.found.len();
            let nodes = found.into_iter().map(|node| Target::Node(world.by_name(node)));
            self.found.extend(nodes);
            let said = self.text.strip_prefix("offset ").map(str::trim_start);
            let log = world.state.image().log();
            if let Ok(offset) = said.unwrap_or(&self.text).parse()
                && let Some(at) = record_at(log, Offset(offset))
            {
                let place = if said.is_some() { views } else { self.found.len().min(views.saturating_add(1)) };
                self.found.insert(place, Target::Record(at));
            }
        }
        self.list.fit(self.found.len(), SHOWN);
    }

    /// The visible results as escaped name and description, and the selected index.
    pub(super) fn lines(&self, world: &World) -> (Vec<(String, String)>, Option<usize>) {
        let tree = world.tree();
        let line = |found: &Target| match found {
            Target::View(id) => {
                let entry = id.entry();
                let name = entry.map_or("", |entry| entry.name);
                (name.to_lowercase(), entry.map_or("", |entry| entry.about).to_owned())
            }
            Target::Node(node) => {
                let path = tree.path(node);
                let path = path.strip_prefix("/image").unwrap_or(&path);
                (escape(path).into_owned(), escape(&tree.note(node).words).into_owned())
            }
            Target::Record(at) => describe(*at, world),
            _ => Default::default(),
        };
        let lines = self.found.iter().skip(self.list.top()).take(SHOWN).map(line).collect();
        (lines, self.is_selected.then(|| self.list.cursor().saturating_sub(self.list.top())))
    }
}

/// A record as a name and a few words.
fn describe(at: RecordRef, world: &World) -> (String, String) {
    let names = TopicNames::of(world.state.image());
    let log = world.state.image().log();
    let words = look(log, at, &names, |step| {
        (format!("offset {}", step.offset), format!("{} {}", kind(step), escape(&step.about().name())))
    });
    words.unwrap_or_default()
}

/// How well something fits: its score, then the shorter name.
type Fit = (u32, Reverse<usize>);

/// The best fits, the best one first. None if canceled.
fn find(tree: &Tree<'_>, text: &str, watch: &Watch) -> Option<Vec<Node>> {
    let topics: Vec<_> = tree.state().image().topics().iter().collect();
    watch.expect(topics.len());
    let pattern = parse(text);
    let numbered = text
        .rsplit_once(|c: char| !c.is_ascii_digit())
        .filter(|(topic, _)| !topic.trim().is_empty())
        .and_then(|(topic, number)| Some((parse(topic.trim()), number.parse::<i32>().ok()?)));
    let found: Option<Vec<Vec<(Fit, Node)>>> = topics
        .par_chunks(CHUNK)
        .map(|chunk| {
            let mut matcher = Matcher::new(Config::DEFAULT);
            let mut fits = Vec::new();
            for topic in chunk {
                let name: &str = topic.name();
                let id = topic.id();
                if let Some(score) = score(&pattern, name, &mut matcher) {
                    let node = Node::Topic(TopicsBy::Id, id);
                    fits.push(((score, Reverse(name.len())), node));
                }
                if let Some((pattern, number)) = &numbered
                    && topic.partition(*number).is_some()
                    && let Some(score) = score(pattern, name, &mut matcher)
                {
                    let node = Node::Partition(TopicsBy::Id, id, *number);
                    fits.push(((score, Reverse(name.len())), node));
                }
            }
            best(&mut fits);
            watch.go_on(chunk.len()).then_some(fits)
        })
        .collect();
    let mut fits: Vec<(Fit, Node)> = found?.into_iter().flatten().collect();
    if let Ok(id) = text.parse::<Uuid>()
        && tree.state().image().topics().by_id(id).is_some()
    {
        let fit = (u32::MAX, Reverse(0));
        fits.push((fit, Node::Topic(TopicsBy::Id, id)));
    }
    let mut matcher = Matcher::new(Config::DEFAULT.match_paths());
    // Topics are found already; problems and transactions are not cluster objects.
    let is_walked = |node: &Node| {
        let apart = [Node::Image, Node::Topics, Node::Local].contains(node);
        !apart && !matches!(node, Node::Objects(Kind::Problem | Kind::Transaction))
    };
    let parts = [Node::Root, Node::Image].iter().flat_map(|node| tree.children(node)).map(|child| child.node);
    for part in parts.filter(is_walked) {
        if !walk(tree, part, &pattern, &mut matcher, watch, &mut fits) {
            return None;
        }
    }
    best(&mut fits);
    Some(fits.into_iter().map(|(_, node)| node).collect())
}

/// Adds the matches at and below a node. Returns false if canceled.
fn walk(
    tree: &Tree<'_>,
    node: Node,
    pattern: &Pattern,
    matcher: &mut Matcher,
    watch: &Watch,
    fits: &mut Vec<(Fit, Node)>,
) -> bool {
    let path = tree.path(&node);
    if let Some(score) = score(pattern, &path, matcher) {
        fits.push(((score, Reverse(path.len())), node.clone()));
    }
    if fits.len() > CHUNK {
        best(fits);
    }
    if !node.is_directory() {
        return true;
    }
    watch.go_on(0)
        && tree.children(&node).into_iter().all(|child| walk(tree, child.node, pattern, matcher, watch, fits))
}

fn parse(text: &str) -> Pattern {
    Pattern::parse(text, CaseMatching::Smart, Normalization::Smart)
}

fn score(pattern: &Pattern, text: &str, matcher: &mut Matcher) -> Option<u32> {
    let mut chars = Vec::new();
    pattern.score(Utf32Str::new(text, &mut chars), matcher)
}

fn best(fits: &mut Vec<(Fit, Node)>) {
    // Equal fits stay in the order of nodes, whatever order topics came in.
    fits.sort_unstable_by(|(a, x), (b, y)| b.cmp(a).then_with(|| x.cmp(y)));
    fits.truncate(KEPT);
}
