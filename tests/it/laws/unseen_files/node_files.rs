//! Valid `server.properties` for the nodes of a cluster, made from its metadata and a seed.

use super::Inputs;
use crate::support::random_history::random::Random;
use kraftlens::internal::kafka::configs::{self, Scope};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use tempfile::TempDir;

/// A principal that no ACL names.
const STRANGER: &str = "User:stranger";
const STANDARD_AUTHORIZER: &str = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
/// From 3.7-IV0 on, a leader never asks for more replicas than a partition has.
const LEVEL_THAT_CAPS_MIN_ISR: i64 = 15;
/// From 3.7-IV2 on, a broker registers its log directories, and its file has to match them.
const LEVEL_WITH_LOG_DIRS: i64 = 17;

struct Endpoint {
    name: String,
    address: String,
    protocol: String,
}

/// The lines of each node's file, by its ID.
pub(in crate::laws) struct NodeFiles {
    pub(in crate::laws) lines: BTreeMap<i64, Vec<String>>,
    /// Whether they are whole files, and not excerpts.
    pub(in crate::laws) are_whole: bool,
}

impl NodeFiles {
    pub(in crate::laws) fn write(&self) -> TempDir {
        let dir = tempfile::tempdir().unwrap();
        for (id, lines) in &self.lines {
            let path = dir.path().join(format!("node-{id}.properties"));
            fs::write(path, lines.join("\n") + "\n").unwrap();
        }
        dir
    }

    /// What `kafka-configs.sh --describe --all` would print for nodes that run with these files.
    pub(in crate::laws) fn describe(&self) -> String {
        let mut text = String::new();
        for (id, lines) in &self.lines {
            let mut configs = BTreeMap::new();
            if self.are_whole {
                let defined = configs::all().iter().filter(|it| it.scope == Scope::Broker);
                configs.extend(defined.map(|config| (config.name, None)));
            }
            for (key, value) in lines.iter().filter_map(|line| line.split_once('=')) {
                configs.insert(key, Some(value));
            }

            text += &format!("All configs for broker {id} are:\n");
            for (key, value) in configs {
                let synonym = value.map(|value| format!("STATIC_BROKER_CONFIG:{key}={value}"));
                let value = value.unwrap_or("null");
                let synonym = synonym.unwrap_or_default();
                text += &format!("  {key}={value} sensitive=false synonyms={{{synonym}}}\n");
            }
        }
        text
    }
}

/// What the questions and the files are made from.
pub(in crate::laws) struct Cluster {
    pub(in crate::laws) brokers: BTreeSet<i64>,
    pub(in crate::laws) voters: BTreeSet<i64>,
    /// The listeners of each broker and each controller, by node.
    broker_endpoints: BTreeMap<i64, Vec<Endpoint>>,
    controller_endpoints: BTreeMap<i64, Vec<Endpoint>>,
    has_dynamic_quorum: bool,
    pub(in crate::laws) topics: Vec<String>,
    pub(in crate::laws) principals: Vec<String>,
    pub(in crate::laws) racks: Vec<String>,
    rack_by_broker: BTreeMap<i64, String>,
    metadata_version: i64,
    /// The highest value that the answers allow for: the replicas minus one, and at least 2.
    highest_min_isr: i64,
}

impl Cluster {
    pub(in crate::laws) fn read(bare: &Inputs) -> Self {
        let column = |kind: &str, name: &str| -> Vec<Value> {
            bare.rows(kind, name).iter().map(|row| row[name].clone()).collect()
        };
        let ids = |kind| column(kind, "id").iter().filter_map(Value::as_i64).collect();
        let names = |kind, name| {
            let all = column(kind, name);
            let plain = all.iter().filter_map(Value::as_str).filter(|it| is_plain(it));
            Vec::from_iter(plain.map(str::to_owned))
        };

        let mut topics = names("topics", "name");
        topics.push("another".to_owned());
        let mut principals = names("users", "principal");
        principals.retain(|name| name.starts_with("User:"));
        principals.push(STRANGER.to_owned());

        let features = bare.rows("features", "name,level");
        let feature = features.iter().find(|row| row["name"] == "metadata.version");
        let metadata_version = feature.and_then(|row| row["level"].as_i64()).unwrap_or(0);
        let partitions = bare.rows("partitions", "replicaCount,addingReplicas");
        let factors = partitions.iter().filter_map(|row| {
            Some(row["replicaCount"].as_i64()? - row["addingReplicas"].as_array()?.len() as i64)
        });
        let highest_min_isr = match factors.min() {
            // Such a partition could never have taken a write with a higher one.
            Some(..=1) if metadata_version < LEVEL_THAT_CAPS_MIN_ISR => 1,
            fewest => (fewest.unwrap_or(0) - 1).max(2),
        };

        let mut rack_by_broker = BTreeMap::new();
        for row in bare.rows("brokers", "id,rack") {
            if let Some((id, rack)) = row["id"].as_i64().zip(row["rack"].as_str())
                && is_plain(rack)
            {
                rack_by_broker.insert(id, rack.to_owned());
            }
        }

        let of_voters = read_endpoints(bare, "voters");
        let has_dynamic_quorum = !of_voters.is_empty();
        let mut controller_endpoints = of_voters;
        controller_endpoints.extend(read_endpoints(bare, "controllers"));
        Self {
            brokers: ids("brokers"),
            voters: ids("voters"),
            broker_endpoints: read_endpoints(bare, "brokers"),
            controller_endpoints,
            has_dynamic_quorum,
            topics,
            principals,
            racks: rack_by_broker.values().cloned().collect(),
            rack_by_broker,
            metadata_version,
            highest_min_isr,
        }
    }

    /// The brokers and the controllers, also those without a vote.
    pub(in crate::laws) fn nodes(&self) -> Vec<i64> {
        self.brokers.iter().chain(self.controller_endpoints.keys()).copied().collect()
    }

    /// A generated cluster may have listeners that no valid file could have. It gets excerpts.
    pub(in crate::laws) fn draw_files(&self, bare: &Inputs, random: &mut Random) -> NodeFiles {
        let usual = self.draw_settings(random);
        let has_drift = random.percent(50);
        let mut excerpts = BTreeMap::new();
        for &id in self.brokers.union(&self.voters) {
            let mut lines = self.identity_lines(id, random);
            if has_drift && random.percent(40) {
                lines.extend(self.draw_settings(random));
            } else {
                lines.extend_from_slice(&usual);
            }
            excerpts.insert(id, lines);
        }

        let voters = Vec::from_iter(self.voters.iter().copied());
        let mut bootstrap_voter = None;
        if self.has_dynamic_quorum && random.percent(50) {
            bootstrap_voter = Some(*random.pick(&voters));
        }
        match self.complete(&excerpts, bootstrap_voter) {
            Some(whole) if are_valid(&whole, bare) => whole,
            _ => NodeFiles { lines: excerpts, are_whole: false },
        }
    }

    fn identity_lines(&self, id: i64, random: &mut Random) -> Vec<String> {
        let is_broker = self.brokers.contains(&id);
        let roles = match (is_broker, self.voters.contains(&id)) {
            (true, true) => "broker,controller",
            (true, false) => "broker",
            (false, _) => "controller",
        };

        let mut lines = vec![format!("node.id={id}"), format!("process.roles={roles}")];
        if let Some(rack) = self.rack_by_broker.get(&id) {
            lines.push(format!("broker.rack={rack}"));
        } else if !is_broker && !self.racks.is_empty() && random.percent(70) {
            lines.push(format!("broker.rack={}", random.pick(&self.racks)));
        }
        if is_broker && self.metadata_version < LEVEL_WITH_LOG_DIRS && random.percent(30) {
            lines.push("log.dirs=/disk-1,/disk-2".to_owned());
        }
        lines
    }

    /// The keys that the answers rest on.
    fn draw_settings(&self, random: &mut Random) -> Vec<String> {
        let mut min_isr = self.highest_min_isr;
        if random.percent(40) {
            min_isr = 1 + random.below(min_isr as usize) as i64;
        }
        let authorizer = if random.percent(80) { STANDARD_AUTHORIZER } else { "" };
        let super_user =
            if random.percent(50) { random.pick(&self.principals).as_str() } else { STRANGER };
        vec![
            format!("authorizer.class.name={authorizer}"),
            format!("super.users={super_user}"),
            format!("allow.everyone.if.no.acl.found={}", random.percent(50)),
            format!("log.cleanup.policy={}", random.pick(&["delete", "delete", "compact"])),
            format!("min.insync.replicas={min_isr}"),
            format!("log.retention.hours={}", random.pick(&[1, 168, 8760])),
            format!("unclean.leader.election.enable={}", random.percent(30)),
            format!("offsets.topic.replication.factor={}", random.pick(&[1, 3])),
            format!("num.io.threads={}", random.pick(&[1, 8, 64])),
        ]
    }

    /// `bootstrap_voter` is the only voter that the nodes list. `None` if an address is unknown.
    fn complete(
        &self,
        excerpts: &BTreeMap<i64, Vec<String>>,
        bootstrap_voter: Option<i64>,
    ) -> Option<NodeFiles> {
        let mut lines = excerpts.clone();
        for (id, lines) in &mut lines {
            lines.extend(self.listener_lines(*id)?);
            lines.push(self.quorum_line(bootstrap_voter)?);
        }
        Some(NodeFiles { lines, are_whole: true })
    }

    fn controller_endpoint(&self, id: i64) -> Option<&Endpoint> {
        self.controller_endpoints.get(&id)?.first()
    }

    fn listener_lines(&self, id: i64) -> Option<Vec<String>> {
        let of_quorum = self.controller_endpoint(*self.voters.first()?)?;
        let mut listeners: Vec<&Endpoint> = Vec::new();
        let mut lines = vec![format!("controller.listener.names={}", of_quorum.name)];
        if self.brokers.contains(&id) {
            listeners.extend(self.broker_endpoints.get(&id)?);
            lines.push(format!("inter.broker.listener.name={}", listeners[0].name));
        }
        if self.voters.contains(&id) {
            listeners.push(self.controller_endpoint(id)?);
        }

        let urls = listeners.iter().map(|it| format!("{}://{}", it.name, it.address));
        lines.push(format!("listeners={}", Vec::from_iter(urls).join(",")));
        listeners.push(of_quorum);
        let protocols = listeners.iter().map(|it| format!("{}:{}", it.name, it.protocol));
        let protocols = Vec::from_iter(BTreeSet::from_iter(protocols)).join(",");
        lines.push(format!("listener.security.protocol.map={protocols}"));
        Some(lines)
    }

    fn quorum_line(&self, bootstrap_voter: Option<i64>) -> Option<String> {
        let mut entries = Vec::new();
        for &voter in &self.voters {
            let address = &self.controller_endpoint(voter)?.address;
            if !self.has_dynamic_quorum {
                entries.push(format!("{voter}@{address}"));
            } else if bootstrap_voter.is_none_or(|only| only == voter) {
                entries.push(address.clone());
            }
        }
        let key = if self.has_dynamic_quorum { "bootstrap.servers" } else { "voters" };
        Some(format!("controller.quorum.{key}={}", entries.join(",")))
    }
}

fn are_valid(files: &NodeFiles, bare: &Inputs) -> bool {
    let dir = files.write();
    let check = ["audit", "--only", "server-properties,config-mismatch,static-voters", "-q"];
    bare.with_files(dir.path()).run(&check).status == 0
}

/// Of the nodes that have any.
fn read_endpoints(bare: &Inputs, kind: &str) -> BTreeMap<i64, Vec<Endpoint>> {
    let mut by_node: BTreeMap<i64, Vec<Endpoint>> = BTreeMap::new();
    for row in bare.rows(kind, "id,endpoints") {
        let Some(id) = row["id"].as_i64() else { continue };
        for (name, fields) in row["endpoints"].as_object().into_iter().flatten() {
            by_node.entry(id).or_default().push(Endpoint {
                name: name.clone(),
                address: format!("{}:{}", fields["host"].as_str().unwrap_or(""), fields["port"]),
                protocol: fields["securityProtocol"].as_str().unwrap_or("PLAINTEXT").to_owned(),
            });
        }
    }
    by_node
}

/// Generated names may have any character, and these have to fit a command line and a file.
fn is_plain(name: &str) -> bool {
    !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || ":._-".contains(c))
}
