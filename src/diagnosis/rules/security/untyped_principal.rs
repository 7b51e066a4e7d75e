use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("untyped-principal", Severity::Error, Check::State(check), {
    title: "ACLs whose principal has no type",
    summary: SummaryTemplate::WithCount(
        "ACL(s) with no principal type {causes|cause} requests for {its resource|their resources} \
         to fail",
    ),
    meaning:
        "A principal consists of a type and a name, as in User:alice. Without the colon, the \
         authorizer throws an exception, so every request for the resource fails, except those \
         from super users. Kafka's own tools reject such an ACL, so something else wrote it.",
    advice:
        "Check that you still want the ACL, because it could open access or cut off clients \
         once it works.\n\
         As a super user, add it again with the User: prefix.\n\
         Then delete this one with an admin client (deleteAcls), because kafka-acls.sh rejects \
         such a principal.",
    kafka_references: "StandardAcl.kafkaPrincipal, StandardAuthorizerData",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for acl in context.unusual_acls().iter() {
        if acl.has_untyped_principal() {
            violations.add(Id::Acl(acl.id), acl.record, acl.describe());
        }
    }

    violations.add_dangerous_fix(
        IF_ACL_MAY_APPLY,
        "add it again with the User: prefix, as a super user. Then delete this one with an admin \
         client (deleteAcls), because kafka-acls.sh rejects such a principal",
    );
}
