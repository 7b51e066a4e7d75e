//! What the pages of `cat` need besides the state. Each part is read when a page first asks.

use crate::answers::maintenance::outage_rows::StopDoubts;
use crate::base::side_by_side::side_by_side;
use crate::cli::commands::check::premises::assess_cluster;
use crate::cli::context::Context;
use crate::cli::output::progress::start_spinner;
use crate::history::HistoryIndex;
use crate::image::{Image, Needs, State};
use crate::log::ServerProperties;
use crate::model::{DerivedState, LifetimeFocus};
use crate::plan::Premises;
use crate::render::subject::{ProblemMarks, StopPredictions, Subject, build_history_index_for};
use crate::source::heap::release_free_pages;
use std::cell::OnceCell;
use std::path::Path;
use std::sync::atomic::Ordering;

pub(crate) struct PageSources<'a> {
    pub(super) derived: DerivedState<'a>,
    /// Whether later commands will ask for other pages, as at a prompt.
    is_for_all_objects: bool,
    history: OnceCell<Option<HistoryIndex>>,
    /// `None` inside if the files cannot be diagnosed.
    findings: OnceCell<Option<Findings>>,
}

type Findings = (StopPredictions, ProblemMarks);

pub(super) struct PageBackground<'p> {
    pub(super) history: Option<&'p HistoryIndex>,
    pub(super) findings: Option<&'p Findings>,
}

impl<'a> PageSources<'a> {
    pub(super) fn for_one_command(state: &'a State, files: &'a [ServerProperties]) -> Self {
        let derived = DerivedState::with_server_properties(state, files).with_full_replay();
        Self {
            derived,
            is_for_all_objects: false,
            history: OnceCell::new(),
            findings: OnceCell::new(),
        }
    }

    pub(crate) fn for_all_objects(state: &'a State, files: &'a [ServerProperties]) -> Self {
        Self { is_for_all_objects: true, ..Self::for_one_command(state, files) }
    }

    pub(crate) fn has_findings(&self) -> bool {
        self.findings.get().is_some()
    }

    /// `subjects` are all that the command may show.
    pub(super) fn background(
        &self,
        path: &Path,
        subjects: &[Subject],
        ctx: &Context,
    ) -> PageBackground<'_> {
        if self.history.get().is_none() {
            self.read(path, subjects, ctx);
        } else if !self.has_findings() {
            self.keep_findings(find_problems(path, ctx), ctx);
        }
        PageBackground {
            history: self.history.get().and_then(Option::as_ref),
            findings: self.findings.get().and_then(Option::as_ref),
        }
    }

    fn read(&self, path: &Path, subjects: &[Subject], ctx: &Context) {
        let _progress = start_spinner("reading the history");
        let derived = &self.derived;
        let secrets = ctx.flags.secrets_mode();
        let wanted = if self.is_for_all_objects { None } else { Some(subjects) };
        derived.state().offer_to_reading();
        let (mut findings, history) = side_by_side(
            || find_problems(path, ctx),
            || build_history_index_for(derived, wanted, secrets),
        );
        if let (Some((predictions, _)), Some(wanted)) = (&mut findings, wanted) {
            predictions.limit_to(wanted);
        }
        self.keep_findings(findings, ctx);
        self.history.get_or_init(|| history);

        // The diagnosis has been freed by now, which makes room for the other replay.
        release_free_pages();
        if subjects.iter().any(|it| matches!(it, Subject::Topic(_) | Subject::User(_))) {
            let focus = wanted.map(|it| lifetime_focus(it, derived.state().image()));
            derived.read_access_and_lifetimes(focus.unwrap_or_default());
        }
    }

    /// After Ctrl-C, the next page tries again. It would otherwise show no problems.
    fn keep_findings(&self, findings: Option<Findings>, ctx: &Context) {
        if findings.is_some() || !ctx.interrupted.load(Ordering::Relaxed) {
            self.findings.get_or_init(|| findings);
        }
    }
}

fn lifetime_focus(subjects: &[Subject], image: &Image) -> LifetimeFocus {
    let topics = subjects.iter().filter_map(|subject| match subject {
        Subject::Topic(name) | Subject::Partition(name, _) => image.topics().by_name(name),
        _ => None,
    });
    LifetimeFocus {
        topics: Some(topics.map(|topic| (topic.id(), topic.name().clone())).collect()),
        skips_users: !subjects.iter().any(|it| matches!(it, Subject::User(_))),
    }
}

fn find_problems(path: &Path, ctx: &Context) -> Option<Findings> {
    let assessment = assess_cluster(path, ctx).ok()?;
    let given = ctx.given_configs_for(assessment.cluster.best_node().state().image());
    let premises = Premises::new(&assessment, &given);
    let unread = ctx.find_unread_files(&[path.to_owned()], &ctx.request(Needs::Health));
    let doubts = StopDoubts::new(&assessment, &given, !unread.is_empty(), ctx.at.is_some());
    Some((StopPredictions::new(premises, doubts), ProblemMarks::new(&assessment)))
}
