//! Tests that the nodes and StorageClasses that Gauntlet provides let the scheduler spread pods as in production.

use crate::support::{assert_says, run_as_root};

/// A Deployment of three replicas that must be spread evenly over the domains of `key`, and that share a volume.
fn spread_over(name: &str, key: &str) -> String {
    format!(
        "apiVersion: apps/v1
kind: Deployment
metadata: {{name: {name}}}
spec:
  replicas: 3
  selector: {{matchLabels: {{app: {name}}}}}
  template:
    metadata: {{labels: {{app: {name}}}}}
    spec:
      topologySpreadConstraints:
        - topologyKey: {key}
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector: {{matchLabels: {{app: {name}}}}}
      containers: [{{name: worker, image: example.com/worker:1}}]
      volumes: [{{name: uploads, persistentVolumeClaim: {{claimName: {name}}}}}]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {{name: {name}}}
spec: {{storageClassName: files, accessModes: [ReadWriteMany], resources: {{requests: {{storage: 1Mi}}}}}}
"
    )
}

fn strict_spreads_over_zones_and_nodes_have_room_for_a_surge_pod() {
    let both = [spread_over("zonal", "topology.kubernetes.io/zone"), spread_over("nodal", "kubernetes.io/hostname")];
    let files = [("workers.yaml", &*both.join("---\n"))];
    let ended = run_as_root(&files, "workers.yaml --stubs --ideal --only release.restart");
    assert_says(&ended, 0, &["1 passed"]);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![strict_spreads_over_zones_and_nodes_have_room_for_a_surge_pod]
}
