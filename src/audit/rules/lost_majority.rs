use crate::activity::{Exit, Shutdown, stopped_majority};
use crate::audit::{Check, Context, Rule, Summary, Violations};
use crate::ids::NodeId;
use crate::model::{Id, SideFile};
use crate::problem::{Fix, RuleCode, Severity};
use crate::text::listed;

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "lost-majority", severity: Severity::Error },
    title: "A node that kept running after too many voters were stopped",
    says: Summary::Counted(["quorum lost its majority", "quorums lost their majority"]),
    meaning: "Stopping a combined node also stops a voter. Without a majority of the voters there is no active \
              controller: no partition gets a new leader, and no broker can start. The log just ends, as after a \
              shutdown, but the files of this node show that it was not stopped.",
    advice: "Start the nodes that are down, with their disks. Nothing needs to be repaired.",
    kafka: "LeaderState.timeUntilCheckQuorumExpires, KIP-595",
    messages: &[
        "we still don't know the high water mark",
        "unable to register with the controller quorum",
        "Did not receive fetch request from the majority of the voters",
    ],
    check: Check::State(check),
};

fn check(context: &Context<'_>, hits: &mut Violations<'_>) {
    let (Some(down), Some(file), Some((own, _))) =
        (stopped_majority(context.image()), context.quorum_state(), context.own)
    else {
        return;
    };
    let brokers = down.iter().filter_map(|id| context.image().cluster().brokers().get(id));
    let Some(last) = brokers.map(|broker| broker.fenced_by).min_by_key(|record| context.age(*record)) else { return };
    // From 4.0 on a follower keeps its last leader in quorum-state while it asks for pre-votes.
    let has_no_leader =
        file.leader_id.0 < 0 || down.contains(&file.leader_id.0) && context.age(last) <= Shutdown::NODE_STOPS;
    if has_no_leader && !down.contains(&own.0) && Exit::detect(context.log()) == Exit::Open {
        let (nodes, at) = (listed(&down), context.at(last));
        let nodes = if down.len() == 1 { format!("node {nodes}") } else { format!("nodes {nodes}") };
        hits.headline(format!("the quorum lost its majority {at}: node {own} kept running without {nodes}"));
        hits.add(
            &Id::SideFile(SideFile::QuorumState),
            last,
            format!("no active controller in epoch {}", file.leader_epoch),
        );
        hits.fix(
            Fix::new(format!("start {nodes}; nothing needs to be repaired"))
                .starting(down.iter().map(|id| NodeId(*id))),
        );
    }
}
