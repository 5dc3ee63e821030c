//! Creates JSON Web Tokens for tests: valid ones that the deployment must accept, and invalid ones that it must reject.
//!
//! Only the real issuer can sign valid tokens, and it is not part of the deployment. So a run generates its own key,
//! and deploys the token validator with that key in place of the issuer's JWKS address. The rest of the validator's
//! configuration is unchanged: which requests need a token, from which issuer and for which audience. The key exists
//! only in memory.
//!
//! If the deployment verifies tokens with a shared secret, the tokens are signed with the value from its Secret.

use crate::access::Access;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_manifests::yaml;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::tokens::Token;
use hmac::{Hmac, KeyInit, Mac};
use k8s_openapi::api::core::v1::Secret;
use kube::Api;
use rcgen::{KeyPair, PKCS_ECDSA_P256_SHA256, PublicKeyData, SigningKey};
use serde_json::{Value, json};
use sha2::Sha256;
use std::collections::BTreeMap;
use std::sync::LazyLock;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// How long a token is valid: longer than any run takes.
const VALID_FOR: Duration = Duration::from_secs(7 * 24 * 3600);

/// How far a token's issue time is backdated, so that the token is valid even if the validator's clock is behind.
const ISSUED_AGO: Duration = Duration::from_secs(2 * 3600);

/// The size in bytes of each of a signature's two integers.
const INTEGER_BYTES: usize = 32;

/// The default of the claim `sub`.
const SUBJECT: &str = "gauntlet";

/// A key that signs tokens.
pub struct Keys(KeyPair);

/// This process's key: all clusters of a run are deployed with it.
static PROCESS_KEYS: LazyLock<Result<Keys, String>> = LazyLock::new(|| Keys::new().map_err(|error| error.message));

/// The key that this process's deployments trust as the issuer's.
pub fn own() -> Result<&'static Keys, Error> {
    PROCESS_KEYS.as_ref().map_err(Error::harness)
}

impl Keys {
    fn new() -> Result<Self, Error> {
        let pair = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256);
        pair.map(Self).with_context(|| "cannot generate a key for tokens".to_owned())
    }

    /// The public key as a JSON Web Key Set.
    pub fn published(&self) -> String {
        // The public key is an uncompressed curve point: one format byte, followed by the two coordinates.
        let point = &self.0.der_bytes()[1..];
        let (x, y) = point.split_at(point.len() / 2);
        let key = json!({"kty": "EC", "crv": "P-256", "alg": "ES256", "use": "sig", "kid": "gauntlet",
            "x": URL_SAFE_NO_PAD.encode(x), "y": URL_SAFE_NO_PAD.encode(y)});
        json!({"keys": [key]}).to_string()
    }

    fn signed(&self, claims: &Value) -> Result<String, Error> {
        let doing = || "cannot sign a token".to_owned();
        let text = unsigned(&json!({"alg": "ES256", "typ": "JWT", "kid": "gauntlet"}), claims);
        let signature = self.0.sign(text.as_bytes()).with_context(doing)?;
        let signature = plain(&signature).ok_or_else(|| Error::harness(doing()))?;
        Ok(format!("{text}.{}", URL_SAFE_NO_PAD.encode(signature)))
    }
}

/// Signs the tokens of one entry of a contract's `tokens`.
pub struct Signer<'a> {
    entry: &'a Token,
    /// The shared secret that signs the tokens. If there is none, they are signed with this process's [`own`] key.
    secret: Option<Vec<u8>>,
}

impl<'a> Signer<'a> {
    /// # Errors
    /// The entry names a shared secret, and it cannot be read.
    pub async fn load(access: &Access, deployment: OverlayContract<'_>, entry: &'a Token) -> Result<Self, Error> {
        let Some(wanted) = &entry.secret else { return Ok(Self { entry, secret: None }) };
        let namespace =
            deployment.workload(entry.workload.as_str()).map_or("default", |workload| workload.namespace.as_str());
        let name = wanted.secret.as_str();
        let key = wanted.key.as_str();
        let doing = || format!("cannot sign tokens with {key} of secret {namespace}/{name}");
        let found = Api::<Secret>::namespaced(access.client.clone(), namespace).get(name).await.with_context(doing)?;
        let secret = found.data.and_then(|mut data| data.remove(key));
        let secret = secret.ok_or_else(|| Error::harness("it has no such key").doing(doing()))?;
        Ok(Self { entry, secret: Some(secret.0) })
    }

    /// Builds the value of the `Authorization` header. The token has the claims of a valid token, overridden by
    /// `changes`. If `is_forged`, it is signed with a new key that the deployment does not know.
    ///
    /// # Errors
    /// The token cannot be signed.
    pub fn header_value(&self, changes: BTreeMap<String, Value>, is_forged: bool) -> Result<String, Error> {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        let mut claims = claims(self.entry, now);
        for (claim, value) in changes {
            claims[claim] = value;
        }
        let token = match (&self.secret, is_forged) {
            (None, true) => Keys::new()?.signed(&claims),
            (None, false) => own()?.signed(&claims),
            (Some(_), true) => signed_with(&rand::random::<[u8; 32]>(), &claims),
            (Some(secret), false) => signed_with(secret, &claims),
        };
        Ok(format!("Bearer {}", token?))
    }
}

fn unsigned(header: &Value, claims: &Value) -> String {
    [header, claims].map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".")
}

/// A token that is signed with a shared secret (HS256).
fn signed_with(secret: &[u8], claims: &Value) -> Result<String, Error> {
    let text = unsigned(&json!({"alg": "HS256", "typ": "JWT"}), claims);
    let mac = Hmac::<Sha256>::new_from_slice(secret).map_err(|_| Error::harness("cannot sign a token"))?;
    Ok(format!("{text}.{}", URL_SAFE_NO_PAD.encode(mac.chain_update(&text).finalize().into_bytes())))
}

/// The claims of a valid token, with times in seconds.
fn claims(token: &Token, now: Duration) -> Value {
    let issued = now.saturating_sub(ISSUED_AGO).as_secs();
    let mut claims = json!({"sub": SUBJECT, "iat": issued, "exp": (now + VALID_FOR).as_secs()});
    for (claim, value) in [("iss", token.issuer.as_deref()), ("aud", token.audience.as_deref())] {
        if let Some(value) = value {
            claims[claim] = value.into();
        }
    }
    claims
}

/// Converts a DER signature to the JWS form: two fixed-width integers. DER integers are as short as possible, with a
/// leading zero where they would otherwise be negative.
fn plain(der: &[u8]) -> Option<[u8; 2 * INTEGER_BYTES]> {
    let [0x30, _, numbers @ ..] = der else { return None };
    let mut rest = numbers;
    let mut plain = [0; 2 * INTEGER_BYTES];
    for place in plain.chunks_exact_mut(INTEGER_BYTES) {
        let [0x02, length, after @ ..] = rest else { return None };
        let (number, others) = after.split_at_checked(usize::from(*length))?;
        let zeros = number.iter().take_while(|byte| **byte == 0).count();
        let number = &number[zeros..];
        place.get_mut(INTEGER_BYTES.checked_sub(number.len())?..)?.copy_from_slice(number);
        rest = others;
    }
    Some(plain)
}

/// The objects, with `jwks` in place of the JWKS address in each token validator's configuration.
pub fn with_jwks(mut objects: Vec<Value>, deployment: OverlayContract<'_>, jwks: &str) -> Vec<Value> {
    for address in deployment.tokens().filter_map(|token| token.keys.as_ref()) {
        for text in objects.iter_mut().filter(|object| object["kind"] == "ConfigMap").flat_map(texts) {
            if let Some(changed) = with_keys(text, address.as_str(), jwks) {
                *text = Value::String(changed);
            }
        }
    }
    objects
}

/// The ConfigMaps among these objects that contain the key set `jwks`, as `NAMESPACE/NAME`.
pub fn changed(objects: &[Value], jwks: &str) -> Vec<String> {
    let quoted = Value::from(jwks).to_string();
    let contains_keys = |object: &&Value| {
        let mut texts = object["data"].as_object().into_iter().flatten().filter_map(|(_, text)| text.as_str());
        object["kind"] == "ConfigMap" && texts.any(|text| text.contains(&quoted))
    };
    let name = |object: &Value| {
        let part = |key: &str| object["metadata"][key].as_str().unwrap_or("default").to_owned();
        format!("{}/{}", part("namespace"), part("name"))
    };
    objects.iter().filter(contains_keys).map(name).collect()
}

fn texts(object: &mut Value) -> impl Iterator<Item = &mut Value> {
    object.get_mut("data").and_then(Value::as_object_mut).into_iter().flat_map(|data| data.values_mut())
}

/// Rewrites an Envoy configuration so that it has the key set `jwks` inline, and no longer fetches keys from `address`.
/// Returns `None` if the configuration fetches no keys from there. The result is JSON, which is also valid YAML.
fn with_keys(text: &Value, address: &str, jwks: &str) -> Option<String> {
    let text = text.as_str().filter(|text| text.contains(REMOTE) && text.contains(address))?;
    let mut configuration: Value = yaml::parse("configuration", text).ok()?;
    (replace(&mut configuration, address, jwks) > 0).then(|| format!("{configuration:#}"))
}

/// The fields of `envoy.filters.http.jwt_authn` for a JWKS address and for inline keys.
const REMOTE: &str = "remote_jwks";
const LOCAL: &str = "local_jwks";

/// Replaces each `remote_jwks` that points to `address` with a `local_jwks` that contains `jwks`. Returns the number of
/// replacements.
fn replace(value: &mut Value, address: &str, jwks: &str) -> usize {
    let has_address = value[REMOTE]["http_uri"]["uri"] == address;
    match value {
        Value::Object(fields) => {
            if has_address {
                fields.remove(REMOTE);
                fields.insert(LOCAL.to_owned(), json!({"inline_string": jwks}));
            }
            usize::from(has_address) + fields.values_mut().map(|value| replace(value, address, jwks)).sum::<usize>()
        }
        Value::Array(items) => items.iter_mut().map(|value| replace(value, address, jwks)).sum(),
        _ => 0,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_model::Contract;

    const SHOP: &str = "
name: shop
overlays: {production: {path: deploy, default: true}}
prerequisites: {namespaces: [shop]}
workloads: [{name: web, kind: Deployment, namespace: shop, labels: {app: web}}]
tokens:
  - {name: api, workload: web, issuer: 'https://login', audience: shop, keys: 'https://login/keys'}
";

    #[test]
    fn a_signature_has_two_numbers_of_full_length() {
        let der = |numbers: [&[u8]; 2]| {
            let numbers: Vec<u8> =
                numbers.iter().flat_map(|number| [&[2, number.len() as u8][..], number].concat()).collect();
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
    fn a_token_has_the_issuer_and_the_audience_of_its_entry() {
        let contract = Contract::parse("system.yaml", SHOP).unwrap();
        let claims = claims(&contract.tokens[0], Duration::from_secs(1_000_000));
        assert_eq!((&claims["iss"], &claims["aud"]), (&json!("https://login"), &json!("shop")));
        assert!(claims["exp"].as_u64().unwrap() > 1_000_000);
    }

    #[test]
    fn a_shared_secret_signs_as_other_implementations_do() {
        let expected =
            "eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9.eyJleHAiOjIwMDB9.C9ScozzNBtP8ZYA6zbYSXCi11u2aIKVg91jaiDKRTRY";
        assert_eq!(signed_with(b"secret", &json!({"exp": 2000})).unwrap(), expected);
    }

    #[test]
    fn only_the_keys_at_the_address_of_the_entry_are_replaced() {
        let provider = "issuer: https://login
remote_jwks: {http_uri: {uri: https://login/keys, cluster: issuer, timeout: 5s}}
audiences: [shop]";
        let other = provider.replace("login/keys", "elsewhere/keys");
        let map = |text: &str| {
            json!({
                "kind": "ConfigMap",
                "metadata": {"name": "envoy", "namespace": "shop"},
                "data": {"a": text},
            })
        };
        let published = Keys::new().unwrap().published();
        let result_with = |text: &str| {
            let contract = Contract::parse("system.yaml", SHOP).unwrap();
            let objects = with_jwks(vec![map(text)], contract.for_overlay(None).unwrap(), &published);
            (changed(&objects, &published), objects[0]["data"]["a"].as_str().unwrap().to_owned())
        };
        let (names, text) = result_with(provider);
        let text: Value = serde_json::from_str(&text).unwrap();
        assert_eq!(names, ["shop/envoy"]);
        let expected =
            json!({"issuer": "https://login", "audiences": ["shop"], "local_jwks": {"inline_string": published}});
        assert_eq!(text, expected);
        assert_eq!(result_with(&other), (vec![], other.clone()));
    }
}
