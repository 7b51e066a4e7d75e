use crate::diagnosis::rules::framework::*;
use crate::model::access::is_harmless_operation;

pub(crate) const RULE: Rule = rule!("permissive-acl", Severity::Warning, Check::State(check), {
    title: "ACLs that grant everyone broad access",
    summary: SummaryTemplate::WithCount(
        "ACL(s) {grants|grant} all users more than DESCRIBE on an entire resource type",
    ),
    meaning:
        "User:* matches every user, including unauthenticated ones (User:ANONYMOUS). This is \
         reported when an ACL grants it more than DESCRIBE on the cluster or on all resources of a \
         type. Anyone with ALTER on the cluster can grant themselves any permission.",
    advice:
        "Find out who needs this access, including the nodes themselves, and grant it to them \
         by name.\n\
         With allow.everyone.if.no.acl.found=true, a resource without any ACL is open to \
         everyone, so give each one another ACL first.\n\
         Then remove this ACL with kafka-acls.sh.",
    kafka_references: "StandardAuthorizerData.authorize, StandardAcl",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for acl in context.unusual_acls().iter() {
        if !acl.is_allow() || !acl.scope.is_everyone_everywhere() {
            continue;
        }
        let mut granted =
            acl.operations().filter(|it| context.unusual_acls().allows(&acl.scope, *it));
        if !granted.all(is_harmless_operation) {
            violations.add(Id::Acl(acl.id), acl.record, acl.describe());
        }
    }

    violations.add_fix(
        "find out who needs this access, including the nodes themselves, and grant it to them by name",
    );
    violations.add_dangerous_fix(
        "if every resource has another ACL, without which allow.everyone.if.no.acl.found=true \
         would open it to everyone",
        "remove this ACL with kafka-acls.sh",
    );
}
