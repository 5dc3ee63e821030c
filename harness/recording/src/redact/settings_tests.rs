//! Tests that a setting is withheld whatever its name, unless it is shown to be harmless, and that text loses the
//! withheld values and nothing else.

use super::{REDACTED, Redactor, helm};
use crate::{Check, Event, Record};
use gauntlet_findings::finding::Finding;
use proptest::prelude::*;
use serde_json::{Value, json};

const WORD: &str = "marzipan";

fn pod(container: Value) -> Value {
    json!({"kind": "Pod", "metadata": {"name": "till-0", "namespace": "shop"}, "spec": {"containers": [container]}})
}

fn variable(name: &str, value: &str) -> Value {
    pod(json!({"env": [{"name": name, "value": value}]}))
}

fn file(kind: &str, name: &str, text: &str) -> Value {
    let field = if kind == "Secret" { "stringData" } else { "data" };
    json!({"kind": kind, "metadata": {"name": "files"}, field: {name: text}})
}

/// A redactor that knows the object, and a deployment around it.
fn knowing(object: &Value) -> Redactor {
    let container = json!({"image": "example.org/shop/till:3f78685", "ports": [{"containerPort": 5432}],
        "imagePullPolicy": "IfNotPresent", "volumeMounts": [{"name": "ledger", "mountPath": "/ledger/main"}]});
    let service = json!({"kind": "Service", "metadata": {"name": "orders-db"}});
    let redactor = Redactor::default();
    redactor.learn([&pod(container), &service, object]);
    redactor
}

fn assert_withheld(object: &Value, secret: &str) {
    let redactor = knowing(object);
    let saved = redactor.object(object.clone()).to_string();
    assert!(!saved.contains(secret), "{saved}");
    assert_eq!(redactor.text(&format!("tried {secret}.")), "tried REDACTED.", "{object}");
}

#[test]
fn a_word_is_withheld_from_every_kind_of_setting_and_from_logs() {
    let custom = |spec: Value| json!({"apiVersion": "example.org/v1", "kind": "Directory", "spec": spec});
    let probe = |get: Value| pod(json!({"livenessProbe": {"httpGet": get}}));
    let last_applied = json!({"kubectl.kubernetes.io/last-applied-configuration": variable("OLD", WORD).to_string()});
    for object in [
        variable("COLOUR", WORD),
        variable("UPSTREAM", "ldap://till:marzipan@orders-db:389/shop"),
        variable("HOOK", "https://hooks.example.org/in/marzipan"),
        variable("HOOK", "https://hooks.example.org/?for=marzipan"),
        variable("DSN", "host=orders-db word=marzipan"),
        variable("DSN", "till:marzipan@tcp(orders-db:3306)/shop"),
        variable("OPTIONS", "-Xmx1g -Dring.word=marzipan"),
        variable("PEOPLE", "ann:marzipan,bob:nougat"),
        variable("RING", r#"{"word":"marzipan"}"#),
        pod(json!({"args": ["--ring", WORD]})),
        pod(json!({"args": ["--ring=marzipan"]})),
        pod(json!({"command": ["mysql", "-pmarzipan"]})),
        pod(json!({"command": ["join", WORD]})),
        pod(json!({"command": ["env", "RING=marzipan", "join"]})),
        pod(json!({"command": ["sh", "-c", "RING=marzipan exec join"]})),
        pod(json!({"command": ["sh", "-ec"], "args": ["cd /tmp\njoin --ring 'marzipan'"]})),
        pod(json!({"command": ["sh", "-c", "echo ring=marzipan > /tmp/conf\njoin"]})),
        pod(json!({"lifecycle": {"preStop": {"exec": {"command": ["leave", WORD]}}}})),
        probe(json!({"httpHeaders": [{"name": "X-Ring", "value": WORD}]})),
        probe(json!({"path": "/health?ring=marzipan"})),
        json!({"kind": "Service", "metadata": {"annotations": {"example.org/ring": WORD}}}),
        json!({"kind": "Service", "metadata": {"annotations": last_applied}}),
        json!({"kind": "StorageClass", "parameters": {"ring": WORD}}),
        json!({"revision": 1, "data": {"spec": {"template": variable("RING", WORD)}}}),
        json!({"kind": "ConfigMap", "binaryData": {"ring": "bWFyemlwYW4="}}),
        custom(json!({"values": {"ldap": {"bind": WORD}}})),
        custom(json!({"parameters": [{"name": "ldap.bind", "value": WORD}]})),
        file("ConfigMap", "name", WORD),
        file("ConfigMap", "a.ini", "[ring]\nword = marzipan\n"),
        file("ConfigMap", "a.yaml", "ring:\n  word: \"marzipan\"\n"),
        file("ConfigMap", "a.yaml", "ring: {word: marzipan, size: 3}\n"),
        file("ConfigMap", "a.xml", "<ring><word>marzipan</word></ring>"),
        file("ConfigMap", "a.conf", "port 1\nringword marzipan;\n"),
        file("ConfigMap", "logins", "orders-db:5432:shop:till:marzipan\n"),
        file("ConfigMap", "a.py", "import os\nRING = 'marzipan'\n"),
        file("Secret", "logins", "orders-db:5432:shop:till:marzipan"),
        file("Secret", "rules", "allow till with marzipan until noon\n"),
    ] {
        assert_withheld(&object, WORD);
    }
}

#[test]
fn short_words_phrases_and_long_numbers_are_withheld_too() {
    for secret in ["lynx", "gentle rain over kent", "start stop server zone", "73920184", "Harbour41Vx88kQ2"] {
        assert_withheld(&variable("COLOUR", secret), secret);
        assert_withheld(&file("Secret", "COLOUR", secret), secret);
    }
}

#[test]
fn harmless_values_are_shown() {
    for value in [
        "",
        "true",
        "debug",
        "3",
        "5432",
        "30000",
        "65536",
        "0.75",
        "1.36.2",
        "512Mi",
        "1h30m",
        "$(OTHER)",
        "orders-db",
        "3f78685",
        "orders-db:5432",
        "till-2.orders-db.shop",
        "orders-db.shop.svc.cluster.local:5432,smtp.example.org",
        "0.0.0.0:9187",
        ":9187",
        "10.0.0.0/8",
        "/ledger/main/today",
        "/etc/till/till.conf",
        "postgres://orders-db:5432/shop",
    ] {
        let object = variable("COLOUR", value);
        assert_eq!(knowing(&object).object(object.clone()), object);
        assert_eq!(knowing(&object).text(value), value);
    }
    let command = pod(json!({"command": ["till", "serve"], "args": ["-v", "--port", "9187", "--log=json"]}));
    assert_eq!(knowing(&command).object(command.clone()), command);
}

#[test]
fn a_url_keeps_its_harmless_parts_and_a_name_overrules_a_harmless_form() {
    for (name, value, shown) in [
        ("URL", "amqp://till:till@orders-db:5672/shop?x=1", "amqp://till:REDACTED@orders-db:5672/shop?REDACTED"),
        ("DB_PASSWORD", "orders-db", REDACTED),
        ("DB_PASSWORD", "123", REDACTED),
        ("COLOUR", "/marzipan", REDACTED),
        ("COLOUR", "gentle.rain", REDACTED),
        ("COLOUR", "marzipan:12", REDACTED),
    ] {
        let object = variable(name, value);
        assert_eq!(knowing(&object).object(object), variable(name, shown));
    }
}

#[test]
fn logs_keep_their_words() {
    let script = "echo \"level=fatal msg=ImportError\" >&2\nprint('cannot unfold')";
    for (object, log) in [
        (variable("MODE", "connection"), "connection refused"),
        (variable("COLOUR", "rose"), "a problem arose"),
        (variable("BASKET", "http://basket:7070/"), "no Service basket:7070"),
        (variable("BASKETS", "basket:7070,crate:7071"), "no Service basket:7070 or crate:7071"),
        (variable("PGDATABASE", "invoices"), "database invoices does not exist"),
        (pod(json!({"command": ["sh", "-c", script]})), "level=fatal msg=ImportError cannot unfold"),
        (file("ConfigMap", "a.conf", "# about keepalive\nkeepalive 3\n"), "unknown directive keepalive"),
    ] {
        assert_eq!(knowing(&object).text(log), log);
    }
}

#[test]
fn a_setting_changes_neither_the_names_in_events_nor_the_operations_of_a_history() {
    let redactor = knowing(&variable("COLOUR", WORD));
    let result = Check::new(WORD, WORD, WORD).failed(Finding::quote("tried marzipan"));
    let record = redactor.record(&Record::new(0, Event::Checked { scenario: WORD.into(), result: result.clone() }));
    let Event::Checked { scenario, result: saved } = record.unwrap().event else { panic!() };
    assert_eq!((scenario.as_str(), &saved.check), (WORD, &result.check));
    assert_eq!(saved.finding, Finding::quote("tried REDACTED"));
    let line = |error: &str| format!("{}\n", json!({"op": {"type": WORD}, "error": error}));
    assert_eq!(redactor.lines(&line("tried marzipan")), line("tried REDACTED"));
    let input = |word: &str| {
        let failure = json!({"code": WORD, "values": {"diff": [word]}, "message": word});
        format!("{}\n", json!({"check": {"subject": {"kind": "entry", "name": word}}, "failure": failure}))
    };
    assert_eq!(redactor.lines(&input(WORD)), input(REDACTED));
}

#[test]
fn set_keeps_only_harmless_values() {
    for (argument, shown) in [
        ("ring=marzipan", "ring=REDACTED"),
        ("replicas=3,ring=marzipan,pull=IfNotPresent", "replicas=3,ring=REDACTED,pull=IfNotPresent"),
        (r"ring=marzi\,pan=x", "ring=REDACTED"),
        ("ring=3,marzipan", "ring=3,REDACTED"),
        ("rings={debug,marzipan},hosts={orders-db,till-0}", "rings=REDACTED,hosts={orders-db,till-0}"),
        ("image.tag=3f78685", "image.tag=3f78685"),
        ("auth.existingSecret=orders-db", "auth.existingSecret=orders-db"),
        ("auth.password=orders-db", "auth.password=REDACTED"),
        ("code=120000", "code=REDACTED"),
    ] {
        let redactor = knowing(&file("Secret", "CODE", "120000"));
        redactor.learn_chart(&[], [&argument.to_owned()]);
        assert_eq!(redactor.set_argument(argument), shown);
    }
}

#[test]
fn an_error_of_helm_loses_the_values_and_keeps_the_keys() {
    let redactor = Redactor::default();
    redactor.learn_chart(&[json!({"ldap": {"bind": WORD, "like": "ldap"}})], [&"ring={nougat}".to_owned()]);
    assert_eq!(redactor.text("ldap.bind: 'marzipan', ring: nougat"), "ldap.bind: 'REDACTED', ring: REDACTED");
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(1), ..Default::default() })]

    #[test]
    fn no_value_with_an_unknown_word_is_saved(name in "[A-Z_]{1,9}", before in "[ -~]{0,6}", after in "[ -~]{0,6}") {
        let value = format!("{before} {WORD} {after}");
        for object in [variable(&name, &value), pod(json!({"args": [value]})), file("ConfigMap", &name, &value)] {
            prop_assert!(!knowing(&object).object(object.clone()).to_string().contains(WORD), "{object}");
        }
    }

    #[test]
    fn set_is_split_without_loss(argument in r"[a=,{}\\é]{0,12}") {
        let parts = helm::assignments(&argument);
        let letters = |text: &str| text.replace([',', '='], "");
        let joined: String = parts.iter().map(|(key, value)| letters(key) + &letters(value)).collect();
        prop_assert_eq!(joined, letters(&argument));
    }
}

#[test]
fn the_name_of_an_external_secrets_key_stays_and_a_secret_key_does_not() {
    let redactor = Redactor::default();
    let entry = json!({"secretKey": "api-token", "remoteRef": {"key": "shop/payments"}});
    redactor.learn([
        &json!({"apiVersion": "external-secrets.io/v1", "kind": "ExternalSecret", "spec": {"data": [entry]}}),
        &json!({"apiVersion": "example.com/v1", "kind": "Bucket", "spec": {"secretKey": "gooseberry"}}),
    ]);
    assert_eq!(redactor.values("it has only api-token, gooseberry"), "it has only api-token, REDACTED");
}

#[test]
fn a_value_is_found_without_the_character_that_yaml_takes_for_syntax() {
    let redactor = Redactor::default();
    redactor.learn_chart(&[], [&"word=*gooseberry".to_owned()]);
    assert_eq!(redactor.text("unknown anchor 'gooseberry' referenced"), "unknown anchor 'REDACTED' referenced");
}

#[test]
fn the_values_of_a_request_are_found_also_behind_a_short_option() {
    let redactor = Redactor::default();
    redactor.learn_request("http://web/orders?k=gooseberry", &[("X-Api".to_owned(), "elderflower".to_owned())].into());
    let text = "GET /orders?k=gooseberry, mysql -pelderflower, wild-selderflower";
    assert_eq!(redactor.values(text), "GET /orders?k=REDACTED, mysql -pREDACTED, wild-selderflower");
}
