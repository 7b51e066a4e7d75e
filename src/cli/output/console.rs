//! Output streams: results go to one, diagnostics to the other.

use crate::cli::args::global::ColorWhen;
use crate::render::Page;
pub(crate) use crate::render::Tone;
use crate::render::records::Emphasis;
use std::io::{self, Write};

/// The two streams, and the capabilities of the first.
pub(crate) struct Console<'a> {
    /// Results. Buffered; flushed at the end.
    pub(crate) out: &'a mut dyn Write,
    /// Words about the run.
    pub(crate) err: &'a mut dyn Write,
    /// Whether a terminal shows the results: Kafka's raw texts are escaped there.
    pub(crate) is_terminal: bool,
    pub(crate) paint: Paint,
    /// Width for multi-column listings; None for one name per line.
    pub(crate) columns: Option<usize>,
}

impl<'a> Console<'a> {
    pub(crate) fn new(out: &'a mut dyn Write, err: &'a mut dyn Write, terminal: bool) -> Self {
        Self { out, err, is_terminal: terminal, paint: Paint::off(), columns: None }
    }

    /// Prints a page at the width of the terminal; for a pipe nothing is wrapped.
    pub(crate) fn show(&mut self, page: &Page) -> io::Result<()> {
        self.paint.write_page(page, self.width(), self.out)
    }

    /// The width of the terminal; None for a pipe.
    pub(crate) fn width(&self) -> Option<usize> {
        let size = self.is_terminal.then(terminal_size::terminal_size).flatten();
        size.map(|(width, _)| usize::from(width.0).max(40))
    }

    /// Decides about colors, once the flag is known.
    pub(crate) fn set_color(&mut self, when: ColorWhen) {
        let is_disabled = std::env::var_os("NO_COLOR").is_some_and(|v| !v.is_empty())
            || std::env::var_os("TERM").is_some_and(|v| v == "dumb");
        self.paint.is_enabled = match when {
            ColorWhen::Auto => self.is_terminal && !is_disabled,
            ColorWhen::Always => true,
            ColorWhen::Never => false,
        };
    }
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Paint {
    is_enabled: bool,
}

impl crate::render::records::Highlighter for Paint {
    fn highlight(self, stress: Emphasis, text: impl std::fmt::Display) -> String {
        let tone = match stress {
            Emphasis::Dim => Tone::Dim,
            Emphasis::Warning => Tone::Warning,
            Emphasis::Error => Tone::Error,
        };
        self.text(tone, text)
    }
}

impl Paint {
    /// No colors.
    pub(crate) fn off() -> Self {
        Self { is_enabled: false }
    }

    pub(crate) fn is_on(self) -> bool {
        self.is_enabled
    }

    pub(crate) fn write_page(self, page: &Page, width: Option<usize>, out: &mut dyn Write) -> io::Result<()> {
        for line in page.terminal_lines(width) {
            for (tone, text) in line.spans {
                match tone {
                    Some(tone) => write!(out, "{}", self.text(tone, text))?,
                    None => write!(out, "{text}")?,
                }
            }
            writeln!(out)?;
        }
        Ok(())
    }

    /// Text that is already escaped, in a color.
    pub(crate) fn text(self, tone: Tone, text: impl std::fmt::Display) -> String {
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
