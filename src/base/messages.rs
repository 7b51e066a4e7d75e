//! Notes that wait until the caller shows them.

use super::caveat::Caveat;
use super::text::says;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// Messages without duplicates. Clones share them.
#[derive(Clone, Debug, Default)]
pub(crate) struct MessageQueue(Arc<Mutex<Messages>>);

#[derive(Debug, Default)]
struct Messages {
    texts: Vec<String>,
    taken_count: usize,
    caveats: Vec<Caveat>,
    /// The text of the last page that was shown.
    page: String,
}

impl MessageQueue {
    pub(crate) fn push_unique(&self, message: String) {
        let texts = &mut self.lock().texts;
        if !texts.contains(&message) {
            texts.push(message);
        }
    }

    /// Adds a message that a saved answer has to carry too.
    pub(crate) fn push_caveat(&self, caveat: Caveat) {
        self.push_unique(caveat.summary.clone());
        let caveats = &mut self.lock().caveats;
        if !caveats.contains(&caveat) {
            caveats.push(caveat);
        }
    }

    /// All caveats so far, even if their messages have been taken.
    pub(crate) fn caveats(&self) -> Vec<Caveat> {
        self.lock().caveats.clone()
    }

    /// From now on, leaves out the messages that this text of a page has.
    pub(crate) fn omit_those_in(&self, page: String) {
        self.lock().page = page;
    }

    /// Takes the messages that are new since the last call.
    pub(crate) fn take_new(&self) -> Vec<String> {
        let mut messages = self.lock();
        let mut new = messages.texts[messages.taken_count..].to_vec();
        new.retain(|message| !says(&messages.page, message));
        messages.taken_count = messages.texts.len();
        new
    }

    fn lock(&self) -> MutexGuard<'_, Messages> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
