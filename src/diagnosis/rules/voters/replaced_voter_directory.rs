use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("replaced-voter-directory",
    Severity::Error, Check::State(check), {
    title: "A metadata directory that does not match its voter",
    summary: SummaryTemplate::WithCount(
        "metadata {directory does|directories do} not match the directory.id(s) of {its \
         voter|their voters}",
    ),
    meaning:
        "In a dynamic quorum, a voter is identified by its node ID and directory ID. With a \
         different directory, the node is only an observer, so the quorum has one vote fewer than \
         it appears to. The disk was replaced, reformatted or attached to the wrong machine.",
    advice:
        "Check whether the directory.id belongs to another voter. If so, move the disks back to \
         their original machines.\n\
         Otherwise, while the other voters have a leader, remove the old voter and add this \
         node with kafka-metadata-quorum.sh. Both commands time out if there is no leader.\n\
         If the missing voters are not coming back, run `kraftlens audit` on the directories of \
         all nodes together, and follow its steps.",
    kafka_references: "VoterSet.isVoter, ReplicaKey, KIP-853",
    properties: [OfMetadataLogDir],
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let image = context.image();
    let Some((node, directory)) = context.node_and_directory_id else { return };
    let Some(set) = image.quorum().voters() else { return };

    let voter = set.voters.iter().find(|voter| voter.id == node);
    let known = voter.filter(|voter| voter.directory_id != Uuid::ZERO);
    if let Some(voter) = known.filter(|voter| Some(voter.directory_id) != directory) {
        let on_disk = match directory {
            Some(directory) => format!("directory.id {directory}"),
            None => "no directory.id".to_owned(),
        };
        let owner = set.voters.iter().find(|other| Some(other.directory_id) == directory);
        let detail = format!("has {on_disk} on disk, but {} in the voter set", voter.directory_id);
        violations.add(Id::Voter(node.0), set.record, detail);
        violations.identify_by((node, directory, owner.map(|owner| owner.id)));
        if let Some(owner) = owner {
            violations.set_summary_if_one(format!(
                "node {node} cannot vote because it has voter {}'s metadata directory",
                owner.id
            ));
            let action = format!(
                "move the disk back to node {}, and find the one that belongs to node {node}",
                owner.id
            );
            return violations.add_fix(action);
        }
        // The voter set has the disk that replaced this one, so removing that voter would be wrong.
        let mut earlier = image.quorum().voter_history().iter().flat_map(|set| &set.voters);
        if earlier.any(|old| old.id == node && Some(old.directory_id) == directory) {
            violations.set_summary_if_one(format!(
                "node {node} cannot vote because this is its former metadata directory"
            ));
            return violations.add_fix(format!(
                "use the directory that replaced it, which has directory.id {}",
                voter.directory_id
            ));
        }
        if directory.is_none() {
            violations.set_summary_if_one(format!(
                "node {node} cannot vote because it has no directory.id"
            ));
            let action = format!(
                "add directory.id={} to its meta.properties before you start it",
                voter.directory_id
            );
            return violations.add_fix(action);
        }
        violations.set_summary_if_one(format!(
            "node {node} cannot vote because its directory.id does not match the voter set"
        ));
        let audit = Fix::new("run `kraftlens audit` on all voters together, and follow its steps");
        violations.add_fix(audit.when_no_leader());
        let remove = context.admin_command(AdminCommand::RemoveController {
            id: node,
            directory_id: voter.directory_id,
        });
        violations.add_fix(
            Fix::new("remove the old voter").when(Fix::WHEN_QUORUM_HAS_LEADER).command(remove),
        );
        let add = context.admin_command(AdminCommand::AddController);
        violations.add_fix(
            Fix::new("add the node back by running this command on it")
                .when(Fix::WHEN_QUORUM_HAS_LEADER)
                .command(add),
        );
        let last_resort = format!(
            "back up the metadata directory, set directory.id={} in meta.properties, and run \
             `kraftlens audit` again",
            voter.directory_id
        );
        violations.add_fix_when("if the other voters are lost", last_resort);
    }
}
