//! The JSON and the CSV of `access`.

use super::AccessReview;
use crate::base::ids::{Offset, Timestamp};
use crate::evidence::CopyIdentity;
use crate::history::Gap;
use crate::image::State;
use crate::model::access::{AccessHistory, Answer, AuthorizerSettings, Reason, Right};
use crate::render::formats::rows::{RowFormat, RowWriter};
use serde::Serialize;
use std::borrow::Cow;
use std::io::{self, Write};
use std::path::Path;

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(super) struct DocumentHeader<'a> {
    state: CopyIdentity,
    summary: &'a str,
    /// `yes`, `no`, or `partly` if it depends on the address or the resource. Null without
    /// `--operation`.
    answer: Option<&'static str>,
    settings: &'a AuthorizerSettings,
    /// What the files lack of the period. Rights that came and went in a gap are not listed.
    gaps: &'a [Gap],
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct DocumentFooter<'a> {
    /// Doubts, likely typos and assumptions, in sentences.
    notes: &'a [String],
}

impl<'a> DocumentHeader<'a> {
    pub(super) fn new(
        review: &'a AccessReview<'_>,
        history: &'a AccessHistory,
        state: &State,
        path: &Path,
    ) -> Self {
        Self {
            state: CopyIdentity::new(state, path),
            summary: &review.summary,
            answer: review.answer.map(Answer::name),
            settings: &history.authorizer.settings,
            gaps: &review.gaps,
        }
    }
}

const CSV_HEADER: &str = "principal,permissionType,operations,resourceType,resourceName,\
    patternType,host,through,acl,since,sinceOffset,sinceIsExact,until,untilOffset,untilIsExact";

/// What one rule allows or denies, cut down to what was asked about. With `-o jsonl` each line is
/// one of these.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
struct RightRow<'a> {
    /// `User:*` is everyone.
    principal: String,
    /// A DENY is an exception to the wider rights that ACLs give.
    #[cfg_attr(test, schemars(extend("enum" = ["ALLOW", "DENY"])))]
    permission_type: &'static str,
    /// With the implied ones, and without those that are denied for all of the row.
    operations: Vec<Cow<'static, str>>,
    /// ANY for a right to everything.
    resource_type: Cow<'static, str>,
    /// The name or the prefix; a literal `*` matches any.
    resource_name: &'a str,
    pattern_type: &'static str,
    /// An address, a CIDR range or `*`.
    host: String,
    /// `no-acl-found` applies only to those of the resources that have no ACL.
    #[cfg_attr(
        test,
        schemars(extend("enum" = ["acl", "super-user", "no-acl-found", "no-authorizer"]))
    )]
    through: &'static str,
    /// The ID of the ACL.
    acl: Option<String>,
    /// Null if the log does not show it.
    since: Option<Timestamp>,
    since_offset: Option<Offset>,
    /// If false, it began then or earlier.
    since_is_exact: Option<bool>,
    /// If it began in a gap between two copies, when that gap begins.
    since_after: Option<Timestamp>,
    /// Null if it has not ended.
    until: Option<Timestamp>,
    until_offset: Option<Offset>,
    /// If false, it ended then or earlier.
    until_is_exact: Option<bool>,
    /// If it ended in a gap between two copies, when that gap begins.
    until_after: Option<Timestamp>,
}

impl<'a> RightRow<'a> {
    fn new(Right { scope, operations, reason, period }: &'a Right<'_>) -> Self {
        let (through, acl) = match reason {
            Reason::Acl(acl) => ("acl", Some(acl.id.to_string())),
            Reason::SuperUser => ("super-user", None),
            Reason::NoAuthorizer => ("no-authorizer", None),
            Reason::NoAclFound | Reason::NotGranted => ("no-acl-found", None),
        };
        let (resource_name, pattern_type) = match &*scope.resources.name {
            name if scope.resources.is_single => (name, "LITERAL"),
            "" => ("*", "LITERAL"),
            prefix => (prefix, "PREFIXED"),
        };

        Self {
            principal: scope.principal.to_string(),
            permission_type: if reason.is_allow() { "ALLOW" } else { "DENY" },
            operations: operations.iter().map(|operation| operation.display_name()).collect(),
            resource_type: scope.resources.resource_type.display_name(),
            resource_name,
            pattern_type,
            host: scope.hosts.to_string(),
            through,
            acl,
            since: period.since.map(|since| since.time),
            since_offset: period.since.map(|since| since.offset),
            since_is_exact: period.since.map(|since| since.is_exact),
            since_after: period.since.and_then(|since| since.after),
            until: period.until.map(|until| until.time),
            until_offset: period.until.map(|until| until.offset),
            until_is_exact: period.until.map(|until| until.is_exact),
            until_after: period.until.and_then(|until| until.after),
        }
    }
}

/// A gap in the formats that have only rows. A right may have come and gone in it.
#[derive(Serialize)]
struct GapRow {
    through: &'static str,
    /// The sentence, in the first column of CSV.
    principal: String,
    since: Option<Timestamp>,
    until: Option<Timestamp>,
    #[serde(flatten)]
    gap: Gap,
}

impl From<Gap> for GapRow {
    fn from(gap: Gap) -> Self {
        Self { through: "gap", principal: gap.to_string(), since: gap.from, until: gap.to, gap }
    }
}

pub(super) fn write(
    format: RowFormat,
    header: &DocumentHeader<'_>,
    review: &AccessReview<'_>,
    out: &mut dyn Write,
) -> io::Result<()> {
    let mut writer = RowWriter::begin(format, (header, "rights"), CSV_HEADER, out)?;
    if format != RowFormat::Json {
        for &gap in &review.gaps {
            writer.write(&GapRow::from(gap), out)?;
        }
    }
    for right in &review.rights {
        writer.write(&RightRow::new(right), out)?;
    }
    writer.end(&DocumentFooter { notes: &review.notes }, out)
}

#[cfg(test)]
#[test]
fn the_schema_matches_the_types() {
    crate::cli::json_schemas::check_streamed_schema::<
        DocumentHeader<'static>,
        RightRow<'static>,
        DocumentFooter<'static>,
    >("access", "rights");
}
