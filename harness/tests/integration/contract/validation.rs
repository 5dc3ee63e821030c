//! Tests of contract validation: accepted input and error messages.

use gauntlet_scenarios::registry;

const CORDUM: &str = include_str!("../../../../scenarios/systems/cordum/system.yaml");

/// The validation errors for a contract with `from` replaced by `to`.
fn mistakes_in(contract: &str, from: &str, to: &str) -> String {
    assert!(contract.contains(from), "the contract no longer contains {from:?}");
    match registry::parse("system.yaml", &contract.replacen(from, to, 1)) {
        Ok(_) => panic!("{to:?} was accepted"),
        Err(problems) => problems.to_string(),
    }
}

/// The number of the first line that contains `text`.
fn line_of(text: &str) -> usize {
    CORDUM.lines().position(|line| line.contains(text)).expect("text is in the contract") + 1
}

fn document_url_must_be_http() {
    let errors = mistakes_in(CORDUM, "document: cordum.md", "document: cordum.md\ndocumentUrl: 'javascript:alert(1)'");
    assert!(errors.contains("is not a valid document URL") && errors.contains("https:// or http://"), "{errors}");
}

fn document_anchor_must_be_a_fragment_of_a_known_url() {
    let from = "    reference: cordum.md, 1. Base Manifests, Resource Inventory\n";
    let errors = mistakes_in(CORDUM, from, &format!("{from}    at: resource-inventory\n"));
    assert!(errors.contains("`at` requires a document URL"), "{errors}");
    for (at, accepted) in [("'#resource-inventory'", true), ("resource-inventory", true), ("'two words'", false)] {
        let promise = format!("{from}    at: {at}\n");
        let text =
            CORDUM.replacen(from, &promise, 1).replacen("document:", "documentUrl: https://d.example\ndocument:", 1);
        let parsed = registry::parse("system.yaml", &text);
        assert_eq!(parsed.is_ok(), accepted, "{at}");
        if let Err(problems) = parsed {
            assert!(problems.to_string().contains("is not a valid URL fragment"), "{problems}");
        }
    }
}

fn overlays_resolve_what_they_override_and_leave_out() {
    let contract = registry::parse("system.yaml", CORDUM).unwrap();
    let production = contract.for_overlay(None).unwrap();
    assert_eq!(production.overlay_name, "production");
    assert_eq!(production.replicas(production.workload("cordum-scheduler").unwrap()), 2);
    assert!(production.workload("nats").is_none(), "production replaces the single NATS");
    let base = contract.for_overlay(Some("base")).unwrap();
    assert_eq!(base.replicas(base.workload("cordum-scheduler").unwrap()), 1);
    assert_eq!(base.stores().count(), 2);
    assert!(base.failover("redis").is_none(), "a single Redis has no failover");
    assert!(contract.for_overlay(Some("staging")).is_none());
}

fn mistakes_are_located_and_explained() {
    for (from, to, expected) in [
        ("document: cordum.md", "documnt: cordum.md", "unknown key `documnt`\nhint: did you mean `document`?"),
        (
            "    kind: StatefulSet",
            "    kind: StatefullSet",
            "unknown value `StatefullSet`\nhint: did you mean `StatefulSet`?",
        ),
        (
            "workload: cordum-nats\n    minReady",
            "workload: cordum-nat\n    minReady",
            "no workload is called `cordum-nat`\nhint: did you mean `cordum-nats`?",
        ),
        ("within: 5m\n  completed", "within: 300\n  completed", "`300` is not a duration"),
        ("minReady: 2", "minReady: 4", "`cordum-nats` needs 4 ready pods, but overlay `production` has 3"),
        ("streamReplicas: 3", "streamReplicas: 5", "streams with 5 replicas do not fit on 3 servers"),
        ("replicasPerPrimary: 1", "replicasPerPrimary: 2", "are 9 members, not 6"),
        ("    default: true\n", "", "exactly one overlay must say `default: true`; 0 do"),
        (
            "clientTls: cordum-client-tls",
            "clientTls: cordum-client",
            "no certificate's secret is called `cordum-client`",
        ),
        ("key: REDIS_PASSWORD}", "key: PASSWORD}", "no key of the secret `cordum-redis-secret` is called `PASSWORD`"),
        ("promise: quota", "promise: qouta", "no promise is called `qouta`"),
        (
            "promise: updates\n    overlays: [base, local, production]",
            "promise: migration\n    overlays: [base, production]",
            "the promise `migration` does not apply to the overlay `base`",
        ),
        ("- id: replicas", "- id: inventory", "a second promise is called `inventory`"),
        ("doneState: succeeded", "doneState: done", "doneState `done` is not among finalStates"),
        (
            "runs: {stub: gateway}",
            "runs: {stub: gateway}\n    jobs: {do: DATABASE_URL}",
            "`jobs` is for images that run a listener",
        ),
        (
            "{of: nats, window: 15s}",
            "{of: nats, window: 15s, interruptedAtMost: 0}",
            "`interruptedAtMost` is for pipelines",
        ),
        ("plainLossPercent: 1", "plainLossPercent: 101", "is not between 0 and 100"),
        ("    - store: nats\n      resume", "    - store: redis\n      resume", "store `redis` does not use consensus"),
        ("resume: {elections: 2", "resume: {elections: 0", "`elections` must be at least 1"),
        ("resume: {elections: 2", "resume: {election: 2", "unknown key `election`"),
        ("- {of: jobs, window: 30s}", "- {of: job, window: 30s}", "no store or pipeline is called `job`"),
        (
            "to: [cordum-nats]\n      ports: [4222, 6222, 8222]",
            "to: [cordum-nats]\n      ports: [4222, 6223, 8222]",
            "no destination of this row has a port 6223",
        ),
        ("- name: prometheus", "- name: cordum-redis", "`cordum-redis` is already the name of a workload or peer"),
        ("- name: prometheus", "- name: ext-My_App.v1", "\"ext-My_App.v1\" is not a valid peer name"),
        ("  - name: cordum-dashboard\n    kind", "  - name: Dash_board\n    kind", "is not a valid workload name"),
        ("  - name: cordum-dashboard\n    kind", "  - name: \"\"\n    kind", "a name is empty"),
        ("namespaces: [", "namespaces: [\"a b\", ", "\"a b\" is not a valid namespace name"),
        ("to: [dns]", "to: [dnss]", "no workload or peer is called `dnss`"),
        ("protocols: [udp, tcp]", "protocols: [upd, tcp]", "unknown value `upd`"),
        ("restore:\n", "retainsOlder: true\n    restore:\n", "`retainsOlder` needs a restore step with `{until}`"),
    ] {
        let errors = mistakes_in(CORDUM, from, to);
        assert!(errors.contains(expected), "for {to:?} the errors were:\n{errors}");
        assert!(errors.starts_with("system.yaml:"), "no position for {to:?}:\n{errors}");
    }
}

fn stubs_and_volumes_that_cannot_be_tested_are_refused() {
    let volundr = include_str!("../../../../scenarios/systems/volundr/system.yaml");
    let kosmos = include_str!("../../../../scenarios/systems/kosmos/system.yaml");
    for (text, from, to, expected) in [
        (volundr, "{stub: volundr-skuld}", "{stub: volundr-skuld}\n    jobs: {do: URL}", "may only `migrate`"),
        (kosmos, "boundToNode: true", "boundToNode: false", "promises nothing about its volumes"),
    ] {
        let problems = mistakes_in(text, from, to);
        assert!(problems.contains(expected), "{problems}");
    }
}

fn dangling_reference_is_reported_with_its_position() {
    let errors = mistakes_in(CORDUM, "clientTls: cordum-client-tls", "clientTls: nowhere-at-all");
    let expected = format!("system.yaml:{}:16: no certificate's secret", line_of("clientTls: cordum-client-tls"));
    assert!(errors.starts_with(&expected), "{errors}");
}

fn every_mistake_is_reported_at_once() {
    let broken = CORDUM.replacen("promise: quota", "promise: a", 1).replacen("promise: limits", "promise: b", 1);
    let problems = registry::parse("system.yaml", &broken).unwrap_err();
    assert_eq!(problems.0.len(), 2, "{problems}");
}

fn an_unknown_key_or_value_is_reported_with_all_that_are_allowed_there() {
    for (from, to, expected) in [
        ("document:", "zzz:", &["hint: allowed here: name, title, document, ", ", objectives, expectedFailures"][..]),
        ("{elections: 2", "{election: 2", &["hint: did you mean `elections`? allowed here: elections, plus, atMost"]),
    ] {
        let errors = mistakes_in(CORDUM, from, to);
        assert!(expected.iter().all(|part| errors.contains(part)), "{errors}");
    }
}

fn records_and_renewals_that_would_verify_nothing_are_refused() {
    let pinboard = include_str!("../../../../scenarios/systems/pinboard/system.yaml");
    for (from, to, expected) in [
        ("body: '{value}'", "body: text", "`write` must contain {value}"),
        ("get?{id}", "get?{key}", "{key} has no value here"),
        ("[kubectl rollout restart statefulset/bus -n pinboard]", "[]", "needs `commands`"),
    ] {
        let errors = mistakes_in(pinboard, from, to);
        assert!(errors.contains(expected), "{to}: {errors}");
    }
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        document_url_must_be_http,
        document_anchor_must_be_a_fragment_of_a_known_url,
        overlays_resolve_what_they_override_and_leave_out,
        mistakes_are_located_and_explained,
        stubs_and_volumes_that_cannot_be_tested_are_refused,
        dangling_reference_is_reported_with_its_position,
        every_mistake_is_reported_at_once,
        an_unknown_key_or_value_is_reported_with_all_that_are_allowed_there,
        records_and_renewals_that_would_verify_nothing_are_refused,
    ]
}
