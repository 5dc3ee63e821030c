//! `agent store credentials`: tries the candidate credentials from stdin on one server, and prints those with the most
//! privileges.

use std::net::SocketAddr;
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail};
use async_trait::async_trait;
use gauntlet_model::credentials::{Candidates, Credentials, Granted, Tls};
use tokio::net::TcpStream;
use tokio::time::{Instant, timeout};

use crate::output;

/// The timeout of one step of an attempt. A server may never answer a client that uses the wrong transport.
pub const ANSWERS_WITHIN: Duration = Duration::from_secs(3);

/// The timeout of a whole attempt.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(20);

/// No new attempt begins once the search for credentials has taken this long.
const SEARCH_TIME_LIMIT: Duration = Duration::from_secs(40);

/// How one protocol tries credentials.
#[async_trait]
pub trait Trial: Sync {
    /// Tries one set of credentials, without changing the server's data. `prefixes` are the prefixes of keys or
    /// subjects under which to test write access. The first of them is empty.
    async fn attempt(
        &self,
        server: SocketAddr,
        credentials: Credentials,
        prefixes: &[String],
    ) -> Result<Rights, Refusal>;

    /// Whether to also try a TLS handshake before the server's greeting. A NATS server, for example, normally greets
    /// the client in plaintext first, but can be configured to begin with the handshake.
    fn may_shake_hands_first(&self) -> bool {
        false
    }
}

/// The rights that a server grants to a set of credentials that it has accepted.
pub struct Rights {
    /// The credentials. If they may write only under a key prefix, their field `prefix` is set to it.
    pub credentials: Credentials,
    /// The extent to which the credentials may write, or why they may not.
    pub writes: Result<Extent>,
    /// The extent to which the credentials may query the server's status, or why they may not.
    pub asks: Result<Extent>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Extent {
    /// The credentials have only some of the privileges, so the search goes on for better ones.
    Partly,
    Fully,
}

impl Rights {
    /// Builds the rights for a protocol in which every user may query the server's status.
    pub fn new(credentials: Credentials, writes: Result<()>) -> Self {
        Self { credentials, writes: writes.map(|()| Extent::Fully), asks: Ok(Extent::Fully) }
    }
}

/// Why an attempt to log in failed.
pub enum Refusal {
    /// The connection itself failed, so other credentials would fail in the same way.
    Connection(anyhow::Error),
    /// The server rejected these credentials.
    Credentials(anyhow::Error),
}

impl From<anyhow::Error> for Refusal {
    fn from(error: anyhow::Error) -> Self {
        Self::Connection(error)
    }
}

pub async fn run(trial: &dyn Trial, server: SocketAddr) -> Result<()> {
    let mut line = String::new();
    std::io::stdin().read_line(&mut line).context("the candidates cannot be read")?;
    let candidates = serde_json::from_str(&line).ok().context("the candidates are invalid")?;
    timeout(ANSWERS_WITHIN, TcpStream::connect(server)).await.context("it does not answer")??;
    output::json(&search(trial, server, &candidates).await?)
}

async fn search(trial: &dyn Trial, server: SocketAddr, candidates: &Candidates) -> Result<Granted> {
    let until = Instant::now() + SEARCH_TIME_LIMIT;
    let prefixes = [vec![String::new()], candidates.prefixes.clone()].concat();
    let mut accepted = Vec::new();
    let mut credential_errors = Vec::new();
    let mut connection_errors = Vec::new();
    'search: for tls in transports(trial, candidates) {
        for credentials in candidates.credential_sets.iter().take_while(|_| Instant::now() < until) {
            let attempt = trial.attempt(server, Credentials { tls: tls.clone(), ..credentials.clone() }, &prefixes);
            match timeout(ATTEMPT_TIMEOUT, attempt).await.unwrap_or_else(|_| Err(anyhow!("no answer in time").into())) {
                Ok(rights @ Rights { writes: Ok(Extent::Fully), asks: Ok(Extent::Fully), .. }) => {
                    accepted = vec![rights];
                    break 'search;
                }
                Ok(rights) => accepted.push(rights),
                Err(Refusal::Credentials(why)) => credential_errors.push(why),
                Err(Refusal::Connection(why)) => {
                    connection_errors.push(why.context(if tls.is_some() { "with TLS" } else { "without TLS" }));
                    break;
                }
            }
        }
        if accepted.iter().any(|trial| trial.writes.is_ok()) {
            break;
        }
    }
    best(&accepted).unwrap_or_else(|| {
        bail!(reasons(if credential_errors.is_empty() { &connection_errors } else { &credential_errors }))
    })
}

/// The transports to try: plaintext, TLS, and TLS with each client certificate.
fn transports(trial: &dyn Trial, candidates: &Candidates) -> Vec<Option<Tls>> {
    let orders: &[bool] = if trial.may_shake_hands_first() { &[true, false] } else { &[false] };
    let mut all = vec![None];
    for &is_first in orders {
        let identities = [None].into_iter().chain(candidates.identities.iter().cloned().map(Some));
        all.extend(identities.map(|identity| Some(Tls { identity, is_first })));
    }
    all
}

/// Picks two sets of credentials: the *client* has the most write access, and the *observer* has the most access to the
/// server's status. In a tie, the set that was tried first wins.
fn best(accepted: &[Rights]) -> Option<Result<Granted>> {
    let client = accepted.iter().rev().max_by_key(|rights| rights.writes.as_ref().ok().copied())?;
    let observer = accepted.iter().rev().max_by_key(|rights| rights.asks.as_ref().ok().copied())?;
    if let Err(why) = &observer.asks {
        return Some(Err(anyhow!("{why:#}")));
    }
    let refusal = client.writes.as_ref().err().map(|why| format!("{why:#}"));
    Some(Ok(Granted {
        client: client.credentials.clone(),
        observer: observer.credentials.clone(),
        refusal,
        cli_input: None,
    }))
}

/// Describes the first and the last error.
fn reasons(errors: &[anyhow::Error]) -> String {
    let mut texts: Vec<String> =
        errors.first().into_iter().chain(errors.last()).map(|error| format!("{error:#}")).collect();
    texts.dedup();
    texts.join("; ")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A fake server that requires TLS, and derives each user's rights from the `origin` of the credentials.
    struct Server;

    #[async_trait]
    impl Trial for Server {
        async fn attempt(&self, _: SocketAddr, credentials: Credentials, _: &[String]) -> Result<Rights, Refusal> {
            credentials.tls.as_ref().context("closed")?;
            let (writes, asks) = match credentials.origin.as_str() {
                "admin" => (Ok(Extent::Fully), Ok(Extent::Fully)),
                "app" => (Ok(Extent::Partly), Err(anyhow!("may not ask"))),
                "exporter" => (Err(anyhow!("may not write")), Ok(Extent::Partly)),
                _ => return Err(Refusal::Credentials(anyhow!("wrong password"))),
            };
            Ok(Rights { credentials, writes, asks })
        }
    }

    #[tokio::test]
    async fn the_credentials_with_the_most_rights_are_chosen() {
        for (origins, expected) in [
            ("old app admin exporter", "admin admin None"),
            ("exporter old app", "app exporter None"),
            ("exporter", "exporter exporter Some(\"may not write\")"),
            ("app", "may not ask"),
            ("old older", "wrong password"),
        ] {
            let credential_sets =
                origins.split(' ').map(|origin| Credentials { origin: origin.to_owned(), ..Credentials::default() });
            let candidates = Candidates { credential_sets: credential_sets.collect(), ..Candidates::default() };
            let found = match search(&Server, ([127, 0, 0, 1], 1).into(), &candidates).await {
                Ok(chosen) => format!("{} {} {:?}", chosen.client.origin, chosen.observer.origin, chosen.refusal),
                Err(why) => why.to_string(),
            };
            assert_eq!(found, expected, "{origins}");
        }
    }
}
