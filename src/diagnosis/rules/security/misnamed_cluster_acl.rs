use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("misnamed-cluster-acl",
    Severity::Warning, Check::State(check), {
    title: "Cluster ACLs with the wrong resource name",
    summary: SummaryTemplate::WithCount(
        "cluster ACL(s) {has|have} the wrong resource name and never {matches|match}",
    ),
    meaning:
        "The authorizer always uses the resource name kafka-cluster for cluster operations, \
         regardless of the cluster's name or ID. An ACL with any other name neither allows nor \
         denies anything.",
    advice:
        "Recreate the ACL with the --cluster option of kafka-acls.sh, which uses the name \
         kafka-cluster, and remove this one.",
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
