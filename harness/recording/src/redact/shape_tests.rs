//! Table tests of pattern-based redaction, including near misses.

use super::Redactor;

#[track_caller]
fn assert_redacted(cases: &[(&str, &str)]) {
    for (text, redacted) in cases {
        assert_eq!(Redactor::default().text(text), *redacted);
    }
}

#[track_caller]
fn assert_kept(texts: &[&str]) {
    for text in texts {
        assert_eq!(Redactor::default().text(text), *text);
    }
}

#[test]
fn secret_like_text_is_redacted() {
    assert_redacted(&[
        ("redis://:hunter2@redis:6379/0", "redis://:REDACTED@redis:6379/0"),
        ("nats://user:pa/ss@nats:4222", "nats://user:REDACTED@nats:4222"),
        ("nats://s3cr3t@nats:4222", "nats://REDACTED@nats:4222"),
        ("Authorization: Bearer abcdef123456.x-y", "Authorization: Bearer REDACTED"),
        ("authorization: Basic dXNlcjpwdw==", "authorization: Basic REDACTED"),
        ("{\"password\":\"a b\",\"x\":1}", "{\"password\":\"REDACTED\",\"x\":1}"),
        ("{\\\"password\\\":\\\"a b\\\"}", "{\\\"password\\\":\\\"REDACTED\\\"}"),
        ("REDIS_PASSWORD=hunter2 NODE=a", "REDIS_PASSWORD=REDACTED NODE=a"),
        ("SIGNING_KEY=abcdefgh", "SIGNING_KEY=REDACTED"),
        ("api_key: 'k-1'", "api_key: 'REDACTED'"),
        ("apiKey = k-1, x", "apiKey = REDACTED, x"),
        ("dial --token abcdef --verbose", "dial --token REDACTED --verbose"),
        ("redis-server --requirepass hunter2", "redis-server --requirepass REDACTED"),
        ("requirepass hunter2", "requirepass REDACTED"),
        ("primaryauth hunter2", "primaryauth REDACTED"),
        ("tls-key-file-pass hunter2", "tls-key-file-pass REDACTED"),
        ("sentinel auth-pass orders hunter2", "sentinel auth-pass orders REDACTED"),
        ("sentinel sentinel-pass hunter2", "sentinel sentinel-pass REDACTED"),
        ("SENTINEL SET orders auth-pass hunter2", "SENTINEL SET orders auth-pass REDACTED"),
        ("redis-cli -h a -a hunter2 PING", "redis-cli -h a -a REDACTED PING"),
        ("user app on >hunter2 ~* +@all", "user app on >REDACTED ~* +@all"),
        ("got eyJhbGciOiJI.eyJzdWIiOiIx.c2ln today", "got REDACTED today"),
        ("a\n-----BEGIN EC PRIVATE KEY-----\nMHcC\n-----END EC PRIVATE KEY-----\nb", "a\nREDACTED\nb"),
        ("-----BEGIN PRIVATE KEY-----\nMHcC, and then it was cut", "REDACTED"),
    ]);
}

#[test]
fn mentions_of_secrets_are_kept() {
    assert_kept(&[
        "secret \"orders-tls\" not found",
        "secretName: orders-tls",
        "tokenExpirationSeconds: 3607",
        "couldn't find key redis-password in Secret shop/orders",
        "redis-cli -a $REDIS_PASSWORD ping",
        "password: $(REDIS_PASSWORD)",
        "password_file: /run/secrets/redis",
        "--no-auth-warning --cluster create",
        "--tls-auth-clients no",
        "NOAUTH Authentication required.",
        "http://orders:8080/path:with@sign",
        "token: invalid",
        "automountServiceAccountToken: false",
        "MountVolume.SetUp failed for volume \"kube-api-access-token\" : failed to sync",
        "2026-01-02T03:04:05Z user-7 subscribed to a@b",
        "sha256:0123456789abcdef",
        "secret:\n  secretName: orders",
    ]);
}

#[test]
fn named_values_are_redacted_exactly_to_their_end() {
    assert_redacted(&[
        ("password=abc,rest-9", "password=REDACTED"),
        (r#"environment variable has null: "A=b\x00\"c""#, r#"environment variable has null: "A=REDACTED""#),
        ("password=abc&rest-9", "password=REDACTED"),
        ("password=abc(rest-9", "password=REDACTED"),
        ("password=abc|rest", "password=REDACTED"),
        ("redis:6379,password=a,b,ssl=True", "redis:6379,password=REDACTED,ssl=True"),
        ("/login?token=abc&user=x", "/login?token=REDACTED&user=x"),
        ("{password:abc,user:x}", "{password:REDACTED,user:x}"),
        ("dial(password=abc) failed", "dial(password=REDACTED) failed"),
        ("map[password:abc user:x]", "map[password:REDACTED user:x]"),
        ("password: my long pass", "password: REDACTED"),
        ("  - password: my long pass", "  - password: REDACTED"),
        ("password: \"my long pass\" and", "password: \"REDACTED\" and"),
        ("password: 'my long pass' and", "password: 'REDACTED' and"),
        ("password: \"cut off", "password: \"REDACTED"),
        ("password: \"first\n  second\"\nport: 1", "password: \"REDACTED\"\nport: 1"),
        ("{\\\"password\\\":\\\"a \\\\\\\" b\\\",\\\"x\\\":1}", "{\\\"password\\\":\\\"REDACTED\\\",\\\"x\\\":1}"),
        ("DATABASE_PASSWORD=/wayround", "DATABASE_PASSWORD=REDACTED"),
        ("DATABASE_PASSWORD=$wayround", "DATABASE_PASSWORD=REDACTED"),
        ("DATABASE_PASSWORD={wayround", "DATABASE_PASSWORD=REDACTED"),
        ("DATABASE_PASSWORD=${PASS:-wayround}", "DATABASE_PASSWORD=REDACTED"),
        ("password: \"%wayround\"", "password: \"REDACTED\""),
        ("password: '*wayround'", "password: 'REDACTED'"),
        ("password: '<wayround'", "password: 'REDACTED'"),
        ("password: 83712", "password: REDACTED"),
        ("requirepass 'a b'", "requirepass 'REDACTED'"),
        ("passwordHash: abcdef", "passwordHash: REDACTED"),
        ("PGPASS=abcdef SMTP_CREDS=a:b COOKIE_SALT=x1", "PGPASS=REDACTED SMTP_CREDS=REDACTED COOKIE_SALT=REDACTED"),
        ("host=db user=app pass=abc-9", "host=db user=app pass=REDACTED"),
        ("AccountName=a;AccountKey=ab/c==;Suffix=x", "AccountName=a;AccountKey=REDACTED;Suffix=x"),
        ("routing_key: abc\nseverity: page", "routing_key: REDACTED\nseverity: page"),
        ("OTEL_HEADERS=x-honeycomb-team=abc,a=b", "OTEL_HEADERS=x-honeycomb-team=REDACTED,a=b"),
        (
            "db:\n  password: |-\n    one\n\n    two\n  user: x\n",
            "db:\n  password: |-\n    REDACTED\n\n    REDACTED\n  user: x\n",
        ),
        ("- token: >\n    one\n  user: x\n", "- token: >\n    REDACTED\n  user: x\n"),
        ("script: |\n  one\n", "script: |\n  one\n"),
        ("<password>abc</password>", "<password>REDACTED</password>"),
    ]);
}

#[test]
fn secrets_in_server_logs_and_sql_are_redacted() {
    assert_redacted(&[
        ("login with password hunterGammaRoad", "login with password REDACTED"),
        ("login with password failed", "login with password failed"),
        ("CREATE USER a IDENTIFIED BY 'PqzPptEJ'", "CREATE USER a IDENTIFIED BY 'REDACTED'"),
        ("SET PASSWORD FOR x = PASSWORD(\"sFdJikEA\")", "SET PASSWORD FOR x = PASSWORD(\"REDACTED\")"),
        ("ALTER ROLE a WITH ENCRYPTED PASSWORD 'G5ZF'", "ALTER ROLE a WITH ENCRYPTED PASSWORD 'REDACTED'"),
        ("elastic user reset: New value: UkkibjL5", "elastic user reset: New value: REDACTED"),
        ("unseal key 1: laZ7Vt0SX", "unseal key 1: REDACTED"),
        ("login code srKrx7qV", "login code REDACTED"),
        ("/f?X-Amz-Signature=c87009e8&x=1", "/f?X-Amz-Signature=REDACTED&x=1"),
        ("admin:$apr1$cnqcMUP6$n0a0uARxlNtencYFJEeAgY", "admin:REDACTED"),
        ("https://outlook.office.com/webhook/4i9D@x/y", "https://outlook.office.com/webhook/REDACTED"),
    ]);
}

#[test]
fn url_credentials_are_redacted_despite_special_characters() {
    assert_redacted(&[
        ("redis://:/pw@h:6379", "redis://:REDACTED@h:6379"),
        ("redis://:12345/pw@h", "redis://:REDACTED@h"),
        ("redis://u:ab@rest@h", "redis://u:REDACTED@h"),
        ("nats://u:12345/pw@h", "nats://u:REDACTED@h"),
        ("nats://u:p@n1:4222,nats://u:p@n2:4222", "nats://u:REDACTED@n1:4222,nats://u:REDACTED@n2:4222"),
        ("u:p-9@tcp(db:3306)/x", "u:REDACTED@tcp(db:3306)/x"),
        ("https://u:p@h/a@b", "https://u:REDACTED@h/a@b"),
        ("http://h:8080/a@b", "http://h:8080/a@b"),
        ("http://[::1]:8080/a@b", "http://[::1]:8080/a@b"),
        ("redis://:$(PASS)@h", "redis://:$(PASS)@h"),
        ("redis://h:6379/0?name=a@b", "redis://h:6379/0?name=a@b"),
    ]);
}

#[test]
fn secrets_in_commands_and_cookies_are_redacted() {
    assert_redacted(&[
        ("AUTH abc9", "AUTH REDACTED"),
        ("W16 AUTH app abc-9", "W16 AUTH app REDACTED"),
        ("127.0.0.1:6379> AUTH hunter", "127.0.0.1:6379> AUTH REDACTED"),
        ("1.2 [0 10.0.0.1:1] \"AUTH\" \"hunter\"", "1.2 [0 10.0.0.1:1] \"AUTH\" \"REDACTED\""),
        ("\"auth\" \"app\" \"hunter\"", "\"auth\" \"app\" \"REDACTED\""),
        ("user app on >one >two ~* +@all", "user app on >REDACTED >REDACTED ~* +@all"),
        ("Set-Cookie: sid=abc-9; Path=x; HttpOnly", "Set-Cookie: sid=REDACTED; Path=REDACTED; HttpOnly"),
        ("cookie: a=b1; c=d2", "cookie: a=REDACTED; c=REDACTED"),
        ("curl -u admin:abc http://x", "curl -u REDACTED http://x"),
        ("curl -s --user admin:abc http://x", "curl -s --user REDACTED http://x"),
        ("mysql -h db -pabc shop", "mysql -h db -pREDACTED shop"),
        ("{\"auths\":{\"r\":{\"auth\":\"dXNlcjpwdzEyMw==\"}}}", "{\"auths\":{\"r\":{\"auth\":\"REDACTED\"}}}"),
    ]);
}

#[test]
fn keys_and_tokens_are_redacted_by_format() {
    let long = "a1B2c3D4e5".repeat(4);
    let seed = format!("SU{}", "ABCDEFG2".repeat(7));
    for token in [
        format!("glpat-{long}"),
        format!("npm_{long}"),
        format!("AIza{long}"),
        format!("sk_live_{long}"),
        format!("ghp_{long}"),
        format!("xoxb-{long}"),
        seed.clone(),
        format!("SA{}", &seed[2..]),
        format!("-----BEGIN PGP PRIVATE KEY BLOCK-----\n\n{long}\n=abcd\n-----END PGP PRIVATE KEY BLOCK-----"),
        format!("-----BEGIN NATS USER JWT-----\n{long}\n------END NATS USER JWT------"),
        "-----BEGIN USER NKEY SEED-----\nSUACSS\n------END USER NKEY SEED------".to_owned(),
        format!("{long}\n{long}\nabc=\n-----END PRIVATE KEY-----"),
        format!("2026-01-02T03:04:05.6Z {long}\n2026-01-02T03:04:05.6Z -----END RSA PRIVATE KEY-----"),
    ] {
        assert_eq!(Redactor::default().text(&format!("it is:\n{token}\nand more")), "it is:\nREDACTED\nand more");
    }
}

#[test]
fn secrets_in_headers_and_sentences_are_redacted() {
    assert_redacted(&[
        ("Authorization: \"ApiKey abcdefg\"", "Authorization: \"ApiKey REDACTED\""),
        ("proxy_set_header Authorization \"Basic abcdefg\";", "proxy_set_header Authorization \"Basic REDACTED\";"),
        ("[\"Authorization\", \"Splunk abcdefg\"]", "[\"Authorization\", \"Splunk REDACTED\"]"),
        ("Authorization=GenieKey ab12cd34", "Authorization=GenieKey REDACTED"),
        ("authorization: ab12cd34", "authorization: REDACTED"),
        ("login with password b7Xq91 failed", "login with password REDACTED failed"),
        ("using the API key 'orange' of shop", "using the API key 'REDACTED' of shop"),
        ("the password for admin is b7Xq91", "the password for admin is REDACTED"),
        ("Admin password set to b7Xq91!", "Admin password set to REDACTED"),
        (
            "A temporary password is generated for root@localhost: /k9dYw!aQ",
            "A temporary password is generated for root@localhost: REDACTED",
        ),
        (
            "PASSWORD for the [elastic] user (reset with bin/x): Kx9planted",
            "PASSWORD for the [elastic] user (reset with bin/x): REDACTED",
        ),
        (
            "use the following password to proceed:\n\n9f86d081884c7d65\n\nIt is also",
            "use the following password to proceed:\n\nREDACTED\n\nIt is also",
        ),
        (
            "\u{1b}[32mpassword\u{1b}[0m=\u{1b}[33mabc\u{1b}[0m x",
            "\u{1b}[32mpassword\u{1b}[0m=\u{1b}[33mREDACTED\u{1b}[0m x",
        ),
    ]);
}

#[test]
fn unquoted_secrets_in_log_messages_are_redacted() {
    for text in [
        "login with password {} refused",
        "bad password {}",
        "wrong password {} for user bob",
        "admin password {}",
        "passwd {}",
        "token {} rejected",
        "secret {} rejected",
        "unauthorized, password {}",
        "{\"msg\":\"bad password {}\",\"user\":\"bob\"}",
        "machine x login bob password {}",
    ] {
        for secret in ["qVbydATzVAvt", "correct-horse-battery", "tRoub4dor"] {
            let redacted = Redactor::default().text(&text.replace("{}", secret));
            assert_eq!(redacted, text.replace("{}", "REDACTED"));
            assert_eq!(Redactor::default().text(&redacted), redacted, "redaction is idempotent");
        }
    }
    assert_redacted(&[
        ("login with password hunter refused", "login with password REDACTED refused"),
        ("wrong password hunter for user bob", "wrong password REDACTED for user bob"),
        ("token hunter was rejected", "token REDACTED was rejected"),
    ]);
}

#[test]
fn sentences_about_secrets_stay() {
    assert_kept(&[
        "wrong password for user bob",
        "password authentication failed for user \"bob\"",
        "token has expired",
        "secret shop/db not found",
        "invalid token provided",
        "no password supplied",
        "password is required",
        "Failed password for invalid user bob from 10.0.0.1 port 22 ssh2",
        "password reset refused",
        "password change for user bob",
        "password authentication rejected",
        "token audience rejected by the issuer",
        "secret orders-redis-tls not found",
        "secret shop/orders-redis-tls was rejected",
        "token TokenReview of ServiceAccount failed",
        "unexpected token qVbydATzVAvt in JSON",
        "password scram-sha-256 is not supported",
        "got token user=bob1234567",
        "connecting with password ${dbPassword}, retrying",
    ]);
}

#[test]
fn name_value_pairs_and_arguments_are_redacted() {
    assert_redacted(&[
        (r#"{"name":"DB_PASSWORD","value":"a b"}"#, r#"{"name":"DB_PASSWORD","value":"REDACTED"}"#),
        (r#"{\"name\":\"DB_PASSWORD\",\"value\":\"ab\"}"#, r#"{\"name\":\"DB_PASSWORD\",\"value\":\"REDACTED\"}"#),
        (r#"{"name":"LOG_LEVEL","value":"debug"}"#, r#"{"name":"LOG_LEVEL","value":"debug"}"#),
        (r#"{"Password":{"value":"abc"}}"#, r#"{"Password":{"value":"REDACTED"}}"#),
        ("{Name:DB_PASSWORD Value:abc}", "{Name:DB_PASSWORD Value:REDACTED}"),
        ("- name: Authorization\n  value: \"Token abc\"\n", "- name: Authorization\n  value: \"REDACTED\"\n"),
        ("- name: Authorization\n  value: Token abc\n", "- name: Authorization\n  value: REDACTED\n"),
        ("RootUser: bob RootPass: abc", "RootUser: bob RootPass: REDACTED"),
        ("https://x.example.org/logs?sig=ab%2Fcd%3D&se=1", "https://x.example.org/logs?sig=REDACTED&se=1"),
        ("mongosh -u root -p hunter --quiet", "mongosh -u root -p REDACTED --quiet"),
        (r#"["mongosh","-u","root","-p","hunter"]"#, r#"["mongosh","-u","root","-p","REDACTED"]"#),
        (r#"["redis-cli","-a","hunter","ping"]"#, r#"["redis-cli","-a","REDACTED","ping"]"#),
        ("mysql -p qVbydATzVAvt shop", "mysql -p REDACTED shop"),
        (r#"["mysql","-p","qVbydATzVAvt"]"#, r#"["mysql","-p","REDACTED"]"#),
        (r#"["mysql","-p","shop"]"#, r#"["mysql","-p","shop"]"#),
    ]);
}

#[test]
fn webhook_urls_are_redacted_except_for_the_service() {
    assert_redacted(&[
        ("https://hooks.slack.com/services/T0AB/B0CD/xyz", "https://hooks.slack.com/services/REDACTED"),
        ("https://discord.com/api/webhooks/12345/abcdef", "https://discord.com/api/webhooks/REDACTED"),
        ("POST https://api.telegram.org/bot12345:abcde/sendMessage", "POST https://api.telegram.org/botREDACTED"),
        ("https://chat.example.org/hooks/abcdefghijkl", "https://chat.example.org/hooks/REDACTED"),
        (
            "url='https://x.webhook.office.com/webhookb2/abc1@def2/x'",
            "url='https://x.webhook.office.com/webhookb2/REDACTED'",
        ),
    ]);
}

#[test]
fn non_secrets_are_kept() {
    assert_kept(&[
        "login with password authentication",
        "using token from /var/run/secrets/token of pod orders-6d5f",
        "the password for shop/orders is missing",
        "password check failed for pod: orders-6d5f",
        "authorization: {user: shop}",
        "authorization-mode: Node,RBAC",
        "Authorization failed: \"shop\" may not",
        "token:\n  secretName: orders2\n",
        "tests pass: 12, fail: 0",
        "bypass=1234 compass: north",
        "token=3 of 5",
        "token: cannot be parsed",
        "secret: <none>",
        "msg=\"invalid token:\" err=\"not found\"",
        "secret=~\".*-tls\"",
        "Token::new(1)",
        "password=%s",
        "password: ********",
        "redis-cli -a \"$REDIS_PASSWORD\" ping",
        "REDIS_PASSWORD=${REDIS_PASSWORD:?must be set}",
        "password=$PASS; echo done",
        "client AUTH failed",
        "ERR AUTH <password> called without any password configured",
        "cookie: invalid signature",
        "mysql -P 3306 -p shop",
        "curl -s http://orders:8080/healthz",
        "--user=1000:1000",
        "\"auth\": \"disabled\"",
        "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----",
        "image redis:7@sha256:0123456789abcdef pulled for orders-6d5f-x2 on 10.0.0.1:6379",
        "keyspace db0:keys=1234,expires=0,avg_ttl=0",
        "stream ORDERS has 3 replicas, leader nats-0, key orders.created",
    ]);
}
