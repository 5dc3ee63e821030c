//! TLS termination: nginx gets the certificates that ingress-nginx would serve, and a client checks what it presents.
//!
//! Rule: kubernetes.github.io/ingress-nginx/user-guide/tls, "Default SSL Certificate".

use super::certificates::{self, Host};
use super::kinds::CERTIFICATE_SERVED;
use super::nginx::{DEFAULT_SERVER, Tls, key_file};
use super::proxy::Proxy;
use super::results::{as_set, check, entries};
use super::settings::{CertificateUnreadable, is_judged};
use super::table::{Owner, Route};
use super::tls_versions;
use gauntlet_cluster::exec::Unanswered;
use gauntlet_engine::ResultContext;
use gauntlet_findings::Error;
use gauntlet_findings::finding::RequestFailed;
use gauntlet_recording::CheckResult;
use k8s_openapi::api::core::v1::Secret;
use kube::Api;
use rustls::pki_types::UnixTime;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// The host name in the certificate that ingress-nginx generates for itself.
const DEFAULT_HOST: &str = "ingress.local";

/// The certificates of the proxy. It holds private keys, and therefore does not implement `Debug`.
pub struct Termination {
    hosts: Vec<Host>,
    /// The default certificate and its key, in PEM.
    default: String,
    /// The certificate and key of each host that has its own, in PEM.
    host_key_pairs: BTreeMap<String, String>,
    /// Hosts with a Secret that cannot be used here, but may be valid in production.
    unknown: BTreeSet<String>,
}

impl Termination {
    /// Reads the TLS Secrets that the Ingresses name. If several Ingresses have the same host, nginx serves the first
    /// of their Secrets that is valid for that host.
    ///
    /// # Errors
    /// The default certificate could not be generated.
    pub async fn load(ctx: &ResultContext) -> Result<Self, Error> {
        let hosts = certificates::all_hosts(ctx.deployed_objects());
        let mut host_key_pairs = BTreeMap::new();
        let mut unknown = BTreeSet::new();
        for host in &hosts {
            for secret in &host.secrets {
                match read(ctx, host, secret).await {
                    Served::Own(pair) => {
                        host_key_pairs.entry(host.name.clone()).or_insert(pair);
                    }
                    Served::Unknown => {
                        unknown.insert(host.name.clone());
                    }
                    Served::Default => {}
                }
            }
        }
        unknown.retain(|host| !host_key_pairs.contains_key(host));
        Ok(Self { hosts, default: gauntlet_cluster::tls::self_signed(DEFAULT_HOST)?, host_key_pairs, unknown })
    }

    /// The TLS settings of nginx.
    pub fn settings(&self, objects: &[Value]) -> Tls {
        let versions = tls_versions::configured(objects).filter(|versions| tls_versions::is_valid(versions));
        Tls { versions, hosts: self.host_key_pairs.keys().cloned().collect() }
    }

    /// The key files that [`Self::settings`] refers to: each file name with its certificate and private key, in PEM.
    pub fn keys(&self) -> Value {
        let mut files = json!({});
        files[key_file(DEFAULT_SERVER)] = json!(self.default);
        for (host, pair) in &self.host_key_pairs {
            files[key_file(host)] = json!(pair);
        }
        files
    }

    /// Judges the certificates that clients get from the hosts of an Ingress; `None` if there is no host to judge.
    pub async fn judge(
        &self,
        ctx: &ResultContext,
        proxy: &Proxy<'_>,
        ingress: Owner<'_>,
        routes: &[&Route],
    ) -> Option<CheckResult> {
        let hosts = self.judged(ctx, ingress, routes);
        if hosts.is_empty() {
            return None;
        }
        let check = check(ctx, ingress, CERTIFICATE_SERVED, |promised| promised.tls.is_some());
        let mut mistakes = BTreeMap::new();
        for host in hosts {
            let none = || Unanswered::Unexpected("neither TLSv1.2 nor TLSv1.3 is accepted".to_owned());
            let presented = match proxy.handshakes(&host).await.and_then(|found| found.certificate.ok_or_else(none)) {
                Ok(presented) => presented,
                Err(why) => {
                    return Some(
                        check.inconclusive(RequestFailed { url: format!("https://{host}"), message: why.to_string() }),
                    );
                }
            };
            let mistake = certificates::rejection(&presented, &self.default, &host, UnixTime::now());
            mistakes.extend(mistake.map(|mistake| (host, vec![mistake])));
        }
        Some(as_set(&check, mistakes))
    }

    /// The hosts of these routes for which the Ingress or the contract names a Secret.
    fn judged(&self, ctx: &ResultContext, ingress: Owner<'_>, routes: &[&Route]) -> Vec<String> {
        let should_judge = |host: &&Host| {
            host.owner() == ingress
                && routes.iter().any(|route| route.host.as_ref() == Some(&host.name))
                && !self.unknown.contains(&host.name)
                && (promised(ctx, host).is_some() || (!host.secrets.is_empty() && is_judged(ctx, host)))
        };
        self.hosts.iter().filter(should_judge).map(|host| host.name.clone()).collect()
    }
}

/// What the controller serves for a host, given one Secret.
enum Served {
    Own(String),
    Default,
    Unknown,
}

/// What the controller would serve for a host from the Secret `name`. An absent or unreadable Secret is not reported
/// here, but by `settings::certificates`.
async fn read(ctx: &ResultContext, host: &Host, name: &str) -> Served {
    let api: Api<Secret> = Api::namespaced(ctx.access().client.clone(), &host.namespace);
    let data = match api.get_opt(name).await {
        Ok(Some(secret)) => secret.data.unwrap_or_default(),
        // cert-manager or an operator may create an absent Secret in production. But if the contract names a different
        // Secret for this host, assume that nothing creates this one.
        Ok(None) if promised(ctx, host).is_some_and(|promised| promised != name) => return Served::Default,
        Ok(None) | Err(_) => return Served::Unknown,
    };
    let text =
        |key: &str| data.get(key).map(|value| String::from_utf8_lossy(&value.0).into_owned()).unwrap_or_default();
    match certificates::key_pair(&text("tls.crt"), &text("tls.key"), &host.name) {
        Ok(pair) => pair.map_or(Served::Default, Served::Own),
        Err(error) => {
            ctx.remark(CertificateUnreadable { secret: name.to_owned(), message: error.to_string() });
            Served::Unknown
        }
    }
}

/// The Secret that the contract names for a host.
fn promised(ctx: &ResultContext, host: &Host) -> Option<String> {
    let entries = entries(ctx, host.owner()).into_iter();
    let mut host_entries = entries.filter(|entry| entry.host.as_ref() == Some(&host.name));
    host_entries.find_map(|entry| entry.tls.as_ref()).map(|secret| secret.as_str().to_owned())
}
