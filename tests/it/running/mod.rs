//! Nodes that run while they are read. A [`FakeKafka`] holds their locks, and changes their files
//! where the program would wait.

mod advice;
mod copies;
mod dead_nodes;
mod max_age;
mod passing_changes;
mod stops;

use crate::assessed::{assess_only, assess_path};
use crate::recover::Drill;
use crate::support::walk;
use kraftlens::internal::diagnosis::DiagnoseOptions;
use kraftlens::internal::evidence::collect;
use kraftlens::internal::export::bundle::{BundleContents, BundleOptions, write_bundle};
use kraftlens::internal::log::LiveProbe;
use kraftlens::internal::plan::{Assessment, assess_until_confirmed};
use kraftlens::{LogOptions, Timestamp};
use std::convert::Infallible;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, LazyLock, Mutex};
use std::{fmt, fs};

const ALL_NODES: [i32; 6] = [1, 2, 3, 4, 5, 6];
const HOUR_MS: i64 = 3_600_000;

/// The time of the last record of the healthy drill.
static LOG_END: LazyLock<Timestamp> = LazyLock::new(|| {
    let drill = Drill::healthy();
    assess_path(drill.root()).cluster.best_node().last_record_time().unwrap()
});

/// The healthy drill, with the files of nodes that were not shut down.
fn open_cluster() -> Drill {
    let drill = Drill::healthy();
    // These files name other hosts than the log.
    for id in 1..=3 {
        drill.remove(&format!("controller-{id}/server.properties"));
    }
    for file in walk(drill.root()) {
        if file.ends_with(".kafka_cleanshutdown") {
            fs::remove_file(&file).unwrap();
        } else if file.ends_with("meta.properties") {
            fs::write(file.with_file_name(".lock"), "").unwrap();
        }
    }
    drill
}

pub(crate) struct FakeKafka {
    running: Vec<i32>,
    now: Timestamp,
    pause_count: AtomicUsize,
    next_change: Mutex<Option<Box<dyn FnOnce() + Send>>>,
}

impl FakeKafka {
    /// Runs these nodes of the healthy drill, so many milliseconds after its last record.
    fn new(running: &[i32], idle_ms: i64) -> Arc<Self> {
        Self::at(running, Timestamp(LOG_END.0 + idle_ms))
    }

    pub(crate) fn at(running: &[i32], now: Timestamp) -> Arc<Self> {
        Arc::new(Self {
            running: running.to_vec(),
            now,
            pause_count: AtomicUsize::new(0),
            next_change: Mutex::new(None),
        })
    }

    fn in_next_pause(&self, change: impl FnOnce() + Send + 'static) {
        *self.next_change.lock().unwrap() = Some(Box::new(change));
    }

    fn pause_count(&self) -> usize {
        self.pause_count.load(Ordering::Relaxed)
    }

    fn options(self: &Arc<Self>) -> LogOptions {
        let mut options = LogOptions::default();
        options.internal.live_probe = Some(self.clone());
        options
    }

    pub(crate) fn assess(self: &Arc<Self>, path: &Path) -> Assessment {
        let options = self.options();
        let read_and_assess = || {
            let evidence = collect(&[path.to_owned()], &[], &options);
            Ok::<_, Infallible>(assess_only(evidence, &DiagnoseOptions::default()))
        };
        assess_until_confirmed(&options, read_and_assess, std::slice::from_ref).unwrap()
    }

    /// Packs `path` into a file in `dir`.
    fn bundle(self: &Arc<Self>, path: &Path, dir: &Path) -> PathBuf {
        let options = BundleOptions {
            reveal: true,
            top_dir_name: "bundle".to_owned(),
            created_at: self.now,
            log_options: self.options(),
        };
        let contents = BundleContents::find(&[path.to_owned()], &[], &options.log_options).unwrap();
        let out = dir.join("bundle.tar.gz");
        write_bundle(&contents, &options, &mut fs::File::create(&out).unwrap(), &()).unwrap();
        out
    }

    fn assess_bundle(self: &Arc<Self>, path: &Path) -> Assessment {
        let temp = tempfile::tempdir().unwrap();
        assess_path(&self.bundle(path, temp.path()))
    }
}

impl LiveProbe for FakeKafka {
    fn is_locked(&self, lock_file: &Path) -> bool {
        let path = lock_file.to_str().unwrap();
        self.running.iter().any(|id| path.ends_with(&format!("-{id}/data/.lock")))
    }

    fn now(&self) -> Timestamp {
        self.now
    }

    fn pause(&self) {
        self.pause_count.fetch_add(1, Ordering::Relaxed);
        if let Some(change) = self.next_change.lock().unwrap().take() {
            change();
        }
    }
}

impl fmt::Debug for FakeKafka {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "FakeKafka({:?})", self.running)
    }
}

#[test]
fn archive_in_the_directory_of_a_running_node_is_only_named() {
    let drill = open_cluster();
    let node = drill.path("broker-4");
    fs::write(node.join("data/backup.tgz"), "not an archive at all").unwrap();
    let read = |running: &[i32]| {
        let options = FakeKafka::new(running, 0).options();
        collect(std::slice::from_ref(&node), &[], &options)
    };
    assert_eq!(read(&[]).read_errors.len(), 1);
    assert!(read(&[4]).read_errors.is_empty());

    let not_checked = FakeKafka::new(&[4], 0).assess(&node).diagnosis.not_checked;
    assert!(not_checked.iter().any(|entry| entry.phrase().contains("backup.tgz")));

    // Only its members would show that this one is not Kafka's.
    let zip = crate::zip::zip([("notes".to_owned(), b"text".to_vec())], false);
    fs::write(node.join("data/notes"), zip).unwrap();
    fs::write(node.join("data/todo"), "text").unwrap();
    assert_eq!(read(&[]).read_errors.len(), 1);

    let not_checked = FakeKafka::new(&[4], 0).assess(&node).diagnosis.not_checked;
    assert!(not_checked.iter().any(|entry| entry.phrase().contains("data/notes")));
    assert!(!not_checked.iter().any(|entry| entry.phrase().contains("data/todo")));
}
