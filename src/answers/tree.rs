//! The answers of `ls`, `cat`, `find` and `tree`, also at the prompt.

use crate::base::answer::{Answer, Conclusion, Doubt};
use crate::base::caveat::Caveat;
use crate::image::State;
use crate::model::{DerivedState, UnknownPast};
use crate::query::tree::{Node, Tree};

/// What an answer about the tree lacks.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Shortfall {
    /// Whether a part of the request has no answer. The reason is already on stderr.
    pub(crate) has_failed: bool,
    /// Set if unknown values affect the answer.
    pub(crate) doubt: Option<UnknownPast>,
    /// The caveat that a page has shown, which stderr need not repeat.
    pub(crate) shown_doubt: Option<UnknownPast>,
}

impl Shortfall {
    pub(crate) fn caveats(self) -> Vec<Caveat> {
        Vec::from_iter(self.doubt.map(Caveat::from))
    }

    /// Records what is unknown about an entry that the answer shows.
    pub(crate) fn depends_on(&mut self, unknown: impl Into<Option<UnknownPast>>) {
        self.doubt = self.doubt.max(unknown.into());
    }

    pub(crate) fn answer(self, state: &State) -> Answer {
        let mut answer = state.answer(Conclusion::Shown).with_caveats(self.caveats());
        if self.has_failed {
            answer.add_doubt(Doubt::Error);
        }
        answer
    }
}

pub(crate) fn doubt_about_fields<'a>(
    tree: &Tree<'a>,
    node: &Node,
    derived: &DerivedState<'a>,
) -> Option<UnknownPast> {
    tree.state().image().unknowns()?;
    let has_unknown_field = tree.fields(node, derived).iter().any(|it| it.value.is_unknown());
    tree.doubt_about_children(node).or(has_unknown_field.then_some(UnknownPast::Values))
}

/// For a single line that `shell` has run.
pub(crate) fn of_shell_line(state: &State, has_failed: bool, is_partly_known: bool) -> Answer {
    let mut answer = Shortfall { has_failed, ..Shortfall::default() }.answer(state);
    if is_partly_known {
        answer.add_doubt(Doubt::Unseen);
    }
    answer
}

/// What a shell keeps of the answer to one of its lines: a contradiction is in the files, and so
/// concerns the whole session.
pub(crate) fn of_session(line: &Answer) -> Answer {
    Answer::shown().with_doubts(line.doubts().filter(|doubt| *doubt == Doubt::Contradiction))
}
