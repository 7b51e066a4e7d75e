use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("decommissioned-while-leading",
    Severity::Error, Check::State(check), {
    title: "Controllers that were decommissioned while active",
    summary: SummaryTemplate::WithNames(
        "controller", "{was|were} decommissioned while leading the quorum",
    ),
    meaning:
        "The active controller writes decommission records, and must never write one for itself. \
         Patched Kafka refuses to do so, which means that something else wrote this record.",
    advice:
        "Restart the controller so that it re-registers and Kafka checks it before upgrades. Do \
         not upgrade any features until then. Find out what wrote the record.",
    kafka_references: "LeaderChangeMessage, KAFKA-20395",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let leaders = context.image().quorum().leader_history().iter();
    let leaders: HashMap<_, _> = leaders.map(|l| (l.epoch, l.leader.0)).collect();
    for (id, decommission) in context.decommissions.iter() {
        let epoch = context.log().origin(decommission.first_record).map(|o| o.epoch);
        if epoch.and_then(|epoch| leaders.get(&epoch)) == Some(&id) {
            violations.add_lazy(|| {
                (
                    Id::Controller(id),
                    Some(decommission.first_record),
                    context.describe_decommission(decommission),
                )
            });
        }
    }
}
