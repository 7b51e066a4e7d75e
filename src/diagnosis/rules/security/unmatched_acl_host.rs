use crate::diagnosis::rules::framework::*;
use crate::model::access::Hosts;

pub(crate) const RULE: Rule = rule!("unmatched-acl-host", Severity::Warning, Check::State(check), {
    title: "ACLs that can never match a client address",
    summary: SummaryTemplate::WithCount(
        "ACL(s) {has a host|have hosts} that never {matches|match} a client",
    ),
    meaning:
        "Kafka compares an ACL's host with the client's IP address as Java formats it, so \
         hostnames and abbreviated IPv6 addresses never match. A DENY with such a host has no \
         effect. CIDR ranges (10.0.0.0/8) are matched by Kafka 4.4 and later, and can be added \
         with metadata.version 4.4-IV1 (32) or later. A range that was added earlier takes effect \
         when you upgrade.",
    advice:
        "Check that you still want the ACL, because it could open access or cut off clients once it \
         matches. Add an ACL with the address shown in the authorizer log, and remove this one with \
         kafka-acls.sh.",
    kafka_references: "StandardAuthorizerData.findResult, CidrUtils",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for acl in context.unusual_acls().iter() {
        if acl.scope.hosts == Hosts::Nobody
            && let Err(reason) =
                Hosts::parse(&acl.binding.host, context.unusual_acls().supports_ranges)
        {
            let detail = format!("{}: {reason}", acl.describe());
            violations.add(Id::Acl(acl.id), acl.record, detail);
        }
    }

    violations.add_dangerous_fix(
        IF_ACL_MAY_APPLY,
        "add an ACL with the address shown in the authorizer log, and remove this one with \
         kafka-acls.sh",
    );
}
