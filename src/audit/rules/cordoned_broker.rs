use crate::audit::{Check, Context, Rule, Violations};
use crate::model::Id;
use crate::problem::{RuleCode, Severity};

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "cordoned-broker", severity: Severity::Info },
    title: "Brokers with cordoned log directories",
    says: ["broker has cordoned log directories", "brokers have cordoned log directories"],
    meaning: "New replicas are not placed in a cordoned directory, or on a broker whose directories are all cordoned. \
              Topics cannot be created when too few brokers are left.",
    advice: "Nothing, while directories are being emptied. Afterwards take them out of log.dirs or out of \
              cordoned.log.dirs.",
    kafka: "BrokerRegistration.hasUncordonedDirs, KIP-1066",
    check: Check::State(check),
};

fn check(context: &Context<'_>, hits: &mut Violations<'_>) {
    for broker in context.image().cluster().brokers().values() {
        let view = context.image().broker(broker);
        let Some((view, cordoned)) = view.and_then(|view| Some((view, view.cordoned?))) else {
            continue;
        };
        let is_cordoned = |dir| cordoned.iter().any(|other| other == dir);
        let of = view.log_dirs.len();
        let count = view.log_dirs.iter().filter(|dir| is_cordoned(*dir)).count();
        if count > 0 {
            let all = if count == of { ": it takes no new replicas" } else { "" };
            let what = format!("{count} of {of} log directories{all}");
            hits.add(&Id::Broker(broker.id), broker.cordoned_by(), what);
        }
    }
}
