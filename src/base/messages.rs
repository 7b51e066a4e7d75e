//! Notes that wait until the caller shows them.

use std::sync::{Arc, Mutex, PoisonError};

/// Messages without duplicates, and how many of them have been taken. Clones share them.
#[derive(Clone, Debug, Default)]
pub(crate) struct MessageQueue(Arc<Mutex<(Vec<String>, usize)>>);

impl MessageQueue {
    pub(crate) fn push_unique(&self, message: String) {
        let (messages, _) = &mut *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if !messages.contains(&message) {
            messages.push(message);
        }
    }

    /// Takes the messages that are new since the last call.
    pub(crate) fn take_new(&self) -> Vec<String> {
        let (messages, taken) = &mut *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        messages[std::mem::replace(taken, messages.len())..].to_vec()
    }
}
