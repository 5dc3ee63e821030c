//! Streams over a WebSocket: the first byte of each message is the number of its stream.

use axum::extract::Request;
use axum::http::header;
use axum::response::Response;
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

/// The supported subprotocols. Version 5 adds a message of the two bytes `255, n`, with which the client closes stream
/// n.
const PROTOCOLS: [&str; 2] = ["v5.channel.k8s.io", "v4.channel.k8s.io"];
const CLOSE: u8 = 255;

pub fn is_wanted(request: &Request) -> bool {
    request.headers().contains_key(header::SEC_WEBSOCKET_KEY)
}

/// Accepts the upgrade, and runs `work` on `count` streams until it ends or the client is gone.
pub fn accept<F: Future<Output = ()> + Send>(
    request: Request,
    count: u8,
    work: impl FnOnce(Vec<Stream>) -> F + Send + 'static,
) -> Result<Response> {
    let protocol = stream::negotiate(&request, header::SEC_WEBSOCKET_PROTOCOL.as_str(), &PROTOCOLS)?;
    let key = request.headers().get(header::SEC_WEBSOCKET_KEY).map(|key| derive_accept_key(key.as_bytes()));
    let response = Response::builder()
        .header(header::UPGRADE, "websocket")
        .header(header::SEC_WEBSOCKET_PROTOCOL, protocol)
        .header(header::SEC_WEBSOCKET_ACCEPT, key.unwrap_or_default());
    stream::upgrade(request, response, move |connection| multiplex(connection, count, work))
}

async fn multiplex<F: Future<Output = ()>>(connection: Connection, count: u8, work: impl FnOnce(Vec<Stream>) -> F) {
    let (mut writer, mut reader) = WebSocketStream::from_raw_socket(connection, Role::Server, None).await.split();
    let (outgoing, mut queue) = mpsc::channel(BACKLOG);
    let (inputs, streams): (Vec<_>, Vec<_>) = (0..count).map(|id| Stream::new(id.into(), &outgoing)).unzip();
    let mut inputs: Vec<Option<mpsc::Sender<Bytes>>> = inputs.into_iter().map(Some).collect();
    let read = async {
        while let Some(Ok(message)) = reader.next().await {
            let bytes = if message.is_binary() || message.is_text() { message.into_data() } else { continue };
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
