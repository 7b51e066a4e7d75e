//! A typed line as words.

use clap::{Arg, Command};

/// A word, and where in the line it begins.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Word {
    /// The byte that it begins at.
    pub(super) at: usize,
    /// The word without its shell quotes.
    pub(super) text: String,
    /// Whether the line ends inside it, in open quotes or right after it.
    pub(super) open: bool,
}

/// The indexes of the positional arguments, and the flag that still awaits a value, if any.
pub(crate) fn operands<'c>(program: &'c Command, words: &[String]) -> (Vec<usize>, Option<&'c Arg>) {
    let command = words.first().and_then(|name| program.find_subcommand(name));
    let own = command.into_iter().flat_map(Command::get_arguments);
    let flags: Vec<&Arg> = program.get_arguments().chain(own).collect();
    let (mut operands, mut awaited) = (Vec::new(), None);
    for (at, word) in words.iter().enumerate().skip(1) {
        if awaited.take().is_some() {
            continue;
        }
        if word.starts_with('-') {
            awaited = flags.iter().find(|flag| is_awaited(flag, word)).copied();
        } else {
            operands.push(at);
        }
    }
    (operands, awaited)
}

/// Whether a word is this flag, and the next word its value.
pub(crate) fn is_awaited(flag: &Arg, word: &str) -> bool {
    let is_named = match word.strip_prefix("--") {
        Some(name) => flag.get_long() == Some(name),
        None => word.strip_prefix('-').is_some_and(|name| name.chars().eq(flag.get_short())),
    };
    is_named && flag.get_action().takes_values()
}

/// Where to insert the implicit PATH: after the command, after the KIND of `list`, or after the other path of `diff`.
pub(super) fn place_of_path(program: &Command, words: &[String]) -> Option<usize> {
    let name = words.first()?;
    let mut arguments = program.find_subcommand(name)?.get_arguments();
    arguments.find(|arg| ["path", "paths"].contains(&arg.get_id().as_str()))?;
    let other = operands(program, words).0.first().copied();
    Some(other.filter(|_| ["diff", "list"].contains(&name.as_str())).unwrap_or(0).saturating_add(1))
}

/// Splits at spaces. Double quotes group words and are kept, because they mark a literal path component. Single quotes
/// are removed, and so are double quotes around a whole absolute path.
pub(super) fn ours(line: &str) -> Vec<Word> {
    let mut words = Vec::new();
    let mut rest = line.char_indices().peekable();
    while let Some(&(at, first)) = rest.peek() {
        if first.is_whitespace() {
            rest.next();
            continue;
        }
        let mut text = String::new();
        let mut open = true;
        if first == '\'' {
            rest.next();
            for (_, c) in rest.by_ref() {
                if c == '\'' {
                    open = false;
                    break;
                }
                text.push(c);
            }
            words.push(Word { at, text, open });
            continue;
        }
        let mut quoted = false;
        while let Some((_, c)) = rest.next_if(|(_, c)| quoted || !c.is_whitespace()) {
            text.push(c);
            match c {
                '"' => quoted = !quoted,
                '\\' if quoted => text.extend(rest.next().map(|(_, c)| c)),
                _ => {}
            }
        }
        let whole = text
            .strip_prefix('"')
            .and_then(|text| text.strip_suffix('"'))
            .filter(|path| path.starts_with('/') && !path.contains('"'));
        if let Some(path) = whole {
            text = path.to_owned();
        }
        let open = rest.peek().is_none();
        words.push(Word { at, text, open });
    }
    words
}

/// Splits as the prompt of Kafka's shell does (`DefaultParser` of JLine): quotes of both kinds and
/// backslashes are taken away before a command sees the word.
pub(super) fn kafka(line: &str) -> Vec<Word> {
    let mut words = Vec::new();
    let mut rest = line.char_indices().peekable();
    while let Some(&(at, first)) = rest.peek() {
        if first.is_whitespace() {
            rest.next();
            continue;
        }
        let mut text = String::new();
        let mut quote = None;
        while let Some((_, c)) = rest.next_if(|(_, c)| quote.is_some() || !c.is_whitespace()) {
            match (c, quote) {
                ('\\', _) => text.extend(rest.next().map(|(_, c)| c)),
                (c, Some(open)) if c == open => quote = None,
                ('"' | '\'', None) => quote = Some(c),
                _ => text.push(c),
            }
        }
        let open = rest.peek().is_none();
        words.push(Word { at, text, open });
    }
    words
}

/// Commands whose words are nodes, of which double quotes may be a part.
pub(crate) const NODES: [&str; 5] = ["cat", "cd", "find", "ls", "tree"];

/// The words of a line at our prompt: those of commands that take nodes as [`ours`], of others as a shell
/// splits them. A quote that is never closed stays.
pub(super) fn of_line(line: &str) -> Vec<String> {
    let words = texts(ours(line));
    let nodes = words.first().is_none_or(|name| NODES.contains(&&**name));
    match shlex::split(line) {
        Some(split) if !nodes => split,
        _ => words,
    }
}

/// The words alone.
pub(super) fn texts(words: Vec<Word>) -> Vec<String> {
    words.into_iter().map(|word| word.text).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ours(line: &str) -> Vec<String> {
        texts(super::ours(line))
    }

    #[test]
    fn double_quotes_are_of_the_path() {
        assert_eq!(ours("  cat  a  b "), ["cat", "a", "b"]);
        assert_eq!(ours(r#"cat /image/"a b"/c "/image/x y" '"q'"#), ["cat", r#"/image/"a b"/c"#, "/image/x y", "\"q"]);
        assert_eq!(ours(r#"cat "a\" b" o'brien"#), ["cat", r#""a\" b""#, "o'brien"]);
        assert_eq!(ours(r"cat clientId(a\(b\)) ''"), ["cat", r"clientId(a\(b\))", ""]);
    }

    #[test]
    fn words_that_are_no_nodes_are_split_as_by_a_shell() {
        for (line, words) in [
            ("list partitions --where 'leader = 3'", ["list", "partitions", "--where", "leader = 3"].as_slice()),
            (r#"list topics --where "name = 'a b'" "#, &["list", "topics", "--where", "name = 'a b'"]),
            (r"list topics --where='name =~ \d\ '", &["list", "topics", r"--where=name =~ \d\ "]),
            (r#"cat /image/"a b""#, &["cat", r#"/image/"a b""#]),
            ("history o'brien", &["history", "o'brien"]),
            ("", &[]),
        ] {
            assert_eq!(of_line(line), words, "{line}");
        }
    }

    // Read from runs of the real prompt.
    #[test]
    fn kafkas_prompt_takes_quotes_and_backslashes_away() {
        assert_eq!(
            texts(kafka(r#"cat "/image/p" '/image/prov'enance prov\enance "#)),
            ["cat", "/image/p", "/image/provenance", "provenance"]
        );
        assert_eq!(texts(kafka("''")), [""]);
    }

    #[test]
    fn a_path_is_put_behind_the_command_or_the_other_path() {
        let program = crate::cli::prompt_command();
        for (line, place) in [
            ("info", 1),
            ("list topics --sort name", 2),
            ("list -o csv topics", 4),
            ("diff other --risk", 2),
            ("diff --limit 3 other", 4),
            ("diff --from 3 --to 9", 1),
            ("whatif 3", 1),
        ] {
            assert_eq!(place_of_path(&program, &of_line(line)), Some(place), "{line}");
        }
        assert_eq!(place_of_path(&program, &of_line("explain offline-partition")), None);
    }
}
