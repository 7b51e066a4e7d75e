//! The risk of a quota follows from the limit that its clients had and have.

use super::limits::MIN_BYTE_RATE;
use super::{RiskAssessor, RiskCode as R, RiskList};
use crate::base::text::ByteSize;
use crate::image::{Image, QuotaEntity};

/// Clients that used even a small part of their quota cannot keep up after such a fall.
const DRASTIC_FACTOR: f64 = 100.0;

impl RiskAssessor<'_> {
    pub(super) fn assess_quota(&self, entity: &QuotaEntity, key: &str, found: &mut RiskList) {
        let old = effective_quota(self.before, entity, key);
        let new = effective_quota(self.after, entity, key);
        if new >= old {
            return found.add_if(new > old, R::QuotaLoosened);
        }

        let is_byte_rate = key.ends_with("byte_rate");
        let floor = match key {
            _ if is_byte_rate => MIN_BYTE_RATE,
            "request_percentage" | "connection_creation_rate" => 2.0,
            // One partition in ten seconds.
            _ => 0.1,
        };
        if new >= floor && (old.is_infinite() || new * DRASTIC_FACTOR > old) {
            return found.add(R::QuotaTightened);
        }

        // With both values set, the effect would only repeat the difference.
        if [self.before, self.after]
            .iter()
            .all(|image| explicit_quota(image, entity, key).is_some())
        {
            return found.add(R::QuotaTooLow);
        }
        let describe = |limit: f64| match limit {
            f64::INFINITY => "unlimited".to_owned(),
            _ if is_byte_rate => format!("{}/s", ByteSize(limit as u64)),
            _ => limit.to_string(),
        };
        let effect = format!("the limit falls from {} to {}", describe(old), describe(new));
        found.add_with_effect(R::QuotaTooLow, Some(effect));
    }
}

/// What the entity itself sets.
fn explicit_quota(image: &Image, entity: &QuotaEntity, key: &str) -> Option<f64> {
    Some(image.quotas().get(entity)?.get(key)?.value)
}

/// The limit for the clients of an entity, which is infinite if no quota applies.
fn effective_quota(image: &Image, entity: &QuotaEntity, key: &str) -> f64 {
    let value = |entity: &QuotaEntity| explicit_quota(image, entity, key);
    value(entity).or_else(|| fallbacks(entity).iter().find_map(value)).unwrap_or(f64::INFINITY)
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
