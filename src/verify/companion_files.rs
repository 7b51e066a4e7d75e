//! The small files of the node, beside the log.

use super::{Checked, Report};
use crate::log::Log;

/// The node's small files. `true` means that the parent directory is searched too.
const SMALL: &[(&str, bool)] = &[
    ("meta.properties", true),
    ("quorum-state", false),
    ("leader-epoch-checkpoint", false),
    ("partition.metadata", false),
];

/// Lists the small files that were read when the log was opened. Their problems are already reported.
pub(super) fn list(log: &Log, report: &mut Report) {
    let Some(folder) = log.folder() else { return };
    let storage = log.storage();
    for &(name, above) in SMALL {
        let mut path = folder.join(name);
        if above && !storage.is_file(&path) {
            let Some(above) = storage.above(folder) else {
                continue;
            };
            path = above.join(name);
        }
        if let Some(size) = storage.size(&path) {
            let file = Checked::beside(&path.into(), name, size);
            report.files.push(file);
        }
    }
}
