//! Clients with and without certificates, at real servers.

use gauntlet_cluster::mutual_tls::{Attempt, Clients, Credentials, Identity, Protocol, Reply};
use gauntlet_stores::stores::{nats, redis};
use std::time::Duration;
use test_servers::Pki;
use test_servers::nats::Nats;
use test_servers::redis::Cluster;
use tokio::net::TcpStream;
use tokio::time::timeout;

const ANSWERS_WITHIN: Duration = Duration::from_secs(20);

const WRONG: [Credentials; 4] =
    [Credentials::PlainText, Credentials::NoCertificate, Credentials::OtherAuthority, Credentials::Expired];

fn clients(pki: &Pki) -> Clients {
    let read = |name: &str| std::fs::read(pki.file(name)).unwrap();
    let [authority, certificate, key, expired, expired_key] =
        ["ca.crt", "client.crt", "client.key", "expired.crt", "expired.key"].map(read);
    let right = Identity { certificate: &certificate, key: &key };
    Clients::new(&authority, right, Some(Identity { certificate: &expired, key: &expired_key })).unwrap()
}

async fn reply(clients: &Clients, port: u16, attempt: Attempt<'_>) -> Reply {
    let stream = TcpStream::connect(("127.0.0.1", port)).await.unwrap();
    let reply = timeout(ANSWERS_WITHIN, clients.probe_stream(stream, attempt)).await;
    reply.unwrap_or_else(|_| panic!("neither an answer nor a refusal: {attempt:?}")).unwrap()
}

async fn assert_only_the_right_certificate_is_answered(pki: &Pki, ports: [(u16, Protocol); 2]) {
    let clients = clients(pki);
    for (port, protocol) in ports {
        let attempt = |credentials| Attempt { protocol, credentials, host: "localhost", verifies_name: true };
        assert_eq!(
            reply(&clients, port, attempt(Credentials::RightCertificate)).await,
            Reply::Answered,
            "{protocol:?}"
        );
        for credentials in WRONG {
            let reply = reply(&clients, port, attempt(credentials)).await;
            assert!(matches!(reply, Reply::Refused(_)), "{protocol:?}, {credentials:?}: {reply:?}");
        }
    }
}

#[tokio::main(flavor = "current_thread")]
async fn redis_answers_only_the_right_certificate_on_its_bus_too() {
    test_servers::require(&["redis-server", "redis-cli"]);
    let redis = Cluster::start(3, 0, false);
    let ports = [(redis.nodes[0].port, redis::tls::CLIENTS), (redis.nodes[0].bus, redis::tls::BUS)];
    assert_only_the_right_certificate_is_answered(&redis.pki, ports).await;
}

#[tokio::main(flavor = "current_thread")]
async fn nats_answers_only_the_right_certificate_on_its_routes_too() {
    test_servers::require(&["nats-server"]);
    let nats = Nats::cluster(3);
    let (client, routes) = nats.ports(0);
    let ports = [(client, nats::tls::CLIENTS), (routes, nats::tls::ROUTES)];
    assert_only_the_right_certificate_is_answered(nats.pki(), ports).await;
}

#[tokio::main(flavor = "current_thread")]
async fn a_nats_name_mismatch_reports_the_presented_names() {
    test_servers::require(&["nats-server"]);
    let nats = Nats::cluster(3);
    let attempt = Attempt {
        protocol: nats::tls::CLIENTS,
        credentials: Credentials::RightCertificate,
        host: "nats-0.nats.shop.svc",
        verifies_name: true,
    };
    let clients = clients(nats.pki());
    let port = nats.ports(0).0;
    let presented = ["DnsName(\"localhost\")", "IpAddress(127.0.0.1)"].map(str::to_owned).to_vec();
    assert_eq!(reply(&clients, port, attempt).await, Reply::NameNotCovered { presented });
    assert_eq!(reply(&clients, port, Attempt { verifies_name: false, ..attempt }).await, Reply::Answered);
}

#[tokio::main(flavor = "current_thread")]
async fn only_responses_of_the_protocol_are_answers() {
    for (protocol, response, is_answer) in [
        (redis::tls::CLIENTS, "+PONG\r\n", true),
        (redis::tls::CLIENTS, "-NOAUTH Authentication required.\r\n", true),
        (redis::tls::CLIENTS, "HTTP/1.1 400 Bad Request\r\n", false),
        (redis::tls::BUS, "RCmb\0\0", true),
        (redis::tls::BUS, "HTTP/1.1 400", false),
        (redis::tls::BUS, "RC", false),
        (nats::tls::CLIENTS, "INFO {\"tls_required\":true}\r\n", false),
        (nats::tls::CLIENTS, "PONG\r\n", true),
        (nats::tls::CLIENTS, "-ERR 'Authorization Violation'\r\n", true),
        (nats::tls::CLIENTS, "-ERR 'Secure Connection - TLS Required'\r\n", false),
        (nats::tls::ROUTES, "INFO {\"cluster\":\"c\"}\r\n", true),
        (nats::tls::ROUTES, "-ERR 'Secure Connection - TLS Required'\r\n", false),
    ] {
        let server = tokio::io::join(response.as_bytes(), tokio::io::sink());
        assert_eq!(protocol.probe(server).await.is_ok(), is_answer, "{response}");
    }
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        only_responses_of_the_protocol_are_answers,
        redis_answers_only_the_right_certificate_on_its_bus_too,
        nats_answers_only_the_right_certificate_on_its_routes_too,
        a_nats_name_mismatch_reports_the_presented_names,
    ]
}
