//! Tests of parsing documents and streams.

use super::syntax::TOO_LARGE;
use super::*;
use gauntlet_findings::duration::HumanDuration;
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeMap;

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Sample {
    #[allow(dead_code)]
    replicas: Located<u32>,
}

#[test]
fn unknown_key_is_reported_with_position_and_suggestion() {
    let problem = parse::<Sample>("f.yaml", "replicas: 1\nreplcas: 2\n").unwrap_err();
    assert_eq!(problem.to_string(), "f.yaml:2:1: unknown key `replcas`");
    assert_eq!(problem.suggestion.as_deref(), Some("did you mean `replicas`? allowed here: replicas"));
}

#[test]
fn parser_errors_are_rephrased_for_users() {
    for (text, message) in [
        ("a: 1\n: c", "a key or a string is missing here"),
        ("a: [1", "not valid YAML: unclosed bracket '['"),
        ("a: {b: 1\nc: 2}", "keys in `{ }` lack a comma"),
        ("a: *all", "`*` refers to an undefined anchor: put the value in quotes"),
        ("a:\n\tb: 1", "YAML allows no tabs for indentation: use spaces"),
        ("a:\n  b: 1\n c: 1", "this does not fit to the keys above it: check the indentation and the quotes"),
        (r#"{a: "\d", b: "\'"}"#, "not valid YAML: while parsing a quoted scalar, found unknown escape character"),
        ("a: b: c", "an extra `:`, or a key above is missing its `:`: quote values that contain `:`"),
    ] {
        assert_eq!(parse_all("f.yaml", text).unwrap_err().message, message, "{text}");
    }
    assert_eq!(parse::<Sample>("f.yaml", "- a\n").unwrap_err().message, "keys with values are expected here");
}

#[test]
fn a_duplicate_key_is_refused() {
    let problem = parse::<Sample>("f.yaml", "replicas: 1\nreplicas: 2\n").unwrap_err();
    assert_eq!(problem.to_string(), "f.yaml:2:1: key `replicas` is given twice");
}

#[test]
fn a_located_value_knows_its_line_and_column() {
    let sample: Sample = parse("f.yaml", "\nreplicas: 7\n").unwrap();
    assert_eq!((sample.replicas.value, sample.replicas.line, sample.replicas.column), (7, 2, 11));
}

#[test]
fn numbers_of_manifests_that_begin_with_zero_are_octal() {
    assert_eq!(parse_all("f.yaml", "defaultMode: 0755").unwrap(), [serde_json::json!({"defaultMode": 493})]);
}

#[test]
fn a_stream_of_documents_is_read_without_the_empty_ones() {
    assert_eq!(parse_all("f.yaml", "a: 1\n---\n---\nb: 2\n").unwrap().len(), 2);
}

#[test]
fn a_list_is_read_as_the_objects_in_it() {
    for (text, kinds) in [
        ("{kind: List, apiVersion: v1, items: [{kind: Pod}, {kind: List, items: [{kind: Job}]}]}", vec!["Pod", "Job"]),
        ("{kind: PodList, apiVersion: v1, items: [{metadata: {name: a}}]}", vec!["Pod"]),
        ("{kind: List, items: []}", vec![]),
        ("{kind: List, items: null}", vec![]),
        ("{kind: AllowList, spec: {}}", vec!["AllowList"]),
    ] {
        let objects = parse_all("f.yaml", text).unwrap();
        let found: Vec<&str> = objects.iter().map(|object| object["kind"].as_str().unwrap()).collect();
        assert_eq!(found, kinds, "{text}");
    }
}

#[test]
fn manifests_are_read_as_kubectl_reads_them() {
    for (text, expected) in [
        ("a: 1\nb: {c: 1, c: 2}\na: 3", r#"[{"a":3,"b":{"c":2}}]"#),
        ("a:\n  b: \"x\ny\n  z\"\n  c: 'x\n\n'", r#"[{"a":{"b":"x y z","c":"x\n"}}]"#),
        ("a: 'x'# one\nb: |# two\n  y\n", r#"[{"a":"x","b":"y\n"}]"#),
        ("a: [-f, -]\nb: {c: -}", r#"[{"a":["-f","-"],"b":{"c":"-"}}]"#),
        (r#"a: "\\'it\'s""#, r#"[{"a":"\\'it's"}]"#),
        ("a: {b: 1}\na: {c: 2}", r#"[{"a":{"c":2}}]"#),
        ("é: 123e4567\nb: [9e999, 1e3]", r#"[{"é":"123e4567","b":["9e999",1000.0]}]"#),
        ("\u{feff}{\"a\": 1}\n{\"a\": \"\\ud83d\\ude00\"}", r#"[{"a":1},{"a":"😀"}]"#),
    ] {
        let expected: Vec<Value> = serde_json::from_str(expected).unwrap();
        assert_eq!(parse_all("f.yaml", text).unwrap(), expected, "{text}");
    }
}

#[test]
fn many_documents_and_many_aliases_of_one_anchor_are_read() {
    assert_eq!(parse_all("f.yaml", &"---\na: 1\n".repeat(2_000)).unwrap().len(), 2_000);
    assert!(parse_all("f.yaml", &format!("a: &a 1\nb: [{}]", "*a, ".repeat(500))).is_ok());
}

#[test]
fn aliases_cannot_fill_the_memory() {
    let text = format!("a: &a {}\nb: [{}]", "x".repeat(100_000), "*a, ".repeat(2_000));
    assert_eq!(parse_all("f.yaml", &text).map(|_| ()).unwrap_err().message, TOO_LARGE);
}

#[test]
fn a_string_that_looks_like_a_number_or_a_boolean_keeps_its_text() {
    for text in ["1.10", "0x1F", "007", "1e3", "yes", "True", "-0"] {
        for document in [
            format!("\u{feff}é: ü\r\nkey: {text} # comment\r\n"),
            format!("{{first: &anchor {text} , key: *anchor}}"),
            format!("<<: {{key: {text}}}"),
        ] {
            let map: BTreeMap<String, String> = parse("f.yaml", &document).unwrap();
            assert_eq!(map["key"], text, "{document}");
        }
        let map: Value = parse("f.yaml", &format!("{text}: 1")).unwrap();
        assert_eq!(map[text], 1, "{map}");
    }
}

#[derive(Debug, PartialEq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Step {
    Stop,
    Wait(HumanDuration),
    Dial { port: u16 },
    Range(u8, u8),
}

#[test]
fn lists_are_read_from_one_document_by_their_keys() {
    let document = Document::parse("f.yaml", "steps: [stop, {dial: {port: '80'}}]\nempty:\n").unwrap();
    assert_eq!(document.read_list("steps"), Ok(vec![Step::Stop, Step::Dial { port: 80 }]));
    assert_eq!(document.read_list::<Step>("empty"), Ok(vec![]));
    assert_eq!(document.read_list::<Step>("absent"), Ok(vec![]));
    assert_eq!(parse("f.yaml", ""), Ok(Value::Null));
}

#[test]
fn a_value_of_the_wrong_type_is_reported_where_it_stands() {
    for (step, expected) in [
        ("stpo", "2:3: unknown value `stpo`"),
        ("stop: now", "2:9: this value has no settings"),
        ("wait: soon", "2:9: `soon` is not a duration"),
        ("wait: [1s]", "2:9: a string is expected here"),
        ("dial", "2:3: missing key `port`"),
        ("dial: {port: 70000}", "2:16: a whole number from 0 to 65535 is expected here"),
        ("range: [1, 2, 3]", "2:10: a list of 2 values is expected here"),
        ("{stop: , wait: 1s}", "2:3: exactly one of stop, wait, dial, range is expected here"),
    ] {
        let problem = parse::<Vec<Step>>("f.yaml", &format!("- stop\n- {step}")).unwrap_err().to_string();
        assert!(problem.starts_with(&format!("f.yaml:{expected}")), "{problem}");
    }
}

#[test]
fn a_no_break_space_is_named_at_its_line() {
    let problem = parse_all("web.yaml", "apiVersion:\u{a0}v1\nkind: Pod\n").unwrap_err();
    assert!(problem.line == 1 && problem.message.contains("U+00A0"), "{problem}");
}
