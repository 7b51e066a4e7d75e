//! Objects defined by a single record: ACLs, SCRAM credentials, delegation tokens.

use crate::image::change::Change;
use crate::source::RecordRef;
use std::borrow::Borrow;
use std::collections::BTreeMap;

/// Maps each object's key to the record that set it.
#[derive(Clone, Debug, Default)]
pub(crate) struct RecordMap<K>(BTreeMap<K, RecordRef>);

impl<K: Ord> RecordMap<K> {
    pub(crate) fn iter(&self) -> impl Iterator<Item = (&K, RecordRef)> {
        self.0.iter().map(|(key, &record)| (key, record))
    }

    pub(crate) fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<RecordRef>
    where
        K: Borrow<Q>,
    {
        self.0.get(key).copied()
    }

    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }

    pub(crate) fn set(&mut self, handle: RecordRef, key: K) -> Change {
        let before = self.0.insert(key, handle);
        Change::Record { before, after: Some(handle) }
    }

    /// Returns `None` if there is no such object.
    pub(crate) fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<Change>
    where
        K: Borrow<Q>,
    {
        let before = self.0.remove(key)?;
        Some(Change::Record { before: Some(before), after: None })
    }
}
