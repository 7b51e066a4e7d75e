//! The full-screen terminal browser.
//!
//! Data flows one way: the terminal and background tasks send events, the keymap turns them into an
//! `Action`, `Model::update` applies it, and `frame` draws the result. Only `terminal` touches the
//! terminal, so everything else is tested without one. To add a view, see `docs/dev/extending.md`.

mod app;
mod data;
mod detail;
mod event;
mod frame;
mod headless;
mod keymap;
mod task;
mod terminal;
mod theme;
mod views;
mod widgets;

#[cfg(test)]
mod tests;

pub(crate) use data::inputs::ReadOptions;
pub use headless::{FuzzDriver, HeadlessApp};
pub(crate) use terminal::restore_terminal_before_exit;
pub(crate) use terminal::signals::{exit_by_signal, is_init_process};
pub(crate) use theme::Theme;

use crate::base::error::{Error, ErrorKind};
use crate::base::ids::Timestamp;
use crate::export::OutputGuard;
use crate::image::LiveState;
use crate::query::tree::Secrets;
use app::{Action, Effect, LoadingState, Model};
use data::context::{LoadedState, Settings};
use event::Event;
use keymap::{Command, Key};
use std::path::PathBuf;
use std::sync::mpsc::{Sender, channel};
use std::time::{Duration, Instant};
use task::{Executor, TaskProgress};

pub(crate) struct Options {
    /// Whether secrets may be shown: they are masked at first, and a key shows them.
    pub allowed_secrets_mode: Secrets,
    pub theme: Theme,
    pub read_options: ReadOptions,
    /// The same as command-line options, without `--at` and `--reveal`. The key `$` prints them.
    pub read_option_args: Vec<String>,
    /// What `:w` must stay out of, besides the files that are browsed.
    pub output_guard: OutputGuard,
}

/// How the browser was left.
pub(crate) struct BrowseExit {
    /// The number of the signal that asked for it, if one did: whoever sent it expects the process
    /// to end by it.
    pub signal: Option<i32>,
    /// What was copied, safe for a terminal: not every terminal puts it on the clipboard.
    pub copied_texts: Vec<String>,
}

/// Why the browser ended other than by being left.
#[derive(Debug, thiserror::Error)]
pub(crate) enum BrowseError {
    /// The files could not be read.
    #[error(transparent)]
    Load(Error),
    #[error("the terminal cannot be used: {0}")]
    Terminal(#[from] std::io::Error),
    /// A background thread panicked, with its message.
    #[error("internal error: {0}")]
    Panicked(String),
}

/// How long nothing is drawn at first, so that a small state appears without a flicker.
const FIRST_FRAME_DELAY: Duration = Duration::from_millis(60);
/// How long an answer is waited for before a frame without it is drawn: most work is done by then.
const MAX_FRAME_DELAY: Duration = Duration::from_millis(8);
/// A moment is diagnosed once no key has led away from it for this long. A held key repeats faster.
const DIAGNOSIS_DELAY: Duration = Duration::from_millis(120);
/// How often progress is drawn while there is some.
const PROGRESS_INTERVAL: Duration = Duration::from_millis(100);

/// Takes the terminal and browses the metadata below `paths` until the user leaves. Several nodes
/// open on the newest copy.
///
/// # Errors
/// When the first reading fails (the terminal is then the shell's again), or the terminal does.
pub(crate) fn run(paths: Vec<PathBuf>, options: Options) -> Result<BrowseExit, BrowseError> {
    terminal::install_panic_hook();
    options.read_options.log.internal.reading.keep_moments();
    let (sender, events) = channel();
    let loading = LoadingState { paths: paths.clone(), progress: TaskProgress::default() };
    spawn_load(loading.clone(), None, options.read_options.clone(), sender.clone());
    terminal::signals::spawn_listener(sender.clone())?;
    let mut next = match events.recv_timeout(FIRST_FRAME_DELAY) {
        // Report an unreadable path before taking over the screen.
        Ok(Event::Loaded(Err(error))) => return Err(BrowseError::Load(error)),
        Ok(Event::Terminate(signal)) => return Ok(BrowseExit { signal, copied_texts: Vec::new() }),
        first => first.ok(),
    };
    let mut screen = terminal::TerminalSession::open()?;
    terminal::spawn_input_reader(sender.clone());
    let settings = Settings {
        secrets: Secrets::Masked,
        may_reveal_secrets: options.allowed_secrets_mode == Secrets::Revealed,
        executor: Executor::from(sender.clone()),
        diagnosis_delay: DIAGNOSIS_DELAY,
        read_option_args: options.read_option_args,
        output_guard: Some(options.output_guard),
        now: Some(Timestamp::now()),
    };
    let mut model = Model::new(loading, settings, screen.size()?);
    let mut last_tick = Instant::now();
    let signal = 'browse: loop {
        let started = Instant::now();
        while let Some(event) = next {
            let effect = match event {
                Event::Key(key) => model.handle_key(key),
                Event::Action(action) => model.update(action),
                Event::Paste(text) => paste(&mut model, &text),
                Event::Loaded(Err(error)) if model.browser.is_none() => {
                    return Err(BrowseError::Load(error));
                }
                Event::Loaded(result) => model.update(Action::Loaded(Box::new(
                    result.map(|loaded| *loaded).map_err(describe_error),
                ))),
                Event::Panicked => {
                    return Err(BrowseError::Panicked(terminal::background_panic_text()));
                }
                Event::Suspend => Some(Effect::Suspend),
                Event::Resume => model.update(screen.resume()?),
                Event::Terminate(signal) => break 'browse signal,
            };
            let had_effect = effect.is_some();
            match effect {
                None => {}
                Some(Effect::Quit) => break 'browse None,
                Some(Effect::Load { paths: other_paths, copy }) => {
                    let mut read_options = options.read_options.clone();
                    read_options.log.internal.reading.discard();
                    // They belong to the cluster that was given with them.
                    read_options.server_properties.retain(|_| other_paths == paths);
                    let loading =
                        LoadingState { paths: other_paths, progress: TaskProgress::default() };
                    spawn_load(loading, copy, read_options, sender.clone());
                }
                Some(Effect::Suspend) => {
                    model.update(screen.suspend()?);
                }
                Some(Effect::CopyToClipboard) => screen
                    .copy_to_clipboard(model.copied_texts.last().map_or("", String::as_str))?,
            }
            // Handle queued events before drawing the next frame.
            next = match MAX_FRAME_DELAY.checked_sub(started.elapsed()) {
                _ if had_effect => Some(Event::Action(Action::TaskDone)),
                Some(remaining) if model.is_busy() => events.recv_timeout(remaining).ok(),
                Some(_) => events.try_recv().ok(),
                None => None,
            };
        }
        model.settings.now = Some(Timestamp::now());
        screen.draw(|frame| frame::draw(&model, options.theme, frame))?;
        if model.needs_clock() && last_tick.elapsed() >= LiveState::POLL_INTERVAL {
            last_tick = Instant::now();
            let _ = sender.send(Event::Action(Action::Tick(Timestamp::now())));
        }
        next = if model.is_busy() {
            events.recv_timeout(PROGRESS_INTERVAL).ok()
        } else if model.needs_clock() {
            events.recv_timeout(LiveState::POLL_INTERVAL).ok()
        } else {
            events.recv().ok()
        };
    };
    let copied_texts = std::mem::take(&mut model.copied_texts);
    // The process ends: millions of partitions need not be freed one by one.
    std::mem::forget(model);
    Ok(BrowseExit { signal, copied_texts })
}

/// Why something could not be read, in one line.
fn describe_error(error: Error) -> String {
    match error.kind() {
        ErrorKind::PermissionDenied(denied) => format!("{error}; {}", denied.advice()),
        _ => error.to_string(),
    }
}

/// Pastes into the open prompt. Without one the text is dropped, because it would trigger key
/// bindings.
fn paste(model: &mut Model, text: &str) -> Option<Effect> {
    for c in text.chars().filter(|c| !c.is_control()) {
        if let Some(action @ Action::Command(Command::Edit(_))) = model.action_for_key(Key::Char(c))
        {
            model.update(action);
        }
    }
    None
}

/// Reads in the background.
fn spawn_load(
    loading: LoadingState,
    copy: Option<PathBuf>,
    options: ReadOptions,
    events: Sender<Event>,
) {
    event::spawn_thread(events, move || {
        Event::Loaded(
            LoadedState::open(&loading.paths, copy.as_deref(), &options, &loading.progress)
                .map(Box::new),
        )
    });
}
