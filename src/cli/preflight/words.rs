//! The sentences of `preflight`. Nothing is escaped here.

use crate::image::Image;
use crate::kafka::features::KRAFT_VERSION;
use crate::kafka::levels::{self, LevelText, METADATA_VERSION};
use crate::kafka::releases::Release;
use crate::log::Origin;
use crate::preflight::{
    Action, Answer, Change, Cluster, Condition, Kind, LeaderSource, Loss, Member, Preflight, RELEASE_VERSION,
    RangeSource, Refusal, Remedy, Verdict, VoterSource, Who,
};
use crate::source::RecordRef;
use crate::text::{Rfc3339, listed, shell_word};
use std::collections::BTreeMap;

pub(super) struct Words<'a> {
    image: &'a Image,
    pub(super) cluster: &'a Cluster,
    /// How many replicas each broker holds that is to be unregistered.
    pub(super) replicas: BTreeMap<i32, u64>,
    /// The release of the tools that ask.
    tools: Option<Release>,
}

impl<'a> Words<'a> {
    pub(super) fn new(image: &'a Image, preflight: &'a Preflight) -> Self {
        let actions = preflight.answers.iter().flat_map(|a| a.remedy.iter().flat_map(|r| &r.actions));
        let mut replicas: BTreeMap<i32, u64> = actions
            .filter_map(|action| match action {
                Action::UnregisterBroker { id } => Some((*id, 0)),
                _ => None,
            })
            .collect();
        if !replicas.is_empty() {
            for partition in image.topics().iter().flat_map(|t| t.partitions()) {
                for id in image.partition(partition).replicas.iter() {
                    if let Some(count) = replicas.get_mut(&id) {
                        *count = count.saturating_add(1);
                    }
                }
            }
        }
        let tools = preflight.request.tools(preflight.cluster.local.release);
        Self { image, cluster: &preflight.cluster, replicas, tools }
    }

    pub(super) fn member(&self, who: Who) -> Option<&Member> {
        match who {
            Who::Local => None,
            Who::Broker(id) => self.cluster.brokers.get(&id),
            Who::Controller(id) => self.cluster.controllers.get(&id),
        }
    }

    /// The registration of a node; for the active controller, only if its ranges come from one.
    pub(super) fn registration(&self, who: Who) -> Option<RecordRef> {
        match (who, self.cluster.local.source) {
            (Who::Local, RangeSource::Registration) => self.registration(Who::Controller(self.cluster.local.id()?)),
            _ => self.member(who)?.registration,
        }
    }

    pub(super) fn id(&self, who: Who) -> Option<i32> {
        match who {
            Who::Local => self.cluster.local.id(),
            Who::Broker(id) | Who::Controller(id) => Some(id),
        }
    }

    pub(super) fn fenced(&self, who: Who) -> Option<bool> {
        let broker = matches!(who, Who::Broker(_));
        self.member(who).filter(|_| broker).map(|m| m.fenced)
    }

    pub(super) fn decommissioned(&self, who: Who) -> bool {
        self.member(who).is_some_and(|m| m.decommissioned)
    }

    /// Whether a controller is a voter, as far as voters are known.
    pub(super) fn voter(&self, who: Who) -> Option<bool> {
        let known = self.cluster.live_voters.is_some() || !self.cluster.static_voters.ids.is_empty();
        let id = self.id(who).filter(|_| known)?;
        Some(self.cluster.is_voter(id))
    }

    pub(super) fn lists(&self, who: Who, feature: &str) -> bool {
        match self.member(who) {
            Some(member) => member.ranges.contains_key(feature),
            None => self.cluster.local.ranges.contains_key(feature),
        }
    }

    /// Host and port of each listener.
    pub(super) fn endpoints(&self, who: Who) -> Vec<String> {
        let records = self.image.records();
        let Some(at) = self.registration(who) else {
            return Vec::new();
        };
        if let Some(record) = records.controller(at) {
            let endpoints = record.end_points.iter();
            return endpoints.map(|e| format!("{}:{}", e.host.to_str(), e.port)).collect();
        }
        let record = records.broker(at);
        let endpoints = record.iter().flat_map(|r| r.end_points.iter());
        endpoints.map(|e| format!("{}:{}", e.host.to_str(), e.port)).collect()
    }

    pub(super) fn origin(&self, at: RecordRef) -> Option<Origin> {
        self.image.log().origin(at)
    }

    /// `offset 12 (TIME)`, or `offset 12 or before (TIME)`.
    pub(super) fn since(&self, at: RecordRef) -> Option<String> {
        let origin = self.origin(at)?;
        let or_before = if origin.in_checkpoint { " or before" } else { "" };
        let time = if origin.time.0 < 0 { String::new() } else { format!(" ({})", Rfc3339(origin.time)) };
        Some(format!("offset {}{or_before}{time}", origin.offset))
    }

    pub(super) fn level(feature: &str, level: i16) -> String {
        if feature == METADATA_VERSION { LevelText(level).to_string() } else { level.to_string() }
    }

    pub(super) fn change(&self, change: &Change) -> String {
        let feature = &*change.feature;
        let from = self.cluster.level(feature);
        let to = Self::level(feature, change.level);
        if from == change.level {
            format!("{feature} stays {to}")
        } else if feature == METADATA_VERSION && self.cluster.metadata_version.is_none() {
            format!("{feature} from none to {to}")
        } else {
            format!("{feature} from {} to {to}", Self::level(feature, from))
        }
    }

    /// How Kafka's tools reach the cluster: through a broker that is up, where one is.
    pub(super) fn server(&self) -> String {
        let brokers = self.cluster.brokers.values();
        let broker = brokers.clone().find(|broker| !broker.fenced).or(brokers.clone().next());
        let record = broker.and_then(|broker| self.image.records().broker(broker.registration?));
        let address = record.and_then(|record| {
            let plain = record.end_points.iter().find(|end| end.security_protocol == 0);
            let end = plain.or_else(|| record.end_points.iter().next())?;
            Some(format!("{}:{}", end.host.to_str(), end.port))
        });
        let address = address.unwrap_or_else(|| "BROKER:9092".to_owned());
        format!("--bootstrap-server {}", shell_word(&address))
    }

    /// The command of Kafka that asks for the same.
    pub(super) fn command(&self, wanted: &[String], kind: Kind) -> String {
        let mut command = self.features_tool(kind);
        for word in wanted {
            command.push_str(&match word.split_once('=') {
                None if self.tools.is_some_and(|release| release < RELEASE_VERSION) => {
                    format!(" --metadata {word}")
                }
                None => format!(" --release-version {word}"),
                Some((METADATA_VERSION, level)) => {
                    // The tool takes numbers only.
                    let level = levels::parse_level(level).map_or_else(|| level.to_owned(), |l| l.level.to_string());
                    format!(" --feature {METADATA_VERSION}={level}")
                }
                Some(_) => format!(" --feature {}", shell_word(word)),
            });
        }
        command
    }

    /// The commands that ask for these changes, one for each direction.
    pub(super) fn commands(&self, changes: &[Change]) -> Vec<String> {
        let one = |kind| {
            let mut wanted = changes.iter().filter(|change| change.kind == kind).peekable();
            wanted.peek()?;
            let flags = wanted.map(|change| shell_word(&format!("{}={}", change.feature, change.level)).into_owned());
            let flags = flags.map(|flag| format!(" --feature {flag}"));
            Some(self.features_tool(kind) + &flags.collect::<String>())
        };
        [Kind::SafeDowngrade, Kind::UnsafeDowngrade, Kind::Upgrade].into_iter().filter_map(one).collect()
    }

    fn features_tool(&self, kind: Kind) -> String {
        let how = match kind {
            Kind::Upgrade => "upgrade",
            Kind::SafeDowngrade => "downgrade",
            Kind::UnsafeDowngrade => "downgrade --unsafe",
        };
        format!("kafka-features.sh {} {how}", self.server())
    }

    /// Which software decides.
    pub(super) fn local(&self) -> String {
        let local = &self.cluster.local;
        let who = match local.leader {
            Some(leader) => {
                let from = match leader.source {
                    LeaderSource::Log(at) => self.since(at).map(|s| format!(" since {s}")),
                    LeaderSource::QuorumState => Some(" (quorum-state)".to_owned()),
                };
                format!("controller {}, leader of epoch {}{}", leader.id, leader.epoch, from.unwrap_or_default())
            }
            None => "the active controller, which is unknown here".to_owned(),
        };
        let (min, max) = local.ranges.get(METADATA_VERSION).copied().unwrap_or((0, 0));
        let release = local.release.map_or_else(|| "an unknown release of Kafka".to_owned(), |r| format!("Kafka {r}"));
        let why = match local.source {
            RangeSource::Given => "from --release",
            RangeSource::Registration => "from its registration",
            RangeSource::Brokers => "assumed from the newest broker; override with --release",
            RangeSource::NoLeader | RangeSource::NotRegistered | RangeSource::Permissive => {
                "assumed to be the newest known release; override with --release"
            }
        };
        format!("{who}, with {release} (levels {min} to {max}), {why}")
    }

    /// Which voters must be registered.
    pub(super) fn voters(&self) -> String {
        let voters = &self.cluster.static_voters;
        let list = listed(&voters.ids);
        if self.cluster.asks_live_voters() {
            return format!("{} must be registered", listed(self.cluster.required_voters()));
        }
        match &voters.source {
            VoterSource::Nowhere if self.cluster.kraft_version > 0 => {
                "in the log; if controller.quorum.voters is still set, add --server-properties or --voters".to_owned()
            }
            VoterSource::Nowhere => {
                "unknown, and each must be registered: add --server-properties or --voters".to_owned()
            }
            source if voters.ids.is_empty() => format!("none static ({})", source.words()),
            source => format!("{list} must be registered ({})", source.words()),
        }
    }

    /// What a voter is called that must be registered.
    pub(super) fn required_voter(&self) -> &'static str {
        if self.cluster.asks_live_voters() { "a voter" } else { "a static voter" }
    }

    pub(super) fn node(&self, who: Who) -> String {
        match (who, self.cluster.local.id()) {
            (Who::Local, Some(id)) => format!("the active controller ({id})"),
            (Who::Local, None) => "the active controller".to_owned(),
            (Who::Broker(id), _) => format!("broker {id}"),
            (Who::Controller(id), _) => format!("controller {id}"),
        }
    }

    /// The details that identify a node.
    pub(super) fn about(&self, who: Who) -> String {
        let mut parts = Vec::new();
        if self.decommissioned(who) {
            parts.push("decommissioned".to_owned());
        }
        if self.fenced(who) == Some(true) {
            parts.push("fenced".to_owned());
        }
        if matches!(who, Who::Controller(_)) && self.voter(who) == Some(false) {
            parts.push("not a voter".to_owned());
        }
        parts.extend(self.endpoints(who));
        if let Some(since) = self.registration(who).and_then(|at| self.since(at)) {
            parts.push(format!("registered at {since}"));
        }
        parts.join(", ")
    }

    /// Why a change is refused, as a sentence without its end.
    pub(super) fn refusal(&self, refusal: &Refusal, verdict: &Verdict) -> String {
        let feature = &*verdict.change.feature;
        let (from, to) = (Self::level(feature, verdict.from), Self::level(feature, verdict.change.level));
        match refusal {
            Refusal::NoMetadataVersion if self.image.log().missing().is_some() => {
                "metadata.version is unknown, because records are missing".to_owned()
            }
            Refusal::NoMetadataVersion => "the cluster has no metadata.version yet".to_owned(),
            Refusal::Negative => format!("{feature} can't be below 0"),
            Refusal::Unsupported { who, range } => {
                let node = self.node(*who);
                let supports = if self.lists(*who, feature) {
                    format!("{node} supports {feature} {} to {}", range.0, range.1)
                } else {
                    format!("{node} does not know {feature}")
                };
                let release = verdict.change.first_release();
                let needs = release.map_or_else(|| "no release has it".to_owned(), |r| format!("{r} is the first"));
                format!("{supports}; {to}: {needs}")
            }
            Refusal::NotRegistered { id, decommissioned: true } => {
                format!(
                    "controller {id} is {} and decommissioned, so its registration is ignored",
                    self.required_voter()
                )
            }
            Refusal::NotRegistered { id, .. } => {
                format!("controller {id} is {} and has never registered", self.required_voter())
            }
            Refusal::Lowers => format!("{feature} is at {from}, so {to} is a downgrade"),
            Refusal::Raises => format!("{feature} is at {from}, so {to} is an upgrade"),
            Refusal::NotALevel => format!("{feature} has no level {}", verdict.change.level),
            Refusal::CrossesChange { .. } => format!("{feature} can't be downgraded from {from} to {to}"),
            Refusal::NoWayBack => format!("{KRAFT_VERSION} cannot be downgraded"),
            Refusal::NotAFeature => format!("Kafka has no feature {feature}"),
            Refusal::Requires { feature: other, level, has } => format!(
                "{feature} {to} needs {other} {} or later, which is at {}",
                Self::level(other, *level),
                Self::level(other, *has)
            ),
        }
    }

    /// What an upgrade of kraft.version needs besides.
    pub(super) fn condition(&self, condition: Condition) -> String {
        match condition {
            Condition::NoEffect => {
                format!("{KRAFT_VERSION} stays as it is with this release: 4.1 is the first that can raise it")
            }
            Condition::EveryVoterUp => {
                format!("{KRAFT_VERSION} is raised only while every voter is up with Kafka 4.1 or later")
            }
        }
    }

    pub(super) fn skipped(&self, id: i32) -> String {
        let mark = self.image.cluster().controllers().get(&id);
        let since = mark.and_then(|c| c.mark).and_then(|m| self.since(m.since));
        let since = since.map_or_else(String::new, |s| format!(" since {s}"));
        let voter = if self.cluster.required_voters().contains(&id) {
            format!(", though {} must have a valid registration", self.required_voter())
        } else {
            String::new()
        };
        format!("controller {id}, decommissioned{since}{voter}")
    }

    /// Why nothing helps.
    pub(super) fn stuck(&self, remedy: &Remedy, answer: &Answer) -> Vec<String> {
        let mut told: Vec<String> = Vec::new();
        let decisive =
            |r: &Refusal| !matches!(r, Refusal::Unsupported { .. } | Refusal::NotRegistered { .. } | Refusal::Lowers);
        for (feature, refusal) in &remedy.stuck {
            let Some(verdict) = answer.verdicts.iter().find(|v| v.change.feature == *feature) else {
                continue;
            };
            let hopeless = remedy.stuck.iter().any(|(f, r)| f == feature && decisive(r));
            if hopeless && !decisive(refusal) {
                continue;
            }
            let mut words = self.refusal(refusal, verdict);
            let lowest = self.cluster.metadata_version.and_then(Loss::lowest_reachable);
            if let (Refusal::CrossesChange { .. }, Some(lowest)) = (refusal, lowest) {
                words.push_str(&format!(
                    ". Metadata records changed at {lowest}, and no release can downgrade past that"
                ));
            }
            told.push(words);
        }
        told
    }
}
