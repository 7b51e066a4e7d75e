//! A bash script that restores the first state.

use super::Input;
use crate::cli::outcome::Failure;
use crate::diff::restore::{Arg, Command, Restore, Step, Steps};
use crate::diff::{Action, Difference};
use crate::text::{Thousands, shell_comment, shell_word};
use std::io::{self, Write};

/// The script being built.
pub(super) struct Script<'a> {
    inputs: &'a (Input<'a>, Input<'a>),
    restore: Restore<'a>,
    /// Commands that would delete or replace an object that may be missing from the first state only because of damage.
    doubtful: Restore<'a>,
}

impl<'a> Script<'a> {
    pub(super) fn new(inputs: &'a (Input<'a>, Input<'a>), reveal: bool) -> Self {
        let restore = || Restore::between(&inputs.0.state, &inputs.1.state, reveal);
        Self { inputs, restore: restore(), doubtful: restore() }
    }

    pub(super) fn add(&mut self, difference: &Difference) {
        let lacks = matches!(difference.action, Action::Added | Action::Recreated);
        if lacks && self.inputs.0.state.problems().is_damaged() {
            self.doubtful.add(difference);
        } else {
            self.restore.add(difference);
        }
    }

    /// Writes the script, noting how many differences were left out.
    pub(super) fn write(self, left_out: u64, out: &mut dyn Write) -> Result<(), Failure> {
        let (certain, doubtful) = (self.restore.steps(), self.doubtful.steps());
        let all: Vec<&Command> = commands(&certain).chain(commands(&doubtful)).collect();
        head(self.inputs, &all, out)?;
        steps(&certain, out)?;
        if !doubtful.is_empty() {
            out.write_all(
                b"
# == NOT DONE: what the first state lacks, perhaps only because its files are damaged
# Take the # away from a command when you know that its object was not there.
",
            )?;
            let mut text = Vec::new();
            steps(&doubtful, &mut text)?;
            for line in text.split_inclusive(|byte| *byte == b'\n') {
                let mark: &[u8] = match line {
                    [b'#' | b'\n', ..] => b"",
                    _ => b"# ",
                };
                out.write_all(mark)?;
                out.write_all(line)?;
            }
        }
        if left_out > 0 {
            let count = Thousands(left_out);
            writeln!(out, "\n# {count} more differences were left out.")?;
        }
        if !all.is_empty() {
            writeln!(out, "\nexit \"$failed\"")?;
        }
        Ok(())
    }
}

fn steps(steps: &Steps, out: &mut dyn Write) -> io::Result<()> {
    for (part, steps) in steps {
        writeln!(out, "\n# == {}", part.name())?;
        for step in steps {
            match step {
                Step::Note(path, words) => {
                    let line = shell_comment(words);
                    let words = line.strip_prefix("# ").unwrap_or(&line);
                    writeln!(out, "# {path}: {words}")?;
                }
                Step::Run(command) => run(command, out)?,
            }
        }
    }
    Ok(())
}

fn commands(steps: &Steps) -> impl Iterator<Item = &Command> {
    steps.values().flatten().filter_map(|step| match step {
        Step::Run(command) => Some(command),
        Step::Note(..) => None,
    })
}

fn head(inputs: &(Input<'_>, Input<'_>), commands: &[&Command], out: &mut dyn Write) -> io::Result<()> {
    let state = |input: &Input<'_>| shell_comment(&format!("  {}", input.words()));
    writeln!(out, "#!/usr/bin/env bash")?;
    writeln!(out, "# Restores a cluster to the state of")?;
    writeln!(out, "{}", state(&inputs.0))?;
    writeln!(out, "# from the state of")?;
    writeln!(out, "{}", state(&inputs.1))?;
    damage(inputs, out)?;
    if commands.is_empty() {
        return writeln!(out, "# There is no command to run.");
    }
    let destroys = commands.iter().any(|command| command.destroys);
    let files = commands.iter().flat_map(|command| &command.args).any(|arg| matches!(arg, Arg::File(..)));
    out.write_all(
        b"# Read it first. It needs the tools of Kafka 4.4 on the PATH, and
#   BOOTSTRAP=host:port [COMMAND_CONFIG=client.properties]",
    )?;
    if destroys {
        writeln!(out, " [DELETE=yes]")?;
        writeln!(out, "# Without DELETE=yes commands that delete something or change retention are only printed.")?;
    } else {
        writeln!(out)?;
    }
    out.write_all(
        b"set -u
set -- --bootstrap-server \"${BOOTSTRAP:?host:port of a broker}\" \\
  ${COMMAND_CONFIG:+--command-config \"$COMMAND_CONFIG\"}
failed=0
trap 'failed=1; echo \"line $LINENO failed\" >&2' ERR
",
    )?;
    if super::clusters(inputs).is_some() {
        out.write_all(
            b"if [ \"${OTHER_CLUSTER:-}\" != yes ]; then
  echo 'these are states of two clusters: not run without OTHER_CLUSTER=yes' >&2
  exit 2
fi
",
        )?;
    }
    if files {
        out.write_all(b"files=$(mktemp -d)\ntrap 'rm -r \"$files\"' EXIT\n")?;
    }
    if destroys {
        out.write_all(
            b"destroy() {
  if [ \"${DELETE:-}\" = yes ]; then
    \"$@\"
  else
    printf 'not run without DELETE=yes:' >&2
    printf ' %q' \"$@\" >&2
    echo >&2
  fi
}
",
        )?;
    }
    Ok(())
}

/// Warnings to read before running the script.
fn damage(inputs: &(Input<'_>, Input<'_>), out: &mut dyn Write) -> io::Result<()> {
    let is_damaged = |input: &Input<'_>| input.state.problems().is_damaged();
    if is_damaged(&inputs.0) {
        out.write_all(
            b"#
# WARNING: the files of the first state are damaged. What they lost looks as if it had never
# been there, so nothing that this state lacks is deleted or reset: such commands are at the end,
# as comments. What is set back may be older than it was. `kraftlens verify` shows what is lost.
",
        )?;
    }
    if is_damaged(&inputs.1) {
        out.write_all(
            b"#
# WARNING: the files of the second state are damaged. The cluster may still have what this script
# creates, and newer values than it sets back. `kraftlens verify` shows what is lost.
",
        )?;
    }
    if is_damaged(&inputs.0) || is_damaged(&inputs.1) {
        writeln!(out, "#")?;
    }
    Ok(())
}

fn run(command: &Command, out: &mut dyn Write) -> io::Result<()> {
    for arg in &command.args {
        if let Arg::File(name, text) = arg {
            // The delimiter cannot occur in JSON or properties files.
            write!(out, "cat > \"$files/{name}\" <<'END'\n{text}END\n")?;
        }
    }
    if command.destroys {
        write!(out, "destroy ")?;
    }
    write!(out, "{}", command.tool)?;
    for arg in &command.args {
        match arg {
            Arg::Cluster => write!(out, " \"$@\"")?,
            Arg::Word(word) => write!(out, " {}", shell_word(word))?,
            Arg::File(name, _) => write!(out, " \"$files/{name}\"")?,
        }
    }
    writeln!(out)
}
