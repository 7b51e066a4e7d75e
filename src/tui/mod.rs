//! The full-screen browser.
//!
//! Data flows one way: the terminal and background tasks send events, the keymap turns them into an `Action`,
//! `Model::update` applies it, and `frame` draws the result. Only `terminal` touches the terminal, so everything else
//! is tested without one. See `docs/architecture.md` for how to add a view.

#![deny(clippy::indexing_slicing)]

mod app;
pub(crate) mod data;
mod detail;
mod frame;
mod headless;
mod keys;
mod layout;
mod task;
mod terminal;
mod theme;
mod views;
pub(crate) mod widgets;

#[cfg(test)]
mod tests;

pub use headless::{HeadlessApp, ScriptRunner};
#[cfg(unix)]
pub(crate) use terminal::{restore_terminal, stop_drawing};
pub(crate) use theme::Theme;

use crate::base::error::{Error, ErrorKind, PermissionDenied};
use crate::base::ids::Timestamp;
use crate::log;
use crate::query::tree::Secrets;
use app::{Action, Content, Effect, LoadingState, Model};
use data::context::{LoadedState, Settings};
use keys::{Command, Key};
use std::fmt;
use std::panic::AssertUnwindSafe;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};
use task::{Executor, TaskProgress};

#[derive(Clone, Debug, Default)]
pub(crate) struct Options {
    /// Whether secrets may be shown: they are masked at first, and a key shows them.
    pub secrets: Secrets,
    pub theme: Theme,
    /// How files are read.
    pub log_options: log::LogOptions,
    /// The same as command-line options, without `--at` and `--reveal`. The key `$` prints them.
    pub flags: Vec<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Exit {
    /// The number of the signal that asked for it, if one did: whoever sent it expects the process to end
    /// by it.
    pub signal: Option<i32>,
    /// What was copied, safe for a terminal: not every terminal puts it on the clipboard.
    pub copied: Vec<String>,
}

/// Why the browser ended other than by being left.
#[derive(Debug)]
pub(crate) enum BrowseError {
    /// The files could not be read.
    Load(Error),
    /// The terminal could not be used.
    Terminal(std::io::Error),
    /// The reader panicked, with its message.
    Panicked(String),
}

impl fmt::Display for BrowseError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Load(error) => error.fmt(f),
            Self::Terminal(error) => write!(f, "the terminal cannot be used: {error}"),
            Self::Panicked(message) => write!(f, "internal error: {message}"),
        }
    }
}

impl std::error::Error for BrowseError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Self::Load(_) | Self::Panicked(_) => None,
            Self::Terminal(error) => Some(error),
        }
    }
}

impl From<std::io::Error> for BrowseError {
    fn from(error: std::io::Error) -> Self {
        Self::Terminal(error)
    }
}

#[derive(Debug)]
pub(crate) enum Event {
    Key(Key),
    Action(Action),
    Loaded(Result<Box<LoadedState>, Error>),
    /// A task is done.
    TaskDone,
    /// A thread in the background panicked.
    Panicked,
    /// Text that came at once, not key by key.
    Paste(String),
    /// The process was asked to stop for a while.
    #[cfg(unix)]
    Suspend,
    /// The process was resumed.
    #[cfg(unix)]
    Resume,
    /// The process was asked to end by a signal.
    #[cfg(unix)]
    Terminate(i32),
    /// The terminal is gone.
    TerminalClosed,
}

/// How long nothing is drawn at first, so that a small state appears without a flicker.
const FIRST_FRAME_DELAY: Duration = Duration::from_millis(60);
/// How long an answer is waited for before a frame without it is drawn: most work is done by then.
const MAX_FRAME_DELAY: Duration = Duration::from_millis(8);
/// How often progress is drawn while there is some.
const PROGRESS_INTERVAL: Duration = Duration::from_millis(100);

/// Takes the terminal and browses the metadata below `paths` until the user leaves. Several nodes open on the newest
/// copy.
///
/// # Errors
/// When the first reading fails (the terminal is then the shell's again), or the terminal does.
pub(crate) fn run(paths: Vec<PathBuf>, options: Options) -> Result<Exit, BrowseError> {
    terminal::install_panic_hook();
    let (sender, events) = channel();
    let watch = TaskProgress::default();
    spawn_load(paths.clone(), None, options.log_options.clone(), watch.clone(), sender.clone());
    #[cfg(unix)]
    terminal::signals::spawn_listener(sender.clone())?;
    let mut next = match events.recv_timeout(FIRST_FRAME_DELAY) {
        // Report an unreadable path before taking over the screen.
        Ok(Event::Loaded(Err(error))) => return Err(BrowseError::Load(error)),
        #[cfg(unix)]
        Ok(Event::Terminate(signal)) => {
            return Ok(Exit { signal: Some(signal), ..Exit::default() });
        }
        first => first.ok(),
    };
    let now = SystemTime::now().duration_since(UNIX_EPOCH).ok().and_then(|now| now.as_millis().try_into().ok());
    let mut screen = terminal::Screen::open()?;
    terminal::spawn_input_reader(sender.clone());
    let settings = Settings {
        secrets: Secrets::Masked,
        may_reveal: options.secrets == Secrets::Revealed,
        executor: Executor::Background(sender.clone()),
        flags: options.flags,
        now: now.map(Timestamp),
    };
    let mut model = Model::new(LoadingState { paths, progress: watch }, settings, screen.size()?);
    loop {
        let started = Instant::now();
        while let Some(event) = next {
            match handle(&mut model, event)? {
                None => {}
                Some(Effect::Load(paths, copy)) => {
                    spawn_load(paths, copy, options.log_options.clone(), TaskProgress::default(), sender.clone());
                }
                Some(effect @ (Effect::Suspend | Effect::Resume)) => {
                    if effect == Effect::Suspend { screen.suspend() } else { screen.resume() }?;
                    let (columns, rows) = screen.size()?;
                    model.update(Action::Resize(columns, rows));
                }
                Some(Effect::Copy) => {
                    if let Some(text) = model.copied.last() {
                        screen.copy(text)?;
                    }
                }
                Some(effect @ (Effect::Quit | Effect::Signal(_))) => {
                    let signal = if let Effect::Signal(signal) = effect { Some(signal) } else { None };
                    drop(screen);
                    let copied = std::mem::take(&mut model.copied);
                    // The process ends: millions of partitions need not be freed one by one.
                    std::mem::forget(model);
                    return Ok(Exit { signal, copied });
                }
            }
            // Handle queued events before drawing the next frame.
            next = match MAX_FRAME_DELAY.checked_sub(started.elapsed()) {
                Some(remaining) if model.is_busy() => events.recv_timeout(remaining).ok(),
                Some(_) => events.try_recv().ok(),
                None => None,
            };
        }
        screen.draw(|frame| frame::draw(&model, options.theme, frame))?;
        next = next_event(&events, model.is_busy());
    }
}

/// The next event; none when it is time to draw progress.
fn next_event(events: &Receiver<Event>, busy: bool) -> Option<Event> {
    if busy {
        return events.recv_timeout(PROGRESS_INTERVAL).ok();
    }
    // The loop holds a sender, so that this cannot end without an event.
    events.recv().ok()
}

fn handle(model: &mut Model, event: Event) -> Result<Option<Effect>, BrowseError> {
    Ok(match event {
        Event::Key(key) => model.press(key),
        Event::Action(action) => model.update(action),
        Event::Paste(text) => {
            paste(model, &text);
            None
        }
        Event::Loaded(Err(error)) if matches!(model.content, Content::Loading(_)) => {
            return Err(BrowseError::Load(error));
        }
        Event::Loaded(result) => {
            model.update(Action::Loaded(Box::new(result.map(|loaded| *loaded).map_err(|error| describe_error(&error)))))
        }
        Event::TaskDone => model.update(Action::TaskDone),
        Event::Panicked => return Err(BrowseError::Panicked(terminal::background_panics())),
        #[cfg(unix)]
        Event::Suspend => Some(Effect::Suspend),
        #[cfg(unix)]
        Event::Resume => Some(Effect::Resume),
        #[cfg(unix)]
        Event::Terminate(signal) => Some(Effect::Signal(signal)),
        Event::TerminalClosed => Some(Effect::Quit),
    })
}

/// Why something could not be read, in one line.
fn describe_error(error: &Error) -> String {
    match error.kind() {
        ErrorKind::Denied(_) => format!("{error}; {}", PermissionDenied::ADVICE),
        _ => error.to_string(),
    }
}

/// Pastes into the open prompt. Without one the text is dropped, because it would trigger key bindings.
fn paste(model: &mut Model, text: &str) {
    for c in text.chars().filter(|c| !c.is_control()) {
        if let Some(action @ Action::Command(Command::Edit(_))) = model.action(Key::Char(c)) {
            model.update(action);
        }
    }
}

/// Reads in the background.
fn spawn_load(
    paths: Vec<PathBuf>,
    copy: Option<PathBuf>,
    options: log::LogOptions,
    watch: TaskProgress,
    events: Sender<Event>,
) {
    std::thread::spawn(move || {
        let load_state = || LoadedState::open(&paths, copy.as_deref(), &options, &watch).map(Box::new);
        let event = match std::panic::catch_unwind(AssertUnwindSafe(load_state)) {
            Ok(result) => Event::Loaded(result),
            Err(_) => Event::Panicked,
        };
        // Nobody listens any more when the user has left.
        let _ = events.send(event);
    });
}

fn file_name(path: &Path) -> String {
    let name = path.file_name().unwrap_or(path.as_os_str());
    name.to_string_lossy().into_owned()
}
