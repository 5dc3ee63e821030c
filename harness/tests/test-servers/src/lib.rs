//! For tests only: real Redis, NATS, PostgreSQL and etcd servers on loopback, and the agent's clients that use them.
//! The servers use free ports and temporary directories. They are stopped when the test ends, even if it panics.
//! Starting a server whose programs are missing ends the test as ignored.

pub mod agent;
#[cfg(feature = "containers")]
pub mod contained;
pub mod etcd;
pub mod nats;
pub mod postgres;
pub mod redis;

use std::fs::File;
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::Once;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

use gauntlet_cluster::host::{self, programs, programs::Program};
use nix::sys::signal::Signal;
use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair};
use tempfile::TempDir;

/// Installs the store programs that a Gauntlet run would install. Then ends the current test as ignored if any of
/// `programs` is still missing.
pub fn require(programs: &[&str]) {
    static INSTALLED: Once = Once::new();
    INSTALLED.call_once(install);
    for missing in programs.iter().filter(|program| programs::find(program).is_none()) {
        live_test::require_program(missing);
    }
}

/// Ends the current test as ignored unless a Docker engine answers.
pub fn require_docker() {
    let engine = Command::new("docker").args(["version", "--format", "{{.Server.Version}}"]).output();
    live_test::require(engine.is_ok_and(|output| output.status.success()), "needs Docker");
}

/// Installs the stores' programs on a separate thread, since the test may already be inside a runtime.
fn install() {
    let stores = programs::REDIS.into_iter().chain(programs::NATS).chain(programs::POSTGRES).chain(programs::ETCD);
    let stores: Vec<Program> = stores.collect();
    let installing = std::thread::spawn(move || {
        let runtime = tokio::runtime::Runtime::new().unwrap();
        runtime.block_on(host::ensure_programs(&stores, false))
    });
    if let Err(error) = installing.join().unwrap() {
        eprintln!("{error}");
    }
}

/// The range of ports for test servers. It lies below the kernel's ephemeral ports (32768 and up by default), so that
/// an outgoing connection cannot take a chosen port before the server binds it.
const PORTS: std::ops::Range<u16> = 12_000..28_000;

/// A port that is currently unused and that this process has not handed out before.
pub fn free_port() -> u16 {
    static GIVEN: AtomicU32 = AtomicU32::new(0);
    let size = u32::from(PORTS.end - PORTS.start);
    // Each test process starts at a different offset in the range, so that concurrent processes rarely collide.
    let first = std::process::id().wrapping_mul(257) % size;
    (0..size)
        .map(|_| PORTS.start + ((first + GIVEN.fetch_add(1, Ordering::Relaxed)) % size) as u16)
        .find(|port| TcpListener::bind(("127.0.0.1", *port)).is_ok())
        .expect("a port is free")
}

/// A process that does not outlive its test.
pub struct Process {
    child: Child,
    name: String,
    log: PathBuf,
}

impl Process {
    /// Starts the program with its output logged in `directory`. It is also killed when the calling thread exits.
    pub fn start(name: &str, directory: &Path, program: &str, args: &[String], env: &[(String, String)]) -> Self {
        let log = directory.join(format!("{name}.log"));
        let output = File::options().create(true).append(true).open(&log).unwrap();
        let child = Command::new("setpriv")
            .args(["--pdeathsig", "KILL"])
            .arg(programs::find(program).unwrap_or_else(|| program.into()))
            .args(args)
            .envs(env.iter().cloned())
            .stdin(Stdio::null())
            .stdout(output.try_clone().unwrap())
            .stderr(output)
            .spawn()
            .unwrap_or_else(|error| panic!("{program} could not be started: {error}"));
        Self { child, name: name.into(), log }
    }

    /// The program's own PID, since `setpriv` execs it.
    pub fn id(&self) -> i32 {
        self.child.id() as i32
    }

    /// Sends SIGKILL and waits for the process to exit.
    pub fn kill(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }

    /// Sends SIGTERM and returns the exit code.
    pub fn terminate(&mut self) -> Option<i32> {
        self.signal(Signal::SIGTERM);
        self.child.wait().unwrap().code()
    }

    /// Sends SIGSTOP: the process keeps its connections but does not respond.
    pub fn freeze(&self) {
        self.signal(Signal::SIGSTOP);
    }

    pub fn thaw(&self) {
        self.signal(Signal::SIGCONT);
    }

    fn signal(&self, signal: Signal) {
        nix::sys::signal::kill(nix::unistd::Pid::from_raw(self.id()), signal).unwrap();
    }

    /// Waits for the process to exit.
    pub fn exit_code(&mut self) -> Option<i32> {
        wait_until(&format!("{} ends", self.name), Duration::from_secs(20), || self.ended().ok_or("it runs".into()))
    }

    /// The exit code, if the process has exited.
    pub fn ended(&mut self) -> Option<Option<i32>> {
        self.child.try_wait().unwrap().map(|status| status.code())
    }

    pub fn log(&self) -> String {
        std::fs::read_to_string(&self.log).unwrap_or_default()
    }

    pub fn assert_running(&mut self) {
        let ended = self.child.try_wait().unwrap();
        assert!(ended.is_none(), "{} ended with {ended:?}:\n{}", self.name, self.log());
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.kill();
        if std::thread::panicking() {
            let log = self.log();
            let tail: Vec<_> = log.lines().filter(|line| !line.starts_with('{')).collect();
            eprintln!("--- {} ---\n{}", self.name, tail[tail.len().saturating_sub(15)..].join("\n"));
        }
    }
}

/// Polls until `ask` succeeds. Panics with the last error when the deadline passes.
pub fn wait_until<T>(what: &str, deadline: Duration, mut ask: impl FnMut() -> Result<T, String>) -> T {
    let until = Instant::now() + deadline;
    loop {
        match ask() {
            Ok(answer) => return answer,
            Err(last) if Instant::now() >= until => {
                panic!("timed out after {deadline:?} waiting until {what}; last seen: {last}")
            }
            Err(_) => std::thread::sleep(Duration::from_millis(100)),
        }
    }
}

/// A CA and identities for servers and for clients, as PEM files.
pub struct Pki {
    directory: TempDir,
}

impl Pki {
    pub fn generate() -> Self {
        let directory = tempfile::tempdir().unwrap();
        let ca_key = KeyPair::generate().unwrap();
        let mut ca = CertificateParams::new(vec![]).unwrap();
        ca.distinguished_name.push(DnType::CommonName, "test CA");
        ca.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let pem = ca.self_signed(&ca_key).unwrap().pem();
        let issuer = Issuer::new(ca, ca_key);
        std::fs::write(directory.path().join("ca.crt"), pem).unwrap();
        // The server's certificate includes the IP address for redis-cli, which does not verify names, and for routes
        // between NATS servers.
        for (name, names) in [("server", vec!["localhost".into(), "127.0.0.1".into()]), ("client", vec![])] {
            let key = KeyPair::generate().unwrap();
            let mut certificate = CertificateParams::new(names).unwrap();
            certificate.distinguished_name.push(DnType::CommonName, name);
            let certificate = certificate.signed_by(&key, &issuer).unwrap();
            std::fs::write(directory.path().join(format!("{name}.crt")), certificate.pem()).unwrap();
            std::fs::write(directory.path().join(format!("{name}.key")), key.serialize_pem()).unwrap();
        }
        Self { directory }
    }

    pub fn file(&self, name: &str) -> String {
        self.directory.path().join(name).display().to_string()
    }

    /// The environment variables that give the agent the CA, the client certificate and the client key.
    pub fn env(&self, prefix: &str) -> Vec<(String, String)> {
        [("CA", "ca.crt"), ("CERT", "client.crt"), ("KEY", "client.key")]
            .into_iter()
            .map(|(end, file)| (format!("{prefix}_TLS_{end}"), self.file(file)))
            .collect()
    }
}

/// Runs a program, which must succeed, and returns its standard output.
#[track_caller]
pub fn stdout_of(command: &mut Command) -> String {
    let output = command.output().unwrap_or_else(|error| panic!("{command:?} could not be started: {error}"));
    assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).into_owned()
}

pub fn strings(args: &[&str]) -> Vec<String> {
    args.iter().map(|arg| (*arg).to_owned()).collect()
}

/// The response to a plain GET on loopback, including headers.
pub fn http_get(port: u16, path: &str) -> std::io::Result<String> {
    use std::io::{Read, Write};
    let mut stream = std::net::TcpStream::connect(("127.0.0.1", port))?;
    stream.set_read_timeout(Some(Duration::from_secs(2)))?;
    write!(stream, "GET {path} HTTP/1.0\r\nHost: localhost\r\n\r\n")?;
    let mut text = String::new();
    stream.read_to_string(&mut text)?;
    Ok(text)
}

/// Whether the gRPC health service on a loopback port reports `SERVING`. Panics if there is no response.
pub fn grpc_serving(port: u16) -> bool {
    use tonic_health::ServingStatus;
    use tonic_health::pb::HealthCheckRequest;
    use tonic_health::pb::health_client::HealthClient;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let answer = runtime.block_on(async {
        let endpoint = tonic::transport::Endpoint::from_shared(format!("http://127.0.0.1:{port}")).unwrap();
        let mut client = HealthClient::new(endpoint.connect().await.unwrap());
        client.check(HealthCheckRequest { service: String::new() }).await.unwrap()
    });
    answer.into_inner().status == ServingStatus::Serving as i32
}
