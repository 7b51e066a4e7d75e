//! Which fields of each partition are unknown.

use super::unknowns::FieldSet;
use crate::base::ids::Uuid;
use foldhash::HashMap;

/// Every partition change looks here. Neighbors share an entry, so that the map fits in the CPU's
/// cache.
const GROUP_SIZE: i32 = 16;

type Group = [FieldSet; GROUP_SIZE as usize];

/// By topic and first partition. Each group has at least one unknown field.
#[derive(Clone, Debug, Default)]
pub(super) struct UnknownPartitionFields(HashMap<(Uuid, i32), Group>);

impl UnknownPartitionFields {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    #[inline]
    pub(super) fn get(&self, topic: Uuid, number: i32) -> FieldSet {
        let (first, index) = locate(number);
        self.0.get(&(topic, first)).map_or(FieldSet::NONE, |group| group[index])
    }

    pub(super) fn set(&mut self, topic: Uuid, number: i32, fields: FieldSet) {
        let (first, index) = locate(number);
        let group = self.0.entry((topic, first)).or_default();
        group[index] = fields;
        if *group == Group::default() {
            self.0.remove(&(topic, first));
        }
    }

    /// The partitions that have unknown fields, in no order.
    pub(super) fn iter(&self) -> impl Iterator<Item = (Uuid, i32, FieldSet)> {
        self.0.iter().flat_map(|(&(topic, first), group)| {
            let unknown = (0..GROUP_SIZE).zip(group).filter(|(_, fields)| !fields.is_empty());
            unknown.map(move |(index, fields)| (topic, first + index, *fields))
        })
    }
}

/// The first partition of a group, and the index in it.
#[inline]
fn locate(number: i32) -> (i32, usize) {
    let index = number.rem_euclid(GROUP_SIZE);
    (number - index, index as usize)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keeps_any_number_apart_from_its_neighbors() {
        let numbers = [i32::MIN, -1, 0, 15, 16, i32::MAX];
        let mut all = UnknownPartitionFields::default();
        for number in numbers {
            all.set(Uuid::ZERO, number, FieldSet::ISR);
        }

        let mut listed = Vec::from_iter(all.iter().map(|(_, number, _)| number));
        listed.sort_unstable();
        assert_eq!(listed, numbers);
        assert_eq!(all.get(Uuid::ZERO, 15), FieldSet::ISR);
        assert_eq!(all.get(Uuid::ZERO, 14), FieldSet::NONE);

        for number in numbers {
            all.set(Uuid::ZERO, number, FieldSet::NONE);
        }
        assert!(all.is_empty());
    }
}
