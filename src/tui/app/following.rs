//! Follows a running node: polls its log by the clock, and keeps its verdict up to date.

use super::browser::Browser;
use crate::base::ids::Timestamp;
use crate::tui::data::diagnosis::DiagnosisSummary;
use crate::tui::data::liveness::{Liveness, MAX_SILENCE_MS};

/// How old the verdict of a node may get while nothing changes. It reads the node's files again.
const MAX_VERDICT_AGE_MS: i64 = 60_000;

impl Browser {
    /// None if these files are neither followed nor those of a running node.
    pub(crate) fn liveness(&self, now: Option<Timestamp>) -> Option<Liveness> {
        let Some(following) = &self.time_travel.following else {
            return self.ctx.input.is_running.then_some(Liveness::Paused);
        };
        let last_record = self.last_record_time()?;
        let is_overdue = |time: Timestamp| time.millis_since(last_record) > MAX_SILENCE_MS;
        if !is_overdue(now?) {
            return Some(Liveness::Live);
        }
        // Only a poll that found nothing shows silence. None is made while the user types.
        if following.has_grown || !following.read_time.is_some_and(is_overdue) {
            return Some(Liveness::Behind);
        }

        // A stopped node can only be told from a copy of its files if it was seen to run.
        let has_stopped = self.ctx.input.is_running
            && self.ctx.diagnosis.as_ref().is_some_and(|diagnosis| !diagnosis.is_node_running);
        Some(if has_stopped { Liveness::Stopped } else { Liveness::Silent })
    }

    /// The time from which the age of the screen counts.
    pub(crate) fn last_record_time(&self) -> Option<Timestamp> {
        let following = self.time_travel.following.as_ref();
        following.and_then(|following| following.arrival_time).or(self.ctx.log_position.time)
    }

    pub(super) fn follow(&mut self) {
        self.time_travel.follow();
        self.time_travel.shows_time_bar = self.ctx.mark.is_some();
    }

    pub(super) fn toggle_following(&mut self, now: Option<Timestamp>) {
        if self.time_travel.following.take().is_none() {
            self.follow();
            self.time_travel.poll(&self.ctx, now);
        }
    }

    /// Polls the log that is followed, and checks the cluster again if that is due.
    pub(super) fn tick(&mut self, now: Timestamp) {
        if self.time_travel.following.is_none() {
            return;
        }

        let liveness = self.liveness(Some(now));
        let is_node_running = self.ctx.diagnosis.as_ref().is_some_and(|it| it.is_node_running);
        let is_silent = matches!(liveness, Some(Liveness::Silent | Liveness::Stopped));
        let (verdict_time, was_silent) = *self.last_check.get_or_insert((now, false));
        // A silent node may stop at any moment.
        let max_age_ms =
            if is_silent && is_node_running { MAX_SILENCE_MS } else { MAX_VERDICT_AGE_MS };
        let is_due = is_silent != was_silent || now.millis_since(verdict_time) > max_age_ms;
        if is_due && self.diagnosis_task.is_none() && liveness != Some(Liveness::Behind) {
            self.last_check = Some((now, is_silent));
            self.diagnosis_task = self.ctx.spawn(DiagnosisSummary::diagnose);
        }

        self.time_travel.poll(&self.ctx, Some(now));
    }
}
