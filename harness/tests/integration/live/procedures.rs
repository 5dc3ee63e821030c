//! The commands of a contract stay inside of the run, on a cluster that has other users.

use crate::support::Ended;
use crate::support::elsewhere::Elsewhere;

const SHOP: &str = "
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {terminationGracePeriodSeconds: 1, containers: [{name: web, image: busybox, command: [sleep, 1d]}]}
";

const FOREIGN: &str = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: precious, namespace: default}";

fn run(cluster: &Elsewhere, commands: &str, more: &[&str]) -> Ended {
    let contract = format!(
        "name: shop
title: A shop
document: none
overlays: {{production: {{path: shop.yaml, default: true}}}}
promises: [{{id: runbook, says: The commands work, reference: README}}]
prerequisites: {{namespaces: [shop]}}
workloads: [{{name: web, kind: Deployment, namespace: shop, labels: {{app: web}}, replicas: 1}}]
procedures: [{{says: Restart, commands: [{commands}], expect: {{rolled-out: [web]}}, promise: runbook}}]
"
    );
    for (file, text) in [("shop.yaml", SHOP), ("foreign.yaml", FOREIGN), ("system.yaml", &contract)] {
        std::fs::write(cluster.place.path(file), text).unwrap();
    }
    cluster.run("run", &[&[".", "--allow-node-faults", "--only", "procedures.printed"], more].concat())
}

pub fn commands_are_shown_first_and_keep_to_the_namespaces_of_the_run(cluster: &Elsewhere) {
    cluster.kubectl_reading(FOREIGN, &["create", "--filename", "-"]);
    let own = "kubectl exec -n shop deploy/web -- true, kubectl rollout restart deploy/web -n shop";
    for (commands, more, code, says) in [
        (own, &[][..], 2, "           kubectl rollout restart deploy/web -n shop\n"),
        (
            "kubectl delete configmap precious -n default",
            &["--yes"],
            2,
            "the namespace default is not one of the run's",
        ),
        ("kubectl delete -f foreign.yaml", &["--yes"], 2, "an object in the namespace default"),
        (
            "kubectl delete -n shop --raw /api/v1/namespaces/default/configmaps/precious",
            &["--yes"],
            3,
            "DELETE /api/v1/namespaces/default/configmaps/precious",
        ),
        (own, &["--yes"], 0, "1 passed"),
    ] {
        let ended = run(cluster, commands, more);
        let output = format!("{}{}", ended.stdout, ended.stderr);
        assert!(ended.code == code && output.contains(says), "{commands}: {}\n{output}", ended.code);
    }
    cluster.kubectl(&["--namespace", "default", "get", "configmap", "precious"]);
}
