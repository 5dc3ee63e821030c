//! Tests that a single command gives a verdict on plain manifests, without a contract.

use crate::support::{self, Ended, Place, assert_says, deployment, run_as_root};
use gauntlet_machine::programs::Found;
use std::io::Write;
use std::process::{Command, Stdio};

/// Manifests of a shop whose pods need the ConfigMap that the argument names. Only the ConfigMap `settings` exists, so
/// any other name is a defect. The pods also need a Secret that the manifests do not define.
fn shop(settings: &str) -> String {
    format!(
        "apiVersion: apps/v1
kind: Deployment
metadata: {{name: web, namespace: shop}}
spec:
  replicas: 2
  selector: {{matchLabels: {{app: web}}}}
  template:
    metadata: {{labels: {{app: web}}}}
    spec:
      containers:
        - name: web
          image: example.com/shop/web:1
          ports: [{{name: http, containerPort: 3000}}]
          readinessProbe: {{httpGet: {{path: /health, port: http}}, periodSeconds: 1}}
          lifecycle: {{preStop: {{sleep: {{seconds: 2}}}}}}
          env: [{{name: TOKEN, valueFrom: {{secretKeyRef: {{name: web, key: token}}}}}}]
          envFrom: [{{configMapRef: {{name: {settings}}}}}]
---
{{apiVersion: v1, kind: ConfigMap, metadata: {{name: settings, namespace: shop}}, data: {{currency: EUR}}}}
---
{{apiVersion: v1, kind: Service, metadata: {{name: web, namespace: shop}}, spec: {{selector: {{app: web}}, ports: [{{port: 80, targetPort: http}}]}}}}
"
    )
}

fn run(manifests: &str, only: &str) -> Ended {
    run_as_root(&[("shop.yaml", manifests)], &format!("shop.yaml --nodes 2 --stubs --only {only}"))
}

/// Runs a command with these programs in place of the cache.
fn with_programs(place: &Place, command: &mut Command, found: Found) -> Ended {
    let programs = place.path("programs");
    std::fs::create_dir(&programs).expect("the directory can be made");
    for (name, path) in found {
        std::os::unix::fs::symlink(path, programs.join(name)).expect("the link can be made");
    }
    support::finish(command.env("GAUNTLET_PROGRAMS", programs).env("GAUNTLET_CACHE_DIR", place.path("empty")))
}

fn a_healthy_deployment_passes_and_generated_secrets_are_reported() {
    let ended = run(&shop("settings"), "deployment.ready,release.restart");
    let says = ["2 passed (manifests only)", "random values or certificates: shop/web", "stubs ran in place of"];
    assert_says(&ended, 0, &says);
}

/// A Deployment whose pods listen on no port.
fn mute() -> String {
    let pods = deployment("mute", Some(2), "containers: [{name: mute, image: busybox, command: [sleep, 1d]}]");
    let service = "{apiVersion: v1, kind: Service, metadata: {name: mute, namespace: shop}, \
        spec: {selector: {app: mute}, ports: [{port: 80}]}}";
    format!("---\n{pods}---\n{service}\n")
}

fn a_service_that_does_not_answer_keeps_no_other_from_being_judged() {
    let ended = run(&(shop("settings") + &mute()), "release.restart");
    assert_says(&ended, 1, &["mute", "passed: no more requests to web fail than allowed during the rolling restart"]);
}

/// A worker that starts before its database, and exits with an error until the database's name resolves.
const TOO_EARLY: &str = "apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db, namespace: shop}
spec:
  serviceName: db
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      initContainers: [{name: recover, image: busybox, command: [sleep, '4']}]
      containers: [{name: db, image: busybox, command: [sleep, 1d]}]
---
{apiVersion: v1, kind: Service, metadata: {name: db, namespace: shop}, spec: {clusterIP: None, selector: {app: db}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: worker, namespace: shop}
spec:
  selector: {matchLabels: {app: worker}}
  template:
    metadata: {labels: {app: worker}}
    spec:
      initContainers: [{name: find-db, image: busybox, command: [nslookup, db-0.db.shop.svc.cluster.local]}]
      containers: [{name: worker, image: busybox, command: [sleep, 1d]}]
";

fn a_pod_that_exits_until_a_cached_nxdomain_expires_has_started() {
    let ended = run_as_root(&[("shop.yaml", TOO_EARLY)], "shop.yaml --dns-ttl 30 --smoke");
    assert_says(&ended, 0, &["2 passed"]);
}

fn manifests_are_taken_from_standard_input() {
    let place = Place::new();
    let mut command = place.command(&["run", "-", "--only", "deployment.manifests"]);
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().expect("the program starts");
    let mut input = child.stdin.take().expect("standard input is piped");
    input.write_all(shop("settings").as_bytes()).expect("the program reads");
    drop(input);
    assert_says(&support::ended(child.wait_with_output().expect("the program ends")), 0, &["1 passed"]);
}

fn a_chart_is_rendered_with_the_values_that_are_given() {
    live_test::require_root();
    let place = Place::new();
    place.write("chart/Chart.yaml", "apiVersion: v2\nname: shop\nversion: 1.0.0\n");
    place.write("chart/templates/all.yaml", &shop("{{ .Values.settings }}"));
    place.write("chart/values.yaml", "settings: elsewhere\n");
    place.write("live.yaml", "settings: settings\n");
    let ended = place.gauntlet(&["run", "chart", "--values", "live.yaml", "--nodes", "1", "--stubs", "--smoke"]);
    assert_says(&ended, 0, &["2 passed (manifests only)"]);
    let ended = place.gauntlet(&["lint", "chart"]);
    assert_says(&ended, 1, &["chart/templates/all.yaml", "its pods need ConfigMap elsewhere, which is missing"]);
}

fn a_finding_is_reported_at_its_source_line() {
    let place = Place::new();
    place.write("base/kustomization.yaml", "resources: [shop.yaml]\n");
    place.write("production/kustomization.yaml", "resources: [../base]\npatches:\n  - path: port.yaml\n");
    place.write(
        "production/port.yaml",
        "apiVersion: v1\nkind: Service\nmetadata: {name: web, namespace: shop}\n\
         spec: {ports: [{port: 80, targetPort: htp}]}\n",
    );
    place.write("base/shop.yaml", &shop("setings"));
    let of_patch = "production/port.yaml:3: Service shop/web: no container of its pods has a port named htp";
    assert_says(&place.gauntlet(&["lint", "production"]), 1, &[of_patch, "base/shop.yaml:3: Deployment shop/web"]);
}

fn objects_without_a_namespace_get_the_given_one() {
    let place = Place::new();
    let mixed = shop("settings").replace("name: web, namespace: shop", "name: web");
    std::fs::write(place.path("shop.yaml"), mixed).expect("the manifests can be written");
    let says = ["its pods need ConfigMap settings, which is in namespace shop", "hint: `--namespace shop` puts"];
    assert_says(&place.gauntlet(&["lint", "shop.yaml"]), 1, &says);
    assert_says(&place.gauntlet(&["lint", "shop.yaml", "-n", "shop"]), 0, &["3 objects, no findings"]);
}

fn an_upgrade_is_judged_against_the_previous_release() {
    live_test::require_root();
    let place = Place::new();
    let old = shop("settings");
    let job = |word: &str| {
        format!(
            "---\n{{apiVersion: batch/v1, kind: Job, metadata: {{name: migrate, namespace: shop}}, \
             spec: {{template: {{spec: {{restartPolicy: Never, \
             containers: [{{name: m, image: busybox, command: [echo, {word}]}}]}}}}}}}}\n"
        )
    };
    std::fs::write(place.path("old.yaml"), format!("{old}{}", job("one"))).expect("it can be written");
    let upgrade = |new: &str, code: i32, says: &[&str]| {
        std::fs::write(place.path("new.yaml"), new).expect("it can be written");
        let only = ["--from", "old.yaml", "--nodes", "2", "--stubs", "--only", "release.upgrade"];
        assert_says(&place.gauntlet(&[&["run", "new.yaml"], &only[..]].concat()), code, says);
    };
    upgrade(&old.replace("web:1", "web:2"), 0, &["1 passed (manifests only)"]);
    // The Deployment with the old name is not pruned, and its pods have the same labels.
    let renamed = old.replace(
        "metadata: {name: web, namespace: shop}\nspec:\n  replicas",
        "metadata: {name: shop, namespace: shop}\nspec:\n  replicas",
    );
    upgrade(&renamed, 1, &["web by Deployment web", "kubernetes.upgrades"]);
    upgrade(&format!("{old}{}", job("two")), 1, &["Job shop/migrate", "immutable"]);
    upgrade(&old, 3, &["the release changes no workload"]);
}

fn an_upgrade_recreates_chart_hooks() {
    live_test::require_root();
    let place = Place::new();
    for (chart, tag) in [("old", "web:1"), ("new", "web:2")] {
        let hook = format!(
            "---\n{{apiVersion: batch/v1, kind: Job, metadata: {{name: migrate, namespace: shop, annotations: \
             {{helm.sh/hook: 'pre-install,pre-upgrade'}}}}, spec: {{template: {{spec: {{restartPolicy: Never, \
             containers: [{{name: m, image: busybox, command: [echo, '{tag}']}}]}}}}}}}}\n"
        );
        place.write(&format!("{chart}/Chart.yaml"), "apiVersion: v2\nname: shop\nversion: 1.0.0\n");
        let manifests = format!("{}{hook}", shop("settings").replace("web:1", tag));
        place.write(&format!("{chart}/templates/all.yaml"), &manifests);
    }
    let only = ["--nodes", "2", "--stubs", "--only", "release.upgrade"];
    let ended = place.gauntlet(&[&["run", "new", "--from", "old"], &only[..]].concat());
    assert_says(&ended, 0, &["1 passed (manifests only)"]);
}

fn a_stub_in_a_hook_does_not_excuse_the_failure_of_another_container() {
    const HOOK: &str = "apiVersion: batch/v1
kind: Job
metadata: {name: migrate, annotations: {helm.sh/hook: pre-install}}
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      initContainers: [{name: proxy, image: example.com/shop/proxy:1, restartPolicy: Always}]
      containers: [{name: migrate, image: busybox, command: [sh, -c, 'echo no such column; exit 1']}]
";
    let chart = "apiVersion: v2\nname: shop\nversion: 1.0.0\n";
    let files = [
        ("shop/Chart.yaml", chart),
        ("shop/templates/hook.yaml", HOOK),
        ("shop/templates/all.yaml", &shop("settings")),
    ];
    let ended = run_as_root(&files, "shop --nodes 1 --stubs --smoke");
    assert_says(&ended, 1, &["the hook Job migrate", "no such column"]);
}

fn a_failed_test_of_a_dependency_is_named_with_its_log_and_without_its_secret() {
    const OBJECTS: &str = "
{apiVersion: v1, kind: Secret, metadata: {name: db}, stringData: {word: 'planted{{ randAlpha 12 }}'}}
---
apiVersion: v1
kind: Pod
metadata: {name: login, annotations: {helm.sh/hook: test, helm.sh/hook-delete-policy: hook-failed}}
spec:
  restartPolicy: Never
  containers: [{name: c, image: busybox, envFrom: [secretRef: {name: db}], command: [sh, -c, 'echo no login with $word; exit 1']}]
";
    live_test::require_root();
    let place = Place::new();
    let dependency = "{name: db, version: 1.0.0, repository: 'file://../db'}";
    place.write(
        "shop/Chart.yaml",
        &format!("apiVersion: v2\nname: shop\nversion: 1.0.0\ndependencies: [{dependency}]\n"),
    );
    place.write("db/Chart.yaml", "apiVersion: v2\nname: db\nversion: 1.0.0\n");
    place.write("db/templates/all.yaml", OBJECTS);
    let ended = place.gauntlet(&["run", "shop", "--nodes", "1", "--only", "release.helm"]);
    assert_says(&ended, 1, &["the hook Pod login (test)", "no login with REDACTED"]);
    assert!(!place.path("shop/charts").exists());
}

fn warnings_of_the_api_are_reported_with_their_objects() {
    let manifests =
        shop("settings").replace("      containers:", "      shareProcessNamespace: true\n      containers:");
    let old = "---\n{apiVersion: v1, kind: Endpoints, metadata: {name: old, namespace: shop}}\n";
    let manifests = format!("{manifests}\n{old}");
    let says = [
        "ignores shareProcessNamespace (Deployment shop/web)",
        "API warning: v1 Endpoints is deprecated",
        "(Endpoints shop/old)",
    ];
    assert_says(&run(&manifests, "release.restart"), 0, &says);
}

fn the_containers_of_a_pod_share_memory_and_reach_a_host_port() {
    let job = "apiVersion: batch/v1
kind: Job
metadata: {name: share}
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      initContainers: [{name: write, image: busybox, command: [sh, -c, 'echo shared > /dev/shm/index.html']}]
      containers:
        - name: read
          image: busybox
          ports: [{containerPort: 80, hostPort: 8080}]
          env: [{name: NODE, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}]
          command: [sh, -c, 'httpd -h /dev/shm; until wget -qO /tmp/got $NODE:8080; do sleep 0.1; done; grep shared /tmp/got']
";
    assert_says(&run(job, "deployment.ready"), 0, &["1 passed"]);
}

fn a_volume_that_the_cluster_cannot_mount_is_not_blamed_on_the_deployment() {
    let volume = "      volumes: [{name: files, nfs: {server: files.invalid, path: /}}]\n      containers:";
    let ended = run(&shop("settings").replace("      containers:", volume), "deployment.ready");
    assert_says(&ended, 3, &["does not support volumes of the type nfs"]);
}

fn a_kind_that_the_chosen_version_lacks_names_the_version_that_has_it() {
    let policy = "{apiVersion: admissionregistration.k8s.io/v1, kind: MutatingAdmissionPolicy, metadata: {name: a}}";
    let ended =
        Place::with_files(&[("policy.yaml", policy)]).gauntlet(&["lint", "policy.yaml", "--kubernetes", "1.34"]);
    assert_says(&ended, 1, &["from 1.36 on"]);
}

fn a_kind_that_only_the_fallback_lacks_is_not_blamed_on_the_deployment() {
    let policy = "{apiVersion: admissionregistration.k8s.io/v1, kind: MutatingAdmissionPolicy, metadata: {name: a}}";
    let place = Place::with_files(&[("policy.yaml", policy)]);
    let found = support::releases::control_plane_of(gauntlet_cluster::Kubernetes::PACKAGED);
    let ended = with_programs(&place, &mut place.command(&["lint", "policy.yaml", "--no-install"]), found);
    assert_says(&ended, 0, &["using Kubernetes 1.34", "is not checked by an API server"]);
}

fn a_program_that_looks_ready_between_its_crashes_is_said_to_crash() {
    let crashing = mute().replace("[sleep, 1d]", "[sh, -c, 'sleep 4; echo no licence; exit 1']");
    assert_says(&run(&crashing, "deployment.ready"), 1, &["crashe", "exit code 1"]);
}

fn the_loss_of_a_node_is_proven_if_all_its_pods_have_the_host_network() {
    let agent = "apiVersion: apps/v1
kind: DaemonSet
metadata: {name: exporter}
spec:
  selector: {matchLabels: {app: exporter}}
  template:
    metadata: {labels: {app: exporter}}
    spec:
      hostNetwork: true
      containers:
        - name: exporter
          image: example.com/shop/exporter:1
          ports: [{containerPort: 9100}]
          readinessProbe: {httpGet: {path: /, port: 9100}, periodSeconds: 1}
---
{apiVersion: v1, kind: Service, metadata: {name: exporter}, spec: {selector: {app: exporter}, ports: [{port: 9100}]}}
";
    assert_says(&run(agent, "node.loss"), 0, &["1 passed"]);
}

fn a_misspelt_official_image_gets_no_stub() {
    let manifests = shop("settings").replace("example.com/shop/web:1", "ngnix:1.27");
    assert_says(&run(&manifests, "deployment.ready"), 3, &["image ngnix:1.27", "did you mean nginx?"]);
}

/// A Job that runs `script` in `image`, with the host's `directory` mounted at `/host`.
fn job(image: &str, script: &str, directory: &std::path::Path) -> String {
    let container = serde_json::json!({
        "name": "look", "image": image, "command": ["sh", "-ec", script],
        "volumeMounts": [{"name": "host", "mountPath": "/host"}],
    });
    let volume = serde_json::json!({"name": "host", "hostPath": {"path": directory, "type": "DirectoryOrCreate"}});
    let pod = serde_json::json!({"restartPolicy": "Never", "containers": [container], "volumes": [volume]});
    let name = image.replace(['/', ':'], "-");
    let spec = serde_json::json!({"backoffLimit": 0, "template": {"spec": pod}});
    format!("---\n{{apiVersion: batch/v1, kind: Job, metadata: {{name: {name}}}, spec: {spec}}}\n")
}

fn pods_write_to_this_machine_only_where_that_is_allowed() {
    live_test::require_root();
    for (more, is_written) in [(None, false), (Some("--allow-host-access"), true)] {
        let place = Place::new();
        let directory = place.path("of-the-machine");
        std::fs::create_dir(&directory).expect("a directory can be made");
        std::fs::write(place.path("job.yaml"), job("busybox", "touch /host/written", &directory)).expect("a file");
        let arguments = ["run", "job.yaml", "--only", "deployment.ready"].into_iter().chain(more);
        assert_says(&place.gauntlet(&arguments.collect::<Vec<&str>>()), 0, &["1 passed"]);
        assert_eq!(directory.join("written").exists(), is_written, "{more:?}");
    }
}

fn images_of_tools_have_what_scripts_use() {
    let place = Place::new();
    let cron = "echo '* * * * * true' >> /etc/crontabs/root; crontab -l | grep true; \
                timeout 1 /usr/sbin/crond -f -d 8 || [ $? = 124 ]";
    let jobs = [
        ("alpine", format!("cat /etc/alpine-release; /sbin/apk update; {cron}")),
        ("redis:7-alpine", "/bin/ash -c true; command -v nc; command -v wget".to_owned()),
    ];
    let jobs = jobs.map(|(image, script)| job(image, &script, &place.path("unused")));
    assert_says(&run(&jobs.concat(), "deployment.ready"), 0, &["1 passed"]);
}

/// A Job that prints a byte that is not valid UTF-8 and then fails. `fields` are added to its container.
fn failing_job(fields: &str) -> String {
    let command = r#"[sh, -c, "printf 'a\\377b\\n'; echo last words; exit 1"]"#;
    let pod =
        format!("{{restartPolicy: Never, containers: [{{name: main, image: busybox, command: {command}, {fields}}}]}}");
    format!(
        "{{apiVersion: batch/v1, kind: Job, metadata: {{name: init}}, \
         spec: {{backoffLimit: 0, template: {{spec: {pod}}}}}}}"
    )
}

fn a_failure_to_start_is_reported_under_deployment_ready_whichever_scenario_was_selected() {
    let ended = run(&format!("{}---\n{}", shop("settings"), failing_job("")), "release.restart");
    assert_says(&ended, 1, &["[deployment.ready] failed", "last words"]);
    assert!(!ended.stderr.contains("[release.restart] failed"), "{}", ended.stderr);
}

fn a_failure_with_a_generated_value_names_it_and_is_inconclusive() {
    let job = failing_job("env: [{name: LICENSE, valueFrom: {secretKeyRef: {name: vendor, key: license}}}]");
    assert_says(&run(&job, "deployment.ready"), 3, &["Gauntlet generated", "vendor/license"]);
}

fn a_generated_value_does_not_excuse_a_broken_program() {
    let job = failing_job("env: [{name: LICENSE, valueFrom: {secretKeyRef: {name: vendor, key: license}}}]");
    let job = job.replace("echo last words", "echo ImportError: no name cart");
    assert_says(&run(&job, "deployment.ready"), 1, &["ImportError"]);
}

fn scenarios_without_a_cluster_need_no_programs() {
    let place = Place::new();
    let pod = "{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{name: a, image: 'patroni:3'}]}}";
    std::fs::write(place.path("pod.yaml"), pod).expect("the manifest can be written");
    let mut command = place.command(&["run", "pod.yaml", "--only", "deployment.manifests", "--no-install"]);
    // The run needs an API server to validate the manifests. Give it the control plane's binaries and no other program.
    let ended = with_programs(&place, command.env("PATH", "/nowhere"), support::releases::control_plane());
    assert_says(&ended, 0, &["1 passed"]);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        #[slow]
        an_upgrade_is_judged_against_the_previous_release,
        #[slow]
        a_healthy_deployment_passes_and_generated_secrets_are_reported,
        #[slow]
        pods_write_to_this_machine_only_where_that_is_allowed,
        #[slow]
        a_pod_that_exits_until_a_cached_nxdomain_expires_has_started,
        #[slow]
        an_upgrade_recreates_chart_hooks,
        #[slow]
        a_stub_in_a_hook_does_not_excuse_the_failure_of_another_container,
        #[slow]
        a_failed_test_of_a_dependency_is_named_with_its_log_and_without_its_secret,
        a_finding_is_reported_at_its_source_line,
        the_containers_of_a_pod_share_memory_and_reach_a_host_port,
        #[slow]
        a_volume_that_the_cluster_cannot_mount_is_not_blamed_on_the_deployment,
        a_kind_that_the_chosen_version_lacks_names_the_version_that_has_it,
        #[slow]
        the_loss_of_a_node_is_proven_if_all_its_pods_have_the_host_network,
        a_kind_that_only_the_fallback_lacks_is_not_blamed_on_the_deployment,
        #[slow]
        a_program_that_looks_ready_between_its_crashes_is_said_to_crash,
        objects_without_a_namespace_get_the_given_one,
        #[slow]
        a_chart_is_rendered_with_the_values_that_are_given,
        #[slow]
        a_service_that_does_not_answer_keeps_no_other_from_being_judged,
        #[slow]
        warnings_of_the_api_are_reported_with_their_objects,
        a_failure_to_start_is_reported_under_deployment_ready_whichever_scenario_was_selected,
        a_failure_with_a_generated_value_names_it_and_is_inconclusive,
        #[slow]
        a_generated_value_does_not_excuse_a_broken_program,
        scenarios_without_a_cluster_need_no_programs,
        a_misspelt_official_image_gets_no_stub,
        #[slow]
        images_of_tools_have_what_scripts_use,
        manifests_are_taken_from_standard_input,
    ]
}
