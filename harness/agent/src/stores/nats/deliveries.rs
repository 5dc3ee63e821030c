//! The client of NATS without JetStream. It publishes messages on each server, and checks that they arrive at a
//! subscriber on every other server.

use super::link::NatsSettings;
use crate::client::config::Config;
use crate::client::recorder::{Completion, Recorder};
use crate::client::{Client, Workers};
use crate::lifecycle;
use anyhow::{Context, Result, bail, ensure};
use async_nats::Subscriber;
use async_nats::connection::State;
use async_trait::async_trait;
use futures::StreamExt;
use gauntlet_histories::history::{Operation, OperationGroup, Reply};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

/// A new subscription takes a moment to reach the other servers. Until the first message arrives, up to this many
/// messages are sent without being recorded in the history.
const FIRST_ATTEMPTS: u32 = 10;
const FIRST_ARRIVES_WITHIN: Duration = Duration::from_millis(500);

/// How many connection attempts to allow for each server, since a Service picks a server at random.
const CONNECTIONS_PER_SERVER: usize = 10;

pub struct DeliveryClient {
    settings: NatsSettings,
    /// The number of servers. If `settings` has fewer addresses than this, the client reaches the servers through a
    /// Service. If there is only one server, the client receives its messages on the connection that publishes them.
    servers: usize,
    subject: String,
    pause: Duration,
    arrives_within: Duration,
}

impl DeliveryClient {
    pub fn new(settings: NatsSettings, servers: usize, subject: String, config: &Config) -> Self {
        Self { settings, servers, subject, pause: config.pause(), arrives_within: config.op_timeout() }
    }

    /// Opens one connection to each server.
    async fn connect(&self) -> Result<Vec<Peer>> {
        let urls = &self.settings.servers;
        let mut peers: Vec<Peer> = Vec::new();
        for url in urls.iter().cycle().take(self.servers * CONNECTIONS_PER_SERVER) {
            let single_server = NatsSettings { servers: vec![url.clone()], ..self.settings.clone() };
            let host = url.rsplit("//").next().unwrap_or(url);
            let name = match urls.len() == self.servers {
                true => host.split(['.', ':']).next().unwrap_or(host).to_owned(),
                false => format!("connection {}", peers.len() + 1),
            };
            let peer = Peer { name, connection: single_server.connect("gauntlet").await? };
            if !peers.iter().any(|known| known.shares_server_with(&peer)) {
                peers.push(peer);
            }
            if peers.len() == self.servers {
                return Ok(peers);
            }
        }
        bail!("connections to {} reach only {} of the {} servers", urls.join(", "), peers.len(), self.servers)
    }
}

#[async_trait]
impl Client for DeliveryClient {
    async fn start(
        self: Arc<Self>,
        recorder: Arc<Recorder>,
        running: CancellationToken,
        timeout: Duration,
    ) -> Result<Workers> {
        let peers = lifecycle::retry_until_reached("nats", timeout, &running, || self.connect()).await?;
        let pairs = (0..peers.len()).flat_map(|from| (0..peers.len()).map(move |to| (from, to)));
        let pairs: Vec<(usize, usize)> = pairs.filter(|(from, to)| from != to || self.servers == 1).collect();
        let mut workers = Workers::new();
        for (process, (from, to)) in (0..).zip(pairs) {
            let subject = format!("{}.{from}.{to}", self.subject);
            let route = Route::new(peers[from].clone(), peers[to].clone(), subject).await?;
            workers.spawn(route.run(self.clone(), process, recorder.clone(), running.clone()));
        }
        workers.spawn(keep_apart(peers, self.pause, running));
        Ok(workers)
    }

    /// Core NATS stores nothing, so there is nothing to read back.
    async fn verify(&self, _: &Arc<Recorder>) -> Result<()> {
        Ok(())
    }
}

/// Keeps each connection on a different server. After a server is lost, a Service may route two connections to the same
/// server. One of the two is then made to reconnect, until it reaches a server that no other connection uses.
async fn keep_apart(peers: Vec<Peer>, pause: Duration, running: CancellationToken) -> Result<()> {
    while !running.is_cancelled() {
        for (index, peer) in peers.iter().enumerate() {
            if peers[..index].iter().any(|earlier| earlier.shares_server_with(peer)) {
                peer.connection.force_reconnect().await?;
            }
        }
        sleep(pause).await;
    }
    Ok(())
}

/// Checks that this connection may publish and subscribe.
pub async fn probe(connection: async_nats::Client, subject: String) -> Result<()> {
    let peer = Peer { name: "the server".to_owned(), connection };
    Route::new(peer.clone(), peer, subject).await?.deliver(FIRST_ARRIVES_WITHIN * FIRST_ATTEMPTS).await
}

#[derive(Clone)]
struct Peer {
    name: String,
    connection: async_nats::Client,
}

impl Peer {
    fn shares_server_with(&self, other: &Self) -> bool {
        [self, other].iter().all(|peer| peer.connection.connection_state() == State::Connected)
            && self.connection.server_info().server_id == other.connection.server_info().server_id
    }
}

/// The path from a publisher on one server to a subscriber on another.
struct Route {
    from: Peer,
    to: Peer,
    subject: String,
    messages: Subscriber,
    published: u64,
}

impl Route {
    async fn new(from: Peer, to: Peer, subject: String) -> Result<Self> {
        let messages = to.connection.subscribe(subject.clone()).await?;
        Ok(Self { from, to, subject, messages, published: 0 })
    }

    async fn run(
        mut self,
        client: Arc<DeliveryClient>,
        process: u32,
        recorder: Arc<Recorder>,
        running: CancellationToken,
    ) -> Result<()> {
        let target = match client.servers {
            1 => self.from.name.clone(),
            _ => format!("{} to {}", self.from.name, self.to.name),
        };
        let group = OperationGroup::Service(target.clone());
        recorder.expect(group.clone());
        for _ in 0..FIRST_ATTEMPTS {
            if self.deliver(FIRST_ARRIVES_WITHIN).await.is_ok() {
                break;
            }
        }
        while !running.is_cancelled() {
            let id = recorder.invoke(process, &group, Operation::WriteAndRead { target: target.clone() })?;
            let delivered = match client.servers {
                1 => self.deliver(client.arrives_within).await,
                _ => self.deliver_across_servers(client.arrives_within).await,
            };
            let completion = match delivered {
                Ok(()) => Completion::ok(Reply::WriteAndRead),
                Err(error) => Completion::failed_with(error),
            };
            recorder.complete(id, completion)?;
            sleep(client.pause).await;
        }
        Ok(())
    }

    /// Like [`Self::deliver`], but requires two different servers, since delivery within one server shows nothing about
    /// the cluster.
    async fn deliver_across_servers(&mut self, within: Duration) -> Result<()> {
        self.deliver(within).await?;
        ensure!(!self.from.shares_server_with(&self.to), "both connections lead to the same server");
        Ok(())
    }

    /// Publishes one message, and waits for it. Earlier messages that arrive late are ignored.
    async fn deliver(&mut self, within: Duration) -> Result<()> {
        for Peer { name, connection } in [&self.from, &self.to] {
            ensure!(connection.connection_state() == State::Connected, "the connection to {name} is lost");
        }
        self.published += 1;
        let payload = self.published.to_string();
        let arrival = async {
            self.from.connection.publish(self.subject.clone(), payload.clone().into()).await?;
            while self.messages.next().await.context("the subscription has ended")?.payload != payload {}
            Ok(())
        };
        timeout(within, arrival).await.context("the message did not arrive")?
    }
}
