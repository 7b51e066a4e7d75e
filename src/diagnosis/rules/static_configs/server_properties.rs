use crate::base::problem::Fingerprint;
use crate::diagnosis::rules::configs::dynamic_overrides;
use crate::diagnosis::rules::framework::*;
use crate::evidence::log_dirs::AssignedDirs;
use crate::image::BrokerList;
use crate::image::Image;
use crate::kafka::configs::checks::{
    self, Mistake, MistakeCertainty, OLDEST_CHECKED_RELEASE, Settings,
};
use crate::kafka::configs::{BOOTSTRAP_SERVERS_KEY, SUPER_USERS_KEY};
use crate::kafka::hosts::is_loopback;
use crate::kafka::releases::Release;
use crate::kafka::secrets::{is_masked_or_from_provider, is_secret_in_file, redact_free_path};
use crate::log::{STATIC_VOTERS_KEY, ServerProperties, file_name};
use crate::model::nodes::quorum_routes::voter_set::{
    find_renamed_hosts, find_unserved_endpoint, is_unreachable, lacks_static_voters,
};
use std::hash::Hash;
use std::path::Path;

pub(crate) const RULE: Rule = rule!("server-properties", Severity::Error, Check::State(check), {
    title: "Mistakes in a node's server.properties",
    summary: SummaryTemplate::WithCount("setting(s) in server.properties {is|are} wrong"),
    meaning:
        "As an error, this means that the node would not start, or would not join the quorum. \
         The file is checked as Kafka checks it, with Kafka's defaults \
         and without `--override` options, and is compared with the metadata. This is a warning if \
         only a setting is lost, or if the outcome depends on something else, such as a JAAS file, \
         a plugin, a forwarded port, a host name or the exact release. It is a note if a broker lists only some of the voters.",
    advice: "Correct the file. Do not format anything, and do not delete quorum-state.",
    kafka_references: "KafkaConfig.validateValues, QuorumConfig, KIP-853",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    // The rule runs again for each of the other files.
    context.open_files(NodeSet::All, violations);
    if let Some(file) = context.server_properties {
        let dirs = find_assigned_dirs(context.image(), std::slice::from_ref(file));
        report(context, file, find_misconfigurations(context, file, &dirs), violations);
    }
}

/// The directories that `log.dirs` in these files has to provide.
pub(crate) fn find_assigned_dirs(image: &Image, files: &[ServerProperties]) -> AssignedDirs {
    let with_dirs = files.iter().filter(|file| file.log_dirs().is_some());
    AssignedDirs::find(image, with_dirs.filter_map(ServerProperties::node_id))
}

/// All that is wrong with a file, the worst first.
pub(crate) fn find_misconfigurations(
    context: &Context<'_>,
    file: &ServerProperties,
    dirs: &AssignedDirs,
) -> Vec<Misconfiguration> {
    let mut mistakes = find_mistakes(context, file);
    if file.node_id().is_some() && node_id_unless_zk_broker(context, file).is_none() {
        mistakes.retain(|mistake| mistake.check != checks::Check::VoterRole);
    }
    let mut conflicts = compare_with_metadata(context, file, dirs);

    // Where both find the same fault, the metadata shows which voters to list, and the file shows
    // that Kafka refuses it.
    if let Some(mut missing) = check_missing_static_voters(context, file) {
        missing.is_refused = mistakes.iter().any(|it| it.check == checks::Check::NoQuorum);
        mistakes.retain(|mistake| mistake.check != checks::Check::NoQuorum);
        conflicts.push(missing);
    }
    if mistakes.iter().all(|mistake| mistake.check != checks::Check::VoterRole) {
        conflicts.extend(check_missing_role(context, file));
    }

    // A conflict with the quorum says more about a line than that its separators are wrong.
    mistakes.retain(|mistake| {
        mistake.key != SUPER_USERS_KEY || conflicts.iter().all(|it| it.key != SUPER_USERS_KEY)
    });

    let (certain, doubtful): (Vec<_>, Vec<_>) =
        mistakes.into_iter().partition(|mistake| mistake.certainty == MistakeCertainty::Certain);
    let mut all: Vec<_> = certain.into_iter().map(Misconfiguration::from).collect();
    all.append(&mut conflicts);
    all.extend(doubtful.into_iter().map(Misconfiguration::from));
    if all.iter().all(|it| !it.is_refused) {
        all.extend(dynamic_overrides::find_conflicts(context, file));
    }
    all
}

/// The mistakes in the file itself. Unless the release was given, the node may have been upgraded
/// since it last registered.
pub(crate) fn find_mistakes(context: &Context<'_>, file: &ServerProperties) -> Vec<Mistake> {
    let settings = Settings::from_file(file);
    if let Some(release) = context.overrides.active_controller_release {
        return settings.find_mistakes(release);
    }

    let registered = file.node_id().and_then(|id| context.node(id).release.known());
    let mut oldest =
        oldest_release(context.image()).max(registered.unwrap_or(OLDEST_CHECKED_RELEASE));
    if !file.has_roles() && file.get("zookeeper.connect").is_some() {
        // The metadata says nothing about the release of a broker in ZooKeeper mode.
        oldest = oldest.min(Release::new(3, 9));
    }

    let mut mistakes = settings.find_mistakes_since(oldest);
    if registered != Some(oldest) {
        mistakes.retain(|mistake| mistake.certainty != MistakeCertainty::SomeReleases);
    }
    mistakes
}

/// The oldest release that a node of this cluster may run. A new one has no metadata.version yet.
pub(crate) fn oldest_release(image: &Image) -> Release {
    let level = image.features().metadata_version();
    let release = level.and_then(|(level, _)| levels::first_production_release(level));
    release.unwrap_or(OLDEST_CHECKED_RELEASE)
}

/// What Kafka accepts in a file, but cannot work with this disk or these other nodes.
fn compare_with_metadata(
    context: &Context<'_>,
    file: &ServerProperties,
    dirs: &AssignedDirs,
) -> Vec<Misconfiguration> {
    // These checks take the text of a value at its word, so they need to know it.
    let knows = |keys: &[&str]| !keys.iter().any(|key| is_masked_or_from_provider(file.get(key)));
    let knows_dirs = knows(&["metadata.log.dir", "log.dirs", "log.dir"]);

    let mut all = Vec::new();
    if context.has_log_of_node {
        all.push(check_node_id(context, file).or_else(|| check_no_meta_properties(context, file)));
        if knows_dirs {
            all.push(check_metadata_dir(context, file));
        }
    }
    if knows_dirs {
        all.push(check_log_dir_count(file, dirs));
    }

    all.push(check_voter_listener(context, file));
    all.push(check_voter_hosts_in_file(context, file));

    if knows(&["listener.security.protocol.map"]) {
        all.push(check_scram_login(context, file));
    }
    if knows(&["super.users", "controller.listener.names", "listener.security.protocol.map"]) {
        all.push(check_super_users(context, file));
    }
    all.into_iter().flatten().collect()
}

/// Reports mistakes of one file.
pub(crate) fn report(
    context: &Context<'_>,
    file: &ServerProperties,
    all: Vec<Misconfiguration>,
    violations: &mut Violations<'_>,
) {
    rate(&all, violations);
    let name = file_name(&file.path);
    let keys: Vec<&String> = all.iter().map(|it| &it.key).unique().collect();
    violations.set_summary(format!(
        "{name} has {} mistakes in {}",
        all.len(),
        join_examples(&keys)
    ));

    // Several mistakes are a list, which has the detail and the line of each.
    let listed: Vec<_> = all.iter().map(|it| (it.fingerprint, it.line_in(file))).collect();
    violations.identify_by((&name, listed));

    // Where no node stands for the file, several may have the same name.
    let label = if context.has_log_of_node { name } else { file.path.to_string_lossy() };
    let mut reported = Vec::new();
    for mistake in all {
        let place = describe_place(&label, mistake.line_in(file));
        let Misconfiguration { key, detail, fix, fingerprint, .. } = mistake;
        let subject = Subject::new(SubjectId::Setting(key)).named(place);
        if violations.add_subject(subject, None, detail.clone()) {
            violations.set_full_summary_if_one(detail);
            violations.add_fix(fix);
            reported.push(fingerprint);
        }
    }
    if let [only] = reported[..] {
        violations.identify_by(only);
    }
}

/// Reports one mistake that all of these files have.
pub(crate) fn report_shared(
    mistake: Misconfiguration,
    files: &[&ServerProperties],
    violations: &mut Violations<'_>,
) {
    rate(std::slice::from_ref(&mistake), violations);
    for file in files {
        let place = describe_place(&file.path.to_string_lossy(), file.line(&mistake.key));
        let subject = Subject::new(SubjectId::Setting(mistake.key.clone())).named(place);
        violations.add_subject(subject, None, String::new());
    }
    violations.set_summary(format!("in {} files, {}", files.len(), mistake.detail));
    violations.add_fix(mistake.fix);
}

fn rate(all: &[Misconfiguration], violations: &mut Violations<'_>) {
    if all.iter().all(|it| it.severity == Severity::Warning) {
        violations.set_severity(Severity::Warning);
    }
    if all.iter().any(|it| it.is_refused) {
        violations.set_kafka_behavior("Kafka would refuse to start.");
    }
}

fn describe_place(file: &str, line: Option<usize>) -> String {
    match line {
        Some(line) => format!("{file}, line {line}"),
        None => file.to_owned(),
    }
}

/// A mistake in a file, or a conflict between it and the metadata.
#[derive(Clone)]
pub(crate) struct Misconfiguration {
    /// The setting to change.
    key: String,
    /// For a mistake whose key does not give its line.
    line: Option<usize>,
    detail: String,
    fix: Fix,
    /// Whether Kafka exits on startup, as opposed to running without a quorum.
    is_refused: bool,
    severity: Severity,
    fingerprint: Fingerprint,
}

impl Misconfiguration {
    /// `facts` are the values that `detail` depends on, besides the key.
    #[track_caller]
    pub(crate) fn new(
        key: &str,
        detail: impl Into<String>,
        fix: impl Into<Fix>,
        facts: impl Hash,
    ) -> Self {
        Self {
            key: key.to_owned(),
            line: None,
            detail: detail.into(),
            fix: fix.into(),
            is_refused: false,
            severity: Severity::Error,
            fingerprint: Fingerprint::new((key, facts)),
        }
    }

    /// Equal for the same mistake in another file, if it has the same effect and remedy there.
    pub(crate) fn identity(&self) -> (Fingerprint, bool, String) {
        (self.fingerprint, self.is_refused, self.fix.text())
    }

    fn line_in(&self, file: &ServerProperties) -> Option<usize> {
        self.line.or_else(|| file.line(&self.key))
    }

    /// For a mistake with which the node may still start.
    pub(crate) fn into_warning(self) -> Self {
        Self { severity: Severity::Warning, ..self }
    }

    fn refused(self) -> Self {
        Self { is_refused: true, ..self }
    }
}

impl From<Mistake> for Misconfiguration {
    fn from(mistake: Mistake) -> Self {
        let Mistake { check, key, line, certainty, fault, fix, fingerprint, .. } = mistake;
        let is_refused = certainty == MistakeCertainty::Certain;
        Self {
            key,
            line,
            detail: fault,
            fix: fix.into(),
            // The node's own file may be in another encoding than this one.
            is_refused: is_refused && check != checks::Check::Utf16,
            severity: if is_refused { Severity::Error } else { Severity::Warning },
            fingerprint,
        }
    }
}

/// The node's id, unless a voter and a broker in ZooKeeper mode share it: no change of roles
/// repairs that.
fn node_id_unless_zk_broker(context: &Context<'_>, file: &ServerProperties) -> Option<i32> {
    file.node_id().filter(|id| !context.node(*id).is_zk_broker)
}

// Kafka: MetaPropertiesEnsemble.verify.
fn check_node_id(context: &Context<'_>, file: &ServerProperties) -> Option<Misconfiguration> {
    let owner = context.log().side_files().meta_properties.as_ref()?.node_id?;
    let configured = file.node_id().filter(|configured| *configured != owner.0)?;
    Some(
        Misconfiguration::new(
            "node.id",
            format!(
                "node.id is {configured} in the file, but the directory belongs to node {owner}"
            ),
            format!(
                "give node {configured} its own log directories; set node.id={owner} only if this \
             is node {owner}"
            ),
            (configured, owner),
        )
        .refused(),
    )
}

/// A static quorum gets its voters only from the config files.
fn check_missing_static_voters(
    context: &Context<'_>,
    file: &ServerProperties,
) -> Option<Misconfiguration> {
    let image = context.image();
    let logged_voters = image.quorum().leader_history().last().map_or(&[][..], |last| &last.voters);
    // Without an election in the log, only a controller that has its own records is sure to be
    // stuck.
    let is_stuck_controller = file.is_controller()
        && context.has_log_of_node
        && image.provenance().offset >= Offset(0)
        && image.features().metadata_version().is_some();
    if (logged_voters.is_empty() && !is_stuck_controller) || !lacks_static_voters(image, file) {
        return None;
    }

    let address = |id| find_voter_address(context, id).unwrap_or_else(|| "HOST:PORT".to_owned());
    let mut voters = logged_voters.iter().map(|id| format!("{id}@{}", address(id.0))).join(",");
    if voters.is_empty() {
        voters.push_str("ID@HOST:PORT,...");
    }
    let line = format!("{STATIC_VOTERS_KEY}={voters}");
    Some(Misconfiguration::new(
        STATIC_VOTERS_KEY,
        format!("the quorum is static, but the file has no {STATIC_VOTERS_KEY}"),
        format!(
            "put this line into the file of every node, as bootstrap servers do not replace it: \
             {line}"
        ),
        (),
    ))
}

/// `host:port` of a static voter. The other files come first, because a controller may have
/// registered a name that only its own container resolves.
fn find_voter_address(context: &Context<'_>, voter: i32) -> Option<String> {
    let label = voter.to_string();
    for file in context.node_configs {
        if is_secret_in_file(file, STATIC_VOTERS_KEY) {
            continue;
        }
        for (id, host, port) in file.addresses(STATIC_VOTERS_KEY) {
            if id == Some(&label) && !is_loopback(host) {
                return Some(format!("{host}:{port}"));
            }
        }
    }

    let image = context.image();
    let controller = image.cluster().controllers().get(&voter)?;
    let addresses = image.records().listener_addresses(controller.registration);
    addresses.first().map(|(host, port)| format!("{host}:{port}"))
}

/// Voters of a dynamic quorum look for each other at the addresses in the log.
// Checked with Kafka 4.3.1: aliases, IP addresses and short names all elect a leader. Brokers that
// still ran with the old names were fenced at the first election after those had been removed.
fn check_voter_hosts_in_file(
    context: &Context<'_>,
    file: &ServerProperties,
) -> Option<Misconfiguration> {
    let hosts = find_renamed_hosts(context.image(), file)?;
    let mistake = Misconfiguration::new(
        BOOTSTRAP_SERVERS_KEY,
        format!(
            "the file has a new host name, but the quorum still has this node at {}",
            join_and(&hosts)
        ),
        "keep the old names resolving to the controllers (DNS or /etc/hosts) until every node, \
         including the brokers, has restarted with the new ones. Otherwise the next election could \
         fail, or leave the brokers fenced",
        &hosts,
    );
    Some(Misconfiguration { severity: Severity::Warning, ..mistake })
}

/// SCRAM users are in the metadata log, which a controller reads only once there is a leader.
fn check_scram_login(context: &Context<'_>, file: &ServerProperties) -> Option<Misconfiguration> {
    let mechanism = file.get("sasl.mechanism.controller.protocol")?.trim_ascii();
    let has_sasl = controller_listener_and_protocol(file)
        .and_then(|(_, protocol)| protocol)
        .is_none_or(|p| p.contains("SASL"));
    if !mechanism.starts_with("SCRAM") || !has_sasl {
        return None;
    }
    // A broker logs in once there is a leader.
    if file.is_only_broker() || !has_other_voters(context, file) {
        return None;
    }

    let mut mistake = Misconfiguration::new(
        "sasl.mechanism.controller.protocol",
        "controllers log in to each other with SCRAM, which fails when none of them leads, \
         because the users are in the metadata log",
        "use SASL/PLAIN or TLS client certificates between controllers",
        (),
    );
    if has_controller_callback_handler(file, mechanism) {
        mistake.detail += "; this assumes that the custom callback handler has no users of its own";
        mistake.severity = Severity::Warning;
        mistake.fingerprint = Fingerprint::new((&mistake.key, mechanism));
    }
    Some(mistake)
}

/// Whether a plugin checks the logins with `mechanism` on the listener between controllers.
// Kafka: SaslChannelBuilder.createServerCallbackHandlers.
fn has_controller_callback_handler(file: &ServerProperties, mechanism: &str) -> bool {
    let Some((listener, _)) = controller_listener_and_protocol(file) else { return false };
    let prefix = format!("listener.name.{listener}.{mechanism}").to_lowercase();
    let class = file.get(&format!("{prefix}.sasl.server.callback.handler.class"));
    class.is_some_and(|class| !class.trim_ascii().is_empty())
}

/// ACLs are in the metadata log, too. Until it is loaded, only super users may ask for a vote.
// Kafka: StandardAuthorizerData.authorize throws AuthorizerNotReadyException.
fn check_super_users(context: &Context<'_>, file: &ServerProperties) -> Option<Misconfiguration> {
    file.get("authorizer.class.name")
        .filter(|class| class.trim_ascii().ends_with(".StandardAuthorizer"))?;
    let is_custom = |key: &str| key.ends_with("principal.builder.class");
    if !file.is_controller()
        || !has_other_voters(context, file)
        || file.entries().any(|(key, _)| is_custom(key))
    {
        return None;
    }
    let (listener, protocol) = controller_listener_and_protocol(file)?;
    let user = match protocol.unwrap_or("PLAINTEXT") {
        "PLAINTEXT" => "ANONYMOUS",
        "SASL_PLAINTEXT" | "SASL_SSL"
            if file.get("sasl.mechanism.controller.protocol")?.trim_ascii() == "PLAIN" =>
        {
            let jaas = file.get(&format!(
                "listener.name.{}.plain.sasl.jaas.config",
                listener.to_lowercase()
            ))?;
            jaas.split_whitespace()
                .find_map(|option| option.strip_prefix("username=\""))?
                .split_once('"')?
                .0
        }
        // The principal is in a certificate or a token.
        _ => return None,
    };
    let principal = format!("User:{user}");
    let super_users = file.get("super.users").unwrap_or_default();
    let is_principal = |entry: &str| entry.trim_ascii() == principal;
    if is_masked_or_from_provider(Some(user)) || super_users.split(';').any(is_principal) {
        return None;
    }

    let is_unseparated = super_users.split([';', ',', ' ']).any(is_principal);
    let is_quoted = super_users.split([';', '"', '\'']).any(is_principal);
    let (fault, fix) = if is_quoted {
        (
            "Kafka takes the quotes in super.users as a part of the users' names".to_owned(),
            "remove the quotes from super.users".to_owned(),
        )
    } else if is_unseparated {
        (
            format!("no semicolon separates {principal} from the rest of super.users"),
            "separate the entries of super.users with semicolons".to_owned(),
        )
    } else {
        (format!("{principal} is not in super.users"), format!("add {principal} to super.users"))
    };
    let mut fix =
        Fix::new(format!("{fix} on every controller; an ACL cannot help, and do not format"));
    if user == "ANONYMOUS" {
        fix = fix.dangerous(
            "if you accept that this opens these nodes to every client that does not authenticate",
        );
    }
    Some(Misconfiguration::new(
        "super.users",
        format!(
            "{fault}, so the controllers refuse each other's votes: ACLs are loaded only once \
             there is a leader"
        ),
        fix,
        (&principal, is_unseparated, is_quoted),
    ))
}

/// The listener on which controllers reach each other, and its protocol if the file maps it.
fn controller_listener_and_protocol(file: &ServerProperties) -> Option<(&str, Option<&str>)> {
    let listener = *file.get_list("controller.listener.names")?.first()?;
    Some((listener, file.listener_protocol(listener)))
}

fn has_other_voters(context: &Context<'_>, file: &ServerProperties) -> bool {
    context.image().quorum().voter_ids().len() > 1
        || file.static_voters().is_ok_and(|voters| voters.len() > 1)
}

/// A role that the node has in the log but not in the file.
fn check_missing_role(context: &Context<'_>, file: &ServerProperties) -> Option<Misconfiguration> {
    let node = node_id_unless_zk_broker(context, file)?;
    if !file.has_roles() || is_masked_or_from_provider(file.get("process.roles")) {
        return None;
    }
    let image = context.image();
    let (role, why) = if !file.is_controller() && image.quorum().voter_ids().contains(&NodeId(node))
    {
        ("controller", "is a voter")
    } else if !file.is_broker() && has_needed_replica(image, node) {
        ("broker", "has replicas")
    } else {
        return None;
    };
    Some(Misconfiguration::new(
        "process.roles",
        format!("node {node} {why}, but process.roles lacks {role}"),
        format!("add {role} to process.roles"),
        (node, role),
    ))
}

/// Whether a broker is, or last was, in sync for a partition. Its other replicas can be reassigned
/// without it.
fn has_needed_replica(image: &Image, node: i32) -> bool {
    let lists = [BrokerList::Isr, BrokerList::Elr, BrokerList::LastKnownElr];
    let mut partitions = image.topics().iter().flat_map(|topic| topic.partitions());
    partitions.any(|it| lists.iter().any(|&list| image.records().is_broker_in_list(it, list, node)))
}

/// The metadata log is in another log directory than the configured one. This may be a copy, so
/// paths are matched by their last components.
// Kafka: KafkaRaftServer.initializeLogDirs.
fn check_metadata_dir(context: &Context<'_>, file: &ServerProperties) -> Option<Misconfiguration> {
    let dirs = file.log_dirs()?;
    let configured = file.get("metadata.log.dir").map(str::trim_ascii).or(dirs.first().copied())?;
    let dir = std::path::absolute(context.log().dir()?).ok()?;
    let log_dir = dir.parent()?;
    let matched = |dir: &str| {
        Path::new(dir).iter().rev().zip(log_dir.iter().rev()).take_while(|(a, b)| a == b).count()
    };
    let actual = dirs
        .into_iter()
        .max_by_key(|dir| matched(dir))
        .filter(|dir| matched(dir) > matched(configured))?;
    let configured = redact_free_path(file, configured);
    let actual = redact_free_path(file, actual);
    let fault = format!("the metadata log is in {actual}, but the file expects it in {configured}");
    Some(
        Misconfiguration::new(
            "metadata.log.dir",
            fault,
            format!("set metadata.log.dir={actual}"),
            (&actual, &configured),
        )
        .refused(),
    )
}

/// The file has fewer log directories than the broker keeps replicas in.
fn check_log_dir_count(file: &ServerProperties, dirs: &AssignedDirs) -> Option<Misconfiguration> {
    let node = file.node_id()?;
    let listed = file.log_dirs()?.len();
    let used = dirs.of(node).count();
    if used <= listed {
        return None;
    }

    let mistake = Misconfiguration::new(
        "log.dirs",
        format!(
            "broker {node} has replicas in {used} log directories, but log.dirs lists {listed}"
        ),
        "add the missing directories to log.dirs, or the broker recreates their replicas empty",
        (node, used, listed),
    );
    // The broker starts: this is also how a failed disk is retired. `absent-directory` judges what
    // would be lost.
    Some(Misconfiguration { severity: Severity::Warning, ..mistake })
}

/// The node does not listen where the other voters of a dynamic quorum look for it.
fn check_voter_listener(
    context: &Context<'_>,
    file: &ServerProperties,
) -> Option<Misconfiguration> {
    let node = file.node_id()?;
    let first = find_unserved_endpoint(context.image(), file)?;
    let mistake = Misconfiguration::new(
        "listeners",
        format!(
            "the other voters expect node {node} at {}://{}:{}, but the file has no such listener",
            first.name, first.host, first.port
        ),
        "restore that listener; change listeners on one node at a time, while the others \
             have a leader",
        (node, &first.name, &first.host, first.port),
    );
    if is_unreachable(context.image(), file, context.node_configs.iter()) {
        return Some(mistake);
    }

    let detail = format!(
        "{}; it could only rejoin if that port is forwarded, or another voter has kept its own",
        mistake.detail
    );
    Some(Misconfiguration { detail, severity: Severity::Warning, ..mistake })
}

/// meta.properties is missing from the very directory that the file names, so this is not a partial
/// copy.
fn check_no_meta_properties(
    context: &Context<'_>,
    file: &ServerProperties,
) -> Option<Misconfiguration> {
    let dirs = ["metadata.log.dir", "log.dirs", "log.dir"]
        .into_iter()
        .find_map(|key| file.get_list(key))?;
    let log_dir = Path::new(dirs.first()?);
    let log = context.log();
    let is_here = std::path::absolute(log.dir()?).ok()?.parent() == Some(log_dir);
    let is_reported = log.defects().counts().any(|(code, ..)| code == Code::NoMetaProperties);
    if !is_here || is_reported || log.storage().is_file(&log_dir.join("meta.properties")) {
        return None;
    }

    let fault = format!("{} has no meta.properties", log_dir.display());
    let fix = "recreate it with version=1 and the node's old node.id, cluster.id and directory.id";
    Some(Misconfiguration::new("log.dirs", fault, fix, log_dir).refused())
}
