//! Replays recordings of real kubelets against the nodes of an embedded cluster.
//!
//! Every file of `tests/golden` is a test. A test fails if a response differs from the recording. It also fails if a
//! difference listed in `known-differences.yaml` no longer occurs, so that the list only shrinks.
//!
//! - [`rules`]: what the format means, as pure functions
//! - [`client`], [`socket`]: requests, watches and WebSockets to the cluster
//! - [`replay`]: one file from its first step to its clean-up
//! - [`known`]: files that are not expected to match yet

mod client;
pub mod known;
mod replay;
pub mod rules;
mod socket;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use gauntlet_embedded::{Config, Handle, launch};
use live_test::{Failed, Test};
use tokio::runtime::Runtime;
use tokio::sync::Mutex;

use crate::support::{DEADLINE, kubernetes};
use client::Client;
use known::{Known, verdict};

const NODES: u8 = 4;

/// The cluster that all replays share. It is launched when the first replay needs it.
pub struct SharedCluster {
    runtime: Runtime,
    cluster: Mutex<Launched>,
    known: Known,
}

/// A failed launch is not retried: all replays get its error.
type Launched = Option<Result<Cluster, String>>;

struct Cluster {
    handle: Handle,
    client: Arc<Client>,
    _state: tempfile::TempDir,
}

/// Returns the shared cluster and one test for each recording. Call [`SharedCluster::clear`] after the tests have run.
pub fn shared() -> Result<(Arc<SharedCluster>, Vec<Test>), Failed> {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden");
    let mut files: Vec<PathBuf> =
        std::fs::read_dir(&directory)?.map(|entry| entry.map(|entry| entry.path())).collect::<Result<_, _>>()?;
    files.retain(|file| file.extension().is_some_and(|extension| extension == "json"));
    files.sort();
    let names: Vec<String> = files.iter().map(|file| stem(file)).collect();
    let shared = Arc::new(SharedCluster {
        runtime: tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?,
        cluster: Mutex::new(None),
        known: known::parse(&std::fs::read_to_string(directory.join("known-differences.yaml"))?, &names)?,
    });
    let tests = files.into_iter().map(|file| {
        let shared = shared.clone();
        Test::new(module_path!(), &stem(&file), move || {
            live_test::require_cluster();
            live_test::require_program("redis-server");
            shared.replay(&file)
        })
    });
    Ok((shared.clone(), tests.collect()))
}

fn stem(file: &Path) -> String {
    file.file_stem().unwrap_or_default().to_string_lossy().into_owned()
}

impl SharedCluster {
    fn replay(&self, file: &Path) -> Result<(), Failed> {
        let differences = self.runtime.block_on(async {
            let client = client(&mut *self.cluster.lock().await).await?;
            replay::differences(&client, file).await
        })?;
        Ok(verdict(&differences, self.known.get(&stem(file)))?)
    }

    /// Ends the cluster, if there is one.
    pub fn clear(&self) {
        self.runtime.block_on(async {
            if let Some(Ok(cluster)) = self.cluster.lock().await.take()
                && let Err(error) = cluster.handle.stop(DEADLINE).await
            {
                eprintln!("the cluster did not shut down gracefully: {error}");
            }
        });
    }
}

async fn client(cluster: &mut Launched) -> Result<Arc<Client>, Failed> {
    let launched = match cluster {
        Some(launched) => launched,
        None => cluster.insert(Cluster::launch().await.map_err(|error| error.message().unwrap_or("failed").to_owned())),
    };
    launched
        .as_ref()
        .map(|cluster| cluster.client.clone())
        .map_err(|error| format!("there is no cluster: {error}").into())
}

impl Cluster {
    async fn launch() -> Result<Self, Failed> {
        let state = tempfile::tempdir()?;
        let config = Config {
            state_dir: state.path().to_owned(),
            kubernetes: kubernetes::programs(),
            ..Config::new("golden", NODES)
        };
        let handle = launch(config, DEADLINE).await?;
        let client = Arc::new(Client::from_kubeconfig(handle.kubeconfig())?);
        Ok(Self { handle, client, _state: state })
    }
}
