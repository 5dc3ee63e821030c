//! Restores snapshots of etcd. The etcd images have no shell.

use crate::driver::restore::{Contents, Dump, EmptyServer, Files, Image, NotRestored, Restores};
use async_trait::async_trait;
use serde_json::{Value, json};

/// The magic number of a bbolt database, which is etcd's file format. It follows the header of the first page.
const MAGIC: [u8; 4] = 0xED0C_DAED_u32.to_le_bytes();

pub struct Snapshots;

#[async_trait]
impl Restores for Snapshots {
    fn dumps(&self, files: &Files) -> Vec<Dump> {
        Dump::of_each(files, "db", |bytes| bytes.get(16..20) == Some(&MAGIC[..]))
    }

    fn live_files(&self) -> &'static [&'static str] {
        &["/member/snap/db"]
    }

    /// Keeps the container alive by running an unused `etcd gateway`, since the image has no program such as `sleep`.
    fn container(&self) -> Value {
        json!({"command": ["etcd", "gateway", "start"]})
    }

    fn variables(&self) -> &'static [(&'static str, &'static str)] {
        &[("ETCD_ENDPOINTS", "http://127.0.0.1:2379")]
    }

    async fn restore(&self, server: &dyn EmptyServer) -> Result<Contents, NotRestored> {
        // `etcdutl` was added in etcd 3.5. Earlier releases restore with `etcdctl`.
        let has_etcdutl = server.run(Image::Store, &["etcdutl", "version"]).await.is_ok();
        let program = if has_etcdutl { "etcdutl" } else { "etcdctl" };
        let restore = [program, "snapshot", "restore", "/work/dump/db", "--data-dir=/work/data"];
        match server.run(Image::Store, &restore).await {
            Err(NotRestored::Unknown(why)) if why.contains("expected sha256") => return Err(NotRestored::Damaged(why)),
            // A direct copy of a member's database file has no checksum (etcd, "Disaster recovery"), and neither has a
            // truncated snapshot. Retry without the check, and treat the dump as damaged if that fails too.
            Err(NotRestored::Unknown(why)) if why.contains("missing hash") => {
                let unchecked = [&restore[..], &["--skip-hash-check"]].concat();
                server.run(Image::Store, &unchecked).await.map_err(|_| NotRestored::Damaged(why))?;
            }
            restored => restored?,
        }
        tokio::select! {
            contents = server.contents() => contents,
            Err(ended) = server.run(Image::Store, &["etcd", "--data-dir=/work/data"]) => Err(ended),
        }
    }
}
