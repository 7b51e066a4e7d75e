//! Fields of ACLs, SCRAM credentials and delegation tokens.

use super::{Field, FieldType as T};
use crate::base::ids::Timestamp;
use crate::base::text::Hex;
use crate::kafka::codes::{AclOperation, AclPatternType, AclPermissionType, AclResourceType, ScramMechanism};
use crate::model::{Id, Object, ValueSink};
use crate::record::{
    AccessControlEntryRecord, DelegationTokenRecord, FeatureLevelRecord, Frame, MetadataRecord,
    UserScramCredentialRecord,
};

pub(crate) static ACL: &[Field] = &[
    Field::new("id", T::Id, "", "its id").identity().read(|o, to| match o.id() {
        Id::Acl(id) => to.put(*id),
        _ => to.null(),
    }),
    Field::new("principal", T::Text, "", "who: TYPE:NAME").usual().read(|o, to| to.put(acl(o).map(|r| r.principal))),
    Field::new("permissionType", T::Text, "", "ALLOW or DENY")
        .one_of(AclPermissionType::names)
        .usual()
        .read(|o, to| to.put(acl(o).map(|r| AclPermissionType(r.permission_type).readable().to_string()))),
    Field::new("operation", T::Text, "", "READ, WRITE, DESCRIBE, ...")
        .one_of(AclOperation::names)
        .usual()
        .read(|o, to| to.put(acl(o).map(|r| AclOperation(r.operation).readable().to_string()))),
    Field::new("resourceType", T::Text, "", "TOPIC, GROUP, CLUSTER, ...")
        .one_of(AclResourceType::names)
        .usual()
        .read(|o, to| to.put(acl(o).map(|r| AclResourceType(r.resource_type).readable().to_string()))),
    Field::new("resourceName", T::Text, "", "the name or prefix; * matches any")
        .usual()
        .read(|o, to| to.put(acl(o).map(|r| r.resource_name))),
    Field::new("patternType", T::Text, "", "LITERAL or PREFIXED")
        .one_of(AclPatternType::names)
        .usual()
        .read(|o, to| to.put(acl(o).map(|r| AclPatternType(r.pattern_type).readable().to_string()))),
    Field::new("host", T::Text, "", "client address; * matches any")
        .usual()
        .read(|o, to| to.put(acl(o).map(|r| r.host))),
];

pub(crate) static SCRAM: &[Field] = &[
    Field::new("user", T::Text, "", "the user").usual().identity().read(|o, to| match o.id() {
        Id::Scram(_, user) => to.put(&**user),
        _ => to.null(),
    }),
    Field::new("mechanism", T::Text, "", "SCRAM-SHA-256 or SCRAM-SHA-512")
        .one_of(ScramMechanism::names)
        .usual()
        .identity()
        .read(|o, to| match o.id() {
            Id::Scram(mechanism, _) => to.put(ScramMechanism(*mechanism).readable().to_string()),
            _ => to.null(),
        }),
    Field::new("iterations", T::Number, "iterations", "hash iterations")
        .usual()
        .read(|o, to| to.put(scram(o).map(|r| r.iterations))),
    Field::new("setAt", T::Time, "", "when the password was set; null if only a snapshot has it")
        .usual()
        .compute(|o, to| to.put(o.origin().filter(|origin| !origin.in_snapshot).map(|origin| origin.time))),
    Field::new("setWith", T::Text, "", "format (kafka-storage.sh, whose later runs change nothing) or alter")
        .usual()
        .compute(|o, to| to.put(is_from_format(o).map(|is_format| if is_format { "format" } else { "alter" }))),
    Field::new("salt", T::Text, "", "secret").read(|o, to| write_secret(scram(o).map(|r| r.salt), to)),
    Field::new("storedKey", T::Text, "", "secret").read(|o, to| write_secret(scram(o).map(|r| r.stored_key), to)),
    Field::new("serverKey", T::Text, "", "secret").read(|o, to| write_secret(scram(o).map(|r| r.server_key), to)),
];

pub(crate) static TOKEN: &[Field] = &[
    Field::new("tokenId", T::Text, "", "its id").usual().identity().read(|o, to| match o.id() {
        Id::Token(id) => to.put(&**id),
        _ => to.null(),
    }),
    Field::new("owner", T::Text, "", "its owner: TYPE:NAME").usual().read(|o, to| to.put(token(o).map(|r| r.owner))),
    Field::new("requester", T::Text, "", "who asked for it")
        .usual()
        .read(|o, to| to.put(token(o).map(|r| r.requester))),
    Field::new("renewers", T::Texts, "", "who may renew it")
        .usual()
        .read(|o, to| to.all(token(o).into_iter().flat_map(|r| r.renewers.iter()))),
    Field::new("issued", T::Time, "", "when it was issued")
        .read(|o, to| to.put(token(o).map(|r| Timestamp(r.issue_timestamp)))),
    Field::new("expires", T::Time, "", "when it expires")
        .usual()
        .read(|o, to| to.put(token(o).map(|r| Timestamp(r.expiration_timestamp)))),
    Field::new("expiresAtLatest", T::Time, "", "latest possible expiry")
        .usual()
        .read(|o, to| to.put(token(o).map(|r| Timestamp(r.max_timestamp)))),
    // Uses log time, so the result does not depend on when the command runs.
    Field::new("state", T::Text, "", "valid or expired").one_of(|| vec!["valid", "expired"]).derive(|o, d, to| {
        let now = d.state().image().provenance().time.0;
        to.put(token(o).map(|r| match r.expiration_timestamp {
            expires if expires < now.max(r.issue_timestamp) => "expired",
            _ => "valid",
        }));
    }),
];

fn acl<'o, 'a>(object: &'o Object<'a>) -> Option<&'o AccessControlEntryRecord<'a>> {
    match object.record() {
        Some(MetadataRecord::AccessControlEntry(record)) => Some(record),
        _ => None,
    }
}

fn scram<'o, 'a>(object: &'o Object<'a>) -> Option<&'o UserScramCredentialRecord<'a>> {
    match object.record() {
        Some(MetadataRecord::UserScramCredential(record)) => Some(record),
        _ => None,
    }
}

/// Whether the record is one of the bootstrap records, the only batch that has both a feature level and a credential.
fn is_from_format(object: &Object<'_>) -> Option<bool> {
    let batch = object.log().record_batch(object.set_by()?).filter(|batch| !batch.in_snapshot())?;
    let frames = batch.records().map_while(Result::ok).filter_map(|record| Frame::parse(record.value()?).ok());
    // The levels come first, after the start of the transaction.
    Some(frames.take(2).any(|frame| frame.api_key == FeatureLevelRecord::API_KEY))
}

fn token<'o, 'a>(object: &'o Object<'a>) -> Option<&'o DelegationTokenRecord<'a>> {
    match object.record() {
        Some(MetadataRecord::DelegationToken(record)) => Some(record),
        _ => None,
    }
}

fn write_secret(bytes: Option<&[u8]>, to: &mut dyn ValueSink) {
    match bytes {
        Some(bytes) => to.secret(&Hex(bytes).to_string()),
        None => to.null(),
    }
}
