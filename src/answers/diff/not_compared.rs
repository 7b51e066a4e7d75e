//! What is selected, but cannot be compared: a file that only one state has, a masked secret, or a
//! file that changed at an unknown time. None of these counts as equal.

use super::DiffQuestion;
use super::blind_spots::ANY_NAME;
use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::text::{join_with_noun, shell_quote};
use crate::diff::{
    Action, RiskCode, RiskSource, is_incomparable, server_properties_differences, sources_of,
};
use crate::image::Image;
use crate::log::ServerProperties;
use crate::model::effective_configs::EffectiveConfigs;
use crate::model::known::KnownImage;
use crate::model::{Id, Kind, RecordSubject};
use itertools::{Itertools as _, iproduct};

impl DiffQuestion<'_, '_> {
    pub(super) fn find_not_compared(&self) -> Vec<Caveat> {
        let mut caveats = Vec::new();
        if self.depends_on_files() {
            match self.describe_file_without_node() {
                Some(summary) => caveats.push(not_compared(summary, !self.gate.is_off())),
                None => caveats.extend([0, 1].into_iter().filter_map(|it| self.unpaired_files(it))),
            }
            caveats.extend(self.unknown_values());
            caveats.extend(self.rival_files());
            caveats.extend(self.edits_without_original());
        }
        caveats.extend(self.unknown_defaults());
        caveats.extend(self.masked_secrets());
        caveats.extend(self.disputed_config());
        caveats
    }

    /// Such a file applies to both states, so its edits would pass unseen.
    fn edits_without_original(&self) -> Option<Caveat> {
        let nodes = &self.sources.nodes_without_earlier_file;
        if nodes.is_empty() {
            return None;
        }
        let summary = format!(
            "not compared: the server.properties of {}; add the current version to {}",
            join_with_noun("node", nodes),
            self.sources.names[0]
        );
        Some(not_compared(summary, self.could_trip_the_gate(RiskSource::StaticConfig)))
    }

    fn rival_files(&self) -> Option<Caveat> {
        let mut nodes = Vec::from_iter(self.sources.nodes_with_rival_files.iter().copied());
        nodes
            .retain(|&id| [ANY_NAME, "log.retention.ms"].iter().any(|it| self.selects_key(id, it)));
        if nodes.is_empty() {
            return None;
        }
        let summary = format!(
            "not compared: the static configs of {}, whose sources contradict each other",
            join_with_noun("node", &nodes)
        );
        Some(not_compared(summary, self.could_trip_the_gate(RiskSource::StaticConfig)))
    }

    /// Only one node was compared, so a config that another one has kept would pass unseen.
    fn disputed_config(&self) -> Option<Caveat> {
        let selection = self.comparison.selection();
        let is_selected = |id: &&Id| selection.selects_object(&RecordSubject::of((*id).clone()));
        // The leftovers of a deleted topic have no effect until its name is used again.
        let [_, after] = self.comparison.states();
        let has_effect = |id: &&Id| matches!(id, Id::Config(topic, _) if after.image().topics().by_name(&topic.name).is_some());
        let selected = Vec::from_iter(self.sources.disputed_configs.iter().filter(is_selected));
        let config = selected.iter().copied().find(has_effect).or(selected.first().copied())?;
        let summary = format!(
            "the nodes in {} disagree on {}, and only one of them was compared; see `kraftlens \
             audit`",
            self.sources.names[1],
            config.describe(None)
        );
        Some(not_compared(
            summary,
            has_effect(&config) && self.could_trip_the_gate(RiskSource::TopicConfig),
        ))
    }

    /// Whether a line of a `server.properties` can be selected, if only because a topic inherits it.
    fn depends_on_files(&self) -> bool {
        self.comparison.selection().can_select(Kind::StaticConfig)
    }

    /// Set if the second state has the file of a node under another `node.id`, or none. Files are
    /// paired by that ID, so nothing in this one was compared.
    fn describe_file_without_node(&self) -> Option<String> {
        if self.comparison.selection().is_cross_cluster {
            return None;
        }
        let [(_, old_files), (after, files)] = self.comparison.sides();
        let is_registered = |id: &i32| has_node(after.image(), *id);
        let count_files = |id: i32| files.iter().filter(|it| it.node_id() == Some(id)).count();

        let mut former_ids = old_files.iter().filter_map(ServerProperties::node_id);
        let node = former_ids.find(|id| is_registered(id) && count_files(*id) == 0)?;
        let stray = files.iter().find(|file| {
            file.node_id().is_none_or(|id| !is_registered(&id) || count_files(id) > 1)
        })?;
        Some(format!(
            "the server.properties of node {node} was not compared, because no file has its \
             node.id any more; check the node.id in {}",
            stray.path.display()
        ))
    }

    /// For the files of one side that the other lacks.
    fn unpaired_files(&self, side: usize) -> Option<Caveat> {
        let sides = self.comparison.sides();
        let (state, files) = sides[side];
        let (other, other_files) = sides[1 - side];
        let is_cross_cluster = self.comparison.selection().is_cross_cluster;
        // Two clusters need not have the same node IDs.
        if is_cross_cluster && !other_files.is_empty() {
            return None;
        }

        let mut ids = Vec::new();
        let mut in_doubt = Vec::new();
        for file in files {
            let Some(id) = file.node_id() else { continue };
            if self.sources.nodes_with_rival_files.contains(&id) {
                continue;
            }
            if other_files.iter().any(|it| it.node_id() == Some(id)) || !self.selects_file(id, file)
            {
                continue;
            }
            ids.push(id);

            // A node that came or went has nothing to compare, and one that reports needs no file.
            let reports = |image| KnownImage::new(image).reports_static_configs(id) == Ok(true);
            let came_or_went =
                !is_member(other.image(), id) && (has_node(state.image(), id) || side == 1);
            let needs_no_file = reports(state.image()) && reports(other.image());
            if !is_cross_cluster && !came_or_went && !needs_no_file {
                in_doubt.push(id);
            }
        }
        if ids.is_empty() {
            return None;
        }

        let mut summary = format!(
            "not compared: the server.properties of {} (no match was found in {})",
            join_with_noun("node", &ids),
            self.sources.names[1 - side]
        );
        // A recovery plan changes no file.
        let is_doubt = !in_doubt.is_empty()
            && !other.image().log().is_recovery_plan()
            && self.could_trip_the_gate(RiskSource::StaticConfig);
        if is_doubt {
            let term = match in_doubt.as_slice() {
                [id] => format!("static-config:{id}/*"),
                ids => format!("static-config:{{{}}}/*", ids.iter().join(",")),
            };
            summary +=
                &format!("; copy it with both states, or add --ignore {}", shell_quote(&term));
        }
        Some(not_compared(summary, is_doubt))
    }

    /// Whether a line that this file has, or could have, is selected.
    fn selects_file(&self, node: i32, file: &ServerProperties) -> bool {
        let mut keys = file.entries().map(|(key, _)| key).chain([ANY_NAME, "log.retention.ms"]);
        keys.any(|key| self.selects_key(node, key))
    }

    fn selects_key(&self, node: i32, key: &str) -> bool {
        let subject = RecordSubject::of(Id::StaticConfig(node, key.into()));
        self.comparison.selection().parts_of(&subject, Action::Changed).has_field("value")
    }

    /// For a file whose encoding leaves open what Kafka reads.
    fn unknown_values(&self) -> Option<Caveat> {
        let [(_, old_files), (_, new_files)] = self.comparison.sides();
        let is_cross_cluster = self.comparison.selection().is_cross_cluster;
        let summary = iproduct!(old_files, new_files)
            .filter(|(old, new)| is_cross_cluster || old.node_id() == new.node_id())
            .find_map(|(old, new)| self.describe_unknown_value(old, new))?;
        Some(not_compared(summary, self.could_trip_the_gate(RiskSource::StaticConfig)))
    }

    fn describe_unknown_value(
        &self,
        old: &ServerProperties,
        new: &ServerProperties,
    ) -> Option<String> {
        let node = new.node_id()?;
        for (file, other) in [(old, new), (new, old)] {
            if file.is_utf16() && self.selects_file(node, other) {
                let path = file.path.display();
                return Some(format!("not compared: {path} is in UTF-16; convert it to UTF-8"));
            }
        }

        let mut keys = new.entries().map(|(key, _)| key);
        let key = keys.find(|key| is_incomparable(key, old, new) && self.selects_key(node, key))?;
        Some(format!(
            "not compared: {key} of node {node} (an older bundle does not record the encoding of a \
             value outside ASCII); check it yourself, and add --ignore {}",
            shell_quote(&format!("static-config:{node}/{key}"))
        ))
    }

    fn could_trip_the_gate(&self, source: RiskSource) -> bool {
        let mut codes = RiskCode::ALL.into_iter();
        codes.any(|code| sources_of(code).contains(&source) && self.would_fail_on(code))
    }

    fn would_fail_on(&self, code: RiskCode) -> bool {
        self.comparison.risk_filter().keeps(code)
            && (self.gate.fails_on_any() || self.gate.is_about(code))
    }

    fn masked_secrets(&self) -> Option<Caveat> {
        let mut hidden = self.comparison.risks_hidden_in_masked_logs();
        hidden.extend(self.comparison.risk_hidden_in_masked_files());
        hidden.dedup();
        if hidden.is_empty() {
            return None;
        }
        if !self.gate.fails_on_any() && !hidden.iter().any(|risk| self.gate.is_about(*risk)) {
            return Some(not_compared("some secrets were not compared: an input is masked", false));
        }

        let mut summary = "an input is masked, and its log does not show whether the secrets \
            changed; compare unmasked files"
            .to_owned();
        // A code that was asked for cannot be ignored.
        let is_in_gate = self.gate.codes().any(|code| hidden.contains(&code));
        if self.comparison.risk_filter().only.is_empty() && !is_in_gate {
            summary += &format!(", or add --ignore {}", hidden.iter().join(","));
        }
        Some(not_compared(summary, true))
    }

    /// Two clusters have no reason to share their static configs.
    fn unknown_defaults(&self) -> Option<Caveat> {
        let mut places = Vec::new();
        let is_named = |risk| self.gate.codes().any(|code| code.includes(risk));
        let unknown = self.comparison.find_unknown_defaults(&is_named);
        for (name, nodes) in self.sources.names.iter().zip(unknown.nodes) {
            if !nodes.is_empty() {
                let nodes = join_with_noun("node", &Vec::from_iter(nodes));
                places.push(format!("from {nodes} in {name}"));
            }
        }
        if places.is_empty() {
            return None;
        }

        let summary = format!(
            "it is unknown what topics inherit {}. Copy each node's server.properties with its \
             cluster's metadata, or add `--assume defaults` if that is true. To compare only the \
             metadata, add `--ignore static-configs`",
            places.join(", and ")
        );
        let is_doubt = unknown.risks.into_iter().any(|code| self.would_fail_on(code));
        Some(Caveat::new(CaveatCode::UnknownConfigs, summary, is_doubt))
    }

    pub(super) fn has_unknown_defaults(&self) -> bool {
        self.not_compared.iter().any(|it| it.code == CaveatCode::UnknownConfigs && it.is_doubt)
    }

    /// Set if a value from a file takes the place of a dynamic config that only one state has. That
    /// is the first state if `action` is `Removed`, and the second for a revert of what was `Added`.
    pub(super) fn relies_on_files(&self, action: Action) -> Option<Caveat> {
        let [_, (after, files)] = self.comparison.sides();
        if files.is_empty() {
            return None;
        }
        let deleted = self.comparison.dynamic_configs(action);
        let configs = deleted.iter().map(|(resource, key)| (resource, &**key));
        let effective = EffectiveConfigs::from_files(after.image(), files);
        effective.any_falls_back_to_file(configs).then(Caveat::files_are_in_use)
    }

    /// Set if a change of a `server.properties` that may be in the period would trip the gate.
    /// Copies show only that it happened between two of them.
    pub(super) fn find_undated_file_change(&self) -> Option<Caveat> {
        let [(_, compared_old), (_, compared_new)] = self.comparison.sides();
        if (compared_old.is_empty() && compared_new.is_empty()) || !self.depends_on_files() {
            return None;
        }

        let [possible_old, possible_new] = &self.sources.possible_files;
        for (old_files, new_files) in iproduct!(possible_old, possible_new) {
            let may_differ = iproduct!(old_files, new_files).any(|(old, new)| {
                old.node_id() == new.node_id()
                    && !server_properties_differences(old, new).is_empty()
            });
            if !may_differ || (old_files == compared_old && new_files == compared_new) {
                continue;
            }

            if self
                .gate
                .is_tripped(&self.comparison.with_other_files(old_files, new_files).totals())
            {
                let summary = "a server.properties changed between two copies, possibly in this \
                    period; see `kraftlens history PATH --only static-configs`";
                return Some(Caveat::doubt(CaveatCode::InexactTimes, summary));
            }
        }
        None
    }
}

fn not_compared(summary: impl Into<String>, is_doubt: bool) -> Caveat {
    Caveat::new(CaveatCode::NotCompared, summary, is_doubt)
}

/// Whether a node is registered, or is a voter.
fn has_node(image: &Image, id: i32) -> bool {
    let cluster = image.cluster();
    cluster.brokers().contains_key(&id)
        || cluster.controllers().contains_key(&id)
        || image.quorum().voter_ids().iter().any(|voter| voter.0 == id)
}

/// A controller stays registered after it has left the quorum, although its file no longer matters.
fn is_member(image: &Image, id: i32) -> bool {
    let may_serve =
        image.cluster().brokers().contains_key(&id) || KnownImage::new(image).may_be_voter(id);
    may_serve && has_node(image, id)
}
