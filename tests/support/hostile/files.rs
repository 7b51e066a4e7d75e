//! Named files of at most 1 MiB, built to be as expensive to read as possible.

use kraftlens::internal::base::ids::{Epoch, Offset, Timestamp, Uuid};
use kraftlens::internal::log::writer::{BatchWriter, control_key, update_crc};
use kraftlens::internal::record::{RecordBuilder, fields, record};
use std::io::Write as _;

/// The size limit of a generated file.
pub(super) const MAX_FILE_SIZE: usize = 1 << 20;

/// A file generator, with the file's name on disk.
pub(super) struct HostileFile {
    /// The name of the test case.
    pub(super) name: String,
    pub(super) file: &'static str,
    make: Box<dyn Fn() -> Vec<u8> + Send + Sync>,
}

impl HostileFile {
    pub(super) fn new(name: &str, file: &'static str, make: fn() -> Vec<u8>) -> Self {
        Self { name: name.into(), file, make: Box::new(make) }
    }

    pub(super) fn bytes(&self) -> Vec<u8> {
        let bytes = (self.make)();
        assert!(bytes.len() <= MAX_FILE_SIZE, "{}: {} bytes", self.name, bytes.len());
        bytes
    }
}

const LOG: &str = "00000000000000000000.log";
const SNAPSHOT: &str = "00000000000000009000-0000000007.checkpoint";

pub(super) fn uuid(n: u64) -> Uuid {
    Uuid((0x5ca1_ab1e_u128 << 64 | u128::from(n)).to_be_bytes())
}

fn batch(base: i64) -> BatchWriter {
    BatchWriter::new(Offset(base), Epoch(7), Timestamp(1_700_000_000_000))
}

/// A record that is encoded once and then patched wherever its number occurs: in a UUID, as a node
/// id, or as eight hex digits in a name.
struct Template {
    bytes: Vec<u8>,
    slots: Vec<(usize, usize)>,
}

const MARK: u64 = 0x6b6b_7171;

impl Template {
    fn new(make: impl Fn(u64) -> RecordBuilder) -> Self {
        let bytes = make(MARK).to_bytes().unwrap();
        let mut slots = Vec::new();
        let mut position = 0;
        while position < bytes.len() {
            let rest = &bytes[position..];
            let length = if rest.starts_with(format!("{MARK:08x}").as_bytes()) {
                8
            } else if rest.starts_with(&(MARK as u32).to_be_bytes()) {
                4
            } else {
                position += 1;
                continue;
            };
            slots.push((position, length));
            position += length;
        }
        Self { bytes, slots }
    }

    fn value(&self, n: u64) -> Vec<u8> {
        let mut bytes = self.bytes.clone();
        for &(position, length) in &self.slots {
            let slot = &mut bytes[position..position + length];
            if length == 8 {
                slot.copy_from_slice(format!("{n:08x}").as_bytes());
            } else {
                slot.copy_from_slice(&(n as u32).to_be_bytes());
            }
        }
        bytes
    }
}

/// Makes the value of the n-th record.
type Values = Box<dyn Fn(u64) -> Vec<u8> + Send + Sync>;

fn templated(make: impl Fn(u64) -> RecordBuilder) -> Values {
    let template = Template::new(make);
    Box::new(move |n| template.value(n))
}

/// A topic record, followed by the records of [`round_robin`].
fn with_topic(generators: Vec<Values>) -> Values {
    let topic = templated(|_| record("TopicRecord", 0).set("Name", "x").set("TopicId", uuid(0)));
    let rest = round_robin(generators);
    Box::new(move |n| match n.checked_sub(1) {
        None => topic(0),
        Some(n) => rest(n),
    })
}

/// Cycles through the generators, passing each the number of the round.
fn round_robin(generators: Vec<Values>) -> Values {
    let kinds = generators.len() as u64;
    Box::new(move |n| generators[(n % kinds) as usize](n / kinds))
}

/// Kinds of records, each meant to fill one part of the image, the transactions or the problems.
#[expect(clippy::too_many_lines, reason = "a table of records")]
fn kinds() -> Vec<(&'static str, Values)> {
    let named = |n: u64| format!("{n:08x}");
    let config = move |kind: i32, resource: String, name: String| {
        record("ConfigRecord", 0)
            .set("ResourceType", kind)
            .set("ResourceName", resource)
            .set("Name", name)
            .set("Value", "1")
    };
    let topic = uuid(0);
    let partition = move |id: u64| {
        record("PartitionRecord", 0)
            .set("PartitionId", id as i32)
            .set("TopicId", topic)
            .set("Replicas", Vec::<i32>::new())
            .set("Isr", Vec::<i32>::new())
            .set("Leader", -1)
    };
    vec![
        (
            "topics",
            templated(move |n| {
                record("TopicRecord", 0).set("Name", named(n)).set("TopicId", uuid(n))
            }),
        ),
        (
            "topics-of-one-name",
            templated(|n| record("TopicRecord", 0).set("Name", "x").set("TopicId", uuid(n))),
        ),
        ("partitions", with_topic(vec![templated(partition)])),
        ("partitions-without-topic", templated(partition)),
        (
            "partition-changes",
            with_topic(vec![
                templated(partition),
                templated(|n| {
                    record("PartitionChangeRecord", 0)
                        .set("PartitionId", n as i32)
                        .set("TopicId", uuid(0))
                        .set("Leader", 1)
                }),
            ]),
        ),
        ("configs-of-one-resource", templated(move |n| config(2, "x".into(), named(n)))),
        ("configs-of-many-resources", templated(move |n| config(2, named(n), "x".into()))),
        ("acls", templated(|n| record("AccessControlEntryRecord", 0).set("Id", uuid(n)))),
        (
            "quotas",
            templated(move |n| {
                record("ClientQuotaRecord", 0)
                    .set(
                        "Entity",
                        vec![fields().set("EntityType", "user").set("EntityName", named(n))],
                    )
                    .set("Key", "x")
                    .set("Value", -0.0)
            }),
        ),
        (
            "scram-users",
            templated(move |n| {
                record("UserScramCredentialRecord", 0).set("Name", named(n)).set("Mechanism", 1)
            }),
        ),
        ("tokens", templated(move |n| record("DelegationTokenRecord", 0).set("TokenId", named(n)))),
        ("brokers", templated(|n| record("RegisterBrokerRecord", 0).set("BrokerId", n as i32))),
        (
            "controllers",
            templated(|n| record("RegisterControllerRecord", 0).set("ControllerId", n as i32)),
        ),
        (
            "marked-controllers",
            templated(|n| {
                let mark = fields()
                    .set("Name", "__decommissioned_controller")
                    .set("MinSupportedVersion", 1)
                    .set("MaxSupportedVersion", 1);
                record("RegisterControllerRecord", 0)
                    .set("ControllerId", n as i32)
                    .set("Features", vec![mark])
            }),
        ),
        (
            "features",
            templated(move |n| {
                record("FeatureLevelRecord", 0).set("Name", named(n)).set("FeatureLevel", 1)
            }),
        ),
        (
            "transactions",
            round_robin(vec![
                templated(|_| record("BeginTransactionRecord", 0)),
                templated(|_| record("EndTransactionRecord", 0)),
            ]),
        ),
        (
            "aborted-transactions",
            round_robin(vec![
                templated(|_| record("BeginTransactionRecord", 0)),
                templated(|_| record("AbortTransactionRecord", 0)),
            ]),
        ),
        ("an-open-transaction", {
            let begin = templated(|_| record("BeginTransactionRecord", 0));
            let no_op = templated(|_| record("NoOpRecord", 0));
            Box::new(move |n| if n == 0 { begin(0) } else { no_op(n) })
        }),
        ("no-ops", templated(|_| record("NoOpRecord", 0))),
        ("unknown-types", Box::new(|n| vec![1, (n % 20) as u8 + 100, 0])),
        ("unknown-versions", Box::new(|n| vec![1, (n % 28) as u8, 99])),
        ("empty-values", Box::new(|_| Vec::new())),
        ("unknown-tags", Box::new(|_| vec![1, 20, 0, 1, 99, 0])),
        ("leftover-bytes", Box::new(|_| vec![1, 20, 0, 0, 0])),
        ("cut-bodies", Box::new(|n| vec![1, (n % 12) as u8, 0])),
        ("every-conflict", round_robin(conflicts(named))),
        (
            "long-names",
            templated(|n| {
                let name = format!("{n:08x}{}", "\u{202e}".repeat(10_000));
                record("TopicRecord", 0).set("Name", name).set("TopicId", uuid(0))
            }),
        ),
        (
            "long-names-of-topics",
            templated(|n| {
                let name = format!("{n:08x}{}", "\u{202e}".repeat(10_000));
                record("TopicRecord", 0).set("Name", name).set("TopicId", uuid(n))
            }),
        ),
        (
            "controllers-of-many-features",
            templated(|n| {
                let feature = |n: i32| fields().set("Name", format!("{n:x}"));
                record("RegisterControllerRecord", 0)
                    .set("ControllerId", n as i32)
                    .set("Features", (0..20_000).map(feature).collect::<Vec<_>>())
            }),
        ),
    ]
}

fn conflicts(named: fn(u64) -> String) -> Vec<Values> {
    let far = |n| uuid(1 << 40 | n);
    vec![
        templated(|n| record("RemoveTopicRecord", 0).set("TopicId", far(n))),
        templated(|n| record("PartitionChangeRecord", 0).set("TopicId", far(n))),
        templated(|n| record("PartitionRecord", 0).set("TopicId", far(n))),
        templated(|n| record("FenceBrokerRecord", 0).set("Id", n as i32)),
        templated(|n| record("UnfenceBrokerRecord", 0).set("Id", n as i32)),
        templated(|n| record("UnregisterBrokerRecord", 0).set("BrokerId", n as i32)),
        templated(|n| record("BrokerRegistrationChangeRecord", 0).set("BrokerId", n as i32)),
        templated(|n| record("RemoveAccessControlEntryRecord", 0).set("Id", far(n))),
        templated(|n| record("RemoveUserScramCredentialRecord", 0).set("Name", named(n))),
        templated(|n| record("RemoveDelegationTokenRecord", 0).set("TokenId", named(n))),
        templated(|_| record("EndTransactionRecord", 0)),
        templated(|_| record("AbortTransactionRecord", 0)),
        templated(|n| record("UnregisterControllerRecord", 0).set("ControllerId", n as i32)),
        templated(|n| record("TopicRecord", 0).set("Name", "x").set("TopicId", far(n))),
        templated(|_| record("ClientQuotaRecord", 0).set("Key", "x")),
        templated(|_| record("ConfigRecord", 0).set("Name", "x")),
        templated(|_| record("FeatureLevelRecord", 0).set("Name", "kraft.version")),
        templated(|_| record("ZkMigrationStateRecord", 0).set("ZkMigrationState", 99)),
        Box::new(|_| vec![1, 99, 0]),
        Box::new(|_| vec![1, 2, 9]),
        Box::new(|_| vec![2, 2, 0]),
        Box::new(|_| vec![0, 2, 0]),
        Box::new(|_| vec![1, 2, 0]),
        Box::new(|_| vec![1, 20, 0, 0, 0]),
        Box::new(|_| vec![1, 20, 0, 1, 99, 0]),
    ]
}

/// A registration whose list of features fills the file.
fn controller_of_many_features() -> Vec<u8> {
    let feature = |n: i32| fields().set("Name", format!("{n:x}"));
    let features: Vec<_> = (0..80_000).map(feature).collect();
    let value =
        record("RegisterControllerRecord", 0).set("ControllerId", 1).set("Features", features);
    single_record_batch(&value.to_bytes().unwrap())
}

fn partition_of_many_replicas() -> Vec<u8> {
    let ids: Vec<i32> = (0..80_000).collect();
    let topic = record("TopicRecord", 0).set("Name", "x").set("TopicId", uuid(0));
    let value = record("PartitionRecord", 0)
        .set("TopicId", uuid(0))
        .set("Replicas", ids.clone())
        .set("Isr", ids.clone())
        .set("AddingReplicas", ids);
    let mut out = Vec::new();
    let batch = batch(0).record(None, Some(&topic.to_bytes().unwrap()));
    batch.record(None, Some(&value.to_bytes().unwrap())).write(&mut out);
    out
}

fn voters() -> Vec<u8> {
    let voter = |n: i32| fields().set("VoterId", n);
    let voters: Vec<_> = (0..20_000).map(voter).collect();
    let value = record("VotersRecord", 0).set("Voters", voters).to_bytes().unwrap();
    let mut out = Vec::new();
    batch(0).control().record(Some(&control_key(6)), Some(&value)).write(&mut out);
    out
}

/// More voters than fit into an uncompressed file: 1,000 ids, repeated.
fn compressed_voters() -> Vec<u8> {
    const VOTERS: u32 = 600_000;
    // Version 0, and the count as an unsigned varint of four bytes.
    let mut value = vec![0, 0];
    let count = VOTERS + 1;
    value.extend((0..3).map(|n| (count >> (7 * n)) as u8 | 0x80));
    value.push((count >> 21) as u8);
    for n in 0..VOTERS {
        value.extend((n % 1000).to_be_bytes());
        // No directory id, no endpoint, kraft.version 0 to 1.
        value.extend([0; 16]);
        value.extend([1, 0, 0, 0, 1, 0, 0]);
    }
    value.push(0);
    let mut out = Vec::new();
    batch(0)
        .control()
        .record(Some(&control_key(6)), Some(&value))
        .compressed(4, zstd)
        .write(&mut out);
    out
}

fn single_record_batch(value: &[u8]) -> Vec<u8> {
    let mut out = Vec::new();
    batch(0).record(None, Some(value)).write(&mut out);
    out
}

/// As many records as fit, with `batch_size` records per batch.
fn plain(values: &Values, batch_size: i32) -> Vec<u8> {
    let mut out = Vec::new();
    let mut n = 0;
    loop {
        let mut next = batch(n as i64);
        let left = MAX_FILE_SIZE - out.len();
        while next.records_size_and_count().1 < batch_size {
            let value = values(n);
            if next.records_size_and_count().0 + value.len() + 100 > left {
                break;
            }
            next = next.record(None, Some(&value));
            n += 1;
        }
        if next.records_size_and_count().1 == 0 {
            return out;
        }
        next.write(&mut out);
    }
}

pub(super) fn zstd(bytes: &[u8]) -> Vec<u8> {
    zstd::encode_all(bytes, 6).unwrap()
}

pub(super) fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut e = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::default());
    e.write_all(bytes).unwrap();
    e.finish().unwrap()
}

pub(super) fn lz4(bytes: &[u8]) -> Vec<u8> {
    let info = lz4_flex::frame::FrameInfo::new().block_size(lz4_flex::frame::BlockSize::Max4MB);
    let mut e = lz4_flex::frame::FrameEncoder::with_frame_info(info, Vec::new());
    e.write_all(bytes).unwrap();
    e.finish().unwrap()
}

pub(super) fn snappy(bytes: &[u8]) -> Vec<u8> {
    snap::raw::Encoder::new().compress_vec(bytes).unwrap()
}

type Compressor = fn(&[u8]) -> Vec<u8>;

const CODECS: [(&str, i16, Compressor); 4] =
    [("gzip", 1, gzip), ("snappy", 2, snappy), ("lz4", 3, lz4), ("zstd", 4, zstd)];

/// Compressed batches of `expanded` uncompressed bytes each, until the file is full or has
/// `records` records.
fn compressed_batches(values: &Values, expanded: usize, records: u64) -> Vec<u8> {
    let mut out = Vec::new();
    let mut n = 0;
    while n < records {
        let mut next = batch(n as i64);
        while next.records_size_and_count().0 < expanded && n < records {
            next = next.record(None, Some(&values(n)));
            n += 1;
        }
        let next = next.compressed(4, zstd);
        if out.len() + next.records_size_and_count().0 + 61 > MAX_FILE_SIZE {
            break;
        }
        next.write(&mut out);
    }
    out
}

/// Batches of one codec that expand to zeros.
fn bombs(codec: i16, compress: Compressor, expanded: usize) -> Vec<u8> {
    let compressed = compress(&vec![0; expanded]);
    let mut out = Vec::new();
    let mut n = 0;
    loop {
        let next = batch(n).record(None, None).compressed(codec, |_| compressed.clone());
        if out.len() + next.records_size_and_count().0 + 61 > MAX_FILE_SIZE {
            return out;
        }
        next.write(&mut out);
        n += 1;
    }
}

/// Batches with nothing in them.
fn empty_batches() -> Vec<u8> {
    let mut out = Vec::new();
    for n in 0..(MAX_FILE_SIZE / 61) as i64 {
        batch(n).write(&mut out);
    }
    out
}

/// A case name, a byte range of the batch header, and its new contents.
type HeaderEdit = (&'static str, std::ops::Range<usize>, &'static [u8]);

/// Header fields with extreme values. The CRCs stay valid.
const EXTREMES: [HeaderEdit; 13] = [
    ("base-offset-greatest", 0..8, &[0x7f, 255, 255, 255, 255, 255, 255, 255]),
    ("base-offset-least", 0..8, &[0x80, 0, 0, 0, 0, 0, 0, 0]),
    ("size-greatest", 8..12, &[0x7f, 255, 255, 255]),
    ("size-negative", 8..12, &[255, 255, 255, 255]),
    ("size-zero", 8..12, &[0, 0, 0, 0]),
    ("epoch-greatest", 12..16, &[0x7f, 255, 255, 255]),
    ("epoch-least", 12..16, &[0x80, 0, 0, 0]),
    ("delta-greatest", 23..27, &[0x7f, 255, 255, 255]),
    ("delta-least", 23..27, &[0x80, 0, 0, 0]),
    ("time-greatest", 27..43, &[0x7f; 16]),
    ("time-least", 27..43, &[0x80; 16]),
    ("count-greatest", 57..61, &[0x7f, 255, 255, 255]),
    ("count-least", 57..61, &[0x80, 0, 0, 0]),
];

fn extreme((_, slot, bytes): &HeaderEdit) -> Vec<u8> {
    let value = record("TopicRecord", 0).set("Name", "x").set("TopicId", uuid(0));
    let mut first = single_record_batch(&value.to_bytes().unwrap());
    first[slot.clone()].copy_from_slice(bytes);
    update_crc(&mut first);
    let mut out = first.clone();
    batch(i64::MAX).record(None, Some(&[1, 20, 0, 0])).write(&mut out);
    out.extend(first);
    out
}

/// Record frames with extreme counts, lengths and deltas.
fn odd_frames() -> Vec<u8> {
    let mut out = Vec::new();
    let longest = [0xff, 0xff, 0xff, 0xff, 0x0f];
    let least = [0xff; 9];
    for (n, frame) in [
        &longest[..],
        &[2, 0],
        &[0],
        &[0, 0, 0, 0],
        &[&[40, 0][..], &least, &[1], &longest, &[1, 1, 0]].concat(),
        &[&[40, 0, 0][..], &longest, &longest].concat(),
        &[&[40, 0, 0, 0, 1, 1][..], &longest].concat(),
        &[12, 0, 0, 0, 1, 1, 0][..],
    ]
    .into_iter()
    .enumerate()
    {
        batch(n as i64).record(None, None).compressed(0, |_| frame.to_vec()).write(&mut out);
    }
    out
}

/// Records whose names contain terminal escape sequences and other special characters.
fn terminal_names() -> Vec<u8> {
    let mut out = Vec::new();
    for (n, name) in super::NAMES.iter().enumerate() {
        let n = n as i64;
        let topic = record("TopicRecord", 0).set("Name", *name).set("TopicId", uuid(n as u64));
        let config = record("ConfigRecord", 0)
            .set("ResourceType", 4)
            .set("ResourceName", *name)
            .set("Name", *name)
            .set("Value", *name);
        let user = record("UserScramCredentialRecord", 0).set("Name", *name).set("Mechanism", 1);
        let entity = fields().set("EntityType", *name).set("EntityName", *name);
        let quota = record("ClientQuotaRecord", 0)
            .set("Entity", vec![entity])
            .set("Key", *name)
            .set("Value", f64::NAN);
        let acl = record("AccessControlEntryRecord", 0)
            .set("Id", uuid(n as u64))
            .set("ResourceName", *name)
            .set("Principal", *name)
            .set("Host", *name);
        let feature = record("FeatureLevelRecord", 0).set("Name", *name).set("FeatureLevel", -5);
        let broker = record("RegisterBrokerRecord", 0).set("BrokerId", i32::MIN).set("Rack", *name);
        let mut next = batch(n * 10);
        // The topic is written twice, so that its name also appears in a problem.
        for record in [&topic, &topic, &config, &user, &quota, &acl, &feature, &broker] {
            next = next.record(None, Some(&record.to_bytes().unwrap()));
        }
        next.write(&mut out);
    }
    out
}

/// A file of random bytes, some of them the magic of a batch.
fn noise() -> Vec<u8> {
    let mut state = 1u64;
    let bytes = (0..MAX_FILE_SIZE).map(|n| {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        if n % 3 == 0 { 2 } else { (state >> 56) as u8 }
    });
    bytes.collect()
}

type Make = fn() -> Vec<u8>;

/// All hostile files. The compressed ones have up to `records` records.
pub(super) fn all(records: u64) -> Vec<HostileFile> {
    let mut all = Vec::new();
    let mut add = |name: String, file, make: Box<dyn Fn() -> Vec<u8> + Send + Sync>| {
        all.push(HostileFile { name, file, make });
    };
    for (name, values) in kinds() {
        let values: &'static Values = Box::leak(Box::new(values));
        let named = |way: &str| format!("{name}-{way}");
        add(named("plain"), LOG, Box::new(|| plain(values, 1 << 16)));
        add(named("a-batch-each"), LOG, Box::new(|| plain(values, 1)));
        add(
            named("checkpoint"),
            SNAPSHOT,
            Box::new(move || compressed_batches(values, 1 << 20, records)),
        );
        add(named("zstd"), LOG, Box::new(move || compressed_batches(values, 8 << 20, records)));
    }
    for (name, codec, compress) in CODECS {
        for (size, label) in [
            (33 << 20, "bombs-of-33-mib"),
            (31 << 20, "bombs-of-31-mib"),
            (1 << 20, "bombs-of-1-mib"),
            (20, "small-batches"),
        ] {
            let make = move || bombs(codec, compress, size);
            add(format!("{label}-{name}"), LOG, Box::new(make));
        }
    }
    for change in &EXTREMES {
        add(change.0.into(), LOG, Box::new(|| extreme(change)));
    }
    let single: [(&str, Make); 10] = [
        ("features-of-one-controller", controller_of_many_features),
        ("replicas-of-one-partition", partition_of_many_replicas),
        ("voters", voters),
        ("voters-zstd", compressed_voters),
        ("empty-batches", empty_batches),
        ("odd-frames", odd_frames),
        ("terminal-names", terminal_names),
        ("noise", noise),
        ("nothing", Vec::new),
        ("zeros", || vec![0; MAX_FILE_SIZE]),
    ];
    for (name, make) in single {
        add(name.into(), LOG, Box::new(make));
    }
    all
}
