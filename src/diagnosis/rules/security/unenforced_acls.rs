use crate::diagnosis::rules::framework::*;
use crate::model::effective_configs::keys::AUTHORIZER;

pub(crate) const RULE: Rule = rule!("unenforced-acls", Severity::Info, Check::State(check), {
    title: "Brokers that do not enforce the ACLs",
    summary: SummaryTemplate::WithNames("broker", "{does|do} not enforce the ACLs"),
    meaning:
        "ACLs stay in the metadata when the authorizer is disabled, but they are not enforced, so \
         any client can do anything. The same is true if no listener authenticates clients and \
         User:ANONYMOUS is a super user. This is only checked if a broker's server.properties is \
         available.",
    advice:
        "Check whether this is intended.\n\
         An authorizer cuts off every node whose own principal is not in super.users, and every \
         client that no ACL allows. So first add that principal to super.users on all brokers \
         and controllers, and only then set authorizer.class.name.",
    kafka_references: "authorizer.class.name, StandardAuthorizer",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    if context.image().acls().is_empty() {
        return;
    }
    let mut lacks_authorizer = false;
    let mut open_brokers = Vec::new();
    for (id, file) in context.open_configs(NodeSet::Brokers, violations) {
        let authorizer = file.get(AUTHORIZER.name).unwrap_or_default();
        if file.is_broker() && file.is_complete() && authorizer.trim_ascii().is_empty() {
            violations.add(Id::Broker(id), None, "authorizer.class.name is not set");
            lacks_authorizer = true;
        } else if file.makes_every_client_a_super_user() {
            violations.set_severity(Severity::Warning);
            violations.add(
                Id::Broker(id),
                None,
                "every client is User:ANONYMOUS, which is a super user",
            );
            open_brokers.push(id);
        }
    }

    violations.add_fix("check whether this is intended");
    if lacks_authorizer {
        violations.add_fix(enable_authorizer_fix(context));
    }
    if !open_brokers.is_empty() {
        let brokers = join_all_with_noun("broker", &open_brokers);
        violations.add_dangerous_fix(
            "if you accept that this cuts off every client and node that has no credentials",
            format!("require SASL or client certificates on the listeners of {brokers}"),
        );
    }
}
