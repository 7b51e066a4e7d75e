//! Carries out one node's part of a plan. This is the only code that changes Kafka's files.
//!
//! Each log directory gets a backup directory. The new files are first written to its `new`; after
//! that, every step is one rename: old entries move to its `old`, and new ones into their place.
//! `meta.properties` leaves first and returns last, so that Kafka cannot start in between. No
//! journal is kept: where the entries are shows which steps are done.
//!
//! This may run as root, in directories that another user changes meanwhile. So each is opened
//! once, and every change is made relative to that handle, without following a link.
//!
//! The backup stays inside the log directory, since that is often the root of a volume. A broker
//! fails on any directory there that is not named like a partition, but skips those of the metadata
//! topic. That is why the backup is named `__cluster_metadata-0.kraftlens-*`.

#![allow(
    clippy::disallowed_methods,
    reason = "apply changes the log directories themselves, so it cannot run on a copy"
)]

mod dir_handle;
mod disk;
mod lock;
mod matching;
mod owner;
mod partition_files;
mod segments;
mod startup_check;

pub use disk::Move;

use super::{DiskPlan, Reason, RecoveryPlan, Refusal};
use crate::log::ServerProperties;
use crate::plan::repair::META_PROPERTIES;
use disk::DiskRepair;
use owner::Owner;
use std::path::{Path, PathBuf};

/// One change to the disk. A kill between two of them, or within one, leaves a state from which
/// both directions work. A number is the index of a log directory, in the given order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// Give `.lock` to Kafka's user.
    HandOverLock(usize),
    /// Write the new files into the backup directory.
    Stage(usize),
    /// Move one entry.
    Rename(usize, Move),
    /// Make the renames so far durable.
    Sync,
    /// Remove what was staged.
    Unstage(usize),
}

/// No step of one phase may reach a disk before those of the phase before it.
#[derive(Default)]
struct Phases {
    prepare: Vec<Step>,
    identity_out: Vec<Step>,
    others_out: Vec<Step>,
    others_in: Vec<Step>,
    identity_in: Vec<Step>,
    clean_up: Vec<Step>,
}

impl Phases {
    fn move_out(&mut self, disk: usize, entry: Move) {
        let is_identity = entry.from == META_PROPERTIES;
        let phase = if is_identity { &mut self.identity_out } else { &mut self.others_out };
        phase.push(Step::Rename(disk, entry));
    }

    fn move_in(&mut self, disk: usize, entry: Move) {
        let is_identity = entry.to == META_PROPERTIES;
        let phase = if is_identity { &mut self.identity_in } else { &mut self.others_in };
        phase.push(Step::Rename(disk, entry));
    }

    fn into_steps(self) -> Vec<Step> {
        let Self { prepare, identity_out, others_out, others_in, identity_in, clean_up } = self;
        let mut steps = Vec::new();
        for phase in [prepare, identity_out, others_out, others_in, identity_in, clean_up] {
            if !phase.is_empty() {
                steps.extend(phase);
                steps.push(Step::Sync);
            }
        }
        steps
    }
}

/// One node's log directories, locked and checked against a plan.
#[derive(Debug)]
pub struct NodeRepair<'a> {
    pub(crate) plan: &'a RecoveryPlan,
    pub(crate) owner: Owner,
    disks: Vec<DiskRepair<'a>>,
    config: Option<ServerProperties>,
    /// The plan's file of [messages](super::Messages). It is only opened if this node needs it.
    pub messages: Option<PathBuf>,
}

impl<'a> NodeRepair<'a> {
    /// Locks all log directories of a node until the result is dropped, and finds each in the plan.
    /// An empty disk needs `config`, unless the node's server.properties is beside it.
    ///
    /// # Errors
    /// When Kafka is running or has run, or the directories are not exactly those that the plan was
    /// made for.
    pub fn lock_and_check(
        plan: &'a RecoveryPlan,
        node: i32,
        dirs: &[PathBuf],
        config: Option<ServerProperties>,
    ) -> Result<Self, Refusal> {
        plan.check_new_files()?;

        let disks = matching::lock_and_match(plan, node, dirs, config.as_ref())?;
        let owner = Owner::decide(&disks)?;
        for disk in &disks {
            disk.lock.hand_over_if_new(&owner)?;
        }
        Ok(Self { plan, owner, disks, config, messages: None })
    }

    /// Each log directory, with its part of the plan and its backup directory.
    pub fn disk_repairs(&self) -> impl Iterator<Item = (&Path, &DiskPlan, PathBuf)> {
        self.disks.iter().map(|disk| {
            let path = disk.dir().path.as_path();
            (path, disk.plan, path.join(&disk.backup_name))
        })
    }

    /// The steps that are left to apply the plan. Empty if it is applied.
    ///
    /// # Errors
    /// When we lack a right that one of them needs, or Kafka's user lacks one to start. Also when
    /// the messages that this node gets are missing.
    pub fn remaining_steps(&self) -> Result<Vec<Step>, Refusal> {
        let mut phases = Phases::default();
        for (index, disk) in self.disks.iter().enumerate() {
            startup_check::check_kept_entries(disk, &self.owner)?;
            if !disk.is_staged()? {
                disk.check_messages(self.messages.as_deref())?;
                phases.prepare.push(Step::Stage(index));
            }
            for entry in disk.outgoing()?.pending {
                phases.move_out(index, entry);
            }
            for entry in disk.incoming()?.pending {
                phases.move_in(index, entry);
            }
        }
        self.checked_steps(phases)
    }

    /// The steps that take back all that was applied. Empty if nothing was.
    ///
    /// # Errors
    /// When we lack a right that one of them needs.
    pub fn undo_steps(&self) -> Result<Vec<Step>, Refusal> {
        let mut phases = Phases::default();
        for (index, disk) in self.disks.iter().enumerate() {
            for entry in disk.incoming()?.done.iter().rev() {
                phases.move_out(index, entry.reversed());
            }
            for entry in disk.outgoing()?.done {
                phases.move_in(index, entry.reversed());
            }
            if disk.dir().has(&disk.backup_name)? {
                phases.clean_up.push(Step::Unstage(index));
            }
        }
        self.checked_steps(phases)
    }

    fn checked_steps(&self, mut phases: Phases) -> Result<Vec<Step>, Refusal> {
        for (index, disk) in self.disks.iter().enumerate() {
            if disk.lock.needs_handover(&self.owner)? {
                phases.prepare.push(Step::HandOverLock(index));
            }
        }

        let steps = phases.into_steps();
        for step in &steps {
            match step {
                Step::HandOverLock(index) | Step::Stage(index) => {
                    self.owner.check_assignable(self.disks[*index].dir())?;
                }
                Step::Rename(index, Move { from, to }) => {
                    self.disks[*index].check_may_move(from)?;
                    self.disks[*index].check_may_move(to)?;
                }
                Step::Unstage(index) => {
                    self.disks[*index].check_may_move(&self.disks[*index].backup_name)?;
                }
                Step::Sync => {}
            }
        }
        Ok(steps)
    }

    /// Reads the directories again.
    ///
    /// # Errors
    /// When anything but the steps of this plan has changed them.
    pub fn check_unchanged(&self) -> Result<(), Refusal> {
        for disk in &self.disks {
            disk.lock.check_in_place()?;
            disk.check_matches_plan(
                self.plan,
                matching::read_checksums(disk.dir(), &[disk.plan])?,
            )?;
        }
        Ok(())
    }

    /// Checks the repaired node as `verify` does.
    ///
    /// # Errors
    /// When Kafka could not start on it.
    pub fn check_startup(&self) -> Result<(), Refusal> {
        let dirs: Vec<_> = self.disks.iter().map(|disk| disk.dir().path.clone()).collect();
        let Some(obstacle) = startup_check::find_obstacle(&dirs, self.config.as_slice()) else {
            return Ok(());
        };
        Err(Reason::WouldNotStart.refuse(
            format!("the plan was applied, but Kafka would fail to start on this node: {obstacle}"),
            "do not start any node yet. For the fix, run `kraftlens verify` on these \
             directories, then run this command again",
        ))
    }

    /// Takes one step.
    ///
    /// # Errors
    /// When the disk refuses, or the step meets a link or a change. Nothing is lost then.
    pub fn execute(&self, step: &Step) -> Result<(), Refusal> {
        self.try_execute(step).map_err(|mut refusal| {
            refusal.hint += ". Nothing is lost, but do not start this node: run the same command \
                 again, with or without --undo";
            refusal
        })
    }

    fn try_execute(&self, step: &Step) -> Result<(), Refusal> {
        self.disks.iter().try_for_each(DiskRepair::check_layout)?;
        match step {
            Step::HandOverLock(index) => self.disks[*index].lock.hand_over(&self.owner),
            Step::Stage(index) => {
                self.disks[*index].stage(self.plan, self.messages.as_deref(), &self.owner)
            }
            Step::Rename(index, Move { from, to }) => self.disks[*index].dir().rename(from, to),
            Step::Sync => self.disks.iter().try_for_each(DiskRepair::sync),
            Step::Unstage(index) => self.disks[*index].unstage(self.plan),
        }
    }
}
