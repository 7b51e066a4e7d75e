//! Checks each node's static configs against the release that it is going to run.

use super::cluster_features::ClusterFeatures;
use super::node::{BlockingNode, RegisteredNode};
use super::request::{FeatureChange, Request};
use crate::image::Image;
use crate::kafka::admin_commands::UpgradeType;
use crate::kafka::configs::checks::{Check, Mistake, MistakeCertainty, Settings};
use crate::kafka::configs::{self, Scope};
use crate::kafka::levels;
use crate::kafka::releases::{NEWEST_RELEASE, Release};
use crate::kafka::secrets::{REDACTED, is_secret_in_file, is_secret_static_config};
use crate::log::ServerProperties;
use crate::model::effective_configs::BrokerConfigs;
use serde::Serialize;

/// The URLs that Kafka 4.0 and later only accept if a JVM property lists them.
// Kafka: ConfigurationUtils.throwIfURLIsNotAllowed.
const OAUTH_URL_KEYS: [&str; 2] =
    ["sasl.oauthbearer.jwks.endpoint.url", "sasl.oauthbearer.token.endpoint.url"];

/// The result of checking static configs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct StaticConfigCheck {
    /// Values with which a node does not start.
    pub refused: Vec<ConfigProblem>,
    /// Keys that the release no longer has and silently ignores, unless they had their default.
    pub removed: Vec<ConfigProblem>,
    /// Brokers that have to change their release, and whose static configs are neither reported nor
    /// given.
    pub unchecked_brokers: Vec<i32>,
    /// The given files that were checked.
    pub files: Vec<String>,
    /// An OAuth URL that is set on a node that goes from Kafka 3 to Kafka 4, by its key.
    #[serde(skip)]
    pub oauth_url_key: Option<&'static str>,
}

/// One static config of one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct ConfigProblem {
    /// Null for a file whose `node.id` is not registered.
    #[serde(rename = "foundOn")]
    pub node: Option<BlockingNode>,
    /// Null if the broker reported the value in its registration.
    pub file: Option<String>,
    /// The line in that file; null if it is unknown, or for a removed key.
    pub line: Option<usize>,
    /// The release that it was checked against.
    pub release: Release,
    pub key: String,
    /// Secrets are redacted unless `--reveal` is given.
    pub value: String,
    /// Why the release refuses it, as a clause; null for a removed key.
    pub reason: Option<String>,
    /// Whether the fault is in the encoding of the whole file, and not in a setting.
    #[serde(skip)]
    pub is_about_whole_file: bool,
}

impl ConfigProblem {
    fn new(
        node: Option<BlockingNode>,
        file: Option<&str>,
        release: Release,
        key: &str,
        value: &str,
    ) -> Self {
        Self {
            node,
            file: file.map(str::to_owned),
            line: None,
            release,
            key: key.to_owned(),
            value: value.trim_ascii().to_owned(),
            reason: None,
            is_about_whole_file: false,
        }
    }

    fn redact_secret(&mut self, files: &[ServerProperties]) {
        let is_secret = match &self.file {
            Some(path) => files.iter().any(|file| {
                file.path.to_string_lossy() == **path && is_secret_in_file(file, &self.key)
            }),
            None => is_secret_static_config(&self.key, &self.value),
        };
        if is_secret && !self.is_about_whole_file {
            self.value = REDACTED.to_owned();
        }
    }
}

/// The key and the value are shown with it, so for an invalid value the rule is enough.
fn describe_refusal(mistake: &Mistake) -> String {
    match &mistake.value_rule {
        Some(rule) => rule.clone(),
        None => format!("{}; {}", mistake.fault, mistake.fix),
    }
}

/// What `target` refuses and `running` does not. A broker has started with the values that it
/// reports, whatever our checks make of them.
fn find_new_mistakes(settings: &Settings<'_>, running: Release, target: Release) -> Vec<Mistake> {
    let survived = settings.find_mistakes(running);
    let mut mistakes = settings.find_mistakes(target);
    mistakes.retain(|new| {
        !survived.iter().any(|old| {
            old.key == new.key && old.check == new.check && old.certainty >= new.certainty
        })
    });
    mistakes
}

impl StaticConfigCheck {
    pub(crate) fn new(
        image: &Image,
        cluster: &ClusterFeatures,
        request: &Request,
        files: &[ServerProperties],
    ) -> Self {
        let mut check = Self::default();
        let is_upgrade = request.changes.iter().all(|change| change.kind == UpgradeType::Upgrade);
        let target = match request.release_metadata_version {
            Some(level) => levels::first_production_release(level.level),
            None if is_upgrade => {
                request.changes.iter().filter_map(FeatureChange::first_supporting_release).max()
            }
            None => None,
        };
        let Some(target) = target else { return check };
        // A node that already runs a newer release stays on it.
        let release_for = |registered: Option<&RegisteredNode>| match registered
            .and_then(RegisteredNode::inferred_release)
        {
            Some(running) if is_upgrade => running.max(target),
            _ => target,
        };

        for file in files {
            let mut roles = file
                .node_id()
                .into_iter()
                .flat_map(|id| [BlockingNode::Broker(id), BlockingNode::Controller(id)]);
            let node = roles.find(|node| cluster.registered_node(*node).is_some());
            let registered = node.and_then(|node| cluster.registered_node(node));
            let release = release_for(registered);
            let path = file.path.display().to_string();
            let settings = Settings::from_file(file);
            let mistakes = settings.find_mistakes(release);
            check.check_configs(node, Some(&path), release, &settings, mistakes);
            check.find_oauth_url(&settings, registered, release);
            check.files.push(path);
        }
        let configs = BrokerConfigs::new(image, files);
        for broker in cluster.brokers.values() {
            let release = release_for(Some(broker));
            if !configs.knows_static_configs(broker.id)
                && broker.inferred_release().is_some_and(|running| running != release)
            {
                check.unchecked_brokers.push(broker.id);
            }

            // A given file is what the broker starts with next, whatever it reported at its last
            // start.
            if configs.properties_path(broker.id).is_some() {
                continue;
            }

            let Some(reported) = configs.reported_static_configs(broker.id) else { continue };
            let values =
                reported.iter().filter_map(|(key, it)| Some((&**key, it.value.as_deref()?)));
            let node = Some(BlockingNode::Broker(broker.id));
            let settings = Settings::from_report(values);
            let running = broker.inferred_release().unwrap_or(NEWEST_RELEASE);
            if release != running {
                let mistakes = find_new_mistakes(&settings, running, release);
                check.check_configs(node, None, release, &settings, mistakes);
                check.find_oauth_url(&settings, Some(broker), release);
            }
        }

        if !request.reveals_secrets {
            for problem in check.refused.iter_mut().chain(&mut check.removed) {
                problem.redact_secret(files);
            }
        }
        check
    }

    fn find_oauth_url(
        &mut self,
        settings: &Settings<'_>,
        node: Option<&RegisteredNode>,
        release: Release,
    ) {
        let running = node.and_then(RegisteredNode::inferred_release);
        if release.major < 4 || running.is_some_and(|running| running.major >= 4) {
            return;
        }
        // The key may have the prefix of a listener.
        let is_set = |url_key: &&str| settings.values().keys().any(|key| key.ends_with(url_key));
        self.oauth_url_key = self.oauth_url_key.or(OAUTH_URL_KEYS.into_iter().find(is_set));
    }

    fn check_configs(
        &mut self,
        node: Option<BlockingNode>,
        file: Option<&str>,
        release: Release,
        settings: &Settings<'_>,
        mistakes: Vec<Mistake>,
    ) {
        for (key, value) in settings.values() {
            if let Some(definition) = configs::exact_definition(Scope::Broker, key)
                && definition.is_removed_as_of(release)
                && !definition.is_default(value)
            {
                self.removed.push(ConfigProblem::new(node, file, release, key, value));
            }
        }

        // A doubt is the same before and after the upgrade, so it is for `audit` to report.
        for mistake in mistakes {
            if mistake.certainty > MistakeCertainty::Doubtful {
                let value = settings.values().get(mistake.key.as_str()).copied();
                let problem = ConfigProblem::new(
                    node,
                    file,
                    release,
                    &mistake.key,
                    value.unwrap_or_default(),
                );
                let reason = Some(describe_refusal(&mistake));
                self.refused.push(ConfigProblem {
                    line: mistake.line,
                    reason,
                    is_about_whole_file: mistake.check == Check::Utf16,
                    ..problem
                });
            }
        }
    }
}
