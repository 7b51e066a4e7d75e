//! Problems that every batch of a file may share: the first is kept, the others are counted.

use crate::problem::{Problem, Problems};
use std::collections::BTreeMap;

/// The first problem of each category, and the number of repeats.
#[derive(Debug, Default)]
pub(super) struct Repeats(BTreeMap<String, (Problem, u64)>);

impl Repeats {
    /// Records a problem in category `sort`. Only the first is built.
    pub(super) fn add(&mut self, sort: &str, problem: impl FnOnce() -> Problem) {
        match self.0.get_mut(sort) {
            Some((_, more)) => *more = more.saturating_add(1),
            None => {
                self.0.insert(sort.to_owned(), (problem(), 0));
            }
        }
    }

    /// Moves the problems to `problems`, appending the repeat count to each summary.
    pub(super) fn close(&mut self, problems: &mut Problems) {
        for (_, (mut problem, more)) in std::mem::take(&mut self.0) {
            if more > 0 {
                problem.summary.push_str(&format!("; repeated {more} more times in this file"));
            }
            problems.push(problem);
        }
    }
}
