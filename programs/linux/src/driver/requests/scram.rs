//! Builds the client's messages for a SCRAM-SHA-256 login to PostgreSQL (RFC 5802, RFC 7677).
//!
//! `postgres-protocol` implements this too, but takes its nonce from the real machine, so runs wouldn't be
//! reproducible.
//! The server's own proof is not checked, because nothing in a run poses as the server.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use hmac::{Hmac, KeyInit, Mac};
use sha2::{Digest, Sha256};

/// The GS2 header, which says that the client doesn't support channel binding.
const HEADER: &str = "n,,";
/// The user name is empty because PostgreSQL takes it from the startup message. The server extends this fixed nonce.
const USER_AND_NONCE: &str = "n=,r=seaworthy";

/// The most iterations that a server may ask for, since each one takes real time. PostgreSQL's default is 4,096.
const ITERATIONS_MAX: u32 = 1_000_000;

pub(super) fn first_message() -> String {
    format!("{HEADER}{USER_AND_NONCE}")
}

/// The client's proof, or `None` if the server's `challenge` is invalid.
pub(super) fn final_message(challenge: &str, password: &str) -> Option<String> {
    proof_after(USER_AND_NONCE, challenge, password)
}

fn proof_after(first: &str, challenge: &str, password: &str) -> Option<String> {
    let attribute = |name| challenge.split(',').find_map(|it| it.strip_prefix(name));
    let nonce = attribute("r=")?;
    let salt = STANDARD.decode(attribute("s=")?).ok()?;
    let iterations = attribute("i=")?.parse().ok().filter(|count| *count <= ITERATIONS_MAX)?;
    // Like PostgreSQL, use the password unchanged if it contains characters that the standard forbids.
    let password = stringprep::saslprep(password).unwrap_or(password.into());
    let client_key = sign(&keyed(&salted(&password, &salt, iterations)), b"Client Key");
    let start = format!("c={},r={nonce}", STANDARD.encode(HEADER));
    let exchange = [first, challenge, &start].join(",");
    let signature = sign(&keyed(&Sha256::digest(client_key)), exchange.as_bytes());
    Some(format!("{start},p={}", STANDARD.encode(xor(client_key, signature))))
}

/// The function `Hi` (RFC 5802 §2.2).
fn salted(password: &str, salt: &[u8], iterations: u32) -> [u8; 32] {
    let key = keyed(password.as_bytes());
    let first = sign(&key, &[salt, &1_u32.to_be_bytes()].concat());
    let rounds = std::iter::successors(Some(first), |last| Some(sign(&key, last)));
    rounds.take(iterations as usize).fold([0; 32], xor)
}

fn keyed(key: &[u8]) -> Hmac<Sha256> {
    Hmac::new_from_slice(key).expect("HMAC takes a key of any length")
}

fn sign(key: &Hmac<Sha256>, message: &[u8]) -> [u8; 32] {
    key.clone().chain_update(message).finalize().into_bytes().into()
}

fn xor(left: [u8; 32], right: [u8; 32]) -> [u8; 32] {
    std::array::from_fn(|index| left[index] ^ right[index])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_proof_is_that_of_the_example_in_rfc_7677() {
        let nonce = "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
        let challenge = format!("{nonce},s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096");
        assert_eq!(
            proof_after("n=user,r=rOprNGfwEbeRWgbNEkqO", &challenge, "pencil"),
            Some(format!("c=biws,{nonce},p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ="))
        );
    }
}
