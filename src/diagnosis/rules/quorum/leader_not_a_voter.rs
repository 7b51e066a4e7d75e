use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("leader-not-a-voter", Severity::Warning, Check::State(check), {
    title: "Quorum leaders that are not voters",
    summary: SummaryTemplate::WithCount(
        "{epoch has a leader that is not a voter|epochs have leaders that are not voters}",
    ),
    meaning:
        "Only a voter can be elected, and a leader begins its epoch with a record of all voters, \
         including itself. Kafka does not write this: the log was edited, or spliced from several \
         logs.",
    advice:
        "Compare the copies of all controllers (kraftlens verify) before any of them is \
         started, and keep one whose epochs are led by voters.",
    kafka_references: "LeaderChangeMessage, LeaderState.appendLeaderChangeMessage",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for led in context.image().quorum().leader_history() {
        if led.voters.is_empty() || led.voters.contains(&led.leader) {
            continue;
        }
        violations.add_lazy(|| {
            let detail =
                format!("led by {}; voters are {}", led.leader, led.voters.iter().join(", "));
            (Id::EpochLeader(led.epoch), Some(led.record), detail)
        });
    }
}
