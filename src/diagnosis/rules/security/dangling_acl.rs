use crate::diagnosis::rules::framework::*;
use crate::kafka::codes::AclPatternType;

pub(crate) const RULE: Rule = rule!("dangling-acl", Severity::Info, Check::State(check), {
    title: "ACLs on topics and tokens that do not exist",
    summary: SummaryTemplate::WithCount(
        "ACL(s) {refers|refer} to {a topic or token that does|topics or tokens that do} not exist",
    ),
    meaning:
        "ACLs survive the deletion of a topic, and apply to any later topic with the same name. \
         They may also have been created ahead of the topic.",
    advice: "If the topic will not be created, remove its ACLs with kafka-acls.sh.",
    kafka_references: "AclControlManager, ReplicationControlManager.deleteTopic",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let image = context.image();
    // Prefixed ACLs are meant to cover future resources.
    let literal =
        |acl: &&Acl<'_>| acl.pattern_type == AclPatternType::LITERAL && !acl.is_wildcard_resource();
    for acl in context.acls.iter().filter(literal) {
        let name = acl.resource_name.to_str();
        let exists = match acl.resource_type {
            AclResourceType::TOPIC => image.topics().by_name(&name).is_some(),
            AclResourceType::DELEGATION_TOKEN => image.delegation_tokens().contains_key(&*name),
            _ => true,
        };
        if !exists {
            violations.add_lazy(|| (Id::Acl(acl.id), Some(acl.record), acl.describe()));
        }
    }
}
