//! The first request of a protocol, and the response that shows that the client was accepted.

use std::io;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};

/// The protocol of a port. Each kind of store declares its own.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Protocol {
    /// Whether the server sends a line of plain text before TLS begins.
    pub has_greeting: bool,
    /// A request that changes nothing.
    pub request: &'static [u8],
    pub response: Response,
}

/// What is sent only to an accepted client, which may still have to authenticate.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Response {
    /// A line that has one of the prefixes and contains none of the refusals. Other lines are skipped.
    Line { prefixes: &'static [&'static str], refusals: &'static [&'static str] },
    /// The first bytes of a binary message.
    Signature(&'static [u8]),
}

impl Protocol {
    /// Reads the server's plain-text greeting, if the protocol has one before TLS.
    ///
    /// # Errors
    /// The connection ended.
    pub(super) async fn greeting(self, stream: &mut (impl AsyncRead + Unpin)) -> io::Result<()> {
        if self.has_greeting {
            line(stream).await?;
        }
        Ok(())
    }

    /// Sends the request and waits for the response.
    ///
    /// # Errors
    /// The connection closed, or the response is in another protocol.
    pub async fn probe(self, mut stream: impl AsyncRead + AsyncWrite + Unpin) -> io::Result<()> {
        stream.write_all(self.request).await?;
        stream.flush().await?;
        match self.response {
            Response::Line { prefixes, refusals } => loop {
                let line = line(&mut stream).await?;
                if prefixes.iter().any(|it| line.starts_with(it)) && !refusals.iter().any(|it| line.contains(it)) {
                    return Ok(());
                }
            },
            Response::Signature(expected) => {
                let mut seen = vec![0; expected.len()];
                stream.read_exact(&mut seen).await?;
                if seen == expected { Ok(()) } else { Err(io::Error::other("the response is in another protocol")) }
            }
        }
    }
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
