//! Connects to Redis: one server or a cluster, with or without TLS.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, anyhow};
use gauntlet_model::credentials::{ClientCredentials, Credentials};
use redis::aio::MultiplexedConnection;
use redis::{AsyncConnectionConfig, Client, ConnectionAddr, ConnectionInfo, IntoConnectionInfo};
use rustls::pki_types::ServerName;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

use crate::stores::credentials;
use crate::tls::{TlsFiles, unverified};

/// A password that is redacted in logs.
#[derive(Clone, PartialEq, Eq)]
pub struct Secret(pub String);

impl std::fmt::Debug for Secret {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("<secret>")
    }
}

/// Redis addresses and credentials.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RedisSettings {
    pub url: String,
    /// `host:port` of cluster nodes; empty for a single server.
    pub cluster: Vec<String>,
    /// `host:port` of Sentinels, which tell the client the address of the primary.
    pub sentinels: Vec<String>,
    pub password: Option<Secret>,
    pub tls: Option<TlsFiles>,
    /// The credentials that the harness has found. Callers pass one set of them to [`Self::open`].
    pub credentials: ClientCredentials,
}

impl RedisSettings {
    /// Reads the settings from the variables `REDIS_URL`, `REDIS_CLUSTER_ADDRESSES`, `REDIS_SENTINEL_*`,
    /// `REDIS_PASSWORD` and `REDIS_TLS_*`. `get` looks up a variable.
    pub fn from_env(get: impl Fn(&str) -> Option<String>) -> Result<Self> {
        let addresses = |name: &str| -> Vec<String> {
            get(name)
                .unwrap_or_default()
                .split(',')
                .map(str::trim)
                .filter(|node| !node.is_empty())
                .map(str::to_owned)
                .collect()
        };
        Ok(Self {
            url: get("REDIS_URL").unwrap_or_else(|| "redis://redis:6379".into()),
            cluster: addresses("REDIS_CLUSTER_ADDRESSES"),
            sentinels: addresses("REDIS_SENTINEL_ADDRESSES"),
            credentials: credentials::from_env(&get)?,
            password: get("REDIS_PASSWORD").filter(|password| !password.is_empty()).map(Secret),
            tls: TlsFiles::from_env("REDIS", get)?,
        })
    }

    pub fn is_cluster(&self) -> bool {
        !self.cluster.is_empty()
    }

    fn uses_tls(&self) -> bool {
        self.tls.is_some() || self.url.starts_with("rediss://")
    }

    /// Returns the connection parameters for the node at `address`, which has the form `host:port`.
    ///
    /// # Errors
    /// The address is invalid.
    pub fn node(&self, address: &str) -> Result<ConnectionInfo> {
        let scheme = if self.uses_tls() { "rediss" } else { "redis" };
        self.with_password(&format!("{scheme}://{address}"))
    }

    /// Returns the connection parameters for the server at `url`.
    ///
    /// # Errors
    /// The URL is invalid.
    pub fn with_password(&self, url: &str) -> Result<ConnectionInfo> {
        // A URL may carry a password, so errors do not quote it.
        let info = url.into_connection_info().context("the redis address is invalid")?;
        let Some(Secret(password)) = &self.password else { return Ok(info) };
        let redis = info.redis_settings().clone().set_password(password);
        Ok(info.set_redis_settings(redis))
    }

    /// A client for one node. Opens no connection yet.
    ///
    /// # Errors
    /// The address is invalid, or the TLS files are unusable.
    pub fn client(&self, info: ConnectionInfo) -> Result<Client> {
        let wants_tls = matches!(info.addr(), ConnectionAddr::TcpTls { .. });
        let client = match (&self.tls, wants_tls) {
            (Some(tls), true) => Client::build_with_tls(info, tls.for_redis()?),
            _ => Client::open(info),
        };
        client.context("the redis client could not be set up")
    }

    /// Opens a dedicated connection to one node. The user, password and TLS settings of `credentials` override those of
    /// `self`. `timeout` applies to connecting, and to each response.
    ///
    /// # Errors
    /// Connecting failed or timed out, or the credentials were refused.
    pub async fn open(
        &self,
        node: &str,
        credentials: &Credentials,
        timeout: Duration,
    ) -> Result<MultiplexedConnection> {
        let config =
            AsyncConnectionConfig::new().set_connection_timeout(Some(timeout)).set_response_timeout(Some(timeout));
        // The redis crate's connect timeout covers only the TCP connection, so limit the TLS handshake and the login
        // too.
        tokio::time::timeout(timeout, self.log_in(node, credentials, config))
            .await
            .map_err(|_| anyhow!("cannot connect to {node} within {timeout:?}"))?
            .with_context(|| format!("cannot connect to {node}"))
    }

    async fn log_in(
        &self,
        node: &str,
        credentials: &Credentials,
        config: AsyncConnectionConfig,
    ) -> Result<MultiplexedConnection> {
        let info = self.node(node)?;
        let mut user = info.redis_settings().clone();
        if let Some(name) = &credentials.user {
            user = user.set_username(name);
        }
        if let Some(password) = &credentials.password {
            user = user.set_password(password);
        }
        let Some(tls) = &credentials.tls else {
            let client = self.client(info.set_redis_settings(user))?;
            return Ok(client.get_multiplexed_async_connection_with_config(&config).await?);
        };
        let tcp = TcpStream::connect(node).await?;
        tcp.set_nodelay(true)?;
        let name = ServerName::from(tcp.peer_addr()?.ip());
        let stream = TlsConnector::from(Arc::new(unverified::client_config(tls)?)).connect(name, tcp).await?;
        let (connection, driver) = MultiplexedConnection::new_with_config(&user, stream, config).await?;
        tokio::spawn(driver);
        Ok(connection)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn settings(vars: &[(&str, &str)]) -> RedisSettings {
        let get = |name: &str| vars.iter().find(|(key, _)| *key == name).map(|(_, value)| (*value).to_owned());
        RedisSettings::from_env(get).unwrap()
    }

    #[test]
    fn default_is_the_single_server_of_the_base_overlay() {
        let settings = settings(&[]);
        assert_eq!(settings.url, "redis://redis:6379");
        assert!(!settings.is_cluster() && !settings.uses_tls());
    }

    #[test]
    fn cluster_nodes_take_tls_from_the_url_or_the_ca() {
        let nodes = ("REDIS_CLUSTER_ADDRESSES", "a:1, b:2,");
        for tls in [("REDIS_URL", "rediss://redis:6379"), ("REDIS_TLS_CA", "/ca.crt")] {
            let settings = settings(&[nodes, tls]);
            assert_eq!(settings.cluster, ["a:1", "b:2"]);
            assert!(matches!(settings.node("a:1").unwrap().addr(), ConnectionAddr::TcpTls { insecure: false, .. }));
        }
    }

    #[test]
    fn password_does_not_show() {
        let settings = settings(&[("REDIS_PASSWORD", "swordfish")]);
        assert!(!format!("{settings:?}").contains("swordfish"));
    }
}
