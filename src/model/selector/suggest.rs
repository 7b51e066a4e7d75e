//! What a name that matches nothing may have been meant to be.

use super::{NamePattern, Selector};
use crate::base::text::{join_with_noun, shell_quote, similar_names};
use crate::image::Image;
use crate::kafka::codes::ConfigResourceType;
use crate::model::access::{Authorizer, find_users};
use crate::model::{Id, Kind, ids_in_image, quota_entity_name};
use std::collections::BTreeSet;
use std::fmt;

/// More names than this are summed up by a wildcard, or left out.
const MAX_SUGGESTIONS: usize = 3;

/// Help for a name that matches nothing. It displays as an unescaped clause.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum NameHint {
    /// Objects as commands take them, the likeliest first. Never empty.
    Similar(Vec<String>),
    /// Too many names contain it to list them. The selector with wildcards finds them all.
    PartOfMany { count: usize, selector: String },
    /// The topic exists, but ends with this partition.
    LastPartition { topic: String, last: i32 },
    /// All nodes of the kind. Node IDs have no near spellings.
    Nodes(Kind, Vec<String>),
}

impl fmt::Display for NameHint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Similar(names) => write!(f, "did you mean {}?", names.join(" or ")),
            Self::PartOfMany { count, selector } => {
                write!(f, "{count} names contain it; {} selects them", shell_quote(selector))
            }
            Self::LastPartition { topic, last } => {
                write!(f, "the last partition of topic {topic} is {topic}-{last}")
            }
            Self::Nodes(kind, ids) => {
                write!(f, "the cluster has {}", join_with_noun(kind.name(), ids))
            }
        }
    }
}

/// Suggests a near spelling or a longer name for a selector without a match. `former_topics` are
/// the names of topics that `image` lacks, but that the files have at another time.
pub(crate) fn suggest_names(
    selector: &Selector,
    image: &Image,
    former_topics: &[String],
) -> Option<NameHint> {
    if !selector.names_specific_objects() {
        return None;
    }

    let topics = || {
        let current = image.topics().iter().map(|topic| &**topic.name());
        current.chain(former_topics.iter().map(String::as_str)).collect::<BTreeSet<&str>>()
    };
    match selector {
        Selector::Named(Kind::Topic, name) => suggest_for_topic(name, image, &topics()),
        Selector::Partition(topic, number) => suggest_partition(topic, *number, image, &topics()),
        Selector::Named(kind @ (Kind::Broker | Kind::Controller | Kind::Voter), _) => {
            let ids: Vec<_> = ids_in_image(image, *kind).iter().map(|id| id.name(None)).collect();
            (!ids.is_empty()).then_some(NameHint::Nodes(*kind, ids))
        }
        Selector::User(name) | Selector::Named(Kind::User, name) => {
            suggest_among("User", name, user_names(image).iter().map(String::as_str))
        }
        Selector::Named(Kind::EpochLeader, _) => None,
        Selector::Named(kind, name) => {
            if *kind == Kind::Config
                && let Some(selector) = static_config_selector(name, image)
            {
                return Some(NameHint::Similar(vec![selector]));
            }

            let known: BTreeSet<_> =
                ids_in_image(image, *kind).iter().flat_map(typed_names).collect();
            suggest_among(kind.name(), name, known.iter().map(String::as_str))
        }
        _ => None,
    }
}

fn suggest_among<'a>(
    prefix: &str,
    wanted: &str,
    known: impl Iterator<Item = &'a str>,
) -> Option<NameHint> {
    let similar = similar_names(wanted, known);
    if similar.len() > MAX_SUGGESTIONS && similar.iter().all(|name| name.contains(wanted)) {
        let selector = format!("{prefix}:*{wanted}*");
        return Some(NameHint::PartOfMany { count: similar.len(), selector });
    }

    let likeliest = similar.iter().take(MAX_SUGGESTIONS);
    let names: Vec<_> = likeliest.map(|name| format!("{prefix}:{name}")).collect();
    (!names.is_empty()).then_some(NameHint::Similar(names))
}

fn suggest_for_topic(name: &str, image: &Image, topics: &BTreeSet<&str>) -> Option<NameHint> {
    // An object of another kind with this very name is likelier than a typo.
    let mut others = Vec::new();
    for kind in [Kind::Partition, Kind::Broker, Kind::Controller, Kind::Config] {
        let text = format!("{kind}:{name}");
        if text.parse().is_ok_and(|selector: Selector| selector.exists_in(image)) {
            others.push(text);
        }
    }
    others.extend(static_config_selector(name, image));
    if user_names(image).contains(name) {
        others.push(format!("User:{name}"));
    }
    if !others.is_empty() {
        return Some(NameHint::Similar(others));
    }

    if name.parse::<i32>().is_ok() {
        return suggest_names(&Selector::Named(Kind::Broker, name.into()), image, &[]);
    }
    if let Ok(Selector::Partition(topic, number)) = format!("partition:{name}").parse() {
        // Where topics are numbered, as in `events-7`, it is one of them and no partition.
        let numbered = format!("{}-", &*topic);
        let has_numbered_topics = topics.iter().any(|known| {
            known.strip_prefix(&numbered).is_some_and(|rest| rest.parse::<u32>().is_ok())
        });
        if !has_numbered_topics && let Some(hint) = suggest_partition(&topic, number, image, topics)
        {
            return Some(hint);
        }
    }
    suggest_among("topic", name, topics.iter().copied())
}

fn suggest_partition(
    topic: &NamePattern,
    number: i32,
    image: &Image,
    topics: &BTreeSet<&str>,
) -> Option<NameHint> {
    if let Some(found) = image.topics().by_name(topic) {
        let last = found.partitions().last()?.id();
        return Some(NameHint::LastPartition { topic: topic.to_string(), last });
    }

    let mut names = Vec::new();
    for name in similar_names(topic, topics.iter().copied()) {
        if image.topics().by_name(name).is_some_and(|it| it.partition(number).is_some()) {
            names.push(format!("partition:{name}-{number}"));
        }
    }
    names.truncate(MAX_SUGGESTIONS);
    (!names.is_empty()).then_some(NameHint::Similar(names))
}

/// The selector for this key on all brokers, quoted for a shell, if any broker reports it.
fn static_config_selector(key: &str, image: &Image) -> Option<String> {
    let text = format!("static-config:*/{key}");
    let selector: Selector = text.parse().ok()?;
    selector.exists_in(image).then(|| shell_quote(&text).into_owned())
}

/// Without `User:`.
fn user_names(image: &Image) -> BTreeSet<String> {
    let users = find_users(image, &Authorizer::new(image, &[]));
    users.keys().filter_map(|name| name.strip_prefix("User:")).map(str::to_owned).collect()
}

/// The names under which a selector of its kind finds an object.
fn typed_names(id: &Id) -> Vec<String> {
    match id {
        Id::Config(resource, key) => {
            let owner = format!("{}:{}", ConfigResourceType(resource.kind), resource.name);
            vec![key.to_string(), owner]
        }
        Id::Quota(entity, key) => vec![key.to_string(), quota_entity_name(entity)],
        Id::Scram(_, user) => vec![user.to_string()],
        _ => vec![id.name(None)],
    }
}
