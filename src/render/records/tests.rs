//! Checks that each leaf's path selects its object, both in the history and among the records.

use super::formats::filter::RecordFilter;
use super::with_record;
use crate::history::{HistoryBounds, ObjectEvent, ObjectHistory};
use crate::log::{Log, LogOptions};
use crate::model::{Id, Kind, KnownSubjects, Object, RecordSubject, Selector};
use crate::query::tree::{Node, Secrets, Tree};
use crate::record::Text;
use crate::sweep;
use std::collections::{BTreeSet, HashMap, HashSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Directories with segments or snapshots.
fn directories() -> BTreeSet<PathBuf> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut open = vec![root.join("sample-snapshots"), root.join("tests/data/cases")];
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
    // It has two loose snapshots of the demo, but is not a log directory.
    found.remove(&root.join("sample-snapshots"));
    found
}

/// Collects the subject of every history event into `subjects`.
fn collect_subjects(
    log: &Arc<Log>,
    selector: Selector,
    subjects: &mut HashMap<Id, RecordSubject<'static>>,
) {
    let history =
        ObjectHistory::new(log, selector, HistoryBounds::default(), |event: &ObjectEvent<'_>| {
            let RecordSubject { kind, id, topic, .. } = &event.subject;
            if let Some(id) = id {
                let topic =
                    topic.map(|topic| Text::new(topic.to_str().into_owned().leak().as_bytes()));
                let subject = RecordSubject {
                    kind: *kind,
                    id: Some(id.clone()),
                    topic,
                    ..RecordSubject::default()
                };
                subjects.insert(id.clone(), subject);
            }
        });
    history.read(log, &()).unwrap();
}

/// The leaves below a directory that represent an object: its id, the directory of the leaf, and
/// its path.
fn leaves(tree: &Tree<'_>, directory: &Node, all: &mut Vec<(Id, String, String)>) {
    let parent = tree.path(directory);
    for child in tree.children(directory).iter() {
        match child.node.object_id() {
            _ if child.node.is_directory() => leaves(tree, &child.node, all),
            Some(id) => all.push((id, parent.clone(), tree.path(&child.node))),
            None => {}
        }
    }
}

#[test]
fn leaf_paths_select_their_objects() {
    assert!(!check_leaf_paths(sweep::sample(20, directories())).is_empty());
}

#[test]
#[ignore = "slow"]
fn leaf_paths_of_every_kind_select_their_objects() {
    let kinds = check_leaf_paths(directories());

    let all: HashSet<Kind> = Kind::ALL.into_iter().filter(|kind| kind.appears_in_diffs()).collect();
    assert_eq!(all.difference(&kinds).collect::<Vec<_>>(), [&Kind::Provenance]);
}

/// Checks every leaf in these directories, and returns the kinds of objects that it met.
fn check_leaf_paths(directories: impl IntoIterator<Item = PathBuf>) -> HashSet<Kind> {
    let mut kinds = HashSet::new();
    for directory in directories {
        let Ok(log) = Log::open(&directory, &LogOptions::default()) else {
            continue;
        };
        let log = Arc::new(log);
        let mut subjects = HashMap::new();
        collect_subjects(&log, Selector::All, &mut subjects);
        collect_subjects(&log, Selector::Kind(Kind::StaticConfig), &mut subjects);
        let state = crate::image::State::read(log.clone());
        let names = KnownSubjects::from_image(state.image());
        let mut all = Vec::new();
        leaves(&Tree::new(&state, Secrets::Masked), &Node::Root, &mut all);
        let mut below: HashMap<_, Vec<_>> = HashMap::new();
        for (id, parent, path) in all.into_iter().filter(|(id, ..)| id.kind().appears_in_diffs()) {
            let Some(record) =
                Object::find(&state, id.clone()).and_then(|object| object.origin_record())
            else {
                continue;
            };
            let kind = id.kind();
            // No record is about a static voter: it is only named in elections.
            if kind == Kind::Voter && state.image().quorum().voter_history().is_empty() {
                continue;
            }
            kinds.insert(kind);
            let selector: Selector = path.parse().unwrap();
            // The directory selects among all objects, and the leaf among those.
            let siblings = below.entry((kind, parent)).or_insert_with_key(|(_, parent)| {
                let parent = Selector::from_path(parent);
                subjects
                    .iter()
                    .filter(|(id, subject)| id.kind() == kind && parent.matches(subject))
                    .collect()
            });
            let found: Vec<&Id> = siblings
                .iter()
                .filter(|(_, subject)| selector.matches(subject))
                .map(|(id, _)| *id)
                .collect();
            // Several topics may have had the same name.
            let is_match = found == [&id] || (path.contains("/byName/") && found.contains(&&id));
            assert!(is_match, "{directory:?} {path}: {found:?}");
            let filter = RecordFilter { object: Some(selector), ..RecordFilter::default() };
            let is_found = with_record(&log, record, &names, |step| {
                // A ClearElrRecord changes partitions but names at most their topic.
                filter.matches(step) || (kind == Kind::Partition && step.subject().id.is_none())
            });
            assert_eq!(is_found, Some(true), "{directory:?} {path}");
        }
    }
    kinds
}
