//! The control plane of a kind cluster: kubeadm's static pods on each of its nodes, with a stacked etcd. Every
//! operation is a shell script on a node, since the Kubernetes API may be down.
//!
//! The restore follows the Kubernetes documentation ("Operating etcd clusters for Kubernetes"): all API servers stop,
//! all members get the same snapshot, and everything starts again.

use crate::outage::{run_docker, run_script};
use crate::record::Record;
use async_trait::async_trait;
use futures::future::try_join_all;
use gauntlet_cluster::provider::beyond_api::{ControlPlane, EtcdMember};
use gauntlet_core::Error;
use gauntlet_core::error::WithContext;
use serde_json::Value;
use std::path::{Path, PathBuf};

/// The fewest members that have a quorum without one of them.
const MIN_MEMBERS: usize = 3;

/// Variables and functions for every script. The etcd image has no shell, and sees `$data` at the same path.
const PRELUDE: &str = r#"set -eu
data=/var/lib/etcd
own=$data/gauntlet
pki=/etc/kubernetes/pki/etcd
running() { crictl ps --quiet --label io.kubernetes.pod.namespace=kube-system --name "^($1)\$"; }
etcdctl() {
  crictl exec "$(running etcd)" etcdctl --endpoints https://127.0.0.1:2379 --cacert $pki/ca.crt \
    --cert $pki/healthcheck-client.crt --key $pki/healthcheck-client.key "$@"
}
"#;

const STATUS: &str = r#"etcd=$(running etcd); [ -z "$etcd" ] || etcdctl endpoint status --write-out json"#;

/// Without its kubelet, nothing restarts a static pod. A timeout of 0 sends SIGKILL: after SIGTERM, a leader would hand
/// over without an election.
const KILL: &str = r#"systemctl stop kubelet
ids=$(running etcd; running 'kube-apiserver|kube-controller-manager|kube-scheduler')
for id in $ids; do crictl stop --timeout 0 "$id"; done"#;

/// Unpacks the snapshot beside the member's data. The arguments are its name, its peer URL and all members.
///
/// Watches that have seen later revisions would miss events. The revision is therefore raised and marked as compacted,
/// which makes their clients list again (etcd, "Disaster recovery"). Older images have no `etcdutl`.
const UNPACK: &str = r#"etcd=$(running etcd)
tool=etcdutl
crictl exec "$etcd" etcdutl version > /dev/null 2>&1 || tool=etcdctl
crictl exec "$etcd" $tool snapshot restore $own/snapshot.db --data-dir $own/restored --name "$1" \
  --initial-advertise-peer-urls "$2" --initial-cluster "$3" --bump-revision 1000000000 --mark-compacted"#;

/// A rename is atomic, so a member has all of its data or none.
const DELETE: &str = "[ ! -d $data/member ] || mv $data/member $own/deleted; rm -rf $own/deleted";

/// The control plane of one cluster.
pub struct StaticPods {
    nodes: Vec<String>,
    docker: PathBuf,
    /// A file on this machine through which the snapshot is copied between nodes.
    copy: PathBuf,
}

impl StaticPods {
    /// The control plane on these nodes; `None` if they are too few to lose one.
    pub fn on(mut nodes: Vec<String>, docker: &Path, record: &Record) -> Option<Self> {
        nodes.sort();
        (nodes.len() >= MIN_MEMBERS).then(|| Self { nodes, docker: docker.to_owned(), copy: record.snapshot() })
    }

    async fn run(&self, node: &str, doing: &str, script: &str, arguments: &[&str]) -> Result<String, Error> {
        run_script(&self.docker, node, doing, &format!("{PRELUDE}{script}"), arguments).await
    }

    async fn has_folder(&self, node: &str, folder: &str) -> Result<bool, Error> {
        let found = self.run(node, "look for etcd's data", &format!("[ ! -d {folder} ] || echo found"), &[]).await?;
        Ok(!found.is_empty())
    }

    async fn has_snapshot(&self, node: &str) -> Result<bool, Error> {
        self.has_folder(node, "$own/restored/member").await
    }

    /// Copies the snapshot from the first node to the others.
    async fn distribute(&self) -> Result<(), Error> {
        let copy = self.copy.to_string_lossy();
        let on = |node| format!("{node}:/var/lib/etcd/gauntlet/snapshot.db");
        run_docker(&self.docker, &["cp", &on(&self.nodes[0]), &copy]).await?;
        for node in &self.nodes[1..] {
            run_docker(&self.docker, &["cp", &copy, &on(node)]).await?;
        }
        std::fs::remove_file(&self.copy).with_context(|| format!("cannot remove {copy}"))
    }

    /// Replaces a member's data with the unpacked snapshot, unless an earlier attempt has done so.
    async fn take_snapshot(&self, node: &str) -> Result<(), Error> {
        if self.has_snapshot(node).await? {
            let script = format!("{KILL}\n{DELETE}\nmv $own/restored/member $data/member; rm -rf $own");
            self.run(node, "restore etcd", &script, &[]).await?;
        }
        Ok(())
    }
}

#[async_trait]
impl ControlPlane for StaticPods {
    fn nodes(&self) -> &[String] {
        &self.nodes
    }

    async fn member(&self, node: &str) -> Result<Option<EtcdMember>, Error> {
        parse_status(&self.run(node, "get the status of etcd", STATUS, &[]).await?)
    }

    async fn move_leader(&self, node: &str, to: u64) -> Result<(), Error> {
        self.run(node, "move the etcd leader", &format!("etcdctl move-leader {to:x}"), &[]).await.map(drop)
    }

    async fn kill(&self, node: &str) -> Result<(), Error> {
        self.run(node, "kill the control plane", KILL, &[]).await.map(drop)
    }

    async fn start(&self, node: &str) -> Result<(), Error> {
        self.run(node, "start the kubelet", "systemctl start kubelet", &[]).await.map(drop)
    }

    async fn save_snapshot(&self) -> Result<(), Error> {
        let doing = "save a snapshot of etcd";
        let first = &self.nodes[0];
        try_join_all(self.nodes.iter().map(|node| self.run(node, doing, "rm -rf $own; mkdir $own", &[]))).await?;
        let peers = parse_peers(&self.run(first, doing, "etcdctl member list --write-out json", &[]).await?)?;
        self.run(first, doing, "etcdctl snapshot save $own/snapshot.db", &[]).await?;
        self.distribute().await?;
        let all = peers.iter().map(|(name, url)| format!("{name}={url}")).collect::<Vec<_>>().join(",");
        // kubeadm names each member after its node.
        for (name, url) in &peers {
            self.run(name, "unpack the snapshot of etcd", UNPACK, &[name, url, &all]).await?;
        }
        Ok(())
    }

    async fn delete_data(&self) -> Result<(), Error> {
        if try_join_all(self.nodes.iter().map(|node| self.has_snapshot(node))).await?.contains(&false) {
            return Err(Error::harness("not every node has a snapshot to restore etcd from"));
        }
        try_join_all(self.nodes.iter().map(|node| self.kill(node))).await?;
        try_join_all(self.nodes.iter().map(|node| self.run(node, "delete etcd's data", DELETE, &[]))).await.map(drop)
    }

    async fn has_data(&self, node: &str) -> Result<bool, Error> {
        self.has_folder(node, "$data/member").await
    }

    async fn restore(&self) -> Result<(), Error> {
        let has_data = try_join_all(self.nodes.iter().map(|node| self.has_data(node))).await?;
        if has_data.contains(&false) {
            // Members that still have their data go first: an interrupted restore must leave one without.
            for wanted in [true, false] {
                let nodes = self.nodes.iter().zip(&has_data).filter(|(_, has_data)| **has_data == wanted);
                let restores: Vec<_> = nodes.map(|(node, _)| self.take_snapshot(node)).collect();
                try_join_all(restores).await?;
            }
        }
        try_join_all(self.nodes.iter().map(|node| self.start(node))).await.map(drop)
    }
}

/// Parses the output of `etcdctl endpoint status`; `None` if there is none. etcd omits fields that are 0.
fn parse_status(output: &str) -> Result<Option<EtcdMember>, Error> {
    if output.trim().is_empty() {
        return Ok(None);
    }
    let doing = || format!("cannot parse the status of etcd: {}", output.trim());
    let endpoints: Value = serde_json::from_str(output).with_context(doing)?;
    let status = &endpoints[0]["Status"];
    let header = |field: &str| status["header"][field].as_u64().ok_or_else(|| Error::harness(doing()));
    let leader = status["leader"].as_u64().unwrap_or(0);
    Ok(Some(EtcdMember {
        cluster: header("cluster_id")?,
        id: header("member_id")?,
        leader,
        revision: header("revision")?,
    }))
}

/// Parses the output of `etcdctl member list`: each member's name and peer URL.
fn parse_peers(output: &str) -> Result<Vec<(String, String)>, Error> {
    let doing = || format!("cannot parse the members of etcd: {}", output.trim());
    let list: Value = serde_json::from_str(output).with_context(doing)?;
    let peer = |it: &Value| Some((it["name"].as_str()?.to_owned(), it["peerURLs"][0].as_str()?.to_owned()));
    let peers = list["members"].as_array().and_then(|members| members.iter().map(peer).collect());
    peers.ok_or_else(|| Error::harness(doing()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_member_has_a_status_unless_it_does_not_run() {
        let status = |rest: &str| {
            let header = r#""header":{"cluster_id":7,"member_id":18446744073709551615,"revision":912,"raft_term":2}"#;
            format!(r#"[{{"Endpoint":"https://127.0.0.1:2379","Status":{{{header}{rest}}}}}]"#)
        };
        let member = |leader| Some(EtcdMember { cluster: 7, id: u64::MAX, leader, revision: 912 });
        assert_eq!(parse_status(&status(r#","leader":5"#)), Ok(member(5)));
        assert_eq!(parse_status(&status(r#","errors":["etcdserver: no leader"]"#)), Ok(member(0)));
        assert_eq!(parse_status("\n"), Ok(None));
        for unexpected in ["[]", "null", "context deadline exceeded"] {
            assert!(parse_status(unexpected).unwrap_err().message.contains(unexpected));
        }
    }

    #[test]
    fn a_member_that_has_not_started_cannot_be_restored() {
        let started = r#"{"ID":1,"name":"a","peerURLs":["https://10.0.0.2:2380"]}"#;
        let peers = parse_peers(&format!(r#"{{"members":[{started}]}}"#));
        assert_eq!(peers, Ok(vec![("a".to_owned(), "https://10.0.0.2:2380".to_owned())]));
        assert!(parse_peers(&format!(r#"{{"members":[{started},{{"ID":2,"peerURLs":["x"]}}]}}"#)).is_err());
    }

    #[test]
    fn two_nodes_are_too_few_to_lose_one() {
        let record = Record::new(Path::new("state"), "id");
        let on =
            |nodes: &[&str]| StaticPods::on(nodes.iter().map(|it| it.to_string()).collect(), Path::new("d"), &record);
        assert!(on(&["a", "b"]).is_none());
        assert_eq!(on(&["c", "a", "b"]).unwrap().nodes(), ["a", "b", "c"]);
    }
}
