//! Parses the parts whose failure is simulated, and resolves them to nodes and directories.

use crate::ids::Uuid;
use crate::image::Image;
use std::borrow::Cow;
use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;

/// A part of a cluster that can fail.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Part {
    /// A node with all its roles.
    Node(i32),
    Broker(i32),
    Controller(i32),
    /// All brokers of a rack.
    Rack(String),
    /// A log directory of a broker, by its id.
    Directory(Uuid),
}

/// The error for an invalid or unknown part.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NotAPart(String);

impl fmt::Display for NotAPart {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for NotAPart {}

impl FromStr for Part {
    type Err = NotAPart;

    /// Parses `3` (a node), `broker:3`, `controller:3001`, `rack:a`, `rack:"a"` or `directory:ID`.
    fn from_str(text: &str) -> Result<Self, NotAPart> {
        let wrong = || NotAPart("expected ID, broker:ID, controller:ID, rack:NAME or directory:ID".to_owned());
        let id = |text: &str| text.parse().ok().filter(|id| *id >= 0).ok_or_else(wrong);
        match text.split_once(':') {
            None => id(text).map(Self::Node),
            Some(("broker", text)) => id(text).map(Self::Broker),
            Some(("controller", text)) => id(text).map(Self::Controller),
            Some(("rack", name)) => match unquoted(name) {
                Some(name) => Ok(Self::Rack(name)),
                None => Err(NotAPart(
                    "a quoted name needs a closing quote, and quotes inside it must be doubled".to_owned(),
                )),
            },
            Some(("directory", text)) => text.parse().map(Self::Directory).map_err(|_| wrong()),
            Some(_) => Err(wrong()),
        }
    }
}

impl Part {
    /// Parses a comma-separated list. Commas inside double quotes are part of a name.
    ///
    /// # Errors
    /// If any entry is invalid.
    pub fn list(text: &str) -> Result<Vec<Self>, NotAPart> {
        let mut quoted = false;
        let parts = text.split(|c| {
            quoted ^= c == '"';
            c == ',' && !quoted
        });
        parts.map(str::parse).collect()
    }
}

/// Removes optional double quotes around a name. Quotes inside them must be doubled.
fn unquoted(text: &str) -> Option<String> {
    let Some(rest) = text.strip_prefix('"') else {
        return Some(text.to_owned());
    };
    let inner = rest.strip_suffix('"')?;
    let name = inner.replace("\"\"", "\"");
    let quotes = |text: &str| text.matches('"').count();
    (quotes(inner) == quotes(&name).saturating_mul(2)).then_some(name)
}

/// Quotes a rack name if [`Part::list`] requires it.
fn quoted(name: &str) -> Cow<'_, str> {
    match name.contains(['"', ',']) {
        true => format!("\"{}\"", name.replace('"', "\"\"")).into(),
        false => name.into(),
    }
}

impl fmt::Display for Part {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Node(id) => write!(f, "node {id}"),
            Self::Broker(id) => write!(f, "broker {id}"),
            Self::Controller(id) => write!(f, "controller {id}"),
            Self::Rack(name) => write!(f, "rack {}", quoted(name)),
            Self::Directory(id) => write!(f, "directory {id}"),
        }
    }
}

/// The nodes and directories that are assumed to fail.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Gone {
    pub brokers: BTreeSet<i32>,
    /// Log directories that fail individually.
    pub directories: BTreeSet<Uuid>,
    /// Members of the quorum.
    pub controllers: BTreeSet<i32>,
    /// Voters that may or may not be in a failed rack: the metadata has racks only for brokers.
    pub unplaced: BTreeSet<i32>,
}

impl Gone {
    /// Resolves the parts in a cluster.
    ///
    /// # Errors
    /// If a part does not exist. The message lists those that do.
    pub fn of(image: &Image, parts: &[Part]) -> Result<Self, NotAPart> {
        let mut gone = Self::default();
        let voters: BTreeSet<i32> = voters(image).into_iter().collect();
        let cluster = image.cluster();
        let is_broker = |id: &i32| cluster.brokers().contains_key(id);
        let is_controller = |id: &i32| cluster.controllers().contains_key(id) || voters.contains(id);
        for part in parts {
            let found = match part {
                Part::Node(id) => {
                    let (broker, controller) = (is_broker(id), is_controller(id));
                    gone.brokers.extend(broker.then_some(*id));
                    gone.controllers.extend(controller.then_some(*id));
                    broker || controller
                }
                Part::Broker(id) => {
                    gone.brokers.extend(is_broker(id).then_some(*id));
                    is_broker(id)
                }
                Part::Controller(id) => {
                    gone.controllers.extend(is_controller(id).then_some(*id));
                    is_controller(id)
                }
                Part::Rack(name) => {
                    let of_rack = racks(image).filter(|(_, rack)| rack.as_ref() == Some(name));
                    let ids: Vec<i32> = of_rack.map(|(id, _)| id).collect();
                    gone.brokers.extend(&ids);
                    // A combined node is in the rack of its broker.
                    gone.controllers.extend(ids.iter().filter(|id| is_controller(id)));
                    !ids.is_empty()
                }
                Part::Directory(id) => {
                    let of_any = directories(image).any(|(_, all)| all.contains(id));
                    gone.directories.extend(of_any.then_some(*id));
                    let voter = voter_of(image, *id);
                    gone.controllers.extend(voter);
                    // Kafka: ReplicaManager.handleLogDirFailure halts the process that has its metadata there.
                    gone.brokers.extend(voter.filter(is_broker));
                    of_any || voter.is_some()
                }
            };
            if !found {
                return Err(NotAPart(format!("there is no {part}{}", known(image, part))));
            }
        }
        // Kafka: LogManager.handleLogDirFailure halts a broker without any log directory.
        for (id, all) in directories(image) {
            if !all.is_empty() && all.iter().all(|dir| gone.directories.contains(dir)) {
                gone.brokers.insert(id);
                gone.controllers.extend(Some(id).filter(is_controller));
            }
        }
        // Controllers given along with a rack are assumed to be the only ones in it.
        let names_controllers = |part: &Part| match part {
            Part::Controller(_) => true,
            Part::Node(id) => !is_broker(id),
            _ => false,
        };
        let is_rack = |part: &Part| matches!(part, Part::Rack(_));
        if parts.iter().any(is_rack) && !parts.iter().any(names_controllers) {
            let placed = |id: &i32| is_broker(id) || gone.controllers.contains(id);
            gone.unplaced = voters.into_iter().filter(|id| !placed(id)).collect();
        }
        Ok(gone)
    }
}

fn racks(image: &Image) -> impl Iterator<Item = (i32, Option<String>)> {
    image.cluster().brokers().values().map(|broker| {
        let record = image.records().broker(broker.registration);
        let rack = record.and_then(|record| Some(record.rack?.to_str().into_owned()));
        (broker.id, rack)
    })
}

fn directories(image: &Image) -> impl Iterator<Item = (i32, Vec<Uuid>)> {
    image.cluster().brokers().values().map(|broker| {
        let view = image.broker(broker);
        (broker.id, view.map_or_else(Vec::new, |view| view.log_dirs.iter().collect()))
    })
}

/// The voter that has its metadata log in a directory.
fn voter_of(image: &Image, directory: Uuid) -> Option<i32> {
    let voters = &image.quorum().voters()?.voters;
    let voter = voters.iter().find(|voter| voter.directory == directory)?;
    (!directory.is_reserved()).then_some(voter.id.0)
}

/// The voters from the log. In a static quorum, those of the last leader change, or else of quorum-state.
pub(super) fn voters(image: &Image) -> Vec<i32> {
    image.quorum().voter_ids().iter().map(|id| id.0).collect()
}

/// Lists the existing parts of this kind, for the error message.
fn known(image: &Image, part: &Part) -> String {
    const SHOWN: usize = 12;
    let list = |what: &str, mut all: Vec<String>| {
        let more = if all.len() > SHOWN { ", ..." } else { "" };
        all.truncate(SHOWN);
        match all.as_slice() {
            [] => format!("; no {what} are known"),
            all => format!("; {what} are {}{more}", all.join(", ")),
        }
    };
    let brokers = || {
        let ids = image.cluster().brokers().keys();
        list("brokers", ids.map(i32::to_string).collect())
    };
    let voters = || list("voters", voters(image).iter().map(i32::to_string).collect());
    match part {
        Part::Node(_) => brokers() + &voters(),
        Part::Broker(_) => brokers(),
        Part::Controller(_) => voters(),
        Part::Rack(_) => {
            let names: BTreeSet<String> = racks(image).filter_map(|(_, rack)| rack).collect();
            list("racks", names.iter().map(|name| quoted(name).into()).collect())
        }
        Part::Directory(_) => {
            let all = directories(image).flat_map(|(_, all)| all);
            list("directories", all.map(|id| id.to_string()).collect())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parts_are_named_by_what_they_are() {
        for (text, part) in [
            ("3", Part::Node(3)),
            ("broker:3", Part::Broker(3)),
            ("controller:3001", Part::Controller(3001)),
            ("rack:eu:1 a", Part::Rack("eu:1 a".to_owned())),
            ("directory:AAAAAAAAAAAAAAAAAAAAAg", Part::Directory(Uuid::LOST)),
        ] {
            assert_eq!(text.parse(), Ok(part), "{text}");
        }
        for text in ["", "-1", "broker", "broker:x", "disk:1", "directory:d1"] {
            assert!(text.parse::<Part>().is_err(), "{text}");
        }
    }

    #[test]
    fn a_comma_in_double_quotes_belongs_to_the_name() {
        let rack = |name: &str| Part::Rack(name.to_owned());
        for (text, parts) in [
            (r#"rack:"a,b",3"#, vec![rack("a,b"), Part::Node(3)]),
            ("rack:a,rack:b", vec![rack("a"), rack("b")]),
            (r#"rack:"a ""1"", b""#, vec![rack("a \"1\", b")]),
            (r#"rack:"""#, vec![rack("")]),
            (r#"rack:5" pipe"#, vec![rack("5\" pipe")]),
        ] {
            assert_eq!(Part::list(text), Ok(parts), "{text}");
        }
        for text in [r#"rack:"a,b"#, r#"rack:"a"b""#, r#"rack:"""", r#"rack:""#, "3,,4"] {
            assert!(Part::list(text).is_err(), "{text}");
        }
        let odd = rack("a \"1\", b");
        let shown = odd.to_string().replacen("rack ", "rack:", 1);
        assert_eq!(Part::list(&shown), Ok(vec![odd]));
    }
}
