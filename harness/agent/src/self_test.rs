//! `agent self-test`: checks the basic services of a cluster from inside a pod: volumes, the API, DNS and Services.
//! Stops at the first step that fails.

use std::fs::{self, File};
use std::io::Write;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, anyhow, ensure};
use clap::Args;
use reqwest::{Certificate, Client};
use tokio::net::{TcpListener, TcpStream, lookup_host};
use tokio::time::{Instant, sleep, timeout};

const ACCOUNT: &str = "/var/run/secrets/kubernetes.io/serviceaccount";

/// How long each step is retried. A new cluster may still be starting its DNS and writing the rules of its Services.
const WORKS_WITHIN: Duration = Duration::from_secs(60);
const ANSWERS_WITHIN: Duration = Duration::from_secs(10);
const INTERVAL: Duration = Duration::from_millis(100);

#[derive(Args)]
pub struct SelfTestArgs {
    /// The name of a Service that selects this pod.
    service: String,
    /// The port of the Service and of this pod.
    port: u16,
    /// The directory of a volume.
    volume: PathBuf,
}

/// # Errors
/// A step has failed.
pub async fn run(SelfTestArgs { service, port, volume }: SelfTestArgs) -> Result<()> {
    let listener = TcpListener::bind((Ipv4Addr::UNSPECIFIED, port)).await.context("cannot listen")?;
    write(&volume.join("file")).context("cannot write to a volume")?;
    eventually(watch).await.context("cannot watch the API")?;
    let address = eventually(|| resolve(&service, port)).await.context("cannot resolve the name of a Service")?;
    eventually(|| reach(address, &listener)).await.context("cannot reach a Service")
}

/// Retries a step until it succeeds. After [`WORKS_WITHIN`], returns the error of the last attempt.
async fn eventually<T, F: Future<Output = Result<T>>>(step: impl Fn() -> F) -> Result<T> {
    let deadline = Instant::now() + WORKS_WITHIN;
    loop {
        let result = timeout(ANSWERS_WITHIN, step()).await.unwrap_or_else(|_| Err(anyhow!("there was no answer")));
        if result.is_ok() || Instant::now() >= deadline {
            return result;
        }
        sleep(INTERVAL).await;
    }
}

fn write(path: &Path) -> Result<()> {
    const CONTENT: &[u8] = b"written";
    let mut file = File::create(path)?;
    file.write_all(CONTENT)?;
    file.sync_all()?;
    ensure!(fs::read(path)? == CONTENT, "the file has another content");
    Ok(())
}

/// Checks that a watch works. It watches Roles, which rarely change, and gives no `resourceVersion`. Such a watch is
/// the most demanding one for the etcd behind the API server.
async fn watch() -> Result<()> {
    let read = |name: &str| fs::read_to_string(Path::new(ACCOUNT).join(name)).with_context(|| format!("no {name}"));
    let authorities = Certificate::from_pem_bundle(read("ca.crt")?.as_bytes())?;
    let client = Client::builder().no_proxy().tls_certs_only(authorities).build()?;
    let server = SocketAddr::new(std::env::var("KUBERNETES_SERVICE_HOST")?.parse()?, 443);
    let namespace = read("namespace")?;
    let url = format!("https://{server}/apis/rbac.authorization.k8s.io/v1/namespaces/{namespace}/roles?watch=1");
    let mut response = client.get(url).bearer_auth(read("token")?).send().await?.error_for_status()?;
    let first = response.chunk().await?.context("it ended without an event")?;
    let first = String::from_utf8_lossy(&first);
    ensure!(first.contains(r#""type":"ADDED""#), "its first event is {first}");
    Ok(())
}

async fn resolve(name: &str, port: u16) -> Result<SocketAddr> {
    lookup_host((name, port)).await?.next().context("it has no address")
}

async fn reach(service: SocketAddr, listener: &TcpListener) -> Result<()> {
    let _connection = TcpStream::connect(service).await?;
    listener.accept().await?;
    Ok(())
}
