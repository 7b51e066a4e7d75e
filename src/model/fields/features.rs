//! Fields of features.

use super::Field;
use crate::image::{KRAFT_VERSION, METADATA_VERSION, QuorumKind};
use crate::kafka::levels;
use crate::model::{Id, Object, ObjectData};

pub(super) static FEATURE: &[Field] = &[
    Field::text("name", "its name")
        .default_column()
        .identity()
        .read(|o, to| to.put(feature_name(o))),
    Field::number("level", "level", "its finalized level")
        .default_column()
        .read(|o, to| to.put(level(o))),
    Field::text("levelName", "Kafka's name of a metadata.version; what a kraft.version means")
        .default_column()
        .derive_from_state(|o, d, to| match (feature_name(o), level(o)) {
            (Some(METADATA_VERSION), Some(level)) => {
                to.put(levels::level(level).map(|known| known.name))
            }
            (Some(KRAFT_VERSION), _) => to.put(match d.state().image().quorum_kind() {
                QuorumKind::Static => Some("static quorum"),
                QuorumKind::Dynamic => Some("dynamic quorum"),
                QuorumKind::Unknown => None,
            }),
            _ => to.null(),
        }),
    Field::text("neededRelease", "first release with this metadata.version")
        .default_column()
        .derive(|o, to| {
            let level = if feature_name(o) == Some(METADATA_VERSION) { level(o) } else { None };
            to.put(level.and_then(levels::first_production_release).map(|first| first.to_string()));
        }),
];

fn level(object: &Object<'_>) -> Option<i16> {
    extract!(object.data(), ObjectData::FeatureLevel(level, _) => level?)
}

fn feature_name<'o>(object: &'o Object<'_>) -> Option<&'o str> {
    extract!(object.id(), Id::Feature(name) => &**name)
}
