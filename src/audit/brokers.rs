//! Brokers as partitions meet them: by id, whether they take part, and whose a log directory is.

use super::by_id::ById;
use crate::ids::Uuid;
use crate::image::{Image, METADATA_VERSION, Standing};
use std::collections::{BTreeSet, HashMap};

/// What the metadata says of the directory that a replica is in.
// Kafka: DirectoryId, and BrokerRegistration.hasOnlineDir.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Directory {
    /// One of the broker's, or one of which nothing can be said.
    Known,
    /// MIGRATING: the replica was placed before there were directory ids.
    Migrating,
    /// UNASSIGNED: the broker has not said yet where it is.
    Unassigned,
    /// LOST: it was in a directory that failed.
    Lost,
    /// None of those that the broker has now.
    Removed,
    /// One of another broker, by id.
    Foreign(i32),
}

#[derive(Debug, Default)]
struct Member {
    standing: Standing,
    directories: Vec<Uuid>,
    /// The newest metadata.version that it supports, which shows its release.
    level: i16,
    /// Whether clients that want it may reach another broker.
    shares_address: bool,
}

/// The registered brokers.
#[derive(Debug)]
pub struct Brokers {
    by_id: ById<Member>,
    owners: HashMap<Uuid, i32, foldhash::fast::RandomState>,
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
        for id in sharing {
            all.by_id.entry(id).shares_address = true;
        }
        all
    }

    /// Whether a broker takes part.
    pub fn standing(&self, id: i32) -> Standing {
        self.by_id.get(id).map_or(Standing::Unregistered, |b| b.standing)
    }

    /// Whether nobody answers there: it is fenced, or there is no such broker.
    pub fn is_down(&self, id: i32) -> bool {
        matches!(self.standing(id), Standing::Fenced | Standing::Unregistered)
    }

    /// Whether a broker is up, and registered at an address where another one that is up is registered, too.
    pub fn shares_address(&self, id: i32) -> bool {
        self.by_id.get(id).is_some_and(|broker| broker.shares_address)
    }

    /// The newest metadata.version that a broker supports; 0 where that is not known.
    pub fn level(&self, id: i32) -> i16 {
        self.by_id.get(id).map_or(0, |broker| broker.level)
    }

    /// Brokers by id, with what is to be said of those that are not active: `1, 2 (fenced)`.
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

    /// What is to be said of the directory of a replica.
    #[inline]
    pub fn directory(&self, broker: i32, id: Uuid) -> Directory {
        match id {
            Uuid::ZERO => return Directory::Migrating,
            Uuid::UNASSIGNED => return Directory::Unassigned,
            Uuid::LOST => return Directory::Lost,
            _ => {}
        }
        match self.by_id.get(broker) {
            // Kafka: a broker that lists none may have it.
            Some(member) if member.directories.is_empty() || member.directories.contains(&id) => Directory::Known,
            None => Directory::Known,
            Some(_) => match self.owners.get(&id) {
                Some(owner) => Directory::Foreign(*owner),
                None => Directory::Removed,
            },
        }
    }
}
