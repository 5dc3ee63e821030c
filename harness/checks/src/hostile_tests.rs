//! Some functions read manifests before the API server has validated them. Tests that no value in a manifest makes
//! these functions panic.

use gauntlet_manifests::{Manifest, endpoint, node_count, yaml};
use gauntlet_model::Contract;
use gauntlet_model::contract::model::LoadRestrictor;
use gauntlet_model::proposal::{Model, Source, propose};
use gauntlet_recording::Redactor;
use serde_json::{Value, json};

const SHOP: &str = "
kind: StatefulSet
metadata: {name: db}
spec:
  replicas: 6
  template:
    metadata: {labels: {app: shop}}
    spec:
      containers:
        - image: redis:7
          args: [redis-server, --cluster-enabled, 'yes']
          ports: [{hostPort: 6379}]
          resources: {requests: {cpu: 1}}
          readinessProbe: {periodSeconds: 1}
---
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  strategy: {rollingUpdate: {maxSurge: 1}}
  template: {metadata: {labels: {app: shop}}, spec: {containers: [{ports: [{hostPort: 6379}]}]}}
---
{kind: PodDisruptionBudget, metadata: {name: all}, spec: {minAvailable: 1, maxUnavailable: 1, selector: {}}}
---
{kind: HorizontalPodAutoscaler, metadata: {name: web}, spec: {minReplicas: 2, maxReplicas: 3, scaleTargetRef: {kind: Deployment, name: web}}}
---
{kind: Service, metadata: {name: web}, spec: {selector: {app: shop}, ports: [{port: 80}]}}
";

/// The JSON pointer of everything in a value.
fn places(value: &Value, at: &str) -> Vec<String> {
    let fields = value.as_object().into_iter().flatten().map(|(key, field)| (key.clone(), field));
    let items = value.as_array().into_iter().flatten().enumerate().map(|(index, item)| (index.to_string(), item));
    let within = |(key, inner): (String, &Value)| [vec![format!("{at}/{key}")], places(inner, &format!("{at}/{key}"))];
    fields.chain(items).flat_map(within).flatten().collect()
}

#[test]
fn no_value_at_any_place_of_a_manifest_panics() {
    let shop = Value::from(yaml::parse_all("shop.yaml", SHOP).unwrap());
    let source = Source {
        name: "shop",
        overlay: "base",
        path: "a",
        values: &[],
        definitions: "",
        restrictor: LoadRestrictor::Off,
    };
    let empty = Contract::empty("shop", "live", "deploy").unwrap();
    for place in places(&shop, "") {
        for hostile in [json!(u64::MAX), json!(0), json!("9999999999999999999%"), json!("é\u{1b}"), json!([-1])] {
            let mut changed = shop.clone();
            *changed.pointer_mut(&place).unwrap() = hostile;
            let objects = changed.as_array().unwrap();
            let manifests = Manifest::rendered(objects);
            gauntlet_model::lint::check(&manifests, &[], |_| None);
            propose(source, &manifests, &[]);
            let _ = Model::new(empty.for_overlay(None).unwrap(), &manifests, true, &[]);
            node_count::nodes_needed(objects);
            endpoint::endpoints(objects);
            Redactor::default().learn(objects);
        }
    }
}
