//! Config keys with the types of their values. The text of a config is parsed here and nowhere else.

use crate::kafka::configs::{self, Scope};
use std::cmp::Ordering;
use std::collections::BTreeSet;
use std::fmt;

pub(crate) const MIN_ISR: Key<i32> = Key::of_topic("min.insync.replicas");
pub(crate) const UNCLEAN_ELECTION: Key<bool> = Key::of_topic("unclean.leader.election.enable");
pub(crate) const CLEANUP_POLICY: Key<CleanupPolicy> = Key::of_topic("cleanup.policy");
pub(crate) const RETENTION_MS: Key<Limit> = Key::of_topic("retention.ms");
pub(crate) const RETENTION_BYTES: Key<Limit> = Key::of_topic("retention.bytes");

pub(crate) const BROKER_RACK: Key<Option<String>> = Key::of_node("broker.rack");
pub(crate) const NUM_PARTITIONS: Key<i32> = Key::of_node("num.partitions");
pub(crate) const DEFAULT_REPLICATION_FACTOR: Key<i32> = Key::of_node("default.replication.factor");
/// Empty if no authorizer is enabled.
pub(crate) const AUTHORIZER: Key<String> = Key::of_node("authorizer.class.name");
pub(crate) const SUPER_USERS: Key<SuperUsers> = Key::of_node(configs::SUPER_USERS_KEY);
// Kafka: StandardAuthorizer.getDefaultResult takes any other text for false.
pub(crate) const ALLOW_EVERYONE: Key<bool> = Key {
    parser: |text| Some(bool::from_text(text).unwrap_or(false)),
    ..Key::of_node(configs::ALLOW_EVERYONE_KEY)
};

pub(crate) const STANDARD_AUTHORIZER: &str =
    "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

/// A config whose values have the type `T`.
#[derive(Debug)]
pub(crate) struct Key<T> {
    pub name: &'static str,
    pub(super) scope: Scope,
    parser: fn(&str) -> Option<T>,
}

impl<T> Clone for Key<T> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<T> Copy for Key<T> {}

impl<T: ConfigType> Key<T> {
    /// A topic config. A node's value is the one that it gives the topics which do not set it.
    pub(crate) const fn of_topic(name: &'static str) -> Self {
        Self { name, scope: Scope::Topic, parser: T::from_text }
    }

    /// A config of brokers or controllers.
    pub(crate) const fn of_node(name: &'static str) -> Self {
        Self { name, scope: Scope::Broker, parser: T::from_text }
    }

    /// `None` if Kafka rejects the text. Check first that it is not masked or from a provider,
    /// unless `T` is a number, a flag or a policy.
    // Kafka: ConfigDef.parseType.
    pub(crate) fn parse(self, text: &str) -> Option<T> {
        (self.parser)(text.trim_ascii())
    }
}

/// The type of a config's value.
pub(crate) trait ConfigType: Clone + Default + PartialEq {
    /// `text` is trimmed.
    fn from_text(text: &str) -> Option<Self>;

    /// The value of a config that is not set, and has no default.
    fn from_null() -> Option<Self> {
        Some(Self::default())
    }

    /// Empty if there are too many to try.
    fn all_values() -> Vec<Self> {
        Vec::new()
    }
}

impl ConfigType for bool {
    fn from_text(text: &str) -> Option<Self> {
        text.to_ascii_lowercase().parse().ok()
    }

    fn all_values() -> Vec<Self> {
        vec![false, true]
    }
}

macro_rules! integer_config_type {
    ($($integer:ty),*) => {$(
        impl ConfigType for $integer {
            fn from_text(text: &str) -> Option<Self> {
                text.parse().ok()
            }

            fn from_null() -> Option<Self> {
                None
            }
        }
    )*};
}
integer_config_type!(i32, i64, u32);

impl ConfigType for String {
    fn from_text(text: &str) -> Option<Self> {
        Some(text.to_owned())
    }
}

/// A comma-separated list.
impl ConfigType for Vec<String> {
    fn from_text(text: &str) -> Option<Self> {
        let items = text.split(',').map(str::trim_ascii);
        Some(items.filter(|item| !item.is_empty()).map(str::to_owned).collect())
    }
}

/// For a config in which null means something else than any text.
impl<T: ConfigType> ConfigType for Option<T> {
    fn from_text(text: &str) -> Option<Self> {
        T::from_text(text).map(Some)
    }
}

/// A retention time or size. No limit is greater than any other.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Limit(Option<i64>);

impl Limit {
    pub(crate) const NONE: Self = Self(None);

    /// Any negative number means no limit.
    pub(crate) const fn new(number: i64) -> Self {
        if number < 0 { Self::NONE } else { Self(Some(number)) }
    }

    /// `None` for no limit.
    pub(crate) fn get(self) -> Option<i64> {
        self.0
    }

    /// -1 for no limit.
    pub(crate) fn to_number(self) -> i64 {
        self.0.unwrap_or(-1)
    }
}

impl Ord for Limit {
    fn cmp(&self, other: &Self) -> Ordering {
        (self.0.is_none(), self.0).cmp(&(other.0.is_none(), other.0))
    }
}

impl PartialOrd for Limit {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl ConfigType for Limit {
    fn from_text(text: &str) -> Option<Self> {
        i64::from_text(text).map(Self::new)
    }
}

/// What a broker does with a topic's old messages. An empty policy keeps them all.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct CleanupPolicy {
    pub compacts: bool,
    pub deletes: bool,
}

impl ConfigType for CleanupPolicy {
    fn from_text(text: &str) -> Option<Self> {
        let mut policy = Self::default();
        for item in text.split(',').map(str::trim_ascii) {
            match item {
                "compact" => policy.compacts = true,
                "delete" => policy.deletes = true,
                "" => {}
                _ => return None,
            }
        }
        Some(policy)
    }

    fn all_values() -> Vec<Self> {
        let pairs = [(false, true), (true, false), (true, true), (false, false)];
        pairs.map(|(compacts, deletes)| Self { compacts, deletes }).to_vec()
    }
}

impl fmt::Display for CleanupPolicy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match (self.compacts, self.deletes) {
            (true, true) => "compact,delete",
            (true, false) => "compact",
            (false, true) => "delete",
            (false, false) => "",
        })
    }
}

/// The principals in `super.users`. An entry may have a secret joined to it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct SuperUsers(pub BTreeSet<String>);

impl ConfigType for SuperUsers {
    fn from_text(text: &str) -> Option<Self> {
        // Kafka compares these as texts, so User:* is no wildcard here.
        let entries = text.split(';').map(str::trim_ascii);
        let users = entries.filter(|user| user.contains(':') && *user != "User:*");
        Some(Self(users.map(str::to_owned).collect()))
    }
}
