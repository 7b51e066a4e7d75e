use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("duplicate-acl", Severity::Error, Check::State(check), {
    title: "Duplicate ACLs",
    summary: SummaryTemplate::WithCount(
        "duplicate ACL(s) {prevents|prevent} the authorizer from loading any ACLs",
    ),
    meaning:
        "These ACLs differ from older ones only in their IDs. This can happen when a ZooKeeper \
         migration is aborted and repeated. On startup, StandardAuthorizer rejects the \
         duplicate and fails to load the other ACLs as well.",
    advice:
        "Do not remove the ACL with kafka-acls.sh, because that can crash the active controller. \
         If only snapshots have the duplicate, `kraftlens recover` can rebuild the ACLs from the \
         log.",
    kafka_references: "AclCache.addAcl, StandardAuthorizer.loadSnapshot, AclPublisher",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for (acl, by) in context.unusual_acls().duplicates() {
        violations.add_lazy(|| {
            let detail = format!("{} (duplicate of {})", acl.describe(), by.id);
            (Id::Acl(acl.id), acl.record, detail)
        });
    }
}
