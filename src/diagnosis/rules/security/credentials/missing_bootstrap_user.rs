use crate::diagnosis::rules::framework::*;
use crate::image::State;
use crate::log::Log;

pub(crate) const RULE: Rule = rule!("missing-bootstrap-user", Severity::Warning, CHECK, {
    title: "SCRAM users that were passed to --add-scram but do not exist",
    summary: SummaryTemplate::WithCount("SCRAM user(s) passed to --add-scram {does|do} not exist"),
    meaning:
        "Only a cluster's first leader writes the users that it was formatted with to the log. A \
         user passed to --add-scram on another node, or at a later time, is silently ignored. If \
         the start of the log is no longer available, the user may simply have been deleted, so \
         this is only a note.",
    advice: "Create the user with kafka-configs.sh. Reformatting will not help.",
    kafka_references: "ActivationRecordsGenerator, BootstrapDirectory, KIP-900",
    properties: [ReadsCredentials],
});

const CHECK: Check = Check::Log {
    should_keep: |change| deleted_auth_record(change).is_some(),
    max_changes: 10_000,
    check,
};

/// The record of the ACL, credential or token that a change deletes.
fn deleted_auth_record(change: &Change) -> Option<RecordRef> {
    let Change::AclScramOrToken { before, after: None } = change else { return None };
    *before
}

/// The mechanism and the user of each credential that a node was formatted with.
pub(crate) fn formatted_credentials(log: &Log) -> Vec<(i8, Arc<str>)> {
    let Some(bootstrap) = log.open_bootstrap() else { return Vec::new() };
    State::read(Arc::new(bootstrap)).image().scram().keys().cloned().collect()
}

fn check(context: &Context<'_>, kept: &CollectedChanges, violations: &mut Violations<'_>) {
    let image = context.image();
    if image.features().metadata_version().is_none() {
        return;
    }

    let mut places = BTreeMap::new();
    for (node, mechanism, user) in context.formatted_credentials {
        places.entry((*mechanism, user.clone())).or_insert_with(|| format!("node {node}"));
    }
    for credential in formatted_credentials(context.log()) {
        let node = context.node_and_directory_id.map(|(node, _)| format!("node {node}"));
        places.insert(credential, node.unwrap_or_else(|| "this node".to_owned()));
    }

    if context.log().first_applied_offset().0 > 0 {
        violations.set_severity(Severity::Info);
    }
    for (key @ (mechanism, user), place) in &places {
        let is_user = |record: RecordRef| match image.records().read(record) {
            Some(MetadataRecord::UserScramCredential(credential)) => credential.name == **user,
            _ => false,
        };
        let mut deleted = kept.changes.iter().filter_map(|(_, change)| deleted_auth_record(change));
        if !image.scram().contains_key(key) && !deleted.any(is_user) {
            violations.set_summary_if_one(format!(
                "SCRAM user {user} was passed to --add-scram but does not exist"
            ));
            violations.add(
                Id::Scram(*mechanism, user.clone()),
                None,
                format!("{place} was formatted with it"),
            );
        }
    }
}
