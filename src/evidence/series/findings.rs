//! What the comparison of copies has turned up. Copies are compared whenever they are read, so a
//! command learns what contradicts the files that its answer is from.

use super::lineage::{Lineage, Relation, find_reset_between};
use super::{Catalog, CopyPeriod, LogCopy, Series, lock};
use crate::base::sort::sort_by_key;
use crate::evidence::Cluster;
use crate::evidence::divergence::altered::find_end;
use crate::evidence::snapshots_and_epochs::{TopicConfigKey, find_configs_of_only_one};
use crate::history::{Contradiction, ContradictionKind, Gap, Version};
use crate::image::State;
use crate::log::{Log, MomentRange, Reset};
use serde::Serialize;
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

/// What is irregular about the copies of one cluster.
#[derive(Clone, Debug, Default, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Findings {
    /// Where the files give two versions of the same time, oldest first.
    pub contradictions: Vec<Contradiction>,
    /// When the cluster was restored, wiped or repaired, oldest first.
    pub resets: Vec<Reset>,
    /// The gaps that count as problems. A receipt lists all gaps by itself.
    #[serde(skip)]
    pub gaps: Vec<Gap>,
}

/// A node that has topic configs which the one that was read lacks, or the other way around.
#[derive(Debug)]
pub(crate) struct OtherConfigs {
    pub state: State,
    pub keys: Vec<TopicConfigKey>,
}

impl Findings {
    fn add(&mut self, new: Contradiction) {
        if !self.contradictions.iter().any(|known| known.is_same_as(&new)) {
            let index = self.contradictions.partition_point(|known| known.from <= new.from);
            self.contradictions.insert(index, new);
        }
    }

    fn add_reset(&mut self, new: Reset) {
        if self.resets.iter().all(|known| known.to != new.to) {
            self.resets.insert(self.resets.partition_point(|known| known.to < new.to), new);
        }
    }
}

impl Catalog {
    /// What contradicts the files that were read for `log`.
    ///
    /// The records of a quorum's nodes are compared only if `is_about_past`: for the present,
    /// choosing a copy has already shown that those they share lead to the same state.
    pub(crate) fn contradictions(&self, log: &Log, is_about_past: bool) -> Vec<Contradiction> {
        let Some(series) = self.series.iter().find(|series| series.contains(log.path())) else {
            return Vec::new();
        };
        if !series.repeats_a_node() {
            if is_about_past && series.copies.len() > 1 {
                series.compare_nodes();
            }
            if let Some(found) = series.find_reset_in_quorum() {
                lock(&series.findings).add(found);
            }
        } else if !is_about_past {
            series.check_snapshots(log);
        }
        lock(&series.findings).contradictions.clone()
    }

    /// The other nodes whose latest state differs from `state` in the configs that Kafka can keep
    /// of a deleted topic. This reads the state of every node.
    pub(crate) fn find_nodes_with_other_configs(&self, state: &State) -> Vec<OtherConfigs> {
        let log = state.image().log();
        let series = self.series.iter().find(|series| series.contains(log.path()));
        let Some(series) = series.filter(|series| !series.repeats_a_node()) else {
            return Vec::new();
        };

        let mut found = Vec::new();
        for copy in series.copies.iter().filter(|copy| copy.path != log.path()) {
            let Ok(other) = series.reader.open(&copy.path) else { continue };
            // Such a config only ever comes from a snapshot.
            if log.snapshot().is_none() && other.snapshot().is_none() {
                continue;
            }
            let other = State::read(Arc::new(other));
            let keys = find_configs_of_only_one(state, &other);
            if !keys.is_empty() {
                found.push(OtherConfigs { state: other, keys });
            }
        }
        found
    }

    /// A clause about the configs that Kafka has left in the snapshots of some nodes. Call it after
    /// [`Self::contradictions`], which finds them.
    pub(crate) fn describe_leftover_configs(&self, log: &Log) -> Option<String> {
        let series = self.series.iter().find(|series| series.contains(log.path()))?;
        let check = lock(series.snapshot_check.as_ref()?);
        let (config, file) = check.leftover_configs.first_key_value()?;

        let mut text = format!("{} has {config}, which other nodes lack", file.display());
        if let more @ 1.. = check.leftover_configs.len() - 1 {
            text += &format!(" (the nodes differ in {more} more)");
        }
        text += ". A bug in Kafka can keep the configs of a deleted topic; see `kraftlens explain \
                 orphan-topic-config`";
        Some(text)
    }

    /// Compares all copies of each cluster that is here at several times, unless that was done.
    /// Each result has the cluster's id.
    pub(crate) fn compare_all_copies(&self) -> Vec<(Option<&str>, Findings)> {
        let mut all = Vec::new();
        for series in self.series.iter().filter(|series| series.repeats_a_node()) {
            let mut history = lock(&series.complete_history);
            if history.is_none() {
                // A damaged newest copy is compared too, but a history does not begin with it.
                let joined = series.join(0, MomentRange::default());
                if series.newest_intact_index() == 0 {
                    *history = joined.ok().map(Arc::new);
                }
            }
            all.push((series.cluster_id(), series.findings_for_receipt()));
        }
        all
    }

    /// A reset between two nodes of a quorum that its diagnosis cannot see, because their logs have
    /// no offset in common.
    pub(crate) fn find_unseen_reset(&self, cluster: &Cluster) -> Option<Contradiction> {
        let path = cluster.best_node().log.path();
        let series = self.series.iter().find(|series| series.contains(path))?;

        // Copies that are in separate clusters were told apart already.
        let is_node = |copy: &LogCopy| cluster.nodes.iter().any(|it| it.log.path() == copy.path);
        if series.repeats_a_node() || !series.copies.iter().all(is_node) {
            return None;
        }
        cluster.find_reset_between_nodes()
    }
}

impl Cluster {
    /// Logs without an offset in common count as one history. This finds the proof that they are
    /// not: a node that was wiped or restored has written a committed offset again.
    pub(crate) fn find_reset_between_nodes(&self) -> Option<Contradiction> {
        if self.non_overlapping_pairs.is_empty() || !self.forks.is_empty() {
            return None;
        }
        let nodes = self.nodes.iter();
        let mut copies: Vec<_> =
            nodes.filter_map(|node| Some((node, CopyPeriod::of_log(&node.log)?))).collect();
        sort_by_key(&mut copies, |(_, period)| period.end().time());

        let ((latest_node, latest), earlier) = copies.split_last()?;
        let latest_log = &latest_node.log;
        for (node, period) in earlier.iter().rev().filter(|it| latest.may_have_rewritten(&it.1)) {
            let shared = latest_node.overlap_with(node);
            let reset = find_reset_between((&node.log, period), (latest_log, latest), &shared);
            if let Some(reset) = reset {
                return Some(describe_reset_in_quorum(reset, node.log.path(), latest_log.path()));
            }
        }
        None
    }
}

impl Series {
    /// Judges the next older copy, and keeps what is irregular about it.
    pub(super) fn compare(
        &self,
        lineage: &mut Lineage,
        copy: &LogCopy,
        log: &Arc<Log>,
    ) -> Relation {
        let relation = lineage.add(log, &copy.period, &self.overlaps);
        match &relation {
            Relation::Altered(found) => lock(&self.findings).add((**found).clone()),
            // A fork within a quorum is for the diagnosis, which knows the voters.
            Relation::Forked(found) if self.repeats_a_node() => {
                lock(&self.findings).add((**found).clone());
            }
            Relation::Former(reset) if self.repeats_a_node() => {
                lock(&self.findings).add_reset(*reset);
            }
            _ => {}
        }
        relation
    }

    pub(super) fn check_snapshots(&self, log: &Log) {
        let Some(snapshot_check) = &self.snapshot_check else { return };
        let found = lock(snapshot_check).check(log);
        for mut contradiction in found {
            end_if_resolved(&mut contradiction, log);
            lock(&self.findings).add(contradiction);
        }
    }

    /// Notes where the clock of a joined log goes back, and which contradictions end in it.
    pub(super) fn review_joined_log(&self, log: &Log) {
        let mut findings = lock(&self.findings);
        for contradiction in &mut findings.contradictions {
            end_if_resolved(contradiction, log);
        }
        for step in Contradiction::find_clock_steps(log) {
            findings.add(step);
        }
    }

    /// Clocks of different leaders never agree exactly, and that says nothing against the files.
    pub(super) fn findings_for_receipt(&self) -> Findings {
        let mut findings = lock(&self.findings).clone();
        findings.contradictions.retain(|it| it.kind != ContradictionKind::Clock);
        findings
    }

    fn compare_nodes(&self) {
        self.compared_nodes.get_or_init(|| {
            let mut lineage = self.new_lineage();
            for copy in &self.copies {
                let Ok(log) = self.reader.open(&copy.path).map(Arc::new) else { continue };
                self.compare(&mut lineage, copy, &log);
                self.check_snapshots(&log);
            }
        });
    }

    /// Opens no file unless the periods suggest a reset.
    fn find_reset_in_quorum(&self) -> Option<Contradiction> {
        let latest = self.copies.iter().max_by_key(|copy| copy.period.end().time())?;
        for former in self.copies.iter().filter(|it| latest.period.may_have_rewritten(&it.period)) {
            if let Some(reset) = self.find_reset(former, latest) {
                return Some(describe_reset_in_quorum(reset, &former.path, &latest.path));
            }
        }
        None
    }
}

/// One copy of each node does not show whether the cluster was reset, or only one of its nodes. So
/// it is unknown which log was in effect after the `former` one ends.
fn describe_reset_in_quorum(reset: Reset, former: &Path, newest: &Path) -> Contradiction {
    let first_offset = reset.former_last_offset.plus(1);
    let rewritten = Version {
        file: newest.display().to_string(),
        content: format!("a later log that uses offset {} again", reset.first_offset),
    };
    let original = Version {
        file: former.display().to_string(),
        content: format!("a log up to offset {}", reset.former_last_offset),
    };
    Contradiction {
        kind: ContradictionKind::Records,
        from: reset.from,
        to: None,
        first_offset,
        last_offset: None,
        versions: [rewritten, original],
        found_at: first_offset,
        objects: BTreeSet::new(),
    }
}

/// Records that differ are not ended this way: the later record may be one of them.
fn end_if_resolved(contradiction: &mut Contradiction, log: &Log) {
    if contradiction.kind == ContradictionKind::Snapshot
        && contradiction.to.is_none()
        && let Some(end) = find_end(contradiction, log)
    {
        contradiction.end_at(end);
    }
}
