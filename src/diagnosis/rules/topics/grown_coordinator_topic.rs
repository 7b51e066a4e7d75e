use crate::diagnosis::rules::framework::*;
use crate::kafka::admin_commands::OFFSETS_FILE;
use crate::kafka::releases::Release;
use crate::log::Origin;
use crate::model::availability::coordinators::{COORDINATOR_TOPICS, CoordinatorTopic};
use crate::model::effective_configs::ConfigValue;
use crate::model::nodes::NodeHistory;

pub(crate) const RULE: Rule = rule!("grown-coordinator-topic", Severity::Warning, CHECK, {
    title: "Partitions that were added to a coordinator's topic",
    summary: SummaryTemplate::WithNames("topic", "{has|have} more partitions than before"),
    meaning:
        "A broker reads the partition count of __consumer_offsets, __transaction_state and \
         __share_group_state only on startup. After partitions are added, each restart moves \
         groups and transactional IDs to partitions that lack their state. Consumers then fall \
         back to auto.offset.reset, and open transactions can hang. This becomes a note a week \
         after the last broker has restarted. It is also a note if the log does not go back far \
         enough, and the brokers are configured for fewer partitions.",
    advice:
        "Partitions cannot be removed. Stop the consumers and export their offsets before any \
         broker restarts, and import them once all brokers have restarted.",
    kafka_references: "BrokerMetadataPublisher.initializeManagers, offsets.topic.num.partitions",
});

const CHECK: Check = Check::State(check);

/// Kafka's default for offsets.retention.minutes and transactional.id.expiration.ms.
const STATE_LIFETIME_MS: i64 = 7 * 24 * 3_600_000;

/// The last time that a coordinator's topic got more partitions.
struct Growth<'a> {
    kind: CoordinatorTopic,
    topic: &'a Topic,
    old_count: usize,
    record: RecordRef,
    origin: Origin,
    /// The brokers that last started before it, and so use the old count.
    stale: Vec<i32>,
    restarted: Vec<&'a Broker>,
}

impl<'a> Growth<'a> {
    fn find(context: &Context<'a>, kind: CoordinatorTopic, topic: &'a Topic) -> Option<Self> {
        let log = context.log();
        let record = topic.partitions().last()?.creation_record();
        let origin = log.origin(record).filter(|it| it.is_logged() && !it.is_migrated)?;

        // The partitions of one request are in one batch, and so have the same time.
        let is_older = |partition: &Partition| {
            let created = log.origin(partition.creation_record());
            created.is_some_and(|it| !it.is_logged() || it.time != origin.time)
        };
        let old_count = topic.partitions().iter().rposition(is_older)? + 1;

        // A broker's epoch is the offset at which its process first registered.
        let brokers = context.image().cluster().brokers().values().map(|broker| &**broker);
        let (mut stale, restarted): (Vec<_>, Vec<_>) =
            brokers.partition(|it| it.epoch < origin.offset.0);
        // Once the running brokers have the new count, the start of another moves nothing.
        if stale.iter().all(|it| it.fenced) && restarted.iter().any(|it| !it.fenced) {
            stale.clear();
        }
        let stale = stale.iter().map(|broker| broker.id).collect();
        Some(Self { kind, topic, old_count, record, origin, stale, restarted })
    }

    /// Whether every broker has the new count, and Kafka has dropped the old state by now.
    fn is_over(&self, context: &Context<'_>) -> bool {
        if !self.stale.is_empty() {
            return false;
        }

        // Only a broker's first restart moves anything.
        let history = NodeHistory::read(context.image());
        self.restarted.iter().all(|broker| {
            let started = history.first_start_after(broker.id, self.origin.offset);
            started.is_some_and(|time| context.now.millis_since(time) > STATE_LIFETIME_MS)
        })
    }

    fn summary(&self) -> String {
        let CoordinatorTopic { name, clients, state, .. } = self.kind;
        if self.stale.is_empty() {
            format!("{clients} may have lost their {state}, because {name} was expanded")
        } else {
            format!("{clients} could lose their {state} on restart, because {name} was expanded")
        }
    }

    fn detail(&self) -> String {
        let old = self.old_count;
        let new = self.topic.partitions().len();
        let time = HumanTime(self.origin.time);
        let grew = format!("it grew from {old} to {new} partitions at {time}");
        let clients = self.kind.clients;
        if self.stale.is_empty() {
            return format!(
                "{grew}, and the restarts since then moved {clients} to other partitions"
            );
        }
        let stale = join_with_noun("broker", &self.stale);
        format!("{grew}, and the next start of {stale} moves {clients} to other partitions")
    }

    /// A sentence, if some brokers have the old count and some the new one.
    fn describe_disagreement(&self) -> Option<String> {
        if self.stale.is_empty() || self.restarted.is_empty() {
            return None;
        }
        let restarted = Vec::from_iter(self.restarted.iter().map(|broker| broker.id));
        Some(format!(
            "The brokers started with different counts: {} with {}, and {} with {}.",
            join_with_noun("broker", &self.stale),
            self.old_count,
            join_with_noun("broker", &restarted),
            self.topic.partitions().len()
        ))
    }
}

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let topics = context.image().topics();
    let mut growths = Vec::new();
    violations.set_severity(Severity::Info);

    for kind in COORDINATOR_TOPICS {
        let Some(topic) = topics.by_name(kind.name) else { continue };
        let Some(growth) = Growth::find(context, kind, topic) else {
            check_configured_count(context, kind, topic, violations);
            continue;
        };

        // A baseline that accepts one growth does not accept the next.
        let count = topic.partitions().len().to_string();
        let id = Id::Topic(topic.id());
        let is_new = violations.add_with_value(id, count, Some(growth.record), growth.detail());
        if !is_new || growth.is_over(context) {
            continue;
        }
        violations.set_severity(Severity::Warning);
        if growths.is_empty() {
            violations.set_summary(growth.summary());
        }
        if !growth.stale.is_empty() {
            violations.set_endangers_start();
            violations.add_brokers_with_old_count(&growth.stale);
        }
        if let Some(disagreement) = growth.describe_disagreement() {
            violations.add_note(disagreement);
        }
        growths.push(growth);
    }

    if context.is_before_shutdown {
        add_start(context, &growths, violations);
    }
    for growth in &growths {
        add_fixes(context, growth, violations);
    }
}

/// For a stopped cluster, whose start the warning would otherwise hold up.
fn add_start(context: &Context<'_>, growths: &[Growth<'_>], violations: &mut Violations<'_>) {
    let pending = growths.iter().filter(|growth| !growth.stale.is_empty());
    let clients = Vec::from_iter(pending.map(|growth| growth.kind.clients));
    if clients.is_empty() {
        return;
    }
    violations.add_fix(Fix::wait(format!(
        "keep all {} stopped until you have taken the steps below",
        join_and(clients)
    )));

    let image = context.image();
    let mut nodes = BTreeSet::from_iter(image.quorum().voter_ids());
    let running = image.cluster().brokers().values().filter(|broker| !broker.fenced);
    nodes.extend(running.map(|broker| NodeId(broker.id)));
    let nodes = Vec::from_iter(nodes);
    let start = format!("start {}", join_all_with_noun("node", &nodes));
    violations.add_fix(Fix::start(nodes, start));
}

/// For a topic that is older than the log. A broker that has started since has its present count.
fn check_configured_count(
    context: &Context<'_>,
    kind: CoordinatorTopic,
    topic: &Topic,
    violations: &mut Violations<'_>,
) {
    let is_logged = |record| context.log().origin(record).is_some_and(|it| it.is_logged());
    if is_logged(topic.record()) {
        return;
    }

    let count = topic.partitions().len();
    let configs = &context.broker_configs;
    let may_be_stale = |broker: &&Arc<Broker>| {
        let chain = configs.chain(broker.id, kind.count_key);
        let ConfigValue::Text(configured) = configs.winning_value(broker.id, &chain) else {
            return false;
        };
        !is_logged(broker.registration) && configured.parse().is_ok_and(|it: usize| it < count)
    };
    let brokers = context.image().cluster().brokers().values().filter(may_be_stale);
    let brokers = Vec::from_iter(brokers.map(|broker| broker.id));
    if brokers.is_empty() {
        return;
    }

    let CoordinatorTopic { count_key, clients, state, .. } = kind;
    let detail = format!(
        "it has {count} partitions, which is more than {count_key}. If they were added after {} \
         last started, {clients} could lose their {state} on restart",
        join_with_noun("broker", &brokers)
    );
    violations.add(Id::Topic(topic.id()), topic.record(), detail);
}

// The steps for transactions and share groups have not been run with Kafka, so they change nothing.
fn add_fixes(context: &Context<'_>, growth: &Growth<'_>, violations: &mut Violations<'_>) {
    let is_pending = growth.restarted.is_empty() && !context.is_before_shutdown;
    match growth.kind {
        CoordinatorTopic::OFFSETS => add_offset_fixes(context, growth, is_pending, violations),
        CoordinatorTopic::TRANSACTIONS => {
            if !growth.stale.is_empty() && !context.is_before_shutdown {
                violations.add_fix(
                    "have the transactional producers end their transactions, and keep them idle \
                     until every broker uses the new count",
                );
            }
            if let Some(broker) = context.registered_brokers().next() {
                let find = AdminCommand::FindHangingTransactions(NodeId(broker.id));
                let fix = Fix::inspect("look for hanging transactions on each broker");
                violations.add_fix_when(AFTER_RESTARTS, fix.command(context.admin_command(find)));
            }
        }
        _ => {
            if is_pending {
                violations.add_fix(Fix::inspect(
                    "before any broker restarts, close the share consumers and note the start \
                     offsets of their groups with kafka-share-groups.sh",
                ));
            }
            violations.add_fix_when(
                AFTER_RESTARTS,
                Fix::inspect(
                    "check the start offsets of the share groups with kafka-share-groups.sh before \
                     their consumers resume",
                ),
            );
        }
    }
}

const AFTER_RESTARTS: &str = "once every broker has restarted";

// Checked with Kafka 3.9.2 and 4.4.0: either way, every group got its offset back. On 3.9, a group
// finds its old offsets for as long as one broker leads both its old and its new partition.
fn add_offset_fixes(
    context: &Context<'_>,
    growth: &Growth<'_>,
    is_pending: bool,
    violations: &mut Violations<'_>,
) {
    let import = |text: String| {
        Fix::new(text).command(context.admin_command(AdminCommand::ImportGroupOffsets))
    };
    if is_pending {
        let export = Fix::inspect(format!(
            "before any broker restarts, close all consumers and export their offsets to \
             {OFFSETS_FILE}"
        ));
        violations.add_fix(export.command(context.admin_command(AdminCommand::ExportGroupOffsets)));
        violations.add_fix_when(
            AFTER_RESTARTS,
            import("import the offsets of each GROUP before its consumers resume".to_owned()),
        );
        return;
    }

    let partitions = match growth.old_count {
        1 => "partition 0".to_owned(),
        count => format!("partitions 0 to {}", count - 1),
    };
    violations.add_note(format!(
        "The old offsets stay in {partitions} of {} until they expire.",
        growth.kind.name
    ));
    if !growth.stale.is_empty() && !context.is_before_shutdown {
        violations.add_fix(Fix::wait(
            "before any other broker restarts, close all consumers until their offsets are \
             restored",
        ));
    }

    let is_before_3_9 = context.broker_release().is_some_and(|it| it < Release::new(3, 9));
    let read = AdminCommand::ReadOffsetsTopic { is_before_3_9 };
    let export = Fix::inspect(format!(
        "export the affected groups' offsets from before the restarts to {OFFSETS_FILE}, as lines \
         of GROUP,TOPIC,PARTITION,OFFSET. This shows every commit with its time"
    ));
    violations.add_fix(export.command(context.admin_command(read)));
    violations.add_fix_when(
        if growth.stale.is_empty() { "if groups have lost their offsets" } else { AFTER_RESTARTS },
        import("import them for each GROUP while it has no consumers".to_owned()),
    );
}
