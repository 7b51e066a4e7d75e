//! The options of one command, in the forms that all of Kafka's tools accept.

use super::words::VARIABLE_MARK;
use crate::base::text::distance_if_similar;
use crate::preview::PreviewError;
use itertools::Itertools as _;

pub(super) const BOOTSTRAP_SERVER: &str = "--bootstrap-server";
pub(super) const BOOTSTRAP_CONTROLLER: &str = "--bootstrap-controller";
pub(super) const COMMAND_CONFIG: &str = "--command-config";
/// These say how to reach the cluster, and not what to change.
pub(super) const CONNECTION: [&str; 3] = [BOOTSTRAP_SERVER, BOOTSTRAP_CONTROLLER, COMMAND_CONFIG];

/// The options of a tool.
pub(super) struct Grammar {
    pub(super) flags: &'static [&'static str],
    pub(super) with_value: &'static [&'static str],
}

impl Grammar {
    fn names(&self) -> impl Iterator<Item = &'static str> {
        self.flags.iter().chain(self.with_value).copied()
    }

    /// `position` counts the arguments from 1.
    fn describe_unknown(&self, word: &str, position: usize) -> PreviewError {
        if word.contains(VARIABLE_MARK) {
            return has_variable(&format!("argument {position}"));
        }
        let error =
            PreviewError::new(format!("argument {position} is not an option that can be rated"));
        if word == "--add-config-file" {
            return error.with_help("write the configs of that file with --add-config");
        }
        let similar = self.names().filter_map(|it| Some((distance_if_similar(word, it)?, it)));
        match similar.min() {
            Some((_, nearest)) => error.with_help(format!("did you mean {nearest}?")),
            None => error.with_help("write each option in full, and quote a value with spaces"),
        }
    }
}

/// In the order of the command. The value of a flag is empty.
pub(super) struct Options<'w>(Vec<(&'static str, &'w str)>);

impl<'w> Options<'w> {
    pub(super) fn parse(words: &'w [String], grammar: &Grammar) -> Result<Self, PreviewError> {
        let mut options = Vec::new();
        let mut words = words.iter().zip(1..);
        while let Some((word, position)) = words.next() {
            let (typed, joined) = word.split_once('=').unzip();
            let typed = typed.unwrap_or(word);
            let Some(name) = grammar.names().find(|name| *name == typed) else {
                return Err(grammar.describe_unknown(typed, position));
            };
            if grammar.flags.contains(&name) {
                if joined.is_some() {
                    return Err(PreviewError::new(format!("{name} takes no value")));
                }
                options.push((name, ""));
                continue;
            }

            let next = || words.next().map(|(it, _)| &**it).filter(|it| !it.starts_with("--"));
            let Some(value) = joined.or_else(next).filter(|value| !value.is_empty()) else {
                return Err(PreviewError::new(format!("{name} has no value")));
            };
            if value.contains(VARIABLE_MARK) && !CONNECTION.contains(&name) {
                return Err(has_variable(name));
            }
            options.push((name, value));
        }
        Ok(Self(options))
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (&'static str, &'w str)> {
        self.0.iter().copied()
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.all(name).next().is_some()
    }

    /// The values of an option that may be repeated.
    pub(super) fn all(&self, name: &str) -> impl Iterator<Item = &'w str> {
        self.iter().filter(move |(other, _)| *other == name).map(|(_, value)| value)
    }

    /// The value of an option that may not.
    pub(super) fn one(&self, name: &str) -> Result<Option<&'w str>, PreviewError> {
        self.all(name).at_most_one().map_err(|_| {
            PreviewError::new(format!("{name} is given twice, which the tool does not allow"))
        })
    }

    pub(super) fn required(&self, name: &str) -> Result<&'w str, PreviewError> {
        self.one(name)?.ok_or_else(|| PreviewError::new(format!("{name} is missing")))
    }

    /// The one of these flags that is given.
    pub(super) fn action(&self, all: &[&'static str]) -> Result<&'static str, PreviewError> {
        let given = all.iter().copied().filter(|name| self.has(name));
        given
            .exactly_one()
            .map_err(|_| PreviewError::new(format!("it needs exactly one of {}", all.join(", "))))
    }

    /// Fails for any option but `action`, these, and those for the connection.
    pub(super) fn allow_only(&self, action: &str, names: &[&str]) -> Result<(), PreviewError> {
        for (name, _) in self.iter() {
            if name != action && !names.contains(&name) && !CONNECTION.contains(&name) {
                return Err(conflict(name, action));
            }
        }
        Ok(())
    }

    /// Fails if `name` is given with one of `others`.
    pub(super) fn forbid(&self, name: &str, others: &[&str]) -> Result<(), PreviewError> {
        match others.iter().find(|other| self.has(other)) {
            Some(other) if self.has(name) => Err(conflict(other, name)),
            _ => Ok(()),
        }
    }
}

fn conflict(one: &str, other: &str) -> PreviewError {
    PreviewError::new(format!("{one} cannot be used with {other}"))
}

fn has_variable(place: &str) -> PreviewError {
    PreviewError::new(format!("{place} has a variable, which only a connection option may have"))
        .with_help("write the value itself; if the $ is part of it, use single quotes")
}
