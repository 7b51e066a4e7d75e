//! Fields of ACLs, SCRAM credentials and delegation tokens.

use super::{Field, FieldType as T};
use crate::base::ids::Timestamp;
use crate::base::text::Hex;
use crate::kafka::codes::{
    AclOperation, AclPatternType, AclPermissionType, AclResourceType, ScramMechanism,
};
use crate::kafka::secrets::{REDACTED, is_masked_value};
use crate::model::{Id, Object, ValueSink};
use crate::record::{
    AccessControlEntryRecord, DelegationTokenRecord, FeatureLevelRecord, Frame, MetadataRecord,
    UserScramCredentialRecord,
};

pub(super) static ACL: &[Field] = &[
    Field::new("id", T::Uuid, "", "its ID")
        .identity()
        .read(|o, to| to.put(extract!(o.id(), Id::Acl(id) => *id))),
    Field::text("principal", "who: TYPE:NAME")
        .default_column()
        .read(|o, to| to.put(acl(o).map(|r| r.principal))),
    Field::text("permissionType", "ALLOW or DENY")
        .one_of(AclPermissionType::names)
        .default_column()
        .read(|o, to| to.put(acl(o).map(|r| AclPermissionType(r.permission_type).display_name()))),
    Field::text("operation", "READ, WRITE, DESCRIBE, ...")
        .one_of(AclOperation::names)
        .default_column()
        .read(|o, to| to.put(acl(o).map(|r| AclOperation(r.operation).display_name()))),
    Field::text("resourceType", "TOPIC, GROUP, CLUSTER, ...")
        .one_of(AclResourceType::names)
        .default_column()
        .read(|o, to| to.put(acl(o).map(|r| AclResourceType(r.resource_type).display_name()))),
    Field::text("resourceName", "the name or prefix; * matches any")
        .default_column()
        .read(|o, to| to.put(acl(o).map(|r| r.resource_name))),
    Field::text("patternType", "LITERAL or PREFIXED")
        .one_of(AclPatternType::names)
        .default_column()
        .read(|o, to| to.put(acl(o).map(|r| AclPatternType(r.pattern_type).display_name()))),
    Field::text("host", "client address; * matches any")
        .default_column()
        .read(|o, to| to.put(acl(o).map(|r| r.host))),
];

pub(super) static SCRAM: &[Field] = &[
    Field::text("user", "the user")
        .default_column()
        .identity()
        .read(|o, to| to.put(extract!(o.id(), Id::Scram(_, user) => &**user))),
    Field::text("mechanism", "SCRAM-SHA-256 or SCRAM-SHA-512")
        .one_of(ScramMechanism::names)
        .default_column()
        .identity()
        .read(|o, to| {
            to.put(extract!(o.id(), Id::Scram(code, _) => ScramMechanism(*code).display_name()))
        }),
    Field::number("iterations", "iterations", "hash iterations")
        .default_column()
        .read(|o, to| to.put(scram(o).map(|r| r.iterations))),
    Field::text(
        "setWith",
        "how it was set: format (by the first run of kafka-storage.sh) or alter",
    )
    .one_of(|| vec!["format", "alter"])
    .default_column()
    .derive_from_history(|o, d, to| {
        let is_format =
            is_bootstrap_record(o).or_else(|| is_bootstrap_record(&d.replayed_object(o)?));
        to.put(is_format.map(|is_format| if is_format { "format" } else { "alter" }))
    }),
    Field::text("salt", "secret").read(|o, to| write_secret(scram(o).map(|r| r.salt), to)),
    Field::text("storedKey", "secret")
        .read(|o, to| write_secret(scram(o).map(|r| r.stored_key), to)),
    Field::text("serverKey", "secret")
        .read(|o, to| write_secret(scram(o).map(|r| r.server_key), to)),
];

pub(super) static TOKEN: &[Field] = &[
    Field::text("tokenId", "its ID")
        .default_column()
        .identity()
        .read(|o, to| to.put(extract!(o.id(), Id::Token(id) => &**id))),
    Field::text("owner", "its owner: TYPE:NAME")
        .default_column()
        .read(|o, to| to.put(token(o).map(|r| r.owner))),
    Field::text("requester", "who asked for it")
        .default_column()
        .read(|o, to| to.put(token(o).map(|r| r.requester))),
    Field::new("renewers", T::Texts, "", "who may renew it")
        .default_column()
        .read(|o, to| to.put_all(token(o).into_iter().flat_map(|r| r.renewers.iter()))),
    Field::time("issued", "when it was issued")
        .read(|o, to| to.put(token(o).map(|r| Timestamp(r.issue_timestamp)))),
    Field::time("expires", "when it expires")
        .default_column()
        .read(|o, to| to.put(token(o).map(|r| Timestamp(r.expiration_timestamp)))),
    Field::time("expiresAtLatest", "latest possible expiry")
        .default_column()
        .read(|o, to| to.put(token(o).map(|r| Timestamp(r.max_timestamp)))),
    // Uses log time, so the result does not depend on when the command runs.
    Field::text("state", "valid or expired").one_of(|| vec!["valid", "expired"]).derive_from_state(
        |o, d, to| {
            let now = d.state().image().provenance().time.0;
            let is_expired = token(o).map(|r| r.expiration_timestamp < now.max(r.issue_timestamp));
            to.put(is_expired.map(|is_expired| if is_expired { "expired" } else { "valid" }));
        },
    ),
];

fn acl<'o, 'a>(object: &'o Object<'a>) -> Option<&'o AccessControlEntryRecord<'a>> {
    extract!(object.record(), Some(MetadataRecord::AccessControlEntry(record)) => record)
}

fn scram<'o, 'a>(object: &'o Object<'a>) -> Option<&'o UserScramCredentialRecord<'a>> {
    extract!(object.record(), Some(MetadataRecord::UserScramCredential(record)) => record)
}

/// Whether the record is one of the bootstrap records, the only batch that has both a feature level
/// and a credential.
fn is_bootstrap_record(object: &Object<'_>) -> Option<bool> {
    let batch = object
        .log()
        .batch_of_record(object.origin_record()?)
        .filter(|batch| !batch.in_snapshot())?;
    let frames =
        batch.records().map_while(Result::ok).filter_map(|record| Frame::parse(record.value?).ok());
    // The levels come first, after the start of the transaction.
    Some(frames.take(2).any(|frame| frame.api_key == FeatureLevelRecord::API_KEY))
}

fn token<'o, 'a>(object: &'o Object<'a>) -> Option<&'o DelegationTokenRecord<'a>> {
    extract!(object.record(), Some(MetadataRecord::DelegationToken(record)) => record)
}

fn write_secret(bytes: Option<&[u8]>, to: &mut dyn ValueSink) {
    match bytes {
        Some(bytes) if is_masked_value(bytes) => to.secret(REDACTED),
        Some(bytes) => to.secret(&Hex(bytes).to_string()),
        None => to.null(),
    }
}
