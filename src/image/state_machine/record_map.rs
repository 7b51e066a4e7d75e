//! Maps for objects that a single record defines: ACLs, SCRAM credentials, delegation tokens, configs and quotas.

use crate::image::change::Change;
use crate::source::RecordRef;
use std::borrow::Borrow;
use std::collections::BTreeMap;
use std::sync::Arc;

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
        Change::AclScramOrToken { before, after: Some(handle) }
    }

    /// Returns `None` if there is no such object.
    pub(crate) fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<Change>
    where
        K: Borrow<Q>,
    {
        let before = self.0.remove(key)?;
        Some(Change::AclScramOrToken { before: Some(before), after: None })
    }
}

/// Settings by owner and key, such as the configs of each resource. Clones share the settings of unchanged owners.
#[derive(Clone, Debug)]
pub(crate) struct KeyValuesByOwner<O, V>(pub(super) BTreeMap<O, Arc<BTreeMap<Arc<str>, V>>>);

impl<O, V> Default for KeyValuesByOwner<O, V> {
    fn default() -> Self {
        Self(BTreeMap::new())
    }
}

impl<O: Ord + Clone, V: Clone> KeyValuesByOwner<O, V> {
    /// The owners that have a setting, in order.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (&O, &Arc<BTreeMap<Arc<str>, V>>)> {
        self.0.iter()
    }

    pub(crate) fn get(&self, owner: &O) -> Option<&Arc<BTreeMap<Arc<str>, V>>> {
        self.0.get(owner)
    }

    /// Sets a key, or deletes it for `None`, and returns its old value. An owner is removed with its last key.
    pub(super) fn replace(&mut self, owner: &O, key: &Arc<str>, value: Option<V>) -> Option<V> {
        if let Some(value) = value {
            return Arc::make_mut(self.0.entry(owner.clone()).or_default()).insert(key.clone(), value);
        }
        let settings = Arc::make_mut(self.0.get_mut(owner)?);
        let before = settings.remove(key);
        if settings.is_empty() {
            self.0.remove(owner);
        }
        before
    }
}
