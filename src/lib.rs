//! Reads Apache Kafka's KRaft metadata straight from disk, with no running cluster and without
//! changing any files.
//!
//! A [`Log`] is one node's `__cluster_metadata-0` directory: snapshots and segments. Replaying it
//! gives a [`State`], whose [`Image`] is what Kafka calls the `MetadataImage`.
//!
//! | to get | start at |
//! |---|---|
//! | Batches and records | [`Log::batches`], [`records`] |
//! | Brokers, controllers and topics | [`Image::cluster`], [`Image::topics`], [`metadata`] |
//! | Configs | [`Image::dynamic_configs`], [`Image::static_configs`] |
//! | ACLs | [`Image::acl_bindings`] |
//! | Any object's fields, such as a quota's | [`ids`], [`Object`] |
//! | The differences between two states | [`diff()`] |
//! | A cluster's problems, and what to do | The command `kraftlens audit -o json` |
//!
//! Use `default-features = false` to build only the reader, without the audit, the command line and
//! the browser. The code on this page runs on the demo cluster in `sample-snapshots`, and
//! `examples/` has three small programs.
//!
//! Passwords and keys are printed as `[redacted]`, also by `Debug`. To get one, you have to ask for
//! it: with [`metadata::ConfigValue::reveal`] or [`records::RecordData::to_json_with_secrets`], by
//! matching [`Value::Secret`], or by reading raw bytes. Names come straight from the files, so
//! [`escape`] them before you print them.
//!
//! # Opening
//!
//! Opening fails only if there is nothing to read. Damage is not an [`Error`]. It is recorded as
//! a [`Defect`], with its file, byte position and offset, and reading continues. Check
//! [`State::damage`] before you rely on an image.
//!
//! Files of 1 MiB or more are mapped into memory. **If another process truncates such a file, your
//! program is killed by SIGBUS.** A running Kafka node can truncate its log, so turn off
//! [`LogOptions::mmap`] to read one safely.
//!
//! ```
//! use kraftlens::{Log, LogOptions, State};
//!
//! let log = Log::open("sample-snapshots/demo/controller-3001".as_ref(), &LogOptions::default())?;
//! let state = State::read(log.into());
//! assert_eq!(state.damage().count(), 0);
//!
//! let audit = state.image().topics().by_name("audit").expect("the demo has this topic");
//! assert_eq!(audit.partitions()[0].leader().0, -1, "its only broker is down");
//! # Ok::<(), kraftlens::Error>(())
//! ```
//!
//! # Listing objects
//!
//! Every [`Kind`] of object has named fields, the same as in `kraftlens list` and `docs/fields.md`.
//! A password is a [`Value::Secret`].
//!
//! ```
//! use kraftlens::{Id, Kind, Object, Value, ids};
//! # use kraftlens::{Log, LogOptions, State};
//! # let path = "sample-snapshots/demo/controller-3001";
//! # let log = Log::open(path.as_ref(), &LogOptions::default())?;
//! # let state = State::read(log.into());
//!
//! let brokers = ids(&state, Kind::Broker).into_iter().filter_map(|id| Object::find(&state, id));
//! let fenced = brokers.filter(|broker| broker.get("fenced") == Some(Value::Bool(true)));
//! assert_eq!(fenced.map(|broker| broker.id().clone()).collect::<Vec<_>>(), [Id::Broker(2)]);
//! # Ok::<(), kraftlens::Error>(())
//! ```
//!
//! # Diffing
//!
//! [`LogOptions::at`] gives an earlier state. [`diff()`] streams the differences, so memory use
//! does not grow with their number.
//!
//! ```
//! use kraftlens::{DiffAction, Kind, Log, LogOptions, Moment, Selection, State, Timestamp, diff};
//!
//! let read = |at| {
//!     let options = LogOptions { at, ..LogOptions::default() };
//!     let path = "sample-snapshots/demo/controller-3001";
//!     Log::open(path.as_ref(), &options).map(|log| State::read(log.into()))
//! };
//! let noon = Timestamp(1_796_644_800_000); // 2026-12-07T12:00:00Z
//! let before = read(Some(Moment::Time(noon)))?;
//! let after = read(None)?;
//!
//! let mut deleted = Vec::new();
//! diff(&before, &after, &Selection::default(), &mut |difference| {
//!     if (difference.kind(), difference.action) == (Kind::Topic, DiffAction::Removed) {
//!         deleted.push(difference.selector_text());
//!     }
//!     Ok::<(), kraftlens::Error>(())
//! })?;
//! assert_eq!(deleted, ["topic:invoices"]);
//! # Ok::<(), kraftlens::Error>(())
//! ```

#![deny(missing_docs)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]
#![cfg_attr(
    not(feature = "cli"),
    allow(dead_code, unused_imports, reason = "the screens and commands use the rest")
)]
// `internal` gives a name to nearly everything, so only a build without it shows whether a user of
// the library can name every type: `cargo check --no-default-features`.
#![cfg_attr(
    not(any(feature = "cli", test)),
    deny(unnameable_types),
    allow(unreachable_pub, reason = "the tests reach these items through `internal`")
)]

// Read: every input byte, records, batches and directories.
mod base;
mod log;
mod record;
mod source;

// Rebuild: what each release of Kafka knows, and what a record does.
mod image;
mod kafka;

// View: objects, tree and tables, differences, events.
mod diff;
#[cfg(any(feature = "cli", test))]
mod history;
mod model;
#[cfg(any(feature = "cli", test))]
mod query;

// Judge: what is there, what Kafka would do, what is wrong, what a log says, what to do.
#[cfg(feature = "cli")]
mod answers;
#[cfg(any(feature = "cli", test))]
mod diagnosis;
#[cfg(any(feature = "cli", test))]
mod evidence;
#[cfg(any(feature = "cli", test))]
mod plan;
#[cfg(any(feature = "cli", test))]
mod predict;
#[cfg(feature = "cli")]
mod preview;
#[cfg(any(feature = "cli", test))]
mod server_log;

// Write: repaired metadata, files for others, pages and machine-readable formats.
#[cfg(feature = "cli")]
mod export;
#[cfg(any(feature = "cli", test))]
mod recover;
#[cfg(feature = "cli")]
mod render;

// Drive: the only modules that print.
#[cfg(feature = "cli")]
mod cli;
#[cfg(feature = "cli")]
mod tui;

#[cfg(not(unix))]
compile_error!("kraftlens needs Linux, macOS or another Unix. On Windows, build it in WSL.");

pub use base::error::{Error, ErrorKind, Location, Result};
pub use base::ids::{Epoch, NodeId, Offset, Position, Timestamp, Uuid};
pub use base::problem::{Code, Defect, Defects, Severity};
pub use base::text::escape;
pub use diff::{Action as DiffAction, Difference, Selection, SelectionTerm, diff};
pub use image::{Image, State};
pub use log::{BaseSnapshot, Log, LogOptions, Moment, TrustMode};
pub use model::{FieldChange, Id, Kind, Object, Value, ids};

/// The files of a [`Log`]: segments, snapshots, and the small files beside them.
pub mod files {
    pub use crate::log::{
        FileKind, IgnoredFile, LeaderEpochs, LogFile, MetaProperties, OffsetRange,
        PartitionMetadata, QuorumState, SideFiles,
    };
    pub use crate::model::SideFile;
    pub use crate::source::ArchiveCache;
}

/// The batches and records of a [`Log`]. Start at [`Log::batches`].
pub mod records {
    pub use crate::image::{DecodeError, RecordData};
    pub use crate::log::{
        Batch, BatchHeader, Codec, Origin, Record, RecordError, RecordErrorKind, Records,
    };
    pub use crate::source::RecordRef;
}

/// The parts of an [`Image`]: features, nodes, the quorum, topics, configs and ACLs.
pub mod metadata {
    pub use crate::image::{
        Broker, BrokerList, Cluster as ClusterImage, ConfigResource, Controller, Directories,
        Endpoint, EpochLeader, Features, Partition, PartitionCounts, PartitionView, Provenance,
        Quorum, QuotaEntity, Topic, Topics, Transaction, TransactionEnd, Voter, VoterSet,
    };
    pub use crate::kafka::codes::{
        AclOperation, AclPatternType, AclPermissionType, AclResourceType, ConfigResourceType,
    };
    pub use crate::model::access::AclBinding;
    pub use crate::model::{ConfigValue, DynamicConfig};
    pub use crate::record::{Array, ArrayIter};
}

/// The fields of an [`Object`], and the selectors that narrow a [`diff()`].
pub mod objects {
    pub use crate::model::{Field, FieldType, Fields, NamePattern, NamedValue, Selector};
}

/// The details of a [`Defect`] or an [`Error`].
pub mod problems {
    pub use crate::base::bytes::{CursorError, CursorErrorKind};
    pub use crate::base::error::PermissionDenied;
    pub use crate::base::ids::ParseUuidError;
    pub use crate::base::problem::{
        BoundedProblemList, CausedBy, Command, DataLoss, DefectSpecialCase, RuleCode,
        SalvageableBatch, StartupEffect,
    };
    pub use crate::image::NewerKafkaRecords;
}

/// The types of hidden methods and fields, of the bounds of `Array`, and of those options that only
/// the command line sets.
#[doc(hidden)]
pub mod details {
    pub use crate::base::bytes::Cursor;
    pub use crate::image::{Change, Quota, Tally, TypeTally};
    pub use crate::kafka::codes::ZkMigrationState;
    pub use crate::log::{
        AssumedConfigs, CopySeries, FileGroups, InternalOptions, LiveProbe, MomentRange,
        PartitionData, PassCounts, ReadDepth, ReadProgress, Reading, RecoveredLog, RecoveryFailure,
        Truncation,
    };
    pub use crate::record::schema::{
        DefaultValue, Field, RecordSchema, Schemas, Struct, Type, Versions,
    };
    pub use crate::record::{Decode, SpanSink, Text};
    pub use crate::source::{BufferId, Overlay, SourceBuffers};
}

/// For this package's binary, tests, benchmarks and fuzz targets. It is not part of the library's
/// interface.
#[cfg(any(feature = "cli", test))]
#[doc(hidden)]
pub mod internal {
    macro_rules! expose {
        ($($module:ident),*) => {
            $(pub mod $module {
                pub use crate::$module::*;
            })*
        };
    }

    expose!(
        base, source, record, log, kafka, image, model, query, diff, history, evidence, predict,
        diagnosis, server_log, plan
    );
    expose!(recover);
    #[cfg(feature = "cli")]
    expose!(preview, export, render, tui, cli);
}

// Code shared by unit and integration tests refers to the crate by name.
#[cfg(test)]
extern crate self as kraftlens;

#[cfg(test)]
#[path = "../tests/support/sweep.rs"]
mod sweep;
