//! ACLs and SCRAM credentials.

use super::RevertPhase::{
    AddAllowAcls, AddDenyAcls, DeleteCredentials, RemoveAllowAcls, RemoveDenyAcls,
};
use super::scope_index::ScopeIndex;
use super::{Difference, RevertCommand, RevertPhase, RevertPlanner};
use crate::base::text::capitalize;
use crate::diff::Action;
use crate::image::Image;
use crate::kafka::admin_commands::{AclBinding, AdminCommand, ConfigChange};
use crate::kafka::codes::{
    AclOperation, AclPatternType, AclPermissionType, AclResourceType, ScramMechanism,
};
use crate::model::access::{Acl, AuthorizerSettings, Deciders, Scope};
use crate::record::MetadataRecord;
use crate::source::RecordRef;

/// A command that adds or removes an ACL.
#[derive(Debug)]
pub(super) struct AclStep {
    phase: RevertPhase,
    scope: Scope,
    command: RevertCommand,
}

impl AclStep {
    /// Whether it could have another effect than the one that was rated, if `skipped` is not run.
    fn relies_on(&self, skipped: &Self, is_open_by_default: bool) -> bool {
        let [one, other] = [&self.scope.resources, &skipped.scope.resources];
        if !one.covers(other) && !other.covers(one) {
            return false;
        }
        // Any ACL ends the default.
        is_open_by_default
            || (skipped.phase < self.phase && self.scope.intersection(&skipped.scope).is_some())
    }
}

impl RevertPlanner<'_> {
    pub(super) fn restore_acl(&mut self, difference: &Difference) {
        if difference.action == Action::IdChanged {
            return;
        }
        let is_high_risk = self.rater.is_undoing_high_risk(difference);

        match difference.before_record.map(|record| read_acl(self.before, record)) {
            Some(Ok((acl, scope))) => {
                let purpose = format!("add {}", describe_acl(&acl));
                let phase = if acl.is_allow { AddAllowAcls } else { AddDenyAcls };
                let mut command = RevertCommand::new(purpose, AdminCommand::AddAcl(acl));
                command.is_dangerous = is_high_risk;
                self.acl_steps.push(AclStep { phase, scope, command });
            }
            Some(Err(reason)) => self.leave_over(difference, reason),
            None => {}
        }
        match difference.after_record.map(|record| read_acl(self.after, record)) {
            Some(Ok((acl, scope))) => {
                let purpose = format!("remove {}", describe_acl(&acl));
                let phase = if acl.is_allow { RemoveAllowAcls } else { RemoveDenyAcls };
                let mut command = RevertCommand::new(purpose, AdminCommand::RemoveAcl(acl));
                // Clients may have come to rely on it, which matters less than a high risk.
                command.is_dangerous = is_high_risk || !self.rater.is_high_risk(difference);
                self.acl_steps.push(AclStep { phase, scope, command });
            }
            Some(Err(reason)) => self.leave_over(difference, reason),
            None => {}
        }
    }

    /// Each step was rated as if all were run, so a guard extends to those that rely on its step.
    pub(super) fn add_acl_commands(&mut self) {
        let mut steps = std::mem::take(&mut self.acl_steps);
        if steps.is_empty() {
            return;
        }
        let settings = AuthorizerSettings::new(self.after, self.server_properties);
        let is_open_by_default = settings.allows_everyone_by_default(Deciders::Both);

        let (mut guarded, plain): (Vec<usize>, Vec<usize>) =
            (0..steps.len()).partition(|index| steps[*index].command.is_dangerous);
        let scopes = plain.into_iter().map(|index| (index, &steps[index].scope));
        let mut plain = ScopeIndex::new(scopes, is_open_by_default);
        while let Some(skipped) = guarded.pop() {
            let relies = |index: usize| steps[index].relies_on(&steps[skipped], is_open_by_default);
            guarded.extend(plain.take_overlapping(&steps[skipped].scope, &relies));
            steps[skipped].command.is_dangerous = true;
        }
        for step in steps {
            self.add_command(step.phase, step.command);
        }
    }

    pub(super) fn restore_credential(
        &mut self,
        difference: &Difference,
        mechanism: i8,
        user: &str,
    ) {
        let Some(name) = ScramMechanism(mechanism).name() else {
            return self.leave_over(difference, "Kafka has no such mechanism");
        };
        if user.is_empty() {
            return self.leave_over(difference, "Kafka's tools reject an empty name");
        }
        if difference.action != Action::Added {
            return self.leave_over(difference, "the log has only a hash of its former password");
        }

        let purpose = format!("delete the {}", difference.object_description());
        let delete = AdminCommand::AlterConfigs(ConfigChange::delete("users", Some(user), name));
        let command = RevertCommand::dangerous(purpose, delete);
        self.add_command(DeleteCredentials, RevertCommand { fails_if_repeated: true, ..command });
    }
}

/// `the ACL that allows User:alice Read on topic orders`.
fn describe_acl(acl: &AclBinding) -> String {
    let effect = if acl.is_allow { "allows" } else { "denies" };
    let (option, name) = &acl.resource_option;
    let kind = option.trim_start_matches('-');
    let resource = match name {
        Some(name) if acl.is_prefixed => format!("{kind} prefix {name}"),
        Some(name) => format!("{kind} {name}"),
        None => format!("the {kind}"),
    };
    format!("the ACL that {effect} {} {} on {resource}", acl.principal, acl.operation)
}

/// An ACL as the tool takes it, and the requests that it applies to.
fn read_acl(image: &Image, record: RecordRef) -> Result<(AclBinding, Scope), &'static str> {
    let binding = acl_binding(image, record)?;
    let scope = Acl::read(image.records(), record, true).map(|acl| acl.scope);
    Ok((binding, scope.unwrap_or_default()))
}

/// An ACL as the tool takes it, or why it does not.
fn acl_binding(image: &Image, record: RecordRef) -> Result<AclBinding, &'static str> {
    let Some(MetadataRecord::AccessControlEntry(rule)) = image.records().read(record) else {
        return Err("an ACL that cannot be read");
    };
    let [resource, principal, host] =
        [rule.resource_name, rule.principal, rule.host].map(|text| text.to_str().into_owned());
    let kind = AclResourceType(rule.resource_type);
    let operation = AclOperation(rule.operation);
    let operation = supported_operation_name(kind, operation)
        .ok_or("Kafka does not support this operation on this resource type")?;
    let is_prefixed = match AclPatternType(rule.pattern_type) {
        AclPatternType::LITERAL => false,
        AclPatternType::PREFIXED => true,
        _ => return Err("Kafka's tools accept only literal and prefixed patterns"),
    };
    let is_allow = match AclPermissionType(rule.permission_type) {
        AclPermissionType::ALLOW => true,
        AclPermissionType::DENY => false,
        _ => return Err("it neither allows nor denies"),
    };
    // Kafka: AclCommand trims whitespace, and a principal is TYPE:NAME.
    let trimmed = |text: &String| text.trim_matches(|c: char| c <= ' ') == text;
    if ![&resource, &principal, &host].into_iter().all(trimmed) || resource.is_empty() {
        return Err("Kafka's tools trim spaces around names and reject empty ones");
    }
    if matches!(principal.split_once(':'), None | Some(("", _))) {
        return Err("Kafka's tools need a principal of the form TYPE:NAME");
    }
    let resource_option = match kind {
        AclResourceType::TOPIC => ("--topic", Some(resource)),
        AclResourceType::GROUP => ("--group", Some(resource)),
        AclResourceType::CLUSTER if resource == "kafka-cluster" => ("--cluster", None),
        AclResourceType::TRANSACTIONAL_ID => ("--transactional-id", Some(resource)),
        AclResourceType::DELEGATION_TOKEN => ("--delegation-token", Some(resource)),
        AclResourceType::USER => ("--user-principal", Some(resource)),
        _ => return Err("Kafka's tools do not support this resource type"),
    };
    Ok(AclBinding { resource_option, is_prefixed, is_allow, principal, host, operation })
}

/// The name Kafka's tools use for an operation, or `None` if the resource type does not support it.
// Kafka: AclEntry.supportedOperations of 4.4.0, SecurityUtils.operationName.
fn supported_operation_name(kind: AclResourceType, operation: AclOperation) -> Option<String> {
    use AclOperation as O;
    use AclResourceType as R;
    let supported: &[O] = match kind {
        R::TOPIC => &[
            O::READ,
            O::WRITE,
            O::CREATE,
            O::DELETE,
            O::ALTER,
            O::DESCRIBE,
            O::DESCRIBE_CONFIGS,
            O::ALTER_CONFIGS,
        ],
        R::GROUP => &[O::READ, O::DELETE, O::DESCRIBE, O::DESCRIBE_CONFIGS, O::ALTER_CONFIGS],
        R::CLUSTER => &[
            O::CREATE,
            O::ALTER,
            O::DESCRIBE,
            O::CLUSTER_ACTION,
            O::DESCRIBE_CONFIGS,
            O::ALTER_CONFIGS,
            O::IDEMPOTENT_WRITE,
        ],
        R::TRANSACTIONAL_ID => &[O::WRITE, O::DESCRIBE, O::TWO_PHASE_COMMIT],
        R::DELEGATION_TOKEN => &[O::DESCRIBE],
        R::USER => &[O::CREATE_TOKENS, O::DESCRIBE_TOKENS],
        _ => &[],
    };
    if operation != O::ALL_OPERATIONS && !supported.contains(&operation) {
        return None;
    }
    let name = operation.name()?;
    Some(name.to_lowercase().split('_').map(capitalize).collect())
}
