//! Connects to PostgreSQL, configured by the standard `PG*` environment variables.

use std::time::Duration;

use anyhow::{Context, Result};
use gauntlet_model::credentials::Credentials;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use tokio_postgres::config::SslMode;
use tokio_postgres::{Client, Config, NoTls, SimpleQueryMessage, SimpleQueryRow};

use super::tls::Rustls;
use crate::settings::{env, required};
use crate::stores::credentials;

/// Takes the server from `PGHOST`, `PGPORT`, `PGUSER`, `PGPASSWORD` and `PGDATABASE`.
///
/// # Errors
/// `PGHOST` is not set, or `PGPORT` is invalid.
pub fn settings(connect_timeout: Duration) -> Result<Config> {
    let port = env("PGPORT").unwrap_or_else(|| "5432".into());
    let port = port.parse().with_context(|| format!("PGPORT is {port:?}, which is not a port"))?;
    settings_at(&required("PGHOST")?, port, connect_timeout)
}

/// As [`settings`], for another server.
pub(super) fn settings_at(host: &str, port: u16, connect_timeout: Duration) -> Result<Config> {
    let mut config = Config::new();
    config.host(host).port(port).connect_timeout(connect_timeout).application_name("gauntlet");
    let user = env("PGUSER").unwrap_or_else(|| "postgres".into());
    config.dbname(env("PGDATABASE").unwrap_or_else(|| user.clone())).user(user);
    if let Some(password) = env("PGPASSWORD") {
        config.password(password);
    }
    if env("PG_TLS_CA").is_some() {
        config.ssl_mode(SslMode::Require);
    }
    Ok(with_credentials(config, &credentials::client()?))
}

pub(super) fn with_credentials(mut config: Config, credentials: &Credentials) -> Config {
    if let Some(user) = &credentials.user {
        config.user(user);
    }
    if let Some(password) = &credentials.password {
        config.password(password);
    }
    if let Some(database) = &credentials.database {
        config.dbname(database);
    }
    if credentials.tls.is_some() {
        config.ssl_mode(SslMode::Require);
    }
    config
}

/// Returns the connection settings for the database of the system under test. `url_or_variable` is either the name of
/// an environment variable that holds the URL, or a URL with `{NAME}` placeholders for variables, such as
/// `postgresql://shop:{PASSWORD}@db/shop`.
///
/// # Errors
/// A variable is not set, or the result is not a PostgreSQL URL.
pub fn system_database_config(url_or_variable: &str) -> Result<Config> {
    let url =
        if url_or_variable.contains("://") { filled(url_or_variable, required)? } else { required(url_or_variable)? };
    url.parse().with_context(|| format!("{url_or_variable} is not a PostgreSQL URL"))
}

/// Replaces the `{NAME}` placeholders in a URL with percent-encoded values.
fn filled(url: &str, value_of: impl Fn(&str) -> Result<String>) -> Result<String> {
    const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'.').remove(b'-').remove(b'_');
    let mut parts = url.split('{');
    let mut filled = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let (name, rest) = part.split_once('}').with_context(|| format!("{url} lacks a closing brace"))?;
        filled.extend(utf8_percent_encode(&value_of(name)?, ESCAPED));
        filled.push_str(rest);
    }
    Ok(filled)
}

/// # Errors
/// The server cannot be reached, or refuses.
pub async fn connect(config: &Config) -> Result<Client, tokio_postgres::Error> {
    connect_with(config, Rustls(None)).await
}

/// Connects to the server. Uses `tls` only if the configuration requires TLS.
pub(super) async fn connect_with(config: &Config, tls: Rustls) -> Result<Client, tokio_postgres::Error> {
    if config.get_ssl_mode() == SslMode::Require {
        let (client, connection) = config.connect(tls).await?;
        tokio::spawn(connection);
        return Ok(client);
    }
    let (client, connection) = config.connect(NoTls).await?;
    // The task ends when the client is dropped. Its errors surface through the client.
    tokio::spawn(connection);
    Ok(client)
}

/// The rows among the server's answers to a query.
pub fn rows_in(messages: Vec<SimpleQueryMessage>) -> Vec<SimpleQueryRow> {
    let row = |message| match message {
        SimpleQueryMessage::Row(row) => Some(row),
        _ => None,
    };
    messages.into_iter().filter_map(row).collect()
}

/// Appends an error's cause to its message, since `tokio_postgres` leaves the cause out.
pub fn with_cause(error: tokio_postgres::Error) -> anyhow::Error {
    let cause = std::error::Error::source(&error).map(ToString::to_string);
    match cause {
        Some(cause) => anyhow::anyhow!("{error}: {cause}"),
        None => anyhow::anyhow!("{error}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_gets_the_values_of_variables_whatever_characters_they_have() {
        let value_of = |name: &str| match name {
            "HOST" => Ok("db.shop.svc".to_owned()),
            "PASSWORD" => Ok("a@b/c {d}".to_owned()),
            _ => anyhow::bail!("{name} is not set"),
        };
        let server: Config = filled("postgresql://shop:{PASSWORD}@{HOST}/shop", value_of).unwrap().parse().unwrap();
        assert_eq!(server.get_password(), Some(&b"a@b/c {d}"[..]));
        assert_eq!(server.get_hosts(), [tokio_postgres::config::Host::Tcp("db.shop.svc".to_owned())]);
        for (url, expected) in [("postgresql://{USER}@db", "USER is not set"), ("postgresql://{HOST", "closing brace")]
        {
            assert!(filled(url, value_of).unwrap_err().to_string().contains(expected), "{url}");
        }
    }
}
