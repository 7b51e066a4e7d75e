//! The full-screen browser.
//!
//! Data flows one way: the terminal and background tasks send events, the keymap turns them into an `Action`,
//! `Model::update` applies it, and `frame` draws the result. Only `terminal` touches the terminal, so everything else
//! is tested without one. See `docs/architecture.md` for how to add a view.

#![deny(clippy::indexing_slicing)]

mod browser;
mod changes;
mod command;
mod copy;
mod detail;
mod events;
mod find;
mod fit;
mod frame;
mod goto;
mod headless;
mod health;
mod keys;
mod layout;
mod list;
mod matcher;
mod model;
mod pager;
mod pen;
mod prompt;
#[cfg(unix)]
mod signals;
mod terminal;
mod theme;
mod time;
mod views;
mod work;
mod world;

#[cfg(test)]
mod tests;

pub use headless::{HeadlessApp, Stage};
#[cfg(unix)]
pub(crate) use terminal::{end_frames, give_back};
pub use theme::Theme;

use crate::error::{Denied, Error, ErrorKind};
use crate::ids::Timestamp;
use crate::log;
use crate::tree::Secrets;
use keys::{Command, Key};
use model::{Action, Content, Effect, Model, Reading};
use std::fmt;
use std::panic::AssertUnwindSafe;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};
use work::{Watch, Work};
use world::{Loaded, Settings};

#[derive(Clone, Debug, Default)]
pub struct Options {
    /// Whether secrets may be shown: they are masked at first, and a key shows them.
    pub secrets: Secrets,
    pub theme: Theme,
    /// How files are read.
    pub reading: log::Options,
    /// The same as command-line options, without `--at` and `--reveal`. The key `$` prints them.
    pub flags: Vec<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Left {
    /// The number of the signal that asked for it, if one did: whoever sent it expects the process to end
    /// by it.
    pub signal: Option<i32>,
    /// What was copied, safe for a terminal: not every terminal puts it on the clipboard.
    pub copied: Vec<String>,
}

/// Why the browser ended other than by being left.
#[derive(Debug)]
pub enum Failure {
    /// The files could not be read.
    Load(Error),
    /// The terminal could not be used.
    Terminal(std::io::Error),
    /// The reader panicked, with its message.
    Panicked(String),
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Load(error) => error.fmt(f),
            Self::Terminal(error) => write!(f, "the terminal cannot be used: {error}"),
            Self::Panicked(words) => write!(f, "internal error: {words}"),
        }
    }
}

impl std::error::Error for Failure {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Self::Load(_) | Self::Panicked(_) => None,
            Self::Terminal(error) => Some(error),
        }
    }
}

impl From<std::io::Error> for Failure {
    fn from(error: std::io::Error) -> Self {
        Self::Terminal(error)
    }
}

#[derive(Debug)]
enum Event {
    Key(Key),
    Does(Action),
    Read(Result<Box<Loaded>, Error>),
    /// A task is done.
    Worked,
    /// A thread in the background panicked.
    Panicked,
    /// Text that came at once, not key by key.
    Paste(String),
    /// The process was asked to stop for a while.
    #[cfg(unix)]
    Stop,
    /// The process was resumed.
    #[cfg(unix)]
    Continued,
    /// The process was asked to end by a signal.
    #[cfg(unix)]
    End(i32),
    /// The terminal is gone.
    Gone,
}

/// How long nothing is drawn at first, so that a small state appears without a flicker.
const BEFORE_FIRST_FRAME: Duration = Duration::from_millis(60);
/// How long an answer is waited for before a frame without it is drawn: most work is done by then.
const BEFORE_FRAME: Duration = Duration::from_millis(8);
/// How often progress is drawn while there is some.
const PROGRESS: Duration = Duration::from_millis(100);

/// Takes the terminal and browses the metadata below `paths` until the user leaves. Several nodes open on the newest
/// copy.
///
/// # Errors
/// When the first reading fails (the terminal is then the shell's again), or the terminal does.
pub fn run(paths: Vec<PathBuf>, options: Options) -> Result<Left, Failure> {
    terminal::guard_panics();
    let (sender, events) = channel();
    let watch = Watch::default();
    read(paths.clone(), None, options.reading.clone(), watch.clone(), sender.clone());
    #[cfg(unix)]
    signals::listen(sender.clone())?;
    let mut next = match events.recv_timeout(BEFORE_FIRST_FRAME) {
        // Report an unreadable path before taking over the screen.
        Ok(Event::Read(Err(error))) => return Err(Failure::Load(error)),
        #[cfg(unix)]
        Ok(Event::End(signal)) => {
            return Ok(Left { signal: Some(signal), ..Left::default() });
        }
        first => first.ok(),
    };
    let now = SystemTime::now().duration_since(UNIX_EPOCH).ok().and_then(|now| now.as_millis().try_into().ok());
    let mut screen = terminal::Screen::take()?;
    terminal::listen(sender.clone());
    let settings = Settings {
        secrets: Secrets::Masked,
        may_reveal: options.secrets == Secrets::Revealed,
        work: Work::Background(sender.clone()),
        flags: options.flags,
        now: now.map(Timestamp),
    };
    let mut model = Model::new(Reading { paths, watch }, settings, screen.size()?);
    loop {
        let asked = Instant::now();
        while let Some(event) = next {
            match handle(&mut model, event)? {
                None => {}
                Some(Effect::Load(paths, copy)) => {
                    read(paths, copy, options.reading.clone(), Watch::default(), sender.clone());
                }
                Some(effect @ (Effect::Suspend | Effect::Resume)) => {
                    if effect == Effect::Suspend { screen.suspend() } else { screen.take_again() }?;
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
                    return Ok(Left { signal, copied });
                }
            }
            // Handle queued events before drawing the next frame.
            next = match BEFORE_FRAME.checked_sub(asked.elapsed()) {
                Some(left) if model.is_busy() => events.recv_timeout(left).ok(),
                Some(_) => events.try_recv().ok(),
                None => None,
            };
        }
        screen.draw(|frame| frame::draw(&model, options.theme, frame))?;
        next = wait(&events, model.is_busy());
    }
}

/// The next event; none when it is time to draw progress.
fn wait(events: &Receiver<Event>, busy: bool) -> Option<Event> {
    if busy {
        return events.recv_timeout(PROGRESS).ok();
    }
    // The loop holds a sender, so that this cannot end without an event.
    events.recv().ok()
}

fn handle(model: &mut Model, event: Event) -> Result<Option<Effect>, Failure> {
    Ok(match event {
        Event::Key(key) => model.press(key),
        Event::Does(action) => model.update(action),
        Event::Paste(text) => {
            paste(model, &text);
            None
        }
        Event::Read(Err(error)) if matches!(model.content, Content::Loading(_)) => return Err(Failure::Load(error)),
        Event::Read(result) => {
            model.update(Action::Loaded(Box::new(result.map(|loaded| *loaded).map_err(|error| why(&error)))))
        }
        Event::Worked => model.update(Action::Worked),
        Event::Panicked => return Err(Failure::Panicked(terminal::panics())),
        #[cfg(unix)]
        Event::Stop => Some(Effect::Suspend),
        #[cfg(unix)]
        Event::Continued => Some(Effect::Resume),
        #[cfg(unix)]
        Event::End(signal) => Some(Effect::Signal(signal)),
        Event::Gone => Some(Effect::Quit),
    })
}

/// Why something could not be read, in one line.
fn why(error: &Error) -> String {
    match error.kind() {
        ErrorKind::Denied(_) => format!("{error}; {}", Denied::ADVICE),
        _ => error.to_string(),
    }
}

/// Pastes into the open prompt. Without one the text is dropped, because it would trigger key bindings.
fn paste(model: &mut Model, text: &str) {
    for c in text.chars().filter(|c| !c.is_control()) {
        if let Some(action @ Action::Do(Command::Edit(_))) = model.action(Key::Char(c)) {
            model.update(action);
        }
    }
}

/// Reads in the background.
fn read(paths: Vec<PathBuf>, copy: Option<PathBuf>, options: log::Options, watch: Watch, events: Sender<Event>) {
    std::thread::spawn(move || {
        let reading = || Loaded::open(&paths, copy.as_deref(), &options, &watch).map(Box::new);
        let event = match std::panic::catch_unwind(AssertUnwindSafe(reading)) {
            Ok(result) => Event::Read(result),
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
