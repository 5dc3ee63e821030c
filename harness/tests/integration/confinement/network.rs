//! Tests what a repository can make kustomize and Helm fetch, using a server on loopback.

use super::{Checkout, output_of, pod};
use crate::support::http::Server;
use crate::support::releases;
use std::sync::atomic::Ordering;

const LINT: &str = "lint . --rules-only --no-install";
const DOWNLOADS: &str = "GAUNTLET_DOWNLOADS";

/// The user `me` with the password `secret`.
const CREDENTIALS: &str = "Basic bWU6c2VjcmV0";

/// Serves `pod.yaml` and the chart `db`. Below `/private` it asks for [`CREDENTIALS`], and below `/moved-to/PORT`
/// it redirects to that port.
fn answer(path: &str, head: &str) -> (String, Vec<u8>) {
    if let Some(target) = path.strip_prefix("/moved-to/") {
        return (format!("302 Found\r\nlocation: http://127.0.0.1:{target}"), vec![]);
    }
    let index = "{apiVersion: v1, entries: {db: [{apiVersion: v2, name: db, version: 1.0.0, urls: [db-1.0.0.tgz]}]}}";
    let (status, body) = match path.rsplit('/').next() {
        _ if path.starts_with("/private") && !head.contains(CREDENTIALS) => ("401 Unauthorized", vec![]),
        Some("pod.yaml") => ("200 OK", pod("fetched").into()),
        Some("index.yaml") => ("200 OK", format!("---\n{index}").into()),
        Some("db-1.0.0.tgz") => ("200 OK", archive()),
        _ => ("404 Not Found", vec![]),
    };
    (status.to_owned(), body)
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

fn a_renderer_reaches_loopback_only_with_downloads_and_the_users_word() {
    releases::kubectl();
    releases::helm();
    let Server { url, connections } = Server::start(answer);
    for (file, text) in [
        ("kustomization.yaml", format!("resources: ['{url}/pod.yaml']")),
        ("kustomization.yaml", format!("helmCharts: [{{name: db, version: 1.0.0, repo: '{url}'}}]")),
        ("Chart.yaml", chart_that_needs(&url)),
    ] {
        let checkout = Checkout::new(&[(file, &text)]);
        let mut allowed = checkout.command(&format!("{LINT} --allow-fetch {url}"));
        let output = output_of(allowed.env(DOWNLOADS, "never"));
        assert!(output.contains("=never forbids it") && output.ends_with("exit code 3"), "{output}");
        let output = output_of(checkout.command(LINT).env_remove(DOWNLOADS));
        let hint = format!("--allow-fetch {}", url.trim_start_matches("http://"));
        assert!(output.contains(&hint) && output.ends_with("exit code 2"), "{output}");
        assert_eq!(connections.load(Ordering::SeqCst), 0, "{text}");
        let output = output_of(allowed.env_remove(DOWNLOADS));
        assert!(output.contains("ConfigMap fetched"), "{output}");
        connections.store(0, Ordering::SeqCst);
    }
}

fn no_spelling_or_redirect_leads_to_a_server_that_is_not_allowed() {
    releases::kubectl();
    releases::helm();
    let allowed = Server::start(answer).url;
    let Server { url, connections } = Server::start(answer);
    let port = url.rsplit(':').next().unwrap();
    let redirected = format!("{allowed}/moved-to/{port}");
    for url in [format!("http://localhost:{port}"), format!("http://[::ffff:127.0.0.1]:{port}"), redirected] {
        let generator = format!("configMapGenerator: [{{name: copy, files: ['text={url}/pod.yaml']}}]");
        let schema = format!("{{\"$ref\": \"{url}/schema.json\"}}");
        let base = format!("resources: ['{url}/team/shop.git//deploy']");
        let inputs: [&[(&str, &str)]; 3] = [
            &[("kustomization.yaml", &generator)],
            &[("kustomization.yaml", &base)],
            &[super::files::CHART, ("values.schema.json", &schema), ("templates/pod.yaml", &pod("a"))],
        ];
        for files in inputs {
            let checkout = Checkout::new(files);
            let output = output_of(checkout.command(&format!("{LINT} --allow-fetch {allowed}")).env_remove(DOWNLOADS));
            assert!(output.contains("it is a loopback address"), "{files:?}: {output}");
            assert_eq!(connections.load(Ordering::SeqCst), 0, "{files:?}");
        }
    }
}

fn a_proxy_fetches_public_names_but_no_private_address() {
    releases::kubectl();
    let Server { url, connections } = Server::start(answer);
    let lint = |host: &str| {
        let checkout = Checkout::new(&[("kustomization.yaml", &format!("resources: ['http://{host}/pod.yaml']"))]);
        output_of(checkout.command(LINT).env_remove(DOWNLOADS).env("HTTP_PROXY", &url).env("http_proxy", &url))
    };
    // Linux takes this address for loopback, and Go does not, so that Go would hand it to the proxy.
    let output = lint(url.trim_start_matches("http://").replace("127.0.0.1", "0.0.0.0").as_str());
    assert!(output.contains("--allow-fetch 0.0.0.0") && connections.load(Ordering::SeqCst) == 0, "{output}");
    assert!(lint("bases.example").contains("ConfigMap fetched"));
}

fn an_error_of_a_template_is_not_blamed_on_an_address_that_helm_has_tried() {
    let checkout = Checkout::new(&[
        ("kustomization.yaml", "helmCharts: [{name: db}]"),
        ("charts/db/Chart.yaml", "{apiVersion: v2, name: db, version: 1.0.0}"),
        ("charts/db/values.yaml", "{}"),
        ("charts/db/templates/pod.yaml", "{{ fail \"set the domain\" }}"),
    ]);
    releases::kubectl();
    releases::helm();
    let output = output_of(checkout.command(LINT).env_remove(DOWNLOADS));
    assert!(output.contains("set the domain") && !output.contains("--allow-fetch"), "{output}");
}

fn a_private_chart_is_fetched_with_credentials_that_no_renderer_can_read() {
    releases::helm();
    let url = format!("{}/private", Server::start(answer).url);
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
    assert!(lint("web").contains("--allow-fetch"));
    std::fs::write(&settings, format!("repositories: [{{name: own, url: '{url}', username: me, password: secret}}]"))
        .unwrap();
    assert!(lint("web").contains("ConfigMap fetched"));
    assert!(lint("thief").contains("outside of the repository"));
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        a_renderer_reaches_loopback_only_with_downloads_and_the_users_word,
        no_spelling_or_redirect_leads_to_a_server_that_is_not_allowed,
        a_proxy_fetches_public_names_but_no_private_address,
        an_error_of_a_template_is_not_blamed_on_an_address_that_helm_has_tried,
        a_private_chart_is_fetched_with_credentials_that_no_renderer_can_read,
    ]
}
