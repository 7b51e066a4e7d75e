//! Help: a screen for the program, one for each command, and pages about what all commands share.

pub(crate) mod completions;
pub(crate) mod explain;

use crate::base::answer::Answer;
use crate::cli::exit_status::{CommandResult, usage_error};
use crate::cli::flags::GlobalArgs;
use crate::cli::output::console::Console;
use crate::model::SELECTOR_HELP;
use clap::{Args, Command};

/// Show help: on a command, options, objects, exit-status
#[derive(Debug, Args)]
pub(crate) struct HelpArgs {
    /// A command, `options`, `objects` or `exit-status`
    #[arg(value_name = "COMMAND|PAGE")]
    topic: Option<String>,
}

/// The commands on the first screen.
const COMMAND_GROUPS: [(&str, &[&str]); 5] = [
    ("Look", &["info", "list", "records", "history", "access", "cat", "growth", "shell"]),
    ("Check", &["audit", "verify", "preflight", "whatif", "diff", "explain"]),
    ("Share", &["bundle", "report", "export"]),
    ("Repair", &["recover", "apply"]),
    ("More", &["completions", "help"]),
];

/// Commands that the first screen only mentions.
const FOOTER_COMMANDS: [&str; 3] = ["ls", "find", "tree"];

const INTRODUCTION: &str = "\
Inspect the metadata of an Apache Kafka (KRaft) cluster, even when it is down.
kraftlens needs no running Kafka. Only `apply` changes Kafka's files.

Usage: kraftlens [OPTIONS] PATH              browse it
       kraftlens COMMAND [OPTIONS] ...

Examples:
  kraftlens info /var/lib/kafka
  kraftlens list /var/lib/kafka partitions --where offline
  kraftlens diff monday.checkpoint tuesday.checkpoint
";

const FOOTER: &str = "
The shell's ls, find and tree are commands too: kraftlens tree PATH -o lines.
PATH is a log directory, its __cluster_metadata-0, a .log or .checkpoint file,
a directory or archive (tar, tar.gz, tar.zst, zip) of these, or - for stdin.

kraftlens COMMAND --help      what a command does, with examples
kraftlens help options        shared options, such as --reveal and --schema
kraftlens help objects        how to name a topic, broker, config, ...
kraftlens help exit-status    0 success, 1 found something, 2 cannot tell
";

const EXIT_STATUS_HELP: &str = "\
The exit statuses are:

  0  success
  1  found something: a difference, a refusal, a problem that --fail-on counts,
     or damage or an unknown value that leaves the answer incomplete
  2  cannot tell, or failed to run: wrong usage, unreadable input,
     no such object

--fail-on is the lowest severity that counts: error, warning, info or never.
The default is warning for audit and verify, and never for info.

If records are damaged, missing or not understood, then list, cat, ls, find,
tree, shell, access, history, records, growth and export print what they have
and exit with 1. So does a segment without the files before it, except in
records and growth. --include-damaged accepts such an answer and exits with 0.
A half-written batch at the end of the log is not damage.

A question whose answer may be in those records gives 2: diff, whatif, preflight
and access --operation. So does a check that finds nothing to fail on: audit,
verify, info --fail-on and list --fail-on-match. To let a check pass, use
--include-damaged, --fail-on never, or a baseline that accepts the damage.
verify accepts a segment without the files before it.

Static configs are not in the metadata. If an unknown one could change the
answer, list --where gives 1 and a check gives 2; tables show it as ?. The
message names the key. Settle it with --assume or --server-properties.
diff --fail-on gives 1 if a change fails under Kafka's defaults. An unknown
min.insync.replicas is taken to be at most 2, or below the replication factor.

bundle and report exit with 0 even if the files are damaged.
--strict gives 2 if any data is damaged or unknown.

Results go to standard output, errors and notes to standard error. -q prints no
results. A closed pipe (| head) does not change the status of a check. It gives
0 for commands that only show something, and 141 for all others.
";

/// Examples come before the options.
const COMMAND_HELP_TEMPLATE: &str =
    "{about-with-newline}\n{usage-heading} {usage}{after-help}\n\n{all-args}\n
Options for all commands: kraftlens help options\n";

pub(crate) fn run(args: &HelpArgs, console: &mut Console<'_>) -> CommandResult {
    let page = match args.topic.as_deref() {
        None => program_help(),
        Some("options") => options_help(),
        Some("objects") => SELECTOR_HELP.to_owned() + "\n",
        Some("exit-status") => EXIT_STATUS_HELP.to_owned(),
        Some(name) => command_help(&crate::cli::command(), name, true).ok_or_else(|| {
            usage_error(format!("there is no help on {name}; `kraftlens help` lists the commands"))
        })?,
    };
    console.out.write_all(page.as_bytes())?;
    Ok(Answer::shown())
}

/// The first screen.
pub(crate) fn program_help() -> String {
    let all = crate::cli::command();
    let mut page = INTRODUCTION.to_owned();
    for (group, names) in COMMAND_GROUPS {
        page.push_str(&format!("\n{group}:\n"));
        for name in names {
            let about = all.find_subcommand(name).and_then(Command::get_about);
            page.push_str(&format!(
                "  {name:<12} {}\n",
                about.map(ToString::to_string).unwrap_or_default()
            ));
        }
    }
    page + FOOTER
}

/// The help of one command: `-h` leaves the explanation out.
pub(crate) fn command_help(program: &Command, name: &str, is_long: bool) -> Option<String> {
    // `help options` has what all commands take.
    let mut program =
        program.clone().mut_args(|arg| if arg.is_global_set() { arg.hide(true) } else { arg });
    program.build();
    let command = program.find_subcommand(name)?;
    let about = match command.get_long_about() {
        Some(about) if is_long => Some(about.clone()),
        _ => command.get_about().cloned(),
    };

    let mut page =
        command.clone().about(about.unwrap_or_default()).help_template(COMMAND_HELP_TEMPLATE);
    if is_long && !page.is_disable_help_flag_set() {
        // clap would point to the very page that is being read.
        page =
            page.mut_args(|arg| if arg.get_id() == "help" { arg.help("Print help") } else { arg });
    }

    // clap's long form gives each option a paragraph, which does not fit a screen.
    let mut text = page.render_help().to_string();
    if is_long && let Some(reference) = command.get_after_long_help() {
        text += &format!("\n{reference}\n");
    }
    Some(text)
}

fn options_help() -> String {
    let page =
        GlobalArgs::augment_args(Command::new("kraftlens")).disable_help_flag(true).term_width(80);
    let page = page.help_template("{all-args}\n").render_long_help().to_string();

    // Without the blank lines of clap, the page fits a screen.
    let lines = page.lines().map(str::trim_end).filter(|line| !line.is_empty());
    lines.map(|line| format!("{line}\n")).collect()
}

/// All help pages, each with the command that prints it.
pub fn pages() -> Vec<(String, String)> {
    let all = crate::cli::command();
    let mut pages = vec![("kraftlens --help".to_owned(), program_help())];
    for name in COMMAND_GROUPS.iter().flat_map(|(_, names)| *names).chain(&FOOTER_COMMANDS) {
        pages.extend(
            command_help(&all, name, true).map(|page| (format!("kraftlens {name} --help"), page)),
        );
    }
    pages.push(("kraftlens help options".to_owned(), options_help()));
    pages.push(("kraftlens help objects".to_owned(), SELECTOR_HELP.to_owned()));
    pages.push(("kraftlens help exit-status".to_owned(), EXIT_STATUS_HELP.to_owned()));
    pages
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::CommandFactory as _;

    #[test]
    fn every_command_is_in_one_group() {
        let all = crate::cli::command();
        let mut visible: Vec<&str> = all
            .get_subcommands()
            .filter(|command| !command.is_hide_set())
            .map(Command::get_name)
            .collect();
        let mut grouped: Vec<&str> = COMMAND_GROUPS
            .iter()
            .flat_map(|(_, names)| *names)
            .copied()
            .chain(FOOTER_COMMANDS)
            .collect();
        visible.sort_unstable();
        grouped.sort_unstable();
        assert_eq!(visible, grouped);
    }

    /// clap wraps longer lines, and a wrapped example cannot be pasted.
    #[test]
    fn examples_fit_on_one_line() {
        for command in crate::cli::command().get_subcommands() {
            let text = command.get_after_help().map(ToString::to_string).unwrap_or_default();
            for example in text.lines().filter(|line| line.starts_with("  ")) {
                assert!(example.chars().count() <= 80, "{example}");
            }
        }
    }

    #[test]
    fn help_fits_a_screen_and_its_examples_run() {
        let mut examples = 0;
        for (name, page) in pages() {
            // The query options take ten lines, and their columns are a reference at the end.
            let (text, max_lines) = match page.split_once("\nColumns of ") {
                Some((text, _)) => (text, 60),
                None => (page.as_str(), 50),
            };
            let lines = text.lines().count();
            assert!(lines <= max_lines, "{name} has {lines} lines:\n{page}");
            for line in page.lines() {
                assert!(line.chars().count() <= 80, "{line}");
                let Some(example) = line.strip_prefix("  kraftlens ") else { continue };
                let words = shlex::split(&example.replace("yesterday", "2026-01-01")).unwrap();
                // Ignore pipes and redirections.
                let args = words.into_iter().take_while(|word| !word.starts_with(['|', '>']));
                let args: Vec<String> = args.collect();
                let parsed = crate::cli::Cli::command()
                    .try_get_matches_from([vec!["kraftlens".to_owned()], args].concat());
                let is_help =
                    |error: &clap::Error| error.kind() == clap::error::ErrorKind::DisplayHelp;
                assert!(
                    parsed.as_ref().err().is_none_or(is_help),
                    "{line}: {}",
                    parsed.unwrap_err()
                );
                examples += 1;
            }
        }
        assert!(examples > 40, "{examples}");
    }
}
