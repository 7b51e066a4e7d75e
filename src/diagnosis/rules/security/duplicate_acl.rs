use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("duplicate-acl", Severity::Error, Check::State(check), {
    title: "Duplicate ACLs",
    summary: SummaryTemplate::WithCount(
        "duplicate ACL(s) {prevents|prevent} the authorizer from loading any ACLs",
    ),
    meaning:
        "These ACLs differ from older ones only in their IDs. Kafka never adds an ACL that already \
         exists, so something else wrote them. On startup, StandardAuthorizer rejects the \
         duplicate and fails to load the other ACLs as well.",
    advice:
        "As a super user, remove the ACL with kafka-acls.sh (this removes all of its duplicates), \
         and add it again. Then restart any nodes that failed to load the ACLs.",
    kafka_references: "AclCache.addAcl, StandardAuthorizer.loadSnapshot, AclPublisher",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for (acl, by) in context.acls.duplicates() {
        violations.add_lazy(|| {
            let detail = format!("{} (duplicate of {})", acl.describe(), by.id);
            (Id::Acl(acl.id), acl.record, detail)
        });
    }
}
