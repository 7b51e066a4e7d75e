//! The commands of `docs/runbook.md` report the codes that it names, and `explain` knows the
//! messages that it quotes.

use crate::cli::kraftlens;
use crate::support::{project, sweep};

fn lines_after(prefix: &str) -> Vec<String> {
    let page = std::fs::read_to_string(project().join("docs/runbook.md")).unwrap();
    let lines: Vec<String> =
        page.lines().filter_map(|line| Some(line.strip_prefix(prefix)?.to_owned())).collect();
    assert!(lines.len() >= 10, "{lines:?}");
    lines
}

#[test]
fn commands_report_their_codes() {
    // Other lines that begin with the name are prose.
    let lines = lines_after("kraftlens ");
    let commands = lines.iter().filter(|line| line.contains("tests/data/cases/"));
    for line in sweep::one_in(3, commands) {
        let (command, codes) = line.split_once('#').unwrap_or((line, ""));
        let ran = kraftlens(command.split_whitespace());
        assert!(!ran.out.is_empty(), "{line}: {}", ran.err);
        for code in codes.split_whitespace() {
            assert!(ran.out.contains(&format!("[{code}]:")), "{line}\n{}", ran.out);
        }
    }
}

#[test]
fn quoted_messages_are_explained() {
    for message in lines_after("> ") {
        assert_eq!(kraftlens(["explain", &message]).status, 0, "{message}");
    }
}
