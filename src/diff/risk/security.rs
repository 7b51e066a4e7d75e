//! The risks of SCRAM credentials.

use super::{Action, Difference, RiskAssessor, RiskCode as R, RiskList};

impl RiskAssessor<'_> {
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
