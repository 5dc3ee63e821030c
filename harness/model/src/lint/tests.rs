//! Tests the message of each finding that `gauntlet lint` finds, by breaking a small, valid deployment in one way.

use crate::fixtures::{api_version, parsed};
use crate::lint::errors;
use gauntlet_findings::built_in_check::{ACCEPTED, REFERS, SERVES, STARTS};
use gauntlet_manifests::Manifests;
use gauntlet_manifests::admission::WITHOUT_NAME;

mod policies;
mod severity;

const SHOP: &str = r#"
{apiVersion: v1, kind: ServiceAccount, metadata: {name: web, namespace: shop}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: settings, namespace: shop}, data: {level: info}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      serviceAccountName: web
      containers:
        - name: web
          image: web:1
          ports: [{name: http, containerPort: 3000}]
          resources: {requests: {cpu: 100m}}
          env: [{name: LEVEL, valueFrom: {configMapKeyRef: {name: settings, key: level}}}]
---
{apiVersion: v1, kind: Service, metadata: {name: web, namespace: shop}, spec: {selector: {app: web}, ports: [{port: 80, targetPort: http}]}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web, namespace: shop}
spec: {rules: [{http: {paths: [{path: /, backend: {service: {name: web, port: {number: 80}}}}]}}]}
---
{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web, namespace: shop}, spec: {minAvailable: 1, selector: {matchLabels: {app: web}}}}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: web, namespace: shop}
spec:
  minReplicas: 2
  scaleTargetRef: {kind: Deployment, name: web}
  metrics: [{resource: {name: cpu, target: {type: Utilization}}}]
---
{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: web, namespace: shop}, spec: {podSelector: {matchLabels: {app: web}}}}
"#;

/// A YAML document for an object in the namespace `shop`. `rest` has its further fields.
pub(super) fn object(kind: &str, name: &str, rest: &str) -> String {
    let version = api_version(kind);
    format!("---\n{{apiVersion: {version}, kind: {kind}, metadata: {{name: {name}, namespace: shop}}, {rest}}}\n")
}

pub(super) fn policy(app: &str, rules: &str) -> String {
    object("NetworkPolicy", app, &format!("spec: {{podSelector: {{matchLabels: {{app: {app}}}}}, {rules}}}"))
}

/// The errors in these YAML documents, each as `check Kind: message`.
pub(super) fn found(text: &str) -> Vec<String> {
    let manifests = parsed(text);
    let known = Manifests::new(&manifests);
    errors(&known)
        .iter()
        .map(|finding| format!("{} {}: {}", finding.breaks.id, finding.manifest.kind(), finding.problem.kind))
        .collect()
}

/// The messages of the warnings about these YAML documents.
pub(super) fn warned(text: &str) -> Vec<String> {
    let manifests = parsed(text);
    let problems = super::check(&manifests, &[], |_| None).findings.into_iter().map(|finding| finding.problem);
    problems.filter(|problem| problem.is_warning).map(|problem| problem.kind.message).collect()
}

#[test]
fn a_shop_without_errors_has_none() {
    assert_eq!(found(SHOP), [""; 0]);
}

#[test]
fn a_second_shop_in_another_namespace_is_no_error() {
    assert_eq!(found(&format!("{SHOP}---{}", SHOP.replace("namespace: shop", "namespace: market"))), [""; 0]);
}

#[test]
fn objects_without_a_namespace_report_where_the_missing_object_is() {
    for (kind, expected) in [
        ("Deployment", "its pods need ConfigMap settings, which is "),
        ("Deployment", "its pods need ServiceAccount web, which is "),
        ("Ingress", "it routes to Service web, which is "),
        ("HorizontalPodAutoscaler", "it scales Deployment web, which is "),
    ] {
        let object = SHOP.split("---").find(|object| object.contains(&format!("kind: {kind}"))).unwrap();
        for (metadata, place) in [("{name: web}", "in namespace shop"), ("{name: web, namespace: market}", "missing")] {
            let moved = object.replacen("{name: web, namespace: shop}", metadata, 1);
            let found = found(&SHOP.replace(object, &moved));
            let expected = format!("{expected}{place}");
            assert!(found.iter().any(|finding| finding.ends_with(&expected)), "{expected}: {found:?}");
        }
    }
}

#[test]
fn each_finding_names_the_built_in_check_that_it_breaks() {
    for (from, to, expected) in [
        ("key: level", "key: size", "kubernetes.starts Deployment: its pods use the key size of ConfigMap settings"),
        ("{name: settings, namespace", "{name: other, namespace", "its pods need ConfigMap settings, which is missing"),
        ("serviceAccountName: web", "serviceAccountName: shop", "its pods need ServiceAccount shop"),
        ("{selector: {app: web}", "{selector: {app: shop}", "Service: it selects no pods"),
        (
            "          image: web:1",
            "          image: web:1\n          readinessProbe: {httpGet: {port: web}}",
            "kubernetes.starts Deployment: the readinessProbe of container web uses port web",
        ),
        (
            "  replicas: 2",
            "  replicas: 2\n  strategy: {rollingUpdate: {maxUnavailable: 100%}}",
            "kubernetes.keeps-serving Deployment: an update stops all of its pods",
        ),
        ("targetPort: http", "targetPort: web", "no container of its pods has a port named web"),
        ("{name: web, port: {number: 80}}", "{name: shop, port: {number: 80}}", "it routes to Service shop"),
        ("port: {number: 80}", "port: {number: 8080}", "it routes to port 8080 of Service web, which has no such port"),
        (
            "{rules: [{http: {paths: [{path: /,",
            "{ingressClassName: nginx, rules: [{http: {paths: [{path: '/api(/|$)(.*)', pathType: Prefix,",
            "ingress-nginx refuses the pattern /api(/|$)(.*) with pathType Prefix",
        ),
        (
            "minAvailable: 1",
            "minAvailable: 2",
            "kubernetes.drains PodDisruptionBudget: it never lets any of its 2 pods",
        ),
        ("minAvailable: 1", "minAvailable: 51%", "it never lets any of its 2 pods"),
        ("minAvailable: 1", "maxUnavailable: 0", "it never lets any of its 2 pods"),
        ("{kind: Deployment, name: web}", "{kind: Deployment, name: shop}", "it scales Deployment shop"),
        ("requests: {cpu: 100m}", "requests: {memory: 1Gi}", "it scales on cpu utilization, but container web"),
        (
            "serviceAccountName: web",
            "initContainers: [{name: proxy, image: proxy, restartPolicy: Always}]",
            "it scales on cpu utilization, but container proxy",
        ),
        (
            "{podSelector: {matchLabels: {app: web}}}",
            "{podSelector: {matchLabels: {app: db}}}",
            "NetworkPolicy: it selects no pods",
        ),
    ] {
        assert!(SHOP.contains(from), "{from:?} is not in the shop");
        let found = found(&SHOP.replacen(from, to, 1));
        assert!(found.iter().any(|finding| finding.contains(expected)), "{expected:?} is not in {found:#?}");
        assert_eq!(found.len(), 1, "{found:#?}");
    }
}

#[test]
fn ingress_nginx_admits_a_path_of_a_host_once() {
    let ingress = |name: &str, host: &str, annotations: &str| {
        let rule = format!(
            "{{host: {host}, \
             http: {{paths: [{{path: /, backend: {{service: {{name: web, port: {{number: 80}}}}}}}}]}}}}"
        );
        format!(
            "---\n{{kind: Ingress, metadata: {{name: {name}, namespace: shop, annotations: {{{annotations}}}}}, \
             spec: {{ingressClassName: nginx, rules: [{rule}]}}}}\n"
        )
    };
    let with = |second: &str| found(&format!("{SHOP}{}{second}", ingress("first", "a.example", "")));
    assert_eq!(with(&ingress("second", "b.example", "")), [""; 0]);
    assert_eq!(with(&ingress("second", "a.example", "nginx.ingress.kubernetes.io/canary: 'true'")), [""; 0]);
    let expected = "ingress-nginx refuses a.example/, which Ingress shop/first already defines";
    assert_eq!(
        with(&ingress("second", "a.example", "")),
        [format!("kubernetes.references-resolve Ingress: {expected}")]
    );
}

#[test]
fn a_policy_admits_the_port_of_the_pod_and_not_of_its_service() {
    let service = &object("Service", "direct", "spec: {selector: {app: web}, ports: [{port: 80, targetPort: 3000}]}");
    let policy = |port: u16| {
        let rule = format!("{{podSelector: {{matchLabels: {{app: web}}}}, ingress: [{{ports: [{{port: {port}}}]}}]}}");
        found(&(SHOP.replacen("{podSelector: {matchLabels: {app: web}}}", &rule, 1) + service))
    };
    assert_eq!(policy(3000), [""; 0]);
    // The Service `web` is reported too, although it gives its target port by name.
    let expected = ["web", "direct"].map(|service| {
        let finding = format!("it allows port 80 of Service {service}, but the pods' target port is 3000");
        format!("kubernetes.references-resolve NetworkPolicy: {finding}")
    });
    assert_eq!(policy(80), expected);
}

#[test]
fn containers_must_set_the_resources_that_a_quota_counts() {
    let quota = |hard: &str, more: &str| {
        let quota = object("ResourceQuota", "q", &format!("spec: {{hard: {{{hard}}}}}"));
        found(&format!("{SHOP}{quota}{more}"))
    };
    assert_eq!(quota("requests.cpu: 4, pods: 10, requests.storage: 1Gi", ""), [""; 0]);
    let expected = "it has a quota for limits.cpu, which container web does not set: its pods are rejected";
    assert_eq!(quota("limits.cpu: 4", ""), [format!("kubernetes.starts ResourceQuota: {expected}")]);
    assert_eq!(quota("limits.cpu: 4", "---\n{kind: LimitRange, metadata: {name: l, namespace: shop}}\n"), [""; 0]);
}

#[test]
fn an_autoscaler_names_the_group_that_has_the_kind() {
    let errors_with = |version: &str| {
        let target = format!("scaleTargetRef: {{apiVersion: {version}, kind: Deployment, name: web}}");
        found(&SHOP.replace("scaleTargetRef: {kind: Deployment, name: web}", &target))
    };
    assert_eq!(errors_with("apps/v1"), [""; 0]);
    let expected = "it scales nothing: extensions/v1beta1 has no kind Deployment, which is in apps/v1";
    assert_eq!(
        errors_with("extensions/v1beta1"),
        [format!("kubernetes.references-resolve HorizontalPodAutoscaler: {expected}")]
    );
}

#[test]
fn an_autoscaler_waits_for_no_more_cpu_than_limits_allow() {
    let found = |limit: &str, target_utilization: u32| {
        let target = format!("target: {{type: Utilization, averageUtilization: {target_utilization}}}");
        let limited = format!("resources: {{requests: {{cpu: 100m}}, limits: {{cpu: {limit}}}}}");
        let shop = SHOP.replacen("target: {type: Utilization}", &target, 1);
        found(&shop.replacen("resources: {requests: {cpu: 100m}}", &limited, 1))
    };
    assert_eq!(found("200m", 80), [""; 0]);
    let expected =
        "it adds no pods: CPU limits cap utilization at 100 % of requests, but it scales up only above 105 %";
    assert_eq!(found("100m", 95), [format!("kubernetes.autoscales HorizontalPodAutoscaler: {expected}")]);
}

#[test]
fn a_sidecar_without_a_cpu_limit_can_raise_utilization_above_the_target() {
    let sidecar = "{name: proxy, image: proxy:1, restartPolicy: Always, resources: {requests: {cpu: 100m}}}";
    let shop = SHOP
        .replacen("target: {type: Utilization}", "target: {type: Utilization, averageUtilization: 95}", 1)
        .replacen("{requests: {cpu: 100m}}", "{requests: {cpu: 100m}, limits: {cpu: 100m}}", 1)
        .replacen("      containers:", &format!("      initContainers: [{sidecar}]\n      containers:"), 1);
    assert_eq!(found(&shop), [""; 0]);
}

#[test]
fn references_of_bare_pods_and_job_templates_are_checked() {
    let pod = |map: &str| {
        format!(
            "{{containers: [{{name: a, image: a, envFrom: [{{configMapRef: {{name: {map}}}}}]}}], \
             restartPolicy: Never}}"
        )
    };
    for (kind, spec) in [
        ("v1, kind: Pod", "POD"),
        ("batch/v1, kind: CronJob", "{schedule: '0 4 * * *', jobTemplate: {spec: {template: {spec: POD}}}}"),
        ("keda.sh/v1alpha1, kind: ScaledJob", "{jobTargetRef: {template: {spec: POD}}}"),
    ] {
        let found = |map: &str| {
            let spec = spec.replace("POD", &pod(map));
            found(&format!(
                "{SHOP}---\n{{apiVersion: {kind}, metadata: {{name: report, namespace: shop}}, spec: {spec}}}\n"
            ))
        };
        assert_eq!(found("settings"), [""; 0], "{kind}");
        let missing = found("gone");
        assert!(missing.len() == 1 && missing[0].contains("ConfigMap gone, which is missing"), "{missing:?}");
    }
}

#[test]
fn objects_that_an_operator_may_create_are_not_missing() {
    let custom = "---\n{apiVersion: example.com/v1, kind: Database, metadata: {name: db, namespace: shop}}\n";
    let service = SHOP.replacen("{selector: {app: web}", "{selector: {app: db}", 1);
    assert_eq!(found(&format!("{service}{custom}")), [""; 0]);
}

#[test]
fn two_pdbs_of_the_same_pods_keep_them_from_being_evicted() {
    let pdb = object("PodDisruptionBudget", "all", "spec: {maxUnavailable: 1, selector: {}}");
    let found = found(&format!("{SHOP}{pdb}"));
    assert!(matches!(&found[..], [one] if one.contains("it and web both select pods of web")), "{found:?}");
}

#[test]
fn pods_are_not_missing_if_a_role_may_create_them() {
    let role = "---
{kind: Role, metadata: {name: r, namespace: shop}, rules: [{apiGroups: [''], resources: [pods], verbs: [VERB]}]}
---
{kind: RoleBinding, metadata: {name: r, namespace: shop}, roleRef: {kind: Role, name: r}, subjects: [{kind: ServiceAccount, name: web}]}
";
    let service = SHOP.replacen("{selector: {app: web}", "{selector: {app: db}", 1);
    for (verb, findings) in [("create", 0), ("get", 1)] {
        assert_eq!(found(&format!("{service}{}", role.replace("VERB", verb))).len(), findings, "{verb}");
    }
}

#[test]
fn a_service_of_one_pod_of_a_stateful_set_selects_it() {
    let service =
        SHOP.replacen("{selector: {app: web}", "{selector: {app: web, statefulset.kubernetes.io/pod-name: web-0}", 1);
    assert_eq!(found(&service), [""; 0]);
}

#[test]
fn a_schedule_without_a_day_never_runs() {
    let job = |schedule: &str| {
        let pods = "{template: {spec: {containers: [{name: c}]}}}";
        let spec = format!("{{schedule: '{schedule}', jobTemplate: {{spec: {pods}}}}}");
        found(&format!("{SHOP}---\n{{kind: CronJob, metadata: {{name: j, namespace: shop}}, spec: {spec}}}\n"))
    };
    assert_eq!(job("0 0 29 2 *"), [""; 0]);
    assert_eq!(
        job("0 0 30 2 *"),
        ["kubernetes.starts CronJob: it never runs: no date matches the schedule 0 0 30 2 *"]
    );
}

#[test]
fn a_webhook_needs_an_existing_service() {
    let webhook = |service: &str| {
        let asked = format!("{{clientConfig: {{service: {{namespace: shop, {service}}}}}}}");
        found(&format!(
            "{SHOP}---\n{{kind: ValidatingWebhookConfiguration, metadata: {{name: w}}, webhooks: [{asked}]}}\n"
        ))
    };
    assert_eq!(webhook("name: web, port: 80"), [""; 0]);
    for (service, expected) in [
        ("name: hook", "it calls Service shop/hook, which is missing"),
        ("name: web", "it calls port 443 of Service shop/web, which has no such port"),
    ] {
        let expected = format!("kubernetes.references-resolve ValidatingWebhookConfiguration: {expected}");
        assert_eq!(webhook(service), [expected]);
    }
}

#[test]
fn pods_want_no_more_than_quotas_and_limit_ranges_allow() {
    let with = |kind: &str, spec: &str| {
        let limited = "resources: {requests: {cpu: 100m}, limits: {cpu: 200m, memory: 1Gi}}";
        let shop = SHOP.replacen("resources: {requests: {cpu: 100m}}", limited, 1);
        found(&format!("{shop}---\n{{kind: {kind}, metadata: {{name: q, namespace: shop}}, spec: {spec}}}\n"))
    };
    let allowed = "{hard: {pods: 3, requests.cpu: 300m, limits.memory: 3Gi, persistentvolumeclaims: 0}}";
    assert_eq!(with("ResourceQuota", allowed), [""; 0]);
    assert_eq!(
        with("ResourceQuota", "{hard: {pods: 2}}"),
        ["kubernetes.rolling-restart ResourceQuota: it limits pods to 2, but a rolling update of web needs 3"]
    );
    assert_eq!(with("LimitRange", "{limits: [{type: Container, max: {memory: 1Gi}}]}"), [""; 0]);
    for (kind, spec, expected) in [
        ("ResourceQuota", "{hard: {pods: '1'}}", "it limits pods to 1, but its pods need 2"),
        ("ResourceQuota", "{hard: {requests.cpu: 150m}}", "it limits requests.cpu to 150m, but its pods need 0.20"),
        (
            "LimitRange",
            "{limits: [{type: Container, max: {memory: 100Mi}}]}",
            "it limits memory to 100Mi, but container web has a limit of 1Gi",
        ),
    ] {
        assert_eq!(with(kind, spec), [format!("kubernetes.starts {kind}: {expected}")]);
    }
}

#[test]
fn a_pdb_leaves_a_store_its_quorum() {
    let etcd = |least: u32| {
        let shop =
            SHOP.replacen("replicas: 2", "replicas: 3", 1).replacen("image: web:1", "image: quay.io/coreos/etcd:v3", 1);
        let shop = shop.replacen("minReplicas: 2", "minReplicas: 3", 1);
        found(&shop.replacen("minAvailable: 1", &format!("minAvailable: {least}"), 1))
    };
    assert_eq!(etcd(2), [""; 0]);
    let expected = "it allows evicting 2 of 3 pods of web, but a majority of 3 members of etcd must agree";
    assert_eq!(etcd(1), [format!("kubernetes.keeps-serving PodDisruptionBudget: {expected}")]);
}

#[test]
fn a_route_does_not_suppress_missing_objects() {
    let service = SHOP.replacen("{selector: {app: web}", "{selector: {app: db}", 1);
    let route =
        "---\n{apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute, metadata: {name: r, namespace: shop}}\n";
    assert_eq!(found(&format!("{service}{route}")).len(), 1);
}

#[test]
fn built_in_and_generated_objects_are_not_missing() {
    let metrics = "---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: reader, namespace: kube-system}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: extension-apiserver-authentication-reader}
---
{apiVersion: v1, kind: Service, metadata: {name: dns, namespace: kube-system}, spec: {selector: {k8s-app: kube-dns}}}
";
    let store = "---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db, namespace: shop}
spec:
  template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db, volumeMounts: [{name: data, mountPath: /data}]}]}}
  volumeClaimTemplates: [{metadata: {name: data}}]
---
apiVersion: batch/v1
kind: Job
metadata: {name: copy, namespace: shop}
spec: {template: {spec: {containers: [{name: c}], volumes: [{name: d, persistentVolumeClaim: {claimName: PVC}}]}}}
";
    let token = "---
{apiVersion: v1, kind: Secret, metadata: {name: ci, namespace: shop}, type: kubernetes.io/service-account-token}
---
apiVersion: v1
kind: Pod
metadata: {name: ci, namespace: shop}
spec: {containers: [{name: c, env: [{name: T, valueFrom: {secretKeyRef: {name: ci, key: token}}}]}]}
";
    let with = |further: &str| found(&format!("{SHOP}{further}"));
    assert_eq!(with(metrics), [""; 0]);
    assert_eq!(with(&store.replace("PVC", "data-db-0")), [""; 0]);
    assert_eq!(with(&store.replace("PVC", "data-db-old")).len(), 1);
    assert_eq!(with(token), [""; 0]);
}

#[test]
fn pdbs_are_compared_with_the_pods_that_are_evicted() {
    let scaled = SHOP.replace("replicas: 2", "replicas: 1").replace("minReplicas: 2", "minReplicas: 3");
    assert_eq!(found(&scaled), [""; 0]);
    let scaled_down = SHOP.replace("  minReplicas: 2\n", "");
    let found_then = found(&scaled_down);
    assert!(found_then.len() == 1 && found_then[0].contains("has scaled down to 1"), "{found_then:?}");
    let agent = "---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: agent, namespace: shop}
spec: {template: {metadata: {labels: {app: agent}}, spec: {containers: [{name: a}]}}}
---
{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: agent, namespace: shop}, spec: {minAvailable: 1, selector: {matchLabels: {app: agent}}}}
";
    assert_eq!(found(&format!("{SHOP}{agent}")), [""; 0]);
}

#[test]
fn replicas_that_must_not_share_a_node_cannot_share_a_disk() {
    const PVC: &str = "---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data, namespace: shop}, spec: {accessModes: [MODE]}}
";
    let apart = |key: &str| {
        format!(
            "affinity: {{podAntiAffinity: {{{key}: [{{topologyKey: kubernetes.io/hostname, \
             labelSelector: {{matchLabels: {{app: web}}}}}}]}}}}"
        )
    };
    let spread = |when: &str| {
        format!(
            "topologySpreadConstraints: [{{maxSkew: 1, whenUnsatisfiable: {when}, topologyKey: kubernetes.io/hostname, \
             labelSelector: {{matchLabels: {{app: web}}}}}}]"
        )
    };
    let required = apart("requiredDuringSchedulingIgnoredDuringExecution");
    for (placing, mode, expected) in [
        (required.clone(), "ReadWriteOnce", 1),
        (required, "ReadWriteMany", 0),
        (apart("preferredDuringSchedulingIgnoredDuringExecution"), "ReadWriteOnce", 0),
        (spread("DoNotSchedule"), "ReadWriteOnce", 1),
        (spread("ScheduleAnyway"), "ReadWriteOnce", 0),
        // Without a placement rule there is no error, because the pods may be scheduled on the same node.
        ("restartPolicy: Always".to_owned(), "ReadWriteOnce", 0),
    ] {
        let volumes = "volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]";
        let account = "      serviceAccountName: web\n";
        let shop = SHOP.replacen(account, &format!("{account}      {volumes}\n      {placing}\n"), 1);
        let found = found(&(shop + &PVC.replace("MODE", mode)));
        assert_eq!(found.len(), expected, "{placing} {mode}: {found:?}");
        assert!(found.iter().all(|finding| finding.contains("share the volume data")), "{found:?}");
    }
}

#[test]
fn a_file_that_a_config_map_lacks_is_an_error() {
    for (path, expected) in [("level", 0), ("level.toml", 1)] {
        let mount = format!("          volumeMounts: [{{name: s, mountPath: /etc/level, subPath: {path}}}]\n");
        let volumes = "      volumes: [{name: s, configMap: {name: settings}}]\n";
        let shop = SHOP.replacen("          image: web:1\n", &format!("          image: web:1\n{mount}"), 1);
        let shop = shop.replacen("      containers:\n", &format!("{volumes}      containers:\n"), 1);
        let found = found(&shop);
        assert_eq!(found.len(), expected, "{path}: {found:?}");
        assert!(found.iter().all(|finding| finding.contains("mount level.toml of ConfigMap settings")), "{found:?}");
    }
}

#[test]
fn a_stateful_set_needs_its_service_where_names_of_its_pods_are_used() {
    let set = |service: &str, url: &str| {
        let container = format!("{{name: db, env: [{{name: URL, value: '{url}'}}]}}");
        let template = format!("{{metadata: {{labels: {{app: db}}}}, spec: {{containers: [{container}]}}}}");
        object("StatefulSet", "db", &format!("spec: {{serviceName: {service}, template: {template}}}"))
            + &object("Service", "db", "spec: {selector: {app: db}, ports: [{port: 1}]}")
    };
    for (service, url, expected) in [
        ("db", "db-0.db:1", None),
        ("db-headless", "db:1", None),
        ("db-headless", "db-0.db:1", Some("db-0.db resolves only through Service db-headless, which is missing")),
        ("db-headless", "db-0.db-headless:1", Some("db-0.db-headless resolves only through Service db-headless")),
    ] {
        let found = found(&format!("{SHOP}{}", set(service, url)));
        assert_eq!(found.len(), usize::from(expected.is_some()), "{service} {url}: {found:?}");
        assert!(expected.is_none_or(|expected| found[0].contains(expected)), "{found:?}");
    }
}

#[test]
fn a_route_of_a_gateway_leads_to_a_service() {
    let route = |to: &str| {
        found(&format!(
            "{SHOP}---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {{name: web, namespace: shop}}
spec: {{rules: [{{backendRefs: [{{{to}}}]}}]}}
"
        ))
    };
    let refers = |message: &str| [format!("{} HTTPRoute: {message}", REFERS.id)];
    assert_eq!(route("name: web, port: 80"), [""; 0]);
    assert_eq!(route("kind: Bucket, name: pictures"), [""; 0]);
    assert_eq!(route("name: shop, port: 80"), refers("it routes to Service shop, which is missing"));
    assert_eq!(route("name: web, port: 81"), refers("it routes to port 81 of Service web, which has no such port"));
}

#[test]
fn invalid_and_conflicting_objects_are_reported() {
    let spec = "spec: {minReplicas: 2, scaleTargetRef: {kind: Deployment, name: web}}";
    let scaler = object("HorizontalPodAutoscaler", "second", spec);
    let bare = SHOP.replace("spec: {selector: {app: web}, ports", "spec: {ports");
    for (text, expected) in [
        (SHOP.replace("image: web:1", "image: 'web:'"), "invalid image name \"web:\""),
        (format!("{SHOP}{scaler}"), "web also scales web, so the two autoscalers conflict"),
        (bare.clone(), "which has neither a selector nor endpoints"),
    ] {
        let found = found(&text);
        assert!(found.len() == 1 && found[0].contains(expected), "{found:?}");
    }
    let endpoints = "---\n{apiVersion: v1, kind: Endpoints, metadata: {name: web, namespace: shop}}\n";
    assert_eq!(found(&format!("{bare}{endpoints}")), [""; 0]);
}

/// A ScaledObject of KEDA that scales `web`.
fn scaled_object(name: &str, spec: &str) -> String {
    let spec = if spec.contains("scaleTargetRef") {
        spec.to_owned()
    } else {
        format!("scaleTargetRef: {{name: web}}, {spec}")
    };
    format!(
        "---\n{{apiVersion: keda.sh/v1alpha1, kind: ScaledObject, metadata: {{name: {name}, namespace: shop}}, \
         spec: {{{spec}}}}}\n"
    )
}

/// The shop, scaled by KEDA alone.
fn scaled_by_keda(spec: &str) -> String {
    let (before, scaler) = SHOP.split_once("---\napiVersion: autoscaling/v2").unwrap();
    let (_, after) = scaler.split_once("---").unwrap();
    format!("{before}{}---{after}", scaled_object("web", spec))
}

#[test]
fn a_scaled_object_is_checked_like_an_autoscaler() {
    let use_of = |resource: &str| {
        format!(
            "minReplicaCount: 2, triggers: [{{type: {resource}, metricType: Utilization, metadata: {{value: '95'}}}}]"
        )
    };
    let rollout = "scaleTargetRef: {apiVersion: argoproj.io/v1alpha1, kind: Rollout, name: web}";
    for (spec, expected) in [
        ("minReplicaCount: 2", None),
        ("minReplicaCount: 0, idleReplicaCount: 0", None),
        (rollout, None),
        (use_of("cpu").as_str(), None),
        (use_of("memory").as_str(), Some("it scales on memory utilization, but container web has no memory request")),
        ("scaleTargetRef: {name: shop}", Some("it scales Deployment shop, which is missing")),
        ("scaleTargetRef: {kind: StatefulSet, name: web}", Some("it scales StatefulSet web, which is missing")),
        ("minReplicaCount: 5, maxReplicaCount: 3", Some("minReplicaCount 5 is above maxReplicaCount 3")),
        ("minReplicaCount: 101", Some("minReplicaCount 101 is above maxReplicaCount 100")),
        ("minReplicaCount: 2, idleReplicaCount: 2", Some("idleReplicaCount 2 is not below minReplicaCount 2")),
        ("idleReplicaCount: 0", Some("idleReplicaCount 0 is not below minReplicaCount 0")),
    ] {
        let found = found(&scaled_by_keda(spec));
        assert_eq!(found.len(), usize::from(expected.is_some()), "{spec}: {found:?}");
        assert!(expected.is_none_or(|expected| found[0].contains(expected)), "{spec}: {found:?}");
    }
}

#[test]
fn keda_adds_pods_for_other_triggers_than_the_use_of_cpu() {
    let found = |further: &str| {
        let cpu = "{type: cpu, metricType: Utilization, metadata: {value: '95'}}";
        let shop = scaled_by_keda(&format!("minReplicaCount: 2, triggers: [{cpu}{further}]"));
        let limited = "resources: {requests: {cpu: 100m}, limits: {cpu: 100m}}";
        found(&shop.replacen("resources: {requests: {cpu: 100m}}", limited, 1))
    };
    let alone = found("");
    assert!(matches!(&alone[..], [one] if one.contains("it adds no pods")), "{alone:?}");
    assert_eq!(found(", {type: kafka}"), [""; 0]);
}

#[test]
fn a_workload_has_one_autoscaler_of_any_kind() {
    let second = scaled_object("second", "minReplicaCount: 2");
    let both = |first: &str| found(&format!("{first}{second}"));
    for (first, kind) in
        [(SHOP, "HorizontalPodAutoscaler"), (scaled_by_keda("minReplicaCount: 2").as_str(), "ScaledObject")]
    {
        let expected = format!("{kind} web also scales web, so the two autoscalers conflict");
        assert_eq!(both(first), [format!("kubernetes.autoscales ScaledObject: {expected}")]);
    }
    let successor =
        scaled_object("second", "minReplicaCount: 2, advanced: {horizontalPodAutoscalerConfig: {name: web}}");
    let transfer = "name: second, annotations: {scaledobject.keda.sh/transfer-hpa-ownership: 'true'}";
    assert_eq!(found(&format!("{SHOP}{}", successor.replace("name: second", transfer))), [""; 0]);
}

#[test]
fn pdbs_are_compared_with_the_pods_that_keda_leaves() {
    for (spec, findings) in [
        ("minReplicaCount: 1", 1),
        ("minReplicaCount: 2", 0),
        ("minReplicaCount: 0", 0),
        ("minReplicaCount: 1, idleReplicaCount: 0", 0),
    ] {
        let found = found(&scaled_by_keda(spec));
        assert_eq!(found.len(), findings, "{spec}: {found:?}");
        assert!(found.iter().all(|finding| finding.contains("has scaled down to 1")), "{found:?}");
    }
    assert_eq!(found(&scaled_by_keda("minReplicaCount: 3").replace("  replicas: 2\n", "")), [""; 0]);
}

#[test]
fn a_trigger_authentication_is_missing_only_if_others_are_defined() {
    let shop = scaled_by_keda("minReplicaCount: 2, triggers: [{type: kafka, authenticationRef: {name: kafka}}]");
    let with = |name: &str| {
        let metadata = format!("{{name: {name}, namespace: shop}}");
        found(&format!(
            "{shop}---\n{{apiVersion: keda.sh/v1alpha1, kind: TriggerAuthentication, metadata: {metadata}}}\n"
        ))
    };
    assert_eq!(found(&shop), [""; 0]);
    assert_eq!(with("kafka"), [""; 0]);
    let expected = "its triggers need TriggerAuthentication kafka, which is missing";
    assert_eq!(with("kafak"), [format!("{} ScaledObject: {expected}", REFERS.id)]);
}

/// The errors in `shop`, once `web` has an init container that waits until this command succeeds.
fn waiting_for(command: &str, shop: &str) -> Vec<String> {
    let container = format!("{{name: wait, image: busybox, command: [sh, -c, 'until {command}; do sleep 2; done']}}");
    let account = "serviceAccountName: web";
    found(&shop.replacen(account, &format!("{account}\n      initContainers: [{container}]"), 1))
}

#[test]
fn an_init_container_waits_for_a_service_that_is_there() {
    let waiting = |host: &str| waiting_for(&format!("nslookup {host}"), SHOP);
    assert_eq!(waiting("web"), [""; 0]);
    let expected = "its init container wait waits for Service db, which is missing";
    assert_eq!(waiting("db"), [format!("{} Deployment: {expected}", STARTS.id)]);
}

#[test]
fn an_object_that_is_applied_has_a_name() {
    let job = "\n---\n{apiVersion: batch/v1, kind: Job, metadata: {generateName: seed-, namespace: shop}}\n";
    assert_eq!(found(&format!("{SHOP}{job}")), [format!("{} Job: {WITHOUT_NAME}", ACCEPTED.id)]);
}

#[test]
fn a_hook_ends_before_its_pod_is_killed() {
    let sleeping = |seconds: u32, time: &str| {
        let hook =
            format!("image: web:1\n          lifecycle: {{preStop: {{exec: {{command: [sleep, '{seconds}']}}}}}}");
        let shop = SHOP.replacen("image: web:1", &hook, 1);
        found(&shop.replacen("serviceAccountName: web", &format!("serviceAccountName: web{time}"), 1))
    };
    assert_eq!(sleeping(15, ""), [""; 0]);
    assert_eq!(sleeping(45, "\n      terminationGracePeriodSeconds: 60"), [""; 0]);
    let expected = "the preStop hook of container web sleeps for 45 s, but its pods are killed after 30 s";
    assert_eq!(sleeping(45, ""), [format!("{} Deployment: {expected}", SERVES.id)]);
}

#[test]
fn a_service_may_select_by_a_label_that_pods_give_themselves() {
    let with = |group: &str, verb: &str, key: &str| {
        let shop = SHOP.replace("{podSelector: {matchLabels: {app: web}}}", "{podSelector: {}, ingress: [{}]}");
        let shop = shop.replace("  replicas: 2\n", "");
        warned(&format!(
            "{shop}
---
{{apiVersion: v1, kind: Service, metadata: {{name: active, namespace: shop}}, spec: {{selector: {{app: web, {key}: 'true'}}, ports: [{{port: 80}}]}}}}
---
{{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {{name: own, namespace: shop}}, rules: [{{apiGroups: ['{group}'], resources: ['*'], verbs: [{verb}]}}]}}
---
{{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {{name: own, namespace: shop}},
  roleRef: {{kind: Role, name: own}}, subjects: [{{kind: ServiceAccount, name: web}}]}}
"
        ))
    };
    assert_eq!(with("", "patch", "active"), [""; 0]);
    for (group, verb, key) in [("", "get", "active"), ("example.com", "patch", "active"), ("", "patch", "apq")] {
        assert_eq!(with(group, verb, key), ["it selects no pods"], "{group} {verb} {key}");
    }
}

#[test]
fn pods_behind_a_service_have_a_grace_period() {
    let with = |seconds: u32| {
        let period = format!("serviceAccountName: web\n      terminationGracePeriodSeconds: {seconds}");
        found(&SHOP.replacen("serviceAccountName: web", &period, 1))
    };
    assert_eq!(with(1), [""; 0]);
    let expected =
        "terminationGracePeriodSeconds is 0: its pods are killed while their Service still sends them requests";
    assert_eq!(with(0), [format!("{} Deployment: {expected}", SERVES.id)]);
}

#[test]
fn a_pdb_counts_replicas_where_all_of_its_pods_have_some() {
    let with = |pdb: &str, limit: &str| {
        let pods = "{template: {metadata: {labels: {app: web}}, spec: {containers: [{name: c}]}}LIMIT}"
            .replace("LIMIT", limit);
        let job = object("Job", "migrate", &format!("spec: {pods}"));
        found(&format!("{}{job}", SHOP.replacen("minAvailable: 1", pdb, 1)))
    };
    assert_eq!(with("minAvailable: 1", ""), [""; 0]);
    assert_eq!(with("maxUnavailable: 1", ", ttlSecondsAfterFinished: 60"), [""; 0]);
    for pdb in ["maxUnavailable: 1", "minAvailable: 50%"] {
        let found = with(pdb, "");
        assert!(matches!(&found[..], [one] if one.contains("pods of Job migrate too")), "{found:?}");
    }
}

#[test]
fn a_backend_may_be_defined_in_an_annotation() {
    let backend = "{name: ssl-redirect, port: {name: use-annotation}}";
    assert_eq!(found(&SHOP.replacen("{name: web, port: {number: 80}}", backend, 1)), [""; 0]);
}

#[test]
fn a_hook_needs_a_port_of_its_container() {
    let hook = |kind: &str, port: &str| {
        let hook = format!("image: web:1\n          lifecycle: {{{kind}: {{httpGet: {{port: {port}}}}}}}");
        found(&SHOP.replacen("image: web:1", &hook, 1))
    };
    assert_eq!(hook("preStop", "http"), [""; 0]);
    assert_eq!(hook("preStop", "3000"), [""; 0]);
    for (kind, breaks) in [("preStop", REFERS.id), ("postStart", STARTS.id)] {
        let expected = format!("the {kind} hook of container web uses port web, which the container does not expose");
        assert_eq!(hook(kind, "web"), [format!("{breaks} Deployment: {expected}")]);
    }
}

#[test]
fn an_init_container_waits_for_a_port_that_its_service_has() {
    let waiting = |port: u16, shop: &str| waiting_for(&format!("nc -z web {port}"), shop);
    assert_eq!(waiting(80, SHOP), [""; 0]);
    let expected = "its init container wait waits for port 3000 of Service web, which has no such port";
    assert_eq!(waiting(3000, SHOP), [format!("{} Deployment: {expected}", STARTS.id)]);
    let headless =
        SHOP.replacen("spec: {selector: {app: web}, ports", "spec: {clusterIP: None, selector: {app: web}, ports", 1);
    let admitted = headless.replace("{podSelector: {matchLabels: {app: web}}}", "{podSelector: {}, ingress: [{}]}");
    assert_eq!(waiting(3000, &admitted), [""; 0]);
}

#[test]
fn a_cron_trigger_has_a_time_zone_that_exists() {
    for (zone, expected) in [
        ("Europe/Berlin", None),
        ("UTC", None),
        ("Local", None),
        ("Mars/Olympus_Mons", None),
        ("Europe/Berln", Some("its cron trigger uses the unknown time zone Europe/Berln: did you mean Europe/Berlin?")),
    ] {
        let trigger = format!("minReplicaCount: 2, triggers: [{{type: cron, metadata: {{timezone: {zone}}}}}]");
        let expected = expected.map(|message| format!("kubernetes.autoscales ScaledObject: {message}"));
        assert_eq!(found(&scaled_by_keda(&trigger)), expected.into_iter().collect::<Vec<String>>(), "{zone}");
    }
}
