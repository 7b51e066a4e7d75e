use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("voter-kraft-version", Severity::Error, Check::State(check), {
    title: "Voters that do not support the finalized kraft.version",
    summary: SummaryTemplate::WithCount(
        "voter(s) {does|do} not support the finalized kraft.version",
    ),
    meaning:
        "The voter set lists which levels of kraft.version each voter supports. One that does \
         not support the current level cannot read the voter set that it is part of: it stops, \
         and the quorum loses a member.",
    advice:
        "Upgrade the controller; when it starts it brings its entry up to date. If it will not \
         come back, remove it from the voters.",
    kafka_references: "VoterSet.supportsVersion, UpdateVoterHandler, KIP-853",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let quorum = context.image().quorum();
    let Some((level, _)) = quorum.kraft_version() else { return };
    let Some(set) = quorum.voters() else { return };

    for voter in &set.voters {
        let (min, max) = voter.kraft_version_range;
        if !(min..=max).contains(&level) {
            let detail = format!("kraft.version is {level}, but it supports {min} to {max}");
            violations.add(Id::Voter(voter.id.0), set.record, detail);
        }
    }
    violations.add_fix("upgrade the controller; when it starts it brings its entry up to date");
    add_remove_voter_fixes(context, violations, IF_NODE_GONE);
}
