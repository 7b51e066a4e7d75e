//! Filter errors and their positions.

use crate::base::text::{display_width, escape};
use std::ops::Range;

/// The error for an invalid filter.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct FilterError {
    /// What is wrong.
    pub message: String,
    /// The full filter text.
    pub filter_text: String,
    /// The byte range of the error; empty at the end of the input.
    pub span: Range<usize>,
    /// A suggested fix.
    pub hint: Option<String>,
    /// Whether it names a column that these rows lack, and that other rows may have.
    pub(crate) is_unknown_column: bool,
}

impl FilterError {
    /// The text is added when the error leaves the parser.
    pub(super) fn new(span: &Range<usize>, message: impl Into<String>) -> Self {
        Self {
            message: message.into(),
            filter_text: String::new(),
            span: span.clone(),
            hint: None,
            is_unknown_column: false,
        }
    }

    pub(super) fn with_hint(self, hint: impl Into<String>) -> Self {
        Self { hint: Some(hint.into()), ..self }
    }

    /// The message and the hint on one line; escaped.
    pub(crate) fn to_line(&self) -> String {
        let hint = self.hint.as_ref().map(|hint| format!(": {hint}")).unwrap_or_default();
        escape(&format!("{}{hint}", self.message)).into_owned()
    }

    /// Returns the filter, escaped for a terminal, and a line of carets aligned under the error.
    pub fn text_and_carets(&self) -> (String, String) {
        let part = |range: Range<usize>| escape(self.filter_text.get(range).unwrap_or_default());
        let before = display_width(&part(0..self.span.start));
        let caret_count = display_width(&part(self.span.clone())).max(1);
        let carets = format!("{:before$}{}", "", "^".repeat(caret_count));
        (escape(&self.filter_text).into_owned(), carets)
    }
}
