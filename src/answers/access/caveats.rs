//! What a reader must know beside the rights.

use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::text::{HumanTime, Thousands, to_sentence};
use crate::history::{ObjectName, Presence};
use crate::image::Image;
use crate::kafka::codes::AclResourceType;
use crate::model::access::{
    AUTHORIZER_KEY, AccessFilter, AccessHistory, Authorizer, Hosts, Principal, Resources, Scope,
    find_users,
};
use crate::model::effective_configs::{UnseenConfigs, WhyUnseen};
use crate::model::known::KnownImage;
use crate::model::{Kind, Selector, suggest_names};

const INCOMPLETE_ACLS_NOTE: &str = "Some records could not be read, so ACLs may be missing.";

/// Names the unseen settings that have this `effect`, and what settles them. `includes_controllers`
/// is for controllers whose IDs are unknown.
pub(super) fn doubt_about(
    effect: &str,
    unseen: &UnseenConfigs,
    includes_controllers: bool,
) -> Option<Caveat> {
    if unseen.is_empty() {
        return None;
    }
    let mut reasons = unseen.reasons();
    let lacks_file =
        reasons.any(|it| matches!(it, WhyUnseen::NoSource | WhyUnseen::OnlyOtherNodes));
    let code = if lacks_file { CaveatCode::AssumedConfigs } else { CaveatCode::UnknownConfigs };
    let mut what = unseen.describe();
    if includes_controllers {
        what += if unseen.nodes().is_empty() { " for" } else { ", and for" };
        what += " the controllers";
    }
    let summary = format!("{effect}, because {what}. {}.", unseen.help());
    Some(Caveat::doubt(code, summary))
}

/// What a right that is proven still takes for granted.
pub(super) fn assumption_about(unseen: &UnseenConfigs) -> Option<Caveat> {
    let summary = "Assumed: the nodes use no other authorizer than Kafka's StandardAuthorizer.";
    let is_class_unseen = unseen.keys().any(|key| key == AUTHORIZER_KEY);
    is_class_unseen.then(|| Caveat::remark(CaveatCode::AssumedConfigs, summary))
}

/// Likely typos, ACLs without effect, and unusual settings.
pub(super) fn find(history: &AccessHistory, image: &Image, filter: &AccessFilter) -> Vec<Caveat> {
    let authorizer = &history.authorizer;
    let scope = &filter.scope;
    let mut caveats = Vec::new();
    if image.is_incomplete() {
        caveats.push(Caveat::remark(CaveatCode::MissingRecords, INCOMPLETE_ACLS_NOTE));
    }

    if let Some(summary) = missing_topic_note(image, &scope.resources) {
        caveats.push(Caveat::remark(CaveatCode::UnknownName, summary));
    }
    if let Principal::Named(name) = &scope.principal
        && !image.is_incomplete()
        && !history.has_acl_for(&scope.principal)
        && !history.was_super_user(name)
        && !find_users(image, authorizer).contains_key(name)
    {
        let summary =
            format!("{name} has no credential, ACL or quota. Check its spelling and case.");
        caveats.push(Caveat::remark(CaveatCode::UnknownName, summary));
    }
    let unmatched = [
        unmatched_host_note(authorizer, scope),
        unmatched_topic_note(authorizer, scope),
        starred_names_note(authorizer, filter),
    ];
    for summary in unmatched.into_iter().flatten() {
        caveats.push(Caveat::remark(CaveatCode::NoEffect, summary));
    }

    if let Some(time) = history.settings_assumed_since {
        let summary = format!(
            "Assumed: the authorizer's settings have not changed since {}, the time of the last \
             copy with a server.properties.",
            HumanTime(time)
        );
        caveats.push(Caveat::remark(CaveatCode::AssumedUnchanged, summary));
    }
    for summary in authorizer.settings.describe_oddities() {
        caveats.push(Caveat::remark(CaveatCode::AssumedConfigs, summary));
    }
    caveats
}

/// An ACL on `*` seems to close all names of its type, but leaves some open.
fn starred_names_note(authorizer: &Authorizer, filter: &AccessFilter) -> Option<String> {
    let resources = &filter.scope.resources;
    let starred = resources.beyond_wildcard()?;
    if authorizer.is_open_by_default(resources, filter.deciders())
        || !authorizer.is_open_by_default(&starred, filter.deciders())
    {
        return None;
    }
    Some(format!(
        "ACLs on `*` do not apply to a {} with a name like `*x`, so \
         allow.everyone.if.no.acl.found opens it to everyone.",
        resources.type_noun()
    ))
}

fn missing_topic_note(image: &Image, resources: &Resources) -> Option<String> {
    let is_topic = resources.resource_type == AclResourceType::TOPIC && resources.is_single;
    if !is_topic || image.is_incomplete() || image.topics().by_name(&resources.name).is_some() {
        return None;
    }
    if KnownImage::new(image).topic_from_before_gap(&resources.name).is_some() {
        return None;
    }

    let selector = Selector::Named(Kind::Topic, (*resources.name).into());
    let name = ObjectName { text: format!("topic:{}", resources.name), selector: selector.clone() };
    let resolved = name.resolve(image);
    if resolved.may_be_deleted_topic(image.log()) {
        return Some(to_sentence(&resolved.describe_with_help(image.log())));
    }
    if let Presence::Removed(removal) = resolved.presence {
        return Some(format!("Topic {} was deleted {}.", resources.name, removal.time));
    }

    let mut note = to_sentence(&format!("{resources} does not exist; ACLs apply to its name"));
    if let Some(hint) = suggest_names(&selector, image, &[]) {
        note += &format!(" {}", to_sentence(&hint.to_string()));
    }
    Some(note)
}

fn unmatched_host_note(authorizer: &Authorizer, scope: &Scope) -> Option<String> {
    let mut unmatched = authorizer.acls.iter().filter(|acl| {
        acl.scope.hosts == Hosts::Nobody
            && Scope { hosts: Hosts::Any, ..acl.scope.clone() }.intersection(scope).is_some()
    });
    let first = unmatched.next()?;
    let host = &first.binding.host;
    let reason = Hosts::parse(host, authorizer.acls.supports_ranges).err()?;

    let note = format!("ACL {} never matches its host {host}: {reason}.", first.id);
    Some(with_count_of_others(note, unmatched.count()))
}

fn with_count_of_others(mut note: String, others: usize) -> String {
    if others > 0 {
        note += &format!(" `kraftlens audit` reports {} more.", Thousands(others as u64));
    }
    note
}

/// Names an ACL that was probably meant for the topics of `scope`, and matches none.
fn unmatched_topic_note(authorizer: &Authorizer, scope: &Scope) -> Option<String> {
    let impossible = authorizer.acls.iter().filter(|acl| acl.scope.resources.is_impossible_topic());
    let mut unmatched = impossible.filter(|acl| {
        let mut meant = acl.scope.clone();
        meant.resources.name = acl.scope.resources.name.trim_matches(['*', '.', ' ']).into();
        meant.resources.is_single = false;
        meant.intersection(scope).is_some()
    });
    let first = unmatched.next()?;

    let note = format!(
        "ACL {} matches nothing: it {}, but no topic can have such a name.",
        first.id,
        first.describe()
    );
    Some(with_count_of_others(note, unmatched.count()))
}
