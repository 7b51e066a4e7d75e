//! A definite answer without the nodes' `server.properties` is the same with them.
//!
//! The files are valid and alike on all nodes, with a min ISR of at most 2. A seed varies every other
//! key that the answers rest on. `KRAFTLENS_SEEDS=0-999` tries more generated clusters.

use crate::cli::{RunOutput, arg, items, kraftlens, run_json};
use crate::support::random_history::History;
use crate::support::random_history::random::Random;
use crate::support::{case, numbers, project, samples, sweep, unpack};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use std::sync::LazyLock;
use tempfile::TempDir;

/// A principal that no ACL names.
const STRANGER: &str = "User:stranger";

const CONDITIONS: &[(&str, &str)] = &[
    // Up to Kafka 3.6, a min ISR of 2 would keep a single replica from ever taking a write.
    ("partitions", "underMinIsr and len(replicas) > 1"),
    ("partitions", "atMinIsr"),
    ("partitions", "minIsr < 2"),
    ("topics", "min.insync.replicas < 2"),
    ("topics", "retention.ms < 7d"),
    ("topics", "cleanup.policy = compact"),
    ("users", "superUser"),
    ("effective-configs", "name = min.insync.replicas and value = 2"),
];

/// The codes that are asked about most, because they read static configs only at times.
const CODES_OF_CONFIGS: &[&str] = &[
    "at-min-isr",
    "no-offsets-topic",
    "refused-thread-count",
    "shadowed-static-config",
    "under-min-isr",
    "unenforced-acls",
];

static ALL_CODES: LazyLock<Vec<String>> = LazyLock::new(|| {
    let document = run_json(&["explain"]);
    let entries = items(&document["rules"]).iter().chain(items(&document["reading"]));
    entries.map(|entry| entry["code"].as_str().unwrap().to_owned()).collect()
});

/// How often each command was definite without the files, and how often it could not tell.
#[derive(Debug, Default)]
struct Tally {
    definite: BTreeMap<String, usize>,
    unknown: BTreeMap<String, usize>,
    /// How often the files were whole ones, and not excerpts.
    whole_files: usize,
}

impl Tally {
    fn has_both_for(&self, command: &str) -> bool {
        self.definite.contains_key(command) && self.unknown.contains_key(command)
    }
}

struct Endpoint {
    name: String,
    address: String,
    protocol: String,
}

/// The keys that the answers rest on.
#[derive(Clone)]
struct Settings {
    has_authorizer: bool,
    super_user: String,
    cleanup_policy: &'static str,
    /// The only voter that the nodes bootstrap from, unless they list all.
    bootstrap_voter: Option<i64>,
    other_lines: Vec<String>,
}

impl Settings {
    /// What `diff` says that it assumes, wherever that is not so in these files.
    fn broken_assumptions(&self) -> Vec<&'static str> {
        let all = [
            (self.has_authorizer, "StandardAuthorizer is enabled"),
            (self.super_user == STRANGER, "are not super users"),
            (self.cleanup_policy == "delete", "log.cleanup.policy includes delete"),
        ];
        all.into_iter().filter(|(holds, _)| !holds).map(|(_, words)| words).collect()
    }

    fn as_diff_assumes(&self) -> Self {
        let super_user = STRANGER.to_owned();
        Self { has_authorizer: true, super_user, cleanup_policy: "delete", ..self.clone() }
    }

    fn lines(&self) -> Vec<String> {
        let standard = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
        let mut lines = vec![
            format!("authorizer.class.name={}", if self.has_authorizer { standard } else { "" }),
            format!("super.users={}", self.super_user),
            format!("log.cleanup.policy={}", self.cleanup_policy),
        ];
        lines.extend_from_slice(&self.other_lines);
        lines
    }
}

/// What the questions and the files are made from.
struct Cluster<'a> {
    path: &'a str,
    brokers: BTreeSet<i64>,
    voters: BTreeSet<i64>,
    /// The listeners of each broker and each controller, by node.
    broker_endpoints: BTreeMap<i64, Vec<Endpoint>>,
    controller_endpoints: BTreeMap<i64, Vec<Endpoint>>,
    has_dynamic_quorum: bool,
    topics: Vec<String>,
    principals: Vec<String>,
    /// Whether a min ISR of 2 lets every partition take writes while all its replicas are in sync.
    allows_min_isr_of_two: bool,
}

impl<'a> Cluster<'a> {
    fn read(path: &'a str) -> Self {
        let column = |kind: &str, name: &str| -> Vec<Value> {
            read_rows(path, kind, name).iter().map(|row| row[name].clone()).collect()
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

        let caps_min_isr =
            column("features", "level").iter().any(|level| level.as_i64() >= Some(15));
        let is_replicated =
            column("topics", "replicationFactor").iter().all(|it| it.as_i64() > Some(1));
        let of_voters = read_endpoints(path, "voters");
        let has_dynamic_quorum = !of_voters.is_empty();
        let mut controller_endpoints = of_voters;
        controller_endpoints.extend(read_endpoints(path, "controllers"));
        Self {
            path,
            brokers: ids("brokers"),
            voters: ids("voters"),
            broker_endpoints: read_endpoints(path, "brokers"),
            controller_endpoints,
            has_dynamic_quorum,
            topics,
            principals,
            allows_min_isr_of_two: caps_min_isr || is_replicated,
        }
    }

    fn draw_settings(&self, random: &mut Random) -> Settings {
        let min_isr = if self.allows_min_isr_of_two && random.percent(70) { 2 } else { 1 };
        let super_user =
            if random.percent(50) { random.pick(&self.principals).as_str() } else { STRANGER };
        let voters = Vec::from_iter(self.voters.iter().copied());
        let lists_one_voter = self.has_dynamic_quorum && random.percent(50);
        Settings {
            has_authorizer: random.percent(80),
            super_user: super_user.to_owned(),
            cleanup_policy: ["delete", "delete", "compact"][random.below(3)],
            bootstrap_voter: lists_one_voter.then(|| *random.pick(&voters)),
            other_lines: vec![
                format!("min.insync.replicas={min_isr}"),
                format!("log.retention.hours={}", random.pick(&[1, 168, 8760])),
                format!("unclean.leader.election.enable={}", random.percent(30)),
                format!("offsets.topic.replication.factor={}", random.pick(&[1, 3])),
                format!("num.io.threads={}", random.pick(&[1, 8, 64])),
                format!("allow.everyone.if.no.acl.found={}", random.percent(50)),
            ],
        }
    }

    /// The lines that make a node's file a whole one. `None` if the metadata lacks an address.
    fn network_lines(&self, id: i64, settings: &Settings) -> Option<Vec<String>> {
        let of_voter = |id: &i64| self.controller_endpoints.get(id)?.first();
        let of_quorum = of_voter(self.voters.first()?)?;
        let mut listeners: Vec<&Endpoint> = Vec::new();
        let mut lines = vec![format!("controller.listener.names={}", of_quorum.name)];
        if self.brokers.contains(&id) {
            listeners.extend(self.broker_endpoints.get(&id)?);
            lines.push(format!("inter.broker.listener.name={}", listeners[0].name));
        }
        if self.voters.contains(&id) {
            listeners.push(of_voter(&id)?);
        }

        let urls = listeners.iter().map(|it| format!("{}://{}", it.name, it.address));
        lines.push(format!("listeners={}", Vec::from_iter(urls).join(",")));
        listeners.push(of_quorum);
        let protocols = listeners.iter().map(|it| format!("{}:{}", it.name, it.protocol));
        let protocols = Vec::from_iter(BTreeSet::from_iter(protocols)).join(",");
        lines.push(format!("listener.security.protocol.map={protocols}"));

        let mut entries = Vec::new();
        for voter in &self.voters {
            let address = &of_voter(voter)?.address;
            if !self.has_dynamic_quorum {
                entries.push(format!("{voter}@{address}"));
            } else if settings.bootstrap_voter.is_none_or(|only| only == *voter) {
                entries.push(address.clone());
            }
        }
        let key = if self.has_dynamic_quorum { "bootstrap.servers" } else { "voters" };
        lines.push(format!("controller.quorum.{key}={}", entries.join(",")));
        Some(lines)
    }

    /// `None` if whole files cannot be made.
    fn write_files(&self, settings: &Settings, are_whole: bool) -> Option<TempDir> {
        let dir = tempfile::tempdir().unwrap();
        for &id in self.brokers.union(&self.voters) {
            let roles = match (self.brokers.contains(&id), self.voters.contains(&id)) {
                (true, true) => "broker,controller",
                (true, false) => "broker",
                (false, _) => "controller",
            };
            let mut lines = vec![format!("node.id={id}"), format!("process.roles={roles}")];
            lines.extend(settings.lines());
            if are_whole {
                lines.extend(self.network_lines(id, settings)?);
            }
            let path = dir.path().join(format!("node-{id}.properties"));
            fs::write(path, lines.join("\n") + "\n").unwrap();
        }
        Some(dir)
    }

    /// A generated cluster may have listeners that no valid file could have. It gets excerpts.
    fn accepts_whole_files(&self, settings: &Settings) -> bool {
        let check = ["--only", "server-properties,config-mismatch,static-voters", "-q"];
        let files = self.write_files(settings, true);
        files.is_some_and(|it| run(&self.question("audit", &check), Some(&it)).status == 0)
    }

    /// The codes that an audit finds, as causes or as symptoms.
    fn find_codes(&self, files: Option<&TempDir>) -> BTreeSet<&'static str> {
        let json = run(&self.question("audit", &["-o", "json"]), files).out;
        let json = json.replace("\": \"", "\":\"");
        let all = ALL_CODES.iter().map(String::as_str);
        all.filter(|code| json.contains(&format!("\"code\":\"{code}\""))).collect()
    }

    /// Asks about every code that the files add or remove, and about a few others.
    fn questions_about_codes(&self, files: &TempDir, random: &mut Random) -> Vec<Vec<String>> {
        let found = self.find_codes(None);
        let changed = &found ^ &self.find_codes(Some(files));

        let mut all = Vec::new();
        let mut ask = |code: &str, least: &str| {
            all.push(self.question("audit", &["--only", code, "--fail-on", least]));
            let test = format!("code = {code}");
            all.push(self.question("list", &["problems", "--where", &test, "--fail-on-match"]));
        };
        for code in changed {
            ask(code, "info");
        }

        let mut others = random.sample(&Vec::from_iter(found), 1);
        others.push(*random.pick(CODES_OF_CONFIGS));
        others.push(random.pick(ALL_CODES.as_slice()).as_str());
        for code in others {
            ask(code, ["info", "warning", "error"][random.below(3)]);
        }
        all
    }

    /// These may find more with the files.
    fn open_questions(&self, random: &mut Random) -> Vec<Vec<String>> {
        let nodes = Vec::from_iter(self.brokers.iter().chain(self.controller_endpoints.keys()));
        let node = random.pick(&nodes).to_string();
        let retirement = *random.pick(&["--decommission", "--unregister"]);
        vec![
            self.question("audit", &["--fail-on", "error"]),
            self.question("verify", &[]),
            self.question("verify", &["--require-safe-start"]),
            self.question("preflight", &[*random.pick(&["4.0", "4.3", "4.4"])]),
            self.question("preflight", &[retirement, &node]),
        ]
    }

    fn questions(&self, random: &mut Random) -> Vec<Vec<String>> {
        let mut all = vec![self.question("whatif", &[])];
        let nodes = Vec::from_iter(self.brokers.union(&self.voters));
        if !nodes.is_empty() {
            all.push(self.question("whatif", &[&random.pick(&nodes).to_string()]));
        }

        for _ in 0..3 {
            let principal = random.pick(&self.principals);
            let topic = format!("topic:{}", random.pick(&self.topics));
            let operation = random.pick(&["read", "write", "describe", "create"]);
            all.push(self.question("access", &[principal, &topic, "--operation", operation]));
        }
        for (kind, test) in random.sample(CONDITIONS, 3) {
            all.push(self.question("list", &[kind, "--where", test, "--fail-on-match"]));
        }
        all
    }

    fn question(&self, command: &str, words: &[&str]) -> Vec<String> {
        [command, self.path].iter().chain(words).map(|word| (*word).to_owned()).collect()
    }
}

fn read_rows(path: &str, kind: &str, columns: &str) -> Vec<Value> {
    let rows = kraftlens(["list", path, kind, "--columns", columns, "-o", "jsonl"]).out;
    rows.lines().map(|row| serde_json::from_str(row).unwrap()).collect()
}

/// Of the nodes that have any.
fn read_endpoints(path: &str, kind: &str) -> BTreeMap<i64, Vec<Endpoint>> {
    let mut by_node: BTreeMap<i64, Vec<Endpoint>> = BTreeMap::new();
    for row in read_rows(path, kind, "id,endpoints") {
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

/// `diff_operands` name two states of the cluster.
fn check_law(path: &Path, diff_operands: &[&str], seed: u64, tally: &mut Tally) {
    let cluster = Cluster::read(arg(path));
    if cluster.brokers.is_empty() {
        return;
    }
    let mut random = Random::new(seed);
    let settings = cluster.draw_settings(&mut random);
    let are_whole = cluster.accepts_whole_files(&settings);
    tally.whole_files += usize::from(are_whole);
    let files = cluster.write_files(&settings, are_whole).unwrap();

    let mut questions = cluster.questions(&mut random);
    questions.extend(cluster.questions_about_codes(&files, &mut random));
    for question in questions {
        if let Some(bare) = ask_without_files(&question, tally) {
            assert_same_status(&question, &bare, &run(&question, Some(&files)), seed);
        }
    }

    for question in cluster.open_questions(&mut random) {
        run(&question, random.percent(50).then_some(&files));
    }

    if diff_operands.is_empty() {
        return;
    }
    let as_assumed = cluster.write_files(&settings.as_diff_assumes(), are_whole).unwrap();
    for level in ["high", "medium"] {
        let words = [&["diff"][..], diff_operands, &["--only", "settings", "--fail-on", level]];
        let question = Vec::from_iter(words.concat().into_iter().map(str::to_owned));
        let Some(bare) = ask_without_files(&question, tally) else { continue };
        assert_same_status(&question, &bare, &run(&question, Some(&as_assumed)), seed);

        // A pass holds for any files. A failure holds unless they break an assumption that it states.
        let mut broken = settings.broken_assumptions().into_iter();
        if bare.status == 0 || !broken.any(|words| bare.err.contains(words)) {
            assert_same_status(&question, &bare, &run(&question, Some(&files)), seed);
        }
    }
}

/// `None` if the command cannot tell.
fn ask_without_files(question: &[String], tally: &mut Tally) -> Option<RunOutput> {
    let bare = run(question, None);
    let counts = if bare.status == 2 { &mut tally.unknown } else { &mut tally.definite };
    *counts.entry(question[0].clone()).or_default() += 1;
    (bare.status != 2).then_some(bare)
}

/// Asserts that no check passes with a first line that says otherwise.
fn run(question: &[String], files: Option<&TempDir>) -> RunOutput {
    let option = files.into_iter().flat_map(|dir| ["--server-properties", arg(dir.path())]);
    let ran = kraftlens(question.iter().map(String::as_str).chain(option));

    let first = ran.out.lines().next().unwrap_or_default().to_lowercase();
    let is_worried = first.starts_with("unknown")
        || ["cannot tell", "could be lost"].iter().any(|phrase| first.contains(phrase));
    let is_prose = question[0] != "list" && !first.starts_with('{');
    assert!(ran.status != 0 || !is_prose || !is_worried, "{question:?}: {first}");
    ran
}

fn assert_same_status(question: &[String], bare: &RunOutput, full: &RunOutput, seed: u64) {
    assert_eq!(
        bare.status, full.status,
        "seed {seed}: {question:?}\nwithout files: {}{}\nwith them: {}{}",
        bare.out, bare.err, full.out, full.err
    );
}

#[test]
fn the_files_change_no_definite_answer_about_a_saved_cluster() {
    let dir = tempfile::tempdir().unwrap();
    let archive = project().join("tests/data/answers/unseen.tar.zst");
    let guessed = unpack(&archive, "guessed", dir.path());
    let states_and_later_ones = [
        (guessed.join("before"), Some(guessed.join("after"))),
        (guessed.join("before"), Some(guessed.join("near-miss"))),
        (guessed.join("one-down"), None),
        (unpack(&archive, "starred-group", dir.path()).join("group"), None),
        (samples().join("before.checkpoint"), Some(samples().join("after.checkpoint"))),
        (samples().join("decommissioned-by-fork/blocked"), None),
        (case("partitions/min-isr-too-high-and-replica-lags/one-lags"), None),
    ];

    let mut tally = Tally::default();
    for (index, (path, later)) in (0..).zip(&states_and_later_ones) {
        let operands = later.as_ref().map_or(Vec::new(), |later| vec![arg(path), arg(later)]);
        for round in 0..sweep::quick_or_full(2, 40) {
            check_law(path, &operands, 100 * index + round, &mut tally);
        }
    }
    for command in ["access", "audit", "diff", "list", "whatif"] {
        assert!(tally.has_both_for(command), "{command}: {tally:?}");
    }
    assert!(tally.whole_files > 0, "{tally:?}");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn the_files_change_no_definite_answer_about_a_generated_cluster() {
    let mut tally = Tally::default();
    let mut seeds = 0..=sweep::quick_or_full(26, 199);
    if let Ok(range) = std::env::var("KRAFTLENS_SEEDS") {
        let bounds = numbers(&range);
        seeds = bounds[0]..=bounds[bounds.len() - 1];
    }
    // In the first of these, a stricter min ISR turns a problem into a symptom. In the others, an
    // unclean election would end an outage.
    for seed in seeds.chain([130, 138, 141]) {
        let dir = tempfile::tempdir().unwrap();
        let history = History::new(seed);
        history.write(dir.path());

        // A gate sees a few changes at a time. After many, one nearly always trips it.
        let start = history.ends.iter().rev().take(4).next_back().map_or(0, |end| end - 1);
        check_law(dir.path(), &[arg(dir.path()), "--from", &start.to_string()], seed, &mut tally);
    }
    for command in ["audit", "list", "whatif"] {
        assert!(tally.has_both_for(command), "{command}: {tally:?}");
    }
}
