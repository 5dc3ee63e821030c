//! Populates Secrets of type `kubernetes.io/service-account-token` with a token that is valid while the ServiceAccount
//! and the Secret exist.
//!
//! On a real cluster a controller does this asynchronously; here the token is present on creation.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use embedded_apimachinery::object;
use embedded_apimachinery::resource::{CONFIG_MAPS, SERVICE_ACCOUNTS};
use serde_json::Value;

use super::Request;

const TYPE: &str = "kubernetes.io/service-account-token";
const NAME: &str = "kubernetes.io/service-account.name";
const UID: &str = "kubernetes.io/service-account.uid";

/// The ConfigMap with the CA certificate. Every namespace gets a copy, but a new one may not have it yet.
const CERTIFICATE: (&str, &str) = ("default", "kube-root-ca.crt");

/// Fills in the Secret's missing keys. Does nothing if its ServiceAccount does not exist.
pub fn fill(request: &Request<'_>, secret: &mut Value) {
    if object::str_at(secret, "/type") != TYPE {
        return;
    }
    let account = object::annotation(secret, NAME).unwrap_or_default().to_owned();
    let Some(account) = request.server.find(&SERVICE_ACCOUNTS, request.namespace, &account) else { return };
    let (namespace, name) = CERTIFICATE;
    let certificate = request.server.find(&CONFIG_MAPS, namespace, name);
    let certificate = certificate.as_deref().and_then(|it| it["data"]["ca.crt"].as_str()).unwrap_or_default();
    let token = request.server.lasting_token(request.namespace, &account, object::name(secret));
    let values = [("ca.crt", certificate), ("namespace", request.namespace), ("token", &token)];
    let data = object::map_at_mut(secret, &["data"]);
    for (key, value) in values {
        data.entry(key).or_insert_with(|| STANDARD.encode(value).into());
    }
    object::map_at_mut(secret, &["metadata", "annotations"]).insert(UID.to_owned(), object::uid(&account).into());
}
