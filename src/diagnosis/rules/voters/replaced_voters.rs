use crate::diagnosis::rules::framework::*;
use crate::image::{Voter, VoterSet};

pub(crate) const RULE: Rule = rule!("replaced-voters", Severity::Warning, Check::State(check), {
    title: "Several voters changed at once",
    summary: SummaryTemplate::WithCount(
        "voter(s) {was|were} added or removed in a multi-voter change",
    ),
    meaning:
        "Kafka adds or removes one voter at a time so that the old and new majorities always \
         overlap. If several voters change in one record, both groups could elect a leader. The \
         record was written manually or by a cluster recovery tool.",
    advice:
        "Make sure no removed voter is still running with its old log. If one was, compare the \
         metadata of all controllers with `kraftlens verify`.",
    kafka_references: "VoterSet.hasOverlappingMajority, KIP-853",
});

/// The voters in `one` but not in `other`, compared by node id and directory id.
fn subtract_voters<'a>(one: &'a VoterSet, other: &VoterSet) -> Vec<&'a Voter> {
    let key = |voter: &Voter| (voter.id, voter.directory_id);
    one.voters.iter().filter(|voter| !other.voters.iter().map(key).contains(&key(voter))).collect()
}

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for (before, after) in context.image().quorum().voter_history().iter().tuple_windows() {
        let gone = subtract_voters(before, after);
        let new = subtract_voters(after, before);
        if gone.len() <= 1 && new.len() <= 1 {
            continue;
        }
        let time = context.format_at(after.record);
        for (voters, detail) in [(gone, "removed"), (new, "added")] {
            for voter in voters {
                let detail = format!("{detail} {time}, with directory ID {}", voter.directory_id);
                violations.add(Id::Voter(voter.id.0), after.record, detail);
            }
        }
    }
}
