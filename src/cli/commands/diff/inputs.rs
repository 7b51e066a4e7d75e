//! The two states that `diff` compares.

use super::DiffArgs;
use crate::base::error::ErrorKind;
use crate::base::text::Utc;
use crate::cli::args::global::GlobalArgs;
use crate::cli::args::when::When;
use crate::cli::outcome::{Failure, usage};
use crate::diff::{are_different_clusters, damage_problems};
use crate::image::State;
use crate::log::Moment;
use std::fmt;
use std::path::Path;

pub(super) struct DiffInput<'a> {
    pub(super) path: &'a Path,
    pub(super) state: State,
}

impl DiffInput<'_> {
    pub(super) fn is_damaged(&self) -> bool {
        damage_problems(&self.state).next().is_some()
    }
}

/// The path, and the point in time as far as it is known.
impl fmt::Display for DiffInput<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let end = self.state.image().provenance();
        write!(f, "{}", self.path.display())?;
        if end.offset.0 >= 0 {
            write!(f, ", offset {}, epoch {}", end.offset, end.epoch)?;
        } else if self.state.image().log().snapshot().is_none_or(|file| file.kind().end().is_some()) {
            f.write_str(", before the first data record")?;
        }
        if end.time.0 >= 0 { write!(f, ", {}", Utc(end.time)) } else { Ok(()) }
    }
}

pub(super) struct DiffInputs<'a> {
    pub(super) before: DiffInput<'a>,
    pub(super) after: DiffInput<'a>,
    /// Whether they are of different clusters, and compared by name.
    pub(super) by_name: bool,
    /// Whether `--from` is a time that the log no longer reaches back to, so that earlier changes are unknown.
    starts_late: bool,
}

impl<'a> DiffInputs<'a> {
    /// Reads both states, each on a thread of its own. With `is_exact`, two clusters are compared like one.
    pub(super) fn load(args: &'a DiffArgs, is_exact: bool, common: &GlobalArgs) -> Result<Self, Failure> {
        let (first, second) = match args.paths.as_slice() {
            [one] if args.from.is_none() => {
                return Err(usage(format!("nothing to compare {} with: add a second PATH or --from", one.display())));
            }
            [one] => (one, one),
            [first, second] => (first, second),
            _ => return Err(usage("diff takes one PATH or two")),
        };
        let resolve = |when: Option<When>, path| {
            Ok::<_, Failure>(common.with_moment(when.map(|when| when.resolve(path, common)).transpose()?))
        };
        let (from, to) = (resolve(args.from, first)?, resolve(args.to, second)?);
        let (before, after) = std::thread::scope(|scope| {
            let after = scope.spawn(|| to.read(second));
            // The thread has already printed its panic.
            (from.read(first), after.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
        });
        let mut starts_late = false;
        let before = match (before, from.at) {
            (Err(error), Some(Moment::Time(time))) if matches!(error.kind(), ErrorKind::MomentUnavailable(_)) => {
                let start = common.open(first)?.available_offsets().first().ok_or(error)?.first;
                starts_late = start.0 > 0;
                if starts_late {
                    common
                        .note(format!("the log begins after {}: changes up to offset {start} are unknown", Utc(time)));
                }
                common.with_moment(Some(Moment::Offset(start))).read(first)?
            }
            (before, _) => before?,
        };
        let after = after?;
        let by_name = args.paths.len() == 2 && !is_exact && are_different_clusters(before.image(), after.image());
        Ok(Self {
            before: DiffInput { path: first, state: before },
            after: DiffInput { path: second, state: after },
            by_name,
            starts_late,
        })
    }

    pub(super) fn is_damaged(&self) -> bool {
        self.before.is_damaged() || self.after.is_damaged()
    }

    /// Whether finding no change proves that there is none.
    pub(super) fn is_complete(&self) -> bool {
        !self.starts_late && !self.is_damaged()
    }

    /// A warning if the states are from different clusters, or in reverse order.
    pub(super) fn caveat(&self) -> Option<String> {
        let [before, after] = [&self.before, &self.after].map(|input| input.state.image());
        if self.by_name {
            let ids = match [before, after].map(|image| image.log().side_files().cluster_id()) {
                [Some(one), Some(other)] if one != other => format!(" ({one} and {other})"),
                _ => String::new(),
            };
            return Some(format!("Two different clusters{ids}, compared by name: without ids, epochs and addresses."));
        }
        let (from, to) = (before.provenance(), after.provenance());
        // A renamed snapshot has no offset, and after a recovery a later state can have a lower one.
        let orders = [(from.offset.0, to.offset.0), (from.time.0, to.time.0)];
        let mut known = orders.iter().filter(|(from, to)| *from.min(to) >= 0);
        let is_backwards = known.clone().any(|(from, to)| from > to) && known.all(|(from, to)| from >= to);
        is_backwards.then(|| "The first state is the later one. Swap them to see what happened.".to_owned())
    }
}
