use crate::diagnosis::rules::framework::*;
use std::net::IpAddr;

pub(crate) const RULE: Rule = rule!("unmatched-acl-host", Severity::Warning, Check::State(check), {
    title: "ACLs that can never match a client address",
    summary: SummaryTemplate::WithCount(
        "ACL(s) {has a host|have hosts} that never {matches|match} a client",
    ),
    meaning:
        "Kafka compares the host of an ACL with the address of the client, as Java writes it: a \
         host name never matches, nor does a short form of an IPv6 address. Such a DENY has no \
         effect. Ranges (10.0.0.0/8) are matched by brokers of 4.4 and later, and may be added \
         from metadata.version 4.4-IV1 (32) on: an older range takes effect with the upgrade.",
    advice:
        "Add an ACL with the address that the authorizer's log shows, and remove this one with \
         kafka-acls.sh.",
    kafka_references: "StandardAuthorizerData.findResult, CidrUtils",
});

/// The first level at which ACLs may use CIDR ranges.
// Kafka: MetadataVersion.isCidrAclSupported.
const MIN_LEVEL_FOR_CIDR: i16 = 32;

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let level = context.metadata_version();
    for acl in context.acls.iter() {
        if let Some(reason) = mismatch_reason(&acl.host.to_str(), level) {
            let detail = format!("{}: {reason}", acl.describe());
            violations.add(Id::Acl(acl.id), acl.record, detail);
        }
    }
}

/// Returns why `host` matches no client, or matches only on newer brokers.
fn mismatch_reason(host: &str, level: i16) -> Option<String> {
    if host == "*" {
        return None;
    }
    if let Some((address, bits)) = host.split_once('/') {
        let max_bits = match address.parse() {
            Ok(IpAddr::V4(_)) => 32,
            Ok(IpAddr::V6(_)) => 128,
            Err(_) => return Some("that is not a CIDR range".to_owned()),
        };
        return match bits.parse::<u8>() {
            Ok(bits) if bits <= max_bits => (level < MIN_LEVEL_FOR_CIDR).then(|| {
                format!(
                    "metadata.version {} does not support CIDR ranges",
                    MetadataVersionText(level)
                )
            }),
            _ => Some("that is not a CIDR range".to_owned()),
        };
    }
    match host.parse() {
        Ok(IpAddr::V4(_)) => None,
        Ok(IpAddr::V6(address)) => {
            // Java: Inet6Address.getHostAddress.
            let parts = address.segments().map(|part| format!("{part:x}"));
            let written = parts.join(":");
            (written != host).then(|| format!("Java writes that address {written}"))
        }
        Err(_) => Some("that is not an address".to_owned()),
    }
}
