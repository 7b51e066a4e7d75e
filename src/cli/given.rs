//! Flags for facts that are not in the metadata log.

use crate::error::{Error, Result};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::definition;
use crate::log::{ServerProperties, voter_ids};
use crate::preflight::VoterSource;
use clap::Args;
use std::path::{Path, PathBuf};

#[derive(Clone, Debug, Args)]
pub(crate) struct GivenArgs {
    /// A node's server.properties, for settings that are not in the log
    #[arg(long, value_name = "FILE")]
    pub(crate) server_properties: Option<PathBuf>,

    /// The ids in controller.quorum.voters; `none` when it is not set
    #[arg(long, value_name = "ID,...", value_parser = voters)]
    pub(crate) voters: Option<Voters>,
}

#[derive(Clone, Debug)]
pub(crate) struct Voters(pub(crate) Vec<i32>);

pub(crate) fn voters(text: &str) -> std::result::Result<Voters, String> {
    if text == "none" {
        return Ok(Voters(Vec::new()));
    }
    match voter_ids(text)? {
        ids if ids.is_empty() => Err("no id is given; `none` means no voters".to_owned()),
        ids => Ok(Voters(ids)),
    }
}

/// Reads a `server.properties`. Nearly every text file parses as one, so it must contain a Kafka config.
pub(crate) fn server_properties(path: &Path) -> Result<ServerProperties> {
    let properties = ServerProperties::read(path)?;
    let is_kafkas = |key| definition(ConfigResourceType::BROKER, key).is_some();
    if properties.keys().any(is_kafkas) {
        return Ok(properties);
    }
    let words = "it has no Kafka node configs; expected a server.properties";
    let error = std::io::Error::new(std::io::ErrorKind::InvalidData, words);
    Err(Error::io(error, path))
}

/// Reads one `server.properties` per node.
pub(crate) fn node_files(paths: &[PathBuf]) -> Result<Vec<ServerProperties>> {
    let mut files: Vec<ServerProperties> = Vec::new();
    for path in paths {
        let file = server_properties(path)?;
        if let Some(other) = files.iter().find(|other| other.node_id().is_some() && other.node_id() == file.node_id()) {
            let message = format!("it has the same node.id as {}; give one file per node", other.path.display());
            return Err(Error::io(std::io::Error::new(std::io::ErrorKind::InvalidData, message), path));
        }
        files.push(file);
    }
    Ok(files)
}

impl GivenArgs {
    /// The file of `--server-properties`.
    pub(crate) fn properties(&self) -> Result<Option<ServerProperties>> {
        self.server_properties.as_deref().map(server_properties).transpose()
    }

    /// The static voters, if a flag gives them.
    pub(crate) fn static_voters(&self) -> Result<Option<(Vec<i32>, VoterSource)>> {
        let properties = self.properties()?;
        if let Some(Voters(ids)) = &self.voters {
            return Ok(Some((ids.clone(), VoterSource::Named)));
        }
        let Some(properties) = properties else {
            return Ok(None);
        };
        let ids = properties.static_voters()?;
        Ok(Some((ids, VoterSource::Config(properties.path))))
    }
}
