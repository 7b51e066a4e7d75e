//! Checks `diff --only image` against two of Kafka's trees: a difference for every node that
//! differs, and no others.

use kraftlens::internal::base::ids::Offset;
use kraftlens::internal::diff::{Action, Comparison, Difference, Selection, diff};
use kraftlens::internal::image::State;
use kraftlens::internal::log::{Log, LogOptions, Moment};
use kraftlens::internal::model::Kind;
use kraftlens::internal::query::tree::{Component, Secrets, Tree, split};
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::path::Path;
use std::sync::Arc;

/// The state after the record at `offset`, or at the end of the log.
pub(crate) fn open(path: &Path, offset: Option<i64>) -> State {
    let options = LogOptions {
        at: offset.map(|offset| Moment::Offset(Offset(offset))),
        ..LogOptions::default()
    };
    let log = Log::open(path, &options).unwrap_or_else(|error| panic!("{error}"));
    State::read(Arc::new(log))
}

/// Collects all differences between two states.
pub(crate) fn differences(before: &State, after: &State, selection: &Selection) -> Vec<Difference> {
    let mut all = Vec::new();
    diff(before, after, selection, &mut |difference| {
        all.push(difference);
        Ok::<_, Infallible>(())
    })
    .unwrap();
    all
}

/// The selection that `--only` makes of these arguments.
pub(crate) fn only(tokens: &[&str]) -> Selection {
    Selection { only: tokens.iter().map(|w| w.parse().unwrap()).collect(), ..Selection::default() }
}

/// A tree in Kafka's form: the text of each file by path, and `None` for a directory.
pub(crate) type TreeNodes = BTreeMap<String, Option<String>>;

/// The tree that kraftlens builds.
pub(crate) fn our_tree(state: &State) -> TreeNodes {
    let mut lines = TreeNodes::new();
    Tree::new(state, Secrets::Revealed)
        .for_each_kafka_line(&mut |line| {
            lines.insert(line.path, line.text);
            Ok::<_, Infallible>(())
        })
        .unwrap();
    lines
}

/// Parses Kafka's tree from one JSON line per node.
pub(crate) fn parse_kafka_tree(text: &str) -> TreeNodes {
    let line = |line: &str| {
        let value: serde_json::Value = serde_json::from_str(line).unwrap();
        let path = value["path"].as_str().unwrap().to_owned();
        (path, value["text"].as_str().map(str::to_owned))
    };
    text.lines().map(line).collect()
}

/// The paths that only one tree has or whose texts differ, each with whether it is a directory.
fn differing(before: &TreeNodes, after: &TreeNodes) -> BTreeMap<String, bool> {
    let changed = before.iter().filter(|(path, text)| after.get(*path) != Some(text));
    let added = after.iter().filter(|(path, _)| !before.contains_key(*path));
    let nodes = changed.chain(added).filter(|(path, _)| *path != "/provenance");
    nodes.map(|(path, text)| (path.clone(), text.is_none())).collect()
}

/// Converts a path below `/image` to Kafka's unquoted form. Returns `None` for other paths.
fn as_kafka(path: &str) -> Option<String> {
    let rest = path.strip_prefix("/image")?;
    if !rest.contains('"') && !rest.contains('\\') {
        return Some(rest.to_owned());
    }
    let names = split(rest).into_iter().map(|component| match component {
        Component::Quoted(name) | Component::Unquoted(name) => format!("/{name}"),
    });
    Some(names.collect())
}

fn has_descendant<V>(paths: &BTreeMap<String, V>, parent: &str) -> bool {
    let first = format!("{parent}/");
    let next = paths.range(first.clone()..).next();
    next.is_some_and(|(path, _)| path.starts_with(&first))
}

/// Whether a topic's difference accounts for a node below that topic. It does, except for the
/// partitions of a recreated topic under `/topics/byName`, which are compared one by one.
fn covers(topic: Action, parent: &str, node: &str) -> bool {
    let partition = node
        .strip_prefix(parent)
        .and_then(|rest| rest.strip_prefix('/'))
        .is_some_and(|name| name.parse::<u32>().is_ok());
    let named = parent.starts_with("/topics/byName/");
    topic != Action::Recreated || !(named && partition)
}

/// The command leaves out routine differences and the parts of a new topic, but not with `--exact`.
fn assert_exact_comparison_lists(states: (&State, &State), expected: &[Difference], what: &str) {
    let exact = Selection { include_volatile: true, ..Selection::default() };
    let mut listed = BTreeMap::new();
    let mut list = |mut difference: Difference| {
        // An unclean election between the states is in neither tree.
        difference.fields.retain(|field| field.name != "leaderRecoveryState.electedAt");
        listed.insert((difference.id.clone(), difference.former_id.clone()), difference);
    };
    let Ok(totals) = Comparison::new(states.0, states.1, &exact).run(&mut |change| {
        list(change.difference);
        Ok::<_, Infallible>(())
    });
    // The command also lists the changes whose risk is unknown.
    for unrated in totals.unrated.into_iter().filter(|it| it.is_certain) {
        list(unrated.change.difference);
    }

    let is_listed =
        |it: &Difference| listed.get(&(it.id.clone(), it.former_id.clone())) == Some(it);
    let missing: Vec<_> = expected.iter().filter(|it| !is_listed(it)).collect();
    assert!(missing.len() as u64 <= totals.hidden_by_damage, "{what}: --exact lacks {missing:?}");
}

/// Compares `--only image` with two trees, and returns how many nodes differ.
pub(crate) fn assert_diff_matches_trees(
    states: (&State, &State),
    trees: (&TreeNodes, &TreeNodes),
    what: &str,
) -> usize {
    let nodes = differing(trees.0, trees.1);
    let all = differences(states.0, states.1, &only(&["image"]));
    assert_exact_comparison_lists(states, &all, what);
    let mut named = BTreeMap::new();
    let mut topics = BTreeMap::new();
    for difference in &all {
        let ids = [Some(&difference.id), difference.former_id.as_ref()].into_iter().flatten();
        let mut paths: Vec<_> = ids.map(|id| id.path(None)).chain([difference.path()]).collect();
        paths.dedup();
        for path in paths.iter().filter_map(|path| as_kafka(path)) {
            if difference.kind() == Kind::Topic {
                topics.insert(path.clone(), difference.action);
            }
            named.insert(path, difference.kind());
        }
    }
    for (node, directory) in &nodes {
        let mut parents = node.rmatch_indices('/').map(|(offset, _)| &node[..offset]);
        let found = named.contains_key(node)
            || parents.any(|parent| {
                topics.get(parent).is_some_and(|action| covers(*action, parent, node))
            })
            || (*directory && has_descendant(&named, node));
        assert!(found, "{what}: {node} differs, and no difference names it");
    }
    for (path, kind) in &named {
        let found = nodes.contains_key(path) || has_descendant(&nodes, path);
        assert!(found, "{what}: {kind:?} {path} is the same in both trees");
    }
    nodes.len()
}
