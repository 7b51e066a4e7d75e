//! The `shell` command: `--compat` compared with kafka-metadata-shell 4.3.1, and the interactive
//! prompt.

use crate::support::{files, project, samples};
use kraftlens::internal::image::State;
use kraftlens::internal::log::{Log, LogOptions};
use kraftlens::internal::query::tree::{Node, Secrets, TopicsBy, Tree};
use portable_pty::{Child, CommandBuilder, MasterPty, PtySize, native_pty_system};
use std::io::{Read as _, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::sync::{Arc, mpsc};
use std::time::{Duration, Instant};

fn kraftlens() -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_kraftlens"));
    command.env_clear();
    command
}

#[derive(serde::Deserialize)]
struct Recorded {
    args: Vec<String>,
    stdout: String,
    exit: i32,
}

/// Kafka's shell exits with an exception and status 1 on a name that it lists but cannot look up.
/// Ours continues, so in that case Kafka's output must be a prefix of ours.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn batch_commands_match_kafka() {
    let mut runs = 0;
    for golden in files("shell.jsonl") {
        for line in golden.text().lines() {
            let recorded: Recorded = serde_json::from_str(line).unwrap();
            if recorded.args.iter().any(|arg| arg.contains("local")) {
                continue;
            }
            let ours = kraftlens()
                .args(["shell", "--snapshot"])
                .arg(&golden.sample)
                .args(["--compat", "--reveal", "--"])
                .args(&recorded.args)
                .output()
                .unwrap();
            let stdout = String::from_utf8(ours.stdout).unwrap();
            let what = format!("{}: {:?}", golden.name(), recorded.args);
            if recorded.exit == 0 {
                assert_eq!(stdout, recorded.stdout, "{what}");
            } else {
                assert!(stdout.starts_with(&recorded.stdout), "{what}: {stdout}");
                assert!(stdout.len() > recorded.stdout.len(), "{what}");
            }
            runs += 1;
        }
    }
    assert_eq!(runs, 68);
}

/// A snapshot with topics, quotas and configs.
fn snapshot() -> PathBuf {
    samples().join(
        "kafka-3.9.2-static/controller-3001/__cluster_metadata-0/\
         00000000000000000152-0000000001.checkpoint",
    )
}

fn run_shell(args: &[&str]) -> (String, String, i32) {
    decode_output(kraftlens().args(args).output().unwrap())
}

fn decode_output(output: Output) -> (String, String, i32) {
    let text = |bytes| String::from_utf8(bytes).unwrap();
    let status = output.status.code().expect("the process was killed by a signal");
    (text(output.stdout), text(output.stderr), status)
}

/// Like the goldens, the expected output was taken from runs of Kafka's shell.
#[test]
fn compat_errors_match_kafka() {
    let file = snapshot();
    for (args, stdout, status) in [
        (&["ca", "/x"][..], "invalid choice: 'ca': did you mean 'cat'?\n", 2),
        (&["c"], "too few arguments\n", 2),
        (&["LS"], "invalid choice: 'LS' (choose from 'cat', 'find', 'ls', 'tree')\n", 2),
        (&["pwd"], "invalid choice: 'pwd' (choose from 'cat', 'find', 'ls', 'tree')\n", 2),
        (&["", "ls"], "invalid choice: '' (choose from 'cat', 'find', 'ls', 'tree')\n", 2),
        (&["cat", ""], "too few arguments\n", 2),
        (&["ls", "", ""], "image\nlocal\n", 0),
        (&["ls", "-1"], "ls: -1: no such file or directory.\n", 2),
        (&["cat", "-"], "cat: -: No such file or directory.\n", 2),
        (
            &["ls", "/image/cluster/brokers/1", "/image/cluster/brokers/+2", "/image/acls"],
            "1\n+2\n\nacls:\nbyId\n",
            0,
        ),
        (&["ls", "/nope", "/image/acls"], "ls: /nope: no such file or directory.\nbyId\n", 2),
        (
            &["find", "./image/producerIds/"],
            "./image/producerIds/\n./image/producerIds//nextProducerId\n",
            0,
        ),
        (&["ls", "/..", "/./"], "/:\nimage\nlocal\n\n/:\nimage\nlocal\n", 0),
        (&["ls", "local"], "commitId\nversion\n", 0),
        (
            &["ls", "/image/{cl*,acls}"],
            "acls:\nbyId\n\nclientQuotas:\n\nuser(alice)\n\ncluster:\nbrokers\ncontrollers\n",
            0,
        ),
        (&["ls", "/image/{acls,{a}}"], "ls: /image/{acls,{a}}: no such file or directory.\n", 2),
        (&["ls", "/image/\\prov*"], "provenance\n", 0),
        (
            &["tree", "/image/clientQuotas"],
            ":\nuser(alice):\n  producer_byte_rate:\n    1048576.0\n",
            0,
        ),
    ] {
        let run = kraftlens()
            .args(["shell", "--compat", "--snapshot"])
            .arg(&file)
            .arg("--")
            .args(args)
            .output()
            .unwrap();
        let (out, _, actual_status) = decode_output(run);
        assert_eq!((out.as_str(), actual_status), (stdout, status), "{args:?}");
    }
}

#[test]
fn relative_at_counts_from_the_shells_own_log() {
    let path = crate::support::samples().join("kafka-4.4.0-dynamic/controller-3001");
    let path = path.to_str().unwrap();
    let (expected, ..) = run_shell(&["cat", path, "/image/provenance", "--at", "-5s"]);
    assert_ne!(expected, run_shell(&["cat", path, "/image/provenance"]).0);
    for input in [&[path][..], &["--snapshot", path]] {
        let (out, err, status) =
            run_shell(&[&["shell", "--at", "-5s"], input, &["cat", "/image/provenance"]].concat());
        assert_eq!((out.as_str(), status), (expected.as_str(), 0), "{err}");
    }
}

#[test]
fn path_is_accepted_in_three_positions() {
    let file = snapshot();
    let file = file.to_str().unwrap();
    let expected = "offset 56, epoch 1, time 2026-11-30T06:40:51.51Z[UTC]\n";
    for args in [
        &["shell", file, "--compat", "cat", "/image/provenance"][..],
        &["shell", "--compat", file, "cat", "/image/provenance"],
        &["shell", "--compat", "-s", file, "cat", "/image/provenance"],
        &["shell", "--compat", file, "--", "cat", "/image/provenance"],
        &["shell", "--compat", "--", file, "cat", "/image/provenance"],
    ] {
        assert_eq!(run_shell(args), (expected.to_owned(), String::new(), 0), "{args:?}");
    }
    let (out, _, status) = run_shell(&["shell", file, "ls", "/image/topics", "--format", "jsonl"]);
    assert!(out.starts_with('{') && status == 0, "{out}");
}

#[test]
fn piped_lines_go_on_after_invalid_utf8() {
    let mut shell = kraftlens();
    let mut child = shell
        .arg("shell")
        .arg(snapshot())
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    child.stdin.take().unwrap().write_all(b"cd \xff\ncd /image\r\npwd\n").unwrap();
    let output = child.wait_with_output().unwrap();
    assert_eq!((&output.stdout[..], output.status.success()), (&b"/image\n"[..], false));
}

/// The expected output is what Kafka's interactive shell printed for the same lines, without its
/// prompts.
#[test]
fn piped_lines_match_kafka_prompt() {
    let mut child = kraftlens()
        .args(["shell", "--compat"])
        .arg(snapshot())
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let lines = "c\ncd /image /x\ncd /image\npwd\ncd nope\ncd provenance\ncd\npwd\nhistory 2\n\
        history x\nhistory 1 2\nman nope\nls -x\n''\ncat \"/image/producerIds/nextProducerId\"\n\
        cat '/image/prov'enance\ncd image/c*\npwd\ncd ../..\npwd\nhi\nexit\npwd\n";
    child.stdin.take().unwrap().write_all(lines.as_bytes()).unwrap();
    let (out, ..) = decode_output(child.wait_with_output().unwrap());
    assert_eq!(
        out,
        "Loading...\nStarting...\n[ Kafka Metadata Shell ]\n\
         ambiguous command: c could match cat, cd\n\
         unrecognized arguments: '/x'\n\
         /image\n\
         cd: nope: no such directory.\n\
         cd: provenance: not a directory.\n\
         /\n    7  pwd\n    8  history 2\n\
         argument numEntriesToShow: could not convert 'x' to Integer (For input string: \"x\")\n\
         unrecognized arguments: '2'\n\
         man: unknown command nope. Type help to get a list of commands.\n\
         unrecognized arguments: '-x'\n\
         1000\n\
         offset 56, epoch 1, time 2026-11-30T06:40:51.51Z[UTC]\n\
         /image/configs\n/\n\
         invalid choice: 'hi': did you mean 'history'?\n"
    );
}

/// The shell running on a pseudo-terminal, and the emulated screen.
struct Terminal {
    master: Box<dyn MasterPty + Send>,
    keys: Box<dyn Write + Send>,
    output: mpsc::Receiver<Vec<u8>>,
    screen: vt100::Parser,
    child: Box<dyn Child + Send + Sync>,
}

/// Long enough for a busy machine. Only a failing test waits this long.
const DEADLINE: Duration = Duration::from_secs(60);

impl Terminal {
    fn open(state: &Path, args: &[&str]) -> Self {
        let mut command = CommandBuilder::new(env!("CARGO_BIN_EXE_kraftlens"));
        command.env_clear();
        command.env("TERM", "xterm");
        command.env("XDG_STATE_HOME", state);
        command.env("HOME", state);
        command.cwd(project());
        command.arg("shell");
        command.args(args);
        command.arg(snapshot());
        Self::spawn(command)
    }

    fn spawn(command: CommandBuilder) -> Self {
        let size = PtySize { rows: 24, cols: 80, pixel_width: 0, pixel_height: 0 };
        let pair = native_pty_system().openpty(size).unwrap();
        let child = pair.slave.spawn_command(command).unwrap();
        drop(pair.slave);
        let mut reader = pair.master.try_clone_reader().unwrap();
        let (send, output) = mpsc::channel();
        std::thread::spawn(move || {
            let mut bytes = [0; 4096];
            while let Ok(length @ 1..) = reader.read(&mut bytes) {
                if send.send(bytes[..length].to_vec()).is_err() {
                    break;
                }
            }
        });
        Self {
            keys: pair.master.take_writer().unwrap(),
            master: pair.master,
            output,
            screen: vt100::Parser::new(24.try_into().unwrap(), 80.try_into().unwrap(), 1000),
            child,
        }
    }

    fn text(&self) -> String {
        self.screen.screen().contents()
    }

    fn wait_until(&mut self, what: &str, done: impl Fn(&str) -> bool) {
        let end = Instant::now() + DEADLINE;
        while !done(self.text().trim_end()) {
            let left = end.saturating_duration_since(Instant::now());
            let bytes = self.output.recv_timeout(left);
            let bytes =
                bytes.unwrap_or_else(|_| panic!("timed out waiting for {what}:\n{}", self.text()));
            self.screen.process(&bytes);
        }
    }

    /// Waits until the screen text ends with `end`.
    fn wait_for_suffix(&mut self, end: &str) {
        self.wait_until(end, |text| text.ends_with(end));
    }

    fn type_in(&mut self, keys: &str) {
        self.keys.write_all(keys.as_bytes()).unwrap();
        self.keys.flush().unwrap();
    }

    /// Clears the screen and waits for the empty prompt.
    fn clear(&mut self) {
        self.type_in("\x0c");
        self.wait_until("an empty prompt", |text| text.ends_with(">>") && !text.contains('\n'));
    }

    fn resize(&mut self, cols: u16) {
        let size = PtySize { rows: 24, cols, pixel_width: 0, pixel_height: 0 };
        self.master.resize(size).unwrap();
        self.screen.screen_mut().set_size(24.try_into().unwrap(), cols.try_into().unwrap());
    }

    fn status(mut self) -> u32 {
        let exit_status = self.child.wait().unwrap();
        exit_status.exit_code()
    }
}

/// A command whose input is a pipe, and the other end of that.
fn cat_of_pipe(dir: &Path) -> (Terminal, std::fs::File) {
    let input = dir.join("input");
    assert!(Command::new("mkfifo").arg(&input).status().unwrap().success());
    let mut command = CommandBuilder::new(env!("CARGO_BIN_EXE_kraftlens"));
    command.env("TERM", "xterm");
    command.cwd(dir);
    command.args(["cat", "--no-pager", "input", "/image/provenance", "-o", "kafka"]);
    let terminal = Terminal::spawn(command);
    (terminal, std::fs::OpenOptions::new().write(true).open(input).unwrap())
}

/// The input stalls until the test has seen the spinner.
#[test]
fn a_waiting_terminal_shows_progress_and_then_only_the_answer() {
    let dir = tempfile::tempdir().unwrap();
    let (mut terminal, mut input) = cat_of_pipe(dir.path());
    let bytes = std::fs::read(snapshot()).unwrap();

    // Until the first byte, the writer may be asking for a password.
    assert!(terminal.output.recv_timeout(Duration::from_secs(1)).is_err());
    input.write_all(&bytes[..1]).unwrap();
    terminal.wait_for_suffix("working");

    input.write_all(&bytes[1..]).unwrap();
    drop(input);
    terminal.wait_for_suffix("[UTC]");
    assert!(terminal.text().starts_with("offset "), "{}", terminal.text());
    assert!(!terminal.text().contains("working"), "{}", terminal.text());
}

#[test]
fn ctrl_c_erases_the_progress() {
    let dir = tempfile::tempdir().unwrap();
    let (mut terminal, mut input) = cat_of_pipe(dir.path());
    input.write_all(&[0]).unwrap();
    terminal.wait_for_suffix("working");

    terminal.type_in("\x03");
    terminal.wait_until("an empty screen", |text| matches!(text, "" | "^C"));
    assert_ne!(terminal.status(), 0);
}

#[test]
fn prompt_completes_edits_remembers_and_exits() {
    let state = tempfile::tempdir().unwrap();
    let mut prompt = Terminal::open(state.path(), &[]);
    prompt.wait_for_suffix(">>");
    assert!(!state.path().join("kraftlens").exists(), "nothing was typed yet");

    // Tab completion: a command, directories with a trailing slash, and a leaf with a trailing
    // space.
    prompt.type_in("pw\t");
    prompt.wait_for_suffix(">> pwd");
    prompt.type_in("\r");
    prompt.wait_for_suffix("/\n/ >>");
    prompt.type_in("cd /im\tto\tbyN\tor\t\r");
    prompt.wait_for_suffix("/image/topics/byName/orders/\n/image/topics/byName/orders >>");
    prompt.type_in("cat na\t\r");
    prompt.wait_until("the name", |text| {
        text.contains("orders\n") && text.ends_with("\n/image/topics/byName/orders >>")
    });

    // With several matches, the first Tab completes the common prefix and the second lists them.
    prompt.clear();
    prompt.type_in("ls /image/topics/by\t\t");
    prompt
        .wait_until("both completions", |text| text.contains("byId/") && text.contains("byName/"));
    // Ctrl-C drops the line.
    prompt.type_in("\x03");
    prompt.wait_for_suffix("\n/image/topics/byName/orders >>");

    // Line editing: Ctrl-A, insert a letter, Ctrl-E, Backspace.
    prompt.clear();
    prompt.type_in("wdd\x01p\x05\x7f\r");
    prompt.wait_for_suffix(">> pwd\n/image/topics/byName/orders\n/image/topics/byName/orders >>");

    // An unknown command.
    prompt.clear();
    prompt.type_in("lss\r");
    prompt.wait_until("the error message", |text| text.contains("error: unknown command 'lss'"));
    prompt.wait_for_suffix(">>");

    // History: two lines back.
    prompt.clear();
    prompt.type_in("\x1b[A\x1b[A");
    prompt.wait_for_suffix(">> pwd");
    prompt.type_in("\r");
    prompt.wait_for_suffix(">> pwd\n/image/topics/byName/orders\n/image/topics/byName/orders >>");

    // The number of columns depends on the terminal width.
    prompt.type_in("cd\r");
    prompt.wait_for_suffix(">> cd\n/ >>");
    prompt.clear();
    prompt.type_in("ls image\r");
    prompt.wait_for_suffix(
        "acls          cluster  delegationToken  producerIds  scram\n\
                 clientQuotas  configs  features         provenance   topics\n/ >>",
    );
    prompt.resize(30);
    prompt.clear();
    prompt.type_in("ls image\r");
    prompt.wait_until("two columns", |text| {
        text.contains("acls             features\n") && text.ends_with("\n/ >>")
    });

    prompt.type_in("\x04");
    assert_eq!(prompt.status(), 0);

    // The history is kept for the next run.
    let mut again = Terminal::open(state.path(), &[]);
    again.wait_for_suffix(">>");
    again.type_in("\x1b[A");
    again.wait_for_suffix(">> ls image");
    again.type_in("\x03");
    again.wait_for_suffix("\n/ >>");
    again.type_in("exit\r");
    assert_eq!(again.status(), 0);
}

#[test]
fn compat_opens_kafka_prompt() {
    let state = tempfile::tempdir().unwrap();
    let mut prompt = Terminal::open(state.path(), &["--compat"]);
    prompt.wait_for_suffix("[ Kafka Metadata Shell ]\n>>");
    prompt.type_in("ca\t/im\tprov\t\r");
    prompt.wait_for_suffix("offset 56, epoch 1, time 2026-11-30T06:40:51.51Z[UTC]\n>>");
    prompt.type_in("\x04");
    assert_eq!(prompt.status(), 0);
}

#[test]
fn prompt_shows_the_time_unless_that_is_the_end() {
    let state = tempfile::tempdir().unwrap();
    let mut prompt = Terminal::open(state.path(), &["--at", "151"]);
    prompt.wait_for_suffix("/ @ 2026-11-30 06:40:51 UTC >>");
    prompt.type_in("\x04");
    assert_eq!(prompt.status(), 0);
}

#[test]
fn pasted_lines_run_one_by_one() {
    let state = tempfile::tempdir().unwrap();
    let mut prompt = Terminal::open(state.path(), &[]);
    prompt.wait_for_suffix(">>");
    prompt.type_in("\x1b[200~cd image\ncd topics\n\x1b[201~\r");
    prompt.wait_for_suffix("\n/image/topics >>");
    prompt.type_in("\x04");
    assert_eq!(prompt.status(), 0);
}

/// Types lines at the prompt of the demo. Returns the output and the errors.
fn type_lines(options: &[&str], lines: &str) -> (String, String) {
    let mut command = kraftlens();
    command.current_dir(project()).args(["shell", "sample-snapshots/demo"]).args(options);
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().unwrap();
    child.stdin.take().unwrap().write_all(lines.as_bytes()).unwrap();
    let (out, err, _) = decode_output(child.wait_with_output().unwrap());
    (out, err)
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn pipe_gets_one_error_with_a_command_that_prints_the_same() {
    for command in ["ls", "ls byName/audit", "cat broker:2", "list topics --where 'name ~ a|b'"] {
        let options = ["--at", "483000"];
        let (expected, _) = type_lines(&options, &format!("cd /image/topics\n{command}\n"));
        let (out, err) = type_lines(&options, &format!("cd /image/topics\n{command}|grep x\n"));
        assert_eq!((out.as_str(), err.matches("error:").count()), ("", 1), "{err}");

        let outside = err.split_once(": kraftlens ").unwrap().1.rsplit_once(" |grep x").unwrap().0;
        let ran = kraftlens().current_dir(project()).args(shlex::split(outside).unwrap()).output();
        assert_eq!(decode_output(ran.unwrap()).0, expected, "{outside}");
    }
}

#[test]
fn redirection_gets_the_same_error_as_a_pipe() {
    let (out, err) = type_lines(&[], "ls > x\n");
    assert_eq!((out.as_str(), err.matches("error:").count()), ("", 1), "{err}");
    assert!(err.trim_end().ends_with(" ls > x"), "{err}");

    let (_, err) = type_lines(&[], "list topics --where 'partitions > 3'\n");
    assert!(!err.contains("error:"), "{err}");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn the_commands_in_hints_work_at_the_prompt() {
    let (_, err) = type_lines(&[], "ls -l\ncat zzzzzz\nlist nothing\nexplain zz\n");
    assert_eq!(err.matches("error:").count(), 4, "{err}");
    assert!(!err.contains("-- -l"), "{err}");

    let mut hints = err.split('`').skip(1).step_by(2).filter(|it| it.starts_with("kraftlens "));
    assert!(hints.clone().count() >= 3, "{err}");
    let (_, err) = type_lines(&[], &(itertools::join(&mut hints, "\n") + "\n"));
    assert!(!err.contains("error:"), "{err}");
}

#[test]
fn usage_at_the_prompt_has_no_path() {
    let (out, _) = type_lines(&[], "help ls\nhelp diff\n");
    let usages = Vec::from_iter(out.lines().filter_map(|line| line.strip_prefix("Usage: ")));
    let expected = ["ls [OPTIONS] [ENTRY]...", "diff [OPTIONS] [BEFORE]"];
    assert_eq!(usages, expected);
}

#[test]
fn prompt_works_without_state_dir() {
    let state = tempfile::NamedTempFile::new().unwrap();
    let mut prompt = Terminal::open(state.path(), &[]);
    prompt.wait_for_suffix(">>");
    prompt.type_in("pwd\r");
    prompt.wait_for_suffix("/\n/ >>");
    prompt.type_in("\x04");
    assert_eq!(prompt.status(), 0);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn names_are_completed_among_a_hundred_thousand() {
    let dir = tempfile::tempdir().unwrap();
    let file = crate::support::large::write_snapshot(dir.path(), 100_000, 1);
    let state = State::read(Arc::new(Log::open(&file, &LogOptions::default()).unwrap()));
    let tree = Tree::new(&state, Secrets::Masked);
    for (by, prefix, total, common) in [
        (TopicsBy::Name, "", 100_000, "team-"),
        (TopicsBy::Name, "team-07.topic-0", 2_000, "team-07.topic-0"),
        (TopicsBy::Name, "team-07.topic-012357", 1, "team-07.topic-012357"),
        (TopicsBy::Id, "", 100_000, "AAAAAFyhq"),
    ] {
        let found = tree.complete(&Node::TopicsBy(by), prefix, 1000);
        assert_eq!(found.total, total, "{prefix}");
        assert!(found.common_prefix.starts_with(common), "{prefix}: {}", found.common_prefix);
        assert_eq!(found.first_matches.len(), total.min(1000));
        assert!(found.first_matches.is_sorted_by(|a, b| a.0 < b.0));
    }
}
