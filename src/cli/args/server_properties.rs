//! Flags for facts that are not in the metadata log.

use crate::base::error::{Error, Result};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::definition;
use crate::log::{ServerProperties, parse_voter_ids};
use std::path::{Path, PathBuf};

#[derive(Clone, Debug)]
pub(crate) struct Voters(pub(crate) Vec<i32>);

pub(crate) fn parse_voters(text: &str) -> std::result::Result<Voters, String> {
    if text == "none" {
        return Ok(Voters(Vec::new()));
    }
    match parse_voter_ids(text)? {
        ids if ids.is_empty() => Err("no id is given; `none` means no voters".to_owned()),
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
                "it has the same node.id as {}; give one file per node",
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
