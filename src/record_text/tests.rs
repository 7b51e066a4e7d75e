//! Checks that each leaf's path selects its object, both in the history and among the records.

use super::look;
use crate::history::{Bounds, Event, History};
use crate::log::{Log, Options};
use crate::model::{About, Id, Kind, Object, Query, TopicNames};
use crate::record::Text;
use crate::tree::{Node, Secrets, Tree};
use std::collections::{BTreeSet, HashMap, HashSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Directories with segments or snapshots.
fn directories() -> BTreeSet<PathBuf> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut open = vec![root.join("sample-snapshots"), root.join("tests/cases")];
    let mut found = BTreeSet::new();
    while let Some(directory) = open.pop() {
        for entry in std::fs::read_dir(&directory).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() {
                open.push(path);
            } else if path.extension().is_some_and(|end| end == "log" || end == "checkpoint") {
                found.insert(directory.clone());
            }
        }
    }
    found
}

/// Collects the subject of every history event into `met`.
fn told(log: &Arc<Log>, query: Query, met: &mut HashMap<Id, About<'static>>) {
    let history = History::new(log, query, Bounds::default(), |event: &Event<'_>| {
        let About { kind, id, topic, .. } = &event.about;
        if let Some(id) = id {
            let topic = topic.map(|topic| Text::new(topic.to_str().into_owned().leak().as_bytes()));
            met.insert(id.clone(), About { kind: *kind, id: Some(id.clone()), topic, ..About::default() });
        }
    });
    history.read(log, &()).unwrap();
}

/// The leaves below a directory that represent an object: its id, the directory of the leaf, and its path.
fn leaves(tree: &Tree<'_>, directory: &Node, all: &mut Vec<(Id, String, String)>) {
    let parent = tree.path(directory);
    for child in tree.children(directory).iter() {
        match child.node.object() {
            _ if child.node.is_directory() => leaves(tree, &child.node, all),
            Some(id) => all.push((id, parent.clone(), tree.path(&child.node))),
            None => {}
        }
    }
}

#[test]
fn paths_lead_back_to_their_objects() {
    let mut kinds = HashSet::new();
    for directory in directories() {
        let Ok(log) = Log::open(&directory, &Options::default()) else {
            continue;
        };
        let log = Arc::new(log);
        let mut met = HashMap::new();
        told(&log, Query::Anything, &mut met);
        told(&log, Query::Kind(Kind::StaticConfig), &mut met);
        let state = crate::image::State::read(log.clone());
        let names = TopicNames::of(state.image());
        let mut all = Vec::new();
        leaves(&Tree::new(&state, Secrets::Masked), &Node::Root, &mut all);
        let mut below: HashMap<_, Vec<_>> = HashMap::new();
        for (id, parent, path) in all.into_iter().filter(|(id, ..)| id.kind().is_compared()) {
            let Some(at) = Object::of(&state, id.clone()).and_then(|object| object.set_by()) else {
                continue;
            };
            let kind = id.kind();
            // No record is about a static voter: it is only named in elections.
            if kind == Kind::Voter && state.image().quorum().voter_history().is_empty() {
                continue;
            }
            kinds.insert(kind);
            let query: Query = path.parse().unwrap();
            // The directory selects among all objects, and the leaf among those.
            let siblings = below.entry((kind, parent)).or_insert_with_key(|(_, parent)| {
                let parent = Query::path(parent);
                met.iter().filter(|(id, about)| id.kind() == kind && parent.fits(about)).collect()
            });
            let found: Vec<&Id> = siblings.iter().filter(|(_, about)| query.fits(about)).map(|(id, _)| *id).collect();
            // Several topics may have had the same name.
            let is_it = found == [&id] || (path.contains("/byName/") && found.contains(&&id));
            assert!(is_it, "{directory:?} {path}: {found:?}");
            let is_found = look(&log, at, &names, |step| {
                // A ClearElrRecord changes partitions but names at most their topic.
                step.is_about(&query) || (kind == Kind::Partition && step.about().id.is_none())
            });
            assert_eq!(is_found, Some(true), "{directory:?} {path}");
        }
    }
    let all: HashSet<Kind> = Kind::ALL.iter().copied().filter(|kind| kind.is_compared()).collect();
    assert_eq!(all.difference(&kinds).collect::<Vec<_>>(), [&Kind::Provenance]);
}
