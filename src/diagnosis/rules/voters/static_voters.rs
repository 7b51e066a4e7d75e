use crate::diagnosis::rules::framework::*;
use crate::diagnosis::rules::static_configs::server_properties::oldest_release;
use crate::kafka::releases::Release;
use crate::predict::upgrade::VoterSource;

pub(crate) const RULE: Rule = rule!("static-voters", Severity::Warning, Check::State(check), {
    title: "Static voters that do not match the quorum",
    summary: SummaryTemplate::WithCount(
        "{mismatch|mismatches} between controller.quorum.voters and the log",
    ),
    meaning:
        "With kraft.version 1, the voters are stored in the log and Raft ignores \
         controller.quorum.voters. However, the controller still requires a registration for every \
         ID in that list when it validates an upgrade, so a node that is gone blocks all upgrades. \
         In a static quorum, nodes with different voter lists can elect two leaders. This is only \
         checked with --server-properties or --voters.",
    advice:
        "In a dynamic quorum, remove controller.quorum.voters from server.properties and set \
         controller.quorum.bootstrap.servers. In a static quorum, give every node the same \
         controller.quorum.voters, because bootstrap servers alone do not define any voters.",
    kafka_references: "QuorumFeatures, controller.quorum.voters, IgnoredStaticVoters",
    properties: [NeedsStaticConfigs],
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let nodes = context.cluster_features();
    let configured = &nodes.static_voters;
    // Without a list the quorum is dynamic, or another rule reports it.
    if configured.ids.is_empty()
        || !matches!(configured.source, VoterSource::CommandLine | VoterSource::Config(_))
    {
        return;
    }
    let quorum = context.image().quorum();
    let last_election = quorum.leader_history().last().map(|last| last.record);
    let Some(record) = quorum.voters().map(|set| set.record).or(last_election) else { return };
    let voters: BTreeSet<i32> = quorum.voter_ids().iter().map(|id| id.0).collect();
    if let Some((1.., record)) = quorum.kraft_version() {
        let detail = "the quorum is dynamic, but controller.quorum.voters is still set";
        violations.add(Id::Feature(KRAFT_VERSION.into()), record, detail);
        let fix = "remove controller.quorum.voters from server.properties, and set \
             controller.quorum.bootstrap.servers";
        violations.add_fix(fix);
    }
    let in_list: BTreeSet<i32> = configured.ids.iter().copied().collect();
    if quorum.voters().is_none() && only_drops_retired_voter(context, &in_list, &voters) {
        violations.set_severity(Severity::Info);
        violations.add_fix(
            "give every node this controller.quorum.voters, and restart them one at a time",
        );
    } else if quorum.voters().is_none() && in_list != voters {
        violations.set_severity(Severity::Error);
        violations.set_summary_template(SummaryTemplate::WithCount(
            "voter(s) {differs|differ} between controller.quorum.voters and the log",
        ));
        violations.identify_by((&in_list, &voters));
        violations.set_kafka_behavior(
            "Older releases would refuse to start, and newer ones could elect two leaders.",
        );
        let restore =
            format!("list only {} in controller.quorum.voters on every node", join_all(&voters));
        violations.add_fix_when("if you want to undo the change", restore);
        let change = "stop all controllers, and give every node the same controller.quorum.voters. \
             Delete the quorum-state file wherever it lists the old voters, but do not delete \
             anything else. Then run `kraftlens audit` on all of them";
        violations.add_fix_when(
            "if you want to change the voters",
            FixAction::ChangeStaticVoters(change.to_owned()),
        );
    }
    let is_registered = |id: &i32| nodes.controllers.contains_key(id);
    for id in in_list.difference(&voters) {
        let detail = if nodes.checks_controller_ranges() && !is_registered(id) {
            "listed, but neither a voter nor registered, so it blocks upgrades"
        } else {
            "listed, but not a voter"
        };
        violations.add(Id::Voter(*id), record, detail);
    }
    for id in voters.difference(&in_list) {
        violations.add(Id::Voter(*id), record, "a voter, but not listed");
    }
}

/// Whether the list lacks just one voter, which never registered or was decommissioned. Any majority
/// of the old list then overlaps with any of the new one.
// Checked with Kafka 4.4.0: a rolling restart works. Before 3.9, QuorumState may refuse the list.
fn only_drops_retired_voter(
    context: &Context<'_>,
    listed: &BTreeSet<i32>,
    voters: &BTreeSet<i32>,
) -> bool {
    let Ok(dropped) = voters.difference(listed).exactly_one() else { return false };
    let controllers = &context.cluster_features().controllers;
    listed.is_subset(voters)
        && oldest_release(context.image()) >= Release::new(3, 9)
        && listed.iter().all(|id| controllers.contains_key(id))
        && controllers.get(dropped).is_none_or(|controller| controller.decommissioned)
}
