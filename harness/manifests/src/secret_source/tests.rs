//! Tests which keys and values are derived from each kind of Secret source.

use super::*;
use crate::yaml;

const DATA: &str = "data: [{secretKey: a, remoteRef: {key: db, property: word}}]";
const ALL: &str = "dataFrom: [extract: {key: all}]";

/// Each Secret with its keys and values, and `…` if it may have more.
fn listed(text: &str) -> String {
    let all = Manifest::rendered(&yaml::parse_all("a", text).unwrap());
    let part = |part: &Part| match part {
        Part::Plain(text) => text.clone(),
        Part::Hidden(Hidden { place, name }) => format!("<{place}.{name}>"),
    };
    let mut words = Vec::new();
    for source in sources(&Manifests::new(&all)) {
        words.push(format!("{}/{}", source.namespace, source.name));
        words.extend(
            source.keys.iter().map(|(key, parts)| format!("{key}={}", String::from_iter(parts.iter().map(part)))),
        );
        words.extend((!source.is_complete).then(|| "…".to_owned()));
    }
    words.join(" ")
}

fn external(kind: &str, spec: &str) -> String {
    format!("---\n{{apiVersion: external-secrets.io/v1, kind: {kind}, metadata: {{name: s}}, spec: {{{spec}}}}}\n")
}

#[test]
fn an_external_secret_has_the_keys_of_its_data_or_of_its_template() {
    for (data, target, expected) in [
        (DATA, "name: t", "default/t a=<db.word>"),
        (ALL, "", "default/s …"),
        (DATA, "template: {type: Opaque}", "default/s a=<db.word>"),
        (DATA, "template: {data: {url: 'x:{{ .a | trim }}@db'}}", "default/s url=x:<db.word>@db"),
        (DATA, "template: {mergePolicy: Merge, data: {b: c}}", "default/s a=<db.word> b=c"),
        (ALL, "template: {data: {b: '{{ .c }}', d: '{{ .c | b64dec }}'}}", "default/s b=<all.c> d=<s.d>"),
        (DATA, "template: {data: {b: '{{', '{{ .a }}': c}}", "default/s b=<s.b> …"),
        (DATA, "template: {templateFrom: [literal: x]}", "default/s a=<db.word> …"),
        (DATA, "creationPolicy: Merge", "default/s a=<db.word> …"),
        (DATA, "creationPolicy: None", ""),
    ] {
        assert_eq!(listed(&external("ExternalSecret", &format!("{data}, target: {{{target}}}"))), expected, "{target}");
    }
}

#[test]
fn a_plain_secret_gives_its_values_unless_the_source_is_merged_into_it() {
    let plain = "---\n{kind: Secret, metadata: {name: s}, stringData: {a: own, b: c}}";
    assert_eq!(listed(plain), "");
    for (policy, expected) in [("Owner", "default/s a=own b=c"), ("Merge", "default/s a=<db.word> b=c")] {
        let source = external("ExternalSecret", &format!("{DATA}, target: {{creationPolicy: {policy}}}"));
        assert_eq!(listed(&(source + plain)), expected);
    }
}

#[test]
fn a_cluster_external_secret_is_in_the_namespaces_that_it_names_or_selects() {
    let namespace = |name| format!("---\n{{kind: Namespace, metadata: {{name: {name}, labels: {{team: {name}}}}}}}\n");
    let spec = "externalSecretName: t, namespaces: [a], namespaceSelectors: [matchLabels: {team: b}]";
    assert_eq!(
        listed(&(external("ClusterExternalSecret", spec) + &["a", "b", "c"].map(namespace).concat())),
        "a/t b/t"
    );
}

#[test]
fn encrypted_secrets_list_all_of_their_keys() {
    let sealed = r#"{apiVersion: bitnami.com/v1alpha1, kind: SealedSecret, metadata: {name: s},
        spec: {encryptedData: {a: AgA=}, template: {data: {b: 'x{{ index . "a" }}'}}}}"#;
    assert_eq!(listed(sealed), "default/s a=<s.a> b=x<s.a>");
    let partly = "{kind: Secret, metadata: {name: s},
        data: {a: 'ENC[AES256_GCM,data:YQ==,iv:Yg==,tag:Yw==,type:str]', b: Yw==, sops_version: Mw==}}";
    assert_eq!(listed(partly), "default/s a=<s.a> b=c");
}
