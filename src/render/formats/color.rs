//! ANSI colors.

use crate::render::{Page, Tone};
use std::io::{self, Write};

/// Colors text, if colors are enabled.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Colorizer {
    is_enabled: bool,
}

impl Colorizer {
    pub(crate) fn new(is_enabled: bool) -> Self {
        Self { is_enabled }
    }

    pub(crate) fn is_enabled(self) -> bool {
        self.is_enabled
    }

    pub(crate) fn write_page(
        self,
        page: &Page,
        width: Option<usize>,
        out: &mut dyn Write,
    ) -> io::Result<()> {
        for line in page.terminal_lines(width) {
            for (tone, text) in line.spans {
                match tone {
                    Some(tone) => write!(out, "{}", self.colorize(tone, text))?,
                    None => write!(out, "{text}")?,
                }
            }
            writeln!(out)?;
        }
        Ok(())
    }

    /// Text that is already escaped, in a color.
    pub(crate) fn colorize(self, tone: Tone, text: impl std::fmt::Display) -> String {
        if !self.is_enabled {
            return text.to_string();
        }
        let code = match tone {
            Tone::Heading => "1",
            Tone::Warning => "1;35",
            Tone::Error => "1;31",
            Tone::Dim => "2",
            Tone::Added => "32",
            Tone::Removed => "31",
        };
        format!("\x1b[{code}m{text}\x1b[0m")
    }
}
