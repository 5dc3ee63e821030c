//! Tests what a set of credentials is allowed to do on a Redis or a Sentinel. Redis checks permissions before anything
//! else, so this also works on a replica and on a node that does not own the key.

use std::net::SocketAddr;

use anyhow::{Result, anyhow};
use async_trait::async_trait;
use gauntlet_model::credentials::Credentials;
use redis::aio::MultiplexedConnection;
use redis::{ErrorKind, RedisError};

use super::link::RedisSettings;
use crate::stores::trial::{ANSWERS_WITHIN, Extent, Refusal, Rights, Trial};

pub struct CredentialsTrial;

#[async_trait]
impl Trial for CredentialsTrial {
    async fn attempt(
        &self,
        server: SocketAddr,
        mut credentials: Credentials,
        prefixes: &[String],
    ) -> Result<Rights, Refusal> {
        let settings = RedisSettings::from_env(|_| None)?;
        let connection =
            &mut settings.open(&server.to_string(), &credentials, ANSWERS_WITHIN).await.map_err(refusal)?;
        let status_access =
            extent(connection, &["INFO server"], &["CONFIG GET dir", "CLUSTER NODES", "SENTINEL MASTERS"]).await?;
        let mut writes = Err(anyhow!("no key was tried"));
        for prefix in prefixes {
            // These commands change nothing: the key does not exist, and `SET … XX` only overwrites existing keys.
            let key = format!("{prefix}gauntlet:absent");
            let [set, get, delete] = [format!("SET {key} 1 XX"), format!("GET {key}"), format!("DEL {key}")];
            writes = extent(connection, &[&set, &get, &delete, "SCAN 0 COUNT 1"], &["WAIT 0 1"]).await?;
            if writes.is_ok() {
                credentials.prefix.clone_from(prefix);
                break;
            }
        }
        let writes = writes.map(|extent| if credentials.prefix.is_empty() { extent } else { Extent::Partly });
        Ok(Rights { credentials, writes, asks: status_access })
    }
}

fn refusal(error: anyhow::Error) -> Refusal {
    let is_answer = |error: &RedisError| error.kind() == ErrorKind::AuthenticationFailed || error.code().is_some();
    if error.downcast_ref().is_some_and(is_answer) { Refusal::Credentials(error) } else { Refusal::Connection(error) }
}

/// Sends the commands, to see which of them the user may run. The inner result is `Fully` if all are allowed, `Partly`
/// if only a `useful` one is denied, and an error if a `needed` one is denied. The outer error means that the
/// connection failed or the user is not logged in.
async fn extent(
    connection: &mut MultiplexedConnection,
    needed: &[&str],
    useful: &[&str],
) -> Result<Result<Extent>, Refusal> {
    for line in [needed, useful].concat() {
        let mut command = redis::Cmd::new();
        command.arg(Vec::from_iter(line.split(' ')));
        let Err(error) = command.exec_async(connection).await else { continue };
        match error.code() {
            Some("NOPERM") if needed.contains(&line) => return Ok(Err(error.into())),
            Some("NOPERM") => return Ok(Ok(Extent::Partly)),
            Some("NOAUTH" | "DENIED") | None => return Err(refusal(error.into())),
            Some(_) => {}
        }
    }
    Ok(Ok(Extent::Fully))
}
