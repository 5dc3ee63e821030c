//! Table tests of what is redacted and what is kept, and property tests over arbitrary secrets.

use super::*;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use proptest::prelude::*;
use serde_json::json;

fn knowing(values: &[&str]) -> Redactor {
    let redactor = Redactor::with_exempt_names(["orders-redis".to_owned()]);
    let data: serde_json::Map<String, Value> =
        values.iter().enumerate().map(|(n, value)| (n.to_string(), STANDARD.encode(value).into())).collect();
    redactor.learn([&json!({"kind": "Secret", "data": data})]);
    redactor
}

#[test]
fn secret_value_is_redacted_in_any_context_and_encoding() {
    let secret = "pl4nted/se+cret\"1";
    let redactor = knowing(&[secret]);
    let encoded = |text: String| STANDARD.encode(text);
    for text in [
        format!("got {secret} here"),
        format!("x{secret}x"),
        json!({ "a": secret }).to_string(),
        "https://h/?q=pl4nted%2Fse%2Bcret%221".to_owned(),
        encoded(secret.to_owned()),
        encoded(format!("u:{secret}")),
        encoded(format!("us:{secret}!")),
        encoded(format!("usr:{secret} and more")),
    ] {
        for redacted in [redactor.text(&text), redactor.lines(&text)] {
            assert!(redacted.contains(REDACTED), "{text} became {redacted}");
            assert!(!redacted.contains("pl4nted") && !redacted.contains("se+cret"), "{text} became {redacted}");
        }
    }
    assert_eq!(redactor.text(&STANDARD.encode(secret)), REDACTED, "nothing of an encoding is left over");
}

#[test]
fn embedded_secrets_are_redacted_on_their_own() {
    let key =
        "-----BEGIN PRIVATE KEY-----\nMIGHAgEAMBMGByqGSM49AgEGCC\nqGSM49AwEHBG0wawIBAQQg\n-----END PRIVATE KEY-----\n";
    let redactor = knowing(&["redis://app:url-pw-77@redis:6379", key, "authorization {\n  password: conf-pw-88\n}\n"]);
    for text in ["url-pw-77", "MIGHAgEAMBMGByqGSM49AgEGCC", "conf-pw-88"] {
        assert_eq!(redactor.text(&format!("<{text}>")), "<REDACTED>");
    }
    assert_eq!(redactor.text("redis:6379 authorization {"), "redis:6379 authorization {");
}

#[test]
fn public_names_are_not_redacted() {
    let redactor = knowing(&["orders-redis", "default", "short"]);
    assert_eq!(redactor.text("orders-redis in default is short"), "orders-redis in default is short");
}

#[test]
fn secret_names_in_a_contract_are_kept() {
    let redactor = Redactor::default().with_secret_names(["orders-redis".to_owned()]);
    let text = "password: {secret: orders-redis, key: password}\npassword: orders-9";
    assert_eq!(redactor.text(text), "password: {secret: orders-redis, key: password}\npassword: REDACTED");
}

#[test]
fn objects_are_redacted_by_position() {
    let redactor = Redactor::default();
    let pod = json!({
        "kind": "Pod",
        "metadata": {
            "name": "p",
            "managedFields": [1],
            "annotations": {
                "kubectl.kubernetes.io/last-applied-configuration": "x-1",
                "example.com/api-token": "x-2",
                "note": "password=x-3",
            },
        },
        "spec": {
            "containers": [{
                "env": [
                    {"name": "REDIS_PASSWORD", "value": "x-4"},
                    {"name": "SIGNING_KEY", "value": "x-5"},
                    {"name": "URL", "value": "redis://:x-6@redis"},
                    {"name": "PASSWORD", "value": "$(OTHER)"},
                    {"name": "TOKEN", "valueFrom": {"secretKeyRef": {"name": "orders", "key": "token"}}},
                ],
                "command": ["redis-cli", "-a", "x-7", "PING"],
                "args": ["--requirepass", "x-8", "--token=x-9", "--port", "1"],
            }],
            "volumes": [{"projected": {"sources": [{"serviceAccountToken": {"path": "token"}}]}}],
        },
    });
    let redacted = redactor.object(pod);
    let text = redacted.to_string();
    assert!(!text.contains("x-"), "{text}");
    for kept in ["\"token\"", "$(OTHER)", "\"--port\",\"1\"", "REDIS_PASSWORD", "redis://:REDACTED@redis"] {
        assert!(text.contains(kept), "{kept} is not in {text}");
    }
}

#[test]
fn arguments_and_headers_lose_their_secrets() {
    let spec = json!({"containers": [
        {"command": ["mongosh"], "args": ["-u", "root", "-p", "x-1"]},
        {"command": ["mysql", "-p", "x-tRoub4dor", "shop"]},
        {"command": ["mysql", "-p", "orders"], "livenessProbe": {"httpGet": {"httpHeaders": [
            {"name": "Authorization", "value": "Token x-2"}, {"name": "Accept", "value": "text/plain"}]}}},
    ]});
    let text = Redactor::default().object(json!({"kind": "Pod", "spec": spec})).to_string();
    assert!(!text.contains("x-"), "{text}");
    for kept in ["mongosh", "\"-u\"", "Authorization", "text/plain"] {
        assert!(text.contains(kept), "{kept} is not in {text}");
    }
}

#[test]
fn nothing_of_a_secret_object_is_left() {
    let last = json!({"kubectl.kubernetes.io/last-applied-configuration": "s3cret"});
    for kind in [json!("Secret"), Value::Null] {
        let secret = json!({
            "kind": kind,
            "type": "Opaque",
            "metadata": {"name": "s", "annotations": last, "managedFields": []},
            "data": {"API_KEY": "czNjcmV0"},
            "stringData": {"OTHER": "s3cret"},
        });
        let text = Redactor::default().object(secret).to_string();
        assert!(!text.contains("s3cret") && !text.contains("czNjcmV0"), "{text}");
        assert!(text.contains("API_KEY"), "which keys there are is no secret: {text}");
    }
    let map = json!({"kind": "ConfigMap", "metadata": {"name": "c"}, "data": {"a": "true"}});
    assert_eq!(Redactor::default().object(map.clone()), map);
}

proptest! {
    #[test]
    fn no_known_value_survives(secret in "[ -~]{8,40}", before in ".{0,20}", after in ".{0,20}") {
        prop_assume!(!secret.trim().to_lowercase().contains("redacted") && secret.trim().len() >= 8);
        let redactor = knowing(&[&secret]);
        for text in [format!("{before}{secret}{after}"), STANDARD.encode(format!("{before}{secret}{after}"))] {
            let redacted = redactor.text(&text);
            prop_assert!(!redacted.contains(secret.trim()), "{text} became {redacted}");
            prop_assert!(!redacted.contains(&STANDARD.encode(&secret)), "{text} became {redacted}");
        }
    }

    #[test]
    fn redacting_twice_changes_nothing(text in "(password|token|[a-z]{1,5}|://|[:=@ \"'])*[a-z0-9]{0,9}") {
        let redactor = Redactor::default();
        let once = redactor.text(&text);
        prop_assert_eq!(redactor.text(&once), once);
    }
}

#[test]
fn a_secret_whose_base64_is_folded_is_learned() {
    let mut folded = STANDARD.encode("correct horse battery staple");
    folded.insert(10, '\n');
    let redactor = Redactor::default();
    redactor.learn([&serde_json::json!({"kind": "Secret", "data": {"a": folded}})]);
    assert_eq!(redactor.text("correct horse battery staple"), REDACTED);
}
