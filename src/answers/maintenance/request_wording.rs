//! The sentences that answer whether an upgrade or a retirement would work.

use crate::base::answer::{Answer, AnswerStatus, Emphasis, Headline};
use crate::base::text::{ZonedRfc3339, join_and};
use crate::kafka::features::KRAFT_VERSION;
use crate::kafka::levels::{METADATA_VERSION, latest_production_level};
use crate::model::availability::MIN_ISR_KEY;
use crate::model::nodes::EventTime;
use crate::plan::upgrade::{Preflight, RemedyAction, VariantVerdict};
use crate::predict::upgrade::{
    Blocker, BlockerCause, BlockingNode, ConfigProblem, FeatureVerdict,
    KRAFT_VERSION_UPGRADE_SINCE, KafkaVariant, NodeStatus, Retirement, RetirementKind,
    RetirementOutcome, UpdateCondition, UpgradeType, format_nodes,
};
use crate::query::tree::metadata_version_name;
use std::collections::BTreeMap;

/// What the headline is about, so that the rows below it continue it and do not repeat it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Subject {
    /// Nodes that block the request for different reasons, which the headline does not give.
    UnlikeBlockers,
    FirstBreak,
    Other,
}

pub(super) fn write_headline(preflight: &Preflight, answer: &Answer) -> (Headline, Subject) {
    let Some(main_verdict) = preflight.deciding_verdict() else {
        return (Headline::default(), Subject::Other);
    };
    let is_proven = answer.status() == AnswerStatus::Clear;
    let emphasis = match answer.status() {
        AnswerStatus::Clear => Emphasis::Calm,
        AnswerStatus::Unknown => Emphasis::Warning,
        AnswerStatus::Flagged => Emphasis::Error,
    };
    let (line, subject) = Wording { preflight, main_verdict, is_proven }.first_line();
    let mut headline = Headline::new(line, emphasis);

    if subject == Subject::UnlikeBlockers
        && let [all] = group_blockers(&main_verdict.blockers).as_slice()
    {
        let they = if all.len() == 1 { "It" } else { "They" };
        headline.push(format!("{they} {}.", describe_block_reason(all)), Emphasis::Plain);
        return (headline, Subject::Other);
    }
    (headline, subject)
}

struct Wording<'a> {
    preflight: &'a Preflight,
    /// The answer that determines the result.
    main_verdict: &'a VariantVerdict,
    /// Whether the check passes without any doubt.
    is_proven: bool,
}

impl Wording<'_> {
    /// The first line, and what it is about.
    fn first_line(&self) -> (String, Subject) {
        let Self { preflight, main_verdict, .. } = self;
        let retirements = &preflight.retirements;
        let headline = if preflight.is_incomplete {
            "Unknown: some records could not be applied, and they may change the answer.".to_owned()
        } else if let Some(stock) =
            retirements.iter().find(|it| it.outcome == RetirementOutcome::NeedsPatch)
        {
            format!(
                "No: stock Kafka cannot decommission controller {}, but these steps retire it.",
                stock.id
            )
        } else if let Some(refused) = retirements.iter().find(|retirement| retirement.is_refused())
        {
            let Retirement { kind, id, message, outcome, .. } = refused;
            let node = match outcome {
                RetirementOutcome::NotRegistered if preflight.cluster.brokers.contains_key(id) => {
                    format!("node {id} as a controller")
                }
                _ => format!("controller {id}"),
            };
            format!(
                "No: {} would refuse to {kind} {node}, because {message}.",
                required_kafka_label(*kind)
            )
        } else if let Some(unknown) = retirements.iter().find(|it| !it.is_accepted()) {
            format!(
                "Unsafe: controller {} is a voter. Patched Kafka would decommission it anyway, \
                 unless it is still in controller.quorum.voters.",
                unknown.id
            )
        } else if let Some(voter) = retirements.iter().find(|retirement| retirement.retires_voter())
        {
            let Retirement { kind, id, message, .. } = voter;
            format!(
                "Accepted, but unsafe: {} would {kind} controller {id}, although {message}.",
                required_kafka_label(*kind)
            )
        } else if let Some(obstacle) = self.node_independent_refusal() {
            format!("No: {obstacle}.")
        } else if !preflight.configs.refused.is_empty()
            && main_verdict.blockers.iter().all(only_needs_upgrade)
        {
            let refused: Vec<_> = preflight.configs.refused.iter().collect();
            format!(
                "No: {} would not start on Kafka {}.",
                format_nodes_with_configs(&refused),
                refused[0].release
            )
        } else if let Some(release) = preflight.unconfirmed_controller_release {
            format!(
                "Only if the controllers run Kafka {release} or later, which {} needs. These files \
                 do not show what they run. To confirm, pass --release.",
                self.describe_target()
            )
        } else if !main_verdict.blockers.is_empty() {
            return (self.blocked_headline(), Subject::UnlikeBlockers);
        } else if let Some(broken) = preflight.breaks.first() {
            return (format!("Accepted, but unsafe: {broken}."), Subject::FirstBreak);
        } else {
            format!("{}.", self.accepted_headline())
        };
        (headline, Subject::Other)
    }

    /// Why the request fails whatever the nodes run.
    fn node_independent_refusal(&self) -> Option<String> {
        let cluster = &self.preflight.cluster;
        if self.preflight.unconfirmed_controller_release.is_some() {
            return None;
        }
        if self.preflight.is_kraft_version_ignored() {
            return Some(describe_condition(UpdateCondition::NoEffect));
        }
        let remedy = self.main_verdict.remedy.as_ref()?;
        let first = remedy.actions.iter().find_map(|action| match action {
            RemedyAction::FinishMigration if cluster.zk_brokers_after_migration.is_empty() => Some(
                "the migration from ZooKeeper is not finished, and Kafka 4.x cannot finish it"
                    .to_owned(),
            ),
            RemedyAction::FinishMigration => {
                let left = format_nodes(
                    cluster.zk_brokers_after_migration.iter().map(|id| BlockingNode::Broker(*id)),
                );
                Some(format!(
                    "the migration left {left} in ZooKeeper mode, which Kafka 4.x does not have"
                ))
            }
            RemedyAction::IntermediateUpgrade { .. } => {
                let level = metadata_version_name(cluster.level(METADATA_VERSION));
                Some(format!(
                    "Kafka 4.x does not start on {METADATA_VERSION} {level}, which the cluster has"
                ))
            }
            _ => None,
        });
        let is_decisive = self.main_verdict.blockers.is_empty()
            || remedy.actions.is_empty()
            || remedy.changes_request_to_downgrade();
        if first.is_some() || !is_decisive {
            return first;
        }

        self.main_verdict.verdicts.iter().find_map(FeatureVerdict::describe_non_node_refusal)
    }

    fn blocked_headline(&self) -> String {
        let blockers = &self.main_verdict.blockers;
        let nodes = format_blockers(blockers);
        let mut target = self.describe_target();
        if self.preflight.only_accepting_variant().is_some() {
            target += &format!(" on {}", self.main_verdict.variant.label());
        }
        let release = |action: &RemedyAction| {
            if let RemedyAction::RunRelease { release, .. } = action {
                Some(*release)
            } else {
                None
            }
        };
        let releases: Option<Vec<_>> =
            self.main_verdict.remedy.iter().flat_map(|r| &r.actions).map(release).collect();
        match releases.and_then(|releases| releases.into_iter().max()) {
            Some(needed)
                if self.preflight.request.release_metadata_version.is_some()
                    && blockers.iter().all(only_needs_upgrade) =>
            {
                let is_unknown = self.preflight.cluster.is_controller_release_unknown();
                let more = if is_unknown { " and on the controllers" } else { "" };
                let software = if self.preflight.needs_draft {
                    "a newer development build".to_owned()
                } else {
                    format!("Kafka {needed}")
                };
                format!(
                    "Not yet: first run {software} on {nodes}{more}, then raise the cluster to \
                     {target}."
                )
            }
            _ => format!(
                "No: {nodes} {} {target}.",
                if blockers.len() == 1 { "blocks" } else { "block" }
            ),
        }
    }

    fn accepted_headline(&self) -> String {
        let retirements = &self.preflight.retirements;
        let verdicts = &self.main_verdict.verdicts;
        let retire = |kind: RetirementKind| {
            let ids: Vec<_> = retirements
                .iter()
                .filter(|r| r.kind == kind)
                .map(|r| BlockingNode::Controller(r.id))
                .collect();
            (!ids.is_empty())
                .then(|| format!("{} can {kind} {}", required_kafka_label(kind), format_nodes(ids)))
        };
        let mut parts: Vec<String> = RetirementKind::ALL.into_iter().filter_map(retire).collect();
        let then = if parts.is_empty() { "" } else { "then " };
        match verdicts.first() {
            None => {}
            Some(_) if verdicts.iter().all(FeatureVerdict::changes_nothing) && parts.is_empty() => {
                return self.headline_without_changes();
            }
            Some(first) => {
                let is_upgrade = first.change.kind == UpgradeType::Upgrade;
                let direction = if is_upgrade { "upgraded" } else { "downgraded" };
                parts.push(format!(
                    "{then}the cluster can be {direction} to {}",
                    self.describe_target()
                ));
            }
        }
        let open = retirements.iter().filter(|retirement| retirement.depends_on_unseen_voters);
        let unconfirmed = Vec::from_iter(open.map(|it| BlockingNode::Controller(it.id)));
        if !unconfirmed.is_empty() && self.preflight.accepted == Some(true) {
            let them = if unconfirmed.len() == 1 { "it" } else { "them" };
            return format!(
                "Accepted, but maybe unsafe: Kafka would unregister {}, even if \
                 controller.quorum.voters still lists {them}",
                format_nodes(retirements.iter().map(|it| BlockingNode::Controller(it.id)))
            );
        }
        if !unconfirmed.is_empty() {
            return format!(
                "Unless controller.quorum.voters lists {}, {}",
                format_nodes(unconfirmed),
                parts.join(", and ")
            );
        }
        if let Some(rewrite) = &self.preflight.afterwards.min_isr
            && !rewrite.unseen.is_empty()
        {
            // With another value, Kafka would accept the request too, and replace that value.
            let condition = if rewrite.is_assumed {
                format!("the brokers and the controllers have the same {MIN_ISR_KEY}")
            } else {
                format!("the brokers' {MIN_ISR_KEY} is {}", rewrite.default)
            };
            return format!("If {condition}, {}", parts.join(", and "));
        }
        self.affirm(&parts.join(", and "))
    }

    fn headline_without_changes(&self) -> String {
        let Preflight { request, steps, .. } = self.preflight;
        // Lowering a single feature says nothing about the others.
        let Some(release) = request.release_metadata_version.and(request.rollback_release) else {
            let reason = format!("the cluster is already at {}", self.describe_target());
            if self.is_proven {
                return format!("Yes, but nothing would change: {reason}");
            }
            return self.affirm(&reason);
        };
        let how = if steps.is_empty() {
            " without a feature update"
        } else {
            ", but only after these steps"
        };
        self.affirm(&format!("the nodes can go back to Kafka {release}{how}"))
    }

    /// The requested target, or the part of it that is refused.
    fn describe_target(&self) -> String {
        let is_relevant =
            |verdict: &&FeatureVerdict| self.main_verdict.accepted || !verdict.is_accepted();
        let verdicts: Vec<&FeatureVerdict> =
            self.main_verdict.verdicts.iter().filter(is_relevant).collect();
        // People know a release by its metadata.version.
        match verdicts.iter().find(|verdict| verdict.change.feature == METADATA_VERSION) {
            Some(main) if self.preflight.request.release_metadata_version.is_some() => {
                format_change(main)
            }
            _ => join_and(verdicts.into_iter().map(format_change)),
        }
    }

    /// Only a check that passes begins with a yes.
    fn affirm(&self, clause: &str) -> String {
        if self.is_proven {
            return format!("Yes: {clause}");
        }
        format!("Going by what was read, {clause}")
    }
}

fn required_kafka_label(kind: RetirementKind) -> &'static str {
    if kind == RetirementKind::Decommission { KafkaVariant::Patched.label() } else { "Kafka" }
}

pub(crate) fn format_level(feature: &str, level: i16) -> String {
    if feature == METADATA_VERSION {
        metadata_version_name(level).into_owned()
    } else {
        level.to_string()
    }
}

fn format_change(verdict: &FeatureVerdict) -> String {
    format!(
        "{} {}",
        verdict.change.feature,
        format_level(&verdict.change.feature, verdict.change.level)
    )
}

pub(super) fn describe_condition(condition: UpdateCondition) -> String {
    let releases = format!("Kafka {KRAFT_VERSION_UPGRADE_SINCE}");
    match condition {
        UpdateCondition::NoEffect => {
            format!("{KRAFT_VERSION} stays 0, because only {releases} and later raise it")
        }
        UpdateCondition::EveryVoterUp => {
            format!(
                "{KRAFT_VERSION} is raised only while every voter is up with {releases} or later"
            )
        }
    }
}

/// The nodes that have these configs; a file represents a node that is not registered.
pub(crate) fn format_nodes_with_configs(problems: &[&ConfigProblem]) -> String {
    let nodes: Vec<BlockingNode> = problems.iter().filter_map(|problem| problem.node).collect();
    let mut files: Vec<_> =
        problems.iter().filter(|p| p.node.is_none()).filter_map(|p| p.file.as_ref()).collect();
    files.dedup();
    let files = files.into_iter().map(|file| format!("the node of {file}"));
    join_and((!nodes.is_empty()).then(|| format_nodes(nodes)).into_iter().chain(files))
}

/// Whether a node is in use and merely runs an older release.
fn only_needs_upgrade(blocker: &Blocker) -> bool {
    blocker.status.is_none()
        && matches!(
            blocker.cause,
            BlockerCause::Registration | BlockerCause::Software | BlockerCause::TooOld
        )
}

pub(crate) fn format_blockers<'a>(blockers: impl IntoIterator<Item = &'a Blocker>) -> String {
    format_nodes(blockers.into_iter().map(|blocker| blocker.node))
}

/// Groups the nodes that one sentence can describe.
pub(crate) fn group_blockers(blockers: &[Blocker]) -> Vec<Vec<&Blocker>> {
    let mut groups: BTreeMap<_, Vec<&Blocker>> = BTreeMap::new();
    for b in blockers {
        groups.entry((b.status, b.cause, b.release, &b.feature, b.range)).or_default().push(b);
    }
    groups.into_values().collect()
}

/// What follows the names of a group of nodes:
/// `last registered on 2026-03-02 with Kafka 3.9 (levels 1 to 21)`.
pub(crate) fn describe_block_reason(group: &[&Blocker]) -> String {
    let Some(Blocker { cause, feature, range, release, status, .. }) = group.first() else {
        return String::new();
    };
    let by_number = |one, many| if group.len() == 1 { one } else { many };
    let levels = match range {
        Some((min, max)) if feature == METADATA_VERSION => format!("levels {min}-{max}"),
        Some((min, max)) => format!("{feature} {min}-{max}"),
        None => format!("no {feature}"),
    };
    let software = match (release, range) {
        (Some(release), Some((_, max)))
            if feature == METADATA_VERSION && Some(*max) < latest_production_level(*release) =>
        {
            format!("a development build of Kafka {release} ({levels})")
        }
        (Some(release), _) => format!("Kafka {release} ({levels})"),
        (None, _) => levels,
    };
    let is = by_number("is", "are");
    match cause {
        BlockerCause::Software => format!("runs {software}"),
        BlockerCause::TooOld => {
            format!(
                "last registered with Kafka {}",
                release.map(|release| release.to_string()).unwrap_or_default()
            )
        }
        BlockerCause::NotRegistered => format!("{is} among the voters, but not registered"),
        BlockerCause::DecommissionedVoter => {
            format!("{is} decommissioned, but still among the voters")
        }
        BlockerCause::Registration => {
            let times = group
                .iter()
                .filter_map(|blocker| blocker.registered)
                .filter(|since| since.time.0 >= 0);
            let day = |since: EventTime| {
                ZonedRfc3339(since.time).to_string().chars().take(10).collect::<String>()
            };
            let when = match (times.clone().map(day).min(), times.clone().map(day).max()) {
                // The time of a snapshot says little about a registration.
                _ if times.clone().any(|since| !since.is_exact) => String::new(),
                (Some(first), Some(last)) if first != last => {
                    format!(" between {first} and {last}")
                }
                (_, last) => last.map(|last| format!(" on {last}")).unwrap_or_default(),
            };
            let status = status.map(|status| match status {
                NodeStatus::Down => "down",
                NodeStatus::Decommissioned => "decommissioned",
                NodeStatus::NotAVoter => by_number("no longer a voter", "no longer voters"),
            });
            let status = status.map(|status| format!("{is} {status}, and ")).unwrap_or_default();
            format!("{status}last registered{when} with {software}")
        }
    }
}
