//! An HTTPS client for one API server, as an administrator or with the credentials of a request.

use std::path::Path;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use live_test::Failed;
use reqwest::header::{ACCEPT, AUTHORIZATION, CONTENT_TYPE, HeaderMap, HeaderName, HeaderValue, USER_AGENT};
use reqwest::{Client as Http, Method, Response};
use serde_json::Value;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);
/// This timeout is longer than any watch in the recordings, because each watch has its own deadline.
const WATCH_TIMEOUT: Duration = Duration::from_secs(600);

/// The request of a step in a recording, with its variables replaced by their values.
pub struct Request<'a> {
    pub method: &'a str,
    pub path: &'a str,
    pub headers: &'a [(String, String)],
    pub body: Option<String>,
    /// The value of the Authorization header. If it is unset, the request uses the administrator's certificate.
    pub auth: Option<&'a str>,
}

impl<'a> Request<'a> {
    pub fn get(path: &'a str) -> Self {
        Self { method: "GET", path, headers: &[], body: None, auth: None }
    }
}

/// A whole answer.
pub struct Answer {
    pub status: u16,
    pub headers: HeaderMap,
    /// The body as JSON, or as a string if it is not valid JSON.
    pub body: Value,
}

pub struct Client {
    admin: Http,
    anonymous: Http,
    /// Like `admin`, but without HTTP/2, which cannot upgrade a connection.
    upgrading: Http,
    server: String,
}

impl Client {
    /// Reads a kubeconfig with one cluster and one client certificate, both inline.
    pub fn from_kubeconfig(path: &Path) -> Result<Self, Failed> {
        let _ = rustls::crypto::ring::default_provider().install_default();
        let text = std::fs::read_to_string(path)?;
        let config: Value = serde_saphyr::from_str(&text)?;
        let cluster = &config["clusters"][0]["cluster"];
        let user = &config["users"][0]["user"];
        let material = |from: &Value, name: &str| -> Result<Vec<u8>, Failed> {
            let text = from[name].as_str().ok_or_else(|| format!("{}: no {name}", path.display()))?;
            Ok(STANDARD.decode(text)?)
        };
        let authority = material(cluster, "certificate-authority-data")?;
        let certificate = material(user, "client-certificate-data")?;
        let key = material(user, "client-key-data")?;
        let server = cluster["server"].as_str().ok_or("the kubeconfig names no server")?.to_owned();
        let builder = || -> Result<reqwest::ClientBuilder, Failed> {
            let root = reqwest::Certificate::from_pem(&authority)?;
            // One connection per request, as when the recordings were made. This gives controllers some time between
            // two requests.
            Ok(Http::builder().tls_certs_only([root]).pool_max_idle_per_host(0))
        };
        let identity = reqwest::Identity::from_pem(&[certificate.as_slice(), b"\n", &key].concat())?;
        Ok(Self {
            admin: builder()?.identity(identity.clone()).build()?,
            anonymous: builder()?.build()?,
            upgrading: builder()?.identity(identity).http1_only().build()?,
            server,
        })
    }

    /// Sends a request and reads the whole answer.
    pub async fn request(&self, request: &Request<'_>) -> Result<Answer, Failed> {
        let response = self.send(request, REQUEST_TIMEOUT).await?;
        let status = response.status().as_u16();
        let headers = response.headers().clone();
        let text = String::from_utf8_lossy(&response.bytes().await?).into_owned();
        let body = serde_json::from_str(&text).unwrap_or(Value::String(text));
        Ok(Answer { status, headers, body })
    }

    /// The answer to a GET of the administrator.
    pub async fn get(&self, path: &str) -> Result<Answer, Failed> {
        self.request(&Request::get(path)).await
    }

    /// Starts a watch; the answer's body is still to be read.
    pub async fn watch(&self, path: &str) -> Result<Response, Failed> {
        self.send(&Request::get(path), WATCH_TIMEOUT).await
    }

    /// Asks for a WebSocket with one of these subprotocols, as the administrator.
    pub async fn upgrade(&self, path: &str, protocols: &str) -> Result<Response, Failed> {
        let request = self
            .upgrading
            .get(format!("{}{path}", self.server))
            .header(USER_AGENT, "golden/1")
            .header("Connection", "Upgrade")
            .header("Upgrade", "websocket")
            .header("Sec-WebSocket-Version", "13")
            .header("Sec-WebSocket-Key", STANDARD.encode(uuid::Uuid::new_v4().as_bytes()))
            .header("Sec-WebSocket-Protocol", protocols);
        Ok(request.send().await?)
    }

    async fn send(&self, request: &Request<'_>, timeout: Duration) -> Result<Response, Failed> {
        let http = if request.auth.is_some() { &self.anonymous } else { &self.admin };
        let method = Method::from_bytes(request.method.as_bytes())?;
        let mut headers = HeaderMap::new();
        headers.insert(ACCEPT, HeaderValue::from_static("application/json"));
        headers.insert(USER_AGENT, HeaderValue::from_static("golden/1"));
        if request.body.is_some() {
            headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
        }
        if let Some(auth) = request.auth {
            headers.insert(AUTHORIZATION, HeaderValue::from_str(auth)?);
        }
        for (name, value) in request.headers {
            headers.insert(HeaderName::from_bytes(name.as_bytes())?, HeaderValue::from_str(value)?);
        }
        let mut call =
            http.request(method, format!("{}{}", self.server, request.path)).headers(headers).timeout(timeout);
        if let Some(body) = &request.body {
            call = call.body(body.clone());
        }
        Ok(call.send().await?)
    }
}
