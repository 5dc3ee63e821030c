//! Simulated hosts outside the cluster, for egress tests. They are sockets in the cluster's own namespace, so that no
//! packet leaves the machine.
//!
//! | host | address | answers |
//! |---|---|---|
//! | `outside` | `192.0.2.10` | HTTP on 80/tcp; echo on 53/tcp, 443/tcp, 53/udp, 443/udp |
//! | `metadata` | `169.254.169.254` | HTTP on 80/tcp, like a cloud's metadata service |
//! | `private-10`, `private-172`, `private-192` | one in each range of RFC 1918 | HTTP on 80/tcp; echo on 443/tcp |

use std::io;
use std::net::{Ipv4Addr, SocketAddr};

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream, UdpSocket};
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

use crate::address::{METADATA, OUTSIDE, PRIVATE};
use crate::error::Result;
use crate::netns::NetNs;

/// The port that serves HTTP. All other ports echo what they receive.
const HTTP: u16 = 80;

/// The maximum length of a request, in bytes.
const MAX_REQUEST: usize = 4096;

/// A host outside the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Host {
    pub name: &'static str,
    pub address: Ipv4Addr,
    pub tcp: &'static [u16],
    pub udp: &'static [u16],
}

pub const HOSTS: [Host; 5] = [
    Host { name: "outside", address: OUTSIDE, tcp: &[53, HTTP, 443], udp: &[53, 443] },
    Host { name: "metadata", address: METADATA, tcp: &[HTTP], udp: &[] },
    Host { name: "private-10", address: PRIVATE[0], tcp: &[HTTP, 443], udp: &[] },
    Host { name: "private-172", address: PRIVATE[1], tcp: &[HTTP, 443], udp: &[] },
    Host { name: "private-192", address: PRIVATE[2], tcp: &[HTTP, 443], udp: &[] },
];

/// Serves the hosts until `shutdown`. Their sockets are bound when this returns; the returned future does the work.
pub(crate) async fn serve(namespace: &NetNs, shutdown: CancellationToken) -> Result<impl Future<Output = ()> + use<>> {
    let mut servers = JoinSet::new();
    for host in HOSTS {
        for port in host.tcp {
            let listener = namespace.listen(SocketAddr::from((host.address, *port))).await?;
            servers.spawn(listen(listener, host.name, *port));
        }
        for port in host.udp {
            let socket = namespace.bind_udp(SocketAddr::from((host.address, *port))).await?;
            servers.spawn(echo_datagrams(socket));
        }
    }
    Ok(async move {
        shutdown.cancelled().await;
        servers.shutdown().await;
    })
}

async fn listen(listener: TcpListener, name: &'static str, port: u16) {
    let mut connections = JoinSet::new();
    loop {
        tokio::select! {
            accepted = listener.accept() => match accepted {
                Ok((stream, _)) if port == HTTP => drop(connections.spawn(answer(stream, name))),
                Ok((stream, _)) => drop(connections.spawn(echo(stream))),
                Err(error) => tracing::debug!(%error, "a simulated external host could not accept a connection"),
            },
            Some(_) = connections.join_next() => {}
        }
    }
}

/// Answers an HTTP request with the host's name. The metadata service returns 404 for every path except `/`, so clients
/// find no cloud credentials there.
async fn answer(stream: TcpStream, name: &'static str) -> io::Result<()> {
    let is_metadata = stream.local_addr()?.ip() == METADATA;
    let status =
        |request: &[u8]| if is_metadata && !request.starts_with(b"GET / ") { "404 Not Found" } else { "200 OK" };
    respond(stream, |request| (status(request), name.to_owned())).await
}

/// Reads the head of one HTTP request, and sends the status and the line that `reply` gives for it.
pub(crate) async fn respond(
    mut stream: TcpStream,
    reply: impl FnOnce(&[u8]) -> (&'static str, String),
) -> io::Result<()> {
    let mut request = Vec::new();
    while !request.windows(4).any(|bytes| bytes == b"\r\n\r\n") && request.len() < MAX_REQUEST {
        if stream.read_buf(&mut request).await? == 0 {
            return Ok(());
        }
    }
    let (status, line) = reply(&request);
    let head = format!("HTTP/1.1 {status}\r\nContent-Type: text/plain\r\nConnection: close");
    let text = format!("{head}\r\nContent-Length: {}\r\n\r\n{line}\n", line.len() + 1);
    stream.write_all(text.as_bytes()).await?;
    stream.shutdown().await
}

async fn echo(mut stream: TcpStream) -> io::Result<()> {
    let (mut read, mut write) = stream.split();
    tokio::io::copy(&mut read, &mut write).await.map(drop)
}

async fn echo_datagrams(socket: UdpSocket) {
    let mut buffer = [0; MAX_REQUEST];
    loop {
        // Errors are ignored: datagrams may be lost.
        if let Ok((length, from)) = socket.recv_from(&mut buffer).await {
            let _ = socket.send_to(&buffer[..length], from).await;
        }
    }
}
