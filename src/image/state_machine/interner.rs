//! One allocation for each distinct name, however many records repeat it.

use foldhash::HashSet;
use std::sync::Arc;

/// The names that have been seen.
#[derive(Clone, Debug, Default)]
pub(crate) struct Interner(HashSet<Arc<str>>);

impl Interner {
    /// The shared copy of a name.
    pub(crate) fn intern(&mut self, name: &str) -> Arc<str> {
        if let Some(known) = self.0.get(name) {
            return Arc::clone(known);
        }
        let name: Arc<str> = name.into();
        self.0.insert(Arc::clone(&name));
        name
    }

    pub(super) fn len(&self) -> usize {
        self.0.len()
    }
}
