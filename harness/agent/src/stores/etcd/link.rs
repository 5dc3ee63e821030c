//! An etcd client that uses each member's JSON gRPC gateway. Each request goes to one member, so that the responding
//! member is known.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use futures::future::join_all;
use gauntlet_manifests::list;
use gauntlet_model::credentials::Credentials;
use parking_lot::Mutex;
use reqwest::Client;
use reqwest::header::AUTHORIZATION;
use serde::de::{DeserializeOwned, Error as _};
use serde::{Deserialize, Deserializer};
use serde_json::{Value, json};

use crate::http_client;
use crate::settings::{env, required};
use crate::stores::credentials;
use crate::tls::TlsFiles;

/// Number of keys per response.
const PAGE: usize = 1000;

/// The gateway's status for a cancelled request, which may have taken effect: 408 up to etcd 3.5, 499 in later
/// releases.
const CANCELLED: [u16; 2] = [408, 499];

/// A special key. As the start of a range, it sorts before all keys. As the end of a range, it means "no upper bound".
pub(super) const EVERYTHING: &[u8] = &[0];

/// Why a request failed.
#[derive(Debug, thiserror::Error)]
pub enum Failure {
    /// The request definitely had no effect.
    #[error("{0}")]
    Refused(String),
    /// The server refused the request for what it is, such as one without permission. It had no effect.
    #[error("{0}")]
    Wrong(String),
    /// The request may have taken effect, or still may.
    #[error("{0}")]
    Unknown(String),
}

/// A stored key with its value and revisions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeyValue {
    pub key: String,
    pub value: Vec<u8>,
    /// The revision in which the key was created.
    pub created: u64,
    /// The revision in which the key was last written.
    pub modified: u64,
    /// Number of writes since the key was created.
    pub version: u64,
}

/// A key without its value.
pub(super) struct Name {
    pub key: Vec<u8>,
    pub has_lease: bool,
}

impl Name {
    pub fn text(&self) -> String {
        String::from_utf8_lossy(&self.key).into_owned()
    }
}

#[derive(Deserialize)]
struct Header {
    #[serde(default)]
    cluster_id: String,
    #[serde(default)]
    member_id: String,
    #[serde(default, deserialize_with = "number")]
    revision: u64,
}

#[derive(Deserialize)]
struct Authenticated {
    token: String,
}

#[derive(Deserialize)]
struct Done {
    header: Header,
}

#[derive(Deserialize)]
struct Range {
    #[serde(default)]
    kvs: Vec<Pair>,
    #[serde(default)]
    more: bool,
    #[serde(default, deserialize_with = "number")]
    count: u64,
}

#[derive(Deserialize)]
struct Pair {
    key: String,
    #[serde(default)]
    value: String,
    /// `None` if the key has no lease.
    lease: Option<String>,
    #[serde(deserialize_with = "number")]
    create_revision: u64,
    #[serde(deserialize_with = "number")]
    mod_revision: u64,
    #[serde(deserialize_with = "number")]
    version: u64,
}

#[derive(Deserialize)]
struct Status {
    header: Header,
    #[serde(default)]
    leader: String,
}

/// The gateway encodes 64-bit numbers as strings.
fn number<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u64, D::Error> {
    let text = String::deserialize(deserializer)?;
    text.parse().map_err(|_| D::Error::custom(format!("`{text}` is not a number")))
}

impl Pair {
    fn decoded(self) -> Result<KeyValue, base64::DecodeError> {
        Ok(KeyValue {
            key: String::from_utf8_lossy(&STANDARD.decode(self.key)?).into_owned(),
            value: STANDARD.decode(self.value)?,
            created: self.create_revision,
            modified: self.mod_revision,
            version: self.version,
        })
    }
}

/// A client of all members.
#[derive(Clone)]
pub struct EtcdLink {
    http: Client,
    /// `http://HOST:PORT` of each member.
    endpoints: Vec<String>,
    /// `https` if TLS is used, and `http` otherwise. It replaces the scheme in `endpoints`.
    scheme: &'static str,
    credentials: Credentials,
    /// The authentication token for each endpoint.
    tokens: Arc<Mutex<HashMap<String, String>>>,
}

impl EtcdLink {
    /// Takes the members from `ETCD_ENDPOINTS`. A request may take up to `timeout`.
    ///
    /// # Errors
    /// `ETCD_ENDPOINTS` is unset or invalid.
    pub fn from_env(timeout: Duration) -> Result<Self> {
        let endpoints = required("ETCD_ENDPOINTS")?;
        let endpoints: Vec<String> =
            endpoints.split(',').map(|endpoint| endpoint.trim_end_matches('/').to_owned()).collect();
        ensure!(
            endpoints.iter().all(|endpoint| endpoint.starts_with("http://")),
            "ETCD_ENDPOINTS must be URLs such as http://etcd-0:2379"
        );
        let mut credentials = credentials::client()?;
        credentials.password = credentials.password.or_else(|| env("ETCD_ROOT_PASSWORD"));
        Self::new(endpoints, credentials, timeout)
    }

    /// Uses TLS if the credentials or the variables `ETCD_TLS_*` say so.
    pub(super) fn new(endpoints: Vec<String>, credentials: Credentials, timeout: Duration) -> Result<Self> {
        let tls = credentials::tls(&credentials, TlsFiles::from_env("ETCD", env)?.as_ref())?;
        let http = http_client::plain(|builder| match tls.clone() {
            Some(tls) => builder.timeout(timeout).tls_backend_preconfigured(tls),
            None => builder.timeout(timeout),
        })?;
        let scheme = if tls.is_some() { "https" } else { "http" };
        Ok(Self { http, endpoints, scheme, credentials, tokens: Arc::default() })
    }

    fn endpoint(&self, member: usize) -> String {
        self.endpoints[member % self.endpoints.len()].replacen("http", self.scheme, 1)
    }

    /// Checks that a member is reachable, with a request that needs no authentication.
    pub(super) async fn reach(&self, member: usize) -> Result<()> {
        self.http.get(format!("{}/version", self.endpoint(member))).send().await?.error_for_status()?;
        Ok(())
    }

    /// Gets an authentication token from a member; `None` if the credentials have no password.
    pub(super) async fn token(&self, member: usize) -> Result<Option<String>, Failure> {
        let known = self.tokens.lock().get(&self.endpoint(member)).cloned();
        let Some(password) = self.credentials.password.as_ref().filter(|_| known.is_none()) else { return Ok(known) };
        let credentials = json!({"name": self.credentials.user.as_deref().unwrap_or("root"), "password": password});
        let answer = self.send(member, "auth/authenticate", &credentials, None).await;
        let Authenticated { token } = answer.map_err(|failure| match failure {
            Failure::Wrong(why) => Failure::Wrong(format!("cannot log in: {why}")),
            Failure::Refused(why) | Failure::Unknown(why) => Failure::Refused(format!("cannot log in: {why}")),
        })?;
        self.tokens.lock().insert(self.endpoint(member), token.clone());
        Ok(Some(token))
    }

    /// Sends a request to the member with this index, modulo the number of members. If the member no longer knows the
    /// client's authentication token, the request is sent again with a new token, as etcd's own client does.
    async fn post<T: DeserializeOwned>(&self, member: usize, path: &str, body: &Value) -> Result<T, Failure> {
        match self.send(member, path, body, self.token(member).await?).await {
            Err(Failure::Wrong(why)) if why.contains("invalid auth token") => {}
            answer => return answer,
        }
        self.tokens.lock().remove(&self.endpoint(member));
        self.send(member, path, body, self.token(member).await?).await
    }

    async fn send<T: DeserializeOwned>(
        &self,
        member: usize,
        path: &str,
        body: &Value,
        token: Option<String>,
    ) -> Result<T, Failure> {
        let endpoint = self.endpoint(member);
        let mut request = self.http.post(format!("{endpoint}/v3/{path}")).json(body);
        if let Some(token) = token {
            request = request.header(AUTHORIZATION, token);
        }
        let sent = request.send().await;
        let answer = sent.map_err(|error| match error.is_connect() {
            true => Failure::Refused(error_chain(error)),
            false => Failure::Unknown(error_chain(error)),
        })?;
        let status = answer.status();
        let text = answer.text().await.map_err(|error| Failure::Unknown(error_chain(error)))?;
        if status.is_success() {
            return serde_json::from_str(&text)
                .map_err(|error| Failure::Unknown(format!("invalid response from etcd: {error}")));
        }
        let why = format!("{endpoint} answers with {status}: {}", text.trim());
        match status.as_u16() {
            400 | 401 | 403 => Err(Failure::Wrong(why)),
            code @ 400..500 if !CANCELLED.contains(&code) => Err(Failure::Refused(why)),
            _ => Err(Failure::Unknown(why)),
        }
    }

    /// Tries each member in turn until one succeeds.
    async fn post_any<T: DeserializeOwned>(&self, path: &str, body: &Value) -> Result<T, Failure> {
        let mut answer = self.post(0, path, body).await;
        for member in 1..self.endpoints.len() {
            if answer.is_ok() {
                break;
            }
            answer = self.post(member, path, body).await;
        }
        answer
    }

    /// Writes a key through one member and returns the store's new revision.
    ///
    /// # Errors
    /// The write was not acknowledged.
    pub async fn put(&self, member: usize, key: &str, value: &[u8]) -> Result<u64, Failure> {
        let done: Done = self.post(member, "kv/put", &put_body(key, value)).await?;
        Ok(done.header.revision)
    }

    /// Writes a key through any member.
    ///
    /// # Errors
    /// No member acknowledged the write.
    pub async fn put_any(&self, key: &str, value: &[u8]) -> Result<(), Failure> {
        self.post_any::<Done>("kv/put", &put_body(key, value)).await.map(drop)
    }

    /// Returns the revision in which a key was last written, or `None` if there is no such key. This is a linearizable
    /// read through one member.
    ///
    /// # Errors
    /// The member does not respond, or cannot reach a quorum.
    pub async fn revision(&self, member: usize, key: &str) -> Result<Option<u64>, Failure> {
        let range: Range = self.post(member, "kv/range", &json!({"key": STANDARD.encode(key)})).await?;
        Ok(range.kvs.first().map(|pair| pair.mod_revision))
    }

    /// Returns the value of a key, or `None` if there is no such key. This is a linearizable read through one member.
    pub async fn value(&self, member: usize, key: &str) -> Result<Option<String>, Failure> {
        let mut range: Range = self.post(member, "kv/range", &json!({"key": STANDARD.encode(key)})).await?;
        let Some(pair) = range.kvs.pop() else { return Ok(None) };
        let found = pair.decoded().map_err(|error| Failure::Unknown(format!("etcd sent invalid base64: {error}")))?;
        Ok(Some(String::from_utf8_lossy(&found.value).into_owned()))
    }

    /// Deletes a key through one member.
    ///
    /// # Errors
    /// The deletion was not acknowledged.
    pub async fn delete_key(&self, member: usize, key: &str) -> Result<(), Failure> {
        self.post::<Done>(member, "kv/deleterange", &json!({"key": STANDARD.encode(key)})).await.map(drop)
    }

    /// Returns all keys that begin with `prefix`, using linearizable reads. `prefix` must not be empty.
    ///
    /// # Errors
    /// No member returns the keys.
    pub async fn list(&self, prefix: &str) -> Result<Vec<KeyValue>> {
        let mut from = prefix.as_bytes().to_vec();
        let end = STANDARD.encode(prefix_end(prefix));
        let mut all = Vec::new();
        loop {
            let request = json!({"key": STANDARD.encode(&from), "range_end": end, "limit": PAGE.to_string()});
            let range: Range = self.post_any("kv/range", &request).await?;
            for pair in range.kvs {
                all.push(pair.decoded().context("etcd sent invalid base64")?);
            }
            let Some(last) = all.last().filter(|_| range.more) else { return Ok(all) };
            from = [last.key.as_bytes(), &[0]].concat();
        }
    }

    /// The first page of the keys in a range, and the number of keys in the whole range.
    pub(super) async fn names(&self, from: &[u8], end: &[u8]) -> Result<(Vec<Name>, u64)> {
        let [from, end] = [from, end].map(|key| STANDARD.encode(key));
        let request = json!({"key": from, "range_end": end, "limit": PAGE.to_string(), "keys_only": true});
        let range: Range = self.post_any("kv/range", &request).await?;
        let name = |pair: Pair| {
            let key = STANDARD.decode(pair.key).context("etcd sent invalid base64")?;
            Ok(Name { key, has_lease: pair.lease.is_some() })
        };
        Ok((range.kvs.into_iter().map(name).collect::<Result<_>>()?, range.count))
    }

    /// Deletes all keys that begin with `prefix`, which must not be empty.
    ///
    /// # Errors
    /// No member acknowledged the deletion.
    pub async fn delete(&self, prefix: &str) -> Result<(), Failure> {
        self.delete_range(prefix.as_bytes(), &prefix_end(prefix)).await
    }

    /// Deletes every key in the store.
    ///
    /// # Errors
    /// No member acknowledged the deletion.
    pub async fn delete_everything(&self) -> Result<(), Failure> {
        self.delete_range(EVERYTHING, EVERYTHING).await
    }

    async fn delete_range(&self, from: &[u8], end: &[u8]) -> Result<(), Failure> {
        let range = json!({"key": STANDARD.encode(from), "range_end": STANDARD.encode(end)});
        self.post_any::<Done>("kv/deleterange", &range).await.map(drop)
    }

    /// Returns each member's status, and which member it considers the leader. A member that cannot be queried is
    /// listed with its error.
    pub async fn members(&self) -> Value {
        let members = self.endpoints.iter().enumerate().map(async |(member, endpoint)| {
            match self.post::<Status>(member, "maintenance/status", &json!({})).await {
                Ok(Status { header: Header { cluster_id, member_id, revision }, leader }) => json!({
                    "endpoint": endpoint,
                    "cluster": cluster_id,
                    "id": member_id,
                    "leader": leader,
                    "revision": revision,
                }),
                Err(failure) => json!({"endpoint": endpoint, "error": failure.to_string()}),
            }
        });
        json!({"members": join_all(members).await})
    }
}

/// Describes the members that the server at `HOST:PORT` knows. Only members with a client URL are counted, since a
/// member without one has never started.
pub(super) async fn describe(address: &str) -> Result<Value> {
    let link = EtcdLink { endpoints: vec![format!("http://{address}")], ..EtcdLink::from_env(Duration::from_secs(5))? };
    link.reach(0).await?;
    let known: Value = link.post(0, "cluster/member/list", &json!({})).await?;
    let peers: Vec<&Value> = list(&known, "members").flat_map(|member| list(member, "peerURLs")).collect();
    let started = list(&known, "members").filter(|member| member["clientURLs"][0].is_string());
    // Add the client URLs to the id: servers with the same settings get the same member id even in separate clusters.
    let id = &known["header"]["member_id"];
    let member = list(&known, "members").find(|member| member["ID"] == *id);
    let server_id = member.map(|member| format!("{id} {}", member["clientURLs"]));
    Ok(json!({"server_id": server_id, "peers": peers, "members": started.count()}))
}

fn put_body(key: &str, value: &[u8]) -> Value {
    json!({"key": STANDARD.encode(key), "value": STANDARD.encode(value)})
}

/// The first key after all keys that begin with `prefix`.
pub(super) fn prefix_end(prefix: &str) -> Vec<u8> {
    let mut end = prefix.as_bytes().to_vec();
    // UTF-8 never contains 0xFF, so this cannot overflow.
    if let Some(last) = end.last_mut() {
        *last += 1;
    }
    end
}

/// Formats an error with its causes.
fn error_chain(error: reqwest::Error) -> String {
    format!("{:#}", anyhow::Error::new(error))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn answers_of_the_gateway_are_read() {
        let text = r#"{"header":{"cluster_id":"17","member_id":"97","revision":"7","raft_term":"2"},"kvs":[{"key":"Zm9v",
            "create_revision":"2","mod_revision":"3","version":"1","value":"YmFy"}],"more":true,"count":"9"}"#;
        let range: Range = serde_json::from_str(text).unwrap();
        assert!(range.more);
        let [pair] = <[Pair; 1]>::try_from(range.kvs).unwrap_or_else(|_| panic!("one key was sent"));
        let expected = KeyValue { key: "foo".into(), value: b"bar".to_vec(), created: 2, modified: 3, version: 1 };
        assert_eq!(pair.decoded(), Ok(expected));
        let none: Range = serde_json::from_str(r#"{"header":{"revision":"7"}}"#).unwrap();
        assert!(none.kvs.is_empty() && !none.more);
        let done: Done = serde_json::from_str(text).unwrap();
        assert_eq!(done.header.revision, 7);
    }

    #[test]
    fn a_prefix_ends_before_the_next_one() {
        assert_eq!(prefix_end("a/"), b"a0");
        assert!("a/zzz".as_bytes() < &prefix_end("a/")[..] && "a0".as_bytes() >= &prefix_end("a/")[..]);
    }
}
