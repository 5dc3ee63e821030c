//! The keys and certificates of a pod's `podCertificate` sources. As in a kubelet, the node generates a key, asks the
//! source's signer for a certificate with a PodCertificateRequest, and asks again when the signer says to.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use embedded_apimachinery::object::{self, list_at, str_at};
use embedded_apimachinery::resource::{NODES, POD_CERTIFICATE_REQUESTS, SERVICE_ACCOUNTS};
use embedded_apimachinery::{Api, Store, timestamp};
use rcgen::{CertificateParams, DistinguishedName, KeyPair};
use serde_json::{Value, json};

use super::volumes::payload::Credentials;
use super::volumes::unsupported;

/// The pause before a request is looked at again, or a failed one is repeated.
const POLL: Duration = Duration::from_secs(1);

/// The state of each source of a pod, by the source's specification.
#[derive(Default)]
pub(super) struct Certificates(HashMap<String, Projection>);

struct Projection {
    /// The latest credentials, or why there are none yet.
    current: Result<Credentials, String>,
    /// The name and the key of a request that the signer has not answered yet.
    pending: Option<(String, String)>,
    /// When to go on. `None` once the signer has refused, which is final.
    due_at: Option<Instant>,
}

impl Certificates {
    /// Takes the next step for each source that is due. Returns whether any has got new credentials.
    pub async fn renew(&mut self, api: &dyn Api, store: &Store, pod: &Value) -> bool {
        let sources = list_at(pod, "/spec/volumes").iter().flat_map(|volume| list_at(volume, "/projected/sources"));
        let sources: Vec<&Value> = sources.filter_map(|source| source.get("podCertificate")).collect();
        let mut has_changed = false;
        for source in sources {
            let projection = self.0.entry(source.to_string()).or_insert_with(|| Projection {
                current: Err("credential bundle is not issued yet".to_owned()),
                pending: None,
                due_at: Some(Instant::now()),
            });
            if projection.due_at.is_some_and(|due| due <= Instant::now()) {
                let before = projection.current.clone();
                projection.advance(api, store, pod, source).await;
                has_changed |= projection.current != before;
            }
        }
        has_changed
    }

    pub fn due_at(&self) -> Option<Instant> {
        self.0.values().filter_map(|projection| projection.due_at).min()
    }

    pub fn get(&self, source: &Value) -> Result<Credentials, String> {
        self.0.get(&source.to_string()).ok_or("no certificate was requested")?.current.clone()
    }
}

impl Projection {
    async fn advance(&mut self, api: &dyn Api, store: &Store, pod: &Value, source: &Value) {
        self.due_at = Some(Instant::now() + POLL);
        let Some((name, key)) = self.pending.take() else {
            match request(api, store, pod, source).await {
                Ok(pending) => self.pending = Some(pending),
                Err(why) => self.fail(why),
            }
            return;
        };
        match api.get(&POD_CERTIFICATE_REQUESTS, object::namespace(pod), &name).await {
            Ok(request) if object::condition_is_true(&request, "Issued") => {
                self.current = Ok(Credentials { key, chain: str_at(&request, "/status/certificateChain").to_owned() });
                let refresh = timestamp::parse(str_at(&request, "/status/beginRefreshAt"));
                let wait = refresh.and_then(|at| (at - chrono::Utc::now()).to_std().ok());
                self.due_at = Some(Instant::now() + wait.unwrap_or(POLL));
            }
            Ok(request) => match ["Denied", "Failed"].into_iter().find_map(|kind| object::condition(&request, kind)) {
                Some(refusal) => {
                    let [reason, message] = ["/reason", "/message"].map(|field| str_at(refusal, field));
                    self.fail(format!("PodCertificateRequest was permanently refused: {reason}: {message}"));
                    self.due_at = None;
                }
                None => self.pending = Some((name, key)),
            },
            // Somebody has deleted the request, so the next step makes another.
            Err(status) if status.is_not_found() => {}
            Err(_) => self.pending = Some((name, key)),
        }
    }

    /// Credentials that were issued earlier stay in use.
    fn fail(&mut self, why: String) {
        if self.current.is_err() {
            self.current = Err(why);
        }
    }
}

/// Creates a request for a new key. Returns the request's name and the key.
async fn request(api: &dyn Api, store: &Store, pod: &Value, source: &Value) -> Result<(String, String), String> {
    let algorithm = match str_at(source, "/keyType") {
        "ECDSAP256" => &rcgen::PKCS_ECDSA_P256_SHA256,
        "ECDSAP384" => &rcgen::PKCS_ECDSA_P384_SHA384,
        "ED25519" => &rcgen::PKCS_ED25519,
        other => return Err(unsupported(&format!("keys of the type {other}"))),
    };
    let key = KeyPair::generate_for(algorithm).map_err(|error| error.to_string())?;
    let mut empty = CertificateParams::default();
    empty.distinguished_name = DistinguishedName::new();
    let proof = empty.serialize_request(&key).map_err(|error| error.to_string())?;
    let namespace = object::namespace(pod);
    let name = object::name(pod);
    let uid = object::uid(pod);
    let [account, node] = ["/spec/serviceAccountName", "/spec/nodeName"].map(|field| str_at(pod, field));
    let uid_of =
        |resource, namespace, name| store.get(resource, namespace, name).map(|found| found["metadata"]["uid"].clone());
    let owner = json!({"apiVersion": "v1", "kind": "Pod", "name": name, "uid": uid});
    let request = json!({
        "metadata": {"namespace": namespace, "generateName": "req-", "ownerReferences": [owner]},
        "spec": {
            "signerName": source["signerName"], "podName": name, "podUID": uid,
            "serviceAccountName": account, "serviceAccountUID": uid_of(&SERVICE_ACCOUNTS, namespace, account),
            "nodeName": node, "nodeUID": uid_of(&NODES, "", node),
            "maxExpirationSeconds": source["maxExpirationSeconds"],
            "stubPKCS10Request": BASE64.encode(proof.der()),
            "unverifiedUserAnnotations": source["userAnnotations"],
        },
    });
    let created = api.create(&POD_CERTIFICATE_REQUESTS, &request).await;
    let created = created.map_err(|status| format!("while creating a PodCertificateRequest: {status}"))?;
    Ok((object::name(&created).to_owned(), key.serialize_pem()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_source_has_credentials_once_its_signer_has_issued_them() {
        for (condition, is_issued) in [("Issued", true), ("Denied", false)] {
            let source = json!({"signerName": "example.com/pods", "keyType": "ED25519"});
            let volume = json!({"projected": {"sources": [{"podCertificate": source}]}});
            let pod = json!({"metadata": {"namespace": "ns"}, "spec": {"volumes": [volume]}});
            let store = Store::default();
            let mut certificates = Certificates::default();
            certificates.renew(&store, &store, &pod).await;
            assert!(certificates.get(&source).is_err());
            let request = store.list(&POD_CERTIFICATE_REQUESTS, None).remove(0);
            let status = json!({"conditions": [{"type": condition, "status": "True"}], "certificateChain": "chain"});
            store.edit(&POD_CERTIFICATE_REQUESTS, "ns", object::name(&request), |request| {
                request["status"] = status.clone()
            });
            certificates.0.values_mut().for_each(|projection| projection.due_at = Some(Instant::now()));
            certificates.renew(&store, &store, &pod).await;
            let chain = certificates.get(&source).ok().map(|credentials| credentials.chain);
            assert_eq!((chain.as_deref(), certificates.due_at().is_some()), (is_issued.then_some("chain"), is_issued));
        }
    }
}
