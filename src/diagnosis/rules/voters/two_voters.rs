use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("two-voters", Severity::Info, Check::State(check), {
    title: "A quorum of two voters",
    summary: SummaryTemplate::WithCount("voter(s) cannot tolerate a failure"),
    meaning:
        "A majority of two voters is two, so the quorum has no leader if either one is down. That \
         is less available than a single voter. It is normal for a short time while voters are \
         added or removed.",
    advice: "Use three voters, so that one of them can fail.",
    kafka_references: "controller.quorum.voters, KIP-595",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let voters = context.image().quorum().voter_ids();
    if voters.len() != 2 {
        return;
    }
    violations.set_summary("a quorum of two voters cannot tolerate a failure".to_owned());
    for voter in voters {
        violations.add(Id::Voter(voter.0), None, "there is no majority without it");
    }
}
