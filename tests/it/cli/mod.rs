//! Runs the commands and checks their stdout, stderr and exit status.

mod answers;
mod arguments;
mod assumptions;
pub(crate) mod commands;
mod disasters;
mod doubts;
mod everyday_questions;
mod everyday_use;
mod exit_status;
mod follow;
pub(crate) mod generated_docs;
mod guesses;
pub(crate) mod inputs;
mod json_schemas;
mod layout;
mod limits;
mod missing_evidence;
mod page_doubts;
mod sample_directories;
mod samples;
pub(crate) mod secrets;
mod unseen_configs;
mod unseen_values;

use crate::support::project;
use kraftlens::internal::base::ids::{Epoch, Offset, Timestamp};
use kraftlens::internal::cli::run_in_process;
use kraftlens::internal::log::writer::{BatchWriter, segment_name};
use serde_json::Value;
use std::ffi::{OsStr, OsString};
use std::path::Path;
use std::process::{Command, Output};

/// Settles the authorizer's settings on every node, without which `access` denies nothing.
pub(super) const AUTHORIZER: &str = "--server-properties=tests/data/answers/authorizer.properties";

/// The exit status and output of a command.
pub(super) struct RunOutput {
    pub(super) status: i32,
    pub(super) out: String,
    pub(super) err: String,
}

/// The program, with an empty environment.
pub(super) fn command() -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_kraftlens"));
    command.env_clear().current_dir(project());
    command
}

/// Runs a command. Starting the binary takes longer than most commands, so read-only commands run
/// in this process.
pub(super) fn kraftlens(args: impl IntoIterator<Item = impl AsRef<OsStr>>) -> RunOutput {
    const IN_PROCESS: &str = "\
        info audit verify list diff history ls cat tree find preflight explain records \
        whatif growth recover report export access";
    let args: Vec<OsString> = args.into_iter().map(|arg| arg.as_ref().into()).collect();
    let is_pipe = |arg: &OsString| {
        arg == "-" || Path::new(arg).metadata().is_ok_and(|it| !it.is_file() && !it.is_dir())
    };
    let (status, out, err) =
        if IN_PROCESS.split(' ').any(|name| args.first().is_some_and(|first| first == name))
            && !args.iter().any(is_pipe)
        {
            let (status, out, err) = run_in_process(args, false);
            (status.into(), out, err)
        } else {
            let Output { status, stdout, stderr } = command().args(args).output().unwrap();
            (status.code().expect("the process was killed by a signal"), stdout, stderr)
        };
    RunOutput { status, out: String::from_utf8(out).unwrap(), err: String::from_utf8(err).unwrap() }
}

/// The JSON answer of a command.
pub(super) fn run_json(args: &[&str]) -> Value {
    let output = kraftlens([args, &["--format", "json"]].concat());
    serde_json::from_str(&output.out)
        .unwrap_or_else(|error| panic!("{args:?}: {error}: {}", output.err))
}

/// The only cluster in the JSON answer of `info`, `audit` or `verify`.
#[track_caller]
pub(super) fn only_cluster(args: &[&str]) -> Value {
    let answer = run_json(args);
    let [cluster] = items(&answer["clusters"]) else {
        panic!("{args:?}: not one cluster: {answer}")
    };
    cluster.clone()
}

#[track_caller]
pub(super) fn items(array: &Value) -> &[Value] {
    array.as_array().unwrap_or_else(|| panic!("not an array: {array}"))
}

/// The warnings and errors of a cluster, without their symptoms.
pub(super) fn problems(cluster: &Value) -> Vec<&Value> {
    let all = items(&cluster["problems"]).iter();
    all.filter(|problem| problem["severity"] != "info").collect()
}

/// The codes of [`problems`].
pub(super) fn codes(cluster: &Value) -> Vec<&str> {
    problems(cluster).into_iter().map(|problem| problem["code"].as_str().unwrap()).collect()
}

/// `plan.safety`, as it would be if the nodes that were passed were the whole cluster.
pub(super) fn safety_of_given_nodes(cluster: &Value) -> &str {
    let plan = &cluster["plan"];
    if plan["missingInput"].is_null() { plan["safety"].as_str().unwrap() } else { "safe" }
}

/// The steps of a cluster's plan whose action is of this kind.
pub(super) fn steps<'a>(cluster: &'a Value, kind: &str) -> Vec<&'a Value> {
    items(&cluster["plan"]["steps"]).iter().filter(|step| step["action"]["kind"] == kind).collect()
}

/// The IDs of the nodes that each start step of a plan names.
pub(super) fn start_order(cluster: &Value) -> Vec<Vec<i64>> {
    let ids = |step: &Value| serde_json::from_value(step["action"]["nodes"].clone()).unwrap();
    steps(cluster, "start").into_iter().map(ids).collect()
}

/// Whether a text shows a string of a JSON answer, however it is wrapped or capitalized.
pub(super) fn shows(text: &str, field: &Value) -> bool {
    let plain = |text: &str| text.split_whitespace().collect::<Vec<_>>().join(" ").to_lowercase();
    let field = plain(field.as_str().unwrap());
    !field.is_empty() && plain(text).contains(&field)
}

/// A path as an argument.
pub(super) fn arg(path: &Path) -> &str {
    path.to_str().unwrap()
}

pub(super) fn write_raw_segment(dir: &Path, values: &[Vec<u8>]) {
    let mut bytes = Vec::new();
    for (offset, value) in (0..).zip(values) {
        BatchWriter::new(Offset(offset), Epoch(1), Timestamp(1_700_000_000_000))
            .record(None, Some(value))
            .write(&mut bytes);
    }
    std::fs::create_dir_all(dir).unwrap();
    std::fs::write(dir.join(segment_name(Offset(0))), bytes).unwrap();
}
