//! The files as a shell has read them. It answers from these even after they have changed.

use super::watched_files::WatchedFiles;
use crate::base::caveat::Caveat;
use crate::base::error::Result;
use crate::base::ids::Timestamp;
use crate::cli::args::contradictions::StateCaveats;
use crate::cli::commands::tree::PageSources;
use crate::cli::context::Context;
use crate::cli::kept_answers::KeptAnswers;
use crate::evidence::series::OtherConfigs;
use crate::image::{Needs, State};
use crate::log::ServerProperties;
use std::cell::OnceCell;
use std::path::Path;
use std::sync::Arc;

self_cell::self_cell!(
    struct StateWithPages {
        owner: (State, Vec<ServerProperties>),
        #[not_covariant]
        dependent: PageSources,
    }
);

pub(super) struct LoadedFiles {
    state: StateWithPages,
    /// `None` if the shell runs only one command.
    pub(super) kept: Option<Arc<KeptAnswers>>,
    /// The nodes whose topics have other configs than those of the state.
    pub(super) other_configs: OnceCell<Vec<OtherConfigs>>,
    /// What was said about the inputs when they were read.
    pub(super) remarks: Vec<Caveat>,
    files: WatchedFiles,
}

impl LoadedFiles {
    /// Reads the state. With `is_for_prompt`, all that later lines read is kept with it.
    pub(super) fn new(
        path: &Path,
        is_for_prompt: bool,
        ctx: &Context,
    ) -> Result<(Self, StateCaveats)> {
        let input = &ctx.request(Needs::Nothing);
        let mut ctx = ctx.clone();
        let mut files = WatchedFiles::default();
        if is_for_prompt {
            ctx.reading.keep_moments();
            ctx.kept = Some(Arc::default());
            files = WatchedFiles::new(path, input, &ctx);
        }

        let configs = ctx.find_server_properties(path, input);
        let (state, caveats) = ctx.read_state(path, input)?;
        if is_for_prompt {
            files.add_found(state.image().log().files().iter().map(|file| &*file.path));
            files.add_found(configs.iter().map(|file| &*file.path));
        }

        let state = StateWithPages::new((state, configs), |(state, configs)| {
            PageSources::for_all_objects(state, configs)
        });
        let remarks = ctx.notes.caveats();
        Ok((
            Self { state, kept: ctx.kept, other_configs: OnceCell::new(), remarks, files },
            caveats,
        ))
    }

    pub(super) fn state(&self) -> &State {
        &self.state.borrow_owner().0
    }

    pub(super) fn server_properties(&self) -> &[ServerProperties] {
        &self.state.borrow_owner().1
    }

    pub(super) fn with_pages<T>(&self, show: impl FnOnce(&PageSources<'_>) -> T) -> T {
        self.state.with_dependent(|_, pages| show(pages))
    }

    pub(super) fn find_changes(&self) -> Option<String> {
        self.files.find_changes()
    }

    /// If an answer since the last call has come from an earlier diagnosis, and its files could
    /// have changed unnoticed, when that diagnosis was made.
    pub(super) fn take_time_of_unwatched_diagnosis(&self) -> Option<Timestamp> {
        let kept = self.kept.as_ref()?;
        let time = kept.take_time_of_used_diagnosis()?;
        let is_watched = kept.log_dirs().iter().all(|dir| self.files.covers(dir));
        (!is_watched).then_some(time)
    }

    /// Whether a page or a check has diagnosed the files.
    pub(super) fn has_assessment(&self) -> bool {
        self.kept.as_ref().is_some_and(|kept| kept.has_assessment())
            || self.with_pages(|pages| pages.has_findings())
    }
}
