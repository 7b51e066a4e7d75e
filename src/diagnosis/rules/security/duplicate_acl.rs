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
        "Removing an ACL removes all of its duplicates, which can open access or cut off \
         clients until it is back. As a super user, remove it with kafka-acls.sh, and add it \
         again.\n\
         Then restart any nodes that failed to load the ACLs.",
    kafka_references: "AclCache.addAcl, StandardAuthorizer.loadSnapshot, AclPublisher",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for (acl, by) in context.acls.duplicates() {
        violations.add_lazy(|| {
            let detail = format!("{} (duplicate of {})", acl.describe(), by.id);
            (Id::Acl(acl.id), acl.record, detail)
        });
    }

    violations.add_dangerous_fix(
        "if you accept that this could open access or cut off clients for a moment",
        "remove the ACL with kafka-acls.sh as a super user, which removes all of its duplicates, \
         and add it again. Then restart any nodes that failed to load the ACLs",
    );
}
