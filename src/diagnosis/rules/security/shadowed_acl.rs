use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("shadowed-acl", Severity::Info, Check::State(check), {
    title: "ACLs that are shadowed by a broader ACL",
    summary: SummaryTemplate::WithCount("ACL(s) {is|are} shadowed by {a broader ACL|broader ACLs}"),
    meaning:
        "A broader ACL covers the same principal and resource. It either grants the same access or \
         denies what this one allows, and DENY always wins. A shadowed ALLOW may still imply \
         DESCRIBE.",
    advice:
        "No action is needed if the broader ACL is intended. If access is being denied by mistake, \
         remove or narrow the DENY.",
    kafka_references: "StandardAuthorizerData.authorize",
    properties: [IsolatedNote],
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for (acl, by) in context.all_acls().find_shadowed() {
        violations.add_lazy(|| {
            let link = if acl.is_allow() == by.is_allow() { "and so does" } else { "but" };
            let detail = format!("{}, {link} {}, which {}", acl.describe(), by.id, by.describe());
            (Id::Acl(acl.id), acl.record, detail)
        });
    }
}
