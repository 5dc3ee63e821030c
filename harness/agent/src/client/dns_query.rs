//! Sends one query to a DNS server over TCP (RFC 1035, sections 4.1 and 4.2.2).

use anyhow::{Result, ensure};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

/// The header of the query: id 7, recursion not desired, one question.
const HEADER: &[u8] = &[0, 7, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0];

/// Asks for the A record of the API server's Service. A cluster DNS server has this record, and other servers refuse
/// the query immediately.
const QUESTION: &[u8] = b"\x0akubernetes\x07default\x03svc\x07cluster\x05local\x00\x00\x01\x00\x01";

/// Succeeds on any response, even one with an error code.
///
/// # Errors
/// The server cannot be reached, or does not respond as a DNS server.
pub async fn send(address: &str) -> Result<()> {
    let mut stream = TcpStream::connect(address).await?;
    let length = u16::try_from(HEADER.len() + QUESTION.len())?;
    stream.write_all(&[&length.to_be_bytes(), HEADER, QUESTION].concat()).await?;
    let mut response = vec![0; stream.read_u16().await?.into()];
    stream.read_exact(&mut response).await?;
    let is_response = response.starts_with(&HEADER[..2]) && response.get(2).is_some_and(|flags| flags & 0x80 != 0);
    ensure!(is_response, "the server's answer is no DNS response");
    Ok(())
}
