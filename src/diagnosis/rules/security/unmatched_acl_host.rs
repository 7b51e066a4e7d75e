use crate::diagnosis::rules::framework::*;
use crate::model::access::Hosts;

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

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for acl in context.acls.iter() {
        if acl.scope.hosts == Hosts::Nobody
            && let Err(reason) = Hosts::parse(&acl.binding.host, context.acls.supports_ranges)
        {
            let detail = format!("{}: {reason}", acl.describe());
            violations.add(Id::Acl(acl.id), acl.record, detail);
        }
    }
}
