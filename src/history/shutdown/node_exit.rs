//! What the files beside a log show about the process that wrote it.

use crate::log::Log;

/// Whether the node had closed its files when they were copied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NodeExit {
    /// The node was stopped, and closed the metadata log.
    CleanlyStopped,
    /// The node was still running, or was killed.
    RunningOrKilled,
    /// The copy lacks the files that would show it, or an earlier state was requested.
    Unknown,
}

/// Written by a broker after it has closed all its partitions, and deleted when it loads them
/// again.
const CLEAN_SHUTDOWN_FILE: &str = ".kafka_cleanshutdown";

impl NodeExit {
    /// Looks at the index of the newest segment, the producer snapshot, `.lock` and
    /// `.kafka_cleanshutdown`. Copies often lack index and dot files, so a missing file proves
    /// nothing.
    // Kafka: LogSegment.close trims the preallocated index. UnifiedLog.close writes a producer
    // snapshot at the end of the log, and so does rolling a segment.
    pub(crate) fn detect(log: &Log) -> Self {
        let (Some(dir), Some(end), Some(segment)) =
            (log.dir(), log.segments_end(), log.segments().last())
        else {
            return Self::Unknown;
        };
        if log.has_records_past_cutoff() {
            return Self::Unknown;
        }
        let last_entry = log.storage().tail(&segment.path.with_extension("index"), 8).ok();
        let has_file_at_end =
            |extension| log.storage().is_file(&dir.join(format!("{:020}.{extension}", end.0)));
        let was_closed = has_file_at_end("snapshot") && !has_file_at_end("log");
        // The last node of a quorum can finish its shutdown without trimming the index.
        if last_entry.is_some_and(|entry| entry == [0; 8])
            && !(was_closed && has_stayed_closed(log))
        {
            Self::RunningOrKilled
        } else if was_closed {
            Self::CleanlyStopped
        } else if log_dir_has_file(log, ".lock")
            && (!has_clean_shutdown_file(log) || was_closed_before_its_end(log))
        {
            Self::RunningOrKilled
        } else {
            Self::Unknown
        }
    }
}

/// Whether a log has a producer snapshot that no roll of a segment accounts for. If there is none
/// at its end, the log was closed there, and has grown since.
fn was_closed_before_its_end(log: &Log) -> bool {
    let files = log.dir().and_then(|dir| log.storage().list(dir).ok()).unwrap_or_default();
    files.iter().any(|file| {
        file.extension().is_some_and(|extension| extension == "snapshot")
            && !log.storage().is_file(&file.with_extension("log"))
    })
}

/// Whether a log that was closed at its present end has not been opened again. A disk without
/// partitions never gets a clean shutdown file, so there only `.lock` shows a later start.
fn has_stayed_closed(log: &Log) -> bool {
    if has_broker_files(log) {
        return has_clean_shutdown_file(log);
    }
    log_dir_has_file(log, "meta.properties") && !log_dir_has_file(log, ".lock")
}

/// Whether this node was started again after its broker's clean shutdown, and has not opened its
/// partitions since. That marker stays for good on a node that is only a controller now.
pub(crate) fn has_outlived_its_broker(log: &Log) -> bool {
    has_clean_shutdown_file(log)
        && log_dir_has_file(log, ".lock")
        && NodeExit::detect(log) == NodeExit::RunningOrKilled
}

/// Whether the broker of this node finished its last shutdown.
pub(crate) fn has_clean_shutdown_file(log: &Log) -> bool {
    !log.has_records_past_cutoff() && log_dir_has_file(log, CLEAN_SHUTDOWN_FILE)
}

/// Whether the log directory has files that only a broker writes.
pub(crate) fn has_broker_files(log: &Log) -> bool {
    [CLEAN_SHUTDOWN_FILE, "recovery-point-offset-checkpoint"]
        .iter()
        .any(|name| log_dir_has_file(log, name))
}

fn log_dir_has_file(log: &Log, name: &str) -> bool {
    let log_dir = log.dir().and_then(|dir| log.storage().parent(dir));
    log_dir.is_some_and(|dir| log.storage().is_file(&dir.join(name)))
}
