//! Indexes an archive's members when it is opened.

use super::excerpt::{Excerpt, ExcerptBuilder};
use super::indexed_batch::PendingSegment;
use super::member::DeferredMember;
use super::retain::{Chunk, RetainDecision, is_named_like_snapshot};
use super::survey::Surveyor;
use super::tar::{self, TarEntry, TarEntryKind, TarInput, TarReader};
use super::{
    Archive, ArchiveDamage, FilePermissions, Member, MemberData, UnreadReason, is_apple_double,
    resolve_member_path, zip,
};
use crate::source::{Bytes, MemoryBudget, fill_until_error};
use std::io::Read as _;
use std::ops::Bound;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

/// The memory cost of a member: in the index, and as a potential file of each log that a command
/// has open at the same time.
const MEMBER_MEMORY_COST: u64 = 2400;
/// The number of copies of its name: in the index, in listings and with the file.
const NAME_COPIES_IN_MEMORY: u64 = 4;
/// Files up to this size are kept even for data topics, since one contains the topic id.
const MAX_ALWAYS_RETAINED_SIZE: u64 = 4 << 10;

/// A member that stands for another one.
struct Link {
    name: PathBuf,
    target: PathBuf,
    is_symbolic: bool,
}

impl Archive {
    /// Adds a member; false when there is no budget for more of them.
    fn try_add_member(
        &mut self,
        name: PathBuf,
        size: u64,
        data: MemberData,
        permissions: Option<FilePermissions>,
    ) -> bool {
        if !self.pay_for_member(&name, name.parent().unwrap_or(&name)) {
            return false;
        }

        // macOS adds these while it packs, so they may not be on the node. Those in a bundle are.
        if !self.is_bundle && is_apple_double(&name) && data.has_apple_double_magic() {
            // Kafka: LogLoader parses the name of each segment and index as an offset.
            if name.extension().is_some_and(|it| it == "log" || it == "index" || it == "timeindex")
            {
                self.apple_double_dirs.extend(name.parent().map(Path::to_owned));
            }
            return true;
        }

        let duplicate_count =
            self.members.get(&name).map_or(0, |earlier| earlier.duplicate_count.saturating_add(1));
        let survey = OnceLock::new();
        self.members.insert(name, Member { size, data, permissions, duplicate_count, survey });
        true
    }

    fn add_dir(&mut self, name: PathBuf, permissions: Option<FilePermissions>) {
        if self.pay_for_member(&name, &name) {
            self.explicit_dirs.insert(name, permissions);
        }
    }

    /// `dir` is the member itself, or the directory that it is in.
    fn pay_for_member(&mut self, name: &Path, dir: &Path) -> bool {
        let cost = member_cost(name);
        let is_paid = is_named_like_topic_dir(dir) && self.partition_member_budget.try_take(cost)
            || self.budget.try_take(cost);
        self.is_over_budget |= !is_paid;
        is_paid
    }

    /// Indexes a tar. Members are borrowed from `contents` if given; otherwise the relevant ones
    /// are copied from the stream.
    pub(super) fn index_tar<S: TarInput>(
        &mut self,
        mut tar: TarReader<S>,
        contents: Option<&Arc<Bytes>>,
    ) {
        let mut links = Vec::new();
        // The data partition directory currently being read.
        let mut data_partition: Option<PathBuf> = None;
        let mut pending_segment = PendingSegment::default();
        while !self.is_over_budget
            && let Some(entry) = tar.next()
        {
            self.grow_budgets_capped(tar.archive_position());
            let dir = entry.name.parent().unwrap_or(Path::new(""));
            let is_in_partition = data_partition.as_deref() == Some(dir);
            let data = match entry.kind {
                TarEntryKind::Ignored => continue,
                TarEntryKind::Directory => {
                    self.add_dir(entry.name, entry.permissions);
                    continue;
                }
                TarEntryKind::Link { target, is_symbolic } => {
                    // Links are charged like members, even dangling ones.
                    if !self
                        .budget
                        .try_take(member_cost(&entry.name).saturating_add(member_cost(&target)))
                    {
                        self.is_over_budget = true;
                        break;
                    }
                    links.push(Link { name: entry.name, target, is_symbolic });
                    continue;
                }
                TarEntryKind::Unreadable(ref reason) => {
                    MemberData::Unreadable(UnreadReason::other(reason.as_str()))
                }
                TarEntryKind::File => match contents {
                    Some(contents) if entry.sparse_regions.is_none() => {
                        borrow_member(contents, &entry)
                    }
                    _ if is_in_partition && is_partition_file(&entry.name) => {
                        self.read_topic_file(&mut tar, &entry)
                    }
                    _ => {
                        let (data, decision) = self.read_unknown_file(&mut tar, &entry);
                        if decision == RetainDecision::TopicData
                            && contents.is_none()
                            && !is_in_partition
                        {
                            self.shrink_topic_files(dir);
                            data_partition = Some(dir.to_owned());
                        }
                        data
                    }
                },
            };
            let size = match &data {
                MemberData::Plain { range, .. } => range.len() as u64,
                _ => entry.size,
            };
            let is_retained = matches!(data, MemberData::Plain { .. }) && contents.is_none();
            let is_outlined = matches!(&data, MemberData::Excerpt(it) if !it.outline.is_empty());
            if !self.try_add_member(entry.name.clone(), size, data, entry.permissions) {
                break;
            }
            if is_outlined {
                pending_segment.add(&entry.name, self);
            }
            // Every file of a bundle is read, to check it against the manifest.
            if is_retained && !self.is_bundle {
                self.compress_older_snapshots(&entry.name);
            }
        }
        pending_segment.finish(self);
        for damage in tar.finish() {
            self.report_damage(damage);
        }
        self.resolve_links(links);
    }

    /// The members directly in a directory.
    fn members_in<'a>(
        &'a mut self,
        dir: &'a Path,
    ) -> impl Iterator<Item = (&'a PathBuf, &'a mut Member)> {
        let from_dir = self.members.range_mut::<Path, _>((Bound::Included(dir), Bound::Unbounded));
        from_dir
            .take_while(move |(name, _)| name.starts_with(dir))
            .filter(move |(name, _)| name.parent() == Some(dir))
    }

    /// Reads a file of which only the content can show whether it is a topic's.
    fn read_unknown_file<S: TarInput>(
        &mut self,
        tar: &mut TarReader<S>,
        entry: &TarEntry,
    ) -> (MemberData, RetainDecision) {
        let mut builder = self.new_excerpt_builder();
        let mut wants_excerpt = has_extension(&entry.name, "log")
            && (self.keep_member_policy)(&entry.name, &[]) != RetainDecision::Retain;
        let mut wants_bytes = true;
        let buffered = self.buffer_member(&entry.name, entry.size, |consume| {
            tar.read_and_describe_damage(entry, &mut |chunk| {
                wants_excerpt = wants_excerpt && builder.push(&chunk);
                wants_bytes = wants_bytes && consume(chunk);
                wants_excerpt || wants_bytes
            })
        });
        let buffered = match buffered {
            Ok(buffered) => buffered,
            Err(reason) => {
                self.is_over_budget |= reason == UnreadReason::OverLimit;
                return (MemberData::Unreadable(reason), RetainDecision::Undecided);
            }
        };

        let decision = buffered.decision;
        if matches!(decision, RetainDecision::Retain | RetainDecision::Undecided) {
            return (buffered.data, decision);
        }
        self.budget.add(buffered.charged_bytes);
        if decision == RetainDecision::TopicData {
            return (self.keep_excerpt(builder, entry.size), decision);
        }

        // It may be an archive, and there is no second chance to look inside.
        let rest = tar.take(if entry.sparse_regions.is_none() { u64::MAX } else { 0 });
        let head: &[u8] = match &buffered.data {
            MemberData::Plain { buffer, .. } => buffer,
            MemberData::ZeroTailed(file) => &file.content,
            _ => &[],
        };
        let surveyor = Surveyor {
            name: &entry.name,
            test: self.inner_member_test,
            budget: &self.survey_budget,
        };
        (MemberData::Discarded(surveyor.survey_stream(&mut head.chain(rest))), decision)
    }

    /// Reads a file in a directory that is known to be a topic's.
    fn read_topic_file<S: TarInput>(
        &mut self,
        tar: &mut TarReader<S>,
        entry: &TarEntry,
    ) -> MemberData {
        if has_extension(&entry.name, "log") && entry.size > 0 {
            let mut builder = self.new_excerpt_builder();
            tar.read_and_describe_damage(entry, &mut |chunk| builder.push(&chunk));
            return self.keep_excerpt(builder, entry.size);
        }
        if entry.size > MAX_ALWAYS_RETAINED_SIZE && !is_read_by_checks(&entry.name, entry.size) {
            return skipped_topic_data();
        }

        let buffered = self.buffer_member(&entry.name, entry.size, |consume| {
            tar.read_and_describe_damage(entry, consume)
        });
        match buffered {
            Ok(buffered) if entry.size <= MAX_ALWAYS_RETAINED_SIZE => buffered.data,
            Ok(buffered) => {
                self.budget.add(buffered.charged_bytes);
                shrink(&entry.name, entry.size, &buffered.data, &self.topic_data_budget)
            }
            Err(reason) => MemberData::Unreadable(reason),
        }
    }

    fn new_excerpt_builder(&self) -> ExcerptBuilder {
        // Even an intact segment needs room for the batch that is being read.
        let room = self.topic_data_budget.remaining().max(super::INITIAL_TOPIC_DATA_BUDGET);
        ExcerptBuilder::new(self.segment_outliner, room)
    }

    fn keep_excerpt(&self, builder: ExcerptBuilder, size: u64) -> MemberData {
        match builder.finish(size) {
            Some(excerpt)
                if self.topic_data_budget.try_take(excerpt.kept_bytes())
                    && self.budget.try_take(excerpt.outline.capacity() as u64) =>
            {
                MemberData::Excerpt(Arc::new(excerpt))
            }
            _ => skipped_topic_data(),
        }
    }

    /// Shrinks the files that were kept before the directory turned out to be a topic's.
    fn shrink_topic_files(&mut self, dir: &Path) {
        let budget = self.topic_data_budget.clone();
        for (name, member) in self.members_in(dir) {
            if member.size > MAX_ALWAYS_RETAINED_SIZE && is_partition_file(name) {
                member.data = shrink(name, member.size, &member.data, &budget);
            }
        }
    }

    /// Compresses a directory's older snapshots, since usually only the newest is read.
    fn compress_older_snapshots(&mut self, name: &Path) {
        /// Smaller ones are left as they are.
        const MIN_SIZE_TO_COMPRESS: u64 = 256 << 10;
        if !is_named_like_snapshot(name) {
            return;
        }
        let Some(dir) = name.parent() else { return };

        let pool = Arc::clone(&self.pool);
        let plain = self.members_in(dir).filter(|(name, member)| {
            matches!(member.data, MemberData::Plain { damage: None, .. })
                && member.size >= MIN_SIZE_TO_COMPRESS
                && is_named_like_snapshot(name)
        });
        // Their names sort by offset.
        let mut plain: Vec<_> = plain.collect();
        plain.pop();
        for (name, member) in plain {
            if let MemberData::Plain { buffer, .. } = &member.data {
                let compressed = DeferredMember::compress(name, buffer, &pool);
                member.data = MemberData::Deferred(Arc::new(compressed));
            }
        }
    }

    /// Resolves links to their targets' contents.
    fn resolve_links(&mut self, mut unresolved: Vec<Link>) {
        /// Limits the length of link chains.
        const MAX_LINK_DEPTH: usize = 4;
        for round in 0..=MAX_LINK_DEPTH {
            let mut left = Vec::new();
            for Link { name, target, is_symbolic } in unresolved {
                // Symlinks are relative to their directory, hard links to the archive root.
                let dir = if is_symbolic && target.is_relative() { name.parent() } else { None };
                let found = resolve_member_path(dir.unwrap_or(Path::new("")), &target);
                let member = found.as_ref().and_then(|found| self.members.get(found));
                if let Some(member) = member {
                    let size = member.size;
                    let data = member.data.clone();
                    self.try_add_member(name, size, data, None);
                } else if round == MAX_LINK_DEPTH {
                    let message = format!(
                        "it is a link to {}, which is not in the archive",
                        target.display()
                    );
                    // In a bundle, a link stands for a file that could not be read.
                    let data = if is_symbolic && !self.is_bundle {
                        let leads_to_dir =
                            found.is_some_and(|dir| self.is_dir(&self.path.join(dir)));
                        MemberData::Link { reason: message.into(), leads_to_dir }
                    } else {
                        MemberData::Unreadable(UnreadReason::other(message))
                    };
                    self.try_add_member(name, 0, data, None);
                } else {
                    left.push(Link { name, target, is_symbolic });
                }
            }
            unresolved = left;
        }
    }

    /// Reads a single file, stopping early if it is not metadata.
    pub(super) fn index_single_file(&mut self, name: &Path, mut stream: impl TarInput) {
        let mut damage = None;
        let retained = self.buffer_member(name, u64::MAX, |consume| {
            let mut buffer = vec![0; tar::CHUNK_SIZE];
            let mut member_position = 0u64;
            loop {
                let (read, error) = fill_until_error(&mut stream, &mut buffer);
                damage = error.map(|error| ArchiveDamage {
                    position: stream.archive_position(),
                    message: error.to_string(),
                });
                let bytes = buffer.get(..read).unwrap_or_default();
                let chunk =
                    Chunk { bytes, member_position, archive_position: stream.archive_position() };
                if read == 0 || !consume(chunk) || damage.is_some() {
                    return None;
                }
                member_position = member_position.saturating_add(read as u64);
            }
        });
        if let Some(damage) = damage {
            self.report_damage(damage);
        }
        let (size, data) = match retained {
            Ok(retained) => (retained.length, retained.data),
            Err(reason) => (0, MemberData::Unreadable(reason)),
        };
        self.try_add_member(name.into(), size, data, None);
    }

    pub(super) fn index_zip(&mut self, contents: &Arc<Bytes>) {
        let result = zip::for_each_entry(contents, &mut |entry| {
            let Some(name) = resolve_member_path(Path::new(""), Path::new(&entry.name)) else {
                return true;
            };
            if entry.name.ends_with('/') {
                self.add_dir(name, None);
                return !self.is_over_budget;
            }
            let (size, data) = match entry.data {
                Ok(stored) => {
                    let size = if stored.is_deflated {
                        entry.uncompressed_size
                    } else {
                        stored.range.len() as u64
                    };
                    (
                        size,
                        MemberData::Deferred(Arc::new(DeferredMember::new(
                            Arc::clone(contents),
                            stored,
                        ))),
                    )
                }
                Err(reason) => {
                    if !entry.is_link {
                        self.sealed_member_reason = Some(reason.clone());
                    }
                    (entry.uncompressed_size, MemberData::Unreadable(UnreadReason::other(reason)))
                }
            };
            self.try_add_member(name, size, data, None)
        });
        if let Err(damage) = result {
            self.report_damage(damage);
        }
    }
}

fn has_extension(name: &Path, extension: &str) -> bool {
    name.extension().is_some_and(|found| found == extension)
}

/// Whether a directory is named like `orders-0`.
fn is_named_like_topic_dir(dir: &Path) -> bool {
    let name = dir.file_name().unwrap_or_default().to_string_lossy();
    name.rsplit_once('-').is_some_and(|(topic, partition)| {
        topic != "__cluster_metadata" && partition.parse::<u32>().is_ok()
    })
}

/// Whether a partition has files of this name. Somebody may have put one of its segments beside
/// other files, such as `server.properties`.
fn is_partition_file(path: &Path) -> bool {
    match path.file_name().unwrap_or_default().as_encoded_bytes() {
        b"leader-epoch-checkpoint" | b"partition.metadata" => true,
        name => name.starts_with(b"0") && !name.ends_with(b".checkpoint"),
    }
}

/// Whether a topic's file matters.
fn is_read_by_checks(name: &Path, size: u64) -> bool {
    /// The offset index of the largest segment. One that is larger ends in padding.
    const MAX_TRIMMED_INDEX_BYTES: u64 = 4 << 20;
    name.ends_with("leader-epoch-checkpoint")
        || (has_extension(name, "index") && size <= MAX_TRIMMED_INDEX_BYTES)
        || ["log", "timeindex", "snapshot"].iter().any(|extension| has_extension(name, extension))
}

/// What to keep of a topic's large file that was read in full.
fn shrink(name: &Path, size: u64, data: &MemberData, budget: &MemoryBudget) -> MemberData {
    /// Its last entry, and a torn one after that.
    const INDEX_END_BYTES: usize = 24;
    let buffer = match data {
        MemberData::Plain { buffer, .. } => Arc::clone(buffer),
        MemberData::Pooled(segment) => Arc::new(segment.bytes()),
        MemberData::ZeroTailed(file) => match file.expand() {
            Ok(bytes) => Arc::new(bytes),
            Err(_) => return skipped_topic_data(),
        },
        _ => return data.clone(),
    };

    if buffer.len() as u64 != size || !is_read_by_checks(name, size) {
        skipped_topic_data()
    } else if has_extension(name, "timeindex") || has_extension(name, "index") {
        MemberData::Excerpt(Arc::new(Excerpt::from_end(&buffer, INDEX_END_BYTES)))
    } else if budget.try_take(size) {
        data.clone()
    } else {
        skipped_topic_data()
    }
}

fn skipped_topic_data() -> MemberData {
    MemberData::Unreadable(UnreadReason::TopicData)
}

fn borrow_member(contents: &Arc<Bytes>, entry: &TarEntry) -> MemberData {
    let length = contents.len();
    let clamp = |n: u64| usize::try_from(n).unwrap_or(length).min(length);
    let range =
        clamp(entry.content_position)..clamp(entry.content_position.saturating_add(entry.size));
    MemberData::Plain { buffer: Arc::clone(contents), range, damage: None }
}

/// What a member takes from the budget, apart from its content, in bytes.
pub(crate) fn member_cost(name: &Path) -> u64 {
    let length = name.as_os_str().len() as u64;
    MEMBER_MEMORY_COST.saturating_add(length.saturating_mul(NAME_COPIES_IN_MEMORY))
}
