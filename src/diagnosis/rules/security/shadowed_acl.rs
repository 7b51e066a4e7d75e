use crate::diagnosis::rules::framework::*;
use rayon::prelude::*;

const MIN_ACLS_PER_THREAD: usize = 1_000;

pub(crate) const RULE: Rule = rule!("shadowed-acl", Severity::Info, Check::State(check), {
    title: "ACLs that are shadowed by a broader ACL",
    summary: SummaryTemplate::WithCount("ACL(s) {is|are} shadowed by {a broader ACL|broader ACLs}"),
    meaning:
        "A broader ACL covers the same principal and resource. It either grants the same access or \
         denies what this one allows, and DENY always wins. A shadowed ALLOW may still imply \
         DESCRIBE.",
    advice:
        "No action is needed if the broader ACL is intended. If access is being denied by mistake, \
         remove or narrow the DENY.",
    kafka_references: "StandardAuthorizerData.authorize",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let acls = &context.acls;
    let all = acls.iter().as_slice().par_iter().with_min_len(MIN_ACLS_PER_THREAD);
    let shadowed: Vec<_> = all.filter_map(|acl| Some((acl, acls.find_shadowing(acl)?))).collect();
    for (acl, by) in shadowed {
        violations.add_lazy(|| {
            let link = if acl.is_allow() == by.is_allow() { "and so does" } else { "but" };
            let detail = format!("{}, {link} {}, which {}", acl.describe(), by.id, by.describe());
            (Id::Acl(acl.id), acl.record, detail)
        });
    }
}
