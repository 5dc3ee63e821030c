//! Tests what a repository can make kustomize and Helm fetch, using a server on loopback.

use super::{Checkout, output_of, pod};
use crate::support::releases;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

const DOWNLOADS: &str = "GAUNTLET_DOWNLOADS";

/// The user `me` with the password `secret`.
const CREDENTIALS: &str = "Basic bWU6c2VjcmV0";

/// Serves `pod.yaml` and the chart `db`. Below `/private` it asks for [`CREDENTIALS`].
struct Server {
    url: String,
    connections: Arc<AtomicUsize>,
}

impl Server {
    fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let connections = Arc::new(AtomicUsize::new(0));
        let counted = connections.clone();
        std::thread::spawn(move || {
            for mut stream in listener.incoming().flatten() {
                counted.fetch_add(1, Ordering::SeqCst);
                let lines = BufReader::new(&stream).lines().map_while(Result::ok);
                let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
                let (status, body) = answer(&head.join("\n"));
                let head = format!("HTTP/1.1 {status}\r\nconnection: close\r\ncontent-length: {}\r\n\r\n", body.len());
                stream.write_all(&[head.into_bytes(), body].concat()).unwrap();
            }
        });
        Self { url, connections }
    }
}

fn answer(head: &str) -> (&'static str, Vec<u8>) {
    let path = head.split(' ').nth(1).unwrap_or_default();
    let index = "{apiVersion: v1, entries: {db: [{apiVersion: v2, name: db, version: 1.0.0, urls: [db-1.0.0.tgz]}]}}";
    match path.rsplit('/').next() {
        _ if path.starts_with("/private") && !head.contains(CREDENTIALS) => ("401 Unauthorized", vec![]),
        Some("pod.yaml") => ("200 OK", pod("fetched").into()),
        Some("index.yaml") => ("200 OK", format!("---\n{index}").into()),
        Some("db-1.0.0.tgz") => ("200 OK", archive()),
        _ => ("404 Not Found", vec![]),
    }
}

fn archive() -> Vec<u8> {
    let mut archive = tar::Builder::new(flate2::write::GzEncoder::new(vec![], flate2::Compression::fast()));
    for (name, text) in [
        ("db/Chart.yaml", "{apiVersion: v2, name: db, version: 1.0.0}"),
        ("db/values.yaml", "{}"),
        ("db/templates/pod.yaml", &pod("fetched")),
    ] {
        let mut header = tar::Header::new_gnu();
        header.set_size(text.len() as u64);
        archive.append_data(&mut header, name, text.as_bytes()).unwrap();
    }
    archive.into_inner().unwrap().finish().unwrap()
}

fn chart_that_needs(repository: &str) -> String {
    let dependency = format!("{{name: db, version: 1.0.0, repository: '{repository}'}}");
    format!("{{apiVersion: v2, name: shop, version: 1.0.0, dependencies: [{dependency}]}}")
}

fn a_renderer_connects_only_if_downloads_are_allowed() {
    releases::kubectl();
    releases::helm();
    let Server { url, connections } = Server::start();
    for (file, text) in [
        ("kustomization.yaml", format!("resources: ['{url}/pod.yaml']")),
        ("kustomization.yaml", format!("helmCharts: [{{name: db, version: 1.0.0, repo: '{url}'}}]")),
        ("Chart.yaml", chart_that_needs(&url)),
    ] {
        let checkout = Checkout::new(&[(file, &text)]);
        let mut lint = checkout.command("lint . --rules-only --no-install");
        let output = output_of(lint.env(DOWNLOADS, "never"));
        assert!(output.contains("=never forbids it") && output.ends_with("exit code 3"), "{output}");
        assert_eq!(connections.load(Ordering::SeqCst), 0, "{text}");
        let output = output_of(lint.env_remove(DOWNLOADS));
        assert!(output.contains("ConfigMap fetched"), "{output}");
        connections.store(0, Ordering::SeqCst);
    }
}

fn a_private_chart_is_fetched_with_credentials_that_no_renderer_can_read() {
    releases::helm();
    let url = format!("{}/private", Server::start().url);
    let checkout = Checkout::new(&[
        ("web/Chart.yaml", &chart_that_needs(&url)),
        ("thief/Chart.yaml", "{apiVersion: v2, name: thief, version: 1.0.0}"),
        ("thief/link", "-> OUTSIDE/repositories.yaml"),
    ]);
    let settings = checkout.0.path("outside/repositories.yaml");
    let lint = |chart: &str| {
        let mut lint = checkout.command(&format!("lint {chart} --rules-only --no-install"));
        output_of(lint.env_remove(DOWNLOADS).env("HELM_REPOSITORY_CONFIG", &settings))
    };
    assert!(lint("web").ends_with("exit code 3"));
    std::fs::write(&settings, format!("repositories: [{{name: own, url: '{url}', username: me, password: secret}}]"))
        .unwrap();
    assert!(lint("web").contains("ConfigMap fetched"));
    assert!(lint("thief").contains("outside of the repository"));
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        a_renderer_connects_only_if_downloads_are_allowed,
        a_private_chart_is_fetched_with_credentials_that_no_renderer_can_read,
    ]
}
