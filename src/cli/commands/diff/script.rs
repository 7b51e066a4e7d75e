//! A bash script that restores the settings of the first state.

use super::Run;
use super::inputs::DiffInputs;
use crate::base::text::{escape, shell_comment, shell_quote, to_sentence};
use crate::diff::{Action, AssessedDifference, Totals};
use crate::kafka::releases::NEWEST_RELEASE;
use crate::log::ServerProperties;
use crate::plan::revert::{RevertCommand, RevertOptions, RevertPlanner, TEMP_FILE_VARIABLE};
use itertools::Itertools as _;
use std::io::{self, Write};

/// The brace comes first, so that hardly any part of the script can pass for the whole.
const OPENING: &str = "\
#!/usr/bin/env bash
{ # Bash reads up to the last line before it runs anything, so an incomplete copy only fails.";

const BEFORE_DAMAGED_WARNING: &str = "\
#
# WARNING: the files of the first state are damaged, so this script only creates what is gone.
# It deletes and resets nothing. `kraftlens verify` shows what is lost.";

const AFTER_DAMAGED_WARNING: &str = "\
#
# WARNING: the files of the second state are damaged. The cluster may still have what this script
# creates, and newer values than those it restores. `kraftlens verify` shows what is lost.";

const CONNECTION_SETUP: &str = r#"#   BOOTSTRAP=host:port [COMMAND_CONFIG=client.properties]
set -- --bootstrap-server "${BOOTSTRAP:?host:port of a broker}" \
  ${COMMAND_CONFIG:+--command-config "$COMMAND_CONFIG"}"#;

const OTHER_CLUSTER_GUARD: &str = r#"if [ "${OTHER_CLUSTER:-}" != yes ]; then
  echo 'these are states of two clusters: not run without OTHER_CLUSTER=yes' >&2
  exit 2
fi"#;

const LOCALE_SETUP: &str = r#"# Without a UTF-8 locale, Java would garble the names that are not in ASCII.
export LC_ALL=C.UTF-8
one_letter=$'\xc3\xbc'
if [ "${#one_letter}" -ne 1 ]; then
  echo 'the locale C.UTF-8 is missing: set LC_ALL in this script to another one in UTF-8' >&2
  exit 2
fi"#;

const TEMP_FILE_SETUP: &str = "file=$(mktemp) || exit 2\ntrap 'rm \"$file\"' EXIT";

const RUN_FUNCTION: &str = r#"
remaining=()
has_failed=
# A command may be safe only because those before it have succeeded.
run() {
  if [ -n "$has_failed" ]; then
    remaining+=("not run after a failure: $1")
  elif ! "${@:2}"; then
    has_failed=yes
    remaining+=("failed: $1")
  fi
}"#;

const GUARDED_FUNCTION: &str = r#"
# These commands could delete messages, open access, or lock out a client or a node.
guarded() {
  if [ "${DELETE:-}" = yes ]; then
    run "$@"
  else
    remaining+=("not run without DELETE=yes: $1")
  fi
}"#;

// Kafka: ConfigCommand.alterQuotaConfigs, ScramControlManager.validateDeletion.
const UNLESS_GONE_FUNCTION: &str = r#"
# Kafka refuses to delete a quota or a credential that an earlier run has deleted.
unless_gone() {
  local output
  output=$("$@" 2>&1) && return
  [[ $output == *'Invalid config(s): '* || $output == *'credential that does not exist'* ]] && return
  printf '%s\n' "$output" >&2
  return 1
}"#;

const TOPIC_DELETION_HINT: &str = r#"
if [ "${DELETE:-}" != yes ]; then
  remaining+=('DELETE=yes also deletes topics. To keep them, diff --only configs,acls,quotas,scram.')
fi"#;

const FINAL_REPORT: &str = r#"
if [ "${#remaining[@]}" -gt 0 ]; then
  printf '%s\n' 'The cluster is not fully restored.' "${remaining[@]}" >&2
  exit 1
fi"#;

/// The files of the second state, each as the first state has it. `None` if none has changed.
fn find_former_files(inputs: &DiffInputs<'_>) -> Option<Vec<ServerProperties>> {
    if inputs.compares_by_name {
        return None;
    }

    let mut files = ServerProperties::only_files(&inputs.after.server_properties);
    let mut has_changed = false;
    for file in &mut files {
        let mut of_first_state = inputs.before.server_properties.iter().filter(|it| it.is_file());
        if let Some(former) = of_first_state.find(|former| former.node_id() == file.node_id())
            && !former.entries().eq(file.entries())
        {
            *file = former.with_described(None);
            has_changed = true;
        }
    }
    has_changed.then_some(files)
}

/// Writes nothing if the states are known to be equal.
pub(super) fn write_script(run: &Run<'_>, out: &mut dyn Write) -> io::Result<Totals> {
    let Run { inputs, comparison, question, .. } = run;
    let flags = &run.ctx.flags;
    let DiffInputs { before, after, .. } = inputs;
    let options =
        RevertOptions { reveals_secrets: flags.reveal, is_cross_cluster: inputs.compares_by_name };
    let files = ServerProperties::only_files(&after.server_properties);
    let mut alternatives = Vec::from_iter(find_former_files(inputs));
    // What a node has described removes no guard, but it adds one if it is worse than the file.
    if files != after.server_properties {
        alternatives.push(after.server_properties.clone());
    }
    let mut planner =
        RevertPlanner::new(&before.state, &after.state, &files, &alternatives, options);
    // What a damaged first state lacks, or has with another value, may be right as it is in the
    // cluster.
    let only_creates = before.is_damaged();
    let mut add = |AssessedDifference { difference, .. }| {
        if comparison.is_inherited(&difference) != Ok(false) {
            planner.add_inherited_difference(&difference);
        } else if !only_creates || difference.action == Action::Removed {
            planner.add_difference(&difference);
        }
        Ok::<_, io::Error>(())
    };
    let totals = comparison.run(&mut add)?;
    // Both states are known here, so only the risk of such a change is in doubt.
    for unrated in &totals.unrated {
        add(unrated.change.clone())?;
    }

    // Status 0 promises that nothing differs, so what could not be compared is left over too.
    let mut revert = planner.finish();
    if !question.has_complete_states() || totals.hidden_by_damage > 0 {
        revert.left_over.insert("the comparison is incomplete, so more may differ".to_owned());
    }
    if !comparison.risks_hidden_in_masked_logs().is_empty()
        || comparison.risk_hidden_in_masked_files().is_some()
    {
        revert.left_over.insert("an input is masked, so secrets may differ".to_owned());
    } else if question.not_compared().iter().any(|caveat| caveat.is_doubt) {
        revert.left_over.insert("a server.properties was not compared, so more may differ".into());
    }
    if totals.changes == 0 && totals.unrated.is_empty() && revert.left_over.is_empty() {
        return Ok(totals);
    }

    write_header(inputs, &revert.commands, out)?;
    // Whoever reviews the script does not see the notes on stderr.
    if let Some(caveat) = run.question.files_in_use() {
        writeln!(out, "\n{}", shell_comment(&to_sentence(&caveat.summary)))?;
    }
    for command in &revert.commands {
        write_command(command, out)?;
    }
    if !revert.left_over.is_empty() {
        writeln!(out, "\n# This script does not restore these differences.")?;
    }
    for difference in &revert.left_over {
        writeln!(out, "remaining+=({})", quote_message(&format!("left over: {difference}")))?;
    }
    // Whoever unlocks an urgent step must not lose the new topics by accident.
    let guarded = revert.commands.iter().filter(|command| command.is_dangerous);
    if !guarded.map(RevertCommand::deletes_topic).all_equal() {
        writeln!(out, "{TOPIC_DELETION_HINT}")?;
    }
    writeln!(out, "{FINAL_REPORT}\n}}")?;
    Ok(totals)
}

fn write_header(
    inputs: &DiffInputs<'_>,
    commands: &[RevertCommand],
    out: &mut dyn Write,
) -> io::Result<()> {
    let [before, after] =
        [&inputs.before, &inputs.after].map(|input| shell_comment(&format!("  {input}")));
    writeln!(
        out,
        "{OPENING}\n# Restores a cluster's settings to the state of\n{before}\n# from the state \
         of\n{after}"
    )?;
    let has_commands = !commands.is_empty();
    let needs_tools = format!(
        "# Revert scripts are experimental, so review this one first.\n# It needs the Kafka \
         {NEWEST_RELEASE} tools on the PATH, and"
    );
    let parts = [
        (inputs.before.is_damaged(), BEFORE_DAMAGED_WARNING),
        (inputs.after.is_damaged(), AFTER_DAMAGED_WARNING),
        (inputs.is_damaged(), "#"),
        (!has_commands, "# There is no command to run.\nremaining=()"),
        (has_commands, needs_tools.as_str()),
        (has_commands, CONNECTION_SETUP),
        (has_commands && inputs.compares_by_name, OTHER_CLUSTER_GUARD),
        (commands.iter().any(|command| command.needs_utf8_locale()), LOCALE_SETUP),
        (commands.iter().any(|command| command.file_content.is_some()), TEMP_FILE_SETUP),
        (has_commands, RUN_FUNCTION),
        (commands.iter().any(|command| command.is_dangerous), GUARDED_FUNCTION),
        (commands.iter().any(|command| command.fails_if_repeated), UNLESS_GONE_FUNCTION),
    ];
    parts.iter().filter(|(applies, _)| *applies).try_for_each(|(_, text)| writeln!(out, "{text}"))
}

fn write_command(command: &RevertCommand, out: &mut dyn Write) -> io::Result<()> {
    writeln!(out)?;
    if let Some(content) = &command.file_content {
        // The delimiter cannot occur in a properties file, where each line has an equals sign.
        write!(out, "cat > {TEMP_FILE_VARIABLE} <<'END'\n{content}END\n")?;
    }

    let function = if command.is_dangerous { "guarded" } else { "run" };
    let wrapper = if command.fails_if_repeated { "unless_gone " } else { "" };
    writeln!(out, "{function} {} \\", quote_message(&command.purpose))?;
    writeln!(out, "  {wrapper}{}", command.to_shell())
}

/// A shell word for a text that the script prints, and so has no raw control characters.
fn quote_message(text: &str) -> String {
    shell_quote(&escape(text)).into_owned()
}
