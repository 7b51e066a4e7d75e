use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("leader-without-followers",
    Severity::Error, Check::State(check), {
    title: "A leader that keeps winning elections but has no followers",
    summary: SummaryTemplate::WithCount("leader(s) {was|were} elected but {has|have} no followers"),
    meaning:
        "A candidate connects to the other voters to request their votes, but they have to connect \
         to the leader to fetch. If connections only work in the first direction, the leader \
         resigns after a few seconds and is then re-elected. It never becomes the active \
         controller, and nothing is committed.",
    advice:
        "Check that the other voters can connect to the leader (address, firewall, certificates \
         and authentication). Do not reformat, and do not delete quorum-state.",
    kafka_references: "LeaderState.timeUntilCheckQuorumExpires, KafkaRaftClient",
    properties: [MeansNoLeader],
});

/// More elections without an active controller than stopping the voters one by one explains.
const MIN_ELECTIONS: usize = 4;

/// The elections that this rule reports; empty if there are too few.
pub(super) fn elections_without_followers<'a>(context: &'a Context<'_>) -> &'a [LeaderElection] {
    let elections = context.activity().trailing_failed_elections();
    if elections.len() >= MIN_ELECTIONS && context.image().quorum().voter_ids().len() > 1 {
        elections
    } else {
        &[]
    }
}

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let quorum = context.image().quorum();
    let elections = elections_without_followers(context);
    let Some(first) = elections.first() else { return };
    let last = elections.last().unwrap_or(first);

    let leader = last.leader;
    let since = HumanTime(first.time);
    let won = quorum
        .leader_history()
        .iter()
        .filter(|won| won.epoch >= first.epoch && won.leader == leader);
    violations.set_summary_if_one(format!(
        "nothing has been committed since {since} because no voter follows the elected leader, \
         node {leader}"
    ));
    let detail = format!(
        "{} elections up to epoch {}, but none of the leaders wrote a record",
        elections.len(),
        last.epoch
    );
    violations.add(
        Id::EpochLeader(first.epoch),
        quorum.leader_of(first.epoch).map(|won| won.record),
        detail,
    );
    // A leader change lists only the votes that made the majority.
    let granting: BTreeSet<NodeId> = won.flat_map(|won| &won.granting_voters).copied().collect();
    let others = quorum.voter_ids().into_iter().filter(|id| *id != leader);
    let (voted, not_voted): (Vec<_>, Vec<_>) = others.partition(|id| granting.contains(id));
    if !voted.is_empty() {
        let voted = join_all_with_noun("node", &voted);
        violations.add_fix(format!(
            "check the connection from {voted} to node {leader} (address, firewall and \
             authentication)"
        ));
    }
    if !not_voted.is_empty() {
        violations.add_fix(format!(
            "check that the other voters are running. The log has no votes from {}",
            join_with_noun("node", &not_voted)
        ));
    }
}
