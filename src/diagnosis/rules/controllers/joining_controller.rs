use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("joining-controller", Severity::Info, Check::State(check), {
    title: "New controllers that are not voters yet",
    summary: SummaryTemplate::WithNames("controller", "{is not a voter|are not voters} yet"),
    meaning:
        "In a dynamic quorum, a new controller only follows the log as an observer until it is \
         added to the voters. It looks healthy, but does not help the quorum survive a failure. \
         This becomes a warning after ten minutes.",
    advice:
        "Wait until the controller has caught up, then run kafka-metadata-quorum.sh with \
         add-controller on it. Add one controller at a time.",
    kafka_references: "KafkaRaftClient, AddVoterHandler, KIP-853",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let mut ids = Vec::new();
    let mut have_caught_up = true;
    let mut is_stuck = false;
    let mut possibly_retired = Vec::new();
    for operation in context.operations.iter() {
        let OperationKind::ControllerJoining { id, has_caught_up, may_be_retired } = operation.kind
        else {
            continue;
        };
        let registration =
            context.image().cluster().controllers().get(&id).map(|it| it.registration);
        let progress = if has_caught_up { ", and has caught up" } else { "" };
        violations.add(
            Id::Controller(id),
            registration,
            format!("registered {}{progress}", operation.start),
        );

        ids.push(id);
        have_caught_up &= has_caught_up;
        is_stuck |= operation.is_stuck();
        if may_be_retired {
            possibly_retired.push(id);
        }
    }
    if ids.is_empty() {
        return;
    }

    let voters = context.image().quorum().voter_ids();
    // Without its files, a controller may since have been stopped for good.
    let are_alive = ids.iter().all(|id| context.presence(*id).is_some_and(Presence::is_alive));
    if is_stuck && (are_alive || voters.len() < 3) {
        violations.set_severity(Severity::Warning);
        let has = if ids.len() == 1 { "has" } else { "have" };
        violations.set_summary(format!(
            "{} {has} not been added to the voters",
            join_with_noun("controller", &ids)
        ));
    }
    match voters.as_slice() {
        [only] => violations
            .add_note(format!("Only controller {only} votes, so losing it would stop the quorum.")),
        [_, _] => {
            violations.add_note("Only 2 controllers vote, so losing either would stop the quorum.")
        }
        _ => {}
    }

    let add = add_voters_fix(context, &ids);
    if !possibly_retired.is_empty() {
        let mut steps = context.voter_changes().prepare_stop(&possibly_retired);
        let names = join_all_with_noun("controller", &possibly_retired);
        let retired = to_node_ids(&possibly_retired);
        steps.push(Fix::stop(Downtime::ForGood, retired, format!("stop {names}")));
        for step in steps {
            let condition = "if you only started a retired controller to unblock an upgrade";
            violations.add_fix_when(condition, step);
        }
        violations.add_fix_when("if it is meant to vote, and has caught up", add);
    } else if have_caught_up {
        violations.add_fix(add);
    } else {
        violations.add_fix_when("once it is running and has caught up", add);
    }
}

/// The command reads the node's ID and listeners from its server.properties.
pub(super) fn add_voters_fix(context: &Context<'_>, ids: &[i32]) -> Fix {
    let action = match ids {
        [id] => format!("add controller {id} to the voters by running this command on it"),
        _ => format!(
            "add {} to the voters, one at a time, by running this command on each",
            join_all_with_noun("controller", ids)
        ),
    };
    Fix::new(action).command(context.admin_command(AdminCommand::AddController))
}
