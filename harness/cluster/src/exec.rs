//! Runs commands in pods and reads container logs.

use crate::access::retry::{self, Interrupted};
use crate::access::{Access, error_message};
use crate::poll::NotYet;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Status, StatusCause};
use kube::api::{AttachParams, LogParams};
use kube::{Api, Client};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt};

/// The output and exit code of a command in a pod.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Output {
    pub stdout: String,
    pub stderr: String,
    /// 0 for success; -1 if the cluster reported a failure without an exit code.
    pub code: i32,
}

impl Output {
    pub fn success(&self) -> bool {
        self.code == 0
    }
}

/// Why a question to a pod or a store has no usable answer. Each variant holds the whole message.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Unanswered {
    /// The command could not be run.
    #[error("{0}")]
    NotRun(String),
    /// The command ended with an error.
    #[error("{0}")]
    Failed(String),
    /// The answer cannot be read, or is not the expected one.
    #[error("{0}")]
    Unexpected(String),
}

impl From<Error> for Unanswered {
    fn from(error: Error) -> Self {
        Self::NotRun(error.message)
    }
}

impl From<Unanswered> for NotYet {
    fn from(why: Unanswered) -> Self {
        Self(why.to_string())
    }
}

/// Returns the stdout of a command that succeeded.
///
/// # Errors
/// The command failed, and the error is its stderr. Or the command could not be run, and the error is the reason.
pub fn printed(output: Result<Output, Error>) -> Result<String, Unanswered> {
    let output = output?;
    if output.success() { Ok(output.stdout) } else { Err(Unanswered::Failed(output.stderr.trim().to_owned())) }
}

/// A container of a pod.
#[derive(Debug, Clone, Copy)]
pub struct ContainerRef<'a> {
    pub namespace: &'a str,
    pub pod: &'a str,
    pub container: &'a str,
}

impl std::fmt::Display for ContainerRef<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}/{} {}", self.namespace, self.pod, self.container)
    }
}

/// Runs a command once, to completion. A non-zero exit code is returned in the [`Output`], and is not an error.
///
/// # Errors
/// The command could not be run, its stream closed without an exit status, or it timed out.
pub async fn exec(
    access: &Access,
    place: ContainerRef<'_>,
    command: &[&str],
    deadline: Duration,
) -> Result<Output, Error> {
    let single_attempt = async { run(access, place, command, None).await.map_err(Interrupted::why) };
    within(deadline, place, command, single_attempt).await
}

/// Runs a read-only command. If its stream breaks, it is retried a few times within the deadline.
pub async fn exec_read_only(
    access: &Access,
    place: ContainerRef<'_>,
    command: &[&str],
    deadline: Duration,
) -> Result<Output, Error> {
    let with_retries = retry::over_broken_streams(&access.retry_stats, || run(access, place, command, None));
    within(deadline, place, command, with_retries).await
}

/// Like [`exec`], but writes `line` to the command's stdin.
pub async fn exec_with_line(
    access: &Access,
    place: ContainerRef<'_>,
    command: &[&str],
    line: &str,
    deadline: Duration,
) -> Result<Output, Error> {
    let input = format!("{line}\n");
    let single_attempt = async { run(access, place, command, Some(&input)).await.map_err(Interrupted::why) };
    within(deadline, place, command, single_attempt).await
}

/// Like [`exec`], but passes a secret to the command in an environment variable. The secret is sent on stdin, so it
/// appears in no audit log or process list. The container needs a shell.
pub async fn exec_with_secret(
    access: &Access,
    place: ContainerRef<'_>,
    command: &[&str],
    (variable, secret): (&str, &str),
    deadline: Duration,
) -> Result<Output, Error> {
    let script = format!(r#"IFS= read -r {variable} && export {variable} && exec "$@""#);
    let wrapped = [&["sh", "-c", &script, "sh"], command].concat();
    let input = format!("{secret}\n");
    let single_attempt = async { run(access, place, &wrapped, Some(&input)).await.map_err(Interrupted::why) };
    within(deadline, place, command, single_attempt).await
}

async fn within(
    deadline: Duration,
    place: ContainerRef<'_>,
    command: &[&str],
    work: impl Future<Output = Result<Output, String>>,
) -> Result<Output, Error> {
    match tokio::time::timeout(deadline, work).await {
        Ok(result) => result.with_context(|| format!("cannot run `{}` in {place}", first_line(command))),
        Err(_) => Err(Error::harness(format!(
            "`{}` in {place} did not end within {}",
            first_line(command),
            gauntlet_findings::duration::HumanDuration(deadline)
        ))),
    }
}

/// The command's first line, so that errors do not repeat whole scripts.
fn first_line(command: &[&str]) -> String {
    let command = command.join(" ");
    command.split_once('\n').map_or_else(|| command.clone(), |(first, _)| format!("{} …", first.trim_end()))
}

async fn run(
    access: &Access,
    place: ContainerRef<'_>,
    command: &[&str],
    input: Option<&str>,
) -> Result<Output, Interrupted> {
    let pods: Api<Pod> = Api::namespaced(access.client.clone(), place.namespace);
    let parameters =
        AttachParams::default().container(place.container).stdin(input.is_some()).stdout(true).stderr(true);
    let process = pods.exec(place.pod, command.iter().copied(), &parameters).await;
    let mut process = process.map_err(|error| Interrupted::from_open_error(&error))?;
    // Keep stdin open until the command ends: older API servers close the whole stream when stdin closes.
    let mut stdin = process.stdin();
    if let Some((stdin, input)) = stdin.as_mut().zip(input) {
        stdin.write_all(input.as_bytes()).await.map_err(|error| Interrupted::StreamBroke(error.to_string()))?;
    }
    let out = process.stdout();
    let err = process.stderr();
    let status = process.take_status();
    let (stdout, stderr) =
        tokio::try_join!(text_of(out), text_of(err)).map_err(|error| Interrupted::StreamBroke(error.to_string()))?;
    let status = match status {
        Some(status) => status.await,
        None => None,
    };
    let status =
        status.ok_or_else(|| Interrupted::StreamBroke("the stream closed without an exit status".to_owned()))?;
    let code = exit_code(&status);
    // Only the status says why a command has no exit code, for example that the image lacks the program.
    let reason = status.message.as_deref().filter(|_| code == -1).unwrap_or_default();
    Ok(Output { stdout, stderr: stderr + reason, code })
}

async fn text_of(stream: Option<impl AsyncRead + Unpin>) -> std::io::Result<String> {
    let mut bytes = Vec::new();
    if let Some(mut stream) = stream {
        stream.read_to_end(&mut bytes).await?;
    }
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

fn exit_code(status: &Status) -> i32 {
    if status.status.as_deref() == Some("Success") {
        return 0;
    }
    let causes = status.details.iter().flat_map(|details| details.causes.iter().flatten());
    let code = |cause: &StatusCause| cause.message.as_deref().and_then(|code| code.parse().ok());
    causes.filter(|cause| cause.reason.as_deref() == Some("ExitCode")).find_map(code).unwrap_or(-1)
}

/// The last log lines of a container's current or previous instance.
///
/// # Errors
/// The API's error message.
pub async fn logs(
    access: &Access,
    place: ContainerRef<'_>,
    previous: bool,
    lines: Option<i64>,
) -> Result<String, String> {
    let parameters = LogParams { previous, tail_lines: lines, timestamps: true, ..LogParams::default() };
    read_log(&access.client, place, parameters).await
}

/// Reads a log. Bytes that are not valid UTF-8 become replacement characters.
async fn read_log(client: &Client, place: ContainerRef<'_>, parameters: LogParams) -> Result<String, String> {
    let pods: Api<Pod> = Api::namespaced(client.clone(), place.namespace);
    let parameters = LogParams { container: Some(place.container.to_owned()), ..parameters };
    let stream = pods.log_stream(place.pod, &parameters).await.map_err(|error| error_message(&error))?;
    let mut bytes = Vec::new();
    futures::io::copy_buf(stream, &mut bytes).await.map_err(|error| format!("the log broke off: {error}"))?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_name_a_command_and_do_not_repeat_a_script() {
        assert_eq!(first_line(&["redis-cli", "ping"]), "redis-cli ping");
        assert_eq!(first_line(&["sh", "-c", "\necho a: b\nwait\n", "sh"]), "sh -c …");
    }

    #[tokio::test]
    async fn a_byte_that_is_not_utf_8_does_not_lose_the_log() {
        let answer = |_: http::Request<kube::client::Body>| async {
            let body = kube::client::Body::from(b"before\n\xff\nafter\n".to_vec());
            Ok::<_, std::convert::Infallible>(http::Response::new(body))
        };
        let client = Client::new(tower::service_fn(answer), "shop");
        let place = ContainerRef { namespace: "shop", pod: "web", container: "main" };
        assert_eq!(read_log(&client, place, LogParams::default()).await.unwrap(), "before\n\u{fffd}\nafter\n");
    }
}
