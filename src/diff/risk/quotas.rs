//! The risk of a quota follows from the limit that its clients had and have.

use super::limits::MIN_BYTE_RATE;
use super::{RiskAssessor, RiskCode as R, RiskList};
use crate::base::text::ByteSize;
use crate::image::QuotaEntity;
use crate::model::known::{Known, KnownImage};

/// Clients that used even a small part of their quota cannot keep up after such a fall.
const DRASTIC_FACTOR: f64 = 100.0;

impl RiskAssessor<'_> {
    pub(super) fn assess_quota(
        &self,
        entity: &QuotaEntity,
        key: &str,
        found: &mut RiskList,
    ) -> Known<()> {
        let old = effective_quota(self.before, entity, key)?;
        let new = effective_quota(self.after, entity, key)?;
        if new >= old {
            found.add_if(new > old, R::QuotaLoosened);
            return Ok(());
        }

        let is_byte_rate = key.ends_with("byte_rate");
        let floor = match key {
            _ if is_byte_rate => MIN_BYTE_RATE,
            "request_percentage" | "connection_creation_rate" => 2.0,
            // One partition in ten seconds.
            _ => 0.1,
        };
        if new >= floor && (old.is_infinite() || new * DRASTIC_FACTOR > old) {
            found.add(R::QuotaTightened);
            return Ok(());
        }

        // With both values set, the effect would only repeat the difference.
        if self.before.quota(entity, key)?.is_some() && self.after.quota(entity, key)?.is_some() {
            found.add(R::QuotaTooLow);
            return Ok(());
        }
        let describe = |limit: f64| match limit {
            f64::INFINITY => "unlimited".to_owned(),
            _ if is_byte_rate => format!("{}/s", ByteSize(limit as u64)),
            _ => limit.to_string(),
        };
        let effect = format!("the limit falls from {} to {}", describe(old), describe(new));
        found.add_with_effect(R::QuotaTooLow, Some(effect));
        Ok(())
    }
}

/// The limit for the clients of an entity, which is infinite if no quota applies.
fn effective_quota(image: KnownImage<'_>, entity: &QuotaEntity, key: &str) -> Known<f64> {
    if let Some(value) = image.quota(entity, key)? {
        return Ok(value);
    }
    for fallback in fallbacks(entity) {
        if let Some(value) = image.quota(&fallback, key)? {
            return Ok(value);
        }
    }
    Ok(f64::INFINITY)
}

/// The entities whose quotas apply if this one has none, highest precedence first.
// Kafka: ClientQuotaManager.DefaultQuotaCallback.quotaLimit, ConnectionQuotas.
fn fallbacks(entity: &QuotaEntity) -> Vec<QuotaEntity> {
    if entity.part_name("ip").is_some() {
        return vec![QuotaEntity::from_parts([("ip", None)])];
    }

    // A part has a name, is the default, or is absent.
    let levels = |kind| match entity.part_name(kind) {
        Some(Some(name)) => vec![Some((kind, Some(name))), Some((kind, None)), None],
        _ => vec![Some((kind, None)), None],
    };
    let mut all = Vec::new();
    for user in levels("user") {
        for client in levels("client-id") {
            all.push(QuotaEntity::from_parts(user.into_iter().chain(client)));
        }
    }
    all.into_iter().skip_while(|other| other != entity).skip(1).collect()
}
