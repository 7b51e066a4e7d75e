use crate::diagnosis::rules::framework::*;
use crate::history::shutdown::NodeExit;
use crate::model::SideFile;

pub(crate) const RULE: Rule = rule!("failed-elections", Severity::Warning, Check::State(check), {
    title: "Controllers that repeatedly failed to elect a leader",
    summary: SummaryTemplate::WithCount("controller(s) repeatedly failed to elect a leader"),
    meaning:
        "Every election increments the epoch in quorum-state, and every new leader writes a record \
         to the log. A long run of epochs without such a record means that this controller could \
         not reach a majority of the voters, or their leader, for a long time.",
    advice:
        "Make sure a majority of the voters is running. Before you start any, run `kraftlens \
         audit` on the directories of all nodes to see whether that is safe, and in what order.\n\
         If they are already up, check their server logs for connection errors involving the \
         hosts and ports in controller.quorum.voters, certificates or authentication.\n\
         Controllers cannot authenticate to each other with SCRAM while there is no leader, \
         because the credentials are in the metadata log. Use SASL/PLAIN or TLS client \
         certificates on the controller listener instead.\n\
         Do not reformat, and do not delete quorum-state.",
    kafka_references: "QuorumState, CandidateState, KIP-900",
    properties: [MeansNoLeader],
});

/// Some failed elections are normal while a voter waits for the others to start.
const MIN_FAILED_EPOCHS: i32 = 50;
/// A new quorum has no log to replay, so its voters start within seconds of each other. And a node
/// that was not shut down may still be waiting.
const MIN_FAILED_EPOCHS_WITHOUT_SHUTDOWN: i32 = 15;
/// The last node to be stopped keeps trying for up to five minutes.
const MIN_FAILED_EPOCHS_AFTER_SHUTDOWN: i32 = 300;

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    // The log may have lost its end.
    let epochs = context.log().side_files().leader_epochs.iter().flat_map(|file| &file.entries);
    let last = epochs
        .map(|(epoch, _)| epoch.0)
        .fold(context.image().provenance().epoch.0.max(0), i32::max);

    // In a shutdown, the voters that are left only start to fail once they are a minority.
    let voters = context.image().quorum().voter_ids();
    let mut failing = context.leaderless_nodes.to_vec();
    failing.retain(|(id, epoch)| {
        voters.contains(id) && epoch.0.saturating_sub(last) >= MIN_FAILED_EPOCHS_WITHOUT_SHUTDOWN
    });
    if failing.len() > 1 && failing.len() > voters.len() / 2 {
        let ids = Vec::from_iter(failing.iter().map(|(id, _)| *id).sorted());
        report_majority(&ids, &voters, last, violations);
    } else {
        check_this_node(context, last, violations);
    }
}

/// `last` is the last epoch that had a leader.
fn report_majority(
    failing: &[NodeId],
    voters: &[NodeId],
    last: i32,
    violations: &mut Violations<'_>,
) {
    let names = join_all_with_noun("voter", failing);
    let since = if last == 0 { "they first started" } else { "the last record" };
    violations.set_summary_if_one(format!("{names} have failed to elect a leader since {since}"));
    let detail = format!("no epoch after {last} has had a leader");
    violations.add(Id::SideFile(SideFile::QuorumState), None, detail);
    violations.add_fix(run_together_fix(voters));
    add_connection_fixes(violations);
}

/// For voters that may each have given up before the next one was started.
pub(crate) fn run_together_fix(voters: &[NodeId]) -> Fix {
    let action = format!(
        "start {} together, so that at least {} run at the same time. Do not reformat, and do not \
         delete quorum-state",
        join_all_with_noun("controller", voters),
        voters.len() / 2 + 1
    );
    Fix::start(voters.to_vec(), action)
}

pub(crate) fn check_connections_fix() -> Fix {
    let action = "check their server logs for connection errors involving addresses, certificates \
         or authentication";
    Fix::new(action).when("if they are already running")
}

fn check_this_node(context: &Context<'_>, last: i32, violations: &mut Violations<'_>) {
    let Some(file) = context.quorum_state().filter(|file| file.leader_id.0 < 0) else { return };
    let failed = file.leader_epoch.0.saturating_sub(last);
    let threshold = match last {
        0 => MIN_FAILED_EPOCHS_WITHOUT_SHUTDOWN,
        _ if Shutdown::detect(context.log()).is_some_and(|stop| stop.is_controlled()) => {
            MIN_FAILED_EPOCHS_AFTER_SHUTDOWN
        }
        _ if NodeExit::detect(context.log()) == NodeExit::RunningOrKilled => {
            MIN_FAILED_EPOCHS_WITHOUT_SHUTDOWN
        }
        _ => MIN_FAILED_EPOCHS,
    };
    if failed < threshold {
        return;
    }
    let this_node = context.node_and_directory_id.map(|(node, _)| node);
    let name = this_node.map_or_else(|| "this node".to_owned(), |id| format!("node {id}"));
    violations.set_summary_if_one(match last {
        0 => format!("{name} has not seen a leader in {failed} epochs since it first started"),
        _ => format!("{name} has received nothing since epoch {last}, {failed} epochs ago"),
    });
    let detail =
        format!("epoch {} has no leader, and the log ends in epoch {last}", file.leader_epoch);
    violations.add(Id::SideFile(SideFile::QuorumState), None, detail);
    let voters = context.image().quorum().voter_ids();
    let others: Vec<NodeId> = voters.into_iter().filter(|id| Some(*id) != this_node).collect();
    let action = if others.is_empty() {
        "run `kraftlens audit` on the directories of all controllers together".to_owned()
    } else {
        format!("start {}", join_all_with_noun("controller", &others))
    };
    let fix = Fix::start(others, action + ". Do not reformat, and do not delete quorum-state");
    violations.add_fix(fix);
    add_connection_fixes(violations);
}

fn add_connection_fixes(violations: &mut Violations<'_>) {
    violations.add_fix(check_connections_fix());
    let action = "use SASL/PLAIN or TLS client certificates between controllers instead. SCRAM \
         credentials are stored in the metadata log, which is not loaded until there is a leader";
    violations.add_fix_when("if they authenticate with SCRAM", action);
}
