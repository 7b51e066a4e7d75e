//! Flags for facts that are not in the metadata log.

use super::global::GlobalArgs;
use crate::base::error::{Error, Result};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::definition;
use crate::log::{LogOptions, ReadDepth, discover};
use crate::log::{ServerProperties, parse_voter_ids};
use std::path::{Path, PathBuf};

#[derive(Clone, Debug)]
pub(crate) struct Voters(pub(crate) Vec<i32>);

pub(crate) fn parse_voters(text: &str) -> std::result::Result<Voters, String> {
    if text == "none" {
        return Ok(Voters(Vec::new()));
    }
    match parse_voter_ids(text)? {
        ids if ids.is_empty() => Err("expected a list of IDs, or `none` for no voters".to_owned()),
        ids => Ok(Voters(ids)),
    }
}

/// Reads a `server.properties`. Nearly every text file parses as one, so it must contain a Kafka
/// config.
fn read_server_properties(path: &Path) -> Result<ServerProperties> {
    let properties = ServerProperties::read_from_disk(path)?;
    let is_broker_config = |key| definition(ConfigResourceType::BROKER, key).is_some();
    if properties.entries().any(|(key, _)| is_broker_config(key)) {
        return Ok(properties);
    }
    let message = "it has no Kafka node configs; expected a server.properties";
    let error = std::io::Error::new(std::io::ErrorKind::InvalidData, message);
    Err(Error::io(error, path))
}

/// Reads one `server.properties` per node.
pub(crate) fn read_all_server_properties(paths: &[PathBuf]) -> Result<Vec<ServerProperties>> {
    let mut files: Vec<ServerProperties> = Vec::new();
    for path in paths {
        let file = read_server_properties(path)?;
        if let Some(other) = files
            .iter()
            .find(|other| other.node_id().is_some() && other.node_id() == file.node_id())
        {
            let message = format!(
                "it has the same node.id as {}; pass one file per node",
                other.path.display()
            );
            return Err(Error::io(
                std::io::Error::new(std::io::ErrorKind::InvalidData, message),
                path,
            ));
        }
        files.push(file);
    }
    Ok(files)
}

impl GlobalArgs {
    /// The files of `--server-properties`, and those beside the log directories of other nodes at
    /// `path`.
    pub(crate) fn find_server_properties(&self, path: &Path) -> Vec<ServerProperties> {
        let past = self.server_properties_in_series(path);
        let options =
            LogOptions { at: None, partition_depth: ReadDepth::Listing, ..self.log_options() };
        if !past.is_empty() || !may_have_server_properties(path, &options) {
            return self.with_given_properties(past);
        }

        let evidence = self.catalog(&[path.to_owned()]).collect_newest(&[], &options);
        let cluster = evidence.clusters.iter().find(|cluster| cluster.best_node().has_records());
        self.with_given_properties(cluster.map(|it| it.server_properties(&[])).unwrap_or_default())
    }

    /// If `path` has copies from different times, the files that they have for the time of `--at`.
    pub(crate) fn server_properties_in_series(&self, path: &Path) -> Vec<ServerProperties> {
        let Some(at) = self.at else { return Vec::new() };
        let catalog = self.catalog(&[path.to_owned()]);
        let series = catalog.main_series().filter(|series| series.repeats_a_node());
        series.map(|series| series.server_properties_at(at)).unwrap_or_default()
    }

    /// The files of `--server-properties`, followed by those of `found` that are of other nodes.
    pub(crate) fn with_given_properties(
        &self,
        found: Vec<ServerProperties>,
    ) -> Vec<ServerProperties> {
        let mut files = self.server_properties.clone();
        for file in found {
            if files.iter().all(|known| known.node_id() != file.node_id()) {
                files.push(file);
            }
        }
        files
    }
}

/// A quick test, since finding out whose file it is opens every log again.
fn may_have_server_properties(path: &Path, options: &LogOptions) -> bool {
    let Ok(storage) = options.open_storage(path) else { return false };
    let Ok(found) = discover(&storage, path) else { return false };
    if !(found.server_properties_files.is_empty()
        && found.manifests.is_empty()
        && found.archives.is_empty())
    {
        return true;
    }

    // The path may be a log directory, or the metadata directory in it.
    let names = ServerProperties::USUAL_PATHS;
    let mut around =
        std::iter::successors(Some(path.to_owned()), |dir| storage.parent(dir)).take(3);
    around.any(|dir| names.iter().any(|name| storage.is_file(&dir.join(name))))
}
