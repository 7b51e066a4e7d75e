use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("leader-not-a-voter", Severity::Warning, Check::State(check), {
    title: "Quorum leaders that are not voters",
    summary: SummaryTemplate::WithCount(
        "{epoch has a leader that is not a voter|epochs have leaders that are not voters}",
    ),
    meaning:
        "Only a voter can be elected, and each leader starts its epoch with a record that lists \
         all voters, including itself. Kafka never writes a record like this one, so the log was \
         edited or spliced together from several logs.",
    advice:
        "Before you start any controller, compare their metadata with `kraftlens verify`, and keep \
         a copy in which every leader is a voter.",
    kafka_references: "LeaderChangeMessage, LeaderState.appendLeaderChangeMessage",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for led in context.image().quorum().leader_history() {
        if led.voters.is_empty() || led.voters.contains(&led.leader) {
            continue;
        }
        violations.add_lazy(|| {
            let detail = format!(
                "led by node {}, but the voters are {}",
                led.leader,
                led.voters.iter().join(", ")
            );
            (Id::EpochLeader(led.epoch), Some(led.record), detail)
        });
    }
}
