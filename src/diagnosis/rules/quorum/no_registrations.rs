use super::failed_starts;
use crate::diagnosis::rules::framework::*;
use crate::kafka::timing::MAX_RESTART_MS;

pub(crate) const RULE: Rule = rule!("no-registrations", Severity::Warning, Check::State(check), {
    title: "A quorum leader that no node has registered with",
    summary: SummaryTemplate::WithCount("leader(s) {has|have} not received any registrations"),
    meaning:
        "A majority of the controllers are fetching from the leader, but no controller or broker \
         has ever registered. This means that none of them can reach the address that the leader \
         advertises, often because a hostname did not resolve when they started.",
    advice:
        "Restart the controllers one at a time, then the brokers. If that does not help, search \
         the controllers' server logs for ControllerRegistrationManager, and check that their \
         hostnames resolve. Do not reformat or delete anything.",
    kafka_references: "ControllerRegistrationManager, BrokerLifecycleManager",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let cluster = context.image().cluster();
    let level = context.metadata_version();
    let has_beginning = !context.log().segments().is_empty() && context.log().snapshot().is_none();
    if level < levels::CONTROLLER_REGISTRATION || !has_beginning {
        return;
    }
    let activity = context.activity();
    if !cluster.brokers().is_empty()
        || !cluster.controllers().is_empty()
        || activity.total_uptime_ms() < MAX_RESTART_MS
    {
        return;
    }
    let leader = context.image().quorum().leader_history().last();
    if let Some(leader) = leader
        && failed_starts::failed_start_elections(context).is_empty()
    {
        let duration = HumanDuration(activity.total_uptime_ms());
        violations
            .set_summary_if_one(format!("no controller or broker has registered in {duration}"));
        let detail = format!("node {} has been the leader for {duration}", leader.leader);
        violations.add(Id::EpochLeader(leader.epoch), leader.record, detail);
    }
}
