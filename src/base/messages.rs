//! Notes that wait until the caller shows them.

use super::caveat::Caveat;
use super::text::{Detail, ShortForm, says};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// Messages without duplicates. Clones share them.
#[derive(Clone, Debug, Default)]
pub(crate) struct MessageQueue(Arc<Mutex<Messages>>);

#[derive(Debug, Default)]
struct Messages {
    texts: Vec<String>,
    taken_count: usize,
    caveats: Vec<Caveat>,
    /// How many of them outlast a page.
    pinned_count: usize,
    short_forms: Vec<ShortForm>,
    /// `None` leaves the messages whole.
    detail: Option<Detail>,
    /// The text of the page that is being shown.
    page: String,
}

impl MessageQueue {
    pub(crate) fn push_unique(&self, message: String) {
        let texts = &mut self.lock().texts;
        if !texts.contains(&message) {
            texts.push(message);
        }
    }

    /// Adds only the message of a caveat, which an answer has already.
    pub(crate) fn push_summary(&self, caveat: &Caveat) {
        self.push_unique(caveat.summary.clone());
        let known = &mut self.lock().short_forms;
        for part in &caveat.short_forms {
            if !known.contains(part) {
                known.push(part.clone());
            }
        }
    }

    /// Adds a message that a saved answer has to carry too.
    pub(crate) fn push_caveat(&self, caveat: Caveat) {
        self.push_summary(&caveat);
        let caveats = &mut self.lock().caveats;
        if !caveats.contains(&caveat) {
            caveats.push(caveat);
        }
    }

    /// All caveats so far, even if their messages have been taken.
    pub(crate) fn caveats(&self) -> Vec<Caveat> {
        self.lock().caveats.clone()
    }

    /// Keeps the caveats so far for all later pages.
    pub(crate) fn pin_caveats(&self) {
        let mut messages = self.lock();
        messages.pinned_count = messages.caveats.len();
    }

    /// Forgets the page and the caveats of an earlier command, and shortens the messages as the
    /// next page will.
    pub(crate) fn begin_page(&self, detail: Detail) {
        let mut messages = self.lock();
        messages.page.clear();
        let pinned_count = messages.pinned_count;
        messages.caveats.truncate(pinned_count);
        messages.detail = Some(detail);
    }

    /// From now on, leaves out the messages that this part of a page has.
    pub(crate) fn omit_those_in(&self, page: String) {
        self.lock().page += &page;
    }

    /// Takes the messages that are new since the last call.
    pub(crate) fn take_new(&self) -> Vec<String> {
        let mut messages = self.lock();
        let detail = messages.detail.unwrap_or(Detail::Full);
        let mut new = Vec::new();
        for full in &messages.texts[messages.taken_count..] {
            let text = |detail: Detail| detail.shorten(full.clone(), &messages.short_forms);
            // A page may shorten its lists more than the notes do.
            if !says(&messages.page, &text(detail))
                && !says(&messages.page, &text(Detail::Overview))
            {
                new.push(text(detail));
            }
        }
        messages.taken_count = messages.texts.len();
        new
    }

    fn lock(&self) -> MutexGuard<'_, Messages> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
