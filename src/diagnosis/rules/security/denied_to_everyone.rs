use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("denied-to-everyone", Severity::Warning, Check::State(check), {
    title: "ACLs that lock everyone out",
    summary: SummaryTemplate::WithCount(
        "ACL(s) {denies|deny} all users every operation on an entire resource type",
    ),
    meaning:
        "DENY takes precedence over ALLOW. With this ACL in place, only super users can access \
         resources of this type, and ALLOW ACLs on them have no effect.",
    advice:
        "Check whether this is intended. Removing the ACL with kafka-acls.sh opens access, as far \
         as the ALLOW ACLs and allow.everyone.if.no.acl.found permit it.",
    kafka_references: "StandardAuthorizerData.authorize, StandardAcl",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for acl in context.unusual_acls().iter() {
        let denies_all = acl.binding.operation == AclOperation::ALL_OPERATIONS && !acl.is_allow();
        if denies_all && acl.scope.is_everyone_everywhere() && !acl.has_untyped_principal() {
            violations.add(Id::Acl(acl.id), acl.record, acl.describe());
        }
    }

    violations.add_fix("check whether this is intended");
    violations.add_dangerous_fix(
        "if you accept that this opens access, as far as the ALLOW ACLs and \
         allow.everyone.if.no.acl.found permit it",
        "remove the ACL with kafka-acls.sh",
    );
}
