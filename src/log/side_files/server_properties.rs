//! A node's `server.properties`, for settings that are not in the log.

use super::config_listing::ConfigListing;
use super::java_text::{self, BYTE_ORDER_MARK, Flaw, FlawKind, Property};
use super::{MAX_FILE_SIZE, masked_properties};
use crate::base::error::{Error, ErrorKind, Location, Result};
use crate::log::Log;
use crate::source::{Links, Storage, default_to_current_dir};
use itertools::Itertools as _;
use std::collections::{BTreeMap, HashSet};
use std::path::Path;
use std::sync::Arc;

/// The key of the static voters.
pub(crate) const STATIC_VOTERS_KEY: &str = "controller.quorum.voters";

/// What a bundle calls a node's `server.properties` if that was given, and not found beside its log
/// directory.
pub(crate) const BUNDLED_SERVER_PROPERTIES: &str = "given-server.properties";
/// The same for a file that names another node, and may belong to either.
pub(crate) const BUNDLED_UNMATCHED_PROPERTIES: &str = "unmatched-server.properties";
/// How the name begins for the file of a node whose directories are not in the bundle.
pub(crate) const BUNDLED_OTHER_NODE_PREFIX: &str = "other-node-";

const ID_KEYS: [&str; 2] = ["node.id", "broker.id"];

/// Where a node's static configs were read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Origin {
    File,
    /// A section of `kafka-configs.sh --describe --all`. It shows what the node ran with at some
    /// time, and nothing about its next start.
    Described,
}

/// A `server.properties`, or the static configs that a node has described. Its values can be
/// secrets, so `Debug` shows only the path.
#[derive(Clone, PartialEq, Eq)]
pub struct ServerProperties {
    /// Where the file is.
    pub path: Arc<Path>,
    /// The line and the value of each key. Kafka trims every value, and so does this.
    properties: BTreeMap<String, (usize, String)>,
    /// For each value that is on several lines.
    written_lines: BTreeMap<String, Vec<String>>,
    /// Each file is looked up among all others by this, so it is parsed only once.
    node_id: Option<i32>,
    flaws: Vec<Flaw>,
    is_masked: bool,
    inexact_keys: Vec<String>,
    /// Whether it was among the paths, unlike one of `--server-properties`.
    pub(crate) is_attachment: bool,
    has_original_lines: bool,
    is_known_complete: bool,
    origin: Origin,
    /// For a file, what its node has described.
    described: Option<Arc<Self>>,
}

impl std::fmt::Debug for ServerProperties {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ServerProperties").field("path", &self.path).finish_non_exhaustive()
    }
}

impl ServerProperties {
    /// Where the file may be, relative to a log directory or to the directory above that.
    pub(crate) const USUAL_PATHS: [&str; 3] =
        [BUNDLED_SERVER_PROPERTIES, "server.properties", "config/server.properties"];

    /// The readable file that was copied along with a log, unless it is another node's.
    pub(crate) fn find_beside(log: &Log) -> Option<Self> {
        let storage = log.storage();
        let node_id = log.side_files().meta_properties.as_ref()?.node_id?;
        let dirs = std::iter::successors(storage.parent(log.dir()?), |dir| storage.parent(dir));
        dirs.take(2)
            .flat_map(|dir| Self::USUAL_PATHS.map(|name| dir.join(name)))
            .filter(|path| storage.is_file(path))
            .filter_map(|path| Self::load(storage, &path).ok())
            .find(|file| file.node_id() == Some(node_id.0))
    }

    /// Reads and parses the file.
    ///
    /// # Errors
    /// When it cannot be read, or is not a properties file.
    pub fn read_from_disk(path: &Path) -> Result<Self> {
        Self::load(&Storage::Disk, path)
    }

    /// Like [`Self::read_from_disk`], also from an archive.
    pub(crate) fn load(files: &Storage, path: &Path) -> Result<Self> {
        Self::parse(path, &Self::read_bytes(files, path)?)
    }

    /// Follows a link, such as that of a Kubernetes ConfigMap, except in place of a bundle's copy.
    pub(crate) fn read_bytes(files: &Storage, path: &Path) -> Result<Vec<u8>> {
        let is_bundled = path.ends_with(BUNDLED_SERVER_PROPERTIES)
            || path.ends_with(BUNDLED_UNMATCHED_PROPERTIES)
            || crate::log::file_name(path).starts_with(BUNDLED_OTHER_NODE_PREFIX);
        let links = if is_bundled { Links::Refuse } else { Links::FollowIfPermitted };
        let read = files.read(path, MAX_FILE_SIZE, links);
        read.map_err(|error| Error::new(ErrorKind::Io(error), Location::file(path)))
    }

    /// Whether `path` is a link that the owner of a log directory could have put there. A ConfigMap
    /// is mounted outside of it.
    pub(crate) fn is_link_in_log_dir(files: &Storage, path: &Path) -> bool {
        let mut dirs = path.ancestors().skip(1).take(2);
        files.is_link(path)
            && dirs.any(|dir| {
                files.is_file(&dir.join("meta.properties"))
                    || files.is_dir(&dir.join(crate::log::METADATA_DIR))
            })
    }

    /// Whether a link leads out of the directory in which `path` was found. Those of a ConfigMap
    /// stay inside.
    pub(crate) fn is_link_out_of_its_dir(files: &Storage, path: &Path) -> bool {
        let Some(mut dir) = path.parent() else { return false };
        if dir.ends_with("config") && files.is_link(dir) {
            dir = dir.parent().unwrap_or(dir);
        } else if !files.is_link(path) {
            return false;
        }

        let target = files.canonical(path);
        let is_broken = target == path;
        is_broken || !target.starts_with(files.canonical(default_to_current_dir(dir)))
    }

    /// Parses the content of the file at `path`.
    ///
    /// # Errors
    /// When an escape is invalid, or it is one of Kafka's own listings of configs.
    pub fn parse(path: &Path, bytes: &[u8]) -> Result<Self> {
        if let Some(listing) = ConfigListing::detect(bytes) {
            let error = std::io::Error::new(std::io::ErrorKind::InvalidData, listing.why_no_file());
            return Err(Error::io(error, path));
        }
        let parsed = if java_text::is_utf16(bytes) {
            Ok(parse_id_of_utf16(bytes))
        } else {
            java_text::parse_properties(bytes)
        };
        let mut properties = parsed.map_err(|message| {
            Error::io(std::io::Error::new(std::io::ErrorKind::InvalidData, message), path)
        })?;

        let is_masked = masked_properties::is_masked(bytes);
        let inexact_keys = masked_properties::find_inexact_keys(bytes, &properties);
        let flaws = if java_text::is_utf16(bytes) {
            vec![Flaw::new(FlawKind::Utf16, "", 1)]
        } else if is_masked {
            masked_properties::restore(bytes, &mut properties)
        } else {
            Flaw::find_all(&properties)
        };

        // The last of a repeated key wins.
        let mut written_lines = BTreeMap::new();
        for property in &mut properties {
            written_lines.insert(property.key.clone(), std::mem::take(&mut property.written_lines));
        }
        written_lines.retain(|_, lines| !lines.is_empty());

        let to_entry = |it: Property| (it.key, (it.line, java_text::trim(&it.value).to_owned()));
        let mut file = Self {
            path: path.into(),
            properties: properties.into_iter().map(to_entry).collect(),
            written_lines,
            node_id: None,
            flaws,
            is_masked,
            inexact_keys,
            is_attachment: false,
            has_original_lines: !is_masked,
            is_known_complete: false,
            origin: Origin::File,
            described: None,
        };
        file.node_id = file.parse_node_id();
        Ok(file)
    }

    /// Kafka cannot read such a file, but a shell on Windows may have converted only the copy. So
    /// all of its values are unknown, apart from whose file it is.
    pub(crate) fn is_utf16(&self) -> bool {
        self.flaws.first().is_some_and(|flaw| flaw.kind == FlawKind::Utf16)
    }

    /// These may quote secrets. Use `secrets::reportable_flaws` for any output.
    pub(crate) fn flaws(&self) -> &[Flaw] {
        &self.flaws
    }

    /// Whether it is the copy in a masked bundle.
    pub(crate) fn is_masked(&self) -> bool {
        self.is_masked
    }

    /// Whether a bundle has a value outside ASCII without its encoding, which makes it unknown.
    pub(crate) fn has_inexact_value(&self, key: &str) -> bool {
        self.inexact_keys.iter().any(|it| it == key)
    }

    /// Stands in for the file of a node that is not at hand, and has only its ID.
    pub(crate) fn excerpt(node: i32) -> Self {
        let mut file = Self {
            path: Path::new("").into(),
            properties: BTreeMap::new(),
            written_lines: BTreeMap::new(),
            node_id: None,
            flaws: Vec::new(),
            is_masked: false,
            inexact_keys: Vec::new(),
            is_attachment: false,
            has_original_lines: false,
            is_known_complete: false,
            origin: Origin::File,
            described: None,
        };
        file.edit("node.id", Some(&node.to_string()));
        file
    }

    /// Whether it is a real file, which a node could be started with.
    pub(crate) fn is_file(&self) -> bool {
        self.origin == Origin::File
    }

    /// Whether it is a node's section in the output of `kafka-configs.sh --describe --all`.
    pub(crate) fn is_described(&self) -> bool {
        self.origin == Origin::Described
    }

    /// For a file, the static configs that its node has described. They may differ from it.
    pub(crate) fn described(&self) -> Option<&Self> {
        self.described.as_deref()
    }

    /// What its node has described, whether or not it has a file too.
    pub(crate) fn section(&self) -> Option<&Self> {
        if self.is_described() { Some(self) } else { self.described() }
    }

    /// The static configs that a node has described. Unless they are complete, a key that they
    /// lack may be set.
    pub(crate) fn from_described(
        path: &Path,
        node: i32,
        configs: BTreeMap<String, String>,
        is_complete: bool,
    ) -> Self {
        let mut section = Self {
            path: path.into(),
            is_known_complete: is_complete,
            origin: Origin::Described,
            ..Self::excerpt(node)
        };
        for (key, value) in configs {
            section.properties.entry(key).or_insert((0, java_text::trim(&value).to_owned()));
        }
        section
    }

    /// This file, with what its node has described.
    pub(crate) fn with_described(&self, section: Option<Self>) -> Self {
        Self { described: section.map(Arc::new), ..self.clone() }
    }

    /// Sets a key in memory, or with `None` removes it.
    pub(crate) fn edit(&mut self, key: &str, value: Option<&str>) {
        self.has_original_lines = false;
        self.flaws.retain(|flaw| flaw.key != key);
        self.written_lines.remove(key);
        match value {
            Some(value) => self.properties.insert(key.to_owned(), (0, value.to_owned())),
            None => self.properties.remove(key),
        };
        self.node_id = self.parse_node_id();
    }

    /// Declares that this is no excerpt, however few settings it has.
    #[must_use]
    pub fn into_complete(self) -> Self {
        Self { is_known_complete: self.is_known_complete || self.is_file(), ..self }
    }

    /// The entries of `log.dirs` or `log.dir`. A repeated path counts once, as in Kafka 4.4.0; a
    /// masked entry is no path.
    pub(crate) fn log_dirs(&self) -> Option<Vec<&str>> {
        let mut dirs = self.get_list("log.dirs").or_else(|| self.get_list("log.dir"))?;
        let mut seen = HashSet::new();
        dirs.retain(|dir| !dir.contains('/') || seen.insert(*dir));
        Some(dirs)
    }

    pub(crate) fn is_broker_with_tiered_storage(&self) -> bool {
        let value = self.get("remote.log.storage.system.enable").unwrap_or_default();
        self.is_broker() && value.eq_ignore_ascii_case("true")
    }

    pub(crate) fn is_broker_with_several_log_dirs(&self) -> bool {
        self.is_broker() && self.log_dirs().is_some_and(|dirs| dirs.len() > 1)
    }

    /// `metadata.log.dir` if it is set, then the other `log.dirs`.
    pub(crate) fn metadata_and_log_dirs(&self) -> Vec<&Path> {
        let mut dirs: Vec<_> = self.log_dirs().into_iter().flatten().map(Path::new).collect();
        if let Some(first) = self.get("metadata.log.dir").map(Path::new) {
            if let Some(index) = dirs.iter().position(|dir| *dir == first) {
                dirs.remove(index);
            }
            dirs.insert(0, first);
        }
        dirs
    }

    /// Whether `dir` is one of its log directories, in a copy of a host's file system that has this
    /// file too.
    pub(crate) fn names_copied_dir(&self, dir: &Path) -> bool {
        self.metadata_and_log_dirs().iter().any(|named| {
            let Ok(relative) = named.strip_prefix("/") else { return false };
            let root = dir.ancestors().nth(relative.components().count());
            dir.ends_with(relative) && root.is_some_and(|root| self.path.starts_with(root))
        })
    }

    /// Whether it has the role `broker`, or is an excerpt without any roles.
    pub(crate) fn may_be_of_broker(&self) -> bool {
        self.is_broker() || !self.has_roles()
    }

    /// Whether it seems to be a whole file and no excerpt, so that a missing key has its default.
    pub(crate) fn is_complete(&self) -> bool {
        const NEEDED: [&[&str]; 6] = [
            &["process.roles"],
            &["node.id", "broker.id"],
            &[STATIC_VOTERS_KEY, "controller.quorum.bootstrap.servers"],
            &["controller.listener.names"],
            &["listeners"],
            &["log.dirs", "log.dir"],
        ];
        const ALL_BUT_ONE: usize = NEEDED.len() - 1;
        if self.is_described() {
            return self.is_known_complete;
        }
        let has_any = |keys: &[&str]| keys.iter().any(|key| self.get(key).is_some());
        let count = NEEDED.into_iter().filter(|keys| has_any(keys)).count();

        // An excerpt tends to identify the node and its quorum, and to leave out the listeners.
        let min_count = if self.get("listeners").is_some() { 3 } else { ALL_BUT_ONE };
        !self.is_utf16() && (self.is_known_complete || count >= min_count)
    }

    /// Whether it has `process.roles`, without which a node does not run in KRaft mode.
    pub(crate) fn has_roles(&self) -> bool {
        self.get("process.roles").is_some()
    }

    /// Whether `process.roles` has `broker`.
    pub(crate) fn is_broker(&self) -> bool {
        self.get_list("process.roles").is_some_and(|roles| roles.contains(&"broker"))
    }

    /// Whether `process.roles` has `controller`.
    pub(crate) fn is_controller(&self) -> bool {
        self.get_list("process.roles").is_some_and(|roles| roles.contains(&"controller"))
    }

    /// Whether `process.roles` has `broker`, but not `controller`.
    pub(crate) fn is_only_broker(&self) -> bool {
        self.is_broker() && !self.is_controller()
    }

    /// The name of the listener on which the brokers reach each other.
    pub(crate) fn inter_broker_listener(&self) -> &str {
        let name =
            self.get("inter.broker.listener.name").or(self.get("security.inter.broker.protocol"));
        name.unwrap_or("PLAINTEXT")
    }

    /// The security protocol of a listener, if `listener.security.protocol.map` has it.
    pub(crate) fn listener_protocol(&self, listener: &str) -> Option<&str> {
        let entries = self.get_list("listener.security.protocol.map")?;
        let mut pairs = entries.into_iter().filter_map(|entry| entry.split_once(':'));
        pairs.find(|(name, _)| name.eq_ignore_ascii_case(listener)).map(|(_, protocol)| protocol)
    }

    /// Whether a broker has only PLAINTEXT listeners, on which all clients are User:ANONYMOUS, and
    /// that is a super user.
    pub(crate) fn makes_every_client_a_super_user(&self) -> bool {
        let mut super_users = self.get("super.users").unwrap_or_default().split(';');
        let has_custom_principals =
            self.entries().any(|(key, _)| key.ends_with("principal.builder.class"));
        if !self.is_broker()
            || has_custom_principals
            || !super_users.any(|user| user.trim_ascii() == "User:ANONYMOUS")
        {
            return false;
        }

        let controller_names = self.get_list("controller.listener.names").unwrap_or_default();
        let names = self.addresses("listeners").filter_map(|(name, ..)| name);
        let mut for_clients = names.filter(|name| !controller_names.contains(name)).peekable();
        for_clients.peek().is_some()
            && for_clients.all(|name| self.listener_protocol(name).unwrap_or(name) == "PLAINTEXT")
    }

    /// Its keys and values, in order.
    #[doc(hidden)]
    pub fn entries(&self) -> impl Iterator<Item = (&str, &str)> {
        self.properties.iter().map(|(key, (_, value))| (key.as_str(), value.as_str()))
    }

    pub(crate) fn get(&self, key: &str) -> Option<&str> {
        self.properties.get(key).map(|(_, value)| value.as_str())
    }

    /// The line that sets a key, counted from 1. `None` if it is not set, or the file is masked.
    pub(crate) fn line(&self, key: &str) -> Option<usize> {
        let (line, _) = self.properties.get(key)?;
        self.has_original_lines.then_some(*line)
    }

    /// The lines that backslashes have joined to a value, with their escapes. Empty if it is on one.
    pub(crate) fn written_lines(&self, key: &str) -> &[String] {
        self.written_lines.get(key).map(Vec::as_slice).unwrap_or_default()
    }

    /// The entries of a comma-separated setting.
    #[doc(hidden)]
    pub fn get_list(&self, key: &str) -> Option<Vec<&str>> {
        let entries = self.get(key)?.split(',').map(|it| it.trim_matches(java_text::is_space));
        Some(entries.filter(|entry| !entry.is_empty()).collect())
    }

    /// The entries of a setting, `ID@HOST:PORT`, `LISTENER://HOST:PORT` or `HOST:PORT`, as id or
    /// listener, host and port.
    pub(crate) fn addresses<'a>(
        &'a self,
        key: &str,
    ) -> impl Iterator<Item = (Option<&'a str>, &'a str, u16)> + use<'a> {
        self.get_list(key).into_iter().flatten().filter_map(super::address::split_any)
    }

    /// `node.id`, or its older name `broker.id`.
    pub(crate) fn node_id(&self) -> Option<i32> {
        self.node_id
    }

    fn parse_node_id(&self) -> Option<i32> {
        // Kafka ignores a key after a byte order mark, but it still shows whose file this is.
        let after_mark = |key| self.get(&format!("{BYTE_ORDER_MARK}{key}"));
        let id = ID_KEYS.iter().find_map(|key| self.get(key));
        id.or_else(|| ID_KEYS.iter().find_map(after_mark))?.parse().ok()
    }

    /// Whether it sets an ID that is no number, such as one in quotes or a template's variable.
    pub(crate) fn has_invalid_node_id(&self) -> bool {
        self.node_id().is_none() && ID_KEYS.iter().any(|key| self.get(key).is_some())
    }

    /// Whether it has an ID or roles. The configs of clients share other keys with those of a node.
    pub(crate) fn names_a_node(&self) -> bool {
        self.node_id().is_some() || self.has_roles()
    }

    /// Whether it names a node, or is empty, as after a template has failed.
    pub(crate) fn may_be_of_node(&self) -> bool {
        self.names_a_node() || self.properties.is_empty()
    }

    /// The ids in `controller.quorum.voters`; empty if it is not set. Kafka allows repeated ones.
    ///
    /// # Errors
    /// When the value is not a valid voter list.
    pub(crate) fn static_voters(&self) -> Result<Vec<i32>> {
        let entries = self.get(STATIC_VOTERS_KEY).unwrap_or_default().split(',');
        let ids: std::result::Result<Vec<_>, _> = entries.map(parse_voter_ids).collect();
        ids.map(|ids| ids.into_iter().flatten().unique().collect()).map_err(|_| {
            // The entry is not quoted: a stray backslash may have joined a password to it.
            let message = format!("{STATIC_VOTERS_KEY} must list each voter as ID@HOST:PORT");
            Error::io(std::io::Error::new(std::io::ErrorKind::InvalidData, message), &self.path)
        })
    }
}

fn parse_id_of_utf16(bytes: &[u8]) -> Vec<Property> {
    let ascii = java_text::ascii_of_utf16(bytes);
    let mut properties = java_text::parse_properties(&ascii).unwrap_or_default();
    properties.retain(|property| ID_KEYS.contains(&property.key.as_str()));
    properties
}

/// Parses the ids in a possibly empty voter list: `1@host:9093,2@host:9093`, or just `1,2`.
///
/// # Errors
/// When an entry does not start with an id, or an id is repeated.
// Kafka: QuorumConfig.parseVoterConnections.
pub fn parse_voter_ids(text: &str) -> std::result::Result<Vec<i32>, String> {
    let mut ids = Vec::new();
    for entry in text.split(',').map(str::trim_ascii).filter(|e| !e.is_empty()) {
        let id = entry.split_once('@').map_or(entry, |(id, _)| id);
        let id: i32 = id
            .parse()
            .ok()
            .filter(|id| *id >= 0)
            .ok_or_else(|| format!("{entry:?} is neither ID nor ID@HOST:PORT"))?;
        if ids.contains(&id) {
            return Err(format!("{id} is listed twice"));
        }
        ids.push(id);
    }
    Ok(ids)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn voter_ids_parse_with_or_without_endpoints() {
        assert_eq!(parse_voter_ids("1@a:9093, 2@[::1]:9093"), Ok(vec![1, 2]));
        assert_eq!(parse_voter_ids("3,1,2"), Ok(vec![3, 1, 2]));
        assert_eq!(parse_voter_ids(""), Ok(vec![]));
        for bad in ["a@b:1", "1,1", "-1", "1;2", "@h:1"] {
            assert!(parse_voter_ids(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn static_voters_are_read_from_file() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("server.properties");
        std::fs::write(&path, "node.id=1\ncontroller.quorum.voters = 1@a:1,\\\n  2@b:1\n").unwrap();
        let read = ServerProperties::read_from_disk(&path).unwrap();
        assert_eq!(read.get("node.id"), Some("1"));
        assert_eq!(read.static_voters().unwrap(), [1, 2]);
        std::fs::write(&path, "node.id=1\n").unwrap();
        let read = ServerProperties::read_from_disk(&path).unwrap();
        assert!(read.static_voters().unwrap().is_empty());
        std::fs::write(&path, "controller.quorum.voters=one\n").unwrap();
        let voters = ServerProperties::read_from_disk(&path).unwrap().static_voters();
        assert!(voters.unwrap_err().to_string().contains(STATIC_VOTERS_KEY));
        assert!(ServerProperties::read_from_disk(dir.path()).is_err());
    }
}
