//! Connects to the server that `MYSQL_HOST`, `MYSQL_TCP_PORT`, `MYSQL_USER`, `MYSQL_PWD` and `MYSQL_DATABASE` name.

use std::time::Duration;

use anyhow::{Context, Result};
use gauntlet_model::credentials::{Credentials, Tls};
use mysql_async::{ClientIdentity, Conn, Opts, OptsBuilder, SslOpts};
use tokio::time::timeout;

use crate::settings::{env, required};
use crate::stores::credentials;
use crate::tls::TlsFiles;

pub struct Server {
    options: Opts,
    connects_within: Duration,
}

impl Server {
    /// # Errors
    /// A variable other than the password is not set, or the port is invalid.
    pub fn from_env(connects_within: Duration) -> Result<Self> {
        let port = required("MYSQL_TCP_PORT")?;
        let port = port.parse().with_context(|| format!("MYSQL_TCP_PORT is {port:?}, which is not a port"))?;
        let mut credentials = credentials::client()?;
        credentials.user.get_or_insert(required("MYSQL_USER")?);
        credentials.database.get_or_insert(required("MYSQL_DATABASE")?);
        credentials.password = credentials.password.or_else(|| env("MYSQL_PWD"));
        Self::new(required("MYSQL_HOST")?, port, credentials, connects_within)
    }

    /// # Errors
    /// The variables `MYSQL_TLS_*` are incomplete.
    pub fn new(host: String, port: u16, credentials: Credentials, connects_within: Duration) -> Result<Self> {
        let of_files = TlsFiles::from_env("MYSQL", env)?.map(verified);
        let options = OptsBuilder::default()
            .ip_or_hostname(host)
            .tcp_port(port)
            .user(credentials.user)
            .pass(credentials.password)
            .db_name(credentials.database)
            .ssl_opts(credentials.tls.map(unverified).or(of_files))
            .prefer_socket(false)
            // A server may have autocommit off, and would then acknowledge statements that are never committed.
            .init(vec!["SET autocommit = 1"]);
        Ok(Self { options: options.into(), connects_within })
    }

    /// Changes the host and the port, and keeps the credentials.
    pub fn at(self, host: &str, port: u16) -> Self {
        Self { options: OptsBuilder::from_opts(self.options).ip_or_hostname(host).tcp_port(port).into(), ..self }
    }

    /// # Errors
    /// The server cannot be reached in time, or refuses.
    pub async fn connect(&self) -> Result<Conn> {
        Ok(timeout(self.connects_within, Conn::new(self.options.clone()))
            .await
            .context("the server does not answer")??)
    }
}

fn verified(files: TlsFiles) -> SslOpts {
    let identity = files.identity.map(|(certificate, key)| ClientIdentity::new(certificate.into(), key.into()));
    let trusting = SslOpts::default().with_disable_built_in_roots(true).with_root_certs(vec![files.ca.into()]);
    trusting.with_client_identity(identity)
}

fn unverified(tls: Tls) -> SslOpts {
    let identity = tls.identity.map(|identity| {
        ClientIdentity::new(identity.certificate.into_bytes().into(), identity.key.into_bytes().into())
    });
    SslOpts::default().with_danger_accept_invalid_certs(true).with_client_identity(identity)
}
