//! `kraftlens PATH`: the browser on a terminal, else what `info` says.

use super::check;
use super::common::Common;
use super::console::Console;
use super::outcome::Answer;
use std::path::PathBuf;

/// Runs the browser, or `info` if there is no terminal.
#[cfg(feature = "tui")]
pub(super) fn run(paths: Vec<PathBuf>, common: &Common, console: &mut Console<'_>) -> Answer {
    use super::outcome::{Failure, Outcome};
    use crate::source::STDIN;
    use crate::tui;
    use std::io::IsTerminal as _;

    let dumb = std::env::var_os("TERM").is_some_and(|term| term == "dumb");
    // With the files on stdin, keys come from the terminal itself, as in less.
    let has_keys = std::io::stdin().is_terminal()
        || paths.iter().any(|path| path.as_os_str() == STDIN) && std::fs::File::open("/dev/tty").is_ok();
    if dumb || !console.terminal || !has_keys {
        return check::info(&check::InfoArgs::new(paths), common, console);
    }
    let options = tui::Options {
        secrets: common.secrets(),
        theme: if console.paint.is_on() { tui::Theme::Colours } else { tui::Theme::Plain },
        reading: common.options(),
        flags: common.reading_flags(),
    };
    match tui::run(paths, options) {
        // The browser has already shown the problems.
        Ok(left) => {
            for text in left.copied {
                writeln!(console.out, "{text}")?;
            }
            let Some(signal) = left.signal else {
                return Ok(Outcome::default());
            };
            console.out.flush()?;
            #[cfg(unix)]
            signal_hook::low_level::emulate_default_handler(signal)?;
            Ok(Outcome::failed())
        }
        Err(tui::Failure::Load(error)) => Err(Failure::Cannot(error)),
        Err(tui::Failure::Terminal(error)) => Err(Failure::Write(error)),
        Err(failure @ tui::Failure::Panicked(_)) => {
            let _ = writeln!(console.err, "kraftlens: {failure}");
            Ok(Outcome::failed())
        }
    }
}

/// Runs `info`: this build has no browser.
#[cfg(not(feature = "tui"))]
pub(super) fn run(paths: Vec<PathBuf>, common: &Common, console: &mut Console<'_>) -> Answer {
    check::info(&check::InfoArgs::new(paths), common, console)
}
