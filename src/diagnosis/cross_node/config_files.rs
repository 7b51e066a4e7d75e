//! Checks `server.properties` files by themselves, before any node has a log directory.

use super::voter_addresses::check_addresses;
use crate::base::error::{Error, Location, Result};
use crate::base::problem::{Code, Fix, Problem, Severity};
use crate::base::sort::sort_by_key;
use crate::base::text::{ShortForm, join_with_noun};
use crate::diagnosis::rule_runner::{AuditOptions, check_file_without_node, run_state_rules};
use crate::diagnosis::rules::framework::{Rule, Violations};
use crate::diagnosis::rules::static_configs::{
    client_push_policy, client_push_size, config_mismatch, repeated_config,
    running_config_mismatch, server_properties, static_config_drift, tiered_storage_mismatch,
    unread_config,
};
use crate::diagnosis::rules::voters::static_voters;
use crate::diagnosis::{NotChecked, Unchecked};
use crate::image::{Image, State};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::checks::Settings;
use crate::kafka::releases::{NEWEST_RELEASE, Release};
use crate::kafka::secrets::{is_masked_or_from_provider, is_secret_config};
use crate::log::{Log, STATIC_VOTERS_KEY, ServerProperties};
use crate::model::nodes::quorum_routes::QuorumRoutes;
use itertools::Itertools as _;
use serde::Serialize;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

/// The rules that compare the files of one cluster, and need no metadata.
const COMPARING_RULES: [&Rule; 5] = [
    &tiered_storage_mismatch::RULE,
    &config_mismatch::RULE,
    &static_config_drift::RULE,
    &client_push_policy::RULE,
    &client_push_size::RULE,
];

/// The result of checking server.properties files without any log directory.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct ConfigFilesAudit {
    /// The release that they were checked for.
    pub release: Release,
    /// One for each mistake that several files share, at most one more for each file, and those
    /// between the files. Errors come first.
    pub problems: Vec<Problem>,
    /// What the files could not show.
    #[serde(rename = "notSeen")]
    #[cfg_attr(test, schemars(with = "Vec<String>"))]
    pub not_checked: Vec<NotChecked>,
}

impl ConfigFilesAudit {
    /// Checks each file, and all against each other. Without a release, it is for the newest.
    pub(crate) fn new(files: &[ServerProperties], options: &AuditOptions) -> Result<Self> {
        let mut options = options.clone();
        let release = *options.overrides.active_controller_release.get_or_insert(NEWEST_RELEASE);
        options.set_static_configs(files.to_vec());
        let not_checked = find_not_checked(files);
        let files = &ServerProperties::only_files(files);
        let state = State::read(Arc::new(Log::empty()?));

        let mut problems = check_files_without_nodes(files, &state, &options);
        options.server_properties = None;
        problems.extend(run_state_rules(
            &[&unread_config::RULE, &repeated_config::RULE, &running_config_mismatch::RULE],
            &state,
            &options,
        ));
        if let Some(problem) = check_distinct_ids(files) {
            problems.push(problem);
        } else {
            problems.extend(check_same_voters(files));
            problems.extend(run_state_rules(&COMPARING_RULES, &state, &options));
        }
        sort_by_key(&mut problems, |problem| Reverse(problem.severity));
        Ok(Self { release, problems, not_checked })
    }
}

/// Whether the rule with this code compares the files of several nodes.
pub(crate) fn compares_files(code: &str) -> bool {
    COMPARING_RULES.iter().any(|rule| rule.code().as_str() == code)
}

/// Whether files without any metadata are enough to check for the problem with this code.
pub(crate) fn reads_only_files(code: &str) -> bool {
    let of_one_file = [Code::SERVER_PROPERTIES, Code::STATIC_VOTERS, unread_config::RULE.code()];
    compares_files(code) || of_one_file.iter().any(|it| it.as_str() == code)
}

/// Checks that each file takes part in the comparisons. `is_broker` says whether the metadata has a
/// broker with an ID.
///
/// # Errors
/// When one of several files does not say whose it is, or two have the same node ID.
pub(crate) fn require_comparable(
    files: &[ServerProperties],
    is_broker: impl Fn(i32) -> bool,
) -> Result<()> {
    if files.len() < 2 {
        return Ok(());
    }

    let mut ids = BTreeSet::new();
    for file in files {
        let has_role = file.is_broker() || file.is_controller();
        let reason = match file.node_id() {
            None => "it has no valid node.id",
            Some(id) if ids.contains(&id) => "another file has the same node.id",
            Some(id) if !has_role && !is_broker(id) => "it has no valid process.roles",
            Some(id) => {
                ids.insert(id);
                continue;
            }
        };
        let problem = format!("this file was not compared with the others, because {reason}");
        let next_step = "correct the file, or leave it out";
        return Err(Error::unusable(&problem, next_step, Location::file(&*file.path)));
    }
    Ok(())
}

/// The mistakes in files whose nodes' directories were not passed: one problem for each mistake
/// that several of them share, and one for the other mistakes of each file.
pub(super) fn check_files_without_nodes(
    files: &[ServerProperties],
    state: &State,
    options: &AuditOptions,
) -> Vec<Problem> {
    let mut options = options.clone();
    options.max_listed_objects = options.max_listed_objects.max(files.len());
    let mut context = options.new_context_for_node_rules(state);
    context.has_log_of_node = false;
    let new_violations = || options.new_violations(&server_properties::RULE, state.image());

    let dirs = server_properties::find_assigned_dirs(state.image(), files);
    let mut mistakes_by_file = Vec::new();
    let mut files_by_mistake: HashMap<_, Vec<_>> = HashMap::new();
    for file in files {
        let mistakes = server_properties::find_misconfigurations(&context, file, &dirs);
        for mistake in &mistakes {
            files_by_mistake.entry(mistake.identity()).or_default().push(file);
        }
        mistakes_by_file.push((file, mistakes));
    }

    let mut problems = Vec::new();
    let mut sound_files = Vec::new();
    for (file, mistakes) in mistakes_by_file {
        if mistakes.is_empty() {
            sound_files.push(file);
            continue;
        }

        let mut reports = Vec::new();
        let mut unshared = Vec::new();
        for mistake in mistakes {
            // A shared mistake is reported with the first of its files.
            let Some(sharing) = files_by_mistake.remove(&mistake.identity()) else { continue };
            if sharing.len() == 1 {
                unshared.push(mistake);
                continue;
            }
            let mut violations = new_violations();
            server_properties::report_shared(mistake, &sharing, &mut violations);
            reports.push(violations);
        }
        let mut violations = new_violations();
        server_properties::report(&context, file, unshared, &mut violations);
        reports.push(violations);

        for mut problem in reports.into_iter().filter_map(Violations::into_problem) {
            problem.location = Location::file(&*file.path);
            problems.push(problem);
        }
    }
    problems.extend(check_addresses_of_files(&sound_files, state.image(), &options.node_configs));
    problems
}

/// One problem for each wrong address, however many of `files` have it.
fn check_addresses_of_files(
    files: &[&ServerProperties],
    image: &Image,
    all_files: &[ServerProperties],
) -> Vec<Problem> {
    let routes = QuorumRoutes::new(image, all_files);
    let mut problems: Vec<Problem> = Vec::new();
    for &file in files {
        // A file that shares its ID with another may be of a different cluster.
        let found = if routes.has_file(file) || file.node_id().is_none() {
            check_addresses(image, &routes, file)
        } else {
            check_addresses(image, &QuorumRoutes::new(image, std::slice::from_ref(file)), file)
        };
        let Some(found) = found else { continue };

        let Some(same) = problems.iter_mut().find(|known| known.is_same_fault(&found)) else {
            problems.push(found);
            continue;
        };
        for subject in &found.subjects.listed {
            same.subjects.add(subject.clone());
        }
    }
    problems
}

/// Compares the voters in files without their nodes with those in the log: at most one problem for
/// each list.
pub(super) fn check_voters_without_nodes(
    files: &[ServerProperties],
    state: &State,
    options: &AuditOptions,
) -> Vec<Problem> {
    // Today's files do not show who the voters were meant to be at an earlier time.
    if options.overrides.is_past_state {
        return Vec::new();
    }

    let mut problems = Vec::new();
    for (voters, files) in group_by_voters(files) {
        let mut options = options.clone();
        options.overrides.static_voters = None;
        // A wrong list does more harm on a controller.
        let file = files.iter().find(|file| !file.is_only_broker()).unwrap_or(&files[0]);
        options.set_server_properties(Some((*file).clone()));

        if let Some(mut problem) = check_file_without_node(&static_voters::RULE, state, &options) {
            let paths = list_paths(&files);
            problem.summary = format!("in {}, {}", paths.full(), problem.summary);
            problem.short_forms.push(paths);
            problem.location = Location::file(&*file.path);
            problem.add_identifying_facts(&voters);
            problems.push(problem);
        }
    }
    problems
}

/// The files that have static voters, by their IDs. A host may have several names.
fn group_by_voters(files: &[ServerProperties]) -> BTreeMap<BTreeSet<i32>, Vec<&ServerProperties>> {
    let mut files_by_voters: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for file in files {
        let voters = BTreeSet::from_iter(file.static_voters().unwrap_or_default());
        if !voters.is_empty() {
            files_by_voters.entry(voters).or_default().push(file);
        }
    }
    files_by_voters
}

fn list_paths(files: &[&ServerProperties]) -> ShortForm {
    ShortForm::of_names(&Vec::from_iter(files.iter().map(|file| file.path.display())))
}

/// A warning, since the files may be for different clusters.
fn check_distinct_ids(files: &[ServerProperties]) -> Option<Problem> {
    let id = files.iter().filter_map(ServerProperties::node_id).duplicates().next()?;
    let sharing = files.iter().filter(|file| file.node_id() == Some(id));
    let paths = list_paths(&Vec::from_iter(sharing));

    let summary = format!("node.id is {id} in {}", paths.full());
    let fix = Fix::new("give each node its own node.id, and check one cluster at a time");
    let mut problem = Problem::without_location(config_mismatch::RULE.code(), summary);
    problem.short_forms.push(paths);
    Some(problem.about_setting("node.id").severity(Severity::Warning).fix(fix))
}

/// A warning, since a dynamic quorum ignores the list.
fn check_same_voters(files: &[ServerProperties]) -> Option<Problem> {
    let files_by_voters = group_by_voters(files);
    if files_by_voters.len() < 2 {
        return None;
    }

    let lists = files_by_voters
        .iter()
        .map(|(voters, files)| {
            format!("{} in {}", voters.iter().join(","), list_paths(files).full())
        })
        .join(", but ");
    let summary = format!("{STATIC_VOTERS_KEY} has the IDs {lists}");
    let fix = Fix::new(
        "check one cluster at a time, and list the same voters on all of its nodes. If these nodes \
         have already run with different lists, they may be separate clusters, which cannot be \
         joined: pass their log directories first",
    );
    let mut problem = Problem::without_location(config_mismatch::RULE.code(), summary);
    problem.short_forms.extend(files_by_voters.values().map(|files| list_paths(files)));
    Some(problem.about_setting(STATIC_VOTERS_KEY).severity(Severity::Warning).fix(fix))
}

fn find_not_checked(files: &[ServerProperties]) -> Vec<NotChecked> {
    let always = "log directories, host names, key stores and plugins";
    let mut entries = vec![NotChecked::new(Unchecked::Environment, always)];
    let described = files.iter().filter(|it| it.is_described());
    let without_file = Vec::from_iter(described.filter_map(ServerProperties::node_id));
    if !without_file.is_empty() {
        let nodes = join_with_noun("node", &without_file);
        entries
            .push(NotChecked::new(Unchecked::SomeConfigs, format!("server.properties of {nodes}")));
    }

    let files = &ServerProperties::only_files(files);
    if files.iter().any(|file| Settings::from_file(file).needs_jaas_file()) {
        entries.push(NotChecked::new(Unchecked::Environment, "the JAAS file"));
    }
    let hidden: Vec<_> = files.iter().flat_map(hidden_keys).unique().collect();
    entries.extend(NotChecked::listing(Unchecked::ConfigValues, "", &hidden, ""));
    entries
}

/// The keys whose values are masked or come from a provider, except secrets.
pub(crate) fn hidden_keys(file: &ServerProperties) -> impl Iterator<Item = &str> {
    let hidden = file.entries().filter(|(_, value)| is_masked_or_from_provider(Some(value)));
    hidden
        .map(|(key, _)| key)
        .filter(|key| !is_secret_config(ConfigResourceType::BROKER, key, "text"))
}
