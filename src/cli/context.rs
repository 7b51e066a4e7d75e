//! What one run of the program shares, and what a command asks of its input.

use super::exit_status::{CommandKind, Failure, usage_error};
use super::flags::GlobalArgs;
use super::kept_answers::KeptAnswers;
use super::output::console::Console;
use crate::answers::doubts::notes;
use crate::answers::input::{AssessedClusters, InputRemark};
use crate::base::caveat::Caveat;
use crate::base::error::Result;
use crate::base::ids::Timestamp;
use crate::base::messages::MessageQueue;
use crate::base::problem::Command;
use crate::base::text::{Detail, shell_quote_path};
use crate::diagnosis::DiagnoseOptions;
use crate::evidence::CopyCache;
use crate::image::rewind::require_known;
use crate::image::{Needs, State};
use crate::kafka::configs::parse_assumptions;
use crate::log::{
    AssumedConfigs, CopySeries, FileGroups, Moment, MomentRange, Reading, ServerProperties,
};
use crate::record::schema::{Schemas, SuppliedSchemas};
use crate::render::Page;
use crate::source::ArchiveCache;
use clap::ArgMatches;
use clap::parser::ValueSource;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

/// The commands that are suggested with `--assume`, so that they give the same answer.
const QUESTIONS: [&str; 7] = ["access", "audit", "cat", "history", "list", "preflight", "whatif"];

/// What a command asks of its input. The default is the latest state, known in full.
#[derive(Clone, Debug, Default)]
pub(crate) struct InputRequest {
    /// `None` for the end of the log.
    pub(crate) at: Option<Moment>,
    /// What the command must know of a state before the oldest snapshot.
    pub(crate) needs: Needs,
    /// Whether it takes records as they are, and builds no state from them.
    pub(crate) needs_no_state: bool,
    /// Whether its output has files and byte positions, which differ between copies.
    pub(crate) shows_positions: bool,
    /// Whether the files of `--server-properties` are left out of a diagnosis.
    pub(crate) ignores_given_properties: bool,
    /// The older copies that a log reaches into.
    pub(crate) series: Option<Arc<dyn CopySeries>>,
    /// The part of a series that is needed.
    pub(crate) period: MomentRange,
    /// Set to read a path without regard to the other inputs.
    pub(crate) own_file_groups: Option<Arc<FileGroups>>,
}

impl InputRequest {
    pub(crate) fn with_moment(&self, at: Option<Moment>) -> Self {
        Self { at, ..self.clone() }
    }
}

/// What one run shares: the command line with the files that it names, caches, and messages. A
/// command only fills the caches and the queues, which clones have in common.
#[derive(Clone, Debug)]
pub(crate) struct Context {
    pub(crate) flags: GlobalArgs,
    pub(super) command_kind: CommandKind,
    /// Whether the command with this name has `--at`.
    accepts_at: fn(&str) -> bool,
    /// The resolved `--at`; None for the end of the log.
    pub(crate) at: Option<Moment>,
    /// The value of `--max-age`.
    pub(crate) max_age_ms: Option<i64>,
    /// The files of `--server-properties`, one for each node.
    pub(crate) server_properties: Vec<ServerProperties>,
    /// The sections of the outputs of `kafka-configs.sh` that were given, one for each node.
    pub(crate) described_configs: Vec<ServerProperties>,
    /// The values of `--assume`.
    pub(super) assumed_configs: Arc<AssumedConfigs>,
    /// The schemas loaded from `--schema`.
    pub(super) schemas: Option<Arc<Schemas>>,
    /// Which loose files are read together.
    pub(crate) file_groups: Arc<FileGroups>,
    /// The inputs, if there are several. In a question about one log, the first stands for all.
    pub(super) several_inputs: Vec<PathBuf>,

    /// Whether the process ends after this command. At a prompt it does not.
    pub(super) exits_after_command: bool,
    /// Set by Ctrl-C while a command runs at the prompt.
    pub(crate) interrupted: Arc<AtomicBool>,
    /// Set when results are being discarded: with --quiet, or after the reader closed the pipe.
    pub(crate) is_output_discarded: Arc<AtomicBool>,

    pub(super) archives: ArchiveCache,
    pub(crate) reading: Reading,
    pub(super) copies: Arc<CopyCache>,
    /// Set for the lines of a prompt that answer from its reading of the files.
    pub(super) kept: Option<Arc<KeptAnswers>>,

    /// Warnings about incomplete states.
    pub(crate) warnings: MessageQueue,
    /// Notes for stderr.
    pub(super) notes: MessageQueue,
    /// What a relative `--at` came to. It is apart from the other notes so that it can be dropped.
    requested_time_note: MessageQueue,
}

impl Context {
    /// A context in which no file has been read, and no option resolved.
    pub(super) fn new(
        flags: GlobalArgs,
        command_kind: CommandKind,
        accepts_at: fn(&str) -> bool,
    ) -> Self {
        Self {
            is_output_discarded: Arc::new(AtomicBool::new(flags.quiet)),
            flags,
            command_kind,
            accepts_at,
            at: None,
            max_age_ms: None,
            server_properties: Vec::new(),
            described_configs: Vec::new(),
            assumed_configs: Arc::default(),
            schemas: None,
            file_groups: Arc::default(),
            several_inputs: Vec::new(),
            exits_after_command: false,
            interrupted: Arc::default(),
            archives: ArchiveCache::default(),
            reading: Reading::default(),
            copies: Arc::default(),
            kept: None,
            warnings: MessageQueue::default(),
            notes: MessageQueue::default(),
            requested_time_note: MessageQueue::default(),
        }
    }

    /// The context of a command at the prompt, which adds its flags to those of the shell.
    pub(crate) fn for_prompt_line(&self, flags: &GlobalArgs) -> Self {
        let flags = self.flags.with_flags_from(flags);
        Self { flags, exits_after_command: false, ..self.clone() }
    }

    /// Has the inputs searched again. Its clones keep what they have found.
    pub(crate) fn forget_found_inputs(&mut self) {
        self.copies = Arc::default();
        self.file_groups = Arc::new(self.file_groups.without_groupings());
    }

    /// A request for the state that `--at` names, of which `needs` must be known.
    pub(crate) fn request(&self, needs: Needs) -> InputRequest {
        InputRequest { at: self.at, needs, ..InputRequest::default() }
    }

    /// Loads `--schema`. Must be called before any log is opened.
    pub(crate) fn load_schemas(&mut self) -> Result<()> {
        let Some(path) = &self.flags.schema else {
            return Ok(());
        };
        let supplied = SuppliedSchemas::load(path)?;
        if !supplied.skipped.is_empty() {
            self.queue_remark(InputRemark::SkippedSchemas(&supplied));
        }
        self.schemas = Some(supplied.schemas);
        Ok(())
    }

    /// Reads `--assume`. Must be called before any log is opened.
    pub(crate) fn load_assumptions(&mut self) -> std::result::Result<(), Failure> {
        let assumed = parse_assumptions(&self.flags.assumptions).map_err(usage_error)?;
        self.assumed_configs = Arc::new(assumed);
        Ok(())
    }

    /// Queues a note on the assumptions that the answer has needed.
    pub(crate) fn note_used_assumptions(&self) {
        self.note_caveats(self.assumed_configs.describe_used().as_slice());
    }

    pub(crate) fn schemas(&self) -> &Schemas {
        self.schemas.as_deref().unwrap_or(Schemas::builtin())
    }

    pub(crate) fn note_requested_time(&self, time: Timestamp) {
        self.requested_time_note.push_unique(notes::of_relative_time(time));
    }

    /// Drops that note, for a page that shows the time itself.
    pub(crate) fn omit_requested_time(&self) {
        self.requested_time_note.take_new();
    }

    /// Queues a note for stderr, unless it is a duplicate.
    pub(crate) fn queue_note(&self, message: String) {
        self.notes.push_unique(message);
    }

    pub(crate) fn queue_notes(&self, messages: impl IntoIterator<Item = String>) {
        for message in messages {
            self.queue_note(message);
        }
    }

    /// Has the notes shorten their lists as the page of this command does.
    pub(crate) fn set_detail_of_notes(&self, matches: &ArgMatches) {
        let command = matches.subcommand().map_or(matches, |(_, command)| command);
        let detail = if command.ids().any(|id| id == "verbose") {
            Detail::from_verbose(command.value_source("verbose") == Some(ValueSource::CommandLine))
        } else {
            Detail::Overview
        };
        self.notes.begin_page(detail);
        self.warnings.begin_page(detail);
    }

    /// Queues a note on the inputs that a saved answer has to carry too.
    pub(crate) fn queue_remark(&self, remark: InputRemark<'_>) {
        self.notes.push_caveat(remark.into());
    }

    pub(crate) fn queue_remarks(&self, remarks: Vec<Caveat>) {
        for remark in remarks {
            self.notes.push_caveat(remark);
        }
    }

    /// Queues the caveats of an answer as notes for stderr.
    pub(crate) fn note_caveats(&self, caveats: &[Caveat]) {
        for caveat in caveats {
            self.notes.push_summary(caveat);
        }
    }

    /// For another thread, so that the order of the messages does not depend on which thread is
    /// faster.
    pub(crate) fn with_own_queues(&self) -> Self {
        Self { notes: MessageQueue::default(), warnings: MessageQueue::default(), ..self.clone() }
    }

    pub(crate) fn take_messages_from(&self, other: &Self) {
        other.notes.take_new().into_iter().for_each(|note| self.notes.push_unique(note));
        for caveat in other.notes.caveats() {
            self.notes.push_caveat(caveat);
        }
        other
            .warnings
            .take_new()
            .into_iter()
            .for_each(|warning| self.warnings.push_unique(warning));
    }

    /// Prints the page of an answer. No note or warning repeats what it says.
    pub(crate) fn show_answer(
        &self,
        page: &Page,
        console: &mut Console<'_>,
    ) -> std::io::Result<()> {
        if !self.flags.quiet {
            self.notes.omit_those_in(page.sentences());
            self.warnings.omit_those_in(page.sentences());
        }
        console.show(page)
    }

    /// Prints only the pending warnings, unless `--quiet`. The notes wait for the answer's end.
    pub(crate) fn print_queued_warnings(&self, console: &mut Console<'_>) {
        if !self.flags.quiet {
            for warning in self.warnings.take_new() {
                let _ = console.note(&warning);
            }
        }
    }

    /// Prints the pending notes and warnings about how the inputs were read, unless `--quiet`.
    pub(crate) fn print_queued_messages(&self, console: &mut Console<'_>) {
        if !self.flags.quiet {
            self.print_queued_messages_even_if_quiet(console);
        }
    }

    /// For a command that has failed, since the notes may say why.
    pub(crate) fn print_queued_messages_even_if_quiet(&self, console: &mut Console<'_>) {
        let queues = [&self.requested_time_note, &self.notes, &self.warnings];
        for note in queues.into_iter().flat_map(MessageQueue::take_new) {
            let _ = console.note(&note);
        }
    }

    /// A ready-to-paste command about the same state: `name`, then `paths`, then `rest`.
    pub(crate) fn suggested_command(
        &self,
        name: &[&str],
        paths: &[PathBuf],
        rest: &[&str],
    ) -> String {
        self.suggested_command_for(name, paths, rest, &self.request(Needs::Everything))
    }

    /// The same for the state that `input` asks for.
    pub(crate) fn suggested_command_for(
        &self,
        name: &[&str],
        paths: &[PathBuf],
        rest: &[&str],
        input: &InputRequest,
    ) -> String {
        let mut rest = Vec::from_iter(rest.iter().map(|word| (*word).to_owned()));
        if name.first().is_some_and(|name| QUESTIONS.contains(name)) {
            rest.extend(self.flags.assumption_flags());
        }
        let rest = Vec::from_iter(rest.iter().map(String::as_str));
        let words = self.command_words(name, paths, &rest, input);
        Vec::from_iter(words.iter().map(|word| shell_quote_path(word.as_ref()))).join(" ")
    }

    /// Such a command as data, for a step of a plan.
    pub(crate) fn own_command(&self, tokens: &[&str], input: &InputRequest) -> Command {
        let words = self.command_words(tokens, &[], &[], input);
        Command::needing_no_cluster(words.iter().map(Command::text_argument))
    }

    fn command_words(
        &self,
        name: &[&str],
        paths: &[PathBuf],
        rest: &[&str],
        input: &InputRequest,
    ) -> Vec<OsString> {
        let tokens = Vec::from_iter(name.iter().chain(rest).map(|token| (*token).to_owned()));
        let mut flags = self.inherited_flags(&tokens, input);

        let mut words = Vec::from_iter(name.iter().map(OsString::from));
        words.extend(paths.iter().map(OsString::from));
        words.extend(rest.iter().map(OsString::from));

        // A path inside an archive on stdin starts with a hyphen.
        if words.iter().any(|word| word.as_encoded_bytes().starts_with(b"-/")) {
            flags.push("--".into());
            words.splice(1..1, flags);
        } else {
            words.extend(flags);
        }

        words.insert(0, "kraftlens".into());
        words
    }

    /// The flags that the command in `tokens` needs to see the state of `input`.
    pub(super) fn inherited_flags(&self, tokens: &[String], input: &InputRequest) -> Vec<OsString> {
        let command = tokens.first().map_or("", String::as_str);
        let at = if input.at.is_some() && (self.accepts_at)(command) { input.at } else { None };
        self.flags.inherited_flags(tokens, at, !input.ignores_given_properties)
    }

    /// Whether both lead to the same state.
    pub(crate) fn reads_same_state(&self, other: &Self) -> bool {
        self.at == other.at
            && self.flags.trust() == other.flags.trust()
            && self.flags.assume_compatible == other.flags.assume_compatible
            && self.flags.assumptions == other.flags.assumptions
    }

    /// Never frees a value if the process is about to end: freeing millions of partitions is slow.
    pub(crate) fn leak_if_exiting<T>(&self, value: T) -> Rc<T> {
        let value = Rc::new(value);
        if self.exits_after_command {
            std::mem::forget(Rc::clone(&value));
        }
        value
    }
}

/// Outside a prompt, each of these only calls `read`.
impl Context {
    pub(crate) fn kept_state(
        &self,
        path: &Path,
        input: &InputRequest,
        read: impl FnOnce() -> Result<State>,
    ) -> Result<State> {
        let Some(kept) = &self.kept else { return read() };
        let state =
            kept.state((path.to_owned(), input.at, input.shows_positions), &self.notes, read)?;
        require_known(state.image().log(), input.needs)?;
        Ok(state)
    }

    pub(crate) fn kept_server_properties(
        &self,
        path: &Path,
        input: &InputRequest,
        read: impl FnOnce() -> Vec<ServerProperties>,
    ) -> Vec<ServerProperties> {
        let Some(kept) = &self.kept else { return read() };
        kept.server_properties((path.to_owned(), input.at), &self.notes, read)
    }

    pub(crate) fn kept_assessment(
        &self,
        paths: &[PathBuf],
        options: &DiagnoseOptions,
        input: &InputRequest,
        read: impl FnOnce() -> std::result::Result<AssessedClusters, Failure>,
    ) -> std::result::Result<AssessedClusters, Failure> {
        let Some(kept) = &self.kept else { return read() };
        // A line can add paths to that of the shell, and nothing watches those.
        if paths.len() > 1 && paths != self.several_inputs.as_slice() {
            return read();
        }

        let ignores_files = input.ignores_given_properties && !self.given_configs().is_empty();
        // The options cannot be compared, since they have room for states. Their text has them all.
        let key = format!("{:?}", (paths, options, input.at, input.needs, ignores_files));
        kept.assessment(key, &self.notes, read)
    }
}
