//! Sets and deletes quotas and SCRAM credentials.
//!
//! Kafka: `ConfigCommand`, `ClientQuotaControlManager` and `ScramControlManager`.

use super::Cluster;
use crate::image::QuotaEntity;
use crate::kafka::admin_commands::ConfigChange;
use crate::kafka::codes::ScramMechanism;
use crate::kafka::configs::{QUOTA_KEYS, parse_java_double};
use crate::kafka::levels;
use crate::kafka::releases::Release;
use crate::kafka::scram::{MAX_ITERATIONS, MIN_ITERATIONS, stored_key};
use crate::model::Id;
use crate::model::access::Credential;
use crate::preview::{PreviewError, Stop, refuse};
use crate::record::{UserScramCredentialRecord, fields, record};
use itertools::Itertools as _;

const IP_QUOTA_KEY: &str = "connection_creation_rate";
const NEEDS_POSITIVE_QUOTA_SINCE: Release = Release::new(3, 6);

/// Kafka draws a new salt for each request. This one is just as unlike any other.
const STAND_IN_BYTES: &[u8] = b"chosen by Kafka";

pub(super) struct Password {
    text: String,
    iterations: u32,
}

impl Cluster<'_> {
    pub(super) fn alter_quotas_or_credentials(
        &mut self,
        change: &ConfigChange,
    ) -> Result<(), Stop> {
        let keys = change.set.iter().map(|(key, _)| key).chain(&change.delete).collect_vec();
        let Some(mechanism) = keys.iter().find_map(|key| ScramMechanism::from_name(key)) else {
            return self.alter_quotas(change);
        };
        let [("users", Some(user))] = change.entity.as_slice() else {
            return refuse("only a user with a name can have a SCRAM credential");
        };
        if keys.len() > 1 {
            return refuse("each SCRAM credential needs a command of its own");
        }

        let level = self.first.features().metadata_version().map(|(level, _)| level);
        if let Some(needed) = levels::first_level_writing(UserScramCredentialRecord::API_KEY, 0)
            && level.is_some_and(|level| level < needed.level)
        {
            return refuse(format!("SCRAM needs metadata.version {}", needed.name));
        }

        let credential: Credential = (mechanism.0, user.as_str().into());
        match change.set.first() {
            Some((_, value)) => self.set_credential(credential, parse_password(value)?),
            None => self.delete_credential(credential),
        }
    }

    fn set_credential(&mut self, credential: Credential, password: Password) -> Result<(), Stop> {
        self.write_credential(&credential, password.iterations, STAND_IN_BYTES)?;
        let (mechanism, user) = credential.clone();
        self.lines.insert(Id::Scram(mechanism, user), self.line);
        if let Some(of_node) = self.node_passwords.get_mut(&credential) {
            *of_node = Some(password);
        }
        Ok(())
    }

    /// Hashing is slow by design, and a key matters only if a node logs in with it.
    pub(super) fn write_node_credentials(&mut self) -> Result<(), PreviewError> {
        for (credential, password) in std::mem::take(&mut self.node_passwords) {
            let Some(Password { text, iterations }) = password else { continue };
            let key = stored_key(ScramMechanism(credential.0), &text, STAND_IN_BYTES, iterations);
            self.write_credential(&credential, iterations, &key.unwrap_or_default())?;
        }
        Ok(())
    }

    fn write_credential(
        &mut self,
        (mechanism, user): &Credential,
        iterations: u32,
        stored_key: &[u8],
    ) -> Result<(), PreviewError> {
        let record = record("UserScramCredentialRecord", 0)
            .set("Name", &**user)
            .set("Mechanism", *mechanism)
            .set("Salt", STAND_IN_BYTES)
            .set("StoredKey", stored_key)
            .set("ServerKey", STAND_IN_BYTES)
            .set("Iterations", i64::from(iterations));
        self.apply(&record)
    }

    fn delete_credential(&mut self, credential: Credential) -> Result<(), Stop> {
        if !self.image().scram().contains_key(&credential) {
            let (mechanism, user) = credential;
            return refuse(format!("user {user} has no {} credential", ScramMechanism(mechanism)));
        }
        if let Some(of_node) = self.node_passwords.get_mut(&credential) {
            *of_node = None;
        }

        let (mechanism, user) = credential;
        let removal = record("RemoveUserScramCredentialRecord", 0)
            .set("Name", &*user)
            .set("Mechanism", mechanism);
        Ok(self.write(Id::Scram(mechanism, user), &removal)?)
    }

    fn alter_quotas(&mut self, change: &ConfigChange) -> Result<(), Stop> {
        let entity = QuotaEntity::from_parts(change.entity.iter().map(|(kind, name)| {
            let kind = match *kind {
                "users" => "user",
                "clients" => "client-id",
                _ => "ip",
            };
            (kind, name.as_deref())
        }));

        let mut edits = Vec::new();
        for (key, text) in &change.set {
            let key = find_quota_key(&entity, key)?;
            edits.push((key, Some(self.parse_quota(key, text)?)));
        }
        for key in &change.delete {
            let key = find_quota_key(&entity, key)?;
            if !self.image().quotas().get(&entity).is_some_and(|it| it.contains_key(key)) {
                return refuse(format!("{key} cannot be deleted: it is not set"));
            }
            edits.push((key, None));
        }

        for (key, value) in edits {
            let parts = entity
                .parts()
                .map(|(kind, name)| fields().set("EntityType", kind).set("EntityName", name));
            let record = record("ClientQuotaRecord", 0)
                .set("Entity", parts.collect_vec())
                .set("Key", key)
                .set("Value", value.unwrap_or_default())
                .set("Remove", value.is_none());
            self.write(Id::Quota(entity.clone(), key.into()), &record)?;
        }
        Ok(())
    }

    fn parse_quota(&self, key: &str, text: &str) -> Result<f64, Stop> {
        let Some(value) = parse_java_double(text) else {
            return refuse(format!("{key} must be a number, without a unit"));
        };
        if !value.is_finite() {
            return Err(PreviewError::new(format!("{key} is not a finite number")).into());
        }
        if value <= 0.0 && self.releases.oldest >= NEEDS_POSITIVE_QUOTA_SINCE {
            return refuse(format!("{key} must be above 0"));
        }
        let is_whole = key.ends_with("_byte_rate") || key == IP_QUOTA_KEY;
        if is_whole && value.fract().abs() > 1e-6 {
            return refuse(format!("{key} must be an integer"));
        }
        Ok(value)
    }
}

fn find_quota_key(entity: &QuotaEntity, typed: &str) -> Result<&'static str, Stop> {
    let is_of_ip = entity.part_name("ip").is_some();
    let keys = QUOTA_KEYS.into_iter().filter(|key| (*key == IP_QUOTA_KEY) == is_of_ip);
    match keys.clone().find(|key| *key == typed) {
        Some(key) => Ok(key),
        None => refuse(format!("unknown quota; the valid keys are {}", keys.format(", "))),
    }
}

/// Reads `iterations=8192,password=secret`. The iterations are optional, but must come first.
fn parse_password(value: &str) -> Result<Password, Stop> {
    let with_iterations = value.strip_prefix("iterations=").and_then(|rest| rest.split_once(','));
    let (iterations, rest) = with_iterations.unwrap_or(("-1", value));
    let Some(text) = rest.strip_prefix("password=").filter(|text| !text.is_empty()) else {
        return refuse("a credential must be [password=...] or [iterations=N,password=...]");
    };

    let iterations = if iterations == "-1" { Ok(MIN_ITERATIONS) } else { iterations.parse() };
    match iterations {
        Ok(iterations @ MIN_ITERATIONS..=MAX_ITERATIONS) => {
            Ok(Password { text: text.to_owned(), iterations })
        }
        _ => refuse(format!("the iterations must be {MIN_ITERATIONS} to {MAX_ITERATIONS}")),
    }
}
