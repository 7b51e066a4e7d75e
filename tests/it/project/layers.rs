//! Enforces the module layering: data flows one way, and a module may use only the modules before
//! it.

use crate::support::{project, walk};
use std::path::{Component, Path};

/// The layers, in the order of the data flow. A module may use earlier rows, and modules to its
/// left in its own row.
const ROWS: &[&[&str]] = &[
    &["base", "source", "record", "log"],
    &["kafka", "image"],
    &["model", "query", "diff", "history"],
    &["evidence", "predict", "preview", "diagnosis", "server_log", "plan", "answers"],
    &["export", "recover", "render"],
    &["tui", "cli"],
];

/// The crate roots only declare modules and start the program, so they are not checked.
const ROOTS: &[&str] = &["lib.rs", "main.rs"];

#[test]
fn modules_import_only_from_rows_above_their_own() {
    let src = project().join("src");
    let mut broken = Vec::new();
    for path in walk(&src) {
        let relative = path.strip_prefix(&src).unwrap();
        if path.extension().is_none_or(|extension| extension != "rs")
            || ROOTS.iter().any(|root| Path::new(root) == relative)
        {
            continue;
        }
        let (module, depth) = module(relative);
        let Some(own) = rank(&module) else {
            broken.push(format!("src/{}: module `{module}` is in no row", relative.display()));
            continue;
        };
        let text = std::fs::read_to_string(&path).unwrap();
        for (line, used) in imports(&text, depth) {
            // An item of the crate root that is not a module, such as a macro, has no row.
            if used != module && rank(&used).is_some_and(|other| other > own) {
                broken.push(format!(
                    "src/{}:{line}: `{module}` uses `{used}`, which is later in ROWS",
                    relative.display()
                ));
            }
        }
    }
    assert!(broken.is_empty(), "{}", broken.join("\n"));
}

/// The parts of the browser below `app`. Each may use only those before it.
const TUI_LAYERS: &[&str] = &["keymap", "theme", "task", "widgets", "data", "views", "detail"];

#[test]
fn views_and_what_they_use_do_not_import_the_app() {
    let tui = project().join("src/tui");
    let mut broken = Vec::new();
    for path in walk(&tui) {
        let relative = path.strip_prefix(&tui).unwrap();
        let (part, depth) = module(relative);
        let Some(layer) = TUI_LAYERS.iter().position(|name| *name == part) else { continue };

        // Treat `tui` as the root, so that `imports` finds its parts and nothing else.
        let text = std::fs::read_to_string(&path).unwrap();
        let text = text.replace("crate::", "outside::").replace("outside::tui::", "crate::");
        for (line, used) in imports(&text, depth) {
            if !TUI_LAYERS[..=layer].contains(&used.as_str()) {
                broken.push(format!("src/tui/{}:{line} uses `{used}`", relative.display()));
            }
        }
    }
    assert!(broken.is_empty(), "{}", broken.join("\n"));
}

/// The parts of the command line below its commands. Each may use only its own row and the earlier
/// ones, and so neither the commands nor the root, which knows all commands.
const CLI_LAYERS: &[&[&str]] = &[
    &["exit_status", "flags", "output", "signal"],
    &["kept_answers"],
    &["context"],
    &["args", "dead_node", "follow", "usage_hints"],
];

#[test]
fn arguments_and_context_do_not_import_the_commands() {
    let cli = project().join("src/cli");
    let row_of = |part: &str| CLI_LAYERS.iter().position(|row| row.contains(&part));
    let mut broken = Vec::new();
    for part in CLI_LAYERS.concat() {
        let exists = cli.join(part).is_dir() || cli.join(format!("{part}.rs")).is_file();
        assert!(exists, "src/cli has no `{part}`, so whatever has replaced it is not checked");
    }
    for path in walk(&cli) {
        let relative = path.strip_prefix(&cli).unwrap();
        let (part, depth) = module(relative);
        let Some(row) = row_of(&part) else { continue };

        // Treat `cli` as the root, so that `imports` finds its parts and nothing else.
        let text = read_without_tests(&path);
        let text = text.replace("crate::", "outside::").replace("outside::cli::", "crate::");
        for (line, used) in imports(&text, depth) {
            if row_of(&used).is_none_or(|other| other > row) {
                broken.push(format!("src/cli/{}:{line} uses `{used}`", relative.display()));
            }
        }
    }
    assert!(broken.is_empty(), "{}", broken.join("\n"));
}

/// What builds or places a doubt, picks a headline or a step, or decides a conclusion. Passing one
/// on is fine.
const JUDGMENTS: [&str; 14] = [
    r"\b(Caveat|NotChecked)(::\w+| \{)",
    r"\bCaveatCode::\w+,",
    r"\.(add_doubt|with_doubts|with_headline)\(|\.add_caveat\([^&]",
    r"\bHeadline::|\bEmphasis::from\b|\.push(_all)?\(.*\bEmphasis::",
    r"\bAnswer::(new|of_check)\b|\bConclusion::(Passed|Failed)\)",
    r"\bfn \w*headline\w*\([^)]*\) -> \(?(String|&)",
    r"\bheadline_lines\(|\b(assessment|diagnosis)\.headline\(",
    r#""Not checked: |"(The cluster state is|This answer may be) incomplete"#,
    r"\b(describe_first_steps|describe_next_step|count_by_severity)\(",
    r"\b(UpgradeStep|VariantVerdict|RangeSource)\b",
    r"\bDoubts(::| \{)|\.status\(\) == AnswerStatus::",
    r"\bimpl (Assessment|Diagnosis|Plan|Cause)\b",
    r"\bSafety::|\bhas_majority\b|\.(loses_only_messages|lost_messages|describe_loss)\(",
    r#""(ignored|not read:|not shown:|not packed:|not compared:|The baseline accepts) "#,
];

#[test]
fn only_answers_add_doubts_and_pick_headlines() {
    let judges = regex::RegexSet::new(JUDGMENTS).unwrap();
    for line in [
        "others.push(Caveat::doubt(CaveatCode::NotRead, summary));",
        "self.queue_remark(CaveatCode::NotRead, summary);",
        "Some(NotChecked::new(Unchecked::ServerLogs, phrase))",
        "answer.add_doubt(Doubt::Undecided);",
        "let headline = Headline::new(text, Emphasis::Calm);",
        "Ok(Answer::of_check(has_failed))",
        "fn blocked_headline(&self) -> String {",
        "page.line(assessment.headline(), None);",
        "page.line(format!(\"Not checked: {list}.\"), Tone::Dim);",
        "let next_step = assessment.describe_first_steps();",
        "fn step_rows(steps: &[UpgradeStep]) -> Vec<Row> {",
        "if step.answer.status() == AnswerStatus::Clear {",
        "impl Assessment {",
        "if assessment.plan.safety == Safety::DoNotStart {",
        "console.note(&format!(\"ignored {error}\"))",
    ] {
        assert!(judges.is_match(line), "{line}");
    }
    assert!(!judges.is_match("page.add_headline(answer.headline());"));

    let mut broken = Vec::new();
    for module in ["cli", "render", "tui"] {
        for path in walk(&project().join("src").join(module)) {
            if path.extension().is_none_or(|extension| extension != "rs") {
                continue;
            }
            for (number, line) in (1..).zip(read_without_tests(&path).lines().map(str::trim)) {
                if judges.is_match(line) && !line.starts_with("//") {
                    broken.push(format!("{}:{number}: {line}", path.display()));
                }
            }
        }
    }
    assert!(broken.is_empty(), "move these into src/answers:\n{}", broken.join("\n"));
}

#[test]
fn only_answers_word_the_notes_that_a_command_queues() {
    let own_words = regex::Regex::new(
        r#"\b(queue_notes?|push_unique)\([^;]*?(format!|"[a-z]+ )|\blet (mut )?note =\s+(format!|")"#,
    )
    .unwrap();
    assert!(own_words.is_match("ctx.queue_note(format!(\n\"both states are of {}\""));
    assert!(own_words.is_match("let note = \"reading the current directory\";"));
    assert!(!own_words.is_match("ctx.queue_note(notes::no_match(\"changes\"));"));

    let mut files = walk(&project().join("src/cli"));
    files.retain(|path| {
        let text = read_without_tests(path);
        (text.contains("queue_note") || text.contains("push_unique")) && own_words.is_match(&text)
    });
    assert!(files.is_empty(), "move the wording into src/answers: {files:?}");
}

/// Unit tests stand at the end of their file.
fn read_without_tests(path: &Path) -> String {
    let text = std::fs::read_to_string(path).unwrap();
    let tests = regex::Regex::new(r"\n#\[cfg\(test\)\]\n(mod \w+ \{|#\[test\])").unwrap();
    tests.split(&text).next().unwrap().to_owned()
}

/// Prose may name a tool, but its subcommands and options come from `AdminCommand`.
#[test]
fn only_kafka_tools_builds_admin_command_lines() {
    let subcommands = "unregister|decommission|upgrade|downgrade|describe|format|\
     random-uuid|(add|remove)-controller";
    let command = regex::Regex::new(&format!(
        r#""kafka-[a-z-]+\.sh"|kafka-[a-z-]+\.sh[\s\\]+(--|\{{|({subcommands})\b)"#
    ))
    .unwrap();
    let src = project().join("src");
    let builds = |path: &std::path::PathBuf| {
        let text = std::fs::read_to_string(path).unwrap();
        let code: Vec<&str> =
            text.lines().filter(|line| !line.trim_start().starts_with("//")).collect();
        command.is_match(&code.join("\n"))
    };
    let files = walk(&src)
        .into_iter()
        .filter(|path| path.extension().is_some_and(|extension| extension == "rs"));
    assert_eq!(files.filter(builds).collect::<Vec<_>>(), [src.join("kafka/admin_commands.rs")]);
}

#[test]
fn only_plan_builds_steps_and_edits() {
    let src = project().join("src");
    let files = walk(&src)
        .into_iter()
        .filter(|path| path.extension().is_some_and(|extension| extension == "rs"));
    let builds_steps = |path: &std::path::PathBuf| {
        let text = std::fs::read_to_string(path).unwrap();
        text.contains("Step { action") || text.contains("FileEdit::")
    };
    let modules: Vec<String> =
        files.filter(builds_steps).map(|path| module(path.strip_prefix(&src).unwrap()).0).collect();
    assert!(!modules.is_empty() && modules.iter().all(|module| module == "plan"), "{modules:?}");
}

/// Readers record defects. Whatever is downstream of the diagnosis only reads its problems, but a
/// server log adds those that it takes the log to find.
#[test]
fn only_diagnosis_builds_or_changes_problems() {
    let writes = regex::Regex::new(concat!(
        r"\bProblems?::(new|from|default|without_advice)\b|[(=,\[] ?Problem \{|&mut (\[|",
        r"Vec<)?Problems?\b|\.problem\.\w+ = "
    ))
    .unwrap();
    assert!(
        writes.is_match("cause.problem.severity = worst")
            && !writes.is_match("cause.problem.code == code")
    );
    let src = project().join("src");
    let files = walk(&src)
        .into_iter()
        .filter(|path| path.extension().is_some_and(|extension| extension == "rs"));
    let mut writers: Vec<_> =
        files.filter(|path| writes.is_match(&std::fs::read_to_string(path).unwrap())).collect();
    assert!(writers.iter().any(|path| path.starts_with(src.join("diagnosis"))));
    let allowed = ["base/problem", "diagnosis", "server_log"];
    writers.retain(|path| !allowed.iter().any(|dir| path.starts_with(src.join(dir))));
    assert!(writers.is_empty(), "{writers:?}");
}

#[test]
fn module_directories_have_at_most_15_entries() {
    let src = project().join("src");
    let mut dirs: Vec<_> =
        walk(&src).iter().map(|file| file.parent().unwrap().to_owned()).collect();
    dirs.retain(|dir| *dir != src && dir.read_dir().unwrap().count() > 15);
    dirs.dedup();
    assert!(dirs.is_empty(), "group the files of {dirs:?} by subject");
}

fn rank(module: &str) -> Option<usize> {
    ROWS.iter().flat_map(|row| row.iter()).position(|name| *name == module)
}

/// The top-level module that a file belongs to, and the number of `super` segments from the file to
/// the crate root.
fn module(relative: &Path) -> (String, usize) {
    let parts: Vec<String> = relative
        .with_extension("")
        .components()
        .map(|part| match part {
            Component::Normal(name) => name.to_str().unwrap().to_owned(),
            other => panic!("{other:?} in a path below src"),
        })
        .collect();
    let depth = parts.len() - usize::from(parts.last().unwrap() == "mod");
    (parts.first().unwrap().clone(), depth)
}

/// The first segment and line number of each path that starts at the crate root, through `crate::`
/// or `super::`.
fn imports(text: &str, depth: usize) -> Vec<(usize, String)> {
    let tokens = tokens(text);
    let word = |index: usize| tokens.get(index).map(|(_, word)| word.as_str());
    let mut found = Vec::new();
    // The brace depth at which each open inline module began. Each of them adds one `super` to
    // reach the root.
    let mut braces = 0usize;
    let mut inline = Vec::new();
    let mut index = 0;
    while let Some(token) = word(index) {
        match token {
            "{" => {
                if index >= 2 && word(index - 2) == Some("mod") {
                    inline.push(braces);
                }
                braces += 1;
            }
            "}" => {
                braces -= 1;
                if inline.last() == Some(&braces) {
                    inline.pop();
                }
            }
            // `$crate` in a macro counts as a path. `pub(crate)` does not, because no `::` follows
            // it.
            "crate" | "super" => {
                let mut supers = usize::from(token == "super");
                while word(index + 1) == Some("::") && word(index + 2) == Some("super") {
                    supers += 1;
                    index += 2;
                }
                let root = token == "crate" || supers >= depth + inline.len();
                if root && word(index + 1) == Some("::") {
                    segments(&tokens, index + 2, &mut found);
                }
            }
            _ => {}
        }
        index += 1;
    }
    found
}

/// Collects the first name of a path, or of each branch of a braced list.
fn segments(tokens: &[(usize, String)], from: usize, found: &mut Vec<(usize, String)>) {
    let mut nesting = 0;
    let mut head = true;
    for (line, token) in tokens.iter().skip(from) {
        match token.as_str() {
            "{" => nesting += 1,
            "}" => nesting -= 1,
            "," => head = head || nesting == 1,
            name => {
                if head && name.starts_with(|c: char| c.is_alphabetic() || c == '_') {
                    found.push((*line, name.to_owned()));
                    head = false;
                }
            }
        }
        if nesting == 0 {
            return;
        }
    }
}

/// Splits Rust source into words, `::` and single punctuation characters, each with its line
/// number. Skips comments and string and character literals.
pub(super) fn tokens(text: &str) -> Vec<(usize, String)> {
    let chars: Vec<char> = text.chars().collect();
    let index = |i: usize| chars.get(i).copied().unwrap_or('\0');
    let mut out = Vec::new();
    let mut i = 0;
    let mut line = 1;
    // Returns the end of the string literal whose content starts at `i`, and adds its newlines to
    // `line`.
    let quoted = |mut i: usize, hashes: usize, raw: bool, line: &mut usize| {
        while i < chars.len() {
            match index(i) {
                '\\' if !raw => {
                    *line += usize::from(index(i + 1) == '\n');
                    i += 2;
                }
                '"' if (1..=hashes).all(|n| index(i + n) == '#') => return i + 1 + hashes,
                c => {
                    *line += usize::from(c == '\n');
                    i += 1;
                }
            }
        }
        i
    };
    while i < chars.len() {
        match index(i) {
            '\n' => {
                line += 1;
                i += 1;
            }
            '/' if index(i + 1) == '/' => {
                while i < chars.len() && index(i) != '\n' {
                    i += 1;
                }
            }
            '/' if index(i + 1) == '*' => {
                let mut open = 0;
                loop {
                    match (index(i), index(i + 1)) {
                        ('/', '*') => {
                            open += 1;
                            i += 2;
                        }
                        ('*', '/') => {
                            open -= 1;
                            i += 2;
                        }
                        (c, _) => {
                            line += usize::from(c == '\n');
                            i += 1;
                        }
                    }
                    if open == 0 || i >= chars.len() {
                        break;
                    }
                }
            }
            '"' => i = quoted(i + 1, 0, false, &mut line),
            // A character, unless it is a lifetime.
            '\'' if index(i + 1) == '\\' => {
                i += 3;
                while i < chars.len() && index(i) != '\'' {
                    i += 1;
                }
                i += 1;
            }
            '\'' if index(i + 2) == '\'' => i += 3,
            ':' if index(i + 1) == ':' => {
                out.push((line, "::".to_owned()));
                i += 2;
            }
            c if c.is_alphanumeric() || c == '_' => {
                let from = i;
                while index(i).is_alphanumeric() || index(i) == '_' {
                    i += 1;
                }
                let word: String = chars[from..i].iter().collect();
                let hashes = (0..).take_while(|n| index(i + n) == '#').count();
                if matches!(word.as_str(), "r" | "br" | "b" | "c" | "cr")
                    && index(i + hashes) == '"'
                    && (hashes == 0 || word.contains('r'))
                {
                    i = quoted(i + hashes + 1, hashes, word.contains('r'), &mut line);
                } else {
                    out.push((line, word));
                }
            }
            c => {
                if !c.is_whitespace() {
                    out.push((line, c.to_string()));
                }
                i += 1;
            }
        }
    }
    out
}

#[test]
fn imports_are_found_in_every_form() {
    let text = r##"
        // use crate::cli;
        use crate::{bytes::{Cursor, X}, ids::Offset, log};
        use super::source;
        const A: &str = "crate::tui"; const B: char = '"'; const C: &str = r#"crate::"tui"#;
        pub(crate) fn f<'a>(x: &'a super::text::T) -> crate::error::Result<()> {}
        mod tests { use super::*; use super::super::image; use crate::log; }
        use super::record::{Decode, Encode};
    "##;
    let found: Vec<(usize, String)> = imports(text, 1);
    let names: Vec<(usize, &str)> =
        found.iter().map(|(line, name)| (*line, name.as_str())).collect();
    assert_eq!(
        names,
        [
            (3, "bytes"),
            (3, "ids"),
            (3, "log"),
            (4, "source"),
            (6, "text"),
            (6, "error"),
            (7, "image"),
            (7, "log"),
            (8, "record"),
        ]
    );
    // One directory deeper, the first `super` is still inside the module.
    assert_eq!(imports("use super::batch; use super::super::bytes;", 2), [(1, "bytes".to_owned())]);
}
