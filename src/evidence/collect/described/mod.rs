//! The output of `kafka-configs.sh --describe --all` as a source of static configs.
//!
//! It shows what nodes ran with, but not when. So a node's section is never its
//! [`Node::config`](crate::evidence::Node), and only [`Cluster::static_configs`] hands it out. Any
//! value may be the secret of a config provider, so all are masked on reading, as in a bundle.

mod parse;
mod registration;

use crate::base::error::{Error, Location, Result};
use crate::base::text::{join_with_noun, reject_utf16};
use crate::evidence::{Cluster, Evidence};
use crate::image::Image;
use crate::kafka::secrets::{REDACTED, is_masked_or_from_provider, mask_in_file};
use crate::log::{BUNDLED_DESCRIBED_CONFIGS, ServerProperties};
use crate::source::{Links, Storage};
use encoding_rs_io::DecodeReaderBytes;
use itertools::Itertools as _;
use parse::{MAX_SECTIONS, Section, parse_sections};
use registration::{NO_SUCH_NODE, why_not_of_cluster};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io::{self, Read as _};
use std::path::Path;

/// A node takes 40 KiB, and twice that in UTF-16.
const MAX_FILE_BYTES: u64 = 64 << 20;

/// The content of [`BUNDLED_DESCRIBED_CONFIGS`].
#[derive(Serialize, Deserialize)]
struct Bundled {
    nodes: Vec<Section>,
}

/// Reads the output of `kafka-configs.sh`, or what a bundle has kept of it.
pub(crate) fn load_described_configs(
    storage: &Storage,
    path: &Path,
) -> Result<Vec<ServerProperties>> {
    let read = storage.read(path, MAX_FILE_BYTES, Links::FollowIfPermitted);
    parse_described_configs(path, &read.map_err(|error| Error::io(error, path))?)
}

/// Returns the static configs of each node in the content of the file at `path`.
///
/// # Errors
/// When it shows no node's static configs, or leaves open whose they are.
pub fn parse_described_configs(path: &Path, bytes: &[u8]) -> Result<Vec<ServerProperties>> {
    let sections = read_sections(path, bytes).map_err(|error| Error::io(error, path))?;
    Ok(sections.into_iter().map(|section| to_masked_configs(path, section)).collect())
}

fn read_sections(path: &Path, bytes: &[u8]) -> io::Result<Vec<Section>> {
    if path.ends_with(BUNDLED_DESCRIBED_CONFIGS) {
        // The error of the parser may quote a value.
        let bundled = serde_json::from_slice::<Bundled>(bytes).ok();
        let nodes = bundled.map(|it| it.nodes).filter(|nodes| nodes.len() <= MAX_SECTIONS);
        return nodes.ok_or_else(|| io::Error::other("it is damaged; create the bundle again"));
    }

    let mut decoded = Vec::new();
    DecodeReaderBytes::new(bytes).read_to_end(&mut decoded)?;
    reject_utf16(&decoded)?;
    parse_sections(&String::from_utf8_lossy(&decoded)).map_err(io::Error::other)
}

fn to_masked_configs(path: &Path, section: Section) -> ServerProperties {
    let Section { node_id, is_complete, configs } = section;
    let plain = ServerProperties::from_described(path, node_id, configs, is_complete);
    let masked =
        plain.entries().filter_map(|(key, _)| Some((key.to_owned(), mask_in_file(&plain, key)?)));
    ServerProperties::from_described(path, node_id, masked.collect(), is_complete)
}

/// What a bundle stores of the described configs among `configs`. `None` if there are none.
pub(crate) fn format_described_configs(configs: &[ServerProperties]) -> Option<Vec<u8>> {
    let mut nodes = Vec::new();
    for section in configs.iter().filter_map(ServerProperties::section) {
        let entries = section.entries().map(|(key, value)| (key.to_owned(), value.to_owned()));
        nodes.push(Section {
            node_id: section.node_id()?,
            is_complete: section.is_complete(),
            configs: entries.collect(),
        });
    }
    if nodes.is_empty() {
        return None;
    }
    serde_json::to_vec_pretty(&Bundled { nodes }).ok()
}

/// Adds a section, unless `sections` show as much of its node already. A combined node is in the
/// output for brokers and in that for controllers.
///
/// # Errors
/// When they have other values for its node.
pub(crate) fn add_section(
    sections: &mut Vec<ServerProperties>,
    section: ServerProperties,
) -> Result<()> {
    let Some(known) = sections.iter_mut().find(|it| it.node_id() == section.node_id()) else {
        sections.push(section);
        return Ok(());
    };
    if contradicts(known, &section) || contradicts(&section, known) {
        let id = section.node_id().unwrap_or_default();
        let problem = if known.path == section.path {
            format!("it has node {id} twice, with different configs")
        } else {
            format!("it has other configs for node {id} than {}", known.path.display())
        };
        let next_step = "pass only the newest output";
        return Err(Error::unusable(&problem, next_step, Location::file(&*section.path)));
    }

    let knowledge = |it: &ServerProperties| (it.is_complete(), it.entries().count());
    if knowledge(&section) > knowledge(known) {
        *known = section;
    }
    Ok(())
}

/// Whether `other` shows that a config of `one` is unset, or has another value.
fn contradicts(one: &ServerProperties, other: &ServerProperties) -> bool {
    one.entries().any(|(key, value)| match other.get(key) {
        Some(other) => value != other && value != REDACTED && other != REDACTED,
        None => other.is_complete(),
    })
}

/// The entries of `preferred`, and what only `others` have. A node with a file and a section has
/// one entry for both.
pub(crate) fn combine_configs(
    preferred: &[ServerProperties],
    others: &[ServerProperties],
) -> Vec<ServerProperties> {
    let mut sections = BTreeMap::new();
    for section in preferred.iter().chain(others).filter_map(ServerProperties::section) {
        sections.entry(section.node_id()).or_insert(section);
    }

    let mut files = Vec::from_iter(preferred.iter().filter(|it| it.is_file()));
    for file in others.iter().filter(|it| it.is_file()) {
        if preferred.iter().all(|known| !known.is_file() || known.node_id() != file.node_id()) {
            files.push(file);
        }
    }

    let mut combined = Vec::new();
    for file in &files {
        let section = sections.get(&file.node_id());
        combined.push(file.with_described(section.map(|it| hide_provided_text(it, file))));
    }
    sections.retain(|id, _| files.iter().all(|file| file.node_id() != *id));
    combined.extend(sections.into_values().cloned());
    combined
}

/// A text that the file takes from a config provider is kept out of it on purpose.
fn hide_provided_text(section: &ServerProperties, file: &ServerProperties) -> ServerProperties {
    let mut section = section.clone();
    for (key, _) in file.entries().filter(|(_, value)| value.contains("${")) {
        let is_text = |value: &str| value.parse::<i64>().is_err() && value.parse::<bool>().is_err();
        if section.get(key).is_some_and(is_text) {
            section.edit(key, Some(REDACTED));
        }
    }
    section
}

impl ServerProperties {
    /// What a start or a guard may rely on: the files. Of what was described, they keep only what
    /// can contradict them, and nothing that would fill a gap.
    pub(crate) fn only_files(all: &[Self]) -> Vec<Self> {
        let mut files = Vec::new();
        for file in all.iter().filter(|it| it.is_file()) {
            let mut section = if file.is_complete() { file.described().cloned() } else { None };
            if let Some(section) = &mut section {
                for (key, value) in file.entries() {
                    if is_masked_or_from_provider(Some(value)) {
                        section.edit(key, Some(REDACTED));
                    }
                }
            }
            files.push(file.with_described(section));
        }
        files
    }
}

impl Cluster {
    /// The `server.properties` of its nodes, followed by the `given` ones of other nodes.
    pub(crate) fn server_properties(&self, given: &[ServerProperties]) -> Vec<ServerProperties> {
        if self.described_configs.is_empty() {
            return self.files(given);
        }
        ServerProperties::only_files(&self.static_configs(given))
    }

    /// Whether `--assume` was given.
    pub(crate) fn has_assumed_configs(&self) -> bool {
        !self.best_node().log.options().internal.assumed_configs.is_empty()
    }

    /// Whether any output of `kafka-configs.sh` was passed for its nodes.
    pub(crate) fn has_described_configs(&self) -> bool {
        !self.described_configs.is_empty()
    }

    /// All that shows the static configs of its nodes, with the `given` files of other nodes. This
    /// is for questions; a start or a guard takes [`Cluster::server_properties`].
    pub(crate) fn static_configs(&self, given: &[ServerProperties]) -> Vec<ServerProperties> {
        combine_configs(&self.files(given), &self.described_configs)
    }

    /// A section that was `given` takes the place of one that was `found`.
    fn set_described_configs(
        &mut self,
        given: Vec<ServerProperties>,
        found: Vec<ServerProperties>,
        notes: &mut Vec<String>,
    ) {
        let mut added = Vec::new();
        let mut disputed = Vec::new();
        for section in &found {
            let id = section.node_id();
            if let Some(used) = given.iter().find(|it| it.node_id() == id) {
                if contradicts(used, section) || contradicts(section, used) {
                    let [used, replaced] = [used, section].map(|it| it.path.display());
                    notes.push(format!("{used} takes the place of {replaced}"));
                }
            } else if let Err(error) = add_section(&mut added, section.clone()) {
                notes.push(format!("ignored {error}"));
                disputed.push(id);
            }
        }

        added.retain(|section| !disputed.contains(&section.node_id()));
        self.described_configs = [given, added].concat();
        self.add_rival_sections(found);
    }

    /// Keeps the sections of those nodes for which none is used. They could hide a change.
    fn add_rival_sections(&mut self, sections: Vec<ServerProperties>) {
        let files = self.files(&[]);
        for mut section in sections {
            let id = section.node_id();
            if self.described_configs.iter().any(|used| used.node_id() == id) {
                continue;
            }
            // A bundle carries it.
            if let Some(file) = files.iter().find(|file| file.node_id() == id) {
                section = hide_provided_text(&section, file);
            }
            self.rival_configs.push(section);
        }
    }
}

impl Evidence {
    /// Gives each cluster the sections that fit its metadata.
    pub(super) fn assign_described_configs(
        &mut self,
        given: &[ServerProperties],
        found: &[ServerProperties],
    ) {
        if given.is_empty() && found.is_empty() {
            return;
        }
        for index in 0..self.clusters.len() {
            let image = self.clusters[index].best_node().state().image();
            let [given, mut found] = [given, found].map(|sections| {
                // One that is used for another cluster needs no note.
                let mut sections = sections.to_vec();
                sections.retain(|it| {
                    fits(it, &self.clusters[index])
                        || !self.clusters.iter().any(|other| fits(it, other))
                });
                sections
            });
            let given = select_sections(&given, image, &mut self.config_notes);
            let fitting = select_sections(&found, image, &mut self.config_notes);
            found.retain(|it| why_not_of_cluster(it, image).is_some_and(|why| why != NO_SUCH_NODE));

            self.clusters[index].set_described_configs(given, fitting, &mut self.config_notes);
            self.clusters[index].add_rival_sections(found);
        }
    }
}

fn fits(section: &ServerProperties, cluster: &Cluster) -> bool {
    why_not_of_cluster(section, cluster.best_node().state().image()).is_none()
}

/// The sections that may be of the cluster with this image. `notes` get the reasons for the others.
pub(crate) fn select_sections(
    sections: &[ServerProperties],
    image: &Image,
    notes: &mut Vec<String>,
) -> Vec<ServerProperties> {
    let mut selected = Vec::new();
    let mut ids_by_reason: BTreeMap<_, Vec<i32>> = BTreeMap::new();
    for section in sections {
        match why_not_of_cluster(section, image) {
            Some(why) => {
                ids_by_reason.entry((&section.path, why)).or_default().extend(section.node_id())
            }
            None => selected.push(section.clone()),
        }
    }
    for ((path, why), ids) in ids_by_reason {
        notes.push(format!(
            "ignored {} in {}: {why}, so the output is outdated or from another cluster",
            join_with_noun("node", &ids),
            path.display()
        ));
    }
    notes.extend(describe_excerpts(&selected));
    selected
}

/// A note for each file with sections that lack lines.
fn describe_excerpts(sections: &[ServerProperties]) -> Vec<String> {
    let excerpts = sections.iter().filter(|section| !section.is_complete());
    let mut notes = Vec::new();
    for (path, excerpts) in &excerpts.chunk_by(|section| &section.path) {
        let ids = Vec::from_iter(excerpts.filter_map(ServerProperties::node_id));
        notes.push(format!(
            "{} lacks some lines for {}, so the configs that it does not show are unknown",
            path.display(),
            join_with_noun("node", &ids)
        ));
    }
    notes
}
