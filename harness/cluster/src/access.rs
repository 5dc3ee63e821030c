//! The Kubernetes API client for one cluster.
//!
//! - [`retry`]: the layer of the client that retries requests
//! - `explain`: why an API server cannot be used
//! - `proxy`: chooses the proxy through which the API server is reached
//! - `quoted_value`: shortens the API's messages

mod explain;
mod proxy;
mod quoted_value;
pub mod retry;

pub(crate) use quoted_value::without_long_values;

use crate::tls::Signers;
use crate::warnings::WarningService;
use gauntlet_findings::{Error, suggest};
use kube::api::{Api, ApiResource, DynamicObject};
use kube::client::{AuthError, ClientBuilder};
use kube::config::{AuthInfo, KubeConfigOptions, Kubeconfig};
use kube::discovery::Discovery;
use kube::{Client, Resource};
use retry::{RetryPolicy, RetryStats};
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::time::timeout;
use tower::buffer::BufferLayer;
use tower::layer::layer_fn;
use tower::retry::RetryLayer;
use x509_parser::time::ASN1Time;

/// The label that every object we create carries; its value is the id of the run.
pub const RUN_LABEL: &str = "gauntlet.test/run";

/// The run that an object belongs to; `None` if it has no run label.
pub fn run_of<K: Resource>(object: &K) -> Option<&str> {
    object.meta().labels.as_ref()?.get(RUN_LABEL).map(String::as_str)
}

/// The field manager of everything we apply.
pub const MANAGER: &str = "gauntlet";

/// Timeout for version and readiness requests, including retries.
const ANSWERS_WITHIN: Duration = Duration::from_secs(10);

/// The size of the request buffer.
const REQUEST_BUFFER_SIZE: usize = 1024;

/// The oldest supported Kubernetes, as major and minor version.
const OLDEST_KUBERNETES: (u32, u32) = (1, 30);

/// The result of a request to the API server's `/readyz`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Readiness {
    Ready,
    /// The server responded that it is not ready, with this message.
    Unready(String),
    /// The connection was refused, with this error.
    Refused(String),
    /// There was no response, for this other reason.
    Unreachable(String),
}

/// A client and connection details for a cluster's API.
#[derive(Clone)]
pub struct Access {
    pub client: Client,
    pub kubeconfig: PathBuf,
    /// The kubeconfig context, if one was chosen instead of the current context.
    pub context: Option<String>,
    /// The URL of the API server.
    pub server: String,
    /// The cluster has other users: objects without [`RUN_LABEL`] must not be changed.
    pub is_shared: bool,
    /// Statistics on requests that had to be retried.
    pub retry_stats: RetryStats,
    /// The expiry date of the client certificate, if it had already expired when the kubeconfig was read.
    pub certificate_expired: Option<String>,
    /// The signers of the certificates that this process created for the cluster.
    pub signers: Signers,
}

impl Access {
    /// # Errors
    /// The file cannot be read or used. The error names its path.
    pub async fn from_kubeconfig(path: &Path) -> Result<Self, Error> {
        Self::with_options(path, KubeConfigOptions::default()).await
    }

    /// Connects to a context of a shared cluster.
    ///
    /// # Errors
    /// The file cannot be read or used, or has no such context. The hint suggests existing contexts.
    pub async fn from_context(path: &Path, context: &str) -> Result<Self, Error> {
        let known: Vec<String> = read(path)?.contexts.into_iter().map(|known| known.name).collect();
        if !known.iter().any(|name| name == context) {
            let error = Error::input(format!("{} has no context called `{context}`", path.display()));
            let hint = suggest::sentence(context, known.iter().map(String::as_str));
            return Err(hint.into_iter().fold(error, Error::hint));
        }
        let options = KubeConfigOptions { context: Some(context.to_owned()), ..KubeConfigOptions::default() };
        let access = Self::with_options(path, options).await?;
        Ok(Self { is_shared: true, context: Some(context.to_owned()), ..access })
    }

    async fn with_options(path: &Path, options: KubeConfigOptions) -> Result<Self, Error> {
        let doing = || format!("cannot use the kubeconfig {}", path.display());
        let file = read(path)?;
        let mut config = kube::Config::from_custom_kubeconfig(file.clone(), &options)
            .await
            .map_err(|error| explain::bad_kubeconfig(path, &error))?;
        config.proxy_url = proxy::choose(&file, options.context.as_deref(), &config.cluster_url)?;
        // Turn off kube's built-in retries. They repeat every request that gets a 429, and so would hide that a
        // PodDisruptionBudget has refused an eviction.
        config.default_retry = false;
        let server = config.cluster_url.to_string();
        let certificate_expired =
            client_certificate(&config.auth_info).and_then(|pem| explain::expired(&pem, ASN1Time::now()));
        let credential_program = config.auth_info.exec.clone();
        let explain_error = |error: kube::Error| match error {
            kube::Error::Auth(error) => explain::no_credentials(&error, credential_program.as_ref()),
            error => unusable(&error.to_string()),
        };
        let builder = ClientBuilder::try_from(config).map_err(|error| explain_error(error).doing(doing()))?;
        let retry_stats = RetryStats::default();
        let retry = RetryLayer::new(RetryPolicy::counting(retry_stats.clone()));
        let builder = builder.with_layer(&BufferLayer::new(REQUEST_BUFFER_SIZE)).with_layer(&retry);
        let client = builder.with_layer(&layer_fn(WarningService)).build();
        let kubeconfig = path.to_owned();
        let signers = Signers::default();
        let is_shared = false;
        let context = None;
        Ok(Self { client, kubeconfig, context, server, is_shared, retry_stats, certificate_expired, signers })
    }

    /// The API of a kind in one namespace, or else in all of them.
    pub(crate) fn dynamic(&self, kind: &ApiResource, namespace: Option<&str>) -> Api<DynamicObject> {
        match namespace {
            Some(namespace) => Api::namespaced_with(self.client.clone(), namespace, kind),
            None => Api::all_with(self.client.clone(), kind),
        }
    }

    /// Discovers the API's kinds with aggregated discovery. With per-group discovery, one group whose CRD is being
    /// deleted or whose server is down would hide all others.
    pub async fn kinds(&self) -> Result<Discovery, kube::Error> {
        match Discovery::new(self.client.clone()).run_aggregated().await {
            Ok(kinds) => Ok(kinds),
            // Fall back to per-group discovery, since a proxy in front of the API server may not support the aggregated
            // form.
            Err(_) => Discovery::new(self.client.clone()).run().await,
        }
    }

    /// # Errors
    /// The API does not respond, or its version is too old.
    pub async fn check_version(&self) -> Result<(), Error> {
        let version = self.version().await?;
        match minor_version(&version) {
            Some(found) if found < OLDEST_KUBERNETES => {
                let (major, minor) = OLDEST_KUBERNETES;
                Err(Error::input(format!("the cluster runs Kubernetes {version}; {major}.{minor} or later is needed")))
            }
            _ => Ok(()),
        }
    }

    /// The API server's version, for example `v1.36.0`.
    pub async fn version(&self) -> Result<String, Error> {
        let response = timeout(ANSWERS_WITHIN, self.client.apiserver_version()).await;
        match response {
            Ok(Ok(version)) => Ok(version.git_version),
            Ok(Err(error)) => Err(self.unreachable(&cause(&error), explain::is_html_response(&error))),
            Err(_) => {
                Err(self.unreachable(&format!("it does not answer within {} s", ANSWERS_WITHIN.as_secs()), false))
            }
        }
    }

    /// Queries the API server's `/readyz`.
    pub async fn readiness(&self) -> Readiness {
        let mut request = http::Request::new(vec![]);
        *request.uri_mut() = http::Uri::from_static("/readyz");
        match timeout(ANSWERS_WITHIN, self.client.request_text(request)).await {
            Ok(Ok(_)) => Readiness::Ready,
            Ok(Err(kube::Error::Api(status))) => Readiness::Unready(error_message(&kube::Error::Api(status))),
            Ok(Err(error)) if is_refused(&error) => Readiness::Refused(cause(&error)),
            Ok(Err(error)) => Readiness::Unreachable(cause(&error)),
            Err(_) => Readiness::Unreachable(format!("no answer within {} s", ANSWERS_WITHIN.as_secs())),
        }
    }

    /// The error for an API server that cannot be used, with hints. `is_html` is whether it answered with an HTML page.
    fn unreachable(&self, why: &str, is_html: bool) -> Error {
        let file = self.kubeconfig.display();
        let (why, hint) = match explain::explain(&self.server, why, is_html, self.certificate_expired.as_deref()) {
            Some((why, hint)) => (why, format!("{hint} in {file}")),
            None => (
                why.to_owned(),
                format!("is the cluster running, and are its address and the credentials in {file} up to date?"),
            ),
        };
        let error = Error::input(format!("cannot use the API server {}: {why}", self.server));
        let proxy = read(&self.kubeconfig)
            .ok()
            .and_then(|kubeconfig| proxy::hint(&kubeconfig, self.context.as_deref(), &self.server));
        proxy.into_iter().fold(error, Error::hint).hint(hint)
    }
}

/// The root cause of an error: the outer layers only report that a request failed.
fn cause(error: &kube::Error) -> String {
    if let kube::Error::Api(_) = error {
        return error_message(error);
    }
    let mut innermost: &(dyn std::error::Error + 'static) = error;
    loop {
        // Do not use the text of an `AuthError`: it includes everything that a credential program printed, which may be
        // secret.
        if let Some(error) = innermost.downcast_ref::<AuthError>() {
            return explain::no_credentials(error, None).message;
        }
        let Some(source) = innermost.source() else { return innermost.to_string() };
        innermost = source;
    }
}

/// The client certificate of a kubeconfig, in PEM.
fn client_certificate(user: &AuthInfo) -> Option<Vec<u8>> {
    match (&user.client_certificate_data, &user.client_certificate) {
        (Some(data), _) => gauntlet_manifests::bytes::decode(data).ok(),
        (None, Some(path)) => std::fs::read(path).ok(),
        (None, None) => None,
    }
}

/// Whether the error, or any error that it wraps, is a refused connection.
fn is_refused(error: &(dyn std::error::Error + 'static)) -> bool {
    match error.downcast_ref::<io::Error>() {
        Some(error) if error.kind() == io::ErrorKind::ConnectionRefused => true,
        // `source()` of an `io::Error` skips the wrapped error and returns that error's source.
        Some(error) => error.get_ref().is_some_and(|wrapped| is_refused(wrapped)),
        None => error.source().is_some_and(is_refused),
    }
}

/// The error for a client that could not be built. Adds a hint where the TLS library's message about the client
/// certificate is unhelpful.
fn unusable(error: &str) -> Error {
    let invalid = Error::input(error);
    if !error.contains("UnsupportedCertVersion") {
        return invalid;
    }
    invalid.hint(
        "the client certificate is of X.509 version 1, which this program refuses; issue one with an extension, \
         such as extendedKeyUsage=clientAuth, which makes it one of version 3",
    )
}

fn read(path: &Path) -> Result<Kubeconfig, Error> {
    Kubeconfig::read_from(path).map_err(|error| explain::bad_kubeconfig(path, &error))
}

/// Parses the major and minor version from a string such as `v1.36.2`.
fn minor_version(version: &str) -> Option<(u32, u32)> {
    let mut parts = version.trim_start_matches('v').split(|c: char| !c.is_ascii_digit());
    Some((parts.next()?.parse().ok()?, parts.next()?.parse().ok()?))
}

/// Like `WithContext`, for an API request: the error has the [short form](error_message) of the API's message.
pub trait WithApiContext<T> {
    /// # Errors
    /// The request failed. `doing` describes it.
    fn with_api_context(self, doing: impl FnOnce() -> String) -> Result<T, Error>;
}

impl<T> WithApiContext<T> for Result<T, kube::Error> {
    fn with_api_context(self, doing: impl FnOnce() -> String) -> Result<T, Error> {
        self.map_err(|error| Error::harness(error_message(&error)).doing(doing()))
    }
}

/// Treats a 404 response as success, for example when the object to delete is already gone.
///
/// # Errors
/// The API has refused the request for another reason.
pub fn unless_missing<T>(answer: Result<T, kube::Error>) -> Result<(), kube::Error> {
    match answer {
        Err(kube::Error::Api(status)) if status.code == 404 => Ok(()),
        answer => answer.map(drop),
    }
}

/// A Kubernetes error as a one-line message, without the noise of its debug form.
pub fn error_message(error: &kube::Error) -> String {
    match error {
        kube::Error::Api(status) if status.reason == explain::NOT_KUBERNETES => {
            explain::non_kubernetes_error(status.code, &status.message)
        }
        kube::Error::Api(status) => {
            format!("{} ({} {})", without_long_values(&status.message), status.code, status.reason)
        }
        other => other.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use kube::client::Body;
    use kube::core::GroupVersionKind;
    use serde_json::{Value, json};

    impl Access {
        /// Access to a fake API, which answers a request for a path with a status code and a body.
        pub(crate) fn fake(is_shared: bool, answer: impl Fn(&str) -> (u16, String) + Send + 'static) -> Self {
            let service = tower::service_fn(move |request: http::Request<Body>| {
                let (code, body) = answer(request.uri().path());
                std::future::ready(http::Response::builder().status(code).body(Body::from(body.into_bytes())))
            });
            Self {
                client: Client::new(service, "default"),
                kubeconfig: PathBuf::new(),
                context: None,
                server: String::new(),
                is_shared,
                retry_stats: RetryStats::default(),
                certificate_expired: None,
                signers: Signers::default(),
            }
        }
    }

    /// A fake API server that still lists an API group, but returns 404 for that group's discovery document.
    fn with_a_deleted_group() -> Access {
        let list = |items: Value| {
            json!({
                "kind": "APIGroupDiscoveryList",
                "apiVersion": "apidiscovery.k8s.io/v2",
                "items": items,
            })
        };
        let pods =
            json!({"resource": "pods", "responseKind": {"kind": "Pod"}, "scope": "Namespaced", "verbs": ["list"]});
        let core = list(json!([{"versions": [{"version": "v1", "resources": [pods]}]}]));
        let going = json!({"metadata": {"name": "going.example"}, "versions": [{"version": "v1", "resources": []}]});
        let others = list(json!([going]));
        Access::fake(true, move |path| match path {
            "/api" => (200, core.to_string()),
            "/apis" => (200, others.to_string()),
            _ => (404, "404 page not found".to_owned()),
        })
    }

    #[tokio::test]
    async fn a_deleted_group_hides_no_other() {
        let kinds = with_a_deleted_group().kinds().await.expect("the kinds");
        assert!(kinds.resolve_gvk(&GroupVersionKind::gvk("", "v1", "Pod")).is_some());
    }

    #[tokio::test]
    async fn unreachable_api_server_error_has_address_and_hint() {
        let access = Access { server: "https://there:6443/".to_owned(), ..with_a_deleted_group() };
        for (message, why, hint) in [
            ("Connection refused (os error 111)", "nothing is listening there", "start the cluster"),
            ("failed to lookup address information: Name or service not known", "no host of that name", "fix"),
            ("it does not answer within 10 s", "it does not answer within 10 s", "is the cluster running"),
            // The message of rustls.
            (
                "invalid peer certificate: certificate expired: verification time 9 (UNIX), \
                 but certificate is not valid after 5 (4 seconds ago)",
                "its certificate has expired",
                "renew",
            ),
        ] {
            let error = access.unreachable(message, false);
            assert!(error.message.contains("https://there:6443/") && error.message.contains(why), "{error}");
            assert!(error.hints[0].contains(hint), "{:?}", error.hints);
        }
    }

    #[test]
    fn a_refused_connection_is_known_by_its_kind_however_it_is_wrapped() {
        for (kind, expected) in [(io::ErrorKind::ConnectionRefused, true), (io::ErrorKind::ConnectionReset, false)] {
            let wrapped = io::Error::other(io::Error::from(kind));
            assert_eq!(is_refused(&kube::Error::Service(Box::new(wrapped))), expected, "{kind}");
            assert_eq!(is_refused(&kube::Error::Service(Box::new(io::Error::from(kind)))), expected, "{kind}");
        }
    }

    #[test]
    fn x509_v1_client_certificate_gets_a_hint() {
        let message = "invalid private key: invalid peer certificate: Other(OtherError(UnsupportedCertVersion))";
        assert!(unusable(message).hints.iter().any(|hint| hint.contains("extendedKeyUsage=clientAuth")));
        assert!(unusable("no such host").hints.is_empty());
    }

    #[test]
    fn versions_of_all_vendors_are_understood() {
        for (text, expected) in [
            ("v1.36.2", Some((1, 36))),
            ("v1.30.4-gke.1000", Some((1, 30))),
            ("1.31+", Some((1, 31))),
            ("unknown", None),
        ] {
            assert_eq!(minor_version(text), expected, "{text}");
        }
    }
}
