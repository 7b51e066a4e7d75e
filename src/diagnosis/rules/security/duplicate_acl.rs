use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("duplicate-acl", Severity::Info, Check::State(check), {
    title: "Duplicate ACLs",
    summary: SummaryTemplate::WithCount("ACL(s) {duplicates an older one|duplicate older ones}"),
    meaning:
        "They differ only in their ids. Kafka never adds an ACL that already exists, so \
         something else wrote them. They slow down startup and have no effect.",
    advice:
        "kafka-acls.sh removes all duplicates at once, so remove the ACL and add it again. \
         Clients that need it are denied in between.",
    kafka_references: "AclControlManager, StandardAcl",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for (acl, by) in context.acls.duplicates() {
        violations.add_lazy(|| {
            let detail = format!("{}, as {} does", acl.describe(), by.id);
            (Id::Acl(acl.id), Some(acl.record), detail)
        });
    }
}
