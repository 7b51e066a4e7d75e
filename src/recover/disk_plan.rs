//! Turns the edits that were chosen for a log directory into the files and moves of a plan.

use super::checksums::{combine_checksums, entry_checksums};
use super::plan_file::{
    EPOCH_CHECKPOINT_FILE, INDEX_EXTENSIONS, OFFSET_CHECKPOINT_FILES, PARTITION_METADATA,
};
use super::{DiskPlan, Messages, Refusal};
use crate::base::ids::Offset;
use crate::evidence::log_dirs::{CLEAN_SHUTDOWN_FILE, LogDir, read_offset_checkpoint};
use crate::log::writer::segment_name;
use crate::log::{LOG_DIR_ONLY_FILES, METADATA_DIR, ReadDepth, file_name};
use crate::plan::repair::{
    Disk, DiskEdits, META_PROPERTIES, PartitionEdits, refuse_link, refuse_unreadable,
};
use crate::source::{LinkError, Links};

impl DiskPlan {
    pub(super) fn new(Disk { node_id, dir, edits, .. }: &Disk<'_>) -> Result<Self, Refusal> {
        let mut plan = Self {
            node: *node_id,
            name: file_name(&dir.path).into_owned(),
            checksum: combine_checksums(&entry_checksums(dir)?),
            has_metadata: edits.has_metadata,
            set_aside: edits.set_aside.clone(),
            restore: edits.restore.clone(),
            ..Self::default()
        };

        if let Some(identity) = &edits.identity {
            let text = identity.lines().join("\n") + "\n";
            plan.files.insert(META_PROPERTIES.to_owned(), text);
        }
        plan.add_offset_checkpoints(dir, edits)?;
        for (name, edits) in &edits.partitions {
            plan.add_partition_files(name, edits);
        }
        plan.check_no_links(dir)?;

        for partition in &dir.partitions {
            let Some(summary) = partition.loaded_summary() else { continue };
            let checked_from = match summary.depth {
                ReadDepth::EveryBatch => Some(Offset(0)),
                _ => summary.checked_from,
            };
            if let Some(offset) = checked_from
                && !summary.damage.is_empty()
            {
                plan.checked_from.insert(partition.name.to_string(), offset);
            }
        }
        Ok(plan)
    }

    /// `apply` refuses a link in place of any of these, even a broken one. By then, other nodes may
    /// have been changed.
    fn check_no_links(&self, dir: &LogDir) -> Result<(), Refusal> {
        let changed = self.files.keys().chain(&self.set_aside).map(String::as_str);
        for name in changed.chain(LOG_DIR_ONLY_FILES).chain([METADATA_DIR, ".lock"]) {
            let path = dir.path.join(name);
            if dir.storage.is_link(&path) || dir.storage.is_broken_link(&path) {
                return Err(refuse_link(&path));
            }
        }

        // A bundle has a link as a file that cannot be read, and nothing else opens these two.
        for name in [CLEAN_SHUTDOWN_FILE, ".lock"] {
            let path = dir.path.join(name);
            if dir.storage.archive().is_some()
                && dir.storage.is_file(&path)
                && let Err(error) = dir.storage.read(&path, 1 << 20, Links::Refuse)
            {
                return Err(refuse_unreadable(&path, error));
            }
        }
        Ok(())
    }

    fn add_offset_checkpoints(&mut self, dir: &LogDir, edits: &DiskEdits) -> Result<(), Refusal> {
        let wrong = edits.names_with_wrong_checkpoints();
        for name in OFFSET_CHECKPOINT_FILES {
            let path = dir.path.join(name);
            if edits.malformed_checkpoints.contains(&name) {
                self.set_aside.push(name.to_owned());
            } else if dir.storage.is_file(&path) {
                // Even a file that stays as it is must be readable, because it may show a loss.
                let entries = match read_offset_checkpoint(&dir.storage, &path) {
                    Ok(entries) => entries,
                    Err(error) if LinkError::is_cause_of(&error) => return Err(refuse_link(&path)),
                    Err(error) => return Err(refuse_unreadable(&path, error)),
                };
                if wrong.is_empty() {
                    continue;
                }

                // Only what was parsed may get into a plan. Kafka creates the file again.
                let Some(entries) = entries else {
                    self.set_aside.push(name.to_owned());
                    continue;
                };

                let mut lines = Vec::new();
                for ((topic, partition), offset) in entries {
                    if !wrong.contains(&format!("{topic}-{partition}")) {
                        lines.push(format!("{topic} {partition} {}", offset.0));
                    }
                }
                self.files.insert(name.to_owned(), checkpoint_text(&lines));
            }
        }
        Ok(())
    }

    fn add_partition_files(&mut self, dir: &str, edits: &PartitionEdits) {
        // Kafka: PartitionMetadata.encode.
        if let Some(id) = edits.topic_id {
            let text = format!("version: 0\ntopic_id: {id}");
            self.files.insert(format!("{dir}/{PARTITION_METADATA}"), text);
        }
        if let Some(epochs) = &edits.epochs {
            let entries: Vec<_> =
                epochs.iter().map(|(epoch, start)| format!("{epoch} {start}")).collect();
            self.files.insert(format!("{dir}/{EPOCH_CHECKPOINT_FILE}"), checkpoint_text(&entries));
        }

        for base in &edits.rebuilt_indexes {
            self.set_indexes_aside(dir, *base);
        }
        for (base, epochs) in &edits.corrected_epochs {
            self.corrected_epochs.insert(format!("{dir}/{}", segment_name(*base)), epochs.clone());
        }
        for (base, ranges) in &edits.invalid_bytes {
            self.invalid_bytes.insert(format!("{dir}/{}", segment_name(*base)), ranges.clone());
        }
    }

    pub(super) fn add_copied_batches(
        &mut self,
        edits: &DiskEdits,
        messages: &mut Messages,
    ) -> Result<(), Refusal> {
        for (dir, edits) in &edits.partitions {
            let mut rebuilt = edits.rebuilt_indexes.clone();
            for copy in &edits.copies {
                for (base, batches) in messages.add(copy)? {
                    let segment = format!("{dir}/{}", segment_name(base));
                    for epoch in &copy.corrected_epochs {
                        self.corrected_epochs.entry(segment.clone()).or_default().push(*epoch);
                    }
                    self.copied_batches.entry(segment).or_default().push(batches);
                    // Those of a lost segment may still be there.
                    if rebuilt.insert(base) {
                        self.set_indexes_aside(dir, base);
                    }
                }
            }
        }
        Ok(())
    }

    fn set_indexes_aside(&mut self, dir: &str, base: Offset) {
        for extension in INDEX_EXTENSIONS {
            self.set_aside.push(format!("{dir}/{:020}.{extension}", base.0));
        }
    }
}

// Kafka: CheckpointFile has its version, the number of entries, and a line for each.
fn checkpoint_text(entries: &[String]) -> String {
    let mut text = format!("0\n{}\n", entries.len());
    for entry in entries {
        text += entry;
        text.push('\n');
    }
    text
}
