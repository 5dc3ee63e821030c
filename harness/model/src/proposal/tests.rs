//! Tests of the contract proposed from manifests, including that it parses.

mod network;
mod stores;

use super::{Manifest, Model, Source, add_stubs, propose};
use crate::Contract;
use crate::contract::model::LoadRestrictor;
use crate::contract::workload::ImageSource;
use crate::fixtures::parsed;
use crate::proposal::model::NoReplicas;
use crate::proposal::model::supplied::{ClassKind, ClassesCreated, IncompleteManifests};
use crate::proposal::undecided::{HiddenByStubs, JobSidecar};
use gauntlet_findings::finding::Finding;
use serde_json::Value;

const SHOP: &str = r#"
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  replicas: 3
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      serviceAccountName: web
      initContainers: [{name: migrate, image: "example.com:5000/shop/migrate:1"}]
      containers:
        - name: web
          image: example.com:5000/shop/web:1
          ports: [{name: http, containerPort: 3000}, {containerPort: 3001}]
          readinessProbe: {httpGet: {path: /health, port: http}}
          livenessProbe: {tcpSocket: {port: 3002}}
          env: [{name: TOKEN, valueFrom: {secretKeyRef: {name: web-token, key: token}}}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: bus, namespace: shop}
spec:
  replicas: 3
  serviceName: bus
  selector: {matchLabels: {app: bus}}
  template:
    metadata: {labels: {app: bus}}
    spec:
      containers:
        - {name: nats, image: "nats:2.10", args: ["-js"], ports: [{name: client, containerPort: 4222}]}
  volumeClaimTemplates:
    - {metadata: {name: data}, spec: {resources: {requests: {storage: 1Gi}}}}
---
{apiVersion: v1, kind: Service, metadata: {name: bus, namespace: shop}, spec: {clusterIP: None, selector: {app: bus}, ports: [{port: 4222}]}}
---
{apiVersion: monitoring.coreos.com/v1, kind: ServiceMonitor, metadata: {name: web, namespace: shop}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web, namespace: shop}
spec: {minAvailable: 50%, selector: {matchLabels: {app: web}}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: web, namespace: shop}
spec:
  podSelector: {matchExpressions: [{key: app, operator: In, values: [web]}]}
  policyTypes: [Ingress, Egress]
  ingress:
    - from: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: ingress-nginx}}}]
      ports: [{port: http}, {port: 3001, protocol: TCP}, {port: 9}]
  egress:
    - to: [{namespaceSelector: {}, podSelector: {matchLabels: {k8s-app: kube-dns}}}]
      ports: [{port: 53, protocol: UDP}]
    - to: [{podSelector: {matchLabels: {app: bus}}}]
      ports: [{port: client}]
    - to: [{ipBlock: {cidr: 0.0.0.0/0, except: [10.0.0.0/8]}}]
      ports: [{port: 443}]
    - to: [{ipBlock: {cidr: 10.1.0.0/16}}]
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: bus-backup, namespace: shop}
spec:
  schedule: 0 * * * *
  jobTemplate:
    spec: {template: {metadata: {labels: {app: bus-backup}}, spec: {containers: [{name: b, image: "busybox:1"}]}}}
"#;

const SOURCE: Source<'static> = Source {
    name: "shop",
    overlay: "base",
    path: "../deploy",
    values: &[],
    definitions: "crds/custom-resources.yaml",
    restrictor: LoadRestrictor::RootOnly,
};

/// The proposed YAML and the contract parsed from it.
fn proposed(text: &str) -> (String, Contract) {
    let text = propose(SOURCE, &parsed(text), &[]).text;
    match Contract::parse("system.yaml", &text) {
        Ok(contract) => (text, contract),
        Err(problems) => panic!("{problems}\n{text}"),
    }
}

#[test]
fn proposal_is_a_valid_contract_with_only_unconfirmed_promises() {
    let (text, contract) = proposed(SHOP);
    assert_eq!(contract.unconfirmed_promises().count(), contract.promises.len(), "{text}");
    let network = contract.network.as_ref().unwrap();
    assert!(network.rules().all(|rule| rule.unconfirmed), "{text}");
    let ids: Vec<&str> = contract.unconfirmed_promises().collect();
    let expected = ["drain", "network"];
    assert_eq!(ids, expected);
    assert_eq!(contract.workloads.len(), 3);
    let quorums: Vec<(&str, u32)> =
        contract.quorums.iter().map(|q| (q.workload.value.as_str(), q.min_ready.value)).collect();
    assert_eq!(quorums, [("bus", 2)]);
}

#[test]
fn a_proposal_names_its_schema_in_a_first_line_that_is_no_advice() {
    let (text, _) = proposed(SHOP);
    let first = text.lines().next().unwrap();
    assert_eq!(first, "# yaml-language-server: $schema=system.schema.json");
    assert!(!super::is_advice(first));
}

#[test]
fn entries_match_the_manifests() {
    let (text, contract) = proposed(SHOP);
    for line in [
        "  - {name: web, kind: Deployment, namespace: shop, labels: {app: web}, replicas: 3,",
        "ports: [{name: http, port: 3000}, {name: port-3001, port: 3001}, {name: port-3002, port: 3002}]",
        "- {name: web-token, namespace: shop, values: {token: {random-hex: 32}}}",
        "# ServiceAccount shop/web is used by Deployment web in deploy/all.yaml and not in the manifests",
    ] {
        assert!(text.contains(line), "{line}\nis not in\n{text}");
    }
    assert_eq!(contract.prerequisites.crds[0].path.value, "crds/custom-resources.yaml");
    let definitions = propose(SOURCE, &parsed(SHOP), &[]).definitions;
    assert_eq!(definitions[0]["metadata"]["name"], "servicemonitors.monitoring.coreos.com");
}

#[test]
fn a_proposal_is_short_and_leaves_out_what_every_run_judges() {
    let served = |name: String| {
        let service = format!(
            "{{apiVersion: v1, kind: Service, metadata: {{name: {name}, namespace: a}}, \
             spec: {{selector: {{app: {name}}}, ports: [{{port: 80}}]}}}}"
        );
        format!("---\n{}---\n{service}\n", deployment(&name, "replicas: 2,"))
    };
    let (text, _) = proposed(&(0..8).map(|n| served(format!("web-{n}"))).collect::<String>());
    assert!(text.lines().count() <= 30, "{} lines for 16 objects\n{text}", text.lines().count());
    let (text, contract) = proposed(SHOP);
    assert!(contract.workloads.iter().all(|workload| workload.promise.is_none()));
    assert!(contract.objects.is_empty(), "drains show whether PDBs let pods go\n{text}");
    assert!(contract.promises.iter().all(|promise| promise.reference == "../deploy"), "{text}");
    let (text, contract) = proposed(&deployment("web", ""));
    assert!(contract.promises.is_empty(), "{text}");
    assert!(text.contains("  - {name: web, kind: Deployment, namespace: a, labels: {app: web}}\n"), "{text}");
}

#[test]
fn a_backup_is_pointed_out_and_promises_nothing() {
    let (text, _) = proposed(SHOP);
    assert!(text.contains("# - {name: bus-backup"), "{text}");
    assert!(text.contains("schedule: \"0 * * * *\""), "{text}");
    assert!(!text.contains("\nbackups:"), "{text}");
}

/// A StatefulSet and its Service, followed by the manifests in `further`.
fn store(name: &str, image: &str, replicas: u64, args: &str, further: &str) -> String {
    format!(
        "apiVersion: apps/v1\nkind: StatefulSet\nmetadata: {{name: {name}, namespace: db}}\nspec:\n  \
         replicas: {replicas}\n  selector: {{matchLabels: {{app: {name}}}}}\n  template:\n    \
         metadata: {{labels: {{app: {name}}}}}\n    spec:\n      containers: [{{name: main, image: \"{image}\", \
         args: {args}, ports: [{{containerPort: 6379}}]}}]\n---\n{{apiVersion: v1, kind: Service, metadata: \
         {{name: {name}, namespace: db}}, spec: {{selector: {{app: {name}}}, ports: [{{port: 6379}}]}}}}\n{further}"
    )
}

fn pdb(name: &str, spec: &str) -> String {
    format!(
        "---\napiVersion: policy/v1\nkind: PodDisruptionBudget\nmetadata: {{name: {name}, namespace: db}}\n\
         spec: {{{spec}, selector: {{matchLabels: {{app: {name}}}}}}}\n"
    )
}

#[test]
fn duplicate_workload_name_is_reported() {
    let again = store("db", "etcd:3", 1, "[]", "")
        .replace("StatefulSet", "Deployment")
        .replace("{name: db, namespace: db}\nspec", "{name: db, namespace: other}\nspec");
    let (text, contract) = proposed(&format!("{}---\n{again}", store("db", "etcd:3", 3, "[]", "")));
    assert_eq!(contract.workloads.len(), 1, "{text}");
    assert!(text.contains("# left out: StatefulSet db in deploy/all.yaml has this name already"), "{text}");
}

#[test]
fn ambiguous_yaml_scalars_are_quoted() {
    let odd = SHOP
        .replace("name: web, namespace: shop", "name: \"1e3\", namespace: \"on\"")
        .replace("app: web", "app: \"yes\"");
    let (text, contract) = proposed(&odd.replace("values: [web]", "values: [\"yes\"]"));
    assert_eq!(contract.workloads[0].name.value, "1e3", "{text}");
    assert_eq!(contract.workloads[0].labels["app"], "yes");
    assert!(text.contains("- {name: \"1e3\", kind: Deployment, namespace: \"on\","), "{text}");
}

#[test]
fn unsupported_workload_kinds_are_reported() {
    let rollout = "---\napiVersion: argoproj.io/v1alpha1\nkind: Rollout\nmetadata: {name: slow, namespace: shop}\n\
                   spec: {template: {spec: {containers: [{name: c, image: x}]}}}\n";
    let (text, contract) = proposed(&format!("{SHOP}{rollout}"));
    assert!(
        text.contains("# Rollout slow in deploy/all.yaml has pods, but contracts do not support its kind"),
        "{text}"
    );
    assert_eq!(contract.workloads.len(), 3);
}

#[test]
fn minimal_manifests_yield_a_contract() {
    for text in [
        "{apiVersion: apps/v1, kind: Deployment, metadata: {name: a}, spec: {template: {metadata: {labels: {a: b}}}}}",
        "{apiVersion: batch/v1, kind: Job, metadata: {name: a}, spec: {template: {spec: {containers: [{image: x}]}}}}",
    ] {
        let (_, contract) = proposed(text);
        assert_eq!(contract.workloads.len(), 1);
    }
    assert_eq!(super::workloads(&parsed("{apiVersion: v1, kind: Service, metadata: {name: a}}")), 0);
    let unread: Vec<Value> = propose(SOURCE, &[], &[]).definitions;
    assert!(unread.is_empty());
}

/// A Deployment of one container, in the namespace `a`.
fn deployment(name: &str, further: &str) -> String {
    format!(
        "apiVersion: apps/v1\nkind: Deployment\nmetadata: {{name: {name}, namespace: a}}\n\
         spec: {{{further} template: {{metadata: {{labels: {{app: {name}}}}}, \
         spec: {{containers: [{{name: main, image: x, ports: [{{containerPort: 80}}]}}]}}}}}}\n"
    )
}

/// The Deployment `web`, whose pods have these fields.
fn web(pod: &str) -> String {
    let template = format!("{{metadata: {{labels: {{app: web}}}}, spec: {{{pod}}}}}");
    format!("---\n{{apiVersion: apps/v1, kind: Deployment, metadata: {{name: web}}, spec: {{template: {template}}}}}\n")
}

#[test]
fn invalid_workload_names_are_omitted_and_reported() {
    for (name, comment) in [
        ("\"\"", "# Deployment without a name in deploy/all.yaml cannot be applied"),
        ("\"{{ .Release.Name }}\"", "# left out: \"{{ .Release.Name }}\" is not a valid workload name in Kubernetes"),
        ("\"a\\n  b: c\"", "# left out: \"a\\n  b: c\" is not a valid workload name in Kubernetes"),
    ] {
        let odd = deployment("odd", "").replace("{name: odd, ", &format!("{{name: {name}, "));
        let (text, contract) = proposed(&format!("{}---\n{odd}", deployment("web", "")));
        assert!(text.contains(comment), "{comment} is not in\n{text}");
        let names: Vec<&str> = contract.workloads.iter().map(|workload| workload.name.value.as_str()).collect();
        assert_eq!(names, ["web"], "{text}");
    }
    assert_eq!(super::workloads(&parsed(&deployment("\"\"", ""))), 0);
}

#[test]
fn autoscaler_sets_the_minimum_replicas() {
    let scaler = |spec: &str| {
        format!(
            "---\napiVersion: autoscaling/v2\nkind: HorizontalPodAutoscaler\nmetadata: {{name: s, namespace: a}}\n\
             spec: {{scaleTargetRef: {{kind: Deployment, name: web}}, {spec} maxReplicas: 9}}\n"
        )
    };
    for (stated, spec, replicas) in [
        ("", "minReplicas: 3,", 3),
        ("replicas: 2,", "minReplicas: 3,", 3),
        ("replicas: 4,", "minReplicas: 3,", 4),
        ("replicas: 2,", "", 2),
    ] {
        let all = format!("{}{}", deployment("web", stated), scaler(spec));
        let (text, contract) = proposed(&all);
        assert_eq!(contract.workloads[0].replicas.unwrap_or(1), replicas, "{text}");
        assert_eq!(text.contains("# The autoscaler's minimum replica count."), replicas == 3, "{text}");
    }
    let elsewhere = scaler("minReplicas: 3,").replace("namespace: a", "namespace: b");
    assert_eq!(proposed(&format!("{}{elsewhere}", deployment("web", ""))).1.workloads[0].replicas.unwrap_or(1), 1);
}

#[test]
fn namespaces_are_created_unless_externally_owned() {
    let object = |kind: &str, namespace: &str| {
        format!("---\n{{apiVersion: v1, kind: {kind}, metadata: {{name: one, namespace: {namespace}}}}}\n")
    };
    let all = [
        deployment("web", ""),
        object("ConfigMap", "own"),
        object("ServiceMonitor", "monitoring"),
        object("RoleBinding", "kube-system"),
        object("Role", "cert-manager"),
        "---\n{apiVersion: v1, kind: Namespace, metadata: {name: cert-manager}}\n".to_owned(),
    ];
    let (text, contract) = proposed(&all.concat());
    let names: Vec<&str> = contract.prerequisites.namespaces.iter().map(|name| name.value.as_str()).collect();
    assert_eq!(names, ["a", "cert-manager", "own"]);
    for comment in [
        "# ServiceMonitor one in deploy/all.yaml is for the namespace monitoring, which appears to be externally owned",
        "# RoleBinding one in deploy/all.yaml is for the namespace kube-system, which every cluster has",
    ] {
        assert!(text.contains(comment), "{comment} is not in\n{text}");
    }
}

#[test]
fn a_deployment_without_a_contract_promises_nothing_and_can_be_run() {
    let manifests = parsed(SHOP);
    let run = model(&manifests, true);
    assert!(run.contract.promises.is_empty());
    assert_eq!(run.contract.workloads.len(), 3);
    assert!(run.contract.images.is_empty());
    assert_eq!(run.objects.len(), manifests.len() - 1);
    assert_eq!(
        run.remarks,
        [Finding::from(IncompleteManifests {
            secrets: vec!["shop/web-token".into()],
            undefined: [("ServiceMonitor".to_owned(), 1)].into()
        }),]
    );
}

/// The model of manifests without a contract.
fn model(manifests: &[Manifest], is_simulated: bool) -> Model {
    let empty = Contract::empty("shop", "live", "deploy").unwrap();
    Model::new(empty.for_overlay(None).unwrap(), manifests, is_simulated, &[]).unwrap()
}

/// The model with stubs for all images, and what they hide.
fn with_stubs(text: &str) -> (Contract, Option<Finding>) {
    let manifests = parsed(text);
    let known = gauntlet_manifests::Manifests::new(&manifests);
    let names = known
        .workloads
        .iter()
        .flat_map(|workload| workload.all_containers())
        .filter_map(|container| container["image"].as_str())
        .collect();
    let mut run = model(&manifests, true);
    let remark = add_stubs(&mut run.contract, &run.objects, &names);
    (run.contract, remark)
}

#[test]
fn a_stub_listens_on_every_port_of_an_image_that_has_no_packaged_program() {
    let images: Vec<_> = with_stubs(SHOP).0.images.into_iter().map(|image| (image.name.value, image.runs)).collect();
    let listener =
        |name, ports: &[u16]| (format!("example.com:5000/shop/{name}"), ImageSource::Listener(ports.to_vec()));
    assert_eq!(images, [listener("migrate", &[]), listener("web", &[3000, 3001, 3002])]);
}

#[test]
fn missing_ingress_auth_secret_is_generated() {
    let ingress = "{apiVersion: networking.k8s.io/v1, kind: Ingress, \
                   metadata: {name: web, namespace: shop, annotations: {nginx.ingress.kubernetes.io/auth-type: basic, \
                   nginx.ingress.kubernetes.io/auth-secret: users}}}";
    let secret = "{apiVersion: v1, kind: Secret, metadata: {name: users, namespace: shop}, stringData: {auth: 'a:b'}}";
    let shop = format!("{SHOP}\n---\n{ingress}\n");
    for (text, is_made) in [(shop.clone(), true), (format!("{shop}---\n{secret}\n"), false)] {
        let contract = model(&parsed(&text), true).contract;
        let made = contract.prerequisites.secrets.iter().find(|secret| secret.name.value == "users");
        assert_eq!(made.is_some_and(|secret| secret.values.contains_key("auth")), is_made, "{text}");
    }
}

#[test]
fn externally_owned_namespace_is_created_without_a_contract() {
    let text = "{apiVersion: v1, kind: ConfigMap, metadata: {name: dashboards, namespace: monitoring}}";
    let run = model(&parsed(text), true);
    let namespaces = &run.contract.prerequisites.namespaces;
    assert_eq!(namespaces.iter().map(|name| name.value.as_str()).collect::<Vec<_>>(), ["monitoring"]);
}

#[test]
fn a_secret_that_is_mounted_whole_holds_a_certificate_for_the_services() {
    let text = r#"
apiVersion: v1
kind: Pod
metadata: {name: web, namespace: shop, labels: {app: web}}
spec:
  containers: [{name: web, image: "nginx:1"}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      volumes: [{name: tls, secret: {secretName: web-tls}}]
      containers: [{name: web, image: "nginx:1"}]
---
{apiVersion: v1, kind: Service, metadata: {name: web, namespace: shop}, spec: {selector: {app: web}, ports: [{port: 443}]}}
"#;
    let contract = model(&parsed(text), true).contract;
    let [certificate] = &contract.prerequisites.certificates[..] else { panic!("one certificate") };
    assert_eq!(certificate.secret.value, "web-tls");
    for name in ["web", "web.shop.svc", "*.web.shop.svc.cluster.local", "localhost"] {
        assert!(certificate.dns_names.iter().any(|known| known == name), "{name}: {:?}", certificate.dns_names);
    }
    assert!(contract.prerequisites.secrets.is_empty());
}

#[test]
fn missing_storage_class_is_created_on_a_simulated_cluster() {
    let text = "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}, spec: {storageClassName: gp3}}";
    let run = model(&parsed(text), true);
    assert_eq!(run.objects[1]["metadata"]["name"], "gp3");
    assert_eq!(run.remarks, [Finding::from(ClassesCreated { of: ClassKind::Storage, names: vec!["gp3".into()] })]);
    assert_eq!(model(&parsed(text), false).objects.len(), 1);
    let pods = |class: &str| web(&format!("priorityClassName: {class}, containers: [{{name: c, image: i}}]"));
    let made = |class| model(&parsed(&pods(class)), true).objects.len() - 1;
    assert_eq!([made("important"), made("system-node-critical")], [1, 0]);
}

#[test]
fn missing_storage_class_of_an_ephemeral_volume_is_created() {
    let volume = "{name: tmp, ephemeral: {volumeClaimTemplate: {spec: {storageClassName: gp3}}}}";
    let text = web(&format!("volumes: [{volume}], containers: [{{name: c, image: i}}]"));
    let run = model(&parsed(&text), true);
    assert_eq!(run.objects[1]["metadata"]["name"], "gp3");
    assert_eq!(run.objects[1]["allowVolumeExpansion"], true);
}

#[test]
fn missing_runtime_class_is_created_unless_the_manifests_define_others() {
    let pod = "{apiVersion: v1, kind: Pod, metadata: {name: job}, spec: {runtimeClassName: gvisor, \
               containers: [{name: c, image: i}]}}";
    let class = |name: &str| {
        format!(
            "{pod}\n---\n{{apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: {{name: {name}}}, handler: h}}"
        )
    };
    let made = |text: &str, is_simulated| {
        let run = model(&parsed(text), is_simulated);
        run.remarks.contains(&Finding::from(ClassesCreated { of: ClassKind::Runtime, names: vec!["gvisor".into()] }))
    };
    assert_eq!([made(pod, true), made(pod, false)], [true, false]);
    assert_eq!([made(&class("gvisor"), true), made(&class("kata"), true)], [false, false]);
}

#[test]
fn cache_sidecar_does_not_make_a_service_a_store() {
    let services = |first: &str, second: &str| {
        let main = format!("{{name: x, image: {first}, ports: [{{containerPort: 80}}]}}");
        let text = web(&format!("containers: [{main}, {{name: y, image: {second}}}]"))
            + "---\n{kind: Service, metadata: {name: web}, spec: {selector: {app: web}, ports: [{port: 80}]}}";
        crate::proposal::services_of_stores(&gauntlet_manifests::yaml::parse_all("m", &text).unwrap()).len()
    };
    assert_eq!([services("shop/web", "redis:7"), services("redis:7", "exporter"), services("mysql:8", "x")], [0, 1, 1]);
}

#[test]
fn zero_replica_workloads_are_reported_and_not_expected_to_run() {
    let text = &deployment("web", "replicas: 0,");
    let proposed = model(&parsed(text), true);
    assert!(proposed.contract.workloads.is_empty());
    assert_eq!(proposed.remarks, [Finding::from(NoReplicas { workloads: vec!["web".into()] })]);
}

#[test]
fn behaviour_hidden_by_stubs_is_reported() {
    let hooks = "{preStop: {exec: {command: [sh, -c, sleep 5]}}, postStart: {exec: {command: [warm-up]}}}";
    let container = "name: web, image: 'example.com/web:1', livenessProbe: {exec: {command: [check]}}";
    let text = &web(&format!("containers: [{{{container}, lifecycle: {hooks}}}]"));
    let hidden = Finding::from(HiddenByStubs {
        jobs: vec![],
        with_exec_probes: vec!["web".into()],
        with_hooks: vec!["web".into()],
        without_pre_stop: vec![],
        sidecars: vec![],
    });
    assert_eq!(with_stubs(text).1, Some(hidden));
}

#[test]
fn hooks_dropped_by_stubs_are_reported() {
    for (hooks, is_reported) in [
        ("{preStop: {exec: {command: [sh, -c, sleep 5]}}}", false),
        ("{preStop: {sleep: {seconds: 5}}}", false),
        ("{preStop: {exec: {command: [sh, -c, sleep 5 && nginx -s quit]}}}", true),
        ("{preStop: {exec: {command: [sh, -c, nginx -s quit; sleep 5]}}}", true),
        ("{preStop: {httpGet: {port: 80}}}", true),
        ("{postStart: {exec: {command: [sleep, '5']}}}", true),
    ] {
        let text = web(&format!("containers: [{{name: x, image: shop/web, lifecycle: {hooks}}}]"));
        let remarks = with_stubs(&text).1;
        let is_about_hooks =
            |finding: &Finding| finding.read::<HiddenByStubs>().is_some_and(|hidden| hidden.with_hooks == ["web"]);
        assert_eq!(remarks.iter().any(is_about_hooks), is_reported, "{hooks}: {remarks:?}");
    }
}

#[test]
fn server_sidecar_in_a_job_is_reported() {
    let remarks = |beside: &str| {
        let work = "{name: work, image: busybox, command: [date]}";
        let spec = format!("{{restartPolicy: Never, containers: [{work}{beside}]}}");
        let job =
            "{apiVersion: batch/v1, kind: Job, metadata: {name: report, namespace: shop}, spec: {template: {spec: ";
        with_stubs(&format!("{job}{spec}}}}}}}")).1
    };
    for (beside, is_reported) in [
        ("", false),
        (", {name: proxy, image: 'nginx:1.27'}", true),
        (", {name: proxy, image: 'example.com/proxy:1', ports: [{containerPort: 80}]}", true),
        (", {name: proxy, image: 'example.com/upload:1'}", false),
    ] {
        let output = remarks(beside);
        let proxy = JobSidecar { job: "report".into(), container: "proxy".into() };
        let is_about_sidecar =
            |finding: &Finding| finding.read::<HiddenByStubs>().is_some_and(|hidden| hidden.sidecars.contains(&proxy));
        assert_eq!(output.iter().any(is_about_sidecar), is_reported, "{beside}: {output:?}");
    }
}

#[test]
fn a_missing_secret_that_postgres_reads_whole_gets_its_password() {
    let text = &web("containers: [{name: db, image: 'postgres:16', envFrom: [{secretRef: {name: login}}]}]");
    let contract = model(&parsed(text), true).contract;
    let keys: Vec<&String> = contract.prerequisites.secrets.iter().flat_map(|secret| secret.values.keys()).collect();
    assert_eq!(keys, ["POSTGRES_PASSWORD"]);
}
