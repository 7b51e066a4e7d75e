//! Fields of features.

use super::{Field, FieldType as T};
use crate::image::{KRAFT_VERSION, METADATA_VERSION, QuorumKind};
use crate::kafka::levels;
use crate::model::{Id, Object, ObjectData};

pub(crate) static FEATURE: &[Field] = &[
    Field::new("name", T::Text, "", "its name").usual().identity().read(|o, to| to.put(feature(o))),
    Field::new("level", T::Number, "level", "its finalized level").usual().read(|o, to| match o.data() {
        ObjectData::Level(level, _) => to.put(level),
        _ => to.null(),
    }),
    Field::new("levelName", T::Text, "", "Kafka's name of a metadata.version; what a kraft.version means")
        .usual()
        .derive(|o, d, to| {
            let ObjectData::Level(level, _) = o.data() else {
                return to.null();
            };
            match (feature(o), level) {
                (Some(METADATA_VERSION), Some(level)) => to.put(levels::level(level).map(|known| known.name)),
                (Some(KRAFT_VERSION), _) => to.put(match d.state().image().quorum_kind() {
                    QuorumKind::Static => Some("static quorum"),
                    QuorumKind::Dynamic => Some("dynamic quorum"),
                    QuorumKind::Unknown => None,
                }),
                _ => to.null(),
            }
        }),
    Field::new("neededRelease", T::Text, "", "first release with this metadata.version").usual().compute(|o, to| {
        let level = match (o.data(), feature(o)) {
            (ObjectData::Level(level, _), Some(METADATA_VERSION)) => level,
            _ => None,
        };
        to.put(level.and_then(levels::releases_reading).map(|(first, _)| first.to_string()));
    }),
];

fn feature<'o>(object: &'o Object<'_>) -> Option<&'o str> {
    match object.id() {
        Id::Feature(name) => Some(name),
        _ => None,
    }
}
