use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("decommissioned-leader", Severity::Error, Check::State(check), {
    title: "Decommissioned controllers that led the quorum",
    summary: SummaryTemplate::WithNames("controller", "led the quorum while decommissioned"),
    meaning:
        "A controller that leads the quorum is clearly still a voter, but patched Kafka ignores it \
         when it validates an upgrade. It could finalize a feature level that this voter cannot \
         read.",
    advice:
        "Do not upgrade any features yet. Restart the controller so that it re-registers and Kafka \
         checks it before upgrades. To retire it, remove it from the quorum first.",
    kafka_references: "LeaderChangeMessage, KAFKA-20295",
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
        let epoch = log.origin(decommission.first_record).map(|origin| origin.epoch);
        // The epochs that this controller led while decommissioned.
        let mut led = led.get(&id).into_iter().flatten().filter(|leader| {
            let began = offset(leader.record);
            (Some(leader.epoch) == epoch || began > from) && to.is_none_or(|to| began < Some(to))
        });
        let Some(first) = led.next() else {
            continue;
        };
        let more = match led.count() {
            0 => String::new(),
            1 => ", as well as one later epoch".to_owned(),
            more => format!(", as well as {more} later epochs"),
        };
        let elected = context.format_at(first.record);
        let detail = format!(
            "{}, and became leader of epoch {} {elected}{more}",
            context.describe_decommission(decommission),
            first.epoch
        );
        violations.add(Id::Controller(id), first.record, detail);
    }
    violations.add_fix(
        "restart the controller so that it re-registers. Do not upgrade any features until then",
    );
    add_remove_voter_fixes(context, violations, "if you want to retire it");
}
