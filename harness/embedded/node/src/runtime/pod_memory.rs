//! What the containers of one pod share besides their network: an IPC namespace, and the memory in `/dev/shm`.

use std::fs::{self, File};
use std::io;
use std::os::fd::AsRawFd;
use std::path::PathBuf;

use nix::mount::{MntFlags, MsFlags, mount, umount2};
use nix::sched::{CloneFlags, unshare};

/// Both exist until this is dropped and the pod's last container has ended.
pub struct PodMemory {
    ipc: File,
    pub shm: PathBuf,
}

impl PodMemory {
    /// Creates the namespace, and mounts the memory at `shm`. Its size is containerd's.
    pub fn new(shm: PathBuf) -> io::Result<Self> {
        // `unshare` moves the calling thread into the namespace, so that thread ends afterwards.
        let create = || {
            unshare(CloneFlags::CLONE_NEWIPC)?;
            File::open("/proc/thread-self/ns/ipc")
        };
        let created = std::thread::Builder::new().name("ipc".into()).spawn(create)?.join();
        let ipc = created.map_err(|_| io::Error::other("cannot create an IPC namespace"))??;
        fs::create_dir_all(&shm)?;
        let flags = MsFlags::MS_NOSUID | MsFlags::MS_NOEXEC | MsFlags::MS_NODEV;
        mount(Some("shm"), &shm, Some("tmpfs"), flags, Some("mode=1777,size=65536k"))?;
        Ok(Self { ipc, shm })
    }

    /// The path at which the runtime program opens the IPC namespace.
    pub fn ipc(&self) -> PathBuf {
        format!("/proc/{}/fd/{}", std::process::id(), self.ipc.as_raw_fd()).into()
    }
}

impl Drop for PodMemory {
    fn drop(&mut self) {
        if let Err(error) =
            umount2(&self.shm, MntFlags::MNT_DETACH).map_err(io::Error::from).and_then(|()| fs::remove_dir(&self.shm))
        {
            tracing::warn!("removing {}: {error}", self.shm.display());
        }
    }
}
