//! A bash script that restores the first state.

use super::inputs::DiffInputs;
use crate::base::text::{Escaped, shell_comment};
use crate::cli::args::global::GlobalArgs;
use crate::diff::{Action, AssessedDifference, Comparison, Totals};
use crate::kafka::releases::NEWEST_RELEASE;
use crate::plan::revert::{
    RevertCommand, RevertPlanner, RevertStep, RevertSteps, TEMP_FILE_VARIABLE,
};
use std::io::{self, Write};

const BEFORE_DAMAGED_WARNING: &str = "\
#
# WARNING: the files of the first state are damaged, so this script only creates what is gone.
# It deletes and resets nothing. `kraftlens verify` shows what is lost.";

const AFTER_DAMAGED_WARNING: &str = "\
#
# WARNING: the files of the second state are damaged. The cluster may still have what this script
# creates, and newer values than those it restores. `kraftlens verify` shows what is lost.";

const SCRIPT_PREAMBLE: &str = r#"#   BOOTSTRAP=host:port [COMMAND_CONFIG=client.properties]
set -u
set -- --bootstrap-server "${BOOTSTRAP:?host:port of a broker}" \
  ${COMMAND_CONFIG:+--command-config "$COMMAND_CONFIG"}
failed=0
trap 'failed=1; echo "line $LINENO failed" >&2' ERR"#;

const OTHER_CLUSTER_GUARD: &str = r#"if [ "${OTHER_CLUSTER:-}" != yes ]; then
  echo 'these are states of two clusters: not run without OTHER_CLUSTER=yes' >&2
  exit 2
fi"#;

const TEMP_FILE_SETUP: &str = "file=$(mktemp)\ntrap 'rm \"$file\"' EXIT";

const DESTROY_FUNCTION: &str = concat!(
    "# Without DELETE=yes, commands that delete something or change retention are only printed.",
    r#"
skipped=0
destroy() {
  if [ "${DELETE:-}" = yes ]; then
    "$@"
  else
    printf 'not run without DELETE=yes:' >&2
    printf ' %q' "$@" >&2
    echo >&2
    skipped=$((skipped + 1))
  fi
}"#
);

const SKIPPED_COMMANDS_CHECK: &str = r#"if [ "$skipped" -gt 0 ]; then
  echo "the revert is incomplete: skipped $skipped of its commands; set DELETE=yes to run all" >&2
  failed=1
fi"#;

/// Writes nothing if the states are equal.
pub(super) fn write_script(
    inputs: &DiffInputs<'_>,
    comparison: &Comparison<'_>,
    global: &GlobalArgs,
    out: &mut dyn Write,
) -> io::Result<Totals> {
    let mut restore = RevertPlanner::new(&inputs.before.state, &inputs.after.state, global.reveal);
    // What a damaged first state lacks, or has with another value, may be right as it is in the
    // cluster.
    let only_creates = inputs.before.is_damaged();
    let totals = comparison.run(&mut |AssessedDifference { difference, .. }| {
        if !only_creates || difference.action == Action::Removed {
            restore.add_difference(&difference);
        }
        Ok::<_, io::Error>(())
    })?;
    if totals.changes > 0 || totals.hidden_by_damage > 0 {
        let all = restore.finish();
        let commands: Vec<&RevertCommand> = commands(&all).collect();
        write_header(inputs, &commands, out)?;
        write_steps(&all, out)?;
        if commands.iter().any(|command| command.is_destructive) {
            writeln!(out, "\n{SKIPPED_COMMANDS_CHECK}")?;
        }
        if !commands.is_empty() {
            writeln!(out, "\nexit \"$failed\"")?;
        }
    }
    Ok(totals)
}

fn write_steps(all: &RevertSteps, out: &mut dyn Write) -> io::Result<()> {
    for (phase, steps) in all {
        writeln!(out, "\n# == {}", phase.name())?;
        for step in steps {
            match step {
                RevertStep::Note { path, message } => {
                    writeln!(out, "# {path}: {}", Escaped(message))?
                }
                RevertStep::Run(command) => write_command(command, out)?,
            }
        }
    }
    Ok(())
}

fn commands(steps: &RevertSteps) -> impl Iterator<Item = &RevertCommand> {
    steps.values().flatten().filter_map(|step| match step {
        RevertStep::Run(command) => Some(command),
        RevertStep::Note { .. } => None,
    })
}

fn write_header(
    inputs: &DiffInputs<'_>,
    commands: &[&RevertCommand],
    out: &mut dyn Write,
) -> io::Result<()> {
    let [before, after] =
        [&inputs.before, &inputs.after].map(|input| shell_comment(&format!("  {input}")));
    writeln!(
        out,
        "#!/usr/bin/env bash\n# Restores a cluster to the state of\n{before}\n# from the state \
         of\n{after}"
    )?;
    let has_commands = !commands.is_empty();
    let needs_tools =
        format!("# Review this first. It needs the Kafka {NEWEST_RELEASE} tools on the PATH, and");
    let parts = [
        (inputs.before.is_damaged(), BEFORE_DAMAGED_WARNING),
        (inputs.after.is_damaged(), AFTER_DAMAGED_WARNING),
        (inputs.is_damaged(), "#"),
        (!has_commands, "# There is no command to run."),
        (has_commands, needs_tools.as_str()),
        (has_commands, SCRIPT_PREAMBLE),
        (has_commands && inputs.compares_by_name, OTHER_CLUSTER_GUARD),
        (commands.iter().any(|command| command.file_content.is_some()), TEMP_FILE_SETUP),
        (commands.iter().any(|command| command.is_destructive), DESTROY_FUNCTION),
    ];
    parts.iter().filter(|(applies, _)| *applies).try_for_each(|(_, text)| writeln!(out, "{text}"))
}

fn write_command(command: &RevertCommand, out: &mut dyn Write) -> io::Result<()> {
    if let Some(content) = &command.file_content {
        // The delimiter cannot occur in JSON or properties files.
        write!(out, "cat > {TEMP_FILE_VARIABLE} <<'END'\n{content}END\n")?;
    }
    writeln!(out, "{}{}", if command.is_destructive { "destroy " } else { "" }, command.to_shell())
}
