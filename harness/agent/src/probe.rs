//! `agent probe`: checks whether targets are reachable. The outcomes distinguish traffic that the network blocks from a
//! probe that failed for another reason.
//!
//! | outcome | means |
//! |---|---|
//! | `open` | the target responded |
//! | `refused` | the host refused the connection: the network path is open |
//! | `timeout` | no response: packets were dropped, or the host is gone |
//! | `unresolved` | the name has no address |
//! | `probe_failed` | a local error (no route, no socket): nothing is known of the target |
//!
//! Every probe is a new connection. For UDP a DNS query is sent, and `open` requires a response.

use std::collections::{BTreeSet, HashMap};
use std::io::ErrorKind;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use clap::Args;
use futures::future::join_all;
use gauntlet_recording::matrix::ProbeResult;
use serde::Serialize;
use tokio::net::{TcpStream, UdpSocket, lookup_host};

#[derive(Args)]
pub struct ProbeArgs {
    /// TCP targets, host:port.
    #[arg(long, value_delimiter = ',')]
    tcp: Vec<String>,
    /// UDP targets that speak DNS, host:port.
    #[arg(long, value_delimiter = ',')]
    udp: Vec<String>,
    /// How long one target may take, in milliseconds.
    #[arg(long, default_value_t = 2000)]
    timeout_ms: u64,
}

/// The result of one probe.
#[derive(Debug, Serialize)]
pub struct ProbeReport {
    pub protocol: &'static str,
    pub target: String,
    pub outcome: ProbeResult,
    pub detail: String,
}

/// Probes all targets concurrently. Returns the results for the TCP targets and then for the UDP targets, each in the
/// order given.
pub async fn probe(args: &ProbeArgs) -> Vec<ProbeReport> {
    let timeout = Duration::from_millis(args.timeout_ms);
    let names = look_up(args.tcp.iter().chain(&args.udp), timeout).await;
    let tcp = args.tcp.iter().map(|target| probe_target("tcp", target, timeout, &names));
    let udp = args.udp.iter().map(|target| probe_target("udp", target, timeout, &names));
    join_all(tcp.chain(udp)).await
}

/// Resolved host names. Each is resolved once, however many of its ports are probed.
type Names = HashMap<String, Result<IpAddr, (ProbeResult, String)>>;

async fn look_up(targets: impl Iterator<Item = &String>, timeout: Duration) -> Names {
    let hosts = targets.filter(|target| target.parse::<SocketAddr>().is_err()).filter_map(|target| split(target));
    let hosts: BTreeSet<&str> = hosts.map(|(host, _)| host).collect();
    let pending = hosts.into_iter().map(async |host| (host.to_owned(), address_of(host, timeout).await));
    join_all(pending).await.into_iter().collect()
}

/// Host and port; `None` if the target has no valid port.
fn split(target: &str) -> Option<(&str, u16)> {
    let (host, port) = target.rsplit_once(':')?;
    Some((host, port.parse().ok()?))
}

async fn probe_target(protocol: &'static str, target: &str, timeout: Duration, names: &Names) -> ProbeReport {
    let (outcome, detail) = match resolve(target, names) {
        Err(found) => found,
        Ok(address) => {
            let pending = async {
                if protocol == "tcp" { TcpStream::connect(address).await.map(drop) } else { query_dns(address).await }
            };
            match tokio::time::timeout(timeout, pending).await {
                Ok(Ok(())) => (ProbeResult::Open, format!("{address} answered")),
                Ok(Err(error)) => (classify_error(error.kind()), format!("{address}: {error}")),
                Err(_) => (ProbeResult::Timeout, format!("{address} gave no answer in {timeout:?}")),
            }
        }
    };
    ProbeReport { protocol, target: target.into(), outcome, detail }
}

fn resolve(target: &str, names: &Names) -> Result<SocketAddr, (ProbeResult, String)> {
    if let Ok(address) = target.parse() {
        return Ok(address);
    }
    let failed = || (ProbeResult::ProbeFailed, format!("{target:?} is not host:port"));
    let (host, port) = split(target).ok_or_else(failed)?;
    let address = names.get(host).cloned().ok_or_else(failed)??;
    Ok(SocketAddr::new(address, port))
}

async fn address_of(host: &str, timeout: Duration) -> Result<IpAddr, (ProbeResult, String)> {
    let unresolved = |why: String| Err((ProbeResult::Unresolved, why));
    match tokio::time::timeout(timeout, lookup_host((host, 0))).await {
        Ok(Ok(mut addresses)) => match addresses.next() {
            Some(address) => Ok(address.ip()),
            None => unresolved("the name has no address".to_owned()),
        },
        Ok(Err(error)) => unresolved(error.to_string()),
        Err(_) => unresolved(format!("the DNS lookup timed out after {timeout:?}")),
    }
}

/// Maps a socket error to an outcome. "Host unreachable" counts as a timeout, because it means that the host did not
/// answer ARP or neighbor discovery. "Network unreachable" means that this pod has no route, so the probe itself has
/// failed.
fn classify_error(kind: ErrorKind) -> ProbeResult {
    match kind {
        ErrorKind::ConnectionRefused | ErrorKind::ConnectionReset => ProbeResult::Refused,
        ErrorKind::TimedOut | ErrorKind::HostUnreachable => ProbeResult::Timeout,
        _ => ProbeResult::ProbeFailed,
    }
}

/// Asks the server at `address` for the NS records of the root zone. Any response counts.
async fn query_dns(address: SocketAddr) -> std::io::Result<()> {
    let from: SocketAddr = if address.is_ipv4() { ([0, 0, 0, 0], 0).into() } else { ([0_u16; 8], 0).into() };
    let socket = UdpSocket::bind(from).await?;
    socket.connect(address).await?;
    // Id 0x6761, recursion desired, one question: the root, type NS, class IN.
    let question = [0x67, 0x61, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 2, 0, 1];
    socket.send(&question).await?;
    let mut answer = [0; 512];
    loop {
        let length = socket.recv(&mut answer).await?;
        if length >= 12 && answer[..2] == question[..2] {
            return Ok(());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn probe_outcome(protocol: &'static str, target: &str, timeout_ms: u64) -> ProbeResult {
        let timeout = Duration::from_millis(timeout_ms);
        let names = look_up([target.to_owned()].iter(), timeout).await;
        probe_target(protocol, target, timeout, &names).await.outcome
    }

    async fn tcp(target: &str) -> ProbeResult {
        probe_outcome("tcp", target, 500).await
    }

    #[tokio::test]
    async fn listener_is_open_and_its_absence_refused() {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        assert_eq!(tcp(&address).await, ProbeResult::Open);
        drop(listener);
        assert_eq!(tcp(&address).await, ProbeResult::Refused);
    }

    #[tokio::test]
    async fn silent_udp_port_is_a_timeout_and_a_closed_one_refused() {
        let silent = UdpSocket::bind("127.0.0.1:0").await.unwrap();
        let address = silent.local_addr().unwrap().to_string();
        let udp = || probe_outcome("udp", &address, 300);
        assert_eq!(udp().await, ProbeResult::Timeout);
        drop(silent);
        assert_eq!(udp().await, ProbeResult::Refused);
    }

    #[tokio::test]
    async fn target_without_port_says_nothing_of_the_target() {
        assert_eq!(tcp("localhost").await, ProbeResult::ProbeFailed);
        assert_eq!(tcp("does-not-exist.invalid:80").await, ProbeResult::Unresolved);
    }
}
