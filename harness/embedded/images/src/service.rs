//! Pulls images for a running cluster. The cluster's processes cannot access the user's credentials, container engines
//! or archives, so they send requests to a process that runs as the user. Each request and each answer is one line of
//! JSON.

use std::io;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt, AsyncWrite, AsyncWriteExt, BufReader};
use tokio::net::UnixStream;
use tokio::sync::mpsc;

use crate::{Failure, Image, Puller};

/// A request to pull an image. It does not implement `Debug`, because it contains secrets.
#[derive(Serialize, Deserialize)]
pub struct Request {
    pub name: String,
    /// As for [`Puller::pull`].
    pub secrets: Vec<String>,
}

/// The name of the requested image, and the result of the pull.
pub type Answer = (String, Result<Image, Failure>);

/// Serves a cluster's pull requests concurrently, until the cluster closes the connection.
pub async fn serve(puller: &Puller, mut cluster: UnixStream) -> io::Result<()> {
    let (requests, mut answers) = cluster.split();
    let mut requests = BufReader::new(requests).lines();
    let mut pulls = FuturesUnordered::new();
    loop {
        tokio::select! {
            line = requests.next_line() => {
                let Some(line) = line? else { return Ok(()) };
                let Request { name, secrets } = serde_json::from_str(&line)?;
                pulls.push(async move {
                    let pulled = puller.pull(&name, &secrets).await;
                    (name, pulled)
                });
            }
            Some(answer) = pulls.next() => {
                send::<Answer>(&mut answers, &answer).await?;
                // Ignore the error: if the cache cannot be shrunk, the next run reports that.
                let _ = puller.shrink();
            }
        }
    }
}

/// The cluster's side of the protocol. Sends each of the `requests` to the service, and calls `answered` with each
/// answer. Once the service has ended, all pending and later requests fail with [`Failure::Unusable`].
pub async fn forward_requests(
    mut service: UnixStream,
    requests: &mut mpsc::UnboundedReceiver<Request>,
    answered: impl Fn(Answer),
) {
    let (answers, mut to_service) = service.split();
    let mut answers = BufReader::new(answers).lines();
    let mut pending = Vec::new();
    loop {
        tokio::select! {
            Some(request) = requests.recv() => {
                pending.push(request.name.clone());
                // Ignore the error: if the connection is closed, the other branch notices that when it reads.
                let _ = send(&mut to_service, &request).await;
            }
            line = answers.next_line() => {
                let Some(answer) = line.ok().flatten().and_then(|line| serde_json::from_str::<Answer>(&line).ok())
                else {
                    break;
                };
                pending.retain(|name| *name != answer.0);
                answered(answer);
            }
        }
    }
    let fail = |name| {
        answered((name, Err(Failure::Unusable("the process that pulls images for this cluster has ended".to_owned()))))
    };
    pending.into_iter().for_each(&fail);
    while let Some(request) = requests.recv().await {
        fail(request.name);
    }
}

async fn send<T: Serialize>(to: &mut (impl AsyncWrite + Unpin), message: &T) -> io::Result<()> {
    to.write_all((serde_json::to_string(message)? + "\n").as_bytes()).await
}
