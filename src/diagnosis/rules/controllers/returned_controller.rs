use crate::diagnosis::rules::framework::*;
use crate::diagnosis::voter_changes::AutoJoin;
use crate::image::Voter;
use crate::kafka::configs::AUTO_JOIN_KEY;

pub(crate) const RULE: Rule = rule!("returned-controller", Severity::Info, Check::State(check), {
    title: "Controllers that came back after being decommissioned or removed",
    summary: SummaryTemplate::WithCount("decommissioned controller(s) {has|have} re-registered"),
    meaning:
        "A decommissioned controller was started again, and is not a voter. Kafka takes its new \
         registration into account when it validates an upgrade. It is a warning if a \
         controller rejoined the voters right after its removal, as it does with auto-join. \
         Stopping it then leaves a dead voter in the quorum.",
    advice:
        "Check whether this was intended. If not, retire the controller again with the steps of \
         `kraftlens preflight PATH --decommission ID`, or of --unregister from 4.4-IV2 on.",
    kafka_references: "ClusterControlManager.registerController, KAFKA-20295, KIP-853",
});

/// Auto-join takes a few seconds, and an election if the leader was removed.
const MAX_AUTO_JOIN_MS: i64 = 30_000;

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    check_rejoined_voters(context, violations);

    // For a voter, registering again is the cure.
    let voters = context.cluster_features().all_voters();
    for (id, decommission) in context.decommissions.iter() {
        let is_registered = context.image().cluster().controllers().contains_key(&id);
        if let Some(end) = decommission.ended_by
            && is_registered
            && !voters.contains(&id)
        {
            let began = context.describe_decommission(decommission);
            let detail = format!("{began}, then re-registered {}", context.format_at(end));
            violations.add(Id::Controller(id), end, detail);
        }
    }
    add_retire_controller_fixes(context, violations, "if that was not intended");
}

fn check_rejoined_voters(context: &Context<'_>, violations: &mut Violations<'_>) {
    for voter in context.image().quorum().voters().into_iter().flat_map(|set| &set.voters) {
        let id = voter.id.0;
        let Some((record, away_ms)) = find_quick_return(context, voter) else { continue };
        let cause = match context.voter_changes().auto_join(id) {
            AutoJoin::Enabled => "because",
            AutoJoin::Unknown => "probably because",
            AutoJoin::Disabled => continue,
        };

        let detail = format!(
            "it came back with the same directory {}, {cause} it has {AUTO_JOIN_KEY}=true",
            context.format_at(record)
        );
        if violations.add_lazy(|| (Id::Controller(id), Some(record), detail)) {
            let away = HumanDuration::in_seconds(away_ms);
            violations.set_severity(Severity::Warning);
            violations.set_summary_if_one(format!(
                "controller {id} rejoined the voters {away} after it was removed"
            ));
            violations.set_summary_template(SummaryTemplate::WithNames("controller", "came back"));
        }
    }
    add_remove_voter_fixes(context, violations, "if you want to retire it");
}

/// The record that added a voter again right after its removal, and the milliseconds in between.
fn find_quick_return(context: &Context<'_>, voter: &Voter) -> Option<(RecordRef, i64)> {
    let sets = context.image().quorum().voter_history();
    let is_it = |other: &Voter| other.id == voter.id && other.directory_id == voter.directory_id;
    let last_absence = sets.iter().rposition(|set| !set.voters.iter().any(is_it))?;
    let before_removal =
        sets[..last_absence].iter().rposition(|set| set.voters.iter().any(is_it))?;

    let removal = context.log().origin(sets.get(before_removal + 1)?.record)?;
    let addition = sets.get(last_absence + 1)?.record;
    let away_ms = context.log().origin(addition)?.time.0.saturating_sub(removal.time.0);
    (away_ms <= MAX_AUTO_JOIN_MS).then_some((addition, away_ms))
}
