//! Tests of each compared property, passed and failed.

use super::*;
use crate::expected_failure::counted;
use gauntlet_findings::Outcome;
use gauntlet_manifests::yaml;
use gauntlet_model::Contract;
use gauntlet_recording::property::Compared;
use serde_json::json;

const MANIFESTS: &str = include_str!("../../../../scenarios/systems/cordum/rendered/production.yaml");

fn contract() -> Contract {
    Contract::parse("system.yaml", include_str!("../../../../scenarios/systems/cordum/system.yaml")).unwrap()
}

fn object<'a>(objects: &'a mut [Value], kind: &str, name: &str) -> &'a mut Value {
    let found = objects.iter_mut().find(|object| object["kind"] == kind && object["metadata"]["name"] == name);
    found.unwrap_or_else(|| panic!("there is no {kind}/{name}"))
}

fn objects() -> Vec<Value> {
    yaml::parse_all("production.yaml", MANIFESTS).unwrap()
}

/// The promise, check, subject and first difference of each result that is not passed, skipped or an expected failure.
fn failed(objects: &[Value]) -> Vec<String> {
    with_outcome(objects, |outcome| ![Outcome::Passed, Outcome::ExpectedFailure, Outcome::Skipped].contains(&outcome))
}

fn with_outcome(objects: &[Value], is_wanted: impl Fn(Outcome) -> bool) -> Vec<String> {
    let contract = contract();
    let deployment = contract.for_overlay(None).unwrap();
    let expected_failures = deployment.expected_failures();
    let results = check("deployment.conformance", deployment, objects, &Ok(vec![]))
        .into_iter()
        .map(|result| counted(&expected_failures, result));
    let failed = results.filter(|result| is_wanted(result.outcome)).map(|result| {
        let Some(Compared { differences, .. }) = result.finding.read() else { panic!("{result:?}") };
        let PropertyDifference { property, expected, found } = &differences[0];
        let Some(subject) = result.check.subject.as_ref().and_then(Subject::name) else { panic!("{result:?}") };
        let check = result.check.id.name();
        format!("{} {check} {subject}: {property} is {found}, promised {expected}", result.check.promise)
    });
    failed.collect()
}

#[test]
fn the_production_overlay_of_cordum_is_as_its_document_says() {
    assert_eq!(failed(&objects()), [""; 0]);
}

#[test]
fn a_promised_pdb_that_selects_no_workload_is_not_judged() {
    let text = "
name: shop
overlays: {production: {path: deploy}}
promises: [{id: available, says: One pod is evicted at a time}]
objects: [{kind: PodDisruptionBudget, name: web, has: {spec: {maxUnavailable: 1}}, promise: available}]
";
    let contract = Contract::parse("system.yaml", text).unwrap();
    for (label, expected) in [("web", Outcome::Passed), ("wbe", Outcome::Skipped)] {
        let objects = [
            json!({"kind": "Deployment", "metadata": {"name": "web"},
                "spec": {"template": {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": []}}}}),
            json!({"kind": "PodDisruptionBudget", "metadata": {"name": "web"},
                "spec": {"maxUnavailable": 1, "selector": {"matchLabels": {"app": label}}}}),
        ];
        let results = check("deployment.conformance", contract.for_overlay(None).unwrap(), &objects, &Ok(vec![]));
        let outcomes: Vec<Outcome> = results.iter().map(|result| result.outcome).collect();
        assert_eq!(outcomes, [expected], "{label}");
    }
}

#[test]
fn a_quota_is_compared_with_the_maximum_of_all_autoscalers_at_once() {
    let exceeded = |counted: &str, wanted: &str, allowed: &str| {
        format!(
            "scaling quota-at-maximum {counted} of cordum-quota: use at the autoscalers' maximum is {wanted}, \
             promised <= {allowed}"
        )
    };
    let expected_failures = with_outcome(&objects(), |outcome| outcome == Outcome::ExpectedFailure);
    assert_eq!(
        expected_failures,
        [
            exceeded("limits.cpu", "27.75", "16"),
            exceeded("limits.memory", "26.25Gi", "16Gi"),
            exceeded("requests.memory", "8.38Gi", "8Gi")
        ]
    );
}

#[test]
fn only_a_quota_with_scopes_is_not_judged() {
    let contract = contract();
    for (scopes, expected) in [(Value::Null, 0), (json!(["NotTerminating"]), 5)] {
        let mut objects = objects();
        objects.iter_mut().find(|object| object["kind"] == "ResourceQuota").unwrap()["spec"]["scopes"] = scopes;
        let results = check("deployment.conformance", contract.for_overlay(None).unwrap(), &objects, &Ok(vec![]));
        assert_eq!(results.iter().filter(|result| result.outcome == Outcome::Skipped).count(), expected);
    }
}

#[test]
fn what_an_overlay_does_not_promise_is_not_checked_on_it() {
    let contract = contract();
    for (overlay, expected) in [("production", true), ("helm", false)] {
        let results =
            check("deployment.conformance", contract.for_overlay(Some(overlay)).unwrap(), &objects(), &Ok(vec![]));
        assert_eq!(results.iter().any(|result| result.check.promise == "secrets"), expected, "{overlay}");
    }
}

#[test]
fn every_kind_of_difference_is_found_for_its_promise() {
    let gateway = "Deployment/cordum-api-gateway";
    let container = "/spec/template/spec/containers/0";
    for (path, pointer, value, expected) in [
        (
            "HorizontalPodAutoscaler/cordum-api-gateway",
            "/spec/scaleTargetRef/kind",
            json!("StatefulSet"),
            "scaling fields HorizontalPodAutoscaler cordum-api-gateway: spec.scaleTargetRef.kind is StatefulSet",
        ),
        (
            "Ingress/cordum",
            "/spec/rules/0/host",
            json!("a.example"),
            "ingress.production ingress cordum: host is a.example, promised cordum.example.com",
        ),
        (
            "ServiceMonitor/cordum-redis",
            "/metadata/namespace",
            json!("monitoring"),
            "monitoring scraped cordum-redis: selector is no match",
        ),
        (
            "ConfigMap/cordum-pools",
            "/data/pools.yaml",
            json!("API_KEY: opensesame\n"),
            "secrets secret-values ConfigMap cordum-pools: entry pools.yaml is in plain text",
        ),
        (
            "CronJob/cordum-redis-backup",
            "/spec/failedJobsHistoryLimit",
            json!(0),
            "redis.backup fields CronJob cordum-redis-backup: spec.failedJobsHistoryLimit is 0, promised 2",
        ),
        (gateway, "/spec/replicas", json!(1), "replicas replicas cordum-api-gateway: replicas is"),
        (
            gateway,
            &format!("{container}/resources/limits/memory"),
            json!("2Gi"),
            "inventory fields Deployment cordum-api-gateway: spec.template.spec.containers is",
        ),
        (
            gateway,
            &format!("{container}/readinessProbe/httpGet/path"),
            json!("/"),
            "inventory fields Deployment cordum-api-gateway: spec.template.spec.containers is",
        ),
        (
            gateway,
            &format!("{container}/securityContext/readOnlyRootFilesystem"),
            json!(false),
            "security.hardened security cordum-api-gateway: readOnlyRootFilesystem",
        ),
        (
            gateway,
            "/spec/template/spec/automountServiceAccountToken",
            json!(true),
            "security.hardened security cordum-api-gateway: API token is mounted",
        ),
        (
            "ResourceQuota/cordum-quota",
            "/spec/hard/pods",
            json!("500"),
            "quota fields ResourceQuota cordum-quota: spec.hard.pods is 500, promised 50",
        ),
        (
            "ResourceQuota/cordum-quota",
            "/spec/hard/pods",
            json!("30"),
            "scaling quota-at-maximum pods of cordum-quota: use at the autoscalers' maximum is",
        ),
        (
            "PodDisruptionBudget/cordum-scheduler",
            "/spec/maxUnavailable",
            json!("50%"),
            "pdb.services fields PodDisruptionBudget cordum-scheduler: spec.maxUnavailable is 50%, promised 1",
        ),
        (
            "PodDisruptionBudget/cordum-nats",
            "/spec/minAvailable",
            json!(1),
            "nats.quorum fields PodDisruptionBudget cordum-nats: spec.minAvailable is 1, promised 2",
        ),
        (
            "PodDisruptionBudget/cordum-nats",
            "/spec/selector/matchLabels",
            json!({"app": "nats", "version": "v1"}),
            "nats.quorum fields PodDisruptionBudget cordum-nats: spec.selector is",
        ),
        (
            "HorizontalPodAutoscaler/cordum-scheduler",
            "/spec/maxReplicas",
            json!(3),
            "scaling fields HorizontalPodAutoscaler cordum-scheduler: spec.maxReplicas is 3, promised 10",
        ),
        (
            "Ingress/cordum",
            "/spec/rules/0/http/paths/0/backend/service/name",
            json!("cordum-dashboard"),
            "ingress.production ingress cordum: route",
        ),
        (
            "ServiceMonitor/cordum-redis",
            "/spec/endpoints/0/interval",
            json!("5m"),
            "monitoring scraped cordum-redis: interval is 5m, promised 30s",
        ),
    ] {
        let mut objects = objects();
        let (kind, name) = path.split_once('/').unwrap();
        let found = object(&mut objects, kind, name);
        *found.pointer_mut(pointer).unwrap_or_else(|| panic!("{path} has no {pointer}")) = value;
        let failed = failed(&objects);
        assert!(failed.iter().any(|one| one.starts_with(expected)), "{expected:?} is not in {failed:#?}");
    }
}

#[test]
fn unlisted_workloads_must_meet_the_security_context() {
    let mut objects = objects();
    let pod = json!({"serviceAccountName": "cordum", "automountServiceAccountToken": false,
        "containers": [{"name": "main", "image": "busybox"}]});
    objects.push(
        json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "helper", "namespace": "cordum"}, "spec": pod}),
    );
    let expected = "security.token security helper: runAsNonRoot of main is nothing, promised true";
    assert_eq!(failed(&objects), [expected]);
}

#[test]
fn an_account_that_needs_no_api_has_no_roles() {
    let mut objects = objects();
    objects.push(json!({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRoleBinding",
        "metadata": {"name": "all"}, "roleRef": {"kind": "ClusterRole", "name": "cluster-admin"},
        "subjects": [{"kind": "ServiceAccount", "name": "cordum", "namespace": "cordum"}]}));
    let expected = "security.hardened security cordum-scheduler: roles of its ServiceAccount is cluster-admin \
                    (ClusterRoleBinding all), promised none";
    assert!(failed(&objects).iter().any(|one| one == expected), "{:#?}", failed(&objects));
}

#[test]
fn required_secret_must_not_be_optional() {
    let mut objects = objects();
    let dashboard = object(&mut objects, "Deployment", "cordum-dashboard");
    let env = dashboard.pointer_mut("/spec/template/spec/containers/0/env").and_then(Value::as_array_mut);
    let key = env.unwrap().iter_mut().find(|variable| variable["name"] == "API_KEY");
    key.unwrap()["valueFrom"]["secretKeyRef"]["optional"] = json!(true);
    let expected = "secrets secret cordum-api-key: pods that start without it is cordum-dashboard, promised none";
    assert_eq!(failed(&objects), [expected]);
}

#[test]
fn a_workload_of_another_kind_or_none_is_found() {
    let mut objects = objects();
    let dashboard = object(&mut objects, "Deployment", "cordum-dashboard");
    dashboard["kind"] = json!("DaemonSet");
    assert!(
        failed(&objects)
            .contains(&"inventory workload cordum-dashboard: kind is DaemonSet, promised Deployment".to_owned())
    );
    objects.retain(|object| object["metadata"]["name"] != "cordum-dashboard");
    assert!(
        failed(&objects)
            .contains(&"inventory workload cordum-dashboard: Deployment is nothing, promised to exist".to_owned())
    );
}

#[test]
fn workload_of_other_overlays_must_be_absent() {
    let base = include_str!("../../../../scenarios/systems/cordum/deploy/k8s/base.yaml");
    let base = yaml::parse_all("base.yaml", base).unwrap();
    let nats =
        base.into_iter().find(|object| object["kind"] == "Deployment" && object["metadata"]["name"] == "nats").unwrap();
    let with = |kind: &str, namespace: &str| {
        let mut objects = objects();
        let mut added = nats.clone();
        added["kind"] = json!(kind);
        added["metadata"]["namespace"] = json!(namespace);
        objects.push(added);
        failed(&objects)
    };
    let found = "in production";
    let promised = "only in base and local";
    let expected = format!("inventory workload nats: Deployment is {found}, promised {promised}");
    assert_eq!(with("Deployment", "cordum"), [expected]);
    // Another workload with the same name is not the contract's.
    assert!(!with("Deployment", "other").iter().any(|one| one.starts_with("inventory")));
    assert!(!with("DaemonSet", "cordum").iter().any(|one| one.starts_with("inventory")));
}

#[test]
fn misfits_are_found_without_a_promise() {
    let contract = contract();
    let found = |change: &dyn Fn(&mut Value)| {
        let mut objects = objects();
        change(object(&mut objects, "StatefulSet", "cordum-redis"));
        let misfits = mismatches(contract.for_overlay(None).unwrap(), &objects).into_iter();
        misfits
            .map(|(name, difference)| {
                format!("{name} {}: {} for {}", difference.property, difference.found, difference.expected)
            })
            .collect::<Vec<String>>()
    };
    assert_eq!(found(&|_| ()), [""; 0]);
    assert_eq!(found(&|set| set["kind"] = "Deployment".into()), ["cordum-redis kind: Deployment for StatefulSet"]);
    assert_eq!(found(&|set| set["spec"]["replicas"] = 3.into()), ["cordum-redis replicas: 3 for 6"]);
    assert_eq!(
        found(&|set| set["metadata"]["name"] = "other".into()),
        ["cordum-redis StatefulSet: nothing for to exist"]
    );
}

#[test]
fn the_host_selects_among_ingresses_of_one_name() {
    let spec = json!({"rules": [{"host": "other.example"}]});
    let other = json!({"kind": "Ingress", "metadata": {"name": "cordum", "namespace": "a"}, "spec": spec});
    assert_eq!(failed(&[vec![other], objects()].concat()), [""; 0]);
}

#[test]
fn a_workload_in_the_default_namespace_is_compared_with_a_manifest_that_names_none() {
    let text = "
name: shop
overlays: {production: {path: web.yaml}}
promises: [{id: two, says: Two run}]
workloads: [{name: web, kind: Deployment, labels: {app: web}, namespace: default, replicas: 2, promise: two}]
";
    let contract = Contract::parse("system.yaml", text).unwrap();
    let template = json!({"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "web"}]}});
    for (replicas, expected) in [(2, Outcome::Passed), (1, Outcome::Failed)] {
        let spec = json!({"replicas": replicas, "template": template});
        let web = json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}, "spec": spec});
        let results = check("deployment.conformance", contract.for_overlay(None).unwrap(), &[web], &Ok(vec![]));
        assert_eq!(results.iter().map(|result| result.outcome).collect::<Vec<Outcome>>(), [expected]);
    }
}
