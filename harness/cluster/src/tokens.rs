//! Tokens (JWT) that a deployment must accept as its issuer's, and flawed ones that it must reject.
//!
//! The issuer is not part of a deployment, and only it can sign valid tokens. So a run has its own key, and the token
//! validator is deployed with that key in place of the issuer's JWKS address. The rest of its configuration is
//! unchanged: which requests need a token, from which issuer and for which audience. The key exists only in memory.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::tokens::TokenCheck;
use gauntlet_core::error::WithContext;
use gauntlet_core::{Error, yaml};
use rcgen::{KeyPair, PKCS_ECDSA_P256_SHA256, PublicKeyData, SigningKey};
use serde_json::{Value, json};
use std::sync::LazyLock;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// Longer than any run takes.
const VALID_FOR: Duration = Duration::from_secs(7 * 24 * 3600);

/// How long ago an expired token expired: validators tolerate about a minute of clock skew.
const EXPIRED_FOR: Duration = Duration::from_secs(3600);

/// The size in bytes of each of a signature's two integers.
const NUMBER: usize = 32;

/// The claim `sub` of every token.
pub const SUBJECT: &str = "gauntlet";

/// What is wrong with a token, if anything.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Flaw {
    None,
    Expired,
    /// Signed with another key, but claims the same issuer.
    ForeignSignature,
    OtherIssuer,
    OtherAudience,
}

/// A key that signs tokens.
pub struct Keys(KeyPair);

/// This process's key: all clusters of a run are deployed with it.
static OWN: LazyLock<Result<Keys, String>> = LazyLock::new(|| Keys::new().map_err(|error| error.message));

/// The key that this process's deployments trust as the issuer's.
///
/// # Errors
/// Key generation failed.
pub fn own() -> Result<&'static Keys, Error> {
    OWN.as_ref().map_err(Error::harness)
}

impl Keys {
    /// # Errors
    /// Key generation failed.
    pub fn new() -> Result<Self, Error> {
        let pair = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256);
        pair.map(Self).with_context(|| "cannot generate a key for tokens".to_owned())
    }

    /// The public key as a JSON Web Key Set.
    pub fn published(&self) -> String {
        // An uncompressed point: a byte that says so, and its two coordinates.
        let point = &self.0.der_bytes()[1..];
        let (x, y) = point.split_at(point.len() / 2);
        let key = json!({"kty": "EC", "crv": "P-256", "alg": "ES256", "use": "sig", "kid": "gauntlet",
            "x": URL_SAFE_NO_PAD.encode(x), "y": URL_SAFE_NO_PAD.encode(y)});
        json!({"keys": [key]}).to_string()
    }

    /// A token as the contract describes it, but for the flaw.
    ///
    /// # Errors
    /// It cannot be signed.
    pub fn token(&self, check: &TokenCheck, flaw: Flaw) -> Result<String, Error> {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        let text = claims(check, flaw, now);
        match flaw {
            Flaw::ForeignSignature => Self::new()?.signed(&text),
            _ => self.signed(&text),
        }
    }

    fn signed(&self, claims: &Value) -> Result<String, Error> {
        let doing = || "cannot sign a token".to_owned();
        let part = |value: &Value| URL_SAFE_NO_PAD.encode(value.to_string());
        let text = format!("{}.{}", part(&json!({"alg": "ES256", "typ": "JWT", "kid": "gauntlet"})), part(claims));
        let signature = self.0.sign(text.as_bytes()).with_context(doing)?;
        let signature = plain(&signature).ok_or_else(|| Error::harness(doing()))?;
        Ok(format!("{text}.{}", URL_SAFE_NO_PAD.encode(signature)))
    }
}

/// A token's claims, with times in seconds.
fn claims(check: &TokenCheck, flaw: Flaw, now: Duration) -> Value {
    let until = if flaw == Flaw::Expired { now.saturating_sub(EXPIRED_FOR) } else { now + VALID_FOR };
    let issuer = if flaw == Flaw::OtherIssuer { "https://other.invalid" } else { check.issuer.as_str() };
    let audience = if flaw == Flaw::OtherAudience { Some("other") } else { check.audience.as_deref() };
    let begun = now.saturating_sub(EXPIRED_FOR * 2).as_secs();
    let mut claims = json!({"iss": issuer, "sub": SUBJECT, "iat": begun, "exp": until.as_secs()});
    if let Some(audience) = audience {
        claims["aud"] = audience.into();
    }
    claims
}

/// Converts a DER signature to the JWS form: two fixed-width integers. DER integers are as short as possible, with a
/// leading zero where they would otherwise be negative.
fn plain(der: &[u8]) -> Option<[u8; 2 * NUMBER]> {
    let [0x30, _, numbers @ ..] = der else { return None };
    let (mut rest, mut plain) = (numbers, [0; 2 * NUMBER]);
    for place in plain.chunks_exact_mut(NUMBER) {
        let [0x02, length, after @ ..] = rest else { return None };
        let (number, others) = after.split_at_checked(usize::from(*length))?;
        let zeros = number.iter().take_while(|byte| **byte == 0).count();
        let number = &number[zeros..];
        place.get_mut(NUMBER.checked_sub(number.len())?..)?.copy_from_slice(number);
        rest = others;
    }
    Some(plain)
}

/// The objects, with `published` in place of the JWKS address in each token validator's configuration. Only validators
/// that run the real program, not a stand-in, are changed.
pub fn trusting(mut objects: Vec<Value>, deployment: Deployment<'_>, published: &str) -> Vec<Value> {
    for check in checked(deployment) {
        for text in objects.iter_mut().filter(|object| object["kind"] == "ConfigMap").flat_map(texts) {
            if let Some(changed) = with_keys(text, &check.keys.value, published) {
                *text = Value::String(changed);
            }
        }
    }
    objects
}

/// The ConfigMaps of these objects that have `published`, as `NAMESPACE/NAME`.
pub fn changed(objects: &[Value], published: &str) -> Vec<String> {
    let quoted = Value::from(published).to_string();
    let has_it = |object: &&Value| {
        let mut texts = object["data"].as_object().into_iter().flatten().filter_map(|(_, text)| text.as_str());
        object["kind"] == "ConfigMap" && texts.any(|text| text.contains(&quoted))
    };
    let name = |object: &Value| {
        let part = |key: &str| object["metadata"][key].as_str().unwrap_or("default").to_owned();
        format!("{}/{}", part("namespace"), part("name"))
    };
    objects.iter().filter(has_it).map(name).collect()
}

/// The token checks by pods of the deployment whose enforcing program really runs.
pub fn checked(deployment: Deployment<'_>) -> impl Iterator<Item = &TokenCheck> {
    deployment.tokens().filter(|check| check.gateway.is_none()).filter(move |check| {
        let promise = deployment.contract.promise(check.promise.as_str());
        promise.is_some_and(|promise| deployment.contract.absent_program(promise).is_none())
    })
}

fn texts(object: &mut Value) -> impl Iterator<Item = &mut Value> {
    object.get_mut("data").and_then(Value::as_object_mut).into_iter().flat_map(|data| data.values_mut())
}

/// An Envoy configuration with these keys in place of those at `address`; `None` if it fetches none from there. The
/// result is JSON, which is also YAML.
fn with_keys(text: &Value, address: &str, published: &str) -> Option<String> {
    let text = text.as_str().filter(|text| text.contains(REMOTE) && text.contains(address))?;
    let mut configuration: Value = yaml::parse("configuration", text).ok()?;
    (replace(&mut configuration, address, published) > 0).then(|| format!("{configuration:#}"))
}

/// The fields of `envoy.filters.http.jwt_authn` for a JWKS address and for inline keys.
const REMOTE: &str = "remote_jwks";
const LOCAL: &str = "local_jwks";

/// Replaces the address by the inline keys. Returns the number of replacements.
fn replace(value: &mut Value, address: &str, published: &str) -> usize {
    let is_it = value[REMOTE]["http_uri"]["uri"] == address;
    match value {
        Value::Object(fields) => {
            if is_it {
                fields.remove(REMOTE);
                fields.insert(LOCAL.to_owned(), json!({"inline_string": published}));
            }
            usize::from(is_it) + fields.values_mut().map(|value| replace(value, address, published)).sum::<usize>()
        }
        Value::Array(items) => items.iter_mut().map(|value| replace(value, address, published)).sum(),
        _ => 0,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_core::Contract;
    use gauntlet_core::contract::workload::ImageSource;

    const SHOP: &str = "
name: shop
title: A shop
document: none
overlays: {production: {path: deploy, default: true}}
promises: [{id: tokens, says: tokens are checked, enforcedBy: envoyproxy/envoy}]
prerequisites: {namespaces: [shop]}
images: [{name: envoyproxy/envoy, program: envoy, runs: {listener: [80]}}]
workloads: [{name: web, kind: Deployment, namespace: shop, labels: {app: web}}]
tokens:
  - {name: api, workload: web, port: 80, paths: [/], issuer: 'https://login', audience: shop, keys: 'https://login/keys', promise: tokens}
";

    fn contract(runs: ImageSource) -> Contract {
        let mut contract = Contract::parse("system.yaml", SHOP).unwrap();
        contract.images[0].runs = runs;
        contract
    }

    #[test]
    fn a_signature_has_two_numbers_of_full_length() {
        let der = |numbers: [&[u8]; 2]| {
            let numbers: Vec<u8> = numbers.iter().flat_map(|it| [&[2, it.len() as u8][..], it].concat()).collect();
            [&[0x30, numbers.len() as u8][..], &numbers].concat()
        };
        let long = [&[0][..], &[0xff; 32]].concat();
        let found = plain(&der([&long, &[7]])).unwrap();
        assert_eq!(found[..32], [0xff; 32]);
        assert_eq!((found[32], found[63]), (0, 7));
        for broken in [&[][..], &[0x30, 0], &[0x30, 3, 2, 9, 1], &der([&[1; 33], &[1]])[..]] {
            assert_eq!(plain(broken), None, "{broken:?}");
        }
        let keys = Keys::new().unwrap();
        for text in 0..50_u8 {
            assert!(plain(&keys.0.sign(&[text]).unwrap()).is_some());
        }
    }

    #[test]
    fn a_token_has_no_other_flaw_than_the_one_that_is_wanted() {
        let contract = contract(ImageSource::Program);
        let (check, now) = (&contract.tokens[0], Duration::from_secs(1_000_000));
        for (flaw, issuer, audience, is_valid) in [
            (Flaw::None, "https://login", "shop", true),
            (Flaw::Expired, "https://login", "shop", false),
            (Flaw::ForeignSignature, "https://login", "shop", true),
            (Flaw::OtherIssuer, "https://other.invalid", "shop", true),
            (Flaw::OtherAudience, "https://login", "other", true),
        ] {
            let claims = claims(check, flaw, now);
            assert_eq!((&claims["iss"], &claims["aud"]), (&json!(issuer), &json!(audience)), "{flaw:?}");
            assert_eq!(claims["exp"].as_u64().unwrap() > now.as_secs(), is_valid, "{flaw:?}");
        }
    }

    #[test]
    fn only_the_keys_are_replaced_and_only_where_the_program_runs() {
        let provider = "issuer: https://login
remote_jwks: {http_uri: {uri: https://login/keys, cluster: issuer, timeout: 5s}}
audiences: [shop]";
        let other = provider.replace("login/keys", "elsewhere/keys");
        let map = |text: &str| json!({"kind": "ConfigMap", "metadata": {"name": "envoy", "namespace": "shop"}, "data": {"a": text}});
        let published = Keys::new().unwrap().published();
        let of = |runs: ImageSource, text: &str| {
            let contract = contract(runs);
            let objects = trusting(vec![map(text)], contract.deployment(None).unwrap(), &published);
            (changed(&objects, &published), objects[0]["data"]["a"].as_str().unwrap().to_owned())
        };
        let (names, text) = of(ImageSource::Program, provider);
        let text: Value = serde_json::from_str(&text).unwrap();
        assert_eq!(names, ["shop/envoy"]);
        let expected =
            json!({"issuer": "https://login", "audiences": ["shop"], "local_jwks": {"inline_string": published}});
        assert_eq!(text, expected);
        assert_eq!(of(ImageSource::Program, &other), (vec![], other.clone()));
        assert_eq!(of(ImageSource::Listener(vec![80]), provider), (vec![], provider.to_owned()));
    }
}
