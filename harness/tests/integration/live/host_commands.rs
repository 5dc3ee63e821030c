//! Tests that on a shared cluster, the `run` steps of a user's test cannot change objects outside the run's namespaces.

use crate::support::deployment;
use crate::support::elsewhere::Elsewhere;

const POD: &str = "terminationGracePeriodSeconds: 1, containers: [{name: web, image: busybox, command: [sleep, 1d]}]";

const FOREIGN: &str = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: precious, namespace: default}";

const TEST: &str = "
steps:
  - run: {command: [kubectl, exec, deploy/web, --, 'true']}
  - run:
      command: [kubectl, delete, configmap, precious, -n, default]
      expect: {exitCode: 1, stderr: {$contains: outside of the run}}
";

pub fn commands_keep_to_the_namespaces_of_the_run(cluster: &Elsewhere) {
    cluster.kubectl_reading(FOREIGN, &["create", "--filename", "-"]);
    cluster.place.write("shop.yaml", &deployment("web", None, POD));
    cluster.place.write("commands.yaml", TEST);
    let ended = cluster.run("run", &["shop.yaml", "--schedule", "commands.yaml", "--allow-run", "--yes"]);
    assert!(ended.code == 0 && ended.stdout.contains("1 passed"), "{}\n{}{}", ended.code, ended.stdout, ended.stderr);
    cluster.kubectl(&["--namespace", "default", "get", "configmap", "precious"]);
}
