//! Tests that many kinds of secrets from a Secret are redacted in the encodings in which programs print them.

use super::Redactor;
use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use serde_json::{Value, json};

/// A Secret value, and the parts of it that a program may print on their own.
struct Planted {
    kind: &'static str,
    value: String,
    printed: Vec<String>,
}

/// Standalone secrets by kind. In `DOCUMENTS` below, each `{}` is replaced by a secret.
const ALONE: [(&str, &[&str]); 14] = [
    ("a password", &["Tr0ub4dor&3xq", "hunter-zebra", "8fK!wq$2", "<pw>&amp;9'x"]),
    ("a passphrase", &["correct horse battery staple", "le café du coin 77"]),
    ("a number", &["84613927"]),
    ("a key in hex", &["9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"]),
    (
        "a key in base64",
        &["n4bQgYhMfWWaL+qgxVrQFaO/TxsrC4Is0V1sFbDwCgg=", "pZGm1Av0IEBKARczz7exkNYsZb8LzaMrV7J32a2fFG4="],
    ),
    ("a UUID", &["7c9e6679-7425-40de-944b-e07fc1f90ae7"]),
    ("signed claims", &["eyJhbGciOiJIUzI1NiJ9.eyJzdWIiOiJzaG9wIn0.q1w2e3r4t5y6u7i8o9p0"]),
    ("a token of a service", &["tok_9aZk27QpLmVx3n", "SQzk41pLmVx3nRt_77-qa"]),
    ("a seed for one-time passwords", &["JBSWY3DPEHPK3PXP", "otpauth://totp/shop?secret=KRSXG5CTMVRXEZLU"]),
    ("credentials", &["robot:b7Xq91mfa"]),
    ("a hash of a password", &["$2y$10$N9qo8uLOickgx2ZMRZoMyeIjZAgcfl7p92ldGxad68LJZdL17lhWy"]),
    ("a licence", &["ACME1-Q7RT9-KX42P-ZZ81M"]),
    ("a session key", &["\u{1}\u{7f}k9\u{2}Zq4\u{3}mW8\u{4}"]),
    ("an address of a webhook", &["https://hooks.example.org/in/T0AB12/Zk27QpLmVx3n"]),
];

const DOCUMENTS: [(&str, &str); 22] = [
    ("a URL of PostgreSQL", "postgresql://shop:{}@db:5432/shop?sslmode=disable"),
    ("a URL of MongoDB", "mongodb+srv://shop:{}@db.example.org/shop"),
    ("a URL of AMQP", "amqp://shop:{}@mq:5672/"),
    ("a URL of JDBC", "jdbc:postgresql://db:5432/shop?user=shop&password={}"),
    ("a connection of MySQL", "shop:{}@tcp(db:3306)/shop"),
    ("a connection of ADO", "Server=db;Database=shop;User Id=shop;Password={};Encrypt=True"),
    ("a connection of Azure", "DefaultEndpointsProtocol=https;AccountName=shop;AccountKey={};EndpointSuffix=core"),
    ("JSON", "{\"smtp\": {\"host\": \"mail\", \"login\": \"robot\", \"word\": \"{}\"}, \"more\": [\"{}\"]}"),
    ("YAML", "users:\n  alice: {}\n  bob:\n    - \"{}\"\nport: 5432\n"),
    ("TOML", "[mail]\nhost = \"mail\"\nword = \"{}\"\n"),
    ("INI", "[default]\naws_access_key_id = {}\naws_secret_access_key = {}\n"),
    ("variables", "export SHOP_DB={}\nexport SHOP_MQ='{}'\nPORT=80\n"),
    ("properties", "spring.mail.host=mail\nspring.mail.word={}\n"),
    ("XML", "<settings><server><id>shop</id><word>{}</word></server><add key=\"Db\" value=\"{}\"/></settings>"),
    ("a file of passwords", "db:5432:shop:shop:{}\n*:*:*:admin:{}\n"),
    (
        "credentials of curl",
        "machine example.org login robot password {}\nmachine mail.example.org login robot password {}\n",
    ),
    ("a list of users", "\"shop\" \"{}\"\n\"admin\" \"{}\"\n"),
    ("users of Redis", "user default off\nuser shop on >{} ~* +@all\n"),
    ("settings of NATS", "authorization {\n  users: [{user: shop, password: \"{}\"}]\n}\n"),
    ("settings of WireGuard", "[Interface]\nPrivateKey = {}\n[Peer]\nPresharedKey = {}\n"),
    ("headers", "Authorization: ApiKey {}\nX-Shop: {}\n"),
    ("credentials of Kubernetes", "users:\n- name: shop\n  user:\n    token: {}\n    client-key-data: {}\n"),
];

fn planted() -> Vec<Planted> {
    let alone = |(kind, values): (&'static str, &'static [&'static str])| {
        values.iter().map(move |value| Planted { kind, value: (*value).to_owned(), printed: vec![(*value).to_owned()] })
    };
    let mut all: Vec<Planted> = ALONE.into_iter().flat_map(alone).collect();
    for (number, (kind, document)) in DOCUMENTS.into_iter().enumerate() {
        let mut value = document.to_owned();
        let mut printed = vec![];
        while value.contains("{}") {
            let secret = format!("k{}dz{number}Qpw{}", printed.len() + 4, 91 - number);
            value = value.replacen("{}", &secret, 1);
            printed.push(secret);
        }
        all.push(Planted { kind, value, printed });
    }
    let key = |what: &str| {
        format!("-----BEGIN {what}-----\nMIGHAgEAMBMGByqGSM49AgEGCC\nqGSM49AwEHBG0wawIBAQQg\n-----END {what}-----\n")
    };
    let lines = || vec!["MIGHAgEAMBMGByqGSM49AgEGCC".to_owned(), "qGSM49AwEHBG0wawIBAQQg".to_owned()];
    for kind in ["RSA PRIVATE KEY", "OPENSSH PRIVATE KEY", "PGP PRIVATE KEY BLOCK"] {
        all.push(Planted { kind, value: key(kind), printed: lines() });
    }
    let account = json!({"type": "service_account", "private_key": key("PRIVATE KEY")});
    all.push(Planted { kind: "an account of Google", value: account.to_string(), printed: lines() });
    let credentials = STANDARD.encode("robot:x41pLmVx3nRt");
    let registry = json!({"auths": {"registry": {"auth": credentials}}});
    all.push(Planted {
        kind: "credentials of a registry",
        value: registry.to_string(),
        printed: vec![credentials, "x41pLmVx3nRt".into()],
    });
    all
}

/// The encodings in which programs print a text.
fn encoded(text: &str) -> Vec<(&'static str, String)> {
    let json = |text: &str| Value::from(text).to_string().trim_matches('"').to_owned();
    let percent =
        |byte: u8| if byte.is_ascii_alphanumeric() { char::from(byte).into() } else { format!("%{byte:02X}") };
    let entity = |letter: char| match letter {
        '&' => "&amp;".to_owned(),
        '<' => "&lt;".to_owned(),
        '>' => "&gt;".to_owned(),
        '\'' => "&#39;".to_owned(),
        letter => letter.to_string(),
    };
    let wrapped = |text: String| {
        text.as_bytes().chunks(76).map(|line| String::from_utf8_lossy(line).into_owned()).collect::<Vec<_>>().join("\n")
    };
    let half = text.char_indices().nth(text.chars().count() / 2).map_or(0, |(at, _)| at);
    vec![
        ("as it is", text.to_owned()),
        ("in JSON", json(text)),
        ("in JSON in JSON", json(&json(text))),
        ("in a URL", text.bytes().map(percent).collect()),
        ("in HTML", text.chars().map(entity).collect()),
        ("in base64", STANDARD.encode(text)),
        ("in base64 for URLs", URL_SAFE_NO_PAD.encode(text)),
        ("in base64 twice, wrapped", wrapped(STANDARD.encode(STANDARD.encode(text)))),
        ("in hex", text.bytes().map(|byte| format!("{byte:02x}")).collect()),
        ("in hex with spaces", text.bytes().map(|byte| format!("{byte:02x}")).collect::<Vec<_>>().join(" ")),
        ("as a list of bytes", text.bytes().map(|byte| byte.to_string()).collect::<Vec<_>>().join(", ")),
        ("in colours", format!("\u{1b}[1;33m{}\u{1b}[0m{}", &text[..half], &text[half..])),
    ]
}

#[test]
fn secret_contents_leak_in_no_encoding() {
    let all = planted();
    let kinds = all.iter().map(|planted| planted.kind).collect::<std::collections::BTreeSet<_>>().len();
    let count: usize = all.iter().map(|planted| planted.printed.len()).sum();
    assert!(kinds >= 30 && count >= 60, "{count} values of {kinds} kinds");
    let mut leaks = vec![];
    for Planted { kind, value, printed } in all {
        let redactor = Redactor::default();
        redactor.learn([&json!({"kind": "Secret", "data": {"A": STANDARD.encode(&value)}})]);
        for (secret, (how, text)) in
            printed.iter().flat_map(|secret| encoded(secret).into_iter().map(move |encoding| (secret, encoding)))
        {
            let redacted = redactor.text(&format!("got {text} here"));
            if redacted.replace("\u{1b}[1;33m", "") != "got REDACTED here" {
                leaks.push(format!("{kind}, {how}: {secret} leaks as {redacted}"));
            }
        }
    }
    assert!(leaks.is_empty(), "{} of {count} values in 12 encodings:\n{}", leaks.len(), leaks.join("\n"));
}
