use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("decommissioned-while-leading",
    Severity::Error, Check::State(check), {
    title: "Controllers that were decommissioned while they led",
    summary: SummaryTemplate::WithNames(
        "controller", "{was|were} decommissioned while {it|they} led the quorum",
    ),
    meaning:
        "The active controller writes this record, and must never write one about itself. A \
         patched Kafka refuses to, so something else wrote it.",
    advice:
        "Do not raise any feature before you have restarted the controller: it then registers \
         again, and Kafka checks it before upgrades. Find out what wrote the record.",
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
