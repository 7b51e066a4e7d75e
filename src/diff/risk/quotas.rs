//! The risk of a quota follows from the limit that its clients had and have.

use super::values::MIN_BYTE_RATE;
use super::{RiskAssessor, RiskCode as R, RiskList};
use crate::base::text::ByteSize;
use crate::image::QuotaEntity;
use crate::model::Value;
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
        let Some(code) = rate_limits(key, old, new) else { return Ok(()) };
        if code != R::QuotaTooLow {
            found.add(code);
            return Ok(());
        }

        // With both values set, the effect would only repeat the difference.
        if self.before.quota(entity, key)?.is_some() && self.after.quota(entity, key)?.is_some() {
            found.add(R::QuotaTooLow);
            return Ok(());
        }
        let describe = |limit: f64| match limit {
            f64::INFINITY => "unlimited".to_owned(),
            _ if is_byte_rate(key) => format!("{}/s", ByteSize(limit as u64)),
            _ => limit.to_string(),
        };
        let effect = format!("the limit falls from {} to {}", describe(old), describe(new));
        found.add_with_effect(R::QuotaTooLow, Some(effect));
        Ok(())
    }
}

/// The worst risk that a quota's new value may have, if no other quota applies. A value is `None`
/// if the quota is not set.
pub(crate) fn rate_lone_quota(key: &str, values: [Option<&Value>; 2]) -> Option<R> {
    let [old, new] = values.map(|value| match value {
        Some(Value::Real(limit)) => *limit,
        Some(Value::Unknown) => f64::MAX,
        _ => f64::INFINITY,
    });
    rate_limits(key, old, new)
}

/// `None` if they are equal.
fn rate_limits(key: &str, old: f64, new: f64) -> Option<R> {
    if new >= old {
        return (new > old).then_some(R::QuotaLoosened);
    }

    let floor = match key {
        _ if is_byte_rate(key) => MIN_BYTE_RATE,
        "request_percentage" | "connection_creation_rate" => 2.0,
        // One partition in ten seconds.
        _ => 0.1,
    };
    let is_bearable = new >= floor && (old.is_infinite() || new * DRASTIC_FACTOR > old);
    Some(if is_bearable { R::QuotaTightened } else { R::QuotaTooLow })
}

fn is_byte_rate(key: &str) -> bool {
    key.ends_with("byte_rate")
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
