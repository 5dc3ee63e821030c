//! The command lines of the control plane. Its programs run in one directory, with the files of [`super::pki`].
//!
//! Feature gates and admission plugins are upstream's defaults, and so are timings unless a function here says
//! otherwise. The rest follows kubeadm.

use std::net::SocketAddr;

use embedded_network::address::SERVICE_CIDR;

use super::pki::API_CLIENT;
use crate::audit_log::{FILE, POLICY_FILE};

/// etcd's Unix socket in the control plane's directory, which no pod can reach. etcd requires its name to look like
/// `host:port`.
pub(super) const ETCD_SOCKET: &str = "etcd:0";

fn flags(text: &str) -> Vec<String> {
    text.split_whitespace().map(|flag| format!("--{flag}")).collect()
}

/// The flags of etcd. It does not call fsync, because its data is deleted with the cluster. The election timeout is
/// short, so that the only member becomes leader quickly.
pub(super) fn etcd() -> Vec<String> {
    flags(&format!(
        "data-dir=etcd unsafe-no-fsync heartbeat-interval=50 election-timeout=250 logger=zap log-level=warn
        listen-client-urls=unix://{ETCD_SOCKET} advertise-client-urls=unix://{ETCD_SOCKET} enable-grpc-gateway=false
        listen-peer-urls=unix://peer:0 initial-advertise-peer-urls=unix://peer:0 initial-cluster=default=unix://peer:0"
    ))
}

/// Settings that only some versions of etcd know. They are passed as environment variables, because etcd refuses an
/// unknown flag but ignores an unknown variable.
pub(super) const ETCD_VARIABLES: [(&str, &str); 2] = [
    // For a watch without a `resourceVersion`, the API server waits up to 3 s until its cache is known to be current.
    // It requests a progress notification from etcd only if etcd is at least 3.4.31 or 3.5.13, so older versions must
    // send such notifications periodically.
    ("ETCD_EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL", "500ms"),
    // Version 3.4 refuses to run on Arm without it.
    ("ETCD_UNSUPPORTED_ARCH", "arm64"),
];

fn any_api_server(listen_at: SocketAddr, extra_flags: &str) -> Vec<String> {
    let address = listen_at.ip();
    let port = listen_at.port();
    flags(&format!(
        "etcd-servers=unix://{ETCD_SOCKET} bind-address={address} advertise-address={address} secure-port={port}
        tls-cert-file=server.crt tls-private-key-file=server.key client-ca-file=ca.crt authorization-mode=Node,RBAC
        service-account-issuer=https://kubernetes.default.svc.cluster.local service-account-key-file=accounts.pub
        service-account-signing-key-file=accounts.key service-cluster-ip-range={SERVICE_CIDR} allow-privileged
        profiling=false {extra_flags}"
    ))
}

pub(super) fn api_server(at: SocketAddr) -> Vec<String> {
    any_api_server(
        at,
        &format!(
            "kubelet-preferred-address-types=InternalIP kubelet-certificate-authority=ca.crt
            kubelet-client-certificate=client.crt kubelet-client-key=client.key
            proxy-client-cert-file=client.crt proxy-client-key-file=client.key
            requestheader-client-ca-file=internal-ca.crt requestheader-allowed-names={API_CLIENT}
            requestheader-username-headers=X-Remote-User requestheader-group-headers=X-Remote-Group
            requestheader-extra-headers-prefix=X-Remote-Extra-
            audit-policy-file={POLICY_FILE} audit-log-path={FILE} audit-log-maxsize=20 audit-log-maxbackup=1"
        ),
    )
}

/// The flags of an API server without a cluster. Admission webhooks are off, because this server runs in the machine's
/// network. The ServiceAccount plugin is off, because no controller creates default service accounts.
pub(super) fn lone_api_server(at: SocketAddr) -> Vec<String> {
    any_api_server(
        at,
        "permit-port-sharing endpoint-reconciler-type=none anonymous-auth=false watch-cache=false
        enable-priority-and-fairness=false max-requests-inflight=0 max-mutating-requests-inflight=0
        disable-admission-plugins=MutatingAdmissionWebhook,ValidatingAdmissionWebhook,ServiceAccount",
    )
}

/// The flags of the controller manager. There is only one, so leader election is off. The higher request rate shortens
/// its start, during which each controller gets a service account.
pub(super) fn controller_manager(node_grace_seconds: Option<u32>) -> Vec<String> {
    let grace =
        node_grace_seconds.map(|seconds| format!("node-monitor-grace-period={seconds}s node-monitor-period=1s"));
    flags(&format!(
        "kubeconfig=kube-controller-manager.conf secure-port=0 leader-elect=false use-service-account-credentials
        kube-api-qps=200 kube-api-burst=300 root-ca-file=ca.crt service-account-private-key-file=accounts.key
        cluster-signing-cert-file=ca.crt cluster-signing-key-file=ca.key flex-volume-plugin-dir=plugins {}",
        grace.unwrap_or_default()
    ))
}

/// The flags of the scheduler. It can miss that a PVC was bound just after it has refused the PVC's pod, and by default
/// tries such a pod again only after five minutes. With this limit it does so at its next round, within 35 seconds.
pub(super) fn scheduler() -> Vec<String> {
    flags("kubeconfig=kube-scheduler.conf secure-port=0 leader-elect=false pod-max-in-unschedulable-pods-duration=5s")
}
