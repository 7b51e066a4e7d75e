//! The terminal: the one file that knows crossterm. It takes the screen, gives it back whatever
//! happens, and turns terminal input into events.

pub(crate) mod clipboard;
pub(crate) mod signals;

use super::app::Action;
use super::event::{Event, spawn_thread};
use crate::tui::keymap::Key;
use crossterm::event::{
    self, EnableBracketedPaste, EnableMouseCapture, KeyCode, KeyEvent, KeyModifiers, MouseButton,
    MouseEvent, MouseEventKind,
};
use crossterm::terminal::{self, EnterAlternateScreen};
use crossterm::{cursor, execute, style};
use ratatui::backend::CrosstermBackend;
use ratatui::{Frame, Terminal};
use std::io::{self, Stdout, Write as _};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::Sender;
use std::time::{Duration, Instant};

/// Lines that one turn of the wheel scrolls.
const WHEEL_LINES: isize = 3;
/// Two clicks on one cell within this time are a double click.
const DOUBLE_CLICK_TIME: Duration = Duration::from_millis(400);
/// How long an exit waits for a frame in flight. Long enough for a busy machine.
const FRAME_TIMEOUT: Duration = Duration::from_secs(2);

/// The screen, taken from the shell until it is dropped.
pub(super) struct TerminalSession(Terminal<CrosstermBackend<Stdout>>);

impl TerminalSession {
    /// Takes the screen.
    pub(super) fn open() -> io::Result<Self> {
        // The theme has handled NO_COLOR already.
        style::force_color_output(true);
        enter_full_screen().map(Self)
    }

    /// Columns and rows.
    pub(super) fn size(&self) -> io::Result<(u16, u16)> {
        let size = self.0.size()?;
        Ok((size.width, size.height))
    }

    /// Draws a frame, unless that was the last one.
    pub(super) fn draw(&mut self, view: impl FnOnce(&mut Frame<'_>)) -> io::Result<()> {
        IS_DRAWING.store(true, Ordering::SeqCst);
        let drawn = if IS_DRAWING_STOPPED.load(Ordering::SeqCst) {
            Ok(())
        } else {
            self.0.draw(view).map(|_| ())
        };
        IS_DRAWING.store(false, Ordering::SeqCst);
        drawn
    }

    /// Asks the terminal to put a text on the clipboard.
    pub(super) fn copy_to_clipboard(&mut self, text: &str) -> io::Result<()> {
        let in_tmux = std::env::var_os("TMUX").is_some();
        let mut out = io::stdout();
        out.write_all(clipboard::osc52(text, in_tmux).as_bytes())?;
        out.flush()
    }

    /// Gives the shell its own screen until the process is continued, where the system has job
    /// control.
    pub(super) fn suspend(&mut self) -> io::Result<Action> {
        flush_and_restore();
        signals::suspend_process();
        self.resume()
    }

    /// Sets up the screen again after a suspend, and returns its size, which may have changed.
    pub(super) fn resume(&mut self) -> io::Result<Action> {
        // Else the terminal counts as raw already.
        let _ = terminal::disable_raw_mode();
        // A new one draws all. `Terminal::clear` would ask for the cursor's position, and the
        // thread that reads the keys would take the answer.
        self.0 = enter_full_screen()?;
        self.size().map(|(columns, rows)| Action::Resize(columns, rows))
    }
}

/// Panic messages of background threads.
static BACKGROUND_PANICS: Mutex<Vec<String>> = Mutex::new(Vec::new());

/// Restores the terminal before this thread's panic message is printed. Other threads save theirs
/// for [`background_panic_text`], because they cannot write to the screen.
pub(super) fn install_panic_hook() {
    let owner = std::thread::current().id();
    let default_hook = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        if std::thread::current().id() == owner {
            flush_and_restore();
            default_hook(panic);
        } else if let Ok(mut messages) = BACKGROUND_PANICS.lock() {
            messages.push(panic.to_string());
        }
    }));
}

pub(super) fn background_panic_text() -> String {
    BACKGROUND_PANICS.lock().map_or_else(|_| String::new(), |messages| messages.join("; "))
}

impl Drop for TerminalSession {
    fn drop(&mut self) {
        flush_and_restore();
    }
}

/// Whether the screen is taken.
static IS_FULL_SCREEN: AtomicBool = AtomicBool::new(false);
/// Whether a frame is on its way to the terminal.
static IS_DRAWING: AtomicBool = AtomicBool::new(false);
/// Whether drawing has stopped permanently.
static IS_DRAWING_STOPPED: AtomicBool = AtomicBool::new(false);

/// Gives the screen back for good, from any thread, and returns whether it was taken. Safe in a
/// signal handler.
///
/// A frame in flight would land on the shell's screen and hide its cursor, so it may finish first.
/// The wait is bounded, because this may have interrupted that very frame.
pub(crate) fn restore_terminal_before_exit() -> bool {
    IS_DRAWING_STOPPED.store(true, Ordering::SeqCst);
    let deadline = Instant::now() + FRAME_TIMEOUT;
    while IS_DRAWING.load(Ordering::SeqCst) && Instant::now() < deadline {
        std::thread::sleep(Duration::from_millis(10));
    }
    restore_terminal()
}

fn enter_full_screen() -> io::Result<Terminal<CrosstermBackend<Stdout>>> {
    IS_FULL_SCREEN.store(true, Ordering::SeqCst);
    let entered = terminal::enable_raw_mode().and_then(|()| {
        execute!(
            io::stdout(),
            EnterAlternateScreen,
            terminal::Clear(terminal::ClearType::All),
            EnableMouseCapture,
            EnableBracketedPaste,
            cursor::Hide
        )
    });
    entered
        .and_then(|()| Terminal::new(CrosstermBackend::new(io::stdout())))
        .inspect_err(|_| flush_and_restore())
}

/// Restores the terminal, ignoring errors.
fn flush_and_restore() {
    let _ = io::stdout().flush();
    restore_terminal();
}

/// Restores the terminal if needed, and returns whether it was. Safe in a signal handler: only
/// `tcsetattr` takes a lock, which is otherwise held just while the mode changes.
fn restore_terminal() -> bool {
    use std::os::fd::AsFd as _;
    /// The end of a sequence that was cut, pasting, mouse, styles, the shell's own screen, the
    /// cursor.
    const RESET_SEQUENCES: &[u8] = b"\x1b\\\x1b[?2004l\
        \x1b[?1006l\x1b[?1015l\x1b[?1003l\x1b[?1002l\x1b[?1000l\
        \x1b[0m\x1b[?1049l\x1b[?25h";
    if !IS_FULL_SCREEN.swap(false, Ordering::SeqCst) {
        return false;
    }
    if let Ok(out) = io::stdout().as_fd().try_clone_to_owned() {
        let _ = std::fs::File::from(out).write_all(RESET_SEQUENCES);
    }
    let _ = terminal::disable_raw_mode();
    true
}

/// Sends terminal input, until nobody listens or the terminal is gone.
pub(super) fn spawn_input_reader(events: Sender<Event>) {
    spawn_thread(events.clone(), move || {
        let mut last_click = None;
        while let Ok(event) = event::read() {
            let converted = match event {
                event::Event::Key(key) if key.is_press() || key.is_repeat() => {
                    split_alt_into_escape(key).into_iter().flatten().map(Event::Key).collect()
                }
                event::Event::Mouse(mouse) => {
                    Vec::from_iter(convert_mouse(mouse, &mut last_click).map(Event::Action))
                }
                event::Event::Resize(columns, rows) => {
                    vec![Event::Action(Action::Resize(columns, rows))]
                }
                event::Event::Paste(text) => vec![Event::Paste(text)],
                _ => Vec::new(),
            };
            if converted.into_iter().any(|event| events.send(event).is_err()) {
                break;
            }
        }
        Event::Terminate(None)
    });
}

/// Escape and the next key look like Alt and that key when they arrive together, as they do over a
/// slow connection. No binding uses Alt, so they are taken as two keys.
fn split_alt_into_escape(mut key: KeyEvent) -> [Option<Key>; 2] {
    let is_prefixed =
        matches!(key.code, KeyCode::Char(_) | KeyCode::Enter | KeyCode::Tab | KeyCode::Backspace);
    let has_escape = is_prefixed && key.modifiers.contains(KeyModifiers::ALT);
    if has_escape {
        key.modifiers.remove(KeyModifiers::ALT);
    }
    [has_escape.then_some(Key::Esc), convert_key(key)]
}

fn convert_key(key: KeyEvent) -> Option<Key> {
    let control = key.modifiers.contains(KeyModifiers::CONTROL);
    let alt = key.modifiers.contains(KeyModifiers::ALT);
    Some(match key.code {
        // What is typed before the terminal is raw comes with line feeds.
        KeyCode::Char('j') if control && !alt => Key::Enter,
        // On Windows, AltGr comes as both, and makes characters.
        KeyCode::Char(c) if control && !alt => Key::Ctrl(c.to_ascii_lowercase()),
        KeyCode::Char(c) if alt == control => Key::Char(c),
        KeyCode::Up => Key::Up,
        KeyCode::Down => Key::Down,
        KeyCode::Left if key.modifiers.contains(KeyModifiers::SHIFT) => Key::ShiftLeft,
        KeyCode::Right if key.modifiers.contains(KeyModifiers::SHIFT) => Key::ShiftRight,
        KeyCode::Left => Key::Left,
        KeyCode::Right => Key::Right,
        KeyCode::PageUp => Key::PageUp,
        KeyCode::PageDown => Key::PageDown,
        KeyCode::Home => Key::Home,
        KeyCode::End => Key::End,
        KeyCode::Tab => Key::Tab,
        KeyCode::BackTab => Key::BackTab,
        KeyCode::Enter => Key::Enter,
        KeyCode::Esc => Key::Esc,
        KeyCode::Backspace => Key::Backspace,
        KeyCode::Delete => Key::Delete,
        _ => return None,
    })
}

/// Also detects double clicks, which terminals do not report.
fn convert_mouse(
    mouse: MouseEvent,
    last_click: &mut Option<(Instant, u16, u16)>,
) -> Option<Action> {
    let column = mouse.column;
    let row = mouse.row;
    match mouse.kind {
        MouseEventKind::Down(MouseButton::Left) => {
            let double = last_click.is_some_and(|(time, x, y)| {
                (x, y) == (column, row) && time.elapsed() < DOUBLE_CLICK_TIME
            });
            // A third click is a first one again.
            *last_click = (!double).then(|| (Instant::now(), column, row));
            Some(Action::Click { column, row, double })
        }
        MouseEventKind::ScrollUp => Some(Action::Wheel { column, row, lines: -WHEEL_LINES }),
        MouseEventKind::ScrollDown => Some(Action::Wheel { column, row, lines: WHEEL_LINES }),
        _ => None,
    }
}
