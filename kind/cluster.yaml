# The cluster that `--cluster kind` creates. `--nodes` decides how many workers there are: the last one is repeated, or
# workers are left out. Names and node images (images.yaml) are filled in by the run.
# By hand: kind create cluster --config kind/cluster.yaml --image IMAGE
kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
# A single control plane needs no election. On a busy machine its programs would lose their leases, and exit.
# From Kubernetes 1.36 on, kind uses a newer format of kubeadm, and ignores this patch.
kubeadmConfigPatches:
  - |
    apiVersion: kubeadm.k8s.io/v1beta3
    kind: ClusterConfiguration
    controllerManager: {extraArgs: {leader-elect: "false"}}
    scheduler: {extraArgs: {leader-elect: "false"}}
nodes:
  - role: control-plane
  # The first worker has ports on this machine for an ingress controller, which finds it by the label that manifests for
  # kind select. Port 0 lets kind choose a free one, so that several clusters fit on one machine; the run reports the port.
  - role: worker
    labels: {ingress-ready: "true"}
    extraPortMappings:
      - {containerPort: 80, hostPort: 0, listenAddress: 127.0.0.1, protocol: TCP}
      - {containerPort: 443, hostPort: 0, listenAddress: 127.0.0.1, protocol: TCP}
  - role: worker
  - role: worker
