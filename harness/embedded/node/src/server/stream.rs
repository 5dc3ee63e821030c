//! The streams of an upgraded connection, whichever protocol carries them.

use std::time::Duration;

use axum::body::Body;
use axum::extract::Request;
use axum::http::{StatusCode, header, response};
use axum::response::Response;
use bytes::Bytes;
use embedded_apimachinery::{Result, Status};
use hyper::upgrade::Upgraded;
use hyper_util::rt::TokioIo;
use tokio::sync::mpsc;

/// How many chunks are buffered in each direction before the sender waits.
pub const BACKLOG: usize = 16;

/// How long a client may take to read the remaining output and close the connection. If the server closed it first,
/// that output could be lost.
const LINGER: Duration = Duration::from_secs(30);

pub type Connection = TokioIo<Upgraded>;

/// One stream in both directions.
pub struct Stream {
    /// Ends when the client closes its side.
    pub input: mpsc::Receiver<Bytes>,
    pub output: Output,
}

/// What is to be written to a connection.
pub enum Outgoing {
    Data(u32, Bytes),
    /// The end of one stream.
    End(u32),
    /// A frame of the protocol itself.
    Control(Bytes),
    /// The end of the connection.
    Close,
}

/// Sends the data of one stream to the client. Send errors are ignored, because the task that reads the connection
/// notices when the client is gone.
pub struct Output {
    id: u32,
    connection: mpsc::Sender<Outgoing>,
}

impl Stream {
    /// A stream, and the sender of its input.
    pub fn new(id: u32, connection: &mpsc::Sender<Outgoing>) -> (mpsc::Sender<Bytes>, Self) {
        let (sender, input) = mpsc::channel(BACKLOG);
        (sender, Self { input, output: Output { id, connection: connection.clone() } })
    }
}

impl Output {
    pub async fn send(&self, bytes: impl Into<Bytes>) {
        let _ = self.connection.send(Outgoing::Data(self.id, bytes.into())).await;
    }

    pub async fn end(self) {
        let _ = self.connection.send(Outgoing::End(self.id)).await;
    }
}

/// The first of the `supported` protocols that a request offers in this header.
pub fn negotiate(request: &Request, header: &str, supported: &[&'static str]) -> Result<&'static str> {
    let lists = request.headers().get_all(header).iter().filter_map(|value| value.to_str().ok());
    let offered: Vec<&str> = lists.flat_map(|list| list.split(',')).map(str::trim).collect();
    let no_match = || format!("unable to negotiate protocol: client offered {offered:?}, server speaks {supported:?}");
    supported.iter().copied().find(|protocol| offered.contains(protocol)).ok_or_else(|| Status::bad_request(no_match()))
}

/// Builds the `101 Switching Protocols` response from `response`. Once it is sent, a task runs `work` on the upgraded
/// connection.
pub fn upgrade<F: Future<Output = ()> + Send>(
    request: Request,
    response: response::Builder,
    work: impl FnOnce(Connection) -> F + Send + 'static,
) -> Result<Response> {
    tokio::spawn(async move {
        if let Ok(connection) = hyper::upgrade::on(request).await {
            work(TokioIo::new(connection)).await;
        }
    });
    let response = response.status(StatusCode::SWITCHING_PROTOCOLS).header(header::CONNECTION, "Upgrade");
    response.body(Body::empty()).map_err(Status::internal)
}

/// Runs a connection until one of two things happens: `read` ends because the client is gone, or `work` is done and
/// `write` has sent its output. Reading and writing do not wait for each other: otherwise a program that writes before
/// it reads more input would deadlock.
pub async fn drive(
    work: impl Future<Output = ()>,
    outgoing: &mpsc::Sender<Outgoing>,
    read: impl Future<Output = ()>,
    write: impl Future<Output = ()>,
) {
    let work = async {
        work.await;
        let _ = outgoing.send(Outgoing::Close).await;
        std::future::pending().await
    };
    let write = async {
        write.await;
        tokio::time::sleep(LINGER).await;
    };
    tokio::select! {
        () = work => {}
        () = read => {}
        () = write => {}
    }
}
