//! Streams over a WebSocket: the first byte of each message is the number of its stream.

use axum::extract::Request;
use axum::http::header;
use axum::response::Response;
use base64::Engine;
use base64::engine::general_purpose::STANDARD as BASE64;
use bytes::Bytes;
use embedded_apimachinery::Result;
use futures::{SinkExt, StreamExt};
use tokio::sync::mpsc;
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::tungstenite::handshake::derive_accept_key;
use tokio_tungstenite::tungstenite::protocol::frame::coding::CloseCode;
use tokio_tungstenite::tungstenite::protocol::{CloseFrame, Role};

use super::stream::{self, BACKLOG, Connection, Outgoing, Stream};

/// The supported subprotocols. Version 4 ends a session with a `Status`, and version 5 adds a message of the two bytes
/// `255, n`, with which the client closes stream n. Those with `base64` have text messages, which begin with a digit.
const PROTOCOLS: [&str; 5] =
    ["v5.channel.k8s.io", "v4.channel.k8s.io", "v4.base64.channel.k8s.io", "channel.k8s.io", "base64.channel.k8s.io"];
const CLOSE: u8 = 255;

pub fn is_wanted(request: &Request) -> bool {
    request.headers().contains_key(header::SEC_WEBSOCKET_KEY)
}

/// The subprotocol to speak. A client that names none gets the first version, and the result is then empty.
pub fn protocol(request: &Request) -> Result<&'static str> {
    if !request.headers().contains_key(header::SEC_WEBSOCKET_PROTOCOL) {
        return Ok("");
    }
    stream::negotiate(request, header::SEC_WEBSOCKET_PROTOCOL.as_str(), &PROTOCOLS)
}

/// Accepts the upgrade, and runs `work` on `count` streams until it ends or the client is gone.
pub fn accept<F: Future<Output = ()> + Send>(
    request: Request,
    count: u8,
    work: impl FnOnce(Vec<Stream>) -> F + Send + 'static,
) -> Result<Response> {
    let protocol = protocol(&request)?;
    let key = request.headers().get(header::SEC_WEBSOCKET_KEY).map(|key| derive_accept_key(key.as_bytes()));
    let mut response = Response::builder()
        .header(header::UPGRADE, "websocket")
        .header(header::SEC_WEBSOCKET_ACCEPT, key.unwrap_or_default());
    if !protocol.is_empty() {
        response = response.header(header::SEC_WEBSOCKET_PROTOCOL, protocol);
    }
    let is_text = protocol.contains("base64");
    stream::upgrade(request, response, move |connection| multiplex(connection, is_text, count, work))
}

async fn multiplex<F: Future<Output = ()>>(
    connection: Connection,
    is_text: bool,
    count: u8,
    work: impl FnOnce(Vec<Stream>) -> F,
) {
    let (mut writer, mut reader) = WebSocketStream::from_raw_socket(connection, Role::Server, None).await.split();
    let (outgoing, mut queue) = mpsc::channel(BACKLOG);
    let (inputs, streams): (Vec<_>, Vec<_>) = (0..count).map(|id| Stream::new(id.into(), &outgoing)).unzip();
    let mut inputs: Vec<Option<mpsc::Sender<Bytes>>> = inputs.into_iter().map(Some).collect();
    let read = async {
        while let Some(Ok(message)) = reader.next().await {
            let bytes = if message.is_binary() || message.is_text() { message.into_data() } else { continue };
            let bytes = if is_text { decoded(&bytes).unwrap_or_default() } else { bytes };
            match bytes[..] {
                [CLOSE, id] => inputs.get_mut(usize::from(id)).into_iter().for_each(|input| *input = None),
                [id, _, ..] => {
                    if let Some(Some(input)) = inputs.get(usize::from(id)) {
                        // Ignore send errors: the command may have stopped reading its input.
                        let _ = input.send(bytes.slice(1..)).await;
                    }
                }
                _ => {}
            }
        }
    };
    let write = async {
        while let Some(next) = queue.recv().await {
            let message = match next {
                Outgoing::Data(id, bytes) if is_text => Message::text(format!("{id}{}", BASE64.encode(bytes))),
                Outgoing::Data(id, bytes) => Message::binary([&[id.to_le_bytes()[0]], &bytes[..]].concat()),
                Outgoing::Close => Message::Close(Some(CloseFrame { code: CloseCode::Normal, reason: "".into() })),
                Outgoing::End(_) | Outgoing::Control(_) => continue,
            };
            let is_last = message.is_close();
            if writer.send(message).await.is_err() || is_last {
                return;
            }
        }
    };
    stream::drive(work(streams), &outgoing, read, write).await;
}

/// The binary form of a text message.
fn decoded(text: &[u8]) -> Option<Bytes> {
    let (digit, data) = text.split_first()?;
    Some([vec![digit.checked_sub(b'0')?], BASE64.decode(data).ok()?].concat().into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_version_of_the_protocol_is_spoken() {
        for (offered, expected) in [
            (None, Some("")),
            (Some("channel.k8s.io"), Some("channel.k8s.io")),
            (Some("channel.k8s.io, v5.channel.k8s.io"), Some("v5.channel.k8s.io")),
            (Some("chat"), None),
        ] {
            let mut request = Request::new(axum::body::Body::empty());
            request.headers_mut().extend(offered.map(|list| (header::SEC_WEBSOCKET_PROTOCOL, list.parse().unwrap())));
            assert_eq!(protocol(&request).ok(), expected, "{offered:?}");
        }
        assert_eq!(decoded(b"0aGk=").unwrap(), b"\0hi"[..]);
    }
}
