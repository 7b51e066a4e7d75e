//! The proof that a start is safe. It claims this:
//!
//! Started on these directories with these configs, Kafka would keep every message, except those
//! past their retention and those that were still being replicated when a broker stopped.
//!
//! Each part of it comes from one function, which returns that part or a [`MissingProof`]. No part
//! deletes or stops anything. It can only withhold the word "safe", and then says what settles it.

mod cluster;
mod configs;
mod inputs;
mod messages;
mod places;

pub(crate) use cluster::find_nodes_with_absent_log_dirs;
pub(crate) use configs::is_config_whole;

use super::causes::backup_before_start::BackupBeforeStart;
use super::not_checked::{Bearing, NotChecked, Unchecked};
use super::{Cause, Situation};
use crate::base::text::{Detail, ShortForm, to_sentence};
use crate::evidence::Cluster;
use crate::image::Image;
use crate::predict::{Loss, NoLoss, Outcome, Removal, UnknownReason, Verdict};
use cluster::{NoPrecaution, NoProblems, WholeCluster};
use configs::{Configs, Elections};
use inputs::Inputs;
use messages::{NoRemovals, Tails};
use places::Places;

/// All that it takes to call a start safe. Only `Proofs::complete` builds one, and only the
/// module of each part can build that part.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Proof {
    no_loss: NoLoss,
    whole_cluster: WholeCluster,
    no_problems: NoProblems,
    configs: Configs,
    places: Places,
    inputs: Inputs,
    elections: Elections,
    tails: Tails,
    no_removals: NoRemovals,
    no_precaution: NoPrecaution,
    all_checked: AllChecked,
}

impl Verdict<Proof> {
    /// Whether it is safe to start the nodes as they are.
    pub fn is_safe(&self) -> bool {
        matches!(self, Self::Safe(_))
    }
}

/// Why a part of the proof is missing, and what settles it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct MissingProof {
    pub(crate) reason: UnknownReason,
    /// A clause that follows "because".
    cause: String,
    /// An instruction. `None` if the problems or the steps say what to do.
    pub(crate) remedy: Option<String>,
    /// Its entry under "Not checked", unless another entry says the same.
    entry: Option<String>,
    /// The list in the cause or in the entry. The remedy is a step, and is never cut.
    list: Option<Box<ShortForm>>,
}

impl MissingProof {
    pub(super) fn new(reason: UnknownReason) -> Self {
        Self {
            reason,
            cause: reason.code_and_clause().1.to_owned(),
            remedy: None,
            entry: None,
            list: None,
        }
    }

    /// `answer`, with the cause and the remedy.
    pub(crate) fn explain(&self, answer: &str, detail: Detail) -> String {
        let mut text = format!("{answer}, because {}.", self.cause(detail));
        if let Some(remedy) = &self.remedy {
            text += &format!(" {}", to_sentence(remedy));
        }
        text
    }

    pub(crate) fn cause(&self, detail: Detail) -> String {
        detail.shorten(self.cause.clone(), self.list.as_deref())
    }

    fn with_list(self, list: ShortForm) -> Self {
        Self { list: Some(Box::new(list)), ..self }
    }

    fn to_entry(&self) -> Option<NotChecked> {
        let entry = NotChecked::new(Unchecked::Proof(self.reason), self.entry.as_ref()?);
        Some(entry.with_short_form(self.list.as_deref().cloned()))
    }

    fn because(self, cause: String) -> Self {
        Self { cause, ..self }
    }

    pub(super) fn settled_by(self, remedy: impl Into<String>) -> Self {
        Self { remedy: Some(remedy.into()), ..self }
    }

    fn listed_as(self, entry: String) -> Self {
        Self { entry: Some(entry), ..self }
    }
}

type Proven<T> = Result<T, MissingProof>;

/// What the proofs are made from.
pub(super) struct Facts<'a> {
    pub(super) cluster: &'a Cluster,
    pub(super) outcome: &'a Outcome,
    pub(super) causes: &'a [Cause],
    pub(super) situation: &'a Situation,
    /// The state before the shutdown with which the log ends.
    pub(super) before_shutdown: Option<&'a Image>,
    pub(super) backup_before_start: Option<&'a BackupBeforeStart>,
    pub(super) removals: &'a [Removal],
    pub(super) not_checked: &'a [NotChecked],
}

/// Each part of a [`Proof`] except the simulation, or why it is missing.
#[derive(Clone, Debug)]
pub(crate) struct Proofs {
    whole_cluster: Proven<WholeCluster>,
    no_problems: Proven<NoProblems>,
    configs: Proven<Configs>,
    places: Proven<Places>,
    inputs: Proven<Inputs>,
    elections: Proven<Elections>,
    tails: Proven<Tails>,
    no_removals: Proven<NoRemovals>,
    no_precaution: Proven<NoPrecaution>,
    all_checked: Proven<AllChecked>,
}

impl Proofs {
    pub(super) fn gather(facts: &Facts<'_>) -> Self {
        let whole_cluster = cluster::prove_whole_cluster(facts.cluster, facts.outcome);
        // This one can take a pass over all partitions, and decides nothing for a part of a cluster.
        let elections = match &whole_cluster {
            Ok(_) => configs::prove_elections(facts.cluster, facts.before_shutdown),
            Err(doubt) => Err(doubt.clone()),
        };
        Self {
            whole_cluster,
            no_problems: cluster::prove_no_problems(facts.cluster, facts.causes),
            configs: configs::prove_configs(facts.cluster),
            places: places::prove_places(facts.cluster),
            inputs: inputs::prove_inputs(facts.cluster),
            elections,
            tails: messages::prove_tails(&facts.outcome.loss.tails),
            no_removals: messages::prove_no_removals(facts.removals),
            no_precaution: cluster::prove_no_precaution(facts),
            all_checked: prove_all_checked(facts.cluster, facts.not_checked),
        }
    }

    /// The proofs for a start after a plan that deals with every problem, and has this `loss`.
    pub(crate) fn after_steps(&self, causes: &[Cause], loss: &Loss) -> Self {
        let (no_problems, no_precaution) = cluster::prove_by_steps(causes);
        let tails = messages::prove_tails(&loss.tails);
        Self { no_problems, no_precaution: Ok(no_precaution), tails, ..self.clone() }
    }

    /// The proof, or the first of its parts that is missing.
    pub(crate) fn complete(&self, no_loss: NoLoss) -> Proven<Proof> {
        Ok(Proof {
            no_loss,
            whole_cluster: self.whole_cluster.clone()?,
            no_problems: self.no_problems.clone()?,
            configs: self.configs.clone()?,
            places: self.places.clone()?,
            inputs: self.inputs.clone()?,
            elections: self.elections.clone()?,
            tails: self.tails.clone()?,
            no_removals: self.no_removals.clone()?,
            no_precaution: self.no_precaution.clone()?,
            // This comes last, because scripts may accept some of its reasons.
            all_checked: self.all_checked.clone()?,
        })
    }

    /// The verdict, and the doubt behind it if it is unknown.
    pub(super) fn judge(
        &self,
        simulated: &Verdict<NoLoss>,
    ) -> (Verdict<Proof>, Option<MissingProof>) {
        let mut doubt = None;
        let verdict = simulated
            .and_prove(|no_loss| self.complete(no_loss).map_err(|it| doubt.insert(it).reason));

        if let Verdict::Unknown(reason) = *simulated {
            let mut unsimulated = MissingProof::new(reason);
            if reason == UnknownReason::AbsentVoters {
                unsimulated.remedy = self.whole_cluster.clone().err().and_then(|it| it.remedy);
            }
            doubt = Some(unsimulated);
        }
        (verdict, doubt)
    }

    /// Whether every voter and every replica is here, and nothing is wrong with them.
    pub(crate) fn show_intact_cluster(&self) -> bool {
        self.whole_cluster.is_ok() && self.no_problems.is_ok()
    }

    /// The first missing proof that an order or a backup makes up for.
    pub(super) fn first_risk(&self) -> Option<&MissingProof> {
        let doubts = [
            self.no_removals.as_ref().err(),
            self.elections.as_ref().err(),
            self.tails.as_ref().err(),
        ];
        doubts.into_iter().flatten().find(|doubt| doubt.reason.calls_for_steps())
    }

    /// What the proofs about the files leave open. No order and no backup makes up for these.
    pub(crate) fn doubts_about_files(&self) -> impl Iterator<Item = &MissingProof> {
        let doubts = [
            self.configs.as_ref().err(),
            self.places.as_ref().err(),
            self.inputs.as_ref().err(),
            self.all_checked.as_ref().err(),
        ];
        doubts.into_iter().flatten()
    }

    /// The entries under "Not checked" for the proofs that no other entry stands for.
    pub(super) fn entries(&self) -> Vec<NotChecked> {
        let doubts = self.doubts_about_files().chain(self.no_removals.as_ref().err());
        doubts.filter_map(MissingProof::to_entry).collect()
    }
}

/// Every entry under "Not checked" lies outside the claim.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct AllChecked(());

fn prove_all_checked(cluster: &Cluster, entries: &[NotChecked]) -> Proven<AllChecked> {
    let blocking = entries.iter().filter_map(|entry| match entry.kind.bearing() {
        Bearing::BlocksProof(reason) => Some((reason, entry)),
        Bearing::OutsideClaim => None,
    });
    // Someone who uses a proxy or has no configs can accept these two, so they hide no other.
    let first = blocking.min_by_key(|(reason, _)| {
        (*reason == UnknownReason::AbsentConfigs, *reason == UnknownReason::ControllerAddress)
    });

    match first {
        None => Ok(AllChecked(())),
        Some((reason @ UnknownReason::AbsentConfigs, _)) => Err(ask_for_configs(cluster, reason)),
        // Whoever accepts one of the two has not accepted the other.
        Some((UnknownReason::ControllerAddress, _))
            if !cluster.nodes_without_config().is_empty() =>
        {
            let cause = "a server.properties is missing, and a node may not reach the quorum";
            Err(ask_for_configs(cluster, UnknownReason::IncompleteConfigs)
                .because(cause.to_owned()))
        }
        Some((reason @ UnknownReason::ControllerAddress, _)) => Err(MissingProof::new(reason)
            .settled_by(
                "confirm that the controllers' addresses in server.properties lead to them",
            )),
        Some((reason, entry)) => {
            Err(MissingProof::new(reason).because(format!("this was not checked: {entry}")))
        }
    }
}

fn ask_for_configs(cluster: &Cluster, reason: UnknownReason) -> MissingProof {
    let nodes = cluster.node_names(&cluster.nodes_without_config());
    let mut remedy = format!("pass the server.properties of {nodes}");
    if cluster.has_described_configs() {
        remedy += ". The output of kafka-configs.sh cannot prove that a start is safe";
    } else if cluster.has_assumed_configs() {
        remedy += ". An assumption cannot prove that a start is safe";
    }
    MissingProof::new(reason).settled_by(remedy)
}
