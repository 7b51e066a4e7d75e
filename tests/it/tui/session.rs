//! Runs a program on its own pseudo-terminal and inspects the screen.
//!
//! A frame arrives in pieces, so every assertion waits for the screen instead of reading it once.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use portable_pty::{Child, CommandBuilder, MasterPty, PtySize, native_pty_system};
use std::io::{Read as _, Write as _};
use std::path::Path;
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::{Duration, Instant};
use tempfile::TempDir;
use vt100::{MouseProtocolMode, Parser, Screen};

/// How long to wait for a screen. Long enough for a busy machine.
const TIMEOUT: Duration = Duration::from_secs(60);

/// What the terminal was asked to put on the clipboard.
#[derive(Default)]
pub(super) struct Clipboard(Vec<Vec<u8>>);

impl vt100::Callbacks for Clipboard {
    fn copy_to_clipboard(&mut self, _: &mut Screen, _: &[u8], data: &[u8]) {
        self.0.push(data.to_vec());
    }
}

/// A program on a terminal.
pub(super) struct Session {
    terminal: Parser<Clipboard>,
    output: Receiver<Vec<u8>>,
    keys: Box<dyn std::io::Write + Send>,
    child: Box<dyn Child + Send + Sync>,
    master: Box<dyn MasterPty + Send>,
    modes: String,
    /// The program's HOME, where it stores its state.
    _home: TempDir,
}

impl Session {
    /// Browses a path on a screen of 100 columns and 30 rows.
    pub(super) fn browse(path: impl AsRef<Path>) -> Self {
        Self::browse_with(path, &[])
    }

    /// Browses a path with more arguments.
    pub(super) fn browse_with(path: impl AsRef<Path>, more: &[&str]) -> Self {
        Self::start(env!("CARGO_BIN_EXE_kraftlens"), |command| {
            command.arg(path.as_ref());
            command.args(more);
        })
    }

    /// Starts a shell with job control, in which `kraftlens` runs the binary under test.
    pub(super) fn shell() -> Self {
        let mut session = Self::start("sh", |command| {
            command.arg("-i");
            command.env("PS1", "ready> ");
        });
        session.wait_for("ready>");
        session.line(&format!("kraftlens() {{ {} \"$@\"; }}", env!("CARGO_BIN_EXE_kraftlens")));
        session
    }

    /// Starts a program.
    pub(super) fn start(program: &str, prepare: impl FnOnce(&mut CommandBuilder)) -> Self {
        let home = tempfile::tempdir().unwrap();
        let pair = native_pty_system().openpty(size(100, 30)).unwrap();
        let mut command = CommandBuilder::new(program);
        command.env_clear();
        command.env("TERM", "xterm-256color");
        command.env("PAGER", "cat");
        command.env("HOME", home.path());
        command.env("PATH", std::env::var_os("PATH").unwrap_or_default());
        command.cwd(crate::support::project());
        prepare(&mut command);
        let modes = format!("{:?}", pair.master.get_termios());
        let child = pair.slave.spawn_command(command).unwrap();
        let mut reader = pair.master.try_clone_reader().unwrap();
        let (send, output) = channel();
        std::thread::spawn(move || {
            let mut bytes = [0; 1 << 14];
            while let Ok(length @ 1..) = reader.read(&mut bytes) {
                if send.send(bytes[..length].to_vec()).is_err() {
                    return;
                }
            }
        });
        Self {
            terminal: terminal(100, 30),
            output,
            keys: pair.master.take_writer().unwrap(),
            child,
            master: pair.master,
            modes,
            _home: home,
        }
    }

    /// Presses keys: literal characters, and named keys in angle brackets.
    pub(super) fn press(&mut self, keys: &str) -> &mut Self {
        let mut bytes = keys.to_owned();
        for (name, sent) in [
            ("<Enter>", "\r"),
            ("<Tab>", "\t"),
            ("<BS>", "\x7f"),
            ("<Up>", "\x1b[A"),
            ("<Down>", "\x1b[B"),
            ("<Right>", "\x1b[C"),
            ("<Left>", "\x1b[D"),
            ("<C-c>", "\x03"),
            ("<C-u>", "\x15"),
            ("<C-z>", "\x1a"),
            // A bare ESC would merge with a second one.
            ("<Esc>", "\x1b[27u"),
        ] {
            bytes = bytes.replace(name, sent);
        }
        self.send(bytes.as_bytes());
        self
    }

    /// Waits until no prompt is open (Ctrl-C would only cancel it), then quits with Ctrl-C. The
    /// status must be 0.
    pub(super) fn quit(&mut self) {
        self.wait_for("? help").press("<C-c>");
        assert_eq!(self.wait_for_exit(), Ok(0));
    }

    /// Sends bytes as a terminal would.
    pub(super) fn send(&mut self, bytes: &[u8]) {
        self.keys.write_all(bytes).unwrap();
        self.keys.flush().unwrap();
    }

    /// Types a line in a shell.
    pub(super) fn line(&mut self, line: &str) -> &mut Self {
        self.press(line).press("<Enter>")
    }

    /// Waits until the screen contains `text`.
    pub(super) fn wait_for(&mut self, text: &str) -> &mut Self {
        self.wait_until(&format!("{text:?} is visible"), |screen| screen.contents().contains(text))
    }

    /// Waits until the screen no longer contains `text`.
    pub(super) fn wait_for_absence(&mut self, text: &str) -> &mut Self {
        self.wait_until(&format!("{text:?} is gone"), |screen| !screen.contents().contains(text))
    }

    /// Waits until the screen satisfies `condition`.
    pub(super) fn wait_until(
        &mut self,
        description: &str,
        condition: impl Fn(&Screen) -> bool,
    ) -> &mut Self {
        let deadline = Instant::now() + TIMEOUT;
        while !condition(self.terminal.screen()) {
            let left = deadline.saturating_duration_since(Instant::now());
            match self.output.recv_timeout(left) {
                Ok(bytes) => self.terminal.process(&bytes),
                Err(error) => {
                    let reason = match error {
                        RecvTimeoutError::Timeout => "timed out",
                        RecvTimeoutError::Disconnected => "the program exited",
                    };
                    panic!(
                        "{reason} while waiting for: {description}\n{}",
                        self.terminal.screen().contents()
                    );
                }
            }
        }
        self
    }

    /// Waits until the program has entered full-screen mode, or has left it and reset all related
    /// terminal modes.
    pub(super) fn wait_for_full_screen(&mut self, is_active: bool) -> &mut Self {
        self.wait_until(&format!("full-screen mode is {is_active}"), |screen| {
            let modes = [
                screen.alternate_screen(),
                screen.hide_cursor(),
                screen.bracketed_paste(),
                screen.mouse_protocol_mode() != MouseProtocolMode::None,
            ];
            modes == [is_active; 4]
        })
    }

    /// Whether the termios settings, such as line editing and echo, are the same as before the
    /// program started.
    pub(super) fn has_original_modes(&self) -> bool {
        format!("{:?}", self.master.get_termios()) == self.modes
    }

    /// What was copied so far.
    pub(super) fn copied(&self) -> Vec<String> {
        let texts = self.terminal.callbacks().0.iter().map(|data| {
            let bytes = STANDARD.decode(data);
            String::from_utf8(bytes.unwrap()).unwrap()
        });
        texts.collect()
    }

    /// Resizes the terminal.
    pub(super) fn resize(&mut self, columns: u16, rows: u16) -> &mut Self {
        self.terminal.set_size(rows.try_into().unwrap(), columns.try_into().unwrap());
        self.master.resize(size(columns, rows)).unwrap();
        self
    }

    /// The program's process id.
    pub(super) fn pid(&self) -> u32 {
        self.child.process_id().unwrap()
    }

    /// The ID of the terminal's foreground job, for programs started from a shell.
    pub(super) fn foreground_pid(&self) -> u32 {
        let leader = self.master.process_group_leader().unwrap();
        leader.try_into().unwrap()
    }

    /// Waits for the program to exit. Returns its status, or the name of the signal that killed it.
    /// Asserts that the terminal was restored.
    pub(super) fn wait_for_exit(&mut self) -> Result<u32, String> {
        // Wait for the end of the output first, because `wait` has no timeout.
        loop {
            match self.output.recv_timeout(TIMEOUT) {
                Ok(bytes) => self.terminal.process(&bytes),
                Err(RecvTimeoutError::Disconnected) => break,
                Err(RecvTimeoutError::Timeout) => {
                    panic!("the program does not exit:\n{}", self.terminal.screen().contents());
                }
            }
        }
        let status = self.child.wait().unwrap();
        self.wait_for_full_screen(false);
        assert!(self.has_original_modes(), "{:?}", self.master.get_termios());
        match status.signal() {
            Some(name) => Err(name.to_owned()),
            None => Ok(status.exit_code()),
        }
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        // Do not leave the process running after a failed test.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Sends a signal by its short name.
pub(super) fn signal(name: &str, pid: u32) {
    let sent =
        std::process::Command::new("sh").args(["-c", &format!("kill -s {name} {pid}")]).status();
    assert!(sent.unwrap().success(), "{name} to {pid}");
}

fn terminal(columns: u16, rows: u16) -> Parser<Clipboard> {
    let rows = rows.try_into().unwrap();
    let columns = columns.try_into().unwrap();
    Parser::new_with_callbacks(rows, columns, 0, Clipboard::default())
}

fn size(cols: u16, rows: u16) -> PtySize {
    PtySize { rows, cols, pixel_width: 0, pixel_height: 0 }
}
