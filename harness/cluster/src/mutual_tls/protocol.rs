//! The first request of each protocol, and the response that shows that the client was accepted.

use std::io;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};

/// The signature that starts every Redis Cluster bus message.
const BUS_SIGNATURE: [u8; 4] = *b"RCmb";

/// The length of such a message that has nothing but its header (`clusterMsg` in Redis's `cluster.h`), in bytes.
const BUS_HEADER: u16 = 2256;

/// The protocol of a port.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Protocol {
    Redis,
    /// Between the nodes of a Redis Cluster.
    RedisBus,
    Nats,
    /// Between the servers of a NATS cluster.
    NatsRoute,
}

impl Protocol {
    /// Reads the server's plain-text greeting, if the protocol has one before TLS.
    ///
    /// # Errors
    /// The connection ended.
    pub(super) async fn greeting(self, stream: &mut (impl AsyncRead + Unpin)) -> io::Result<()> {
        if self == Self::Nats {
            line(stream).await?;
        }
        Ok(())
    }

    /// Sends the request and waits for the response.
    ///
    /// # Errors
    /// The connection closed, or the response is in another protocol.
    pub(super) async fn ask(self, mut stream: impl AsyncRead + AsyncWrite + Unpin) -> io::Result<()> {
        stream.write_all(&self.question()).await?;
        stream.flush().await?;
        if self == Self::RedisBus {
            let mut signature = [0; BUS_SIGNATURE.len()];
            stream.read_exact(&mut signature).await?;
            let is_answer = signature == BUS_SIGNATURE;
            return if is_answer {
                Ok(())
            } else {
                Err(io::Error::other("the response is not a Redis Cluster bus message"))
            };
        }
        while !self.is_answer(&line(&mut stream).await?) {}
        Ok(())
    }

    fn question(self) -> Vec<u8> {
        match self {
            Self::Nats => b"CONNECT {\"verbose\":false,\"pedantic\":false}\r\nPING\r\n".to_vec(),
            Self::Redis | Self::NatsRoute => b"PING\r\n".to_vec(),
            Self::RedisBus => bus_ping(),
        }
    }

    /// Whether this line is sent only to an accepted client, which may still have to authenticate.
    fn is_answer(self, line: &str) -> bool {
        match self {
            Self::Redis => line.starts_with(['+', '-']),
            // A server that requires TLS reports that in plain text.
            Self::Nats => line.starts_with("PONG") || (line.starts_with("-ERR") && !line.contains("TLS Required")),
            Self::NatsRoute => line.starts_with("INFO"),
            // The bus protocol is binary.
            Self::RedisBus => false,
        }
    }
}

/// A PING from an unknown node, without gossip. It gets a response and changes nothing in a node that has joined a
/// cluster; a node that is still alone may adopt the connection's address as its own.
fn bus_ping() -> Vec<u8> {
    let mut message = vec![0; usize::from(BUS_HEADER)];
    message[..4].copy_from_slice(&BUS_SIGNATURE);
    message[4..8].copy_from_slice(&u32::from(BUS_HEADER).to_be_bytes());
    // The version of the protocol.
    message[8..10].copy_from_slice(&1_u16.to_be_bytes());
    // The sender's id.
    message[40..80].fill(b'0');
    message
}

/// The next line. Nothing beyond it is read, since TLS may begin there.
pub(super) async fn line(stream: &mut (impl AsyncRead + Unpin)) -> io::Result<String> {
    let mut line = Vec::new();
    loop {
        match stream.read_u8().await? {
            b'\n' => return Ok(String::from_utf8_lossy(&line).into_owned()),
            byte => line.push(byte),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_lines_of_the_protocol_are_answers() {
        for (protocol, line, is_answer) in [
            (Protocol::Redis, "+PONG\r", true),
            (Protocol::Redis, "-NOAUTH Authentication required.\r", true),
            (Protocol::Redis, "HTTP/1.1 400 Bad Request\r", false),
            (Protocol::Nats, "INFO {\"tls_required\":true}\r", false),
            (Protocol::Nats, "PONG\r", true),
            (Protocol::Nats, "-ERR 'Authorization Violation'\r", true),
            (Protocol::Nats, "-ERR 'Secure Connection - TLS Required'\r", false),
            (Protocol::NatsRoute, "INFO {\"cluster\":\"c\"}\r", true),
            (Protocol::NatsRoute, "-ERR 'Secure Connection - TLS Required'\r", false),
        ] {
            assert_eq!(protocol.is_answer(line), is_answer, "{protocol:?}: {line}");
        }
    }

    #[tokio::test]
    async fn a_node_answers_on_the_bus_with_a_message_of_its_own() {
        for (answer, is_answered) in [(&b"RCmb\0\0\x08\xd0"[..], true), (b"HTTP/1.1 400", false), (b"RC", false)] {
            let (client, mut node) = tokio::io::duplex(4096);
            let answering = async move {
                let mut asked = vec![0; usize::from(BUS_HEADER)];
                node.read_exact(&mut asked).await.unwrap();
                node.write_all(answer).await.unwrap();
            };
            let (asked, ()) = tokio::join!(Protocol::RedisBus.ask(client), answering);
            assert_eq!(asked.is_ok(), is_answered, "{answer:?}");
        }
    }
}
