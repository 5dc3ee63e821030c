//! Echo servers in pods, and probes against them.

use std::io::ErrorKind;
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use embedded_network::PodAttachment;
use embedded_network::netns::NetNs;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::UdpSocket;
use tokio::time::timeout;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProbeResult {
    Open,
    Refused,
    Timeout,
}

/// Starts echo servers on these ports.
pub async fn serve(pod: &PodAttachment, tcp: &[u16], udp: &[u16]) {
    let namespace = NetNs::open(&pod.netns).unwrap();
    for port in tcp {
        let listener = namespace.listen((Ipv4Addr::UNSPECIFIED, *port).into()).await.unwrap();
        tokio::spawn(async move {
            while let Ok((mut stream, _)) = listener.accept().await {
                tokio::spawn(async move {
                    let (mut read, mut write) = stream.split();
                    let _ = tokio::io::copy(&mut read, &mut write).await;
                });
            }
        });
    }
    for port in udp {
        let socket = namespace.bind_udp((Ipv4Addr::UNSPECIFIED, *port).into()).await.unwrap();
        tokio::spawn(async move {
            let mut buffer = [0; 512];
            while let Ok((length, from)) = socket.recv_from(&mut buffer).await {
                let _ = socket.send_to(&buffer[..length], from).await;
            }
        });
    }
}

pub async fn udp_socket(pod: &PodAttachment, port: u16) -> UdpSocket {
    NetNs::open(&pod.netns).unwrap().bind_udp((Ipv4Addr::UNSPECIFIED, port).into()).await.unwrap()
}

/// Opens a new TCP connection.
pub async fn tcp(from: &PodAttachment, to: SocketAddr, within: Duration) -> ProbeResult {
    let namespace = NetNs::open(&from.netns).unwrap();
    let talk = async {
        match namespace.connect(to).await {
            Ok(_) => ProbeResult::Open,
            Err(error) if error.source.kind() == ErrorKind::ConnectionRefused => ProbeResult::Refused,
            Err(error) => panic!("{to}: {error}"),
        }
    };
    timeout(within, talk).await.unwrap_or(ProbeResult::Timeout)
}

/// Sends a datagram and waits for the answer. Sends it again every 100 ms, since datagrams may be lost.
pub async fn udp(from: &PodAttachment, to: SocketAddr, within: Duration) -> ProbeResult {
    let socket = udp_socket(from, 0).await;
    socket.connect(to).await.unwrap();
    let talk = async {
        loop {
            let mut buffer = [0; 8];
            let answer = match socket.send(b"x").await {
                Ok(_) => timeout(Duration::from_millis(100), socket.recv(&mut buffer)).await,
                Err(error) => Ok(Err(error)),
            };
            match answer {
                Ok(Ok(_)) => return ProbeResult::Open,
                Ok(Err(error)) if error.kind() == ErrorKind::ConnectionRefused => return ProbeResult::Refused,
                Ok(Err(error)) => panic!("{to}: {error}"),
                Err(_) => {}
            }
        }
    };
    timeout(within, talk).await.unwrap_or(ProbeResult::Timeout)
}

/// An established connection to an echo server.
pub struct Connection(tokio::net::TcpStream);

impl Connection {
    pub async fn open(from: &PodAttachment, to: SocketAddr) -> Self {
        Self(NetNs::open(&from.netns).unwrap().connect(to).await.unwrap())
    }

    /// Whether a byte is echoed.
    pub async fn works(&mut self, within: Duration) -> bool {
        let mut buffer = [0; 1];
        let talk = async {
            self.0.write_all(b"x").await?;
            self.0.read_exact(&mut buffer).await
        };
        timeout(within, talk).await.is_ok_and(|echoed| echoed.is_ok())
    }
}
