use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("misnamed-cluster-acl",
    Severity::Warning, Check::State(check), {
    title: "Cluster ACLs with the wrong resource name",
    summary: SummaryTemplate::WithCount(
        "cluster ACL(s) never {matches|match}, because {its|their} resource name(s) {is|are} wrong",
    ),
    meaning:
        "For cluster operations the authorizer always uses the name kafka-cluster, whatever the \
         cluster is called or what its id is. An ACL with another name neither allows nor denies \
         anything.",
    advice:
        "Add it again for the name kafka-cluster, which the option --cluster of kafka-acls.sh \
         does, and remove this one.",
    kafka_references: "Resource.CLUSTER_NAME, StandardAuthorizerData",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for acl in context.acls.iter() {
        if acl.scope.resources.is_misnamed_cluster() {
            let detail = format!("{}, named {}", acl.describe(), acl.binding.resource_name);
            violations.add(Id::Acl(acl.id), acl.record, detail);
        }
    }
}
