use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("foreign-log-directory", Severity::Error, Check::State(check), {
    title: "A log directory that is registered to another broker",
    summary: SummaryTemplate::WithCount(
        "log {directory is|directories are} registered to another broker",
    ),
    meaning:
        "Either the disk is attached to the wrong machine, or node.id is wrong. As long as the \
         other broker has this directory.id, the controllers reject this broker's registration and \
         it fails to start.",
    advice: "Give the node its own disk. Return this one to its broker, unless it is a clone.",
    kafka_references: "ClusterControlManager.registerBroker, KIP-858",
    properties: [OfLogDir],
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let image = context.image();
    let Some((node, Some(directory))) = context.node_and_directory_id else {
        return;
    };
    for broker in image.cluster().brokers().values().filter(|broker| broker.id != node.0) {
        if image
            .broker_view(broker)
            .is_some_and(|view| view.log_dirs.iter().any(|id| id == directory))
        {
            let id = broker.id;
            violations.add(
                Id::Broker(id),
                broker.registration,
                format!("registered directory.id {directory}"),
            );
            violations.identify_by((node, id));
            violations.set_summary_if_one(format!(
                "node {node} would fail to start because it has one of broker {id}'s log \
                 directories"
            ));
            violations.add_fix(format!(
                "give node {node} its own disk, and return this one to broker {id} unless it is a \
                 clone"
            ));
        }
    }
}
