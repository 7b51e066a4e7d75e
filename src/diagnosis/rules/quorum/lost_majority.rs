use crate::diagnosis::rules::framework::*;
use crate::history::shutdown::NodeExit;
use crate::model::SideFile;

pub(crate) const RULE: Rule = rule!("lost-majority", Severity::Error, Check::State(check), {
    title: "A quorum that lost its majority while a node kept running",
    summary: SummaryTemplate::WithCount("quorum(s) lost {its|their} majority"),
    meaning:
        "Stopping a combined node also stops a voter. Without a majority of the voters there is no \
         active controller, so no partition can get a new leader and no broker can start. The log \
         simply ends, as it would after a shutdown, but this node's files show that it was not \
         shut down.",
    advice:
        "Bring back the stopped nodes with their existing data. First run `kraftlens audit` on the \
         directories of all nodes to see whether that is safe, and in what order to start them.",
    kafka_references: "LeaderState.timeUntilCheckQuorumExpires, KIP-595",
    properties: [MeansNoLeader],
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let Some(down) = stopped_voters_if_no_quorum(context.image()) else { return };
    let Some(file) = context.quorum_state() else { return };
    let Some((node, _)) = context.node_and_directory_id else { return };

    let brokers = down.iter().filter_map(|id| context.image().cluster().brokers().get(id));
    let Some(last) = brokers
        .map(|broker| broker.fenced_change_record)
        .min_by_key(|r| context.cluster_uptime_ms_since(*r))
    else {
        return;
    };
    // From 4.0 on a follower keeps its last leader in quorum-state while it asks for pre-votes.
    let has_no_leader = file.leader_id.0 < 0
        || down.contains(&file.leader_id.0)
            && context.cluster_uptime_ms_since(last) <= Shutdown::MAX_CONTROLLER_STOP_LAG_MS;
    // Up to Kafka 3.6 a leader never resigns, so only the files of the others show that it is
    // alone.
    let are_stopped = down.iter().all(|id| context.stopped_nodes.contains(&NodeId(*id)));
    if (has_no_leader || are_stopped)
        && !down.contains(&node.0)
        && NodeExit::detect(context.log()) == NodeExit::RunningOrKilled
    {
        let nodes = join_with_noun("node", &down);
        let time = context.format_at(last);
        violations.set_summary_if_one(format!(
            "the quorum lost its majority {time}, leaving node {node} running without {nodes}"
        ));
        let detail = format!("no active controller in epoch {}", file.leader_epoch);
        violations.add(Id::SideFile(SideFile::QuorumState), last, detail);
        violations.set_faulty_nodes(&down);
        let start = format!("start {}. No repair is needed", join_all_with_noun("node", &down));
        violations.add_fix(Fix::start(down.iter().map(|id| NodeId(*id)), start));
    }
}
