//! A bash script that restores the first state.

use super::inputs::{DiffInput, DiffInputs};
use crate::base::text::shell_comment;
use crate::cli::args::global::GlobalArgs;
use crate::diff::{Action, Change, Comparison, Totals};
use crate::plan::restore::{FILE_PLACEHOLDER, RestoreCommand, RestorePlanner, RestoreStep, RestoreSteps};
use std::io::{self, Write};

/// Writes nothing if the states are equal.
pub(super) fn write_script(
    inputs: &DiffInputs<'_>,
    comparison: &Comparison<'_>,
    common: &GlobalArgs,
    out: &mut dyn Write,
) -> io::Result<Totals> {
    let mut restore = RestorePlanner::new(&inputs.before.state, &inputs.after.state, common.reveal);
    // What a damaged first state lacks, or has with another value, may be right as it is in the cluster.
    let only_creates = inputs.before.is_damaged();
    let totals = comparison.run(&mut |Change { difference, .. }| {
        if !only_creates || difference.action == Action::Removed {
            restore.add(&difference);
        }
        Ok::<_, io::Error>(())
    })?;
    if totals.changes > 0 || totals.withheld > 0 {
        let all = restore.finish();
        let commands: Vec<&RestoreCommand> = commands(&all).collect();
        write_header(inputs, &commands, out)?;
        write_steps(&all, out)?;
        if !commands.is_empty() {
            writeln!(out, "\nexit \"$failed\"")?;
        }
    }
    Ok(totals)
}

fn write_steps(write_steps: &RestoreSteps, out: &mut dyn Write) -> io::Result<()> {
    for (phase, steps) in write_steps {
        writeln!(out, "\n# == {}", phase.name())?;
        for step in steps {
            match step {
                RestoreStep::Note(path, message) => {
                    let line = shell_comment(message);
                    let message = line.strip_prefix("# ").unwrap_or(&line);
                    writeln!(out, "# {path}: {message}")?;
                }
                RestoreStep::Run(command) => write_command(command, out)?,
            }
        }
    }
    Ok(())
}

fn commands(steps: &RestoreSteps) -> impl Iterator<Item = &RestoreCommand> {
    steps.values().flatten().filter_map(|step| match step {
        RestoreStep::Run(command) => Some(command),
        RestoreStep::Note(..) => None,
    })
}

fn write_header(inputs: &DiffInputs<'_>, commands: &[&RestoreCommand], out: &mut dyn Write) -> io::Result<()> {
    let state = |input: &DiffInput<'_>| shell_comment(&format!("  {input}"));
    writeln!(out, "#!/usr/bin/env bash")?;
    writeln!(out, "# Restores a cluster to the state of")?;
    writeln!(out, "{}", state(&inputs.before))?;
    writeln!(out, "# from the state of")?;
    writeln!(out, "{}", state(&inputs.after))?;
    write_damage_warnings(inputs, out)?;
    if commands.is_empty() {
        return writeln!(out, "# There is no command to run.");
    }
    let has_destructive = commands.iter().any(|command| command.is_destructive);
    let has_files = commands.iter().any(|command| command.file.is_some());
    out.write_all(
        b"# Read it first. It needs the tools of Kafka 4.4 on the PATH, and
#   BOOTSTRAP=host:port [COMMAND_CONFIG=client.properties]",
    )?;
    if has_destructive {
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
    if inputs.by_name {
        out.write_all(
            b"if [ \"${OTHER_CLUSTER:-}\" != yes ]; then
  echo 'these are states of two clusters: not run without OTHER_CLUSTER=yes' >&2
  exit 2
fi
",
        )?;
    }
    if has_files {
        out.write_all(b"file=$(mktemp)\ntrap 'rm \"$file\"' EXIT\n")?;
    }
    if has_destructive {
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
fn write_damage_warnings(inputs: &DiffInputs<'_>, out: &mut dyn Write) -> io::Result<()> {
    if inputs.before.is_damaged() {
        out.write_all(
            b"#
# WARNING: the files of the first state are damaged, so this script only creates what is gone.
# It deletes and resets nothing. `kraftlens verify` shows what is lost.
",
        )?;
    }
    if inputs.after.is_damaged() {
        out.write_all(
            b"#
# WARNING: the files of the second state are damaged. The cluster may still have what this script
# creates, and newer values than it sets back. `kraftlens verify` shows what is lost.
",
        )?;
    }
    if inputs.is_damaged() {
        writeln!(out, "#")?;
    }
    Ok(())
}

fn write_command(command: &RestoreCommand, out: &mut dyn Write) -> io::Result<()> {
    if let Some(content) = &command.file {
        // The delimiter cannot occur in JSON or properties files.
        write!(out, "cat > {FILE_PLACEHOLDER} <<'END'\n{content}END\n")?;
    }
    writeln!(out, "{}{}", if command.is_destructive { "destroy " } else { "" }, command.to_shell())
}
