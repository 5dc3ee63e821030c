//! Runs a command over a WebSocket, as exec and attach do.

use std::collections::BTreeMap;

use futures::{SinkExt, StreamExt};
use live_test::Failed;
use serde_json::{Value, json};
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::tungstenite::protocol::Role;

use super::client::Client;

/// Runs the command, and returns the result in the format of the recordings: an object with `status`, `protocol`,
/// `stdout`, `stderr`, `error` and `close`. If the server refuses the upgrade, the object has only `status` and `body`.
pub async fn run(client: &Client, path: &str, protocols: &str, stdin: Option<&str>) -> Result<Value, Failed> {
    let response = client.upgrade(path, protocols).await?;
    let status = response.status().as_u16();
    if status != 101 {
        return Ok(json!({"status": status, "body": parse(response.text().await?)}));
    }
    let protocol = response.headers().get("sec-websocket-protocol").and_then(|name| name.to_str().ok());
    let protocol = protocol.map(str::to_owned);
    let mut socket = WebSocketStream::from_raw_socket(response.upgrade().await?, Role::Client, None).await;
    if let Some(stdin) = stdin {
        socket.send(Message::Binary([&[0], stdin.as_bytes()].concat().into())).await?;
        // Closes channel 0.
        socket.send(Message::Binary(vec![255, 0].into())).await?;
    }
    let mut channels: BTreeMap<u8, Vec<u8>> = BTreeMap::new();
    let mut close = Value::Null;
    while let Some(message) = socket.next().await {
        match message {
            Ok(Message::Close(frame)) => {
                close = frame.map_or(Value::Null, |frame| u16::from(frame.code).into());
                break;
            }
            Ok(message @ (Message::Binary(_) | Message::Text(_))) => {
                if let Some((channel, data)) = message.into_data().split_first() {
                    channels.entry(*channel).or_default().extend_from_slice(data);
                }
            }
            Ok(_) => {}
            Err(_) => break,
        }
    }
    let text = |channel: u8| String::from_utf8_lossy(channels.get(&channel).map_or(&[], Vec::as_slice)).into_owned();
    Ok(json!({
        "status": status,
        "protocol": protocol,
        "stdout": text(1),
        "stderr": text(2),
        "error": parse(text(3)),
        "close": close,
    }))
}

/// Parses the text if it is a JSON object, and otherwise returns it as a string.
fn parse(text: String) -> Value {
    if text.starts_with('{') { serde_json::from_str(&text).unwrap_or(Value::String(text)) } else { text.into() }
}
