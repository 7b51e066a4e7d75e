//! Broker lookups for partition rules: the status of each broker and of each log directory.

use super::by_id::ById;
use crate::ids::Uuid;
use crate::image::{Image, METADATA_VERSION, PartitionView, Standing};
use std::collections::{BTreeSet, HashMap};

/// The status of a replica's log directory, according to the metadata.
// Kafka: DirectoryId, and BrokerRegistration.hasOnlineDir.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Directory {
    /// Registered by the broker, or impossible to check.
    Known,
    /// MIGRATING: the replica was placed before there were directory ids.
    Migrating,
    /// UNASSIGNED: the broker has not reported the directory yet.
    Unassigned,
    /// LOST: it was in a directory that failed.
    Lost,
    /// Not among the broker's current directories.
    Removed,
    /// Belongs to another broker.
    Foreign,
}

#[derive(Debug, Default)]
struct Member {
    standing: Standing,
    directories: Vec<Uuid>,
    /// The newest metadata.version that it supports, which shows its release.
    level: i16,
    /// Whether its clients may reach another broker instead.
    shares_address: bool,
}

/// The registered brokers.
#[derive(Debug)]
pub struct Brokers {
    by_id: ById<Member>,
    owners: foldhash::HashMap<Uuid, i32>,
}

impl Brokers {
    pub(super) fn of(image: &Image) -> Self {
        let mut all = Self { by_id: ById::default(), owners: HashMap::default() };
        let mut addresses: HashMap<(String, u16), i32> = HashMap::new();
        let mut sharing = BTreeSet::new();
        for broker in image.cluster().brokers().values() {
            let view = image.broker(broker);
            let registration = view.as_ref().map(|view| view.registration);
            let endpoints = registration.iter().flat_map(|record| record.end_points.iter()).filter(|_| !broker.fenced);
            for address in endpoints.map(|e| (e.host.to_str().to_lowercase(), e.port)) {
                let first = *addresses.entry(address).or_insert(broker.id);
                if first != broker.id {
                    sharing.extend([first, broker.id]);
                }
            }
            let mut features = registration.iter().flat_map(|record| record.features.iter());
            let level = features.find(|f| f.name.bytes() == METADATA_VERSION.as_bytes());
            let directories: Vec<Uuid> = view.map_or_else(Vec::new, |view| view.log_dirs.iter().collect());
            all.owners.extend(directories.iter().map(|id| (*id, broker.id)));
            let standing = broker.standing();
            let level = level.map_or(0, |f| f.max_supported_version);
            *all.by_id.entry(broker.id) = Member { standing, directories, level, shares_address: false };
        }
        // Lookups are faster in a table that is mostly empty.
        all.owners.reserve(all.owners.len());
        for id in sharing {
            all.by_id.entry(id).shares_address = true;
        }
        all
    }

    pub fn standing(&self, id: i32) -> Standing {
        self.by_id.get(id).map_or(Standing::Unregistered, |b| b.standing)
    }

    /// Whether the broker is fenced or not registered.
    pub fn is_down(&self, id: i32) -> bool {
        matches!(self.standing(id), Standing::Fenced | Standing::Unregistered)
    }

    /// Whether the broker is up and shares an address with another broker that is up.
    pub fn shares_address(&self, id: i32) -> bool {
        self.by_id.get(id).is_some_and(|broker| broker.shares_address)
    }

    /// The newest metadata.version that a broker supports; 0 if unknown.
    pub fn level(&self, id: i32) -> i16 {
        self.by_id.get(id).map_or(0, |broker| broker.level)
    }

    /// Formats broker ids, with the status of the inactive ones: `1, 2 (fenced)`.
    pub fn words(&self, ids: impl IntoIterator<Item = i32>) -> String {
        let named = ids.into_iter().map(|id| match self.standing(id) {
            Standing::Active => id.to_string(),
            standing => format!("{id} ({})", standing.words()),
        });
        match named.collect::<Vec<_>>() {
            all if all.is_empty() => "nobody".to_owned(),
            all => all.join(", "),
        }
    }

    /// Each replica of a partition, with the status of its directory.
    #[inline(always)]
    pub(super) fn directories(&self, view: &PartitionView<'_>) -> impl Iterator<Item = (i32, Directory)> {
        let replicas = view.replicas.iter().zip(view.directories.iter());
        replicas.map(
            #[inline(always)]
            |(broker, id)| (broker, self.directory(broker, id)),
        )
    }

    #[inline(always)]
    fn directory(&self, broker: i32, id: Uuid) -> Directory {
        match id {
            _ if !id.is_reserved() => {}
            Uuid::ZERO => return Directory::Migrating,
            Uuid::UNASSIGNED => return Directory::Unassigned,
            Uuid::LOST => return Directory::Lost,
            _ => {}
        }
        let own = || self.by_id.get(broker).map_or(&[][..], |member| &member.directories);
        match self.owners.get(&id) {
            Some(owner) if *owner == broker || own().contains(&id) => Directory::Known,
            // Kafka: if a broker registers no directories, any directory counts as online.
            _ if own().is_empty() => Directory::Known,
            Some(_) => Directory::Foreign,
            None => Directory::Removed,
        }
    }
}
