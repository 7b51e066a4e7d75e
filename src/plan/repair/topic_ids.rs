//! Which topic each partition directory belongs to, also where its `partition.metadata` is damaged.

use super::disks::{Disk, Disks};
use super::{NoteCode, Notes, Reason, Refusal, derive_id};
use crate::base::ids::Uuid;
use crate::evidence::Cluster;
use crate::evidence::log_dirs::{LogDir, PartitionDir};
use crate::image::Image;
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::PathBuf;

/// One partition directory.
#[derive(Clone, Copy)]
pub(super) struct FoundDir<'a> {
    pub disk_index: usize,
    pub disk: &'a LogDir,
    pub dir: &'a PartitionDir,
}

/// The directories of each topic id, sorted by partition.
pub(super) type DirsByTopic<'a> = BTreeMap<Uuid, Vec<FoundDir<'a>>>;

impl FoundDir<'_> {
    pub(super) fn path(&self) -> PathBuf {
        self.disk.path.join(&*self.dir.name)
    }

    /// The number of offsets from the start of its log to the end.
    pub(super) fn offset_count(&self) -> u64 {
        let Some(summary) = self.dir.loaded_summary() else { return 0 };
        let end = summary.end_after_corrupt_batch.unwrap_or(summary.end_offset);
        end.0.abs_diff(summary.start_offset.0)
    }

    pub(super) fn has_messages(&self) -> bool {
        self.offset_count() > 0
    }
}

/// Also plans a new `partition.metadata` wherever the other files show its content.
pub(super) fn index_by_topic<'a>(
    disks: &mut Disks<'a>,
    clusters: &'a [Cluster],
    backups: &'a [Cluster],
    notes: &mut Notes,
) -> Result<DirsByTopic<'a>, Refusal> {
    let known = KnownIds::new(disks, clusters.iter().chain(backups));

    let mut by_topic = DirsByTopic::new();
    for (disk_index, disk) in disks.all.iter_mut().enumerate() {
        for dir in &disk.dir.partitions {
            let found = FoundDir { disk_index, disk: disk.dir, dir };
            let Some(id) = known.identify(&found, disk)? else {
                if found.has_messages() {
                    notes.add(NoteCode::UnknownDirectory, found.path().display(), "");
                }
                if found.has_messages() || dir.suffix.is_none() {
                    disk.edits.set_dir_aside(dir);
                }
                continue;
            };

            if written_id(dir) != Some(id) {
                notes.add(NoteCode::TopicId, found.path().display(), id);
                disk.edits.inside(dir).topic_id = Some(id);
            }
            by_topic.entry(id).or_default().push(found);
        }
    }

    for dirs in by_topic.values_mut() {
        dirs.sort_by_key(|found| found.dir.partition);
    }
    Ok(by_topic)
}

fn written_id(dir: &PartitionDir) -> Option<Uuid> {
    dir.valid_topic_id().filter(|id| *id != Uuid::ZERO)
}

/// The ids that each topic name has anywhere.
struct KnownIds<'a> {
    images: Vec<&'a Image>,
    /// Each id with the number of its directories.
    on_disks: HashMap<&'a str, BTreeMap<Uuid, usize>>,
}

impl<'a> KnownIds<'a> {
    fn new(disks: &Disks<'a>, clusters: impl Iterator<Item = &'a Cluster>) -> Self {
        let images = clusters.map(|cluster| cluster.best_node().state().image()).collect();
        let mut known = Self { images, on_disks: HashMap::new() };
        for dir in disks.all.iter().flat_map(|disk| &disk.dir.partitions) {
            if let Some(id) = written_id(dir) {
                *known.on_disks.entry(dir.topic()).or_default().entry(id).or_default() += 1;
            }
        }
        known
    }

    /// The topic id of a directory. `None` if it has none, and stays out of use.
    fn identify(&self, found: &FoundDir<'_>, disk: &Disk<'_>) -> Result<Option<Uuid>, Refusal> {
        let name = found.dir.topic();
        if let Some(id) = written_id(found.dir) {
            return Ok(Some(self.correct_one_character(name, id)));
        }
        // It may be left from any earlier topic with this name.
        if found.dir.suffix.is_some() {
            return Ok(None);
        }

        // A broker that was down may have missed that the topic was created again.
        let on_this_node = disk.node.state().image().topics().by_name(name).map(|topic| topic.id());
        let ids = self.ids_of(name).chain(on_this_node);
        let ids: BTreeSet<Uuid> = ids.map(|id| self.correct_one_character(name, id)).collect();
        match ids.len() {
            1 => Ok(ids.first().copied()),
            _ if !found.has_messages() => Ok(None),
            // Nothing refers to the old id, so any will do.
            0 => Ok(Some(derive_id(name))),
            _ => {
                let message = format!(
                    "{} has messages but no topic ID, and several topics were called {name}: {}",
                    found.path().display(),
                    ids.iter().join(", ")
                );
                let hint = "copy partition.metadata from another directory of the right topic, or \
                     move the directory away";
                Err(Reason::Inconsistent.refuse(message, hint))
            }
        }
    }

    /// Those in the metadata first, then those of the most directories.
    fn ids_of(&self, name: &str) -> impl Iterator<Item = Uuid> {
        let logged = self.images.iter().filter_map(move |image| image.topics().by_name(name));
        let on_disks = self.on_disks.get(name).into_iter().flatten();
        let on_disks = on_disks.sorted_by_key(|(_, count)| std::cmp::Reverse(**count));
        logged.map(|topic| topic.id()).chain(on_disks.map(|(id, _)| *id))
    }

    /// No checksum covers the file. Topic ids are random, so two that are almost equal are one.
    fn correct_one_character(&self, name: &str, id: Uuid) -> Uuid {
        if self.images.iter().any(|image| image.topics().by_id(id).is_some()) {
            return id;
        }
        let similar = self.ids_of(name).find(|&other| other == id || is_one_typo_apart(id, other));
        similar.unwrap_or(id)
    }
}

fn is_one_typo_apart(one: Uuid, other: Uuid) -> bool {
    let one = one.to_string();
    let other = other.to_string();
    one.bytes().zip(other.bytes()).filter(|(a, b)| a != b).count() == 1
}
