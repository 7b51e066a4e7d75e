use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("voter-kraft-version", Severity::Error, Check::State(check), {
    title: "Voters that do not support the finalized kraft.version",
    summary: SummaryTemplate::WithCount(
        "voter(s) {does|do} not support the finalized kraft.version",
    ),
    meaning:
        "The voter set records which kraft.version levels each voter supports. A voter that does \
         not support the current level cannot read the voter set, so it shuts down and the quorum \
         loses a member.",
    advice:
        "Upgrade the controller, which updates its entry on startup. If it is not coming back, \
         remove it from the voters.",
    kafka_references: "VoterSet.supportsVersion, UpdateVoterHandler, KIP-853",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let quorum = context.image().quorum();
    let Some((level, _)) = quorum.kraft_version() else { return };
    let Some(set) = quorum.voters() else { return };

    for voter in &set.voters {
        let (min, max) = voter.kraft_version_range;
        if !(min..=max).contains(&level) {
            let detail = format!("kraft.version is {level}, but the voter supports {min} to {max}");
            violations.add(Id::Voter(voter.id.0), set.record, detail);
        }
    }
    violations.add_fix("upgrade the controller, which updates its entry on startup");
    add_remove_voter_fixes(context, violations, IF_NODE_GONE);
}
