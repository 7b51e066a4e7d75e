use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("dangling-acl", Severity::Info, Check::State(check), {
    title: "ACLs on topics and tokens that do not exist",
    summary: SummaryTemplate::WithCount(
        "ACL(s) {refers|refer} to {a topic or token that does|topics or tokens that do} not exist",
    ),
    meaning:
        "ACLs are not deleted along with a topic, and they apply to any new topic with the same \
         name. They may also have been created before the topic on purpose.",
    advice:
        "Find out whether the topic will be created. If not, remove its ACLs with kafka-acls.sh.",
    kafka_references: "AclControlManager, ReplicationControlManager.deleteTopic",
    properties: [IsolatedNote],
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for (resources, acls) in context.all_acls().by_pattern() {
        // Prefixed ACLs are meant to cover future resources.
        if !resources.is_single || !resources.can_exist() {
            continue;
        }

        let image = context.image();
        let exists = match resources.resource_type {
            AclResourceType::TOPIC => image.topics().by_name(&resources.name).is_some(),
            AclResourceType::DELEGATION_TOKEN => {
                image.delegation_tokens().contains_key(&*resources.name)
            }
            _ => true,
        };
        if !exists {
            for acl in acls {
                violations.add_lazy(|| (Id::Acl(acl.id), acl.record, acl.describe()));
            }
        }
    }
}
