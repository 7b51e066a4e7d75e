//! `recover` and `apply`, on the broken real clusters of `tests/data/drills`.

mod apply;
mod certainty;
mod cluster_identity;
mod consequences;
mod damaged_files;
mod drills;
mod flushed_segments;
mod interference;
mod joined_logs;
mod links;
mod losses;
mod owners;
mod refusals;
mod review;
mod several_disks;
mod shared_logs;
pub(crate) mod silent_losses;
mod voters;

use crate::support::{project, subdirs, walk};
use kraftlens::internal::evidence::{Evidence, collect};
use kraftlens::internal::image::State;
use kraftlens::internal::log::{LogOptions, writer};
use kraftlens::internal::record::RecordBuilder;
use kraftlens::internal::recover::apply::NodeRepair;
use kraftlens::internal::recover::{
    NoteCode, Reason, RecoverOptions, Recovery, RecoveryPlan, Refusal, recover,
};
use kraftlens::{Code, Log, Offset, Severity};
use std::collections::BTreeMap;
use std::fs;
use std::io::Read as _;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

const METADATA: &str = "__cluster_metadata-0";

/// Appends a batch to the metadata of a node.
pub(crate) fn append_batch(node: &Path, records: &[RecordBuilder]) {
    append_batch_after(node, 0, records);
}

/// The same, this long after the last batch.
pub(crate) fn append_batch_after(node: &Path, delay_ms: i64, records: &[RecordBuilder]) {
    let log = Log::open(&node.join("data").join(METADATA), &LogOptions::default()).unwrap();
    let last = log.batches().next_back().unwrap();
    let end = log.end_offset().unwrap();
    let header = &last.header;
    let mut time = header.base_timestamp;
    time.0 += delay_ms;
    let batch = crate::support::builder::batch_bytes(end, header.epoch, time, records);
    let path = &log.segments().last().unwrap().path;
    fs::write(path, [fs::read(path).unwrap(), batch].concat()).unwrap();
}

/// A copy of one broken cluster.
pub(crate) struct Drill(tempfile::TempDir);

impl Drill {
    pub(crate) fn new(name: &str) -> Self {
        /// The archive's entries: files with their bytes, directories with `None`.
        static ENTRIES: LazyLock<Vec<(PathBuf, Option<Vec<u8>>)>> = LazyLock::new(|| {
            let file =
                fs::File::open(project().join("tests/data/drills/clusters.tar.zst")).unwrap();
            let mut archive = tar::Archive::new(zstd::Decoder::new(file).unwrap());
            let entries = archive.entries().unwrap().map(Result::unwrap).map(|mut entry| {
                let mut bytes = Vec::new();
                entry.read_to_end(&mut bytes).unwrap();
                (
                    entry.path().unwrap().into_owned(),
                    entry.header().entry_type().is_file().then_some(bytes),
                )
            });
            entries.collect()
        });
        let temp = tempfile::tempdir().unwrap();
        let prefix = format!("{name}/");
        for (path, bytes) in &*ENTRIES {
            if let Some(path) =
                path.to_str().unwrap().strip_prefix(&prefix).map(|path| temp.path().join(path))
            {
                bytes
                    .as_ref()
                    .map_or_else(|| fs::create_dir_all(&path), |bytes| fs::write(&path, bytes))
                    .unwrap();
            }
        }
        assert!(!subdirs(temp.path()).is_empty(), "there is no drill {name}");
        Self(temp)
    }

    /// A stopped cluster without any damage: controllers 1 to 3, brokers 4 to 6.
    pub(crate) fn healthy() -> Self {
        Self::new("hosts-renamed")
    }

    /// The same nodes after a crash, with a server.properties that matches their addresses.
    pub(crate) fn startable() -> Self {
        Self::new("topic-deleted")
    }

    /// A stopped cluster without any damage: controller 1, and `orders-0` on brokers 4 to 6.
    pub(crate) fn long_segment() -> Self {
        let temp = tempfile::tempdir().unwrap();
        let archive = project().join("tests/data/drills/long-segment.tar.zst");
        for node in subdirs(&crate::support::unpack(&archive, "long-segment", temp.path())) {
            fs::rename(&node, temp.path().join(node.file_name().unwrap())).unwrap();
        }
        fs::remove_dir(temp.path().join("long-segment")).unwrap();
        Self(temp)
    }

    /// A file of the first segment of `orders-0`.
    pub(crate) fn orders_file(&self, broker: i32, extension: &str) -> PathBuf {
        self.path(&format!("broker-{broker}/data/orders-0/{:020}.{extension}", 0))
    }

    pub(crate) fn last_batch(segment: &[u8]) -> std::ops::Range<usize> {
        damaged_files::batches(segment).pop().unwrap()
    }

    /// Changes the last batch of `orders-0`, and gives it a valid CRC.
    pub(crate) fn rewrite_last_batch(&self, broker: i32, change: impl FnOnce(&mut [u8])) {
        let path = self.orders_file(broker, "log");
        let mut bytes = fs::read(&path).unwrap();
        let last = Self::last_batch(&bytes);
        change(&mut bytes[last.clone()]);
        writer::update_crc(&mut bytes[last]);
        fs::write(path, bytes).unwrap();
    }

    pub(crate) fn alter_last_message(&self, broker: i32) {
        self.rewrite_last_batch(broker, |batch| batch[batch.len() - 2] ^= 1);
    }

    pub(crate) fn root(&self) -> &Path {
        self.0.path()
    }

    pub(crate) fn path(&self, relative: &str) -> PathBuf {
        self.root().join(relative)
    }

    pub(crate) fn remove(&self, relative: &str) {
        let path = self.path(relative);
        if path.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) }.unwrap();
    }

    pub(crate) fn edit(&self, relative: &str, change: impl FnOnce(String) -> String) {
        let path = self.path(relative);
        fs::write(&path, change(fs::read_to_string(&path).unwrap())).unwrap();
    }

    /// Appends a batch to the metadata of the nodes whose names begin with `prefix`.
    pub(crate) fn append(&self, prefix: &str, records: &[RecordBuilder]) {
        for node in subdirs(self.root())
            .iter()
            .filter(|node| node.file_name().unwrap().to_str().unwrap().starts_with(prefix))
        {
            append_batch(node, records);
        }
    }

    /// Appends a message to a partition directory, in a new leader epoch.
    fn append_message(&self, dir: &str, offset: i64, epoch: i32) {
        let path = self.path(dir).join(writer::segment_name(Offset(0)));
        let mut bytes = fs::read(&path).unwrap();
        let batch = writer::BatchWriter::new(
            Offset(offset),
            kraftlens::Epoch(epoch),
            kraftlens::Timestamp(0),
        );
        batch.record(None, Some(b"late")).write(&mut bytes);
        fs::write(path, bytes).unwrap();
    }

    /// A directory with an exact bundle of each node.
    fn bundles(&self) -> tempfile::TempDir {
        use crate::cli::{arg, kraftlens};
        let dir = tempfile::tempdir().unwrap();
        for node in subdirs(self.root()) {
            let bundle = dir.path().join(node.file_name().unwrap()).with_extension("tar.gz");
            let ran = kraftlens(["bundle", "--reveal", arg(&node), "--out", arg(&bundle)]);
            assert_eq!(ran.status, 0, "{}", ran.err);
        }
        dir
    }

    fn evidence(&self) -> Evidence {
        collect(&[self.root().into()], &[], &LogOptions::default())
    }

    /// The problems that a diagnosis reports about replica segments, each with its directory.
    pub(crate) fn damaged_replicas(&self) -> Vec<(Code, Severity, String)> {
        use kraftlens::internal::predict::ReplicaFault;
        let answer = crate::assessed::assess_path(self.root());
        let mut damaged = Vec::new();
        for (_, replica) in answer.diagnosis.outcome.incomplete_replicas() {
            let code = match replica.fault {
                ReplicaFault::MissingSegments => Code::MissingSegments,
                ReplicaFault::Corrupt => Code::CorruptReplica,
                _ => continue,
            };
            let severity = crate::assessed::find(&answer, code.as_str()).unwrap().severity;
            let path = replica.path.as_ref().unwrap().strip_prefix(self.root()).unwrap();
            damaged.push((code, severity, path.display().to_string()));
        }
        damaged
    }

    fn try_recover(&self, options: &RecoverOptions) -> Result<Recovery, Refusal> {
        recover(&self.evidence(), &Evidence::default(), options)
    }

    #[track_caller]
    pub(crate) fn recover(&self, options: &RecoverOptions) -> Recovery {
        self.try_recover(options).unwrap()
    }

    #[track_caller]
    pub(crate) fn refusal(&self, options: &RecoverOptions) -> Reason {
        self.try_recover(options).map(|recovery| recovery.notes).unwrap_err().reason
    }

    /// Each node's id and log directories.
    fn nodes(&self) -> Vec<(i32, Vec<PathBuf>)> {
        let id = |node: &Path| node.to_str().unwrap().rsplit('-').next().unwrap().parse().ok();
        subdirs(self.root()).iter().filter_map(|node| Some((id(node)?, subdirs(node)))).collect()
    }

    pub(crate) fn apply(&self, plan: &RecoveryPlan) {
        for (id, dirs) in self.nodes() {
            let repair = NodeRepair::lock_and_check(plan, id, &dirs, None).unwrap();
            repair.remaining_steps().unwrap().iter().for_each(|step| repair.execute(step).unwrap());
            repair.check_unchanged().unwrap();
            repair.check_startup().unwrap();
        }
    }
}

/// The owner, mode and bytes of everything below a directory.
fn contents(root: &Path) -> BTreeMap<PathBuf, (u32, u32, u32, Vec<u8>)> {
    let mut paths = walk(root);
    let mut dirs = subdirs(root);
    while let Some(dir) = dirs.pop() {
        dirs.extend(subdirs(&dir));
        paths.push(dir);
    }
    let entry = |path: PathBuf| {
        let file = path.metadata().unwrap();
        let bytes = fs::read(&path).unwrap_or_default();
        (path.strip_prefix(root).unwrap().to_owned(), (file.uid(), file.gid(), file.mode(), bytes))
    };
    paths.into_iter().map(entry).collect()
}

fn subjects(recovery: &Recovery, code: NoteCode) -> Vec<&str> {
    let items = recovery.notes.iter().filter(|note| note.code == code).flat_map(|note| &note.items);
    items.map(|item| &*item.subject).collect()
}

fn repaired(recovery: &Recovery) -> State {
    State::read(recovery.plan.open_snapshot().unwrap().into())
}

/// The replicas and the ISR of a partition. The first of the ISR is its leader.
fn assignment(state: &State, topic: &str, number: i32) -> (Vec<i32>, Vec<i32>) {
    let partition = state.image().topics().by_name(topic).unwrap().partition(number).unwrap();
    let view = state.image().partition_view(partition);
    assert_eq!(view.isr.iter().next(), Some(partition.leader().0));
    (view.replicas.iter().collect(), view.isr.iter().collect())
}

fn none() -> RecoverOptions {
    RecoverOptions::default()
}

fn with_release(release: &str) -> RecoverOptions {
    RecoverOptions { fallback_release: Some(release.into()), ..none() }
}

/// The options for `recreated-and-majority-lost` that bring the deleted `orders` back.
fn old_orders(drill: &Drill) -> RecoverOptions {
    let dirs = subdirs(&drill.path("broker-4/data"));
    let deleted = dirs.iter().find(|dir| dir.to_str().unwrap().contains("orders-0.")).unwrap();
    let text = fs::read_to_string(deleted.join("partition.metadata")).unwrap();
    let keep = vec![text.rsplit(' ').next().unwrap().trim().parse().unwrap()];
    RecoverOptions { topics_to_undelete: vec!["orders".into()], keep_topic_ids: keep, ..none() }
}
