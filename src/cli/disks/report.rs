//! The JSON of `disks`: docs/schema/disks.json describes it. Text is written from it too.

use crate::ids::Uuid;
use crate::log_dirs::{AtStart, Class, Dir, Disks, Found, Judgement, Known, Missing, Node, Refill, TopicId};
use crate::model::directory_name;
use crate::overview::Subject;
use crate::problem::{Count, Problem};
use serde::Serialize;
use std::collections::BTreeMap;

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(super) struct Report {
    /// The metadata that the log directories are compared with; null when there is none.
    pub(super) copy: Option<Subject>,
    pub(super) log_dirs: Vec<DirReport>,
    pub(super) nodes: Vec<NodeReport>,
    counts: Vec<Count>,
    problems: Vec<Problem>,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(super) struct DirReport {
    pub(super) path: String,
    pub(super) node: Option<i32>,
    /// `cluster.id`, `node.id`, `directory.id` and `version` of its meta.properties.
    pub(super) cluster_id: Option<String>,
    pub(super) node_id: Option<i32>,
    pub(super) directory_id: Option<Uuid>,
    pub(super) properties_version: Option<i32>,
    pub(super) standing: &'static str,
    pub(super) metadata_log: bool,
    /// Those of partitions.
    directories: Vec<DirectoryReport>,
    /// Names of the others.
    unexpected: Vec<String>,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
struct DirectoryReport {
    name: String,
    topic: String,
    partition: i32,
    topic_id: Option<Uuid>,
    class: &'static str,
    at_start: &'static str,
    /// The topic id that the name has in the metadata, when it is another one.
    wanted_topic_id: Option<Uuid>,
    /// The directory that the metadata has the replica in, when it is another one.
    wanted_directory: Option<Uuid>,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(super) struct NodeReport {
    pub(super) id: Option<i32>,
    pub(super) roles: Vec<&'static str>,
    /// Places in `logDirs`.
    log_dirs: Vec<usize>,
    pub(super) starts: bool,
    missing: Vec<MissingReport>,
    #[serde(skip)]
    pub(super) classes: Vec<(Class, u64)>,
    /// Names of -future, -stray and -delete directories.
    #[serde(skip)]
    pub(super) apart: Vec<(Class, Vec<String>)>,
    #[serde(skip)]
    pub(super) at_start: Vec<(AtStart, u64)>,
    /// Replicas without a directory: the total, and those that a -future copy replaces.
    #[serde(skip)]
    pub(super) without: (u64, u64),
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
struct MissingReport {
    topic: String,
    topic_id: Uuid,
    partition: i32,
    directory: Uuid,
    /// `UNASSIGNED`, `MIGRATING` or `LOST`, for a reserved id.
    directory_name: Option<&'static str>,
    only_in_sync: bool,
    refill: &'static str,
    holders: Vec<i32>,
    copy: bool,
}

impl Report {
    pub(super) fn of(disks: &Disks, known: Option<&Known>) -> Self {
        let problems = &disks.problems;
        Self {
            copy: known.map(|known| Subject::of(&known.state, known.state.image().log().path())),
            log_dirs: disks.dirs.iter().map(DirReport::of).collect(),
            nodes: disks.nodes.iter().map(|node| NodeReport::of(node, &disks.dirs)).collect(),
            counts: problems.all_counts(),
            problems: problems.kept().to_vec(),
        }
    }

    /// Whether the log directories were only formatted.
    pub(super) fn is_empty(&self) -> bool {
        self.copy.is_none() && self.log_dirs.iter().all(|dir| dir.directories.is_empty())
    }
}

impl DirReport {
    fn of(dir: &Dir) -> Self {
        let log_dir = &dir.log_dir;
        let properties = log_dir.properties();
        Self {
            path: log_dir.path.display().to_string(),
            node: dir.node,
            cluster_id: properties.and_then(|p| p.cluster_id.clone()),
            node_id: log_dir.node(),
            directory_id: log_dir.id(),
            properties_version: properties.map(|p| p.version),
            standing: dir.standing.name(),
            metadata_log: log_dir.metadata.is_some(),
            directories: dir.folders().map(DirectoryReport::of).collect(),
            unexpected: log_dir.unexpected.iter().map(|n| n.to_string()).collect(),
        }
    }
}

impl DirectoryReport {
    fn of((found, judged): (&Found, Judgement)) -> Self {
        let is_directory = judged.class == Class::WrongDirectory;
        Self {
            name: found.name.to_string(),
            topic: found.topic().to_owned(),
            partition: found.partition,
            topic_id: match found.topic_id {
                TopicId::Of(id) => Some(id),
                _ => None,
            },
            class: judged.class.name(),
            at_start: judged.at_start.name(),
            wanted_topic_id: judged.wanted.filter(|_| !is_directory),
            wanted_directory: judged.wanted.filter(|_| is_directory),
        }
    }
}

impl NodeReport {
    fn of(node: &Node, dirs: &[Dir]) -> Self {
        let roles = [(node.roles.broker, "broker"), (node.roles.controller, "controller"), (node.roles.voter, "voter")];
        let own = node.dirs.iter().filter_map(|at| dirs.get(*at));
        let (mut judged, mut apart) = (Vec::<Judgement>::new(), BTreeMap::new());
        for (found, is) in own.flat_map(|dir| dir.folders()) {
            judged.push(is);
            if matches!(is.class, Class::Future | Class::Stray | Class::Delete) {
                let names: &mut Vec<String> = apart.entry(is.class).or_default();
                names.push(found.name.to_string());
            }
        }
        let copies = node.missing.iter().filter(|m| m.copy).count() as u64;
        Self {
            id: node.id,
            roles: roles.into_iter().filter_map(|(is, name)| is.then_some(name)).collect(),
            log_dirs: node.dirs.clone(),
            starts: node.starts,
            missing: node.missing.iter().map(MissingReport::of).collect(),
            classes: tally(judged.iter().map(|j| j.class)),
            apart: apart.into_iter().collect(),
            at_start: tally(judged.iter().map(|j| j.at_start)),
            without: (node.missing.len() as u64, copies),
        }
    }
}

impl MissingReport {
    fn of(missing: &Missing) -> Self {
        Self {
            topic: missing.topic.to_string(),
            topic_id: missing.topic_id,
            partition: missing.partition,
            directory: missing.directory,
            directory_name: directory_name(missing.directory),
            only_in_sync: missing.refill == Refill::Lost,
            refill: missing.refill.name(),
            holders: missing.refill.holders().to_vec(),
            copy: missing.copy,
        }
    }
}

/// Counts each distinct value, in sorted order.
fn tally<T: Ord>(all: impl Iterator<Item = T>) -> Vec<(T, u64)> {
    let mut counts = BTreeMap::new();
    for one in all {
        let count: &mut u64 = counts.entry(one).or_default();
        *count = count.saturating_add(1);
    }
    counts.into_iter().collect()
}

#[cfg(test)]
#[test]
fn the_schema_is_that_of_the_types() {
    crate::cli::schemas::held::<Report>("disks");
}
