//! The examples in the README and in `docs/scripts.md` show real output.

use crate::cli::kraftlens;
use crate::support::project;

/// Splits a command line like a shell: on spaces, respecting single and double quotes.
fn split_command_line(line: &str) -> Vec<String> {
    let mut args = Vec::new();
    let mut word: Option<String> = None;
    let mut quote = None;
    for c in line.chars() {
        match (c, quote) {
            (c, Some(open)) if c == open => quote = None,
            (c, Some(_)) => word.get_or_insert_default().push(c),
            ('\'' | '"', None) => {
                quote = Some(c);
                word.get_or_insert_default();
            }
            (' ', None) => args.extend(word.take()),
            (c, None) => word.get_or_insert_default().push(c),
        }
    }
    assert_eq!(quote, None, "{line}");
    args.extend(word);
    args
}

#[test]
fn readme_shows_real_output() {
    check("README.md", ("sample-snapshots/", "sample-snapshots/"), 2);
}

#[test]
fn script_examples_show_real_output() {
    check("docs/scripts.md", ("samples/", "sample-snapshots/"), 19);
}

#[test]
fn history_example_shows_real_output() {
    check("docs/history.md", ("demo/", "sample-snapshots/demo/"), 1);
}

/// Runs every example of a page, which abbreviates the path `full` as `short`. KRAFTLENS_REWRITE=1
/// updates the output.
fn check(name: &str, (short, full): (&str, &str), min_examples: usize) {
    let path = project().join(name);
    let page = std::fs::read_to_string(&path).unwrap();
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
        let args =
            split_command_line(&command.strip_prefix("$ kraftlens ").unwrap().replace(short, full));
        let ran = kraftlens(&args);
        assert!(!ran.out.is_empty(), "{command} finds nothing");
        // Notes on stderr come first on a terminal too.
        let out = (ran.err + &ran.out).replace(full, short);
        rendered.push_str(&format!("{command}\n{out}"));
        // A non-zero exit status is part of the result, so the page shows it.
        if ran.status != 0 {
            rendered.push_str(&format!("$ echo $?\n{}\n", ran.status));
        }
        examples += 1;
        let _ = lines.by_ref().find(|line| *line == "```").unwrap();
        rendered.push_str("```\n");
    }
    assert!(examples >= min_examples, "{examples} examples");
    if std::env::var_os("KRAFTLENS_REWRITE").is_some() {
        std::fs::write(&path, &rendered).unwrap();
        return;
    }
    assert!(rendered == page, "{name} is stale: KRAFTLENS_REWRITE=1 regenerates it\n{rendered}");
}
