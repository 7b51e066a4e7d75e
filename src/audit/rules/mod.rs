//! The rules, one per file. To add a rule, create its file, declare the module below and list it in [`RULES`].

mod aborted_transaction;
mod at_min_isr;
mod broken_partition;
mod broker_down;
mod client_push_policy;
mod client_push_size;
mod confluent_server;
mod connection_limit;
mod dangling_acl;
mod decommissioned_controller;
mod decommissioned_leader;
mod decommissioned_no_ranges;
mod decommissioned_static_voter;
mod decommissioned_twice;
mod decommissioned_while_leading;
mod denied_to_everyone;
mod dropped_config;
mod duplicate_acl;
mod early_broker_epoch;
mod early_decommission;
mod elr_min_isr;
mod elr_without_feature;
mod failed_elections;
mod failed_starts;
mod falling_epoch;
mod fast_growth;
mod flapping_node;
mod foreign_directory;
mod foreign_log_directory;
mod frequent_elections;
mod gone_broker;
mod gone_controller;
mod ignored_broker_config;
mod ineffective_cordon;
mod ip_quota_by_name;
mod leader_without_vote;
mod lost_directory;
mod lost_majority;
mod migration_dual_write;
mod migration_left_broker;
mod migration_never_began;
mod migration_waits;
mod misnamed_cluster_acl;
mod missing_snapshot;
mod no_static_configs;
mod no_voters;
mod nobody_registered;
mod offline_partition;
mod old_metadata_version;
mod open_ranges;
mod orphan_broker_config;
mod orphan_topic_config;
mod producer_ids;
mod reassigned_partition;
mod recovering_partition;
mod refused_thread_count;
mod refused_topic_config;
mod removable_controller;
mod removed_controller;
mod removed_directory;
mod repeated_feature;
mod replaced_log;
mod replaced_voter_directory;
mod replaced_voters;
mod reported_secret;
mod reserved_topic;
mod returned_controller;
mod server_properties;
mod shadowed_acl;
mod shadowed_static_config;
mod shared_endpoint;
mod shared_node_id;
mod silent_quorum;
mod skipped_migration;
mod static_config_by_release;
mod static_config_drift;
mod static_voters;
mod stillborn_token;
mod stopping_broker;
mod stuck_shutdown;
mod topic_name_collision;
mod unassigned_directory;
mod unavailable_partition;
mod unclean_election;
mod uncreated_user;
mod under_min_isr;
mod under_replicated_partition;
mod unfollowed_leader;
mod unknown_controller_tag;
mod unknown_scram_mechanism;
mod unmatched_acl_host;
mod unregistered_broker;
mod unregistered_voter;
mod unreplicated_offsets;
mod unsupported_feature;
mod untyped_principal;
mod unusable_scram;
mod voter_kraft_version;
mod weak_scram;
mod wide_acl;

pub(super) use broker_down::is_starting;
pub(super) use client_push_policy::is_push_config;

use super::Rule;
use crate::problem::Code;

/// The codes of the rules that other code refers to.
impl Code {
    pub const AT_MIN_ISR: Self = at_min_isr::RULE.code();
    pub const BROKER_DOWN: Self = broker_down::RULE.code();
    pub const CONFLUENT_SERVER: Self = confluent_server::RULE.code();
    pub const ELR_WITHOUT_FEATURE: Self = elr_without_feature::RULE.code();
    pub const FAILED_ELECTIONS: Self = failed_elections::RULE.code();
    pub const FLAPPING_NODE: Self = flapping_node::RULE.code();
    pub const LOST_DIRECTORY: Self = lost_directory::RULE.code();
    pub const LOST_MAJORITY: Self = lost_majority::RULE.code();
    pub const MIGRATION_DUAL_WRITE: Self = migration_dual_write::RULE.code();
    pub const OFFLINE_PARTITION: Self = offline_partition::RULE.code();
    pub const REASSIGNED_PARTITION: Self = reassigned_partition::RULE.code();
    pub const RECOVERING_PARTITION: Self = recovering_partition::RULE.code();
    pub const REMOVED_CONTROLLER: Self = removed_controller::RULE.code();
    pub const REMOVED_DIRECTORY: Self = removed_directory::RULE.code();
    pub const REPLACED_VOTER_DIRECTORY: Self = replaced_voter_directory::RULE.code();
    pub const SERVER_PROPERTIES: Self = server_properties::RULE.code();
    pub const STUCK_SHUTDOWN: Self = stuck_shutdown::RULE.code();
    pub const UNAVAILABLE_PARTITION: Self = unavailable_partition::RULE.code();
    pub const UNDER_MIN_ISR: Self = under_min_isr::RULE.code();
    pub const UNDER_REPLICATED_PARTITION: Self = under_replicated_partition::RULE.code();
    pub const UNFOLLOWED_LEADER: Self = unfollowed_leader::RULE.code();
    pub const UNREGISTERED_BROKER: Self = unregistered_broker::RULE.code();
}

/// All rules, in reporting order within a severity. Those that affect clients come first.
pub const RULES: &[&Rule] = &[
    &server_properties::RULE,
    &old_metadata_version::RULE,
    &connection_limit::RULE,
    &lost_majority::RULE,
    &unfollowed_leader::RULE,
    &failed_elections::RULE,
    &failed_starts::RULE,
    &nobody_registered::RULE,
    &foreign_log_directory::RULE,
    &replaced_voter_directory::RULE,
    &removed_controller::RULE,
    &replaced_log::RULE,
    &shared_endpoint::RULE,
    &recovering_partition::RULE,
    &unclean_election::RULE,
    &broker_down::RULE,
    &offline_partition::RULE,
    &unregistered_broker::RULE,
    &unavailable_partition::RULE,
    &under_min_isr::RULE,
    &lost_directory::RULE,
    &removed_directory::RULE,
    &foreign_directory::RULE,
    &refused_topic_config::RULE,
    &broken_partition::RULE,
    &falling_epoch::RULE,
    &early_broker_epoch::RULE,
    &untyped_principal::RULE,
    &under_replicated_partition::RULE,
    &gone_broker::RULE,
    &flapping_node::RULE,
    &stuck_shutdown::RULE,
    &no_voters::RULE,
    &voter_kraft_version::RULE,
    &unregistered_voter::RULE,
    &gone_controller::RULE,
    &leader_without_vote::RULE,
    &replaced_voters::RULE,
    &elr_min_isr::RULE,
    &elr_without_feature::RULE,
    &unsupported_feature::RULE,
    &static_voters::RULE,
    &decommissioned_leader::RULE,
    &decommissioned_while_leading::RULE,
    &decommissioned_static_voter::RULE,
    &removable_controller::RULE,
    &decommissioned_no_ranges::RULE,
    &open_ranges::RULE,
    &early_decommission::RULE,
    &decommissioned_twice::RULE,
    &unknown_controller_tag::RULE,
    &repeated_feature::RULE,
    &decommissioned_controller::RULE,
    &returned_controller::RULE,
    &migration_never_began::RULE,
    &shared_node_id::RULE,
    &skipped_migration::RULE,
    &migration_left_broker::RULE,
    &migration_waits::RULE,
    &migration_dual_write::RULE,
    &reported_secret::RULE,
    &static_config_drift::RULE,
    &client_push_policy::RULE,
    &client_push_size::RULE,
    &ignored_broker_config::RULE,
    &refused_thread_count::RULE,
    &shadowed_static_config::RULE,
    &static_config_by_release::RULE,
    &no_static_configs::RULE,
    &orphan_topic_config::RULE,
    &orphan_broker_config::RULE,
    &dropped_config::RULE,
    &wide_acl::RULE,
    &denied_to_everyone::RULE,
    &misnamed_cluster_acl::RULE,
    &unmatched_acl_host::RULE,
    &shadowed_acl::RULE,
    &duplicate_acl::RULE,
    &dangling_acl::RULE,
    &ip_quota_by_name::RULE,
    &weak_scram::RULE,
    &unusable_scram::RULE,
    &uncreated_user::RULE,
    &unknown_scram_mechanism::RULE,
    &stillborn_token::RULE,
    &producer_ids::RULE,
    &frequent_elections::RULE,
    &missing_snapshot::RULE,
    &fast_growth::RULE,
    &silent_quorum::RULE,
    &topic_name_collision::RULE,
    &reserved_topic::RULE,
    &unreplicated_offsets::RULE,
    &at_min_isr::RULE,
    &reassigned_partition::RULE,
    &stopping_broker::RULE,
    &ineffective_cordon::RULE,
    &unassigned_directory::RULE,
    &confluent_server::RULE,
    &aborted_transaction::RULE,
];

/// Rules that find a quorum without an active controller.
pub(super) const NO_LEADER_RULES: &[&Rule] = &[&lost_majority::RULE, &unfollowed_leader::RULE, &failed_elections::RULE];

/// Rules about a single log directory. The flag limits a rule to the directory with the metadata log.
pub(super) const LOG_DIR_RULES: &[(&Rule, bool)] = &[
    (&foreign_log_directory::RULE, false),
    (&replaced_voter_directory::RULE, true),
    (&removed_controller::RULE, true),
    (&reserved_topic::RULE, true),
];

/// The rule about a node's own configuration.
pub(super) const SERVER_PROPERTIES_RULE: &Rule = &server_properties::RULE;

/// Rules that rely on the absence of a registration, topic, voter or feature.
pub(super) const ABSENCE_RULES: &[&Rule] = &[
    // An empty ISR is valid with ELR, which the missing records may have enabled.
    &broken_partition::RULE,
    &unregistered_broker::RULE,
    &unregistered_voter::RULE,
    &gone_controller::RULE,
    &elr_without_feature::RULE,
    &static_voters::RULE,
    &early_decommission::RULE,
    &orphan_topic_config::RULE,
    &orphan_broker_config::RULE,
    &dangling_acl::RULE,
];

#[cfg(test)]
mod tests {
    use super::RULES;
    use crate::audit::Summary;
    use crate::problem::Code;
    use std::collections::BTreeSet;
    use std::path::Path;

    #[test]
    fn every_rule_file_is_listed() {
        let dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/audit/rules");
        let files = std::fs::read_dir(dir).unwrap();
        let names = files.map(|file| file.unwrap().file_name().into_string().unwrap());
        let found: BTreeSet<String> = names
            .filter_map(|name| Some(name.strip_suffix(".rs")?.replace('_', "-")))
            .filter(|name| name != "mod")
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
    fn rule_texts_are_well_formed() {
        for rule in RULES {
            let id = rule.code.id;
            assert!(!rule.title.ends_with('.'), "{id}");
            assert!(rule.title.starts_with(char::is_uppercase), "{id}");
            let (Summary::Counted(phrases) | Summary::Named(_, phrases)) = rule.summary;
            for text in phrases {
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
            assert!(!rule.kafka.is_empty(), "{id}");
        }
    }
}
