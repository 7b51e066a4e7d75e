//! Builds a page in the background, in two steps.

use super::search::not_found_page;
use crate::base::ids::Offset;
use crate::model::{DerivedState, Kind, Lifetime};
use crate::query::tree::Node;
use crate::render::Page;
use crate::render::subject::{PageOptions, Subject, subject_page};
use crate::tui::data::context::Context;
use crate::tui::data::diagnosis::DiagnosisSummary;
use crate::tui::task::{Task, TaskProgress, take_if_finished};
use std::sync::Arc;

/// Each step has its own copy of the ACLs. With more, the first is hardly faster than the second.
const MAX_ACLS_FOR_FIRST_STEP: usize = 10_000;

/// A page, and the offset that last set its object if the log has that.
pub(crate) struct LoadedPage {
    pub(crate) page: Page,
    pub(crate) origin_offset: Option<Offset>,
}

/// Delivers first what the state alone shows, and then the page with its history.
/// Dropping it cancels the work.
#[derive(Default)]
pub(crate) struct PageLoader {
    preview_task: Option<Task<Option<Page>>>,
    final_task: Option<Task<LoadedPage>>,
    has_delivered: bool,
    /// Builds the page again, since it depends on the diagnosis and on the history.
    rebuild: Option<Arc<BuildFn>>,
    /// The revision of the context that the page was built for.
    revision: usize,
}

type BuildFn = dyn Fn(&Context, &TaskProgress) -> Option<LoadedPage> + Send + Sync;

impl PageLoader {
    /// A page that is made in one step.
    pub(crate) fn for_page(
        ctx: &Context,
        build: impl FnOnce(&Context, &TaskProgress) -> Option<Page> + Send + 'static,
    ) -> Self {
        let final_task = ctx.spawn(|ctx, progress| {
            Some(LoadedPage { page: build(ctx, progress)?, origin_offset: None })
        });
        Self { final_task, ..Self::default() }
    }

    /// For the pane beside a list, whose banner has the caveat of a partly known state.
    pub(crate) fn for_preview(subject: Subject, ctx: &Context) -> Self {
        Self::load_subject(subject, ctx.is_partly_known(), ctx)
    }

    pub(crate) fn for_subject(subject: Subject, ctx: &Context) -> Self {
        Self::load_subject(subject, false, ctx)
    }

    fn load_subject(subject: Subject, has_caveat_above: bool, ctx: &Context) -> Self {
        Self::for_object(subject.node(&ctx.tree()), ctx, move |derived, ctx, progress| {
            let is_final = derived.reads_log_again();
            if !is_final && !has_first_step(&subject, ctx) {
                return None;
            }

            let mut diagnosis = ctx.diagnosis.clone();
            // After a move in time, the page comes first, and again with the verdict.
            if is_final && matches!(subject, Subject::Broker(_)) && !ctx.awaits_new_diagnosis() {
                diagnosis = DiagnosisSummary::get_or_diagnose(ctx, progress);
            }
            // Simulating a stop is slow, so it waits for the second step.
            let stop_predictions = match &diagnosis {
                Some(diagnosis) if is_final => diagnosis.stop_predictions.as_ref(),
                _ => None,
            };
            let options = PageOptions {
                secrets: ctx.secrets,
                history: if is_final { ctx.history_index(progress) } else { None },
                lists_all_rows: false,
                has_date_heading: ctx.time_with_obvious_date().is_some(),
                stop_predictions,
                marks: diagnosis.as_ref().map(|diagnosis| &diagnosis.marks),
                is_state_outdated: ctx.is_state_outdated(),
                has_caveat_above,
            };
            let page = subject_page(&subject, derived, options).map(|it| it.page);
            if page.is_none() && is_final {
                return not_found_page(&subject, ctx, progress);
            }
            page
        })
    }

    /// `build` runs once for each step, and returns None to skip the first, or if canceled.
    pub(crate) fn for_object<F>(node: Option<Node>, ctx: &Context, build: F) -> Self
    where
        F: Fn(&DerivedState<'_>, &Context, &TaskProgress) -> Option<Page>
            + Clone
            + Send
            + Sync
            + 'static,
    {
        let build_preview = build.clone();
        let preview_task = ctx.spawn(move |ctx, progress| {
            Some(ctx.with_state_alone(|derived| build_preview(derived, ctx, progress)))
        });
        let build_final = Arc::new(move |ctx: &Context, progress: &TaskProgress| {
            ctx.with_derived_state(progress, |derived| {
                let page = build(derived, ctx, progress)?;
                let origin_offset = node.as_ref().and_then(|node| origin_offset(node, derived));
                Some(LoadedPage { page, origin_offset })
            })?
        });
        let mut loader = Self { preview_task, rebuild: Some(build_final), ..Self::default() };
        loader.start_final_task(ctx);
        loader
    }

    fn start_final_task(&mut self, ctx: &Context) {
        if let Some(build) = self.rebuild.clone() {
            self.revision = ctx.results_revision;
            self.final_task = ctx.spawn(move |ctx, progress| build(ctx, progress));
        }
    }

    /// A newer page than the last call gave, if there is one.
    pub(crate) fn poll(&mut self, ctx: &Context) -> Option<LoadedPage> {
        if self.final_task.is_none() && self.revision != ctx.results_revision {
            self.start_final_task(ctx);
        }

        let loaded = if let Some(loaded) = take_if_finished(&mut self.final_task) {
            self.preview_task = None;
            loaded
        } else {
            LoadedPage { page: take_if_finished(&mut self.preview_task)??, origin_offset: None }
        };
        self.has_delivered = true;
        Some(loaded)
    }

    pub(crate) fn awaits_first_page(&self) -> bool {
        self.final_task.is_some() && !self.has_delivered
    }

    /// None once it is done.
    pub(crate) fn progress_percent(&self) -> Option<usize> {
        self.final_task.as_ref().map(Task::percent)
    }
}

fn has_first_step(subject: &Subject, ctx: &Context) -> bool {
    match subject {
        // All that is known of a controller comes from a replay.
        Subject::Controller(_) => false,
        Subject::Topic(_) | Subject::User(_) | Subject::Coordinated(..) => {
            ctx.state.image().acls().len() <= MAX_ACLS_FOR_FIRST_STEP
        }
        Subject::Broker(_) | Subject::Partition(..) => true,
    }
}

fn origin_offset(node: &Node, derived: &DerivedState<'_>) -> Option<Offset> {
    let object = derived.object(node.object_id()?)?;

    // Kafka writes a TopicRecord only once. A topic changes with its configs and new partitions.
    if object.id().kind() == Kind::Topic
        && let Some(Lifetime { created, changed }) = derived.lifetime(&object)
        && (changed.is_exact || derived.is_first_kept_record(object.id(), changed))
        && !(created.is_exact && created.time == changed.time)
    {
        return Some(changed.offset);
    }

    let time = derived.time_of_record(&object, |object| object.origin_record())?;
    time.is_exact.then_some(time.offset)
}
