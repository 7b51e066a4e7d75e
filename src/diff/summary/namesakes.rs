//! Joins the rows of a principal's ACLs on resources with one name, such as a topic and a group.

use super::{SummaryRow, has_foldable_name};
use crate::base::text::{counted, join_and};
use crate::diff::{Action, RiskCode};
use crate::model::Kind;
use std::collections::HashMap;

/// All that the rows say or risk, apart from the operation and the type of resource.
#[derive(PartialEq, Eq, Hash)]
struct Shared {
    action: Action,
    risks: Vec<RiskCode>,
    head: String,
    tail: String,
}

/// `User:app is allowed ALL on topic and READ on group orders`. Such a row leaves nothing out, so
/// it also suits changes that may be a high risk.
pub(super) fn join_namesakes(rows: Vec<SummaryRow>) -> Vec<SummaryRow> {
    let mut joined: Vec<SummaryRow> = Vec::new();
    let mut groups: HashMap<Shared, (usize, Vec<String>)> = HashMap::new();
    for row in rows {
        let Some((shared, grant)) = split(&row) else {
            joined.push(row);
            continue;
        };
        let (index, grants) = groups.entry(shared).or_insert((joined.len(), Vec::new()));
        grants.push(grant);
        match joined.get_mut(*index) {
            Some(first) => first.sample_changes.extend(row.sample_changes),
            None => joined.push(row),
        }
    }

    for (Shared { head, tail, .. }, (index, mut grants)) in groups {
        if grants.len() > 1 {
            // ACLs arrive in the order of their random IDs.
            grants.sort();
            let row = &mut joined[index];
            row.count = grants.len() as u64;
            row.subject = counted(row.count, "ACL", "ACLs");
            row.message = format!("{head} {} {tail}", join_and(grants));
        }
    }
    joined
}

/// The row of a single ACL in two parts. The second is its own: `READ on group`.
fn split(row: &SummaryRow) -> Option<(Shared, String)> {
    let [change] = &row.sample_changes[..] else { return None };
    let difference = &change.difference;
    if row.is_folded() || difference.kind() != Kind::Acl || !has_foldable_name(difference) {
        return None;
    }

    let text_of = |field| {
        let [old, new] = difference.old_and_new(field);
        Some(new.or(old)?.to_line())
    };
    let grant = format!("{} on {}", text_of("operation")?, text_of("resourceType")?.to_lowercase());
    let (head, tail) = row.message.split_once(&format!(" {grant} "))?;
    let risks = change.all_risks().collect();
    let shared = Shared { action: row.action, risks, head: head.to_owned(), tail: tail.to_owned() };
    Some((shared, grant))
}
