//! Tests pulls with every kind of image name and credentials, and pulls from registries that misbehave.

use super::build::{ARCHITECTURE, INDEX, Image, MANIFEST, descriptor, digest};
use super::servers::Registry;
use super::{assert_says, layers, only_getting, run};
use crate::support::{Ended, Place};
use serde_json::json;
use std::collections::HashSet;
use std::io::Write;
use std::os::unix::fs::PermissionsExt;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

const PASSWORD: &str = "correct-horse-41";

/// The credentials of the user `ann`, as a line of the registry's htpasswd file and as encoded in a request.
const HTPASSWD: &str = "ann:$2y$04$abcdefghijklmnopqrstuuRehCozjqA11xHg4GZgFSKzqZyjZdMRS\n";
const BASIC: &str = "YW5uOmNvcnJlY3QtaG9yc2UtNDE=";

/// A test directory, and a registry with the image `shop/web:1`.
fn filled() -> (Place, Registry, Image) {
    let place = Place::new();
    let registry = Registry::start(&place, |_| {});
    let image = Image::with_data("web", 256);
    registry.push("1", &image);
    (place, registry, image)
}

/// Starts a run that pulls `HOST/shop/web` over plain HTTP. `version` is `:TAG` or `@DIGEST`.
fn pull(place: &Place, host: &str, version: &str) -> Ended {
    run(place, &only_getting(&format!("{host}/shop/web{version}")), &["--pull", "always", "--insecure-registry", host])
}

fn configure_docker(place: &Place, config: serde_json::Value) {
    place.write("docker/config.json", &config.to_string());
}

fn an_image_is_pulled_by_tag_by_digest_for_this_platform_and_from_a_mirror() {
    let (place, registry, image) = filled();
    let other = Image::with_data("other", 1);
    let host = &registry.host;
    let pulled = format!("{} from the registry {}", image.digest(), registry.host);
    assert_says(&pull(&place, host, ":1"), 3, &[&pulled]);
    assert_says(&pull(&place, host, &format!("@{}", image.digest())), 3, &[&pulled]);

    registry.push("other", &other);
    let manifests = [(&other, "s390x"), (&image, ARCHITECTURE)].map(|(image, architecture)| {
        let mut entry = descriptor(MANIFEST, &image.manifest);
        entry["platform"] = json!({"os": "linux", "architecture": architecture});
        entry
    });
    let index = json!({"schemaVersion": 2, "mediaType": INDEX, "manifests": manifests}).to_string();
    registry.put("shop/web", "all", INDEX, index.as_bytes(), &[]);
    assert_says(&pull(&place, host, ":all"), 3, &[&format!("{} from the registry", digest(index.as_bytes()))]);
    assert_eq!(layers(&place), 1, "the other platform is not pulled");

    let mirror = format!("127.0.0.1:1={host}");
    let options = ["--pull", "always", "--insecure-registry", host, "--registry-mirror", &mirror];
    assert_says(&run(&place, &only_getting("127.0.0.1:1/shop/web:1"), &options), 3, &[&pulled]);
}

fn a_tag_that_does_not_exist_fails_with_the_words_of_the_registry() {
    let (place, registry, _) = filled();
    assert_says(&pull(&place, &registry.host, ":2"), 1, &["web does not start", "says: manifest unknown"]);
}

fn a_password_comes_from_a_pull_secret_or_from_docker_and_reaches_no_report() {
    let (place, _, _) = filled();
    std::fs::write(place.path("htpasswd"), HTPASSWD).unwrap();
    let auth = json!({"htpasswd": {"realm": "shop", "path": place.path("htpasswd")}});
    let registry = Registry::start(&place, |config| config["auth"] = auth);
    let host = registry.host.as_str();
    let pulled = format!("from the registry {}", registry.host);
    assert_says(&pull(&place, host, ":1"), 3, &["wants credentials", "docker login", "--stubs"]);

    let mut objects = only_getting(&format!("{host}/shop/web:1"));
    let credentials = json!({"auths": {host: {"auth": BASIC}}});
    objects[0]["spec"]["template"]["spec"]["imagePullSecrets"] = json!([{"name": "login"}]);
    objects.push(json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "login"},
        "type": "kubernetes.io/dockerconfigjson", "stringData": {".dockerconfigjson": credentials.to_string()}}));
    assert_says(&run(&place, &objects, &["--pull", "always", "--insecure-registry", host]), 3, &[&pulled]);

    configure_docker(&place, json!({"auths": {host: {"username": "ann", "password": "wrong"}}}));
    assert_says(&pull(&place, host, ":1"), 3, &["refuses the credentials"]);
    configure_docker(&place, credentials);
    assert_says(&pull(&place, host, ":1"), 3, &[&pulled]);

    let helper = place.path("docker-credential-shop");
    let script = format!("#!/bin/sh\nread -r host\necho '{}'\n", json!({"Username": "ann", "Secret": PASSWORD}));
    std::fs::write(&helper, script).unwrap();
    std::fs::set_permissions(&helper, std::fs::Permissions::from_mode(0o755)).unwrap();
    configure_docker(&place, json!({"credHelpers": {host: "shop"}}));
    let objects = only_getting(&format!("{host}/shop/web:1"));
    let mut command = super::start(&place, &objects, &["--pull", "always", "--insecure-registry", host]);
    command.env("PATH", format!("{}:{}", place.directory.path().display(), std::env::var("PATH").unwrap()));
    assert_says(&crate::support::finish(&mut command), 3, &[&pulled]);

    let mut search = std::process::Command::new("grep");
    let found = search.args(["-rlF", "-e", PASSWORD, "-e", BASIC]).arg(place.path("reports")).output().unwrap();
    assert_eq!(found.status.code(), Some(1), "{}", String::from_utf8_lossy(&found.stdout));
}

fn a_token_is_fetched_from_the_service_that_the_registry_names() {
    let (place, registry, _) = filled();
    let host = registry.front(|head, response, client| {
        let realm = format!("Bearer realm=\"http://{}/token\",service=\"shop\"", client.local_addr().unwrap());
        let _ = match head {
            _ if head.contains("Bearer granted") => client.write_all(&response),
            _ if head.starts_with("GET /token") && head.contains(BASIC) => {
                write!(client, "HTTP/1.1 200 OK\r\nconnection: close\r\n\r\n{}", json!({"token": "granted"}))
            }
            _ => write!(client, "HTTP/1.1 401 Unauthorized\r\nconnection: close\r\nwww-authenticate: {realm}\r\n\r\n"),
        };
    });
    assert_says(&pull(&place, &host, ":1"), 3, &["its token service gave no token"]);
    configure_docker(&place, json!({"auths": {&host: {"auth": BASIC}}}));
    assert_says(&pull(&place, &host, ":1"), 3, &[&format!("from the registry {host}")]);
}

fn a_private_authority_and_plain_http_are_used_only_where_they_are_allowed() {
    let (place, plain, _) = filled();
    let certified = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
    std::fs::write(place.path("ca.pem"), certified.cert.pem()).unwrap();
    std::fs::write(place.path("key.pem"), certified.signing_key.serialize_pem()).unwrap();
    let tls = json!({"certificate": place.path("ca.pem"), "key": place.path("key.pem")});
    let private = Registry::start(&place, |config| config["http"]["tls"] = tls);
    for (host, options, says) in [
        (&plain.host, &[][..], "does not speak TLS"),
        (&private.host, &[], "certificate"),
        (&private.host, &["--registry-ca", "ca.pem"], "from the registry"),
    ] {
        let options = [&["--pull", "always"], options].concat();
        assert_says(&run(&place, &only_getting(&format!("{host}/shop/web:1")), &options), 3, &[says]);
    }
}

fn a_download_that_breaks_off_or_lies_leaves_nothing_and_a_slow_one_shows_progress() {
    let (place, registry, image) = filled();
    let layer = digest(&image.blobs[1]);
    let middle = image.blobs[1].len() / 2;
    let front = |change: fn(&mut Vec<u8>, usize, &mut std::net::TcpStream)| {
        let layer = layer.clone();
        registry.front(move |head, mut response, client| {
            if head.contains(&layer) {
                change(&mut response, middle, client);
            }
            let _ = client.write_all(&response);
        })
    };
    let breaks_off = front(|response, middle, _| match response.starts_with(b"HTTP/1.1 206") {
        true => *response = b"HTTP/1.0 404 Not Found\r\n\r\n".into(),
        false => response.truncate(middle),
    });
    for host in [breaks_off, front(|response, middle, _| response[middle] ^= 1)] {
        assert_says(&pull(&place, &host, ":1"), 3, &[&format!("web:1: not run: layer {layer}")]);
        assert_eq!(layers(&place), 0);
    }
    let slow = front(|response, middle, client| {
        let _ = client.write_all(response.drain(..middle).as_slice());
        // Stall the download for longer than the interval between progress messages.
        std::thread::sleep(Duration::from_secs(7));
    });
    assert_says(&pull(&place, &slow, ":1"), 3, &["getting images: 0.1 of 0.3 MB", "from the registry"]);
}

fn every_request_of_a_pull_may_fail_once() {
    let (place, registry, image) = filled();
    let layer = digest(&image.blobs[1]);
    let seen = Arc::new(Mutex::new(HashSet::new()));
    let host = registry.front(move |head, response, client| {
        let path = head.split(' ').nth(1).unwrap();
        let mut seen = seen.lock().unwrap();
        // The first token expires once the download of the layer has been interrupted.
        let token = if seen.iter().any(|path: &String| path.contains(&layer)) { "second" } else { "first" };
        let is_first = seen.insert(path.to_owned());
        let realm = format!("Bearer realm=\"http://{}/token\"", client.local_addr().unwrap());
        let _ = match is_first {
            true if path.contains(&layer) => client.write_all(&response[..response.len() / 2]),
            true if path.contains("/blobs/") => Ok(()),
            true if path.contains("/manifests/") => write!(client, "HTTP/1.0 429 Later\r\nretry-after: 2\r\n\r\n"),
            true => write!(client, "HTTP/1.0 503 Busy\r\n\r\n"),
            _ if path.starts_with("/token") => {
                write!(client, "HTTP/1.0 200 OK\r\n\r\n{}", json!({"access_token": token}))
            }
            _ if head.contains(&format!("Bearer {token}")) => client.write_all(&response),
            _ => write!(client, "HTTP/1.0 401 Unauthorized\r\nwww-authenticate: {realm}\r\n\r\n"),
        };
    });
    let started = Instant::now();
    let ended = pull(&place, &host, ":1");
    assert_says(&ended, 3, &["429; trying again in 2.0 s", &format!("{} from the registry", image.digest())]);
    assert_eq!(ended.stderr.matches("trying again").count(), 5, "{}", ended.stderr);
    assert!(started.elapsed() > Duration::from_secs(2));
}

fn nothing_runs_in_place_of_an_image_whose_registry_is_busy() {
    let place = Place::new();
    let registry = Registry::start(&place, |_| {});
    let host = registry.front(|_, _, client| drop(write!(client, "HTTP/1.0 429 Later\r\nretry-after: 900\r\n\r\n")));
    let objects = [super::deployment("cache", json!({"image": format!("{host}/library/redis:7")}))];
    let ended = run(&place, &objects, &["--pull", "always", "--insecure-registry", &host, "--stubs"]);
    assert_says(&ended, 3, &["cannot run the image", "HTTP status 429, and it asks to wait 900 s"]);
}

fn a_server_to_which_a_registry_redirects_gets_no_password() {
    let (place, registry, _) = filled();
    let storage = registry.front(|head, response, client| match head.contains(BASIC) {
        true => drop(write!(client, "HTTP/1.0 400 Bad Request\r\n\r\n")),
        false => drop(client.write_all(&response)),
    });
    let host = registry.front(move |head, _, client| {
        let path = head.split(' ').nth(1).unwrap();
        let _ = match head.contains(BASIC) {
            true => write!(client, "HTTP/1.0 307 Elsewhere\r\nlocation: http://{storage}{path}\r\n\r\n"),
            false => write!(client, "HTTP/1.0 401 Unauthorized\r\nwww-authenticate: Basic\r\n\r\n"),
        };
    });
    configure_docker(&place, json!({"auths": {&host: {"auth": BASIC}}}));
    assert_says(&pull(&place, &host, ":1"), 3, &["from the registry"]);
}

fn a_manifest_with_another_digest_is_refused() {
    let (place, registry, image) = filled();
    let other = Image::with_data("other", 1).manifest;
    let host =
        registry.front(move |_, _, client| drop(client.write_all(&[b"HTTP/1.0 200 OK\r\n\r\n", &other[..]].concat())));
    assert_says(&pull(&place, &host, &format!("@{}", image.digest())), 3, &["sent a wrong manifest"]);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        every_request_of_a_pull_may_fail_once,
        nothing_runs_in_place_of_an_image_whose_registry_is_busy,
        a_server_to_which_a_registry_redirects_gets_no_password,
        a_manifest_with_another_digest_is_refused,
        an_image_is_pulled_by_tag_by_digest_for_this_platform_and_from_a_mirror,
        a_tag_that_does_not_exist_fails_with_the_words_of_the_registry,
        a_password_comes_from_a_pull_secret_or_from_docker_and_reaches_no_report,
        a_token_is_fetched_from_the_service_that_the_registry_names,
        a_private_authority_and_plain_http_are_used_only_where_they_are_allowed,
        a_download_that_breaks_off_or_lies_leaves_nothing_and_a_slow_one_shows_progress,
    ]
}
