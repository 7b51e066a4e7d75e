//! The seed corpus: pieces of the samples, and example texts for the parsers.

use super::cluster;
use super::targets::{CLEANED, COMMANDS, IDLE_MARK, SEPARATOR, idle_batches};
use kraftlens::internal::base::ids::{Epoch, Offset, Timestamp};
use kraftlens::internal::log::{BatchHeader, Codec, Log, LogOptions};
use std::collections::BTreeMap;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

type KeyAndValue = (Vec<u8>, Vec<u8>);

/// Pieces of the samples.
pub struct Seeds {
    /// Logs and snapshots by their paths below the samples.
    files: Vec<(String, Vec<u8>)>,
    /// Small side files, by directory and name.
    side_files_by_dir: BTreeMap<PathBuf, BTreeMap<String, Vec<u8>>>,
    /// Values of data records: one of each type, version and rough length.
    values: Vec<Vec<u8>>,
    /// For each file, the first two records of each type, in log order.
    histories: Vec<Vec<u8>>,
    /// Keys and values of control records.
    controls: Vec<KeyAndValue>,
    /// Compressed records of batches.
    compressed: Vec<(Codec, Vec<u8>)>,
}

/// How much of a file becomes a seed: larger inputs make runs slower.
const MAX_SEED_BYTES: usize = 1 << 10;

/// The first batches of a file, and the footer of a snapshot.
fn shortened(bytes: &[u8]) -> Vec<u8> {
    let mut rest = bytes;
    let mut short = Vec::new();
    while let Ok(header) = BatchHeader::parse(rest)
        && let Some((batch, remainder)) = rest.split_at_checked(header.length as usize)
    {
        if bytes.len() - remainder.len() <= MAX_SEED_BYTES
            || (remainder.is_empty() && header.is_control())
        {
            short.extend(batch);
        }
        rest = remainder;
    }
    short
}

fn walk(dir: &Path, found: &mut Vec<PathBuf>) -> io::Result<()> {
    let mut entries: Vec<_> = std::fs::read_dir(dir)?.collect::<io::Result<_>>()?;
    entries.sort_by_key(std::fs::DirEntry::path);
    for entry in entries {
        let path = entry.path();
        if path.is_dir() {
            walk(&path, found)?;
        } else {
            found.push(path);
        }
    }
    Ok(())
}

/// Joins parts with [`SEPARATOR`].
fn joined(parts: &[&[u8]]) -> Vec<u8> {
    parts.join(SEPARATOR)
}

impl Seeds {
    /// Collects seeds from a directory of samples.
    ///
    /// # Errors
    /// If the directory cannot be read.
    pub fn from_samples(samples: &Path) -> io::Result<Self> {
        let mut paths = Vec::new();
        walk(samples, &mut paths)?;
        let mut seeds = Self {
            files: Vec::new(),
            side_files_by_dir: BTreeMap::new(),
            values: Vec::new(),
            histories: Vec::new(),
            controls: Vec::new(),
            compressed: Vec::new(),
        };
        let mut values = BTreeMap::new();
        let mut controls = BTreeMap::new();
        for path in paths {
            let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
            let dir = path.parent().unwrap_or(samples).to_path_buf();
            let bytes = std::fs::read(&path)?;
            if name.ends_with(".log") || name.contains(".checkpoint") {
                seeds.add_records(&path, &mut values, &mut controls);
                let below = path.strip_prefix(samples).unwrap_or(&path);
                seeds.files.push((below.display().to_string(), shortened(&bytes)));
            } else if bytes.len() < 4096 && !name.ends_with(".md") {
                seeds.side_files_by_dir.entry(dir).or_default().insert(name, bytes);
            }
        }
        seeds.values = values.into_values().collect();
        seeds.controls = controls.into_values().collect();
        Ok(seeds)
    }

    fn add_records(
        &mut self,
        path: &Path,
        values: &mut BTreeMap<(Vec<u8>, u32), Vec<u8>>,
        controls: &mut BTreeMap<(Vec<u8>, usize), KeyAndValue>,
    ) {
        let Ok(log) = Log::open(path, &LogOptions::default()) else {
            return;
        };
        let mut history: Vec<Vec<u8>> = Vec::new();
        for batch in log.batches() {
            let codec = batch.header.codec();
            if codec != Codec::None && batch.bytes().len() < 4096 && self.compressed.len() < 200 {
                self.compressed.push((codec, batch.bytes()[61..].to_vec()));
            }
            for record in batch.records().filter_map(Result::ok) {
                let value = record.value.unwrap_or_default().to_vec();
                let key_and_value = [record.key.unwrap_or_default(), &value].concat();
                let kind = ..if batch.header.is_control() { 4 } else { 2 };
                if key_and_value.len() < 400
                    && history
                        .iter()
                        .filter(|other| other.get(kind) == key_and_value.get(kind))
                        .count()
                        < 2
                {
                    history.push(key_and_value);
                }
                if batch.header.is_control() {
                    let key = record.key.unwrap_or_default().to_vec();
                    controls.insert((key.clone(), value.len()), (key, value));
                } else if value.len() < 2048 {
                    let kind = value.iter().take(3).copied().collect();
                    values.insert((kind, value.len().ilog2()), value);
                }
            }
        }
        self.histories.push(history.join(SEPARATOR));
    }

    /// The seeds of one target.
    pub fn for_target(&self, name: &str) -> Vec<Vec<u8>> {
        match name {
            "batches" => self.batches(),
            "record" => self.values.clone(),
            "audit" => self.commands(),
            "image" | "report_export" => self.logs(),
            "control" => self.controls.iter().map(|(k, v)| joined(&[k, v])).collect(),
            "codecs" => self.compressed(),
            "side_files" => self.side_files(),
            "schema" => schemas(),
            "directory" | "bundle" => self.dirs(),
            "archive" => self.archives(),
            "properties" => self.properties(),
            "server_log" => server_logs(),
            "recover" => super::recovery::clusters(),
            "plan_file" => super::recovery::plans(),
            "glob" => texts(GLOBS),
            "filter" => filters(),
            "described" => texts(DESCRIBED_CONFIGS),
            "expect" => texts(EXPECTED_CHANGES),
            "preview" => texts(CHANGE_FILES),
            "browser" => texts(SCRIPTS),
            _ => Vec::new(),
        }
    }

    /// Seeds of a shape byte and records: each scenario with and without a snapshot, then the
    /// samples.
    fn logs(&self) -> Vec<Vec<u8>> {
        let scenarios = scenarios_with_idle_runs().flat_map(|scenario| {
            [8, 0x30, CLEANED].map(|shape| [&[shape], &scenario[..]].concat())
        });
        scenarios
            .chain(self.histories.iter().map(|history| [&[4], &history[..]].concat()))
            .collect()
    }

    /// Each command on each scenario, and one on each sample.
    fn commands(&self) -> Vec<Vec<u8>> {
        let all = || 0..COMMANDS.len() as u8;
        let scenarios = scenarios_with_idle_runs().flat_map(|scenario| {
            let starts = all().flat_map(|command| [[command, 8], [command, CLEANED | 8]]);
            starts.map(move |start| [&start, &scenario[..]].concat())
        });
        let samples = all()
            .zip(&self.histories)
            .map(|(command, history)| [&[command, 4], &history[..]].concat());
        scenarios.chain(samples).collect()
    }

    fn batches(&self) -> Vec<Vec<u8>> {
        let choices = self.files.iter().flat_map(|(name, bytes)| {
            let kind = if name.contains(".checkpoint") { 8 } else { 0 };
            [kind | 4, kind | 1].map(|choice| [&[choice], &bytes[..]].concat())
        });
        let idle = idle_batches(Offset(0), Epoch(1), Timestamp(1_767_225_600_000), 12);
        choices.chain([4, 1].map(|choice| [&[choice], &idle[..]].concat())).collect()
    }

    fn compressed(&self) -> Vec<Vec<u8>> {
        let number = |codec| match codec {
            Codec::Gzip => 1,
            Codec::Snappy => 2,
            Codec::Lz4 => 3,
            _ => 4,
        };
        self.compressed
            .iter()
            .map(|(codec, bytes)| [&[number(*codec)], &bytes[..]].concat())
            .collect()
    }

    fn side_files(&self) -> Vec<Vec<u8>> {
        let none = BTreeMap::new();
        let dirs = self.side_files_by_dir.iter().map(|(dir, own)| {
            // meta.properties is in the log directory, one level above the metadata directory.
            let above = dir.parent().and_then(|p| self.side_files_by_dir.get(p)).unwrap_or(&none);
            let get = |name: &str| {
                let found = own.get(name).or_else(|| above.get(name));
                found.map_or(&[][..], |bytes| &bytes[..])
            };
            joined(&[
                get("meta.properties"),
                get("quorum-state"),
                get("leader-epoch-checkpoint"),
                get("partition.metadata"),
            ])
        });
        dirs.collect()
    }

    /// The samples' properties files, rarely used parts of Java's properties syntax, and voter
    /// lists.
    fn properties(&self) -> Vec<Vec<u8>> {
        let all = self.side_files_by_dir.values().flatten();
        let own = all.filter(|(name, _)| name.ends_with(".properties"));
        own.map(|(_, bytes)| bytes.clone())
            .chain(texts(&[
                "# c\n! c\r\n a = b\nc:d\ne f\\\n   g\n\\u00e9\\=x=\\t\\n\nempty\n",
                "controller.quorum.voters=1@a:9093,2@[::1]:9093, 3@c:1",
                "1,2,3",
                "a\0=\0b\0",
                "process.roles=broker,controller\nnode.id=1\ncontroller.listener.names=C\n\
                 controller.quorum.voters=1@a:9093\nlisteners=B://0.0.0.0:9092,C://[::1]:9093\n\
                 advertised.listeners=B://a:9092\ninter.broker.listener.name=B\n\
                 listener.security.protocol.map=B:SASL_SSL,C:SSL\nsasl.enabled.mechanisms=PLAIN\n\
                 listener.name.b.plain.sasl.jaas.config=a.B required;\nlog.cleaner.threads=2\n\
                 max.connections.per.ip.overrides=a:1\nlog.dirs=${a:b},/c\n",
            ]))
            .collect()
    }

    /// Files of the samples by their directories.
    fn small_dirs(&self) -> BTreeMap<&str, Vec<(&str, &[u8])>> {
        let mut by_dir: BTreeMap<&str, Vec<(&str, &[u8])>> = BTreeMap::new();
        for (path, bytes) in &self.files {
            let (dir, name) = path.rsplit_once('/').unwrap_or(("top", path));
            by_dir.entry(dir).or_default().push((name, bytes));
        }
        by_dir
    }

    /// Small directories of the samples: a choice byte, then names and contents.
    fn dirs(&self) -> Vec<Vec<u8>> {
        let dirs = self.small_dirs().into_values().zip((0..6).cycle()).map(|(files, subject)| {
            let parts: Vec<&[u8]> = files
                .into_iter()
                .take(3)
                .flat_map(|(name, bytes)| [name.as_bytes(), bytes])
                .chain([&b"quorum-state"[..], br#"{"leaderId":1,"data_version":1}"#])
                .chain([
                    &b"partition.metadata"[..],
                    b"version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAQ",
                ])
                .collect();
            [&[subject << 5 | 4], &joined(&parts)[..]].concat()
        });
        dirs.collect()
    }

    /// Small directories of the samples as archives: tars whose checksums the target fixes (and
    /// optionally gzips), and gzip, zstd and zip files that it uses unchanged or nests.
    fn archives(&self) -> Vec<Vec<u8>> {
        let dirs = self.small_dirs().into_iter();
        let forms = dirs.flat_map(|(dir, files)| {
            let tar = make_tar(dir, &files);
            let chosen = |choice, bytes: &[u8]| [&[choice], bytes].concat();
            let zstd = zstd::encode_all(&tar[..], 1).expect("writing to memory");
            [
                chosen(8, &tar),
                chosen(24, &tar),
                chosen(0, &make_gzip(&tar)),
                chosen(0, &zstd),
                chosen(0, &make_zip(dir, &files)),
                chosen(64 | 8, &tar),
                chosen(128 | 24, &tar),
                chosen(192, &make_zip(dir, &files)),
            ]
        });
        forms.collect()
    }
}

/// A tar with special entries: a name too long for the header, links and a sparse file.
fn make_tar(dir: &str, files: &[(&str, &[u8])]) -> Vec<u8> {
    let mut tar = tar::Builder::new(Vec::new());
    let header = |size: usize, kind| {
        let mut header = tar::Header::new_gnu();
        header.set_entry_type(kind);
        header.set_size(size as u64);
        header.set_mode(0o644);
        header
    };
    let mut add = |path: &str, kind, bytes: &[u8]| {
        tar.append_data(&mut header(bytes.len(), kind), path, bytes).expect("writing to memory");
    };
    for (name, bytes) in files.iter().take(2) {
        add(&format!("{dir}/{name}"), tar::EntryType::Regular, bytes);
    }
    add(&format!("{dir}/._quorum-state"), tar::EntryType::Regular, &[0, 5, 0x16, 7]);
    let long = format!("{}/quorum-state", "a".repeat(120));
    add(&long, tar::EntryType::Regular, b"{}");
    if let Some((name, _)) = files.first() {
        for (kind, link) in [
            (tar::EntryType::Symlink, "there/00000000000000000000.log"),
            (tar::EntryType::Link, "hard/00000000000000000000.log"),
        ] {
            let target = format!("/{dir}/{name}");
            tar.append_link(&mut header(0, kind), link, target).expect("writing to memory");
        }
    }
    let mut sparse = header(3, tar::EntryType::GNUSparse);
    if let Some(gnu) = sparse.as_gnu_mut() {
        gnu.sparse[0].offset = *b"00000000007\0";
        gnu.sparse[0].numbytes = *b"00000000003\0";
        gnu.realsize = *b"00000000020\0";
    }
    tar.append_data(&mut sparse, "sparse/partition.metadata", &b"abc"[..])
        .expect("writing to memory");
    tar.into_inner().expect("writing to memory")
}

fn make_gzip(bytes: &[u8]) -> Vec<u8> {
    let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::default());
    gzip.write_all(bytes).expect("writing to memory");
    gzip.finish().expect("writing to memory")
}

fn make_zip(dir: &str, files: &[(&str, &[u8])]) -> Vec<u8> {
    let named = files.iter().take(2).map(|(name, bytes)| (format!("{dir}/{name}"), bytes.to_vec()));
    crate::zip::zip(named, dir.len().is_multiple_of(2))
}

/// Key sequences for the browser: each view and its actions.
const SCRIPTS: &[&str] = &[
    "3\nn\nnK",
    "3\np\na",
    ":broker:1\n\n",
    "44\nn\n",
    "4\nn\n",
    "6sj\n\nn\n",
    "dn\n\n",
    "444jl\n",
    "\n\n",
    "11\n",
    "2k +h\n",
    "2/t\nD",
    "3\nd\n",
    "3c/m\n",
    "3sj\n$",
    "4G\n",
    "44cH",
    "444\n",
    "5a\nY",
    "55bY",
    "66r",
    "7jl/!t\n",
    "8k\na",
    "9a\n",
    "3mKKDa",
    "3KE",
    "\x18\x01",
    "\x19\x01",
    "\x1a\x01\n",
    ":t 1\n",
    "??G",
    "\x18\0/id>0\n",
    "\x19\0G\n",
    "\0\x7f\x273d",
];

fn texts(texts: &[&str]) -> Vec<Vec<u8>> {
    texts.iter().map(|text| text.as_bytes().to_vec()).collect()
}

/// Schema files in the style of Kafka and of a fork, each followed by a record body.
fn schemas() -> Vec<Vec<u8>> {
    let texts = [
        r#"{"apiKey": 300, "type": "metadata", "name": "ShelfRecord", "validVersions": "0-1",
  // a comment
  "flexibleVersions": "0+", "fields": [
  {"name": "Name", "type": "string", "versions": "0+", "about": "x"},
  {"name": "Rows", "type": "[]Row", "versions": "1+", "fields": [
    {"name": "Id", "type": "uuid", "versions": "1+"},
    {"name": "Note", "type": "string", "versions": "1+", "nullableVersions": "1+",
     "default": "null", "taggedVersions": "1+", "tag": 0}]},
  {"name": "Level", "type": "int16", "versions": "0+", "default": "-1", "ignorable": true}]}"#,
        concat!(
            r#"{"apiKey":2,"type":"metadata","name":"TopicRecord","validVersions":"0-1","#,
            r#""flexibleVersions":"0+","fields":[{"name":"Name","type":"string","#,
            r#""versions":"0+","entityType":"topicName"},{"name":"TopicId","type":"uuid","#,
            r#""versions":"0+"},{"name":"Owner","type":"bytes","versions":"1+"}]}"#
        ),
    ];
    // "ab", and a level or an id, then no tags
    let bodies: [&[u8]; 2] = [b"\x03ab\0\x07\0", b"\x03ab0123456789abcdef\0"];
    let both = texts.into_iter().zip(bodies);
    both.map(|(text, body)| joined(&[text.as_bytes(), body])).collect()
}

const GLOBS: &[&str] = &[
    "/image/topics/byName/*\n--\norders\n--\na/b",
    "/image/{topics,cluster}/*/?*\n--\n{a,b}",
    "image/configs/BROKER:*/\n--\nx\\*y",
    "/image/topics/byName/\"a/b\\\"c\"/0\n--\na\"b",
    "../../local/./files/*.log\n--\n\"",
    "/problems/*\n--\n.",
    "/image/clientQuotas/user(*),clientId(*)\n--\n..",
];

/// Outputs of `kafka-configs.sh`, and what a bundle keeps of one.
const DESCRIBED_CONFIGS: &[&str] = &[
    "All configs for broker 1 are:\n  \
     log.retention.hours=168 sensitive=false synonyms={STATIC_BROKER_CONFIG:log.retention.hours=12, \
     DEFAULT_CONFIG:log.retention.hours=168}\n  \
     log.retention.ms=null sensitive=false synonyms={}\n  \
     node.id=1 sensitive=false synonyms={STATIC_BROKER_CONFIG:node.id=1}\n  \
     ssl.key.password=null sensitive=true synonyms={STATIC_BROKER_CONFIG:ssl.key.password=null}\n  \
     ssl.provider=a\nb sensitive=false synonyms={STATIC_BROKER_CONFIG:ssl.provider=a\nb}\n\
     All configs for broker 2 are:\n\
     Default configs for brokers in the cluster are:\n  \
     num.io.threads=9 sensitive=false synonyms={DYNAMIC_DEFAULT_BROKER_CONFIG:num.io.threads=9}\n",
    "Dynamic configs for broker 1 are:\n",
    r#"{"nodes":[{"nodeId":1,"isComplete":true,"configs":{"ssl.key.password":"a","b.c":"1"}}]}"#,
];

const EXPECTED_CHANGES: &[&str] = &[
    r#"{"object":"config:TOPIC:orders/retention.ms","before":"1","after":86400000}"#,
    r#"{"object":"topic:new","action":"added","after":{"partitions":6,"configs.a":"b"}}"#,
    r#"{"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[2,1]}]}"#,
    r#"{"object":"acl","principal":"User:a","operation":"Read","resourceType":"cluster"}"#,
    r#"[{"object":"quota:user=CN=a,O=b,client-id=<default>/request_percentage","after":1.5}]"#,
    r#"{"changes":[{"object":"broker:1","path":"/","risks":[],"action":"changed",
        "fields":[{"name":"endpoints.A","before":{"host":"a","port":1}}]}]}"#,
    "\u{feff}# é\r\n{\"object\":\"feature:metadata.version\",\"after\":\"4.1-IV1\"},\r\n",
];

/// Their passwords are `cluster::PASSWORD`.
const CHANGE_FILES: &[&str] = &[
    "#!/bin/bash\nset -euo pipefail\nB=localhost:9092 # ours\n\
     bin/kafka-topics.sh --bootstrap-server \"$B\" --create --topic a.b \\\n\
     \t--partitions=2 --replication-factor 1 --config cleanup.policy=compact,delete\n\
     kafka-topics --alter --topic a.b --partitions 3\nkafka-topics --delete --topic 'a[.]b'\n",
    "$ kafka-topics --create --if-not-exists --topic t --replica-assignment 1:2,2:1\r\n\
     $ kafka-topics --describe --topic t\r\n",
    "kafka-configs --alter --topic orders --add-config 'retention.ms=1,cleanup.policy=[compact]'\n\
     kafka-configs --alter --entity-type topics --entity-name orders --delete-config retention.ms",
    "kafka-configs --alter --broker-defaults --add-config log.retention.ms=60000\n\
     kafka-configs --alter --broker 1 --add-config listener.name.a.ssl.key.password=hunter2-sesame",
    "kafka-configs --alter --user a --add-config \"SCRAM-SHA-256=[password=hunter2-sesame]\"\n\
     kafka-configs --alter --user a --delete-config SCRAM-SHA-256",
    "kafka-configs --alter --user-defaults --client c --add-config producer_byte_rate=1e6\n\
     kafka-configs --alter --ip 10.0.0.1 --add-config connection_creation_rate=5",
    "kafka-acls --add --allow-principal 'User:*' --producer --consumer --topic t --group g\n\
     kafka-acls --add --deny-principal User:a --deny-host ::1 --cluster --operation Alter\n\
     kafka-acls --remove --force --topic t --resource-pattern-type match",
    "for t in a b; do echo hunter2-sesame | kafka-topics --delete --topic $(cat {a,b}*); done",
    r#"{"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[2,1]}]}"#,
];

fn filters() -> Vec<Vec<u8>> {
    let texts = [
        (0, "name ~ \"orders*\" and partitions >= 3"),
        (1, "leader is null or len(isr) < len(replicas)"),
        (1, "not (under_min_isr) and 3 in replicas"),
        (2, "id in (1, 2, 3) and not fenced"),
        (3, "marked or features contains \"kraft.version\""),
        (5, "name =~ \"^min[.]\" and value != \"2\""),
        (7, "principal ~ \"User:{a,b}*\" or host = \"*\""),
        (8, "value > 1.5e3 and value < -0"),
        (13, "size > 1MiB and name !~ \"*.checkpoint\""),
        (14, "severity >= warning and code not in (\"crc-mismatch\")"),
    ];
    let bytes = texts.iter().map(|(kind, text)| [&[*kind][..], text.as_bytes()].concat());
    bytes.collect()
}

/// Each known message as the cause of a failed start, behind the prefixes in turn.
fn server_logs() -> Vec<Vec<u8>> {
    let prefixes =
        ["", "kafka-1  | ", "2026-01-01T00:00:00Z stdout F ", "Jan 01 00:00:00 a b[1]: "];
    let messages = kraftlens::internal::server_log::known_messages();

    let mut logs =
        vec![br#"{"level":"ERROR","message":"a","stack_trace":"b.AnError: c"}"#.to_vec()];
    let texts = messages.iter().filter_map(|message| message.patterns.first());
    for (text, prefix) in texts.zip(prefixes.iter().cycle()) {
        let lines = [
            "[2026-01-01 00:00:00,000] INFO Registered signal handlers",
            "[2026-01-01 00:00:00,000] INFO Terminating process due to signal SIGTERM",
            "[2026-01-01 00:00:00,000] INFO [KafkaRaftServer nodeId=1] Kafka Server started",
            "[2026-01-01 00:00:01,000] ERROR Exiting Kafka",
            &format!("Caused by: java.io.IOException: {text} /a/b-0/0000.log"),
            "\tat kafka.Kafka.main(Kafka.scala)",
        ];
        logs.push(lines.map(|line| format!("{prefix}{line}\n")).concat().into_bytes());
    }
    logs
}

/// The records of each scenario, followed by a few seconds in which nothing happens.
fn scenarios_with_idle_runs() -> impl Iterator<Item = Vec<u8>> {
    cluster::scenarios().into_iter().map(|mut scenario| {
        scenario.push(vec![IDLE_MARK, 6]);
        scenario.join(SEPARATOR)
    })
}
