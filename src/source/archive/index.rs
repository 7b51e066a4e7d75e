//! Indexes an archive's members when it is opened.

use super::expand::Packed;
use super::keep::{Kept, Piece, TOPIC_DATA, Worth};
use super::tar::{self, Fault, Kind, Stream, Tar, salvage};
use super::{Archive, Data, Member, zip};
use crate::source::{Access, Bytes};
use std::collections::btree_map::Entry;
use std::ops::Bound;
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

/// The memory cost of a member, in the index and as a potential log file.
const EACH_MEMBER: u64 = 1200;
/// The number of copies of its name: in the index, in listings and with the file.
const EACH_NAME: u64 = 4;
/// Files up to this size are kept even for data topics, since one contains the topic id.
const TINY: u64 = 4 << 10;
/// Only the first 64 MiB of a pipe add to the budget, which caps it at 8 GiB.
const MET_AT_MOST: u64 = 64 << 20;

impl Archive {
    /// Adds a member; false when there is no budget for more of them.
    fn add(&mut self, name: PathBuf, size: u64, data: Data, access: Option<Access>) -> bool {
        if !self.budget.take(cost(&name)) {
            let count = self.members.len();
            let what = format!("more than {count} members; the rest are ignored");
            self.tell(Fault { position: 0, what });
            return false;
        }
        let member = Member { size, data, access, replaced: 0 };
        match self.members.entry(name) {
            Entry::Vacant(free) => {
                free.insert(member);
            }
            Entry::Occupied(mut taken) => {
                let replaced = taken.get().replaced.saturating_add(1);
                taken.insert(Member { replaced, ..member });
            }
        }
        true
    }

    /// Indexes a tar. Members are borrowed from `held` if given; otherwise the relevant ones are copied from the
    /// stream.
    pub(super) fn index<S: Stream>(&mut self, mut tar: Tar<S>, held: Option<&Arc<Bytes>>) {
        let mut links = Vec::new();
        let mut faults = Vec::new();
        // The data partition directory currently being read.
        let mut topic: Option<PathBuf> = None;
        while let Some(entry) = tar.next(&mut |fault| faults.push(fault)) {
            self.allow(tar.position().min(MET_AT_MOST));
            let folder = entry.name.parent().unwrap_or(Path::new(""));
            let data = match entry.kind {
                Kind::Nothing => continue,
                Kind::Directory => {
                    if self.budget.take(cost(&entry.name)) {
                        self.directories.insert(entry.name, entry.access);
                    }
                    continue;
                }
                Kind::Link { target, symbolic } => {
                    // Links are charged like members, even dangling ones.
                    if !self.budget.take(cost(&entry.name).saturating_add(cost(&target))) {
                        faults.push(Fault {
                            position: tar.position(),
                            what: "too many links; the rest is ignored".to_owned(),
                        });
                        break;
                    }
                    links.push((entry.name, target, symbolic));
                    continue;
                }
                Kind::Refused(ref why) => Data::Refused(why.as_str().into()),
                Kind::File if entry.size > TINY && topic.as_deref() == Some(folder) => Data::Refused(TOPIC_DATA.into()),
                Kind::File => match held.filter(|_| entry.pieces.is_none()) {
                    Some(held) => part(held, &entry),
                    None => match self.member_of(&mut tar, &entry) {
                        Ok(kept) if kept.worth == Worth::TopicData => {
                            self.budget.give(kept.charged);
                            self.drop_topic(folder);
                            topic = Some(folder.to_owned());
                            Data::Refused(TOPIC_DATA.into())
                        }
                        Ok(kept) if kept.worth == Worth::Nothing => {
                            self.budget.give(kept.charged);
                            Data::Refused("it is ignored inside an archive; unpack it".into())
                        }
                        Ok(kept) => kept.into_data(),
                        Err(why) => Data::Refused(why),
                    },
                },
            };
            let size = match &data {
                Data::Plain(_, range, _) => range.len() as u64,
                _ => entry.size,
            };
            let is_kept = matches!(data, Data::Plain(..)) && held.is_none();
            if !self.add(entry.name.clone(), size, data, entry.access) {
                break;
            }
            if is_kept {
                self.pack_older(&entry.name);
            }
        }
        tar.finish(&mut |fault| faults.push(fault));
        // A broken stream repeats its error on every read.
        faults.dedup_by(|a, b| a.what == b.what);
        for fault in faults {
            self.tell(fault);
        }
        self.link(links);
    }

    fn member_of<S: Stream>(&mut self, tar: &mut Tar<S>, entry: &tar::Entry) -> Result<Kept, Arc<str>> {
        self.keep(&entry.name, entry.size, |each| {
            tar.content(entry, &mut |piece| each(Piece { read: piece.read.min(MET_AT_MOST), ..piece }))
        })
    }

    /// Frees the files that were kept before the directory turned out to be a data partition.
    fn drop_topic(&mut self, folder: &Path) {
        let from = (Bound::Included(folder), Bound::Unbounded);
        let below = self.members.range_mut::<Path, _>(from).take_while(|(name, _)| name.starts_with(folder));
        for (_, member) in below.filter(|(name, member)| name.parent() == Some(folder) && member.size > TINY) {
            member.data = Data::Refused(TOPIC_DATA.into());
        }
    }

    /// Compresses a directory's older snapshots, since usually only the newest is read.
    fn pack_older(&mut self, name: &Path) {
        /// Smaller ones are left as they are.
        const LARGE: u64 = 256 << 10;
        let is_checkpoint = |name: &Path| name.extension().is_some_and(|extension| extension == "checkpoint");
        let Some(folder) = name.parent().filter(|_| is_checkpoint(name)) else {
            return;
        };
        let from = (Bound::Included(folder), Bound::Unbounded);
        let below = self.members.range_mut::<Path, _>(from).take_while(|(name, _)| name.starts_with(folder));
        let plain = below.filter(|(name, member)| {
            let is_plain = matches!(member.data, Data::Plain(_, _, None)) && member.size >= LARGE;
            is_plain && name.parent() == Some(folder) && is_checkpoint(name)
        });
        // Their names sort by offset.
        let mut plain: Vec<_> = plain.map(|(_, member)| member).collect();
        plain.pop();
        for member in plain {
            if let Data::Plain(bytes, ..) = &member.data {
                member.data = Data::Packed(Arc::new(Packed::of(bytes)));
            }
        }
    }

    /// Resolves links to their targets' contents.
    fn link(&mut self, links: Vec<(PathBuf, PathBuf, bool)>) {
        /// Limits the length of link chains.
        const ROUNDS: usize = 4;
        let mut open = links;
        for round in 0..=ROUNDS {
            let mut left = Vec::new();
            for (name, target, symbolic) in open {
                // Symlinks are relative to their directory, hard links to the archive root.
                let folder = name.parent().filter(|_| symbolic && target.is_relative());
                let found = inner(folder.unwrap_or(Path::new("")), &target);
                let member = found.and_then(|found| self.members.get(&found));
                if let Some(member) = member {
                    let (size, data) = (member.size, member.data.clone());
                    self.add(name, size, data, None);
                } else if round == ROUNDS {
                    let words = format!("it is a link to {}, which is not in the archive", target.display());
                    self.add(name, 0, Data::Refused(words.into()), None);
                } else {
                    left.push((name, target, symbolic));
                }
            }
            open = left;
        }
    }

    /// Reads a single file, stopping early if it is not metadata.
    pub(super) fn only(&mut self, name: &Path, mut stream: impl Stream) {
        let mut fault = None;
        let kept = self.keep(name, u64::MAX, |each| {
            let mut room = vec![0; tar::PIECE];
            let mut at = 0u64;
            loop {
                let (read, error) = salvage(&mut stream, &mut room);
                fault = error.map(|error| Fault { position: stream.position(), what: error.to_string() });
                let bytes = room.get(..read).unwrap_or_default();
                let piece = Piece { bytes, at, read: stream.position().min(MET_AT_MOST) };
                if read == 0 || !each(piece) || fault.is_some() {
                    return None;
                }
                at = at.saturating_add(read as u64);
            }
        });
        if let Some(fault) = fault {
            self.tell(fault);
        }
        let (size, data) = match kept {
            Ok(kept) => (kept.bytes.len() as u64, kept.into_data()),
            Err(why) => (0, Data::Refused(why)),
        };
        self.add(name.into(), size, data, None);
    }

    pub(super) fn zip(&mut self, held: &Arc<Bytes>) {
        let mut faults = Vec::new();
        zip::entries(held, &mut |fault| faults.push(fault), &mut |entry| {
            let Some(name) = inner(Path::new(""), Path::new(&entry.name)) else {
                return true;
            };
            let (size, data) = match entry.data {
                Ok(place) => {
                    let size = if place.is_stored() { place.range.len() as u64 } else { entry.size };
                    (size, Data::Packed(Arc::new(Packed::new(Arc::clone(held), place, size))))
                }
                Err(why) => (entry.size, Data::Refused(why.into())),
            };
            self.add(name, size, data, None)
        });
        for fault in faults {
            self.tell(fault);
        }
    }
}

fn part(held: &Arc<Bytes>, entry: &tar::Entry) -> Data {
    let whole = held.len();
    let place = |n: u64| usize::try_from(n).unwrap_or(whole).min(whole);
    let start = place(entry.content);
    Data::Plain(Arc::clone(held), start..place(entry.content.saturating_add(entry.size)), None)
}

/// The memory cost of a member with this name.
fn cost(name: &Path) -> u64 {
    let length = name.as_os_str().len() as u64;
    EACH_MEMBER.saturating_add(length.saturating_mul(EACH_NAME))
}

/// Resolves `path` against `folder` without escaping the archive. Returns `None` for the root.
pub(super) fn inner(folder: &Path, path: &Path) -> Option<PathBuf> {
    let mut inner = folder.to_path_buf();
    for component in path.components() {
        match component {
            Component::Normal(name) => inner.push(name),
            Component::ParentDir => {
                inner.pop();
            }
            Component::RootDir | Component::Prefix(_) => inner = PathBuf::new(),
            Component::CurDir => {}
        }
    }
    (inner != Path::new("")).then_some(inner)
}
