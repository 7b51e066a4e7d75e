//! Checks a password against a SCRAM credential (RFC 5802).

use super::codes::ScramMechanism;
use super::secrets::is_masked_value;
use crate::record::UserScramCredentialRecord;
use hmac::digest::KeyInit;
use hmac::{Hmac, Mac};
use pbkdf2::pbkdf2_hmac_array;
use sha2::{Digest, Sha256, Sha512};

/// A record can claim two billion iterations, which would take many minutes.
// Kafka: ScramControlManager.validateUpsertion refuses more.
pub(crate) const MAX_ITERATIONS: u32 = 16_384;
/// Also the default of Kafka's tools.
pub(crate) const MIN_ITERATIONS: u32 = 4096;

/// Whether a client can log in with this password. `None` if the credential is masked, its
/// mechanism is unknown, or its number of iterations is out of range.
// Kafka: ScramFormatter.generateCredential. It takes the password as UTF-8, without SASLprep.
pub(crate) fn accepts_password(
    credential: &UserScramCredentialRecord<'_>,
    password: &str,
) -> Option<bool> {
    let iterations = u32::try_from(credential.iterations).ok()?;
    if !(1..=MAX_ITERATIONS).contains(&iterations) || is_masked_value(credential.stored_key) {
        return None;
    }

    let mechanism = ScramMechanism(credential.mechanism);
    Some(stored_key(mechanism, password, credential.salt, iterations)? == credential.stored_key)
}

/// The key that Kafka stores for a password. `None` for an unknown mechanism.
pub(crate) fn stored_key(
    mechanism: ScramMechanism,
    password: &str,
    salt: &[u8],
    iterations: u32,
) -> Option<Vec<u8>> {
    let password = password.as_bytes();
    match mechanism {
        ScramMechanism::SHA_256 => {
            let salted = pbkdf2_hmac_array::<Sha256, 32>(password, salt, iterations);
            derive_stored_key::<Hmac<Sha256>, Sha256>(&salted)
        }
        ScramMechanism::SHA_512 => {
            let salted = pbkdf2_hmac_array::<Sha512, 64>(password, salt, iterations);
            derive_stored_key::<Hmac<Sha512>, Sha512>(&salted)
        }
        _ => None,
    }
}

fn derive_stored_key<M: Mac + KeyInit, D: Digest>(salted_password: &[u8]) -> Option<Vec<u8>> {
    let mac = M::new_from_slice(salted_password).ok()?;
    let client_key = mac.chain_update(b"Client Key").finalize().into_bytes();
    Some(D::digest(client_key).to_vec())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::record::Text;
    use base64::prelude::{BASE64_STANDARD, Engine as _};

    #[test]
    fn example_of_rfc_7677_accepts_only_its_password() {
        let salt = BASE64_STANDARD.decode("W22ZaJ0SNY7soEsUEjb6gQ==").unwrap();
        let key = BASE64_STANDARD.decode("WG5d8oPm3OtcPnkdi4Uo7BkeZkBFzpcXkuLmtbsT4qY=").unwrap();
        let credential = |iterations| UserScramCredentialRecord {
            name: Text::new(b"user"),
            mechanism: ScramMechanism::SHA_256.0,
            salt: &salt,
            stored_key: &key,
            server_key: &[],
            iterations,
            unknown_tags: Default::default(),
        };

        assert_eq!(accepts_password(&credential(4096), "pencil"), Some(true));
        assert_eq!(accepts_password(&credential(4096), "Pencil"), Some(false));
        for iterations in [-1, 0, 16_385, i32::MAX] {
            assert_eq!(accepts_password(&credential(iterations), "pencil"), None);
        }
    }
}
