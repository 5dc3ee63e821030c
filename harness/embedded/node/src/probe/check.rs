//! One attempt of a probe or a lifecycle hook.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::Duration;

use embedded_apimachinery::object::{int_at, list_at, str_at};
use serde_json::Value;
use tokio::time::Instant;

use super::attempt::{Address, Dialer, Outcome, ProbeFuture, within};
use super::{exec, grpc, http};
use crate::runtime::ContainerRuntime;

/// The container to probe.
#[derive(Clone, Debug)]
pub struct ProbeTarget {
    pub pod_ip: IpAddr,
    /// The container's id in the runtime.
    pub container_id: String,
    /// Named ports of the container.
    pub ports: BTreeMap<String, u16>,
    /// When the container started. Initial delays count from this time, even if a hook or a startup probe ran first.
    pub started_at: Instant,
}

impl ProbeTarget {
    /// The target for a container that has just started. `container` is its entry in the pod's spec.
    pub fn new(pod_ip: IpAddr, container_id: impl Into<String>, container: &Value) -> Self {
        let port = |port: &Value| Some((port["name"].as_str()?.to_owned(), number(port.get("containerPort")?)?));
        let ports = list_at(container, "/ports").iter().filter_map(port).collect();
        Self { pod_ip, container_id: container_id.into(), ports, started_at: Instant::now() }
    }

    /// The address that an action names. Its host is the pod by default.
    fn address(&self, action: &Value) -> Result<Address, String> {
        let host = match str_at(action, "/host") {
            "" => self.pod_ip.to_string(),
            host => host.to_owned(),
        };
        Ok(Address { host, port: self.port(&action["port"])? })
    }

    /// Resolves a port that is given by number or by name (an `IntOrString`).
    fn port(&self, port: &Value) -> Result<u16, String> {
        let named = || self.ports.get(port.as_str()?).copied();
        let digits = || port.as_str()?.parse().ok();
        number(port).or_else(named).or_else(digits).ok_or_else(|| format!("invalid port number: {port}"))
    }
}

fn number(port: &Value) -> Option<u16> {
    port.as_u64().and_then(|port| u16::try_from(port).ok()).filter(|port| *port > 0)
}

/// Probes once. `handler` is a probe or a lifecycle hook: it has one of `exec`, `httpGet`, `tcpSocket`, `grpc`.
///
/// The attempt times out after the handler's `timeoutSeconds`. Hooks have no such field, so their caller must apply a
/// timeout by dropping the future.
pub async fn check(
    handler: &Value,
    target: &ProbeTarget,
    network: &dyn Dialer,
    runtime: &dyn ContainerRuntime,
) -> Outcome {
    let limit = int_at(handler, "/timeoutSeconds").and_then(|seconds| u64::try_from(seconds).ok());
    let limit = limit.map(Duration::from_secs);
    if let Some(action) = handler.get("exec") {
        return exec::check(action, &target.container_id, runtime, limit).await;
    }
    let (action, run_probe): (&Value, fn(_, _, _, _) -> _) = match handler {
        _ if handler.get("httpGet").is_some() => (&handler["httpGet"], http::check),
        _ if handler.get("tcpSocket").is_some() => (&handler["tcpSocket"], tcp_boxed),
        _ if handler.get("grpc").is_some() => (&handler["grpc"], grpc::check),
        _ => return Outcome::Errored("missing probe handler".into()),
    };
    match target.address(action) {
        Ok(address) => run_probe(action, address, network, limit).await,
        Err(why) => Outcome::Errored(why),
    }
}

/// Sends the request of an `httpGet` hook. Any answer is a success, whatever its status.
pub async fn call_hook(action: &Value, target: &ProbeTarget, network: &dyn Dialer) -> Result<(), String> {
    http::call_hook(action, &target.address(action)?, network).await
}

fn tcp_boxed<'a>(_: &'a Value, to: Address, network: &'a dyn Dialer, limit: Option<Duration>) -> ProbeFuture<'a> {
    Box::pin(async move {
        match within(limit, to.dial(network)).await {
            Some(Ok(_)) => Outcome::Success,
            Some(Err(why)) => Outcome::Failure(why),
            None => Outcome::Failure(format!("dial tcp {to}: i/o timeout")),
        }
    })
}

#[cfg(test)]
mod tests {
    use super::super::testing::{Loopback, Scripted, Server};
    use super::*;
    use serde_json::json;

    async fn run_probe(handler: Value, exit_codes: &[i32]) -> Outcome {
        let target = ProbeTarget::new([127, 0, 0, 1].into(), "c", &json!({}));
        check(&handler, &target, &Loopback, &Scripted::new(exit_codes)).await
    }

    #[tokio::test]
    async fn http_is_judged_by_its_status() {
        for (status, expected) in [
            ("200 OK", Outcome::Success),
            ("302 Found", Outcome::Warning("Probe terminated redirects, Response body: ".into())),
            ("503 Service Unavailable", Outcome::Failure("HTTP probe failed with statuscode: 503".into())),
        ] {
            let server = Server::answering(format!("HTTP/1.1 {status}\r\ncontent-length: 0\r\n\r\n")).await;
            let headers = json!([{"name": "X-Probe", "value": "yes"}]);
            let get = json!({"httpGet": {"port": server.port, "path": "/health?a=b", "httpHeaders": headers}});
            assert_eq!(run_probe(get, &[]).await, expected);
            let request = server.request.await.unwrap().to_ascii_lowercase();
            assert!(request.starts_with("get /health?a=b http/1.1\r\n"), "{request}");
            assert!(request.contains("x-probe: yes\r\n") && request.contains("user-agent: kube-probe/"), "{request}");
        }
    }

    #[tokio::test]
    async fn a_redirect_is_followed_on_the_same_host_only() {
        for (host, expected) in [
            ("127.0.0.1", Outcome::Failure("HTTP probe failed with statuscode: 404".into())),
            ("login.example", Outcome::Warning("Probe terminated redirects, Response body: moved".into())),
        ] {
            let last = Server::answering("HTTP/1.1 404 Not Found\r\ncontent-length: 0\r\n\r\n".to_owned()).await;
            let location = format!("location: http://{host}:{}/login", last.port);
            let first = format!("HTTP/1.1 302 Found\r\n{location}\r\ncontent-length: 5\r\n\r\nmoved");
            let first = Server::answering(first).await;
            assert_eq!(run_probe(json!({"httpGet": {"port": first.port}}), &[]).await, expected);
        }
    }

    #[tokio::test]
    async fn a_hook_succeeds_with_any_answer() {
        let server = Server::answering("HTTP/1.1 500 Oops\r\ncontent-length: 0\r\n\r\n".to_owned()).await;
        let target = ProbeTarget::new([127, 0, 0, 1].into(), "c", &json!({}));
        assert_eq!(call_hook(&json!({"port": server.port}), &target, &Loopback).await, Ok(()));
        assert!(call_hook(&json!({"port": Server::closed_port().await}), &target, &Loopback).await.is_err());
    }

    #[tokio::test]
    async fn a_host_name_is_not_the_pod() {
        let probe = json!({"tcpSocket": {"host": "web", "port": Server::silent().await.port}});
        assert_eq!(run_probe(probe, &[]).await, Outcome::Failure("dial tcp: lookup web: no such host".into()));
    }

    #[tokio::test]
    async fn closed_port_fails_every_probe_type() {
        let port = Server::closed_port().await;
        let refused = format!("dial tcp 127.0.0.1:{port}: connect: connection refused");
        assert_eq!(run_probe(json!({"tcpSocket": {"port": port}}), &[]).await, Outcome::Failure(refused.clone()));
        assert_eq!(
            run_probe(json!({"httpGet": {"port": port, "path": "/x"}}), &[]).await,
            Outcome::Failure(format!("Get \"http://127.0.0.1:{port}/x\": {refused}"))
        );
        let Outcome::Failure(grpc) = run_probe(json!({"grpc": {"port": port}}), &[]).await else {
            panic!("no failure")
        };
        assert!(grpc.starts_with("error: health rpc probe failed: rpc error: code = Unavailable"), "{grpc}");
    }

    #[tokio::test]
    async fn timeout_is_a_failure() {
        let server = Server::silent().await;
        let get = json!({"httpGet": {"port": server.port}, "timeoutSeconds": 1});
        let Outcome::Failure(why) = run_probe(get, &[]).await else { panic!("no failure") };
        assert!(why.ends_with("context deadline exceeded (Client.Timeout exceeded while awaiting headers)"), "{why}");
    }

    #[tokio::test]
    async fn open_ports_pass() {
        let server = Server::silent().await;
        assert_eq!(run_probe(json!({"tcpSocket": {"port": server.port}}), &[]).await, Outcome::Success);
    }

    #[tokio::test]
    async fn grpc_health_is_judged_by_its_status() {
        let (reporter, service) = tonic_health::server::health_reporter();
        reporter.set_service_status("well", tonic_health::ServingStatus::Serving).await;
        reporter.set_service_status("ill", tonic_health::ServingStatus::NotServing).await;
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let incoming = tonic::transport::server::TcpIncoming::from(listener);
        tokio::spawn(tonic::transport::Server::builder().add_service(service).serve_with_incoming(incoming));
        let grpc = |service: &str| json!({"grpc": {"port": port, "service": service}, "timeoutSeconds": 5});
        assert_eq!(run_probe(grpc("well"), &[]).await, Outcome::Success);
        let ill = "service unhealthy (responded with \"NOT_SERVING\")";
        assert_eq!(run_probe(grpc("ill"), &[]).await, Outcome::Failure(ill.into()));
        let Outcome::Failure(unknown) = run_probe(grpc("unknown"), &[]).await else { panic!("no failure") };
        assert!(unknown.contains("code = NotFound"), "{unknown}");
    }

    #[tokio::test]
    async fn commands_are_judged_by_their_exit_code() {
        let command = || json!({"exec": {"command": ["x"]}, "timeoutSeconds": 1});
        assert_eq!(run_probe(command(), &[0]).await, Outcome::Success);
        assert_eq!(run_probe(command(), &[3]).await, Outcome::Failure("exit 3".into()));
        assert!(matches!(run_probe(command(), &[]).await, Outcome::Errored(_)));
    }

    #[test]
    fn ports_are_found_by_number_and_by_name() {
        let container = json!({"ports": [{"name": "web", "containerPort": 8080}]});
        let target = ProbeTarget::new([10, 0, 0, 1].into(), "c", &container);
        assert_eq!(target.port(&json!(80)), Ok(80));
        assert_eq!(target.port(&json!("web")), Ok(8080));
        assert_eq!(target.port(&json!("81")), Ok(81));
        assert!(target.port(&json!("nope")).is_err());
        assert!(target.port(&json!(0)).is_err());
    }
}
