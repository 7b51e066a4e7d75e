//! `completions`: shell completion, using the engine of our own prompt.

use crate::base::answer::Answer;
use crate::base::problem::Code;
use crate::cli::commands::shell::complete;
use crate::cli::commands::shell::tokens::{TREE_PATH_COMMANDS, operands_and_pending_flag};
use crate::cli::commands::tree::entries::WorkingDir;
use crate::cli::context::{Context, InputRequest};
use crate::cli::exit_status::CommandResult;
use crate::cli::output::console::Console;
use crate::diagnosis::rule_runner::all_codes;
use crate::model::availability::coordinators::CoordinatorType;
use crate::query::tree::Tree;
use clap::{Args, Command, ValueEnum};
use std::path::{Path, PathBuf};

/// Print completions for bash, zsh or fish
///
/// Completes commands, options, kinds, and the tree entries of a PATH.
#[derive(Debug, Args)]
#[command(after_help = "\
Put one of these lines into ~/.bashrc, ~/.zshrc (below compinit) or
~/.config/fish/config.fish:
  source <(kraftlens completions bash)
  source <(kraftlens completions zsh)
  kraftlens completions fish | source")]
pub(crate) struct CompletionsArgs {
    /// The shell
    shell: Shell,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Shell {
    Bash,
    Zsh,
    Fish,
}

impl Shell {
    fn script(self) -> &'static str {
        match self {
            Self::Bash => {
                r#"_kraftlens() {
  local IFS=$'\n'
  COMPREPLY=($("$1" complete -- "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null))
  [[ ${#COMPREPLY[@]} != 1 || ${COMPREPLY[0]} != *[/:] ]] || compopt -o nospace
}
complete -o default -F _kraftlens kraftlens
"#
            }
            Self::Zsh => {
                r#"#compdef kraftlens
_kraftlens() {
  local -a found
  found=(${(f)"$($words[1] complete -- "${(@)words[2,CURRENT]}" 2>/dev/null)"})
  (( $#found )) || { _files; return; }
  compadd -Q -S '' -- ${(M)found:#*[/:]}
  compadd -Q -- ${found:#*[/:]}
}
# Loaded from $fpath, this file runs in place of the first completion.
if [[ $funcstack[1] == _kraftlens ]]; then
  _kraftlens "$@"
else
  compdef _kraftlens kraftlens
fi
"#
            }
            Self::Fish => {
                concat!(
                    "complete -c kraftlens -a '(set -l words (commandline -opc); ",
                    "kraftlens complete -- $words[2..] \"$(commandline -ct)\")'\n"
                )
            }
        }
    }
}

pub(crate) fn run(args: &CompletionsArgs, console: &mut Console<'_>) -> CommandResult {
    console.out.write_all(args.shell.script().as_bytes())?;
    Ok(Answer::shown())
}

/// Print completions for the last word
#[derive(Debug, Args)]
pub(crate) struct CompleteWordArgs {
    /// The arguments typed so far
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    tokens: Vec<String>,
}

pub(crate) fn complete(
    args: &CompleteWordArgs,
    ctx: &Context,
    console: &mut Console<'_>,
) -> CommandResult {
    let (last, before) = match args.tokens.split_last() {
        Some((last, before)) => (last.as_str(), before),
        None => ("", [].as_slice()),
    };
    let mut answer = Answer::shown();
    let program = crate::cli::command();
    let operand_indexes = operands_and_pending_flag(&program, before).0;
    let path = operand_indexes.first().and_then(|index| before.get(*index));

    // No file lists the groups, so only their prefix can be completed.
    let prefixes = CoordinatorType::ALL.map(|kind| format!("{}:", kind.prefix()));
    let prefixes = complete::name_candidates(prefixes.iter().map(String::as_str), last);

    // There are none for file arguments, which the shell completes itself.
    let candidates = match (before.first().map(String::as_str), path) {
        (None, _) => {
            let visible = program.get_subcommands().filter(|command| !command.is_hide_set());
            complete::name_candidates(visible.map(clap::Command::get_name), last)
        }
        (Some("cat" | "access"), Some(_)) if !last.is_empty() && !prefixes.is_empty() => prefixes,
        (Some(name), Some(path))
            if TREE_PATH_COMMANDS.contains(&name) && !last.starts_with('-') =>
        {
            let read = ctx.read_state(Path::new(path), &InputRequest::default());
            let Ok((state, caveats)) = read else { return Ok(answer) };
            answer = caveats.doubts.apply_to(answer);
            let tree = Tree::new(&state, ctx.flags.secrets_mode());
            complete::tree_path_candidates(WorkingDir::new(tree, "/"), last)
        }
        (Some("explain"), None) => complete::name_candidates(all_codes().map(Code::as_str), last),
        _ => complete::argument_candidates(&program, before, last),
    };
    for candidate in candidates {
        writeln!(console.out, "{}", candidate.replacement.trim_end())?;
    }
    Ok(answer)
}

/// Write the manual pages and shell completions, for packages
#[derive(Debug, Args)]
pub(crate) struct ManPagesArgs {
    /// Existing output directory
    #[arg(value_name = "DIR", value_hint = clap::ValueHint::DirPath)]
    directory: PathBuf,
}

pub(crate) fn write_man_pages_and_completions(args: &ManPagesArgs) -> CommandResult {
    for (name, shell) in [
        ("kraftlens.bash", Shell::Bash),
        ("_kraftlens", Shell::Zsh),
        ("kraftlens.fish", Shell::Fish),
    ] {
        std::fs::write(args.directory.join(name), shell.script())?;
    }
    clap_mangen::generate_to(command_for_manual(), &args.directory)?;
    Ok(Answer::shown())
}

/// The program, with the usage line of `--help` as the synopsis of each command.
///
/// clap_mangen's own synopsis lists every option without its value.
fn command_for_manual() -> Command {
    let mut program = crate::cli::command().disable_help_subcommand(true);
    program.build();
    program.mut_subcommands(|mut command| {
        let usage = command.render_usage().to_string();
        command.override_usage(usage.trim_start_matches("Usage: ").to_owned())
    })
}
