//! The `console` blocks in the README and the docs show real output.

use crate::cli::kraftlens;
use crate::support::{project, walk};
use std::io::{ErrorKind, Seek, Write};
use std::path::Path;
use std::process::Command;

#[test]
fn readme_shows_real_output() {
    assert_eq!(check(&project().join("README.md")), 5);
}

#[test]
fn docs_show_real_output() {
    let mut examples = 0;
    for path in walk(&project().join("docs")) {
        if path.extension().is_some_and(|extension| extension == "md") {
            examples += check(&path);
        }
    }
    assert!(examples >= 19, "{examples} examples");
}

/// Runs every example of a page, and returns their number. KRAFTLENS_REWRITE=1 updates the output.
fn check(path: &Path) -> usize {
    let page = std::fs::read_to_string(path).unwrap();
    let mut rendered = String::new();
    let mut examples = 0;
    let mut lines = page.lines();
    while let Some(line) = lines.next() {
        rendered.push_str(line);
        rendered.push('\n');
        if line != "```console" {
            continue;
        }

        let command = lines.next().unwrap();
        let shown = lines.by_ref().take_while(|line| *line != "```");
        let shown: String = shown.flat_map(|line| [line, "\n"]).collect();
        let output = run_example(command).unwrap_or(shown);
        rendered.push_str(&format!("{command}\n{output}```\n"));
        examples += 1;
    }

    // Other tests write the generated pages, which have no examples.
    if examples == 0 || rendered == page {
        return examples;
    }
    assert!(
        std::env::var_os("KRAFTLENS_REWRITE").is_some(),
        "{} is stale: KRAFTLENS_REWRITE=1 regenerates it\n{rendered}",
        path.display()
    );
    std::fs::write(path, &rendered).unwrap();
    examples
}

/// What a terminal shows after `command`, or `None` if it needs jq and that is not installed.
fn run_example(command: &str) -> Option<String> {
    let line = command.strip_prefix("$ kraftlens ").unwrap();
    let (args, jq_args) = match line.split_once(" | jq ") {
        Some((args, jq_args)) => (args, Some(jq_args)),
        None => (line, None),
    };
    let ran = kraftlens(shlex::split(args).unwrap());
    assert!(!ran.out.is_empty(), "{command} prints nothing: {}", ran.err);

    // Notes on stderr follow the answer on a terminal too.
    if let Some(jq_args) = jq_args {
        return Some(run_jq(jq_args, &ran.out)? + &ran.err);
    }
    let mut output = ran.out + &ran.err;

    // A nonzero exit status is part of the result, so the page shows it.
    if ran.status != 0 {
        output.push_str(&format!("$ echo $?\n{}\n", ran.status));
    }
    Some(output)
}

/// The output of jq, or `None` if it is not installed.
fn run_jq(args: &str, input: &str) -> Option<String> {
    let mut stdin = tempfile::tempfile().unwrap();
    stdin.write_all(input.as_bytes()).unwrap();
    stdin.rewind().unwrap();

    let output = match Command::new("jq").args(shlex::split(args).unwrap()).stdin(stdin).output() {
        Err(error) if error.kind() == ErrorKind::NotFound => return None,
        result => result.unwrap(),
    };
    assert!(output.status.success(), "jq {args}: {}", String::from_utf8_lossy(&output.stderr));
    assert!(!output.stdout.is_empty(), "jq {args} selects nothing");
    Some(String::from_utf8(output.stdout).unwrap())
}
