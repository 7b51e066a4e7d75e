//! Parses the parts whose failure is simulated, and resolves them to nodes and directories.

use crate::base::ids::Uuid;
use crate::evidence::log_dirs::registered_dirs;
use crate::image::Image;
use serde::Serialize;
use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;

/// A part of a cluster that can fail.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Component {
    /// A node with all its roles.
    Node(i32),
    /// The broker role of a node.
    Broker(i32),
    /// The controller role of a node.
    Controller(i32),
    /// All brokers of a rack.
    Rack(String),
    /// A log directory of a broker, by its id.
    Directory(Uuid),
}

impl FromStr for Component {
    type Err = String;

    /// Parses `3` (a node), `broker:3`, `controller:3001`, `rack:a` or `directory:ID`.
    fn from_str(text: &str) -> Result<Self, String> {
        let invalid =
            || "expected ID, broker:ID, controller:ID, rack:NAME or directory:ID".to_owned();
        let id = |text: &str| text.parse().ok().filter(|id| *id >= 0).ok_or_else(invalid);
        match text.split_once(':') {
            None => id(text).map(Self::Node),
            Some(("broker", text)) => id(text).map(Self::Broker),
            Some(("controller", text)) => id(text).map(Self::Controller),
            Some(("rack", name)) => Ok(Self::Rack(name.to_owned())),
            Some(("directory", text)) => text.parse().map(Self::Directory).map_err(|_| invalid()),
            Some(_) => Err(invalid()),
        }
    }
}

impl fmt::Display for Component {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Node(id) => write!(f, "node {id}"),
            Self::Broker(id) => write!(f, "broker {id}"),
            Self::Controller(id) => write!(f, "controller {id}"),
            Self::Rack(name) => write!(f, "rack {name}"),
            Self::Directory(id) => write!(f, "directory {id}"),
        }
    }
}

/// The nodes and directories that are assumed to fail.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct FailedComponents {
    /// What was asked for, such as `rack a`.
    #[serde(rename = "components")]
    pub requested_names: Vec<String>,
    /// Brokers that stop.
    #[cfg_attr(test, schemars(with = "Vec<i32>"))]
    pub brokers: BTreeSet<i32>,
    /// Log directories that fail individually.
    #[cfg_attr(test, schemars(with = "Vec<Uuid>"))]
    pub directories: BTreeSet<Uuid>,
    /// Members of the quorum.
    #[cfg_attr(test, schemars(with = "Vec<i32>"))]
    pub controllers: BTreeSet<i32>,
    /// Voters that may or may not be in a failed rack: the metadata has racks only for brokers.
    #[cfg_attr(test, schemars(with = "Vec<i32>"))]
    #[serde(rename = "unknownRack")]
    pub voters_with_unknown_rack: BTreeSet<i32>,
}

impl FailedComponents {
    /// Resolves the parts in a cluster.
    ///
    /// # Errors
    /// If a part does not exist. The message lists those that do.
    pub fn resolve(image: &Image, components: &[Component]) -> Result<Self, String> {
        let mut failed = Self {
            requested_names: components.iter().map(ToString::to_string).collect(),
            ..Self::default()
        };
        let voters: BTreeSet<i32> = voter_ids(image).into_iter().collect();
        let cluster = image.cluster();
        let is_broker = |id: &i32| cluster.brokers().contains_key(id);
        let is_controller =
            |id: &i32| cluster.controllers().contains_key(id) || voters.contains(id);
        for component in components {
            let found = match component {
                Component::Node(id) => {
                    let broker = is_broker(id);
                    let controller = is_controller(id);
                    if broker {
                        failed.brokers.insert(*id);
                    }
                    if controller {
                        failed.controllers.insert(*id);
                    }
                    broker || controller
                }
                Component::Broker(id) => {
                    if is_broker(id) {
                        failed.brokers.insert(*id);
                    }
                    is_broker(id)
                }
                Component::Controller(id) => {
                    if is_controller(id) {
                        failed.controllers.insert(*id);
                    }
                    is_controller(id)
                }
                Component::Rack(name) => {
                    let in_rack =
                        broker_racks(image).filter(|(_, rack)| rack.as_ref() == Some(name));
                    let ids: Vec<i32> = in_rack.map(|(id, _)| id).collect();
                    failed.brokers.extend(&ids);
                    // A combined node is in the rack of its broker.
                    failed.controllers.extend(ids.iter().filter(|id| is_controller(id)));
                    !ids.is_empty()
                }
                Component::Directory(id) => {
                    let is_log_dir = broker_log_dirs(image).any(|(_, all)| all.contains(id));
                    if is_log_dir {
                        failed.directories.insert(*id);
                    }
                    let voter = find_voter_by_directory(image, *id);
                    failed.controllers.extend(voter);
                    // Kafka: ReplicaManager.handleLogDirFailure halts the process that has its
                    // metadata there.
                    failed.brokers.extend(voter.filter(is_broker));
                    is_log_dir || voter.is_some()
                }
            };
            if !found {
                return Err(format!(
                    "there is no {component}{}",
                    list_known_components(image, component)
                ));
            }
        }
        // Kafka: LogManager.handleLogDirFailure halts a broker without any log directory.
        for (id, all) in broker_log_dirs(image) {
            if !all.is_empty() && all.iter().all(|dir| failed.directories.contains(dir)) {
                failed.brokers.insert(id);
                failed.controllers.extend(Some(id).filter(is_controller));
            }
        }
        // Controllers given along with a rack are assumed to be the only ones in it.
        let names_controllers = |component: &Component| match component {
            Component::Controller(_) => true,
            Component::Node(id) => !is_broker(id),
            _ => false,
        };
        let is_rack = |component: &Component| matches!(component, Component::Rack(_));
        if components.iter().any(is_rack) && !components.iter().any(names_controllers) {
            let has_known_rack = |id: &i32| is_broker(id) || failed.controllers.contains(id);
            failed.voters_with_unknown_rack =
                voters.into_iter().filter(|id| !has_known_rack(id)).collect();
        }
        Ok(failed)
    }
}

fn broker_racks(image: &Image) -> impl Iterator<Item = (i32, Option<String>)> {
    image.cluster().brokers().values().map(|broker| {
        let record = image.records().broker_record(broker.registration);
        let rack = record.and_then(|record| Some(record.rack?.to_str().into_owned()));
        (broker.id, rack)
    })
}

fn broker_log_dirs(image: &Image) -> impl Iterator<Item = (i32, Vec<Uuid>)> {
    image.cluster().brokers().keys().map(|&id| (id, registered_dirs(image, id)))
}

/// The voter that has its metadata log in a directory.
fn find_voter_by_directory(image: &Image, directory: Uuid) -> Option<i32> {
    let voters = &image.quorum().voters()?.voters;
    let voter = voters.iter().find(|voter| voter.directory_id == directory)?;
    (!directory.is_reserved()).then_some(voter.id.0)
}

/// The voters from the log. In a static quorum, those of the last leader change, or else of
/// quorum-state.
pub(super) fn voter_ids(image: &Image) -> Vec<i32> {
    image.quorum().voter_ids().iter().map(|id| id.0).collect()
}

/// Lists the existing parts of this kind, for the error message.
fn list_known_components(image: &Image, component: &Component) -> String {
    const MAX_LISTED: usize = 12;
    let list = |what: &str, mut all: Vec<String>| {
        let more = if all.len() > MAX_LISTED { ", ..." } else { "" };
        all.truncate(MAX_LISTED);
        match all.as_slice() {
            [] => format!("; no {what} are known"),
            all => format!("; {what} are {}{more}", all.join(", ")),
        }
    };
    let brokers = || {
        let ids = image.cluster().brokers().keys();
        list("brokers", ids.map(i32::to_string).collect())
    };
    let voters = || list("voters", voter_ids(image).iter().map(i32::to_string).collect());
    match component {
        Component::Node(_) => brokers() + &voters(),
        Component::Broker(_) => brokers(),
        Component::Controller(_) => voters(),
        Component::Rack(_) => {
            let names: BTreeSet<String> =
                broker_racks(image).filter_map(|(_, rack)| rack).collect();
            list("racks", names.into_iter().collect())
        }
        Component::Directory(_) => {
            let all = broker_log_dirs(image).flat_map(|(_, all)| all);
            list("directories", all.map(|id| id.to_string()).collect())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_each_kind_of_component() {
        for (text, component) in [
            ("3", Component::Node(3)),
            ("broker:3", Component::Broker(3)),
            ("controller:3001", Component::Controller(3001)),
            ("rack:eu:1 a", Component::Rack("eu:1 a".to_owned())),
            ("directory:AAAAAAAAAAAAAAAAAAAAAg", Component::Directory(Uuid::LOST)),
        ] {
            assert_eq!(text.parse(), Ok(component), "{text}");
        }
        for text in ["", "-1", "broker", "broker:x", "disk:1", "directory:d1"] {
            assert!(text.parse::<Component>().is_err(), "{text}");
        }
    }
}
