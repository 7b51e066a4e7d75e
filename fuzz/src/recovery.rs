//! The targets of `recover` and `apply`, and their seeds.

use super::targets::{SEPARATOR, make_files, parts, with_files};
use kraftlens::internal::base::ids::{Epoch, Offset, Timestamp, Uuid};
use kraftlens::internal::evidence::{Evidence, collect};
use kraftlens::internal::image::State;
use kraftlens::internal::log::writer::{BatchWriter, segment_name};
use kraftlens::internal::log::{Log, LogOptions, ReadDepth};
use kraftlens::internal::predict::StartupPrediction;
use kraftlens::internal::record::{RecordBuilder, fields, record};
use kraftlens::internal::recover::{
    self, DiskPlan, NoteCode, RecoverOptions, Recovery, RecoveryPlan,
};
use std::path::{Component, Path};

const NODES: [u8; 2] = [1, 2];
const MAX_MESSAGES: u8 = 4;
const TOPICS: [(&str, Uuid); 3] =
    [("t", Uuid([1; 16])), ("t", Uuid([2; 16])), ("u", Uuid([3; 16]))];

/// What happened to a partition directory. A position is in 32nds of its segment.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Damage {
    None,
    Cut { position: usize },
    Zeroed { position: usize },
    Flipped { position: usize },
    MalformedEpochs,
    MalformedTopicId,
}

impl Damage {
    fn new(byte: u8) -> Self {
        let position = usize::from(byte >> 3);
        match byte & 7 {
            1 => Self::Cut { position },
            2 => Self::Zeroed { position },
            3 => Self::Flipped { position },
            4 => Self::MalformedEpochs,
            5 => Self::MalformedTopicId,
            _ => Self::None,
        }
    }
}

/// A partition directory, from four bytes.
#[derive(Debug)]
struct Dir {
    node: u8,
    topic: usize,
    partition: u8,
    suffix: &'static str,
    /// The leader epoch of each message.
    epochs: Vec<i32>,
    damage: Damage,
}

impl Dir {
    fn new(bytes: &[u8]) -> Self {
        let steps =
            (0..bytes[1] % (MAX_MESSAGES + 1)).map(|index| i32::from(bytes[2] >> (2 * index) & 3));
        let epochs = steps.scan(0, |epoch, step| Some(std::mem::replace(epoch, *epoch + step)));
        Self {
            node: NODES[usize::from(bytes[0] & 1)],
            topic: usize::from(bytes[0] >> 1 & 3) % TOPICS.len(),
            partition: bytes[0] >> 3 & 3,
            suffix: ["", "", "", "", ".1-stray", ".2-stray", ".3-delete", ".4-future"]
                [usize::from(bytes[0] >> 5)],
            epochs: epochs.collect(),
            damage: Damage::new(bytes[3]),
        }
    }

    fn path(&self, suffix: &str) -> String {
        format!("{}/data/{}-{}{suffix}", self.node, TOPICS[self.topic].0, self.partition)
    }

    /// The batches as they were written. Each leader writes other messages.
    fn batches(&self) -> Vec<Vec<u8>> {
        let mut batches = Vec::new();
        for (offset, &epoch) in (0..).zip(&self.epochs) {
            let mut bytes = Vec::new();
            BatchWriter::new(Offset(offset), Epoch(epoch), Timestamp(0))
                .record(Some(&epoch.to_be_bytes()), Some(&TOPICS[self.topic].1.0))
                .write(&mut bytes);
            batches.push(bytes);
        }
        batches
    }

    fn segment(&self) -> Vec<u8> {
        let mut segment = self.batches().concat();
        let size = segment.len();
        match self.damage {
            Damage::Cut { position } => segment.truncate(size * position / 32),
            Damage::Zeroed { position } => segment[size * position / 32..].fill(0),
            Damage::Flipped { position } if size > 0 => segment[size * position / 32] ^= 1,
            _ => {}
        }
        segment
    }

    /// The batches before the first damaged byte.
    fn intact_batches(&self) -> Vec<Vec<u8>> {
        let segment = self.segment();
        let mut batches = self.batches();
        while !segment.starts_with(&batches.concat()) {
            batches.pop();
        }
        batches
    }

    fn files(&self) -> [(String, Vec<u8>); 3] {
        let mut starts = Vec::new();
        for (offset, epoch) in self.epochs.iter().enumerate() {
            if !self.epochs[..offset].contains(epoch) {
                starts.push(format!("{epoch} {offset}\n"));
            }
        }

        let mut epochs = format!("0\n{}\n{}", starts.len(), starts.concat()).into_bytes();
        let mut topic_id = format!("version: 0\ntopic_id: {}", TOPICS[self.topic].1).into_bytes();
        match self.damage {
            Damage::MalformedEpochs => epochs.fill(0),
            Damage::MalformedTopicId => topic_id.fill(0),
            _ => {}
        }

        let dir = self.path(self.suffix);
        [
            (format!("{dir}/{}", segment_name(Offset(0))), self.segment()),
            (format!("{dir}/partition.metadata"), topic_id),
            (format!("{dir}/leader-epoch-checkpoint"), epochs),
        ]
    }

    /// Whether the repaired partition's leader has all intact messages of this directory, or the
    /// plan announces their loss.
    fn is_kept_or_announced(&self, root: &Path, state: &State, recovery: &Recovery) -> bool {
        if announces(recovery, &[NoteCode::UnknownDirectory], &self.path(self.suffix)) {
            return true;
        }

        let (name, id) = TOPICS[self.topic];
        let topics = state.image().topics();
        let has_id = self.damage != Damage::MalformedTopicId;
        let Some(topic) = (if has_id { topics.by_id(id) } else { topics.by_name(name) }) else {
            let codes = [NoteCode::DeletedTopic, NoteCode::NameTaken];
            return announces(recovery, &codes, &format!("topic:{name}"));
        };

        let batches = self.intact_batches();
        let partition =
            topic.partition(self.partition.into()).expect("a topic keeps all its partitions");
        let epochs = &self.epochs[..batches.len()];
        assert!(epochs.iter().all(|epoch| partition.leader_epoch().0 > *epoch));

        let leader = format!("{}/data/{name}-{}", partition.leader(), self.partition);
        let mut segment = Vec::new();
        for base in 0..MAX_MESSAGES {
            let path = root.join(&leader).join(segment_name(Offset(base.into())));
            segment.extend(std::fs::read(path).unwrap_or_default());
        }
        let codes = [NoteCode::DivergedMessages];
        begins_with_messages(&segment, &batches)
            || announces(recovery, &codes, &format!("partition:{name}-{}", self.partition))
    }
}

/// Ignores the leader epochs, in bytes 12 to 15 of each batch. A reader does not depend on them.
fn begins_with_messages(mut segment: &[u8], batches: &[Vec<u8>]) -> bool {
    for batch in batches {
        let Some((first, rest)) = segment.split_at_checked(batch.len()) else { return false };
        if first[..12] != batch[..12] || first[16..] != batch[16..] {
            return false;
        }
        segment = rest;
    }
    true
}

fn announces(recovery: &Recovery, codes: &[NoteCode], subject: &str) -> bool {
    let notes = recovery.notes.iter().filter(|note| codes.contains(&note.code));
    notes.flat_map(|note| &note.items).any(|item| item.subject.ends_with(subject))
}

fn parse_dirs(bytes: &[u8]) -> Vec<Dir> {
    let mut dirs: Vec<Dir> =
        bytes.as_chunks::<4>().0.iter().take(8).map(|it| Dir::new(it)).collect();
    dirs.sort_by_key(|dir| dir.path(dir.suffix));
    dirs.dedup_by_key(|dir| dir.path(dir.suffix));

    // Without its id, nothing shows to which of two topics with one name a directory belongs.
    if dirs.iter().any(|dir| dir.topic == 1) {
        dirs.retain(|dir| dir.damage != Damage::MalformedTopicId || dir.topic == 2);
    }
    dirs
}

fn node_files(node: u8, is_dynamic: bool) -> [(String, Vec<u8>); 2] {
    let voters = if is_dynamic { "bootstrap.servers=h:1,h:2" } else { "voters=1@h:1,2@h:2" };
    let config = format!(
        "node.id={node}\nprocess.roles=broker,controller\nlog.dirs=data\nlisteners=C://h:{node}\n\
         controller.listener.names=C\ncontroller.quorum.{voters}\n"
    );
    let identity =
        format!("version=1\nnode.id={node}\ncluster.id=c\ndirectory.id={}\n", Uuid([node; 16]));
    [
        (format!("{node}/server.properties"), config.into()),
        (format!("{node}/data/meta.properties"), identity.into()),
    ]
}

/// Whatever `recover` writes reads back without damage and is predicted to start, and no message is
/// lost unannounced.
///
/// The first part has the options, the shape of the metadata files and four bytes for each
/// partition directory. The others are the records of node 1; node 2 has some of them.
pub fn recover(data: &[u8]) {
    let parts = parts(data);
    let Some(([choices, shape, dirs @ ..], values)) =
        parts.split_first().map(|(first, rest)| (*first, rest))
    else {
        return;
    };
    let is_set = |bit: u8| choices >> bit & 1 == 1;
    let options = RecoverOptions {
        topics_to_undelete: Vec::from_iter(is_set(0).then(|| "t".to_owned())),
        keep_topic_ids: Vec::from_iter(is_set(1).then_some(TOPICS[0].1)),
        fallback_release: is_set(2).then(|| "4.4".to_owned()),
        lost_nodes: Vec::from_iter(is_set(3).then_some(3)),
        ..RecoverOptions::default()
    };
    let dirs = parse_dirs(dirs);
    let mut files: Vec<_> = dirs.iter().flat_map(Dir::files).collect();
    for (node, values) in
        NODES.into_iter().zip([values, &values[..values.len().min(usize::from(choices >> 5))]])
    {
        files.extend(node_files(node, is_set(4)));
        let metadata = make_files(shape & !8, values).into_iter();
        files.extend(
            metadata
                .map(|(name, bytes)| (format!("{node}/data/__cluster_metadata-0/{name}"), bytes)),
        );
    }
    with_files(&files, |root| {
        // Only reading every batch finds a flipped bit.
        let mut log_options = LogOptions::default();
        if dirs.iter().any(|dir| matches!(dir.damage, Damage::Flipped { .. })) {
            log_options.internal.partition_depth = ReadDepth::EveryBatch;
        }
        let read = || collect(&[root.into()], &[], &log_options);
        let Ok(recovery) = recover::recover(&read(), &Evidence::default(), &options) else {
            return;
        };
        assert_eq!(
            RecoveryPlan::parse(&recovery.plan.to_bytes()).expect("a written plan can be parsed"),
            recovery.plan
        );
        if !apply(&recovery, root) {
            return;
        }
        let clusters = read().clusters;
        assert_eq!(
            clusters.iter().map(|cluster| cluster.nodes.len()).collect::<Vec<_>>(),
            [NODES.len()]
        );
        for node in &clusters[0].nodes {
            assert!(!node.defects().has_damage_errors(), "{:?}", node.defects());
            assert!(StartupPrediction::predict(node).events.is_empty());
        }
        let state = clusters[0].best_node().state();
        for dir in dirs.iter().filter(|dir| !dir.intact_batches().is_empty()) {
            assert!(
                dir.is_kept_or_announced(root, state, &recovery),
                "{} of {dirs:?}: {:?}",
                dir.path(dir.suffix),
                recovery.notes
            );
        }
    });
}

#[cfg(feature = "cli")]
fn apply(Recovery { plan, messages, .. }: &Recovery, root: &Path) -> bool {
    let path = root.join("messages");
    let mut file = std::fs::File::create(&path).expect("the directory is ours");
    messages.write(&mut file).expect("nothing has changed");

    for node in NODES {
        let dirs = [root.join(format!("{node}/data"))];
        let mut repair = recover::apply::NodeRepair::lock_and_check(plan, node.into(), &dirs, None)
            .expect("nothing has changed");
        repair.messages = Some(path.clone());
        let steps = repair
            .remaining_steps()
            .expect("the files are ours")
            .into_iter()
            .filter(|step| *step != recover::apply::Step::Sync);
        steps.for_each(|step| repair.execute(&step).expect("the disk has room"));
    }
    std::fs::remove_file(path).expect("the file is ours");
    true
}

#[cfg(not(feature = "cli"))]
fn apply(_: &Recovery, _: &Path) -> bool {
    false
}

/// A plan that is accepted has one spelling and no name that leads outside its log directory, and
/// any plan can be opened as a state. The input is also tried as the part after the first line.
pub fn plan_file(data: &[u8]) {
    check_plan(data);

    let mut parts = data.splitn(2, |byte| *byte == b'\n');
    if let Ok(mut plan) = serde_json::from_slice::<RecoveryPlan>(parts.next().unwrap_or_default()) {
        plan.snapshot = parts.next().unwrap_or_default().to_vec();
        check_plan(&plan.to_bytes());
    }
}

fn check_plan(bytes: &[u8]) {
    let parsed = RecoveryPlan::parse(bytes);
    with_files(&[("plan".into(), bytes.to_vec())], |dir| {
        match Log::open(&dir.join("plan"), &LogOptions::default()) {
            Ok(log) => drop(State::read(log.into())),
            Err(_) => assert!(parsed.is_err(), "a plan that can be applied can be reviewed"),
        }
    });

    let Ok(plan) = parsed else { return };
    assert!(plan.to_bytes() == bytes, "the id is the hash of the file");

    let mut names = vec![plan.snapshot_name()];
    for disk in &plan.disks {
        // A file may be inside a partition directory.
        for path in disk.files.keys().chain(disk.written_segments()).chain(&disk.set_aside) {
            names.extend(path.splitn(2, '/').map(str::to_owned));
        }
        names.extend(disk.restore.iter().chain(disk.checked_from.keys()).cloned());
        names.extend(disk.renames().map(|(_, name)| name));
    }
    for name in names {
        let components: Vec<_> = Path::new(&name).components().collect();
        assert_eq!(components, [Component::Normal(name.as_ref())]);
    }
}

/// Seeds for [`plan_file`].
pub fn plans() -> Vec<Vec<u8>> {
    let batches = recover::CopiedBatches { position: 1, bytes: 0..70, sha256: "00".into() };
    let disk = DiskPlan {
        copied_batches: [("t-1/0.log".into(), vec![batches])].into(),
        files: [
            ("meta.properties".into(), "version=1\n".into()),
            ("t-1/leader-epoch-checkpoint".into(), "0\n0\n".into()),
        ]
        .into(),
        set_aside: vec!["t-0".into(), "..-1".into(), "t-1/0.index".into()],
        invalid_bytes: [("t-1/0.log".into(), vec![1..2, 5..9])].into(),
        restore: vec!["t-0.1-stray".into()],
        ..DiskPlan::default()
    };
    let disks = vec![disk];
    let plan = RecoveryPlan {
        cluster_id: "c".into(),
        end_offset: 1,
        epoch: 1,
        metadata_version: 33,
        disks,
        snapshot: vec![1],
    };
    let header = serde_json::to_vec(&plan).expect("plain data");
    let mut batch = Vec::new();
    BatchWriter::new(Offset(0), Epoch(1), Timestamp(0))
        .record(None, Some(&[1, 20, 0, 0]))
        .write(&mut batch);
    vec![[header, batch].join(&b'\n'), plan.to_bytes()]
}

/// Seeds for [`recover()`].
pub fn clusters() -> Vec<Vec<u8>> {
    let id = TOPICS[0].1;
    let broker =
        |id: i32| record("RegisterBrokerRecord", 3).set("BrokerId", id).set("Fenced", false);
    let partition =
        record("PartitionRecord", 0).set("TopicId", id).set("PartitionId", 0).set("LeaderEpoch", 3);
    let config = record("ConfigRecord", 0)
        .set("ResourceType", 2)
        .set("ResourceName", "t")
        .set("Name", "retention.ms");
    let start = [
        record("FeatureLevelRecord", 0).set("Name", "metadata.version").set("FeatureLevel", 25),
        broker(1),
        broker(2),
        record("TopicRecord", 0).set("Name", "t").set("TopicId", id),
        partition.set("Replicas", [1, 2]).set("Isr", [1, 2]).set("Leader", 1),
        config.set("Value", "1000"),
    ];
    let endings: [Vec<RecordBuilder>; 4] = [
        vec![
            record("ProducerIdsRecord", 0).set("NextProducerId", 1000),
            record("ZkMigrationStateRecord", 0),
        ],
        vec![record("RemoveTopicRecord", 0).set("TopicId", id)],
        vec![
            broker(3),
            record("PartitionChangeRecord", 0)
                .set("TopicId", id)
                .set("PartitionId", 0)
                .set("Isr", [2]),
        ],
        vec![
            record("UserScramCredentialRecord", 0)
                .set("Name", "a")
                .set("Mechanism", 1)
                .set("Iterations", 4096),
            record("ClientQuotaRecord", 0)
                .set("Entity", [fields().set("EntityType", "user")])
                .set("Key", "k"),
        ],
    ];
    let intact = [[0, 3, 4, 0], [1, 4, 1, 0], [0xc1, 2, 0, 0], [0x8c, 2, 1, 0], [0x2a, 0, 0, 0]];
    let damaged = [[0, 4, 4, 0xa1], [1, 4, 4, 0xeb], [4, 3, 1, 0xc2], [5, 3, 1, 5], [12, 2, 1, 4]];
    // Two leaders began epoch 1 at different offsets, and one or both lists of epochs are lost.
    let disputed =
        [[0, 3, 4, 4], [1, 4, 1, 0], [8, 3, 4, 0], [9, 4, 1, 4], [16, 3, 4, 4], [17, 4, 1, 4]];
    // One replica lacks the second message, and the other the last.
    let scattered = [[0, 4, 4, 0x73], [1, 4, 4, 0xe1]];

    let mut seeds = Vec::new();
    for dirs in [intact.concat(), damaged.concat(), disputed.concat(), scattered.concat()] {
        seeds.push([&[0x14, 0][..], &dirs].concat());
        for (ending, choices) in endings.iter().zip([0xe0, 0x13, 0x88, 0x10]) {
            let mut parts = vec![[&[choices, 0x34][..], &dirs].concat()];
            for record in start.iter().chain(ending) {
                parts.push(record.to_bytes().expect("known fields"));
            }
            seeds.push(parts.join(SEPARATOR));
        }
    }
    seeds
}
