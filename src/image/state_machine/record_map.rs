//! Maps for objects that a single record defines: ACLs, SCRAM credentials, delegation tokens,
//! configs and quotas.

use crate::source::RecordRef;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Maps each object's key to the record that set it.
pub(crate) type RecordMap<K> = BTreeMap<K, RecordRef>;

/// Settings by owner and key, such as the configs of each resource. Clones share the settings of
/// unchanged owners.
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

    /// Sets a key, or deletes it for `None`, and returns its old value. An owner is removed with
    /// its last key.
    pub(in crate::image) fn replace(
        &mut self,
        owner: &O,
        key: &Arc<str>,
        value: Option<V>,
    ) -> Option<V> {
        if let Some(value) = value {
            return Arc::make_mut(self.0.entry(owner.clone()).or_default())
                .insert(key.clone(), value);
        }
        let settings = Arc::make_mut(self.0.get_mut(owner)?);
        let before = settings.remove(key);
        if settings.is_empty() {
            self.0.remove(owner);
        }
        before
    }
}
