use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("shadowed-acl", Severity::Info, Check::State(check), {
    title: "ACLs that are shadowed by a broader one",
    summary: SummaryTemplate::WithCount("ACL(s) {is|are} shadowed by {another one|other ones}"),
    meaning:
        "A broader ACL covers the same principal and resource. It either grants the same or \
         denies what this one allows, and DENY always wins. A shadowed ALLOW may still imply \
         DESCRIBE.",
    advice:
        "If the broader ACL is intended, remove the narrow one with kafka-acls.sh. If access is \
         denied by mistake, remove or narrow the DENY.",
    kafka_references: "StandardAuthorizerData.authorize",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for (acl, by) in context.acls.shadowed() {
        violations.add_lazy(|| {
            let verb = match (acl.permission, by.permission) {
                (AclPermissionType::ALLOW, AclPermissionType::DENY) => "but",
                _ => "and so does",
            };
            let by = format!("{verb} {}, which {}", by.id, by.describe());
            let detail = format!("{}, {by}", acl.describe());
            (Id::Acl(acl.id), Some(acl.record), detail)
        });
    }
}
