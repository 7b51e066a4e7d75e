use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("unmatched-acl-topic", Severity::Warning, Check::State(check), {
    title: "ACLs that can never match a topic",
    summary: SummaryTemplate::WithCount("ACL(s) can never match a topic"),
    meaning:
        "Topic names contain only letters, digits, periods, underscores and hyphens. A * is a \
         wildcard only if it is the entire name of a literal ACL. With any other character in its \
         name, an ALLOW grants nothing and a DENY protects nothing.",
    advice:
        "Check that you still want the ACL, because it could open access or cut off clients once it \
         matches. Add one with the literal name * for all topics, or a prefixed one without the *. \
         Then remove this one with kafka-acls.sh.",
    kafka_references: "StandardAuthorizerData.checkSection, Topic.validate",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for (_, acls) in context.unusual_acls().by_pattern().filter(|(it, _)| it.is_impossible_topic())
    {
        for acl in acls {
            violations.add_lazy(|| {
                let detail = format!("{}, but no topic can have such a name", acl.describe());
                (Id::Acl(acl.id), acl.record, detail)
            });
        }
    }

    violations.add_dangerous_fix(
        IF_ACL_MAY_APPLY,
        "add an ACL with the literal name * for all topics, or with a valid name or prefix without \
         a *. Then remove this one with kafka-acls.sh",
    );
}
