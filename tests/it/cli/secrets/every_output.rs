//! Runs every command in every format, alone and with each of its switches, and searches what it
//! prints and writes. The command lines come from clap's definitions.

use super::{SHOWN_WHEN_REVEALED, canaries, canary, encodings, write_secrets};
use crate::cli::{arg, kraftlens};
use crate::recover::Drill;
use crate::support::{builder, sweep, walk};
use clap::{Arg, ArgAction, Command};
use itertools::Itertools as _;
use kraftlens::internal::cli;
use parquet::file::reader::SerializedFileReader;
use regex::Regex;
use std::collections::BTreeSet;
use std::fs;
use std::io::Read as _;
use std::path::{Path, PathBuf};
use tempfile::tempdir;

/// Values in a `server.properties`: of a plugin, with a remark, and with the next line joined.
const FILE_VALUES: [&str; 4] = [
    "gcs.sk=canary-file-40",
    "ssl.truststore.password=canary-file-41",
    "ssl.keystore.location=/k.jks # opens with canary-file-42",
    "ssl.keystore.type=JKS\\\ncanary-file-43",
];

/// Values that Kafka refuses. `recover` makes no plan with them.
const INVALID_FILE_VALUES: [&str; 3] = [
    "num.io.threads=8 canary-file-44",
    "log.cleanup.policy=delete,canary-file-45",
    "min.insync.replicas=2 canary-file-46",
];

/// Parts of secrets that Java reads as lines of their own. Only an exact bundle has them.
const FILE_FRAGMENTS: [&str; 3] = [
    "sasl.jaas.config=Module required \\ \n  user_admin=\"canary-file-50\";",
    "ssl.keystore.key=-----BEGIN PRIVATE KEY-----\nMIIE+canary-file-51/AQ==\n-----END",
    "# The old one was canary-file-52.",
];

fn file_lines() -> Vec<&'static str> {
    [&FILE_VALUES[..], &INVALID_FILE_VALUES, &FILE_FRAGMENTS].concat()
}

fn file_canaries() -> Vec<&'static str> {
    file_lines().into_iter().map(canary).collect()
}

/// Writes a file of node 1 that has all of these.
pub(super) fn write_server_properties(path: &Path) {
    let text = format!("node.id=1\nprocess.roles=broker\n{}\n", file_lines().join("\n"));
    fs::write(path, text).unwrap();
}

/// These never end, or change the input.
const SKIPPED_SWITCHES: [&str; 2] = ["follow", "yes"];

/// What the arguments of a command are filled in with.
pub(super) struct Inputs {
    pub node: PathBuf,
    /// For commands that take several paths.
    pub cluster: PathBuf,
    /// The other side of a comparison.
    pub without_secrets: PathBuf,
    pub server_properties: PathBuf,
    pub plan: PathBuf,
    pub out: PathBuf,
}

/// Each way to give an argument, as the words to add.
type Choices = Vec<Vec<String>>;

pub(super) fn choices(all: &[&[&str]]) -> Choices {
    all.iter().map(|args| args.iter().map(ToString::to_string).collect()).collect()
}

impl Inputs {
    fn choices_for(&self, command: &Command, argument: &Arg) -> Choices {
        let mut values = Vec::new();
        for value in argument.get_possible_values() {
            values.push(value.get_name().to_owned());
        }
        let Some(long) = argument.get_long() else {
            if values.is_empty() {
                return self.positional_choices(command, argument);
            }
            return values.into_iter().map(|value| vec![value]).collect();
        };

        match long {
            "format" => values.iter().map(|value| vec![format!("--format={value}")]).collect(),
            "out" => choices(&[&["--out", arg(&self.out.join("out"))]]),
            "node" if argument.is_required_set() => choices(&[&["--node=4"]]),
            _ => choices(&[&[]]),
        }
    }

    fn positional_choices(&self, command: &Command, argument: &Arg) -> Choices {
        let node = arg(&self.node);
        let other = arg(&self.without_secrets);
        let takes_several = matches!(argument.get_action(), ArgAction::Append);
        match argument.get_value_names().unwrap()[0].as_str() {
            "PATH" if command.get_name() == "diff" => choices(&[&[node, other], &[other, node]]),
            "PATH" if takes_several => choices(&[&[arg(&self.cluster)]]),
            "PATH" => choices(&[&[node]]),
            "PLAN" => choices(&[&[arg(&self.plan)]]),
            "DIR" => choices(&[&[arg(&self.out)]]),
            "ENTRY" => choices(&[
                &[],
                &["/", "/*/*", "/*/*/*"],
                &["/image/configs/*/*"],
                &["broker:4", "topic:orders"],
                &["broker:1"],
            ]),
            "OBJECT" => choices(&[&[], &["config:BROKER:"], &["broker:1"]]),
            "COMMAND" => choices(&[&["tree", "/"]]),
            "RELEASE|FEATURE=LEVEL" => choices(&[&["4.5"]]),
            _ if argument.is_required_set() => choices(&[&[node]]),
            _ => choices(&[&[]]),
        }
    }

    pub(super) fn command_lines(&self, command: &Command) -> Vec<Vec<String>> {
        let mut switches = choices(&[&[]]);
        let mut options = Vec::new();
        let mut positionals = Vec::new();
        for argument in command.get_arguments() {
            if argument.is_positional() {
                positionals.push(self.choices_for(command, argument));
            } else if argument.get_action().takes_values() {
                options.push(self.choices_for(command, argument));
            } else if let Some(long) = argument.get_long()
                && !SKIPPED_SWITCHES.contains(&long)
            {
                switches.push(vec![format!("--{long}")]);
            }
        }

        options.push(choices(&[&["--server-properties", arg(&self.server_properties)]]));

        let name = choices(&[&[command.get_name()]]);
        let parts = [name, switches].into_iter().chain(options).chain(positionals);
        parts.multi_cartesian_product().map(|parts| parts.concat()).collect()
    }

    /// Returns what a command prints and writes, and apart from that its stderr.
    pub(super) fn run(&self, line: &[String]) -> (String, String) {
        fs::create_dir(&self.out).unwrap();
        let ran = kraftlens(line);

        let mut output = ran.out;
        // A plan is the new metadata itself, with its secrets.
        if line[0] != "recover" {
            for file in walk(&self.out) {
                output += &decoded(&file);
            }
        }
        fs::remove_dir_all(&self.out).unwrap();
        (output, ran.err)
    }

    /// Fails if a canary shows without `--reveal`, or never shows with it. Returns the commands
    /// and formats that gave no answer, and so prove nothing.
    fn search(&self, canaries: &[&str], extra_lines: Choices) -> Vec<String> {
        let any_canary = pattern(&[canaries, &file_canaries()].concat());
        let mut unseen: Vec<_> = canaries.iter().map(|word| (word, pattern(&[word]))).collect();
        // A sample of the command lines need not show every canary.
        if !sweep::is_full() {
            unseen.clear();
        }

        let mut lines = extra_lines;
        for command in cli::command().get_subcommands() {
            lines.extend(sweep::one_in(15, self.command_lines(command)));
        }

        let mut leaks = Vec::new();
        let mut tried = BTreeSet::new();
        let mut answered = BTreeSet::new();
        for mut line in lines {
            let (output, errors) = self.run(&line);
            for text in [&output, &errors] {
                if let Some(found) = any_canary.find(text) {
                    leaks.push(format!("{}: {}", line.join(" "), found.as_str()));
                }
            }

            let format = line.iter().filter(|word| word.starts_with("--format")).join("");
            let name = format!("{} {format}", line[0]);
            if !output.is_empty() {
                answered.insert(name.clone());
            }
            tried.insert(name);

            if !unseen.is_empty() && output.contains("[redacted]") {
                line.insert(1, "--reveal".to_owned());
                let (revealed, _) = self.run(&line);
                unseen.retain(|(_, pattern)| !pattern.is_match(&revealed));
            }
        }

        assert!(leaks.is_empty(), "{}", leaks.join("\n"));
        assert!(unseen.is_empty(), "never planted: {}", unseen.iter().map(|it| it.0).join(" "));
        tried.difference(&answered).cloned().collect()
    }
}

fn pattern(canaries: &[&str]) -> Regex {
    let all = canaries.iter().flat_map(|word| encodings(word)).unique();
    Regex::new(&all.map(|text| regex::escape(&text)).join("|")).unwrap()
}

/// The content of a file. A new binary format fails here, since it could hide a canary.
fn decoded(path: &Path) -> String {
    let bytes = fs::read(path).unwrap();
    if bytes.starts_with(b"PAR1") {
        let rows = SerializedFileReader::new(fs::File::open(path).unwrap()).unwrap();
        return rows.into_iter().map(Result::unwrap).join("\n");
    }
    if bytes.starts_with(b"\x1f\x8b") {
        let mut text = String::new();
        let mut tar = tar::Archive::new(flate2::read::MultiGzDecoder::new(&*bytes));
        for mut member in tar.entries().unwrap().map(Result::unwrap) {
            let mut header = member.header().clone();
            header.set_mtime(0);
            header.set_cksum();
            let mut content = [header.as_bytes(), &*member.path_bytes()].concat();
            member.read_to_end(&mut content).unwrap();
            text.extend(content.into_iter().map(char::from));
        }
        return text;
    }
    String::from_utf8(bytes).unwrap()
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn no_output_has_the_secrets_of_a_cluster() {
    let drill = Drill::healthy();
    let untouched = Drill::healthy();
    let temp = tempdir().unwrap();
    drill.append(
        "",
        &SHOWN_WHEN_REVEALED.map(|(key, value)| builder::config(4, "", key, Some(value))),
    );
    let add_lines = |lines: &[&str]| {
        drill.edit("broker-4/server.properties", |text| format!("{text}\n{}\n", lines.join("\n")));
    };
    let file_lines = [&FILE_VALUES[..], &FILE_FRAGMENTS].concat();
    add_lines(&file_lines);
    let inputs = Inputs {
        node: drill.path("broker-4/data"),
        cluster: drill.root().to_owned(),
        without_secrets: untouched.path("broker-4/data"),
        server_properties: drill.path("broker-4/server.properties"),
        plan: temp.path().join("plan"),
        out: temp.path().join("out"),
    };
    let planned = kraftlens(["recover", arg(drill.root()), "--out", arg(&inputs.plan)]);
    assert!(inputs.plan.exists(), "{}", planned.err);

    let values = SHOWN_WHEN_REVEALED.iter().map(|(_, value)| *value).chain(file_lines);
    let canaries = values.chain(INVALID_FILE_VALUES).map(canary).collect_vec();
    let any_canary = pattern(&canaries);
    for format in ["--format=text", "--format=json"] {
        let ran = kraftlens(["recover", "-v", format, arg(drill.root())]);
        assert!(ran.status < 2, "{}", ran.err);
        assert!(!any_canary.is_match(&(ran.out + &ran.err)), "{format}");
    }

    add_lines(&INVALID_FILE_VALUES);
    let mut unanswered = inputs.search(&canaries, Vec::new());
    unanswered.retain(|line| !line.starts_with("recover "));
    if sweep::is_full() {
        assert!(unanswered.is_empty(), "`Inputs` has no valid arguments for {unanswered:?}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn no_output_has_the_secrets_of_a_damaged_log() {
    let temp = tempdir().unwrap();
    let log = tempdir().unwrap();
    let other = tempdir().unwrap();
    write_secrets(log.path());
    builder::write(other.path(), &[builder::topic("t", builder::T)]);
    let server_properties = temp.path().join("broker.conf");
    write_server_properties(&server_properties);
    let inputs = Inputs {
        node: log.path().to_owned(),
        cluster: log.path().to_owned(),
        without_secrets: other.path().to_owned(),
        server_properties,
        plan: temp.path().join("plan"),
        out: temp.path().join("out"),
    };

    let path = arg(log.path());
    let extra_lines = choices(&[
        &[path],
        &["export", path, "--cluster-name=a", "--out", arg(&inputs.out)],
        &["list", "configs", path, "--count-by=value"],
        &["list", "scram", path, "--count-by=salt"],
        &["list", "scram", path, "--count-by=storedKey"],
        &["cat", path, "/*/*/*/*", "/*/*/*/*/*"],
        &["tree", path, "--include-damaged", "-o", "lines"],
        &["diff", path, arg(other.path()), "--include-damaged", "-v"],
        &["diff", arg(other.path()), path, "--include-damaged", "-v"],
    ]);
    inputs.search(&canaries(), extra_lines);
}

#[test]
fn no_error_quotes_a_server_properties_that_is_passed_as_another_file() {
    let temp = tempdir().unwrap();
    let log = temp.path().join("log");
    builder::write(&log, &[builder::topic("t", builder::T)]);
    let path = temp.path().join("mistaken");
    // A parser tends to quote the first thing that it does not understand.
    let content = format!("{}\n", file_lines().join("\n"));
    fs::write(&path, content).unwrap();

    let [log, file] = [&log, &path].map(|path| arg(path));
    for line in [
        &["audit", file][..],
        &["records", file, "--raw"],
        &["explain", file],
        &["audit", log, "--baseline", file],
        &["audit", log, "--server-log", file],
        &["audit", log, "--schema", file],
        &["diff", log, log, "--expect", file],
        &["recover", log, "--backup", file],
        &["apply", file, "--node=1", log],
    ] {
        let ran = kraftlens(line);
        let output = ran.out + &ran.err;
        assert!(!output.is_empty() && !output.contains("canary"), "{line:?}: {output}");
    }
}
