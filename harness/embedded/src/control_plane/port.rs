//! The API server's port on this machine's loopback, which is relayed into the cluster's network.
//!
//! During an outage it refuses connections, like a closed port, and no other program can take it.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::os::fd::AsRawFd;
use std::time::Duration;

use embedded_network::netns::NetNs;
use nix::sys::socket::sockopt::ReuseAddr;
use nix::sys::socket::{Backlog, Shutdown, listen, setsockopt, shutdown};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::Mutex;
use tokio::task::JoinHandle;

/// The pause after a connection could not be accepted, probably for lack of file descriptors.
const ACCEPT_RETRY: Duration = Duration::from_millis(10);

pub(crate) struct Port {
    socket: std::net::TcpListener,
    relay: Mutex<Option<JoinHandle<()>>>,
}

impl Port {
    /// Takes a free port of 127.0.0.1.
    pub fn bind() -> io::Result<Self> {
        // Find a free port, then bind it by number: a socket that stops listening keeps its port only if it was bound
        // that way.
        let free = TcpSocket::new_v4()?;
        free.set_reuseaddr(true)?;
        free.bind(SocketAddr::from((Ipv4Addr::LOCALHOST, 0)))?;
        let socket = std::net::TcpListener::bind(free.local_addr()?)?;
        socket.set_nonblocking(true)?;
        Ok(Self { socket, relay: Mutex::default() })
    }

    pub fn address(&self) -> io::Result<SocketAddr> {
        self.socket.local_addr()
    }

    /// Relays connections to the API server in `network`. Idempotent.
    pub async fn open(&self, network: &NetNs) -> io::Result<()> {
        let mut relay = self.relay.lock().await;
        if relay.is_none() {
            // Earlier connections may still occupy the address.
            setsockopt(&self.socket, ReuseAddr, &true)?;
            listen(&self.socket, Backlog::MAXALLOWABLE)?;
            *relay = Some(tokio::spawn(accept(TcpListener::from_std(self.socket.try_clone()?)?, network.clone())));
        }
        Ok(())
    }

    /// Refuses new connections. Idempotent.
    pub async fn refuse(&self) -> io::Result<()> {
        let Some(relay) = self.relay.lock().await.take() else { return Ok(()) };
        relay.abort();
        let _ = relay.await;
        shutdown(self.socket.as_raw_fd(), Shutdown::Read)?;
        // Otherwise another socket with SO_REUSEADDR could bind the address while this one is not listening.
        Ok(setsockopt(&self.socket, ReuseAddr, &false)?)
    }
}

async fn accept(listener: TcpListener, network: NetNs) {
    loop {
        match listener.accept().await {
            Ok((client, _)) => drop(tokio::spawn(relay(client, network.clone()))),
            Err(_) => tokio::time::sleep(ACCEPT_RETRY).await,
        }
    }
}

/// Relays one connection to the API server. On an error, the client only sees its connection close.
async fn relay(mut client: TcpStream, network: NetNs) -> Option<(u64, u64)> {
    let mut server = network.connect(super::API).await.ok()?;
    client.set_nodelay(true).and_then(|()| server.set_nodelay(true)).ok()?;
    tokio::io::copy_bidirectional_with_sizes(&mut client, &mut server, 32 << 10, 32 << 10).await.ok()
}
