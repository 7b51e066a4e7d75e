use crate::diagnosis::rules::framework::*;
use std::net::IpAddr;

pub(crate) const RULE: Rule = rule!("ip-quota-by-name", Severity::Warning, Check::State(check), {
    title: "IP quotas set on a hostname",
    summary: SummaryTemplate::WithCount(
        "IP quota(s) {uses a hostname|use hostnames} instead of {an IP address|IP addresses}",
    ),
    meaning:
        "Brokers resolve the hostname on startup. If that fails, the broker logs one line and \
         stops loading quotas, so some unrelated quotas are not enforced either.",
    advice:
        "Delete the quota on the hostname with kafka-configs.sh while the name still resolves. \
         Then set it on the IP address. In the other order, the deletion would lift both.",
    kafka_references: "ClientQuotaMetadataManager.handleIpQuota, DynamicClientQuotaPublisher",
    properties: [ReadsQuotas],
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for (entity, quotas) in context.image().quotas().iter() {
        let Some(name) =
            entity.part_name("ip").flatten().filter(|name| name.parse::<IpAddr>().is_err())
        else {
            continue;
        };
        for (key, quota) in quotas.iter() {
            let detail = format!("{name} is not an IP address");
            violations.add(Id::Quota(entity.clone(), Arc::clone(key)), quota.record, detail);
        }
    }
}
