//! Tests which applications are deployed for a given name, and in which order.

use super::*;
use crate::deployment::repository::Content;
use gauntlet_findings::ExitCode;
use serde_json::{Value, json};

fn object(kind: &str, name: &str, spec: &Value) -> Value {
    json!({"apiVersion": "v1", "kind": kind, "metadata": {"name": name, "namespace": "shop"}, "spec": spec})
}

fn settings(name: &str) -> Value {
    object("ConfigMap", name, &Value::Null)
}

fn pod(name: &str, settings: &str) -> Value {
    object("Pod", name, &json!({"containers": [{"envFrom": [{"configMapRef": {"name": settings}}]}]}))
}

fn application(name: &str, objects: &[Value]) -> Application {
    let content = Content { manifests: Manifest::rendered(objects), by: Renderer::File(name.into()) };
    let overlay = Application::from_overlay(name.to_owned(), None, Ok(content));
    Application {
        tool: Tool::FluxKustomization,
        cluster: "live".to_owned(),
        namespace: Some("shop".to_owned()),
        ..overlay
    }
}

fn unread(name: &str) -> Application {
    Application { content: Err(NotRead::Unavailable(Error::harness("no answer"))), ..application(name, &[]) }
}

/// Each unit as the names of its objects, and the units for which it waits.
fn outline(all: &[Application], named: &[usize]) -> Vec<String> {
    let line =
        |unit: &Unit| format!("{}{:?}", unit.manifests.iter().map(Manifest::name).collect::<String>(), unit.after);
    Selection::new(all, named).unwrap().units.iter().map(line).collect()
}

#[test]
fn a_name_brings_children_dependencies_and_suppliers_and_nothing_else() {
    let all = [
        Application { cluster: "staging".into(), ..application("alternative", &[settings("s"), settings("x")]) },
        application("first", &[settings("f")]),
        Application { depends_on: vec!["first".into()], ..application("parent", &[settings("p")]) },
        Application { parent: Some("parent".into()), ..application("web", &[pod("w", "s")]) },
        application("supplier", &[settings("s")]),
        application("other", &[settings("o"), object("NetworkPolicy", "n", &json!({"podSelector": {}}))]),
    ];
    assert_eq!(outline(&all, &[3]), ["n[]", "f[0]", "s[0]", "w[0, 1, 2]"]);
    assert_eq!(outline(&all, &[2]), ["n[]", "f[0]", "s[0]", "p[0, 1]", "w[0, 1, 2]"]);
    assert_eq!(choice::obvious(&all, ".").unwrap(), 3);
}

#[test]
fn those_that_need_each_other_begin_together_unless_an_order_is_declared() {
    let mut all =
        [application("a", &[pod("a", "2"), settings("1")]), application("b", &[pod("b", "1"), settings("2")])];
    assert_eq!(outline(&all, &[0]), ["a1[]", "b2[]"]);
    all[0].depends_on.push("b".into());
    assert_eq!(outline(&all, &[0]), ["b2[]", "a1[0]"]);
    assert!(choice::obvious(&all, ".").unwrap_err().message.starts_with(". has 2 applications:\n  a "));
}

#[test]
fn an_unread_sibling_counts_only_if_it_may_supply_something() {
    for (own, expected) in [("s", vec![]), ("other", vec![ExitCode::Inconclusive])] {
        let all = [application("web", &[pod("w", "s"), settings(own)]), unread("db")];
        let unread = Selection::new(&all, &[0]).unwrap().unread;
        assert_eq!(Vec::from_iter(unread.iter().map(|unread| unread.error.exit_code())), expected);
    }
}

#[test]
fn an_overlay_takes_the_place_of_its_base_and_other_alternatives_are_refused() {
    let variant =
        |name: &str| Application { cluster: name.into(), ..application(name, &[pod("w", name), settings(name)]) };
    let all = [Application { overlays: vec!["live".into()], ..variant("base") }, variant("live"), variant("staging")];
    assert_eq!(outline(&all, &[0, 1]), ["wlive[]"]);
    assert_eq!(
        Selection::new(&all, &[1, 2]).err().unwrap().message,
        "Pod shop/w is defined twice: by live and by staging"
    );
}

#[test]
fn only_siblings_may_share_a_service() {
    let [mut a, mut b] = [pod("a", "s"), pod("b", "s")];
    a["metadata"]["labels"] = json!({"app": "web"});
    b["metadata"]["labels"] = json!({"app": "web"});
    let service = object("Service", "web", &json!({"selector": {"app": "web"}}));
    let mut all = [application("a", &[a, service]), application("b", &[b])];
    assert!(Selection::new(&all, &[0, 1]).is_ok());
    all[1].cluster = "staging".into();
    assert!(Selection::new(&all, &[0, 1]).is_err());
}

#[test]
fn an_installed_controller_gets_only_what_is_unread_and_meant_for_its_own_cluster() {
    for (defined, cluster, is_read, expected) in [
        ("Application", "in-cluster", false, (true, 0)),
        ("Application", "in-cluster", true, (false, 0)),
        ("Application", "production", false, (false, 1)),
        ("Rollout", "in-cluster", false, (false, 1)),
    ] {
        let mut declared = object("Application", "web", &json!({"destination": {"name": cluster}}));
        declared["apiVersion"] = "argoproj.io/v1alpha1".into();
        let spec = json!({"group": "argoproj.io", "names": {"kind": defined}});
        let mut binding = object("ClusterRoleBinding", "b", &Value::Null);
        binding["roleRef"] = json!({"kind": "ClusterRole", "name": "cluster-admin"});
        binding["subjects"] = json!([{"kind": "ServiceAccount", "name": "default"}]);
        let definition = object("CustomResourceDefinition", "d", &spec);
        let controller = object("Deployment", "argocd", &json!({}));
        let root = application("root", &[declared.clone(), definition, binding, controller]);
        let web = if is_read { application("web", &[]) } else { unread("web") };
        let web = Application { declaration: Manifest::rendered(&[declared]).pop(), ..web };
        let mut selection = Selection::new(&[root, web], &[0, 1]).unwrap();
        selection.leave_to_controllers();
        let is_applied = selection.units[0].manifests.iter().any(controllers::is_declaration);
        assert_eq!((is_applied, selection.unread.len()), expected, "{defined} {cluster} {is_read}");
    }
}
