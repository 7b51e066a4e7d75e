//! Whether the nodes can still log in after a credential was set again, or their password changed.
//!
//! Kafka's tools pick a new salt for every request, so new keys do not imply a new password. Only
//! the password itself can tell, and a node's is in its `server.properties`.

use crate::diff::Difference;
use crate::diff::risk::{RiskAssessor, RiskCode as R, RiskList, Side};
use crate::kafka::scram::accepts_password;
use crate::model::access::{Credential, Login, find_logins};
use crate::model::known::Known;
use std::collections::HashMap;
use std::fmt;
use std::sync::{Mutex, PoisonError};

const WRONG_PASSWORD: &str = "a node's password no longer matches the credential of its user";

#[derive(PartialEq, Eq, Hash)]
struct Attempt {
    side: Side,
    credential: Credential,
    password: String,
}

/// Hashing is slow by design, and all nodes tend to have the same password.
#[derive(Default)]
pub(in crate::diff::risk) struct CheckedPasswords(Mutex<HashMap<Attempt, Option<bool>>>);

impl fmt::Debug for CheckedPasswords {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("CheckedPasswords").finish_non_exhaustive()
    }
}

impl RiskAssessor<'_> {
    /// For a credential that has another salt or other keys.
    pub(super) fn assess_new_keys(
        &self,
        difference: &Difference,
        credential: &Credential,
        found: &mut RiskList,
    ) -> Known<()> {
        // Nothing else goes into the keys.
        let is_new_password = difference.field("salt").or(difference.field("iterations")).is_none();

        let mut is_same_password = false;
        for (node, login) in self.logins_with(credential) {
            let worked = self.password_works(Side::Before, *node, login)? == Some(true);
            let is_unchanged = self.is_login_unchanged(*node, login)?;

            match self.password_works(Side::After, *node, login)? {
                Some(true) => is_same_password |= worked && is_unchanged,
                Some(false) if worked => found.add_with_reason(R::NodesCutOff, WRONG_PASSWORD),
                None if !is_unchanged => {}
                _ if is_new_password && is_unchanged => {
                    found.add_with_reason(R::NodesCutOff, WRONG_PASSWORD)
                }
                // A password that matches neither credential is probably a placeholder.
                _ => found.add_with_reason(
                    R::NodesCutOff,
                    "the nodes log in as this user, and are cut off only if the password is a \
                     different one, which could not be checked",
                ),
            }
        }

        if is_new_password {
            // Not that the former one fails: a masked log cannot show that it was set again.
            found.add_with_reason(R::ScramPasswordChanged, "its clients need the current password");
        } else if !is_same_password {
            found.add(R::ScramPasswordChanged);
        }
        Ok(())
    }

    /// For a changed JAAS entry of a node.
    pub(in crate::diff::risk) fn assess_jaas_entry(
        &self,
        node: i32,
        key: &str,
        found: &mut RiskList,
    ) -> Known<()> {
        for login in self.configs_after.file_of(node).into_iter().flat_map(find_logins) {
            if login.key == key
                && self.password_works(Side::After, node, &login)? == Some(false)
                && self.password_works(Side::Before, node, &login)? == Some(true)
            {
                found.add_with_reason(R::NodesCutOff, WRONG_PASSWORD);
            }
        }
        Ok(())
    }

    fn is_login_unchanged(&self, node: i32, login: &Login) -> Known<bool> {
        Ok(self.configs_before.of_node(node, &login.key)?.text()
            == self.configs_after.of_node(node, &login.key)?.text())
    }

    /// Whether a node's password matches the credential of the same state, if that can be checked.
    fn password_works(&self, side: Side, node: i32, login: &Login) -> Known<Option<bool>> {
        let (image, configs) = match side {
            Side::Before => (self.before, &self.configs_before),
            Side::After => (self.after, &self.configs_after),
        };
        if image.is_masked() {
            return Ok(None);
        }

        let jaas = configs.text_of_node(node, &login.key)?;
        let Some(password) = login.password_in(&jaas) else { return Ok(None) };
        let credential = login.credential();
        let Some(record) = image.credential(&credential)? else { return Ok(None) };

        let attempt = Attempt { side, credential, password: password.to_owned() };
        let mut checked = self.checked_passwords.0.lock().unwrap_or_else(PoisonError::into_inner);
        Ok(*checked.entry(attempt).or_insert_with(|| accepts_password(&record, password)))
    }
}
