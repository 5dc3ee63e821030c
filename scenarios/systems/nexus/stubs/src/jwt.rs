//! Verifies JSON Web Tokens that are signed with a shared secret (RFC 7519; HS256 of RFC 7518).

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hmac::{Hmac, KeyInit, Mac};
use serde_json::Value;
use sha2::Sha256;

/// Checks a token's signature, and that it has not expired at `now`, in seconds since the Unix epoch. The algorithm
/// that the token names is ignored, so `none` does not help a forger.
///
/// # Errors
/// Why the token is not valid.
pub fn verify(token: &str, secret: &str, now: u64) -> Result<(), &'static str> {
    const MALFORMED: &str = "the token is malformed";
    let decoded = |part: &str| URL_SAFE_NO_PAD.decode(part).map_err(|_| MALFORMED);
    let (signed, signature) = token.rsplit_once('.').ok_or(MALFORMED)?;
    let mac = Hmac::<Sha256>::new_from_slice(secret.as_bytes()).map_err(|_| "the secret is no key")?;
    mac.chain_update(signed).verify_slice(&decoded(signature)?).map_err(|_| "the signature is wrong")?;
    let (_, claims) = signed.split_once('.').ok_or(MALFORMED)?;
    let claims: Value = serde_json::from_slice(&decoded(claims)?).map_err(|_| MALFORMED)?;
    match claims["exp"].as_u64() {
        Some(expires) if now < expires => Ok(()),
        _ => Err("the token has expired"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `{"exp":2000}`, signed with `secret` by another implementation.
    const TOKEN: &str =
        "eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9.eyJleHAiOjIwMDB9.C9ScozzNBtP8ZYA6zbYSXCi11u2aIKVg91jaiDKRTRY";

    #[test]
    fn only_a_current_token_with_the_right_signature_is_valid() {
        let unsigned = &TOKEN[..=TOKEN.rfind('.').unwrap()];
        for (token, secret, now, expected) in [
            (TOKEN, "secret", 1999, Ok(())),
            (TOKEN, "secret", 2000, Err("the token has expired")),
            (TOKEN, "other", 1999, Err("the signature is wrong")),
            (unsigned, "secret", 1999, Err("the signature is wrong")),
            ("token", "secret", 1999, Err("the token is malformed")),
        ] {
            assert_eq!(verify(token, secret, now), expected, "{token} {secret} {now}");
        }
    }
}
