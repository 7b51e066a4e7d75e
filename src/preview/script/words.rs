//! Splits a script into commands, and refuses all syntax with which a shell would do more than run
//! one program with these words.

use crate::preview::PreviewError;

/// Stands before and after the name of a variable in a word. No script may contain it.
pub(super) const VARIABLE_MARK: char = '\0';

/// Linux has about twice this for all arguments of a program.
const MAX_COMMAND_BYTES: usize = 1 << 20;

/// A command, which may be continued over several lines.
pub(super) struct Line {
    pub(super) number: usize,
    pub(super) words: Vec<String>,
    /// The words at which bash ends it, if it is continued after a Windows line end.
    pub(super) words_before_crlf: Option<Vec<String>>,
}

pub(super) struct Lines<'t> {
    rest: &'t str,
    /// The line in which `rest` begins.
    number: usize,
    /// The current command for `shlex`: without comments, and with its variables marked.
    text: String,
    /// The length of `text` at the first backslash before a Windows line end.
    first_crlf: Option<usize>,
}

impl<'t> Lines<'t> {
    pub(super) fn new(text: &'t str) -> Self {
        Self { rest: text, number: 1, text: String::new(), first_crlf: None }
    }

    /// The next command, which has no words if its line is blank or a comment.
    pub(super) fn next_line(&mut self) -> Result<Option<Line>, PreviewError> {
        if self.rest.is_empty() {
            return Ok(None);
        }
        let number = self.number;
        self.text.clear();
        self.skip_decoration();
        self.read_command().map_err(|error| error.at(number))?;

        let words = shlex::split(&self.text).ok_or_else(|| has_no_end().at(number))?;
        let start = self.first_crlf.take().and_then(|len| shlex::split(&self.text[..len]));
        let words_before_crlf = start.filter(|start| *start != words);
        Ok(Some(Line { number, words, words_before_crlf }))
    }

    /// Skips the byte order mark of a joined file, and the fence of a ticket's code block.
    fn skip_decoration(&mut self) {
        self.rest = self.rest.trim_start_matches([' ', '\t', '\u{feff}']);
        if let Some(language) = self.rest.strip_prefix("```") {
            let rest = language.trim_start_matches(|c: char| c.is_ascii_alphanumeric() || c == ' ');
            if is_at_line_end(rest) {
                self.rest = rest;
            }
        }
    }

    fn take(&mut self) -> Result<Option<char>, PreviewError> {
        if self.rest.starts_with("\r\n") {
            self.rest = &self.rest[1..];
        }
        let Some(c) = self.rest.chars().next() else { return Ok(None) };
        self.rest = &self.rest[c.len_utf8()..];
        match c {
            '\n' => self.number += 1,
            '\t' => {}
            char::REPLACEMENT_CHARACTER => {
                return Err(PreviewError::new("this text is not in UTF-8")
                    .with_help("save the file as UTF-8"));
            }
            c if c.is_control() => return Err(has_control_character()),
            _ => {}
        }
        if self.text.len() > MAX_COMMAND_BYTES {
            return Err(PreviewError::new("this command is longer than 1 MiB")
                .with_help("split it into several commands"));
        }
        Ok(Some(c))
    }

    fn read_command(&mut self) -> Result<(), PreviewError> {
        let mut is_between_words = true;
        while let Some(c) = self.take()? {
            match c {
                '\n' => break,
                '\\' => match self.read_escaped(is_between_words)? {
                    '\n' => continue,
                    escaped => self.text.extend([c, escaped]),
                },
                '#' if is_between_words => self.skip_comment()?,
                '~' if is_between_words => self.push_variable("HOME"),
                '\'' | '"' => self.read_quoted(c)?,
                '$' => self.read_variable(false)?,
                '`' => return Err(has_substitution()),
                ';' | '&' | '|' | '<' | '>' | '(' | ')' => {
                    return Err(PreviewError::new(format!("it has an unquoted {c}")).with_help(
                        "write one command on each line, without loops, pipes or redirections",
                    ));
                }
                '*' | '?' | '[' | '{' | '}' => {
                    return Err(PreviewError::new(format!(
                        "it has an unquoted {c}, which a shell may expand"
                    ))
                    .with_help("put that argument in single quotes"));
                }
                c => self.text.push(c),
            }
            is_between_words = matches!(c, ' ' | '\t');
        }
        Ok(())
    }

    /// Reads the character after an unquoted backslash.
    fn read_escaped(&mut self, is_between_words: bool) -> Result<char, PreviewError> {
        if self.rest.starts_with("\r\n") {
            self.first_crlf.get_or_insert(self.text.len());
        }
        let escaped = self.take()?.ok_or_else(has_no_end)?;
        if is_between_words
            && matches!(escaped, ' ' | '\t')
            && is_at_line_end(self.rest.trim_start_matches([' ', '\t']))
        {
            return Err(PreviewError::new("a space after a backslash ends this command early")
                .with_help("make the backslash the last character of its line"));
        }
        Ok(escaped)
    }

    fn skip_comment(&mut self) -> Result<(), PreviewError> {
        let (comment, rest) = self.rest.split_at(self.rest.find('\n').unwrap_or(self.rest.len()));
        self.rest = rest;

        // A terminal would run what follows, and a shell that reads the file would not.
        if comment.trim_end().contains('\r') { Err(has_control_character()) } else { Ok(()) }
    }

    fn read_quoted(&mut self, quote: char) -> Result<(), PreviewError> {
        self.text.push(quote);
        loop {
            match self.take()?.ok_or_else(has_no_end)? {
                c if c == quote => break,
                c if quote == '\'' => self.text.push(c),
                '\\' => {
                    let escaped = self.take()?.ok_or_else(has_no_end)?;
                    self.text.extend(['\\', escaped]);
                }
                '$' => self.read_variable(true)?,
                '`' => return Err(has_substitution()),
                c => self.text.push(c),
            }
        }
        self.text.push(quote);
        Ok(())
    }

    /// Reads what follows a `$`.
    fn read_variable(&mut self, is_quoted: bool) -> Result<(), PreviewError> {
        let rest = self.rest;
        let is_literal = is_at_line_end(rest)
            || rest.starts_with([' ', '\t'])
            || (is_quoted && rest.starts_with('"'));
        if is_literal {
            self.text.push('$');
            return Ok(());
        }

        let in_braces = rest.strip_prefix('{');
        let start = in_braces.unwrap_or(rest);
        let (name, mut after) = start.split_at(name_len(start));
        if in_braces.is_some() {
            after = after.strip_prefix('}').ok_or_else(has_substitution)?;
        }
        if name.is_empty() {
            return Err(has_substitution());
        }
        self.push_variable(name);
        self.rest = after;
        Ok(())
    }

    fn push_variable(&mut self, name: &str) {
        self.text.push(VARIABLE_MARK);
        self.text.push_str(name);
        self.text.push(VARIABLE_MARK);
    }
}

/// How much of the start of a text can be the name of a variable.
pub(super) fn name_len(text: &str) -> usize {
    text.bytes().take_while(|byte| byte.is_ascii_alphanumeric() || *byte == b'_').count()
}

fn is_at_line_end(rest: &str) -> bool {
    rest.is_empty() || rest.starts_with('\n') || rest.starts_with("\r\n")
}

fn has_no_end() -> PreviewError {
    PreviewError::new("this command is incomplete")
        .with_help("close its quotes, or check whether the file was cut short")
}

fn has_substitution() -> PreviewError {
    PreviewError::new("it has a substitution, whose result only a shell knows")
        .with_help("write the value itself; if the $ or ` is part of it, use single quotes")
}

fn has_control_character() -> PreviewError {
    PreviewError::new("it has a control character")
        .with_help("save the file as plain text, with Unix or Windows line ends")
}
