//! Serves `portforward`. Each forwarded connection has two streams: one for its data, and one for an error message.

use std::collections::HashMap;

use axum::extract::{Path, Request, State};
use axum::response::Response;
use bytes::BytesMut;
use embedded_apimachinery::{Object, Status};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::task::JoinSet;

use super::stream::Stream;
use super::{ErrorResponse, Parameters, spdy, values, websocket};
use crate::agent::NodeAgent;

pub(super) async fn forward(
    State(agent): State<NodeAgent>,
    Path((namespace, pod)): Path<(String, String)>,
    parameters: Parameters,
    request: Request,
) -> Result<Response, ErrorResponse> {
    let pod = agent.pod(&namespace, &pod)?;
    if !websocket::is_wanted(&request) {
        return Ok(spdy::accept(request, "portforward.k8s.io", |opened| over_spdy(agent, pod, opened))?);
    }
    let ports: Option<Vec<u16>> =
        values(&parameters, "port").flat_map(|list| list.split(',')).map(|port| port.parse().ok()).collect();
    let ports = ports.filter(|ports| !ports.is_empty()).ok_or_else(|| Status::bad_request("ports are required"))?;
    let count = u8::try_from(2 * ports.len()).map_err(|_| Status::bad_request("too many ports"))?;
    Ok(websocket::accept(request, count, |streams| over_websocket(agent, pod, ports, streams))?)
}

/// Forwards one connection to each port. The protocol requires the server to begin each stream with the port number.
async fn over_websocket(agent: NodeAgent, pod: Object, ports: Vec<u16>, streams: Vec<Stream>) {
    let mut streams = streams.into_iter();
    let mut connections = JoinSet::new();
    for port in ports {
        let Some(data) = streams.next() else { break };
        let Some(error) = streams.next() else { break };
        data.output.send(port.to_le_bytes().to_vec()).await;
        error.output.send(port.to_le_bytes().to_vec()).await;
        connections.spawn(connect(agent.clone(), pod.clone(), port, data, error));
    }
    connections.join_all().await;
}

/// Forwards a connection for each pair of streams that the client opens. The data stream and the error stream of a pair
/// have the same `requestid` header.
async fn over_spdy(agent: NodeAgent, pod: Object, mut opened: spdy::Opened) {
    let mut waiting = HashMap::new();
    let mut connections = JoinSet::new();
    while let Some((headers, stream)) = opened.recv().await {
        let header = |name: &str| headers.get(name).map_or("", String::as_str);
        let Some(first) = waiting.remove(header("requestid")) else {
            waiting.insert(header("requestid").to_owned(), stream);
            continue;
        };
        let (data, error) = if header("streamtype") == "data" { (stream, first) } else { (first, stream) };
        connections.spawn(connect(agent.clone(), pod.clone(), header("port").parse().unwrap_or(0), data, error));
        while connections.try_join_next().is_some() {}
    }
}

async fn connect(agent: NodeAgent, pod: Object, port: u16, mut data: Stream, error: Stream) {
    match agent.port_forward(&pod, port).await {
        Ok(connection) => copy(connection, &mut data).await,
        Err(status) => error.output.send(status.message).await,
    }
    data.output.end().await;
    error.output.end().await;
}

/// Copies bytes until the pod's side closes.
async fn copy(mut connection: TcpStream, Stream { input, output }: &mut Stream) {
    let (mut reader, mut writer) = connection.split();
    let to_pod = async {
        while let Some(bytes) = input.recv().await
            && writer.write_all(&bytes).await.is_ok()
        {}
        input.close();
        let _ = writer.shutdown().await;
        // The pod may still answer what it was sent.
        std::future::pending().await
    };
    let from_pod = async {
        loop {
            let mut buffer = BytesMut::with_capacity(32 << 10);
            let Ok(1..) = reader.read_buf(&mut buffer).await else { return };
            output.send(buffer).await;
        }
    };
    tokio::select! {
        () = to_pod => {}
        () = from_pod => {}
    }
}
