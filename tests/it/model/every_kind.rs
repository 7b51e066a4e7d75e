//! Every record type and object kind is supported everywhere. This fails if part of the program
//! misses a new one.

use crate::support::builder::{feature, state};
use kraftlens::internal::diff::{Selection, diff};
use kraftlens::internal::model::{Kind, ids};
use kraftlens::internal::query::tree::{Secrets, Tree};
use kraftlens::internal::record::schema::{Schemas, Struct, Type};
use kraftlens::internal::record::{Fields, OwnedValue, RecordBuilder, fields, record};
use std::collections::BTreeSet;
use std::convert::Infallible;

/// Fills all fields with fixed values, so that all records refer to the same topic and the same
/// broker.
fn filled(layout: &Struct, version: i16) -> Fields {
    fn value(kind: &Type, version: i16) -> OwnedValue {
        match kind {
            Type::Bool => false.into(),
            Type::Int8 | Type::Int16 | Type::Uint16 | Type::Int32 | Type::Uint32 | Type::Int64 => {
                1.into()
            }
            Type::Float64 => 1.0.into(),
            Type::Uuid => kraftlens::internal::base::ids::Uuid([1; 16]).into(),
            // A principal has a colon.
            Type::String => "a:b".into(),
            Type::Bytes => [1u8].as_slice().into(),
            Type::Array(item) => vec![value(item, version)].into(),
            Type::Struct(layout) => filled(layout, version).into(),
        }
    }
    let in_version = layout
        .fields
        .iter()
        .filter(|field| field.versions.contains(version) && field.name != "Version");
    in_version.fold(fields(), |fields, field| fields.set(&field.name, value(&field.kind, version)))
}

/// One record of each type that sets something.
fn records() -> Vec<RecordBuilder> {
    let schemas = Schemas::builtin();
    let all = schemas.all_builtin_metadata().iter().chain(schemas.all_control());
    let removing_verbs = ["Remove", "Unregister", "Clear", "Begin", "End", "Abort", "Snapshot"];
    let sets =
        all.filter(|schema| !removing_verbs.iter().any(|verb| schema.name().starts_with(verb)));
    let filled = sets.map(|schema| {
        let version = schema.versions.highest();
        let fields = filled(&schema.layout, version);
        fields.iter().fold(record(schema.name(), version), |record, (name, value)| {
            record.set(name, value.clone())
        })
    });
    [feature("metadata.version", 35)].into_iter().chain(filled).collect()
}

#[test]
fn every_kind_appears_in_tree_and_diff() {
    let before = state(&[feature("metadata.version", 34)]);
    let after = state(&records());
    let tree = Tree::new(&after, Secrets::Revealed);
    let compared: BTreeSet<Kind> =
        Kind::ALL.into_iter().filter(|kind| kind.appears_in_diffs()).collect();
    for &kind in &compared {
        let all = ids(&after, kind);
        assert!(!all.is_empty(), "no record makes a {kind}, or `model::ids` does not list it");
        for id in all {
            let path = id.path(id.topic_name_unless_taken(after.image()));
            let node = tree.node_for_object(id.clone());
            assert_eq!(tree.path(&node), path, "the tree and `Id::path` differ");
            assert_eq!(
                tree.find(&path),
                std::slice::from_ref(&node),
                "{path} does not lead to its node"
            );
            if id.is_in_kafka_tree() && !node.is_directory() {
                assert!(
                    tree.metadata_shell_text(&node).is_some(),
                    "{path} has no text in `tree/kafka.rs`"
                );
            }
        }
    }
    let mut found = BTreeSet::new();
    let everything = Selection { include_volatile: true, ..Selection::default() };
    let Ok(()) = diff(&before, &after, &everything, &mut |difference| {
        found.insert(difference.kind());
        Ok::<_, Infallible>(())
    });
    assert_eq!(found, compared);
}
