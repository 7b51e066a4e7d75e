//! Reads Apache Kafka's KRaft metadata straight from disk, with no running cluster and without
//! changing any files.
//!
//! A [`Log`] is one node's `__cluster_metadata-0` directory: snapshots and segments. Replaying it
//! gives a [`State`], whose [`Image`] is what Kafka calls the `MetadataImage`. To audit a cluster,
//! [`collect`] finds its nodes, [`diagnose`] finds its problems, and [`plan`] lists what to do.
//!
//! The examples run on the demo cluster in `sample-snapshots`. Use `default-features = false` to
//! leave out the command line and the browser.
//!
//! # Opening
//!
//! Opening fails only if there is nothing to read. Damage is not an [`Error`]. It is recorded as
//! a [`Defect`], with its file, byte position and offset, and reading continues.
//!
//! ```
//! use kraftlens::{Log, LogOptions, State};
//!
//! let log = Log::open("sample-snapshots/demo/controller-3001".as_ref(), &LogOptions::default())?;
//! let state = State::read(log.into());
//! assert!(!state.defects().has_damage_errors());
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
//! [`LogOptions::at`] gives an earlier state. [`diff`] streams the differences, so memory use does
//! not grow with their number.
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
//!
//! # Diagnosing
//!
//! Pass the directories or archives of all nodes together, because some problems, such as a split
//! brain, only show up across nodes. Match on a problem's [`Code`], never on its text.
//!
//! ```
//! use kraftlens::{DiagnoseOptions, LogOptions, collect, diagnose};
//!
//! let evidence = collect(&["sample-snapshots/demo".into()], &[], &LogOptions::default());
//! // A node that cannot be read could change any conclusion.
//! assert!(evidence.read_errors.is_empty());
//! let cluster = &evidence.clusters[0];
//! assert_eq!(cluster.nodes.len(), 3);
//!
//! let diagnosis =
//!     diagnose(cluster, &DiagnoseOptions::default(), &()).expect("`()` never cancels");
//! assert_eq!(diagnosis.causes[0].problem.code.as_str(), "broker-down");
//! ```
//!
//! # Planning
//!
//! A [`Plan`] is a list of typed steps. It has been simulated on the files, and reports what it
//! would lose. [`assess`] runs both the diagnosis and the planning, as the commands do.
//!
//! ```
//! use kraftlens::{Safety, plan};
//! # use kraftlens::{DiagnoseOptions, LogOptions, collect, diagnose};
//! # let evidence = collect(&["sample-snapshots/demo".into()], &[], &LogOptions::default());
//! # let cluster = &evidence.clusters[0];
//! # let diagnosis = diagnose(cluster, &DiagnoseOptions::default(), &()).unwrap();
//!
//! let plan = plan(cluster, &diagnosis);
//! assert_eq!(plan.safety, Safety::Safe);
//! assert!(!plan.steps.is_empty());
//! for step in &plan.steps {
//!     println!("{}", step.describe(cluster));
//! }
//! ```

#![deny(missing_docs)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]
#![cfg_attr(
    not(feature = "cli"),
    allow(dead_code, unused_imports, reason = "the screens and commands use the rest")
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
mod history;
mod model;
mod query;

// Judge: what is there, what Kafka would do, what is wrong, what to do.
mod diagnosis;
mod evidence;
mod plan;
mod predict;

// Write: repaired metadata, files for others, pages and machine-readable formats.
#[cfg(feature = "cli")]
mod export;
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
pub use base::problem::{
    AffectedObject, AffectedObjects, Code, Command, Consequence, ConsequenceKind, DataLoss, Defect,
    DefectSpecialCase, Defects, Fix, Problem, Severity, StartupEffect,
};
pub use diagnosis::{Cause, DiagnoseOptions, Diagnosis, MaxAge, Scope, Situation, diagnose};
pub use diff::{Action as DiffAction, Difference, Selection, SelectionTerm, diff};
pub use evidence::{Cluster, Evidence, Node, NodeIndex, Sighting, collect};
pub use image::{
    Broker, BrokerList, Cluster as ClusterImage, Controller, Features, Image, Partition,
    PartitionView, Progress, Provenance, Quorum, State, Topic, Topics, Voter, VoterSet,
};
pub use log::{
    BaseSnapshot, LiveProbe, Log, LogOptions, Moment, ServerProperties, SystemProbe, TrustMode,
};
pub use model::{FieldChange, Id, Kind, Object, Value, ids};
pub use plan::{Action, Assessment, Condition, FileEdit, Plan, Safety, Step, assess, plan};
pub use predict::{Loss, ReplicaFate, ReplicaLoss};

/// For this package's binary, tests, benchmarks and fuzz targets. It is not part of the library's
/// interface.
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
        diagnosis, plan
    );
    expose!(recover);
    #[cfg(feature = "cli")]
    expose!(export, render, tui, cli);
}

// Code shared by unit and integration tests refers to the crate by name.
#[cfg(test)]
extern crate self as kraftlens;

#[cfg(test)]
#[path = "../tests/support/sweep.rs"]
mod sweep;
