//! Which static configs keep a node of a given release from starting.
//!
//! The checks depend on nothing but the settings and the release. Kafka stops at the first mistake,
//! whereas these find all. A value that is unknown or invalid is left out of the later checks, so
//! that one mistake is reported once.
//!
//! Kafka: `KafkaConfig`, `QuorumConfig`, `ChannelBuilders` and `JaasContext`.

mod flaws;
mod limits;
mod listeners;
mod node;
mod sasl;
mod separators;
mod values;
mod voters;

pub(crate) use flaws::flaws_for_bundle;

use super::{Scope, exact_definition};
use crate::base::problem::Fingerprint;
use crate::base::sort::sort_by_key;
use crate::base::text::named;
use crate::kafka::releases::{NEWEST_RELEASE, Release};
use crate::kafka::secrets::{REDACTED, is_masked_or_from_provider, is_stray_entry, mask_property};
use crate::log::ServerProperties;
use itertools::Itertools as _;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::Hash;

/// Older releases are checked like this one.
pub(crate) const OLDEST_CHECKED_RELEASE: Release = Release::new(3, 5);

const ROLES: &str = "process.roles";
const LISTENERS: &str = "listeners";
const ADVERTISED: &str = "advertised.listeners";
const CONTROLLER_NAMES: &str = "controller.listener.names";
const PROTOCOL_MAP: &str = "listener.security.protocol.map";

named! {
    /// What a mistake violates.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
    #[allow(missing_docs, reason = "each is described where it is reported")]
    pub enum Check {
        Value = "value",
        Variable = "variable",
        Class = "class",
        ByteOrderMark = "byte-order-mark",
        Encoding = "encoding",
        Utf16 = "utf-16",
        Limit = "limit",
        Retention = "retention",
        CleanerBuffer = "cleaner-buffer",
        ConnectionOverrides = "connection-overrides",
        Roles = "roles",
        NodeId = "node-id",
        LogDirs = "log-dirs",
        CordonedDirs = "cordoned-dirs",
        ZooKeeperSetting = "zookeeper-setting",
        ClassicProtocol = "classic-protocol",
        ListenerSyntax = "listener-syntax",
        RepeatedListener = "repeated-listener",
        SharedPort = "shared-port",
        MapSyntax = "map-syntax",
        UnmappedListener = "unmapped-listener",
        ControllerNames = "controller-names",
        ControllerListener = "controller-listener",
        AdvertisedListener = "advertised-listener",
        UnroutableListener = "unroutable-listener",
        InterBrokerListener = "inter-broker-listener",
        EarlyListener = "early-listener",
        NoQuorum = "no-quorum",
        QuorumSyntax = "quorum-syntax",
        UnroutableVoter = "unroutable-voter",
        VoterRole = "voter-role",
        VoterPort = "voter-port",
        AutoJoin = "auto-join",
        SaslMechanism = "sasl-mechanism",
        Kerberos = "kerberos",
        Jaas = "jaas",
    }
}

/// How sure it is that a mistake stops the node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum MistakeCertainty {
    /// It only makes a setting useless, or depends on something else, such as a JAAS file, a plugin
    /// or a start script.
    Doubtful,
    /// It stops only some of the releases that the node may run.
    SomeReleases,
    /// The node would not start.
    Certain,
}

/// One mistake in the static configs of a node. Its texts contain no secrets, but are not escaped.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mistake {
    /// What it violates.
    pub check: Check,
    /// The setting to change.
    pub key: String,
    /// The line of that setting, counted from 1. `None` if it is not set, or not from a file.
    pub line: Option<usize>,
    /// Whether it stops the node.
    pub certainty: MistakeCertainty,
    /// What is wrong, as a clause.
    pub fault: String,
    /// What to write instead, as an instruction.
    pub fix: String,
    /// For an invalid value, the rule that it breaks, such as "it must be 1 or more".
    pub(crate) value_rule: Option<String>,
    /// Tells the same mistake in another file.
    pub(crate) fingerprint: Fingerprint,
}

impl Mistake {
    /// Adds the values that its `fault` depends on, besides its key.
    fn identified_by(&mut self, facts: impl Hash) {
        self.fingerprint = Fingerprint::new((self.fingerprint, facts));
    }
}

/// The static configs of one node.
#[derive(Clone, Debug)]
pub struct Settings<'a> {
    values: BTreeMap<&'a str, &'a str>,
    file: Option<&'a ServerProperties>,
    /// Whether a missing key has its default. Otherwise its value is unknown.
    is_complete: bool,
}

impl<'a> Settings<'a> {
    /// The settings of a `server.properties`, which may be an excerpt.
    pub fn from_file(file: &'a ServerProperties) -> Self {
        Self { values: file.entries().collect(), file: Some(file), is_complete: file.is_complete() }
    }

    /// The settings that a broker reports, which are only some of those that it has.
    pub(crate) fn from_report(reported: impl Iterator<Item = (&'a str, &'a str)>) -> Self {
        let mut values = BTreeMap::new();
        for (key, value) in reported {
            // Brokers report their defaults too, and another release brings its own.
            if !exact_definition(Scope::Broker, key).is_some_and(|known| known.is_default(value)) {
                values.insert(key, value);
            }
        }
        Self { values, file: None, is_complete: false }
    }

    /// The value of each key that is set.
    pub(crate) fn values(&self) -> &BTreeMap<&'a str, &'a str> {
        &self.values
    }

    /// All mistakes for a node of `release`, the most certain first.
    pub fn find_mistakes(&self, release: Release) -> Vec<Mistake> {
        let mut mistakes = self.run_checks(release).mistakes;
        sort_by_key(&mut mistakes, |mistake| Reverse(mistake.certainty));
        mistakes
    }

    /// All mistakes for a node that runs `oldest` or any later release. What the newest release
    /// accepts is not certain.
    pub(crate) fn find_mistakes_since(&self, oldest: Release) -> Vec<Mistake> {
        let in_newest = self.find_mistakes(oldest.max(NEWEST_RELEASE));
        let mut refused_keys = BTreeSet::new();
        for mistake in in_newest.iter().filter(|it| it.certainty == MistakeCertainty::Certain) {
            refused_keys.insert(&mistake.key);
        }

        // A bug in one patch release is no concern for a node that may run any other.
        let mut mistakes = self.find_mistakes(oldest);
        mistakes.retain(|mistake| mistake.certainty != MistakeCertainty::SomeReleases);
        for mistake in &mut mistakes {
            if mistake.certainty == MistakeCertainty::Certain
                && !refused_keys.contains(&mistake.key)
            {
                mistake.certainty = MistakeCertainty::SomeReleases;
                mistake.fault = format!("on Kafka {oldest}, {}", mistake.fault);
                mistake.identified_by(oldest);
            }
        }
        mistakes
    }

    /// Whether a node of `release` would accept this line in place of the one with `old_key`.
    pub(crate) fn accepts_in_place_of(
        &self,
        old_key: &str,
        (key, value): (&str, &str),
        release: Release,
    ) -> bool {
        let mut changed: Settings<'_> = self.clone();
        changed.values.remove(old_key);
        changed.values.insert(key, value);

        let before = self.find_mistakes(release);
        let mut new_mistakes = changed.find_mistakes(release);
        new_mistakes.retain(|new| before.iter().all(|old| old.fingerprint != new.fingerprint));
        !new_mistakes
            .iter()
            .any(|it| it.certainty > MistakeCertainty::Doubtful || it.check == Check::Value)
    }

    /// Whether the node uses SASL and takes its logins from a JAAS file, which is not checked.
    pub(crate) fn needs_jaas_file(&self) -> bool {
        self.run_checks(NEWEST_RELEASE).needs_jaas_file
    }

    fn run_checks(&self, release: Release) -> Checker<'a> {
        let mut checker = Checker {
            settings: self.clone(),
            release: release.max(OLDEST_CHECKED_RELEASE),
            unusable_keys: BTreeSet::new(),
            mistakes: Vec::new(),
            needs_jaas_file: false,
        };
        values::check(&mut checker);
        let roles = node::check(&mut checker);
        let listeners = listeners::check(&mut checker, roles);
        voters::check(&mut checker, roles, &listeners);
        sasl::check(&mut checker, roles, &listeners);
        limits::check(&mut checker, roles);
        separators::check(&mut checker);
        flaws::check(&mut checker);
        checker.mistakes = checker.mistakes.into_iter().unique_by(|it| it.fingerprint).collect();
        checker
    }
}

/// The entries of `process.roles`. Both are false if it is unknown.
#[derive(Clone, Copy, Default)]
struct Roles {
    is_broker: bool,
    is_controller: bool,
}

impl Roles {
    fn are_known(self) -> bool {
        self.is_broker || self.is_controller
    }

    fn is_only_broker(self) -> bool {
        self.is_broker && !self.is_controller
    }

    fn is_only_controller(self) -> bool {
        self.is_controller && !self.is_broker
    }
}

/// The settings as one release reads them, and the mistakes found so far.
struct Checker<'a> {
    settings: Settings<'a>,
    release: Release,
    /// The keys whose values have turned out to be invalid.
    unusable_keys: BTreeSet<String>,
    mistakes: Vec<Mistake>,
    needs_jaas_file: bool,
}

impl<'a> Checker<'a> {
    fn is_at_least(&self, major: u16, minor: u16) -> bool {
        self.release >= Release::new(major, minor)
    }

    fn is_set(&self, key: &str) -> bool {
        self.settings.values.contains_key(key)
    }

    /// Whether a key is known to have its default.
    fn is_unset(&self, key: &str) -> bool {
        self.settings.is_complete && !self.is_set(key) && !self.unusable_keys.contains(key)
    }

    /// The value that is set, trimmed. `None` if it is missing, hidden or invalid.
    fn get(&self, key: &str) -> Option<&'a str> {
        let value = *self.settings.values.get(key)?;
        if self.unusable_keys.contains(key) || is_masked_or_from_provider(Some(value)) {
            return None;
        }
        Some(value.trim_ascii())
    }

    /// Like [`Self::get`], with the default for a key that is unset.
    fn effective(&self, key: &str) -> Option<&'a str> {
        if self.is_unset(key) {
            return exact_definition(Scope::Broker, key)?.default_value();
        }
        self.get(key)
    }

    fn number(&self, key: &str) -> Option<i64> {
        self.effective(key)?.parse().ok()
    }

    fn is_enabled(&self, key: &str) -> bool {
        self.get(key).is_some_and(|value| value.eq_ignore_ascii_case("true"))
    }

    /// The entries of the effective value, without empty ones.
    // Kafka: ConfigDef drops repeated entries from 4.2 on (KIP-1161).
    fn list(&self, key: &str) -> Option<Vec<&'a str>> {
        let entries =
            self.effective(key)?.split(',').map(str::trim_ascii).filter(|it| !it.is_empty());
        Some(if self.is_at_least(4, 2) { entries.unique().collect() } else { entries.collect() })
    }

    /// An entry of the value of `key`, or a placeholder if it could be a secret.
    fn quote(&self, key: &str, entry: &str) -> String {
        let file = self.settings.file;
        let is_stray = file.is_some_and(|file| is_stray_entry(file, key, |it| it == entry));
        match mask_property(key, entry) {
            Some(masked) if !is_stray => masked,
            _ => REDACTED.to_owned(),
        }
    }

    /// Records a mistake that stops the node. If `fault` has other values than `key`, pass them to
    /// [`Mistake::identified_by`].
    #[track_caller]
    fn refuse(
        &mut self,
        check: Check,
        key: &str,
        fault: impl Into<String>,
        fix: impl Into<String>,
    ) -> &mut Mistake {
        self.report(MistakeCertainty::Certain, check, key, fault, fix)
    }

    #[track_caller]
    fn report(
        &mut self,
        certainty: MistakeCertainty,
        check: Check,
        key: &str,
        fault: impl Into<String>,
        fix: impl Into<String>,
    ) -> &mut Mistake {
        let index = self.mistakes.len();
        self.mistakes.push(Mistake {
            check,
            key: key.to_owned(),
            line: self.settings.file.and_then(|file| file.line(key)),
            certainty,
            fault: fault.into(),
            fix: fix.into(),
            value_rule: None,
            fingerprint: Fingerprint::new(key),
        });
        &mut self.mistakes[index]
    }
}
