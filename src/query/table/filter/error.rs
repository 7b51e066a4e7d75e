//! Filter errors and their positions.

use crate::base::text::{display_width, escape};
use std::fmt;
use std::ops::Range;

/// The error for an invalid filter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FilterError {
    pub message: String,
    /// The full filter text.
    pub text: String,
    /// The byte range of the error; empty at the end of the input.
    pub span: Range<usize>,
    /// A suggested fix.
    pub hint: Option<String>,
}

impl FilterError {
    /// Returns the filter, escaped for a terminal, and a line of carets aligned under the error.
    pub fn underline(&self) -> (String, String) {
        let part = |range: Range<usize>| escape(self.text.get(range).unwrap_or_default());
        let before = display_width(&part(0..self.span.start));
        let caret_count = display_width(&part(self.span.clone())).max(1);
        let carets = format!("{:before$}{}", "", "^".repeat(caret_count));
        (escape(&self.text).into_owned(), carets)
    }
}

impl fmt::Display for FilterError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for FilterError {}

/// A `FilterError` without the filter text.
pub(super) struct ParseError {
    pub(super) message: String,
    pub(super) span: Range<usize>,
    pub(super) hint: Option<String>,
}

impl ParseError {
    pub(super) fn new(span: Range<usize>, message: impl Into<String>) -> Self {
        Self { message: message.into(), span, hint: None }
    }

    pub(super) fn hint(mut self, hint: impl Into<String>) -> Self {
        self.hint = Some(hint.into());
        self
    }

    pub(super) fn into_filter_error(self, text: &str) -> FilterError {
        FilterError { message: self.message, text: text.to_owned(), span: self.span, hint: self.hint }
    }
}
