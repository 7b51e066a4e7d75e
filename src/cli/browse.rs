//! `kraftlens PATH`: the browser on a terminal, else what `info` says.

use super::common::Common;
use super::console::Console;
use super::info;
use super::outcome::Answer;
use std::path::PathBuf;

/// Runs the browser, or `info` if there is no terminal.
#[cfg(feature = "tui")]
pub(super) fn run(path: PathBuf, common: &Common, console: &mut Console<'_>) -> Answer {
    use super::outcome::{Failure, Outcome};
    use super::shell;
    use crate::image::Timeline;
    use crate::tui;
    use std::io::IsTerminal as _;
    use std::path::Path;
    use std::sync::Arc;

    let dumb = std::env::var_os("TERM").is_some_and(|term| term == "dumb");
    if dumb || !console.terminal || !std::io::stdin().is_terminal() {
        return info::run(&info::InfoArgs::of(path), common, console);
    }
    let options = tui::Options {
        secrets: common.secrets(),
        theme: if console.paint.is_on() { tui::Theme::Colours } else { tui::Theme::Plain },
        reading: common.options(),
    };
    let open = |path: &Path| {
        let (reading, from) = (common.options(), path.to_owned());
        let load = move |watch: &tui::Watch| Timeline::open(&from, reading.clone(), watch);
        tui::Opening { load: Arc::new(load), commands: Arc::new(shell::Inside::new(path.to_owned(), common.apart())) }
    };
    match tui::run(&path, &open, options) {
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
pub(super) fn run(path: PathBuf, common: &Common, console: &mut Console<'_>) -> Answer {
    info::run(&info::InfoArgs::of(path), common, console)
}
