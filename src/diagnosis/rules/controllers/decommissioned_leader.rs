use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("decommissioned-leader", Severity::Error, Check::State(check), {
    title: "Decommissioned controllers that led the quorum",
    summary: SummaryTemplate::WithNames(
        "controller", "led the quorum although {it was|they were} decommissioned",
    ),
    meaning:
        "A controller that leads is a voter and in use, but patched Kafka ignores it when it \
         decides on an upgrade: a level may be finalized that this voter cannot read.",
    advice:
        "Do not raise any feature. Restart the controller: it then registers again, and Kafka \
         checks it before upgrades. To retire it, remove it from the quorum first.",
    kafka_references: "LeaderChangeMessage, KAFKA-20395",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let led = context
        .image()
        .quorum()
        .leader_history()
        .iter()
        .into_group_map_by(|leader| leader.leader.0);
    let log = context.log();
    let offset = |record| log.origin(record).map(|origin| origin.offset);
    for (id, decommission) in context.decommissions.iter() {
        let from = offset(decommission.first_record);
        let to = decommission.ended_by.and_then(offset);
        // The epochs in which this controller was elected while decommissioned.
        let mut led = led.get(&id).into_iter().flatten().filter(|leader| {
            let began = offset(leader.record);
            began > from && to.is_none_or(|to| began < Some(to))
        });
        let Some(first) = led.next() else {
            continue;
        };
        let more = match led.count() {
            0 => String::new(),
            1 => " and another epoch".to_owned(),
            more => format!(" and {more} more epochs"),
        };
        let since = context.format_since(first.record);
        let detail = format!(
            "{}, and led epoch {} {since}{more}",
            context.describe_decommission(decommission),
            first.epoch
        );
        violations.add(Id::Controller(id), first.record, detail);
    }
    violations.add_fix(
        "do not raise any feature before you have restarted the controller: it then registers \
         again",
    );
    add_remove_voter_fixes(context, violations, "to retire it");
}
