//! Maps for objects that a single record defines: ACLs, SCRAM credentials, delegation tokens,
//! configs and quotas.

use super::interner::Interner;
use crate::source::RecordRef;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Maps each object's key to the record that set it.
pub(crate) type RecordMap<K> = BTreeMap<K, RecordRef>;

/// Kafka has about 500 keys, but a log can have any number, and they would outlive their settings.
const MAX_INTERNED_KEYS: usize = 1024;

type Settings<V> = Arc<BTreeMap<Arc<str>, V>>;

/// An index into the settings of all owners.
type Slot = usize;

/// Settings by owner and key, such as the configs of each resource. Clones share the settings of
/// unchanged owners.
#[derive(Clone, Debug)]
pub(crate) struct KeyValuesByOwner<O, V> {
    slots: Arc<BTreeMap<O, Slot>>,
    /// `None` in the free slots.
    settings: Arc<Vec<Option<Settings<V>>>>,
    free_slots: Vec<Slot>,
    /// The owner that was last given a setting. Its records usually follow each other.
    last_owner: Option<(O, Slot)>,
    keys: Interner,
}

impl<O, V> Default for KeyValuesByOwner<O, V> {
    fn default() -> Self {
        Self {
            slots: Arc::default(),
            settings: Arc::default(),
            free_slots: Vec::new(),
            last_owner: None,
            keys: Interner::default(),
        }
    }
}

impl<O: Ord + Clone, V: Clone> KeyValuesByOwner<O, V> {
    /// The owners that have a setting, in order.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (&O, &Settings<V>)> {
        self.slots.iter().filter_map(|(owner, slot)| Some((owner, self.settings[*slot].as_ref()?)))
    }

    /// The owners with a setting that passes `test`, in order. If few do, this is several times
    /// faster than [`Self::iter`], since it tests the settings in the order of their records.
    pub(crate) fn iter_where<F: Fn(&str, &V) -> bool>(
        &self,
        test: F,
    ) -> impl Iterator<Item = (&O, &Settings<V>)> {
        let passes = |settings: &&Settings<V>| settings.iter().any(|(key, value)| test(key, value));
        let found = Vec::from_iter(self.settings.iter().map(|it| it.as_ref().filter(passes)));
        self.slots.iter().filter_map(move |(owner, slot)| Some((owner, found[*slot]?)))
    }

    /// The owners from `first` on.
    pub(super) fn iter_from(&self, first: O) -> impl Iterator<Item = (&O, &Settings<V>)> {
        let slots = self.slots.range(first..);
        slots.filter_map(|(owner, slot)| Some((owner, self.settings[*slot].as_ref()?)))
    }

    pub(crate) fn get(&self, owner: &O) -> Option<&Settings<V>> {
        self.settings[*self.slots.get(owner)?].as_ref()
    }

    /// Whether both have the same owners with the same keys, whatever their values.
    pub(crate) fn has_keys_of(&self, other: &Self) -> bool {
        self.slots.len() == other.slots.len()
            && self.iter().zip(other.iter()).all(|((owner, ours), (other_owner, theirs))| {
                owner == other_owner && (Arc::ptr_eq(ours, theirs) || ours.keys().eq(theirs.keys()))
            })
    }

    pub(super) fn last_owner(&self) -> Option<&O> {
        self.last_owner.as_ref().map(|(owner, _)| owner)
    }

    /// The copy of a key that all owners share.
    pub(super) fn intern_key(&mut self, key: &str) -> Arc<str> {
        if self.keys.len() == MAX_INTERNED_KEYS {
            self.keys = Interner::default();
        }
        self.keys.intern(key)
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
            let slot = self.find_or_add_slot(owner);
            let settings = Arc::make_mut(&mut self.settings)[slot].get_or_insert_default();
            return Arc::make_mut(settings).insert(Arc::clone(key), value);
        }

        let slot = *self.slots.get(owner)?;
        let settings = Arc::make_mut(Arc::make_mut(&mut self.settings)[slot].as_mut()?);
        let before = settings.remove(key);
        if settings.is_empty() {
            self.remove_owner(owner);
        }
        before
    }

    fn find_or_add_slot(&mut self, owner: &O) -> Slot {
        if let Some((last, slot)) = &self.last_owner
            && last == owner
        {
            return *slot;
        }

        let slot = *Arc::make_mut(&mut self.slots).entry(owner.clone()).or_insert_with(|| {
            self.free_slots.pop().unwrap_or_else(|| {
                Arc::make_mut(&mut self.settings).push(None);
                self.settings.len() - 1
            })
        });
        self.last_owner = Some((owner.clone(), slot));
        slot
    }

    /// Removes an owner, and returns its settings.
    pub(super) fn remove_owner(&mut self, owner: &O) -> Option<Settings<V>> {
        let slot = *self.slots.get(owner)?;
        Arc::make_mut(&mut self.slots).remove(owner);
        self.free_slots.push(slot);
        self.last_owner = None;
        Arc::make_mut(&mut self.settings)[slot].take()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn changes_agree_with_a_plain_map_and_leave_clones_alone() {
        let flatten = |map: &KeyValuesByOwner<u32, u32>| {
            let mut all = BTreeMap::new();
            for (owner, settings) in map.iter() {
                assert!(!settings.is_empty());
                all.extend(settings.iter().map(|(key, value)| ((*owner, key.clone()), *value)));
            }
            all
        };

        let mut map = KeyValuesByOwner::default();
        let mut expected = BTreeMap::new();
        let mut random = 1u32;
        for step in 0..2000 {
            random = random.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
            let owner = (random >> 16) % 4;
            let key = map.intern_key(["a", "b"][(random >> 24) as usize % 2]);
            let clone = map.clone();
            let before = expected.clone();

            if random >> 31 == 0 {
                let old = expected.insert((owner, key.clone()), step);
                assert_eq!(map.replace(&owner, &key, Some(step)), old);
            } else {
                assert_eq!(map.replace(&owner, &key, None), expected.remove(&(owner, key)));
            }
            assert_eq!(flatten(&map), expected);
            assert_eq!(flatten(&clone), before);
            let with_a = expected.keys().filter(|(_, key)| &**key == "a").map(|(owner, _)| owner);
            assert!(map.iter_where(|key, _| key == "a").map(|(owner, _)| owner).eq(with_a));
            assert_eq!(map.has_keys_of(&clone), expected.keys().eq(before.keys()));
        }
        assert!(map.settings.len() <= 4);
    }
}
