//! `export`: the rows, their types, and what is left on disk when it fails.

use super::{HOSTILE_NAMES, assert_no_secret, write_hostile_cluster, write_secret_cluster};
use crate::cli::{RunOutput, arg, command, items, kraftlens, run_json};
use crate::support::tree_diff::parse_kafka_tree;
use crate::support::{case, copy_dir, large, samples, subdirs, sweep, trees, walk};
use itertools::Itertools as _;
use kraftlens::internal::base::ids::Timestamp;
use kraftlens::internal::model::Kind;
use parquet::basic::ConvertedType;
use parquet::file::reader::{FileReader as _, SerializedFileReader};
use parquet::record::Field;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::fs;
use std::os::unix::process::ExitStatusExt as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use tempfile::{TempDir, tempdir};

fn run(path: &Path, out: &Path, options: &[&str]) -> RunOutput {
    kraftlens([&["export", arg(path), "--out", arg(out)], options].concat())
}

fn export(path: &Path, options: &[&str]) -> TempDir {
    let out = tempdir().unwrap();
    let ran = run(path, out.path(), &[&["--cluster-name", "c"], options].concat());
    let lacks_records = ran.err.contains("may be incomplete");
    assert_eq!(ran.status, i32::from(lacks_records), "{}", ran.err);
    out
}

fn demo() -> PathBuf {
    samples().join("demo/controller-3001")
}

fn to_json(field: &Field) -> Value {
    match field {
        Field::Null => Value::Null,
        Field::Bool(flag) => json!(flag),
        Field::Long(number) => json!(number),
        Field::Double(number) => json!(number),
        Field::Str(text) => json!(text),
        Field::TimestampMillis(ms) => json!(Timestamp(*ms)),
        Field::ListInternal(list) => list.elements().iter().map(to_json).collect(),
        Field::MapInternal(map) => {
            map.entries().iter().map(|(key, value)| (text(&to_json(key)), to_json(value))).collect()
        }
        // JSON leaves out the protocol of a voter's endpoint.
        Field::Group(row) => {
            let members = row.get_column_iter().filter(|(_, value)| **value != Field::Null);
            members.map(|(name, value)| (name.clone(), to_json(value))).collect()
        }
        other => panic!("unexpected type: {other:?}"),
    }
}

/// The rows of a table's only file, converted to JSON.
fn rows(out: &TempDir, table: &str) -> Vec<Value> {
    let [path] = &walk(&out.path().join(table.replace('-', "_")))[..] else {
        panic!("{table} is not one file")
    };
    if path.ends_with("data.jsonl") {
        return fs::read_to_string(path)
            .unwrap()
            .lines()
            .map(|line| serde_json::from_str(line).unwrap())
            .collect();
    }
    let reader = SerializedFileReader::new(fs::File::open(path).unwrap()).unwrap();
    let columns = reader.metadata().file_metadata().schema().get_fields().to_vec();
    let cell = |((name, field), column): ((&String, &Field), &parquet::schema::types::TypePtr)| {
        match field {
            Field::Str(text) if column.get_basic_info().converted_type() == ConvertedType::JSON => {
                (name.clone(), serde_json::from_str(text).unwrap())
            }
            field => (name.clone(), to_json(field)),
        }
    };
    reader
        .into_iter()
        .map(|row| row.unwrap().get_column_iter().zip(&columns).map(cell).collect())
        .collect()
}

fn table_names(out: &TempDir) -> Vec<String> {
    subdirs(out.path())
        .iter()
        .map(|dir| dir.file_name().unwrap().to_str().unwrap().to_owned())
        .collect()
}

/// A value as Java prints it.
fn text(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Array(all) => format!("[{}]", all.iter().map(text).join(", ")),
        other => other.to_string(),
    }
}

/// Replaces each `<column>` in a template.
fn fill(template: &str, row: &Value) -> String {
    let cells = row.as_object().unwrap();
    cells.iter().fold(template.to_owned(), |filled, (name, value)| {
        filled.replace(&format!("<{name}>"), &text(value))
    })
}

/// Rebuilds the files of Kafka's tree from the exported rows alone.
fn tree_from_rows(out: &TempDir) -> BTreeMap<String, String> {
    let mut tree = BTreeMap::new();
    let mut add = |row: &Value, path: &str, content: &str| {
        assert_eq!(tree.insert(fill(path, row), fill(content, row) + "\n"), None, "{row}");
    };
    for row in rows(out, "topics") {
        for dir in ["/topics/byName/<name>", "/topics/byId/<id>"] {
            add(&row, &format!("{dir}/id"), "<id>");
            add(&row, &format!("{dir}/name"), "<name>");
        }
    }
    for mut row in rows(out, "partitions") {
        row["leader"] = json!(row["leader"].as_i64().unwrap_or(-1));
        let content = "PartitionRegistration(replicas=<replicas>, directories=<directories>, \
             isr=<isr>, removingReplicas=<removingReplicas>, \
             addingReplicas=<addingReplicas>, elr=<elr>, lastKnownElr=<lastKnownElr>, \
             leader=<leader>, leaderRecoveryState=<leaderRecoveryState>, \
             leaderEpoch=<leaderEpoch>, partitionEpoch=<partitionEpoch>)";
        add(&row, "/topics/byName/<topic>/<partition>", content);
        add(&row, "/topics/byId/<topicId>/<partition>", content);
    }
    for row in rows(out, "acls") {
        let content = "StandardAcl[resourceType=<resourceType>, resourceName=<resourceName>, \
            patternType=<patternType>, principal=<principal>, host=<host>, operation=<operation>, \
            permissionType=<permissionType>]";
        add(&row, "/acls/byId/<id>", content);
    }
    for row in rows(out, "configs") {
        let path = if row["resource"] == "" {
            "/configs/<type>/<name>"
        } else {
            "/configs/<type>:<resource>/<name>"
        };
        add(&row, path, "<value>");
    }
    for row in rows(out, "scram") {
        let content = "ScramCredentialData(salt=<salt>, storedKey=<storedKey>, \
             serverKey=<serverKey>, iterations=<iterations>)";
        add(&row, "/scram/<mechanism>/<user>", content);
    }
    // Kafka's shell cannot list the other kinds of entities.
    for row in rows(out, "quotas").iter().filter(|row| row["entity"] == fill("user=<user>", row)) {
        add(row, "/clientQuotas/user(<user>)/<name>", "<value>");
    }
    for row in rows(out, "features") {
        match row["name"].as_str().unwrap() {
            "metadata.version" => add(&row, "/features/metadataVersion", "Optional[<levelName>]"),
            "kraft.version" => {}
            // Kafka's tree has no entry for a feature that is off.
            _ if row["level"] == 0 => {}
            _ => add(&row, "/features/finalized_<name>", "<level>"),
        }
    }
    rows(out, "producer-ids")
        .iter()
        .for_each(|row| add(row, "/producerIds/nextProducerId", "<nextProducerId>"));
    for row in rows(out, "brokers").into_iter().map(with_java_maps) {
        let rack = if row["rack"].is_null() { "Optional.empty" } else { "Optional[<rack>]" };
        let content = format!(
            "BrokerRegistration(id=<id>, epoch=<epoch>, incarnationId=<incarnationId>, \
             listeners=[<endpoints>], supportedFeatures={{<features>}}, rack={rack}, \
             fenced=<fenced>, inControlledShutdown=<inControlledShutdown>, \
             isMigratingZkBroker=<isMigratingZkBroker>, directories=<logDirs>, \
             cordonedDirectories=<cordonedLogDirs>)"
        );
        add(&row, "/cluster/brokers/<id>", &content);
    }
    for row in rows(out, "controllers").into_iter().map(with_java_maps) {
        let content = "ControllerRegistration(id=<id>, incarnationId=<incarnationId>, \
             zkMigrationReady=<zkMigrationReady>, listeners=[<endpoints>], \
             supportedFeatures={<features>})";
        add(&row, "/cluster/controllers/<id>", content);
    }
    tree
}

fn with_java_maps(mut row: Value) -> Value {
    let endpoint = |(name, value): (&String, &Value)| {
        let rest = fill("securityProtocol=<securityProtocol>, host='<host>', port=<port>", value);
        format!("Endpoint(listenerName='{name}', {rest})")
    };
    let feature = |(name, range): (&String, &Value)| {
        format!(
            "{name}: {}",
            fill(if range["min"] == range["max"] { "<min>" } else { "<min>-<max>" }, range)
        )
    };
    row["endpoints"] =
        json!(row["endpoints"].as_object().unwrap().iter().map(endpoint).sorted().join(", "));
    row["features"] =
        json!(row["features"].as_object().unwrap().iter().map(feature).sorted().join(", "));
    row
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn rows_equal_kafka_tree() {
    let goldens: Vec<_> =
        trees().into_iter().filter(|golden| golden.name().starts_with("kafka-")).collect();
    assert!(goldens.len() > 10);
    for golden in sweep::one_in(6, goldens) {
        let out = export(&golden.sample, &["--reveal"]);
        let files = parse_kafka_tree(&golden.text())
            .into_iter()
            .filter_map(|(path, text)| Some((path, text?)));
        let mut kafka: BTreeMap<String, String> = files.collect();
        // It has no table.
        kafka.remove("/provenance");
        // Kafka prints this when there is no record.
        kafka.retain(|path, text| {
            (path.as_str(), text.as_str()) != ("/producerIds/nextProducerId", "-1\n")
        });
        let ours = tree_from_rows(&out);
        for path in kafka.keys().chain(ours.keys()) {
            assert_eq!(ours.get(path), kafka.get(path), "{}: {path}", golden.name());
        }
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn parquet_and_jsonl_have_the_rows_of_list() {
    let secrets = write_secret_cluster();
    let hostile = write_hostile_cluster();
    let mut filled = Vec::new();
    let broker = crate::support::case("disks/no-free-byte/data");
    for path in [&demo(), &samples().join("transactions"), &broker, secrets.path(), hostile.path()]
    {
        let parquet = export(path, &[]);
        let jsonl = export(path, &["-o", "jsonl"]);
        assert_eq!(table_names(&parquet).len(), Kind::tables().count() + 3);
        for table in table_names(&parquet).into_iter().filter(|table| table != "events") {
            let exported = rows(&parquet, &table);
            assert_eq!(exported, rows(&jsonl, &table), "{table}");
            filled.extend(exported.first().map(|_| table));
        }
    }
    assert!(filled.iter().unique().count() > Kind::tables().count(), "{filled:?}");
    let out = export(&demo(), &[]);
    for kind in Kind::tables() {
        let mut listed = items(&run_json(&["list", kind.plural(), arg(&demo())])["rows"]).to_vec();
        if kind == Kind::Problem {
            listed.iter_mut().for_each(|row| drop(row.as_object_mut().unwrap().remove("value")));
        }
        assert_eq!(rows(&out, kind.plural()), listed, "{kind}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn events_and_intervals_are_those_of_history() {
    let history = run_json(&["history", arg(&demo())]);
    let parquet = export(&demo(), &[]);
    let jsonl = export(&demo(), &["-o", "jsonl"]);
    let without_nulls = |rows: &[Value]| {
        let mut rows = rows.to_vec();
        rows.iter_mut()
            .for_each(|row| row.as_object_mut().unwrap().retain(|_, value| !value.is_null()));
        rows
    };
    let mut events = without_nulls(items(&history["events"]));
    assert!(events.len() > 30);
    assert_eq!(without_nulls(&rows(&jsonl, "events")), events);
    // In Parquet, a column has one type.
    for (_, value) in events
        .iter_mut()
        .flat_map(|row| row.as_object_mut().unwrap())
        .filter(|(name, _)| matches!(name.as_str(), "before" | "after"))
    {
        *value = value
            .as_f64()
            .filter(|_| value.is_f64())
            .map_or_else(|| json!(text(value)), |number| json!(number));
    }
    for (mut exported, event) in without_nulls(&rows(&parquet, "events")).into_iter().zip_eq(events)
    {
        for name in ["before", "after"].into_iter().filter(|name| event[name].is_f64()) {
            exported[name] = json!(text(&exported[name]).parse::<f64>().unwrap());
        }
        assert_eq!(exported, event);
    }
    let mut intervals = rows(&parquet, "intervals");
    assert_eq!(intervals.remove(0)["lastOffset"], history["gaps"][0]["lastOffset"]);
    assert_eq!(without_nulls(&intervals), without_nulls(items(&history["intervals"])));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn rows_stay_in_order_across_row_groups() {
    let dir = tempdir().unwrap();
    let out = export(&large::write_snapshot(dir.path(), 3, 22_000), &[]);
    let reader = SerializedFileReader::new(
        fs::File::open(&walk(&out.path().join("partitions"))[0]).unwrap(),
    )
    .unwrap();
    assert_eq!(reader.num_row_groups(), 2);
    let schema =
        "message kraftlens { optional binary topicId (STRING); optional int64 partition; }";
    let read = reader
        .get_row_iter(Some(parquet::schema::parser::parse_message_type(schema).unwrap()))
        .unwrap();
    for (row, (topic, partition)) in read.zip_eq((0..3).cartesian_product(0..22_000)) {
        let cells: Vec<Field> =
            row.unwrap().into_columns().into_iter().map(|(_, field)| field).collect();
        assert_eq!(cells, [Field::Str(large::topic_id(topic).to_string()), Field::Long(partition)]);
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn clusters_and_moments_share_a_directory() {
    let out = tempdir().unwrap();
    let other = case("brokers/cluster-stopped/one-broker-down");
    let start = |args: &[&str]| {
        command().args(["export", "-q", "--out", arg(out.path())]).args(args).spawn().unwrap()
    };
    for mut child in [start(&[arg(&demo()), arg(&other)]), start(&[arg(&other), "--at", "40"])] {
        assert!(child.wait().unwrap().success());
    }
    let dir = out.path().join("clusters");
    let expected =
        ["XuKV9HAAQNGKQ3zEPwcnPw/log_offset=102", "XuKV9HAAQNGKQ3zEPwcnPw/log_offset=40"];
    let expected = expected.into_iter().chain(["q1Sh-9_ISia_zwGINzRvyQ/log_offset=484208"]);
    assert_eq!(
        walk(&dir),
        expected.map(|part| dir.join(format!("cluster_id={part}/data.parquet"))).collect_vec()
    );
    assert_eq!(rows(&export(&other, &[]), "clusters")[0]["severity"], "error");
    assert_eq!(rows(&export(&other, &["--at", "40"]), "clusters")[0]["severity"], Value::Null);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn clusters_table_flags_damaged_and_incomplete_states() {
    let flags = |path: &Path| {
        ["damaged", "incomplete"].map(|name| rows(&export(path, &[]), "clusters")[0][name].clone())
    };
    assert_eq!(flags(&demo()), [false, false]);
    assert_eq!(flags(write_secret_cluster().path()), [true, true]);
}

#[test]
fn clusters_are_never_mixed_up() {
    let out = tempdir().unwrap();
    // Refused: a log without meta.properties, and two clusters with the same id.
    let without_id = tempdir().unwrap();
    copy_dir(&samples().join("transactions"), without_id.path());
    fs::remove_file(without_id.path().join("meta.properties")).unwrap();
    assert_eq!(run(without_id.path(), out.path(), &[]).status, 2);
    let same_id = samples().join("kafka-3.9.2-static");
    assert_eq!(run(&samples().join("kafka-3.3.2-static"), out.path(), &[arg(&same_id)]).status, 2);
    assert_eq!(run(&demo(), out.path(), &[arg(&same_id), "--cluster-name", "c"]).status, 2);
    assert_eq!(walk(out.path()), [] as [PathBuf; 0]);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn nothing_is_replaced_without_force() {
    let out = export(&demo(), &[]);
    let file = walk(&out.path().join("topics")).remove(0);
    let all = walk(out.path());
    let content = fs::read(&file).unwrap();
    fs::write(&file, "mine").unwrap();
    assert_eq!(run(&demo(), out.path(), &["--cluster-name", "c"]).status, 2);
    // An incomplete export is not replaced either.
    fs::remove_dir_all(out.path().join("clusters")).unwrap();
    let refused = run(&demo(), out.path(), &["--cluster-name", "c"]);
    assert!(refused.status == 2 && refused.err.contains("not finished"), "{}", refused.err);
    assert_eq!(fs::read(&file).unwrap(), b"mine");
    assert_eq!(run(&demo(), out.path(), &["--cluster-name", "c", "--force"]).status, 0);
    assert_eq!((walk(out.path()), fs::read(&file).unwrap()), (all, content));
}

/// A broker does not start with an unknown directory among its partitions.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn nothing_is_written_into_a_log_directory() {
    let dir = tempdir().unwrap();
    let node = dir.path().join("node");
    copy_dir(&demo(), &node);
    for out in ["node", "node/fleet/daily", "node/__cluster_metadata-0/fleet"] {
        assert_eq!(run(&node, &dir.path().join(out), &[]).status, 2, "{out}");
    }
    assert_eq!(subdirs(&node).len(), 1);
    assert_eq!(run(&node, Path::new("-"), &[]).status, 2);
    assert_eq!(run(&node, &dir.path().join("node/../fleet"), &[]).status, 0);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn full_disk_leaves_no_table() {
    for (format, gets_signal) in
        sweep::one_in(2, ["parquet", "csv"].into_iter().cartesian_product([false, true]))
    {
        let out = tempdir().unwrap();
        super::run_with_size_limit(
            &["export", arg(&demo()), "-o", format, "--out", arg(out.path())],
            gets_signal,
        );
        let left = walk(out.path());
        assert!(left.iter().all(|path| path.extension().unwrap() == "partial"), "{left:?}");
        assert!(left.len() <= 1, "{left:?}");
        assert_eq!(run(&demo(), out.path(), &["-o", format]).status, 0);
    }
}

/// The content of each file, apart from the unfinished ones, by its path below `out`.
fn finished_files(out: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut files = BTreeMap::new();
    for path in walk(out).iter().filter(|path| path.extension().unwrap() != "partial") {
        files.insert(path.strip_prefix(out).unwrap().to_owned(), fs::read(path).unwrap());
    }
    files
}

/// Sends a signal to an export once it has begun a file. `None` if it had ended by then.
fn interrupt_export(signal: Signal) -> Option<TempDir> {
    let out = tempdir().unwrap();
    let mut export = command();
    export.args(["export", arg(&demo()), "-ocsv", "--out", arg(out.path())]);
    let mut child = export.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
    while walk(out.path()).is_empty() {
        if child.try_wait().unwrap().is_some() {
            return None;
        }
    }
    kill_process(Pid::from_child(&child), signal).unwrap();
    (child.wait().unwrap().signal() == Some(signal.as_raw())).then_some(out)
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn killed_export_leaves_each_table_whole_or_absent() {
    let complete = tempdir().unwrap();
    assert_eq!(run(&demo(), complete.path(), &["-ocsv"]).status, 0);
    let expected = finished_files(complete.path());

    for signal in [Signal::KILL, Signal::TERM] {
        let out = (0..50).find_map(|_| interrupt_export(signal)).expect("no signal came in time");
        let finished = finished_files(out.path());
        assert!(finished.iter().all(|(path, bytes)| expected[path] == *bytes), "{signal:?}");
        if signal == Signal::TERM {
            assert_eq!(walk(out.path()).len(), finished.len());
        }

        assert_eq!(run(&demo(), out.path(), &["-ocsv", "--force"]).status, 0);
        assert!(finished_files(out.path()) == expected, "{signal:?}");
    }
}

#[test]
fn interrupted_replacement_is_not_marked_complete() {
    use kraftlens::internal::export::{OutputFile, OutputOptions};
    let out = tempdir().unwrap();
    let paths = ["topics", "acls", "clusters"].map(|table| out.path().join(table));
    let files = paths.iter().map(|path| {
        fs::write(path, "old").unwrap();
        OutputFile::create(path, OutputOptions { overwrite: true, has_secrets: false }).unwrap()
    });
    let files = files.collect();
    // The second rename fails.
    fs::remove_file(&paths[1]).and_then(|()| fs::create_dir(&paths[1])).unwrap();
    assert!(OutputFile::commit_with_marker_last(files).is_err());
    assert_eq!((fs::read(&paths[0]).unwrap().len(), paths[2].exists()), (0, false));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn no_table_has_secrets_without_reveal() {
    let dir = write_secret_cluster();
    let all_text = |options: &[&str]| {
        let out = export(dir.path(), options);
        if options.contains(&"parquet") {
            return table_names(&out).iter().flat_map(|table| rows(&out, table)).join("\n");
        }
        walk(out.path()).iter().map(|path| fs::read_to_string(path).unwrap()).collect()
    };
    for format in ["parquet", "csv", "jsonl"] {
        assert_no_secret(&all_text(&["-o", format]));
        assert_no_secret(&all_text(&["-o", format, "--include-damaged"]));
        let revealed = all_text(&["-o", format, "--reveal"]);
        assert!(
            revealed.contains("canary-bare-04") && revealed.contains("canary-file"),
            "{format}"
        );
    }
    for path in walk(export(dir.path(), &["--reveal"]).path()) {
        assert_eq!(std::os::unix::fs::MetadataExt::mode(&path.metadata().unwrap()) & 0o777, 0o600);
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn hostile_names_stay_data() {
    let dir = write_hostile_cluster();
    let out = tempdir().unwrap();
    let ran = run(dir.path(), out.path(), &["-o", "csv"]);
    assert!(!ran.out.contains('\x1b') && ran.status == 0, "{}", ran.err);
    let files = walk(&out.path().join("topics"));
    assert!(arg(&files[0]).contains("/cluster_id=..%2F..%2F%3Cb%3E%1B/log_offset="), "{files:?}");
    let csv = fs::read_to_string(&files[0]).unwrap();
    assert_eq!(csv.lines().count(), HOSTILE_NAMES.len() + 1);
    assert!(
        !csv.contains(['\x1b', '\u{202e}']) && !csv.contains("\n=") && !csv.contains("\n\"="),
        "{csv}"
    );
    let names = rows(&export(dir.path(), &[]), "topics")
        .iter()
        .map(|row| text(&row["name"]))
        .sorted()
        .collect_vec();
    assert_eq!(names, HOSTILE_NAMES.into_iter().sorted().collect_vec());
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn single_thread_pool_does_not_deadlock() {
    let dir = write_hostile_cluster();
    let out = tempdir().unwrap();
    let args = ["export", arg(dir.path()), "--out", arg(out.path())];
    let export = || kraftlens(args).status == 0;
    assert!(rayon::ThreadPoolBuilder::new().num_threads(1).build().unwrap().install(export));
    assert_eq!(rows(&out, "topics").len(), HOSTILE_NAMES.len());
}

#[test]
fn far_future_is_a_time_that_engines_can_read() {
    use crate::support::builder::{self, token};
    let dir = tempdir().unwrap();
    builder::write(dir.path(), &[token("t", "User:a").set("MaxTimestamp", i64::MAX)]);
    assert_eq!(
        rows(&export(dir.path(), &[]), "tokens")[0]["expiresAtLatest"],
        "9999-12-31T23:59:59.999Z"
    );
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn masked_settings_still_differ() {
    let drill = crate::recover::Drill::healthy();
    for (last, differs) in [("canary-a", false), ("canary-b", true)] {
        drill.edit("broker-4/server.properties", |text| {
            text + "\nsasl.kerberos.service.name=canary-a\n"
        });
        for node in
            crate::support::subdirs(drill.root()).iter().filter(|node| !node.ends_with("broker-4"))
        {
            let path = node.join("server.properties");
            fs::write(
                &path,
                format!(
                    "{}\nsasl.kerberos.service.name={last}\n",
                    fs::read_to_string(&path).unwrap()
                ),
            )
            .unwrap();
        }
        let found = Value::from(rows(&export(drill.root(), &[]), "config_differences")).to_string();
        assert_eq!(
            (found.contains("sasl.kerberos.service.name"), found.contains("canary")),
            (differs, false)
        );
    }
}
