//! Reads from `/proc/net/tcp` which TCP connections pods have open. The table also lists connections that were closed
//! within the last minute.

use crate::access::Access;
use crate::exec::{self, ContainerRef};
use embedded_traffic::activity::{Activity, Attempt};
use gauntlet_manifests::Manifest;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

const ANSWERS_WITHIN: Duration = Duration::from_secs(5);

const SYN_SENT: &str = "02";
const LISTEN: &str = "0A";

/// Samples the connections of these pods. A pod is left out if its first container is not running or has no `cat`.
pub(super) async fn sample(access: &Access, pods: Vec<&Manifest>) -> Activity {
    let reads: Vec<_> = pods.into_iter().map(|pod| pod_attempts(access, pod)).collect();
    Activity { attempts: futures::future::join_all(reads).await.concat(), ..Activity::default() }
}

async fn pod_attempts(access: &Access, pod: &Manifest) -> Vec<Attempt> {
    let container = pod.object["spec"]["containers"][0]["name"].as_str().unwrap_or_default();
    let place = ContainerRef { namespace: pod.namespace(), pod: pod.name(), container };
    let output = exec::exec(access, place, &["cat", "/proc/net/tcp", "/proc/net/tcp6"], ANSWERS_WITHIN).await;
    let output = output.inspect_err(|error| tracing::debug!(%error, "no sockets of {place}"));
    output.map_or_else(|_| vec![], |output| outgoing(&output.stdout))
}

/// The outgoing connections in the text of `/proc/net/tcp`. A socket on a listening port is an incoming connection.
fn outgoing(table: &str) -> Vec<Attempt> {
    let sockets = table.lines().filter_map(|line| {
        let mut fields = line.split_whitespace().skip(1);
        Some((address(fields.next()?)?, address(fields.next()?)?, fields.next()?))
    });
    let (listening, others): (Vec<_>, Vec<_>) = sockets.partition(|(.., state)| *state == LISTEN);
    let outbound =
        others.into_iter().filter(|(local, ..)| listening.iter().all(|(listener, ..)| listener.port() != local.port()));
    outbound
        .map(|(local, to, state)| Attempt { from: local.ip(), to, is_udp: false, has_passed: state != SYN_SENT })
        .collect()
}

/// Parses an address from `/proc/net/tcp`, which writes it as little-endian 32-bit words.
fn address(text: &str) -> Option<SocketAddr> {
    let (host, port) = text.split_once(':')?;
    let mut bytes = u128::from_str_radix(host, 16).ok()?.to_be_bytes();
    bytes.chunks_mut(4).for_each(<[u8]>::reverse);
    let [.., a, b, c, d] = bytes;
    let host = if host.len() == 8 { IpAddr::from([a, b, c, d]) } else { IpAddr::from(bytes).to_canonical() };
    Some(SocketAddr::new(host, u16::from_str_radix(port, 16).ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accepted_connections_are_not_calls() {
        let table = "sl local_address rem_address st
            0: 00000000:0050 00000000:0000 0A
            1: 0201F40A:0050 0301F40A:9000 01
            2: 0201F40A:9001 1400600A:1538 02
            0: 0000000000000000FFFF00000201F40A:9002 0000000000000000FFFF00001500600A:0050 06";
        let found: Vec<String> = outgoing(table)
            .iter()
            .map(|connection| format!("{} {} {}", connection.from, connection.to, connection.has_passed))
            .collect();
        assert_eq!(found, ["10.244.1.2 10.96.0.20:5432 false", "10.244.1.2 10.96.0.21:80 true"]);
    }
}
