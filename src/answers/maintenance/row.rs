//! The details that follow the headline of a step.

use crate::base::answer::Emphasis;
use crate::base::text::to_sentence;

pub(crate) struct StepRow {
    pub label: String,
    /// Unescaped.
    pub text: String,
    pub emphasis: Emphasis,
    /// Whether the text is in sentences, and not the value of its label.
    pub is_prose: bool,
}

impl StepRow {
    pub(super) fn new(label: impl Into<String>, text: impl Into<String>) -> Self {
        Self { label: label.into(), text: text.into(), emphasis: Emphasis::Plain, is_prose: false }
    }

    pub(super) fn note(text: &str) -> Self {
        Self::prose("note:", text)
    }

    pub(super) fn help(text: &str) -> Self {
        Self::prose("help:", text)
    }

    pub(super) fn warning(text: &str) -> Self {
        Self::prose("warning:", text)
    }

    pub(super) fn prose(marker: &str, text: &str) -> Self {
        Self { is_prose: true, ..Self::new(marker, to_sentence(text)) }
    }

    pub(super) fn with_emphasis(self, emphasis: Emphasis) -> Self {
        Self { emphasis, ..self }
    }
}

/// How many brokers or partitions are shown; JSON has them all.
pub(crate) const MAX_ROWS: usize = 12;
