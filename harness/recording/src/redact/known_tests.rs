//! Tests that known secrets are redacted in many encodings and across line breaks.

use super::{REDACTED, Redactor};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::json;

const ODD: &str = "xq7&<Zr>odd=/+ %w9ä";
const LONG: &str = "LONGSECRETaaaaaaaaaabbbbbbbbbbccccccccccddddddddddeeeeeeeeeeffffffffffgggggggggghhhhhhhhhh";
const LINES: &str = "first line of words zebra1\nsecond with spaces zebra2\ntok-zebra3\n";

fn knowing(secret: &str) -> Redactor {
    let redactor = Redactor::default();
    redactor.learn([&json!({"kind": "Secret", "stringData": {"A": secret}})]);
    redactor
}

fn wrapped(text: &str, at: usize, between: &str) -> String {
    let letters: Vec<char> = text.chars().collect();
    letters.chunks(at).map(|line| line.iter().collect::<String>()).collect::<Vec<_>>().join(between)
}

#[test]
fn secret_is_redacted_in_every_encoding() {
    let redactor = knowing(ODD);
    let hex: String = ODD.bytes().map(|byte| format!("{byte:02x}")).collect();
    for text in [
        r#"xq7\u0026\u003cZr\u003eodd=/+ %w9ä"#.to_owned(),
        r#"xq7\u0026\u003CZr\u003Eodd=\/+ %w9\u00e4"#.to_owned(),
        r#"xq7\\u0026\\u003cZr\\u003eodd=/+ %w9\\u00e4"#.to_owned(),
        "xq7&amp;&lt;Zr&gt;odd=/+ %w9&#228;".to_owned(),
        "xq7&#38;&#x3c;Zr&#62;odd=/+ %w9ä".to_owned(),
        "xq7%26%3cZr%3eodd%3d%2f%2b%20%25w9%c3%a4".to_owned(),
        "xq7%26%3CZr%3Eodd%3D%2F%2B+%25w9%C3%A4".to_owned(),
        "xq7&%3CZr%3Eodd=%2F+%20%25w9%C3%A4".to_owned(),
        STANDARD.encode(STANDARD.encode(ODD)),
        hex.to_uppercase(),
        hex,
    ] {
        assert_eq!(redactor.text(&format!("<{text}>")), "<REDACTED>", "{text}");
    }
    assert_eq!(redactor.text(r"a\u0026b 100%25 &amp;"), r"a\u0026b 100%25 &amp;", "other text keeps its encoding");
}

#[test]
fn password_that_names_its_program_is_redacted_only_where_it_is_a_password() {
    let redactor = knowing("postgres");
    assert_eq!(redactor.text("postgres-0 is ready"), "postgres-0 is ready");
    assert_eq!(redactor.text("postgres://app:postgres@db/shop"), format!("postgres://app:{REDACTED}@db/shop"));
}

#[test]
fn secret_is_redacted_across_line_breaks() {
    let redactor = knowing(LONG);
    let encoded = STANDARD.encode(format!("pre{LONG}"));
    let time = "\n2026-01-02T03:04:05.678901234Z ";
    for text in [
        wrapped(&encoded, 64, "\n"),
        wrapped(&encoded, 76, "\r\n"),
        wrapped(&encoded, 76, time),
        wrapped(&encoded, 76, "\\n"),
        wrapped(LONG, 50, "\n"),
        wrapped(LONG, 50, "\n    "),
        wrapped(LONG, 50, time),
    ] {
        let redacted = redactor.text(&format!("a\n{text}\nb"));
        let left: usize = redacted.replace(REDACTED, "").len();
        assert!(redacted.starts_with("a\n") && redacted.ends_with("\nb") && left < 10, "{text} became {redacted}");
    }
}

#[test]
fn secret_lines_are_redacted_individually_except_structural_ones() {
    let redactor = knowing(LINES);
    for text in [
        "2026-01-02T03:04:05Z first line of words zebra1\n2026-01-02T03:04:06Z second with spaces zebra2",
        "first line of words zebra1 second with spaces zebra2 tok-zebra3",
    ] {
        let redacted = redactor.text(text);
        assert!(!redacted.contains("zebra") && !redacted.contains("words"), "{redacted}");
    }
    let redactor =
        knowing("# how it listens\nauthorization {\nport: 4222\ntls-replication yes\n[section]\nconf-line-of-9\n");
    let text = "port: 4222 authorization { tls-replication yes [section]";
    assert_eq!(redactor.text(text), text);
    assert_eq!(redactor.text("conf-line-of-9"), REDACTED);
}

#[test]
fn url_password_is_redacted_when_percent_decoded() {
    let redactor = knowing("amqp://u:ab%2Fcd%40ef@mq/");
    for text in ["ab%2Fcd%40ef", "ab/cd@ef"] {
        assert_eq!(redactor.text(&format!("<{text}>")), "<REDACTED>");
    }
}

#[test]
fn secret_is_redacted_in_byte_lists() {
    let redactor = knowing("s3cr3t-k");
    for bytes in [
        "115, 51, 99, 114, 51, 116, 45, 107",
        "115,51,99,114,51,116,45,107",
        "115 51 99 114 51 116 45 107",
        "73 33 63 72 33 74 2d 6b",
        "73:33:63:72:33:74:2D:6B",
    ] {
        assert_eq!(redactor.text(&format!("got [{bytes}]")), "got [REDACTED]");
    }
}

#[test]
fn numeric_secret_is_not_redacted_inside_longer_numbers() {
    let redactor = knowing("123456");
    assert_eq!(redactor.text("pin 123456, at 04.123456789 s"), "pin REDACTED, at 04.123456789 s");
}

#[test]
fn keys_whose_values_are_too_short_are_named() {
    let redactor = Redactor::with_exempt_names(["shop".to_owned()]);
    let data = json!({"SHORT": "k9Q", "LONG": "long enough", "EMPTY": "", "NAMESPACE": "shop"});
    redactor.learn([&json!({"kind": "Secret", "metadata": {"name": "s", "namespace": "shop"}, "stringData": data})]);
    assert_eq!(redactor.too_short().into_iter().collect::<Vec<_>>(), ["SHORT of shop/s"]);
}

#[test]
fn secret_is_kept_only_inside_public_names() {
    let redactor = Redactor::with_exempt_names(["shopping-control-plane", "--overlay"].map(str::to_owned));
    let data = json!({"A": "shopping", "B": "overlay", "C": "x9-shopping-control-plane-7q"});
    redactor.learn([&json!({"kind": "Secret", "stringData": data})]);
    for (text, expected) in [
        ("gauntlet run shopping-control-plane --overlay etcd", "gauntlet run shopping-control-plane --overlay etcd"),
        ("logs/shopping-control-plane.etcd-0.log", "logs/shopping-control-plane.etcd-0.log"),
        ("shopping in shopping-control-plane", "REDACTED in shopping-control-plane"),
        ("shopping-control, an overlay", "REDACTED-control, an REDACTED"),
        ("<x9-shopping-control-plane-7q>", "<REDACTED>"),
    ] {
        assert_eq!(redactor.text(text), expected);
    }
}
