//! The sentence that answers a question about access.

use crate::base::text::{HumanTime, Thousands, counted, join_with_noun};
use crate::history::HistoryBounds;
use crate::kafka::codes::AclOperation;
use crate::kafka::configs::{ALLOW_EVERYONE_KEY, SUPER_USERS_KEY};
use crate::log::Moment;
use crate::model::access::{
    AUTHORIZER_KEY, AccessFilter, Authorization, Authorizer, AuthorizerDoubt, Deciders, Hosts,
    Permission, Principal, Reason, Resources, Right, Scope,
};
use crate::model::effective_configs::UnseenConfigs;
use itertools::Itertools as _;
use std::collections::BTreeSet;

const PROBABLY_NO_AUTHORIZER: &str = "Probably no authorizer is enabled, so everyone \
    may do everything: there are no ACLs, and Kafka has no authorizer by default.";

/// ` on nodes 4 and 5`, or nothing for a setting that all nodes have.
pub(crate) fn on_nodes(nodes: &[i32]) -> String {
    if nodes.is_empty() { String::new() } else { format!(" on {}", join_with_noun("node", nodes)) }
}

/// Why the authorizer decides as it does on the resources of `scope`, as a sentence without its
/// period.
fn describe_reason(authorizer: &Authorizer, reason: Reason<'_>, scope: &Scope) -> String {
    let place = on_nodes(&authorizer.settings.nodes_with(reason, &scope.principal));
    match reason {
        Reason::NoAuthorizer if place.is_empty() => {
            "No authorizer is enabled, so ACLs are not enforced".to_owned()
        }
        Reason::NoAuthorizer => format!("No authorizer is enabled{place}"),
        Reason::SuperUser => format!("{} is a super user{place}", scope.principal.describe()),
        Reason::Acl(acl) if acl.has_untyped_principal() => {
            "Requests fail, because the principal of an ACL has no type".to_owned()
        }
        Reason::Acl(acl) => format!("An ACL {}", acl.describe()),
        Reason::NoAclFound => {
            let is_cluster = scope.resources == Resources::cluster();
            let subject = if is_cluster { "The cluster" } else { "It" };
            format!("{subject} has no ACL, and allow.everyone.if.no.acl.found is true{place}")
        }
        Reason::NotGranted => "No ACL allows it".to_owned(),
    }
}

/// Why a request is allowed or refused, in sentences.
fn explain_decision(authorizer: &Authorizer, scope: &Scope, operation: AclOperation) -> String {
    let decision = authorizer.decide(scope, operation);
    if decision.is_from_cluster {
        let cluster = Scope { resources: Resources::cluster(), ..scope.clone() };
        let why = describe_reason(authorizer, decision.reason, &cluster);
        return format!("{why}. {operation} on the cluster applies to every topic.");
    }

    let why = describe_reason(authorizer, decision.reason, scope);
    let elsewhere = authorizer.authorize_on(Deciders::Both, scope, operation);
    if decision.is_allowed || !elsewhere.is_allow() {
        return why + ".";
    }
    let deciders = match Authorization::of(scope.resources.resource_type, operation).deciders {
        Deciders::Controller => "the controller decides",
        Deciders::Brokers | Deciders::Both => "the brokers decide",
    };
    format!("{why}. {}, but {deciders} this.", describe_reason(authorizer, elsewhere, scope))
}

/// The answer to "may this principal do that?", and its reason.
pub(super) fn describe_answer(
    authorizer: &Authorizer,
    scope: &Scope,
    operation: AclOperation,
    answer: Permission,
) -> String {
    let who = scope.principal.describe();
    let what = format!("{operation} {}", scope.describe_resources_and_hosts());
    let why = explain_decision(authorizer, scope, operation);

    let mut exception = "";
    if let Some(resources) = scope.resources.beyond_wildcard()
        && authorizer.answer(&Scope { resources, ..scope.clone() }, operation) != answer
    {
        exception = ", except for names that begin with `*`";
    }

    match answer {
        Permission::Yes => format!("Yes: {who} may {what}{exception}. {why}"),
        Permission::No => format!("No: {who} may not {what}{exception}. {why}"),
        Permission::Partly if scope.resources.is_single => {
            format!("{who} may {what} only from some addresses. Ask about one with --host.")
        }
        Permission::Partly => format!(
            "{who} may {what} only in part. Ask about one resource, and one address with --host."
        ),
    }
}

/// Like [`describe_answer`], if the real cluster may decide otherwise.
pub(super) fn describe_doubtful_answer(
    authorizer: &Authorizer,
    scope: &Scope,
    operation: AclOperation,
    doubt: AuthorizerDoubt<'_>,
) -> String {
    let why = describe_reason(authorizer, authorizer.decide(scope, operation).reason, scope);
    let who = scope.principal.describe();
    let what = scope.describe_resources_and_hosts();
    format!("Unknown whether {who} may {operation} {what}. {why}, but {}.", doubt.to_clause())
}

/// The answer with its condition, if it depends on settings that were not seen, or on the rules of
/// a custom authorizer.
pub(super) fn describe_open_answer(
    authorizer: &Authorizer,
    scope: &Scope,
    operation: AclOperation,
    unseen: &UnseenConfigs,
) -> String {
    let who = scope.principal.describe();
    let what = format!("{operation} {}", scope.describe_resources_and_hosts());
    let decision = authorizer.decide(scope, operation);
    let why = match decision.reason {
        Reason::NotGranted => format!("No ACL allows {who} to {what}"),
        reason => describe_reason(authorizer, reason, scope),
    };
    if decision.is_allowed {
        return format!(
            "{who} may {what} if the nodes that decide have the same settings as the others. {why}."
        );
    }

    let mut conditions = vec![
        (SUPER_USERS_KEY, format!("{who} is a super user")),
        (ALLOW_EVERYONE_KEY, format!("{ALLOW_EVERYONE_KEY} is true")),
        (AUTHORIZER_KEY, "the authorizer is off or custom".to_owned()),
    ];
    conditions.retain(|(key, _)| unseen.keys().contains(key));
    let mut conditions = Vec::from_iter(conditions.into_iter().map(|(_, condition)| condition));
    if authorizer.settings.custom_authorizer().is_some() {
        conditions.insert(0, "the custom authorizer allows it".to_owned());
    }
    let condition = match conditions.split_last() {
        None => "the nodes' settings allow it".to_owned(),
        Some((only, [])) => only.clone(),
        Some((last, others)) => format!("{} or {last}", others.join(", ")),
    };
    format!("No, unless {condition}. {why}.")
}

/// The sentence above a list of rights. Without a period, they are those of the state.
/// `may_allow_more` is for settings that were not seen.
pub(super) fn summarize_rights(
    authorizer: &Authorizer,
    rights: &[Right<'_>],
    filter: &AccessFilter,
    period: Option<HistoryBounds>,
    may_allow_more: bool,
) -> String {
    if rights.is_empty() && authorizer.is_probably_disabled() {
        return PROBABLY_NO_AUTHORIZER.to_owned();
    }

    let is_past = period.is_some();
    if !is_past && let Some(right) = rights.iter().find(|it| it.reason == Reason::NoAuthorizer) {
        return describe_missing_authorizer(&right.nodes);
    }

    let granted = rights.iter().filter(|right| right.reason.is_allow());
    let principals: BTreeSet<&Principal> = granted.map(|right| &right.scope.principal).collect();
    if principals.is_empty() && authorizer.may_lack_acls {
        return "Unknown: no ACL in the records that were read grants access.".to_owned();
    }

    let is_plural = principals.len() > 1 && !principals.contains(&Principal::Everyone);
    let mut granted = rights.iter().filter(|right| right.reason.is_allow());
    let is_doubtful = period.is_some_and(|bounds| {
        !principals.is_empty() && !granted.any(|right| bounds.surely_overlaps(right.period))
    });
    let verb = if is_doubtful {
        "may have had"
    } else if is_past {
        "had"
    } else if is_plural {
        "have"
    } else {
        "has"
    };
    // "Some access" for everyone alarms, so a single ACL that holds everywhere is named.
    let to_everyone = rights
        .iter()
        .filter(|it| it.reason.is_allow() && it.scope.principal == Principal::Everyone);
    let only_grant_to_everyone = to_everyone
        .exactly_one()
        .ok()
        .filter(|it| matches!(it.reason, Reason::Acl(_)) && it.scope.hosts == Hosts::Any);
    let subject = match (principals.first(), &filter.scope.principal) {
        (None, asked) if may_allow_more => {
            let whom = if *asked == Principal::Everyone { "anybody" } else { asked.describe() };
            format!("No ACL {} {whom}", if is_past { "gave" } else { "gives" })
        }
        (None, Principal::Everyone) => format!("No principal {verb}"),
        (None, asked) => format!("{asked} {verb} no"),
        (Some(Principal::Everyone), _) if only_grant_to_everyone.is_some() => {
            format!("Everyone {verb}")
        }
        (Some(Principal::Everyone), _) => format!("Everyone {verb} some"),
        (Some(only), _) if !is_plural => format!("{only} {verb}"),
        _ if authorizer.may_lack_acls || may_allow_more => {
            format!("At least {} principals {verb}", Thousands(principals.len() as u64))
        }
        _ => format!("{} principals {verb}", Thousands(principals.len() as u64)),
    };

    let mut sentence = subject;
    let mut resources = &filter.scope.resources;
    if let Some(operation) = filter.operation {
        sentence += &format!(" {operation}");
    } else if let Some(only) = only_grant_to_everyone {
        sentence += &format!(" {}", only.describe_operations());
    }
    sentence += " access";
    if let Some(only) = only_grant_to_everyone {
        resources = &only.scope.resources;
    }
    if resources.is_single || !resources.name.is_empty() {
        sentence += &format!(" to {resources}");
    } else if *resources != Resources::everything() {
        sentence += &format!(" to {}s", resources.type_noun());
    }
    if filter.scope.hosts != Hosts::Any {
        sentence += &format!(" from {}", filter.scope.hosts);
    }
    if let Some(HistoryBounds { from, to }) = period {
        let from = from.map_or("the start".to_owned(), describe_moment);
        let to = to.map_or("the end of the log".to_owned(), describe_moment);
        let when = if principals.is_empty() { "any" } else { "some" };
        sentence += &format!(" at {when} time between {from} and {to}");
    }

    let deny_count = count_exceptions(rights, only_grant_to_everyone);
    if !principals.is_empty() && deny_count > 0 {
        let denies = counted(Thousands(deny_count as u64), "ACL denies", "ACLs deny");
        sentence += &format!(", except for what {denies}");
    }
    if principals.is_empty() && may_allow_more {
        sentence += ", but the nodes' settings may allow it";
    }
    sentence + "."
}

fn describe_missing_authorizer(nodes: &[i32]) -> String {
    if nodes.is_empty() {
        return "No authorizer is enabled: everyone may do everything, and ACLs are not enforced."
            .to_owned();
    }
    format!("No authorizer is enabled{}, so ACLs are not enforced there.", on_nodes(nodes))
}

/// How many DENY ACLs are among the rights. If a headline names one `grant`, only those count that
/// take something away from it.
fn count_exceptions(rights: &[Right<'_>], grant: Option<&Right<'_>>) -> usize {
    let mut denies = BTreeSet::new();
    for right in rights {
        let Reason::Acl(acl) = right.reason else { continue };
        let is_exception = grant.is_none_or(|grant| {
            grant.scope.intersection(&right.scope).is_some()
                && right.operations.iter().any(|operation| grant.operations.contains(operation))
        });
        if !acl.is_allow() && is_exception {
            denies.insert(acl.id);
        }
    }
    denies.len()
}

fn describe_moment(moment: Moment) -> String {
    match moment {
        Moment::Time(time) => HumanTime(time).to_string(),
        Moment::Offset(_) => moment.to_string(),
    }
}
