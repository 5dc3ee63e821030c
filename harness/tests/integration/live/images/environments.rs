//! Tests runs on a machine behind an HTTP proxy, and on a machine without apt.

use super::build::{Image, Layer, MANIFEST};
use super::servers::Registry;
use super::{assert_says, deployment, manifests, start};
use crate::support::{Place, finish, releases};
use serde_json::json;
use std::io::Write;
use std::os::unix::fs::symlink;
use std::sync::mpsc;

/// The credentials for a proxy, as written in an environment variable and as encoded in a request.
const CREDENTIALS: (&str, &str) = ("ann:a#b", "YW5uOmEjYg==");

fn sleeper() -> Image {
    Image::from_layers(&[Layer::busybox()], json!({"Cmd": ["sleep", "600"]}))
}

/// Starts an HTTP proxy that forwards to the registry and refuses tunnels. Returns the value for a proxy variable, and
/// a channel that receives each request that has the proxy's credentials.
fn proxy(registry: &Registry) -> (String, mpsc::Receiver<String>) {
    let (seen, requests) = mpsc::channel();
    let host = registry.front(move |head, response, client| {
        if head.contains(CREDENTIALS.1) && seen.send(head.lines().take(1).collect()).is_ok() {
            let _ = client.write_all(if head.starts_with("CONNECT") { b"HTTP/1.1 407 No\r\n\r\n" } else { &response });
        }
    });
    (format!("{}@{host}", CREDENTIALS.0), requests)
}

fn pulls_use_the_proxy_and_the_local_cluster_does_not() {
    let place = Place::new();
    let registry = Registry::start(&place, |_| {});
    releases::install_for_ordinary_users();
    registry.push("1", &sleeper());
    let (proxy, requests) = proxy(&registry);
    let web = [deployment("web", json!({"image": "registry.invalid/shop/web:1"}))];
    let mut command = start(&place, &web, &["--pull", "always", "--insecure-registry", "registry.invalid"]);
    command.envs(["HTTPS_PROXY", "HTTP_PROXY", "all_proxy"].map(|name| (name, &proxy))).env("NO_PROXY", "a, ,<local>");
    assert_says(&finish(&mut command), 0, &["1 passed", "from the registry registry.invalid"]);
    assert_eq!(requests.try_iter().find(|line| !line.starts_with("GET http://registry.invalid/")), None);
}

fn an_existing_cluster_is_reached_through_the_proxy_unless_it_is_local() {
    let place = Place::new();
    let registry = Registry::start(&place, |_| {});
    let (proxy, requests) = proxy(&registry);
    let stated = format!("http://{}", proxy.replace('#', "%23"));
    for (cluster, expected) in [
        (json!({"server": "https://cluster.invalid:6443"}), Some("CONNECT cluster.invalid:6443 HTTP/1.1")),
        (json!({"server": "https://127.0.0.1:1", "proxy-url": stated}), Some("CONNECT 127.0.0.1:1 HTTP/1.1")),
        (json!({"server": "https://127.0.0.1:1"}), None),
    ] {
        let contexts = json!([{"name": "c", "context": {"cluster": "c"}}]);
        let file = json!({"clusters": [{"name": "c", "cluster": cluster}], "contexts": contexts});
        std::fs::write(place.path("file"), file.to_string()).unwrap();
        let mut command =
            place.command(&["run", "cordum", "--cluster", "kubeconfig", "--context", "c", "--kubeconfig", "file"]);
        let ended = finish(command.env("HTTPS_PROXY", &proxy));
        assert_says(&ended, 2, &[if expected.is_some() { "went to the proxy 127.0.0.1" } else { "refused" }]);
        assert_eq!(requests.try_iter().last().as_deref(), expected);
        assert!(!ended.stderr.contains("ann:"), "{}", ended.stderr);
    }
}

fn without_apt_a_contract_with_packaged_programs_gets_the_official_images() {
    let place = Place::new();
    let registry = Registry::start(&place, |_| {});
    releases::install_for_ordinary_users();
    let image = sleeper();
    registry.put("library/redis", "7", MANIFEST, &image.manifest, &image.blobs);
    let cache = deployment("cache", json!({"image": format!("{}/library/redis:7", registry.host)}));
    let contract = json!({"name": "shop", "packagedPrograms": true, "overlays": {"only": {"path": "cache.yaml"}},
        "promises": [{"id": "runs", "says": "It runs"}]});
    std::fs::write(place.path("cache.yaml"), manifests(&[cache])).unwrap();
    std::fs::write(place.path("system.yaml"), contract.to_string()).unwrap();
    let programs = programs_of_another_distribution();
    let run = |pull: &str| {
        let mut command = place.command(&["run", ".", "--nodes", "1", "--ideal", "--only", "deployment.ready"]);
        command.args(["--insecure-registry", &registry.host]).env("PATH", programs.path()).env("GAUNTLET_PULL", pull);
        finish(&mut command)
    };
    assert_says(&run("never"), 2, &["hint: dnf install redis", "the pull policy is `never`"]);
    assert_says(&run(""), 0, &["using the official images", "1 passed", &image.digest()]);
}

/// A directory with this machine's programs, but with dnf in place of apt, and without Redis.
fn programs_of_another_distribution() -> tempfile::TempDir {
    let directory = tempfile::tempdir().unwrap();
    for program in std::fs::read_dir("/usr/bin").unwrap().flatten() {
        let name = program.file_name().to_string_lossy().into_owned();
        if !["apt", "dnf", "redis", "zypper"].iter().any(|hidden| name.starts_with(hidden)) {
            symlink(program.path(), directory.path().join(name)).unwrap();
        }
    }
    symlink("/bin/false", directory.path().join("dnf")).unwrap();
    directory
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        #[slow]
        pulls_use_the_proxy_and_the_local_cluster_does_not,
        an_existing_cluster_is_reached_through_the_proxy_unless_it_is_local,
        #[slow]
        without_apt_a_contract_with_packaged_programs_gets_the_official_images,
    ]
}
