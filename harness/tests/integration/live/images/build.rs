//! Builds layers and images in memory, and writes OCI layouts.

use gauntlet_cluster::host::{self, programs};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use std::io::Write;
use std::path::Path;
use tar::{EntryType, Header};

pub const MANIFEST: &str = "application/vnd.oci.image.manifest.v1+json";
pub const INDEX: &str = "application/vnd.oci.image.index.v1+json";

/// This machine's platform, as images name it.
pub const ARCHITECTURE: &str = if cfg!(target_arch = "aarch64") { "arm64" } else { "amd64" };

pub fn digest(bytes: &[u8]) -> String {
    format!("sha256:{}", Sha256::digest(bytes).iter().map(|byte| format!("{byte:02x}")).collect::<String>())
}

pub fn descriptor(media_type: &str, bytes: &[u8]) -> Value {
    json!({"mediaType": media_type, "digest": digest(bytes), "size": bytes.len()})
}

/// An image layer as a tar stream. Entry names are not validated, so tests can build malicious layers.
#[derive(Clone, Default)]
pub struct Layer(pub Vec<u8>);

impl Layer {
    /// A layer with a BusyBox shell, a few commands, and the user `app`.
    #[tokio::main(flavor = "current_thread")]
    pub async fn busybox() -> Self {
        host::ensure_busybox(false).await;
        let program = programs::find("busybox");
        live_test::require(program.is_some(), "needs busybox-static");
        let base = Self::default().file("bin/busybox", &std::fs::read(program.unwrap()).unwrap());
        let commands = ["sh", "cat", "grep", "httpd", "id", "nc", "sleep", "test", "touch"];
        let base =
            commands.iter().fold(base, |layer, name| layer.link(EntryType::Symlink, &format!("bin/{name}"), "busybox"));
        base.file("etc/passwd", b"app:x:1234:4321::/home/app:/bin/sh\n").file("etc/group", b"audio:x:29:app\n")
    }

    pub fn file(self, name: &str, content: &[u8]) -> Self {
        self.entry(name, content, |_| {})
    }

    pub fn link(self, kind: EntryType, name: &str, target: &str) -> Self {
        self.entry(name, b"", |header| {
            header.set_entry_type(kind);
            header.set_link_name_literal(target).unwrap();
        })
    }

    /// Appends PAX extended header records, which apply to the next entry.
    pub fn records(mut self, records: &[(&str, &[u8])]) -> Self {
        let mut builder = tar::Builder::new(Vec::new());
        builder.append_pax_extensions(records.iter().copied()).unwrap();
        self.0.extend(builder.get_ref());
        self
    }

    pub fn entry(mut self, name: &str, content: &[u8], change: impl FnOnce(&mut Header)) -> Self {
        let mut header = Header::new_gnu();
        header.as_old_mut().name[..name.len()].copy_from_slice(name.as_bytes());
        header.set_size(content.len() as u64);
        header.set_mode(0o755);
        change(&mut header);
        header.set_cksum();
        self.0.extend([header.as_bytes(), content].concat());
        self.0.resize(self.0.len().next_multiple_of(512), 0);
        self
    }
}

pub struct Image {
    pub manifest: Vec<u8>,
    /// The configuration, then the compressed layers.
    pub blobs: Vec<Vec<u8>>,
}

impl Image {
    pub fn from_layers(layers: &[Layer], config: Value) -> Self {
        let compressed = |layer: &Layer| {
            let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::none());
            encoder.write_all(&layer.0).and_then(|()| encoder.finish()).unwrap()
        };
        let root =
            json!({"type": "layers", "diff_ids": layers.iter().map(|layer| digest(&layer.0)).collect::<Vec<_>>()});
        let config = json!({"architecture": ARCHITECTURE, "os": "linux", "config": config, "rootfs": root});
        let blobs: Vec<_> =
            [config.to_string().into_bytes()].into_iter().chain(layers.iter().map(compressed)).collect();
        let layers: Vec<_> =
            blobs[1..].iter().map(|blob| descriptor("application/vnd.oci.image.layer.v1.tar+gzip", blob)).collect();
        let config = descriptor("application/vnd.oci.image.config.v1+json", &blobs[0]);
        let manifest = json!({"schemaVersion": 2, "mediaType": MANIFEST, "config": config, "layers": layers});
        Self { manifest: manifest.to_string().into_bytes(), blobs }
    }

    /// An image that cannot run, with one layer of this many KiB. Images with different names get different layers.
    pub fn with_data(name: &str, kibibytes: usize) -> Self {
        Self::from_layers(&[Layer::default().file(name, &vec![7; kibibytes << 10])], json!({}))
    }

    pub fn digest(&self) -> String {
        digest(&self.manifest)
    }

    /// Writes an OCI layout with this image into a new directory.
    pub fn save(&self, name: &str, directory: &Path) {
        std::fs::create_dir_all(directory.join("blobs/sha256")).unwrap();
        for blob in self.blobs.iter().chain([&self.manifest]) {
            std::fs::write(directory.join("blobs").join(digest(blob).replace(':', "/")), blob).unwrap();
        }
        let mut entry = descriptor(MANIFEST, &self.manifest);
        entry["annotations"] = json!({"org.opencontainers.image.ref.name": name});
        std::fs::write(directory.join("index.json"), json!({"schemaVersion": 2, "manifests": [entry]}).to_string())
            .unwrap();
    }
}
