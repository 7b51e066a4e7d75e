//! The rules, one per file and grouped by subject. To add one, create its file, declare it in its
//! subject's `mod.rs` and list it in [`RULES`]. [`framework`] has the types that a rule is written
//! with.

pub(crate) mod brokers;
pub(crate) mod configs;
pub(crate) mod controllers;
pub(crate) mod directory_assignment;
pub(crate) mod features;
pub(crate) mod framework;
pub(crate) mod metadata_log;
pub(crate) mod migration;
pub(crate) mod partitions;
pub(crate) mod quorum;
pub(crate) mod security;
pub(crate) mod static_configs;
pub(crate) mod topics;
pub(crate) mod voters;

use crate::base::problem::Code;
pub(crate) use framework::Property;
use framework::Rule;

/// The codes of the rules that other code refers to.
impl Code {
    pub(crate) const AT_MIN_ISR: Self = partitions::at_min_isr::RULE.code();
    /// A registered broker is fenced.
    pub const BROKER_DOWN: Self = brokers::broker_down::RULE.code();
    /// Confluent Server or AutoMQ wrote the log.
    pub const OTHER_DISTRIBUTION: Self = features::other_distribution::RULE.code();
    pub(crate) const ELR_WITHOUT_FEATURE: Self = features::elr_without_feature::RULE.code();
    pub(crate) const FAILED_ELECTIONS: Self = quorum::failed_elections::RULE.code();
    pub(crate) const REPLACED_DIRECTORY: Self =
        directory_assignment::replaced_directory::RULE.code();
    pub(crate) const SHARED_ENDPOINT: Self = brokers::shared_endpoint::RULE.code();
    pub(crate) const FAILED_DIRECTORY: Self = directory_assignment::failed_directory::RULE.code();
    pub(crate) const FREQUENT_ELECTIONS: Self = quorum::frequent_elections::RULE.code();
    pub(crate) const STALLED_VOTER: Self = quorum::stalled_voter::RULE.code();
    pub(crate) const LOST_MAJORITY: Self = quorum::lost_majority::RULE.code();
    pub(crate) const MIGRATION_DUAL_WRITE: Self = migration::migration_dual_write::RULE.code();
    pub(crate) const MISSING_BOOTSTRAP_USER: Self =
        security::credentials::missing_bootstrap_user::RULE.code();
    pub(crate) const MISSING_INTER_BROKER_USER: Self =
        security::credentials::missing_inter_broker_user::RULE.code();
    pub(crate) const NO_VOTERS: Self = voters::no_voters::RULE.code();
    pub(crate) const OFFLINE_PARTITION: Self = partitions::offline_partition::RULE.code();
    pub(crate) const RECOVERING_PARTITION: Self = partitions::recovering_partition::RULE.code();
    pub(crate) const REFUSED_TOPIC_CONFIG: Self = configs::refused_topic_config::RULE.code();
    pub(crate) const REFUSED_THREAD_COUNT: Self = configs::refused_thread_count::RULE.code();
    pub(crate) const REMOVED_CONTROLLER: Self = voters::removed_controller::RULE.code();
    pub(crate) const REMOVED_DIRECTORY: Self = directory_assignment::removed_directory::RULE.code();
    pub(crate) const REPLACED_VOTER_DIRECTORY: Self = voters::replaced_voter_directory::RULE.code();
    pub(crate) const ORPHAN_TOPIC_CONFIG: Self = configs::orphan_topic_config::RULE.code();
    pub(crate) const STATIC_VOTERS: Self = voters::static_voters::RULE.code();
    pub(crate) const SERVER_PROPERTIES: Self = static_configs::server_properties::RULE.code();
    pub(crate) const UNAVAILABLE_PARTITION: Self = partitions::unavailable_partition::RULE.code();
    /// Partitions refuse writes with acks=all.
    pub const UNDER_MIN_ISR: Self = partitions::under_min_isr::RULE.code();
    /// Partitions have replicas out of sync.
    pub const UNDER_REPLICATED_PARTITION: Self =
        partitions::under_replicated_partition::RULE.code();
    pub(crate) const LEADER_WITHOUT_FOLLOWERS: Self = quorum::leader_without_followers::RULE.code();
    pub(crate) const UNREGISTERED_BROKER: Self = brokers::unregistered_broker::RULE.code();
}

/// All rules, in reporting order within a severity. Those that affect clients come first.
pub const RULES: &[&Rule] = &[
    &static_configs::server_properties::RULE,
    &features::old_metadata_version::RULE,
    &configs::connection_limit::RULE,
    &quorum::lost_majority::RULE,
    &quorum::leader_without_followers::RULE,
    &quorum::failed_elections::RULE,
    &quorum::failed_starts::RULE,
    &quorum::no_registrations::RULE,
    &directory_assignment::foreign_log_directory::RULE,
    &voters::replaced_voter_directory::RULE,
    &voters::removed_controller::RULE,
    &metadata_log::replaced_log::RULE,
    &brokers::shared_endpoint::RULE,
    &security::credentials::missing_inter_broker_user::RULE,
    &directory_assignment::replaced_directory::RULE,
    &partitions::recovering_partition::RULE,
    &partitions::unclean_election::RULE,
    &brokers::broker_down::RULE,
    &partitions::offline_partition::RULE,
    &brokers::unregistered_broker::RULE,
    &partitions::unavailable_partition::RULE,
    &partitions::under_min_isr::RULE,
    &directory_assignment::failed_directory::RULE,
    &directory_assignment::removed_directory::RULE,
    &directory_assignment::foreign_directory::RULE,
    &configs::refused_topic_config::RULE,
    &partitions::invalid_partition::RULE,
    &partitions::decreasing_epoch::RULE,
    &brokers::future_broker_epoch::RULE,
    &security::untyped_principal::RULE,
    &partitions::under_replicated_partition::RULE,
    &brokers::stale_broker::RULE,
    &brokers::flapping_node::RULE,
    &brokers::stopping_broker::RULE,
    &voters::no_voters::RULE,
    &voters::voter_kraft_version::RULE,
    &voters::unregistered_voter::RULE,
    &controllers::stale_controller::RULE,
    &quorum::leader_not_a_voter::RULE,
    &voters::replaced_voters::RULE,
    &configs::elr_min_isr::RULE,
    &features::elr_without_feature::RULE,
    &features::unsupported_feature::RULE,
    &voters::static_voters::RULE,
    &voters::renamed_voters::RULE,
    &controllers::decommissioned_voter::RULE,
    &controllers::decommissioned_leader::RULE,
    &controllers::decommissioned_static_voter::RULE,
    &controllers::decommissioned_controller::RULE,
    &controllers::open_ranges::RULE,
    &features::repeated_feature::RULE,
    &controllers::returned_controller::RULE,
    &migration::migration_not_enabled::RULE,
    &migration::shared_node_id::RULE,
    &migration::skipped_migration::RULE,
    &migration::zk_broker_after_migration::RULE,
    &migration::migration_pending::RULE,
    &migration::migration_dual_write::RULE,
    &static_configs::reported_secret::RULE,
    &static_configs::tiered_storage_mismatch::RULE,
    &static_configs::config_mismatch::RULE,
    &static_configs::pending_config_change::RULE,
    &static_configs::running_config_mismatch::RULE,
    &static_configs::unread_config::RULE,
    &static_configs::repeated_config::RULE,
    &static_configs::static_config_drift::RULE,
    &static_configs::client_push_policy::RULE,
    &static_configs::client_push_size::RULE,
    &configs::ignored_broker_config::RULE,
    &configs::refused_thread_count::RULE,
    &static_configs::shadowed_static_config::RULE,
    &static_configs::static_config_by_release::RULE,
    &static_configs::no_static_configs::RULE,
    &configs::orphan_topic_config::RULE,
    &configs::orphan_broker_config::RULE,
    &configs::dropped_config::RULE,
    &security::permissive_acl::RULE,
    &security::denied_to_everyone::RULE,
    &security::unmatched_acl_topic::RULE,
    &security::misnamed_cluster_acl::RULE,
    &security::unmatched_acl_host::RULE,
    &security::wildcard_topic_acl::RULE,
    &security::shadowed_acl::RULE,
    &security::duplicate_acl::RULE,
    &security::dangling_acl::RULE,
    &configs::ip_quota_by_name::RULE,
    &security::credentials::invalid_scram::RULE,
    &security::credentials::missing_bootstrap_user::RULE,
    &security::credentials::token_expired_at_creation::RULE,
    &metadata_log::producer_ids::RULE,
    &quorum::stalled_voter::RULE,
    &quorum::frequent_elections::RULE,
    &metadata_log::missing_snapshot::RULE,
    &metadata_log::fast_growth::RULE,
    &quorum::no_controller_activity::RULE,
    &topics::topic_name_collision::RULE,
    &topics::reserved_topic::RULE,
    &topics::no_offsets_topic::RULE,
    &topics::unreplicated_offsets::RULE,
    &topics::grown_coordinator_topic::RULE,
    &voters::two_voters::RULE,
    &partitions::single_rack::RULE,
    &configs::leftover_throttle::RULE,
    &partitions::at_min_isr::RULE,
    &controllers::joining_controller::RULE,
    &voters::stopped_voter::RULE,
    &security::unenforced_acls::RULE,
    &directory_assignment::ineffective_cordon::RULE,
    &features::other_distribution::RULE,
    &metadata_log::aborted_transaction::RULE,
];

/// Returns the rule for a code, or `None` for a read problem.
pub(crate) fn find_rule(code: Code) -> Option<&'static Rule> {
    RULES.iter().copied().find(|rule| rule.code() == code)
}

impl Code {
    /// Whether it is the code of a rule with this property.
    pub(crate) fn has(self, property: Property) -> bool {
        matches!(self, Self::Rule(_)) && find_rule(self).is_some_and(|rule| rule.has(property))
    }
}

#[cfg(test)]
mod tests {
    use super::RULES;
    use super::framework::SummaryTemplate;
    use crate::base::problem::Code;
    use std::collections::BTreeSet;
    use std::path::{Path, PathBuf};

    fn files_in(dir: &Path) -> Vec<PathBuf> {
        let paths = std::fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path());
        paths.flat_map(|path| if path.is_dir() { files_in(&path) } else { vec![path] }).collect()
    }

    #[test]
    fn every_rule_file_is_listed() {
        let dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/diagnosis/rules");
        let files = files_in(&dir).into_iter().filter(|path| path.parent() != Some(&dir));
        let rules = files
            .filter(|path| std::fs::read_to_string(path).unwrap().contains("const RULE: Rule"));
        let found: BTreeSet<String> = rules
            .map(|path| path.file_stem().unwrap().to_string_lossy().replace('_', "-"))
            .collect();
        let listed: BTreeSet<String> = RULES.iter().map(|rule| rule.code.id.to_owned()).collect();
        assert_eq!(found, listed, "a rule's file has the name of its id");
        assert_eq!(listed.len(), RULES.len(), "a rule is listed twice");
    }

    #[test]
    fn rule_ids_differ_from_read_codes() {
        for rule in RULES {
            let taken = Code::ALL.iter().any(|code| code.as_str() == rule.code.id);
            assert!(!taken, "{}", rule.code.id);
        }
    }

    #[test]
    fn summary_has_singular_and_plural() {
        let summary =
            SummaryTemplate::WithCount("ACL(s) {has a host|have hosts} that never {matches|match}");
        assert_eq!(summary.phrase(true), "ACL has a host that never matches");
        assert_eq!(summary.phrase(false), "ACLs have hosts that never match");
    }

    #[test]
    fn rule_texts_are_well_formed() {
        for rule in RULES {
            let id = rule.code.id;
            assert!(!rule.title.ends_with('.'), "{id}");
            assert!(rule.title.starts_with(char::is_uppercase), "{id}");
            for text in [rule.summary.phrase(true), rule.summary.phrase(false)] {
                // The text follows a count, so only a name such as ACL may be capitalized.
                let word = text.split(' ').next().unwrap_or_default();
                let is_name = word.chars().filter(|c| c.is_uppercase()).count() > 1;
                assert!(!text.ends_with('.'), "{id}");
                assert!(is_name || word.starts_with(char::is_lowercase), "{id}");
            }
            for text in [rule.meaning, rule.advice] {
                assert!(text.ends_with('.') && !text.contains("  "), "{id}: {text}");
                // Catches a command name split across lines.
                assert!(!text.contains("- "), "{id}: {text}");
            }
            assert!(!rule.kafka_references.is_empty(), "{id}");
        }
    }
}
