//! Tests what a set of credentials is allowed to do in JetStream. The test stores nothing, since the server may be
//! clustered with servers that Gauntlet did not deploy.

use std::net::SocketAddr;

use anyhow::{Context, Result, anyhow, ensure};
use async_nats::{Client, ConnectError, ConnectErrorKind, RequestErrorKind};
use async_trait::async_trait;
use futures::StreamExt;
use gauntlet_model::credentials::Credentials;
use serde_json::{Value, json};
use tokio::time::timeout;

use super::link::{NatsSettings, options};
use crate::stores::trial::{ANSWERS_WITHIN, Refusal, Rights, Trial};

pub struct CredentialsTrial;

#[async_trait]
impl Trial for CredentialsTrial {
    async fn attempt(
        &self,
        server: SocketAddr,
        mut credentials: Credentials,
        prefixes: &[String],
    ) -> Result<Rights, Refusal> {
        let settings = NatsSettings { servers: vec![format!("nats://{server}")], tls: None, replicas: 1 };
        let (inboxes, subjects): (Vec<String>, Vec<String>) =
            prefixes.iter().cloned().partition(|prefix| prefix.to_uppercase().contains("INBOX"));
        let mut inbox_prefixes = vec![None];
        inbox_prefixes.extend(
            inboxes
                .iter()
                .filter(|inbox| *inbox != "_INBOX.")
                .map(|inbox| Some(inbox.trim_end_matches('.').to_owned())),
        );
        let mut writes = Ok(());
        for inbox in inbox_prefixes {
            credentials.inbox = inbox;
            let options = options(&credentials).map_err(Refusal::Credentials)?;
            let client = settings.connect_with("gauntlet", options).await.map_err(refusal)?;
            // This server has no JetStream, so other credentials would not help.
            if !client.server_info().jetstream {
                break;
            }
            writes = has_jetstream(&client).await.context("JetStream does not serve this user");
            if writes.is_ok() {
                writes = writable_prefix(&client, &subjects).await.map(|prefix| credentials.prefix = prefix);
                break;
            }
        }
        Ok(Rights::new(credentials, writes))
    }

    fn may_shake_hands_first(&self) -> bool {
        true
    }
}

fn refusal(error: anyhow::Error) -> Refusal {
    match error.downcast_ref::<ConnectError>().map(ConnectError::kind) {
        Some(ConnectErrorKind::Authentication | ConnectErrorKind::AuthorizationViolation) => {
            Refusal::Credentials(anyhow!("authorization violation"))
        }
        _ => Refusal::Connection(error),
    }
}

async fn has_jetstream(client: &Client) -> Result<()> {
    let streams = ask(client, "STREAM.NAMES", json!({})).await?;
    ensure!(streams["error"].is_null(), "{}", streams["error"]["description"]);
    Ok(())
}

/// Checks that the user may create streams, and returns the first of the subject `prefixes` under which the user may
/// publish.
async fn writable_prefix(client: &Client, prefixes: &[String]) -> Result<String> {
    // The request is invalid on purpose, so that nothing is created. The server answers it only if the user may create
    // streams.
    let invalid = json!({"name": "OTHER"});
    ask(client, "STREAM.CREATE.GAUNTLET_ABSENT", invalid).await.context("the user may not create a stream")?;
    let mut last_error = anyhow!("no subject was tried");
    for prefix in prefixes {
        match may_publish(client, format!("{prefix}gauntlet.absent")).await {
            Ok(()) => return Ok(prefix.clone()),
            Err(why) => last_error = why,
        }
    }
    Err(last_error)
}

async fn ask(client: &Client, api: &str, request: Value) -> Result<Value> {
    let answer = client.request(format!("$JS.API.{api}"), request.to_string().into());
    Ok(serde_json::from_slice(&timeout(ANSWERS_WITHIN, answer).await??.payload)?)
}

/// Checks that the user may publish to `subject`, by subscribing to it and sending a request to it. Publishing is
/// allowed if the subscription receives the request, or if the server replies "no responders".
async fn may_publish(client: &Client, subject: String) -> Result<()> {
    let streams = ask(client, "STREAM.NAMES", json!({"subject": subject})).await.context("no stream can be listed")?;
    ensure!(streams["error"].is_null(), "no stream can be listed: {}", streams["error"]);
    ensure!(streams["total"] == 0, "a stream of the application has the subject {subject}");
    let mut echo = client.subscribe(subject.clone()).await?;
    let is_allowed = tokio::select! {
        Some(_) = echo.next() => true,
        answer = timeout(ANSWERS_WITHIN, client.request(subject.clone(), "".into())) => {
            answer.is_ok_and(|reply| reply.err().is_none_or(|error| error.kind() == RequestErrorKind::NoResponders))
        }
    };
    ensure!(is_allowed, "the user may not publish to {subject}");
    Ok(())
}
