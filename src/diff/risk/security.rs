//! Authorization and authentication risks.

use super::{Action, Difference, RiskAssessor, RiskCode as R, RiskList};
use crate::image::Image;
use crate::kafka::codes::AclPermissionType;
use crate::record::MetadataRecord;
use crate::source::RecordRef;

impl RiskAssessor<'_> {
    pub(super) fn assess_acl(&self, difference: &Difference, found: &mut RiskList) {
        if difference.action == Action::IdChanged {
            return;
        }
        let permission =
            |image: &Image, record: Option<RecordRef>| match image.records().read(record?)? {
                MetadataRecord::AccessControlEntry(rule) => {
                    Some(AclPermissionType(rule.permission_type))
                }
                _ => None,
            };
        let old = permission(self.before, difference.before_record);
        let new = permission(self.after, difference.after_record);
        let allow = Some(AclPermissionType::ALLOW);
        let deny = Some(AclPermissionType::DENY);
        found.add_if(old == deny, R::DenyRemoved);
        found.add_if(new == allow, R::AclWidened);
        found.add_if(old == allow || new == deny, R::AclNarrowed);
    }

    pub(super) fn assess_credential(
        &self,
        difference: &Difference,
        mechanism: i8,
        user: &str,
        found: &mut RiskList,
    ) {
        match difference.action {
            Action::Added => found.add(R::ScramAdded),
            Action::Removed => {
                let has_weaker = (1..mechanism)
                    .any(|code| self.after.scram().contains_key(&(code, user.into())));
                found.add(if has_weaker { R::ScramWeakened } else { R::ScramRemoved });
            }
            _ => {
                found.add_if(difference.has_decreased("iterations"), R::ScramWeakened);
                // Setting a password always generates a new salt.
                let has_new_password = ["storedKey", "serverKey", "salt"]
                    .iter()
                    .any(|name| difference.field(name).is_some());
                found.add_if(has_new_password, R::ScramPasswordChanged);
            }
        }
    }
}
