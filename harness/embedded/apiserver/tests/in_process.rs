//! The write pipeline as controllers see it: no network, no nodes.

use std::sync::Arc;

use embedded_apimachinery::resource::{
    CONFIG_MAPS, CUSTOM_RESOURCE_DEFINITIONS, DEPLOYMENTS, NAMESPACES, PERSISTENT_VOLUME_CLAIMS, PODS, RESOURCE_QUOTAS,
    RUNTIME_CLASSES, SECRETS, SERVICE_ACCOUNTS, SERVICES, STORAGE_CLASSES,
};
use embedded_apimachinery::{Actor, Api, DeleteOptions, GroupResource, Propagation, Store, object};
use embedded_apiserver::{ApiServer, Options};
use serde_json::{Value, json};

/// A server whose namespace `default` can hold pods.
fn server() -> Arc<ApiServer> {
    let api = ApiServer::new(Arc::new(Store::default()), Options::default());
    api.create(&actor(), &SERVICE_ACCOUNTS, "default", json!({"metadata": {"name": "default"}})).expect("it is made");
    api
}

fn actor() -> Actor {
    Actor::system("test")
}

fn pod(name: &str, cpu: &str) -> Value {
    json!({"metadata": {"name": name}, "spec": {"containers": [{"name": "c", "image": "redis:7",
        "resources": {"requests": {"cpu": cpu}}}]}})
}

fn deployment() -> Value {
    json!({"metadata": {"name": "d"}, "spec": {"replicas": 1, "selector": {"matchLabels": {"app": "d"}}, "template": {
        "metadata": {"labels": {"app": "d"}}, "spec": {"containers": [{"name": "c", "image": "redis:7"}]}}}})
}

#[test]
fn writes_of_spec_and_status_do_not_touch_each_other() {
    let api = server();
    api.create(&actor(), &DEPLOYMENTS, "default", deployment()).expect("it is valid");
    let edit = |o: &mut Value| {
        o["spec"]["replicas"] = 3.into();
        o["status"]["replicas"] = 3.into();
        Ok(())
    };
    let status = api.modify(&actor(), &DEPLOYMENTS, "default", "d", "status", &mut { edit }).expect("it is there");
    assert_eq!(
        (object::int_at(&status, "/spec/replicas"), object::int_at(&status, "/status/replicas")),
        (Some(1), Some(3))
    );
    assert_eq!(object::generation(&status), 1);
    let spec = api.modify(&actor(), &DEPLOYMENTS, "default", "d", "", &mut { edit }).expect("it is there");
    assert_eq!(object::generation(&spec), 2);
}

#[test]
fn changes_that_change_nothing_are_not_written() {
    let api = server();
    api.create(&actor(), &DEPLOYMENTS, "default", deployment()).expect("it is valid");
    let before = api.store().revision();
    api.modify(&actor(), &DEPLOYMENTS, "default", "d", "", &mut |_| Ok(())).expect("it is there");
    assert_eq!(api.store().revision(), before);
}

#[test]
fn removing_the_last_finalizer_removes_a_terminating_object() {
    let api = server();
    let held = json!({"metadata": {"name": "a", "finalizers": ["example.com/hold"]}});
    api.create(&actor(), &CONFIG_MAPS, "default", held).expect("it is valid");
    let deleted = api.delete(&actor(), &CONFIG_MAPS, "default", "a", &DeleteOptions::default()).expect("it is there");
    assert!(object::is_deleting(&deleted));
    let release = |o: &mut Value| {
        o["metadata"]["finalizers"] = json!([]);
        Ok(())
    };
    api.modify(&actor(), &CONFIG_MAPS, "default", "a", "", &mut { release }).expect("it is held");
    assert!(api.get(&CONFIG_MAPS, "default", "a").is_err());
}

#[test]
fn foreground_deletion_waits_for_the_collector() {
    let api = server();
    api.create(&actor(), &DEPLOYMENTS, "default", deployment()).expect("it is valid");
    let options = DeleteOptions { propagation: Some(Propagation::Foreground), ..DeleteOptions::default() };
    let deleted = api.delete(&actor(), &DEPLOYMENTS, "default", "d", &options).expect("it is there");
    assert!(object::has_finalizer(&deleted, "foregroundDeletion"));
    assert!(api.get(&DEPLOYMENTS, "default", "d").is_ok());
}

#[test]
fn a_terminating_namespace_rejects_new_objects() {
    let api = server();
    api.create(&actor(), &NAMESPACES, "", json!({"metadata": {"name": "n"}})).expect("it is valid");
    api.delete(&actor(), &NAMESPACES, "", "n", &DeleteOptions::default()).expect("it is there");
    let map = json!({"metadata": {"name": "a"}});
    let refused = api.create(&actor(), &CONFIG_MAPS, "n", map.clone()).expect_err("the namespace is terminating");
    assert_eq!(refused.details["causes"][0]["reason"], json!("NamespaceTerminating"));
    assert!(api.create(&actor(), &CONFIG_MAPS, "nowhere", map).expect_err("no namespace").is_not_found());
    let finalize = |o: &mut Value| {
        o["spec"]["finalizers"] = json!([]);
        Ok(())
    };
    api.modify(&actor(), &NAMESPACES, "", "n", "finalize", &mut { finalize }).expect("it is there");
    assert!(api.get(&NAMESPACES, "", "n").is_err());
}

#[test]
fn quotas_are_charged_with_the_write_and_never_exceeded() {
    let api = server();
    let quota = json!({"metadata": {"name": "q"}, "spec": {"hard": {"requests.cpu": "500m", "pods": "2"}}});
    api.create(&actor(), &RESOURCE_QUOTAS, "default", quota).expect("it is valid");
    let count = |o: &mut Value| {
        o["status"] = json!({"hard": o["spec"]["hard"], "used": {"requests.cpu": "0", "pods": "0"}});
        Ok(())
    };
    api.modify(&actor(), &RESOURCE_QUOTAS, "default", "q", "status", &mut { count }).expect("it is there");
    api.create(&actor(), &PODS, "default", pod("a", "400m")).expect("it fits");
    let refused = api.create(&actor(), &PODS, "default", pod("b", "200m")).expect_err("it does not fit");
    assert!(refused.message.contains("exceeded quota: q, requested: requests.cpu=200m"), "{refused}");
    let quota = api.get(&RESOURCE_QUOTAS, "default", "q").expect("it is there");
    assert_eq!(quota["status"]["used"], json!({"requests.cpu": "400m", "pods": "1"}));
}

#[test]
fn pods_are_given_an_identity_and_tolerations() {
    let api = server();
    let made = api.create(&actor(), &PODS, "default", pod("p", "1")).expect("it is valid");
    assert_eq!(object::str_at(&made, "/spec/serviceAccountName"), "default");
    assert!(object::str_at(&made, "/spec/volumes/0/name").starts_with("kube-api-access-"));
    assert_eq!(object::list_at(&made, "/spec/tolerations").len(), 2);
    assert_eq!(object::str_at(&made, "/status/qosClass"), "Burstable");
    let stranger = json!({"metadata": {"name": "x"}, "spec": {"serviceAccountName": "nobody",
        "containers": [{"name": "c", "image": "redis:7"}]}});
    assert_eq!(api.create(&actor(), &PODS, "default", stranger).expect_err("no such account").code, 403);
}

#[test]
fn cluster_ips_are_unique_and_may_be_chosen() {
    let api = server();
    let service =
        |name: &str, ip: Value| json!({"metadata": {"name": name}, "spec": {"clusterIP": ip, "ports": [{"port": 80}]}});
    let dns = api.create(&actor(), &SERVICES, "default", service("dns", json!("10.96.0.10"))).expect("it is free");
    assert_eq!(object::str_at(&dns, "/spec/clusterIP"), "10.96.0.10");
    let taken = api.create(&actor(), &SERVICES, "default", service("other", json!("10.96.0.10")));
    assert_eq!(taken.expect_err("it is taken").code, 422);
    let headless = api.create(&actor(), &SERVICES, "default", service("h", json!("None"))).expect("it is valid");
    assert_eq!(headless["spec"]["clusterIPs"], json!(["None"]));
}

#[test]
fn objects_of_a_definition_are_served_checked_and_removed_with_it() {
    let api = server();
    let widgets = GroupResource::new("example.com", "widgets");
    let widget = |n: Value| json!({"metadata": {"name": "w"}, "spec": {"n": n}});
    assert!(
        api.create(&actor(), &widgets, "default", widget(json!(1)))
            .expect_err("the kind is not defined")
            .is_not_found()
    );
    let schema = json!({"type": "object", "properties": {"spec": {"type": "object", "properties": {
        "n": {"type": "integer", "minimum": 1}, "s": {"type": "string", "default": "x"}}}}});
    let definition = json!({"metadata": {"name": "widgets.example.com"}, "spec": {"group": "example.com",
        "scope": "Namespaced", "names": {"plural": "widgets", "kind": "Widget"},
        "versions": [{"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema": schema}}]}});
    api.create(&actor(), &CUSTOM_RESOURCE_DEFINITIONS, "", definition).expect("it is valid");
    assert_eq!(api.create(&actor(), &widgets, "default", widget(json!(0))).expect_err("too small").code, 422);
    let made = api.create(&actor(), &widgets, "default", widget(json!(1))).expect("it is valid");
    assert_eq!(object::str_at(&made, "/spec/s"), "x");
    let now = DeleteOptions::default();
    api.delete(&actor(), &CUSTOM_RESOURCE_DEFINITIONS, "", "widgets.example.com", &now).expect("it is there");
    assert!(api.list(&widgets, None).0.is_empty());
}

#[test]
fn tokens_stand_for_their_account_and_expire_with_it() {
    let api = server();
    let token = api.issue_token("default", "default", &json!({"spec": {}})).expect("the account is there");
    assert_eq!(object::int_at(&token, "/spec/expirationSeconds"), Some(3600));
    assert!(!object::str_at(&token, "/status/token").is_empty());
    assert!(api.issue_token("default", "nobody", &json!({})).expect_err("no such account").is_not_found());
}

#[test]
fn a_service_account_secret_gets_a_long_lived_token() {
    let api = server();
    let secret = |account: &str| {
        json!({"metadata": {"name": account, "annotations": {"kubernetes.io/service-account.name": account}},
            "type": "kubernetes.io/service-account-token"})
    };
    let made = api.create(&actor(), &SECRETS, "default", secret("default")).expect("it is valid");
    let data = made["data"].as_object().expect("it is filled");
    assert_eq!(data.keys().collect::<Vec<_>>(), ["ca.crt", "namespace", "token"]);
    let made = api.create(&actor(), &SECRETS, "default", secret("nobody")).expect("it is valid");
    assert!(made["data"].is_null());
}

#[test]
fn pods_need_the_runtime_class_that_they_name() {
    let api = server();
    let sandboxed = |name: &str| {
        let mut pod = pod(name, "1m");
        pod["spec"]["runtimeClassName"] = "gvisor".into();
        pod
    };
    let refused = api.create(&actor(), &PODS, "default", sandboxed("early")).expect_err("there is no such class");
    assert_eq!(
        (refused.code, refused.message.as_str()),
        (403, "pods \"early\" is forbidden: pod rejected: RuntimeClass \"gvisor\" not found")
    );
    let class = json!({"apiVersion": "node.k8s.io/v1", "kind": "RuntimeClass", "metadata": {"name": "gvisor"},
        "handler": "runsc"});
    api.create(&actor(), &RUNTIME_CLASSES, "", class).expect("it is valid");
    api.create(&actor(), &PODS, "default", sandboxed("late")).expect("its class is there");
}

#[test]
fn pods_are_held_to_the_standard_of_their_namespace() {
    let api = server();
    let enforce = |level: &str| {
        let level = level.to_owned();
        move |o: &mut Value| {
            object::set_label(o, "pod-security.kubernetes.io/enforce", &level);
            Ok(())
        }
    };
    api.modify(&actor(), &NAMESPACES, "", "default", "", &mut enforce("baseline")).expect("it is a level");
    api.create(&actor(), &PODS, "default", pod("plain", "1m")).expect("it is within the baseline");
    let mut privileged = pod("privileged", "1m");
    privileged["spec"]["containers"][0]["securityContext"] = json!({"privileged": true});
    let refused = api.create(&actor(), &PODS, "default", privileged).expect_err("it is not within the baseline");
    assert_eq!(refused.code, 403);
    assert_eq!(
        refused.message,
        "pods \"privileged\" is forbidden: violates PodSecurity \"baseline:latest\": privileged (container \"c\" must \
         not set securityContext.privileged=true)"
    );
    let wrong =
        api.modify(&actor(), &NAMESPACES, "", "default", "", &mut enforce("strict")).expect_err("the level is invalid");
    assert_eq!(
        wrong.message,
        "Namespace \"default\" is invalid: metadata.labels[pod-security.kubernetes.io/enforce]: Invalid value: \
         \"strict\": must be one of privileged, baseline, restricted"
    );
}

#[test]
fn a_claim_grows_only_if_its_class_allows_it() {
    let api = server();
    for (name, allows) in [("elastic", true), ("fixed", false)] {
        let class = json!({"metadata": {"name": name}, "provisioner": "example.com/p", "allowVolumeExpansion": allows});
        api.create(&actor(), &STORAGE_CLASSES, "", class).expect("it is valid");
    }
    for (class, may_grow) in [("elastic", true), ("fixed", false), ("missing", false), ("", false)] {
        let name = format!("{class}data");
        let claim = json!({"metadata": {"name": name}, "spec": {"storageClassName": class,
            "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}});
        api.create(&actor(), &PERSISTENT_VOLUME_CLAIMS, "default", claim).expect("it is valid");
        let set = |subresource: &str, pointer: &str, value: &str| {
            api.modify(&actor(), &PERSISTENT_VOLUME_CLAIMS, "default", &name, subresource, &mut |claim| {
                *claim.pointer_mut(pointer).expect("it is set") = value.into();
                Ok(())
            })
        };
        set("status", "/status/phase", "Bound").expect("its size stays");
        let refusal = set("", "/spec/resources/requests/storage", "2Gi").err().map(|it| (it.code, it.message));
        let expected = format!(
            "persistentvolumeclaims \"{name}\" is forbidden: only dynamically provisioned pvc can be resized and the \
             storageclass that provisions the pvc must support resize"
        );
        assert_eq!(refusal, (!may_grow).then_some((403, expected)), "class {class:?}");
    }
}
