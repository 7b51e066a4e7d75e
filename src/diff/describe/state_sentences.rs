//! The selected objects of one state, in the words that their changes have.

use super::Describer;
use crate::base::ids::Uuid;
use crate::base::text::{Thousands, join_and};
use crate::diff::matching::is_unset;
use crate::diff::selection::compared_kinds;
use crate::diff::{Action, Difference, Selection, describe_as_sentence};
use crate::image::Image;
use crate::model::access::{Acl, AclBinding, MAX_NAMED_READERS};
use crate::model::nodes::BrokerPhase;
use crate::model::{
    Id, Kind, KnownSubjects, Object, diff_fields, find_data_in_image, ids_in_image,
};
use std::collections::{BTreeMap, BTreeSet};

/// An unescaped line for each of the first `max` selected objects of these `kinds`, and how many
/// more there are. Topics come before all else. What is only partly known is left out.
/// With `folds_readers`, many principals with the same read-only ACL share a line at the end.
pub(crate) fn describe_state(
    image: &Image,
    selection: &Selection,
    kinds: &dyn Fn(Kind) -> bool,
    max: usize,
    folds_readers: bool,
    reveal: bool,
) -> (Vec<String>, u64) {
    let mut selected_kinds: Vec<Kind> =
        compared_kinds().filter(|kind| kinds(*kind) && selection.can_select(*kind)).collect();
    selected_kinds.sort_by_key(|kind| *kind != Kind::Topic);

    let mut shared = Vec::new();
    if folds_readers && selected_kinds.contains(&Kind::Acl) {
        shared = find_shared_grants(image, selection);
    }
    let folded: BTreeSet<Uuid> = shared.iter().flatten().map(|acl| acl.id).collect();

    let mut lines = Vec::new();
    let mut omitted_count = 0;
    for id in selected_kinds.into_iter().flat_map(|kind| ids_in_image(image, kind)) {
        if matches!(id, Id::Acl(id) if folded.contains(&id)) {
            continue;
        }
        let Some(data) = find_data_in_image(image, &id) else { continue };
        if image.unknowns().is_some_and(|unknowns| unknowns.affects(&id, image)) {
            continue;
        }

        let object = Object::new(image.log(), id.clone(), data);
        if is_unset(&id, Some(data)) || !selection.selects_object(&object.subject_with_id(id)) {
            continue;
        }

        if lines.len() < max {
            lines.push(describe_object(&object, image, reveal));
        } else {
            omitted_count += 1;
        }
    }

    for acls in shared {
        if lines.len() < max {
            let mut all = acls[0].clone();
            all.binding.principal = format!("{} principals", Thousands(acls.len() as u64)).into();
            lines.push(format!("ACL {}", all.describe()));
        } else {
            omitted_count += acls.len() as u64;
        }
    }
    (lines, omitted_count)
}

/// The selected ACLs that give many principals the same read-only access, grouped by that access.
fn find_shared_grants(image: &Image, selection: &Selection) -> Vec<Vec<Acl>> {
    let mut by_grant = BTreeMap::<AclBinding, Vec<Acl>>::new();
    for &handle in image.acls().values() {
        if let Some(record) = image.records().read(handle)
            && selection.selects_object(&KnownSubjects::default().record_subject(&record))
            && let Some(acl) = Acl::read(image.records(), handle, false)
            && let Some(grant) = acl.read_only_grant()
        {
            by_grant.entry(grant).or_default().push(acl);
        }
    }
    by_grant.into_values().filter(|acls| acls.len() > MAX_NAMED_READERS).collect()
}

fn describe_object(object: &Object<'_>, image: &Image, reveals_secrets: bool) -> String {
    let id = object.id();
    let name = id.describe(id.topic_name_unless_taken(image));
    let describer = Describer::within(image, reveals_secrets);
    let added = Difference {
        id: id.clone(),
        former_id: None,
        topic_name: None,
        action: Action::Added,
        before_record: None,
        after_record: None,
        fields: diff_fields(id.kind(), None, Some(object)),
    };

    let state = match id {
        Id::Topic(topic) => Some(describer.topic_overview(describer.after, *topic, &[])),
        Id::Partition(..) => describe_partition(object),
        Id::Broker(broker) => {
            let broker = image.cluster().brokers().get(broker);
            broker.map(|broker| BrokerPhase::of(broker, image.records()).label().to_owned())
        }
        Id::Controller(controller) => {
            let mut decommissioned = image.decommissioned_controllers();
            decommissioned.any(|(it, _)| it.id == *controller).then(|| "decommissioned".to_owned())
        }
        Id::Voter(_) => Some("in the quorum".to_owned()),
        Id::Acl(_) => return describer.describe_non_topic(&added),
        _ => None,
    };
    match state {
        Some(state) => format!("{name}: {state}"),
        None => describe_as_sentence(&added, image, reveals_secrets),
    }
}

/// `leader 1; replicas 1, 2, 3; ISR 1, 3`
fn describe_partition(object: &Object<'_>) -> Option<String> {
    let view = object.partition_view()?;
    let mut text = if view.partition.is_offline() {
        "offline".to_owned()
    } else {
        format!("leader {}", view.partition.leader())
    };
    text += &format!("; replicas {}", join_and(view.replicas.iter()));
    if !view.isr.is_empty() {
        text += &format!("; ISR {}", join_and(view.isr.iter()));
    }
    Some(text)
}
