//! The variables of a script, which may only say where the tools and the cluster are.

use super::options::{BOOTSTRAP_CONTROLLER, BOOTSTRAP_SERVER, COMMAND_CONFIG, Options};
use super::words::{VARIABLE_MARK, name_len};
use crate::preview::PreviewError;
use std::collections::{HashMap, HashSet};

/// Each assignment could double a value.
const MAX_VALUE_BYTES: usize = 8 << 10;

#[derive(Default)]
pub(super) struct Connection {
    /// The variables in a value are those of the environment.
    values: HashMap<String, String>,
    /// The first line that assigns each variable which has not been used since.
    unused: HashMap<String, usize>,
    /// With the first line that has it.
    address: Option<(String, usize)>,
    lines_without_address: HashSet<usize>,
}

impl Connection {
    /// Takes a word as an assignment, and returns whether it is one.
    pub(super) fn assign(&mut self, word: &str, line: usize) -> Result<bool, PreviewError> {
        let (name, rest) = word.split_at(name_len(word));
        let Some(value) = rest.strip_prefix('=') else { return Ok(false) };

        // Without quotes, such a value could add options to a command, or take one as its value.
        let value = self.expand(value)?;
        if value.is_empty() || value.contains([' ', '\t', '\n', '*', '?']) {
            return Err(PreviewError::new("this variable is not a single, plain word")
                .with_help("assign only an address or a path, and write the options in full"));
        }
        self.values.insert(name.to_owned(), value);
        self.unused.entry(name.to_owned()).or_insert(line);
        Ok(true)
    }

    /// Fills in the variables that the script has assigned.
    pub(super) fn expand(&mut self, word: &str) -> Result<String, PreviewError> {
        let mut expanded = String::new();
        for (index, part) in word.split(VARIABLE_MARK).enumerate() {
            if index % 2 == 0 {
                expanded.push_str(part);
            } else if let Some(value) = self.values.get(part) {
                self.unused.remove(part);
                expanded.push_str(value);
            } else {
                expanded.push_str(&format!("{VARIABLE_MARK}{part}{VARIABLE_MARK}"));
            }
            if expanded.len() > MAX_VALUE_BYTES {
                return Err(PreviewError::new("an address or a path is longer than 8 KiB"));
            }
        }
        Ok(expanded)
    }

    /// Fails if a command may go to another cluster than those before it.
    pub(super) fn check(&mut self, options: &Options<'_>, line: usize) -> Result<(), PreviewError> {
        options.forbid(BOOTSTRAP_SERVER, &[BOOTSTRAP_CONTROLLER])?;
        if let Some(path) = options.one(COMMAND_CONFIG)? {
            self.expand(path)?;
        }

        let address = options.one(BOOTSTRAP_SERVER)?.or(options.one(BOOTSTRAP_CONTROLLER)?);
        let Some(address) = address else {
            self.lines_without_address.insert(line);
            return Ok(());
        };
        let address = self.expand(address)?;
        let (first, first_line) = self.address.get_or_insert_with(|| (address.clone(), line));
        if *first == address {
            return Ok(());
        }
        Err(PreviewError::new(format!(
            "its bootstrap address differs from that on line {first_line}"
        ))
        .with_help("use one address throughout, and one file for each cluster"))
    }

    pub(super) fn has_address(&self) -> bool {
        self.address.is_some()
    }

    /// A ticket may leave the address out everywhere, but a script that has it needs it throughout.
    pub(super) fn is_forgotten_on(&self, line: usize) -> bool {
        self.has_address() && self.lines_without_address.contains(&line)
    }

    /// Fails for a variable that no command uses. It may be meant for the shell or for Java.
    pub(super) fn finish(self) -> Result<(), PreviewError> {
        let Some(line) = self.unused.into_values().min() else { return Ok(()) };
        Err(PreviewError::new("no connection option uses this variable")
            .with_help("set it outside the file")
            .at(line))
    }
}
