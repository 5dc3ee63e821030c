//! Tests that only synced data survives a node's power loss.

use std::fs;
use std::os::unix::fs::chown;
use std::sync::Arc;

use embedded_node::agent::volumes::synced::SyncedFiles;
use embedded_node::runtime::session::LogOptions;
use embedded_node::runtime::{ContainerConfig, ContainerRuntime, Mount, MountKind};
use futures::StreamExt;

use super::{DEADLINE, container, ended, runtime};

#[tokio::main(flavor = "current_thread")]
async fn only_what_is_synced_outlives_the_loss_of_power() {
    // The script prints `refused` once it has written everything. That word also shows that the seccomp profile still
    // denies `unshare` while syncs are being observed.
    let script = "cd /data; echo one > file; sync file; echo two >> file; echo three > other; \
                  echo new > next; mv -f next replaced; echo more >> replaced; echo moved > next; mv next moved; \
                  unshare --user true 2>/dev/null || echo refused; exec sleep 1000";
    for (id, no_new_privileges) in [("restricted", true), ("unrestricted", false)] {
        let dir = tempfile::tempdir().unwrap();
        let runtime = runtime(dir.path());
        let source = dir.path().join("data");
        fs::create_dir(&source).unwrap();
        fs::write(source.join("before"), "before").unwrap();
        fs::write(source.join("replaced"), "old").unwrap();
        chown(&source, Some(999), Some(999)).unwrap();
        let synced = Arc::new(SyncedFiles::new(dir.path().join("synced")));
        synced.attach("node", &source).unwrap();
        let volume = MountKind::Bind { source: source.clone() };
        let config = ContainerConfig {
            mounts: vec![Mount { target: "/data".into(), kind: volume, read_only: false }],
            seccomp: true,
            no_new_privileges,
            syncs: Some(synced.clone()),
            ..container(dir.path(), id, script)
        };
        let started = runtime.start(&config).await.unwrap();
        let options = LogOptions { follow: true, ..LogOptions::default() };
        let mut log = runtime.logs(&config.log_path, &options).await.unwrap();
        let words = tokio::time::timeout(DEADLINE, log.next()).await.expect("the container writes in time");
        assert_eq!(&words.unwrap().unwrap()[..], b"refused\n");
        runtime.signal(id, nix::libc::SIGKILL).await.unwrap();
        ended(started.exit).await;
        let read = |name: &str| fs::read_to_string(source.join(name)).unwrap();
        assert_eq!((read("file"), read("other")), ("one\ntwo\n".to_owned(), "three\n".to_owned()));
        assert_eq!((read("replaced"), read("moved")), ("new\nmore\n".to_owned(), "moved\n".to_owned()));
        synced.lose_power("node");
        assert_eq!([read("before"), read("file"), read("other")], ["before", "one\n", ""]);
        // As on ext4, a rename flushes the file only if it replaces another one.
        assert_eq!([read("replaced"), read("moved")], ["new\n", ""]);
        runtime.remove(id).await.unwrap();
    }
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![only_what_is_synced_outlives_the_loss_of_power]
}
