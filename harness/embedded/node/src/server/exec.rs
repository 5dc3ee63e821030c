//! Serves `exec` and `attach`. A session has a stream each for stdin, stdout, stderr and the terminal size, and an
//! error stream that carries a `Status` at the end.

use std::collections::HashMap;

use axum::extract::{Path, Request, State};
use axum::response::Response;
use embedded_apimachinery::{Result, Status};
use serde_json::{Value, json};

use super::stream::Stream;
use super::{ErrorResponse, Parameters, is_set, spdy, values, websocket};
use crate::agent::NodeAgent;
use crate::runtime::session::{ExecOptions, ExecOutput, ExecSession};

/// The stream types, as SPDY names them. Over a WebSocket, a stream's channel number is its index in this list.
const TYPES: [&str; 5] = ["stdin", "stdout", "stderr", "error", "resize"];

type Streams = HashMap<String, Stream>;

/// Namespace, pod and container.
type Target = Path<(String, String, String)>;

pub(super) async fn exec(
    State(agent): State<NodeAgent>,
    Path((namespace, pod, container)): Target,
    parameters: Parameters,
    request: Request,
) -> Result<Response, ErrorResponse> {
    let pod = agent.pod(&namespace, &pod)?;
    let options = options(container, &parameters);
    Ok(accept(request, &options.clone(), async move { agent.exec(&pod, options).await })?)
}

pub(super) async fn attach(
    State(agent): State<NodeAgent>,
    Path((namespace, pod, container)): Target,
    parameters: Parameters,
    request: Request,
) -> Result<Response, ErrorResponse> {
    let pod = agent.pod(&namespace, &pod)?;
    let options = options(container, &parameters);
    Ok(accept(request, &options.clone(), async move { agent.attach(&pod, options).await })?)
}

fn options(container: String, parameters: &Parameters) -> ExecOptions {
    let [stdin, stdout, stderr, tty] = ["input", "output", "error", "tty"].map(|name| is_set(parameters, name));
    let command = values(parameters, "command").map(str::to_owned).collect();
    // With a terminal, stderr is merged into stdout.
    ExecOptions { container, command, stdin, stdout, stderr: stderr && !tty, tty }
}

/// Starts the session once the client has opened all of its streams.
fn accept(
    request: Request,
    options: &ExecOptions,
    session: impl Future<Output = Result<ExecSession>> + Send + 'static,
) -> Result<Response> {
    if websocket::is_wanted(&request) {
        let has_status = websocket::protocol(&request)?.starts_with('v');
        return websocket::accept(request, 5, async move |streams| {
            run(TYPES.map(str::to_owned).into_iter().zip(streams).collect(), session.await, has_status).await;
        });
    }
    // Which of `TYPES` the client will open. It always opens the error stream.
    let expected = [options.stdin, options.stdout, options.stderr, true, options.tty];
    spdy::accept(request, "v4.channel.k8s.io", async move |mut opened| {
        let mut streams = Streams::new();
        while TYPES.iter().zip(expected).any(|(kind, is_expected)| is_expected && !streams.contains_key(*kind)) {
            let Some((mut headers, stream)) = opened.recv().await else { return };
            streams.insert(headers.remove("streamtype").unwrap_or_default(), stream);
        }
        run(streams, session.await, true).await;
    })
}

/// Without `has_status`, the error stream gets only the message of a failure, as in the first version of the protocol.
async fn run(mut streams: Streams, session: Result<ExecSession>, has_status: bool) {
    let ended = match session {
        Ok(session) => relay_streams(&mut streams, session).await,
        Err(status) => Err(status),
    };
    let status = status(ended);
    let text = if has_status { Some(status.to_string()) } else { status["message"].as_str().map(str::to_owned) };
    if let Some((error, text)) = streams.get("error").zip(text) {
        error.output.send(text).await;
    }
    for stream in streams.into_values() {
        stream.output.end().await;
    }
}

/// Copies data between the client's streams and the session until the command exits. Returns its exit code.
async fn relay_streams(streams: &mut Streams, session: ExecSession) -> Result<i32> {
    let ExecSession { stdin, mut output, resize, exit } = session;
    let client_stdin = streams.remove("stdin");
    let sizes = streams.remove("resize");
    let input = async move {
        let Some(mut client_stdin) = client_stdin else { return };
        let Some(stdin) = stdin else { return };
        while let Some(bytes) = client_stdin.input.recv().await
            && stdin.send(bytes).await.is_ok()
        {}
    };
    let resize = async move {
        let Some(mut sizes) = sizes else { return };
        let Some(resize) = resize else { return };
        while let Some(bytes) = sizes.input.recv().await {
            if let Some(size) = terminal_size(&bytes) {
                // Sending fails if the command has already ended.
                let _ = resize.send(size).await;
            }
        }
    };
    let print = async {
        while let Some(chunk) = output.recv().await {
            let (kind, bytes) = match chunk {
                ExecOutput::Stdout(bytes) => ("stdout", bytes),
                ExecOutput::Stderr(bytes) => ("stderr", bytes),
            };
            if let Some(stream) = streams.get(kind) {
                stream.output.send(bytes).await;
            }
        }
        exit.await.unwrap_or_else(|_| Err(Status::internal("the command's exit status was not reported")))
    };
    tokio::select! {
        code = print => code,
        never = async { tokio::join!(input, resize); std::future::pending().await } => never,
    }
}

/// Returns the columns and rows from the last resize message in `bytes`, which may hold several.
fn terminal_size(bytes: &[u8]) -> Option<(u16, u16)> {
    let size = serde_json::Deserializer::from_slice(bytes).into_iter::<Value>().map_while(Result::ok).last()?;
    let number = |key: &str| size.get(key)?.as_u64()?.try_into().ok();
    Some((number("Width")?, number("Height")?))
}

fn status(ended: Result<i32>) -> Value {
    match ended {
        Ok(0) => json!({"metadata": {}, "status": "Success"}),
        Ok(code) => json!({"metadata": {}, "status": "Failure", "reason": "NonZeroExitCode",
            "message": format!("command terminated with non-zero exit code: exit code {code}"),
            "details": {"causes": [{"reason": "ExitCode", "message": code.to_string()}]}}),
        Err(status) => json!({"metadata": {}, "status": "Failure", "reason": "InternalError", "code": 500,
            "message": format!("Internal error occurred: {status}"),
            "details": {"causes": [{"message": status.message}]}}),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_of_several_terminal_sizes_counts() {
        assert_eq!(terminal_size(b"{\"Width\":1,\"Height\":2}\n{\"Width\":80,\"Height\":24}\n"), Some((80, 24)));
        assert_eq!(terminal_size(b"{\"Width\":70000,\"Height\":2}"), None);
    }
}
