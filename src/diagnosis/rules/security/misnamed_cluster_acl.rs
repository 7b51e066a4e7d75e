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
        "Check that you still want the ACL, because it could open access or cut off nodes once it \
         matches. Recreate it with the --cluster option of kafka-acls.sh, and remove this one.",
    kafka_references: "Resource.CLUSTER_NAME, StandardAuthorizerData",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for acl in context.unusual_acls().iter() {
        if acl.scope.resources.is_misnamed_cluster() {
            let detail = format!("{}, named {}", acl.describe(), acl.binding.resource_name);
            violations.add(Id::Acl(acl.id), acl.record, detail);
        }
    }

    violations.add_dangerous_fix(
        IF_ACL_MAY_APPLY,
        "recreate it with the --cluster option of kafka-acls.sh, and remove this one",
    );
}
