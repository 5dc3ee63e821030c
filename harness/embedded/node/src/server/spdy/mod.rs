//! Streams over SPDY/3.1, the protocol that the API server uses to talk to kubelets. The client opens each stream, with
//! headers that state its purpose. Kubernetes uses no flow control.
//!
//! - [`frame`]: frames; [`headers`]: their compressed headers

mod frame;
mod headers;

use std::collections::HashMap;

use axum::extract::Request;
use axum::http::header;
use axum::response::Response;
use bytes::{Bytes, BytesMut};
use embedded_apimachinery::Result;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt};
use tokio::sync::mpsc;

use super::stream::{self, BACKLOG, Connection, Outgoing, Stream};
use frame::Frame;

const PROTOCOL_HEADER: &str = "x-stream-protocol-version";

/// The streams that the client opens, with their headers by lower-case name.
pub type Opened = mpsc::UnboundedReceiver<(HashMap<String, String>, Stream)>;

/// Accepts the upgrade for a `protocol` on top of SPDY, and runs `work` until it ends or the client is gone.
pub fn accept<F: Future<Output = ()> + Send>(
    request: Request,
    protocol: &'static str,
    work: impl FnOnce(Opened) -> F + Send + 'static,
) -> Result<Response> {
    stream::negotiate(&request, PROTOCOL_HEADER, &[protocol])?;
    let response = Response::builder().header(header::UPGRADE, "SPDY/3.1").header(PROTOCOL_HEADER, protocol);
    stream::upgrade(request, response, |connection| multiplex(connection, work))
}

async fn multiplex<F: Future<Output = ()>>(connection: Connection, work: impl FnOnce(Opened) -> F) {
    let (reader, mut writer) = tokio::io::split(connection);
    let (outgoing, mut queue) = mpsc::channel(BACKLOG);
    let (opener, opened) = mpsc::unbounded_channel();
    let write = async {
        while let Some(next) = queue.recv().await {
            let frame = match next {
                Outgoing::Data(id, bytes) => frame::data(id, &bytes, false),
                Outgoing::End(id) => frame::data(id, b"", true),
                Outgoing::Control(frame) => frame,
                Outgoing::Close => return,
            };
            if writer.write_all(&frame).await.is_err() || writer.flush().await.is_err() {
                return;
            }
        }
    };
    let read = async {
        read(reader, &outgoing, opener).await;
    };
    stream::drive(work(opened), &outgoing, read, write).await;
}

/// Returns when the client is gone, or has sent what cannot be read.
async fn read(
    mut reader: impl AsyncRead + Unpin,
    outgoing: &mpsc::Sender<Outgoing>,
    opener: mpsc::UnboundedSender<(HashMap<String, String>, Stream)>,
) -> Option<()> {
    let mut buffer = BytesMut::new();
    let mut decoder = headers::Decoder::default();
    let mut is_first = true;
    let mut inputs: HashMap<u32, mpsc::Sender<Bytes>> = HashMap::new();
    loop {
        let Some(frame) = frame::take(&mut buffer) else {
            buffer.reserve(32 << 10);
            reader.read_buf(&mut buffer).await.ok().filter(|count| *count > 0)?;
            continue;
        };
        match frame {
            Frame::Open { stream: id, headers, fin } => {
                let headers = decoder.decode(&headers)?;
                let reply = frame::reply(id, &headers::empty_block(std::mem::take(&mut is_first)));
                outgoing.send(Outgoing::Control(reply)).await.ok()?;
                let (input, stream) = Stream::new(id, outgoing);
                inputs.extend((!fin).then_some((id, input)));
                // Sending fails if the handler takes no more streams. The stream is then ignored.
                let _ = opener.send((headers, stream));
            }
            Frame::Data { stream: id, bytes, fin } => {
                if let Some(input) = inputs.get(&id).filter(|_| !bytes.is_empty()) {
                    // Ignore send errors: the command may have stopped reading its input.
                    let _ = input.send(bytes).await;
                }
                if fin {
                    inputs.remove(&id);
                }
            }
            Frame::Reset { stream: id } => drop(inputs.remove(&id)),
            Frame::Ping { id } => outgoing.send(Outgoing::Control(frame::ping(id))).await.ok()?,
            Frame::GoAway => return None,
            Frame::Other => {}
        }
    }
}
