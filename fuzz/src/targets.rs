//! One function per target, each with a single subject so that runs are short. The assertions must
//! hold for any input.

use super::cluster;
pub use super::recovery::{plan_file, recover};
use kraftlens::internal::base::ids::{Epoch, Offset, Timestamp};
use kraftlens::internal::base::problem::Defects;
use kraftlens::internal::diagnosis::DiagnoseOptions;
use kraftlens::internal::diff::expect::{ExpectedChanges, check_plan};
use kraftlens::internal::diff::{Comparison, Selection, diff};
use kraftlens::internal::evidence::collect;
use kraftlens::internal::evidence::series::Catalog;
use kraftlens::internal::export::bundle::{BundleContents, BundleOptions, write_bundle};
use kraftlens::internal::image::State;
use kraftlens::internal::image::rewind::longest_log;
use kraftlens::internal::log::writer::{BatchWriter, SnapshotWriter, segment_name, snapshot_name};
use kraftlens::internal::log::{self, BatchHeader, Codec, Log, LogOptions, TrustMode};
use kraftlens::internal::model::Kind;
use kraftlens::internal::preview::ChangeFile;
use kraftlens::internal::query::table::{Filter, Table, select};
use kraftlens::internal::query::tree::{self, GlobPattern, Secrets, Tree};
use kraftlens::internal::record::schema::{self, Schemas};
use kraftlens::internal::record::{self, SpanSink, dynamic, json};
use std::hint::black_box;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// A target: its name and its body.
pub type Target = (&'static str, fn(&[u8]));

/// Every target.
pub const ALL: &[Target] = &[
    ("batches", batches),
    ("record", record),
    ("image", image),
    ("control", control),
    #[cfg(feature = "cli")]
    ("audit", audit),
    #[cfg(feature = "cli")]
    ("report_export", report_export),
    ("codecs", codecs),
    ("side_files", side_files),
    ("schema", schema),
    ("properties", properties),
    ("directory", directory),
    ("archive", archive),
    ("bundle", bundle),
    ("server_log", server_log),
    ("recover", recover),
    ("plan_file", plan_file),
    ("glob", glob),
    ("filter", filter),
    ("described", described),
    ("expect", expect),
    ("preview", preview),
    #[cfg(feature = "cli")]
    ("browser", browser),
];

/// Separates the parts of a multi-part input.
pub const SEPARATOR: &[u8] = b"\n--\n";

/// Splits the input at each `SEPARATOR`.
pub(crate) fn parts(mut data: &[u8]) -> Vec<&[u8]> {
    let mut parts = Vec::new();
    while let Some(position) = memchr::memchr_iter(SEPARATOR[0], data)
        .find(|position| data[*position..].starts_with(SEPARATOR))
    {
        parts.push(&data[..position]);
        data = &data[position + SEPARATOR.len()..];
    }
    parts.push(data);
    parts
}

/// Splits off the first byte, which selects options.
fn choice(data: &[u8]) -> Option<(u8, &[u8])> {
    data.split_first().map(|(first, rest)| (*first, rest))
}

fn options(choice: u8) -> LogOptions {
    LogOptions {
        trust: match choice & 3 {
            1 => TrustMode::AllReadable,
            2 => TrustMode::AsKafka,
            _ => TrustMode::default(),
        },
        max_batch_bytes: 1 << 20,
        base_decompression_budget: 4 << 20,
        ..LogOptions::default()
    }
}

/// Recomputes the CRC of every batch that can be found by its length, so that fuzzing gets past the
/// CRC check.
pub fn update_crcs(bytes: &mut [u8]) {
    let mut position = 0;
    while let Some(header) = bytes.get(position..).and_then(|rest| BatchHeader::parse(rest).ok()) {
        let end = position.saturating_add(header.length as usize);
        let Some(covered) = bytes.get(position + 21..end) else {
            return;
        };
        let crc = kraftlens::internal::base::bytes::crc32c(covered);
        bytes[position + 17..position + 21].copy_from_slice(&crc.to_be_bytes());
        position = end;
    }
}

thread_local! {
    static TEMP_DIR: tempfile::TempDir = tempfile::tempdir().expect("a temporary directory");
    static STATE: Arc<State> = {
        let log = Log::open(&small_sample(), &LogOptions::default());
        Arc::new(State::read(Arc::new(log.expect("the sample is readable"))))
    };
}

fn small_sample() -> PathBuf {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let samples = [root.join("sample-snapshots"), root.join("../sample-snapshots")];
    let found = samples.iter().find(|path| path.is_dir());
    found.expect("the samples").join("every-record")
}

/// Writes the files into an empty temporary directory, and calls `act` with it.
pub(crate) fn with_files(files: &[(String, Vec<u8>)], act: impl FnOnce(&Path)) {
    TEMP_DIR.with(|dir| {
        let inside = dir.path().join("f");
        let _ = std::fs::remove_dir_all(&inside);
        for (name, bytes) in files {
            let path = inside.join(name);
            if let Some(parent) = path.parent() {
                let _ = std::fs::create_dir_all(parent);
            }
            // A name that the system refuses is left out.
            let _ = std::fs::write(path, bytes);
        }
        let _ = std::fs::create_dir_all(&inside);
        act(&inside);
    });
}

/// Finds the nodes in a path, diagnoses their clusters and plans the repairs.
fn assess(path: &Path, options: &LogOptions) {
    for cluster in collect(&[path.into()], &[], options).clusters {
        let answer = kraftlens::internal::plan::assess(cluster, &DiagnoseOptions::default(), &())
            .expect("nothing cancels it");
        black_box((answer.headline(), answer.next_step()));
        for index in 0..answer.plan.steps.len() {
            black_box(answer.plan.describe_step(index, &answer.cluster));
        }
    }
}

/// Opens a path and walks the frames of its records.
fn read_frames(path: &Path, options: &LogOptions) {
    let Ok(log) = Log::open(path, options) else {
        return;
    };
    let mut defects = Defects::default();
    for (index, batch) in log.batches().enumerate() {
        assert_eq!(batch.index, index, "each batch of an idle run has its own index");
        batch.check_frames(&mut defects);
        batch
            .records()
            .filter_map(Result::err)
            .for_each(|error| drop(batch.record_error_defect(&error)));
        for record in batch.records().filter_map(Result::ok) {
            assert_eq!(
                log.record(record.reference).map(|r| r.offset),
                Some(record.offset),
                "a record can be read again by its reference"
            );
            for header in record.headers() {
                black_box(header);
            }
        }
    }
}

/// See [`make_files`].
pub(crate) const IDLE_MARK: u8 = 0xff;
const IDLE_INTERVAL_MS: i64 = 500;

/// What an idle controller writes after `time`, from `offset` on.
pub(crate) fn idle_batches(offset: Offset, epoch: Epoch, time: Timestamp, count: u8) -> Vec<u8> {
    const NO_OP: &[u8] = &[1, 20, 0, 0];
    let mut bytes = Vec::new();
    for nth in 0..i64::from(count) {
        let time = Timestamp(time.0 + IDLE_INTERVAL_MS * (nth + 1));
        BatchWriter::new(offset.plus(nth), epoch, time).record(None, Some(NO_OP)).write(&mut bytes);
    }
    bytes
}

/// The shape of a directory after Kafka's cleaner, whose past has to be rewound.
pub(crate) const CLEANED: u8 = 0xf0;

/// Builds valid files from arbitrary values. A value that begins with zero is a control record's
/// key and value, and an empty one ends a batch. [`IDLE_MARK`] and one more byte stand for that
/// many idle batches. The bits of `shape` choose the time between batches (two bits), whether each
/// record has its own batch, whether there is a meta.properties, and how many records are also in a
/// snapshot (four bits). With [`CLEANED`], all are, and the segment lacks the first two batches.
pub(crate) fn make_files(shape: u8, values: &[&[u8]]) -> Vec<(String, Vec<u8>)> {
    let is_data = |value: &[u8]| !matches!(value, [] | [0, ..] | [IDLE_MARK, _]);
    let pause = [60_000, 100, 86_400_000, -1000][usize::from(shape & 3)];
    let mut offset = Offset(0);
    let mut epoch = Epoch(1);
    let mut time = Timestamp(1_767_225_600_000);
    let mut files = Vec::new();
    let mut segment = Vec::new();
    let mut so_far = Vec::new();
    let is_cleaned = shape >= CLEANED;
    let mut first_offset = offset;
    let batches = values.chunk_by(|a, b| shape & 4 == 0 && is_data(a) && is_data(b));
    for (index, values) in batches.filter(|values| !values[0].is_empty()).enumerate() {
        if is_cleaned && index == 2 {
            segment.clear();
            first_offset = offset;
        }
        if let [IDLE_MARK, count] = values[0] {
            segment.extend(idle_batches(offset, epoch, time, *count));
            offset = offset.plus(i64::from(*count));
            time.0 += IDLE_INTERVAL_MS * i64::from(*count);
            continue;
        }

        let control = values[0].split_at_checked(4).filter(|(key, _)| key[0] == 0);
        epoch.0 += i32::from(control.is_some_and(|(key, _)| key == record::control_key(2)));
        time.0 += pause;
        let batch = BatchWriter::new(offset, epoch, time);
        let batch = match control {
            Some((key, value)) => batch.control().record(Some(key), Some(value)),
            None => values.iter().fold(batch, |batch, value| batch.record(None, Some(value))),
        };
        batch.write(&mut segment);
        offset = batch.next_offset();
        so_far.extend(values.iter().copied().filter(|value| is_data(value)));
        if is_cleaned || (files.is_empty() && (1..=so_far.len()).contains(&usize::from(shape >> 4)))
        {
            let mut snapshot = SnapshotWriter::new(epoch, time, time, &[]);
            so_far.iter().for_each(|value| snapshot.push(value));
            files = vec![(snapshot_name(offset, epoch), snapshot.finish())];
        }
    }
    files.push((segment_name(first_offset), segment));
    if shape & 8 != 0 {
        let node = "version=1\nnode.id=1\ncluster.id=AQEBAQEBAQEBAQEBAQEBAQ\n\
             directory.id=AQEBAQEBAQEBAQEBAQEBAQ\n";
        files.push(("meta.properties".into(), node.into()));
    }
    files
}

/// Records applied in bulk and one by one give the same state. The first byte is the shape of the
/// files.
pub fn image(data: &[u8]) {
    let Some((shape, rest)) = choice(data) else {
        return;
    };
    with_files(&make_files(shape, &parts(rest)), |dir| {
        let Ok(log) = Log::open(dir, &options(0)).map(Arc::new) else {
            return;
        };
        let state = State::read(Arc::clone(&log));
        let tallied = state.snapshot_tally().batch_count() + state.log_tally().batch_count();
        assert_eq!(tallied, log.batch_count() as u64, "each batch of an idle run is counted");

        let rewound = State::read(longest_log(&log, None));
        if shape >= CLEANED && state.defects().stored().is_empty() {
            let counts = |state: &State| state.image().topics().partition_counts();
            assert_eq!(counts(&rewound), counts(&state), "a rewound log leads to its snapshot");
        }

        let single = State::read_with_changes(log, &mut |_, _| {});
        assert_eq!(
            state.image().topics().partition_counts(),
            single.image().topics().partition_counts()
        );
        assert_eq!(state.defects().stored(), single.defects().stored());
        for (one, other) in state.image().topics().iter().zip(single.image().topics().iter()) {
            assert_eq!(one.partitions(), other.partitions());
        }
        let everything = Selection { include_volatile: true, ..Selection::default() };
        assert_eq!(diff(&state, &single, &everything, &mut |found| Err(Box::new(found))), Ok(()));
    });
}

/// The commands of the `audit` target; `@` is the path. Append new ones, since inputs refer to them
/// by index.
pub const COMMANDS: &[&str] = &[
    "audit @",
    "audit @ -v",
    "audit @ -o json",
    "audit @ -o csv",
    "audit @ -o junit",
    "info @",
    "info @ -v",
    "info @ -o json",
    "whatif @",
    "whatif @ 1 -o json",
    "whatif @ 2,controller:1",
    "preflight @ 4.4 -v",
    "preflight @ 4.0 --decommission 1 --unregister 2",
    "preflight @ 3.6 --downgrade",
    "growth @",
    "verify @",
    "diff @ --from 4",
    "diff @ --from last-healthy",
    "diff @ --from 8 -vv --exact",
    "diff @ --from 4 -o csv --only settings --ignore topic:*1",
    "tree @ -o lines --include-damaged",
    "records @ -o csv",
    "diff @ --from 8 -v",
    "diff @ --from 4 -o json",
    "diff @ --from 8 -o commands",
    "diff @ @ --to 4",
    "diff @ @ --to 4 -o commands",
    "history @",
    "history @ -v --only settings,brokers",
    "history @ --intervals",
    "history @ -o json",
    "records @ topics --changes",
    "history @ broker:1",
    "records @ configs --changes -o jsonl",
    "records @",
    "records @ --raw --from 8 --to 8",
    "records @ -o jsonl",
    "records @ -o dump-log",
    "tree @ /",
    "tree @ / -o jsonl",
    "tree @ -o kafka",
    "ls @ /image/*/*",
    "list @ topics",
    "list @ partitions",
    "list @ partitions -o jsonl",
    "list @ brokers",
    "list @ configs -o csv",
    "list @ effective-configs",
    "list @ acl:topic:t",
    "list @ problems",
    "diff @ --from 5 -o commands",
    "access @ --from 4 -o markdown",
    "access @ User:alice topic:t* --operation read --host 10.0.0.7 -o json",
    "diff @ --from 4 -o markdown --ignore topic-removed --fail-on low",
    "info @ --at start",
    "list @ partitions --at start -o json",
    "cat @ brokers topics --at start",
    "diff @ --from start -v",
];

/// Asserts that the text has no characters that a terminal would interpret.
fn assert_harmless(text: &str) {
    // No early exit: the fuzzer would record a comparison for each byte.
    let mut has = [false; 256];
    text.bytes().for_each(|byte| has[usize::from(byte)] = true);
    has[usize::from(b'\n')] = false;
    let has_control = has[..32].contains(&true)
        || has[127]
        || text.contains('\u{9b}')
        || text.contains('\u{202e}');
    assert!(!has_control, "a raw control character in {text:?}");
}

/// The stdout and stderr of a valid command line.
#[cfg(feature = "cli")]
fn run_on_terminal<'a>(args: impl IntoIterator<Item = &'a str>) -> [String; 2] {
    let (_, out, err) = kraftlens::internal::cli::run_in_process(args, true);
    let [out, err] = [out, err].map(|bytes| String::from_utf8(bytes).expect("UTF-8"));
    assert!(!err.contains("\nUsage: ") && !err.starts_with("error: invalid value"), "{err}");
    [out, err]
}

/// The audit and the other commands, on any records: text is harmless, JSON is valid, and passwords
/// are masked. The first byte chooses the command, the second is the shape of the files.
#[cfg(feature = "cli")]
pub fn audit(data: &[u8]) {
    let [choice, shape, rest @ ..] = data else {
        return;
    };
    let choice = usize::from(*choice) % COMMANDS.len();
    let values = parts(rest);
    let line = COMMANDS[choice];
    with_files(&make_files(*shape, &values), |dir| {
        let args = line
            .split(' ')
            .map(|word| if word == "@" { dir.to_str().expect("a plain path") } else { word });
        let [out, err] = run_on_terminal(args);
        let assert_json = |text: &str| {
            assert!(
                text.is_empty() || serde_json::from_str::<serde::de::IgnoredAny>(text).is_ok(),
                "{line}: {text}"
            );
        };
        match line.rsplit(' ').next() {
            Some("json") => assert_json(&out),
            Some("jsonl") => out.lines().for_each(assert_json),
            _ => assert_harmless(&out),
        }
        assert_harmless(&err);
        // An escape marks a hostile name, which must be quoted in a command that is meant for
        // pasting.
        for flag in [
            "--topic ",
            "--entity-name ",
            "--delete-config ",
            "--bootstrap-server ",
            "--bootstrap-controller ",
        ] {
            let is_bare =
                |rest: &str| rest.trim_start_matches(char::is_alphanumeric).starts_with("\\x");
            let has_bare = out.contains(flag) && out.split(flag).skip(1).any(is_bare);
            assert!(
                !has_bare || String::from_utf8_lossy(rest).contains(flag.trim()),
                "{line}: bare {flag}in {out}"
            );
        }
        if out.contains(cluster::PASSWORD) || err.contains(cluster::PASSWORD) {
            // In a mutated record, the text may no longer be in a secret field.
            let original = cluster::with_passwords();
            let mut changed =
                values.iter().filter(|value| !original.iter().any(|original| original == *value));
            let is_public =
                changed.any(|value| String::from_utf8_lossy(value).contains(cluster::PASSWORD));
            assert!(is_public, "{line} shows a password: {out}{err}");
        }
    });
}

/// `report` and `export` on any records: names never become markup, and every value fits its
/// Parquet column. The first byte is the shape of the files.
#[cfg(feature = "cli")]
pub fn report_export(data: &[u8]) {
    const TAGS: &str = "\
        !DOCTYPE html head meta title style body article header footer nav section a b p h1 h2 h3 \
        h4 div span strong code pre dl dt dd ul li table thead tbody tr th td figure figcaption \
        details summary time svg g line rect text";
    let Some((shape, rest)) = choice(data) else {
        return;
    };
    with_files(&make_files(shape, &parts(rest)), |dir| {
        let out = dir.with_file_name("tables");
        let [dir, out] = [dir, &out].map(|path| path.to_str().expect("a plain path"));
        let [page, _] = run_on_terminal(["report", dir, "--out", "-"]);
        assert_harmless(&page);
        for rest in page.split('<').skip(1) {
            let tag = rest.trim_start_matches('/').split([' ', '>']).next().unwrap_or_default();
            assert!(TAGS.split(' ').any(|known| known == tag), "<{tag}> in {page}");
        }
        let [summary, err] = run_on_terminal(["export", dir, "--out", out, "--cluster-name", "c"]);
        let _ = std::fs::remove_dir_all(out);
        assert!(page.is_empty() || !summary.is_empty() || err.contains("--cluster-name"), "{err}");
    });
}

/// A segment or snapshot of arbitrary bytes. The first byte chooses the trust mode, whether CRCs
/// are fixed, and the file name.
pub fn batches(data: &[u8]) {
    let Some((choice, rest)) = choice(data) else {
        return;
    };
    let mut bytes = rest.to_vec();
    if choice & 4 != 0 {
        update_crcs(&mut bytes);
    }
    let name = match choice & 24 {
        0 => "00000000000000000000.log",
        8 => "00000000000000000900-0000000002.checkpoint",
        16 => "bootstrap.checkpoint",
        _ => "a file",
    };
    with_files(&[(name.into(), bytes)], |dir| {
        read_frames(&dir.join(name), &options(choice));
    });
}

/// Asserts that all spans are inside the value.
struct SpanBounds(usize);

impl SpanSink for SpanBounds {
    const CHECKS_UTF8: bool = true;

    fn field(&mut self, name: &'static str, start: usize, end: usize) {
        assert!(start <= end && end <= self.0, "{name} at {start} to {end}");
    }

    fn unknown_tag(&mut self, tag: u32, start: usize, end: usize) {
        assert!(start <= end && end <= self.0, "tag {tag} at {start} to {end}");
    }

    fn invalid_utf8(&mut self, position: usize) {
        assert!(position <= self.0, "a string at {position}");
    }
}

/// The value of a metadata record: the typed decoder and the schema-driven one agree.
pub fn record(value: &[u8]) {
    let typed = record::read(value);
    let spanned = record::read_with_spans(value, &mut SpanBounds(value.len()));
    // NaN is not equal to itself, so texts are compared.
    assert_eq!(format!("{typed:?}"), format!("{spanned:?}"));
    check_changed_partition(value);
    let schemas = Schemas::builtin();
    let by_schema = dynamic::decode(schemas, value);
    match (&typed, &by_schema) {
        (Ok(_), Ok(d)) => assert!(d.leftover.is_empty()),
        (Err(record::ParseError::TrailingBytes(_, _, left)), Ok(d)) => {
            assert_eq!(*left, d.leftover)
        }
        (Err(_), Err(_)) => {}
        _ => panic!("typed {typed:?}, by schema {by_schema:?}"),
    }
    let as_kafka = record::decode_as_kafka(schemas, value);
    let mut planned = String::new();
    let frame = record::Frame::parse(value).ok();
    match frame.and_then(|frame| {
        record::JsonTemplate::for_frame(&frame)?.try_write_returning_tags(frame.body, &mut planned)
    }) {
        None => assert_eq!(planned, ""),
        Some(tags) => {
            let data = by_schema.as_ref().expect("a template writes only valid records").data;
            let mut exact = String::new();
            json::JsonWriter { is_lossless: true, redact: None }.write_fields(&data, &mut exact);
            assert_eq!((&planned, tags), (&exact, data.known_tag_mask()));
            // Kafka must refuse the frame version of a masked record, which is `m`.
            let expected = (value[0] & 0x7f != b'm').then_some(planned);
            assert_eq!(expected, as_kafka.ok().map(|record| json::struct_json(&record.data)));
        }
    }
    if let Ok(decoded) = by_schema {
        check_struct(&decoded.data);
        let text = json::record_json(&decoded);
        let parsed: Result<serde_json::Value, _> = serde_json::from_str(&text);
        assert!(parsed.is_ok(), "{text}");
    }
}

/// Asserts that the shortcut to a change's partition agrees with the full decoder.
fn check_changed_partition(value: &[u8]) {
    let found = record::read_changed_partition(value);
    let Ok(parsed) = record::read(value) else { return };

    match parsed.record {
        record::MetadataRecord::PartitionChange(change) => {
            assert_eq!(found, Some((change.topic_id, change.partition_id)));
        }
        _ => assert_eq!(found, None),
    }
}

/// Asserts that every field's span is inside its struct.
fn check_struct(data: &dynamic::Struct<'_>) {
    let outer = data.span();
    for view in data.fields() {
        if let Some(span) = &view.span {
            assert!(span.start <= span.end && span.start >= outer.start && span.end <= outer.end);
        }
        black_box(view.is_default());
        if let Some(dynamic::Value::Struct(inner)) = view.value.present() {
            check_struct(&inner);
        }
    }
    data.for_each_unknown_tag(&mut |tag, span| {
        assert!(span.end <= outer.end, "tag {tag} at {span:?}");
    });
}

/// A control record: its key up to the separator, then its value.
pub fn control(data: &[u8]) {
    let parts = parts(data);
    let key = parts[0];
    let value = parts.get(1).copied().unwrap_or_default();
    let typed = record::read_control(key, value);
    let spanned = record::read_control_with_spans(key, value, &mut SpanBounds(value.len()));
    assert_eq!(typed.is_ok(), spanned.is_ok());
    let by_schema = dynamic::decode_control(Schemas::builtin(), key, value);
    match (&typed, &by_schema) {
        // The control records of data logs have no schema.
        (_, Ok(None)) | (Ok(_), Ok(Some(_))) | (Err(_), Err(_)) => {}
        _ => panic!("typed {typed:?}, by schema {by_schema:?}"),
    }
    if let Ok(Some(decoded)) = by_schema {
        check_struct(&decoded.data);
        let text = json::struct_json(&decoded.data);
        let parsed: Result<serde_json::Value, _> = serde_json::from_str(&text);
        assert!(parsed.is_ok(), "{text}");
    }
}

fn decompress(codec: Codec, bytes: &[u8]) {
    for limit in [1 << 10, 1 << 20] {
        if let Ok(plain) = log::decompress(codec, bytes, limit) {
            assert!(plain.len() as u64 <= limit);
        }
    }
}

/// Any codec: the first byte chooses it.
pub fn codecs(data: &[u8]) {
    if let Some((choice, bytes)) = choice(data) {
        decompress(Codec::from_attributes(i16::from(choice)), bytes);
    }
}

/// The small files beside a log: meta.properties, quorum-state, leader-epoch-checkpoint and
/// partition.metadata, with separators between them.
pub fn side_files(data: &[u8]) {
    let names =
        ["meta.properties", "quorum-state", "leader-epoch-checkpoint", "partition.metadata"];
    let mut files: Vec<_> = parts(data)
        .into_iter()
        .zip(names)
        .map(|(bytes, name)| (name.to_owned(), bytes.to_vec()))
        .collect();
    files.push(("00000000000000000000.log".into(), Vec::new()));
    with_files(&files, |dir| {
        assess(dir, &options(0));
    });
}

/// A schema file, then record bodies to decode with it. The schemas may replace built-in ones.
pub fn schema(data: &[u8]) {
    let parts = parts(data);
    let Ok(text) = std::str::from_utf8(parts[0]) else {
        return;
    };
    let loaded = match schema::load(text) {
        Ok(schema::SchemaFile::Records(loaded)) => loaded,
        Ok(schema::SchemaFile::NotASchema(what)) => return assert!(!what.is_empty()),
        Err(error) => return assert!(!error.to_string().is_empty()),
    };
    let schemas = Schemas::builtin().with_supplied(loaded.clone());
    for (schema, body) in loaded.iter().zip(parts.iter().skip(1).cycle()).take(8) {
        black_box(Schemas::builtin().added_or_overridden_versions(schema));
        for version in [schema.versions.lowest(), schema.versions.highest()] {
            let mut value = Vec::new();
            record::put_frame(&mut value, schema.type_id, version);
            value.extend(*body);
            if let Ok(decoded) = dynamic::decode(&schemas, &value) {
                check_struct(&decoded.data);
                let text = json::record_json(&decoded);
                let parsed: Result<serde_json::Value, _> = serde_json::from_str(&text);
                assert!(parsed.is_ok(), "{text}");
            }
        }
    }
}

/// The syntax of properties files, the checks of a server.properties, and a list of voters. Each
/// mistake has a line that exists, and a file that is sound is also sound as an excerpt.
pub fn properties(data: &[u8]) {
    use kraftlens::internal::kafka::configs::checks::Settings;
    use kraftlens::internal::kafka::releases::Release;

    if let Ok(file) = log::ServerProperties::parse(Path::new("server.properties"), data) {
        let line_count = data.split(|byte| b"\r\n".contains(byte)).count();
        let complete = file.clone().into_complete();
        for release in [Release::new(3, 5), Release::new(3, 9), Release::new(4, 4)] {
            let mistakes = Settings::from_file(&complete).find_mistakes(release);
            let mut lines = mistakes.iter().filter_map(|mistake| mistake.line);
            assert!(lines.all(|line| (1..=line_count).contains(&line)), "{mistakes:?}");

            let in_excerpt = Settings::from_file(&file).find_mistakes(release);
            assert!(in_excerpt.is_empty() || !mistakes.is_empty(), "{in_excerpt:?}");
        }
    }

    let Ok(text) = std::str::from_utf8(data) else {
        return;
    };
    let _ = black_box(log::parse_voter_ids(text));
}

/// The output of `kafka-configs.sh`, and what a bundle keeps of it. It never passes for a
/// server.properties too, and no value of a password is kept.
pub fn described(data: &[u8]) {
    use kraftlens::internal::evidence::parse_described_configs;

    for name in ["describe.txt", "kraftlens-described-configs.json"] {
        let Ok(sections) = parse_described_configs(Path::new(name), data) else { continue };
        for (key, value) in sections.iter().flat_map(log::ServerProperties::entries) {
            assert!(key != "ssl.key.password" || ["", "[redacted]"].contains(&value), "{value}");
        }
        if name == "describe.txt" && data.is_ascii() && !data.contains(&0) {
            assert!(log::ServerProperties::parse(Path::new(name), data).is_err());
        }
    }
}

/// A server log: each run and failure has a line that exists, quotes are short, and the latest
/// failures come first.
pub fn server_log(data: &[u8]) {
    use kraftlens::internal::server_log::{MessageKind, ServerLog};

    // A log in reverse order is refused.
    let Ok(log) = ServerLog::read(data) else { return };
    let line_count = data.split(|byte| matches!(byte, b'\n' | b'\r')).count() as u64;
    for failure in &log.failures {
        assert!((1..=line_count).contains(&failure.line.number), "{failure:?}");
        assert!((1..500).contains(&failure.text.len()), "{failure:?}");
        assert!(!failure.text.contains('\n'), "{failure:?}");
    }
    let harmless = Some(MessageKind::Harmless);
    let errors = log.failures.iter().filter(|it| it.message.map(|known| known.kind) != harmless);
    assert!(errors.is_sorted_by_key(|failure| failure.timing));
    assert!(log.runs.iter().all(|run| (1..=line_count).contains(&run.line.number)));
}

/// Files in a directory: a choice byte, then alternating names and contents, with separators
/// between them.
pub fn directory(data: &[u8]) {
    let Some((choice, rest)) = choice(data) else {
        return;
    };
    let files = named_files(choice, rest);
    let options = options(choice);
    let state = |dir: &Path| Log::open(dir, &options).map(|log| State::read(Arc::new(log)));
    with_files(&files, |dir| match choice >> 5 {
        0 | 1 | 3 => assess(dir, &options),
        2 => drop(collect(&[dir.into()], &[], &options)),
        4 => {
            let Ok(state) = state(dir) else { return };
            let same =
                diff(&state, &state, &Selection::default(), &mut |found| Err(Box::new(found)));
            assert_eq!(same, Ok(()), "a state is equal to itself");
        }
        _ => read_frames(dir, &options),
    });
}

/// Parses alternating file names and contents.
fn named_files(choice: u8, rest: &[u8]) -> Vec<(String, Vec<u8>)> {
    let parts = parts(rest);
    parts
        .chunks(2)
        .take(12)
        .filter_map(|pair| {
            let name = std::str::from_utf8(pair[0]).ok()?;
            let plain = |c: char| c.is_ascii_alphanumeric() || "-._/ ".contains(c);
            let inside = name.split('/').all(|part| !part.is_empty() && !part.starts_with('.'));
            (name.chars().all(plain) && inside && name.len() < 200).then_some(())?;
            let mut bytes = pair.get(1).copied().unwrap_or_default().to_vec();
            if choice & 4 != 0 {
                update_crcs(&mut bytes);
            }
            Some((name.to_owned(), bytes))
        })
        .collect()
}

/// Files as in [`directory`], and the same bytes as a `server.properties`. Their bundle matches its
/// manifest and has the same logs, and a truncated bundle is never treated as complete.
pub fn bundle(data: &[u8]) {
    let Some((choice, rest)) = choice(data) else {
        return;
    };
    let log = LogOptions::default();
    let options = BundleOptions {
        reveal: choice & 1 != 0,
        top_dir_name: "b".into(),
        created_at: Timestamp(0),
        log_options: log.clone(),
    };
    let logs = |path: &Path| {
        let evidence = collect(&[path.into()], &[], &LogOptions::default());
        let nodes = evidence
            .clusters
            .iter()
            .flat_map(|cluster| &cluster.nodes)
            .filter(|node| node.log.dir().is_some());
        let mut ends: Vec<_> = nodes
            .map(|node| {
                (
                    node.log.end_offset(),
                    node.log.batches().filter(|batch| batch.may_be_applied()).count(),
                )
            })
            .collect();
        ends.sort();
        (ends, evidence.read_errors.len())
    };
    let files = named_files(choice, rest)
        .into_iter()
        .map(|(name, bytes)| (format!("node/__cluster_metadata-0/{name}"), bytes));
    with_files(
        &files.filter(|(name, _)| name.matches('/').count() == 2).collect::<Vec<_>>(),
        |dir| {
            let node = dir.join("node");
            let path = dir.join("b.tar.gz");
            let mut bytes = Vec::new();
            let config = dir.join("server.properties");
            let key = ["log.dirs=", "listeners=", "super.users=", ""][usize::from(choice >> 1 & 3)];
            std::fs::write(&config, [key.as_bytes(), rest].concat()).expect("a temporary file");
            let configs =
                Vec::from_iter(kraftlens::internal::log::ServerProperties::read_from_disk(&config));
            let Ok(contents) = BundleContents::find(std::slice::from_ref(&node), &configs, &log)
            else {
                return;
            };
            if write_bundle(&contents, &options, &mut bytes, &()).is_err() {
                return;
            }
            std::fs::write(&path, &bytes).expect("a temporary file");
            assert_eq!(logs(&path), logs(&node));
            bytes.truncate(bytes.len() * usize::from(choice >> 3) / 32);
            std::fs::write(&path, &bytes).expect("a temporary file");
            let evidence = collect(&[path], &[], &LogOptions::default());
            let is_damaged = |node: &Arc<kraftlens::internal::evidence::Node>| {
                node.defects().has_damage_errors()
            };
            assert!(
                !evidence.read_errors.is_empty()
                    || evidence.clusters.iter().all(|all| all.nodes.iter().any(is_damaged))
            );
        },
    );
}

/// Recomputes the checksums of a tar's headers, and the CRCs of the batches in its members.
fn update_tar_checksums(bytes: &mut [u8]) {
    const BLOCK: usize = 512;
    let mut position = 0;
    while let Some(block) = bytes.get(position..).and_then(|rest| rest.first_chunk::<BLOCK>()) {
        let mut header = tar::Header::from_byte_slice(block).clone();
        header.set_cksum();
        let size = usize::try_from(header.entry_size().unwrap_or(0)).unwrap_or(usize::MAX);
        bytes[position..position + BLOCK].copy_from_slice(header.as_bytes());
        let content = position + BLOCK;
        let end = content.saturating_add(size).min(bytes.len());
        update_crcs(&mut bytes[content..end]);
        position = end.next_multiple_of(BLOCK);
    }
}

/// An archive of arbitrary bytes. The first byte chooses whether tar checksums are fixed, whether
/// it is then gzipped, and whether it is put inside a zip or a tar.zst.
pub fn archive(data: &[u8]) {
    let Some((choice, rest)) = choice(data) else {
        return;
    };
    let mut bytes = rest.to_vec();
    if choice & 8 != 0 {
        update_tar_checksums(&mut bytes);
    }
    if choice & 16 != 0 {
        let comment = if choice & 32 != 0 { "kraftlens bundle" } else { "other" };
        let gzip = flate2::GzBuilder::new().comment(comment);
        let mut gzip = gzip.write(Vec::new(), flate2::Compression::fast());
        gzip.write_all(&bytes).expect("writing to memory");
        bytes = gzip.finish().expect("writing to memory");
    }
    if choice & 64 != 0 {
        bytes = crate::zip::zip([("inner".to_owned(), bytes)], choice & 128 != 0);
    } else if choice & 128 != 0 {
        bytes = wrap_in_tar_zst(bytes);
    }

    with_files(&[("archive".into(), bytes)], |dir| {
        // A search of the folder has only the content to go by.
        black_box(collect(&[dir.to_owned()], &[], &options(choice)));

        let path = dir.join("archive");
        read_as_series(&path, &options(choice));
        let evidence = collect(std::slice::from_ref(&path), &[], &options(choice));
        for node in evidence.clusters.iter().flat_map(|cluster| &cluster.nodes) {
            assert!(node.path().starts_with(&path), "{} is inside", node.path().display());
        }
    });
}

/// Pads the member, since only a large one is examined as it streams by.
fn wrap_in_tar_zst(mut member: Vec<u8>) -> Vec<u8> {
    member.resize(member.len().max(65 << 10), 0);
    let mut header = tar::Header::new_gnu();
    header.set_size(member.len() as u64);
    let mut tar = tar::Builder::new(Vec::new());
    tar.append_data(&mut header, "inner", &*member).expect("writing to memory");
    let tar = tar.into_inner().expect("writing to memory");
    zstd::encode_all(&*tar, 1).expect("writing to memory")
}

/// Reads the periods of a bundle, and joins the copies if there are several.
fn read_as_series(path: &Path, options: &LogOptions) {
    let catalog = Arc::new(Catalog::find(&[path.to_owned()], options));
    let Some(series) = catalog.main_series() else { return };
    assert!(series.newest_path().starts_with(path));

    let base = log::BaseSnapshot::EarliestWithDeleted;
    let mut options = LogOptions { base, ..options.clone() };
    options.internal.series = Some(catalog.clone());
    if let Ok(log) = Log::open(series.newest_path(), &options) {
        black_box(State::read(Arc::new(log)));
    }
}

/// A path with wildcards, then names to match against it.
pub fn glob(data: &[u8]) {
    let parts = parts(data);
    let texts: Vec<_> = parts.iter().filter_map(|p| std::str::from_utf8(p).ok()).collect();
    let Some((path, names)) = texts.split_first() else {
        return;
    };
    for component in tree::split(path) {
        black_box(format!("{component:?}"));
    }
    if let Some(pattern) = GlobPattern::new(path) {
        for name in names {
            black_box(pattern.matches(name));
        }
    }
    for name in names {
        let quoted = tree::quote(name);
        let split = tree::split(&quoted);
        assert!(name.is_empty() || split.len() == 1, "{name:?} as {quoted:?}: {split:?}");
    }
    STATE.with(|state| {
        let tree = Tree::new(state, Secrets::Masked);
        for node in tree.find(path) {
            let again = tree.path(&node);
            assert!(tree.find(&again).contains(&node), "{again}");
        }
        let shell = tree::KafkaShellTree::new(Tree::new(state, Secrets::Masked));
        black_box(shell.find(&[], path));
    });
}

/// `--where`: the first byte chooses the kind of rows.
pub fn filter(data: &[u8]) {
    let Some((choice, rest)) = choice(data) else {
        return;
    };
    let Ok(text) = std::str::from_utf8(rest) else {
        return;
    };
    let kind = Kind::ALL[usize::from(choice) % Kind::ALL.len()];
    match Filter::parse(text, kind) {
        Ok(filter) => STATE.with(|state| {
            let table = Table::new(state, kind, false);
            black_box(select(&table, table.rows(), &[filter], &|_| true));
        }),
        Err(error) => {
            black_box(error.text_and_carets());
        }
    }
}

/// `diff --expect`: nothing is extra between a state and itself.
pub fn expect(data: &[u8]) {
    let plan = match ExpectedChanges::parse(data) {
        Ok(plan) => plan,
        Err(error) => return assert!(error.to_string().starts_with("line "), "{error}"),
    };
    STATE.with(|state| {
        let selection = Selection::default();
        let comparison = Comparison::new(state, state, &selection);
        if let Ok(report) = check_plan(&plan, &comparison, true, false) {
            assert!(report.deviations.iter().all(|it| it.kind.name() != "extra"), "{report:?}");
        }
    });
}

/// `diff --preview`: an error never repeats a password, a refusal names a line of the file, and
/// the records that the commands lead to are valid.
pub fn preview(data: &[u8]) {
    thread_local! {
        /// Unlike `STATE`, it has brokers that are up.
        static HEALTHY: State = {
            let path = small_sample().with_file_name("before.checkpoint");
            let log = Log::open(&path, &LogOptions::default());
            State::read(Arc::new(log.expect("the sample is readable")))
        };
    }
    let file = match ChangeFile::parse(data) {
        Ok(file) => file,
        Err(error) => return assert!(!error.to_string().contains(cluster::PASSWORD), "{error}"),
    };
    HEALTHY.with(|state| {
        let Ok(rehearsal) = file.rehearse(state, &[]) else {
            return;
        };
        let lines = 1..=data.split(|byte| *byte == b'\n').count();
        for refusal in &rehearsal.refusals {
            assert!(lines.contains(&refusal.line), "{refusal:?}");
        }
        assert_eq!(rehearsal.state.damage().count(), 0);

        let selection = Selection::default();
        black_box(Comparison::new(state, &rehearsal.state, &selection).summary(false, &|| true));
    });
}

/// Runs a few events (see `FuzzDriver::run_script`) in the browser on a small cluster: the screen
/// has no control characters, and passwords are masked. Only the last screen is drawn, since
/// shorter inputs cover the earlier ones.
#[cfg(feature = "cli")]
pub fn browser(data: &[u8]) {
    use kraftlens::internal::tui::FuzzDriver;
    thread_local! {
        static DRIVER: (FuzzDriver, tempfile::TempDir) = {
            let dir = tempfile::tempdir().expect("a temporary directory");
            let history = [cluster::full_history(), cluster::many_brokers()].concat();
            for (name, bytes) in make_files(8, &parts(&history.join(SEPARATOR))) {
                std::fs::write(dir.path().join(name), bytes).expect("a temporary file");
            }
            (FuzzDriver::open(&[dir.path()]).expect("an intact log"), dir)
        };
    }
    let script = &data[..data.len().min(12)];
    let screen = DRIVER.with(|(driver, _)| driver.run_script(script, usize::MAX));
    assert_harmless(&screen);
    assert!(
        script.contains(&b'S') || !screen.contains(cluster::PASSWORD),
        "a password in {screen}"
    );
}
