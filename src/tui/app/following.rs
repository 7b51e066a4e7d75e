//! Follows a running node: polls its log by the clock, and keeps its verdict up to date.

use super::browser::Browser;
use crate::base::ids::Timestamp;
use crate::tui::data::diagnosis::DiagnosisSummary;
use crate::tui::data::liveness::{Liveness, MAX_SILENCE_MS};
use crate::tui::task::{Task, take_if_finished};
use std::sync::Arc;

/// How old the verdict of a node may get while nothing changes. It reads the node's files again.
const MAX_VERDICT_AGE_MS: i64 = 60_000;

/// How often a log that is not followed is checked for new records.
const GROWTH_CHECK_INTERVAL_MS: i64 = 1000;
/// How old the history may get while nothing changes: with an outage, whose duration grows, and
/// without one.
const MAX_OUTAGE_HISTORY_AGE_MS: i64 = 1000;
const MAX_HISTORY_AGE_MS: i64 = 60_000;
/// The history is read again after at least this many times as long as that takes, since the node
/// needs its CPU.
const HISTORY_BACKOFF_FACTOR: i64 = 10;

/// The work that the clock starts.
#[derive(Default)]
pub(super) struct LiveUpdates {
    /// When the followed node was last diagnosed by the clock, and whether its log was silent then.
    last_check: Option<(Timestamp, bool)>,
    last_growth_check: Option<Timestamp>,
    growth_task: Option<Task<bool>>,
    /// Whether the log has grown since it was opened, though Kafka was not seen to run then.
    has_log_grown: bool,
    /// When the history was last asked for, and for how long the screen then waited.
    last_history_refresh: Option<(Timestamp, i64)>,
    is_refreshing_history: bool,
}

impl Browser {
    /// Whether Kafka has been seen to run on these files.
    pub(crate) fn is_running(&self) -> bool {
        self.ctx.input.is_running || self.live.has_log_grown
    }

    /// Tells the views how far the clock is ahead of the last record.
    pub(super) fn update_present(&mut self, now: Option<Timestamp>) {
        let liveness = self.liveness(now);
        self.ctx.live_age_ms = match (liveness, now, self.last_record_time()) {
            (Some(Liveness::Live), Some(now), Some(last)) => now.millis_since(last).max(0),
            _ => 0,
        };

        let silence = liveness.filter(|it| matches!(it, Liveness::Silent | Liveness::Stopped));
        if self.ctx.silence != silence {
            self.ctx.silence = silence;
            self.ctx.results_revision += 1;
        }
    }

    /// Starts to follow a log that has grown since it was opened.
    fn watch_for_growth(&mut self, now: Timestamp) {
        let Some(log_end) = self.ctx.input.log_end.clone() else { return };
        let live = &mut self.live;
        let is_due = live
            .last_growth_check
            .is_none_or(|last| now.millis_since(last) >= GROWTH_CHECK_INTERVAL_MS);
        if is_due && live.growth_task.is_none() {
            live.last_growth_check = Some(now);
            live.growth_task = self.ctx.executor.spawn(move |_| Some(log_end.has_grown())).into();
        }

        if take_if_finished(&mut live.growth_task) == Some(true) {
            live.has_log_grown = true;
            let is_at_rest = self.time_travel.travel_percent().is_none();
            if self.ctx.log_position.is_end && is_at_rest && self.time_travel.following.is_none() {
                self.follow();
                // The new records have just arrived, however old their timestamps are.
                if let Some(following) = &mut self.time_travel.following {
                    following.read_time = Some(now);
                }
            }
        }
    }

    /// NoOp records change no state, but they lengthen the lanes and the outages that go on.
    fn refresh_history_if_due(&mut self, now: Timestamp) {
        let is_busy = self.is_busy();
        let (start, took_ms) = self.live.last_history_refresh.get_or_insert((now, 0));
        let age_ms = now.millis_since(*start);
        if is_busy {
            if self.live.is_refreshing_history {
                *took_ms = age_ms;
            }
            return;
        }
        self.live.is_refreshing_history = false;

        let image = self.ctx.state.image();
        let counts = image.topics().partition_counts();
        let has_outage = counts.offline + counts.under_replicated > 0
            || image.cluster().brokers().values().any(|broker| broker.fenced);
        let max_age_ms = if has_outage { MAX_OUTAGE_HISTORY_AGE_MS } else { MAX_HISTORY_AGE_MS };
        if age_ms >= max_age_ms.max(took_ms.saturating_mul(HISTORY_BACKOFF_FACTOR)) {
            self.live.last_history_refresh = Some((now, 0));
            self.live.is_refreshing_history = true;
            self.ctx.forget_history_index();
            self.ctx.results_revision += 1;
            self.history_is_stale = true;
        }
    }

    /// None if these files are neither followed nor those of a running node.
    pub(crate) fn liveness(&self, now: Option<Timestamp>) -> Option<Liveness> {
        let Some(following) = &self.time_travel.following else {
            return self.is_running().then_some(Liveness::Paused);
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
        if !self.is_running() {
            self.watch_for_growth(now);
        }
        if self.time_travel.following.is_none() {
            return;
        }

        let liveness = self.liveness(Some(now));
        let is_node_running = self.ctx.diagnosis.as_ref().is_some_and(|it| it.is_node_running);
        let is_silent = matches!(liveness, Some(Liveness::Silent | Liveness::Stopped));
        let (verdict_time, was_silent) = *self.live.last_check.get_or_insert((now, false));
        // A silent node may stop at any moment.
        let max_age_ms =
            if is_silent && is_node_running { MAX_SILENCE_MS } else { MAX_VERDICT_AGE_MS };
        let is_due = is_silent != was_silent || now.millis_since(verdict_time) > max_age_ms;
        if is_due && self.diagnosis_task.is_none() && liveness != Some(Liveness::Behind) {
            self.live.last_check = Some((now, is_silent));
            self.diagnosis_task = self
                .ctx
                .spawn(|ctx, progress| DiagnosisSummary::diagnose(ctx, progress).map(Arc::new));
        }

        if liveness == Some(Liveness::Live) {
            self.refresh_history_if_due(now);
        }

        // In a busy cluster, the next state would otherwise arrive before this one is shown.
        if self.held_contents.is_none() {
            self.time_travel.poll(&self.ctx, Some(now));
        }
    }
}
