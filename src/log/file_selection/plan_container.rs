//! The file of a recovery plan: a line with a CRC, a line of JSON, and a snapshot.
//!
//! It is read here so that every command can show the state in it. `recover` interprets the JSON.

use crate::base::bytes::crc32c;
use crate::base::ids::{Epoch, Offset};
use crate::log::{FileKind, java_text};
use crc32c::crc32c_append;
use serde::Deserialize;
use std::path::Path;
use std::sync::Arc;

/// How a plan of any version begins.
const PLAN_MAGIC: &str = "kraftlens recovery plan ";
const VERSION: u32 = 2;
pub(crate) const DAMAGED_PLAN_MESSAGE: &str = "the plan is damaged or was edited";

/// Enough of a file to recognize a plan, also in UTF-16 with a byte order mark.
pub(super) const PLAN_HEAD_BYTES: usize = 2 * PLAN_MAGIC.len() + 2;

/// Whether a file with this beginning is a plan, or was one until it was converted.
pub(super) fn starts_like_plan(head: &[u8]) -> bool {
    head.starts_with(PLAN_MAGIC.as_bytes()) || is_converted_plan(head)
}

fn is_converted_plan(bytes: &[u8]) -> bool {
    java_text::is_utf16(bytes)
        && java_text::ascii_of_utf16(bytes).starts_with(PLAN_MAGIC.as_bytes())
}

/// What a plan has in place of a node's side files.
#[derive(Clone, Debug)]
pub(crate) struct PlanIdentity {
    pub path: Arc<Path>,
    pub cluster_id: String,
}

pub(crate) struct PlanContainer<'a> {
    /// JSON, without a line break.
    pub header: &'a [u8],
    pub snapshot: &'a [u8],
}

impl<'a> PlanContainer<'a> {
    /// # Errors
    /// Why the bytes are not an intact plan.
    pub(crate) fn parse(bytes: &'a [u8]) -> Result<Self, &'static str> {
        if is_converted_plan(bytes) {
            return Err("this recovery plan was converted to UTF-16, as by `>` in Windows \
                        PowerShell; copy it again as a binary file");
        }
        if !bytes.starts_with(format!("{PLAN_MAGIC}{VERSION} ").as_bytes()) {
            return Err("this recovery plan was not written by this version of kraftlens");
        }

        let parts: Vec<_> = bytes.splitn(3, |byte| *byte == b'\n').collect();
        let [first_line, header, snapshot] = parts[..] else { return Err(DAMAGED_PLAN_MESSAGE) };
        let container = Self { header, snapshot };
        if container.first_line().as_bytes() != first_line {
            return Err(DAMAGED_PLAN_MESSAGE);
        }
        Ok(container)
    }

    /// The CRC only shows damage. A forged plan shows in its id, the SHA-256 of the file.
    fn first_line(&self) -> String {
        let crc = crc32c_append(crc32c(self.header), self.snapshot);
        format!("{PLAN_MAGIC}{VERSION} {crc:08x}")
    }

    pub(crate) fn to_bytes(&self) -> Vec<u8> {
        [self.first_line().as_bytes(), self.header, self.snapshot].join(&b'\n')
    }

    /// What the snapshot's file name will say once the plan is applied, and the cluster id.
    pub(super) fn snapshot_kind_and_cluster_id(&self) -> Result<(FileKind, String), &'static str> {
        #[derive(Deserialize)]
        #[serde(rename_all = "camelCase")]
        struct Header {
            cluster_id: String,
            end_offset: i64,
            epoch: i32,
        }

        match serde_json::from_slice(self.header) {
            Ok(Header { cluster_id, end_offset: end @ 0.., epoch: epoch @ 0.. }) => {
                let kind = FileKind::Snapshot { snapshot_end: Offset(end), epoch: Epoch(epoch) };
                Ok((kind, cluster_id))
            }
            _ => Err(DAMAGED_PLAN_MESSAGE),
        }
    }
}
