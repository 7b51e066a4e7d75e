use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("joining-controller", Severity::Info, Check::State(check), {
    title: "New controllers that are not voters yet",
    summary: SummaryTemplate::WithNames("controller", "{is not a voter|are not voters} yet"),
    meaning:
        "In a dynamic quorum, a new controller only follows the log as an observer until it is \
         added to the voters. It looks healthy, but does not help the quorum survive a failure. \
         This becomes a warning after ten minutes.",
    advice:
        "Once the controller has caught up, run kafka-metadata-quorum.sh with add-controller on \
         it. Add one controller at a time.",
    kafka_references: "KafkaRaftClient, AddVoterHandler, KIP-853",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let mut ids = Vec::new();
    let mut have_caught_up = true;
    let mut is_stuck = false;
    for operation in context.operations.iter() {
        let OperationKind::ControllerJoining { id, has_caught_up } = operation.kind else {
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

    // The command reads the node's ID and listeners from its server.properties.
    let action = match ids.as_slice() {
        [id] => format!("add controller {id} to the voters by running this command on it"),
        _ => format!(
            "add {} to the voters, one at a time, by running this command on each",
            join_all_with_noun("controller", &ids)
        ),
    };
    let add = Fix::new(action).command(context.admin_command(AdminCommand::AddController));
    violations.add_fix(if have_caught_up {
        add
    } else {
        add.when("once it is running and has caught up")
    });
}
