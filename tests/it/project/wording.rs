//! Every sentence of the program is in `tests/words.txt`, which this writes: a change of words is read there as prose.

use crate::support::project;
use regex::{Regex, RegexSet};
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

/// Words to avoid, and what to write instead.
const BANNED: &[(&str, &str)] = &[
    (r"findings?", "problem"),
    (r"folders?", "directory"),
    (r"log dirs?", "log directory"),
    (r"checkpoints?", "snapshot"),
    (r"tells?|told", "show, say, report"),
    (r"anew", "again"),
    (r"for good", "permanently"),
    (r"without a word", "silently"),
    (r"pass(es|ed) over", "ignored"),
    (r"vouch(es)?", "prove"),
    (r"go(es)? by", "use"),
    (r"taken for", "treated as"),
    (r"stands?", "mean, be"),
    (r"h(olds?|eld) against", "compare with"),
    (r"(goes|went) on", "continues"),
    (r"leaderless", "offline"),
    (r"lies", "is"),
    (r"in reach", "available"),
    (r"finalised", "finalized"),
    (r"mark rule", "patched Kafka"),
];

/// The text literals of a source file, up to its tests.
fn literals(source: &str) -> Vec<String> {
    let source = source.split("#[cfg(test)]\nmod tests {").next().unwrap();
    static TOKEN: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r##"(?s)//[^\n]*|'(?:\\.[^']*|[^\\'])'|r#"(.*?)"#|\br"([^"]*)"|"((?:[^"\\]|\\.)*)""##).unwrap()
    });
    static BROKEN: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"\\\n\s*").unwrap());
    let tokens = TOKEN.find_iter(source).map(|token| token.as_str()).filter(|token| token.starts_with(['r', '"']));
    let found = tokens.map(|token| &token[token.find('"').unwrap() + 1..token.rfind('"').unwrap()]);
    let text = |literal| BROKEN.replace_all(literal, "").replace("\\\"", "\"");
    found.map(text).collect()
}

/// Whether people read a literal as words: three of them at least.
fn is_sentence(literal: &str) -> bool {
    let is_word = |word: &&str| word.chars().filter(|c| c.is_ascii_alphabetic()).count() > 1;
    literal.trim().contains(' ') && literal.split(|c: char| !c.is_alphanumeric()).filter(is_word).count() > 2
}

fn sources(dir: &Path, all: &mut Vec<PathBuf>) {
    for entry in std::fs::read_dir(dir).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_name().unwrap().to_str().unwrap();
        if path.is_dir() && !["tests", "generated"].contains(&name) {
            sources(&path, all);
        } else if name.ends_with(".rs") && name != "tests.rs" {
            all.push(path);
        }
    }
}

#[test]
fn messages_use_plain_terms() {
    // What is in braces is a name of the code.
    let names = Regex::new(r"\{[^{}]*\}").unwrap();
    let rule = |(prose, _): &(&str, &str)| format!(r"(?i)(^|[\s(])({prose})($|[\s,.;:)])");
    let rules = RegexSet::new(BANNED.iter().map(rule)).unwrap();
    let better = |text: &str| rules.matches(text).into_iter().map(|rule| BANNED[rule].1);
    let is_kafka_message =
        |text: &str| kraftlens::internal::base::problem::Code::ALL.iter().any(|code| code.messages().contains(&text));
    let mut files = Vec::new();
    sources(&project().join("src"), &mut files);
    files.sort();
    let (mut page, mut wrong) = (String::new(), Vec::new());
    for file in files {
        let name = file.strip_prefix(project()).unwrap().to_str().unwrap().to_owned();
        let literals = literals(&std::fs::read_to_string(&file).unwrap());
        let sentences: Vec<&String> = literals.iter().filter(|literal| is_sentence(literal)).collect();
        if sentences.is_empty() {
            continue;
        }
        page.push_str(&format!("\n# {name}\n"));
        for sentence in sentences {
            page.push_str(&format!("{sentence}\n"));
            let prose = names.replace_all(sentence, "");
            for ours in better(&prose).filter(|_| !is_kafka_message(sentence)) {
                wrong.push(format!("{name}: {sentence}\n  better: {ours}"));
            }
        }
    }
    // Help texts and the descriptions of problem codes come from doc comments.
    let help = kraftlens::internal::cli::help_pages().into_iter().map(|(_, page)| page);
    let codes = kraftlens::internal::base::problem::Code::ALL.iter().map(|code| code.meaning().to_string());
    let mut seen = std::collections::BTreeSet::new();
    page.push_str("\n# help and problem codes\n");
    for text in help.chain(codes) {
        for line in text.lines().map(str::trim).filter(|line| is_sentence(line) && seen.insert((*line).to_owned())) {
            page.push_str(&format!("{line}\n"));
            wrong.extend(better(line).map(|ours| format!("help: {line}\n  better: {ours}")));
        }
    }
    std::fs::write(project().join("tests/words.txt"), &page).unwrap();
    assert!(wrong.is_empty(), "say it in other words:\n{}", wrong.join("\n"));
}
