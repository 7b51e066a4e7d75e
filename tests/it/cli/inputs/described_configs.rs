//! The output of `kafka-configs.sh --describe --all` as a source of static configs. The README of
//! `tests/data/configs` says what the nodes really ran with.

use super::archives::write_tar;
use super::stdin::run_with_stdin;
use crate::cli::{RunOutput, arg, codes, items, kraftlens};
use crate::support::{copy_dir, project, unpack};
use kraftlens::internal::evidence::parse_described_configs;
use kraftlens::internal::log::ServerProperties;
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::Read as _;
use std::path::{Path, PathBuf};
use tempfile::TempDir;

const RELEASES: [&str; 2] = ["3.9.2", "4.4.0"];
const HIDDEN: &str = "[redacted]";
const ONE_DAY_MS: i64 = 86_400_000;

/// A folder of an archive in `tests/data/configs`. In a command line, `@` stands for it.
pub(super) struct Folder {
    _dir: TempDir,
    path: PathBuf,
}

impl Folder {
    pub(super) fn unpack(archive: &str, name: &str) -> Self {
        let dir = tempfile::tempdir().unwrap();
        let archive = project().join(format!("tests/data/configs/{archive}.tar.zst"));
        let path = unpack(&archive, name, dir.path());
        Self { _dir: dir, path }
    }

    pub(super) fn join(&self, name: &str) -> PathBuf {
        self.path.join(name)
    }

    pub(super) fn read(&self, name: &str) -> String {
        fs::read_to_string(self.join(name)).unwrap()
    }

    pub(super) fn write(&self, name: &str, content: impl AsRef<[u8]>) {
        fs::create_dir_all(self.join(name).parent().unwrap()).unwrap();
        fs::write(self.join(name), content).unwrap();
    }

    pub(super) fn run(&self, line: &str) -> RunOutput {
        kraftlens(line.split(' ').map(|word| word.replace('@', arg(&self.path))))
    }

    #[track_caller]
    pub(super) fn expect(&self, line: &str, status: i32) -> RunOutput {
        let output = self.run(line);
        assert_eq!(output.status, status, "{line}: {}{}", output.out, output.err);
        output
    }

    #[track_caller]
    fn json(&self, line: &str) -> Value {
        let output = self.run(&format!("{line} -o json"));
        serde_json::from_str(&output.out).unwrap_or_else(|_| panic!("{line}: {}", output.err))
    }

    /// The effective retention of `clicks`, which has a replica on each broker.
    #[track_caller]
    fn retention(&self, inputs: &str) -> Option<i64> {
        let answer = self.json(&format!("list {inputs} topic:clicks --columns name,retention.ms"));
        answer["rows"][0]["retention.ms"].as_i64()
    }
}

fn cluster(release: &str) -> Folder {
    Folder::unpack("describe-outputs", release)
}

fn parse(bytes: &[u8]) -> Vec<BTreeMap<String, String>> {
    let sections = parse_described_configs(Path::new("brokers.txt"), bytes).unwrap();
    sections.iter().map(to_map).collect()
}

fn to_map(configs: &ServerProperties) -> BTreeMap<String, String> {
    configs.entries().map(|(key, value)| (key.to_owned(), value.to_owned())).collect()
}

/// The lines of a text that `grep` would keep.
fn grep(text: &str, keeps: impl Fn(&str) -> bool) -> String {
    text.split_inclusive('\n').filter(|line| keeps(line)).collect()
}

#[test]
fn every_static_value_is_the_one_that_the_node_started_with_or_hidden() {
    for release in RELEASES {
        let folder = cluster(release);
        let text = folder.read("describe/brokers.txt") + &folder.read("describe/controllers.txt");
        let sections = parse(text.as_bytes());
        let names = ["broker-1", "broker-2", "broker-3", "controller-9"];
        assert_eq!(sections.len(), names.len());

        for (section, name) in sections.iter().zip(names) {
            let file = folder.join(&format!("files/{name}.properties"));
            let mut truth = to_map(&ServerProperties::read_from_disk(&file).unwrap());
            let (key, value) = match name {
                "broker-1" => ("broker.rack", "zone-a"),
                "broker-2" => ("message.max.bytes", "5000000"),
                "broker-3" => ("log.retention.hours", "24"),
                _ => ("unclean.leader.election.enable", "true"),
            };
            truth.insert(key.to_owned(), value.to_owned());

            assert_eq!(section[key], value, "{release} {name}");
            assert_eq!(Vec::from_iter(section.keys()), Vec::from_iter(truth.keys()), "{name}");
            for (key, value) in section {
                assert!(*value == truth[key] || value == HIDDEN, "{release} {name}: {key}={value}");
            }
        }
        // Its dynamic log.retention.ms makes Kafka print 168 first.
        assert_eq!(sections[0]["log.retention.hours"], "12");
        assert_eq!(sections[0]["super.users"], HIDDEN);
    }
}

#[test]
fn effective_values_take_dynamic_configs_only_from_the_metadata() {
    for (release, min_isr) in [("3.9.2", "2"), ("4.4.0", "1")] {
        let folder = cluster(release);
        // This output is from before any dynamic config was set.
        let table = "list @/controller-9 @/earlier-brokers.txt effective-configs";
        let values = |key: &str| {
            let answer = folder.json(&format!("{table} --where name={key}"));
            assert_eq!(answer["caveats"], serde_json::json!([]));
            let rows = items(&answer["rows"]).iter();
            Vec::from_iter(rows.map(|row| row["value"].as_str().unwrap().to_owned()))
        };
        assert_eq!(values("log.retention.ms"), ["2592000000", "259200000", "86400000"]);
        assert_eq!(values("message.max.bytes"), ["3000000"; 3]);
        assert_eq!(values("min.insync.replicas"), [min_isr; 3]);
    }
}

#[test]
fn an_output_counts_however_it_is_passed() {
    let folder = cluster("4.4.0");
    assert_eq!(folder.retention("@/controller-9"), None);

    write_tar(&folder.join("describe"), File::create(folder.join("outputs.tar")).unwrap());
    folder.write("ticket/notes/server.properties", folder.read("describe/brokers.txt"));
    copy_dir(&folder.join("controller-9"), &folder.join("ticket/data"));
    write_tar(&folder.join("ticket"), File::create(folder.join("ticket.tar")).unwrap());
    for inputs in [
        "@/controller-9 --server-properties @/describe/brokers.txt",
        "@/controller-9 --server-properties @/describe",
        "@/controller-9 @/describe/brokers.txt",
        "@/controller-9 @/describe",
        "@/controller-9 @/outputs.tar",
        "@/ticket",
        "@/ticket.tar",
    ] {
        assert_eq!(folder.retention(inputs), Some(ONE_DAY_MS), "{inputs}");
    }
}

#[test]
fn the_option_reads_an_output_from_a_pipe() {
    let folder = cluster("4.4.0");
    let node = folder.join("controller-9");
    let list = |pipe, name| {
        let words = ["list", arg(&node), "topics", "--columns=retention.ms", pipe];
        run_with_stdin(&words, folder.read(name).as_bytes())
    };
    for pipe in ["--server-properties=/dev/stdin", "--server-properties=-"] {
        let output = list(pipe, "describe/brokers.txt");
        assert!(output.out.contains(&ONE_DAY_MS.to_string()), "{}{}", output.out, output.err);
    }
    for (name, cause) in
        [("files/broker-1.properties", "as a file"), ("refused/without-all.txt", "add --all")]
    {
        let output = list("--server-properties=/dev/stdin", name);
        assert_eq!(output.status, 2);
        assert!(output.err.contains(cause), "{name}: {}", output.err);
    }
}

#[test]
fn an_output_does_not_stand_in_for_the_metadata() {
    let folder = cluster("3.9.2");
    let piped = run_with_stdin(&["audit", "-"], folder.read("describe/brokers.txt").as_bytes());
    let exported = folder.run("export @/describe/brokers.txt --out @/tables");
    let reported = folder.run("report @/describe --out @/report.html");
    for output in [piped, exported, reported] {
        assert_eq!(output.status, 2);
        assert!(output.err.contains("also pass a log directory"), "{}", output.err);
    }
}

#[test]
fn an_output_survives_windows_and_a_terminal() {
    let text = cluster("4.4.0").read("describe/brokers.txt");
    let crlf = text.replace('\n', "\r\n");
    let utf16 = format!("\u{feff}{crlf}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    let pasted = format!("$ bin/kafka-configs.sh --describe --all \\\nSLF4J: NOP\n{text}ops@a:~$ ");
    let old_mac = text.replace('\n', "\r");
    for bytes in [utf16, crlf.into_bytes(), pasted.into_bytes(), old_mac.into_bytes()] {
        assert_eq!(parse(&bytes), parse(text.as_bytes()));
    }
}

#[test]
fn a_grepped_or_cut_output_proves_no_absence() {
    let folder = cluster("3.9.2");
    let text = folder.read("describe/controllers.txt");
    let is_complete = |text: &str| {
        folder.write("edited.txt", text);
        let output = folder.expect("list @/controller-9 @/edited.txt features", 0);
        !output.err.contains("edited.txt lacks some lines for node 9")
    };
    assert!(is_complete(&text));
    assert!(is_complete(&text[..text.find("Default configs").unwrap()]));

    assert!(!is_complete(&text[..text.find("  zookeeper.").unwrap()]));
    assert!(!is_complete(&grep(&text, |line| line.contains("STATIC") || line.contains("All"))));
    assert!(!is_complete(&grep(&text, |line| !line.contains("sensitive=true"))));
    assert!(!is_complete(&grep(&text, |line| !line.contains("remote."))));

    // A higher synonym may be among the missing lines.
    let brokers = folder.read("describe/brokers.txt");
    folder.write("edited.txt", grep(&brokers, |line| !line.contains("log.retention.m")));
    assert_eq!(folder.retention("@/controller-9 @/edited.txt"), None);
}

#[test]
fn other_listings_are_refused_with_their_cause() {
    let folder = cluster("4.4.0");
    let block = folder.read("refused/logged-block.txt");
    let brokers = folder.read("describe/brokers.txt");
    folder.write("refused/untitled.txt", grep(&block, |line| line.starts_with('\t')));
    folder.write("refused/one-key.txt", grep(&block, |line| line.contains("retention.hours")));
    folder.write("refused/no-heading.txt", grep(&brokers, |line| line.contains("retention")));
    folder.write("refused/merged.txt", grep(&brokers, |line| !line.contains("broker 2 are")));

    for (name, cause) in [
        ("logged-block", "it is a server log or a part of one"),
        ("untitled", "it is a server log or a part of one"),
        ("one-key", "it is a server log or a part of one"),
        ("without-all", "add --all"),
        ("denied", "it shows no static configs"),
        ("stopped-broker", "it shows no static configs"),
        ("no-heading", "it has no line \"All configs for broker ID are:\""),
        ("merged", "a heading may be missing"),
    ] {
        for option in ["", "--server-properties="] {
            let output =
                folder.expect(&format!("audit @/controller-9 {option}@/refused/{name}.txt"), 2);
            assert!(output.err.contains(cause), "{name}: {}", output.err);
        }
    }
}

#[test]
fn two_outputs_must_agree_on_a_node() {
    let folder = cluster("3.9.2");
    folder.write("again.txt", folder.read("describe/brokers.txt"));
    assert_eq!(folder.retention("@/controller-9 @/describe @/again.txt"), Some(ONE_DAY_MS));

    let output = folder.expect("audit @/controller-9 @/describe @/earlier-brokers.txt", 2);
    assert!(output.err.contains("it has other configs for node 1 than"), "{}", output.err);
}

#[test]
fn other_listeners_or_another_rack_than_the_registered_ones_are_not_believed() {
    let folder = cluster("4.4.0");
    let text = folder.read("describe/brokers.txt");
    for (old, new, reason) in [
        ("localhost:34001", "elsewhere:34001", "node 1 in @: the metadata has other listeners"),
        ("localhost:34013", "localhost:34014", "node 3 in @: the metadata has other listeners"),
        ("zone-a", "zone-b", "node 1 in @: the metadata has another rack"),
    ] {
        folder.write("other.txt", text.replace(old, new));
        let answer = folder.json("list @/controller-9 @/other.txt static-configs");
        let reason = reason.replace('@', arg(&folder.join("other.txt")));
        assert!(answer["caveats"].to_string().contains(&reason), "{}", answer["caveats"]);

        let ignored: i64 = reason[5..6].parse().unwrap();
        assert!(items(&answer["rows"]).iter().all(|row| row["broker"] != ignored), "{reason}");
    }

    let output = folder.expect("info @/controller-9 @/combined-controllers.txt", 0);
    assert!(output.err.contains("the metadata has no such node"), "{}", output.err);
}

#[test]
fn audit_names_a_pending_edit_and_an_override() {
    for release in RELEASES {
        let folder = cluster(release);
        let output = folder.expect("audit @/controller-9 @/files @/describe", 1);
        let found = Vec::from_iter(output.out.lines().filter(|it| it.contains("on running node")));
        assert_eq!(
            found,
            [
                "  - log.retention.hours: 24 on running node 3, but 72 in server.properties",
                "  - message.max.bytes: 5000000 on running node 2, but 2000000 in server.properties",
            ],
            "{}",
            output.out
        );
    }
}

#[test]
fn files_that_the_nodes_run_with_are_no_mismatch() {
    let folder = cluster("4.4.0");
    for (name, old, new) in [("2", "=2000000", "=5000000"), ("3", "hours=72", "hours=24")] {
        let name = format!("files/broker-{name}.properties");
        // A default that is spelled out changes nothing.
        folder.write(&name, folder.read(&name).replace(old, new) + "num.partitions=1\n");
    }
    let answer = folder.json("audit @/controller-9 @/files @/describe");
    assert!(!codes(&answer["clusters"][0]).contains(&"running-config-mismatch"), "{answer}");
}

#[test]
fn a_gate_goes_by_the_worse_of_a_file_and_an_output() {
    let folder = cluster("4.4.0");
    let gate = "topics --where retention.ms<2d --fail-on-match";
    folder.expect(&format!("list @/controller-9 @/files {gate}"), 0);
    folder.expect(&format!("list @/controller-9 @/files @/describe {gate}"), 1);
}

#[test]
fn an_output_proves_no_start() {
    let folder = cluster("3.9.2");
    let start = |inputs| folder.json(&format!("verify {inputs}"))["clusters"][0]["start"].clone();
    assert_eq!(start("@/controller-9 @/describe"), start("@/controller-9"));
    folder.expect("verify @/describe/controllers.txt", 2);
    folder.expect("verify @/describe/controllers.txt @/files/controller-9.properties", 0);

    for line in [
        "recover @/controller-9 @/describe/controllers.txt",
        "recover @/controller-9 --server-properties @/describe",
        "apply @/any.plan --node 9 @/controller-9 --server-properties @/describe/controllers.txt",
    ] {
        let output = folder.expect(line, 2);
        assert!(output.err.contains("pass the node's real server.properties"), "{}", output.err);
    }

    // Not even under the name and in the place of the node's file.
    folder.write("server.properties", folder.read("describe/controllers.txt"));
    let answer = folder.json("verify @/controller-9");
    assert_ne!(answer["clusters"][0]["start"]["verdict"], "safe");
    assert!(ServerProperties::read_from_disk(&folder.join("server.properties")).is_err());
}

#[test]
fn a_providers_secret_is_neither_printed_nor_bundled() {
    const SECRET: &str = "hunter2x";
    let folder = cluster("4.4.0");
    let text = folder.read("describe/brokers.txt");
    // The second looks like a path, so only the file shows that it is a secret.
    let text = text.replace("=PKCS12", &format!("={SECRET}"));
    folder.write("describe/brokers.txt", text.replace("server.keystore.p12", SECRET));
    for id in 1..=3 {
        let name = format!("files/broker-{id}.properties");
        folder.write(&name, folder.read(&name) + "ssl.keystore.location=${file:/a:b}\n");
    }

    let inputs = "@/controller-9 @/files @/describe";
    for line in [format!("list {inputs} effective-configs --reveal"), format!("audit {inputs} -v")]
    {
        let output = folder.run(&line);
        assert!(!output.out.is_empty() && !output.out.contains(SECRET), "{line}: {}", output.out);
    }

    folder.expect(&format!("bundle {inputs} --reveal --out @/../all.tar.gz"), 0);
    let mut packed = Vec::new();
    let file = File::open(folder.join("../all.tar.gz")).unwrap();
    flate2::read::MultiGzDecoder::new(file).read_to_end(&mut packed).unwrap();
    let packed = String::from_utf8_lossy(&packed);
    assert!(packed.contains("isComplete") && !packed.contains(SECRET));
    assert!(!packed.contains("DEFAULT_CONFIG"));
}

#[test]
fn a_bundle_keeps_the_values_but_not_as_a_file() {
    let folder = cluster("3.9.2");
    folder.expect("bundle @/controller-9 --server-properties @/describe --out @/../a.tar.gz", 0);
    assert_eq!(folder.retention("@/../a.tar.gz"), Some(ONE_DAY_MS));

    let answer = folder.json("verify @/../a.tar.gz");
    assert!(answer["clusters"][0]["notSeen"].to_string().contains("server.properties"), "{answer}");
}

#[test]
fn diff_compares_two_outputs() {
    let folder = cluster("4.4.0");
    let text = folder.read("describe/brokers.txt");
    let shorter = text.replace("log.retention.hours=24", "log.retention.hours=2");
    let cut = grep(&text, |line| !line.contains("retention"));
    for (name, text) in [("before", &text), ("same", &text), ("shorter", &shorter), ("cut", &cut)] {
        copy_dir(&folder.join("controller-9"), &folder.join(name).join("data"));
        folder.write(&format!("{name}/brokers.txt"), text);
    }

    let output = folder.expect("diff @/before @/shorter --fail-on high", 1);
    assert!(output.out.contains("from 1 day to 2 hours"), "{}", output.out);
    for name in ["same", "cut"] {
        assert_eq!(folder.run(&format!("diff @/before @/{name}")).out, "", "{name}");
    }
}

#[test]
fn diff_takes_the_output_of_brokers_that_joined_after_the_first_state() {
    let gate = "diff @/controller-9 --from 20 --fail-on high --server-properties @/describe";
    assert_eq!(cluster("4.4.0").expect(gate, 0).err, "");
}

#[test]
fn diff_finds_a_new_override_behind_unchanged_files() {
    let folder = cluster("4.4.0");
    let text = folder.read("describe/brokers.txt");
    let shorter = text.replace("log.retention.hours=24", "log.retention.hours=2");
    for (name, text) in [("before", &text), ("after", &shorter), ("no-files", &text)] {
        copy_dir(&folder.join("controller-9"), &folder.join(name).join("data"));
        folder.write(&format!("{name}/brokers.txt"), text);
    }
    for name in ["before", "after"] {
        folder.write(&format!("{name}/3.properties"), folder.read("files/broker-3.properties"));
    }

    let output = folder.expect("diff @/before @/after --fail-on high", 1);
    assert!(output.out.contains("log.retention.hours 24 -> 2"), "{}", output.out);
    // That the file has another value than the node runs with is no change.
    assert_eq!(folder.run("diff @/before @/no-files").out, "");
}

#[test]
fn a_copied_output_that_contradicts_the_metadata_is_a_doubt_even_beside_files() {
    let folder = cluster("4.4.0");
    let text = folder.read("describe/brokers.txt");
    let moved = text.replace("localhost:34013", "localhost:34014");
    for (name, text) in [("before", &text), ("after", &moved)] {
        copy_dir(&folder.join("controller-9"), &folder.join(name).join("data"));
        folder.write(&format!("{name}/brokers.txt"), text);
        folder.write(&format!("{name}/3.properties"), folder.read("files/broker-3.properties"));
    }
    let is_doubt = || {
        let caveats = folder.json("diff @/before @/after --fail-on high")["caveats"].clone();
        items(&caveats).iter().any(|it| {
            it["isDoubt"] == true && it["summary"].to_string().contains("static configs of node 3")
        })
    };
    assert!(is_doubt());

    folder.write("after/newer.txt", &text);
    assert!(!is_doubt());
}

#[test]
fn an_output_by_itself_passes_only_the_rules_that_it_can_show() {
    let folder = cluster("3.9.2");
    let output = folder.expect("audit @/describe/controllers.txt", 0);
    assert!(output.out.contains("server.properties of node 9"), "{}", output.out);
    for rule in ["server-properties", "under-min-isr"] {
        folder.expect(&format!("audit @/describe/controllers.txt --only {rule}"), 2);
    }
    folder.expect("audit @/describe/brokers.txt --only static-config-drift", 1);
}

#[test]
fn a_hidden_flag_is_not_taken_for_a_changed_one() {
    let answer = cluster("4.4.0").json("audit @/controller-9 @/describe");
    assert!(!codes(&answer["clusters"][0]).contains(&"config-mismatch"), "{answer}");
}

#[test]
fn too_many_nodes_are_refused() {
    let text = String::from_iter((0..2001).map(|id| format!("All configs for broker {id} are:\n")));
    let error = parse_described_configs(Path::new("brokers.txt"), text.as_bytes()).unwrap_err();
    assert!(error.to_string().contains("more than 2000 nodes"), "{error}");
}
