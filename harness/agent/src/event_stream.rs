//! Server-sent events for stand-ins: a stream that stays open, with a heartbeat and an event for each accepted job.
//!
//! Events reach the streams of the pod that accepted the job. With a Redis, they reach those of all pods through one of
//! its channels instead. No event is kept for a client that connects later.

use std::convert::Infallible;
use std::time::Duration;

use anyhow::{Result, anyhow, bail};
use axum::body::{Body, Bytes};
use axum::extract::Request;
use axum::response::Response;
use futures::stream::{self, StreamExt};
use http::header;
use redis::AsyncCommands;
use tokio::sync::broadcast::{Receiver, Sender};

use crate::settings;

pub const CONTENT_TYPE: &str = "text/event-stream";

/// Interval between heartbeats, and between attempts to reach Redis.
const PAUSE: Duration = Duration::from_secs(1);

/// How many events a stream may fall behind. After that it gets only heartbeats.
const BACKLOG: usize = 256;

const CHANNEL: &str = "gauntlet-jobs";

/// The broadcaster of one pod.
#[derive(Clone)]
pub struct Events {
    announced: Sender<String>,
    /// What streams get. Without a Redis, this is `announced`.
    delivered: Sender<String>,
}

impl Default for Events {
    fn default() -> Self {
        let announced = Sender::new(BACKLOG);
        Self { delivered: announced.clone(), announced }
    }
}

impl Events {
    /// A broadcaster whose events pass through the Redis whose URL is in `variable`, if that is set. Events announced
    /// while Redis is unreachable are lost.
    ///
    /// # Errors
    /// The URL is invalid.
    pub fn from_env(variable: &str) -> Result<Self> {
        let Some(url) = settings::env(variable) else { return Ok(Self::default()) };
        // The URL may contain a password.
        let client = redis::Client::open(url).map_err(|_| anyhow!("the address for events is not a URL of Redis"))?;
        let events = Self { announced: Sender::new(BACKLOG), delivered: Sender::new(BACKLOG) };
        let relayed = events.clone();
        tokio::spawn(async move {
            loop {
                let Err(error) = relayed.relay(&client).await;
                tracing::warn!("events cannot be shared, retrying: {error:#}");
                tokio::time::sleep(PAUSE).await;
            }
        });
        Ok(events)
    }

    /// Publishes this pod's events and delivers those of all pods, until a connection fails.
    async fn relay(&self, client: &redis::Client) -> Result<Infallible> {
        let mut subscription = client.get_async_pubsub().await?;
        subscription.subscribe(CHANNEL).await?;
        let mut connection = client.get_multiplexed_async_connection().await?;
        let mut published = subscription.into_on_message();
        let mut announced = self.announced.subscribe();
        loop {
            tokio::select! {
                job = announced.recv() => connection.publish::<_, _, ()>(CHANNEL, job?).await?,
                message = published.next() => {
                    let Some(message) = message else { bail!("Redis has closed the subscription") };
                    // Fails only if no stream is open.
                    let _ = self.delivered.send(message.get_payload()?);
                }
            }
        }
    }

    /// Whether an event that is announced now gets to streams. False while a Redis is not connected.
    pub fn is_delivering(&self) -> bool {
        self.announced.same_channel(&self.delivered) || self.announced.receiver_count() > 0
    }

    /// Sends an event with the id of a job.
    pub fn announce(&self, job: &str) {
        // Fails only if nothing listens.
        let _ = self.announced.send(job.to_owned());
    }

    /// Answers a request for a stream of events; `None` for any other.
    pub fn stream(&self, request: &Request) -> Option<Response> {
        let accepted = request.headers().get(header::ACCEPT)?.to_str().ok()?;
        if !accepted.contains(CONTENT_TYPE) {
            return None;
        }
        let heartbeats = stream::unfold(0_u64, |number| async move {
            if number > 0 {
                tokio::time::sleep(PAUSE).await;
            }
            Some((format!("id: {number}\ndata: here\n\n"), number + 1))
        });
        let jobs = stream::unfold(self.delivered.subscribe(), |mut jobs: Receiver<String>| async move {
            Some((format!("event: job\ndata: {}\n\n", jobs.recv().await.ok()?), jobs))
        });
        let events = stream::select(heartbeats, jobs).map(|event| Ok::<_, Infallible>(Bytes::from(event)));
        Response::builder().header(header::CONTENT_TYPE, CONTENT_TYPE).body(Body::from_stream(events)).ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn events_are_delivered_without_a_redis_and_through_one_that_is_subscribed() {
        assert!(Events::default().is_delivering());
        let shared = Events { announced: Sender::new(1), delivered: Sender::new(1) };
        assert!(!shared.is_delivering());
        let _relay = shared.announced.subscribe();
        assert!(shared.is_delivering());
    }

    #[tokio::test]
    async fn a_stream_gets_the_jobs_that_are_announced_after_it_was_opened() {
        let events = Events::default();
        events.announce("before");
        let request = Request::builder().header(header::ACCEPT, CONTENT_TYPE).body(Body::empty()).unwrap();
        let body = events.stream(&request).unwrap().into_body().into_data_stream();
        events.announce("after");
        let first: Vec<Bytes> = body.take(2).map(Result::unwrap).collect().await;
        assert_eq!(first, ["id: 0\ndata: here\n\n", "event: job\ndata: after\n\n"]);
    }
}
