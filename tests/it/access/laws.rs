//! Laws on random histories of ACLs.

use crate::support::builder::{acl, state};
use crate::support::random_acls::{ADDRESSES, Request, random_acl_history, random_settings};
use crate::support::random_history::random::Random;
use crate::support::sweep;
use kraftlens::internal::base::ids::Uuid;
use kraftlens::internal::diff::{Comparison, RiskCode, Selection};
use kraftlens::internal::kafka::codes::{AclOperation, AclResourceType};
use kraftlens::internal::log::ServerProperties;
use kraftlens::internal::model::access::{
    AccessFilter, AccessHistory, Authorizer, Hosts, Permission, Principal, Reason, Resources,
    Right, Scope,
};

fn seeds() -> std::ops::Range<u64> {
    sweep::quick_or_full(0..3, 0..300)
}

fn settings(random: &mut Random) -> [ServerProperties; 1] {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, random_settings(random)).unwrap();
    [ServerProperties::read_from_disk(file.path()).unwrap()]
}

/// The authorizer also decides on names that no topic can have, but rights and risks omit those.
fn random_possible_request(random: &mut Random) -> Request {
    let mut requests = std::iter::repeat_with(|| Request::random(random));
    requests.find(|request| !request.resource.is_impossible_topic()).unwrap()
}

fn is_allowed(authorizer: &Authorizer, request: &Request) -> bool {
    authorizer.decide(&request.scope(), request.operation).is_allowed
}

/// What a reader of the rows concludes about a request at an offset.
fn rows_allow(rights: &[Right<'_>], request: &Request, offset: i64) -> bool {
    let on_cluster = request.scope().on_cluster_for(request.operation);
    let mut scopes = [request.scope()].into_iter().chain(on_cluster);
    scopes.any(|scope| rows_allow_in(&scope, rights, request, offset))
}

fn rows_allow_in(scope: &Scope, rights: &[Right<'_>], request: &Request, offset: i64) -> bool {
    let applying = rights.iter().filter(|right| {
        right.operations.contains(&request.operation)
            && right.scope.intersection(scope).is_some()
            && right.period.since.is_none_or(|since| since.offset.0 <= offset)
            && right.period.until.is_none_or(|until| offset < until.offset.0)
    });
    let reasons: Vec<Reason<'_>> = applying.map(|right| right.reason).collect();
    reasons.contains(&Reason::SuperUser)
        || (!reasons.is_empty() && reasons.iter().all(Reason::is_allow))
}

#[test]
fn periods_of_rights_match_the_decisions_at_every_offset() {
    for seed in seeds() {
        let mut random = Random::new(seed);
        let records = random_acl_history(&mut random, 30);
        let files = settings(&mut random);
        let history = AccessHistory::read(state(&records).image(), &files);
        let authorizers: Vec<Authorizer> = (1..=records.len())
            .map(|count| Authorizer::new(state(&records[..count]).image(), &files))
            .collect();
        let all_rights = history.rights(&AccessFilter::default());

        for _ in 0..40 {
            let request = random_possible_request(&mut random);
            let scope = Scope::from(request.resource.clone());
            let by_resource = history.rights(&AccessFilter { scope, operation: None });
            // The rows about one request need no exceptions.
            let mut exact =
                history.rights(&AccessFilter { scope: request.scope(), operation: None });
            exact.retain(|right| right.reason.is_allow());

            for (offset, authorizer) in (0..).zip(&authorizers) {
                let expected = is_allowed(authorizer, &request);
                let mut listings = vec![&exact, &by_resource];
                // The rows of this default and of `*` do not list the resources they leave out.
                if !authorizer.settings.brokers.allow_everyone_if_no_acl_found
                    && !request.resource.escapes_wildcard()
                {
                    listings.push(&all_rights);
                }
                for rights in listings {
                    let listed = rows_allow(rights, &request, offset);
                    assert_eq!(listed, expected, "seed {seed}, offset {offset}: {request:?}");
                }
            }
        }
    }
}

/// The index finds an ACL behind any number of narrower prefixes, and none beside them.
#[test]
fn nested_patterns_each_cover_their_own_names() {
    let names = ["a", "aa", "aab", "ab", "abb", "abc", "b", "ba"];
    let mut patterns = vec![("*", 3)];
    patterns.extend(["a", "aab", "ab", "abb", "ba"].map(|prefix| (prefix, 4)));
    patterns.extend(["aa", "ab", "b"].map(|name| (name, 3)));
    let user = |n: u8| format!("User:{n}");
    let mut records = Vec::new();
    for (n, pattern) in (1..).zip(&patterns) {
        records.push(acl(Uuid([n; 16]), *pattern, (&user(n), "*"), 3, 3));
    }
    let authorizer = Authorizer::new(state(&records).image(), &[]);

    for (n, &(pattern, kind)) in (1..).zip(&patterns) {
        for name in names {
            let mut scope = Scope::from(Resources::single(AclResourceType::TOPIC, name));
            scope.principal = Principal::new(&user(n));
            let expected =
                pattern == "*" || pattern == name || (kind == 4 && name.starts_with(pattern));
            let decision = authorizer.decide(&scope, AclOperation::READ);
            assert_eq!(decision.is_allowed, expected, "{name} under {pattern} of type {kind}");
        }
    }
}

#[test]
fn answer_without_a_host_is_true_of_every_host() {
    for seed in seeds() {
        let mut random = Random::new(seed);
        let state = state(&random_acl_history(&mut random, 40));
        let authorizer = Authorizer::new(state.image(), &settings(&mut random));
        for _ in 0..100 {
            let request = random_possible_request(&mut random);
            let scope = Scope { hosts: Hosts::Any, ..request.scope() };
            let expected = match authorizer.answer(&scope, request.operation) {
                Permission::Partly => continue,
                answer => answer == Permission::Yes,
            };
            for address in ADDRESSES {
                let request = Request { address, ..request.clone() };
                assert_eq!(is_allowed(&authorizer, &request), expected, "{seed}: {request:?}");
            }
        }
    }
}

#[test]
fn diff_misses_no_access_that_opens_or_closes() {
    let selection = Selection::default();
    for seed in seeds() {
        let mut random = Random::new(seed);
        let records = random_acl_history(&mut random, 24);
        let files = settings(&mut random);
        let mut requests: Vec<Request> =
            (0..300).map(|_| random_possible_request(&mut random)).collect();
        // Not modeled: the wildcard and the prefix `*` overlap in a resource that is called `*`.
        requests.retain(|request| *request.resource.name != *"*");

        for count in (1..records.len() - 2).step_by(2) {
            let before = state(&records[..count]);
            let after = state(&records[..=count + random.below(3)]);
            let comparison =
                Comparison::new(&before, &after, &selection).with_server_properties(&files);
            let codes = comparison.run::<()>(&mut |_| Ok(())).unwrap().by_risk_code;

            let before = Authorizer::new(before.image(), &files);
            let after = Authorizer::new(after.image(), &files);
            for request in &requests {
                let is_open = is_allowed(&after, request);
                if is_open != is_allowed(&before, request) {
                    let code = if is_open { RiskCode::AclWidened } else { RiskCode::AclNarrowed };
                    assert!(codes.contains_key(&code), "seed {seed}, {count}: {request:?}");
                }
            }
        }
    }
}
