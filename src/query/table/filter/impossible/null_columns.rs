//! Tests for a name in a column that the selected kind of object leaves null, in a history or a
//! diff: `event = broker-down and topic = orders`.

use super::{Result, required, tested_text};
use crate::model::Value;
use crate::query::table::filter::clause::{Clause, Test};
use crate::query::table::filter::{Comparison, Operand, Predicate};
use crate::query::table::schema::Schema;
use itertools::Itertools as _;

const TOPIC: &str = "a topic or a partition";
const NODE: &str = "a broker or a controller";
const ACL: &str = "an ACL";

pub(super) fn check(conjuncts: &[&Clause<'_>], schema: Schema) -> Result<()> {
    let Schema::Rows { .. } = schema else { return Ok(()) };
    let subjects = conjuncts.iter().find_map(|part| required(part, &subject_of));
    let Ok(subject) = subjects.into_iter().flatten().all_equal_value() else { return Ok(()) };
    conjuncts.iter().try_for_each(|part| check_clause(part, subject, schema))
}

/// What the rows that pass a test are about.
fn subject_of(predicate: &Predicate) -> Option<Vec<&str>> {
    let kind = match tested_text(predicate)? {
        ("kind", kind) => kind,
        ("event", event) => event.split_once('-')?.0,
        _ => return None,
    };
    match kind {
        "topic" | "partition" => Some(vec![TOPIC]),
        "broker" | "controller" => Some(vec![NODE]),
        "acl" => Some(vec![ACL]),
        _ => None,
    }
}

fn check_clause(clause: &Clause<'_>, subject: &str, schema: Schema) -> Result<()> {
    let check = |part: &Clause<'_>| check_clause(part, subject, schema);
    match clause {
        Clause::All(parts) => parts.iter().try_for_each(check),
        // A script may look for a name in every column that could have it.
        Clause::Any(parts) => parts.iter().map(check).reduce(Result::or).unwrap_or(Ok(())),
        // It may also exclude some topics from events of any kind.
        Clause::Not(_) if subject != TOPIC => Ok(()),
        Clause::Not(part) => check(part),
        Clause::Test(test) => check_test(test, subject, schema),
    }
}

fn check_test(test: &Test<'_>, subject: &str, schema: Schema) -> Result<()> {
    let field = match &test.predicate {
        Predicate::Compare(_, Comparison::NotEqual, _) if subject != TOPIC => return Ok(()),
        Predicate::Compare(Operand::Field(field), _, Operand::Literal(Value::Text(_)))
        | Predicate::Matches(field, _)
        | Predicate::Contains(field, _) => field,
        _ => return Ok(()),
    };

    let has = |column: &str| schema.field(column).is_ok();
    let hint = match (subject, field.name) {
        (TOPIC, "name" | "resource" | "resourceName") => {
            "the name of the topic is in the column topic"
        }
        (NODE, "topic") if has("topics") => "for the topics that it affected, write NAME in topics",
        (NODE, "topic") => "select the partitions of the topic instead",
        (ACL, "topic" | "resource") if has("resourceName") => "use the column resourceName",
        (ACL, "topic" | "resource") => "write after contains NAME, or before contains NAME",
        _ => return Ok(()),
    };
    Err(test.error(format!("{} is always null for {subject}", field.name)).with_hint(hint))
}
