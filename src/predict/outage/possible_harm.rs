//! What could make an outage harmful after all, because the files do not show it.

use super::{Outage, PossibleHarm};
use crate::base::caveat::CaveatCode;
use crate::base::text::{Thousands, counted, join_with_noun};
use crate::kafka::admin_commands::DESCRIBE_ALL;
use crate::kafka::configs::BOOTSTRAP_SERVERS_KEY;
use crate::model::effective_configs::keys::{BROKER_RACK, Key};
use itertools::Itertools as _;

const ROLES: Key<Vec<String>> = Key::of_node("process.roles");
const BOOTSTRAP_SERVERS: Key<Vec<String>> = Key::of_node(BOOTSTRAP_SERVERS_KEY);

impl PossibleHarm {
    /// That of all these outages together.
    pub(crate) fn of_all(outages: &[Outage<'_>]) -> Self {
        let mut all = Self::default();
        for outage in outages {
            all.merge(outage.possible_harm());
        }
        all
    }
}

impl Outage<'_> {
    /// Empty if it is known to be harmful.
    pub(crate) fn possible_harm(&self) -> PossibleHarm {
        let mut harm = PossibleHarm::default();
        if !self.is_harmful() {
            self.add_harm_to_partitions(&mut harm);
            self.add_harm_to_quorum(&mut harm);
            self.add_harm_of_racks(&mut harm);
            self.add_harm_of_directories(&mut harm);
        }
        harm
    }

    fn add_harm_to_partitions(&self, harm: &mut PossibleHarm) {
        // One more than the largest of these ISRs stops the writes to all of them.
        let mut lowest_harmful = 0;
        for (isr, refuses) in &self.refusals {
            if let Some(unseen) = refuses.unseen() {
                harm.unseen.merge(unseen);
                lowest_harmful = lowest_harmful.max(isr.size + 1);
            }
        }
        if let count @ 1.. = self.possibly_under_min_isr.len() as u64 {
            harm.clauses.push(format!(
                "{} would reject writes with acks=all if the brokers' min.insync.replicas is \
                 {lowest_harmful}",
                counted(Thousands(count), "partition", "partitions")
            ));
        }

        if let count @ 1.. = self.harmed_if_unclean {
            let _ = self.cluster.unclean_policy.by_default().open_all(&mut harm.unseen);
            harm.other_conditions.insert("the controllers allow no unclean elections".into());
            harm.clauses.push(format!(
                "{} would lose the next leader if the controllers allow unclean elections",
                counted(Thousands(count), "offline partition", "offline partitions")
            ));
        }
    }

    fn add_harm_to_quorum(&self, harm: &mut PossibleHarm) {
        if self.quorum.needs_possible_brokers() {
            let ids = &self.quorum.possible_brokers;
            self.open_on_each(ROLES, ids, harm);
            harm.other_conditions.insert("every voter is a controller".into());
            harm.clauses.push(format!(
                "the controllers would lose their majority if {} {}",
                join_with_noun("voter", ids),
                if ids.len() == 1 { "is only a broker" } else { "are only brokers" }
            ));
        }

        let mut brokers = Vec::from_iter(self.assumptions.reach_other_voters.iter().copied());
        brokers.retain(|broker| self.cluster.routes.may_bootstrap_from_any(*broker));
        if !brokers.is_empty() {
            self.open_on_each(BOOTSTRAP_SERVERS, &brokers, harm);
            harm.other_conditions.insert(format!("{BOOTSTRAP_SERVERS_KEY} lists every voter"));
            harm.clauses.push(format!(
                "{} could be cut off from the quorum if {BOOTSTRAP_SERVERS_KEY} lists no other \
                 voter",
                join_with_noun("broker", &brokers)
            ));
        }
    }

    /// These keys differ from node to node, so only a node's own configs settle them.
    fn open_on_each(&self, key: Key<Vec<String>>, nodes: &[i32], harm: &mut PossibleHarm) {
        let mut unset = Vec::new();
        for &node in nodes {
            match self.cluster.configs.with_own_file(node).get(key, node).unseen() {
                Some(unseen) => harm.unseen.merge(unseen),
                None => unset.push(node),
            }
        }
        if !unset.is_empty() {
            let summary = format!(
                "no file that was passed sets {} for {}. Pass the files that these nodes run with, \
                 or the output of `{DESCRIBE_ALL}`, with --server-properties",
                key.name,
                join_with_noun("node", &unset)
            );
            harm.add_doubt(CaveatCode::UnknownConfigs, summary);
        }
    }

    /// Few clusters are built to lose a rack, so this counts only for one that was asked about.
    fn add_harm_of_racks(&self, harm: &mut PossibleHarm) {
        let voters = &self.quorum.voters_with_unknown_rack;
        let Some(first) = voters.first() else { return };
        if self.quorum.has_majority.is_some() || self.failed.is_one_of_each {
            return;
        }

        let needed = self.quorum.votes() + 1 - self.quorum.majority;
        let controllers = join_with_noun("controller", voters);
        let which = match (needed, voters.len()) {
            (_, 1) => format!("{controllers} is"),
            (1, _) => format!("one of {controllers} is"),
            (needed, all) if needed >= all => format!("{controllers} are"),
            (needed, _) => format!("{needed} of {controllers} are"),
        };
        let racks = if self.failed.racks.len() == 1 { "that rack" } else { "those racks" };
        harm.clauses.push(format!("the quorum would lose its majority if {which} in {racks}"));

        let parts = self.failed.racks.iter().map(|rack| format!("rack:{rack}")).join(",");
        let names = format!(
            "Name the controllers in {racks}, as in `{parts},controller:{first}`. If there are \
             none, name only the brokers: `{}`",
            self.failed.brokers.iter().join(",")
        );
        let rack_of = |id: i32| self.cluster.configs.with_own_file(id).get(BROKER_RACK, id);
        let summary = if voters.iter().all(|id| rack_of(*id).known().is_some()) {
            format!("no rack is set in the configs of {controllers}. {names}")
        } else {
            format!(
                "no rack is known for {controllers}. {names}. If each controller sets broker.rack, \
                 you can pass their configs with --server-properties instead"
            )
        };
        harm.add_doubt(CaveatCode::UnknownConfigs, summary);
    }

    fn add_harm_of_directories(&self, harm: &mut PossibleHarm) {
        if self.is_harmful_if_halted {
            let brokers = Vec::from_iter(self.failed.brokers_that_may_halt.iter().copied());
            let brokers = join_with_noun("broker", &brokers);
            harm.clauses.push(format!(
                "{brokers} would stop if that directory has the metadata log, and partitions or \
                 the quorum could then be harmed"
            ));
            let summary = format!(
                "the metadata does not say which directory has a broker's metadata log. Ask again \
                 with the log directories of {brokers}"
            );
            harm.add_doubt(CaveatCode::NotRead, summary);
        }

        if self.includes_fenced_replica_of_offline_partition() {
            harm.clauses.push("an offline partition would lose a replica that it may need".into());
            let summary = "the metadata does not show which replica of an offline partition has \
                its messages. Keep every replica until the partition has a leader again";
            harm.add_doubt(CaveatCode::NotRead, summary);
        }
    }

    /// Whether a failed broker that is fenced already has a replica of an offline partition.
    fn includes_fenced_replica_of_offline_partition(&self) -> bool {
        let image = self.cluster.image;
        if !self.includes_fenced_broker() || image.topics().partition_counts().offline == 0 {
            return false;
        }

        let partitions = image.topics().iter().flat_map(|topic| topic.partitions());
        partitions.filter(|partition| partition.is_offline()).any(|partition| {
            let mut replicas = image.partition_view(partition).replicas.iter();
            replicas.any(|id| self.failed.brokers.contains(&id))
        })
    }
}
