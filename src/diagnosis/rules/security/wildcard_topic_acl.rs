use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("wildcard-topic-acl", Severity::Info, Check::State(check), {
    title: "ACLs that allow changes to every topic",
    summary: SummaryTemplate::WithCount(
        "ACL(s) {allows|allow} WRITE, DELETE or ALTER on every topic",
    ),
    meaning:
        "An ACL on the topic * applies to every topic that no DENY excludes, including those that \
         are created later. Administrators and replication tools often need that, but \
         applications rarely do.",
    advice: "Check whether each of these principals still needs this access to all topics.",
    kafka_references: "StandardAuthorizerData.authorize, ResourcePattern.WILDCARD_RESOURCE",
    properties: [AdviceOnlyInspects, IsolatedNote],
});

const CHANGES: [AclOperation; 3] = [AclOperation::WRITE, AclOperation::DELETE, AclOperation::ALTER];

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for acl in context.all_acls().iter() {
        let resources = &acl.scope.resources;
        let is_on_every_topic =
            resources.resource_type == AclResourceType::TOPIC && resources.is_entire_type();
        // The same grant to everyone is the warning `permissive-acl`.
        if !acl.is_allow() || !is_on_every_topic || acl.scope.is_everyone_everywhere() {
            continue;
        }

        let mut changes = acl.operations().filter(|operation| CHANGES.contains(operation));
        if changes.any(|operation| context.all_acls().allows(&acl.scope, operation)) {
            violations.add_lazy(|| (Id::Acl(acl.id), acl.record, acl.describe()));
        }
    }
}
