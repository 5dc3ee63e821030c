//! Builds a client's configuration: the environment variables of its pod, and the settings of a session (one period of
//! load). Variables refer to the system's Secrets with `secretKeyRef`, and do not contain their values.

use super::client::{Client, Load, Session};
use crate::driver::client::Connection;
use crate::driver::{self};
use gauntlet_checks::answers::PAUSE_OF_REQUESTS_MS;
use gauntlet_findings::duration::HumanDuration;
use gauntlet_manifests::endpoint::Endpoint;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::objective::{CLIENTS_WAIT, Pipeline};
use gauntlet_model::contract::records::Records;
use gauntlet_model::contract::store::Store;
use gauntlet_recording::Seed;
use serde_json::{Value, json};
use std::time::Duration;

/// Where certificates are mounted.
pub const TLS: &str = "/gauntlet-tls";

/// The timeout of a request that writes or reads a record through the application's API. Such a request takes longer
/// than a health probe.
pub const RECORDS_WAIT: Duration = Duration::from_secs(10);

/// How long the final reads, which verify the written records, are retried if they get no answer. By then, the
/// application has already had time to recover.
const RECORDS_VERIFIED_WITHIN: Duration = Duration::from_secs(30);

/// The target write rate of a user's own client. The real rate is lower if its processes cannot keep up.
const OWN_WRITES_PER_SECOND: u32 = 10;

/// How long one operation of a user's own client may take before the client counts as hung. This is shorter than the
/// wait for recovery, so that a hung client is not mistaken for a system that does not recover.
const OWN_CLIENT_HANGS_AFTER: Duration = Duration::from_secs(30);

/// The name of the environment variable that holds the value of a placeholder from the contract's `secrets`.
pub fn variable_of(placeholder: &str) -> String {
    format!("SECRET_{placeholder}")
}

/// The environment variables of a client's pod, which all its sessions share.
pub fn environment(deployment: OverlayContract<'_>, client: &Client<'_>) -> Vec<Value> {
    let value = |name: &str, value: String| json!({"name": name, "value": value});
    let from_secret = |variable: &str, secret: &str, key: &str| {
        let secret = client.secret(deployment, secret).copy_name();
        json!({"name": variable, "valueFrom": {"secretKeyRef": {"name": secret, "key": key}}})
    };
    let mut variables = Vec::new();
    match client {
        Client::Store(store) | Client::Pinned(store, _) | Client::Proxied(store, _) => {
            // The variables do not depend on the session, so any session will do.
            let placeholder_session = Session::new("", Load::LIGHT, Seed(0));
            let spec = driver::for_store(store).client(&connection(deployment, client, store, &placeholder_session));
            variables.extend(spec.variables.into_iter().map(|(name, text)| value(name, text)));
            if let Some((variable, password)) = spec.password.zip(store.password.as_ref()) {
                variables.push(from_secret(variable, &password.secret.value, &password.key.value));
            }
            variables.extend(spec.tls.into_iter().flat_map(|prefix| tls(prefix, store)));
        }
        Client::Jobs(pipeline) => {
            if let Some(key) = &pipeline.key {
                variables.push(from_secret("API_KEY", &key.secret.value, &key.key.value));
            }
        }
        Client::Records(_) | Client::Own(_) | Client::Services => {}
    }
    variables
}

fn connection<'a>(
    deployment: OverlayContract<'_>,
    client: &Client<'a>,
    store: &'a Store,
    session: &'a Session,
) -> Connection<'a> {
    let endpoints = match client {
        Client::Pinned(_, endpoint) => vec![*endpoint],
        Client::Proxied(_, proxy) => vec![proxy.endpoint.as_str()],
        _ => store.endpoints.iter().map(|endpoint| endpoint.as_str()).collect(),
    };
    let consumes = client.consumer(deployment).is_some();
    let fleet = &session.fleet;
    let name = session.name(client);
    let identifier = client.identifier(&session.stream());
    let is_proxied = matches!(client, Client::Proxied(..));
    Connection { store, endpoints, is_proxied, session: name, fleet, identifier, consumes, seed: session.seed }
}

/// The configuration of one session of a client.
pub fn settings(deployment: OverlayContract<'_>, client: &Client<'_>, session: &Session) -> Value {
    let mut settings = json!({
        "client": session.name(client),
        "history_dir": format!("/history/{}", session.fleet),
        "pause_ms": session.load.pause_ms,
    });
    let store_settings =
        |store| driver::for_store(store).client(&connection(deployment, client, store, session)).settings;
    if let Some(specific) = client.store().and_then(store_settings) {
        settings["store"] = specific;
    }
    let timeout_ms = |usual: Duration| json!(session.load.timeout.unwrap_or(usual).as_millis() as u64);
    match client {
        Client::Store(store) => {
            settings["names"] = store.endpoints.iter().filter_map(|endpoint| endpoint.split(':').next()).collect();
        }
        Client::Pinned(..) | Client::Proxied(..) => {}
        Client::Jobs(pipeline) => {
            let Pipeline { submit, status, final_states, key, key_header, .. } = pipeline;
            settings["pipeline"] = json!({"submit": submit, "status": status, "final_states": final_states});
            let key_header_name = key.as_ref().map(|_| key_header.clone().unwrap_or_else(|| "X-API-Key".to_owned()));
            if let Some((header, token)) = token_of(session, pipeline) {
                settings["api"] = json!({"headers": {header: "{key}"}, "tokens": {"key": token}});
            } else if let Some(header) = key_header_name {
                settings["api"] = json!({"headers": {header: "{key}"}, "secrets": {"key": "API_KEY"}});
            }
            if let Some(HumanDuration(within)) = session.settled_within {
                settings["verify_timeout_ms"] = json!(u64::try_from(within.as_millis()).unwrap_or(u64::MAX));
            }
        }
        Client::Records(records) => {
            (settings["api"], settings["records"]) = records_settings(records, session);
            settings["op_timeout_ms"] = timeout_ms(RECORDS_WAIT);
            settings["verify_timeout_ms"] = json!(RECORDS_VERIFIED_WITHIN.as_millis() as u64);
        }
        Client::Own(specific) => {
            settings["records"] = json!({
                "name": specific.name,
                "visible_within_ms": specific.visible_within.0.as_millis() as u64,
                "writes_per_second": OWN_WRITES_PER_SECOND,
            });
            settings["op_timeout_ms"] = json!(OWN_CLIENT_HANGS_AFTER.as_millis() as u64);
        }
        Client::Services => {
            let service = |endpoint: &Endpoint| {
                let address = session.addresses.get(&endpoint.name);
                // The pause of each worker is 2000 ms divided by the rate, since two workers share the requests.
                let pause_ms = endpoint.requests_per_second.map(|rate| 2000 / u64::from(rate.max(1)));
                json!({
                    "name": endpoint.name,
                    "url": endpoint.resolvable_url(),
                    "suggested_url": endpoint.suggested_url,
                    "address": address,
                    "expect": endpoint.expect,
                    "fails_on_server_errors": endpoint.is_from_contract,
                    "pause_ms": pause_ms,
                    "until_failure": endpoint.ends_at_failure,
                    "certificate": endpoint.certificate,
                    "header": endpoint.token.as_ref().and_then(|name| session.tokens.get(name)),
                })
            };
            settings["op_timeout_ms"] = timeout_ms(CLIENTS_WAIT.0);
            settings["pause_ms"] = json!(PAUSE_OF_REQUESTS_MS);
            settings["services"] = session.endpoints.iter().map(service).collect();
        }
    }
    settings
}

/// The settings of a records client: first for its HTTP session, then for its operations.
fn records_settings(records: &Records, session: &Session) -> (Value, Value) {
    let Records { name, write, read, list, prepare, headers, basic_auth, writes_per_second, .. } = records;
    let secrets: Value = records.secrets.keys().map(|name| (name.clone(), variable_of(name))).collect();
    let addresses = &session.addresses;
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
            "delete": records.delete,
            "visible_within_ms": visible_within_ms, "writes_per_second": writes_per_second}),
    )
}

/// The header name and the value of the pipeline's token, if it has one.
fn token_of(session: &Session, pipeline: &Pipeline) -> Option<(String, String)> {
    session.tokens.get(pipeline.token.as_ref()?.as_str()).cloned()
}

/// The variables with the paths of the store's client certificate, key and CA. Empty without `clientTls`.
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

    #[test]
    fn job_client_is_configured_from_the_contract() {
        let session = Session {
            tokens: [("user".into(), ("Authorization".into(), "Bearer t".into()))].into(),
            ..Session::new("fault", Load::LIGHT, Seed(1))
        };
        for (system, header, has_key) in [
            ("cordum", json!({"X-API-Key": "{key}"}), true),
            ("volundr", json!({"Authorization": "{key}"}), false),
            ("gorax", Value::Null, false),
        ] {
            let contract = crate::systems::load(system).unwrap().contract;
            let deployment = contract.for_overlay(None).unwrap();
            let pipeline = deployment.pipelines().next().unwrap();
            let client = Client::Jobs(pipeline);
            let settings = settings(deployment, &client, &session);
            let configured = &settings["pipeline"];
            assert_eq!(configured["status"], json!(pipeline.status), "{system}");
            assert_eq!(configured["final_states"], json!(pipeline.final_states), "{system}");
            assert_eq!(settings["api"]["headers"], header, "{system}");
            let variables = environment(deployment, &client);
            assert_eq!(variables.iter().any(|variable| variable["name"] == "API_KEY"), has_key, "{system}");
        }
    }

    #[test]
    fn pinned_client_has_one_endpoint_and_no_consumer() {
        let contract = crate::systems::load("cordum").unwrap().contract;
        let deployment = contract.for_overlay(None).unwrap();
        let pinned = Client::pinned(deployment);
        let names: Vec<&str> = pinned.iter().map(Client::name).collect();
        assert_eq!(names, ["cordum-nats-0", "cordum-nats-1", "cordum-nats-2"]);
        let url = json!({"name": "NATS_URL", "value": "tls://cordum-nats-1.cordum-nats.cordum.svc:4222"});
        assert!(environment(deployment, &pinned[1]).contains(&url));
        let session = Session::new("fault", Load::LIGHT, Seed(1));
        assert_eq!(settings(deployment, &pinned[1], &session)["store"].get("consumer"), Some(&Value::Null));
    }

    #[test]
    fn the_seed_decides_which_server_a_client_knows_first() {
        let contract = crate::systems::load("cordum").unwrap().contract;
        let deployment = contract.for_overlay(None).unwrap();
        let nats = Client::for_data(deployment)[1];
        let session = |seed| Session::new("fault", Load::LIGHT, Seed(seed));
        let first = |seed| settings(deployment, &nats, &session(seed))["store"]["order"][0].to_string();
        assert_eq!(first(7), first(7));
        assert_eq!((0..20).map(first).collect::<std::collections::BTreeSet<String>>().len(), 3);
    }
}
