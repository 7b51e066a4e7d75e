//! Every command on the samples that a page shows works when it is pasted into a shell.
//!
//! This covers the help too, because `docs/cli.md` is generated from it.

use crate::support::{copy_dir, project, samples, walk};
use regex::Regex;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::sync::LazyLock;

/// Status 1 is an answer. Anything higher is a failure, also in a pipe or a condition, where
/// `set -e` would not notice it.
const SHELL_PRELUDE: &str = r#"
set -e
kraftlens() { "$BINARY" "$@" || [ $? = 1 ] || kill $$; }
cargo() { if [ "$1 $2" = "run --" ]; then kraftlens "${@:3}"; fi; }
"#;

fn pages() -> Vec<PathBuf> {
    let mut files = vec![project().join("README.md"), project().join("CONTRIBUTING.md")];
    files.extend(walk(&project().join("docs")));
    files.extend(walk(&samples()));
    files.retain(|file| file.extension().is_some_and(|extension| extension == "md"));
    files
}

/// The scripts of a page that run kraftlens on a sample: whole `sh` blocks, the commands in other
/// blocks, and code in the text.
fn scripts_on_samples(page: &str) -> Vec<&str> {
    static COMMAND: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"(^|[\s(])(kraftlens|cargo run) ").unwrap());
    // Abbreviated paths match too, so that they fail.
    static SAMPLE: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"[ =](sample-snapshots|samples/|demo\b)").unwrap());

    let mut scripts = Vec::new();
    for (index, part) in page.split("```").enumerate() {
        let is_text = index % 2 == 0;
        if is_text {
            scripts.extend(part.split('`').skip(1).step_by(2));
        } else if let Some(script) = part.strip_prefix("sh\n") {
            scripts.push(script);
        } else if part.starts_with("console\n") && part.ends_with("$ echo $?\n2\n") {
            // This example is meant to give status 2, which `doc_examples` checks.
        } else {
            let lines = part.lines().map(|line| line.trim_start_matches([' ', '$']));
            let commands = lines.filter(|line| line.starts_with("kraftlens "));
            // jq may not be installed. `doc_examples` runs that part if it is.
            scripts.extend(commands.map(|line| line.split(" | jq ").next().unwrap()));
        }
    }

    scripts.retain(|script| COMMAND.is_match(script) && SAMPLE.is_match(script));
    scripts
}

/// A directory with a copy of the samples, like the root of a clone.
fn workspace() -> tempfile::TempDir {
    let dir = tempfile::tempdir().unwrap();
    copy_dir(&samples(), &dir.path().join("sample-snapshots"));
    dir
}

fn run_script(script: &str, dir: &Path) -> Output {
    Command::new("bash")
        .args(["-c", &format!("{SHELL_PRELUDE}{script}")])
        .env("BINARY", env!("CARGO_BIN_EXE_kraftlens"))
        .current_dir(dir)
        .output()
        .unwrap()
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn documented_commands_on_samples_work() {
    for path in pages() {
        let page = fs::read_to_string(&path).unwrap();
        let scripts = scripts_on_samples(&page);
        if scripts.is_empty() {
            assert_ne!(path, project().join("README.md"), "no command was found");
            continue;
        }

        let dir = workspace();
        for script in scripts {
            let output = run_script(script, dir.path());
            let errors = String::from_utf8_lossy(&output.stderr);
            assert!(output.status.success(), "{}:\n{script}\n{errors}", path.display());
        }
    }
}

#[test]
fn wrong_commands_are_found_in_every_form() {
    let page = "Run `kraftlens info sample-snapshots/demo --wrong`, or `kraftlens info PATH`.\n\
                ```sh\ncd sample-snapshots\nif kraftlens info absent | cat; then :; fi\n```\n\
                ```console\n$ kraftlens info samples/demo\n```\n\
                ```text\nExamples:\n  kraftlens info demo\n```\n";
    let scripts = scripts_on_samples(page);
    assert_eq!(scripts.len(), 4, "{scripts:?}");

    let dir = workspace();
    for script in scripts {
        assert!(!run_script(script, dir.path()).status.success(), "{script}");
    }
}
