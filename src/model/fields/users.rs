//! Fields of users.

use super::{Field, FieldType as T};
use crate::model::access::{Deciders, Principal, User};
use crate::model::{DerivedState, Id, Object, PossibleValues, Value};

pub(super) static USER: &[Field] = &[
    Field::text("principal", "TYPE:NAME; User:* has the ACLs for everyone and the default quotas")
        .default_column()
        .identity()
        .read(|o, to| to.put(name(o))),
    Field::new(
        "login",
        T::Texts,
        "",
        "SCRAM mechanisms, and token; other ways to log in are not in the metadata",
    )
    .default_column()
    .derive_from_state(|o, d, to| {
        to.put_all(user(o, d).into_iter().flat_map(|user| &user.logins).map(String::as_str))
    }),
    Field::flag("superUser", "it is in super.users on any node; null if that config is unknown")
        .estimated_by(unknown_without_files)
        .default_column()
        .derive_from_state(|o, d, to| match is_super_user(o, d) {
            Some(is_super_user) => to.put(is_super_user),
            None => to.guess(&Value::Unknown),
        }),
    Field::new("quotas", T::Texts, "", "the quotas that are set for it, as KEY=VALUE")
        .default_column()
        .derive_from_state(|o, d, to| {
            let quotas = user(o, d).into_iter().flat_map(|user| &user.quotas);
            to.put_all(quotas.map(|(key, value)| format!("{key}={value}")));
        }),
    Field::number("aclCount", "ACLs", "how many ACLs name it").derive_from_state(|o, d, to| {
        to.put(d.authorizer().acls.with_principal(&Principal::new(name(o))).count())
    }),
    Field::new(
        "rights",
        T::Texts,
        "",
        "what the ACLs that name it effectively allow or deny; see `access`",
    )
    .estimated_by(unknown_without_files)
    .default_column()
    .derive_from_state(|o, d, to| to.put_all(describe_rights(o, d).into_iter())),
];

/// A node whose file is missing can make anybody a super user.
fn unknown_without_files(
    _: &Field,
    object: &Object<'_>,
    derived: &DerivedState<'_>,
) -> Option<PossibleValues> {
    is_super_user(object, derived).is_none().then_some(PossibleValues::Any)
}

fn is_super_user(object: &Object<'_>, derived: &DerivedState<'_>) -> Option<bool> {
    let authorizer = derived.authorizer();
    let is_listed = authorizer.is_super_user(&Principal::new(name(object)), Deciders::Both);
    (is_listed || authorizer.settings.knows_all_super_users()).then_some(is_listed)
}

fn name<'o>(object: &'o Object<'_>) -> &'o str {
    extract!(object.id(), Id::User(name) => &**name).unwrap_or_default()
}

fn user<'d>(object: &Object<'_>, derived: &'d DerivedState<'_>) -> Option<&'d User> {
    derived.users().get(name(object))
}

/// `READ topic orders`. An operation that another one implies is left out.
fn describe_rights(object: &Object<'_>, derived: &DerivedState<'_>) -> Vec<String> {
    let authorizer = derived.authorizer();
    let principal = Principal::new(name(object));
    if !authorizer.settings.has_any_authorizer() {
        return vec!["everything: no authorizer is enabled".to_owned()];
    }
    if authorizer.is_probably_disabled() {
        return vec!["probably everything: there are no ACLs".to_owned()];
    }

    let is_unrestricted = |deciders| {
        !authorizer.settings.has_authorizer(deciders)
            || authorizer.is_super_user(&principal, deciders)
    };
    let mut texts = Vec::new();
    match [Deciders::Brokers, Deciders::Controller].map(is_unrestricted) {
        [true, true] => return vec!["everything".to_owned()],
        [true, false] => texts.push("everything that brokers decide".to_owned()),
        [false, true] => texts.push("everything that the controller decides".to_owned()),
        [false, false] => {}
    }
    for acl in authorizer.acls.with_principal(&principal) {
        let Some(mut right) = authorizer.effective_right(acl) else { continue };
        if acl.is_allow() && right.operations.contains(&acl.binding.operation) {
            right.operations = vec![acl.binding.operation];
        }
        let denial = if acl.is_allow() { "" } else { "not " };
        let operations = right.join_operations("/");
        texts.push(format!("{denial}{operations} {}", right.scope.describe_resources_and_hosts()));
    }
    texts
}
