//! Servers in Docker containers. Images are built from this machine's installed programs, so no registry is needed.
//! Containers and images are removed when the test ends.

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use gauntlet_cluster::host::programs;
use testcontainers::core::{BuildImageOptions, WaitFor};
use testcontainers::runners::{AsyncBuilder, AsyncRunner};
use testcontainers::{ContainerAsync, GenericBuildableImage, GenericImage, Image, ImageExt};
use tokio::runtime::Runtime;

use super::{free_port, require, require_docker, stdout_of, strings, wait_until};

/// A label on the containers of these tests, so that leftovers can be found if a test is killed.
const LABEL: &str = "gauntlet.test/contained";

/// Time that a server gets to exit after SIGTERM.
const STOP_TIMEOUT_SECONDS: i32 = 20;

/// Where a server stores its data.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Data {
    OnDisk,
    InMemory,
}

/// A server on loopback. Its container uses the host network, so the address stays the same if the container is
/// replaced.
pub struct Server {
    image: GenericImage,
    arguments: Vec<String>,
    port: u16,
    container: Option<ContainerAsync<GenericImage>>,
    runtime: Runtime,
}

impl Server {
    pub fn redis(data: Data) -> Self {
        let port = free_port();
        let appendonly = if data == Data::OnDisk { "yes" } else { "no" };
        let mut arguments = strings(&["redis-server", "--bind", "127.0.0.1", "--port", &port.to_string()]);
        arguments.extend(strings(&[
            "--dir",
            "/data",
            "--save",
            "",
            "--appendonly",
            appendonly,
            "--appendfsync",
            "always",
        ]));
        Self::start_new("redis-server", port, arguments, WaitFor::message_on_stdout("Ready to accept connections"))
    }

    pub fn nats() -> Self {
        let port = free_port();
        let mut arguments = strings(&["nats-server", "--addr", "127.0.0.1", "--port", &port.to_string()]);
        arguments.extend(strings(&["--jetstream", "--store_dir", "/data"]));
        Self::start_new("nats-server", port, arguments, WaitFor::message_on_stderr("Server is ready"))
    }

    fn start_new(program: &str, port: u16, arguments: Vec<String>, ready: WaitFor) -> Self {
        require_docker();
        require(&["redis-server", "nats-server"]);
        let runtime = Runtime::new().unwrap();
        let image = build(&runtime, &format!("gauntlet-test/{program}-{port}"), program).with_wait_for(ready);
        let mut server = Self { image, arguments, port, container: None, runtime };
        server.run();
        server
    }

    fn run(&mut self) {
        let request = self
            .image
            .clone()
            .with_cmd(self.arguments.clone())
            .with_network("host")
            .with_label(LABEL, std::process::id().to_string())
            .with_startup_timeout(Duration::from_secs(30));
        self.container = Some(self.runtime.block_on(request.start()).expect("the container starts"));
    }

    pub fn env(&self) -> Vec<(String, String)> {
        let variable = |name: &str, scheme: &str| (name.to_owned(), format!("{scheme}://127.0.0.1:{}", self.port));
        vec![variable("REDIS_URL", "redis"), variable("NATS_URL", "nats")]
    }

    /// Sends SIGTERM and waits for the server to exit.
    pub fn stop(&self) {
        let stopped = self.container().stop_with_timeout(Some(STOP_TIMEOUT_SECONDS));
        self.runtime.block_on(stopped).expect("the container stops");
        self.assert_ended();
    }

    /// Sends SIGKILL and waits for the server to exit. Uses `docker kill`, since the library always sends SIGTERM
    /// first.
    pub fn kill(&self) {
        stdout_of(Command::new("docker").args(["kill", "--signal", "KILL", self.container().id()]));
        wait_until("the server is dead", Duration::from_secs(10), || {
            if self.is_running() { Err("it runs".into()) } else { Ok(()) }
        });
        self.assert_ended();
    }

    fn assert_ended(&self) {
        assert!(!self.is_running(), "the server is still running");
        let reached = std::net::TcpStream::connect(("127.0.0.1", self.port));
        assert!(reached.is_err(), "another process listens on its port");
    }

    fn is_running(&self) -> bool {
        self.runtime.block_on(self.container().is_running()).expect("the engine answers")
    }

    /// Restarts a stopped or killed server with its data.
    pub fn start(&self) {
        self.runtime.block_on(self.container().start()).expect("the container starts again");
    }

    /// Replaces a stopped or killed server with an empty one.
    pub fn start_empty(&mut self) {
        let old = self.container.take().expect("a container");
        self.runtime.block_on(old.rm()).expect("the container is removed");
        self.run();
    }

    pub fn pause(&self) {
        self.runtime.block_on(self.container().pause()).expect("the container pauses");
    }

    pub fn unpause(&self) {
        self.runtime.block_on(self.container().unpause()).expect("the container resumes");
    }

    fn container(&self) -> &ContainerAsync<GenericImage> {
        self.container.as_ref().expect("a container")
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        if let Some(container) = self.container.take() {
            let _ = self.runtime.block_on(container.rm());
        }
        let _ = Command::new("docker")
            .args(["image", "rm", "--force", &format!("{}:{}", self.image.name(), self.image.tag())])
            .output();
    }
}

/// An image with one program, the libraries that it is linked with, and a place for its data.
///
/// The image is built without Docker's cache. Cached intermediate images are shared, so a test that removes its image
/// could delete them while another test is building ("failed to get digest").
fn build(runtime: &Runtime, image: &str, program: &str) -> GenericImage {
    let directory = tempfile::tempdir().unwrap();
    let root = directory.path().join("root");
    let path = programs::find(program).expect("the program is installed");
    copy(&path, &root.join("usr/bin").join(program));
    for library in libraries(&path) {
        copy(Path::new(&library), &root.join(library.trim_start_matches('/')));
    }
    std::fs::create_dir_all(root.join("data")).unwrap();
    std::fs::write(root.join("data/.keep"), "").unwrap();
    let made = GenericBuildableImage::new(image, "made")
        .with_dockerfile_string("FROM scratch\nCOPY root /\nENV PATH=/usr/bin\n")
        .with_file(&root, "root")
        .build_image_with(BuildImageOptions::new().with_no_cache(true));
    runtime.block_on(made).expect("the image is built")
}

/// The library paths that `ldd` lists; empty for a statically linked program.
fn libraries(program: &Path) -> Vec<String> {
    let output = Command::new("ldd").arg(program).output().expect("ldd starts");
    let stdout = String::from_utf8_lossy(&output.stdout).into_owned();
    let words = stdout.split_whitespace().filter(|word| word.starts_with('/') && Path::new(word).is_file());
    words.map(str::to_owned).collect()
}

/// Copies a file, following symlinks.
fn copy(from: &Path, to: &Path) {
    std::fs::create_dir_all(to.parent().unwrap()).unwrap();
    std::fs::copy(from, to).unwrap();
}
