//! Runs Debian's `docker-registry` on loopback, and a reverse proxy that adds a token service or faults to it.

use super::build::{Image, MANIFEST, digest};
use crate::support::Place;
use gauntlet_cluster::host::{self, programs::Program};
use serde_json::{Value, json};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::process::{Child, Command, Stdio};

pub struct Registry {
    pub host: String,
    process: Child,
}

impl Registry {
    /// Starts a registry. Registries with the same `place` share their storage, and so have the same images. `change`
    /// may edit the registry's configuration.
    #[tokio::main(flavor = "current_thread")]
    pub async fn start(place: &Place, change: impl FnOnce(&mut Value)) -> Self {
        live_test::require_root();
        host::ensure_programs(&[Program::new("docker-registry", "docker-registry")], false).await.unwrap();
        let storage = json!({"filesystem": {"rootdirectory": place.path("registry")}});
        let mut config = json!({"version": "0.1", "storage": storage, "http": {"addr": "127.0.0.1:0"}});
        change(&mut config);
        std::fs::write(place.path("registry.yaml"), config.to_string()).unwrap();
        let mut command = Command::new("docker-registry");
        command.arg("serve").arg(place.path("registry.yaml")).stdout(Stdio::null()).stderr(Stdio::piped());
        let mut process = command.spawn().unwrap();
        let mut log = BufReader::new(process.stderr.take().unwrap()).lines().map_while(Result::ok);
        let address = |line: String| Some(line.split_once("listening on ")?.1.split(['"', ',']).next()?.to_owned());
        let host = log.find_map(address).expect("the registry listens");
        std::thread::spawn(move || log.for_each(drop));
        Self { host, process }
    }

    /// Pushes an image as `shop/web:TAG`.
    pub fn push(&self, tag: &str, image: &Image) {
        self.put("shop/web", tag, MANIFEST, &image.manifest, &image.blobs);
    }

    #[tokio::main(flavor = "current_thread")]
    pub async fn put(&self, name: &str, tag: &str, media_type: &str, manifest: &[u8], blobs: &[Vec<u8>]) {
        let client = reqwest::Client::builder().no_proxy().build().unwrap();
        let repository = format!("http://{}/v2/{name}", self.host);
        for blob in blobs {
            let begun = client.post(format!("{repository}/blobs/uploads/")).send().await.unwrap();
            let upload = format!("{}&digest={}", begun.headers()["location"].to_str().unwrap(), digest(blob));
            client.put(upload).body(blob.clone()).send().await.unwrap().error_for_status().unwrap();
        }
        let request = client.put(format!("{repository}/manifests/{tag}")).header("content-type", media_type);
        request.body(manifest.to_vec()).send().await.unwrap().error_for_status().unwrap();
    }

    /// Starts a reverse proxy for the registry and returns its `host:port`. For each request, the proxy calls `answer`
    /// with the request's head, the registry's response and the client's socket. `answer` writes the reply.
    pub fn front(&self, answer: impl Fn(&str, Vec<u8>, &mut TcpStream) + Clone + Send + 'static) -> String {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let registry = self.host.clone();
        let host = listener.local_addr().unwrap().to_string();
        let serve = move |mut client: TcpStream| {
            let lines = BufReader::new(&client).lines().map_while(Result::ok).take_while(|line| !line.is_empty());
            let head: String = lines.map(|line| line + "\r\n").collect();
            let mut registry = TcpStream::connect(&registry)?;
            let mut response = Vec::new();
            if !head.is_empty() {
                write!(registry, "{head}connection: close\r\n\r\n")?;
                registry.read_to_end(&mut response)?;
                answer(&head, response, &mut client);
            }
            std::io::Result::Ok(())
        };
        std::thread::spawn(move || {
            for client in listener.incoming().flatten() {
                let serve = serve.clone();
                std::thread::spawn(move || serve(client));
            }
        });
        host
    }
}

impl Drop for Registry {
    fn drop(&mut self) {
        let _ = self.process.kill().and_then(|()| self.process.wait());
    }
}
