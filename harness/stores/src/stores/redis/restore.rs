//! Restores RDB files. Each file holds one shard, which a single server can load.

use crate::driver::restore::{Contents, Dump, EmptyServer, Files, Image, NotRestored, Restores, run_script};
use async_trait::async_trait;

pub struct Snapshots;

#[async_trait]
impl Restores for Snapshots {
    /// If the backup contains append-only files, uses those and ignores the RDB files, which hold older data. Each
    /// append-only manifest, with the files beside it, is one dump.
    fn dumps(&self, files: &Files) -> Vec<Dump> {
        let manifests =
            files.iter().filter(|(path, content)| path.ends_with(".manifest") && content.starts_with(b"file "));
        let logs: Vec<Dump> = manifests.map(|(path, _)| append_only(files, path)).collect();
        if logs.is_empty() { Dump::of_each(files, "dump.rdb", is_snapshot) } else { logs }
    }

    fn live_files(&self) -> &'static [&'static str] {
        &["/dump.rdb", ".base.rdb", ".aof", ".manifest"]
    }

    fn programs(&self) -> &'static [&'static str] {
        &["redis-server", "valkey-server"]
    }

    fn variables(&self) -> &'static [(&'static str, &'static str)] {
        &[("REDIS_URL", "redis://127.0.0.1:6379")]
    }

    async fn restore(&self, server: &dyn EmptyServer) -> Result<Contents, NotRestored> {
        run_script(server, Image::Store, include_str!("restore.sh")).await?;
        server.contents().await
    }
}

fn is_snapshot(bytes: &[u8]) -> bool {
    bytes.starts_with(b"REDIS0") || bytes.starts_with(b"VALKEY0")
}

fn append_only(files: &Files, manifest: &str) -> Dump {
    let directory = manifest.trim_end_matches(|letter| letter != '/');
    let beside = files.iter().filter_map(|(path, bytes)| {
        let name = if path == manifest { "appendonly.aof.manifest" } else { path.strip_prefix(directory)? };
        Some((format!("appendonlydir/{name}"), bytes.clone()))
    });
    Dump { path: manifest.to_owned(), files: beside.collect() }
}
