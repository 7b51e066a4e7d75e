//! Copies of one log: the samples that real nodes left, the split quorum of the cases, and logs built to
//! part in one way each.

use crate::support::{numbers, project, samples, walk};
use kraftlens::compare::{Cluster, Committed, Comparison, Reading, Relation, Verdict};
use kraftlens::ids::{Epoch, NodeId, Offset, Timestamp};
use kraftlens::image::State;
use kraftlens::log::writer::{BatchWriter, CheckpointWriter, checkpoint_name, control_key, segment_name};
use kraftlens::log::{Log, Options};
use std::path::Path;
use std::sync::Arc;

fn open(path: &Path) -> State {
    let log = Log::open(path, &Options::default());
    State::read(Arc::new(log.unwrap_or_else(|error| panic!("{error}"))))
}

fn compare(states: &[State]) -> Comparison {
    kraftlens::compare::compare(states, &Options::default())
}

fn of_sample(sample: &str, folders: &[&str]) -> Comparison {
    let states: Vec<State> = folders.iter().map(|folder| open(&samples().join(sample).join(folder))).collect();
    compare(&states)
}

fn only(comparison: &Comparison) -> &Cluster {
    let [cluster] = comparison.clusters.as_slice() else {
        panic!("{comparison:?}");
    };
    cluster
}

/// A node's directory in the making: a log of batches, meta.properties, snapshots.
struct Node {
    folder: tempfile::TempDir,
    log: Vec<u8>,
    next: Offset,
}

impl Node {
    fn new(id: i32) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let text = format!("version=1\nnode.id={id}\ncluster.id=oOvQ5XjpT86iArlF57tUuw\n");
        std::fs::write(folder.path().join("meta.properties"), text).unwrap();
        std::fs::create_dir(folder.path().join("__cluster_metadata-0")).unwrap();
        Self { folder, log: Vec::new(), next: Offset(0) }
    }

    fn batch(&self, epoch: i32) -> BatchWriter {
        BatchWriter::new(self.next, Epoch(epoch), Timestamp(1_767_225_600_000 + self.next.0))
    }

    fn add(&mut self, batch: &BatchWriter) {
        batch.write(&mut self.log);
        self.next = batch.next_offset();
    }

    /// A LeaderChange, by hand: version, leader, voters, granting voters, no tags.
    fn leader(mut self, epoch: i32, leader: i32, voters: &[i32], granting: &[i32]) -> Self {
        let mut value = vec![0, 0];
        value.extend(leader.to_be_bytes());
        for nodes in [voters, granting] {
            value.push(u8::try_from(nodes.len()).unwrap() + 1);
            for node in nodes {
                value.extend(node.to_be_bytes());
                value.push(0);
            }
        }
        value.push(0);
        let batch = self.batch(epoch).control();
        let batch = batch.record(Some(&control_key(2)), Some(&value));
        self.add(&batch);
        self
    }

    /// So many batches of one NoOpRecord: frame version 1, apiKey 20, version 0, no tags.
    fn noops(mut self, epoch: i32, count: usize) -> Self {
        for _ in 0..count {
            let batch = self.batch(epoch).record(None, Some(&[1, 20, 0, 0]));
            self.add(&batch);
        }
        self
    }

    /// A FeatureLevelRecord of metadata.version, which makes a record unlike a NoOp.
    fn level(mut self, epoch: i32, level: u8) -> Self {
        let mut value = vec![1, 12, 0, 17];
        value.extend(b"metadata.version");
        value.extend([0, level, 0]);
        let batch = self.batch(epoch).record(None, Some(&value));
        self.add(&batch);
        self
    }

    fn checkpoint(self, end: i64, epoch: i32) -> Self {
        let time = Timestamp(1_767_225_600_000);
        let writer = CheckpointWriter::new(Epoch(epoch), time, time, &[]);
        let path = self.folder.path().join("__cluster_metadata-0");
        let name = checkpoint_name(Offset(end), Epoch(epoch));
        std::fs::write(path.join(name), writer.finish()).unwrap();
        self
    }

    fn state(self) -> State {
        self.written()
    }

    /// Its state, while its files stay.
    fn written(&self) -> State {
        let path = self.folder.path().join("__cluster_metadata-0");
        std::fs::write(path.join(segment_name(Offset(0))), &self.log).unwrap();
        open(&path)
    }
}

// Kafka's records of the four logs end at 232, 235, 233 and 186; the voters record of the newest says
// that 3001 and 3002 are the voters.
#[test]
fn the_dynamic_sample_is_one_history_with_tails() {
    let folders = ["broker-1", "controller-3001", "controller-3002", "controller-3003"];
    let comparison = of_sample("kafka-4.4.0-dynamic", &folders);
    let cluster = only(&comparison);
    assert_eq!(cluster.verdict(), Verdict::OneHistory);
    let [history] = cluster.histories.as_slice() else {
        panic!("{cluster:?}");
    };
    assert_eq!(history.copies, [1, 2, 0, 3]);
    let common: Vec<_> = history.overlaps.iter().map(|o| o.last_common).collect();
    let at = |offset| Some((Offset(offset), Epoch(1)));
    assert_eq!(common, [at(233), at(232), at(186)]);
    let majority = Committed::Majority { copies: 2, voters: 2 };
    assert_eq!((history.committed, history.because), (Offset(234), majority));
    assert_eq!(cluster.best.copy, 1);
}

// Kafka's records end at 164 (before the upgrade), 278, 279 and 278; the last epochs are 1, 2, 3 and 2.
#[test]
fn the_static_sample_is_one_history_and_one_disk_twice() {
    let folders = ["before-upgrade-controller-3001", "broker-1", "controller-3001", "controller-3002"];
    let comparison = of_sample("kafka-3.9.2-static", &folders);
    assert_eq!(comparison.same_directory, [(0, 2)]);
    let cluster = only(&comparison);
    assert_eq!(cluster.verdict(), Verdict::OneHistory);
    let history = &cluster.histories[0];
    assert_eq!(history.copies, [2, 1, 3, 0]);
    let common: Vec<_> = history.overlaps.iter().map(|o| o.last_common).collect();
    assert_eq!(common, [Some((Offset(278), Epoch(2))), Some((Offset(278), Epoch(2))), Some((Offset(164), Epoch(1))),]);
    // 279 is the only record of epoch 3, and one of two voters has it; both have all before it.
    assert_eq!(history.committed, Offset(279));
}

#[test]
fn two_quorums_are_told_by_who_voted() {
    let cases = crate::support::project().join("tests/cases/BR-17-two-histories");
    let states = ["controller-1", "controller-2"].map(|node| open(&cases.join(node)));
    let comparison = compare(&states);
    let cluster = only(&comparison);
    assert_eq!(cluster.verdict(), Verdict::SplitBrain);
    let [fork] = cluster.forks.as_slice() else {
        panic!("{cluster:?}");
    };
    assert_eq!((fork.left, fork.right), (1, 0));
    assert_eq!(fork.overlap.last_common, Some((Offset(39), Epoch(2))));
    assert_eq!(fork.overlap.difference.unwrap().offset, Offset(40));
    // The leader, its epoch, and its only vote.
    assert!(crate::support::has_facts(&fork.reasons[0], &["leader 2", "epoch 4", "2 only"]), "{:?}", fork.reasons);
}

#[test]
fn a_tail_that_a_new_leader_overrules_is_no_split() {
    let voters = [1, 2, 3];
    let shared = |id| Node::new(id).leader(1, 1, &voters, &[1, 2]).noops(1, 3);
    let old = shared(1).level(1, 20).noops(1, 1);
    let new = shared(2).leader(2, 2, &voters, &[2, 3]).noops(2, 5);
    let third = shared(3).leader(2, 2, &voters, &[2, 3]).noops(2, 4);
    let comparison = compare(&[old.state(), new.state(), third.state()]);
    let cluster = only(&comparison);
    assert_eq!(cluster.verdict(), Verdict::UncommittedTail);
    assert_eq!(cluster.forks[0].reading, Reading::UncommittedTail { copy: 0 });
    assert_eq!(cluster.forks[0].overlap.last_common, Some((Offset(3), Epoch(1))));
    assert_eq!(cluster.histories[0].copies, [1, 2]);
    // Offsets 0 to 8 are on 2 and 3, which are two of three voters.
    assert_eq!(cluster.histories[0].committed, Offset(9));
    assert_eq!(cluster.best.copy, 1);
}

#[test]
fn one_epoch_with_two_records_at_one_offset_is_a_split() {
    let shared = |id| Node::new(id).leader(1, 1, &[1, 2, 3], &[1, 2]).noops(1, 3);
    let comparison = compare(&[shared(1).level(1, 20).state(), shared(2).level(1, 21).state()]);
    assert_eq!(only(&comparison).verdict(), Verdict::SplitBrain);
}

// Three controllers of 4.4.0 were started on such copies: the furthest cut its log to the length of the others, and
// kept the records that they do not have.
#[test]
fn of_two_histories_of_one_epoch_that_of_the_majority_is_kept() {
    let shared = |id| Node::new(id).leader(1, 1, &[1, 2, 3], &[1, 2]).noops(1, 3);
    let comparison = compare(&[
        shared(1).level(1, 20).noops(1, 5).state(),
        shared(2).level(1, 21).state(),
        shared(3).level(1, 21).state(),
    ]);
    let cluster = only(&comparison);
    assert_eq!(cluster.best.copy, 1, "{:?}", cluster.best);
    let reasons = cluster.forks[0].reasons.join("\n");
    assert!(reasons.contains("a restart does not fix it"), "{reasons}");
}

#[test]
fn a_checkpoint_behind_the_fork_makes_its_side_committed() {
    let voters = [1, 2, 3];
    let shared = |id| Node::new(id).leader(1, 1, &voters, &[1, 2]).noops(1, 3);
    let old = || shared(1).level(1, 20).noops(1, 2);
    let new = || shared(2).leader(2, 2, &voters, &[2, 3]).noops(2, 5);
    let verdict = |states: [State; 2]| only(&compare(&states)).verdict();
    // The records before the fork are in it, and no more.
    let before = verdict([old().checkpoint(4, 1).state(), new().state()]);
    assert_eq!(before, Verdict::UncommittedTail);
    let behind = verdict([old().checkpoint(6, 1).state(), new().state()]);
    assert_eq!(behind, Verdict::SplitBrain);
    let of_the_later = verdict([old().state(), new().checkpoint(7, 2).state()]);
    assert_eq!(of_the_later, Verdict::UncommittedTail);
}

// Kafka never compares them. The first of each pair holds what `level` writes, the second nothing.
#[test]
fn checkpoints_of_one_id_must_hold_the_same() {
    let node = |id| Node::new(id).leader(1, 1, &[1, 2], &[1, 2]).noops(1, 5);
    let with = |node: Node, level: Option<u8>, epoch| {
        let time = Timestamp(1_767_225_600_000);
        let mut writer = CheckpointWriter::new(Epoch(epoch), time, time, &[]);
        if let Some(level) = level {
            let mut value = vec![1, 12, 0, 17];
            value.extend(b"metadata.version");
            value.extend([0, level, 0]);
            writer.push(&value);
        }
        let name = checkpoint_name(Offset(4), Epoch(epoch));
        let path = node.folder.path().join("__cluster_metadata-0").join(name);
        std::fs::write(path, writer.finish()).unwrap();
        node
    };
    let unequal = |one: Node, other: Node| {
        let comparison = compare(&[one.written(), other.written()]);
        let cluster = only(&comparison);
        (cluster.verdict(), cluster.checkpoints.clone())
    };
    let differs = unequal(with(node(1), Some(20), 1), with(node(2), Some(21), 1));
    assert_eq!(differs.0, Verdict::SnapshotsDiffer);
    let [differs] = differs.1.as_slice() else {
        panic!("{differs:?}");
    };
    assert_eq!((differs.end, differs.epoch), (Offset(4), Epoch(1)));
    assert_eq!((differs.copies, differs.objects), ((0, 1), 1));
    assert_eq!(differs.named, ["/image/features/metadataVersion"]);
    let same = unequal(with(node(1), Some(20), 1), with(node(2), Some(20), 1));
    assert_eq!(same, (Verdict::OneHistory, vec![]));
    // Another epoch is another id.
    let other = unequal(with(node(1), Some(20), 1), with(node(2), Some(21), 0));
    assert_eq!(other, (Verdict::OneHistory, vec![]));
}

#[test]
fn damage_is_no_difference() {
    let node = |id| Node::new(id).leader(1, 1, &[1], &[1]).noops(1, 6);
    let mut damaged = node(1);
    // In the value of the third batch from the end.
    let batch = node(1).log.len().div_euclid(7);
    let at = damaged.log.len() - 2 * batch - 10;
    damaged.log[at] ^= 1;
    let comparison = compare(&[damaged.state(), node(2).state()]);
    let cluster = only(&comparison);
    assert_eq!(cluster.verdict(), Verdict::OneHistory);
    assert_eq!(cluster.histories[0].overlaps[0].unread, 1);
    assert_eq!(cluster.histories[0].overlaps[0].same, 6);
    assert_eq!(cluster.best.copy, 1, "{:?}", cluster.best);
}

#[test]
fn a_copy_that_ends_before_the_fork_belongs_to_the_furthest() {
    let voters = [1, 2, 3];
    let shared = |id| Node::new(id).leader(1, 1, &voters, &[1, 2]).noops(1, 3);
    let states = [shared(3).state(), shared(1).level(1, 20).state(), shared(2).leader(2, 2, &voters, &[2, 3]).state()];
    let comparison = compare(&states);
    let cluster = only(&comparison);
    assert_eq!(cluster.histories[0].copies, [2, 0]);
    assert_eq!(cluster.histories[1].copies, [1]);
    // Node 1 holds offsets 0 to 3 of the furthest history too: all three voters do.
    assert_eq!(cluster.histories[0].committed, Offset(4));
}

#[test]
fn copies_of_two_clusters_are_kept_apart() {
    let mut other = Node::new(1);
    std::fs::write(
        other.folder.path().join("meta.properties"),
        "version=1\nnode.id=1\ncluster.id=kWFjDzksQ8Ww1lUMWb1n0A\n",
    )
    .unwrap();
    other = other.leader(1, 1, &[1], &[1]).noops(1, 3);
    let comparison = compare(&[Node::new(4).leader(1, 4, &[4], &[4]).noops(1, 3).state(), other.state()]);
    let ids: Vec<_> = comparison.clusters.iter().map(|c| c.id.as_deref()).collect();
    assert_eq!(ids, [Some("kWFjDzksQ8Ww1lUMWb1n0A"), Some("oOvQ5XjpT86iArlF57tUuw")]);
}

#[test]
fn the_only_voter_needs_no_other() {
    let node = |count| Node::new(1).leader(1, 1, &[1], &[1]).noops(1, count);
    let comparison = compare(&[node(4).state(), node(2).state()]);
    let history = &only(&comparison).histories[0];
    assert_eq!(history.committed, Offset(5));
    assert_eq!(history.because, Committed::Majority { copies: 1, voters: 1 });
}

// KAFKA-14205: node 1 has a new disk; with node 2 it could elect a leader that lacks what 1 and 3 had.
#[test]
fn a_voter_that_came_back_empty_must_not_start_first() {
    let voters = [1, 2, 3];
    let node = |id, count| Node::new(id).leader(1, 3, &voters, &voters).noops(1, count);
    let warns = |states: &[State]| {
        let comparison = compare(states);
        only(&comparison).at_stake.as_ref().is_some_and(|records| !records.empty.is_empty())
    };
    let (far, near) = (|| node(3, 9).state(), || node(2, 5).state());
    assert!(warns(&[Node::new(1).state(), near(), far()]));
    // It has its log, or the other one goes as far.
    assert!(!warns(&[node(1, 3).state(), near(), far()]));
    assert!(!warns(&[Node::new(1).state(), node(2, 9).state(), far()]));
}

/// Nodes 2 and 3 committed offsets 3 and 4 in epoch 2, while node 1 wrote on alone in epoch 1.
#[test]
fn a_long_tail_of_an_older_epoch_does_not_hold_the_newer_records() {
    let voters = [1, 2, 3];
    let old = |id| Node::new(id).leader(1, 1, &voters, &voters).noops(1, 2);
    let new = |id| old(id).leader(2, 2, &voters, &[2, 3]).level(2, 21);
    let with = |third: Node| only(&compare(&[old(1).noops(1, 9), new(2), third].map(Node::state))).at_stake.clone();
    let found = with(Node::new(3)).unwrap();
    assert_eq!((found.from, found.to, found.holders), (Offset(3), Offset(4), vec![NodeId(2)]));
    assert_eq!(with(new(3)), None);
}

#[test]
fn records_on_a_node_without_a_vote_are_still_at_stake() {
    let voters = [1, 2, 3];
    let short = |id| Node::new(id).leader(1, 1, &voters, &voters);
    let from = |other| {
        let nodes = [short(1).level(1, 21).noops(1, 1), short(2), short(3), short(other).level(1, 21)];
        only(&compare(&nodes.map(Node::state))).at_stake.as_ref().map(|found| found.from)
    };
    assert_eq!([7, 2].map(from), [Some(Offset(1)), None]);
}

#[test]
fn of_five_voters_any_three_can_elect() {
    let voters = [1, 2, 3, 4, 5];
    let short = |id| Node::new(id).leader(1, 1, &voters, &voters);
    let long = |id| short(id).level(1, 21);
    let with = |third: Node| {
        let nodes = [long(1).noops(1, 1), long(2), third, short(4), short(5)];
        only(&compare(&nodes.map(Node::state))).at_stake.clone().map(|found| (found.from, found.first))
    };
    assert_eq!(with(short(3)), Some((Offset(1), [1, 2, 3].map(NodeId).to_vec())));
    assert_eq!(with(Node::new(3)), Some((Offset(1), [1, 2, 4].map(NodeId).to_vec())));
    assert_eq!(with(long(3)), None);
}

/// Both were tried with Kafka 4.4.0: nodes 1 and 3 elect nobody in the first, and nodes 1 and 2 lose a record in the second.
#[test]
fn the_first_to_start_can_elect_and_have_the_records() {
    let voters = [1, 2, 3];
    let short = |id| Node::new(id).leader(1, 1, &voters, &voters);
    let long = |id| short(id).level(1, 21);
    let first = |nodes: Vec<Node>| {
        let states: Vec<_> = nodes.into_iter().map(Node::state).collect();
        only(&compare(&states)).at_stake.as_ref().map(|found| found.first.iter().map(|id| id.0).collect::<Vec<_>>())
    };
    assert_eq!(first(vec![Node::new(1), Node::new(2), long(3)]), Some(vec![2, 3]));
    assert_eq!(first(vec![short(1), short(2), long(3), long(4).noops(1, 1)]), Some(vec![1, 3]));
    assert_eq!(first(vec![short(1), long(2), long(3), long(4).noops(1, 1)]), None);
}

/// Which of two copies is to be kept.
fn kept(copies: [State; 2]) -> usize {
    only(&compare(&copies)).best.copy
}

// A snapshot that was given the name of another end promises records that its copy does not have.
#[test]
fn a_renamed_checkpoint_does_not_make_a_copy_the_best() {
    let node = |id| Node::new(id).leader(1, 1, &[1, 2], &[1]).noops(1, 5);
    assert_eq!(kept([node(1).checkpoint(300, 1).state(), node(2).state()]), 1);
    assert_eq!(kept([node(1).noops(1, 1).state(), node(2).state()]), 0);
}

#[test]
fn a_damaged_history_is_not_kept_for_going_further() {
    let led_by = |id| Node::new(id).leader(1, id, &[1, 2], &[id]).noops(1, 5);
    let further = |damage: u8| {
        let mut node = led_by(1).noops(1, 5);
        let middle = node.log.len() / 2;
        node.log[middle] ^= damage;
        node.state()
    };
    assert_eq!(kept([further(0), led_by(2).state()]), 0);
    assert_eq!(kept([further(1), led_by(2).state()]), 1);
}

/// A node that was started alone with other voters in its configuration: it elected itself, and has the later
/// epoch. The voters that all had before tell that no majority chose it.
#[test]
fn a_leader_that_no_majority_chose_does_not_make_the_copy_to_keep() {
    let voters = [1, 2, 3];
    let begun = |id| Node::new(id).leader(1, 1, &voters, &[1, 2]).noops(1, 3);
    let alone = || begun(3).leader(2, 3, &[3], &[3]).noops(2, 1).state();
    for others in [&[1, 2][..], &[1]] {
        let mut states = vec![alone()];
        states.extend(others.iter().map(|id| begun(*id).level(1, 7).noops(1, 9).state()));
        let comparison = compare(&states);
        let cluster = only(&comparison);
        assert_eq!(cluster.verdict(), Verdict::SplitBrain, "{cluster:?}");
        assert_eq!(cluster.forks[0].usurped, Some(0));
        assert_eq!(cluster.best.copy, 1, "{:?}", cluster.best);
    }
    // One that two of three chose overrules a tail of one.
    let chosen = begun(3).leader(2, 3, &voters, &[2, 3]).noops(2, 1).state();
    let comparison = compare(&[begun(1).level(1, 7).noops(1, 9).state(), chosen]);
    let cluster = only(&comparison);
    assert_eq!((cluster.forks[0].usurped, cluster.best.copy), (None, 1));
}

fn of_case(case: &str, folders: &[&str]) -> Comparison {
    let case = project().join("tests/cases").join(case);
    compare(&folders.iter().map(|folder| open(&case.join(folder))).collect::<Vec<_>>())
}

/// RF-12, RF-13, RF-14: one cluster.id is no proof of one cluster.
#[test]
fn clusters_are_told_apart_by_their_records() {
    for (case, folders, relation, newer) in [
        ("RF-12-old-copy-beside-its-successors", &["old", "n1", "n2", "n3"][..], Relation::Replaced, &[1, 2, 3][..]),
        ("RF-13-strangers-with-one-cluster-id", &["shop", "office"], Relation::Strangers, &[1]),
        ("RF-14-node-formatted-anew", &["january", "february", "march"], Relation::FormattedAgain, &[1, 2]),
    ] {
        let comparison = of_case(case, folders);
        let [namesakes] = comparison.namesakes.as_slice() else { panic!("{case}: {comparison:?}") };
        assert_eq!(namesakes.relation, relation, "{case}");
        let present = &comparison.clusters[namesakes.newer];
        let mut copies: Vec<_> = present.histories.iter().flat_map(|history| &history.copies).copied().collect();
        copies.sort_unstable();
        assert_eq!((copies.as_slice(), present.verdict()), (newer, Verdict::OneHistory), "{case}");
    }
    let torn = of_case("RF-13-strangers-with-one-cluster-id/one-quorum-torn", &["n1", "n2"]);
    assert_eq!((torn.namesakes.len(), only(&torn).verdict()), (0, Verdict::SplitBrain));
    // Nothing on the disks says which side is right; in BR-17 the epoch does.
    assert!(only(&torn).best.is_tie);
    let split = of_case("BR-17-two-histories", &["controller-1", "controller-2"]);
    assert!(!only(&split).best.is_tie);
}

/// RF-02, RF-03, RF-18, KF-03, KF-04, BR-32: node 1 goes on in both, with the same disk. No quorum was split there.
#[test]
fn a_node_that_goes_on_twice_was_cloned() {
    for (case, folders) in [
        ("RF-02-only-broker-is-stopped-not-gone", ["gone-for-days", "stopped"]),
        ("RF-03-pause-without-a-snapshot", ["off-for-three-hours", "five-hours-on"]),
        ("RF-18-brokers-at-one-address", ["one-address", "one-host-three-ports"]),
        ("KF-03-one-unknown-record-among-good-ones", ["unknown-tag", "unknown-type"]),
        ("KF-04-level-too-old-for-the-software", ["level-6", "level-7"]),
        ("BR-32-static-or-dynamic-quorum", ["dynamic/data", "static/data"]),
    ] {
        let comparison = of_case(case, &folders);
        let relations: Vec<_> = comparison.namesakes.iter().map(|pair| pair.relation).collect();
        assert_eq!((comparison.clusters.len(), relations.as_slice()), (2, &[Relation::Cloned][..]), "{case}");
        assert!(comparison.clusters.iter().all(|cluster| cluster.verdict() == Verdict::OneHistory), "{case}");
    }
}

/// All copies below each case, in the orders that rotating and reversing them gives: the same clusters, verdicts and
/// copies to keep.
#[test]
fn no_verdict_depends_on_the_order_of_copies() {
    let mut compared = 0;
    let cases = std::fs::read_dir(project().join("tests/cases")).unwrap().map(|entry| entry.unwrap().path());
    for case in cases.filter(|path| path.is_dir()) {
        let logs =
            walk(&case).into_iter().filter(|path| path.extension().is_some_and(|e| e == "log" || e == "checkpoint"));
        let mut folders: Vec<_> = logs.filter_map(|path| Some(path.parent()?.to_owned())).collect();
        folders.dedup();
        let mut states: Vec<(String, State)> = Vec::new();
        for folder in folders.iter().filter(|folder| folder.ends_with("__cluster_metadata-0")).take(8) {
            if let Ok(log) = Log::open(folder, &Options::default()) {
                states.push((folder.display().to_string(), State::read(Arc::new(log))));
            }
        }
        if states.len() < 2 {
            continue;
        }
        let verdict = |states: &[(String, State)]| {
            let (names, states): (Vec<&str>, Vec<State>) =
                states.iter().map(|(name, state)| (name.as_str(), state.clone())).unzip();
            let mut clusters: Vec<String> = compare(&states)
                .clusters
                .iter()
                .map(|cluster| {
                    let sorted = |copies: Vec<usize>| {
                        let mut named: Vec<&str> = copies.into_iter().map(|copy| names[copy]).collect();
                        named.sort_unstable();
                        named
                    };
                    let members = cluster.histories.iter().flat_map(|history| history.copies.clone()).collect();
                    let best = &cluster.best;
                    let keep = [vec![best.copy], best.equals.clone()].concat();
                    let keep = if best.is_tie { Vec::new() } else { sorted(keep) };
                    format!("{:?} {:?} {keep:?} {:?}", sorted(members), cluster.verdict(), cluster.at_stake)
                })
                .collect();
            clusters.sort_unstable();
            clusters
        };
        let wanted = verdict(&states);
        for _ in 0..states.len() {
            states.rotate_left(1);
            assert_eq!(verdict(&states), wanted, "{}", case.display());
        }
        states.reverse();
        assert_eq!(verdict(&states), wanted, "{}", case.display());
        compared += 1;
    }
    assert!(compared > 30, "only {compared} cases");
}

/// RF-17: how an id is written does not make another cluster.
#[test]
fn one_cluster_may_have_two_ids() {
    let comparison = of_case("RF-17-odd-cluster-ids", &["plain", "wrapped", "other"]);
    let cluster = only(&comparison);
    assert_eq!(cluster.other_ids.len(), 2, "{cluster:?}");
    assert_eq!((cluster.verdict(), cluster.best.copy), (Verdict::OneHistory, 1));
}

/// RF-11, NB-12: what is safe, and who has to start first.
#[test]
fn records_that_all_voters_hold_are_safe() {
    let nodes = ["n1", "n2", "n3"];
    let in_turn = of_case("RF-11-last-election-on-one-node/stopped-in-turn", &nodes);
    let history = &only(&in_turn).histories[0];
    assert_eq!((history.committed, history.because), (Offset(400), Committed::AllVoters(3)));
    let starts_first = |comparison: &Comparison| only(comparison).at_stake.is_some();
    assert!(!starts_first(&in_turn));
    let more = of_case("RF-11-last-election-on-one-node/one-has-more", &nodes);
    assert_eq!((only(&more).histories[0].committed, starts_first(&more)), (Offset(400), true));
    let lagging =
        of_case("NB-12-an-empty-disk-beside-a-lagging-one", &["controller-1", "controller-2", "controller-3"]);
    assert_eq!((only(&lagging).best.copy, starts_first(&lagging)), (0, true));
}

/// Kafka cuts a log at its first damage, and a node votes with what is left.
#[test]
fn a_damaged_log_counts_up_to_its_damage() {
    let case = project().join("tests/cases/RF-11-last-election-on-one-node/stopped-in-turn");
    let temp = tempfile::tempdir().unwrap();
    let damaged = |node: &str| {
        let to = temp.path().join(node);
        for file in walk(&case.join(node)) {
            let copy = to.join(file.strip_prefix(case.join(node)).unwrap());
            std::fs::create_dir_all(copy.parent().unwrap()).unwrap();
            std::fs::copy(&file, &copy).unwrap();
        }
        let log = walk(&to).into_iter().find(|path| path.extension().is_some_and(|e| e == "log")).unwrap();
        let mut bytes = std::fs::read(&log).unwrap();
        bytes[700] ^= 0xff;
        std::fs::write(&log, bytes).unwrap();
        open(&to)
    };
    let comparison = compare(&[damaged("n1"), damaged("n2"), open(&case.join("n3"))]);
    let at_stake = only(&comparison).at_stake.as_ref().unwrap();
    assert_eq!((at_stake.holders.as_slice(), at_stake.to), (&[NodeId(3)][..], Offset(399)));
    // One damaged log of three is copied again from the others.
    let comparison = compare(&[damaged("n1"), open(&case.join("n2")), open(&case.join("n3"))]);
    assert_eq!(only(&comparison).at_stake, None);
}

/// NB-12 without the copy of voter 1, which has what the others lack.
#[test]
fn a_voter_that_is_not_here_may_have_more_than_an_empty_one() {
    let unseen = |case, folders: &[&str]| only(&of_case(case, folders)).unseen.clone();
    let found = unseen("NB-12-an-empty-disk-beside-a-lagging-one", &["controller-2", "controller-3"]).unwrap();
    assert_eq!((found.absent, found.short), (vec![NodeId(1)], vec![NodeId(3)]));
    assert_eq!(unseen("RF-11-last-election-on-one-node/stopped-in-turn", &["n1", "n2"]), None);
}

/// A wiped voter may have been part of the majority that committed a record, together with the absent ones.
#[test]
fn absent_voters_are_asked_for_before_a_wiped_one_votes() {
    let voters = [1, 2, 3, 4, 5];
    let short = |id| Node::new(id).leader(1, 1, &voters, &voters);
    let long = |id| short(id).level(1, 21);
    let first_named = |nodes: &[Node]| {
        nodes.iter().for_each(|node| drop(node.written()));
        let mut words = vec!["compare"];
        words.extend(nodes.iter().map(|node| crate::cli::arg(node.folder.path())));
        let cluster = &crate::cli::json_of(&words)["clusters"][0];
        cluster["unseen"].is_object().then(|| numbers(cluster["steps"][0]["action"].as_str().unwrap()))
    };
    assert_eq!(first_named(&[long(1), Node::new(2), Node::new(3), Node::new(4)]), Some(vec![5]));
    assert_eq!(first_named(&[long(1), Node::new(2)]), Some(vec![3, 4, 5]));
    assert_eq!(first_named(&[long(1), short(2), short(3), short(4)]), None);
    assert_eq!(first_named(&[long(1), short(2)]), None);
}

/// NB-03, NB-04: a voter is an id and a directory.
#[test]
fn votes_are_counted_by_disks() {
    let burnt = of_case("NB-03-one-voter-left-of-three", &["controller-1", "controller-4", "controller-5"]);
    let election = &only(&burnt).election;
    assert_eq!((election.here.len(), election.needed, election.is_possible()), (1, 2, false));
    let replaced = of_case("NB-04-two-of-three-run-and-none-leads", &["node-0", "node-2"]);
    let election = &only(&replaced).election;
    assert_eq!((election.other_disk.as_slice(), election.here.len(), election.is_possible()), (&[0][..], 1, false));
    assert_eq!(only(&replaced).histories[0].because, Committed::Unknown);
    // In a static quorum a new disk has the vote of its node.
    let nodes = ["controller-1", "controller-2", "controller-3"];
    let static_quorum = of_case("NB-12-an-empty-disk-beside-a-lagging-one", &nodes);
    let majority = Committed::Majority { copies: 2, voters: 3 };
    assert_eq!(only(&static_quorum).histories[0].because, majority);
}

/// NB-05: node 0 knows three voters and node 3 five. All voters of RF-11 know the same.
#[test]
fn nodes_of_a_static_quorum_may_know_other_voters() {
    let lists = |case, folders: &[&str]| only(&of_case(case, folders)).voter_lists.clone();
    let ids = |ids: std::ops::Range<i32>| ids.map(NodeId).collect::<Vec<_>>();
    let found = lists("NB-05-a-static-quorum-that-was-scaled-out", &["node-0", "node-3"]);
    assert_eq!(found, [(ids(0..3), vec![0]), (ids(0..5), vec![1])]);
    assert!(lists("RF-11-last-election-on-one-node/stopped-in-turn", &["n1", "n2", "n3"]).is_empty());
}

/// Whose disks these are is not known without meta.properties, and so not whether they elect a leader.
#[test]
fn copies_without_an_identity_may_be_of_any_voter() {
    let copies = ["n1", "n2"].map(|node| {
        let case = project().join("tests/cases/RF-11-last-election-on-one-node/stopped-in-turn").join(node);
        let bare = tempfile::tempdir().unwrap();
        let segment = segment_name(Offset(0));
        std::fs::copy(case.join("__cluster_metadata-0").join(&segment), bare.path().join(&segment)).unwrap();
        open(bare.path())
    });
    let comparison = compare(&copies);
    let election = &only(&comparison).election;
    assert_eq!((election.here.len(), election.is_possible()), (0, true));
}

/// KF-02: its next fetch begins inside a batch of the leader.
#[test]
fn a_copy_that_ends_inside_a_batch_cannot_follow() {
    let comparison = of_case("KF-02-follower-that-ends-inside-a-batch", &["n1", "n2", "n3"]);
    assert_eq!(only(&comparison).histories[0].inside_batch, [2]);
}

/// NB-11: two directories of one node are no quorum, and nothing is lost by starting it.
#[test]
fn of_two_directories_of_one_node_the_furthest_is_kept() {
    let comparison = of_case("NB-11-two-metadata-folders-in-one-node/node-1", &["disk-a", "disk-b"]);
    let cluster = only(&comparison);
    assert_eq!((cluster.best.copy, cluster.verdict(), &cluster.at_stake), (1, Verdict::OneHistory, &None));
}

/// A quorum of two where one log is damaged: without that voter there is no leader to copy from.
#[cfg(feature = "cli")]
#[test]
fn a_damaged_voter_that_is_needed_gets_the_log_of_the_other() {
    let node = |id| Node::new(id).leader(1, 1, &[1, 2], &[1, 2]).noops(1, 6);
    let (sound, mut damaged) = (node(1), node(2));
    let at = damaged.log.len() - 20;
    damaged.log[at] ^= 1;
    let paths = [&sound, &damaged].map(|node| {
        node.written();
        node.folder.path().to_str().unwrap().to_owned()
    });
    let ran = crate::cli::kraftlens(["compare", &paths[0], &paths[1], "-o", "json"]);
    let answer: serde_json::Value = serde_json::from_str(&ran.out).unwrap();
    let steps = answer["clusters"][0]["steps"].as_array().unwrap();
    let step = steps.last().unwrap();
    let places = paths.map(|path| step["action"].as_str().unwrap().find(&path));
    assert!(step["when"].is_null() && places[1] < places[0] && places[1].is_some(), "{step}");
}

/// Three logs that are damaged at three places: Kafka keeps the longest beginning, and the copies have more.
#[cfg(feature = "cli")]
#[test]
fn copies_of_which_none_is_whole_are_saved_before_a_start() {
    let node = |id| Node::new(id).leader(1, 1, &[1, 2, 3], &[1, 2, 3]).noops(1, 6);
    let answer = |damage: &[usize]| {
        let mut nodes = [node(1), node(2), node(3)];
        for (node, from_end) in nodes.iter_mut().zip(damage) {
            let at = node.log.len() - from_end;
            node.log[at] ^= 1;
        }
        let paths = nodes.each_ref().map(|node| {
            node.written();
            node.folder.path().to_str().unwrap().to_owned()
        });
        let ran = crate::cli::kraftlens(["compare", &paths[0], &paths[1], &paths[2], "-o", "json"]);
        let answer: serde_json::Value = serde_json::from_str(&ran.out).unwrap();
        answer["clusters"][0].clone()
    };
    let (all, one, none) = (answer(&[20, 100, 180]), answer(&[20]), answer(&[]));
    assert_eq!((&all["severity"], &one["severity"]), (&"error".into(), &"error".into()), "{all} {one}");
    assert!(none["severity"].is_null(), "{none}");
    let waits = |answer: &serde_json::Value| {
        let steps = answer["steps"].as_array().unwrap();
        steps.iter().any(|step| step["when"] == "the others have a leader")
    };
    assert!(waits(&one) && !waits(&all), "{all}");
    assert!(all["why"].as_str().is_some_and(|why| why.contains("lost")), "{all}");
}
