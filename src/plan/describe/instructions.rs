//! Turns a plan into instructions for an operator: the main sequence of steps, and alternatives
//! that apply under a condition.

use super::shell_commands::IF_BACKED_UP;
use super::{format_node_ids, with_condition};
use crate::base::problem::Fix;
use crate::base::text::Detail;
use crate::evidence::{Cluster, NodeIndex};
use crate::log::file_name;
use crate::plan::{Action, Assessment, Condition, FileEdit, Step};
use itertools::Itertools as _;
use std::borrow::Cow;

/// One step, or the same step on several nodes.
pub(crate) struct Instruction {
    /// The condition, if this is an alternative to the main sequence.
    pub(crate) alternative: Option<String>,
    pub(crate) text: String,
    /// The lines to paste.
    pub(crate) commands: Vec<String>,
    pub(crate) asks_for_backup: bool,
    /// Whether nothing may delay it, not even the question whether the files are copies.
    pub(crate) is_urgent: bool,
    /// The problem that it is the advice for.
    pub(crate) cause_index: Option<usize>,
    uses_save_dir: bool,
    effect: Effect,
}

/// What the lines of an instruction do to files.
#[derive(Clone, Copy)]
enum Effect {
    None,
    BacksUp,
    /// So many of the lines, from the first one on, change a log directory.
    Changes(usize),
}

#[derive(Clone, Copy)]
pub(crate) struct InstructionOptions<'a> {
    /// Whether to include the advice for the cause with an index.
    pub(crate) is_shown: &'a dyn Fn(usize) -> bool,
    /// Whether files are changed with lines for a shell. Otherwise the text has the paths.
    pub(crate) has_shell_lines: bool,
    /// Whether to include the ways to give up messages, and the manual steps that lose something
    /// although `recover` takes their place.
    pub(crate) is_verbose: bool,
    /// Whether long lists are shortened.
    pub(crate) detail: Detail,
}

impl<'a> InstructionOptions<'a> {
    /// The steps without lines for a shell, and without those that `recover` replaces.
    pub(crate) fn brief(is_shown: &'a dyn Fn(usize) -> bool) -> Self {
        Self { is_shown, has_shell_lines: false, is_verbose: false, detail: Detail::Full }
    }

    /// The steps of `audit` and `verify`.
    pub(crate) fn with_shell_lines(is_shown: &'a dyn Fn(usize) -> bool, is_verbose: bool) -> Self {
        let detail = Detail::from_verbose(is_verbose);
        Self { is_shown, has_shell_lines: true, is_verbose, detail }
    }
}

const BY_HAND: &str = "as a manual alternative";

/// The condition of [`SEE_LAST_RESORTS`].
pub(crate) const IF_DATA_IS_LOST: &str = "if the data is lost for good";
/// Takes the place of the steps that give up messages.
pub(crate) const SEE_LAST_RESORTS: &str = "`kraftlens audit -v` shows how to continue without it";

impl Assessment {
    /// The plan, in the order in which to read it.
    pub(crate) fn instructions(&self, options: InstructionOptions<'_>) -> Vec<Instruction> {
        let mut steps: Vec<&Step> = self.plan.steps.iter().collect();
        steps.retain(|step| match &step.action {
            // No filter may show a start without what has to precede it, or hide what cannot wait.
            Action::Fix { cause_index, fix, .. } => {
                fix.is_precaution() || fix.is_urgent() || (options.is_shown)(*cause_index)
            }
            _ => true,
        });

        let count = steps.len();
        if !options.is_verbose {
            steps.retain(|step| !step.only_if.as_ref().is_some_and(Condition::is_last_resort));
        }
        let hides_last_resorts = steps.len() < count;

        let mut instructions = self.ordered_instructions(steps, options);
        introduce_save_dir(&mut instructions);
        require_backup(&mut instructions);
        if hides_last_resorts {
            instructions.push(Instruction {
                alternative: Some(IF_DATA_IS_LOST.to_owned()),
                text: SEE_LAST_RESORTS.to_owned(),
                commands: Vec::new(),
                asks_for_backup: false,
                is_urgent: false,
                cause_index: None,
                uses_save_dir: false,
                effect: Effect::None,
            });
        }
        instructions
    }

    fn ordered_instructions(
        &self,
        mut steps: Vec<&Step>,
        options: InstructionOptions<'_>,
    ) -> Vec<Instruction> {
        // A brief page has no room for what follows the replacement of a voter.
        let is_replacement = |step: &&Step| matches!(step.action, Action::ReplaceVoter { .. });
        if !options.has_shell_lines
            && let Some(last) = steps.iter().rposition(is_replacement)
        {
            let following = steps[last + 1..].iter().take_while(|step| {
                step.only_if == steps[last].only_if
                    && matches!(step.action, Action::WaitForLeader { .. } | Action::Fix { .. })
            });
            let end = last + 1 + following.count();
            steps.drain(last + 1..end);
        }

        let Some(position) = steps.iter().position(|step| step.replaces_later_steps()) else {
            return to_instructions(&steps, &self.cluster, options);
        };

        // What only the operator knows may make the repair unnecessary, so that is asked first.
        let variants = steps[position..]
            .iter()
            .take_while(|step| matches!(step.action, Action::Recover { .. }));
        let later = steps.split_off(position + variants.count()).into_iter();
        let (questions, replaced): (Vec<_>, Vec<_>) = later.partition(|step| step.asks_operator());
        steps.splice(position..position, questions);

        let mut all = to_instructions(&steps, &self.cluster, options);
        all.extend(describe_way_by_hand(&replaced, &self.cluster, options));
        all
    }
}

/// Says to set SAVE_DIR in the first step that needs it. An alternative may be skipped, so there
/// it only counts for the rest of that alternative.
fn introduce_save_dir(instructions: &mut [Instruction]) {
    let mut set_in = None;
    for Instruction { alternative, text, uses_save_dir, .. } in instructions {
        let is_set = set_in.is_some() && set_in == *alternative;
        if is_set || !*uses_save_dir {
            continue;
        }

        *text = format!("set SAVE_DIR to a directory outside log.dirs, and {text}");
        if alternative.is_none() {
            return;
        }
        set_in.clone_from(alternative);
    }
}

/// Keeps a pasted line from changing files after the backup before it has failed.
fn require_backup(instructions: &mut [Instruction]) {
    let mut backed_up_in = Vec::new();
    for Instruction { alternative, commands, effect, .. } in instructions {
        match *effect {
            Effect::BacksUp => backed_up_in.push(alternative.clone()),
            Effect::Changes(count)
                if backed_up_in.contains(&None) || backed_up_in.contains(alternative) =>
            {
                for line in &mut commands[..count] {
                    *line = format!("{IF_BACKED_UP} {line}");
                }
            }
            Effect::Changes(_) | Effect::None => {}
        }
    }
}

fn describe_way_by_hand(
    steps: &[&Step],
    cluster: &Cluster,
    options: InstructionOptions<'_>,
) -> Vec<Instruction> {
    let accepts_loss = steps.iter().any(|step| step.starts_with_loss());
    if accepts_loss && !options.is_verbose {
        return Vec::new();
    }

    let mut instructions = to_instructions(steps, cluster, options);
    for instruction in &mut instructions {
        instruction.alternative.get_or_insert_with(|| BY_HAND.to_owned());
    }
    instructions
}

impl Step {
    fn replaces_later_steps(&self) -> bool {
        matches!(self.action, Action::Recover { .. }) && !self.is_alternative()
    }

    /// Whether the step may not be needed at all. A step that only has to wait is needed.
    fn is_alternative(&self) -> bool {
        let Some(condition) = &self.only_if else { return false };
        // There is no other way to start. The condition stands in for a proof that is missing.
        if matches!((&self.action, condition), (Action::Start { .. }, Condition::Other { .. })) {
            return false;
        }
        !matches!(
            condition,
            Condition::HasLeader
                | Condition::LeaderHasOffset { .. }
                | Condition::Checked
                | Condition::ConfigsChecked
                | Condition::ConfigsUnchanged
        )
    }

    fn asks_for_backup(&self) -> bool {
        match &self.action {
            Action::Fix { fix, .. } => fix.asks_for_backup(),
            action => matches!(action, Action::Backup { .. }),
        }
    }

    /// Its edit, and the node on which to make it.
    fn edit(&self) -> Option<(&FileEdit, NodeIndex)> {
        let Action::Edit { node, edit } = &self.action else { return None };
        Some((edit, *node))
    }

    fn repeats_edit(&self, other: &Self) -> bool {
        let Some((edit, _)) = self.edit() else { return false };
        let Some((other_edit, _)) = other.edit() else { return false };
        self.only_if == other.only_if && edit.summary() == other_edit.summary()
    }
}

fn to_instructions(
    steps: &[&Step],
    cluster: &Cluster,
    options: InstructionOptions<'_>,
) -> Vec<Instruction> {
    let is_pasted =
        |step: &Step| options.has_shell_lines && step.action.shell_line(cluster).is_some();

    let mut instructions = Vec::new();
    let mut last_condition = None;
    for group in steps.chunk_by(|step, next| is_pasted(step) && step.repeats_edit(next)) {
        let step = group[0];
        let mut instruction = if is_pasted(step) {
            with_shell_lines(group, cluster)
        } else {
            with_tool_line(step, cluster, options)
        };

        let condition = step.describe_condition();
        if step.is_alternative() {
            instruction.alternative.clone_from(&condition);
        } else if condition.is_some() && condition == last_condition {
            instruction.text = with_condition("after that", &instruction.text);
        } else if let Some(condition) = &condition {
            instruction.text = with_condition(condition, &instruction.text);
        }
        last_condition = condition;
        instructions.push(instruction);
    }
    instructions
}

/// The instruction for a step that names its paths in the text, and may run one of the tools.
fn with_tool_line(step: &Step, cluster: &Cluster, options: InstructionOptions<'_>) -> Instruction {
    let mut commands = Vec::new();
    if options.has_shell_lines {
        commands = step.action.preparation_lines(cluster);
    }
    let effect = Effect::Changes(commands.len());
    commands.extend(step.action.command().as_ref().map(ToString::to_string));

    let uses_save_dir = options.has_shell_lines && step.action.uses_save_dir(cluster);
    let text = step.shorten(step.action.describe(cluster), options.detail);
    let asks_for_backup = step.asks_for_backup();
    let is_urgent = step.fix().is_some_and(Fix::is_urgent);
    Instruction {
        alternative: None,
        text,
        commands,
        asks_for_backup,
        is_urgent,
        cause_index: step.cause_index(),
        uses_save_dir,
        effect,
    }
}

/// The instruction for a backup, or for the same edit on several nodes. The shell commands contain
/// the paths, so the text leaves them out.
fn with_shell_lines(steps: &[&Step], cluster: &Cluster) -> Instruction {
    let edits: Vec<_> = steps.iter().filter_map(|step| step.edit()).collect();
    let nodes: Vec<NodeIndex> = edits.iter().map(|(_, node)| *node).sorted().dedup().collect();
    let text = match edits.first() {
        Some((edit, _)) => {
            let nodes = format_node_ids(cluster, &nodes);
            format!("on {nodes} as {}, {}", edit.user(), edit.summary().describe())
        }
        None => "take a backup. Change no files unless it succeeds".to_owned(),
    };

    let mut commands = Vec::new();
    for lines in steps.iter().filter_map(|step| step.action.shell_line(cluster)) {
        commands.extend(lines.lines().map(str::to_owned));
    }
    let effect = if edits.is_empty() { Effect::BacksUp } else { Effect::Changes(commands.len()) };
    let uses_save_dir = steps.iter().any(|step| step.action.uses_save_dir(cluster));
    let asks_for_backup = steps.iter().any(|step| step.asks_for_backup());
    Instruction {
        alternative: None,
        text,
        commands,
        asks_for_backup,
        is_urgent: false,
        cause_index: None,
        uses_save_dir,
        effect,
    }
}

/// An edit without its directories. Edits with equal summaries share one instruction.
#[derive(PartialEq, Eq)]
enum EditSummary<'a> {
    RemoveLostAndFound,
    MoveFile(Cow<'a, str>),
    MoveFiles { count: usize },
    Rename { from: Cow<'a, str>, to: Cow<'a, str> },
    ReplaceWithBestCopy(Cow<'a, str>),
    RestoreLogDir,
    Write(Cow<'a, str>),
    DeleteAppleDoubles,
    ChangeOwner,
}

impl FileEdit {
    fn summary(&self) -> EditSummary<'_> {
        match self {
            Self::MoveAway { paths } => match paths.as_slice() {
                [path] if path.ends_with("lost+found") => EditSummary::RemoveLostAndFound,
                [path] => EditSummary::MoveFile(file_name(path)),
                _ => EditSummary::MoveFiles { count: paths.len() },
            },
            Self::Rename { from, to } => {
                EditSummary::Rename { from: file_name(from), to: file_name(to) }
            }
            Self::CopyLog { to, .. } => EditSummary::ReplaceWithBestCopy(file_name(to)),
            Self::RestoreLogDir { .. } => EditSummary::RestoreLogDir,
            Self::WriteMetaProperties { path, .. } => EditSummary::Write(file_name(path)),
            Self::DeleteAppleDoubles { .. } => EditSummary::DeleteAppleDoubles,
            Self::ChangeOwner { .. } => EditSummary::ChangeOwner,
        }
    }
}

impl EditSummary<'_> {
    fn describe(&self) -> String {
        match self {
            Self::RemoveLostAndFound => "remove lost+found if it is empty".to_owned(),
            Self::MoveFile(name) => format!("move {name} out of the log directory"),
            Self::MoveFiles { count } => format!("move {count} files out of the log directory"),
            Self::Rename { from, to } => format!("rename {from} to {to}"),
            Self::ReplaceWithBestCopy(name) => format!("replace {name} with the best copy"),
            Self::RestoreLogDir => "restore the newer copy of the log directory".to_owned(),
            Self::Write(name) => format!("write {name}"),
            Self::DeleteAppleDoubles => "delete the ._* files".to_owned(),
            Self::ChangeOwner => "make the Kafka user the owner of the files again".to_owned(),
        }
    }
}
