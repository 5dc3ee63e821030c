//! The volumes of a pod, from their specification to what containers mount.
//!
//! - [`payload`], `trust_bundles`, `write`: files of ConfigMap, Secret, downward API and projected volumes
//! - `pvc`, [`host_path`]: persistent volumes and files of the node
//! - [`attached`]: which pods use the volumes that attach to one node at a time
//! - `safe_paths`, [`binds`]: safe resolution of paths that pods can change
//! - `ownership`: `fsGroup`
//! - [`synced`]: what persistent volumes keep when their node loses power
//! - `coalesced`: lets concurrent syncs share one pass over the files
//! - `processes`: finds files that are memory-mapped, or open with `O_SYNC`

pub mod attached;
pub mod binds;
mod coalesced;
pub mod host_path;
mod ownership;
pub mod payload;
mod processes;
mod pvc;
mod safe_paths;
pub mod synced;
mod trust_bundles;
mod write;

use std::collections::HashMap;
use std::fs;
use std::io::{self, ErrorKind};
use std::os::fd::OwnedFd;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

use embedded_apimachinery::object;
use embedded_apimachinery::quantity::Quantity;
use embedded_apimachinery::{Object, pod_resources};
use nix::errno::Errno;
use nix::mount::{MntFlags, MsFlags, mount, umount2};
use nix::sys::stat::Mode;
use rustix::fs::{OFlags, ResolveFlags, openat2};
use serde_json::{Value, json};

use binds::Binds;
use host_path::HostPaths;
use payload::{Payload, Sources};
pub use pvc::has_unbound_pvc;
use safe_paths::Links;
use synced::SyncedFiles;

/// The volumes of one pod.
pub struct Volumes {
    node: String,
    host_paths: HostPaths,
    synced: Arc<SyncedFiles>,
    /// The directory of the volumes that belong to this pod alone.
    directory: PathBuf,
    binds: Binds,
    fs_group: Option<u32>,
    /// By name.
    mounted: HashMap<String, Volume>,
    /// The files that were last written to each volume, and their generation, by volume name. A volume whose files have
    /// not changed is not rewritten.
    written: HashMap<String, (Payload, u64)>,
    /// The file systems that are mounted for this pod: images, and `emptyDir` volumes with `medium: Memory`.
    file_systems: Vec<PathBuf>,
}

/// A volume that containers can mount.
#[derive(Clone, Debug)]
pub struct Volume {
    /// A path whose target no pod can change.
    pub path: PathBuf,
    /// No container may write to it, whatever its `volumeMounts` say.
    pub read_only: bool,
    /// Whether the volume keeps only synced data when its node loses power.
    pub needs_syncs: bool,
}

/// The text of the `FailedMount` Event for a volume that cannot be mounted.
#[derive(Debug, PartialEq, Eq)]
pub struct Failure {
    pub message: String,
}

impl Failure {
    fn new(volume: &str, why: impl std::fmt::Display) -> Self {
        Self { message: format!("MountVolume.SetUp failed for volume \"{volume}\" : {why}") }
    }
}

impl Volumes {
    /// `directory` is for the volumes of this pod alone, `mounts` for its bind mounts.
    pub fn new(
        node: &str,
        pod: &Value,
        host_paths: HostPaths,
        synced: Arc<SyncedFiles>,
        directory: PathBuf,
        mounts: PathBuf,
    ) -> Self {
        Self {
            node: node.to_owned(),
            host_paths,
            synced,
            directory,
            binds: Binds::new(mounts),
            fs_group: object::int_at(pod, "/spec/securityContext/fsGroup").and_then(|gid| u32::try_from(gid).ok()),
            mounted: HashMap::new(),
            written: HashMap::new(),
            file_systems: Vec::new(),
        }
    }

    /// Sets up every volume that is not mounted yet.
    pub fn mount_all(&mut self, sources: &Sources<'_>) -> Result<(), Failure> {
        for volume in object::list_at(sources.pod, "/spec/volumes") {
            let name = object::str_at(volume, "/name");
            if !self.mounted.contains_key(name) && !is_unused_configuration(sources.pod, volume) {
                let mounted = self.mount_one(name, volume, sources).map_err(|why| Failure::new(name, why))?;
                self.mounted.insert(name.to_owned(), mounted);
            }
        }
        Ok(())
    }

    /// Rewrites volumes whose sources changed. A volume whose source is unreadable keeps its old files, as on a
    /// kubelet.
    pub fn refresh(&mut self, sources: &Sources<'_>) -> Result<(), Failure> {
        for volume in object::list_at(sources.pod, "/spec/volumes") {
            let name = object::str_at(volume, "/name");
            if !self.mounted.contains_key(name) {
                continue;
            }
            if let Some(Ok(payload)) = payload::for_volume(volume, sources) {
                self.write_payload(name, payload).map_err(|why| Failure::new(name, why))?;
            }
        }
        Ok(())
    }

    pub fn get(&self, name: &str) -> Option<&Volume> {
        self.mounted.get(name)
    }

    /// The beginning of a regular file in a volume. No link that a container has made leads out of the volume.
    pub fn read(&self, volume: &str, path: &str) -> io::Result<String> {
        const LIMIT: u64 = 1 << 20;
        let root = safe_paths::directory(&self.get(volume).ok_or(ErrorKind::NotFound)?.path)?;
        let flags = OFlags::RDONLY | OFlags::NONBLOCK | OFlags::CLOEXEC;
        let file = fs::File::from(openat2(root, path, flags, rustix::fs::Mode::empty(), ResolveFlags::BENEATH)?);
        if !file.metadata()?.is_file() {
            return Err(ErrorKind::InvalidInput.into());
        }
        io::read_to_string(io::Read::take(file, LIMIT))
    }

    /// Bind-mounts a `subPath` of a volume at a path that no pod can change, and returns that path. Missing directories
    /// are created with the permissions of the volume. `user` identifies the container and its `volumeMounts` entry, so
    /// that a restart of the container replaces the earlier bind mount.
    pub fn sub_path(&self, volume: &Volume, sub_path: &str, user: &str) -> io::Result<PathBuf> {
        let root = safe_paths::directory(&volume.path)?;
        let mode = Mode::from_bits_truncate(fs::metadata(&volume.path)?.mode() & 0o7777);
        let found = safe_paths::find_or_make(&root, Path::new(sub_path), Links::Beneath, mode);
        let found = found.map_err(|error| match error.raw_os_error().map(Errno::from_raw) {
            Some(Errno::EXDEV | Errno::ELOOP) => {
                io::Error::other(format!("subPath {sub_path:?} leads out of the volume"))
            }
            _ => error,
        })?;
        self.binds.bind(&format!("path_{user}"), &found)
    }

    /// Removes the pod's own volumes. Continues after errors and returns them.
    pub fn unmount_all(&mut self) -> Vec<io::Error> {
        let mut errors = self.release_mounts();
        self.mounted.clear();
        errors.extend(removal_error(fs::remove_dir_all(&self.directory)));
        errors
    }

    /// Handles a power loss: of the pod's own volumes only disk-backed `emptyDir`s remain. Continues after errors and
    /// returns them.
    pub fn lose_power(&mut self, pod: &Value) -> Vec<io::Error> {
        let mut errors = self.release_mounts();
        let on_disk =
            |volume: &&Value| volume.get("emptyDir").is_some_and(|empty| object::str_at(empty, "/medium") != "Memory");
        let kept: Vec<&str> =
            object::list_at(pod, "/spec/volumes").iter().filter(on_disk).map(|v| object::str_at(v, "/name")).collect();
        for name in self.mounted.drain().map(|(name, _)| name).filter(|name| !kept.contains(&name.as_str())) {
            errors.extend(removal_error(fs::remove_dir_all(self.directory.join(&name))));
        }
        self.written.clear();
        errors
    }

    fn release_mounts(&mut self) -> Vec<io::Error> {
        let mut errors = self.binds.release_all();
        for path in self.file_systems.drain(..) {
            errors.extend(umount2(&path, MntFlags::MNT_DETACH).err().map(io::Error::from));
        }
        errors
    }

    fn mount_one(&mut self, name: &str, volume: &Value, sources: &Sources<'_>) -> Result<Volume, String> {
        if let Some(payload) = payload::for_volume(volume, sources) {
            let path = self.write_payload(name, payload?).map_err(|error| error.to_string())?;
            for inner in mounted_within(name, sources.pod) {
                fs::create_dir_all(path.join(&inner))
                    .map_err(|error| format!("create {}: {error}", inner.display()))?;
            }
            return Ok(Volume { path, read_only: true, needs_syncs: false });
        }
        if let Some(image) = volume["image"]["reference"].as_str() {
            let path = self.image(name, &(sources.layers)(image)?).map_err(|error| error.to_string())?;
            return Ok(Volume { path, read_only: true, needs_syncs: false });
        }
        let path = if let Some(spec) = volume.get("emptyDir") {
            self.empty_dir(name, spec, sources.pod).map_err(|error| error.to_string())?
        } else if let Some(spec) = volume.get("hostPath") {
            self.bind(name, &self.host_paths.open(&self.node, spec)?)?
        } else if let Some(volume) = pvc::persistent_volume(sources.store, sources.pod, volume) {
            let volume = volume?;
            let path = self.persistent(name, &volume)?;
            // A volume that many nodes can use is a network file system, whose server does not lose power.
            let is_disk = attached::is_to_one_pod(object::list_at(&volume, "/spec/accessModes")).is_some();
            return Ok(Volume { needs_syncs: is_disk && self.attach(&path), path, read_only: false });
        } else if let Some(spec) = volume.get("csi") {
            return Err(not_registered(object::str_at(spec, "/driver")));
        } else {
            let kind = volume.as_object().into_iter().flat_map(|volume| volume.keys()).find(|key| *key != "name");
            return Err(unsupported(&format!("volumes of the type {}", kind.map_or("", String::as_str))));
        };
        Ok(Volume { path, read_only: false, needs_syncs: false })
    }

    fn bind(&self, name: &str, source: &OwnedFd) -> Result<PathBuf, String> {
        self.binds.bind(&format!("volume_{name}"), source).map_err(|error| error.to_string())
    }

    /// Sets up a PersistentVolume, and returns its path. `fsGroup` is applied to a `local` volume, but not to a
    /// `hostPath` volume, whose files belong to the node.
    fn persistent(&self, name: &str, volume: &Object) -> Result<PathBuf, String> {
        if let Some(spec) = volume.pointer("/spec/hostPath") {
            let path = PathBuf::from(object::str_at(spec, "/path"));
            return match self.host_paths.is_provisioned(&path) {
                true => fs::create_dir_all(&path).map(|()| path).map_err(|error| error.to_string()),
                false => self.bind(name, &self.host_paths.open(&self.node, spec)?),
            };
        }
        if let Some(spec) = volume.pointer("/spec/local") {
            let spec = json!({"path": spec["path"], "type": "DirectoryOrCreate"});
            let path = self.bind(name, &self.host_paths.open(&self.node, &spec)?)?;
            self.apply_fs_group(&path).map_err(|error| error.to_string())?;
            return Ok(path);
        }
        Err(unsupported(&format!(
            "the PersistentVolume {}, which is neither a directory of a node nor local",
            object::name(volume)
        )))
    }

    /// Starts to track the volume's synced data, and returns whether the volume now loses unsynced data on power loss.
    /// The machine's real files are never tracked, because they do not belong to the cluster.
    fn attach(&self, path: &Path) -> bool {
        if self.host_paths.are_of_machine() && !self.host_paths.is_provisioned(path) {
            return false;
        }
        let attached = self.synced.attach(&self.node, path);
        if let Err(error) = &attached {
            tracing::warn!("{} will keep unsynced data after a power loss: {error}", path.display());
        }
        attached.is_ok()
    }

    fn write_payload(&mut self, name: &str, payload: Payload) -> io::Result<PathBuf> {
        let root = self.directory.join(name);
        let generation = match self.written.get(name) {
            Some((old, _)) if *old == payload => return Ok(root),
            Some((_, generation)) => generation + 1,
            None => 1,
        };
        // Volume names have no dot, so this cannot collide with another volume.
        let staging = self.directory.join(format!("{name}.new"));
        write::write(&root, &staging, &payload, generation, self.fs_group)?;
        self.written.insert(name.to_owned(), (payload, generation));
        Ok(root)
    }

    /// Mounts the files of an image.
    fn image(&mut self, name: &str, layers: &[PathBuf]) -> io::Result<PathBuf> {
        let bundle = self.directory.join(name);
        let root = bundle.join("rootfs");
        fs::create_dir_all(&root)?;
        crate::runtime::mount_layers(&bundle, &root, layers)?;
        self.file_systems.push(root.clone());
        Ok(root)
    }

    /// Creates an `emptyDir`. One that survived a power loss is left unchanged.
    fn empty_dir(&mut self, name: &str, spec: &Value, pod: &Value) -> io::Result<PathBuf> {
        let path = self.directory.join(name);
        if path.exists() {
            return Ok(path);
        }
        fs::create_dir_all(&path)?;
        if object::str_at(spec, "/medium") == "Memory" {
            let limit = memory_size(spec, pod);
            let options = limit.map_or("mode=777".to_owned(), |bytes| format!("mode=777,size={bytes}"));
            let flags = MsFlags::MS_NOSUID | MsFlags::MS_NODEV;
            mount(Some("tmpfs"), &path, Some("tmpfs"), flags, Some(options.as_str()))?;
            self.file_systems.push(path.clone());
        }
        fs::set_permissions(&path, fs::Permissions::from_mode(0o777))?;
        self.apply_fs_group(&path)?;
        Ok(path)
    }

    fn apply_fs_group(&self, path: &Path) -> io::Result<()> {
        self.fs_group.map_or(Ok(()), |group| ownership::set_group(path, group, false))
    }
}

/// The size in bytes of an `emptyDir` in memory: its own limit or the pod's, whichever is lower. A pod has a memory
/// limit if it sets one as a whole, or if all its containers do.
fn memory_size(spec: &Value, pod: &Value) -> Option<i128> {
    let has_limit = |holder: &Value| !holder["resources"]["limits"]["memory"].is_null();
    let mut containers =
        ["/spec/initContainers", "/spec/containers"].into_iter().flat_map(|list| object::list_at(pod, list));
    let of_pod = pod_resources::limit(pod, "memory").filter(|_| has_limit(&pod["spec"]) || containers.all(has_limit));
    let limits = Quantity::parse(object::str_at(spec, "/sizeLimit")).into_iter().chain(of_pod);
    limits.map(|limit| limit.value()).filter(|bytes| *bytes > 0).min()
}

/// The error for a volume that a real node may well mount. The harness knows it by its first words, and does not blame
/// the deployment.
pub(super) fn unsupported(what: &str) -> String {
    format!("this cluster does not support {what}")
}

/// The kubelet's error for a CSI driver that is not registered. No driver registers with the nodes here.
fn not_registered(driver: &str) -> String {
    let why = format!("driver name {driver} not found in the list of registered CSI drivers");
    format!("kubernetes.io/csi: mounter.SetUpAt failed to get CSI client: {why}")
}

fn removal_error(result: io::Result<()>) -> Option<io::Error> {
    result.err().filter(|error| error.kind() != ErrorKind::NotFound)
}

/// Returns the mount points of other volumes inside the volume `name`, relative to its root. They cannot be created
/// once the volume is mounted read-only, so the kubelet creates them beforehand.
fn mounted_within(name: &str, pod: &Value) -> Vec<PathBuf> {
    let lists = ["/spec/initContainers", "/spec/containers"];
    let containers = lists.iter().flat_map(|list| object::list_at(pod, list));
    let within = |container: &Value| {
        let mounts = object::list_at(container, "/volumeMounts");
        let path = |mount: &Value| PathBuf::from(object::str_at(mount, "/mountPath"));
        let volume_mount_paths = mounts.iter().filter(|mount| object::str_at(mount, "/name") == name).map(path);
        let inner = |outer: PathBuf| {
            let paths = mounts.iter().map(path);
            paths.filter_map(move |inner| Some(inner.strip_prefix(&outer).ok()?.to_owned())).collect::<Vec<_>>()
        };
        volume_mount_paths.flat_map(inner).collect::<Vec<PathBuf>>()
    };
    let is_plain = |path: &PathBuf| {
        let mut parts = path.components().peekable();
        parts.peek().is_some() && parts.all(|part| matches!(part, Component::Normal(_)))
    };
    containers.flat_map(within).filter(is_plain).collect()
}

/// Whether this is a `configMap`, `secret` or `projected` volume that no container mounts. A kubelet skips such a
/// volume, so the objects that it refers to need not exist.
fn is_unused_configuration(pod: &Value, volume: &Value) -> bool {
    let lists = ["/spec/initContainers", "/spec/containers", "/spec/ephemeralContainers"];
    let containers = lists.into_iter().flat_map(|list| object::list_at(pod, list));
    let mut mounts = containers.flat_map(|container| object::list_at(container, "/volumeMounts"));
    let is_configuration = ["configMap", "secret", "projected"].iter().any(|kind| volume[*kind].is_object());
    is_configuration && mounts.all(|mount| mount["name"] != volume["name"])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_volume_in_memory_is_no_larger_than_its_pods_limit() {
        let limited = json!({"resources": {"limits": {"memory": "2Ki"}}});
        for (containers, size_limit, expected) in [
            (json!([limited, limited]), "", Some(4096)),
            (json!([limited]), "1Ki", Some(1024)),
            (json!([limited, {}]), "", None),
        ] {
            let pod = json!({"spec": {"containers": containers}});
            assert_eq!(memory_size(&json!({"sizeLimit": size_limit}), &pod), expected, "{pod}");
        }
    }

    #[test]
    fn nested_mount_points_are_found() {
        let mount = |name: &str, path: &str| json!({"name": name, "mountPath": path});
        let mounts = [mount("config", "/etc/app"), mount("keys", "/etc/app/keys"), mount("tmp", "/etc/application")];
        let pod = json!({"spec": {"containers": [{"volumeMounts": mounts}]}});
        assert_eq!(mounted_within("config", &pod), [PathBuf::from("keys")]);
        assert!(mounted_within("keys", &pod).is_empty());
        let outside = json!([mount("config", "/etc/app"), mount("keys", "/etc/app/../../x")]);
        assert!(mounted_within("config", &json!({"spec": {"containers": [{"volumeMounts": outside}]}})).is_empty());
    }
}
