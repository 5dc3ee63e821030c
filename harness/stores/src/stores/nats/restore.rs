//! Restores snapshots of streams through JetStream's API, all into one server.

use crate::driver::restore::{Contents, Dump, EmptyServer, Files, Image, NotRestored, Restores};
use async_trait::async_trait;
use gauntlet_cluster::images::PROGRAM;
use serde_json::{Value, json};

const URL: &str = "nats://127.0.0.1:4222";

/// The magic bytes of an S2 stream.
const MAGIC: &[u8] = b"\xff\x06\x00\x00S2sTwO";

/// Words in a server's error that mean that the archive is damaged.
const DAMAGE_WORDS: [&str; 4] = ["EOF", "corrupt", "checksum", "crc"];

pub struct Snapshots;

#[async_trait]
impl Restores for Snapshots {
    fn dumps(&self, files: &Files) -> Vec<Dump> {
        let mut streams = Files::new();
        let mut paths = Vec::new();
        for (path, mut saved) in files.iter().filter_map(|(path, bytes)| Some((path, description(bytes)?))) {
            let directory = path.trim_end_matches(|letter| letter != '/');
            let archive = files.iter().find(|(path, bytes)| path.starts_with(directory) && bytes.starts_with(MAGIC));
            let Some((_, archive)) = archive else { continue };
            let name = saved["config"]["name"].as_str().unwrap_or_default().to_owned();
            reset_limits(&mut saved["config"]);
            streams.insert(format!("{name}/backup.json"), saved.to_string().into_bytes());
            streams.insert(format!("{name}/stream.tar.s2"), archive.clone());
            paths.push(directory);
        }
        Vec::from_iter((!paths.is_empty()).then(|| Dump { path: paths.join(", "), files: streams }))
    }

    fn supplies_parts(&self) -> bool {
        true
    }

    /// Passes only `args`, since the image may contain no program other than its entrypoint, the NATS server.
    fn container(&self) -> Value {
        json!({"args": ["--jetstream", "--store_dir", "/work/data", "--addr", "127.0.0.1"]})
    }

    fn variables(&self) -> &'static [(&'static str, &'static str)] {
        &[("NATS_URL", URL)]
    }

    async fn restore(&self, server: &dyn EmptyServer) -> Result<Contents, NotRestored> {
        // Waits for the server.
        server.contents().await?;
        match server.run(Image::Agent, &[PROGRAM, "agent", "nats", "account", "restore", "/work/dump"]).await {
            Ok(()) => server.contents().await,
            Err(NotRestored::Unknown(why)) if DAMAGE_WORDS.iter().any(|symptom| why.contains(symptom)) => {
                Err(NotRestored::Damaged(why))
            }
            Err(other) => Err(other),
        }
    }
}

/// Parses a stream's metadata file, which holds its configuration and state and lies next to its archive.
fn description(bytes: &[u8]) -> Option<Value> {
    serde_json::from_slice(bytes)
        .ok()
        .filter(|info: &Value| info["config"]["name"].is_string() && info["state"].is_object())
}

/// Resets the stream settings that depend on the original cluster or disk, or that would expire messages before they
/// are read back.
fn reset_limits(config: &mut Value) {
    config["num_replicas"] = json!(1);
    config["placement"] = Value::Null;
    config["max_bytes"] = json!(-1);
    config["max_age"] = json!(0);
}
