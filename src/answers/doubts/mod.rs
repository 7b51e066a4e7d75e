//! What an answer leaves open, assumes or has not read, and where on its page that stands.
//!
//! Nobody reads on after a pass, so what it assumes or has not read follows its headline. All other
//! doubts end the page in one block. Each stands once.

pub(crate) mod dead_node;
pub(crate) mod notes;

use crate::base::answer::Headline;
use crate::base::caveat::Caveat;
use crate::base::text::{Detail, ShortForm, Thousands, says, to_sentence};
use crate::diagnosis::NotChecked;
use crate::log::Log;
use itertools::Itertools as _;

/// The most files that a page names one by one, if they were ignored for the same reason.
const MAX_IGNORED_FILES: usize = 3;

/// The doubts of one answer. The texts are clauses or sentences, and are not escaped.
#[derive(Clone, Debug, Default)]
pub(crate) struct Doubts {
    /// What could change the answer, and what settles that.
    pub(super) open: Vec<String>,
    /// What it takes for granted, or has left out.
    pub(super) assumptions: Vec<String>,
    pub(super) not_checked: Vec<NotChecked>,
    pub(super) is_of_pass: bool,
    pub(super) short_forms: Vec<ShortForm>,
}

/// The doubts for one place on a page.
#[derive(Debug, Default)]
pub(crate) struct DoubtLines {
    pub sentences: Vec<String>,
    /// The sentence that follows them, and begins with "Not checked".
    pub not_checked: Option<String>,
}

impl DoubtLines {
    pub(crate) fn is_empty(&self) -> bool {
        self.sentences.is_empty() && self.not_checked.is_none()
    }
}

impl Doubts {
    /// For a page whose other doubts are notes: what `caveats` say about its inputs, and the values
    /// of `--assume` that it has needed.
    pub(super) fn of_inputs(caveats: &[Caveat], log: &Log, is_of_pass: bool) -> Self {
        let mut doubts = Self { is_of_pass, ..Self::default() };
        doubts.add_caveats(caveats);
        doubts.add_assumed_values(log);
        doubts
    }

    pub(super) fn add_caveats<'a>(&mut self, caveats: impl IntoIterator<Item = &'a Caveat>) {
        for caveat in caveats {
            let list = if caveat.is_doubt { &mut self.open } else { &mut self.assumptions };
            list.push(caveat.summary.clone());
            self.short_forms.extend_from_slice(&caveat.short_forms);
        }
    }

    /// Adds the values of `--assume` that have been needed so far.
    pub(super) fn add_assumed_values(&mut self, log: &Log) {
        self.add_caveats(&log.assumed_configs().describe_used());
    }

    /// Leaves out those that `headline` states.
    pub(super) fn apart_from(mut self, headline: &Headline) -> Self {
        let text = headline.text();
        self.open.retain(|doubt| !says(&text, doubt));
        self.assumptions.retain(|doubt| !says(&text, doubt));
        self
    }

    /// What stands right below the headline.
    pub(crate) fn first_lines(&self, detail: Detail) -> DoubtLines {
        if !self.is_of_pass {
            return DoubtLines::default();
        }
        DoubtLines {
            sentences: self.to_sentences(&self.assumptions, detail),
            not_checked: self.describe_not_checked(detail),
        }
    }

    /// What ends the page.
    pub(crate) fn last_lines(&self, detail: Detail) -> DoubtLines {
        if self.is_of_pass {
            return DoubtLines {
                sentences: self.to_sentences(&self.open, detail),
                not_checked: None,
            };
        }
        DoubtLines {
            sentences: self.to_sentences(self.open.iter().chain(&self.assumptions), detail),
            not_checked: self.describe_not_checked(detail),
        }
    }

    /// What was not checked, for a row that has its own label.
    pub(crate) fn list_not_checked(&self, detail: Detail) -> Option<String> {
        let list = self.not_checked.iter().map(|entry| entry.text(detail)).unique().join(", ");
        (!list.is_empty()).then_some(list)
    }

    fn describe_not_checked(&self, detail: Detail) -> Option<String> {
        Some(format!("Not checked: {}.", self.list_not_checked(detail)?))
    }

    fn to_sentences<'a>(
        &self,
        texts: impl IntoIterator<Item = &'a String>,
        detail: Detail,
    ) -> Vec<String> {
        let texts = Vec::from_iter(texts.into_iter().map(String::as_str).unique());
        let counts = texts.iter().copied().filter_map(reason_for_ignoring).counts();
        let sentences = texts.into_iter().map(|text| match reason_for_ignoring(text) {
            // A line for each file would push the steps off the screen. The notes still name them.
            Some(reason) if counts[reason] > MAX_IGNORED_FILES && detail != Detail::Full => {
                let files = Thousands(counts[reason] as u64);
                format!("Ignored {files} files for the same reason ({reason}).")
            }
            _ => to_sentence(&detail.shorten(text.to_owned(), &self.short_forms)),
        });
        sentences.unique().collect()
    }
}

/// The end of `ignored PATH: REASON`.
fn reason_for_ignoring(text: &str) -> Option<&str> {
    let (_, reason) = text.strip_prefix("ignored ")?.rsplit_once(": ")?;
    Some(reason)
}
