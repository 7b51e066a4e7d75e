//! Progress reports and cancellation for long operations.

/// Receives the progress of a long operation and can cancel it. `()` never cancels.
pub trait Progress {
    /// Sets the total amount of work.
    fn set_total(&self, total: usize);

    /// Reports that `delta` more units of work are complete. Returns whether to continue.
    fn advance(&self, delta: usize) -> bool;
}

impl Progress for () {
    fn set_total(&self, _: usize) {}

    fn advance(&self, _: usize) -> bool {
        true
    }
}

/// Continues until there is an error, such as a closed pipe.
impl Progress for std::cell::OnceCell<std::io::Error> {
    fn set_total(&self, _: usize) {}

    fn advance(&self, _: usize) -> bool {
        self.get().is_none()
    }
}
