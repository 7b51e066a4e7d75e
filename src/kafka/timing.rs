//! How long things take in a healthy cluster, in milliseconds. No file shows these limits, and
//! several checks depend on each.

/// The default of `broker.session.timeout.ms`, after which a dead broker is fenced.
pub(crate) const DEFAULT_SESSION_TIMEOUT_MS: i64 = 9_000;

/// How long a running node may take to fetch a record and to act on it. An idle leader writes two
/// records a second, so a node whose last one is older is cut off.
pub(crate) const MAX_LAG_MS: i64 = 60_000;

/// How long a broker may take to create the directory of a new partition.
pub(crate) const MAX_PARTITION_CREATION_MS: i64 = 5_000;

/// How long a node that is started or restarted may take to register.
pub(crate) const MAX_RESTART_MS: i64 = 5 * 60_000;

/// How far apart the copies of one backup may be, since the nodes are copied one after the other.
pub(crate) const MAX_BACKUP_SPREAD_MS: i64 = 60 * 60_000;

/// How far the time of a message may be off. Producers set it, perhaps in the wrong time zone.
pub(crate) const MAX_PRODUCER_CLOCK_SKEW_MS: i64 = 24 * 60 * 60_000;
