//! What the prompt keeps between its lines, and what it says when the files change.

use crate::cli::{arg, command, kraftlens};
use crate::support::random_history::History;
use crate::support::{case, copy_dir, samples, sweep};
use std::collections::BTreeSet;
use std::fs;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdout, Stdio};

const NODE: &str = "kafka-4.4.0-dynamic/controller-3001";
const NOTICE: &str = "since the shell read the files";

struct Prompt {
    child: Child,
    out: BufReader<ChildStdout>,
    /// What it has printed on stderr, and the test has not looked at yet.
    notes: fs::File,
}

impl Prompt {
    /// Returns once the files have been read.
    fn open(path: &Path) -> Self {
        Self::with_args(&[arg(path)])
    }

    fn with_args(args: &[&str]) -> Self {
        let stderr = tempfile::NamedTempFile::new().unwrap();
        let mut shell = command();
        shell.arg("shell").args(args).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child = shell.stderr(stderr.reopen().unwrap()).spawn().unwrap();
        let out = BufReader::new(child.stdout.take().unwrap());
        let mut prompt = Self { child, out, notes: stderr.reopen().unwrap() };
        prompt.run("");
        prompt
    }

    /// Returns stdout and stderr. The answer to a `pwd` shows where the output ends.
    fn run(&mut self, line: &str) -> (String, String) {
        writeln!(self.child.stdin.as_mut().unwrap(), "{line}\npwd").unwrap();
        let lines = (&mut self.out).lines().map(Result::unwrap);
        let out = lines.take_while(|line| line != "/").map(|line| line + "\n").collect();
        let mut notes = String::new();
        self.notes.read_to_string(&mut notes).unwrap();
        (out, notes)
    }
}

impl Drop for Prompt {
    fn drop(&mut self) {
        drop(self.child.stdin.take());
        self.child.wait().unwrap();
    }
}

/// Every topic, node and user that has an event, including those that are gone.
fn objects_with_events(path: &Path) -> BTreeSet<String> {
    let mut objects = BTreeSet::new();
    for line in kraftlens(["history", arg(path), "-o", "jsonl"]).out.lines() {
        let event: serde_json::Value = serde_json::from_str(line).unwrap();
        objects.extend(event["principal"].as_str().map(str::to_owned));
        objects.extend(event["topic"].as_str().map(|name| format!("topic:{name}")));
        objects.extend(event["topic"].as_str().map(|name| format!("partition:{name}-0")));
        objects.extend(event["node"].as_i64().map(|id| format!("broker:{id}")));
    }
    objects.retain(|name| name.chars().all(|c| c.is_ascii_alphanumeric() || ":-_.".contains(c)));
    objects
}

/// Returns how many pages there were. A prompt indexes the events of all objects, and a single
/// command only those of its own.
fn compare_pages(path: &Path, limit: usize) -> usize {
    let objects = objects_with_events(path);
    let mut prompt = Prompt::open(path);
    let mut count = 0;
    for object in objects.iter().step_by(objects.len().div_ceil(limit).max(1)) {
        let alone = kraftlens(["cat", arg(path), object, "-v"]).out;
        let (kept, _) = prompt.run(&format!("cat {object} -v"));
        // A warning about the files comes first, and only once at a prompt.
        assert!(alone.ends_with(&kept), "{object} in {}:\n{alone}\n{kept}", path.display());
        assert_eq!(alone.contains("History"), kept.contains("History"), "{object}");
        count += usize::from(kept.contains("History"));
    }
    count
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn pages_of_samples_are_the_same_with_an_index_of_all_objects() {
    for sample in ["demo/controller-3001", "aged/kept"] {
        assert!(compare_pages(&samples().join(sample), 6) > 2, "{sample}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn pages_of_random_histories_are_the_same_with_an_index_of_all_objects() {
    let mut count = 0;
    for seed in 0..40 {
        let dir = tempfile::tempdir().unwrap();
        History::new(seed).write(dir.path());
        count += compare_pages(dir.path(), 12);
    }
    assert!(count > 100, "{count}");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn later_lines_answer_as_the_commands_do() {
    let path = samples().join("demo");
    let mut prompt = Prompt::open(&path);
    for words in ["info", "audit", "list brokers", "whatif 3", "info -v", "info", "audit -v"] {
        let mut args = Vec::from_iter(words.split(' '));
        args.insert(1, arg(&path));
        let (out, notes) = prompt.run(words);
        assert_eq!(out, kraftlens(args).out, "{words}");
        assert!(!notes.contains("changed"), "{words}: {notes}");
    }
}

/// A copy of a node, with its newest segment and its `server.properties`.
fn copy_of_node(dir: &Path) -> (PathBuf, PathBuf) {
    copy_dir(&samples().join("demo/controller-3001"), dir);
    let config = dir.join("server.properties");
    fs::write(&config, "process.roles=controller\nnode.id=3001\n").unwrap();
    let files = fs::read_dir(dir.join("__cluster_metadata-0")).unwrap();
    let paths = files.map(|entry| entry.unwrap().path());
    let segments = paths.filter(|path| path.extension().is_some_and(|it| it == "log"));
    (segments.max().unwrap(), config)
}

fn append(path: &Path, bytes: &[u8]) {
    fs::OpenOptions::new().append(true).open(path).unwrap().write_all(bytes).unwrap();
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_change_is_named_and_the_answers_stay_those_of_one_reading() {
    let dir = tempfile::tempdir().unwrap();
    let (segment, config) = copy_of_node(dir.path());
    let mut prompt = Prompt::open(dir.path());
    let lines = ["cat broker:2", "info", "list brokers", "ls /image"];
    let before = lines.map(|line| prompt.run(line));
    assert!(before.iter().all(|(_, notes)| !notes.contains("changed")), "{before:?}");

    append(&config, b"num.io.threads=many\n");
    let (_, notes) = prompt.run("info");
    assert!(notes.contains(&format!("server.properties has changed {NOTICE}")), "{notes}");
    assert!(!notes.contains("the metadata"), "{notes}");

    append(&segment, &[0xff; 100]);
    for (line, (expected, _)) in lines.into_iter().zip(&before) {
        let (out, notes) = prompt.run(line);
        assert_eq!(out, *expected, "{line}");
        assert!(notes.contains("the metadata and ") && notes.contains(NOTICE), "{line}: {notes}");
    }

    // It vouches for the files as they are.
    let (out, notes) = prompt.run("verify");
    assert_eq!(out, kraftlens(["verify", arg(dir.path())]).out);
    assert!(!notes.contains(NOTICE), "{notes}");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn the_first_diagnosis_is_not_mixed_with_an_older_state() {
    let dir = tempfile::tempdir().unwrap();
    let (_, config) = copy_of_node(dir.path());
    let mut prompt = Prompt::open(dir.path());

    append(&config, b"num.io.threads=3\n");
    let (out, notes) = prompt.run("info");
    assert_eq!(out, kraftlens(["info", arg(dir.path())]).out);
    assert!(notes.contains("has changed, so the files were read again"), "{notes}");

    let (out, notes) = prompt.run("ls /static-configs/3001");
    assert!(out.contains("num.io.threads"), "{out}");
    assert!(!notes.contains("changed"), "{notes}");
}

/// The metadata stays the same, but the messages now show that the replica was copied.
#[test]
fn a_history_sees_a_partition_directory_that_was_restored() {
    let moments = case("disks/only-replica-comes-back-empty");
    let dir = tempfile::tempdir().unwrap();
    let node = dir.path().join("node");
    copy_dir(&moments.join("offline-4.3"), &node);
    let mut prompt = Prompt::open(&node);

    let partition = node.join("data/events-1");
    for (source, is_lost) in [("offline-4.3", true), ("near-miss", false)] {
        fs::remove_dir_all(&partition).unwrap();
        copy_dir(&moments.join(source).join("data/events-1"), &partition);
        let (out, _) = prompt.run("history events-1 -o jsonl");
        assert_eq!(out.contains("lost"), is_lost, "{source}: {out}");
    }
}

#[test]
fn a_change_of_permissions_is_named() {
    let dir = tempfile::tempdir().unwrap();
    let (segment, _) = copy_of_node(dir.path());
    let mut prompt = Prompt::open(dir.path());
    prompt.run("info");

    fs::set_permissions(segment, fs::Permissions::from_mode(0o400)).unwrap();
    let (_, notes) = prompt.run("info");
    assert!(notes.contains(NOTICE), "{notes}");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn checks_see_the_files_as_they_are() {
    let dir = tempfile::tempdir().unwrap();
    let (segment, _) = copy_of_node(dir.path());
    let mut prompt = Prompt::open(dir.path());
    let lines = ["audit", "whatif 3", "preflight 4.4"];
    let before = lines.map(|line| prompt.run(line).0);

    append(&segment, &[0xff; 100]);
    for line in lines {
        let (_, notes) = prompt.run(line);
        assert!(!notes.contains(NOTICE), "{line}: {notes}");
    }
    assert_ne!(prompt.run("audit").0, before[0]);
}

/// Each line must answer as its command does after `change`, which is not as it did before.
fn assert_sees_change(args: &[&str], lines: &[&str], change: impl FnOnce()) {
    let mut prompt = Prompt::with_args(args);
    let mut idle_prompt = Prompt::with_args(args);
    prompt.run("info");
    let before = Vec::from_iter(lines.iter().map(|line| prompt.run(line).0));

    change();
    let fresh = |line: &str| {
        let mut words = Vec::from_iter(line.split(' '));
        words.splice(1..1, args.iter().copied());
        kraftlens(words).out
    };
    for (line, before) in lines.iter().zip(before) {
        let (out, _) = prompt.run(line);
        assert_eq!(out, fresh(line), "{line}");
        assert_ne!(out, before, "{line}");
    }
    assert!(prompt.run("info").1.contains(NOTICE));

    // The first diagnosis comes from a new reading.
    let (out, notes) = idle_prompt.run("info");
    assert!(notes.contains("so the files were read again"), "{notes}");
    assert!(out.contains(fresh("info").lines().next().unwrap()), "{out}");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn checks_see_the_given_configs_as_they_are() {
    const BROKEN: &str = "process.roles=nothing\nnode.id=3001\n";
    let node = samples().join("demo/controller-3001");
    let dir = tempfile::tempdir().unwrap();
    let config = dir.path().join("3002.properties");
    fs::write(&config, "process.roles=controller\nnode.id=3002\n").unwrap();

    let added = dir.path().join("3001.properties");
    let args = [arg(&node), "--server-properties", arg(dir.path())];
    assert_sees_change(&args, &["audit", "verify"], || fs::write(&added, BROKEN).unwrap());

    let args = [arg(&node), "--server-properties", arg(&added)];
    let corrected = BROKEN.replace("nothing", "controller");
    assert_sees_change(&args, &["audit", "verify"], || fs::write(&added, corrected).unwrap());
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn lines_that_read_the_files_find_a_new_node() {
    let dir = tempfile::tempdir().unwrap();
    let [behind, ahead] = ["behind", "ahead"].map(|name| dir.path().join(name));
    fs::create_dir(&behind).unwrap();
    let (segment, _) = copy_of_node(&behind);
    let whole = fs::read(&segment).unwrap();
    fs::write(&segment, &whole[..whole.len() - 4 * 72]).unwrap();

    let lines = ["history -o json", "list brokers --include-damaged -o json"];
    assert_sees_change(&[arg(dir.path())], &lines, || {
        copy_dir(&samples().join("demo/controller-3002"), &ahead);
    });
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn checks_group_loose_files_anew() {
    let dir = tempfile::tempdir().unwrap();
    let source = samples().join("demo/controller-3001/__cluster_metadata-0");
    let download = |name: &str| {
        fs::copy(source.join(name), dir.path().join(name)).unwrap();
    };
    download("00000000000000482185.log");

    let snapshot = "00000000000000482185-0000000005.checkpoint";
    assert_sees_change(&[arg(dir.path())], &["audit", "history -v"], || download(snapshot));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn checks_see_an_archive_that_keeps_its_size_and_time() {
    let node = tempfile::tempdir().unwrap();
    let (segment, _) = copy_of_node(node.path());
    let dir = tempfile::tempdir().unwrap();
    let archive = dir.path().join("node.tar");
    let pack = || {
        let mut tar = std::process::Command::new("tar");
        tar.arg("-cf").arg(&archive).arg("-C").arg(node.path()).arg(".");
        assert!(tar.status().unwrap().success());
        fs::File::open(&archive).unwrap().set_modified(std::time::UNIX_EPOCH).unwrap();
    };
    pack();

    assert_sees_change(&[arg(&archive)], &["verify"], || {
        let mut bytes = fs::read(&segment).unwrap();
        *bytes.last_mut().unwrap() ^= 1;
        fs::write(&segment, bytes).unwrap();
        pack();
    });
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_path_that_a_line_adds_is_read_each_time() {
    let other = tempfile::tempdir().unwrap();
    let (segment, _) = copy_of_node(other.path());
    let mut prompt = Prompt::open(&samples().join("demo/controller-3002"));
    let line = format!("info {} -o json", arg(other.path()));
    let (before, _) = prompt.run(&line);

    append(&segment, &[0xff; 100]);
    assert_ne!(prompt.run(&line).0, before);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn another_reading_chooses_the_newest_copy_again() {
    const IDLE_BATCH_SIZE: usize = 72;
    let dir = tempfile::tempdir().unwrap();
    let later = dir.path().join("later");
    fs::create_dir(&later).unwrap();
    let (segment, _) = copy_of_node(&later);
    let whole = fs::read(&segment).unwrap();
    let cut = |batches: usize| &whole[..whole.len() - batches * IDLE_BATCH_SIZE];
    fs::write(&segment, cut(4)).unwrap();

    let other = dir.path().join("other");
    copy_dir(&samples().join("demo/controller-3002"), &other);
    fs::write(other.join(segment.strip_prefix(&later).unwrap()), cut(2)).unwrap();
    let mut prompt = Prompt::open(dir.path());
    let source = |prompt: &mut Prompt| {
        let (out, _) = prompt.run("list brokers -o json");
        serde_json::from_str::<serde_json::Value>(&out).unwrap()["source"]["nodeId"].as_i64()
    };
    assert_eq!(source(&mut prompt), Some(3002));

    fs::write(&segment, &whole).unwrap();
    prompt.run("info");
    assert_eq!(source(&mut prompt), Some(3001));
}

const UNWATCHED: &str = "the partition directories were read at ";
const DIAGNOSING_LINES: [&str; 3] = ["info", "cat broker:1", "list problems"];

/// Returns its log directory.
fn copy_of_broker(dir: &Path) -> PathBuf {
    let node = dir.join("node-1");
    fs::create_dir(&node).unwrap();
    copy_dir(&samples().join("broken/node-1"), &node);
    node.join("data")
}

#[test]
fn a_change_to_any_file_of_a_node_is_named() {
    let cases = [
        "refunds-0/00000000000000000000.log",
        "refunds-0/leader-epoch-checkpoint",
        "refunds-0/partition.metadata",
        "replication-offset-checkpoint",
        "meta.properties",
    ];
    for name in sweep::one_in(3, cases) {
        let dir = tempfile::tempdir().unwrap();
        let file = copy_of_broker(dir.path()).join(name);
        let mut prompt = Prompt::open(dir.path());
        for line in DIAGNOSING_LINES {
            let (_, notes) = prompt.run(line);
            assert!(!notes.contains("changed"), "{line}: {notes}");
        }

        // As after `cp -p`, neither its size nor its time shows it.
        let before = fs::metadata(&file).unwrap();
        let mut opened = fs::OpenOptions::new().write(true).open(&file).unwrap();
        opened.write_all(&vec![0xff; before.len() as usize]).unwrap();
        opened.set_modified(before.modified().unwrap()).unwrap();
        for line in DIAGNOSING_LINES {
            let (_, notes) = prompt.run(line);
            assert!(notes.contains(&format!("{name} has changed {NOTICE}")), "{line}: {notes}");
        }
    }
}

#[test]
fn a_node_that_arrives_in_an_empty_folder_is_noticed() {
    let dir = tempfile::tempdir().unwrap();
    copy_of_broker(dir.path());
    let later = dir.path().join("later");
    fs::create_dir(&later).unwrap();
    let mut prompt = Prompt::open(dir.path());
    prompt.run("info");

    copy_dir(&samples().join("demo/controller-3002"), &later);
    let (_, notes) = prompt.run("info");
    assert!(notes.contains(&format!("later has changed {NOTICE}")), "{notes}");
}

#[test]
fn a_bundle_that_is_overwritten_in_a_folder_is_noticed() {
    let dir = tempfile::tempdir().unwrap();
    let bundle = dir.path().join("node-1.tar.gz");
    kraftlens(["bundle", arg(&samples().join("broken/node-1")), "--out", arg(&bundle)]);
    let mut prompt = Prompt::open(dir.path());
    prompt.run("info");
    assert!(!prompt.run("info").1.contains("changed"));

    append(&bundle, &[0; 10]);
    let (_, notes) = prompt.run("info");
    assert!(notes.contains(&format!("node-1.tar.gz has changed {NOTICE}")), "{notes}");
}

#[test]
fn a_lock_that_is_taken_is_noticed() {
    let dir = tempfile::tempdir().unwrap();
    let lock = fs::File::create(copy_of_broker(dir.path()).join(".lock")).unwrap();
    let mut prompt = Prompt::open(dir.path());
    prompt.run("info");

    rustix::fs::fcntl_lock(&lock, rustix::fs::FlockOperation::NonBlockingLockExclusive).unwrap();
    let (_, notes) = prompt.run("info");
    assert!(notes.contains(&format!(".lock has changed {NOTICE}")), "{notes}");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn with_too_many_files_to_watch_a_kept_diagnosis_has_its_time() {
    let dir = tempfile::tempdir().unwrap();
    let partition = copy_of_broker(dir.path()).join("refunds-0");
    for number in 0..3_000 {
        fs::write(partition.join(format!("other-{number}")), "").unwrap();
    }

    for first in DIAGNOSING_LINES {
        let mut prompt = Prompt::open(dir.path());
        let (_, notes) = prompt.run(first);
        assert!(!notes.contains(UNWATCHED), "{first}: {notes}");
        let (_, notes) = prompt.run(first);
        assert!(notes.contains(UNWATCHED), "{first}: {notes}");

        // These do not rest on an earlier look at the partitions.
        for line in ["list topics", "cat /image/provenance", "audit"] {
            let (_, notes) = prompt.run(line);
            assert!(!notes.contains("changed"), "{line}: {notes}");
        }
    }
}

#[test]
fn a_remark_on_the_options_of_one_line_is_on_no_later_page() {
    let configs = tempfile::tempdir().unwrap();
    let broker = samples().join("server-properties/broker-1.properties");
    fs::copy(broker, configs.path().join("1.properties")).unwrap();
    fs::write(configs.path().join("common.properties"), "num.io.threads=4\n").unwrap();
    let with_configs = format!("history --from 234 --server-properties {}", arg(configs.path()));

    let mut prompt = Prompt::open(&samples().join(NODE));
    assert!(prompt.run(&with_configs).0.contains("common.properties"));
    for line in ["history --from 234", "diff --from 230", "audit", "history -o json"] {
        let (out, notes) = prompt.run(line);
        assert!(!(out + &notes).contains("common.properties"), "{line}");
    }
    assert!(prompt.run(&with_configs).0.contains("common.properties"));
}

#[test]
fn a_kept_diagnosis_keeps_its_remarks_and_a_fresh_one_has_its_own() {
    let dir = tempfile::tempdir().unwrap();
    copy_dir(&samples().join(NODE), &dir.path().join("node"));
    let example = dir.path().join("config/example.properties");
    fs::create_dir(example.parent().unwrap()).unwrap();
    let lines = "node.id=1\nprocess.roles=broker\nlog.dirs=/tmp/kraft-broker-logs\n";
    fs::write(&example, lines).unwrap();

    let mut prompt = Prompt::open(dir.path());
    for line in ["info -o json", "info -o json", "audit"] {
        assert!(prompt.run(line).0.contains("example.properties"), "{line}");
    }
    fs::remove_file(example).unwrap();
    assert!(!prompt.run("verify").0.contains("example.properties"));
}

#[test]
fn each_line_names_only_the_assumptions_that_it_needs() {
    let path = samples().join(NODE);
    let mut prompt = Prompt::with_args(&[arg(&path), "--assume=defaults"]);
    for line in ["access", "diff --from 230 --fail-on high", "history --from 230", "info", "info"] {
        let mut args = Vec::from_iter(line.split(' '));
        args.extend([arg(&path), "--assume=defaults", "-ojson"]);
        let assumed = |json: &str| {
            serde_json::from_str::<serde_json::Value>(json).unwrap()["assumedConfigs"].clone()
        };

        let alone = assumed(&kraftlens(args).out);
        assert_eq!(assumed(&prompt.run(&format!("{line} -ojson")).0), alone, "{line}");
        assert!(line != "access" || alone.to_string().contains("super.users"), "{alone}");
    }
}
