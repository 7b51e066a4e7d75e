//! Copies of one metadata log: samples from real nodes, the split quorum in tests/data/cases, and
//! generated logs that each diverge in one way.

use crate::assessed::{
    alarms, assess_all, assess_changed, assess_paths, codes, describe, edits, evidence, find, ids,
    starts,
};
use crate::support::{all_cases, case, has_facts, samples, sweep, walk};
use kraftlens::internal::base::ids::{Epoch, NodeId, Offset, Timestamp};
use kraftlens::internal::base::problem::Severity;
use kraftlens::internal::diagnosis::DiagnoseOptions;
use kraftlens::internal::evidence::{
    Cluster, ClusterRelation, CommitProof, Evidence, ForkKind, compare_snapshots, overlap,
};
use kraftlens::internal::log::writer::{
    BatchWriter, SnapshotWriter, control_key, segment_name, snapshot_name,
};
use kraftlens::internal::plan::{Action, Assessment, FileEdit, Safety};
use kraftlens::internal::predict::QuorumElection;
use std::path::{Path, PathBuf};

fn paths_below(root: &Path, dirs: &[&str]) -> Vec<PathBuf> {
    dirs.iter().map(|dir| root.join(dir)).collect()
}

fn collect_case(name: &str, dirs: &[&str]) -> Evidence {
    evidence(&paths_below(&case(name), dirs), &[])
}

#[track_caller]
fn assess_case(name: &str, dirs: &[&str]) -> Assessment {
    assess_paths(&paths_below(&case(name), dirs))
}

/// Assesses generated nodes. They are so small that their files can be deleted afterwards.
#[track_caller]
fn assess(nodes: impl IntoIterator<Item = NodeBuilder>) -> Assessment {
    let nodes: Vec<NodeBuilder> = nodes.into_iter().collect();
    assess_paths(&nodes.iter().map(NodeBuilder::write).collect::<Vec<_>>())
}

fn forks(cluster: &Cluster) -> Vec<ForkKind> {
    cluster.forks.iter().map(|fork| fork.kind).collect()
}

/// The node ids of each history, the newest log first.
fn histories(cluster: &Cluster) -> Vec<Vec<i32>> {
    cluster.lineages.iter().map(|history| ids(cluster, &history.nodes)).collect()
}

/// The node id of the copy to keep.
fn best(cluster: &Cluster) -> i32 {
    ids(cluster, &[cluster.best_node_index])[0]
}

/// The offset below which the newest history is committed, and the proof.
fn committed(cluster: &Cluster) -> (i64, Option<CommitProof>) {
    (cluster.lineages[0].committed_below.0, cluster.lineages[0].commit_proof)
}

/// The last offset and epoch that each other log of the newest history shares with the newest one.
fn last_common(cluster: &Cluster) -> Vec<(i64, i32)> {
    let logs: Vec<_> =
        cluster.lineages[0].nodes.iter().map(|&node| &cluster.nodes[node].log).collect();
    let last = logs[1..].iter().map(|log| overlap(logs[0], log).last_common.unwrap());
    last.map(|(offset, epoch)| (offset.0, epoch.0)).collect()
}

/// The first and last offset that starting the nodes in the wrong order could lose.
fn offsets_at_risk(answer: &Assessment) -> Option<(i64, i64)> {
    let (first, last) = find(answer, "records-at-risk")?.lost.as_ref()?.first_and_last_offset?;
    Some((first.0, last.0))
}

/// The voters whose files the plan asks for before it starts a node.
fn requested_voters(answer: &Assessment) -> Option<Vec<i32>> {
    let mut steps =
        answer.plan.steps.iter().take_while(|step| !matches!(step.action, Action::Start { .. }));
    steps.find_map(|step| match &step.action {
        Action::AuditWithVoters { voters } => Some(voters.iter().map(|id| id.0).collect()),
        _ => None,
    })
}

/// Builds a node's directory: a log, meta.properties and snapshots.
struct NodeBuilder {
    dir: tempfile::TempDir,
    log: Vec<u8>,
    next: Offset,
}

impl NodeBuilder {
    fn new(id: i32) -> Self {
        let dir = tempfile::tempdir().unwrap();
        let text = format!("version=1\nnode.id={id}\ncluster.id=oOvQ5XjpT86iArlF57tUuw\n");
        std::fs::write(dir.path().join("meta.properties"), text).unwrap();
        std::fs::create_dir(dir.path().join("__cluster_metadata-0")).unwrap();
        Self { dir, log: Vec::new(), next: Offset(0) }
    }

    fn batch(&self, epoch: i32) -> BatchWriter {
        BatchWriter::new(self.next, Epoch(epoch), Timestamp(1_767_225_600_000 + self.next.0))
    }

    fn add(&mut self, batch: &BatchWriter) {
        batch.write(&mut self.log);
        self.next = batch.next_offset();
    }

    /// Appends a hand-encoded LeaderChange: version, leader, voters, granting voters, no tags.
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

    /// Appends `count` batches of one NoOpRecord each: frame version 1, apiKey 20, version 0, no
    /// tags.
    fn noops(mut self, epoch: i32, count: usize) -> Self {
        for _ in 0..count {
            let batch = self.batch(epoch).record(None, Some(&[1, 20, 0, 0]));
            self.add(&batch);
        }
        self
    }

    /// Appends a FeatureLevelRecord for metadata.version, as a record that differs from a NoOp.
    fn level(mut self, epoch: i32, level: u8) -> Self {
        let mut value = vec![1, 12, 0, 17];
        value.extend(b"metadata.version");
        value.extend([0, level, 0]);
        let batch = self.batch(epoch).record(None, Some(&value));
        self.add(&batch);
        self
    }

    fn snapshot(self, end: i64, epoch: i32) -> Self {
        let time = Timestamp(1_767_225_600_000);
        let writer = SnapshotWriter::new(Epoch(epoch), time, time, &[]);
        let path = self.dir.path().join("__cluster_metadata-0");
        let name = snapshot_name(Offset(end), Epoch(epoch));
        std::fs::write(path.join(name), writer.finish()).unwrap();
        self
    }

    /// Flips a bit this many bytes before the end of the log.
    fn damaged(mut self, from_end: usize) -> Self {
        let position = self.log.len() - from_end;
        self.log[position] ^= 1;
        self
    }

    /// Writes the log, and returns the log directory.
    fn write(&self) -> PathBuf {
        let path = self.dir.path().join("__cluster_metadata-0");
        std::fs::write(path.join(segment_name(Offset(0))), &self.log).unwrap();
        self.dir.path().to_owned()
    }
}

const VOTERS: [i32; 3] = [1, 2, 3];
const FIVE_VOTERS: [i32; 5] = [1, 2, 3, 4, 5];
const STOPPED_IN_TURN: &str = "elections/last-election-on-one-node/stopped-in-turn";
const EMPTY_AND_LAGGING: &str = "quorum/empty-disk-beside-a-lagging-one";
const NODES: [&str; 3] = ["n1", "n2", "n3"];
const CONTROLLERS: [&str; 3] = ["controller-1", "controller-2", "controller-3"];

/// Offsets 0 to 3 of epoch 1, which node 1 leads with the vote of node 2.
fn shared(id: i32) -> NodeBuilder {
    NodeBuilder::new(id).leader(1, 1, &VOTERS, &[1, 2]).noops(1, 3)
}

/// Only the election of node 1, at offset 0.
fn short(id: i32, voters: &[i32]) -> NodeBuilder {
    NodeBuilder::new(id).leader(1, 1, voters, voters)
}

/// Like [`short`], plus a change at offset 1.
fn long(id: i32, voters: &[i32]) -> NodeBuilder {
    short(id, voters).level(1, 21)
}

// According to Kafka, the four logs end at 232, 235, 233 and 186. The newest voters record lists
// 3001 and 3002.
#[test]
fn dynamic_sample_is_one_history_with_tails() {
    let cluster = assess_paths(&[samples().join("kafka-4.4.0-dynamic")]).cluster;
    assert_eq!(histories(&cluster), [[3001, 3002, 1, 3003]]);
    assert_eq!(last_common(&cluster), [(233, 1), (232, 1), (186, 1)]);
    assert_eq!((committed(&cluster), best(&cluster)), ((234, Some(CommitProof::Majority)), 3001));
}

// According to Kafka, the logs end at 164 (before the upgrade), 278, 279 and 278, in epochs 1, 2, 3
// and 2.
#[test]
fn static_sample_is_one_history_with_duplicate_disk() {
    let cluster = assess_paths(&[samples().join("kafka-3.9.2-static")]).cluster;
    assert_eq!(histories(&cluster), [[3001, 1, 3002, 3001]]);
    assert_eq!(last_common(&cluster), [(278, 2), (278, 2), (164, 1)]);
    assert!(!cluster.one_copy_per_node().contains(&cluster.lineages[0].nodes[3]));
    // Offset 279 is the only record of epoch 3, and only one of two voters has it. Both have all
    // earlier records.
    assert_eq!(committed(&cluster).0, 279);
}

#[test]
fn disjoint_votes_prove_split_brain() {
    let answer = assess_case("copies/two-histories", &CONTROLLERS[..2]);
    let [fork] = answer.cluster.forks.as_slice() else { panic!("{}", describe(&answer)) };
    assert_eq!((fork.kind, codes(&answer)[0]), (ForkKind::SplitBrain, "split-brain"));
    assert_eq!(ids(&answer.cluster, &fork.newest_per_side), [2, 1]);
    assert_eq!((fork.last_common, fork.offset), (Some(Offset(39)), Offset(40)));
    // The leader, its epoch, and its only vote.
    assert!(
        has_facts(&fork.reasons[0], &["leader 2", "epoch 4", "only from 2"]),
        "{:?}",
        fork.reasons
    );
}

#[test]
fn uncommitted_tail_is_no_split_brain() {
    let new = |id, count| shared(id).leader(2, 2, &VOTERS, &[2, 3]).noops(2, count);
    let answer = assess([shared(1).level(1, 20).noops(1, 1), new(2, 5), new(3, 4)]);
    let cluster = &answer.cluster;
    assert_eq!(
        (forks(cluster), cluster.forks[0].last_common),
        (vec![ForkKind::UncommittedTail], Some(Offset(3)))
    );
    assert_eq!((histories(cluster), best(cluster)), (vec![vec![2, 3], vec![1]], 2));
    // Offsets 0 to 8 are on 2 and 3, which are two of three voters.
    assert_eq!(committed(cluster).0, 9);
    assert!(
        answer.plan.safety_of_given_nodes() == Safety::Safe && edits(&answer).is_empty(),
        "{}",
        describe(&answer)
    );
}

#[test]
fn different_records_in_one_epoch_are_split_brain() {
    assert_eq!(
        forks(&assess([shared(1).level(1, 20), shared(2).level(1, 21)]).cluster),
        [ForkKind::SplitBrain]
    );
}

// Three controllers of 4.4.0 were started on such copies. The one with the longest log truncated it
// to the length of the others, but kept records that they do not have.
#[test]
fn majority_history_wins_within_one_epoch() {
    let answer = assess([
        shared(1).level(1, 20).noops(1, 5),
        shared(2).level(1, 21),
        shared(3).level(1, 21),
    ]);
    assert_eq!(best(&answer.cluster), 2);
    assert!(
        matches!(edits(&answer)[..], [(1, FileEdit::MoveAway { .. })]),
        "{}",
        describe(&answer)
    );
}

#[test]
fn snapshot_after_fork_proves_commit() {
    let old = || shared(1).level(1, 20).noops(1, 2);
    let new = || shared(2).leader(2, 2, &VOTERS, &[2, 3]).noops(2, 5);
    for (nodes, kind) in [
        // This snapshot contains only the records before the fork.
        ([old().snapshot(4, 1), new()], ForkKind::UncommittedTail),
        ([old().snapshot(6, 1), new()], ForkKind::SplitBrain),
        ([old(), new().snapshot(7, 2)], ForkKind::UncommittedTail),
    ] {
        assert_eq!(forks(&assess(nodes).cluster), [kind]);
    }
}

#[test]
fn order_of_records_in_a_snapshot_does_not_matter() {
    use crate::support::builder::feature;
    let node = |id, names: [&str; 2]| {
        let node = NodeBuilder::new(id).leader(1, 1, &[1, 2], &[1, 2]).noops(1, 5);
        let time = Timestamp(1_767_225_600_000);
        let mut writer = SnapshotWriter::new(Epoch(1), time, time, &[]);
        writer.push(&feature("metadata.version", 25).to_bytes().unwrap());
        names.iter().for_each(|name| writer.push(&feature(name, 1).to_bytes().unwrap()));
        let path =
            node.dir.path().join("__cluster_metadata-0").join(snapshot_name(Offset(4), Epoch(1)));
        std::fs::write(path, writer.finish()).unwrap();
        node
    };
    let group = "group.version";
    let transaction = "transaction.version";
    for (third, mismatch_count) in [([transaction, group], 0), ([group, "share.version"], 1)] {
        let nodes = [node(1, [group, transaction]), node(2, [group, transaction]), node(3, third)];
        assert_eq!(
            compare_snapshots(&assess_paths(&nodes.each_ref().map(NodeBuilder::write)).cluster)
                .len(),
            mismatch_count
        );
    }
}

// Kafka never compares the snapshots of different nodes.
#[test]
fn snapshots_with_same_id_must_match() {
    let node = |id, level: u8, epoch| {
        let node = NodeBuilder::new(id).leader(1, 1, &[1, 2], &[1, 2]).noops(1, 5);
        let time = Timestamp(1_767_225_600_000);
        let mut writer = SnapshotWriter::new(Epoch(epoch), time, time, &[]);
        writer.push(&[&[1, 12, 0, 17][..], b"metadata.version", &[0, level, 0]].concat());
        let path = node
            .dir
            .path()
            .join("__cluster_metadata-0")
            .join(snapshot_name(Offset(4), Epoch(epoch)));
        std::fs::write(path, writer.finish()).unwrap();
        node
    };
    let differing = |one: NodeBuilder, other: NodeBuilder| {
        let answer = assess_paths(&[one.write(), other.write()]);
        let found = compare_snapshots(&answer.cluster);
        assert_eq!(find(&answer, "snapshots-disagree").is_some(), !found.is_empty());
        found
            .into_iter()
            .map(|found| (found.differing_object_count, found.first_object_paths))
            .collect::<Vec<_>>()
    };
    assert_eq!(
        differing(node(1, 20, 1), node(2, 21, 1)),
        [(1, vec!["/image/features/metadataVersion".to_owned()])]
    );
    assert_eq!(differing(node(1, 20, 1), node(2, 20, 1)), []);
    // Snapshots with different epochs have different ids, and are not compared.
    assert_eq!(differing(node(1, 20, 1), node(2, 21, 0)), []);
}

#[test]
fn damage_is_no_fork() {
    let node = |id| NodeBuilder::new(id).leader(1, 1, &[1], &[1]).noops(1, 6);
    // In the third batch from the end.
    let cluster = assess([node(1).damaged(160), node(2)]).cluster;
    assert_eq!((cluster.lineages.len(), best(&cluster)), (1, 2));
    assert_eq!(overlap(&cluster.nodes[0].log, &cluster.nodes[1].log).common_record_count, 6);
}

#[test]
fn copy_ending_before_fork_joins_newest_history() {
    let cluster =
        assess([shared(3), shared(1).level(1, 20), shared(2).leader(2, 2, &VOTERS, &[2, 3])])
            .cluster;
    assert_eq!(histories(&cluster), [vec![2, 3], vec![1]]);
    // Node 1 also has offsets 0 to 3 of the newest history, so all three voters have them.
    assert_eq!(committed(&cluster).0, 4);
}

#[test]
fn copies_of_two_clusters_are_separated() {
    let nodes = [4, 1].map(|id| NodeBuilder::new(id).leader(1, id, &[id], &[id]).noops(1, 3));
    let identity = "version=1\nnode.id=1\ncluster.id=kWFjDzksQ8Ww1lUMWb1n0A\n";
    std::fs::write(nodes[1].dir.path().join("meta.properties"), identity).unwrap();
    let found = evidence(&nodes.each_ref().map(NodeBuilder::write), &[]);
    let ids: Vec<_> = found.clusters.iter().map(Cluster::id).collect();
    assert_eq!(ids, [Some("kWFjDzksQ8Ww1lUMWb1n0A"), Some("oOvQ5XjpT86iArlF57tUuw")]);
}

#[test]
fn single_voter_needs_no_other() {
    let node = |count| NodeBuilder::new(1).leader(1, 1, &[1], &[1]).noops(1, count);
    assert_eq!(committed(&assess([node(4), node(2)]).cluster), (5, Some(CommitProof::Majority)));
}

// KAFKA-14205: node 1 has a new disk; with node 2 it could elect a leader that lacks what 1 and 3
// had.
#[test]
fn empty_voter_must_not_start_first() {
    let answer = assess([NodeBuilder::new(1), short(2, &VOTERS), long(3, &VOTERS)]);
    assert_eq!(
        (offsets_at_risk(&answer), starts(&answer)),
        (Some((1, 1)), vec![vec![2, 3], vec![1]])
    );
    // No risk if node 2 has the same records as node 3.
    assert_eq!(
        offsets_at_risk(&assess([NodeBuilder::new(1), long(2, &VOTERS), long(3, &VOTERS)])),
        None
    );
}

/// Nodes 2 and 3 committed offsets 3 and 4 in epoch 2, while node 1 kept writing alone in epoch 1.
#[test]
fn long_tail_of_older_epoch_lacks_newer_records() {
    let old = |id| short(id, &VOTERS).noops(1, 2);
    let new = |id| old(id).leader(2, 2, &VOTERS, &[2, 3]).level(2, 21);
    let with = |third: NodeBuilder| offsets_at_risk(&assess([old(1).noops(1, 9), new(2), third]));
    assert_eq!([with(NodeBuilder::new(3)), with(new(3))], [Some((3, 4)), None]);
}

#[test]
fn records_only_on_observer_are_at_risk() {
    let from = |other| {
        let nodes = [
            long(1, &VOTERS).noops(1, 1),
            short(2, &VOTERS),
            short(3, &VOTERS),
            long(other, &VOTERS),
        ];
        offsets_at_risk(&assess(nodes)).map(|(first, _)| first)
    };
    assert_eq!([7, 2].map(from), [Some(1), None]);
}

/// The three-voter cases were tried with Kafka 4.4.0: nodes 1 and 3 elect no leader in the first,
/// and nodes 1 and 2 lose a record in the second.
#[test]
fn first_started_voters_are_majority_with_records() {
    let five = |third: NodeBuilder| {
        let [long, short] = [long, short].map(|node| move |id| node(id, &FIVE_VOTERS));
        vec![long(1).noops(1, 1), long(2), third, short(4), short(5)]
    };
    let [long3, short3] = [long, short].map(|node| move |id| node(id, &VOTERS));
    for (nodes, first) in [
        (vec![NodeBuilder::new(1), NodeBuilder::new(2), long3(3)], Some(vec![1, 2, 3])),
        (vec![short3(1), short3(2), long3(3), long3(4).noops(1, 1)], Some(vec![1, 3])),
        (vec![short3(1), long3(2), long3(3), long3(4).noops(1, 1)], None),
        (five(short(3, &FIVE_VOTERS)), Some(vec![1, 2, 3])),
        // Any three of these four include a node that has the record.
        (five(NodeBuilder::new(3)), Some(vec![1, 2, 4, 5])),
        (five(long(3, &FIVE_VOTERS)), None),
    ] {
        let answer = assess(nodes);
        assert_eq!(
            offsets_at_risk(&answer).map(|_| starts(&answer).remove(0)),
            first,
            "{}",
            describe(&answer)
        );
        // An empty voter starts in the first group only after it gets a copy of the log.
        let is_empty =
            |id: &i32| !answer.cluster.nodes[usize::try_from(*id).unwrap() - 1].has_records();
        let gets_copy = |id: &i32| {
            edits(&answer)
                .iter()
                .any(|edit| matches!(edit, (own, FileEdit::CopyLog { .. }) if own == id))
        };
        assert!(
            first.iter().flatten().all(|id| !is_empty(id) || gets_copy(id)),
            "{}",
            describe(&answer)
        );
    }
}

// A snapshot that was renamed to a later end offset claims records that the node does not have.
#[test]
fn renamed_snapshot_does_not_make_copy_best() {
    let node = |id| NodeBuilder::new(id).leader(1, 1, &[1, 2], &[1]).noops(1, 5);
    assert_eq!(best(&assess([node(1).snapshot(300, 1), node(2)]).cluster), 2);
    assert_eq!(best(&assess([node(1).noops(1, 1), node(2)]).cluster), 1);
}

#[test]
fn longer_damaged_history_is_not_best() {
    let led_by = |id| NodeBuilder::new(id).leader(1, id, &[1, 2], &[id]).noops(1, 5);
    assert_eq!(best(&assess([led_by(1).noops(1, 5), led_by(2)]).cluster), 1);
    assert_eq!(best(&assess([led_by(1).noops(1, 5).damaged(380), led_by(2)]).cluster), 2);
}

/// A node that was started alone with a different voter list elected itself, and has the later
/// epoch. The earlier voter set, which all nodes share, shows that no majority elected it.
#[test]
fn minority_leader_history_is_not_best() {
    let continued = |id| shared(id).level(1, 7).noops(1, 9);
    let rejected = |cluster: &Cluster| ids(cluster, cluster.forks[0].node_to_discard.as_slice());
    for others in [&[1, 2][..], &[1]] {
        let alone = shared(3).leader(2, 3, &[3], &[3]).noops(2, 1);
        let cluster = assess(others.iter().copied().map(continued).chain([alone])).cluster;
        assert_eq!(
            (forks(&cluster), rejected(&cluster), best(&cluster)),
            (vec![ForkKind::SplitBrain], vec![3], 1)
        );
    }
    // A leader elected by two of three voters wins over a tail that only one voter has.
    let cluster =
        assess([continued(1), shared(3).leader(2, 3, &VOTERS, &[2, 3]).noops(2, 1)]).cluster;
    assert_eq!((rejected(&cluster), best(&cluster)), (vec![], 3));
}

/// The same cluster.id does not prove that nodes belong to the same cluster.
#[test]
fn records_distinguish_clusters() {
    for (name, dirs, relation) in [
        (
            "copies/old-cluster-beside-its-successor",
            &["old", "n1", "n2", "n3"][..],
            ClusterRelation::Replaced,
        ),
        ("copies/unrelated-with-one-cluster-id", &["shop", "office"], ClusterRelation::Unrelated),
        (
            "copies/node-reformatted",
            &["january", "february", "march"],
            ClusterRelation::Reformatted,
        ),
    ] {
        let found = collect_case(name, dirs);
        let [collision] = found.cluster_id_collisions.as_slice() else {
            panic!("{name}: {:?}", found.cluster_id_collisions)
        };
        assert_eq!(collision.relation, relation, "{name}");
        let newer = &found.clusters[collision.newer];
        let paths: Vec<_> = newer.nodes.iter().map(|node| node.path().to_owned()).collect();
        assert_eq!((paths, forks(newer)), (paths_below(&case(name), &dirs[1..]), vec![]), "{name}");
    }
    let split =
        assess_case("copies/unrelated-with-one-cluster-id/one-quorum-torn", &NODES[..2]).cluster;
    // Nothing on the disks says which side is right.
    assert_eq!((forks(&split), split.forks[0].node_to_discard), (vec![ForkKind::SplitBrain], None));
}

/// Node 1 continues in both histories with the same disk, so these are clones and not a split
/// quorum.
#[test]
fn node_in_two_histories_is_a_clone() {
    for (name, dirs) in [
        ("brokers/only-broker-stopped", ["gone-for-days", "stopped"]),
        ("snapshots/none-during-downtime", ["off-for-three-hours", "five-hours-on"]),
        ("brokers/same-advertised-address", ["one-address", "one-host-three-ports"]),
        ("records/one-unknown-record", ["unknown-tag", "unknown-type"]),
        ("upgrades/level-too-old-for-kafka-4", ["level-6", "level-7"]),
        ("quorum/static-or-dynamic", ["dynamic/data", "static/data"]),
    ] {
        let found = collect_case(name, &dirs);
        let relations: Vec<_> =
            found.cluster_id_collisions.iter().map(|pair| pair.relation).collect();
        assert_eq!((found.clusters.len(), relations), (2, vec![ClusterRelation::Cloned]), "{name}");
    }
}

/// The copies of each case give the same clusters, problems and plans when passed in reverse order.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn answer_is_independent_of_path_order() {
    let mut compared = 0;
    for case in sweep::one_in(10, all_cases()) {
        let logs = walk(&case)
            .into_iter()
            .filter(|path| path.extension().is_some_and(|e| e == "log" || e == "checkpoint"));
        let mut dirs: Vec<_> = logs.filter_map(|path| Some(path.parent()?.to_owned())).collect();
        dirs.dedup();
        dirs.retain(|dir| dir.ends_with("__cluster_metadata-0"));
        dirs.truncate(8);
        if dirs.len() < 2 {
            continue;
        }
        let answers = |dirs: &[PathBuf]| -> Vec<_> {
            let found = kraftlens::internal::evidence::collect(dirs, &[], &Default::default());
            let answers = assess_all(found, &DiagnoseOptions::default()).into_iter();
            answers
                .map(|answer| {
                    (answer.cluster.best_node().path().to_owned(), alarms(&answer), answer.plan)
                })
                .collect()
        };
        let expected = answers(&dirs);
        dirs.reverse();
        assert_eq!(answers(&dirs), expected, "{}", case.display());
        compared += 1;
    }
    assert!(compared > sweep::quick_or_full(0, 30), "only {compared} cases");
}

/// Nodes with the same history are one cluster, even if their cluster.id is written differently.
#[test]
fn one_cluster_may_have_two_ids() {
    let cluster = assess_case("disks/odd-cluster-ids", &["plain", "wrapped", "other"]).cluster;
    assert_eq!((cluster.nodes.len(), forks(&cluster)), (3, vec![]));
    assert!(cluster.best_node().path().ends_with("wrapped"));
}

/// Records that all voters have are committed. Records that only some voters have can be at risk.
#[test]
fn records_that_all_voters_hold_are_safe() {
    let in_turn = assess_case(STOPPED_IN_TURN, &NODES);
    assert_eq!(
        (committed(&in_turn.cluster), offsets_at_risk(&in_turn)),
        ((400, Some(CommitProof::AllVoters)), None)
    );
    let more = assess_case("elections/last-election-on-one-node/one-has-more", &NODES);
    assert!(
        committed(&more.cluster).0 == 400 && offsets_at_risk(&more).is_some(),
        "{}",
        describe(&more)
    );
    let lagging = assess_case(EMPTY_AND_LAGGING, &CONTROLLERS);
    assert_eq!((best(&lagging.cluster), offsets_at_risk(&lagging)), (1, Some((640, 899))));
    // In a static quorum, a node with a new disk is still a voter.
    assert_eq!(committed(&lagging.cluster).1, Some(CommitProof::Majority));
}

/// Kafka truncates a log at its first damage, and the node votes with what is left.
#[test]
fn damaged_log_counts_up_to_damage() {
    let damaged = |nodes: &[&str]| {
        assess_changed(&case(STOPPED_IN_TURN), |all| {
            for node in nodes {
                let log = all.join(node).join("__cluster_metadata-0").join(segment_name(Offset(0)));
                let mut bytes = std::fs::read(&log).unwrap();
                bytes[700] ^= 0xff;
                std::fs::write(&log, bytes).unwrap();
            }
        })
    };
    assert_eq!(offsets_at_risk(&damaged(&["n1", "n2"])).map(|(_, last)| last), Some(399));
    // One damaged log of three is copied again from the others.
    assert_eq!(offsets_at_risk(&damaged(&["n1"])), None);
}

/// A wiped voter may have been part of the majority that committed a record, together with the
/// absent ones.
#[test]
fn absent_voters_are_inspected_before_wiped_voter_starts() {
    let [long, short] = [long, short].map(|node| move |id| node(id, &FIVE_VOTERS));
    for (answer, voters) in [
        // Voter 1 has what the others lack.
        (assess_case(EMPTY_AND_LAGGING, &CONTROLLERS[1..]), Some(vec![1])),
        (assess_case(STOPPED_IN_TURN, &NODES[..2]), None),
        (
            assess([long(1), NodeBuilder::new(2), NodeBuilder::new(3), NodeBuilder::new(4)]),
            Some(vec![5]),
        ),
        (assess([long(1), NodeBuilder::new(2)]), Some(vec![3, 4, 5])),
        (assess([long(1), short(2), short(3), short(4)]), None),
    ] {
        assert_eq!(requested_voters(&answer), voters, "{}", describe(&answer));
    }
    assert_eq!(codes(&assess([long(1), short(2)])), [""; 0]);
}

/// In a dynamic quorum, a voter is identified by its node id and its directory id.
#[test]
fn votes_are_counted_by_disks() {
    let one_left = assess_case(
        "quorum/one-voter-left-of-three",
        &["controller-1", "controller-4", "controller-5"],
    );
    let replaced = assess_case("quorum/two-of-three-run-and-none-leads", &["node-0", "node-2"]);
    for (answer, voter) in [(&one_left, 1), (&replaced, 2)] {
        let election = QuorumElection::new(&answer.cluster);
        assert_eq!(
            (ids(&answer.cluster, &election.voting_nodes()), election.voters.majority()),
            (vec![voter], 2)
        );
        assert_eq!(
            find(answer, "too-few-voters").map(|problem| problem.severity),
            Some(Severity::Error)
        );
    }
    assert_eq!(committed(&replaced.cluster).1, None);
}

/// Node 0 lists three voters and node 3 lists five. In the near miss all nodes list the same
/// voters.
#[test]
fn static_voter_lists_may_differ() {
    let scaled = assess_case("quorum/static-quorum-scaled-out", &["node-0", "node-3"]);
    assert_eq!(codes(&scaled)[0], "voter-lists-differ");
    assert_eq!(scaled.cluster.nodes[0].voter_ids(), [0, 1, 2].map(NodeId));
    assert_eq!(codes(&assess_case(STOPPED_IN_TURN, &NODES)), [""; 0]);
}

/// Without meta.properties the owners of these disks are unknown, and so is whether they can elect
/// a leader.
#[test]
fn copy_without_identity_may_be_any_voter() {
    let copies = ["n1", "n2"].map(|node| {
        let bare = tempfile::tempdir().unwrap();
        let segment = segment_name(Offset(0));
        let from = case(STOPPED_IN_TURN).join(node).join("__cluster_metadata-0").join(&segment);
        std::fs::copy(from, bare.path().join(&segment)).unwrap();
        bare
    });
    let answer = assess_paths(&copies.each_ref().map(|copy| copy.path().to_owned()));
    assert!(
        codes(&answer).is_empty() && find(&answer, "too-few-voters").is_none(),
        "{}",
        describe(&answer)
    );
}

/// The next fetch of node 3 would begin inside one of the leader's batches.
#[test]
fn copy_ending_inside_batch_cannot_follow() {
    let answer = assess_case("copies/same-records-other-batches", &NODES);
    assert_eq!(codes(&answer), ["log-ends-inside-batch"], "{}", describe(&answer));
    assert!(
        matches!(edits(&answer)[..], [(3, FileEdit::MoveAway { .. })]),
        "{}",
        describe(&answer)
    );
}

/// Two metadata directories of one node are not two voters, and starting the node loses nothing.
#[test]
fn newest_of_two_metadata_dirs_is_best() {
    let answer = assess_case("disks/two-metadata-dirs/node-1", &["disk-a", "disk-b"]);
    assert!(answer.cluster.best_node().path().ends_with("disk-b"));
    assert_eq!(
        (codes(&answer), answer.plan.safety_of_given_nodes()),
        (vec!["two-metadata-logs"], Safety::Safe),
        "{}",
        describe(&answer)
    );
}

/// With two voters, no leader can be elected without the damaged one. So it keeps its log.
#[test]
fn needed_damaged_voter_is_not_emptied() {
    let node = |id| long(id, &[1, 2]).level(1, 22).noops(1, 2);
    let answer = assess([node(1), node(2).damaged(160)]);
    assert_eq!(
        (answer.plan.safety_of_given_nodes(), starts(&answer)),
        (Safety::Safe, vec![vec![1, 2]]),
        "{}",
        describe(&answer)
    );
    assert!(edits(&answer).is_empty(), "{}", describe(&answer));
}

/// Three logs, each damaged at a different place. Kafka keeps the longest intact prefix, but the
/// copies contain more.
#[test]
fn all_damaged_copies_are_backed_up_before_start() {
    let node = |id| long(id, &VOTERS).level(1, 22).level(1, 23).level(1, 24);
    let all = assess([node(1).damaged(20), node(2).damaged(110), node(3).damaged(200)]);
    assert_eq!(
        (all.plan.safety_of_given_nodes(), &all.plan.loss.offsets[..]),
        (Safety::DoNotStart, &[(Offset(4), Offset(4))][..])
    );
    assert!(
        all.plan
            .steps
            .iter()
            .any(|step| matches!(&step.action, Action::Backup { paths } if paths.len() == 3))
    );
    let one = assess([node(1).damaged(20), node(2), node(3)]);
    assert_eq!(
        (alarms(&one), one.plan.safety_of_given_nodes()),
        (vec![(Severity::Error, "crc-mismatch")], Safety::Safe)
    );
    assert_eq!(alarms(&assess(VOTERS.map(node))), []);
}
