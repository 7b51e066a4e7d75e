//! The two states that `diff` compares.

use super::change_file::Script;
use super::{DiffArgs, DiffFormat};
use crate::answers::diff::Preview;
use crate::answers::diff::Sources;
use crate::answers::doubts::notes;
use crate::answers::input::{InputDoubts, InputRemark};
use crate::base::caveat::Caveat;
use crate::base::error::ErrorKind;
use crate::base::text::{Escaped, HumanTime};
use crate::cli::args::at_flag::{MomentSpec, is_in_past, resolve_period, settle, settle_before};
use crate::cli::args::operands::holds_only_snapshots;
use crate::cli::args::server_properties::FoundConfigs;
use crate::cli::context::{Context, InputRequest};
use crate::cli::exit_status::{Failure, usage_error};
use crate::diff::{Selection, are_different_clusters};
use crate::evidence::combine_configs;
use crate::history::{Coverage, Gap, HistoryBounds};
use crate::image::{Needs, State, available_ranges};
use crate::log::{FileGroups, Moment, ServerProperties};
use crate::model::Id;
use crate::preview::Rehearsal;
use crate::render::formats::caveats::{Caveats, Damage};
use crate::source::Storage;
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

pub(super) struct DiffInput<'a> {
    pub(super) path: &'a Path,
    pub(super) state: State,
    request: InputRequest,
    /// The files that were given, and the ones that were copied with this state.
    pub(super) server_properties: Vec<ServerProperties>,
    /// Those of `--server-properties` that fit its cluster.
    given: Vec<ServerProperties>,
    /// The nodes that have a given file, but no copied one.
    nodes_without_copy: Vec<i32>,
    /// Copied files that are for the same node, and differ.
    rivals: Vec<ServerProperties>,
    /// Whether those that were given replace the ones that were copied. A given file is from today,
    /// and in place of an earlier one it would hide what has changed.
    prefers_given_files: bool,
    /// The file of changes that would lead to this state, if it is only a preview.
    script: Option<PathBuf>,
    ctx: &'a Context,
}

impl<'a> DiffInput<'a> {
    fn new(
        path: &'a Path,
        state: State,
        given: Vec<ServerProperties>,
        prefers_given_files: bool,
        request: InputRequest,
        ctx: &'a Context,
    ) -> Self {
        let FoundConfigs { configs: mut copied, rivals } = ctx.search_configs(path, &request, &[]);
        // The file beside a node counts even if its log.dirs names another place.
        if let Some(file) = ServerProperties::find_beside(state.image().log()) {
            copied = combine_configs(&copied, &[file]);
        }

        let mut nodes_without_copy = nodes_of_files(&given);
        let with_copy = nodes_of_files(&copied);
        nodes_without_copy.retain(|id| !with_copy.contains(id));

        let server_properties = Vec::new();
        let mut input = Self {
            path,
            state,
            request,
            server_properties,
            given,
            nodes_without_copy,
            rivals,
            prefers_given_files,
            script: None,
            ctx,
        };
        input.server_properties = input.with_given_files(copied);
        input
    }

    fn with_given_files(&self, copied: Vec<ServerProperties>) -> Vec<ServerProperties> {
        if self.prefers_given_files {
            self.note_replaced_files(&ServerProperties::only_files(&copied));
            return combine_configs(&self.given, &copied);
        }
        combine_configs(&copied, &self.given)
    }

    /// The nodes whose copied files contradict each other, unless a given one settles that.
    fn nodes_with_rival_files(&self) -> impl Iterator<Item = i32> {
        let given = self.ctx.given_configs();
        let rivals = self.rivals.iter().filter(move |rival| {
            !given
                .iter()
                .any(|it| it.node_id() == rival.node_id() && it.is_file() == rival.is_file())
        });
        rivals.filter_map(ServerProperties::node_id)
    }

    fn note_replaced_files(&self, copied: &[ServerProperties]) {
        for given in &self.ctx.server_properties {
            if let Some(file) = copied.iter().find(|file| file.node_id() == given.node_id())
                && file.entries().ne(given.entries())
            {
                self.ctx.queue_remark(InputRemark::ReplacedConfig(&file.path));
            }
        }
    }

    /// Fails if the files have no record of a cluster. Any state would seem to differ from theirs
    /// in everything, and theirs from itself in nothing.
    fn require_records(&self) -> Result<(), Failure> {
        let log = self.state.image().log();
        if log.has_records() || log.has_records_past_cutoff() || self.is_damaged() {
            return Ok(());
        }
        let path = self.path.to_string_lossy();
        Err(Failure::Other {
            message: format!("{} has no metadata records to compare", Escaped(&path)),
            hint: Some("pass the log directory that has __cluster_metadata-0".to_owned()),
        })
    }

    /// The sets of files that may have been in effect in this state. A series shows them
    /// only for the end of each copy that has one.
    fn possible_server_properties(&self) -> Vec<Vec<ServerProperties>> {
        let catalog = self.ctx.catalog(&[self.path.to_owned()], &self.request);
        let Some(series) = catalog.main_series().filter(|series| series.has_backups()) else {
            return vec![self.server_properties.clone()];
        };
        let around = series.server_properties_around(self.request.at);
        around.into_iter().map(|files| self.with_given_files(files)).collect()
    }

    /// The topic configs on which the latest states of its nodes disagree.
    fn disputed_configs(&self) -> Vec<Id> {
        if self.request.at.is_some() || self.script.is_some() {
            return Vec::new();
        }
        let catalog = self.ctx.catalog(&[self.path.to_owned()], &self.request);
        let others = catalog.find_nodes_with_other_configs(&self.state);
        let keys = others.into_iter().flat_map(|other| other.keys);
        keys.map(|(resource, key)| Id::Config(resource, key)).collect()
    }

    fn find_dead_node(&self, when: Option<MomentSpec>) -> Option<Caveat> {
        if is_in_past(when) {
            return None;
        }
        let request = self.request.with_moment(None);
        self.ctx.find_dead_node(self.path, self.state.image().log(), true, &request)
    }

    pub(super) fn is_damaged(&self) -> bool {
        self.state.damage().next().is_some()
    }

    fn list_damage(&self, side: &'static str) -> Vec<Damage> {
        let mut all = Damage::of_state(&self.state);
        for damage in &mut all {
            damage.state = Some(side);
        }
        all
    }

    /// The gap after the last record of the state, if the requested moment is in it.
    fn gap_at_end(&self, moment: Option<Moment>, is_start: bool) -> Option<Gap> {
        let log = self.state.image().log();
        if log.has_records_past_cutoff() {
            return Gap::after_cutoff(log);
        }

        let period = match moment? {
            Moment::Time(_) if is_start => HistoryBounds { from: moment, to: None },
            _ => HistoryBounds { from: None, to: moment },
        };
        let last = Coverage::of_log(log).gaps(period).pop();
        last.filter(|gap| gap.first_offset.is_some() && gap.last_offset.is_none())
    }
}

fn nodes_of_files(all: &[ServerProperties]) -> Vec<i32> {
    all.iter().filter(|it| it.is_file()).filter_map(ServerProperties::node_id).collect()
}

/// The path, and the point in time as far as it is known.
impl fmt::Display for DiffInput<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(script) = &self.script {
            return write!(f, "{}, which was not run", script.display());
        }
        let end = self.state.image().provenance();
        write!(f, "{}", self.path.display())?;
        if end.offset.0 >= 0 {
            write!(f, ", offset {}, epoch {}", end.offset, end.epoch)?;
        } else if self
            .state
            .image()
            .log()
            .snapshot()
            .is_none_or(|file| file.kind.snapshot_end().is_some())
        {
            f.write_str(", before the first data record")?;
        }
        if end.time.0 >= 0 { write!(f, ", {}", HumanTime(end.time)) } else { Ok(()) }
    }
}

impl DiffArgs {
    /// Its two paths, if the second is the older snapshot that the first needs for its state at
    /// `--from`. That is then no state to compare, which a note says. Otherwise none.
    pub(crate) fn paths_of_one_history(&self, ctx: &Context) -> Vec<PathBuf> {
        let (Some(_), [first, second, ..]) = (self.from, self.paths.as_slice()) else {
            return Vec::new();
        };
        if !holds_only_snapshots(second) || holds_only_snapshots(first) {
            return Vec::new();
        }

        // The command reports any error or note when it reads the paths itself.
        if !self.needs_snapshot(first, second, &ctx.with_own_queues()).unwrap_or(false) {
            return Vec::new();
        }
        ctx.queue_note(notes::of_older_snapshot(first, second));
        vec![first.clone(), second.clone()]
    }

    /// Whether `history` does not fully know its state at `--from`, and `snapshot` is an earlier
    /// state of the same cluster.
    fn needs_snapshot(
        &self,
        history: &Path,
        snapshot: &Path,
        ctx: &Context,
    ) -> Result<bool, Failure> {
        let request = InputRequest { needs: Needs::Everything, ..request_for(history, self, ctx) };
        let from =
            resolve_period(self.from, None, history, &request_for(history, self, ctx), ctx)?.from;
        let Err(error) = ctx.open_log(history, &request.with_moment(from)) else {
            return Ok(false);
        };
        if !matches!(
            error.kind(),
            ErrorKind::MomentPartlyKnown(_) | ErrorKind::MomentUnavailable(_)
        ) {
            return Ok(false);
        }

        let log = ctx.open_log(snapshot, &request_for(snapshot, self, ctx))?;
        let is_older = match from {
            Some(Moment::Offset(from)) => log.first_applied_offset() <= from,
            Some(Moment::Time(from)) => log
                .snapshot()
                .and_then(|file| file.last_contained_time)
                .is_some_and(|time| time < from),
            None => false,
        };
        if !is_older {
            return Ok(false);
        }

        let older = State::read(log);
        let latest = State::read(ctx.open_log(history, &request)?);
        Ok(!are_different_clusters(older.image(), latest.image()))
    }

    /// Replaces those two paths by the one that stands for both.
    pub(crate) fn join_paths(&mut self, input: &Path) {
        self.paths.splice(..2, [input.to_owned()]);
        self.has_older_snapshot = true;
    }
}

/// Each state is read without regard to the path of the other.
fn request_for(path: &Path, args: &DiffArgs, ctx: &Context) -> InputRequest {
    // A script cannot restore a value that is unknown, and its effect on one is unknown too.
    let needs_everything = args.format == DiffFormat::Commands || args.needs_known_state;
    let needs = if needs_everything { Needs::Everything } else { Needs::Nothing };
    let mut own_file_groups = None;
    if !args.has_older_snapshot {
        let options = ctx.log_options(&InputRequest::default());
        let groups = FileGroups::new(&[path.to_owned()]).sharing_archives_with(&options);
        own_file_groups = Some(Arc::new(groups));
    }
    InputRequest { needs, own_file_groups, ..InputRequest::default() }
}

pub(super) struct DiffInputs<'a> {
    pub(super) before: DiffInput<'a>,
    pub(super) after: DiffInput<'a>,
    /// Whether they are of different clusters, and compared by name.
    pub(super) compares_by_name: bool,
    /// Whether that was found out, and not asked for.
    pub(super) are_unrelated: bool,
    /// The parts of the time from `--from` to `--to` that the logs do not cover.
    pub(super) coverage_gaps: Vec<Gap>,
    /// What puts the selected part of either state in doubt.
    pub(super) doubts: InputDoubts,
    damage: Vec<Damage>,
    /// Set if the second state is only what a file of changes would lead to.
    pub(super) preview: Option<Preview>,
}

impl<'a> DiffInputs<'a> {
    /// Reads both states, each on a thread of its own. With `always_compares_by_id`, two clusters
    /// are compared like one.
    pub(super) fn load(
        args: &'a DiffArgs,
        selection: &Selection,
        always_compares_by_id: bool,
        ctx: &'a Context,
    ) -> Result<Self, Failure> {
        let (first, second) = match args.paths.as_slice() {
            [one] if args.from.is_none() => {
                return Err(usage_error(format!(
                    "nothing to compare {} with: add a second PATH or --from",
                    one.display()
                )));
            }
            paths => (&paths[0], &paths[paths.len() - 1]),
        };
        let of_first = &request_for(first, args, ctx);
        let of_second = &request_for(second, args, ctx);
        let period = if first == second {
            resolve_period(args.from, args.to, first, of_first, ctx)?
        } else {
            // Each time counts from the last record of its own input.
            HistoryBounds {
                from: resolve_period(args.from, None, first, of_first, ctx)?.from,
                to: resolve_period(None, args.to, second, of_second, ctx)?.to,
            }
        };
        // Two copies that are compared at one moment must stay at the same one.
        let is_one_moment = args.paths.len() == 2 && period.from == period.to;
        let settle_start = if is_one_moment { settle } else { settle_before };
        let period = HistoryBounds {
            from: settle_start(args.from, period.from, first, of_first, ctx),
            to: settle(args.to, period.to, second, of_second, ctx),
        };
        let from = of_first.with_moment(period.from);
        let to = of_second.with_moment(period.to);
        let second_ctx = ctx.with_own_queues();
        let (before, after) = std::thread::scope(|scope| {
            let read_after = || second_ctx.read_unchecked_state(second, &to);
            let thread = std::thread::Builder::new().spawn_scoped(scope, read_after);
            let before = ctx.read_unchecked_state(first, &from);
            let Ok(thread) = thread else { return (before, read_after()) };
            // The thread has already printed its panic.
            (before, thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
        });
        ctx.take_messages_from(&second_ctx);
        let mut gaps = Vec::new();
        let before = match (before, from.at) {
            (Err(error), Some(Moment::Time(time)))
                if matches!(error.kind(), ErrorKind::MomentUnavailable(_)) =>
            {
                let earliest =
                    *available_ranges(&ctx.open_log(first, of_first)?).first().ok_or(error)?;
                let start = earliest.first;
                // Times are printed to the second, and the printed start must be accepted.
                let is_printed_start =
                    earliest.first_time.is_some_and(|first| first.0 / 1000 == time.0 / 1000);
                if start.0 > 0 && !is_printed_start {
                    gaps.push(Gap {
                        to: earliest.first_time,
                        last_offset: Some(start),
                        ..Gap::default()
                    });
                }
                ctx.read_unchecked_state(first, &of_first.with_moment(Some(Moment::Offset(start))))?
            }
            (before, _) => before?,
        };
        let after = after?;
        if before.image().log().is_masked() || after.image().log().is_masked() {
            after.image().log().trace_secrets_back_to(before.image().provenance().offset);
        }

        let compares_by_name = args.by_name
            || (args.paths.len() == 2
                && !always_compares_by_id
                && are_different_clusters(before.image(), after.image()));
        // An output of kafka-configs.sh may have nodes that joined after the first state.
        let given = ctx.given_configs_for(after.image());
        let given_for_first =
            if compares_by_name { ctx.given_configs_for(before.image()) } else { given.clone() };

        // One copy has the same files for both of its states.
        let has_earlier_files =
            args.paths.len() > 1 || !ctx.server_properties_in_series(first, &from).is_empty();
        let before = DiffInput::new(first, before, given_for_first, !has_earlier_files, from, ctx);
        let after = DiffInput::new(second, after, given, true, to, ctx);
        before.require_records()?;
        after.require_records()?;

        gaps.extend(before.gap_at_end(period.from, true));
        gaps.extend(after.gap_at_end(period.to, false));
        gaps.dedup();
        for gap in &gaps {
            ctx.queue_note(gap.to_string());
        }

        let mut damage = before.list_damage("before");
        damage.extend(after.list_damage("after"));
        let mut inputs = Self {
            damage,
            before,
            after,
            compares_by_name,
            are_unrelated: compares_by_name && !args.by_name,
            coverage_gaps: gaps,
            doubts: InputDoubts::default(),
            preview: None,
        };
        inputs.add_doubts(selection);
        Ok(inputs)
    }

    /// Reads one state, and makes the second from it.
    pub(super) fn load_preview(
        args: &'a DiffArgs,
        selection: &Selection,
        script: &Script,
        ctx: &'a Context,
    ) -> Result<(Self, Rehearsal), Failure> {
        let path = &args.paths[0];
        let request = request_for(path, args, ctx);
        let from = resolve_period(args.from, None, path, &request, ctx)?.from;
        let from = settle_before(args.from, from, path, &request, ctx);
        let request = request.with_moment(from);
        let state = ctx.read_unchecked_state(path, &request)?;
        let given = ctx.given_configs_for(state.image());
        let before = DiffInput::new(path, state, given, true, request, ctx);
        before.require_records()?;

        let rehearsal = script.rehearse(&before.state, &before.server_properties)?;
        let after = DiffInput {
            state: rehearsal.state.clone(),
            request: before.request.clone(),
            server_properties: before.server_properties.clone(),
            given: before.given.clone(),
            nodes_without_copy: Vec::new(),
            rivals: before.rivals.clone(),
            script: Some(script.path.clone()),
            ..before
        };
        let coverage_gaps = Vec::from_iter(before.gap_at_end(from, true));
        for gap in &coverage_gaps {
            ctx.queue_note(gap.to_string());
        }

        let mut inputs = Self {
            before,
            after,
            compares_by_name: false,
            are_unrelated: false,
            coverage_gaps,
            doubts: InputDoubts::default(),
            damage: Vec::new(),
            preview: Some(Preview::new(script.path.display().to_string(), &rehearsal)),
        };
        inputs.add_doubts(selection);
        Ok((inputs, rehearsal))
    }

    fn add_doubts(&mut self, selection: &Selection) {
        for DiffInput { path, state, request, ctx, .. } in [&self.before, &self.after] {
            let period = HistoryBounds::of_state(request.at);
            let selects = |kind| selection.can_select(kind);
            let paths = [path.to_path_buf()];
            let doubts = ctx.find_doubts(&paths, state.image().log(), period, &selects, request);
            self.doubts.lacks_files |= doubts.lacks_files;
            for found in doubts.contradictions {
                if !self.doubts.contradictions.contains(&found) {
                    self.doubts.contradictions.push(found);
                }
            }
        }
    }

    pub(super) fn sources(&self, args: &DiffArgs) -> Sources {
        let sides = [&self.before, &self.after];
        let mut disputed_configs = self.after.disputed_configs();
        if !disputed_configs.is_empty() {
            let earlier = self.before.disputed_configs();
            disputed_configs.retain(|config| !earlier.contains(config));
        }

        // Of one cluster, the first state is meant to be old.
        let is_preview = self.preview.is_some();
        let mut dead_node = self.after.find_dead_node(if is_preview { args.from } else { args.to });
        if dead_node.is_none() && self.compares_by_name {
            dead_node = self.before.find_dead_node(args.from);
        }

        // In a copy that is compared with itself, only the given files can differ.
        let [first, second] = sides.map(|it| Storage::Disk.canonical(it.path));
        let [start, end] = sides.map(|it| it.state.image().provenance().offset);
        let is_one_state = args.paths.len() == 2 && first == second && start == end;
        Sources {
            nodes_without_earlier_file: if is_one_state {
                self.before.nodes_without_copy.clone()
            } else {
                Vec::new()
            },
            preview: self.preview.clone(),
            dead_node,
            disputed_configs,
            nodes_with_rival_files: sides
                .into_iter()
                .flat_map(DiffInput::nodes_with_rival_files)
                .collect(),
            names: sides.map(|input| input.path.display().to_string()),
            are_whole_copies: args.from.is_none() && args.to.is_none() && !is_preview,
            are_unrelated: self.are_unrelated,
            has_gaps: !self.coverage_gaps.is_empty(),
            doubt: self.doubts.doubt(),
            possible_files: if is_preview {
                Default::default()
            } else {
                sides.map(DiffInput::possible_server_properties)
            },
        }
    }

    /// What was left out or assumed in reading either input.
    pub(super) fn input_caveats(&self) -> Vec<Caveat> {
        let mut caveats = Vec::new();
        for input in [&self.before, &self.after] {
            for caveat in input.ctx.input_caveats(&[input.path.to_path_buf()], &input.request) {
                if !caveats.contains(&caveat) {
                    caveats.push(caveat);
                }
            }
        }
        caveats
    }

    pub(super) fn caveats<'c>(&'c self, others: &'c [Caveat]) -> Caveats<'c> {
        Caveats {
            gaps: &self.coverage_gaps,
            contradictions: &self.doubts.contradictions,
            damage: &self.damage,
            others,
        }
    }

    pub(super) fn is_damaged(&self) -> bool {
        !self.damage.is_empty()
    }

    /// Whether a state is from before the oldest snapshot, and only partly known.
    pub(super) fn has_unknown_past(&self) -> bool {
        [&self.before, &self.after].iter().any(|input| input.state.image().unknowns().is_some())
    }

    pub(super) fn is_masked(&self) -> bool {
        [&self.before, &self.after].iter().any(|input| input.state.image().log().is_masked())
    }
}
