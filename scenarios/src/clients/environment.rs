//! A client's configuration, as environment variables. Secrets are passed by reference only.

use super::client::{Client, PATIENCE, Placement};
use crate::driver::{self, client::Connection};
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::objective::{CLIENTS_WAIT, Pipeline};
use gauntlet_core::contract::records::Records;
use gauntlet_core::contract::store::Store;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::manifests::endpoint::Endpoint;
use serde_json::{Value, json};
use std::time::Duration;

/// Where certificates are mounted.
pub const TLS: &str = "/gauntlet-tls";

/// The timeout of requests for records. Real writes take longer than probes.
const RECORDS_WAIT: Duration = Duration::from_secs(10);

/// How long the last reads of records go on without an answer. The application has had its time to recover by then.
const RECORDS_VERIFIED_WITHIN: Duration = Duration::from_secs(30);

/// The variable that has the value of a placeholder under `secrets`.
pub fn variable_of(placeholder: &str) -> String {
    format!("SECRET_{placeholder}")
}

/// The variables of a client.
pub fn environment(deployment: Deployment<'_>, client: &Client<'_>, placement: &Placement) -> Vec<Value> {
    let value = |name: &str, value: String| json!({"name": name, "value": value});
    let from_secret = |variable: &str, secret: &str, key: &str| {
        let secret = client.secret(deployment, secret).copy_name();
        json!({"name": variable, "valueFrom": {"secretKeyRef": {"name": secret, "key": key}}})
    };
    let mut settings = settings(client, placement);
    let mut variables = Vec::new();
    match client {
        Client::Store(store) | Client::Pinned(store, _) => {
            let spec = driver::for_store(store).client(&connection(client, store, placement));
            if let Some(own) = spec.settings {
                settings["store"] = own;
            }
            variables.extend(spec.variables.into_iter().map(|(name, text)| value(name, text)));
            if let Some((variable, password)) = spec.password.zip(store.password.as_ref()) {
                variables.push(from_secret(variable, &password.secret.value, &password.key.value));
            }
            variables.extend(spec.tls.into_iter().flat_map(|prefix| tls(prefix, store)));
        }
        Client::Jobs(pipeline) => {
            if let Some((_, token)) = token_of(placement, pipeline) {
                variables.push(value("API_KEY", token));
            }
            if let Some(key) = &pipeline.key {
                variables.push(from_secret("API_KEY", &key.secret.value, &key.key.value));
            }
        }
        Client::Records(_) | Client::Services(_) => {}
    }
    // Kubernetes would replace `$(NAME)` and `$$` in a template.
    variables.insert(0, value("GAUNTLET_CLIENT_CONFIG", settings.to_string().replace('$', "\\u0024")));
    variables
}

fn connection<'a>(client: &Client<'a>, store: &'a Store, placement: &'a Placement) -> Connection<'a> {
    let (endpoints, consumes) = match client {
        Client::Pinned(_, endpoint) => (vec![*endpoint], false),
        _ => (store.endpoints.iter().map(|endpoint| endpoint.as_str()).collect(), placement.load.consume),
    };
    let pod = placement.pod_name(client);
    let identifier = placement.stream();
    Connection { store, endpoints, pod, fleet: &placement.fleet, identifier, consumes, seed: placement.seed }
}

fn settings(client: &Client<'_>, placement: &Placement) -> Value {
    let mut settings = json!({
        "client": placement.pod_name(client),
        "history_dir": "/history",
        "stream": false,
        "pause_ms": placement.load.pause_ms,
    });
    let waits_ms = |usual: Duration| json!(if placement.load.is_patient { PATIENCE } else { usual }.as_millis() as u64);
    match client {
        Client::Store(store) if placement.load.looks_up => {
            settings["names"] = store.endpoints.iter().filter_map(|endpoint| endpoint.split(':').next()).collect();
        }
        Client::Store(_) | Client::Pinned(..) => {}
        Client::Jobs(pipeline) => {
            let Pipeline { submit, status, final_states, key, key_header, .. } = pipeline;
            settings["pipeline"] = json!({"submit": submit, "status": status, "final_states": final_states});
            let of_key = key.as_ref().map(|_| key_header.clone().unwrap_or_else(|| "X-API-Key".to_owned()));
            if let Some(header) = token_of(placement, pipeline).map(|(header, _)| header).or(of_key) {
                settings["api"] = json!({"headers": {header: "{key}"}, "secrets": {"key": "API_KEY"}});
            }
            if let Some(HumanDuration(within)) = placement.settled_within {
                settings["verify_timeout_ms"] = json!(u64::try_from(within.as_millis()).unwrap_or(u64::MAX));
            }
        }
        Client::Records(records) => {
            (settings["api"], settings["records"]) = records_settings(records, placement);
            settings["op_timeout_ms"] = waits_ms(RECORDS_WAIT);
            settings["verify_timeout_ms"] = json!(RECORDS_VERIFIED_WITHIN.as_millis() as u64);
        }
        Client::Services(endpoints) => {
            let service = |endpoint: &Endpoint| {
                let address = placement.addresses.get(&endpoint.name);
                // Two workers share the requests.
                let pause_ms = endpoint.requests_per_second.map(|rate| 2000 / u64::from(rate.max(1)));
                json!({
                    "name": endpoint.name,
                    "url": endpoint.url,
                    "address": address,
                    "expect": endpoint.expect,
                    "fails_on_server_errors": endpoint.is_from_contract,
                    "pause_ms": pause_ms,
                    "until_failure": placement.load.until_failure,
                    "certificate": endpoint.certificate,
                    "header": endpoint.token.as_ref().and_then(|name| placement.tokens.get(name)),
                })
            };
            settings["op_timeout_ms"] = waits_ms(CLIENTS_WAIT.0);
            settings["services"] = endpoints.iter().map(service).collect();
        }
    }
    settings
}

/// The settings of the session, and those of the operations.
fn records_settings(records: &Records, placement: &Placement) -> (Value, Value) {
    let Records { name, write, read, list, prepare, headers, basic_auth, writes_per_second, .. } = records;
    let secrets: Value = records.secrets.keys().map(|name| (name.clone(), variable_of(name))).collect();
    let addresses = &placement.addresses;
    let visible_within_ms = records.visible_within.0.as_millis() as u64;
    (
        json!({
            "addresses": addresses,
            "secrets": secrets,
            "headers": headers,
            "basic_auth": basic_auth,
            "prepare": prepare,
        }),
        json!({"name": name, "write": write, "read": read, "list": list,
            "update": records.update, "update_appends": records.update_appends,
            "delete": records.delete, "conflicts": records.conflicts,
            "visible_within_ms": visible_within_ms, "writes_per_second": writes_per_second}),
    )
}

fn token_of(placement: &Placement, pipeline: &Pipeline) -> Option<(String, String)> {
    placement.tokens.get(pipeline.token.as_ref()?.as_str()).cloned()
}

fn tls(prefix: &str, store: &Store) -> Vec<Value> {
    if store.client_tls.is_none() {
        return vec![];
    }
    let files = [("CA", "ca.crt"), ("CERT", "tls.crt"), ("KEY", "tls.key")];
    files.map(|(what, file)| json!({"name": format!("{prefix}_TLS_{what}"), "value": format!("{TLS}/{file}")})).to_vec()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::clients::Load;
    use gauntlet_core::Seed;

    #[test]
    fn job_client_is_configured_from_the_contract() {
        let placement = Placement {
            run: "run".into(),
            fleet: "fault".into(),
            node: None,
            image: "agent".into(),
            load: Load::every_ms(20),
            seed: Seed(1),
            settled_within: None,
            addresses: Default::default(),
            tokens: [("user".into(), ("Authorization".into(), "Bearer t".into()))].into(),
        };
        for (system, header, has_key) in [
            ("cordum", json!({"X-API-Key": "{key}"}), true),
            ("volundr", json!({"Authorization": "{key}"}), true),
            ("gorax", Value::Null, false),
        ] {
            let contract = crate::systems::load(system).unwrap().contract;
            let deployment = contract.deployment(None).unwrap();
            let pipeline = deployment.pipelines().next().unwrap();
            let client = Client::Jobs(pipeline);
            let settings = settings(&client, &placement);
            let configured = &settings["pipeline"];
            assert_eq!(configured["status"], json!(pipeline.status), "{system}");
            assert_eq!(configured["final_states"], json!(pipeline.final_states), "{system}");
            assert_eq!(settings["api"]["headers"], header, "{system}");
            let variables = environment(deployment, &client, &placement);
            assert_eq!(variables.iter().any(|variable| variable["name"] == "API_KEY"), has_key, "{system}");
        }
    }
}
