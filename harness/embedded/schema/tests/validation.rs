//! Validation cases beyond the recordings: each row changes a valid object in one place.

use embedded_schema::{Gvk, KindSchema, Schemas};
use serde_json::{Value, json};

fn schema(group: &str, version: &str, kind: &str) -> KindSchema {
    Schemas::builtin().kind(&Gvk::new(group, version, kind)).expect("built in")
}

/// `object` with the value at a pointer replaced, or set where it was missing; `null` removes.
fn with(object: &Value, pointer: &str, value: Value) -> Value {
    let mut patch = value;
    for segment in pointer.split('/').skip(1).collect::<Vec<_>>().into_iter().rev() {
        patch = json!({ segment: patch });
    }
    let mut changed = object.clone();
    merge(&mut changed, patch);
    changed
}

/// As a merge patch, but keys that are numbers are positions in lists.
fn merge(target: &mut Value, patch: Value) {
    let Value::Object(patch) = patch else {
        *target = patch;
        return;
    };
    if patch.is_empty() {
        *target = json!({});
    }
    for (key, value) in patch {
        match (target.is_array(), key.parse::<usize>()) {
            (true, Ok(index)) => merge(&mut target[index], value),
            _ => merge(&mut target[key.as_str()], value),
        }
    }
}

fn problems(schema: &KindSchema, object: &Value) -> Vec<String> {
    let mut object = object.clone();
    schema.canonicalize(&mut object);
    schema.default_object(&mut object);
    texts(schema.validate_create(&object))
}

fn update_problems(schema: &KindSchema, old: &Value, new: &Value) -> Vec<String> {
    let complete = |object: &Value| {
        let mut object = object.clone();
        schema.canonicalize(&mut object);
        schema.default_object(&mut object);
        object
    };
    texts(schema.validate_update(&complete(new), &complete(old)))
}

fn texts(causes: Vec<Value>) -> Vec<String> {
    let text = |cause: &Value, key: &str| cause[key].as_str().unwrap_or_default().to_owned();
    causes.iter().map(|cause| format!("{}: {}", text(cause, "field"), text(cause, "message"))).collect()
}

fn check(schema: &KindSchema, good: &Value, rows: &[(&str, Value, &[&str])]) {
    assert_eq!(problems(schema, good), Vec::<String>::new(), "the object that rows change is not good");
    for (pointer, value, expected) in rows {
        assert_eq!(problems(schema, &with(good, pointer, value.clone())), *expected, "{pointer} = {value}");
    }
}

fn pod() -> Value {
    json!({
        "metadata": {"name": "p"},
        "spec": {
            "containers": [{
                "name": "c", "image": "i:1",
                "ports": [{"containerPort": 80, "name": "http"}],
                "volumeMounts": [{"name": "v", "mountPath": "/v"}],
                "readinessProbe": {"httpGet": {"port": "http"}}
            }],
            "volumes": [{"name": "v", "emptyDir": {}}]
        }
    })
}

const SUBDOMAIN: &str = "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.', and \
                         must start and end with an alphanumeric character (e.g. 'example.com', regex used for validation \
                         is '[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*')";

#[test]
fn containers_of_pods() {
    const LABEL: &str = "a lowercase RFC 1123 label must consist of lower case alphanumeric characters or '-', and must \
                         start and end with an alphanumeric character (e.g. 'my-name',  or '123-abc', regex used for \
                         validation is '[a-z0-9]([-a-z0-9]*[a-z0-9])?')";
    let at = |rest: &str| format!("spec.containers[0].{rest}");
    let name = at(&format!("name: Invalid value: \"C\": {LABEL}"));
    let limit = at("resources.requests: Invalid value: \"2\": must be less than or equal to cpu limit of 1");
    check(
        &schema("", "v1", "Pod"),
        &pod(),
        &[
            ("/spec/containers", json!([]), &["spec.containers: Required value"]),
            ("/spec/containers/0/name", json!("C"), &[&name]),
            ("/spec/containers/0/name", json!(""), &[&at("name: Required value")]),
            ("/spec/containers/0/image", json!(""), &[&at("image: Required value")]),
            (
                "/spec/containers/0/imagePullPolicy",
                json!("Often"),
                &[&at(
                    "imagePullPolicy: Unsupported value: \"Often\": supported values: \"Always\", \"IfNotPresent\", \"Never\"",
                )],
            ),
            ("/spec/containers/0/ports/0/containerPort", json!(0), &[&at("ports[0].containerPort: Required value")]),
            (
                "/spec/containers/0/ports/0/containerPort",
                json!(70_000),
                &[&at("ports[0].containerPort: Invalid value: 70000: must be between 1 and 65535, inclusive")],
            ),
            (
                "/spec/containers/0/ports/0/protocol",
                json!("ICMP"),
                &[&at("ports[0].protocol: Unsupported value: \"ICMP\": supported values: \"SCTP\", \"TCP\", \"UDP\"")],
            ),
            ("/spec/containers/0/volumeMounts/0/name", json!("w"), &[&at("volumeMounts[0].name: Not found: \"w\"")]),
            (
                "/spec/containers/0/volumeMounts/0/mountPath",
                json!(""),
                &[&at("volumeMounts[0].mountPath: Required value")],
            ),
            ("/spec/containers/0/resources", json!({"requests": {"cpu": "2"}, "limits": {"cpu": "1"}}), &[&limit]),
            (
                "/spec/containers/0/resources",
                json!({"limits": {"cpu": "-1"}}),
                &[
                    &at("resources.limits[cpu]: Invalid value: \"-1\": must be greater than or equal to 0"),
                    &at("resources.requests[cpu]: Invalid value: \"-1\": must be greater than or equal to 0"),
                ],
            ),
            (
                "/spec/containers/0/resources",
                json!({"limits": {"pods": "1"}, "requests": {}}),
                &[
                    &at("resources.limits[pods]: Invalid value: \"pods\": must be a standard resource for containers"),
                    &at(
                        "resources.requests[pods]: Invalid value: \"pods\": must be a standard resource for containers",
                    ),
                ],
            ),
            (
                "/spec/containers/0/readinessProbe",
                json!({"exec": {"command": ["x"]}}),
                &[&at("readinessProbe.httpGet: Forbidden: may not specify more than 1 handler type")],
            ),
            (
                "/spec/containers/0/livenessProbe",
                json!({"tcpSocket": {"port": 80}, "successThreshold": 2}),
                &[&at("livenessProbe.successThreshold: Invalid value: 2: must be 1")],
            ),
            (
                "/spec/containers/0/livenessProbe",
                json!({"periodSeconds": 5}),
                &[&at("livenessProbe: Required value: must specify a handler type")],
            ),
            (
                "/spec/containers/0/securityContext",
                json!({"privileged": true, "allowPrivilegeEscalation": false}),
                &[&at(
                    "securityContext: Invalid value: {\"privileged\":true,\"allowPrivilegeEscalation\":false}: cannot set `allowPrivilegeEscalation` to false and `privileged` to true",
                )],
            ),
            (
                "/spec/containers/0/env",
                json!([{"name": "A", "value": "x", "valueFrom": {"secretKeyRef": {"name": "s", "key": "k"}}}]),
                &[&at("env[0].valueFrom: Invalid value: \"\": may not be specified when `value` is not empty")],
            ),
            ("/spec/containers/0/env", json!([{"name": ""}]), &[&at("env[0].name: Required value")]),
            (
                "/spec/containers/0/env",
                json!([{"name": "A", "valueFrom": {"secretKeyRef": {"name": "my_secret", "key": "k"}}}]),
                &[&at(&format!("env[0].valueFrom.secretKeyRef.name: Invalid value: \"my_secret\": {SUBDOMAIN}"))],
            ),
            (
                "/spec/containers/0/envFrom",
                json!([{"configMapRef": {"name": "my_map"}}]),
                &[&at(&format!("envFrom[0].configMapRef.name: Invalid value: \"my_map\": {SUBDOMAIN}"))],
            ),
            ("/spec/containers/0/lifecycle", json!({"preStop": {"sleep": {"seconds": 0}}}), &[]),
            ("/spec/containers/0/lifecycle", json!({"preStop": {"sleep": {"seconds": 30}}}), &[]),
            (
                "/spec/containers/0/lifecycle",
                json!({"preStop": {"sleep": {"seconds": 31}}}),
                &[&at(
                    "lifecycle.preStop.sleep: Invalid value: 31: must be non-negative and less than terminationGracePeriodSeconds (30)",
                )],
            ),
        ],
    );
}

#[test]
fn pods_beyond_their_containers() {
    let two = json!([{"name": "c", "image": "i:1"}, {"name": "c", "image": "i:1"}]);
    check(
        &schema("", "v1", "Pod"),
        &pod(),
        &[
            ("/spec/containers", two, &["spec.containers[1].name: Duplicate value: \"c\""]),
            (
                "/spec/restartPolicy",
                json!("Sometimes"),
                &[
                    "spec.restartPolicy: Unsupported value: \"Sometimes\": supported values: \"Always\", \"OnFailure\", \"Never\"",
                ],
            ),
            (
                "/spec/volumes/0",
                json!({"emptyDir": {}, "hostPath": {"path": "/x"}}),
                &[
                    "spec.volumes[0].hostPath: Forbidden: may not specify more than 1 volume type",
                    "spec.containers[0].volumeMounts[0].name: Not found: \"v\"",
                ],
            ),
            (
                "/spec/volumes",
                json!([{"name": "v", "emptyDir": {}}, {"name": "v", "emptyDir": {}}]),
                &["spec.volumes[1].name: Duplicate value: \"v\""],
            ),
            (
                "/spec/initContainers",
                json!([{"name": "i", "image": "i:1", "livenessProbe": {"tcpSocket": {"port": 1}}}]),
                &[
                    "spec.initContainers[0].livenessProbe: Forbidden: may not be set for init containers without restartPolicy=Always",
                ],
            ),
            (
                "/spec/initContainers",
                json!([{"name": "i", "image": "i:1", "restartPolicy": "Always", "livenessProbe": {"tcpSocket": {"port": 1}}}]),
                &[],
            ),
            ("/spec/imagePullSecrets", json!([{"name": ""}]), &[]),
            (
                "/spec/dnsConfig",
                json!({"nameservers": ["1.1.1.1", "1.1.1.2", "1.1.1.3", "1.1.1.4"]}),
                &[
                    "spec.dnsConfig.nameservers: Invalid value: [\"1.1.1.1\",\"1.1.1.2\",\"1.1.1.3\",\"1.1.1.4\"]: must not have more than 3 nameservers",
                ],
            ),
            (
                "/spec/activeDeadlineSeconds",
                json!(0),
                &["spec.activeDeadlineSeconds: Invalid value: 0: must be between 1 and 2147483647, inclusive"],
            ),
            (
                "/spec/securityContext",
                json!({"runAsUser": -1}),
                &["spec.securityContext.runAsUser: Invalid value: -1: must be between 0 and 2147483647, inclusive"],
            ),
            (
                "/spec/topologySpreadConstraints",
                json!([{"maxSkew": 0, "topologyKey": "", "whenUnsatisfiable": "DoNotSchedule"}]),
                &[
                    "spec.topologySpreadConstraints[0].maxSkew: Invalid value: 0: must be greater than zero",
                    "spec.topologySpreadConstraints[0].topologyKey: Required value: can not be empty",
                ],
            ),
            (
                "/spec/affinity",
                json!({"podAntiAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 0, "podAffinityTerm": {"topologyKey": "k"}}]}}),
                &[
                    "spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution[0].weight: Invalid value: 0: must be in the range 1-100",
                ],
            ),
            (
                "/spec/ephemeralContainers",
                json!([{"name": "e", "image": "i:1"}]),
                &["spec.ephemeralContainers: Forbidden: cannot be set on create"],
            ),
        ],
    );
}

#[test]
fn most_fields_of_a_pod_are_immutable() {
    let schema = schema("", "v1", "Pod");
    for (pointer, value, refused_at) in [
        ("/spec/containers/0/image", json!("i:2"), None),
        ("/metadata/labels", json!({"a": "b"}), None),
        ("/spec/activeDeadlineSeconds", json!(5), None),
        ("/spec/tolerations", json!([{"key": "t", "operator": "Exists"}]), None),
        ("/spec/nodeSelector", json!({"a": "b"}), Some("spec")),
        ("/spec/containers/0/command", json!(["x"]), Some("spec")),
        ("/spec/containers", json!([]), Some("spec.containers")),
        ("/metadata/uid", json!("other"), Some("metadata.uid")),
    ] {
        let old = with(&pod(), "/metadata/uid", json!("u"));
        let found = update_problems(&schema, &old, &with(&old, pointer, value.clone()));
        let fields: Vec<&str> = found.iter().map(|text| text.split(": ").next().unwrap_or_default()).collect();
        assert_eq!(fields.first().copied(), refused_at, "{pointer} = {value}: {found:?}");
    }
}

#[test]
fn only_the_seconds_of_a_toleration_may_change() {
    let tolerating = |key: &str, seconds: u32| {
        let toleration = json!({"key": key, "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": seconds});
        with(&pod(), "/spec/tolerations", json!([toleration]))
    };
    let problems = |new: Value| update_problems(&schema("", "v1", "Pod"), &tolerating("a", 300), &new);
    assert_eq!(problems(tolerating("a", 10)), Vec::<String>::new());
    assert!(problems(tolerating("b", 300))[0].starts_with("spec.tolerations: Forbidden"));
}

#[test]
fn the_size_of_a_secret_is_that_of_its_decoded_data() {
    let secret = |bytes: usize| json!({"metadata": {"name": "s"}, "data": {"key": "AAAA".repeat(bytes / 3)}});
    assert_eq!(problems(&schema("", "v1", "Secret"), &secret(1_000_000)), Vec::<String>::new());
    assert_eq!(problems(&schema("", "v1", "Secret"), &secret(1_100_000)).len(), 1);
}

#[test]
fn metadata_of_every_object() {
    let good = json!({"metadata": {"name": "m"}});
    let found = |pointer: &str, value: Value| problems(&schema("", "v1", "ConfigMap"), &with(&good, pointer, value));
    assert_eq!(found("/metadata/name", json!("")), ["metadata.name: Required value: name or generateName is required"]);
    assert_eq!(found("/metadata/labels", json!({"a b": "x"})).len(), 1);
    assert_eq!(found("/metadata/labels", json!({"a": "x y"})).len(), 1);
    assert_eq!(found("/metadata/annotations", json!({"A/b": "any text at all"})), Vec::<String>::new());
    assert_eq!(
        found("/metadata/annotations", json!({"a": "x".repeat(300_000)})),
        ["metadata.annotations: Too long: may not be more than 262144 bytes"]
    );
    assert_eq!(found("/metadata/generateName", json!("m-")), Vec::<String>::new());
}

#[test]
fn an_object_that_is_being_deleted_gets_no_new_finalizers() {
    let old = json!({"metadata": {"name": "m", "deletionTimestamp": "2026-01-01T00:00:00Z", "finalizers": ["a.b/c"]}});
    let new = with(&old, "/metadata/finalizers", json!(["a.b/c", "d.e/f"]));
    assert_eq!(
        update_problems(&schema("", "v1", "ConfigMap"), &old, &new),
        ["metadata.finalizers: Forbidden: no new finalizers can be added if the object is being deleted, found new \
          finalizers []string{\"d.e/f\"}"]
    );
}

#[test]
fn configuration_that_is_immutable_stays() {
    let old = json!({"metadata": {"name": "m"}, "data": {"k": "1"}, "immutable": true});
    let maps = schema("", "v1", "ConfigMap");
    let says = "field is immutable when `immutable` is set";
    assert_eq!(update_problems(&maps, &old, &with(&old, "/data/k", json!("2"))), [format!("data: Forbidden: {says}")]);
    assert_eq!(
        update_problems(&maps, &old, &with(&old, "/immutable", json!(false))),
        [format!("immutable: Forbidden: {says}")]
    );
    let secret = json!({"metadata": {"name": "s"}, "type": "kubernetes.io/tls", "data": {"tls.crt": ""}});
    assert_eq!(problems(&schema("", "v1", "Secret"), &secret), ["data[tls.key]: Required value"]);
}

#[test]
fn services() {
    let good = json!({"metadata": {"name": "s"}, "spec": {"selector": {"a": "b"}, "ports": [{"port": 80}]}});
    check(
        &schema("", "v1", "Service"),
        &good,
        &[
            (
                "/spec/ports/0/port",
                json!(0),
                &[
                    "spec.ports[0].port: Invalid value: 0: must be between 1 and 65535, inclusive",
                    "spec.ports[0].targetPort: Invalid value: 0: must be between 1 and 65535, inclusive",
                ],
            ),
            (
                "/spec/type",
                json!("Magic"),
                &[
                    "spec.type: Unsupported value: \"Magic\": supported values: \"ClusterIP\", \"ExternalName\", \"LoadBalancer\", \"NodePort\"",
                ],
            ),
            ("/spec/type", json!("ExternalName"), &["spec.externalName: Required value"]),
            (
                "/spec/ports",
                json!([{"port": 80, "name": "a"}, {"port": 80, "name": "b"}]),
                &["spec.ports[1]: Duplicate value: {\"port\":80,\"protocol\":\"TCP\"}"],
            ),
            (
                "/spec/ports",
                json!([{"port": 80, "name": "a"}, {"port": 81, "name": "a"}]),
                &["spec.ports[1].name: Duplicate value: \"a\""],
            ),
            (
                "/spec/sessionAffinity",
                json!("Sticky"),
                &["spec.sessionAffinity: Unsupported value: \"Sticky\": supported values: \"ClientIP\", \"None\""],
            ),
            (
                "/spec",
                json!({"sessionAffinity": "ClientIP", "sessionAffinityConfig": {"clientIP": {"timeoutSeconds": 90_000}}}),
                &[
                    "spec.sessionAffinityConfig.clientIP.timeoutSeconds: Invalid value: 90000: must be greater than 0 and less than 86400",
                ],
            ),
            (
                "/spec/ports/0/nodePort",
                json!(30_080),
                &["spec.ports[0].nodePort: Forbidden: may not be used when `type` is 'ClusterIP'"],
            ),
            (
                "/spec/loadBalancerSourceRanges",
                json!(["10.0.0.0/8"]),
                &["spec.LoadBalancerSourceRanges: Forbidden: may only be used when `type` is 'LoadBalancer'"],
            ),
            (
                "/spec",
                json!({"type": "LoadBalancer", "loadBalancerSourceRanges": [" 10.0.0.0/8", "10.0.0.1"]}),
                &[
                    "spec.LoadBalancerSourceRanges[1]: Invalid value: \"10.0.0.1\": must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)",
                ],
            ),
            (
                "/spec",
                json!({"type": "NodePort", "ports": [
                    {"name": "a", "port": 80, "nodePort": 30_080}, {"name": "b", "port": 81, "nodePort": 30_080}]}),
                &["spec.ports[1].nodePort: Duplicate value: 30080"],
            ),
            (
                "/spec",
                json!({"type": "NodePort", "ports": [{"name": "a", "port": 53, "nodePort": 30_053},
                    {"name": "b", "port": 53, "protocol": "UDP", "nodePort": 30_053}]}),
                &[],
            ),
        ],
    );
}

#[test]
fn ingress_class_annotation_must_match_the_field() {
    let ingress = |annotation: &str| {
        json!({"metadata": {"name": "i", "annotations": {"kubernetes.io/ingress.class": annotation}},
            "spec": {"ingressClassName": "nginx", "defaultBackend": {"service": {"name": "s", "port": {"number": 80}}}}})
    };
    let problems = |annotation| problems(&schema("networking.k8s.io", "v1", "Ingress"), &ingress(annotation));
    assert_eq!(problems("nginx"), Vec::<String>::new());
    let says = "must match `ingressClassName` when both are specified";
    assert_eq!(
        problems("traefik"),
        [format!("annotations.kubernetes.io/ingress.class: Invalid value: \"traefik\": {says}")]
    );
}

/// A valid Job, with the selector that the server gives it.
fn job() -> Value {
    json!({"metadata": {"name": "j"}, "spec": {"selector": {"matchLabels": {"a": "b"}}, "template": {
        "metadata": {"labels": {"a": "b"}},
        "spec": {"restartPolicy": "Never", "containers": [{"name": "c", "image": "i:1"}]}}}})
}

#[test]
fn jobs() {
    let rule = |codes: Value| json!({"rules": [{"action": "FailJob", "onExitCodes": codes}]});
    let codes = "spec.podFailurePolicy.rules[0].onExitCodes";
    let container = format!(
        "{codes}.containerName: Invalid value: \"x\": must be one of the container or initContainer names in the pod template"
    );
    let zero = format!("{codes}.values[0]: Invalid value: 0: must not be 0 for the In operator");
    let order = format!("{codes}.values: Invalid value: [2,1]: must be ordered");
    check(
        &schema("batch", "v1", "Job"),
        &job(),
        &[
            // Without `parallelism`, both are one.
            ("/spec/completionMode", json!("Indexed"), &[]),
            (
                "/spec",
                json!({"completionMode": "Indexed", "parallelism": 2}),
                &["spec.completions: Required value: when completion mode is Indexed"],
            ),
            (
                "/spec/backoffLimitPerIndex",
                json!(1),
                &["spec.backoffLimitPerIndex: Invalid value: 1: requires indexed completion mode"],
            ),
            ("/spec/podFailurePolicy", rule(json!({"containerName": "c", "operator": "In", "values": [1, 2]})), &[]),
            (
                "/spec/podFailurePolicy",
                rule(json!({"containerName": "x", "operator": "In", "values": [1]})),
                &[&container],
            ),
            ("/spec/podFailurePolicy", rule(json!({"operator": "In", "values": [0]})), &[&zero]),
            ("/spec/podFailurePolicy", rule(json!({"operator": "In", "values": [2, 1]})), &[&order]),
            (
                "/spec",
                json!({"podFailurePolicy": rule(json!({"operator": "In", "values": [1]})),
                    "podReplacementPolicy": "TerminatingOrFailed"}),
                &[
                    "spec.podReplacementPolicy: Unsupported value: \"TerminatingOrFailed\": supported values: \"Failed\"",
                ],
            ),
            (
                "/spec",
                json!({"podFailurePolicy": rule(json!({"operator": "In", "values": [1]})),
                    "template": {"spec": {"restartPolicy": "OnFailure"}}}),
                &[
                    "spec.template.spec.restartPolicy: Invalid value: \"OnFailure\": only \"Never\" is supported when podFailurePolicy is specified",
                ],
            ),
        ],
    );
    let template = json!({"spec": job()["spec"]});
    let cron = json!({"metadata": {"name": "c"}, "spec": {"schedule": "@daily", "jobTemplate": template}});
    let says = "spec.jobTemplate.spec.selector: Invalid value: {\"matchLabels\":{\"a\":\"b\"}}: `selector` will be auto-generated";
    assert_eq!(problems(&schema("batch", "v1", "CronJob"), &cron), [says]);
}

#[test]
fn autoscalers_quotas_and_roles() {
    let cpu = |target: Value| json!([{"type": "Resource", "resource": {"name": "cpu", "target": target}}]);
    let scaler = json!({
        "metadata": {"name": "h"},
        "spec": {"scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "d"}, "minReplicas": 1, "maxReplicas": 3}
    });
    check(
        &schema("autoscaling", "v2", "HorizontalPodAutoscaler"),
        &scaler,
        &[
            (
                "/spec/minReplicas",
                json!(0),
                &["spec.minReplicas: Invalid value: 0: must be greater than or equal to 1"],
            ),
            (
                "/spec/minReplicas",
                json!(5),
                &["spec.maxReplicas: Invalid value: 3: must be greater than or equal to `minReplicas`"],
            ),
            ("/spec/scaleTargetRef/name", json!(""), &["spec.scaleTargetRef.name: Required value"]),
            (
                "/spec/metrics",
                cpu(json!({"type": "Utilization"})),
                &[
                    "spec.metrics[0].resource.target.averageUtilization: Required value: must set either a target raw value or a target utilization",
                ],
            ),
            (
                "/spec/metrics",
                cpu(json!({"type": "Percent", "averageUtilization": 80})),
                &[
                    "spec.metrics[0].resource.target.type: Invalid value: \"Percent\": must be either Utilization, Value, or AverageValue",
                ],
            ),
            (
                "/spec/metrics",
                cpu(json!({"type": "AverageValue", "averageValue": "0"})),
                &["spec.metrics[0].resource.target.averageValue: Invalid value: \"0\": must be positive"],
            ),
        ],
    );
    let quota = json!({"metadata": {"name": "q"}, "spec": {"hard": {"pods": "1", "requests.cpu": "500m", "count/jobs.batch": "2"}}});
    check(
        &schema("", "v1", "ResourceQuota"),
        &quota,
        &[
            (
                "/spec/hard",
                json!({"pods": "-1"}),
                &["spec.hard[pods]: Invalid value: \"-1\": must be greater than or equal to 0"],
            ),
            ("/spec/hard", json!({"pods": "500m"}), &["spec.hard[pods]: Invalid value: \"500m\": must be an integer"]),
            (
                "/spec/hard",
                json!({"wings": "1"}),
                &["spec.hard[wings]: Invalid value: \"wings\": must be a standard resource type or fully qualified"],
            ),
        ],
    );
    let role = json!({"kind": "Role", "metadata": {"name": "system:r"}, "rules": [{"verbs": ["get"], "apiGroups": [""], "resources": ["pods"]}]});
    check(
        &schema("rbac.authorization.k8s.io", "v1", "Role"),
        &role,
        &[
            ("/rules/0/verbs", json!([]), &["rules[0].verbs: Required value: verbs must contain at least one value"]),
            (
                "/rules/0/apiGroups",
                json!([]),
                &["rules[0].apiGroups: Required value: resource rules must supply at least one api group"],
            ),
            ("/metadata/name", json!("a/b"), &["metadata.name: Invalid value: \"a/b\": may not contain '/'"]),
        ],
    );
}

#[test]
fn claims_change_only_in_size_once_bound() {
    let claims = schema("", "v1", "PersistentVolumeClaim");
    let old = json!({
        "metadata": {"name": "c"},
        "spec": {"accessModes": ["ReadWriteOnce"], "storageClassName": "x", "resources": {"requests": {"storage": "1Gi"}}},
        "status": {"phase": "Bound", "capacity": {"storage": "1Gi"}}
    });
    let storage = "/spec/resources/requests/storage";
    assert_eq!(update_problems(&claims, &old, &with(&old, storage, json!("2Gi"))), Vec::<String>::new());
    assert_eq!(update_problems(&claims, &old, &with(&old, "/spec/volumeName", json!("v"))), Vec::<String>::new());
    assert_eq!(
        update_problems(&claims, &old, &with(&old, storage, json!("1Mi"))),
        ["spec.resources.requests.storage: Forbidden: field can not be less than status.capacity"]
    );
    let larger = with(&old, "/status/capacity/storage", json!("2Gi"));
    assert_eq!(
        update_problems(&claims, &larger, &with(&larger, "/metadata/labels", json!({"a": "b"}))),
        Vec::<String>::new()
    );
    assert_eq!(
        update_problems(&claims, &larger, &with(&larger, "/metadata/finalizers", json!([]))),
        Vec::<String>::new(),
        "it can be deleted"
    );
    let other = update_problems(&claims, &old, &with(&old, "/spec/storageClassName", json!("y")));
    assert!(other.len() == 1 && other[0].starts_with("spec: Forbidden: spec is immutable"), "{other:?}");
}

#[test]
fn subjects_of_role_bindings_may_leave_out_their_namespace() {
    let binding = |kind: &str| {
        json!({"metadata": {"name": "b"}, "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole",
            "name": "r"}, "subjects": [{"kind": "ServiceAccount", "name": "reader"}], "kind": kind})
    };
    let problems = |kind: &str| problems(&schema("rbac.authorization.k8s.io", "v1", kind), &binding(kind));
    assert_eq!(problems("RoleBinding"), Vec::<String>::new());
    assert_eq!(problems("ClusterRoleBinding"), ["subjects[0].namespace: Required value"]);
}
